//! The isolation of transactions, as Elle checks it (Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from
//! Experimental Observations", VLDB 2020; levels and cycles by Adya's thesis, 1999).
//!
//! Reads reveal the order in which transactions took effect: a list shows all earlier appends, and a register's
//! unique value identifies its writer. Some anomalies show directly, and the others are cycles in the dependency
//! graph. Each anomaly rules out some levels. The inference is sound: a history that satisfies a level shows no
//! anomaly against it. For lists it is also complete for serializability, and for snapshot isolation if every append
//! was eventually read. In the other cases a search for an execution gives the exact answer.

mod acyclic;
mod anomaly;
mod choices;
mod closed;
mod criterion;
mod cycles;
mod direct;
mod given;
mod graph;
mod history;
mod level;
mod objects;
mod plan;
mod polygraph;
mod precedence;
mod search;
mod story;
#[cfg(test)]
mod tests;
mod visibility;

use std::cell::OnceCell;
use std::collections::BTreeMap;

use partita_kernel::{Arrange, Gather};

use super::sentence::list;
use crate::budget::Budget;
use objects::ObjectVersions;
use plan::Plans;
use search::Execution;
use visibility::Visibility;

pub use anomaly::{Anomaly, AnomalyKind};
pub use criterion::Criterion;
pub use given::serializes;
pub use history::{Fate, MicroOperation, Transaction, TransactionError, TransactionHistory};
pub use level::{IsolationLevel, Level, Order};

/// Whether a history satisfies a level.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Answer {
    /// The history satisfies the level.
    Holds,
    /// Some anomaly rules the level out.
    Refuted,
    /// No anomaly was found, but the level was not proved either.
    Unknown,
}

/// The answer of [`check`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct IsolationReport {
    /// The anomalies, the most serious first, with at most one per kind and order.
    pub anomalies: Vec<Anomaly>,
    answers: BTreeMap<Criterion, Answer>,
    models: Models,
}

/// Maps the kind and order of an anomaly to the weakest visibility model that it violates, if its level does not
/// imply that.
type Models = BTreeMap<(AnomalyKind, Order), Criterion>;

/// Whether an anomaly violates a criterion.
fn rules_out(models: &Models, anomaly: &Anomaly, criterion: Criterion) -> bool {
    criterion.implies(anomaly.weakest_ruled_out().into())
        || models.get(&(anomaly.kind, anomaly.order)).is_some_and(|&model| criterion.implies(model))
}

/// Keeps the criteria that none of the others implies.
fn strongest(criteria: impl Iterator<Item = Criterion>) -> Vec<Criterion> {
    let criteria: Vec<Criterion> = criteria.collect();
    let is_implied = |one: Criterion| criteria.iter().any(|&other| other != one && other.implies(one));
    criteria.iter().copied().filter(|&one| !is_implied(one)).collect()
}

impl IsolationReport {
    /// Whether the history meets a level or another criterion.
    pub fn answer(&self, criterion: impl Into<Criterion>) -> Answer {
        self.answers[&criterion.into()]
    }

    /// Returns the strongest levels that no anomaly rules out. Empty if the history is not even read uncommitted.
    pub fn strongest(&self) -> Vec<Level> {
        let possible = || Level::all().filter(|&level| self.answer(level) != Answer::Refuted);
        possible().filter(|&level| !possible().any(|other| other != level && other.implies(level))).collect()
    }

    /// As [`Self::strongest`], but including the visibility models.
    pub fn strongest_criteria(&self) -> Vec<Criterion> {
        strongest(Criterion::all().filter(|criterion| self.answers[criterion] != Answer::Refuted))
    }

    /// Describes the strongest criteria in a clause: `the strongest level that it satisfies is read committed`.
    pub fn strongest_in_words(&self) -> String {
        let strongest = self.strongest_criteria();
        let levels = list(&strongest, strongest.len());
        let is_certain = strongest.iter().all(|criterion| self.answers[criterion] == Answer::Holds);
        match (strongest.len(), is_certain) {
            (0, _) => "it satisfies no level at all".to_owned(),
            (1, true) => format!("the strongest level that it satisfies is {levels}"),
            (1, false) => format!("the strongest level that it may satisfy is {levels}"),
            (_, true) => format!("the strongest levels that it satisfies are {levels}"),
            (_, false) => format!("the strongest levels that it may satisfy are {levels}"),
        }
    }

    /// The anomalies that rule a criterion out, the gravest first.
    pub fn reasons_against(&self, criterion: Criterion) -> impl Iterator<Item = &Anomaly> {
        self.anomalies.iter().filter(move |anomaly| rules_out(&self.models, anomaly, criterion))
    }

    /// The weakest criteria that one of the anomalies rules out.
    pub fn ruled_out_by(&self, anomaly: &Anomaly) -> Vec<Criterion> {
        let ruled_out: Vec<Criterion> =
            Criterion::all().filter(|&criterion| rules_out(&self.models, anomaly, criterion)).collect();
        let is_weakest = |one: &&Criterion| !ruled_out.iter().any(|other| other != *one && one.implies(*other));
        ruled_out.iter().filter(is_weakest).copied().collect()
    }
}

/// Judges the isolation of a history. The searches for an execution share the budget, and the search for cycles may
/// spend a further fraction of it.
///
/// ```
/// use partita_check::Budget;
/// use partita_check::transactions::{TransactionHistory, check};
///
/// let isolation = check(&TransactionHistory::default(), Budget::default());
/// assert_eq!(isolation.strongest()[0].to_string(), "strict serializable");
/// ```
pub fn check(history: &TransactionHistory, budget: Budget) -> IsolationReport {
    let objects = objects::objects(history);
    let took_effect = objects::took_effect(history, &objects);
    let mut judging = Judging { anomalies: direct::direct(history, &objects), ..Judging::new(budget) };
    let graph = graph::graph(history, &objects, &took_effect);
    for cycle in cycles::cycles(&graph, Budget { steps: budget.steps / CYCLE_SEARCHES, ..budget }) {
        // Prefer a direct anomaly of the same kind: it depends on no order and is shorter to explain.
        if !judging.anomalies.iter().any(|anomaly| anomaly.kind == cycle.kind) {
            judging.models.extend(cycle.model().map(|model| ((cycle.kind, cycle.order), model)));
            judging.anomalies.push(story::explain(history, cycle));
        }
    }
    judging.infer(&proved(&objects, &took_effect));
    if objects.iter().all(ObjectVersions::identifies_writers) && judging.is_open() {
        judging.see(&Visibility::new(history, &objects, &took_effect, &graph));
    }
    let plans = OnceCell::new();
    for execution in Execution::ALL {
        judging.search(execution, |order, budget| {
            let plans = plans.get_or_init(|| Plans::new(history, &objects, &took_effect));
            search::search(history, plans, execution, order, budget)
        });
    }
    let Judging { mut anomalies, answers, models, .. } = judging;
    anomalies.arrange_by_key(|anomaly| (anomaly.order, anomaly.kind));
    IsolationReport { anomalies, answers, models }
}

/// Returns the levels that the absence of anomalies proves for these objects.
fn proved(objects: &[ObjectVersions<'_>], took_effect: &[bool]) -> Vec<IsolationLevel> {
    let tell_writers = objects.iter().all(ObjectVersions::identifies_writers);
    let are_lists = objects.iter().all(|object| object.is_list);
    let is_proved = |level: &IsolationLevel| match level {
        // The order of writes does not depend on identifying the writers of registers.
        IsolationLevel::ReadUncommitted => {
            objects.iter().all(|object| !object.is_list || object.identifies_writers())
        }
        // The versions of a register can be put into any order that the graph leaves open.
        IsolationLevel::ReadCommitted => tell_writers,
        // If the version order is known, a history has snapshot isolation when every cycle has two consecutive rw
        // edges (Cerone and Gotsman, "Analysing Snapshot Isolation", PODC 2016).
        IsolationLevel::SnapshotIsolation => {
            tell_writers && are_lists && objects.iter().all(|object| object.is_ordered(took_effect))
        }
        // The reads of lists fix every order that matters for serializability.
        IsolationLevel::RepeatableRead | IsolationLevel::Serializable => tell_writers && are_lists,
    };
    IsolationLevel::ALL.into_iter().filter(is_proved).collect()
}

/// The divisor of the budget for each of up to 15 cycle searches, one per class and order. Together they get only a
/// seventh, because their steps miss the CPU cache.
const CYCLE_SEARCHES: u64 = 15 * 7;

/// The maximum number of searches for executions, one per kind and order. Unused steps pass to the later searches,
/// and each search frees its entries.
const SEARCHES: u64 = 6;

struct Judging {
    anomalies: Vec<Anomaly>,
    answers: BTreeMap<Criterion, Answer>,
    models: Models,
    budget: Budget,
    /// The number of searches that may still run.
    searches: u64,
}

impl Judging {
    fn new(budget: Budget) -> Self {
        // A transaction that contradicts itself is not read atomic.
        let models = BTreeMap::from([((AnomalyKind::Internal, Order::Any), Criterion::ReadAtomic)]);
        let answers = Criterion::all().map(|criterion| (criterion, Answer::Unknown)).gather();
        Self { anomalies: Vec::new(), answers, models, budget, searches: SEARCHES }
    }

    /// Derives answers from the anomalies, and from their absence for the `proved` levels.
    fn infer(&mut self, proved: &[IsolationLevel]) {
        for level in Level::all().filter(|level| proved.contains(&level.isolation)) {
            self.answers.insert(level.into(), Answer::Holds);
        }
        self.refute();
        self.spread();
    }

    /// Marks every criterion that an anomaly violates as refuted.
    fn refute(&mut self) {
        for (&criterion, answer) in &mut self.answers {
            if self.anomalies.iter().any(|anomaly| rules_out(&self.models, anomaly, criterion)) {
                *answer = Answer::Refuted;
            }
        }
    }

    /// Whether the answer for one of the models of visibility is unknown.
    fn is_open(&self) -> bool {
        [Criterion::ReadAtomic, Criterion::Causal].iter().any(|model| self.answers[model] == Answer::Unknown)
    }

    /// Judges read atomicity and causal consistency. Refuting either also refutes strong session snapshot isolation.
    fn see(&mut self, visibility: &Visibility<'_>) {
        for model in [Criterion::ReadAtomic, Criterion::Causal] {
            if self.answers[&model] != Answer::Unknown {
                continue;
            }
            let reason = match model {
                Criterion::ReadAtomic => Some(visibility.against_read_atomic()),
                _ => visibility.against_causal(&mut self.budget),
            };
            match reason {
                None => (),
                Some(None) => drop(self.answers.insert(model, Answer::Holds)),
                Some(Some(reason)) => {
                    // This anomaly rules out more than the others of its kind, so it replaces them.
                    self.anomalies.retain(|other| other.kind != reason.kind || other.order < reason.order);
                    self.models.insert((reason.kind, reason.order), model);
                    self.anomalies.push(reason);
                    self.refute();
                }
            }
        }
    }

    /// Searches for executions where the answer is unknown, the strongest order first, since it proves the others.
    fn search(&mut self, execution: Execution, mut search: impl FnMut(Order, &mut Budget) -> Option<bool>) {
        let (isolation, kind) = match execution {
            Execution::Serial => (IsolationLevel::Serializable, AnomalyKind::NoSerialOrder),
            Execution::Snapshots => (IsolationLevel::SnapshotIsolation, AnomalyKind::NoSnapshots),
        };
        let mut refuted = None;
        for order in Order::ALL.into_iter().rev() {
            let level = Level { isolation, order };
            let steps = self.budget.steps / self.searches;
            self.searches -= 1;
            if self.answers[&level.into()] != Answer::Unknown {
                continue;
            }
            let mut share = Budget { steps, ..self.budget };
            let found = search(order, &mut share);
            self.budget.steps -= steps - share.steps;
            match found {
                Some(true) => {
                    self.answers.insert(level.into(), Answer::Holds);
                    self.spread();
                }
                Some(false) => refuted = Some(order),
                None => (),
            }
        }
        let Some(order) = refuted else { return };
        let (what, explain) = match execution {
            Execution::Serial => ("serial order", "explains"),
            Execution::Snapshots => ("snapshots", "explain"),
        };
        let respecting = match order {
            Order::Any => "",
            Order::Session => " in the order of their sessions",
            Order::Realtime => " in real time",
        };
        let story =
            vec![format!("A search found that no {what} of the transactions{respecting} {explain} all reads.")];
        let anomaly = Anomaly { kind, order, transactions: Vec::new(), story, edges: Vec::new() };
        // Without snapshots there is no serial order either, so that anomaly is redundant.
        self.anomalies.retain(|other| other.kind != AnomalyKind::NoSerialOrder || other.order < order);
        self.anomalies.push(anomaly);
        self.refute();
    }

    /// Marks every criterion as holding that a holding one implies.
    fn spread(&mut self) {
        let answers = self.answers.iter();
        let holding: Vec<Criterion> =
            answers.filter(|&(_, &answer)| answer == Answer::Holds).map(|(&criterion, _)| criterion).collect();
        for (&criterion, answer) in &mut self.answers {
            if holding.iter().any(|stronger| stronger.implies(criterion)) {
                *answer = Answer::Holds;
            }
        }
    }
}
