//! Property tests: scenarios as plain functions under `cargo test` and nextest.
//!
//! ```no_run
//! #[test]
//! fn a_register_survives_its_backups() {
//!     partita::check_file("scenarios/register.json", 0..200);
//! }
//!
//! #[test]
//! fn a_register_survives_whatever_it_tolerates() {
//!     partita::hunt_file("scenarios/register.json", 0..200);
//! }
//! ```
//!
//! A test first replays its saved failures, and then runs its scenario under many seeds, or many random scenarios. At the first
//! refuted run it shrinks the failure, saves it as a scenario file, and panics with a report that ends in the commands to
//! reproduce it. Use [`Property`] for your own protocols.
//!
//! A test's runs depend only on its name and these environment variables, so a retry repeats them:
//!
//! | variable | meaning |
//! |---|---|
//! | `PARTITA_SEED` | the first seed: a number, or a commit hash to get new seeds on each commit |
//! | `PARTITA_CASES` | the number of runs |
//! | `PARTITA_CHECK_DETERMINISM` | `1` repeats every run and compares the results |
//! | `PARTITA_REGRESSIONS` | the folder of saved failures instead of `tests/regressions`; `none` disables replaying and saving |
//! | `PARTITA_TRACE` | the file for the trace of a failing run, as JSON lines |

mod changed_design;
mod doubts;
mod environment;
mod lost_failures;
mod regressions;
mod runs;
#[cfg(feature = "proptest")]
mod scenarios;

#[cfg(test)]
mod tests;

use std::ops::Range;
use std::path::{Path, PathBuf};

use crate::course::bases::with_bases;
use crate::course::tables::TableFiles;
use partita_check::{Verdict, counted};
use partita_explore::origin::{FoundBy, Origin};
use partita_explore::{Failure, Hunt, ShrinkError, Shrinking, quietly};
use partita_report::{
    Caveats, HuntReport, Selection, TraceFile, WithoutFaultsReport, failed_story, other_run_note, shell_word,
    shrunk_steps, shrunk_story,
};
use partita_scenario::{Document, Exercises, FailureWithoutFaults, Needs, Provenance, Registry, Run, Scenario};

use changed_design::TestedFile;
use doubts::Doubts;
use environment::Environment;
use regressions::{Regressions, inform, warn};
use runs::{play, screen, traced};

pub(crate) use regressions::write_whole_with;
#[cfg(feature = "cli")]
pub(crate) use regressions::{probe, write_buffered};
#[cfg(feature = "proptest")]
pub use scenarios::{AnyScenario, any_scenario};

/// Runs a scenario file of built-in kinds under these seeds: see [`Property::check_file`].
///
/// # Panics
/// If a run is refuted, with a report of the shrunk failure.
#[track_caller]
pub fn check_file(file: impl AsRef<Path>, seeds: Range<u64>) {
    Property::new(Registry::standard()).check_file(file, seeds);
}

/// Hunts for a failure in a scenario file of built-in kinds: see [`Property::hunt_file`].
///
/// # Panics
/// If a run is refuted, with a report of the shrunk failure.
#[track_caller]
pub fn hunt_file(file: impl AsRef<Path>, seeds: Range<u64>) {
    Property::new(Registry::standard()).hunt_file(file, seeds);
}

/// Runs random scenarios of built-in kinds: see [`Property::check`].
///
/// # Panics
/// If a run is refuted or violates `property`, with a report of the shrunk failure.
#[cfg(feature = "proptest")]
#[track_caller]
pub fn check(
    scenarios: impl proptest::strategy::Strategy<Value = serde_json::Value>,
    property: impl Fn(&Run) -> Result<(), String>,
) {
    Property::new(Registry::standard()).check(scenarios, property);
}

/// The configuration of a property test.
#[derive(Clone)]
pub struct Property {
    registry: Registry,
    changes: Vec<(String, String)>,
    name: Option<String>,
    program: Option<String>,
    regressions: PathBuf,
    cases: u64,
    budget: Option<u64>,
}

/// How many random scenarios a test runs by default.
const CASES: u64 = 64;
/// The number of runs between two lines on the progress of shrinking.
const PROGRESS_EVERY: u64 = 250;
/// The width of the account of a hunt, in columns.
const WIDTH: usize = 110;

impl Property {
    /// A test of scenarios with these kinds of service.
    #[must_use]
    pub fn new(registry: Registry) -> Self {
        let regressions = PathBuf::from("tests/regressions");
        Self { registry, changes: Vec::new(), name: None, program: None, regressions, cases: CASES, budget: None }
    }

    /// Names the test; the default is the name of its thread. The name determines the seeds of random scenarios, and which saved
    /// failures are replayed.
    #[must_use]
    pub fn named(mut self, name: impl Into<String>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Overrides one value of the scenario file by JSON Pointer and serialised JSON, as `run --set` does.
    #[must_use]
    pub fn set(mut self, pointer: impl Into<String>, json: impl Into<String>) -> Self {
        self.changes.push((pointer.into(), json.into()));
        self
    }

    /// The program that runs scenarios with this registry, as typed in a shell: `cargo run --example mine --`. It is for the
    /// commands at the end of a failure; without it, they are built from `cargo test` alone.
    #[must_use]
    pub fn program(mut self, program: impl Into<String>) -> Self {
        self.program = Some(program.into());
        self
    }

    /// Sets the folder of saved failures, relative to the package: `tests/regressions` by default.
    #[must_use]
    pub fn regressions(mut self, folder: impl Into<PathBuf>) -> Self {
        self.regressions = folder.into();
        self
    }

    /// Sets the number of random scenarios: 64 by default.
    #[must_use]
    pub const fn cases(mut self, cases: u64) -> Self {
        self.cases = cases;
        self
    }

    /// Sets the maximum number of runs for shrinking: by default 2,000, or 40 with real processes.
    #[must_use]
    pub const fn budget(mut self, runs: u64) -> Self {
        self.budget = Some(runs);
        self
    }

    /// Runs a scenario file under these seeds.
    ///
    /// # Panics
    /// If a run is refuted, with a report of the shrunk failure. Also if every run is inconclusive, or the file is unreadable or
    /// invalid.
    #[track_caller]
    pub fn check_file(&self, file: impl AsRef<Path>, seeds: Range<u64>) {
        self.check_seeds(self.read(file.as_ref()), seeds);
    }

    /// Runs a scenario file under these seeds of the deep search, as `partita hunt` does. The file needs no faults, and first
    /// runs without any. If it has an upgrade, the upgraded design is searched too.
    ///
    /// # Panics
    /// If a run is refuted, with a report of the shrunk failure. Also if most runs are inconclusive, or the file is unreadable or
    /// invalid.
    #[track_caller]
    pub fn hunt_file(&self, file: impl AsRef<Path>, seeds: Range<u64>) {
        let designs = self.read(file.as_ref()).and_then(|file| {
            let upgrades = file.scenario.upgraded_designs(&file.document, &self.registry)?.into_iter();
            let upgraded = upgrades.map(|design| TestedFile { document: design.document, scenario: design.scenario });
            Ok(std::iter::once(file).chain(upgraded).collect::<Vec<_>>())
        });

        for design in designs.unwrap_or_else(|says| panic!("{says}")) {
            let scenario = design.scenario.under_deep_search(&self.registry);
            self.check_seeds(Ok(TestedFile { scenario, ..design }), seeds.clone());
        }
    }

    #[track_caller]
    fn check_seeds(&self, file: Result<TestedFile, String>, seeds: Range<u64>) {
        let outcome = Environment::of_process().and_then(|environment| {
            let file = file?;
            let seeds = environment.seeds(seeds.start, seeds.end.saturating_sub(seeds.start));
            let cases = seeds.map(|seed| Ok(Case { scenario: file.scenario.clone(), seed }));
            self.test(&environment, Some(&file), cases, &|_| Ok(()))
        });
        if let Err(story) = outcome {
            panic!("{story}");
        }
    }

    /// Runs random scenarios in the format of scenario files, such as those of [`any_scenario`]. Each run has to satisfy
    /// `property` as well as the scenario's hypothesis.
    ///
    /// # Panics
    /// If a run is refuted or violates the property, with a report of the shrunk failure. Also if every run is inconclusive, or
    /// a scenario is invalid.
    #[cfg(feature = "proptest")]
    #[track_caller]
    pub fn check(
        &self,
        scenarios: impl proptest::strategy::Strategy<Value = serde_json::Value>,
        property: impl Fn(&Run) -> Result<(), String>,
    ) {
        let outcome = Environment::of_process().and_then(|environment| {
            let first = partita_kernel::stable_hash_str(&self.name()?);
            let mut probed = scenarios::ProbedScenarios::new();
            let cases = environment.seeds(first, self.cases).map(|seed| {
                let scenario = scenarios::drawn(&scenarios, seed, &self.registry, &mut probed)?;
                Ok(Case { scenario, seed })
            });
            self.test(&environment, None, cases, &property)
        });
        if let Err(story) = outcome {
            panic!("{story}");
        }
    }

    fn read(&self, file: &Path) -> Result<TestedFile, String> {
        let read =
            |path: &Path| std::fs::read(path).map_err(|error| format!("cannot read {}: {error}", path.display()));
        let written = Document::parse(file.display().to_string(), &read(file)?);
        let document = written.and_then(|it| with_bases(it, read)).map_err(|problems| problems.to_string())?;
        let mut document = document.with_tables(TableFiles::beside(file, read));

        for (pointer, json) in &self.changes {
            document = document.set(pointer, json).map_err(|says| format!("cannot set {pointer}: {says}"))?;
        }
        let scenario = Scenario::read(&document, &self.registry).map_err(|problems| problems.to_string())?;
        Ok(TestedFile { document, scenario })
    }

    /// Replays the kept failures, then runs the cases. The error is the report of the first failure.
    fn test(
        &self,
        environment: &Environment,
        file: Option<&TestedFile>,
        cases: impl Iterator<Item = Result<Case, String>>,
        property: &dyn Fn(&Run) -> Result<(), String>,
    ) -> Result<(), String> {
        let name = self.name()?;
        let regressions = environment.regressions(&self.regressions).map(|folder| Regressions::new(folder, &name));
        let tester = Tester { property: self, environment, file, judge: property, name, regressions };
        let warnings = tester.replay()?;
        warnings.iter().for_each(|warning| warn(warning));
        tester.regressions.iter().for_each(Regressions::report_orphans);
        let (mut tally, mut inconclusive) = (CaseTally::default(), None);
        let mut has_warned = false;
        let mut hunted = None;
        let mut without_faults = None;
        for (number, case) in cases.enumerate() {
            let case = case?;

            // The cases of a file share one design, but each random scenario is a design of its own.
            if without_faults.is_none() && (number == 0 || file.is_none()) {
                let failure = quietly(|| case.scenario.failure_without_faults(Needs::CAUSES));
                let failure = failure.map_err(|error| runs::cannot_run(&case.scenario, &error))?;
                without_faults = failure.map(|failure| (case.seed, failure));
            }

            let run = tester.run(&case).map_err(|story| match &without_faults {
                Some((_, failure)) => format!("{story}\n{}", WithoutFaultsReport(failure).text(WIDTH)),
                None => story,
            })?;
            if case.scenario.expectations_set_aside().is_some() {
                hunted.get_or_insert_with(|| (case.scenario.clone(), Hunt::default())).1.add(&run);
            }
            if !has_warned {
                for note in run.mistakes.iter().chain(&run.spared_by_chaos) {
                    warn(&format!("{}, seed {}: {note}", tester.name, run.seed));
                    has_warned = true;
                }
            }
            tally.add(&run);
            if !run.holds_as_far_as_exercised() {
                inconclusive = inconclusive.or(Some(case));
            }
        }
        if let Some((seed, failure)) = &without_faults {
            return Err(tester.story_without_faults(failure, *seed)?);
        }

        let held = tally.held;
        let doubts = tally.doubts.text(WIDTH);
        match inconclusive {
            Some(case) if held == 0 => {
                Err(format!("No run put the hypothesis to the test:\n{doubts}\nThe first has {}", case.story()?))
            }
            None if held == 0 => Err("There was nothing to run: no seeds, or PARTITA_CASES=0.".to_owned()),
            Some(case) if hunted.as_ref().is_some_and(|(_, hunt)| hunt.lacks_conclusive_runs()) => Err(format!(
                "Only {held} of {} runs put the hypothesis to the test:\n{doubts}\nThe first that did not has {}",
                held + tally.inconclusive,
                case.story()?
            )),
            _ if let Some(doubt) = tally.exercises.doubt() => Err(doubt),
            _ => {
                if let Some((scenario, hunt)) = &hunted {
                    if let Some(doubt) = scenario.doubt_about_hunt() {
                        return Err(doubt);
                    }
                    let table = HuntReport { scenario, hunt }.table(WIDTH) + &doubts;
                    inform(&format!(
                        "{}: no failure in {}
{}",
                        tester.name,
                        counted(hunt.runs, "seed"),
                        table.trim_end()
                    ));
                    return Ok(());
                }
                tally.warnings().iter().for_each(|warning| warn(&format!("{}: {warning}", tester.name)));
                Ok(())
            }
        }
    }

    /// The test's name: its own, or that of the thread, which the test harness names after the test.
    fn name(&self) -> Result<String, String> {
        let of_thread = || std::thread::current().name().filter(|&name| name != "main").map(str::to_owned);
        let nameless = "This test runs in an unnamed thread; name the test with `Property::new(..).named(\"..\")`.";
        self.name.clone().or_else(of_thread).ok_or_else(|| nameless.to_owned())
    }
}

/// A scenario and a seed.
struct Case {
    scenario: Scenario,
    seed: u64,
}

impl Case {
    /// Returns its seed, and the story of a repeat of its run.
    fn story(&self) -> Result<String, String> {
        let run = quietly(|| play(&self.scenario, self.seed, false))?;
        Ok(format!("seed {}:\n\n{}", self.seed, failed_story(&run)))
    }
}

/// The cases of a test that have not failed.
#[derive(Default)]
struct CaseTally {
    held: u64,
    inconclusive: u64,
    caveats: Caveats,
    exercises: Exercises,
    doubts: Doubts,
}

impl CaseTally {
    /// Random faults miss now and then, so up to one run in this many may be inconclusive without a warning.
    const USUALLY_INCONCLUSIVE: u64 = 10;

    fn add(&mut self, run: &Run) {
        let has_held = run.holds_as_far_as_exercised();
        self.held += u64::from(has_held);
        self.inconclusive += u64::from(!has_held);
        self.exercises.merge(run.facts.exercises.clone());
        self.caveats.merge(Caveats::of(run));
        if !has_held {
            self.doubts.add(run);
        }
    }

    /// Returns the reasons why a test that passes proves less than it seems to.
    fn warnings(&self) -> Vec<String> {
        let (all, mut warnings) = (self.held + self.inconclusive, self.caveats.warnings(false));
        if self.inconclusive * Self::USUALLY_INCONCLUSIVE > all {
            warnings.push(format!(
                "only {} of {all} runs tested the hypothesis; the others are inconclusive:\n{}",
                self.held,
                self.doubts.text(WIDTH).trim_end()
            ));
        }
        warnings
    }
}

/// A test in progress.
struct Tester<'a> {
    property: &'a Property,
    environment: &'a Environment,
    /// The file of all cases, unless they are random.
    file: Option<&'a TestedFile>,
    judge: &'a dyn Fn(&Run) -> Result<(), String>,
    name: String,
    /// The store of failures, unless keeping is turned off.
    regressions: Option<Regressions>,
}

impl Tester<'_> {
    /// Returns the failure of a run: a refuted hypothesis or a violated property. An inconclusive run is not a
    /// failure.
    fn failure(&self, run: &Run) -> Option<Failure> {
        match run.verdict {
            Verdict::Refuted(_) | Verdict::Nondeterministic => Failure::of_run(run),
            Verdict::Holds | Verdict::Inconclusive => {
                (self.judge)(run).is_err().then(|| Failure::of_safety("property"))
            }
        }
    }

    /// Replays the kept failures of this test, and returns the warnings about them. One that reaches its end and no longer fails
    /// has passed even if it is inconclusive, because a repair often removes the very answers that a shrunk run depends on.
    fn replay(&self) -> Result<Vec<String>, String> {
        let mut warnings = Vec::new();
        for file in self.regressions.iter().map(Regressions::files).collect::<Result<Vec<_>, _>>()?.concat() {
            let path = file.display().to_string();
            let bytes = std::fs::read(&file).map_err(|error| format!("cannot read {path}: {error}"))?;
            let invalid = |problems| {
                format!("This kept failure is no longer a valid scenario: correct or remove it.\n{problems}")
            };
            let document = Document::parse_as(&path, &bytes, Provenance::KeptFailure).map_err(invalid)?;
            let scenario = Scenario::read(&document, &self.property.registry);
            if let Some(tested) = self.file
                && let Some(origin) = tested.outdated_origin(&document)
            {
                warnings.extend(self.replay_on_changed(tested, &origin, &file, scenario.ok().as_ref())?);
                continue;
            }

            let scenario = scenario.map_err(invalid)?;
            let run = play(&scenario, scenario.seed, self.environment.checks_determinism)?;
            if let Some(failure) = self.failure(&run) {
                let head = format!("{}: {failure}, as it was kept in {path}", self.name);
                let story = shrunk_steps(&traced(&scenario, scenario.seed)?) + &self.complaint(&run);
                return Err(format!("{head}\n\n{story}\n{}", self.commands(&scenario, scenario.seed, Some(&file))?));
            }
            self.require_end(&run, &file)?;
            if let Some(mut failure) = scenario.foreign_failure() {
                failure.depends_only_on_partita &= self.file.is_some();
                warnings.extend(lost_failures::report(&self.name, (&file, &document), failure, self.environment)?);
            }
        }
        Ok(warnings)
    }

    /// Replays the load and the faults of a kept failure on the current design. Returns a warning if they do not fit it.
    fn replay_on_changed(
        &self,
        tested: &TestedFile,
        origin: &Origin,
        file: &Path,
        kept: Option<&Scenario>,
    ) -> Result<Option<String>, String> {
        // Any change may dodge a shrunk run, so its original stands for both.
        if regressions::original_of(file).exists() {
            return Ok(None);
        }

        let path = file.display();
        let is_whole = regressions::is_original(file) || matches!(origin.search, FoundBy::Weaknesses { .. });
        let scenario = match tested.under_failure(origin, kept, is_whole, &self.property.registry) {
            Ok(scenario) => scenario,
            Err(reason) => {
                let seed = origin.seed;
                self.run(&Case { scenario: tested.scenario.clone(), seed })?;
                return Ok(Some(format!(
                    "{}: {path} no longer fits the design ({reason}), so seed {seed} was run instead",
                    self.name
                )));
            }
        };

        let run = play(&scenario, scenario.seed, self.environment.checks_determinism)?;
        if let Some(failure) = self.wanted_failure(&tested.scenario, &run) {
            let head =
                format!("{}: {failure}, in the changed design under the load and the faults of {path}", self.name);
            return Err(format!(
                "{head}\n\n{}\n{}",
                failed_story(&run),
                self.commands(&scenario, scenario.seed, None)?
            ));
        }
        self.require_end(&run, file).map(|()| None)
    }

    /// Fails if the replay of a kept failure stops early. A repair that turns a bug into an endless exchange of messages does that.
    fn require_end(&self, run: &Run, file: &Path) -> Result<(), String> {
        if run.ended_early.is_none() {
            return Ok(());
        }
        let head = format!("{}: the run of {} stops before its end, so it tests nothing", self.name, file.display());
        Err(format!("{head}. Remove the cause, or the file.\n\n{}", failed_story(run)))
    }

    /// Returns the failure of a run, unless it depends on a load that a hunt of `design` has drawn.
    fn wanted_failure(&self, design: &Scenario, run: &Run) -> Option<Failure> {
        let is_of_load = matches!(run.verdict, Verdict::Refuted(_)) && Hunt::failure_of(run).is_none();
        let is_set_aside = is_of_load && design.expectations_set_aside().is_some();
        self.failure(run).filter(|_| !is_set_aside)
    }

    /// Runs a case, and returns the run if it does not fail, or else the story of the shrunk failure.
    fn run(&self, case: &Case) -> Result<Run, String> {
        let Case { scenario, seed } = case;

        // The property of random scenarios may read any part of a run.
        let run = if self.file.is_some() && !self.environment.checks_determinism {
            screen(scenario, *seed, |run| self.wanted_failure(scenario, run).is_some())?
        } else {
            play(scenario, *seed, self.environment.checks_determinism)?
        };
        let Some(failure) = self.wanted_failure(scenario, &run) else { return Ok(run) };

        let judge = |run: &Run| self.failure(run);
        let registry = &self.property.registry;
        let budget = self.property.budget.unwrap_or_else(|| Shrinking::usual_budget(scenario));
        let head = format!("{}: {failure}, seed {seed} of {:?}", self.name, scenario.title);
        inform(&format!("{head}; shrinking it in at most {budget} runs"));
        let watch = |runs: u64, size| {
            if runs > 0 && runs.is_multiple_of(PROGRESS_EVERY) {
                inform(&format!("{}: {runs} runs; left: {size}", self.name));
            }
        };
        let shrinking = Shrinking { judge: &judge, watch: &watch, ..Shrinking::new(registry, budget) };
        let shrunk = match shrinking.shrink(scenario, *seed) {
            Ok(shrunk) => shrunk,
            Err(error) => {
                if matches!(error, ShrinkError::NotReplayed) {
                    quietly(|| play(scenario, *seed, true))?;
                }
                let story = format!("{}{}not shrunk: {error}\n", failed_story(&run), self.complaint(&run));
                return Err(format!("{head}\n\n{story}\n{}", self.commands(scenario, *seed, None)?));
            }
        };

        let origin = match self.file {
            Some(file) => Origin::new(&file.document, FoundBy::seeds_of(scenario), *seed),
            None => Origin::of_resolved(scenario, *seed),
        };
        let original = origin.written_into(&run.for_keeping(&run.resolved));
        let document = Document::from_value("shrunk", &origin.written_into(&shrunk.scenario))
            .map_err(|problems| problems.to_string())?;
        let smaller = Scenario::read(&document, &self.property.registry).map_err(|problems| problems.to_string())?;
        let (digest, text) = (shrunk.run.digest().value(), &document.source().text);
        // The failure is reported even if it cannot be saved.
        let commands = match self.regressions.as_ref().map(|kept| kept.keep_with_original(digest, text, &original)) {
            Some(Ok(file)) => self.commands(&smaller, smaller.seed, Some(&file))?,
            Some(Err(says)) => self.commands(scenario, *seed, None)? + &format!("not kept: {says}\n"),
            None => self.commands(scenario, *seed, None)?,
        };
        let story =
            shrunk_story(&shrunk) + &self.complaint(&shrunk.run) + other_run_note(&shrunk, *seed).unwrap_or_default();
        Err(format!("{head}\n\n{story}\n{commands}"))
    }

    /// Returns the report of a design that fails without faults. It is not kept, because every hunt makes that run again. `seed` is
    /// that of the case with this design.
    fn story_without_faults(&self, failure: &FailureWithoutFaults, seed: u64) -> Result<String, String> {
        let report = WithoutFaultsReport(failure);
        let head = format!("{}: {}, without faults, in {:?}", self.name, report.failure(), failure.scenario.title);

        let again = self.again(seed);
        let trace = self.write_trace(&failure.scenario, failure.run.seed)?;
        Ok(format!(
            "{head}\n\n{}\nagain:    {again}\nlook:     PARTITA_TRACE=trace.jsonl {again}\n{trace}",
            report.text(WIDTH)
        ))
    }

    /// Returns the property's error message for a run, or an empty string.
    fn complaint(&self, run: &Run) -> String {
        (self.judge)(run).err().map(|says| format!("\nproperty: {says}\n")).unwrap_or_default()
    }

    /// Returns the commands that the user can run next. Also writes the trace, if requested.
    fn commands(&self, scenario: &Scenario, seed: u64, kept: Option<&Path>) -> Result<String, String> {
        let mut text = String::new();
        let mut line = |head: &str, what: &str| text += &format!("{head:<9} {what}\n");
        let again = match kept {
            Some(file) => {
                line("kept:", &shell_word(&file.display().to_string()));
                self.cargo_test()
            }
            None => self.again(seed),
        };
        line("again:", &again);
        match (kept, &self.property.program) {
            (Some(file), Some(program)) => {
                line("look:", &format!("{program} run {}", shell_word(&file.display().to_string())))
            }
            _ => line("look:", &format!("PARTITA_TRACE=trace.jsonl {again}")),
        }
        Ok(text + &self.write_trace(scenario, seed)?)
    }

    fn cargo_test(&self) -> String {
        format!("cargo test{} {}", environment::target_flag(), shell_word(&self.name))
    }

    /// Returns the command that runs only the case with this seed.
    fn again(&self, seed: u64) -> String {
        format!("PARTITA_SEED={seed} PARTITA_CASES=1 {}", self.cargo_test())
    }

    /// Writes the trace of a run if one is requested, and returns the line that says so.
    fn write_trace(&self, scenario: &Scenario, seed: u64) -> Result<String, String> {
        let Some(file) = &self.environment.trace else { return Ok(String::new()) };
        let run = traced(scenario, seed)?;
        let trace = TraceFile::of(&scenario.title, &run);
        let every_event = Selection::default();

        let written =
            write_whole_with(file, |out| trace.iter().try_for_each(|it| write!(out, "{}", every_event.jsonl(it))));
        Ok(match written {
            Ok(()) => format!("trace:    {}\n", file.display()),
            Err(error) => format!("no trace: cannot write {}: {error}\n", file.display()),
        })
    }
}
