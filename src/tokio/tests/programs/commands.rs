//! Commands that need a real process, because they end it or use its standard output.

use std::process::{Command, Output, Stdio};

use super::planted::{client_and_server, registry};
use super::*;

/// Repeats the calling test in a process of its own. Returns `None` in there.
fn in_own_process() -> Option<Output> {
    Some(own_process()?.output().unwrap())
}

fn own_process() -> Option<Command> {
    const MARK: &str = "PARTITA_TEST_IN_OWN_PROCESS";
    if std::env::var_os(MARK).is_some() {
        return None;
    }
    let name = std::thread::current().name().unwrap().to_owned();
    let mut test = Command::new(std::env::current_exe().unwrap());
    test.args(["--exact", &name, "--nocapture", "--include-ignored"]).env(MARK, "1");
    Some(test)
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
#[ignore = "slow: use examples/async/check"]
fn a_lock_that_is_taken_twice_ends_the_command_as_inconclusive() {
    #[inline(never)]
    fn add_to_itself(counter: &Mutex<u32>) {
        let mut count = counter.lock().unwrap();
        *count += *counter.lock().unwrap();
    }

    let Some(output) = in_own_process() else {
        let faulty = program(async || add_to_itself(&Mutex::new(1)));
        command(&alone(faulty), "deadlock", &file(json!({})), &["sweep", "--seeds", "70..74", "--jobs", "4"]);
        return;
    };

    let said = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(3), "{said}");
    assert!(
        said.contains("of seed 7") && said.contains("app-0 has blocked") && said.contains("add_to_itself"),
        "{said}"
    );
}

#[test]
#[ignore = "slow: use examples/async/check"]
fn a_program_whose_output_is_read_late_has_no_deadlock() {
    let Some(mut test) = own_process() else {
        // The lines of either run exceed the buffer of a pipe, so one run waits for the reader and the other for the first.
        let talkative = program(async || (0..20_000).for_each(|line| eprintln!("line {line} of the program")));
        let words = ["sweep", "--seeds", "1..3", "--jobs", "2"];
        command(&alone(talkative), "late-reader", &file(json!({})), &words);
        return;
    };

    let child = test.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    std::thread::sleep(Duration::from_secs(20));
    let output = child.wait_with_output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{:?}", said.lines().find(|line| line.contains("error")));
    assert!(said.matches("line 19999 of").count() >= 2);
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
