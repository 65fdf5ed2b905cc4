//! The contract of an eventually consistent counter, as in Maelstrom's `pn-counter`. A final read returns the sum of all acknowledged
//! additions and of any of the unknown ones. Earlier reads may return anything.

use std::collections::BTreeMap;

use partita_host::{Request, Value};
use partita_kernel::Arrange;
use partita_load::{History, Outcome};

use super::counter::{IMPOSSIBLE_SUM, is_counter};
use crate::Consistent;
use crate::precedence::objects;
use crate::sentence::{clause, count};

/// Each unknown addition can double the number of possible sums. The check gives up after it has built this many ranges of them.
const MOST_RANGES: usize = 1_000_000;

/// The smallest and the largest of some consecutive sums.
type SumRange = (i128, i128);

/// The values that a counter can end with.
struct FinalSums {
    bounds: SumRange,
    /// The sums in ascending, disjoint ranges; `None` if there are too many.
    ranges: Option<Vec<SumRange>>,
}

impl FinalSums {
    fn new(history: &History, operations: &[usize], initial: i64) -> Self {
        let mut certain = i128::from(initial);
        let mut unknown = Vec::new();
        for &index in operations {
            let operation = &history.operations[index];
            match (&operation.request, &operation.outcome) {
                (Request::Add { delta, .. }, Outcome::Ok(_)) => certain += i128::from(*delta),
                (Request::Add { delta, .. }, Outcome::Info(_)) => unknown.push(i128::from(*delta)),
                _ => {}
            }
        }

        let least = certain + unknown.iter().filter(|delta| delta.is_negative()).sum::<i128>();
        let greatest = certain + unknown.iter().filter(|delta| delta.is_positive()).sum::<i128>();
        Self { bounds: (least, greatest), ranges: subset_sums(certain, unknown) }
    }

    /// Returns `None` if that is unknown.
    fn contains(&self, sum: i128) -> Option<bool> {
        let (least, greatest) = self.bounds;
        if sum <= least || sum >= greatest {
            return Some(sum == least || sum == greatest);
        }

        let ranges = self.ranges.as_ref()?;
        let (low, _) = ranges[ranges.partition_point(|&(_, high)| high < sum)];
        Some(low <= sum)
    }

    /// Returns a clause that says why the counter cannot end with this sum.
    fn objection(&self, sum: i128) -> String {
        let (least, greatest) = self.bounds;
        if least == greatest {
            format!("the additions put the sum at {least}")
        } else if sum < least || sum > greatest {
            format!("the additions put the sum between {least} and {greatest}")
        } else {
            "no choice among the additions of unknown outcome gives that sum".to_owned()
        }
    }
}

/// Returns `base` plus each subset of `deltas`, or `None` if that takes too much work.
fn subset_sums(base: i128, mut deltas: Vec<i128>) -> Option<Vec<SumRange>> {
    // Small additions close the gaps between the sums, so they go first.
    deltas.arrange_by_key(|delta| delta.abs());
    let mut ranges = vec![(base, base)];
    let mut budget = MOST_RANGES;

    for delta in deltas {
        budget = budget.checked_sub(2 * ranges.len())?;
        let mut both: Vec<SumRange> = ranges.iter().map(|(low, high)| (low + delta, high + delta)).collect();
        both.append(&mut ranges);
        both.arrange();

        for (low, high) in both {
            match ranges.last_mut() {
                Some((_, last)) if low <= *last + 1 => *last = high.max(*last),
                _ => ranges.push((low, high)),
            }
        }
    }
    Some(ranges)
}

/// Returns the final reads of a counter, each with its sum if it was answered. A read is final if it is its session's last
/// operation on the counter, and began after every addition had been acknowledged or, if its outcome is unknown, had begun.
fn final_reads(history: &History, operations: &[usize]) -> BTreeMap<usize, Option<i128>> {
    let mut last_of_session = BTreeMap::new();
    let mut last_addition = None;
    for &index in operations {
        let operation = &history.operations[index];
        last_of_session.insert(operation.session, index);
        match (&operation.request, &operation.outcome) {
            (Request::Add { .. }, Outcome::Ok(_)) => last_addition = last_addition.max(Some(operation.completed)),
            (Request::Add { .. }, Outcome::Info(_)) => last_addition = last_addition.max(Some(operation.invoked)),
            _ => {}
        }
    }

    let mut reads = BTreeMap::new();
    for index in last_of_session.into_values() {
        let operation = &history.operations[index];
        let sum = match operation.outcome {
            Outcome::Ok(Value::Int(sum)) => Some(sum.into()),
            Outcome::Ok(Value::Nil) => Some(0),
            _ => None,
        };
        if operation.request.is_read() && Some(operation.invoked) > last_addition {
            reads.insert(index, sum);
        }
    }
    reads
}

/// Checks the final reads of every counter. Counters begin at `initial`.
pub fn eventual_counters(history: &History, initial: i64) -> Consistent {
    let mut judged: u64 = 0;
    let mut unanswered: u64 = 0;
    let mut doubt = None;

    for (key, operations) in objects(history) {
        if !is_counter(history, &operations) {
            doubt.get_or_insert_with(|| format!("{key} is not a counter"));
            continue;
        }

        let reads = final_reads(history, &operations);
        if reads.values().all(Option::is_none) {
            doubt.get_or_insert_with(|| {
                format!("no process ends with an answered read of {key} that began after all additions")
            });
            continue;
        }

        let sums = FinalSums::new(history, &operations, initial);
        for (read, sum) in reads {
            let Some(sum) = sum else {
                unanswered += 1;
                continue;
            };
            match sums.contains(sum) {
                Some(true) => judged += 1,
                Some(false) => {
                    let explanation = format!(
                        "On {key}: {} as its final read, but {}.",
                        clause(history, read),
                        sums.objection(sum)
                    );
                    return Consistent::No {
                        anomaly: Some(IMPOSSIBLE_SUM.to_owned()),
                        explanation: explanation.into(),
                        operations: vec![read],
                    };
                }
                None => {
                    doubt.get_or_insert_with(|| {
                        format!("the additions of unknown outcome to {key} have too many possible sums")
                    });
                }
            }
        }
    }

    let compared = format!("{} compared with the additions", count(judged, "final read"));
    match doubt {
        Some(why) => Consistent::Unknown { why },
        None if unanswered > 0 => {
            Consistent::Yes(Some(format!("{compared}; {unanswered} more got no answer").into()))
        }
        None => Consistent::Yes(Some(compared.into())),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::testing::{cases, history};

    fn holds(text: &str) -> Option<bool> {
        match eventual_counters(&history(text), 0) {
            Consistent::Yes(_) => Some(true),
            Consistent::No { .. } => Some(false),
            Consistent::Unknown { .. } => None,
        }
    }

    fn unknown_additions(deltas: impl IntoIterator<Item = i64>) -> String {
        (10..).zip(deltas).map(|(session, delta)| format!("{session} a{delta} info 0 -\n")).collect()
    }

    #[test]
    fn only_the_last_read_of_a_session_after_all_additions_is_final() {
        assert_eq!(holds("1 a3 ok 0 1\n2 r ok0 2 3\n2 r ok3 4 5"), Some(true));
        assert_eq!(holds("1 a3 ok 0 1\n2 r ok0 2 3\n1 r ok3 4 5"), Some(false));
        assert_eq!(holds("1 a3 ok 0 1\n2 r ok0 2 3\n2 r fail 4 5\n1 r ok3 4 5"), Some(true));
        assert_eq!(holds("1 a3 ok 0 3\n2 r ok0 2 4"), None);
        assert_eq!(holds("1 a3 fail 0 1\n2 r ok3 2 3"), Some(false));
        assert_eq!(holds("1 a3 ok 0 1\n1 r ok3 2 3\n2 a1@1 ok 0 1"), None);
    }

    #[test]
    fn too_many_possible_sums_make_the_answer_unknown() {
        let additions = unknown_additions((0..30).map(|power| 3_i64.pow(power)));
        assert_eq!(holds(&format!("{additions}1 r ok2 2 3")), None);
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, cases: cases(500), ..ProptestConfig::default() })]

        #[test]
        fn a_final_sum_is_that_of_some_subset(deltas in prop::collection::vec(-9..10_i64, 0..6), sum in -12..22_i64) {
            let is_possible = (0..1 << deltas.len()).any(|subset| {
                let chosen = deltas.iter().enumerate().filter(|(place, _)| subset >> place & 1 == 1);
                5 + chosen.map(|(_, delta)| delta).sum::<i64>() == sum
            });
            let text = format!("{}1 a5 ok 0 1\n1 r ok{sum} 2 3", unknown_additions(deltas));
            prop_assert_eq!(holds(&text), Some(is_possible));
        }
    }
}
