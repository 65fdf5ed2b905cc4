//! A fault with a written `for` goes on after the load, for as long as it meets a backlog.
//!
//! Otherwise the end of the load would let work through that the fault would have delayed or lost. Real processes show no work, so
//! they may always have some.

use partita_fault::{FaultReport, Injector};
use partita_host::{NodeSet, Simulation};
use partita_kernel::{Span, Time};

use crate::model::indices::ServiceIndex;
use crate::model::routes::keeps_messages;
use crate::model::scenario::Scenario;
use crate::run::open_work::{OpenWork, WorkKind};
use crate::run::patience::{Look, Patience, Purpose, Timers, Wait, WaitEnd};
use crate::run::recovery::lost_machines;
use crate::run::system_state::SystemState;

/// A backlog, and an active fault on its way whose `for` has not passed.
#[derive(Clone)]
pub(crate) struct HinderedWork {
    pub(crate) open: OpenWork,
    /// The service that has the work, and those to which it leads.
    pub(crate) services: Vec<ServiceIndex>,
    pub(crate) fault: FaultReport,
    pub(crate) end_of_fault: Time,
}

impl HinderedWork {
    pub(super) fn all(scenario: &Scenario, simulation: &Simulation, injector: &Injector) -> Vec<Self> {
        let may_outlast = |start: Option<Time>, lasts: Span| start.is_none_or(|at| at + lasts > simulation.now());
        let written = scenario.plan.faults.iter().filter(|fault| !fault.may_miss && !fault.is_muted);
        let candidates: Vec<_> =
            written.filter(|it| it.lasts.is_some_and(|lasts| may_outlast(it.start.instant(), lasts))).collect();
        if candidates.is_empty() {
            return Vec::new();
        }

        let reports = injector.report(simulation);
        let state = SystemState::of(scenario, simulation, &lost_machines(&reports));
        let active = reports.iter().filter(|it| it.started && it.end.is_none() && it.nemesis.is_none());

        // A queue that is down does not show its messages.
        let mut open = OpenWork::all(scenario, simulation, &state);
        open.retain(|work| {
            work.kind.is_backlog()
                || work.kind == WorkKind::Recovery && keeps_messages(&*scenario.service(work.service).what)
        });

        let processes =
            scenario.service_indices().filter(|&it| scenario.service(it).what.declaration().external().is_some());
        open.extend(processes.map(|service| OpenWork { service, kind: WorkKind::Requests, group: None, count: 1 }));

        let mut hindered = Vec::new();
        for work in open {
            let reached = scenario.routes.reached_from(work.performers(scenario));
            let services: Vec<_> = reached.into_iter().map(ServiceIndex).chain([work.service]).collect();
            let nodes: NodeSet =
                services.iter().flat_map(|&it| simulation.replicas(&scenario.service(it).name)).collect();

            for fault in active.clone().filter(|it| it.targets.iter().any(|&node| nodes.contains(node))) {
                let lasts = candidates.iter().find(|it| it.id == fault.id).and_then(|it| it.lasts);
                if let Some((start, lasts)) = fault.start.zip(lasts) {
                    let services = services.clone();
                    hindered.push(Self {
                        open: work.clone(),
                        services,
                        fault: fault.clone(),
                        end_of_fault: start + lasts,
                    });
                }
            }
        }
        hindered
    }
}

pub(super) fn begin_overtime(simulation: &Simulation) -> Patience {
    Patience::new(Purpose::Overtime, simulation.now(), simulation.events(), simulation.now())
}

/// Returns the time of the next look at this work, unless there is none or a limit is reached. The work that is left then is a doubt.
pub(super) fn next_look_in_overtime(
    patience: &mut Patience,
    simulation: &Simulation,
    work: &[HinderedWork],
) -> Option<Time> {
    let open: Vec<_> = work.iter().map(|it| it.open.clone()).collect();
    let events = simulation.events();
    let look = Look { at: simulation.now(), events, open: &open, timers: Timers::default(), has_advanced: false };

    match patience.next(&look) {
        Wait::LookAt(next) => work.iter().map(|it| it.end_of_fault.min(next)).min(),
        Wait::Over(WaitEnd::Done | WaitEnd::AtLimit(_)) => None,
        Wait::Over(WaitEnd::Stuck) => unreachable!("work that a fault hinders is never stuck"),
    }
}
