//! The figures over all rows of hunted safeguards.

use crate::catalogue::HARD;

/// The columns of a row.
const NAME: usize = 1;
pub(crate) const FIRST_SEED: usize = 3;
pub(crate) const CHECK: usize = 4;
pub(crate) const SIZE: usize = 5;
pub(crate) const STEPS: usize = 6;
const SECOND_EVENTS: usize = 8;
const SECOND_TIME: usize = 9;
const FIRST_EVENTS: usize = 11;
const FIRST_TIME: usize = 12;

pub(crate) fn summary(rows: &[&Vec<String>]) -> String {
    let number = |row: &Vec<String>, column: usize| row[column].parse::<f64>().unwrap_or_default();
    let ratio = |row: &Vec<String>, newest, first| number(row, newest) / number(row, first);
    let Some(worst) =
        rows.iter().max_by(|a, b| ratio(a, SECOND_TIME, FIRST_TIME).total_cmp(&ratio(b, SECOND_TIME, FIRST_TIME)))
    else {
        return String::new();
    };

    let hard = || rows.iter().filter(|row| HARD.contains(&row[NAME].trim_matches('`')));
    let early = rows.iter().filter(|row| number(row, FIRST_SEED) < 64.0).count();
    let mut steps: Vec<_> = rows.iter().map(|row| number(row, STEPS) as u64).collect();
    steps.sort_unstable();

    format!(
        "- A hunt finds all {} within 2,000 seeds, and {early} within 64.\n\
         - For the {} hard ones, edition 2 takes {:.2} of the time of edition 1 and {:.2} of its events, as geometric means. The worst ratio of times among all is {:.1}, for {}.\n\
         - The median story has {} steps, and nine in ten have at most {}.",
        rows.len(),
        hard().count(),
        geometric_mean(&hard().map(|row| ratio(row, SECOND_TIME, FIRST_TIME)).collect::<Vec<_>>()),
        geometric_mean(&hard().map(|row| ratio(row, SECOND_EVENTS, FIRST_EVENTS)).collect::<Vec<_>>()),
        ratio(worst, SECOND_TIME, FIRST_TIME),
        worst[NAME],
        steps[steps.len() / 2],
        steps[(steps.len() * 9).div_ceil(10) - 1],
    )
}

#[expect(clippy::disallowed_methods, reason = "the summary of a benchmark is no part of a run")]
fn geometric_mean(numbers: &[f64]) -> f64 {
    numbers.iter().product::<f64>().powf(1.0 / numbers.len() as f64)
}
