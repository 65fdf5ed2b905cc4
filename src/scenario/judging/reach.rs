//! Reachability between nodes over time. It decides whether an unanswered operation was unavailable by design.
//!
//! Computed from the faults alone, never from what a store says.

use std::collections::BTreeMap;

use partita_host::{NodeId, NodeSet, Request, Simulation};
use partita_kernel::Time;
use partita_load::History;

use crate::fields::model::Scenario;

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

impl Connections<'_> {
    /// Whether a caller could be served: some replica that it can reach can serve, with all the services that it needs for that.
    /// `known` has the replicas of which that is found out, or is being found out: a circle serves no caller.
    pub(crate) fn serves(
        &self,
        (caller, service): (NodeId, usize),
        request: &Request,
        known: &mut BTreeMap<NodeId, bool>,
    ) -> bool {
        let what = &self.scenario.services[service].what;
        let needs = if self.at_first { what.needs_at_first(request) } else { what.needs(request) };
        let in_reach = (self.reachable)(caller);
        self.replicas[service].iter().copied().filter(|&replica| in_reach.contains(replica)).any(|replica| {
            if let Some(&serves) = known.get(&replica) {
                return serves;
            }
            known.insert(replica, false);
            let serves = what.can_serve(request, replica, &(self.reachable)(replica), &self.replicas[service])
                && needs.iter().all(|needed| {
                    let needed = self.scenario.services.iter().position(|service| service.name == needed.service);
                    needed.is_some_and(|needed| self.serves((replica, needed), request, known))
                });
            known.insert(replica, serves);
            serves
        })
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
    pub(crate) fn unavailable_by_design(&self, scenario: &Scenario, history: &History, end: Time) -> Vec<bool> {
        let servable = |operation: &partita_load::Operation, epoch: &[NodeSet]| {
            let Some(client) = scenario.clients.get(operation.client as usize) else { return true };
            let reachable = |node| self.reachable(epoch, node);
            let seen = Connections { scenario, replicas: &self.replicas, reachable: &reachable, at_first: false };
            seen.serves((client.node, client.service), &operation.request, &mut BTreeMap::new())
        };
        let until = |index: usize| self.epochs.get(index + 1).map_or(end, |&(at, _)| at);
        let judge = |operation: &partita_load::Operation| {
            let overlaps = |(index, (from, _)): &(usize, &(Time, Vec<NodeSet>))| {
                *from <= operation.completed && operation.invoked <= until(*index)
            };
            !operation.outcome.is_answered()
                && self.epochs.iter().enumerate().filter(overlaps).any(|(_, (_, epoch))| !servable(operation, epoch))
        };
        history.operations.iter().map(judge).collect()
    }
}
