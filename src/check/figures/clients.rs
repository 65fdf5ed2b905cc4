//! The outcomes, the availability and the latency of the clients' operations.

use partita_kernel::Span;
use partita_load::{History, Operation};

use super::{Figure, Quantity, Subject};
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

/// Returns the outcome, availability and latency figures for all clients together and for each of the first `clients`.
/// `unavailable_by_design` marks the operations of the history that could not have been served.
#[must_use]
pub fn load_figures(
    history: &History,
    windows: &Windows,
    clients: usize,
    unavailable_by_design: &[bool],
) -> Vec<Figure> {
    let metrics = Metrics::of(history, windows, Phase::Always);
    load_figures_from(&metrics, history, windows, clients, unavailable_by_design)
}

/// As [`load_figures`], from the `metrics` of all clients that the caller has already.
#[must_use]
pub fn load_figures_from(
    metrics: &Metrics,
    history: &History,
    windows: &Windows,
    clients: usize,
    unavailable_by_design: &[bool],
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
    figures.extend(served(&Subject::Run, metrics));
    let has_faults = !windows.of(Phase::During).is_empty();
    for (index, name) in (0..).zip(history.clients.iter().take(clients)) {
        let of = |phase| Metrics::of_client(history, windows, phase, index);
        let own = (history.clients.len() > 1).then(|| of(Phase::Always));
        figures.extend(served(&Subject::Client(name.clone()), own.as_ref().unwrap_or(metrics)));
        if has_faults {
            figures.extend(served(&Subject::ClientDuringFaults(name.clone()), &of(Phase::During)));
        }
    }
    figures
}

/// A client's numbers of answered and of all operations, by phase.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ServedByPhase {
    /// The client.
    pub name: String,
    /// The counts before, during and after the faults; `None` for a phase without operations.
    phases: [Option<(u64, u64)>; 3],
}

impl ServedByPhase {
    /// Returns the number of answered operations and the number of all operations that were due in a phase.
    #[must_use]
    pub const fn of(&self, phase: Phase) -> Option<(u64, u64)> {
        match phase {
            Phase::Before => self.phases[0],
            Phase::During => self.phases[1],
            Phase::After => self.phases[2],
            Phase::Always => None,
        }
    }
}

/// How each of the first `clients` was served before, during and after the faults.
#[must_use]
pub fn served_by_phase(history: &History, windows: &Windows, clients: usize) -> Vec<ServedByPhase> {
    let served = |(index, name): (u32, &String)| {
        let phases = [Phase::Before, Phase::During, Phase::After].map(|phase| {
            let metrics = Metrics::of_client(history, windows, phase, index);
            (metrics.invoked > 0).then(|| (metrics.answered(), metrics.invoked))
        });
        ServedByPhase { name: name.clone(), phases }
    };
    (0..).zip(history.clients.iter().take(clients)).map(served).collect()
}

/// Returns the figures of one client's operations that pass a test, under a name of their own.
#[must_use]
pub fn figures_of_part(
    name: &str,
    history: &History,
    windows: &Windows,
    is_meant: &dyn Fn(&Operation) -> bool,
) -> Vec<Figure> {
    let of = |phase| Metrics::of_some(history, windows, phase, is_meant);
    let (subject, always) = (Subject::Client(name.to_owned()), of(Phase::Always));
    let mut figures =
        vec![Figure { name: "operations", subject: subject.clone(), quantity: Quantity::Count(always.invoked) }];
    figures.extend(served(&subject, &always));
    if !windows.of(Phase::During).is_empty() {
        figures.extend(served(&Subject::ClientDuringFaults(name.to_owned()), &of(Phase::During)));
    }
    figures
}

/// The figures of availability and latency of a subject.
fn served(subject: &Subject, metrics: &Metrics) -> [Figure; 6] {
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
    use partita_kernel::Time;

    use super::*;
    use crate::metrics::BILLION;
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
        let figures = load_figures(&history, &windows, 2, &[false, false, true, false, true]);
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
        let nothing = load_figures(&History::default(), &windows, 0, &[]);
        assert_eq!(lines(&nothing, "latency_p99"), [(Subject::Run, Quantity::Nothing)]);
    }
}
