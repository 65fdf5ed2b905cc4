//! The errors about real processes that need no run. `tests/processes` has the tests that start some.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

use serde_json::{Value, json};

use crate::support::Folder;

const SCRIPT: &str = "#!/bin/sh\nexit 1\n";

fn write_script(folder: &Folder, name: &str, text: &str, mode: u32) {
    let name = format!("programs/server/{name}");
    folder.write(&name, text);
    fs::set_permissions(folder.path(&name), Permissions::from_mode(mode)).unwrap();
}

/// Returns a folder with a valid program and the scenario `a.json`, in which one value is replaced.
fn folder_with(test: &str, pointer: &str, value: Value) -> Folder {
    let mut scenario = json!({
        "version": 1, "title": "A server", "duration": "1s",
        "services": { "db": { "process": { "program": "server", "replicas": 3, "settings": {} }, "host": {} } },
        "clients": { "users": { "calls": "db", "arrivals": { "constant": "10/s" }, "operations": { "read": 1, "write": 1 } } },
        "faults": [],
        "hypothesis": { "always": ["linearizable"] }
    });
    *scenario.pointer_mut(pointer).unwrap() = value;

    let folder = Folder::new(test).with("a.json", scenario.to_string());
    write_script(&folder, "run", SCRIPT, 0o755);
    write_script(&folder, "client", SCRIPT, 0o755);
    folder
}

fn valid_folder(test: &str) -> Folder {
    folder_with(test, "/version", json!(1))
}

#[test]
fn no_command_accepts_processes_without_the_flag() {
    let folder = valid_folder("processes-consent");
    let commands =
        ["run", "validate", "sweep", "hunt", "weaknesses", "why", "explore", "crashes", "topology", "compare a.json"];
    for command in commands {
        folder.check(&format!("{command} a.json"), 2, "", "needs `--programs DIR`");
    }

    folder.run("validate a.json --programs programs", 0);
    folder.check("run a.json --programs elsewhere", 2, "", "--programs elsewhere: there is no such folder");
    for command in ["weaknesses --repair b.json", "explore", "crashes"] {
        folder.check(&format!("{command} a.json --programs programs"), 2, "", "cannot use real processes");
    }
}

#[test]
fn a_script_that_cannot_be_executed_is_named_with_its_cause() {
    for (name, text, mode, expected) in [
        ("run", SCRIPT, 0o644, "run `chmod +x programs/server/run`"),
        ("run", "#!/bin/sh\r\nexit 1\r\n", 0o755, "programs/server/run has Windows line endings"),
        ("ready", "\u{feff}#!/bin/sh\n", 0o755, "programs/server/ready begins with a byte order mark"),
        ("setup", "", 0o755, "has to begin with a line that names its interpreter"),
        ("client", "#!/usr/bin/pyton\n", 0o755, "the interpreter \"/usr/bin/pyton\", which is not installed"),
        ("ready.sh", SCRIPT, 0o755, "ready.sh has to be named programs/server/ready"),
    ] {
        let folder = valid_folder("processes-scripts");
        write_script(&folder, name, text, mode);
        folder.check("run a.json --programs programs", 2, "", expected);
    }

    for (name, expected) in
        [("run", "programs/server/run is missing"), ("client", "needs the script programs/server/client")]
    {
        let folder = valid_folder("processes-scripts");
        fs::remove_file(folder.path(&format!("programs/server/{name}"))).unwrap();
        folder.check("run a.json --programs programs", 2, "", expected);
    }
}

#[test]
fn a_file_can_neither_name_a_command_nor_ask_for_what_cannot_apply() {
    let fault = |family: &str, mut settings: Value| {
        settings["at"] = json!("100ms");
        settings["for"] = json!("100ms");
        json!([{ family: settings }])
    };
    for (pointer, value, expected) in [
        ("/services/db/process/program", json!("../server"), "not a path"),
        ("/services/db/process/program", json!("sever"), "its programs are: server"),
        ("/services/db/process/settings", json!({ "A": "$(id)" }), "letters, digits"),
        ("/services/db/process/settings", json!({ "A=B": 1 }), "only letters, digits"),
        ("/services/db/host", json!({ "cpu": "1ms" }), "a cost in processor time cannot apply"),
        ("/hypothesis/always", json!([{ "of": "db", "script": "../run" }]), "not a path"),
        ("/hypothesis/always", json!([{ "of": "db", "script": "rule" }]), "programs/server/checks/rule is missing"),
        ("/hypothesis/always", json!([{ "script": "rule" }]), "a script needs \"of\""),
        (
            "/faults",
            fault("crash", json!({ "where": ["db-0"], "disk_keeps": { "backup": "50ms" } })),
            "have no backups",
        ),
        ("/faults", fault("bit_rot", json!({ "where": ["db-1"], "share": "1%" })), "never damage a sector"),
        ("/faults", fault("slow", json!({ "where": ["db-1"], "cpu": 2 })), "takes no simulated time"),
        ("/faults", fault("pause", json!({ "where": { "leader": { "of": "db" } } })), "does not know their leader"),
    ] {
        folder_with("processes-files", pointer, value).check("validate a.json --programs programs", 2, "", expected);
    }
}
