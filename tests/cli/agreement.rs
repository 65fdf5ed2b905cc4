//! A run says the same of itself wherever it does: as text, in its document, in tables, in a sweep of it and on its page.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::support::{Folder, SMALL};

/// Returns the small scenario with a warm-up, in which a crash keeps some requests from being answered.
fn with_warm_up() -> String {
    let mut file: Value = serde_json::from_str(SMALL).expect("JSON");
    file["seed"] = json!(4);
    file["warm_up"] = json!("500ms");
    file["duration"] = json!("3s");
    file["network"] = json!({ "latency": { "exponential": { "mean": "3ms" } }, "loss": "3%" });
    file["clients"]["shoppers"]["arrivals"] = json!({ "poisson": "200/s" });
    file["clients"]["shoppers"]["timeout"] = json!("60ms");
    file["faults"] = json!([{ "crash": { "where": ["store-0", "store-1"], "at": "200ms", "for": "500ms" } }]);
    file.to_string()
}

/// The percentage behind some words of a text.
fn percentage(text: &str, words: &str) -> f64 {
    let (_, rest) = text.split_once(words).unwrap_or_else(|| panic!("no {words:?} in:\n{text}"));
    rest.trim_start().split('%').next().and_then(|number| number.parse().ok()).expect("a percentage")
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_run_says_one_number_everywhere() {
    let folder = Folder::new("agreement").with("warm.json", with_warm_up());
    let story = folder.run("run warm.json --details --out run --report page.html", 0).stdout;
    let sweep = "sweep warm.json --seeds 4..5 --series 250ms --requests --out sweep";
    let summary = folder.run(sweep, 0).stdout;
    let document = folder.document("run warm.json", 0);
    assert_eq!(folder.read("run/results.csv"), folder.read("sweep/results.csv"));

    let results = &folder.table("run/results.csv")[0];
    let operations: u64 = results["operations"].parse().expect("a number");
    let count = |name: &str| document["operations"][name].as_u64().expect("a number");
    assert!(count("warm_up") > 50);
    assert_eq!(count("invoked") - count("warm_up"), operations);
    assert!(story.contains(&format!("clients   {} operations in 3s", count("invoked"))), "{story}");
    assert!(story.contains(&format!("{} operations in the warm-up of 500ms", count("warm_up"))), "{story}");

    let (requests, series) = (folder.table("sweep/requests.csv"), folder.table("sweep/series.csv"));
    let measured = |rows: &[BTreeMap<String, String>], column: &str| -> Vec<String> {
        let rows = rows.iter().filter(|row| row["warm_up"] == "false");
        rows.map(|row| row[column].clone()).collect()
    };
    assert_eq!(requests.len() as u64, count("invoked"));
    let outcomes = measured(&requests, "outcome");
    assert_eq!(outcomes.len() as u64, operations);
    let ok = outcomes.iter().filter(|outcome| *outcome == "ok").count();
    assert_eq!(results["ok"], ok.to_string());
    let invoked = measured(&series, "invoked").into_iter().map(|count| count.parse::<u64>().expect("a number"));
    assert_eq!(invoked.sum::<u64>(), operations);

    let availability: f64 = results["availability"].parse().expect("a share");
    assert!((0.5..0.999).contains(&availability), "{availability}");
    assert_eq!(document["availability"].as_f64(), Some(availability));
    assert!((availability - ok as f64 / operations as f64).abs() < 1e-8);
    let said = percentage(&story, "availability ");
    assert!((0.0..0.001).contains(&(availability * 1e2 - said)), "{said}");
    assert_eq!(percentage(&summary, "availability "), said);
    assert!(folder.read("page.html").contains(&format!("\"label\":\"availability\",\"text\":\"{said}%\"")));
    assert_eq!(document["latency_ns"]["p50"].to_string(), results["latency_p50_ns"]);
    assert!(measured(&requests, "latency_ns").iter().any(|latency| *latency == results["latency_p50_ns"]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_histogram_has_a_tag_where_there_are_several() {
    let folder = Folder::new("histogram-tags").with("warm.json", with_warm_up());
    folder.run("sweep warm.json --seeds 0..2 --out one", 0);
    folder.run("sweep warm.json --seeds 0..2 --vary /network/loss=[0,0.01] --out two", 0);
    let tags = |name: &str| {
        let log = folder.read(name);
        let lines = log.lines().filter(|line| !line.starts_with('#'));
        lines.map(|line| line.split(',').next().unwrap_or_default().to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(tags("one/latencies.hlog"), ["0.000"]);
    assert_eq!(tags("two/latencies.hlog"), ["Tag=point-0", "Tag=point-1"]);
}

#[test]
fn rows_that_were_kept_without_a_warm_up_say_nothing_of_it() {
    let folder = Folder::new("older-rows").with("warm.json", with_warm_up());
    folder.run("sweep warm.json --seeds 0..2 --requests --out new", 0);
    let text = folder.read("new/rows.jsonl");
    let without = text.lines().map(|line| {
        let mut row: Value = serde_json::from_str(line).expect("JSON");
        row.as_object_mut().expect("an object").remove("warm_up_ns");
        row.to_string() + "\n"
    });
    folder.write("old/rows.jsonl", without.collect::<String>());
    std::fs::copy(folder.path("new/scenario.json"), folder.path("old/scenario.json")).expect("the scenario");
    folder.run("collect old --out whole", 0);
    assert!(folder.column("whole/requests.csv", "warm_up").iter().all(String::is_empty));
}
