//! The figures of elections: how often the leader of a service changed, and how long that took after a crash.

use std::collections::BTreeSet;

use partita_check::{Figure, LEADER, Quantity, Subject};
use partita_fault::FaultReport;
use partita_host::{NodeId, RoleTaken, Simulation};
use partita_kernel::{Span, Time};

use crate::format::faults::{Harm, harm};
use crate::model::scenario::Scenario;

/// The terms of the leaders of one shard, or of a service without shards, in order of time.
type Terms<'a> = Vec<&'a RoleTaken>;

/// The leaders of a run.
pub(crate) struct Elections<'a> {
    /// The services that had a leader, each with its shards.
    services: Vec<(&'a String, Vec<Terms<'a>>)>,
    end_of_warm_up: Time,
}

impl<'a> Elections<'a> {
    pub(crate) fn of(scenario: &'a Scenario, simulation: &'a Simulation) -> Self {
        let roles = simulation.roles();
        let leaders = roles.iter().enumerate().filter(|(_, taken)| taken.role == LEADER);
        let places_by_node: BTreeSet<_> = leaders.map(|(place, taken)| (taken.node, place)).collect();
        let terms_of = |shard: &[NodeId]| -> Terms<'a> {
            let own = places_by_node.range((shard[0], 0)..=(shard[shard.len() - 1], usize::MAX));
            let places: BTreeSet<_> = own.map(|&(_, place)| place).collect();
            places.into_iter().map(|place| &roles[place]).collect()
        };

        let mut services = Vec::new();
        for service in &scenario.services {
            let replicas: Vec<_> = simulation.replicas(&service.name).collect();
            let shards: Vec<_> = service.groups(&replicas).map(terms_of).filter(|it| !it.is_empty()).collect();
            if !shards.is_empty() {
                services.push((&service.name, shards));
            }
        }
        Self { services, end_of_warm_up: Time::ZERO + scenario.warm_up }
    }

    /// Returns `leader_changes` of each service: the terms that began after the warm-up, without the first of each shard.
    pub(crate) fn leader_changes(&self) -> impl Iterator<Item = Figure> {
        self.services.iter().map(|(name, shards)| {
            let changes = shards.iter().flat_map(|terms| &terms[1..]).filter(|term| term.at >= self.end_of_warm_up);
            let quantity = Quantity::Count(changes.count() as u64);
            Figure { name: "leader_changes", subject: Subject::Service((*name).clone()), quantity }
        })
    }

    /// Returns `time_to_new_leader` of each service whose leader crashed after the warm-up: the mean over these crashes.
    pub(crate) fn times_to_new_leader(&self, faults: &[FaultReport]) -> Vec<Figure> {
        let crashes: Vec<_> = faults.iter().filter(|fault| harm(fault.kind) == Some(Harm::Kills)).collect();

        let mut figures = Vec::new();
        for (name, shards) in &self.services {
            let gaps: Vec<_> = shards.iter().flat_map(|terms| self.gaps_after_crashes(terms, &crashes)).collect();
            if gaps.is_empty() {
                continue;
            }

            let sum: Option<u64> = gaps.iter().map(|gap| gap.map(Span::as_nanos)).sum();
            let quantity =
                sum.map_or(Quantity::Never, |sum| Quantity::Time(Span::from_nanos(sum / gaps.len() as u64)));
            figures.push(Figure { name: "time_to_new_leader", subject: Subject::Service((*name).clone()), quantity });
        }
        figures
    }

    /// Returns the time from each crash of a leader until the next term; `None` if no term followed.
    fn gaps_after_crashes(&self, terms: &[&RoleTaken], crashes: &[&FaultReport]) -> Vec<Option<Span>> {
        let mut gaps = Vec::new();
        for (place, term) in terms.iter().enumerate() {
            let has_crashed =
                crashes.iter().any(|crash| crash.start == term.until && crash.targets.contains(&term.node));
            let Some(crash) = term.until.filter(|&at| has_crashed && at >= self.end_of_warm_up) else { continue };

            // A leader that had been replaced before it crashed causes no gap.
            let next = terms.get(place + 1);
            if next.is_none_or(|next| next.at >= crash) {
                gaps.push(next.map(|next| next.at.since(crash)));
            }
        }
        gaps
    }
}
