//! The cases on which the laws are checked.
//!
//! A generated case is a seed. `PARTITA_LAW_CASES=5000` sets their number or, as `200..500`, their range. A case that has failed is
//! kept as a file in `cases/`, because its seed gives another scenario when the generator changes. `PARTITA_LAW_CASE` selects a single
//! case by its seed or by the name of its file. A failure prints its scenario, which `partita run` accepts.

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use serde_json::Value as Json;

use super::generator;
use crate::support::{by_tier, files_with_extension, relative_name, text_of};

const KEPT_CASES: &str = "tests/laws/cases";

/// These cases have few events, so they are fast without optimisation.
const QUICK_CASES: Range<u64> = 232..234;

const CI_CASES: u64 = 16;
const FULL_CASES: u64 = 200;

/// With at least this many cases, the share in which a premise holds is no longer a matter of chance.
const MANY_CASES: u64 = 60;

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

    if let Ok(cases) = std::env::var("PARTITA_LAW_CASES") {
        let (first, end) = cases.split_once("..").unwrap_or(("0", &cases));
        return match (first.parse(), end.parse()) {
            (Ok(first), Ok(end)) if first < end => Selection { seeds: first..end, ..Selection::default() },
            _ => panic!("PARTITA_LAW_CASES={cases}: expected a number of cases, or a range such as 200..500"),
        };
    }

    let kept = files_with_extension(KEPT_CASES, "json");
    let names: Vec<_> = kept.iter().map(|file| relative_name(&file.with_extension(""), KEPT_CASES)).collect();
    by_tier(
        Selection { seeds: QUICK_CASES, names: Vec::new() },
        Selection { seeds: 0..cases_in_ci, names: names.clone() },
        Selection { seeds: 0..FULL_CASES, names },
    )
}

/// Returns the seeds for a law over planted harms. It needs many to cover their table, so CI has as many as the full tier.
pub fn cases_of_harms() -> Range<u64> {
    selection(FULL_CASES).seeds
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
    check_law(kept.chain(generated(generator::scenario)), law);
}

/// As [`for_all`], for the cases of another generator only.
pub fn for_all_from(generate: fn(u64) -> Json, law: impl Fn(&Json) -> bool) {
    check_law(generated(generate), law);
}

fn generated(generate: fn(u64) -> Json) -> impl Iterator<Item = (String, Json)> {
    selection(CI_CASES).seeds.map(move |seed| (seed.to_string(), generate(seed)))
}

fn check_law(cases: impl Iterator<Item = (String, Json)>, law: impl Fn(&Json) -> bool) {
    let mut all = 0;
    let mut tested = 0;
    let mut failed = Vec::new();

    for (name, file) in cases {
        all += 1;
        match catch_unwind(AssertUnwindSafe(|| law(&file))) {
            Ok(is_tested) => tested += u64::from(is_tested),
            Err(_) => {
                println!("PARTITA_LAW_CASE={name}: {file}");
                failed.push(name);
            }
        }
    }

    assert!(failed.is_empty(), "{} of {all} cases break the law: {}", failed.len(), failed.join(", "));
    assert!(tested >= fewest_tested(all), "the premise held in only {tested} of {all} cases");
    println!("the premise held in {tested} of {all} cases");
}

/// Returns in how many cases a premise must hold, so that a law cannot pass without testing anything.
const fn fewest_tested(cases: u64) -> u64 {
    if cases >= MANY_CASES {
        cases.div_ceil(5)
    } else if cases >= CI_CASES {
        1
    } else {
        0
    }
}
