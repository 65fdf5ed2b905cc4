//! The sentences on overload: when replicas could not keep up, what they were sent, and by whom.

use std::collections::BTreeMap;

use partita_check::Phase;
use partita_check::finding::{Text, text};
use partita_fault::FaultReport;
use partita_host::NodeId;
use partita_kernel::{Span, Time};

use crate::explain::cause::demand::{Demand, Sender};
use crate::explain::cause::faults::{Whereabouts, active_at};
use crate::explain::cause::overload::{BUSY, Saturation};
use crate::explain::cause::repetitions::RepeatKind;
use crate::explain::words::names::{named, percent, rounded, rounded_instant};
use crate::explain::words::sentences::{Account, Condition, with_fault};
use crate::format::faults::{Harm, harm};
use crate::model::service::{ScaleSpec, Target};

/// The maximum number of senders that a sentence names.
const SENDERS: usize = 3;

/// The shortest time with which the load of an interval is compared.
const SHORTEST_BEFORE: Span = Span::from_millis(500);

/// Whether a value is at least half as large again as an earlier one. Smaller changes may be chance.
fn has_grown(now: u64, before: u64) -> bool {
    u128::from(now) * 2 >= u128::from(before) * 3
}

pub(crate) const fn plural(kind: RepeatKind) -> &'static str {
    match kind {
        RepeatKind::Retry => "retries",
        RepeatKind::Hedge => "hedges",
        RepeatKind::Redelivery => "redeliveries",
        RepeatKind::Redirect => "redirected calls",
        RepeatKind::Failover => "changes of replica",
    }
}

impl<'a> Account<'_, 'a> {
    /// Returns the end of a sentence that says that these nodes were overloaded, followed by the senders of their work and the
    /// faults after which the overload began.
    pub(crate) fn saturation(&self, nodes: &[NodeId], places: &[Whereabouts]) -> Option<Text> {
        let Saturation { busy, interval, build_up, most_waiting, mut triggers } =
            self.explainer.saturation(&self.load, nodes, places)?;
        if !self.is_news(Condition::Overload, nodes[0]) {
            return Some(", which could not keep up.".into());
        }
        if build_up.is_some_and(|interval| self.is_due_to_surge(nodes, interval, &triggers)) {
            triggers.retain(|fault| harm(fault.kind) != Some(Harm::Slows));
        }
        let its = if nodes.len() == 1 || nodes.len() > 3 { "its" } else { "their" };
        let waiting = most_waiting.map(|most| text!(", and up to {} requests waited", most));
        let ended =
            triggers.iter().map(|fault| fault.end).collect::<Option<Vec<_>>>().and_then(|it| it.into_iter().max());
        let trigger = named(&triggers).map(|fault| match ended.filter(|_| self.phase == Phase::After) {
            Some(end) => text!("The overload has outlived its trigger: {} ended at {}.", fault, end),
            None => text!("It began after the start of {}.", fault),
        });
        let when = interval.map(|(from, to)| text!(" from {} to {}", rounded_instant(from), rounded_instant(to)));
        let time = if when.is_some() { "that" } else { "the" };
        let cores = text!(
            ", which could not keep up{}: {} cores were busy {} of {} time{}.",
            when,
            its,
            percent(busy),
            time,
            waiting
        );
        let demand = build_up.and_then(|interval| self.demand(nodes, interval, &triggers, true));
        let scaling = build_up.and_then(|interval| self.scaling(nodes[0], interval));
        Some(cores.then(demand).then(trigger).then(scaling))
    }

    /// Says how the autoscaler of a node's service reacted to an overload in an interval.
    pub(crate) fn scaling(&self, node: NodeId, (from, to): (Time, Time)) -> Option<Text> {
        let (run, service) = (self.explainer.run, self.explainer.service(node)?);
        let decided = run.life_cycles.0.iter().find(|it| it.service == service)?.scaler.as_ref()?.decided();
        let spec = &run.scenario.services[service];
        let ScaleSpec { ready_after, target, .. } = spec.operated.scale.as_ref()?.value;
        let is_late =
            |pair: &&[(Time, u32)]| pair[0].1 < pair[1].1 && from < pair[1].0 + ready_after && pair[1].0 <= to;
        if let Some(raise) = decided.windows(2).find(is_late) {
            return Some(text!(
                "The autoscaler asked for more replicas at {}, and a new one needs {} to start (`ready_after`).",
                raise[1].0,
                ready_after
            ));
        }
        let &(_, wanted) = decided.iter().rfind(|&&(at, _)| at <= from)?;
        Some(match wanted == spec.what.replicas() {
            true => text!("The autoscaler was at its maximum of {}.", Text::count(wanted, "replica")),
            false => {
                let signal = match target {
                    Target::Busy(_) => "how busy the cores are",
                    Target::Requests(_) => "the requests in progress",
                    Target::Messages(_) => "the messages that wait",
                };
                text!("The autoscaler, whose `target` is {}, asked for no further replica in that time.", signal)
            }
        })
    }

    /// Names the largest sender of these spans, if they have several.
    pub(crate) fn largest_sender(&self, spans: &[usize], which: &'static str) -> Option<Text> {
        let mut counts = BTreeMap::<Sender, u64>::new();
        spans.iter().for_each(|&span| *counts.entry(self.explainer.sender(span)).or_default() += 1);
        let (&largest, count) = counts.iter().max_by_key(|(_, count)| **count).filter(|_| counts.len() > 1)?;
        let share = percent(count * 100 / spans.len() as u64);
        Some(text!("Of {}, {} were for {}.", which, share, self.sender(largest, (Time::ZERO, Time::ZERO), &[])))
    }

    /// Whether a surge is among the triggers, and the work in an interval was for first attempts at their usual cost. Then a fault
    /// that slows something has not added to it.
    fn is_due_to_surge(&self, nodes: &[NodeId], interval: (Time, Time), triggers: &[&FaultReport]) -> bool {
        if triggers.len() < 2 || triggers.iter().all(|fault| harm(fault.kind) != Some(Harm::Loads)) {
            return false;
        }
        let calm = triggers.iter().filter_map(|fault| fault.start).fold(interval.0, Time::min);
        let [now, before] = [interval, (Time::ZERO, calm)].map(|interval| self.explainer.demand(nodes, interval));
        now.senders.iter().all(|(sender, _)| matches!(sender, Sender::Origin(_)))
            && now.cost.zip(before.cost).is_some_and(|(now, before)| now.times(10) <= before.times(11))
    }

    /// Describes the load on some nodes in an interval, and compares it with the time before that and before the `triggers`. With
    /// `needs_excess` it returns `None` for a load that the nodes can carry, as they do while they work off a backlog.
    pub(crate) fn demand(
        &self,
        nodes: &[NodeId],
        interval: (Time, Time),
        triggers: &[&FaultReport],
        needs_excess: bool,
    ) -> Option<Text> {
        let explainer = self.explainer;
        let Demand { requests, per_second, redirected, cost, senders } = explainer.demand(nodes, interval);
        let cost = cost.filter(|cost| !cost.is_zero())?;
        let capacity = explainer.core_time(nodes, interval)? * 1_000_000_000
            / (u128::from(interval.1.since(interval.0).as_nanos().max(1)) * u128::from(cost.as_nanos()));
        if per_second == 0 || capacity == 0 || needs_excess && u128::from(per_second) * 100 < capacity * BUSY {
            return None;
        }
        let calm = triggers.iter().filter_map(|fault| fault.start).fold(interval.0, Time::min);
        let before = (calm.since(Time::ZERO) >= SHORTEST_BEFORE).then(|| explainer.demand(nodes, (Time::ZERO, calm)));
        let before = before.filter(|before| before.requests > 0);
        let rate_before = before.as_ref().map(|it| it.per_second).filter(|&before| has_grown(per_second, before));
        let cost_before = before.and_then(|it| it.cost).filter(|it| has_grown(cost.as_nanos(), it.as_nanos()));

        let sender = |sender| self.sender(sender, interval, triggers);
        let total: u128 = senders.iter().map(|&(_, nanos)| nanos).sum();
        let shares = senders.iter().map(|&(it, nanos)| (it, ((nanos * 100 + total / 2) / total) as u64));
        let shares: Vec<_> = shares.take(SENDERS).filter(|&(_, share)| share > 0).collect();
        let (from, split) = match shares[..] {
            [(only @ Sender::Origin(_), 100)] => (Some(text!(" from {}", sender(only))), None),
            _ => {
                let parts = shares.iter().map(|&(it, share)| text!("{} for {}", percent(share), sender(it)));
                (None, (!shares.is_empty()).then(|| text!("The work was {}.", Text::list(parts, SENDERS))))
            }
        };
        let rate = text!(
            "The load was {} per second{}{}{}, and the capacity {}.",
            Text::count(per_second, "request"),
            from,
            rate_before.map(|before| text!(" ({} before)", before)),
            needs_excess.then_some(" up to the peak of the backlog"),
            capacity as u64
        );
        let cost =
            cost_before.map(|before| text!("A request took {} of work ({} before).", rounded(cost), rounded(before)));
        let redirects = (redirected * 10 >= requests).then(|| {
            let share = percent(redirected * 100 / requests.max(1));
            text!(
                "Of these requests, {} reached a follower, which did their work and then sent them to the leader.",
                share
            )
        });
        Some(rate.then(redirects).then(split).then(cost))
    }

    /// Names a sender, and its surge unless that is among the faults that are `named_elsewhere`.
    fn sender(&self, sender: Sender, interval: (Time, Time), named_elsewhere: &[&FaultReport]) -> Text {
        let (explainer, scenario) = (self.explainer, self.explainer.run.scenario);
        match sender {
            Sender::Repeats(RepeatKind::Redelivery, node) => text!("redeliveries to {}", explainer.owner(node)),
            Sender::Repeats(kind, node) => text!("{} by {}", plural(kind), explainer.owner(node)),
            Sender::Origin(node) => match scenario.clients.iter().find(|client| client.node == node) {
                None => text!("the background work of {}", explainer.owner(node)),
                Some(client) if client.written.batch.is_some() => text!("the batch job {}", explainer.owner(node)),
                Some(_) => {
                    let is_new = |fault: &FaultReport| named_elsewhere.iter().all(|it| it.id != fault.id);
                    let surges = active_at(&explainer.suspects, &[(node, interval)], |fault, harm| {
                        harm == Harm::Loads && is_new(fault)
                    });
                    text!("{}{}", explainer.owner(node), with_fault(&surges, |fault| text!(" under {}", fault)))
                }
            },
        }
    }

    /// Returns a sentence on the surges during which most of these spans began.
    pub(crate) fn surge(&self, spans: impl Iterator<Item = usize>) -> Option<Text> {
        named(&self.explainer.surges(spans)).map(|fault| text!("The load was raised by {}.", fault))
    }
}
