//! The choice of a replica: rules, failover, ejection and slow start.

use serde_json::{Value as Json, json};

use super::{api, asked, traced, unanswered};

const RULES: [&str; 5] = ["round_robin", "random", "least_request", "two_choices", "by_key"];

fn client(rate: u32, balance: Json) -> Json {
    json!({
        "arrivals": { "constant": format!("{rate}/s") }, "keys": { "uniform": { "count": 100000 } }, "guards": [{ "timeout": "300ms" }],
        "balance": balance
    })
}

fn fault(family: &str, node: &str, at: &str) -> Json {
    json!({ family: { "where": [node], "at": at } })
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_share_of_a_crashed_replica_is_spread_by_the_rule() {
    for rule in RULES {
        let parts = json!({ "duration": "5s", "clients": client(400, json!(rule)), "faults": [fault("crash", "api-1", "0s")] });
        let asked = asked(&traced(&api(5, "100ms"), &parts), "api", 0..9);
        // A quarter of 2,000 each, within four standard deviations of a random choice.
        assert!([0, 2, 3, 4].iter().all(|&replica| asked[replica].abs_diff(500) < 80), "{rule}: {asked:?}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn failover_leaves_out_an_ejected_replica() {
    for rule in RULES {
        let clients = client(100, json!({ "by": rule, "outlier_detection": {} }));
        let faults = [fault("pause", "api-2", "1s"), fault("crash", "api-1", "5s")];
        let run = traced(&api(4, "5ms"), &json!({ "duration": "10s", "clients": clients, "faults": faults }));
        assert_eq!(asked(&run, "api", 5..10)[2], 0, "{rule}");
    }
}

#[test]
fn a_preferred_replica_is_left_out_while_it_is_ejected() {
    let mut clients = client(100, json!({ "outlier_detection": {} }));
    clients["prefer"] = json!("api-0");
    let run = traced(
        &api(3, "5ms"),
        &json!({ "duration": "5s", "clients": clients, "faults": [fault("pause", "api-0", "0s")] }),
    );
    assert_eq!(asked(&run, "api", 1..5), [0, 200, 200]);
}

#[test]
fn max_ejected_is_a_share_of_the_running_replicas() {
    let mut services = api(40, "5ms");
    services["api"]["scale"] = json!({ "min": 4, "target": { "requests": 1000 } });
    let clients = client(120, json!({ "outlier_detection": { "max_ejected": "25%" } }));
    let faults = [fault("pause", "api-1", "1s"), fault("pause", "api-2", "2s")];
    let run = traced(&services, &json!({ "duration": "10s", "clients": clients, "faults": faults }));
    assert_eq!(asked(&run, "api", 5..10)[..5], [200, 0, 200, 200, 0]);
}

#[test]
fn failures_from_before_an_ejection_do_not_count_after_it() {
    // Some 25 requests still time out after the ejection at about 1.3 s. After the return, four are refused.
    let clients = client(200, json!({ "outlier_detection": { "ejected_for": "2s" } }));
    let faults = json!([
        { "pause": { "where": ["api-1"], "at": "1s", "for": "1s" } },
        { "connections": { "links": { "from": ["c"], "to": ["api-1"] }, "how": "refuse", "at": "3.3s", "for": "65ms" } }
    ]);
    let run = traced(&api(2, "5ms"), &json!({ "duration": "6s", "clients": clients, "faults": faults }));
    assert!(run.faults[1].touched > 0);
    assert_eq!(asked(&run, "api", 4..6), [200, 200]);
}

#[test]
fn an_ejection_lasts_as_long_as_the_file_says() {
    let clients = client(1, json!({ "outlier_detection": { "ejected_for": "10m" } }));
    let faults = json!([{ "pause": { "where": ["api-1"], "at": "0s", "for": "20s" } }]);
    let run = traced(&api(2, "5ms"), &json!({ "duration": "12m", "clients": clients, "faults": faults }));
    // The fifth failure is at 9.3 s.
    assert_eq!((asked(&run, "api", 10..609), asked(&run, "api", 620..720)), (vec![599, 0], vec![50, 50]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_ejected_replica_does_not_hide_another_outlier() {
    let clients = client(200, json!({ "outlier_detection": { "max_ejected": 0.5, "consecutive_failures": 50 } }));
    let faults = json!([
        { "connections": { "links": { "from": ["c"], "to": ["api-1"] }, "how": "reset", "share": 0.05, "at": "0s" } },
        fault("crash", "api-5", "6s")
    ]);
    let run = traced(&api(10, "5ms"), &json!({ "duration": "15s", "clients": clients, "faults": faults }));
    assert_eq!(asked(&run, "api", 11..15), [100, 0, 100, 100, 100, 0, 100, 100, 100, 100]);
}

#[test]
fn a_call_fails_if_every_replica_is_ejected_and_panic_is_off() {
    let clients = client(100, json!({ "outlier_detection": { "max_ejected": 1, "panic_below": 0 } }));
    let faults = json!([{ "pause": { "where": { "all": { "of": "api" } }, "at": "1s", "for": "1s" } }]);
    let run = traced(&api(2, "5ms"), &json!({ "duration": "5s", "clients": clients, "faults": faults }));
    assert_eq!((asked(&run, "api", 2..5), unanswered(&run)), (vec![0, 0], 400));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn slow_start_is_a_weight_under_every_rule() {
    for rule in &RULES[..4] {
        let clients =
            client(400, json!({ "by": rule, "slow_start": "10m", "outlier_detection": { "ejected_for": "1s" } }));
        let faults = json!([{ "crash": { "where": ["api-1"], "at": "0s", "for": "900ms" } }]);
        let run = traced(&api(5, "200ms"), &json!({ "duration": "13s", "clients": clients, "faults": faults }));
        // A weight of 0.1 beside four of 1 gets 98 of 4,000 requests, with a standard deviation of 10.
        let asked = asked(&run, "api", 3..13);
        assert!(asked[1].abs_diff(98) < 40, "{rule}: {asked:?}");
    }
}

#[test]
fn reads_that_need_no_leader_follow_the_rule_after_a_redirect() {
    let services = json!({ "api": { "raft": { "replicas": 3, "reads": "local" } } });
    let mut clients = client(150, json!("round_robin"));
    clients["operations"] = json!({ "read": 4, "write": 1 });
    let run = traced(&services, &json!({ "duration": "5s", "clients": clients }));
    let late = run.records.exchanges.iter().filter(|call| call.made.as_nanos() > 2_000_000_000);
    let of = |is_read| -> Vec<_> {
        (0..3)
            .map(|node| {
                late.clone().filter(|call| call.callee.0 == node && call.asked.0.is_read() == is_read).count()
            })
            .collect()
    };
    let (reads, writes) = (of(true), of(false));
    assert!(reads.iter().all(|count| count.abs_diff(reads[0]) <= 1), "{reads:?}");
    assert_eq!(writes.iter().filter(|&&count| count > 0).count(), 1, "{writes:?}");
}

#[test]
fn the_replica_of_a_key_does_not_depend_on_other_services() {
    let spread = |before: u32| {
        let services = json!({ "other": api(before, "1ms")["api"], "api": api(4, "1ms")["api"] });
        asked(&traced(&services, &json!({ "duration": "1s", "clients": client(200, json!("by_key")) })), "api", 0..1)
    };
    assert_eq!(spread(1), spread(2));
}

#[test]
fn hedges_that_leave_a_preferred_replica_are_spread() {
    let mut clients = client(100, json!("round_robin"));
    (clients["prefer"], clients["guards"]) = (json!("api-1"), json!([{ "hedge": { "after": "50ms" } }]));
    let faults = json!([{ "crash": { "where": ["api-1"], "at": "0s", "silent": true } }]);
    let run = traced(&api(5, "5ms"), &json!({ "duration": "4s", "clients": clients, "faults": faults }));
    assert_eq!(asked(&run, "api", 0..9), [100, 400, 100, 100, 100]);
}

/// Returns the mean latency in milliseconds of a model that has one request and one step for each millisecond.
fn peak_ewma_model(latencies: [usize; 5], decay: f64) -> f64 {
    use partita_kernel::{Draw, SplitMix64};
    const STEPS: usize = 100_000;

    let mut draws = SplitMix64::new(5);
    let mut servers = [(30.0, 0, 0.0); 5];
    let mut endings = vec![Vec::new(); STEPS + 1_000];
    let mut total = 0;
    for now in 0..STEPS {
        let blend = |(estimate, updated, open): &mut (f64, usize, f64), sample: f64| {
            let old = libm::exp(-((now - std::mem::replace(updated, now)) as f64) / decay);
            *estimate = if sample > *estimate { sample } else { *estimate * old + sample * (1.0 - old) };
            *estimate * (*open + 1.0)
        };
        for server in std::mem::take::<Vec<usize>>(&mut endings[now]) {
            servers[server].2 -= 1.0;
            blend(&mut servers[server], latencies[server] as f64);
        }

        let mut pairs = std::iter::repeat_with(|| [(); 2].map(|()| draws.below(5) as usize));
        let [a, b] = pairs.find(|[a, b]| a != b).unwrap();
        let chosen = if blend(&mut servers[a], 0.0) <= blend(&mut servers[b], 0.0) { a } else { b };
        servers[chosen].2 += 1.0;
        endings[now + latencies[chosen]].push(chosen);
        total += latencies[chosen];
    }
    total as f64 / STEPS as f64
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn peak_ewma_agrees_with_an_independent_model() {
    for (slow, decay) in [(40, 10_000), (200, 1_000), (200, 100)] {
        let clients = client(1_000, json!({ "by": { "peak_ewma": { "decay": format!("{decay}ms") } } }));
        let fault =
            json!({ "latency": { "links": { "from": ["api-0"] }, "add": format!("{}ms", slow - 20), "at": "0s" } });
        let run = super::run(&api(5, "18ms"), &json!({ "duration": "100s", "clients": clients, "faults": [fault] }));
        let operations = &run.history().operations;
        let nanos: u64 = operations.iter().map(|it| it.completed.since(it.invoked).as_nanos()).sum();

        // Only the part above the 20 ms of a healthy server depends on the rule.
        let excess = nanos as f64 / 1e6 / operations.len() as f64 - 20.0;
        let expected = peak_ewma_model([slow, 20, 20, 20, 20], decay.into()) - 20.0;
        assert!((excess / expected - 1.0).abs() < 0.1, "{slow} ms, decay {decay} ms: {excess} instead of {expected}");
    }
}

#[test]
fn liveness_needs_a_client_that_can_leave_a_dead_replica() {
    let services = json!({ "api": { "handler": { "replicas": 2, "steps": [{ "wait": "2ms" }] } } });
    let retrying = json!([{ "retry": { "attempts": 2 } }, { "timeout": "200ms" }]);
    let by_key = json!({ "by": "by_key" });
    let cases = [
        (json!({ "prefer": "api-0", "attempts": 2 }), true, true),
        (json!({ "prefer": "api-0", "guards": [] }), true, false),
        (json!({ "balance": by_key, "guards": [] }), true, false),
        (json!({ "prefer": "api-0", "guards": [] }), false, true),
        (json!({ "prefer": "api-1", "guards": [] }), true, true),
        (json!({ "balance": { "subset": 1 }, "guards": retrying }), true, false),
        (json!({ "balance": { "by": "by_key", "redispatch": false }, "guards": retrying }), true, false),
        (json!({ "prefer": "api-0", "guards": [{ "retry": { "attempts": 1 } }] }), true, false),
        (json!({ "prefer": "api-0", "guards": retrying }), true, true),
    ];

    for (mut client, is_permanent, is_live) in cases {
        client["keys"] = json!({ "uniform": { "count": 10 } });
        let parts = json!({
            "duration": "5s", "clients": client, "hypothesis": { "after": { "hold": [{ "liveness": { "within": "10s" } }] } },
            "faults": [{ "crash": { "where": ["api-0"], "at": "2s", "permanent": is_permanent, "silent": true } }],
        });
        assert_eq!(!super::run(&services, &parts).checks[0].finding.is_refuted(), is_live, "{parts}");
    }
}
