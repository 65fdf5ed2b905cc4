//! Every command gives the same answer under a memory limit. A small limit shows cheaply what a long run meets at 8 GB.

use serde_json::{Value, json};

use super::page::data;
use crate::support::{Folder, REFUTED, assert_says, json_of, run_file};

/// 2,000 reads through three handlers. The last is an M/M/1 queue at 80%, whose p99 is 40 ms * ln 100 = 184 ms.
fn chain(memory: &str) -> Value {
    let forwarding = |callee| json!({ "handler": { "steps": [{ "work": "1ms" }, { "call": callee }] } });
    json!({
        "version": 1, "title": "The last of three services is too slow", "duration": "20s", "limits": { "memory": memory },
        "services": {
            "a": forwarding("b"), "b": forwarding("c"),
            "c": { "handler": { "steps": [{ "work": { "exponential": { "mean": "8ms" } } }] } }
        },
        "clients": { "users": { "calls": "a", "arrivals": { "poisson": "100/s" }, "operations": { "read": 1 } } },
        "hypothesis": { "always": [{ "latency": { "quantile": 0.99, "at_most": "70ms" } }] }
    })
}

fn folder_with(test: &str, scenario: &Value) -> Folder {
    Folder::new(test).with("s.json", scenario.to_string())
}

/// Returns the option that sets the limit which a message suggests.
fn suggested_limit(message: &str) -> String {
    let (_, rest) = message.split_once(r#""limits": { "memory": "#).unwrap_or_else(|| panic!("{message}"));
    format!("--set /limits/memory={}", rest.split(' ').next().expect("a size"))
}

const UNLIMITED: &str = r#"--set /limits/memory="8GB""#;

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_recheck_needs_no_memory_for_a_trace() {
    let folder = folder_with("memory-recheck", &chain("1600kB"));
    assert!(folder.run("sweep s.json --seeds 0..2", 1).stdout.contains("with the same result"));
    folder.check("run s.json --check-determinism", 1, "REFUTED", "the second run agreed");
}

#[test]
fn a_quiet_raft_is_deterministic_however_many_heartbeats_it_sends() {
    let raft = json!({
        "version": 1, "title": "Quiet", "duration": "60s", "limits": { "memory": "500kB" },
        "services": { "store": { "raft": { "replicas": 5 } } },
        "clients": { "app": { "calls": "store", "arrivals": { "poisson": "1/s" }, "operations": { "read": 1, "write": 1 } } },
        "hypothesis": { "always": ["linearizable"] }
    });
    folder_with("memory-raft", &raft).run("sweep s.json --seeds 0..1", 0);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn no_output_changes_the_result() {
    let folder = folder_with("memory-outputs", &chain("1600kB"));
    let free = folder.document(&format!("run s.json {UNLIMITED}"), 1);

    for options in ["", "--report r.html", "--trace otlp=t.json", "--out out --script"] {
        let limited = folder.document(&format!("run s.json {options}"), 1);
        assert_eq!([&limited["digest"], &limited["figures"]], [&free["digest"], &free["figures"]], "{options}");
        assert!(limited["notes"].to_string().contains("does not say where requests failed"), "{options}");
    }

    let printed = folder.check("why s.json --runs 2", 1, "refuted  latency", "does not say where requests failed");
    let explained = folder.document(&format!("run s.json {}", suggested_limit(&printed.stderr)), 1);
    assert_eq!(explained["checks"], free["checks"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_audit_that_does_not_fit_is_left_out_of_the_price() {
    let mut scenario = chain("3MB");
    let printed = folder_with("memory-audit", &scenario).run("why s.json --runs 100", 1);
    assert!(printed.stdout.contains("occurs in 10 of 10 seeds"), "{}", printed.stdout);
    assert!(printed.stdout.contains("cores of c 1 -> 2") && !printed.stdout.contains("not checked"));

    // The audit of 2,000 writes keeps 6,000 calls, which take 2.7 MB more.
    scenario["clients"]["users"]["operations"] = json!({ "write": 1 });
    let folder = folder_with("memory-audit", &scenario);
    assert_says(&folder.run("why s.json --runs 100", 1).stdout, &["occurs in 10 of 10 seeds"]);

    let price = folder.run("compare s.json --set-b /services/c/handler/replicas=2 --price --format json", 1);
    assert!(price.stdout.contains(r#""data_unchecked": true"#), "{}", price.stdout);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_small_budget_goes_to_the_change_that_the_cause_names() {
    let printed = folder_with("memory-budget", &chain("10MB")).run("why s.json --events 24000", 1);
    assert!(printed.stdout.contains("cores of c 1 -> 2") && printed.stdout.contains("tried 1 change"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_page_has_all_charts_and_the_events_around_the_first_violation() {
    let mut scenario = chain("7MB");
    scenario["duration"] = json!("100s");
    scenario["faults"] = json!([{ "crash": { "where": ["c-0"], "at": "70s", "for": "10s" } }]);
    scenario["hypothesis"]["always"] = json!([{ "availability": { "at_least": "99%" } }]);
    let folder = folder_with("memory-page", &scenario);
    folder.check("run s.json --no-why --report part.html", 1, "REFUTED", "are recorded only from");
    folder.run(&format!("run s.json --no-why --report whole.html {UNLIMITED}"), 1);
    let [part, whole] = ["part.html", "whole.html"].map(|name| data(&folder.read(name))["runs"][0].take());

    for field in ["series", "levels", "figures", "digest"] {
        assert_eq!(part[field], whole[field], "{field}");
    }
    assert_eq!(part["events"]["total"], whole["events"]["total"]);
    assert!(whole["excerpt"].is_null());

    let [from, to] = ["from", "to"].map(|end| part["excerpt"][end].as_f64().expect("a time") / 1e9);
    assert!(65.0 < from && from < 70.0 && 70.0 < to && to < 80.0, "{from}..{to}");

    // The restart lies after the window, and still ends the outage of the lane.
    let steps = part["events"]["t"].as_array().expect("a column");
    assert!(steps.iter().filter_map(Value::as_u64).sum::<u64>() >= 80_000_000_000);

    // The first failed request has the same legs as in the whole trace.
    let first_failure = |page: &Value| {
        let request = page["requests"].as_array()?.iter().find(|it| it["why"] == "unanswered")?;
        let legs = request["legs"].as_array()?.iter().filter_map(|leg| Some(leg.as_array()?[..6].to_vec()));
        Some((request["operation"].clone(), legs.collect::<Vec<_>>()))
    };
    assert_eq!(first_failure(&part).expect("a failure"), first_failure(&whole).expect("a failure"));
}

/// Returns when each message of a trace in JSON Lines was sent and ended.
fn flights(trace: &str) -> std::collections::BTreeSet<(u64, u64)> {
    let events = trace.lines().map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
    events.filter_map(|event| event["sent_ns"].as_u64().zip(event["t_ns"].as_u64())).collect()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_truncated_trace_is_marked_and_never_equal() {
    let folder = folder_with("memory-trace", &chain("3MB"));
    let record = |name: &str, options: &str| folder.run(&format!("run s.json --trace binary={name} {options}"), 1);
    record("part", "");
    record("whole", UNLIMITED);
    record("other", "--seed 2");
    record("longer", r#"--set /duration="21s""#);
    record("late", "--from 10s");

    for other in ["part", "whole", "late"] {
        folder.check(&format!("diff part {other}"), 3, "The first trace is truncated", "");
    }
    folder.check("diff part other", 1, "the runs differ from", "");
    folder.check("diff part longer", 1, "different digests", "");

    for form in ["jsonl", "chrome", "otlp", "shiviz", "dot"] {
        folder.check(&format!("trace late --as {form}"), 0, "truncated", "from 10s to");
    }
    let [late, whole] =
        ["late", "whole"].map(|name| flights(&folder.run(&format!("trace {name} --as jsonl"), 0).stdout));
    assert!(late.len() > 100 && late.is_subset(&whole));

    let [part, whole] = ["part", "whole"].map(|name| folder.run(&format!("trace {name} --until 500ms"), 0).stdout);
    assert!(part.lines().count() > 300 && part.lines().map(str::trim).eq(whole.lines().map(str::trim)));
}

#[test]
fn a_search_does_not_work_on_a_part_of_its_trace() {
    let folder = Folder::new("memory-crashes").with("lost.json", REFUTED.replace("\"4s\"", "\"40s\""));
    folder.check(r#"crashes lost.json --set /limits={"memory":"2MB"}"#, 2, "", "needs the whole trace");
}

fn shop(duration: &str, memory: &str) -> Value {
    let mut shop = json_of("benches/shop.json");
    shop["duration"] = json!(duration);
    shop["limits"] = json!({ "memory": memory });
    shop
}

/// All 47,000 calls of 5,000 requests would take 21 MB.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_reads_behind_the_entry_are_not_kept() {
    let folder = folder_with("memory-shop", &shop("1s", "8MB"));
    folder.check("run s.json", 0, "HOLDS", "");
    folder.check("run s.json --report r.html", 0, "HOLDS", "are recorded only from");
    folder.check("hunt s.json --seeds 0..16", 0, "HOLDS for lost_writes only.", "");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_limit_that_a_warning_names_suffices() {
    let rising =
        json!({ "rates": [{ "at": "0s", "rate": "500/s" }, { "at": "4s", "rate": "3500/s" }], "between": "linear" });
    let closed = json!({ "sessions": 50, "think": "10ms" });

    for arrivals in [json!({ "schedule": rising }), json!({ "closed": closed })] {
        let mut scenario = shop("4s", "2MB");
        scenario["clients"]["users"]["arrivals"] = arrivals;

        // This check keeps the run from folding its history.
        scenario["hypothesis"]["always"]
            .as_array_mut()
            .expect("a list")
            .push(json!({ "degraded": { "at_most": "1%" } }));
        let folder = folder_with("memory-warning", &scenario);

        let limit = suggested_limit(&folder.run("validate s.json", 0).stderr);
        assert_eq!(suggested_limit(&folder.run("run s.json", 3).stderr), limit);
        assert_eq!(suggested_limit(&folder.run("sweep s.json --seeds 1..2", 3).stderr), limit);
        folder.check(&format!("run s.json {limit}"), 0, "HOLDS", "");
    }
}

/// The answer for one request is reused for others, which must not happen across shards or across the end of a fault.
#[test]
fn each_request_to_a_dead_fleet_or_shard_is_unavailable_by_design() {
    let fleet = json!({ "handler": { "replicas": 30, "steps": ["fail"] } });
    let mut scenario = chain("2MB");
    scenario["duration"] = json!("2s");
    scenario["network"] = json!({ "latency": "0ms" });
    scenario["services"] =
        json!({ "a": { "handler": { "replicas": 30, "steps": [{ "call": "b" }, "fail"] } }, "b": fleet });
    scenario["clients"]["users"] = json!({
        "calls": "a", "arrivals": { "constant": "100/s" }, "operations": { "read": 1 }, "attempts": 1,
        "keys": { "uniform": { "count": 1000 } }
    });
    let count = |scenario: &Value| run_file(scenario, 1).unavailable_by_design.iter().filter(|&&it| it).count();

    // All 200 requests fail, and 100 of them arrive during the outage.
    scenario["faults"] = json!([{ "crash": { "where": { "all": { "of": "b" } }, "at": "505ms", "for": "1s" } }]);
    assert_eq!(count(&scenario), 100);

    // Half of those are for the dead shard, with a standard deviation of 5.
    scenario["services"]["b"] = json!({ "single": {}, "shards": { "count": 2 } });
    scenario["faults"][0]["crash"]["where"] = json!(["b-0"]);
    assert!((35..=65).contains(&count(&scenario)));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_window_follows_a_violation_behind_the_entry() {
    let mut scenario = chain("4MB");
    scenario["services"]["c"] = json!({ "single": { "sync": "never" } });
    scenario["clients"]["users"]["operations"] = json!({ "read": 19, "write": 1 });
    scenario["faults"] = json!([
        { "pause": { "where": ["a-0"], "at": "2s", "for": "50ms" } },
        { "crash": { "where": ["c-0"], "at": "15s", "for": "10ms", "disk_keeps": "nothing" } }
    ]);
    scenario["hypothesis"]["always"] = json!([{ "of": "c", "stale_reads": {} }]);
    let folder = folder_with("memory-inner", &scenario);
    folder.run("run s.json --no-why --report r.html", 1);

    // Reads are stale from the crash until the next write.
    let from = data(&folder.read("r.html"))["runs"][0]["excerpt"]["from"].as_f64().expect("a time") / 1e9;
    assert!((14.0..16.0).contains(&from), "{from}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_run_without_causes_shrinks_to_runs_that_have_them() {
    let folder = folder_with("memory-shrink", &chain("1600kB"));
    folder.run("shrink s.json --budget 100 --out small.json", 0);

    // The limit holds the record of about 1,000 requests.
    let invoked = folder.document("run small.json", 1)["operations"]["invoked"].as_u64();
    assert!(invoked.expect("a count") < 500, "{invoked:?}");
}

#[test]
fn requests_that_are_still_on_their_way_count_after_their_calls_have_ended() {
    // A request takes 1 s to arrive and its call ends after 1 us. So each millisecond leaves a thousand packets behind.
    let retry = json!({ "retry": { "attempts": 100, "backoff": { "initial": "1ns", "max": "1ns" } } });
    let scenario = json!({
        "version": 1, "title": "Orphans", "duration": "1s", "only_measures": true,
        "limits": { "memory": "2MB" }, "network": { "latency": "1s" }, "services": { "db": { "single": {} } },
        "clients": { "app": {
            "calls": "db", "arrivals": { "constant": "1/s" }, "operations": { "read": 1 },
            "guards": [retry, retry, { "timeout": "1us" }],
        } },
    });

    // Each of them needs more than 700 bytes, so fewer than 3,000 fit. The limit is checked at intervals.
    let run = folder_with("memory-orphans", &scenario).document("run s.json", 3);
    assert!(run["messages"]["sent"].as_u64().is_some_and(|sent| sent < 4_500), "{}", run["messages"]);
}

/// 20,000 operations would take 7.2 MB in a history, and their 60,000 keys 1.2 MB.
fn long_chain(at_most: &str) -> Value {
    let mut scenario = chain("5MB");
    scenario["duration"] = json!("200s");
    scenario["clients"]["users"]["arrivals"] = json!({ "constant": "100/s" });
    scenario["hypothesis"]["always"][0]["latency"]["at_most"] = json!(at_most);
    scenario
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_run_that_checks_only_latency_needs_no_memory_for_its_answers() {
    let folder = folder_with("memory-folded", &long_chain("1s"));
    assert_says(&folder.run("run s.json", 0).stdout, &["All 20000 operations were answered", "HOLDS"]);
    assert_says(
        &folder.run("run s.json --details", 3).stdout,
        &["the memory limit was reached", "without a history"],
    );

    // With `--requests`, a sweep keeps its histories.
    folder.run("sweep s.json --seeds 0..2 --out folded", 0);
    folder.run(&format!("sweep s.json --seeds 0..2 --out whole --requests {UNLIMITED}"), 0);
    assert_eq!(folder.read("folded/results.csv"), folder.read("whole/results.csv"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_folded_run_is_refuted_even_if_its_history_would_not_fit() {
    // More than a quarter of the requests compute for longer than that.
    let folder = folder_with("memory-folded-refuted", &long_chain("12ms"));
    let printed = folder.check("run s.json", 1, "REFUTED", "does not say where requests failed");
    folder.check(&format!("run s.json {}", suggested_limit(&printed.stderr)), 1, "c-0", "repeating the run");
}
