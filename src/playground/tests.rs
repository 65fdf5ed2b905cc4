//! What the page asks and gets, without a browser.

use serde_json::{Value, json};

use super::answer;

/// A reply, and what was told before it.
fn ask(request: &Value) -> (Value, Vec<Value>) {
    let mut told = Vec::new();
    let reply = answer(&request.to_string(), &mut |progress| told.push(serde_json::from_str(progress).unwrap()));
    (serde_json::from_str(&reply).unwrap(), told)
}

/// A small register that a missing sync makes wrong, with `"seed": 42`.
const UNSYNCED: &str = "first/unsynced";

#[test]
fn a_run_is_that_of_the_command_line() {
    let (reply, _) = ask(&json!({ "run": { "sides": [{ "name": UNSYNCED }] } }));
    let side = &reply["sides"][0];
    assert_eq!((&side["verdict"], &side["digest"]), (&json!("refuted"), &json!("a28ca429c733b1b0")));
    assert_eq!(reply["page"]["runs"][0]["digest"], side["digest"]);
}

#[test]
fn changes_are_made_in_the_text() {
    let crash = json!({ "crash": { "where": ["store-0"], "at": "1s", "for": "1s" } });
    let changes = json!([
        { "at": "/services/store/single/without", "value": [] },
        { "at": "/faults" },
        { "at": "/faults/-", "value": crash },
    ]);
    let (reply, _) = ask(&json!({ "run": { "sides": [{ "name": UNSYNCED, "seed": "7", "changes": changes }] } }));
    let text = reply["sides"][0]["text"].as_str().expect("there is a text");
    let file: Value = serde_json::from_str(text).unwrap();
    assert_eq!(file["faults"], json!([crash]));
    let line = r#""faults": [{ "crash": { "where": ["store-0"], "at": "1s", "for": "1s" } }]"#;
    assert!(text.contains(&format!("\n  {line}")), "it is written as by hand: {text}");
    assert_eq!(file["services"]["store"]["single"]["without"], json!([]));
    assert_eq!(reply["page"]["runs"][0]["seed"], 7);
    // The text alone gives the same run.
    let (again, _) = ask(&json!({ "run": { "sides": [{ "name": "mine", "text": text, "seed": "7" }] } }));
    assert_eq!(again["sides"][0]["digest"], reply["sides"][0]["digest"]);
}

#[test]
fn problems_have_the_places_of_javascript() {
    let text = "{ \"version\": 1, \"title\": \"\u{1f600}\u{e9}\", \"duratoin\": \"1s\" }";
    let (reply, _) = ask(&json!({ "read": { "name": "mine", "text": text } }));
    let found = reply["problems"].as_array().expect("there are problems");
    let misspelt = found.iter().find(|problem| problem["label"] == "did you mean \"duration\"?").expect("it is one");
    let units: Vec<u16> = text.encode_utf16().collect();
    let place = |name: &str| misspelt[name].as_u64().expect("a place") as usize;
    assert_eq!(String::from_utf16(&units[place("from")..place("to")]).unwrap(), "\"duratoin\"");
}

#[test]
fn a_sweep_tells_each_run_and_stops_at_a_failure_if_asked() {
    let sweep = |to_failure: bool| {
        let of = json!({ "name": UNSYNCED });
        ask(&json!({ "sweep": { "of": of, "first": "42", "count": 3, "to_failure": to_failure } }))
    };
    let (all, told) = sweep(false);
    assert_eq!((&all["runs"], told.len()), (&json!(3), 3));
    let first = ["seed", "verdict", "digest"].map(|field| &told[0][field]);
    assert_eq!(first, [&json!("42"), &json!("refuted"), &json!("a28ca429c733b1b0")]);
    let lost =
        json!({ "name": "lost_writes", "kind": "lost_writes", "phase": "always", "verdict": { "name": "refuted" } });
    assert!(told[0]["checks"].as_array().is_some_and(|checks| checks.contains(&lost)), "{}", told[0]);
    let (found, told) = sweep(true);
    assert_eq!((told.len(), &found["failures"][0]["seed"]), (1, &json!("42")));
    let failure = &found["failures"][0]["failure"];
    assert_eq!((&failure["class"], &failure["kind"]), (&json!("safety"), &json!("linearizable")));
    assert!(!super::is_simulating(), "a panic after the run is a defect, and refutes nothing");
}

#[test]
fn a_failure_is_shrunk_to_a_text_that_fails_alike() {
    let (reply, told) = ask(&json!({ "shrink": { "of": { "name": UNSYNCED }, "budget": 60 } }));
    assert!(!told.is_empty());
    let small = json!({ "name": "small", "text": reply["text"], "seed": reply["seed"] });
    let (again, _) = ask(&json!({ "run": { "sides": [small] } }));
    assert_eq!(again["sides"][0]["verdict"], "refuted");
    let (holds, _) = ask(&json!({ "shrink": { "of": { "name": "first/one-node" }, "budget": 60 } }));
    assert!(holds["refused"].as_str().is_some_and(|says| says.contains("does not fail")), "{holds}");
}

#[test]
fn what_is_no_request_is_said() {
    let check = |request: Value| assert!(ask(&request).0["misused"].is_string(), "{request}");
    check(json!({ "fly": {} }));
    check(json!({ "sweep": { "of": { "name": UNSYNCED }, "first": 42, "count": 3 } }));
    check(json!({ "run": { "sides": [{ "name": UNSYNCED, "seed": "-1" }] } }));
}

#[test]
fn a_control_goes_with_its_place() {
    let text = json!({
        "version": 1,
        "title": "Two controls",
        "duration": "1s",
        "services": { "store": { "single": {} } },
        "clients": { "shoppers": { "calls": "store", "arrivals": { "poisson": "50/s" }, "operations": { "read": 1 } } },
        "faults": [{ "crash": { "where": ["store-0"], "at": "500ms", "for": "100ms" } }],
        "controls": {
            "Length": { "at": "/faults/0/crash/for", "values": ["100ms", "200ms"] },
            "Load": { "at": "/clients/shoppers/arrivals/poisson", "from": "10/s", "to": "100/s" }
        },
    });
    let titles = |reply: &Value| -> Vec<String> {
        let controls = reply["controls"].as_array().unwrap_or_else(|| panic!("{reply}"));
        controls.iter().map(|control| control["name"].as_str().unwrap_or_default().to_owned()).collect()
    };
    let read = |text: String, changes: Value| {
        ask(&json!({ "read": { "name": "mine", "text": text, "changes": changes } })).0
    };
    assert_eq!(titles(&read(text.to_string(), json!([]))), ["Length", "Load"]);
    let changed = read(text.to_string(), json!([{ "at": "/faults/0" }]));
    assert_eq!(titles(&changed), ["Load"]);
    // The text is right as a file, too.
    let text = changed["text"].as_str().unwrap_or_default().to_owned();
    assert_eq!(titles(&read(text, json!([]))), ["Load"]);
}

#[test]
fn the_catalogue_has_the_operations_of_each_store() {
    let (reply, _) = ask(&json!({ "catalogue": {} }));
    assert_eq!(reply["answers"]["quorum"], json!(["read", "write"]));
    assert_eq!(reply["answers"]["raft"], json!(["read", "write", "compare_and_set", "append", "insert"]));
    assert_eq!(reply["answers"]["transactional"], json!(["read", "write", "append", "transaction"]));
}

#[test]
fn a_remedy_can_be_applied_and_a_trial_that_panicked_is_passed_over() {
    let of = json!({ "name": "raft/duplicate-append" });
    let (reply, told) = ask(&json!({ "why": { "of": of } }));
    let edit = &reply["search"]["remedies"][0]["edits"][0];
    let changes = json!([{ "at": edit["pointer"], "value": edit["value"] }]);
    let (applied, _) = ask(&json!({ "run": { "sides": [{ "name": of["name"], "changes": changes }] } }));
    assert_eq!(applied["sides"][0]["verdict"], "holds");
    // The trial before the remedy is first listed confirms it.
    let listed = told.iter().position(|it| it["search"]["remedies"][0]["confirmed"] == true).expect("a remedy");
    let (reply, _) = ask(&json!({ "why": { "of": of, "panicked": [listed - 1] } }));
    let remedies = reply["search"]["remedies"].as_array().expect("the search ends");
    assert!(remedies.iter().all(|remedy| remedy["edits"][0] != *edit));
}

#[test]
fn a_hunt_answers_with_a_scenario_that_fails() {
    let of = json!({ "name": UNSYNCED, "changes": [{ "at": "/faults" }, { "at": "/services/store/single/sync", "value": "always" }, { "at": "/duration", "value": "2s" }] });
    let (found, _) = ask(&json!({ "hunt": { "of": of, "count": 64 } }));
    let (reply, _) =
        ask(&json!({ "run": { "sides": [{ "name": "found", "text": found["text"], "seed": found["seed"] }] } }));
    assert_eq!(reply["sides"][0]["verdict"], "refuted", "{found}");
}

#[test]
fn a_hunt_says_that_a_design_fails_without_faults() {
    let without_faults = |limit: &str| {
        // An answer takes the 20ms of the step, and 2ms on the network.
        let design = json!({
            "version": 1, "title": "Slow", "duration": "1s",
            "services": { "api": { "handler": { "steps": [{ "wait": "20ms" }] } } },
            "clients": { "app": { "calls": "api", "arrivals": { "constant": "50/s" }, "operations": { "read": 1 } } },
            "hypothesis": { "always": [{ "latency": { "quantile": "50%", "at_most": limit } }] },
        });
        let of = json!({ "name": "slow", "text": design.to_string() });
        ask(&json!({ "hunt": { "of": of, "count": 1 } })).0["without_faults"].take()
    };
    assert!(without_faults("10ms").as_str().is_some_and(|words| words.contains("latency")));
    assert_eq!(without_faults("30ms"), Value::Null);
}
