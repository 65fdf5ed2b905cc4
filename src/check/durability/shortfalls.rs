//! Losses among writes that leave the same trace: the additions to a counter, and the appends of one element.

use partita_host::{Key, Request, Value};
use partita_kernel::Arrange;
use partita_load::Outcome;

use super::{ObjectWrites, WriteAnomalies, holdings};
use crate::final_state::LiveReplicas;
use crate::finding::{Text, text};
use crate::growing::elements;
use crate::sentence::clause;
use crate::writes::siblings;

/// An object shows less than some acknowledged writes add up to. It is unknown which of them are missing.
pub struct Shortfall {
    /// The index and the size of each write. An append has the size 1.
    pub writes: Vec<(usize, i64)>,
    pub missing: i64,
    /// The appended element; `None` for a counter.
    element: Option<i64>,
}

impl Shortfall {
    fn new(writes: Vec<(usize, i64)>, shown: i64, element: Option<i64>) -> Option<Self> {
        let missing = total_size(&writes).saturating_sub(shown);
        (missing > 0).then_some(Self { writes, missing, element })
    }
}

fn total_size(writes: &[(usize, i64)]) -> i64 {
    writes.iter().fold(0, |sum, &(_, size)| sum.saturating_add(size))
}

/// The values of an object on its live replicas, or else in its last read and in the reads that overlap it.
struct LastValues<'v> {
    values: Vec<&'v Value>,
    read: Option<usize>,
}

/// Returns a counter's value as a number; nil counts as 0.
const fn number(value: &Value) -> Option<i64> {
    match value {
        Value::Nil => Some(0),
        Value::Int(number) => Some(*number),
        _ => None,
    }
}

impl ObjectWrites<'_> {
    fn last_values<'v>(&'v self, end: &'v LiveReplicas, key: Key) -> Option<LastValues<'v>> {
        let values = end.values(key);
        if !values.is_empty() {
            return Some(LastValues { values, read: None });
        }

        let operations = &self.history.operations;
        let is_read = |&index: &usize| operations[index].request.is_read() && operations[index].outcome.is_answered();
        let last = self.operations.iter().copied().filter(is_read).max_by_key(|&read| operations[read].invoked)?;
        let overlapping = self.operations.iter().filter(|&&read| !self.precedes(read, last));
        Some(LastValues { values: overlapping.filter_map(|&read| self.seen(read)).collect(), read: Some(last) })
    }

    /// Returns the acknowledged operations whose effect these values have to show.
    fn due_in(&self, last: &LastValues<'_>) -> impl Iterator<Item = usize> {
        self.operations.iter().copied().filter(|&index| {
            matches!(self.history.operations[index].outcome, Outcome::Ok(_))
                && last.read.is_none_or(|read| self.precedes(index, read))
        })
    }

    fn delta(&self, index: usize) -> i64 {
        if let Request::Add { delta, .. } = self.history.operations[index].request { delta } else { 0 }
    }

    /// Returns the sign that all additions share. With mixed signs, a low sum could also mean an extra subtraction.
    fn sign_of_additions(&self) -> Option<i64> {
        let possible = self
            .operations
            .iter()
            .filter(|&&index| !matches!(self.history.operations[index].outcome, Outcome::Fail(_)));
        let mut signs = possible.map(|&index| self.delta(index).signum()).filter(|&sign| sign != 0);
        signs.next().filter(|&first| signs.all(|sign| sign == first))
    }

    /// Returns the elements that a log has, but less often than they were appended.
    fn shortfalls_of_appends(&self, last: &LastValues<'_>) -> Vec<Shortfall> {
        let appends = self.due_in(last).filter_map(|index| match self.history.operations[index].request {
            Request::Append { element, .. } => Some((element, index)),
            _ => None,
        });
        let mut appends: Vec<_> = appends.collect();
        appends.sort_unstable();

        let mut repeats = appends.chunk_by(|one, other| one.0 == other.0).filter(|equal| equal.len() > 1).peekable();
        if repeats.peek().is_none() {
            return Vec::new();
        }

        let logs: Vec<_> = last.values.iter().map(|value| sorted_elements(value)).collect();
        let mut shortfalls = Vec::new();
        for equal in repeats {
            let element = equal[0].0;
            let copies = logs
                .iter()
                .map(|log| log.partition_point(|&it| it <= element) - log.partition_point(|&it| it < element));
            if let Some(copies @ 1..) = copies.max() {
                let writes = equal.iter().map(|&(_, write)| (write, 1)).collect();
                shortfalls.extend(Shortfall::new(writes, copies as i64, Some(element)));
            }
        }
        shortfalls
    }
}

fn sorted_elements(value: &Value) -> Vec<i64> {
    let mut all: Vec<_> = siblings(value).iter().filter_map(elements).flatten().copied().collect();
    all.sort_unstable();
    all
}

impl WriteAnomalies {
    /// Finds the shortfalls of an object. The fewest writes that explain one count as lost: first the suspects, and then the latest.
    pub(super) fn by_sum(
        &mut self,
        object: &ObjectWrites<'_>,
        (end, key): (&LiveReplicas, Key),
        is_suspect: &dyn Fn(usize) -> bool,
        selected: &dyn Fn(usize) -> bool,
    ) {
        let operations = &object.history.operations;
        let has_sums = object
            .operations
            .iter()
            .any(|&index| matches!(operations[index].request, Request::Add { .. } | Request::Append { .. }));
        let Some(last) = has_sums.then(|| object.last_values(end, key)).flatten() else { return };

        let of_counter = self.examine_counter(object, &last);
        for mut shortfall in of_counter.into_iter().chain(object.shortfalls_of_appends(&last)) {
            shortfall.writes.arrange_by_key(|&(write, size)| (is_suspect(write), size, operations[write].completed));
            let total = total_size(&shortfall.writes);

            let earlier = self.found.len();
            let mut unexplained = shortfall.missing;
            for &(write, size) in shortfall.writes.iter().rev() {
                self.add((write, last.read), selected, &|| {
                    let found = match last.read {
                        Some(read) => text!("in the last read {}", clause(object.history, read)),
                        None => text!("at the end {}", holdings(end, key)),
                    };
                    match shortfall.element {
                        Some(element) => lost_append(key, element, total, found),
                        None => lost_addition(key, total * object.delta(write).signum(), found),
                    }
                });

                unexplained -= size;
                if unexplained <= 0 {
                    break;
                }
            }

            // If nothing of the group is left, each of its writes is lost for certain.
            self.found[earlier..].iter_mut().for_each(|lost| lost.is_representative = shortfall.missing < total);
            self.shortfalls.push(shortfall);
        }
    }

    fn examine_counter(&mut self, object: &ObjectWrites<'_>, last: &LastValues<'_>) -> Option<Shortfall> {
        let sign = object.sign_of_additions()?;
        let sums = last.values.iter().flat_map(|value| siblings(value)).filter_map(number);
        let shown = sums.map(|sum| sum.saturating_mul(sign)).max()?;

        let sizes = object.due_in(last).map(|write| (write, object.delta(write).saturating_abs()));
        let writes: Vec<_> = sizes.filter(|&(_, size)| size != 0).collect();
        self.examined.extend(writes.iter().map(|&(write, _)| write));
        Shortfall::new(writes, shown, None)
    }
}

fn lost_addition(key: Key, sum: i64, found: Text) -> Text {
    text!(
        "an addition to {}. The acknowledged additions sum to {}, but {}. Additions cannot be told apart, so the last ones are \
         counted as lost.",
        key,
        sum,
        found
    )
}

fn lost_append(key: Key, element: i64, appends: i64, found: Text) -> Text {
    text!(
        "an append of {} to {}. {} such appends were acknowledged, but {}. They cannot be told apart, so the last ones are \
         counted as lost.",
        element,
        key,
        appends,
        found
    )
}

#[cfg(test)]
mod tests {
    use super::super::lost_writes;
    use crate::final_state::{LiveReplicas, Replica};
    use crate::testing::history;
    use partita_host::{Key, Value};

    #[test]
    fn a_counter_that_shows_too_little_has_lost_additions() {
        let check = |text: &str, held: &[i64], expected: &[usize]| {
            let replica =
                |&held: &i64| Replica { entries: vec![(Key(0), 1, Value::Int(held))], ..Replica::default() };
            let end = LiveReplicas::from_reports(&held.iter().map(replica).collect::<Vec<_>>());
            let lost: Vec<usize> = lost_writes(&history(text), &end).found.iter().map(|lost| lost.write).collect();
            assert_eq!(lost, expected, "{text} then {held:?}");
        };
        let three = "1 a1 ok 0 1\n1 a1 ok 2 3\n1 a1 info 4 5\n1 a1 fail 6 7";
        check(three, &[2], &[]);
        check(three, &[3], &[]);
        check(three, &[1], &[1]);
        check(three, &[1, 2], &[]);
        check(three, &[0], &[0, 1]);
        // Without a live replica, reads are the evidence.
        check("1 a1 ok 0 1\n1 a1 ok 2 3\n2 r ok1 4 5", &[], &[1]);
        check("1 a1 ok 0 1\n1 a1 ok 2 5\n2 r ok1 4 5", &[], &[]);
        check("1 a1 ok 0 1\n1 a1 ok 2 3\n2 r ok1 4 6\n2 r ok2 5 7", &[], &[]);
    }
}
