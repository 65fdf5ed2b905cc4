//! The choice of a replica, for first attempts, failovers, retries, hedges and the polls of workers.

use std::cmp::Reverse;
use std::sync::Arc;

use partita_host::{Directory, Key, NodeId, NodeSet, ReadPreference, Request};
use partita_kernel::{Draw, Span, Time};

use super::outliers::Outliers;
use super::rule::{ClonableRule, EligibleReplica, FinishedAttempt, ReplicaChoice, two_indices};
use super::{Balance, BalanceBy};
use crate::Feedback;

/// The weight of a replica after its slow start, and at its beginning.
const FULL_WEIGHT: u64 = 1_000_000_000;
const LEAST_WEIGHT: u64 = FULL_WEIGHT / 10;

/// What one caller knows of the replicas of a service. Within it, a replica is an index into `replicas`.
#[derive(Clone, Debug)]
pub struct Balancer {
    by: BalanceBy,
    /// The rule that chooses instead of `by`.
    rule: Option<Box<dyn ClonableRule>>,
    subset: Option<u32>,
    slow_start: Option<Span>,
    outliers: Option<Outliers>,
    /// Only the balancers of call sites know their caller.
    caller: Option<NodeId>,
    prefers_zone: bool,
    draws_with_replacement: bool,
    /// Never empty.
    replicas: Arc<[NodeId]>,
    known: Vec<KnownReplica>,
    directory: Directory,
    /// Replicas from this one on are not listed, whatever the directory says.
    limit: usize,
    /// In ascending order, and never empty.
    listed: Vec<usize>,
    /// The position among the listed replicas at which the turns begin.
    first: usize,
    /// The next replica in turn, for new attempts and for failovers. With a single turn for both, a replica that is down would be
    /// asked more often.
    turns: [Option<usize>; 2],
    /// Whether a replica has redirected a request, and the leader that was named last.
    has_leaders: bool,
    leader: Option<NodeId>,
    /// The memory for the candidates of a choice, so that a call allocates none.
    spare_candidates: Vec<usize>,
}

#[derive(Clone, Copy, Debug, Default)]
struct KnownReplica {
    /// This caller's requests in flight.
    in_flight: u32,
    /// When the replica joined the list, if not at the beginning. [`Time::MAX`] is replaced by the time of the next choice.
    joined: Option<Time>,
}

/// The request for which a replica is chosen.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReplicaQuery<'a> {
    pub key: Option<Key>,
    pub needs_leader: bool,
    /// The replicas that could not serve this attempt, and the last of them. None of them is chosen.
    pub refused: Option<(&'a NodeSet, NodeId)>,
    /// The replicas that other attempts of the request wait for. One of them is chosen only if there is no other.
    pub occupied: &'a [NodeId],
    /// The replica that the caller chose itself for the first attempt, against the rule.
    pub pinned: Option<NodeId>,
}

impl ReplicaQuery<'_> {
    fn was_refused_by(&self, replica: NodeId) -> bool {
        self.refused.is_some_and(|(all, _)| all.contains(replica))
    }
}

impl Balancer {
    /// Returns a balancer whose turns begin at the listed replica with the index `first`, modulo their number.
    ///
    /// # Panics
    /// If there are no replicas.
    pub fn new(replicas: Arc<[NodeId]>, balance: Balance, first: usize) -> Self {
        assert!(!replicas.is_empty(), "a service has replicas");
        let count = replicas.len();
        Self {
            by: balance.by,
            rule: balance.rule.map(|initial| initial.0.boxed_clone()),
            subset: balance.subset,
            slow_start: balance.slow_start.filter(|_| balance.by != BalanceBy::ByKey),
            outliers: balance
                .outlier_detection
                .map(|settings| Outliers::new(settings, balance.counted_failures, count)),
            caller: None,
            spare_candidates: Vec::new(),
            prefers_zone: balance.prefers_zone,
            draws_with_replacement: balance.draws_with_replacement,
            replicas,
            known: vec![KnownReplica::default(); count],
            directory: Directory::default(),
            limit: count,
            listed: (0..count).collect(),
            first,
            turns: [None; 2],
            has_leaders: false,
            leader: None,
        }
    }

    /// Returns a new balancer with the same settings for other replicas.
    pub(super) fn for_replicas(&self, replicas: Arc<[NodeId]>) -> Self {
        let outliers = self.outliers.as_ref().map(|outliers| outliers.for_replicas(replicas.len()));
        let balance = Balance { by: self.by, subset: self.subset, slow_start: self.slow_start, ..Balance::default() };
        Self {
            outliers,
            rule: self.rule.clone(),
            caller: self.caller,
            prefers_zone: self.prefers_zone,
            draws_with_replacement: self.draws_with_replacement,
            ..Self::new(replicas, balance, self.first)
        }
    }

    /// Names the node that calls, whose zone a rule may prefer.
    pub(crate) const fn set_caller(&mut self, caller: NodeId) {
        self.caller = Some(caller);
    }

    /// The first replica, which stands for the service.
    pub(crate) fn service(&self) -> NodeId {
        self.replicas[0]
    }

    /// Lists only the first `count` replicas, and at least one.
    #[cfg(test)]
    pub(crate) fn list(&mut self, count: usize) {
        if std::mem::replace(&mut self.limit, count) != count {
            self.relist();
        }
    }

    /// Updates the list of replicas from the current directory.
    pub fn refresh(&mut self, directory: &Directory) {
        if self.directory != *directory {
            self.directory = directory.clone();
            self.relist();
        }
    }

    fn relist(&mut self) {
        let within_limit = 0..self.replicas.len().min(self.limit);
        let mut listed: Vec<_> =
            within_limit.filter(|&index| self.directory.is_listed(self.replicas[index])).collect();
        if listed.is_empty() {
            listed.push(0);
        }
        for &index in listed.iter().filter(|index| self.listed.binary_search(index).is_err()) {
            self.known[index].joined = Some(Time::MAX);
            self.outliers.iter_mut().for_each(|outliers| outliers.forget(index));
            self.rule.iter_mut().for_each(|rule| rule.forget(index));
        }
        self.listed = listed;
    }

    /// Whether a request has to reach the leader, if the service has one.
    pub(crate) fn needs_leader(&self, request: &Request, reads: ReadPreference) -> bool {
        let (directory, service) = (&self.directory, self.service());
        directory.needs_leader(service, request) && !directory.allows_any_replica(service, request, reads)
    }

    /// Whether the service may change something for any request.
    pub(crate) fn has_side_writes(&self) -> bool {
        self.directory.has_side_writes(self.service())
    }

    /// Whether a replica is among those to choose from.
    pub(crate) fn is_usable(&self, replica: NodeId, key: Option<Key>, now: Time) -> bool {
        let mut usable = Vec::new();
        self.list_usable(key, now, &mut usable);
        usable.into_iter().any(|index| self.replicas[index] == replica)
    }

    /// Whether there is a replica to choose that is not among these.
    pub(crate) fn has_replica_besides(&self, replicas: &[NodeId], key: Option<Key>, now: Time) -> bool {
        let mut usable = Vec::new();
        self.list_usable(key, now, &mut usable);
        usable.into_iter().any(|index| !replicas.contains(&self.replicas[index]))
    }

    /// Whether health probes have left the service without a replica to call.
    pub(crate) fn has_no_ready_replica(&self) -> bool {
        self.directory.has_no_ready_replica(self.service())
    }

    /// Whether each object is confined to some of the replicas.
    pub(crate) const fn has_subsets(&self) -> bool {
        self.subset.is_some()
    }

    fn list_usable(&self, key: Option<Key>, now: Time, usable: &mut Vec<usize>) {
        usable.clear();
        if self.has_no_ready_replica() {
            return;
        }
        usable.extend_from_slice(&self.listed);
        if let Some(size) = self.subset.map(|size| size as usize).filter(|&size| size < usable.len()) {
            usable.select_nth_unstable_by_key(size, |&index| {
                Reverse((self.directory.affinity(key, self.replicas[index]), index))
            });
            usable.truncate(size);
            usable.sort_unstable();
        }

        if let Some(outliers) = &self.outliers {
            outliers.remove_ejected(usable, now);
        }

        if let Some(disconnected) = self.disconnected() {
            let is_connected = |&index: &usize| !disconnected.contains(self.replicas[index]);
            if usable.iter().any(is_connected) {
                usable.retain(is_connected);
            }
        }
    }

    /// Returns the replicas of all services for which the caller's `reconnect_backoff` is running, if there are any.
    fn disconnected(&self) -> Option<&NodeSet> {
        self.directory.disconnected_from(self.caller?)
    }

    /// Chooses among the listed replicas that are not ejected and have not refused the request; `None` if there is none.
    pub fn choose(&mut self, query: ReplicaQuery<'_>, now: Time, draws: &mut dyn Draw) -> Option<NodeId> {
        // With a single replica, these rules have no choice and draw nothing.
        if let ([only], None, None) = (&self.replicas[..], query.refused, &self.outliers)
            && self.slow_start.is_none()
            && self.by != BalanceBy::Random
        {
            return (!self.has_no_ready_replica()).then_some(*only);
        }

        let after_refusal = query.refused.and_then(|(_, last)| self.index(last)).map(|last| last + 1);
        if self.is_unrestricted(query, after_refusal) {
            // These choices need no pass over the replicas, of which there may be thousands.
            if let Some(next) = self.next_in_turn(query, after_refusal) {
                return Some(next);
            }
            if query.refused.is_none() && self.by != BalanceBy::RoundRobin {
                return self.choose_among_listed(query.key, now, draws);
            }
        }

        let mut candidates = std::mem::take(&mut self.spare_candidates);
        self.list_usable(query.key, now, &mut candidates);
        let chosen = self.choose_among(&mut candidates, query, after_refusal, now, draws);
        self.spare_candidates = candidates;
        chosen
    }

    fn choose_among(
        &mut self,
        candidates: &mut Vec<usize>,
        query: ReplicaQuery<'_>,
        after_refusal: Option<usize>,
        now: Time,
        draws: &mut dyn Draw,
    ) -> Option<NodeId> {
        candidates.retain(|&index| !query.was_refused_by(self.replicas[index]));
        candidates.first()?;
        if let Some(next) = after_refusal.filter(|_| query.needs_leader && self.has_leaders) {
            // A search for the leader spreads no load, so it goes through the list in order.
            return candidates
                .iter()
                .copied()
                .min_by_key(|&index| self.distance(next, index))
                .map(|index| self.replicas[index]);
        }

        self.apply_zone(candidates, query);
        let warming = self.apply_slow_start(candidates, now, draws);
        let is_free = |index: &usize| !query.occupied.contains(&self.replicas[*index]);
        if candidates.iter().any(is_free) {
            candidates.retain(is_free);
        }

        let warming = warming.filter(is_free);
        let is_candidate = |leader: &NodeId| candidates.iter().any(|&index| self.replicas[index] == *leader);
        if let Some(leader) = self.leader.filter(|leader| query.needs_leader && is_candidate(leader)) {
            return Some(leader);
        }
        let after = after_refusal.or_else(|| Some(self.index(query.pinned?)? + 1));
        let chosen = self.apply_rule(candidates, query.key, self.first_turn(), after, now, draws)?;
        let chosen = warming.filter(|&it| self.known[it].in_flight <= self.known[chosen].in_flight).unwrap_or(chosen);
        Some(self.replicas[chosen])
    }

    /// Whether only a refusal can rule out a listed replica.
    fn is_unrestricted(&self, query: ReplicaQuery<'_>, after_refusal: Option<usize>) -> bool {
        (self.slow_start, self.subset, query.pinned) == (None, None, None)
            && !self.prefers_zone
            && self.disconnected().is_none()
            && self.outliers.is_none()
            && !(query.needs_leader && self.has_leaders && after_refusal.is_some())
            && query.occupied.iter().all(|&replica| query.was_refused_by(replica))
            && !(query.needs_leader && self.leader.is_some())
            && !self.has_no_ready_replica()
    }

    fn choose_among_listed(&mut self, key: Option<Key>, now: Time, draws: &mut dyn Draw) -> Option<NodeId> {
        let first_turn = self.first_turn();
        let listed = std::mem::take(&mut self.listed);
        let chosen = self.apply_rule(&listed, key, first_turn, None, now, draws);
        self.listed = listed;
        Some(self.replicas[chosen?])
    }

    /// Makes the choice of a round robin, and none for another rule.
    fn next_in_turn(&mut self, query: ReplicaQuery<'_>, after_refusal: Option<usize>) -> Option<NodeId> {
        if self.by != BalanceBy::RoundRobin {
            return None;
        }

        let which = usize::from(after_refusal.is_some());
        let turn = self.turns[which].or(after_refusal).unwrap_or_else(|| self.first_turn());
        let (earlier, later) = self.listed.split_at(self.listed.partition_point(|&index| index < turn));
        let chosen = *later.iter().chain(earlier).find(|&&index| !query.was_refused_by(self.replicas[index]))?;
        self.turns[which] = Some(chosen + 1);
        Some(self.replicas[chosen])
    }

    /// Keeps the candidates in the caller's zone, if it prefers them and one of them is free. A known leader comes first.
    fn apply_zone(&self, candidates: &mut Vec<usize>, query: ReplicaQuery<'_>) {
        let Some(caller) = self.caller.filter(|_| self.prefers_zone) else { return };
        let is_near = |replica: NodeId| self.directory.are_in_one_zone(caller, replica);
        let mut free = candidates.iter().map(|&index| self.replicas[index]).filter(|it| !query.occupied.contains(it));
        let has_leader = query.needs_leader && free.clone().any(|replica| self.leader == Some(replica));
        if !has_leader && free.any(is_near) {
            candidates.retain(|&index| is_near(self.replicas[index]));
        }
    }

    /// The candidate that the rule chooses. For a request that leaves a replica which refused it or was pinned, `after` is the next one.
    fn apply_rule(
        &mut self,
        candidates: &[usize],
        key: Option<Key>,
        first_turn: usize,
        after: Option<usize>,
        now: Time,
        draws: &mut dyn Draw,
    ) -> Option<usize> {
        if let Some(rule) = &mut self.rule {
            let eligible: Vec<_> = candidates
                .iter()
                .map(|&number| EligibleReplica { number, in_flight: self.known[number].in_flight })
                .collect();
            let chosen = rule.choose(ReplicaChoice { eligible: &eligible, key, now }, draws);
            assert!(
                candidates.contains(&chosen),
                "`BalanceRule::choose` returned {chosen}, which is not the number of an eligible replica"
            );
            return Some(chosen);
        }

        let in_flight = |&index: &usize| self.known[index].in_flight;
        let all = candidates.iter().copied();
        match self.by {
            BalanceBy::Random => Some(candidates[draws.below(candidates.len() as u64) as usize]),
            BalanceBy::TwoChoices if candidates.len() > 1 => {
                let drawn = match self.draws_with_replacement {
                    true => [(); 2].map(|()| draws.below(candidates.len() as u64) as usize),
                    false => two_indices(candidates.len(), draws),
                };
                drawn.map(|index| candidates[index]).into_iter().min_by_key(in_flight)
            }
            BalanceBy::ByKey => all.max_by_key(|&index| self.directory.affinity(key, self.replicas[index])),
            BalanceBy::RoundRobin | BalanceBy::TwoChoices | BalanceBy::LeastRequest => {
                let which = usize::from(after.is_some());
                let turn = self.turns[which].or(after).unwrap_or(first_turn);
                let load = |index: &usize| if self.by == BalanceBy::LeastRequest { in_flight(index) } else { 0 };
                let chosen = all.min_by_key(|index| (load(index), self.distance(turn, *index)))?;
                self.turns[which] = Some(chosen + 1);
                Some(chosen)
            }
        }
    }

    fn first_turn(&self) -> usize {
        self.listed[self.first % self.listed.len()]
    }

    /// Returns the number of steps from one replica to another, wrapping around.
    fn distance(&self, from: usize, to: usize) -> usize {
        (to + self.replicas.len() - from) % self.replicas.len()
    }

    /// Gives the replicas in their slow start their weight, by leaving them out of most choices.
    ///
    /// A rule that compares loads would give such a replica nearly every choice in which it takes part. So there they are all left out,
    /// and one is returned with the probability of its share of all weights: it replaces the rule's choice unless it has more to do.
    fn apply_slow_start(&mut self, candidates: &mut Vec<usize>, now: Time, draws: &mut dyn Draw) -> Option<usize> {
        let window = self.slow_start?;
        let weights: Vec<_> = candidates.iter().map(|&index| (index, self.weight(index, window, now))).collect();
        let compares_loads = matches!(self.by, BalanceBy::LeastRequest | BalanceBy::TwoChoices);
        let mut takes_part = |weight: u64| weight == FULL_WEIGHT || !compares_loads && draws.chance(weight);
        let taking_part: Vec<_> = weights.iter().filter(|(_, weight)| takes_part(*weight)).map(|it| it.0).collect();
        if taking_part.is_empty() || taking_part.len() == candidates.len() {
            return None;
        }
        *candidates = taking_part;
        let mut lot = compares_loads.then(|| draws.below(weights.iter().map(|(_, weight)| weight).sum()))?;
        for (index, weight) in weights.into_iter().filter(|(_, weight)| *weight < FULL_WEIGHT) {
            let Some(rest) = lot.checked_sub(weight) else { return Some(index) };
            lot = rest;
        }
        None
    }

    fn weight(&mut self, index: usize, window: Span, now: Time) -> u64 {
        let joined = &mut self.known[index].joined;
        *joined = joined.map(|joined| joined.min(now));
        let Some(came) = (*joined).max(self.outliers.as_ref().and_then(|outliers| outliers.returned(index))) else {
            return FULL_WEIGHT;
        };
        let share =
            u128::from(now.since(came).as_nanos()) * u128::from(FULL_WEIGHT) / u128::from(window.as_nanos().max(1));
        u64::try_from(share).unwrap_or(FULL_WEIGHT).clamp(LEAST_WEIGHT, FULL_WEIGHT)
    }

    /// Records the caller's own choice of a replica, so that the round robin continues after it.
    pub(crate) fn has_chosen(&mut self, replica: NodeId) {
        if let (BalanceBy::RoundRobin | BalanceBy::LeastRequest, Some(index)) = (self.by, self.index(replica)) {
            self.turns[0] = Some(index + 1);
        }
    }

    /// A replica has redirected a request. Returns the leader that it named, unless that one has `refused` the request already.
    pub fn redirected(&mut self, named: Option<NodeId>, refused: &[NodeId]) -> Option<NodeId> {
        self.has_leaders = true;
        let named = named.filter(|named| self.replicas.contains(named) && !refused.contains(named));
        self.leader = named.or(self.leader);
        named
    }

    /// Whether a replica is the only one, or the leader as far as this caller knows.
    pub fn is_known_to_serve(&self, replica: NodeId) -> bool {
        self.replicas.len() == 1 || self.leader == Some(replica)
    }

    /// Forgets the leader, if it is this replica.
    pub fn forget_leader(&mut self, replica: NodeId) {
        self.leader = self.leader.filter(|&leader| leader != replica);
    }

    /// Records that a request is sent to a replica.
    pub fn begin(&mut self, replica: NodeId, now: Time) {
        if let Some(index) = self.index(replica) {
            self.outliers.iter_mut().for_each(|outliers| outliers.begin(index, now));
            self.known[index].in_flight += 1;
        }
    }

    /// A request that was `sent` to a replica has ended. `has_failed` is `None` if its result says nothing about the replica.
    pub fn end(&mut self, replica: NodeId, has_failed: Option<bool>, sent: Time, now: Time) {
        if has_failed == Some(true) {
            self.forget_leader(replica);
        }
        let Some(index) = self.index(replica) else { return };
        self.known[index].in_flight = self.known[index].in_flight.saturating_sub(1);
        if let Some(outliers) = &mut self.outliers {
            outliers.count(index, has_failed, sent, &self.listed, now);
            outliers.compare(&self.listed, now);
        }
    }

    /// Tells a [`BalanceRule`](super::BalanceRule) how an attempt has ended.
    #[inline]
    pub(crate) fn observe(&mut self, replica: NodeId, feedback: impl FnOnce() -> Feedback, sent: Time, now: Time) {
        if self.rule.is_none() {
            return;
        }
        if let (Some(replica), Some(rule)) = (self.index(replica), &mut self.rule) {
            rule.observe(FinishedAttempt { replica, feedback: feedback(), latency: now.since(sent), now });
        }
    }

    /// The number of ejected replicas; `None` without outlier detection.
    pub(crate) fn ejected(&self, now: Time) -> Option<u64> {
        Some(self.outliers.as_ref()?.ejected(&self.listed, now) as u64)
    }

    /// Returns the number of ejections since the last call; `None` without outlier detection.
    pub(crate) fn take_ejections(&mut self) -> Option<u64> {
        self.outliers.as_mut().map(Outliers::take_ejections)
    }

    fn index(&self, replica: NodeId) -> Option<usize> {
        // The replicas of a service usually have consecutive numbers.
        let guess = replica.0.wrapping_sub(self.replicas[0].0) as usize;
        match self.replicas.get(guess) == Some(&replica) {
            true => Some(guess),
            false => self.replicas.iter().position(|&other| other == replica),
        }
    }
}
