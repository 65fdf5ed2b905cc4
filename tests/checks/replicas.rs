//! What is said of replicas: those that show nothing of themselves, that no client calls, or that chaos leaves alone.

use std::collections::BTreeMap;

use partita::check::{Check, Verdict};
use partita::prelude::*;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use crate::support::{self, CopiesOf, extended};

/// Registers and counters in memory that leave out `observe`. A counter begins at 0.
#[derive(Clone, Default)]
struct Hidden {
    registers: BTreeMap<Key, Value>,
    counters: BTreeMap<Key, i64>,
    counts: bool,
}

impl Node for Hidden {
    type Message = std::convert::Infallible;
    type Timer = ();

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        let answer = match request {
            Request::Read { key } if self.counts => Value::Int(self.counters.get(key).copied().unwrap_or(0)),
            Request::Read { key } => self.registers.get(key).cloned().unwrap_or_default(),
            Request::Write { key, value } => {
                self.registers.insert(*key, value.clone());
                Value::Nil
            }
            Request::Add { key, delta } => {
                *self.counters.entry(*key).or_default() += delta;
                Value::Nil
            }
            _ => return cx.reply(id, Reply::NotDone(NotDone::Unsupported)),
        };
        cx.reply(id, Reply::Ok(answer));
    }
}

fn registry() -> Registry {
    Registry::standard()
        .with("registers", "Registers that show nothing.", 1..=1, |_| {
            Some(CopiesOf(Hidden { counts: false, ..Hidden::default() }))
        })
        .with("counters", "Counters that show nothing.", 1..=1, |_| {
            Some(CopiesOf(Hidden { counts: true, ..Hidden::default() }))
        })
}

/// Five seconds of a scenario with these parts besides.
fn run_parts(parts: &Json) -> Run {
    let value = extended(json!({ "version": 1, "title": "Replicas", "duration": "5s" }), parts);
    support::run(&support::read_with(&value, &registry()), 3)
}

fn judged(run: &Run) -> Vec<(&str, Verdict)> {
    run.checks.iter().map(|check: &Check| (check.name.as_str(), check.verdict)).collect()
}

#[test]
fn what_replicas_do_not_show_is_not_held_against_them() {
    let parts = |final_reads: bool| {
        json!({
            "final_reads": final_reads,
            "services": { "memory": { "registers": {} } },
            "clients": { "pupils": {
                "calls": "memory", "arrivals": { "constant": "20/s" }, "operations": { "read": 1, "write": 1 }
            } },
            "hypothesis": { "always": ["lost_writes", "resurrected", "convergence", "invariants"] }
        })
    };
    let (unread, read) = (run_parts(&parts(false)), run_parts(&parts(true)));
    let names = ["lost_writes", "resurrected", "convergence", "invariants"];
    assert_eq!(judged(&unread), names.map(|name| (name, Verdict::Inconclusive)));
    let ways =
        ["`Node::observe`, or set \"final_reads\"", "`Node::observe`", "`Node::observe`", "`Protocol::invariants`"];
    for (check, way) in unread.checks.iter().zip(ways) {
        assert!(check.explanation.contains(way), "{}: {}", check.name, check.explanation);
    }
    // Every write was read later, or covered by one that was.
    assert_eq!(judged(&read)[0], ("lost_writes", Verdict::Holds), "{}", read.checks[0].explanation);
}

#[test]
fn a_counter_that_nobody_added_to_is_0() {
    let run = run_parts(&json!({
        "services": { "tally": { "counters": {} } },
        "clients": { "voters": {
            "calls": "tally", "arrivals": { "poisson": "200/s" }, "operations": { "read": 4, "add": 1 },
            "keys": { "uniform": { "count": 300 } }
        } },
        "hypothesis": { "always": ["linearizable", "stale_reads"] }
    }));
    let untouched = run
        .history()
        .operations
        .iter()
        .any(|operation| operation.outcome == partita::load::Outcome::Ok(Value::Int(0)));
    assert!(untouched);
    // Staleness is not defined for counters.
    assert_eq!(judged(&run), [("linearizable", Verdict::Holds), ("stale_reads", Verdict::Inconclusive)]);
}

#[test]
fn services_that_no_client_calls_are_judged_by_their_replicas() {
    let always = json!(["one_leader_per_epoch", "invariants", { "in_role": { "role": "leader", "at_most": 3 } }]);
    let names =
        |service: &str| ["one_leader_per_epoch", "invariants", "in_role"].map(|name| format!("{name}{service}"));
    let check = |services: Json, clients: Json, names: [String; 3]| {
        let run = run_parts(&json!({ "services": services, "clients": clients, "hypothesis": { "always": always } }));
        assert_eq!(judged(&run), names.each_ref().map(|name| (name.as_str(), Verdict::Holds)), "{:#?}", run.checks);
    };
    check(json!({ "store": { "raft": {} } }), json!({}), names(""));
    let clients =
        json!({ "a": { "calls": "front", "arrivals": { "constant": "9/s" }, "operations": { "read": 1 } } });
    check(json!({ "front": { "registers": {} }, "store": { "raft": {} } }), clients, names(":store"));
    // What speaks of clients is not put to the test without any.
    let alone = run_parts(&json!({
        "services": { "store": { "raft": {} } }, "hypothesis": { "always": ["linearizable", "lost_writes", "convergence"] }
    }));
    assert_eq!(
        judged(&alone),
        ["linearizable", "lost_writes", "convergence"].map(|name| (name, Verdict::Inconclusive))
    );
}

#[test]
fn chaos_says_whom_it_leaves_alone() {
    let notes = |kind: &str| {
        let run = run_parts(&json!({
            "chaos": "harsh",
            "services": { "memory": { kind: {} } },
            "clients": { "pupils": { "calls": "memory", "arrivals": { "constant": "20/s" }, "operations": { "read": 1 } } }
        }));
        run.notes.join("\n")
    };
    let says = "Chaos spares the replicas of \"memory\": their kind tolerates no fault.";
    assert!(notes("registers").contains(says), "{}", notes("registers"));
    assert!(!notes("single").contains("alone"), "{}", notes("single"));
}
