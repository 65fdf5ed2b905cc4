//! Loads that a short run would flatter: the busiest stretch, an overload, a part after `duration`, and a cache that is still filling.
//! Each doubt is followed by the file that its advice asks for.

use partita::check::Verdict;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use crate::support::{assert_says, extended, run_file};

/// Runs a client that calls `api`, and judges one expectation.
fn judged(services: &Json, client: &Json, duration: &str, expectation: &Json) -> Run {
    run_file(&file(services, client, duration, expectation), 1)
}

fn file(services: &Json, client: &Json, duration: &str, expectation: &Json) -> Json {
    json!({
        "version": 1, "title": "A load", "duration": duration, "services": services,
        "clients": { "app": extended(json!({ "calls": "api", "operations": { "read": 1 } }), client) },
        "hypothesis": { "always": [expectation] },
    })
}

fn working(time: &str, replicas: u32) -> Json {
    json!({ "api": { "handler": { "replicas": replicas, "steps": [{ "work": time }] } } })
}

fn constant(rate: &str) -> Json {
    json!({ "arrivals": { "constant": rate } })
}

fn schedule(rates: &[(&str, &str)]) -> Json {
    let rates: Vec<_> = rates.iter().map(|(at, rate)| json!({ "at": at, "rate": rate })).collect();
    json!({ "arrivals": { "schedule": { "rates": rates, "spacing": "constant" } } })
}

#[track_caller]
fn assert_doubt(run: &Run, reason: &str, words: &[&str]) {
    let check = &run.checks[0];
    let doubts: Vec<_> =
        check.finding.not_judged.iter().filter(|it| it.is_doubt()).map(|it| it.reason.name()).collect();
    assert_eq!((run.verdict, &doubts[..]), (Verdict::Inconclusive, &[reason][..]), "{check:?}");
    assert_says(&check.explanation, words);
}

#[track_caller]
fn assert_refuted(run: &Run, observed: &str) {
    assert!(run.verdict.class().is_some() && run.checks[0].observed.starts_with(observed), "{:?}", run.checks[0]);
}

#[test]
fn busy_judges_the_primary_and_not_its_idle_standbys() {
    let services = json!({ "api": { "primary_replica": { "replicas": 3 }, "host": { "work": { "read": "5ms" } } } });
    let busy = |settings| judged(&services, &constant("190/s"), "2s", &json!({ "busy": settings }));
    assert_refuted(&busy(json!({ "at_most": "70%" })), "9");
    assert_eq!(busy(json!({ "at_most": "70%", "each": false })).verdict, Verdict::Holds);
}

#[test]
fn busy_judges_the_busiest_rate_of_a_schedule() {
    let rates = schedule(&[("0s", "30/s"), ("4s", "72/s"), ("8s", "60/s")]);
    let busy = |at_most| judged(&working("10ms", 1), &rates, "12s", &json!({ "busy": { "at_most": at_most } }));

    let run = busy("70%");
    assert_refuted(&run, "7");
    assert_says(&run.checks[0].explanation, &["from 4s to 8s"]);
    assert_eq!(busy("73%").verdict, Verdict::Holds);
}

/// 200 items of 10 ms keep a core busy for about 2 of 20 seconds.
#[test]
fn the_idle_time_after_a_batch_job_does_not_dilute_busy() {
    let job = json!({ "arrivals": { "batch": { "items": 200, "sessions": 4 } } });
    let run = judged(&working("10ms", 1), &job, "20s", &json!({ "busy": { "at_most": "70%" } }));
    assert_refuted(&run, "9");
}

/// The backlog gains 2 requests a second, so after 50 s a request waits for longer than its timeout of 1 s.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_overload_is_a_doubt_until_it_shows_or_has_the_capacity() {
    let expectation = json!({ "availability": { "at_least": "99%" } });
    let run = |replicas, client: &Json, duration| judged(&working("10ms", replicas), client, duration, &expectation);

    let words = ["102 requests a second need 102% of the cores of \"api\"", "lengthen `duration`"];
    assert_doubt(&run(1, &constant("102/s"), "30s"), "overload", &words);
    assert_refuted(&run(1, &constant("102/s"), "120s"), "4");
    assert_eq!(run(2, &constant("102/s"), "30s").verdict, Verdict::Holds);
    assert_eq!(run(1, &schedule(&[("0s", "102/s"), ("25s", "0/s")]), "30s").verdict, Verdict::Holds);
    assert_eq!(run(1, &constant("99/s"), "30s").verdict, Verdict::Holds);

    // A closed loop keeps a core busy, and slows down by itself.
    let closed = json!({ "arrivals": { "closed": { "sessions": 8 } } });
    assert_eq!(run(1, &closed, "30s").verdict, Verdict::Holds);
}

/// One worker does fewer than 10 of 15 jobs a second, so the last job of 300 s waits for more than 150 s.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_growing_backlog_is_a_doubt() {
    let services = |at_once, time| {
        let worker = json!({ "from": { "queue": "api", "at_once": at_once }, "steps": [{ "wait": time }] });
        json!({ "api": { "queue": { "visibility_timeout": "1h" } }, "worker": { "handler": worker } })
    };
    let client = json!({ "arrivals": { "constant": "15/s" }, "operations": { "append": 1 } });
    let run = |services: Json, duration| {
        judged(&services, &client, duration, &json!({ "of": "api", "waited": { "at_most": "1m" } }))
    };

    assert_doubt(&run(services(1, "100ms"), "60s"), "overload", &["\"worker\""]);
    assert_refuted(&run(services(1, "100ms"), "300s"), "1");
    assert_eq!(run(services(2, "100ms"), "60s").verdict, Verdict::Holds);

    // Jobs of a minute need 900 places, and a run of 20 s fills only 300.
    assert_doubt(&run(services(800, "1m"), "20s"), "overload", &["\"worker\""]);
    assert_eq!(run(services(1_000, "1m"), "20s").verdict, Verdict::Holds);
}

/// Two of three replicas serve 200 requests a second, and all three serve 300.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_fault_without_an_end_hides_no_overload() {
    let run = |rate, fault: Json| {
        let client = extended(constant(rate), &json!({ "timeout": "30s" }));
        let mut file = file(&working("10ms", 3), &client, "30s", &json!({ "latency": { "at_most": "10s" } }));
        file["faults"] = json!([fault]);
        run_file(&file, 1)
    };
    let crash = |more| json!({ "crash": extended(json!({ "where": ["api-0"], "at": "5s" }), &more) });
    let surge = |more| json!({ "surge": extended(json!({ "where": ["app"], "factor": 1.5, "at": "5s" }), &more) });

    for fault in [crash, surge] {
        assert_doubt(&run("215/s", fault(json!({}))), "overload", &["need 10", "the cores of"]);
        assert_eq!(run("215/s", fault(json!({ "for": "20s" }))).verdict, Verdict::Holds);
        assert_eq!(run("170/s", fault(json!({}))).verdict, Verdict::Holds);
    }
}

/// The calls pile up at a service that does no work, but no caller waits for them.
#[test]
fn an_optional_service_that_is_out_for_good_is_no_overload() {
    let step = json!({ "call": "extra", "optional": true, "guards": [{ "timeout": "100ms" }] });
    let services = json!({ "api": { "handler": { "steps": [step] } }, "extra": working("2ms", 1)["api"] });
    for kind in ["pause", "crash"] {
        let mut file = file(&services, &constant("50/s"), "10s", &json!({ "availability": { "at_least": "99%" } }));
        file["faults"] = json!([{ kind: { "where": ["extra-0"], "at": "2s" } }]);
        assert_eq!(run_file(&file, 1).verdict, Verdict::Holds, "{kind}");
    }
}

/// A standby applies 200 writes a second, so at 204 it falls behind by 20 ms in each second.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_standby_that_falls_behind_is_a_doubt_for_its_lag() {
    let services = json!({ "api": { "primary_replica": { "apply": "5ms" }, "host": { "cores": 2 } } });
    let run = |rate, duration, expectation: &Json| {
        let client = json!({ "arrivals": { "constant": rate }, "operations": { "write": 1 } });
        judged(&services, &client, duration, expectation)
    };

    let lag = json!({ "of": "api", "figure": { "name": "replication_lag", "at_most": "1s" } });
    assert_doubt(&run("204/s", "15s", &lag), "overload", &["need 102%", "`apply`"]);
    assert_refuted(&run("204/s", "80s", &lag), "replication_lag is 1.6");
    assert_eq!(run("190/s", "15s", &lag).verdict, Verdict::Holds);
    assert_eq!(run("204/s", "15s", &json!({ "availability": { "at_least": "99%" } })).verdict, Verdict::Holds);

    let mixed =
        json!({ "arrivals": { "constant": "264/s" }, "operations": { "write": 5, "read": 1 }, "reads": "replicas" });
    assert_doubt(
        &judged(&services, &mixed, "15s", &json!({ "age": { "at_most": "10s" } })),
        "overload",
        &["`apply`"],
    );
}

/// The line takes up 50 of the 60 requests that are too many in 30 s. In the long run, 100 of 102 are answered.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_line_that_has_just_filled_does_not_flatter_an_availability() {
    let services =
        json!({ "api": { "handler": { "max_concurrent": 1, "max_waiting": 35, "steps": [{ "work": "10ms" }] } } });
    let run =
        |at_least| judged(&services, &constant("102/s"), "30s", &json!({ "availability": { "at_least": at_least } }));
    assert_doubt(&run("99%"), "overload", &["\"api\""]);
    assert_eq!(run("97%").verdict, Verdict::Holds);
}

/// A request takes half a second, so most of ten requests within half a second miss their timeout of 1 s.
#[test]
fn a_heavier_load_after_the_duration_is_a_doubt() {
    let times = (0..20).map(|second| second * 1_000).chain((0..10).map(|number| 25_000 + 50 * number));
    let times = times.map(|at| at.to_string()).collect::<Vec<_>>().join(" ");
    let log = |more: Json| json!({ "timeout": "1s", "arrivals": { "log": extended(json!({ "unit": "ms", "times": times }), &more) } });
    let run = |client: &Json, duration| {
        judged(&working("500ms", 1), client, duration, &json!({ "availability": { "at_least": "90%" } }))
    };

    assert_doubt(&run(&log(json!({})), "20s"), "unsent_load", &["the load of \"app\"", "`for`"]);
    assert_refuted(&run(&log(json!({})), "26s"), "7");
    assert_eq!(run(&log(json!({ "for": "20s" })), "20s").verdict, Verdict::Holds);

    assert_doubt(&run(&schedule(&[("0s", "1/s"), ("25s", "20/s")]), "20s"), "unsent_load", &["from 25s on"]);
    assert_eq!(run(&schedule(&[("0s", "1/s"), ("25s", "0.5/s")]), "20s").verdict, Verdict::Holds);

    let mut ramp = schedule(&[("0s", "0.5/s"), ("400s", "1.5/s")]);
    ramp["arrivals"]["schedule"]["between"] = json!("linear");
    assert_doubt(&run(&ramp, "200s"), "unsent_load", &["the load of \"app\""]);
    assert_eq!(run(&ramp, "400s").verdict, Verdict::Holds);
}

/// A key is read 18 times in its `ttl` after the read that fetched it, so 18 of 19 reads hit once the cache is warm.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_cache_that_is_still_filling_does_not_refute_hits() {
    let services = json!({ "db": { "single": {} }, "api": { "cache": { "of": "db", "ttl": "60s" } } });
    let client = json!({ "arrivals": { "poisson": "30/s" }, "keys": { "uniform": { "count": 100 } } });
    let run = |at_least, warm_up, duration| {
        let mut file = file(&services, &client, duration, &json!({ "of": "api", "hits": { "at_least": at_least } }));
        file["warm_up"] = json!(warm_up);
        run_file(&file, 1)
    };

    assert_doubt(&run("90%", "0s", "5s"), "cold_cache", &["`warm_up`"]);
    assert_eq!(run("90%", "60s", "300s").verdict, Verdict::Holds);
    assert_refuted(&run("98%", "60s", "300s"), "9");
}
