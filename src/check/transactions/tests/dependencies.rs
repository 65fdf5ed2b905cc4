//! An oracle for histories of lists that computes every dependency between every pair of transactions, as Adya and
//! Cerone define the levels, with no reduction and no budget.

use super::oracle::precedes;
use super::weak::{Reading, is_list, keys, longest, reads, written};
use super::*;

/// A precedence relation between transactions.
#[derive(Clone)]
struct Pairs(Vec<Vec<bool>>);

impl Pairs {
    fn new(count: usize, holds: impl Fn(usize, usize) -> bool) -> Self {
        Self((0..count).map(|a| (0..count).map(|b| a != b && holds(a, b)).collect()).collect())
    }

    fn or(&self, other: &Self) -> Self {
        let each =
            |(one, other): (&Vec<bool>, &Vec<bool>)| one.iter().zip(other).map(|(one, other)| one | other).collect();
        Self(self.0.iter().zip(&other.0).map(each).collect())
    }

    /// The composition of this relation with `other`.
    fn then(&self, other: &Self) -> Self {
        let count = self.0.len();
        let comes = |a: usize, b: usize| (0..count).any(|via| self.0[a][via] && other.0[via][b]);
        Self((0..count).map(|a| (0..count).map(|b| comes(a, b)).collect()).collect())
    }

    /// The transitive closure of this relation.
    fn closed(mut self) -> Self {
        let count = self.0.len();
        for via in 0..count {
            for a in 0..count {
                for b in 0..count {
                    self.0[a][b] |= self.0[a][via] && self.0[via][b];
                }
            }
        }
        self
    }

    fn are_acyclic(self) -> bool {
        self.closed().0.iter().enumerate().all(|(a, after)| !after[a])
    }

    /// Whether this relation and `other` order some pair in opposite ways.
    fn contradict(&self, other: &Self) -> bool {
        let count = self.0.len();
        (0..count).any(|a| (0..count).any(|b| self.0[a][b] && other.0[b][a]))
    }
}

/// All dependencies of a history of lists in which nothing else is wrong.
pub(super) struct Dependencies {
    ww: Pairs,
    wr: Pairs,
    rw: Pairs,
    /// The reads-from relation.
    shown: Pairs,
    before: Pairs,
    /// Whether every append to each list was read, except perhaps the last.
    are_ordered: bool,
}

impl Dependencies {
    pub(super) fn new(history: &TransactionHistory, order: Order) -> Self {
        let transactions = history.transactions();
        let count = transactions.len();
        let readings = reads(history);
        let lists: Vec<(Key, Vec<i64>)> = keys(history).into_iter().map(|key| (key, longest(history, key))).collect();
        assert!(lists.iter().all(|&(key, _)| is_list(history, key)));
        let is_read = |index: usize| {
            let is_in =
                |(key, list): &(Key, Vec<i64>)| written(history, *key, index).iter().any(|it| list.contains(it));
            lists.iter().any(is_in)
        };
        // The places of what a transaction appended to a list; unread elements go at the end.
        let places = |index: usize, (key, list): &(Key, Vec<i64>)| -> Vec<usize> {
            let took_effect = transactions[index].fate == Fate::Committed || is_read(index);
            let place = |element| list.iter().position(|&other| other == element).unwrap_or(list.len());
            if took_effect { written(history, *key, index).into_iter().map(place).collect() } else { Vec::new() }
        };
        let is_behind =
            |a, b, list| places(a, list).iter().any(|one| places(b, list).iter().any(|other| one < other));
        let of = |reader: usize| readings.iter().filter(move |reading| reading.reader == reader);
        let list = |key: Key| lists.iter().find(|(other, _)| *other == key).expect("a list that was read");
        let has = |reading: &Reading, by: usize, elements: &[i64]| {
            written(history, reading.key, by).iter().any(|element| elements.contains(element))
        };
        let is_ordered = |list| (0..count).filter(|&index| places(index, list).contains(&list.1.len())).count() <= 1;
        Self {
            ww: Pairs::new(count, |a, b| lists.iter().any(|list| is_behind(a, b, list))),
            wr: Pairs::new(count, |a, b| {
                of(b).any(|reading| has(reading, a, reading.found.last().map_or(&[], std::slice::from_ref)))
            }),
            rw: Pairs::new(count, |a, b| {
                of(a).any(|reading| places(b, list(reading.key)).iter().any(|&place| place >= reading.found.len()))
            }),
            shown: Pairs::new(count, |a, b| of(b).any(|reading| has(reading, a, &reading.found))),
            before: Pairs::new(count, |a, b| precedes(transactions, order, a, b)),
            are_ordered: lists.iter().all(is_ordered),
        }
    }

    /// Whether the history satisfies a level under this order; `None` if the dependencies do not decide that.
    pub(super) fn allow(&self, isolation: IsolationLevel) -> Option<bool> {
        let seen = self.ww.or(&self.wr).or(&self.before);
        match isolation {
            IsolationLevel::ReadUncommitted => Some(self.ww.or(&self.before).are_acyclic()),
            IsolationLevel::ReadCommitted => Some(seen.are_acyclic()),
            IsolationLevel::SnapshotIsolation => {
                self.are_ordered.then(|| seen.or(&seen.then(&self.rw)).are_acyclic())
            }
            IsolationLevel::RepeatableRead | IsolationLevel::Serializable => Some(seen.or(&self.rw).are_acyclic()),
        }
    }

    /// Whether the history is read atomic, or causal, where the order is that of the sessions.
    pub(super) fn are_visible(&self, is_causal: bool) -> bool {
        let sight = self.shown.or(&self.before);
        let sight = if is_causal { sight.closed() } else { sight };
        self.allow(IsolationLevel::ReadCommitted) == Some(true) && !self.rw.contradict(&sight)
    }
}
