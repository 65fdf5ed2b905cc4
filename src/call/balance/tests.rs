use partita_host::{Key, NodeId};
use partita_kernel::{SplitMix64, Time};

use super::*;

const fn at(seconds: u64) -> Time {
    Time::from_nanos(seconds * 1_000_000_000)
}

impl Balancer {
    fn first_choice(&mut self, key: Option<Key>, now: Time, draws: &mut SplitMix64) -> NodeId {
        self.choose(ReplicaQuery { key, ..ReplicaQuery::default() }, now, draws).expect("a replica")
    }
}

fn balancer(replicas: u32, balance: Balance) -> Balancer {
    Balancer::new((0..replicas).map(NodeId).collect(), balance, 0)
}

/// The replicas that 12 requests for 12 objects ask, if those below `slow` never answer.
fn asked(by: BalanceBy, slow: u32) -> Vec<u32> {
    let mut balancer = balancer(4, Balance { by, ..Balance::default() });
    let mut draws = SplitMix64::new(1);
    let choice = |number: u64| {
        let replica = balancer.first_choice(Some(Key(number)), at(number), &mut draws);
        balancer.begin(replica, Time::ZERO);
        if replica.0 >= slow {
            balancer.end(replica, Some(false), at(number), at(number));
        }
        replica.0
    };
    (0..12).map(choice).collect()
}

#[test]
fn each_rule_spreads_requests_in_its_way() {
    assert_eq!(asked(BalanceBy::RoundRobin, 2), [0, 1, 2, 3, 0, 1, 2, 3, 0, 1, 2, 3]);
    // Those that are busy are asked no more.
    assert_eq!(asked(BalanceBy::LeastRequest, 2), [0, 1, 2, 3, 2, 3, 2, 3, 2, 3, 2, 3]);
    let by_key = asked(BalanceBy::ByKey, 0);
    assert_eq!(by_key, asked(BalanceBy::ByKey, 4), "whatever the load");
    assert!(by_key.iter().any(|&replica| replica != by_key[0]));
    // Of two replicas, the busy one is not asked.
    assert!(asked(BalanceBy::TwoChoices, 1).iter().filter(|&&replica| replica == 0).count() <= 1);
}

/// If a replica is gone, only its objects move.
#[test]
fn objects_keep_their_replica() {
    let place = |replicas: u32, key: u64| {
        let balance = Balance { by: BalanceBy::ByKey, ..Balance::default() };
        balancer(replicas, balance).first_choice(Some(Key(key)), at(0), &mut SplitMix64::new(1))
    };
    let moved = (0..1_000).filter(|&key| place(5, key) != place(4, key)).count();
    let of_the_last = (0..1_000).filter(|&key| place(5, key) == NodeId(4)).count();
    assert_eq!(moved, of_the_last);
    assert!((130..270).contains(&moved), "{moved}");
}

#[test]
fn outliers_are_left_out_but_never_too_many() {
    let outliers = |max_ejected, panic_below| OutlierDetection {
        consecutive_failures: 2,
        ejected_for: Span::from_secs(10),
        max_ejected,
        panic_below,
        ..OutlierDetection::default()
    };
    // The replicas below `failing` fail for 5 s; those that are asked afterwards.
    let used = |failing: u32, outlier_detection: OutlierDetection, from: u64| {
        let balance = Balance { outlier_detection: Some(outlier_detection), ..Balance::default() };
        let (mut balancer, mut draws) = (balancer(4, balance), SplitMix64::new(1));
        for _ in 0..12 {
            let replica = balancer.first_choice(None, at(0), &mut draws);
            balancer.begin(replica, Time::ZERO);
            balancer.end(replica, Some(replica.0 < failing), at(0), at(0));
        }
        let mut used: Vec<_> = (0..8).map(|_| balancer.first_choice(None, at(from), &mut draws).0).collect();
        used.sort_unstable();
        used.dedup();
        used
    };
    let (all, half) = (1_000_000_000, 500_000_000);
    assert_eq!(used(1, outliers(all, half), 9), [1, 2, 3]);
    assert_eq!(used(1, outliers(all, half), 10), [0, 1, 2, 3]);
    // One may always be left out, and the share counts those that would be.
    assert_eq!(used(2, outliers(0, 0), 9), [1, 2, 3]);
    assert_eq!(used(3, outliers(half, 0), 9), [2, 3]);
    // With too few left, all are asked.
    assert_eq!(used(3, outliers(all, half), 9), [0, 1, 2, 3]);
}

/// How many of 1,000 requests a second each of these replicas gets, second by second; `answers` says whether a replica answers the request
/// of this number.
fn shares(
    (balancer, replicas): (&mut Balancer, usize),
    seconds: std::ops::Range<u64>,
    answers: fn(u32, u64) -> bool,
) -> Vec<Vec<u32>> {
    let mut draws = SplitMix64::new(1);
    let second = |second: u64| {
        let mut counts = vec![0; replicas];
        for number in 0..1_000 {
            let now = at(second) + Span::from_millis(number);
            let replica = balancer.first_choice(None, now, &mut draws);
            balancer.begin(replica, Time::ZERO);
            balancer.end(replica, Some(!answers(replica.0, number)), now, now);
            counts[replica.0 as usize] += 1;
        }
        counts
    };
    seconds.map(second).collect()
}

#[test]
fn a_replica_that_fails_often_is_left_out_though_it_answers_between() {
    // One of ten answers half of its requests, the others all but one of a hundred.
    let answers = |replica, number| if replica == 3 { number % 20 < 10 } else { number % 100 != u64::from(replica) };
    let left_out = |success_rate| {
        let outliers = OutlierDetection { success_rate, consecutive_failures: 99, ..OutlierDetection::default() };
        let balance = Balance { by: BalanceBy::Random, outlier_detection: Some(outliers), ..Balance::default() };
        let shares = shares((&mut balancer(10, balance), 10), 1..60, answers);
        let of_second = |second: usize| shares[second - 1].iter().filter(|&&count| count == 0).count();
        [9, 15, 39, 45].map(of_second)
    };
    // From the first comparison on for 30 s, and again from the next one on.
    assert_eq!(left_out(Some(SuccessRate::default())), [0, 1, 1, 0]);
    assert_eq!(left_out(None), [0; 4]);
    // With fewer requests than 100 each, or replicas, nothing is compared.
    assert_eq!(left_out(Some(SuccessRate { min_requests: 9_999, ..SuccessRate::default() })), [0; 4]);
    assert_eq!(left_out(Some(SuccessRate { min_replicas: 11, ..SuccessRate::default() })), [0; 4]);
    assert_eq!(left_out(Some(SuccessRate { deviations: 9_000_000_000, ..SuccessRate::default() })), [0; 4]);
}

#[test]
fn a_replica_that_joins_starts_slowly_where_that_is_wanted() {
    let joins = |by, slow_start| {
        let mut balancer = balancer(4, Balance { by, slow_start, ..Balance::default() });
        balancer.list(3);
        let before = shares((&mut balancer, 4), 1..3, |_, _| true);
        assert!(before.iter().all(|counts| counts[3] == 0), "{before:?}");
        balancer.list(4);
        shares((&mut balancer, 4), 3..15, |_, _| true).iter().map(|counts| counts[3]).collect::<Vec<_>>()
    };
    let window = Some(Span::from_secs(10));
    for by in [BalanceBy::RoundRobin, BalanceBy::Random, BalanceBy::TwoChoices, BalanceBy::LeastRequest] {
        let (slow, at_once) = (joins(by, window), joins(by, None));
        assert!(slow[0] < 60 && (60..200).contains(&slow[5]) && slow[11] > 200, "{by:?}: {slow:?}");
        assert!(at_once.iter().all(|&count| count > 200), "{by:?}: {at_once:?}");
    }
}

#[test]
fn peak_ewma_forgets_a_replica_that_rejoins() {
    let mut balancer = balancer(2, Balance::peak_ewma(Span::from_secs(1_000), Span::from_millis(30)));
    balancer.set_caller(NodeId(9));
    let mut draws = SplitMix64::new(1);
    balancer.observe(NodeId(0), || crate::Feedback::Success, at(9), at(10));
    balancer.observe(NodeId(1), || crate::Feedback::Success, at(0), at(10));
    assert_eq!(balancer.first_choice(None, at(10), &mut draws), NodeId(0));

    // Its estimate of 10 s returns to 30 ms, which beats the 1 s of the other.
    balancer.list(1);
    balancer.list(2);
    assert_eq!(balancer.first_choice(None, at(10), &mut draws), NodeId(1));
}
