//! Harm that the final state does not show: writes that a crash may have lost before they were overwritten, and repeated additions.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::finding::{Finding, Omission, Text, text};
use partita_check::{Expectation, Phase, Verdict, by_number};
use partita_fault::{Demand, Fault, FaultReport};
use partita_host::{Key, Request};
use partita_kernel::{Gather, Time, stable_hash};
use partita_load::{History, Operation, Outcome};
use partita_store::Crashes;

use crate::format::faults::{Harm, harm};
use crate::judge::is_judged_in;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::missing::MissingWrites;
use crate::observe::evidence::stores::is_acknowledged_write;
use crate::observe::finished::FinishedRun;
use crate::observe::hops;

/// Adds the omissions of this file to a finding that holds.
pub(crate) fn with_hidden_harm(
    finding: Finding,
    run: &FinishedRun<'_>,
    service: &ServiceEvidence<'_>,
    (phase, expectation): (Phase, &Expectation),
) -> Finding {
    let (service, counts) = (service.for_expectation(expectation), |at| is_judged_in(phase, &run.windows, at));
    match *expectation {
        _ if finding.verdict != Verdict::Holds => finding,
        Expectation::LostWrites { at_most } => {
            let mut writes = BTreeSet::new();
            for crash in forgetful_crashes(run, service) {
                writes.extend(unconfirmed_writes(service.history(), crash));
            }
            let count =
                writes.into_iter().filter(|&write| counts(service.history().operations[write].intended)).count()
                    as u64;
            let (was, it) = (by_number(count, "was", "were"), by_number(count, "it", "them"));
            let words = text!(
                "{} that a crash may have lost, and that {} overwritten before a read confirmed {}",
                Text::count(count, "acknowledged write"),
                was,
                it
            );
            let overwritten =
                Omission { reason: "overwritten_after_crash", count, words, could_change_verdict: count > at_most };
            let count = unread_after_crash(run, service).filter(|write| counts(write.intended)).count() as u64;
            let words = text!(
                "{} that nobody read after a crash of replicas that do not show their objects (implement `Node::observe`, or set \
                 \"final_reads\")",
                Text::count(count, "acknowledged write")
            );
            let unread =
                Omission { reason: "unread_after_crash", count, words, could_change_verdict: count > at_most };
            let count = read_before_outage(service).filter(|write| counts(write.intended)).count() as u64;
            let (was, its) = (by_number(count, "was", "were"), by_number(count, "its", "their"));
            let words = text!(
                "{} that {} last read before all {} replicas went down",
                Text::count(count, "acknowledged write"),
                was,
                its
            );
            let unseen =
                Omission { reason: "read_before_outage", count, words, could_change_verdict: count > at_most };
            finding.omitting([overwritten, unread, unseen])
        }
        Expectation::Doubled { at_most } => {
            let stores = service.behind().into_iter().filter(|&it| run.scenario.routes.is_store(it));
            let omission = |store: usize| {
                let count = repeated_additions(run, store, counts);
                let words = text!(
                    "{} to a counter that {} applied again",
                    Text::count(count, "addition"),
                    service.quoted(store)
                );
                Omission { reason: "repeated_addition", count, words, could_change_verdict: count > at_most }
            };
            finding.omitting(stores.map(omission))
        }
        _ => finding,
    }
}

/// Whether a fault has killed a process.
fn is_kill(fault: &FaultReport) -> bool {
    fault.touched > 0 && harm(fault.kind) == Some(Harm::Kills)
}

/// Returns the times of the crashes in which a service on the route of the writes may forget acknowledged ones. Stores that list their
/// discarded writes, and queues, are judged exactly.
fn forgetful_crashes(run: &FinishedRun<'_>, service: &ServiceEvidence<'_>) -> Vec<Time> {
    let FinishedRun { scenario, simulation, .. } = run;
    if !run.faults.iter().any(is_kill) {
        return Vec::new();
    }
    let forgets = |(report, fault): &(&FaultReport, Fault)| {
        service.behind().into_iter().any(|place| {
            let (what, name) = (&scenario.services[place].what, &scenario.services[place].name);
            let hit = || simulation.replicas(name).map(|replica| report.targets.contains(&replica));
            let loses_disks = fault.what.profile().demand == Demand::TooMuch && fault.what.kind() != "wrong_settings";
            let is_exact = what.declaration().discards_writes();
            what.declaration().writes_behind() && hit().any(|is_hit| is_hit)
                || service.scope.stores.contains(&place)
                    && !is_exact
                    && (loses_disks || what.tolerates().crashes == Crashes::None)
                    && hit().all(|is_hit| is_hit)
        })
    };
    let kills = run.faults.iter().zip(run.injector.resolved().faults).filter(|(report, _)| is_kill(report));
    kills.filter(forgets).filter_map(|(report, _)| report.start).collect()
}

/// Returns the acknowledged writes that only a read has confirmed, because all replicas of their objects are down at the end. The
/// replicas may have lost them since.
fn read_before_outage<'a>(service: &'a ServiceEvidence<'_>) -> impl Iterator<Item = &'a Operation> {
    let mut writes = BTreeSet::new();
    if service.scope.stores.iter().any(|&store| service.has_dead_replica(store)) {
        let MissingWrites { compared, lost, .. } = service.missing_writes();
        for store in service.stores() {
            let Some(replicas) = &store.replicas else { continue };
            let is_down = |it: &Operation| {
                is_acknowledged_write(it) && it.request.key().is_some_and(|key| !replicas.shows(key))
            };
            writes.extend(compared.difference(lost).filter(|&&write| is_down(&store.history.operations[write])));
        }
    }
    writes.into_iter().map(|write: usize| &service.history().operations[write])
}

/// Returns the acknowledged writes before the last crash of a store that hides its objects, if no read after it shows their object.
/// The check takes the last read for the final state, which such a crash may have changed.
fn unread_after_crash<'a>(
    run: &FinishedRun<'_>,
    service: &'a ServiceEvidence<'_>,
) -> impl Iterator<Item = &'a Operation> {
    let FinishedRun { scenario, simulation, .. } = run;
    let replicas =
        || service.scope.stores.iter().flat_map(|&store| simulation.replicas(&scenario.services[store].name));
    let kills = run.faults.iter().filter(|fault| is_kill(fault));
    let crash =
        kills.filter(|fault| replicas().any(|it| fault.targets.contains(&it))).filter_map(|it| it.start).max();
    let crash = crash.filter(|_| replicas().any(|replica| simulation.inspect(replica).hides_objects));
    let operations = if crash.is_some() { &service.history().operations[..] } else { &[] };
    let answered = move || operations.iter().filter(|it| matches!(it.outcome, Outcome::Ok(_)));
    let reads = answered().filter(|it| it.request.is_read() && Some(it.invoked) > crash);
    let read: BTreeSet<_> = reads.filter_map(|it| it.request.key()).gather();
    let writes = answered().filter(move |it| !it.request.is_read() && Some(it.completed) <= crash);
    writes.filter(move |it| it.request.key().is_some_and(|key| !read.contains(&key)))
}

/// Returns the last acknowledged write of each register before a crash, if it was overwritten later and no read after the crash saw it.
fn unconfirmed_writes(history: &History, crash: Time) -> Vec<usize> {
    let (mut last, mut overwritten) = (BTreeMap::<Key, usize>::new(), BTreeSet::new());
    let acknowledged = history.operations.iter().enumerate().filter(|(_, it)| matches!(it.outcome, Outcome::Ok(_)));
    for (index, write) in acknowledged {
        match write.request {
            Request::Write { key, .. } if write.completed <= crash => drop(last.insert(key, index)),
            Request::Write { key, .. } => drop(overwritten.insert(key)),
            _ => {}
        }
    }
    let seen = |read: &Operation| match (&read.request, &read.outcome) {
        (&Request::Read { key }, Outcome::Ok(value)) if read.invoked > crash => {
            Some(Request::Write { key, value: value.clone() })
        }
        _ => None,
    };
    let seen: BTreeSet<_> = history.operations.iter().filter_map(seen).map(|it| stable_hash(&it)).gather();
    let is_unconfirmed = |&(key, write): &(Key, usize)| {
        overwritten.contains(&key) && !seen.contains(&stable_hash(&history.operations[write].request))
    };
    last.into_iter().filter(is_unconfirmed).map(|(_, write)| write).collect()
}

/// Counts the additions that a store applied although it had applied one with the same idempotency key.
fn repeated_additions(run: &FinishedRun<'_>, store: usize, counts: impl Fn(Time) -> bool) -> u64 {
    let (store, mut keys) = (&run.scenario.services[store], BTreeSet::new());
    let applied = hops::received(&run.simulation, &store.name).filter(|call| {
        matches!(call.asked.0, Request::Add { .. }) && call.answered.is_some() && !store.what.applies_once()
    });
    applied.filter(|call| call.asked.1.idempotency.is_some_and(|key| !keys.insert(key)) && counts(call.made)).count()
        as u64
}
