//! The row that a sweep keeps for each run.

use std::fmt;
use std::ops::Deref;

use serde::{Deserialize, Serialize};

use partita_check::finding::CheckTraits;
use partita_check::{BILLION, FigureSpec, FigureUnit, Population, Quantity, Subject, Verdict, may_be_one};
use partita_kernel::Span;
use partita_scenario::{Check, Covered, ReplicaColumn, Run};

use super::detail::{Asked, Bucket, Detail, WithinRun, requests, series, warm_up, within_run};
use super::latencies::{Counts, counted};

/// One run of a sweep. [`Rows`](crate::Rows) keeps millions of them.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, Default)]
pub struct Row {
    /// The run's index in the whole sweep, over all shards.
    pub index: u64,
    /// The point of the grid.
    pub point: usize,
    /// The seed.
    pub seed: u64,
    /// Whether it was made twice, and the second run was the same.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_rechecked: bool,
    /// The verdict's name.
    pub verdict: String,
    /// The class of a refutation.
    pub class: Option<String>,
    /// Its failure; none if it held.
    pub failure: Option<Failure>,
    /// The digest of everything that happened.
    pub digest: u64,
    /// When the run ended, in nanoseconds.
    pub simulated_ns: u64,
    /// How many events happened.
    pub events: u64,
    /// Messages that were sent.
    pub sent: u64,
    /// Messages that were dropped, for whatever cause.
    pub dropped: u64,
    /// Operations, without the warm-up.
    pub invoked: u64,
    /// The number of those operations that were answered.
    pub answered: u64,
    /// The measured figures, by their column in a table.
    pub figures: Vec<(String, Measure)>,
    /// The mean latency within the run, in nanoseconds.
    pub latency: Option<WithinRun>,
    /// The availability within the run, in parts per billion.
    pub served: Option<WithinRun>,
    /// Latencies of answered operations.
    pub latencies: Counts,
    /// The latencies of the parts of the operations that have quantiles of their own. Stored rows may lack them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<PartLatencies>,
    /// The end of the warm-up, in nanoseconds. The figures leave out operations that were due before it; the series and the
    /// requests do not. `None` in stored rows that lack this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warm_up_ns: Option<u64>,
    /// The time series of the run, if requested.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub series: Vec<Bucket>,
    /// Every request, if that was asked for.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub requests: Vec<Asked>,
    /// The run's coverage.
    pub covered: Covered,
    /// For each request, its cells under [`Self::REQUEST_COLUMNS`]. Only the rows of an exported sweep have them, and
    /// stored rows may lack the last ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub request_cells: Vec<Vec<String>>,
    /// The series of the replicas. Only the rows of an exported sweep have them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replica_columns: Vec<ReplicaColumn>,
}

/// The latencies of one client, endpoint or kind of operation in one run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PartLatencies {
    /// The start of the columns of its quantiles, such as `shoppers.during.latency`.
    pub name: String,
    /// The latencies of the answered operations.
    pub answered: Counts,
    /// The number of the other operations.
    pub unanswered: u64,
}

impl PartLatencies {
    fn new(population: &Population) -> Self {
        let name = part_name(&column(population.figure, &population.subject)).to_owned();
        Self { name, answered: counted(&population.answered), unanswered: population.unanswered }
    }
}

/// Returns the column of a quantile without its rank and unit.
pub(super) fn part_name(column: &str) -> &str {
    column.rsplit_once("_p").map_or(column, |(name, _)| name)
}

/// The value of a figure in one run.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Measure {
    /// A count.
    Count(u64),
    /// A share, in parts per billion.
    Share(u64),
    /// A duration, in nanoseconds.
    Time(u64),
    /// The measured period never ended.
    Never,
    /// There was nothing to measure.
    Nothing,
}

/// The unit of a figure.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Unit {
    /// A count.
    Count,
    /// A share from 0 to 1.
    Share,
    /// Nanoseconds.
    Time,
}

impl Measure {
    /// Its value in its unit: a count, a share from 0 to 1, or nanoseconds. An unfinished or absent measure has none.
    pub fn number(self) -> Option<(f64, Unit)> {
        match self {
            Self::Count(count) => Some((count as f64, Unit::Count)),
            Self::Share(parts) => Some((parts as f64 / 1e9, Unit::Share)),
            Self::Time(nanos) => Some((nanos as f64, Unit::Time)),
            Self::Never | Self::Nothing => None,
        }
    }
}

impl From<Quantity> for Measure {
    fn from(quantity: Quantity) -> Self {
        match quantity {
            Quantity::Count(count) => Self::Count(count),
            Quantity::Share(parts) => Self::Share(parts),
            Quantity::Time(span) => Self::Time(span.as_nanos()),
            Quantity::Never => Self::Never,
            Quantity::Nothing => Self::Nothing,
        }
    }
}

/// The column of a figure: `latency_p99_ns`, `shoppers.during.availability`, `store.stale_reads`.
fn column(name: &str, subject: &Subject) -> String {
    let unit = if FigureSpec::named(name).is_some_and(|row| row.has_time_suffix) { "_ns" } else { "" };
    match subject {
        Subject::Run => format!("{name}{unit}"),
        Subject::Client(who) | Subject::Service(who) => format!("{who}.{name}{unit}"),
        Subject::ClientDuringFaults(who) => format!("{who}.during.{name}{unit}"),
    }
}

/// Returns the name of the figure in a column, without its subject and unit.
pub fn figure_name(column: &str) -> &str {
    let name = column.rsplit('.').next().unwrap_or(column);
    name.strip_suffix("_ns").unwrap_or(name)
}

/// The way in which a run failed. Runs that fail in the same way share one failure.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Failure {
    /// The name of the check, without the service that it is about.
    pub check: String,
    /// The service that the check is about, if several are called. Each service is judged separately, so their
    /// failures are distinct.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<String>,
    /// The class of the refutation, or `inconclusive`.
    pub class: String,
    /// The kind of violation, if the check distinguishes several ([`Check::anomaly`]).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub anomaly: Option<String>,
}

impl Failure {
    /// The failure that decides the verdict of a run that does not hold.
    #[must_use]
    pub fn of_run(run: &Run) -> Option<Self> {
        Self::of(run.verdict, &run.checks)
    }

    /// The failure that decides a verdict other than "holds".
    #[must_use]
    pub fn of(verdict: Verdict, checks: &[Check]) -> Option<Self> {
        let class = match verdict {
            Verdict::Holds => return None,
            Verdict::Refuted(class) => class.name(),
            other => other.name(),
        };
        let deciding = Self::deciding(verdict, checks);
        let name = deciding.map_or("determinism", |check| check.name.as_str());
        let named = deciding.and_then(|check| check.service.as_deref());
        let named = named.and_then(|service| Some((name.strip_suffix(service)?.strip_suffix(':')?, service)));
        let (check, service) = named.map_or((name, None), |(check, service)| (check, Some(service.to_owned())));
        let anomaly = deciding.and_then(|check| check.anomaly.clone());
        Some(Self { check: check.to_owned(), service, class: class.to_owned(), anomaly })
    }

    /// Whether another failure may come from the same bug. It must have the same check, service and class, and an
    /// anomaly that the same violation can cause.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        let kinds = self.anomaly.as_deref().zip(other.anomaly.as_deref());
        (&self.check, &self.service, &self.class) == (&other.check, &other.service, &other.class)
            && (self.anomaly == other.anomaly || kinds.is_some_and(|(one, other)| may_be_one(one, other)))
    }

    /// Returns the properties of the check that has failed in `run`. A failure that a user's own judge has made has the default ones.
    pub(super) fn traits(&self, run: &Run) -> CheckTraits {
        let name = self.name();
        let check = run.checks.iter().find(|check| check.name == name);
        check.map(|check| check.finding.traits).unwrap_or_default()
    }

    /// Returns the check's name as reports print it: `linearizable`, or `linearizable:store` if several services are
    /// called.
    #[must_use]
    pub fn name(&self) -> String {
        self.service.as_ref().map_or_else(|| self.check.clone(), |service| format!("{}:{service}", self.check))
    }
}

#[doc(hidden)]
impl Failure {
    /// The check that decides a verdict. An early end comes first, since it is what leaves the other checks undecided.
    pub fn deciding(verdict: Verdict, checks: &[Check]) -> Option<&Check> {
        checks.iter().filter(|check| check.verdict == verdict).min_by_key(|check| check.name != "completes")
    }

    /// Returns the name of the expectation or built-in check: `latency` for `latency:shoppers`.
    pub fn kind(&self) -> &str {
        self.check.split_once(':').map_or(&self.check, |(kind, _)| kind)
    }

    /// Returns the service, client or fault that the check is about: `shoppers` for `latency:shoppers`.
    pub fn subject(&self) -> Option<&str> {
        self.check.split_once(':').map(|(_, subject)| subject).or(self.service.as_deref())
    }

    /// Returns a failure of the class `safety` that names no service and no anomaly.
    pub fn of_safety(check: &str) -> Self {
        Self { check: check.to_owned(), service: None, class: "safety".to_owned(), anomaly: None }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} by {}", self.class, self.name())?;
        self.anomaly.as_ref().map_or(Ok(()), |anomaly| write!(f, " ({anomaly})"))
    }
}

impl Row {
    /// The headers of [`Self::request_cells`].
    pub const REQUEST_COLUMNS: [&'static str; 6] =
        ["client", "replica", "value", "found", "found_length", "waited_ns"];

    /// The column with the number of checks that left out something that could have changed their verdicts. Only the row of a run that
    /// holds has it, and only if the number is positive. It is no figure, so [`figure_columns`] lacks it.
    pub const NOT_JUDGED: &'static str = "not_judged";

    /// The mark of a run that answered next to nothing while generated faults were active. It is no figure, and no table has it.
    pub const STARVED: &'static str = "starved";

    /// The entries of `figures` that are no figures. Only the stored rows of earlier releases have the last.
    pub const MARKS: [&'static str; 3] = [Self::NOT_JUDGED, Self::STARVED, "default_timeouts"];

    /// The row of a run.
    pub fn new(index: u64, point: usize, run: &Run, detail: Detail) -> Self {
        let metrics = &run.metrics;
        let [latency, served] = within_run(run);
        let partial = run.checks_with_decisive_omissions().count() as u64;
        let not_judged = (run.verdict == Verdict::Holds && partial > 0)
            .then(|| (Self::NOT_JUDGED.to_owned(), Measure::Count(partial)));
        let mark = |name: &str, applies: bool| applies.then(|| (name.to_owned(), Measure::Count(1)));

        Self {
            index,
            point,
            seed: run.seed,
            is_rechecked: false,
            verdict: run.verdict.name().to_owned(),
            class: run.verdict.class().map(|class| class.name().to_owned()),
            failure: Failure::of(run.verdict, &run.checks),
            digest: run.digest().value(),
            simulated_ns: run.simulated.as_nanos(),
            events: run.events,
            sent: run.census.sent,
            dropped: run.census.dropped.values().sum(),
            invoked: metrics.invoked,
            answered: metrics.answered(),
            figures: run
                .figures
                .iter()
                .map(|figure| (column(figure.name, &figure.subject), figure.quantity.into()))
                .chain(not_judged)
                .chain(mark(Self::STARVED, run.facts.exposure.starved_runs > 0))
                .collect(),
            latency,
            served,
            latencies: counted(metrics.latencies()),
            parts: run.populations().iter().map(PartLatencies::new).collect(),
            warm_up_ns: detail.is_asked().then(|| warm_up(run)),
            series: detail.bucket_ns.map_or_else(Vec::new, |width| series(run, Span::from_nanos(width))),
            requests: if detail.requests { requests(run) } else { Vec::new() },
            covered: run.facts.covered.clone(),
            request_cells: Vec::new(),
            replica_columns: Vec::new(),
        }
    }

    /// Whether the hypothesis held.
    pub fn holds(&self) -> bool {
        self.verdict == Verdict::Holds.name()
    }

    /// The measure in the column of this name.
    pub fn measure(&self, column: &str) -> Measure {
        self.figures.iter().find(|(name, _)| name == column).map_or(Measure::Nothing, |&(_, measure)| measure)
    }

    /// As [`Self::measure`], but without a search if the column is at the expected place.
    pub fn measure_at(&self, place: usize, column: &str) -> Measure {
        match self.figures.get(place) {
            Some((name, measure)) if name == column => *measure,
            _ => self.measure(column),
        }
    }

    /// Returns the latencies of the answered operations and the number of the others, for a part or else for all clients.
    pub(super) fn latencies_of(&self, part: Option<&str>) -> Option<(&[(u64, u64)], u64)> {
        let Some(name) = part else { return Some((&self.latencies, self.due().saturating_sub(self.answered))) };
        let part = self.parts.iter().find(|part| part.name == name)?;
        Some((&part.answered, part.unanswered))
    }

    /// The number in a column, with its unit. A plain number has the unit of a count.
    pub(super) fn number(&self, column: &str) -> Option<(f64, Unit)> {
        let (number, unit) = self.measure(column).number()?;
        let is_number = FigureSpec::unit_of(figure_name(column)) == Some(FigureUnit::Number);
        Some((number, if is_number { Unit::Count } else { unit }))
    }

    /// Returns the operations that availability counts: those that were invoked, and those that waited too long for a session. A row
    /// has no field for the latter, so their number follows from the figure.
    pub fn due(&self) -> u64 {
        let Measure::Share(share @ 1..) = self.measure("availability") else { return self.invoked };
        let over = |whole: u64| (u128::from(self.answered) * u128::from(BILLION) / u128::from(whole.max(1))) as u64;
        if over(self.invoked) == share { self.invoked } else { over(share) }
    }
}

/// Returns the columns of all figures that any of these runs measured, in order of first appearance.
pub fn figure_columns(rows: impl IntoIterator<Item = impl Deref<Target = Row>>) -> Vec<String> {
    let mut columns: Vec<String> = Vec::new();
    for row in rows {
        for (place, (name, _)) in row.figures.iter().enumerate() {
            // Most rows have the same columns in the same places.
            if columns.get(place) != Some(name) && !columns.contains(name) && !Row::MARKS.contains(&name.as_str()) {
                columns.push(name.clone());
            }
        }
    }
    columns
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failures_are_alike_whatever_shows_them() {
        let failure = |check: &str, anomaly: Option<&str>| Failure {
            anomaly: anomaly.map(str::to_owned),
            ..Failure::of_safety(check)
        };
        let check = |name: &str, one: Option<&str>, other: Option<&str>, expected: bool| {
            let (one, other) = (failure(name, one), failure(name, other));
            assert_eq!((one.is_like(&other), other.is_like(&one)), (expected, expected), "{one} and {other}");
        };
        check("linearizable", Some("no order"), Some("impossible sum"), true);
        check("linearizable", Some("impossible sum"), Some("impossible sum"), true);
        check("linearizable", Some("no order"), Some("garbage read"), false);
        check("linearizable", Some("aborted read"), Some("garbage read"), false);
        check("isolation", Some("G0"), Some("G-single"), true);
        check("isolation", Some("G1a"), Some("G-single"), false);
        check("no_panic", Some("index out of bounds"), Some("it breaks"), false);
        check("convergence", None, None, true);
        check("invariants", None, Some("one leader"), false);
        assert!(!failure("linearizable", None).is_like(&failure("lost_writes", None)));
    }
}

/// Rows for tests.
#[cfg(test)]
pub(super) mod testing {
    use super::{Measure, Row};

    /// Builds a row from only a seed, a verdict and figures. Its index is its seed.
    pub(in super::super) fn row(seed: u64, verdict: &str, figures: Vec<(String, Measure)>) -> Row {
        Row { index: seed, seed, verdict: verdict.to_owned(), figures, ..Row::default() }
    }
}
