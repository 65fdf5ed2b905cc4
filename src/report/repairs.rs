//! The result of a search for the repair of a design, in words and as JSON. The JSON has the fields of a search for remedies.

use serde_json::{Value, json};

use crate::check::counted;
use crate::check::finding::Text;
use crate::explore::remedies::repair::{PartialRepair, Redesign, Repair, RepairPrice, Repairs};
use crate::explore::remedies::{Harm, Price, SearchEnd};

use super::price::{add_price, price_words};
use super::remedies::{
    ONLY_SCRIPTS, changes_words, edits_document, effort_words, end_name, harm_names, harm_words, hunt_document,
    hunt_words,
};
use super::values::integer;

/// Says whether the unchanged design still fails.
pub(super) fn unchanged_words(found: &Repairs) -> String {
    match found.unchanged.count() {
        0 => "The unchanged design was not run.".to_owned(),
        _ => format!("In the unchanged design, {}.", hunt_words(&found.unchanged)),
    }
}

/// Lists the harms of a trade-off. It is empty for a remedy.
pub(super) fn trade_off_words(RepairPrice { as_written, broken, harms, .. }: &RepairPrice) -> String {
    let checks = Text::list(broken.iter().map(|check| format!("`{check}`")), usize::MAX);
    let of_checks = (!broken.is_empty()).then(|| format!("breaks the design's own {checks}"));
    let of_harms = (!harms.is_empty()).then(|| harm_words(harms, as_written));
    Vec::from_iter(of_harms.into_iter().chain(of_checks)).join("; ")
}

pub(super) fn repair_evidence(row: &Repair) -> String {
    let caveat = match (row.is_confirmed, row.is_supported) {
        (false, _) if row.hunt.is_inconclusive => "",
        (false, _) => "; the search ended before it had finished its tests",
        (true, false) => "; no guarantee backs the change, so only these runs support it",
        (true, true) => "",
    };
    format!(
        "survives the replay of {}; {}{caveat}",
        counted(row.replays.len(), "whole failure"),
        hunt_words(&row.hunt)
    )
}

pub(super) fn repair_price_words(Repair { price, is_confirmed, .. }: &Repair) -> String {
    let further = match price.under_faults.costs.is_empty() {
        _ if !is_confirmed => "figures were not measured".to_owned(),
        true => return price_words(&price.as_written),
        false => format!("under the hunt's faults, {}", price_words(&price.under_faults)),
    };
    if price.as_written == Price::default() {
        further
    } else {
        format!("{}; {further}", price_words(&price.as_written))
    }
}

pub(super) fn partial_evidence(row: &PartialRepair) -> String {
    let hunt = hunt_words(&row.hunt);
    match (row.relies_on_timing, row.gains) {
        (true, _) => format!("avoids this failure by timing, which at best makes it rarer; {hunt}"),
        (false, true) => format!("repairs this failure, but {hunt}"),
        (false, false) => format!("avoids this failure, but {hunt}"),
    }
}

/// Returns the bundled scenario that shows a pattern, and the reason for it.
pub(super) const fn pattern(redesign: Redesign) -> (&'static str, &'static str) {
    match redesign {
        Redesign::Outbox => (
            "outages/dual-write-outbox",
            "No setting makes the writes to two services atomic. With an outbox, one store takes the write, and its change feed passes it on.",
        ),
        Redesign::FencedLock => (
            "outages/unfenced-lock-tokens",
            "Reading a value and writing it back is not atomic. It needs a lock whose token the store checks.",
        ),
        Redesign::Consensus => (
            "cap/one-key-raft",
            "Overlapping quorums alone are not linearizable. That needs another kind of store, such as one that uses consensus.",
        ),
    }
}

/// Returns the closing sentences: what was tried, why the search ended, and what else would help.
pub(super) fn repair_closing(found: &Repairs) -> String {
    let verdict = match found.rows.first() {
        None if found.failure().is_none() && found.end == Some(SearchEnd::Complete) => {
            return "Without a failure of the design, there is nothing to test a change against.".to_owned();
        }
        None => "No remedy was found. ",
        Some(best) if best.price.is_trade_off() => "Only trade-offs were found. ",
        Some(_) => "",
    };

    // The search skips unlikely combinations, so it never claims that no candidate is left.
    let end = found.end.map(|end| if end == SearchEnd::Complete { SearchEnd::Found } else { end });
    let mut sentences = vec![format!("{verdict}{}", effort_words(found.tried, found.spent.runs, end))];
    sentences.extend(found.has_only_scripts.then(|| ONLY_SCRIPTS.to_owned()));
    sentences.extend(
        found.redesign.map(pattern).map(|(name, reason)| format!("{reason} The bundled scenario {name} shows it.")),
    );
    sentences.join(" ")
}

fn repair_document(row: &Repair) -> Value {
    let RepairPrice { as_written, under_faults, broken, harms } = &row.price;
    let harm_names = harms.iter().map(|&harm| harm_names(harm).0).chain(broken.first().map(|_| "breaks_expectation"));
    let mut document = json!({
        "change": changes_words(&row.changes),
        "edits": edits_document(&row.edits),
        "confirmed": row.is_confirmed,
        "seeds": row.hunt.count(),
        "holding": row.hunt.holding,
        "adds_capacity": row.changes.iter().any(|change| change.is_capacity),
        "relies_on_timing": false,
        "leaves_work_undone": harms.iter().any(|harm| matches!(harm, Harm::LeavesWorkUndone | Harm::DegradesAnswers)),
        "harms": harm_names.collect::<Vec<_>>(),
        "fresh_seeds": { "count": 0, "failing": [] },
        "longer_faults": null,
        "hunt": hunt_document(&row.hunt),
        "hunt_words": null,
        "replayed": row.replays.len(),
        "guaranteed": row.is_supported,
        "evidence_words": repair_evidence(row),
        "harm_words": trade_off_words(&row.price),
    });

    let mut of_faults = json!({});
    add_price(&mut of_faults, under_faults);
    add_price(&mut document, as_written);
    document["price_under_faults"] = of_faults["price"].take();
    document["price_words"] = repair_price_words(row).into();
    document
}

fn partial_document(row: &PartialRepair) -> Value {
    let found = row.hunt.found.as_ref();
    let check = found.map(|(_, failure)| {
        json!({ "name": failure.name(), "phase": "always", "verdict": "refuted", "observed": failure.to_string(), "observed_before": null })
    });
    json!({
        "change": changes_words(&row.changes),
        "edits": edits_document(&row.edits),
        "seed": integer(found.map_or(row.hunt.seeds.start, |(seed, _)| *seed)),
        "checks": Vec::from_iter(check),
        "undecided": found.is_none(),
        "relies_on_timing": row.relies_on_timing,
        "hunt": hunt_document(&row.hunt),
        "evidence_words": partial_evidence(row),
    })
}

/// Returns the result as JSON. Its edits are those of the design.
pub(crate) fn repairs_document(found: &Repairs) -> Value {
    let failing = u64::from(found.failure().is_some());
    json!({
        "seeds": { "first": integer(found.unchanged.seeds.start), "count": found.unchanged.count(), "failing": failing },
        "muted": null,
        "remedies": found.rows.iter().map(repair_document).collect::<Vec<_>>(),
        "closest": found.partial.iter().map(partial_document).collect::<Vec<_>>(),
        "replicas_kept": [],
        "pattern": found.redesign.map(|redesign| pattern(redesign).0),
        "tried": found.tried,
        "runs": found.spent.runs,
        "events": integer(found.spent.events),
        "end": end_name(found.end),
        "seeds_words": unchanged_words(found),
        "closing_words": repair_closing(found),
    })
}
