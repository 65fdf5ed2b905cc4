//! Verdicts: one per expectation, one per run, and the rule that combines them.

use std::fmt;

/// The kind of promise that was broken, gravest first. A run with several refutations gets the gravest class.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Class {
    /// A node panicked.
    Crash,
    /// Something happened that must never happen, such as a wrong answer or a lost write.
    Safety,
    /// Something that must happen after all has healed never did.
    Liveness,
    /// Too few operations were answered.
    Availability,
    /// Answers came too late.
    Latency,
}

/// The answer to a hypothesis.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// The hypothesis was tested and held.
    Holds,
    /// The hypothesis did not hold.
    Refuted(Class),
    /// The hypothesis was not tested, or not enough to decide.
    Inconclusive,
    /// Two runs with the same seed differed, so none of their other results count.
    Nondeterministic,
}

impl Verdict {
    /// The exit code of the command line.
    #[must_use]
    pub const fn exit_code(self) -> u8 {
        match self {
            Self::Holds => 0,
            Self::Refuted(_) => 1,
            Self::Inconclusive => 3,
            Self::Nondeterministic => 4,
        }
    }

    /// The name in reports: `holds`, `refuted`, `inconclusive`, `nondeterministic`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Holds => "holds",
            Self::Refuted(_) => "refuted",
            Self::Inconclusive => "inconclusive",
            Self::Nondeterministic => "nondeterministic",
        }
    }

    /// The class of a refutation.
    #[must_use]
    pub const fn class(self) -> Option<Class> {
        match self {
            Self::Refuted(class) => Some(class),
            _ => None,
        }
    }

    /// Combines two verdicts. The precedence is nondeterministic, refuted, inconclusive, holds; among refutations the
    /// more serious class wins. A counterexample counts even if other checks were vacuous.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        let rank = |verdict: Self| match verdict {
            Self::Nondeterministic => (0, None),
            Self::Refuted(class) => (1, Some(class)),
            Self::Inconclusive => (2, None),
            Self::Holds => (3, None),
        };
        if rank(other) < rank(self) { other } else { self }
    }
}

impl Class {
    /// The name in reports: `crash`, `safety`, `liveness`, `availability`, `latency`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Crash => "crash",
            Self::Safety => "safety",
            Self::Liveness => "liveness",
            Self::Availability => "availability",
            Self::Latency => "latency",
        }
    }
}

impl fmt::Display for Class {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

#[cfg(test)]
mod tests {
    use Class::{Availability, Crash, Latency, Liveness, Safety};
    use Verdict::{Holds, Inconclusive, Nondeterministic, Refuted};

    use super::*;

    #[test]
    fn the_gravest_verdict_decides() {
        let check = |verdicts: &[Verdict], expected: Verdict| {
            let together = verdicts.iter().copied().reduce(Verdict::and).expect("not empty");
            let backwards = verdicts.iter().copied().rev().reduce(Verdict::and).expect("not empty");
            assert_eq!((together, backwards), (expected, expected), "{verdicts:?}");
        };
        check(&[Holds, Holds], Holds);
        check(&[Holds, Inconclusive], Inconclusive);
        check(&[Inconclusive, Refuted(Latency)], Refuted(Latency));
        check(&[Refuted(Latency), Refuted(Availability)], Refuted(Availability));
        check(&[Refuted(Availability), Holds, Refuted(Liveness), Refuted(Safety)], Refuted(Safety));
        check(&[Refuted(Safety), Refuted(Crash)], Refuted(Crash));
        check(&[Refuted(Crash), Nondeterministic], Nondeterministic);
    }

    #[test]
    fn each_verdict_has_its_exit_code() {
        let codes = [Holds, Refuted(Safety), Inconclusive, Nondeterministic].map(Verdict::exit_code);
        assert_eq!(codes, [0, 1, 3, 4]);
    }
}
