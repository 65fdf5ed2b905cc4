//! The commands of a folder `tests` as the load and as the check.

use serde_json::{Value, json};

use crate::support::{Workspace, assert_has, merged};

const IDLE: &str = "exec sleep infinity";

/// A test of an application with a pool of one connection to Redis.
fn application(pool: &str) -> (Workspace, Value) {
    let workspace = Workspace::new();
    workspace
        .shell_script("ci/run", IDLE)
        .shell_script("db/run", "exec redis-server --protected-mode no --hz 1 --save ''");
    workspace.script(
        "ci/tests/smoke.sh",
        "#!/bin/bash\nread -t 2 answer < /dev/tcp/app/8000; echo got $answer; [ \"$answer\" = ok ]",
    );

    let scenario = json!({
        "version": 1, "title": "An application", "duration": "4s", "network": { "latency": "1ms" },
        "services": {
            "ci": { "process": { "program": "ci", "needs": ["app"], "crashes": "none", "wrong_clocks": false } },
            "app": { "process": { "program": "pool", "needs": ["db"], "settings": { "POOL": pool } } },
            "db": { "process": { "program": "db" } }
        },
        "hypothesis": { "always": [{ "of": "ci", "test_passes": "smoke" }] }
    });
    (workspace, scenario)
}

fn load(operation: &str, arrivals: Value) -> Value {
    json!({ "clients": { "users": { "calls": "ci", "arrivals": arrivals, "operations": { "custom": { operation: {} } } } } })
}

fn in_turn(operation: &str) -> Value {
    load(operation, json!({ "closed": { "sessions": 1, "think": "500ms" } }))
}

fn crash_of_db() -> Value {
    json!({ "faults": [{ "crash": { "where": ["db-0"], "at": "1s", "for": "1s" } }] })
}

fn recovery() -> Value {
    json!({ "hypothesis": { "after": { "within": "1s", "hold": [{ "availability": { "at_least": "100%" } }] } } })
}

/// A machine without any server, whose test has this body. It is paused from 1 s to 1.1 s.
fn lone_test(body: &str) -> (Workspace, Value) {
    let workspace = Workspace::new();
    workspace.shell_script("ci/run", IDLE).shell_script("ci/tests/smoke", body);
    let scenario = json!({
        "version": 1, "title": "A test", "duration": "3s", "network": { "latency": "1ms" },
        "services": { "ci": { "process": { "program": "ci" } } },
        "faults": [{ "pause": { "where": ["ci-0"], "at": "1s", "for": "100ms" }, "may_miss": true }],
        "hypothesis": { "always": [{ "of": "ci", "test_passes": "smoke" }] }
    });
    (workspace, scenario)
}

fn outcomes(workspace: &Workspace) -> Vec<String> {
    let outcome = |line| serde_json::from_str::<Value>(line).unwrap()["outcome"].as_str().unwrap().to_owned();
    workspace.read("out/history.jsonl").lines().map(outcome).collect()
}

#[test]
fn a_test_that_never_passes_again_refutes_with_its_output_and_the_error_of_the_server() {
    let (workspace, scenario) = application("never");
    let scenario = merged(merged(scenario, crash_of_db()), json!({ "settle": "1s" }));
    let expected = [
        "passed before the faults, and failed 7 times",
        "restarted app-0",
        "\n| got 500\n",
        "| error: the connection",
    ];
    assert_has(&workspace.scenario(&scenario).explanations(1), &expected);

    // The terminal keeps the lines too.
    for options in ["", "--details"] {
        let [report, _] = workspace.run(&format!("run test.json {options}"), 1);
        assert!(
            report.contains("REFUTED (liveness)") && report.lines().any(|it| it.trim() == "| got 500"),
            "{report}"
        );
    }
}

#[test]
fn failures_during_and_just_after_a_fault_are_only_counted() {
    let (workspace, scenario) = application("after-error");
    let scenario = merged(scenario, crash_of_db());
    assert_has(&workspace.scenario(&scenario).explanations(0), &["failed 1 time, and passed 1s after the run"]);

    // The runs begin half a second apart, so two of them meet the outage of a second.
    workspace.scenario(&merged(scenario, in_turn("smoke")));
    assert_has(&workspace.run("run test.json", 0)[0], &["As the load, 2 of 7 commands"]);
}

#[test]
fn a_hunt_tells_three_pools_apart() {
    let after = recovery();
    let hunt = |pool: &str, goals: &Value, code: i32| {
        let (workspace, scenario) = application(pool);
        workspace.scenario(&merged(merged(scenario, in_turn("smoke")), goals.clone()));
        workspace.run("hunt test.json --seeds 0..6", code)[0].clone()
    };

    assert_has(&hunt("never", &json!({}), 1), &["test_passes:ci", "shrunk to 1 fault and 0 operations"]);
    assert_has(&hunt("after-error", &after, 1), &["REFUTED (availability)", "| got 500", "| error: the connection"]);
    hunt("after-error", &json!({}), 0);
    hunt("before-use", &after, 0);
}

#[test]
fn a_test_that_fails_without_a_fault_is_inconclusive() {
    let cases: [(&str, &[&str]); 4] = [
        ("echo no module; exit 2", &["ran tests/smoke before any fault", "exited with code 2", "| no module"]),
        ("mkdir alice", &["It had passed just before", "File exists"]),
        ("echo waiting; sleep 1000", &["did not end within 600s", "| waiting"]),
        ("echo >> runs; [ $(wc -l < runs) -le 3 ]", &["Before any fault had begun, tests/smoke of ci-0 exited"]),
    ];
    for (body, expected) in cases {
        let (workspace, scenario) = lone_test(body);
        let load = load("smoke", json!({ "constant": "5/s" }));
        assert_has(&workspace.scenario(&merged(scenario, load)).explanations(3), expected);
    }
}

#[test]
fn a_pass_counts_only_if_the_test_has_called_a_service() {
    let redis = "exec redis-server --unixsocket /tmp/redis --save ''";
    let cases = [
        (IDLE, "echo 0 tests", 3),
        (IDLE, "[ -e cached ] || redis-cli -h db ping > cached", 3),
        (IDLE, "redis-server --port 7000 & sleep 1; redis-cli -p 7000 shutdown nosave", 3),
        ("exec redis-cli -h db -r -1 -i 0.5 ping", "sleep 1", 3),
        (redis, "true", 3),
        (redis, "redis-cli ping", 0),
        (redis, "redis-cli -s /tmp/redis ping", 0),
        (IDLE, "bash -c 'echo 1 > /dev/udp/db/53'", 0),
    ];
    for (server, test, code) in cases {
        let (workspace, scenario) = application("before-use");
        workspace.shell_script("ci/run", &format!("sleep 0.5; {server}")).shell_script("ci/ready", "sleep 1");
        let said = workspace.shell_script("ci/tests/smoke.sh", test).scenario(&scenario).explanations(code);
        assert_eq!(said.contains("neither connected nor sent anything"), code == 3, "{test}: {said}");
    }
}

#[test]
fn without_servers_a_pass_counts_only_if_the_test_has_used_a_file_of_the_data_folder() {
    let cases = [
        ("echo no tests ran", 3),
        ("ls; cat /etc/hostname; echo 1 > /tmp/scratch", 3),
        ("python3 -c pass", 3),
        ("cat books", 0),
        ("[ -s books ]", 0),
        ("echo 1 > new", 0),
    ];
    for (body, code) in cases {
        let (workspace, scenario) = lone_test(body);
        workspace.shell_script("ci/run", "echo 1 > books; exec sleep infinity").shell_script("ci/ready", "sleep 1");
        let said = workspace.scenario(&scenario).explanations(code);
        assert_eq!(said.contains("no file in the data folder"), code == 3, "{body}: {said}");
    }

    let (workspace, scenario) = lone_test("echo no tests ran");
    assert_has(&workspace.scenario(&scenario).run("run test.json", 3)[0], &["| no tests ran"]);
    assert_has(
        &workspace.run("hunt test.json --seeds 0..2", 3)[0],
        &["left something untested", "selects some tests"],
    );
}

#[test]
fn the_short_report_has_the_whole_quotation_of_a_long_output() {
    let (workspace, scenario) = lone_test("echo OSError: read-only; seq 20; exit 1");
    let [report, _] = workspace.scenario(&scenario).run("run test.json", 3);
    assert_has(&report, &["It printed:\n    | OSError: read-only\n    | ...\n    | 13\n", "    | 20\n"]);
}

#[test]
fn data_that_an_interrupted_test_has_left_behind_blames_no_system_and_passes_no_hunt() {
    let (workspace, scenario) = application("before-use");
    let body = "#!/bin/bash -e\nmkdir alice; read -t 2 answer < /dev/tcp/app/8000; [ $answer = ok ]; rmdir alice";
    workspace.script("ci/tests/smoke.sh", body);
    workspace.scenario(&merged(
        merged(merged(scenario, crash_of_db()), in_turn("smoke")),
        merged(recovery(), json!({ "settle": "1s" })),
    ));

    assert_has(&workspace.explanations(3), &["A restart of app-0 did not help", "data that it has left behind"]);
    assert_has(&workspace.run("run test.json", 3)[0], &["may be no fault of the system", "File exists"]);
    assert_has(&workspace.run("hunt test.json --seeds 0..2", 3)[0], &["perhaps by its own fault", "File exists"]);
}

#[test]
fn commands_do_not_overlap_and_outlive_their_timeouts() {
    let (workspace, scenario) = lone_test("echo > data; sleep 1.2");
    let changes = merged(load("smo", json!({ "constant": "2/s" })), json!({ "faults": [] }));
    let scenario = merged(scenario, changes);

    workspace.scenario(&scenario).explanations(0);
    let mut seen = outcomes(&workspace);
    seen.sort();
    assert_eq!(seen, ["fail", "fail", "fail", "fail", "ok", "ok"]);

    workspace.scenario(&merged(scenario, json!({ "clients": { "users": { "timeout": "100ms" } } }))).explanations(0);
    assert_eq!(outcomes(&workspace), ["info", "fail", "fail", "info", "fail", "fail"]);
    assert_eq!(workspace.read("out/logs/ci-0.log").matches("tests/smoke passed").count(), 2 + 2 + 1);
}

#[test]
fn a_command_that_hangs_is_killed_with_its_children() {
    let (workspace, scenario) =
        lone_test("echo >> runs; [ $(wc -l < runs) = 3 ] && flock lock sleep 9999; flock -n lock true");
    workspace.scenario(&merged(scenario, in_turn("smoke"))).explanations(0);
    assert_has(&workspace.read("out/logs/ci-0.log"), &["tests/smoke did not end within 6"]);
}

#[test]
fn a_command_that_is_missing_or_cannot_start_is_an_error_in_the_file() {
    let (workspace, scenario) = lone_test("true");
    let refusal =
        |changes: Value| workspace.scenario(&merged(scenario.clone(), changes)).run("run test.json", 2)[1].clone();
    let expecting = |name: &str| json!({ "hypothesis": { "always": [{ "of": "ci", "test_passes": name }] } });
    workspace.shell_script("ci/tests/smoke-2", "true").script("ci/tests/windows", "#!/bin/sh\r\ntrue\r\n");
    std::fs::write(workspace.path("programs/ci/tests/test_app.py"), "").unwrap();

    assert_has(&refusal(expecting("smoek")), &["programs/ci/tests/smoek is missing", "are: smoke, smoke-2"]);
    assert_has(&refusal(expecting("smo")), &["several commands begin with"]);
    assert_has(&refusal(expecting("test_app")), &["chmod +x programs/ci/tests/test_app.py"]);
    assert_has(&refusal(in_turn("windows")), &["Windows line endings"]);

    let reads = json!({ "clients": { "users": { "calls": "ci", "arrivals": { "constant": "1/s" }, "operations": { "read": 1 } } } });
    assert_has(&refusal(reads), &["needs the script programs/ci/client", "{ \"custom\": { \"smoke\": {} } }"]);
}

#[test]
fn scripts_get_the_variables_of_their_file_and_may_have_an_interpreter_among_the_programs() {
    let (workspace, scenario) = lone_test("");
    std::fs::copy("/bin/sh", workspace.path("programs/shell")).unwrap();
    workspace.script("ci/tests/smoke", "#!/partita/programs/shell\necho > data; [ \"$URL\" = 'redis://ci-0/0' ]");
    workspace.scenario(&scenario);

    let save = |bytes: &[u8]| std::fs::write(workspace.path("programs/ci/.env"), bytes).unwrap();
    let text = "\u{feff}# Saved by Notepad\r\nURL=redis://$HOSTNAME/0\r\n";
    for bytes in [text.as_bytes().to_vec(), text.encode_utf16().flat_map(u16::to_le_bytes).collect()] {
        save(&bytes);
        workspace.explanations(0);
    }

    save(b"\nURL=$CARGO_PKG_NAME");
    assert_has(&workspace.run("run test.json", 2)[1], &["in programs/ci/.env, line 2 uses `$CARGO_PKG_NAME`"]);
}

#[test]
fn a_refuted_run_keeps_its_data_folders_and_its_whole_segments() {
    let workspace = Workspace::new();
    let server = "import os, socket, time
os.mkdir('jobs'); os.symlink('jobs/1', 'latest'); open('jobs/1', 'w').write('open')
time.sleep(1.5)
if os.environ['REPLICA'] == '0':
    listener = socket.create_server(('0.0.0.0', 80)); peer = listener.accept()[0]; peer.makefile().read()
else:
    time.sleep(0.1); socket.create_connection(('node-0', 80)).sendall(b'x' * 5000 + b'<job 17>')
time.sleep(9999)";
    workspace.python_script("jobs/run", server).shell_script("jobs/checks/done", "cat latest");
    let changes = json!({
        "settle": "1s", "services": { "node": { "process": { "replicas": 2 } } },
        "hypothesis": { "always": [{ "of": "node", "script": "done" }] }
    });
    workspace.run_alone("jobs", changes, 1);

    let mut tar = std::process::Command::new("tar");
    assert!(tar.args(["-xf", "out/data/node-1.tar"]).current_dir(workspace.path("")).status().unwrap().success());
    assert_eq!(workspace.read("node-1/latest"), "open");

    let [found, _] = workspace.run("trace out/trace.bin --contains job", 0);
    assert_has(&found, &["node-1", "xxx<job 17>"]);
    assert_eq!(found.lines().count(), 2, "{found}");

    // The results of a run that holds replace them.
    workspace.shell_script("jobs/checks/done", "true").explanations(0);
    assert!(!workspace.path("out/data").exists());
}
