//! The measures of services and replicas: what figures, expectations, charts and the autoscaler read.

use partita::check::Quantity;
use partita::kernel::Span;
use partita::scenario::{Registry, Run};
use partita_report::{Audience, details, document, story};
use serde_json::{Value as Json, json};

use super::{
    assert_near, check, figure, of_client, of_service, run, scenario, script, seconds, share, traced, warnings,
};
use crate::support::{self, assert_says, on_one_line};

fn of_api(run: &Run, name: &str) -> Quantity {
    figure(run, name, &of_service("api")).unwrap_or_else(|| panic!("{name}: {:?}", run.figures))
}

fn handler(steps: &Json) -> Json {
    json!({ "api": { "handler": { "steps": steps } } })
}

/// The short report and the details, each on one line.
fn reports(services: &Json, parts: &Json) -> [String; 2] {
    let scenario = scenario(&Registry::standard(), services, parts);
    let run = support::run(&scenario, 1);
    let audience = Audience { program: "partita", scenario: "test", options: &[], colour: false, width: 100 };
    [story(&scenario, &run, &audience), details(&scenario, &run, &[], &audience)].map(|report| on_one_line(&report))
}

fn highest(run: &Run, gauge: &str) -> Option<u64> {
    run.records.gauges.iter().find(|it| it.name == gauge)?.steps.iter().map(|&(_, value)| value).max()
}

/// The core computes from 1 s to the crash at 9 s, and from 11 s on. Neither computation ends.
#[test]
fn unfinished_work_is_busy_time() {
    let services = json!({ "api": { "handler": { "deadlines": "ignore", "steps": [{ "work": "50s" }] } } });
    let parts = json!({
        "clients": { "operations": script("read", &[999, 10_999]), "guards": [] },
        "faults": [{ "crash": { "where": ["api-0"], "at": "9s", "for": "1s" } }],
        "hypothesis": { "always": [{ "of": "api", "busy": { "at_most": "60%" } }] },
    });
    let run = run(&services, &parts);
    assert_near(share(&run, "busy", &of_service("api")), (8.0 + 50.0) / (9.0 + 51.0), 1e-6);
    assert_eq!(check(&run, "busy:api").verdict.name(), "refuted");
}

/// 100 requests a second with two events of 4 ms are 0.8 cores, which need three replicas at a target of 30%.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_cost_of_events_is_busy_time_for_the_autoscaler() {
    let services = json!({ "api": {
        "handler": { "replicas": 5, "steps": [{ "wait": "1ms" }] },
        "scale": { "min": 1, "target": { "busy": "30%" }, "ready_after": "1s" },
        "host": { "cpu": "4ms" },
    } });
    let parts = json!({ "duration": "40s", "clients": { "arrivals": { "constant": "100/s" }, "guards": [] } });
    assert_eq!(warnings(&services, &parts), [""; 0]);
    let run = traced(&services, &parts);
    assert_eq!(of_api(&run, "most_replicas"), Quantity::Count(3));
    assert_near(run.facts.replica_loads.iter().map(|load| load.busy.as_nanos() as f64 / 1e9).sum(), 32.0, 0.05);
    assert_eq!([highest(&run, "desired_replicas"), highest(&run, "ready_replicas")], [Some(3); 2]);
}

/// 400 requests a second meet a capacity of 200: after 2 s, 400 wait, and the last of them for 2 s.
#[test]
fn a_saturated_store_is_busy_and_is_the_bottleneck() {
    let services = json!({ "api": { "single": {}, "host": { "cpu": "5ms" } } });
    let limits = [("busy", json!("50%")), ("waiting", json!(10)), ("waited", json!("100ms"))];
    let always = limits.map(|(name, most)| json!({ "of": "api", name: { "at_most": most } }));
    let parts = |rate: &str| {
        let clients = json!({ "arrivals": { "constant": rate }, "timeout": "5s", "guards": [] });
        json!({ "duration": "2s", "clients": clients, "hypothesis": { "always": always } })
    };
    let run = run(&services, &parts("400/s"));
    assert!(run.checks.iter().all(|check| check.verdict.name() == "refuted"), "{:?}", run.checks);
    assert_near(share(&run, "busy", &of_service("api")), 1.0, 0.01);
    assert!(matches!(of_api(&run, "most_waiting"), Quantity::Count(390..=405)), "{:?}", run.figures);
    assert_near(seconds(&run, "waited", &of_service("api")), 2.0, 0.05);
    // The causes of three checks leave no room for the bottleneck on a screen.
    let parts = |rate| {
        let mut parts = parts(rate);
        parts["hypothesis"] = json!({ "always": [always[0]] });
        parts
    };
    assert!(
        reports(&services, &parts("400/s"))
            .iter()
            .all(|text| text.contains("The bottleneck of the whole run is api-0: "))
    );
    assert!(reports(&services, &parts("100/s")).iter().all(|text| !text.contains("bottleneck")));
}

/// Each replica gets 50 requests a second of 4 ms, and one of them is half as fast.
#[test]
fn each_replica_has_its_own_load() {
    let services = json!({ "api": { "handler": { "replicas": 2, "steps": [{ "work": "4ms" }] } } });
    let parts = json!({
        "duration": "3s",
        "warm_up": "1s",
        "clients": { "arrivals": { "constant": "100/s" }, "guards": [] },
        "faults": [{ "slow": { "where": ["api-1"], "cpu": 2, "at": "0s" } }],
    });
    let replicas = &document("test", &run(&services, &parts))["replicas"];
    assert_eq!([&replicas[0]["busy"], &replicas[1]["busy"]], [&json!(0.2), &json!(0.4)]);
    let [_, details] = reports(&services, &parts);
    assert_says(&details, &["load api: 30% busy, nothing waited api-0: 20% busy, nothing waited api-1: 40%"]);
}

/// Ten messages wait until the worker starts at 10 s. A replica of the queue fails while it has all of them.
#[test]
fn the_messages_of_a_replicated_queue_count_once() {
    for crashed in ["api-0", "api-1", "api-2"] {
        let services = json!({
            "api": { "queue": { "replicas": 3 } },
            "worker": { "handler": { "from": "api", "steps": [{ "wait": "1ms" }] } },
        });
        let crash =
            |node: &str, at: &str, lasts: &str| json!({ "crash": { "where": [node], "at": at, "for": lasts } });
        let parts = json!({
            "clients": { "operations": script("write", &[2_000; 10]), "guards": [] },
            "faults": [crash("worker-0", "0s", "10s"), crash(crashed, "5s", "1m")],
            "hypothesis": { "always": [{ "of": "api", "waited": { "at_most": "1s" } }] },
        });
        let run = traced(&services, &parts);
        assert_eq!((highest(&run, "messages"), of_api(&run, "most_waiting")), (Some(10), Quantity::Count(10)));
        assert!((7.9..11.0).contains(&seconds(&run, "waited", &of_service("api"))), "{:?}", run.figures);
        assert!(
            (79.0..110.0).contains(&seconds(&run, "total_waiting_time", &of_service("api"))),
            "{:?}",
            run.figures
        );
    }
}

/// The message comes at 1 s and the worker at 15 s. The queue is down from 12 s to 13 s.
#[test]
fn the_age_of_a_message_survives_a_restart_if_the_message_does() {
    for (is_durable, waited) in [(true, 14.0), (false, 11.0)] {
        let services = json!({
            "api": { "queue": { "durable": is_durable } },
            "worker": { "handler": { "from": "api", "steps": [{ "wait": "10ms" }] } },
        });
        let crash =
            |node: &str, at: &str, lasts: &str| json!({ "crash": { "where": [node], "at": at, "for": lasts } });
        let faults = [crash("worker-0", "0s", "15s"), crash("api-0", "12s", "1s")];
        let run =
            run(&services, &json!({ "clients": { "operations": script("write", &[1_000]) }, "faults": faults }));
        assert_near(seconds(&run, "waited", &of_service("api")), waited, 0.02);
    }
}

#[test]
fn the_figures_of_clients_exclude_the_warm_up() {
    let parts = json!({
        "warm_up": "10s",
        "clients": { "arrivals": { "constant": "20/s" }, "guards": ["fallback", "retry"] },
        "faults": [{ "crash": { "where": ["api-0"], "at": "1s", "for": "5s" } }],
    });
    let run = run(&handler(&json!([{ "wait": "5ms" }])), &parts);
    let shares = ["degraded", "attempts_per_operation", "share_in_retry"].map(|name| share(&run, name, &of_client()));
    assert_eq!(shares, [0.0, 1.0, 0.0]);
}

/// After a rush in the warm-up, ten requests a second take 10 ms each.
#[test]
fn the_figures_of_services_exclude_the_warm_up_whatever_is_kept() {
    for guards in [None, Some(json!([{ "timeout": "1h" }]))] {
        let mut parts = json!({
            "warm_up": "10s",
            "clients": { "arrivals": { "constant": "10/s" }, "timeout": "1h" },
            "faults": [{ "surge": { "where": ["c"], "factor": 20, "at": "0s", "for": "3s" } }],
        });
        guards.into_iter().for_each(|guards| parts["clients"]["guards"] = guards);
        let run = run(&handler(&json!([{ "work": "10ms" }])), &parts);
        assert_near(share(&run, "busy", &of_service("api")), 0.1, 0.001);
        assert_eq!(
            [of_api(&run, "most_waiting"), of_api(&run, "waited")],
            [Quantity::Count(0), Quantity::Time(Span::ZERO)]
        );
    }
}

#[test]
fn a_warm_cache_has_no_misses() {
    let services = json!({ "db": { "single": {} }, "api": { "cache": { "of": "db", "ttl": "1h" } } });
    let clients = json!({ "operations": script("read", &[100, 200, 2_100, 2_200, 2_300]) });
    let run = run(&services, &json!({ "warm_up": "2s", "clients": clients }));
    assert_eq!([of_api(&run, "cache_hits"), of_api(&run, "cache_misses")], [Quantity::Count(3), Quantity::Count(0)]);
}

/// Of a burst, one request is served, two wait for 10 and 20 ms, and the others are refused.
#[test]
fn refusals_are_counted_after_the_warm_up_and_zero_is_a_value() {
    let services =
        json!({ "api": { "handler": { "steps": [{ "work": "10ms" }], "max_concurrent": 1, "max_waiting": 2 } } });
    for (burst, refused) in [(3, 0), (7, 4)] {
        let times = [vec![100; 9], vec![2_000; burst]].concat();
        let run = run(&services, &json!({ "warm_up": "1s", "clients": { "operations": script("read", &times) } }));
        assert_eq!(
            [of_api(&run, "refused_at_entry"), of_api(&run, "most_waiting")],
            [refused, 2].map(Quantity::Count)
        );
        let times = ["waited", "total_waiting_time", "backlog_gone_after"].map(|name| of_api(&run, name));
        assert_eq!(times, [20, 30, 20].map(|millis| Quantity::Time(Span::from_millis(millis))));
    }
}

/// Ten writes leave the cache together and pass one at a time: they wait for 45 call times, and call for 10.
#[test]
fn waits_in_the_background_are_a_share_of_the_calls() {
    let guards = json!([{ "bulkhead": { "max_concurrent": 1, "max_waiting": 100 } }]);
    let services = json!({
        "db": { "handler": { "steps": [{ "wait": "18ms" }] } },
        "api": { "cache": { "of": "db", "ttl": "5s", "writes": { "behind": "20ms" }, "guards": guards } },
    });
    let run = run(&services, &json!({ "clients": { "operations": script("write", &[100; 10]) } }));
    assert_near(share(&run, "share_in_bulkhead", &of_service("api")), 45.0 / 55.0, 1e-6);
}

#[test]
fn ejections_are_counted_and_drawn() {
    let services = json!({ "api": { "handler": { "replicas": 3, "steps": [{ "wait": "1ms" }] } } });
    let balance = json!({ "outlier_detection": { "ejected_for": "30s" } });
    let mut parts = json!({ "clients": { "arrivals": { "constant": "20/s" }, "guards": [], "balance": balance } });
    assert_eq!(figure(&run(&services, &parts), "ejections", &of_client()), Some(Quantity::Count(0)));
    parts["faults"] = json!([{ "crash": { "where": ["api-1"], "at": "5s" } }]);
    let run = traced(&services, &parts);
    assert_eq!(figure(&run, "ejections", &of_client()), Some(Quantity::Count(1)));
    assert_eq!(highest(&run, "ejected_replicas"), Some(1));
}

/// One request comes before the fault, one during it, one in the grace time and one after that.
#[test]
fn the_report_counts_the_operations_of_the_grace_time() {
    let parts = json!({
        "clients": { "operations": script("read", &[500, 1_500, 5_000, 15_000]) },
        "faults": [{ "slow": { "where": ["api-0"], "cpu": 2, "at": "1s", "for": "1s" } }],
        "hypothesis": { "after": { "within": "10s", "hold": [{ "availability": { "at_least": "50%" } }] } },
    });
    let [story, _] = reports(&handler(&json!([{ "work": "1ms" }])), &parts);
    assert!(story.contains("All 4 operations were answered."), "{story}");
}

/// Work of 10 ms takes 50 ms from 4 s to 6 s, at ten requests a second.
#[test]
fn each_phase_has_its_own_measures() {
    let busy = json!([{ "of": "api", "busy": { "at_most": "100%" } }]);
    let parts = json!({
        "clients": { "arrivals": { "constant": "10/s" } },
        "warm_up": "1s",
        "faults": [{ "slow": { "where": ["api-0"], "cpu": 5, "at": "4s", "for": "2s" } }],
        "hypothesis": { "before": busy, "during": busy, "after": { "within": "3s", "hold": busy } },
    });
    let run = run(&handler(&json!([{ "work": "10ms" }])), &parts);
    assert_eq!(run.checks.iter().map(|check| &*check.observed).collect::<Vec<_>>(), ["10%", "50%", "10%"]);
}

#[test]
fn further_attempts_are_not_reported_as_a_part_of_the_requests() {
    let clients = json!({ "operations": script("read", &[100, 5_000]), "guards": [{ "retry": { "attempts": 3 } }] });
    let parts = json!({ "clients": clients, "faults": [{ "crash": { "where": ["api-0"], "at": "0s" } }] });
    let [_, details] = reports(&handler(&json!([{ "work": "1ms" }])), &parts);
    assert!(details.contains("retry made 4 more attempts for 2 requests"), "{details}");
}

#[test]
fn idle_services_do_not_dilute_a_busy_one() {
    // 90 requests a second of 10 ms each keep the one core of "api" 90% busy. Over all ten cores, that would be 9%.
    let services = json!({
        "front": { "handler": { "replicas": 9, "steps": [{ "call": "api" }] } },
        "api": { "handler": { "replicas": 1, "steps": [{ "work": "10ms" }] } },
    });
    for (limit, holds) in [("88%", false), ("92%", true)] {
        let file = json!({
            "version": 1, "title": "One busy service", "duration": "5s", "services": services,
            "clients": { "app": { "calls": "front", "arrivals": { "constant": "90/s" }, "operations": { "read": 1 } } },
            "hypothesis": { "always": [{ "busy": { "at_most": limit } }] },
        });
        assert_eq!(support::run_file(&file, 1).verdict.name(), if holds { "holds" } else { "refuted" }, "{limit}");
    }
}
