//! The exact search for an execution of an isolation level that explains all reads.
//!
//! Under snapshot isolation (Berenson et al. 1995; generalized as by Elnikety et al. 2005, a snapshot may be old) a transaction
//! reads what was committed when it began, and no two that write one object overlap. In a serial execution it begins and commits
//! at once.
//!
//! The constraints that every execution must satisfy form an acyclic graph ([`Polygraph`]), and any topological order
//! of it is a candidate. The candidate is replayed event by event until two chains of versions overlap or a read gets
//! the wrong value. The solver ([`Choices`]) then picks a way to avoid that conflict, the order changes locally, and
//! the replay resumes. An order that replays to its end is an execution; if the choices run out, there is none. Only
//! conflicts that actually arise are decided, so a history with little concurrency is cheap.

use std::collections::BTreeMap;

use super::acyclic::NONE;
use super::choices::{Choices, Edge, Literal, NO_EDGE};
use super::history::{Fate, Transaction, TransactionHistory};
use super::level::Order;
use super::objects::ReadResult;
use super::plan::{Access, Left, Plans};
use super::polygraph::{Chain, EventCheck, Polygraph, Tasks};
use crate::Budget;
use partita_kernel::Time;

/// The kind of execution to search for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Execution {
    /// One transaction after the other.
    Serial,
    /// Snapshot isolation.
    Snapshots,
}

impl Execution {
    /// Both kinds, the stronger first.
    pub(super) const ALL: [Self; 2] = [Self::Serial, Self::Snapshots];

    /// The event with which a transaction begins.
    pub(super) const fn begin(self, transaction: u32) -> u32 {
        if matches!(self, Self::Serial) { transaction } else { 2 * transaction }
    }

    /// The event with which it commits.
    pub(super) const fn commit(self, transaction: u32) -> u32 {
        if matches!(self, Self::Serial) { transaction } else { 2 * transaction + 1 }
    }
}

/// Whether there is an execution in the given order; `None` if the budget was spent before that was certain.
pub(super) fn search(
    history: &TransactionHistory,
    plans: &Plans<'_>,
    execution: Execution,
    order: Order,
    budget: &mut Budget,
) -> Option<bool> {
    if budget.is_spent() {
        return None;
    }
    match Polygraph::new(history, plans, execution, order) {
        Some(polygraph) => {
            let times = if order == Order::Realtime { times(history, plans) } else { Vec::new() };
            ExecutionSearch::new(plans, execution, times, polygraph).run(budget)
        }
        None => Some(false),
    }
}

/// Returns each transaction's invocation time, and the time by which it certainly took effect.
fn times(history: &TransactionHistory, plans: &Plans<'_>) -> Vec<(Time, Time)> {
    let transactions = plans.transactions.iter().map(|&index| &history.transactions()[index]);
    let end = |transaction: &Transaction| match transaction.fate {
        Fate::Committed => transaction.completed,
        _ => Time::MAX,
    };
    transactions.map(|transaction| (transaction.invoked, end(transaction))).collect()
}

/// A yes-or-no choice of the solver.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Question {
    /// Which of two chains comes first.
    Chains(usize, usize),
    /// Which of two writers of one object comes first.
    Writers(u32, u32),
    /// Whether a reader, the first event, sees the commit of a writer, the second.
    Sees(u32, u32),
}

/// The reason why the current order is not an execution.
enum Objection {
    /// A choice is still open, and this is its likelier side.
    Open(Literal),
    /// One of these literals must be true, and none is.
    Wrong(Vec<Literal>),
}

struct ExecutionSearch<'p, 'h> {
    plans: &'p Plans<'h>,
    execution: Execution,
    /// The intervals of the transactions; empty unless real time must be respected.
    times: Vec<(Time, Time)>,
    chains: Vec<Chain>,
    tasks: Tasks,
    choices: Choices,
    questions: BTreeMap<Question, Literal>,
    /// The next position of the order to replay.
    next: u32,
    /// The replayed steps with their positions, so that they can be undone.
    done: Vec<(u32, EventCheck)>,
    /// The latest chain of each object, and the one before each chain.
    latest: Vec<Option<usize>>,
    before: Vec<Option<usize>>,
    /// The writes replayed so far, for each object that has ambiguous reads.
    left: Vec<Vec<usize>>,
}

impl<'p, 'h> ExecutionSearch<'p, 'h> {
    fn new(plans: &'p Plans<'h>, execution: Execution, times: Vec<(Time, Time)>, polygraph: Polygraph) -> Self {
        let Polygraph { graph, chains, tasks } = polygraph;
        Self {
            plans,
            execution,
            times,
            latest: vec![None; plans.objects.len()],
            before: vec![None; chains.len()],
            left: vec![Vec::new(); plans.objects.len()],
            chains,
            tasks,
            choices: Choices::new(graph),
            questions: BTreeMap::new(),
            next: 0,
            done: Vec::new(),
        }
    }

    fn run(mut self, budget: &mut Budget) -> Option<bool> {
        loop {
            if !self.choices.settle(budget)? {
                return Some(false);
            }
            let fault = self.fault(budget);
            if budget.is_spent() {
                return None;
            }
            let can_be = match fault {
                None => return Some(true),
                Some(Objection::Open(literal)) => self.choices.decide(literal),
                Some(Objection::Wrong(clause)) => self.choices.demand(clause),
            };
            if !can_be {
                return Some(false);
            }
        }
    }

    fn place(&self, event: u32) -> u32 {
        self.choices.graph().place(event)
    }

    /// Replays the order from its first changed position, and returns the first conflict.
    fn fault(&mut self, budget: &mut Budget) -> Option<Objection> {
        self.next = self.next.min(self.choices.take_changed_from());
        while let Some((_, task)) = self.done.pop_if(|&mut (place, _)| place >= self.next) {
            self.take_back(task);
        }
        while let Some(&event) = self.choices.graph().order().get(self.next as usize) {
            let tasks = self.tasks.of(event);
            budget.steps = budget.steps.saturating_sub(1 + tasks.len() as u64);
            if budget.is_spent() {
                return None;
            }
            for task in tasks {
                let task = self.tasks.get(task);
                if let Some(fault) = self.perform(task) {
                    if let EventCheck::Find { object, .. } = task {
                        // The check scanned every access to the object.
                        budget.steps = budget.steps.saturating_sub(self.plans.objects[object].len() as u64);
                    }
                    return Some(fault);
                }
                self.done.push((self.next, task));
            }
            self.next += 1;
        }
        None
    }

    fn take_back(&mut self, task: EventCheck) {
        match task {
            EventCheck::Begin { chain } => self.latest[self.chains[chain].object] = self.before[chain],
            EventCheck::Leave { object, .. } => drop(self.left[object].pop()),
            EventCheck::Find { .. } | EventCheck::Commit { .. } => {}
        }
    }

    /// Performs one replay step, or returns its conflict.
    fn perform(&mut self, task: EventCheck) -> Option<Objection> {
        let has_come = |replay: &Self, other: u32| other == NONE || replay.place(other) <= replay.next;
        match task {
            EventCheck::Begin { chain } => {
                let latest = &mut self.latest[self.chains[chain].object];
                self.before[chain] = *latest;
                let before = latest.replace(chain)?;
                let (end, own_end) = (self.chains[before].end, self.chains[chain].end);
                if has_come(self, end) {
                    return None;
                }
                self.take_back(task);
                let is_first = self.place(end) < self.place(own_end);
                let (first, second) = if is_first { (before, chain) } else { (chain, before) };
                Some(Objection::Open(self.comes_before(first, second)))
            }
            EventCheck::Commit { chain } => {
                let before = self.before[chain]?;
                let is_free = has_come(self, self.chains[before].readers);
                (!is_free).then(|| Objection::Open(self.comes_before(before, chain)))
            }
            EventCheck::Find { object, access } => self.find(object, access).map(Objection::Wrong),
            EventCheck::Leave { object, access } => {
                self.left[object].push(access);
                None
            }
        }
    }

    /// Returns the literal that answers a question with yes, creating the choice if it is new.
    fn yes(&mut self, question: Question, edges: [Edge; 2], others: [Edge; 2]) -> Literal {
        let choices = &mut self.choices;
        *self.questions.entry(question).or_insert_with(|| choices.choice(edges, others))
    }

    fn comes_before(&mut self, one: usize, other: usize) -> Literal {
        let (first, second) = (one.min(other), one.max(other));
        let [a, b] = [first, second].map(|chain| self.chains[chain]);
        let yes = self.yes(Question::Chains(first, second), a.before(&b), b.before(&a));
        if one == first { yes } else { yes.other() }
    }
}

impl ExecutionSearch<'_, '_> {
    /// Checks that a read gets its recorded result in the replay. If not, returns a clause with the ways to fix that.
    fn find(&mut self, object: usize, access: usize) -> Option<Vec<Literal>> {
        let accesses = &self.plans.objects[object];
        let reader = &accesses[access];
        match reader.found? {
            ReadResult::Register(value) => {
                let latest = self.left[object].last().map(|&latest| &accesses[latest]);
                let is_right = |writer: &&Access<'_>| value.map(Left::Value) == writer.left;
                if latest.as_ref().map_or(value.is_none(), is_right) {
                    return None;
                }
                let is_other = |writer: &&Access<'_>| writer.transaction != reader.transaction;
                let right: Vec<&Access<'_>> = accesses.iter().filter(is_right).filter(is_other).collect();
                Some(self.other_value(reader, latest, &right))
            }
            ReadResult::List(elements) => self.other_list(object, access, elements),
        }
    }

    fn commit(&self, access: &Access<'_>) -> u32 {
        self.execution.commit(access.transaction)
    }

    /// Whether one transaction completed before the other began. Always false unless real time must be respected.
    fn precedes(&self, one: &Access<'_>, other: &Access<'_>) -> bool {
        let time = |access: &Access<'_>| self.times.get(access.transaction as usize);
        time(one).zip(time(other)).is_some_and(|(one, other)| one.1 < other.0)
    }

    /// Returns the literal for "the reader sees the writer", or `None` if real time forbids that.
    fn sees(&mut self, reader: &Access<'_>, writer: &Access<'_>) -> Option<Literal> {
        (!self.precedes(reader, writer)).then(|| self.seeing(reader, writer))
    }

    /// Returns the literal for "the reader misses the writer", or `None` if real time forbids that.
    fn misses(&mut self, reader: &Access<'_>, writer: &Access<'_>) -> Option<Literal> {
        (!self.precedes(writer, reader)).then(|| self.seeing(reader, writer).other())
    }

    fn seeing(&mut self, reader: &Access<'_>, writer: &Access<'_>) -> Literal {
        let (begin, commit) = (self.execution.begin(reader.transaction), self.commit(writer));
        self.yes(Question::Sees(begin, commit), [(commit, begin), NO_EDGE], [(begin, commit), NO_EDGE])
    }

    /// Returns the literal for "`one` writes before `other`", or `None` if real time forbids that.
    fn writes_before(&mut self, one: &Access<'_>, other: &Access<'_>) -> Option<Literal> {
        if self.precedes(other, one) {
            return None;
        }
        let (first, second) = (one.transaction.min(other.transaction), one.transaction.max(other.transaction));
        let edge = |from, to| [(self.execution.commit(from), self.execution.begin(to)), NO_EDGE];
        let (edges, others) = (edge(first, second), edge(second, first));
        let yes = self.yes(Question::Writers(first, second), edges, others);
        Some(if one.transaction == first { yes } else { yes.other() })
    }

    /// Returns the clause for a read that wrongly gets the value of `latest`: it must miss that write, or see a later
    /// write of the right value.
    fn other_value(
        &mut self,
        reader: &Access<'_>,
        latest: Option<&Access<'_>>,
        right: &[&Access<'_>],
    ) -> Vec<Literal> {
        let now = self.next;
        let mut right: Vec<_> = right.iter().map(|writer| (self.place(self.commit(writer)), *writer)).collect();
        right.sort_by_key(|&(place, _)| place.abs_diff(now));
        let mut clause: Vec<Literal> = latest.and_then(|latest| self.misses(reader, latest)).into_iter().collect();
        clause.extend(right.into_iter().filter_map(|(place, writer)| match latest {
            Some(latest) if place < now => self.writes_before(latest, writer),
            _ => self.sees(reader, writer),
        }));
        clause
    }

    /// Returns the clause for a read that gets the wrong list, or `None` if the list is right. To fix the first wrong
    /// append, another writer must come before it, an earlier writer must come after it, or the reader must miss it.
    fn other_list(&mut self, object: usize, access: usize, elements: &[i64]) -> Option<Vec<Literal>> {
        let accesses = &self.plans.objects[object];
        let appended = |place: usize| accesses[place].left.as_ref().map_or(&[][..], Left::elements);
        let (mut rest, mut is_known) = (elements, vec![false; accesses.len()]);
        let mut wrong = None;
        for (before, &writer) in self.left[object].iter().enumerate() {
            is_known[writer] = true;
            match rest.strip_prefix(appended(writer)) {
                Some(left) => rest = left,
                None => {
                    wrong = Some((before, writer));
                    break;
                }
            }
        }
        if wrong.is_none() && rest.is_empty() {
            return None;
        }
        let mut others: Vec<usize> =
            (0..accesses.len()).filter(|&it| !is_known[it] && it != access && !appended(it).is_empty()).collect();
        others.sort_by_key(|&it| (!rest.starts_with(appended(it)), self.place(self.commit(&accesses[it]))));
        let reader = &accesses[access];
        let Some((before, wrong)) = wrong else {
            return Some(others.into_iter().filter_map(|other| self.sees(reader, &accesses[other])).collect());
        };
        let wrong = &accesses[wrong];
        let mut clause: Vec<Literal> =
            others.into_iter().filter_map(|other| self.writes_before(&accesses[other], wrong)).collect();
        for place in (0..before).rev() {
            let earlier = &accesses[self.left[object][place]];
            clause.extend(self.writes_before(wrong, earlier));
        }
        clause.extend(self.misses(reader, wrong));
        Some(clause)
    }
}
