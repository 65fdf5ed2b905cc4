//! The probe of a recovery without a leader. Such a system recovers only if a replica fails in the middle of an operation.

use partita_fault::Reaction;
use partita_host::{Sign, Tag};
use partita_kernel::{Span, Time};
use serde_json::json;

use crate::deep::dice::{ratio, share};
use crate::deep::draft::{self, Draft};
use crate::deep::load::{self, KeyChoice, LoadRecipe};
use crate::deep::probe::runs::{MOST_EVENTS, Probe, SEED, outage_of};
use crate::deep::trace_facts::{TraceFacts, median};
use crate::explain::outcome::Run;
use crate::model::deep::{ObservedCue, SystemProfile};
use crate::model::scenario::ServiceSpec;
use crate::run::deploy::RunOptions;
use crate::run::error::RunError;

/// The number of outages. Each comes one message later in its operation than the one before.
const OUTAGES: u64 = 8;

/// Learns the messages and the timers of a recovery, and adds its length to the main time scales.
pub(super) fn observe(probe: &Probe<'_>, profile: &mut SystemProfile) -> Result<(), RunError> {
    let is_leaderless = |service: &&ServiceSpec| {
        !profile.services_with_leader.contains(&service.name)
            && profile.cues_of(&service.name).any(ObservedCue::is_message)
    };
    let services: Vec<_> = draft::targets(probe.base, probe.search).filter(is_leaderless).collect();
    let turn =
        probe.base.longest_timeout().clamp(Span::from_millis(500), Span::from_secs(2)).max(profile.hop.times(100));
    let duration = turn.times(OUTAGES + 2);
    if services.is_empty()
        || !probe.base.clients.iter().any(load::is_generated)
        || ratio(duration, profile.event_interval) > 2 * MOST_EVENTS
    {
        return Ok(());
    }

    let mut draft = Draft::new(probe.base, probe.search, profile);
    let load = LoadRecipe { keys: KeyChoice::One, ..LoadRecipe::plain(share(turn, 30)) };
    draft.set_load(load.clients(probe.base, duration), duration);
    for client in draft.file["clients"].as_object_mut().into_iter().flat_map(|clients| clients.values_mut()) {
        // The timeout of an attempt would pass for the length of the recovery.
        client.as_object_mut().and_then(|client| client.shift_remove("attempt_timeout"));
    }
    draft.file["hypothesis"] = json!({});
    draft.file["limits"]["events"] = json!(4 * MOST_EVENTS);
    services.iter().for_each(|service| add_outages(&mut draft, service, turn));

    let run = (probe.run)(draft.into_scenario()?, RunOptions { seed: SEED, keep_trace: true })?;
    let facts = TraceFacts::of(&run, Time::ZERO + turn.times(2)..Time::ZERO + duration, duration);
    profile.add_cues(facts.cues);
    profile.other_scales.extend(facts.timers);

    let usual = profile.slowest_answer.times(2).max(profile.hop.times(30));
    let recoveries = times_until_others_serve(&run).filter(|&recovery| recovery > usual);
    profile.main_scales.extend(median(recoveries.collect()).map(|recovery| share(recovery, 1_000)));
    profile.shortest_timeout = profile.longest_main_scale().times(2);
    Ok(())
}

fn add_outages(draft: &mut Draft<'_>, service: &ServiceSpec, turn: Span) {
    let Some((family, settings)) = outage_of(service, "one") else { return };
    for number in 0..OUTAGES {
        let nemesis = json!({
            family: settings, "every": turn.to_string(), "for": share(turn, 700).to_string(),
            "start": turn.times(number + 1).to_string(), "stop": (turn.times(number + 2) + share(turn, 250)).to_string(),
        });
        let delay = share(draft.profile.hop, 1_200 + 700 * number);
        draft.add_nemesis(
            "outage",
            nemesis,
            Some(Reaction::new(Sign::Handler(Tag::Request), service.name.clone(), delay)),
        );
    }
}

/// Returns the latency of the slowest operation that began and was answered within each outage. It has waited for the recovery.
fn times_until_others_serve(run: &Run) -> impl Iterator<Item = Span> {
    run.faults.iter().filter_map(|fault| {
        let outage = fault.start?..fault.end?;
        let answered = run.history().operations.iter().filter(|operation| operation.outcome.is_answered());
        let within = answered.filter(|it| outage.contains(&it.invoked) && outage.contains(&it.completed));
        within.map(|operation| operation.completed.since(operation.invoked)).max()
    })
}
