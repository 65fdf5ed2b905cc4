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
use crate::run::open_work::{OpenWork, WorkKind};
use crate::run::patience::{
    LONGEST_IDLE_TIMER, LONGEST_WAIT, Look, Patience, Purpose, Timers, Wait, WaitEnd, WaitLimit,
};
use crate::run::prober::PROBES;
use crate::run::recovery::thaw;
use crate::run::repeated_reads::{ObjectsToRead, RepeatedReads};
use crate::run::replica_set::SCALE;
use crate::run::rounds::Rounds;
use crate::run::settling::has_final_reads;
use crate::run::stuck_calls::{has_long_call_in_progress, is_hopeless};
use crate::run::system_state::SystemState;
use crate::run::timers::pending_timers;

/// Returns the services that have to act before a state can be judged. Nothing is open if there are none.
pub(crate) type AwaitedServices<'a> = &'a dyn Fn(&SystemState) -> BTreeSet<ServiceIndex>;

/// An epilogue in progress.
pub(crate) struct ActiveEpilogue<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) settle: Span,
    pub(crate) has_deadline: bool,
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

/// What a wait of the epilogue is for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Subject {
    /// All open work. The wait does not depend on the hypothesis.
    Work,
    /// The services that a check awaits, and the replicas that still drain.
    Checks,
}

/// The system during a wait, and after its end.
struct Snapshot {
    state: SystemState,
    open: Vec<OpenWork>,
    /// The services that a check awaits. It is empty in a wait for the work.
    awaited: BTreeSet<ServiceIndex>,
}

/// The result of one wait.
struct Waited {
    last: Snapshot,
    end: WaitEnd,
    length: Span,
    /// The time after which no object changed any more.
    stable_after: Span,
    overdue_before: Option<Time>,
    /// The limit that has ended the wait before the stores had come to rest. A limit that only a backlog has met is not among these: the
    /// checks know each write of a backlog, and doubt just those.
    limit_for_stores: Option<WaitLimit>,
    ended_early: Option<End>,
}

impl ActiveEpilogue<'_> {
    /// Runs the epilogue of a run at whose end this work was open. Also returns the record of requests until the end of the first part.
    pub(crate) fn run(mut self, open_work: &[OpenWork]) -> (Epilogue, Option<SpanTrees>) {
        let start = self.simulation.now();
        let may_heal = self.scenario.heal != Heal::Everything;
        let mut stable_after = Span::ZERO;
        let mut limit_for_stores = None;
        let mut ended_early = None;

        let mut work = None;
        let mut awaited_in_vain = BTreeSet::new();
        if !open_work.is_empty() {
            let first = Snapshot { state: self.state(), open: open_work.to_vec(), awaited: BTreeSet::new() };
            let purpose = Purpose::Epilogue { is_frugal: self.has_deadline, precedes_healing: may_heal };
            let waited = self.wait(Subject::Work, purpose, first);

            awaited_in_vain = self.services_for(&waited.last.open);
            stable_after = waited.stable_after;
            limit_for_stores = waited.limit_for_stores;
            ended_early = waited.ended_early;
            work = Some(FollowedWork {
                state: waited.last.state,
                simulation: None,
                stable_after,
                length: waited.length,
                left: waited.last.open,
                end: waited.end,
                overdue_before: waited.overdue_before,
            });
        }
        let life_cycles = self.life_cycles.clone();
        let mut awaited = match &work {
            Some(work) => (self.awaited_services)(&work.state),
            None => (self.awaited_services)(&self.state()),
        };

        let mut continued = None;
        let mut limit_of_first_part = None;
        let is_draining = self.life_cycles.open_grace(&self.simulation).is_some();
        if ended_early.is_none() && (!awaited.is_subset(&awaited_in_vain) || is_draining) {
            self.seal(&mut work);
            let earlier = self.simulation.now().since(start);
            let waited = self.wait_for_checks(awaited, may_heal);

            if !waited.stable_after.is_zero() {
                stable_after = earlier + waited.stable_after;
            }
            continued = Some(waited.last.state);
            awaited = waited.last.awaited;
            if !awaited.is_empty() {
                limit_of_first_part = waited.end.limit();
            }
            limit_for_stores = waited.limit_for_stores;
            ended_early = waited.ended_early;
        }
        let spans = self.simulation.take_spans();

        let mut reads = WaitEnd::Done;
        if ended_early.is_none() && !self.objects_to_read().is_empty() {
            self.seal(&mut work);
            (reads, ended_early) = self.repeat_final_reads();
            continued = Some(self.state());
        }

        let mut healed = None;
        if may_heal && ended_early.is_none() && !(awaited.is_empty() && reads == WaitEnd::Done) {
            self.seal(&mut work);
            self.heal();
            let waited = self.wait_for_checks(awaited, false);

            awaited = waited.last.awaited;
            limit_for_stores = waited.limit_for_stores;
            ended_early = waited.ended_early;
            if ended_early.is_none() {
                (reads, ended_early) = self.repeat_final_reads();
            }
            healed = Some(self.state());
        }

        let cut_short_by = if awaited.is_empty() { reads.limit() } else { limit_for_stores.or(reads.limit()) };
        let epilogue = Epilogue {
            simulation: self.simulation,
            work,
            life_cycles,
            continued,
            healed,
            stable_after,
            ended_early,
            limit_of_first_part,
            cut_short_by,
        };
        (epilogue, spans)
    }

    /// Keeps the simulation as it was at the end of the work, so that no figure depends on the time for which checks wait.
    fn seal(&mut self, work: &mut Option<FollowedWork>) {
        if let Some(work @ FollowedWork { simulation: None, .. }) = work {
            let later = self.simulation.split_off_epilogue(u64::MAX);
            work.simulation = Some(std::mem::replace(&mut self.simulation, later));
        }
    }

    fn wait_for_checks(&mut self, awaited: BTreeSet<ServiceIndex>, precedes_healing: bool) -> Waited {
        let state = self.state();
        let first = Snapshot { open: self.work_for_checks(&awaited, &state), state, awaited };
        self.wait(Subject::Checks, Purpose::Epilogue { is_frugal: true, precedes_healing }, first)
    }

    /// Runs until no work is open, the work is stuck, or a limit is reached. It looks at least once, because faults may just have healed.
    fn wait(&mut self, subject: Subject, purpose: Purpose, mut last: Snapshot) -> Waited {
        let start = self.simulation.now();
        let events = self.simulation.events();
        let mut patience = Patience::new(purpose, start, events, self.simulation.last_retransmission());
        let timers = self.timers(subject, &last);
        patience.note(&Look { at: start, events, open: &last.open, timers, has_advanced: false });

        let mut at = patience.next_look();
        let mut stable_after = Span::ZERO;
        let mut overdue_before = None;
        let (end, ended_early) = loop {
            let ended_early = self.advance_to(at);
            let earlier = last;
            last = self.snapshot(subject, &earlier);
            if !last.state.has_same_objects_as(&earlier.state) {
                stable_after = at.since(start);
            }

            if ended_early.is_some() {
                let end = if last.open.is_empty() { WaitEnd::Done } else { WaitEnd::AtLimit(WaitLimit::Events) };
                break (end, ended_early);
            }
            if !last.open.is_empty() && is_hopeless(self.scenario, &mut self.simulation, &last.open) {
                break (WaitEnd::Stuck, None);
            }

            let has_advanced = self.has_advanced(subject, &earlier, &last, patience.last_progress());
            let timers = self.timers(subject, &last);
            match patience.next(&Look {
                at,
                events: self.simulation.events(),
                open: &last.open,
                timers,
                has_advanced,
            }) {
                Wait::LookAt(next) => at = next,
                Wait::Over(WaitEnd::Stuck) => {
                    overdue_before = Some(patience.overdue_before());
                    break (WaitEnd::Stuck, None);
                }
                Wait::Over(end) => break (end, None),
            }
        };

        let length = at.since(start);
        assert_eq!(end == WaitEnd::Done, last.open.is_empty(), "a wait is done exactly if no work is left");
        assert!(stable_after <= length && length <= LONGEST_WAIT, "a wait keeps its limit of time");

        let limit_for_stores = if patience.waits_only_for_backlog() { None } else { end.limit() };
        Waited { last, end, length, stable_after, overdue_before, limit_for_stores, ended_early }
    }

    fn snapshot(&self, subject: Subject, earlier: &Snapshot) -> Snapshot {
        let state = self.state();
        if subject == Subject::Work {
            let open = OpenWork::all(self.scenario, &self.simulation, &state);
            return Snapshot { state, open, awaited: BTreeSet::new() };
        }

        // Asking the checks costs a pass over the history.
        let awaited =
            if state.is_same_as(&earlier.state) { earlier.awaited.clone() } else { (self.awaited_services)(&state) };
        Snapshot { open: self.work_for_checks(&awaited, &state), state, awaited }
    }

    /// Lists what the checks wait for. The work at the awaited services is part of it, because it shows their progress.
    fn work_for_checks(&self, awaited: &BTreeSet<ServiceIndex>, state: &SystemState) -> Vec<OpenWork> {
        let mut services = awaited.clone();
        services.extend(self.life_cycles.open_graces(&self.simulation).map(|(service, _)| ServiceIndex(service)));
        if services.is_empty() {
            return Vec::new();
        }

        let mut open = OpenWork::all(self.scenario, &self.simulation, state);
        open.retain(|work| awaited.contains(&work.service));
        open.extend(services.into_iter().map(OpenWork::awaited_at));
        open
    }

    /// Whether there was progress between two looks that the counts of the work do not show.
    fn has_advanced(&mut self, subject: Subject, earlier: &Snapshot, later: &Snapshot, last_progress: Time) -> bool {
        // A replica that works off a long log differs on the same objects throughout. Under a backlog, repeats change them too.
        let has_backlog = later.open.iter().any(|work| work.kind.is_backlog());
        match subject {
            Subject::Work => {
                !has_backlog && !later.state.has_same_objects_as(&earlier.state)
                    || has_long_call_in_progress(self.scenario, &mut self.simulation, last_progress)
            }
            Subject::Checks => {
                !has_backlog && later.awaited.iter().any(|&it| !later.state.has_same_objects_at(it, &earlier.state))
            }
        }
    }

    /// Returns the longest times for which the open work may rightly show no progress.
    fn timers(&mut self, subject: Subject, snapshot: &Snapshot) -> Timers {
        let scenario = self.scenario;
        let services = match subject {
            Subject::Work => self.services_for(&snapshot.open),
            Subject::Checks => snapshot.awaited.clone(),
        };
        let mut timers = pending_timers(scenario, &mut self.simulation, &services, &snapshot.open);

        // Real processes get their time in the rounds of the final reads.
        let is_real = |&index: &ServiceIndex| scenario.service(index).what.declaration().external().is_some();
        if services.is_empty() || !services.iter().all(is_real) {
            timers.at_stores = timers.at_stores.max(self.settle.min(LONGEST_IDLE_TIMER));
        }

        // A pending decision of an autoscaler is no open work, but a backlog may be waiting for the replicas that it adds.
        for scale in services.iter().filter_map(|&service| scenario.service(service).operated.scale.as_ref()) {
            timers.upstream = timers.upstream.max(scale.value.time_of_step());
        }
        timers.upstream = timers.upstream.max(self.life_cycles.open_grace(&self.simulation).unwrap_or_default());

        // A replicated service polls for its deadlines, so that only its settings show them.
        for work in snapshot.open.iter().filter(|work| work.kind != WorkKind::Awaited) {
            let declaration = scenario.service(work.service).what.declaration();
            let timeout = declaration.visibility_timeout.max(declaration.lease).unwrap_or_default();
            timers.upstream = timers.upstream.max(timeout);
            timers.deliveries = timers.deliveries.max(declaration.max_deliveries().map_or(0, u64::from));
        }
        timers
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

    fn heal(&mut self) {
        self.injector.heal_all(&mut self.simulation);
        thaw(&mut self.simulation, self.frozen);
        self.life_cycles.notice_starts(&mut self.simulation);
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

    /// Reads the unconfirmed objects in rounds, until none is left or the last round is over. Also returns the reason if the simulation
    /// cannot go on.
    fn repeat_final_reads(&mut self) -> (WaitEnd, Option<End>) {
        let mut rounds = Rounds::new(self.scenario, self.processes, self.simulation.now());
        while let Some(round) = rounds.next(&mut self.simulation) {
            let unconfirmed = self.objects_to_read();
            if unconfirmed.is_empty() {
                return (WaitEnd::Done, None);
            }

            for objects in unconfirmed {
                let at = round.max(self.simulation.now());
                let Some(deadline) = self.repeated_reads.begin(self.scenario, &mut self.simulation, objects, at)
                else {
                    continue;
                };
                let ended_early = self.advance_to(deadline);
                if self.repeated_reads.finish(self.simulation.now()) {
                    rounds.note_progress();
                }
                if ended_early.is_some() {
                    return (WaitEnd::AtLimit(WaitLimit::Events), ended_early);
                }
            }
        }
        (rounds.end(self.objects_to_read().is_empty()), None)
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
