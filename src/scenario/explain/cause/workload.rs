//! The load behind an overload: its rate and senders, its trigger, and the reaction of an autoscaler.

use std::collections::BTreeMap;

use partita_check::Phase;
use partita_fault::FaultReport;
use partita_host::NodeId;
use partita_kernel::{Span, Time};

use super::demand::{Demand, Sender};
use super::diagnosis::{Diagnosis, ServiceState};
use super::faults::{Whereabouts, active_at, fault_names, last_end};
use super::overload::{BUSY, Saturation};
use super::slowdown::Slowdown;
use crate::explain::facts::chain::Chain;
use crate::explain::facts::load::{LoadCause, Rate, ScalingDecision, ScalingSignal, SenderName, Sent, Workload};
use crate::explain::facts::time::{BusyCores, Condition};
use crate::explain::facts::weaknesses::{LastingHarm, Weakness};
use crate::format::faults::{Harm, harm};
use crate::model::service::{ScaleSpec, Target};

/// The maximum number of senders in a workload.
const SENDERS: usize = 3;

/// The shortest time with which the load of an interval is compared.
const SHORTEST_BEFORE: Span = Span::from_millis(500);

/// Whether a value is at least half as large again as an earlier one. Smaller changes may be chance.
const fn has_grown(now: u128, before: u128) -> bool {
    now * 2 >= before * 3
}

/// Returns the end of the calm time before an overload and its triggers.
fn calm_until(overloaded: Time, triggers: &[&FaultReport]) -> Time {
    triggers.iter().filter_map(|fault| fault.start).fold(overloaded, Time::min)
}

impl Diagnosis<'_, '_> {
    /// Finds that these nodes could not keep up, who sent their work, and after which faults the overload began.
    pub(crate) fn overload(&self, nodes: &[NodeId], places: &[Whereabouts]) -> Option<Slowdown> {
        let Saturation { busy, interval, build_up, most_waiting, mut triggers } =
            self.explainer.saturation(&self.load, nodes, places)?;
        if !self.report_once(ServiceState::Overload, nodes[0]) {
            return Some(Slowdown { condition: Some(Condition::Overloaded(None)), behind: Chain::default() });
        }

        // A mean of a few long jobs and many short requests would describe neither.
        if let Some(jobs) = interval.filter(|_| triggers.is_empty()).and_then(|_| self.long_jobs(nodes, places)) {
            return Some(Slowdown { condition: Some(Condition::Overloaded(None)), behind: jobs.into() });
        }
        if build_up.is_some_and(|interval| self.is_due_to_surge(nodes, interval, &triggers)) {
            triggers.retain(|fault| harm(fault.kind) != Some(Harm::Slows));
        }

        // If the backlog grew mostly after its trigger, as in a retry storm, the capacity during the trigger does not explain it.
        let ended = last_end(&triggers);
        let measured = build_up.map(|(from, to)| {
            (ended.filter(|&end| from < end && end.since(from) < to.since(end)).unwrap_or(from), to)
        });
        let workload = measured.and_then(|interval| self.workload(nodes, interval, &triggers));
        // Nodes that work off an earlier backlog are busy under a load that they can carry.
        let excess = workload.filter(|it| it.rate.0 * 100 >= it.capacity.0 * BUSY);

        self.note_overload((nodes, places), excess.as_ref(), &triggers);
        let has_outlasted = self.weaknesses.note(|| {
            // The settings of an upgrade stay in force after its end.
            if self.phase != Phase::After || triggers.iter().any(|fault| fault.kind == "rolling_upgrade") {
                return None;
            }
            let ended = ended?;
            Some(Weakness::Outlasted { harm: LastingHarm::Overload(fault_names(&triggers)), ended })
        });

        let behind = Chain::from(excess.map(|it| LoadCause::Demand(Workload { is_of_build_up: true, ..it })))
            .then(fault_names(&triggers).non_empty().filter(|_| !has_outlasted).map(LoadCause::Trigger))
            .then(self.stampede(nodes, places))
            .then(build_up.and_then(|interval| self.scaling(nodes[0], interval)));
        let cores = BusyCores { percent: busy, interval, most_waiting };
        Some(Slowdown { condition: Some(Condition::Overloaded(Some(cores))), behind })
    }

    /// Whether a surge is among the triggers, and the work in an interval was for first attempts at their usual cost. Then a fault
    /// that slows something has not added to it.
    fn is_due_to_surge(&self, nodes: &[NodeId], interval: (Time, Time), triggers: &[&FaultReport]) -> bool {
        if triggers.len() < 2 || triggers.iter().all(|fault| harm(fault.kind) != Some(Harm::Loads)) {
            return false;
        }

        let now = self.explainer.demand(nodes, interval);
        let before = self.explainer.demand(nodes, (Time::ZERO, calm_until(interval.0, triggers)));
        now.senders.iter().all(|(sender, _)| matches!(sender, Sender::Origin(_)))
            && now.cost.zip(before.cost).is_some_and(|(now, before)| now.times(10) <= before.times(11))
    }

    /// Measures the load on some nodes in an interval, and compares it with the time before that and before the `triggers`.
    pub(crate) fn workload(
        &self,
        nodes: &[NodeId],
        interval: (Time, Time),
        triggers: &[&FaultReport],
    ) -> Option<Workload> {
        let explainer = self.explainer;
        let Demand { requests, rate, redirected, cost, senders } = explainer.demand(nodes, interval);
        let cost = cost.filter(|cost| !cost.is_zero() && requests > 0)?;

        let length = u128::from(interval.1.since(interval.0).as_nanos().max(1));
        let mean_cores = explainer.core_time(nodes, interval).filter(|&time| time > 0)? * Rate::ONE.0 / length;
        let capacity = Rate::from_millionths(mean_cores * 1_000_000_000 / u128::from(cost.as_nanos()));

        // An earlier fault, such as a partition that kept the requests away, would distort the usual load.
        let starts = explainer.run.faults.iter().filter_map(|fault| fault.start);
        let late_starts = starts.filter(|start| start.since(Time::ZERO) >= SHORTEST_BEFORE);
        let calm = late_starts.fold(calm_until(interval.0, triggers), Time::min);
        let before = (calm.since(Time::ZERO) >= SHORTEST_BEFORE).then(|| explainer.demand(nodes, (Time::ZERO, calm)));
        let before = before.filter(|before| before.requests > 0);

        let total: u128 = senders.iter().map(|&(_, nanos)| nanos).sum();
        let shares =
            senders.iter().map(|&(sender, nanos)| (((nanos * 100 + total / 2) / total.max(1)) as u64, sender));
        let shares = shares.take(SENDERS).filter(|&(share, _)| share > 0);

        Some(Workload {
            service: explainer.owner(nodes[0]),
            rate,
            rate_before: before.as_ref().map(|it| it.rate).filter(|before| has_grown(rate.0, before.0)),
            capacity,
            cost,
            cost_before: before
                .and_then(|it| it.cost)
                .filter(|it| has_grown(cost.as_nanos().into(), it.as_nanos().into())),
            is_of_build_up: false,
            redirected: (redirected * 10 >= requests).then(|| redirected * 100 / requests),
            senders: shares.map(|(share, sender)| (share, self.sender_name(sender, interval, triggers))).collect(),
        })
    }

    /// Finds how the autoscaler of a node's service reacted to an overload in an interval.
    pub(crate) fn scaling(&self, node: NodeId, (from, to): (Time, Time)) -> Option<LoadCause> {
        let run = self.explainer.run;
        let service = self.explainer.service(node)?;
        let decided = run.worked_life_cycles().0.iter().find(|it| it.service == service)?.scaler.as_ref()?.decided();
        let spec = &run.scenario.services[service];
        let ScaleSpec { ready_after, target, .. } = spec.operated.scale.as_ref()?.value;

        let mut raises = decided.windows(2).filter(|pair| pair[0].1 < pair[1].1).map(|pair| pair[1].0);
        let decision = if let Some(at) = raises.find(|&at| from < at + ready_after && at <= to) {
            ScalingDecision::Raised { at, ready_after }
        } else if decided.iter().rfind(|&&(at, _)| at <= from)?.1 == spec.regular_replicas() {
            ScalingDecision::AtMaximum(spec.regular_replicas())
        } else {
            ScalingDecision::Unchanged(match target {
                Target::Busy(_) => ScalingSignal::Busy,
                Target::Requests(_) => ScalingSignal::Requests,
                Target::Messages(_) => ScalingSignal::Messages,
            })
        };
        Some(LoadCause::Scaling(self.explainer.owner(node), decision))
    }

    /// Finds the largest sender of these spans, if they have several.
    pub(crate) fn largest_sender(&self, spans: &[usize], among: Sent) -> Option<LoadCause> {
        let mut counts = BTreeMap::<Sender, u64>::new();
        for &span in spans {
            *counts.entry(self.explainer.sender(span)).or_default() += 1;
        }

        let (&largest, count) = counts.iter().max_by_key(|(_, count)| **count).filter(|_| counts.len() > 1)?;
        let sender = self.sender_name(largest, (Time::ZERO, Time::ZERO), &[]);
        Some(LoadCause::LargestSender { among, percent: count * 100 / spans.len() as u64, sender })
    }

    /// Names a sender. A client comes with its surges in an interval, except for those among the `triggers`.
    fn sender_name(&self, sender: Sender, interval: (Time, Time), triggers: &[&FaultReport]) -> SenderName {
        let explainer = self.explainer;
        let node = match sender {
            Sender::Repeats(kind, node) => return SenderName::Repeats(kind, explainer.owner(node)),
            Sender::Origin(node) => node,
        };

        match explainer.run.scenario.clients.iter().find(|client| client.node == node) {
            None => SenderName::Background(explainer.owner(node)),
            Some(client) if client.written.batch.is_some() => SenderName::BatchJob(explainer.owner(node)),
            Some(_) => {
                let surges = active_at(&explainer.suspects, &[(node, interval)], |fault, harm| {
                    harm == Harm::Loads && triggers.iter().all(|trigger| trigger.id != fault.id)
                });
                SenderName::Client(explainer.owner(node), fault_names(&surges))
            }
        }
    }

    /// Finds the surges during which most of these spans began.
    pub(crate) fn surge(&self, spans: impl Iterator<Item = usize>) -> Option<LoadCause> {
        fault_names(&self.explainer.surges(spans)).non_empty().map(LoadCause::Surge)
    }
}
