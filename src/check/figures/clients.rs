//! The outcomes, the availability and the latency of the clients' operations.

use partita_kernel::{Span, Time};
use partita_load::{Counted, FoldedGroup, History};

use super::{Figure, Population, Quantity, Subject};
use crate::metrics::{Metrics, Quantiles};
use crate::window::{Phase, Windows};

impl Quantity {
    /// Converts a quantile of latency, which is `Span::MAX` if the operation of that rank was never answered.
    fn latency(span: Option<Span>) -> Self {
        match span {
            None => Self::Nothing,
            Some(Span::MAX) => Self::Never,
            Some(span) => Self::Time(span),
        }
    }
}

/// The client and the due time of an operation that waited too long for a session and never got one.
type Overdue = (u32, Time);

/// Counts the overdue operations of a phase: those of one client, or else all.
fn overdue_in(overdue: &[Overdue], windows: &Windows, phase: Phase, client: Option<u32>) -> usize {
    overdue.iter().filter(|&&(of, at)| client.is_none_or(|it| it == of) && windows.contains(phase, at)).count()
}

/// Returns the outcome, availability and latency figures for all clients together, whose `metrics` are given, and for each of the
/// first `clients`. `unavailable_by_design` marks the operations of the history that could not have been served. Availability and
/// latency count the `overdue` operations as unanswered. `populations` gets the latencies of each subject that is not the whole run.
pub fn load_figures(
    metrics: &Metrics,
    (history, folded): (&History, &[FoldedGroup]),
    windows: &Windows,
    clients: usize,
    (unavailable_by_design, overdue): (&[bool], &[Overdue]),
    populations: &mut Vec<Population>,
) -> Vec<Figure> {
    let measured = |index: usize| windows.contains(Phase::Always, history.operations[index].intended);
    let by_design = unavailable_by_design.iter().enumerate().filter(|&(index, &is)| is && measured(index)).count();
    let counts = [
        ("operations", metrics.invoked),
        ("ok", metrics.ok),
        ("no", metrics.no),
        ("fail", metrics.fail),
        ("info", metrics.info),
        ("unavailable_by_design", by_design as u64),
    ];
    let figure = |(name, count)| Figure { name, subject: Subject::Run, quantity: Quantity::Count(count) };
    let mut figures: Vec<Figure> = counts.map(figure).into();
    figures.extend(served(&Subject::Run, metrics, overdue_in(overdue, windows, Phase::Always, None)));
    let has_faults = !windows.of(Phase::During).is_empty();
    // The operations of a single client need no list of their own.
    let mut by_client =
        vec![Vec::new(); if history.clients.len() > 1 { clients.min(history.clients.len()) } else { 0 }];
    for operation in Counted::all(history, folded) {
        by_client.get_mut(operation.client as usize).into_iter().for_each(|own| own.push(operation));
    }
    for (index, name) in (0..).zip(history.clients.iter().take(clients)) {
        let of = |phase| match by_client.get(index as usize) {
            Some(own) => Metrics::in_phase(own.iter().copied(), windows, phase),
            None => Metrics::in_phase(Counted::all(history, folded), windows, phase),
        };
        let overdue = |phase| overdue_in(overdue, windows, phase, Some(index));
        let subject = Subject::Client(name.clone());
        figures.extend(match history.clients.len() {
            1 => served(&subject, metrics, overdue(Phase::Always)),
            _ => served_part(subject, of(Phase::Always), overdue(Phase::Always), populations),
        });
        if has_faults {
            let subject = Subject::ClientDuringFaults(name.clone());
            figures.extend(served_part(subject, of(Phase::During), overdue(Phase::During), populations));
        }
    }
    figures
}

/// A client's numbers of answered and of all operations, by phase.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ServedByPhase {
    /// The client.
    pub name: String,
    columns: [ServedCounts; 4],
}

/// The numbers of operations that were due and that were answered, and of the degraded answers among those.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ServedCounts {
    pub due: u64,
    pub answered: u64,
    pub degraded: u64,
}

impl std::iter::Sum for ServedCounts {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), |one, other| Self {
            due: one.due + other.due,
            answered: one.answered + other.answered,
            degraded: one.degraded + other.degraded,
        })
    }
}

/// The phase of each column of [`ServedByPhase`]. `Always` stands for the operations that belong to no other phase.
const COLUMNS: [Phase; 4] = [Phase::Before, Phase::During, Phase::Always, Phase::After];

impl ServedByPhase {
    /// Returns the counts before the faults, during them, between them or in the grace period, and after them. Each operation after the
    /// warm-up is in one column.
    pub const fn columns(&self) -> [ServedCounts; 4] {
        self.columns
    }
}

/// Returns how each of the first `clients` was served before, during and after the faults. The `overdue` operations count as
/// unanswered.
pub fn served_by_phase(
    (history, folded): (&History, &[FoldedGroup]),
    windows: &Windows,
    clients: usize,
    overdue: &[Overdue],
) -> Vec<ServedByPhase> {
    let row = |name: &String| ServedByPhase { name: name.clone(), columns: Default::default() };
    let mut rows: Vec<_> = history.clients.iter().take(clients).map(row).collect();
    let started = Counted::all(history, folded)
        .map(|it| (it.client, it.intended, it.count(), it.outcome.is_answered(), it.is_degraded()));
    for (client, at, count, is_answered, is_degraded) in
        started.chain(overdue.iter().map(|&(of, at)| (of, at, 1, false, false)))
    {
        let column = [0, 1, 3, 2].into_iter().find(|&column| windows.contains(COLUMNS[column], at));
        if let Some((row, column)) = rows.get_mut(client as usize).zip(column) {
            let counts = &mut row.columns[column];
            counts.due += count;
            counts.answered += count * u64::from(is_answered);
            counts.degraded += count * u64::from(is_degraded);
        }
    }
    rows
}

/// Returns the figures of some operations of one client, under the given name. The `overdue` operations never started, and count as
/// unanswered.
pub fn figures_of_part(
    name: &str,
    operations: &[Counted<'_>],
    windows: &Windows,
    overdue: &[Overdue],
    populations: &mut Vec<Population>,
) -> Vec<Figure> {
    let of = |phase| Metrics::in_phase(operations.iter().copied(), windows, phase);
    let (subject, always) = (Subject::Client(name.to_owned()), of(Phase::Always));
    let mut figures =
        vec![Figure { name: "operations", subject: subject.clone(), quantity: Quantity::Count(always.invoked) }];
    figures.extend(served_part(subject, always, overdue_in(overdue, windows, Phase::Always, None), populations));
    if !windows.of(Phase::During).is_empty() {
        let subject = Subject::ClientDuringFaults(name.to_owned());
        let overdue = overdue_in(overdue, windows, Phase::During, None);
        figures.extend(served_part(subject, of(Phase::During), overdue, populations));
    }
    figures
}

/// As [`served`], and adds the latencies to `populations`.
fn served_part(subject: Subject, metrics: Metrics, overdue: usize, populations: &mut Vec<Population>) -> [Figure; 6] {
    let figures = served(&subject, &metrics, overdue);
    let unanswered = metrics.invoked - metrics.answered() + overdue as u64;
    populations.push(Population { figure: "latency_p50", subject, answered: metrics.into_latencies(), unanswered });
    figures
}

/// The figures of availability and latency of a subject.
fn served(subject: &Subject, metrics: &Metrics, overdue: usize) -> [Figure; 6] {
    let metrics = metrics.with_never_started(overdue);
    let Quantiles { p50, p90, p99, p999, max } = metrics.quantiles();
    let figure = |name, quantity| Figure { name, subject: subject.clone(), quantity };
    [
        figure("availability", metrics.availability().map_or(Quantity::Nothing, Quantity::Share)),
        figure("latency_p50", Quantity::latency(p50)),
        figure("latency_p90", Quantity::latency(p90)),
        figure("latency_p99", Quantity::latency(p99)),
        figure("latency_p999", Quantity::latency(p999)),
        figure("latency_max", Quantity::latency(max)),
    ]
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::measure::BILLION;
    use crate::testing::history;
    use crate::window::Interval;

    fn second(second: u64) -> Time {
        Time::ZERO + Span::from_secs(second)
    }

    /// The subject and the quantity of each figure with this name.
    fn lines(figures: &[Figure], name: &str) -> Vec<(Subject, Quantity)> {
        let named = figures.iter().filter(|figure| figure.name == name);
        named.map(|figure| (figure.subject.clone(), figure.quantity)).collect()
    }

    #[test]
    fn clients_are_measured_apart_and_during_faults() {
        let mut history = history("1 w1 ok 2 3\n2 w2 ok 12 14\n3 w3 info 12 15\n4 w4 ok 13 14\n5 w5 fail 25 26");
        history.clients.push("t".into());
        history.clients.push("after all".into());
        history.operations[3].client = 1;
        let windows =
            Windows::new(second(1), second(20), &[Interval { start: second(10), end: second(15) }], Span::ZERO);
        let metrics = Metrics::of(&history, &windows, Phase::Always);
        let figures = load_figures(
            &metrics,
            (&history, &[]),
            &windows,
            2,
            (&[false, false, true, false, true], &[]),
            &mut Vec::new(),
        );
        let (s, t) = ("s".to_owned(), "t".to_owned());
        let half = Quantity::Share(BILLION / 2);
        let expected = [
            (Subject::Run, Quantity::Share(BILLION / 4 * 3)),
            (Subject::Client(s.clone()), Quantity::Share(666_666_666)),
            (Subject::ClientDuringFaults(s), half),
            (Subject::Client(t.clone()), Quantity::Share(BILLION)),
            (Subject::ClientDuringFaults(t), Quantity::Share(BILLION)),
        ];
        assert_eq!(lines(&figures, "availability"), expected);
        assert_eq!(lines(&figures, "latency_max")[2].1, Quantity::Never);
        assert_eq!(lines(&figures, "latency_p50")[2].1, Quantity::Time(Span::from_secs(2)));
        assert_eq!(lines(&figures, "operations"), [(Subject::Run, Quantity::Count(4))]);
        assert_eq!(lines(&figures, "unavailable_by_design"), [(Subject::Run, Quantity::Count(1))]);
        assert!(
            figures
                .iter()
                .all(|figure| figure.is_time() == matches!(figure.quantity, Quantity::Time(_) | Quantity::Never))
        );

        let empty = History::default();
        let nothing = load_figures(
            &Metrics::of(&empty, &windows, Phase::Always),
            (&empty, &[]),
            &windows,
            0,
            (&[], &[]),
            &mut Vec::new(),
        );
        assert_eq!(lines(&nothing, "latency_p99"), [(Subject::Run, Quantity::Nothing)]);
    }
}
