//! The exact search for an execution of an isolation level that explains all reads.
//!
//! Under snapshot isolation (Berenson et al. 1995; generalized as by Elnikety et al. 2005, a snapshot may be old) a transaction
//! reads what was committed when it began, and no two that write one object overlap. In a serial execution it begins and commits
//! at once.
//!
//! What must hold in every execution is a graph without cycles ([`Polygraph`]), and any order of its nodes is a guess. The guess is
//! replayed, event by event, until something does not fit: two chains of versions overlap, or a transaction finds what it did
//! not. Then one of the ways in which that can be otherwise is chosen ([`Choices`]), the order changes a little, and the replay
//! goes on from there. An order that can be replayed to its end is an execution; if the choices run out, there is none.
//! So only what comes up is ever decided, and a history whose transactions barely overlap costs little more than to read it.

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

/// What is searched for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Execution {
    /// One transaction after the other.
    Serial,
    /// Snapshot isolation.
    Snapshots,
}

impl Execution {
    /// Both; the first explains whatever the second does.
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

/// When each transaction began, and by when it certainly took effect.
fn times(history: &TransactionHistory, plans: &Plans<'_>) -> Vec<(Time, Time)> {
    let transactions = plans.transactions.iter().map(|&index| &history.transactions()[index]);
    let end = |transaction: &Transaction| match transaction.fate {
        Fate::Committed => transaction.completed,
        _ => Time::MAX,
    };
    transactions.map(|transaction| (transaction.invoked, end(transaction))).collect()
}

/// What can be one way or the other.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Question {
    /// Which of two chains comes first.
    Chains(usize, usize),
    /// Which of two that write one object.
    Writers(u32, u32),
    /// Whether the first, a reader, finds what the second wrote or something later.
    Sees(u32, u32),
}

/// Why an order is no execution.
enum Objection {
    /// Something is open, and this is likelier.
    Open(Literal),
    /// One of these has to be true, and none is.
    Wrong(Vec<Literal>),
}

struct ExecutionSearch<'p, 'h> {
    plans: &'p Plans<'h>,
    execution: Execution,
    /// The times of transactions, if they count.
    times: Vec<(Time, Time)>,
    chains: Vec<Chain>,
    tasks: Tasks,
    choices: Choices,
    questions: BTreeMap<Question, Literal>,
    /// The place in the order that comes next.
    next: u32,
    /// What was done before, and at which place.
    done: Vec<(u32, EventCheck)>,
    /// The latest chain of each object, and the one before each chain.
    latest: Vec<Option<usize>>,
    before: Vec<Option<usize>>,
    /// The accesses that left something in each object of which some reads are unclear.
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

    /// Replays the order from where it has changed until something does not fit.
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
                        // Each access was looked at.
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

    /// Does what is to be done at an event, unless it does not fit.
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

    /// The answer to a question that is yes; its other side is no.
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
    /// Whether a transaction finds in an object what it found; if not, what could be otherwise.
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

    /// Whether one transaction was over before another one began, where that counts.
    fn precedes(&self, one: &Access<'_>, other: &Access<'_>) -> bool {
        let time = |access: &Access<'_>| self.times.get(access.transaction as usize);
        time(one).zip(time(other)).is_some_and(|(one, other)| one.1 < other.0)
    }

    /// That a reader finds what an access left, or something later, unless it cannot.
    fn sees(&mut self, reader: &Access<'_>, writer: &Access<'_>) -> Option<Literal> {
        (!self.precedes(reader, writer)).then(|| self.seeing(reader, writer))
    }

    /// That a reader does not, unless it must.
    fn misses(&mut self, reader: &Access<'_>, writer: &Access<'_>) -> Option<Literal> {
        (!self.precedes(writer, reader)).then(|| self.seeing(reader, writer).other())
    }

    fn seeing(&mut self, reader: &Access<'_>, writer: &Access<'_>) -> Literal {
        let (begin, commit) = (self.execution.begin(reader.transaction), self.commit(writer));
        self.yes(Question::Sees(begin, commit), [(commit, begin), NO_EDGE], [(begin, commit), NO_EDGE])
    }

    /// That of two that write one object the first comes before the other, unless it cannot.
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

    /// A reader finds a wrong value, the `latest`: it must not see that, or see a right one that is later.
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

    /// A reader finds a wrong list. What a list holds up to a writer is decided by who wrote before it: so another transaction has to be
    /// among these, or one of them not, or the reader must not see that writer.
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
