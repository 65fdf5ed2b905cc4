//! Verdicts on degraded answers and on the load of services.

use super::super::metrics::{BILLION, percent, share_of};
use super::super::sentence::{by_number, clause, count};
use super::super::verdict::{Check, Class, Verdict};
use super::super::window::Phase;
use super::finding::Finding;
use super::{Evidence, Expectation, NAMED, in_phase};
use std::collections::BTreeSet;

use partita_host::{Key, Request, Value};
use partita_kernel::{Span, Time};
use partita_load::Outcome;

/// What a run has measured of the load of a client or service, for one expectation.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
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
        /// The time in which cores computed.
        computed: Span,
        /// The time of all cores.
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
        /// Those whose callers were told in time that they are done.
        in_time: u64,
        /// Those whose callers were never told.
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
            let why = format!("No read that was due {} was answered.", phase.words());
            return Finding::inconclusive("nothing", why);
        }
        let (part, whole) = (degraded.len() as u64, reads.len() as u64);
        let first =
            degraded.first().map_or(String::new(), |&first| format!("; the first: {}", clause(self.history, first)));
        let story = format!(
            "Of {} to reads due {}, {part} {} degraded{first}.",
            count(whole, "answer"),
            phase.words(),
            by_number(part, "was", "were")
        );
        let observed = format!("{} ({part} of {whole})", percent(share_of(part, whole)));
        match is_above(part, whole, at_most) {
            false => Finding::holds(observed, story),
            true => {
                Finding::refuted(Class::Availability, observed, story, degraded.into_iter().take(NAMED).collect())
            }
        }
    }
}

impl Evidence<'_> {
    /// Elements that some replica has more than once in a log, although each was appended by one operation.
    pub(super) fn doubled(&self, at_most: u64) -> Finding {
        let mut doubled: BTreeSet<(Key, i64)> = BTreeSet::new();
        let mut elements = 0;
        for (key, _, value) in self.replicas.iter().flat_map(|replica| &replica.entries) {
            let Value::List(list) = value else { continue };
            elements = elements.max(list.len());
            let mut seen = BTreeSet::new();
            doubled.extend(list.iter().filter(|&&element| !seen.insert(element)).map(|&element| (*key, element)));
        }
        let is_doubled = |&index: &usize| matches!(self.history.operations[index].request, Request::Append { key, element } if doubled.contains(&(key, element)));
        let operations: Vec<usize> = (0..self.history.operations.len()).filter(is_doubled).take(NAMED).collect();
        let observed = format!("{} doubled", doubled.len());
        let story = match (operations.first(), doubled.first()) {
            (Some(&first), _) => format!("The first duplicate: {}.", clause(self.history, first)),
            (None, Some((key, element))) => format!("Element {element} appears more than once in {key}."),
            (None, None) if elements == 0 => {
                return Finding::inconclusive("nothing", "No replica shows a log with elements.");
            }
            (None, None) => "Every element appears once.".to_owned(),
        };
        match doubled.len() as u64 > at_most {
            true => Finding::refuted(Class::Safety, observed, story, operations),
            false => Finding::holds(observed, story),
        }
    }
}

/// Whether a part is more than this many parts per billion of the whole.
const fn is_above(part: u64, whole: u64, at_most: u64) -> bool {
    part as u128 * BILLION as u128 > whole as u128 * at_most as u128
}

/// A number in parts per billion with two decimals at most: `1.25`.
pub(super) fn times(ppb: u64) -> String {
    let hundredths = ppb.div_ceil(BILLION / 100);
    let text = format!("{}.{:02}", hundredths / 100, hundredths % 100);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

impl Strain {
    /// Whether it is within the limits of an expectation, what was observed, and a sentence. `None` if there was nothing to measure.
    fn against(&self, expectation: &Expectation) -> Option<(bool, String, String)> {
        let share = |part: u64, whole: u64, at_most: u64| {
            (whole > 0).then(|| (!is_above(part, whole, at_most), share_of(part, whole)))
        };
        Some(match (self, expectation) {
            (Self::Attempts { sent, operations }, Expectation::Attempts { at_most }) => {
                let (holds, each) = share(*sent, *operations, *at_most)?;
                let (requests, were) = (count(*sent, "request"), by_number(*sent, "was", "were"));
                (holds, times(each), format!("{requests} {were} sent for {}.", count(*operations, "operation")))
            }
            (Self::Busy { computed, cores }, Expectation::Busy { at_most }) => {
                let (holds, share) = share(computed.as_nanos(), cores.as_nanos(), *at_most)?;
                (holds, percent(share), format!("The cores were busy for {computed} of {cores} in total."))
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
                let causes: Vec<_> = causes.map(|(count, cause)| format!("{count} {cause}")).collect();
                let causes = if causes.is_empty() { "none was wasted".to_owned() } else { causes.join(", ") };
                (holds, percent(share), format!("Of {}, {causes}.", count(served, "request")))
            }
            (Self::Hits { hits, reads }, Expectation::Hits { at_least }) => {
                let ratio = share_of(*hits, Some(*reads).filter(|&reads| reads > 0)?);
                let (reads, were) = (count(*reads, "read"), by_number(*hits, "was", "were"));
                (ratio >= *at_least, percent(ratio), format!("Of {reads}, {hits} {were} answered from memory."))
            }
            (Self::Waiting(most, at), Expectation::Waiting { at_most }) => {
                let place = at.as_ref().map_or(String::new(), |(node, at)| format!(", first at {node} at {at}"));
                let story = format!("The largest number waiting at one replica was {most}{place}.");
                (most <= at_most, most.to_string(), story)
            }
            (Self::Waited(longest, at), Expectation::Waited { at_most }) => {
                let story = match at {
                    Some((node, at)) => format!("The longest wait was {longest}, at {node} since {at}."),
                    None => "Nothing waited.".to_owned(),
                };
                (longest <= at_most, longest.to_string(), story)
            }
            (Self::Notified { captured, in_time, never }, Expectation::Notified { at_least, .. }) => {
                let share = share_of(*in_time, Some(*captured).filter(|&captured| captured > 0)?);
                let late = captured - in_time - never;
                let story = format!(
                    "Of {}, {in_time} {} notified in time, {late} late, {never} never.",
                    count(*captured, "captured request"),
                    by_number(*in_time, "was", "were")
                );
                (share >= *at_least, format!("{} ({never} never)", percent(share)), story)
            }
            _ => return None,
        })
    }
}

impl Expectation {
    /// Whether only what a run measures of its services can judge it, not a history.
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

    /// Judges an expectation of load by what was measured.
    #[doc(hidden)]
    pub fn judge_strain(&self, phase: Phase, strain: Option<&Strain>) -> Check {
        let (verdict, observed, explanation) = match strain.and_then(|strain| strain.against(self)) {
            Some((true, observed, story)) => (Verdict::Holds, observed, story),
            Some((false, observed, story)) => {
                let (verdict, story) = in_phase(phase, Verdict::Refuted(Class::Availability), story);
                (verdict, observed, story)
            }
            None => {
                let why = format!("There was no load to measure {}.", phase.words());
                (Verdict::Inconclusive, "nothing".to_owned(), why)
            }
        };
        Check {
            name: self.name().into(),
            service: None,
            phase,
            verdict,
            observed,
            expected: self.expected(),
            explanation,
            anomaly: None,
            prefix: None,
            operations: Vec::new(),
            edges: Vec::new(),
        }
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
            assert_eq!((check.verdict, &*check.observed), (expected, "50% (1 of 2)"));
        };
        check(BILLION / 2, Verdict::Holds);
        check(BILLION / 2 - 1, Verdict::Refuted(Class::Availability));
    }

    #[test]
    fn strain_is_compared_with_a_limit() {
        let check = |expectation: Expectation, strain: Strain, expected: (Verdict, &str)| {
            let check = expectation.judge_strain(Phase::Always, Some(&strain));
            assert_eq!((check.verdict, &*check.observed), expected, "{}", check.explanation);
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
            let check = Attempts { at_most: 0 }.judge_strain(Phase::Always, strain.as_ref());
            assert_eq!(check.verdict, Verdict::Inconclusive);
        }
    }
}
