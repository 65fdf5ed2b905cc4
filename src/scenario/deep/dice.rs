//! The random choices of a recipe.

use partita_kernel::{Draw, Purpose, Span, SplitMix64, Stream, Streams};

use crate::model::deep::{DeepSearch, Dimension};

const DEEP: Purpose = Purpose::new("deep");

#[derive(Debug)]
pub(super) struct Dice<D = Stream>(D);

/// The dice of a walk, which are thrown for each message.
pub(super) type FastDice = Dice<SplitMix64>;

impl Dice {
    pub(super) fn new(seed: u64, stream: &str) -> Self {
        Self(Streams::new(seed).open(DEEP, stream).expect("the first stream has none to clash with"))
    }

    /// Returns the dice of a dimension, if the search has it.
    pub(super) fn of(dimension: Dimension, search: &DeepSearch, seed: u64) -> Option<Self> {
        search.has(dimension).then(|| Self::new(seed, dimension.name()))
    }
}

impl<D: Draw> Dice<D> {
    pub(super) fn fork(&mut self) -> FastDice {
        Dice(SplitMix64::new(self.0.next_u64()))
    }

    /// Returns true with a probability of `percent`, multiplied by a `weight` in percent.
    pub(super) fn weighted_percent(&mut self, percent: u64, weight: u64) -> bool {
        percent > 0 && self.0.below(10_000) < percent * weight
    }

    pub(super) fn one_in(&mut self, count: u64) -> bool {
        self.0.below(count) == 0
    }

    pub(super) fn percent(&mut self, percent: u64) -> bool {
        self.0.below(100) < percent
    }

    /// Returns one of at least one choice.
    pub(super) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.0.below(choices.len() as u64) as usize]
    }

    pub(super) fn shuffle<T>(&mut self, items: &mut [T]) {
        self.0.shuffle(items);
    }

    /// Returns one of the choices, whose weights must not all be zero.
    pub(super) fn weighted<T: Copy>(&mut self, choices: &[(T, u64)]) -> T {
        self.try_weighted(choices).expect("a choice has a weight")
    }

    pub(super) fn try_weighted<T: Copy>(&mut self, choices: &[(T, u64)]) -> Option<T> {
        let total: u64 = choices.iter().map(|(_, weight)| weight).sum();
        let mut left = self.0.below(total.max(1));
        for &(choice, weight) in choices {
            if left < weight {
                return Some(choice);
            }
            left -= weight;
        }
        None
    }

    /// Returns a number from `low` up to and including `high`.
    pub(super) fn between(&mut self, low: u32, high: u32) -> u32 {
        low + self.0.below(u64::from(high - low) + 1) as u32
    }

    pub(super) fn log_uniform(&mut self, low: u64, high: u64) -> u64 {
        self.0.log_uniform(low, high)
    }

    /// Returns between `low` and `high` thousandths of a span, on a logarithmic scale.
    pub(super) fn share(&mut self, span: Span, low: u64, high: u64) -> Span {
        share(span, self.log_uniform(low, high))
    }
}

/// Returns so many thousandths of a span, rounded down to two significant digits, and at least a nanosecond.
pub(super) fn share(span: Span, permille: u64) -> Span {
    let nanos = (span.as_nanos().saturating_mul(permille) / 1_000).max(1);
    let unit = 10u64.pow(nanos.ilog10().saturating_sub(1));
    Span::from_nanos(nanos / unit * unit)
}

/// Returns how many times `part` fits into `whole`.
pub(super) fn ratio(whole: Span, part: Span) -> u64 {
    whole.as_nanos() / part.as_nanos().max(1)
}
