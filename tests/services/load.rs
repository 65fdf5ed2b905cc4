//! Waiting requests and wasted work.

use partita::check::{Check, Quantity, Verdict};
use partita::scenario::{Registry, Run};
use serde_json::{Value as Json, json};

use super::{of_service, run, scenario, verdicts};
use crate::support::assert_says;

/// 100 requests a second, each with 5 ms of work, and a service that stands still from 5 s to 6 s.
fn paused(deadlines: &str, hypothesis: &Json) -> Run {
    let services =
        json!({ "api": { "handler": { "replicas": 1, "deadlines": deadlines, "steps": [{ "work": "5ms" }] } } });
    let pause = json!([{ "id": "pause", "pause": { "where": ["api-0"], "at": "5s", "for": "1s" } }]);
    let client = json!({ "arrivals": { "constant": "100/s" }, "timeout": "500ms", "attempts": 1 });
    run(&services, &json!({ "clients": client, "faults": pause, "hypothesis": hypothesis }))
}

#[test]
fn a_backlog_is_seen_and_gone_in_time() {
    let nothing_waits = json!({ "of": "api", "waiting": { "at_most": 0 } });
    let hypothesis = |within: &str, longest: &str| {
        json!({
            "before": [nothing_waits],
            "after": { "within": within, "hold": [nothing_waits] },
            "always": [{ "waited": { "at_most": longest } }],
        })
    };
    // The hundred requests of a second have come at once, and are fewer by a hundred a second. The first has waited for
    // the whole pause.
    let run = paused("ignore", &hypothesis("1200ms", "1100ms"));
    assert_eq!(verdicts(&run), ["holds", "holds", "holds"], "{:?}", run.checks);
    let run = paused("ignore", &hypothesis("800ms", "900ms"));
    assert_eq!(verdicts(&run), ["holds", "refuted", "refuted"], "{:?}", run.checks);
    let gone =
        run.figures.iter().find(|figure| figure.name == "backlog_gone_after" && figure.subject == of_service("api"));
    assert!(gone.is_some(), "{:?}", run.figures);
}

#[test]
fn answers_for_callers_who_have_gone_are_wasted() {
    let hypothesis = json!({ "always": [{ "of": "api", "wasted": { "at_most": "1%" } }] });
    let check = |deadlines: &str| -> Check { paused(deadlines, &hypothesis).checks.remove(0) };
    assert_eq!(check("propagate").verdict, Verdict::Holds);
    let wasted = check("ignore");
    assert_eq!(wasted.verdict.name(), "refuted");
    assert!(wasted.explanation.contains("did not reach the caller in time"), "{}", wasted.explanation);
}

#[test]
fn hedges_that_come_second_are_wasted() {
    let services = json!({ "api": { "handler": { "replicas": 2, "steps": [{ "wait": "20ms" }] } } });
    let client = json!({ "guards": [{ "hedge": { "after": "10ms" } }], "arrivals": { "constant": "50/s" } });
    let hypothesis = json!({ "always": [{ "of": "c", "wasted": { "at_most": "40%" } }, { "of": "api", "attempts": { "at_most": 1.9 } }] });
    let run = run(&services, &json!({ "clients": client, "hypothesis": hypothesis }));
    let observed: Vec<_> = run.checks.iter().map(|check| (check.verdict.name(), &*check.observed)).collect();
    assert_eq!(observed, [("refuted", "50%"), ("refuted", "2")], "{:?}", run.checks);
}

/// A queue fills while no worker runs, and the figures say until when.
#[test]
fn a_queue_tells_how_long_its_backlog_lasted() {
    let services = json!({
        "store": { "raft": { "replicas": 3 } },
        "api": { "queue": { "visibility_timeout": "1s" } },
        "clerks": { "handler": { "replicas": 1, "from": { "queue": "api", "at_once": 1 }, "steps": [{ "work": "5ms" }, { "call": "store" }] } },
    });
    let crash = json!([{ "id": "gone", "crash": { "where": ["clerks-0"], "at": "5s", "for": "2s" } }]);
    let client = json!({ "arrivals": { "constant": "20/s" }, "operations": { "append": 1 } });
    let run = run(&services, &json!({ "clients": client, "faults": crash, "settle": "5s" }));
    let figure = |name: &str| super::figure(&run, name, &of_service("api"));
    let Some(Quantity::Count(most)) = figure("most_waiting") else { panic!("{:?}", run.figures) };
    let Some(Quantity::Time(gone)) = figure("backlog_gone_after") else { panic!("{:?}", run.figures) };
    let Some(Quantity::Time(waited)) = figure("waited") else { panic!("{:?}", run.figures) };
    assert_eq!(figure("lost_writes"), Some(Quantity::Count(0)));
    assert!((40..=45).contains(&most), "{most}");
    assert!(gone.as_nanos() < 1_500_000_000, "{gone}");
    assert!((1_900_000_000..2_500_000_000).contains(&waited.as_nanos()), "{waited}");
}

/// Callers wait for 6 ms, and each request is worked on for 8.
#[test]
fn requests_that_are_given_up_at_work_are_wasted() {
    let services = json!({ "api": { "handler": { "steps": [{ "work": "8ms" }] } } });
    let client = json!({ "arrivals": { "constant": "100/s" }, "timeout": "6ms", "guards": [] });
    let hypothesis = json!({ "always": [{ "of": "api", "wasted": { "at_most": "10%" } }] });
    let run = run(&services, &json!({ "clients": client, "hypothesis": hypothesis }));
    assert_eq!((run.checks[0].verdict.name(), &*run.checks[0].observed), ("refuted", "100%"), "{:?}", run.checks);
}

#[test]
fn no_load_worth_mentioning_is_load() {
    let services = json!({ "api": { "handler": { "replicas": 1, "steps": [{ "wait": "1ms" }] } } });
    let none = |name: &str, most: &str| json!({ "of": "api", name: { "at_most": most } });
    let waiting = json!({ "of": "api", "waiting": { "at_most": 0 } });
    let hypothesis = json!({ "always": [none("busy", "1%"), none("waited", "1ms"), waiting] });
    let run = run(&services, &json!({ "clients": { "arrivals": { "constant": "10/s" } }, "hypothesis": hypothesis }));
    assert_eq!(verdicts(&run), ["holds", "holds", "holds"], "{:?}", run.checks);
}

#[test]
fn a_message_that_nobody_takes_has_waited() {
    let services = json!({ "api": { "queue": {} } });
    let client = json!({ "arrivals": { "constant": "10/s" }, "operations": { "append": 1 } });
    let hypothesis = json!({ "always": [{ "of": "api", "waited": { "at_most": "15s" } }] });
    let run = run(&services, &json!({ "clients": client, "hypothesis": hypothesis }));
    assert_eq!(run.checks[0].verdict.name(), "refuted", "{:?}", run.checks);
}

/// The answer is late, and each write is sent three times to a store that applies it each time.
#[test]
fn who_sends_a_write_again_is_to_blame() {
    let call = json!({ "call": "store", "guards": [{ "retry": { "resend_writes": true } }, { "timeout": "6ms" }] });
    let services =
        json!({ "store": { "transactional": { "replicas": 3 } }, "api": { "handler": { "steps": [call] } } });
    let client = json!({ "arrivals": { "constant": "20/s" }, "operations": { "append": 1 } });
    let run = run(&services, &json!({ "clients": client, "hypothesis": { "always": ["doubled"] } }));
    assert_says(&run.checks[0].explanation, &["It began in \"api\", which sent this write 3 times to \"store\""]);
}

/// A cache passes a value on after a second; a compare-and-set of that value comes before.
#[test]
fn a_change_waits_for_the_value_before_it() {
    let services = json!({
        "store": { "single": {} },
        "api": { "cache": { "replicas": 1, "of": "store", "ttl": "1m", "writes": { "behind": "1s" } } },
    });
    let operations = json!({ "read": 0.4, "write": 0.3, "compare_and_set": 0.3 });
    let client =
        json!({ "arrivals": { "poisson": "50/s" }, "operations": operations, "keys": { "uniform": { "count": 3 } } });
    let hypothesis = json!({ "always": ["linearizable", "lost_writes"] });
    let run = run(&services, &json!({ "clients": client, "hypothesis": hypothesis }));
    assert_eq!(verdicts(&run), ["holds", "holds"], "{:?}", run.checks);
}

#[test]
fn a_service_may_outlast_the_one_that_calls_it() {
    let call = |service: &str, timeout: &str| json!({ "handler": { "steps": [{ "call": service, "guards": [{ "timeout": timeout }] }] } });
    let services = json!({
        "dep": { "handler": { "steps": [{ "work": "1ms" }] } },
        "mid": call("dep", "500ms"),
        "api": call("mid", "100ms"),
    });
    let scenario = scenario(&Registry::standard(), &services, &json!({}));
    let late: Vec<_> = scenario.topology().late.into_iter().map(|late| (late.from, late.to, late.client)).collect();
    assert_eq!(late, [("mid".to_owned(), "dep".to_owned(), "api".to_owned())]);
}

/// One acknowledgement in three is lost, so messages come again, to a store that would apply them twice.
#[test]
fn a_worker_remembers_what_it_has_done() {
    let doubled = |work: Json| {
        let services = json!({
            "store": { "raft": { "replicas": 3, "without": ["session_deduplication"] } },
            "api": { "queue": { "visibility_timeout": "1s" } },
            "clerk": { "handler": { "replicas": 1, "from": work, "steps": [{ "call": "store" }] } },
        });
        let link = json!({ "from": ["clerk-0"], "to": ["api-0"] });
        let lost = json!([{ "id": "lost", "loss": { "share": "30%", "links": [link], "at": "3s", "for": "10s" } }]);
        let client = json!({ "arrivals": { "constant": "20/s" }, "operations": { "append": 1 } });
        let run = run(
            &services,
            &json!({ "clients": client, "faults": lost, "settle": "10s", "hypothesis": { "always": ["doubled"] } }),
        );
        run.checks[0].verdict.name()
    };
    assert_eq!(doubled(json!({ "queue": "api", "at_once": 4 })), "refuted");
    assert_eq!(doubled(json!({ "queue": "api", "at_once": 4, "remember_for": "1m" })), "holds");
}
