//! The run of a learner's actions in the sandbox.

use serde_json::{Value, json};

use crate::course::sandbox::{Action, MOST_ACTIONS, Sandbox, turns};
use partita_report::{Side, page_document};
use partita_scenario::{Problems, Registry};

use super::runs::{PAGE, simulate};

/// Returns the scenario of some actions, the page of its run, and the outcome of each action.
pub(super) fn play(registry: &Registry, task: &Sandbox, store: usize, actions: &[Action]) -> Result<Value, Problems> {
    let Some(store) = task.stores.get(store).filter(|_| actions.len() <= MOST_ACTIONS) else {
        return Ok(
            json!({ "misused": format!("a sandbox takes one of its stores and at most {MOST_ACTIONS} actions") }),
        );
    };

    let (document, scenario) = task.scenario(store, actions, registry)?;
    let run = simulate(&document, &scenario, scenario.seed, PAGE)?;
    let turns = turns(actions, &run);

    let mut reply = json!({
        "text": format!("{}\n", document.source().text),
        "turns": turns,
        "replicasWithBob": task.replicas_with_bob(),
        "isSolved": task.first_missed_goal(&turns).is_none(),
    });
    reply["page"] = page_document(&[Side { name: "sandbox", scenario: &scenario, run: &run }]);
    Ok(reply)
}
