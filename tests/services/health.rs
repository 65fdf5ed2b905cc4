//! Readiness and liveness probes. With a period of 1 s, the first of two replicas is probed at whole seconds, and the other between them.

use partita::check::{Quantity, Verdict};
use partita::kernel::{Span, Time};
use partita::scenario::{Registry, Run};
use serde_json::{Value as Json, json};

use super::{asked, check, errors, figure, of_service, run, scenario, script, traced, unanswered};

fn probe(steps: Json) -> Json {
    json!({ "period": "1s", "timeout": "100ms", "steps": steps })
}

fn deep() -> Json {
    probe(json!([{ "call": "db" }]))
}

/// A service whose requests do not need `db`.
fn services(replicas: u32, mut health: Json) -> Json {
    for kind in ["readiness", "liveness"] {
        if let Some(probe) = health.get_mut(kind) {
            probe["phase"] = json!("even");
        }
    }
    json!({ "db": { "single": {} }, "api": { "handler": { "replicas": replicas, "steps": [], "health": health } } })
}

/// 100 reads a second, and a fault from 2.2 s to 7.2 s.
fn during(family: &str, node: &str) -> Json {
    json!({
        "duration": "12s", "clients": { "arrivals": { "constant": "100/s" }, "guards": [] },
        "faults": [{ "id": "x", family: { "where": [node], "at": "2.2s", "for": "5s" } }],
        "hypothesis": { "always": [{ "availability": { "at_least": "100%" } }] },
    })
}

/// The fewest ready replicas, the unready time in milliseconds, and the restarts.
fn health_figures(run: &Run) -> [u64; 3] {
    ["fewest_ready_replicas", "unready_time", "restarts"].map(|name| match figure(run, name, &of_service("api")) {
        Some(Quantity::Count(count)) => count,
        Some(Quantity::Time(time)) => time.as_nanos() / 1_000_000,
        other => panic!("{name}: {other:?}"),
    })
}

/// The changes of a gauge of a traced run, with their times in milliseconds.
fn steps_of(run: &Run, name: &str) -> Vec<(u64, u64)> {
    let gauge = run.records.gauges.iter().find(|gauge| gauge.name == name).expect("the gauge");
    let mut steps: Vec<_> = gauge.steps.iter().map(|&(at, value)| (at.as_nanos() / 1_000_000, value)).collect();
    steps.dedup_by_key(|step| step.1);
    steps
}

fn account(run: &Run) -> &str {
    check(run, "availability").explanation.lines().next().expect("a line")
}

#[test]
fn a_replica_leaves_the_list_after_three_failures_and_returns_with_its_successes() {
    // The probes at 3 s, 4 s and 5 s fail, and those from 8 s on pass. Callers learn of each change a second later.
    for (successes, back) in [(1, 8), (3, 10)] {
        let mut readiness = probe(json!([]));
        readiness["success_threshold"] = json!(successes);
        let mut parts = during("crash", "api-0");
        parts["duration"] = json!("13s");
        let run = traced(&services(2, json!({ "readiness": readiness })), &parts);
        assert_eq!(steps_of(&run, "ready_replicas"), [(0, 2), (5_000, 1), (back * 1_000, 2)]);
        assert_eq!(health_figures(&run), [1, (back - 5) * 1_000, 0]);
        assert_eq!(asked(&run, "api", 7..back + 1)[0], 0);
        assert_eq!(asked(&run, "api", 12..13), [50, 50]);
    }
}

#[test]
fn deep_probes_take_every_replica_out_for_every_kind_of_caller() {
    // api-1 fails from 2.5 s on and api-0 from 3 s on. api-1 passes again at 7.5 s. Each result takes 2 ms.
    let expected = "The readiness probe of \"api\" depends on \"db\", so healthy replicas fail it too. \
                    All 250 unanswered requests found no ready replica: \"api\" had none for 2.5s from 5.002s. Callers see each \
                    change only after `callers_learn_after`. The 6 probes that \
                    led to this were sent to db-0, which was down: the fault \"x\" (crash).";
    let mut services = services(2, json!({ "readiness": deep() }));
    services["front"] = json!({ "handler": { "steps": [{ "call": "api" }] } });
    for client in [json!({ "guards": [] }), json!({}), json!({ "calls": "front" })] {
        let mut parts = during("crash", "db-0");
        parts["clients"] = client;
        parts["clients"]["arrivals"] = json!({ "constant": "100/s" });
        let run = run(&services, &parts);
        assert_eq!((account(&run), health_figures(&run)), (expected, [0, 6_000, 0]));
    }
    services["api"]["handler"]["health"]["if_none"] = json!("all");
    let run = run(&services, &during("crash", "db-0"));
    assert_eq!((unanswered(&run), health_figures(&run)), (0, [0, 6_000, 0]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_closed_loop_without_a_ready_replica_lets_time_pass() {
    for client in [json!({ "guards": [] }), json!({ "attempts": 3, "backoff": "0s" })] {
        let mut parts = during("crash", "db-0");
        parts["clients"] = client;
        parts["clients"]["arrivals"] = json!({ "closed": { "sessions": 1 } });
        let run = run(&services(2, json!({ "readiness": deep() })), &parts);
        assert_eq!(run.ended_early, None);
        assert!(run.history().operations.last().expect("operations").outcome.is_answered());
    }
}

#[test]
fn a_liveness_probe_replaces_a_process_that_hangs() {
    let mut parts = during("pause", "api-0");
    parts["faults"][0]["pause"]["for"] = json!("1h");
    let run = traced(&services(2, json!({ "liveness": probe(json!([])) })), &parts);
    // The third probe times out at 5.1 s, and the start takes a second.
    assert_eq!(steps_of(&run, "ready_replicas"), [(0, 2), (5_100, 1), (6_100, 2)]);
    assert_eq!(health_figures(&run), [1, 1_000, 1]);
    let mut later = run.history().operations.iter().filter(|it| it.intended >= Time::ZERO + Span::from_secs(6));
    assert!(later.all(|operation| operation.outcome.is_answered()));
    assert_eq!(asked(&run, "api", 8..9), [50, 50]);
}

#[test]
fn restarts_in_a_row_back_off() {
    let mut liveness = deep();
    (liveness["failure_threshold"], liveness["initial_delay"]) = (json!(1), json!("500ms"));
    let parts = json!({
        "duration": "40s", "clients": { "operations": script("read", &[]) },
        "faults": [{ "crash": { "where": ["db-0"], "at": "0s" } }],
    });
    let run = traced(&services(1, json!({ "liveness": liveness })), &parts);
    // Each process lives for 502 ms, and the next one starts 1 s, 11 s and 21 s later.
    assert_eq!(steps_of(&run, "restarts"), [(0, 0), (502, 1), (2_004, 2), (13_506, 3), (35_008, 4)]);
}

#[test]
fn a_shallow_probe_waits_for_a_core() {
    let mut services =
        services(1, json!({ "liveness": { "period": "1s", "timeout": "100ms", "failure_threshold": 1 } }));
    services["api"]["handler"]["steps"] = json!([{ "work": "500ms" }]);
    let mut parts = during("crash", "db-0");
    (parts["clients"], parts["faults"]) = (json!({ "operations": script("read", &[900]) }), json!([]));
    assert_eq!(
        account(&run(&services, &parts)),
        "The liveness probe of \"api\" waits for a core behind the requests, so busy replicas fail it. \
         The one unanswered request needed api-0 when a failed liveness probe had killed the process. The one probe that led \
         to this timed out. The longest part of its time was spent waiting for a core of api-0. The `timeout` of the probe is 100ms."
    );
    services["api"]["host"] = json!({ "cores": 2 });
    assert_eq!(health_figures(&run(&services, &parts)), [1, 0, 0]);
}

#[test]
fn probes_are_in_no_history_and_in_no_count_of_calls() {
    let mut services = services(2, json!({ "readiness": deep() }));
    services["api"]["handler"]["steps"] = json!([{ "call": "db" }]);
    // Only probes meet the outage.
    let mut parts = during("crash", "db-0");
    parts["clients"] = json!({ "operations": script("write", &[1_100, 11_000]), "guards": [] });
    parts["hypothesis"]["always"] =
        json!([{ "of": "db", "availability": { "at_least": "100%" } }, { "of": "db", "attempts": { "at_most": 1 } }]);
    let run = run(&services, &parts);
    assert_eq!(run.verdict, Verdict::Holds, "{:#?}", run.checks);
    assert_eq!(check(&run, "attempts:db").explanation, "2 requests were sent for 2 operations.");
}

#[test]
fn a_new_replica_waits_for_its_first_probe_and_unready_ones_do_not_shrink_a_service() {
    let mut readiness = deep();
    readiness["initial_delay"] = json!("300ms");
    let mut services = services(2, json!({ "readiness": readiness }));
    services["api"]["handler"]["steps"] = json!([{ "work": "7ms" }]);
    services["api"]["scale"] =
        json!({ "target": { "busy": "50%" }, "every": "1s", "ready_after": "100ms", "stabilize_down": "0s" });
    let run = traced(&services, &during("crash", "db-0"));
    // The decision is at 1 s, the start at 1.1 s, and the first probe at 1.4 s.
    assert_eq!(steps_of(&run, "ready_replicas")[..2], [(0, 1), (1_402, 2)]);
    assert_eq!((health_figures(&run)[0], steps_of(&run, "desired_replicas")), (0, vec![(0, 1), (1_000, 2)]));
}

#[test]
fn an_upgrade_brings_its_own_probes() {
    let services = json!({ "db": { "single": {} }, "api": { "handler": { "steps": [] } } });
    let mut parts = during("crash", "db-0");
    let to = json!({ "handler": { "steps": [], "health": { "readiness": deep() } } });
    let upgrade = json!({ "rolling_upgrade": { "where": ["api-0"], "to": to, "at": "100ms", "down": "10ms" } });
    parts["faults"].as_array_mut().expect("faults").push(upgrade);
    // The new process starts at 110 ms, and is probed at once and then every second. Each result takes 2 ms.
    let expected = [(0, 1), (110, 0), (112, 1), (5_112, 0), (8_112, 1)];
    assert_eq!(steps_of(&traced(&services, &parts), "ready_replicas"), expected);
}

#[test]
fn a_service_cannot_do_without_what_its_probes_need() {
    let needs_db = |health: Json| {
        let topology = scenario(&Registry::standard(), &services(2, health), &json!({})).topology();
        assert!(topology.calls.iter().any(|call| (&*call.from, &*call.to) == ("api", "db")));
        topology.single_points.iter().any(|point| point.name == "db-0")
    };
    assert!(needs_db(json!({ "readiness": deep() })));
    assert!(!needs_db(json!({ "readiness": deep(), "if_none": "all" })));
    assert!(needs_db(json!({ "liveness": deep(), "if_none": "all" })));
}

#[test]
fn a_probe_follows_its_endpoint_and_writes_nothing() {
    let through = |endpoint: &str| {
        let mut services =
            services(2, json!({ "readiness": probe(json!([{ "call": "mid", "endpoint": endpoint }])) }));
        let branches =
            json!({ "ping": [], "order": [{ "call": "db", "as": "write" }, { "call": "db", "as": "read" }] });
        services["mid"] = json!({ "handler": { "replicas": 2, "steps": [{ "by_endpoint": branches }] } });
        services
    };
    for (endpoint, fewest) in [("ping", 2), ("order", 0)] {
        let (services, parts) = (through(endpoint), during("crash", "db-0"));
        let run = traced(&services, &parts);
        assert_eq!(health_figures(&run)[0], fewest);
        assert!(run.records.exchanges.iter().all(|call| call.asked.0.is_read()));
        let points = scenario(&Registry::standard(), &services, &parts).topology().single_points;
        assert_eq!(points.iter().any(|point| point.name == "db-0"), fewest == 0);
    }
    let errors = errors(&through("pong"), &json!({})).concat();
    assert!(errors.starts_with("\"mid\" has no branch for the endpoint \"pong\""), "{errors}");
}

#[test]
fn settings_that_make_no_sense_are_errors() {
    let check = |health: Json, expected: &str| {
        let mut services = services(2, health);
        (services["q"], services["api"]["scale"]) = (json!({ "queue": {} }), json!({}));
        let errors = errors(&services, &json!({}));
        assert!(errors.iter().any(|error| error.contains(expected)), "{errors:?}");
    };
    check(json!({}), "health checks need a probe");
    check(json!({ "liveness": { "success_threshold": 2 } }), "success_threshold");
    check(json!({ "readiness": probe(json!([{ "call": "bd" }])) }), "\"bd\"");
    check(json!({ "readiness": probe(json!([{ "call": "q" }])) }), "\"q\" has no such operation");
    check(json!({ "readiness": probe(json!([{ "understands": 1 }])) }), "cannot have `understands`");
    check(json!({ "readiness": {}, "callers_learn_after": "2s" }), "from `health` to `scale`");
}

#[test]
fn a_new_process_is_unready_until_it_passes_its_probe() {
    // The crash is too short for the probes to notice. The next process starts at 2.3 s, and is first probed 4 s later.
    let mut readiness = probe(json!([]));
    readiness["initial_delay"] = json!("4s");
    let mut parts = during("crash", "api-0");
    parts["faults"][0]["crash"]["for"] = json!("100ms");
    let run = traced(&services(2, json!({ "readiness": readiness })), &parts);
    assert_eq!(steps_of(&run, "ready_replicas"), [(0, 2), (2_300, 1), (6_300, 2)]);
    assert_eq!((asked(&run, "api", 4..7), asked(&run, "api", 8..9)), (vec![0, 300], vec![50, 50]));
    // Without a readiness probe it is ready at once.
    let run = traced(&services(2, json!({ "liveness": probe(json!([])) })), &parts);
    assert_eq!(health_figures(&run), [2, 0, 0]);
}

#[test]
fn an_upgrade_that_never_passes_its_probe_gets_requests_only_until_callers_learn_of_it() {
    // It gets half of the 100 requests of one second.
    let readiness = json!({ "period": "1s", "initial_delay": "4s", "steps": ["fail"] });
    let broken = json!({ "handler": { "replicas": 2, "steps": ["fail"], "health": { "readiness": readiness } } });
    let mut parts = during("crash", "api-0");
    parts["faults"] = json!([{ "rolling_upgrade": { "where": ["api-0"], "at": "2s", "to": broken } }]);
    let run = run(&services(2, json!({ "readiness": probe(json!([])) })), &parts);
    assert!(unanswered(&run).abs_diff(50) <= 1, "{}", unanswered(&run));
}
