//! Reads from a simulation for how long its services may rightly show no progress.

use std::collections::BTreeSet;

use partita_host::Simulation;
use partita_store::Promise;

use crate::model::indices::ServiceIndex;
use crate::model::scenario::Scenario;
use crate::run::open_work::{OpenWork, WorkKind};
use crate::run::patience::{LONGEST_IDLE_TIMER, Timers};

/// Returns the longest timers that some services have pending while this work is open.
pub(super) fn pending_timers(
    scenario: &Scenario,
    simulation: &mut Simulation,
    services: &BTreeSet<ServiceIndex>,
    open: &[OpenWork],
) -> Timers {
    let mut timers = Timers::default();
    for &service in services {
        let spec = scenario.service(service);
        let mut timer = simulation.longest_pending_wait(&simulation.replicas(&spec.name).collect());
        let mut session = spec.what.declaration().session_timeout;

        // A daily repair of replicas that agree would otherwise make every wait for their store meet its limit.
        if is_known_to_be_idle(scenario, service, open) {
            timer = timer.min(LONGEST_IDLE_TIMER);
            session = session.min(LONGEST_IDLE_TIMER);
        }

        let longest = if scenario.routes.is_store(service.0) { &mut timers.at_stores } else { &mut timers.upstream };
        *longest = timer.max(*longest);
        timers.session = timers.session.max(session);
    }
    timers
}

/// Whether a service has no part in the open work, and is of a kind that would show its work.
fn is_known_to_be_idle(scenario: &Scenario, service: ServiceIndex, open: &[OpenWork]) -> bool {
    let kind = &scenario.service(service).what;
    let shows_work = kind.declaration().traces_writes || kind.promises().contains(&Promise::Convergent);

    let mut shown = open.iter().filter(|work| work.kind != WorkKind::Awaited);
    shows_work && !shown.any(|work| work.service == service || work.performers(scenario).contains(&service.0))
}
