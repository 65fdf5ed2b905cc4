//! The nodes that each request of the control run has called. They give the share of the requests that a fault hits by itself,
//! and the load that each flow puts on each limit.

use std::collections::BTreeMap;
use std::ops::Range;

use partita_host::{EndpointId, SpanKind, SpanTrees};
use partita_kernel::{Span, Time};
use partita_scenario::Run;
use partita_scenario::settings::design::DesignFacts;

use super::timeline::{flow_of, seconds};

/// More requests of one flow would not change its shares.
const KEPT_REQUESTS: usize = 5_000;

pub(super) struct Contacts {
    /// For each flow and each of its requests, the callee of each call.
    callees: Vec<Vec<Vec<usize>>>,
    /// The calls per second that each node has got.
    rates: Vec<f64>,
    /// The load of each flow on each occupation of each service. Probes belong to no flow.
    usages: BTreeMap<(usize, Occupation), BTreeMap<Option<usize>, Usage>>,
}

/// Something on which a service spends time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Occupation {
    Requests,
    Messages,
    Computing,
    Calls {
        callee: usize,
    },
    /// The calls of other services to one of its endpoints.
    Endpoint(EndpointId),
}

#[derive(Clone, Copy, Default)]
pub(super) struct Usage {
    pub(super) per_second: f64,
    /// The average number at once, in all replicas together.
    pub(super) concurrent: f64,
}

impl std::ops::Add for Usage {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self { per_second: self.per_second + other.per_second, concurrent: self.concurrent + other.concurrent }
    }
}

impl Contacts {
    pub(super) fn of(facts: &DesignFacts, run: &Run, window: &Range<Span>) -> Self {
        let mut contacts = Self {
            callees: vec![Vec::new(); facts.flows.len()],
            rates: vec![0.0; run.names.len()],
            usages: BTreeMap::new(),
        };
        let Some(trees) = &run.records.spans else { return contacts };
        let is_in_window = |at: Time| window.contains(&at.since(Time::ZERO));

        for call in trees.all().iter().filter(|span| span.kind == SpanKind::Call && is_in_window(span.start)) {
            contacts.rates[call.peer.0 as usize] += 1.0 / seconds(window.end - window.start);
        }

        let mut flows_of_spans = vec![None; trees.all().len()];
        let roots: Vec<_> = facts.clients.iter().map(|client| trees.roots_of(&client.name)).collect();
        for operation in run.load_operations().iter().filter(|operation| is_in_window(operation.intended)) {
            let flow = flow_of(facts, run, operation.client, operation.number, &operation.request);
            let Some(flow) = flow else { continue };

            let mut callees = Vec::new();
            let mut open = Vec::from_iter(roots[operation.client as usize](operation.number));
            while let Some(index) = open.pop() {
                let span = &trees.all()[index];
                flows_of_spans[index] = Some(flow);
                callees.extend((span.kind == SpanKind::Call).then_some(span.peer.0 as usize));
                open.extend(trees.children(index));
            }
            if contacts.callees[flow].len() < KEPT_REQUESTS {
                contacts.callees[flow].push(callees);
            }
        }

        contacts.add_usages(facts, trees, &flows_of_spans, window);
        contacts
    }

    fn add_usages(&mut self, facts: &DesignFacts, trees: &SpanTrees, flows: &[Option<usize>], window: &Range<Span>) {
        let services = facts.services.iter().enumerate();
        let services_of_nodes: Vec<_> =
            services.flat_map(|(index, it)| it.nodes.clone().map(move |_| index)).collect();
        let length = seconds(window.end - window.start);

        for (index, span) in trees.all().iter().enumerate() {
            let [start, end] = [span.start, span.end].map(|at| at.since(Time::ZERO).clamp(window.start, window.end));
            let has_begun_within = window.contains(&span.start.since(Time::ZERO));
            let usage =
                Usage { per_second: f64::from(has_begun_within) / length, concurrent: seconds(end - start) / length };
            let mut add = |service, occupation| {
                let sum = self.usages.entry((service, occupation)).or_default().entry(flows[index]).or_default();
                *sum = *sum + usage;
            };

            let Some(&service) = services_of_nodes.get(span.node.0 as usize) else { continue };
            match (span.kind, services_of_nodes.get(span.peer.0 as usize)) {
                (SpanKind::Serve, _) => add(service, Occupation::Requests),
                (SpanKind::Delivery, _) => add(service, Occupation::Messages),
                (SpanKind::Work, _) => add(service, Occupation::Computing),
                (SpanKind::Call, Some(&callee)) => {
                    add(service, Occupation::Calls { callee });
                    if let Some(endpoint) = trees.summary(index).endpoint {
                        add(callee, Occupation::Endpoint(endpoint));
                    }
                }
                _ => {}
            }
        }
    }

    pub(super) fn usage(&self, service: usize, occupation: Occupation) -> Usage {
        let by_flow = self.usages.get(&(service, occupation)).into_iter().flatten();
        by_flow.fold(Usage::default(), |sum, (_, &usage)| sum + usage)
    }

    pub(super) fn usage_by_flow(&self, service: usize, occupation: Occupation, flow: usize) -> Usage {
        self.usages
            .get(&(service, occupation))
            .and_then(|by_flow| by_flow.get(&Some(flow)))
            .copied()
            .unwrap_or_default()
    }

    pub(super) fn rate(&self, nodes: &Range<usize>) -> f64 {
        self.rates[nodes.clone()].iter().sum()
    }

    /// Returns those of some nodes that get about as many calls as any of the others.
    pub(super) fn busy_nodes(&self, nodes: Range<usize>) -> impl Iterator<Item = usize> {
        let highest = self.rates[nodes.clone()].iter().copied().fold(0.0, f64::max);
        nodes.filter(move |&node| highest > 0.0 && self.rates[node] >= 0.7 * highest)
    }

    /// Returns the share of a flow's requests that are hit if each call to these nodes is hit with this probability.
    pub(super) fn share_hit(&self, flow: usize, nodes: &Range<usize>, probability: f64) -> f64 {
        let requests = &self.callees[flow];
        let hit = requests.iter().map(|callees| {
            let calls = callees.iter().filter(|callee| nodes.contains(callee));
            1.0 - calls.map(|_| 1.0 - probability).product::<f64>()
        });
        hit.sum::<f64>() / requests.len().max(1) as f64
    }
}
