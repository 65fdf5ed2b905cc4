//! Verdicts on degraded answers and on the load of services.

use super::super::final_state::LiveReplicas;
use super::super::finding::{Finding, HarmKind, HarmedItem, Measure, Omission, Reason, Text, text};
use super::super::measure::BILLION;
use super::super::metrics::share_of;
use super::super::sentence::{by_number, clause};
use super::super::verdict::{Class, Verdict};
use super::super::window::Phase;
use super::{Evidence, Expectation, NAMED, count_verdict};
use std::collections::{BTreeMap, BTreeSet};

use partita_host::{Key, Request, Value};
use partita_kernel::{Span, Time};
use partita_load::Outcome;

/// The measured load of a client or service, as one expectation needs it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Strain {
    /// For [`Expectation::Attempts`].
    Attempts {
        /// The requests that were sent.
        sent: u64,
        /// The operations that they were for.
        operations: u64,
    },
    /// For [`Expectation::Busy`].
    Busy {
        /// The total time for which the cores were busy.
        computed: Span,
        /// The total time for which the cores existed.
        cores: Span,
    },
    /// For [`Expectation::Wasted`].
    Wasted {
        /// The answers that came after their callers had given up.
        too_late: u64,
        /// The answers that came after another attempt at the same request had been answered.
        twice: u64,
        /// The requests that were worked on until their callers had given up, and got no answer.
        unanswered: u64,
        /// All answers.
        answers: u64,
    },
    /// For [`Expectation::Hits`].
    Hits {
        /// The reads that a cache answered from memory.
        hits: u64,
        /// All its reads.
        reads: u64,
    },
    /// For [`Expectation::Waiting`]: the largest number, and where and when it was first reached.
    Waiting(u64, Option<(String, Time)>),
    /// For [`Expectation::Waited`]: the longest time, and where and when it began.
    Waited(Span, Option<(String, Time)>),
    /// For [`Expectation::Notified`].
    Notified {
        /// The requests that were captured.
        captured: u64,
        /// The requests whose callers were notified of completion in time.
        in_time: u64,
        /// The requests whose callers were never notified.
        never: u64,
    },
}

impl Evidence<'_> {
    pub(super) fn degraded(&self, phase: Phase, at_most: u64) -> Finding {
        let operation = |index: usize| &self.history.operations[index];
        let is_answered_read =
            |&index: &usize| operation(index).request.is_read() && operation(index).outcome.is_answered();
        let reads: Vec<usize> = self.operations_in(phase).filter(is_answered_read).collect();
        let is_degraded = |&index: &usize| matches!(operation(index).outcome, Outcome::No(_));
        let degraded: Vec<usize> = reads.iter().copied().filter(is_degraded).collect();
        if reads.is_empty() {
            let why = text!("No read that was due {} was answered.", self.windows.words(phase));
            return Finding::inconclusive("nothing", why).judging(0);
        }
        let (part, whole) = (degraded.len() as u64, reads.len() as u64);
        let first = degraded.first().map(|&first| text!("; the first: {}", clause(self.history, first)));
        let story = text!(
            "Of {} to reads due {}, {} {} degraded{}.",
            Text::count(whole, "answer"),
            self.windows.words(phase),
            part,
            by_number(part, "was", "were"),
            first
        );
        let share = Measure::Share(share_of(part, whole));
        let observed = text!("{} ({} of {})", share, part, whole);
        let finding = match is_above(part, whole, at_most) {
            false => Finding::holds(observed, story),
            true => Finding::refuted(Class::Availability, observed, story)
                .harming(HarmKind::Degraded, self.history, degraded.iter().copied())
                .with_operations(degraded.into_iter().take(NAMED)),
        };
        finding.measuring(share).judging(whole)
    }

    /// Returns an item for each doubled element, with its first append. One without an append shows at the end of the history.
    fn doubled_items(&self, mut elements: BTreeSet<(Key, i64)>) -> Vec<HarmedItem> {
        let mut items = Vec::new();
        for (index, operation) in self.history.operations.iter().enumerate() {
            if let Request::Append { key, element } = operation.request
                && elements.remove(&(key, element))
            {
                items.push(HarmedItem::new(HarmKind::Doubled, self.history, index));
            }
        }

        let at = self.history.operations.last().map(|it| it.completed).unwrap_or_default();
        items.extend(elements.iter().map(|_| HarmedItem { kind: HarmKind::Doubled, operation: None, at }));
        items
    }

    /// Checks for elements that appear more than once in a replica's log, although each was appended by one operation.
    pub(super) fn doubled(&self, end: &LiveReplicas, at_most: u64) -> Finding {
        let mut doubled: BTreeSet<(Key, i64)> = BTreeSet::new();
        // The number of distinct elements in the longest copy of each log.
        let mut logs: BTreeMap<Key, usize> = BTreeMap::new();
        for (key, value) in end.entries() {
            let Value::List(list) = value else { continue };
            let mut seen = BTreeSet::new();
            doubled.extend(list.iter().filter(|&&element| !seen.insert(element)).map(|&element| (key, element)));
            logs.entry(key).and_modify(|longest| *longest = seen.len().max(*longest)).or_insert(seen.len());
        }
        let elements: usize = logs.values().sum();
        let is_doubled = |&index: &usize| matches!(self.history.operations[index].request, Request::Append { key, element } if doubled.contains(&(key, element)));
        let operations: Vec<usize> = (0..self.history.operations.len()).filter(is_doubled).take(NAMED).collect();
        let observed = text!("{} doubled", doubled.len());
        let story = match (operations.first(), doubled.first()) {
            (Some(&first), _) => text!("The first duplicate: {}.", clause(self.history, first)),
            (None, Some((key, element))) => text!("Element {} appears more than once in {}.", element, key),
            (None, None) if elements == 0 => {
                let has_counter = self.history.operations.iter().any(|it| matches!(it.request, Request::Add { .. }));
                let advice =
                    if has_counter { " For a counter, `counter_bounds` finds doubled additions." } else { "" };
                return Finding::inconclusive("nothing", text!("No replica shows a log with elements.{}", advice))
                    .judging(0);
            }
            (None, None) => "Every element appears once.".into(),
        };
        let mut finding =
            Finding::new(count_verdict(doubled.len(), at_most), observed, story).counting(doubled.len());
        if finding.is_refuted() {
            finding.witness.harmed = self.doubled_items(doubled.clone());
        }

        let is_unseen =
            |request: &Request| matches!(request, Request::Append { key, .. } if end.assigned(*key).next().is_none());
        let unseen = self.succeeded(Phase::Always, is_unseen).count();
        let omission = Omission {
            reason: Reason::NoEvidence,
            count: unseen as u64,
            words: text!("{} to logs that no live replica shows", Text::count(unseen, "acknowledged append")),
            could_change_verdict: (doubled.len() + unseen) as u64 > at_most,
        };
        let finding = finding.of_population((elements, "element"), None, [omission]);
        if !finding.is_refuted() {
            return finding;
        }

        let repeated = operations.iter().filter_map(|&append| match self.history.operations[append].request {
            Request::Append { key, element } => Some(text!("{} has {} more than once", key, Value::Int(element))),
            _ => None,
        });
        let final_state = Text::list(repeated, 2);
        let mut finding = finding.with_operations(operations).all_playing("doubled");
        finding.witness.final_state = final_state;
        finding
    }
}

/// Whether `part / whole` exceeds `at_most` parts per billion.
const fn is_above(part: u64, whole: u64, at_most: u64) -> bool {
    part as u128 * BILLION as u128 > whole as u128 * at_most as u128
}

impl Strain {
    /// Compares the load with the limit of an expectation; `None` if there was nothing to measure.
    fn against(&self, expectation: &Expectation) -> Option<Finding> {
        let share = |part: u64, whole: u64, at_most: u64| {
            (whole > 0).then(|| (!is_above(part, whole, at_most), share_of(part, whole)))
        };
        let mut remark = None;
        let (holds, measured, story) = match (self, expectation) {
            (Self::Attempts { sent, operations }, Expectation::Attempts { at_most }) => {
                let (holds, each) = share(*sent, *operations, *at_most)?;
                let (requests, were) = (Text::count(*sent, "request"), by_number(*sent, "was", "were"));
                (
                    holds,
                    Measure::Ratio(each.into()),
                    text!("{} {} sent for {}.", requests, were, Text::count(*operations, "operation")),
                )
            }
            (Self::Busy { computed, cores }, Expectation::Busy { at_most }) => {
                let (holds, share) = share(computed.as_nanos(), cores.as_nanos(), *at_most)?;
                (holds, Measure::Share(share), text!("The cores were busy for {} of {} in total.", computed, cores))
            }
            (Self::Wasted { too_late, twice, unanswered, answers }, Expectation::Wasted { at_most }) => {
                let (wasted, served) = (too_late + twice + unanswered, answers + unanswered);
                let (holds, share) = share(wasted, served, *at_most)?;
                let causes = [
                    (too_late, "had an answer that did not reach the caller in time"),
                    (twice, "were answered after another attempt"),
                    (unanswered, "were abandoned while in progress"),
                ];
                let causes = causes.into_iter().filter(|(count, _)| **count > 0);
                let causes: Vec<_> = causes.map(|(count, cause)| text!("{} {}", count, cause)).collect();
                let causes = if causes.is_empty() { "none was wasted".into() } else { Text::join(causes, ", ") };
                (holds, Measure::Share(share), text!("Of {}, {}.", Text::count(served, "request"), causes))
            }
            (Self::Hits { hits, reads }, Expectation::Hits { at_least }) => {
                let ratio = share_of(*hits, Some(*reads).filter(|&reads| reads > 0)?);
                let (reads, were) = (Text::count(*reads, "read"), by_number(*hits, "was", "were"));
                (
                    ratio >= *at_least,
                    Measure::Share(ratio),
                    text!("Of {}, {} {} answered from memory.", reads, hits, were),
                )
            }
            (Self::Waiting(most, at), Expectation::Waiting { at_most }) => {
                let place = at.as_ref().map(|(node, at)| text!(", first reached on {} at {}", Text::node(node), at));
                let story = text!("The largest number waiting at one replica was {}{}.", most, place);
                (most <= at_most, Measure::Count(*most), story)
            }
            (Self::Waited(longest, at), Expectation::Waited { at_most }) => {
                let story = match at {
                    Some((node, at)) => {
                        text!("The longest wait was {}, at {} since {}.", longest, Text::node(node), at)
                    }
                    None => "Nothing waited.".into(),
                };
                (longest <= at_most, Measure::Duration(*longest), story)
            }
            (Self::Notified { captured, in_time, never }, Expectation::Notified { at_least, .. }) => {
                let share = share_of(*in_time, Some(*captured).filter(|&captured| captured > 0)?);
                let late = captured - in_time - never;
                let story = text!(
                    "Of {}, {} {} notified in time, {} late, {} never.",
                    Text::count(*captured, "captured request"),
                    in_time,
                    by_number(*in_time, "was", "were"),
                    late,
                    never
                );
                remark = Some(text!(" ({} never)", never));
                (share >= *at_least, Measure::Share(share), story)
            }
            _ => return None,
        };
        let verdict = if holds { Verdict::Holds } else { Verdict::Refuted(Class::Availability) };
        Some(Finding::new(verdict, text!("{}{}", measured, remark), story).measuring(measured))
    }
}

impl Expectation {
    /// Whether the expectation needs a run's measurements of its services and cannot be judged from a history.
    #[must_use]
    pub const fn is_of_strain(&self) -> bool {
        matches!(
            self,
            Self::Attempts { .. }
                | Self::Busy { .. }
                | Self::Wasted { .. }
                | Self::Waiting { .. }
                | Self::Waited { .. }
                | Self::Hits { .. }
                | Self::Notified { .. }
        )
    }
}

impl Finding {
    /// Judges an expectation of load by the measurements of a run.
    pub fn of_strain(expectation: &Expectation, phase: Phase, strain: Option<&Strain>) -> Self {
        let no_load = || {
            Self::inconclusive(
                "nothing",
                text!(
                    "There was no load to measure in the window \"{}\". Let requests arrive during it.",
                    phase.name()
                ),
            )
        };
        strain
            .and_then(|strain| strain.against(expectation))
            .unwrap_or_else(no_load)
            .of_expectation(expectation, phase)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Windows;
    use crate::expectation::Expectation::{Attempts, Busy, Degraded, Hits, Waited, Waiting, Wasted};
    use crate::expectation::tests::evidence;
    use crate::testing::history;

    #[test]
    fn degraded_answers_are_a_share_of_the_reads() {
        let history = history("1 w1 ok 0 1\n1 r ok1 2 3\n1 r no 4 5\n1 r info 6 7\n1 c1>2 no1 8 9");
        let windows = Windows::new(Time::ZERO, Time::ZERO + Span::from_secs(20), &[], Span::ZERO);
        let evidence = evidence(&history, &windows, &[]);
        let check = |at_most: u64, expected: Verdict| {
            let check = Degraded { at_most }.judge(Phase::Always, &evidence);
            assert_eq!((check.verdict, &*check.observed.to_string()), (expected, "50% (1 of 2)"));
        };
        check(BILLION / 2, Verdict::Holds);
        check(BILLION / 2 - 1, Verdict::Refuted(Class::Availability));
    }

    #[test]
    fn strain_is_compared_with_a_limit() {
        let check = |expectation: Expectation, strain: Strain, expected: (Verdict, &str)| {
            let check = Finding::of_strain(&expectation, Phase::Always, Some(&strain));
            assert_eq!((check.verdict, &*check.observed.to_string()), expected, "{}", check.explanation);
        };
        let refuted = Verdict::Refuted(Class::Availability);
        let attempts = |sent| Strain::Attempts { sent, operations: 100 };
        let limit = BILLION / 10 * 11;
        check(Attempts { at_most: limit }, attempts(110), (Verdict::Holds, "1.1"));
        check(Attempts { at_most: limit }, attempts(111), (refuted, "1.11"));
        let seconds = Span::from_secs;
        let busy = |computed| Strain::Busy { computed: seconds(computed), cores: seconds(10) };
        check(Busy { at_most: BILLION / 2 }, busy(5), (Verdict::Holds, "50%"));
        check(Busy { at_most: BILLION / 2 }, busy(6), (refuted, "60%"));
        let wasted = |twice| Strain::Wasted { too_late: 3, twice, unanswered: 0, answers: 10 };
        check(Wasted { at_most: BILLION / 2 }, wasted(2), (Verdict::Holds, "50%"));
        check(Wasted { at_most: BILLION / 2 }, wasted(3), (refuted, "60%"));
        let hits = |hits| Strain::Hits { hits, reads: 10 };
        check(Hits { at_least: BILLION / 2 }, hits(5), (Verdict::Holds, "50%"));
        check(Hits { at_least: BILLION / 2 }, hits(4), (refuted, "40%"));
        check(Waiting { at_most: 7 }, Strain::Waiting(7, None), (Verdict::Holds, "7"));
        check(Waiting { at_most: 7 }, Strain::Waiting(8, None), (refuted, "8"));
        check(Waited { at_most: seconds(1) }, Strain::Waited(seconds(1), None), (Verdict::Holds, "1s"));
        check(Waited { at_most: seconds(1) }, Strain::Waited(seconds(2), None), (refuted, "2s"));
        for strain in [None, Some(busy(1)), Some(Strain::Attempts { sent: 0, operations: 0 })] {
            let check = Finding::of_strain(&Attempts { at_most: 0 }, Phase::Always, strain.as_ref());
            assert_eq!(check.verdict, Verdict::Inconclusive);
        }
    }
}
