//! Bulkheads: limits on requests in flight, and queueing rules for the rest.

use partita_host::Occupancy;
use partita_kernel::{Draw, Span, Time};

use super::{Admission, Candidate, Feedback, Gate, Permit};

/// How many requests go on at once, and how many may wait for how long. Others are refused.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Bulkhead {
    /// The largest number at once.
    pub max_concurrent: u32,
    /// The largest number that waits.
    pub max_waiting: u32,
    /// The longest wait; `None`: as long as the caller has time.
    pub max_wait: Option<Span>,
    /// Whether the newest request goes first while the queue does not drain. Then some are served in time, instead of all too late
    /// (Maurer, Fail at Scale, ACM Queue, 2015).
    pub adaptive_lifo: bool,
    /// Refuses waiting requests while waits stay long.
    pub codel: Option<CoDel>,
}

/// Controlled delay (Nichols and Jacobson, Controlling Queue Delay, ACM Queue, 2012): once every wait within an interval has been at
/// least the target, it refuses requests at growing frequency, until a wait is short again.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CoDel {
    /// The wait that is acceptable in the long run.
    pub target: Span,
    /// The time for which longer waits are acceptable.
    pub interval: Span,
}

impl Default for CoDel {
    /// 5 ms, for 100 ms.
    fn default() -> Self {
        Self { target: Span::from_millis(5), interval: Span::from_millis(100) }
    }
}

impl Default for Bulkhead {
    /// 25 at once; nothing waits.
    fn default() -> Self {
        Self { max_concurrent: 25, max_waiting: 0, max_wait: None, adaptive_lifo: false, codel: None }
    }
}

impl Bulkhead {
    pub(super) fn gate(&self) -> Box<dyn Gate> {
        self.gate_of("places taken in bulkheads")
    }

    fn gate_of(&self, level: &'static str) -> Box<dyn Gate> {
        let settings = self.clone();
        Box::new(BulkheadGate {
            settings,
            level,
            busy: 0,
            held: 0,
            served: 0,
            standing_since: None,
            dropping: Dropping::default(),
        })
    }
}

/// The gate of a connection pool: a bulkhead at which every request may wait for as long as its caller has time.
pub(super) fn pool(size: u32) -> Box<dyn Gate> {
    Bulkhead { max_concurrent: size, max_waiting: u32::MAX, ..Bulkhead::default() }
        .gate_of("pooled connections in use")
}

#[derive(Clone, Debug)]
struct BulkheadGate {
    settings: Bulkhead,
    /// The name of `busy` in charts.
    level: &'static str,
    busy: u32,
    /// The nanoseconds for which the requests that have ended held their places, and the number of those requests.
    held: u128,
    served: i64,
    /// Since when the line has not been empty.
    standing_since: Option<Time>,
    dropping: Dropping,
}

/// The state of [`CoDel`].
#[derive(Clone, Copy, Debug, Default)]
struct Dropping {
    /// When the waits will have been too long for an interval, if they are too long now.
    above_until: Option<Time>,
    /// The time of the next refusal, while CoDel is dropping.
    next: Option<Time>,
    /// How many it has refused since it began to, and when it refused the last.
    count: u32,
    last: Option<Time>,
}

impl Dropping {
    /// Whether to refuse a request that leaves the line after this wait.
    fn refuses(&mut self, CoDel { target, interval }: CoDel, waited: Span, now: Time) -> bool {
        if waited < target {
            self.above_until = None;
            self.next = None;
            return false;
        }
        let above_until = *self.above_until.get_or_insert(now + interval);
        let is_due = match self.next {
            None => now >= above_until,
            Some(next) => now >= next,
        };
        if is_due {
            // Soon after the last dropping phase, resume at about the same frequency (RFC 8289).
            let is_soon = self.last.is_some_and(|last| now.since(last) < interval.times(16));
            self.count = match self.next {
                Some(_) => self.count + 1,
                None if is_soon && self.count > 2 => self.count - 2,
                None => 1,
            };
            self.last = Some(now);
            let wait = interval.as_nanos() as f64 / f64::from(self.count).sqrt();
            self.next = Some(self.next.unwrap_or(now) + Span::from_nanos(wait as u64));
        }
        is_due
    }
}

/// How long the queue has to stay non-empty until the newest request goes first.
const STANDING: Span = Span::from_millis(100);

impl Gate for BulkheadGate {
    fn admit(&mut self, Candidate { now, since, has_waited, waiting }: Candidate, _: &mut dyn Draw) -> Admission {
        if !has_waited && waiting == 0 {
            self.standing_since = None;
        }
        let is_next = has_waited || waiting == 0;
        if is_next && self.busy < self.settings.max_concurrent.max(1) {
            if let Some(codel) = self.settings.codel
                && self.dropping.refuses(codel, now.since(since), now)
            {
                return Admission::Refused;
            }
            self.busy += 1;
            return Admission::Passes(Permit { since: now, generation: 0 });
        }
        if !has_waited && waiting >= self.settings.max_waiting as usize {
            return Admission::Refused;
        }
        self.standing_since.get_or_insert(now);
        Admission::Waits(None)
    }

    fn settle(&mut self, permit: Permit, _: Feedback, now: Time) {
        self.busy -= 1;
        self.held += u128::from(now.since(permit.since).as_nanos());
        self.served += 1;
    }

    fn occupancy(&self) -> Occupancy {
        let places = self.settings.max_concurrent.max(1).into();
        Occupancy { places, work: self.held, served: self.served, backlog: self.busy.into() }
    }

    fn max_wait(&self) -> Option<Span> {
        self.settings.max_wait
    }

    fn takes_newest(&self, now: Time) -> bool {
        self.settings.adaptive_lifo && self.standing_since.is_some_and(|since| now.since(since) >= STANDING)
    }

    fn state(&self) -> &'static str {
        if self.busy < self.settings.max_concurrent.max(1) { "" } else { "full" }
    }

    fn level(&self) -> Option<(&'static str, u64)> {
        Some((self.level, self.busy.into()))
    }

    fn boxed_clone(&self) -> Box<dyn Gate> {
        Box::new(self.clone())
    }
}
