//! The example that runs the nodes of Maelstrom. Each workload has a sound node and a broken one.

use serde_json::{Value, json};

use crate::support::{Workspace, assert_has, merged};

fn scenario(workspace: &Workspace, settings: Value, client: Value, expectations: Value) -> Value {
    let mut example: Value = serde_json::from_str(&workspace.read("maelstrom.json")).unwrap();
    example["clients"]["users"]["operations"].take();
    let changes = json!({
        "duration": "1s", "settle": "1s", "faults": [],
        "services": { "n": { "process": { "settings": merged(json!({ "NODE": "planted.py" }), settings) } } },
        "clients": { "users": merged(json!({ "arrivals": { "poisson": "150/s" } }), client) },
        "hypothesis": { "always": expectations }
    });
    merged(example, changes)
}

#[track_caller]
fn tells_apart(workload: &str, client: Value, expectations: Value, mistakes: &[Value]) {
    let workspace = Workspace::new();
    let with = |settings: &Value| {
        let settings = merged(json!({ "WORKLOAD": workload }), settings.clone());
        workspace.scenario(&scenario(&workspace, settings, client.clone(), expectations.clone()))
    };

    with(&json!({})).explanations(0);
    for mistake in mistakes {
        with(mistake).explanations(1);
    }
}

#[test]
fn a_broadcast_survives_a_partition_only_with_retries() {
    let workspace = Workspace::new();
    workspace.run("run maelstrom.json", 0);

    let node = workspace.read("programs/maelstrom/nodes/broadcast.py");
    let once = node.replace("sorted(pending)})\n", "sorted(pending)})\n                    pending.clear()\n");
    workspace.script("maelstrom/nodes/broadcast.py", &once);
    assert_has(&workspace.run("run maelstrom.json", 1)[0], &["refuted  convergence"]);
}

#[test]
fn a_counter_may_neither_lose_nor_double_an_addition() {
    let expectations = json!(["lost_writes", "convergence", { "of": "n", "script": "not-overcounted" }]);
    let mistakes = [json!({ "MISTAKE": "blind-write" }), json!({ "MISTAKE": "twice" })];
    tells_apart("g-counter", json!({ "operations": { "add": 1 } }), expectations, &mistakes);
}

#[test]
fn ids_of_any_type_have_to_be_unique() {
    let client = json!({ "operations": { "custom": { "generate": {} } } });
    tells_apart("unique-ids", client, json!(["unique_ids"]), &[json!({ "MISTAKE": "no-name" })]);
}

#[test]
fn only_the_linearizable_service_is_linearizable() {
    let client = json!({ "operations": { "read": 2, "write": 1, "compare_and_set": 1 } });
    tells_apart(
        "lin-kv",
        client,
        json!(["linearizable"]),
        &[json!({ "STORE": "seq-kv" }), json!({ "STORE": "lww-kv" })],
    );
}

#[test]
fn transactions_need_a_compare_and_set() {
    for (workload, objects) in [("txn-list-append", "lists"), ("txn-rw-register", "registers")] {
        let client = json!({
            "operations": { "transaction": 1 }, "keys": { "uniform": { "count": 3 } }, "transactions": { "objects": objects }
        });
        tells_apart(workload, client, json!(["strict_serializable"]), &[json!({ "MISTAKE": "blind-write" })]);
    }
}

#[test]
fn a_node_that_is_missing_or_prints_no_message_is_named() {
    let cases = [
        (
            json!({ "NODE": "mine" }),
            "NODE has to name a file in maelstrom/nodes, which has: broadcast.py, planted.py",
        ),
        (json!({ "WORKLOAD": "kafka" }), "WORKLOAD has to be one of broadcast"),
        (json!({ "MISTAKE": "chatter" }), "logs belong on standard error: starting up"),
    ];
    let workspace = Workspace::new();
    for (settings, expected) in cases {
        let scenario =
            scenario(&workspace, settings, json!({ "operations": { "insert": 1 } }), json!(["lost_writes"]));
        assert_has(&workspace.scenario(&scenario).explanations(3), &[expected]);
    }
}

/// Registers on one node, whose compare-and-set compares with the result of `EXPECTED`.
const REGISTERS: &str = r#"import json, sys
values = {}
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    answer = {"type": body["type"] + "_ok"}
    if body["type"] == "write":
        values[body["key"]] = body["value"]
    elif body["type"] != "init" and body["key"] not in values:
        answer = {"type": "error", "code": 20}
    elif body["type"] == "read":
        answer["value"] = values[body["key"]]
    elif body["type"] == "cas" and values[body["key"]] == EXPECTED(body["from"]):
        values[body["key"]] = body["to"]
    elif body["type"] == "cas":
        answer = {"type": "error", "code": 22}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": {**answer, "in_reply_to": body["msg_id"]}}))"#;

#[test]
fn a_register_that_refuses_every_compare_and_set_does_not_hold() {
    let workspace = Workspace::new();
    let settings = json!({ "WORKLOAD": "lin-kv", "NODE": "registers.py" });
    let client = json!({ "operations": { "read": 2, "write": 1, "compare_and_set": 1 } });
    let scenario = scenario(&workspace, settings, client, json!(["linearizable"]));
    workspace.scenario(&merged(scenario, json!({ "services": { "n": { "process": { "replicas": 1 } } } })));

    workspace.python_script("maelstrom/nodes/registers.py", &REGISTERS.replace("EXPECTED", "str"));
    assert_has(&workspace.explanations(3), &["the operation `compare_and_set` of \"n\"", "never answered"]);
    workspace.python_script("maelstrom/nodes/registers.py", &REGISTERS.replace("EXPECTED", "int")).explanations(0);
}
