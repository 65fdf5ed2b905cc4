//! The stages of a run in their order: drive the simulation, run its epilogue, observe, judge, explain, and build the [`Run`].

mod aftermath;
pub(crate) mod choices;
mod driving;
mod excerpt;
mod folding;
mod forecast;
pub(crate) mod needs;
pub(crate) mod replay;
mod replica_loads;
mod replica_series;
pub(crate) mod scripted;
pub(crate) mod shared_starts;
mod snapshots;
pub(crate) mod upgrades;

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use partita_check::{Class, Phase, Verdict};
use partita_host::{Ambient, End, Exchange, Isolation, NodeId};
use partita_kernel::Gather;

use crate::deep;
use crate::explain::cause::Explainer;
use crate::explain::findings::{Check, explain};
use crate::explain::mistakes::{mistakes, spared_by_chaos};
use crate::explain::notes::notes;
use crate::explain::outcome::Run;
use crate::explain::process_notes::process_notes;
use crate::explain::words::time::note_on_slowest;
use crate::judge::hypothesis::{Judgement, judge};
use crate::judge::open_questions::OpenQuestions;
use crate::model::deep::{DeepRun, DeepSearch, SystemProfile};
use crate::model::memory::note_on_dropped_requests;
use crate::model::scenario::{Folding, Scenario};
use crate::observe::coverage::Covered;
use crate::observe::endpoints::CallEndpoints;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::exposure::Exposure;
use crate::observe::finished::FinishedRun;
use crate::observe::gauges::gauges;
use crate::observe::resolve::resolved;
use crate::observe::rollouts::unfinished_rollouts;
use crate::observe::sites::ReachedSites;
use crate::pipeline::driving::drive;
use crate::pipeline::excerpt::PlannedWindow;
use crate::pipeline::folding::Folder;
use crate::pipeline::needs::Needs;
use crate::pipeline::replica_series::ReplicaSampler;
use crate::run::active::ActiveRun;
use crate::run::deploy::RunOptions;
use crate::run::ending::FollowedWork;
use crate::run::epilogue::{ActiveEpilogue, event_budget};
use crate::run::error::RunError;
use crate::run::open_work::WorkKind;
use crate::run::repeated_reads::RepeatedReads;

impl Scenario {
    /// Runs the scenario once.
    ///
    /// # Errors
    /// If the random streams of two names clash, the values that the seed has drawn are inconsistent, or the run was
    /// [cancelled](Self::cancelled_by).
    pub fn run(&self, options: RunOptions) -> Result<Run, RunError> {
        self.run_with(options.seed, Needs::of_full_run(options.keep_trace))
    }

    /// Replays a run whose trace was too large, and gives it an excerpt.
    fn add_excerpt(&self, run: &mut Run, needs: Needs<'_>) -> Result<(), RunError> {
        let options = RunOptions { seed: run.seed, keep_trace: true };
        let record = |plan: PlannedWindow| self.with_active_run(options, |active| plan.record(active, needs.watch));

        let mut window = record(PlannedWindow::new(self, run, needs))?;
        if let Some(plan) = window.better_plan() {
            drop(window);
            window = record(plan)?;
        }
        window.attach_to(run, self);
        Ok(())
    }

    fn profile<'s>(&self, search: &'s DeepSearch) -> Result<&'s SystemProfile, RunError> {
        deep::profile(self, search, &|probe, options| self.run_probe(probe, options))
    }

    fn run_probe(&self, probe: Self, options: RunOptions) -> Result<Run, RunError> {
        let deep_run = probe.deep_run.map(|deep| DeepRun { is_probe: true, ..deep });
        let probe = Self { deep_run, ..probe }.cancelled_like(self);

        // The draws of each seed follow from the trace of the probe.
        probe.run_with(options.seed, Needs { export: options.keep_trace, requires_records: true, ..Needs::FIGURES })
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

        // The drawn values decide whether the history can be folded.
        if let Some(folding) = scenario.context.folding.take() {
            scenario = Self::with_folding(Cow::Owned(scenario), folding).into_owned();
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

        Ambient::isolated(scenario.isolation(), options.seed, || {
            let scenario_after_tour = OnceCell::new();
            let mut active = scenario.start_run(options, chaos, description)?;
            active.scenario_after_tour = Some(&scenario_after_tour);
            Ok(finish(active))
        })
    }
}

#[doc(hidden)]
impl Scenario {
    /// Returns the isolation of its runs: that of the whole process, or else that of an async service.
    pub fn isolation(&self) -> Option<Isolation> {
        Ambient::enabled().or_else(|| self.services().find_map(|(_, kind)| kind.isolation()))
    }

    /// Runs the scenario for [its figures](Needs::FIGURES). An audit that does not fit into the memory limit is left out.
    pub fn measure(&self, seed: u64) -> Result<Run, RunError> {
        self.with_verdict(self.run_with(seed, Needs::FIGURES)?)
    }

    /// Returns a run for figures, or its repeat without the audit if that has not fitted into the memory limit.
    fn with_verdict(&self, run: Run) -> Result<Run, RunError> {
        if self.context.audit_checks == 0 || !run.has_spent_memory {
            return Ok(run);
        }

        // The checks of an audit need calls that the hypothesis may not need, and must not cost the verdict.
        let seed = run.seed;
        drop(run);
        let mut run = self.without_audit().measure(seed)?;
        run.lacks_audit = true;
        Ok(run)
    }

    /// Returns a scenario whose runs fold their history, if they are long and keep their verdicts that way. A run that needs more
    /// than its figures and notes still has its whole history.
    pub fn folded(&self, folding: Folding) -> Cow<'_, Self> {
        Self::with_folding(Cow::Borrowed(self), folding)
    }

    /// Runs the scenario once, and records and computes what the caller needs. It has the errors of [`Self::run`].
    pub fn run_with(&self, seed: u64, needs: Needs<'_>) -> Result<Run, RunError> {
        if self.is_folded() && needs.reads_operations() {
            return self.unfolded().run_with(seed, needs);
        }

        self.run_from(None, seed, needs)
    }

    /// Finishes a run that has [shared its start](shared_starts), or else makes a whole one.
    fn run_from(&self, fork: Option<ActiveRun<'_>>, seed: u64, needs: Needs<'_>) -> Result<Run, RunError> {
        let skips_epilogue = needs.only_checks.is_some_and(|checks| self.may_skip_epilogue(checks));
        let keep_trace = needs.has_trace() && (needs.requests || needs.requires_records);

        let finish = |mut active: ActiveRun<'_>| {
            // A sampler has to know the duration, and would let time pass without the tour.
            let is_tour = active.scenario.tour.is_some();
            let width = if is_tour { None } else { needs.series };
            let mut sampler = width.map(|width| ReplicaSampler::new(active.scenario, width));
            let mut folder = Folder::begin(&mut active);
            let ended_early = drive(&mut active, |active| {
                folder.iter_mut().for_each(|folder| folder.follow(active));
                (needs.is_simulating)(true);
                let step = match &mut sampler {
                    Some(sampler) => sampler.next_step(active),
                    None => active.next_step(),
                };
                (needs.is_simulating)(false);
                (needs.watch)(active.simulation.now());
                step
            });

            let columns = sampler.map(|sampler| sampler.into_columns(active.scenario, &active.simulation));
            let mut run = conclude(active, ended_early, folder, needs, skips_epilogue);
            run.replica_columns = columns.unwrap_or_default();

            // Only a script can repeat the operations of a tour.
            if is_tour && needs.explanations {
                run.resolved = scripted::scripted(&run);
            }
            run
        };
        let mut run = match fork {
            Some(active) => finish(active),
            None => self.with_active_run(RunOptions { seed, keep_trace }, |mut active| {
                needs.choose_records(&mut active);
                finish(active)
            })?,
        };

        let lacks_records = (run.trace.records().len() as u64) < run.digest().count();
        if needs.has_trace() && !needs.requires_records && lacks_records {
            self.add_excerpt(&mut run, needs)?;
        }

        // A cancellation after the end of the simulation stops the checkers, so their verdicts are unreliable too.
        if self.is_cancelled() && !needs.accepts_cancelled_run {
            return Err(RunError::Cancelled);
        }
        Ok(run)
    }

    /// Probes the system, and returns whether no seed of its deep search could fail. An error of the probe is left to the first seed.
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
            processes: run.processes.as_deref(),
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
fn conclude(
    active: ActiveRun<'_>,
    ended_early: Option<End>,
    folder: Option<Folder>,
    needs: Needs<'_>,
    skips_epilogue: bool,
) -> Run {
    let scenario = active.scenario;
    let footprint = active.simulation.footprint();
    let ended_early = match ended_early {
        Some(End::Unsupported { .. } | End::Cancelled) => ended_early,
        _ => scenario.refusal_in_probe.clone().or(ended_early),
    };
    let is_draining = ended_early.is_none() && active.life_cycles.open_grace(&active.simulation).is_some();
    let mut finished = FinishedRun::new(active, ended_early, footprint);
    finished.folded_outages = folder.map(Folder::into_outages);
    let has_work = is_draining || !finished.ending.open_work.is_empty() && !scenario.is_probe();

    // The table of idempotency keys is large, and only an epilogue needs it.
    if !has_work && !scenario.follows_writes() {
        finished.simulation.forget_keys();
    }
    let (endpoints, calls_of_trace) = set_aside_calls_of_trace(&mut finished);

    // Only explanations look at the requests of the epilogue. The trace ends with the run.
    let explains_work = has_work && needs.explanations && !skips_epilogue;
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
    let has_skipped_epilogue = skips_epilogue && !is_final;
    let services = if is_final {
        finished.simulation.forget_keys();
        services
    } else {
        assert!(has_work || scenario.follows_writes(), "an epilogue needs the table of keys");
        drop(services);
        if has_skipped_epilogue {
            finished.ending.is_cut_short = true;
        } else {
            add_epilogue(&mut finished, needs.is_simulating);
        }
        ServiceEvidence::of_all(&finished)
    };

    let services = if finished.processes.is_none() {
        services
    } else {
        drop(services);
        aftermath::follow_processes(&mut finished);
        ServiceEvidence::of_all(&finished)
    };

    let run = &finished;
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
    if needs.explanations {
        latency_note = explainer
            .as_ref()
            .and_then(Explainer::slowest_answers)
            .map(|(least, shares)| note_on_slowest(least, &shares));
        all_notes =
            [mistakes.clone(), process_notes(run, &services, &checks), notes(run, &services, &checks)].concat();
        all_notes.extend(latency_note.clone());
        judged_histories = ServiceEvidence::exported(&services, checks.iter().map(|check| &check.finding));
    }

    let waiting_times = match &explainer {
        Some(explainer) if needs.waiting_times => explainer.waiting_times(),
        _ => Vec::new(),
    };

    let requested_figures = needs.only_figures.map(|names| run.figures_named(&services, names));
    if requested_figures.is_none() {
        run.figures(&services);
    }

    let spared_by_chaos = spared_by_chaos(run.scenario).collect();
    let load = run.load_in(Phase::Always);
    let replica_loads = load.loads(&load.nodes(None));
    drop(services);

    let keeps_spans = !explains_work && (has_trace(&finished) || needs.requests && needs.requires_records);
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
    let sites = ReachedSites::of(&finished);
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
    let payloads = finished.simulation.take_payloads();
    let mut processes = finished.processes.as_ref().map(|it| it.take_records()).unwrap_or_default();
    if let (Some(machines), true, Verdict::Refuted(_)) = (&finished.processes, needs.data_folders, verdict) {
        processes.data_folders = machines.archive_data_folders();
    }

    let simulation = &finished.simulation;
    let names: Vec<_> = simulation.nodes().map(|node| simulation.name(node).to_owned()).collect();
    let resolved = if needs.explanations { resolved(&finished, &names) } else { Default::default() };
    let final_state = if needs.final_state { simulation.final_state() } else { 0 };

    let covered = Covered::by(scenario, simulation, &finished.homes, &finished.faults);
    let points = simulation.maybes().map(|(name, point)| (name.to_owned(), point)).collect();
    let (census, events, simulated) = (simulation.census(), simulation.events(), simulation.now());
    let first_violation = simulation.violations().first().map(|violation| violation.at);
    let reached = simulation.reached().collect();
    let cancellation = finished
        .ending
        .epilogue
        .and_then(|epilogue| epilogue.ended_early)
        .or(finished.aftermath.ended_early)
        .filter(|end| *end == End::Cancelled);
    let (trace, messages) = finished.simulation.into_trace();
    let (figures, populations) = finished.figures.into_inner().unwrap_or_default();

    Run {
        seed: finished.seed,
        verdict,
        checks,
        notes: all_notes,
        chaos: finished.draws.description,
        recording: finished.recording,
        final_reads: finished.final_reads,
        unavailable_by_design: finished.unavailable_by_design.into_inner().unwrap_or_default(),
        windows: finished.reported_windows,
        metrics: finished.metrics,
        figures: requested_figures.unwrap_or(figures),
        populations,
        only_figures: needs.only_figures,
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
        sites,
        judges_recovery: scenario.tour.as_ref().is_some_and(|tour| tour.load_after.is_some()),
        turns,
        untested_replicas,
        remarks,
        futile_segments,
        payloads,
        assertions: finished.aftermath.assertions,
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
        replica_columns: Vec::new(),
        waiting_times,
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

fn waiting_tasks(run: &FinishedRun<'_>) -> Vec<(NodeId, String)> {
    let simulation = run.latest_simulation();
    let nodes = simulation.nodes().filter(|_| has_trace(run));
    nodes.filter_map(|node| Some((node, simulation.waiting_tasks(node)?))).collect()
}

fn has_trace(run: &FinishedRun<'_>) -> bool {
    !run.simulation.trace().records().is_empty()
}
