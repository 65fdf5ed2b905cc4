//! Verdicts on outdated and conflicting reads, and on resurrected values.

use std::cmp::Reverse;

use super::{AVAILABILITY_ALLOWANCE, Evidence, Finding, NAMED};
use crate::conflicts::conflicting_reads;
use crate::durability::{FinalState, resurrected};
use crate::metrics::{percent, reaches, share_of};
use crate::sentence::{clause, count};
use crate::staleness::{StaleRead, freshness, stale_reads};
use crate::vacuity::could_see_a_conflict;
use crate::verdict::{Class, Verdict};
use crate::window::Phase;
use partita_kernel::{Arrange, Span};

/// A number that is counted in a sentence.
pub(super) fn limit(number: u64) -> usize {
    usize::try_from(number).unwrap_or(usize::MAX)
}

impl Evidence<'_> {
    /// A stale read and the write that it missed, in words.
    fn staleness(&self, stale: &StaleRead) -> String {
        let (read, write) = (clause(self.history, stale.read), clause(self.history, stale.overwritten_by));
        format!("{read}, {} after that value was overwritten: {write}", stale.by)
    }

    pub(super) fn stale_reads(&self, phase: Phase, at_most: u64) -> Finding {
        let mut stale = stale_reads(self.history);
        stale.retain(|stale| self.counts(phase, stale.read));
        stale.arrange_by_key(|stale| (Reverse(stale.by), stale.read));
        let story = match stale.first() {
            None => "Every read returned the last value acknowledged before it began, or a newer one.".into(),
            Some(worst) => format!("The worst: {}.", self.staleness(worst)),
        };
        let observed = count(stale.len(), "stale read");
        let verdict = Finding::of_number(stale.len(), at_most);
        let operations = stale.iter().flat_map(|stale| [stale.read, stale.overwritten_by]).take(NAMED).collect();
        self.unless_vacuous(verdict, observed, story, operations)
    }

    pub(super) fn conflicting_reads(&self, phase: Phase, at_most: u64) -> Finding {
        let mut reads = conflicting_reads(self.history);
        reads.retain(|&read| self.counts(phase, read));
        let observed = count(reads.len(), "conflicting read");
        let verdict = Finding::of_number(reads.len(), at_most);
        let explanation = match reads.first() {
            None if !could_see_a_conflict(self.history) => {
                return Finding::inconclusive(observed, "No read could have seen writes of two sessions at once.");
            }
            None => "Every read found one value.".into(),
            Some(&first) => format!("The first: {}.", clause(self.history, first)),
        };
        reads.truncate(NAMED);
        Finding::new(verdict, observed, explanation, reads)
    }

    pub(super) fn t_visibility(&self, phase: Phase, after: Span, at_least: u64) -> Finding {
        let reads = freshness(self.history);
        let reads: Vec<_> = reads
            .iter()
            .filter(|read| self.counts(phase, read.read) && read.first_write.is_some_and(|since| since >= after))
            .collect();
        if reads.is_empty() {
            let why = format!("No answered read began {after} or more after a write of its object was acknowledged.");
            return Finding::inconclusive("nothing", why);
        }
        let mut stale: Vec<_> =
            reads.iter().filter_map(|read| read.stale).filter(|stale| stale.by >= after).collect();
        stale.arrange_by_key(|stale| (Reverse(stale.by), stale.read));
        let (all, bad) = (reads.len() as u64, stale.len() as u64);
        let reached = reaches(at_least, AVAILABILITY_ALLOWANCE, all, bad);
        let worst = match stale.first() {
            None => String::new(),
            Some(worst) => format!("; the worst: {}", self.staleness(worst)),
        };
        let story = format!(
            "Of {} that began {after} or more after a write of their object was acknowledged, {} returned that \
             value or a newer one{worst}.",
            count(reads.len(), "read"),
            all - bad
        );
        let observed = format!("{} ({} of {all})", percent(share_of(all - bad, all)), all - bad);
        let operations = stale.iter().flat_map(|stale| [stale.read, stale.overwritten_by]).take(NAMED).collect();
        let finding = Finding::of_share(reached, Class::Safety, observed, operations, story);
        self.unless_vacuous(finding.verdict, finding.observed, finding.explanation, finding.operations)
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
            Some((read, stale)) => format!(
                "The furthest behind: {}, {} after that value was overwritten: {}; {} had been acknowledged by then.",
                clause(self.history, read),
                stale.by,
                clause(self.history, stale.overwritten_by),
                count(limit(behind), "newer version")
            ),
        };
        let verdict = if behind > at_most { Verdict::Refuted(Class::Safety) } else { Verdict::Holds };
        let operations = stale.into_iter().flat_map(|(read, stale)| [read, stale.overwritten_by]).collect();
        self.unless_vacuous(verdict, format!("{} behind", count(limit(behind), "version")), story, operations)
    }

    /// How long what reads returned had been overwritten.
    pub(super) fn age(&self, phase: Phase, at_most: Span) -> Finding {
        let mut reads = freshness(self.history);
        reads.retain(|read| self.counts(phase, read.read));
        let oldest = reads.iter().filter_map(|read| read.stale).max_by_key(|stale| (stale.by, Reverse(stale.read)));
        let age = oldest.map_or(Span::ZERO, |stale| stale.by);
        let story = match oldest {
            None => "No read returned a value that was overwritten before it began.".into(),
            Some(stale) => format!("The oldest answer: {}.", self.staleness(&stale)),
        };
        let verdict = if age > at_most { Verdict::Refuted(Class::Safety) } else { Verdict::Holds };
        let operations = oldest.into_iter().flat_map(|stale| [stale.read, stale.overwritten_by]).collect();
        self.unless_vacuous(verdict, format!("{age} old"), story, operations)
    }

    pub(super) fn resurrected(&self, phase: Phase, at_most: u64) -> Finding {
        let mut answer = resurrected(self.history, &FinalState::new(self.replicas));
        answer.found.retain(|found| self.counts(phase, found.write));
        let observed = format!("{} resurrected", answer.found.len());
        let verdict = Finding::of_number(answer.found.len(), at_most);
        if verdict == Verdict::Holds && answer.examined == 0 {
            let why = "No write failed and none was read, or no replica was alive at the end: nothing could be resurrected.";
            return Finding::inconclusive(observed, why);
        }
        let explanation = match answer.found.first() {
            None => format!(
                "Of {} that failed or were read, none led to a resurrected value.",
                count(answer.examined, "write")
            ),
            Some(first) => format!("The first: {}", first.evidence),
        };
        let named = answer.found.iter().flat_map(|found| [Some(found.write), found.seen_by]).flatten();
        Finding::new(verdict, observed, explanation, named.take(NAMED).collect())
    }
}
