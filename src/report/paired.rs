//! Two scenarios under the same seeds, as text and as JSON.

use std::fmt::Write as _;

use serde_json::{Value, json};

use partita_check::{Verdict, counted};
use partita_explore::{Estimate, Paired, PairedFigure, Unit, rate};
use partita_kernel::Span;

use super::audience::shell_word;
use super::figures::{rounded, share};
use super::many::{estimate, percentages};
use super::screen::{columns, left_aligned};
use super::side_by_side::{changes_in_effect, with};
use super::values::integer;

/// The names of two compared scenarios, and the options of the comparison.
#[derive(Clone, Copy, Debug)]
pub struct Pair<'a> {
    /// The name of the program.
    pub program: &'a str,
    /// The names of the scenarios.
    pub names: [&'a str; 2],
    /// The changes applied to both scenarios, as `/pointer=JSON`.
    pub changes: &'a [String],
    /// The confidence of the intervals, between 0 and 1.
    pub confidence: f64,
}

/// How many seeds of a list are shown.
const SEEDS_SHOWN: usize = 12;

/// The comparison as text; `changes_b` (`/pointer=JSON`) are those of the second scenario only.
pub fn paired_changed(pair: Pair<'_>, changes_b: &[String], paired: &Paired, has_verdicts: bool) -> String {
    let mut text = String::new();
    let [one, other] = pair.names;
    let [with_a, with_b] = [&[], changes_b].map(|own| with(&changes_in_effect(pair.changes, own)));
    let seeds = counted(paired.seeds, "seed");
    let _ = writeln!(text, "A  {one}{with_a}\nB  {other}{with_b}\n{seeds}, each run with both\n");

    if has_verdicts || paired.holding.both < paired.seeds {
        holding(&mut text, pair, paired);
    }
    figures(&mut text, pair, paired);
    let _ = write!(text, "unchanged under every seed: {}", counted(paired.same, "figure"));
    if !paired.one_sided.is_empty() {
        let _ = write!(text, "; only in one scenario: {}", paired.one_sided.join(", "));
    }
    text.push('\n');
    let changed = paired.verdicts.iter().find(|((one, other), _)| one != other);
    let seed = changed.or(paired.verdicts.iter().next()).and_then(|(_, seeds)| seeds.first());
    if let Some(seed) = seed {
        let seed = seed.to_string();
        let options = pair.changes.iter().flat_map(|change| ["--set", change]);
        let own = changes_b.iter().flat_map(|change| ["--set-b", change]);
        let words = [pair.program, "compare", one, other, "--seed", &seed].into_iter().chain(options).chain(own);
        let _ = writeln!(text, "\nlook:  {}", words.map(shell_word).collect::<Vec<_>>().join(" "));
    }
    text
}

fn holding(text: &mut String, pair: Pair<'_>, paired: &Paired) {
    let counts = &paired.holding;
    let held = [counts.both + counts.first, counts.both + counts.second];
    for (letter, held) in ["A", "B"].into_iter().zip(held) {
        if let Some(rate) = rate(held, paired.seeds, pair.confidence) {
            let _ = writeln!(text, "{letter} holds    {}", percentages(&rate, pair.confidence));
        }
    }
    if let Some(difference) = counts.difference(pair.confidence) {
        let p = counts.p_value();
        let _ = writeln!(
            text,
            "B - A      {}; McNemar's test: p {}",
            percentages(&difference, pair.confidence),
            if p < 1e-4 { "< 0.0001".to_owned() } else { format!("= {p:.4}") }
        );
    }
    let _ = writeln!(text, "the verdict changes under {} of {}", paired.changed(), counted(paired.seeds, "seed"));
    for ((one, other), seeds) in paired.verdicts.iter().filter(|((one, other), _)| one != other) {
        let shown: Vec<_> = seeds.iter().take(SEEDS_SHOWN).map(u64::to_string).collect();
        let more = if seeds.len() > SEEDS_SHOWN { " ..." } else { "" };
        let _ = writeln!(text, "  {one} -> {other}: {} (seeds {}{more})", seeds.len(), shown.join(", "));
    }
    let inconclusive = Verdict::Inconclusive.name().to_owned();
    if let Some(seeds) = paired.verdicts.get(&(inconclusive.clone(), inconclusive)) {
        let _ = writeln!(
            text,
            "both are inconclusive under {}, which counts as not holding",
            counted(seeds.len(), "seed")
        );
    }
    text.push('\n');
}

fn figures(text: &mut String, pair: Pair<'_>, paired: &Paired) {
    if paired.figures.is_empty() {
        return;
    }
    let interval = format!("{}% interval", pair.confidence * 1e2);
    let mut table = vec![["mean per run".to_owned(), "A".into(), "B".into(), "B - A".into(), interval]];
    table.extend(paired.figures.iter().map(cells));
    let width = |column: usize| table.iter().map(|row| columns(&row[column])).max().unwrap_or(0);
    let [name, a, b, difference] = [0, 1, 2, 3].map(width);
    for [column, one, other, by, interval] in &table {
        let line = format!("{}  {one:>a$}  {other:>b$}  {by:>difference$}  {interval}", left_aligned(column, name));
        let _ = writeln!(text, "{}", line.trim_end());
    }
    if paired.figures.iter().any(|figure| figure.is_clear) {
        text.push_str("* significant for all these figures together (Bonferroni)\n");
    }
    if paired.figures.iter().any(|figure| !figure.difference.low.is_finite()) {
        text.push_str("- no interval: the difference is the same under nearly all seeds, or a mean is infinite\n");
    }
}

fn cells(figure: &PairedFigure) -> [String; 5] {
    let PairedFigure { column, unit, pairs, without, means, difference, is_clear } = figure;
    let in_words = |value: f64| words(value, *unit);
    let Estimate { value, low, high } = *difference;
    let mut interval = if low.is_finite() { format!("{} to {}", in_words(low), in_words(high)) } else { "-".into() };
    if *is_clear {
        interval += " *";
    }
    if *without != [0, 0] {
        let [of_a, of_b] = without;
        let _ = match means.iter().any(|mean| mean.is_infinite()) {
            true => write!(interval, " (never, or no value: A {of_a}, B {of_b})"),
            false => write!(interval, " ({}; no value: A {of_a}, B {of_b})", counted(*pairs, "pair")),
        };
    }
    [column.clone(), in_words(means[0]), in_words(means[1]), in_words(value), interval]
}

/// Formats a rounded number with its unit.
pub(super) fn words(value: f64, unit: Unit) -> String {
    match unit {
        _ if value.is_nan() => "-".to_owned(),
        _ if value.is_infinite() => if value > 0.0 { "infinite" } else { "-infinite" }.to_owned(),
        Unit::Count if value.fract() == 0.0 => format!("{value}"),
        Unit::Count if value.abs() < 0.1 => format!("{value:.4}"),
        Unit::Count => format!("{value:.2}"),
        Unit::Share => share(value),
        Unit::Time => {
            let sign = if value < 0.0 { "-" } else { "" };
            format!("{sign}{}", rounded(Span::from_nanos(value.abs() as u64)))
        }
    }
}

const COLUMNS: [&str; 8] =
    ["figure", "pairs", "mean_a", "mean_b", "difference", "difference_low", "difference_high", "significant"];

/// Returns `compare.csv`: at each point, a row for the share of runs that hold, and one for each figure that differs.
pub fn paired_table(points: &[(Vec<(String, String)>, Paired)], confidence: f64) -> String {
    let varied = super::dimensions::VariedColumns::of_values(points.iter().map(|(values, _)| values.as_slice()));
    let mut table = super::table::CsvTable::new(varied.header(&[], &COLUMNS));
    for (place, (_, paired)) in points.iter().enumerate() {
        let counts = paired.holding;
        let holding = counts.difference(confidence).map(|difference| PairedFigure {
            column: "holding".to_owned(),
            unit: Unit::Share,
            pairs: paired.seeds,
            without: [0; 2],
            means: [counts.first, counts.second].map(|alone| (counts.both + alone) as f64 / paired.seeds as f64),
            difference,
            is_clear: counts.p_value() < 1.0 - confidence,
        });
        for PairedFigure { column, pairs, means: [a, b], difference, is_clear, .. } in
            holding.iter().chain(&paired.figures)
        {
            let values = [a, b, &difference.value].map(|it| if it.is_nan() { String::new() } else { it.to_string() });
            let ends = [difference.low, difference.high]
                .map(|it| if it.is_finite() { it.to_string() } else { String::new() });
            let cells = [column.clone(), pairs.to_string()]
                .into_iter()
                .chain(values)
                .chain(ends)
                .chain([is_clear.to_string()]);
            table.push(varied.row(place, [], cells));
        }
    }
    table.into_text()
}

/// The comparison as one JSON document.
pub fn paired_document(pair: Pair<'_>, paired: &Paired) -> Value {
    let counts = &paired.holding;
    let holds = |held: u64| rate(held, paired.seeds, pair.confidence).as_ref().map(estimate);
    let change = |((one, other), seeds): (&(String, String), &Vec<u64>)| {
        let seeds: Vec<_> = seeds.iter().map(|&seed| integer(seed)).collect();
        json!({ "verdicts": [one, other], "seeds": seeds })
    };
    json!({
        "version": 1,
        "scenarios": pair.names,
        "confidence": pair.confidence,
        "seeds": integer(paired.seeds),
        "holding": {
            "rates": [holds(counts.both + counts.first), holds(counts.both + counts.second)],
            "difference": counts.difference(pair.confidence).as_ref().map(estimate),
            "both": integer(counts.both),
            "first_alone": integer(counts.first),
            "second_alone": integer(counts.second),
            "neither": integer(counts.neither),
            "mcnemar_p": counts.p_value(),
        },
        "changed": paired.changed(),
        "verdicts": paired.verdicts.iter().map(change).collect::<Vec<_>>(),
        "figures": paired.figures.iter().map(figure).collect::<Vec<_>>(),
        "same": paired.same,
        "one_sided": paired.one_sided,
    })
}

fn figure(figure: &PairedFigure) -> Value {
    json!({
        "name": figure.column,
        "pairs": integer(figure.pairs),
        "without": figure.without,
        "means": figure.means,
        "difference": estimate(&figure.difference),
        "clear": figure.is_clear,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_said_with_their_unit() {
        let check = |value, unit, expected: &str| assert_eq!(words(value, unit), expected);
        check(12.0, Unit::Count, "12");
        check(-2.125, Unit::Count, "-2.12");
        check(0.9991, Unit::Share, "99.910%");
        check(-0.5, Unit::Share, "-50.000%");
        check(-1_234_567.0, Unit::Time, "-1.234ms");
        check(0.0, Unit::Time, "0s");
    }
}
