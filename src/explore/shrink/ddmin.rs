//! Delta debugging: the smallest part of a list that still fails (Zeller and Hildebrandt, Simplifying and Isolating
//! Failure-Inducing Input, IEEE TSE 28(2), 2002, section 3.2).

use std::ops::ControlFlow::{self, Continue};

/// Returns the indexes of a failing subset of `count` items. If `fails` is deterministic, no single item can be
/// removed from the subset. `fails` gets sorted subsets, starting with the empty one, and never the whole list. It
/// can end the search by returning `Break`.
pub(super) fn ddmin(
    count: usize,
    mut fails: impl FnMut(&[usize]) -> ControlFlow<(), bool>,
) -> ControlFlow<(), Vec<usize>> {
    let mut items: Vec<usize> = (0..count).collect();
    if items.is_empty() || fails(&[])? {
        return Continue(Vec::new());
    }
    let (mut parts, mut first) = (2, 0);
    while items.len() >= 2 {
        let size = items.len().div_ceil(parts);
        let places = items.len().div_ceil(size);
        // Resume after the chunk that was removed last. Earlier chunks were already tried, in a longer list.
        let mut smaller = None;
        for place in (0..places).map(|turn| (first + turn) % places) {
            let rest = [&items[..place * size], &items[items.len().min((place + 1) * size)..]].concat();
            if fails(&rest)? {
                smaller = Some((place, rest));
                break;
            }
        }
        match smaller {
            Some((place, rest)) => {
                (items, first) = (rest, place);
                parts = (parts - 1).max(2);
            }
            None if size == 1 => break,
            None => (parts, first) = ((parts * 2).min(items.len()), 0),
        }
    }
    Continue(items)
}

#[cfg(test)]
mod tests {
    use std::ops::ControlFlow::Break;

    use super::*;
    use proptest::prelude::*;

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        /// If a failure needs a fixed set of items, exactly those items remain.
        #[test]
        fn what_matters_is_left(count in 0usize..60, needed in prop::collection::btree_set(0usize..60, 0..6)) {
            let needed: Vec<_> = needed.into_iter().filter(|&item| item < count).collect();
            let mut asked = 0;
            let left = ddmin(count, |part| {
                asked += 1;
                Continue(needed.iter().all(|item| part.contains(item)))
            });
            prop_assert_eq!(left, Continue(needed));
            prop_assert!(asked <= (count + 2) * (count + 2), "{} times for {}", asked, count);
        }

        /// When items depend on each other, the result still fails, and removing any one item makes it pass.
        #[test]
        fn nothing_left_can_be_left_out(count in 1usize..30, modulus in 2usize..6) {
            let fails = |part: &[usize]| part.len() % modulus == count % modulus && part.contains(&(count / 2));
            let left = ddmin(count, |part| Continue(fails(part))).continue_value().expect("nothing breaks off");
            prop_assert!(fails(&left));
            for place in 0..left.len() {
                let mut less = left.clone();
                less.remove(place);
                prop_assert!(!fails(&less));
            }
        }

        /// The predicate is not called again after it returns `Break`.
        #[test]
        fn it_can_be_broken_off(count in 1usize..60, matters in 0usize..60, after in 0usize..40) {
            let (mut asked, matters) = (0, matters % count);
            let left = ddmin(count, |part| {
                asked += 1;
                if asked > after { Break(()) } else { Continue(part.contains(&matters)) }
            });
            prop_assert!(asked <= after + 1 && (left == Break(()) || left == Continue(vec![matters])));
        }
    }
}
