//! The field `expected_verdict`: the verdict with which a scenario passes in a suite.

use std::fmt;

use partita_check::{Class, Verdict};

use crate::reader::input::{Fields, either, object, one_of};

/// The verdict with which a scenario passes in a suite.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[expect(clippy::exhaustive_enums, reason = "hidden: only the command line uses it")]
pub enum ExpectedVerdict {
    /// The hypothesis holds.
    #[default]
    Holds,
    /// It is refuted, with this class if one is given.
    Refuted(Option<Class>),
    /// The run is inconclusive.
    Inconclusive,
}

impl ExpectedVerdict {
    /// Whether `verdict` is the expected one.
    #[must_use]
    pub fn matches(self, verdict: Verdict) -> bool {
        match (self, verdict) {
            (Self::Holds, Verdict::Holds) | (Self::Inconclusive, Verdict::Inconclusive) => true,
            (Self::Refuted(expected), Verdict::Refuted(class)) => expected.is_none_or(|expected| expected == class),
            _ => false,
        }
    }
}

impl fmt::Display for ExpectedVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Holds => f.write_str("holds"),
            Self::Refuted(None) => f.write_str("refuted"),
            Self::Refuted(Some(class)) => write!(f, "refuted ({class})"),
            Self::Inconclusive => f.write_str("inconclusive"),
        }
    }
}

/// Reads the field. It has no default in the resolved scenario, so that files without it keep their hashes.
pub(crate) fn read_expected_verdict(fields: &mut Fields<'_>) -> ExpectedVerdict {
    let verdicts = one_of([
        ("holds", ExpectedVerdict::Holds),
        ("refuted", ExpectedVerdict::Refuted(None)),
        ("inconclusive", ExpectedVerdict::Inconclusive),
    ]);
    let with_class = object(|fields| {
        let classes = [Class::Crash, Class::Safety, Class::Liveness, Class::Availability, Class::Latency];
        let classes = one_of(classes.map(|class| (class.name(), class)));
        let class = fields.required("refuted", "The class of the refutation.", classes);
        Some(ExpectedVerdict::Refuted(Some(class?)))
    });
    let doc = "The verdict with which the scenario passes in `partita suite`; by default `holds`. Other commands ignore it.";
    fields.maybe("expected_verdict", doc, either(verdicts, with_class)).flatten().unwrap_or_default()
}
