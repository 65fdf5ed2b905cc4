//! The price of a change, in words and as JSON. `why`, `compare` and the playground share them.

use serde_json::{Value, json};

use partita_advice::remedies::{BrokenCheck, Cost, Price};
use partita_check::{Concern, Figure, FigureSpec, FigureUnit, Quantity, counted};
use partita_scenario::Guarantee;
use partita_store::Promise;

use super::figures::{self, label, words_of};
use super::prose::in_prose;

/// The largest number of figures in a sentence, besides those that show a harm. JSON has all of them.
const COSTS: usize = 4;

/// Names a guarantee as the object of "gives up".
pub(super) fn guarantee_words(guarantee: Guarantee) -> String {
    match guarantee {
        Guarantee::SyncedCopies(copies) => {
            return format!("{} of each acknowledged write", more_than(copies, "synced "));
        }
        Guarantee::Copies(copies) => return format!("{} of each acknowledged write", more_than(copies, "")),
        Guarantee::MaxDeliveries(limit) => {
            return format!("the limit of {limit} on the deliveries of a message that always fails");
        }
        Guarantee::Guard(kind) => return format!("the protection of its `{kind}`"),
        Guarantee::Attempts(attempts) => return format!("{attempts} attempts for a call that fails"),
        Guarantee::MaxAge(age) => return format!("the limit of {age} on the age of its answers"),
        Guarantee::ToleratedSilence(pause) => return format!("riding out pauses of up to {pause}"),
        Guarantee::Takeover(after) => return format!("noticing a dead process within {after}"),
        Guarantee::SpareReplicas(spare) => return format!("writes with {spare} of its replicas down"),
        Guarantee::Promise(Promise::Linearizable) => "linearizability",
        Guarantee::Promise(Promise::Durable) => "the durability of acknowledged writes",
        Guarantee::Promise(Promise::Fresh) => "fresh reads",
        Guarantee::Promise(Promise::Convergent) => "convergence",
        Guarantee::Promise(Promise::StrictSerializable) => "serializability",
        Guarantee::Promise(Promise::SnapshotIsolation) => "snapshot isolation",
        Guarantee::Promise(_) => "isolation from uncommitted writes",
        Guarantee::EarlyAcknowledgement => "the acknowledgement on receipt",
        Guarantee::MessageOrder => "the order of messages within a key",
        Guarantee::TotalOrder => "the order of messages across keys",
        Guarantee::Deduplication => "deduplication",
        Guarantee::UnblockedPartitions => "skipping a message that always fails, which then blocks its partition",
        Guarantee::Fencing => "fencing",
        Guarantee::Limit => "its limit on the work that it admits",
        Guarantee::NoDoubledWrites => "at-most-once writes",
        Guarantee::SingleValue => "a single value for each read, so that readers have to merge siblings",
        Guarantee::RetriedTimeouts => "retrying a call that has timed out",
        Guarantee::CallsAcrossZones => {
            "spreading its calls over the zones, so that a broken local replica gets more of them"
        }
        Guarantee::AnyClock => "its independence of clocks",
    }
    .to_owned()
}

/// Says that a service or a client loses a guarantee.
pub(super) fn loss_words(owner: &str, guarantee: Guarantee) -> String {
    match guarantee {
        Guarantee::SpareReplicas(1) => format!("{owner} can no longer accept writes while 1 replica is down"),
        Guarantee::SpareReplicas(spare) => {
            format!("{owner} can no longer accept writes while {spare} replicas are down")
        }
        _ => format!("{owner} gives up {}", guarantee_words(guarantee)),
    }
}

/// Names the first number of copies that is no longer guaranteed, by the number that remains.
fn more_than(copies: u32, adjective: &str) -> String {
    match copies - 1 {
        1 => format!("having more than one {adjective}copy"),
        kept => format!("having more than {kept} {adjective}copies"),
    }
}

pub(crate) fn cost_words(Cost { before, after, .. }: &Cost) -> String {
    let name = match before.name {
        "degraded" => "degraded_answers",
        "replicas" => "replicas_of_all_services",
        name => name,
    };
    let [from, to] = [before.quantity, *after].map(|quantity| match FigureSpec::unit_of(before.name) {
        Some(FigureUnit::Number) => words_of(before.name, quantity),
        _ => in_prose(quantity),
    });
    // A mean has no value as soon as one seed has none.
    let seeds = if *after == Quantity::Never { " in at least one seed" } else { "" };
    format!("{} {from} -> {to}{seeds}", label(&Figure { name, ..before.clone() }))
}

pub fn price_words(price: &Price) -> String {
    let guarantees = price.guarantees.iter().map(|(owner, it)| loss_words(owner, *it));
    let checks = price.checks.iter().map(|it| {
        let of = if it.service.is_empty() { "" } else { " of " };
        format!("{}{of}{} is refuted in {}", it.check, it.service, counted(it.seeds, "seed"))
    });
    let mut parts: Vec<_> = guarantees.chain(checks).collect();

    // Details mostly repeat the other figures, so they appear only if there is nothing else.
    let up_to = |concern: Concern| price.costs.partition_point(|cost| cost.concern <= concern);
    let main = up_to(Concern::Resources);
    let listed = if main == 0 && parts.is_empty() { price.costs.len() } else { main };
    let shown = listed.min(if main == 0 { COSTS / 2 } else { up_to(Concern::Answers) + COSTS });
    parts.extend(price.costs[..shown].iter().map(cost_words));
    parts.extend((shown < listed).then(|| counted(listed - shown, "more figure")));
    parts.extend(price.lacks_audit.then(|| "harm to data was not checked, for lack of memory".to_owned()));

    if parts.is_empty() { "none measured".to_owned() } else { parts.join("; ") }
}

/// Adds the fields of a price to an object.
pub fn add_price(object: &mut Value, price: &Price) {
    let costs = price.costs.iter().map(|Cost { before, after, .. }| {
        let mut cost = figures::heading(before);
        cost["before"] = figures::value(before.quantity);
        cost["after"] = figures::value(*after);
        cost
    });
    let guarantees =
        price.guarantees.iter().map(|(owner, it)| json!({ "of": owner, "guarantee_words": guarantee_words(*it) }));
    let checks = price
        .checks
        .iter()
        .map(|BrokenCheck { check, service, seeds }| json!({ "name": check, "service": service, "seeds": seeds }));

    object["price"] = costs.collect();
    object["gives_up"] = guarantees.collect();
    object["breaks"] = checks.collect();
    if price.lacks_audit {
        object["data_unchecked"] = true.into();
    }
    object["price_words"] = price_words(price).into();
}
