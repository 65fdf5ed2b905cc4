//! Verdicts on availability and latency.

use std::collections::BTreeMap;

use super::{AVAILABILITY_ALLOWANCE, Evidence, Finding, NAMED, share_finding};
use crate::finding::{Measure, Text, text};
use crate::metrics::{Metrics, reaches};
use crate::sentence::{by_number, clause};
use crate::verdict::Class;
use crate::window::Phase;
use partita_kernel::{Arrange, Span};

/// A quantile needs `10/(1-q)` operations, so that it does not hang on a single one.
const QUANTILE_ALLOWANCE: u64 = 10;

impl Evidence<'_> {
    pub(super) fn availability(&self, phase: Phase, at_least: u64) -> Finding {
        let metrics = Metrics::of(self.history, self.windows, phase);
        if let Some(finding) = self.nothing_to_measure(phase, &metrics) {
            return finding;
        }
        let (answered, invoked) = (metrics.answered(), metrics.invoked);
        let share = Measure::Share(metrics.availability().unwrap_or_default());
        let reached = reaches(at_least, AVAILABILITY_ALLOWANCE, invoked, invoked - answered);
        let is_unanswered = |&index: &usize| !self.history.operations[index].outcome.is_answered();
        let bad: Vec<usize> = self.operations_in(phase).filter(is_unanswered).take(NAMED).collect();
        let others = bad.first().map(|&first| {
            let why = self.reasons(self.operations_in(phase).filter(is_unanswered));
            let label = if answered == 0 { "The reasons" } else { "The others" };
            text!("{}: {}. The first was {}.", label, why, clause(self.history, first))
        });
        let (due, were) = (Text::count(invoked, "operation"), by_number(answered, "was", "were"));
        let story = text!("Of {} due {}, {} {} answered.", due, phase.words(), answered, were).then(others);
        let observed = text!("{} ({} of {})", share, answered, invoked);
        share_finding(reached, Class::Availability, observed, story).measuring(share).with_operations(bad)
    }

    /// Lists the reasons of unanswered operations, the most frequent first: `680 times "the service is overloaded"`.
    fn reasons(&self, operations: impl Iterator<Item = usize>) -> Text {
        const SHOWN: usize = 3;
        let mut counts: BTreeMap<String, u64> = BTreeMap::new();
        for kind in operations.filter_map(|index| self.history.operations[index].outcome.kind_of_reason()) {
            *counts.entry(kind).or_default() += 1;
        }
        let mut reasons: Vec<_> = counts.into_iter().map(|(why, count)| (std::cmp::Reverse(count), why)).collect();
        reasons.sort_unstable();
        let told: Vec<_> = reasons
            .iter()
            .map(|(count, why)| match count.0 {
                1 => text!("once \"{}\"", Text::prose(why)),
                count => text!("{} times \"{}\"", count, Text::prose(why)),
            })
            .collect();
        Text::list(&told, SHOWN)
    }

    pub(super) fn latency(&self, phase: Phase, quantile: u64, at_most: Span) -> Finding {
        let metrics = Metrics::of(self.history, self.windows, phase);
        if let Some(finding) = self.nothing_to_measure(phase, &metrics) {
            return finding;
        }
        let (slow, invoked) = (metrics.slower_than(at_most), metrics.invoked);
        let (latency, observed) = match metrics.latency(quantile) {
            None | Some(Span::MAX) => (Measure::Never, "never".into()),
            Some(latency) => (Measure::Duration(latency), text!("{} within {}", Text::share(quantile), latency)),
        };
        let reached = reaches(quantile, QUANTILE_ALLOWANCE, invoked, slow);
        let lasted = |index: usize| {
            let operation = &self.history.operations[index];
            let span = operation.completed.since(operation.intended);
            if operation.outcome.is_answered() { span } else { Span::MAX }
        };
        let mut bad: Vec<usize> = self.operations_in(phase).filter(|&index| lasted(index) > at_most).collect();
        bad.arrange_by_key(|&index| (std::cmp::Reverse(lasted(index)), index));
        bad.truncate(NAMED);
        let slowest = bad.first().map(|&slowest| text!("; the slowest: {}", clause(self.history, slowest)));
        let story = text!(
            "Of {} due {}, {} took longer than {} or {} never answered{}.",
            Text::count(invoked, "operation"),
            phase.words(),
            slow,
            at_most,
            by_number(slow, "was", "were"),
            slowest
        );
        share_finding(reached, Class::Latency, observed, story).measuring(latency).with_operations(bad)
    }

    /// Returns an inconclusive finding if the phase has no operations.
    fn nothing_to_measure(&self, phase: Phase, metrics: &Metrics) -> Option<Finding> {
        let why = if self.windows.of(phase).is_empty() {
            text!("The window \"{}\" is empty: the run has no time {}.", phase.name(), phase.words())
        } else if metrics.invoked == 0 {
            text!("The window \"{}\" is empty: no operation was due {}.", phase.name(), phase.words())
        } else {
            return None;
        };
        Some(Finding::inconclusive("nothing", why))
    }
}
