//! A review says how far its "yes" reaches, and the start of a run leaves no state in its experiments.

use partita::kernel::Span;
use partita_advice::weaknesses::{Harm, Level, Question, Remark, SlowTimer};
use serde_json::json;

use super::{assert_passes, design, handler, kept_design};
use crate::support::reviews::{finding, ids, review};

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_replica_that_fails_a_fifth_of_its_requests_is_a_note_until_callers_retry() {
    let mut file = kept_design("flaky-replica");
    let flaky = review(&file);
    assert_eq!(flaky.exit_code(), 0);

    // It gets a third of the requests, and five failures in a row are too rare to eject it.
    let Harm::Requests { tally, .. } = finding(&flaky, "redundancy:api.flaky_replica").harm else { panic!() };
    assert!((tally.bad_share() - 0.2 / 3.0).abs() < 0.025, "{tally:?}");

    file["clients"]["app"]["guards"] = json!([{ "retry": { "attempts": 3 } }]);
    assert_eq!(ids(&review(&file), Level::Note), [""; 0]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_larger_client_surges_alone_too() {
    let mut file = kept_design("larger-client");
    assert_eq!(finding(&review(&file), "isolation:importer.surge").level, Level::Note);

    file["hypothesis"]["always"][0]["of"] = json!("people");
    assert_eq!(finding(&review(&file), "isolation:importer.surge").level, Level::Weakness);

    file["clients"]["importer"]["guards"] = json!([{ "rate_limit": { "rate": "60/s", "burst": 10 } }]);
    assert!(ids(&review(&file), Level::Weakness).iter().all(|id| !id.starts_with("isolation")));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_buffer_and_an_autoscaler_that_no_outage_has_exhausted_are_named() {
    // The queue has room for 450 messages, and gets ten a second.
    let remarks = review(&kept_design("small-buffer")).remarks;
    let lasts = remarks.iter().find_map(|it| if let Remark::Buffer { lasts, .. } = it { Some(*lasts) } else { None });
    assert!(lasts.is_some_and(|it| (Span::from_secs(41)..Span::from_secs(50)).contains(&it)), "{remarks:?}");

    let mut file = kept_design("scale-in");
    let may_shrink = |file: &_| review(file).remarks.iter().any(|it| matches!(it, Remark::UnawaitedScaleIn { .. }));
    assert!(may_shrink(&file));
    file["services"]["api"]["scale"]["min"] = json!(5);
    assert!(!may_shrink(&file));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_long_transition_names_the_timeout_and_not_the_quick_failover() {
    let review = review(&kept_design("long-transition"));
    let Harm::Transition { timer, .. } = finding(&review, "redundancy:store.transition").harm else { panic!() };
    assert_eq!(timer, Some(SlowTimer::Call(Span::from_secs(120))));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_first_election_of_a_queue_ejects_no_caller() {
    let mut file = design(json!({
        "api": handler(2, json!([{ "call": "jobs" }])),
        "jobs": { "queue": { "replicas": 3 } },
        "worker": { "handler": { "replicas": 2, "from": { "queue": "jobs", "at_once": 8 }, "steps": [] } },
    }));
    file["clients"]["users"]["operations"] = json!({ "write": 1 });
    file["clients"]["users"]["balance"] = json!({ "outlier_detection": { "ejected_for": "120s" } });
    file["services"]["api"]["handler"]["deadlines"] = json!("propagate");
    assert_passes(&file, Question::Redundancy);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_message_that_is_dropped_before_an_external_handler_is_damage() {
    let mut file = design(json!({
        "api": { "queue": { "replicas": 3, "visibility_timeout": "5s", "max_receives": 4 } },
        "sender": { "handler": { "replicas": 2, "from": { "queue": "api", "at_once": 8 }, "steps": [{ "call": "receiver" }] } },
        "receiver": { "external": true, "handler": { "steps": [] } },
    }));
    file["clients"]["users"]["operations"] = json!({ "write": 1 });
    file["clients"]["users"]["arrivals"]["constant"] = json!("5/s");
    assert_eq!(finding(&review(&file), "data:receiver.lost").level, Level::Weakness);

    file["services"]["parked"] = json!({ "queue": {} });
    file["services"]["api"]["queue"]["dead_letters_to"] = json!("parked");
    assert!(ids(&review(&file), Level::Weakness).iter().all(|id| !id.starts_with("data")));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_cause_of_a_lasting_overload_keeps_the_retries() {
    let review = review(&kept_design("waiting-line-cause"));
    let cause = finding(&review, "recovery:engine.overload").explained.as_ref().expect("a cause").weakness();
    assert!(cause.to_string().contains("retries by \"app\""), "{cause}");
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_rare_endpoint_that_is_often_late_anyway_is_no_weakness_of_recovery() {
    // Of this distribution, 8% exceed the objective, whatever has happened before. That is 0.4% of all requests.
    let slow = json!([{ "wait": { "exponential": { "mean": "400ms" } } }]);
    let mut file = design(json!({ "api": handler(2, json!([{ "by_endpoint": { "browse": [], "pay": slow } }])) }));
    file["clients"]["users"] = json!({
        "calls": "api", "arrivals": { "poisson": "40/s" }, "timeout": "5s", "guards": [],
        "endpoints": { "browse": { "read": 19 }, "pay": { "read": 1 } },
    });
    file["hypothesis"] = json!({ "always": [{ "latency": { "quantile": 0.95, "at_most": "1s" } }] });

    for seed in 0..12 {
        file["seed"] = json!(seed);
        assert!(ids(&review(&file), Level::Weakness).iter().all(|id| !id.starts_with("recovery")), "seed {seed}");
    }
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn the_store_behind_a_change_feed_is_checked_too() {
    let store = json!({ "primary_replica": { "replicas": 3, "wait_for": { "replicas": 1 }, "failover": { "after": "2s", "fence": true } } });
    let mut file = design(json!({
        "api": store,
        "relay": { "handler": { "from": { "changes": "api" }, "steps": [{ "call": "copy" }] } },
        "copy": store,
    }));
    file["clients"]["users"]["operations"] = json!({ "append": 1 });
    file["clients"]["users"]["arrivals"]["constant"] = json!("10/s");
    assert!(ids(&review(&file), Level::Weakness).iter().any(|id| id.ends_with(".doubled")));

    file["services"]["copy"]["primary_replica"]["deduplicate"] = json!(true);
    assert!(ids(&review(&file), Level::Weakness).iter().all(|id| !id.starts_with("data")));
}
