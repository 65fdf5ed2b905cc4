//! Reachability between nodes over time. It decides whether an unanswered operation was unavailable by design.
//!
//! Computed from the faults alone, never from what a store says.

use std::collections::BTreeMap;

use partita_host::{EndpointId, NodeId, NodeSet, Simulation};
use partita_kernel::Time;
use partita_load::Recording;
use partita_store::{CallSelection, RoutedRequest};

use crate::model::scenario::Scenario;

/// The connections of a run over time.
#[derive(Clone)]
pub(crate) struct Reach {
    /// Every client, and every replica that is called.
    contacts: Vec<NodeId>,
    /// The replicas of each service.
    replicas: Vec<Vec<NodeId>>,
    /// From each instant on, the nodes that each of the contacts could talk to.
    epochs: Vec<(Time, Vec<NodeSet>)>,
}

/// The connections at one instant.
pub(crate) struct Connections<'a> {
    pub(crate) scenario: &'a Scenario,
    /// The replicas of each service.
    pub(crate) replicas: &'a [Vec<NodeId>],
    /// The nodes that a node can talk to, itself included unless it is down.
    pub(crate) reachable: &'a dyn Fn(NodeId) -> NodeSet,
    /// Whether all replicas have just started, and remember nothing.
    pub(crate) at_first: bool,
}

/// Whether a replica serves: by whether the request is a read, its endpoint, and whether it may have any key.
type KnownReplicas = BTreeMap<(NodeId, bool, Option<EndpointId>, bool), bool>;

impl Connections<'_> {
    /// Whether a caller could be served: some replica that it can reach can serve, with all the services that it needs for that.
    /// `known` has the replicas of which that is found out, or is being found out: a circle serves no caller.
    pub(crate) fn serves(&self, call: (NodeId, usize), asked: &RoutedRequest, known: &mut KnownReplicas) -> bool {
        // Before a run, a request is an example for all keys.
        self.serves_keys(call, (asked, self.at_first), known)
    }

    /// The same for the key of the request, or for any key, which needs every shard.
    fn serves_keys(
        &self,
        (caller, service): (NodeId, usize),
        (asked, is_any_key): (&RoutedRequest, bool),
        known: &mut KnownReplicas,
    ) -> bool {
        let (spec, replicas) = (&self.scenario.services[service], &self.replicas[service]);
        let selection = if self.at_first { CallSelection::NeededAtFirst } else { CallSelection::Needed };
        let (needs, request) = (spec.what.onward(asked, selection).calls, &asked.request);
        let in_reach = (self.reachable)(caller);
        let mut serves = |replica: NodeId| {
            let id = (replica, request.is_read(), asked.endpoint, is_any_key);
            if let Some(&serves) = known.get(&id) {
                return serves;
            }
            known.insert(id, false);
            let serves = spec.what.can_serve(request, replica, &(self.reachable)(replica), replicas)
                && needs.iter().all(|needed| {
                    // A generated request may have drawn its key.
                    let asked = (&needed.asked, is_any_key || needed.is_generated);
                    let service = self.scenario.routes.place(&needed.service);
                    service.is_some_and(|service| self.serves_keys((replica, service), asked, known))
                });
            known.insert(id, serves);
            serves
        };
        let own = spec.shard_for(request);
        let mut needed = (0..).zip(spec.groups(replicas)).filter(|&(shard, _)| is_any_key || shard == own);
        needed.all(|(_, group)| group.iter().any(|&replica| in_reach.contains(replica) && serves(replica)))
    }
}

impl Reach {
    pub(crate) fn new(simulation: &Simulation, scenario: &Scenario) -> Self {
        let called = scenario.clients.iter().flat_map(|client| client.targets.iter().copied().chain([client.node]));
        let mut contacts: Vec<_> = called.collect();
        let replicas: Vec<Vec<_>> =
            scenario.services.iter().map(|service| simulation.replicas(&service.name).collect()).collect();
        if scenario.has_calls_between_services() {
            contacts.extend(replicas.iter().flatten());
        }
        contacts.sort_unstable();
        contacts.dedup();
        let mut reach = Self { contacts, replicas, epochs: Vec::new() };
        reach.look(simulation);
        reach
    }

    /// Looks at the connections after something has changed them.
    pub(crate) fn look(&mut self, simulation: &Simulation) {
        let now: Vec<_> = self.contacts.iter().map(|&node| simulation.reachable(node)).collect();
        match self.epochs.last_mut() {
            Some((_, last)) if *last == now => {}
            Some((at, last)) if *at == simulation.now() => *last = now,
            _ => self.epochs.push((simulation.now(), now)),
        }
    }

    fn reachable(&self, epoch: &[NodeSet], from: NodeId) -> NodeSet {
        self.contacts.binary_search(&from).map(|index| epoch[index].clone()).unwrap_or_default()
    }

    /// The replicas of a service.
    pub(crate) fn replicas(&self, service: usize) -> &[NodeId] {
        &self.replicas[service]
    }

    /// The nodes that a node could talk to at an instant.
    pub(crate) fn reachable_at(&self, from: NodeId, at: Time) -> NodeSet {
        let epoch = self.epochs.partition_point(|&(since, _)| since <= at).saturating_sub(1);
        self.reachable(&self.epochs[epoch].1, from)
    }

    /// By operation: whether it was not answered, and at some instant while it was open no replica that its client
    /// could reach could have served it.
    pub(crate) fn unavailable_by_design(&self, scenario: &Scenario, recording: &Recording, end: Time) -> Vec<bool> {
        let servable = |operation: &partita_load::Operation, epoch: &[NodeSet]| {
            let Some(client) = scenario.clients.get(operation.client as usize) else { return true };
            let reachable = |node| self.reachable(epoch, node);
            let seen = Connections { scenario, replicas: &self.replicas, reachable: &reachable, at_first: false };
            let endpoint = recording.endpoint(operation.client, operation.number);
            let asked = RoutedRequest { request: operation.request.clone(), endpoint };
            seen.serves((client.node, client.service), &asked, &mut BTreeMap::new())
        };
        let until = |index: usize| self.epochs.get(index + 1).map_or(end, |&(at, _)| at);
        let judge = |operation: &partita_load::Operation| {
            let overlaps = |(index, (from, _)): &(usize, &(Time, Vec<NodeSet>))| {
                *from <= operation.completed && operation.invoked <= until(*index)
            };
            !operation.outcome.is_answered()
                && self.epochs.iter().enumerate().filter(overlaps).any(|(_, (_, epoch))| !servable(operation, epoch))
        };
        recording.history.operations.iter().map(judge).collect()
    }
}
