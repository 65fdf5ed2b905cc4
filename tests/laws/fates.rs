//! Laws of the final state: the way in which a run ends neither invents a loss nor hides one, and a check equals its figure.

use partita::load::Outcome;
use partita::scenario::Run;
use partita_check::finding::Measure;
use partita_check::{Class, Quantity, Subject, Verdict};
use partita_kernel::{Draw, Span, SplitMix64, Time};
use serde_json::{Value as Json, json};

use super::generator::surroundings::{Layer, Surroundings};
use super::{expecting, for_all, for_all_from, harms, members, remove};
use crate::support::{self, check, figure};

const UNSAFE: Verdict = Verdict::Refuted(Class::Safety);

/// Varies the ending of some generated scenarios. Other laws need runs that reach their end, so the limit of events is high.
pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(case ^ 0x656e_6469_6e67);
    if draws.below(4) > 0 {
        return;
    }

    draw_ending(file, &mut draws);
    draw_elections(file, &mut draws);
    file["limits"] = json!({ "events": draws.log_uniform(20_000_000, 1_000_000_000) });

    for fault in file.get_mut("faults").and_then(Json::as_array_mut).into_iter().flatten() {
        if let Some(crash) = fault.get_mut("crash").filter(|_| draws.below(3) == 0) {
            remove(crash, &["for"]);
            crash["permanent"] = json!(true);
        }
    }
}

fn draw_ending(file: &mut Json, draws: &mut SplitMix64) {
    file["settle"] = json!(draws.pick(&["1ns", "10ms", "200ms", "1s", "8s"]));
    file["heal"] = json!(draws.pick(&["everything", "everything", "core", "nothing"]));
    if draws.below(5) == 0 {
        file["limits"] = json!({ "events": draws.log_uniform(500, 50_000) });
    }
}

fn draw_elections(file: &mut Json, draws: &mut SplitMix64) {
    for raft in members(&mut file["services"]).filter_map(|(_, service)| service.get_mut("raft")) {
        let shortest = draws.log_uniform(150, 1_200);
        raft["election_timeout"] = json!({ "min": format!("{shortest}ms"), "max": format!("{}ms", 2 * shortest) });
    }
}

fn run(file: &Json) -> Run {
    support::run_file(file, file["seed"].as_u64().expect("a seed"))
}

/// Returns a system that keeps every acknowledged write, under faults that damage no disk and often last to the end.
pub fn sound_system(case: u64) -> Json {
    let mut system = Surroundings::new(case);
    let kind = system.pick(&["single", "raft", "raft", "primary_replica", "quorum", "majority_register"]);
    let failover = system.percent(70);
    let store = system.store("db", &[kind]);
    if kind == "primary_replica" {
        store["wait_for"] = json!({ "replicas": 1 });
        store["apply"] = json!(["0s", "5ms", "50ms"][case as usize % 3]);
        if failover {
            store["failover"] = json!({ "after": "500ms", "fence": true });
        }
    }

    let mut expectations = add_writers(&mut system, kind);
    for _ in 0..system.between(0, 4) {
        let fault = tolerated_fault(&mut system);
        system.file["faults"].as_array_mut().expect("a list").push(fault);
    }
    if kind != "single" && system.percent(15) {
        let crash = json!({ "where": [format!("db-{}", system.between(0, 2))], "at": "3s", "permanent": true });
        system.file["faults"].as_array_mut().expect("a list").push(json!({ "crash": crash, "may_miss": true }));
    }

    let mut file = system.file;
    let mut draws = SplitMix64::new(!case);
    draw_ending(&mut file, &mut draws);
    draw_elections(&mut file, &mut draws);
    if file["heal"] != "nothing" && kind != "majority_register" {
        expectations.push(json!({ "of": "db", "convergence": {} }));
    }
    file["hypothesis"] = json!({ "always": expectations });
    file
}

/// Adds clients and their route to the store `db`, and returns what they may expect. An insertion can be delivered twice or out of order.
fn add_writers(system: &mut Surroundings, kind: &str) -> Vec<Json> {
    let mut expectations = vec![json!("lost_writes"), json!("resurrected"), json!({ "of": "db", "lost_writes": {} })];

    match system.between(0, 3) {
        route if route == 0 || ["quorum", "majority_register"].contains(&kind) => {
            let front = system.front("db", &[Layer::Handler, Layer::Cache]);
            system.open_client(&front, json!({ "read": 1, "write": 2 }));
        }
        1 => {
            let topic = json!({ "replicas": system.pick(&[1, 3]) });
            system.service("topic", "topic", topic);
            system.store("copy", &["single", "raft"]);
            for store in ["db", "copy"] {
                let from = json!({ "topic": "topic", "group": store });
                system.service(
                    &format!("to-{store}"),
                    "handler",
                    json!({ "from": from, "steps": [{ "call": store }] }),
                );
            }
            system.open_client("topic", json!({ "insert": 1 }));
            expectations.extend(["agree", "same_values"].map(|name| json!({ name: { "stores": ["db", "copy"] } })));
        }
        _ => {
            let front = system.front("db", &[Layer::Handler, Layer::Queue, Layer::Queue]);
            let write = system.pick(&["insert", "insert", "add"]);
            system.open_client(&front, json!({ "read": 1, write: 2 }));
            expectations.push(json!({ "of": "db", "resurrected": {} }));
        }
    }
    expectations
}

fn tolerated_fault(system: &mut Surroundings) -> Json {
    let services: Vec<_> = members(&mut system.file["services"]).map(|(name, _)| name.clone()).collect();
    let service = if system.percent(50) { "db".to_owned() } else { system.pick(&services) };
    let targets = if system.percent(40) { system.group(&service) } else { json!({ "one": { "of": service } }) };

    let (family, mut settings) = match system.between(0, 6) {
        0..=2 => ("crash", json!({ "where": targets, "silent": system.percent(50) })),
        3 => ("pause", json!({ "where": targets })),
        4 => ("disk_stall", json!({ "where": targets })),
        _ => ("partition", json!({ "groups": [targets, "rest"] })),
    };
    settings["at"] = json!(format!("{}ms", system.between(1_500, 3_999)));
    if system.percent(35) {
        settings["for"] = json!(format!("{}ms", system.between(10, 3_000)));
    }
    json!({ family: settings, "may_miss": true })
}

#[test]
fn a_sound_system_is_not_refuted_for_safety_however_its_run_ends() {
    for_all_from(sound_system, |file| {
        let run = run(file);
        for check in &run.checks {
            assert!(
                ![UNSAFE, Verdict::Refuted(Class::Crash)].contains(&check.verdict),
                "{}: {}",
                check.name,
                check.explanation
            );
        }
        run.checks[0].verdict == Verdict::Holds
    });
}

/// The general generator has unsound systems too. But one that has lost nothing after a long `settle` has lost nothing earlier.
#[test]
fn an_earlier_end_invents_no_loss() {
    for_all(|file| {
        let mut file = file.clone();
        remove(&mut file, &["heal", "final_reads"]);
        file["hypothesis"] = json!({ "always": ["lost_writes", "doubled"] });

        let mut early = file.clone();
        draw_ending(&mut early, &mut SplitMix64::new(file["seed"].as_u64().expect("a seed")));
        remove(&mut early, &["heal"]);

        let early = run(&early);
        if early.verdict == UNSAFE {
            file["settle"] = json!("300s");
            let late = run(&file);
            for refuted in early.checks.iter().filter(|check| check.verdict == UNSAFE) {
                assert_ne!(check(&late, &refuted.name).verdict, Verdict::Holds, "{}", refuted.explanation);
            }
        }
        true
    });
}

/// Returns a sound system in which a further client writes one object of its own, and all disks of the store are then destroyed.
fn destroyed_store(case: u64) -> Json {
    let mut file = sound_system(case);
    let write = json!({ "number": 0, "at": "2500ms", "write": { "key": 900, "value": 1 } });
    file["clients"]["marker"] = json!({ "calls": "db", "timeout": "500ms", "operations": { "script": [write] } });

    let mut crash = json!({ "where": { "all": { "of": "db" } }, "at": "3500ms", "disk_keeps": "wiped" });
    match case % 3 {
        0 => crash["permanent"] = json!(true),
        1 => crash["for"] = json!("400ms"),
        _ => {}
    }
    file["faults"].as_array_mut().expect("a list").push(json!({ "crash": crash }));
    file["hypothesis"] = json!({ "always": [{ "of": "db", "lost_writes": {} }] });
    file
}

#[test]
fn a_destroyed_write_never_holds_however_its_run_ends() {
    for_all_from(destroyed_store, |file| {
        let run = run(file);
        let history = run.history();
        let mut markers = history.operations.iter().filter(|it| history.clients[it.client as usize] == "marker");
        if !markers
            .any(|write| matches!(write.outcome, Outcome::Ok(_)) && write.completed < Time::ZERO + Span::from_secs(3))
        {
            return false;
        }

        let lost_writes = &run.checks[0];
        assert_ne!(lost_writes.verdict, Verdict::Holds);
        assert!(
            file.get("limits").is_some() || lost_writes.verdict != Verdict::Inconclusive,
            "{}",
            lost_writes.explanation
        );
        true
    });
}

/// Returns a system from the table of harms that loses writes: dead letters, skipped messages, an empty primary, and others.
fn harmed_system(case: u64) -> Json {
    let mut losses = harms::table();
    losses.retain(|harm| harm.expectation() == "lost_writes");
    losses[case as usize % losses.len()].plant(case).harmed
}

#[test]
fn a_planted_loss_never_holds_however_its_run_ends() {
    for_all_from(harmed_system, |file| {
        let mut other = file.clone();
        remove(&mut other, &["final_reads"]);
        draw_ending(&mut other, &mut SplitMix64::new(file["seed"].as_u64().expect("a seed")));

        let verdict = run(&other).checks[0].verdict;
        assert!(verdict != Verdict::Holds || run(file).checks[0].verdict != UNSAFE, "it holds as {other}");
        verdict == UNSAFE
    });
}

/// The expectations that have a figure, with its name.
const FIGURES: [(&str, &str); 4] = [
    ("lost_writes", "lost_writes"),
    ("stale_reads", "stale_reads"),
    ("conflicting_reads", "conflicting_reads"),
    ("versions_behind", "versions_behind_at_most"),
];

/// Sets each limit near the figure of a run without expectations. Returns whether any figure is above zero.
fn checks_equal_their_figures(file: &Json) -> bool {
    let plain = run(file);
    let mut draws = SplitMix64::new(plain.seed);
    let mut expected = Vec::new();
    let mut expectations = Vec::new();

    for (expectation, name) in FIGURES {
        for measured in plain.figures.iter().filter(|figure| figure.name == name) {
            let (Subject::Service(service), Quantity::Count(count)) = (&measured.subject, measured.quantity) else {
                continue;
            };
            let limit = (count + 1).saturating_sub(draws.below(4));
            expectations.push(json!({ "of": service, expectation: { "at_most": limit } }));
            expected.push((measured, count, limit));
        }
    }

    let file = expecting(file, json!(expectations));
    let judged = run(&file);

    for (check, &(measured, count, limit)) in judged.checks.iter().zip(&expected) {
        let context =
            format!("{}: {} against a figure of {count} and a limit of {limit}", check.name, check.observed);
        assert_eq!(figure(&judged, measured.name, &measured.subject), Some(measured.quantity), "{context}");
        assert_eq!(check.verdict == UNSAFE, count > limit, "{context}");

        let value = check.finding.measured.map(|number| number.value);
        assert!(value.is_none_or(|value| value == Measure::Count(count)), "{context}");
    }
    expected.iter().any(|&(_, count, _)| count > 0)
}

/// Returns endpoints with weak stores of their own, and a script that writes few values again and again.
fn endpoints_with_weak_stores(case: u64) -> Json {
    let mut system = Surroundings::new(case);
    system.file["network"]["latency"] = json!({ "lognormal": { "median": "2ms", "p99": "80ms" } });

    let stores = &["a", "b", "c"][..system.between(2, 3) as usize];
    let mut branches = json!({});
    for &name in stores {
        let (kind, settings) = system.pick(&[
            ("quorum", json!({ "r": 1, "w": 1 })),
            ("single", json!({ "sync": "never" })),
            ("primary_replica", json!({ "replicas": 3, "failover": { "after": "500ms" } })),
        ]);
        *system.store(name, &[kind]) = settings;
        branches[name] = json!([{ "call": name }]);

        let at = format!("{}ms", system.between(2_000, 3_900));
        let crash = json!({ "where": [format!("{name}-0")], "at": at, "for": "800ms", "disk_keeps": "nothing" });
        system.file["faults"].as_array_mut().expect("a list").push(json!({ "crash": crash }));
    }
    system.service("api", "handler", json!({ "steps": [{ "by_endpoint": branches }] }));

    let mut script = Vec::new();
    for number in 0..300 {
        let mut operation =
            json!({ "number": number, "at": format!("{}ms", 1_000 + 10 * number), "endpoint": system.pick(stores) });
        let key = system.between(0, 3);
        match system.percent(60) {
            true => operation["read"] = json!({ "key": key }),
            false => operation["write"] = json!({ "key": key, "value": system.between(1, 12) }),
        }
        script.push(operation);
    }
    system.file["clients"]["users"] = json!({ "calls": "api", "operations": { "script": script } });

    draw_ending(&mut system.file, &mut SplitMix64::new(!case));
    system.file
}

#[test]
fn a_check_equals_its_figure() {
    for_all(checks_equal_their_figures);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_check_equals_its_figure_over_endpoints_shards_and_repeated_values() {
    for_all_from(endpoints_with_weak_stores, checks_equal_their_figures);
}
