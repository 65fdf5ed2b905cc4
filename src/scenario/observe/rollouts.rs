//! How far the rollouts of a file got before the load ended.
//!
//! An unfinished upgrade is inconclusive, although it may be a canary. Callers may stay with the old replicas, so a
//! version that fails every request can pass until the last of those is gone. A canary names its replicas, or has
//! `may_miss`.

use std::collections::BTreeSet;

use partita_fault::{Effect, Fault, FaultReport, Program, Stage};
use partita_host::{NodeId, NodeSet};
use partita_kernel::{Gather, Span, Time};

use crate::model::scenario::Scenario;
use crate::observe::finished::FinishedRun;

/// A rollout that had not put all its replicas back into service when the load ended, or whose new version got no work.
pub(crate) struct UnfinishedRollout<'r> {
    pub(crate) report: &'r FaultReport,
    pub(crate) load_end: Time,
    /// The unready replica at which `wait_for_ready` or `max_surge` has stopped the rollout.
    pub(crate) stalled_at: Option<NodeId>,
    pub(crate) untested: Vec<NodeId>,
    /// Whether the untested replicas make the run inconclusive.
    pub(crate) is_gap: bool,
    /// Whether all replicas were back in service, but no request reached any of them.
    pub(crate) is_unasked: bool,
}

/// Returns the upgrades, and the restarts with `drain` or `max_surge`, that the end of the load cut short.
pub(crate) fn unfinished_rollouts<'r>(run: &'r FinishedRun<'_>) -> impl Iterator<Item = UnfinishedRollout<'r>> {
    let faults = run.scenario.plan.faults.iter().zip(&run.faults).zip(run.injector.turns());
    faults
        .filter(|_| run.simulation.now() >= Time::ZERO + run.scenario.duration)
        .filter_map(|((fault, report), turns)| unfinished_rollout(run, fault, report, turns))
}

fn unfinished_rollout<'r>(
    run: &FinishedRun<'_>,
    fault: &Fault,
    report: &'r FaultReport,
    turns: &[Stage],
) -> Option<UnfinishedRollout<'r>> {
    let is_upgrade = matches!(fault.what, Effect::Staged { program: Program::RollingUpgrade { .. }, .. });
    let has_listed_policy = fault.rollout.is_some() && run.scenario.rollout_of(&fault.id).is_some();
    if !is_upgrade && !has_listed_policy {
        return None;
    }

    let duration = Time::ZERO + run.scenario.duration;

    // If a later rollout has superseded this one, the replica no longer runs the version that held it up.
    let is_superseded = run.injector.is_superseded(&fault.id);
    let is_still_awaited = |&node: &NodeId| {
        is_upgrade && is_superseded || run.simulation.is_unready(node) || is_down_before(run, node, duration)
    };
    let stalled_at = run.injector.awaited_replica(&fault.id).filter(is_still_awaited);

    // Generated faults are cut short by chance.
    if fault.nemesis.is_some() {
        return stalled_at.filter(|_| is_upgrade).map(|_| UnfinishedRollout {
            report,
            load_end: duration,
            stalled_at,
            untested: Vec::new(),
            is_gap: false,
            is_unasked: false,
        });
    }

    // A drain runs to its end even without load, so the checks of data see what a restart does to unfinished work.
    let needs_requests = is_upgrade || run.scenario.hypothesis.clauses().iter().any(|it| it.what.depends_on_load);
    let load_end = needs_requests.then(|| last_request(run, &report.targets)).flatten().unwrap_or(duration);
    let progress = Progress { run, report, start: report.start?, turns, load_end, needs_requests };

    // A replica that is merely slow to start also holds up an upgrade, but nothing has tested it yet.
    let has_caught_bad_version = progress
        .restarts()
        .any(|(node, restart)| is_upgrade && stalled_at == Some(node) && progress.has_failed_probe(node, restart));
    // A rollback makes the remaining turns needless, once requests have reached a new process.
    let is_rolled_back = is_superseded && progress.restarts().any(|(node, at)| progress.is_tested(node, at));
    let mut untested = if has_caught_bad_version || is_rolled_back { Vec::new() } else { progress.untested() };

    let is_unasked =
        is_upgrade && untested.is_empty() && progress.restarts().all(|(node, at)| progress.is_unasked(node, at));
    if is_unasked {
        untested.clone_from(&report.targets);
    }

    let is_gap = !untested.is_empty() && !report.may_miss;
    (stalled_at.is_some() || !untested.is_empty()).then_some(UnfinishedRollout {
        report,
        load_end,
        stalled_at,
        untested,
        is_gap,
        is_unasked,
    })
}

/// Whether a replica was down or paused in the last instant before a time.
fn is_down_before(run: &FinishedRun<'_>, node: NodeId, time: Time) -> bool {
    let last_instant = Time::ZERO + time.since(Time::ZERO + Span::from_nanos(1));
    run.simulation.time_responsive(node, last_instant, time).is_zero()
}

/// Returns when a client sent the last request that can reach some replicas, or the earliest such time if they belong to several
/// services. A batch job or a schedule may end long before `duration`.
fn last_request(run: &FinishedRun<'_>, replicas: &[NodeId]) -> Option<Time> {
    let Scenario { clients, routes, duration, .. } = run.scenario;
    let names = replicas.iter().filter_map(|node| run.homes[node.0 as usize].service.as_deref());
    let services: BTreeSet<_> = names.filter_map(|name| routes.place(name)).gather();

    let last_requests = services.into_iter().filter_map(|service| {
        let is_caller: Vec<_> = clients.iter().map(|client| routes.leads_to(client.service, service)).collect();
        let requests = run.history().operations.iter().filter(|it| is_caller.get(it.client as usize) == Some(&true));
        requests.map(|request| request.invoked).rfind(|&invoked| invoked < Time::ZERO + *duration)
    });
    last_requests.min()
}

/// The turns of a rollout, measured against the end of the load.
struct Progress<'a> {
    run: &'a FinishedRun<'a>,
    report: &'a FaultReport,
    start: Time,
    turns: &'a [Stage],
    load_end: Time,
    /// Whether a replica has to return to service. Otherwise the beginning of its drain suffices.
    needs_requests: bool,
}

impl Progress<'_> {
    /// Returns the targets that the load has not tested. One that is out for another reason needs no test, unless none was tested.
    fn untested(&self) -> Vec<NodeId> {
        let tested: NodeSet = match self.needs_requests {
            true => self.restarts().filter(|&(node, at)| self.is_tested(node, at)).map(|(node, _)| node).collect(),
            false => self.begun_turns().map(|turn| turn.node).collect(),
        };

        let is_excused = |node| !tested.is_empty() && self.is_out_for_other_reason(node);
        self.report.targets.iter().copied().filter(|&node| !tested.contains(node) && !is_excused(node)).collect()
    }

    fn begun_turns(&self) -> impl Iterator<Item = &Stage> {
        self.turns.iter().filter(|turn| turn.from < self.load_end.since(self.start))
    }

    fn has_ended(&self, turn: &Stage) -> bool {
        turn.until < self.load_end.since(self.start)
    }

    /// Returns the replicas that restarted under load, each with the time.
    fn restarts(&self) -> impl Iterator<Item = (NodeId, Time)> {
        self.turns.iter().filter(|turn| self.has_ended(turn)).map(|turn| (turn.node, self.start + turn.until))
    }

    /// Whether callers could use a restarted replica while the load lasted, or were kept from it because it had failed.
    fn is_tested(&self, node: NodeId, restart: Time) -> bool {
        match self.run.life_cycles.first_listed(node, restart) {
            Some(listed) => listed <= self.load_end && self.was_responsive(node, restart),
            None => self.has_failed_probe(node, restart),
        }
    }

    /// Whether a restarted replica had nothing to do. Stores, queues and workers have work without being called.
    fn is_unasked(&self, node: NodeId, restart: Time) -> bool {
        let FinishedRun { scenario, simulation, homes, .. } = self.run;
        let declaration = homes[node.0 as usize].service.as_deref().and_then(|name| scenario.declaration(name));
        let only_serves =
            declaration.is_some_and(|it| (it.is_router() || it.is_cache()) && it.takes_from().is_none());

        let under_load = restart..Time::ZERO + scenario.duration;
        only_serves
            && simulation.calls_received(node, &[under_load]).calls == 0
            && !self.has_failed_probe(node, restart)
    }

    /// Whether a restarted replica has failed a probe under load. If another fault may be to blame, that says nothing about the replica.
    fn has_failed_probe(&self, node: NodeId, restart: Time) -> bool {
        let Some(failed) = self.run.life_cycles.first_failed_probe(node, restart) else { return false };

        let mut others = self.run.unmuted_faults().filter(|other| other.touched > 0 && other.id != self.report.id);
        let overlaps = |other: &FaultReport| other.start <= Some(failed) && other.end.is_none_or(|end| end > restart);
        failed < self.load_end && !others.any(overlaps)
    }

    /// Whether a replica ran at some time between `from` and the end of the load.
    fn was_responsive(&self, node: NodeId, from: Time) -> bool {
        !self.run.simulation.time_responsive(node, from, self.load_end).is_zero()
    }

    /// Whether an autoscaler had removed a replica by the end of the load, or something other than its turn kept it down.
    fn is_out_for_other_reason(&self, node: NodeId) -> bool {
        let has_open_turn = || self.begun_turns().any(|turn| turn.node == node && !self.has_ended(turn));
        self.run.life_cycles.is_scaled_in(node) || is_down_before(self.run, node, self.load_end) && !has_open_turn()
    }
}
