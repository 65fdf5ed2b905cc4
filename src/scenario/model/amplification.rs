//! The largest number of requests that one operation of a client can cause at one service.
//!
//! Retries and repetitions multiply along a path. The calls of one request add up, also if they reach a service by different paths.
//! Of alternatives, such as the branches of an `if`, the largest counts.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use partita_host::EndpointId;
use partita_store::CallPlan;

use crate::model::scenario::{ClientSpec, Scenario};

/// A kind of request at a service.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Arrival {
    service: usize,
    is_read: bool,
    endpoint: Option<EndpointId>,
}

/// The requests that one request causes at one service.
#[derive(Clone, Copy)]
struct Caused {
    requests: u64,
    heaviest: HeaviestCall,
}

/// The call that leads to the largest part of some requests.
#[derive(Clone, Copy)]
struct HeaviestCall {
    to: Arrival,
    requests: u64,
    /// The number of calls on its path.
    hops: usize,
}

/// The caused requests, by the index of their service.
type CausedByService = BTreeMap<usize, Caused>;

/// A depth-first search that visits each kind of request once, and ignores the calls that close a cycle.
pub(crate) struct Amplification<'s> {
    scenario: &'s Scenario,
    known: BTreeMap<Arrival, CausedByService>,
    /// Whether each service is on the current path.
    is_on_path: Vec<bool>,
}

impl<'s> Amplification<'s> {
    pub(crate) fn new(scenario: &'s Scenario) -> Self {
        Self { scenario, known: BTreeMap::new(), is_on_path: vec![false; scenario.services.len()] }
    }

    /// Finds the service that gets the most requests for one attempt of a client, behind the service that the client calls. Returns
    /// their number, and the services on the path that most of them take.
    pub(crate) fn of_client(&mut self, client: &ClientSpec) -> Option<(u64, Vec<usize>)> {
        let mut candidates = Vec::new();
        for (.., asked) in self.scenario.requests_of(client) {
            let first =
                Arrival { service: client.service, is_read: asked.request.is_read(), endpoint: asked.endpoint };
            self.visit(first);
            candidates.extend(self.known[&first].iter().map(|(&target, &caused)| (first, target, caused)));
        }
        let (first, target, caused) =
            candidates.into_iter().min_by_key(|(.., caused)| (Reverse(caused.requests), caused.heaviest.hops))?;
        let next = |arrival: &Arrival| Some(self.known[arrival].get(&target)?.heaviest.to);
        let path = std::iter::successors(Some(first), next).take(caused.heaviest.hops + 1);
        Some((caused.requests, path.map(|arrival| arrival.service).collect()))
    }

    fn visit(&mut self, arrival: Arrival) {
        if self.known.contains_key(&arrival) {
            return;
        }
        self.is_on_path[arrival.service] = true;
        let caused = self.follow(&self.plan_of(arrival.service), arrival);
        self.is_on_path[arrival.service] = false;
        self.known.insert(arrival, caused);
    }

    /// Returns the calls of a service, and its deliveries to workers. Each consumer group gets a message, and one worker in each.
    fn plan_of(&self, service: usize) -> CallPlan {
        let source = &self.scenario.services[service];
        let attempts = source.what.declaration().max_deliveries().map_or(1, u64::from);
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for worker in &self.scenario.services {
            let declaration = worker.what.declaration();
            if declaration.takes_from() == Some(source.name.as_str()) {
                let delivery =
                    CallPlan::Call { service: worker.name.clone(), attempts, is_read: None, endpoint: None };
                groups.entry(declaration.group()).or_default().push(delivery);
            }
        }
        let deliveries = CallPlan::ByKind {
            reads: Box::new(CallPlan::Each(Vec::new())),
            writes: Box::new(CallPlan::Each(groups.into_values().map(CallPlan::OneOf).collect())),
        };
        CallPlan::Each(vec![source.what.declaration().call_plan(), deliveries])
    }

    fn follow(&mut self, plan: &CallPlan, arrival: Arrival) -> CausedByService {
        match plan {
            CallPlan::Call { service, attempts, is_read, endpoint } => {
                let Some(service) = self.scenario.routes.place(service).filter(|&it| !self.is_on_path[it]) else {
                    return CausedByService::new();
                };
                let (is_read, endpoint) = (is_read.unwrap_or(arrival.is_read), endpoint.or(arrival.endpoint));
                let to = Arrival { service, is_read, endpoint };
                self.visit(to);
                let behind = self.known[&to].iter().map(|(&target, it)| (target, it.requests, it.heaviest.hops));
                let through_call = |(target, requests, hops): (usize, u64, usize)| {
                    let requests = requests.saturating_mul(*attempts);
                    (target, Caused { requests, heaviest: HeaviestCall { to, requests, hops: hops + 1 } })
                };
                behind.chain([(service, 1, 0)]).map(through_call).collect()
            }
            CallPlan::Each(plans) => self.combine(plans, arrival, |one, other| Caused {
                requests: one.requests.saturating_add(other.requests),
                heaviest: if other.heaviest.requests > one.heaviest.requests { other.heaviest } else { one.heaviest },
            }),
            CallPlan::OneOf(plans) => {
                self.combine(plans, arrival, |one, other| if other.requests > one.requests { other } else { one })
            }
            CallPlan::ByKind { reads, writes } => self.follow(if arrival.is_read { reads } else { writes }, arrival),
            CallPlan::ByEndpoint(branches) => {
                let own = branches.iter().find(|(endpoint, _)| Some(*endpoint) == arrival.endpoint);
                own.map(|(_, plan)| self.follow(plan, arrival)).unwrap_or_default()
            }
        }
    }

    fn combine(
        &mut self,
        plans: &[CallPlan],
        arrival: Arrival,
        merge: fn(Caused, Caused) -> Caused,
    ) -> CausedByService {
        let mut all = CausedByService::new();
        for plan in plans {
            for (target, caused) in self.follow(plan, arrival) {
                all.entry(target).and_modify(|known| *known = merge(*known, caused)).or_insert(caused);
            }
        }
        all
    }
}
