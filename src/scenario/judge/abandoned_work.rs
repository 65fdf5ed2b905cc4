//! The work that a service gives up after its figures have ended.
//!
//! A message counts only when its visibility timeout or its retention ends, which may be long after the run has settled. So an upper
//! bound on such a count has to allow for the work that was still open.

use std::collections::BTreeMap;
use std::ops::Range;

use partita_fault::{Effect, NodeEffect};
use partita_host::{NodeId, Reply, Request};
use partita_kernel::Time;
use partita_store::Declaration;

use crate::judge::later_evidence::outlasts_load;
use crate::model::indices::ServiceIndex;
use crate::model::observations::{
    COMPENSATIONS, DEAD_LETTERS, EXPIRED_MESSAGES, FAILED_COMPENSATIONS, SKIPPED_MESSAGES,
};
use crate::observe::finished::FinishedRun;
use crate::observe::hops;
use crate::observe::load::LoadWindow;
use crate::run::epilogue::Moment;
use crate::run::system_state::ReplicaState;

/// Returns the growth of a figure of a service's replicas since the final reads began, plus the open work that may still add to it.
/// That is zero for a figure that counts no abandoned work.
pub(super) fn later_abandoned(load: &LoadWindow<'_>, figure: &str, service: ServiceIndex, nodes: &[NodeId]) -> u64 {
    let run = load.run;
    let state = run.ending.state(Moment::Last);
    let declaration = run.scenario.service(service).what.declaration();
    let is_own = |replica: &ReplicaState| nodes.contains(&replica.node);

    let open = match figure {
        DEAD_LETTERS => {
            let Some(limit) = declaration.max_deliveries() else { return 0 };
            let held = sum_over_shards(run, service, |replica| if is_own(replica) { replica.held.len() } else { 0 });
            held + healed_poison_messages(run, run.scenario.routes.workers(service.0), limit.into())
        }
        SKIPPED_MESSAGES if declaration.skips_failures() => messages_for(run, declaration),
        EXPIRED_MESSAGES => {
            // A poison message that is retried would block its partition until it expires, and later messages may expire with it.
            // The figure belongs to the whole group, so it does not matter which member retries.
            let mut retrying = run.scenario.group_members(service.0);
            retrying.retain(|&it| !run.scenario.services[it].what.declaration().skips_failures());

            let is_blocked = healed_poison_messages(run, &retrying, u64::MAX) > 0;
            let blocked = load.largest_lag(service.0).filter(|_| is_blocked).unwrap_or(0);
            messages_for(run, declaration) + blocked as usize
        }
        FAILED_COMPENSATIONS => {
            let replicas = state.replicas(service).iter().filter(|replica| is_own(replica));
            let in_progress: usize = replicas.map(|replica| replica.in_progress.len()).sum();
            in_progress + messages_for(run, declaration) + interrupted_compensations(run, nodes)
        }
        _ => return 0,
    };
    growth(run, figure, nodes) + open as u64
}

fn last_count(run: &FinishedRun<'_>, figure: &str, nodes: &[NodeId]) -> u64 {
    let counts = run.latest_simulation().counts().filter(|(node, name, _)| *name == figure && nodes.contains(node));
    counts.map(|(.., count)| count).sum()
}

fn growth(run: &FinishedRun<'_>, figure: &str, nodes: &[NodeId]) -> u64 {
    let until_final_reads = [Range { start: Time::ZERO, end: run.final_reads_start }];
    let earlier = nodes.iter().filter_map(|&node| run.simulation.counts_in(node, &until_final_reads).remove(figure));
    last_count(run, figure, nodes).saturating_sub(earlier.sum())
}

/// Counts the poison messages of some worker services that had failed fewer than `limit` times when the end of the load healed them.
fn healed_poison_messages(run: &FinishedRun<'_>, workers: &[usize], limit: u64) -> usize {
    let workers: Vec<_> = workers.iter().flat_map(|&it| run.reach.replicas(it)).copied().collect();

    let faults = run.faults.iter().zip(run.injector.resolved().faults);
    faults
        .filter(|(report, fault)| is_poison_message(&fault.what) && (1..limit).contains(&report.touched))
        .filter(|(report, _)| report.end.is_some() && outlasts_load(run, report))
        .filter(|(report, _)| report.targets.iter().any(|node| workers.contains(node)))
        .count()
}

fn is_poison_message(effect: &Effect) -> bool {
    let Effect::Nodes { what: NodeEffect::Switch { switch, .. }, .. } = effect else { return false };
    switch.injected_errors().is_some_and(|errors| errors.fails_one_message)
}

/// Returns an upper bound on the compensations that these replicas have begun and not ended, and that no other attempt has made up
/// for. A process that crashes between two attempts cannot count its failure.
fn interrupted_compensations(run: &FinishedRun<'_>, nodes: &[NodeId]) -> usize {
    let mut successes_by_write = BTreeMap::new();
    let mut receives_compensations = false;
    for call in run.scenario.services.iter().flat_map(|callee| hops::received(run.latest_simulation(), &callee.name))
    {
        let Request::Undo { of, .. } = call.asked.0 else { continue };
        receives_compensations |= nodes.contains(&call.callee);
        if nodes.contains(&call.caller) {
            let has_succeeded = matches!(call.ended, Some((_, Ok(Reply::Ok(_) | Reply::No(_)))));
            *successes_by_write.entry(of).or_insert(0) += u64::from(has_succeeded);
        }
    }

    // The compensations that a handler passes on for its callers look like its own.
    let succeeded = if receives_compensations { 0 } else { successes_by_write.values().sum() };
    let ended = succeeded + last_count(run, FAILED_COMPENSATIONS, nodes);
    let unended = last_count(run, COMPENSATIONS, nodes).saturating_sub(ended);

    let uncompensated_writes = successes_by_write.values().filter(|&&successes| successes == 0).count();
    uncompensated_writes.min(unended as usize)
}

/// Counts the messages that still wait for a consumer at its queue, topic or change feed.
fn messages_for(run: &FinishedRun<'_>, consumer: &Declaration) -> usize {
    let Some(source) = consumer.takes_from().and_then(|name| run.scenario.routes.place(name)) else { return 0 };

    sum_over_shards(run, ServiceIndex(source), |replica| {
        replica.held.iter().filter(|it| it.group.as_deref() == consumer.group()).count()
    })
}

/// Counts messages in the last state. The replicas of a shard hold copies of the same ones, so only their largest count is added.
fn sum_over_shards(run: &FinishedRun<'_>, service: ServiceIndex, count: impl Fn(&ReplicaState) -> usize) -> usize {
    let size = run.scenario.service(service).group_size().max(1) as usize;
    let shards = run.ending.state(Moment::Last).replicas(service).chunks(size);
    shards.filter_map(|replicas| replicas.iter().map(&count).max()).sum()
}
