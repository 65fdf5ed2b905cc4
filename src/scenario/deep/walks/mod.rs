//! Walks: many short runs of one replicated store, whose few operations come together with the faults.
//!
//! A walk chooses its faults and operations while it runs, on a simulation that is only reset in between. It writes no JSON, does
//! not settle, and computes no figure, so it costs a small part of a recipe. It only nominates a failure: the verdict comes from the
//! usual run of the scenario that repeats the walk.
//!
//! Each seed makes walks and then its recipe. Walks judge neither the final state nor liveness, and miss some bugs
//! that recipes find, so a hunt in which some seeds made only walks would test less of those. This way, a hunt
//! with walks fails under every seed under which one without them does.
//!
//! A turn of a walk ends when the system has made progress. Walks with timed turns and independent faults found about
//! a third as many failures per event.

mod clients;
mod faults;
mod messages;
mod mood;
mod oracle;
mod subject;
#[cfg(test)]
mod tests;
mod walk;

use partita_host::End;
use serde_json::json;

use crate::deep::dice::Dice;
use crate::deep::draft::Draft;
use crate::deep::probe::Runner;
use crate::format::chaos::CHAOS;
use crate::model::deep::{DeepSearch, SystemProfile, Walked};
use crate::model::scenario::Scenario;
use crate::run::deploy::RunOptions;
use crate::run::error::RunError;
use subject::Subject;
use walk::Walk;

/// A seed starts no further walk after this many of them, or after this many events for each replica. Its walks then cost a little
/// more than its recipe.
const WALKS: u64 = 64;
const EVENTS_PER_REPLICA: u64 = 6_000;

/// A seed gives up its walks if the usual run has acquitted this many nominated ones.
const ACQUITTALS: u32 = 2;

/// Makes the walks of a seed. Returns the scenario and the description of the first one that fails.
pub(super) fn search(
    base: &Scenario,
    search: &DeepSearch,
    profile: &SystemProfile,
    seed: u64,
    run: Runner<'_>,
) -> Result<(Walked, Option<(Scenario, String)>), RunError> {
    let mut walked = Walked::default();
    let options = RunOptions { seed, keep_trace: false };
    let Some((subject, mut simulation)) = Subject::of(base, search, profile, options) else {
        return Ok((walked, None));
    };

    let mut dice = Dice::new(seed, "walks");
    let mut acquittals = 0;
    while walked.walks < WALKS
        && walked.events < EVENTS_PER_REPLICA * u64::from(subject.replicas)
        && acquittals < ACQUITTALS
    {
        simulation.reset(seed);
        let mut walk = Walk::new(&subject, &mut simulation, dice.fork());
        let end = walk.run();
        walked.walks += 1;
        walked.events += walk.simulation.events();

        match end {
            Some(End::Cancelled) => break,
            Some(End::Panic { .. } | End::EndlessLoop { .. }) => {}
            _ if oracle::is_refuted(&subject, walk.simulation, &walk.clients.history) => {}
            _ => continue,
        }

        let mut draft = written(&walk, Draft::new(base, search, profile));
        draft.walked = walked;
        draft.describe(format!("walk {} of this seed, at a time scale of {}", walked.walks, walk.mood.scale));
        let description = draft.description();
        let scenario = draft.into_scenario()?;
        if run(scenario.clone(), options)?.verdict.class().is_some() {
            return Ok((walked, Some((scenario, description))));
        }
        acquittals += 1;
    }
    Ok((walked, None))
}

/// Writes the scenario that repeats a finished walk.
fn written<'d>(walk: &Walk<'_>, mut draft: Draft<'d>) -> Draft<'d> {
    let end = walk.end();
    walk.subject.prepare(&mut draft, walk.clients.written(walk.simulation), end);
    for mut fault in walk.written_faults() {
        fault["nemesis"] = json!(CHAOS);
        draft.add_fault(fault);
    }
    draft
}
