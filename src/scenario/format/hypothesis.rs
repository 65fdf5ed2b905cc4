//! The `hypothesis` part of a scenario: the expectations and their phases.

use partita_check::Phase;
use partita_kernel::Span;

use crate::format::expectations::{busy, described, in_role, standard};
use crate::format::shard_names::shard;
use crate::model::descriptor::{Descriptor, JudgedBy};
use crate::model::hypothesis::{Clause, Hypothesis};
use crate::model::registry::AddedExpectations;
use crate::reader::input::{
    Fields, Kind, Shape, Spanned, duration, either, kind, list, name, named, object, untagged,
};
use crate::reader::problem::Problem;

/// An expectation, and the role that it names, if any.
type WrittenExpectation = (Descriptor, Option<Spanned<String>>);

/// An expectation, and its values of `of`, `endpoint` and `shard`.
type WrittenClause = (WrittenExpectation, (Option<Spanned<String>>, Option<Spanned<String>>, Option<Spanned<u32>>));

pub(crate) fn hypothesis(added: AddedExpectations) -> Shape<Hypothesis> {
    let expectations = list(named("expectation", move || expectation(&added)).spanned());
    object(move |fields| {
        let listed = |fields: &mut Fields<'_>, name, doc| {
            fields.optional(name, doc, expectations.clone(), serde_json::json!([]))
        };
        let before = listed(fields, "before", "What holds before the first fault: the steady state.");
        let during = fields.optional(
            "during",
            "What holds while at least one fault lasts.",
            during(expectations.clone()),
            serde_json::json!([]),
        );
        let after = fields.maybe("after", "What holds again after the faults.", after(expectations.clone()));
        let always = listed(fields, "always", "What holds over the whole run.");
        let (within_faults, during) = during?;
        let (within, after) = after?.unwrap_or_default();
        let phases =
            [(Phase::Before, before?), (Phase::During, during), (Phase::After, after), (Phase::Always, always?)];
        let mut hypothesis = Hypothesis { within, within_faults, ..Hypothesis::default() };
        for (phase, written) in phases {
            for Spanned { value: ((what, role), (subject, endpoint, shard)), place } in written {
                if !what.has_phases && phase != Phase::Always {
                    let says = format!("\"{}\" is measured over the whole run, not {}", what.name, phase.words());
                    fields
                        .check(|_, problems| problems.add(Problem::new(&place, says).help("move it to \"always\"")));
                }

                let endpoint = match &what.judged_by {
                    JudgedBy::Stores(comparison) => comparison.endpoint.clone().or(endpoint),
                    _ => endpoint,
                };
                hypothesis.roles.extend(role);
                hypothesis.expectations.0.push(Clause { phase, subject, endpoint, shard, what });
            }
        }
        Some(hypothesis)
    })
}

fn during<T: 'static>(expectations: Shape<T>) -> Shape<(Span, T)> {
    let at_once = expectations.clone().map(|hold| (Span::ZERO, hold));
    let doc = "The time allowed for a reaction after the start of a fault. Faults that overlap count from the first.";
    either(at_once, delayed(expectations, doc))
}

fn after<T: 'static>(expectations: Shape<T>) -> Shape<(Span, T)> {
    delayed(
        expectations,
        "The time allowed for recovery after each period of faults. If it is zero, only the last one counts.",
    )
}

/// The expectations that apply once the time `within` has passed.
fn delayed<T: 'static>(expectations: Shape<T>, doc_of_within: &'static str) -> Shape<(Span, T)> {
    object(move |fields| {
        let within = fields.optional("within", doc_of_within, duration(), "0s");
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
            "The service that it applies to, as its callers see it; or, for expectations such as `availability` and `latency`, a \
             client. By default all clients, and the services that they call; for expectations of load, also the services behind \
             those.",
            name().spanned(),
        );
        // A program may have registered an expectation named `endpoint`, which then takes precedence over this field.
        let endpoint = match kinds.iter().any(|kind| kind.name == "endpoint") {
            true => Some(None),
            false => fields.maybe(
                "endpoint",
                "For `availability`, `latency`, `degraded`, `figure` and `agree`: the endpoint whose operations it applies to; by \
                 default all.",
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
    let variants = standard().into_iter().map(|it| mapped(it, |it| (Descriptor::from(&it), None)));
    let in_role = mapped(in_role(), |(it, role)| (Descriptor::from(&it), Some(role)));
    let busy = mapped(busy(), |(it, is_per_replica)| (Descriptor { is_per_replica, ..Descriptor::from(&it) }, None));
    let of_descriptor = |it| mapped(it, |it: Descriptor| (it, None));
    let built_in = variants.chain([in_role, busy]).chain(described().into_iter().map(of_descriptor));
    let kept = built_in.filter(|kind| added.iter().all(|other| other.name != kind.name));
    kept.chain(added.iter().cloned().map(of_descriptor)).collect()
}
