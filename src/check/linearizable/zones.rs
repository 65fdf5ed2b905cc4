//! The classical anomalies of a register, each a handful of operations and one sentence.
//!
//! After Gibbons and Korach (1997, "Testing Shared Memories", section 4.3): if a value is written once, the
//! operations that wrote or saw it form a cluster. The register holds the value at least from the first end in
//! the cluster to its last invocation. If that is an interval in time (a forward zone), no other value's forward
//! zone may overlap it, and no other value's operations may all lie within it. With unique values and without
//! compare-and-set these rules (and that a value is written before it is seen) are complete; otherwise each
//! violation still is one, but the search may know of others.

use std::fmt::Display;

use super::object::{Action, INITIAL, Object, ObjectEntry};
use crate::anomaly::{ABORTED_READ, CONTRADICTORY_ANSWER, FUTURE_READ, GARBAGE_READ, NO_ORDER};
use crate::finding::{Text, text};
use crate::model::{Contradiction, Model, StateEffect};
use crate::precedence::{precedes, predecessors};
use crate::sentence::clause;
use partita_host::Value;
use partita_kernel::Time;
use partita_load::Outcome;

/// The operations that wrote or saw one value.
#[derive(Clone, Copy)]
struct Cluster {
    state: u32,
    /// The operation that wrote the value; `None` for the initial value.
    writer: Option<usize>,
    /// The operation that ends first, and when; `None` for the initial value, which was there before.
    first: Option<(Time, usize)>,
    /// The operation that is invoked last, and when.
    last: (Time, usize),
}

impl Cluster {
    /// Returns the earliest completion time. For the initial value this is `None`, which sorts before all times.
    fn first_end(&self) -> Option<Time> {
        self.first.map(|(end, _)| end)
    }

    fn last_call(&self) -> Option<Time> {
        Some(self.last.0)
    }

    /// Returns the start of the zone: the earliest end for a forward zone, and otherwise the latest invocation.
    fn low(&self) -> Option<Time> {
        self.first_end().min(self.last_call())
    }

    /// Returns the operations that show that the register held the value by the cluster's first end.
    fn origin(&self) -> impl Iterator<Item = usize> {
        self.writer.into_iter().chain(self.first.map(|(_, operation)| operation))
    }

    /// Whether the register would have had to hold both values at once.
    fn overlaps(&self, other: &Self) -> bool {
        self.state != other.state && self.first_end() < other.last_call() && other.first_end() < self.last_call()
    }

    fn is_forward(&self) -> bool {
        self.first_end() < self.last_call()
    }
}

/// Whether the patterns are decisive for `entries`. Each value must be written once and by a plain write, and the initial value
/// never. No session may continue at the very instant of an answer, so that times alone determine precedence.
pub(super) fn decide<M: Model>(object: &Object<'_, M>, entries: &[ObjectEntry]) -> bool {
    let mut is_written = vec![false; object.states.len()];
    is_written[INITIAL as usize] = true;
    let is_plain = |entry: &ObjectEntry| match entry.action {
        Action::Set(to) => !std::mem::replace(&mut is_written[to as usize], true),
        Action::Observe(_) | Action::Never => true,
        Action::Move { .. } | Action::Step | Action::Look => false,
    };
    entries.iter().all(is_plain) && predecessors(entries.iter().map(ObjectEntry::times)).iter().all(Option::is_none)
}

/// The first contradiction among `entries` (in the order of invocation) of a register.
pub(super) fn pattern<M: Model>(object: &Object<'_, M>, entries: &[ObjectEntry]) -> Option<Contradiction>
where
    M::State: Display,
{
    if entries.iter().any(|entry| matches!(entry.action, Action::Step | Action::Look)) {
        return None;
    }
    impossible(object, entries).or_else(|| Finder { object, entries }.overlap())
}

/// Finds an answer that no order of `entries` explains, whatever the other answers are.
pub(super) fn impossible<M: Model>(object: &Object<'_, M>, entries: &[ObjectEntry]) -> Option<Contradiction>
where
    M::State: Display,
{
    if entries.iter().any(|entry| matches!(entry.action, Action::Step | Action::Look)) {
        return None;
    }
    let finder = Finder { object, entries };
    finder.contradiction().or_else(|| finder.unwritten())
}

/// The operations that produce each state, in invocation order.
struct Producers {
    /// The offset of each state's producers in `operations`, followed by the total length.
    starts: Vec<usize>,
    operations: Vec<usize>,
}

impl Producers {
    fn of<M: Model>(object: &Object<'_, M>) -> Self {
        let produced =
            || object.entries.iter().filter_map(|entry| Some((entry.action.produced()? as usize, entry.operation)));
        let mut starts = vec![0; object.states.len() + 1];
        produced().for_each(|(state, _)| starts[state + 1] += 1);
        for state in 1..starts.len() {
            starts[state] += starts[state - 1];
        }
        let mut next = starts.clone();
        let mut operations = vec![0; *starts.last().unwrap_or(&0)];
        for (state, operation) in produced() {
            operations[next[state]] = operation;
            next[state] += 1;
        }
        Self { starts, operations }
    }

    fn get(&self, state: u32) -> &[usize] {
        let state = state as usize;
        &self.operations[self.starts[state]..self.starts[state + 1]]
    }
}

struct Finder<'p, 'h, M: Model> {
    object: &'p Object<'h, M>,
    entries: &'p [ObjectEntry],
}

impl<M: Model> Finder<'_, '_, M>
where
    M::State: Display,
{
    fn value(&self, state: u32) -> &M::State {
        self.object.states.get(state)
    }

    fn clause(&self, operation: usize) -> Text {
        clause(self.object.history, operation)
    }

    /// Whether operation `a` precedes operation `b`.
    fn precedes(&self, a: usize, b: usize) -> bool {
        precedes(&self.object.history.operations[a], &self.object.history.operations[b])
    }

    /// An answer that contradicts itself.
    fn contradiction(&self) -> Option<Contradiction> {
        let entry = self.entries.iter().find(|entry| entry.action == Action::Never)?;
        let why = match self.object.history.operations[entry.operation].outcome {
            Outcome::Ok(Value::Siblings(_)) | Outcome::No(Value::Siblings(_)) => {
                "these are siblings, but a linearizable object has one value"
            }
            _ => "the compare-and-set failed although it found the expected value",
        };
        let sentence = text!("{}: {}.", self.clause(entry.operation), why);
        Some(Contradiction { anomaly: CONTRADICTORY_ANSWER, core: vec![entry.operation], sentence })
    }

    /// Finds an observed value that was never written, or only written later.
    fn unwritten(&self) -> Option<Contradiction> {
        let producers = Producers::of(self.object);
        let observers = self.entries.iter().filter(|entry| !entry.is_open());
        for (entry, state) in observers.filter_map(|entry| Some((entry, entry.action.required()?))) {
            let (observer, written) = (entry.operation, producers.get(state));
            if state == INITIAL || !written.iter().all(|&writer| self.precedes(observer, writer)) {
                continue;
            }
            let value = Text::data(self.value(state));
            let failed = if written.is_empty() { self.failed_writer(state) } else { None };
            let (anomaly, why) = match (written.first(), failed) {
                (Some(&writer), _) => {
                    (FUTURE_READ, text!("{} was first written later: {}", value, self.clause(writer)))
                }
                (None, Some(writer)) => {
                    (ABORTED_READ, text!("the write of {} certainly did not happen: {}", value, self.clause(writer)))
                }
                (None, None) => (GARBAGE_READ, text!("{} was never written", value)),
            };
            let sentence = text!("{}, but {}.", self.clause(observer), why);
            let core = written.iter().copied().chain(failed).chain([observer]);
            return Some(Contradiction::new(anomaly, core, sentence));
        }
        None
    }

    /// A failed operation that would have led to the state.
    fn failed_writer(&self, state: u32) -> Option<usize> {
        let (history, model, value) = (self.object.history, self.object.model, self.value(state));
        let key = model.object(&history.operations[self.entries.first()?.operation].request);
        history.operations.iter().position(|operation| {
            let leads_to = match model.effect(&operation.request, None) {
                StateEffect::Set(to) | StateEffect::Move { to, .. } => to == *value,
                _ => false,
            };
            leads_to && model.object(&operation.request) == key && matches!(operation.outcome, Outcome::Fail(_))
        })
    }

    /// Returns the clusters of the values written at most once, sorted by the start of their zones.
    fn clusters(&self) -> Vec<Cluster> {
        let mut clusters: Vec<Option<Cluster>> = vec![None; self.object.states.len()];
        let mut is_written = vec![false; clusters.len()];
        for entry in self.entries {
            if let Some(state) = entry.action.produced() {
                let cluster = Cluster {
                    state,
                    writer: Some(entry.operation),
                    first: Some((entry.deadline(), entry.operation)),
                    last: (entry.call, entry.operation),
                };
                let is_second = state == INITIAL || std::mem::replace(&mut is_written[state as usize], true);
                clusters[state as usize] = (!is_second).then_some(cluster);
            }
        }
        let is_initial_written = self.entries.iter().any(|entry| entry.action.produced() == Some(INITIAL));
        for entry in self.entries.iter().filter(|entry| !entry.is_open()) {
            let Some(state) = entry.action.required() else { continue };
            let seen = (entry.call, entry.operation);
            let cluster = &mut clusters[state as usize];
            if state == INITIAL && !is_initial_written && cluster.is_none() {
                *cluster = Some(Cluster { state, writer: None, first: None, last: seen });
            }
            if let Some(cluster) = cluster {
                cluster.first = cluster.first.map(|first| first.min((entry.deadline(), entry.operation)));
                cluster.last = cluster.last.max(seen);
            }
        }
        let mut clusters: Vec<Cluster> = clusters.into_iter().flatten().collect();
        clusters.sort_by_key(|cluster| (cluster.low(), cluster.state));
        clusters
    }

    /// Finds two values that the register would have had to hold at once. Reports a stale read or a new-old inversion instead
    /// if either value forms one with any overlapping value.
    fn overlap(&self) -> Option<Contradiction> {
        let clusters = self.clusters();
        let (one, other) = first_overlap(&clusters)?;
        let partners = |cluster: Cluster| {
            let overlapping = clusters.iter().filter(move |partner| cluster.overlaps(partner));
            overlapping.flat_map(move |&partner| [(cluster, partner), (partner, cluster)])
        };
        let pairs = || partners(one).chain(partners(other));
        let acknowledged = |new: &Cluster| new.writer.map(|writer| self.object.history.operations[writer].completed);
        let stale = pairs().filter(|(old, new)| self.is_stale(old, new)).max_by_key(|(_, new)| acknowledged(new));
        let inversion = || pairs().find(|(old, new)| self.is_inverted(old, new));
        let stale = stale.and_then(|(old, new)| self.stale(&old, &new));
        stale
            .or_else(|| inversion().and_then(|(old, new)| self.inversion(&old, &new)))
            .or_else(|| Some(self.back_and_forth(&one, &other)))
    }

    /// Whether `old` is read after the newer value `new` was acknowledged.
    fn is_stale(&self, old: &Cluster, new: &Cluster) -> bool {
        new.writer.is_some_and(|writer| self.is_older(old, writer) && self.precedes(writer, old.last.1))
    }

    fn stale(&self, old: &Cluster, new: &Cluster) -> Option<Contradiction> {
        let (writer, reader) = (new.writer?, old.last.1);
        let sentence = text!(
            "{}, but {} was written and acknowledged before it began: {}; {}.",
            self.clause(reader),
            Text::data(self.value(new.state)),
            self.clause(writer),
            self.age(old)
        );
        Some(Contradiction::new(NO_ORDER, old.origin().chain([writer, reader]), sentence))
    }

    /// Whether the newer value `new` is read, and then `old` again.
    fn is_inverted(&self, old: &Cluster, new: &Cluster) -> bool {
        let seen_before = |first: (Time, usize)| self.precedes(first.1, old.last.1);
        new.writer.is_some_and(|writer| self.is_older(old, writer)) && new.first.is_some_and(seen_before)
    }

    fn inversion(&self, old: &Cluster, new: &Cluster) -> Option<Contradiction> {
        let (writer, early, late) = (new.writer?, new.first?.1, old.last.1);
        let sentence = text!(
            "{}, but {} had been seen before it began: {}; {}.",
            self.clause(late),
            Text::data(self.value(new.state)),
            self.clause(early),
            self.age(old)
        );
        Some(Contradiction::new(NO_ORDER, old.origin().chain([writer, early, late]), sentence))
    }

    /// Whether the register held `old` before `writer` began.
    fn is_older(&self, old: &Cluster, writer: usize) -> bool {
        old.first.is_none_or(|(_, first)| self.precedes(first, writer))
    }

    fn age(&self, old: &Cluster) -> Text {
        let value = Text::data(self.value(old.state));
        match old.first {
            None => text!("{} is the initial value", value),
            Some((_, first)) => text!("{} is older: {}", value, self.clause(first)),
        }
    }

    fn back_and_forth(&self, one: &Cluster, other: &Cluster) -> Contradiction {
        let first = |cluster: &Cluster| match cluster.first {
            None => text!("it began with {}", Text::data(self.value(cluster.state))),
            Some((_, operation)) => self.clause(operation),
        };
        let sentence = text!(
            "{} after {}, and {} after {}: the register would have to hold both {} and {}, as each was written only once.",
            self.clause(other.last.1),
            first(one),
            self.clause(one.last.1),
            first(other),
            Text::data(self.value(one.state)),
            Text::data(self.value(other.state))
        );
        let core = one.origin().chain(other.origin()).chain([one.last.1, other.last.1]);
        Contradiction::new(NO_ORDER, core, sentence)
    }
}

/// Finds two overlapping clusters in one sweep, in the order in which their zones begin. Each cluster only needs comparing with
/// the earlier forward zone that ends last.
fn first_overlap(clusters: &[Cluster]) -> Option<(Cluster, Cluster)> {
    let mut holder: Option<Cluster> = None;
    for &cluster in clusters {
        if let Some(holder) = holder.filter(|holder| holder.overlaps(&cluster)) {
            return Some((holder, cluster));
        }
        if cluster.is_forward() && holder.is_none_or(|holder| holder.last.0 < cluster.last.0) {
            holder = Some(cluster);
        }
    }
    None
}
