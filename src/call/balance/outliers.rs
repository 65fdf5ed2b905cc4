//! Outlier detection: the ejection of replicas that fail, by the rules of Envoy or by the `max_fails` of nginx.

use partita_kernel::Time;

use super::{CountedFailures, OutlierDetection};

/// The recent results of one caller's requests to one replica.
#[derive(Clone, Copy, Debug, Default)]
struct ReplicaHealth {
    failures_in_a_row: u32,
    ejections_in_a_row: u32,
    ejected_until: Time,
    /// The requests since the success rates were last compared, and how many of them have failed.
    ended: u32,
    failed: u32,
    /// With counted failures: the time of the last one, and whether the replica gets only one request per ejection.
    failed_at: Time,
    is_on_trial: bool,
}

/// The ejections of one caller. Replicas are given by their index; `listed` has the indices of those that callers know.
#[derive(Clone, Debug)]
pub(super) struct Outliers {
    settings: OutlierDetection,
    /// See [`Balance::counted_failures`](super::Balance::counted_failures).
    counted_failures: Option<CountedFailures>,
    health: Vec<ReplicaHealth>,
    next_comparison: Time,
    /// The ejections that the caller has not counted yet.
    uncounted: u64,
}

impl Outliers {
    pub(super) fn new(
        settings: OutlierDetection,
        counted_failures: Option<CountedFailures>,
        replicas: usize,
    ) -> Self {
        Self {
            settings,
            counted_failures,
            health: vec![ReplicaHealth::default(); replicas],
            next_comparison: Time::ZERO,
            uncounted: 0,
        }
    }

    /// Returns a new record with the same settings.
    pub(super) fn for_replicas(&self, replicas: usize) -> Self {
        Self::new(self.settings.clone(), self.counted_failures, replicas)
    }

    /// Forgets the past of a replica that joins.
    pub(super) fn forget(&mut self, replica: usize) {
        self.health[replica] = ReplicaHealth::default();
    }

    /// The end of a replica's last ejection, if it had one.
    pub(super) fn returned(&self, replica: usize) -> Option<Time> {
        Some(self.health[replica].ejected_until).filter(|&end| end > Time::ZERO)
    }

    /// Removes the ejected replicas from the listed ones, unless too few would be left.
    pub(super) fn remove_ejected(&self, listed: &mut Vec<usize>, now: Time) {
        if self.spares_only_replica(listed) {
            return;
        }

        let left = self.not_ejected(listed, now).count();
        if left < listed.len() && share(left, listed.len()) >= self.settings.panic_below {
            listed.retain(|&replica| self.health[replica].ejected_until <= now);
        }
    }

    /// nginx counts no failures of an upstream that has a single server.
    const fn spares_only_replica(&self, listed: &[usize]) -> bool {
        self.counted_failures.is_some() && listed.len() == 1
    }

    /// The number of listed replicas that are ejected.
    pub(super) fn ejected(&self, listed: &[usize], now: Time) -> usize {
        if self.spares_only_replica(listed) {
            return 0;
        }
        listed.len() - self.not_ejected(listed, now).count()
    }

    /// Returns the number of ejections since the last call.
    pub(super) fn take_ejections(&mut self) -> u64 {
        std::mem::take(&mut self.uncounted)
    }

    fn not_ejected(&self, listed: &[usize], now: Time) -> impl Iterator<Item = usize> {
        listed.iter().copied().filter(move |&replica| self.health[replica].ejected_until <= now)
    }

    /// Counts the result of a request. One that was sent before the end of an ejection says nothing about the replica since.
    /// `has_failed` is `None` if the request has neither succeeded nor failed.
    pub(super) fn count(
        &mut self,
        replica: usize,
        has_failed: Option<bool>,
        sent: Time,
        listed: &[usize],
        now: Time,
    ) {
        if self.spares_only_replica(listed) {
            return;
        }
        let Some(has_failed) = has_failed else {
            if let Some(rule) = self.counted_failures.filter(|rule| rule.is_reset_by_any_end) {
                self.count_like_nginx(replica, rule, (false, sent), listed, now);
            }
            return;
        };

        let health = &mut self.health[replica];
        if sent < health.ejected_until && self.counted_failures.is_none() {
            return;
        }
        health.ended += 1;
        health.failed += u32::from(has_failed);
        if let Some(rule) = self.counted_failures {
            return self.count_like_nginx(replica, rule, (has_failed, sent), listed, now);
        }
        if !has_failed {
            (health.failures_in_a_row, health.ejections_in_a_row) = (0, 0);
            return;
        }
        health.failures_in_a_row += 1;
        if health.failures_in_a_row >= self.settings.consecutive_failures {
            self.eject(replica, listed, now);
        }
    }

    /// Counts failures until a request that was sent long enough after the last one succeeds. Each failure from the limit on restarts
    /// the ejection, even that of a request which was sent before it.
    fn count_like_nginx(
        &mut self,
        replica: usize,
        CountedFailures { limit, forgotten_after, .. }: CountedFailures,
        (has_failed, sent): (bool, Time),
        listed: &[usize],
        now: Time,
    ) {
        let health = &mut self.health[replica];
        if !has_failed {
            if sent >= health.failed_at + forgotten_after {
                health.failures_in_a_row = 0;
                if std::mem::take(&mut health.is_on_trial) {
                    health.ejected_until = health.ejected_until.min(now);
                }
            }
            return;
        }
        (health.failed_at, health.failures_in_a_row) = (now, health.failures_in_a_row.saturating_add(1));
        if !health.is_on_trial && health.failures_in_a_row >= limit && self.has_room(listed, now) {
            self.health[replica].is_on_trial = true;
            self.uncounted += 1;
        }
        self.begin(replica, now);
    }

    /// Notes that a request leaves for a replica. One that is on trial gets no other for the length of an ejection.
    pub(super) fn begin(&mut self, replica: usize, now: Time) {
        let health = &mut self.health[replica];
        if health.is_on_trial {
            health.ejected_until = now + self.settings.ejected_for;
        }
    }

    /// Whether `max_ejected` allows a further ejection.
    fn has_room(&self, listed: &[usize], now: Time) -> bool {
        let is_out =
            |&&replica: &&usize| self.health[replica].is_on_trial || self.health[replica].ejected_until > now;
        let ejected = listed.iter().filter(is_out).count();
        ejected == 0 || share(ejected + 1, listed.len()) <= self.settings.max_ejected
    }

    /// Ejects the replicas that have failed more often than the others, if a comparison is due.
    pub(super) fn compare(&mut self, listed: &[usize], now: Time) {
        let Some(rule) = self.settings.success_rate.filter(|_| now >= self.next_comparison) else { return };
        if std::mem::replace(&mut self.next_comparison, now + rule.interval) == Time::ZERO {
            return;
        }
        let rate = |replica: usize| {
            let ReplicaHealth { ended, failed, .. } = self.health[replica];
            (ended >= rule.min_requests.max(1)).then(|| (replica, 1.0 - f64::from(failed) / f64::from(ended)))
        };
        let rates: Vec<_> = self.not_ejected(listed, now).filter_map(rate).collect();
        self.health.iter_mut().for_each(|health| (health.ended, health.failed) = (0, 0));
        if rates.len() < rule.min_replicas.max(1) as usize {
            return;
        }
        let mean_of = |values: &mut dyn Iterator<Item = f64>| values.sum::<f64>() / rates.len() as f64;
        let mean = mean_of(&mut rates.iter().map(|&(_, rate)| rate));
        let deviation = mean_of(&mut rates.iter().map(|&(_, rate)| (rate - mean) * (rate - mean))).sqrt();
        let lowest = mean - deviation * rule.deviations as f64 / 1e9;
        for (replica, _) in rates.into_iter().filter(|&(_, rate)| rate < lowest) {
            self.eject(replica, listed, now);
        }
    }

    /// Ejects a replica, unless too many are ejected already.
    fn eject(&mut self, replica: usize, listed: &[usize], now: Time) {
        let OutlierDetection { ejected_for, ejected_for_at_most, .. } = self.settings;
        if self.has_room(listed, now) {
            let health = &mut self.health[replica];
            self.uncounted += 1;
            health.ejections_in_a_row += 1;
            let length = ejected_for.times(u64::from(health.ejections_in_a_row));
            health.ejected_until = now + length.min(ejected_for_at_most.max(ejected_for));
            health.failures_in_a_row = 0;
        }
    }
}

/// A part as a share of the whole, in parts per billion.
const fn share(part: usize, whole: usize) -> u64 {
    part as u64 * 1_000_000_000 / whole as u64
}
