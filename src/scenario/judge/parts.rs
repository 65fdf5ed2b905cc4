//! Checks of a service whose endpoints answer from different stores. Each group of endpoints is judged separately.

use partita_check::finding::{Finding, Measure, Text, text};
use partita_check::{Class, Expectation, Phase, Verdict, Windows};

use crate::judge::lead::{ServiceFinding, ServiceTrail};
use crate::judge::omissions::measured_count;
use crate::observe::evidence::ServiceEvidence;

impl ServiceEvidence<'_> {
    /// Returns the finding of the part with the most severe verdict. If any part holds, inconclusive parts that could not have
    /// refuted the expectation, such as read-only parts, are ignored.
    pub(crate) fn judge_parts(&self, phase: Phase, expectation: &Expectation, windows: &Windows) -> ServiceFinding {
        let judge_all =
            |expectation| self.parts.iter().map(|it| it.judge_scope(phase, expectation, windows)).collect();
        let mut findings: Vec<ServiceFinding> = judge_all(expectation);
        let Expectation::LostWrites { at_most } = *expectation else { return self.combined(findings) };
        // The limit applies to all parts together.
        let lost: u64 = findings.iter().map(|part| measured_count(&part.finding)).sum();
        if lost > at_most && !findings.iter().any(|part| part.finding.is_refuted()) {
            findings = judge_all(&Expectation::LostWrites { at_most: 0 });
        }
        let ServiceFinding { mut finding, trail } = self.combined(findings);
        if matches!(finding.verdict, Verdict::Holds | Verdict::Refuted(Class::Safety)) {
            let observed = Text::count(lost, "lost write");
            finding = Finding { observed, ..finding.measuring(Measure::Count(lost)) };
        }
        let left_out: u64 = finding.not_judged.iter().map(|omission| omission.count).sum();
        let is_decisive = finding.verdict == Verdict::Holds && lost + left_out > at_most;
        finding.not_judged.iter_mut().for_each(|omission| omission.could_change_verdict = is_decisive);
        ServiceFinding { finding: finding.of_expectation(expectation, phase), trail }
    }

    /// Combines the findings of all parts, in their order.
    fn combined(&self, findings: Vec<ServiceFinding>) -> ServiceFinding {
        let judged = findings.iter().map(|part| part.finding.judged).sum();
        let not_judged = findings.iter().flat_map(|part| &part.finding.not_judged).cloned().collect();
        let label = |(place, (part, ServiceFinding { finding, trail })): (usize, (&Self, ServiceFinding))| {
            let stores = Text::join(part.scope.answering.iter().map(|&store| self.quoted(store)), " and ");
            let finding = Finding { explanation: text!("Objects of {}: {}", stores, finding.explanation), ..finding };
            let has = |is_read: bool| part.history().operations.iter().any(|it| it.request.is_read() == is_read);
            (ServiceFinding { finding, trail: ServiceTrail { part: Some(place), ..trail } }, has(true) && has(false))
        };
        let mut parts: Vec<_> = self.parts.iter().zip(findings).enumerate().map(label).collect();
        if parts.iter().any(|(part, _)| part.finding.verdict == Verdict::Holds) {
            parts.retain(|(part, is_tested)| *is_tested || part.finding.verdict != Verdict::Inconclusive);
        }
        let mut parts: Vec<_> = parts.into_iter().map(|(part, _)| part).collect();
        let verdict = parts.iter().map(|part| part.finding.verdict).fold(Verdict::Holds, Verdict::and);
        let ServiceFinding { mut finding, trail } =
            parts.remove(parts.iter().position(|part| part.finding.verdict == verdict).unwrap_or_default());
        if verdict == Verdict::Holds {
            finding.further_explanations.extend(parts.iter().flat_map(|part| part.finding.explanations()).cloned());
        }
        ServiceFinding { finding: Finding { judged, not_judged, ..finding }, trail }
    }
}
