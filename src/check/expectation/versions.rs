//! Verdicts on outdated and conflicting reads, and on resurrected values.

use std::cmp::Reverse;

use super::{AVAILABILITY_ALLOWANCE, Evidence, Finding, NAMED, count_verdict, share_finding};
use crate::conflicts::conflicting_reads;
use crate::durability::{FinalState, resurrected_typed};
use crate::finding::{Measure, Text, text};
use crate::metrics::{reaches, share_of};
use crate::sentence::clause;
use crate::staleness::{StaleRead, freshness, stale_reads};
use crate::vacuity::could_see_a_conflict;
use crate::verdict::{Class, Verdict};
use crate::window::Phase;
use partita_kernel::{Arrange, Span};

impl Evidence<'_> {
    /// A stale read and the write that it missed, in words.
    fn staleness(&self, stale: &StaleRead) -> Text {
        let (read, write) = (clause(self.history, stale.read), clause(self.history, stale.overwritten_by));
        text!("{}, {} after that value was overwritten: {}", read, stale.by, write)
    }

    pub(super) fn stale_reads(&self, phase: Phase, at_most: u64) -> Finding {
        let mut stale = stale_reads(self.history);
        stale.retain(|stale| self.counts(phase, stale.read));
        stale.arrange_by_key(|stale| (Reverse(stale.by), stale.read));
        let story = match stale.first() {
            None => "Every read returned the last value acknowledged before it began, or a newer one.".into(),
            Some(worst) => text!("The worst: {}.", self.staleness(worst)),
        };
        let observed = Text::count(stale.len(), "stale read");
        let verdict = count_verdict(stale.len(), at_most);
        let operations = stale.iter().flat_map(|stale| [stale.read, stale.overwritten_by]).take(NAMED);
        self.unless_vacuous(Finding::new(verdict, observed, story).counting(stale.len()).with_operations(operations))
    }

    pub(super) fn conflicting_reads(&self, phase: Phase, at_most: u64) -> Finding {
        let mut reads = conflicting_reads(self.history);
        reads.retain(|&read| self.counts(phase, read));
        let observed = Text::count(reads.len(), "conflicting read");
        let verdict = count_verdict(reads.len(), at_most);
        let explanation = match reads.first() {
            None if !could_see_a_conflict(self.history) => {
                return Finding::inconclusive(observed, "No read could have seen writes of two sessions at once.")
                    .counting(0);
            }
            None => "Every read found one value.".into(),
            Some(&first) => text!("The first: {}.", clause(self.history, first)),
        };
        Finding::new(verdict, observed, explanation)
            .counting(reads.len())
            .with_operations(reads.into_iter().take(NAMED))
    }

    pub(super) fn t_visibility(&self, phase: Phase, after: Span, at_least: u64) -> Finding {
        let reads = freshness(self.history);
        let reads: Vec<_> = reads
            .iter()
            .filter(|read| self.counts(phase, read.read) && read.first_write.is_some_and(|since| since >= after))
            .collect();
        if reads.is_empty() {
            let why = text!("No answered read began {} or more after a write of its object was acknowledged.", after);
            return Finding::inconclusive("nothing", why);
        }
        let mut stale: Vec<_> =
            reads.iter().filter_map(|read| read.stale).filter(|stale| stale.by >= after).collect();
        stale.arrange_by_key(|stale| (Reverse(stale.by), stale.read));
        let (all, bad) = (reads.len() as u64, stale.len() as u64);
        let reached = reaches(at_least, AVAILABILITY_ALLOWANCE, all, bad);
        let worst = stale.first().map(|worst| text!("; the worst: {}", self.staleness(worst)));
        let story = text!(
            "Of {} that began {} or more after a write of their object was acknowledged, {} returned that \
             value or a newer one{}.",
            Text::count(reads.len(), "read"),
            after,
            all - bad,
            worst
        );
        let share = Measure::Share(share_of(all - bad, all));
        let observed = text!("{} ({} of {})", share, all - bad, all);
        let operations = stale.iter().flat_map(|stale| [stale.read, stale.overwritten_by]).take(NAMED);
        self.unless_vacuous(
            share_finding(reached, Class::Safety, observed, story).measuring(share).with_operations(operations),
        )
    }

    pub(super) fn versions_behind(&self, phase: Phase, at_most: u64) -> Finding {
        let mut reads = freshness(self.history);
        reads.retain(|read| self.counts(phase, read.read));
        let worst = reads.iter().max_by_key(|read| (read.versions_behind, std::cmp::Reverse(read.read)));
        let behind = worst.map_or(0, |worst| worst.versions_behind);
        let stale = worst.and_then(|worst| Some((worst.read, worst.stale?)));
        let story = match stale {
            None => {
                "Every read returned the last version that was acknowledged before it began, or a newer one.".into()
            }
            Some((read, stale)) => text!(
                "The furthest behind: {}, {} after that value was overwritten: {}; {} had been acknowledged by then.",
                clause(self.history, read),
                stale.by,
                clause(self.history, stale.overwritten_by),
                Text::count(behind, "newer version")
            ),
        };
        let verdict = if behind > at_most { Verdict::Refuted(Class::Safety) } else { Verdict::Holds };
        let operations = stale.into_iter().flat_map(|(read, stale)| [read, stale.overwritten_by]);
        let finding = Finding::new(verdict, text!("{} behind", Text::count(behind, "version")), story);
        self.unless_vacuous(finding.measuring(Measure::Count(behind)).with_operations(operations))
    }

    /// Judges for how long the values that reads returned had been overwritten.
    pub(super) fn age(&self, phase: Phase, at_most: Span) -> Finding {
        let mut reads = freshness(self.history);
        reads.retain(|read| self.counts(phase, read.read));
        let oldest = reads.iter().filter_map(|read| read.stale).max_by_key(|stale| (stale.by, Reverse(stale.read)));
        let age = oldest.map_or(Span::ZERO, |stale| stale.by);
        let story = match oldest {
            None => "No read returned a value that was overwritten before it began.".into(),
            Some(stale) => text!("The oldest answer: {}.", self.staleness(&stale)),
        };
        let verdict = if age > at_most { Verdict::Refuted(Class::Safety) } else { Verdict::Holds };
        let operations = oldest.into_iter().flat_map(|stale| [stale.read, stale.overwritten_by]);
        let finding = Finding::new(verdict, text!("{} old", age), story);
        self.unless_vacuous(finding.measuring(Measure::Duration(age)).with_operations(operations))
    }

    pub(super) fn resurrected(&self, phase: Phase, at_most: u64) -> Finding {
        let mut answer = resurrected_typed(self.history, &FinalState::new(self.replicas));
        answer.found.retain(|found| self.counts(phase, found.write));
        let observed = text!("{} resurrected", answer.found.len());
        let verdict = count_verdict(answer.found.len(), at_most);
        if verdict == Verdict::Holds && answer.examined.is_empty() {
            let why = "No write failed and none was read, or no replica was alive at the end: nothing could be resurrected.";
            return Finding::inconclusive(observed, why).counting(answer.found.len());
        }
        let explanation = match answer.found.first() {
            None => text!(
                "Of {} that failed or were read, none led to a resurrected value.",
                Text::count(answer.examined.len(), "write")
            ),
            Some(first) => text!("The first: {}", first.evidence),
        };
        let named = answer.found.iter().flat_map(|found| [Some(found.write), found.read]).flatten();
        Finding::new(verdict, observed, explanation).counting(answer.found.len()).with_operations(named.take(NAMED))
    }
}
