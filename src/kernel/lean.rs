//! Sorting and collecting that take little time to compile.
//!
//! The standard library generates its whole sort, 9 kB of optimised code, for each closure that it is called with, and for each
//! `collect` into a B-tree. Here all callers share one sort, at the price of an indirect call for each comparison and a word for each
//! item. Inner loops use the standard sorts. A type-erased map would shorten builds further, but slow down every check.

use std::cmp::Ordering;

/// Stable sorts of a slice.
pub trait Arrange<T> {
    /// As `sort_by`.
    fn arrange_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    /// As `sort_by_key`.
    fn arrange_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.arrange_by(|one, other| key(one).cmp(&key(other)));
    }

    /// As `sort`.
    fn arrange(&mut self)
    where
        T: Ord,
    {
        self.arrange_by(T::cmp);
    }
}

impl<T> Arrange<T> for [T] {
    fn arrange_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        let order = sorted_places(self.len(), &mut |one, other| compare(&self[one], &self[other]));
        permute(order, &mut |one, other| self.swap(one, other));
    }
}

/// The places of items in ascending order; none if they ascend already.
#[inline(never)]
fn sorted_places(count: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<usize> {
    if (1..count).all(|place| compare(place - 1, place).is_le()) {
        return Vec::new();
    }
    let mut order: Vec<_> = (0..count).collect();
    order.sort_by(|&one, &other| compare(one, other));
    order
}

/// Swaps items until each place holds the item that was at `order[place]`.
#[inline(never)]
pub fn permute(mut order: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..order.len() {
        let mut place = start;
        loop {
            let source = std::mem::replace(&mut order[place], place);
            if source == start {
                break;
            }
            swap(place, source);
            place = source;
        }
    }
}

/// Collects by insertion.
pub trait Gather: Iterator + Sized {
    /// As `collect`, for B-trees.
    fn gather<C: Default + Extend<Self::Item> + IntoIterator<Item = Self::Item>>(self) -> C {
        let mut all = C::default();
        all.extend(self);
        all
    }

    /// Collects the first occurrence of each item. It takes quadratic time, so it is for short lists.
    fn distinct(self) -> Vec<Self::Item>
    where
        Self::Item: PartialEq,
    {
        let mut items = Vec::new();
        for item in self {
            if !items.contains(&item) {
                items.push(item);
            }
        }
        items
    }

    /// Adds each item to the first group whose first item `is_alike`, or else to a new group. It takes quadratic time, too.
    fn groups(self, is_alike: impl Fn(&Self::Item, &Self::Item) -> bool) -> Vec<Vec<Self::Item>> {
        let mut groups: Vec<Vec<Self::Item>> = Vec::new();
        for item in self {
            match groups.iter_mut().find(|group| is_alike(&group[0], &item)) {
                Some(group) => group.push(item),
                None => groups.push(vec![item]),
            }
        }
        groups
    }
}

impl<I: Iterator> Gather for I {}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::{Arrange, Gather};

    proptest! {
        #[test]
        fn results_are_those_of_the_standard_library(pairs in vec((0..8u8, any::<u8>()), 0..40)) {
            let (mut arranged, mut sorted) = (pairs.clone(), pairs.clone());
            arranged.arrange_by_key(|pair| pair.0);
            sorted.sort_by_key(|pair| pair.0);
            prop_assert_eq!(arranged, sorted);
            prop_assert_eq!(pairs.iter().copied().gather::<BTreeMap<_, _>>(), pairs.into_iter().collect());
        }
    }
}
