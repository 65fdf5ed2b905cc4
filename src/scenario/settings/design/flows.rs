//! The division of the load into flows of requests, each with the services that it needs.

use std::collections::BTreeSet;

use partita_host::{EndpointId, Request};
use partita_kernel::{Gather, Span, Time};
use partita_load::{Arrivals, Workload};
use partita_store::{CallSelection, RoutedRequest};

use crate::model::paths::{FollowedSettings, Visit};
use crate::model::scenario::{ClientSpec, Scenario};

/// The peak of a schedule is looked for until `duration`, but at least for this long.
const PEAK_HORIZON: Span = Span::from_secs(600);

#[derive(Clone, Debug)]
pub struct ClientFacts {
    pub name: String,
    pub zone: String,
    pub service: usize,
    pub pacing: Pacing,
    pub timeout: Span,
    pub sends_reads: bool,
    /// When its load is at its height: the peak of a schedule, the first second of a job, or a third of a script.
    pub peak: Span,
    /// The last instant that it names, which the `duration` of a run has to exceed.
    pub last_instant: Span,
    /// The mean rate and the peak rate of its log, if it follows the times of one.
    pub rates_of_log: Option<(f64, f64)>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Pacing {
    Open,
    Closed,
    /// A batch job or a script.
    Finite,
}

/// The requests of one client that take the same path.
#[derive(Clone, Debug)]
pub struct Flow {
    pub client: usize,
    pub selector: FlowSelector,
    /// The services without which a request may get no answer, not even a degraded one.
    pub needs: BTreeSet<usize>,
    /// The services that a request may reach, also through queues.
    pub reaches: BTreeSet<usize>,
    /// The endpoints under which it reaches them.
    pub endpoints: BTreeSet<(usize, String)>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FlowSelector {
    All,
    Endpoint(String, EndpointId),
    /// The plain reads of a client without endpoints.
    Reads,
    /// All other operations of such a client.
    Writes,
}

impl FlowSelector {
    pub fn selects(&self, request: &Request, endpoint: Option<EndpointId>) -> bool {
        match self {
            Self::All => true,
            Self::Endpoint(_, id) => endpoint == Some(*id),
            Self::Reads => matches!(request, Request::Read { .. }),
            Self::Writes => !matches!(request, Request::Read { .. }),
        }
    }
}

pub(super) fn client_facts(scenario: &Scenario, client: &ClientSpec) -> ClientFacts {
    let written = &client.written;
    let horizon = Time::ZERO + scenario.duration.max(PEAK_HORIZON);
    let peak = written.schedule.as_ref().and_then(|schedule| Some(schedule.rates()?.peak_before(horizon)));
    let timed_log = written.log().filter(|log| log.steady_rate.is_none());
    let job_start = written.batch.map(|job| job.start);

    let mut instants = Vec::new();
    if let Workload::Scripted(script) = &written.workload {
        instants.extend(script.iter().map(|operation| operation.at));
        instants.sort_unstable();
    }
    let under_way = job_start.map(|start| start + Span::from_secs(1)).or(instants.get(instants.len() / 3).copied());

    let (pacing, last_instant) = match &written.workload {
        Workload::Scripted(_) => (Pacing::Finite, instants.last().copied()),
        Workload::Generated(_) if job_start.is_some() => (Pacing::Finite, job_start),
        Workload::Generated(load) if matches!(load.arrivals, Arrivals::Open { .. }) => (Pacing::Open, None),
        Workload::Generated(_) => (Pacing::Closed, None),
    };

    ClientFacts {
        name: client.name.clone(),
        zone: scenario.zones.get(client.zone.0 as usize).cloned().unwrap_or_default(),
        service: client.service,
        pacing,
        timeout: written.timeout,
        sends_reads: client.examples().iter().any(|it| FlowSelector::Reads.selects(&it.request, None)),
        peak: peak.or(under_way).unwrap_or(Time::ZERO).since(Time::ZERO),
        last_instant: last_instant.unwrap_or(Time::ZERO).since(Time::ZERO),
        rates_of_log: timed_log.map(|log| (log.mean_rate(), log.peak_rate())),
    }
}

pub(super) fn of(scenario: &Scenario) -> Vec<Flow> {
    let mut flows = Vec::new();
    for (index, client) in scenario.clients.iter().enumerate() {
        let operations = client.examples();
        for selector in selectors(scenario, client, &operations) {
            let mut flow = Flow {
                client: index,
                selector,
                needs: BTreeSet::new(),
                reaches: BTreeSet::new(),
                endpoints: BTreeSet::new(),
            };
            for operation in operations.iter().filter(|it| flow.selector.selects(&it.request, it.endpoint)) {
                // A degraded answer to a write counts as no answer.
                let essential = CallSelection::Essential { may_degrade: operation.request.is_read() };
                flow.needs.extend(visited(scenario, client, operation, essential).iter().map(|visit| visit.service));
                for Visit { service, asked, .. } in visited(scenario, client, operation, CallSelection::Possible) {
                    flow.reaches.insert(service);
                    flow.endpoints.extend(asked.endpoint.map(|it| (service, scenario.endpoint_name(it).to_owned())));
                }
            }

            let caches = flow.reaches.iter().flat_map(|&it| &scenario.services[it].what.declaration().caches);
            let caches: Vec<_> = caches.filter_map(|name| scenario.routes.place(name)).collect();
            flow.reaches.extend(caches);
            flows.push(flow);
        }
    }
    flows
}

fn selectors(scenario: &Scenario, client: &ClientSpec, operations: &[RoutedRequest]) -> Vec<FlowSelector> {
    if matches!(client.written.workload, Workload::Scripted(_)) {
        return vec![FlowSelector::All];
    }

    let selector_of = |operation: &RoutedRequest| match operation.endpoint {
        Some(id) => FlowSelector::Endpoint(scenario.endpoint_name(id).to_owned(), id),
        None if FlowSelector::Reads.selects(&operation.request, None) => FlowSelector::Reads,
        None => FlowSelector::Writes,
    };
    let selectors = operations.iter().map(selector_of).distinct();

    match selectors[..] {
        [FlowSelector::Reads | FlowSelector::Writes] => vec![FlowSelector::All],
        _ => selectors,
    }
}

fn visited(
    scenario: &Scenario,
    client: &ClientSpec,
    operation: &RoutedRequest,
    selection: CallSelection,
) -> Vec<Visit> {
    let sent = client.sent_for(operation);
    sent.iter().flat_map(|it| scenario.visits(client.service, it, selection, FollowedSettings::AtStart)).collect()
}
