//! Long forks: two reads of the same registers that disagree about which of two writes came first (as Jepsen's test
//! of that name).
//!
//! Each register is written once, so a read shows which writes it has seen. Of any two reads of the same registers,
//! one must have seen every write that the other has. Snapshot isolation guarantees this; parallel snapshot isolation
//! does not.

use std::collections::{BTreeMap, BTreeSet};

use crate::sentence::clause;
use partita_host::{Key, Request, Value};
use partita_kernel::{Arrange, Gather};
use partita_load::{History, Operation, Outcome};

/// The result of the search for long forks. Operations are indices into the history.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LongForks {
    /// How many reads were answered.
    pub reads: u64,
    /// The number of reads that saw some but not all writes to their registers. Only these can form a fork.
    pub telling: u64,
    /// One pair of contradicting reads for each group of registers that has a fork.
    pub forks: Vec<[usize; 2]>,
    /// A register that was written twice or read with two values, which this check cannot judge.
    pub rewritten: Option<Key>,
}

/// Finds long forks among the read-only transactions, grouped by the registers that they read.
pub fn long_forks(history: &History) -> LongForks {
    let mut found = LongForks { rewritten: written_twice(history), ..LongForks::default() };
    // For each group of registers: its reads, each with the registers that it found written.
    let mut groups: BTreeMap<BTreeSet<Key>, Vec<(BTreeSet<Key>, usize)>> = BTreeMap::new();
    let mut values: BTreeMap<Key, &Value> = BTreeMap::new();
    for (index, operation) in history.operations.iter().enumerate() {
        let Some(read) = read(operation) else { continue };
        let written = || read.iter().filter(|(_, value)| **value != Value::Nil);
        for &(key, value) in written() {
            if *values.entry(key).or_insert(value) != value {
                found.rewritten.get_or_insert(key);
            }
        }
        let keys: BTreeSet<Key> = read.iter().map(|&(key, _)| key).gather();
        let seen: BTreeSet<Key> = written().map(|&(key, _)| key).gather();
        found.reads += 1;
        found.telling += u64::from(!seen.is_empty() && seen.len() < keys.len());
        groups.entry(keys).or_default().push((seen, index));
    }
    for reads in groups.values_mut() {
        // Inclusion is transitive, so it is enough to compare neighbours in order of size.
        reads.arrange_by_key(|(seen, index)| (seen.len(), *index));
        let fork = reads.windows(2).find(|pair| !pair[0].0.is_subset(&pair[1].0));
        found.forks.extend(fork.map(|pair| [pair[0].1.min(pair[1].1), pair[0].1.max(pair[1].1)]));
    }
    found.forks.arrange();
    found
}

/// Returns the value that a read-only transaction found in each register.
fn read(operation: &Operation) -> Option<Vec<(Key, &Value)>> {
    let (Request::Transaction(parts), Outcome::Ok(Value::Answers(found))) = (&operation.request, &operation.outcome)
    else {
        return None;
    };
    let is_read = !parts.is_empty() && parts.iter().all(Request::is_read);
    is_read.then(|| parts.iter().filter_map(Request::key).zip(found).collect())
}

/// Finds a register that two single-write transactions both write.
fn written_twice(history: &History) -> Option<Key> {
    let mut written = BTreeSet::new();
    let mut writes = history.operations.iter().filter_map(|operation| match &operation.request {
        Request::Transaction(parts) => match parts.as_slice() {
            [Request::Write { key, .. }] => Some(*key),
            _ => None,
        },
        _ => None,
    });
    writes.find(|&key| !written.insert(key))
}

impl LongForks {
    /// The first fork in a sentence.
    pub fn story(&self, history: &History) -> Option<String> {
        let &[one, other] = self.forks.first()?;
        let [one, other] = [one, other].map(|index| clause(history, index));
        Some(format!("{one}; {other}: each has seen a write that the other has not."))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::testing::{cases, performed};

    /// Builds a history of consecutive transactions. `r1+2-` finds register 1 written and 2 unwritten; `w1` writes
    /// register 1.
    fn history(transactions: &[&str]) -> History {
        let digits =
            |text: &str| -> Vec<u64> { text.chars().filter_map(|c| c.to_digit(10)).map(u64::from).collect() };
        let operation = |(number, text): (u64, &&str)| {
            let keys = digits(text).into_iter().map(Key);
            let seen = text.chars().filter(|c| "+-*".contains(*c)).map(|c| match c {
                '+' => Value::Int(1),
                '*' => Value::Int(2),
                _ => Value::Nil,
            });
            let request = match text.starts_with('r') {
                true => Request::Transaction(keys.map(|key| Request::Read { key }).collect()),
                false => Request::Transaction(keys.map(|key| Request::Write { key, value: Value::Int(1) }).collect()),
            };
            let outcome = Outcome::Ok(Value::Answers(seen.collect()));
            performed(number, 0, request, [2 * number, 2 * number + 1], outcome)
        };
        History { clients: vec!["t".into()], operations: (0..).zip(transactions).map(operation).collect() }
    }

    #[test]
    fn reads_agree_in_what_was_written_first() {
        let check = |transactions: &[&str], expected: &[[usize; 2]]| {
            assert_eq!(long_forks(&history(transactions)).forks, expected, "{transactions:?}");
        };
        check(&["w1", "w2", "r1+2-", "r1+2+", "r1-2-"], &[]);
        check(&["r1+2-", "r2+1-"], &[[0, 1]]);
        // Reads of different registers are not compared. Each group reports its own fork.
        check(&["r1+2-", "r2+3-", "r1-3+"], &[]);
        check(&["r1+2-3+", "r4+5-", "r1+2+3-", "r5+4-"], &[[0, 2], [1, 3]]);
        let rewritten = |transactions: &[&str]| long_forks(&history(transactions)).rewritten;
        assert_eq!(rewritten(&["w1", "w1"]), Some(Key(1)));
        assert_eq!(rewritten(&["r1+2-", "r1*2-"]), Some(Key(1)));
        assert_eq!(rewritten(&["w1", "w2", "r1+2+"]), None);
        let history = history(&["r1+2-", "r2+1-"]);
        let story = "t-0 reads k1 = 1, k2 = nil (0s to 1ns); t-1 reads k2 = 1, k1 = nil (2ns to 3ns): each has seen a write that the other \
                     has not.";
        assert_eq!(long_forks(&history).story(&history).as_deref(), Some(story));
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, cases: cases(500), ..ProptestConfig::default() })]

        #[test]
        fn a_fork_is_found_if_any_two_reads_have_one(reads in proptest::collection::vec((0u8..2, 0u8..8), 0..8)) {
            let text = |&(group, bits): &(u8, u8)| {
                let sign = |place: u8| if bits >> place & 1 == 1 { '+' } else { '-' };
                (0..3).fold("r".to_owned(), |text, place| format!("{text}{}{}", 3 * group + place, sign(place)))
            };
            let texts: Vec<String> = reads.iter().map(text).collect();
            let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
            let differ = |&(group, one): &(u8, u8), &(other_group, other): &(u8, u8)| {
                group == other_group && one & !other != 0 && other & !one != 0
            };
            let expected = reads.iter().any(|one| reads.iter().any(|other| differ(one, other)));
            prop_assert_eq!(!long_forks(&history(&texts)).forks.is_empty(), expected, "{:?}", texts);
        }
    }
}
