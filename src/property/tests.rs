use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind};

use tempfile::TempDir;

use super::*;

thread_local! {
    /// The folders of the test on this thread. They are removed when it ends.
    static FOLDERS: RefCell<Vec<TempDir>> = const { RefCell::new(Vec::new()) };
}

/// Returns a new empty folder.
fn folder(name: &str) -> PathBuf {
    let folder = TempDir::with_prefix(format!("partita-{name}-")).expect("a folder");
    let path = folder.path().to_owned();
    FOLDERS.with_borrow_mut(|folders| folders.push(folder));
    path
}

const UNSYNCED: &str = r#"{
    "version": 1, "title": "Unsynced", "duration": "1s",
    "services": { "store": { "single": { "sync": "never", "without": ["sync_before_ack"] } } },
    "clients": { "a": { "calls": "store", "arrivals": { "poisson": "40/s" }, "operations": { "read": 1, "write": 1 } } },
    "faults": [{ "crash": { "where": ["store-0"], "at": "500ms", "for": "100ms", "silent": true, "disk_keeps": "nothing" } }],
    "hypothesis": { "always": ["linearizable"] }
}"#;

/// Returns a test's panic message, or `None` if it does not panic.
fn story(test: impl FnOnce()) -> Option<String> {
    catch_unwind(AssertUnwindSafe(test)).err().map(|story| *story.downcast::<String>().expect("a text"))
}

fn written(folder: &Path) -> PathBuf {
    let file = folder.join("unsynced.json");
    std::fs::write(&file, UNSYNCED).expect("a scenario");
    file
}

#[test]
fn a_test_that_passes_warns_of_omissions_and_of_many_inconclusive_runs() {
    let run = |changes: &[(&str, &str)]| {
        let document = Document::parse("unsynced", UNSYNCED.as_bytes()).expect("JSON");
        let document = document.set_all(changes.iter().copied()).expect("they exist");
        let scenario = Scenario::read(&document, &Registry::standard()).expect("it is valid");
        play(&scenario, 1, false).expect("a run")
    };
    let available = ("/hypothesis/always", r#"[{ "availability": { "at_least": "80%" } }]"#);
    let holds = run(&[available, ("/faults", "[]")]);
    let inconclusive = run(&[("/hypothesis/always", "[]"), ("/faults", "[]")]);
    let partial = run(&[available, ("/faults/0/crash", r#"{ "where": ["a"], "at": "200ms", "for": "500ms" }"#)]);
    let warnings = |others: &[&Run]| {
        let mut tally = CaseTally::default();
        [&holds; 9].iter().chain(others).for_each(|run| tally.add(run));
        tally.warnings().join("\n")
    };
    assert_eq!(warnings(&[&inconclusive]), "");
    assert!(warnings(&[&inconclusive; 2]).starts_with("only 9 of 11 runs tested the hypothesis"));
    assert!(
        warnings(&[&inconclusive; 2])
            .contains("hypothesis in 2 runs, as under seed 1: The scenario has no expectation")
    );

    // The run has about 40 operations, and 99.9% needs 1,000.
    let too_few =
        run(&[("/hypothesis/always", r#"[{ "availability": { "at_least": "99.9%" } }]"#), ("/faults", "[]")]);
    let mixed = warnings(&[&inconclusive, &too_few, &too_few]);
    let places = ["availability in 2 runs", "hypothesis in 1 run"].map(|reason| mixed.find(reason));
    assert!(places[0].is_some() && places[0] < places[1], "{mixed}");
    assert!(warnings(&[&partial]).starts_with("1 of 10 runs holds, but a check left out"));
}

#[test]
fn a_failure_is_shrunk_kept_and_replayed_first() {
    let folder = folder("kept");
    let (file, kept) = (written(&folder), folder.join("kept"));
    let property = || Property::new(Registry::standard()).named("mine::it works").regressions(&kept);
    let told = story(|| property().check_file(&file, 0..20)).expect("it fails");
    for part in [
        "mine::it works: safety by linearizable (no order), seed ",
        "after      1 fault, 2 operations",
        &format!(
            "\nagain:    cargo test {quote}mine::it works{quote}\n",
            quote = if cfg!(windows) { '"' } else { '\'' }
        ),
        "\nlook:     PARTITA_TRACE=trace.jsonl cargo test",
    ] {
        assert!(told.contains(part), "no {part:?} in:\n{told}");
    }
    let mut files: Vec<_> =
        std::fs::read_dir(&kept).expect("a folder").map(|entry| entry.expect("an entry").path()).collect();
    files.sort();
    assert_eq!(files[1..], [files[0].with_extension("original.json")]);
    let name = files[0].file_name().and_then(|name| name.to_str()).expect("UTF-8");
    assert!(name.starts_with("mine-it-works-"), "{name}");
    // A test that finds nothing itself still fails on its kept failure. A test with another name does not.
    let replayed = story(|| property().program("mine").check_file(&file, 0..0)).expect("it is replayed");
    assert!(replayed.contains(&format!("as it was kept in {}", files[0].display())), "{replayed}");
    assert!(
        replayed.contains(&format!("\nlook:     mine run {}", shell_word(&files[0].to_string_lossy()))),
        "{replayed}"
    );
    let of_another = story(|| property().named("another").check_file(&file, 0..0)).expect("it has no seeds");
    assert!(of_another.starts_with("There was nothing to run"), "{of_another}");
}

#[test]
fn a_test_that_puts_nothing_to_the_test_fails() {
    let folder = folder("vacuous");
    let property = Property::new(Registry::standard()).regressions(&folder);
    let idle = property.clone().set("/clients/a/operations", r#"{ "write": 1 }"#).set("/faults", "[]");
    let told = story(|| idle.set("/hypothesis/always", r#"["linearizable"]"#).check_file(written(&folder), 0..3));
    assert!(told.as_ref().is_some_and(|told| told.starts_with("No run put the hypothesis to the test")), "{told:?}");
    let told = story(|| property.check_file(written(&folder), 3..3));
    assert!(told.as_ref().is_some_and(|told| told.starts_with("There was nothing to run")), "{told:?}");
}

#[test]
fn what_cannot_be_read_is_told() {
    let check = |file: &str, property: Property, says: &str| {
        let told = story(|| property.check_file(file, 0..3)).expect("it fails");
        assert!(told.contains(says), "{told}");
    };
    let property = || Property::new(Registry::standard());
    check("no/such/file.json", property(), "cannot read no/such/file.json");
    check("Cargo.toml", property(), "error: ");
    check("scenarios/first/one-node.json", property().set("/no/where", "1"), "cannot set /no/where: ");
}

#[test]
fn variables_change_a_test() {
    let folder = folder("variables");
    let file = written(&folder);
    let property = Property::new(Registry::standard()).named("variables").regressions(folder.join("unused"));
    let trace = folder.join("trace.jsonl");
    let path = trace.display().to_string();
    let told = |variables: &[(&str, &str)]| {
        let value = |name: &str| variables.iter().find(|(of, _)| *of == name).map(|(_, value)| (*value).to_owned());
        let environment = Environment::read(value).expect("they are right");
        let scenario = property.read(&file).expect("it is right").scenario;
        let cases = environment.seeds(0, 20).map(|seed| Ok(Case { scenario: scenario.clone(), seed }));
        property.test(&environment, None, cases, &|_| Ok(()))
    };
    let story =
        told(&[("PARTITA_REGRESSIONS", "none"), ("PARTITA_TRACE", &path), ("PARTITA_CHECK_DETERMINISM", "1")]);
    let story = story.expect_err("it fails");
    assert!(story.contains("\nagain:    PARTITA_SEED="), "{story}");
    assert!(!folder.join("unused").exists(), "nothing was to be kept");
    assert!(std::fs::read_to_string(&trace).expect("a trace").lines().count() > 10);
    assert!(
        told(&[("PARTITA_REGRESSIONS", "none"), ("PARTITA_CASES", "0")])
            .is_err_and(|says| says.contains("nothing to run"))
    );
}

/// A failure is reported even if its file cannot be written.
#[test]
fn a_failure_that_cannot_be_kept_is_told() {
    let folder = folder("unwritable");
    let file = written(&folder);
    std::fs::write(folder.join("kept"), "no folder").expect("a file");
    let property = Property::new(Registry::standard()).named("unwritable").regressions(folder.join("kept/below"));
    let trace = folder.join("kept/trace.jsonl").display().to_string();
    let environment =
        Environment::read(|name| (name == "PARTITA_TRACE").then(|| trace.clone())).expect("it is right");
    let scenario = property.read(&file).expect("it is right").scenario;
    let mut tester = tester(&property, &environment);
    // The path is not a folder, so there is nothing to replay.
    tester.regressions = Some(Regressions::new(folder.join("kept/below"), "unwritable"));
    let told =
        (0..20).find_map(|seed| tester.run(&Case { scenario: scenario.clone(), seed }).err()).expect("it fails");
    for part in [
        "tester: safety by ",
        "after      1 fault, 2 operations",
        "\nagain:    PARTITA_SEED=",
        "\nno trace: cannot write ",
    ] {
        assert!(told.contains(part), "no {part:?} in:\n{told}");
    }
    assert!(told.lines().last().is_some_and(|last| last.starts_with("not kept: cannot write ")), "{told}");
}

fn tester<'a>(property: &'a Property, environment: &'a Environment) -> Tester<'a> {
    Tester { property, environment, file: None, judge: &|_| Ok(()), name: "tester".to_owned(), regressions: None }
}

#[test]
fn a_kept_failure_that_no_longer_fails_has_passed_unless_its_run_stops_early() {
    let kept = folder("faded");
    let (property, environment) = (Property::new(Registry::standard()), Environment::default());
    let replay = |text: &str| {
        let regressions = Regressions::new(kept.clone(), "tester");
        let stamped = text.replacen('{', &format!(r#"{{ "revision": {},"#, partita_scenario::SIMULATION_REVISION), 1);
        regressions.keep(7, &stamped).expect("it is kept");
        Tester { regressions: Some(regressions), ..tester(&property, &environment) }.replay()
    };
    assert_eq!(replay(&UNSYNCED.replace("never", "always")), Ok(Vec::new()), "it holds");
    assert_eq!(
        replay(&UNSYNCED.replace("\"read\": 1, \"write\": 1", "\"read\": 1")),
        Ok(Vec::new()),
        "it is inconclusive"
    );
    let stopped =
        replay(&UNSYNCED.replacen('{', r#"{ "limits": { "events": 5 },"#, 1)).expect_err("it tests nothing");
    assert!(stopped.contains("0000000000000007.json stops before its end"), "{stopped}");
}

#[test]
fn a_lost_failure_of_another_revision_is_warned_of_until_it_is_renewed() {
    let kept = folder("renewed");
    Regressions::new(kept.clone(), "tester").keep(7, &UNSYNCED.replace("never", "always")).expect("it is kept");

    let property = Property::new(Registry::standard());
    let warnings = |renews: &str| {
        let environment = Environment::read(|name| (name == "PARTITA_RENEW").then(|| renews.to_owned())).unwrap();
        let regressions = Some(Regressions::new(kept.clone(), "tester"));
        Tester { regressions, ..tester(&property, &environment) }.replay().expect("no failure")
    };

    assert!(matches!(&warnings("0")[..], [warning] if warning.contains("no longer fails under revision")));
    assert_eq!(warnings("1"), [""; 0]);
    assert_eq!(warnings("0"), [""; 0]);
}

/// A nondeterministic node, whose answers depend on the number of requests in other runs.
mod counting {
    use std::sync::atomic::{AtomicI64, Ordering};

    use super::*;
    use crate::prelude::*;

    struct Counting;

    #[derive(Clone)]
    struct Counter;

    static ASKED: AtomicI64 = AtomicI64::new(0);
    const LAST_COUNT: i64 = 1 << 40;

    impl Node for Counter {
        type Message = std::convert::Infallible;
        type Timer = ();

        fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
            cx.reply(id, Reply::Ok(Value::Int(ASKED.fetch_add(1, Ordering::Relaxed).min(LAST_COUNT))));
        }
    }

    impl Protocol for Counting {
        type Node = Counter;

        fn node(&self, _: Birth) -> Counter {
            Counter
        }
    }

    #[test]
    fn two_runs_that_differ_fail_a_test() {
        let registry = Registry::standard().with("counting", "It counts.", 1..=1, |_| Some(Counting));
        let property = Property::new(registry).named("counting").budget(10);
        let text =
            UNSYNCED.replace(r#""single": { "sync": "never", "without": ["sync_before_ack"] }"#, r#""counting": {}"#);
        let folder = folder("counting");
        let file = folder.join("counting.json");
        std::fs::write(&file, text).expect("a scenario");
        let scenario = property.read(&file).expect("it is right").scenario;
        let told = |twice: &str| {
            let variables = [("PARTITA_CHECK_DETERMINISM", twice), ("PARTITA_REGRESSIONS", "none")];
            let value =
                |name: &str| variables.iter().find(|(of, _)| *of == name).map(|(_, value)| (*value).to_owned());
            let environment = Environment::read(value).expect("they are right");
            let cases = std::iter::once(Ok(Case { scenario: scenario.clone(), seed: 3 }));
            property.test(&environment, None, cases, &|_| Ok(())).expect_err("it cannot hold")
        };
        let story = told("1");
        for part in [
            "Two runs of seed 3 of \"Unsynced\" differ in digest, ",
            " events are equal; the runs differ from ",
            "\n> event ",
            "uses something outside its context",
        ] {
            assert!(story.contains(part), "no {part:?} in:\n{story}");
        }
        assert!(told("0").contains("Two runs of seed 3"), "a refuted run is repeated before it is shrunk");

        let property = property.regressions(&folder);
        let of_file = || super::story(|| property.check_file(&file, 3..4)).expect("it cannot hold");
        assert!(of_file().contains("Two runs of seed 3"));

        // From its second request on, the node now always gives the same answer.
        ASKED.store(LAST_COUNT - 1, Ordering::Relaxed);
        assert!(of_file().contains("The first run of seed 3 of \"Unsynced\" differs from its repeats."));
    }
}

/// A node that panics at the third write.
mod panicking {
    use super::*;
    use crate::prelude::*;

    struct Fragile;

    #[derive(Clone, Default)]
    struct Shard {
        writes: u32,
    }

    impl Node for Shard {
        type Message = std::convert::Infallible;
        type Timer = ();

        fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
            self.writes += u32::from(!request.is_read());
            assert!(self.writes < 3, "it breaks");
            cx.reply(id, Reply::Ok(Value::Nil));
        }
    }

    impl Protocol for Fragile {
        type Node = Shard;

        fn node(&self, _: Birth) -> Shard {
            Shard::default()
        }
    }

    #[test]
    fn a_panic_is_shrunk() {
        let registry = Registry::standard().with("fragile", "It breaks.", 1..=1, |_| Some(Fragile));
        let property = Property::new(registry).named("fragile").regressions(folder("fragile-kept"));
        let text =
            UNSYNCED.replace(r#""single": { "sync": "never", "without": ["sync_before_ack"] }"#, r#""fragile": {}"#);
        let file = folder("fragile").join("fragile.json");
        std::fs::write(&file, text).expect("a scenario");
        let told = story(|| property.check_file(&file, 0..3)).expect("it fails");
        assert!(told.contains("crash by no_panic") && told.contains("after      0 faults, 3 operations"), "{told}");
    }

    /// A failed test prints the panic of the run that failed, and then its story.
    #[test]
    fn only_the_first_panic_is_printed() {
        let program = std::env::current_exe().expect("a program");
        let arguments = ["--exact", "property::tests::panicking::a_panic_is_shrunk", "--nocapture"];
        let output = std::process::Command::new(program).args(arguments).output().expect("it runs");
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{said}");
        assert_eq!(said.matches("panicked at").count(), 2, "{said}");
    }
}

#[cfg(feature = "proptest")]
mod random {
    use serde_json::json;

    use super::*;
    use crate::property::scenarios::drawn;
    use partita_explore::Row;

    fn single(sync: &str) -> AnyScenario {
        any_scenario()
            .service("store", json!({ "single": { "sync": sync } }))
            .faults(0..=3, ["crash", "pause", "loss"])
    }

    #[test]
    fn a_store_that_syncs_bears_every_scenario() {
        Property::new(Registry::standard()).cases(20).check(single("always"), |_| Ok(()));
    }

    #[test]
    fn one_that_does_not_is_found() {
        let property = Property::new(Registry::standard()).cases(100).regressions(folder("random"));
        let told = story(|| property.check(single("never"), |_| Ok(()))).expect("it is found");
        assert!(told.contains("A random scenario") && told.contains("1 fault, "), "{told}");
    }

    #[test]
    fn a_deep_search_finds_an_answer_before_its_sync() {
        let store =
            |without: &[&str]| any_scenario().service("store", json!({ "single": { "without": without } })).deep();
        let property = Property::new(Registry::standard()).regressions(folder("deep")).budget(50);
        property.clone().cases(6).check(store(&[]), |_| Ok(()));

        let told = story(|| property.check(store(&["sync_before_ack"]), |_| Ok(()))).expect("it is found");
        assert!(told.contains("sync_before_ack"), "{told}");
    }

    #[test]
    fn a_property_of_ones_own_is_shrunk_too() {
        let property = Property::new(Registry::standard()).regressions(folder("own"));
        let few = |run: &Run| match run.history().operations.len() {
            0..=5 => Ok(()),
            count => Err(format!("{count} operations are too many")),
        };
        let told = story(|| property.check(single("always"), few)).expect("it fails");
        assert!(told.contains("property: 6 operations are too many"), "{told}");
        assert!(told.contains("0 faults, 6 operations"), "{told}");
    }

    /// A failure that needs three operations is shrunk to three, however many there were.
    #[test]
    fn a_random_failure_is_shrunk_to_its_cause() {
        let forgetful = json!({ "majority_register": { "replicas": 3, "without": ["quorum_query"] } });
        let scenarios = any_scenario().service("store", forgetful).faults(0..=2, ["pause", "latency", "loss"]);
        let property = Property::new(Registry::standard()).cases(300).regressions(folder("cause"));
        let told = story(|| property.check(scenarios, |_| Ok(()))).expect("it is found");

        // One replica has to miss a write, either through a lost message or through a pause.
        let is_left = |cause: &str| told.contains(&format!("after      {cause}, 3 operations, 1 client"));
        assert!(is_left("0 faults, 1 single message") || is_left("1 fault"), "{told}");
    }

    /// Generated scenarios are valid for any test name and any duration.
    #[test]
    fn no_scenario_is_drawn_that_is_refused() {
        for milliseconds in [10, 20, 100, 300] {
            let strategy = any_scenario().service("store", json!({ "majority_register": { "replicas": 3 } }));
            let strategy = strategy.milliseconds(milliseconds).faults(1..=3, AnyScenario::FAMILIES);
            for test in 0..10 {
                let first = partita_kernel::stable_hash_str(&format!("tests::number_{test}"));
                for seed in (0..20).map(|place| first.wrapping_add(place)) {
                    let drawn = drawn(&strategy, seed, &Registry::standard(), &mut Vec::new());
                    assert!(drawn.is_ok(), "{milliseconds}ms, seed {seed}: {}", drawn.err().unwrap_or_default());
                }
            }
        }
    }

    /// Every family can be drawn and is understood, and a seed draws the same scenario again.
    #[test]
    fn scenarios_are_right_and_repeat() {
        for family in AnyScenario::FAMILIES {
            let strategy = any_scenario().service("store", json!({ "quorum": {} })).milliseconds(500);
            let strategy = strategy.faults(1..=2, [family]);
            for seed in 0..2 {
                let scenario = drawn(&strategy, seed, &Registry::standard(), &mut Vec::new()).expect("it is right");
                let again = drawn(&strategy, seed, &Registry::standard(), &mut Vec::new()).expect("it is right");
                assert_eq!(scenario.resolved, again.resolved);
                assert!(scenario.resolved["faults"].to_string().contains(family));
                let run = scenario.run(partita_scenario::RunOptions { seed, keep_trace: false }).expect("a run");
                assert!(Row::new(0, 0, &run, partita_explore::Detail::default()).invoked > 0);
            }
        }
    }
}
