//! `.ci/run`, with stand-ins for its steps.

use std::process::Command;

use crate::support::{Folder, Printed, assert_says, text_of};

/// A step fails in its first command if a file `break-STEP` exists, and otherwise leaves a file `done/STEP`.
const STAND_INS: &str = r#"
perform() {
    test ! -e "break-$1"
    echo "test $1::case ... ok <${#1}.000s>"
    touch "done/$1"
}
"#;

/// Returns the output, and the steps that have passed.
fn run(folder: &Folder, arguments: &str, code: i32) -> (String, Vec<String>) {
    run_with_base(folder, "", arguments, code)
}

fn run_with_base(folder: &Folder, base: &str, arguments: &str, code: i32) -> (String, Vec<String>) {
    let _ = std::fs::remove_dir_all(folder.path("done"));
    std::fs::create_dir(folder.path("done")).unwrap();

    let mut command = Command::new("bash");
    command.arg(folder.path(".ci/run")).args(arguments.split_whitespace()).env("CI_BASE", base);
    (Printed::of(&command.output().unwrap(), arguments, code).stdout, folder.files("done"))
}

#[test]
fn it_goes_on_after_a_failure_and_repeats_only_the_failed_steps() {
    let folder = Folder::new("ci-resumes");
    folder.write(".ci/run", text_of(".ci/run")).write(".ci/steps", text_of(".ci/steps") + STAND_INS);
    let broken = ["break-format", "break-slow", "break-clippy"];
    for name in broken {
        folder.write(name, "");
    }

    let (printed, done) = run(&folder, "", 1);
    assert_eq!(
        done.join(" "),
        "book doc examples features installs package pages processes quick scripts tokio-lints wasm"
    );
    assert_says(&printed, &["failed: format slow clippy\n", "the slowest tests\n11.000 s  tokio-lints::case\n"]);

    for name in broken {
        std::fs::remove_file(folder.path(name)).unwrap();
    }
    assert_eq!(run(&folder, "slow full-laws", 0).1, ["full-laws", "slow"]);
    assert_eq!(run(&folder, "failed", 0).1, ["clippy", "format"]);
    assert_eq!(run(&folder, "failed", 0).1, [""; 0]);
    assert_eq!(run(&folder, "slow clipy", 2).1, [""; 0]);
}

#[test]
fn with_a_base_the_playground_is_tested_instead_of_checked() {
    let folder = Folder::new("ci-base");
    folder.write(".ci/run", text_of(".ci/run")).write(".ci/steps", text_of(".ci/steps") + STAND_INS);

    let (_, done) = run_with_base(&folder, "HEAD", "", 0);
    let is_done = |step: &str| done.iter().any(|it| it == step);
    assert_eq!(["pages", "playground", "wasm", "tokio-lints"].map(is_done), [true, true, false, false]);
}
