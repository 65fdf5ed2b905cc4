//! Reduction of the number of late messages: one long delay can replace several short ones, and a late request can be sent later
//! instead.

use std::ops::ControlFlow::{self, Continue};

use serde_json::{Value, json};

use super::ddmin::ddmin;
use super::edit::{faults, is_of_message, scripts, span, with, with_scripts};
use super::search::Shrinker;

/// The factors by which message delays are multiplied.
const LATER: [u64; 2] = [4, 20];

/// Removes single-message faults by delaying other messages longer, or by starting operations later.
pub(super) fn late(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    if shrinker.size().messages == 0 {
        return Continue(());
    }
    for times in LATER {
        let all: Vec<Value> = faults(&shrinker.best).map(|fault| delayed(fault, times)).collect();
        if !shrinker.fails(with(&shrinker.best, "/faults", json!(all)))? {
            continue;
        }
        let (messages, others): (Vec<_>, Vec<_>) = all.into_iter().partition(is_of_message);
        ddmin(messages.len(), |part| {
            let left = part.iter().map(|&place| &messages[place]);
            shrinker.fails(with(&shrinker.best, "/faults", others.iter().chain(left).cloned().collect()))
        })?;
    }
    requests(shrinker)
}

/// The fault with its delay multiplied by `times`, if it delays a single message.
fn delayed(fault: &Value, times: u64) -> Value {
    match span(&fault["message"]["delay"]) {
        Some(delay) => with(fault, "/message/delay", json!(delay.times(times).to_string())),
        None => fault.clone(),
    }
}

/// Tries to replace the delay of a request by a later start of its operation.
fn requests(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    let lineage = shrinker.lineage()?;
    let requests = faults(&shrinker.best).enumerate().filter_map(|(place, fault)| {
        let message = fault.get("message").filter(|message| message["kind"] == "request")?;
        Some((place, span(&message["delay"])?, lineage.of_fault(message)?))
    });
    let later = requests.map(|(place, delay, (client, number))| {
        let mut operations = scripts(&shrinker.best);
        for (_, operation) in operations.iter_mut().filter(|(of, it)| *of == client && it["number"] == number) {
            let at = span(&operation["at"]).unwrap_or_default();
            operation["at"] = json!((at + delay).to_string());
        }
        let mut later = with_scripts(&shrinker.best, &operations);
        later["faults"].as_array_mut().map(|faults| faults.remove(place));
        later
    });
    let later: Vec<_> = later.collect();
    shrinker.keep_first(later, |_, later| later.clone())?;
    Continue(())
}
