//! Overloads that keep themselves alive, at both sides of the border.

use partita::check::{Class, Verdict};
use partita::scenario::Run;
use serde_json::json;

use super::{check, run};

/// A server of 300 requests a second, which a cut of ten seconds leaves with a queue. Each of its users tries `attempts` times.
fn after_a_cut(rate: u32, attempts: u32) -> Run {
    let services =
        json!({ "api": { "handler": { "replicas": 1, "deadlines": "ignore", "steps": [{ "work": "3333333ns" }] } } });
    let client = json!({
        "arrivals": { "constant": format!("{rate}/s") },
        "timeout": "9s",
        "guards": [{ "retry": { "attempts": attempts, "backoff": { "initial": "1ms" } } }, { "timeout": "1s" }],
    });
    let cut =
        json!({ "id": "cut", "clog": { "at": "2s", "for": "10s", "links": [{ "from": ["c"], "to": ["api-0"] }] } });
    run(&services, &json!({ "duration": "60s", "clients": client, "faults": [cut] }))
}

/// Whether the users of the last ten seconds were served.
fn recovers(run: &Run) -> bool {
    let operations = run.load_operations();
    let last = &operations[operations.len() * 5 / 6..];
    let answered = last.iter().filter(|operation| operation.outcome.is_answered()).count();
    assert!(answered == 0 || answered == last.len(), "{answered} of {}", last.len());
    answered > 0
}

/// Bronson et al., Metastable Failures in Distributed Systems (2021), section 2.1: stable up to 150 requests a second, since each comes
/// twice once answers are late.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn retries_keep_an_overload_alive_above_the_border() {
    assert!(recovers(&after_a_cut(120, 2)), "2 * 120 < 300");
    assert!(!recovers(&after_a_cut(180, 2)), "2 * 180 > 300");
    assert!(!recovers(&after_a_cut(120, 3)), "3 * 120 > 300");
    assert!(recovers(&after_a_cut(180, 1)), "180 < 300");
}

/// The state of a circuit breaker is the role of the replica that calls: expectations, triggers and the page know it.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_open_circuit_is_a_role() {
    let breaker = json!({ "circuit_breaker": { "window": 10, "open_for": "1s" } });
    let services = json!({
        "api": { "handler": { "replicas": 2, "steps": [{ "call": "store", "guards": [breaker, { "timeout": "50ms" }] }] } },
        "store": { "handler": { "steps": [] } },
    });
    let opens = |faults| {
        let one = json!({ "always": [{ "of": "api", "in_role": { "role": "circuit open", "at_most": 1, "per": "instant" } }] });
        check(&run(&services, &json!({ "faults": faults, "hypothesis": one })), "in_role").verdict
            == Verdict::Refuted(Class::Safety)
    };
    assert!(opens(json!([{ "id": "hangs", "pause": { "where": ["store-0"], "at": "5s", "for": "2s" } }])));
    assert!(!opens(json!([])));
}

/// The work of guards is told for each replica and call, and what a crash ended counts, too.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn guards_tell_what_they_did() {
    let breaker = json!({ "circuit_breaker": { "window": 10, "open_for": "1s" } });
    let services = json!({
        "api": { "handler": {
            "replicas": 1, "max_concurrent": 5, "max_waiting": 0,
            "steps": [{ "call": "store", "guards": [breaker, { "timeout": "50ms" }] }]
        } },
        "store": { "handler": { "steps": [] } },
    });
    let faults = json!([
        { "id": "hangs", "pause": { "where": ["store-0"], "at": "5s", "for": "2s" } },
        { "id": "dies", "crash": { "where": ["api-0"], "at": "10s", "for": "1s" } },
    ]);
    let run = run(&services, &json!({ "faults": faults }));
    let told = |guard: &str| run.guards.iter().find(|it| it.did.guard == guard).expect("a guard");
    let (entry, breaker, timeout) = (told("bulkhead"), told("circuit_breaker"), told("timeout"));
    assert_eq!((entry.node.as_str(), &entry.calls), ("api-0", &None));
    assert_eq!((breaker.of.as_str(), breaker.calls.as_deref()), ("api", Some("store")));
    // Whatever comes is refused at the entry, refused by the breaker, or asked; before the crash and after it.
    assert!(entry.did.requests > 9_000, "{entry:?}");
    assert_eq!(entry.did.requests - entry.did.deeds.1, breaker.did.requests);
    assert_eq!(breaker.did.requests - breaker.did.deeds.1, timeout.did.requests);
    assert_eq!(breaker.did.failed, timeout.did.deeds.1);
    let open = breaker.did.states.iter().find(|state| state.state == "open").expect("it opened");
    let seconds = open.time.as_nanos() as f64 / 1e9;
    assert!((1.8..3.1).contains(&seconds) && open.times >= 2 && open.refused > 500, "{open:?}");
}
