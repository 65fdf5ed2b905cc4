//! Each fault that applies to processes has its effect, and blames no correct program.

use serde_json::{Value, json};

use crate::support::{Workspace, assert_has, merged};

/// Clients append to one Redis through a machine that has only a client.
pub fn store(durable: &str, faults: Value) -> Value {
    json!({
        "version": 1, "title": "One Redis", "duration": "3s", "settle": "1s", "network": { "latency": "1ms" },
        "services": {
            "app": { "process": { "program": "store", "passes_on_to": "store", "settings": { "APPENDONLY": "no" } } },
            "store": { "process": { "program": "store", "settings": { "APPENDONLY": durable } } }
        },
        "clients": {
            "users": { "calls": "app", "arrivals": { "constant": "20/s" }, "timeout": "1s", "operations": { "append": 2, "read": 1 } }
        },
        "faults": faults,
        "hypothesis": { "always": ["lost_writes", "doubled", "linearizable"] }
    })
}

pub fn crash(silent: bool) -> Value {
    json!({ "crash": { "where": ["store-0"], "at": "1s", "for": "500ms", "silent": silent, "disk_keeps": "everything" } })
}

#[test]
fn a_crash_keeps_the_data_folder_and_loses_the_memory() {
    let workspace = Workspace::new();
    for silent in [false, true] {
        workspace.scenario(&store("yes", json!([crash(silent)]))).explanations(0);

        // A silent machine refuses nothing while it is down.
        let log = workspace.read("out/logs/app-0.log");
        let is_early_refusal =
            |line: &str| line.trim_start().starts_with("1.2") && line.contains("ConnectionRefusedError");
        assert_eq!(log.lines().any(is_early_refusal), !silent, "{log}");
    }
    assert_has(&workspace.scenario(&store("no", json!([crash(false)]))).explanations(1), &["to be lost"]);
}

#[test]
fn an_operation_that_is_open_at_a_crash_has_an_unknown_outcome() {
    let faults = json!([
        { "pause": { "where": ["store-0"], "at": "1s", "for": "600ms" } },
        { "crash": { "where": ["app-0"], "at": "1490ms", "for": "10ms", "disk_keeps": "everything" } }
    ]);
    let workspace = Workspace::new();
    workspace.scenario(&store("yes", faults)).explanations(0);

    let history = workspace.read("out/history.jsonl");
    let operations = history.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let in_pause = |it: &Value| (1_000_000_000..1_480_000_000).contains(&it["invoked_ns"].as_u64().unwrap());
    let appends: Vec<_> = operations.filter(|it| in_pause(it) && it["operation"] == "append").collect();
    assert!(!appends.is_empty() && appends.iter().all(|it| it["outcome"] == "info"), "{appends:?}");
}

#[test]
fn tcp_hides_loss_and_reordering() {
    let fault = |family: &str, settings| json!({ family: merged(json!({ "links": { "from": ["store-0", "app-0"] }, "at": "0s", "for": "3s" }), settings) });
    let faults = json!([
        fault("loss", json!({ "share": "10%" })),
        fault("reordering", json!({ "share": "30%", "within": "20ms" }))
    ]);
    Workspace::new().scenario(&store("yes", faults)).explanations(0);
}

/// Returns the times at which node-0 has heard from node-1, each with the age of the message by its own clock.
fn gossip(fault: Value) -> Vec<(f64, f64)> {
    let workspace = Workspace::new();
    let changes =
        json!({ "duration": "3s", "services": { "node": { "process": { "replicas": 2 } } }, "faults": [fault] });
    workspace.run_alone("gossip", changes, 0);

    let lines = workspace.timed_lines("node-0").into_iter().filter(|(at, _)| (0.05..3.0).contains(at));
    lines.map(|(at, line)| (at, line.strip_prefix("node-1 ").unwrap().parse().unwrap())).collect()
}

/// Checks the age of the messages within the second of a fault, and that all others took the latency of 1 ms.
#[track_caller]
fn assert_ages(heard: &[(f64, f64)], during: Option<f64>) {
    let inside: Vec<_> = heard.iter().filter(|(at, _)| (1.25..1.95).contains(at)).collect();
    assert_eq!(inside.len(), if during.is_some() { 7 } else { 0 }, "{heard:?}");
    assert!(inside.iter().all(|(_, age)| (age - during.unwrap()).abs() < 0.001), "{heard:?}");

    let outside: Vec<_> = heard.iter().filter(|(at, _)| !(0.95..2.25).contains(at)).collect();
    assert!(outside.len() >= 15 && outside.iter().all(|(_, age)| (0.000_9..0.002).contains(age)), "{heard:?}");
}

#[test]
fn datagrams_meet_partitions_and_latency() {
    assert_ages(
        &gossip(json!({ "partition": { "groups": [["node-0"], ["node-1"]], "at": "1s", "for": "1s" } })),
        None,
    );
    assert_ages(
        &gossip(json!({ "latency": { "links": { "from": ["node-1"] }, "add": "200ms", "at": "1s", "for": "1s" } })),
        Some(0.201),
    );
}

#[test]
fn a_duplicated_datagram_arrives_twice() {
    let heard = gossip(
        json!({ "duplication": { "links": { "from": ["node-1"] }, "share": "100%", "after": "5ms", "at": "1s", "for": "1s" } }),
    );
    let count = |from, to| heard.iter().filter(|(at, _)| (from..to).contains(at)).count();
    assert_eq!((count(0.25, 0.95), count(1.25, 1.95)), (7, 14), "{heard:?}");
}

#[test]
fn chaos_draws_only_the_faults_that_apply() {
    let workspace = Workspace::new();
    let [report, _] =
        workspace.run(r#"run fsync.json --set /faults=[] --set /duration="8s" --set /chaos="harsh" --details"#, 0);
    assert!(report.contains("store crash") && !report.contains("store gray"), "{report}");
}

#[test]
fn each_machine_has_its_own_wall_clock() {
    let offset = json!({ "clock_offset": { "where": ["node-1"], "by": "-5s", "at": "1s", "for": "1s" } });
    assert_ages(&gossip(offset), Some(5.001));
}

#[test]
fn a_fast_clock_shortens_sleeps() {
    let heard =
        gossip(json!({ "clock_drift": { "where": ["node-1"], "rate": "1000000ppm", "at": "1s", "for": "1s" } }));
    assert_eq!(heard.iter().filter(|(at, _)| (1.225..1.725).contains(at)).count(), 10, "{heard:?}");
}

#[test]
fn a_paused_machine_finds_its_datagrams_afterwards() {
    let heard = gossip(json!({ "pause": { "where": ["node-0"], "at": "1s", "for": "1s" } }));
    assert_ages(&heard, None);
    assert!(heard.iter().filter(|(at, age)| (2.0..2.01).contains(at) && *age > 0.05).count() >= 9, "{heard:?}");
}

#[test]
fn a_machine_has_one_private_address_for_itself_and_its_peers() {
    let workspace = Workspace::new();
    workspace.python_script(
        "peers/run",
        r#"
import os, socket, time
own, peer = (socket.gethostbyname(f"node-{number}") for number in (os.environ["REPLICA"], 1 - int(os.environ["REPLICA"])))
listener = socket.create_server((own, 7000))
time.sleep(0.1)
outgoing = socket.create_connection((peer, 7000))
incoming, (caller, _) = listener.accept()
datagrams = socket.socket(type=socket.SOCK_DGRAM)
datagrams.connect((peer, 7000))
print(own, *(it.getsockname()[0] for it in (outgoing, incoming, datagrams)), peer, caller, outgoing.getpeername()[0])
time.sleep(9)"#,
    );
    workspace.run_alone("peers", json!({ "services": { "node": { "process": { "replicas": 2 } } } }), 0);
    assert_eq!(workspace.lines("node-0"), [[["10.101.0.1"; 4].join(" "), ["10.101.0.2"; 3].join(" ")].join(" ")]);
}

#[test]
fn a_closed_port_of_a_peer_refuses_a_datagram() {
    let workspace = Workspace::new();
    workspace.python_script(
        "asks/run",
        "import os, socket, time
time.sleep(1.5); near = socket.socket(type=socket.SOCK_DGRAM); near.settimeout(1)
near.connect((f'node-{1 - int(os.environ[\"REPLICA\"])}', 9)); near.send(b'x')
try: near.recv(1)
except OSError as error: print(type(error).__name__)
time.sleep(99)",
    );
    let mut changes = json!({ "services": { "node": { "process": { "replicas": 2 } } } });
    workspace.run_alone("asks", changes.clone(), 0);
    assert_eq!(workspace.lines("node-0"), ["ConnectionRefusedError"]);

    changes["faults"] = json!([{ "partition": { "groups": [["node-0"], ["node-1"]], "at": "0s", "for": "1s" } }]);
    workspace.run_alone("asks", changes, 0);
    assert_eq!(workspace.lines("node-0"), ["TimeoutError"]);
}

#[test]
fn a_step_of_the_clock_cancels_a_timer_that_asks_for_it() {
    let workspace = Workspace::new();
    workspace.python_script(
        "waits/run",
        "import ctypes, os, struct, time
libc = ctypes.CDLL(None); timer = libc.timerfd_create(time.CLOCK_REALTIME, 0)
libc.timerfd_settime(timer, 3, struct.pack('4q', 0, 0, int(time.time()) + 3600, 0), None)
try: os.read(timer, 8)
except OSError as error: print(error.strerror)
time.sleep(99)",
    );
    let step = json!({ "clock_step": { "where": ["node-0"], "at": "500ms", "by": "-30s" } });
    workspace.run_alone("waits", json!({ "faults": [step] }), 0);
    assert!(matches!(&workspace.timed_lines("node-0")[..], [(0.5..0.51, text)] if text == "Operation canceled"));
}

#[test]
fn each_machine_has_its_own_locks_on_the_files_of_the_host() {
    let workspace = Workspace::new();
    workspace.shell_script("locks/run", "exec 9< $0; flock -n 9 && exec sleep 99");
    workspace.run_alone("locks", json!({ "services": { "node": { "process": { "replicas": 2 } } } }), 0);
}

#[test]
fn a_server_that_exits_is_restarted_with_only_its_data_folder() {
    let workspace = Workspace::new();
    workspace.shell_script(
        "exits/run",
        "echo x >> kept; echo x >> /tmp/lost; echo $(cat kept) / $(cat /tmp/lost); sleep 1.5",
    );
    workspace.run_alone("exits", json!({ "duration": "2s", "settle": "100ms" }), 0);

    assert_eq!(workspace.lines("node-0")[..2], ["x / x", "x x / x"]);
    assert_has(&workspace.read("out/logs/node-0.log"), &["its `run` exited with code 0"]);
}

#[test]
fn only_its_own_fatal_signal_refutes_a_server() {
    let workspace = Workspace::new();
    workspace
        .python_script("dies/run", "import ctypes, time\ntime.sleep(1.5)\nprint('last words')\nctypes.string_at(0)");
    assert_has(&workspace.run_alone("dies", json!({}), 1), &["a process of node-0 died of SIGSEGV", "| last words"]);

    workspace.shell_script("dies/run", "sleep 9 & sleep 1.5; kill -ABRT $!; wait; echo killed; sleep 9");
    workspace.run_alone("dies", json!({}), 0);
    assert_has(&workspace.lines("node-0").concat(), &["killed"]);
}
