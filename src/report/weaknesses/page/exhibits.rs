//! The document from which the page's script draws curves and pictures. `page/web/review/main.js` has its types.
//!
//! The parts of the picture are numbered: first the services, then the clients.

use std::collections::BTreeSet;
use std::ops::Range;

use serde_json::{Value, json};

use crate::page::harm::harm_words;
use crate::weaknesses::text::finding_file;
use crate::weaknesses::words;
use partita_advice::weaknesses::{Curve, Experiment, ExperimentReport, Harm, Place, Review, Target, Weakness};
use partita_check::Class;
use partita_kernel::Span;
use partita_scenario::Scenario;
use partita_scenario::settings::design::{DesignFacts, ServiceFacts};

pub fn document(scenario: &Scenario, review: &Review) -> Value {
    let facts = &review.facts;
    let services = facts.services.iter().map(|service| {
        let kind = scenario.kind_of(&service.name).unwrap_or_default();
        json!({ "name": service.name, "kind": kind, "replicas": service.running * service.shards })
    });
    let clients = facts.clients.iter().map(|client| json!({ "name": client.name, "kind": null, "replicas": 1 }));

    let flows = facts.flows.iter().enumerate().map(|(index, flow)| {
        json!({ "name": words::flow(review, index), "client": facts.services.len() + flow.client, "reaches": flow.reaches })
    });

    json!({
        "parts": Value::from_iter(services.chain(clients)),
        "arrows": arrows(facts),
        "flows": Value::from_iter(flows),
        "findings": Value::from_iter(review.findings.iter().map(|it| of_finding(review, it))),
        "experiments": Value::from_iter(review.experiments.iter().map(|it| of_experiment(facts, it))),
    })
}

/// Returns the pairs of parts between which requests travel. A consumer calls its queue, but the arrow follows the messages.
fn arrows(facts: &DesignFacts) -> BTreeSet<(usize, usize)> {
    let mut arrows: BTreeSet<_> = (facts.services.len()..).zip(facts.clients.iter().map(|it| it.service)).collect();
    for (index, service) in facts.services.iter().enumerate() {
        let callers = service.callers.iter().filter(|caller| !service.consumers.contains(caller));
        arrows.extend(callers.map(|&caller| (caller, index)));
        arrows.extend(service.consumers.iter().map(|&consumer| (index, consumer)));
    }
    arrows
}

fn of_finding(review: &Review, finding: &Weakness) -> Value {
    let trigger = review.trigger_of(finding);
    let measured = match &finding.harm {
        Harm::Requests { goal, .. } => match goal.latency {
            Some(limit) => format!("Share of {} answered within {limit}", words::requests(&goal.scope)),
            None => format!("Share of {} answered", words::requests(&goal.scope)),
        },
        _ => ALL_REQUESTS.to_owned(),
    };

    json!({
        "curve": damage_curve(finding).unwrap_or_else(|| curve(&finding.curve, &measured)),
        "fault": trigger.map(words::fault),
        "faulty": trigger.map(|it| faulty_parts(&review.facts, it)).unwrap_or_default(),
        "harmed": finding.harmed,
        "file": finding_file(&finding.id),
        "scenario": format!("{:#}\n", finding.scenario),
    })
}

/// Returns the curve of a finding about data, on which the share of answers says nothing: the damaged items so far, as shares of their
/// `total`. It has no steps if the check counts no items.
fn damage_curve(weakness: &Weakness) -> Option<Value> {
    let Harm::Check { finding, .. } = &weakness.harm else { return None };
    if finding.verdict.class() != Some(Class::Safety) && finding.witness.late_writes == 0 {
        return None;
    }
    let Some(kind) = finding.witness.harmed.iter().map(|item| item.kind).min() else {
        return Some(curve(&Curve::default(), ""));
    };

    let mut times: Vec<_> =
        finding.witness.harmed.iter().filter(|it| it.kind == kind).map(|it| it.at.as_nanos()).collect();
    times.sort_unstable();
    let Curve { from, step, ref good, .. } = weakness.curve;
    let shares = (1..=good.len()).map(|steps| {
        let until = if steps == good.len() { u64::MAX } else { from.as_nanos() + steps as u64 * step.as_nanos() };
        Some(times.partition_point(|&at| at < until) as f64 / times.len() as f64)
    });

    let damage = Curve { good: shares.collect(), control: Vec::new(), judged: None, ..weakness.curve.clone() };
    let mut document = curve(&damage, &format!("The {} so far, by the time of their answers", harm_words(kind).1));
    document["total"] = times.len().into();
    Some(document)
}

const ALL_REQUESTS: &str = "Share of all requests answered in time";

fn of_experiment(facts: &DesignFacts, report: &ExperimentReport) -> Value {
    let experiment = &report.experiment;
    json!({
        "curve": curve(&report.curve, ALL_REQUESTS),
        "fault": words::fault(experiment),
        "faulty": faulty_parts(facts, experiment),
        "harmed": report.harmed,
        "file": format!("experiment-{}-{}.json", experiment.part, experiment.mode.name()),
        "scenario": format!("{:#}\n", report.scenario),
    })
}

fn faulty_parts(facts: &DesignFacts, experiment: &Experiment) -> Vec<usize> {
    let first_client = facts.services.len();
    match experiment.place {
        Place::Service(service) => vec![service],
        Place::Design => Vec::new(),
        Place::Client(client) => vec![first_client + client],
        Place::Zone => (0..first_client).filter(|&it| loses_machine(&facts.services[it], experiment)).collect(),
        Place::Load => {
            let clients = (first_client..).zip(&facts.clients);
            clients.filter(|(_, client)| hits(experiment, &client.name)).map(|(part, _)| part).collect()
        }
    }
}

/// Whether the fault of a zone hits a machine of a service.
fn loses_machine(service: &ServiceFacts, experiment: &Experiment) -> bool {
    let mut machines = service.zones.iter().enumerate();
    machines.any(|(number, zone)| *zone == experiment.part && hits(experiment, &format!("{}-{number}", service.name)))
}

fn hits(experiment: &Experiment, node: &str) -> bool {
    match &experiment.target {
        Target::Clients(hit) => hit.iter().any(|name| name == node),
        Target::Except(spared) => spared.iter().all(|name| name != node),
        _ => true,
    }
}

fn curve(curve: &Curve, measured: &str) -> Value {
    let seconds = |span: Span| span.as_nanos() as f64 / 1e9;
    let ends = |range: &Range<Span>| [seconds(range.start), seconds(range.end)];
    json!({
        "measured": measured,
        "from": seconds(curve.from),
        "step": seconds(curve.step),
        "good": curve.good,
        "control": curve.control,
        "fault": curve.fault.as_ref().map(ends),
        "judged": curve.judged.as_ref().map(ends),
    })
}
