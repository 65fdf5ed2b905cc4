//! Locks, the step `locked`, insertions by the caller, and fences.

use partita::check::{Class, Quantity, Verdict};
use partita::host::Value;
use partita::load::Outcome;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::{check, errors, figure, of_service, run};
use crate::support::run_file;

/// The stores that keep fences.
const FENCED: [&str; 2] = ["raft", "primary_replica"];

/// Two replicas of `api` with these steps under a lock whose lease is 1 s. `db` takes 60 ms for a read.
fn system(store: &Json, steps: &Json) -> Json {
    let mut db = store.clone();
    db["host"] = json!({ "cores": 4, "work": { "read": "60ms" } });
    json!({
        "locks": { "lock": { "lease": "1s" } }, "db": db,
        "api": { "handler": { "replicas": 2, "steps": [{ "locked": { "by": "locks", "steps": steps } }] } }
    })
}

fn merge(is_fenced: bool) -> Json {
    json!([{ "call": "db", "inserts": "by_caller", "fencing": is_fenced }])
}

/// Element n is inserted at the nth of these milliseconds, through the replica n of `api`, counted around. Before that, each
/// replica makes two reads to find the leaders.
fn inserts(milliseconds: &[u64], faults: &Json) -> Json {
    let insert = |(number, at): (usize, &u64)| json!({ "number": number, "at": format!("{at}ms"), "asks": format!("api-{}", number % 2), "insert": { "key": 0, "element": number } });
    let read = |n: u64| {
        let (at, asks) = (format!("{}ms", 500 + n / 2 * 250), format!("api-{}", n % 2));
        json!({ "number": 8 + n, "at": at, "asks": asks, "read": { "key": 1 + n } })
    };
    let script: Vec<_> = (0..4).map(read).chain(milliseconds.iter().enumerate().map(insert)).collect();
    json!({
        "duration": "6s", "clients": { "operations": { "script": script }, "timeout": "5s" }, "faults": faults,
        "hypothesis": { "always": ["lost_writes"] }
    })
}

/// `api-0` pauses in its read at 1.05 s, and goes on at this millisecond.
fn pause(until: u64) -> Json {
    json!({ "pause": { "where": ["api-0"], "at": "1050ms", "for": format!("{}ms", until - 1_050) } })
}

fn answered(run: &Run) -> Vec<bool> {
    run.history().operations[4..].iter().map(|operation| operation.outcome.is_answered()).collect()
}

fn count(run: &Run, name: &str, service: &str) -> Option<Quantity> {
    figure(run, name, &of_service(service))
}

const LOST: Verdict = Verdict::Refuted(Class::Safety);

#[test]
fn overlapping_insertions_lose_an_update_unless_they_hold_a_lock() {
    let (mut services, parts) =
        (system(&json!({ "single": {} }), &merge(false)), inserts(&[1_000, 1_001], &json!([])));
    assert_eq!(run(&services, &parts).verdict, Verdict::Holds);
    services["api"]["handler"]["steps"] = merge(false);
    let run = run(&services, &parts);
    let lost = check(&run, "lost_writes");
    assert_eq!((lost.verdict, lost.operations[0]), (LOST, 4));
    assert!(lost.explanation.contains("by api-1, which had read the set at 1.063s."), "{}", lost.explanation);
}

#[test]
fn a_paused_holder_loses_an_update_without_fencing_and_none_with_it() {
    let parts = inserts(&[1_000, 3_000], &json!([pause(4_000)]));
    for kind in FENCED {
        let unfenced = run(&system(&json!({ kind: {} }), &merge(false)), &parts);
        let lost = check(&unfenced, "lost_writes");
        assert_eq!((lost.verdict, lost.operations[0], answered(&unfenced)), (LOST, 5, vec![true, true]));
        assert!(lost.explanation.contains("\"locks\" gave the lock to api-1"), "{}", lost.explanation);
        assert_eq!(count(&unfenced, "leases_expired", "locks"), Some(Quantity::Count(1)));
        let fenced = run(&system(&json!({ kind: {} }), &merge(true)), &parts);
        assert_eq!((fenced.verdict, answered(&fenced)), (Verdict::Holds, vec![false, true]));
        assert!(matches!(fenced.history().operations[4].outcome, Outcome::Fail(_)));
        assert_eq!(count(&fenced, "refused_by_fence", "db"), Some(Quantity::Count(1)));
    }
}

#[test]
fn a_hold_ends_when_the_holder_asks_to_release_it_whatever_the_answer() {
    let judged = |milliseconds: &[u64], fault: Json| {
        let mut parts = inserts(milliseconds, &json!([fault]));
        parts["hypothesis"]["always"] = json!([{ "of": "locks", "mutual_exclusion": {} }]);
        let run = run(&system(&json!({ "single": {} }), &merge(false)), &parts);
        assert!(answered(&run).iter().all(|&it| it));
        assert_eq!(count(&run, "lock_waits_expired", "api"), Some(Quantity::Count(0)));
        (run.checks[0].verdict, run.checks[0].observed.clone())
    };
    // Only the acquisition at 3 s falls into the pause of the first holder.
    let one = "1 acquisition while another one held the lock".to_owned();
    assert_eq!(judged(&[1_000, 3_000, 4_500, 5_000], pause(4_000)), (LOST, one));
    // The lock service is down when the first holder is done, so the lease ends its hold.
    let crash = json!({ "crash": { "where": { "all": { "of": "locks" } }, "at": "1050ms", "for": "1500ms" } });
    assert_eq!(judged(&[1_000, 5_000], crash), (Verdict::Holds, "one holder at a time".to_owned()));
}

/// The second holder has its set at about 3.07 s, while it is paused too. The first one writes in between.
#[test]
fn a_fence_for_writes_alone_loses_an_update() {
    let second = json!({ "pause": { "where": ["api-1"], "at": "3050ms", "for": "600ms" } });
    let parts = inserts(&[1_000, 3_000], &json!([pause(3_400), second]));
    for kind in FENCED {
        let verdict =
            |without: &[&str]| run(&system(&json!({ kind: { "without": without } }), &merge(true)), &parts).verdict;
        assert_eq!((verdict(&[]), verdict(&["fenced_reads"])), (Verdict::Holds, LOST), "{kind}");
    }
}

#[test]
fn a_fence_survives_a_restart_of_all_replicas_and_a_snapshot() {
    let restart = json!({ "restart": { "where": { "all": { "of": "db" } }, "at": "3500ms", "after": "10ms" } });
    let parts = inserts(&[1_000, 3_000], &json!([pause(5_000), restart]));
    let verdict = |store: Json| run(&system(&store, &merge(true)), &parts).verdict;
    assert_eq!(verdict(json!({ "raft": { "snapshot_after": 1 } })), Verdict::Holds);
    for kind in FENCED {
        assert_eq!(verdict(json!({ kind: {} })), Verdict::Holds, "{kind}");
        assert_eq!(verdict(json!({ kind: { "without": ["durable_fences"] } })), LOST, "{kind}");
    }
}

/// A lock that is taken at 1 s is free from 2 s on. If the leader dies at 1.9 s, its successor starts the lease again after 2 s.
#[test]
fn a_lease_lasts_at_least_its_time_and_tokens_grow() {
    let tokens = |faults: Json| {
        let acquire = |(number, at): (usize, &u64)| json!({ "number": number, "at": format!("{at}ms"), "acquire": { "key": 0 } });
        let script: Vec<_> = [1_000, 1_850, 2_800, 3_700].iter().enumerate().map(acquire).collect();
        let client = json!({ "operations": { "script": script }, "attempts": 5 });
        let run = run(
            &json!({ "api": { "lock": { "lease": "1s" } } }),
            &json!({ "duration": "4s", "clients": client, "faults": faults }),
        );
        let token = |outcome: &Outcome| match outcome {
            Outcome::Ok(Value::Int(token)) => Some(*token),
            Outcome::No(_) => None,
            other => panic!("{other:?}"),
        };
        run.history().operations.iter().map(|operation| token(&operation.outcome)).collect::<Vec<_>>()
    };
    let calm = tokens(json!([]));
    assert!(matches!(calm[..], [Some(first), None, Some(second), None] if first < second), "{calm:?}");
    let crashed = tokens(json!([{ "crash": { "where": { "leader": { "of": "api" } }, "at": "1900ms" } }]));
    assert!(matches!(crashed[..], [Some(first), None, None, Some(second)] if first < second), "{crashed:?}");
}

/// One lock with 100 ms under it serves at most ten requests a second. Handing it over takes a few round trips and a poll.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_lock_serialises_its_steps_and_explains_the_wait() {
    let services = system(&json!({ "single": {} }), &json!([{ "wait": "100ms" }]));
    let client = json!({ "arrivals": { "closed": { "sessions": 4 } }, "timeout": "10s", "attempts": 1 });
    let latency = json!({ "always": [{ "latency": { "quantile": 0.9, "at_most": "200ms" } }] });
    let run =
        run(&services, &json!({ "duration": "11s", "warm_up": "1s", "clients": client, "hypothesis": latency }));
    let answers = run.history().operations.iter().filter(|it| it.outcome.is_answered());
    let served = answers.filter(|it| (1..11).contains(&(it.completed.as_nanos() / 1_000_000_000))).count();
    assert!((80..=100).contains(&served), "{served}");
    assert!(run.checks[0].explanation.contains("for a lock that was held"), "{}", run.checks[0].explanation);
}

#[test]
fn a_failed_step_releases_the_lock_and_a_waiter_gives_up() {
    let failing = system(&json!({ "single": {} }), &json!([{ "all": [["fail"], [{ "wait": "10ms" }]] }]));
    let failed = run(&failing, &inserts(&[1_000, 1_100], &json!([])));
    assert_eq!(count(&failed, "failed_by_step", "api"), Some(Quantity::Count(6)));
    assert_eq!(count(&failed, "leases_expired", "locks"), Some(Quantity::Count(0)));
    let mut slow = system(&json!({ "single": {} }), &json!([{ "wait": "220ms" }]));
    slow["api"]["handler"]["steps"][0]["locked"]["max_wait"] = json!("80ms");
    let mut parts = inserts(&[1_000, 1_100], &json!([]));
    parts["hypothesis"] = json!({ "always": [{ "availability": { "at_least": "100%" } }] });
    let slow = run(&slow, &parts);
    assert_eq!(
        (answered(&slow), count(&slow, "lock_waits_expired", "api")),
        (vec![true, false], Some(Quantity::Count(1)))
    );
    assert!(slow.checks[0].explanation.contains("gave up at api-1"), "{}", slow.checks[0].explanation);
}

/// Each service has a history of its own, in which the other's writes of whole sets are insertions.
#[test]
fn two_services_that_merge_one_set_are_both_judged() {
    let mut services = system(&json!({ "raft": {} }), &merge(true));
    services["other"] = services["api"].clone();
    let client = |calls| json!({ "calls": calls, "arrivals": { "constant": "2/s" }, "operations": { "insert": 1, "read": 1 }, "timeout": "3s" });
    let file = json!({
        "version": 1, "title": "Two", "duration": "5s", "services": services, "clients": { "a": client("api"), "b": client("other") },
        "hypothesis": { "always": ["lost_writes", "linearizable"] }
    });
    let run = run_file(&file, 1);
    assert_eq!((run.verdict, run.checks.len()), (Verdict::Holds, 4), "{:?}", run.checks);
}

#[test]
fn locks_and_fences_that_cannot_work_are_refused() {
    let refused = |services: Json, expected: &str| {
        let errors = errors(&services, &inserts(&[1_000], &json!([])));
        assert!(errors.len() == 1 && errors[0].contains(expected), "{errors:?}");
    };
    refused(system(&json!({ "single": {} }), &merge(true)), "\"db\" ignores fencing tokens");
    let with = |pointer: &str, value: Json| {
        let mut services = system(&json!({ "raft": {} }), &merge(true));
        *services.pointer_mut(pointer).expect("a part") = value;
        services
    };
    refused(with("/api/handler/steps", merge(true)), "holds no lock");
    refused(with("/locks", json!({ "raft": {} })), "generates `acquire` requests");
    refused(
        with("/api/handler/steps", json!([{ "call": "db", "inserts": "by_caller", "undo": {} }])),
        "cannot be undone",
    );
    let fallback = json!({ "by": "locks", "steps": [], "guards": [{ "fallback": {} }] });
    refused(with("/api/handler/steps/0/locked", fallback), "cannot stand in for a lock");
}
