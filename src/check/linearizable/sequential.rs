//! Sequential consistency (Lamport 1979, "How to Make a Multiprocessor Computer That Correctly Executes Multiprocess
//! Programs"): can all operations be put into one order that keeps each session's own and explains every answer?
//!
//! Sequential consistency is not local: objects that satisfy it individually may violate it together. This search therefore
//! covers all objects at once. It is the linearization search without deadlines: the candidates are each session's next
//! operation and the open operations. That search's first rule applies here too, as do its rules for closed-form operations
//! that do not involve deadlines.
//!
//! The problem is NP-complete, hence the budget.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use super::object::{Action, INITIAL, Object, ObjectEntry, Price};
use super::search::Facts;
use crate::budget::Budget;
use crate::finding::{Text, text};
use crate::model::Model;
use crate::precedence::objects_by;
use crate::sentence::clause;
use partita_host::Request;
use partita_kernel::{Arrange, Gather};
use partita_load::{History, Operation, Outcome};

/// The maximum number of a core's operations that an explanation lists.
const TOLD: usize = 8;

/// The number of untried choices that count as one entry.
const CHOICES_PER_ENTRY: u64 = 4;

/// The answer of [`sequential`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Sequential {
    /// A valid order exists, given as indices into the history.
    Consistent(Vec<usize>),
    /// No valid order exists.
    Refuted {
        /// A small set of operations, in invocation order, that has no valid order by itself.
        core: Vec<usize>,
        /// The core in a sentence.
        explanation: Text,
    },
    /// The checker could not decide.
    Unknown {
        /// The reason why the checker could not decide.
        why: String,
    },
}

/// Judges all objects of the history together. Explaining a refutation may spend the budget once more.
pub fn sequential<M: Model>(model: &M, history: &History, budget: Budget) -> Sequential
where
    M::State: Display,
{
    let is_foreign = |request: &Request| !model.supports(request) || model.object(request).is_none();
    let happened = |operation: &&Operation| !matches!(operation.outcome, Outcome::Fail(_));
    let mut operations = history.operations.iter().filter(happened);
    if let Some(operation) = operations.find(|operation| is_foreign(&operation.request)) {
        let why = format!("{} ({}) is not an operation of the model", history.id(operation), operation.request);
        return Sequential::Unknown { why };
    }
    let operations: Vec<Vec<usize>> = objects_by(history, |request| model.object(request)).into_values().collect();
    let mut objects: Vec<Object<'_, M>> =
        operations.iter().map(|operations| Object::new(model, history, operations)).collect();
    let mut nodes: Vec<KeyedEntry> = Vec::new();
    for (object, entries) in objects.iter().map(|object| &object.entries).enumerate() {
        nodes.extend(entries.iter().map(|&entry| KeyedEntry { object, entry }));
    }
    nodes.arrange_by_key(|node| {
        let operation = &history.operations[node.entry.operation];
        (operation.invoked, operation.number, node.entry.operation)
    });
    match search(&mut objects, &nodes, &mut { budget }) {
        Some(Some(order)) => Sequential::Consistent(order),
        Some(None) => refuted(&mut objects, nodes, budget),
        None => Sequential::Unknown { why: "the budget was spent".to_owned() },
    }
}

/// An operation, and the object that it is about.
#[derive(Clone, Copy)]
struct KeyedEntry {
    object: usize,
    entry: ObjectEntry,
}

/// Searches for a valid order. Returns `None` if the budget ran out, and `Some(None)` if no order exists.
fn search<M: Model>(
    objects: &mut [Object<'_, M>],
    nodes: &[KeyedEntry],
    budget: &mut Budget,
) -> Option<Option<Vec<usize>>> {
    SequentialSearch::new(objects, nodes).run(budget)
}

struct SequentialSearch<'s, 'h, M: Model> {
    objects: &'s mut [Object<'h, M>],
    facts: Vec<Facts>,
    sessions: Vec<SessionProgress>,
    open: Vec<OpenEntry>,
    /// The state of each object.
    states: Vec<u32>,
    done: Vec<CompletedEntry>,
    /// The untried choices, each with the search depth at which it applies.
    choices: Vec<(usize, SequentialChoice)>,
    seen: BTreeSet<Vec<u32>>,
    /// Costs not yet charged to the budget: operations examined and states added.
    unpaid: Price,
}

/// The bounded operations of one session, and how many of them are done.
struct SessionProgress {
    nodes: Vec<KeyedEntry>,
    done: usize,
}

/// An open operation: it comes after the first `after` operations of its session.
struct OpenEntry {
    node: KeyedEntry,
    session: Option<usize>,
    after: usize,
    is_done: bool,
}

#[derive(Clone, Copy)]
enum SequentialChoice {
    /// The next operation of this session.
    Next(usize),
    /// This open operation.
    Open(usize),
}

struct CompletedEntry {
    choice: SequentialChoice,
    node: KeyedEntry,
    /// The state of the object before the operation.
    before: u32,
}

impl<'s, 'h, M: Model> SequentialSearch<'s, 'h, M> {
    fn new(objects: &'s mut [Object<'h, M>], nodes: &[KeyedEntry]) -> Self {
        let mut entries: Vec<Vec<ObjectEntry>> = vec![Vec::new(); objects.len()];
        nodes.iter().for_each(|node| entries[node.object].push(node.entry));
        let facts = objects.iter().zip(&entries).map(|(object, entries)| Facts::new(entries, object.states.len()));
        let facts: Vec<Facts> = facts.collect();
        let mut numbers: BTreeMap<u64, usize> = BTreeMap::new();
        let (mut sessions, mut open): (Vec<SessionProgress>, Vec<OpenEntry>) = (Vec::new(), Vec::new());
        for &node in nodes {
            let session = numbers.get(&node.entry.session).copied();
            if node.entry.is_open() {
                if facts[node.object].keeps(&node.entry) {
                    let after = session.map_or(0, |session| sessions[session].nodes.len());
                    open.push(OpenEntry { node, session, after, is_done: false });
                }
                continue;
            }
            let session = session.unwrap_or_else(|| {
                numbers.insert(node.entry.session, sessions.len());
                sessions.push(SessionProgress { nodes: Vec::new(), done: 0 });
                sessions.len() - 1
            });
            sessions[session].nodes.push(node);
        }
        let states = vec![INITIAL; objects.len()];
        let (done, choices, seen) = (Vec::new(), Vec::new(), BTreeSet::new());
        Self { objects, facts, sessions, open, states, done, choices, seen, unpaid: Price::default() }
    }

    fn run(mut self, budget: &mut Budget) -> Option<Option<Vec<usize>>> {
        loop {
            self.settle();
            if self.sessions.iter().all(|session| session.done == session.nodes.len()) {
                return Some(Some(self.done.iter().map(|done| done.node.entry.operation).collect()));
            }
            let configuration = self.configuration();
            let words = configuration.len() as u64;
            if self.seen.insert(configuration) {
                budget.entries = budget.entries.saturating_sub(words.div_ceil(2));
                self.gather(budget);
            }
            self.pay(budget);
            if budget.is_spent() {
                return None;
            }
            let Some((depth, choice)) = self.choices.pop() else { return Some(None) };
            while self.done.len() > depth {
                self.take_back();
            }
            self.take(choice);
        }
    }

    /// Charges the accumulated costs to the budget.
    fn pay(&mut self, budget: &mut Budget) {
        let Price { steps, entries } = std::mem::take(&mut self.unpaid);
        budget.steps = budget.steps.saturating_sub(steps);
        budget.entries = budget.entries.saturating_sub(entries);
    }

    /// Returns the object's state after the operation, or `None` if the operation is not legal now.
    fn step(&mut self, node: &KeyedEntry) -> Option<u32> {
        let object = &mut self.objects[node.object];
        let next = object.step(self.states[node.object], &node.entry);
        let Price { steps, entries } = object.states.take_unpaid();
        self.unpaid.steps += steps;
        self.unpaid.entries += entries;
        next
    }

    /// The operation of a choice, if it may come next.
    fn node(&mut self, choice: SequentialChoice) -> Option<KeyedEntry> {
        self.unpaid.steps += 1;
        match choice {
            SequentialChoice::Next(session) => {
                let session = &self.sessions[session];
                session.nodes.get(session.done).copied()
            }
            SequentialChoice::Open(place) => {
                let open = &self.open[place];
                let done = open.session.map_or(0, |session| self.sessions[session].done);
                (!open.is_done && done >= open.after).then_some(open.node)
            }
        }
    }

    /// Applies each operation that changes no state as soon as it is legal.
    fn settle(&mut self) {
        let mut waiting = 0;
        let mut session = 0;
        while !self.sessions.is_empty() && waiting < self.sessions.len() {
            let choice = SequentialChoice::Next(session);
            let node = self.node(choice).filter(|node| node.entry.action.is_pure());
            if node.is_some_and(|node| self.step(&node).is_some()) {
                self.take(choice);
                waiting = 0;
            } else {
                waiting += 1;
                session = (session + 1) % self.sessions.len();
            }
        }
    }

    /// Encodes the search state: each session's progress, the objects' states, and which open operations are done.
    fn configuration(&self) -> Vec<u32> {
        let small = |number: usize| u32::try_from(number).expect("a history has less than 2^32 operations");
        let mut configuration: Vec<u32> = self.sessions.iter().map(|session| small(session.done)).collect();
        configuration.extend(&self.states);
        let bit = |(place, open): (usize, &OpenEntry)| u32::from(open.is_done) << place;
        configuration.extend(self.open.chunks(32).map(|chunk| chunk.iter().enumerate().map(bit).sum::<u32>()));
        configuration
    }

    /// Pushes the choices of this configuration so that the earliest invocation is tried first. Stops early if the budget runs
    /// out.
    fn gather(&mut self, budget: &mut Budget) {
        let next = (0..self.sessions.len()).map(SequentialChoice::Next);
        let all: Vec<SequentialChoice> = next.chain((0..self.open.len()).map(SequentialChoice::Open)).collect();
        let mut found: Vec<(KeyedEntry, SequentialChoice)> = Vec::new();
        for choice in all {
            self.pay(budget);
            if budget.is_spent() {
                return;
            }
            let node = self.node(choice);
            found.extend(node.filter(|node| self.is_worth_trying(node)).map(|node| (node, choice)));
        }
        found.arrange_by_key(|(node, _)| std::cmp::Reverse((node.entry.call, node.entry.operation)));
        let depth = self.done.len();
        budget.entries = budget.entries.saturating_sub(found.len() as u64 / CHOICES_PER_ENTRY);
        self.choices.extend(found.into_iter().map(|(_, choice)| (depth, choice)));
    }

    fn is_worth_trying(&mut self, node: &KeyedEntry) -> bool {
        let state = self.states[node.object];
        let Some(next) = self.step(node) else { return false };
        let facts = &self.facts[node.object];
        let is_useless = || node.entry.is_open() && facts.wanted[next as usize] == 0;
        !(facts.closed_form && (is_useless() || facts.strands(state, &node.entry, next)))
    }

    fn take(&mut self, choice: SequentialChoice) {
        let node = self.node(choice).expect("only what may come next is a choice");
        match choice {
            SequentialChoice::Next(session) => self.sessions[session].done += 1,
            SequentialChoice::Open(place) => self.open[place].is_done = true,
        }
        let before = self.states[node.object];
        let next = self.step(&node);
        self.states[node.object] = next.expect("only legal operations are choices");
        self.facts[node.object].count(&node.entry, -1);
        self.done.push(CompletedEntry { choice, node, before });
    }

    fn take_back(&mut self) {
        let CompletedEntry { choice, node, before } = self.done.pop().expect("deeper than where the choice was");
        match choice {
            SequentialChoice::Next(session) => self.sessions[session].done -= 1,
            SequentialChoice::Open(place) => self.open[place].is_done = false,
        }
        self.states[node.object] = before;
        self.facts[node.object].count(&node.entry, 1);
    }
}

/// Shrinks the core by removing operations as long as the rest has no valid order, as for linearizability.
fn refuted<M: Model>(objects: &mut [Object<'_, M>], mut core: Vec<KeyedEntry>, mut budget: Budget) -> Sequential
where
    M::State: Display,
{
    let mut size = core.len().div_ceil(2);
    while size > 0 && !budget.is_spent() {
        let mut start = 0;
        while start < core.len() && !budget.is_spent() {
            let rest = without(&core, start, size);
            if rest.len() < core.len() && search(objects, &rest, &mut budget) == Some(None) {
                core = rest;
            } else {
                start += size;
            }
        }
        size /= 2;
    }
    let mut operations: Vec<usize> = core.iter().map(|node| node.entry.operation).collect();
    operations.sort_unstable();
    let history = objects[core[0].object].history;
    let told: Vec<Text> = operations.iter().map(|&operation| clause(history, operation)).collect();
    let explanation = match told.as_slice() {
        [only] => text!("{}: nothing explains this answer.", only),
        _ => text!(
            "No order that respects session order explains {}: {}.",
            Text::count(told.len(), "operation"),
            Text::list(&told, TOLD)
        ),
    };
    Sequential::Refuted { core: operations, explanation }
}

/// Returns `nodes` without up to `size` nodes from `start` on, and without the nodes that require a state that a removed one
/// produces. Any valid order of all nodes thus stays valid for the rest.
fn without(nodes: &[KeyedEntry], start: usize, size: usize) -> Vec<KeyedEntry> {
    let only_model_knows = |node: &&KeyedEntry| matches!(node.entry.action, Action::Step | Action::Look);
    let stepped: BTreeSet<usize> = nodes.iter().filter(only_model_knows).map(|node| node.object).gather();
    let mut lost: BTreeSet<(usize, u32)> = BTreeSet::new();
    let mut removed = vec![false; nodes.len()];
    let mut queue: Vec<usize> = (start..nodes.len().min(start + size)).collect();
    while !queue.is_empty() {
        for index in queue.drain(..) {
            let KeyedEntry { object, entry } = nodes[index];
            removed[index] = entry.action.is_pure() || !stepped.contains(&object);
            lost.extend(entry.action.produced().filter(|_| removed[index]).map(|state| (object, state)));
        }
        let requires_lost = |index: &usize| {
            let KeyedEntry { object, entry } = nodes[*index];
            !removed[*index] && entry.action.required().is_some_and(|state| lost.contains(&(object, state)))
        };
        queue = (0..nodes.len()).filter(requires_lost).collect();
    }
    nodes.iter().zip(removed).filter(|(_, removed)| !removed).map(|(node, _)| *node).collect()
}
