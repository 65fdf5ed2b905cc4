//! The work that machines charge for requests, their speed, and upgrades of machines.

use partita::check::Quantity;
use partita::host::{Context, Node, Reply, Request, RequestId, Value};
use partita::kernel::Span;
use partita::scenario::{Registry, Run};
use serde_json::{Value as Json, json};

use super::{check, figure, milliseconds, of_service, run, scenario, script, share, warnings};
use crate::support::{self, CopiesOf, assert_says, bundled, try_read};

fn store(host: Json) -> Json {
    json!({ "api": { "single": {}, "host": host } })
}

/// The parts of a scenario with reads at these milliseconds.
fn reads(at: &[u64], faults: Json) -> Json {
    json!({ "duration": "1s", "clients": { "operations": script("read", at), "timeout": "200ms" }, "faults": faults })
}

fn latencies(run: &Run) -> Vec<f64> {
    run.history().operations.iter().filter(|it| it.outcome.is_answered()).map(milliseconds).collect()
}

fn upgrade(at: &str, to: Json) -> Json {
    json!({ "rolling_upgrade": { "where": ["api-0"], "to": to, "at": at } })
}

/// The utilisation law: rate times mean work, divided by the cores.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_utilisation_of_a_store_follows_from_its_mix_of_requests() {
    for (mix, writes) in [(r#"{ "read": 4, "write": 1 }"#, 0.2), (r#"{ "read": 1, "append": 1 }"#, 0.5)] {
        let changes =
            [("/clients/users/operations", mix), ("/clients/users/keys", r#"{ "uniform": { "count": 1000 } }"#)];
        let run = support::run(&bundled("systems/store-utilisation", &changes), 1);
        let (busy, expected) = (share(&run, "busy", &of_service("db")), 500.0 * (0.001 + 0.003 * writes) / 2.0);
        // The standard error of 5,000 requests is 2.6% of the mean.
        assert!((busy / expected - 1.0).abs() < 0.08, "{busy}, not {expected}");
    }
}

#[test]
fn requests_wait_for_a_core_in_the_order_of_their_arrival() {
    let host = json!({ "cores": 2, "speed": 2, "work": { "read": "20ms" } });
    let run = run(&store(host), &reads(&[100; 5], json!([])));
    assert_eq!(latencies(&run), [10.0, 10.0, 20.0, 20.0, 30.0]);
    let of = |name| figure(&run, name, &of_service("api"));
    assert_eq!(of("busy"), Some(Quantity::Share(25_000_000)));
    assert_eq!(of("most_waiting"), Some(Quantity::Count(3)));
    assert_eq!(of("waited"), Some(Quantity::Time(Span::from_millis(20))));
    assert_eq!(of("total_waiting_time"), Some(Quantity::Time(Span::from_millis(40))));
}

/// A kind that answers every request after a computation of 5 ms.
#[derive(Clone, Default)]
struct Slow(std::collections::VecDeque<RequestId>);

impl Node for Slow {
    type Message = std::convert::Infallible;
    type Timer = ();

    fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
        self.0.push_back(id);
        cx.compute(Span::from_millis(5));
    }

    fn computed(&mut self, _: partita::host::ComputationId, cx: &mut Context<'_, Self>) {
        cx.reply(self.0.pop_front().expect("a computation of its own"), Reply::Ok(Value::Nil));
    }
}

#[test]
fn a_kind_of_a_user_shares_its_cores_with_the_work_of_the_host() {
    let registry = Registry::standard().with("slow", "A test.", 1..=1, |_| Some(CopiesOf(Slow::default())));
    let services = json!({ "api": { "slow": {}, "host": { "work": { "read": "10ms" }, "max_connections": 2 } } });
    let mut parts = reads(&[100; 3], json!([]));
    parts["final_reads"] = json!(false);
    let scenario = scenario(&registry, &services, &parts);
    // The host's work for both requests comes first, and the third request is refused.
    assert_eq!(latencies(&support::run(&scenario, 1)), [25.0, 30.0]);
}

#[test]
fn an_operation_has_its_own_work_or_that_of_writes() {
    let operations = json!({ "script": [
        { "number": 0, "at": "100ms", "append": { "key": 0, "element": 1 } },
        { "number": 1, "at": "200ms", "add": { "key": 1, "delta": 1 } },
        { "number": 2, "at": "300ms", "read": { "key": 0 } },
    ] });
    let host = json!({ "work": { "write": "4ms", "append": "7ms" }, "disk": { "write": "0s", "sync": "1ms" } });
    let run = run(&store(host), &json!({ "duration": "1s", "clients": { "operations": operations } }));
    assert_eq!(latencies(&run), [8.0, 5.0, 0.0]);
}

#[test]
fn a_health_probe_costs_as_much_as_a_read() {
    let restarts = |work: Json| {
        let health = json!({ "liveness": { "period": "200ms", "timeout": "50ms", "failure_threshold": 1 } });
        let services = json!({ "api": { "handler": { "steps": [], "health": health }, "host": { "work": work } } });
        figure(&run(&services, &reads(&[100], json!([]))), "restarts", &of_service("api")) != Some(Quantity::Count(0))
    };
    assert!(restarts(json!({ "read": "60ms" })));
    assert!(!restarts(json!({ "read": "40ms", "write": "60ms" })));
}

#[test]
fn a_request_keeps_its_endpoint_while_it_waits_for_its_work() {
    let steps = json!([{ "by_endpoint": { "fast": [], "slow": [{ "wait": "100ms" }] } }]);
    let call = |endpoint: &str| json!([{ "call": "back", "endpoint": endpoint }]);
    let services = json!({
        "back": { "handler": { "steps": steps }, "host": { "work": { "read": "10ms" } } },
        "api": { "handler": { "steps": [{ "all": [call("slow"), call("fast")] }] } },
    });
    assert_eq!(latencies(&run(&services, &reads(&[100], json!([])))), [112.0]);
}

#[test]
fn the_queue_of_a_host_limits_the_requests_that_wait_for_their_work() {
    let run = run(&store(json!({ "queue": 2, "work": { "read": "10ms" } })), &reads(&[100; 5], json!([])));
    assert_eq!(latencies(&run), [10.0, 20.0, 30.0]);
}

#[test]
fn a_crash_drops_the_requests_that_wait_and_a_pause_delays_them() {
    let with = |fault: &str| {
        let faults = json!([{ fault: { "where": ["api-0"], "at": "116ms", "for": "50ms" } }]);
        latencies(&run(&store(json!({ "work": { "read": "10ms" } })), &reads(&[100, 100, 100, 500], faults)))
    };
    assert_eq!(with("crash"), [10.0, 10.0]);
    assert_eq!(with("pause"), [10.0, 70.0, 80.0, 10.0]);
}

#[test]
fn an_overloaded_store_is_named_as_the_bottleneck_and_keeps_its_leader() {
    let services = json!({
        "db": { "raft": { "replicas": 3 }, "host": { "work": { "read": "20ms" } } },
        "api": { "handler": { "steps": [{ "call": "db" }] } },
    });
    let parts = json!({
        "duration": "4s", "warm_up": "1s", "clients": { "arrivals": { "constant": "100/s" }, "timeout": "500ms" },
        "hypothesis": { "always": [{ "availability": { "at_least": "99%" } }] },
    });
    let run = run(&services, &parts);
    let leader = run.name(run.bottleneck().expect("a bottleneck").node);
    let expected =
        format!("waiting for a core of {leader}, which could not keep up: its cores were busy 100% of the time");
    let found = &check(&run, "availability").explanation;
    assert!(leader.starts_with("db-") && found.contains(&expected), "{found}");
    assert!(found.starts_with("All "), "no request fails for lack of a leader: {found}");
}

#[test]
fn an_upgrade_changes_only_the_settings_that_it_names() {
    let faults = json!([
        upgrade("250ms", json!({ "host": { "cores": 2 } })),
        upgrade("500ms", json!({ "single": { "sync": "never" } })),
        upgrade("750ms", json!({ "host": { "speed": 4 } })),
    ]);
    let run =
        run(&store(json!({ "work": { "read": "20ms" } })), &reads(&[100, 100, 300, 300, 600, 600, 800, 800], faults));
    assert_eq!(latencies(&run), [20.0, 40.0, 20.0, 20.0, 20.0, 20.0, 5.0, 5.0]);
    // 130 ms of work, on one core for a quarter of a second and on two for the rest.
    assert!((share(&run, "busy", &of_service("api")) - 0.130 / 1.75).abs() < 1e-6);
}

#[test]
fn an_upgrade_of_the_host_keeps_an_earlier_upgrade_of_the_kind() {
    let waits = |time: &str| json!({ "handler": { "steps": [{ "work": time }] } });
    let faults = json!([upgrade("250ms", waits("40ms")), upgrade("500ms", json!({ "host": { "speed": 2 } }))]);
    let run = run(&json!({ "api": waits("10ms") }), &reads(&[100, 300, 600], faults));
    assert_eq!(latencies(&run), [10.0, 40.0, 20.0]);
}

#[test]
fn the_autoscaler_sees_the_work_of_the_host_and_the_cores_of_each_replica() {
    let services = json!({ "api": {
        "handler": { "replicas": 6, "steps": [] }, "host": { "work": { "read": "16ms" } },
        "scale": { "min": 2, "target": { "busy": "20%" }, "every": "1s", "ready_after": "1m" },
    } });
    let parts = json!({
        "duration": "1500ms", "clients": { "arrivals": { "constant": "100/s" }, "guards": [] },
        "faults": [upgrade("0s", json!({ "host": { "cores": 8 } }))],
    });
    assert_eq!(warnings(&services, &parts), [""; 0]);
    // The replicas are 80% and 10% busy, which five can bear at 20%.
    assert_eq!(figure(&run(&services, &parts), "most_replicas", &of_service("api")), Some(Quantity::Count(5)));
}

#[test]
fn wrong_settings_of_a_host_are_errors_with_a_place() {
    let check = |host: Json, to: Json, pointer: &str, says: &str| {
        let file = json!({
            "version": 1, "title": "A test", "duration": "1s", "services": store(host), "faults": [upgrade("0s", to)],
            "clients": { "c": { "calls": "api", "arrivals": { "constant": "1/s" }, "operations": { "read": 1 } } },
        });
        assert_says(&try_read(&file).err().expect("an error"), &[pointer, says]);
    };
    let same = || json!({ "host": {} });
    check(json!({ "speed": 0 }), same(), "/host/speed", "must be above zero");
    check(json!({ "speed": 1001 }), same(), "/host/speed", "a number up to 1000");
    check(json!({ "work": { "reads": "1ms" } }), same(), "/host/work/reads", "unknown field");
    check(json!({ "max_connections": 0 }), same(), "/host/max_connections", "1000000");
    check(json!({}), json!({ "host": { "disk": {} } }), "/to/host/disk", "unknown field");
    check(json!({}), json!({}), "/to", "the kind of this service is missing");
}
