//! A rolling restart with `drain` sends SIGTERM, waits, and kills.

use serde_json::{Value, json};

use crate::support::{Workspace, assert_has, merged};

fn deployment(more: Value) -> Value {
    let restart = json!({ "where": ["node-0"], "at": "1s", "down": "1s", "every": "1s", "drain": { "delay": "2s", "grace": "5s" } });
    json!({
        "duration": "10s", "faults": [{ "rolling_restart": merged(restart, more) }],
        "hypothesis": { "always": [{ "of": "node", "exits": { "at_most": 0 } }] }
    })
}

/// Returns the lines of the server after its first one, each with its time in tenths of a second.
fn tenths(workspace: &Workspace) -> Vec<(u32, String)> {
    workspace.timed_lines("node-0").into_iter().skip(1).map(|(at, line)| ((at * 10.0) as u32, line)).collect()
}

#[test]
fn sigterm_comes_after_the_delay_and_the_restart_after_the_exit() {
    let workspace = Workspace::new();
    let child = "(sleep 5; echo the child lives) &";
    let server = format!(
        "echo up; trap 'echo term; sleep 0.55; exit 1' TERM; [ -e old ] || {{ {child} }}; : > old; sleep 9999 & wait"
    );
    workspace.shell_script("polite/run", &server).run_alone("polite", deployment(json!({})), 0);

    // A drain is looked at every 100 ms. The child would have printed at 4 s.
    assert_eq!(tenths(&workspace), [(30, "term".to_owned()), (46, "up".to_owned())]);
}

#[test]
fn a_server_that_ignores_sigterm_serves_until_the_grace_is_over() {
    let workspace = Workspace::new();
    let server = "import os, signal, socket, time
signal.signal(signal.SIGTERM, signal.SIG_IGN)
print('up')
if os.environ['REPLICA'] == '1':
    time.sleep(5); socket.create_connection(('node-0', 80)); time.sleep(9999)
listener = socket.create_server(('0.0.0.0', 80)); listener.accept(); print('accepted'); time.sleep(9999)";
    let changes = merged(deployment(json!({})), json!({ "services": { "node": { "process": { "replicas": 2 } } } }));
    workspace.python_script("deaf/run", server).run_alone("deaf", changes, 0);

    assert_eq!(tenths(&workspace), [(40, "accepted".to_owned()), (70, "up".to_owned())]);
    assert_has(&workspace.read("out/logs/node-0.log"), &["has not ended since SIGTERM"]);
}

#[test]
fn the_disk_keeps_everything_unless_the_fault_says_otherwise() {
    let workspace = Workspace::new();
    workspace.shell_script(
        "lazy/run",
        "echo $(cat log | wc -l) lines; for n in $(seq 50); do echo >> log; done; exec sleep 9999",
    );
    for (more, expected) in [(json!({}), "50 lines"), (json!({ "disk_keeps": "nothing" }), "0 lines")] {
        workspace.run_alone("lazy", deployment(more), 0);
        assert_eq!(workspace.lines("node-0").last().unwrap(), expected);
    }
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_hunt_tells_a_worker_that_drops_its_job_from_one_that_finishes_it() {
    let workspace = Workspace::new();
    let worker = |on_term: &str| {
        json!({
            "version": 1, "title": "A worker", "duration": "2s",
            "services": { "jobs": { "process": { "program": "worker", "settings": { "ON_TERM": on_term } } } },
            "clients": { "users": { "calls": "jobs", "arrivals": { "poisson": "2/s" }, "operations": { "insert": 1 } } },
            "hypothesis": { "always": ["lost_writes"] }
        })
    };

    let [report, _] = workspace.scenario(&worker("drop")).run("hunt test.json --out bug.json", 1);
    assert_has(&report, &["shrunk to 1 fault", "rolling_restart", "gets SIGTERM"]);
    workspace.run("run bug.json", 1);
    workspace.run(r#"run bug.json --set /services/jobs/process/settings/ON_TERM="finish""#, 0);

    workspace.scenario(&worker("finish")).run("hunt test.json --seeds 0..6", 0);
}
