//! The end of a run of processes: slow work is waited for, exits are reported, and replicas are compared.

use serde_json::{Value, json};

use crate::support::{Workspace, assert_has, merged};

const IDLE: &str = "exec sleep 100000";

fn list(settings: Value, operation: &str, expectations: Value) -> Value {
    json!({
        "version": 1, "title": "A list", "duration": "3s", "network": { "latency": "1ms" },
        "services": { "list": { "process": { "program": "list", "settings": settings } } },
        "clients": { "users": { "calls": "list", "arrivals": { "constant": "5/s" }, "operations": { operation: 1 } } },
        "hypothesis": { "always": expectations }
    })
}

fn crash(disk_keeps: &str) -> Value {
    json!({ "faults": [{ "crash": { "where": ["node-0"], "at": "500ms", "for": "100ms", "disk_keeps": disk_keeps } }] })
}

#[test]
fn a_write_is_lost_only_after_an_hour_or_a_written_settle() {
    let workspace = Workspace::new();
    let after = |seconds: u32| list(json!({ "AFTER": seconds }), "append", json!(["lost_writes"]));
    workspace.scenario(&after(3_000)).explanations(0);
    assert_has(&workspace.scenario(&after(4_000)).explanations(1), &["repeated until 360"]);
    workspace.scenario(&merged(after(90), json!({ "settle": "1s" }))).explanations(1);
}

#[test]
fn a_script_beside_lost_writes_leaves_the_final_reads_on() {
    let workspace = Workspace::new();
    let expectations = json!(["lost_writes", { "of": "list", "script": "nothing" }]);
    let reads = json!({ "clients": { "users": { "operations": { "read": 1 } } } });
    workspace.shell_script("list/checks/nothing", "true");
    workspace.scenario(&merged(list(json!({ "AFTER": 100 }), "insert", expectations), reads)).explanations(0);
}

#[test]
fn a_fault_outlasts_the_load_if_it_has_a_length() {
    let workspace = Workspace::new();
    workspace.shell_script("paused/run", &format!("sleep 1.7; echo awake; {IDLE}"));
    workspace.run_alone(
        "paused",
        json!({ "faults": [{ "pause": { "where": ["node-0"], "at": "500ms", "for": "90s" } }] }),
        0,
    );
    assert!(matches!(workspace.timed_lines("node-0")[..], [(90.5..90.6, _)]));
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_job_that_runs_again_later_is_doubled() {
    let workspace = Workspace::new();
    for operation in ["append", "insert"] {
        workspace.scenario(&list(json!({ "AFTER": "0:1800" }), operation, json!(["doubled"]))).explanations(1);
    }
    workspace.scenario(&list(json!({ "AFTER": "0" }), "append", json!(["doubled"]))).explanations(0);

    // This server makes about 5,000 system calls a second, so its watch is short, and says so.
    workspace.python_script("list/run", "import time\nwhile True: time.sleep(0.0003)");
    assert_has(&workspace.run("run test.json", 0)[0], &["`doubled` looked until 60s after the run"]);
}

#[test]
fn a_check_is_repeated_until_it_is_clean() {
    let workspace = Workspace::new();
    workspace.shell_script("slow/run", &format!("sleep $SETTING_SECONDS; : > done; {IDLE}"));
    workspace.shell_script("slow/checks/done", "[ -e done ] || echo the job is open");
    let after = |seconds: u32| {
        json!({
            "services": { "node": { "process": { "replicas": 2, "settings": { "SECONDS": seconds } } } },
            "hypothesis": { "always": [{ "of": "node", "script": "done" }] }
        })
    };

    assert_has(&workspace.run_alone("slow", after(100), 0), &["nothing 120s after the run", "| the job is open"]);
    assert_has(&workspace.run_alone("slow", after(4_000), 1), &["repeated until 3600s after the run"]);
    workspace.run_alone("slow", merged(after(100), json!({ "settle": "10s" })), 1);
    assert_has(&workspace.run("run test.json", 1)[0], &["violations on node-0 and node-1"]);
}

#[test]
fn a_shrunk_failure_is_no_mere_delay() {
    let workspace = Workspace::new();
    workspace.shell_script("fragile/run", &format!("[ -e began ] || {{ : > began; sleep 100; : > done; }}; {IDLE}"));
    workspace.shell_script("fragile/checks/done", "[ -e done ] || echo the job is open");
    let hypothesis = json!({ "hypothesis": { "always": [{ "of": "node", "script": "done" }] } });
    workspace.run_alone("fragile", merged(crash("everything"), hypothesis), 1);

    // Without the crash, the check still prints after a minute.
    workspace.run("shrink test.json --out small.json", 0);
    workspace.run("run small.json", 1);
    assert_has(&workspace.read("small.json"), &["crash"]);
}

#[test]
fn replicas_converge_or_are_refuted() {
    let workspace = Workspace::new();
    let gossip = |spread: &str, expectation: &str| {
        let changes = json!({
            "services": { "list": { "process": { "replicas": 3 } } },
            "faults": [{ "partition": { "groups": [["list-0"], ["list-1", "list-2"]], "at": "1s", "for": "1s" } }]
        });
        merged(list(json!({ "SPREAD": spread }), "insert", json!([expectation])), changes)
    };

    workspace.scenario(&gossip("200", "convergence")).explanations(0);
    assert_has(&workspace.scenario(&gossip("once", "convergence")).explanations(1), &["replicas differ", "list-0"]);

    workspace.scenario(&merged(gossip("20", "convergence"), json!({ "settle": "1s" })));
    assert_has(&workspace.run("run test.json", 1)[0], &["REFUTED (liveness)"]);

    workspace.scenario(&gossip("once", "lost_writes"));
    assert_has(&workspace.run("run test.json", 0)[0], &["differed between the replicas"]);
}

#[test]
fn an_error_refutes_only_before_the_first_fault() {
    let workspace = Workspace::new();
    let exits_once =
        |code: u32| format!("[ -e once ] || {{ : > once; sleep 1.8; echo last words; exit {code}; }}; {IDLE}");
    let fault =
        json!({ "faults": [{ "pause": { "where": ["node-0"], "at": "100ms", "for": "100ms" }, "may_miss": true }] });

    workspace.shell_script("exits/run", &exits_once(3));
    assert_has(&workspace.run_alone("exits", json!({}), 1), &["node-0 exited with code 3", "| last words"]);
    workspace.run_alone("exits", fault.clone(), 0);
    assert_has(&workspace.run("run test.json", 0)[0], &["node-0 exited 1 time", "code 3", "last words"]);

    for (at_most, code) in [(0, 1), (1, 0)] {
        let bound = json!({ "hypothesis": { "always": [{ "of": "node", "exits": { "at_most": at_most } }] } });
        workspace.run_alone("exits", merged(fault.clone(), bound), code);
    }

    // An error may come long after its fault, as when a timeout ends.
    workspace.shell_script("exits/run", &exits_once(3).replace("1.8", "100"));
    let bound = json!({ "hypothesis": { "always": [{ "of": "node", "exits": { "at_most": 0 } }] } });
    workspace.run_alone("exits", merged(fault, bound), 1);

    workspace.shell_script("exits/run", &exits_once(0));
    workspace.run_alone("exits", json!({}), 0);
}

#[test]
fn a_server_has_to_come_back_unless_its_disk_was_wiped() {
    let workspace = Workspace::new();
    workspace.shell_script(
        "stale/run",
        &format!("if [ -e pid ]; then sleep 2; echo pid exists; exit 1; fi; : > pid; {IDLE}"),
    );
    let changes = merged(crash("everything"), json!({ "duration": "4s" }));
    assert_has(&workspace.run_alone("stale", changes.clone(), 1), &["node-0 never stayed up", "| pid exists"]);

    // The lock of this one expires after five minutes.
    let expires = "if [ -e pid ] && [ $(($(date +%s) - $(stat -c %Y pid))) -lt 300 ]; then exit 1; fi";
    workspace.shell_script("stale/run", &format!("{expires}; : > pid; {IDLE}"));
    let bound = json!({ "hypothesis": { "always": [{ "of": "node", "exits": { "at_most": 100 } }] } });
    workspace.run_alone("stale", merged(changes, bound.clone()), 0);

    workspace
        .shell_script("stale/run", &format!("[ $(date +%-S) = 0 ] && [ $(date +%-M%-H) = 00 ] || exit 1; {IDLE}"));
    workspace.run_alone("stale", merged(crash("wiped"), bound), 0);
}

#[test]
fn a_server_that_never_answers_again_is_refuted() {
    let workspace = Workspace::new();
    workspace.shell_script("hangs/run", IDLE);
    let crash = json!({ "crash": { "where": ["list-0"], "at": "1s", "for": "100ms", "disk_keeps": "everything" } });
    let changes = json!({ "services": { "list": { "process": { "program": "hangs" } } }, "faults": [crash] });
    workspace.scenario(&merged(list(json!({}), "insert", json!(["lost_writes"])), changes));

    workspace
        .shell_script("hangs/client", "[ -e lock ] && exec cat > /dev/null; : > lock; exec $PROGRAMS/list/client");
    assert_has(&workspace.explanations(1), &["answered none of the final reads"]);

    // A client that cannot read says nothing about its server.
    let only_inserts =
        r#"exec sed -Eu 's/.*("id":[0-9]+).*"(insert|read)".*/{\1,"outcome":"\2"}/; s/insert/ok/; s/read/info/'"#;
    workspace.shell_script("hangs/client", only_inserts).explanations(3);
}
