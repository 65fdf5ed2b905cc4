//! One walk: it waits for the first answer, takes its turns, and ends with reads under the last faults and after them.
//!
//! Most turns isolate another minority, and start a few operations. A turn ends at an answer, at a new leader or in the middle of a
//! round, and only otherwise after a fixed time. So the system keeps making progress with ever different quorums, and seldom idles.

mod moves;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use partita_check::LEADER;
use partita_host::{CallError, End, NodeId, NotDone, Reply, Simulation, Step, class};
use partita_kernel::{Span, Time};
use partita_load::Outcome;
use serde_json::Value;

use super::clients::Clients;
use super::faults::{Effect, TimedFault};
use super::messages::MessageFaults;
use super::mood::Mood;
use super::subject::Subject;
use crate::deep::dice::FastDice;

/// A walk takes no more turns after this many events for each replica, and is cut off after twice as many.
const EVENTS_PER_REPLICA: u64 = 1_000;

/// The turns begin after this many operations even if none was answered.
const MOST_FIRST_OPERATIONS: usize = 30;

#[derive(Clone, Copy)]
enum Action {
    /// The next turn, if this many are still left.
    Turn(u32),
    Move([NodeId; 2]),
    Rotate([NodeId; 2]),
    Start(Effect, Span),
    End(usize),
    Load,
    Operation {
        to: NodeId,
        is_write: bool,
    },
    Heal,
    Stop,
}

pub(super) struct Walk<'a> {
    pub(super) subject: &'a Subject<'a>,
    pub(super) simulation: &'a mut Simulation,
    pub(super) mood: Mood,
    pub(super) clients: Clients,
    dice: FastDice,
    messages: Arc<Mutex<MessageFaults>>,
    faults: Vec<TimedFault>,
    /// The planned actions, by their tokens.
    actions: Vec<Action>,
    /// `None` until the turns begin.
    turns_left: Option<u32>,
    isolation: Option<usize>,
    /// The replicas that the last rotation has isolated, with a bit for each.
    minority: u32,
    /// The first operation of the present turn.
    first_operation: usize,
    last_server: NodeId,
    last_victim: NodeId,
    known_roles: usize,
}

fn locked(messages: &Mutex<MessageFaults>) -> MutexGuard<'_, MessageFaults> {
    messages.lock().unwrap_or_else(PoisonError::into_inner)
}

impl<'a> Walk<'a> {
    pub(super) fn new(subject: &'a Subject<'a>, simulation: &'a mut Simulation, mut dice: FastDice) -> Self {
        let mood = Mood::draw(subject, &mut dice);
        let messages = Arc::new(Mutex::new(MessageFaults::new(subject, mood, dice.fork())));
        simulation.intercept_messages(messages.clone());
        Self {
            subject,
            simulation,
            mood,
            clients: Clients::new(subject),
            dice,
            messages,
            faults: Vec::new(),
            actions: Vec::new(),
            turns_left: None,
            isolation: None,
            minority: 0,
            first_operation: 0,
            last_server: NodeId(0),
            last_victim: NodeId(0),
            known_roles: 0,
        }
    }

    /// Returns the reason if the simulation has ended before the walk.
    pub(super) fn run(&mut self) -> Option<End> {
        self.plan_soon(Action::Load);
        self.plan_drift();
        if self.dice.one_in(10) {
            self.begin_turns();
        }

        while self.simulation.events() < 2 * self.event_budget() && self.simulation.violations().is_empty() {
            match self.simulation.run_one() {
                Step::Ran | Step::Turned { .. } => self.react(),
                Step::Token { token, .. } => match self.actions[token as usize] {
                    Action::Stop => break,
                    action => self.perform(action),
                },
                Step::Answer { from, tag, result, .. } => self.take_answer(from, tag as usize, result),
                Step::Ended(end) => return Some(end),
            }
        }
        None
    }

    pub(super) fn end(&self) -> Time {
        self.simulation.now() + self.subject.hop
    }

    pub(super) fn written_faults(&self) -> Vec<Value> {
        let timed = self.faults.iter().map(|it| it.written(self.subject, self.simulation, self.end()));
        timed.chain(locked(&self.messages).written(self.simulation)).collect()
    }

    fn event_budget(&self) -> u64 {
        EVENTS_PER_REPLICA * u64::from(self.subject.replicas)
    }

    /// Each action has the class of the event that takes its place in a scenario, so that ties are broken alike.
    fn plan(&mut self, delay: Span, action: Action) {
        let class = match action {
            Action::End(_) | Action::Heal => class::FAULT_END,
            Action::Move(_) | Action::Rotate(_) | Action::Start(..) => class::FAULT_START,
            Action::Operation { .. } => class::CLIENT,
            Action::Turn(_) | Action::Load | Action::Stop => class::CHECK,
        };
        let at = ((self.simulation.now() + delay).as_nanos() / 1_000 + 1) * 1_000;
        self.simulation.schedule_token(Time::from_nanos(at), class, self.actions.len() as u64);
        self.actions.push(action);
    }

    fn plan_soon(&mut self, action: Action) {
        let delay = self.dice.share(self.subject.hop, 200, 6_000);
        self.plan(delay, action);
    }

    /// A move without delay meets the messages that were just sent.
    fn plan_move(&mut self, action: Action) {
        if self.dice.percent(self.mood.at_once) { self.plan(Span::ZERO, action) } else { self.plan_soon(action) }
    }

    fn any_replica(&mut self) -> NodeId {
        NodeId(self.dice.between(0, self.subject.replicas - 1))
    }

    fn other_than(&mut self, node: NodeId) -> NodeId {
        NodeId((node.0 + self.dice.between(1, self.subject.replicas - 1)) % self.subject.replicas)
    }

    /// Returns a replica for an operation, which is mostly one of the majority.
    fn any_server(&mut self) -> NodeId {
        let is_isolated = self.minority != 0 && self.dice.percent(self.mood.asks_minority);
        loop {
            let node = self.any_replica();
            if (self.minority >> node.0 & 1 == 1) == is_isolated {
                return node;
            }
        }
    }

    fn plan_operation(&mut self, to: NodeId) {
        let is_write = self.dice.percent(self.mood.writes);
        self.plan_soon(Action::Operation { to, is_write });
    }

    fn perform(&mut self, action: Action) {
        match action {
            Action::Turn(left) if self.turns_left == Some(left) => {
                let around = [self.any_replica(), self.last_server];
                self.turn(around);
            }
            Action::Turn(_) | Action::Stop => {}
            Action::Move(around) => self.make_move(around),
            Action::Rotate(around) => self.rotate(around),
            Action::Start(effect, length) => _ = self.start(effect, length),
            Action::End(fault) => self.faults[fault].end(self.simulation),
            Action::Load => self.add_load(),
            Action::Operation { to, is_write } => {
                let request = self.clients.draw_request(self.subject, &self.mood, is_write, &mut self.dice);
                self.clients.send(self.subject, self.simulation, to, request);
            }
            Action::Heal => {
                locked(&self.messages).is_active = false;
                self.faults.iter_mut().for_each(|fault| fault.end(self.simulation));
            }
        }
    }

    fn add_load(&mut self) {
        let Mood { scale, load_interval, .. } = self.mood;
        let pause = match self.turns_left {
            None => self.dice.share(scale, 200, 600),
            Some(0) => return,
            Some(_) => self.dice.share(scale, load_interval / 4, load_interval * 3),
        };
        self.plan(pause, Action::Load);

        let to = self.any_server();
        self.plan_operation(to);
        if self.clients.history.operations.len() >= MOST_FIRST_OPERATIONS {
            self.begin_turns();
        }
    }

    fn begin_turns(&mut self) {
        if self.turns_left.is_none() {
            self.turns_left = Some(self.mood.turns);
            locked(&self.messages).is_active = true;
            self.plan_soon(Action::Turn(self.mood.turns));
        }
    }

    /// Follows up the messages and the roles of the last event.
    fn react(&mut self) {
        let mut messages = locked(&self.messages);
        let news = messages.news.take();
        if let Some((message, weight)) = news {
            messages.release(self.simulation, message.from, weight);
        }
        drop(messages);

        if let Some((message, weight)) = news {
            if self.dice.weighted_percent(self.mood.restart_at_message, weight) {
                self.plan_move(Action::Start(
                    Effect::Crash { node: message.from, keeps_unsynced: false },
                    Span::ZERO,
                ));
            }
            if self.dice.weighted_percent(self.mood.turn_at_message, weight) {
                self.turn([message.from, message.to]);
            }
        }

        let roles = self.simulation.roles();
        let new_roles = &roles[std::mem::replace(&mut self.known_roles, roles.len())..];
        if let Some(leader) = new_roles.iter().find(|it| it.role == LEADER).map(|it| it.node) {
            let former = std::mem::replace(&mut self.last_server, leader);
            if self.dice.percent(self.mood.operations_at_turn) {
                self.plan_operation(leader);
            }
            if self.dice.percent(self.mood.turn_at_leader) {
                self.turn([leader, former]);
            }
        }
    }

    fn take_answer(&mut self, from: NodeId, number: usize, result: Result<Reply, CallError>) {
        let redirect = if let Ok(Reply::NotDone(NotDone::Redirect(to))) = result { to } else { None };
        let operation = self.clients.receive(number, result, self.simulation.now());
        let is_write = !operation.request.is_read();

        match operation.outcome {
            Outcome::Ok(_) | Outcome::No(_) => {
                self.last_server = from;
                let other = self.other_than(from);
                if self.dice.percent(self.mood.echo) {
                    self.plan(Span::ZERO, Action::Operation { to: other, is_write: false });
                }
                if number >= self.first_operation && self.dice.percent(self.mood.turn_at_answer) {
                    self.turn([from, other]);
                } else if self.turns_left > Some(0) && number + 1 == self.clients.history.operations.len() {
                    let to = self.any_server();
                    self.plan_operation(to);
                }
                self.begin_turns();
            }
            Outcome::Fail(_) if self.dice.percent(if redirect.is_some() { 85 } else { 50 }) => {
                let to = redirect.filter(|it| it.0 < self.subject.replicas).unwrap_or_else(|| self.other_than(from));
                self.plan(Span::ZERO, Action::Operation { to, is_write });
            }
            Outcome::Fail(_) | Outcome::Info(_) => {}
        }
    }

    fn turn(&mut self, around: [NodeId; 2]) {
        let Some(before @ 1..) = self.turns_left else { return };
        let left = if self.simulation.events() < self.event_budget() { before - 1 } else { 0 };
        self.turns_left = Some(left);

        self.first_operation = self.clients.history.operations.len();
        locked(&self.messages).turn += 1;

        if self.dice.percent(self.mood.rotation) {
            self.plan_move(Action::Rotate(around));
        } else {
            self.plan_move(Action::Move(around));
            self.plan_burst();
        }
        while self.dice.percent(self.mood.further_move) {
            self.plan_move(Action::Move(around));
        }

        let pause = self.dice.share(self.mood.scale, self.mood.pace * 7 / 10, self.mood.pace * 14 / 10);
        if left > 0 { self.plan(pause, Action::Turn(left)) } else { self.plan_ending() }
    }

    fn plan_burst(&mut self) {
        if self.dice.percent(self.mood.operations_at_turn) {
            for _ in 0..self.dice.between(1, self.mood.burst) {
                let to = self.any_server();
                self.plan_operation(to);
            }
        }
    }

    fn plan_ending(&mut self) {
        let Subject { replicas, hop, .. } = *self.subject;
        let mut delay = Span::ZERO;
        for (reads, action) in [(2, Action::Heal), (replicas.min(5), Action::Stop)] {
            delay = delay + self.dice.share(self.mood.scale, 700, 2_000);
            let first = self.any_replica().0;
            for replica in first..first + reads {
                self.plan(delay, Action::Operation { to: NodeId(replica % replicas), is_write: false });
                delay = delay + hop.times(8);
            }
            delay = delay + self.dice.share(self.mood.scale, 100, 600);
            self.plan(delay, action);
        }
    }
}
