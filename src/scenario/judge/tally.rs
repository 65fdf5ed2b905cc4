//! The counts behind a verdict, and the one way to combine the results of endpoints, stores and shards.

use partita_check::finding::{Finding, Measure, Omission, Reason, Text, Violations, text};
use partita_check::{Class, Expectation, Phase, Verdict};

use crate::model::descriptor::is_of_final_state;

/// The largest number of parts whose explanations a finding has.
pub(crate) const EXPLAINED_PARTS: usize = 8;

/// The account of a check's population. Parts add their counts, and the limit is applied to the sum.
#[derive(Default)]
pub(crate) struct Tally {
    pub(crate) judged: Option<u64>,
    /// The violations of safety.
    pub(crate) violations: u64,
    /// The items that are not wrong, but have missed their deadline.
    pub(crate) late: u64,
    /// Each omission, with whether any of its items may be a violation. The others say themselves whether they matter.
    omissions: Vec<(Omission, bool)>,
}

impl Tally {
    /// Returns the account of a checker's finding, without its violations.
    pub(crate) fn of_population(finding: &Finding) -> Self {
        let mut tally = Self::default();
        tally.add_population(finding);
        tally
    }

    pub(crate) fn of_violations(violations: u64) -> Self {
        Self { violations, ..Self::default() }
    }

    fn add_population(&mut self, finding: &Finding) {
        if let Some(judged) = finding.judged {
            self.add_judged(judged);
        }
        self.omissions.extend(finding.not_judged.iter().map(|omission| (omission.clone(), false)));
    }

    pub(crate) fn add_judged(&mut self, count: u64) {
        *self.judged.get_or_insert(0) += count;
    }

    /// Leaves out items that may be violations.
    pub(crate) fn omit(&mut self, reason: Reason, count: u64, words: Text) {
        self.list(reason, count, words, true);
    }

    /// Leaves out items, which count towards the limit only if they `may_violate` the expectation.
    pub(crate) fn list(&mut self, reason: Reason, count: u64, words: Text, may_violate: bool) {
        if count > 0 {
            self.omissions.push((Omission { reason, count, words, could_change_verdict: false }, may_violate));
        }
    }

    /// Returns the count if all undecided items are violations, and perhaps also those outside the claim.
    pub(crate) fn worst_case(&self, only_undecided: bool) -> u64 {
        let counted = self
            .omissions
            .iter()
            .filter(|(it, may_violate)| *may_violate && (it.reason.is_undecided() || !only_undecided));
        self.violations + self.late + counted.map(|(omission, _)| omission.count).sum::<u64>()
    }

    pub(crate) fn verdict(&self, limit: u64) -> Verdict {
        if self.violations > limit {
            return Verdict::Refuted(Class::Safety);
        }

        // A write that still waits in a queue is not lost, but it has missed its deadline.
        if self.violations + self.late > limit {
            return Verdict::Refuted(Class::Liveness);
        }

        if self.worst_case(true) > limit { Verdict::Inconclusive } else { Verdict::Holds }
    }

    /// Makes the finding that has this account.
    pub(crate) fn finding(
        self,
        verdict: Verdict,
        limit: u64,
        observed: impl Into<Text>,
        explanation: impl Into<Text>,
    ) -> Finding {
        let mut not_judged = Vec::new();
        for (omission, may_violate) in &self.omissions {
            let could_exceed = *may_violate && self.worst_case(omission.reason.is_undecided()) > limit;
            not_judged.push(Omission {
                could_change_verdict: omission.could_change_verdict || could_exceed,
                ..omission.clone()
            });
        }
        Finding { judged: self.judged, not_judged, ..Finding::new(verdict, observed, explanation) }
    }
}

/// The result of a checker for one group of endpoints, one store or one shard.
pub(crate) struct Part<L> {
    /// The words before its explanation, such as `Shard 2: `.
    pub(crate) label: Text,
    pub(crate) finding: Finding,
    /// Whether the part could not have refuted the expectation if it is inconclusive, as an endpoint without writes.
    pub(crate) may_be_untested: bool,
    /// Where to look for the cause.
    pub(crate) lead: L,
}

impl<L> Part<L> {
    fn gravity(&self) -> u8 {
        let has_doubts = self.finding.not_judged.iter().any(|omission| omission.could_change_verdict);
        match self.finding.verdict {
            Verdict::Inconclusive if self.may_be_untested && !has_doubts => 0,
            Verdict::Holds => 1,
            Verdict::Inconclusive => 2,
            Verdict::Refuted(Class::Liveness) => 3,
            _ => 4,
        }
    }

    /// Returns a number that grows with the harm that the part has measured.
    fn harm(&self) -> u64 {
        match self.finding.measured.map(|number| number.value) {
            Some(Measure::Count(count)) => count,
            Some(Measure::Duration(span)) => span.as_nanos(),
            // The only share is that of the fresh reads.
            Some(Measure::Share(share)) => u64::MAX - share,
            _ => 0,
        }
    }

    fn explanation(&self) -> Text {
        text!("{}{}", self.label, self.finding.explanation)
    }
}

/// Returns the count that a finding has measured, or 0.
pub(crate) fn measured_count(finding: &Finding) -> u64 {
    match finding.measured.map(|number| number.value) {
        Some(Measure::Count(count)) => count,
        _ => 0,
    }
}

/// Returns what an expectation counts, if the counts of its parts add up. Otherwise the worst part decides.
const fn added_violations(expectation: &Expectation) -> Option<Violations> {
    Some(match expectation {
        Expectation::StaleReads { .. } => Violations::StaleReads,
        Expectation::ConflictingReads { .. } => Violations::ConflictingReads,
        Expectation::Convergence => Violations::DivergentObjects,
        Expectation::CounterBounds { .. } => Violations::SumsOutOfBounds,
        Expectation::UniqueIds => Violations::RepeatedIds,
        Expectation::OneLeaderPerEpoch => Violations::SharedEpochs,
        _ => return None,
    })
}

/// Returns the expectation for one part, once the other parts have used up some of a limit that they share.
pub(crate) const fn with_remaining_limit(expectation: &Expectation, used: u64) -> Option<Expectation> {
    match *expectation {
        _ if used == 0 => None,
        Expectation::StaleReads { at_most: limit @ 1.. } => {
            Some(Expectation::StaleReads { at_most: limit.saturating_sub(used) })
        }
        Expectation::ConflictingReads { at_most: limit @ 1.. } => {
            Some(Expectation::ConflictingReads { at_most: limit.saturating_sub(used) })
        }
        _ => None,
    }
}

/// Combines the parts of a check into its finding, which has the witness and the lead of the gravest part. `tally` has the omissions
/// that belong to no part.
pub(crate) fn merge<L>(
    expectation: &Expectation,
    phase: Phase,
    mut parts: Vec<Part<L>>,
    mut tally: Tally,
) -> (Finding, L) {
    parts.iter().for_each(|part| tally.add_population(&part.finding));

    let gravest = (0..parts.len()).rev().max_by_key(|&place| (parts[place].gravity(), parts[place].harm()));
    let gravest = parts.remove(gravest.expect("a check has a part"));
    let explanation = gravest.explanation();
    let Finding { verdict, mut observed, mut measured, limit, mut witness, states_expected, .. } = gravest.finding;

    // Objects that are only late do not count among those that violate safety.
    parts.retain(|part| part.finding.verdict == verdict || !matches!(verdict, Verdict::Refuted(_)));
    if let Some(Measure::Count(count)) = measured.map(|number| number.value) {
        tally.violations = count;
        let of_others: u64 = parts.iter().map(|part| measured_count(&part.finding)).sum();
        if let Some(violations) = added_violations(expectation).filter(|_| of_others > 0) {
            tally.violations += of_others;
            witness.harmed.extend(parts.iter().flat_map(|part| &part.finding.witness.harmed));
            measured = Some(Measure::Count(tally.violations).into());
            observed = violations.in_words(tally.violations as usize);
        }
    }

    // The cause of an anomaly in a history has to follow its explanation, so no other part may come between them.
    let lists_parts = verdict == Verdict::Holds || verdict != Verdict::Inconclusive && is_of_final_state(expectation);
    parts.retain(|part| part.finding.verdict == verdict && lists_parts && !part.label.is_empty());
    let further_explanations = parts.iter().take(EXPLAINED_PARTS - 1).map(Part::explanation).collect();

    let limit = if let Some(Measure::Count(limit)) = limit.map(|limit| limit.bound) { limit } else { 0 };
    let merged = Finding {
        measured,
        witness,
        states_expected,
        further_explanations,
        ..tally.finding(verdict, limit, observed, explanation)
    };
    (merged.of_expectation(expectation, phase), gravest.lead)
}
