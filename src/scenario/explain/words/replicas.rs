//! The sentences on failures of a replicated service as a whole: no majority, no leader, no ready replica.

use partita_check::finding::{Text, text};
use partita_fault::FaultReport;
use partita_host::{NodeId, SpanKind};
use partita_kernel::Time;

use crate::explain::cause::critical_path::TimeUse;
use crate::explain::cause::failure::{CauseKind, RequestCause};
use crate::explain::cause::faults::{hits, prolongs, separates};
use crate::explain::words::names::{named, rounded};
use crate::explain::words::sentences::{Account, Condition, following, nodes_of, places_of, with_fault};
use crate::format::faults::Harm;

/// Returns the clause that counts the gaps other than the longest.
fn shorter_gaps(count: usize) -> Text {
    match count {
        0 => Text::default(),
        1 => ", and once more for less".into(),
        _ => text!(", and {} more times for less", count),
    }
}

impl<'a> Account<'_, 'a> {
    /// Says how many replicas a request needs, if it was slow inside a replica whose peers were hit by a fault or are in another zone.
    pub(crate) fn wait_for_peers(&self, used: TimeUse, group: &[RequestCause<'a>]) -> Option<Text> {
        let (explainer, nodes) = (self.explainer, nodes_of(group));
        let first = group.iter().find(|cause| !cause.request.is_read()).or(group.first())?;
        let peers = (used == TimeUse::Within(SpanKind::Serve)).then(|| explainer.peers(first.node))?;
        let (active, _) = self.prolonging(used, &nodes, &places_of(group));
        let elsewhere: Vec<_> = active.iter().filter(|fault| nodes.iter().all(|&node| !hits(fault, node))).collect();
        let hit: Vec<_> =
            peers.iter().copied().filter(|&peer| elsewhere.iter().any(|fault| hits(fault, peer))).collect();
        let zone = |node: NodeId| &explainer.run.homes[node.0 as usize].zone;
        let near = peers.iter().filter(|&&peer| zone(peer) == zone(first.node)).count();
        let needed =
            (!hit.is_empty() || near < peers.len()).then(|| explainer.needed_replicas(first.node, first.request))?;
        let reason = match hit.is_empty() {
            false if needed > 1 => text!("the fault was at {}", explainer.who(&hit)),
            true if needed > near && active.is_empty() => text!(
                "{} in the zone of {}",
                if near == 1 { "no other is".into() } else { text!("only {} are", near) },
                explainer.who(&[first.node])
            ),
            _ => return None,
        };
        Some(text!("Such a request waits for {} of the {} replicas, and {}.", needed, peers.len(), reason))
    }

    /// Returns a replica at which a group of requests failed, the name of its service or shard, and all replicas of that
    /// service or shard.
    fn service_of(&self, group: &[RequestCause<'a>]) -> (NodeId, Text, &'a [NodeId]) {
        let node = group[0].node;
        (node, self.explainer.group_name(node), self.explainer.peers(node))
    }

    pub(crate) fn too_few_replicas(&self, reached: usize, group: &[RequestCause<'a>]) -> Text {
        let (node, name, replicas) = self.service_of(group);
        let during = group.iter().fold((Time::MAX, Time::ZERO), |(from, to), it| (from.min(it.from), to.max(it.to)));
        let mut faults = self.active_at_any(replicas, &[during], separates);
        if faults.is_empty() {
            faults = self.active_at_any(replicas, &[during], |_, harm| harm == Harm::Loses);
        }
        let due_to = with_fault(&faults, |fault| text!(", due to {}", fault));
        let is_majority = self.explainer.needs_majority(node, group[0].request);
        let found = match group[0].kind {
            CauseKind::Unconfirmed(_) => "waited at the primary for the confirmation of a replica (`wait_for`)",
            _ if is_majority => "found no majority",
            _ => "found too few of the needed replicas",
        };
        let all = replicas.len();
        let were = if reached == 1 { "was" } else { "were" };
        let service =
            self.explainer.service(node).map(|place| self.explainer.run.scenario.services[place].what.declaration());
        let witnesses = match service.map_or(0, |it| (0..all).filter(|&number| it.is_witness(number)).count()) {
            0 => None,
            1 => Some(text!("One of the {} is a witness, which only votes.", all)),
            several => Some(text!("{} of the {} are witnesses, which only vote.", several, all)),
        };
        text!(
            "{}: only {} of the {} replicas of {} {} up and in reach{}.{}",
            found,
            reached,
            all,
            name,
            were,
            due_to,
            following(witnesses)
        )
    }

    pub(crate) fn no_fixed_primary(&self, group: &[RequestCause<'a>]) -> Text {
        let (_, name, replicas) = self.service_of(group);
        let intervals: Vec<_> = group.iter().map(|cause| (cause.from, cause.to)).collect();
        let due_to = with_fault(&self.active_at_any(&replicas[..1], &intervals, separates), |fault| {
            text!(", due to {}", fault)
        });
        let primary = Text::node(self.explainer.run.simulation.name(replicas[0]));
        text!(
            "needed {}, the primary of {}, which was down or out of reach{}. Without `failover`, no replica takes its place.",
            primary,
            name,
            due_to
        )
    }

    pub(crate) fn no_leader(&self, group: &[RequestCause<'a>]) -> Text {
        let (node, name, replicas) = self.service_of(group);
        let is_met = |&&(start, end): &&(Time, Time)| group.iter().any(|cause| cause.from < end && start <= cause.to);
        let gaps: Vec<_> = self.explainer.leaderless(node).iter().filter(is_met).collect();
        let Some(&&(start, end)) = gaps.iter().max_by_key(|(start, end)| end.since(*start)) else {
            return "found no leader.".into();
        };
        if !self.is_news(Condition::Leaderless(start), node) {
            return "found no leader in the same period.".into();
        }
        let others = shorter_gaps(gaps.len() - 1);
        let leader = self.explainer.leader_until(node, start);
        let deposing = self.active_at_any(leader.as_slice(), &[(start, start)], separates);
        let due_to = named(&deposing).map(|fault| text!(", due to {}", fault)).unwrap_or_else(|| {
            // The first election happens without any fault, so no fault is blamed for it.
            let is_wanted = |fault: &FaultReport, harm| {
                leader.is_some() && prolongs(TimeUse::Within(SpanKind::Serve), fault, harm)
            };
            with_fault(&self.active_at_any(replicas, &[(start, start)], is_wanted), |fault| {
                text!(", during {}", fault)
            })
        });
        let since = if start == Time::ZERO { "the start".into() } else { Text::from(start) };
        text!("found no leader: {} had none for {} from {}{}{}.", name, end.since(start), since, due_to, others)
            .then(self.hopeless_elections(node))
    }

    /// Says that the votes of a node's group arrive after their election has timed out, if they usually do.
    fn hopeless_elections(&self, node: NodeId) -> Option<Text> {
        let service = &self.explainer.run.scenario.services[self.explainer.service(node)?];
        let timeout = service.what.declaration().election_timeout()?;
        let round_trip = self.explainer.shortest_round_trip(node).filter(|&it| it >= timeout)?;
        Some(text!(
            "A round trip between its replicas takes about {}, and the `election_timeout` is at most {}.",
            rounded(round_trip),
            timeout
        ))
    }

    pub(crate) fn no_ready_replica(&self, group: &[RequestCause<'a>]) -> Text {
        let ((_, name, _), outages) = (self.service_of(group), self.explainer.outages(group));
        let longest = outages.iter().max_by_key(|(start, end)| end.since(*start));
        let when = longest.map_or(Text::default(), |&(start, end)| {
            text!(" for {} from {}{}", end.since(start), start, shorter_gaps(outages.len() - 1))
        });
        let is_outside =
            |cause: &RequestCause<'a>| !outages.iter().any(|&(start, end)| (start..=end).contains(&cause.to));
        let is_late = longest.is_some() && group.iter().filter(|cause| is_outside(cause)).count() * 10 > group.len();
        let late = following(is_late.then(|| "Callers see each change only after `callers_learn_after`.".into()));
        text!("found no ready replica: {} had none{}.{}", name, when, late)
    }
}
