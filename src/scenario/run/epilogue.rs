//! The epilogue: after a run is sealed, the same system goes on without load, to finish its work and to show what it still has.
//!
//! The first part runs with the faults as `heal` left them. It follows the [open work](OpenWork), with which all figures end, and then
//! waits for whatever a check still needs. If that is not enough, the faults end too, and the second part follows: a wiped disk, for
//! example, shows nothing at all while its machine is down. Each part ends with the [repeated reads](RepeatedReads), if any are needed.
//!
//! Async nodes cannot be cloned, so the nodes move on, and the sealed run keeps their last reports.

use std::collections::BTreeSet;

use partita_fault::Injector;
use partita_host::{End, NodeId, NodeSet, Simulation, SpanTrees, Step, class};
use partita_kernel::{Span, Time};
use partita_store::ExternalRun;

use crate::model::faults::Heal;
use crate::model::indices::ServiceIndex;
use crate::model::scenario::Scenario;
use crate::run::ending::{Epilogue, FollowedWork};
use crate::run::life_cycles::LifeCycles;
use crate::run::open_work::OpenWork;
use crate::run::prober::PROBES;
use crate::run::recovery::thaw;
use crate::run::repeated_reads::{ObjectsToRead, RepeatedReads};
use crate::run::replica_set::SCALE;
use crate::run::rounds::Rounds;
use crate::run::settling::has_final_reads;
use crate::run::stuck_calls::{has_long_call_in_progress, is_hopeless};
use crate::run::system_state::SystemState;

/// A part lasts at most this many times the longest of `settle` and the timers of the awaited services.
const TIMERS_PER_PART: u64 = 10;

/// A protocol that counts ticks sets only short timers, and may still need seconds for an election.
const SHORTEST_BOUND: Span = Span::from_secs(10);
pub(crate) const LONGEST_BOUND: Span = Span::from_secs(3_600);

/// A job may consist of several waits in a row. So without a deadline, work gets this many of its longest wait before it counts as
/// stuck, as long as that takes at most `FRUITLESS_EVENTS`.
const FRUITLESS_WAITS: u64 = 4;
const FRUITLESS_EVENTS: u64 = 200_000;

/// A queue that allows more deliveries than this is meant never to give a message up.
const MOST_ROUNDS: u64 = 100;

/// A part with fewer events goes on until its bound even if a backlog is stuck.
const CHEAP_EVENTS: u64 = 50_000;

/// Returns the largest number of events in the epilogue of a run with this many. Each part may last ten times as long as the run.
pub(crate) const fn event_budget(events_of_run: u64) -> u64 {
    events_of_run.saturating_mul(2 * TIMERS_PER_PART).saturating_add(2_000_000)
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
    /// Returns the objects whose last reads were not answered, lack an acknowledged write, or may still change a verdict.
    pub(crate) unconfirmed_objects: &'a dyn Fn(&SystemState) -> ObjectsToRead,
    pub(crate) repeated_reads: RepeatedReads,
    pub(crate) processes: Option<&'a dyn ExternalRun>,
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
    /// The number of waits upstream that may pass without visible progress, such as the deliveries that a queue allows.
    rounds: u64,
    /// The time until the retransmissions have fired that were pending at the start of the part. The other waits count from then.
    resent_after: Span,
}

impl Waits {
    /// Returns the time by which every wait has had its chance. A session counts twice, because a new coordinator starts it anew.
    fn needed(self, last_progress: Span) -> Span {
        let timers = TIMERS_PER_PART.max(self.rounds + 2);
        let for_timers = self.at_stores.max(self.upstream).times(timers).max(SHORTEST_BOUND);
        last_progress.max(self.resent_after) + for_timers + self.session.times(2)
    }

    /// Returns the greatest length of a part.
    fn bound(self, extension: Span) -> Span {
        self.needed(extension).min(LONGEST_BOUND)
    }

    /// Returns the time from which a backlog counts as stuck: the stores have had their full time, and every wait upstream has ended.
    fn patience(self, last_progress: Span) -> Span {
        let for_stores = self.at_stores.times(TIMERS_PER_PART).max(SHORTEST_BOUND);
        let for_upstream =
            last_progress.max(self.resent_after) + self.upstream.times(self.rounds.max(1)) + self.session;
        (self.resent_after + for_stores).max(for_upstream)
    }
}

impl ActiveEpilogue<'_> {
    /// Runs the epilogue of a run at whose end this work was open. Also returns the record of requests until the end of the first part.
    pub(crate) fn run(mut self, open_work: &[OpenWork]) -> (Epilogue, Option<SpanTrees>) {
        let start = self.simulation.now();
        let may_heal = self.scenario.heal != Heal::Everything;

        let mut work = None;
        let mut awaited_in_vain = BTreeSet::new();
        let mut ended_early = None;
        if !open_work.is_empty() {
            let followed;
            (followed, ended_early) = self.follow_work(open_work.to_vec());
            awaited_in_vain = self.services_for(&followed.left);
            work = Some(followed);
        }
        let life_cycles = self.life_cycles.clone();
        let mut stable_after = work.as_ref().map_or(Span::ZERO, |work| work.stable_after);
        let mut awaited = match &work {
            Some(work) => (self.awaited_services)(&work.state),
            None => (self.awaited_services)(&self.state()),
        };

        let mut continued = None;
        let is_draining = self.life_cycles.open_grace(&self.simulation).is_some();
        if ended_early.is_none() && (!awaited.is_subset(&awaited_in_vain) || is_draining) {
            self.seal(&mut work);
            let earlier = self.simulation.now().since(start);

            // Workers that retry against a store that stays down must leave enough events for the second part.
            let events = self.simulation.events();
            let part = self.run_part(awaited, may_heal.then(|| events + event_budget(events) / 8));
            if !part.stable_after.is_zero() {
                stable_after = earlier + part.stable_after;
            }
            (continued, awaited, ended_early) = (Some(part.state), part.awaited, part.ended_early);
        }
        let spans = self.simulation.take_spans();

        let mut is_confirmed = true;
        if ended_early.is_none() && !self.objects_to_read().is_empty() {
            self.seal(&mut work);
            ended_early = self.repeat_final_reads().err();
            continued = Some(self.state());
            is_confirmed = self.objects_to_read().is_empty();
        }

        let mut healed = None;
        if may_heal && ended_early.is_none() && !(awaited.is_empty() && is_confirmed) {
            self.seal(&mut work);
            self.heal();
            ended_early = self.run_part(awaited, None).ended_early.or_else(|| self.repeat_final_reads().err());
            healed = Some(self.state());
        }

        let simulation = self.simulation;
        (Epilogue { simulation, work, life_cycles, continued, healed, stable_after, ended_early }, spans)
    }

    /// Keeps the simulation as it was at the end of the work, so that no figure depends on the time for which checks wait.
    fn seal(&mut self, work: &mut Option<FollowedWork>) {
        if let Some(work @ FollowedWork { simulation: None, .. }) = work {
            let later = self.simulation.split_off_epilogue(u64::MAX);
            work.simulation = Some(std::mem::replace(&mut self.simulation, later));
        }
    }

    /// Runs until no work is open, the work is stuck, or a limit is reached. Also returns the reason if the simulation cannot go on.
    fn follow_work(&mut self, open: Vec<OpenWork>) -> (FollowedWork, Option<End>) {
        let start = self.simulation.now();
        let first_event = self.simulation.events();
        let share_of_budget = if self.scenario.settle_is_deadline() { 8 } else { 2 };
        let extended_until = first_event + event_budget(first_event) / share_of_budget;

        let mut waits = self.waits_of_work(&open, self.first_waits());
        let mut least_work = total(&open);
        let mut last_progress = Span::ZERO;
        let mut event_of_progress = first_event;
        let mut extension = Span::ZERO;
        let mut elapsed = Span::ZERO;
        let mut work = FollowedWork {
            state: self.state(),
            simulation: None,
            stable_after: Span::ZERO,
            length: Span::ZERO,
            left: open,
            is_limited: false,
            overdue_before: None,
        };

        loop {
            elapsed = next_look_at_work(elapsed).min(waits.bound(extension));
            let ended_early = self.advance_to(start + elapsed);

            let state = self.state();
            let left = OpenWork::all(self.scenario, &self.simulation, &state);
            if !state.has_same_objects_as(&work.state) {
                work.stable_after = elapsed;

                // A replica that works off a long log differs on the same objects throughout. Under a backlog, repeats change them too.
                if !left.iter().any(|it| it.kind.is_backlog()) {
                    last_progress = elapsed;
                }
            }
            if total(&left) < least_work || work.left.iter().any(|earlier| earlier.has_shrunk_in(&left)) {
                least_work = least_work.min(total(&left));
                last_progress = elapsed;
            }
            if has_long_call_in_progress(self.scenario, &mut self.simulation, start + last_progress) {
                last_progress = elapsed;
            }
            work.state = state;
            work.left = left;
            work.length = elapsed;
            if work.left.is_empty()
                || ended_early.is_none() && is_hopeless(self.scenario, &mut self.simulation, &work.left)
            {
                return (work, ended_early);
            }

            // No timer shows how long a handler needs for its backlog. So the bound moves on while that shrinks, unless it gets costly.
            waits = self.waits_of_work(&work.left, waits);
            let events = self.simulation.events();
            if events < extended_until {
                extension = last_progress;
            }
            if last_progress == elapsed {
                event_of_progress = events;
            }

            // Workers that retry a poison message would go on until the bound, at a hundred times the cost of the run.
            let is_patient = !self.scenario.settle_is_deadline() && events < event_of_progress + FRUITLESS_EVENTS;
            let rounds = waits.rounds.max(if is_patient { FRUITLESS_WAITS } else { 1 });
            let is_costly = events >= first_event + CHEAP_EVENTS && work.left.iter().any(|it| it.kind.is_backlog());
            let is_stuck = elapsed
                >= if is_costly {
                    Waits { rounds, ..waits }.patience(last_progress)
                } else {
                    waits.needed(last_progress)
                };
            let is_needed_for_healing = self.scenario.heal != Heal::Everything && events >= extended_until;
            work.is_limited =
                ended_early.is_some() || !is_stuck && (elapsed >= waits.bound(extension) || is_needed_for_healing);
            if is_stuck && ended_early.is_none() {
                // Workers that retry a poison message always have young calls open, which are not to blame.
                let half_of_stall = Span::from_nanos((elapsed - last_progress).as_nanos() / 2);
                work.overdue_before = Some(start + (elapsed - half_of_stall.max(waits.upstream).min(elapsed)));
            }
            if is_stuck || work.is_limited {
                return (work, ended_early);
            }
        }
    }

    /// Returns the services that have some work, and those to which it leads.
    fn services_for(&self, work: &[OpenWork]) -> BTreeSet<ServiceIndex> {
        let mut services = BTreeSet::new();
        for item in work {
            services.insert(item.service);
            for performer in item.performers(self.scenario) {
                services.extend(self.scenario.routes.behind(performer).into_iter().map(ServiceIndex));
            }
        }
        services
    }

    fn first_waits(&self) -> Waits {
        Waits { resent_after: self.simulation.last_retransmission().since(self.simulation.now()), ..Waits::default() }
    }

    /// Extends the waits that are known so far by those of some work. A replicated service polls for its deadlines, so that only its
    /// settings show them.
    fn waits_of_work(&mut self, work: &[OpenWork], known: Waits) -> Waits {
        let mut waits = self.longest_waits(&self.services_for(work), known);
        for item in work {
            let declaration = self.scenario.service(item.service).what.declaration();
            let timeout = declaration.visibility_timeout.max(declaration.lease).unwrap_or_default();
            waits.upstream = waits.upstream.max(timeout.min(LONGEST_BOUND));
            waits.rounds = waits.rounds.max(declaration.max_deliveries().map_or(0, u64::from).min(MOST_ROUNDS));
        }
        waits
    }

    fn heal(&mut self) {
        self.injector.heal_all(&mut self.simulation);
        thaw(&mut self.simulation, self.frozen);
        self.life_cycles.notice_starts(&mut self.simulation);
    }

    /// Runs until no check waits, the bound is reached, or a backlog is stuck. It also stops at the first look after `last_event`.
    fn run_part(&mut self, awaited: BTreeSet<ServiceIndex>, last_event: Option<u64>) -> PartEnd {
        let start = self.simulation.now();
        let costly_from = self.simulation.events() + CHEAP_EVENTS;
        let extended_until = self.simulation.events() + event_budget(self.simulation.events()) / 8;
        let mut part = PartEnd { state: self.state(), awaited, stable_after: Span::ZERO, ended_early: None };
        let mut waits = self.longest_waits(&part.awaited, self.first_waits());
        let mut smallest_backlog = part.state.backlog();
        let mut last_progress = Span::ZERO;
        let mut extension = Span::ZERO;

        for look in times_of_looks() {
            let elapsed = look.min(waits.bound(extension));
            part.ended_early = self.advance_to(start + elapsed);

            let state = self.state();
            if !state.has_same_objects_as(&part.state) {
                part.stable_after = elapsed;
                if state.backlog() == 0 && !self.scenario.settle_is_deadline() {
                    last_progress = elapsed;
                }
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
        let mut state = SystemState::of(self.scenario, &self.simulation, self.lost_machines);
        state.repeated_answers.clone_from(&self.repeated_reads.answers);
        state
    }

    fn objects_to_read(&self) -> ObjectsToRead {
        if has_final_reads(self.scenario, &self.simulation) {
            (self.unconfirmed_objects)(&self.state())
        } else {
            ObjectsToRead::new()
        }
    }

    /// Reads the unconfirmed objects in rounds, until none is left or the last round is over.
    fn repeat_final_reads(&mut self) -> Result<(), End> {
        let mut rounds = Rounds::new(self.scenario, self.processes, self.simulation.now());
        while let Some(round) = rounds.next(&mut self.simulation) {
            let unconfirmed = self.objects_to_read();
            if unconfirmed.is_empty() {
                break;
            }

            for objects in unconfirmed {
                let at = round.max(self.simulation.now());
                let Some(deadline) = self.repeated_reads.begin(self.scenario, &mut self.simulation, objects, at)
                else {
                    continue;
                };
                let ended_early = self.advance_to(deadline);
                self.repeated_reads.finish(self.simulation.now());
                ended_early.map_or(Ok(()), Err)?;
            }
        }
        Ok(())
    }

    /// Extends the waits that are known so far by those that the awaited services have now.
    fn longest_waits(&mut self, awaited: &BTreeSet<ServiceIndex>, known: Waits) -> Waits {
        let scenario = self.scenario;
        let mut stores = NodeSet::default();
        let mut others = NodeSet::default();
        let mut session = known.session;

        // A pending decision of an autoscaler is no open work, but a backlog may be waiting for the replicas that it adds.
        let mut scaling = Span::ZERO;

        for &index in awaited {
            let service = scenario.service(index);
            let nodes = if scenario.routes.is_store(index.0) { &mut stores } else { &mut others };
            self.simulation.replicas(&service.name).for_each(|node| _ = nodes.insert(node));
            session = session.max(service.what.declaration().session_timeout);
            scaling = scaling.max(service.operated.scale.as_ref().map_or(Span::ZERO, |it| it.value.time_of_step()));
        }

        // Real processes get their time in the rounds of the final reads.
        let is_real = |&index: &ServiceIndex| scenario.service(index).what.declaration().external().is_some();
        let settle = if !awaited.is_empty() && awaited.iter().all(is_real) { Span::ZERO } else { self.settle };

        Waits {
            at_stores: self
                .simulation
                .longest_pending_wait(&stores)
                .max(settle)
                .clamp(known.at_stores, LONGEST_BOUND),
            upstream: self
                .simulation
                .longest_pending_wait(&others)
                .max(self.life_cycles.open_grace(&self.simulation).unwrap_or_default())
                .max(scaling)
                .clamp(known.upstream, LONGEST_BOUND),
            session: session.min(LONGEST_BOUND),
            resent_after: known.resent_after,
            rounds: known.rounds,
        }
    }

    /// Processes all events up to an instant, or until the repeated reads have ended. Returns the reason if the simulation cannot go on.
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
                    self.life_cycles.scale(self.scenario, simulation)
                }
                Step::Token { class: class::CHECK, token: PROBES } => self.life_cycles.probe(simulation),
                // The history is sealed, so the clients of the run take no part.
                step @ (Step::Token { class: class::CLIENT, .. } | Step::Answer { .. }) => {
                    if self.repeated_reads.follow(simulation, step) {
                        return None;
                    }
                }
                Step::Token { class: class::CHECK, .. } | Step::Ran => {}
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

/// Returns the time of the next look at open work. That costs no pass over the history, so it comes at most an eighth later.
pub(super) fn next_look_at_work(elapsed: Span) -> Span {
    let millis = elapsed.as_nanos() / 1_000_000;
    let step = if millis < 10_000 { 100 } else { 1_000 };
    Span::from_millis((millis + millis / 8).max(millis + step) / step * step)
}

fn total(work: &[OpenWork]) -> usize {
    work.iter().map(|item| item.count).sum()
}
