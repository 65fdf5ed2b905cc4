//! Checks of a service whose endpoints answer from different stores. Each group of endpoints is judged separately.

use partita_check::finding::{Finding, Text, text};
use partita_check::{Expectation, Phase, Verdict, Windows};

use crate::judge::lead::{ServiceFinding, ServiceTrail};
use crate::observe::evidence::ServiceEvidence;

impl ServiceEvidence<'_> {
    /// Returns the finding of the part with the most severe verdict. If any part holds, inconclusive parts that could not have
    /// refuted the expectation, such as read-only parts, are ignored.
    pub(crate) fn judge_parts(&self, phase: Phase, expectation: &Expectation, windows: &Windows) -> ServiceFinding {
        let judge = |(place, part): (usize, &Self)| {
            let ServiceFinding { finding, trail } = part.judge(phase, expectation, windows);
            let stores = Text::join(part.scope.answering.iter().map(|&store| self.quoted(store)), " and ");
            let finding = Finding { explanation: text!("Objects of {}: {}", stores, finding.explanation), ..finding };
            let has = |is_read: bool| part.history().operations.iter().any(|it| it.request.is_read() == is_read);
            (ServiceFinding { finding, trail: ServiceTrail { part: Some(place), ..trail } }, has(true) && has(false))
        };
        let mut parts: Vec<_> = self.parts.iter().enumerate().map(judge).collect();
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
        ServiceFinding { finding, trail }
    }
}
