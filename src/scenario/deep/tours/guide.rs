//! A tour in progress: the passing of its time, and the start and end of its faults.

use std::collections::BTreeMap;
use std::ops::ControlFlow::{self, Break, Continue};

use partita_fault::{Effect, Fault};
use partita_host::{End, NodeId, Step};
use partita_kernel::{Span, Time};

use super::attacks::{self, Episode};
use super::state::{Aim, Caller, Failover, StartedFault};
use crate::deep::dice::{Dice, share};
use crate::deep::load;
use crate::format::chaos::CHAOS;
use crate::model::deep::TourPlan;
use crate::model::scenario::Scenario;
use crate::run::active::{ActiveRun, RunStage};

/// Operations and faults start at multiples of this, unless they aim at a system call. That keeps the times of a story short.
const GRAIN: Span = Span::from_micros(100);

pub(super) enum Stop {
    RunEnded(End),
    /// The system has stopped answering, or seems to have lost a write. Further episodes could only hide that from the checks.
    Suspicious,
}

pub(super) type Flow<T = ()> = ControlFlow<Stop, T>;

pub(super) struct Guide<'g, 'a> {
    pub(super) run: &'g mut ActiveRun<'a>,
    pub(super) scenario: &'a Scenario,
    pub(super) plan: &'a TourPlan,
    next_step: &'g mut dyn FnMut(&mut ActiveRun<'a>) -> Step,
    pub(super) dice: Dice,
    /// All events up to this time have happened. It may be ahead of the simulation, whose clock moves only with events.
    pub(super) now: Time,
    pub(super) callers: Vec<Caller>,
    pub(super) aim: Aim,
    pub(super) failovers: BTreeMap<usize, Failover>,
    /// The replica that the last fault has hit, and the time at which that fault has ended or will end.
    pub(super) victim: Option<NodeId>,
    pub(super) healed_at: Time,
    /// Whether a replica has crashed since the last recovery, although only a minority of its service may.
    pub(super) needs_calm: bool,
    pub(super) episodes: Vec<Episode>,
    faults: usize,
    turns: usize,
}

impl<'g, 'a> Guide<'g, 'a> {
    pub(super) fn new(
        run: &'g mut ActiveRun<'a>,
        plan: &'a TourPlan,
        next_step: &'g mut dyn FnMut(&mut ActiveRun<'a>) -> Step,
    ) -> Self {
        let mut dice = Dice::new(run.seed, "tour");
        Self {
            scenario: run.scenario,
            callers: Caller::all(run),
            turns: dice.between(0, 1 << 16) as usize,
            run,
            plan,
            next_step,
            dice,
            now: Time::ZERO,
            aim: Aim::default(),
            failovers: BTreeMap::new(),
            victim: None,
            healed_at: Time::ZERO,
            needs_calm: false,
            episodes: Vec::new(),
            faults: 0,
        }
    }

    /// Ends the load, and describes the tour.
    pub(super) fn finish(self) {
        let length = self.next_instant().max(self.healed_at).since(Time::ZERO) + GRAIN;
        let duration = load::duration_with_scripts(self.scenario, length, GRAIN);
        self.run.end_tour(duration);

        let name = |it: &Episode| format!("{} at {}", it.attack.name(), self.scenario.services[it.service].name);
        let mut phrases = Vec::from_iter(self.episodes.iter().map(name));
        phrases.extend(self.aim.description());
        if phrases.is_empty() {
            phrases.push("no fault".to_owned());
        }

        // The values that the seed has drawn come after the recipe.
        let values = self.run.draws.description.take().unwrap_or_default();
        self.run.draws.description = Some(format!("Deep search: {}.{values}", phrases.join("; ")));
    }

    /// Returns the measure of the run's cost so far.
    pub(super) fn system_calls(&self) -> u64 {
        self.run.processes.as_ref().map_or(0, |processes| processes.system_calls())
    }

    /// Applies the file's `time_factor`.
    pub(super) fn stretched(&self, span: Span) -> Span {
        share(span, self.plan.stretch).max(GRAIN)
    }

    pub(super) fn replicas(&self, service: usize) -> Vec<NodeId> {
        let service = &self.scenario.services[service];
        self.run.simulation.replicas(&service.name).take(service.regular_replicas() as usize).collect()
    }

    /// Returns the replicas of a service in turn.
    pub(super) fn next_replica(&mut self, service: usize) -> NodeId {
        let replicas = self.replicas(service);
        self.turns += 1;
        replicas[self.turns % replicas.len()]
    }

    pub(super) fn may_fail_over(&self, service: usize) -> bool {
        attacks::may_fail_over(&self.scenario.services[service])
    }

    /// Returns the earliest time at which an operation or a fault can still start.
    pub(super) const fn next_instant(&self) -> Time {
        Time::from_nanos((self.now.as_nanos() + 1).next_multiple_of(GRAIN.as_nanos()))
    }

    pub(super) fn wait(&mut self, span: Span) -> Flow {
        self.wait_until(self.now + span)
    }

    pub(super) fn wait_until(&mut self, end: Time) -> Flow {
        self.wait_for(end, |_| false).map_continue(|_| ())
    }

    /// Lets time pass until a condition holds, or until a deadline. Returns whether it holds.
    pub(super) fn wait_for(&mut self, deadline: Time, mut condition: impl FnMut(&Self) -> bool) -> Flow<bool> {
        self.run.stage = RunStage::Tour { next_look: deadline };
        while !condition(self) {
            let is_event_due = match self.run.simulation.next_event() {
                Some(next) => next <= deadline,
                None => self.run.simulation.has_ended(),
            };
            if !is_event_due {
                self.now = self.now.max(deadline);
                return Continue(false);
            }

            let step = (self.next_step)(self.run);
            self.now = self.now.max(self.run.simulation.now());
            if let Some(end) = self.run.follow(step) {
                return Break(Stop::RunEnded(end.unwrap_or(End::Quiet)));
            }
            self.look_at_crash_points();
        }
        Continue(true)
    }

    /// Plans a fault. Without a length, it lasts until [`Self::end_fault`].
    pub(super) fn add_fault(&mut self, effect: Effect, at: Time, length: Option<Span>) -> StartedFault {
        let fault = self.new_fault(effect, at, length);
        self.healed_at = self.healed_at.max(at + length.unwrap_or_default());
        StartedFault(self.run.injector.add(&mut self.run.simulation, fault))
    }

    pub(super) fn new_fault(&mut self, effect: Effect, at: Time, length: Option<Span>) -> Fault {
        self.faults += 1;
        let id = format!("{}-{}", effect.kind(), self.faults);
        Fault { may_miss: true, nemesis: Some(CHAOS.to_owned()), ..Fault::new(id, effect, at, length) }
    }

    pub(super) fn start_fault(&mut self, effect: Effect) -> Flow<StartedFault> {
        self.let_commands_work()?;
        let at = self.next_instant();
        let fault = self.add_fault(effect, at, None);
        self.wait_until(at)?;
        Continue(fault)
    }

    pub(super) fn end_fault(&mut self, fault: StartedFault) -> Flow {
        // A fault at a system call is planned for the next nanosecond.
        self.wait(Span::from_nanos(1))?;

        let end = self.next_instant();
        self.run.injector.end_at(&mut self.run.simulation, fault.0, end);
        self.healed_at = self.healed_at.max(end);
        self.wait_until(end)
    }
}
