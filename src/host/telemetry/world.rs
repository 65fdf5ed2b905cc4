//! The true state of processes and links, which invariants and judges may know and nodes may not.

use partita_kernel::{Span, Time};

use crate::core::Core;
use crate::processes::uptime::ProcessCondition;
use crate::{Cut, FaultId, LinkFault, Links, NodeId, Simulation};

/// What has really happened in a run up to an instant: the true time, and which nodes were up and could reach each other.
///
/// [Invariants](crate::Invariants::with_world) and judges get it, so that they can tell a false suspicion from a true one.
#[derive(Clone, Copy)]
pub struct World<'a> {
    core: &'a Core,
    now: Time,
}

impl<'a> World<'a> {
    pub(crate) fn of(core: &'a Core) -> Self {
        Self { core, now: core.now() }
    }

    /// Returns the true time.
    #[must_use]
    pub const fn now(&self) -> Time {
        self.now
    }

    /// Returns the world at an earlier instant. A later instant changes nothing.
    #[must_use]
    pub fn at(&self, earlier: Time) -> Self {
        Self { now: self.now.min(earlier), ..*self }
    }

    /// Returns the name of a node, such as `ring-0`.
    #[must_use]
    pub fn name(&self, node: NodeId) -> &'a str {
        self.core.parts.get(node.0 as usize).map_or("?", |part| &part.name)
    }

    /// Returns the replicas of a service in ascending order; none if there is no such service.
    pub fn replicas(&self, service: &str) -> impl Iterator<Item = NodeId> + use<> {
        let (first, count) = self.core.services.get(service).copied().unwrap_or_default();
        (first..first + count).map(NodeId)
    }

    /// Whether a node was neither down nor paused at any time during the `last` span. With [`Span::ZERO`], whether it is up now.
    #[must_use]
    pub fn was_up(&self, node: NodeId, last: Span) -> bool {
        let Some(part) = self.core.parts.get(node.0 as usize) else { return false };
        let changes = &part.process_states;
        let until = |instant: Time| changes.partition_point(|&(at, _)| at <= instant);
        let relevant = &changes[until(self.since(last)).saturating_sub(1)..until(self.now)];
        relevant.iter().all(|&(_, state)| state == ProcessCondition::Running)
    }

    /// Whether both nodes [were up](Self::was_up) during the `last` span, and no fault stopped all messages between them in either
    /// direction, as a partition, a clog or a loss of 100% does. Delays, partial losses and TCP backoff do not count.
    #[must_use]
    pub fn was_reachable(&self, from: NodeId, to: NodeId, last: Span) -> bool {
        let since = self.since(last);
        let separates = |outage: &LinkOutage| {
            outage.start <= self.now && outage.end > since && (outage.stops(from, to) || outage.stops(to, from))
        };
        self.was_up(from, last)
            && self.was_up(to, last)
            && (from == to || !self.core.outages.all.iter().any(separates))
    }

    const fn since(&self, last: Span) -> Time {
        Time::from_nanos(self.now.as_nanos().saturating_sub(last.as_nanos()))
    }
}

impl Simulation {
    /// Returns what has really happened so far.
    pub fn world(&self) -> World<'_> {
        World::of(&self.core)
    }
}

/// The periods in which faults stopped all messages on some links.
#[derive(Clone, Debug, Default)]
pub(crate) struct LinkOutages {
    all: Vec<LinkOutage>,
    /// The indices of the outages that have not ended.
    open: Vec<usize>,
}

#[derive(Clone, Debug)]
struct LinkOutage {
    fault: FaultId,
    links: StoppedLinks,
    start: Time,
    end: Time,
}

#[derive(Clone, Debug)]
enum StoppedLinks {
    Cut(Cut),
    Disturbed(Links),
}

impl LinkOutage {
    fn stops(&self, from: NodeId, to: NodeId) -> bool {
        match &self.links {
            StoppedLinks::Cut(cut) => cut.severs(from, to),
            StoppedLinks::Disturbed(links) => links.contain(from, to),
        }
    }
}

impl LinkOutages {
    pub(crate) fn cut(&mut self, fault: FaultId, cut: &Cut, now: Time) {
        self.begin(fault, StoppedLinks::Cut(cut.clone()), now);
    }

    pub(crate) fn disturb(&mut self, fault: FaultId, (links, what): (&Links, &LinkFault), now: Time) {
        if what.stops_everything(false) {
            self.begin(fault, StoppedLinks::Disturbed(links.clone()), now);
        }
    }

    fn begin(&mut self, fault: FaultId, links: StoppedLinks, start: Time) {
        self.open.push(self.all.len());
        self.all.push(LinkOutage { fault, links, start, end: Time::MAX });
    }

    /// Ends the outages of a fault: all, or only that of the given links.
    pub(crate) fn end(&mut self, fault: FaultId, only: Option<&Links>, now: Time) {
        self.open.retain(|&index| {
            let outage = &mut self.all[index];
            let is_named = |only| matches!(&outage.links, StoppedLinks::Disturbed(links) if links == only);
            let ends = outage.fault == fault && only.is_none_or(is_named);
            if ends {
                outage.end = now;
            }
            !ends
        });
    }
}
