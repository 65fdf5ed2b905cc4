//! Overloaded services.

use std::collections::BTreeSet;

use crate::faults::Harm;
use partita_check::Phase;
use partita_fault::FaultReport;
use partita_host::{NodeId, REQUESTS};
use partita_kernel::Gather;

use super::Causes;
use super::faults::{self, named};
use super::trail::Stop;

/// From this share of the time on, in percent, a core has no time left.
const BUSY: u128 = 85;

impl Causes<'_> {
    /// That these nodes had no time left, if so, and with what it began; to end a sentence.
    pub(super) fn busy(&self, nodes: &[NodeId], stops: &[Stop]) -> Option<String> {
        let (computed, cores) = self.load.busy_nodes(nodes)?;
        let busy = u128::from(computed.as_nanos()) * 100 / u128::from(cores.as_nanos().max(1));
        if busy < BUSY {
            return None;
        }
        let waiting = self.most_waiting(nodes).filter(|&most| most > 0);
        let waiting = waiting.map_or(String::new(), |most| format!(", and up to {most} requests waited"));
        let its = if nodes.len() == 1 { "its" } else { "their" };
        let trigger = self.trigger(stops);
        Some(format!(", which could not keep up: {its} cores were busy {busy}% of the time{waiting}.{trigger}"))
    }

    /// How many requests were at nodes that had time left, or that the work itself is too slow; to end a sentence. Nothing if
    /// they did not measure that.
    pub(super) fn crowd(&self, nodes: &[NodeId], stops: &[Stop]) -> Option<String> {
        // This many requests at once are unusual without a queue.
        const CROWD: u64 = 50;
        let readings = nodes.iter().flat_map(|&node| self.load.simulation.readings(node, REQUESTS));
        let there = readings.filter(|(at, _)| self.load.counts(*at)).map(|&(_, there)| there).max()?;
        let trigger = self.trigger(stops);
        Some(match self.most_waiting(nodes) {
            Some(most) if most > 0 => format!(", where up to {most} requests waited for their turn.{trigger}"),
            _ if there >= CROWD => format!(", where up to {there} requests were in flight.{trigger}"),
            _ => ", where nothing queued up: the work itself was too slow.".to_owned(),
        })
    }

    /// What these nodes waited for most of their time, to end a sentence.
    pub(super) fn behind(&self, nodes: &[NodeId]) -> Option<String> {
        let stops = self.trails.waited_for(nodes, |at| self.load.counts(at))?;
        let awaited: BTreeSet<_> = stops.iter().filter_map(|stop| self.trails.service(stop.callee)).gather();
        let names: Vec<_> =
            awaited.iter().map(|&service| format!("\"{}\"", self.load.scenario.services[service].name)).collect();
        let mut slow = [Harm::Kills, Harm::Halts, Harm::Cuts, Harm::Slows].into_iter();
        let fault = slow.find_map(|deed| faults::at_work(self.faults, &stops, deed));
        let why = fault.map_or(String::new(), |fault| format!(", where {} was active", fault.named()));
        Some(format!(", which was full of requests that waited for {}{why}.", names.join(" and ")))
    }

    fn most_waiting(&self, nodes: &[NodeId]) -> Option<u64> {
        nodes.iter().filter_map(|&node| self.load.most_waiting(node)).map(|(most, _)| most).max()
    }

    /// The fault with which an overload began, whether it is still at work or not: a sentence with a space before it, or nothing.
    fn trigger(&self, stops: &[Stop]) -> String {
        let first = stops.iter().map(|stop| stop.to).min();
        let began = |fault: &&FaultReport| fault.touched > 0 && fault.start.is_some_and(|start| Some(start) <= first);
        let last = self.faults.iter().filter(began).max_by_key(|fault| fault.start);
        match last.map(|last| (last, last.end)) {
            Some((last, Some(end))) if self.phase == Phase::After => {
                format!(" The overload has outlived its trigger: {} ended at {end}.", named(last))
            }
            Some((last, _)) => format!(" It began with {}.", named(last)),
            None => String::new(),
        }
    }
}
