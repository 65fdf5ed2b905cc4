//! Plain and async nodes that use the standard library, and report what they see as notes.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "this package makes them deterministic")]

use std::collections::HashSet;
use std::convert::Infallible;
use std::ffi::CString;
use std::fmt;
use std::sync::{Barrier, Condvar, Mutex, mpsc};
use std::time::{Duration, Instant, SystemTime};

use partita::check::Verdict;
use partita::explore::check_determinism;
use partita::prelude::*;
use partita::scenario::{Run, RunOptions, Scenario};
use partita_host::{Tag, WALL_EPOCH_NANOS};
use partita_tokio::AsyncNode;
use serde_json::{Value as Json, json};

/// A message whose `Debug` builds a map.
#[derive(Clone, Hash)]
struct Chatty;

impl fmt::Debug for Chatty {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        HashSet::<u8>::new().fmt(f)
    }
}

impl Message for Chatty {
    fn kind(&self) -> &'static str {
        "chatty"
    }
}

type Sample = fn(Instant, &mut Context<'_, Sampler>) -> String;

/// Notes a sample every 400 ms.
#[derive(Clone)]
struct Sampler {
    born: Instant,
    sample: Sample,
}

impl Node for Sampler {
    type Message = Chatty;
    type Timer = ();

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        cx.ready();
        cx.set_timer((), Span::from_millis(400));
    }

    fn timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        let sample = (self.sample)(self.born, cx);
        cx.note(&sample);
        cx.set_timer((), Span::from_millis(400));
    }
}

struct Kind<F>(F);

impl<N: Node, F: Fn() -> N + Send + Sync + 'static> Protocol for Kind<F> {
    type Node = N;

    fn node(&self, _: Birth) -> N {
        self.0()
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(Crashes::All)
    }
}

fn scenario<N: Node>(node: impl Fn() -> N + Copy + Send + Sync + 'static, fields: Json) -> Scenario {
    partita_std::enable();
    let mut file = json!({
        "version": 1, "title": "Std", "duration": "1s", "settle": "0s", "only_measures": true, "services": { "app": { "kind": {} } },
    });
    file.as_object_mut().unwrap().extend(fields.as_object().cloned().unwrap());

    let registry = Registry::standard().with("kind", "A test.", 1..=9, move |_| Some(Kind(node)));
    Scenario::parse("std.json", file.to_string().as_bytes(), &registry)
        .unwrap_or_else(|problems| panic!("{problems}"))
}

fn sampling(sample: Sample, fields: Json) -> Scenario {
    scenario(move || Sampler { born: Instant::now(), sample }, fields)
}

fn run(scenario: &Scenario, seed: u64) -> Run {
    scenario.run(RunOptions { seed, keep_trace: true }).unwrap()
}

fn notes(run: &Run) -> Vec<String> {
    let notes = run.trace.records().iter().filter(|record| record.fact.tag == Tag::Note as u8);
    notes.map(|record| run.trace.label(record.label).to_owned()).collect()
}

fn wall_clock() -> Duration {
    SystemTime::UNIX_EPOCH.elapsed().unwrap() - Duration::from_nanos(WALL_EPOCH_NANOS)
}

fn step_of_three_seconds() -> Json {
    json!({ "faults": [{ "clock_step": { "where": ["app-0"], "at": "500ms", "by": "3s" } }] })
}

#[test]
fn each_node_reads_its_own_clocks() {
    let mut fields = step_of_three_seconds();
    fields["services"] = json!({ "app": { "kind": { "replicas": 2 } } });
    let run = run(&sampling(|born, _| format!("{:?} {:?}", born.elapsed(), wall_clock()), fields), 1);

    assert_eq!(notes(&run), ["400ms 400ms", "400ms 400ms", "800ms 3.8s", "800ms 800ms"]);
    assert_eq!(run.faults[0].touched, 1);
}

#[test]
fn a_reading_before_a_panic_counts_for_its_fault() {
    let sample: Sample = |_, _| {
        assert!(wall_clock().as_secs() < 3, "the token has expired");
        String::new()
    };
    let run = run(&sampling(sample, step_of_three_seconds()), 1);

    assert!(run.checks.iter().any(|check| check.explanation.contains("the token has expired (")));
    assert_eq!(run.faults[0].touched, 1);
}

#[test]
fn tasks_read_the_same_clock_through_tokio_and_the_standard_library() {
    let node = || {
        AsyncNode::<Infallible>::new(|host, _| async move {
            let born = Instant::now();
            tokio::time::sleep_until((born + Duration::from_millis(700)).into()).await;
            host.note(format!("{:?} {:?}", born.elapsed(), wall_clock()));
        })
    };
    let run = run(&scenario(node, step_of_three_seconds()), 1);

    assert_eq!(notes(&run), ["700ms 3.7s"]);
    assert_eq!(run.faults[0].touched, 1);
}

const HASH_ORDER: Sample = |_, _| format!("{:?}", (0..30).collect::<HashSet<_>>());

#[test]
fn maps_and_generators_follow_the_seed() {
    for sample in [HASH_ORDER, |_, _| rand::random::<u64>().to_string(), |_, _| rand_08::random::<u64>().to_string()]
    {
        let scenario = sampling(sample, json!({}));
        let [first, again, other] = [1, 1, 2].map(|seed| notes(&run(&scenario, seed)));
        assert!(first == again && first != other && first[0] != first[1], "{first:?} {again:?} {other:?}");
    }
}

#[test]
fn a_resolved_scenario_repeats_the_order_of_maps() {
    for (swarm, seed) in ["harsh", "deep"].into_iter().flat_map(|swarm| (0..8).map(move |seed| (swarm, seed))) {
        let fields = json!({
            "swarm": swarm, "duration": "2s", "settle": "1s", "only_measures": false,
            "services": { "app": { "kind": {} }, "db": { "single": {} } },
            "clients": { "users": { "calls": "db", "arrivals": { "poisson": "5/s" }, "operations": { "read": 1, "write": 1 } } },
            "hypothesis": { "always": ["lost_writes", { "liveness": { "within": "1s" } }] },
        });
        let (original, _, difference) = check_determinism(&sampling(HASH_ORDER, fields), seed).unwrap();
        assert_eq!(difference, None);

        let mut resolved = original.resolved.clone();
        resolved["only_measures"] = json!(false);
        assert!(!notes(&original).is_empty());
        assert_eq!(notes(&run(&sampling(HASH_ORDER, resolved), seed)), notes(&original), "{swarm}, seed {seed}");
    }
}

#[test]
fn a_map_that_only_a_trace_builds_is_noticed() {
    let sample: Sample = |born, cx| {
        cx.send(cx.me(), Chatty);
        HASH_ORDER(born, cx)
    };
    let (.., difference) = check_determinism(&sampling(sample, json!({})), 1).unwrap();
    assert_eq!(difference.unwrap().what, ["digest, if only one of them keeps a trace"]);
}

#[test]
fn a_busy_wait_is_named_and_gets_no_verdict() {
    let sample: Sample = |born, _| {
        while born.elapsed() < Duration::from_secs(60) {}
        panic!("it has timed out")
    };
    let run = run(&sampling(sample, json!({})), 1);

    assert_eq!(run.verdict, Verdict::Inconclusive);
    assert!(run.checks.iter().any(|check| check.explanation.contains("read the clock more than")));
}

fn from_getentropy<const LENGTH: usize>() -> std::io::Result<[u8; LENGTH]> {
    let mut bytes = [0; LENGTH];
    // SAFETY: The array has that many writable bytes.
    let status = unsafe { libc::getentropy(bytes.as_mut_ptr().cast(), LENGTH) };
    if status == 0 { Ok(bytes) } else { Err(std::io::Error::last_os_error()) }
}

#[test]
fn getentropy_follows_the_seed_only_in_a_run() {
    let sample: Sample = |_, _| {
        assert!(from_getentropy::<257>().is_err());
        format!("{:?}", from_getentropy::<8>().unwrap())
    };
    let scenario = sampling(sample, json!({}));
    let [first, again, other] = [1, 1, 2].map(|seed| notes(&run(&scenario, seed)));
    assert!(first == again && first != other && first[0] != first[1], "{first:?} {again:?} {other:?}");

    assert_ne!(from_getentropy::<16>().unwrap(), from_getentropy().unwrap());
}

/// The deadline lies beyond the uptime of any machine, so the kernel would really wait for it.
#[test]
fn a_timed_wait_expires_at_once_only_in_a_run() {
    const CENTURY: Duration = Duration::from_secs(100 * 365 * 24 * 3_600);
    let sample: Sample = |born, _| {
        std::thread::park_timeout(CENTURY);
        let has_expired = Condvar::new().wait_timeout(Mutex::new(()).lock().unwrap(), CENTURY).unwrap().1.timed_out();
        format!("{has_expired} {:?}", born.elapsed())
    };

    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || sender.send(notes(&run(&sampling(sample, json!({})), 1))));
    assert_eq!(receiver.recv_timeout(Duration::from_secs(30)).unwrap(), ["true 400ms", "true 800ms"]);

    let start = Instant::now();
    let wait = Duration::from_millis(5);
    let has_expired = Condvar::new().wait_timeout(Mutex::new(()).lock().unwrap(), wait).unwrap().1.timed_out();
    assert!(!has_expired || start.elapsed() >= wait);
}

/// This is a documented limit. The real clock counts from the start of the machine, which is longer ago than this run lasts.
#[test]
fn an_instant_from_before_the_run_does_not_elapse() {
    let born = Instant::now();
    let scenario = scenario(move || Sampler { born, sample: |born, _| format!("{:?}", born.elapsed()) }, json!({}));

    assert_eq!(notes(&run(&scenario, 1)), ["0ns", "0ns"]);
}

/// Says what the standard library shows of the environment, in which Cargo has set this variable.
fn environment() -> String {
    let is_set = std::env::var("CARGO_MANIFEST_DIR").is_ok();
    format!("{is_set} {} {}", std::env::vars().count(), std::env::vars_os().count())
}

#[test]
fn parallel_runs_see_no_variables_while_other_threads_keep_them() {
    static IN_STEP: Barrier = Barrier::new(3);
    let sample: Sample = |_, _| {
        IN_STEP.wait();
        let seen = environment();
        IN_STEP.wait();
        seen
    };
    let of_host = environment();
    assert!(of_host.starts_with("true"), "{of_host}");

    let scenario = &sampling(sample, json!({ "duration": "500ms" }));
    std::thread::scope(|scope| {
        let runs = [1, 2].map(|seed| scope.spawn(move || notes(&run(scenario, seed))));

        // Both nodes are in the middle of their handlers.
        IN_STEP.wait();
        let meanwhile = environment();
        IN_STEP.wait();

        assert_eq!(meanwhile, of_host);
        assert_eq!(runs.map(|run| run.join().unwrap()), [["false 0 0"]; 2]);
    });
}

#[test]
fn a_text_that_only_resembles_a_variable_keeps_its_length() {
    let sample: Sample = |_, _| {
        let text = CString::new(concat!("CARGO_MANIFEST_DIR=", env!("CARGO_MANIFEST_DIR"))).unwrap();
        // SAFETY: The text ends with a zero.
        let length = unsafe { libc::strlen(std::hint::black_box(text.as_ptr())) };
        (length == text.as_bytes().len()).to_string()
    };
    assert_eq!(notes(&run(&sampling(sample, json!({})), 1)), ["true"; 2]);
}

#[test]
fn exploration_is_refused() {
    let error = sampling(HASH_ORDER, json!({})).begin(1, Span::ZERO).err().unwrap();
    assert!(error.to_string().contains("`partita_std::enable`"), "{error}");
}

#[test]
fn other_threads_keep_real_time_and_entropy() {
    run(&sampling(HASH_ORDER, json!({})), 1);

    let start = Instant::now();
    std::thread::sleep(Duration::from_millis(2));
    assert!(start.elapsed() >= Duration::from_millis(2));

    let draw = || std::thread::spawn(|| [rand::random::<u64>(), rand_08::random()]).join().unwrap();
    assert!(draw().into_iter().zip(draw()).all(|(one, other)| one != other));
}
