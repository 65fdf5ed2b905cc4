//! The search for remedies of a scenario from the editor.

use serde_json::{Value, json};

use crate::explore::remedies::{RemedySearch, SearchBudget};
use crate::report::remedies_document;
use crate::scenario::{Problems, Registry, RunOptions};

use super::request::EditorText;
use super::runs::simulate;

/// Searches for remedies, and tells the number of each trial and the result so far before it starts.
///
/// WebAssembly cannot catch a panic. So the page repeats the request with the numbers of the trials that have `panicked`, and the
/// search, which is deterministic, passes over them.
pub(super) fn why(
    registry: &Registry,
    of: &EditorText,
    panicked: &[u64],
    tell: &mut dyn FnMut(Value),
) -> Result<Value, Problems> {
    let (document, scenario) = of.scenario(registry)?;
    let options = RunOptions { seed: of.seed.unwrap_or(scenario.seed), keep_trace: false };
    let run = simulate(&document, &scenario, options)?;
    if run.verdict.class().is_none() {
        return Ok(json!({ "verdict": run.verdict.name() }));
    }
    let mut search = RemedySearch::new(&document, registry, &scenario, &run, SearchBudget::DEFAULT);
    for number in 0.. {
        let Some(trial) = search.trials().into_iter().next() else { break };
        tell(json!({ "trial": number, "spent": search.progress(), "search": remedies_document(&search.result()) }));
        search.record(if panicked.contains(&number) { None } else { trial.run() });
    }
    Ok(json!({ "verdict": run.verdict.name(), "search": remedies_document(&search.result()) }))
}
