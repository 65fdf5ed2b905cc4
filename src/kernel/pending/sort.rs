//! The sort for the keys of one slot of the wheel.

use crate::EventKey;

/// The most keys for which the fast sort is used. The wheel spreads a larger slot over lower levels first.
pub(super) const SMALL: usize = 64;

/// Appends keys in ascending order. It is fast if their times differ in the lowest `bits` bits only.
#[inline]
pub(super) fn append_sorted(keys: &[EventKey], bits: u32, run: &mut Vec<EventKey>) {
    if let [key] = *keys {
        return run.push(key);
    }
    let before = run.len();
    run.extend_from_slice(keys);
    let added = &mut run[before..];
    match keys.len() {
        ..=8 => presort::<8>(keys, bits, added),
        9..=24 => presort::<24>(keys, bits, added),
        25..=SMALL => presort::<SMALL>(keys, bits, added),
        _ => {}
    }
    if !added.is_sorted() {
        added.sort_unstable();
    }
}

/// Orders up to `N` keys by the highest bits in which their times can differ, and equal ones as they came.
///
/// Each key's place is the number of earlier ones. Vector instructions count them without a branch, where a sort has a comparison for
/// each key that the processor cannot predict.
#[inline]
fn presort<const N: usize>(keys: &[EventKey], bits: u32, sorted: &mut [EventKey]) {
    let mut ranks = [i32::MAX; N];
    for (index, (rank, key)) in ranks.iter_mut().zip(keys).enumerate() {
        let in_slot = key.time().as_nanos().rotate_right(bits);
        // 24 bits of the time, and the index, which makes all ranks differ.
        *rank = ((in_slot >> 40) as usize * SMALL + index) as i32;
    }
    let mut places = [0u32; N];
    for &rank in &ranks[..keys.len()] {
        for (place, &other) in places.iter_mut().zip(&ranks) {
            *place += u32::from(rank < other);
        }
    }
    for (&key, place) in keys.iter().zip(places) {
        sorted[place as usize] = key;
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::{EventClass, Time};

    proptest! {
        /// Also with equal keys, equal times, and times that differ only in bits that the ranks leave out.
        #[test]
        fn any_keys_are_sorted(parts in vec((0..20u64, 0..3u64, 0..2u64), 0..2 * SMALL), bits in 0..60u32) {
            let key = |(high, low, sequence)| {
                EventKey::new(Time::from_nanos((high << bits >> 5) + low), EventClass::new(0), sequence, 0)
            };
            let mut keys: Vec<_> = parts.into_iter().filter_map(key).collect();
            let mut run = Vec::new();
            append_sorted(&keys, bits, &mut run);
            keys.sort_unstable();
            prop_assert_eq!(run, keys);
        }
    }
}
