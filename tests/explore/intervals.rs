//! The coverage of printed intervals: over independent sweeps of queues with a closed form, at most 8% may miss the truth.

use partita::scenario::{Registry, Scenario};
use partita_explore::{Detail, Estimate, Latencies, Measure, Row, Summary};
use partita_kernel::{Draw, SplitMix64};

use crate::support::{self, by_tier};

fn sweep_count() -> usize {
    by_tier(25, 150, 150)
}

fn blank_row() -> Row {
    let text = br#"{ "version": 1, "title": "Idle", "duration": "1ms", "services": { "s": { "single": {} } } }"#;
    let scenario = Scenario::parse("idle", text, &Registry::standard()).unwrap();
    Row::new(0, 0, &support::run(&scenario, 0), Detail::default())
}

/// The row of an M/M/1 queue in its steady state, by Lindley's recursion. Its mean service time is 1 ms.
fn queue(blank: &Row, load: f64, customers: u64, draws: &mut SplitMix64) -> Row {
    let mut exponential = |mean: f64| -mean * libm::log(1.0 - draws.unit());
    let mut wait = (exponential(1.0) + libm::log(load)).max(0.0) / (1.0 - load);
    let (mut latencies, mut sum) = (Latencies::default(), 0.0);
    for _ in 0..customers {
        let latency = wait + exponential(1.0);
        latencies.add_all(&[((latency * 1e6) as u64, 1)], 0);
        sum += latency * 1e6;
        wait = (latency - exponential(1.0 / load)).max(0.0);
    }
    let of_share = |(name, share): (&str, f64)| {
        (format!("latency_{name}_ns"), Measure::Time(latencies.quantile(share).unwrap()))
    };
    let mut figures = Vec::from(QUANTILES.map(of_share));
    figures.push(("answered_latency_mean_ns".to_owned(), Measure::Time(sum as u64 / customers)));
    Row { invoked: customers, answered: customers, latencies: latencies.counts(), figures, ..blank.clone() }
}

const QUANTILES: [(&str, f64); 4] = [("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("p999", 0.999)];

/// Asserts the coverage, and returns the share of the estimates that have an interval.
fn covering(estimates: impl Iterator<Item = Estimate> + Clone, truth: f64, what: &str) -> f64 {
    let all = estimates.clone().count() as f64;
    let missed = estimates.clone().filter(|it| truth < it.low || it.high < truth).count() as f64;
    let printed = estimates.filter(|it| it.low.is_finite()).count() as f64;
    println!("{what}: {printed} of {all} have an interval, {missed} miss");
    // Few sweeps get two more.
    assert!(missed <= 0.08 * all + if all < 100.0 { 2.0 } else { 0.0 }, "{what}: {missed} of {all} miss {truth}");
    printed / all
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_latencies_of_a_queue_have_intervals_that_cover() {
    let (blank, mut draws) = (blank_row(), SplitMix64::new(33));
    // The last number says how many of the quantiles these runs are long enough for.
    for (load, customers, estimable) in [(0.9, 2_000, 1), (0.5, 1_000, 2)] {
        let mut sweep = || {
            let rows: Vec<_> = (0..10).map(|_| queue(&blank, load, customers, &mut draws)).collect();
            Summary::of(rows.iter(), 0.95).figures
        };
        let sweeps: Vec<_> = (0..sweep_count()).map(|_| sweep()).collect();
        let mean = 1e6 / (1.0 - load);
        for (place, (name, share)) in QUANTILES.into_iter().enumerate() {
            let truth = -mean * libm::log(1.0 - share);
            let printed = covering(sweeps.iter().map(|it| it[place].mean), truth, &format!("{name} at {load}"));
            assert!(place >= estimable || printed > 0.9, "{name} at {load}: {printed}");
        }
        assert_eq!(covering(sweeps.iter().map(|it| it[4].mean), mean, &format!("mean at {load}")), 1.0);
    }
}

#[test]
fn rare_failures_have_intervals_that_cover() {
    let (blank, mut draws) = (blank_row(), SplitMix64::new(34));
    for one_in in [2_000, 500, 100] {
        let mut run = || {
            let failed = (0..200).filter(|_| draws.below(one_in) == 0).count() as u64;
            Row {
                invoked: 200,
                answered: 200 - failed,
                figures: vec![("fail".to_owned(), Measure::Count(failed))],
                ..blank.clone()
            }
        };
        let mut sweep = || Summary::of((0..10).map(|_| run()).collect::<Vec<_>>().iter(), 0.95);
        let sweeps: Vec<_> = (0..sweep_count()).map(|_| sweep()).collect();
        let share = 1.0 / one_in as f64;
        assert_eq!(covering(sweeps.iter().map(|it| it.availability.unwrap()), 1.0 - share, "availability"), 1.0);
        covering(sweeps.iter().map(|it| it.figures[0].mean), 200.0 * share, "failures");
    }
}
