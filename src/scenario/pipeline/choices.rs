//! A run that stops at choice points, where it can be cloned and continued differently.
//!
//! A scenario file can express every deviation: a delayed message is a fault of the family `message`, and a moved fault has
//! another `at`. So the resolved scenario of any such run replays it from the start.

use std::collections::VecDeque;

use partita_host::{Delivery, End, NodeId};
use partita_kernel::{Span, Time};

use super::conclude;
use crate::explain::outcome::Run;
use crate::model::scenario::Scenario;
use crate::pipeline::needs::Needs;
use crate::run::active::{ActiveRun, RunStage};
use crate::run::deploy::RunOptions;
use crate::run::error::RunError;

/// A point at which a run could take another course.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Choice {
    /// A message is about to arrive, and could be delayed until after the next event at its receiver.
    Delivery {
        /// The message.
        delivery: Delivery,
        /// The delay that would be added to the message.
        by: Span,
    },
    /// A postponed fault could start now, before the other events of this instant.
    Start {
        /// The id of the fault.
        fault: String,
        /// The fault's index in the plan.
        number: usize,
        /// The current time.
        at: Time,
        /// The node that the fault would hit, or `None` for all of its targets.
        whom: Option<NodeId>,
    },
}

/// The smallest delay that puts one event after another.
const AFTER: Span = Span::from_nanos(1);

/// A run in progress that stops at choices. A clone continues as the original would.
#[derive(Clone)]
pub struct RunInProgress<'a> {
    active: ActiveRun<'a>,
    /// The longest time by which a delivery may be delayed to follow another event.
    within: Span,
    /// The postponed faults that have not started.
    put_off: Vec<usize>,
    /// The remaining choices before the next event.
    choices: VecDeque<Choice>,
    /// Whether the choices before the next event have been gathered.
    is_gathered: bool,
    /// The last instant at which faults could have started.
    instant: Option<Time>,
    ended: Option<Option<End>>,
}

impl Scenario {
    /// Returns the scenario with the values that this seed draws.
    ///
    /// # Errors
    /// If the drawn values are inconsistent.
    pub fn drawn(&self, seed: u64) -> Result<Self, RunError> {
        Ok(self.draw(seed)?.map_or_else(|| self.clone(), |(scenario, _)| scenario))
    }

    /// Begins a run that stops at choices. A delivery is a choice if another event happens at its receiver at most `within`
    /// later, or at the same instant if `within` is zero. The scenario is used as it stands, without drawing values (see
    /// [`Self::drawn`]).
    ///
    /// # Errors
    /// Fails in the same cases as [`Self::run`].
    pub fn begin(&self, seed: u64, within: Span) -> Result<RunInProgress<'_>, RunError> {
        if self.isolation().is_some() {
            return Err(RunError::NotCloneable(
                "the thread of a run with async nodes or `partita_std::enable` cannot be cloned".to_owned(),
            ));
        }

        let mut active = self.start_run(RunOptions { seed, keep_trace: false }, self.draw_chaos(seed)?, None)?;
        active.simulation.keep_records(self.optional_records(true));
        active.simulation.keep_messages();
        Ok(RunInProgress {
            active,
            within,
            put_off: Vec::new(),
            choices: VecDeque::new(),
            is_gathered: false,
            instant: None,
            ended: None,
        })
    }
}

impl RunInProgress<'_> {
    /// Postpones a fault, and returns its number. Call it at the start of the run. Starting the fault is then a choice at each
    /// instant with an event at one of its targets.
    ///
    /// # Errors
    /// If the fault with this id cannot start at another time.
    pub fn put_off(&mut self, id: &str) -> Result<(), String> {
        let number = self.active.injector.movable(id)?;
        self.active.injector.put_off(&mut self.active.simulation, number);
        self.put_off.push(number);
        Ok(())
    }

    /// The number of postponed faults that have not started.
    pub fn put_off_count(&self) -> usize {
        self.put_off.len()
    }

    /// Runs to the next choice; returns `None` if there is none left or the run was cancelled. There are no choices after the
    /// load has ended, since all faults are over then.
    pub fn advance(&mut self) -> Option<Choice> {
        while self.ended.is_none() && matches!(self.active.stage, RunStage::Load) && !self.active.is_cancelled() {
            if !self.is_gathered {
                self.gather();
            }
            if let Some(choice) = self.choices.pop_front() {
                return Some(choice);
            }
            self.step();
        }
        None
    }

    /// Takes the alternative at the current choice.
    pub fn deviate(&mut self, choice: &Choice) {
        let ActiveRun { simulation, injector, .. } = &mut self.active;
        match choice {
            Choice::Delivery { delivery, by } => {
                injector.hold_back(simulation, delivery, *by);
                // A different event is now next, so the choices must be gathered again.
                self.choices.clear();
                self.is_gathered = false;
            }
            Choice::Start { number, at, whom, .. } => {
                injector.start_at(simulation, *number, *at, *whom);
                self.put_off.retain(|other| other != number);
                self.choices.retain(|other| !matches!(other, Choice::Start { number: other, .. } if other == number));
                // The fault's start is now the next event, so the deliveries are gathered again after it.
                self.choices.retain(|other| matches!(other, Choice::Start { .. }));
                self.is_gathered = !self.choices.is_empty();
            }
        }
    }

    /// Runs to the end.
    pub fn finish(mut self) -> Run {
        let ended_early = self.ended.unwrap_or_else(|| self.active.drive(ActiveRun::next_step));
        conclude(self.active, ended_early, None, Needs::CAUSES, false)
    }

    fn step(&mut self) {
        self.is_gathered = false;
        let step = if self.active.is_idle() { self.active.next_step() } else { self.active.simulation.run_one() };
        self.ended = self.active.follow(step);
    }

    /// Gathers the choices before the next event.
    fn gather(&mut self) {
        self.is_gathered = true;
        let Some(next) = self.active.simulation.next_event() else { return };
        if self.instant.is_none_or(|instant| instant < next) && self.active.may_start(next) {
            let ActiveRun { simulation, injector, .. } = &mut self.active;
            self.instant = Some(next);
            let active = if self.put_off.is_empty() { Vec::new() } else { simulation.active_at(next) };
            for &number in &self.put_off {
                // Starting the fault at its scheduled time would not be a deviation.
                if injector.start_of(number) == Some(next) {
                    continue;
                }
                let fault = injector.id(number).to_owned();
                let start = |whom| Choice::Start { fault: fault.clone(), number, at: next, whom };
                self.choices.extend(injector.targets_among(number, &active, simulation).into_iter().map(start));
            }
        }
        let Some(delivery) = self.active.simulation.next_delivery() else { return };
        let is_tied = self.active.simulation.is_tied(&delivery);
        let by = if is_tied { Some(AFTER) } else { self.look_ahead(&delivery) };
        self.choices.extend(by.map(|by| Choice::Delivery { delivery, by }));
    }

    /// Returns the delay that puts a message after the next event at its receiver; `None` if there is none within the limit.
    fn look_ahead(&self, delivery: &Delivery) -> Option<Span> {
        if self.within.is_zero() {
            return None;
        }
        let (mut other, until) = (self.clone(), delivery.at + self.within);
        other.active.injector.hold_back(&mut other.active.simulation, delivery, self.within + AFTER);
        while other.ended.is_none() {
            let next = other.active.simulation.next_event().filter(|&next| next <= until)?;
            if other.active.simulation.active_at(next).contains(&delivery.to) {
                return Some(next.since(delivery.at) + AFTER);
            }
            other.step();
        }
        None
    }
}
