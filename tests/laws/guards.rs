//! Guards act only when they have a reason.

use partita::check::Quantity;
use partita::kernel::{Span, Time};
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::{assert_alike, each_with, for_all, healthy, members, remove, run, traced};
use crate::support::extended;

/// The scenario with `change` applied to each guard; `None` removes it.
fn with_guards(file: &Json, change: impl Fn(&str, &Json) -> Option<Json>) -> Json {
    let mut file = file.clone();
    each_with(&mut file, "guards", &mut |owner| {
        let guards = owner["guards"].as_array().expect("a list").iter();
        let guards = guards.filter_map(|guard| guard.as_object()?.iter().next());
        owner["guards"] =
            guards.filter_map(|(name, settings)| Some(json!({ name: change(name, settings)? }))).collect();
    });
    file
}

/// `settings` with some fields replaced.
fn but(settings: &Json, fields: Json) -> Json {
    extended(settings.clone(), &fields)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_guard_that_cannot_trigger_changes_no_operation_and_no_figure() {
    let idle = |name: &str, settings: &Json, timeout: Span| match name {
        "timeout" => Some(json!(timeout.to_string())),
        "retry" => Some(but(settings, json!({ "attempts": 1 }))),
        "hedge" => Some(but(settings, json!({ "after": "1h", "on": ["rejected"] }))),
        "circuit_breaker" => Some(but(settings, json!({ "window": "1h", "min_calls": 1_000_000 }))),
        "bulkhead" => Some(but(settings, json!({ "max_concurrent": 1_000_000 }))),
        "adaptive_limit" => Some(but(settings, json!({ "min": 1_000_000, "max": 1_000_000 }))),
        "rate_limit" => Some(but(settings, json!({ "burst": 1_000_000 }))),
        // No guard within it refuses anything.
        "throttle" | "fallback" => Some(but(settings, json!({ "on": ["rejected"] }))),
        other => panic!("no idle form of {other}"),
    };
    for_all(|file| {
        let mut file = file.clone();
        // `max_concurrent` is a guard within those at the entry.
        each_with(&mut file, "steps", &mut |handler| {
            remove(handler, &["max_concurrent", "max_waiting", "max_wait", "order", "codel"]);
        });
        // With `non_idempotent`, even an idle guard declares by `resend_writes` that writes are idempotent.
        each_with(&mut file, "pass_errors", &mut |balance| balance["pass_errors"] = json!("all"));
        // The default timeout of a client grows with its guards.
        members(&mut file["clients"]).for_each(|(_, client)| {
            client.as_object_mut().expect("an object").entry("timeout").or_insert(json!("1s"));
        });
        // A swarm chooses its faults by the roles of a service, and a circuit breaker has roles.
        let mut file = if file.get("swarm").is_some() { run(&file).resolved } else { file };
        remove(&mut file, &["swarm"]);
        let unguarded = with_guards(&file, |_, _| None);
        let plain = run(&unguarded);

        // A call may wait as long as a backlog does. The epilogue waits for the timeout of a lost call, so a longer one would be costly.
        let waits = plain.figures.iter().filter_map(|figure| match (figure.name, figure.quantity) {
            ("waited", Quantity::Time(wait)) => Some(wait),
            _ => None,
        });
        let timeout = Span::from_secs(120) + waits.max().unwrap_or_default();
        let guarded = with_guards(&file, |name, settings| idle(name, settings, timeout));
        assert_alike(&run(&guarded), &plain, &[]);
        guarded != unguarded
    });
}

/// The longest call of a run, the most calls in flight at once, and the number of calls.
fn demands(run: &Run) -> (Span, i64, usize) {
    let calls = run.records.exchanges.iter().filter(|call| call.asked.0.key().is_some());
    let times: Vec<(Time, Time)> =
        calls.map(|call| (call.made, call.ended.as_ref().map_or(run.simulated, |end| end.0))).collect();
    let mut changes: Vec<_> = times.iter().flat_map(|&(made, ended)| [(made, false), (ended, true)]).collect();
    changes.sort_unstable();
    let in_flight = changes.iter().scan(0, |count, &(_, ends)| {
        *count += if ends { -1 } else { 1 };
        Some(*count)
    });
    let longest = times.iter().map(|&(made, ended)| ended.since(made)).max().unwrap_or_default();
    (longest, in_flight.max().unwrap_or(0), times.len())
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn guards_whose_limits_a_healthy_run_does_not_reach_refuse_nothing() {
    for_all(|file| {
        let mut file = healthy(file);
        // Healing only the core stops the other nodes, so that calls fail in the epilogue, where the premise does not see them.
        remove(&mut file, &["heal"]);
        // A batch job has no script.
        remove(&mut file["clients"], &["job"]);
        // The list of calls does not show the wait for a pooled connection, which counts against a timeout.
        each_with(&mut file, "pool", &mut |call| remove(call, &["pool"]));
        // After the start-up: stores have elected their leaders.
        members(&mut file["clients"]).for_each(|(_, client)| {
            client["timeout"] = json!("20s");
            super::remove(client, &["patience"]);
        });
        let unguarded = traced(&with_guards(&file, |_, _| None));
        let mut script = partita_scenario::scripted(&unguarded);
        for (name, client) in members(&mut file["clients"]) {
            let mut operations = script["clients"][name]["operations"]["script"].take();
            let late =
                unguarded.history().operations.iter().filter(|it| it.intended >= Time::ZERO + Span::from_secs(1));
            let first =
                late.filter(|it| unguarded.history().clients[it.client as usize] == *name).map(|it| it.number).min();
            operations
                .as_array_mut()
                .expect("a script")
                .retain(|it| it["number"].as_u64() >= first.or(Some(u64::MAX)));
            each_with(&mut operations, "number", &mut |operation| remove(operation, &["asks"]));
            remove(client, &["arrivals", "endpoints", "keys"]);
            client["operations"] = json!({ "script": operations });
        }
        let unguarded = traced(&with_guards(&file, |_, _| None));
        let is_served =
            |run: &Run| run.history().operations.iter().all(|it| it.outcome.is_answered() && !it.is_degraded());
        let has_failed_calls =
            unguarded.records.exchanges.iter().filter(|call| call.asked.0.key().is_some()).any(|call| {
                use partita::host::{NotDone, Reply};
                !matches!(
                    call.ended,
                    None | Some((_, Ok(Reply::Ok(_) | Reply::No(_) | Reply::NotDone(NotDone::Redirect(Some(_))))))
                )
            });
        // A worker's `fail` step fails no call, but its guards see it.
        let mut fails_messages = false;
        each_with(&mut file["services"], "from", &mut |worker| {
            each_with(worker, "fail", &mut |_| fails_messages = true)
        });
        if !is_served(&unguarded)
            || fails_messages
            || has_failed_calls
            || unguarded.figures.iter().any(|it| it.name == "not_understood")
        {
            return false;
        }
        let (longest, in_flight, calls) = demands(&unguarded);
        // A call may be redirected once, and a worker has up to four messages for each of eight replicas.
        let (patience, at_once) = ((longest.times(2) + Span::from_millis(1)).to_string(), in_flight + 32);
        let guarded = with_guards(&file, |name, settings| {
            Some(match name {
                "timeout" => json!(patience),
                "hedge" => but(settings, json!({ "after": patience })),
                "circuit_breaker" => but(settings, json!({ "slow_after": "1h" })),
                "bulkhead" => but(settings, json!({ "max_concurrent": at_once })),
                "adaptive_limit" => but(settings, json!({ "min": at_once, "max": at_once + 100 })),
                "rate_limit" => but(settings, json!({ "burst": calls * 4 + 100 })),
                _ => settings.clone(),
            })
        });
        let guarded = run(&guarded);
        assert!(is_served(&guarded), "{:#?}", guarded.guards);
        assert_alike(&guarded, &unguarded, &[]);
        true
    });
}
