//! The result of a search for programs. Each row has its values, and the sentences that the text report has for it.

use serde_json::{Value, json};

use crate::findings::Printer;
use crate::price::add_price;
use crate::values::integer;
use partita_advice::remedies::{
    Edit, Harm, HuntResult, Judge, LongerRun, Miss, Redesign, Regression, Remedies, Row, SearchEnd, Validation,
};

use super::changes::changes_words;
use super::closing::{closing_words, pattern, seeds_words};
use super::evidence::{evidence_lines, row_price_words, short_hunt_words};
use super::harms::{harm_names, harm_words};

pub fn remedies_document(found: &Remedies) -> Value {
    let control = found.control.as_ref().map(|control| {
        json!({
            "faults": control.faults, "edits": edits_document(&control.edits), "design_edits": edits_document(&control.edits),
            "failing": control.failing, "inconclusive": control.inconclusive,
        })
    });

    json!({
        "seeds": { "first": integer(found.seeds.start), "count": found.seed_count(), "failing": found.failing },
        "muted": control,
        "remedies": Value::from_iter(found.remedies.iter().map(|row| row_document(found, row))),
        "closest": Value::from_iter(found.closest.iter().map(|row| row_document(found, row))),
        "replicas_kept": Value::from_iter(found.pinned.iter().map(|(service, _)| service.as_str())),
        "pattern": found.redesign.as_ref().and_then(pattern),
        "accept": id_to_accept(found),
        "tried": found.tried,
        "runs": found.spent.runs,
        "events": integer(found.spent.events),
        "end": end_name(found.end),
        "seeds_words": seeds_words(found, false),
        "closing_words": closing_words(found).join(" "),
    })
}

/// Returns the weakness if only another kind would repair it.
pub(crate) fn id_to_accept(found: &Remedies) -> Option<String> {
    let (Judge::Review(id), Some(Redesign::ReplicatedKind(_))) = (&found.judge, &found.redesign) else { return None };
    Some(id.to_string())
}

fn row_document(found: &Remedies, row: &Row) -> Value {
    let mut document = if row.is_insufficient { miss_document(row) } else { remedy_document(found, row) };
    document["change"] = changes_words(&row.changes).into();
    document["edits"] = edits_document(&row.edits).into();
    document["design_edits"] = edits_document(&found.design_edits(row)).into();
    document["relies_on_timing"] = row.relies_on_timing.into();
    document["evidence_words"] = evidence_lines(found, row).join("; ").into();
    document["hunt"] = row.hunt.as_ref().map(|hunt| hunt_document(&hunt.result)).into();

    if let Judge::Review(target) = &found.judge {
        let remaining =
            row.review.as_ref().and_then(|it| it.remaining.as_ref()).map_or(target, |finding| &finding.id);
        let opened = row
            .regressions
            .iter()
            .filter_map(|it| if let Regression::Weakness(id) = it { Some(id.to_string()) } else { None });
        document["review"] = json!({
            "experiments": row.review.as_ref().map_or(0, |it| it.review.experiments.len()),
            "remaining": row.is_insufficient.then(|| remaining.to_string()),
            "opened": Value::from_iter(opened),
        });
    }
    document
}

fn remedy_document(found: &Remedies, row: &Row) -> Value {
    let Validation { seeds: fresh, failing_seeds, longer } = &row.validation;
    let longer = longer.decided().map(|LongerRun { faults, seed, holds, .. }| {
        json!({ "factor": faults.factor, "edits": edits_document(&faults.edits), "seed": integer(*seed), "holds": holds })
    });
    let (seeds, holding) = match (&row.seeds, &row.hunt) {
        (Some(runs), _) => (if runs.only_seed.is_some() { 1 } else { found.seed_count() }, runs.holding),
        (None, Some(hunt)) => (hunt.result.count(), hunt.result.holding),
        (None, None) => (0, 0),
    };

    let harms = row.harms();
    let undone = [Harm::LeavesWorkUndone, Harm::DegradesAnswers, Harm::SacrificesClient];
    let loses_work =
        row.price.costs.iter().any(|it| ["lost_writes", "optional_calls_failed"].contains(&it.before.name));
    let mut document = json!({
        "confirmed": row.is_confirmed,
        "seeds": seeds,
        "holding": holding,
        "adds_capacity": row.adds_capacity(),
        "leaves_work_undone": loses_work || harms.iter().any(|harm| undone.contains(harm)),
        "harms": Value::from_iter(harms.iter().map(|&harm| harm_names(harm).0)),
        "fresh_seeds": { "count": fresh, "failing": Value::from_iter(failing_seeds.iter().copied().map(integer)) },
        "longer_faults": longer,
        "harm_words": harm_words(row),
        "hunt_words": short_hunt_words(row),
    });

    if let Some(replays) = &row.replays {
        let mut under_faults = json!({});
        add_price(&mut under_faults, &replays.price);
        document["price_under_faults"] = under_faults["price"].take();
        document["replayed"] = replays.scenarios.len().into();
        document["guaranteed"] = replays.is_supported.into();
    }
    add_price(&mut document, &row.price);
    document["price_words"] = row_price_words(row).into();
    document
}

fn miss_document(row: &Row) -> Value {
    let misses = row.miss.iter().flat_map(|near| &near.misses).map(|Miss { before, after }| {
        json!({
            "name": after.name(), "phase": after.phase.name(), "verdict": after.verdict.name(),
            "observed": Printer::full(after).observed(),
            "observed_before": before.as_ref().map(|finding| Printer::full(finding).observed()),
        })
    });
    let hunted = row.hunt.iter().flat_map(|hunt| &hunt.result.found).map(|(_, failure)| {
        json!({ "name": failure.name(), "phase": "always", "verdict": "refuted", "observed": failure.to_string(), "observed_before": null })
    });

    let checks: Vec<_> = misses.chain(hunted).collect();
    let is_undecided = row.review.is_none() && checks.iter().all(|check| check["verdict"] != "refuted");
    json!({ "seed": row.only_seed().map(integer), "checks": checks, "undecided": is_undecided })
}

fn hunt_document(hunt: &HuntResult) -> Value {
    let failure = hunt
        .found
        .as_ref()
        .map(|(seed, it)| json!({ "seed": integer(*seed), "check": it.name(), "class": it.class }));
    json!({ "first": integer(hunt.seeds.start), "count": hunt.count(), "failure": failure })
}

const fn end_name(end: Option<SearchEnd>) -> &'static str {
    match end {
        Some(SearchEnd::Found) => "found",
        Some(SearchEnd::Complete) => "complete",
        Some(SearchEnd::OutOfRuns) => "runs",
        Some(SearchEnd::OutOfEvents) => "events",
        None => "stopped",
    }
}

pub(crate) fn edits_document(edits: &[Edit]) -> Vec<Value> {
    edits.iter().map(|Edit { pointer, value }| json!({ "pointer": pointer, "value": value })).collect()
}
