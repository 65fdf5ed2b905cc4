//! The sentences on nodes that a fault had stopped or cut off: lagging replicas, lock holders and deposed leaders.

use partita_check::finding::{Text, text};
use partita_fault::FaultReport;
use partita_host::{NodeId, Touch};
use partita_kernel::Time;

use crate::explain::cause::faults::active_at;
use crate::explain::cause::hindrance::{Hindrance, Impairment};
use crate::explain::cause::overload::BUSY;
use crate::explain::words::names::{named, percent};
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
        let faults = named(&active_at(&self.explainer.run.faults, &[(node, (at, at))], is_of_clock))?;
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
        let hindrance = |interval| self.hindrance(replica, Some(writer), interval);
        hindrance(served).or_else(|| hindrance((served.0, until))).or_else(|| {
            let (computed, cores) = self.load.busy_nodes(&[replica])?;
            let busy = u128::from(computed.as_nanos()) * 100 / u128::from(cores.as_nanos().max(1));
            let who = self.explainer.who(&[replica]);
            (busy >= BUSY).then(|| text!("The cores of {} were busy {} of the time.", who, percent(busy as u64)))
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
