use std::collections::BTreeMap;

use super::*;
use partita_kernel::{Sampler, SplitMix64, Time};

const fn ms(milliseconds: u64) -> Span {
    Span::from_millis(milliseconds)
}

#[test]
fn waits_grow_up_to_the_longest_one_before_chance_changes_them() {
    let backoff = |jitter| Backoff { initial: ms(100), max: ms(1_000), growth_ppb: 2 * BILLION, jitter };
    let mut draws = SplitMix64::new(1);
    let plain: Vec<_> = (2..8).map(|number| backoff(Jitter::None).wait(number, Span::ZERO, &mut draws)).collect();
    assert_eq!(plain, [100, 200, 400, 800, 1_000, 1_000].map(ms));
    // After very many attempts, too, nothing overflows and jitter is left.
    for (jitter, low, high) in
        [(Jitter::Full, 0, 1_000), (Jitter::Equal, 500, 1_000), (Jitter::Decorrelated, 100, 1_000)]
    {
        let waits: Vec<_> = (0..200).map(|_| backoff(jitter).wait(u32::MAX, ms(900), &mut draws)).collect();
        assert!(waits.iter().all(|wait| (ms(low)..=ms(high)).contains(wait)), "{jitter:?}: {waits:?}");
        assert!(waits.iter().any(|wait| *wait < ms((low + high) / 2)) && waits[0] != waits[1], "{jitter:?}");
        assert_eq!(backoff(jitter).longest(u32::MAX), ms(1_000));
    }
}

/// A client of a row that only one can write at a time: it reads the version, writes with it, and begins again after a wait if another
/// was faster.
#[derive(Clone, Copy)]
enum Step {
    Read { attempt: u32, wait: Span },
    Write { attempt: u32, wait: Span, version: u64 },
    Answer { attempt: u32, wait: Span, is_done: bool },
}

/// How often 100 clients that start together write, and how many milliseconds pass until all have succeeded; means of 20 runs.
fn contention(backoff: Backoff) -> [f64; 2] {
    const RUNS: u64 = 20;
    let network = Sampler::normal(ms(10), ms(2));
    let (mut writes, mut passed) = (0u64, 0u64);
    for seed in 0..RUNS {
        let mut draws = SplitMix64::new(seed);
        let (mut pending, mut planned, mut version, mut now) = (BTreeMap::new(), 0u64, 0u64, Time::ZERO);
        let mut plan = |pending: &mut BTreeMap<_, _>, at: Time, step| {
            planned += 1;
            pending.insert((at, planned), step);
        };
        for _ in 0..100 {
            plan(&mut pending, now + network.sample(&mut draws), Step::Read { attempt: 1, wait: Span::ZERO });
        }
        while let Some(((at, _), step)) = pending.pop_first() {
            now = at;
            let next = match step {
                Step::Read { attempt, wait } => {
                    // The answer, and then the way of the write.
                    now = at + network.sample(&mut draws);
                    Step::Write { attempt, wait, version }
                }
                Step::Write { attempt, wait, version: seen } => {
                    writes += 1;
                    let is_done = seen == version;
                    version += u64::from(is_done);
                    Step::Answer { attempt, wait, is_done }
                }
                Step::Answer { is_done: true, .. } => continue,
                Step::Answer { attempt, wait, .. } => {
                    let wait = backoff.wait(attempt + 1, wait, &mut draws);
                    now = at + wait;
                    Step::Read { attempt: attempt + 1, wait }
                }
            };
            let arrives = now + network.sample(&mut draws);
            plan(&mut pending, arrives, next);
        }
        passed += now.as_nanos();
    }
    [writes as f64 / RUNS as f64, passed as f64 / RUNS as f64 / 1e6]
}

/// The published program gives these numbers for 100 clients (Brooker, Exponential Backoff And Jitter, AWS Architecture Blog, 2015).
#[test]
fn jitter_ends_contention_as_published() {
    let check = |jitter, initial: u64, expected: [f64; 2]| {
        let found = contention(Backoff { initial: ms(initial), max: ms(2_000), growth_ppb: 2 * BILLION, jitter });
        for (found, expected) in found.into_iter().zip(expected) {
            assert!((found / expected - 1.0).abs() < 0.15, "{jitter:?}: {found} instead of {expected}");
        }
    };
    check(Jitter::None, 0, [2_431.0, 2_040.0]);
    check(Jitter::None, 10, [1_856.0, 63_390.0]);
    check(Jitter::Equal, 10, [813.0, 6_628.0]);
    check(Jitter::Full, 10, [796.0, 4_982.0]);
    check(Jitter::Decorrelated, 5, [1_000.0, 4_523.0]);
}
