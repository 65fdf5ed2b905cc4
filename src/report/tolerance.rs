//! The results of a tolerance search, as text, as a table and as JSON.

use std::fmt::Write as _;

use serde_json::{Value, json};

use partita_check::{Verdict, counted};
use partita_explore::{Endurance, Estimate, TestedPoint, ToleranceResult};

use super::audience::shell_word;
use super::many::{SummarySubject, estimate, group, name, percent};
use super::screen::{columns, right_aligned};
use super::table::CsvTable;
use super::values::{integer, nanos_or_never, plain as text_of};

/// How wide the bar of a rate of 100% is.
const BAR: f64 = 40.0;

/// The curve and the cliff as text.
pub fn tolerance_story(subject: SummarySubject<'_>, tolerance: &ToleranceResult) -> String {
    let mut text = format!("{}: how much of {} is tolerated?\n\n", subject.scenario, tolerance.pointer);
    let width = tolerance.points.iter().map(|point| columns(&plain(point))).max().unwrap_or(0);
    for point in &tolerance.points {
        let rate = point.holding.map_or(0.0, |holding| holding.value);
        let bar = "#".repeat((rate * BAR) as usize);
        let share = point.holding.map_or("-".to_owned(), |holding| format!("{:.1}%", holding.value * 1e2));
        let runs = counted(point.summary.runs - ignored_runs(point), "run");
        let ignored = match ignored_runs(point) {
            0 => String::new(),
            count => format!(" and {count} inconclusive"),
        };
        let _ = writeln!(
            text,
            "  {}  {:<10} {share:>6} of {runs:<9} |{bar:<40}|{ignored}",
            right_aligned(&plain(point), width),
            point.endurance.name()
        );
    }
    let [high, low, confidence] =
        [tolerance.wanted, tolerance.wanted - tolerance.margin, subject.confidence].map(percent);
    let _ = writeln!(text, "\n{}", sentence(tolerance));
    if tolerance.points.is_empty() {
        return text;
    }
    let _ = writeln!(
        text,
        "Tolerated: the hypothesis holds in more than {low} of the conclusive runs; broken: in less than {high}.\nConfidence \
         of all these answers together: {confidence}."
    );
    let broken = tolerance.points.iter().find(|point| point.endurance == Endurance::Broken);
    if let Some((point, group)) = broken.and_then(|point| Some((point, point.gives_way()?))) {
        let _ = writeln!(
            text,
            "\nFailure at {}: {}, {} of {}.",
            plain(point),
            group.failure,
            group.runs,
            counted(point.summary.runs, "run")
        );
        let (seed, set) = (group.lowest_seed.to_string(), format!("{}={}", tolerance.pointer, point.value));
        let changes = subject.changes.iter().chain([&set]).flat_map(|change| super::sweep::option_of(change));
        let words = [subject.program, "run", subject.scenario, "--seed", &seed].into_iter().chain(changes);
        let _ = writeln!(text, "look:  {}", words.map(shell_word).collect::<Vec<_>>().join(" "));
    }
    text
}

/// Returns the number of inconclusive runs that the share of a point leaves out; 0 if it has no share.
fn ignored_runs(point: &TestedPoint) -> u64 {
    let inconclusive = point.summary.verdicts.get(Verdict::Inconclusive.name());
    inconclusive.filter(|_| point.holding.is_some()).copied().unwrap_or(0)
}

/// Returns a point's value without JSON quotes.
fn plain(point: &TestedPoint) -> String {
    text_of(&point.value)
}

fn too_few(runs: u64) -> String {
    if runs == 1 { "1 run is too few to decide".to_owned() } else { format!("{runs} runs are too few to decide") }
}

/// Returns the sentence that states the tolerated limit, or why none was found.
fn sentence(tolerance: &ToleranceResult) -> String {
    let ToleranceResult { pointer, points, cliff, .. } = tolerance;
    let so_far = if tolerance.is_interrupted { "Interrupted; the results so far. " } else { "" };
    let text = match (cliff.map(|(below, above)| (&points[below], &points[above])), points.first(), points.last()) {
        (Some((below, above)), ..) => {
            let before = match below.endurance {
                Endurance::Untested => format!("nothing was tested up to {}", plain(below)),
                _ => format!("up to {} is tolerated", plain(below)),
            };
            let behind = match above.endurance {
                Endurance::Undecided => {
                    format!("at {}, {}", plain(above), too_few(above.summary.runs))
                }
                _ if below.endurance == Endurance::Untested => format!("and {} is not tolerated", plain(above)),
                _ => format!("{} is not", plain(above)),
            };
            format!("Limit found: for {pointer}, {before}, {behind}.")
        }
        (None, Some(first), _) if first.endurance == Endurance::Broken => {
            format!("No limit found: {pointer} = {} is not tolerated.", plain(first))
        }
        (None, Some(first), _) if first.endurance == Endurance::Undecided => {
            format!("No limit found: at {pointer} = {}, {}.", plain(first), too_few(first.summary.runs))
        }
        (None, _, Some(last)) if last.endurance == Endurance::Tolerated => {
            format!("No limit found: {pointer} = {} is still tolerated.", plain(last))
        }
        (None, _, Some(last)) => format!("No limit found: nothing was tested at {pointer} = {}.", plain(last)),
        (None, ..) => "No point was decided.".to_owned(),
    };
    let mut text = format!("{so_far}{text}");
    let again: Vec<_> = tolerance.again().map(plain).collect();
    if !again.is_empty() {
        let _ = write!(text, " Beyond it, {} is tolerated again.", again.join(", "));
    }

    if let (None, [first, .., last]) = (cliff, points.as_slice())
        && (first.endurance, last.endurance) == (Endurance::Broken, Endurance::Tolerated)
    {
        let reversed = shell_word(&format!("{pointer}={}..{}", plain(last), plain(first))).to_string();
        let _ = write!(text, " A range goes from harmless to harmful, so try --vary {reversed}.");
    }
    text
}

/// The columns before the quantiles of the pooled latencies.
const COLUMNS: [&str; 11] = [
    "value",
    "outcome",
    "runs",
    "held",
    "inconclusive",
    "holding",
    "holding_low",
    "holding_high",
    "availability",
    "availability_low",
    "availability_high",
];

/// `tolerance.csv`: a row for each point of the curve.
pub fn tolerance_table(tolerance: &ToleranceResult) -> String {
    let quantiles = tolerance.points.iter().map(|point| point.summary.quantiles.as_slice()).max_by_key(|of| of.len());
    let names = quantiles.unwrap_or_default().iter().map(|&(share, _)| format!("{}_ns", name(share)));
    let mut table = CsvTable::new(COLUMNS.map(str::to_owned).into_iter().chain(names.clone()));
    for point in &tolerance.points {
        let count = |verdict: &str| point.summary.verdicts.get(verdict).copied().unwrap_or(0);
        let first = [
            plain(point),
            point.endurance.name().to_owned(),
            point.summary.runs.to_string(),
            count("holds").to_string(),
            count("inconclusive").to_string(),
        ];
        let intervals = [&point.holding, &point.summary.availability].into_iter().flat_map(interval);
        let quantile =
            |&(_, nanos): &(f64, u64)| if nanos == u64::MAX { "inf".to_owned() } else { nanos.to_string() };
        let quantiles = point.summary.quantiles.iter().map(quantile);
        let rest = quantiles.chain(std::iter::repeat(String::new())).take(names.len());
        table.push(first.into_iter().chain(intervals).chain(rest));
    }
    table.into_text()
}

/// Returns the cells of an estimate and its bounds. Missing and infinite values are empty.
fn interval(estimate: &Option<Estimate>) -> [String; 3] {
    let cell = |value: f64| if value.is_finite() { value.to_string() } else { String::new() };
    estimate.map_or_else(Default::default, |Estimate { value, low, high }| [value, low, high].map(cell))
}

/// The curve and the cliff as one JSON document.
pub fn tolerance_document(subject: SummarySubject<'_>, tolerance: &ToleranceResult) -> Value {
    let value = |at: usize| value_of(&tolerance.points[at]);
    json!({
        "version": 1,
        "scenario": subject.scenario,
        "pointer": tolerance.pointer,
        "wanted": tolerance.wanted,
        "margin": tolerance.margin,
        "confidence": subject.confidence,
        "interrupted": tolerance.is_interrupted,
        "points": tolerance.points.iter().map(point).collect::<Vec<_>>(),
        "cliff": tolerance.cliff.map(|(below, above)| json!({ "below": value(below), "above": value(above) })),
        "says": sentence(tolerance),
    })
}

fn point(point: &TestedPoint) -> Value {
    let summary = &point.summary;
    let quantiles = summary.quantiles.iter().map(|&(share, nanos)| (name(share), nanos_or_never(nanos)));
    json!({
        "value": value_of(point),
        "outcome": point.endurance.name(),
        "runs": integer(summary.runs),
        "rechecked": integer(summary.rechecked),
        "verdicts": summary.verdicts,
        "holding": point.holding.as_ref().map(estimate),
        "availability": summary.availability.as_ref().map(estimate),
        "latency_ns": quantiles.collect::<serde_json::Map<_, _>>(),
        "gives_way": point.gives_way().map(group),
    })
}

fn value_of(point: &TestedPoint) -> Value {
    serde_json::from_str(&point.value).unwrap_or_else(|_| json!(point.value))
}
