//! Snapshot isolation without times: what an ideal store answers is explained, and a single mistake is found.

mod snapshots;

use partita::check::Budget;
use partita_check::transactions::{Answer, IsolationLevel, Level, Order, check};
use snapshots::{Mistake, Workload, snapshots};

use crate::support::by_tier;

fn seeds() -> u64 {
    by_tier(3, 20, 100)
}

/// Judges 300 transactions on 20 registers of each kind of workload, under each seed under which there was an occasion for the
/// mistake; returns how many those were.
fn judge(mistake: Option<Mistake>, expected: Answer) -> u64 {
    let level = Level { isolation: IsolationLevel::SnapshotIsolation, order: Order::Any };
    let mut judged = 0;
    for (at_once, is_skewed) in [(1, false), (3, false), (10, false), (1, true), (3, true), (10, true)] {
        for tells_sessions in [true, false] {
            let workload =
                Workload { transactions: 300, sessions: 10, registers: 20, at_once, is_skewed, tells_sessions };
            for seed in 0..seeds() {
                let Some(history) = snapshots(seed, &workload, mistake) else { continue };
                let isolation = check(&history, Budget::default());
                assert_eq!(isolation.answer(level), expected, "{mistake:?} seed {seed} {workload:?}");
                judged += 1;
            }
        }
    }
    judged
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn whatever_an_ideal_store_answers_has_snapshots() {
    assert_eq!(judge(None, Answer::Holds), 12 * seeds());
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_single_mistake_is_found() {
    for mistake in [Mistake::LostUpdate, Mistake::LongFork] {
        assert!(judge(Some(mistake), Answer::Refuted) >= seeds(), "{mistake:?}");
    }
}
