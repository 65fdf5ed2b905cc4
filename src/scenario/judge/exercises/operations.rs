//! The kinds of operation that a run has exercised. A checker ignores an operation that was not answered, so a store that fails every
//! compare-and-set would be linearizable.

use std::collections::BTreeMap;

use partita_check::Expectation;
use partita_check::finding::{Finding, Text, text};
use partita_host::Request;
use partita_load::{Operation, Outcome};
use partita_store::{CallSelection, RoutedRequest};

use super::declared::{Coverage, Declared};
use crate::model::hypothesis::Clause;
use crate::model::paths::FollowedSettings;
use crate::model::scenario::{ClientSpec, Scenario};
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;
use crate::reader::input::Spanned;

/// The requests on whose answers a check depends.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Dependence {
    /// All that read or change an object.
    Objects,
    /// The reads and the changes of registers, logs, sets and counters.
    Values,
    /// All that store a value or an element.
    Writes,
    /// All that may change the state of a replica.
    Changes,
    Appends,
    Counters,
    Queues,
    Acquisitions,
    Ids,
}

impl Dependence {
    const fn of(expectation: &Expectation) -> Option<Self> {
        Some(match expectation {
            Expectation::Linearizable | Expectation::Consistent(_) | Expectation::Isolation { .. } => Self::Objects,
            Expectation::StaleReads { .. }
            | Expectation::VersionsBehind { .. }
            | Expectation::ConflictingReads { .. }
            | Expectation::TVisibility { .. }
            | Expectation::Age { .. } => Self::Values,
            Expectation::LostWrites { .. } | Expectation::Resurrected { .. } => Self::Writes,
            Expectation::Convergence => Self::Changes,
            Expectation::Doubled { .. } => Self::Appends,
            Expectation::CounterBounds { .. } => Self::Counters,
            Expectation::Queue(_) => Self::Queues,
            // A hold ends when its release is sent, whatever the answer.
            Expectation::MutualExclusion => Self::Acquisitions,
            Expectation::UniqueIds => Self::Ids,

            // These judge the protocol between replicas, which runs without any request.
            Expectation::Invariants | Expectation::OneLeaderPerEpoch | Expectation::InRole(_) => return None,
            // These are no checks of data, and judge the unanswered operations too.
            Expectation::Availability { .. }
            | Expectation::Latency { .. }
            | Expectation::Liveness { .. }
            | Expectation::Degraded { .. }
            | Expectation::Attempts { .. }
            | Expectation::Busy { .. }
            | Expectation::Wasted { .. }
            | Expectation::Hits { .. }
            | Expectation::Waiting { .. }
            | Expectation::Waited { .. }
            | Expectation::Notified { .. } => return None,
            _ => return None,
        })
    }

    /// `is_custom_data` says whether a custom request concerns data, unlike the `add_server` of Raft.
    fn includes(self, request: &Request, is_custom_data: bool) -> bool {
        use Request::{
            Acquire, Add, Append, CompareAndSet, Custom, Dequeue, Enqueue, Insert, Read, Release, Transaction, Write,
        };

        let is_update =
            matches!(request, Write { .. } | CompareAndSet { .. } | Append { .. } | Insert { .. } | Add { .. });
        let is_write = is_update || matches!(request, Enqueue { .. } | Transaction(_));
        let is_change = is_write
            || matches!(request, Dequeue { .. } | Acquire { .. } | Release { .. })
            || is_custom_data && matches!(request, Custom { .. });

        match self {
            Self::Objects => is_change || matches!(request, Read { .. }),
            Self::Values => is_update || matches!(request, Read { .. }),
            Self::Writes => is_write,
            Self::Changes => is_change,
            Self::Appends => matches!(request, Append { .. }),
            Self::Counters => matches!(request, Add { .. } | Read { .. }),
            Self::Queues => matches!(request, Enqueue { .. } | Dequeue { .. }),
            Self::Acquisitions => matches!(request, Acquire { .. }),
            Self::Ids => matches!(request, Custom { name, .. } if name == partita_check::GENERATE),
        }
    }
}

/// The operations of one kind.
#[derive(Clone, Copy, Default)]
struct KindTally<'r> {
    sent: u64,
    is_answered: bool,
    last: Option<&'r Operation>,
}

impl KindTally<'_> {
    fn coverage(self) -> Coverage {
        let Some(last) = self.last else { return Coverage::Missed(text!("which no client sent")) };
        if self.is_answered {
            return Coverage::Exercised;
        }

        let end = match &last.outcome {
            Outcome::Fail(reason) | Outcome::Info(reason) => Text::prose(reason),
            Outcome::No(_) if last.is_degraded() => text!("a degraded answer"),
            Outcome::No(_) | Outcome::Ok(_) => text!("refused, although it found the expected value"),
        };
        Coverage::Missed(text!(
            "which was sent {} and never answered (last: {})",
            Text::count(self.sent, "time"),
            end
        ))
    }
}

fn tally_by_kind<'r>(operations: impl Iterator<Item = &'r Operation>) -> BTreeMap<&'r str, KindTally<'r>> {
    let mut tallies = BTreeMap::<_, KindTally<'_>>::new();
    for operation in operations {
        let tally = tallies.entry(operation.request.kind()).or_default();
        tally.sent += 1;
        tally.is_answered |= is_answer(operation);
        tally.last = Some(operation);
    }
    tallies
}

/// A definite "no" is an answer, as from a shop that has sold out, unless the model of the object rules it out.
fn is_answer(operation: &Operation) -> bool {
    match (&operation.request, &operation.outcome) {
        (_, Outcome::Ok(_)) => true,
        (_, Outcome::Fail(_) | Outcome::Info(_)) => false,
        (Request::CompareAndSet { expected, .. }, Outcome::No(found)) => found != expected,
        (_, Outcome::No(_)) => !operation.is_degraded(),
    }
}

/// Returns the kinds on which an expectation of one service depends.
pub(super) fn of_service(
    services: &[ServiceEvidence<'_>],
    expectation: &Expectation,
    finding: &Finding,
) -> Vec<(Declared, Coverage)> {
    let judged = services.iter().find(|service| finding.subject.service.as_deref() == Some(service.name));
    let (Some(service), Some(dependence)) = (judged, Dependence::of(expectation)) else { return Vec::new() };

    // A run keeps no history of the calls to a service for the sake of its replicas.
    if expectation.is_of_replicas() {
        return of_clients_reaching(service.run, dependence, |reached| reached == service.service);
    }

    let evidence = service.for_expectation(expectation);
    let is_about_objects = service.scenario.about_objects(service.service);
    let is_judged = |request: &Request| {
        let is_modelled = service.model.is_some_and(|model| model.supports(request));
        dependence.includes(request, is_modelled)
    };

    // Only the file shows a kind that was never sent, and only the history shows the calls of services and the groups of endpoints.
    let mut declared = of_clients(service.run, |client, asked| {
        let is_about_data = matches!(asked.request, Request::Custom { .. } | Request::Transaction(_))
            || is_about_objects(&asked.request);
        client.service == service.service && is_about_data && is_judged(&asked.request)
    });
    for part in evidence.parts_or_whole() {
        let mut stores = Vec::new();
        if !evidence.parts.is_empty() {
            stores.extend(part.scope.answering.iter().map(|&store| service.scenario.services[store].name.clone()));
        }

        let operations = part.history().operations.iter();
        let of_load = operations.filter(|it| it.intended < service.run.final_reads_start && is_judged(&it.request));
        for (kind, tally) in tally_by_kind(of_load) {
            let operation = Declared::Operation {
                service: service.name.to_owned(),
                stores: stores.clone(),
                kind: kind.to_owned(),
            };
            declared.push((operation, tally.coverage()));
        }
    }
    declared
}

/// Returns the kinds on which `age` depends: those that reach the services behind its subject.
pub(super) fn of_age(run: &FinishedRun<'_>, clause: &Clause) -> Vec<(Declared, Coverage)> {
    let Scenario { routes, clients, .. } = run.scenario;
    let subject = clause.subject.as_ref().and_then(|subject| {
        let client = clients.iter().find(|client| client.name == subject.value);
        client.map(|client| client.service).or_else(|| routes.place(&subject.value))
    });

    let behind = subject.map(|service| routes.behind(service));
    of_clients_reaching(run, Dependence::Values, |reached| behind.as_ref().is_none_or(|it| it.contains(&reached)))
}

/// Returns the kinds that change the stores which an expectation compares.
pub(super) fn of_stores(run: &FinishedRun<'_>, stores: &[Spanned<String>]) -> Vec<(Declared, Coverage)> {
    let is_compared = |service: usize| stores.iter().any(|store| store.value == run.scenario.services[service].name);
    of_clients_reaching(run, Dependence::Writes, is_compared)
}

/// Returns the kinds that change anything. A user's script may look at any service.
pub(super) fn of_script(run: &FinishedRun<'_>) -> Vec<(Declared, Coverage)> {
    of_clients_reaching(run, Dependence::Changes, |_| true)
}

/// Returns the kinds of the clients' operations that may bring such a request to one of some services.
fn of_clients_reaching(
    run: &FinishedRun<'_>,
    dependence: Dependence,
    is_judged: impl Fn(usize) -> bool,
) -> Vec<(Declared, Coverage)> {
    let scenario = run.scenario;
    let is_custom_data = scenario.has_own_kinds || scenario.has_processes();

    of_clients(run, |client, asked| {
        let visits = scenario.visits(client.service, asked, CallSelection::Possible, FollowedSettings::AtStart);
        visits
            .iter()
            .any(|visit| is_judged(visit.service) && dependence.includes(&visit.asked.request, is_custom_data))
    })
}

/// Returns the kinds that the clients of the file declare. Any client of a service may get the answer, because those on the smaller
/// side of a partition rightly get none.
///
/// `is_needed` is asked only about a kind without an answer, because following its routes costs more than a short run may.
fn of_clients(
    run: &FinishedRun<'_>,
    is_needed: impl Fn(&ClientSpec, &RoutedRequest) -> bool,
) -> Vec<(Declared, Coverage)> {
    let Scenario { clients, services, .. } = run.scenario;

    let mut declared = Vec::new();
    for service in run.scenario.called() {
        let calls_service = |it: &&Operation| clients.get(it.client as usize).is_some_and(|it| it.service == service);
        let tallies = tally_by_kind(run.history().operations.iter().filter(calls_service));

        // `assertions` and `test_passes` judge the commands of real processes.
        let callers = clients.iter().filter(|it| it.service == service && run.scenario.commands_of(it).is_empty());
        for client in callers {
            for asked in client.examples() {
                let kind = asked.request.kind();
                let tally = tallies.get(kind).copied().unwrap_or_default();
                if tally.is_answered || is_needed(client, &asked) {
                    let service = services[service].name.clone();
                    let operation = Declared::Operation { service, stores: Vec::new(), kind: kind.to_owned() };
                    declared.push((operation, tally.coverage()));
                }
            }
        }
    }
    declared
}
