//! The proposals that come before any guess, whichever command has found the failure.

use std::cell::LazyCell;
use std::sync::Arc;

use serde_json::Value;

use partita_check::Class;
use partita_kernel::{Arrange, Span};
use partita_scenario::settings::Part;
use partita_scenario::{Document, Guarantee, Needs, Registry, Run, Scenario};

use crate::remedies::change::{Change, Relevance, edits};
use crate::remedies::measures::{Draft, Profile, at_place_of, usual_repairs};
use crate::remedies::path::causes_of;
use crate::remedies::patience::{has_default_timeout, keep_timeouts};
use crate::remedies::strain::with_length;
use crate::remedies::trial::{FailingFile, HEALTHY_REQUESTS, Original, healthy_file};
use crate::weaknesses::seconds;
use partita_explore::Pool;

use super::agenda::Agenda;
use super::proposals::{Candidate, REASONED};
use super::runs::Lead;
use super::variant::Design;

/// The number of candidates that are read for one store. Majorities of five copies are about the twentieth.
const MOST_CANDIDATES: usize = 60;

/// Returns the change that gains the demanded guarantees, and then the usual repairs for the causes, as `--repair` would make them.
pub(crate) fn leading_proposals(failing: &FailingFile<'_>, registry: &Registry, pool: &Pool<'_>) -> Vec<Vec<Change>> {
    let FailingFile { document, scenario, run, .. } = failing;
    let file = document.self_contained();
    let mut proposals = Vec::from_iter(guaranteed_changes(&file, registry, scenario, run));

    let draft = Draft::new(file, scenario);
    let profile = LazyCell::new(|| pool.try_here(|| healthy_profile(failing, registry)).unwrap_or_default());
    let services: Vec<_> = scenario.services().map(|(name, _)| name).collect();

    let mut causes = causes_of(run);
    causes.arrange_by_key(|cause| !cause.is_cause);
    for cause in &causes {
        for techniques in usual_repairs(cause, &draft) {
            let mut changed = draft.clone();
            let measures = techniques.iter().flat_map(|it| at_place_of(cause, it, &draft, &services));
            let mut changes: Vec<_> = measures.flat_map(|measure| measure.apply(&mut changed, &profile)).collect();

            // Two doublings of one setting are one change.
            changes.dedup_by(|next, kept| kept.continued_by(next).map(|merged| *kept = merged).is_some());

            // A bulkhead is only for the endpoint that takes the places of the others.
            changes.retain(|it| {
                !it.isolates || it.endpoint.is_none() || cause.endpoint.is_none() || it.endpoint == cause.endpoint
            });

            if has_default_timeout(&draft.file)
                && let Ok(changed) = Scenario::read(&Document::without_text(&changed.file), registry)
            {
                keep_timeouts(&mut changes, scenario, &changed);
            }

            let relevance = if cause.is_cause { Relevance::Cause } else { Relevance::Defence };
            changes.iter_mut().for_each(|change| change.relevance = relevance);
            if !changes.is_empty() && proposals.iter().all(|known| edits(known) != edits(&changes)) {
                proposals.push(changes);
            }
        }
    }
    proposals
}

fn healthy_profile(failing: &FailingFile<'_>, registry: &Registry) -> Option<Profile> {
    let FailingFile { document, scenario, run, .. } = failing;
    let operations = run.load_operations().len() as u64;
    let length = seconds(scenario.duration) * HEALTHY_REQUESTS as f64 / operations.max(HEALTHY_REQUESTS / 5) as f64;
    let file = with_length(healthy_file(scenario, operations, None), &scenario.design_facts(), (length, Span::ZERO));

    let healthy = Scenario::read(&Document::without_text(&file), registry).ok()?;
    let healthy = Original::new(Document::clone(document), registry, scenario).cancellable(healthy);
    Some(Profile::of(&healthy, &healthy.run_with(run.seed, Needs::REQUESTS).ok()?))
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
    let mut design = Design::new(&Document::without_text(file), registry, scenario);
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
