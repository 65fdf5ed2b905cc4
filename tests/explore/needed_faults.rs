//! Muted faults, and the report on the faults that a refuted run needs, in scenarios whose outcomes follow from arithmetic.

use partita::check::Verdict;
use partita::prelude::*;
use partita::scenario::{Run, Scenario};
use partita_explore::needed_faults::{FaultSearch, RepeatLimit};
use partita_report::{Audience, details, document, needed_sentences, outcome};
use serde_json::{Value as Json, json};

use crate::support::{self, Folder, Fragile, on_one_line};

const AUDIENCE: Audience<'_> =
    Audience { program: "partita", scenario: "a", width: 100, colour: false, options: &[] };

fn registry() -> Registry {
    const FRAGILE: Fragile = Fragile { checks: false, resumes: true, survives: true, is_restarted: false };
    Registry::standard().with("fragile", "Panics at a restart.", 1..=1, |_| Some(FRAGILE))
}

/// 100 reads in 10 s. Each second of an outage of `db` costs ten of them.
fn file(faults: Vec<Json>, at_least: &str) -> Json {
    json!({
        "version": 1, "title": "Outages", "duration": "10s", "network": { "latency": "1ms" }, "faults": faults,
        "services": { "db": { "single": {} }, "idle": { "single": {} } },
        "clients": { "users": { "calls": "db", "arrivals": { "constant": "10/s" }, "operations": { "read": 1 }, "attempts": 1, "timeout": "20ms" } },
        "hypothesis": { "always": [{ "availability": { "at_least": at_least } }] },
    })
}

fn crash(id: &str, service: &str, second: u64) -> Json {
    json!({ "id": id, "crash": { "where": [format!("{service}-0")], "at": format!("{}ms", 1_000 * second + 50), "for": "1s" } })
}

fn outage(id: &str, second: u64) -> Json {
    crash(id, "db", second)
}

fn harmless(id: &str) -> Json {
    let mut fault = crash(id, "idle", 0);
    fault["may_miss"] = json!(true);
    fault
}

fn scenario_and_run(file: &Json) -> (Scenario, Run) {
    let scenario = support::read_with(file, &registry());
    let run = support::run(&scenario, 1);
    (scenario, run)
}

fn search(run: &Run, limit: RepeatLimit) -> FaultSearch {
    let mut search = FaultSearch::new(run, limit);
    while search.advance(&registry(), |scenario, needs| scenario.run_with(1, needs)) {}
    search
}

fn statements(file: &Json, limit: RepeatLimit) -> String {
    let (_, run) = scenario_and_run(file);
    needed_sentences(&run, &search(&run, limit).results()).join("\n")
}

fn report(file: &Json) -> String {
    let (scenario, run) = scenario_and_run(file);
    outcome(&scenario, &run, &search(&run, RepeatLimit::default()).results(), &AUDIENCE)
}

#[track_caller]
fn check(file: &Json, expected: &str) {
    assert_eq!(statements(file, RepeatLimit::default()), expected);
}

#[test]
fn the_report_states_which_faults_suffice() {
    let [a, b, c, x, y] = [outage("a", 1), outage("b", 3), outage("c", 5), harmless("x"), harmless("y")];
    for (faults, at_least, expected) in [
        (vec![&a], "95%", r#"It holds without "a"."#),
        (vec![&x, &a], "95%", r#"It holds without "a"; "x" is not needed."#),
        (vec![&x, &y, &a], "95%", r#"It holds without "a"; the other two faults are not needed."#),
        (vec![&a, &b], "85%", r#"It needs "a" and "b" together."#),
        (
            vec![&a, &x, &b],
            "85%",
            r#"It is refuted with only "a" and "b", and it holds if any one of these is muted too; "x" is not needed."#,
        ),
        (vec![&a, &b, &x], "95%", r#"It is refuted with only "a", and also with only "b". It holds without them."#),
        (vec![&a, &b, &c], "95%", r#"It is refuted with only "a", and also with only "b", and also without them."#),
        (vec![&x], "95%", ""),
        // 100 answers are too few to confirm this limit.
        (vec![&a], "99.9%", r#"Without "a", 0 of 100 requests failed, but the check is undecided."#),
    ] {
        check(&file(faults.into_iter().cloned().collect(), at_least), expected);
    }
}

#[test]
fn a_check_may_need_no_fault_and_another_check_its_own() {
    let mut file = file(vec![harmless("x"), outage("a", 1)], "95%");
    let slow = json!({ "latency": { "quantile": 0.5, "at_most": "1ms" } });
    file["hypothesis"]["always"].as_array_mut().expect("a list").push(slow);
    check(
        &file,
        "availability: It holds without \"a\"; \"x\" is not needed.\n\
         latency: It is also refuted without the two faults: 50% within 2ms.",
    );
}

#[test]
fn a_surge_is_called_the_added_load() {
    let surge = json!({ "id": "rush", "surge": { "where": ["users"], "factor": 2, "at": "6s", "for": "1s" } });
    let mut file = file(vec![surge, harmless("x"), outage("a", 1)], "95%");
    check(&file, r#"It holds without "a"; the other fault and the added load are not needed."#);
    file["hypothesis"] = json!({ "always": [{ "figure": { "name": "operations", "at_most": 105 } }] });
    check(&file, r#"It holds without the added load "rush"; the two faults are not needed."#);
}

#[test]
fn the_search_says_how_far_it_came() {
    let file = file(vec![outage("a", 1), outage("b", 3), harmless("x"), harmless("y")], "85%");
    let stopped = |runs, events| statements(&file, RepeatLimit { runs, events });
    let after_one = "It holds without the four faults. The search for the needed faults stopped after 1 repeat.";
    assert_eq!(stopped(1, u64::MAX), after_one);
    let events = scenario_and_run(&file).1.events;
    assert_eq!(stopped(12, events * 3 / 2), after_one);
    assert_eq!(stopped(12, events - 1), "The search for the needed faults stopped before it had repeated the run.");
    assert_eq!(
        stopped(3, u64::MAX),
        r#"It is still refuted with only "a" and "b". The search for the needed faults stopped after 3 repeats."#
    );
}

#[test]
fn a_panic_needs_its_fault_and_its_repeats_are_bounded() {
    let mut file = file(vec![harmless("x"), crash("reboot", "own", 1), outage("later", 5)], "50%");
    file["services"]["own"] = json!({ "fragile": {} });
    check(&file, r#"no_panic: It holds without "reboot"; the other two faults are not needed."#);
    // Without the panic, the run has five times as many events.
    let (_, run) = scenario_and_run(&file);
    let search = search(&run, RepeatLimit { runs: 12, events: run.events * 2 });
    assert_eq!((search.repeats(), search.results()[0].without_faults), (0, None));
}

#[test]
fn a_muted_fault_is_shown_and_keeps_the_window_of_its_trigger() {
    let wipe = json!({ "where": ["db-0"], "at": { "acknowledged": { "operations": 20 } }, "for": "1s", "disk_keeps": "wiped" });
    let mut file = file(vec![json!({ "id": "wipe", "crash": wipe })], "95%");
    let (_, with) = scenario_and_run(&file);
    file["faults"][0]["muted"] = json!(true);
    let (scenario, muted) = scenario_and_run(&file);
    assert_eq!((muted.verdict, &muted.windows), (Verdict::Holds, &with.windows));
    assert!(with.notes.iter().any(|note| note.contains("does not promise")) && muted.notes.is_empty());
    assert!(report(&file).contains("crash \"wipe\" is muted\n"));
    assert!(details(&scenario, &muted, &[], &AUDIENCE).contains("s: muted\n"));
    assert_eq!([&with, &muted].map(|run| document("a", run)["faults"][0]["muted"].clone()), [false, true]);
}

#[test]
fn a_muted_fault_uses_no_budget() {
    let crash = |id: &str, node: &str, at: &str| json!({ "id": id, "keep": "majority", "crash": { "where": [node], "at": at, "for": "3s" } });
    let mut file = file(vec![crash("first", "idle-0", "1s"), crash("second", "idle-1", "2s")], "95%");
    file["services"]["idle"] = json!({ "majority_register": { "replicas": 3 } });
    assert!(scenario_and_run(&file).1.faults[1].targets.is_empty());
    file["faults"][0]["muted"] = json!(true);
    assert_eq!(scenario_and_run(&file).1.faults[1].targets.len(), 1);
}

#[test]
fn the_short_report_has_the_needed_fault_first_and_a_shared_cause_once() {
    let mut faults: Vec<_> = (0..6).map(|number| harmless(&format!("x{number}"))).collect();
    faults.push(outage("a", 1));
    let mut file = file(faults, "95%");
    let late = json!({ "latency": { "quantile": 0.91, "at_most": "10ms" } });
    file["hypothesis"]["always"].as_array_mut().expect("a list").push(late);
    file["clients"]["users"]["arrivals"]["constant"] = json!("20/s");
    let report = report(&file);
    let first_fault = report.lines().find(|line| line.contains(": crash "));
    assert_eq!(first_fault, Some("  1.05s to 2.05s: crash \"a\" of db-0"), "{report}");
    assert_eq!(
        (report.matches("  refuted  ").count(), report.matches("unanswered requests").count()),
        (2, 1),
        "{report}"
    );
    assert!(report.contains("  Each holds without \"a\"; the other six faults are not needed.\n"), "{report}");
    assert!(report.contains("\nwhy:      partita why a\n") && !report.contains("change:"), "{report}");
}

#[test]
fn a_write_that_a_store_lost_behind_a_handler_is_described_once() {
    let cut = json!({ "id": "cut", "partition": { "groups": [["db-0"], "rest"], "at": "2s", "for": "3s" } });
    let mut file = file(vec![cut], "0%");
    file["services"] = json!({
        "db": { "primary_replica": { "replicas": 3, "failover": { "after": "1s" } } },
        "api": { "handler": { "steps": [{ "call": "db" }] } },
    });
    file["clients"]["users"] =
        json!({ "calls": "api", "arrivals": { "constant": "10/s" }, "operations": { "append": 1 } });
    file["hypothesis"] = json!({ "always": ["lost_writes"] });
    let report = on_one_line(&report(&file));
    assert_eq!(
        ["The first lost write", "failover discarded"].map(|it| report.matches(it).count()),
        [1, 1],
        "{report}"
    );
    assert!(report.contains("2s to 5s: partition \"cut\""), "{report}");
}

#[test]
fn only_the_text_report_of_run_repeats_the_run() {
    let folder = Folder::new("needed-faults").with("lost.json", file(vec![outage("a", 1)], "95%").to_string());
    for (arguments, repeats) in [
        ("run lost.json", true),
        ("run lost.json --details", true),
        ("run lost.json --no-why", false),
        ("run lost.json --format json", false),
        ("suite lost.json", false),
    ] {
        let printed = folder.run(arguments, 1).stdout;
        assert_eq!(printed.contains("It holds without \"a\".\n"), repeats, "{arguments}: {printed}");
    }
    let printed = folder.run("run lost.json --seed 7 --set /settle=\"1s\" --no-why", 1).stdout;
    assert!(printed.contains("why:      partita why lost.json --seed 7 --set '/settle=\"1s\"'\n"), "{printed}");
}
