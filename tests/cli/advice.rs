//! Ordinary failures with the cause and the remedy that an engineer would give. Each file in `advice/` once got a wrong one.

use partita::scenario::Registry;
use serde_json::{Value as Json, json};

use crate::support::{self, Folder, assert_says, by_tier, in_parallel, on_one_line, run_in_process};

/// Returns the output of a command for a refuted file, on one line.
pub(super) fn output(command: &str, name: &str, options: &[&str]) -> String {
    let path = support::root().join(format!("tests/cli/advice/{name}.json"));
    let (code, out, errors) =
        run_in_process(&Registry::standard(), &[&[command, path.to_str().unwrap()], options].concat());
    assert_eq!(code, 1, "{name}: {errors}");
    on_one_line(&out)
}

/// Returns the rows of a search. Only the full tier has the usual budget, and the others stop after this many runs.
pub(super) fn rows(name: &str, runs: u32) -> Vec<Json> {
    let runs = by_tier(runs, runs, 1_000).to_string();
    let document: Json =
        serde_json::from_str(&output("why", name, &["--format", "json", "--jobs", "1", "--runs", &runs])).unwrap();
    document["search"]["remedies"].as_array().unwrap().clone()
}

pub(super) fn row<'a>(rows: &'a [Json], change: &str) -> &'a Json {
    rows.iter()
        .find(|row| row["change"].as_str().unwrap().contains(change))
        .unwrap_or_else(|| panic!("no {change} in {rows:#?}"))
}

/// Returns a count of a row's price, before and after the change.
pub(super) fn cost(row: &Json, name: &str) -> [u64; 2] {
    let cost = row["price"].as_array().unwrap().iter().find(|cost| cost["name"] == name);
    ["before", "after"]
        .map(|side| cost.unwrap_or_else(|| panic!("no {name} in {row:#}"))[side]["count"].as_u64().unwrap())
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn each_cause_is_named_and_no_wrong_one() {
    let cases = [
        ("no-failover", "Without `failover`, no replica takes its place", "majority"),
        ("pg-standby-lost", "the confirmation of a replica (`wait_for`)", "majority"),
        ("stampede", "misses of \"cache\" for a key that was already being fetched", "fault"),
        // A restart takes 5s, and the second one waits for the default backoff too.
        ("deep-liveness", "after up to 15s, including a `backoff` of 10s", "callers_learn_after"),
        ("deep-liveness", "note: The liveness probe of api killed a process", "did not add replicas"),
        // One core needs 10ms for a request.
        ("retry-storm", "and the capacity 100.", "stampede"),
        ("global-lock", "shared one lock (`key`)", "The largest part"),
        ("last-attempt", "refused by cards-0, because an earlier attempt had been compensated", "got an error"),
        ("rounded-rates", "It admitted 1.4 requests per second, and answered 0.5.", "fault"),
        ("probes-as-requests", "It admitted 153 requests per second", "were for \"players\""),
        ("max-poll", "the `max_poll` of 300s. This message took 400s", "visibility_timeout"),
        ("prefetch", "the `visibility_timeout` is 5s. It spent 86% of its time waiting at the entry", "max_poll"),
        ("restarts", "\"pressure\" (slow) was active there. The `timeout` of the probe is 1s", "was down"),
        ("fifo", "delivers only one message at a time", "fault"),
        ("silent-member", "for a silent member (`session_timeout`)", "visibility_timeout"),
        ("hasty-rollout", "out of service while no other one was ready", "callers_learn_after"),
        ("probe-at-entry", "db-0", "That is above the bound"),
        ("write-behind", "cache-0 had acknowledged the write at 301ms, and was then killed", "worker"),
        ("skipped", "skips a message whose work fails (`on_failure`)", "max_receives"),
        ("rollout-unready", "a rollout took a replica out of service, and left 0 ready replicas", "probes"),
        ("other-class", "refuted for liveness instead without \"broker\"", "also refuted"),
        ("volatile-queue", "lost it when it was killed by the fault \"broker\"", "dead letter"),
    ];
    for (name, right, wrong) in cases {
        let report = output("why", name, &["--runs", "1"]);
        let (causes, _) = report.split_once("The failure occurs in").unwrap();
        assert!(causes.contains(right) && !causes.contains(wrong), "{name}: {report}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_figure_that_is_too_bad_has_a_cause_and_one_that_is_too_good_has_none() {
    let cases = [
        ("breaker-long", json!({ "figure": { "name": "recovered_after", "at_most": "5s" } }), "`open_for`"),
        (
            "breaker-long",
            json!({ "of": "api", "figure": { "name": "refused_by_circuit_breaker", "at_most": 0 } }),
            "stock-0, which was down",
        ),
        ("zone-lost", json!({ "figure": { "name": "longest_outage", "at_most": "5s" } }), "found no majority"),
        (
            "zone-lost",
            json!({ "of": "etcd", "figure": { "name": "time_to_new_leader", "at_most": "1s" } }),
            "had no leader",
        ),
        ("dead-host", json!({ "figure": { "name": "availability", "at_least": "99%" } }), "api-2, which was down"),
        ("stampede", json!({ "figure": { "name": "answered_latency_p99", "at_most": "300ms" } }), "stampede"),
        (
            "dead-letters",
            json!({ "of": "orders", "figure": { "name": "lost_writes", "at_most": 0 } }),
            "db-0, which was down",
        ),
        ("dead-host", json!({ "figure": { "name": "availability", "at_most": "1%" } }), "the bound of 1%. It is"),
    ];
    for (name, expectation, cause) in cases {
        let report = output(
            "why",
            name,
            &["--runs", "1", "--set", &format!("/hypothesis={}", json!({ "always": [expectation] }))],
        );
        assert!(report.contains(cause), "{expectation}: {report}");
    }
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn the_first_row_is_the_usual_remedy() {
    let cases: [(&str, u32, &[&str]); 17] = [
        ("resend-doubles", 60, &["deploy: set drain"]),
        ("broker-lost", 130, &["orders: replicas 1 -> 3"]),
        ("breaker-long", 50, &["open_for 60s -> 5s"]),
        ("dead-host", 300, &["least_request", "outlier_detection"]),
        ("optional-dep", 150, &["call to recs: add timeout"]),
        ("cache-lost", 50, &["call to memcache: set timeout to 50ms"]),
        ("zone-lost", 50, &[r#"-> ["a","b","c"]"#]),
        ("global-lock", 50, &["remove locked.key"]),
        ("bad-rollout", 50, &["wait_for_ready"]),
        ("no-failover", 50, &["failover", "fence"]),
        ("stampede", 50, &["coalesce false -> true"]),
        ("restarts", 100, &["liveness.timeout 1s -> 5s"]),
        ("probe-at-entry", 100, &["through_entry true -> false"]),
        ("slow-election", 100, &[r#"-> {"min":"1s","max":"1.5s"}"#]),
        ("visibility", 150, &["heartbeat to 2s"]),
        ("pg-standby-lost", 100, &["replicas 2 -> 3"]),
        // A tiny `ttl` holds too, but only makes stale reads rare.
        ("cache-replicas", 150, &["round_robin -> by_key"]),
    ];
    in_parallel(&cases, |&(name, runs, words)| {
        let rows = rows(name, runs);
        for word in words {
            assert_eq!(row(&rows[..1], word)["harms"], json!([]), "{name}");
        }
    });

    row(&rows("wrong-metric", 150), r#"-> {"requests":2}"#);
    row(&rows("breaker", 150)[..1], "add circuit_breaker");
    assert_eq!(row(&rows("prefetch", 400), "visibility_timeout 5s -> 20s")["harms"], json!([]));
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_change_that_does_harm_is_a_trade_off() {
    let cases = [
        ("resend-doubles", "resend_writes false", "damages_data"),
        ("why-doubles", "resend_writes false", "damages_data"),
        ("sync-never", "sync always -> never", "gives_up_promise"),
        ("why-volatile", "durable true -> false", "gives_up_promise"),
        ("skipped", "on_failure skip -> retry", "gives_up_promise"),
        ("fifo", "fifo -> by_key", "gives_up_promise"),
        ("why-async", "synced -> received", "gives_up_promise"),
        ("undo-blocks-queue", "add undo", "leaves_work_undone"),
        ("why-lucky", "attempts 5 -> 40", "passes_by_chance"),
    ];
    in_parallel(&cases, |&(name, change, harm)| {
        assert_eq!(row(&rows(name, 150), change)["harms"][0], harm, "{name}")
    });

    // One at a time, a job takes about 135ms, so 230 of the 900 are done in 31s.
    let rows = rows("fifo-starves", 200);
    let [before, after] = cost(row(&rows[1..], "order none -> fifo"), "unfinished_writes");
    assert!(before == 0 && (640..700).contains(&after), "{before} -> {after}");
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_backlog_that_a_change_works_off_is_not_its_price() {
    assert_eq!(row(&rows("slow-batch", 200), "from.batch")["harms"], json!([]));

    // Nor are the jobs that its workers have in progress when the load ends.
    assert_eq!(row(&rows("early-acknowledgement", 60), "before -> after")["harms"], json!([]));
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_threshold_is_a_remedy_only_if_it_survives_a_longer_fault() {
    let report = output("why", "dead-letters", &[]);
    let (remedy, trade_off) = report.split_once("trade-off").unwrap();
    assert_says(remedy, &["remedy orders: remove max_receives", "holds if \"db-down\" lasts 45s"]);
    assert!(remedy.contains("gives up the limit of 3 on the deliveries of a message that always fails"), "{report}");
    assert!(
        trade_off
            .starts_with(" orders: replies captured -> done, and keep app's timeout of 1s [no longer acknowledges"),
        "{report}"
    );
    assert!(!report.contains("It holds without") && !report.contains("did not add replicas"), "{report}");

    // Eight times as many deliveries have to survive eight times the outage, which they do not.
    let of_outage = rows("short-outage", 200);
    assert_eq!(row(&of_outage[..1], "remove max_receives")["harms"], json!([]));

    let rows = rows("deep-liveness", 150);
    assert_eq!(row(&rows[..1], "remove the call to db")["harms"], json!([]));
    assert_eq!(row(&rows, "failure_threshold")["harms"], json!(["outlasts_fault"]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_change_that_postpones_a_rollout_is_no_remedy() {
    // With a delay of 2s, the third replica would restart at about 21.6s.
    let report = output("why", "resend-doubles", &["--set", r#"/duration="20s""#, "--runs", "60"]);
    assert!(report.contains("not confirmed deploy: set drain"), "{report}");
    assert_says(&report, &["rollout:deploy is inconclusive; nothing is refuted, so test the change in a longer run"]);

    let drain = r#"/faults/0/rolling_restart/drain={"delay":"1m","grace":"1m"}"#;
    let file = support::root().join("tests/cli/advice/resend-doubles.json");
    let (code, report, _) = run_in_process(&Registry::standard(), &["run", file.to_str().unwrap(), "--set", drain]);
    assert_eq!(code, 3, "{report}");
    assert_says(&report, &["The expectation holds. The load did not fully test 1 rollout."]);

    // The new version fails every request, but it is ready only after the load has ended.
    let to = r#"/faults/0/rolling_upgrade/to/handler={"replicas":3,"steps":["fail"],"health":{"readiness":{"initial_delay":"1m"}}}"#;
    let report = output("why", "hasty-rollout", &["--set", to, "--runs", "60"]);
    assert_says(&report, &["not confirmed rolling_upgrade: set wait_for_ready", "No remedy was found."]);
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn the_right_change_is_listed_even_if_the_run_cannot_confirm_it() {
    // 600 requests cannot show 99.9%.
    let rows = rows("short-grace", 100);
    let first = row(&rows[..1], "drain.grace");
    assert_eq!((&first["confirmed"], &first["holding"]), (&json!(false), &json!(0)));
    assert!(first["evidence_words"].as_str().unwrap().contains("too few operations"));

    // Requests still fail in the first election of the lock service, so the p99 has no verdict.
    assert!(output("why", "lock-never", &["--runs", "100"]).contains("not confirmed api: remove locked.key"));

    // With a disk no write is lost, but the backlog outlasts the run.
    assert!(output("why", "volatile-backlog", &["--runs", "300"]).contains("q: durable false -> true"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_memory_of_a_worker_prevents_duplicates_only_by_timing() {
    assert_eq!(row(&rows("redelivered", 200), "remember_for")["relies_on_timing"], true);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_price_names_the_first_outage_that_stops_writes() {
    let given_up = |before: &str, replicas: u32| {
        let wait_for = format!(r#"/services/db/primary_replica/wait_for={{"replicas":{replicas}}}"#);
        let options = ["--set", before, "--set-b", &wait_for, "--seeds", "1..3", "--price", "--format", "json"];
        let compared: Json = serde_json::from_str(&output("compare", "replica-reads", &options)).unwrap();
        compared["gives_up"].to_string()
    };
    let plain = "/seed=1";
    let fenced = r#"/services/db/primary_replica/failover={"fence":true}"#;

    // Of three replicas, a write needs two or all. A fenced primary has needed two before.
    assert!(given_up(plain, 1).contains("with 2 of its replicas down"));
    assert!(given_up(plain, 2).contains("with 1 of its replicas down"));
    assert!(!given_up(fenced, 1).contains("replicas down"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_price_names_the_defences_that_this_scenario_does_not_need() {
    let folder = Folder::new("defences");
    let guards = json!([{ "circuit_breaker": {} }, { "retry": { "attempts": 3 } }, { "timeout": "100ms" }]);
    let scenario = json!({
        "version": 1, "title": "Healthy", "duration": "1s", "hosts": { "zones": { "a": {}, "b": {} } },
        "services": {
            "db": { "primary_replica": { "replicas": 3, "wait_for": { "replicas": 2 } } },
            "api": { "handler": { "steps": [{ "call": "db", "guards": guards }] } },
            "log": { "topic": {} },
            "reader": { "handler": { "from": { "topic": "log", "group": "g", "on_failure": "skip" }, "steps": [{ "call": "db" }] } }
        },
        "clients": {
            "app": { "calls": "api", "arrivals": { "constant": "20/s" }, "operations": { "read": 1 } },
            "feed": { "calls": "log", "arrivals": { "constant": "20/s" }, "operations": { "append": 1 } }
        },
        "hypothesis": { "always": ["lost_writes"] }
    });
    folder.write("s.json", scenario.to_string());

    let call = "/services/api/handler/steps/0";
    let wait_for = "/services/db/primary_replica/wait_for";
    let cases = [
        (format!("{call}/guards/1/retry/attempts=1"), "3 attempts for a call that fails"),
        (format!("{call}/guards={}", json!([guards[1], guards[2]])), "the protection of its `circuit_breaker`"),
        (format!("{call}/guards={}", json!([guards[0], guards[2], guards[1]])), "retrying a call that has timed out"),
        (format!(r#"{call}/balance={{"prefer_zone":true}}"#), "spreading its calls over the zones"),
        (format!("{wait_for}/replicas=1"), "more than 2 synced copies"),
        (format!(r#"{wait_for}/else_after="1s""#), "more than one synced copy"),
        (r#"/services/reader/handler/from/on_failure="retry""#.to_owned(), "at-most-once writes"),
    ];
    for (change, lost) in cases {
        let given_up =
            folder.document(&format!("compare s.json --set-b {change} --price"), 0)["gives_up"].to_string();
        assert!(given_up.contains(lost), "{change}: {given_up}");
    }
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_change_of_timing_that_loses_a_write_under_a_fresh_seed_is_no_remedy() {
    let rows = rows("short-lease", 300);
    row(&rows[..1], "fencing");
    for remedy in rows.iter().filter(|row| row["harms"] == json!([])) {
        assert_eq!(remedy["fresh_seeds"]["failing"], json!([]), "{remedy}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_load_up_to_the_peak_of_a_backlog_explains_that_backlog() {
    let report = output("run", "stampede-backlog", &[]);
    let number_after = |words: &str| -> f64 {
        report.split_once(words).unwrap().1.split([' ', '.', ';']).next().unwrap().parse().unwrap()
    };
    // The store serves 10 requests a second, and the load lasts 15s.
    assert!((number_after("The load was ") - 10.0) * 15.0 >= number_after("most_waiting is ") * 0.95, "{report}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn added_load_is_a_price() {
    row(&rows("gray-node", 60)[..1], "least_request");

    let hedge = r#"/services/lb/handler/steps/0/guards=[{"hedge":{"after":"p95"}},{"timeout":"2s"}]"#;
    let compared =
        output("compare", "gray-node", &["--set-b", hedge, "--seeds", "1..5", "--price", "--format", "json"]);
    let [before, after] = cost(&serde_json::from_str(&compared).unwrap(), "messages");
    assert!(after * 100 > before * 105);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_second_change_can_restore_what_the_first_gives_up() {
    let report = output("why", "why-doubles", &["--set", r#"/services/db={"primary_replica":{"replicas":1}}"#]);
    assert_says(&report, &["remedy app: resend_writes false -> true, and db: deduplicate false -> true"]);

    // With three copies, R + W > N again.
    row(&rows("write-all", 200)[..1], "r 1 -> 2");
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn no_quorum_is_larger_than_the_number_of_copies() {
    let file = json!({
        "version": 1, "title": "Small quorums", "duration": "8s", "network": { "latency": { "exponential": { "mean": "20ms" } } },
        "services": { "store": { "quorum": { "r": 1 } } },
        "clients": { "users": { "calls": "store", "arrivals": { "poisson": "50/s" }, "operations": { "read": 1, "write": 1 }, "answers": { "write": 1 } } },
        "hypothesis": { "always": ["stale_reads"] },
    });
    let folder = Folder::new("why-quorum").with("a.json", file.to_string());

    let found = folder.document("why a.json --set /clients/users/attempts=5", 1)["search"].take();
    let rows = ["remedies", "closest"].iter().flat_map(|list| found[list].as_array().unwrap());
    let edits: Vec<_> = rows
        .flat_map(|row| row["edits"].as_array().unwrap())
        .filter(|it| it.to_string().contains("answers"))
        .collect();
    assert!(!edits.is_empty() && edits.iter().all(|it| it["value"] == 2 || it["value"] == 3), "{found:#}");

    // Reads and writes that meet at one coordinator only hide the small quorums.
    let remedies = folder.document("why a.json", 1)["search"]["remedies"].to_string();
    assert!(remedies.contains("r 1 -> 3") && !remedies.contains("balance"), "{remedies}");
}

#[test]
#[cfg(unix)]
fn commands_for_a_scenario_from_a_pipe_come_with_a_note() {
    use std::io::Write as _;
    use std::process::Stdio;

    let mut command = Folder::new("why-pipe").command("why /dev/stdin --runs 1");
    let mut running = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    running.stdin.take().unwrap().write_all(support::text_of("tests/cli/advice/why-async.json").as_bytes()).unwrap();
    assert!(String::from_utf8_lossy(&running.wait_with_output().unwrap().stderr).contains("was a pipe"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_dip_within_the_warm_up_does_not_hide_the_rollout() {
    // No replica is ready after the crash at 1s. All are ready again by 8s, and the rollout begins at 15s.
    let all = json!({ "all": { "of": "api" } });
    let faults = json!([
        { "crash": { "where": all, "at": "1s", "for": "500ms" } },
        { "rolling_restart": { "where": all, "at": "15s", "down": "500ms", "every": "7s" } },
    ]);
    let faults = format!("/faults={faults}");
    let bound = "/hypothesis/always/0/figure/at_least=3";

    let report = output("run", "rollout-unready", &["--set", &faults, "--set", "/warm_up=\"12s\"", "--set", bound]);
    assert!(report.contains("a rollout took a replica out of service, and left 2 ready replicas"), "{report}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_backlog_does_not_hide_jobs_that_never_finish() {
    // Both designs are 800 jobs behind when the load ends. In the second, one job in fifty fails at each delivery.
    let design = |rare: Json| {
        let steps = json!([{ "wait": "100ms" }, { "by_endpoint": { "usual": [{ "call": "db" }], "rare": rare } }]);
        let file = json!({
            "version": 1, "title": "A backlog", "duration": "20s",
            "services": {
                "jobs": { "queue": { "visibility_timeout": "5s" } }, "db": { "single": {} },
                "workers": { "handler": { "from": { "queue": "jobs", "at_once": 1 }, "steps": steps } },
            },
            "clients": {
                "app": { "calls": "jobs", "arrivals": { "poisson": "50/s" }, "endpoints": { "usual": { "append": 49 }, "rare": { "append": 1 } } },
            },
            "hypothesis": { "always": [{ "availability": { "at_least": "99%" } }] },
        });
        file.to_string()
    };
    let folder = Folder::new("hidden-late-writes")
        .with("a.json", design(json!([{ "call": "db" }])))
        .with("b.json", design(json!(["fail", { "call": "db" }])));

    // The growing backlog makes both inconclusive.
    let price = |files: &str| on_one_line(&folder.run(&format!("compare {files} --price --seeds 0..6"), 3).stdout);
    assert_says(&price("a.json b.json"), &["late writes of jobs 0 ->"]);
    assert!(!price("b.json a.json").contains("late writes"));
}
