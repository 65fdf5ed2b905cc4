//! The cases on which the laws are checked.
//!
//! A generated case is a seed. `PARTITA_LAW_FIRST=7000` chooses the first one, and `PARTITA_LAW_CASES=5000` their number. A law whose
//! premise has held too rarely goes on with further seeds.
//!
//! A case that has failed is kept as a file in `cases/`, because its seed gives another scenario when the generator changes.
//! `PARTITA_LAW_CASE` selects a single case by its seed or by the name of its file. A failure prints its scenario, which `partita run`
//! accepts.

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use serde_json::Value as Json;

use super::generator;
use crate::support::pairs::{PAIRS, without_faults};
use crate::support::{bundled, bundled_names, by_tier, files_with_extension, relative_name, text_of, time_limit};

const KEPT_CASES: &str = "tests/laws/cases";

/// These cases have few events, so they are fast without optimisation.
const QUICK_CASES: Range<u64> = 232..234;

const CI_CASES: u64 = 16;
const FULL_CASES: u64 = 200;

/// In the full tier, fewer planned cases than this are a small sample.
const SMALL_SAMPLE_BELOW: u64 = 64;

/// The premise of a law has to hold in a fifth of the planned cases. It fails as vacuous if this many times as many do not suffice.
const MOST_ROUNDS: u64 = 5;

/// Returns the time after which a case fails. The limit catches endless cases, and does not measure speed. The full tier has
/// generated designs whose reviews take more than ten minutes on a slow machine.
fn longest_case() -> Duration {
    Duration::from_secs(by_tier(600, 600, 2_400))
}

#[derive(Default)]
struct Selection {
    seeds: Range<u64>,
    names: Vec<String>,
}

#[expect(clippy::disallowed_methods, reason = "the environment chooses the cases, and is no part of a run")]
fn selection(cases_in_ci: u64) -> Selection {
    if let Ok(case) = std::env::var("PARTITA_LAW_CASE") {
        return match case.parse() {
            Ok(seed) => Selection { seeds: seed..seed + 1, ..Selection::default() },
            Err(_) => Selection { names: vec![case], ..Selection::default() },
        };
    }

    let first = number_from("PARTITA_LAW_FIRST");
    if let Some(count) = number_from("PARTITA_LAW_CASES") {
        let first = first.unwrap_or(0);
        return Selection { seeds: first..first + count, ..Selection::default() };
    }

    let kept = files_with_extension(KEPT_CASES, "json");
    let names: Vec<_> = kept.iter().map(|file| relative_name(&file.with_extension(""), KEPT_CASES)).collect();
    let usual = by_tier(QUICK_CASES, 0..cases_in_ci, 0..FULL_CASES);

    // The quick tier keeps its cases, because others may be slow without optimisation.
    let first = by_tier(None, first, first).unwrap_or(usual.start);
    Selection { seeds: first..first + (usual.end - usual.start), names: by_tier(Vec::new(), names.clone(), names) }
}

#[expect(clippy::disallowed_methods, reason = "the environment chooses the cases, and is no part of a run")]
fn number_from(variable: &str) -> Option<u64> {
    let text = std::env::var(variable).ok().filter(|text| !text.is_empty())?;
    let number: u32 = text.parse().unwrap_or_else(|_| panic!("{variable}={text}: expected a number below 2^32"));
    Some(number.into())
}

/// Returns the seeds for a law over planted harms. It needs many to cover their table, so CI has as many as the full tier.
pub fn cases_of_harms() -> Range<u64> {
    selection(FULL_CASES).seeds
}

/// Checks a law that costs many runs, for one generated case in this many.
pub fn for_a_sample(one_in: u64, generate: fn(u64) -> Json, law: impl Fn(&Json) -> bool) {
    let Range { start, end } = selection(CI_CASES).seeds;
    check_law(Vec::new(), start..start + (end - start).div_ceil(one_in), generate, law);
}

/// The cases of a law that takes the rows of a table in turn. Their number is rounded up, so that all rows have equally many.
pub fn cases_of_rows(rows: usize) -> Range<u64> {
    let Range { start, end } = cases_of_harms();
    start..if end - start > 1 { start + (end - start).next_multiple_of(rows as u64) } else { end }
}

/// Checks a law for the kept and the generated cases. The law returns whether its premise held.
pub fn for_all(law: impl Fn(&Json) -> bool) {
    let kept = selection(CI_CASES).names.into_iter().map(|name| {
        let file = serde_json::from_str(&text_of(format!("{KEPT_CASES}/{name}.json"))).expect("JSON");
        (name, file)
    });
    check_law(kept.collect(), selection(CI_CASES).seeds, generator::scenario, law);
}

/// As [`for_all`], for the cases of another generator only.
pub fn for_all_from(generate: fn(u64) -> Json, law: impl Fn(&Json) -> bool) {
    check_law(Vec::new(), selection(CI_CASES).seeds, generate, law);
}

/// Checks a law for the bundled scenarios that have clients and a hypothesis, with their parameters and defaults filled in. CI takes
/// a quarter of them.
pub fn for_bundled(law: impl Fn(&Json) -> bool) {
    let names = bundled_names().into_iter().step_by(by_tier(1, 4, 1)).take(by_tier(0, usize::MAX, usize::MAX));
    let files = names.map(|name| {
        let scenario = bundled(&name, &[]);
        (name, scenario.resolved_for(scenario.seed))
    });

    let judged = files.filter(|(_, file)| file["only_measures"] != true && file["clients"].is_object());
    check_law(judged.collect(), 0..0, Json::from, law);
}

/// Checks a law for the bundled weak designs and their repaired twins, without their faults. CI takes two pairs.
pub fn for_pairs(law: impl Fn(&Json) -> bool) {
    let names = PAIRS.into_iter().skip(by_tier(6, 6, 0)).step_by(by_tier(29, 20, 1)).flat_map(|(weak, twin, _)| {
        let (folder, _) = weak.split_once('/').expect("a folder");
        [weak.to_owned(), format!("{folder}/{twin}")]
    });
    check_law(names.map(|name| (name.clone(), without_faults(&name))).collect(), 0..0, Json::from, law);
}

fn check_law(kept: Vec<(String, Json)>, seeds: Range<u64>, generate: fn(u64) -> Json, law: impl Fn(&Json) -> bool) {
    let mut results = Results::default();
    for (name, file) in kept {
        results.check(name, &file, &law);
    }

    let planned = seeds.end - seeds.start;
    let wanted = wanted_premises(planned);
    for seed in seeds.start..seeds.start + MOST_ROUNDS * planned {
        if seed >= seeds.end && (results.tested >= wanted || !results.failed.is_empty()) {
            break;
        }
        results.check(seed.to_string(), &generate(seed), &law);
    }

    let Results { all, tested, failed } = results;
    assert!(failed.is_empty(), "{} of {all} cases break the law: {}", failed.len(), failed.join(", "));
    assert!(tested >= wanted, "the premise held in only {tested} of {all} cases");
    println!("the premise held in {tested} of {all} cases");
}

/// Returns the number of cases in which the premise of a law has to hold, given the number of planned seeds. A small sample needs one.
#[expect(clippy::disallowed_methods, reason = "the environment chooses the cases, and is no part of a run")]
fn wanted_premises(planned: u64) -> u64 {
    if planned >= by_tier(CI_CASES, CI_CASES, SMALL_SAMPLE_BELOW) {
        planned / 5
    } else if std::env::var_os("PARTITA_LAW_CASE").is_some() {
        0
    } else {
        // The quick tier only shows that the laws run.
        by_tier(0, 1, 1)
    }
}

#[derive(Default)]
struct Results {
    all: u64,
    /// The number of cases in which the premise held.
    tested: u64,
    failed: Vec<String>,
}

impl Results {
    fn check(&mut self, name: String, file: &Json, law: impl Fn(&Json) -> bool) {
        self.all += 1;
        match time_limit::within(longest_case(), &name, || catch_unwind(AssertUnwindSafe(|| law(file)))) {
            Some(Ok(is_tested)) => self.tested += u64::from(is_tested),
            Some(Err(_)) | None => {
                println!("PARTITA_LAW_CASE={name}: {file}");
                self.failed.push(name);
            }
        }
    }
}

#[test]
fn a_rare_premise_gets_further_cases() {
    let last = std::cell::Cell::new(0);
    check_law(Vec::new(), 1_000..1_064, Json::from, |case| {
        last.set(case.as_u64().expect("a seed"));
        last.get().is_multiple_of(20)
    });

    // A fifth of 64 cases is 12, and the twelfth multiple of 20 is 1,220.
    assert_eq!(last.get(), 1_220);
}

#[test]
#[should_panic(expected = "the premise held in only 0 of 320 cases")]
fn a_vacuous_law_fails() {
    check_law(Vec::new(), 0..64, Json::from, |_| false);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "the quick tier demands no premise")]
#[should_panic(expected = "the premise held in only 0 of 10 cases")]
fn a_vacuous_sample_fails() {
    check_law(Vec::new(), 0..2, Json::from, |_| false);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "the quick tier demands no premise")]
#[should_panic(expected = "the premise held in only 0 of 1 cases")]
fn a_vacuous_law_over_files_fails() {
    check_law(vec![("file".to_owned(), Json::Null)], 0..0, Json::from, |_| false);
}

#[test]
fn an_endless_case_is_cancelled() {
    let file: Json = serde_json::from_str(crate::support::ENDLESS).expect("JSON");
    let result =
        time_limit::within(Duration::from_millis(50), "endless", || crate::support::read(&file).measure(1).is_ok());
    assert_eq!(result, None);
}
