//! How often an election has no winner, against a model. `docs/internals/validation.md` has the results.
//!
//! `s` replicas start to wait at the same instant, each for an independent time, uniform from an interval of length `R`. A
//! candidate's request reaches all others `l` after the end of its wait. `m` votes win. Let the waits in ascending order be
//! `T(1) < T(2) < ... < T(s)`. The first candidate's request arrives everywhere before any other. Replicas whose wait ends
//! before `T(1) + l` are candidates in the same term, and have voted for themselves; all others vote for the first. With `k`
//! other candidates the first has `s - k` votes, its own included, and each other has one. So the vote is split if
//! `k > s - m`, that is, if `T(s - m + 2) - T(1) < l`.
//!
//! The distance between the first and the (k+1)-th of `s` uniform points in an interval of length 1 has a Beta distribution
//! with parameters `k` and `s - k + 1` (David and Nagaraja, Order Statistics, 2003, section 2.5), and
//! `P[Beta(k, s - k + 1) <= x] = P[Binomial(s, x) >= k]`. With `delta = l / R`, and `k = s - m + 1`:
//! `P(split) = P[Binomial(s, delta) >= s - m + 1]`.
//!
//! With a small `delta`, more replicas mean fewer split votes: five replicas need two other candidates in the window,
//! three only one.

use super::*;
use partita_host::Link;
use partita_kernel::Sampler;

/// The chance that at least `least` of `n` happen, each independently with the chance `p`.
fn at_least(least: u32, n: u32, p: f64) -> f64 {
    let power = |base: f64, times: u32| (0..times).fold(1.0, |product, _| product * base);
    let ways = |k: u32| (0..k).fold(1.0, |ways, i| ways * f64::from(n - i) / f64::from(i + 1));
    (least..=n).map(|k| ways(k) * power(p, k) * power(1.0 - p, n - k)).sum()
}

/// Returns the probability that no candidate wins, if `standing` replicas wait, `majority` votes are needed, and a request for a
/// vote takes the fraction `delta` of the range of timeouts to arrive.
fn split(standing: u32, majority: u32, delta: f64) -> f64 {
    at_least(standing - majority + 1, standing, delta)
}

/// How many microseconds pass between a wait's end and the arrival of the candidate's requests: the ballot is written and
/// synced, and a message takes a millisecond.
const REQUEST_MICROS: u64 = 20 + 1_000 + 1_000;

/// A service of `replicas` nodes whose requests take a part `delta` of the range of waits.
fn service(replicas: usize, delta: f64) -> Harness {
    let range = Span::from_nanos((REQUEST_MICROS as f64 * 1_000.0 / delta) as u64);
    let election_timeout_min = Span::from_millis(40);
    let raft = Raft {
        election_timeout_min,
        election_timeout_max: election_timeout_min + range,
        pre_vote: false,
        check_quorum: false,
        ..quick()
    };
    assert_eq!(Link::default().latency, Sampler::constant(MS(1)), "the model counts on it");
    Harness::new(raft, replicas, &HostSettings::default())
}

/// Counts the runs in which the first term with a candidate has no leader; with `after_a_crash`, the first such term after a
/// leader's crash. A candidate must report the rare path in exactly these runs.
fn count(store: &mut Harness, runs: u64, after_a_crash: bool) -> u64 {
    let lead = |store: &mut Harness| loop {
        store.run_for(MS(50));
        if let Some(leading) = store.simulation.leader("store") {
            return (leading, store.simulation.role(leading).expect("it leads").1);
        }
    };
    let is_split = |seed: &u64| {
        store.simulation.reset(*seed);
        let (mut before, (mut leading, mut term)) = (0, lead(store));
        let mut is_any_split = term > 1;
        if after_a_crash {
            store.run_for(MS(50));
            before = term;
            store.crash(leading.0, CrashKeeps::Nothing);
            (leading, term) = lead(store);
            assert!(store.simulation.is_up(leading));
        }
        let is_split = term > before + 1;
        is_any_split |= is_split;
        assert_eq!(store.reached("an election had no winner"), is_any_split, "seed {seed}");
        is_split
    };
    (0..runs).filter(is_split).count() as u64
}

fn check(runs: u64, replicas: u32, delta: f64, after_a_crash: bool) {
    let mut store = service(replicas as usize, delta);
    let split = split(replicas - u32::from(after_a_crash), replicas / 2 + 1, delta);
    let found = count(&mut store, runs, after_a_crash) as f64 / runs as f64;
    let error = (split * (1.0 - split) / runs as f64).sqrt();
    println!("{replicas} replicas, {delta}, after a crash {after_a_crash}: {split:.4} {found:.4} +- {error:.4}");
    assert!((found - split).abs() < 4.0 * error, "model {split:.4}, found {found:.4}, standard error {error:.4}");
}

#[test]
fn the_model_of_a_split_vote() {
    let near = |a: f64, b: f64| assert!((a - b).abs() < 1e-12, "{a} {b}");
    near(split(2, 2, 0.1), 0.19);
    near(split(3, 2, 0.5), 0.5);
    near(split(4, 3, 1.0), 1.0);
    near(split(5, 3, 0.0), 0.0);
}

#[test]
fn elections_are_split_as_often_as_the_model_says() {
    check(400, 3, 0.2, false);
    check(400, 5, 0.4, false);
    check(300, 3, 0.1, true);
    check(300, 5, 0.3, true);
}

#[test]
#[ignore = "takes minutes, for the table in docs/internals/validation.md: use .ci/run full"]
fn elections_are_split_as_often_as_the_model_says_everywhere() {
    for delta in [0.05, 0.1, 0.2, 0.4, 0.8] {
        for replicas in [3, 5, 7] {
            check(2_000, replicas, delta, false);
            check(2_000, replicas, delta, true);
        }
    }
}
