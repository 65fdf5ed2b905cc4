//! The expectation `figure`.

use partita::check::{Check, Class, Verdict};
use serde_json::{Value as Json, json};

use super::{run, script};
use crate::support::{assert_says, try_read};

const REFUTED: Verdict = Verdict::Refuted(Class::Availability);

/// Judges expectations of a run in which three writes reach the queue `api`. If they are `poisoned`, the worker understands none of
/// them, and each becomes a dead letter.
fn judged(is_poisoned: bool, expectations: Json) -> Vec<Check> {
    let services = json!({
        "api": { "handler": { "steps": [{ "call": "inbox", "version": u8::from(is_poisoned) }] } },
        "inbox": { "queue": { "max_receives": 2, "visibility_timeout": "100ms" } },
        "worker": { "handler": { "replicas": 2, "from": "inbox", "steps": [{ "understands": 0 }, { "call": "db" }] },
                    "scale": { "min": 2 } },
        "db": { "single": {} },
    });
    let client = json!({ "operations": script("write", &[10, 20, 30]), "guards": [{ "circuit_breaker": {} }] });
    let parts =
        json!({ "duration": "2s", "settle": "1s", "clients": client, "hypothesis": { "always": expectations } });
    run(&services, &parts).checks
}

fn one(is_poisoned: bool, of: Option<&str>, figure: Json) -> Check {
    let expectation = of.map_or_else(|| json!({ "figure": figure }), |of| json!({ "of": of, "figure": figure }));
    judged(is_poisoned, json!([expectation])).remove(0)
}

#[test]
fn counts_are_bounded_on_both_sides() {
    let check = |is_poisoned, bound: &str, value: u64| {
        one(is_poisoned, Some("inbox"), json!({ "name": "dead_letters", bound: value }))
    };
    assert_eq!(check(true, "at_most", 3).verdict, Verdict::Holds);
    assert_eq!(check(true, "at_least", 3).verdict, Verdict::Holds);
    assert_eq!(check(true, "at_least", 4).verdict, REFUTED);
    let refuted = check(true, "at_most", 2);
    assert_eq!(
        (refuted.verdict, &*refuted.name, refuted.anomaly.as_deref()),
        (REFUTED, "figure:inbox", Some("dead_letters"))
    );

    // Each of the three messages is delivered twice.
    let (cause, figure) = refuted.explanation.split_once('\n').expect("a cause");
    assert!(cause.starts_with("The 6 attempts that failed had a newer version"), "{cause}");
    assert_eq!(figure, "The figure `dead_letters` of \"inbox\" is 3. That is above the bound of 2.");

    // A count that never happened is 0.
    assert_eq!(check(false, "at_most", 0).verdict, Verdict::Holds);
    assert_eq!(check(false, "at_least", 1).verdict, REFUTED);
    assert_eq!(
        one(false, Some("c"), json!({ "name": "refused_by_circuit_breaker", "at_most": 0 })).verdict,
        Verdict::Holds
    );
}

#[test]
fn durations_shares_and_ratios_are_bounded() {
    let verdict = |of, figure| one(false, of, figure).verdict;
    // Two replicas run for the 2 s of the load and the 1 s to settle.
    assert_eq!(
        verdict(Some("worker"), json!({ "name": "replica_time", "at_least": "4s", "at_most": "6s" })),
        Verdict::Holds
    );
    assert_eq!(verdict(Some("worker"), json!({ "name": "replica_time", "at_most": "3999ms" })), REFUTED);
    assert_eq!(verdict(None, json!({ "name": "availability", "at_least": "100%" })), Verdict::Holds);
    assert_eq!(verdict(Some("c"), json!({ "name": "availability", "at_most": 0.999 })), REFUTED);
    assert_eq!(verdict(None, json!({ "name": "operations", "at_least": 3, "at_most": 3 })), Verdict::Holds);
    assert_eq!(verdict(Some("c"), json!({ "name": "attempts_per_operation", "at_most": 1.5 })), Verdict::Holds);
    assert_eq!(verdict(Some("c"), json!({ "name": "attempts_per_operation", "at_least": 1.5 })), REFUTED);
}

#[test]
fn a_wait_without_an_end_exceeds_every_bound() {
    let parts = json!({
        "duration": "1s",
        "clients": { "operations": script("read", &[100]) },
        "faults": [{ "pause": { "where": ["api-0"], "at": "50ms", "for": "1h" } }],
        "hypothesis": { "always": [{ "figure": { "name": "latency_max", "at_most": "1d" } }] },
    });
    let check = run(&json!({ "api": { "single": {} } }), &parts).checks.remove(0);
    assert_eq!((check.verdict, &*check.observed), (REFUTED, "latency_max is never"));
}

#[test]
fn a_wrong_name_subject_or_unit_never_passes() {
    let check = |of, name: &str, at_most: Json, says: &str| {
        let check = one(false, of, json!({ "name": name, "at_most": at_most }));
        assert_eq!(check.verdict, Verdict::Inconclusive, "{check:?}");
        assert!(check.explanation.contains(says), "{}", check.explanation);
    };
    check(Some("inbox"), "dead_leters", json!(0), "Did you mean `dead_letters`?");
    check(Some("api"), "dead_letters", json!(0), "Set \"of\" to \"inbox\".");
    check(None, "dead_letters", json!(0), "Set \"of\" to \"inbox\".");
    check(Some("api"), "unavailable_by_design", json!(0), "leave out \"of\"");
    check(Some("inbox"), "xyz", json!(0), "`dead_letters`");
    check(Some("c"), "refused_by_rate_limit", json!(0), "has no figure");
    check(Some("inbox"), "dead_letters", json!("1s"), "is a count, so the bound 1s does not fit");
    check(Some("inbox"), "dead_letters", json!("1%"), "is a count");
    check(Some("inbox"), "dead_letters", json!(0.5), "is a count");
    check(Some("worker"), "replica_time", json!(60), "is a duration");
    check(Some("c"), "availability", json!(80), "is a share");
    check(Some("c"), "degraded", json!("1%"), "nothing to measure");
}

#[test]
fn checks_keep_the_order_of_the_file() {
    let figure = json!({ "figure": { "name": "ok", "at_least": 1 } });
    let checks =
        judged(false, json!([figure, "lost_writes", figure, figure, { "availability": { "at_least": "1%" } }]));
    let names: Vec<_> = checks.iter().map(|check| &*check.name).collect();
    assert_eq!(names, ["figure", "lost_writes", "figure", "figure", "availability"]);
}

#[test]
fn bounds_that_cannot_be_judged_are_errors() {
    let check = |phase: &str, expectation: Json, says: &str| {
        let file = json!({
            "version": 1, "title": "Bounds", "duration": "1s", "services": { "api": { "single": {} } },
            "hypothesis": { phase: [expectation] },
        });
        assert_says(&try_read(&file).err().expect("an error"), &[says]);
    };
    let figure = |settings: Json| json!({ "figure": settings });
    check("during", figure(json!({ "name": "ok", "at_most": 1 })), "over the whole run, not during the faults");
    check("always", figure(json!({ "name": "ok" })), "needs a bound");
    check(
        "always",
        figure(json!({ "name": "ok", "at_least": 2, "at_most": 1 })),
        "no value is at least 2 and at most 1",
    );
    check("always", figure(json!({ "name": "ok", "at_least": 2, "at_most": "1s" })), "different units");
    check("always", figure(json!({ "name": "ok", "at_most": -1 })), "a number, a percentage or a duration");
    check("always", json!({ "of": "apu", "figure": { "name": "ok", "at_most": 1 } }), "\"apu\"");
}
