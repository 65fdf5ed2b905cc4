//! Criteria for histories of transactions: isolation levels, and models defined by visibility alone.

use std::fmt;

use super::level::{IsolationLevel, Level, Order};

/// An isolation level, or one of the models between strong session read committed and strong session snapshot isolation, which say
/// what transactions see of each other and not what they may overwrite.
///
/// ```
/// # mod partita { pub use partita_check as check; }
/// use partita::check::transactions::{Criterion, Level};
///
/// assert!(Criterion::from(Level::STRICT_SERIALIZABLE).implies(Criterion::Causal));
/// assert!(Criterion::Causal.implies(Criterion::ReadAtomic));
/// ```
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[cfg_attr(not(clippy), non_exhaustive)]
#[expect(clippy::exhaustive_enums, reason = "exhaustive for clippy only")]
pub enum Criterion {
    /// An isolation level.
    Level(Level),
    /// A transaction that sees another sees all that it wrote, and later ones of the same session see it, too (read atomicity; Bailis et
    /// al., "Scalable Atomic Visibility with RAMP Transactions", SIGMOD 2014, with sessions as in Biswas and Enea 2019).
    ReadAtomic,
    /// Who sees a transaction sees also what that one had seen (transactional causal consistency; Cerone, Bernardi and Gotsman, "A
    /// Framework for Transactional Consistency Models with Atomic Visibility", CONCUR 2015).
    Causal,
}

/// The weakest level that implies the models, and the strongest that they imply.
const ABOVE: Level = Level { isolation: IsolationLevel::SnapshotIsolation, order: Order::Session };
const BELOW: Level = Level { isolation: IsolationLevel::ReadCommitted, order: Order::Session };

impl Criterion {
    /// All, each after those that it implies.
    pub fn all() -> impl Iterator<Item = Self> {
        let after = |level: Level| match level {
            BELOW => [Some(Self::Level(level)), Some(Self::ReadAtomic), Some(Self::Causal)],
            _ => [Some(Self::Level(level)), None, None],
        };
        Level::all().flat_map(after).flatten()
    }

    /// Whether a history that meets it meets the other one too.
    #[must_use]
    pub fn implies(self, other: Self) -> bool {
        match (self, other) {
            (Self::Level(level), Self::Level(other)) => level.implies(other),
            (Self::Level(level), _) => level.implies(ABOVE),
            (_, Self::Level(other)) => BELOW.implies(other),
            (Self::ReadAtomic, Self::Causal) => false,
            _ => true,
        }
    }
}

impl From<Level> for Criterion {
    fn from(level: Level) -> Self {
        Self::Level(level)
    }
}

impl fmt::Display for Criterion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Level(level) => level.fmt(f),
            Self::ReadAtomic => f.write_str("read atomic"),
            Self::Causal => f.write_str("causal"),
        }
    }
}
