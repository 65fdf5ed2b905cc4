//! The search for the threshold at which a hypothesis fails: a sequential test at each point, and a bisection.
//!
//! The system tolerates a value if its hypothesis holds in the wanted share of runs. It is broken at that value if
//! the share is lower by more than a margin. Between the two, either answer is acceptable. Each point is tested seed
//! by seed until the test decides.
//!
//! That takes five runs where everything fails, and some forty where everything holds. Five points across the range
//! come first, because bisection would miss a failure only in the middle. The rates are biased; a sweep gives an
//! unbiased one.

use std::ops::Deref;

use std::collections::BTreeMap;

use partita_check::Verdict;
use partita_scenario::in_one_unit;

use super::row::Row;
use super::statistics::Estimate;
use super::summary::{FailureGroup, Summary};

/// Wald's sequential probability ratio test, which decides between two success rates as soon as it has enough
/// evidence (Sequential Tests of Statistical Hypotheses, Annals of Mathematical Statistics 16, 1945). Its bounds are
/// 1 / error, a little wider than Wald's. By Ville's inequality, the error probability then holds at any stopping
/// time.
#[derive(Clone, Copy, Debug)]
pub struct SequentialTest {
    /// The log-likelihood ratios of a success and of a failure, in favour of the higher rate.
    weights: [f64; 2],
    bound: f64,
    /// The accumulated log-likelihood ratio in favour of the higher rate.
    evidence: f64,
}

impl SequentialTest {
    /// A test of a rate of at most `low` against one of at least `high`; 0 < `low` < `high` < 1. Each of the two answers is
    /// wrong with a probability of at most `error`.
    pub fn new(low: f64, high: f64, error: f64) -> Self {
        let weights = [libm::log(high / low), libm::log((1.0 - high) / (1.0 - low))];
        Self { weights, bound: -libm::log(error), evidence: 0.0 }
    }

    /// Adds one trial. Once the test is decided, returns whether the rate is high.
    pub fn add(&mut self, is_success: bool) -> Option<bool> {
        self.evidence += self.weights[usize::from(!is_success)];
        (self.evidence.abs() >= self.bound).then_some(self.evidence > 0.0)
    }

    /// The number of consecutive successes that decide the test.
    pub fn straight_successes(&self) -> u64 {
        libm::ceil(self.bound / self.weights[0]) as u64
    }
}

/// The result of a point.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Endurance {
    /// The hypothesis holds often enough.
    Tolerated,
    /// The hypothesis fails too often.
    Broken,
    /// The seeds ran out before the test was decided.
    Undecided,
    /// All runs were inconclusive, so nothing was tested.
    Untested,
}

impl Endurance {
    /// Whether nothing broke.
    const fn passes(self) -> bool {
        matches!(self, Self::Tolerated | Self::Untested)
    }

    /// Returns the result as one word.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Tolerated => "tolerated",
            Self::Broken => "broken",
            Self::Undecided => "undecided",
            Self::Untested => "untested",
        }
    }
}

/// The test of one point, run by run in the order of the seeds.
#[derive(Clone, Debug)]
pub struct Trial {
    test: SequentialTest,
    conclusive: u64,
    inconclusive: u64,
}

impl Trial {
    /// A trial that has seen no run.
    pub const fn new(test: SequentialTest) -> Self {
        Self { test, conclusive: 0, inconclusive: 0 }
    }

    /// Adds the next run. An inconclusive run gives no evidence; if all runs are inconclusive, and they would have sufficed to
    /// decide, the point is abandoned.
    pub fn add(&mut self, row: &Row) -> Option<Endurance> {
        if row.verdict == Verdict::Inconclusive.name() {
            self.inconclusive += 1;
            let is_hopeless = self.conclusive == 0 && self.inconclusive >= self.test.straight_successes();
            return is_hopeless.then_some(Endurance::Untested);
        }
        self.conclusive += 1;
        let is_high = self.test.add(row.holds())?;
        Some(if is_high { Endurance::Tolerated } else { Endurance::Broken })
    }
}

/// Chooses the points to test: first some evenly spaced ones for the curve, then a bisection towards the first value
/// that breaks.
#[derive(Clone, Debug)]
pub struct Search {
    steps: u64,
    tested: BTreeMap<u64, Endurance>,
}

/// The number of evenly spaced points that are tested first, besides the start of the range.
const QUARTERS: u64 = 4;

impl Search {
    /// A search over the steps 0 to `steps`, at least 1.
    pub const fn new(steps: u64) -> Self {
        Self { steps, tested: BTreeMap::new() }
    }

    /// How many points are tested at most.
    pub fn points(&self) -> u64 {
        let first = QUARTERS.min(self.steps);
        let widest = self.steps.div_ceil(first);
        first + 1 + u64::from(widest.next_power_of_two().trailing_zeros())
    }

    /// Returns the next point to test, or `None` once the cliff lies between neighbouring points or there is no
    /// cliff.
    pub fn next(&self) -> Option<u64> {
        let first = QUARTERS.min(self.steps);
        let mut even = (0..=first).map(|quarter| self.steps * quarter / first);
        if let Some(point) = even.find(|point| !self.tested.contains_key(point)) {
            return Some(point);
        }
        let (below, above) = self.cliff()?;
        (above - below > 1).then_some(below + (above - below) / 2)
    }

    /// Remembers the result of a point.
    pub fn record(&mut self, point: u64, endurance: Endurance) {
        self.tested.insert(point, endurance);
    }

    /// Returns the first point that is not tolerated, preceded by the tested point just below it. An untested point
    /// counts as tolerated, because nothing broke there. Returns `None` if the very first point is not tolerated, or
    /// all are.
    pub fn cliff(&self) -> Option<(u64, u64)> {
        let above = *self.tested.iter().find(|(_, endurance)| !endurance.passes())?.0;
        let below = *self.tested.range(..above).next_back()?.0;
        Some((below, above))
    }

    /// The result of each point so far, ascending.
    pub const fn tested(&self) -> &BTreeMap<u64, Endurance> {
        &self.tested
    }
}

/// The result of a search for a system's threshold.
#[derive(Clone, Debug)]
pub struct ToleranceResult {
    /// What was varied, as a JSON Pointer.
    pub pointer: String,
    /// The share of runs in which the hypothesis should hold.
    pub wanted: f64,
    /// How far below `wanted` the share must be for a point to count as broken.
    pub margin: f64,
    /// The points that were tested, in the order of the range.
    pub points: Vec<TestedPoint>,
    /// The indexes of the two `points` between which the cliff lies. See [`Search::cliff`].
    pub cliff: Option<(usize, usize)>,
    /// Whether the search was interrupted before it came to its end.
    pub is_interrupted: bool,
}

/// A point of the curve.
#[derive(Clone, Debug)]
pub struct TestedPoint {
    /// The value at this point, as a JSON text.
    pub value: String,
    /// Its result.
    pub endurance: Endurance,
    /// The share of conclusive runs in which the hypothesis held.
    pub holding: Option<Estimate>,
    /// The summary of its runs.
    pub summary: Summary,
}

impl TestedPoint {
    /// The point of a curve from the runs that decided it.
    pub fn new(
        value: String,
        endurance: Endurance,
        rows: impl Iterator<Item = impl Deref<Target = Row>> + Clone,
        confidence: f64,
    ) -> Self {
        let summary = Summary::of(rows, confidence);
        Self { value, endurance, holding: summary.holding_of_conclusive, summary }
    }

    /// The most frequent failure among its refuted runs, if any.
    pub fn gives_way(&self) -> Option<&FailureGroup> {
        self.summary.failures.iter().find(|group| group.failure.class != Verdict::Inconclusive.name())
    }
}

impl ToleranceResult {
    /// Returns the points beyond the cliff that are nevertheless tolerated.
    pub fn again(&self) -> impl Iterator<Item = &TestedPoint> {
        let behind = self.points.iter().position(|point| !point.endurance.passes()).unwrap_or(self.points.len());
        self.points[behind..].iter().filter(|point| point.endurance == Endurance::Tolerated)
    }
}

/// A range of values in equal steps, in the notation of scenario files: `0.0..0.5`, `1..5`, `10ms..900ms`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Scale {
    /// The ends in units of 10^-`decimals`.
    ends: [i128; 2],
    decimals: u32,
    /// The unit after the number, which may be empty.
    unit: String,
    steps: u64,
}

impl Scale {
    /// Reads `from..to` and divides it into `steps` (at least 1). A range of integers gets fewer steps rather than fractional ones.
    ///
    /// # Errors
    /// If the text is not a valid range. The message says why.
    pub fn parse(text: &str, steps: u64) -> Result<Self, String> {
        let (from, to) = text.split_once("..").ok_or("write FROM..TO, as in 0.0..0.5 or 10ms..900ms")?;
        let written = [from, to].map(|end| end.trim().trim_matches('"'));
        let [from, to] = in_one_unit(written).unwrap_or_else(|| written.map(str::to_owned));
        let ends = [number(&from)?, number(&to)?];
        let [one, other] = [&ends[0].2, &ends[1].2];
        // Zero needs no unit.
        let unit = match (ends[0].0, ends[1].0) {
            _ if one == other => one.clone(),
            (0, _) if one.is_empty() => other.clone(),
            (_, 0) if other.is_empty() => one.clone(),
            _ => return Err(format!("one end is in {one:?}, the other in {other:?}: write both in the same unit")),
        };
        let written = ends[0].1.max(ends[1].1);
        let is_whole = written == 0 && unit.is_empty();
        // Six digits more than were written are enough for a millionth of the range.
        let decimals = if is_whole { 0 } else { written + 6 };
        let scaled =
            |(digits, decimals_written, _): &(i128, u32, String)| digits * 10i128.pow(decimals - decimals_written);
        let ends = [scaled(&ends[0]), scaled(&ends[1])];
        let width = (ends[1] - ends[0]).unsigned_abs();
        if width == 0 {
            return Err("both ends are the same".to_owned());
        }
        let steps = u64::try_from(width).map_or(steps, |width| steps.min(width));
        Ok(Self { ends, decimals, unit, steps })
    }

    /// How many steps there are.
    pub const fn steps(&self) -> u64 {
        self.steps
    }

    /// The value at a step as a JSON text.
    pub fn value(&self, step: u64) -> String {
        let [from, to] = self.ends;
        let number = from + (to - from) * i128::from(step) / i128::from(self.steps);
        let (sign, number) = (if number < 0 { "-" } else { "" }, number.unsigned_abs());
        let power = 10u128.pow(self.decimals);
        let fraction = format!("{:0width$}", number % power, width = self.decimals as usize);
        let fraction = if self.decimals == 0 { "" } else { fraction.trim_end_matches('0') };
        let point = if fraction.is_empty() { "" } else { "." };
        let text = format!("{sign}{}{point}{fraction}{}", number / power, self.unit);
        if self.unit.is_empty() { text } else { format!("\"{text}\"") }
    }
}

/// Parses a number into its digits, its number of decimal places and its unit.
fn number(text: &str) -> Result<(i128, u32, String), String> {
    let end = text.find(|c: char| !c.is_ascii_digit() && c != '.' && c != '-').unwrap_or(text.len());
    let (digits, unit) = text.split_at(end);
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    let is_number = fraction.bytes().all(|c| c.is_ascii_digit()) && !whole.trim_start_matches('-').is_empty();
    let joined = format!("{whole}{fraction}");
    // No range needs more than 18 digits.
    if !is_number || joined.len() > 18 {
        return Err(format!("{text:?} is not a number of at most 18 digits with an optional unit"));
    }
    let digits = joined.parse().map_err(|_| format!("{text:?} is not a number with an optional unit"))?;
    if unit.contains(|c: char| c.is_ascii_digit()) {
        return Err(format!("{text:?} has several units: write both ends as durations, as in 0s..1m30s"));
    }
    Ok((digits, fraction.len() as u32, unit.to_owned()))
}

#[cfg(test)]
mod tests;
