//! The commands that make many runs find planted bugs, and blame no correct twin.

use std::panic::{AssertUnwindSafe, catch_unwind};

use partita::process::Processes;
use partita::property::Property;
use partita::scenario::Registry;
use serde_json::{Value, json};

use crate::support::{Workspace, assert_has, is_full_tier};

const EVERYSEC: &str = r#"--set /services/store/process/settings/APPENDFSYNC="everysec""#;

/// Hunts in a file without its faults, and returns the report.
#[track_caller]
fn hunt(workspace: &Workspace, arguments: &str, code: i32) -> Value {
    serde_json::from_str(&workspace.run(&format!("hunt {arguments} --set /faults=[] --format json"), code)[0])
        .unwrap()
}

#[test]
fn a_lost_write_is_found_shrunk_told_and_kept() {
    let workspace = Workspace::new();
    let report = hunt(&workspace, &format!("fsync.json {EVERYSEC} --out bug.json --corpus corpus.jsonl"), 1);
    let failure = &report["failure"];
    assert_eq!((&failure["check"], &failure["shrunk"]["faults"]), (&json!("lost_writes"), &json!(1)));
    assert_has(
        failure["story"].as_str().unwrap(),
        &["hits store-0", "has undone unsynced writes to appendonly", "store-0 logs: "],
    );

    assert_has(&workspace.run("why bug.json", 1)[0], &["It holds without \"crash-", "No remedy was searched for"]);
    workspace.run("run bug.json --report bug.html", 1);
    assert_has(&workspace.read("bug.html"), &["store-0 logs: "]);
    workspace.run("corpus run corpus.jsonl", 0);
    workspace.run(r#"run bug.json --set /services/store/process/settings/APPENDFSYNC="always""#, 0);
}

#[test]
fn a_hunt_finds_a_server_that_aborts_at_its_recovery_and_quotes_its_log() {
    let workspace = Workspace::new();
    let recover = r#"python3 -Sc 'import os; print("the lock file is stale", flush=True); os.abort()'"#;
    workspace.shell_script(
        "store/run",
        &format!("[ -f lock ] && exec {recover}\ntouch lock\nexec redis-server --protected-mode no"),
    );

    let changes = r#"--set /hypothesis/always=["doubled"]"#;
    let [report, _] = workspace.run(&format!("hunt fsync.json --set /faults=[] {changes}"), 1);
    assert_has(&report, &["died of SIGABRT", "the lock file is stale", "shrunk to 1 fault"]);
}

/// A client whose `ask` has this body. `tell(line)` sends a command to the Redis of `store`, and returns the first line of its answer.
fn client_of_store(body: &str) -> String {
    let head = r#"
import os, socket, sys
sys.path.append(os.environ["PROGRAMS"])
from lines import serve
def tell(line, host="store"):
    with socket.create_connection((host, 6379), 0.2) as connection:
        connection.sendall(line.encode() + b"\r\n")
        return connection.makefile().readline()
def ask(request, timeout):"#;
    format!("{head}{body}\nserve(ask)")
}

#[test]
fn a_hunt_finds_damage_that_the_next_request_would_repair() {
    let workspace = Workspace::new();
    let ask = r#"
    open("stale", "w").close()
    tell("DEL page")
    os.path.exists("stale") and os.remove("stale")
    return {"outcome": "ok"}"#;
    workspace.python_script("app/client", &client_of_store(ask)).shell_script("app/run", "exec sleep 9999");
    workspace.shell_script("app/checks/fresh", "[ ! -f stale ] || echo the cache is stale");

    workspace.scenario(&json!({
        "version": 1, "title": "An invalidation without a retry", "duration": "1s",
        "services": { "store": { "process": { "program": "store" } }, "app": { "process": { "program": "app", "needs": ["store"] } } },
        "clients": { "users": { "calls": "app", "arrivals": { "poisson": "10/s" }, "operations": { "write": 1 } } },
        "hypothesis": { "always": [{ "of": "app", "script": "fresh" }] }
    }));

    // The first two seeds end with partitions.
    assert_has(&workspace.run("hunt test.json --seeds 0..2", 1)[0], &["the cache is stale"]);
}

#[test]
fn a_default_hunt_refutes_a_register_that_trusts_its_wall_clock() {
    let workspace = Workspace::new();
    workspace.scenario(&json!({
        "version": 1, "title": "A process that orders writes by its wall clock", "duration": "5s",
        "services": { "store": { "process": { "program": "newest", "crashes": "none" } } },
        "clients": { "app": { "calls": "store", "arrivals": { "poisson": "20/s" }, "operations": { "read": 1, "write": 1 } } },
        "hypothesis": { "always": ["linearizable"] }
    }));
    assert_eq!(hunt(&workspace, "test.json", 1)["failure"]["check"], "linearizable");

    hunt(&workspace, "test.json --seeds 0..8 --set /services/store/process/wrong_clocks=false", 0);
}

#[test]
#[ignore = "the full tier: it takes a processor minute"]
fn a_hunt_outlasts_a_driver_that_gives_up_after_half_a_minute() {
    let workspace = Workspace::new();
    let watch = "misses=0; while [ $misses -lt 10 ]; do sleep 3; timeout 1 redis-cli -h store ping >/dev/null 2>&1 && misses=0 || misses=$((misses + 1)); done";
    workspace.shell_script("app/run", &format!("{watch}\ntouch closed; exec sleep 9999"));
    workspace.shell_script("app/checks/connected", "[ ! -f closed ] || echo the driver has given up");
    workspace.scenario(&json!({
        "version": 1, "title": "A driver that gives up", "duration": "1s",
        "services": { "store": { "process": { "program": "store" } }, "app": { "process": { "program": "app", "needs": ["store"] } } },
        "clients": { "users": { "calls": "store", "arrivals": { "poisson": "10/s" }, "operations": { "read": 1 } } },
        "hypothesis": { "always": [{ "of": "app", "script": "connected" }] }
    }));
    assert_has(&workspace.run("hunt test.json", 1)[0], &["the driver has given up"]);
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_service_for_locks_is_no_second_store() {
    let workspace = Workspace::new();
    let ask = r#"
    if request["operation"] == "read":
        return {"outcome": "ok", "found": [int(tell("INCRBY last 0")[1:])]}
    if not tell("SET lock 1 NX", "locks").startswith("+OK"):
        return {"outcome": "fail"}
    tell("SET last %d" % (request["element"] + int(os.environ["SETTING_ERROR"])))
    return {"outcome": "ok"}"#;
    workspace.python_script("app/client", &client_of_store(ask)).shell_script("app/run", "exec sleep 9999");

    for error in [0, 1] {
        let app =
            json!({ "program": "app", "passes_on_to": "store", "needs": ["locks"], "settings": { "ERROR": error } });
        let redis = json!({ "process": { "program": "store" } });
        workspace.scenario(&json!({
            "version": 1, "title": "Only the first writer gets the lock", "duration": "1s",
            "services": { "store": redis, "locks": redis, "app": { "process": app } },
            "clients": { "users": { "calls": "app", "arrivals": { "constant": "3/s" }, "operations": { "append": 1 } } },
            "hypothesis": { "always": ["lost_writes", "doubled"] }
        }));
        workspace.explanations(error);
        assert_has(&workspace.read("out/history.jsonl"), &["the script `client` has answered `fail`"]);
    }

    let [report, _] = workspace.run(r#"run test.json --set /hypothesis/always=[{"of":"store","lost_writes":{}}]"#, 3);
    assert_has(&report, &["No client has asked this service"]);
}

#[test]
fn a_hunt_spares_what_the_file_does_not_allow_and_says_so() {
    let workspace = Workspace::new();
    let arguments = format!(
        r#"hunt fsync.json {EVERYSEC} --set /faults=[] --set /services/store/process/crashes="none" --seeds 0..2"#
    );
    assert_has(
        &workspace.run(&arguments, 0)[0],
        &["without crashes of store", "small sample", "--programs programs"],
    );
}

#[test]
fn a_fault_outlasts_its_burst_however_short_the_timeout_of_the_clients() {
    hunt(&Workspace::new(), r#"fsync.json --seeds 0..1 --set /clients/users/timeout="10ms""#, 0);
}

#[test]
fn a_redis_that_syncs_each_write_survives_every_attack() {
    let seeds = if is_full_tier() { 40 } else { 2 };
    let report = hunt(&Workspace::new(), &format!("fsync.json --seeds 0..{seeds}"), 0);
    assert_eq!(report["inconclusive"], 0);
    assert!(report["exposure"]["faults"].as_u64().unwrap() >= 10 * seeds, "{report:#}");
}

#[test]
#[ignore = "the full tier: it takes ten processor minutes"]
fn default_hunts_find_the_bugs_of_the_examples() {
    for (arguments, check) in [
        ("sentinel.json", "lost_writes"),
        (r#"etcd.json --set /services/etcd/process/settings/READS="serializable""#, "linearizable"),
        (r#"shop.json --set /services/app/process/settings/LOCK="no""#, "script:db"),
    ] {
        let failure = &hunt(&Workspace::new(), arguments, 1)["failure"];
        assert!(failure["check"] == check && failure["shrunk"]["faults"].as_u64().unwrap() <= 3, "{failure:#}");
    }
}

#[test]
#[ignore = "the full tier: it takes a processor hour"]
fn the_sound_examples_hold_for_thirty_seeds() {
    for file in ["etcd.json", "shop.json"] {
        let report = hunt(&Workspace::new(), &format!("{file} --seeds 0..30"), 0);
        assert!(report["inconclusive"].as_u64().unwrap() <= 2, "{report:#}");
    }
}

#[test]
#[ignore = "the full tier: it takes four processor minutes"]
fn a_review_finds_a_missing_timeout_and_a_retried_payment() {
    let findings = |timeout: &str, retry: &str| {
        let settings = json!({ "TIMEOUT": timeout, "RETRY": retry });
        let workspace = Workspace::new();
        workspace.scenario(&json!({
            "version": 1, "title": "A checkout", "duration": "5s", "network": { "latency": "1ms" },
            "services": {
                "app": { "process": { "program": "checkout", "passes_on_to": "store", "needed_by": { "store": ["pay"] }, "settings": settings } },
                "store": { "process": { "program": "store" } }
            },
            "clients": {
                "users": {
                    "calls": "app", "arrivals": { "poisson": "30/s" }, "timeout": "1s",
                    "endpoints": { "browse": { "read": 2 }, "pay": { "append": 1 } }
                }
            },
            "hypothesis": { "always": [{ "availability": { "at_least": "99%" } }, "lost_writes", "doubled"] }
        }));

        let [report, _] = workspace.run("weaknesses test.json", 1);
        assert_has(&report, &["redundancy:store.single", "More load was not tested"]);
        ["isolation:store.hang", "data:store.doubled"].map(|id| report.contains(id))
    };
    assert_eq!(findings("none", "yes"), [true, true]);
    assert_eq!(findings("100ms", "no"), [false, false]);
}

#[test]
fn a_property_test_finds_the_lost_write() {
    let workspace = Workspace::new();
    let programs = Processes::in_folder(workspace.path("programs"));
    let file = workspace.read("fsync.json").replace("\"always\" }", "\"everysec\" }");
    std::fs::write(workspace.path("test.json"), file).unwrap();

    let property =
        Property::new(programs.register(Registry::standard())).regressions(workspace.path("kept")).budget(3);
    let panic =
        catch_unwind(AssertUnwindSafe(|| property.check_file(workspace.path("test.json"), 0..2))).unwrap_err();
    assert_has(panic.downcast_ref::<String>().unwrap(), &["lost_writes", "crash"]);
}

#[test]
fn a_hunt_refutes_servers_that_miss_an_objective_without_faults() {
    // A request and its answer cannot cross the network in a microsecond.
    let too_fast = r#"--set /hypothesis={"always":["lost_writes",{"latency":{"quantile":"50%","at_most":"1us"}}]}"#;
    let report = hunt(&Workspace::new(), &format!("fsync.json {too_fast} --seeds 0..1"), 1);
    assert_eq!((&report["without_faults"]["check"], &report["runs"]), (&json!("latency"), &json!(1)));
}
