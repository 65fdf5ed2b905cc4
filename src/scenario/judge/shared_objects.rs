//! Checks of the order of operations across services that answer from the same stores.
//!
//! The history of a service has the writes of the others, but not their reads. So each history can be linearizable while a client reads
//! an old value from one service after another client has read the new value from the other.

use std::collections::BTreeMap;

use partita_check::finding::{Finding, Text, text};
use partita_check::{Evidence, Expectation, Phase, Verdict};
use partita_load::History;

use crate::judge::lead::Judged;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::hops;
use crate::observe::write_ids::WriteId;

/// Returns the called services, or the groups of their endpoints, that answer from the same stores as another.
pub(super) fn sharing_groups<'s, 'a>(services: &'s [ServiceEvidence<'a>]) -> Vec<Vec<&'s ServiceEvidence<'a>>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for part in services.iter().filter(|service| service.is_called()).flat_map(ServiceEvidence::parts_or_whole) {
        if !part.scope.answering.is_empty() && part.source().is_none() {
            groups.entry(&part.scope.answering).or_default().push(part);
        }
    }
    groups.into_values().filter(|group| group.len() > 1).collect()
}

/// Corrects the findings of the single services by their joint histories, unless one of them is refuted already.
pub(super) fn judge_together(
    services: &[ServiceEvidence<'_>],
    (phase, expectation): (Phase, &Expectation),
    judged: &mut Vec<Judged>,
) {
    let is_of_order =
        matches!(expectation, Expectation::Linearizable | Expectation::Consistent(_) | Expectation::Isolation { .. });
    if !is_of_order || judged.iter().any(|it| it.finding.is_refuted()) {
        return;
    }

    for group in sharing_groups(services) {
        let (history, places) = joint_history(&group);
        let evidence = Evidence { history: &history, isolation: None, ..group[0].for_checkers() };
        let joint = Finding::of(expectation, phase, &evidence).renumbered(&places);

        if joint.is_refuted() {
            let names = Text::list(group.iter().map(|service| Text::service(service.name())), group.len());
            let explanation = text!(
                "Only the operations of {} together show this, as they share their objects. {}",
                names,
                joint.explanation
            );
            return judged.push(Finding { explanation, ..joint }.into());
        }
        if joint.verdict != Verdict::Holds {
            continue;
        }

        // The reads of the other services test one that only writes.
        let is_whole = |index: usize| services.iter().any(|it| it.place() == index && it.parts.is_empty());
        for writer in group.iter().filter(|member| is_whole(member.place()) && has_only_writes(member)) {
            let own = judged.iter_mut().find(|it| it.finding.subject.service.as_deref() == Some(writer.name()));
            if let Some(Judged { finding, .. }) = own.filter(|it| it.finding.verdict == Verdict::Inconclusive) {
                *finding = joint.clone().about(finding.subject.clone());
            }
        }
    }
}

fn has_only_writes(service: &ServiceEvidence<'_>) -> bool {
    !service.places().is_empty() && !service.history().operations.iter().any(|it| it.request.is_read())
}

/// Returns the operations of all clients of the services and the other writes to their stores, each with its index in the run's history.
pub(super) fn joint_history(group: &[&ServiceEvidence<'_>]) -> (History, Vec<Option<usize>>) {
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
