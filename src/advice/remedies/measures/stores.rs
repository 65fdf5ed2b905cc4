//! The measures that change how stores, queues and their consumers keep data.

use serde_json::{Value, json};

use partita_kernel::Span;
use partita_scenario::settings::WholeNumber;

use crate::weaknesses::seconds;

use super::call_sites::Holder;
use super::draft::Draft;
use super::profile::Profile;
use super::services::spread;

/// The outage of a consumer that a queue and its redeliveries should cover.
const COVERED_OUTAGE: Span = Span::from_secs(600);

pub(super) fn wait_for_standby(draft: &mut Draft, name: &str) {
    let kind = draft.kind(name);
    if !draft.has(&kind, "failover") {
        return;
    }

    if draft.has(&kind, "wait_for") {
        draft.set(&kind, "wait_for/else_after", Value::Null);
    } else {
        draft.set(&kind, "wait_for", json!({ "replicas": 1 }));
    }
    add_spare_standby(draft, name);
}

/// Gives a primary one standby more than it waits for.
pub(super) fn add_spare_standby(draft: &mut Draft, name: &str) {
    let kind = draft.kind(name);
    let wanted = draft.get(&kind, "wait_for/replicas").as_count().unwrap_or(1) + 2;
    if !draft.kind_takes(name, "wait_for") || draft.get(&kind, "replicas").as_count() >= Some(wanted) {
        return;
    }
    draft.set(&kind, "replicas", wanted);

    // A lone witness would make the number of voters even.
    if wanted % 2 == 1 && draft.get(&kind, "failover/voters") != "witnesses" {
        draft.replace_in_kind(name, "failover/witnesses", 1, Value::Null);
    }
    spread(draft, name);
}

pub(super) fn add_failover(draft: &mut Draft, name: &str) {
    let kind = draft.kind(name);
    if draft.kind_takes(name, "failover") && !draft.has(&kind, "failover") {
        draft.set(&kind, "failover", json!({ "after": "3s", "fence": true }));
        wait_for_standby(draft, name);
    }
}

pub(super) fn detect_faster(draft: &mut Draft, name: &str) {
    let kind = draft.kind(name);
    draft.shorten(&kind, "failover/after", Span::from_secs(2));
    if draft.service(name).is_some_and(|service| service.declaration.group().is_some()) {
        draft.shorten(&kind, "from/session_timeout", Span::from_secs(6));
    }
}

pub(super) fn make_durable(draft: &mut Draft, name: &str) {
    let kind = draft.kind(name);
    draft.replace_in_kind(name, "durable", false, true);
    if draft.has(&kind, "sync") {
        draft.set(&kind, "sync", "always");
    }
    if draft.has(&kind, "writes/behind") {
        draft.set(&kind, "writes", "through");
    }
}

/// Lets the queue of a worker move a message aside after a few deliveries, into a new queue that nobody reads.
pub(super) fn add_dead_letter_queue(draft: &mut Draft, worker: &str, receives: u64) {
    let source = draft.service(worker).and_then(|it| it.declaration.takes_from()).map(str::to_owned);
    let Some(queue) = source.filter(|queue| draft.kind_takes(queue, "dead_letters_to")) else { return };

    let name = format!("{queue}-dead-letters");
    let services = Holder { pointer: "/services".to_owned(), ..draft.whole(&queue) };
    if !draft.has(&services, &name) {
        draft.set(&draft.kind(&queue), "max_receives", receives);
        draft.set(&draft.kind(&queue), "dead_letters_to", name.as_str());
        draft.set(&services, &name, json!({ "queue": {} }));
    }
}

pub(super) fn retain_longer(draft: &mut Draft, name: &str) {
    let kind = draft.kind(name);
    if let Some(each) = draft.span(&kind, "visibility_timeout") {
        draft.raise(&kind, "max_receives", COVERED_OUTAGE.as_nanos().div_ceil(each.as_nanos().max(1)));
    }
    draft.lengthen(&kind, "keep_for", Span::from_secs(24 * 60 * 60));
}

pub(super) fn redeliver_sooner(draft: &mut Draft, name: &str) {
    draft.shorten(&draft.kind(name), "visibility_timeout", Span::from_secs(30));
}

pub(super) fn enlarge_queue(draft: &mut Draft, name: &str, profile: &Profile) {
    if draft.service(name).is_some_and(|service| service.declaration.is_queue()) {
        let rate: f64 =
            draft.calls_to(name, None).iter().filter_map(|site| profile.of_site(site)).map(|it| it.per_second).sum();
        draft.raise(&draft.kind(name), "capacity", ((rate * seconds(COVERED_OUTAGE)) as u64).next_multiple_of(1_000));
    }
}

pub(super) fn deduplicate(draft: &mut Draft, name: &str) {
    let kind = draft.kind(name);
    draft.replace_in_kind(name, "deduplicate", false, true);
    if draft.span(&kind, "deduplicate_for") < Some(Span::from_secs(120)) {
        draft.lengthen(&kind, "deduplicate_for", Span::from_secs(300));
    }
}
