//! Measured data: tables give the runs of their numbers, agree with independent replays, and are not needed afterwards.

use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use crate::support::{Folder, assert_says, extended};

const LOG: &str = "when,tokens,user,path\n\
                   2024-05-01 10:00:00.5,30,ann,/pay\n2024-05-01 10:00:00.0,100,bob,/browse\n2024-05-01 10:00:00.6,10,ann,/browse\n";

fn queue(arrivals: &Json) -> Json {
    json!({
        "version": 1, "title": "A queue", "duration": "1s", "only_measures": true, "network": { "latency": "0s" },
        "services": { "api": { "handler": { "steps": [{ "work": "6ms", "per": "size" }] } } },
        "clients": { "users": { "calls": "api", "arrivals": arrivals, "operations": { "read": 1 } } },
    })
}

fn logged_queue() -> Json {
    queue(&json!({ "log": { "file": "log.csv", "time": "when", "size": "tokens", "key": "user" } }))
}

/// Returns a column of the first sweep's `requests.csv`.
fn numbers(folder: &Folder, title: &str) -> Vec<u64> {
    folder.column("out/requests.csv", title).iter().map(|cell| cell.parse().unwrap()).collect()
}

fn figure(report: &Json, name: &str, subject: (&str, &str)) -> Json {
    let mut figures = report["figures"].as_array().unwrap().iter();
    figures.find(|it| it["name"] == name && it[subject.0] == subject.1).expect("a figure")["value"].clone()
}

#[test]
fn a_log_waits_as_lindleys_recursion_says() {
    let mut draws = SplitMix64::new(143);
    let (mut log, mut waits) = ("when,tokens,user\n".to_owned(), Vec::new());
    let (mut now, mut free_at, mut total) = (0_u64, 0_u64, 0);
    for _ in 0..200 {
        let tokens = draws.below(40);
        log += &format!("{},{tokens},ann\n", 1_700_000_000_000 + now);
        waits.push(free_at.saturating_sub(now) * 1_000_000);
        free_at = free_at.max(now) + 6 * tokens;
        total += (free_at - now) * 1_000_000;
        now += 1 + draws.below(300);
    }

    let mut file = extended(logged_queue(), &json!({ "duration": format!("{now}ms") }));
    file["clients"]["users"]["arrivals"]["log"]["unit"] = json!("ms");
    file["clients"]["users"]["timeout"] = json!("1m");
    let folder = Folder::new("tables-lindley").with("a.json", file.to_string()).with("log.csv", log);
    folder.run("sweep a.json --seeds 0..1 --requests --out out", 0);
    assert_eq!(numbers(&folder, "waited_ns"), waits);

    let report = folder.document("run a.json", 0);
    let share = waits.iter().filter(|&&wait| wait > 0).count() as f64 / 200.0;
    assert_eq!(figure(&report, "waiting_share", ("service", "api")), json!({ "ratio": share }));
    assert_eq!(figure(&report, "answered_latency_mean", ("client", "users")), json!({ "ns": total / 200 }));
}

#[test]
fn a_table_gives_the_run_of_its_numbers_and_a_result_needs_no_file() {
    let zones = json!({ "zones": { "us": {}, "eu": {} }, "placement": { "api": ["eu"] } });
    let mut file = extended(logged_queue(), &json!({ "hosts": zones, "duration": "1s" }));
    file["network"] = json!({ "round_trips": { "file": "ping.csv", "unit": "ms" } });
    file["services"]["api"]["handler"]["steps"][0]["work"] =
        json!({ "samples": { "file": "work.csv", "unit": "us" } });

    let mut inline = file.clone();
    inline["network"]["round_trips"] = json!({ "zones": ["us", "eu"], "values": [1, 70, 72, "-"], "unit": "ms" });
    inline["services"]["api"]["handler"]["steps"][0]["work"] =
        json!({ "samples": { "values": "0.1 0.3", "unit": "ms" } });
    inline["clients"]["users"]["arrivals"]["log"] =
        json!({ "times": [0, 0.5, 0.6], "unit": "s", "sizes": [100, 30, 10], "keys": [1, 0, 0] });

    let folder =
        Folder::new("tables-inline").with("inline.json", inline.to_string()).with("in/a.json", file.to_string());
    folder
        .write("in/log.csv", LOG)
        .write("in/work.csv", "us\n300\n100\n")
        .write("in/ping.csv", ",us,eu\nus,1,70\neu,72,\n");
    folder.write("child.json", r#"{ "version": 1, "title": "A child", "extends": "in/a.json" }"#);
    let digest = folder.digest("run inline.json");
    assert_eq!([folder.digest("run in/a.json --out run"), folder.digest("run child.json")], [&*digest; 2]);

    let summary = folder.run("validate in/a.json", 0).stdout;
    assert_says(
        &summary,
        &[
            "2 samples; mean 200us, p50 100us, p99 300us",
            "3 requests, the last at 600ms",
            "2 keys",
            "71ms between us and eu",
        ],
    );

    folder.run("run in/a.json --script --out script", 0);
    folder.run("sweep in/a.json --seeds 0..2 --requests --out out", 0);
    std::fs::remove_dir_all(folder.path("in")).unwrap();
    assert_eq!([folder.digest("run run"), folder.digest("run script")], [&*digest; 2]);
    folder.run("run out", 0);

    // The round trip is the mean of both directions.
    for (latency, size) in numbers(&folder, "latency_ns").into_iter().zip([100, 30, 10].into_iter().cycle()) {
        assert!([100_000, 300_000].map(|work| 71_000_000 + size * work).contains(&latency), "{latency}");
    }
}

#[test]
fn a_log_can_be_cut_sped_up_repeated_and_multiplied_by_a_surge() {
    let due = |settings: Json, faults: Json| {
        let log = extended(json!({ "times": "0 100 250 300 900", "unit": "ms", "sizes": "0 0 0 0 0" }), &settings);
        let file = extended(queue(&json!({ "log": log })), &json!({ "duration": "500ms", "faults": faults }));
        let folder = Folder::new("tables-replay").with("a.json", file.to_string());
        folder.run("sweep a.json --seeds 0..1 --requests --out out", 0);
        numbers(&folder, "intended_ns").into_iter().map(|nanos| nanos / 1_000_000).collect::<Vec<_>>()
    };

    assert_eq!(due(json!({ "speed": 2 }), json!([])), [0, 50, 125, 150, 450]);
    assert_eq!(due(json!({ "skip": "50ms", "for": "250ms", "repeat": true }), json!([])), [50, 200, 300, 450]);
    let surge = json!([{ "surge": { "where": ["users"], "at": "50ms", "for": "220ms", "factor": 3 } }]);
    assert_eq!(due(json!({}), surge), [0, 100, 100, 100, 250, 250, 250, 300]);
}

#[test]
fn a_log_at_a_steady_rate_draws_its_requests() {
    let log = json!({ "times": [0, 1, 2, 3], "unit": "h", "keys": [0, 1, 1, 1], "poisson": "2000/s" });
    let mut file = queue(&json!({ "log": log }));
    file["services"]["api"]["handler"]["steps"] = json!([]);
    let folder = Folder::new("tables-steady").with("a.json", file.to_string());
    folder.run("sweep a.json --seeds 0..1 --requests --out out", 0);

    // The standard deviations are 45 and 22.
    let keys = numbers(&folder, "key");
    assert!(keys.len().abs_diff(2_000) < 180 && keys.iter().filter(|&&key| key == 0).count().abs_diff(500) < 90);
}

#[test]
fn sizes_and_endpoints_pass_through_a_queue_and_a_failure_shrinks_without_the_file() {
    let mut file = logged_queue();
    let by_endpoint = json!({ "by_endpoint": { "browse": [], "pay": [{ "call": "jobs" }] } });
    file["services"] = json!({
        "api": { "handler": { "steps": [by_endpoint] } }, "jobs": { "queue": {} }, "db": { "single": {} },
        "worker": { "handler": { "from": { "queue": "jobs" }, "steps": [{ "work": "10ms", "per": "size" }, { "call": "db" }] } },
    });
    let client = file["clients"]["users"].as_object_mut().unwrap();
    client.remove("operations");
    client.insert("endpoints".to_owned(), json!({ "browse": { "read": 1 }, "pay": { "write": 1 } }));
    client["arrivals"]["log"]["endpoint"] = json!("path");
    file["only_measures"] = json!(false);

    // The one payment has 30 tokens, so the worker is busy for 300 ms of three seconds.
    file["duration"] = json!("3s");
    let folder = Folder::new("tables-queue").with("log.csv", LOG);
    for (limit, code) in [("10.1%", 0), ("9.9%", 1)] {
        file["hypothesis"] =
            json!({ "always": [{ "of": "worker", "figure": { "name": "busy", "at_most": limit } }] });
        folder.write("a.json", file.to_string()).run("run a.json", code);
    }

    folder.run("shrink a.json --out small.json", 0);
    std::fs::remove_file(folder.path("log.csv")).unwrap();
    folder.run("run small.json", 1);
}

#[test]
fn mistakes_around_tables_are_named() {
    let folder = Folder::new("tables-mistakes").with("log.csv", LOG).with("ping.csv", "a,b,5\nb,c,7\n");
    let check = |pointer: &str, value: Json, code: i32, says: &str| {
        let mut file = logged_queue();
        let (parent, field) = pointer.rsplit_once('/').unwrap();
        file.pointer_mut(parent).unwrap()[field] = value;
        if field == "round_trips" {
            file["hosts"] = json!({ "zones": { "a": {}, "b": {}, "c": {} } });
        }
        assert_says(&folder.write("a.json", file.to_string()).run("validate a.json", code).stderr, &[says]);
    };

    let log = "/clients/users/arrivals/log";
    check(&format!("{log}/file"), json!("lost.csv"), 2, "cannot read lost.csv");
    check(&format!("{log}/size"), json!("user"), 2, "log.csv, line 2: \"ann\" is not a size");
    check(&format!("{log}/times"), json!([1]), 2, "write either \"times\" or a \"file\"");
    check(&format!("{log}/endpoint"), json!("path"), 2, "endpoints without an operation: browse, pay");
    check(&format!("{log}/skip"), json!("1h"), 2, "leave no request");
    check(log, json!({ "times": vec![[0, 1, 2]; 40].concat(), "unit": "s" }), 2, "add \"spread\": \"1s\"");
    check(log, json!({ "times": [0, 1], "unit": "s", "sizes": [1] }), 2, "1 values for 2 times");
    check(log, json!({ "file": "log.csv", "time": 1 }), 0, "that is 1 for every request");
    check("/duration", json!("550ms"), 0, "sends only 2 of the 3 requests");
    check(
        "/network/round_trips",
        json!({ "file": "ping.csv", "unit": "ms" }),
        2,
        "no round trip between \"a\" and \"c\"",
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_review_and_a_hunt_take_a_log_for_their_load() {
    let times: Vec<_> = (0..900).map(|request| request * 33 + if request == 0 { 0 } else { 60_000 }).collect();
    let mut file = queue(&json!({ "log": { "times": times, "unit": "ms", "sizes": vec![2; 900] } }));
    file["duration"] = json!("90s");
    file["only_measures"] = json!(false);
    file["hypothesis"] = json!({ "always": [{ "availability": { "at_least": "99%" } }, "lost_writes"] });
    file["services"]["db"] = json!({ "primary_replica": { "replicas": 3, "failover": { "after": "2s" } } });
    file["services"]["api"]["handler"]["steps"] = json!([{ "work": "6ms", "per": "size" }, { "call": "db" }]);
    file["clients"]["users"]["operations"] = json!({ "append": 1, "read": 1 });
    file["network"]["latency"] = json!("1ms");

    // Asynchronous replication loses writes in a failover.
    let folder = Folder::new("tables-searches").with("a.json", file.to_string());
    assert_says(&folder.run("weaknesses a.json", 1).stdout, &["lost write"]);
    assert_says(&folder.run("hunt a.json --seeds 0..100", 1).stdout, &["lost"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_review_judges_a_thin_log_and_its_bursts() {
    // One request in a hundred seconds, each for six seconds. In the bursts, five come within a second.
    let review = |times: Vec<u64>, replicas: u64, code: i32| {
        let mut file = queue(&json!({ "log": { "sizes": vec![1_000; times.len()], "times": times, "unit": "ms" } }));
        file["duration"] = json!("100000s");
        file["only_measures"] = json!(false);
        file["hypothesis"] = json!({ "always": [{ "latency": { "quantile": "90%", "at_most": "7s" } }] });
        file["services"]["api"]["handler"]["replicas"] = json!(replicas);
        file["clients"]["users"]["timeout"] = json!("1m");

        let folder = Folder::new("tables-thin").with("a.json", file.to_string());
        folder.run("run a.json", code);
        folder.document("weaknesses a.json", 1).to_string()
    };

    let bursts = review((0..1_000).map(|request| request / 5 * 500_000 + request % 5 * 200).collect(), 3, 1);
    assert!(bursts.contains("no_fault"), "{bursts}");
    let even = review((0..1_000).map(|request| request * 100_000).collect(), 1, 0);
    assert!(even.contains("redundancy:api") && !even.contains("no_fault"), "{even}");
}
