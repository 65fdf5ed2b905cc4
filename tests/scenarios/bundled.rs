//! The bundled scenarios: each shows what it claims, and each safeguard that they take away matters.

use std::collections::BTreeSet;

use partita::kernel::Span;
use partita::store::{MajorityRegisterSafeguard, RaftSafeguard, SingleSafeguard, TransactionalSafeguard};
use partita_check::{Class, Quantity, Subject, Verdict};
use partita_scenario::{Control, Document, Registry, Run, Scenario, scripted};

use super::deciding;
use crate::support::{self, bundled, bundled_document, bundled_names, by_tier, in_parallel, run};

#[test]
fn every_scenario_is_inside_the_binary() {
    let (mut stdout, mut stderr) = (Vec::new(), Vec::new());
    let arguments = ["partita", "list", "--all"].map(Into::into);
    assert_eq!(partita::cli::run_with(&Registry::standard(), arguments, &mut stdout, &mut stderr, false), 0);
    let stdout = String::from_utf8(stdout).expect("UTF-8");
    let mut listed: Vec<_> = stdout.lines().filter_map(|line| line.split_whitespace().next()).collect();
    listed.sort_unstable();
    assert_eq!(listed, bundled_names());
}

/// Turns one control after the other, in the file that the last one has left. Each stays there, and shows what was set.
fn turn_all(name: &str, end: fn(&Control) -> usize) {
    let read = |file: &Document| {
        let scenario =
            Scenario::read(file, &Registry::standard()).unwrap_or_else(|problems| panic!("{name}: {problems}"));
        scenario.controls
    };
    let mut file = bundled_document(name);
    let mut controls = read(&file);
    let written =
        file.tree().pointer("/controls").map_or(0, |all| all.to_value().as_object().map_or(0, |all| all.len()));
    assert_eq!(controls.len(), written, "{name}: each of them fits");
    for place in 0..controls.len() {
        let chosen = &controls[place].settings[end(&controls[place])];
        let changed = file.set_all(controls[place].changes(end(&controls[place]))).expect(name);
        file = Document::parse(name, changed.source().text.as_bytes()).expect("JSON");
        let after = read(&file);
        assert_eq!(after.len(), controls.len(), "{name}");
        assert_eq!(&after[place].settings[after[place].now], chosen, "{name}: {}", after[place].title);
        controls = after;
    }
}

/// Returns the titles of the controls whose far end leaves the run as it is.
fn idle_controls(name: &str, scenario: &Scenario) -> Vec<String> {
    let digest = run(scenario, scenario.seed).digest().value();
    let mut idle = Vec::new();

    for control in &scenario.controls {
        let changed = bundled(name, &control.changes(control.far_end()).collect::<Vec<_>>());
        if run(&changed, scenario.seed).digest().value() == digest {
            idle.push(format!("{name}: {}", control.title));
        }
    }
    idle
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn every_control_changes_the_run() {
    let mut all: Vec<_> = bundled_names().into_iter().map(|name| (bundled(&name, &[]), name)).collect();
    assert!(all.iter().map(|(scenario, _)| scenario.controls.len()).sum::<usize>() > 100, "there are controls");
    for (_, name) in &all {
        turn_all(name, |_| 0);
        turn_all(name, |control| control.settings.len() - 1);
    }

    all.retain(|(scenario, _)| !scenario.controls.is_empty());
    let all: Vec<_> = all.into_iter().step_by(by_tier(4, 4, 1)).collect();
    let idle = in_parallel(&all, |(scenario, name)| idle_controls(name, scenario)).concat();
    assert!(idle.is_empty(), "these controls change nothing: {idle:#?}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_majority_register_holds_whatever_the_seed() {
    let scenario = bundled("first/majority-register", &[]);
    for seed in 0..20 {
        let run = run(&scenario, seed);
        assert_eq!(run.verdict, Verdict::Holds, "seed {seed}: {}", deciding(&run));
    }
}

/// Each fallacy of distributed computing refutes the design that believes in it, and not the mended one, by no luck of a
/// seed; and both designs meet the same faults.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn every_fallacy_refutes_the_naive_design_and_not_its_twin() {
    let naive: Vec<_> = bundled_names().into_iter().filter(|name| name.starts_with("fallacies/")).collect();
    let naive: Vec<_> = naive.iter().filter(|name| !name.ends_with("-mended")).collect();
    assert_eq!(naive.len(), 8);
    for name in naive {
        let twins = [bundled(name, &[]), bundled(&format!("{name}-mended"), &[])];
        assert_eq!(twins[0].resolved["faults"], twins[1].resolved["faults"], "{name}");
        for seed in 0..2 {
            let [verdict, mended] = [&twins[0], &twins[1]].map(|scenario| run(scenario, seed).verdict);
            assert!(matches!(verdict, Verdict::Refuted(_)), "{name}, seed {seed}: {verdict:?}");
            assert_eq!(mended, Verdict::Holds, "{name}-mended, seed {seed}");
        }
    }
}

/// With the safeguards that are left out, a scenario is refuted; with them, it is not.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn every_safeguard_matters() {
    let mut shown = BTreeSet::new();
    let mut check = |name: &str, pointer: &str, without: &str, seed: u64, changes: &[(&str, &str)]| {
        shown.insert((pointer.rsplit('/').nth(1).expect("a kind").to_owned(), without.to_owned()));
        let verdict = |without: &str| {
            let changes: Vec<_> = changes.iter().copied().chain([(pointer, without)]).collect();
            run(&bundled(name, &changes), seed).verdict.name()
        };
        assert_eq!(verdict(&format!("[\"{without}\"]")), "refuted", "{name} without {without}");
        assert_ne!(verdict("[]"), "refuted", "{name} with {without}");
    };
    let single = "/services/store/single/without";
    let register = "/services/store/majority_register/without";
    check("first/unsynced", single, "sync_before_ack", 42, &[]);
    check("first/read-write-back", register, "read_write_back", 42, &[]);
    check("first/read-write-back", register, "quorum_query", 42, &[]);
    check(
        "first/majority-register",
        register,
        "sync_before_ack",
        42,
        &[
            ("/services/store/host", r#"{ "disk": { "sync": "200ms" } }"#),
            (
                "/faults",
                r#"[{ "id": "all", "crash": { "where": { "all": { "of": "store" } }, "at": "10s", "for": "1s", "silent": true, "disk_keeps": "nothing" } }]"#,
            ),
            ("/hypothesis", r#"{ "always": ["linearizable", { "lost_writes": { "at_most": 0 } }] }"#),
        ],
    );
    raft_safeguards(&mut check);
    transactional_safeguards(&mut check);
    let kind = |kind: &'static str| move |safeguard: &'static str| (kind.to_owned(), safeguard.to_owned());
    let all: BTreeSet<_> = SingleSafeguard::ALL
        .map(|safeguard| kind("single")(safeguard.name()))
        .into_iter()
        .chain(MajorityRegisterSafeguard::ALL.map(|safeguard| kind("majority_register")(safeguard.name())))
        .chain(RaftSafeguard::ALL.map(|safeguard| kind("raft")(safeguard.name())))
        .chain(TransactionalSafeguard::ALL.map(|safeguard| kind("transactional")(safeguard.name())))
        .collect();
    assert_eq!(shown, all, "the safeguards that are shown to matter, and all there are");
}

/// The figure of this name, of a client or of all.
fn figure(run: &Run, name: &str, subject: &Subject) -> Quantity {
    support::figure(run, name, subject).expect("measured")
}

/// A read takes a round trip to the nearest other region, 2 * 38 ms or 2 * 87 ms, and a write, one operation of five,
/// takes two.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn consistency_costs_latency_without_a_partition() {
    let run = run(&bundled("cap/latency-without-partition", &[]), 42);
    let check = |client: &str, figure_name: &str, expected: u64| {
        let latency = figure(&run, figure_name, &Subject::Client(client.to_owned()));
        let Quantity::Time(latency) = latency else { panic!("{client}: {latency:?}") };
        let (least, most) = (Span::from_millis(expected - 5), Span::from_millis(expected + 15));
        assert!(least < latency && latency < most, "{client}: {latency}");
    };
    for (client, round_trip) in [("ireland", 76), ("virginia", 76), ("singapore", 174)] {
        check(client, "latency_p50", round_trip);
        check(client, "latency_p90", 2 * round_trip);
    }
}

/// The same load, seed and partition: one store refuses at the smaller side and is never wrong, the other answers every client.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_partition_costs_availability_or_freshness() {
    let during = |client: &str| Subject::ClientDuringFaults(client.to_owned());
    let count = |run: &Run, name: &str| support::count(run, name, "store");
    let availability = |run: &Run, client: &str| match figure(run, "availability", &during(client)) {
        Quantity::Share(ppb) => ppb,
        other => panic!("{client}: {other:?}"),
    };
    let consistent = run(&bundled("cap/partition-raft", &[]), 42);
    assert_eq!(availability(&consistent, "left"), 0);
    assert!(availability(&consistent, "right") > 980_000_000);
    assert_eq!((count(&consistent, "stale_reads"), count(&consistent, "lost_writes")), (0, 0));
    let by_design = consistent.unavailable_by_design.iter().filter(|excused| **excused).count();
    assert!(by_design > 600, "{by_design}");
    let available = run(&bundled("cap/partition-quorum", &[]), 42);
    assert!(availability(&available, "left") > 990_000_000 && availability(&available, "right") > 990_000_000);
    assert!(count(&available, "stale_reads") > 300 && count(&available, "conflicting_reads") > 0);
    assert_eq!(count(&available, "lost_writes"), 0);
}

/// The hypothesis of the article holds for a patient client.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_patient_client_outlives_an_election() {
    let patient = [("/clients/shoppers/attempts", "100"), ("/clients/shoppers/backoff", "\"50ms\"")];
    let verdict = |changes: &[(&str, &str)]| run(&bundled("chaos/a-fifth-of-the-nodes", changes), 42).verdict;
    assert_eq!(verdict(&[]), Verdict::Refuted(Class::Availability));
    assert_eq!(verdict(&patient), Verdict::Holds);
}

/// A replica that was away stays behind until an operation reaches it; the final reads do.
#[test]
fn final_reads_reach_every_key_through_every_replica() {
    let text = r#"{
        "version": 1, "title": "One was away", "duration": "4s", "final_reads": true,
        "services": { "store": { "majority_register": { "replicas": 3 } } },
        "clients": { "shoppers": {
            "calls": "store", "arrivals": { "constant": "50/s" }, "operations": { "read": 1, "write": 2 },
            "keys": { "uniform": { "count": 20 } }
        } },
        "faults": [{ "id": "away", "partition": { "groups": [["store-2"], "rest"], "at": "1s" } }],
        "hypothesis": { "always": ["convergence", "linearizable"] }
    }"#;
    let read = |text: &str| Scenario::parse("away", text.as_bytes(), &Registry::standard()).expect("a scenario");
    let run_of = |text: &str| run(&read(text), 7);
    let converged = |run: &Run| figure(run, "converged_after", &Subject::Service("store".to_owned()));
    let without = run_of(&text.replace("\"final_reads\": true,", ""));
    assert_eq!((without.verdict, deciding(&without).as_str()), (Verdict::Refuted(Class::Safety), "convergence"));
    assert_eq!(converged(&without), Quantity::Never);

    let with = run_of(text);
    assert_eq!(with.verdict, Verdict::Holds, "{}", deciding(&with));
    let Quantity::Time(after) = converged(&with) else { panic!("{:?}", converged(&with)) };
    assert!(after >= Span::from_secs(1), "the reads begin when the run has settled: {after}");
    let history = with.history();
    assert_eq!(history.clients, ["shoppers", "final-reads:store"]);
    let (load, reads) = history.operations.split_at(without.history().operations.len());
    assert_eq!(load, without.history().operations);
    assert_eq!(with.metrics, without.metrics, "the load alone is measured");
    let keys: BTreeSet<_> = load.iter().map(|operation| operation.request.key()).collect();
    let of_key =
        |key| reads.iter().zip(&with.recording.contacts[load.len()..]).filter(move |(o, _)| o.request.key() == key);
    for &key in &keys {
        assert!(
            of_key(key).all(|(read, _)| read.client == 1 && read.request.is_read() && read.outcome.is_answered())
        );
        let asked: BTreeSet<_> = of_key(key).flat_map(|(_, contacts)| contacts).collect();
        assert_eq!((of_key(key).count(), asked.len()), (3, 3), "{key:?}");
    }
    assert_eq!((reads.len(), with.final_reads), (3 * keys.len(), 3 * keys.len()));
    let sessions: BTreeSet<_> = load.iter().map(|operation| operation.session).collect();
    assert!(reads.iter().all(|read| !sessions.contains(&read.session)), "sessions are unique in the whole history");

    let replay = scripted(&with).to_string();
    assert_eq!(run_of(&replay).digest().value(), with.digest().value());
}

/// Checks a scenario without a safeguard, and with it: name, pointer, safeguard, seed, changes.
type CheckSafeguard<'a> = &'a mut dyn FnMut(&str, &str, &str, u64, &[(&str, &str)]);

fn raft_safeguards(check: CheckSafeguard<'_>) {
    let without = "/services/store/raft/without";
    check("raft/forgotten-vote", without, "persist_vote", 2, &[]);
    check("raft/figure-8", without, "commit_only_own_term", 2, &[]);
    check("raft/duplicate-append", without, "session_deduplication", 42, &[]);
    check("raft/two-majorities", without, "single_server_change", 42, &[]);
    let lease = "clocks/lease-and-drift";
    let reads = |how| ("/services/store/raft/reads", how);
    check(lease, without, "lease_clock_bound", 42, &[reads(r#"{ "lease": { "clock_drift_bound": "65%" } }"#)]);
    let patient = ("/services/store/raft/check_quorum", "false");
    check(lease, without, "read_index_confirmation", 42, &[reads(r#""read_index""#), patient]);
    let power = r#"[{ "id": "power", "crash": { "where": { "all": { "of": "store" } }, "at": "5s", "for": "500ms", "silent": true, "disk_keeps": "nothing" } }]"#;
    check(lease, without, "persist_log", 42, &[reads(r#""log""#), ("/faults", power)]);
    let away = r#"[{ "id": "away", "partition": { "groups": [["store-0"], ["store-1", "store-2"]], "at": "4s", "for": "3s" } }]"#;
    let forward = ("/services/store/raft/pre_vote", "false");
    check(lease, without, "election_restriction", 42, &[reads(r#""log""#), patient, forward, ("/faults", away)]);
}

fn transactional_safeguards(check: CheckSafeguard<'_>) {
    let without = "/services/store/transactional/without";
    check("transactions/half-a-transaction", without, "durable_decision", 42, &[]);
    check("transactions/half-a-transaction", without, "durable_prepare", 42, &[]);
    check("transactions/snapshot", without, "wait_for_prepared", 42, &[]);
    check("transactions/snapshot", without, "first_committer_wins", 42, &[]);
    check("transactions/no-write-skew", without, "read_validation", 42, &[]);
}

/// Two services whose clients use the same keys share nothing: each is judged by its own history.
#[test]
fn services_are_judged_apart() {
    let text = r#"{
        "version": 1, "title": "Two registers", "duration": "10s",
        "services": {
            "one": { "majority_register": {} },
            "two": { "single": { "sync": "never" } }
        },
        "clients": {
            "first": { "calls": "one", "arrivals": { "poisson": "50/s" }, "operations": { "read": 1, "write": 1 } },
            "second": {
                "calls": "two", "arrivals": { "poisson": "50/s" }, "operations": { "read": 1, "write": 1 },
                "keys": { "uniform": { "count": 20 } }
            }
        },
        "faults": [{ "id": "power", "restart": { "where": ["two-0"], "at": "5s", "disk_keeps": "nothing" } }],
        "hypothesis": { "always": ["linearizable", { "stale_reads": { "at_most": 0 } }] }
    }"#;
    let scenario = Scenario::parse("two", text.as_bytes(), &Registry::standard()).expect("a scenario");
    let run = run(&scenario, 1);
    let verdict = |name: &str| run.checks.iter().find(|check| check.name == name).expect(name).verdict;
    assert_eq!(verdict("linearizable:one"), Verdict::Holds);
    assert_eq!(verdict("stale_reads:one"), Verdict::Holds);
    assert_eq!(verdict("linearizable:two"), Verdict::Refuted(Class::Safety));
    let refuted = run.checks.iter().find(|check| check.name == "linearizable:two").expect("judged");
    let clients = refuted.operations.iter().map(|&index| run.history().operations[index].client);
    assert!(clients.collect::<Vec<_>>().iter().all(|&client| client == 1), "the operations are the second client's");
}
