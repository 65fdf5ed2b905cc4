//! The schema of scenario files: committed, not stale, and of one mind with the reader.

#[path = "../../src/scenario/reader/input/tests/validator.rs"]
mod validator;

use std::sync::LazyLock;

use partita::scenario::input::count;
use partita_scenario::{Document, Registry, Scenario, reference_page};
use partita_store::Single;
use serde_json::{Value, json};

use crate::support::{self, files_with_extension, json_of, root, text_of};

fn schema() -> &'static Value {
    static SCHEMA: LazyLock<Value> = LazyLock::new(|| Scenario::schema(&Registry::standard()));
    &SCHEMA
}

/// Reader and schema must both accept a scenario.
fn accept(name: &str, text: &str) {
    let document = Document::parse(name, text.as_bytes()).unwrap_or_else(|problems| panic!("{problems}"));
    support::read_document(&document);
    assert_eq!(validator::violation(schema(), &document.tree().to_value()), None, "{name}");
}

#[test]
fn the_reference_has_the_kinds_of_the_program() {
    let registry = Registry::new().with("vault", "Keeps secrets.", 1..=1, |fields| {
        let doors = fields.optional("doors", "The number of doors.", count(1..=9_u32), 2);
        doors.map(|_| Single::default())
    });
    let page = reference_page(&registry);
    for line in [
        "| `vault` | [object](#services-vault) |  | Keeps secrets. |",
        "## services: vault",
        "| `doors` | integer from 1 to 9 | `2` | The number of doors. |",
    ] {
        assert!(page.lines().any(|printed| printed == line), "{line} is missing in\n{page}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn every_scenario_of_ours_is_accepted() {
    let files: Vec<_> =
        [files_with_extension("scenarios", "json"), vec![root().join("src/cli/template.json")]].concat();
    assert!(files.len() > 6, "{files:?}");
    for file in files {
        accept(&file.display().to_string(), &text_of(&file));
    }
}

/// The schema of a scenario that names kinds of its own is another; without them it is ours.
#[test]
fn examples_keep_to_the_schema_but_for_their_own_kinds() {
    let registry = Registry::standard();
    for file in files_with_extension("examples", "json") {
        let mut scenario = json_of(&file);
        for service in scenario["services"].as_object_mut().into_iter().flat_map(|services| services.values_mut()) {
            if registry.names().any(|(kind, _)| service.get(kind).is_some()) {
                continue;
            }
            let replicas =
                service.as_object().and_then(|service| service.values().find_map(|kind| kind["replicas"].as_u64()));
            *service = json!({ "majority_register": { "replicas": replicas.map_or(3, |replicas| replicas.max(3)) } });
        }
        // The expectations that examples/async and the kind `process` register.
        if let Some(Value::Array(always)) = scenario.pointer_mut("/hypothesis/always") {
            let names = ["true_lists", "script", "exits", "test_passes"];
            let is_registered = |it: &&mut Value| names.iter().any(|name| it.get(name).is_some());
            always.iter_mut().filter(is_registered).for_each(|it| *it = json!("convergence"));
        }
        assert_eq!(validator::violation(schema(), &scenario), None, "{}", file.display());
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn resolved_scenarios_are_accepted() {
    for file in files_with_extension("scenarios", "json") {
        let name = file.display().to_string();
        let scenario = Scenario::parse(&name, text_of(&file).as_bytes(), &Registry::standard()).expect("right");
        accept(&format!("{name} resolved"), &format!("{:#}", scenario.resolved));
    }
}

/// One mutation each of a right scenario: a pointer, and the JSON text that is set there; an empty one removes it.
const BROKEN: &[(&str, &str)] = &[
    ("/version", ""),
    ("/version", "2"),
    ("/version", "\"1\""),
    ("/title", ""),
    ("/title", "7"),
    ("/story", "[]"),
    ("/typo", "1"),
    ("/note", "1"),
    ("/seed", "-1"),
    ("/seed", "1.5"),
    ("/seed", "\"42\""),
    ("/duration", ""),
    ("/duration", "30"),
    ("/duration", "\"30\""),
    ("/duration", "\"0s\""),
    ("/duration", "\"-30s\""),
    ("/warm_up", "\"2 ticks\""),
    ("/ties", "\"random\""),
    ("/limits", "{ \"events\": 0 }"),
    ("/limits", "{ \"event\": 5 }"),
    ("/network/latency", "2"),
    ("/network/latency", "{}"),
    ("/network/latency", "{ \"lognormal\": { \"median\": \"2ms\" } }"),
    ("/network/latency", "{ \"lognormal\": { \"median\": \"2ms\", \"p99\": \"15ms\" }, \"constant\": \"1ms\" }"),
    ("/network/latency", "{ \"gaussian\": {} }"),
    ("/network/loss", "1.5"),
    ("/network/loss", "\"101%\""),
    ("/network/loss", "-0.1"),
    ("/network/fifo", "\"yes\""),
    ("/network/bandwidth", "\"fast\""),
    ("/network/between", "[{ \"zones\": [1, 2] }]"),
    ("/hosts", "{ \"zones\": { \"Upper\": {} } }"),
    ("/hosts", "{ \"placement\": { \"store\": [] } }"),
    ("/services", ""),
    ("/services", "[]"),
    ("/services/store", "{}"),
    ("/services/store", "\"majority_register\""),
    ("/services/store", "{ \"majority_registre\": {} }"),
    ("/services/store/single", "{}"),
    ("/services/store/majority_register", "\"five\""),
    ("/services/store/majority_register/replicas", "2"),
    ("/services/store/majority_register/replicas", "1e9"),
    ("/services/store/majority_register/without", "[\"seatbelts\"]"),
    ("/services/store/majority_register/replica", "3"),
    ("/services/store/host", "{ \"cores\": 0 }"),
    ("/services/store/host", "{ \"disk\": { \"sink\": \"1ms\" } }"),
    ("/services/S", "{ \"single\": {} }"),
    ("/clients/shoppers/calls", ""),
    ("/clients/shoppers/calls", "\"No Name\""),
    ("/clients/shoppers/operations", ""),
    ("/clients/shoppers/operations", "{ \"raed\": 1 }"),
    ("/clients/shoppers/operations", "{ \"read\": -1 }"),
    ("/clients/shoppers/operations", "{ \"script\": [{ \"number\": 1, \"at\": \"1s\" }] }"),
    (
        "/clients/shoppers/operations",
        "{ \"script\": [{ \"number\": 1, \"at\": \"1s\", \"write\": { \"key\": 1 } }] }",
    ),
    ("/clients/shoppers/arrivals", "\"poisson\""),
    ("/clients/shoppers/arrivals", "{ \"poisson\": \"150\" }"),
    ("/clients/shoppers/arrivals", "{ \"poisson\": \"-1/s\" }"),
    ("/clients/shoppers/arrivals", "{ \"closed\": { \"sessions\": 0 } }"),
    ("/clients/shoppers/keys", "\"zipf\""),
    ("/clients/shoppers/keys", "{ \"uniform\": { \"count\": 0 } }"),
    ("/clients/shoppers/keys", "{ \"zipf\": { \"count\": 20, \"exponent\": 11 } }"),
    ("/clients/shoppers/timeout", "\"0s\""),
    ("/clients/shoppers/attempts", "0"),
    ("/faults", "{}"),
    ("/faults/0/crash", ""),
    ("/faults/0/pause", "{ \"where\": [\"store-0\"], \"at\": \"1s\" }"),
    ("/faults/0/id", "\"A fault\""),
    ("/faults/0/crash/at", ""),
    ("/faults/0/crash/for", "\"0s\""),
    ("/faults/0/crash/where", "\"store-0\""),
    ("/faults/0/crash/where", "{ \"some\": { \"of\": \"store\" } }"),
    ("/faults/0/crash/where", "{ \"count\": { \"of\": \"store\" } }"),
    ("/faults/0/crash/disk_keeps", "\"most\""),
    ("/faults/-", "{ \"clock_step\": { \"where\": [\"store-0\"], \"at\": \"1s\", \"by\": 5 } }"),
    ("/faults/-", "{ \"clock_drift\": { \"where\": [\"store-0\"], \"at\": \"1s\", \"rate\": \"fast\" } }"),
    ("/faults/-", "{ \"partition\": { \"groups\": [\"store\", \"rest\"], \"at\": \"1s\" } }"),
    ("/faults/-", "{ \"clog\": { \"links\": \"some\", \"at\": \"1s\" } }"),
    ("/faults/-", "{ \"clog\": { \"links\": [\"store-0\"], \"at\": \"1s\" } }"),
    ("/faults/-", "{ \"loss\": { \"at\": \"1s\" } }"),
    ("/faults/-", "{ \"latency\": { \"factor\": 0.5, \"at\": \"1s\" } }"),
    ("/faults/-", "{ \"swizzle_clog\": { \"where\": [\"store-0\"], \"at\": \"1s\" } }"),
    ("/faults/-", "{ \"message\": { \"from\": \"store-0\", \"to\": \"store-1\", \"nth\": 0, \"drop\": true } }"),
    ("/faults/-", "{ \"message\": { \"from\": \"store-0\", \"nth\": 1, \"drop\": true } }"),
    ("/faults/-", "{ \"partition\": { \"pattern\": { \"halfs\": { \"of\": \"store\" } }, \"at\": \"1s\" } }"),
    ("/hypothesis/always", "\"linearizable\""),
    ("/hypothesis/always/-", "\"linearisable\""),
    ("/hypothesis/always/-", "{ \"lost_writes\": { \"at_least\": 0 } }"),
    ("/hypothesis/before/-", "\"availability\""),
    ("/hypothesis/before/-", "{ \"availability\": { \"at_least\": \"200%\" } }"),
    ("/hypothesis/before/-", "{ \"latency\": { \"quantile\": 0.5 } }"),
    ("/hypothesis/after/hold", ""),
    ("/hypothesis/later", "[]"),
    ("/sweep", "[]"),
    ("/sweep", "{ \"repeat\": 0 }"),
    ("/sweep", "{ \"grid\": { \"/network/loss\": [] } }"),
];

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn each_broken_scenario_is_refused_by_reader_and_schema() {
    let text = text_of("scenarios/first/majority-register.json");
    let right = Document::parse("right.json", text.as_bytes()).expect("JSON");
    for (pointer, json) in BROKEN {
        let broken = match *json {
            "" => without(&right, pointer),
            json => right.set(pointer, json).unwrap_or_else(|says| panic!("{pointer}: {says}")),
        };
        let refused = Scenario::read(&broken, &Registry::standard()).err();
        let problems = refused.unwrap_or_else(|| panic!("the reader accepts {pointer} = {json}"));
        assert!(!problems.is_empty());
        let violation = validator::violation(schema(), &broken.tree().to_value());
        assert!(violation.is_some(), "the schema accepts {pointer} = {json}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_parameter_may_stand_for_any_value() {
    let right = json_of("scenarios/first/majority-register.json");
    let mut open =
        ["/duration", "/network", "/services", "/clients", "/faults", "/hypothesis"].map(String::from).to_vec();
    while let Some(pointer) = open.pop() {
        let mut file = right.clone();
        let value = std::mem::replace(file.pointer_mut(&pointer).expect("a value"), json!("$value"));
        let keys = value.as_object().into_iter().flat_map(|fields| fields.keys()).filter(|key| *key != "note");
        open.extend(keys.map(|key| format!("{pointer}/{key}")));
        open.extend((0..value.as_array().map_or(0, Vec::len)).map(|index| format!("{pointer}/{index}")));
        file["parameters"] = json!({ "value": value });
        accept(&pointer, &file.to_string());
    }
}

#[test]
fn parameters_do_not_excuse_wrong_values() {
    let file = json!({
        "version": 1, "title": "Parameters", "duration": "${n}s", "parameters": { "n": 3 },
        "services": { "db": { "raft": { "replicas": "$n" } } },
        "clients": { "users": { "calls": "db", "arrivals": { "poisson": "${n}/s" }, "operations": { "read": 1 } } }
    });
    accept("right.json", &file.to_string());
    let right = Document::from_value("right.json", &file).expect("JSON");
    for (pointer, json) in [
        ("/services/db/raft/replicas", "\"n\""),
        ("/services/db/raft/replicas", "\"$\""),
        ("/services/db/raft/replicas", "\"$$n\""),
        ("/services/db/raft/replicas", "\"${n}\""),
        ("/services/db/raft/replicaz", "\"$n\""),
        ("/duration", "\"$n s\""),
        ("/duration", "3"),
        ("/sweep", "{ \"repeat\": \"$n\" }"),
    ] {
        let broken = right.set(pointer, json).expect("a place");
        assert!(Scenario::read(&broken, &Registry::standard()).is_err(), "the reader accepts {pointer} = {json}");
        let violation = validator::violation(schema(), &broken.tree().to_value());
        assert!(violation.is_some(), "the schema accepts {pointer} = {json}");
    }
}

#[test]
fn a_value_in_place_of_an_object_gets_a_hint() {
    let text = text_of("scenarios/first/majority-register.json");
    let right = Document::parse("right.json", text.as_bytes()).expect("JSON");
    for (pointer, json, hint) in [
        ("/services/store/shards", "4", r#"write { "count": 4 }"#),
        ("/services/store/shards", "\"many\"", r#"write { "count": … }"#),
        ("/services/store", "\"raft\"", r#"write { "raft": {} }"#),
        ("/services/store/majority_register", "5", r#"write { "replicas": 5 }"#),
        ("/clients/shoppers/keys", r#"{ "uniform": 10 }"#, r#"write { "count": 10 }"#),
        ("/clients/shoppers/arrivals", "\"5/s\"", r#"{ "FIELD": "5/s" }, with one of these fields: "#),
        (
            "/hypothesis",
            r#"["linearizable"]"#,
            r#"{ "FIELD": ["linearizable"] }, with one of these fields: before, during, always"#,
        ),
        ("/limits", "\"2GB\"", r#"write { "memory": "2GB" }"#),
        ("/faults", r#"[{ "crash": { "where": "store-0", "at": "1s" } }]"#, r#"write ["store-0"]"#),
        ("/limits", "true", "known fields: "),
        ("/services", "[]", r#"write { "NAME": … }"#),
    ] {
        let broken = right.set(pointer, json).expect("a place");
        let problems = Scenario::read(&broken, &Registry::standard()).err().expect("a problem").to_string();
        assert!(problems.contains(hint), "{pointer} = {json}: no {hint} in\n{problems}");
    }
}

/// The document without what stands at the pointer.
fn without(document: &Document, pointer: &str) -> Document {
    let mut value = document.tree().to_value();
    let (parent, key) = pointer.rsplit_once('/').expect("a pointer");
    let removed = value.pointer_mut(parent).and_then(Value::as_object_mut).and_then(|parent| parent.remove(key));
    assert!(removed.is_some(), "there is nothing at {pointer}");
    Document::from_value("broken.json", &value).expect("JSON")
}

/// The page explains the format by one scenario, to which each fragment adds fields. The guide to faults continues it.
#[test]
fn the_example_that_grows_is_right() {
    let page = text_of("docs/reference/scenario-format.md") + &text_of("docs/faults.md");
    let mut example: Value = serde_json::from_str(&blocks(&page)[0].1).expect("JSON");
    let fragments = page.split("```json\n").skip(1).filter_map(|rest| rest.split_once("```")).map(|(text, _)| text);
    let mut added = 0;
    for fragment in fragments.filter(|text| text.starts_with('"')) {
        let fields: Value = serde_json::from_str(&format!("{{{fragment}}}")).expect("fields of a scenario");
        example.as_object_mut().expect("an object").extend(fields.as_object().cloned().into_iter().flatten());
        accept(fragment, &example.to_string());
        added += 1;
    }
    assert!(added > 5, "only {added} fragments were found");
}

/// The code blocks of a Markdown text that are marked as whole scenarios, with the number of their first line.
fn blocks(markdown: &str) -> Vec<(usize, String)> {
    let mut blocks = Vec::new();
    let mut lines = markdown.lines().enumerate();
    while let Some((number, line)) = lines.next() {
        if line.trim() == "```json scenario" {
            let block = lines.by_ref().map(|(_, line)| line).take_while(|line| line.trim() != "```");
            blocks.push((number + 2, block.map(|line| format!("{line}\n")).collect()));
        }
    }
    blocks
}

#[test]
fn blocks_of_markdown_are_found() {
    let markdown = "a\n```json scenario\n{\n}\n```\n```json\n1\n```\n  ```json scenario\n2\n  ```\n";
    assert_eq!(blocks(markdown), [(3, "{\n}\n".to_owned()), (10, "2\n".to_owned())]);
}

#[test]
fn scenarios_in_the_documentation_are_right() {
    for file in
        files_with_extension("docs", "md").into_iter().chain([root().join("README.md")]).filter(|file| file.exists())
    {
        for (line, block) in blocks(&text_of(&file)) {
            accept(&format!("{}:{line}", file.display()), &block);
        }
    }
}
