//! Ctrl-C, and time limits: what is done is kept and told, and the exit code of what was interrupted is 130.
//!
//! The tests that interrupt a short search exist only without optimisation, because optimised code could finish before the signal.

use std::process::{Child, Command, Stdio};

use partita::scenario::{Registry, Scenario};
use partita_explore::CorpusEntry;
use serde_json::Value;

use crate::support::{self, ENDLESS, Folder, Printed, REFUTED, SMALL, assert_says, end_of};

/// Enough seeds to leave time for an interruption.
const MANY: &str = "0..2000000000";

/// Starts the binary, waits until `is_time`, interrupts it, and waits for its end.
fn interrupted(folder: &Folder, arguments: &str, is_time: impl Fn(&Child) -> bool) -> Printed {
    let mut command = folder.command(arguments);
    let mut running = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the binary runs");
    while !is_time(&running) {
        assert_eq!(running.try_wait().expect("a child"), None, "{arguments}: it ended before it was interrupted");
        std::thread::yield_now();
    }
    let kill = format!("kill -INT {}", running.id());
    assert!(Command::new("sh").args(["-c", &kill]).status().expect("a shell").success());
    Printed::of(&end_of(running), arguments, 130)
}

/// No command waits for the end of a run that it has begun.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_run_that_is_under_way_is_given_up() {
    let folder = Folder::new("interrupted-run").with("endless.json", ENDLESS).with("small.json", SMALL);
    let check = |arguments: &str, says: &str| {
        let printed = interrupted(&folder, arguments, hears);
        assert!(printed.stdout.contains(says) || printed.stderr.contains(says), "{arguments}: {}", printed.stderr);
    };
    check("sweep endless.json --seeds 0..9 --jobs 1", "interrupted: 0 runs are done, 9 are not");
    check("compare endless.json endless.json --seeds 0..9", "interrupted: 0 of 9 seeds have run under both");
    check("tolerate endless.json --vary /network/loss=0%..2%", "Interrupted; the results so far");
    check("why endless.json", "interrupted in the first run");
    check("explore endless.json", "no run was completed: interrupted");
    check("shrink endless.json --out x.json", "interrupted before the first run of endless.json ended");
    folder.write("corpus.jsonl", corpus());
    check("corpus run corpus.jsonl", " of 2 runs replayed");
    // After half a second of processor time, the last run of the corpus is under way.
    let printed =
        interrupted(&folder, "corpus run corpus.jsonl", |process| hears(process) && user_ticks(process) > 50);
    assert!(printed.stderr.contains(" of 2 runs replayed"), "{}", printed.stderr);
    assert!(!folder.files(".").contains(&"x.json".to_owned()));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_interrupted_hunt_keeps_its_failure() {
    let folder = Folder::new("interrupted-hunt");
    folder.write("race.json", support::text_of("tests/explore/hunting/shrink-stalls.json"));

    let printed = interrupted(&folder, "hunt race.json --out bug.json", |_| folder.path("bug.json").exists());
    assert!(printed.stdout.starts_with("REFUTED"), "{}", printed.stdout);
    folder.run("run bug.json --no-why", 1);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_interrupted_hunt_does_not_pass() {
    let folder = Folder::new("interrupted-pass").with("small.json", SMALL);
    let has_run_seeds = |process: &Child| hears(process) && user_ticks(process) > 200;
    folder.run("hunt small.json --seeds 0..20", 0);

    let hunt = format!("hunt small.json --seeds {MANY} --jobs 1");
    let printed = interrupted(&folder, &hunt, has_run_seeds);
    assert!(printed.stdout.starts_with("INCONCLUSIVE  No failure in "), "{}", printed.stdout);
    assert!(printed.stdout.contains("the hunt was interrupted"), "{}", printed.stdout);

    let printed = interrupted(&folder, &format!("{hunt} --format json"), has_run_seeds);
    let result: Value = serde_json::from_str(&printed.stdout).expect("JSON");
    assert_eq!(result["verdict"], "inconclusive");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_interrupted_review_reports_its_results_and_keeps_whole_ones() {
    // The many hops in front of the store make the review long.
    let mut design: Value = serde_json::from_str(REFUTED).expect("JSON");
    for hop in 0..40 {
        let next = if hop == 0 { "store".to_owned() } else { format!("hop{}", hop - 1) };
        design["services"][format!("hop{hop}")] =
            serde_json::json!({ "handler": { "replicas": 2, "steps": [{ "call": next }] } });
    }
    design["clients"]["shoppers"]["calls"] = "hop39".into();
    design["clients"]["shoppers"]["arrivals"]["constant"] = "10/s".into();

    let folder = Folder::new("interrupted-review");
    folder
        .write("long.json", design.to_string())
        .write("lost.json", REFUTED)
        .run("weaknesses lost.json --out found", 1);
    let earlier = folder.read("found/findings.index");

    // The signal has to come after the first experiment, which unoptimised code reaches much later.
    let ticks = if cfg!(debug_assertions) { 2_000 } else { 100 };
    let arguments = "weaknesses long.json --jobs 1 --out found --report page.html --format json";
    let printed = interrupted(&folder, arguments, |process| hears(process) && user_ticks(process) > ticks);
    let review: Value = serde_json::from_str(&printed.stdout).expect("JSON");
    let experiments = review["experiments"].as_array().expect("a list");
    assert_ne!(experiments[0]["result"], "not_tested");
    assert_eq!(experiments[experiments.len() - 1]["reason"], "the search was interrupted");

    assert!(folder.read("page.html").contains("The search was interrupted."));
    assert_eq!(folder.read("found/findings.index"), earlier);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_interrupted_repair_never_replaces_its_design() {
    let folder = Folder::new("interrupted-repair");
    let design = support::text_of("tests/cli/whole_repairs/draft.json");
    folder.write("a.json", &design);

    let printed = interrupted(&folder, "weaknesses a.json --repair a.json --jobs 1", |process| {
        hears(process) && user_ticks(process) > 30
    });
    assert_eq!(folder.read("a.json"), design);
    assert_eq!(folder.path("a.partial.json").exists(), printed.stderr.contains("a.partial.json has the best design"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
#[cfg(debug_assertions)]
fn an_interrupted_search_for_remedies_prints_what_it_has() {
    let folder = Folder::new("interrupted-why");
    let stdout = folder.path("stdout");
    let mut command = folder.command("why patterns/refusals-cost-work --set /duration=\"2s\" --jobs 1");
    let file = std::fs::File::create(&stdout).expect("a file");
    let running = command.stdout(file).stderr(Stdio::piped()).spawn().expect("the binary runs");
    // The refuted check is printed before the search starts.
    while folder.read("stdout").is_empty() {
        std::thread::yield_now();
    }
    assert!(
        Command::new("sh").args(["-c", &format!("kill -INT {}", running.id())]).status().expect("a shell").success()
    );
    Printed::of(&end_of(running), "why", 130);
    assert!(folder.read("stdout").contains("then it was stopped"), "{}", folder.read("stdout"));
}

/// The files are written before the repeats, and the report after them.
#[test]
fn interrupted_repeats_leave_the_report_of_the_run() {
    let folder = Folder::new("interrupted-repeats");
    // The client is down for all but the first second, so only the repeat without that fault is long.
    let file = r#"{
      "version": 1, "title": "Long repeat", "duration": "100h", "services": { "store": { "single": {} } },
      "clients": { "c": { "calls": "store", "arrivals": { "closed": { "sessions": 1, "think": "10ms" } }, "operations": { "read": 1 } } },
      "faults": [{ "crash": { "where": ["c"], "at": "1s" } }],
      "hypothesis": { "always": [{ "figure": { "name": "operations", "at_least": 1000 } }] }
    }"#;
    folder.write("long.json", file);
    let is_written = |_: &Child| folder.path("out/manifest.json").exists();
    let printed = interrupted(&folder, "run long.json --out out", is_written);
    assert_says(&printed.stdout, &["REFUTED", "needed faults stopped"]);
    assert!(printed.stderr.contains("the run itself is complete"), "{}", printed.stderr);
}

/// A corpus of a run that is small, and of one that is endless.
fn corpus() -> String {
    let read = |text: &str| Scenario::parse("kept", text.as_bytes(), &Registry::standard()).expect("it is right");
    let small = read(SMALL);
    let run = support::run(&small, 5);
    let line = |scenario: &Scenario| CorpusEntry::of_run("kept", scenario, &run).line() + "\n";
    line(&small) + &line(&read(ENDLESS))
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_time_limit_ends_the_run_that_is_under_way() {
    let folder = Folder::new("time-limit").with("endless.json", ENDLESS);
    let arguments = "shrink endless.json --time 10ms --out x.json";
    let mut command = folder.command(arguments);
    let running = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the binary runs");
    let printed = Printed::of(&end_of(running), arguments, 2);
    assert!(printed.stderr.contains("the time limit expired before the first run"), "{}", printed.stderr);
}

/// The time to read a file counts, and what was judged by then is told.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_time_limit_leaves_behind_what_is_late() {
    let folder = Folder::new("late-history");
    folder.write("fine.edn", "{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :read, :value nil}");
    let check = |arguments: &str, says: &str| {
        let mut command = folder.command(arguments);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut running = command.spawn().expect("the binary runs");
        // Nothing is written there, and it is not closed, so its reader waits for ever.
        let endless = running.stdin.take();
        let printed = Printed::of(&end_of(running), arguments, 3);
        assert!(printed.stdout.contains(says), "{arguments}: {}", printed.stdout);
        drop(endless);
    };
    let late = "/dev/stdin: unknown: the time limit expired before it was read and judged\n";
    check("history /dev/stdin --time-limit 10ms", late);
    check("history /dev/stdin fine.edn --time-limit 10ms", late);
    check("history /dev/stdin --model bank --time-limit 10ms --format json", "\"verdict\": \"unknown\"");
}

/// Whether a process hears of an interruption, instead of dying of it: the second bit of the signals that it catches.
fn hears(process: &Child) -> bool {
    let status = std::fs::read_to_string(format!("/proc/{}/status", process.id())).unwrap_or_default();
    let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:"));
    caught.is_some_and(|mask| u64::from_str_radix(mask.trim(), 16).is_ok_and(|mask| mask & 2 != 0))
}

/// Returns the processor time of a process in clock ticks: the twelfth field after its name.
fn user_ticks(process: &Child) -> u64 {
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", process.id())).unwrap_or_default();
    stat.rsplit(')').next().and_then(|fields| fields.split_whitespace().nth(11)?.parse().ok()).unwrap_or(0)
}

#[test]
fn an_interrupted_sweep_keeps_its_rows() {
    let folder = Folder::new("interrupted-sweep").with("small.json", SMALL);
    let rows = folder.path("out/rows.partial.jsonl");
    let made =
        |_: &Child| std::fs::read(&rows).is_ok_and(|bytes| bytes.iter().filter(|&&byte| byte == b'\n').count() > 3);
    let sweep = format!("sweep small.json --seeds {MANY} --out out --jobs 1");
    let printed = interrupted(&folder, &sweep, made);
    assert!(printed.stderr.contains("interrupted: ") && printed.stderr.contains("--resume"), "{}", printed.stderr);
    assert!(printed.stdout.contains("small.json: "), "{}", printed.stdout);
    assert_eq!(folder.files("out"), ["rows.partial.jsonl"]);
    let before = folder.read("out/rows.partial.jsonl");
    interrupted(&folder, &format!("{sweep} --resume"), hears);
    assert!(folder.read("out/rows.partial.jsonl").lines().count() >= before.lines().count());
}

#[test]
fn an_interrupted_comparison_says_what_it_knows() {
    let folder = Folder::new("interrupted-compare").with("small.json", SMALL);
    let printed = interrupted(&folder, &format!("compare small.json small.json --seeds {MANY} --jobs 1"), hears);
    assert!(printed.stderr.contains(" of 2000000000 seeds "), "{}", printed.stderr);
    assert!(printed.stdout.contains(", each run with both"), "{}", printed.stdout);
}

#[test]
fn an_interrupted_search_is_marked() {
    let folder = Folder::new("interrupted-tolerate").with("small.json", SMALL);
    let command = "tolerate small.json --vary /network/loss=0%..2% --margin 0.001 --seeds 0..2000000000 --out out";
    let printed = interrupted(&folder, command, hears);
    let document = folder.json("out/tolerance.json");
    assert_eq!(document["interrupted"], true);
    assert!(printed.stdout.contains("Interrupted; the results so far. No point was decided."), "{}", printed.stdout);
    assert!(!printed.stdout.contains("All of these"), "there are none: {}", printed.stdout);
}

#[test]
#[cfg(debug_assertions)]
fn interrupted_shrinking_writes_the_best_so_far() {
    let folder = Folder::new("interrupted-shrink").with("lost.json", REFUTED);
    // Nothing shows from outside that the first run has ended, so an interruption that came too early is repeated later.
    let after = |ticks: u64| {
        let is_time = |process: &Child| hears(process) && user_ticks(process) >= ticks;
        interrupted(&folder, "shrink lost.json --seed 3 --out smaller.json", is_time)
    };
    let mut attempts = (0..12).map(|doublings| after(1 << doublings));
    let printed = attempts.find(|it| !it.stderr.contains("before the first run")).expect("the first run ends");
    assert!(printed.stderr.contains("interrupted: the result so far is in smaller.json"), "{}", printed.stderr);
    assert!(printed.stdout.contains("again:    partita run smaller.json"), "{}", printed.stdout);
    folder.run("run smaller.json", 1);
}

#[test]
#[cfg(debug_assertions)]
fn an_interruption_ends_the_shrinking_of_a_sweep() {
    let folder = Folder::new("interrupted-sweep-shrink").with("lost.json", REFUTED);
    let shrunk = folder.path("out/shrunk");
    let printed = interrupted(&folder, "sweep lost.json --seeds 3..5 --shrink --out out", |_| shrunk.exists());
    assert!(printed.stderr.contains(" not shrunk"), "{}", printed.stderr);
    assert!(folder.files("out").contains(&"results.csv".to_owned()), "the sweep itself is over");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_interrupted_run_keeps_its_history() {
    let folder = Folder::new("interrupted-single-run").with("endless.json", ENDLESS);
    let printed = interrupted(&folder, "run endless.json --out out", hears);
    let operations = folder.read("out/history.jsonl").lines().count();
    let noun = if operations == 1 { "operation" } else { "operations" };
    assert_says(
        &printed.stderr,
        &[&format!("interrupted after {operations} {noun}: "), " simulated (0%)", "so far are in out"],
    );
    let manifest = folder.json("out/manifest.json");
    assert_eq!(manifest["result"]["ended"], "interrupted");
    assert_eq!(manifest["result"]["verdict"], "inconclusive");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn partial_results_do_not_replace_whole_ones() {
    let folder = Folder::new("interrupted-again").with("endless.json", ENDLESS).with("lost.json", REFUTED);
    for (command, document) in [
        ("run {} --out out", "out/manifest.json"),
        ("explore {} --bound 0 --out out", "out/exploration.json"),
        ("tolerate {} --vary /settle=1s..2s --steps 1 --out out", "out/tolerance.json"),
    ] {
        folder.run(&command.replace("{}", "lost.json"), 1);
        let whole = folder.read(document);
        let printed = interrupted(&folder, &command.replace("{}", "endless.json"), hears);
        assert!(printed.stderr.contains("out keeps its earlier results"), "{}", printed.stderr);
        assert!(folder.read(document) == whole, "{document}");
    }
}

#[test]
fn an_interrupted_sweep_adds_its_failures_to_the_corpus() {
    let folder = Folder::new("interrupted-corpus").with("lost.json", REFUTED);
    let rows = folder.path("out/rows.partial.jsonl");
    let has_row = |_: &Child| std::fs::read_to_string(&rows).is_ok_and(|text| text.matches('\n').count() > 1);
    interrupted(&folder, &format!("sweep lost.json --seeds {MANY} --jobs 1 --out out --corpus kept.jsonl"), has_row);
    assert!(folder.read("kept.jsonl").contains("\"seed\":0,"));
}
