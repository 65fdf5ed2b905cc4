//! A process sees what it sees on Linux. The expected lines come from the same script, run without the tracer.

use std::process::Command;

use serde_json::json;

use crate::support::{Workspace, as_ordinary_user, is_full_tier};

fn assert_as_on_linux(program: &str, cases: u32, lines: usize) {
    let workspace = Workspace::new();
    let mut native = Command::new(workspace.path(&format!("programs/{program}/run")));
    native.arg("native").current_dir(workspace.path("")).env("SETTING_CASES", cases.to_string());
    let native = as_ordinary_user(&mut native).output().unwrap();
    let native = String::from_utf8([native.stdout, native.stderr].concat()).unwrap();
    assert_eq!(native.lines().count(), lines, "{native}");

    workspace.run_alone(
        program,
        json!({ "services": { "node": { "process": { "settings": { "CASES": cases } } } } }),
        0,
    );
    let traced = workspace.lines("node-0");
    let differences: Vec<_> =
        native.lines().zip(&traced).filter(|(native, traced)| native != traced).take(10).collect();
    assert!(differences.is_empty() && traced.len() == lines, "native, and then traced: {differences:#?}");
}

#[test]
fn the_corners_of_sockets_signals_timers_and_files_are_those_of_linux() {
    assert_as_on_linux("probes", 0, 21);
}

#[test]
fn the_flags_and_options_of_the_man_pages_are_those_of_linux() {
    assert_as_on_linux("corners", 0, 23);
}

#[test]
fn generated_system_calls_have_the_results_of_linux() {
    let cases = if is_full_tier() { 3_000 } else { 300 };
    assert_as_on_linux("generated", cases, cases as usize);
}

#[test]
fn postgresql_keeps_its_documented_behaviour_under_concurrency() {
    let workspace = Workspace::new();
    let changes = json!({
        "duration": "210s",
        "services": { "node": { "process": { "needs": ["db"] } }, "db": { "process": { "program": "postgres" } } },
        "faults": [{ "crash": { "where": ["db-0"], "at": "200s", "for": "1s", "disk_keeps": "everything" } }]
    });
    workspace.run_alone("sql", changes, 0);

    let lines = workspace.lines("node-0");
    assert!(lines.len() == 22 && lines.iter().all(|line| line.ends_with(" right")), "{lines:#?}");
}
