//! Harm that outlasts its fault.

use partita::kernel::Span;
use partita_advice::weaknesses::{Level, Mode, Question};
use serde_json::{Value as Json, json};

use super::{assert_bad_share, assert_passes, design, handler, kept_design};
use crate::support::reviews::{finding, ids, review};

fn with_workers(wait: &str) -> Json {
    let workers = json!({ "handler": { "from": { "queue": "api", "at_once": 10 }, "steps": [{ "wait": wait }] } });
    let mut file = design(json!({ "api": { "queue": { "visibility_timeout": "2s" } }, "workers": workers }));
    file["clients"]["users"]["operations"] = json!({ "write": 1 });
    file
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn late_work_takes_as_long_as_the_spare_capacity_needs() {
    let mut file = design(json!({ "api": { "handler": { "deadlines": "ignore", "steps": [{ "work": "14ms" }] } } }));
    let found = review(&file);

    // A hang of 10s leaves 8.4s of work. It shrinks by 0.16s a second, and requests are in time once 1s is left: after 46s.
    let (time, has_ended) = finding(&found, "recovery:api.overload").lasts.expect("a time");
    assert!(has_ended && (Span::from_secs(45)..=Span::from_secs(48)).contains(&time), "{time}");

    file["hypothesis"]["after"] = json!({ "within": "60s", "hold": [] });
    assert_passes(&file, Question::Recovery);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_retry_storm_has_a_small_trigger_and_keeps_the_full_one() {
    let mut file = design(json!({ "api": { "handler": { "deadlines": "ignore", "steps": [{ "work": "10ms" }] } } }));
    file["clients"]["users"]["guards"] =
        json!([{ "retry": { "attempts": 3, "backoff": { "initial": "1ms" } } }, { "timeout": "300ms" }]);
    let found = review(&file);
    assert_bad_share(&found, "recovery:api.overload", 1.0, 0.0);

    // After 1s of hanging, more than 300ms of work waits, so each request is sent three times.
    let storm = finding(&found, "recovery:api.overload");
    assert_eq!(storm.smallest_trigger.as_ref().map(|trigger| trigger.length), Some(Span::from_secs(1)));
    assert_eq!(storm.scenario["faults"][0]["pause"]["for"], "10s");

    file["clients"]["users"]["guards"] = json!([{ "timeout": "300ms" }]);
    assert_passes(&file, Question::Recovery);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_breaker_has_to_close_by_the_deadline() {
    let mut file = design(json!({ "api": handler(1, json!([{ "wait": "1ms" }])) }));
    file["clients"]["users"]["guards"] = json!([{ "circuit_breaker": { "open_for": "25s" } }]);
    assert_passes(&file, Question::Recovery);

    // It closes 17s after an outage of 10s, but 24s after one that has just opened it.
    file["hypothesis"]["after"] = json!({ "within": "20s", "hold": [{ "availability": { "at_least": "99%" } }] });
    assert_eq!(ids(&review(&file), Level::Weakness)[0], "recovery:api.outage");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_backlog_has_to_clear() {
    // Ten places serve at most 10 / 155ms = 64.5 messages a second, so 600 extra ones take over two minutes.
    assert_eq!(ids(&review(&with_workers("155ms")), Level::Weakness)[0], "recovery:api.backlog");
    assert_passes(&with_workers("50ms"), Question::Recovery);
    assert_eq!(ids(&review(&with_workers("200ms")), Level::Weakness), ["health:design.no_fault"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn missed_invalidations_last_as_long_as_the_cache_keeps_its_entries() {
    let api = handler(1, json!([{ "call": "db", "cache": { "service": "memo", "timeout": "50ms" } }]));
    let mut file = design(json!({ "api": api, "db": { "single": {} }, "memo": { "cache": { "ttl": "10m" } } }));
    file["clients"]["users"]["operations"] = json!({ "read": 14, "write": 1 });
    file["hypothesis"] = json!({ "always": [{ "age": { "at_most": "3s" } }] });
    assert_eq!(finding(&review(&file), "recovery:memo.stale").level, Level::Weakness);

    file["services"]["memo"]["cache"]["ttl"] = json!("2s");
    assert_passes(&file, Question::Recovery);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn workers_whose_calls_have_no_timeout_never_come_back() {
    // The four jobs in progress wait for ever, and nobody takes the 20 a second that follow.
    let mut file = kept_design("worker-without-timeout");
    let found = review(&file);
    let stuck = finding(&found, "recovery:jobs.backlog");
    assert_eq!(stuck.level, Level::Weakness);
    assert_eq!(found.trigger_of(stuck).map(|trigger| trigger.mode), Some(Mode::HalfOpen));

    file["services"]["worker"]["handler"]["steps"][0]["guards"] = json!([{ "timeout": "1s" }]);
    assert_passes(&file, Question::Recovery);
}
