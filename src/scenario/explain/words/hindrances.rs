//! The sentences on nodes that a fault had stopped or cut off: lagging replicas, lock holders and deposed leaders.

use partita_check::finding::{Text, text};
use partita_fault::FaultReport;
use partita_host::{NodeId, Touch};
use partita_kernel::Time;

use crate::explain::cause::faults::active_at;
use crate::explain::cause::hindrance::{Hindrance, Impairment};
use crate::explain::cause::overload::{BUSY, FEWEST};
use crate::explain::cause::unapplied::UnappliedWrites;
use crate::explain::words::names::{named, percent, rounded};
use crate::explain::words::sentences::Account;

impl Account<'_, '_> {
    /// Returns a sentence on the fault that impaired a node, or its link to a partner, for most of an interval.
    pub(crate) fn hindrance(&self, node: NodeId, partner: Option<NodeId>, interval: (Time, Time)) -> Option<Text> {
        self.explainer.hindrance(node, partner, interval).map(|it| text!("At that time, {}.", self.impairment(&it)))
    }

    pub(crate) fn impairment(&self, Hindrance { node, impairment, faults }: &Hindrance<'_>) -> Text {
        let name = |node: NodeId| self.explainer.who(&[node]);
        let (node, fault, was) = (name(*node), named(faults), if faults.len() == 1 { "was" } else { "were" });
        match *impairment {
            Impairment::Down => text!("{} was down due to {}", node, fault),
            Impairment::Paused => text!("{} was paused by {}", node, fault),
            Impairment::CutOff(partner) => text!("{} was cut off from {} by {}", node, name(partner), fault),
            Impairment::BadLink(partner) => text!("{} {} active between {} and {}", fault, was, node, name(partner)),
            Impairment::Degraded => text!("{} {} active at {}", fault, was, node),
        }
    }

    /// Returns a sentence on the faults that killed a node between two instants.
    pub(crate) fn kills(&self, node: NodeId, interval: (Time, Time)) -> Option<Text> {
        let faults = named(&self.explainer.kills(node, interval))?;
        Some(text!(
            "{} had acknowledged it at {}, and was then killed by {}.",
            self.explainer.who(&[node]),
            interval.0,
            faults
        ))
    }

    /// Returns a sentence on the fault that cut a replica off from some of its peers.
    pub(crate) fn cut_off_from_peers(&self, node: NodeId, interval: (Time, Time)) -> Option<Text> {
        let mut all = self
            .explainer
            .peers(node)
            .iter()
            .filter_map(|&peer| self.explainer.hindrance(node, Some(peer), interval));
        all.find(|it| matches!(it.impairment, Impairment::CutOff(_)))
            .map(|it| text!("At that time, {}.", self.impairment(&it)))
    }

    /// Returns a sentence on the faults that were active at the clock of a node.
    pub(crate) fn wrong_clock(&self, node: NodeId, at: Time) -> Option<Text> {
        let is_of_clock = |fault: &FaultReport, _| fault.tally.of(Touch::ClockReadings) > 0;
        let faults = named(&active_at(&self.explainer.suspects, &[(node, (at, at))], is_of_clock))?;
        Some(text!("The clock of {} was wrong due to {}.", self.explainer.who(&[node]), faults))
    }

    /// Says why a replica lacked, until some time, the write that another replica had served in an interval.
    pub(crate) fn replica_delay(
        &self,
        replica: NodeId,
        writer: NodeId,
        served: (Time, Time),
        until: Time,
    ) -> Option<Text> {
        let hindrance = |interval| self.explainer.hindrance(replica, Some(writer), interval);
        let during_write = hindrance(served);
        let when = if during_write.is_some() {
            "At the time of that write"
        } else {
            "For most of the time since that write"
        };
        let found = during_write.or_else(|| hindrance((served.0, until)));
        let is_stopped = found.as_ref().is_some_and(|it| it.impairment.is_stop());
        let overload = (!is_stopped).then(|| self.busy_replica(replica, writer, (served.0, until))).flatten();
        // A slow link does not explain a busy replica.
        let found = found.filter(|it| overload.is_none() || it.impairment == Impairment::Degraded);
        let fault = found.map(|it| text!("{}, {}.", when, self.impairment(&it)));
        Some(Text::from(overload).then(fault)).filter(|it| !it.is_empty())
    }

    /// Says that a replica's cores were saturated, or that they had earlier writes to apply for most of an interval.
    fn busy_replica(&self, replica: NodeId, writer: NodeId, (from, to): (Time, Time)) -> Option<Text> {
        let (explainer, who) = (self.explainer, self.explainer.who(&[replica]));
        let (work, cores) = self.load.busy_nodes(&[replica])?;
        let busy = u128::from(work.as_nanos()) * 100 / u128::from(cores.as_nanos().max(1));
        if busy >= BUSY {
            return Some(text!(
                "{} could not keep up: its cores were busy {} of the time.",
                who,
                percent(busy as u64)
            ));
        }
        let UnappliedWrites { writes, since, cost, wait } = explainer.unapplied_writes(replica, writer, from)?;
        (wait.times(2) >= to.since(from) && writes.len() >= FEWEST).then(|| {
            text!(
                "{} could not keep up: {} had come in {}, and it needs about {} for each.",
                who,
                Text::count(writes.len(), "write"),
                rounded(from.since(since)),
                rounded(cost)
            )
            .then(self.largest_sender(&writes, "those"))
        })
    }

    /// Says why the node that acquired a lock in this span still held it when the lock was granted again.
    pub(crate) fn long_hold(&self, acquire: usize, (granted, regranted): (Time, Time)) -> Option<Text> {
        let (explainer, span) = (self.explainer, &self.explainer.trees.all()[acquire]);
        let stop = explainer.hindrance(span.node, None, (granted, regranted));
        if let Some(stop) = stop.filter(|it| it.impairment != Impairment::Degraded) {
            return Some(text!("Under the lock, {}.", self.impairment(&stop)));
        }
        let shares = explainer.time_shares(span.parent().into_iter(), |it| granted < it.to && it.from < regranted);
        let subject = text!("Under the lock, {}", explainer.who(&[span.node]));
        self.largest_share(&shares, subject, "its").map(|account| account.sentences)
    }
}
