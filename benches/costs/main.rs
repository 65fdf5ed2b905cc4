//! The table of `docs/internals/validation.md`: what events, messages, requests and runs cost on one core of this machine, beside what can be compared
//! with them.
//!
//! In `benches/`, `cargo bench --bench costs` prints it. All take turns, so that a machine that is shared and changes its speed
//! treats them alike: the ratios say more than the times. `-- pending` repeats the rows with that word.
//! Pin the process to one core: each sweep starts a thread. The rows of `instructions` need `valgrind`. `large.py` measures whole
//! commands.

#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "a bench measures the wall clock")]

mod counts;
mod loops;
mod messages;
mod tandem;
mod waiting_faults;

use std::collections::BTreeSet;
use std::hint::black_box;
use std::ops::ControlFlow;
use std::sync::atomic::AtomicBool;

use partita::scenario::{Document, Registry, Scenario};
use partita_explore::{GridPoint, Sweep};
use simulacra::{Simulation, Time};

use loops::{Bare, RAFT_200, Throws, echoes, per_unit, players, run};

/// As in the program.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// How often each side of a row has its turn; the table has the medians.
const TURNS: usize = 31;

/// Events or messages in a turn: enough to outweigh the caches that the turn before has left cold.
const SLICE: u64 = 50_000;

const LONG: &str = include_str!("../long.json");

/// Does some work, and returns how long one unit of it took, in seconds.
type Turn = Box<dyn FnMut() -> f64>;

/// One kind of work, beside others that have names.
struct Row {
    what: String,
    ours: Turn,
    others: Vec<(&'static str, Turn)>,
    turns: usize,
}

impl Row {
    fn new(what: impl Into<String>, ours: impl FnMut() -> f64 + 'static) -> Self {
        Self { what: what.into(), ours: Box::new(ours), others: Vec::new(), turns: TURNS }
    }

    fn beside(mut self, name: &'static str, other: impl FnMut() -> f64 + 'static) -> Self {
        self.others.push((name, Box::new(other)));
        self
    }

    fn print(mut self) {
        let mut times = vec![Vec::new(); 1 + self.others.len()];
        for _ in 0..self.turns {
            let others = self.others.iter_mut().map(|(_, turn)| turn);
            std::iter::once(&mut self.ours)
                .chain(others)
                .zip(&mut times)
                .for_each(|(turn, times)| times.push(turn()));
        }
        let median = |mut times: Vec<f64>| {
            times.sort_unstable_by(f64::total_cmp);
            times[self.turns / 2]
        };
        let times: Vec<f64> = times.into_iter().map(median).collect();
        let others: Vec<_> =
            self.others.iter().zip(&times[1..]).map(|((name, _), &time)| format!("{name}: {}", told(time))).collect();
        let ratio = times[1..].iter().copied().reduce(f64::min).map(|least| format!("{:.2}", times[0] / least));
        println!("| {} | {} | {} | {} |", self.what, told(times[0]), others.join(", "), ratio.unwrap_or_default());
    }
}

/// A time in words, or how many fit into a second if it is long.
fn told(seconds: f64) -> String {
    match seconds * 1e9 {
        nanos if nanos < 1e4 => format!("{nanos:.0} ns"),
        nanos if nanos < 1e5 => format!("{:.1} us", nanos / 1e3),
        _ => format!("{:.0} a second", 1.0 / seconds),
    }
}

fn phold(nodes: u32, pending: u32, among: u32) -> impl FnMut() -> f64 {
    let mut players = players(nodes, pending, among);
    move || per_unit(SLICE, || run(&mut players, SLICE))
}

fn bare(nodes: u32, pending: u32) -> impl FnMut() -> f64 {
    let mut bare = Bare::new(nodes, pending);
    move || per_unit(SLICE, || bare.run(SLICE))
}

/// The kernel of `simulacra`, without nodes and network.
fn kernel(nodes: u32, pending: u32) -> impl FnMut() -> f64 {
    let (mut throws, mut kernel) = (Throws::among(nodes), Simulation::new());
    for ball in 0..pending {
        let (at, _, to) = throws.next(0, ball % nodes);
        kernel.schedule(Time::from_nanos(at), to);
    }
    move || {
        per_unit(SLICE, || {
            for _ in 0..SLICE {
                let Some(fired) = kernel.step() else { return };
                let (at, _, to) = throws.next(fired.time.as_nanos(), fired.event);
                kernel.schedule(Time::from_nanos(at), to);
            }
        })
    }
}

fn echo(nodes: u32) -> impl FnMut() -> f64 {
    let mut simulation = echoes(nodes, messages::WINDOW);
    move || per_unit(SLICE, || run(&mut simulation, SLICE))
}

fn scenario(text: &str) -> Scenario {
    Scenario::parse("bench", text.as_bytes(), &Registry::standard()).expect("a scenario")
}

/// Rows of a sweep with one thread, `seeds` in a turn, each of `units` units.
fn sweep(text: &str, seeds: u64, units: u64) -> impl FnMut() -> f64 + use<> {
    let points = vec![GridPoint { values: Vec::new(), scenario: scenario(text) }];
    let mut sweep = Sweep::new(points, 0..0);
    move || {
        sweep.seeds = sweep.seeds.end..sweep.seeds.end + seeds;
        let keep = |row| {
            black_box(row);
            ControlFlow::Continue(())
        };
        per_unit(seeds * units, || sweep.run(1, &BTreeSet::new(), &AtomicBool::new(false), keep).expect("runs"))
    }
}

/// Ten seconds of the long run, with a ring of replicas in place of its store.
fn quorum(replicas: u32) -> impl FnMut() -> f64 {
    let store = format!(r#"{{ "quorum": {{ "replicas": {replicas}, "n": 3, "r": 2, "w": 2 }} }}"#);
    let changes =
        [("/services/store", &*store), ("/duration", r#""10s""#), ("/hypothesis/always", r#"["convergence"]"#)];
    let document = Document::parse("bench", LONG.as_bytes()).expect("JSON").set_all(changes).expect("its parts");
    sweep(&document.source().text, 1, REQUESTS)
}

/// A message of a simulation of five nodes that is reset after every 100 messages.
fn reused_echo() -> impl FnMut() -> f64 {
    const MESSAGES: u64 = 100;
    let mut simulation = echoes(5, 1);
    move || {
        per_unit(SLICE, || {
            for seed in 0..SLICE / MESSAGES {
                simulation.reset(seed);
                run(&mut simulation, 5 + MESSAGES);
            }
        })
    }
}

fn rows() -> Vec<Row> {
    let mut rows = Vec::new();
    for nodes in [5, 100] {
        let row = Row::new(format!("message between {nodes} nodes"), echo(nodes));
        let row = row.beside("simulacra", move || messages::simulacra(nodes));
        rows.push(row.beside("simcore", move || messages::simcore(nodes)));
    }
    rows.extend(waiting_faults::rows());
    rows.push(Row::new("message of a run of 100", reused_echo()).beside("of an endless run", echo(5)));
    for (nodes, pending) in [(100, 100), (1_024, 1_024), (1_024, 16_384), (10_000, 100_000)] {
        let row = Row::new(format!("event of PHOLD, {pending} pending"), phold(nodes, pending, nodes));
        let row = row.beside("bare heap", bare(nodes, pending));
        rows.push(row.beside("kernel of simulacra", kernel(nodes, pending)));
    }
    let few = phold(100, 100, 100);
    rows.push(Row::new("event, 10^6 pending", phold(100, 1_000_000, 100)).beside("10^2 pending", few));
    // Nodes have ten neighbours each, as those of a large cluster have few.
    let few = phold(10, 10, 10);
    rows.push(Row::new("event, 10^5 nodes", phold(100_000, 100_000, 10)).beside("10 nodes", few));
    let (direct, guarded) = (include_str!("../calls/direct.json"), include_str!("../calls/guarded.json"));
    let row = Row::new("request through an api with five guards", sweep(guarded, 1, REQUESTS));
    rows.push(row.beside("request alone", sweep(direct, 1, REQUESTS)));
    rows.push(tandem::row());
    rows.push(Row::new("request to a `quorum` of 50 replicas", quorum(50)).beside("5 replicas", quorum(5)));
    rows.push(Row::new("seeds of `raft-200.json`", sweep(RAFT_200, 8, 1)));
    rows
}

/// How many requests a run of `benches/calls/` has, and about as many as ten seconds of the long run.
const REQUESTS: u64 = 10_000;

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [first, name, size] = &arguments[..]
        && first == counts::JOB
    {
        return counts::job(name, size.parse().expect("a number"));
    }

    let is_wanted = |what: &str| arguments.iter().all(|word| word.starts_with('-') || what.contains(word.as_str()));
    println!("| what | Partita | beside it | ratio to the fastest |\n|---|---|---|---|");
    counts::print_rows(is_wanted);
    rows().into_iter().filter(|row| is_wanted(&row.what)).for_each(Row::print);
}
