//! The proposals that come before any guess, whichever command has found the failure.

use std::sync::Arc;

use serde_json::Value;

use partita_check::Class;
use partita_scenario::settings::Part;
use partita_scenario::{Document, Guarantee, Registry, Run, Scenario};

use crate::remedies::change::{Change, Relevance};
use crate::remedies::measures::{Draft, Measure, Profile, Technique};
use crate::remedies::path::causes_of;

use super::agenda::Agenda;
use super::proposals::{Candidate, REASONED};
use super::runs::Lead;
use super::variant::Design;

/// The number of candidates that are read for one store. Majorities of five copies are about the twentieth.
const MOST_CANDIDATES: usize = 60;

/// Returns the usual repairs that change several settings at once, and that a search over single settings would therefore miss.
pub(crate) fn leading_proposals(
    document: &Document,
    registry: &Registry,
    scenario: &Scenario,
    run: &Run,
) -> Vec<Vec<Change>> {
    let file = document.self_contained();
    let mut measures = Vec::new();
    for cause in causes_of(run).into_iter().filter(|cause| cause.is_cause) {
        match (cause.name.as_str(), &cause.callee) {
            ("circuit_breaker", Some(callee)) if cause.endpoint.is_some() => {
                measures.push(Measure { caller: cause.owner, ..Measure::new(Technique::BreakerForEachStep, callee) });
            }
            ("delay", _) => {
                measures.extend(scenario.services().map(|(name, _)| Measure::new(Technique::LongerDrain, name)))
            }
            _ => {}
        }
    }

    let mut proposals = Vec::from_iter(guaranteed_changes(&file, registry, scenario, run));
    for measure in measures {
        let changes = measure.apply(&mut Draft::new(file.clone(), scenario), &Profile::default());
        if !changes.is_empty() && !proposals.contains(&changes) {
            proposals.push(changes);
        }
    }
    proposals
}

/// Returns the smallest change with which a store promises all that the checks demand, and has all its safeguards. It makes no run.
pub(crate) fn guaranteed_changes(
    file: &Value,
    registry: &Registry,
    scenario: &Scenario,
    run: &Run,
) -> Option<Vec<Change>> {
    if run.verdict.class() != Some(Class::Safety) {
        return None;
    }
    let lead = Arc::new(Lead::of(scenario, run));
    let mut design = Design::new(
        &Document::without_text(file),
        registry,
        scenario,
        scenario.edition().or(Some(Scenario::EDITION_OF_RECIPES)),
    );
    design.demanded = scenario.demanded_guarantees();
    design.demanded.retain(|guarantee| matches!(guarantee, Guarantee::Promise(_)));

    let facts = scenario.design_facts();
    let index = scenario.indexed();
    for (store, settings) in facts.services.iter().zip(index.parts(Part::Service)) {
        let (_, given) = design.guarantees.iter().find(|(of, _)| of.name == store.name)?;
        let lacking = design.demanded.iter().any(|demanded| !given.contains(demanded));
        let has_all_safeguards = settings.kind().is_none_or(|kind| kind.value["without"].get(0).is_none());
        if !store.is_store || !lead.path.has(&store.name) || !lacking && has_all_safeguards {
            continue;
        }

        design.only_owner = Some(store.name.clone());
        if let Some(changes) = most_assured(&design, Lead::of(scenario, run), &lead) {
            return Some(
                changes.into_iter().map(|change| Change { relevance: Relevance::Cause, ..change }).collect(),
            );
        }
    }
    None
}

/// Walks through the reasoned candidates in the order in which a repair after a hunt would try them.
fn most_assured(design: &Design, story: Lead, lead: &Arc<Lead>) -> Option<Vec<Change>> {
    let mut best =
        Candidate { variant: design.variant(Vec::new())?, doubt: REASONED, steps: 0, relies_on_timing: false };
    let mut agenda = Agenda::new(story);
    agenda.add_base(best.clone(), Arc::clone(lead));

    for _ in 0..MOST_CANDIDATES {
        let most_steps = if best.steps == 0 { usize::MAX } else { best.steps + 1 };
        let Some(next) = agenda.next(design, |doubt, steps| doubt == REASONED && steps <= most_steps) else { break };
        if next.relies_on_timing {
            continue;
        }

        if next.variant.assurance > best.variant.assurance {
            best = next.clone();
        }
        agenda.add_base(next, Arc::clone(lead));
    }
    (best.steps > 0).then_some(best.variant.changes)
}
