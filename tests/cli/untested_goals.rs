//! `run` and `hunt` say which goals they have not tested, and name the command that does.

use partita::prelude::Registry;

use crate::support::{CopiesOf, Folder, Silent, assert_says, run_in_process, text_of};

/// Returns a folder that has one of the inputs as `design.json`.
fn folder_with(test: &str, input: &str) -> Folder {
    let folder = Folder::new(&format!("untested-{test}-{input}"));
    folder.write("design.json", text_of(format!("tests/cli/untested_goals/{input}.json")));
    folder
}

const REVIEW: &str = "weaknesses design.json";

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hunt_that_sets_an_objective_aside_names_what_holds() {
    for (input, scope) in
        [("optional", "lost_writes only"), ("one-server", "stale_reads only; not judged: lost_writes:store")]
    {
        let stdout = folder_with("aside", input).check("hunt design.json --seeds 0..4", 0, REVIEW, "").stdout;
        assert!(stdout.starts_with(&format!("HOLDS for {scope}.")), "{stdout}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hunt_spares_a_store_an_everyday_fault_only_if_the_file_expects_nothing_of_its_data() {
    let stores = [
        (r#"{"single":{"sync":"never"}}"#, "without crashes of store", "crash"),
        (r#"{"quorum":{"versions":"last_writer_wins"}}"#, "without wrong wall clocks of store", "clock"),
    ];
    for (store, limit, fault) in stores {
        let folder = folder_with("spared", "one-server");
        let hunt = |check: &str, seeds: &str, code| {
            let changes = format!("--set /services/store={store} --set /hypothesis/always=[{check}]");
            folder.run(&format!("hunt design.json --seeds {seeds} {changes}"), code).stdout
        };

        let stdout = hunt(r#"{"liveness":{"within":"60s"}}"#, "0..2", 0);
        assert!(stdout.starts_with("HOLDS") && stdout.contains(limit), "{stdout}");
        let stdout = hunt(r#""stale_reads""#, "0..100", 1);
        assert!(stdout.contains(fault), "{stdout}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hunt_that_judges_everything_simply_holds() {
    let command = r#"hunt design.json --seeds 0..4 --set /hypothesis/always=["stale_reads","lost_writes"]"#;
    let stdout = folder_with("whole", "one-server").run(command, 0).stdout;
    assert!(stdout.starts_with("HOLDS  No failure") && !stdout.contains("weaknesses"), "{stdout}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hunt_with_nothing_to_check_runs_no_seed() {
    let folder = folder_with("nothing", "healthy-shared-workers");
    let command = r#"hunt design.json --seeds 0..4 --set /duration="2s""#;
    let stdout = folder.check(command, 3, REVIEW, "").stdout;
    assert!(stdout.starts_with("INCONCLUSIVE  There is nothing to check"), "{stdout}");
    assert_eq!(folder.document(command, 3)["runs"], 0);

    // The shop acknowledges writes, which implies a check.
    folder_with("nothing", "shop").check(command, 0, "HOLDS for lost_writes only.", "");
}

#[test]
fn a_hunt_with_nothing_to_check_still_runs_code_that_may_panic() {
    let registry =
        Registry::standard().with("single", "Replaces a built-in kind.", 1..=1, |_| Some(CopiesOf(Silent)));
    let file = folder_with("own", "one-server").path("design.json").display().to_string();
    let arguments = ["hunt", &file, "--seeds", "0..2", "--set", "/hypothesis={}"];

    let (code, stdout, stderr) = run_in_process(&registry, &arguments);
    assert!(code == 3 && stdout.contains("No failure in 2 seeds"), "{stdout}{stderr}");
}

#[test]
fn a_goal_of_recovery_without_a_fault_is_untested() {
    let folder = folder_with("recovery", "recovery-goal");
    assert_says(&folder.check("run design.json", 3, REVIEW, "").stdout, &["The scenario has no faults"]);

    let endless =
        r#"run design.json --set /faults=[{"pause":{"where":["web-0"],"at":"29s"}}] --set /hypothesis/always=[]"#;
    let stdout = folder.check(endless, 3, "no time from 5s after the faults", "").stdout;
    assert!(!stdout.contains("weaknesses"), "{stdout}");
}

#[test]
fn only_a_healthy_run_suggests_a_review() {
    let folder = folder_with("healthy", "optional");
    folder.check("run design.json", 0, REVIEW, "");

    let refuted = folder.run(r#"run design.json --set /hypothesis/always=[{"latency":{"at_most":"1us"}}]"#, 1).stdout;
    assert!(!refuted.contains("weaknesses"), "{refuted}");
}
