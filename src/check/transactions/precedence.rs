//! Session order and real-time order of transactions, reduced to the edges that imply the rest.

use std::collections::BTreeMap;
use std::ops::Range;

use super::history::{Fate, Transaction, TransactionHistory};

/// Pairs each transaction with the last committed one before it in its session. A transaction of unknown fate
/// precedes nothing, since it may take effect at any later time. `participants` are indices in invocation order.
pub(super) fn session_pairs(history: &TransactionHistory, participants: &[usize]) -> Vec<(usize, usize)> {
    let mut pairs = Vec::new();
    let mut last_of_session = BTreeMap::new();
    for &index in participants {
        let Transaction { session, fate, .. } = history.transactions()[index];
        if let Some(&last) = last_of_session.get(&session) {
            pairs.push((last, index));
        }
        if fate == Fate::Committed {
            last_of_session.insert(session, index);
        }
    }
    pairs
}

/// The transitive reduction of real-time order (Kingsbury and Alvaro 2020, section 5.1). Transactions that touch at
/// one instant are concurrent.
pub(super) struct Realtime {
    /// The committed transactions, sorted by completion.
    over: Vec<usize>,
    /// Each transaction in invocation order, with the range of `over` that holds its direct predecessors. The ranges
    /// only move forward.
    begun: Vec<(usize, Range<usize>)>,
}

/// How many transactions may precede another one without a hub between them.
const FEW: usize = 2;

impl Realtime {
    /// Computes the order of these transactions, whose indices are in invocation order.
    pub(super) fn new(history: &TransactionHistory, participants: &[usize]) -> Self {
        let transaction = |index: usize| &history.transactions()[index];
        let mut events = Vec::with_capacity(2 * participants.len());
        for &index in participants {
            events.push((transaction(index).invoked, false, index));
            if transaction(index).fate == Fate::Committed {
                events.push((transaction(index).completed, true, index));
            }
        }
        events.sort_unstable();
        let (mut over, mut begun, mut first) = (Vec::new(), Vec::new(), 0);
        for (_, is_over, index) in events {
            if is_over {
                over.push(index);
                while transaction(over[first]).completed < transaction(index).invoked {
                    first += 1;
                }
            } else {
                begun.push((index, first..over.len()));
            }
        }
        Self { over, begun }
    }

    /// Returns each transaction paired with each of its direct successors. The number of pairs is about the number of
    /// transactions times their concurrency.
    pub(super) fn pairs(&self) -> impl Iterator<Item = (usize, usize)> {
        self.begun
            .iter()
            .flat_map(|(later, before)| self.over[before.clone()].iter().map(|&earlier| (earlier, *later)))
    }

    /// Returns the same order as at most six edges per transaction, by routing them through hubs numbered from `hub`
    /// on.
    ///
    /// Each range of predecessors is split at a pivot, which moves only when the ranges have passed it. A chain of
    /// hubs extends from the pivot in each direction, so one hub from each side covers the range.
    pub(super) fn edges(&self, mut hub: usize) -> Vec<(usize, usize)> {
        let (mut edges, mut middle) = (Vec::new(), 0);
        let (mut left, mut right) = (Vec::new(), Vec::new());
        for (later, before) in &self.begun {
            if before.len() <= FEW {
                edges.extend(self.over[before.clone()].iter().map(|&earlier| (earlier, *later)));
                continue;
            }
            let mut prolong = |chain: &mut Vec<usize>, place: usize| {
                edges.extend(chain.last().map(|&last| (last, hub)));
                edges.push((self.over[place], hub));
                chain.push(hub);
                hub += 1;
            };
            if before.start >= middle {
                middle = before.end;
                left.clear();
                right.clear();
                before.clone().rev().for_each(|place| prolong(&mut left, place));
            }
            (middle + right.len()..before.end).for_each(|place| prolong(&mut right, place));
            edges.push((left[middle - 1 - before.start], *later));
            edges.extend(right.last().map(|&hub| (hub, *later)));
        }
        edges
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;
    use partita_kernel::Time;

    fn history(spans: &[(u64, u64, bool)]) -> TransactionHistory {
        let transaction = |(index, &(from, length, is_known)): (usize, &(u64, u64, bool))| Transaction {
            name: format!("t{index}"),
            session: index as u64,
            invoked: Time::from_nanos(from),
            completed: Time::from_nanos(from + length),
            fate: if is_known { Fate::Committed } else { Fate::Unknown },
            operations: Vec::new(),
        };
        TransactionHistory::new(spans.iter().enumerate().map(transaction).collect()).expect("no object at all")
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn the_closure_of_the_pairs_is_real_time_order(
            spans in prop::collection::vec((0u64..20, 0u64..8, prop::bool::weighted(0.8)), 0..15)
        ) {
            let history = history(&spans);
            let transactions = history.transactions();
            let all: Vec<usize> = (0..transactions.len()).collect();
            let realtime = Realtime::new(&history, &all);
            let pairs: Vec<_> = realtime.pairs().collect();
            let mut reached = vec![vec![false; all.len()]; all.len()];
            for &(a, b) in &pairs {
                reached[a][b] = true;
            }
            for via in 0..all.len() {
                for a in 0..all.len() {
                    for b in 0..all.len() {
                        reached[a][b] |= reached[a][via] && reached[via][b];
                    }
                }
            }
            for a in 0..all.len() {
                for b in 0..all.len() {
                    let (one, two) = (&transactions[a], &transactions[b]);
                    prop_assert_eq!(reached[a][b], one.fate == Fate::Committed && one.completed < two.invoked);
                }
            }
            for (place, &(a, b)) in pairs.iter().enumerate() {
                let between = |&c: &usize| reached[a][c] && reached[c][b];
                prop_assert!(!all.iter().any(between), "pair {} of {:?} is implied", place, pairs);
            }
            // The edges through hubs must connect exactly the same pairs.
            let edges = realtime.edges(all.len());
            prop_assert!(edges.len() <= 6 * all.len());
            let mut through: Vec<(usize, usize)> = edges.clone();
            let mut place = 0;
            while let Some(&(from, to)) = through.get(place) {
                if to >= all.len() {
                    through.extend(edges.iter().filter(|edge| edge.0 == to).map(|&(_, next)| (from, next)));
                }
                place += 1;
            }
            through.retain(|&(from, to)| from.max(to) < all.len());
            let [through, pairs] = [through, pairs].map(|pairs| pairs.into_iter().collect::<BTreeSet<_>>());
            prop_assert_eq!(through, pairs);
        }
    }
}
