//! Stale reads: reads of a value that was overwritten before they began.

use std::collections::{BTreeMap, BTreeSet};

use super::growing::{difference, elements};
use super::precedence::{objects, precedes};
use super::writes::{InferredKind, Kinds, Writers, Written, is_acknowledged_write, siblings, written};
use partita_host::Value;
use partita_kernel::{Span, Time};
use partita_load::{History, Operation, Outcome};

/// A read of a value although a newer write had been acknowledged before the read was invoked.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StaleRead {
    /// The read, as an index into the history.
    pub read: usize,
    /// The first acknowledged write that the read missed. It was invoked after every write of the returned value had
    /// completed. For siblings it is the write that overwrote the last of them; for a log or a set, that of the first
    /// missing element.
    pub overwritten_by: usize,
    /// The time from the acknowledgement of that write to the invocation of the read.
    pub by: Span,
}

/// How fresh an answered read was.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Freshness {
    /// The read, as an index into the history.
    pub read: usize,
    /// The time from the first acknowledged write of the object to the invocation of the read; `None` if there was none, so that
    /// the read could not be stale.
    pub first_write: Option<Span>,
    /// The time since the latest acknowledged write.
    pub last_write: Option<Span>,
    /// How the read is stale, if it is.
    pub stale: Option<StaleRead>,
    /// The number of writes that were acknowledged before the read and are certainly newer than its result
    /// (k-staleness; Bailis et al., VLDB 2012). For siblings the newest counts; for a log or a set, this is the
    /// number of missing elements. 0 if the read is not stale.
    pub versions_behind: u64,
}

/// Returns the stale reads of a history, sorted by index. A write of unknown outcome makes no read stale, and its own
/// value is never stale, because it may have taken effect late. Siblings are stale if each of them is. A read of a
/// log or a set is stale if it lacks an acknowledged element. An object that was used as two kinds of object is not
/// judged.
pub fn stale_reads(history: &History) -> Vec<StaleRead> {
    freshness(history).into_iter().filter_map(|freshness| freshness.stale).collect()
}

/// How fresh each answered read of a history was, by index.
pub fn freshness(history: &History) -> Vec<Freshness> {
    let mut all = Vec::with_capacity(history.operations.len());
    let kinds = Kinds::of(history);
    for operations in objects(history).values() {
        let Some(kind) = kinds.kind(operations) else { continue };
        let writes = Writes::new(history, operations);
        let mut absent = None;
        for &read in operations {
            let operation = &history.operations[read];
            let (true, Outcome::Ok(found)) = (operation.request.is_read(), &operation.outcome) else { continue };
            let (newer, versions_behind) = match kind {
                // Staleness is not defined for these kinds of object.
                InferredKind::Counter | InferredKind::Queue | InferredKind::Lock => continue,
                InferredKind::Register => match writes.overwritten(found, operation) {
                    None => (None, 0),
                    newer => (newer, writes.versions_behind(found, operation)),
                },
                InferredKind::Log | InferredKind::Set => {
                    let absent = absent.get_or_insert_with(|| Absent::new(&writes));
                    absent.read(found);
                    let mut missing = writes
                        .preceding(absent.writes.iter().map(|&place| writes.by_completion[place]), operation)
                        .peekable();
                    (missing.peek().copied(), missing.count() as u64)
                }
            };
            let since = |write: usize| operation.invoked.since(history.operations[write].completed);
            let stale = newer.map(|write| StaleRead { read, overwritten_by: write, by: since(write) });
            all.push(Freshness {
                read,
                first_write: writes.preceding(writes.by_completion.iter().copied(), operation).next().map(since),
                last_write: writes.last_before(operation).map(since),
                stale,
                versions_behind,
            });
        }
    }
    all.sort_unstable_by_key(|freshness| freshness.read);
    all
}

/// Returns the reads of registers that would be stale if each write of unknown outcome had taken effect before its client gave up.
pub(super) fn reads_of_unknown_writes(history: &History) -> Vec<StaleRead> {
    let operation = |index: usize| &history.operations[index];
    let is_unknown =
        |it: &Operation| matches!((&it.outcome, written(it)), (Outcome::Info(_), Some(Written::Value(_))));
    if !history.operations.iter().any(is_unknown) {
        return Vec::new();
    }
    let (kinds, mut doubtful) = (Kinds::of(history), Vec::new());
    for operations in objects(history).values().filter(|it| kinds.kind(it) == Some(InferredKind::Register)) {
        let writes = Writes::new(history, operations);
        let doubt = |&read: &usize| {
            let (true, Outcome::Ok(found)) = (operation(read).request.is_read(), &operation(read).outcome) else {
                return None;
            };
            writes.writers.of(found).iter().find(|&&source| is_unknown(operation(source)))?;
            let newer = *writes.first_from.get(writes.between(found, operation(read))?.after)?;
            let by = operation(read).invoked.since(operation(newer).completed);
            precedes(operation(newer), operation(read)).then_some(StaleRead { read, overwritten_by: newer, by })
        };
        doubtful.extend(operations.iter().filter_map(doubt));
    }
    doubtful
}

/// The acknowledged writes of a log or a set that its last read does not show, kept up to date from read to read.
#[derive(Default)]
struct Absent {
    /// The missing writes, as indices into [`Writes::by_completion`].
    writes: BTreeSet<usize>,
    /// The elements of the last read.
    shown: Vec<i64>,
    /// For each acknowledged element, its number of copies in the last read and the indices of its writes.
    elements: BTreeMap<i64, (usize, Vec<usize>)>,
}

impl Absent {
    fn new(writes: &Writes<'_>) -> Self {
        let mut absent = Self::default();
        for (place, &write) in writes.by_completion.iter().enumerate() {
            if let Some(Written::Element(element)) = written(&writes.history.operations[write]) {
                absent.writes.insert(place);
                absent.elements.entry(element).or_default().1.push(place);
            }
        }
        absent
    }

    fn read(&mut self, found: &Value) {
        let shown = siblings(found).iter().filter_map(elements).collect::<Vec<_>>().concat();
        let (removed, added) = difference(&self.shown, &shown);
        self.shown = shown;
        for element in added {
            let Some((times, places)) = self.elements.get_mut(&element) else { continue };
            if *times == 0 {
                places.iter().for_each(|place| _ = self.writes.remove(place));
            }
            *times += 1;
        }
        for element in removed {
            let Some((times, places)) = self.elements.get_mut(&element) else { continue };
            *times -= 1;
            if *times == 0 {
                self.writes.extend(&*places);
            }
        }
    }
}

/// The acknowledged writes of one object, indexed to find the first to complete among those invoked after a given
/// time.
struct Writes<'h> {
    history: &'h History,
    writers: Writers<'h>,
    by_invocation: Vec<usize>,
    by_completion: Vec<usize>,
    /// For each suffix of `by_invocation`, the write that completes first.
    first_from: Vec<usize>,
    /// For each prefix of `by_invocation`, the latest completion time.
    last_until: Vec<Time>,
}

impl<'h> Writes<'h> {
    fn new(history: &'h History, operations: &[usize]) -> Self {
        let is_write = |&index: &usize| is_acknowledged_write(&history.operations[index]);
        let completed = |index: usize| (history.operations[index].completed, index);
        let by_invocation: Vec<usize> = operations.iter().copied().filter(is_write).collect();
        let mut by_completion = by_invocation.clone();
        by_completion.sort_unstable_by_key(|&index| completed(index));
        let mut first_from = by_invocation.clone();
        for place in (1..first_from.len()).rev() {
            let (here, later) = (first_from[place - 1], first_from[place]);
            first_from[place - 1] = if completed(later) < completed(here) { later } else { here };
        }
        let mut last = Time::ZERO;
        let last_until = by_invocation.iter().map(|&index| {
            last = last.max(history.operations[index].completed);
            last
        });
        let last_until = last_until.collect();
        Self {
            history,
            writers: Writers::among(history, operations),
            by_invocation,
            by_completion,
            first_from,
            last_until,
        }
    }

    /// Returns the write that overwrote the last of the values that a read returned, if all were overwritten before
    /// it began.
    fn overwritten(&self, found: &Value, read: &Operation) -> Option<usize> {
        let newer: Option<Vec<usize>> = siblings(found).iter().map(|value| self.first_newer(value, read)).collect();
        newer?.into_iter().max_by_key(|&write| (self.history.operations[write].completed, write))
    }

    /// Returns the last write that was acknowledged before `read`.
    fn last_before(&self, read: &Operation) -> Option<usize> {
        let operation = |index: usize| &self.history.operations[index];
        let ended = self.by_completion.partition_point(|&write| operation(write).completed <= read.invoked);
        self.by_completion[..ended].iter().rev().copied().find(|&write| precedes(operation(write), read))
    }

    /// Filters `writes`, which are in order of acknowledgement, to those that precede `read`.
    fn preceding(&self, writes: impl Iterator<Item = usize>, read: &Operation) -> impl Iterator<Item = usize> {
        let operation = |index: usize| &self.history.operations[index];
        let completed = writes.take_while(move |&write| operation(write).completed <= read.invoked);
        completed.filter(move |&write| precedes(operation(write), read))
    }

    /// Returns the first write to complete among those that follow every write of `found` and precede `read`.
    fn first_newer(&self, found: &Value, read: &Operation) -> Option<usize> {
        let between = self.between(found, read)?;
        let candidates = self.first_from.get(between.after).into_iter().chain(&between.touching).copied();
        candidates
            .filter(|&write| self.is_between(&between, write, read))
            .min_by_key(|&write| (self.history.operations[write].completed, write))
    }

    /// Counts the writes that precede `read` and are newer than every value that it returned.
    fn versions_behind(&self, found: &Value, read: &Operation) -> u64 {
        let newer = |value: &Value| self.between(value, read).map_or(0, |between| self.count(&between, read));
        siblings(found).iter().map(newer).min().unwrap_or_default()
    }

    /// Counts the writes between a value and a read: those that ended before the read, minus those that began before
    /// the value was written. The latter may include writes that outlast the read's start, which are added back.
    fn count(&self, between: &Between<'_>, read: &Operation) -> u64 {
        let operation = |index: usize| &self.history.operations[index];
        let ended = self.by_completion.partition_point(|&write| operation(write).completed < read.invoked);
        let lasted = (0..between.after).rev().take_while(|&place| self.last_until[place] >= read.invoked);
        let lasted = lasted.filter(|&place| operation(self.by_invocation[place]).completed >= read.invoked).count();
        let touching = between.touching.iter().filter(|&&write| self.is_between(between, write, read)).count();
        (ended + lasted + touching - between.after) as u64
    }

    fn is_between(&self, between: &Between<'_>, write: usize, read: &Operation) -> bool {
        let operation = |index: usize| &self.history.operations[index];
        precedes(operation(write), read)
            && between.sources.iter().all(|&source| precedes(operation(source), operation(write)))
    }

    /// Locates the writes that may lie between a value and a read. Returns `None` if the value was never written.
    fn between(&self, found: &Value, read: &Operation) -> Option<Between<'_>> {
        let operation = |index: usize| &self.history.operations[index];
        let sources = self.writers.of(found);
        if sources.is_empty() && *found != Value::Nil {
            return None;
        }
        let age = sources.iter().map(|&source| operation(source).completed).max();
        let after = self.by_invocation.partition_point(|&write| Some(operation(write).invoked) <= age);
        // Operations of one session may touch, so writes at the two boundary instants are checked one by one.
        let touching_age = self.by_invocation[..after].iter().rev();
        let touching_age = touching_age.take_while(|&&write| Some(operation(write).invoked) == age);
        let at = |time: Time| self.by_completion.partition_point(move |&write| operation(write).completed < time);
        let touching_read = self.by_completion[at(read.invoked)..].iter();
        let touching_read = touching_read.take_while(|&&write| operation(write).completed == read.invoked);
        let mut touching: Vec<usize> = touching_age.chain(touching_read).copied().collect();
        touching.sort_unstable();
        touching.dedup();
        Some(Between { sources, after, touching })
    }
}

/// The writes between a value and a read.
struct Between<'w> {
    /// The operations that wrote the value, or may have.
    sources: &'w [usize],
    /// The index in `by_invocation` of the first write that began after all `sources` had completed.
    after: usize,
    /// The writes that begin exactly when the last source completes, or end exactly when the read begins.
    touching: Vec<usize>,
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::growing::holds;
    use super::super::testing::{draws, history, kinds, perform_on, with_siblings};
    use super::*;

    #[test]
    fn a_read_is_stale_if_its_value_was_overwritten_before_it_began() {
        let check = |text: &str, expected: &[(u64, u64)]| {
            let history = history(text);
            let number = |index: usize| history.operations[index].number;
            let line = |stale: &StaleRead| (number(stale.read), stale.by.as_nanos() / 1_000_000_000);
            assert_eq!(stale_reads(&history).iter().map(line).collect::<Vec<_>>(), expected, "{text}");
        };
        check("1 w1 ok 0 1\n1 w2 ok 2 3\n2 r ok1 5 6", &[(2, 2)]);
        check("1 w1 ok 0 1\n1 w2 ok 2 3\n2 r ok2 5 6", &[]);
        // A read concurrent with the overwrite is fresh. Nil is stale after any write.
        check("1 w1 ok 0 1\n1 w2 ok 2 5\n2 r ok1 5 6", &[]);
        check("1 w1 ok 0 1\n2 r ok0 4 5", &[(1, 3)]);
        check("1 w1 ok 0 1\n1 w0 ok 2 3\n2 r ok0 4 5", &[]);
        // The first of two overwriting writes counts.
        check("1 w1 ok 0 1\n1 w2 ok 2 3\n1 w3 ok 4 5\n2 r ok1 7 8", &[(3, 4)]);
        // A write of unknown outcome makes no value stale, and its own value is never stale.
        check("1 w1 ok 0 1\n3 w2 info 2 3\n2 r ok1 5 6", &[]);
        check("3 w1 info 0 1\n1 w2 ok 2 3\n2 r ok1 5 6", &[]);
        // Back-to-back operations of one session are ordered.
        check("1 w1 ok 0 1\n1 w2 ok 1 2\n1 r ok1 2 3", &[(2, 0)]);
        check("1 w1 ok 0 1\n1 c1>2 ok 1 2\n2 r ok1 4 5", &[(2, 2)]);
        // A value that was never written is a different anomaly.
        check("1 w1 ok 0 1\n2 r ok7 4 5", &[]);
        // Siblings are stale only if all are, and staleness counts from the last overwrite.
        check("1 w1 ok 0 1\n2 w2 ok 0 2\n1 w3 ok 3 4\n2 r ok1|3 6 7", &[]);
        check("1 w1 ok 0 1\n2 w2 ok 0 2\n1 w3 ok 3 4\n2 r ok1|2 6 7", &[(3, 2)]);
        check("1 w1 ok 0 1\n1 w2 ok 2 3\n1 w3 ok 4 5\n2 r ok1|2 8 9", &[(3, 3)]);
        // Logs and sets: the first element that is missing.
        check("1 +1 ok 0 1\n1 +2 ok 2 3\n1 +3 ok 4 5\n2 r ok[1] 8 9", &[(3, 5)]);
        check("1 +1 ok 0 1\n1 +2 ok 2 3\n2 r ok[1,2] 8 9", &[]);
        check("1 i1 ok 0 1\n1 i2 info 2 3\n2 r ok[1] 8 9", &[]);
        check("1 i1 ok 0 1\n2 r ok0 8 9", &[(1, 7)]);
        check("1 i1 ok 0 1\n1 i2 ok 0 1\n2 r ok[1]|[2] 8 9", &[]);
        // The kind of this object is unknown.
        check("1 i1 ok 0 1\n1 w2 ok 2 3\n2 r ok[1] 8 9", &[]);
    }

    #[test]
    fn a_read_knows_how_many_versions_it_is_behind() {
        let check = |text: &str, expected: &[u64]| {
            let behind: Vec<u64> = freshness(&history(text)).iter().map(|read| read.versions_behind).collect();
            assert_eq!(behind, expected, "{text}");
        };
        check("1 w1 ok 0 1\n2 r ok1 2 3\n1 w2 ok 4 5\n1 w3 ok 6 7\n2 r ok1 8 9\n2 r ok3 10 11", &[0, 2, 0]);
        // A write does not count if it overlaps the write of the returned value, or overlaps the read.
        check("1 w1 ok 0 2\n3 w4 ok 1 7\n1 w2 ok 3 4\n1 w3 ok 5 9\n2 r ok1 8 9", &[1]);
        check("1 w1 ok 0 1\n1 w2 ok 1 2\n1 r ok1 2 3", &[1]);
        check("1 w1 ok 0 1\n1 w2 info 2 3\n2 r ok0 8 9", &[1]);
        check("1 w1 ok 0 1\n1 w2 ok 2 3\n1 w3 ok 4 5\n2 r ok1|2 8 9", &[1]);
        check("1 +1 ok 0 1\n1 +2 ok 2 3\n1 +3 ok 4 5\n2 r ok[1] 8 9", &[2]);
    }

    #[test]
    fn a_read_knows_how_long_it_could_have_been_stale() {
        let history = history("2 r ok0 0 1\n1 w1 ok 2 3\n1 w2 ok 4 5\n2 r ok2 7 8");
        let first_write: Vec<_> = freshness(&history).iter().map(|freshness| freshness.first_write).collect();
        assert_eq!(first_write, [None, Some(Span::from_secs(4))]);
    }

    /// A naive oracle: returns each stale read, the write that it missed, and the number of versions that it is
    /// behind.
    fn naive(history: &History) -> Vec<(usize, usize, u64)> {
        let operations = &history.operations;
        let completed = |&write: &usize| (operations[write].completed, write);
        let mut stale = Vec::new();
        for (index, read) in operations.iter().enumerate() {
            let (true, Outcome::Ok(found)) = (read.request.is_read(), &read.outcome) else { continue };
            let same_key = |o: &&Operation| o.request.key() == read.request.key();
            let preceding = |&write: &usize| {
                let operation = &operations[write];
                written(operation).is_some() && same_key(&operation) && precedes(operation, read)
            };
            let preceding = || (0..operations.len()).filter(preceding);
            let first_newer = |value: &Value| {
                let is_source = |o: &&Operation| written(o) == Some(Written::Value(value));
                let sources: Vec<_> = operations.iter().filter(same_key).filter(is_source).collect();
                let is_newer = |&write: &usize| sources.iter().all(|source| precedes(source, &operations[write]));
                let first = preceding().filter(is_newer).min_by_key(completed);
                first.filter(|_| !sources.is_empty() || *value == Value::Nil)
            };
            let is_missing = |&write: &usize| match written(&operations[write]) {
                Some(Written::Element(element)) => !siblings(found).iter().any(|value| holds(value, element)),
                _ => false,
            };
            let newer: Option<Vec<usize>> = siblings(found).iter().map(first_newer).collect();
            let count_newer = |value: &Value| {
                let is_source = |o: &&Operation| written(o) == Some(Written::Value(value));
                let sources: Vec<_> = operations.iter().filter(same_key).filter(is_source).collect();
                let is_acknowledged = |&write: &usize| operations[write].outcome.is_answered();
                let is_newer = |&write: &usize| sources.iter().all(|source| precedes(source, &operations[write]));
                preceding().filter(is_acknowledged).filter(is_newer).count() as u64
            };
            let is_growing =
                operations.iter().filter(same_key).any(|o| matches!(written(o), Some(Written::Element(_))));
            let by = match is_growing {
                true => preceding().filter(is_missing).min_by_key(completed),
                false => newer.and_then(|newer| newer.into_iter().max_by_key(completed)),
            };
            let behind = match is_growing {
                true => preceding().filter(is_missing).count() as u64,
                false => siblings(found).iter().map(count_newer).min().unwrap_or_default(),
            };
            stale.extend(by.map(|by| (index, by, behind)));
        }
        stale
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn stale_reads_are_those_of_the_definition(draws in draws(0..30, 2, 4), unique: bool, kind in kinds()) {
            let history = with_siblings(perform_on(&draws, unique, kind));
            let by = |read: &Freshness| Some((read.read, read.stale?.overwritten_by, read.versions_behind));
            let found: Vec<_> = freshness(&history).iter().filter_map(by).collect();
            prop_assert_eq!(found, naive(&history));
        }
    }
}
