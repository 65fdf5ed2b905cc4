//! The probe: a few short runs that find the time scales of a system, its events, and the changes of load that it takes.

mod hidden_failover;
mod liveness;
mod recovery;
mod runs;

use std::cell::OnceCell;

use partita_host::End;
use partita_kernel::Span;

use crate::deep::scales;
use crate::model::deep::{DeepSearch, Dimension, SystemProfile};
use crate::model::scenario::Scenario;
use crate::run::error::RunError;
pub(super) use liveness::is_dispensable;
use runs::Probe;
pub(crate) use runs::{Runner, SEED};

/// The time scale of real processes.
const SCALE_OF_PROCESSES: Span = Span::from_millis(500);

/// Returns the profile of a scenario's system, which is probed on first use.
pub(crate) fn profile<'s>(
    scenario: &Scenario,
    search: &'s DeepSearch,
    run: Runner<'_>,
) -> Result<&'s SystemProfile, RunError> {
    if let Some(profile) = search.profile.get() {
        return Ok(profile);
    }

    let refusal = OnceCell::new();
    let run = &|scenario, options| {
        let result = run(scenario, options)?;
        if let Some(end @ End::Unsupported { .. }) = &result.ended_early {
            refusal.get_or_init(|| end.clone());
        }
        Ok(result)
    };

    let extremes = scenario.varied.as_ref().map(|varied| varied.extremes()).unwrap_or_default();
    let probes: Vec<_> = [scenario].into_iter().chain(&extremes).map(|base| Probe { base, search, run }).collect();
    let mut profile = SystemProfile {
        takes_appends: true,
        takes_many_keys: true,
        takes_more_load: true,
        event_interval: Span::MAX,
        ..SystemProfile::default()
    };

    if scenario.has_processes() {
        // Each of their runs takes seconds, and a tour measures what it needs on its way.
        profile.main_scales.push(SCALE_OF_PROCESSES);
    } else {
        observe_all(&probes, search, &mut profile)?;
    }

    let untestable = probes[0].untestable_defaults(&profile)?;
    profile.untestable.extend(untestable);
    profile.refusal = refusal.get().cloned();
    Ok(search.profile.get_or_init(|| profile))
}

fn observe_all(probes: &[Probe<'_>], search: &DeepSearch, profile: &mut SystemProfile) -> Result<(), RunError> {
    for probe in probes {
        probe.observe_failover(profile)?;
    }
    if search.has(Dimension::Leaderless) {
        recovery::observe(&probes[0], profile)?;
    }
    hidden_failover::observe(&probes[0], profile)?;
    profile.other_scales = scales::distinct(std::mem::take(&mut profile.other_scales), profile.hop);

    // A timeout in the code of a kind shows neither in its settings nor, if it never fires, in the trace.
    for guess in [8, 40].map(|factor| profile.longest_main_scale().times(factor)) {
        if guess <= scales::LONGEST && profile.other_scales.iter().all(|&known| known.times(3) < guess) {
            profile.other_scales.push(guess);
        }
    }

    for probe in probes {
        probe.try_loads(profile)?;
    }
    profile.harmless_points = probes[0].harmless_points(profile)?;

    profile.liveness_within = liveness::default_limit(probes, profile)?;
    profile.minorities = liveness::try_minorities(&probes[0], profile)?;
    Ok(())
}
