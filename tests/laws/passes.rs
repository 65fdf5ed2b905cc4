//! Laws on what a pass means. Each edits a file so that it must not hold, and needs no expected values.

use partita::check::{Class, Phase, Verdict};
use partita::kernel::{Span, Time};
use partita::load::Outcome;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::cases::{for_a_sample, for_bundled};
use super::generator::{STORES, objectives};
use super::{for_all_from, members, remove};
use crate::support::{self, reviews};

/// Returns the run of an edited file, unless the edit has made it invalid.
fn try_run(file: &Json) -> Option<Run> {
    let scenario = support::try_read(file).ok()?;
    Some(scenario.measure(scenario.seed).expect("a run"))
}

fn for_generated_and_bundled(law: fn(&Json) -> bool) {
    for_all_from(objectives::scenario, law);
    for_bundled(law);
}

fn without_faults(file: &Json) -> Json {
    let mut file = file.clone();
    remove(&mut file, &["faults", "nemesis", "chaos", "swarm", "maybe"]);
    file
}

fn share_of_duration(file: &Json, percent: u64) -> Span {
    Span::from_nanos(support::read(file).duration.as_nanos() / 100 * percent)
}

fn services_of_kinds(file: &Json, kinds: &[&str]) -> Vec<String> {
    let services = file["services"].as_object().expect("an object").iter();
    services.filter(|(_, it)| kinds.iter().any(|kind| it.get(kind).is_some())).map(|(name, _)| name.clone()).collect()
}

#[test]
fn wiping_all_stores_never_holds() {
    for_generated_and_bundled(|file| {
        if !file["hypothesis"].to_string().contains("lost_writes") {
            return false;
        }
        let mut file = without_faults(file);
        let half = share_of_duration(&file, 50);
        let wipe = |store| json!({ "crash": { "where": { "all": { "of": store } }, "at": half.to_string(), "for": "100ms", "disk_keeps": "wiped" } });
        let stores = services_of_kinds(&file, &STORES);
        file["faults"] = stores.iter().map(wipe).collect();
        file["hypothesis"] = json!({ "always": ["lost_writes"] });

        let Some(run) = try_run(&file) else { return false };
        let mut early = run.history().operations.iter().filter(|it| it.completed.since(Time::ZERO).times(2) < half);
        let has_stored =
            !stores.is_empty() && early.any(|it| !it.request.is_read() && matches!(it.outcome, Outcome::Ok(_)));
        assert!(!has_stored || run.verdict != Verdict::Holds);
        has_stored
    });
}

/// Returns the places of the checks that a run has clearly missed after the deadline of a phase. For a share, most of the first hundred
/// operations have to fail.
fn missed_deadlines(file: &Json, run: &Run, phase: Phase) -> Vec<usize> {
    let within = file["hypothesis"][phase.name()]["within"].as_str().filter(|within| *within != "0s");
    let (Some(within), Some(window)) = (within, run.windows.of(phase).first()) else { return Vec::new() };

    // The reported window of `during` includes the time to react.
    let reaction = if phase == Phase::During { partita_scenario::duration(within).unwrap() } else { Span::ZERO };
    let due =
        run.history().operations.iter().filter(|it| (window.start + reaction..window.end).contains(&it.intended));
    let is_clear = due.take(100).filter(|it| !it.outcome.is_answered()).count() > 50;

    let refuted = run.checks.iter().enumerate().filter(|(_, it)| it.phase == phase && it.verdict.class().is_some());
    let missed = refuted.filter(|(_, check)| match check.name.split(':').next() {
        Some("waiting" | "waited" | "lag" | "stale_reads") => true,
        _ => check.name == "availability" && is_clear,
    });
    missed.map(|(place, _)| place).collect()
}

/// Generated faults depend on the duration, so a longer run would be another one.
fn has_only_written_faults(file: &Json) -> bool {
    ["nemesis", "chaos", "swarm"].iter().all(|field| file.get(field).is_none_or(|it| *it == json!({})))
        && file["faults"].as_array().is_some_and(|faults| !faults.is_empty())
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_longer_run_acquits_no_violation_of_safety_and_no_missed_deadline() {
    for_generated_and_bundled(|file| {
        let Some(run) = has_only_written_faults(file).then(|| try_run(file)).flatten() else { return false };

        // Replicas that differ at one time may rightly agree at a later one.
        let is_of_state = |name: &str| ["convergence", "same_values"].iter().any(|it| name.starts_with(it));
        let checks = run.checks.iter().enumerate();
        let violated = checks.filter(|(_, it)| it.verdict.class() == Some(Class::Safety) && !is_of_state(&it.name));
        let mut failed: Vec<_> = violated.map(|(place, _)| place).collect();
        failed
            .extend([Phase::During, Phase::After].into_iter().flat_map(|phase| missed_deadlines(file, &run, phase)));
        if failed.is_empty() {
            return false;
        }

        let mut longer = file.clone();
        longer["duration"] = json!(share_of_duration(file, 300).to_string());
        let longer = try_run(&longer).expect("a valid file");
        for place in failed {
            assert_ne!(longer.checks[place].verdict, Verdict::Holds, "{}", run.checks[place].name);
        }
        true
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_harmless_later_fault_acquits_no_missed_deadline() {
    for_generated_and_bundled(|file| {
        if !has_only_written_faults(file) || file["hypothesis"].get("after").is_none() {
            return false;
        }
        let missed = missed_deadlines(file, &try_run(file).expect("a valid file"), Phase::After);
        if missed.is_empty() {
            return false;
        }

        let mut later = file.clone();
        later["duration"] = json!(share_of_duration(file, 300).to_string());
        let delay = json!({ "add": "1us", "at": share_of_duration(file, 200).to_string(), "for": "100ms" });
        super::add_fault(&mut later, "latency", delay);

        let run = try_run(&later).expect("a valid file");
        assert!(missed.iter().all(|&place| run.checks[place].verdict.class().is_some()));
        true
    });
}

#[test]
fn an_upgrade_to_a_version_that_fails_every_request_never_holds() {
    for_generated_and_bundled(|file| {
        let case = file["seed"].as_u64().unwrap_or_default();
        let [at, every] =
            [20 + case % 31, 5 + case * 17 % 67].map(|percent| share_of_duration(file, percent).to_string());
        let mut file = without_faults(file);
        let called: Vec<_> = members(&mut file["clients"]).map(|(_, client)| client["calls"].clone()).collect();
        let Some(name) = services_of_kinds(&file, &["handler"]).into_iter().find(|it| called.contains(&json!(it)))
        else {
            return false;
        };

        // A client without guards stays with a replica that answers, and so may never ask the new version.
        if case.is_multiple_of(2) {
            members(&mut file["clients"]).for_each(|(_, client)| remove(client, &["guards", "balance"]));
        }
        let mut version = file["services"][&name]["handler"].clone();
        version["steps"] = json!(["fail"]);
        file["faults"] = json!([{ "rolling_upgrade": {
            "where": { "all": { "of": name } }, "to": { "handler": version }, "down": "100ms",
            "at": at, "every": every,
        } }]);
        if case.is_multiple_of(3) {
            file["faults"][0]["rolling_upgrade"]["max_surge"] = json!(1);
        }
        file["hypothesis"] = json!({ "always": [{ "availability": { "at_least": "100%" } }] });

        let Some(run) = try_run(&file) else { return false };
        assert_ne!(run.verdict, Verdict::Holds);
        true
    });
}

#[test]
fn no_check_of_requests_holds_if_the_load_ends_before_the_first_fault() {
    for_generated_and_bundled(|file| {
        let at = share_of_duration(file, 80);
        let mut file = without_faults(file);
        for (_, client) in members(&mut file["clients"]) {
            client["arrivals"] = json!({ "batch": { "items": 20 } });
        }
        let service = members(&mut file["services"]).next().expect("a service").0.clone();
        remove(&mut file, &["warm_up", "final_reads"]);
        file["faults"] = json!([{ "restart": { "where": { "all": { "of": service } }, "at": at.to_string() } }]);
        file["hypothesis"] = json!({ "always": [
            { "availability": { "at_least": "50%" } }, { "latency": { "quantile": 0.5, "at_most": "1h" } },
            { "completion_time": { "at_most": "1h" } }, "linearizable", "stale_reads",
        ] });

        let Some(run) = try_run(&file) else { return false };
        let has_ended = run.history().operations.iter().all(|it| it.completed < Time::ZERO + at);
        assert!(!has_ended || run.checks.iter().all(|check| check.verdict != Verdict::Holds));
        has_ended
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_expectation_about_one_service_removes_no_finding_about_another() {
    for_a_sample(16, objectives::scenario, |file| {
        let mut file = without_faults(file);
        file["services"]["audit"] = json!({ "single": {} });
        file["clients"]["clerk"] =
            json!({ "calls": "audit", "arrivals": { "poisson": "5/s" }, "operations": { "append": 1 } });

        let [before, after] = [json!([]), json!([{ "of": "audit", "lost_writes": {} }])].map(|always| {
            file["hypothesis"] = json!({ "always": always });
            Vec::from_iter(reviews::review(&file).findings.iter().map(|finding| finding.id.to_string()))
        });
        assert!(before.iter().all(|id| after.contains(id)), "{before:?}\n{after:?}");
        before.iter().any(|id| id.starts_with("data:"))
    });
}
