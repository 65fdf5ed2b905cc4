//! Builds the initial simulation of a scenario.

use std::sync::Arc;

use partita_host::{BuildError, Builder, Key, NodeSet, OptionalRecords, ServiceRules, Simulation};

use crate::format::chaos::DrawnChaos;
use crate::model::deployable::Watched;
use crate::model::scenario::{Scenario, ServiceSpec};

/// How to run a scenario.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RunOptions {
    /// The seed of all random choices.
    pub seed: u64,
    /// Whether to keep every record of the trace. That never changes the result. If the records do not fit into the memory
    /// limit, the trace has only the first ones, a note says so, and the run has no messages, exchanges or gauges.
    pub keep_trace: bool,
}

impl Scenario {
    /// Builds the initial simulation, without faults and load.
    pub(crate) fn simulation(
        &self,
        options: RunOptions,
        chaos: Option<&DrawnChaos>,
    ) -> Result<Simulation, BuildError> {
        let mut builder = Builder::new(options.seed);
        for _ in 1..self.zones.len() {
            builder.zone();
        }
        builder.links(self.link.clone()).limits(self.limits);
        for (from, to, link) in &self.zone_links {
            builder.zone_link(*from, *to, link.clone());
        }
        for (from, to, link) in &self.node_links {
            builder.link(*from, *to, link.clone());
        }
        if options.keep_trace {
            builder.keep_trace();
        }
        if self.shuffle_ties {
            builder.shuffle_ties();
        }
        if let Some(priorities) = self.priorities {
            builder.prioritize(priorities);
        }
        let needs = self.hypothesis.needs();
        let behind_queues = self.stores_of_queued_writes();
        let others =
            |number: usize| chaos.and_then(|chaos| chaos.others.get(number)).unwrap_or(&self.services[number].others);
        for (number, service) in self.services.iter().enumerate() {
            let ServiceSpec { name, what, machine, placement, .. } = service;
            let may_lose_writes = what.declaration().reports_destroyed_writes && self.may_kill(service);
            let order = !self.is_folded() && (needs.order || behind_queues.contains(&number) || may_lose_writes);
            let watched = Watched { invariants: needs.invariants, order };
            what.deploy(name, placement, &machine.host, watched, others(number), &mut builder);
        }
        let drawn = chaos.map_or(&[][..], |chaos| &chaos.points);
        self.points.iter().chain(drawn).for_each(|switch| switch.switch_on(&mut builder));
        for client in &self.clients {
            builder.client(&client.name, client.zone);
        }
        let mut simulation = builder.finish()?;
        self.limit_callers(&mut simulation);
        if needs.notes {
            simulation.keep_notes();
        }
        if self.needs_calls() {
            self.keep_needed_calls(&mut simulation);
        }
        for (number, ServiceSpec { name, what, machine, upgrades, operated, .. }) in self.services.iter().enumerate()
        {
            if others(number).is_empty() {
                simulation.declare_fixed_settings(name);
            }
            simulation.plan_machines(name, &machine.size, upgrades);
            let versions = || std::iter::once(what).chain(others(number)).map(|version| version.declaration());
            let returns_messages = versions().map(|it| it.redelivers_on_disconnect).collect();
            let lease = versions().filter_map(|it| it.lease).min();
            let replicas = simulation.replicas(name).enumerate();
            let volatile =
                replicas.filter(|&(number, _)| !machine.is_persistent && !what.declaration().is_witness(number));
            let volatile = volatile.map(|(_, node)| node).collect();
            simulation.declare_rules(
                name,
                ServiceRules {
                    tcp_backoff: operated.tcp_backoff,
                    tcp: operated.tcp,
                    returns_messages,
                    lease,
                    volatile,
                },
            );
            let what = Arc::clone(what);
            simulation.declare_leader_rule(name, move |request| what.needs_leader(request));
        }
        self.count_stores(&mut simulation);
        self.declare_side_writes(&mut simulation);
        self.declare_replica_reads(&mut simulation);
        self.declare_groups(&mut simulation);
        if let Some(flag) = self.context.cancelled {
            simulation.cancelled_by(flag);
        }
        Ok(simulation)
    }

    /// Lets the estimate of memory include the data of each store.
    fn count_stores(&self, simulation: &mut Simulation) {
        let mut replicas = Vec::new();
        let mut copies = 0;
        for (_, store) in self.services.iter().enumerate().filter(|&(index, _)| self.routes.is_store(index)) {
            let nodes: Vec<_> = simulation.replicas(&store.name).collect();
            copies += store.what.holders(&[Key(0)], &nodes).first().map_or(0, |holders| holders.len() as u64);
            replicas.extend(nodes);
        }
        simulation.count_stores(replicas, copies);
    }

    fn keep_needed_calls(&self, simulation: &mut Simulation) {
        let reads = self.needed_reads();
        let callees = reads.callees.iter().flat_map(|&it| simulation.replicas(&self.services[it].name)).collect();

        let replicas = self.services.iter().flat_map(|service| simulation.replicas(&service.name));
        let clients = self.clients.iter().filter(|_| reads.includes_clients).map(|client| client.node);
        simulation.keep_needed_calls(replicas.chain(clients).collect(), callees);
    }

    /// Returns the optional records of a run without a trace.
    pub(crate) fn optional_records(&self, requests: bool) -> OptionalRecords {
        OptionalRecords { requests, calls_with_requests: requests && self.explains_by_calls(), ..Default::default() }
    }

    /// Tells callers which services may write in response to any request, either directly or through other services.
    fn declare_side_writes(&self, simulation: &mut Simulation) {
        if self.side_calls() != partita_store::SideCalls::Writes {
            return;
        }
        for (place, service) in self.services.iter().enumerate() {
            if self.writes_for_reads(place) {
                simulation.declare_side_writes(&service.name);
            }
        }
    }

    /// Tells callers which stores honour read preferences, and removes the witnesses of these stores from the callers' replica
    /// lists.
    fn declare_replica_reads(&self, simulation: &mut Simulation) {
        for service in self.services.iter().filter(|service| service.what.declaration().serves_replica_reads()) {
            simulation.declare_replica_reads(&service.name);
            let nodes = simulation.replicas(&service.name).enumerate();
            let with_data = nodes.filter(|(number, _)| !service.what.declaration().is_witness(*number));
            simulation.list_replicas(&service.name, &with_data.map(|(_, node)| node).collect());
        }
    }

    /// Tells services which consumer groups read them. A consuming service reports the metrics of its initial group.
    fn declare_groups(&self, simulation: &mut Simulation) {
        for service in &self.services {
            for (version, kind) in service.versions().map(|kind| kind.declaration()).enumerate() {
                if let (Some(source), Some(group)) = (kind.takes_from(), kind.group()) {
                    simulation.declare_group(source, group, (version == 0).then_some(&service.name));
                }
            }
        }
    }

    /// Restricts each service that has a list of `callers` to the clients and services on that list.
    fn limit_callers(&self, simulation: &mut Simulation) {
        for service in &self.services {
            let Some(callers) = &service.operated.callers else { continue };
            let is_allowed = |name: &str| callers.iter().any(|caller| caller.value == name);
            let clients = self.clients.iter().filter(|client| is_allowed(&client.name)).map(|client| client.node);
            let services = self.services.iter().filter(|service| is_allowed(&service.name));
            let replicas = services.flat_map(|service| simulation.replicas(&service.name).collect::<Vec<_>>());
            let allowed: NodeSet = clients.chain(replicas).collect();
            simulation.limit_callers(&service.name, &allowed);
        }
    }
}
