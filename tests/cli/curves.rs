//! What a study needs of one sweep: curves that start at no fault, and tables with all that was measured.

use serde_json::{Value, json};

use crate::support::{Folder, extended};

fn folder(test: &str, parts: &Value) -> Folder {
    let file = extended(json!({ "version": 1, "title": "A study", "duration": "2s", "only_measures": true }), parts);
    Folder::new(test).with("s.json", format!("{file:#}"))
}

/// Reads that take 2 ms, and `delay` longer in each direction while the fault lasts. They have to be answered within 25 ms.
fn delayed(test: &str) -> Folder {
    folder(
        test,
        &json!({
            "only_measures": false, "parameters": { "delay": "5ms", "limit": "25ms" }, "network": { "latency": "1ms" },
            "services": { "api": { "handler": { "steps": [] } } },
            "clients": { "app": { "calls": "api", "arrivals": { "constant": "10/s" }, "operations": { "read": 1 } } },
            "faults": [{ "latency": { "add": "$delay", "at": "0s" } }],
            "hypothesis": { "always": [{ "latency": { "quantile": "50%", "at_most": "$limit" } }] },
        }),
    )
}

#[test]
fn a_curve_starts_at_no_fault() {
    let folder = delayed("neutral-grid");
    folder.run("sweep s.json --vary delay=0ms..10ms:5ms --seeds 0..1 --out o", 0);
    assert_eq!(folder.column("o/results.csv", "answered_latency_mean_ns"), ["2000000", "12000000", "22000000"]);
    folder.check("run o/scenarios/point-0.json", 0, "muted", "");

    folder.check("run s.json --set delay=0ms", 2, "", "this adds no latency");
    folder.check("sweep s.json --set delay=0ms --vary limit=1s,2s --seeds 0..1", 2, "", "this adds no latency");
    folder.run("compare s.json --set-b limit=1s --vary delay=0ms,5ms --seeds 0..2", 0);

    // The file's own value may be the neutral one, and so may a value of its own grid.
    folder.write("own.json", r#"{ "version": 1, "title": "Own", "extends": "s.json", "set": { "delay": "0ms" }, "sweep": { "grid": { "delay": ["0ms", "1ms"] } } }"#);
    folder.run("sweep own.json", 0);
}

#[test]
fn the_command_of_a_failure_at_no_fault_repeats_it() {
    let folder = delayed("neutral-failure");
    for command in [
        "sweep s.json --set limit=1ms --vary delay=0ms,5ms --seeds 0..1",
        "tolerate s.json --set limit=1ms --vary delay=0ms..5ms --steps 1",
    ] {
        let printed = folder.run(command, 1).stdout;
        let suggested =
            printed.lines().find_map(|line| line.split_once("partita ").filter(|it| it.1.starts_with("run")));
        folder.check(&suggested.unwrap().1.replace('\'', ""), 1, "muted", "");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_search_for_a_limit_starts_at_no_fault() {
    // A read takes 2 ms and twice the delay, so the limit of 25 ms lies between 10 ms and 15 ms.
    let folder = delayed("neutral-range");
    let printed = folder.run("tolerate s.json --vary delay=0ms..20ms --steps 4", 0).stdout;
    assert!(printed.contains("up to 10ms is tolerated, 15ms is not"), "{printed}");

    // Nothing reads this clock, so only the point without a fault holds.
    let idle = r#"--set /faults/0={"clock_offset":{"where":["api-0"],"by":"$delay","at":"0s"}}"#;
    folder.run(&format!("tolerate s.json {idle} --vary delay=0ms..20ms --steps 1"), 3);
}

#[test]
fn signed_values_are_numbers() {
    let folder = folder(
        "signed",
        &json!({
            "parameters": { "error": "1ms" }, "duration": "300ms", "services": { "db": { "quorum": { "versions": "last_writer_wins" } } },
            "clients": { "app": { "calls": "db", "arrivals": { "constant": "20/s" }, "operations": { "write": 1 }, "guards": [] } },
            "faults": [{ "clock_offset": { "where": ["db-0"], "by": "$error", "at": "0s" } }],
        }),
    );
    folder.run("sweep s.json --vary error=-80ms..40ms:40ms --seeds 0..1 --out o --plot", 0);
    assert_eq!(folder.column("o/results.csv", "error"), ["-80ms", "-40ms", "0ms", "40ms"]);
    assert_eq!(folder.column("o/results.csv", "error_ns"), ["-80000000", "-40000000", "0", "40000000"]);

    let plot = folder.read("o/plots/throughput.svg");
    assert!([">error (ms)<", ">-80<", ">40<"].iter().all(|label| plot.contains(label)), "{plot}");
}

#[test]
fn the_throughput_of_a_batch_ends_with_its_job() {
    let arrivals = json!({ "batch": { "items": 8, "sessions": "$sessions" } });
    let folder = folder(
        "batch-throughput",
        &json!({
            "parameters": { "sessions": 1 }, "network": { "latency": "0s" },
            "services": { "api": { "handler": { "steps": [{ "wait": "100ms" }] } } },
            "clients": { "job": { "calls": "api", "arrivals": arrivals, "operations": { "read": 1 } } },
        }),
    );
    let printed = folder.run("sweep s.json --vary sessions=1,2,8 --seeds 0..1 --out o", 0).stdout;
    assert_eq!(folder.column("o/results.csv", "throughput_per_second"), ["10", "20", "80"]);
    assert!(printed.contains("job.completion_time_ns  800ms"), "{printed}");
}

/// A write each second, which reaches the standby after 450 ms, and a read of it every 100 ms.
fn replicated(test: &str) -> Folder {
    folder(
        test,
        &json!({
            "network": { "latency": "1ms", "links": [{ "from": "db-0", "to": "db-1", "latency": "450ms" }] },
            "services": { "db": { "primary_replica": { "replicas": 2 } } },
            "clients": {
                "writer": { "calls": "db", "arrivals": { "constant": "1/s" }, "operations": { "write": 1 } },
                "reader": { "calls": "db", "arrivals": { "constant": "10/s" }, "operations": { "read": 1 }, "reads": "replicas", "guards": [], "prefer": "db-1" },
            },
        }),
    )
}

#[test]
fn requests_show_who_read_what_from_where() {
    let folder = replicated("request-columns");
    folder.run("sweep s.json --seeds 0..1 --requests --series 300ms --out o", 0);

    let requests = folder.table("o/requests.csv");
    let cells = |id: &str| {
        let row = requests.iter().find(|row| row["id"] == id).unwrap();
        ["client", "replica", "value", "found"].map(|header| row[header].as_str())
    };
    assert_eq!(cells("writer-1"), ["writer", "db-0", "2", ""]);
    assert_eq!(cells("reader-14"), ["reader", "db-1", "", "1"]);
    assert_eq!(cells("reader-15"), ["reader", "db-1", "", "2"]);

    // The buckets end at 0.3, 0.6, 0.9, 1.2, 1.5, 1.8 and 2 s.
    assert_eq!(folder.column("o/series.csv", "db-1.lag"), ["1", "0", "0", "1", "0", "0", "0"]);
    assert_eq!(folder.column("o/series.csv", "db-0.lag"), ["0"; 7]);
    assert!(!folder.read("o/series.csv").contains("db-0.requests"), "a store does not count its requests");
}

#[test]
fn the_replica_of_a_hedged_request_is_the_one_that_answered() {
    let folder = folder(
        "hedged-replica",
        &json!({
            "duration": "1s", "network": { "latency": "0s" },
            "services": { "api": { "handler": { "replicas": 2, "steps": [{ "wait": "50ms" }] } } },
            "clients": { "app": {
                "calls": "api", "arrivals": { "constant": "5/s" }, "operations": { "read": 1 }, "prefer": "api-0",
                "guards": [{ "hedge": { "after": "10ms" } }],
            } },
        }),
    );
    folder.run("sweep s.json --seeds 0..1 --requests --out o", 0);
    assert_eq!(folder.column("o/requests.csv", "replica"), ["api-0"; 5]);
}

#[test]
fn the_series_have_the_mean_load_and_queue_of_each_replica() {
    // Three requests of 100 ms arrive at the start of the first bucket, and one core serves them in turn.
    let script: Vec<_> =
        (0..4).map(|it| json!({ "number": it, "at": format!("{}ms", it / 3 * 950), "read": { "key": 0 } })).collect();
    let folder = folder(
        "replica-series",
        &json!({
            "duration": "1s", "network": { "latency": "0s" },
            "services": { "api": { "handler": { "steps": [{ "work": "100ms" }] }, "host": { "cores": 1 } } },
            "clients": { "app": { "calls": "api", "operations": { "script": script } } },
        }),
    );
    folder.run("sweep s.json --seeds 0..1 --series 500ms --out o", 0);
    assert_eq!(folder.column("o/series.csv", "api-0.busy"), ["0.6", "0.1"]);
    assert_eq!(folder.column("o/series.csv", "api-0.requests"), ["1.2", "0.1"]);
    assert_eq!(folder.column("o/series.csv", "api-0.queue"), ["0.6", "0"]);
}

#[test]
fn only_a_replica_that_should_have_an_object_lags_without_it() {
    let folder = folder(
        "quorum-lag",
        &json!({
            "duration": "500ms", "parameters": { "replicas": 3 },
            "services": { "db": { "quorum": { "replicas": "$replicas", "n": 3, "sloppy": false } } },
            "clients": { "app": { "calls": "db", "prefer": "db-0", "operations": { "script": [{ "number": 0, "at": "0s", "write": { "key": 1, "value": 1 } }] } } },
        }),
    );
    folder.run("sweep s.json --set replicas=5 --seeds 0..1 --series 500ms --out spread", 0);
    assert!((0..5).all(|replica| folder.column("spread/series.csv", &format!("db-{replica}.lag")) == ["0"]));

    let cut = r#"--set /faults=[{"partition":{"groups":[["db-2"],["db-0","db-1"]],"at":"0s"}}]"#;
    folder.run(&format!("sweep s.json {cut} --seeds 0..1 --series 500ms --out cut"), 0);
    assert_eq!(["db-1.lag", "db-2.lag"].map(|header| folder.column("cut/series.csv", header)), [["0"], ["1"]]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_further_columns_survive_shards_and_growth_and_change_no_run() {
    let folder = replicated("exports-kept");
    let sweep = "sweep s.json --requests --series 300ms";
    folder.run(&format!("{sweep} --seeds 0..4 --out whole"), 0);
    folder.run(&format!("{sweep} --seeds 1..3 --out grown"), 0);
    folder.run(&format!("{sweep} --seeds 0..4 --out grown --resume"), 0);
    for shard in 1..=2 {
        folder.run(&format!("{sweep} --seeds 0..4 --shard {shard}/2 --out part-{shard}"), 0);
    }
    folder.run("collect part-1 part-2 --out collected", 0);

    for name in ["requests.csv", "series.csv"] {
        let [whole, grown, collected] =
            ["whole", "grown", "collected"].map(|it| folder.read(&format!("{it}/{name}")));
        assert!(whole == grown && whole == collected, "{name}");
    }

    folder.run("sweep s.json --seeds 0..4 --out plain", 0);
    assert_eq!(folder.read("plain/results.csv"), folder.read("whole/results.csv"));
}

#[test]
fn each_plot_of_an_incomplete_sweep_says_so() {
    let folder = delayed("incomplete-plots");
    let sweep = "sweep s.json --vary delay=1ms,2ms --vary limit=1s,2s --seeds 0..2";
    folder.run(&format!("{sweep} --shard 1/2 --out half"), 0);
    folder.check("plot half", 0, "latency-cdf.svg", "it has 4 of its 8 runs");
    for name in ["latency-cdf.svg", "availability.vl.json", "availability-heat.svg", "availability-heat.vl.json"] {
        assert!(folder.read(&format!("half/plots/{name}")).contains("4 of its 8 runs"), "{name}");
    }

    folder.run(&format!("{sweep} --plot --requests --out whole"), 0);
    assert!(!folder.read("whole/plots/latency-cdf.svg").contains("incomplete"));

    // With an early stop, only the journal tells whether runs are missing.
    folder.run("sweep s.json --seeds 0..40 --until-width 0.5 --plot --out early", 0);
    folder.check("plot early", 0, "latency-cdf.svg", "");
    assert!(!folder.read("early/plots/latency-cdf.svg").contains("incomplete"));
    let first_rows: String = folder.read("early/rows.jsonl").split_inclusive('\n').take(3).collect();
    std::fs::create_dir(folder.path("cut")).expect("a folder");
    folder.write("cut/rows.partial.jsonl", first_rows);
    folder.check("plot cut", 0, "latency-cdf.svg", "it has 2 runs, and has not reached its early stop");
    assert!(folder.read("cut/plots/latency-cdf.svg").contains("incomplete"));

    // More seeds are no obstacle to resuming, so the message leaves them out.
    let longer = "sweep s.json --vary delay=1ms,2ms --vary limit=1s,2s --seeds 0..3 --out whole --resume";
    folder.check(longer, 2, "", "it differs in the options --series and --requests (--requests, and here neither). ");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_range_from_harmful_to_harmless_is_answered_with_its_reverse() {
    let folder = delayed("reversed-range");
    folder.check("tolerate s.json --vary delay=40ms..4ms", 1, "try --vary delay=4ms..40ms.", "broken");
    folder.check("tolerate s.json --vary delay=4ms..40ms", 0, "Limit found", "tolerated");
}

#[test]
fn a_fault_from_the_first_instant_leaves_no_gap_in_the_coverage() {
    let report = delayed("first-instant").run("sweep s.json --seeds 0..1", 0).stdout;
    assert!(!report.contains("latency of api serving"), "{report}");
}

#[test]
fn the_quantiles_of_a_client_and_of_a_kind_are_those_of_all_runs_together() {
    // The largest of a run's 20 latencies is on average at their 95th percentile, so a mean of the runs' p99 would be a fifth too low.
    let client = |kind: &str| json!({ "calls": "api", "arrivals": { "constant": "10/s" }, "operations": { kind: 1 }, "timeout": "1m" });
    let folder = folder(
        "pooled-parts",
        &json!({
            "services": { "api": { "handler": { "steps": [{ "wait": { "exponential": { "mean": "50ms" } } }] } } },
            "clients": { "reader": client("read"), "writer": client("write") },
        }),
    );
    folder.run("sweep s.json --seeds 0..47 --requests --out o", 0);

    let (requests, figures) = (folder.table("o/requests.csv"), folder.table("o/figures.csv"));
    for (figure, client) in [("reader.latency_p99_ns", "reader"), ("write_latency_p99_ns", "writer")] {
        let own = requests.iter().filter(|request| request["client"] == client);
        let mut latencies: Vec<u64> = own.map(|request| request["latency_ns"].parse().unwrap()).collect();
        latencies.sort_unstable();
        let expected = latencies[(latencies.len() * 99).div_ceil(100) - 1] as f64;

        let estimate: f64 = figures.iter().find(|row| row["figure"] == figure).unwrap()["mean"].parse().unwrap();
        assert!((estimate / expected - 1.0).abs() < 0.002, "{figure}: {estimate} against {expected}");
    }
}

#[test]
fn the_quantiles_of_staleness_and_of_notices_are_those_of_all_runs_together() {
    // Of fewer than 100 values, the p99 is the largest. That holds in each run, and for all runs together.
    let wait = json!({ "exponential": { "mean": "50ms" } });
    let client = |operations: Value| json!({ "calls": "api", "arrivals": { "constant": "5/s" }, "operations": operations, "keys": "single" });
    let steps = json!([{ "by_request": { "reads": [{ "call": "db" }], "writes": [{ "call": "inbox" }] } }]);
    let folder = folder(
        "pooled-services",
        &json!({
            "services": {
                "db": { "single": {} }, "inbox": { "queue": { "replies": "notified" } }, "api": { "handler": { "steps": steps } },
                "workers": { "handler": { "from": { "queue": "inbox" }, "steps": [{ "wait": "200ms" }, { "wait": wait }, { "call": "db" }] } },
            },
            "clients": { "reader": client(json!({ "read": 1 })), "writer": client(json!({ "write": 1 })) },
        }),
    );
    folder.run("sweep s.json --seeds 0..8 --out o", 0);

    let figures = folder.table("o/figures.csv");
    for figure in ["api.stale_by_p99_ns", "inbox.notified_p99"] {
        let of_runs = folder.column("o/results.csv", figure);
        let largest = of_runs.iter().map(|cell| cell.parse::<u64>().unwrap()).max().unwrap() as f64;
        let estimate: f64 = figures.iter().find(|row| row["figure"] == figure).unwrap()["mean"].parse().unwrap();
        assert!((estimate / largest - 1.0).abs() < 0.002, "{figure}: {estimate} against {largest}");
    }
}
