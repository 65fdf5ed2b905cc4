//! Lost additions: a counter shows less than was acknowledged.

use super::{ObjectWrites, WriteAnomalies, holdings};
use crate::final_state::LiveReplicas;
use crate::finding::text;
use crate::sentence::clause;
use crate::writes::siblings;
use partita_host::{Key, Request, Value};
use partita_kernel::Arrange;
use partita_load::Outcome;

/// Returns a counter's value as a number; nil counts as 0.
fn number(value: &Value) -> Option<i64> {
    match value {
        Value::Nil => Some(0),
        Value::Int(number) => Some(*number),
        _ => None,
    }
}

impl WriteAnomalies {
    /// Judges a counter whose additions all have the same sign. With mixed signs, a low sum could also mean an extra
    /// subtraction. It is unknown which additions are missing, so this reports the fewest that explain the difference,
    /// preferring the latest.
    pub(super) fn by_sum(
        &mut self,
        object: &ObjectWrites<'_>,
        (end, key): (&LiveReplicas, Key),
        selected: &dyn Fn(usize) -> bool,
    ) {
        let operations = &object.history.operations;
        let delta = |index: usize| match operations[index].request {
            Request::Add { delta, .. } => delta,
            _ => 0,
        };
        let may_be_done =
            |&&index: &&usize| !matches!(operations[index].outcome, Outcome::Fail(_)) && delta(index) != 0;
        let mut signs = object.operations.iter().filter(may_be_done).map(|&index| delta(index) > 0);
        let Some(grows) = signs.next().filter(|&first| signs.all(|sign| sign == first)) else { return };
        let size = |number: i64| if grows { number } else { number.saturating_neg() };
        let largest =
            |values: &mut dyn Iterator<Item = &Value>| values.flat_map(siblings).filter_map(number).map(size).max();
        let values = end.values(key);
        let is_read = |&index: &usize| operations[index].request.is_read() && operations[index].outcome.is_answered();
        let last = object.operations.iter().copied().filter(is_read).max_by_key(|&read| operations[read].invoked);
        let (shown_by, shown) = match last {
            _ if !values.is_empty() => (None, largest(&mut values.iter().copied())),
            Some(last) => {
                // Reads that overlap the last read may have seen a larger sum.
                let mut seen = object
                    .operations
                    .iter()
                    .filter(|&&read| !object.precedes(read, last))
                    .filter_map(|&i| object.seen(i));
                (Some(last), largest(&mut seen))
            }
            None => return,
        };
        let Some(shown) = shown else { return };
        let is_acknowledged = |&index: &usize| {
            delta(index) != 0
                && matches!(operations[index].outcome, Outcome::Ok(_))
                && shown_by.is_none_or(|read| object.precedes(index, read))
        };
        let mut acknowledged: Vec<usize> = object.operations.iter().copied().filter(is_acknowledged).collect();
        self.examined.extend(&acknowledged);
        let sum = acknowledged.iter().fold(0i64, |sum, &index| sum.saturating_add(size(delta(index))));
        acknowledged.arrange_by_key(|&index| (size(delta(index)), operations[index].completed));
        let mut missing = sum.saturating_sub(shown);
        while missing > 0
            && let Some(write) = acknowledged.pop()
        {
            missing -= size(delta(write));
            self.add((write, shown_by), selected, &|| {
                let found = match shown_by {
                    Some(read) => text!("in the last read {}", clause(object.history, read)),
                    None => text!("at the end {}", holdings(end, key)),
                };
                text!(
                    "an addition to {}. The acknowledged additions sum to {}, but {}. Additions cannot be told apart, so the last ones are counted as lost.",
                    key, size(sum), found
                )
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::lost_writes;
    use crate::final_state::{FinalState, Replica};
    use crate::testing::history;
    use partita_host::{Key, Value};

    #[test]
    fn a_counter_that_shows_too_little_has_lost_additions() {
        let check = |text: &str, held: &[i64], expected: &[usize]| {
            let replica =
                |&held: &i64| Replica { entries: vec![(Key(0), 1, Value::Int(held))], ..Replica::default() };
            let end = FinalState::new(&held.iter().map(replica).collect::<Vec<_>>());
            let lost: Vec<usize> = lost_writes(&history(text), &end).lost.iter().map(|lost| lost.write).collect();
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
