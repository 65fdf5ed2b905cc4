//! The assertions and the test templates of Antithesis. The scripts write the lines that its SDKs write.

use serde_json::{Value, json};

use crate::support::{Workspace, assert_has, merged};

const SETUP: &str = r#"echo '{"antithesis_setup":{"status":"complete"}}' > $ANTITHESIS_OUTPUT_DIR/sdk.jsonl"#;

/// Returns a command that reports an assertion. Like an SDK, it truncates the file first.
fn report(assert_type: &str, message: &str, condition: &str) -> String {
    let location = r#""location":{"file":"bank.go","begin_line":7},"details":{"sum":9}"#;
    let fields =
        format!(r#""assert_type":"{assert_type}","message":"{message}","hit":true,"must_hit":true,{location}"#);
    format!(
        r#"if {condition}; then held=true; else held=false; fi; echo '{{"antithesis_assert":{{{fields},"condition":'$held'}}}}' > $ANTITHESIS_SDK_LOCAL_OUTPUT"#
    )
}

/// A workload whose wall clock is an hour ahead from 1 s to 2 s, with one operation every half second for each of some prefixes.
fn template(prefixes: &[&str]) -> (Workspace, Value) {
    let workspace = Workspace::new();
    let entrypoint = format!("{}; sleep 2; {SETUP}; exec sleep infinity", report("always", "it starts", "true"));
    workspace.shell_script("work/run", &entrypoint);

    let client = |name: &str| json!({ "calls": "work", "arrivals": { "constant": "2/s" }, "operations": { "custom": { name: {} } } });
    let scenario = json!({
        "version": 1, "title": "A template", "duration": "3s", "network": { "latency": "1ms" },
        "services": { "work": { "process": { "program": "work" } } },
        "clients": Value::from_iter(prefixes.iter().map(|&name| (name, client(name)))),
        "faults": [{ "clock_offset": { "where": ["work-0"], "by": "1h", "at": "1s", "for": "1s" }, "may_miss": true }],
        "hypothesis": { "always": ["assertions"] }
    });
    (workspace, scenario)
}

const CLOCK_IS_RIGHT: &str = "[ $(date +%H) = 00 ]";

/// Returns the lines that the commands have printed, in their order.
fn printed(workspace: &Workspace) -> Vec<String> {
    let log = workspace.read("out/logs/work-0.log");
    log.lines().filter_map(|line| Some(line.split_once(" test    ")?.1.to_owned())).collect()
}

#[test]
fn a_false_assertion_refutes_although_later_lines_replace_it() {
    let (workspace, scenario) = template(&["parallel_driver"]);
    workspace
        .shell_script("work/tests/parallel_driver_clock", &report("always", "the clock is right", CLOCK_IS_RIGHT));
    let expected = ["At 1.0", "\"the clock is right\" failed on work-0, in bank.go:7", "\n| {\"sum\":9}"];
    assert_has(&workspace.scenario(&scenario).explanations(1), &expected);

    workspace.scenario(&merged(scenario, json!({ "faults": [] })));
    assert_has(&workspace.explanations(0), &["reached 2 assertions"]);

    let [report, _] = workspace.run("hunt test.json --out bug.json", 1);
    assert_has(&report, &["assertions (the clock is right)"]);
    workspace.run("run bug.json", 1);
}

#[test]
fn a_hunt_lists_the_assertions_that_no_seed_has_made_true() {
    let (workspace, scenario) = template(&["serial_driver"]);
    let reports = [
        report("sometimes", "the clock is wrong", &format!("! {CLOCK_IS_RIGHT}")),
        report("sometimes", "pigs fly", "false"),
    ];
    workspace.shell_script("work/tests/serial_driver_all", &reports.join("\n")).scenario(&scenario);

    let hunt: Value =
        serde_json::from_str(&workspace.run("hunt test.json --seeds 0..3 --format json", 0)[0]).unwrap();
    assert_eq!(hunt["unmet_assertions"], json!(["pigs fly"]));
    assert_has(&workspace.run("run test.json", 0)[0], &["Not judged", "\"pigs fly\"."]);
}

#[test]
fn a_command_of_a_template_refutes_only_if_it_fails_after_a_fault() {
    let cases = [
        (CLOCK_IS_RIGHT, 1, "The command tests/anytime_look of work-0 exited with code 1"),
        ("echo no module; exit 1", 3, "| no module"),
        ("[ $(date +%H) = 00 ] || no-such-tool", 3, "no-such-tool: not found"),
        ("echo ready > $ANTITHESIS_SDK_LOCAL_OUTPUT", 3, "it is no JSON object. The line is:\n| ready"),
    ];
    for (body, code, expected) in cases {
        let (workspace, scenario) = template(&["anytime"]);
        workspace.shell_script("work/tests/anytime_look", body);
        assert_has(&workspace.scenario(&scenario).explanations(code), &[expected]);
    }
}

#[test]
fn a_template_needs_its_setup_and_some_assertion() {
    let (workspace, scenario) = template(&["anytime"]);
    workspace.shell_script("work/tests/anytime_look", "true").shell_script("work/run", "exec sleep infinity");
    assert_has(&workspace.scenario(&scenario).explanations(3), &["no process has reported `antithesis_setup`"]);

    workspace.shell_script("work/ready", "true");
    assert_has(&workspace.explanations(3), &["No process has reached an assertion"]);
}

#[test]
fn the_commands_run_in_the_order_and_with_the_overlaps_of_their_prefixes() {
    let (workspace, mut scenario) = template(&["parallel_driver", "serial_driver", "anytime"]);
    for name in ["first_a", "parallel_driver_a", "serial_driver_a", "anytime_a", "finally_a", "helper_a"] {
        workspace.shell_script(&format!("work/tests/{name}"), &format!("echo +{name}; sleep 0.7; echo -{name}"));
    }

    // The serial driver comes at time zero, and later only if no parallel one runs.
    scenario["clients"]["parallel_driver"]["arrivals"] = json!({ "poisson": "10/s" });
    workspace.scenario(&scenario).explanations(0);

    let lines = printed(&workspace);
    assert_eq!(lines[..2], ["+first_a", "-first_a"]);
    assert_eq!(lines[lines.len() - 2..], ["+finally_a", "-finally_a"]);

    let mut running = Vec::new();
    let mut overlaps = std::collections::BTreeSet::new();
    for line in &lines {
        match line.split_at(1) {
            ("+", name) => {
                overlaps
                    .extend(running.iter().map(|&other: &&str| format!("{} {}", other.min(name), other.max(name))));
                running.push(name);
            }
            (_, name) => _ = running.remove(running.iter().position(|&other| other == name).unwrap()),
        }
    }
    let allowed = [
        "anytime_a anytime_a",
        "anytime_a parallel_driver_a",
        "anytime_a serial_driver_a",
        "parallel_driver_a parallel_driver_a",
    ];
    assert_eq!(Vec::from_iter(overlaps), allowed);
}

#[test]
fn a_singleton_runs_once_and_meets_the_faults_of_a_hunt() {
    let (workspace, scenario) = template(&["singleton_driver"]);
    let body = format!(
        "echo began; a=$(date +%s); sleep 100; {}",
        report("always", "it is on time", "[ $(($(date +%s) - a)) -lt 200 ]")
    );
    workspace.shell_script("work/tests/singleton_driver_all", &body).scenario(&scenario).explanations(0);
    assert_eq!(printed(&workspace), ["began"]);

    workspace.shell_script(
        "work/run",
        &format!("{}; {SETUP}; exec sleep infinity", report("always", "it has ended", "[ ! -e open ]")),
    );
    workspace.shell_script("work/tests/singleton_driver_all", "touch open; sync; sleep 8; rm open; sync");
    workspace.run("hunt test.json --set /faults=[] --no-shrink", 1);
}

#[test]
fn only_an_eventually_command_follows_a_driver_that_was_killed() {
    let (workspace, scenario) = template(&["serial_driver"]);
    workspace
        .shell_script("work/tests/serial_driver_loop", "sleep 9999")
        .shell_script("work/tests/finally_sum", "exit 1");
    assert_has(
        &workspace.scenario(&scenario).explanations(3),
        &["skipped because tests/serial_driver_loop did not end"],
    );

    workspace.shell_script("work/tests/eventually_up", "echo still down; exit 1");
    assert_has(&workspace.explanations(1), &["tests/eventually_up of work-0 exited with code 1", "| still down"]);
}

/// Returns a command that reports a true or a false `always`.
fn check(message: &str, is_true: bool) -> String {
    report("always", message, &is_true.to_string())
}

fn hunted(workspace: &Workspace, seeds: &str, code: i32) -> Value {
    serde_json::from_str(&workspace.run(&format!("hunt test.json --seeds {seeds} --format json"), code)[0]).unwrap()
}

#[test]
fn a_command_starts_although_no_client_names_it() {
    for name in ["anytime_audit", "anytime_Audit.sh", "serial_driver_audit", "parallel_driver_audit"] {
        let (workspace, scenario) = template(&["parallel_driver_write"]);
        workspace.shell_script("work/tests/parallel_driver_write", &check("the write was accepted", true));
        workspace.scenario(&merged(scenario, json!({ "faults": [] })));

        workspace.shell_script(&format!("work/tests/{name}"), &check("the books balance", false));
        assert_has(&workspace.explanations(1), &["\"the books balance\" failed"]);
        workspace.shell_script(&format!("work/tests/{name}"), &check("the books balance", true)).explanations(0);
    }
}

#[test]
fn a_template_needs_no_clients_and_its_kept_failure_passes_after_the_repair() {
    let (workspace, mut scenario) = template(&[]);
    scenario.as_object_mut().unwrap().remove("clients");
    workspace.shell_script("work/client", "cat > /dev/null").scenario(&scenario);
    workspace.shell_script("work/tests/parallel_driver_write", &check("the write was accepted", true));
    workspace.shell_script("work/tests/anytime_audit", &check("the books balance", false));

    assert_has(&workspace.run("hunt test.json --out bug.json", 1)[0], &["and 1 operation"]);
    workspace.run("run bug.json", 1);

    workspace.shell_script("work/tests/anytime_audit", &check("the books balance", true));
    workspace.run("run bug.json", 0);
    hunted(&workspace, "0..2", 0);
}

#[test]
fn no_client_is_added_if_an_expectation_would_count_its_operations() {
    let (workspace, mut scenario) = template(&["parallel_driver"]);
    scenario["hypothesis"]["always"] = json!(["assertions", { "availability": { "at_least": "50%" } }]);
    workspace.shell_script("work/tests/parallel_driver_write", "true");
    workspace.shell_script("work/tests/anytime_audit", &check("the books balance", false));
    assert_has(
        &workspace.scenario(&scenario).explanations(3),
        &["tests/anytime_audit of \"work\", which never started"],
    );
    assert_eq!(hunted(&workspace, "0..2", 3)["unexercised"][0]["reason"], "unstarted_command");

    scenario["clients"]["audit"] = scenario["clients"]["parallel_driver"].clone();
    scenario["clients"]["audit"]["operations"] = json!({ "custom": { "anytime_audit": {} } });
    workspace.scenario(&scenario).explanations(1);
}

#[test]
fn a_hunt_runs_the_singleton_and_the_other_drivers_under_different_seeds() {
    let (workspace, scenario) = template(&["parallel_driver"]);
    workspace.shell_script("work/tests/parallel_driver_write", "true").scenario(&scenario);
    workspace.shell_script("work/tests/singleton_driver_all", &check("the suite passes", false));
    assert_has(&workspace.run("run test.json", 0)[0], &["Not judged", "tests/singleton_driver_all"]);
    assert_has(&workspace.run("hunt test.json --seeds 0..1", 3)[0], &["tests/singleton_driver_all"]);
    workspace.run("hunt test.json --seeds 0..3 --no-shrink", 1);

    workspace.shell_script("work/tests/singleton_driver_all", &check("the suite passes", true));
    assert_eq!(hunted(&workspace, "0..3", 0)["inconclusive"], 0);
}

#[test]
fn a_final_command_has_to_run_under_some_seed() {
    let (workspace, calm) = template(&["parallel_driver"]);
    let crash = json!([{ "crash": { "where": ["work-0"], "at": "1200ms", "for": "500ms" } }]);
    let crashing = merged(calm.clone(), json!({ "faults": crash }));
    workspace.shell_script("work/tests/parallel_driver_write", "sleep 0.8");
    workspace.shell_script("work/tests/finally_audit", &check("the books balance", false));

    let expected = ["tests/finally_audit", "tests/parallel_driver_write died with its machine", "`eventually_`"];
    assert_has(&workspace.scenario(&crashing).explanations(3), &expected);
    workspace.scenario(&calm).explanations(1);

    workspace.shell_script("work/tests/finally_audit", &check("the books balance", true)).explanations(0);
    workspace.scenario(&merged(calm, json!({ "services": { "work": { "process": { "crashes": "none" } } } })));
    hunted(&workspace, "0..2", 0);
    workspace.shell_script("work/tests/parallel_driver_write", "sleep 9999");
    assert_eq!(hunted(&workspace, "0..2", 3)["unexercised"][0]["reason"], "skipped_final_command");

    // Another final command is enough for one run, but not for a hunt.
    workspace.shell_script("work/tests/eventually_up", "true").scenario(&crashing).explanations(0);
    assert_has(&workspace.run("hunt test.json --seeds 0..2", 3)[0], &["tests/finally_audit"]);
    std::fs::remove_file(workspace.path("programs/work/tests/finally_audit")).unwrap();
    hunted(&workspace, "0..2", 0);
}

#[test]
fn a_killed_anytime_command_does_not_rule_out_finally() {
    let (workspace, scenario) = template(&["parallel_driver"]);
    workspace.shell_script("work/tests/parallel_driver_write", "true");
    workspace.shell_script("work/tests/anytime_watch", "sleep 9999");
    workspace.shell_script("work/tests/finally_audit", &check("the books balance", false));
    workspace.scenario(&scenario).explanations(1);
}

/// Returns a command that declares an `always` without reaching it, as the catalogue of an SDK does.
fn declaration(message: &str) -> String {
    check(message, false).replace(r#""hit":true"#, r#""hit":false"#)
}

fn accepting(scenario: &Value, may_miss: Value) -> Value {
    merged(scenario.clone(), json!({ "hypothesis": { "always": [{ "assertions": { "may_miss": may_miss } }] } }))
}

#[test]
fn an_always_has_to_be_reached_unless_it_may_be_missed() {
    let (workspace, scenario) = template(&["parallel_driver"]);
    let driver = "work/tests/parallel_driver_write";
    workspace.shell_script(driver, &declaration("the books balance")).scenario(&scenario);
    assert_has(&workspace.explanations(3), &["\"the books balance\", which no process reached", "may_miss"]);
    assert_eq!(hunted(&workspace, "0..2", 3)["unexercised"][0]["reason"], "unreached_assertion");

    workspace.scenario(&accepting(&scenario, json!(["the books"]))).explanations(3);
    workspace.scenario(&accepting(&scenario, json!(["the books balance"]))).explanations(0);
    hunted(&workspace, "0..2", 0);
    workspace.shell_script(driver, &check("the books balance", false)).explanations(1);

    let long = "x".repeat(400);
    workspace
        .shell_script(driver, &declaration(&long))
        .scenario(&accepting(&scenario, json!([long])))
        .explanations(0);

    let or_unreachable = declaration("the books balance").replace(r#""must_hit":true"#, r#""must_hit":false"#);
    workspace.shell_script(driver, &or_unreachable).scenario(&scenario).explanations(0);
}

#[test]
fn one_seed_of_a_hunt_is_enough_to_reach_an_always() {
    let (workspace, scenario) = template(&["parallel_driver"]);
    workspace.shell_script("work/tests/parallel_driver_write", &declaration("the backup is whole"));

    // Only one seed in three runs the singleton.
    workspace.shell_script("work/tests/singleton_driver_restore", &check("the backup is whole", true));
    let lacking = hunted(workspace.scenario(&scenario), "0..1", 3)["unexercised"].to_string();
    assert_has(&lacking, &["the backup is whole"]);
    assert_eq!(hunted(&workspace, "0..3", 0)["unexercised"], json!([]));
}

#[test]
fn may_miss_is_a_list_of_messages() {
    let (workspace, scenario) = template(&[]);
    let cases =
        [(json!(true), "expected a list"), (json!([7]), "expected a string"), (json!([" "]), "whole message")];
    for (may_miss, expected) in cases {
        assert_has(&workspace.scenario(&accepting(&scenario, may_miss)).run("run test.json", 2)[1], &[expected]);
    }
}
