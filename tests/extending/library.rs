//! The support for wrapping a library: its state, its messages, its randomness and its requests, and the notes on common mistakes.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

use partita::prelude::*;
use partita::scenario::input::one_of;
use serde_json::{Value as Json, json};

use crate::support::{
    assert_says, on_one_line, read_with, run_in_process, run_traced, scratch, scratch_json, try_read_with,
};

/// Stands for the main type of a library: it is not `Clone`, and takes a seed.
struct Engine {
    seed: [u8; 12],
}

/// Not `Hash`, because of its float.
#[derive(Clone, Debug)]
struct Gossip {
    #[expect(dead_code, reason = "only `Debug` reads it")]
    weight: f64,
}

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    None,
    NeverReady,
    /// It replies to a write at once, and again 5 ms later.
    RepliesTwice,
    AmbientRandomness,
}

#[derive(Clone)]
struct Adapter {
    flaw: Flaw,
    engine: Option<NoClone<Engine>>,
}

impl Node for Adapter {
    type Message = DebugMessage<Gossip>;
    type Timer = RequestId;

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        static STARTS: AtomicU64 = AtomicU64::new(0);
        self.engine = Some(NoClone::new(Engine { seed: cx.random_seed() }));
        let weight = if self.flaw == Flaw::AmbientRandomness { STARTS.fetch_add(1, Ordering::Relaxed) } else { 1 };
        for other in cx.others() {
            cx.send(other, DebugMessage::new(&format!("Gossip{}", 1 + 1), Gossip { weight: weight as f64 }));
        }
        if self.flaw != Flaw::NeverReady {
            cx.ready();
        }
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        let seed = self.engine.iter().flat_map(|engine| engine.seed).map(i64::from).collect();
        cx.reply(id, Reply::Ok(Value::List(seed)));
        if self.flaw == Flaw::RepliesTwice && !request.is_read() {
            cx.set_timer(id, Span::from_millis(5));
        }
    }

    fn timer(&mut self, id: RequestId, cx: &mut Context<'_, Self>) {
        cx.reply(id, Reply::Ok(Value::Nil));
    }
}

struct Wrapped(Flaw);

impl Protocol for Wrapped {
    type Node = Adapter;

    fn node(&self, _: Birth) -> Adapter {
        Adapter { flaw: self.0, engine: None }
    }
}

fn registry() -> Registry {
    Registry::standard().with("wrapped", "A library in an adapter.", 2..=2, |fields| {
        let flaws = [
            ("none", Flaw::None),
            ("never_ready", Flaw::NeverReady),
            ("replies_twice", Flaw::RepliesTwice),
            ("ambient_randomness", Flaw::AmbientRandomness),
        ];
        Some(Wrapped(fields.required("flaw", "The mistake of the adapter.", one_of(flaws))?))
    })
}

/// A write every 100 ms for a second, the first at 0, on links of 1 ms.
fn scenario(flaw: &str) -> Json {
    json!({
        "version": 1, "title": "Wrapped", "duration": "1s", "network": { "latency": "1ms" },
        "services": { "store": { "wrapped": { "flaw": flaw } } },
        "clients": { "a": { "calls": "store", "arrivals": { "constant": "10/s" }, "operations": { "write": 1 } } },
        "hypothesis": { "always": [{ "availability": { "at_least": "50%" } }] }
    })
}

/// Runs a command on a scenario, and returns its exit code and its output on one line.
fn command(name: &str, scenario: &Json, options: &[&str]) -> (u8, String) {
    let hash = partita::kernel::stable_hash(&(name, scenario.to_string()));
    let file = scratch_json(&format!("own-library-{hash}.json"), scenario);
    let (code, stdout, stderr) = run_in_process(&registry(), &[&[name, file.as_str()], options].concat());
    (code, on_one_line(&(stdout + &stderr)))
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn explore_refuses_state_that_cannot_be_cloned_and_other_commands_work() {
    let (code, output) = command("explore", &scenario("none"), &["--deliveries", "2ms"]);
    assert_eq!(code, 2, "{output}");
    let expected = "exploration clones the nodes, but `integration::extending::library::Engine` cannot be cloned; use `sweep` to try many seeds instead";
    assert!(output.ends_with(expected), "{output}");
    assert_eq!(command("run", &scenario("none"), &["--check-determinism"]).0, 0);
    assert_eq!(command("sweep", &scenario("none"), &["--seeds", "0..5"]).0, 0);
    let small = scratch("own-library-small.json");
    let small = small.to_str().expect("UTF-8");
    let (code, output) = command("shrink", &scenario("never_ready"), &["--out", small]);
    assert!(output.contains("note: No replica of \"store\" became ready"), "{code} {output}");
}

#[test]
fn faults_can_name_a_kind_of_message_from_run_time() {
    let mut scenario = scenario("none");
    scenario["faults"] =
        json!([{ "message": { "from": "store-0", "to": "store-1", "kind": "Gossip2", "nth": 1, "drop": true } }]);
    assert_eq!(run_traced(&read_with(&scenario, &registry()), 1).faults[0].touched, 1);
}

#[test]
fn the_seed_of_a_library_depends_on_the_seed_of_the_run() {
    let seen = |seed| {
        format!("{:?}", run_traced(&read_with(&scenario("none"), &registry()), seed).history().operations[9].outcome)
    };
    assert_eq!(seen(1), seen(1));
    assert_eq!((1..=5).map(seen).collect::<BTreeSet<_>>().len(), 5);
}

#[test]
fn a_nondeterministic_run_names_the_usual_causes() {
    let (code, output) = command("run", &scenario("ambient_randomness"), &["--check-determinism"]);
    assert_eq!(code, 4, "{output}");
    assert_says(
        &output,
        &["Gossip { weight:", "thread_rng", "cx.random_seed()", "HashMap", "Instant::now", "a static"],
    );
}

#[test]
fn a_start_without_ready_is_named() {
    let (code, output) = command("run", &scenario("never_ready"), &[]);
    assert!(code == 1 && output.contains("a call of `cx.ready()`"), "{output}");

    let mut sharded = scenario("never_ready");
    sharded["services"]["store"]["shards"] = json!({ "count": 2 });
    assert!(
        run_traced(&read_with(&sharded, &registry()), 1).notes[0].starts_with("No replica in the shard of store-0")
    );

    // A built-in store whose disk stalls from the start has made no mistake.
    let mut stalled = scenario("none");
    stalled["services"]["store"] = json!({ "single": {} });
    stalled["heal"] = json!("nothing");
    stalled["faults"] = json!([{ "disk_stall": { "where": ["store-0"], "at": "0s" } }]);
    let run = run_traced(&read_with(&stalled, &registry()), 1);
    assert!(run.history().operations.iter().all(|operation| !operation.outcome.is_answered()));
    assert_eq!(run.mistakes, [""; 0]);
}

#[test]
fn a_second_reply_is_named_unless_the_request_was_duplicated() {
    let notes = run_traced(&read_with(&scenario("replies_twice"), &registry()), 1).notes;
    let expected = "store-0 answered a request from \"a\" a second time at 6ms (10 extra replies in \"store\").";
    assert!(notes[0].starts_with(expected), "{notes:?}");

    let mut duplicated = scenario("none");
    duplicated["network"]["duplication"] = json!("100%");
    let run = run_traced(&read_with(&duplicated, &registry()), 1);
    assert!(run.census.duplicated > 0);
    assert_eq!(run.mistakes, [""; 0]);
}

#[test]
fn a_kind_that_tolerates_nothing_is_named_under_chaos() {
    let mut scenario = scenario("none");
    assert_eq!(run_traced(&read_with(&scenario, &registry()), 1).spared_by_chaos, [""; 0]);
    scenario["swarm"] = json!("harsh");
    assert!(run_traced(&read_with(&scenario, &registry()), 1).spared_by_chaos[0].contains("`Protocol::tolerates`"));
    let (_, output) = command("sweep", &scenario, &["--seeds", "0..2"]);
    assert!(output.contains("`Protocol::tolerates`"), "{output}");
}

fn with_custom(custom: Json) -> Json {
    let mut scenario = scenario("none");
    scenario["clients"]["a"] = json!({
        "calls": "store", "arrivals": { "constant": "1000/s" }, "keys": { "sequential": { "count": 7 } },
        "operations": { "read": 1, "custom": custom }
    });
    scenario
}

#[test]
fn custom_operations_are_generated_by_weight_and_replay_as_a_script() {
    let scenario = with_custom(json!({ "raise": { "weight": 2, "body": "{key} to {value}" }, "ping": {} }));
    let generated = run_traced(&read_with(&scenario, &registry()), 1);
    let operations = &generated.history().operations;
    // Of 1,000 operations with the weights 1, 2 and 1; the standard deviations are below 16.
    for (kind, expected) in [("read", 250), ("raise", 500), ("ping", 250)] {
        let count = operations.iter().filter(|operation| operation.request.kind() == kind).count();
        assert!(count.abs_diff(expected) < 64, "{count} of {kind}");
    }
    for operation in operations.iter().filter(|operation| operation.request.kind() == "raise") {
        assert_eq!(
            operation.request.to_string(),
            format!("raise {} to {}", operation.number % 7, operation.number + 1)
        );
    }
    assert_eq!(run_traced(&read_with(&generated.resolved, &registry()), 1).history(), generated.history());
    assert_eq!(
        run_traced(&read_with(&partita_scenario::scripted(&generated), &registry()), 1).history(),
        generated.history()
    );
}

#[test]
fn bad_custom_operations_are_refused() {
    let check = |custom: Json, expected: &str| {
        assert_says(&try_read_with(&with_custom(custom), &registry()).err().unwrap(), &[expected]);
    };
    check(json!({ "raise": { "body": "{kye}" } }), "{kye} is not a placeholder");
    check(json!({ "raise": { "wieght": 1 } }), "\"weight\"");
    check(json!({ "raise": { "weight": -1 } }), "/clients/a/operations/custom/raise/weight");
    check(json!({ "raise": { "body": "x".repeat(257) } }), "this body has 257 bytes, but the limit is 256");
    check(json!({ "write": {} }), "\"write\" is a built-in operation");
}

#[test]
fn a_custom_operation_that_the_service_lacks_gets_a_warning() {
    let mut scenario = with_custom(json!({ "raise": {} }));
    scenario["services"]["store"] = json!({ "single": {} });
    let warnings = try_read_with(&scenario, &registry()).unwrap().warnings.to_string();
    assert!(warnings.contains("\"a\" requests `raise`, but \"store\" has no such operation"), "{warnings}");
}

#[test]
fn exports_have_the_body_of_a_custom_operation() {
    let run = run_traced(&read_with(&with_custom(json!({ "raise": { "body": "to {value}" } })), &registry()), 1);
    let lines = partita_report::history_lines(run.history());
    let mut lines = lines.lines().map(|line| serde_json::from_str::<Json>(line).unwrap());
    let number = lines.clone().position(|line| line["operation"] == "raise").unwrap();
    assert_eq!(lines.nth(number).unwrap()["body"], format!("to {}", number + 1));
}
