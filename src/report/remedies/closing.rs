//! The sentences before and after the rows of a search.

use partita_advice::remedies::{ENOUGH_SEEDS, Judge, Redesign, Remedies, SearchEnd};
use partita_check::counted;
use partita_check::finding::Text;

use super::evidence::hunt_words;

const ONLY_SCRIPTS: &str = "The load is a script, so changes were tested only against its operations.";

/// Says how often the unchanged scenario fails, and how often it does with the needed faults muted. If `are_named`, an
/// earlier sentence has named those faults.
pub(crate) fn seeds_words(found: &Remedies, are_named: bool) -> String {
    match &found.judge {
        Judge::Hunt(hunt) if hunt.count() == 0 => return "The unchanged design was not run.".to_owned(),
        Judge::Hunt(hunt) => return format!("In the unchanged design, {}.", hunt_words(hunt)),
        Judge::Seeds | Judge::Review(_) => {}
    }

    let seeds = counted(found.seed_count(), "seed");
    let failing = found.failing;
    let Some(control) = &found.control else { return format!("The failure occurs in {failing} of {seeds}.") };
    let faults = Text::list(control.faults.iter().map(|id| format!("\"{id}\"")), usize::MAX);
    let without = if control.failing == 0 { "none".to_owned() } else { control.failing.to_string() };
    let them = if control.faults.len() == 1 { "it" } else { "them" };
    let mut remarks =
        control.other_class.map(|class| format!(", where it violates {class} instead")).unwrap_or_default();
    if control.inconclusive > 0 {
        remarks = format!("{remarks} ({} inconclusive)", control.inconclusive);
    }

    if are_named {
        return format!(
            "The failure occurs in {failing} of {seeds}, and in {without} without the needed faults{remarks}."
        );
    }
    format!("The failure occurs in {failing} of {seeds} with {faults}, and in {without} without {them}{remarks}.")
}

/// Returns the closing sentences: what was tried, what was left out, and why the search ended.
pub(crate) fn closing_words(found: &Remedies) -> Vec<String> {
    if found.failing == 0 && found.end == Some(SearchEnd::Complete) {
        return vec!["Without a failure of the design, there is nothing to test a change against.".to_owned()];
    }

    let mut sentences = Vec::new();
    if found.failing < ENOUGH_SEEDS
        && found.remedies.iter().flat_map(|row| &row.seeds).any(|runs| runs.only_seed.is_none())
    {
        sentences.push(format!(
            "A remedy is confirmed only if at least {ENOUGH_SEEDS} seeds fail without it: any change can hide a rare failure by chance."
        ));
    }
    let verdict = match found.remedies.first() {
        None => "No remedy was found. ",
        Some(_) if found.remedies.iter().all(|row| row.is_trade_off()) => "Only trade-offs were found. ",
        Some(_) => "",
    };
    sentences.push(format!("{verdict}{}", effort_words(found)));
    sentences.extend(found.has_only_scripts.then(|| ONLY_SCRIPTS.to_owned()));
    sentences.extend(found.redesign.as_ref().map(redesign_words));
    if !found.programs.is_empty() {
        let programs = Text::list(found.programs.iter().map(|name| format!("\"{name}\"")), usize::MAX);
        sentences.push(format!("Partita cannot edit the code or the `env` of {programs}. After you have changed either, run this file again."));
    }

    if found.end == Some(SearchEnd::OutOfEvents)
        && found.failing < ENOUGH_SEEDS
        && !matches!(found.judge, Judge::Hunt(_))
    {
        let each = found.spent.events / found.spent.runs;
        sentences
            .push(format!("That budget cannot confirm a remedy, which takes dozens of runs of about {each} events."));
    }
    if found.remedies.iter().any(|remedy| !remedy.is_trade_off()) {
        return sentences;
    }

    for (service, setting) in &found.fixed {
        sentences.push(format!("It does not change `{setting}` of \"{service}\", which the cause names."));
    }
    let pinned = found.pinned.iter().filter(|(_, could_help)| *could_help);
    let services = Text::list(pinned.map(|(name, _)| format!("\"{name}\"")), usize::MAX);
    if !services.is_empty() {
        sentences.push(format!(
            "It did not add replicas to {services}: new ones would escape the faults or links that name single replicas."
        ));
    }
    sentences
}

fn effort_words(found: &Remedies) -> String {
    let end = match found.end {
        // After a hunt, the search skips unlikely combinations.
        Some(SearchEnd::Complete) if matches!(found.judge, Judge::Hunt(_)) => "",
        Some(SearchEnd::Found) => "",
        Some(SearchEnd::Complete) => "; there are no more candidates",
        Some(SearchEnd::OutOfRuns) => "; then the budget of runs was spent",
        Some(SearchEnd::OutOfEvents) => "; then the budget of events was spent",
        None => "; then it was stopped",
    };
    format!("The search tried {} in {}{end}.", counted(found.tried, "change"), counted(found.spent.runs, "run"))
}

/// Returns the bundled scenario that shows a pattern.
pub(crate) const fn pattern(redesign: &Redesign) -> Option<&'static str> {
    match redesign {
        Redesign::Outbox => Some("outages/dual-write-outbox"),
        Redesign::FencedLock => Some("outages/unfenced-lock-tokens"),
        Redesign::Consensus => Some("cap/one-key-raft"),
        Redesign::ReplicatedKind(_)
        | Redesign::DeadLetterQueue(_)
        | Redesign::ThirdZone(_)
        | Redesign::Redrive
        | Redesign::ConditionalWrite
        | Redesign::IdempotentWrites
        | Redesign::DirectWrites(_)
        | Redesign::CallsByEndpoint(_) => None,
    }
}

pub(crate) fn redesign_words(redesign: &Redesign) -> String {
    let reason: &str = match redesign {
        Redesign::Outbox => {
            "No setting makes the writes to two services atomic. With an outbox, one store takes the write, and its \
             change feed passes it on."
        }
        Redesign::FencedLock => {
            "Reading a value and writing it back is not atomic. It needs a lock whose token the store checks."
        }
        Redesign::ConditionalWrite => {
            "A worker that has stalled can still write after a later message has been done, whatever order the queue keeps. \
             That needs a conditional write, which the store refuses if it has a newer version."
        }
        Redesign::Consensus => {
            "Overlapping quorums alone are not linearizable. That needs another kind of store, such as one that uses \
             consensus."
        }
        Redesign::Redrive => {
            "A long outage uses up any `max_receives`. Keep such messages in a dead-letter queue, and plan who sends them \
             again."
        }
        Redesign::IdempotentWrites => {
            "A write that is sent or delivered again has to be idempotent. That needs a receiver that checks idempotency \
             keys, such as a `primary_replica` with `deduplicate`."
        }

        Redesign::ReplicatedKind(store) => &format!(
            "\"{store}\" is a kind of store that runs on one machine. Choose a replicated kind, such as \
             `primary_replica` with `failover`, or `raft`."
        ),
        Redesign::DeadLetterQueue(consumer) => &format!(
            "Nothing limits the deliveries of a message to \"{consumer}\". A queue can set it aside with `max_receives` \
             and `dead_letters_to`, and the consumer of a topic can skip it. Either way, somebody has to handle it."
        ),
        Redesign::DirectWrites(queue) => &format!(
            "The stale reads come from \"{queue}\": it acknowledges a write before the store has it, and no kind of store \
             changes that. Send the writes that readers need at once to the store itself, or allow stale reads."
        ),
        Redesign::ThirdZone(store) => &format!(
            "\"{store}\" needs a majority of its replicas, and one of two zones always has at least half of them. It needs \
             a third zone."
        ),
        Redesign::CallsByEndpoint(service) => &format!(
            "All endpoints share the same calls to \"{service}\", so one slow endpoint holds up the others. Give the slow endpoint \
             its own call under `by_endpoint`, with a bulkhead."
        ),
    };

    match pattern(redesign) {
        Some(name) => format!("{reason} The bundled scenario {name} shows it."),
        None => reason.to_owned(),
    }
}
