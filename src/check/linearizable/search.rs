//! The search for a linearization of one object.
//!
//! This is Wing and Gong's search (1993, "Testing and Verifying Concurrent Objects"): apply an operation that no
//! other must precede, repeat, and backtrack when none is legal. It has Lowe's improvements (2017, "Testing for
//! Linearizability"): visited configurations are cached, and operations are linearized just in time, earliest
//! deadline first. A configuration consists of the pending operation with the earliest deadline, the state, and which
//! concurrent operations are already linearized. The last part needs only a few bits, because an operation holds a
//! slot only while it runs.
//!
//! Five rules prune the search; each preserves at least one linearization, if any exists. "Closed form" means that
//! every operation of the object is a [`Set`](Action::Set), [`Move`](Action::Move) or [`Observe`](Action::Observe).
//! An operation whose resulting state nobody requires can then be followed only by a `Set`, so it can be removed, or
//! inserted directly before any `Set`.
//!
//! 1. *Pure first.* An operation that changes nothing is linearized as soon as it is legal. Moving it there from its
//!    position in any linearization keeps all operations legal.
//! 2. *Twins.* Of two operations with the same effect, such as equal additions, the one with the earlier deadline
//!    goes first, since they could be swapped. Open ones go in invocation order. This applies only if neither waits
//!    for its session's previous operation.
//! 3. *Unneeded* (closed form). An open operation that leads to a state that none requires is dropped permanently.
//!    A bounded `Set` to such a state goes directly before the next `Set`, or at its deadline, or when its own
//!    session's next operation waits for it.
//! 4. *Observed at once* (closed form). An open operation must be followed by one that requires its state. If a `Set`
//!    followed, it might as well never have happened.
//! 5. *Supply* (closed form). A state that a bounded operation still requires is not left permanently: if no
//!    operation that leads back to it remains, the branch is dead.

use std::collections::BTreeMap;

use super::memo::{Bits, Memo};
use super::object::{Action, INITIAL, Object, ObjectEntry, Price};
use super::twins::twin_classes;
use crate::budget::Budget;
use crate::model::Model;
use crate::precedence::predecessors;
use partita_kernel::{Arrange, Time};
use partita_load::History;

/// The result of a search for a linearization.
pub(super) enum SearchResult {
    /// A linearization: indices into the history, and the last state.
    Linearization { order: Vec<usize>, state: u32 },
    /// No linearization exists.
    Nothing,
    /// The budget ran out before the search could decide.
    Unknown,
}

/// Searches for a linearization of `entries`, which are in invocation order, and charges the cost to `budget`.
pub(super) fn search<M: Model>(
    object: &mut Object<'_, M>,
    entries: &[ObjectEntry],
    budget: &mut Budget,
) -> SearchResult {
    let facts = Facts::new(entries, object.states.len());
    let needed: Vec<ObjectEntry> = entries.iter().filter(|entry| facts.keeps(entry)).copied().collect();
    OrderSearch::new(object, &needed, facts).run(budget)
}

/// Counts of the operations that require or produce each state, for the closed-form pruning rules.
pub(super) struct Facts {
    pub(super) closed_form: bool,
    /// Per state, the pending operations that require it (`wanted`), the bounded ones among those (`demand`), and the
    /// pending operations that produce it (`supply`).
    pub(super) wanted: Vec<u32>,
    demand: Vec<u32>,
    supply: Vec<u32>,
    /// Per state: whether some operation requires it.
    needed: Vec<bool>,
}

impl Facts {
    pub(super) fn new(entries: &[ObjectEntry], states: usize) -> Self {
        let closed_form = !entries.iter().any(|entry| matches!(entry.action, Action::Step | Action::Look));
        let mut facts = Self {
            closed_form,
            wanted: vec![0; states],
            demand: vec![0; states],
            supply: vec![0; states],
            needed: Vec::new(),
        };
        let mut open_producers: BTreeMap<u32, Vec<&ObjectEntry>> = BTreeMap::new();
        for entry in entries {
            facts.count(entry, 1);
            if let (true, Some(to)) = (entry.is_open(), entry.action.produced()) {
                open_producers.entry(to).or_default().push(entry);
            }
        }
        // Dropping an open compare-and-set may leave the state that it required unneeded in its turn.
        let mut unneeded: Vec<u32> =
            open_producers.keys().copied().filter(|&state| facts.wanted[state as usize] == 0).collect();
        while let Some(state) = unneeded.pop() {
            for entry in open_producers.remove(&state).unwrap_or_default() {
                facts.count(entry, -1);
                unneeded.extend(entry.action.required().filter(|&from| facts.wanted[from as usize] == 0));
            }
        }
        facts.needed = facts.wanted.iter().map(|&wanted| wanted > 0).collect();
        facts
    }

    pub(super) fn keeps(&self, entry: &ObjectEntry) -> bool {
        !(self.closed_form && entry.is_open() && entry.action.produced().is_some_and(|to| !self.needed[to as usize]))
    }

    /// Adds a pending operation to the counts (1), or removes it (-1).
    pub(super) fn count(&mut self, entry: &ObjectEntry, change: i32) {
        let add = |count: &mut u32| *count = count.wrapping_add_signed(change);
        if let Some(from) = entry.action.required() {
            add(&mut self.wanted[from as usize]);
            if !entry.is_open() {
                add(&mut self.demand[from as usize]);
            }
        }
        if let Some(to) = entry.action.produced() {
            add(&mut self.supply[to as usize]);
        }
    }

    /// Rule 5: whether going from `state` to `next` by `entry` permanently leaves a state that another bounded operation
    /// requires.
    pub(super) fn strands(&self, state: u32, entry: &ObjectEntry, next: u32) -> bool {
        let own = u32::from(!entry.is_open() && entry.action.required() == Some(state));
        next != state && self.supply[state as usize] == 0 && self.demand[state as usize] > own
    }

    fn is_unneeded_set(&self, entry: &ObjectEntry) -> bool {
        self.closed_form && matches!(entry.action, Action::Set(to) if !self.needed[to as usize])
    }
}

/// The position of the search, which backtracking restores.
#[derive(Clone, Copy)]
struct OrderPlace {
    /// The first bounded operation not yet linearized, as an index into `deadlines`.
    frontier: usize,
    state: u32,
    /// Whether an open operation led to the state and nothing has observed it (rule 4).
    unobserved: bool,
    /// How many operations are linearized.
    depth: usize,
}

/// A configuration whose remaining choices are `choices[first_choice..]`, best last.
struct Frame {
    place: OrderPlace,
    first_choice: usize,
}

struct OrderSearch<'s, 'h, M: Model> {
    object: &'s mut Object<'h, M>,
    entries: &'s [ObjectEntry],
    facts: Facts,
    /// The bounded operations by deadline.
    deadlines: Vec<u32>,
    /// For each deadline, the number of operations invoked by then. They form a prefix of `entries`.
    invoked: Vec<u32>,
    slots: Vec<u32>,
    /// For each operation, the one of its session that must go first although their times do not show it: it ends at
    /// the instant of the invocation, or comes earlier in a drain.
    predecessor: Vec<Option<u32>>,
    /// For each operation, whether it is the predecessor of another.
    precedes: Vec<bool>,
    /// The class of each operation. Twins have the same one.
    classes: Vec<usize>,
    /// For an open operation, the previous open one of its class.
    twin: Vec<Option<u32>>,
    /// For each class, the earliest deadline among the choices that are being gathered.
    earliest_of_class: Vec<Option<Time>>,
    /// The operations not linearized, doubly linked (Knuth's dancing links); the last index is the ring's head.
    next: Vec<u32>,
    previous: Vec<u32>,
    taken: Vec<bool>,
    bits: Bits,
    place: OrderPlace,
    order: Vec<u32>,
    choices: Vec<u32>,
    frames: Vec<Frame>,
    /// The number of operations examined since the budget was last charged.
    steps: u64,
}

/// The number of choices that take as much memory as an entry.
const CHOICES_PER_ENTRY: u64 = 10;

fn small(index: usize) -> u32 {
    u32::try_from(index).expect("a history has less than 2^32 operations")
}

/// Makes each dequeue of a drain the predecessor of the next.
fn follow_series(history: &History, entries: &[ObjectEntry], predecessor: &mut [Option<u32>]) {
    let mut latest: BTreeMap<u64, usize> = BTreeMap::new();
    for (e, entry) in entries.iter().enumerate() {
        let operation = &history.operations[entry.operation];
        if !entry.is_open() && operation.is_in_series_with(operation) {
            let before = latest.insert(entry.session, e);
            let before = before.filter(|&e| operation.is_in_series_with(&history.operations[entries[e].operation]));
            predecessor[e] = before.map(small).or(predecessor[e]);
        }
    }
}

impl<'s, 'h, M: Model> OrderSearch<'s, 'h, M> {
    fn new(object: &'s mut Object<'h, M>, entries: &'s [ObjectEntry], facts: Facts) -> Self {
        let length = small(entries.len());
        let mut deadlines: Vec<u32> = (0..length).filter(|&e| !entries[e as usize].is_open()).collect();
        deadlines.arrange_by_key(|&e| entries[e as usize].deadline());
        let by_call = |time: Time| small(entries.partition_point(|entry| entry.call <= time));
        let invoked = deadlines.iter().map(|&e| by_call(entries[e as usize].deadline())).collect();
        let (slots, width) = assign_slots(entries, &deadlines);
        let mut predecessor = predecessors(entries.iter().map(ObjectEntry::times));
        follow_series(object.history, entries, &mut predecessor);

        let classes = twin_classes(object.history, entries);
        let mut last_open = BTreeMap::new();
        let mut twin = Vec::new();
        for (e, entry) in (0..length).zip(entries) {
            twin.push(if entry.is_open() { last_open.insert(classes[e as usize], e) } else { None });
        }

        let mut precedes = vec![false; entries.len()];
        for &before in predecessor.iter().flatten() {
            precedes[before as usize] = true;
        }
        Self {
            object,
            entries,
            facts,
            deadlines,
            invoked,
            slots,
            predecessor,
            precedes,
            classes,
            twin,
            earliest_of_class: vec![None; entries.len()],
            next: (1..=length).chain([0]).collect(),
            previous: [length].into_iter().chain(0..length).collect(),
            taken: vec![false; entries.len()],
            bits: Bits::new(width),
            place: OrderPlace { frontier: 0, state: INITIAL, unobserved: false, depth: 0 },
            order: Vec::new(),
            choices: Vec::new(),
            frames: Vec::new(),
            steps: 0,
        }
    }

    fn run(mut self, budget: &mut Budget) -> SearchResult {
        let mut memo = Memo::new(self.bits.words());
        self.settle();
        loop {
            if self.place.frontier == self.deadlines.len() {
                let order = self.order.iter().map(|&e| self.entries[e as usize].operation).collect();
                return SearchResult::Linearization { order, state: self.place.state };
            }
            self.frames.push(Frame { place: self.place, first_choice: self.choices.len() });
            if memo.insert(self.configuration(), &self.bits) {
                budget.entries = budget.entries.saturating_sub(self.bits.words() as u64);
                self.gather(budget);
                self.pay(budget);
                if budget.is_spent() {
                    return SearchResult::Unknown;
                }
            }
            let Some(choice) = self.next_choice() else { return SearchResult::Nothing };
            self.apply(choice);
            self.settle();
            self.pay(budget);
            if budget.is_spent() {
                return SearchResult::Unknown;
            }
        }
    }

    /// Charges the accumulated costs to the budget.
    fn pay(&mut self, budget: &mut Budget) {
        let Price { steps, entries } = self.object.states.take_unpaid();
        budget.steps = budget.steps.saturating_sub(steps + std::mem::take(&mut self.steps));
        budget.entries = budget.entries.saturating_sub(entries);
    }

    /// Encodes the configuration, except for its bit set, as one number.
    fn configuration(&self) -> u64 {
        let OrderPlace { frontier, state, unobserved, .. } = self.place;
        (frontier as u64) << 32 | u64::from(state) << 1 | u64::from(unobserved)
    }

    /// Goes back to the latest configuration with a choice left.
    fn next_choice(&mut self) -> Option<u32> {
        while let Some(&Frame { place, first_choice }) = self.frames.last() {
            self.restore(place);
            if self.choices.len() > first_choice {
                return self.choices.pop();
            }
            self.frames.pop();
        }
        None
    }

    /// Whether the operation's predecessor in its session, if any, is linearized.
    fn is_free(&self, e: u32) -> bool {
        self.predecessor[e as usize].is_none_or(|before| self.taken[before as usize])
    }

    /// Returns the next operation that real-time order allows: it was invoked by the frontier's deadline, and its
    /// predecessor is linearized. `after` is the previous result, or `None` to start.
    fn candidate(&mut self, after: Option<u32>) -> Option<u32> {
        let mut e = self.next[after.map_or(self.entries.len(), |e| e as usize)];
        let end = self.invoked.get(self.place.frontier).copied()?;
        while e < end {
            self.steps += 1;
            if self.is_free(e) {
                return Some(e);
            }
            e = self.next[e as usize];
        }
        None
    }

    /// Applies rule 1 repeatedly and advances the frontier.
    fn settle(&mut self) {
        loop {
            let before = self.order.len();
            let mut at = None;
            while let Some(e) = self.candidate(at) {
                let entry = self.entries[e as usize];
                if entry.action.is_pure() && self.object.step(self.place.state, &entry).is_some() {
                    self.take(e);
                    self.place.unobserved = false;
                }
                at = Some(e);
            }
            while let Some(&e) = self.deadlines.get(self.place.frontier).filter(|&&e| self.taken[e as usize]) {
                self.bits.flip(self.slots[e as usize]);
                self.place.frontier += 1;
            }
            if self.order.len() == before {
                return;
            }
        }
    }

    /// Pushes the choices of this configuration, the earliest deadline last. Stops early if the budget runs out.
    fn gather(&mut self, budget: &mut Budget) {
        let first = self.choices.len();
        let mut at = None;
        while let Some(e) = self.candidate(at) {
            let Price { steps, entries } = self.object.states.unpaid();
            if steps >= budget.steps || entries >= budget.entries {
                return;
            }
            at = Some(e);
            if self.is_worth_trying(e) {
                self.choices.push(e);
            }
        }

        let mut kept = self.choices.split_off(first);
        kept.arrange_by_key(|&e| (self.entries[e as usize].deadline(), e));
        self.remove_later_twins(&mut kept);
        self.choices.extend(kept.iter().rev());
        budget.entries = budget.entries.saturating_sub(kept.len() as u64 / CHOICES_PER_ENTRY);
    }

    /// Applies rule 2 to choices that are sorted by deadline.
    fn remove_later_twins(&mut self, choices: &mut Vec<u32>) {
        choices.retain(|&e| {
            let class = self.classes[e as usize];
            match self.earliest_of_class[class] {
                Some(deadline) => !self.can_follow_twin(e, deadline),
                None => {
                    self.earliest_of_class[class] = self.entries[e as usize].end;
                    true
                }
            }
        });

        for &e in &*choices {
            self.earliest_of_class[self.classes[e as usize]] = None;
        }
    }

    /// Whether everything that must follow an operation must also follow a twin whose deadline is no later.
    fn can_follow_twin(&self, e: u32, deadline_of_twin: Time) -> bool {
        if !self.precedes[e as usize] {
            return true;
        }

        // The session's next operation begins at this one's deadline. Only the next dequeue of a drain begins earlier.
        let entry = &self.entries[e as usize];
        let operation = &self.object.history.operations[entry.operation];
        deadline_of_twin < entry.deadline() && !operation.is_in_series_with(operation)
    }

    fn is_worth_trying(&mut self, e: u32) -> bool {
        let entry = self.entries[e as usize];
        let Some(next) = self.object.step(self.place.state, &entry) else { return false };
        if self.twin[e as usize].is_some_and(|twin| !self.taken[twin as usize] && self.is_free(twin)) {
            return false;
        }
        if !self.facts.closed_form {
            return true;
        }
        let is_useless = entry.is_open() && self.facts.wanted[next as usize] == 0;
        let is_vain = self.place.unobserved && matches!(entry.action, Action::Set(_));
        let is_due = self.deadlines[self.place.frontier] == e || self.precedes[e as usize];
        let is_early = self.facts.is_unneeded_set(&entry) && !is_due;
        !(is_useless || is_vain || is_early || self.facts.strands(self.place.state, &entry, next))
    }

    /// Linearizes a choice. If it is a `Set`, first linearizes all unneeded `Set`s (rule 3).
    fn apply(&mut self, choice: u32) {
        let entry = self.entries[choice as usize];
        if matches!(entry.action, Action::Set(_)) {
            let mut at = None;
            while let Some(e) = self.candidate(at) {
                if e != choice && self.facts.is_unneeded_set(&self.entries[e as usize]) {
                    self.take(e);
                }
                at = Some(e);
            }
        }
        let next = self.object.step(self.place.state, &entry);
        self.take(choice);
        self.place.state = next.expect("only legal operations are choices");
        self.place.unobserved = self.facts.closed_form && entry.is_open();
    }

    fn take(&mut self, e: u32) {
        let (before, after) = (self.previous[e as usize], self.next[e as usize]);
        self.next[before as usize] = after;
        self.previous[after as usize] = before;
        self.taken[e as usize] = true;
        self.bits.flip(self.slots[e as usize]);
        self.facts.count(&self.entries[e as usize], -1);
        self.order.push(e);
        self.place.depth += 1;
    }

    fn restore(&mut self, place: OrderPlace) {
        for index in place.frontier..self.place.frontier {
            self.bits.flip(self.slots[self.deadlines[index] as usize]);
        }
        while self.order.len() > place.depth {
            let e = self.order.pop().expect("longer than the depth");
            let (before, after) = (self.previous[e as usize], self.next[e as usize]);
            self.next[before as usize] = e;
            self.previous[after as usize] = e;
            self.taken[e as usize] = false;
            self.bits.flip(self.slots[e as usize]);
            self.facts.count(&self.entries[e as usize], 1);
        }
        self.place = place;
    }
}

/// Assigns each operation a slot in the bit set, and returns the slots and their number. The slot of a bounded
/// operation is reused after its deadline.
fn assign_slots(entries: &[ObjectEntry], deadlines: &[u32]) -> (Vec<u32>, usize) {
    let (mut slots, mut free, mut width) = (Vec::with_capacity(entries.len()), Vec::new(), 0);
    let mut ended = deadlines.iter().peekable();
    for entry in entries {
        while let Some(&e) = ended.next_if(|&&e| entries[e as usize].deadline() < entry.call) {
            free.push(slots[e as usize]);
        }
        slots.push(free.pop().unwrap_or_else(|| {
            width += 1;
            width - 1
        }));
    }
    (slots, width as usize)
}
