//! The stages of a run in their order: drive the simulation, run its epilogue, observe, judge, explain, and build the [`Run`].

pub(crate) mod choices;
mod excerpt;
mod forecast;
pub(crate) mod records;
pub(crate) mod replay;
mod replica_loads;
pub(crate) mod replica_series;
pub(crate) mod scripted;
mod scripts;
mod snapshots;
pub(crate) mod upgrades;

use std::collections::{BTreeMap, BTreeSet};

use partita_check::{Class, Phase};
use partita_host::{Ambient, End, Exchange, NodeId, OptionalRecords};
use partita_kernel::{Gather, Time};

use crate::deep::{self, ProbeResult};
use crate::explain::cause::Explainer;
use crate::explain::findings::{Check, explain};
use crate::explain::mistakes::{mistakes, spared_by_chaos};
use crate::explain::notes::notes;
use crate::explain::outcome::Run;
use crate::explain::words::time::note_on_slowest;
use crate::judge::hypothesis::{Judgement, judge};
use crate::judge::open_questions::OpenQuestions;
use crate::model::deep::{DeepRun, DeepSearch, SystemProfile};
use crate::model::memory::note_on_dropped_requests;
use crate::model::scenario::Scenario;
use crate::observe::coverage::Covered;
use crate::observe::endpoints::CallEndpoints;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::exposure::Exposure;
use crate::observe::finished::FinishedRun;
use crate::observe::gauges::gauges;
use crate::observe::resolve::resolved;
use crate::observe::rollouts::unfinished_rollouts;
use crate::pipeline::excerpt::PlannedWindow;
use crate::pipeline::records::WantedRecords;
use crate::run::active::ActiveRun;
use crate::run::deploy::RunOptions;
use crate::run::ending::FollowedWork;
use crate::run::epilogue::{ActiveEpilogue, event_budget};
use crate::run::error::RunError;
use crate::run::open_work::WorkKind;
use crate::run::repeated_reads::RepeatedReads;

/// How much of a [`Run`] is filled in.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    /// The verdict and the figures, which are all that a row of a sweep needs.
    Figures,
    /// The figures and the hash of the final state, for the comparison of two runs.
    FinalState,
    /// The figures and the trees of the requests.
    Requests,
    /// Also the causes, the notes, the resolved scenario and the hash of the final state.
    Full,
}

impl Scenario {
    /// Runs the scenario once.
    ///
    /// # Errors
    /// If the random streams of two names clash, the values that the seed has drawn are inconsistent, or the run was
    /// [cancelled](Self::cancelled_by).
    pub fn run(&self, options: RunOptions) -> Result<Run, RunError> {
        self.unless_cancelled(self.explained_run(options.seed, WantedRecords::of(options), &|_| (), |_| ())?)
    }

    /// Makes a run in full detail. If its trace is wanted and too large, a replay records an excerpt.
    fn explained_run(
        &self,
        seed: u64,
        wanted: WantedRecords,
        watch: &(dyn Fn(Time) + Sync),
        is_simulating: fn(bool),
    ) -> Result<Run, RunError> {
        let mut run = self.with_active_run(wanted.options(seed), |mut active| {
            active.simulation.keep_records(wanted.for_host(active.scenario));
            if !(wanted.requests || wanted.script || wanted.has_trace()) {
                active.load.omit_details();
            }

            let ended_early = active.drive(|active| {
                is_simulating(true);
                let step = active.next_step();
                is_simulating(false);
                watch(active.simulation.now());
                step
            });
            conclude(active, ended_early, Detail::Full, is_simulating)
        })?;

        if wanted.has_trace() && (run.trace.records().len() as u64) < run.digest().count() {
            let options = RunOptions { seed, keep_trace: true };
            let record = |plan: PlannedWindow| self.with_active_run(options, |active| plan.record(active, watch));
            let mut window = record(PlannedWindow::new(self, &run, wanted))?;
            if let Some(plan) = window.better_plan() {
                drop(window);
                window = record(plan)?;
            }
            window.attach_to(&mut run, self);
        }
        Ok(run)
    }

    /// Makes a run for a search. The drawn scenario decides whether calls belong to its record of requests.
    fn measured_run(&self, options: RunOptions, detail: Detail, records: OptionalRecords) -> Result<Run, RunError> {
        let run = self.with_active_run(options, |mut active| {
            let calls_with_requests = detail == Detail::Full && active.scenario.explains_by_calls();
            active.simulation.keep_records(OptionalRecords { calls_with_requests, ..records });
            active.simulation.keep_misuse(detail == Detail::Full);
            if !records.requests {
                active.load.omit_details();
            }
            let ended_early = active.drive(ActiveRun::next_step);
            conclude(active, ended_early, detail, |_| ())
        })?;
        self.unless_cancelled(run)
    }

    fn unless_cancelled(&self, run: Run) -> Result<Run, RunError> {
        // A cancellation after the end of the simulation stops the checkers, so their verdicts are unreliable too.
        if self.is_cancelled() { Err(RunError::Cancelled) } else { Ok(run) }
    }

    fn profile<'s>(&self, search: &'s DeepSearch) -> Result<&'s SystemProfile, RunError> {
        deep::profile(self, search, &|probe, options| self.run_probe(probe, options))
    }

    fn run_probe(&self, probe: Self, options: RunOptions) -> Result<ProbeResult, RunError> {
        // The draws of each seed follow from the trace of the probe.
        let records =
            OptionalRecords { are_required: true, calls_with_trace: probe.is_about_calls(), ..Default::default() };
        let deep_run = probe.deep_run.map(|deep| DeepRun { is_probe: true, ..deep });
        let probe = Self { deep_run, ..probe }.cancelled_like(self);
        let run = probe.measured_run(options, Detail::Figures, records)?;
        Ok(ProbeResult { exposure: run.exposure, run })
    }

    /// Returns the scenario with the values and the recipe that a seed draws, and their description; `None` if it draws neither.
    fn draw(&self, seed: u64) -> Result<Option<(Self, String)>, RunError> {
        let mut drawn = self.varied.as_ref().map(|varied| varied.draw(seed)).transpose().map_err(RunError::Drawn)?;

        if let Some(search) = &self.deep {
            let profile = self.profile(search)?;
            let (varied, values) = drawn.unzip();
            let (mut scenario, recipe) =
                deep::draw(varied.as_ref().unwrap_or(self), search, profile, seed, &|probe, options| {
                    self.run_probe(probe, options)
                })?;
            scenario.warnings = self.warnings.clone();
            scenario.refusal_in_probe.clone_from(&profile.refusal);
            drawn = Some((scenario, values.into_iter().fold(recipe, |recipe, values| format!("{recipe} {values}"))));
        }

        let Some((mut scenario, words)) = drawn else { return Ok(None) };
        scenario.context = self.context.clone();
        scenario.only_measures |= self.only_measures && self.deep.is_none();

        // The drawn scenario has the hypothesis of the file, so the checks of an audit have to be added and counted again.
        if std::mem::take(&mut scenario.context.audit_checks) > 0 {
            scenario = scenario.audited();
        }
        Ok(Some((scenario, words)))
    }

    /// Starts a run with the values that the seed draws, and passes it to `finish`.
    fn with_active_run<T: Send>(
        &self,
        options: RunOptions,
        finish: impl FnOnce(ActiveRun<'_>) -> T + Send,
    ) -> Result<T, RunError> {
        // Drawing builds JSON maps. On the thread of the run they would shift the keys of every `HashMap`, and the resolved scenario,
        // which draws nothing, would not repeat the run.
        let (drawn, description) = self.draw(options.seed)?.unzip();
        let scenario = drawn.as_ref().unwrap_or(self);
        let chaos = scenario.draw_chaos(options.seed)?;

        Ambient::isolated(options.seed, || Ok(finish(scenario.start_run(options, chaos, description)?)))
    }
}

#[doc(hidden)]
impl Scenario {
    /// [`Self::run`] for a row of a sweep: without notes, causes, the resolved scenario, the hash of the final state, and the
    /// contacts and calls of each operation.
    pub fn measure(&self, seed: u64) -> Result<Run, RunError> {
        let options = RunOptions { seed, keep_trace: false };
        let run = self.measured_run(options, Detail::Figures, OptionalRecords::default())?;
        if self.context.audit_checks == 0 || !run.has_spent_memory {
            return Ok(run);
        }

        // The checks of an audit need calls that the hypothesis may not need, and must not cost the verdict.
        drop(run);
        let mut run = self.without_audit().measure(seed)?;
        run.lacks_audit = true;
        Ok(run)
    }

    /// One of the two runs of a recheck: [`Self::run`] without a trace if it is `explained`, and else [`Self::measure`] with the hash of
    /// the final state. With a user's own kind, the repeat formats each record and discards it, since `Debug` may have side effects.
    pub fn run_for_recheck(&self, seed: u64, explained: bool, is_repeat: bool) -> Result<Run, RunError> {
        let records = OptionalRecords {
            formats_labels: is_repeat && self.has_own_kinds,
            requests: explained,
            ..Default::default()
        };
        let detail = if explained { Detail::Full } else { Detail::FinalState };
        self.measured_run(RunOptions { seed, keep_trace: false }, detail, records)
    }

    /// [`Self::measure`] with the trees of the requests among the details. They count towards the memory limit.
    pub fn measure_with_requests(&self, seed: u64) -> Result<Run, RunError> {
        let records = OptionalRecords { requests: true, are_required: true, ..Default::default() };
        self.measured_run(RunOptions { seed, keep_trace: false }, Detail::Requests, records)
    }

    /// [`Self::run`] for a user who waits: it calls `watch` with the simulated time as the run advances. A run that is cancelled
    /// is returned as far as it came. Without the record of requests, it has no causes and no note on the slowest requests.
    pub fn run_watched(
        &self,
        seed: u64,
        wanted: WantedRecords,
        watch: &(dyn Fn(Time) + Sync),
    ) -> Result<Run, RunError> {
        self.explained_run(seed, wanted, watch, |_| ())
    }

    /// [`Self::run`] for a target that cannot catch panics. It calls `is_simulating` on entering and on leaving the code in which a
    /// panic refutes the run, so that a panic hook can give the same verdict.
    pub fn run_flagging_simulation(&self, options: RunOptions, is_simulating: fn(bool)) -> Result<Run, RunError> {
        let wanted = WantedRecords { page: options.keep_trace, ..WantedRecords::CAUSES };
        self.explained_run(options.seed, wanted, &|_| (), is_simulating)
    }

    /// Probes the system, and returns whether no seed of its deep search could fail. An error of the probe is left to the first seed.
    #[must_use]
    pub fn has_nothing_to_hunt(&self) -> bool {
        let Some(search) = &self.deep else { return false };
        self.profile(search).is_ok_and(|profile| deep::is_pointless(self, profile))
    }
}

/// Seals a run, and lets its system go on until its work is done and no check waits.
fn add_epilogue(run: &mut FinishedRun<'_>, is_simulating: fn(bool)) {
    let simulation = run.simulation.split_off_epilogue(event_budget(run.simulation.events()));
    let (epilogue, spans, is_cut_short) = {
        let services = ServiceEvidence::of_all(run);
        let questions = OpenQuestions::new(run, &services);
        let active = ActiveEpilogue {
            scenario: run.scenario,
            settle: run.settle,
            simulation,
            injector: run.injector.clone(),
            life_cycles: run.life_cycles.clone(),
            frozen: &run.frozen,
            lost_machines: &run.lost_machines,
            awaited_services: &|state| questions.awaited_services(state),
            unconfirmed_objects: &|state| questions.unconfirmed_objects(state),
            repeated_reads: RepeatedReads::new(run.seed),
            is_simulating,
        };

        // A probe has to be short, so it follows no work that no check waits for.
        let (epilogue, spans) = active.run(if run.scenario.is_probe() { &[] } else { &run.ending.open_work });

        // Work that is still open matters to the final state only if it can reach a store that is judged.
        let is_cut_short = match (&epilogue.ended_early, &epilogue.work) {
            (None, _) => false,
            (Some(_), Some(work @ FollowedWork { simulation: None, .. })) => {
                !questions.awaited_services(&work.state).is_empty()
            }
            (Some(_), _) => true,
        };
        (epilogue, spans, is_cut_short)
    };

    epilogue.simulation.forget_keys();
    if spans.is_some() {
        run.spans = spans;
        run.has_spans_of_epilogue = true;
    }
    run.ending.is_cut_short = is_cut_short;
    run.ending.epilogue = Some(epilogue);
}

/// Observes, judges and explains a run that has been driven to its end.
fn conclude(active: ActiveRun<'_>, ended_early: Option<End>, detail: Detail, is_simulating: fn(bool)) -> Run {
    let scenario = active.scenario;
    let footprint = active.simulation.footprint();
    let ended_early = match ended_early {
        Some(End::Unsupported { .. } | End::Cancelled) => ended_early,
        _ => scenario.refusal_in_probe.clone().or(ended_early),
    };
    let is_draining = ended_early.is_none() && active.life_cycles.open_grace(&active.simulation).is_some();
    let mut finished = FinishedRun::new(active, ended_early, footprint);
    let has_work = is_draining || !finished.ending.open_work.is_empty() && !scenario.is_probe();

    // The table of idempotency keys is large, and only an epilogue needs it.
    if !has_work && !scenario.follows_writes() {
        finished.simulation.forget_keys();
    }
    let (endpoints, calls_of_trace) = set_aside_calls_of_trace(&mut finished);

    // Only explanations look at the requests of the epilogue. The trace ends with the run.
    let explains_work = has_work && detail == Detail::Full && !scenario.context.skips_epilogue;
    let mut spans_of_trace = None;
    if !explains_work {
        finished.spans = finished.simulation.take_spans();
    } else if has_trace(&finished) {
        spans_of_trace = finished.simulation.spans_so_far();
    }

    // In a healthy run nothing is open, and the checks go on with the evidence that has shown this.
    let services = ServiceEvidence::of_all(&finished);
    let is_final = finished.ended_early.is_some()
        || !has_work && OpenQuestions::new(&finished, &services).are_answered_in(&finished.ending.sealed);
    let has_skipped_epilogue = scenario.context.skips_epilogue && !is_final;
    let services = if is_final {
        finished.simulation.forget_keys();
        services
    } else {
        assert!(has_work || scenario.follows_writes(), "an epilogue needs the table of keys");
        drop(services);
        if has_skipped_epilogue {
            finished.ending.is_cut_short = true;
        } else {
            add_epilogue(&mut finished, is_simulating);
        }
        ServiceEvidence::of_all(&finished)
    };

    let scripts = scripts::wanted_scripts(scenario);
    let services = if scripts.is_empty() || finished.ended_early.is_some() {
        services
    } else {
        drop(services);
        scripts::run_scripts(&mut finished, &scripts);
        ServiceEvidence::of_all(&finished)
    };

    let run = &finished;
    run.measure(&services);
    let explainer = Explainer::new(run, &BTreeSet::new());
    let Judgement { judged, expectations, audit } = judge(run, &services);
    let explained = judged.into_iter().enumerate().map(|(check, judged)| {
        let own = run.scenario.context.cleared_faults.get(&check).and_then(|cleared| Explainer::new(run, cleared));
        explain(run, &services, own.as_ref().or(explainer.as_ref()), judged)
    });
    let checks: Vec<_> = explained.collect();

    let mistakes = mistakes(run);
    let mut all_notes = Vec::new();
    let (mut latency_note, mut judged_histories) = Default::default();
    if detail == Detail::Full {
        latency_note = explainer
            .as_ref()
            .and_then(Explainer::slowest_answers)
            .map(|(least, shares)| note_on_slowest(least, &shares));
        all_notes = mistakes.iter().cloned().chain(notes(run, &checks)).chain(latency_note.clone()).collect();
        judged_histories = ServiceEvidence::exported(&services, checks.iter().map(|check| &check.finding));
    }
    let spared_by_chaos = spared_by_chaos(run.scenario).collect();
    let load = run.load_in(Phase::Always);
    let replica_loads = load.loads(&load.nodes(None));
    drop(services);

    let keeps_spans = !explains_work && (has_trace(&finished) || detail == Detail::Requests);
    let spans = if keeps_spans { finished.spans.take() } else { spans_of_trace };
    let ends = finished.ending.epilogue.iter().map(|epilogue| &epilogue.ended_early);
    let has_spent_memory = ends.chain([&finished.ended_early]).any(|end| *end == Some(End::MemorySpent));
    let missing_records = Vec::from_iter(note_on_requests(&finished));
    all_notes.extend(missing_records.clone());
    let epilogue_events = finished.latest_simulation().events() - finished.simulation.events();
    let verdict = Check::verdict_of(&checks);
    let is_unsafe = matches!(verdict.class(), Some(Class::Safety | Class::Crash));
    let redelivery = scenario.deep_run.map(|deep| deep.redelivery).filter(|it| is_unsafe && !it.is_zero());
    let ample_settle = redelivery.map(|redelivery| finished.settle + scenario.duration + redelivery);
    let exposure = Exposure::of(&finished);
    let waiting_tasks = waiting_tasks(&finished);
    let untested_replicas = unfinished_rollouts(&finished)
        .filter(|rollout| !rollout.is_gap)
        .map(|rollout| (rollout.report.id.clone(), rollout.untested.len()))
        .gather();
    let turns = finished.faults.iter().zip(finished.injector.turns()).filter(|(_, turns)| !turns.is_empty());
    let turns = turns.map(|(fault, turns)| (fault.id.clone(), turns.to_vec())).gather();
    let backlogs = backlogs(&finished);
    let has_unfinished_work = !finished.ending.unfinished_work().is_empty();

    let (gauges, exchanges) = if has_trace(&finished) {
        let gauges = [gauges(scenario, &finished.simulation), finished.life_cycles.gauges(scenario)].concat();
        (gauges, calls_of_trace.unwrap_or_else(|| finished.simulation.take_exchanges()))
    } else {
        Default::default()
    };
    let remarks = finished.simulation.take_remarks();
    let futile_segments = finished.simulation.take_futile_segments();
    let processes = finished.processes.as_ref().map(|it| it.take_records()).unwrap_or_default();

    let simulation = &finished.simulation;
    let names: Vec<_> = simulation.nodes().map(|node| simulation.name(node).to_owned()).collect();
    let (resolved, final_state) = match detail {
        Detail::Full => (resolved(&finished, &names), simulation.final_state()),
        Detail::FinalState => (Default::default(), simulation.final_state()),
        Detail::Figures | Detail::Requests => Default::default(),
    };
    let covered = Covered::by(scenario, simulation, &finished.homes, &finished.faults);
    let points = simulation.maybes().map(|(name, point)| (name.to_owned(), point)).collect();
    let (census, events, simulated) = (simulation.census(), simulation.events(), simulation.now());
    let first_violation = simulation.violations().first().map(|violation| violation.at);
    let reached = simulation.reached().collect();
    let cancellation =
        finished.ending.epilogue.and_then(|epilogue| epilogue.ended_early).filter(|end| *end == End::Cancelled);
    let (trace, messages) = finished.simulation.into_trace();

    Run {
        seed: finished.seed,
        verdict,
        checks,
        notes: all_notes,
        chaos: finished.draws.description,
        recording: finished.recording,
        final_reads: finished.final_reads,
        unavailable_by_design: finished.unavailable_by_design,
        windows: finished.reported_windows,
        metrics: finished.metrics,
        figures: finished.figures.into_inner().unwrap_or_default(),
        faults: finished.faults,
        census,
        ended_early: finished.ended_early.or(cancellation),
        simulated,
        events,
        final_state,
        covered,
        points,
        reached,
        names,
        homes: finished.homes,
        trace,
        messages,
        exchanges,
        gauges,
        guards: finished.guards,
        resolved,
        processes,
        turns,
        untested_replicas,
        remarks,
        futile_segments,
        divergence: Default::default(),
        waiting_tasks,
        only_reorders_tasks: scenario.deep_run.is_some_and(|deep| deep.only_reorders_tasks),
        exposure,
        ample_settle,
        expectations,
        audit,
        lacks_audit: false,
        epilogue_events,
        backlogs,
        has_unfinished_work,
        has_skipped_epilogue,
        spans,
        latency_note,
        mistakes,
        spared_by_chaos,
        judged_histories,
        overdue: finished.overdue,
        replica_loads,
        endpoints,
        trace_window: None,
        traffic: None,
        has_dropped_requests: !missing_records.is_empty(),
        missing_records,
        needed_memory: footprint.needed(),
        has_spent_memory,
        first_violation,
        outside_the_core: finished.frozen,
        has_own_kinds: scenario.has_own_kinds,
    }
}

/// Returns the endpoints for the trace, and takes the calls out if only the trace needs them. Checks then see the same run with and
/// without a trace.
fn set_aside_calls_of_trace(run: &mut FinishedRun<'_>) -> (CallEndpoints, Option<Vec<Exchange>>) {
    if !has_trace(run) {
        return (CallEndpoints::default(), None);
    }
    let endpoints = CallEndpoints::of(run.scenario, &run.simulation);
    (endpoints, (!run.scenario.needs_calls()).then(|| run.simulation.take_exchanges()))
}

/// Says that the record of requests was dropped, unless the run has no verdict to explain.
fn note_on_requests(run: &FinishedRun<'_>) -> Option<String> {
    let is_judged = !matches!(run.ended_early, Some(End::MemorySpent | End::Cancelled));
    let bytes = run.latest_simulation().size_of_dropped_requests().filter(|_| is_judged)?;
    Some(note_on_dropped_requests(run.footprint.needed().saturating_add(bytes), run.scenario.most_memory()))
}

fn backlogs(run: &FinishedRun<'_>) -> BTreeMap<String, u64> {
    let mut backlogs = BTreeMap::new();
    for work in &run.ending.open_work {
        if !run.ending.has_deadline && matches!(work.kind, WorkKind::Messages | WorkKind::DelayedWrites) {
            *backlogs.entry(run.scenario.service(work.service).name.clone()).or_default() += work.count as u64;
        }
    }
    backlogs
}

fn waiting_tasks(run: &FinishedRun<'_>) -> Vec<(NodeId, String)> {
    let simulation = run.latest_simulation();
    let nodes = simulation.nodes().filter(|_| has_trace(run));
    nodes.filter_map(|node| Some((node, simulation.waiting_tasks(node)?))).collect()
}

fn has_trace(run: &FinishedRun<'_>) -> bool {
    !run.simulation.trace().records().is_empty()
}
