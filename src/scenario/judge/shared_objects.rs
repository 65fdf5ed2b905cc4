//! Checks of the order of operations across services that answer from the same stores.
//!
//! The history of a service has the writes of the others, but not their reads. So each history can be linearizable while a client reads
//! an old value from one service after another client has read the new value from the other.

use std::collections::BTreeMap;

use partita_check::finding::{Finding, Text, text};
use partita_check::{Evidence, Expectation, Phase};
use partita_load::History;

use crate::observe::evidence::ServiceEvidence;
use crate::observe::hops;
use crate::observe::write_ids::WriteId;

/// Returns the first violation in the joint history of called services with the same stores.
pub(super) fn joint_violation(
    services: &[ServiceEvidence<'_>],
    phase: Phase,
    expectation: &Expectation,
) -> Option<Finding> {
    if !matches!(expectation, Expectation::Linearizable | Expectation::Consistent(_) | Expectation::Isolation { .. })
    {
        return None;
    }

    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for part in services.iter().filter(|service| service.is_called()).flat_map(ServiceEvidence::parts_or_whole) {
        if !part.scope.answering.is_empty() && part.source().is_none() {
            groups.entry(&part.scope.answering).or_default().push(part);
        }
    }
    groups.values().filter(|group| group.len() > 1).find_map(|group| violation_in(group, phase, expectation))
}

fn violation_in(group: &[&ServiceEvidence<'_>], phase: Phase, expectation: &Expectation) -> Option<Finding> {
    let (history, places) = joint_history(group);
    let evidence = Evidence { history: &history, isolation: None, ..group[0].for_checkers() };
    let finding = Finding::of(expectation, phase, &evidence);
    if !finding.is_refuted() {
        return None;
    }

    let names = Text::list(group.iter().map(|service| Text::service(service.name())), group.len());
    let explanation = text!(
        "Only the operations of {} together show this, as they share their objects. {}",
        names,
        finding.explanation
    );
    Some(Finding { explanation, ..finding }.renumbered(&places))
}

/// Returns the operations of all clients of the services and the other writes to their stores, each with its index in the run's history.
fn joint_history(group: &[&ServiceEvidence<'_>]) -> (History, Vec<Option<usize>>) {
    let mut of_clients = BTreeMap::new();
    let mut writes = BTreeMap::<WriteId, _>::new();
    for service in group {
        for (index, operation) in service.history().operations.iter().enumerate() {
            let Some(place) = service.place_in_run(index) else { continue };
            of_clients.insert(place, operation.clone());
            if !operation.request.is_read() {
                writes.insert(service.write_id(index), &operation.request);
            }
        }
    }

    // The first service knows the writes of the others' clients as calls to the stores, which must not count again.
    let first = group[0];
    let mut calls = History { clients: first.history().clients.clone(), operations: Vec::new() };
    for (index, call) in first.history().operations.iter().enumerate() {
        let is_known = first.place_in_run(index).is_some()
            || !call.request.is_read() && writes.get(&first.write_id(index)) == Some(&&call.request);
        if !is_known {
            calls.operations.push(call.clone());
        }
    }

    let (places, operations): (Vec<_>, _) = of_clients.into_iter().unzip();
    hops::with_calls(History { clients: first.recording.history.clients.clone(), operations }, &places, calls)
}
