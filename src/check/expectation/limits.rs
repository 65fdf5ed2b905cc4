//! The limit of each expectation, as a value and in words.

use super::Expectation;
use crate::consistency::Consistency;
use crate::finding::{Limit, Measure, Text, text};

impl Expectation {
    /// Returns the bound on the measured value, if the expectation has a single one.
    pub(super) fn limit(&self) -> Option<Limit> {
        Some(match *self {
            Self::Availability { at_least }
            | Self::TVisibility { at_least, .. }
            | Self::Hits { at_least }
            | Self::Notified { at_least, .. } => Limit::at_least(Measure::Share(at_least)),
            Self::Latency { quantile, at_most } => {
                Limit { quantile: Some(quantile), ..Limit::at_most(Measure::Duration(at_most)) }
            }
            Self::LostWrites { at_most }
            | Self::StaleReads { at_most }
            | Self::VersionsBehind { at_most }
            | Self::Resurrected { at_most }
            | Self::ConflictingReads { at_most }
            | Self::Doubled { at_most }
            | Self::Waiting { at_most } => Limit::at_most(Measure::Count(at_most)),
            Self::InRole(ref limit) => Limit::at_most(Measure::Count(limit.at_most)),
            Self::Age { at_most, .. } | Self::Waited { at_most } | Self::Liveness { within: at_most } => {
                Limit::at_most(Measure::Duration(at_most))
            }
            Self::Consistent(Consistency::DeltaAtomic(at_most)) => Limit::at_most(Measure::Duration(at_most)),
            Self::Degraded { at_most } | Self::Busy { at_most } | Self::Wasted { at_most } => {
                Limit::at_most(Measure::Share(at_most))
            }
            Self::Attempts { at_most } => Limit::at_most(Measure::Ratio(at_most.into())),
            _ => return None,
        })
    }

    pub(super) fn expected(&self) -> Text {
        match self {
            Self::Availability { at_least } => text!("at least {}", Text::share(*at_least)),
            Self::Latency { quantile, at_most } => text!("{} within {}", Text::share(*quantile), at_most),
            Self::Linearizable => "linearizable".into(),
            Self::LostWrites { at_most: 0 } => "no lost write".into(),
            Self::LostWrites { at_most } => text!("at most {} lost", at_most),
            Self::StaleReads { at_most: 0 } => "no stale read".into(),
            Self::StaleReads { at_most } => text!("at most {} stale", at_most),
            Self::VersionsBehind { at_most } => text!("at most {} behind", Text::count(*at_most, "version")),
            Self::Age { at_most, against: None } => text!("no answer older than {}", at_most),
            Self::Age { at_most, against: Some(store) } => {
                text!("no answer older than {} by {}", at_most, store)
            }
            Self::Resurrected { at_most: 0 } => "nothing resurrected".into(),
            Self::Resurrected { at_most } => text!("at most {} resurrected", at_most),
            Self::ConflictingReads { at_most: 0 } => "no conflicting read".into(),
            Self::ConflictingReads { at_most } => text!("at most {} conflicting", at_most),
            Self::TVisibility { after, at_least } => text!("{} fresh after {}", Text::share(*at_least), after),
            Self::Convergence => "all replicas equal".into(),
            Self::Invariants => "true after every event".into(),
            Self::Liveness { within } => text!("every client served within {}", within),
            Self::Consistent(consistency) => consistency.to_string().into(),
            Self::Queue(limits) => limits.to_string().into(),
            Self::CounterBounds { at_least, at_most } => counter_limits(*at_least, *at_most).into(),
            Self::MutualExclusion => "one holder at a time".into(),
            Self::UniqueIds => "no id twice".into(),
            Self::OneLeaderPerEpoch => "at most one leader per epoch".into(),
            Self::InRole(limit) => limit.to_string().into(),
            Self::Isolation { at_least } => at_least.to_string().into(),
            Self::Doubled { at_most: 0 } => "nothing doubled".into(),
            Self::Doubled { at_most } => text!("at most {} doubled", at_most),
            Self::Degraded { at_most } => text!("at most {} degraded", Text::share(*at_most)),
            Self::Attempts { at_most } => text!("at most {} attempts", Measure::Ratio((*at_most).into())),
            Self::Busy { at_most } => text!("at most {} busy", Text::share(*at_most)),
            Self::Wasted { at_most } => text!("at most {} of the answers wasted", Text::share(*at_most)),
            Self::Hits { at_least } => text!("at least {} of the reads from memory", Text::share(*at_least)),
            Self::Waiting { at_most: 0 } => "nothing waits".into(),
            Self::Waiting { at_most } => text!("at most {} waiting", at_most),
            Self::Waited { at_most } => text!("no wait longer than {}", at_most),
            Self::Notified { within, at_least } => {
                let within = within.map(|within| text!(" within {}", within));
                text!("at least {} notified{}", Text::share(*at_least), within)
            }
        }
    }
}

fn counter_limits(at_least: Option<i64>, at_most: Option<i64>) -> String {
    match (at_least, at_most) {
        (None, None) => "sums of the additions".to_owned(),
        (Some(least), None) => format!("sums of at least {least}"),
        (None, Some(most)) => format!("sums of at most {most}"),
        (Some(least), Some(most)) => format!("sums from {least} to {most}"),
    }
}
