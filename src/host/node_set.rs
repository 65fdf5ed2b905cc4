//! A set of nodes as bits, iterated in the order of their numbers.

use std::hash::{Hash, Hasher};

use crate::NodeId;

/// A set of nodes.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct NodeSet {
    /// Bit `n % 64` of word `n / 64` is node `n`. Word 0 stands apart, so that sets of a usual scenario allocate nothing.
    first: u64,
    /// The further words. The last is never zero, so that equal sets have equal representations.
    others: Vec<u64>,
}

impl NodeSet {
    /// Inserts a node, and returns whether it was new.
    #[inline]
    pub fn insert(&mut self, node: NodeId) -> bool {
        let (word, bit) = place(node);
        if self.others.len() < word {
            self.others.resize(word, 0);
        }
        let bits = self.word(word);
        let new = *bits & bit == 0;
        *bits |= bit;
        new
    }

    pub(crate) fn insert_all(&mut self, other: &Self) {
        self.first |= other.first;
        self.others.resize(self.others.len().max(other.others.len()), 0);
        self.others.iter_mut().zip(&other.others).for_each(|(word, bits)| *word |= bits);
    }

    /// Takes this set as the running nodes, and returns those that `contact` can reach if it is `cut_off` from some.
    #[must_use]
    pub fn reachable_from(&self, contact: NodeId, cut_off: &Self) -> Self {
        if !self.contains(contact) {
            return Self::default();
        }
        let mut reachable = Self { first: self.first & !cut_off.first, others: self.others.clone() };
        reachable.others.iter_mut().zip(&cut_off.others).for_each(|(word, bits)| *word &= !bits);
        reachable.trim();
        reachable
    }

    fn trim(&mut self) {
        while self.others.last() == Some(&0) {
            self.others.pop();
        }
    }

    /// Removes a node, and returns whether it was present.
    pub fn remove(&mut self, node: NodeId) -> bool {
        let was_in = self.contains(node);
        if was_in {
            let (word, bit) = place(node);
            *self.word(word) &= !bit;
            self.trim();
        }
        was_in
    }

    #[inline]
    fn word(&mut self, word: usize) -> &mut u64 {
        if word == 0 { &mut self.first } else { &mut self.others[word - 1] }
    }

    /// All words up to the last that is not zero.
    fn words(&self) -> impl Iterator<Item = &u64> {
        (!self.is_empty()).then_some(&self.first).into_iter().chain(&self.others)
    }

    /// Whether the set contains a node.
    #[inline]
    #[must_use]
    pub fn contains(&self, node: NodeId) -> bool {
        match place(node) {
            (0, bit) => self.first & bit != 0,
            (word, bit) => self.others.get(word - 1).is_some_and(|bits| bits & bit != 0),
        }
    }

    /// Returns the number of nodes.
    #[must_use]
    pub fn len(&self) -> usize {
        self.words().map(|word| word.count_ones() as usize).sum()
    }

    /// Whether the set is empty.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.first == 0 && self.others.is_empty()
    }

    /// Whether the set contains more than half of `nodes`, which must be distinct.
    #[must_use]
    pub fn majority_of(&self, nodes: &[NodeId]) -> bool {
        nodes.iter().filter(|&&node| self.contains(node)).count() > nodes.len() / 2
    }

    /// The nodes in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = NodeId> + '_ {
        (0u32..).zip(self.words()).flat_map(|(word, &bits)| {
            let mut left = bits;
            std::iter::from_fn(move || {
                let bit = (left != 0).then(|| left.trailing_zeros())?;
                left &= left - 1;
                Some(NodeId(word * 64 + bit))
            })
        })
    }
}

/// Hashes word by word, because the standard library hashes a slice of words as bytes, whose order depends on the machine.
impl Hash for NodeSet {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.words().for_each(|word| word.hash(state));
        state.write_u8(u8::MAX);
    }
}

impl FromIterator<NodeId> for NodeSet {
    fn from_iter<I: IntoIterator<Item = NodeId>>(nodes: I) -> Self {
        let mut set = Self::default();
        set.extend(nodes);
        set
    }
}

impl Extend<NodeId> for NodeSet {
    fn extend<I: IntoIterator<Item = NodeId>>(&mut self, nodes: I) {
        for node in nodes {
            self.insert(node);
        }
    }
}

#[inline]
const fn place(node: NodeId) -> (usize, u64) {
    ((node.0 / 64) as usize, 1 << (node.0 % 64))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]
        #[test]
        fn behaves_as_a_sorted_set(steps in prop::collection::vec((any::<bool>(), 0u32..200), 0..100)) {
            let (mut set, mut model) = (NodeSet::default(), BTreeSet::new());
            for (add, number) in steps {
                let node = NodeId(number);
                if add {
                    prop_assert_eq!(set.insert(node), model.insert(node));
                } else {
                    prop_assert_eq!(set.remove(node), model.remove(&node));
                }
            }
            prop_assert_eq!(set.len(), model.len());
            let some: Vec<_> = (0..7).map(NodeId).collect();
            let twice_in = 2 * model.range(NodeId(0)..NodeId(7)).count();
            prop_assert_eq!(set.majority_of(&some), twice_in > some.len());
            prop_assert_eq!(set.majority_of(&some[..6]), 2 * model.range(NodeId(0)..NodeId(6)).count() > 6);
            prop_assert_eq!(set.is_empty(), model.is_empty());
            prop_assert_eq!(set.iter().collect::<Vec<_>>(), model.iter().copied().collect::<Vec<_>>());
            prop_assert_eq!(set, model.into_iter().collect::<NodeSet>());
        }
    }
}
