//! The operations of a tour: bursts, the wait for an answer, and the reads after an episode.
//!
//! The clients keep their operations and keys, because a check may need them. Closed loops and scripts also keep their own pace, and
//! the tour only watches their answers.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow::{Break, Continue};

use partita_check::{Expectation, stale_reads};
use partita_host::{Key, NodeId, Request};
use partita_kernel::{Span, Time};
use partita_load::{Arrivals, Operation, Outcome, Wanted, Workload};

use super::guide::{Flow, Guide, Stop};
use super::state::{Caller, Failover};
use crate::deep::dice::share;
use crate::deep::load;
use crate::model::scenario::{ClientSpec, Scenario};
use crate::run::active::ActiveRun;
use crate::run::settling::has_final_reads;

/// A wait for an answer asks again after these times at first and at most. They grow by `GROWTH` thousandths.
const GAPS: [Span; 2] = [Span::from_millis(10), Span::from_secs(2)];
const GROWTH: u64 = 1_500;

/// The longest wait for a failover or a restart. It outlasts the usual defaults of 30 and 60 seconds.
pub(super) const PATIENCE: Span = Span::from_secs(65);

/// The wait for one kind of operation after that for the other. A shop that has sold out may refuse every write.
const SHORT_PATIENCE: Span = Span::from_secs(5);

/// The wait after a fault if no answer can show the recovery.
const BLIND_WAIT: Span = Span::from_millis(2_500);

/// The reads after an episode cover this many of the latest keys. One that lacks a write is repeated after these times.
const MOST_KEYS_READ: usize = 6;
const REREADS_MILLIS: [u64; 4] = [100, 400, 1_500, 5_000];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Access {
    Read,
    Write,
}

/// Whether a tour starts the operations of a client. A closed loop of commands only stands for "one after the other".
pub(super) fn is_driven(scenario: &Scenario, client: &ClientSpec) -> bool {
    match &client.written.workload {
        Workload::Generated(generated) => {
            matches!(generated.arrivals, Arrivals::Open { .. })
                || client.is_closed_loop() && !scenario.commands_of(client).is_empty()
        }
        Workload::Scripted(_) => false,
    }
}

fn expects(scenario: &Scenario, is_meant: fn(&Expectation) -> bool) -> bool {
    scenario.hypothesis.clauses().iter().filter_map(|clause| clause.expectation()).any(is_meant)
}

impl Caller {
    pub(super) fn all(run: &ActiveRun<'_>) -> Vec<Self> {
        let scenario = run.scenario;
        let judges_sessions = expects(scenario, |it| matches!(it, Expectation::Consistent(_)));

        let mut callers = Vec::new();
        for (client, spec) in (0..).zip(&scenario.clients).filter(|(_, spec)| load::is_generated(spec)) {
            let mut names = load::operation_names(&scenario.resolved["clients"][&spec.name]);
            let knows_reads = names.any(|name| name == "read") || has_final_reads(scenario, &run.simulation);
            let is_sticky = judges_sessions || spec.prefer.is_some();
            callers.push(Self {
                client,
                is_driven: is_driven(scenario, spec),
                commands: scenario.commands_of(spec),
                sent: 0,
                may_read: knows_reads && spec.written.endpoints.names.is_empty() && !scenario.has_unsafe_reads(),
                choices: if is_sticky { Vec::new() } else { spec.targets.clone() },
                keys: Vec::new(),
                unread_keys: 0,
                gets_reads_answered: false,
                gets_writes_answered: false,
                has_fresh_reads: false,
            });
        }
        callers
    }

    fn note_request(&mut self, request: &Request) {
        use Request::{Add, Append, CompareAndSet, Insert, Write};
        let (Write { key, .. }
        | CompareAndSet { key, .. }
        | Add { key, .. }
        | Insert { key, .. }
        | Append { key, .. }) = request
        else {
            return;
        };

        let first_unread = self.keys.len() - self.unread_keys;
        self.unread_keys += usize::from(!self.keys[first_unread..].contains(key));
        self.keys.retain(|other| other != key);
        self.keys.push(*key);
    }

    fn latest_keys(&self, count: usize) -> Vec<Key> {
        let readable = if self.may_read { count.min(self.keys.len()) } else { 0 };
        self.keys[self.keys.len() - readable..].to_vec()
    }
}

impl Guide<'_, '_> {
    pub(super) fn ended_operations(&self) -> &[Operation] {
        &self.run.load.recording_so_far().history.operations
    }

    /// Starts an operation of a caller at the next instant. It asks a random one of `replicas`, or else of all.
    fn send(&mut self, caller: usize, wanted: Wanted, replicas: &[NodeId]) -> Flow<Option<Request>> {
        if self.is_busy(caller) {
            return Continue(None);
        }

        let at = self.next_instant();
        let state = &mut self.callers[caller];
        let mut choices = Vec::from_iter(state.choices.iter().copied().filter(|it| replicas.contains(it)));
        if choices.is_empty() {
            choices.clone_from(&state.choices);
        }

        let asks = (!choices.is_empty()).then(|| self.dice.pick(&choices));
        let request = self.run.load.offer(&mut self.run.simulation, state.client, at, wanted, asks);
        state.sent += usize::from(request.is_some());
        request.iter().for_each(|request| state.note_request(request));
        self.wait_until(at)?;
        Continue(request)
    }

    fn any_driven_caller(&mut self) -> Option<usize> {
        let driven = Vec::from_iter((0..self.callers.len()).filter(|&caller| self.callers[caller].is_driven));
        (!driven.is_empty()).then(|| self.dice.pick(&driven))
    }

    /// Spreads operations over a time. Some writes get a rival for their key at once, because most races need that.
    pub(super) fn burst(&mut self, operations: u64, length: Span) -> Flow {
        let start = self.now;
        let gap = Span::from_nanos(length.as_nanos() / operations);
        for number in 1..=operations {
            let jitter = share(gap, self.dice.between(0, 999).into());
            self.wait_until(start + gap.times(number - 1) + jitter)?;

            let Some(caller) = self.any_driven_caller() else { continue };
            let request = self.send(caller, Wanted::Any, &[])?;
            if let Some(key) = request.filter(|it| !it.is_read()).and_then(|it| it.key())
                && self.dice.one_in(3)
            {
                self.send(caller, Wanted::WriteTo(key), &[])?;
            }
        }
        Continue(())
    }

    /// Sends operations at a steady rate, and waits for their ends.
    pub(super) fn steady_load(&mut self, operations: u64, interval: Span) -> Flow {
        for _ in 0..operations {
            if let Some(caller) = self.any_driven_caller() {
                self.wait_for(self.now + PATIENCE, |guide| !guide.is_busy(caller))?;
                self.send(caller, Wanted::Any, &[])?;
            }
            self.wait(interval)?;
        }
        self.await_open_operations(self.scenario.longest_timeout())
    }

    pub(super) fn await_open_operations(&mut self, patience: Span) -> Flow {
        self.wait_for(self.now + patience, |guide| guide.run.load.open() == 0).map_continue(|_| ())
    }

    /// Sends a write, or now and then two at once, and waits for a moment for its end.
    pub(super) fn write(&mut self) -> Flow {
        const PATIENCE: Span = Span::from_millis(50);
        let open = self.run.load.open();
        let Some(caller) = self.any_driven_caller() else { return self.wait(PATIENCE) };

        for _ in 0..if self.dice.one_in(8) { 2 } else { 1 } {
            self.send(caller, Wanted::Write, &[])?;
        }
        self.wait_for(self.now + PATIENCE, |guide| guide.run.load.open() <= open).map_continue(|_| ())
    }

    /// Asks at growing intervals until an operation gets its answer, and returns whether one has. The operation has to start after
    /// the last fault that has ended, and `avoided` must not have answered it.
    fn await_answer(
        &mut self,
        caller: usize,
        access: Access,
        (replicas, avoided): (&[NodeId], Option<NodeId>),
        patience: Span,
    ) -> Flow<bool> {
        let client = self.callers[caller].client;
        let wanted = match (access, self.callers[caller].latest_keys(1).pop()) {
            (Access::Read, Some(key)) => Wanted::Read(key),
            (Access::Read, None) => Wanted::Any,
            (Access::Write, _) => Wanted::Write,
        };

        let mut since = self.now;
        let mut gap = GAPS[0];
        let mut checked = self.ended_operations().len();
        while self.now < since + patience && !self.aim.has_open_disk_fault() {
            // A crash during the recovery starts the wait anew.
            if self.healed_at > since {
                self.wait_until(self.healed_at + GAPS[0])?;
                (since, gap) = (self.healed_at, GAPS[0]);
            }
            self.send(caller, wanted, replicas)?;

            let is_served = self.wait_for(self.now + gap, |guide| {
                let recording = guide.run.load.recording_so_far();
                let unchecked = std::mem::replace(&mut checked, recording.history.operations.len())..checked;
                unchecked.into_iter().any(|place| {
                    let operation = &recording.history.operations[place];
                    operation.client == client
                        && operation.invoked >= since.max(guide.healed_at)
                        && operation.request.is_read() == (access == Access::Read)
                        && operation.outcome.is_answered()
                        && (avoided.is_none() || recording.replica_of(place) != avoided)
                })
            })?;
            if is_served {
                return Continue(true);
            }
            gap = share(gap, GROWTH).min(GAPS[1]);
        }
        Continue(self.aim.has_open_disk_fault())
    }

    /// Finds out which operations of each caller the healthy system answers, and whether its reads can show a lost write.
    pub(super) fn learn_what_is_answered(&mut self) -> Flow {
        // The first election may take as long as any other.
        let patience = self.stretched(PATIENCE);
        let judges_writes =
            expects(self.scenario, |it| matches!(it, Expectation::LostWrites { .. } | Expectation::Linearizable));

        for caller in 0..self.callers.len() {
            // It runs only once, so it would be over before the first fault.
            if self.callers[caller].has_only_singletons() {
                continue;
            }

            let spec = &self.scenario.clients[self.callers[caller].client as usize];
            let written = &self.scenario.resolved["clients"][&spec.name];
            let has_endpoints = !spec.written.endpoints.names.is_empty();
            let has_writes = has_endpoints || load::operation_names(written).any(|name| name != "read");
            if has_writes {
                self.callers[caller].gets_writes_answered =
                    self.await_answer(caller, Access::Write, (&[], None), patience)?;
            }

            let has_reads = has_endpoints || load::operation_names(written).any(|name| name == "read");
            let patience = if has_writes { self.short_patience() } else { patience };
            if has_reads || !self.callers[caller].latest_keys(1).is_empty() {
                self.callers[caller].gets_reads_answered =
                    self.await_answer(caller, Access::Read, (&[], None), patience)?;
            }
            if judges_writes && self.callers[caller].gets_reads_answered {
                self.callers[caller].has_fresh_reads = self.read_back(caller)?;
            }
        }
        Continue(())
    }

    /// Reads the keys that a caller has lately written. Returns whether they show those writes, at least after a while.
    fn read_back(&mut self, caller: usize) -> Flow<bool> {
        let state = &mut self.callers[caller];
        let count = std::mem::take(&mut state.unread_keys).min(MOST_KEYS_READ);
        let mut keys = BTreeSet::from_iter(state.latest_keys(count));

        let mut waits = [0].into_iter().chain(REREADS_MILLIS).map(Span::from_millis);
        let deadline = self.now + PATIENCE;
        let mut answers = BTreeMap::new();
        let mut has_changed = false;

        // While the answers still change, a worker is catching up with its backlog.
        while !keys.is_empty()
            && let Some(wait) = waits.next().or((has_changed && self.now < deadline).then_some(SHORT_PATIENCE))
        {
            self.wait(wait)?;

            let start = self.now;
            let ended = self.ended_operations().len() + keys.len();
            for &key in &keys {
                self.send(caller, Wanted::Read(key), Vec::from_iter(self.victim).as_slice())?;
            }
            self.wait_for(self.now + Span::from_millis(200), |guide| guide.ended_operations().len() >= ended)?;
            keys = self.stale_keys(start);

            has_changed = false;
            for read in self.ended_operations().iter().rev().take_while(|it| it.completed >= start) {
                if let (Request::Read { key }, Outcome::Ok(value)) = (&read.request, &read.outcome) {
                    has_changed |= answers.insert(*key, value.clone()).as_ref() != Some(value);
                }
            }
        }
        Continue(keys.is_empty())
    }

    /// Returns the keys of the reads since an instant that have missed an acknowledged write.
    fn stale_keys(&self, since: Time) -> BTreeSet<Key> {
        let history = self.run.load.clone().finish(self.now).history;
        let stale = stale_reads(&history).into_iter().map(|stale| &history.operations[stale.read]);
        stale.filter(|read| read.invoked >= since).filter_map(|read| read.request.key()).collect()
    }

    /// Lets a replica that may be cut off answer reads of the latest keys.
    pub(super) fn read_at(&mut self, replica: NodeId) -> Flow {
        for caller in 0..self.callers.len() {
            if self.callers[caller].choices.contains(&replica) {
                for key in self.callers[caller].latest_keys(2) {
                    self.send(caller, Wanted::Read(key), &[replica])?;
                }
            }
        }
        self.wait(GAPS[0])
    }

    /// Waits until all callers are served again. Their keys are read first, because a later write may repair the damage.
    pub(super) fn recover(&mut self) -> Flow {
        let victim = Vec::from_iter(self.victim);
        let mut has_seen_recovery = false;
        for caller in 0..self.callers.len() {
            let Caller { gets_reads_answered, gets_writes_answered, has_fresh_reads, .. } = self.callers[caller];
            has_seen_recovery |= gets_reads_answered || gets_writes_answered;

            let patience = self.stretched(PATIENCE);
            if gets_reads_answered && !self.await_answer(caller, Access::Read, (&victim, None), patience)? {
                return Break(Stop::Suspicious);
            }
            if has_fresh_reads && !self.aim.has_open_disk_fault() && !self.read_back(caller)? {
                return Break(Stop::Suspicious);
            }

            if gets_writes_answered {
                let patience = if gets_reads_answered { self.short_patience() } else { patience };
                let is_answered = self.await_answer(caller, Access::Write, (&victim, None), patience)?;
                if !is_answered && !gets_reads_answered {
                    return Break(Stop::Suspicious);
                }
                self.callers[caller].gets_writes_answered = is_answered;
            }
        }

        if self.has_violated_assertion() {
            return Break(Stop::Suspicious);
        }

        // One stale read already refutes it, whatever the later ones show.
        if expects(self.scenario, |it| *it == Expectation::Linearizable) && !self.stale_keys(Time::ZERO).is_empty() {
            return Break(Stop::Suspicious);
        }

        // A replica that answers may still have to fetch its state, and the next crash would then exceed the minority.
        if std::mem::take(&mut self.needs_calm) || !has_seen_recovery {
            self.wait_until(self.healed_at + self.stretched(BLIND_WAIT).max(self.longest_failover().times(2)))?;
        }
        Continue(())
    }

    fn short_patience(&self) -> Span {
        self.stretched(SHORT_PATIENCE).max(self.longest_failover().times(3))
    }

    /// Waits until the other replicas of a service serve without one, and notes how long that has taken.
    pub(super) fn await_failover(&mut self, service: usize, victim: NodeId) -> Flow {
        /// A replica whose outage costs less time was not needed.
        const SHORTEST_FAILOVER: Span = Span::from_millis(300);

        let patience = match self.failovers.get(&service) {
            None => self.stretched(PATIENCE),
            Some(Failover::Took(length)) => length.times(3) + self.stretched(BLIND_WAIT),
            Some(Failover::NeverCame) => self.stretched(BLIND_WAIT),
        };
        let Some((caller, access)) = self.witness_of(service) else {
            return self.wait(self.stretched(BLIND_WAIT).times(2));
        };

        let start = self.now;
        let others = Vec::from_iter(self.replicas(service).into_iter().filter(|&replica| replica != victim));
        if !self.await_answer(caller, access, (&others, Some(victim)), patience)? {
            self.failovers.entry(service).or_insert(Failover::NeverCame);
        } else if self.now.since(start) >= SHORTEST_FAILOVER {
            self.failovers.insert(service, Failover::Took(self.now.since(start).max(self.longest_failover())));
        }
        Continue(())
    }

    /// Returns the caller whose answers best show whether a service works. A replica may answer reads even without a leader.
    fn witness_of(&self, service: usize) -> Option<(usize, Access)> {
        let distance = |caller: &Caller| {
            let called = self.scenario.clients[caller.client as usize].service;
            (called != service, self.scenario.holder(called) != service, !caller.gets_writes_answered)
        };
        let answered =
            self.callers.iter().enumerate().filter(|(_, it)| it.gets_writes_answered || it.gets_reads_answered);
        let (place, caller) = answered.min_by_key(|(_, caller)| distance(caller))?;
        Some((place, if caller.gets_writes_answered { Access::Write } else { Access::Read }))
    }

    pub(super) fn longest_failover(&self) -> Span {
        let lengths = self
            .failovers
            .values()
            .filter_map(|it| if let Failover::Took(length) = it { Some(*length) } else { None });
        lengths.max().unwrap_or_default()
    }
}
