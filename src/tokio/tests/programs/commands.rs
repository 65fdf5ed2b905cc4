//! Commands that need a real process, because they end it or use its standard output.

use std::process::{Command, Output};

use super::planted::{client_and_server, registry};
use super::*;

/// Repeats the calling test in a process of its own. Returns `None` in there.
fn in_own_process() -> Option<Output> {
    const MARK: &str = "PARTITA_TEST_IN_OWN_PROCESS";
    if std::env::var_os(MARK).is_some() {
        return None;
    }
    let name = std::thread::current().name().unwrap().to_owned();
    let mut test = Command::new(std::env::current_exe().unwrap());
    Some(test.args(["--exact", &name, "--nocapture", "--include-ignored"]).env(MARK, "1").output().unwrap())
}

#[test]
fn a_loop_that_never_yields_ends_the_command_as_inconclusive() {
    let Some(output) = in_own_process() else {
        let mut file = client_and_server(json!({ "SPIN": "1" }));
        file["faults"] = json!([{ "crash": { "where": ["back-0"], "at": "1s", "for": "1s" } }]);
        command(&registry(), "spin", &file, &["run", "--seed", "7"]);
        return;
    };

    let said = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(3), "{said}");
    assert!(
        said.contains("seed 7") && said.contains("front-0") && said.contains("`programs::planted::ask_back`"),
        "{said}"
    );
}

#[test]
#[ignore = "slow: use examples/async/check"]
fn a_refutation_before_such_a_loop_keeps_its_exit_code() {
    let Some(output) = in_own_process() else {
        let faulty = program(async || {
            assert!(std::env::var("LOOPS").as_deref() == Ok("yes"), "the planted one");
            while std::hint::black_box(true) {}
        });
        let file = file(json!({ "services": { "app": { "app": { "env": { "LOOPS": "no" } } } } }));
        let words =
            ["sweep", "--vary", r#"/services/app/app/env/LOOPS=["no","yes"]"#, "--seeds", "1..2", "--jobs", "1"];
        command(&alone(faulty), "late-spin", &file, &words);
        return;
    };

    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(1) && said.contains("without waiting for anything"), "{said}");
}

#[test]
fn the_lines_of_a_program_go_to_the_standard_error() {
    let Some(output) = in_own_process() else {
        run(&alone(program(async || println!("a line of the program"))), json!({}), 1);
        return;
    };

    let [printed, said] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    assert!(printed.contains("1 passed") && !printed.contains("of the program"), "{printed}");
    assert!(said.contains("a line of the program\n"), "{said}");
}
