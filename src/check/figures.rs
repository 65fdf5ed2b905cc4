//! Figures: the measurements of every run, whatever its hypothesis.

use super::conflicts::conflicting_reads;
use super::convergence::Replica;
use super::durability::{FinalState, lost_writes_describing};
use super::metrics::{BILLION, Metrics, Quantiles};
use super::performance;
use super::staleness::{Freshness, freshness};
use super::window::{Phase, Windows};
use partita_kernel::{Span, Time};
use partita_load::{History, Operation};

/// One thing that was measured.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Figure {
    /// What: `availability`, `latency_p99`, `stale_reads` ...
    pub name: &'static str,
    /// The client or service, and when.
    pub subject: Subject,
    /// How much.
    pub quantity: Quantity,
}

impl Figure {
    /// Whether it is a time, even where there was none to measure.
    #[must_use]
    pub fn is_time(&self) -> bool {
        TIMES.contains(&self.name) || performance::is_time(self.name)
    }
}

/// Whether a figure is stored like a share, but is a plain number that may exceed 1.
#[doc(hidden)]
#[must_use]
pub fn is_plain_number(name: &str) -> bool {
    ["attempts_per_operation", performance::THROUGHPUT].contains(&name)
}

/// The figures that are times.
const TIMES: [&str; 16] = [
    "time_to_new_leader",
    "stale_by_at_most",
    "t_visibility_p999",
    "converged_after",
    "waited",
    "backlog_gone_after",
    "replica_time",
    "total_waiting_time",
    "completion_time",
    "unready_time",
    "replication_lag",
    "latency_p50",
    "latency_p90",
    "latency_p99",
    "latency_p999",
    "latency_max",
];

/// What a figure speaks of.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[expect(clippy::exhaustive_enums, reason = "frozen API")]
pub enum Subject {
    /// All clients, without the warm-up.
    Run,
    /// One client, without the warm-up.
    Client(String),
    /// One client, while a fault lasted.
    ClientDuringFaults(String),
    /// One service: its data in the whole run, its load without the warm-up.
    Service(String),
}

/// How much of something there was.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_enums, reason = "frozen API")]
pub enum Quantity {
    /// A count.
    Count(u64),
    /// A share, in parts per billion.
    Share(u64),
    /// A duration.
    Time(Span),
    /// It did not come to an end.
    Never,
    /// There was nothing to measure.
    Nothing,
}

impl Quantity {
    /// A latency: the operation of that rank was perhaps never answered, or there was none.
    fn latency(span: Option<Span>) -> Self {
        match span {
            None => Self::Nothing,
            Some(Span::MAX) => Self::Never,
            Some(span) => Self::Time(span),
        }
    }
}

/// The share of the reads that the figure `t_visibility` speaks of: 99.9%.
const VISIBLE: u64 = BILLION / 1000 * 999;

/// How all clients, and each of the first `clients`, were served. `unavailable_by_design` says of each operation of the
/// history whether it could not have been served.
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

/// How many operations of a client were answered, of how many, by phase.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ServedByPhase {
    /// The client.
    pub name: String,
    /// Before, during and after the faults; `None` where it asked for nothing.
    phases: [Option<(u64, u64)>; 3],
}

impl ServedByPhase {
    /// The answered operations that were due in a phase, and all of them.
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
#[doc(hidden)]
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

/// Availability and latency.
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

/// Figures about the data of one service. `history` is that of its clients, `replicas` are those that live at the end,
/// and `converged` says how long they took to agree after all was over.
#[must_use]
pub fn service_figures(service: &str, history: &History, replicas: &[Replica], converged: Quantity) -> Vec<Figure> {
    service_figures_since(service, history, replicas, converged, None)
}

/// Returns the same figures, and the distribution of staleness from the end of the warm-up on, if that is given.
#[doc(hidden)]
#[must_use]
pub fn service_figures_since(
    service: &str,
    history: &History,
    replicas: &[Replica],
    converged: Quantity,
    warm_up: Option<Time>,
) -> Vec<Figure> {
    let reads = freshness(history);
    let stale = reads.iter().filter_map(|read| read.stale);
    let worst = stale.clone().map(|stale| stale.by).max();
    let behind = reads.iter().map(|read| read.versions_behind).max();
    let lost = lost_writes_describing(history, &FinalState::new(replicas), &|_| false).lost.len();
    let visible = visible_after(&reads, VISIBLE);
    let figure = |name, quantity| Figure { name, subject: Subject::Service(service.into()), quantity };
    let mut figures = vec![
        figure("stale_reads", Quantity::Count(stale.count() as u64)),
        figure("stale_by_at_most", worst.map_or(Quantity::Nothing, Quantity::Time)),
        figure("versions_behind_at_most", behind.map_or(Quantity::Nothing, Quantity::Count)),
        figure("lost_writes", Quantity::Count(lost as u64)),
        figure("conflicting_reads", Quantity::Count(conflicting_reads(history).len() as u64)),
        figure("t_visibility_p999", visible.map_or(Quantity::Nothing, Quantity::Time)),
        figure("converged_after", converged),
    ];
    let distribution = warm_up.into_iter().flat_map(|since| performance::staleness(&reads, history, since));
    figures.extend(distribution.map(|(name, quantity)| figure(name, quantity)));
    figures
}

/// How long after a write the share `ratio` (in parts per billion) of the reads see it (t-visibility; Bailis et al., "Probabilistically
/// Bounded Staleness for Practical Partial Quorums", VLDB 2012); `None` if the reads do not show it.
///
/// Two things have to be true of that time. Of the reads that began about that long after the *last* write enough were fresh: this
/// does not depend on how often something is written. And of all reads enough saw whatever had been written before: where writes come
/// so fast that no read is late for the last one, only older ones show how long a replica lags behind.
fn visible_after(reads: &[Freshness], ratio: u64) -> Option<Span> {
    let of_all = missed_for(reads, ratio)?;
    Some(fresh_from(reads, ratio).map_or(of_all, |since_last| of_all.max(since_last)))
}

/// The age of the last write from which on reads are fresh with a probability of at least `ratio`; `None` if they never are.
///
/// Each read tells of one age whether a write of that age was seen. Of such data the likeliest distribution that grows with age is
/// the slope of the greatest convex minorant of their sum (Ayer et al., An Empirical Distribution Function for Sampling with
/// Incomplete Information, 1955). It reaches `ratio` where the sum of what each read has above `ratio` is least.
fn fresh_from(reads: &[Freshness], ratio: u64) -> Option<Span> {
    let mut by_age: Vec<(Span, bool)> =
        reads.iter().filter_map(|read| Some((read.last_write?, read.stale.is_some()))).collect();
    by_age.sort_unstable();
    let (mut sum, mut least, mut from) = (0i128, 0, Some(Span::ZERO));
    for (place, &(age, is_stale)) in by_age.iter().enumerate() {
        sum += if is_stale { 0 } else { i128::from(BILLION) } - i128::from(ratio);
        let next = by_age.get(place + 1).map(|&(next, _)| next);
        if sum < least && next != Some(age) {
            least = sum;
            from = next.map(|_| age + Span::from_nanos(1));
        }
    }
    from
}

/// The shortest time such that of the reads that began that long after a write of their object was acknowledged at least
/// the share `ratio` (in parts per billion) returned nothing older; `None` if no read began that long after a write.
fn missed_for(reads: &[Freshness], ratio: u64) -> Option<Span> {
    let mut since_first: Vec<Span> = reads.iter().filter_map(|read| read.first_write).collect();
    let mut stale_by: Vec<Span> = reads.iter().filter_map(|read| read.stale).map(|stale| stale.by).collect();
    since_first.sort_unstable();
    stale_by.sort_unstable();
    let count_from = |spans: &[Span], after: Span| (spans.len() - spans.partition_point(|&span| span < after)) as u64;
    let just_after = |&by: &Span| by + Span::from_nanos(1);
    let candidates = std::iter::once(Span::ZERO).chain(stale_by.iter().map(just_after));
    let is_visible = |after: &Span| {
        let (all, stale) = (count_from(&since_first, *after), count_from(&stale_by, *after));
        u128::from(stale) * u128::from(BILLION) <= u128::from(all) * u128::from(BILLION - ratio)
    };
    candidates.into_iter().find(is_visible).filter(|&after| count_from(&since_first, after) > 0)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::staleness::StaleRead;
    use super::super::testing::{draws, history, kinds, perform_on};
    use super::super::window::Interval;
    use super::*;
    use partita_host::{Key, Value};
    use partita_kernel::{Draw, Sampler, SplitMix64, Time};

    fn second(second: u64) -> Time {
        Time::ZERO + Span::from_secs(second)
    }

    /// `name of subject` and quantity, of all figures of that name.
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

    #[test]
    fn data_are_measured_by_service() {
        let history = history("1 w1 ok 0 1\n1 w2 ok 2 3\n2 r ok1 5 6\n2 r ok1|2 7 8\n2 r ok2 9 10");
        let replica =
            |value| Replica { node: "store-0".into(), entries: vec![(Key(0), 1, value)], ..Replica::default() };
        let figures = service_figures("store", &history, &[replica(Value::Int(1))], Quantity::Never);
        let quantities: Vec<_> = figures.iter().map(|figure| (figure.name, figure.quantity)).collect();
        let expected = [
            ("stale_reads", Quantity::Count(1)),
            ("stale_by_at_most", Quantity::Time(Span::from_secs(2))),
            ("versions_behind_at_most", Quantity::Count(1)),
            ("lost_writes", Quantity::Count(1)),
            ("conflicting_reads", Quantity::Count(1)),
            ("t_visibility_p999", Quantity::Time(Span::from_secs(2) + Span::from_nanos(1))),
            ("converged_after", Quantity::Never),
        ];
        assert_eq!(quantities, expected);
        let times: Vec<_> = figures.iter().filter(|figure| figure.is_time()).map(|figure| figure.name).collect();
        // The others are those of services.
        assert_eq!(times, TIMES[1..4]);
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn visibility_is_that_of_the_definition(
            draws in draws(0..30, 2, 4), kind in kinds(), ratio in (0u64..=10).prop_map(|tenths| tenths * BILLION / 10),
        ) {
            let reads = freshness(&perform_on(&draws, true, kind));
            let share_is_fresh = |after: Span| {
                let tested: Vec<_> = reads.iter().filter(|read| read.first_write.is_some_and(|since| since >= after)).collect();
                let stale = tested.iter().filter(|read| read.stale.is_some_and(|stale| stale.by >= after)).count();
                (!tested.is_empty()).then(|| (tested.len() - stale) as u64 * BILLION >= ratio * tested.len() as u64)
            };
            // Times in the drawn histories are a few nanoseconds.
            let mut spans = (0..1_000).map(|nanos| (nanos, share_is_fresh(Span::from_nanos(nanos))));
            let first = spans.find(|(_, fresh)| *fresh != Some(false)).expect("no read begins so late");
            let expected = first.1.map(|_| Span::from_nanos(first.0));
            prop_assert_eq!(missed_for(&reads, ratio), expected);
        }

        /// However many reads one takes from that age on, beginning with the youngest, enough are fresh.
        #[test]
        fn reads_are_fresh_from_the_age_of_the_definition(
            draws in draws(0..30, 2, 4), kind in kinds(), ratio in (0u64..=10).prop_map(|tenths| tenths * BILLION / 10),
        ) {
            let reads = freshness(&perform_on(&draws, true, kind));
            let share_is_fresh = |from: u64, until: u64| {
                let age = from..=until;
                let tested = reads.iter().filter(|read| read.last_write.is_some_and(|last| age.contains(&last.as_nanos())));
                let (all, stale) = tested.fold((0, 0), |(all, stale), read| (all + 1, stale + u64::from(read.stale.is_some())));
                (all - stale) * BILLION >= ratio * all
            };
            let oldest = reads.iter().filter_map(|read| read.last_write).max().map_or(0, Span::as_nanos);
            let mut ages = (0..=oldest).filter(|&from| (from..=oldest).all(|until| share_is_fresh(from, until)));
            prop_assert_eq!(fresh_from(&reads, ratio), ages.next().map(Span::from_nanos));
        }
    }

    /// Writes take an exponentially distributed time to arrive, 1 ms on average: one that is t ms old is missed with the
    /// probability exp(-t), and that is a thousandth after ln(1000) = 6.908 ms, however often something is written.
    #[test]
    fn visibility_does_not_depend_on_how_often_something_is_written() {
        let delay = Sampler::exponential(Span::from_millis(1), Span::ZERO).expect("above zero");
        for gap_millis in [10, 30, 100, 300] {
            let gap = Span::from_millis(gap_millis);
            let mut draws = SplitMix64::new(gap_millis);
            let mut read = |read| {
                let age = Span::from_nanos(draws.below(gap.as_nanos()));
                let is_stale = delay.sample(&mut draws) > age;
                let stale = is_stale.then_some(StaleRead { read, overwritten_by: 0, by: age });
                let (first_write, last_write) = (Some(gap.times(9)), Some(age));
                Freshness { read, first_write, last_write, stale, versions_behind: is_stale.into() }
            };
            let reads: Vec<_> = (0..gap_millis as usize * 4_000).map(&mut read).collect();
            let micros = visible_after(&reads, VISIBLE).expect("reads that are late").as_nanos() / 1_000;
            assert!((5_900..7_900).contains(&micros), "a write each {gap}: {micros} us");
        }
    }
}
