//! A load balancer of one's own: `cargo run --example balancer -- run examples/balancer.json`. docs/your-own-protocol.md explains it.

use std::collections::BTreeMap;

use partita::call::{BalanceRule, Feedback, FinishedAttempt, ReplicaChoice};
use partita::prelude::*;
use partita::scenario::input::count;

/// Of some random replicas, takes the one whose last latency times its load is the lowest.
#[derive(Clone, Debug)]
struct LastLatency {
    samples: u32,
    latencies: BTreeMap<usize, Span>,
}

impl BalanceRule for LastLatency {
    fn choose(&mut self, choice: ReplicaChoice<'_>, draws: &mut dyn Draw) -> usize {
        let drawn = (0..self.samples).map(|_| choice.eligible[draws.below(choice.eligible.len() as u64) as usize]);
        let best = drawn.min_by_key(|replica| {
            let latency = self.latencies.get(&replica.number).copied().unwrap_or_default();
            latency.times(u64::from(replica.in_flight) + 1)
        });
        best.expect("there is at least one sample").number
    }

    fn observe(&mut self, attempt: FinishedAttempt) {
        let has_failed = matches!(attempt.feedback, Feedback::Failure(_));
        self.latencies.insert(attempt.replica, if has_failed { Span::from_secs(10) } else { attempt.latency });
    }
}

fn main() -> std::process::ExitCode {
    partita::cli::main(Registry::standard().with_balancer("last_latency", "Prefers fast replicas.", |fields| {
        let samples = fields.optional("samples", "The number of replicas to compare.", count(1..=100), 3);
        Some(LastLatency { samples: samples?, latencies: BTreeMap::new() })
    }))
}
