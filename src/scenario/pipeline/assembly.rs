//! Builds the [`Run`], which outlives its scenario and its simulation.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::{Class, Phase, Verdict};
use partita_host::{End, NodeId};
use partita_kernel::{Gather, Time};

use crate::explain::findings::Check;
use crate::explain::mistakes::spared_by_chaos;
use crate::explain::outcome::{Run, RunRecords, SearchFacts};
use crate::model::memory::note_on_dropped_requests;
use crate::observe::coverage::Covered;
use crate::observe::exposure::Exposure;
use crate::observe::finished::FinishedRun;
use crate::observe::gauges::gauges;
use crate::observe::overloads::Excess;
use crate::observe::resolve::resolved;
use crate::observe::rollouts::unfinished_rollouts;
use crate::observe::sites::ReachedSites;
use crate::pipeline::explaining::Explained;
use crate::pipeline::finishing::Sealed;
use crate::pipeline::needs::Needs;
use crate::run::open_work::WorkKind;

pub(super) fn assemble(
    mut finished: FinishedRun<'_>,
    sealed: Sealed,
    mut explained: Explained,
    needs: Needs<'_>,
) -> Run {
    let scenario = finished.scenario;
    let verdict = Check::verdict_of(&explained.checks);
    let facts = search_facts(&finished, &sealed, &mut explained, verdict);
    let mut records = take_records(&mut finished, sealed, &mut explained, needs);
    explained.notes.extend(records.missing_records.clone());

    let turns = finished.faults.iter().zip(finished.injector.turns()).filter(|(_, turns)| !turns.is_empty());
    let turns = turns.map(|(fault, turns)| (fault.id.clone(), turns.to_vec())).gather();
    let mut processes = finished.processes.as_ref().map(|it| it.take_records()).unwrap_or_default();
    if let (Some(machines), true, Verdict::Refuted(_)) = (&finished.processes, needs.data_folders, verdict) {
        processes.data_folders = machines.archive_data_folders();
    }

    let simulation = &finished.simulation;
    let names: Vec<_> = simulation.nodes().map(|node| simulation.name(node).to_owned()).collect();
    let resolved = if needs.explanations { resolved(&finished, &names) } else { Default::default() };
    let final_state = if needs.final_state { simulation.final_state() } else { 0 };
    let points = simulation.maybes().map(|(name, point)| (name.to_owned(), point)).collect();
    let (census, events, simulated) = (simulation.census(), simulation.events(), simulation.now());
    let reached = simulation.reached().collect();

    let later_end =
        finished.ending.epilogue.and_then(|epilogue| epilogue.ended_early).or(finished.aftermath.ended_early);
    let (trace, messages) = finished.simulation.into_trace();
    records.messages = messages;
    let (figures, populations) = finished.figures.into_inner().unwrap_or_default();

    Run {
        seed: finished.seed,
        verdict,
        checks: explained.checks,
        notes: explained.notes,
        chaos: finished.draws.description,
        recording: finished.recording,
        final_reads: finished.final_reads,
        unavailable_by_design: finished.unavailable_by_design.into_inner().unwrap_or_default(),
        windows: finished.reported_windows,
        metrics: finished.metrics,
        figures: explained.requested_figures.unwrap_or(figures),
        populations,
        only_figures: needs.only_figures,
        faults: finished.faults,
        census,
        ended_early: finished.ended_early.or(later_end.filter(|end| *end == End::Cancelled)),
        simulated,
        events,
        final_state,
        points,
        reached,
        names,
        homes: finished.homes,
        trace,
        guards: finished.guards,
        resolved,
        processes,
        turns,
        assertions: finished.aftermath.assertions,
        divergence: Default::default(),
        expectations: explained.expectations,
        latency_note: explained.latency_note,
        mistakes: explained.mistakes,
        spared_by_chaos: spared_by_chaos(scenario).collect(),
        judged_histories: explained.judged_histories,
        overdue: finished.overdue,
        needed_memory: finished.footprint.needed(),
        has_own_kinds: scenario.has_own_kinds,
        records,
        facts,
    }
}

fn search_facts(run: &FinishedRun<'_>, sealed: &Sealed, explained: &mut Explained, verdict: Verdict) -> SearchFacts {
    let FinishedRun { scenario, simulation, .. } = run;
    let load = run.load_in(Phase::Always);
    let mut ends = run.ending.epilogue.iter().map(|epilogue| &epilogue.ended_early).chain([&run.ended_early]);
    let partial_rollouts = unfinished_rollouts(run).filter(|rollout| !rollout.is_gap);

    let is_unsafe = matches!(verdict.class(), Some(Class::Safety | Class::Crash));
    let redelivery = scenario.deep_run.map(|deep| deep.redelivery).filter(|it| is_unsafe && !it.is_zero());

    SearchFacts {
        covered: Covered::by(scenario, simulation, &run.homes, &run.faults),
        sites: ReachedSites::of(run),
        judges_recovery: scenario.tour.as_ref().is_some_and(|tour| tour.load_after.is_some()),
        audit: std::mem::take(&mut explained.audit),
        exercises: std::mem::take(&mut explained.exercises),
        lacks_audit: false,
        epilogue_events: run.latest_simulation().events() - simulation.events(),
        backlogs: backlogs(run),
        overloaded_services: overloaded_services(run),
        has_unfinished_work: !run.ending.unfinished_work().is_empty(),
        has_skipped_epilogue: sealed.has_skipped_epilogue,
        exposure: Exposure::of(run),
        ample_settle: redelivery.map(|redelivery| run.settle + scenario.duration + redelivery),
        only_reorders_tasks: scenario.deep_run.is_some_and(|deep| deep.only_reorders_tasks),
        first_violation: simulation.violations().first().map(|violation| violation.at),
        outside_the_core: run.frozen.clone(),
        replica_loads: load.loads(&load.nodes(None)),
        untested_replicas: partial_rollouts
            .map(|rollout| (rollout.report.id.clone(), rollout.untested.len()))
            .gather(),
        has_spent_memory: ends.any(|end| *end == Some(End::MemorySpent)),
    }
}

/// Takes the records out of a run, except for its messages, which come with its trace.
fn take_records(
    run: &mut FinishedRun<'_>,
    sealed: Sealed,
    explained: &mut Explained,
    needs: Needs<'_>,
) -> RunRecords {
    let missing_records = Vec::from_iter(note_on_requests(run));
    let waiting_tasks = waiting_tasks(run);
    let keeps_spans = !sealed.explains_work && (run.has_trace() || needs.requests && needs.requires_records);

    let (gauges, exchanges) = if run.has_trace() {
        let gauges = [gauges(run.scenario, &run.simulation), run.life_cycles.gauges(run.scenario)].concat();
        (gauges, sealed.calls_of_trace.unwrap_or_else(|| run.simulation.take_exchanges()))
    } else {
        Default::default()
    };

    RunRecords {
        messages: Vec::new(),
        exchanges,
        gauges,
        spans: if keeps_spans { run.spans.take() } else { sealed.spans_of_trace },
        endpoints: sealed.endpoints,
        trace_window: None,
        traffic: None,
        remarks: run.simulation.take_remarks(),
        futile_segments: run.simulation.take_futile_segments(),
        payloads: run.simulation.take_payloads(),
        waiting_tasks,
        replica_columns: Vec::new(),
        waiting_times: std::mem::take(&mut explained.waiting_times),
        has_dropped_requests: !missing_records.is_empty(),
        missing_records,
    }
}

/// Says that the record of requests was dropped, unless the run has no verdict to explain.
fn note_on_requests(run: &FinishedRun<'_>) -> Option<String> {
    let is_judged = !matches!(run.ended_early, Some(End::MemorySpent | End::Cancelled));
    let bytes = run.latest_simulation().size_of_dropped_requests().filter(|_| is_judged)?;
    Some(note_on_dropped_requests(run.footprint.needed().saturating_add(bytes), run.scenario.most_memory()))
}

/// Returns the writes that wait at the end of a run without a deadline. A job that a worker has, and goes on to finish, does not wait.
fn backlogs(run: &FinishedRun<'_>) -> BTreeMap<String, u64> {
    let mut backlogs: BTreeMap<String, u64> = BTreeMap::new();
    for work in &run.ending.open_work {
        if !run.ending.has_deadline && matches!(work.kind, WorkKind::Messages | WorkKind::DelayedWrites) {
            *backlogs.entry(run.scenario.service(work.service).name.clone()).or_default() += work.count as u64;
        }
    }

    for work in run.ending.open_work.iter().filter(|work| work.kind == WorkKind::Requests) {
        if run.ending.unfinished_work().is_empty()
            && let Some(queue) = run.scenario.service(work.service).what.declaration().takes_from()
            && let Some(backlog) = backlogs.get_mut(queue)
        {
            *backlog = backlog.saturating_sub(work.count as u64);
        }
    }
    backlogs
}

fn overloaded_services(run: &FinishedRun<'_>) -> BTreeSet<String> {
    let lasting = run.overloads_before(Time::MAX).into_iter().filter(|overload| overload.excess != Excess::IsShed);
    lasting.flat_map(|overload| overload.services).map(|service| run.scenario.services[service].name.clone()).gather()
}

fn waiting_tasks(run: &FinishedRun<'_>) -> Vec<(NodeId, String)> {
    let simulation = run.latest_simulation();
    let nodes = simulation.nodes().filter(|_| run.has_trace());
    nodes.filter_map(|node| Some((node, simulation.waiting_tasks(node)?))).collect()
}
