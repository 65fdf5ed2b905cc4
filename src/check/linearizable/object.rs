//! One object's operations, prepared for the search: states are interned as small integers.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::model::{Model, StateEffect};
use partita_kernel::Time;
use partita_load::{History, Operation, Outcome};

/// An operation's effect on the interned state of its object. Like [`StateEffect`], but without the operations that
/// neither change nor observe it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Action {
    Set(u32),
    Move {
        from: u32,
        to: u32,
    },
    Observe(u32),
    Never,
    /// An effect that only [`Model::step`] can compute, and that may change the state.
    Step,
    /// An operation that changes nothing, and whose legality only [`Model::step`] can decide.
    Look,
}

impl Action {
    /// Returns the only state in which the action is legal, if there is exactly one.
    pub(super) const fn required(self) -> Option<u32> {
        match self {
            Self::Move { from, .. } => Some(from),
            Self::Observe(state) => Some(state),
            _ => None,
        }
    }

    /// Returns the state that the action always leads to, if it changes the state.
    pub(super) const fn produced(self) -> Option<u32> {
        match self {
            Self::Set(to) | Self::Move { to, .. } => Some(to),
            _ => None,
        }
    }

    /// Whether the action changes nothing, so that it can be linearized as soon as it is legal.
    pub(super) const fn is_pure(self) -> bool {
        matches!(self, Self::Observe(_) | Self::Look)
    }
}

/// An operation in the search. A *bounded* one was answered and must take effect; an *open* one may or may not.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct ObjectEntry {
    /// Its index in the history.
    pub(super) operation: usize,
    pub(super) session: u64,
    pub(super) action: Action,
    /// The earliest time at which the operation can take effect.
    pub(super) call: Time,
    /// The latest time at which the operation can take effect; `None` if it is open.
    pub(super) end: Option<Time>,
}

impl ObjectEntry {
    pub(super) const fn is_open(&self) -> bool {
        self.end.is_none()
    }

    /// Returns the session, the invocation time and the completion time.
    pub(super) const fn times(&self) -> (u64, Time, Option<Time>) {
        (self.session, self.call, self.end)
    }

    /// Returns the time by which the operation must have taken effect, or `Time::MAX` if it is open.
    pub(super) fn deadline(&self) -> Time {
        self.end.unwrap_or(Time::MAX)
    }
}

/// The interned states of a search, numbered in order of discovery. The initial state is [`INITIAL`].
#[derive(Clone, Debug)]
pub(super) struct States<S> {
    numbers: BTreeMap<Rc<S>, u32>,
    states: Vec<Rc<S>>,
    /// The costs not yet charged to the search's budget.
    unpaid: Price,
}

/// A cost in the units of a [`Budget`](super::Budget).
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(super) struct Price {
    pub(super) steps: u64,
    pub(super) entries: u64,
}

/// The fixed cost of a new state, in budget entries.
const ENTRIES_PER_STATE: u64 = 2;

/// The number of words of a state that cost one budget entry of 40 bytes.
const SIZE_PER_ENTRY: u64 = 5;

/// The number of the initial state.
pub(super) const INITIAL: u32 = 0;

impl<S: Clone + Ord> States<S> {
    fn new(initial: S) -> Self {
        let mut states = Self { numbers: BTreeMap::new(), states: Vec::new(), unpaid: Price::default() };
        states.number(initial, 0);
        states
    }

    /// Interns a state of the given size and returns its number.
    fn number(&mut self, state: S, size: u64) -> u32 {
        if let Some(&number) = self.numbers.get(&state) {
            return number;
        }
        let number = u32::try_from(self.states.len()).expect("each state costs a step, and the budget ends first");
        let state = Rc::new(state);
        self.numbers.insert(Rc::clone(&state), number);
        self.states.push(state);
        self.unpaid.entries += ENTRIES_PER_STATE + size / SIZE_PER_ENTRY;
        number
    }

    pub(super) fn get(&self, number: u32) -> &S {
        &self.states[number as usize]
    }

    /// Returns the costs since the last call of [`States::take_unpaid`].
    pub(super) const fn unpaid(&self) -> Price {
        self.unpaid
    }

    pub(super) fn take_unpaid(&mut self) -> Price {
        std::mem::take(&mut self.unpaid)
    }

    pub(super) fn len(&self) -> usize {
        self.states.len()
    }
}

/// One object: its specification, its operations and the states it can be in.
pub(super) struct Object<'a, M: Model> {
    pub(super) model: &'a M,
    pub(super) history: &'a History,
    /// The history indices of the object's operations, in invocation order.
    pub(super) operations: &'a [usize],
    pub(super) states: States<M::State>,
    /// The operations that the search must consider, in invocation order.
    pub(super) entries: Vec<ObjectEntry>,
}

impl<'a, M: Model> Object<'a, M> {
    /// Prepares the object from the indices of its operations, in invocation order. Failed operations, and open ones
    /// without an effect, get no entry.
    pub(super) fn new(model: &'a M, history: &'a History, operations: &'a [usize]) -> Self {
        let states = States::new(model.initial());
        let mut object = Self { model, history, operations, states, entries: Vec::new() };
        for &index in operations {
            let operation = &history.operations[index];
            if let Some(action) = object.action(operation) {
                object.entries.push(ObjectEntry {
                    operation: index,
                    session: operation.session,
                    action,
                    call: operation.invoked,
                    end: operation.outcome.is_answered().then_some(operation.completed.max(operation.invoked)),
                });
            }
        }
        // These states are free: their number is bounded by the history, and they exist before any search.
        object.states.take_unpaid();
        object
    }

    fn action(&mut self, operation: &Operation) -> Option<Action> {
        let answer = match &operation.outcome {
            Outcome::Fail(_) => return None,
            Outcome::Info(_) => None,
            answer => Some(answer),
        };
        let is_pure = operation.request.is_read() || matches!(answer, Some(Outcome::No(_)));
        match self.model.effect(&operation.request, answer) {
            StateEffect::Set(to) => Some(Action::Set(self.number(to))),
            StateEffect::Move { from, to } => Some(Action::Move { from: self.number(from), to: self.number(to) }),
            StateEffect::Observe(state) => Some(Action::Observe(self.number(state))),
            StateEffect::Nothing => None,
            StateEffect::Never => Some(Action::Never),
            StateEffect::Other if is_pure && answer.is_none() => None,
            StateEffect::Other => Some(if is_pure { Action::Look } else { Action::Step }),
        }
    }

    /// The state after `entry` takes effect in `state`, if it can.
    pub(super) fn step(&mut self, state: u32, entry: &ObjectEntry) -> Option<u32> {
        match entry.action {
            Action::Set(to) => Some(to),
            Action::Move { from, to } => (from == state).then_some(to),
            Action::Observe(found) => (found == state).then_some(state),
            Action::Never => None,
            Action::Step | Action::Look => {
                let operation = &self.history.operations[entry.operation];
                let answer = (!entry.is_open()).then_some(&operation.outcome);
                let state = Rc::clone(&self.states.states[state as usize]);
                self.states.unpaid.steps += self.model.size(&state);
                let next = self.model.step(&state, &operation.request, answer)?;
                Some(self.number(next))
            }
        }
    }

    /// Interns a state and returns its number.
    pub(super) fn number(&mut self, state: M::State) -> u32 {
        let size = self.model.size(&state);
        self.states.number(state, size)
    }
}
