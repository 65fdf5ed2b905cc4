//! The end of the load decides nothing: only clients and faults read `duration`.
//!
//! The expected values come from the same operations in a run that lasts beyond all their work, and from the history itself.

use partita::scenario::Run;
use partita_check::{Figure, Quantity, Subject, Verdict};
use partita_kernel::{Draw, Span, SplitMix64, Time};
use partita_scenario::scripted;
use partita_scenario::settings::design::ServiceFacts;
use serde_json::{Value as Json, json};

use super::cases::for_a_sample;
use super::open_work::{COUNTS_OF_WORK, contradicts, general_system, seconds};
use super::{duration_millis, each_with, for_all, for_all_from, read, run, shared};

/// The figures besides the counts of work that silence must not change.
const OTHER_FIGURES: [&str; 8] = [
    "availability",
    "longest_outage",
    "lost_writes",
    "most_waiting",
    "recovered_after",
    "refused_at_entry",
    "waited",
    "wasted",
];

/// Gives the workers of some generated scenarios an autoscaler that decides mostly after the load.
pub fn add_to(file: &mut Json, case: u64) {
    let draws = &mut SplitMix64::new(case ^ 0x7369_6c65);
    if draws.below(4) > 0 {
        return;
    }

    let scale = autoscaler(draws, 1);
    each_with(&mut file["services"], "handler", &mut |service| {
        let is_plain_worker = service["handler"]["from"].get("queue").is_some() && service.get("scale").is_none();
        let has_own_list = service["handler"]["health"].get("callers_learn_after").is_some();
        if is_plain_worker && !has_own_list && service["handler"]["replicas"].as_u64() > Some(1) {
            service["scale"] = scale.clone();
            service["scale"]["initial"] = service["handler"]["replicas"].clone();
        }
    });
}

fn autoscaler(draws: &mut SplitMix64, initial: u64) -> Json {
    let targets = [json!({ "messages": draws.in_range(1..=5) }), json!({ "requests": 1 }), json!({ "busy": "70%" })];
    let mut scale = json!({
        "min": 1, "initial": initial, "target": draws.pick(&targets), "every": seconds(draws, 2, 15),
        "ready_after": seconds(draws, 1, 20), "stabilize_down": seconds(draws, 1, 60),
    });
    if draws.below(2) == 0 {
        scale["drain"] = json!({ "grace": seconds(draws, 6, 30) });
    }
    scale
}

/// Returns a system with 10 s of load and minutes of work. `front` calls `db` and `jobs`, whose workers call `mailer`.
fn background_system(case: u64) -> Json {
    let draws = &mut SplitMix64::new(case ^ 0x6261_636b);

    let slow_tail = json!({ "chance": { "share": "10%", "then": [{ "wait": seconds(draws, 2, 12) }] } });
    let front = json!({ "steps": [slow_tail, { "call": "db" }, { "call": "jobs" }], "deadlines": "ignore" });
    let queue = json!({ "visibility_timeout": seconds(draws, 20, 90), "max_receives": draws.in_range(1..=3) });

    let mut mailer = json!({ "steps": [{ "work": draws.pick(&["10ms", "300ms"]) }] });
    if draws.below(2) == 0 {
        mailer["guards"] = json!([{ "rate_limit": { "rate": "10/min", "burst": draws.in_range(2..=30) } }]);
    }

    let acknowledge = json!(draws.pick(&["before", "after"]));
    let from = json!({ "queue": "jobs", "at_once": draws.pick(&[1, 4]), "acknowledge": acknowledge });
    let mail = json!({ "call": "mailer", "optional": draws.below(3) == 0 });
    let steps = json!([{ "wait": seconds(draws, 1, 40) }, mail]);
    let mut workers = json!({ "handler": { "replicas": 6, "from": from, "steps": steps } });
    if draws.below(4) > 0 {
        let initial = draws.in_range(1..=6);
        workers["scale"] = autoscaler(draws, initial);

        // The empty answers to several idle polls would wait for a single core, which is no work of the load.
        workers["host"] = json!({ "cpu": "10us", "cores": 4 });
    }

    let victim = json!(draws.pick(&["front-0", "workers-0", "mailer-0"]));
    let crash = json!({ "where": [victim], "at": seconds(draws, 2, 4), "for": "2s", "silent": draws.below(2) == 0 });
    let faults = Vec::from_iter((draws.below(4) > 0).then(|| json!({ "crash": crash, "may_miss": true })));

    let client = json!({
        "calls": "front", "arrivals": { "poisson": "4/s" }, "operations": { "append": 1 },
        "timeout": draws.pick(&["1s", "5s", "30s"]),
    });
    let expectations = json!([
        "lost_writes",
        { "of": "mailer", "availability": { "at_least": "90%" } },
        { "of": "jobs", "waited": { "at_most": "1m" } },
    ]);
    json!({
        "version": 1, "title": "Background work", "seed": case, "duration": "10s", "clients": { "app": client },
        "services": {
            "front": { "handler": front }, "db": { "single": {} }, "jobs": { "queue": queue },
            "workers": workers, "mailer": { "handler": mailer },
        },
        "faults": faults, "hypothesis": { "always": expectations },
    })
}

/// Returns whether the calls of a health probe can reach the service, directly or through other services.
fn is_called_by_probes(services: &[ServiceFacts], service: &str) -> bool {
    let Some(facts) = services.iter().find(|it| it.name == service) else { return false };
    let is_on_route = |name: &str| name == service || facts.upstream.iter().any(|&it| services[it].name == name);
    services.iter().flat_map(|it| it.declaration.probe_calls()).any(|call| is_on_route(&call.service))
}

/// During the silence, probes go on computing and calling, unread messages age, and idle consumers are removed.
fn changes_when_idle(file: &Json, facts: &[ServiceFacts], figure: &Figure) -> bool {
    let Subject::Service(service) = &figure.subject else { return false };
    let services = file["services"].as_object().expect("a map");
    let settings = &file["services"][service];
    let is_probed = is_called_by_probes(facts, service);
    let probes = settings["handler"]["health"].to_string();
    let has_active_probes = probes.contains("\"work\"") || probes.contains("\"call\"");
    let has_workers = services.values().any(|it| it["handler"]["from"]["queue"] == service.as_str());

    match figure.name {
        "waited" if settings["queue"].is_object() => !has_workers,
        "waited" | "most_waiting" => settings["handler"].is_object() && (has_active_probes || is_probed),
        "leases_expired" => is_probed,
        "rebalances" => settings["scale"].is_object(),
        _ => false,
    }
}

/// Returns whether the system had work left after its load, and the longer run has finished it.
fn silence_changes_nothing(file: &Json, silence: Span) -> bool {
    let end_of_load = Time::ZERO + Span::from_millis(duration_millis(file));
    let original = run(file);
    let has_batch = file["clients"].to_string().contains("\"batch\"");
    if has_batch || original.faults.iter().any(|fault| fault.end.is_none_or(|end| end >= end_of_load)) {
        return false;
    }

    let mut file = scripted(&original);
    let short = run(&file);
    file["duration"] = json!((end_of_load.since(Time::ZERO) + silence).to_string());
    let long = run(&file);
    if short.facts.has_unfinished_work || long.facts.epilogue_events > 0 {
        return false;
    }

    assert_eq!(short.load_operations(), long.load_operations());
    let facts = read(&file).design_facts().services;
    let is_compared = |name| COUNTS_OF_WORK.contains(&name) || OTHER_FIGURES.contains(&name);
    for figure in short.figures.iter().filter(|it| is_compared(it.name) && !changes_when_idle(&file, &facts, it)) {
        let same = long.figures.iter().find(|it| (it.name, &it.subject) == (figure.name, &figure.subject));
        assert!(long.figures.contains(figure), "{figure:?} becomes {same:?}");
    }

    for (short, long) in short.checks.iter().zip(&long.checks) {
        let (name, one, other) = (&short.name, &short.observed, &long.observed);
        assert!(!contradicts(short.verdict, long.verdict), "{name}: {one} becomes {other}");
    }
    short.facts.epilogue_events > 0
}

#[test]
fn silence_changes_nothing_about_background_work() {
    for_all_from(background_system, |file| silence_changes_nothing(file, Span::from_secs(3_700)));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn silence_changes_nothing_in_a_generated_system() {
    for_a_sample(2, general_system, |file| silence_changes_nothing(file, Span::from_secs(100)));
}

/// Returns the longest time from the due time of an operation to the next answer to anyone, or to the last failure.
fn longest_wait_for_an_answer(run: &Run) -> Span {
    let operations = run.load_operations();
    let mut answers: Vec<_> =
        operations.iter().filter(|it| it.outcome.is_answered()).map(|it| it.completed).collect();
    answers.sort_unstable();

    let unstarted = run.recording.unstarted().iter().map(|it| (it.planned.at, it.planned.at + it.waited));
    let all: Vec<_> = operations.iter().map(|it| (it.intended, it.completed)).chain(unstarted).collect();
    let last_end = all.iter().map(|&(_, end)| end).max().unwrap_or(Time::ZERO);

    let next_answer = |due| answers.get(answers.partition_point(|&at| at <= due)).copied().unwrap_or(last_end);
    all.iter().map(|&(due, _)| next_answer(due).since(due)).max().unwrap_or_default()
}

fn outage_has_a_victim(run: &Run) -> bool {
    let figure = run.figures.iter().find(|it| it.name == "longest_outage" && it.subject == Subject::Run);
    let Some(Quantity::Time(outage)) = figure.map(|figure| figure.quantity) else { return false };

    let longest_wait = longest_wait_for_an_answer(run);
    assert!(outage <= longest_wait, "an outage of {outage}, but nobody waited longer than {longest_wait}");
    true
}

#[test]
fn an_outage_has_a_victim() {
    for_all(|file| outage_has_a_victim(&shared(file)));
    for_all_from(background_system, |file| outage_has_a_victim(&run(file)));
}

#[test]
fn a_store_only_observes() {
    for_all_from(background_system, |file| {
        let mut observed = file.clone();
        observed["services"]["sent"] = json!({ "single": {} });
        let steps = observed["services"]["mailer"]["handler"]["steps"].as_array_mut().expect("a list");
        steps.push(json!({ "call": "sent" }));

        // The store's own latency may let a crash hit other messages, so a single loss proves nothing.
        let [without, with] = [file, &observed].map(run);
        let losses = with.figures.iter().find(|figure| figure.name == "lost_writes").map(|figure| figure.quantity);
        let has_losses = matches!(losses, Some(Quantity::Count(2..)));
        assert!(!has_losses || without.checks[0].verdict != Verdict::Holds, "{}", with.checks[0].observed);

        // Nor does a missing store cause a blame. If the only call is optional, the job itself is all that can be judged.
        let is_required = file["services"]["workers"]["handler"]["steps"][1]["optional"] == false;
        let is_blamed = is_required && without.checks[0].verdict.class().is_some();
        assert!(!is_blamed || with.checks[0].verdict != Verdict::Holds, "{}", without.checks[0].observed);
        has_losses
    });
}
