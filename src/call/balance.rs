//! Load balancing: the choice of a replica.

use std::sync::Arc;

use partita_host::{Key, NodeId};
use partita_kernel::{Draw, Span, Time, stable_hash};

/// How a caller spreads its requests over the replicas of a service. If a replica names another that serves (a leader), that one is asked
/// first as long as it answers.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Balance {
    /// The rule.
    pub by: BalanceBy,
    /// When to leave out replicas that fail; `None`: never.
    pub outlier_detection: Option<OutlierDetection>,
    /// For how long a replica that has just joined, or comes back from an ejection, gets less than its share: it takes part in a tenth of the
    /// choices at first, and in more from then on. Objects keep their replica all the same ([`BalanceBy::ByKey`]).
    pub slow_start: Option<Span>,
}

/// A rule by which one of several replicas is chosen.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[expect(clippy::exhaustive_enums, reason = "frozen API")]
pub enum BalanceBy {
    /// One after the other.
    #[default]
    RoundRobin,
    /// At random.
    Random,
    /// The one with the fewest requests of this caller under way.
    LeastRequest,
    /// Of two at random, the one with fewer requests of this caller under way (Mitzenmacher, The Power of Two Choices in Randomized
    /// Load Balancing, 2001).
    TwoChoices,
    /// Always the same for one object (rendezvous hashing; Thaler and Ravishankar, 1998).
    ByKey,
}

/// When to leave out replicas that fail, as Envoy does.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct OutlierDetection {
    /// The number of failures in a row after which a replica is ejected.
    pub consecutive_failures: u32,
    /// When a replica is ejected that fails more often than the others; `None`: never.
    pub success_rate: Option<SuccessRate>,
    /// How long it is left out the first time. The second time in a row it is twice as long, and so on.
    pub ejected_for: Span,
    /// The longest time.
    pub ejected_for_at_most: Span,
    /// The largest share of the replicas that may be left out at once, in parts per billion; one always may.
    pub max_ejected: u64,
    /// If a smaller share is left, in parts per billion, all are asked.
    pub panic_below: u64,
}

/// When the share of the requests that a replica has answered is too far below that of the others.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct SuccessRate {
    /// How often the replicas are compared, by their requests since the last time.
    pub interval: Span,
    /// The fewest replicas that are compared ...
    pub min_replicas: u32,
    /// ... and the fewest requests that each of them has had.
    pub min_requests: u32,
    /// The distance from the mean at which a replica is ejected, in billionths of the standard deviation.
    pub deviations: u64,
}

impl Default for SuccessRate {
    /// Every 10 s, of 5 replicas with 100 requests each, those that lie 1.9 standard deviations below the mean.
    fn default() -> Self {
        Self { interval: Span::from_secs(10), min_replicas: 5, min_requests: 100, deviations: 1_900_000_000 }
    }
}

impl Default for OutlierDetection {
    /// After 5 failures, or by the success rate, for 30 s, at most 5 minutes; at most 10% of the replicas, and none if less than half are
    /// left.
    fn default() -> Self {
        Self {
            consecutive_failures: 5,
            success_rate: Some(SuccessRate::default()),
            ejected_for: Span::from_secs(30),
            ejected_for_at_most: Span::from_secs(300),
            max_ejected: 100_000_000,
            panic_below: 500_000_000,
        }
    }
}

/// What a caller knows of the replicas of a service.
#[derive(Clone, Debug)]
pub(crate) struct Balancer {
    balance: Balance,
    /// Never empty.
    replicas: Arc<[NodeId]>,
    known: Vec<KnownReplica>,
    /// How many of them are there: the first ones.
    listed: usize,
    /// The place of the next in turn.
    turn: usize,
    /// The replica that another has named.
    named: Option<NodeId>,
    /// When the success rates are compared next.
    compared: Time,
}

/// What a caller knows of one replica.
#[derive(Clone, Copy, Debug, Default)]
struct KnownReplica {
    busy: u32,
    failures_in_a_row: u32,
    ejections_in_a_row: u32,
    ejected_until: Time,
    /// Since when it is there, if not from the beginning. [`Time::MAX`]: since the next choice.
    joined: Option<Time>,
    /// The requests since the success rates were last compared, and how many of them have failed.
    ended: u32,
    failed: u32,
}

impl Balancer {
    /// # Panics
    /// If there are no replicas.
    pub(crate) fn new(replicas: Arc<[NodeId]>, balance: Balance, first: usize) -> Self {
        assert!(!replicas.is_empty(), "a service has replicas");
        let known = vec![KnownReplica::default(); replicas.len()];
        let (turn, listed) = (first % replicas.len(), replicas.len());
        Self { balance, replicas, known, listed, turn, named: None, compared: Time::ZERO }
    }

    /// The first of the replicas.
    pub(crate) fn first(&self) -> Option<NodeId> {
        self.replicas.first().copied()
    }

    /// Only the first `count` replicas exist, and at least one.
    pub(crate) fn list(&mut self, count: usize) {
        let count = count.clamp(1, self.replicas.len());
        self.known.iter_mut().take(count).skip(self.listed).for_each(|known| known.joined = Some(Time::MAX));
        self.listed = count;
    }

    /// The replica for a new attempt.
    #[cfg(test)]
    fn choose(&mut self, key: Option<Key>, now: Time, draws: &mut dyn Draw) -> NodeId {
        self.choose_beside(&[], key, now, draws)
    }

    /// The replica for a new attempt beside those that ask these replicas: another one, if there is one.
    pub(crate) fn choose_beside(
        &mut self,
        asked: &[NodeId],
        key: Option<Key>,
        now: Time,
        draws: &mut dyn Draw,
    ) -> NodeId {
        let mut usable = self.usable(now);
        self.start_slowly(&mut usable, now, draws);
        if usable.iter().any(|&place| !asked.contains(&self.replicas[place])) {
            usable.retain(|&place| !asked.contains(&self.replicas[place]));
        }
        if let Some(named) = self.named.filter(|named| usable.iter().any(|&place| self.replicas[place] == *named)) {
            return named;
        }
        let busy = |&place: &usize| self.known[place].busy;
        let place = match self.balance.by {
            BalanceBy::Random => usable[below(draws, usable.len())],
            BalanceBy::TwoChoices if usable.len() > 1 => {
                let first = below(draws, usable.len());
                let second = (first + 1 + below(draws, usable.len() - 1)) % usable.len();
                [usable[first], usable[second]].into_iter().min_by_key(busy).unwrap_or_default()
            }
            BalanceBy::ByKey => {
                let weight = |&place: &usize| stable_hash(&(key.map(|key| key.0), self.replicas[place].0));
                usable.iter().copied().max_by_key(weight).unwrap_or_default()
            }
            BalanceBy::RoundRobin | BalanceBy::TwoChoices | BalanceBy::LeastRequest => {
                let in_turn = |&place: &usize| (place + self.replicas.len() - self.turn) % self.replicas.len();
                let is_by_turn = self.balance.by != BalanceBy::LeastRequest;
                let rank = |place: &usize| (if is_by_turn { 0 } else { busy(place) }, in_turn(place));
                let place = usable.iter().copied().min_by_key(rank).unwrap_or_default();
                self.turn = (place + 1) % self.replicas.len();
                place
            }
        };
        self.replicas[place]
    }

    /// This replica was chosen: where they take turns, the next one follows it.
    pub(crate) fn has_chosen(&mut self, replica: NodeId) {
        if let (BalanceBy::RoundRobin | BalanceBy::LeastRequest, Some(place)) =
            (self.balance.by, self.replicas.iter().position(|&other| other == replica))
        {
            self.turn = (place + 1) % self.replicas.len();
        }
    }

    /// The places of the replicas that are not left out; all, if too few are left.
    fn usable(&self, now: Time) -> Vec<usize> {
        let all = 0..self.listed;
        let Some(outliers) = &self.balance.outlier_detection else { return all.collect() };
        let left: Vec<_> = all.clone().filter(|&place| self.known[place].ejected_until <= now).collect();
        let is_enough = !left.is_empty() && share(left.len(), self.listed) >= outliers.panic_below;
        if is_enough { left } else { all.collect() }
    }

    /// Takes replicas out of a choice that have not been there for long, at random and ever less often, as long as others are left.
    fn start_slowly(&mut self, usable: &mut Vec<usize>, now: Time, draws: &mut dyn Draw) {
        let Some(window) = self.balance.slow_start.filter(|_| self.balance.by != BalanceBy::ByKey) else { return };
        let mut takes_part = |place: usize| {
            let known = &mut self.known[place];
            known.joined = known.joined.map(|joined| joined.min(now));
            let back = Some(known.ejected_until).filter(|&end| end > Time::ZERO);
            let Some(came) = known.joined.max(back) else { return true };
            let here = now.since(came);
            here >= window || draws.chance(share_of(here, window).max(LEAST_SHARE))
        };
        let chosen: Vec<_> = usable.iter().copied().filter(|&place| takes_part(place)).collect();
        if !chosen.is_empty() {
            *usable = chosen;
        }
    }

    /// The replica to ask after one that could not serve, and perhaps named another; `None` if all were `asked`.
    pub(crate) fn instead(&mut self, asked: &[NodeId], named: Option<NodeId>) -> Option<NodeId> {
        let is_fresh = |node: &NodeId| !asked.contains(node);
        let named = named.filter(|node| self.replicas.contains(node)).filter(is_fresh);
        if named.is_some() {
            self.named = named;
            return named;
        }
        let last = asked.last();
        let listed = &self.replicas[..self.listed];
        let place = listed.iter().position(|node| Some(node) == last).map_or(0, |place| place + 1);
        let (before, behind) = listed.split_at(place);
        behind.iter().chain(before).copied().find(is_fresh)
    }

    /// An attempt begins.
    pub(crate) fn begin(&mut self, replica: NodeId) {
        if let Some(known) = self.known(replica) {
            known.busy += 1;
        }
    }

    /// An attempt has ended, and perhaps said something about the replica.
    pub(crate) fn end(&mut self, replica: NodeId, has_failed: Option<bool>, now: Time) {
        if has_failed == Some(true) {
            self.named = self.named.filter(|&named| named != replica);
        }
        let Some(known) = self.known(replica) else { return };
        known.busy = known.busy.saturating_sub(1);
        known.ended += u32::from(has_failed.is_some());
        known.failed += u32::from(has_failed == Some(true));
        match has_failed {
            None => {}
            Some(false) => (known.failures_in_a_row, known.ejections_in_a_row) = (0, 0),
            Some(true) => {
                known.failures_in_a_row += 1;
                let failures = known.failures_in_a_row;
                let most = self.balance.outlier_detection.as_ref().map(|outliers| outliers.consecutive_failures);
                if most.is_some_and(|most| failures >= most) {
                    self.eject(replica, now);
                }
            }
        }
        self.compare(now);
    }

    /// Ejects the replicas that have failed more often than the others, if it is time to compare them.
    fn compare(&mut self, now: Time) {
        let outliers = self.balance.outlier_detection.as_ref();
        let Some(rule) = outliers.and_then(|outliers| outliers.success_rate).filter(|_| now >= self.compared) else {
            return;
        };
        let is_first = self.compared == Time::ZERO;
        self.compared = now + rule.interval;
        if is_first {
            return;
        }
        let ended =
            self.known.iter_mut().map(|known| (std::mem::take(&mut known.ended), std::mem::take(&mut known.failed)));
        let ended: Vec<_> = ended.enumerate().filter(|(_, (ended, _))| *ended >= rule.min_requests.max(1)).collect();
        if ended.len() < rule.min_replicas.max(1) as usize {
            return;
        }
        let rates: Vec<_> = ended
            .into_iter()
            .map(|(place, (ended, failed))| (place, 1.0 - f64::from(failed) / f64::from(ended)))
            .collect();
        let mean_of = |values: &mut dyn Iterator<Item = f64>| values.sum::<f64>() / rates.len() as f64;
        let mean = mean_of(&mut rates.iter().map(|&(_, rate)| rate));
        let deviation = mean_of(&mut rates.iter().map(|&(_, rate)| (rate - mean) * (rate - mean))).sqrt();
        let lowest = mean - deviation * rule.deviations as f64 / 1e9;
        for (place, _) in rates.into_iter().filter(|&(_, rate)| rate < lowest) {
            self.eject(self.replicas[place], now);
        }
    }

    /// Leaves out a replica for a while, unless it is left out already, or too many are.
    fn eject(&mut self, replica: NodeId, now: Time) {
        let Some(outliers) = self.balance.outlier_detection.clone() else { return };
        let ejected = self.known.iter().filter(|known| known.ejected_until > now).count();
        let may = ejected == 0 || share(ejected + 1, self.known.len()) <= outliers.max_ejected;
        let Some(known) = self.known(replica) else { return };
        if may && known.ejected_until <= now {
            known.ejections_in_a_row += 1;
            let span = outliers.ejected_for.times(u64::from(known.ejections_in_a_row));
            known.ejected_until = now + span.min(outliers.ejected_for_at_most);
            known.failures_in_a_row = 0;
        }
    }

    fn known(&mut self, replica: NodeId) -> Option<&mut KnownReplica> {
        let place = self.replicas.iter().position(|&node| node == replica)?;
        self.known.get_mut(place)
    }
}

fn below(draws: &mut dyn Draw, count: usize) -> usize {
    draws.below(count as u64) as usize
}

/// The smallest share of the choices in which a replica takes part, in parts per billion.
const LEAST_SHARE: u64 = 100_000_000;

/// A time as a share of a longer one, in parts per billion.
fn share_of(part: Span, whole: Span) -> u64 {
    let share = u128::from(part.as_nanos()) * 1_000_000_000 / u128::from(whole.as_nanos().max(1));
    u64::try_from(share).unwrap_or(u64::MAX)
}

/// A part as a share of the whole, in parts per billion.
const fn share(part: usize, whole: usize) -> u64 {
    part as u64 * 1_000_000_000 / whole as u64
}

#[cfg(test)]
mod tests;
