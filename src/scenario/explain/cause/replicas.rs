//! Causes that concern a replicated service as a whole: a lost majority, and times without a leader.

use partita_check::LEADER;
use partita_host::{CallLoss, Key, NodeId, NodeSet, Request, SpanKind, SpanOutcome};
use partita_kernel::{Arrange, Span, SplitMix64, Time};

use super::explainer::Explainer;
use super::failure::{CauseKind, RequestCause};
use crate::explain::facts::time::TimeUse;

/// The number of replicas that are sampled to decide whether a request needs a majority.
const SAMPLED: usize = 9;

impl<'a> Explainer<'a> {
    /// Replaces the cause of a failed call to one replica with a service-wide cause (too few replicas, or no leader) if one
    /// explains the failure. Otherwise returns `cause` unchanged.
    pub(crate) fn of_whole_service(&self, cause: RequestCause<'a>, call: usize) -> RequestCause<'a> {
        use SpanOutcome::{Redirected, Unavailable, Unknown};
        let was_refused = matches!(cause.kind, CauseKind::Ended(Redirected | Unavailable));
        let has_stalled = matches!(
            cause.kind,
            CauseKind::Slow(TimeUse::Within(SpanKind::Serve | SpanKind::HostWait)) | CauseKind::Ended(Unknown)
        );
        let is_gone = matches!(
            cause.kind,
            CauseKind::Died | CauseKind::Lost(CallLoss::Down | CallLoss::Cut | CallLoss::NotReady)
        );
        let Some(service) = self.service(cause.node).filter(|_| was_refused || has_stalled || is_gone) else {
            return cause;
        };
        let spans = self.trees.all();
        let reached = [cause.from, cause.to]
            .into_iter()
            .find_map(|at| self.too_few_replicas(service, spans[call].node, &cause, at));
        if let Some(reached) = reached {
            let is_led = self.leaderless_time(cause.node, (cause.from, cause.to)).is_zero();
            let has_primary = self.run.scenario.services[service].what.declaration().serves_replica_reads();
            let waits_at_primary =
                has_primary && is_led && has_stalled && self.leadership(cause.node, cause.to).is_some();
            let kind = match self.fixed_primary(cause.node) {
                Some(primary) if !self.can_reach(spans[call].node, primary, &cause) => CauseKind::NoFixedPrimary,
                Some(primary) if self.lacks_confirmation(service, primary, &cause) => CauseKind::Unconfirmed(reached),
                _ if waits_at_primary => CauseKind::Unconfirmed(reached),
                // A majority is enough for an election.
                _ if reached * 2 > self.peers(cause.node).len() && !is_led => CauseKind::NoLeader,
                _ => CauseKind::TooFewReplicas(reached),
            };
            return RequestCause { kind, name: None, ..cause };
        }
        let mut attempts =
            spans[call].parent().into_iter().flat_map(|parent| self.trees.children(parent)).map(|it| &spans[it]);
        let redirect = attempts.rfind(|it| it.outcome == Redirected && self.service(it.peer) == Some(service));
        // Followers keep redirecting to a lost leader until they notice its absence.
        let (from, to) = redirect.filter(|_| is_gone).map_or((cause.from, cause.to), |it| (it.start, it.end));
        let without = self.leaderless_time(cause.node, (from, to));
        let lacks_leader = match has_stalled {
            true => without.times(2) > to.since(from),
            false => (was_refused || redirect.is_some()) && !without.is_zero(),
        };
        if lacks_leader { RequestCause { kind: CauseKind::NoLeader, name: None, from, to, ..cause } } else { cause }
    }

    /// Returns the number of replicas that could communicate at an instant, if they were too few to serve the request. The
    /// check applies to the replica that was asked or, if the caller could not reach it, to all replicas that the caller could
    /// reach.
    fn too_few_replicas(&self, service: usize, caller: NodeId, cause: &RequestCause<'_>, at: Time) -> Option<usize> {
        let (what, replicas) = (&self.run.scenario.services[service].what, self.peers(cause.node));
        // The record does not distinguish a read that any replica can serve from a read that needs the primary.
        if cause.request.is_read() && self.run.scenario.has_reads_at_replicas(service) {
            return None;
        }
        let in_reach = self.run.reach.reachable_at(caller, at);
        let asked = if in_reach.contains(cause.node) { std::slice::from_ref(&cause.node) } else { replicas };
        let mut most = None;
        for &replica in asked.iter().filter(|&&replica| in_reach.contains(replica)) {
            let peers = self.run.reach.reachable_at(replica, at);
            if what.can_serve(cause.request, replica, &peers, replicas) {
                return None;
            }
            most = most.max(Some(replicas.iter().filter(|&&peer| peers.contains(peer)).count()));
        }
        most.filter(|&most| most < replicas.len())
    }

    /// Returns the first of a replica's peers if it is the primary for good: it can serve reads alone, and all others cannot.
    pub(crate) fn fixed_primary(&self, node: NodeId) -> Option<NodeId> {
        let (what, replicas) = (&self.run.scenario.services[self.service(node)?].what, self.peers(node));
        let ((&first, others), read) = (replicas.split_first()?, Request::Read { key: Key(0) });
        let can_serve =
            |nodes: &[NodeId]| what.can_serve(&read, nodes[0], &nodes.iter().copied().collect(), replicas);
        (what.roles().contains(&LEADER) && !others.is_empty() && can_serve(&[first]) && !can_serve(others))
            .then_some(first)
    }

    /// Whether a primary had too few replicas in reach for a failed request, whichever replica was asked.
    fn lacks_confirmation(&self, service: usize, primary: NodeId, cause: &RequestCause<'_>) -> bool {
        let at_primary = RequestCause { node: primary, ..*cause };
        [cause.from, cause.to]
            .into_iter()
            .any(|at| self.too_few_replicas(service, primary, &at_primary, at).is_some())
    }

    /// Whether a caller could reach a replica both when a failed call began and when it ended.
    fn can_reach(&self, caller: NodeId, replica: NodeId, cause: &RequestCause<'_>) -> bool {
        [cause.from, cause.to].into_iter().all(|at| self.run.reach.reachable_at(caller, at).contains(replica))
    }

    /// Returns the typical time for a round trip without faults between the two closest replicas of a node's group.
    pub(crate) fn shortest_round_trip(&self, node: NodeId) -> Option<Span> {
        const SAMPLES: usize = 15;
        let (scenario, peers) = (self.run.scenario, self.peers(node));
        let zone = |node: NodeId| {
            let service = self.service(node)?;
            scenario.services[service]
                .placement
                .get((node.0 - self.run.reach.replicas(service)[0].0) as usize)
                .copied()
        };
        let one_way = |from: NodeId, to: NodeId| {
            let of_nodes = scenario.node_links.iter().rfind(|it| (it.0, it.1) == (from, to)).map(|it| &it.2);
            let of_zones = scenario.zone_links.iter().rfind(|it| (Some(it.0), Some(it.1)) == (zone(from), zone(to)));
            let link = of_nodes.or(of_zones.map(|it| &it.2)).unwrap_or(&scenario.link);
            let mut draws = SplitMix64::new(0);
            let mut samples = [(); SAMPLES].map(|()| link.latency.sample(&mut draws));
            *samples.select_nth_unstable(SAMPLES / 2).1
        };
        let pairs =
            peers.iter().enumerate().flat_map(|(place, &one)| peers[..place].iter().map(move |&other| (one, other)));
        pairs.map(|(one, other)| one_way(one, other) + one_way(other, one)).min()
    }

    /// Returns the peers of a replica without the witnesses, which only vote.
    pub(crate) fn data_replicas(&self, node: NodeId) -> Vec<NodeId> {
        let is_witness = |number| self.declaration_of(node).is_some_and(|it| it.is_witness(number));
        self.peers(node)
            .iter()
            .enumerate()
            .filter(|&(number, _)| !is_witness(number))
            .map(|(_, &peer)| peer)
            .collect()
    }

    /// Returns the size of a minimal subset of `among` with which a replica can serve a request, while its other peers are up.
    pub(crate) fn needed_replicas(&self, asked: NodeId, request: &Request, among: &[NodeId]) -> usize {
        let (what, replicas) =
            (&self.run.scenario.services[self.service(asked).unwrap_or_default()].what, self.peers(asked));
        let mut peers: NodeSet = replicas.iter().copied().collect();
        for &other in among.iter().filter(|&&other| other != asked) {
            peers.remove(other);
            if !what.can_serve(request, asked, &peers, replicas) {
                peers.insert(other);
            }
        }
        among.iter().filter(|&&peer| peers.contains(peer)).count()
    }

    /// Whether a request needs a majority of a replica's peers, rather than some of the replicas that hold its key.
    pub(crate) fn needs_majority(&self, node: NodeId, request: &Request) -> bool {
        let (what, replicas) =
            (&self.run.scenario.services[self.service(node).unwrap_or_default()].what, self.peers(node));
        // A fixed primary plus one of two replicas does not count as a majority, because the two replicas alone would not
        // suffice.
        let last: NodeSet = replicas[(replicas.len() - 1) / 2..].iter().copied().collect();
        let any_will_do = replicas.last().is_some_and(|&asked| what.can_serve(request, asked, &last, replicas));
        any_will_do
            && self.fixed_primary(node).is_none()
            && replicas
                .iter()
                .take(SAMPLED)
                .all(|&asked| self.needed_replicas(asked, request, replicas) == replicas.len() / 2 + 1)
    }

    /// Returns the peer of a replica whose leadership ended at the given instant.
    pub(crate) fn leader_until(&self, node: NodeId, at: Time) -> Option<NodeId> {
        let mut led = self.simulation.roles().iter().filter(|taken| taken.role == LEADER && taken.until == Some(at));
        led.find(|taken| self.peers(node).contains(&taken.node)).map(|taken| taken.node)
    }

    /// The periods in which the peers of a replica had no leader, if their kind has leaders.
    pub(crate) fn leaderless(&self, node: NodeId) -> &[(Time, Time)] {
        let Some(service) = self.service(node) else { return &[] };
        self.leaderless[self.first_peer(node).0 as usize].get_or_init(|| {
            let roles = self.simulation.roles().iter();
            let led = roles.filter(|taken| taken.role == LEADER && self.peers(node).contains(&taken.node));
            let mut led: Vec<_> = led.map(|taken| (taken.at, taken.until.unwrap_or(Time::MAX))).collect();
            if led.is_empty() && !self.run.scenario.services[service].what.roles().contains(&LEADER) {
                return Vec::new();
            }
            led.arrange();
            let (mut until, mut gaps) = (Time::ZERO, Vec::new());
            for (from, to) in led.into_iter().chain([(self.end, Time::MAX)]) {
                gaps.extend((until < from).then_some((until, from)));
                until = until.max(to);
            }
            gaps
        })
    }

    fn leaderless_time(&self, node: NodeId, (from, to): (Time, Time)) -> Span {
        let overlaps = self.leaderless(node).iter().map(|&(start, end)| end.min(to).since(start.max(from)));
        overlaps.fold(Span::ZERO, |sum, overlap| sum + overlap)
    }
}
