//! The figures that papers report: throughput, the latency of answered operations, and the distribution of staleness.

use std::collections::BTreeMap;

use partita_kernel::{Span, Time};
use partita_load::{Counted, FoldedGroup, History, Latencies, LatencyCounter, Operation};

use super::catalog::LATENCIES_BY_KIND;
use super::{Figure, Population, Quantity, Subject};
use crate::measure::BILLION;
use crate::metrics::{Metrics, share_of};
use crate::staleness::Freshness;
use crate::window::{Interval, Phase, Windows};

/// Quantiles with their shares in thousandths.
const ANSWERED: [(&str, u64); 4] = [
    ("answered_latency_p50", 500),
    ("answered_latency_p90", 900),
    ("answered_latency_p99", 990),
    ("answered_latency_p999", 999),
];
const STALE_BY: [(&str, u64); 3] = [("stale_by_p50", 500), ("stale_by_p90", 900), ("stale_by_p99", 990)];

/// The shares of the reads that missed at least the given number of versions.
const BEHIND: [(&str, u64); 3] = [("behind_2_share", 2), ("behind_3_share", 3), ("behind_5_share", 5)];

const THROUGHPUT: &str = "throughput_per_second";
const LATENCY_TREND: &str = "latency_trend";
const MEAN: &str = "answered_latency_mean";
const STALE_SHARE: &str = "stale_share";
const READS: &str = "judged_reads";

#[derive(Clone, Copy, Default)]
struct LatencySum {
    nanos: u128,
    count: u64,
}

impl LatencySum {
    fn add(&mut self, operations: Counted<'_>) {
        self.nanos += operations.latency_sum();
        self.count += operations.count();
    }

    fn mean(self) -> Option<u64> {
        self.nanos.checked_div(self.count.into()).map(|mean| mean as u64)
    }
}

fn time(span: Option<Span>) -> Quantity {
    span.map_or(Quantity::Nothing, Quantity::Time)
}

fn quantile(latencies: &Latencies, thousandths: u64) -> Quantity {
    let index = (latencies.count() * thousandths).div_ceil(1_000).checked_sub(1);
    time(index.and_then(|index| latencies.get(index)))
}

/// The time after the warm-up, as the figures of performance divide it.
#[derive(Clone, Copy)]
pub struct MeasuredTime(Interval);

impl MeasuredTime {
    pub fn of(windows: &Windows) -> Option<Self> {
        windows.of(Phase::Always).first().copied().map(Self)
    }

    /// The length in nanoseconds. The window includes its last instant.
    fn length(self) -> u64 {
        self.0.end.since(self.0.start).as_nanos().saturating_sub(1)
    }

    /// Whether an operation was due in the second half.
    pub fn is_late(self, operation: &Operation) -> bool {
        operation.intended >= self.0.start + Span::from_nanos(self.length() / 2)
    }

    /// Whether an answer counts towards the throughput. Only one end of the window counts, or a service that answers at both would
    /// exceed its capacity. An operation that takes no time is counted at its arrival.
    pub fn has_answer(self, operation: &Operation) -> bool {
        self.0.contains(operation.completed)
            && operation.completed.max(operation.intended + Span::from_nanos(1)) > self.0.start
    }
}

/// Returns the figures of the clients' operations. `metrics` are those of all of them after the warm-up. `populations` gets the latencies
/// of each kind of operation.
pub fn performance_figures(
    metrics: &Metrics,
    (history, folded): (&History, &[FoldedGroup]),
    windows: &Windows,
    populations: &mut Vec<Population>,
) -> Vec<Figure> {
    let Some(window) = MeasuredTime::of(windows) else { return Vec::new() };
    let answered = Counted::all(history, folded).filter(|operation| operation.outcome.is_answered());
    let measured = answered.clone().filter(|operation| windows.contains(Phase::Always, operation.intended));

    let completed: u64 = answered.filter(|operation| window.has_answer(operation)).map(Counted::count).sum();
    let per_second =
        (u128::from(completed) * u128::from(BILLION) * u128::from(BILLION)).checked_div(window.length().into());

    let (mut halves, mut first_kind, mut are_several) = ([LatencySum::default(); 2], None, false);
    for operation in measured.clone() {
        halves[usize::from(window.is_late(&operation))].add(operation);
        let kind = operation.operation().request.kind();
        are_several |= *first_kind.get_or_insert(kind) != kind;
    }
    let trend = halves[0].mean().zip(halves[1].mean()).filter(|&halves| halves != (0, 0));
    let trend = trend.map(|(first, second)| share_of(second, first.saturating_add(second)));

    let mut quantities = vec![
        (THROUGHPUT, per_second.and_then(|it| it.try_into().ok()).map_or(Quantity::Nothing, Quantity::Share)),
        (MEAN, time(metrics.latencies().mean())),
    ];
    quantities.extend(ANSWERED.map(|(name, share)| (name, quantile(metrics.latencies(), share))));
    quantities.push((LATENCY_TREND, trend.map_or(Quantity::Nothing, Quantity::Share)));

    let mut by_kind = BTreeMap::<&str, LatencyCounter>::new();
    if are_several {
        for operation in measured {
            operation.add_latencies_to(by_kind.entry(operation.operation().request.kind()).or_default());
        }
    }
    for (kind, rows) in LATENCIES_BY_KIND {
        let [of_mean, p50, p99] = rows.each_ref().map(|row| row.name);
        let Some(latencies) = by_kind.remove(kind).map(LatencyCounter::finish) else { continue };
        let mean = time(latencies.mean());
        quantities.extend([(of_mean, mean), (p50, quantile(&latencies, 500)), (p99, quantile(&latencies, 990))]);
        populations.push(Population { figure: p50, subject: Subject::Run, answered: latencies, unanswered: 0 });
    }
    quantities.into_iter().map(|(name, quantity)| Figure { name, subject: Subject::Run, quantity }).collect()
}

/// Returns the mean latency of the answers to one client's operations.
pub fn mean_latency_of<'a>(client: &str, operations: impl Iterator<Item = Counted<'a>>, windows: &Windows) -> Figure {
    let mut sum = LatencySum::default();
    for operation in operations.filter(|it| it.outcome.is_answered() && windows.contains(Phase::Always, it.intended))
    {
        sum.add(operation);
    }
    Figure {
        name: MEAN,
        subject: Subject::Client(client.to_owned()),
        quantity: time(sum.mean().map(Span::from_nanos)),
    }
}

/// Returns the distribution of staleness over the reads that were due from `since` on and had a write to see: its figures,
/// and the staleness of the stale reads.
pub(super) fn staleness(
    reads: &[Freshness],
    history: &History,
    since: Time,
) -> (Vec<(&'static str, Quantity)>, Latencies) {
    let is_judged = |it: &&Freshness| it.first_write.is_some() && history.operations[it.read].intended >= since;
    let judged = || reads.iter().filter(is_judged);
    let stale_by: Latencies = judged().filter_map(|read| Some(read.stale?.by)).collect();
    let all = judged().count() as u64;
    let share = |part: usize| if all == 0 { Quantity::Nothing } else { Quantity::Share(share_of(part as u64, all)) };
    let mut quantities = vec![(READS, Quantity::Count(all)), (STALE_SHARE, share(stale_by.count() as usize))];
    let behind = |least: u64| share(judged().filter(|read| read.versions_behind >= least).count());
    quantities.extend(BEHIND.map(|(name, least)| (name, behind(least))));
    quantities.extend(STALE_BY.map(|(name, share)| (name, quantile(&stale_by, share))));
    (quantities, stale_by)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::{ColumnPlace, FigureSpec};
    use crate::staleness::freshness;
    use crate::testing::history;

    fn seconds(seconds: u64) -> Quantity {
        Quantity::Time(Span::from_secs(seconds))
    }

    fn figures_of(history: &History, windows: &Windows) -> Vec<Figure> {
        performance_figures(&Metrics::of(history, windows, Phase::Always), (history, &[]), windows, &mut Vec::new())
    }

    #[test]
    fn throughput_counts_by_completion_and_latency_only_answers() {
        // The first operation is in the warm-up but ends after it, and the last ends after the window.
        let history = history("1 w1 ok 0 3\n2 r ok1 4 5\n3 r info 5 6\n4 w2 ok 6 9\n5 r ok2 10 15");
        let at = |seconds| Time::ZERO + Span::from_secs(seconds);
        let windows = Windows::new(at(2), at(12), &[], Span::ZERO);
        let figures = figures_of(&history, &windows);
        let of = |name: &str| figures.iter().find(|figure| figure.name == name).expect("a figure").quantity;
        assert_eq!(of(THROUGHPUT), Quantity::Share(3 * BILLION / 10));
        assert_eq!([MEAN, "answered_latency_p50", "answered_latency_p99"].map(of), [3, 3, 5].map(seconds));
        assert_eq!(["read_latency_mean", "read_latency_p50", "write_latency_p99"].map(of), [3, 1, 3].map(seconds));
        // The halves have the means 2 and 5.
        assert_eq!(of(LATENCY_TREND), Quantity::Share(5 * BILLION / 7));
        assert!(figures.iter().all(|figure| FigureSpec::column_place(figure.name) == ColumnPlace::End));
    }

    #[test]
    fn throughput_counts_one_end_of_its_window() {
        let history = history("1 w1 ok 0 2\n1 w2 ok 2 4\n1 w3 ok 4 6");
        let windows = Windows::new(Time::ZERO + Span::from_secs(2), Time::ZERO + Span::from_secs(6), &[], Span::ZERO);
        let figures = figures_of(&history, &windows);
        assert_eq!((figures[0].name, figures[0].quantity), (THROUGHPUT, Quantity::Share(BILLION / 2)));
    }

    #[test]
    fn staleness_is_a_share_of_the_reads_that_had_a_write_to_see() {
        let history = history(
            "2 r ok 0 1\n1 w1 ok 2 3\n1 w2 ok 4 5\n1 w3 ok 6 7\n2 r ok1 8 9\n3 r ok2 11 12\n4 r ok3 13 14\n4 r ok3 15 16",
        );
        let found = BTreeMap::from_iter(staleness(&freshness(&history), &history, Time::ZERO).0);
        assert_eq!(found[READS], Quantity::Count(4));
        let shares = [STALE_SHARE, "behind_2_share", "behind_3_share"].map(|name| found[name]);
        assert_eq!(shares, [BILLION / 2, BILLION / 4, 0].map(Quantity::Share));
        assert_eq!([found["stale_by_p50"], found["stale_by_p99"]], [3, 4].map(seconds));
    }
}
