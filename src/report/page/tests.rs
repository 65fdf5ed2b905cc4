use std::collections::BTreeSet;

use serde_json::json;

use super::*;
use partita_check::finding::{Finding, Text};
use partita_check::{Class, Phase};
use partita_scenario::{Document, Registry, RunOptions, Scenario};

/// The page of a small scenario of which some texts are changed.
fn page_of(title: &str, note: &str) -> String {
    let scenario = json!({
        "version": 1, "title": title, "story": note, "duration": "2s",
        "services": { "store": { "majority_register": { "replicas": 3 } } },
        "clients": { "shoppers": {
            "calls": "store", "arrivals": { "poisson": "20/s" }, "operations": { "read": 0.5, "write": 0.5 },
        } },
        "faults": [{ "id": "split", "partition": { "groups": [["store-0"], "rest"], "at": "500ms", "for": "1s" } }],
        "hypothesis": { "always": ["linearizable"] },
    });
    let document = Document::parse("test", scenario.to_string().as_bytes()).expect("a scenario");
    let scenario = Scenario::read(&document, &Registry::standard()).unwrap_or_else(|problems| panic!("{problems:?}"));
    let run = scenario.run(RunOptions { seed: 3, keep_trace: true }).expect("a run");
    page(&[Side { name: "test", scenario: &scenario, run: &run }])
}

fn data(page: &str) -> Value {
    let (_, after) = page.split_once("<script type=\"application/json\" id=\"document\">").expect("the document");
    let (json, _) = after.split_once("</script>").expect("its end");
    serde_json::from_str(json).expect("JSON")
}

#[test]
fn the_document_tells_the_run() {
    let data = data(&page_of("A title", ""));
    let run = &data["runs"][0];
    let columns = |of: &Value| -> BTreeSet<usize> {
        of.as_object()
            .into_iter()
            .flatten()
            .filter_map(|(name, column)| {
                (!["dropped_calls", "by_design", "degraded", "stale", "lost"].contains(&name.as_str()))
                    .then(|| column.as_array().map(Vec::len))?
            })
            .collect()
    };
    assert_eq!(columns(&run["events"]).len(), 1, "columns of one length");
    assert_eq!(columns(&run["operations"]).len(), 1, "columns of one length");
    assert_eq!(run["events"]["t"].as_array().map(Vec::len), run["events"]["total"].as_u64().map(|n| n as usize));
    assert_eq!(
        run["nodes"][0],
        json!({ "name": "store-0", "zone": null, "service": "store", "shard": null, "calls": null })
    );
    assert_eq!(
        run["nodes"][3],
        json!({ "name": "shoppers", "zone": null, "service": null, "shard": null, "calls": "store" })
    );
    let fault = &run["faults"][0];
    assert_eq!((&fault["start"], &fault["end"]), (&json!(500_000_000), &json!(1_500_000_000)));
    assert_eq!(fault["settings"]["groups"], json!([["store-0"], ["store-1", "store-2"]]));
}

#[test]
fn every_call_of_an_operation_is_in_the_trace() {
    let data = data(&page_of("A title", ""));
    let (events, operations) = (&data["runs"][0]["events"], &data["runs"][0]["operations"]);
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let tags = list(&events["tag"]);
    let asked = tags.iter().zip(list(&events["number"])).filter(|(tag, _)| **tag == json!(3)).map(|(_, call)| call);
    let dropped = list(&events["dropped_calls"]).into_iter().map(|pair| pair[1].clone());
    let seen: BTreeSet<u64> = asked.chain(dropped).filter_map(|call| call.as_u64()).collect();
    let calls: Vec<u64> =
        list(&operations["calls"]).iter().flat_map(&list).filter_map(|call| call.as_u64()).collect();
    assert!(calls.len() > 20 && calls.iter().all(|call| seen.contains(call)), "{calls:?} {seen:?}");
}

#[test]
fn nothing_that_an_author_writes_is_markup() {
    let evil = "</script><script>alert(1)</script><!-- \u{2028} {{script}} & \"";
    let page = page_of(evil, evil);
    assert_eq!(page.matches("<script").count(), 2);
    assert_eq!(page.matches("</script>").count(), 2);
    let (head, body) = page.split_once("</head>").expect("a head");
    assert!(!body.contains("alert(1)</script>") && !body.contains('\u{2028}') && !page.contains("<!-- "));
    assert!(head.contains("<title>&lt;/script&gt;"));
    assert_eq!(data(&page)["runs"][0]["title"], json!(evil));
}

#[test]
fn modules_share_no_name() {
    let script = script(MODULES);
    let mut names = BTreeSet::new();
    for line in script.lines() {
        let line = line.strip_prefix("async ").unwrap_or(line);
        let declared = ["function ", "const ", "let ", "class "].into_iter().find_map(|word| line.strip_prefix(word));
        let Some(declared) = declared else { continue };
        let name: String = declared.chars().take_while(|c| c.is_alphanumeric() || "_$".contains(*c)).collect();
        assert!(names.insert(name.clone()), "{name} is declared twice");
    }
    assert!(names.len() > 10, "{names:?}");
    assert!(!script.contains("\nimport ") && !script.contains("\nexport "), "an import or export is left");
}

/// Runs a scenario, and returns its part of the page's document and the run.
fn document_of(text: &[u8]) -> (Value, partita_scenario::Run) {
    let scenario = Scenario::parse("test", text, &Registry::standard()).expect("a scenario");
    let run = scenario.run(RunOptions { seed: scenario.seed, keep_trace: true }).expect("a run");
    (page_document(&[Side { name: "test", scenario: &scenario, run: &run }])["runs"][0].take(), run)
}

/// Two stores have the same keys, and only one of them is written to.
#[test]
fn a_write_to_another_store_makes_no_read_stale() {
    let client =
        |store, operations| json!({ "calls": store, "arrivals": { "constant": "50/s" }, "operations": operations });
    let file = json!({
        "version": 1, "title": "Two stores", "duration": "1s", "network": { "latency": "1ms" },
        "services": { "kept": { "single": {} }, "lagging": { "primary_replica": { "replicas": 2, "apply": "100ms" } } },
        "clients": {
            "reader": client("kept", json!({ "read": 1 })),
            "writer": client("lagging", json!({ "write": 1 })),
            "late": { "calls": "lagging", "reads": "replicas", "arrivals": { "constant": "10/s" }, "operations": { "read": 1 } },
        },
    });
    let (data, run) = document_of(file.to_string().as_bytes());
    let stale = data["operations"]["stale"].as_array().expect("stale reads");
    let client_of = |read: &Value| &data["operations"]["client"][read.as_u64().expect("a place") as usize];
    assert!(!stale.is_empty() && stale.iter().all(|read| client_of(read) == 2), "{stale:?}");
    assert_eq!(stale.len() as u64, wrong::total(&run, "stale_reads"));
}

/// Figure 8 of the Raft paper: an entry that a majority holds is overwritten.
#[test]
fn the_steps_show_what_the_replicas_hold() {
    let (data, _) = document_of(include_bytes!("../../../scenarios/raft/figure-8.json"));
    let steps = data["moments"].as_array().expect("steps");
    let holding = |entry: &str| {
        let holds = |replica: &&Value| replica[1]["log"].as_str().is_some_and(|log| log.contains(entry));
        let count = |step: &Value| step["replicas"].as_array().expect("replicas").iter().filter(holds).count();
        steps.iter().map(count).collect::<Vec<_>>()
    };
    let written = holding("2 (1): write k1 = 1");
    assert!(written.iter().any(|&count| count >= 3), "a majority holds it: {written:?}");
    assert_eq!(written.last(), Some(&0), "and none in the end: {written:?}");
    assert_eq!(holding("2 (2): no-op").last(), Some(&5));
}

/// Two replicas of an api, then five shards of three replicas: four shards fill the table.
#[test]
fn the_steps_show_whole_shards_before_the_services_in_front() {
    let file = json!({
        "version": 1, "title": "Shards", "duration": "1s",
        "services": {
            "api": { "handler": { "replicas": 2, "steps": [{ "call": "db" }] } },
            "db": { "primary_replica": { "replicas": 3 }, "shards": { "count": 5 } },
        },
        "clients": { "users": { "calls": "api", "arrivals": { "constant": "10/s" }, "operations": { "write": 1 } } },
    });
    let scenario = Scenario::parse("test", file.to_string().as_bytes(), &Registry::standard()).expect("a scenario");
    let run = scenario.run(RunOptions { seed: 1, keep_trace: true }).expect("a run");
    let data = data(&page(&[Side { name: "test", scenario: &scenario, run: &run }]));
    let list = |of: &Value| of.as_array().expect("a list").clone();
    let shards: Vec<_> = list(&data["runs"][0]["nodes"]).iter().map(|node| node["shard"].as_u64()).collect();
    let expected: Vec<_> =
        [None; 2].into_iter().chain((0..15).map(|replica| Some(replica / 3))).chain([None]).collect();
    assert_eq!(shards, expected);
    let rows = list(&list(&data["runs"][0]["moments"]).last().expect("a step")["replicas"]);
    assert_eq!(rows.iter().map(|row| row[0].clone()).collect::<Value>(), json!((2..14).collect::<Vec<_>>()));
    assert!(rows.iter().all(|row| row[1]["log end"].is_string()), "{rows:?}");
}

/// Returns the page's form of the only check of a scenario, after `edit` has changed the run.
fn only_check(scenario: &Value, edit: impl FnOnce(&mut partita_scenario::Run)) -> Value {
    let scenario = Scenario::parse("test", scenario.to_string().as_bytes(), &Registry::standard())
        .unwrap_or_else(|problems| panic!("{problems}"));
    let mut run = scenario.run(RunOptions { seed: 1, keep_trace: true }).expect("a run");
    edit(&mut run);
    page_document(&[Side { name: "test", scenario: &scenario, run: &run }])["runs"][0]["checks"][0].take()
}

/// Every request takes 2 ms on the network and 300 ms in the service.
fn slow_service() -> Value {
    json!({
        "version": 1, "title": "Slow", "duration": "1s", "network": { "latency": "1ms" },
        "services": { "api": { "handler": { "steps": [{ "wait": "300ms" }] } } },
        "clients": { "users": { "calls": "api", "arrivals": { "constant": "200/s" }, "operations": { "read": 1 }, "guards": [] } },
        "hypothesis": { "always": [{ "latency": { "quantile": 0.9, "at_most": "50ms" } }] },
    })
}

#[test]
fn a_check_has_its_measurement_and_its_limit_as_values() {
    let check = only_check(&slow_service(), |_| ());
    assert_eq!((&check["kind"], &check["percentile"]), (&json!("latency"), &json!(90.0)));
    assert_eq!(check["measured"], json!({ "number": 302.0, "unit": "ms" }));
    assert_eq!(check["limit"], json!({ "number": 50.0, "unit": "ms" }));
}

#[test]
fn a_finding_that_has_only_prose_is_shown_from_its_strings() {
    let in_prose = |kind: &str, subject: Option<&str>, observed: &str| {
        let finding = Finding::refuted(Class::Latency, Text::prose(observed), Text::prose("One. Two."));
        let mut finding = finding.of_check(kind, Phase::Always, "90% within 50ms");
        finding.subject.name = subject.map(str::to_owned);
        only_check(&slow_service(), |run| run.checks[0] = finding.into())
    };

    let check = in_prose("mine", Some("api"), "3 bad orders");
    assert_eq!((&check["kind"], &check["subject"]), (&json!("mine"), &json!("api")));
    assert_eq!((&check["count"], &check["noun"]), (&json!(3), &json!("bad orders")));
    assert_eq!((&check["observed"], &check["cause"]), (&json!("3 bad orders"), &json!(["One.", "Two."])));
    let check = in_prose("latency", None, "90% within 1.5s");
    assert_eq!(check["measured"], json!({ "number": 1.5, "unit": "s" }));
}

#[test]
fn the_main_cause_leaves_out_a_lesser_one() {
    // The store refuses connections for twice as long as it is cut off.
    let scenario = json!({
        "version": 1, "title": "Two causes", "duration": "4s",
        "services": { "store": { "single": {} } },
        "clients": { "users": { "calls": "store", "arrivals": { "constant": "20/s" }, "operations": { "read": 1 }, "timeout": "50ms" } },
        "faults": [
            { "id": "first", "crash": { "where": ["store-0"], "at": "500ms", "for": "1s" } },
            { "id": "second", "partition": { "groups": [["store-0"], ["users"]], "at": "3s", "for": "500ms" } },
        ],
        "hypothesis": { "always": [{ "availability": { "at_least": 0.99 } }] },
    });
    let check = only_check(&scenario, |_| ());
    let faults_in =
        |field: &str| ["first", "second"].map(|id| check[field].to_string().contains(&format!("\\\"{id}\\\"")));
    assert_eq!((faults_in("cause"), faults_in("mainCause")), ([true, true], [true, false]), "{check}");
}

#[test]
fn a_value_is_unsynced_until_the_disk_has_synced_it() {
    let scenario = json!({
        "version": 1, "title": "One write", "duration": "2s", "network": { "latency": "1ms" },
        "services": { "store": {
            "single": { "without": ["sync_before_ack"] }, "host": { "disk": { "write": "2ms", "sync": "100ms" } },
        } },
        "clients": { "writer": {
            "calls": "store", "operations": { "script": [{ "number": 0, "at": "1s", "write": { "key": 3, "value": 7 } }] },
        } },
        "hypothesis": { "always": ["linearizable"] },
    });
    let (document, _) = document_of(scenario.to_string().as_bytes());
    let values = &document["values"];
    assert_eq!((&values["name"], &values["until"]), (&json!("k3"), &Value::Null));
    let changes = values["replicas"][0][1].as_array().expect("the changes of the only replica");
    let [.., empty, written, synced] = changes.as_slice() else { panic!("{changes:?}") };
    // The request takes 1 ms, the write 2 ms, and the sync 100 ms.
    assert_eq!((&written[0], &written[2]), (&json!(1_003_000_000), &json!(true)));
    assert_eq!(synced, &json!([1_103_000_000, written[1], false]));
    assert_ne!(empty[1], written[1]);
}

#[test]
fn a_sum_is_not_printed_as_the_value_of_a_client() {
    let script = json!([
        { "number": 0, "at": "100ms", "add": { "key": 0, "delta": 1_000_000_000_000_i64 } },
        { "number": 1, "at": "200ms", "add": { "key": 0, "delta": 6 } },
        { "number": 2, "at": "300ms", "read": { "key": 0 } },
    ]);
    let scenario = json!({
        "version": 1, "title": "A large sum", "duration": "1s", "services": { "store": { "single": {} } },
        "clients": { "ann": { "calls": "store", "operations": { "script": script } } },
        "hypothesis": { "always": [{ "counter_bounds": { "at_most": 10 } }] },
    });

    let document = document_of(scenario.to_string().as_bytes()).0.to_string();
    assert!(document.contains("reads 1000000000006") && !document.contains("B6"), "{document}");
}

#[test]
fn the_drawing_of_two_holders_says_that_the_first_had_not_released() {
    let acquires = |at: &str| json!({ "calls": "locks", "operations": { "script": [{ "number": 0, "at": at, "acquire": { "key": 0 } }] } });
    let scenario = json!({
        "version": 1, "title": "A lease runs out", "duration": "4s", "services": { "locks": { "lock": { "lease": "500ms" } } },
        "clients": { "ann": acquires("1s"), "bob": acquires("2s") },
        "hypothesis": { "always": ["mutual_exclusion"] },
    });

    let document = document_of(scenario.to_string().as_bytes()).0.to_string();
    assert!(document.contains("The lock of ann-0 had not been released when bob-0 got it too."), "{document}");
}
