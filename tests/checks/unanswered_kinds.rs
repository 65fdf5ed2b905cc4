//! A check of data holds only if each kind of operation that it judges was answered, in a search under at least one seed.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use partita::prelude::*;
use partita::property::Property;
use partita_check::Verdict;
use partita_explore::Hunt;
use partita_scenario::Run;
use serde_json::{Value as Json, json};

use crate::support::{self, assert_says, extended, scratch_json};

/// The reaction of a store to one kind of operation.
#[derive(Clone, Copy, PartialEq)]
enum Reaction {
    Fails,
    StaysSilent,
    SaysNo,
}

/// Registers on one node, which are sound except for one kind of operation.
#[derive(Clone)]
struct Store {
    kind: &'static str,
    reaction: Reaction,
    objects: BTreeMap<Key, Value>,
}

impl Node for Store {
    type Message = std::convert::Infallible;
    type Timer = ();

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        let Some(key) = request.key() else { return cx.reply(id, Reply::NotDone(NotDone::Unsupported)) };
        let found = self.objects.get(&key).cloned().unwrap_or(Value::Nil);

        let reply = match request {
            _ if request.kind() == self.kind => match self.reaction {
                Reaction::Fails => Reply::NotDone(NotDone::Failed),
                Reaction::StaysSilent => return,
                Reaction::SaysNo => Reply::No(found),
            },
            Request::Read { .. } => Reply::Ok(found),
            Request::CompareAndSet { expected, .. } if *expected != found => Reply::No(found),
            Request::Write { value, .. } | Request::CompareAndSet { new: value, .. } => {
                self.objects.insert(key, value.clone());
                Reply::Ok(Value::Nil)
            }
            _ => Reply::NotDone(NotDone::Unsupported),
        };
        cx.reply(id, reply);
    }

    fn observe(&self, view: &mut View) {
        self.objects.iter().for_each(|(&key, value)| view.entry(key, 1, value.clone()));
    }
}

impl Protocol for Store {
    type Node = Self;

    fn node(&self, _: Birth) -> Self {
        self.clone()
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(Crashes::None)
    }
}

fn registry(kind: &'static str, reaction: Reaction) -> Registry {
    let store = Store { kind, reaction, objects: BTreeMap::new() };
    Registry::standard().with("mine", "A store with a flaw.", 1..=1, move |_| Some(store.clone()))
}

fn file(check: &str, operations: Json) -> Json {
    json!({
        "version": 1, "title": "Registers", "duration": "2s",
        "services": { "db": { "mine": {} } },
        "clients": { "app": { "calls": "db", "arrivals": { "constant": "20/s" }, "operations": operations } },
        "hypothesis": { "always": [check] }
    })
}

fn all_kinds() -> Json {
    json!({ "read": 2, "write": 1, "compare_and_set": 1 })
}

fn run(registry: &Registry, file: &Json) -> Run {
    support::run(&support::read_with(file, registry), 1)
}

/// Returns the verdict of a run, and whether a kind without an answer is among its doubts.
fn result(run: &Run) -> (Verdict, bool) {
    let mut omissions = run.checks.iter().flat_map(|check| &check.finding.not_judged);
    (run.verdict, omissions.any(|it| it.is_doubt() && it.reason.name() == "unanswered_kind"))
}

const DOUBTED: (Verdict, bool) = (Verdict::Inconclusive, true);
const HOLDS: (Verdict, bool) = (Verdict::Holds, false);

#[test]
fn a_kind_without_an_answer_is_a_doubt_until_it_is_repaired_or_removed() {
    for check in ["linearizable", "sequential", "stale_reads", "lost_writes", "resurrected"] {
        for reaction in [Reaction::Fails, Reaction::StaysSilent] {
            let flawed = registry("compare_and_set", reaction);
            let doubted = run(&flawed, &file(check, all_kinds()));
            assert_eq!(result(&doubted), DOUBTED, "{check}: {}", doubted.checks[0].explanation);
            assert_says(
                &doubted.checks[0].explanation,
                &["`compare_and_set` of \"db\"", "remove it from `operations`"],
            );

            assert_eq!(result(&run(&flawed, &file(check, json!({ "read": 2, "write": 1 })))), HOLDS, "{check}");
        }
        assert_eq!(result(&run(&registry("", Reaction::Fails), &file(check, all_kinds()))), HOLDS, "{check}");
    }
}

#[test]
fn a_check_depends_only_on_the_kinds_that_it_judges() {
    let without_reads = registry("read", Reaction::Fails);
    assert_eq!(result(&run(&without_reads, &file("lost_writes", all_kinds()))), HOLDS);
    assert_eq!(result(&run(&without_reads, &file("linearizable", all_kinds()))), DOUBTED);
}

#[test]
fn a_no_is_an_answer_unless_the_operation_had_to_succeed() {
    assert_eq!(result(&run(&registry("write", Reaction::SaysNo), &file("lost_writes", all_kinds()))), HOLDS);
    assert_eq!(result(&run(&registry("read", Reaction::SaysNo), &file("linearizable", all_kinds()))), DOUBTED);

    // The only session always expects the current value.
    let never_swaps = registry("compare_and_set", Reaction::SaysNo);
    assert_eq!(result(&run(&never_swaps, &file("lost_writes", all_kinds()))), DOUBTED);

    let mut outdated = file(
        "linearizable",
        json!({ "script": [
        { "number": 0, "at": "10ms", "write": { "key": 0, "value": 1 } },
        { "number": 1, "at": "20ms", "compare_and_set": { "key": 0, "expected": 5, "new": 6 } }
    ] }),
    );
    outdated["clients"]["app"].as_object_mut().unwrap().remove("arrivals");
    assert_eq!(result(&run(&never_swaps, &outdated)), HOLDS);
}

/// Raft, whose compare-and-sets come from a client that a partition cuts off for the whole run.
fn partitioned(check: &Json) -> Json {
    let client = |operations: Json| json!({ "calls": "db", "arrivals": { "constant": "20/s" }, "operations": operations, "timeout": "100ms" });
    json!({
        "version": 1, "title": "A client that is cut off", "duration": "2s", "network": { "tcp": false },
        "services": { "db": { "raft": {} } },
        "clients": {
            "near": client(json!({ "read": 1, "write": 1 })),
            "far": client(json!({ "compare_and_set": 1 }))
        },
        "faults": [{ "partition": { "groups": [["far"], ["db-0", "db-1", "db-2"]], "at": "0s", "for": "5s" } }],
        "hypothesis": { "always": [check] }
    })
}

#[test]
fn any_client_of_a_built_in_store_may_get_the_answer() {
    for check in [json!("linearizable"), json!("convergence"), json!({ "age": { "at_most": "1s" } })] {
        let mut file = partitioned(&check);
        assert_eq!(result(&support::run_file(&file, 1)), DOUBTED, "{check}");

        file["clients"]["near"]["operations"] = all_kinds();
        assert_eq!(result(&support::run_file(&file, 1)), HOLDS, "{check}");
    }
}

/// Some runs of this file send a compare-and-set, and others none.
fn rarely_swapping() -> Json {
    file("linearizable", json!({ "read": 40, "write": 40, "compare_and_set": 1 }))
}

#[test]
fn a_hunt_asks_all_its_seeds_together() {
    let hunt = |registry: &Registry| {
        let scenario = support::read_with(&rarely_swapping(), registry).under_deep_search(registry);
        let verdicts = Vec::from_iter((0..20).map(|seed| result(&support::run(&scenario, seed))));
        (Hunt::run(&scenario, 0..20, 2, &|| false, |_| {}).unwrap(), verdicts)
    };

    let (sound, verdicts) = hunt(&registry("", Reaction::Fails));
    assert!(verdicts.contains(&DOUBTED) && verdicts.contains(&HOLDS), "{verdicts:?}");
    assert!(sound.found.is_none() && !sound.is_inconclusive());

    let (flawed, _) = hunt(&registry("compare_and_set", Reaction::Fails));
    assert!(flawed.is_inconclusive());
    assert_says(&flawed.doubt_about_exercises().unwrap(), &["`compare_and_set`", "no seed has exercised"]);
}

#[test]
fn a_property_test_asks_all_its_seeds_together() {
    let path = scratch_json("unanswered-kinds.json", &extended(rarely_swapping(), &json!({ "duration": "1s" })));
    let failure = |registry: Registry, test: fn(&Property, &str)| {
        let property = Property::new(registry).named("unanswered_kinds").regressions(support::scratch("no-failures"));
        let panic = catch_unwind(AssertUnwindSafe(|| test(&property, &path))).err()?;
        panic.downcast_ref::<String>().cloned()
    };

    let tests: [fn(&Property, &str); 2] =
        [|it, path| it.check_file(path, 0..30), |it, path| it.hunt_file(path, 0..30)];
    for test in tests {
        assert_eq!(failure(registry("", Reaction::Fails), test), None);
        let said = failure(registry("compare_and_set", Reaction::Fails), test).unwrap();
        assert_says(&said, &["`compare_and_set`", "no seed has exercised"]);
    }
}
