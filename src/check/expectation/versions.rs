//! Verdicts on outdated and conflicting reads, and on resurrected values.

use std::cmp::Reverse;

use super::account::{TWO_KINDS, of_other_kinds};
use super::{AVAILABILITY_ALLOWANCE, Evidence, Finding, NAMED, count_verdict, share_finding};
use crate::conflicts::conflicting_reads;
use crate::durability::resurrected;
use crate::final_state::LiveReplicas;
use crate::finding::{HarmKind, Measure, Omission, OutdatedRead, Reason, Text, Violations, text};
use crate::metrics::{Reached, reaches, share_of};
use crate::precedence::objects;
use crate::sentence::clause;
use crate::staleness::{Freshness, StaleRead, freshness};
use crate::vacuity::could_see_a_conflict;
use crate::verdict::{Class, Verdict};
use crate::window::Phase;
use crate::writes::{Kinds, written};
use partita_host::Request;
use partita_kernel::{Arrange, Span};

/// The noun for the items that the checks of reads judge.
const READ: &str = "answered read";

impl Evidence<'_> {
    fn freshness_in(&self, phase: Phase) -> Vec<Freshness> {
        let mut reads = freshness(self.history);
        reads.retain(|read| self.counts(phase, read.read));
        reads
    }

    /// A stale read and the write that it missed, in words.
    fn staleness(&self, stale: &StaleRead) -> Text {
        let (read, write) = (clause(self.history, stale.read), clause(self.history, stale.overwritten_by));
        match self.history.operations[stale.overwritten_by].request {
            Request::Append { element, .. } | Request::Insert { element, .. } => {
                text!("{}, which lacks {}, {} after it was added: {}", read, Text::data(element), stale.by, write)
            }
            _ => text!("{}, {} after that value was overwritten: {}", read, stale.by, write),
        }
    }

    pub(super) fn stale_reads(&self, phase: Phase, at_most: u64) -> Finding {
        let reads = self.freshness_in(phase);
        let mut stale: Vec<_> = reads.iter().filter_map(|read| read.stale).collect();
        stale.arrange_by_key(|stale| (Reverse(stale.by), stale.read));
        let story = match stale.first() {
            None => "Every read returned the last value acknowledged before it began, or a newer one.".into(),
            Some(worst) => text!("The stalest read: {}.", self.staleness(worst)),
        };
        let observed = Violations::StaleReads.in_words(stale.len());
        let verdict = count_verdict(stale.len(), at_most);
        let operations = stale.iter().flat_map(|stale| [stale.read, stale.overwritten_by]).take(NAMED);
        let omitted = self.omitted_reads(phase, &reads, |more| (stale.len() + more.len()) as u64 > at_most);

        let mut finding = Finding::new(verdict, observed, story)
            .counting(stale.len())
            .harming(HarmKind::Stale, self.history, stale.iter().map(|it| it.read))
            .with_operations(operations);
        finding.witness.stale_reads =
            stale.iter().take(NAMED / 2).map(|it| OutdatedRead { read: it.read, newer: it.overwritten_by }).collect();
        self.unless_vacuous(finding).of_population((reads.len(), READ), self.when(phase), omitted)
    }

    pub(super) fn conflicting_reads(&self, phase: Phase, at_most: u64) -> Finding {
        let mut reads = conflicting_reads(self.history);
        reads.retain(|&read| self.counts(phase, read));
        let observed = Violations::ConflictingReads.in_words(reads.len());
        let verdict = count_verdict(reads.len(), at_most);
        let finding = match reads.first() {
            None if !could_see_a_conflict(self.history) => {
                Finding::inconclusive(observed, "No read could have seen writes of two sessions at once.")
            }
            None => Finding::holds(observed, "Every read found one value."),
            Some(&first) => Finding::new(verdict, observed, text!("The first: {}.", clause(self.history, first))),
        };
        let omitted = self.omitted_transactions(phase, |split| {
            let all = conflicting_reads(&split.history).into_iter();
            all.filter(|&read| self.counts(phase, split.origin(read))).count() as u64 > at_most
        });
        let finding = finding
            .counting(reads.len())
            .harming(HarmKind::Wrong, self.history, reads.iter().copied())
            .with_operations(reads.into_iter().take(NAMED));
        finding.of_population((self.single_reads(phase).count(), READ), self.when(phase), [omitted])
    }

    pub(super) fn t_visibility(&self, phase: Phase, after: Span, at_least: u64) -> Finding {
        let compared = self.freshness_in(phase);
        let reads: Vec<_> =
            compared.iter().filter(|read| read.first_write.is_some_and(|since| since >= after)).collect();
        let mut stale: Vec<_> =
            reads.iter().filter_map(|read| read.stale).filter(|stale| stale.by >= after).collect();
        stale.arrange_by_key(|stale| (Reverse(stale.by), stale.read));
        let (all, bad) = (reads.len() as u64, stale.len() as u64);
        let omitted = self.omitted_reads(phase, &compared, |more| {
            let bad = bad + more.iter().filter(|stale| stale.by >= after).count() as u64;
            reaches(at_least, AVAILABILITY_ALLOWANCE, all.max(bad), bad) == Reached::No
        });
        if reads.is_empty() {
            let why = text!("No answered read began {} or more after a write of its object was acknowledged.", after);
            return Finding::inconclusive("nothing", why).of_population((0, READ), self.when(phase), omitted);
        }
        let reached = reaches(at_least, AVAILABILITY_ALLOWANCE, all, bad);
        let worst = stale.first().map(|worst| text!("; the stalest read: {}", self.staleness(worst)));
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
        let finding = share_finding(reached, Class::Safety, observed, story)
            .measuring(share)
            .harming(HarmKind::Stale, self.history, stale.iter().map(|it| it.read))
            .with_operations(operations);
        self.unless_vacuous(finding).of_population((reads.len(), READ), self.when(phase), omitted)
    }

    pub(super) fn versions_behind(&self, phase: Phase, at_most: u64) -> Finding {
        let reads = self.freshness_in(phase);
        let worst = reads.iter().max_by_key(|read| (read.versions_behind, std::cmp::Reverse(read.read)));
        let behind = worst.map_or(0, |worst| worst.versions_behind);
        let stale = worst.and_then(|worst| Some((worst.read, worst.stale?)));
        let story = match stale {
            None => {
                "Every read returned the last version that was acknowledged before it began, or a newer one.".into()
            }
            Some((_, stale)) => text!(
                "The read furthest behind: {}; {} had been acknowledged by then.",
                self.staleness(&stale),
                Text::count(behind, "newer version")
            ),
        };
        let verdict = if behind > at_most { Verdict::Refuted(Class::Safety) } else { Verdict::Holds };
        let operations = stale.into_iter().flat_map(|(read, stale)| [read, stale.overwritten_by]);
        let finding = Finding::new(verdict, text!("{} behind", Text::count(behind, "version")), story);
        let finding = self.unless_vacuous(finding.measuring(Measure::Count(behind)).with_operations(operations));
        finding.of_population(
            (reads.len(), READ),
            self.when(phase),
            self.omitted_reads(phase, &reads, |more| !more.is_empty()),
        )
    }

    /// Judges the age of reads: the time since the returned value was overwritten.
    pub(super) fn age(&self, phase: Phase, at_most: Span) -> Finding {
        let reads = self.freshness_in(phase);
        let oldest = reads.iter().filter_map(|read| read.stale).max_by_key(|stale| (stale.by, Reverse(stale.read)));
        let age = oldest.map_or(Span::ZERO, |stale| stale.by);
        let story = match oldest {
            None => "No read returned a value that was overwritten before it began.".into(),
            Some(stale) => text!("The oldest answer: {}.", self.staleness(&stale)),
        };
        let verdict = if age > at_most { Verdict::Refuted(Class::Safety) } else { Verdict::Holds };
        let operations = oldest.into_iter().flat_map(|stale| [stale.read, stale.overwritten_by]);
        let too_old = reads.iter().filter_map(|read| read.stale).filter(|it| it.by > at_most).map(|it| it.read);
        let finding =
            Finding::new(verdict, text!("{} old", age), story).harming(HarmKind::Stale, self.history, too_old);
        let finding = self.unless_vacuous(finding.measuring(Measure::Duration(age)).with_operations(operations));
        let omitted = self.omitted_reads(phase, &reads, |more| more.iter().any(|stale| stale.by > at_most));
        finding.of_population((reads.len(), READ), self.when(phase), omitted)
    }

    pub(super) fn resurrected(&self, end: &LiveReplicas, phase: Phase, at_most: u64) -> Finding {
        let answer = resurrected(self.history, end);
        let found: Vec<_> = answer.found.iter().filter(|found| self.counts(phase, found.write)).collect();
        let examined = answer.examined.iter().filter(|&&write| self.counts(phase, write)).count();
        let observed = text!("{} resurrected", found.len());
        let finding = match found.first() {
            None if answer.examined.is_empty() => {
                let why = "No write failed and none was read, or no replica of those objects was alive at the end: nothing could be resurrected.";
                Finding::inconclusive(observed, why)
            }
            None => {
                let writes = Text::count(examined, "write");
                Finding::holds(
                    observed,
                    text!("Of {} that failed or were read, none led to a resurrected value.", writes),
                )
            }
            Some(first) => {
                Finding::new(count_verdict(found.len(), at_most), observed, text!("The first: {}", first.evidence))
            }
        };
        let exceeds = |more: usize| finding.verdict == Verdict::Holds && (found.len() + more) as u64 > at_most;
        let (mixed, unseen) = self.writes_without_evidence(phase, end);
        let omitted = [
            of_other_kinds(mixed, "write", TWO_KINDS, exceeds(mixed)),
            Omission {
                reason: Reason::NoEvidence,
                count: unseen as u64,
                words: text!("{} of objects that no live replica shows", Text::count(unseen, "write")),
                could_change_verdict: exceeds(unseen),
            },
            self.omitted_transactions(phase, |split| {
                let all = resurrected(&split.history, end).found;
                all.iter().filter(|it| self.counts(phase, split.origin(it.write))).count() as u64 > at_most
            }),
            self.earlier_resurrections(phase, &answer.found, exceeds),
        ];
        let named = found.iter().flat_map(|found| [Some(found.write), found.read]).flatten();
        let mut finding = finding.counting(found.len()).with_operations(named.take(NAMED));
        finding.witness.final_state = found.first().map(|first| first.final_state.clone()).into();
        finding.of_population((examined, "failed or read write"), self.when(phase), omitted)
    }

    /// Counts the writes of a phase that cannot be judged: those to objects used as two kinds, and those to objects
    /// without a live replica.
    fn writes_without_evidence(&self, phase: Phase, end: &LiveReplicas) -> (usize, usize) {
        let (kinds, mut mixed, mut unseen) = (Kinds::of(self.history), 0, 0);
        for (key, operations) in objects(self.history) {
            let is_write =
                |&&index: &&usize| self.counts(phase, index) && written(&self.history.operations[index]).is_some();
            match kinds.kind(&operations) {
                None => mixed += operations.iter().filter(is_write).count(),
                Some(_) if !end.shows(key) => unseen += operations.iter().filter(is_write).count(),
                Some(_) => {}
            }
        }
        (mixed, unseen)
    }
}
