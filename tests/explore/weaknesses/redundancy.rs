//! The loss of one machine or zone.

use partita::kernel::Span;
use partita_advice::weaknesses::{Answer, Harm, Level, Question};
use serde_json::{Value as Json, json};

use super::{assert_bad_share, assert_passes, design, handler};
use crate::support::reviews::{finding, ids, review};

fn with_failover(after: &str) -> Json {
    design(
        json!({ "api": { "primary_replica": { "replicas": 3, "wait_for": { "replicas": 1 }, "failover": { "after": after, "fence": true } } } }),
    )
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_lone_machine_is_a_weakness_only_under_a_stated_objective() {
    let mut file = design(json!({ "api": { "single": {} } }));
    let stated = review(&file);
    assert_bad_share(&stated, "redundancy:api.single", 1.0, 0.0);
    assert_eq!(stated.findings[0].scenario["faults"][0]["crash"]["where"], json!(["api-0"]));

    file["hypothesis"] = json!({});
    let unstated = review(&file);
    assert_eq!(ids(&unstated, Level::Note), ["redundancy:api.single"]);
    assert_eq!((unstated.answer(Question::Redundancy), unstated.exit_code()), (Answer::Partly, 0));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_cache_hides_a_lone_store_only_until_its_entries_expire() {
    let mut file = design(json!({ "api": { "cache": { "of": "db", "ttl": "1m" } }, "db": { "single": {} } }));
    file["clients"]["users"]["keys"] = json!("single");
    assert_eq!(finding(&review(&file), "redundancy:db.single").level, Level::Weakness);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_bad_replica_fails_its_share_until_callers_eject_it() {
    let mut file = design(json!({ "api": handler(4, json!([{ "wait": "2ms" }])) }));
    assert_bad_share(&review(&file), "redundancy:api.bad_replica", 0.25, 0.01);

    file["clients"]["users"]["balance"] = json!({ "outlier_detection": {} });
    assert_passes(&file, Question::Redundancy);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_client_that_sets_nothing_does_not_hide_a_bad_replica() {
    let mut file = design(json!({ "api": handler(3, json!([{ "wait": "2ms" }])) }));
    file["clients"]["users"] =
        json!({ "calls": "api", "arrivals": { "poisson": "60/s" }, "operations": { "read": 1 } });
    assert_bad_share(&review(&file), "redundancy:api.bad_replica", 1.0 / 3.0, 0.01);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_failover_costs_its_timer_and_fails_only_a_stated_time() {
    let mut file = with_failover("12s");
    file["hypothesis"]["always"][0]["availability"]["at_least"] = json!("99.9%");
    let patient = review(&file);
    assert_eq!(patient.answer(Question::Redundancy), Answer::Yes);

    let Harm::Transition { outage, budget, .. } = finding(&patient, "redundancy:api.transition").harm else {
        panic!()
    };
    assert!((Span::from_secs(11)..Span::from_secs(16)).contains(&outage), "{outage}");
    assert_eq!(budget, Some(Span::from_secs(30 * 24 * 3_600 / 1_000)));

    file["hypothesis"] = json!({ "during": { "within": "6s", "hold": file["hypothesis"]["always"] } });
    assert_eq!(ids(&review(&file), Level::Weakness)[0], "redundancy:api.down");
    file["services"] = with_failover("2s")["services"].take();
    assert_passes(&file, Question::Redundancy);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_slight_lack_of_headroom_is_noticed() {
    // Two replicas need 60 * 36ms = 2.16s a second, so their waits reach the timeout only after 12s.
    let lacks_headroom = |work: &str| {
        let review = review(&design(json!({ "api": handler(3, json!([{ "work": work }])) })));
        ids(&review, Level::Weakness).contains(&"redundancy:api.down".to_owned())
    };
    assert!(lacks_headroom("36ms"));
    assert!(!lacks_headroom("22ms"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_majority_must_not_share_a_zone() {
    let mut file = design(json!({ "api": { "raft": { "replicas": 3 } } }));
    file["hosts"] = json!({ "zones": { "a": {}, "b": {}, "c": {} }, "placement": { "api": ["a", "b", "b"] } });
    assert_eq!(ids(&review(&file), Level::Weakness), ["redundancy:b.zone"]);

    file["hosts"]["placement"]["api"][2] = json!("c");
    assert_passes(&file, Question::Redundancy);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_autoscaler_has_to_carry_growth_in_time() {
    let misses_growth = |ready_after: &str| {
        let mut file = design(json!({ "api": handler(12, json!([{ "work": "20ms" }])) }));
        file["services"]["api"]["scale"] =
            json!({ "min": 3, "target": { "busy": "50%" }, "every": "2s", "ready_after": ready_after });
        ids(&review(&file), Level::Weakness).contains(&"redundancy:api.growth".to_owned())
    };
    assert!(misses_growth("5m"));
    assert!(!misses_growth("2s"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_closed_loop_that_stalls_is_not_taken_for_healthy() {
    let mut file = design(
        json!({ "api": handler(2, json!([{ "call": "extra", "optional": true }])), "extra": { "single": {} } }),
    );
    file["clients"]["users"]["arrivals"] = json!({ "closed": { "sessions": 4, "think": "100ms" } });
    file["clients"]["users"]["timeout"] = json!("30s");
    assert_eq!(finding(&review(&file), "isolation:extra.hang").level, Level::Weakness);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_batch_job_has_to_end_despite_a_failover() {
    let mut file = with_failover("1s");
    file["clients"]["users"]["arrivals"] = json!({ "batch": { "items": 600, "at": "1s" } });
    file["hypothesis"] = json!({ "always": [{ "completion_time": { "at_most": "1m" } }] });
    let plain = review(&file);
    assert_eq!(ids(&plain, Level::Weakness)[0], "redundancy:api.down");
    assert_eq!(plain.answer(Question::Recovery), Answer::NotTested);

    file["clients"]["users"]["timeout"] = json!("30s");
    file["clients"]["users"]["guards"] = json!([{ "retry": { "attempts": 30 } }, { "timeout": "200ms" }]);
    assert_passes(&file, Question::Redundancy);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_failover_that_is_slightly_too_slow_is_not_diluted() {
    let mut file = with_failover("6s");
    file["hypothesis"] = json!({ "during": { "within": "5s", "hold": [{ "availability": { "at_least": "95%" } }] } });

    // At least one of the five seconds in which 300 requests come is an outage.
    assert_bad_share(&review(&file), "redundancy:api.down", 0.3, 0.15);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_short_peak_is_held_while_a_fault_is_judged() {
    let api =
        json!({ "handler": { "replicas": 2, "max_concurrent": 4, "max_waiting": 0, "steps": [{ "work": "20ms" }] } });
    let mut file = design(json!({ "api": api }));
    let rates = [("0s", "30/s"), ("5s", "80/s"), ("9s", "30/s")].map(|(at, rate)| json!({ "at": at, "rate": rate }));
    file["clients"]["users"]["arrivals"] = json!({ "schedule": { "rates": rates, "spacing": "constant" } });
    assert_bad_share(&review(&file), "redundancy:api.down", 1.0 - 50.0 / 80.0, 0.03);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_bad_replica_is_one_that_gets_requests() {
    let mut file = design(json!({ "api": handler(2, json!([{ "wait": "2ms" }])) }));
    file["clients"]["users"]["prefer"] = json!("api-1");
    assert_bad_share(&review(&file), "redundancy:api.bad_replica", 1.0, 0.0);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_replicas_that_an_autoscaler_has_added_are_tested_too() {
    // 60 requests a second of 10ms keep 0.6 cores busy, which takes three replicas at a target of 25%.
    let mut file = design(json!({ "api": handler(4, json!([{ "work": "10ms" }])) }));
    file["services"]["api"]["scale"] =
        json!({ "min": 1, "target": { "busy": "25%" }, "every": "2s", "ready_after": "1s" });
    file["duration"] = json!("60s");
    file["warm_up"] = json!("10s");
    assert_eq!(finding(&review(&file), "redundancy:api.bad_replica").level, Level::Weakness);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_file_with_variants_is_reviewed_with_its_own_values_or_the_chosen_ones() {
    let mut file = design(json!({ "api": { "handler": { "replicas": "$n", "steps": [{ "wait": "2ms" }] } } }));
    file["parameters"] = json!({ "n": 4 });
    file["variants"] = json!({ "alone": { "n": 1 }, "pair": { "n": 2 } });
    assert_bad_share(&review(&file), "redundancy:api.bad_replica", 0.25, 0.01);

    file["variant"] = json!("pair");
    assert_bad_share(&review(&file), "redundancy:api.bad_replica", 0.5, 0.01);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_external_service_fails_only_as_a_whole() {
    for replicas in [1, 3] {
        let mut file =
            design(json!({ "api": handler(2, json!([{ "call": "bank" }])), "bank": handler(replicas, json!([])) }));
        file["clients"]["users"]["balance"] = json!({ "outlier_detection": { "ejected_for": "120s" } });
        file["hosts"] = json!({ "zones": { "a": {}, "b": {} }, "placement": { "api": ["a", "b"], "bank": ["a"] } });
        assert_eq!(review(&file).answer(Question::Redundancy), Answer::No);

        file["services"]["bank"]["external"] = json!(true);
        assert_passes(&file, Question::Redundancy);

        file["services"]["api"]["handler"]["steps"][0]["optional"] = json!(true);
        assert_bad_share(&review(&file), "isolation:bank.hang", 1.0, 0.0);
    }
}

/// A replica that hangs keeps its share of the requests, which is one in 200. That meets 99%, and misses 99.9% unless they are retried.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_strict_objective_is_judged_in_full_under_a_fault() {
    let mut file = design(json!({ "api": handler(200, json!([{ "wait": "1ms" }])) }));
    let weaknesses = |file: &Json| ids(&review(file), Level::Weakness);
    assert!(weaknesses(&file).is_empty());

    file["hypothesis"]["always"][0]["availability"]["at_least"] = json!("99.9%");
    assert_bad_share(&review(&file), "redundancy:api.bad_replica", 1.0 / 200.0, 0.001);

    file["clients"]["users"]["guards"] = json!([{ "retry": { "attempts": 2 } }, { "timeout": "100ms" }]);
    assert!(weaknesses(&file).is_empty());
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_replica_behind_a_slow_link_keeps_its_turn_unless_the_balancer_counts_open_requests() {
    // No call fails, so nothing is ejected, and every third request is late.
    let mut file = super::kept_design("slow-link-of-replica");
    assert_bad_share(&review(&file), "redundancy:api.bad_replica", 1.0 / 3.0, 0.02);

    // The slow replica then has one request at a time, which is 3 of the 100 in a second.
    file["clients"]["app"]["balance"]["by"] = json!("least_request");
    assert_eq!(ids(&review(&file), Level::Weakness), [""; 0]);
}
