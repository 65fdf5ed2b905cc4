//! Studies: parameters, sweeps that grow, plans for schedulers, and loads from files.

use crate::support::{Folder, assert_says};

const STUDY: &str = r#"{
  "version": 1, "title": "A queue", "duration": "1s", "only_measures": true,
  "parameters": { "rate": "50/s", "cores": 1 },
  "variants": { "small": {}, "large": { "cores": 2 } },
  "network": { "latency": "0s" },
  "services": { "api": { "handler": { "steps": [{ "work": "10ms" }] }, "host": { "cores": "$cores" } } },
  "clients": { "users": { "calls": "api", "arrivals": { "constant": "$rate" }, "operations": { "read": 1 }, "timeout": "9s" } }
}"#;

fn study(test: &str) -> Folder {
    Folder::new(test).with("q.json", STUDY)
}

fn assert_same_files(folder: &Folder, one: &str, other: &str) {
    let files = |name: &str| folder.files(name).into_iter().filter(|file| file != "timing.json").collect::<Vec<_>>();
    assert_eq!(files(one), files(other));
    for file in files(one) {
        let [one, other] = [one, other].map(|name| format!("{name}/{file}"));
        match folder.path(&one).is_dir() {
            true => assert_same_files(folder, &one, &other),
            false => assert!(folder.bytes(&one) == folder.bytes(&other), "{one}"),
        }
    }
}

#[test]
fn a_scenario_that_only_measures_succeeds_and_an_empty_hypothesis_does_not() {
    let folder = study("only-measures");
    folder.check("run q.json", 0, "50 answers per second; latency: mean 10ms", "");
    folder.check("run q.json --set /only_measures=null", 3, "only_measures", "");
    folder.check("run q.json --set /hypothesis={\"always\":[\"linearizable\"]}", 2, "", "remove either");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn parameters_are_columns_of_numbers_and_axes_of_plots() {
    let folder = study("parameters");
    let said = folder.run("sweep q.json --vary rate=50/s..200/s:150/s --seeds 0..2 --out o --plot", 0).stdout;
    // One core serves 100 of 200 requests a second, so the latency of a request grows with its number.
    assert!(said.contains("no steady state: latency in the second half of a run is 2.9"), "{said}");
    let table = folder.read("o/figures.csv");
    assert!(table.starts_with("scenario,variant,rate_per_s,figure,"), "{table}");
    for (point, throughput) in [("small,50", 50), ("small,200", 100), ("large,200", 199)] {
        assert_says(&table, &[&format!("q.json,{point},throughput_per_second,2,0,{throughput},")]);
    }
    let plot = folder.read("o/plots/throughput.svg");
    assert!([">small<", ">large<", ">rate (1/s)<", ">200<"].iter().all(|text| plot.contains(text)), "{plot}");
    folder.check("plot o --figure api.busy", 0, "figure-api.busy-cdf.svg", "");
    folder.check("plot o --figure api.bussy", 2, "", "did you mean api.busy?");
    folder.check("run q.json --set rtae=1/s", 2, "", "no parameter is named \"rtae\"");
    folder.check("sweep q.json --vary cores=1,4", 2, "", "the variant \"large\" sets \"cores\" too");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_comparison_takes_a_grid_and_writes_tables() {
    let folder = study("compare-grid");
    folder.check(
        "compare q.json --set-b variant=large --vary rate=50/s,200/s --seeds 0..2 --out c",
        0,
        "== rate = \"200/s\"",
        "",
    );
    let table = folder.read("c/compare.csv");
    assert!(table.starts_with("rate_per_s,figure,pairs,mean_a,mean_b,difference,"), "{table}");
    assert!(
        table.contains("\n200,throughput_per_second,2,100,199,99,") && !table.contains("\n50,throughput"),
        "{table}"
    );
    assert_eq!(folder.read("c/compare-runs.csv").lines().count(), 1 + 2 * 2 * 2);
    folder.check("compare q.json --set-b variant=large --seeds 0..2 --out c", 2, "", "already holds a comparison");
    folder.check(
        "compare q.json --set-b rate=9/s --vary rate=5/s,6/s --seeds 0..2",
        2,
        "",
        "another option sets this value",
    );
    let grid =
        "compare q.json --set-b variant=large --set /sweep={\"grid\":{\"rate\":[\"200/s\"]}} --grid --seeds 0..2";
    assert_eq!(folder.document(grid, 0)["points"].as_array().map(Vec::len), Some(1));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_sweep_that_grows_has_the_bytes_of_one_sweep() {
    let folder = study("growth");
    let sweep = |rates: &str, seeds: &str, more: &str| {
        format!("sweep q.json --vary rate={rates} --seeds {seeds} --recheck 2 {more}")
    };
    folder.run(&sweep("20/s", "2..4", "--out grown"), 0);
    folder.run(&sweep("10/s,20/s", "0..5", "--out grown --resume"), 0);
    folder.run(&sweep("10/s,20/s", "0..5", "--out whole"), 0);
    assert_same_files(&folder, "grown", "whole");
    folder.check(&sweep("10/s,20/s", "0..6", "--out grown --plan --shards 1"), 0, "4 runs are planned", "");
    folder.check(&sweep("10/s", "0..5", "--out whole --resume"), 2, "", "can only gain seeds and values");
    folder.check(
        &sweep("10/s,20/s", "0..9", "--out whole --resume --set /duration=\"2s\""),
        2,
        "",
        "a different sweep",
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_shards_of_a_plan_need_no_other_file() {
    let folder = study("plan");
    folder.run("sweep q.json --seeds 0..5 --out local", 0);
    folder.check("sweep q.json --seeds 0..5 --out planned --plan --shards 4", 0, "partita shard planned I", "");
    folder.check(
        "sweep q.json --seeds 0..6 --out planned --plan",
        2,
        "",
        "an unfinished plan that differs in the seeds",
    );
    folder.write("q.json", "");
    folder.check("shard planned 2", 0, "shard 2 of 4 is finished: 3 runs", "");
    folder.check("shard planned 5", 2, "", "has the shards 1 to 4");
    folder.check("collect planned", 2, "", "shards of 4: 1,3-4");
    for shard in 1..=4 {
        folder.run(&format!("shard planned {shard}"), 0);
    }
    folder.run("collect planned", 0);
    assert_same_files(&folder, "planned", "local");
}

#[test]
fn collect_names_the_missing_shards() {
    let folder = study("missing-shards");
    folder.run("sweep q.json --seeds 0..4 --shard 2/3 --out two", 0);
    folder.check("collect two --out all", 2, "", "shards of 3: 1,3");
}

#[test]
fn a_rate_follows_a_file_and_a_surge_multiplies_it() {
    let folder = study("schedule");
    folder.write("load.csv", "time;rate\r\n0;10\r\n0,5;100\r\n");
    let run =
        "run q.json --set /clients/users/arrivals={\"schedule\":{\"file\":\"load.csv\",\"spacing\":\"constant\"}}";
    let operations =
        |more: &str| folder.document(&format!("{run} {more}"), 0)["figures"][0]["value"]["count"].clone();
    assert_eq!(operations("--out o"), 55);
    let surge = r#"--set /faults=[{"surge":{"where":["users"],"at":"0.5s","for":"0.5s","factor":3}}]"#;
    assert_eq!(operations(surge), 155);
    folder.write("load.csv", "0,ten\n");
    folder.check(run, 2, "", "load.csv, line 1");
    // The resolved scenario has the rates.
    folder.run("run o", 0);
}

#[test]
fn patience_is_drawn_for_each_operation() {
    let folder = study("patience");
    let patience = r#"--set /clients/users/patience={"uniform":{"low":"0s","high":"40ms"}} --set /duration="20s""#;
    let document = folder.document(&format!("run q.json {patience}"), 0);
    let figures = document["figures"].as_array().unwrap();
    let availability =
        figures.iter().find(|figure| figure["name"] == "availability").unwrap()["value"]["ratio"].as_f64();
    // A quarter of 1,000 users wait for less than 10 ms; the standard error is 0.014.
    assert!((availability.unwrap() - 0.75).abs() < 0.05, "{availability:?}");
}

#[test]
fn a_comma_within_a_number_is_no_separator_of_values() {
    let folder = study("commas");
    for (list, says) in
        [("1,000/s", "1,000/s would be two"), ("5/s,0,05/s", "0,05/s would be two"), ("5/s,", "empty value")]
    {
        folder.check(&format!("sweep q.json --seeds 0..1 --vary rate={list}"), 2, "", says);
    }
    folder.run("sweep q.json --seeds 0..1 --set variant=small --vary rate=5/s,0.5/s,100/s", 0);
}

#[test]
fn an_absurd_series_is_refused() {
    let folder = study("series-limit");
    let sweep = "sweep q.json --set variant=small --set rate=1/h";
    // 12 days have 1,036,800 seconds, so a million buckets need a little more than a second each.
    let says = "--series 1ms gives 1036800000 buckets for a run of";
    let printed =
        folder.check(&format!("{sweep} --set /duration=\"12d\" --seeds 0..1 --series 1ms --out o"), 2, "", says);
    assert!(printed.stderr.contains("at least 2s"), "{}", printed.stderr);
    folder.check(
        &format!("{sweep} --seeds 0..1000000 --series 1ms --out o"),
        2,
        "",
        "1000000000 buckets for 1000000 runs",
    );
    assert!(!folder.path("o").exists());
    // The page chooses its buckets by the first point, which would give the second one 52 million.
    folder.run(&format!("{sweep} --seeds 0..1 --vary /duration=[\"1s\",\"12d\"] --report page.html --out o"), 0);
    assert!(folder.read("o/series.csv").lines().count() < 100);
}
