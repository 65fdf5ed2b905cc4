//! The time from the crash of a leader until its service has a new one.

use partita_check::{Figure, LEADER, Quantity, Subject};
use partita_fault::FaultReport;
use partita_host::{NodeId, RoleTaken, Simulation};
use partita_kernel::{Span, Time};

use crate::format::faults::{Harm, harm};
use crate::model::scenario::{Scenario, ServiceSpec};

/// Returns `time_to_new_leader` of each service whose leader crashed after the warm-up: the mean over these crashes.
pub(crate) fn figures(scenario: &Scenario, simulation: &Simulation, faults: &[FaultReport]) -> Vec<Figure> {
    let crashes: Vec<_> = faults.iter().filter(|fault| harm(fault.kind) == Some(Harm::Kills)).collect();
    let crash_of = |term: &RoleTaken| {
        let is_its = |crash: &&FaultReport| crash.start == term.until && crash.targets.contains(&term.node);
        term.until.filter(|&at| at >= Time::ZERO + scenario.warm_up && crashes.iter().any(is_its))
    };
    let of_service = |service @ ServiceSpec { name, .. }: &ServiceSpec| {
        let replicas: Vec<_> = simulation.replicas(name).collect();
        let terms = simulation.roles().iter().filter(|it| it.role == LEADER && replicas.contains(&it.node));
        let terms: Vec<_> = terms.collect();
        let shard = |node: NodeId| (node.0 - replicas[0].0) / service.group_size();
        let gap = |(place, term): (usize, &&RoleTaken)| {
            let crash = crash_of(term)?;
            let next = terms[place + 1..].iter().find(|next| shard(next.node) == shard(term.node));
            // A leader that had been replaced before it crashed causes no gap.
            next.is_none_or(|next| next.at >= crash).then(|| next.map(|next| next.at.since(crash).as_nanos()))
        };
        let gaps: Vec<Option<u64>> = terms.iter().enumerate().filter_map(gap).collect();
        let sum = (!gaps.is_empty()).then(|| gaps.iter().copied().sum::<Option<u64>>())?;
        let quantity = sum.map_or(Quantity::Never, |sum| Quantity::Time(Span::from_nanos(sum / gaps.len() as u64)));
        Some(Figure { name: "time_to_new_leader", subject: Subject::Service(name.clone()), quantity })
    };
    scenario.services.iter().filter(|_| !crashes.is_empty()).filter_map(of_service).collect()
}
