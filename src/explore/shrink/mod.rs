//! Reduction of a failing run to its cause: the smallest standalone scenario found that fails in the same way.
//!
//! Shrinking works on the resolved scenario, in a form that a person could have written: faults are explicit, and
//! operations are listed one by one. Each step proposes a smaller scenario, which is kept if its run fails with the
//! same check, class and anomaly. The result never asks more of the system than the original does, so a repair can be
//! tested on it (see `preserved.rs`). Most removals succeed because the kernel guarantees that removing a fault or an
//! operation shifts no other random draw.

mod capacities;
mod chance;
mod ddmin;
mod edit;
mod focus;
mod freeze;
mod irrelevant;
mod late;
mod lineage;
mod measure;
mod merge;
mod numbers;
mod parts;
mod passes;
mod pins;
mod preserved;
mod processes;
mod races;
mod roles;
mod rough;
mod search;
mod settings;
mod shards;
mod task;
#[cfg(test)]
mod tests;
mod times;

use serde_json::Value;

use partita_scenario::{Registry, Run, RunOptions, Scenario, scripted};

use super::quiet::quietly;
use super::row::Failure;
use pins::Pin;
use preserved::Preserved;
use search::Shrinker;
pub use task::{IrrelevantPart, ShrinkError, Shrinking, Shrunk, Size};

/// Shrinks the run of a scenario under a seed within a budget of runs.
///
/// # Errors
/// If the run does not fail, or its resolved form does not fail in the same way.
pub fn shrink(scenario: &Scenario, seed: u64, registry: &Registry, budget: u64) -> Result<Shrunk, ShrinkError> {
    Shrinking::new(registry, budget).shrink(scenario, seed)
}

/// The failing run from which a search starts.
struct Original {
    /// Its scenario, with every operation and fault listed.
    scripted: Value,
    failure: Failure,
    run: Run,
}

impl Shrinking<'_> {
    /// Shrinks the run of a scenario under a seed. A run that is [cancelled](Scenario::cancelled_by) ends the search, too.
    ///
    /// # Errors
    /// If the run does not fail, or its resolved form does not fail in the same way.
    pub fn shrink(&self, scenario: &Scenario, seed: u64) -> Result<Shrunk, ShrinkError> {
        quietly(|| self.search(scenario, self.original(scenario, seed)?, Vec::new()))
    }

    /// As [`Self::shrink`], for a run with all its records that is known to repeat.
    pub fn shrink_run(&self, scenario: &Scenario, run: Run) -> Result<Shrunk, ShrinkError> {
        let failure = (self.judge)(&run).ok_or(ShrinkError::Holds)?;
        quietly(|| self.search(scenario, Original { scripted: scripted(&run), failure, run }, Vec::new()))
    }

    /// Returns the number of runs that commands and property tests allow by default. A run of real processes takes seconds.
    pub fn usual_budget(scenario: &Scenario) -> u64 {
        if scenario.has_processes() { 40 } else { 2_000 }
    }

    /// As [`Self::shrink`], and keeps the values at these JSON Pointers. The inner error is a pointer that cannot be kept, with
    /// the reason.
    pub fn shrink_pinned(
        &self,
        scenario: &Scenario,
        seed: u64,
        pointers: &[String],
    ) -> Result<Result<Shrunk, String>, ShrinkError> {
        quietly(|| {
            let original = self.original(scenario, seed)?;
            let pin = |pointer: &String| {
                Pin::new(pointer, &scenario.resolved, &original.scripted).map_err(|says| format!("{pointer}: {says}"))
            };
            match pointers.iter().map(pin).collect() {
                Ok(pins) => self.search(scenario, original, pins).map(Ok),
                Err(says) => Ok(Err(says)),
            }
        })
    }

    fn original(&self, scenario: &Scenario, seed: u64) -> Result<Original, ShrinkError> {
        let play = || scenario.run(RunOptions { seed, keep_trace: false }).map_err(ShrinkError::Run);
        let run = play()?;
        let failure = (self.judge)(&run).ok_or(ShrinkError::Holds)?;
        // If runs were nondeterministic, the search would remove parts at random.
        if play()?.digest().value() != run.digest().value() {
            return Err(ShrinkError::NotReplayed);
        }
        Ok(Original { scripted: scripted(&run), failure, run })
    }

    fn search(
        &self,
        scenario: &Scenario,
        Original { scripted: original, failure, run }: Original,
        pins: Vec<Pin>,
    ) -> Result<Shrunk, ShrinkError> {
        // A pin may name a fault or an operation, which another run does not have.
        let generators = scenario.drawn(run.seed).ok().filter(|_| pins.is_empty());
        let settle_to_keep = run.for_keeping(&Value::Null)["settle"].take();
        let preserved =
            Preserved::new(&original, scenario.file_outline(), &failure, failure.traits(&run).finality, pins);
        let mut shrinker = Shrinker::new(*self, scenario, failure, preserved, (original.clone(), run));
        let before = shrinker.size();

        let flow = if scenario.has_processes() {
            processes::shrink(&mut shrinker)
        } else {
            shrinker.replay()?;
            passes::all(&mut shrinker, generators.as_ref())
        };
        let is_exhausted = flow.is_break();
        shrinker.lengthen_settle(settle_to_keep);

        // A smaller scenario of real processes has just been confirmed by a run with a trace.
        if !scenario.has_processes() || shrinker.best == original {
            shrinker.replay()?;
        }
        let irrelevant =
            irrelevant::irrelevant(&shrinker.index_of(&original), &shrinker.index(), &shrinker.run.resolved);
        Ok(Shrunk {
            failure: (self.judge)(&shrinker.run).unwrap_or_else(|| shrinker.target().clone()),
            after: shrinker.size(),
            irrelevant,
            before,
            runs: shrinker.runs,
            is_exhausted,
            scenario: shrinker.best,
            run: shrinker.run,
        })
    }
}
