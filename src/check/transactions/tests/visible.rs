//! A brute-force oracle for read atomicity and causal consistency (Cerone, Bernardi and Gotsman 2015). It tries every
//! order of the transactions and every visibility relation.

use super::oracle::{perform, precedes};
use super::weak::{for_some_fates, is_list, keys, written};
use super::*;
use crate::testing::permutations;

/// Whether some order and visibility relation explain all reads. A transaction sees its session's earlier
/// transactions, and with `is_causal` visibility is transitive. Each read of a list must be a prefix of the final
/// list.
pub(super) fn is_atomic(history: &TransactionHistory, is_causal: bool) -> bool {
    for_some_fates(history, |took_effect| {
        let taking: Vec<usize> = (0..took_effect.len()).filter(|&index| took_effect[index]).collect();
        permutations(&taking).into_iter().any(|order| {
            let lists = keys(history).into_iter().filter(|&key| is_list(history, key));
            let list = |key| (key, order.iter().flat_map(|&index| written(history, key, index)).collect());
            let lists = lists.map(list).collect();
            Visibility { transactions: history.transactions(), is_causal, lists, order, seen: Vec::new() }.search()
        })
    })
}

struct Visibility<'h> {
    transactions: &'h [Transaction],
    is_causal: bool,
    /// What each list holds in the end.
    lists: BTreeMap<Key, Vec<i64>>,
    order: Vec<usize>,
    /// For each of the first transactions of the order, the bit set of the transactions that it sees.
    seen: Vec<u32>,
}

impl Visibility<'_> {
    fn search(&mut self) -> bool {
        let place = self.seen.len();
        place == self.order.len()
            || (0..1u32 << place).any(|sees| {
                self.may_see(sees) && {
                    self.seen.push(sees);
                    let is_found = self.search();
                    self.seen.pop();
                    is_found
                }
            })
    }

    /// Whether the next transaction may see exactly these.
    fn may_see(&self, sees: u32) -> bool {
        let index = self.order[self.seen.len()];
        let precedes = |a: usize, b: usize| precedes(self.transactions, Order::Session, a, b);
        let is_seen = |place: usize| sees >> place & 1 == 1;
        let are_seen = (0..self.seen.len()).all(|place| {
            is_seen(place) && (!self.is_causal || self.seen[place] & !sees == 0)
                || !is_seen(place) && !precedes(self.order[place], index)
        });
        are_seen && !self.order[..self.seen.len()].iter().any(|&earlier| precedes(index, earlier)) && {
            let mut view = BTreeMap::new();
            for place in (0..self.seen.len()).filter(|&place| is_seen(place)) {
                let writes = self.transactions[self.order[place]].operations.iter();
                writes.filter(|operation| operation.written().is_some()).for_each(|write| {
                    perform(&mut view, write);
                });
            }
            self.transactions[index].operations.iter().all(|operation| {
                perform(&mut view, operation)
                    && match operation {
                        MicroOperation::ReadList { key, found } => self.lists[key].starts_with(found),
                        _ => true,
                    }
            })
        }
    }
}
