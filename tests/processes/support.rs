//! A folder with scenarios and programs, in which an ordinary user runs Partita.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;

const NOBODY: u32 = 65_534;

pub struct Workspace(TempDir);

#[expect(clippy::disallowed_methods, reason = "the tier is no part of a run")]
pub fn is_full_tier() -> bool {
    std::env::var_os("PARTITA_TIER").is_some_and(|tier| tier == "full")
}

/// Makes a command run without privileges, also if the tests run as root.
pub fn as_ordinary_user(command: &mut Command) -> &mut Command {
    if fs::metadata("/proc/self").unwrap().uid() == 0 { command.uid(NOBODY).gid(NOBODY) } else { command }
}

impl Workspace {
    /// Has the examples, the programs of the tests, and a copy of Partita, because the checkout may be closed to other users.
    pub fn new() -> Self {
        let workspace = Self(TempDir::with_prefix("partita-processes-").unwrap());
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        let sources = [
            root.join("examples/processes/."),
            root.join("tests/processes/programs"),
            env!("CARGO_BIN_EXE_partita").into(),
        ];
        assert!(Command::new("cp").arg("-R").args(sources).arg(workspace.path("")).status().unwrap().success());
        assert!(Command::new("chmod").args(["-R", "a+rwX"]).arg(workspace.path("")).status().unwrap().success());
        workspace
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    /// Writes a script of a program. A shell does that, because an open file of this process could not be executed in the meantime.
    pub fn script(&self, name: &str, text: &str) -> &Self {
        let path = self.path("programs").join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        let mut write = Command::new("sh");
        assert!(write.args(["-c", r#"printf %s "$1" > "$2""#, "sh", text]).arg(&path).status().unwrap().success());
        fs::set_permissions(path, Permissions::from_mode(0o755)).unwrap();
        self
    }

    pub fn shell_script(&self, name: &str, body: &str) -> &Self {
        self.script(name, &format!("#!/bin/sh\n{body}\n"))
    }

    pub fn python_script(&self, name: &str, body: &str) -> &Self {
        self.script(name, &format!("#!/usr/bin/python3 -Su\n{body}\n"))
    }

    pub fn scenario(&self, scenario: &Value) -> &Self {
        fs::write(self.path("test.json"), scenario.to_string()).unwrap();
        self
    }

    pub fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(self.path("partita"));
        command.args(arguments.split_whitespace()).args(["--programs", "programs"]).current_dir(self.path(""));
        as_ordinary_user(&mut command);
        command
    }

    /// Returns the standard output and the standard error of a command that exits with this code.
    #[track_caller]
    pub fn run(&self, arguments: &str, code: i32) -> [String; 2] {
        let output = self.command(arguments).output().unwrap();
        let printed = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        assert_eq!(output.status.code(), Some(code), "{arguments}\n{}\n{}", printed[0], printed[1]);
        printed
    }

    /// Runs `test.json`, keeps its results in `out`, and returns the explanations of its checks.
    #[track_caller]
    pub fn explanations(&self, code: i32) -> String {
        let document: Value =
            serde_json::from_str(&self.run("run test.json --out out --format json", code)[0]).unwrap();
        let checks = document["checks"].as_array().unwrap();
        checks.iter().map(|check| format!("{}\n", check["explanation"].as_str().unwrap())).collect()
    }

    /// Returns the lines that `run` has printed on a node, with their times in seconds.
    pub fn timed_lines(&self, node: &str) -> Vec<(f64, String)> {
        let log = self.read(&format!("out/logs/{node}.log"));
        let lines = log.lines().filter_map(|line| line.split_once(" run     "));
        lines.map(|(time, text)| (time.trim().parse().unwrap(), text.to_owned())).collect()
    }

    pub fn lines(&self, node: &str) -> Vec<String> {
        self.timed_lines(node).into_iter().map(|(_, text)| text).collect()
    }

    /// Runs a scenario without clients, whose service `node` has this program.
    #[track_caller]
    pub fn run_alone(&self, program: &str, changes: Value, code: i32) -> String {
        self.shell_script(&format!("{program}/checks/nothing"), "true");
        self.scenario(&merged(alone(program), changes)).explanations(code)
    }
}

pub fn alone(program: &str) -> Value {
    json!({
        "version": 1, "title": "A test", "duration": "1s", "network": { "latency": "1ms" },
        "services": { "node": { "process": { "program": program } } },
        "hypothesis": { "always": [{ "of": "node", "script": "nothing" }] }
    })
}

/// Adds the fields of one object to another, at any depth.
pub fn merged(mut base: Value, changes: Value) -> Value {
    let (Value::Object(_), Value::Object(fields)) = (&base, &changes) else { return changes };
    for (name, value) in fields {
        base[name] = merged(base[name].take(), value.clone());
    }
    base
}

#[track_caller]
pub fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is missing from:\n{text}");
    }
}
