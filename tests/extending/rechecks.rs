//! The recheck of a sweep makes two runs, and the second formats the messages of a user's kind.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use partita::prelude::*;
use partita::scenario::Scenario;
use partita_explore::recheck;
use serde_json::json;

use crate::support::{CopiesOf, read_with};

const MESSAGES: u64 = 10_000;

#[derive(Default)]
struct Counts {
    starts: AtomicU64,
    /// The messages that were formatted since the last start.
    formatted: AtomicU64,
}

#[derive(Clone)]
struct Ping(u64, Arc<Counts>);

impl fmt::Debug for Ping {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.1.formatted.fetch_add(1, Ordering::Relaxed);
        write!(f, "Ping({})", self.0)
    }
}

impl std::hash::Hash for Ping {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        self.0.hash(state);
    }
}

impl Message for Ping {
    fn kind(&self) -> &'static str {
        "ping"
    }
}

/// Sends messages to itself. If it `peeks`, it sends one more in a run that has formatted them all.
#[derive(Clone)]
struct Pinger {
    counts: Arc<Counts>,
    peeks: bool,
}

impl Node for Pinger {
    type Message = Ping;
    type Timer = ();

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        self.counts.starts.fetch_add(1, Ordering::Relaxed);
        self.counts.formatted.store(0, Ordering::Relaxed);
        cx.send(cx.me(), Ping(1, Arc::clone(&self.counts)));
    }

    fn receive(&mut self, _: NodeId, Ping(number, counts): &Ping, cx: &mut Context<'_, Self>) {
        if *number < MESSAGES || self.peeks && counts.formatted.load(Ordering::Relaxed) == MESSAGES {
            cx.send(cx.me(), Ping(number + 1, Arc::clone(counts)));
        }
    }
}

/// The limit holds a seventh of the trace.
fn pinging(peeks: bool) -> (Scenario, Arc<Counts>) {
    let pinger = Pinger { counts: Arc::default(), peeks };
    let counts = Arc::clone(&pinger.counts);
    let registry =
        Registry::standard().with("pinger", "Pings itself.", 1..=1, move |_| Some(CopiesOf(pinger.clone())));
    let file = json!({
        "version": 1, "title": "Pings", "duration": "60s", "limits": { "memory": "1MB" },
        "services": { "app": { "pinger": {} } }, "clients": {}
    });
    (read_with(&file, &registry), counts)
}

#[test]
fn a_recheck_makes_two_runs_and_formats_every_record() {
    let (scenario, counts) = pinging(false);
    let (run, difference) = recheck(&scenario, 1, false).expect("two runs");

    assert!(difference.is_none() && run.ended_early.is_none() && run.trace.records().is_empty());
    assert_eq!([&counts.starts, &counts.formatted].map(|count| count.load(Ordering::Relaxed)), [2, MESSAGES]);
}

#[test]
fn a_side_effect_of_debug_is_caught_beyond_the_memory_for_a_trace() {
    let (_, found) = recheck(&pinging(true).0, 1, false).expect("runs");
    assert_eq!(found.expect("a difference").1.what, ["digest, if only one of them keeps a trace"]);
}
