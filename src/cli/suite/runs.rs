//! Parallel execution of the runs of a suite.

use std::ops::{ControlFlow, Range};
use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::cli::ending::interrupted;
use crate::cli::many::MOST_RUNS;
use crate::cli::output::CommandError;
use crate::cli::timed::quietly;
use partita_check::{Class, Verdict, counted};
use partita_explore::Pool;
use partita_report::{Audience, Caveats, WithoutFaultsReport, labelled_outcome, shell_word, wrap};
use partita_scenario::{ExpectedVerdict, FailureWithoutFaults, Needs, RunOptions, Scenario};

use super::case::{CaseStatus, CaseVerdict, SuiteCase};

/// The options that all scenarios of a suite share.
pub(super) struct SuiteSettings<'a> {
    pub(super) program: &'a str,
    /// The options that a suggested command repeats.
    pub(super) options: &'a [String],
    /// `None`: each scenario runs under its own seed.
    pub(super) seeds: Option<Range<u64>>,
    pub(super) jobs: usize,
    /// The width of reports.
    pub(super) width: usize,
}

impl SuiteSettings<'_> {
    fn runs_per_scenario(&self) -> u64 {
        self.seeds.as_ref().map_or(1, |seeds| seeds.end - seeds.start)
    }
}

/// The finished runs of one scenario. The result does not depend on the order in which they finish.
#[derive(Default)]
struct CaseProgress {
    finished: u64,
    verdict: Option<CaseVerdict>,
    /// The lowest seed under which the scenario cannot run, with the error.
    error: Option<(u64, String)>,
    elapsed: Duration,
    caveats: Caveats,
    without_faults: Option<FailureWithoutFaults>,
}

/// The result of one seed of a scenario.
struct SeedResult {
    verdict: CaseVerdict,
    caveats: Caveats,
    elapsed: Duration,
    /// The first seed of a deep search also makes the run without faults.
    without_faults: Option<FailureWithoutFaults>,
}

impl CaseProgress {
    /// Returns the worst verdict of all runs. A seed that is as bad as the run without faults comes first.
    fn verdict(&self) -> Option<CaseVerdict> {
        let of_seeds = self.verdict?;
        let Some(FailureWithoutFaults { run, .. }) = &self.without_faults else { return Some(of_seeds) };
        if of_seeds.actual.and(run.verdict) == of_seeds.actual {
            return Some(of_seeds);
        }
        Some(CaseVerdict { actual: run.verdict, seed: run.seed, alike: 0, is_without_faults: true, ..of_seeds })
    }

    fn add(&mut self, seed: u64, result: Result<SeedResult, CommandError>) {
        self.finished += 1;
        match result {
            Ok(SeedResult { verdict, caveats, elapsed, without_faults }) => {
                self.without_faults = self.without_faults.take().or(without_faults);
                self.caveats.merge(caveats);
                self.elapsed += elapsed;
                self.verdict = Some(self.verdict.map_or(verdict, |so_far| worst(so_far, verdict)));
            }
            Err(error) => {
                let error = (seed, format!("{} (seed {seed})", error.message(false)));
                self.error = self.error.take().into_iter().chain([error]).min();
            }
        }
    }
}

fn worst(one: CaseVerdict, other: CaseVerdict) -> CaseVerdict {
    let runs = one.runs + other.runs;
    if one.actual == other.actual {
        CaseVerdict { seed: one.seed.min(other.seed), alike: one.alike + other.alike, runs, ..one }
    } else if one.actual.and(other.actual) == one.actual {
        CaseVerdict { runs, ..one }
    } else {
        CaseVerdict { runs, ..other }
    }
}

/// Runs every valid scenario under its seeds. Passes each result to `finished` as early as possible, in the order of `names`.
pub(super) fn run_all(
    names: &[String],
    scenarios: &[Result<Scenario, CommandError>],
    settings: &SuiteSettings<'_>,
    mut finished: impl FnMut(&SuiteCase),
) -> Result<Vec<SuiteCase>, CommandError> {
    let each = settings.runs_per_scenario();
    if each.saturating_mul(names.len() as u64) > MOST_RUNS {
        let says = format!("error: {each} seeds are too many: a suite has at most {MOST_RUNS} runs");
        return Err(CommandError::usage(says));
    }

    let valid = || scenarios.iter().enumerate().filter_map(|(index, it)| Some((index, it.as_ref().ok()?)));
    let pool =
        Pool::new(settings.jobs, valid().map(|(_, scenario)| scenario), || interrupted().load(Ordering::Relaxed));
    let runs = valid().flat_map(|(index, scenario)| {
        let first = settings.seeds.as_ref().map_or(scenario.seed, |seeds| seeds.start);
        (0..each).map(move |offset| (index, scenario, first + offset, offset == 0))
    });

    let mut progress: Vec<_> = names.iter().map(|_| CaseProgress::default()).collect();
    let mut cases = Vec::new();
    let mut report = |progress: &[CaseProgress], is_over: bool| {
        for index in cases.len()..names.len() {
            if !is_over && scenarios[index].is_ok() && progress[index].finished < each {
                break;
            }
            let case = conclude((names, index), &scenarios[index], &progress[index], settings);
            finished(&case);
            cases.push(case);
        }
    };

    let work = |(index, scenario, seed, is_first): (usize, &Scenario, u64, bool)| {
        let result = run_one(scenario, seed, is_first);
        let is_cancelled = result.is_err() && scenario.is_cancelled();
        (!is_cancelled).then_some((index, seed, result))
    };
    pool.run_unordered(runs, work, |run| {
        let Some((index, seed, result)) = run else { return ControlFlow::Break(()) };
        progress[index].add(seed, result);
        report(&progress, false);
        ControlFlow::Continue(())
    });

    report(&progress, true);
    Ok(cases)
}

fn run_one(scenario: &Scenario, seed: u64, is_first: bool) -> Result<SeedResult, CommandError> {
    let (without_faults, time_without_faults) =
        quietly(|| if is_first { scenario.failure_without_faults(Needs::CAUSES) } else { Ok(None) })?;

    let (run, elapsed) = quietly(|| scenario.measure(seed))?;
    let is_unjudged = run.verdict == Verdict::Holds && scenario.doubt_about_hunt().is_some();
    let actual = if is_unjudged { Verdict::Inconclusive } else { run.verdict };
    let verdict = CaseVerdict {
        expected: scenario.expected_verdict(),
        actual,
        seed,
        alike: 1,
        runs: 1,
        is_without_faults: false,
    };
    Ok(SeedResult { verdict, caveats: Caveats::of(&run), elapsed: time_without_faults + elapsed, without_faults })
}

fn conclude(
    (names, index): (&[String], usize),
    scenario: &Result<Scenario, CommandError>,
    progress: &CaseProgress,
    settings: &SuiteSettings<'_>,
) -> SuiteCase {
    let is_complete = progress.finished == settings.runs_per_scenario();
    let verdict = progress.verdict().filter(|_| is_complete && progress.error.is_none());
    let (status, details) = match (scenario, &progress.error, verdict) {
        (Err(error), ..) => (CaseStatus::Invalid, error.message(false)),
        (_, Some((_, error)), _) => (CaseStatus::Invalid, error.clone()),
        (_, _, None) => (CaseStatus::Skipped, String::new()),
        (_, _, Some(verdict)) if verdict.expected.matches(verdict.actual) => (CaseStatus::Passed, String::new()),
        (Ok(scenario), _, Some(verdict)) => {
            let mut details = String::new();
            if verdict.is_without_faults {
                wrap(&mut details, &scenario.title, "", settings.width);
            } else {
                details = explain((names, index), scenario, verdict.seed, settings);
            }
            details
                .extend(progress.without_faults.iter().map(|it| explain_without_faults(&names[index], it, settings)));
            (CaseStatus::Failed, details)
        }
    };
    let title = scenario.as_ref().map(|scenario| scenario.title.clone()).unwrap_or_default();
    let passed = scenario.as_ref().ok().filter(|_| status == CaseStatus::Passed);
    let warnings = passed.map(|scenario| warnings(scenario, &progress.caveats)).unwrap_or_default();
    SuiteCase { name: names[index].clone(), title, status, verdict, details, warnings, elapsed: progress.elapsed }
}

/// Returns the reasons why a scenario that has passed proves less than it seems to.
fn warnings(scenario: &Scenario, caveats: &Caveats) -> Vec<String> {
    let expects_panic = scenario.expected_verdict() == ExpectedVerdict::Refuted(Some(Class::Crash));
    let mut warnings = caveats.warnings(expects_panic);
    if let Some(names) = scenario.expectations_set_aside().filter(|names| !names.is_empty()) {
        warnings.push(format!("the deep search does not judge {}", names.join(", ")));
    }

    let mut dimensions = scenario.grid.iter().flat_map(|grid| &grid.dimensions);
    if let Some(variants) = dimensions.find(|dimension| dimension.pointer == "/variant") {
        let skipped = counted(variants.values.len(), "variant");
        warnings.push(format!("{skipped} did not run; use `sweep`, or one file with `extends` for each experiment"));
    }
    warnings.extend(scenario.only_measures().then(|| "it only measures, so no expectation was judged".to_owned()));
    warnings
}

/// Returns the report of one run. The run is repeated, because the runs of a suite keep no explanations.
fn explain(
    (names, index): (&[String], usize),
    scenario: &Scenario,
    seed: u64,
    settings: &SuiteSettings<'_>,
) -> String {
    let SuiteSettings { program, options, width, .. } = *settings;
    let options: Vec<_> = options.iter().map(String::as_str).collect();
    let audience = Audience { program, scenario: &names[index], width, colour: false, options: &options };
    let run = quietly(|| scenario.run(RunOptions { seed, keep_trace: false }));
    let mut text = String::new();
    wrap(&mut text, &scenario.title, "", width);
    // The report begins with the answer.
    if !scenario.answer_for(seed).is_empty() {
        wrap(&mut text, &scenario.question, "  ", width);
    }
    if let Some(doubt) = scenario.doubt_about_hunt() {
        wrap(&mut text, &doubt, "  ", width);
    }
    let label = label(names, index);
    run.map(|(run, _)| text + &labelled_outcome(scenario, &run, &[], &audience, &label)).unwrap_or_default()
}

fn explain_without_faults(name: &str, failure: &FailureWithoutFaults, settings: &SuiteSettings<'_>) -> String {
    let report = WithoutFaultsReport(failure);
    let changes = report.options();
    let options = settings.options.iter().chain(&changes).map(String::as_str);
    let command: Vec<_> = [settings.program, "run", name].into_iter().chain(options).map(shell_word).collect();
    format!("{}see:      {}\n", report.text(settings.width), command.join(" "))
}

/// Returns the ending that distinguishes the suggested output files of a scenario: its name, and its position if others share that.
fn label(names: &[String], index: usize) -> String {
    let stem = |name: &String| Path::new(name).file_stem().unwrap_or_default().to_string_lossy().to_lowercase();
    let own = stem(&names[index]);
    let is_shared = names.iter().filter(|name| stem(name) == own).count() > 1;
    if is_shared { format!("-{own}.{}", index + 1) } else { format!("-{own}") }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn the_worst_verdict_and_its_lowest_seed_decide_in_any_order() {
        let (late, wrong) = (Verdict::Refuted(Class::Latency), Verdict::Refuted(Class::Safety));
        let mut runs = [(0, Verdict::Holds), (1, late), (2, wrong), (3, Verdict::Inconclusive), (4, wrong)];
        for _ in 0..runs.len() {
            runs.rotate_left(1);
            let of = |(seed, actual)| CaseVerdict {
                expected: ExpectedVerdict::Holds,
                actual,
                seed,
                alike: 1,
                runs: 1,
                is_without_faults: false,
            };
            let all = runs.map(of).into_iter().reduce(worst).expect("there are runs");
            assert_eq!((all.actual, all.seed, all.alike, all.runs), (wrong, 2, 2, 5));
        }
    }
}
