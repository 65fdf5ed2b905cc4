//! The runs of generated scenarios. Each uses the seed in its file, and has to reach its end.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock};

use partita::scenario::{Run, Scenario};
use serde_json::Value as Json;

use crate::support::{self, read};

/// The number of runs that stay in memory for other laws. It suffices for the full tier; a longer search repeats the further runs.
const MOST_SHARED_RUNS: usize = 256;

/// The first law that needs a run fills its slot, and other laws wait for that.
type Slot = Arc<OnceLock<Arc<Run>>>;

/// The slots by the text of their scenario.
static SHARED_RUNS: Mutex<BTreeMap<String, Slot>> = Mutex::new(BTreeMap::new());

fn complete_run(file: &Json, run: fn(&Scenario, u64) -> Run) -> Run {
    let scenario = read(file);
    let run = run(&scenario, scenario.seed);
    assert_eq!(run.ended_early, None);
    run
}

pub fn run(file: &Json) -> Run {
    complete_run(file, support::run)
}

/// Returns a run with its trace and its calls.
pub fn traced(file: &Json) -> Run {
    complete_run(file, support::run_traced)
}

/// As [`traced`], for a scenario that several laws look at. It is run only once.
pub fn shared(file: &Json) -> Arc<Run> {
    Arc::clone(slot(file.to_string()).get_or_init(|| Arc::new(traced(file))))
}

fn slot(text: String) -> Slot {
    let mut slots = SHARED_RUNS.lock().expect("no law runs under this lock");
    if slots.len() < MOST_SHARED_RUNS {
        Arc::clone(slots.entry(text).or_default())
    } else {
        slots.get(&text).cloned().unwrap_or_default()
    }
}
