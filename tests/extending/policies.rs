//! Balancers and guards that a user registers by name.

use partita::call::{
    Admission, Attempts, BalanceRule, Candidate, Feedback, FinishedAttempt, Gate, Permit, Repeater, ReplicaChoice,
};
use partita::kernel::Time;
use partita::prelude::*;
use partita::scenario::input::count;
use partita::scenario::{Run, Scenario};
use serde_json::{Value as Json, json};

use crate::support::{self, assert_says, extended, read_with, scratch_json, try_read_with};

/// Stays with a replica until an attempt there fails or takes 50 ms.
#[derive(Clone, Debug)]
struct Loyal(usize);

impl BalanceRule for Loyal {
    fn choose(&mut self, choice: ReplicaChoice<'_>, _: &mut dyn Draw) -> usize {
        choice.eligible.iter().find(|it| it.number >= self.0).unwrap_or(&choice.eligible[0]).number
    }

    fn observe(&mut self, attempt: FinishedAttempt) {
        if attempt.feedback != Feedback::Success || attempt.latency >= Span::from_millis(50) {
            self.0 = attempt.replica + 1;
        }
    }
}

/// Admits this many requests, and no more.
#[derive(Clone, Debug)]
struct Quota(u32);

impl Gate for Quota {
    fn admit(&mut self, next: Candidate, _: &mut dyn Draw) -> Admission {
        let Some(left) = self.0.checked_sub(1) else { return Admission::Refused };
        self.0 = left;
        Admission::Passes(next.permit())
    }

    fn settle(&mut self, _: Permit, _: Feedback, _: Time) {}

    fn boxed_clone(&self) -> Box<dyn Gate> {
        Box::new(self.clone())
    }
}

#[derive(Clone, Debug)]
struct OnceMore;

impl Repeater for OnceMore {
    fn next(&mut self, attempts: Attempts, _: &mut dyn Draw) -> Option<Span> {
        attempts.failed.map(|_| Span::ZERO)
    }

    fn most_attempts(&self) -> u32 {
        2
    }

    fn boxed_clone(&self) -> Box<dyn Repeater> {
        Box::new(Self)
    }
}

fn registry() -> Registry {
    Registry::standard()
        .with_balancer("loyal", "Stays.", |fields| {
            Some(Loyal(fields.optional("first", "The first.", count(0..=9_u32), 0)? as usize))
        })
        .with_gate("quota", "Counts.", |fields| Some(Quota(fields.required("admits", "How many.", count(0..=99))?)))
        .with_repeater("once_more", "Repeats.", |_| Some(OnceMore))
}

/// Returns the files of 20 reads in which a client, a step, a dependency and a cache call `api` with these settings.
fn callers(settings: &Json, faults: &Json) -> [Json; 4] {
    let with = |object| extended(object, settings);
    let direct = json!({
        "version": 1, "title": "Policies", "duration": "4s", "network": { "latency": "1ms" }, "faults": faults,
        "services": { "api": { "handler": { "replicas": 3, "steps": [{ "wait": "1ms" }] } } },
        "clients": { "c": { "calls": "api", "arrivals": { "constant": "5/s" }, "operations": { "read": 1 }, "guards": [] } },
        "hypothesis": { "always": [{ "availability": { "at_least": "100%" } }] },
    });

    let [step, dependency, cache] = [
        json!({ "handler": { "steps": [{ "all": [[with(json!({ "call": "api" }))]] }] } }),
        json!({ "handler": { "steps": [{ "call": "api" }], "dependencies": { "api": settings } } }),
        json!({ "cache": with(json!({ "of": "api", "ttl": "1ms" })) }),
    ]
    .map(|front| {
        let mut file = direct.clone();
        file["services"]["front"] = front;
        file["clients"]["c"]["calls"] = json!("front");
        file
    });
    let mut client = direct;
    client["clients"]["c"] = with(client["clients"]["c"].take());
    [client, step, dependency, cache]
}

fn run(file: &Json) -> Run {
    let scenario = read_with(file, &registry());
    let run = support::run(&scenario, 1);
    assert_eq!(support::run(&read_with(&scenario.resolved, &registry()), 1).digest().value(), run.digest().value());
    run
}

fn pause(replica: &str) -> Json {
    json!({ "pause": { "where": [replica], "at": "900ms" } })
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_balancer_sees_outcomes_and_latencies_at_every_kind_of_caller() {
    let slow = json!({ "latency": { "links": { "from": ["api-0"] }, "add": "60ms", "at": "900ms" } });
    let from_second = json!({ "by": { "loyal": { "first": 1 } } });
    let cases = [
        (json!("loyal"), json!([pause("api-0")]), 19),
        (json!("loyal"), json!([pause("api-1")]), 20),
        (json!("loyal"), json!([slow, pause("api-1")]), 19),
        (from_second, json!([pause("api-1")]), 19),
    ];

    for (balance, faults, answered) in cases {
        for file in callers(&json!({ "balance": balance, "guards": [{ "timeout": "100ms" }] }), &faults) {
            assert_eq!(run(&file).metrics.ok, answered, "{file}");
        }
    }
}

#[test]
fn a_gate_refuses_under_its_own_name() {
    let guards = json!([{ "quota": { "admits": 7 } }]);
    let [mut at_entry, ..] = callers(&json!({}), &json!([]));
    at_entry["services"]["api"]["handler"] = json!({ "guards": guards, "steps": [] });

    for file in callers(&json!({ "guards": guards }), &json!([])).into_iter().chain([at_entry]) {
        let run = run(&file);
        assert_eq!(run.metrics.ok, 7);
        assert!(support::check(&run, "availability").explanation.contains("quota"), "{:?}", run.checks);
    }
}

#[test]
fn a_repeater_resends_writes_only_if_its_file_says_so() {
    for (repeater, operation, answered) in [
        (json!("once_more"), "read", 20),
        (json!("once_more"), "write", 19),
        (json!({ "once_more": { "resend_writes": true } }), "write", 20),
    ] {
        let settings = json!({ "balance": "loyal", "guards": [repeater, { "timeout": "100ms" }] });
        for mut file in callers(&settings, &json!([pause("api-0")])) {
            file["clients"]["c"]["operations"] = json!({ operation: 1 });
            assert_eq!(run(&file).metrics.ok, answered, "{file}");
        }
    }
}

#[test]
fn errors_and_the_schema_know_the_policies() {
    let schema = Scenario::schema(&registry()).to_string();
    assert!(["loyal", "admits", "once_more"].iter().all(|name| schema.contains(&format!("\"{name}\""))));

    for (settings, expected) in [
        (json!({ "balance": "loyl" }), "did you mean \"loyal\""),
        (json!({ "balance": { "by": { "loyal": { "frist": 1 } } } }), "did you mean \"first\""),
        (json!({ "guards": ["quota"] }), "\"admits\" is missing"),
    ] {
        for file in callers(&settings, &json!([])) {
            assert_says(&try_read_with(&file, &registry()).err().unwrap(), &[expected]);
        }
    }
}

#[test]
#[should_panic = "the name \"retry\" is taken"]
fn a_policy_cannot_replace_a_built_in_one() {
    _ = registry().with_repeater("retry", "Repeats.", |_| Some(OnceMore));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn why_leaves_policies_as_they_are() {
    let remedies = |file: &Json| {
        let path = scratch_json("policies.json", file);
        let (_, printed, _) = support::run_in_process(&registry(), &["why", &path, "--format", "json"]);
        printed.parse::<Json>().unwrap()["search"]["remedies"].as_array().unwrap().len()
    };

    // Only a change of the quota would help, and with a built-in limit that is found.
    let [own, ..] = callers(&json!({ "guards": [{ "quota": { "admits": 19 } }] }), &json!([]));
    let [built_in, ..] = callers(&json!({ "guards": [{ "rate_limit": { "rate": "2/s" } }] }), &json!([]));
    assert_eq!(remedies(&own), 0);
    assert!(remedies(&built_in) > 0);
}

#[test]
fn a_sweep_is_not_resumed_with_an_edited_rule() {
    let folder = support::scratch("edited-rule");
    _ = std::fs::remove_dir_all(&folder);
    let [file, ..] = callers(&json!({ "balance": { "by": "mine" } }), &json!([]));
    let path = scratch_json("edited-rule.json", &file);

    let sweep = |first, options: &[&str]| {
        let registry = Registry::standard().with_balancer("mine", "Stays.", move |_| Some(Loyal(first)));
        let words = ["sweep", &path, "--out", folder.to_str().unwrap(), "--seeds"];
        support::run_in_process(&registry, &[&words, options].concat()).0
    };
    assert_eq!(sweep(0, &["0..2"]), 0);
    assert_eq!(sweep(1, &["0..3", "--resume"]), 2);
    assert_eq!(sweep(0, &["0..3", "--resume"]), 0);
}

/// Returns no replica from its tenth choice on.
#[derive(Clone, Debug)]
struct Faulty(u32);

impl BalanceRule for Faulty {
    fn choose(&mut self, _: ReplicaChoice<'_>, _: &mut dyn Draw) -> usize {
        self.0 += 1;
        if self.0 < 10 { 0 } else { usize::MAX }
    }
}

#[test]
fn the_figures_of_runs_that_a_rule_has_ended_are_marked() {
    let folder = support::scratch("faulty-rule");
    _ = std::fs::remove_dir_all(&folder);
    let [_, file, ..] = callers(&json!({ "balance": { "by": "mine" } }), &json!([]));
    let path = scratch_json("faulty-rule.json", &file);

    let registry = Registry::standard().with_balancer("mine", "Fails.", |_| Some(Faulty(0)));
    let words = [
        "sweep",
        &path,
        "--out",
        folder.to_str().unwrap(),
        "--seeds",
        "0..2",
        "--plot",
        "--vary",
        r#"/duration=["2s","3s"]"#,
    ];
    assert_eq!(support::run_in_process(&registry, &words).0, 1);
    for name in ["figures.csv", "plots/availability.svg"] {
        assert!(support::text_of(folder.join(name)).contains("crashed"), "{name}");
    }
}

#[test]
fn the_guide_shows_the_example() {
    let [guide, program, file] =
        ["docs/your-own-protocol.md", "examples/balancer.rs", "examples/balancer.json"].map(support::text_of);
    assert!(guide.contains(program.split_once("\n\n").unwrap().1) && guide.contains(&file));
}

/// Panics at its third choice, or when it hears of its first attempt.
#[derive(Clone, Debug)]
struct Fragile {
    choices: u32,
    panics_on_feedback: bool,
}

impl BalanceRule for Fragile {
    fn choose(&mut self, choice: ReplicaChoice<'_>, _: &mut dyn Draw) -> usize {
        self.choices += 1;
        assert!(self.choices < 3, "a planted bug");
        choice.eligible[0].number
    }

    fn observe(&mut self, _: FinishedAttempt) {
        assert!(!self.panics_on_feedback, "a planted bug");
    }
}

#[test]
fn a_rule_that_panics_refutes_its_run_at_every_kind_of_caller() {
    for panics_on_feedback in [false, true] {
        let rule = Fragile { choices: 0, panics_on_feedback };
        let registry = Registry::standard().with_balancer("fragile", "Panics.", move |_| Some(rule.clone()));

        for (file, caller) in
            callers(&json!({ "balance": "fragile" }), &json!([])).iter().zip(["c", "front-0", "front-0", "front-0"])
        {
            let run = support::run(&read_with(file, &registry), 1);
            let Some(partita_host::End::Panic { node, message, .. }) = &run.ended_early else { panic!("{file}") };
            assert_eq!((run.name(*node), message.as_str()), (caller, "a planted bug"));
            assert!(run.verdict.class().is_some(), "{file}");
        }
    }
}
