//! The measures that change how a service is run: its probes, its limits, its replicas and its zones.

use serde_json::{Value, json};

use partita_kernel::Span;
use partita_scenario::settings::WholeNumber;
use partita_scenario::settings::design::Replication;

use crate::remedies::change::Action;

use super::call_sites::Holder;
use super::draft::Draft;
use super::profile::{HIGHEST_UTILISATION, Profile, rounded_down, rounded_up};

const PROBE_PERIOD: Span = Span::from_secs(2);

pub(super) fn add_readiness(draft: &mut Draft, name: &str) {
    let has_peers = draft.service(name).is_some_and(|service| service.replication == Replication::Peers);
    if !has_peers || !draft.kind_takes(name, "health") || draft.calls_to(name, None).is_empty() {
        return;
    }

    let kind = draft.kind(name);
    if draft.has(&kind, "health/readiness") {
        draft.shorten(&kind, "health/readiness/period", PROBE_PERIOD);
    } else {
        draft.set(&kind, "health/readiness", json!({ "period": PROBE_PERIOD.to_string() }));
    }
}

pub(super) fn make_probes_shallow(draft: &mut Draft, name: &str) {
    let kind = draft.kind(name);
    for probe in ["health/readiness", "health/liveness"] {
        draft.replace_in_kind(name, &format!("{probe}/through_entry"), true, false);

        let path = format!("{probe}/steps");
        let steps = draft.get(&kind, &path).as_array().into_iter().flatten();
        let callees = steps.filter_map(|step| step["call"].as_str().map(str::to_owned)).collect();
        draft.remove_from(&kind, &path, Action::DropCalls(callees), |step| step.get("call").is_some());
    }
}

pub(super) fn make_liveness_patient(draft: &mut Draft, name: &str) {
    let kind = draft.kind(name);
    draft.lengthen(&kind, "health/liveness/timeout", Span::from_secs(5));
    draft.lengthen(&kind, "health/liveness/period", Span::from_secs(10));
    draft.raise(&kind, "health/liveness/failure_threshold", 6);
}

/// Lets the replicas in a rollout serve until their callers have learnt that they leave. Open requests keep their time to finish.
pub(super) fn drain_longer(draft: &mut Draft, name: &str) {
    let Some(notice) = draft.span(&draft.kind(name), "health/callers_learn_after") else { return };
    let delay = notice + Span::from_nanos(notice.as_nanos() / 2);

    let faults = draft.resolved["faults"].as_array().cloned().unwrap_or_default();
    for (place, fault) in faults.iter().enumerate() {
        let Some((family, _)) = fault.as_object().into_iter().flatten().find(|(_, it)| it["drain"].is_object())
        else {
            continue;
        };
        let owner = fault["id"].as_str().unwrap_or(family).to_owned();
        let rollout = Holder { pointer: format!("/faults/{place}/{family}"), owner, ..Holder::default() };

        if let (Some(old), Some(grace)) = (draft.span(&rollout, "drain/delay"), draft.span(&rollout, "drain/grace"))
            && old < notice
        {
            draft.lengthen(&rollout, "drain/delay", delay);
            draft.lengthen(&rollout, "drain/grace", grace + (delay - old));
        }
    }
}

/// Limits the waiting line, so that it drains within half of the time that callers wait.
pub(super) fn shed_load(draft: &mut Draft, name: &str, profile: &Profile) {
    let Some(usual) = profile.of_service(name) else { return };
    let timeout = draft.service(name).and_then(|service| service.timeout).unwrap_or(Span::MAX);
    let wait = rounded_down(Span::from_nanos(timeout.as_nanos() / 2).min(Span::from_secs(2)));

    let whole = draft.whole(name);
    let cores = draft.get(&whole, "host/cores").as_count().unwrap_or(1);
    let places = usual.places(profile.running(name));

    if draft.kind_takes(name, "max_wait") {
        let kind = draft.kind(name);
        if !draft.has(&kind, "max_concurrent") {
            draft.set(&kind, "max_concurrent", (2 * places).max(4 * cores));
        }
        let wait = wait.min(rounded_up(usual.p999).max(profile.part_of_objective(1)));
        if draft.span(&kind, "max_wait").is_none_or(|old| old > wait) {
            draft.set(&kind, "max_wait", wait.to_string());
        }
    } else if draft.has(&whole, "host/work") {
        let length = (wait.as_nanos() / usual.mean.as_nanos().max(1) * cores).max(2 * places).next_multiple_of(10);
        if draft.get(&whole, "host/queue").as_count().is_none_or(|old| old > length) {
            draft.set(&whole, "host/queue", length);
        }
    }
}

pub(super) fn shrink_batches(draft: &mut Draft, name: &str) {
    let kind = draft.kind(name);
    if let Some(batch) = draft.get(&kind, "from/batch").as_count()
        && draft.service(name).is_some_and(|service| service.declaration.group().is_some())
    {
        draft.set(&kind, "from/batch", (batch / 25).max(1));
    }
}

pub(super) fn take_more_messages(draft: &mut Draft, name: &str, factor: u64) {
    let kind = draft.kind(name);
    if draft.has(&kind, "from") {
        let at_once = factor * draft.get(&kind, "from/at_once").as_count().unwrap_or(1);
        draft.set(&kind, "from/at_once", at_once);
        draft.raise(&kind, "max_concurrent", at_once);
    }
}

pub(super) fn scale_earlier(draft: &mut Draft, name: &str) {
    let whole = draft.whole(name);
    if draft.share(&whole, "scale/target/busy") > Some(0.5) {
        draft.set(&whole, "scale/target/busy", "50%");
    }
}

/// Adds replicas until the service can lose one, and has at least this percentage of its usual number.
pub(super) fn add_replicas(draft: &mut Draft, name: &str, profile: &Profile, percent: u64) {
    let Some(service) = draft.service(name) else { return };
    let running = profile.running(name);
    let is_stateless = draft.kind_takes(name, "steps") || service.declaration.is_cache();
    if draft.kind_takes(name, "wait_for") || !is_stateless && running >= 3 {
        return;
    }

    let for_load = (running as f64 * profile.busy(name) / HIGHEST_UTILISATION).ceil() as u64 + 1;
    let wanted = if is_stateless { for_load.max(running + 1).max((running * percent).div_ceil(100)) } else { 3 };

    // Only a durable queue can have replicas.
    draft.replace_in_kind(name, "durable", false, true);
    draft.raise(&draft.kind(name), "replicas", wanted);
    draft.raise(&draft.whole(name), "scale/min", wanted);
    draft.raise(&draft.whole(name), "scale/initial", wanted);
    spread(draft, name);
}

/// Spreads the replicas over the zones that already have services, and also over the empty ones if only one has any.
pub(super) fn spread(draft: &mut Draft, name: &str) {
    let facts = &draft.facts;
    let Some(service) = draft.service(name) else { return };
    let replicas = draft.get(&draft.kind(name), "replicas").as_count().unwrap_or(1) as usize;

    let is_used = |zone: &&String| facts.services.iter().any(|it| !it.is_external && it.zones.contains(zone));
    let is_empty = |zone: &&String| {
        facts.clients.iter().all(|it| it.zone != **zone) && facts.services.iter().all(|it| !it.zones.contains(zone))
    };
    let mut available: Vec<_> = facts.zones.iter().filter(is_used).collect();
    if available.len() == 1 {
        available.extend(facts.zones.iter().filter(is_empty));
    }

    let mut zones = Vec::new();
    for zone in service.zones.iter().take(replicas).chain(available) {
        if !zones.contains(zone) && zones.len() < replicas {
            zones.push(zone.clone());
        }
    }

    let hosts = Holder { pointer: "/hosts".to_owned(), ..draft.whole(name) };
    let path = format!("placement/{name}");
    let placed = draft.get(&hosts, &path).as_array().cloned().unwrap_or_default();
    if zones.len() > 1 && zones.iter().any(|zone| !placed.iter().take(replicas).any(|it| it == zone)) {
        draft.set(&hosts, &path, Value::from(zones));
    }
}
