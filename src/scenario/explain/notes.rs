//! The notes of a run: facts that help to interpret its verdict, and do not change it.

use crate::explain::findings::Check;
use crate::explain::words::names::{rounded, rounded_instant};
use crate::format::chaos::CHAOS;
use crate::judge::endings::{reached_limit, way_beyond_limit};
use crate::judge::stuck_calls;
use crate::judge::unfinished_work::work_in_words;
use crate::lint::warnings;
use crate::model::points::Switch;
use crate::model::scenario::Scenario;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;
use crate::observe::rollouts::{UnfinishedRollout, unfinished_rollouts};
use crate::run::life_cycles::{LifeCycle, LifeCycles};
use crate::run::prober::SkippedWait;
use crate::run::replica_set::changes_in_words;
use partita_check::finding::Text;
use partita_check::{Class, Figure, Quantity, Subject, counted, text};
use partita_fault::{Demand, Effect, FaultReport, Targets};
use partita_host::{NodeId, NodeSet, Simulation};
use partita_kernel::Time;
use partita_load::{Outcome, Workload};
use partita_store::{Crashes, Tolerance};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the notes on the faults, the settings and the replicas of a run.
pub(crate) fn notes(run: &FinishedRun<'_>, services: &[ServiceEvidence<'_>], checks: &[Check]) -> Vec<String> {
    let FinishedRun { scenario, simulation, .. } = run;
    let mut notes = Vec::from_iter(lost_failure_note(run, checks));
    notes.extend(stuck_calls_note(run, checks));
    notes.extend(timeout_notes(run, checks));
    notes.extend(work_note(run));
    notes.extend(tolerance_notes(scenario, &run.frozen, simulation));
    notes.extend(restart_note(run));
    notes.extend(warm_up_note(run));
    notes.extend(disk_notes(simulation));
    notes.extend(simulation.last_loss_in_backoff().map(|at| {
        format!(
            "With `tcp_backoff`, links still lost messages after their cut had ended, the last at {}.",
            rounded_instant(at)
        )
    }));
    notes.extend(unfinished_rollouts(run).filter_map(|rollout| rollout_note(&rollout, simulation)));
    notes.extend(run.figures(services).iter().filter_map(lost_locks_note));
    notes.extend(warnings::sentences(&scenario.warnings));
    notes.extend(chaos_note(run.unmuted_faults()));
    notes.extend(scenario.notes_on_unjudged_writes());
    notes.extend(life_cycle_notes(scenario, run.worked_life_cycles()));
    notes.extend(idle_points_note(simulation, &scenario.points));
    notes
}

/// Says that a kept failure of another revision passes, if its user may have repaired it. Otherwise a check says so.
fn lost_failure_note(run: &FinishedRun<'_>, checks: &[Check]) -> Option<String> {
    let failure = run.foreign_failure()?;
    let has_passed = !failure.depends_only_on_partita && Check::verdict_of(checks).class().is_none();
    has_passed
        .then(|| format!("This failure {failure}. Unless you have repaired it, the change of Partita hides it."))
}

/// Names the stuck calls, unless a check that they have refuted does.
fn stuck_calls_note(run: &FinishedRun<'_>, checks: &[Check]) -> Option<String> {
    if checks.iter().any(|check| check.verdict.class() == Some(Class::Liveness)) {
        return None;
    }
    run.stuck_calls().first().map(|calls| stuck_calls::sentence(run.scenario, calls).to_string())
}

/// Names the timeout of each client that never got an answer in time, unless a check of its answers has failed and explains that.
fn timeout_notes(run: &FinishedRun<'_>, checks: &[Check]) -> Vec<String> {
    /// A few scripted operations may well be meant to time out.
    const FEWEST_OPERATIONS: usize = 10;

    let is_of_answers = |check: &Check| ["availability", "latency"].contains(&check.finding.check.as_str());
    if checks.iter().any(|check| is_of_answers(check) && check.verdict.class().is_some()) {
        return Vec::new();
    }

    let mut notes = Vec::new();
    for (index, client) in (0..).zip(&run.scenario.clients) {
        let timeout = client.written.timeout;
        let operations = || run.recording.history.operations.iter().filter(|it| it.client == index);
        let all_timed_out = operations().all(|it| !it.outcome.is_answered() && it.completed >= it.invoked + timeout);
        if all_timed_out && operations().count() >= FEWEST_OPERATIONS {
            let name = &client.name;
            notes.push(format!("All operations of \"{name}\" ran into its `timeout` of {timeout}."));
        }
    }
    notes
}

/// Says how long the work took that was open at the end of the run, or which work never ended.
fn work_note(run: &FinishedRun<'_>) -> Option<String> {
    let work = run.ending.followed_work()?;
    let after_load = rounded(work.state.at.since(Time::ZERO + run.scenario.duration));
    let left = work_in_words(run.scenario, &work.left);

    let note = match reached_limit(run) {
        _ if work.left.is_empty() => {
            let open = work_in_words(run.scenario, &run.ending.open_work);
            text!("The system needed up to {} after the load to finish its work: {}.", after_load, open)
        }
        Some(limit) if run.ending.is_work_limited() => {
            text!("This work was still open when the epilogue reached {}: {}.", limit, left)
                .then(way_beyond_limit(run))
        }
        _ => text!("This work was left after the load, and made no more progress: {}.", left),
    };
    Some(note.to_string())
}

/// Notes on faults that a kind of service does not promise to tolerate, and on nodes that never healed.
fn tolerance_notes(scenario: &Scenario, frozen: &[NodeId], simulation: &Simulation) -> Vec<String> {
    let mut notes = Vec::new();
    if !frozen.is_empty() {
        let names: Vec<_> = frozen.iter().map(|&node| simulation.name(node)).collect();
        notes.push(format!("Outside the core, and down until the run ended: {}.", names.join(", ")));
    }
    for (name, service) in scenario.services() {
        let tolerance = service.tolerates();
        let replicas: NodeSet = simulation.replicas(name).collect();
        // A node fault concerns the services of its possible targets, and a link fault concerns every service.
        let concerns = |what: &Effect| {
            what.profile().targets == Targets::Links
                || what.may_hit(simulation).iter().any(|node| replicas.contains(node))
        };
        // In a replay, generated faults are scripted and carry the name of their nemesis. Chaos injects only tolerated faults.
        let scripted = scenario.unmuted_faults().filter(|fault| fault.nemesis.as_deref() != Some(CHAOS));
        let scripted = scripted.map(|fault| (fault.nemesis.as_ref().unwrap_or(&fault.id).as_str(), &fault.what));
        let generated = scenario.nemeses.iter().map(|it| (it.nemesis.name.as_str(), &it.nemesis.what));
        let mut said = BTreeSet::new();
        for (id, what) in scripted.chain(generated).filter(|&(id, _)| said.insert(id)) {
            if is_beyond(what.profile().demand, tolerance) && concerns(what) {
                let kind = what.kind();
                notes.push(format!("\"{name}\" does not promise to tolerate the fault \"{id}\" ({kind})."));
            }
        }
    }
    notes
}

/// Returns the note on replicas that a crash without `for` kept down only until the load had ended.
fn restart_note(run: &FinishedRun<'_>) -> Option<String> {
    let mut restarted = BTreeSet::new();
    let mut healed = None;
    for (fault, report) in run.scenario.plan.faults.iter().zip(&run.faults) {
        if report.kind == "crash" && fault.lasts.is_none() && report.end.is_some() {
            let replicas = report.targets.iter().filter(|node| run.homes[node.0 as usize].service.is_some());
            restarted
                .extend(replicas.filter(|&&node| !run.frozen.contains(&node) && !run.lost_machines.contains(node)));
            healed = report.end;
        }
    }

    let at = rounded_instant(healed.filter(|_| !restarted.is_empty())?);
    let names = Text::list(restarted.into_iter().map(|node| Text::node(run.simulation.name(node))), 3);
    Some(format!("`heal` brought {names} back at {at}; `\"permanent\": true` keeps a crashed machine down."))
}

/// Returns the note on scripted operations that got no answer during the warm-up, where no figure counts them.
fn warm_up_note(run: &FinishedRun<'_>) -> Option<String> {
    let history = run.history();
    let mut failed = history.operations.iter().filter_map(|operation| {
        let (Outcome::Fail(reason) | Outcome::Info(reason)) = &operation.outcome else { return None };
        let client = run.scenario.clients.get(operation.client as usize)?;
        let is_scripted = matches!(client.written.workload, Workload::Scripted(_));
        (is_scripted && operation.intended < Time::ZERO + run.scenario.warm_up).then_some((client, operation, reason))
    });

    let (client, first, reason) = failed.next()?;
    Some(format!(
        "During the warm-up, {} failed, which no figure counts. The first was {}-{} at {}: {reason}.",
        counted(1 + failed.count(), "scripted operation"),
        client.name,
        first.number,
        rounded_instant(first.intended),
    ))
}

/// Whether a fault's demand exceeds the tolerance of a service kind.
pub(crate) fn is_beyond(demand: Demand, tolerance: Tolerance) -> bool {
    match demand {
        Demand::Nothing => false,
        Demand::Crashes => tolerance.crashes == Crashes::None,
        Demand::Pauses => !tolerance.pauses,
        Demand::Partitions => !tolerance.partitions,
        Demand::Messages => !tolerance.messages,
        Demand::Damage => !tolerance.damage,
        Demand::WallClocks => !tolerance.clocks,
        Demand::Drift(ppb) => ppb > tolerance.drift_ppb,
        Demand::LostClocks => !tolerance.clocks || tolerance.drift_ppb < Tolerance::ANY_DRIFT,
        Demand::TooMuch => true,
    }
}

/// Notes on disks that lost synced data. No node is to blame for such a loss.
fn disk_notes(simulation: &Simulation) -> Vec<String> {
    let note = |node: NodeId| {
        let files: Vec<_> = simulation.disk(node).damaged().collect();
        let name = simulation.name(node);
        (!files.is_empty())
            .then(|| format!("The disk of \"{name}\" did not keep what was synced to {}.", files.join(", ")))
    };
    simulation.nodes().filter_map(note).collect()
}

/// Returns the note on a rollout that outlasted the load, unless a check already says the same.
fn rollout_note(rollout: &UnfinishedRollout<'_>, simulation: &Simulation) -> Option<String> {
    let id = &rollout.report.id;
    match rollout.stalled_at {
        Some(replica) => {
            let name = simulation.name(replica);
            let noun = if rollout.report.kind == "rolling_upgrade" { "upgrade" } else { "rollout" };
            Some(format!("The {noun} \"{id}\" did not get past {name}, which was not ready."))
        }
        None if rollout.is_gap => None,
        None if rollout.is_unasked => Some(format!("No request reached a new process of the upgrade \"{id}\".")),
        None => Some(format!(
            "The rollout \"{id}\" had not finished when the load ended, so its last turns were not tested under load."
        )),
    }
}

/// Returns the note on the requests of a service that lost their lock. A caller's retries can hide them behind a timeout.
fn lost_locks_note(figure: &Figure) -> Option<String> {
    let ("locks_lost", Subject::Service(service), Quantity::Count(lost @ 1..)) =
        (figure.name, &figure.subject, figure.quantity)
    else {
        return None;
    };
    let requests = counted(usize::try_from(lost).unwrap_or(usize::MAX), "request");
    Some(format!("\"{service}\" stopped {requests} whose lock was not renewed within its `lease` (`renew_every`)."))
}

/// Returns the note on the chaos fault families that had no effect. Chaos is allowed to miss, so these families do not change
/// the verdict, but they tested nothing.
fn chaos_note<'a>(faults: impl Iterator<Item = &'a FaultReport>) -> Option<String> {
    let mut families: BTreeMap<&str, u64> = BTreeMap::new();
    for fault in faults.filter(|fault| fault.nemesis.as_deref() == Some(CHAOS)) {
        let family = fault.id.rsplit_once('-').map_or(fault.id.as_str(), |(family, _)| family);
        *families.entry(family).or_default() += fault.touched;
    }
    let idle: Vec<_> = families.into_iter().filter(|&(_, touched)| touched == 0).map(|(family, _)| family).collect();
    (!idle.is_empty()).then(|| format!("Generated faults that had no effect: {}.", idle.join(", ")))
}

/// Returns notes on the decisions of autoscalers, and on the readiness changes and restarts that probes caused.
fn life_cycle_notes(scenario: &Scenario, life_cycles: &LifeCycles) -> Vec<String> {
    let mut notes = Vec::new();
    for LifeCycle { service, replicas, scaler, prober, .. } in &life_cycles.0 {
        let name = &scenario.services[*service].name;
        notes.extend(scaler.as_ref().and_then(|scaler| scaler.note(name)));
        if let Some(SkippedWait { waited, timeout }) = prober.as_ref().and_then(|prober| prober.skipped_wait) {
            let note = text!(
                "A probe of {} with a timeout of {} passed while a request had waited {} at the entry. If the real probe needs a \
                 worker too, set `\"through_entry\": true`.",
                name.as_str(),
                timeout,
                rounded(waited).max(timeout)
            );
            notes.push(note.to_string());
        }

        let Some(prober) = prober.as_ref().filter(|prober| prober.has_changed_readiness()) else { continue };
        let mut counts = replicas.ready_counts().to_vec();
        counts.dedup_by_key(|&mut (_, count)| count);
        if let [(_, first), later @ ..] = &counts[..]
            && !later.is_empty()
        {
            notes.push(format!("Ready replicas of {name}: {first} at first, {}.", changes_in_words(later)));
        }
        notes.extend(prober.restarts().next().map(|at| match prober.restarts().count() {
            1 => format!("The liveness probe of {name} killed a process at {at}."),
            kills => format!("The liveness probe of {name} killed a process {kills} times, first at {at}."),
        }));
    }
    notes
}

/// Returns the note on optional points that were never taken, and so tested nothing.
fn idle_points_note(simulation: &Simulation, written: &[Switch]) -> Option<String> {
    let may_miss = |name: &str| !written.iter().any(|switch| switch.name == name && switch.has_to_be_taken());
    let idle: Vec<_> = simulation
        .maybes()
        .filter(|(name, point)| point.taken == 0 && may_miss(name))
        .map(|(name, _)| name)
        .collect();
    (!idle.is_empty()).then(|| format!("Points that were switched on and never taken: {}.", idle.join(", ")))
}
