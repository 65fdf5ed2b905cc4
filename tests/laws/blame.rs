//! The report on the needed faults is true, and blames only the fault that does the harm.

use std::collections::{BTreeMap, BTreeSet};

use partita::check::{Phase, Verdict};
use partita::explore::needed_faults::{FaultSearch, NeededFaults, RepeatLimit, named_faults};
use partita::report::{Audience, needed_sentences, outcome_with_needed};
use partita::scenario::{Document, Registry, Run, RunOptions, Scenario};
use serde_json::{Value as Json, json};

use super::{for_all, run};

type Faults = BTreeSet<usize>;

fn read(file: &Json, registry: &Registry) -> Scenario {
    let document = Document::from_value("test", file).expect("not too deep");
    Scenario::read(&document, registry).unwrap_or_else(|problems| panic!("{problems}"))
}

fn search(run: &Run, registry: &Registry) -> Vec<NeededFaults> {
    let mut search = FaultSearch::new(run, RepeatLimit::default());
    while search.advance(registry, |scenario| scenario.measure(run.seed)) {}
    assert!(search.repeats() <= 12);
    search.results()
}

/// Repeats of a run that the test makes by itself.
struct Repeats<'a> {
    original: &'a Run,
    registry: &'a Registry,
    runs: BTreeMap<Faults, Run>,
}

impl<'a> Repeats<'a> {
    const fn new(original: &'a Run, registry: &'a Registry) -> Self {
        Self { original, registry, runs: BTreeMap::new() }
    }

    fn all(&self) -> Faults {
        (0..self.original.faults.len())
            .filter(|&place| self.original.resolved["faults"][place]["muted"] != true)
            .collect()
    }

    /// Returns the name of the verdict of a check while these faults are muted.
    fn without(&mut self, muted: Faults, check: usize) -> &'static str {
        let run = self.runs.entry(muted).or_insert_with_key(|muted| {
            let mut file = self.original.resolved.clone();
            muted.iter().for_each(|&place| file["faults"][place]["muted"] = json!(true));
            read(&file, self.registry).run(RunOptions { seed: self.original.seed, keep_trace: false }).expect("a run")
        });
        assert_eq!(run.checks[check].name, self.original.checks[check].name);
        run.checks[check].verdict.name()
    }

    fn with_only(&mut self, active: &Faults, check: usize) -> &'static str {
        self.without(&self.all() - active, check)
    }

    /// Reads a statement as a user would, and repeats the run for each of its clauses.
    fn confirm(&mut self, statement: &str, result: &NeededFaults) {
        let (check, mut blamed) = (result.check, Faults::new());
        let start = ["It ", "The search"].iter().filter_map(|start| statement.find(start)).min().expect("a subject");
        let sentences = statement[start..].split(". ");
        // A colon introduces the measured value.
        let sentences = sentences.filter_map(|it| it.split(": ").next());
        for clause in sentences.flat_map(|it| it.split("; ")).flat_map(|it| it.split(", and ")) {
            let place = |id: &str| self.original.faults.iter().position(|fault| fault.id == id).expect("a fault");
            let mut named: Faults = clause.split('"').skip(1).step_by(2).map(place).collect();
            let one_less = |fault: &usize| &blamed - &Faults::from([*fault]);
            if clause.contains("not needed") {
                let rest = if named.is_empty() { &self.all() - &blamed } else { named };
                assert_eq!(self.without(rest, check), "refuted", "{clause}");
            } else if clause.contains("with only") {
                if named.is_empty() {
                    named = result.smallest.faults.iter().copied().collect();
                }
                assert_eq!(self.with_only(&named, check), "refuted", "{clause}");
                blamed.extend(named);
            } else if clause.contains(" together") {
                assert!(named.iter().all(|&fault| self.without([fault].into(), check) == "holds"), "{clause}");
            } else if clause.contains("holds if any one of these is muted too") {
                assert!(blamed.iter().all(|it| self.with_only(&one_less(it), check) == "holds"), "{clause}");
            } else if clause.contains("a repeat with fewer was inconclusive") {
                assert!(blamed.iter().any(|it| self.with_only(&one_less(it), check) == "inconclusive"), "{clause}");
            } else if clause.contains("without") {
                let rest = if clause.contains("without them") { blamed.clone() } else { self.all() };
                let muted = if named.is_empty() { rest } else { named };
                let verdict = ["holds", "inconclusive"].into_iter().find(|word| clause.contains(word));
                assert_eq!(self.without(muted.clone(), check), verdict.unwrap_or("refuted"), "{clause}");
                blamed.extend(muted);
            } else {
                assert!(clause.starts_with("The search for the needed faults stopped"), "unknown clause: {clause}");
            }
        }
    }
}

#[test]
fn every_sentence_about_a_repeated_run_is_true() {
    let registry = Registry::standard();
    for_all(|file| {
        // A limit just above what the run achieves depends on some faults in most cases.
        let unjudged = run(file);
        let Some(availability) = unjudged.availability(Phase::Always) else { return false };
        let at_least = (availability as f64 / 1e7).floor().min(96.0) + 2.0;
        let mut file = file.clone();
        file["hypothesis"] = json!({
            "always": [{ "availability": { "at_least": format!("{at_least}%") } }, { "latency": { "quantile": 0.8, "at_most": "200ms" } }],
            "during": [{ "availability": { "at_least": "90%" } }],
        });
        let run = run(&file);
        let (needed, mut repeats) = (search(&run, &registry), Repeats::new(&run, &registry));
        for result in &needed {
            let [statement] = &needed_sentences(&run, std::slice::from_ref(result))[..] else { panic!("{result:?}") };
            println!("{statement}");
            repeats.confirm(statement, result);
        }
        !needed.is_empty()
    });
}

/// Adds harmless faults before those of a scenario with one expectation, and asserts that the report blames only the fault
/// `harmful`. Returns whether the premise held: that fault alone decides whether the expectation is refuted.
pub fn only_the_harmful_fault_is_blamed(file: &Json, harmful: &str, expectation: &str, registry: &Registry) -> bool {
    let mut file = file.clone();
    file["services"]["bystander"] = json!({ "handler": { "replicas": 2, "steps": [] } });
    let mut faults = vec![
        json!({ "id": "harmless-crash", "crash": { "where": ["bystander-0"], "at": "1s", "for": "2s" } }),
        json!({ "id": "harmless-restart", "restart": { "where": ["bystander-1"], "at": "2s" } }),
        json!({ "id": "harmless-delay", "latency": { "add": "1us", "at": "500ms", "for": "3s" }, "may_miss": true }),
        json!({ "id": "harmless-pause", "pause": { "where": ["bystander-1"], "at": "2200ms", "for": "1s" }, "may_miss": true }),
    ];
    faults.extend(file["faults"].as_array().into_iter().flatten().cloned());
    file["faults"] = faults.into();
    let scenario = read(&file, registry);
    let run = scenario.run(RunOptions { seed: scenario.seed, keep_trace: false }).expect("a run");
    let is_its = |name: &str| name.split(':').next() == Some(expectation);
    let refuted = run.checks.iter().position(|it| is_its(&it.name) && matches!(it.verdict, Verdict::Refuted(_)));
    let (Some(check), mut repeats) = (refuted, Repeats::new(&run, registry)) else { return false };
    let culprit = Faults::from([run.faults.iter().position(|fault| fault.id == harmful).expect("the harmful fault")]);
    if repeats.with_only(&culprit, check) != "refuted"
        || repeats.without(culprit.clone(), check) != "holds"
        || repeats.with_only(&Faults::new(), check) != "holds"
    {
        return false;
    }
    let audience = Audience { program: "partita", scenario: "a", width: 1_000, colour: false, options: &[] };
    let report = outcome_with_needed(&scenario, &run, &search(&run, registry), &audience);
    let quoted = format!("\"{harmful}\"");
    let says = |line: &str| {
        line.contains("holds without") && line.contains(&format!("{quoted}; ")) && line.ends_with("not needed.")
    };
    assert!(report.lines().any(says), "{report}\n{file}");
    let is_listed = |line: &&str| run.faults.iter().any(|it| line.contains(&format!(": {} \"{}\" ", it.kind, it.id)));
    assert!(report.lines().find(is_listed).is_some_and(|first| first.contains(&quoted)), "{report}\n{file}");
    let is_harmless = |&fault: &usize| run.faults[fault].id.starts_with("harmless");
    assert!(!named_faults(&run, &run.checks[check]).iter().any(is_harmless), "{report}\n{file}");
    true
}

#[test]
fn the_report_blames_the_harmful_fault_and_no_other() {
    let outage = json!({ "crash": { "where": ["db-0"], "at": "2s", "for": "1s" } });
    let wipe = json!({ "restart": { "where": ["db-0"], "disk_keeps": "wiped", "at": "3s" } });
    let freeze = json!({ "pause": { "where": ["db-0"], "at": "2s", "for": "1s" } });
    let rush = json!({ "surge": { "where": ["users"], "factor": 8, "at": "2s", "for": "1s" } });
    for (expectation, settings, fault) in [
        ("availability", json!({ "at_least": "95%" }), &outage),
        ("latency", json!({ "quantile": 0.9, "at_most": "100ms" }), &freeze),
        ("linearizable", json!({}), &wipe),
        ("stale_reads", json!({ "at_most": 0 }), &wipe),
        ("lost_writes", json!({ "at_most": 0 }), &wipe),
        ("waited", json!({ "at_most": "100ms" }), &rush),
    ] {
        let mut fault = fault.clone();
        fault["id"] = json!("harm");
        let file = json!({
            "version": 1, "title": "One harm", "duration": "4s", "faults": [fault],
            "services": { "db": { "single": {} }, "api": { "handler": { "steps": [{ "work": "5ms" }, { "call": "db" }] }, "host": { "cores": 1 } } },
            "clients": { "users": {
                "calls": "api", "arrivals": { "poisson": "50/s" }, "operations": { "read": 1, "write": 1 }, "timeout": "500ms",
                "keys": { "uniform": { "count": 20 } },
            } },
            "hypothesis": { "always": [{ expectation: settings }] },
        });
        assert!(only_the_harmful_fault_is_blamed(&file, "harm", expectation, &Registry::standard()), "{file}");
    }
}
