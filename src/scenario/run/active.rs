//! A run in progress: the simulation, and the faults and clients that act on it.

use std::cell::OnceCell;
use std::sync::Arc;

use partita_check::Recovery;
use partita_fault::Injector;
use partita_host::{End, NodeId, NodeSet, Sign, Simulation, Step, class};
use partita_kernel::{Span, Time};
use partita_load::Load;
use partita_store::{Crashes, ExternalRun};

use crate::format::chaos::{CHAOS, DrawnChaos};
use crate::model::faults::Heal;
use crate::model::memory::ExpectedLoad;
use crate::model::scenario::Scenario;
use crate::model::stretches::PlannedLoad;
use crate::run::clients::{initial_load, may_reuse_keys};
use crate::run::deploy::RunOptions;
use crate::run::draws::{Draws, draw_plan};
use crate::run::error::RunError;
use crate::run::grace::Grace;
use crate::run::life_cycles::LifeCycles;
use crate::run::load_ends::LoadEnds;
use crate::run::load_samples::LoadSamples;
use crate::run::open_work::OpenWork;
use crate::run::overtime::{HinderedWork, begin_overtime, next_look_in_overtime};
use crate::run::patience::Patience;
use crate::run::prober::PROBES;
use crate::run::reach::Reach;
use crate::run::recovery::{Probing, freeze, lost_machines};
use crate::run::replica_set::SCALE;
use crate::run::settling::{Settling, has_final_reads};
use crate::run::system_state::SystemState;

/// The tokens that this layer schedules, in class [`class::CHECK`].
const END_OF_LOAD: u64 = 0;
const END_OF_RUN: u64 = 1;
const END_OF_RECOVERY: u64 = 2;
const END_OF_DRAIN: u64 = 3;
const LOOK_IN_OVERTIME: u64 = 4;

impl Scenario {
    pub(crate) fn draw_chaos(&self, seed: u64) -> Result<Option<DrawnChaos>, RunError> {
        let chaos = self.chaos.as_ref().map(|chaos| chaos.draw(self, seed)).transpose();
        chaos.map_err(|problems| RunError::Drawn(problems.to_string()))
    }

    /// Starts a run of the scenario without drawing its varied values. `drawn` describes the values that the seed has already
    /// drawn.
    pub(crate) fn start_run(
        &self,
        options: RunOptions,
        chaos: Option<DrawnChaos>,
        drawn: Option<String>,
    ) -> Result<ActiveRun<'_>, RunError> {
        let mut simulation = self.simulation(options, chaos.as_ref()).map_err(RunError::Build)?;
        simulation.keep_misuse(true);
        let mut active = ActiveRun::new(self, simulation, options.seed, chaos)?;
        active.draws.description =
            [active.draws.description, drawn].into_iter().flatten().reduce(|chaos, drawn| format!("{chaos} {drawn}"));
        Ok(active)
    }
}

/// Returns the replicas whose recovery chaos does not wait for. Only a kind that tolerates a minority of crashes may need its peers
/// to recover.
fn self_sufficient_replicas(scenario: &Scenario, simulation: &Simulation) -> NodeSet {
    let services = scenario.services.iter().filter(|service| service.what.tolerates().crashes != Crashes::Minority);
    services.flat_map(|service| simulation.replicas(&service.name)).collect()
}

/// A run in progress. A clone continues as the original would.
#[derive(Clone)]
pub(crate) struct ActiveRun<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) seed: u64,
    pub(crate) simulation: Simulation,
    pub(crate) injector: Injector,
    pub(crate) draws: Draws,
    pub(crate) load: Load,
    pub(crate) planned_load: PlannedLoad,
    pub(crate) load_samples: LoadSamples,
    pub(crate) reach: Reach,
    pub(crate) stage: RunStage,
    /// The time at which the faults heal even if operations are still open, as those of a paused client may be.
    drain_deadline: Time,
    /// The results of the probes for liveness, once they have ended.
    pub(crate) recovery: Option<Recovery>,
    /// Compares the replicas while clients probe for liveness. The settling stage then continues with this state.
    comparison: Option<Box<Settling>>,
    /// The wait for elections and backlogs, before the scenario's `settle` begins to count.
    grace: Option<Box<Grace>>,
    /// The scenario's `settle`, with the grace that the run has had.
    pub(crate) settle: Span,
    /// Whether work that is still open at the end of `settle` is late.
    pub(crate) has_deadline: bool,
    /// The time by which the retransmissions have fired that were pending when the faults healed.
    resent_by: Time,
    /// Whether work was open when the final reads began.
    pub(crate) has_work_at_final_reads: bool,
    pub(crate) load_ends: LoadEnds,
    /// The work whose fault was cut short by a limit of the overtime.
    pub(crate) spared_work: Vec<HinderedWork>,
    /// The replicas that `heal` has stopped because they are outside the core.
    pub(crate) frozen: Vec<NodeId>,
    pub(crate) life_cycles: LifeCycles,
    pub(crate) expected: ExpectedLoad,
    /// See [`Scenario::depth_of_derived_keys`]. A short run never asks for it.
    key_depth: OnceCell<Option<u32>>,
    pub(crate) processes: Option<Arc<dyn ExternalRun>>,
    /// The place for the scenario that takes over once a tour has decided the duration.
    pub(crate) scenario_after_tour: Option<&'a OnceCell<Scenario>>,
}

/// The stages of a run, in their order.
#[derive(Clone)]
pub(crate) enum RunStage {
    /// A tour adds operations and faults. It looks at the run after each event, and at this time.
    Tour { next_look: Time },
    /// The clients generate the load of the scenario.
    Load,
    /// The faults have healed, except for those whose `for` still matters to a backlog.
    Overtime(Box<Patience>),
    /// The faults have healed, except for rollouts that still drain a replica. The deadlines of `liveness` and `settle` do not count yet.
    Healing,
    /// Everything has healed, and clients probe for liveness.
    Recovery(Box<Probing>),
    /// The load has ended, and the work in flight finishes.
    Settling(Box<Settling>),
}

impl RunStage {
    /// Returns the load that an event belongs to: the scenario's load if `is_meant` accepts it, and otherwise the load of the
    /// probes or the final reads. A client that was paused may resume the scenario's load after the probes have begun.
    fn load<'s>(&'s mut self, load: &'s mut Load, is_meant: impl FnOnce(&Load) -> bool) -> &'s mut Load {
        let others = match self {
            Self::Recovery(probing) => Some(&mut probing.load),
            Self::Settling(settling) => settling.load(),
            Self::Tour { .. } | Self::Load | Self::Overtime(_) | Self::Healing => None,
        };
        others.filter(|_| !is_meant(load)).unwrap_or(load)
    }
}

impl<'a> ActiveRun<'a> {
    pub(crate) fn new(
        scenario: &'a Scenario,
        simulation: Simulation,
        seed: u64,
        chaos: Option<DrawnChaos>,
    ) -> Result<Self, RunError> {
        Self::begin(scenario, simulation, seed, chaos, true)
    }

    /// Returns a run whose faults and end are not scheduled yet, for [`Self::run_start`].
    pub(crate) fn without_schedule(
        scenario: &'a Scenario,
        simulation: Simulation,
        seed: u64,
    ) -> Result<Self, RunError> {
        Self::begin(scenario, simulation, seed, None, false)
    }

    fn begin(
        scenario: &'a Scenario,
        mut simulation: Simulation,
        seed: u64,
        chaos: Option<DrawnChaos>,
        has_schedule: bool,
    ) -> Result<Self, RunError> {
        let mut load = initial_load(scenario, seed)?;
        let (draws, plan) = draw_plan(scenario, seed, chaos, &simulation)?;
        let unmuted = plan.faults.iter().filter(|fault| !fault.is_muted);
        let draining = unmuted.filter_map(|fault| Some((fault, fault.rollout.as_ref()?.drain?)));
        let drained: Vec<_> = draining.map(|(fault, drain)| (fault.what.may_hit(&simulation), drain.grace)).collect();

        for &(fault, endpoint) in &scenario.slow_endpoints {
            simulation.confine_to_endpoint(fault, endpoint);
        }

        let expected = ExpectedLoad::new(scenario, &plan);
        // A memory limit of zero ends the run before its first event.
        simulation.limit_memory(if expected.exceeds_limit(scenario) { 0 } else { scenario.most_memory() });
        // A run whose faults do not heal continues until it has settled. With final reads, it settles twice.
        let horizon = scenario.drain_deadline() + scenario.settle.times(2);
        let injector = Injector::new(plan, seed, &simulation).map_err(RunError::Plan)?;
        let mut injector = injector.up_to(horizon).exempting(CHAOS, self_sufficient_replicas(scenario, &simulation));
        let mut first = scenario.plan.faults.len();
        for (generator, count) in &draws.generated {
            generator.reaction.iter().for_each(|it| injector.react(first..first + count, it, generator.nemesis.stop));
            first += count;
        }

        for (id, (site, lead)) in &scenario.context.aims {
            injector.aim(id, Sign::Reached(site.clone()), *lead, Time::ZERO + scenario.duration);
        }

        let notifying = (0..scenario.services.len()).filter(|&service| scenario.notifies(service));
        let notifying = notifying.flat_map(|service| simulation.replicas(&scenario.services[service].name)).collect();
        simulation.measure_calls(notifying);
        let caches = scenario.services.iter().filter(|service| service.what.declaration().is_cache());
        simulation.measure_caches(caches.flat_map(|service| simulation.replicas(&service.name)).collect());

        let planned_load = PlannedLoad::of(scenario);
        plan_periods(scenario, &starts_of_stretches(scenario, &planned_load), &mut simulation);

        let stage = if scenario.tour.is_some() {
            load.stop_at(Time::MAX);
            (0..scenario.clients.len() as u32).for_each(|client| load.send_on_demand(client));
            RunStage::Tour { next_look: Time::ZERO }
        } else if has_schedule {
            plan_end_of_warm_up(scenario, &mut simulation);
            plan_end_of_load(scenario, &mut simulation);
            RunStage::Load
        } else {
            load.stop_at(Time::MAX);
            RunStage::Load
        };
        if has_schedule {
            injector.schedule(&mut simulation);
        }
        load.schedule(&mut simulation);
        let life_cycles = LifeCycles::begin(scenario, &drained, seed, &mut simulation);
        let reach = Reach::new(&simulation, scenario);
        let processes = scenario.boot_processes(seed, &mut simulation)?;
        Ok(Self {
            scenario,
            seed,
            simulation,
            injector,
            draws,
            load,
            load_samples: LoadSamples::new(scenario, &planned_load),
            planned_load,
            reach,
            stage,
            drain_deadline: scenario.drain_deadline(),
            recovery: None,
            comparison: None,
            grace: None,
            settle: scenario.settle,
            has_deadline: scenario.settle_is_deadline(),
            resent_by: Time::ZERO,
            has_work_at_final_reads: false,
            load_ends: LoadEnds::default(),
            spared_work: Vec::new(),
            frozen: Vec::new(),
            life_cycles,
            expected,
            key_depth: OnceCell::new(),
            processes,
            scenario_after_tour: None,
        })
    }

    /// Goes on from a tour as if the scenario had always had this duration.
    pub(crate) fn end_tour(&mut self, duration: Span) {
        let place = self.scenario_after_tour.expect("a tour has a place for its scenario");
        self.scenario = place.get_or_init(|| Scenario { duration, ..self.scenario.clone() });
        self.drain_deadline = self.scenario.drain_deadline();
        self.load.stop_at(Time::ZERO + duration);
        self.stage = RunStage::Load;
        plan_end_of_warm_up(self.scenario, &mut self.simulation);
        plan_end_of_load(self.scenario, &mut self.simulation);
    }

    /// Simulates all events before the first fault of a run without a schedule, and returns whether the run goes on.
    pub(crate) fn run_start(&mut self, first_fault: Time, is_simulating: fn(bool)) -> bool {
        if Time::ZERO + self.scenario.warm_up < first_fault {
            plan_end_of_warm_up(self.scenario, &mut self.simulation);
        }

        let last = Time::from_nanos(first_fault.as_nanos() - 1);
        loop {
            is_simulating(true);
            let step = self.simulation.run_until(last);
            is_simulating(false);

            let Some(step) = step else { return true };
            if self.follow(step).is_some() {
                return false;
            }
        }
    }

    /// Schedules the faults and the end of a run that has got to its first fault without them.
    pub(crate) fn schedule_after_start(&mut self, first_fault: Time) {
        let Self { scenario, simulation, .. } = self;
        if Time::ZERO + scenario.warm_up >= first_fault {
            plan_end_of_warm_up(scenario, simulation);
        }
        plan_end_of_load(scenario, simulation);
        self.injector.schedule(simulation);
        self.load.stop_at(Time::ZERO + scenario.duration);
    }

    /// Keeps as little as possible, for a repeat of a run that will not be judged.
    pub(crate) fn become_replay(&mut self) {
        self.simulation.become_replay();
        self.load.omit_details();
        self.load.omit_keys();
    }

    /// Runs through the rest of the load, the recovery and the settling, and returns why the run ended early, if it did. `next_step` is
    /// [`Self::next_step`] or a wrapper around it.
    pub(crate) fn drive(&mut self, mut next_step: impl FnMut(&mut Self) -> Step) -> Option<End> {
        loop {
            let step = next_step(self);
            if let Some(ended_early) = self.follow(step) {
                return ended_early;
            }
        }
    }

    /// Lets faults and clients react to a step. Returns `Some` when the run is over, with the reason if it ended early.
    pub(crate) fn follow(&mut self, step: Step) -> Option<Option<End>> {
        match step {
            // Only a run that stops after each event reports this step, so reacting to it would make such a run differ.
            Step::Ran if matches!(self.stage, RunStage::Load) => return None,
            Step::Ran => {}
            Step::Turned { .. } => {
                self.life_cycles.notice_starts(&mut self.simulation);
                self.reach.look(&self.simulation);
            }
            Step::Token { class: class::CHECK, token: END_OF_RUN } => {
                if !self.begin_final_reads() {
                    return Some(None);
                }
            }
            Step::Token { class: class::CHECK, token: SCALE } => {
                self.life_cycles.scale(self.scenario, &mut self.simulation);
                self.reach.look(&self.simulation);
            }
            Step::Token { class: class::CHECK, token: PROBES } => self.life_cycles.probe(&mut self.simulation),
            Step::Token { class: class::CHECK, token: LOOK_IN_OVERTIME } => {
                if let RunStage::Overtime(overtime) = &self.stage {
                    self.heal(Patience::clone(overtime));
                }
            }
            Step::Token { class: class::CHECK, .. } => {}
            Step::Token { class: class::CLIENT, .. } => {
                if matches!(self.stage, RunStage::Load) && self.simulation.should_expire_keys() {
                    self.expire_keys();
                }

                let now = self.simulation.now();
                if self.may_start(now) {
                    self.load_samples.follow(self.scenario, &self.planned_load, &self.load, &mut self.simulation);
                }
                match &mut self.stage {
                    RunStage::Recovery(probing) if !self.load.is_due(now) => probing.wake(&mut self.simulation),
                    stage => stage.load(&mut self.load, |load| load.is_due(now)).wake(&mut self.simulation),
                }
            }
            Step::Token { class, .. } => {
                self.simulation.split_period();
                if self.injector.token(&mut self.simulation, class) {
                    // The token of a muted fault must not even end the load earlier within an instant.
                    return None;
                }
                self.load_samples.restart(self.simulation.now());
                self.life_cycles.notice_starts(&mut self.simulation);
                self.reach.look(&self.simulation);
                self.load.follow_surges(&mut self.simulation);
                self.follow_clients();
            }
            Step::Answer { client, tag, result, seen, .. } => {
                let load = self.stage.load(&mut self.load, |load| load.has_asked(tag));
                load.answer(&mut self.simulation, client, tag, result, seen);
                match &mut self.stage {
                    RunStage::Tour { .. } | RunStage::Load | RunStage::Overtime(_) | RunStage::Healing => {}
                    RunStage::Recovery(probing) => probing.advance(&mut self.simulation),
                    RunStage::Settling(settling) => settling.watch_for_overload(&self.simulation),
                }
            }
            Step::Ended(End::Quiet) => return Some(None),
            Step::Ended(end) => return Some(Some(end)),
        }
        let now = self.simulation.now();
        let is_read =
            if let RunStage::Settling(settling) = &mut self.stage { settling.reads_end(now) } else { false };
        match &self.stage {
            RunStage::Load if self.is_drained() => self.heal(begin_overtime(&self.simulation)),
            RunStage::Healing if !self.injector.has_open_drain() => self.begin_recovery(),
            RunStage::Recovery(probing) if probing.is_over(now) => self.settle(),
            RunStage::Recovery(probing) if now >= probing.deadline => self.extend_or_end_recovery(),
            RunStage::Settling(_) if is_read => self.continue_final_reads(),
            _ => {}
        }
        None
    }

    fn expire_keys(&mut self) {
        let depth = || self.scenario.depth_of_derived_keys().filter(|_| !may_reuse_keys(self.scenario));
        if let Some(depth) = *self.key_depth.get_or_init(depth) {
            self.simulation.expire_keys(self.load.open_keys(), depth);
        }
    }

    /// Whether the run was cancelled.
    pub(crate) fn is_cancelled(&self) -> bool {
        self.scenario.is_cancelled()
    }

    /// Whether operations and faults may still start at an instant.
    pub(crate) fn may_start(&self, at: Time) -> bool {
        at < Time::ZERO + self.scenario.duration
    }

    /// Whether the load has ended and no event is due before the drain deadline.
    pub(crate) fn is_idle(&mut self) -> bool {
        !self.may_start(self.simulation.now())
            && self.simulation.next_event().is_none_or(|next| next > self.drain_deadline)
    }

    /// Whether the last operation has ended, or the drain deadline has passed.
    fn is_drained(&self) -> bool {
        let now = self.simulation.now();
        !self.may_start(now) && (self.load.open() == 0 || now >= self.drain_deadline)
    }

    /// Runs the simulation to its next step. After the load, it also stops to compare the replicas.
    pub(crate) fn next_step(&mut self) -> Step {
        match (&mut self.stage, &mut self.comparison) {
            (RunStage::Settling(settling), _) | (RunStage::Recovery(_), Some(settling)) => {
                let look = settling.next_look();
                match self.simulation.run_until(look) {
                    // The end of the run is not scheduled before the grace is over.
                    Some(Step::Ended(End::Quiet)) if self.grace.is_some() => {}
                    Some(step) => return step,
                    None => {}
                }
                settling.look(self.scenario, &self.simulation);
                self.follow_grace(look);
                Step::Ran
            }
            (&mut RunStage::Tour { next_look }, _) => match self.simulation.next_event() {
                Some(next) if next > next_look => Step::Ran,
                _ => self.simulation.run_one(),
            },
            (RunStage::Load, _) if self.simulation.now() >= Time::ZERO + self.scenario.duration => self.drain(),
            (RunStage::Load | RunStage::Overtime(_) | RunStage::Healing | RunStage::Recovery(_), _) => {
                self.simulation.run()
            }
        }
    }

    /// Continues the simulation after the load, at most until the drain deadline. The token for that deadline is scheduled only
    /// when it is needed, because it is part of the digest.
    fn drain(&mut self) -> Step {
        match self.simulation.run_until(self.drain_deadline) {
            None | Some(Step::Ended(End::Quiet)) => {
                self.simulation.schedule_token(self.drain_deadline, class::CHECK, END_OF_DRAIN);
                self.simulation.run()
            }
            Some(step) => step,
        }
    }

    /// Heals the faults, or during the overtime all that hinder no work.
    fn heal(&mut self, mut overtime: Patience) {
        let Self { scenario, seed, simulation, .. } = self;
        let mut next_look = None;
        let mut hindering = Vec::new();
        if scenario.heal != Heal::Nothing {
            self.spared_work = HinderedWork::all(scenario, simulation, &self.injector);
            next_look = next_look_in_overtime(&mut overtime, simulation, &self.spared_work);
        }

        if next_look.is_some() {
            hindering.extend(self.spared_work.drain(..).map(|work| work.fault.id));
        } else if scenario.heal == Heal::Core {
            let lost = lost_machines(&self.injector.report(simulation));
            self.frozen = freeze(simulation, scenario, *seed, &lost);
        }
        if scenario.heal != Heal::Nothing {
            simulation.split_period();
            self.injector.heal_all_except(simulation, &hindering);
            self.resent_by = simulation.last_retransmission();
            self.life_cycles.notice_starts(simulation);
        }
        self.reach.look(simulation);
        self.load.follow_surges(simulation);
        self.follow_clients();

        if let Some(look) = next_look {
            self.simulation.schedule_token(look, class::CHECK, LOOK_IN_OVERTIME);
            self.stage = RunStage::Overtime(Box::new(overtime));
        } else if self.scenario.heal != Heal::Nothing && self.injector.has_open_drain() {
            self.stage = RunStage::Healing;
        } else {
            self.begin_recovery();
        }
    }

    fn begin_recovery(&mut self) {
        let Self { scenario, seed, simulation, .. } = self;
        match Probing::new(scenario, &self.load, &self.reach, *seed, simulation) {
            Some(probing) => {
                simulation.schedule_token(probing.deadline, class::CHECK, END_OF_RECOVERY);
                self.comparison = Some(Box::new(Settling::new(scenario, simulation.now())));
                self.stage = RunStage::Recovery(Box::new(probing));

                let open = open_work(scenario, simulation, &self.injector);
                self.load_ends.note_own_requests(scenario, simulation, &open);
            }
            None => self.settle(),
        }
    }

    fn extend_or_end_recovery(&mut self) {
        if let RunStage::Recovery(probing) = &mut self.stage
            && probing.extend_deadline(self.simulation.now())
        {
            self.simulation.schedule_token(probing.deadline, class::CHECK, END_OF_RECOVERY);
        } else {
            self.settle();
        }
    }

    /// Tells the load which clients have crashed or restarted.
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

        let lost = || lost_machines(&self.injector.report(&self.simulation));
        self.grace = Grace::begin(self.scenario, &self.simulation, self.resent_by, lost).map(Box::new);
        if self.grace.is_none() {
            self.schedule_end();
        }
    }

    /// Schedules the end of the run once the grace is over.
    fn follow_grace(&mut self, now: Time) {
        let Some(grace) = &mut self.grace else { return };
        let Some((end, length)) = grace.look(self.scenario, &mut self.simulation, now) else { return };

        // A probe has to be short, so it keeps its deadline.
        if end.limit().is_some() && !self.scenario.is_probe() {
            self.has_deadline = false;
        }
        self.settle = self.settle + length;
        self.simulation.schedule_token(grace.start() + self.settle, class::CHECK, END_OF_RUN);
        self.grace = None;
    }

    fn schedule_end(&mut self) {
        let end = self.simulation.now() + self.settle;
        self.simulation.schedule_token(end, class::CHECK, END_OF_RUN);
    }

    /// Begins the final reads unless they have been made, and returns whether the run goes on for them.
    fn begin_final_reads(&mut self) -> bool {
        let Self { scenario, seed, simulation, load, stage: RunStage::Settling(settling), .. } = self else {
            return false;
        };
        if settling.load().is_some() || !has_final_reads(scenario, simulation) {
            return false;
        }

        // A write that still waits for its retransmission would arrive after the reads that have to show it.
        if self.resent_by > simulation.now() {
            simulation.schedule_token(self.resent_by + scenario.settle, class::CHECK, END_OF_RUN);
            return true;
        }

        let open = open_work(scenario, simulation, &self.injector);
        self.has_work_at_final_reads = !open.is_empty();
        self.load_ends.note_own_requests(scenario, simulation, &open);
        settling.begin_reads(scenario, *seed, load, simulation)
    }

    /// Begins the final reads of the next store; after the last store, the run settles again.
    fn continue_final_reads(&mut self) {
        let Self { scenario, seed, simulation, load, stage: RunStage::Settling(settling), .. } = self else { return };
        if !settling.repeat_reads(scenario, simulation)
            && !settling.read_next_store(scenario, *seed, load, simulation)
        {
            self.schedule_end();
        }
    }
}

fn plan_periods(scenario: &Scenario, starts: &[Time], simulation: &mut Simulation) {
    simulation.plan_periods(starts, [scenario.hypothesis.within_faults, scenario.hypothesis.within]);
}

/// Returns the instants at which the host has to start periods, so that checks can measure each stretch of the load.
pub(crate) fn starts_of_stretches(scenario: &Scenario, planned_load: &PlannedLoad) -> Vec<Time> {
    if scenario.hypothesis.measures_stretches() { planned_load.boundaries() } else { Vec::new() }
}

fn plan_end_of_warm_up(scenario: &Scenario, simulation: &mut Simulation) {
    plan_periods(scenario, &[Time::ZERO + scenario.warm_up], simulation);
}

fn plan_end_of_load(scenario: &Scenario, simulation: &mut Simulation) {
    let end = Time::ZERO + scenario.duration;
    plan_periods(scenario, &[end, end + Span::from_nanos(1)], simulation);
    simulation.note_last_work_from(end);
    simulation.schedule_token(end, class::CHECK, END_OF_LOAD);
}

fn open_work(scenario: &Scenario, simulation: &Simulation, injector: &Injector) -> Vec<OpenWork> {
    let state = SystemState::of(scenario, simulation, &lost_machines(&injector.report(simulation)));
    OpenWork::all(scenario, simulation, &state)
}
