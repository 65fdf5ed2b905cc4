//! Verdicts on availability and latency.

use std::collections::BTreeMap;

use super::{AVAILABILITY_ALLOWANCE, Evidence, Finding, NAMED};
use crate::metrics::{Metrics, percent, reaches};
use crate::sentence::{by_number, clause, count, list};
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
        let ratio = percent(metrics.availability().unwrap_or_default());
        let reached = reaches(at_least, AVAILABILITY_ALLOWANCE, invoked, invoked - answered);
        let is_unanswered = |&index: &usize| !self.history.operations[index].outcome.is_answered();
        let bad: Vec<usize> = self.operations_in(phase).filter(is_unanswered).take(NAMED).collect();
        let others = match bad.first() {
            Some(&first) => {
                let why = self.reasons(self.operations_in(phase).filter(is_unanswered));
                let label = if answered == 0 { "The reasons" } else { "The others" };
                format!(" {label}: {why}. The first was {}.", clause(self.history, first))
            }
            None => String::new(),
        };
        let story = format!(
            "Of {} due {}, {answered} {} answered.{others}",
            count(invoked, "operation"),
            phase.words(),
            by_number(answered, "was", "were")
        );
        Finding::of_share(reached, Class::Availability, format!("{ratio} ({answered} of {invoked})"), bad, story)
    }

    /// Why operations were not answered, the most frequent reasons first: `680 times "the service is overloaded"`.
    fn reasons(&self, operations: impl Iterator<Item = usize>) -> String {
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
                1 => format!("once \"{why}\""),
                count => format!("{count} times \"{why}\""),
            })
            .collect();
        list(&told, SHOWN)
    }

    pub(super) fn latency(&self, phase: Phase, quantile: u64, at_most: Span) -> Finding {
        let metrics = Metrics::of(self.history, self.windows, phase);
        if let Some(finding) = self.nothing_to_measure(phase, &metrics) {
            return finding;
        }
        let (slow, invoked) = (metrics.slower_than(at_most), metrics.invoked);
        let latency = match metrics.latency(quantile) {
            None | Some(Span::MAX) => "never".into(),
            Some(latency) => format!("{} within {latency}", percent(quantile)),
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
        let slowest = match bad.first() {
            Some(&slowest) => format!("; the slowest: {}", clause(self.history, slowest)),
            None => String::new(),
        };
        let story = format!(
            "Of {} due {}, {slow} took longer than {at_most} or {} never answered{slowest}.",
            count(invoked, "operation"),
            phase.words(),
            by_number(slow, "was", "were")
        );
        Finding::of_share(reached, Class::Latency, latency, bad, story)
    }

    /// Why the phase's metrics say nothing, if they do not.
    fn nothing_to_measure(&self, phase: Phase, metrics: &Metrics) -> Option<Finding> {
        let why = if self.windows.of(phase).is_empty() {
            format!("The window \"{phase}\" is empty: the run has no time {}.", phase.words())
        } else if metrics.invoked == 0 {
            format!("The window \"{phase}\" is empty: no operation was due {}.", phase.words())
        } else {
            return None;
        };
        Some(Finding::inconclusive("nothing", why))
    }
}
