//! The scenario of each weakness is refuted, and holds with its fault muted. Neither an idle service nor the `duration` changes a
//! finding, and each experiment is a valid scenario. Neither a longer fault, slower timers nor a plain run refutes a pass.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

use partita::check::{Class, Verdict};
use partita_advice::weaknesses::{
    Answer, Doubt, ExperimentReport, Level, Mechanism, Mode, Obstacle, Question, Remark, Review, Scope, Stage,
    WeaknessSearch,
};
use partita_explore::Pool;
use partita_kernel::{Draw, Span, SplitMix64};
use partita_scenario::settings::design::{Concern, FlowSelector};
use partita_scenario::{Registry, duration, per_second};
use serde_json::{Value as Json, json};

use super::cases::{for_a_sample, for_pairs};
use super::{add_fault, duration_millis, generator, healthy, members};
use crate::support::reviews::{ids, review};
use crate::support::{document, read, run_file};

/// Adds the settings and faults that reviews use to a generated scenario. It has draws of its own, so the rest stays as it is.
pub fn add_to(file: &mut Json, case: u64) {
    let draws = &mut SplitMix64::new(case ^ 0x7265_7669);
    let mut faults = Vec::new();
    for (name, service) in members(&mut file["services"]) {
        if draws.below(12) == 0 {
            service["external"] = json!(true);
        }
        if service.get("scale").is_some() && draws.below(4) == 0 {
            service["scale"]["initial"] = service.pointer("/handler/replicas").cloned().unwrap_or(json!(1));
        }
        if service.pointer("/handler/from").is_some() && draws.below(6) == 0 {
            faults.push((
                "errors",
                json!({ "where": { "all": { "of": name } }, "of": "one_message", "at": "1300ms", "for": "600ms" }),
            ));
        }
    }

    for (_, client) in members(&mut file["clients"]) {
        if let Some(endpoint) = client.get("endpoints").and_then(|it| it.as_object()?.keys().next())
            && draws.below(6) == 0
        {
            faults.push(("latency", json!({ "endpoint": endpoint, "add": "150ms", "at": "1300ms", "for": "600ms" })));
        }
    }
    if file.get("faults").is_some() {
        faults.into_iter().for_each(|(family, settings)| add_fault(file, family, settings));
    }
}

/// The review of a larger system takes minutes.
const MOST_EVENTS: u64 = 5_000_000;
const MOST_EVENTS_PER_MILLISECOND: u64 = 2;

/// Returns generated systems with few events. Many refuse some requests without any fault, so the objective is modest.
fn small_systems(case: u64) -> impl Iterator<Item = Json> {
    (1_000 * case..).filter_map(|case| {
        let mut file = healthy(&generator::scenario(case));
        file["hypothesis"] = json!({ "always": [{ "availability": { "at_least": "50%" } }] });

        let limited = read(&file).with_event_limit(MOST_EVENTS_PER_MILLISECOND * duration_millis(&file));
        file["limits"] = json!({ "events": MOST_EVENTS / 5 });
        limited.measure(1).is_ok_and(|run| run.verdict == Verdict::Holds).then_some(file)
    })
}

/// Returns the first small system that gets experiments, and not too many.
pub(super) fn design(case: u64) -> Json {
    let forecast = |file: &Json| {
        WeaknessSearch::new(&document(file), &Registry::standard(), &read(file), 1, MOST_EVENTS).events_needed()
    };
    small_systems(case).find(|file| (1..MOST_EVENTS).contains(&forecast(file))).expect("endless cases")
}

fn assert_all_runs_valid(review: &Review) {
    let of_control =
        review.remarks.iter().filter_map(|it| if let Remark::NoControl(it) = it { Some(it) } else { None });
    let of_findings = review
        .findings
        .iter()
        .filter_map(|it| if let Some(Doubt::Obstacle(it)) = &it.doubt { Some(it) } else { None });
    for obstacle in review.experiments.iter().flat_map(|it| &it.obstacle).chain(of_control).chain(of_findings) {
        assert!(!matches!(obstacle, Obstacle::Invalid(_)), "{obstacle:?}");
    }
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn weaknesses_are_refuted_scenarios_that_no_idle_service_or_duration_changes() {
    let (cases, found) = (AtomicU64::new(0), AtomicU64::new(0));
    for_a_sample(16, design, |file| {
        let plain = review(file);
        assert_all_runs_valid(&plain);

        let mut changed = file.clone();
        changed["services"]["idle"] = json!({ "handler": { "replicas": 2, "steps": [{ "work": "1ms" }] } });
        changed["duration"] = json!(format!("{}ms", 4 * duration_millis(file)));
        let changed = review(&changed);
        for level in [Level::Weakness, Level::Unclear, Level::Note] {
            assert_eq!(
                BTreeSet::from_iter(ids(&plain, level)),
                BTreeSet::from_iter(ids(&changed, level)),
                "{level:?}"
            );
        }

        let with_faults = plain.findings.iter().filter(|it| it.is_open() && !it.triggers.is_empty()).count();
        cases.fetch_add(1, Ordering::Relaxed);
        found.fetch_add(with_faults as u64, Ordering::Relaxed);
        with_faults > 0
    });
    assert!(found.into_inner() >= cases.into_inner() / 2, "the generated systems have too few weaknesses");
}

const fn is_hang_crash_or_cut(mode: Mode) -> bool {
    matches!(
        mode,
        Mode::Hang | Mode::Stall | Mode::Down | Mode::Cut | Mode::ReplicaHang | Mode::ReplicaDown | Mode::ReplicaCut
    )
}

/// Returns the scenario of an experiment with a fault that is three times as long.
fn three_times_as_long(report: &ExperimentReport) -> Json {
    let mut file = report.scenario.clone();
    let length = report.experiment.length;
    file["duration"] = json!((read(&file).duration + length.times(2)).to_string());
    super::each_with(&mut file["faults"], "for", &mut |fault| fault["for"] = json!(length.times(3).to_string()));
    super::remove(&mut file, &["only_measures"]);
    file
}

/// Returns the checks on which the answers "yes" for data and isolation rest under an experiment.
fn passed_checks(review: &Review, report: &ExperimentReport) -> Vec<Json> {
    let facts = &review.facts;
    let mut checks = Vec::new();
    if review.answer(Question::Data) == Answer::Yes {
        checks
            .extend(facts.expectations.iter().filter(|it| it.concern == Concern::Data).map(|it| it.written.clone()));
        checks.extend(facts.implied_checks.iter().cloned());
    }

    let is_isolated =
        review.answer(Question::Isolation) == Answer::Yes && report.questions.contains(&Question::Isolation);
    for (index, flow) in facts.flows.iter().enumerate() {
        let is_bystander = report.experiment.service().is_some_and(|service| !flow.reaches.contains(&service));
        if !is_isolated || !is_bystander {
            continue;
        }

        let mut check = json!({ "of": Scope::of_flow(facts, index).client, "availability": { "at_least": "90%" } });
        match &flow.selector {
            FlowSelector::All => {}
            FlowSelector::Endpoint(name, _) => check["endpoint"] = json!(name),
            FlowSelector::Reads | FlowSelector::Writes => continue,
        }
        checks.push(check);
    }
    checks
}

fn a_longer_fault_refutes_no_pass(file: &Json, review: &Review) -> bool {
    let services = file["services"].to_string();
    if ["capacity", "ttl", "keep_for", "max_receives"].iter().any(|limit| services.contains(&format!("\"{limit}\":")))
    {
        return false;
    }

    let mut is_tested = false;
    for report in &review.experiments {
        let checks = passed_checks(review, report);
        if checks.is_empty()
            || !is_hang_crash_or_cut(report.experiment.mode)
            || report.experiment.stage == Stage::Brief
        {
            continue;
        }
        let mut longer = three_times_as_long(report);
        longer["hypothesis"] = json!({ "always": checks });
        is_tested = true;

        let is_refuted = |file: &Json| {
            matches!(run_file(file, review.seed).verdict, Verdict::Refuted(Class::Safety | Class::Availability))
        };
        let mut muted = longer.clone();
        muted["faults"][0]["muted"] = json!(true);
        assert!(!is_refuted(&longer) || is_refuted(&muted), "{longer}");
    }
    is_tested
}

/// Multiplies each duration by ten, and divides each rate by ten.
fn slow_down(value: &mut Json) {
    match value {
        Json::Object(fields) => fields.values_mut().for_each(slow_down),
        Json::Array(items) => items.iter_mut().for_each(slow_down),
        Json::String(text) => {
            if let Ok(span) = duration(text) {
                *text = span.times(10).to_string();
            } else if let Some(rate) = per_second(text) {
                *text = format!("{}/h", (360.0 * rate).round());
            }
        }
        _ => {}
    }
}

fn slower_timers_hide_no_weakness(file: &Json, plain: &Review) -> bool {
    let is_from_outage = |&index: &usize| is_hang_crash_or_cut(plain.experiments[index].experiment.mode);
    let weaknesses: Vec<_> =
        plain.findings.iter().filter(|it| it.is_open() && it.triggers.iter().any(is_from_outage)).collect();
    if weaknesses.is_empty() {
        return false;
    }

    let mut slower = read(file).resolved;
    slow_down(&mut slower);
    let slower = review(&slower);
    for weakness in weaknesses {
        assert_ne!(slower.answer(weakness.id.question), Answer::Yes, "{}", weakness.id);
    }
    true
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_pass_depends_neither_on_the_length_of_a_fault_nor_on_the_scale_of_time() {
    let law = |file: &Json| {
        let plain = review(file);
        a_longer_fault_refutes_no_pass(file, &plain) | slower_timers_hide_no_weakness(file, &plain)
    };
    for_pairs(law);
    for_a_sample(32, design, law);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_settled_design_that_a_run_refutes_fails_its_review() {
    let law = |file: &Json| {
        // The design's own p98 is demanded of 99.8% of its requests, which a judge of p95 would accept.
        let mut file = file.clone();
        let settled = read(&file).duration.max(Span::from_secs(20));
        file["warm_up"] = json!(settled.to_string());
        file["duration"] = json!((settled + Span::from_secs(30)).to_string());
        super::remove(&mut file, &["limits"]);

        // With constant latencies, the two quantiles would be equal.
        file["network"]["latency"] = json!({ "exponential": { "mean": "1ms" } });

        let run = run_file(&file, 1);
        let measured = run.history().operations.iter().filter(|it| it.intended.as_nanos() >= settled.as_nanos());
        let mut latencies: Vec<_> = measured.map(|it| it.completed.since(it.intended)).collect();
        latencies.sort_unstable();
        let Some(limit) = latencies.get(latencies.len() * 98 / 100).filter(|limit| !limit.is_zero()) else {
            return false;
        };
        file["hypothesis"] =
            json!({ "always": [{ "latency": { "quantile": "99.8%", "at_most": limit.to_string() } }] });
        if [1, 2].iter().any(|&seed| run_file(&file, seed).verdict.class().is_none()) {
            return false;
        }

        let search = WeaknessSearch::new(&document(&file), &Registry::standard(), &read(&file), 1, 1);
        let review = search.run(&Pool::new(1, [], || false), &[], |_| ());
        assert_eq!(review.findings.first().map(|it| it.id.mechanism), Some(Mechanism::NoFault));
        true
    };
    for_pairs(law);
    for_a_sample(16, |case| small_systems(case).next().expect("endless cases"), law);
}
