//! The review and the repair of a design from the editor, as `partita weaknesses` makes them without and with `--repair`.

use std::cell::RefCell;

use serde_json::{Value, json};

use crate::course::edits::text::rewritten;
use crate::course::edits::{is_reviewed_design, repaired_forms, standalone_form};
use partita_advice::remedies::design::{DesignRepair, RepairProgress, RepairStage, with_changed_design};
use partita_advice::weaknesses::{DEFAULT_EVENTS, Progress, WeaknessSearch};
use partita_explore::Pool;
use partita_report::{labelled_repair_document, labelled_review_document};
use partita_scenario::{Problems, Registry};

use super::request::EditorText;
use super::runs;
use super::texts::one_problem;

/// Makes all experiments, and tells the page after each one.
pub(super) fn review(registry: &Registry, of: &EditorText, tell: &mut dyn FnMut(Value)) -> Result<Value, Problems> {
    let (document, scenario) = of.scenario(registry)?;
    let seed = of.seed.unwrap_or(scenario.seed);
    let search = WeaknessSearch::new(&document, registry, &scenario, seed, DEFAULT_EVENTS);

    let review = search.run(&Pool::new(1, [], || false), &[], |progress| tell(review_progress(progress, "")));
    Ok(labelled_review_document(&review, &of.name))
}

fn review_progress(Progress { done, total, is_confirming, .. }: Progress, which: &str) -> Value {
    let counted = if is_confirming { "findings checked" } else { "experiments made" };
    json!({ "done": done, "total": total, "says": format!("{which}{done} of {total} {counted}") })
}

/// Repairs all weaknesses. The reply has the `text` of the repaired design.
pub(super) fn repair(registry: &Registry, of: &EditorText, tell: &mut dyn FnMut(Value)) -> Result<Value, Problems> {
    let (document, scenario) = &of.scenario(registry)?;
    let seed = of.seed.unwrap_or(scenario.seed);
    let search = WeaknessSearch::new(document, registry, scenario, seed, DEFAULT_EVENTS);

    let tell = RefCell::new(tell);
    let watch = &|progress: RepairProgress<'_>| {
        progress.stage.into_iter().for_each(|it| tell.borrow_mut()(repair_progress(it)))
    };
    let pool = &Pool::new(1, [], || false);
    let result = DesignRepair { document, registry, scenario, seed, pool, watch, avoided: &[] }.of_all(
        &search,
        &[],
        DEFAULT_EVENTS,
    );

    for form in
        repaired_forms(&document.tree().to_value(), &result).into_iter().chain([standalone_form(document, &result)])
    {
        if let Ok((written, scenario)) = of.with_text(rewritten(document, &form)).scenario(registry)
            && is_reviewed_design(&scenario, &result)
        {
            let mut reply = labelled_repair_document(&result, &of.name);
            reply["text"] = json!(written.source().text);
            return Ok(reply);
        }
    }
    Err(one_problem(document, "the repairs cannot be written into this file".to_owned()))
}

fn repair_progress(stage: RepairStage<'_>) -> Value {
    match stage {
        RepairStage::Review { number, progress } => review_progress(progress, &format!("Review {number}: ")),
        RepairStage::Finding { id, done, total } => {
            json!({ "done": done, "total": total, "says": format!("Repairing {id}") })
        }
    }
}

/// Runs the same load, fault and seed before and after a change.
pub(super) fn replay(
    registry: &Registry,
    experiment: EditorText,
    design: &EditorText,
    changed: &EditorText,
) -> Result<Value, Problems> {
    let (_, before) = experiment.scenario(registry)?;
    let after = with_changed_design(&before.resolved, &design.scenario(registry)?.1, &changed.scenario(registry)?.1);
    let after = experiment.with_text(after.to_string());
    runs::run(registry, &[experiment, after], &[])
}
