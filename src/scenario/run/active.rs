//! One run of a scenario: builds the simulation, lets faults and clients act on it, and gathers the results.

use std::sync::Arc;

use partita_check::{
    Check, Interval, Metrics, Phase, Quantity, Recovery, Windows, load_figures_from, performance_figures,
};
use partita_fault::{FaultReport, Injector};
use partita_host::{End, NodeId, Simulation, Step, class};
use partita_kernel::{Span, Streams, Time};
use partita_load::Load;

use crate::explain::cause::Explainer;
use crate::explain::mistakes::{mistakes, spared_by_chaos};
use crate::format::chaos::Unleashed;
use crate::format::heal::Heal;
use crate::format::nemesis::{self, Generator};
use crate::format::points::Switch;
use crate::judge::hypothesis::{Finished, incomplete, judge};
use crate::model::scenario::{Scenario, client_settings};
use crate::observe::batches;
use crate::observe::coverage::Covered;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::gauges::gauges;
use crate::observe::guard_uses::guard_uses;
use crate::observe::load::LoadJudge;
use crate::observe::measures;
use crate::observe::outcome::{Run, RunError};
use crate::observe::resolve;
use crate::run::deploy::RunOptions;
use crate::run::life_cycles::LifeCycles;
use crate::run::memory::{self, Forecast};
use crate::run::prober::PROBES;
use crate::run::reach::Reach;
use crate::run::recovery::{Probing, freeze};
use crate::run::replica_set::SCALE;
use crate::run::settling::Settling;

/// The tokens of this layer, in class [`class::CHECK`].
const END_OF_LOAD: u64 = 0;
const END_OF_RUN: u64 = 1;
const END_OF_RECOVERY: u64 = 2;
const END_OF_PATIENCE: u64 = 3;

impl Scenario {
    /// Runs the scenario once.
    ///
    /// # Errors
    /// If the random streams of two names clash, the values that the seed has drawn are inconsistent, or the run was
    /// [cancelled](Self::cancelled_by).
    pub fn run(&self, options: RunOptions) -> Result<Run, RunError> {
        self.play(options, true)
    }

    /// [`Self::run`] for a row of a sweep: without notes, causes, the resolved scenario and the hash of the final state.
    #[doc(hidden)]
    pub fn measure(&self, seed: u64) -> Result<Run, RunError> {
        self.play(RunOptions { seed, keep_trace: false }, false)
    }

    /// [`Self::run`] for a user who waits: it calls `watch` with the simulated time as the run advances. A run that is cancelled
    /// is returned as far as it came. Without the record of requests, it has no causes and no note on the slowest requests.
    #[doc(hidden)]
    pub fn run_watched(
        &self,
        options: RunOptions,
        records_requests: bool,
        watch: &dyn Fn(Time),
    ) -> Result<Run, RunError> {
        self.with_driver(options, |mut driver| {
            driver.simulation.keep_spans(records_requests);
            driver.drive_watched(watch)
        })
    }

    fn play(&self, options: RunOptions, is_reported: bool) -> Result<Run, RunError> {
        let run = self.with_driver(options, |mut driver| {
            driver.simulation.keep_spans(is_reported);
            driver.simulation.keep_misuse(is_reported);
            ActiveRun { is_reported, ..driver }.drive()
        })?;
        // Its checks may have given up, too.
        if self.is_cancelled() { Err(RunError::Cancelled) } else { Ok(run) }
    }

    fn with_driver(&self, options: RunOptions, drive: impl FnOnce(ActiveRun<'_>) -> Run) -> Result<Run, RunError> {
        Ok(match self.draw(options.seed)? {
            None => drive(self.driver(options, None)?),
            Some((scenario, words)) => drive(scenario.driver(options, Some(words))?),
        })
    }

    /// The scenario with the values that a seed draws, and these in words; `None` if it draws none.
    pub(crate) fn draw(&self, seed: u64) -> Result<Option<(Self, String)>, RunError> {
        let drawn = self.varied.as_ref().map(|varied| varied.draw(seed)).transpose().map_err(RunError::Drawn)?;
        Ok(drawn.map(|(scenario, words)| {
            (Self { cancelled: self.cancelled, is_changed: self.is_changed, ..scenario }, words)
        }))
    }

    /// A run of the scenario as it stands, at its start; `drawn` says which of its values the seed has drawn.
    pub(crate) fn driver(&self, options: RunOptions, drawn: Option<String>) -> Result<ActiveRun<'_>, RunError> {
        let chaos = self.chaos.map(|chaos| chaos.unleashed(self, options.seed)).transpose();
        let chaos = chaos.map_err(|problems| RunError::Drawn(problems.to_string()))?;
        let mut simulation = self.simulation(options, chaos.as_ref()).map_err(RunError::Build)?;
        simulation.keep_spans(true);
        simulation.keep_misuse(true);
        let mut driver = ActiveRun::new(self, simulation, options.seed, chaos)?;
        driver.chaos = [driver.chaos, drawn].into_iter().flatten().reduce(|chaos, drawn| format!("{chaos} {drawn}"));
        Ok(driver)
    }
}

/// A run under way. A clone goes on as the original would.
#[derive(Clone)]
pub(crate) struct ActiveRun<'a> {
    scenario: &'a Scenario,
    seed: u64,
    pub(crate) simulation: Simulation,
    pub(crate) injector: Injector,
    /// What made faults, and how many, in their order. They stand in the plan after all others.
    made: Vec<(Generator, usize)>,
    /// What the seed has drawn of chaos, in words.
    chaos: Option<String>,
    /// The points that chaos has switched on.
    points: Vec<Switch>,
    pub(crate) load: Load,
    reach: Reach,
    pub(crate) stage: RunStage,
    /// When everything heals at the latest, although operations are open: their clients may be held, or their clocks crawl.
    patience: Time,
    /// What clients showed after everything had healed, if they were asked.
    recovery: Option<Recovery>,
    /// Compares the replicas while clients probe for liveness; the run then settles with it.
    comparison: Option<Box<Settling>>,
    /// The replicas that have failed permanently.
    frozen: Vec<NodeId>,
    life_cycles: LifeCycles,
    /// Why the load cannot fit into the memory limit, if that is known from the start.
    excess: Option<String>,
    /// Whether what only reports of this run read is to be found out, too.
    is_reported: bool,
}

/// How far a run is.
#[derive(Clone)]
pub(crate) enum RunStage {
    /// Clients do what they are told.
    Load,
    /// Everything has healed, and clients probe for liveness.
    Recovery(Box<Probing>),
    /// All is over, and what is under way comes to rest.
    Settling(Box<Settling>),
}

impl RunStage {
    /// The clients that something is for: those of the load, if it is meant for them, or those that act now. A client that
    /// was held may resume the load after the probes have begun.
    fn load<'s>(&'s mut self, load: &'s mut Load, is_meant: impl FnOnce(&Load) -> bool) -> &'s mut Load {
        let others = match self {
            Self::Recovery(probing) => Some(&mut probing.load),
            Self::Settling(settling) => settling.load(),
            Self::Load => None,
        };
        others.filter(|_| !is_meant(load)).unwrap_or(load)
    }
}

impl<'a> ActiveRun<'a> {
    fn new(
        scenario: &'a Scenario,
        mut simulation: Simulation,
        seed: u64,
        chaos: Option<Unleashed>,
    ) -> Result<Self, RunError> {
        let settings = scenario.clients.iter().map(|client| client_settings(scenario, client)).collect();
        let mut load = Load::new(settings, seed).map_err(RunError::Load)?;
        let names_sessions = scenario.has_reads_of_own_writes();
        for client in &scenario.clients {
            load.set_reads(client.node, client.written.reads, names_sessions);
            if let Some((guards, balance)) = &client.written.guarded {
                load.guard_as_specified(client.node, Arc::clone(guards), balance.clone());
            }
            client.written.batch.iter().for_each(|job| load.limit_operations(client.node, job.items));
            client.written.schedule.iter().for_each(|it| load.follow_schedule(client.node, Arc::clone(it)));
            client.written.patience.iter().for_each(|it| load.set_patience(client.node, it.clone()));
            load.set_endpoints(client.node, client.written.endpoints.of_script.clone());
        }
        if scenario.side_calls() >= partita_store::SideCalls::Generated {
            load.name_operations();
        }
        let (mut plan, mut made) = (scenario.plan.clone(), Vec::new());
        let mut streams = Streams::new(seed);
        let (words, points, unleashed) =
            chaos.map_or_else(Default::default, |chaos| (Some(chaos.words), chaos.points, chaos.generators));
        let generators: Vec<_> = scenario.nemeses.iter().cloned().chain(unleashed).collect();
        let drawn = nemesis::drawn(&generators, &mut streams).map_err(RunError::Plan)?;
        for (generator, faults) in generators.into_iter().zip(drawn) {
            made.push((generator, faults.len()));
            plan.faults.extend(faults);
        }
        let excess = Forecast::new(scenario, &plan).excess();
        // Without any memory, the run ends before its first event.
        simulation.limit_memory(if excess.is_some() { 0 } else { scenario.most_memory() });
        // A run whose faults do not heal goes on until it has settled, twice if every key is read again.
        let horizon = scenario.patience() + scenario.settle.times(2);
        let mut injector = Injector::new(plan, seed, &simulation).map_err(RunError::Plan)?.up_to(horizon);
        let end = Time::ZERO + scenario.duration;
        let window_ends = [Time::ZERO + scenario.warm_up, end, end + Span::from_nanos(1)];
        simulation.plan_periods(&window_ends, scenario.hypothesis.within);
        let notifying = (0..scenario.services.len()).filter(|&service| scenario.notifies(service));
        let notifying = notifying.flat_map(|service| simulation.replicas(&scenario.services[service].name)).collect();
        simulation.measure_calls(notifying);
        simulation.schedule_token(end, class::CHECK, END_OF_LOAD);
        injector.schedule(&mut simulation);
        load.schedule(&mut simulation);
        let life_cycles = LifeCycles::begin(scenario, &mut simulation);
        let reach = Reach::new(&simulation, scenario);
        Ok(Self {
            scenario,
            seed,
            simulation,
            injector,
            made,
            chaos: words,
            points,
            load,
            reach,
            stage: RunStage::Load,
            patience: scenario.patience(),
            recovery: None,
            comparison: None,
            frozen: Vec::new(),
            life_cycles,
            excess,
            is_reported: true,
        })
    }

    /// Until the last operation has ended; then everything heals, clients probe for liveness, and the run settles.
    pub(crate) fn drive(self) -> Run {
        self.drive_watched(|_| ())
    }

    fn drive_watched(mut self, watch: impl Fn(Time)) -> Run {
        loop {
            let step = self.next_step();
            watch(self.simulation.now());
            if let Some(ended) = self.follow(step) {
                return self.finish(ended);
            }
        }
    }

    /// Lets faults and clients act on what has happened. When the run is over: why it ended early, if it did.
    pub(crate) fn follow(&mut self, step: Step) -> Option<Option<End>> {
        match step {
            // It is not reported where the run does not stop after each event, so nothing may follow from it.
            Step::Ran if matches!(self.stage, RunStage::Load) => return None,
            Step::Ran => {}
            Step::Turned { .. } => self.reach.look(&self.simulation),
            Step::Token { class: class::CHECK, token: END_OF_RUN } => {
                if !self.read_again() {
                    return Some(None);
                }
            }
            Step::Token { class: class::CHECK, token: SCALE } => {
                let is_loaded = self.may_start(self.simulation.now());
                self.life_cycles.scale(self.scenario, &mut self.simulation, is_loaded);
                self.reach.look(&self.simulation);
            }
            Step::Token { class: class::CHECK, token: PROBES } => self.life_cycles.probe(&mut self.simulation),
            Step::Token { class: class::CHECK, .. } => {}
            Step::Token { class: class::CLIENT, .. } => {
                let now = self.simulation.now();
                self.stage.load(&mut self.load, |load| load.is_due(now)).wake(&mut self.simulation);
            }
            Step::Token { class, .. } => {
                self.simulation.split_period();
                self.injector.token(&mut self.simulation, class);
                self.reach.look(&self.simulation);
                self.load.follow_surges(&mut self.simulation);
                self.follow_clients();
            }
            Step::Answer { client, tag, result, seen, .. } => {
                let load = self.stage.load(&mut self.load, |load| load.has_asked(tag));
                load.answer(&mut self.simulation, client, tag, result, seen);
            }
            Step::Ended(End::Quiet) => return Some(None),
            Step::Ended(end) => return Some(Some(end)),
        }
        let now = self.simulation.now();
        let is_read =
            if let RunStage::Settling(settling) = &mut self.stage { settling.reads_end(now) } else { false };
        match &self.stage {
            RunStage::Load if self.is_drained() => self.begin_recovery(),
            RunStage::Recovery(probing) if now >= probing.deadline || probing.is_over() => self.settle(),
            RunStage::Settling(_) if is_read => self.read_on(),
            _ => {}
        }
        None
    }

    /// Whether the run is given up.
    pub(crate) fn is_cancelled(&self) -> bool {
        self.scenario.is_cancelled()
    }

    /// Whether operations and faults may still start at an instant.
    pub(crate) fn may_start(&self, at: Time) -> bool {
        at < Time::ZERO + self.scenario.duration
    }

    /// Whether nothing is to happen any more before clients have been waited for long enough.
    pub(crate) fn is_idle(&mut self) -> bool {
        !self.may_start(self.simulation.now()) && self.simulation.next_event().is_none_or(|next| next > self.patience)
    }

    /// Whether the last operation has ended, or was waited for long enough.
    fn is_drained(&self) -> bool {
        let now = self.simulation.now();
        !self.may_start(now) && (self.load.open() == 0 || now >= self.patience)
    }

    /// Runs until there is something to tell, and while the run settles looks at the replicas on the way.
    pub(crate) fn next_step(&mut self) -> Step {
        match (&mut self.stage, &mut self.comparison) {
            (RunStage::Settling(settling), _) | (RunStage::Recovery(_), Some(settling)) => {
                if let Some(step) = self.simulation.run_until(settling.next_look()) {
                    return step;
                }
                settling.look(self.scenario, &self.simulation);
                Step::Ran
            }
            (RunStage::Load, _) if self.simulation.now() >= Time::ZERO + self.scenario.duration => self.drain(),
            (RunStage::Load | RunStage::Recovery(_), _) => self.simulation.run(),
        }
    }

    /// Runs on while operations are open, and no longer than clients are waited for. Only a run that comes so far has a
    /// token more.
    fn drain(&mut self) -> Step {
        match self.simulation.run_until(self.patience) {
            None | Some(Step::Ended(End::Quiet)) => {
                self.simulation.schedule_token(self.patience, class::CHECK, END_OF_PATIENCE);
                self.simulation.run()
            }
            Some(step) => step,
        }
    }

    fn begin_recovery(&mut self) {
        let Self { scenario, seed, simulation, .. } = self;
        if scenario.heal == Heal::Core {
            self.frozen = freeze(simulation, scenario, *seed);
        }
        if scenario.heal != Heal::Nothing {
            self.injector.heal_all(simulation);
        }
        self.reach.look(simulation);
        self.load.follow_surges(simulation);
        self.follow_clients();
        let Self { scenario, seed, simulation, .. } = self;
        match Probing::new(scenario, &self.load, *seed, simulation) {
            Some(probing) => {
                simulation.schedule_token(probing.deadline, class::CHECK, END_OF_RECOVERY);
                self.comparison = Some(Box::new(Settling::new(scenario, simulation.now())));
                self.stage = RunStage::Recovery(Box::new(probing));
            }
            None => self.settle(),
        }
    }

    /// Lets the load know which clients have crashed, and which have started again.
    fn follow_clients(&mut self) {
        for (client, is_up) in self.simulation.client_turns() {
            self.load.turn(&mut self.simulation, client, is_up);
        }
    }

    fn settle(&mut self) {
        let now = self.simulation.now();
        let settling =
            RunStage::Settling(self.comparison.take().unwrap_or_else(|| Box::new(Settling::new(self.scenario, now))));
        if let RunStage::Recovery(probing) = std::mem::replace(&mut self.stage, settling) {
            self.recovery = Some(probing.finish(self.scenario, &self.simulation, &self.reach));
        }
        self.rest();
    }

    fn rest(&mut self) {
        let end = self.simulation.now() + self.scenario.settle;
        self.simulation.schedule_token(end, class::CHECK, END_OF_RUN);
    }

    /// Begins the final reads, if there are any to come.
    fn read_again(&mut self) -> bool {
        let Self { scenario, seed, simulation, load, stage: RunStage::Settling(settling), .. } = self else {
            return false;
        };
        if !scenario.final_reads || settling.load().is_some() {
            return false;
        }
        // Counts end here.
        simulation.split_period();
        settling.begin_reads(scenario, *seed, load, simulation)
    }

    /// Goes on with the final reads of the next store, or settles again.
    fn read_on(&mut self) {
        let Self { scenario, seed, simulation, load, stage: RunStage::Settling(settling), .. } = self else { return };
        if !settling.read_next_store(scenario, *seed, load, simulation) {
            self.rest();
        }
    }

    pub(crate) fn finish(self, ended_early: Option<End>) -> Run {
        let Self {
            scenario,
            seed,
            mut simulation,
            injector,
            made,
            chaos,
            points,
            load,
            reach,
            stage,
            recovery,
            frozen,
            life_cycles,
            excess,
            is_reported,
            ..
        } = self;
        let (misuse, footprint) = (simulation.take_misuse(), simulation.footprint());
        let (simulated, spans) = (simulation.now(), simulation.take_spans());
        simulation.forget_keys();
        let mut settled = if let RunStage::Settling(settling) = stage { Some(settling) } else { None };
        let homes = scenario.homes();
        let guards = guard_uses(&homes, &simulation, load.guards(simulated));
        let mut recording = load.finish(simulated);
        let loaded = recording.history.operations.len();
        for reads in settled.iter_mut().flat_map(|settling| settling.finish(simulated)) {
            recording.append(reads);
        }
        let history = &recording.history;
        let faults = injector.report(&simulation);
        let last = |fault: &FaultReport| Some(Interval { start: fault.start?, end: fault.end.unwrap_or(Time::MAX) });
        let lasted: Vec<_> = faults.iter().filter_map(last).collect();
        let (warm_up, end) = (Time::ZERO + scenario.warm_up, Time::ZERO + scenario.duration);
        let windows = Windows::new(warm_up, end, &lasted, scenario.hypothesis.within);
        let services = ServiceEvidence::of_all(scenario, &recording, &simulation);
        let names: Vec<_> = simulation.nodes().map(|node| simulation.name(node).to_owned()).collect();
        let explainer = spans.as_ref().map(|spans| {
            Explainer::new(scenario, &simulation, (spans, history), &faults, &reach)
                .with_health(life_cycles.health_logs(scenario))
        });
        let metrics = Metrics::of(history, &windows, Phase::Always);
        let unavailable_by_design = reach.unavailable_by_design(scenario, &recording, simulated);
        let mut figures =
            load_figures_from(&metrics, history, &windows, scenario.clients.len(), &unavailable_by_design);
        let intervals = windows.of(Phase::Always);
        let measured = LoadJudge { scenario, recording: &recording, simulation: &simulation, intervals };
        let replica_loads = measured.loads(&measured.nodes(None));
        figures.extend(measures::figures(&measured, &guards));
        figures.extend(life_cycles.figures(scenario, simulated));
        figures.extend(crate::observe::endpoints::figures(scenario, &recording, &windows));
        let called = services.iter().filter(|service| service.is_called()).enumerate();
        for (place, service) in called.filter(|(_, service)| service.has_data()) {
            let converged = |replicas: &[_], agree| {
                let settled = settled.as_ref();
                settled.map_or(Quantity::Nothing, |settled| settled.converged(place, (replicas, agree), simulated))
            };
            figures.extend(service.figures(converged));
        }
        let batches = batches::progress(scenario, &recording, simulated);
        figures.extend(batches::figures(&batches));
        figures.extend(performance_figures(&metrics, history, &windows));
        figures.extend(crate::observe::elections::figures(scenario, &simulation, &faults));
        let finished = Finished {
            batches: &batches,
            explainer: explainer.as_ref(),
            recording: &recording,
            windows: &windows,
            services: &services,
            figures: &figures,
            faults: &faults,
            recovery: recovery.as_ref(),
            ended_early: ended_early.as_ref(),
            simulation: &simulation,
        };
        let checks = match ended_early {
            Some(End::MemorySpent) => {
                let explanation = excess.unwrap_or_else(|| memory::reached(scenario, &simulation, footprint));
                vec![incomplete("the memory limit was reached", explanation)]
            }
            Some(End::Cancelled) => {
                let explanation = format!("The run was interrupted at {simulated} of {}.", scenario.duration);
                vec![incomplete("the run was interrupted", explanation)]
            }
            _ => judge(scenario, &finished),
        };
        let verdict = Check::verdict_of(&checks);
        let (mut notes, mut latency_note, mut resolved, mut final_state, mut judged) = Default::default();
        // A run that has ended early may have ended before any replica could be ready.
        let misuse = misuse.filter(|_| ended_early.is_none());
        let mistakes = misuse.map_or_else(Vec::new, |misuse| mistakes(scenario, &simulation, &misuse, &faults));
        if is_reported {
            let drawn = (chaos.as_deref(), points.as_slice());
            resolved = resolve::resolved(scenario, seed, (&injector.resolved(), &made), drawn, &names);
            notes = [mistakes.clone(), crate::judge::hypothesis::notes(scenario, &frozen, &simulation)].concat();
            notes.extend(crate::judge::hypothesis::disk_notes(&simulation));
            notes.extend(crate::lint::warnings::sentences(&scenario.warnings));
            notes.extend(crate::judge::hypothesis::chaos_note(&faults));
            notes.extend(scenario.notes_on_unjudged_writes());
            notes.extend(life_cycles.notes(scenario));
            notes.extend(crate::format::points::note(&simulation, &scenario.points));
            latency_note = explainer.as_ref().and_then(Explainer::slowest);
            notes.extend(latency_note.clone());
            final_state = simulation.final_state();
            judged = ServiceEvidence::exported(&services, &checks);
        }
        let largest_causes = explainer.map(Explainer::into_largest_causes).unwrap_or_default();
        let points = simulation.maybes().map(|(name, point)| (name.to_owned(), point)).collect();
        let (census, events) = (simulation.census(), simulation.events());
        let reached = simulation.reached().collect();
        let covered = Covered::by(scenario, &simulation, &homes, &faults);
        let keeps_records = !simulation.trace().records().is_empty();
        let gauges = if keeps_records {
            [gauges(scenario, &simulation), life_cycles.gauges(scenario)].concat()
        } else {
            Vec::new()
        };
        let exchanges = if keeps_records { simulation.take_exchanges() } else { Vec::new() };
        recording.set_details(spans.filter(|_| keeps_records), largest_causes);
        recording.set_latency_note(latency_note);
        recording.set_mistakes(mistakes.into_iter().chain(spared_by_chaos(scenario)).collect());
        recording.set_judged_histories(judged);
        let (trace, messages) = simulation.into_trace();
        recording.set_replica_loads(replica_loads);
        Run {
            seed,
            verdict,
            checks,
            notes,
            chaos,
            final_reads: recording.history.operations.len() - loaded,
            unavailable_by_design,
            windows,
            metrics,
            figures,
            faults,
            census,
            ended_early,
            simulated,
            events,
            final_state,
            covered,
            points,
            reached,
            names,
            homes,
            trace,
            messages,
            exchanges,
            gauges,
            guards,
            resolved,
            recording,
        }
    }
}
