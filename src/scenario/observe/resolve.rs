//! The resolved scenario: the inputs of a run in the format of the file, with no randomness left except what the seed decides.

use serde_json::{Value, json};

use partita_fault::{Effect, Fault, Keep, LinkEffect, Start};
use partita_host::{MessageDeed, MessageFault, NodeId};

use crate::format::faults::{entry_of_tour, explicit};
use crate::model::faults::is_of;
use crate::model::scenario::state_deadline;
use crate::observe::finished::FinishedRun;
use crate::run::draws::Draws;

/// Returns the scenario file with the defaults, the seed, and the ids and targets of the faults filled in. Generated faults
/// replace their nemesis. A nemesis that generated no faults is kept, so that a replay is inconclusive too.
pub(crate) fn resolved(run: &FinishedRun<'_>, names: &[String]) -> Value {
    let FinishedRun { scenario, seed, .. } = *run;
    let Draws { generated: counts, description: chaos, points } = &run.draws;
    let plan = run.injector.resolved();
    let mut resolved = scenario.resolved_for(seed);
    // The schema path is relative to the original file, and the resolved file is stored elsewhere.
    resolved.as_object_mut().and_then(|resolved| resolved.shift_remove("$schema"));
    resolved["seed"] = json!(seed);
    if scenario.tour.is_some() {
        resolved["duration"] = json!(scenario.duration.to_string());
    }
    if run.settle != scenario.settle {
        resolved["settle"] = json!(run.settle.to_string());
    }
    state_deadline(&mut resolved, run.ending.has_deadline);

    let name = |node: NodeId| names.get(node.0 as usize).cloned().unwrap_or_default();
    let mut generated = plan.faults.iter().skip(scenario.plan.faults.len()).peekable();
    for (number, (generator, count)) in counts.iter().enumerate() {
        // The faults whose cues never came are missing.
        let own = std::iter::from_fn(|| generated.next_if(|fault| is_of(&fault.id, &generator.nemesis.name)));
        let entries: Vec<_> = own.take(*count).map(|fault| generator.entry(fault)).collect();
        if (*count > 0 || scenario.deep_run.is_some()) && number < scenario.nemeses.len() {
            resolved["nemesis"].as_object_mut().and_then(|nemeses| nemeses.shift_remove(&generator.nemesis.name));
        }
        resolved["faults"].as_array_mut().into_iter().for_each(|faults| faults.extend(entries.iter().cloned()));
    }
    // The faults of a tour, and the messages that an exploration has delayed, come last in the plan.
    let late: Vec<_> =
        generated.filter_map(|fault| message_entry(fault, &name).or_else(|| entry_of_tour(fault))).collect();
    resolved["faults"].as_array_mut().into_iter().for_each(|faults| faults.extend(late.iter().cloned()));
    for point in points {
        resolved["maybe"][point.name.as_str()] = point.entry();
    }
    // A preset that generated no faults is kept, so that a replay is inconclusive too. A swarm is allowed to draw no faults.
    let has_faults = counts.iter().skip(scenario.nemeses.len()).any(|(_, count)| *count > 0);
    for generator in [has_faults.then_some("chaos"), Some("swarm")].into_iter().flatten() {
        resolved.as_object_mut().and_then(|resolved| resolved.shift_remove(generator));
    }
    if let (Some(chaos), None) = (chaos, resolved.get("chaos")) {
        let note = resolved["note"].as_str().map(|note| format!("{note}\n")).unwrap_or_default();
        resolved["note"] = json!(note + chaos);
    }
    for (fault, entry) in plan.faults.iter().zip(resolved["faults"].as_array_mut().into_iter().flatten()) {
        entry["id"] = json!(fault.id);
        match fault.keep {
            None => drop(entry.as_object_mut().and_then(|entry| entry.shift_remove("keep"))),
            Some(Keep::Majority) => entry["keep"] = json!("majority"),
            Some(Keep::Replicas(count)) => entry["keep"] = json!(count),
        }
        let was = scenario.plan.faults.iter().find(|was| was.id == fault.id).map(|was| &was.start);
        let is_moved = matches!((was, &fault.start), (Some(Start::At(was)), Start::At(at)) if was != at);
        if is_moved {
            entry["may_miss"] = json!(true);
        }
        let settings = &mut entry[fault.what.kind()];
        if let (Start::At(at), true) = (&fault.start, settings["at"].is_object() || is_moved) {
            settings["at"] = json!(at.to_string());
        }
        for (field, value) in explicit(&fault.what, &name) {
            match value {
                Some(value) => settings[field] = value,
                None => {
                    settings.as_object_mut().and_then(|settings| settings.shift_remove(field));
                }
            }
        }
    }
    resolved
}

/// The entry of `faults` for a fault that delays one message.
fn message_entry(fault: &Fault, name: &impl Fn(NodeId) -> String) -> Option<Value> {
    let Effect::Links(LinkEffect::Message(what)) = &fault.what else { return None };
    let MessageDeed::Delay(span) = what.deed else { return None };
    let MessageFault { from, to, kind, nth, .. } = what;
    let message =
        json!({ "from": name(*from), "to": name(*to), "kind": kind, "nth": nth, "delay": span.to_string() });
    Some(json!({ "id": fault.id, "message": message }))
}
