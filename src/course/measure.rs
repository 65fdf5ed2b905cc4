//! The numbers that lessons ask for. The playground shows them, and `partita validate` checks the predictions by them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use partita_check::{Quantity, Verdict, finding};
use partita_host::{Key, Request, Value};
use partita_kernel::{Span, Time};
use partita_load::{Operation, Outcome};
use partita_report::{figure_label, stale_reads_of};
use partita_scenario::{Run, Scenario};

/// The values of the field `of`. Only `seeds` is about more than one run.
pub(super) const KINDS: [&str; 15] = [
    "served",
    "served_count",
    "served_total",
    "failed",
    "unanswered",
    "median",
    "median_failure",
    "p99",
    "stale",
    "reverted",
    "missed_own_write",
    "messages",
    "figure",
    "check",
    "seeds",
];

/// What to measure. `format` describes the fields.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Measure {
    pub(super) of: String,
    name: String,
    pub(super) client: Option<String>,
    pub(super) kind: Option<String>,
    during: bool,
    pub(super) faults: Option<Vec<String>>,
    last: Option<f64>,
}

#[derive(Serialize)]
pub(crate) struct Measured {
    /// A share from 0 to 1, a count, or milliseconds.
    pub(super) value: f64,
    /// The number of requests that count.
    requests: usize,
}

impl Measure {
    /// Returns `None` if the run has nothing to measure.
    pub(crate) fn in_run(&self, scenario: &Scenario, run: &Run) -> Option<Measured> {
        let operations = run.load_operations();
        let counted: Vec<_> =
            (0..operations.len()).filter(|&it| self.counts(&operations[it], scenario, run)).collect();
        let (served, failed): (Vec<_>, Vec<_>) =
            counted.iter().map(|&it| &operations[it]).partition(|it| it.outcome.is_answered());

        let value = match self.of.as_str() {
            "figure" => self.figure(run)?,
            "check" => self.violations(run)? as f64,
            "messages" => run.census.sent as f64,
            "served_total" => served.len() as f64,
            _ if counted.is_empty() => return None,
            "served" | "served_count" => served.len() as f64 / counted.len() as f64,
            "failed" => failed.len() as f64 / counted.len() as f64,
            "unanswered" => failed.len() as f64,
            "median" => latency(&served, 50)?,
            "median_failure" => latency(&failed, 50)?,
            "p99" => latency(&served, 99)?,
            "stale" => stale_reads_of(run).iter().filter(|read| counted.binary_search(read).is_ok()).count() as f64,
            "reverted" => outdated_reads(operations, &served, |_, _| true) as f64,
            "missed_own_write" => {
                outdated_reads(operations, &served, |it, read| !it.request.is_read() && it.session == read.session)
                    as f64
            }
            _ => return None,
        };
        Some(Measured { value, requests: counted.len() })
    }

    /// As in the figures of a run, the warm-up counts only for wrong answers.
    fn counts(&self, operation: &Operation, scenario: &Scenario, run: &Run) -> bool {
        let due = operation.intended;
        let is_late_enough = match self.last {
            Some(seconds) => due + Span::from_nanos((seconds * 1e9) as u64) >= Time::ZERO + scenario.duration,
            None => self.counts_wrong_answers() || due >= Time::ZERO + scenario.warm_up,
        };
        let mut faults =
            run.faults.iter().filter(|it| it.started && self.faults.as_ref().is_none_or(|ids| ids.contains(&it.id)));
        let needs_fault = self.during || self.faults.is_some();

        is_late_enough
            && self.client.as_ref().is_none_or(|name| *name == run.history().clients[operation.client as usize])
            && self.kind.as_ref().is_none_or(|kind| kind == operation.request.kind())
            && (!needs_fault || faults.any(|fault| fault.start <= Some(due) && fault.end.is_none_or(|end| due < end)))
    }

    fn counts_wrong_answers(&self) -> bool {
        matches!(self.of.as_str(), "stale" | "reverted" | "missed_own_write")
    }

    /// Returns the first filter that it has although it does not count requests.
    #[cfg(feature = "cli")]
    pub(super) fn inapplicable_filter(&self) -> Option<&'static str> {
        let is_of_whole_run = matches!(self.of.as_str(), "messages" | "figure" | "check" | "seeds");
        let filters = [
            ("client", self.client.is_some()),
            ("kind", self.kind.is_some()),
            ("during", self.during),
            ("faults", self.faults.is_some()),
            ("last", self.last.is_some()),
        ];
        filters.into_iter().find_map(|(name, is_given)| (is_of_whole_run && is_given).then_some(name))
    }

    /// Whether it measures a share in every run. The unit of a figure is known only from a run.
    pub(super) fn is_share(&self) -> bool {
        matches!(self.of.as_str(), "served" | "served_count" | "failed" | "seeds")
    }

    /// Whether it names a figure that is a share in this run.
    #[cfg(feature = "cli")]
    pub(super) fn is_share_figure(&self, run: &Run) -> bool {
        self.of == "figure" && matches!(self.quantity(run), Some(Quantity::Share(_)))
    }

    fn quantity<'a>(&self, run: &'a Run) -> Option<&'a Quantity> {
        let name = self.name.replace('_', " ");
        let figure = run.figures.iter().find(|figure| figure_label(figure).replace('_', " ") == name)?;
        Some(&figure.quantity)
    }

    fn figure(&self, run: &Run) -> Option<f64> {
        match *self.quantity(run)? {
            Quantity::Count(count) => Some(count as f64),
            Quantity::Share(parts) => Some(parts as f64 / 1e9),
            Quantity::Time(span) => Some(milliseconds(span)),
            Quantity::Never | Quantity::Nothing => None,
        }
    }

    fn violations(&self, run: &Run) -> Option<u64> {
        let check = run.checks.iter().find(|check| check.name == self.name)?;
        match check.finding.measured.map(|measured| measured.value) {
            Some(finding::Measure::Count(count)) => Some(count),
            _ => (check.verdict == Verdict::Holds).then_some(0),
        }
    }
}

fn milliseconds(span: Span) -> f64 {
    span.as_nanos() as f64 / 1e6
}

/// Returns a percentile of the latency by nearest rank.
fn latency(operations: &[&Operation], percent: usize) -> Option<f64> {
    let mut latencies: Vec<_> = operations.iter().map(|it| it.completed.since(it.intended)).collect();
    latencies.sort_unstable();
    Some(milliseconds(latencies[(latencies.len() * percent).div_ceil(100).checked_sub(1)?]))
}

/// Returns the object and the value of a successful read or write.
const fn access(operation: &Operation) -> Option<(Key, &Value)> {
    match (&operation.request, &operation.outcome) {
        (Request::Read { key }, Outcome::Ok(value)) | (Request::Write { key, value }, Outcome::Ok(_)) => {
            Some((*key, value))
        }
        _ => None,
    }
}

/// Counts the reads whose value had been seen, and was then replaced by an access that `proves` it to that read.
fn outdated_reads(all: &[Operation], counted: &[&Operation], proves: fn(&Operation, &Operation) -> bool) -> usize {
    let mut first_seen = BTreeMap::new();
    for (access, operation) in all.iter().filter_map(|it| Some((access(it)?, it))) {
        let seen = first_seen.entry(access).or_insert(Time::MAX);
        *seen = operation.completed.min(*seen);
    }

    let reads = counted.iter().filter(|it| it.request.is_read()).filter_map(|it| Some((access(it)?, it)));
    let outdated = reads.filter(|&((key, value), read)| {
        // Operations are in the order of their invocation, and nil is there before all of them.
        let first =
            if *value == Value::Nil { 0 } else { all.partition_point(|it| it.invoked <= first_seen[&(key, value)]) };
        let mut between =
            all[first..].iter().take_while(|it| it.invoked < read.invoked).filter(|it| it.completed < read.invoked);
        between.any(|it| access(it).is_some_and(|other| other.0 == key && other.1 != value) && proves(it, read))
    });
    outdated.count()
}
