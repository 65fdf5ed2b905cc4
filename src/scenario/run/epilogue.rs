//! The epilogue: after a run is sealed, the same system goes on without load, to show what it still has.
//!
//! The state at the end of `settle` is often not final. A restarted Raft replica shows nil until it has a leader, and a wiped disk
//! shows nothing at all while its machine is down. The first part runs with the faults as `heal` left them. If that is not enough,
//! they end too, and the second part follows.
//!
//! Async nodes cannot be cloned, so the nodes move on, and the sealed run keeps their last reports.

use std::collections::BTreeSet;

use partita_fault::Injector;
use partita_host::{End, NodeId, NodeSet, Simulation, Step, class};
use partita_kernel::{Span, Time};

use crate::model::faults::Heal;
use crate::model::indices::ServiceIndex;
use crate::model::scenario::Scenario;
use crate::run::life_cycles::LifeCycles;
use crate::run::prober::PROBES;
use crate::run::recovery::thaw;
use crate::run::replica_set::SCALE;
use crate::run::system_state::SystemState;

/// A part lasts at most this many times the longest of `settle` and the timers of the awaited services.
const TIMERS_PER_PART: u64 = 10;

/// A protocol that counts ticks sets only short timers, and may still need seconds for an election.
const SHORTEST_BOUND: Span = Span::from_secs(10);
const LONGEST_BOUND: Span = Span::from_secs(3_600);

/// A part with fewer events goes on until its bound even if a backlog is stuck.
const CHEAP_EVENTS: u64 = 50_000;

/// Returns the largest number of events in the epilogue of a run with this many. Each part may last ten times as long as the run.
pub(crate) const fn event_budget(events_of_run: u64) -> u64 {
    events_of_run.saturating_mul(2 * TIMERS_PER_PART).saturating_add(2_000_000)
}

/// The instants at which the checks of the final state look at the system. Without an epilogue they are all the same.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Moment {
    /// The end of `settle`, and of the run.
    Settled,
    /// The end of the first part of the epilogue.
    Continued,
    /// The end of the epilogue.
    Last,
}

impl Moment {
    pub(crate) const ALL: [Self; 3] = [Self::Settled, Self::Continued, Self::Last];
}

/// The states of the system at the end of a run and in its epilogue.
pub(crate) struct Ending {
    pub(crate) settled: SystemState,
    pub(crate) epilogue: Option<Epilogue>,
    /// Whether the run or its epilogue was stopped while something was still open, so that the last state is not final.
    pub(crate) is_cut_short: bool,
}

pub(crate) struct Epilogue {
    /// The simulation at the end of the epilogue. Its calls include those of the run.
    pub(crate) simulation: Simulation,
    continued: SystemState,
    /// The state after the second part, if there was one.
    healed: Option<SystemState>,
    /// The time after which no object changed any more in the first part.
    pub(crate) stable_after: Span,
    pub(crate) ended_early: Option<End>,
}

impl Ending {
    /// Returns the earliest moment that has the same state as this one because a part of the epilogue did not run.
    pub(crate) const fn distinct(&self, moment: Moment) -> Moment {
        match (&self.epilogue, moment) {
            (None, _) => Moment::Settled,
            (Some(Epilogue { healed: None, .. }), Moment::Last) => Moment::Continued,
            _ => moment,
        }
    }

    pub(crate) fn state(&self, moment: Moment) -> &SystemState {
        match (&self.epilogue, moment) {
            (None, _) | (_, Moment::Settled) => &self.settled,
            (Some(epilogue), Moment::Continued) => &epilogue.continued,
            (Some(epilogue), Moment::Last) => epilogue.healed.as_ref().unwrap_or(&epilogue.continued),
        }
    }
}

/// Returns the services that have to act before a state can be judged. Nothing is open if there are none.
pub(crate) type AwaitedServices<'a> = &'a dyn Fn(&SystemState) -> BTreeSet<ServiceIndex>;

/// An epilogue in progress.
pub(crate) struct ActiveEpilogue<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) settle: Span,
    pub(crate) simulation: Simulation,
    pub(crate) injector: Injector,
    pub(crate) life_cycles: LifeCycles,
    /// The replicas that `heal` has stopped because they are outside the core.
    pub(crate) frozen: &'a [NodeId],
    pub(crate) lost_machines: &'a NodeSet,
    pub(crate) awaited_services: AwaitedServices<'a>,
    /// Is called on entering and on leaving the code in which a panic refutes the run.
    pub(crate) is_simulating: fn(bool),
}

/// The result of one part of the epilogue.
struct PartEnd {
    state: SystemState,
    awaited: BTreeSet<ServiceIndex>,
    stable_after: Span,
    ended_early: Option<End>,
}

/// The longest times for which the awaited services wait.
#[derive(Clone, Copy, Default)]
struct Waits {
    /// The longest timer of a store, or `settle`.
    at_stores: Span,
    upstream: Span,
    /// A coordinator polls the sessions of its consumers, so no timer shows when one expires.
    session: Span,
}

impl Waits {
    /// Returns the greatest length of a part. A session counts twice, because a new coordinator starts it anew.
    fn bound(self, extension: Span) -> Span {
        let for_timers = self.at_stores.max(self.upstream).times(TIMERS_PER_PART).max(SHORTEST_BOUND);
        (extension + for_timers + self.session.times(2)).min(LONGEST_BOUND)
    }

    /// Returns the time from which a backlog counts as stuck: the stores have had their full time, and every wait upstream has ended.
    fn patience(self, last_progress: Span) -> Span {
        let for_stores = self.at_stores.times(TIMERS_PER_PART).max(SHORTEST_BOUND);
        for_stores.max(last_progress + self.upstream + self.session)
    }
}

impl ActiveEpilogue<'_> {
    /// Runs the epilogue of a run at whose end these services were awaited.
    pub(crate) fn run(mut self, awaited: BTreeSet<ServiceIndex>) -> Epilogue {
        let may_heal = self.scenario.heal != Heal::Everything;

        // Workers that retry against a store that stays down must leave enough events for the second part.
        let events = self.simulation.events();
        let first = self.run_part(awaited, may_heal.then(|| events + event_budget(events) / 8));

        let mut healed = None;
        let mut ended_early = first.ended_early;
        if may_heal && ended_early.is_none() && !first.awaited.is_empty() {
            self.heal();
            let second = self.run_part(first.awaited, None);
            healed = Some(second.state);
            ended_early = second.ended_early;
        }

        Epilogue {
            simulation: self.simulation,
            continued: first.state,
            healed,
            stable_after: first.stable_after,
            ended_early,
        }
    }

    fn heal(&mut self) {
        self.injector.heal_all(&mut self.simulation);
        thaw(&mut self.simulation, self.frozen);
        self.simulation.reconnect_links();
        self.life_cycles.notice_starts(&mut self.simulation);
    }

    /// Runs until nothing is open, the bound is reached, or a backlog is stuck. It also stops at the first look after `last_event`.
    fn run_part(&mut self, awaited: BTreeSet<ServiceIndex>, last_event: Option<u64>) -> PartEnd {
        let start = self.simulation.now();
        let costly_from = self.simulation.events() + CHEAP_EVENTS;
        let extended_until = self.simulation.events() + event_budget(self.simulation.events()) / 8;
        let mut part = PartEnd { state: self.state(), awaited, stable_after: Span::ZERO, ended_early: None };
        let mut waits = self.longest_waits(&part.awaited, Waits::default());
        let mut smallest_backlog = part.state.backlog();
        let mut last_progress = Span::ZERO;
        let mut extension = Span::ZERO;

        for look in times_of_looks() {
            let elapsed = look.min(waits.bound(extension));
            part.ended_early = self.advance_to(start + elapsed);

            let state = self.state();
            if !state.has_same_objects_as(&part.state) {
                part.stable_after = elapsed;
            }
            if !state.is_same_as(&part.state) {
                part.awaited = (self.awaited_services)(&state);
            }
            if state.backlog() < smallest_backlog {
                smallest_backlog = state.backlog();
                last_progress = elapsed;
            }
            part.state = state;

            // A periodic timer that was about to fire shows its full length only now.
            waits = self.longest_waits(&part.awaited, waits);

            // Workers that retry a poison message would go on until the bound, at a hundred times the cost of the run.
            let events = self.simulation.events();
            let is_stuck = smallest_backlog > 0 && events >= costly_from && elapsed >= waits.patience(last_progress);

            // No timer shows how long a handler needs for its backlog. So the bound moves on while that shrinks, unless it gets costly.
            if events < extended_until {
                extension = last_progress;
            }
            let is_over = elapsed >= waits.bound(extension) || last_event.is_some_and(|last| events >= last);
            let is_final = part.awaited.is_empty() && self.life_cycles.open_grace(&self.simulation).is_none();
            if is_final || part.ended_early.is_some() || is_over || is_stuck {
                break;
            }
        }
        part
    }

    fn state(&self) -> SystemState {
        SystemState::of(self.scenario, &self.simulation, self.lost_machines)
    }

    /// Extends the waits that are known so far by those that the awaited services have now.
    fn longest_waits(&mut self, awaited: &BTreeSet<ServiceIndex>, known: Waits) -> Waits {
        let scenario = self.scenario;
        let mut stores = NodeSet::default();
        let mut others = NodeSet::default();
        let mut session = known.session;

        for &index in awaited {
            let service = scenario.service(index);
            let nodes = if scenario.routes.is_store(index.0) { &mut stores } else { &mut others };
            self.simulation.replicas(&service.name).for_each(|node| _ = nodes.insert(node));
            session = session.max(service.what.declaration().session_timeout());
        }

        Waits {
            at_stores: self
                .simulation
                .longest_pending_wait(&stores)
                .max(self.settle)
                .clamp(known.at_stores, LONGEST_BOUND),
            upstream: self
                .simulation
                .longest_pending_wait(&others)
                .max(self.life_cycles.open_grace(&self.simulation).unwrap_or_default())
                .clamp(known.upstream, LONGEST_BOUND),
            session: session.min(LONGEST_BOUND),
        }
    }

    /// Processes all events up to an instant. Returns the reason if the simulation cannot go on.
    fn advance_to(&mut self, until: Time) -> Option<End> {
        loop {
            (self.is_simulating)(true);
            let step = self.simulation.run_until(until);
            (self.is_simulating)(false);

            let simulation = &mut self.simulation;
            match step? {
                Step::Ended(End::Quiet) => return None,
                Step::Ended(end) => return Some(end),
                Step::Turned { .. } => self.life_cycles.notice_starts(simulation),
                Step::Token { class: class::CHECK, token: SCALE } => {
                    self.life_cycles.scale(self.scenario, simulation, false)
                }
                Step::Token { class: class::CHECK, token: PROBES } => self.life_cycles.probe(simulation),
                // The history is sealed, so the clients take no part.
                Step::Token { class: class::CHECK | class::CLIENT, .. } | Step::Answer { .. } | Step::Ran => {}
                Step::Token { class, .. } => {
                    self.injector.token(simulation, class);
                    self.life_cycles.notice_starts(simulation);
                }
            }
        }
    }
}

/// Returns 10 ms, 20 ms, 30 ms, 50 ms, 100 ms and so on, until beyond the longest bound. A look costs a pass over the history, so looks get rarer.
fn times_of_looks() -> impl Iterator<Item = Span> {
    (1..=6).flat_map(|exponent| [1, 2, 3, 5].map(|digit| Span::from_millis(digit * 10u64.pow(exponent))))
}
