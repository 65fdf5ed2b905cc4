//! The mistakes of a first hour that only a run reveals. Each makes the run inconclusive, with its cause and the log.

use serde_json::json;

use crate::support::{Workspace, assert_has};

const IDLE: &str = "exec sleep 1000";

#[test]
fn a_server_that_does_not_start_is_quoted() {
    let cases: [(&str, &str, &[&str]); 6] = [
        ("run", "exec no-such-server", &["its `run` exited with code 127", "no-such-server: not found"]),
        ("run", "echo bad option >&2; exit 2", &["node-0 did not start", "code 2", "| bad option"]),
        ("run", "sleep 100 &", &["has to stay in the foreground"]),
        ("setup", "printf 'no space'; exit 1", &["its `setup` exited with code 1", "| no space"]),
        ("ready", "echo refused; sleep 20; exit 1", &["never became ready", "within 120s", "| refused"]),
        ("ready", "no-such-probe", &["its `ready` exited with code 127", "no-such-probe: not found"]),
    ];
    let workspace = Workspace::new();
    for (number, (script, body, expected)) in cases.into_iter().enumerate() {
        let program = format!("broken{number}");
        workspace.shell_script(&format!("{program}/run"), IDLE).shell_script(&format!("{program}/{script}"), body);
        assert_has(&workspace.run_alone(&program, json!({}), 3), expected);
    }
}

#[test]
fn a_malformed_answer_is_never_taken_for_a_result() {
    let cases = [
        ("connected!", "no JSON object"),
        (r#"{"outcome":"ok","found":1}"#, "\"id\""),
        (r#"{"id":99,"outcome":"ok","found":1}"#, "no request with the \"id\" 99"),
        (r#"{"id":0,"outcome":"OK","found":1}"#, "its \"outcome\" has to be"),
        (r#"{"id":0,"outcome":"ok"}"#, "it needs the result in \"found\""),
        (r#"{"id":0,"outcome":"ok","value":1}"#, "but not \"value\""),
        (r#"{"id":0,"outcome":"ok","found":1.5}"#, "an integer"),
    ];
    let workspace = Workspace::new();
    let clients = json!({ "clients": { "users": { "calls": "node", "arrivals": { "constant": "5/s" }, "operations": { "read": 1 } } } });
    workspace.shell_script("talks/run", IDLE);

    for (line, expected) in cases {
        workspace.shell_script(
            "talks/client",
            &format!("read request; echo a warning >&2; sleep 0.01; echo '{line}'; {IDLE}"),
        );
        assert_has(
            &workspace.run_alone("talks", clients.clone(), 3),
            &[expected, &format!("| {line}"), "| a warning"],
        );
    }

    workspace.shell_script("talks/client", "read request; echo a traceback >&2; exit 1");
    assert_has(&workspace.run_alone("talks", clients.clone(), 3), &["lost its `client`", "| a traceback"]);

    // Nor does a check hold if no request has reached the system.
    workspace.shell_script("talks/client", IDLE);
    assert_has(&workspace.run_alone("talks", clients, 3), &["no operation of the load was answered"]);
}

#[test]
fn only_the_output_of_a_successful_check_refutes() {
    let cases = [
        ("echo a remark >&2", 0, "printed nothing on 2 replicas"),
        ("[ $REPLICA = 0 ] || echo sold 4", 1, "On node-1, the check \"rule\" printed:\n| sold 4"),
        ("echo syntax error; exit 1", 3, "exited with code 1"),
        (IDLE, 3, "did not end within 60s"),
    ];
    let workspace = Workspace::new();
    workspace.shell_script("idle/run", IDLE);
    let changes = json!({
        "services": { "node": { "process": { "replicas": 2 } } },
        "hypothesis": { "always": [{ "of": "node", "script": "rule" }] }
    });

    for (body, code, expected) in cases {
        workspace.shell_script("idle/checks/rule", body);
        assert_has(&workspace.run_alone("idle", changes.clone(), code), &[expected]);
    }
}

#[test]
fn whatever_is_not_simulated_ends_the_run_with_its_name() {
    let cases = [
        ("os.mkfifo('pipe')", "made the system call `mknodat`"),
        ("socket.socket().setsockopt(socket.SOL_SOCKET, socket.SO_RCVLOWAT, 9)", "`SO_RCVLOWAT`"),
        ("socket.socket(type=socket.SOCK_RAW, proto=1)", "used a raw socket"),
        ("socket.socket(type=socket.SOCK_DGRAM).sendto(b'x', ('224.0.0.9', 9))", "multicast"),
        (
            "threading.Thread(target=lambda: os.execv('/bin/true', ['true'])).start()",
            "`exec` from a secondary thread",
        ),
    ];
    let workspace = Workspace::new();
    for (statement, expected) in cases {
        workspace.python_script(
            "odd/run",
            &format!("import os, socket, threading, time\ntime.sleep(1.5)\n{statement}\ntime.sleep(9)"),
        );
        assert_has(&workspace.run_alone("odd", json!({}), 3), &["The run ended at 50", "python3", expected]);
    }
}
