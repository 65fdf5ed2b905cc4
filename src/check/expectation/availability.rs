//! Verdicts on availability and latency.

use std::collections::BTreeMap;

use super::{AVAILABILITY_ALLOWANCE, Evidence, Expectation, Finding, NAMED, share_finding};
use crate::BILLION;
use crate::finding::{HarmKind, HarmedItem, Measure, Omission, Reason, Text, UnservedDemand, text};
use crate::metrics::{Metrics, Reached, reaches};
use crate::sentence::{by_number, clause};
use crate::verdict::Class;
use crate::window::Phase;
use partita_kernel::{Arrange, Span};
use partita_load::{Counted, FoldedGroup};

/// A quantile needs `10/(1-q)` operations, so that it does not hang on a single one.
const QUANTILE_ALLOWANCE: u64 = 10;

/// The requests that a closed loop never sent are a doubt if they exceed the allowed failures by this factor. Any failover suppresses some.
const FAR_MORE: u64 = 10;

impl Finding {
    /// As [`Self::of`]; availability and latency also account for the operations that the history does not show: the folded ones, and the unserved demand.
    pub fn of_demand(
        expectation: &Expectation,
        phase: Phase,
        evidence: &Evidence<'_>,
        (folded, demand): (&[&FoldedGroup], UnservedDemand),
    ) -> Self {
        let finding = match *expectation {
            Expectation::Availability { at_least } => evidence.availability(phase, at_least, folded, demand),
            Expectation::Latency { quantile, at_most } => {
                evidence.latency(phase, (quantile, at_most), folded, demand)
            }
            _ => return Self::of(expectation, phase, evidence),
        };
        finding.of_expectation(expectation, phase)
    }
}

/// A target for a share of good operations, and the counts that it judges.
#[derive(Clone, Copy)]
struct ShareTest {
    target: u64,
    allowance: u64,
    all: u64,
    bad: u64,
}

impl ShareTest {
    fn reached(self) -> Reached {
        reaches(self.target, self.allowance, self.all, self.bad)
    }

    /// Whether further operations could have changed the result: as bad ones if the target is reached, and as good ones otherwise.
    fn depends_on(self, more: u64) -> bool {
        let bad = self.bad + if self.reached() == Reached::Yes { more } else { 0 };
        Self { all: self.all + more, bad, ..self }.reached() != self.reached()
    }

    /// Marks the omissions if together they could have changed the result. Those outside the claim add nothing to a doubt.
    fn weigh(self, omissions: Vec<Omission>) -> impl Iterator<Item = Omission> {
        let all = omissions.iter().map(|it| it.count).sum();
        let undecided = omissions.iter().filter(|it| it.reason.is_undecided()).map(|it| it.count).sum();
        omissions.into_iter().map(move |omission| {
            let more = if omission.reason.is_undecided() { undecided } else { all };
            Omission { could_change_verdict: self.depends_on(more), ..omission }
        })
    }

    /// Marks the operations that were never sent, if the target is reached only without them.
    fn weigh_suppressed(self, omission: Omission, is_of_closed_loop: bool) -> Omission {
        let are_few = is_of_closed_loop && Self { bad: omission.count / FAR_MORE, ..self }.reached() != Reached::No;
        Omission {
            reason: if are_few { Reason::FewSuppressed } else { omission.reason },
            could_change_verdict: self.reached() == Reached::Yes && self.depends_on(omission.count),
            ..omission
        }
    }
}

impl Evidence<'_> {
    fn metrics(&self, phase: Phase, folded: &[&FoldedGroup]) -> Metrics {
        let operations = Counted::all(self.history, &[]).chain(folded.iter().map(|group| Counted::Group(group)));
        Metrics::in_phase(operations, self.windows, phase)
    }

    pub(super) fn availability(
        &self,
        phase: Phase,
        at_least: u64,
        folded: &[&FoldedGroup],
        demand: UnservedDemand,
    ) -> Finding {
        let metrics = self.metrics(phase, folded);
        let metrics = metrics.with_never_started(demand.never_started as usize);
        let (answered, invoked) = (metrics.answered(), metrics.invoked);
        let test =
            ShareTest { target: at_least, allowance: AVAILABILITY_ALLOWANCE, all: invoked, bad: invoked - answered };
        if let Some(finding) = self.nothing_to_measure(phase, &metrics) {
            return self.accounted(finding, test, &[], demand);
        }
        let share = Measure::Share(metrics.availability().unwrap_or_default());
        let operation = |index: usize| &self.history.operations[index];
        let bad: Vec<usize> = self.operations_in(phase).filter(|&it| !operation(it).outcome.is_answered()).collect();
        let others = (test.bad > 0).then(|| {
            let label = if answered == 0 { "The reasons" } else { "The others" };
            let first = bad.first().map(|&first| text!("The first was {}.", clause(self.history, first)));
            text!("{}: {}.", label, self.reasons(&bad, demand.never_started)).then(first)
        });
        let (due, were) = (Text::count(invoked, "operation"), by_number(answered, "was", "were"));
        let story =
            text!("Of {} due {}, {} {} answered.", due, self.windows.words(phase), answered, were).then(others);
        let degraded = self.operations_in(phase).filter(|&index| operation(index).is_degraded()).count() as u64;
        let observed = text!(
            "{} ({} of {}{})",
            share,
            answered,
            invoked,
            (degraded > 0).then(|| text!(", {} degraded", degraded))
        );
        let hidden = demand.is_of_service.then(|| Omission {
            reason: Reason::Degraded,
            count: degraded,
            words: text!("{}, counted as answered", Text::count(degraded, "degraded answer")),
            could_change_verdict: ShareTest { bad: test.bad + degraded, ..test }.reached() != test.reached(),
        });
        let finding = share_finding(test.reached(), Class::Availability, observed, story).measuring(share);
        self.accounted(finding, test, &bad, demand).omitting(hidden)
    }

    /// Adds the witness and the numbers of judged and omitted operations to a finding. `bad` lists the clearest
    /// examples first.
    fn accounted(&self, finding: Finding, test: ShareTest, bad: &[usize], demand: UnservedDemand) -> Finding {
        let is_answered = |&index: &usize| self.history.operations[index].outcome.is_answered();
        let mut finding = finding
            .with_operations(bad.iter().copied().take(NAMED))
            .judging(test.all)
            .omitting(test.weigh(demand.left_out))
            .omitting(demand.suppressed.map(|it| test.weigh_suppressed(it, demand.is_of_closed_loop)));

        // Reports also show the misses that stay within the target.
        let (late, failed): (Vec<usize>, Vec<usize>) = bad.iter().partition(|index| is_answered(index));
        for (kind, operations) in [(HarmKind::LateAnswer, late), (HarmKind::Failed, failed)] {
            finding.witness.harmed.extend(operations.into_iter().map(|it| HarmedItem::new(kind, self.history, it)));
        }

        let due = bad.iter().map(|&index| self.history.operations[index].intended);
        finding.witness.failures_due = due.clone().min().zip(due.max()).filter(|_| demand.never_started == 0);
        finding.witness.never_started = demand.never_started;
        finding
    }

    /// Lists the reasons of unanswered operations, the most frequent first: `680 times "the service is overloaded"`.
    fn reasons(&self, operations: &[usize], never_started: u64) -> Text {
        const SHOWN: usize = 3;
        let mut counts: BTreeMap<String, u64> = BTreeMap::new();
        counts.extend((never_started > 0).then(|| ("it never got a session".to_owned(), never_started)));
        for kind in operations.iter().filter_map(|&index| self.history.operations[index].outcome.kind_of_reason()) {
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

    pub(super) fn latency(
        &self,
        phase: Phase,
        (quantile, at_most): (u64, Span),
        folded: &[&FoldedGroup],
        demand: UnservedDemand,
    ) -> Finding {
        let metrics = self.metrics(phase, folded);
        let metrics = metrics.with_never_started(demand.never_started as usize);
        let lasted = |index: usize| {
            let operation = &self.history.operations[index];
            if operation.outcome.is_answered() { operation.latency() } else { Span::MAX }
        };

        // The verdict rests on this count, and not on the quantile, which may be rounded.
        let is_bad =
            |&index: &usize| !self.history.operations[index].outcome.is_answered() || lasted(index) > at_most;
        let mut bad: Vec<usize> = self.operations_in(phase).filter(is_bad).collect();
        let judged_groups = folded.iter().filter(|group| self.windows.contains(phase, group.example.intended));
        let slow_folded: u64 = judged_groups.map(|group| group.latencies.above(at_most)).sum();
        let (slow, invoked) = (bad.len() as u64 + slow_folded + demand.never_started, metrics.invoked);

        let test = ShareTest { target: quantile, allowance: QUANTILE_ALLOWANCE, all: invoked, bad: slow };
        if let Some(finding) = self.nothing_to_measure(phase, &metrics) {
            return self.accounted(finding, test, &[], demand);
        }
        let (latency, observed) = match metrics.latency(quantile) {
            // The quantile was never answered, so only the share that was in time says how far the target is.
            None | Some(Span::MAX) => {
                let in_time = u128::from(invoked - slow) * u128::from(BILLION) / u128::from(invoked.max(1));
                (Measure::Never, text!("{} within {}", Measure::Share(in_time as u64), at_most))
            }
            Some(latency) => {
                // Rounding must not lift a quantile above the limit that it has met.
                let latency = if test.reached() == Reached::Yes { latency.min(at_most) } else { latency };
                (Measure::Duration(latency), text!("{} within {}", Text::share(quantile), latency))
            }
        };

        bad.arrange_by_key(|&index| (std::cmp::Reverse(lasted(index)), index));
        let slowest = bad.first().map(|&slowest| text!("; the slowest: {}", clause(self.history, slowest)));
        let story = text!(
            "Of {} due {}, {} took longer than {} or {} never answered{}.",
            Text::count(invoked, "operation"),
            self.windows.words(phase),
            slow,
            at_most,
            by_number(slow, "was", "were"),
            slowest
        );
        let unstarted =
            (demand.never_started > 0).then(|| text!("{} of them never got a session.", demand.never_started));
        let finding =
            share_finding(test.reached(), Class::Latency, observed, story.then(unstarted)).measuring(latency);
        self.accounted(finding, test, &bad, demand)
    }

    /// Returns an inconclusive finding if the phase has no operations.
    fn nothing_to_measure(&self, phase: Phase, metrics: &Metrics) -> Option<Finding> {
        let why = if self.windows.of(phase).is_empty() {
            text!("The window \"{}\" is empty: the run has no time {}.", phase.name(), self.windows.words(phase))
        } else if metrics.invoked == 0 {
            text!("The window \"{}\" is empty: no operation was due {}.", phase.name(), self.windows.words(phase))
        } else {
            return None;
        };
        Some(Finding::inconclusive("nothing", why))
    }
}
