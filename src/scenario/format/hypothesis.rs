//! The `hypothesis` part of a scenario: the expectations and their phases.

use std::sync::Arc;

use partita_check::{Expectation, Phase};
use partita_kernel::Span;

use crate::format::expectations::{Descriptor, JudgedBy, Needs, PerEndpoint, Scope, described, in_role, standard};
use crate::format::shard_names::shard;
use crate::reader::input::{
    Fields, Kind, Shape, Spanned, duration, either, kind, list, name, named, object, untagged,
};
use crate::reader::problem::{Problem, Problems};

/// The expectations of a run.
#[derive(Clone, Debug, Default)]
pub struct Hypothesis {
    /// The expectations that are variants of [`Expectation`], with their phase, in the order of the file. `figure` and those added
    /// to the [registry](crate::Registry::with_expectation) are judged too, but are not in this list.
    pub expectations: Vec<(Phase, Expectation)>,
    /// The time from the end of the last fault to the start of the phase "after".
    pub within: Span,
    /// The roles that expectations name.
    pub(crate) roles: Vec<Spanned<String>>,
    /// For each of `expectations`: the client or service and the endpoint that it names.
    subjects: Vec<Narrowing>,
    /// The other expectations, each with its place among all.
    others: Vec<(usize, Clause)>,
}

/// One expectation of a hypothesis.
#[derive(Clone, Debug)]
pub(crate) struct Clause {
    pub(crate) phase: Phase,
    /// The client or service that it is about, if it names one.
    pub(crate) subject: Option<Spanned<String>>,
    pub(crate) endpoint: Option<Spanned<String>>,
    pub(crate) shard: Option<Spanned<u32>>,
    pub(crate) what: Descriptor,
}

/// The values of `of`, `endpoint` and `shard`.
type Narrowing = (Option<Spanned<String>>, Option<Spanned<String>>, Option<Spanned<u32>>);

impl Clause {
    /// Returns what follows the name of the expectation in the name of its check, such as `:users/checkout`.
    pub(crate) fn suffix(&self) -> String {
        let shard = self.shard.as_ref().map(|shard| shard.value.to_string());
        let names = self.subject.iter().map(|name| &name.value).chain(&shard);
        let names: Vec<_> = names.chain(self.endpoint.iter().map(|name| &name.value)).map(String::as_str).collect();
        if names.is_empty() { String::new() } else { format!(":{}", names.join("/")) }
    }
}

impl Hypothesis {
    /// Returns all expectations in the order of the file. They are converted anew, because a program may change `expectations`.
    pub(crate) fn clauses(&self) -> Vec<Clause> {
        let clause = |(place, (phase, expectation)): (usize, &(Phase, Expectation))| Clause {
            phase: *phase,
            subject: self.subjects.get(place).and_then(|(subject, ..)| subject.clone()),
            endpoint: self.subjects.get(place).and_then(|(_, endpoint, _)| endpoint.clone()),
            shard: self.subjects.get(place).and_then(|(.., shard)| shard.clone()),
            what: expectation.into(),
        };
        let mut clauses: Vec<_> = self.expectations.iter().enumerate().map(clause).collect();
        for (place, clause) in &self.others {
            clauses.insert(clauses.len().min(*place), clause.clone());
        }
        clauses
    }

    /// Returns the evidence that a run has to gather.
    pub(crate) fn needs(&self) -> Needs {
        self.clauses().iter().fold(Needs::default(), |needs, clause| needs.and(clause.what.needs))
    }

    /// Finds expectations of clients and services that do not exist, or that they cannot be about.
    pub(crate) fn check_subjects(&self, services: &[&str], clients: &[&str], problems: &mut Problems) {
        for Clause { subject, endpoint, what, .. } in self.clauses() {
            let is_of_client = subject.as_ref().is_some_and(|name| clients.contains(&name.value.as_str()));
            match (endpoint, what.per_endpoint) {
                (Some(endpoint), PerEndpoint::Never) => {
                    let says = format!("\"{}\" cannot be judged for one endpoint", what.name);
                    let help = "`availability`, `latency`, `degraded`, `figure` and `agree` can";
                    problems.add(Problem::new(&endpoint.place, says).help(help));
                }
                (Some(endpoint), PerEndpoint::OfClient) if !is_of_client => {
                    let says = "the figures of an endpoint belong to a client: name it with \"of\"";
                    problems.add(Problem::new(&endpoint.place, says));
                }
                _ => {}
            }
            let Some(Spanned { value: name, place }) = &subject else { continue };
            let (is_service, is_client) = (services.contains(&name.as_str()), clients.contains(&name.as_str()));
            if what.scope == Scope::AllClients {
                let says = format!("\"{}\" always applies to all clients: leave out \"of\"", what.name);
                problems.add(Problem::new(place, says));
            } else if !is_service && !is_client {
                let known = services.iter().chain(clients).copied();
                problems.add(Problem::unknown_name(place, "service or client", name, known));
            } else if !is_service && what.scope == Scope::Service {
                let says = format!("\"{}\" applies only to a service, but \"{name}\" is a client", what.name);
                problems.add(Problem::new(place, says));
            }
        }
    }

    /// Finds expectations of endpoints that are not among these.
    pub(crate) fn check_endpoints(&self, known: &[&str], problems: &mut Problems) {
        for Spanned { value, place } in self.clauses().iter().filter_map(|clause| clause.endpoint.as_ref()) {
            if known.is_empty() {
                let problem =
                    Problem::new(place, format!("no endpoint is named \"{value}\": this scenario has no endpoints"));
                problems.add(problem.help("give a client \"endpoints\" in place of \"operations\""));
            } else if !known.contains(&value.as_str()) {
                let known: std::collections::BTreeSet<_> = known.iter().copied().collect();
                problems.add(Problem::unknown_name(place, "endpoint", value, known));
            }
        }
    }

    fn add(&mut self, phase: Phase, (expectation, (subject, endpoint, shard)): WrittenClause) {
        match expectation {
            WrittenExpectation::Variant(expectation, role) => {
                self.expectations.push((phase, expectation));
                self.roles.extend(role);
                self.subjects.push((subject, endpoint, shard));
            }
            WrittenExpectation::Described(what) => {
                let own = if let JudgedBy::Stores(comparison) = &what.judged_by {
                    comparison.endpoint.clone()
                } else {
                    None
                };
                let endpoint = own.or(endpoint);
                let place = self.expectations.len() + self.others.len();
                self.others.push((place, Clause { phase, subject, endpoint, shard, what }));
            }
        }
    }
}

#[derive(Clone)]
enum WrittenExpectation {
    /// One for the public list, and the role that it names.
    Variant(Expectation, Option<Spanned<String>>),
    Described(Descriptor),
}

/// An expectation, and what it is about.
type WrittenClause = (WrittenExpectation, Narrowing);

/// The expectations that were added to a registry.
pub(crate) type AddedExpectations = Arc<[Kind<Descriptor>]>;

pub(crate) fn hypothesis(added: AddedExpectations) -> Shape<Hypothesis> {
    let expectations = list(named("expectation", move || expectation(&added)).spanned());
    object(move |fields| {
        let listed = |fields: &mut Fields<'_>, name, doc| {
            fields.optional(name, doc, expectations.clone(), serde_json::json!([]))
        };
        let before = listed(fields, "before", "What holds before the first fault: the steady state.");
        let during = listed(fields, "during", "What holds while at least one fault lasts.");
        let after = fields.maybe("after", "What holds again after the last fault.", after(expectations.clone()));
        let always = listed(fields, "always", "What holds over the whole run.");
        let (within, after) = after?.unwrap_or_default();
        let phases =
            [(Phase::Before, before?), (Phase::During, during?), (Phase::After, after), (Phase::Always, always?)];
        let mut hypothesis = Hypothesis { within, ..Hypothesis::default() };
        for (phase, written) in phases {
            for Spanned { value, place } in written {
                if let (WrittenExpectation::Described(what), _) = &value
                    && !what.has_phases
                    && phase != Phase::Always
                {
                    let says = format!("\"{}\" is measured over the whole run, not {}", what.name, phase.words());
                    fields
                        .check(|_, problems| problems.add(Problem::new(&place, says).help("move it to \"always\"")));
                }
                hypothesis.add(phase, value);
            }
        }
        Some(hypothesis)
    })
}

fn after<T: 'static>(expectations: Shape<T>) -> Shape<(Span, T)> {
    object(move |fields| {
        let within = fields.optional(
            "within",
            "The time allowed for recovery after the end of the last fault.",
            duration(),
            "0s",
        );
        let hold = fields.required("hold", "What holds from then on.", expectations.clone());
        Some((within?, hold?))
    })
}

fn expectation(added: &[Kind<Descriptor>]) -> Shape<WrittenClause> {
    let kinds = kinds(added);
    let name_alone = untagged("expectation", kinds.clone()).map(|expectation| (expectation, (None, None, None)));
    let in_full = object(move |fields| {
        let subject = fields.maybe(
            "of",
            "The service that it applies to, as its callers see it; or, for expectations of availability, \
             latency and load, a client. By default all clients, and the services that they call.",
            name().spanned(),
        );
        // A program may have added an expectation of this name.
        let endpoint = match kinds.iter().any(|kind| kind.name == "endpoint") {
            true => Some(None),
            false => fields.maybe(
                "endpoint",
                "The endpoint whose operations it applies to; by default all.",
                name().spanned(),
            ),
        };
        let shard = match kinds.iter().any(|kind| kind.name == "shard") {
            true => Some(None),
            false => shard(
                fields,
                "The shard of that service, counted from 0, for `figure` and expectations of availability, latency and load.",
            ),
        };
        let expectation = fields.kind_among("expectation", &kinds);
        Some((expectation?, (subject?, endpoint?, shard?)))
    });
    either(name_alone, in_full)
}

/// Returns the built-in expectations, and then the added ones, which replace those of the same name.
fn kinds(added: &[Kind<Descriptor>]) -> Vec<Kind<WrittenExpectation>> {
    fn mapped<T: 'static>(of: Kind<T>, into: fn(T) -> WrittenExpectation) -> Kind<WrittenExpectation> {
        kind(of.name, of.doc, of.settings.map(into))
    }
    let variants = standard().into_iter().map(|it| mapped(it, |it| WrittenExpectation::Variant(it, None)));
    let in_role = mapped(in_role(), |(it, role)| WrittenExpectation::Variant(it, Some(role)));
    let of_descriptor = |it| mapped(it, WrittenExpectation::Described);
    let built_in = variants.chain([in_role]).chain(described().into_iter().map(of_descriptor));
    let kept = built_in.filter(|kind| added.iter().all(|other| other.name != kind.name));
    kept.chain(added.iter().cloned().map(of_descriptor)).collect()
}
