//! Retry budgets.

use partita_kernel::{Span, Time};

/// Limits retries to a share of the recent requests, plus a minimum rate for callers with little traffic (the rule of Finagle and
/// tower).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RetryBudget {
    /// The share, in parts per billion: 200,000,000 lets one retry follow every five requests.
    share_ppb: u64,
    /// The retries in a second that are always allowed.
    at_least: u64,
    over: Span,
    /// Requests and retries by slice of time, and the number of the slice.
    slices: [(u64, u64, u64); SLICES as usize],
}

const SLICES: u64 = 10;
const BILLION: u64 = 1_000_000_000;

impl Default for RetryBudget {
    /// 20% of the requests of the last 10 s, and 10 a second.
    fn default() -> Self {
        Self::new(200_000_000, 10, Span::from_secs(10))
    }
}

impl RetryBudget {
    /// A budget of a share of the requests, in parts per billion, and of `at_least` retries a second, both counted `over` this time.
    pub const fn new(share_ppb: u64, at_least: u64, over: Span) -> Self {
        Self { share_ppb, at_least, over, slices: [(0, 0, 0); SLICES as usize] }
    }

    /// Counts a request.
    pub(super) fn deposit(&mut self, now: Time) {
        self.slice(now).0 += 1;
    }

    /// Counts a retry, if it is allowed.
    pub(super) fn withdraw(&mut self, now: Time) -> bool {
        let may = self.left(now) > 0;
        self.slice(now).1 += u64::from(may);
        may
    }

    /// How many retries are allowed now.
    pub(super) fn left(&self, now: Time) -> u64 {
        let current = self.number(now);
        let recent = self.slices.iter().filter(|(.., number)| number + SLICES > current);
        let (requests, retries) =
            recent.fold((0, 0), |(requests, retries), &(more, others, _)| (requests + more, retries + others));
        let always = u128::from(self.at_least) * u128::from(self.over.as_nanos());
        let allowed = (u128::from(requests) * u128::from(self.share_ppb) + always) / u128::from(BILLION);
        u64::try_from(allowed).unwrap_or(u64::MAX).saturating_sub(retries)
    }

    const fn number(&self, now: Time) -> u64 {
        let length = self.over.as_nanos() / SLICES;
        // Slices are numbered from `SLICES`, so that unused ones, which have the number 0, never count.
        now.as_nanos() / if length == 0 { 1 } else { length } + SLICES
    }

    const fn slice(&mut self, now: Time) -> &mut (u64, u64, u64) {
        let number = self.number(now);
        let slice = &mut self.slices[(number % SLICES) as usize];
        if slice.2 != number {
            *slice = (0, 0, number);
        }
        slice
    }
}
