//! The result of a search for remedies, in words and as JSON.

use serde_json::{Value, json};

use crate::check::finding::{Finding, Text};
use crate::check::{Figure, Phase, counted};
use crate::explore::remedies::{
    Action, Change, Cost, ENOUGH_SEEDS, Edit, Miss, NearMiss, Remedies, Remedy, SearchEnd,
};

use super::figures::{self, label};
use super::findings::Printer;
use super::prose::in_prose;
use super::values::integer;

/// The number of figures in the price of a row. JSON has all of them.
const COSTS: usize = 4;

/// Describes one or two changes, such as `db: failover.fence false -> true`.
pub(super) fn changes_words(changes: &[Change]) -> String {
    let subject = |Change { owner, callee, context, .. }: &Change| match (callee, context) {
        (Some(callee), Some(context)) => format!("{owner}, call to {callee} in {context}"),
        (Some(callee), None) => format!("{owner}, call to {callee}"),
        (None, _) => owner.clone(),
    };
    let describe = |(place, change): (usize, &Change)| {
        let is_said = changes[..place].last().is_some_and(|last| subject(last) == subject(change));
        if is_said { action_words(change) } else { format!("{}: {}", subject(change), action_words(change)) }
    };
    changes.iter().enumerate().map(describe).collect::<Vec<_>>().join(", and ")
}

/// Prints a value, and a string without its quotes.
fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn action_words(Change { setting, action, .. }: &Change) -> String {
    // Omit the name of the list of guards, but name the probe or the compensation that contains it.
    let within = setting.rsplit_once('.').map_or_else(String::new, |(outer, _)| format!(" in {outer}"));
    match action {
        Action::Set { from: Some(from), to: Some(to) } => format!("{setting} {} -> {}", plain(from), plain(to)),
        Action::Set { from: None, to: Some(to) } if *to == json!({}) => format!("add {setting}"),
        Action::Set { from: None, to: Some(to) } => format!("set {setting} to {}", plain(to)),
        Action::Set { to: None, .. } => format!("remove {setting}"),
        Action::Restore(safeguard) => format!("restore the safeguard {safeguard}"),
        Action::Add(guards) => format!("add {}{within}", Text::list(guards.iter().map(guard_words), usize::MAX)),
        Action::Remove(guard) => format!("remove {guard}{within}"),
        Action::Swap { outer, inner } => format!("move {inner} outside {outer}{within}"),
    }
}

/// Names a guard with its settings: `retry`, `timeout 250ms` or `hedge (after p95)`.
fn guard_words(guard: &Value) -> String {
    match guard.as_object().and_then(|fields| fields.iter().next()) {
        Some((kind, Value::Object(settings))) => {
            let settings: Vec<_> = settings.iter().map(|(name, value)| format!("{name} {}", plain(value))).collect();
            format!("{kind} ({})", settings.join(", "))
        }
        Some((kind, value)) => format!("{kind} {}", plain(value)),
        None => plain(guard),
    }
}

fn cost_words(Cost { before, after, .. }: &Cost) -> String {
    let name = if before.name == "degraded" { "degraded_answers" } else { before.name };
    format!("{} {} -> {}", label(&Figure { name, ..before.clone() }), in_prose(before.quantity), in_prose(*after))
}

/// Describes the price of a remedy.
pub(super) fn price_words(remedy: &Remedy) -> String {
    let mut costs: Vec<_> = remedy.price.iter().take(COSTS).map(cost_words).collect();
    costs.extend(remedy.price.len().checked_sub(COSTS + 1).map(|more| counted(more + 1, "more figure")));
    let has_more_replicas = |cost: &Cost| cost.before.name == "replicas";
    if remedy.is_capacity() && !remedy.price.iter().any(has_more_replicas) {
        costs.insert(0, "more capacity".to_owned());
    }
    if costs.is_empty() { "none measured".to_owned() } else { costs.join("; ") }
}

/// Says under which seeds a remedy holds.
pub(super) fn evidence_words(found: &Remedies, remedy: &Remedy) -> String {
    let seeds = match remedy.only_seed {
        Some(seed) => format!("holds with seed {seed}, but the search ended before it had run the others"),
        None => format!("holds in {} of {}", remedy.holding, counted(found.seed_count(), "seed")),
    };
    let seeds = match Text::list(remedy.missed.iter().map(|id| format!("\"{id}\"")), usize::MAX) {
        faults if faults.is_empty() => seeds,
        faults => format!("{seeds}, if {faults} may have no effect (`may_miss`)"),
    };
    if remedy.relies_on_timing {
        format!("{seeds}, by timing alone: a longer run, fault or delay may defeat it")
    } else {
        seeds
    }
}

fn check_words(finding: &Finding) -> String {
    if finding.phase == Phase::Always { finding.name() } else { format!("{} ({})", finding.name(), finding.phase) }
}

/// Says which checks still fail after a change, and by how much.
pub(super) fn misses_words(near: &NearMiss) -> String {
    let describe = |Miss { before, after }: &Miss| {
        let (name, printer) = (check_words(after), Printer::short(after));
        let limit = after.limit.map(|limit| format!(", the limit is {}", limit.bound)).unwrap_or_default();
        let was = before.as_ref().and_then(|before| Printer::short(before).quantity());
        match (after.is_refuted(), was, printer.quantity()) {
            (false, ..) => format!("{name} is inconclusive"),
            (_, Some(was), Some(is)) => format!("{name} {was} -> {is}{limit}"),
            (_, _, Some(is)) if before.is_none() => format!("breaks {name}: {is}{limit}"),
            _ if before.is_none() => format!("breaks {name}"),
            _ => format!("{name} is still refuted"),
        }
    };
    format!("with seed {}: {}", near.seed, near.misses.iter().map(describe).collect::<Vec<_>>().join("; "))
}

/// Says how often the unchanged scenario fails, and how often it does with the needed faults muted.
pub(super) fn seeds_words(found: &Remedies) -> String {
    let (seeds, failing) = (counted(found.seed_count(), "seed"), found.failing);
    let Some(control) = &found.control else { return format!("It is refuted in {failing} of {seeds}.") };
    let faults = Text::list(control.faults.iter().map(|id| format!("\"{id}\"")), usize::MAX);
    let without = if control.failing == 0 { "none".to_owned() } else { control.failing.to_string() };
    let them = if control.faults.len() == 1 { "it" } else { "them" };
    let undecided = match control.inconclusive {
        0 => String::new(),
        count => format!(" ({count} inconclusive)"),
    };
    format!("It is refuted in {failing} of {seeds} with {faults}, and in {without} without {them}{undecided}.")
}

/// Returns the closing sentences: what was tried, what was left out, and why the search ended.
pub(super) fn closing_words(found: &Remedies) -> Vec<String> {
    let mut sentences = Vec::new();
    if found.failing < ENOUGH_SEEDS && found.remedies.iter().any(|remedy| remedy.only_seed.is_none()) {
        sentences.push(format!(
            "A remedy is confirmed only if at least {ENOUGH_SEEDS} seeds fail without it: any change can hide a rare failure by chance."
        ));
    }
    let verdict = if found.remedies.is_empty() { "No remedy was found. " } else { "" };
    let end = match found.end {
        Some(SearchEnd::Found) => "",
        Some(SearchEnd::Complete) => "; there are no more candidates",
        Some(SearchEnd::OutOfRuns) => "; then the budget of runs was spent",
        Some(SearchEnd::OutOfEvents) => "; then the budget of events was spent",
        None => "; then it was stopped",
    };
    let (tried, runs) = (counted(found.tried, "change"), counted(found.runs, "run"));
    sentences.push(format!("{verdict}The search tried {tried} in {runs}{end}."));
    if !found.pinned.is_empty() {
        let services = Text::list(found.pinned.iter().map(|name| format!("\"{name}\"")), usize::MAX);
        sentences.push(format!(
            "It did not add replicas to {services}: new ones would escape the faults or links that name single replicas."
        ));
    }
    sentences
}

fn edits_document(edits: &[Edit]) -> Vec<Value> {
    edits.iter().map(|Edit { pointer, value }| json!({ "pointer": pointer, "value": value })).collect()
}

/// Returns the result as JSON. Each row has its values, and the sentences that the text report has for it.
pub(crate) fn remedies_document(found: &Remedies) -> Value {
    let cost = |Cost { before, after, .. }: &Cost| {
        let mut cost = figures::heading(before);
        (cost["before"], cost["after"]) = (figures::value(before.quantity), figures::value(*after));
        cost
    };
    let remedy = |remedy: &Remedy| {
        json!({
            "change": changes_words(&remedy.changes),
            "edits": edits_document(&remedy.edits),
            "confirmed": remedy.is_confirmed,
            "seeds": if remedy.only_seed.is_some() { 1 } else { found.seed_count() },
            "holding": remedy.holding,
            "adds_capacity": remedy.is_capacity(),
            "relies_on_timing": remedy.relies_on_timing,
            "leaves_work_undone": remedy.price.iter().any(|cost| cost.is_undone_work),
            "price": remedy.price.iter().map(cost).collect::<Vec<_>>(),
            "evidence_words": evidence_words(found, remedy),
            "price_words": price_words(remedy),
        })
    };
    let miss = |Miss { before, after }: &Miss| {
        let observed = |finding: &Finding| Printer::full(finding).observed();
        json!({
            "name": after.name(), "phase": after.phase.name(), "verdict": after.verdict.name(),
            "observed": observed(after), "observed_before": before.as_ref().map(observed),
        })
    };
    let near_miss = |near: &NearMiss| {
        json!({
            "change": changes_words(&near.changes),
            "edits": edits_document(&near.edits),
            "seed": integer(near.seed),
            "checks": near.misses.iter().map(miss).collect::<Vec<_>>(),
            "evidence_words": misses_words(near),
        })
    };
    let control = found.control.as_ref().map(|control| {
        json!({
            "faults": control.faults, "edits": edits_document(&control.edits),
            "failing": control.failing, "inconclusive": control.inconclusive,
        })
    });
    json!({
        "seeds": { "first": integer(*found.seeds.start()), "count": found.seed_count(), "failing": found.failing },
        "muted": control,
        "remedies": found.remedies.iter().map(remedy).collect::<Vec<_>>(),
        "closest": found.closest.iter().map(near_miss).collect::<Vec<_>>(),
        "replicas_kept": found.pinned,
        "tried": found.tried,
        "runs": found.runs,
        "events": integer(found.events),
        "end": match found.end {
            Some(SearchEnd::Found) => "found",
            Some(SearchEnd::Complete) => "complete",
            Some(SearchEnd::OutOfRuns) => "runs",
            Some(SearchEnd::OutOfEvents) => "events",
            None => "stopped",
        },
        "seeds_words": seeds_words(found),
        "closing_words": closing_words(found).join(" "),
    })
}
