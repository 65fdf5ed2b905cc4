//! What verdicts cost: the processor time of a thread, which other work on the machine disturbs less than the wall clock.
//!
//! In `benches/`, `cargo bench --bench checkers` measures everything; `-- register` only the groups of that name.
//!
//! | group | history | aim |
//! |---|---|---|
//! | register | reads and writes of unique values, 50 sessions | 10^6 in 2 s, and in at most 12 times as long as 10^5 |
//! | search | reads, writes and compare-and-sets, 10 sessions | |
//! | queue | elements put into a FIFO queue and taken, one taking in a hundred of unknown outcome, 50 sessions | as register |
//! | log | appends, and ten reads of what was appended by then, 50 sessions | |
//! | isolation | transactions of two to four reads of and appends to lists, 10 sessions | |
//! | snapshots | transactions of one to five reads and writes of 20 registers, from a store with snapshots, without times and sessions | 300 in 10 s |

#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "a bench measures the wall clock")]

#[path = "../clock.rs"]
mod clock;
mod histories;
#[path = "../../tests/checks/isolation/snapshots.rs"]
mod snapshots;

use partita::load::History;
use partita_check::transactions::{Answer, IsolationLevel, Level, Order, check};
use partita_check::{Budget, GrowOnly, Linearizability, Model, QueueModel, Register, linearizable};
use snapshots::Workload;

/// Prints the mean time of some work, unless the arguments name another group. Linux updates the time of a thread only every few
/// milliseconds, so the work is repeated for two seconds.
fn measure(group: &str, length: u64, work: impl Fn()) {
    if std::env::args().skip(1).any(|word| !word.starts_with('-') && word != group) {
        return;
    }

    let start = clock::processor_seconds();
    let mut turns = 0.0;
    while clock::processor_seconds() < start + 2.0 {
        work();
        turns += 1.0;
    }
    println!("| {group} | {length} | {:.1} ms |", 1e3 * (clock::processor_seconds() - start) / turns);
}

/// Measures how long it takes to find a history linearizable.
fn judge(group: &str, model: &impl Model, history: &History) {
    measure(group, history.operations.len() as u64, || {
        assert_eq!(linearizable(model, history, Budget::default()), Linearizability::Linearizable);
    });
}

fn main() {
    println!("| group | operations | time |\n|---|---|---|");
    for length in [100_000, 1_000_000] {
        judge("register", &Register::default(), &histories::register(length, 50, false));
        judge("queue", &QueueModel, &histories::queue(length, 50, 100));
        judge("log", &GrowOnly::Log, &histories::log(length, 50));
    }
    for length in [1_000, 10_000] {
        judge("search", &Register::default(), &histories::register(length, 10, true));
    }
    for length in [10_000, 100_000] {
        let history = histories::appends(length, 10);
        measure("isolation", length, || assert_eq!(check(&history, Budget::default()).anomalies, []));
    }

    for transactions in [300, 3_000] {
        let workload = Workload {
            transactions,
            sessions: 10,
            registers: 20,
            at_once: 10,
            is_skewed: false,
            tells_sessions: false,
        };
        let history = snapshots::snapshots(42, &workload, None).expect("a store without a mistake");
        let level = Level { isolation: IsolationLevel::SnapshotIsolation, order: Order::Any };
        measure("snapshots", transactions as u64, || {
            assert_eq!(check(&history, Budget::default()).answer(level), Answer::Holds);
        });
    }
}
