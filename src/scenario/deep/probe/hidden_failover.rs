//! The probe of a failover that only clients can see, because the kind declares no leader.
//!
//! Nobody knows which replica matters, so the probe takes out one after the other. It lengthens that outage until the others serve.

use partita_kernel::{Span, Time};
use partita_load::Operation;
use serde_json::{Value, json};

use crate::deep::dice::{ratio, share};
use crate::deep::draft::{self, Draft};
use crate::deep::load::{self, LoadRecipe};
use crate::deep::probe::runs::{Probe, outage_at};
use crate::model::deep::{HiddenFailover, SystemProfile};
use crate::model::scenario::{Scenario, ServiceSpec};
use crate::run::error::RunError;

const OUTAGES: [Span; 4] = [Span::from_secs(2), Span::from_secs(8), Span::from_secs(24), Span::from_secs(60)];

/// The most replicas of a service that are taken out in turn.
const MOST_REPLICAS: u32 = 7;

/// A client may first ask the replica that is out. So an outage has stopped the service only if this many operations in a row are in vain.
const FEWEST_IN_VAIN: usize = 8;

/// What the clients have seen of one outage.
enum Observation {
    /// They were served as usual.
    Unaffected,
    ServedAfter(Span),
    NotServed,
    /// They were not served before the outage either, or sent too little during it.
    TooShort,
    /// A panic or a limit has ended the run, or the file does not allow these clients.
    Failed,
}

/// Measures the failovers of users' kinds. They take the place of the time scales that were guessed for want of one.
pub(super) fn observe(probe: &Probe<'_>, profile: &mut SystemProfile) -> Result<(), RunError> {
    if !probe.base.clients.iter().any(load::is_generated) {
        return Ok(());
    }

    for service in draft::targets(probe.base, probe.search) {
        let is_built_in = probe.base.kind_of(&service.name).is_some_and(|it| probe.search.registry.is_built_in(it));
        if is_built_in || profile.services_with_leader.contains(&service.name) {
            continue;
        }
        let Some(failover) = measure(probe, profile, service)? else { continue };

        if failover.has_ended {
            if !std::mem::replace(&mut profile.has_failover, true) {
                profile.other_scales.append(&mut profile.main_scales);
            }
            profile.main_scales.push(failover.length);
        }
        profile.hidden_failovers.push(failover);
    }
    Ok(())
}

/// Returns `None` if the service does not depend on any single replica for longer than the known time scales cover.
fn measure(
    probe: &Probe<'_>,
    profile: &SystemProfile,
    service: &ServiceSpec,
) -> Result<Option<HiddenFailover>, RunError> {
    let replicas = draft::replica_names(&service.name, 0..service.regular_replicas().min(MOST_REPLICAS));
    let mut unended = None;

    'outages: for outage in OUTAGES {
        for replica in &replicas {
            let failover = |length, has_ended| HiddenFailover { replica: replica.clone(), length, has_ended };
            match take_out(probe, profile, service, replica, outage)? {
                Observation::Unaffected => {}
                Observation::ServedAfter(length) if length <= profile.longest_main_scale().times(2) => {}
                Observation::ServedAfter(length) => return Ok(Some(failover(share(length, 1_000), true))),
                Observation::NotServed => {
                    unended = Some(failover(outage, false));
                    continue 'outages;
                }
                Observation::TooShort => continue 'outages,
                Observation::Failed => return Ok(unended),
            }
        }
        return Ok(None);
    }
    Ok(unended)
}

fn take_out(
    probe: &Probe<'_>,
    profile: &SystemProfile,
    service: &ServiceSpec,
    replica: &str,
    outage: Span,
) -> Result<Observation, RunError> {
    let Some((family, mut settings)) = outage_at(service, json!([replica])) else {
        return Ok(Observation::Unaffected);
    };

    // The first election may take as long as any other.
    let start = Time::ZERO + outage;
    let duration = outage.times(2);
    settings["at"] = json!(start.to_string());
    settings["for"] = json!(outage.to_string());

    let mut draft = Draft::new(probe.base, probe.search, profile);
    draft.set_load(restless_clients(probe.base, share(outage, 10), duration), duration);
    draft.add_fault(json!({ family: settings }));
    draft.file["hypothesis"] = json!({});
    draft.file["settle"] = json!("0s");
    draft.file["final_reads"] = json!(false);

    match probe.run_draft(draft) {
        Ok(run) if run.ended_early.is_none() => Ok(observation(&run.history().operations, start, start + outage)),
        Ok(_) | Err(RunError::Drawn(_)) => Ok(Observation::Failed),
        Err(error) => Err(error),
    }
}

/// Returns the file's clients as open loops that may ask any replica. A session that waits for its timeout would pass for a failover.
fn restless_clients(base: &Scenario, interval: Span, duration: Span) -> Value {
    let mut clients = LoadRecipe::plain(interval).clients(base, duration);
    let generated: Vec<_> = base.clients.iter().filter(|client| load::is_generated(client)).collect();
    let per_hour = ratio(Span::from_secs(3_600), interval) / generated.len() as u64;

    for client in generated {
        let Some(written) = clients[&client.name].as_object_mut() else { continue };
        written.shift_remove("sessions");
        written.shift_remove("prefer");
        written.insert("arrivals".to_owned(), json!({ "poisson": format!("{}/h", per_hour.max(1)) }));
    }
    clients
}

fn observation(operations: &[Operation], start: Time, end: Time) -> Observation {
    // A replica may answer reads from its own memory, even without a leader.
    let has_writes = operations.iter().any(|it| !it.request.is_read());
    let telling = || operations.iter().filter(|it| !has_writes || !it.request.is_read());
    let answered = || telling().filter(|it| it.outcome.is_answered() && !it.is_degraded());
    if !answered().any(|it| it.completed < start) {
        return Observation::TooShort;
    }

    let served = answered().filter(|it| it.invoked > start && it.completed < end).map(|it| it.completed).min();
    let in_vain = telling().filter(|it| (start..served.unwrap_or(end)).contains(&it.invoked)).count();
    match (served, in_vain >= FEWEST_IN_VAIN) {
        (Some(served), true) => Observation::ServedAfter(served.since(start)),
        (Some(_), false) => Observation::Unaffected,
        (None, true) => Observation::NotServed,
        (None, false) => Observation::TooShort,
    }
}
