//! The load balancing settings in scenario files.

use partita_call::{Balance, BalanceBy, CountedFailures, OutlierDetection, PassedErrors, SuccessRate};

use crate::format::distribution::weight_ppb;
use crate::format::network::empty;
use crate::lint::guard_remarks::of_balance;
use crate::model::policies::Policies;
use crate::model::service::MOST_HANDLERS;
use crate::reader::input::{
    Fields, Kind, Role, Shape, Tuning, bare, boolean, count, either, kind, number, object, one_of, positive_duration,
    ratio, remarking, untagged, untagged_for_field,
};
use crate::reader::problem::Problem;

/// The names of the rules without settings, in the order of [`BalanceBy`].
const PLAIN_RULES: [&str; 5] = ["round_robin", "random", "least_request", "two_choices", "by_key"];

pub(super) fn rules(policies: &Policies) -> Vec<Kind<Balance>> {
    use BalanceBy::{ByKey, LeastRequest, Random, RoundRobin, TwoChoices};

    let plain = PLAIN_RULES.into_iter().zip([RoundRobin, Random, LeastRequest, TwoChoices, ByKey]);
    let plain = plain.map(|(name, by)| bare(name, "", Balance { by, ..Balance::default() }));
    plain.chain(rules_with_settings(policies)).collect()
}

fn rules_with_settings(policies: &Policies) -> Vec<Kind<Balance>> {
    let peak_ewma = kind(
        "peak_ewma",
        "The better of two random replicas, by their estimated latency times their requests in flight plus one.",
        object(peak_ewma),
    );
    [peak_ewma].into_iter().chain(policies.0.balancers.iter().cloned()).collect()
}

fn peak_ewma(fields: &mut Fields<'_>) -> Option<Balance> {
    let decay = fields.optional(
        "decay",
        "The time in which an estimate loses 63% of its weight. A higher latency replaces it at once.",
        positive_duration().role(Role::Reaction),
        "10s",
    );
    let initial = fields.optional(
        "initial",
        "The first estimate for each replica.",
        positive_duration().role(Role::Timer),
        "30ms",
    );
    Some(Balance::peak_ewma(decay?, initial?))
}

/// Reads the load balancing settings, which decide how a caller chooses a replica.
pub(crate) fn balance(policies: &Policies) -> Shape<Balance> {
    policies.named("balance", |policies| {
        let in_full = policies.object(|fields, policies| {
            let with_settings = policies.object(|fields, policies| fields.kind("rule", rules_with_settings(policies)));
            let by = fields.optional(
                "by",
                "The rule: round robin, random, the replica with the fewest requests from this caller, the better \
                 of two random replicas, a fixed replica for each object, or a rule with settings.",
                either(untagged("rule", rules(policies)), with_settings)
                    .tuned(Tuning::Among(&PLAIN_RULES))
                    .tuned(Tuning::Keeps("by_key")),
                "round_robin",
            );
            let subset = fields.maybe(
                "subset",
                "Shuffle sharding: the number of listed replicas that each object may use. The rule chooses among them, and retries and \
                 hedges go to another of them. By default an object may use all.",
                count(1..=MOST_HANDLERS).role(Role::Other).tuned(Tuning::Fixed),
            );
            let with_replacement = fields.maybe(
                "with_replacement",
                "Whether `two_choices` may draw the same replica twice, as Envoy's `LEAST_REQUEST` does. A hanging replica of n \
                 then keeps 1/n² of the requests. By default the two differ.",
                boolean().tuned(Tuning::NeverAdded),
            );
            let connect_timeout = fields.maybe(
                "connect_timeout",
                "The time for an attempt whose replica is cut off or whose machine is silent, in place of the `timeout` guard of \
                 each attempt. It is the `proxy_connect_timeout` of nginx. By default that guard also limits connecting.",
                positive_duration().role(Role::Reaction).tuned(Tuning::NeverAdded),
            );
            let outlier_detection = fields.maybe(
                "outlier_detection",
                "Ejects replicas that fail; by default none is ejected.",
                object(outlier_detection).tuned(Tuning::Protection("outlier_detection")),
            );
            let slow_start = fields.maybe(
                "slow_start",
                "The time over which a replica that has just joined, or returns from an ejection, ramps up from a \
                 tenth to its full share of requests; by default it gets its full share at once.",
                positive_duration().role(Role::Reaction),
            );
            let prefers_zone = fields.maybe(
                "prefer_zone",
                "Whether the rule chooses among the replicas in the caller's zone, as long as one of them is a candidate; by default \
                 zones do not matter.",
                boolean().role(Role::ZonePreference),
            );
            let redispatch = fields.maybe(
                "redispatch",
                "Whether a refused connection goes to another replica, and the rule chooses anew for a retry. With `false` both stay with \
                 their replica, as in HAProxy without `option redispatch`. By default both move, except that the refusal of a draining \
                 replica fails the attempt, as in Kubernetes. Hedges and redirects to a leader always leave the replica.",
                boolean().tuned(Tuning::NeverAdded),
            );
            let passes_errors = fields.maybe(
                "pass_errors",
                "The calls whose error replies go to the caller as they are, as through a proxy: no guard reacts to them, and they do not \
                 count against their replica. `all`, which includes the lack of a ready replica; `non_idempotent`, which are writes \
                 unless a guard has `resend_writes`; or `none`, by default.",
                one_of([("none", None), ("non_idempotent", Some(PassedErrors::NonIdempotent)), ("all", Some(PassedErrors::All))]).tuned(Tuning::NeverAdded),
            );

            let ejections = outlier_detection?.unwrap_or_default();
            let Balance { by, rule, .. } = by?;
            let draws_with_replacement = with_replacement? == Some(true);
            if draws_with_replacement && (by != BalanceBy::TwoChoices || rule.is_some()) {
                let problem = |place: &_| Problem::new(place, "`with_replacement` has no effect on this rule");
                fields.check(|place, problems| problems.remark(problem(place).help(r#"add `"by": "two_choices"`"#)));
            }

            Some(Balance {
                rule,
                draws_with_replacement,
                connect_timeout: connect_timeout?,
                by,
                subset: subset?,
                slow_start: slow_start?,
                prefers_zone: prefers_zone?.unwrap_or(false),
                redispatch: redispatch?,
                passes_errors: passes_errors?.flatten(),
                ..ejections
            })
        });
        let rule_alone = untagged_for_field("by", "rule", rules(policies));
        remarking(either(rule_alone, in_full), of_balance)
    }).tuned(Tuning::AmongReplicas)
}

/// Returns the default settings with those of `outlier_detection`.
fn outlier_detection(fields: &mut Fields<'_>) -> Option<Balance> {
    let usual = OutlierDetection::default();
    let consecutive_failures = fields.optional(
        "consecutive_failures",
        "The number of consecutive failures after which a replica is ejected.",
        count(1..=1_000_000).role(Role::Other),
        usual.consecutive_failures,
    );
    let counted_failures = fields.maybe(
        "failures",
        "Replaces `consecutive_failures` by the `max_fails` of nginx: successes between the failures do not reset the count. An \
         ejected replica gets one trial per `ejected_for`, until the count is reset. The only replica is never ejected.",
        object(counted_failures).tuned(Tuning::NeverAdded),
    );
    if let (Some(Some(_)), true) = (counted_failures, consecutive_failures != Some(usual.consecutive_failures)) {
        let says = "`consecutive_failures` has no effect beside `failures`";
        fields.check(|place, problems| problems.remark(Problem::new(place, says).help("leave one of them out")));
    }
    let success_rate = fields.optional(
        "success_rate",
        "Compares the success rates of the replicas and ejects the worst. `off`: only consecutive failures count.",
        either(one_of([("off", None)]), object(success_rate).map(Some)),
        empty(),
    );
    let ejected_for = fields.optional(
        "ejected_for",
        "The length of the first ejection. Each further one without a success between them is longer by the same time.",
        positive_duration().role(Role::Reaction),
        usual.ejected_for.to_string(),
    );
    let ejected_for_at_most = fields.optional(
        "ejected_for_at_most",
        "The longest ejection, unless `ejected_for` is longer.",
        positive_duration().role(Role::Reaction),
        "300s",
    );
    let max_ejected = fields.optional(
        "max_ejected",
        "The largest share of the replicas known to the caller that is ejected at once; one replica may always be ejected.",
        ratio(),
        0.1,
    );
    let panic_below = fields.optional(
        "panic_below",
        "The share of usable replicas below which requests go to all replicas. With 0, a call fails if all are ejected.",
        ratio(),
        0.5,
    );
    let counts_abandoned = fields.maybe(
        "count_abandoned",
        "Whether an attempt counts as a failure if the deadline of its request ends it before any `timeout` guard does, as by \
         default. nginx counts no failure when its client leaves.",
        boolean().tuned(Tuning::NeverAdded),
    );

    let detection = OutlierDetection {
        consecutive_failures: consecutive_failures?,
        success_rate: success_rate?,
        ejected_for: ejected_for?,
        ejected_for_at_most: ejected_for_at_most?,
        max_ejected: max_ejected?,
        panic_below: panic_below?,
    };
    Some(Balance {
        counted_failures: counted_failures?,
        ignores_abandoned: counts_abandoned? == Some(false),
        outlier_detection: Some(detection),
        ..Balance::default()
    })
}

fn counted_failures(fields: &mut Fields<'_>) -> Option<CountedFailures> {
    let limit = fields.optional(
        "count",
        "The number of failures that eject a replica.",
        count(1..=1_000_000).role(Role::Other),
        1,
    );
    let forgotten_after = fields.optional(
        "forgotten_after",
        "The time after the last failure from which a successful request resets the count. It is no window: failures that follow \
         each other more closely add up for ever.",
        positive_duration().role(Role::Timer),
        "10s",
    );
    let is_reset_by_any_end = fields.maybe(
        "reset_by_any_end",
        "Whether a request that neither succeeds nor fails resets the count too, as in nginx: one that its client has abandoned, or \
         an error that is passed on. By default it does not.",
        boolean().tuned(Tuning::NeverAdded),
    );
    Some(CountedFailures {
        limit: limit?,
        forgotten_after: forgotten_after?,
        is_reset_by_any_end: is_reset_by_any_end? == Some(true),
    })
}

fn success_rate(fields: &mut Fields<'_>) -> Option<SuccessRate> {
    let usual = SuccessRate::default();
    let interval = fields.optional(
        "interval",
        "The interval between comparisons; each uses the requests of that interval.",
        positive_duration().role(Role::Reaction),
        usual.interval.to_string(),
    );
    let min_replicas = fields.optional(
        "min_replicas",
        "The smallest number of replicas needed for a comparison.",
        count(1..=1_000_000).role(Role::Other),
        usual.min_replicas,
    );
    let min_requests = fields.optional(
        "min_requests",
        "The smallest number of requests that a replica needs to be compared.",
        count(1..=1_000_000).role(Role::Other),
        usual.min_requests,
    );
    let deviations = fields.optional(
        "deviations",
        "The distance below the mean at which a replica is ejected, in standard deviations.",
        number(0.0..=100.0),
        1.9,
    );
    Some(SuccessRate {
        interval: interval?,
        min_replicas: min_replicas?,
        min_requests: min_requests?,
        deviations: weight_ppb(deviations?),
    })
}
