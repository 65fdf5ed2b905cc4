//! Load that is easy to overlook: waits for pools and locks, messages without a worker, and one busy replica among idle ones.

use partita::check::{Quantity, Verdict};
use partita::kernel::Span;
use partita::scenario::{Registry, Run};
use serde_json::{Value as Json, json};

use super::objects::handler;
use super::{check, figure, of_service, run, scenario, script};
use crate::support::{self, assert_says};

fn waits(run: &Run) -> [Quantity; 3] {
    ["most_waiting", "waited", "total_waiting_time"].map(|name| figure(run, name, &of_service("api")).expect(name))
}

fn waited(run: &Run) -> f64 {
    let Quantity::Time(span) = waits(run)[1] else { panic!("no time") };
    span.as_nanos() as f64 / 1e9
}

fn millis(milliseconds: u64) -> Quantity {
    Quantity::Time(Span::from_millis(milliseconds))
}

/// A call to `db` takes 100 ms with its two messages.
fn before_db(api: &Json) -> Json {
    json!({ "db": { "handler": { "replicas": 1, "steps": [{ "wait": "98ms" }] } }, "api": api })
}

fn four_reads() -> Json {
    json!({ "duration": "3s", "clients": { "operations": script("read", &[1_000; 4]), "guards": [] } })
}

#[test]
fn calls_that_wait_for_a_place_count_at_their_replica() {
    let bulkhead = json!([{ "bulkhead": { "max_concurrent": 1, "max_waiting": 9 } }]);
    let mut short_pool = before_db(&handler(json!([{ "call": "db", "pool": 4 }])));
    short_pool["db"]["host"] = json!({ "max_connections": 1 });
    for api in [
        handler(json!([{ "call": "db", "pool": 1 }])),
        handler(json!([{ "call": "db", "guards": bulkhead }])),
        json!({ "cache": { "replicas": 1, "of": "db", "ttl": "1s", "coalesce": false, "guards": bulkhead } }),
    ] {
        let scenario = scenario(&Registry::standard(), &before_db(&api), &four_reads());
        for run in [run(&before_db(&api), &four_reads()), scenario.measure(1).expect("a run")] {
            assert_eq!(waits(&run), [Quantity::Count(3), millis(300), millis(100 + 200 + 300)], "{api}");
        }
    }
    // These waits begin with the refusal, 2 ms after the call.
    assert_eq!(waits(&run(&short_pool, &four_reads())), [Quantity::Count(3), millis(298), millis(600 - 3 * 2)]);
}

#[test]
fn a_wait_ends_with_its_timeout_or_its_process() {
    let with_timeout = handler(json!([{ "call": "db", "pool": 1, "guards": [{ "timeout": "150ms" }] }]));
    let run_of = |api: &Json, parts: &Json| waits(&run(&before_db(api), parts));
    assert_eq!(run_of(&with_timeout, &four_reads()), [Quantity::Count(3), millis(150), millis(100 + 150 + 150)]);
    let mut parts = four_reads();
    parts["faults"] = json!([{ "crash": { "where": ["api-0"], "at": "1051ms" } }]);
    assert_eq!(
        run_of(&handler(json!([{ "call": "db", "pool": 1 }])), &parts),
        [Quantity::Count(3), millis(50), millis(150)]
    );
}

#[test]
fn backoff_and_the_delay_of_a_hedge_are_no_waits() {
    let guards = json!([{ "retry": { "attempts": 3 } }, { "hedge": { "after": "20ms" } }, { "timeout": "50ms" }]);
    let run = run(&before_db(&handler(json!([{ "call": "db", "guards": guards }]))), &four_reads());
    assert_eq!(waits(&run), [Quantity::Count(0), millis(0), millis(0)]);
}

/// The last of four requests waits for three holders of 200 ms, plus at most 30 ms and a few messages for each handover.
#[test]
fn requests_that_wait_for_a_lock_count() {
    let locked =
        |max_wait| json!({ "locked": { "by": "locks", "max_wait": max_wait, "steps": [{ "wait": "200ms" }] } });
    for (max_wait, expected) in [("10s", 0.59..0.75), ("100ms", 0.08..0.12)] {
        let run = run(&json!({ "locks": { "lock": {} }, "api": handler(json!([locked(max_wait)])) }), &four_reads());
        assert_eq!(waits(&run)[0], Quantity::Count(3));
        assert!(expected.contains(&waited(&run)), "{max_wait}: {}", waited(&run));
    }
}

/// The core of `api` is always busy with the one request that has a place, and the others wait for that place.
#[test]
fn waits_for_a_place_make_no_bottleneck() {
    let call = json!({ "call": "db", "pool": 1 });
    let services = before_db(&json!({ "handler": { "replicas": 1, "steps": [{ "work": "49ms" }, call] } }));
    let clients = json!({ "arrivals": { "constant": "20/s" }, "guards": [], "timeout": "10s" });
    let run = run(&services, &json!({ "duration": "2s", "clients": clients }));
    assert!(matches!(waits(&run)[0], Quantity::Count(15..)) && run.bottleneck().is_none(), "{:?}", waits(&run));
}

/// One message is sent at 1 s, and its job takes longer than the run, which lasts for at least 5 s.
#[test]
fn a_message_waits_unless_a_live_worker_has_it() {
    let crash =
        |is_silent: bool, at: &str| json!([{ "crash": { "where": ["worker-0"], "at": at, "silent": is_silent } }]);
    let long = json!([{ "wait": "1h" }]);
    let wipe = json!({ "where": { "all": { "of": "api" } }, "at": "1100ms", "for": "10ms", "disk_keeps": "wiped" });
    for replicas in [1, 3] {
        for (steps, faults, waits) in [
            (&long, json!([]), false),
            (&long, crash(false, "2s"), true),
            (&long, json!([{ "restart": { "where": ["worker-0"], "at": "2s", "after": "10ms" } }]), true),
            (&long, crash(true, "900ms"), true),
            (&long, json!([crash(true, "900ms")[0], { "crash": wipe }]), false),
            (&json!(["fail"]), json!([]), true),
        ] {
            let services = json!({
                "api": { "queue": { "replicas": replicas, "visibility_timeout": "2h" } },
                "worker": { "handler": { "replicas": 1, "from": "api", "steps": steps } },
            });
            let clients = json!({ "operations": script("write", &[1_000]), "guards": [] });
            let run = run(&services, &json!({ "duration": "5s", "clients": clients, "faults": faults }));

            // The wait lasts at least until the faults heal, and at most until the epilogue has run for an hour.
            let expected = if waits { 3.9..3_606.0 } else { 0.0..0.5 };
            assert!(expected.contains(&waited(&run)), "{replicas}, {steps}, {faults}: {}", waited(&run));
        }
    }
}

/// `api-0` works for 20% of the time, and `api-1` for 60%.
#[test]
fn busy_judges_each_replica_and_a_mean_names_those_above_the_limit() {
    let services = json!({ "api": { "handler": { "replicas": 2, "steps": [{ "work": "4ms" }] } } });
    let judge = |busy: Json| {
        let parts = json!({
            "duration": "2s", "warm_up": "1s", "clients": { "arrivals": { "constant": "100/s" }, "guards": [] },
            "faults": [{ "slow": { "where": ["api-1"], "cpu": 3, "at": "0s" } }],
            "hypothesis": { "always": [{ "of": "api", "busy": busy }] },
        });
        let run = run(&services, &parts);
        check(&run, "busy:api").finding.clone()
    };
    let mean = judge(json!({ "at_most": "50%", "each": false }));
    let [omission] = &mean.not_judged[..] else { panic!("{mean:?}") };
    assert_eq!((mean.verdict, mean.observed.to_string()), (Verdict::Holds, "40%".into()));
    assert_eq!((omission.reason.name(), omission.count, omission.could_change_verdict), ("busy_replica", 1, true));
    assert!(omission.words.to_string().contains("api-1 at 60%"), "{}", omission.words);
    assert_eq!(judge(json!({ "at_most": "60%", "each": false })).not_judged, []);
    assert!(!judge(json!({ "at_most": "30%", "each": false })).not_judged[0].could_change_verdict);

    let each = judge(json!({ "at_most": "50%" }));
    assert!(each.is_refuted() && each.observed.to_string() == "60%");
    assert_says(&each.explanation.to_string(), &["api-1"]);
    assert_eq!(judge(json!({ "at_most": "60%", "each": true })).verdict, Verdict::Holds);
    assert_eq!(judge(json!({ "at_most": "50%", "each": true })), each);
}

/// Ten requests of 80 ms arrive in the first second, which is 80% of it and 16% of five seconds. `monitor` goes on, but calls `db`.
#[test]
fn an_idle_end_does_not_dilute_busy_into_a_pass() {
    let log = json!({ "log": { "times": "0 100 200 300 400 500 600 700 800 900", "unit": "ms" } });
    let rates = [("0s", "10/s"), ("1s", "0/s"), ("6s", "10/s"), ("7s", "0/s")]
        .map(|(at, rate)| json!({ "at": at, "rate": rate }));
    let client = |calls, arrivals| json!({ "calls": calls, "arrivals": arrivals, "operations": { "read": 1 } });
    let cases = [("10%", None), ("50%", Some(Verdict::Inconclusive)), ("85%", Some(Verdict::Holds))];

    for arrivals in [log, json!({ "schedule": { "rates": rates, "spacing": "constant" } })] {
        for ((at_most, expected), each) in cases.into_iter().flat_map(|case| [(case, false), (case, true)]) {
            let file = json!({
                "version": 1, "title": "A burst", "duration": "5s", "services": before_db(&handler(json!([{ "work": "80ms" }]))),
                "clients": { "users": client("api", arrivals.clone()), "monitor": client("db", json!({ "constant": "1/s" })) },
                "hypothesis": { "always": [{ "busy": { "at_most": at_most, "each": each } }] },
            });
            let finding = check(&support::run_file(&file, 1), "busy").finding.clone();
            assert_eq!((!finding.is_refuted()).then_some(finding.verdict), expected, "{finding:?}");
        }
    }
}

#[test]
fn a_message_whose_delivery_was_lost_waits_before_its_poll_times_out() {
    let services = json!({
        "api": { "queue": {} },
        "workers": { "handler": { "replicas": 1, "from": { "queue": "api", "at_once": 2 }, "steps": [{ "call": "db" }] } },
        "db": { "single": {} },
    });
    let mut parts = json!({
        "duration": "15s", "settle": "1s", "network": { "latency": "1ms", "tcp": false },
        "clients": { "operations": script("write", &[1_000, 2_000]) },
        "hypothesis": { "always": [{ "of": "api", "waited": { "at_most": "5s" } }] },
    });
    assert_eq!(run(&services, &parts).verdict, Verdict::Holds);

    parts["faults"] = json!([{ "partition": { "groups": [["api-0"], ["workers-0"]], "at": "1s", "for": "150ms" } }]);
    let cut = run(&services, &parts);

    // The first message is stored just after 1 s, and comes back in the epilogue, after the visibility timeout of 30 s.
    assert!((30.0..=30.1).contains(&waited(&cut)), "{}", waited(&cut));
    assert!(matches!(cut.verdict, Verdict::Refuted(_)), "{:?}", cut.checks);
    let explanation = &check(&cut, "waited:api").explanation;
    assert_says(explanation, &["reached no worker", "was cut off from api-0"]);
}
