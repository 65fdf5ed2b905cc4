//! The figures of the data of a service: stale reads, lost writes, and the time until a write is visible.

use partita_kernel::{Span, Time};
use partita_load::History;

use super::{Figure, Population, Quantity, Subject, performance};
use crate::conflicts::conflicting_reads;
use crate::measure::BILLION;
use crate::staleness::{Freshness, freshness};

/// The share of reads that must see a write at the time that `t_visibility_p999` reports.
const VISIBLE: u64 = BILLION / 1000 * 999;

/// Returns the figures about one service's data. `history` is that of its clients, `lost` is the number of its lost writes, and
/// `converged` is the time that its replicas took to agree after the load and the faults had ended. If `warm_up` is given, adds the
/// distribution of staleness from that time on, and gives its values to `populations`.
pub fn service_figures(
    service: &str,
    history: &History,
    lost: usize,
    converged: Quantity,
    warm_up: Option<Time>,
    populations: &mut Vec<Population>,
) -> Vec<Figure> {
    let reads = freshness(history);
    let stale = reads.iter().filter_map(|read| read.stale);
    let worst = stale.clone().map(|stale| stale.by).max();
    let behind = reads.iter().map(|read| read.versions_behind).max();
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

    if let Some(since) = warm_up {
        let (distribution, answered) = performance::staleness(&reads, history, since);
        figures.extend(distribution.into_iter().map(|(name, quantity)| figure(name, quantity)));
        let subject = Subject::Service(service.into());
        populations.push(Population { figure: "stale_by_p50", subject, answered, unanswered: 0 });
    }
    figures
}

/// How long after a write the share `ratio` (in parts per billion) of the reads see it (t-visibility; Bailis et al., "Probabilistically
/// Bounded Staleness for Practical Partial Quorums", VLDB 2012); `None` if the reads do not show it.
///
/// That time must meet two conditions. First, enough of the reads that began about that long after the *last* write were fresh;
/// this does not depend on the write rate. Second, enough of all reads saw every write that was at least that old. If writes
/// are so frequent that no read comes long after the last one, only older writes show how far a replica lags.
fn visible_after(reads: &[Freshness], ratio: u64) -> Option<Span> {
    let of_all = missed_for(reads, ratio)?;
    Some(fresh_from(reads, ratio).map_or(of_all, |since_last| of_all.max(since_last)))
}

/// Returns the age of the last write from which reads are fresh with a probability of at least `ratio`; `None` if they never
/// are.
///
/// Each read is one sample of whether a write of a certain age was visible. For such data, the maximum-likelihood distribution
/// that grows with age is the slope of the greatest convex minorant of the cumulative sum (Ayer et al., An Empirical
/// Distribution Function for Sampling with Incomplete Information, 1955). The slope reaches `ratio` where the cumulative sum of
/// each sample minus `ratio` is smallest.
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

/// Returns the shortest time `t` such that a share `ratio` (in parts per billion) of the reads saw every write
/// acknowledged at least `t` earlier. Only reads that had such a write count; returns `None` if there are none.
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

    use super::*;
    use crate::staleness::StaleRead;
    use crate::testing::{draws, history, kinds, perform_on};
    use crate::{LiveReplicas, Replica, lost_writes};
    use partita_host::{Key, Value};
    use partita_kernel::{Draw, Sampler, SplitMix64};

    #[test]
    fn data_are_measured_by_service() {
        let history = history("1 w1 ok 0 1\n1 w2 ok 2 3\n2 r ok1 5 6\n2 r ok1|2 7 8\n2 r ok2 9 10");
        let replica =
            |value| Replica { node: "store-0".into(), entries: vec![(Key(0), 1, value)], ..Replica::default() };
        let lost = lost_writes(&history, &LiveReplicas::from_reports(&[replica(Value::Int(1))])).found.len();
        let figures = service_figures("store", &history, lost, Quantity::Never, None, &mut Vec::new());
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
        assert_eq!(times, ["stale_by_at_most", "t_visibility_p999", "converged_after"]);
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

        /// Every prefix of the reads from that age on, youngest first, has enough fresh reads.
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

    /// Writes arrive after an exponential delay with a mean of 1 ms. A write that is t ms old is missed with
    /// probability exp(-t), which is 0.1% at ln(1000) = 6.908 ms, whatever the write rate.
    #[test]
    #[cfg_attr(debug_assertions, ignore = "slow: use --ignored")]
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
