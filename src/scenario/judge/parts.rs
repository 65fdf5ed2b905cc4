//! Checks of a service whose endpoints have their answers from different stores. Each group of endpoints is judged alone.

use partita_check::{Budget, Check, Expectation, Phase, Verdict, Windows};

use crate::observe::evidence::ServiceEvidence;

impl ServiceEvidence<'_> {
    /// Returns the check of the part with the gravest verdict. A part that could not have refuted the expectation, such as one that
    /// is only read, does not count beside one that holds.
    pub(crate) fn judge_parts(
        &self,
        phase: Phase,
        expectation: &Expectation,
        windows: &Windows,
        budget: Budget,
    ) -> Check {
        let judge = |part: &Self| {
            let mut check = part.judge(phase, expectation, windows, budget);
            let stores: Vec<_> = part.scope.answering.iter().map(|&store| self.quoted(store)).collect();
            check.explanation = format!("Objects of {}: {}", stores.join(" and "), check.explanation);
            let has = |is_read: bool| part.history().operations.iter().any(|it| it.request.is_read() == is_read);
            (check, has(true) && has(false))
        };
        let mut checks: Vec<_> = self.parts.iter().map(judge).collect();
        if checks.iter().any(|(check, _)| check.verdict == Verdict::Holds) {
            checks.retain(|(check, is_tested)| *is_tested || check.verdict != Verdict::Inconclusive);
        }
        let mut checks: Vec<_> = checks.into_iter().map(|(check, _)| check).collect();
        let verdict = Check::verdict_of(&checks);
        if verdict == Verdict::Holds {
            checks[0].explanation = checks.iter().map(|check| &*check.explanation).collect::<Vec<_>>().join(" ");
        }
        checks.swap_remove(checks.iter().position(|check| check.verdict == verdict).unwrap_or_default())
    }
}
