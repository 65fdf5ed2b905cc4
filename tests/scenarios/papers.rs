//! The distance between the files in `scenarios/papers/` and the published values, at some points of their sweeps.

use partita_explore::{Detail, Row, figure_means};

use crate::support::{self, bundled_document};

/// Returns the rows of a variant with some parameters set.
fn rows(name: &str, variant: &str, parameters: &[(&str, &str)], seeds: u64) -> Vec<Row> {
    let mut document = bundled_document(&format!("papers/{name}")).set("/variant", &format!("{variant:?}")).unwrap();
    for (name, json) in parameters {
        document = document.set(&format!("/parameters/{name}"), json).unwrap();
    }
    let scenario = support::read_document(&document);
    let run = |seed| support::run(&scenario, seed);
    (0..seeds).map(|seed| Row::new(seed, 0, &run(seed), Detail::default())).collect()
}

fn mean(rows: &[Row], column: &str) -> f64 {
    figure_means(rows.iter(), 0.95).iter().find(|figure| figure.column == column).expect("a figure").mean.value
}

#[track_caller]
fn near(found: f64, published: f64, distance: f64) {
    println!("{found} against {published}");
    assert!((found - published).abs() <= distance, "{found} is not within {distance} of {published}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn partial_quorums_are_as_stale_as_published() {
    for (variant, stale) in [("LinkedIn, SSD", 0.026), ("LinkedIn, disk", 0.561), ("Yammer", 0.107)] {
        let found = mean(&rows("partial-quorums", variant, &[], 800), "db.stale_share");
        near(found, stale, 3.5 * libm::sqrt(stale * (1.0 - stale) / 800.0));
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn raft_elects_about_as_fast_as_published() {
    // Three standard errors of 200 elections, and the 25 ms that the last heartbeat is under way.
    for (variant, published, distance) in [("one has failed", 475.0, 50.0), ("two have failed", 650.0, 90.0)] {
        near(
            mean(&rows("raft-elections", variant, &[], 200), "cluster.time_to_new_leader_ns") / 1e6,
            published,
            distance,
        );
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_second_copy_pays_off_below_a_third_of_the_capacity() {
    for (rate, load) in [("\"400/s\"", 0.2), ("\"780/s\"", 0.39)] {
        let [one, two] = ["one copy", "two copies"].map(|variant| {
            mean(&rows("redundant-requests", variant, &[("rate", rate)], 3), "answered_latency_mean_ns") / 1e6
        });
        near(one, 10.0 / (1.0 - load), 0.06 * one);
        near(two, 5.0 / (1.0 - 2.0 * load), 0.15 * two);
        assert_eq!(two < one, load < 1.0 / 3.0);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn retries_keep_a_service_down_above_half_its_capacity() {
    let served = |variant, rate| mean(&rows("metastable-retries", variant, &[("rate", rate)], 1), "availability");
    assert_eq!([served("one retry", "\"120/s\""), served("one retry", "\"160/s\"")], [1.0, 0.0]);
    assert_eq!(served("no retry", "\"160/s\""), 1.0);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn two_choices_reach_the_published_limit() {
    let of = |variant| mean(&rows("two-choices", variant, &[], 4), "answered_latency_mean_ns") / 1e6;
    let limit = 50.0 * [0, 2, 6, 14].map(|power| libm::pow(0.7, power.into())).iter().sum::<f64>();
    near(of("two choices"), limit, 0.06 * limit);
    near(of("one choice"), 50.0 / 0.3, 0.15 * 50.0 / 0.3);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn most_requests_to_a_hundred_servers_are_slow() {
    // 500 requests give a standard error of 0.022.
    near(1.0 - mean(&rows("tail-at-scale", "1 in 100 is slow", &[], 10), "availability"), 0.63, 0.07);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn one_in_28_tenants_shares_both_workers() {
    let scenario = support::read_document(&bundled_document("papers/shuffle-sharding"));
    let rows: Vec<_> =
        (0..20).map(|seed| Row::new(seed, 0, &support::run(&scenario, seed), Detail::default())).collect();

    // 20,000 requests give a standard error of 0.0013.
    near(1.0 - mean(&rows, "availability"), 1.0 / 28.0, 0.004);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn random_routing_waits_as_pollaczek_and_khinchine_say() {
    let [random, central] =
        ["random routing", "one queue"].map(|it| rows("random-routing", it, &[("rate", "\"2000/s\"")], 1));

    // At half the capacity the mean wait is half the second moment of the work, and an arrival finds its worker busy half the time.
    near(mean(&random, "answered_latency_mean_ns") / 1e9, 1.0 + (1.0 + 1.0 / 12.0) / 2.0, 0.03);
    near(mean(&random, "workers.waiting_share"), 0.5, 0.015);
    near(mean(&central, "answered_latency_mean_ns") / 1e9, 1.0, 0.015);
    assert_eq!(mean(&central, "workers.waiting_share"), 0.0);
}
