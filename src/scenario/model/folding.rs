//! Which runs may fold their history: add up the answered operations of open loads as they end, instead of keeping them.
//!
//! Failed and degraded operations stay in the history, because checks, figures and notes examine each of them.

use std::borrow::Cow;

use partita_check::Expectation;
use partita_check::finding::{Text, text};
use partita_load::Latencies;

use crate::model::descriptor::JudgedBy;
use crate::model::hypothesis::Clause;
use crate::model::memory::ExpectedLoad;
use crate::model::scenario::{Folding, Scenario};

impl Scenario {
    /// Returns this scenario with its whole history.
    pub(crate) fn unfolded(&self) -> Self {
        let mut scenario = self.clone();
        scenario.context.folding = None;
        scenario
    }

    /// See [`Self::folded`].
    pub(crate) fn with_folding(scenario: Cow<'_, Self>, folding: Folding) -> Cow<'_, Self> {
        if scenario.is_folded() || !scenario.can_fold(folding) {
            return scenario;
        }

        let mut folded = scenario.into_owned();
        folded.context.folding = Some(folding);
        Cow::Owned(folded)
    }

    /// Tells the user of a run that is too large for its history how to run it without one, if that is possible.
    pub(crate) fn advice_on_folding(&self) -> Option<Text> {
        let operations = ExpectedLoad::new(self, &self.plan).of_foldable_clients(self);
        let folding = Folding::SHORT_REPORT;
        if self.is_folded() || operations < folding.least_operations || !self.has_foldable_checks(folding) {
            return None;
        }

        let raise_limit = (!self.fits_event_limit(operations)).then(|| text!(", if you raise \"limits.events\""));
        Some(text!(
            "A plain `run`, with the short report and no files, needs less memory, because it runs without a history{}.",
            raise_limit
        ))
    }

    /// A load beyond the limit on events is not folded, so that the lack of memory refuses it at once.
    fn can_fold(&self, folding: Folding) -> bool {
        let operations = ExpectedLoad::new(self, &self.plan).of_foldable_clients(self);
        operations >= folding.least_operations
            && self.fits_event_limit(operations)
            && self.has_foldable_checks(folding)
    }

    /// An operation takes at least three events.
    const fn fits_event_limit(&self, operations: u64) -> bool {
        operations <= self.limits.events / 3
    }

    fn has_foldable_checks(&self, folding: Folding) -> bool {
        let has_final_reads = self.final_reads || !self.possibly_opaque_stores.is_empty();
        let is_drawn_by_hunt = self.deep.is_some() || self.deep_run.is_some();

        // A folded group has a bit for each check.
        self.hypothesis.clauses().len() <= u64::BITS as usize
            && self.hypothesis.clauses().iter().all(|clause| self.is_judged_by_sums(clause))
            && self.clients.iter().all(|client| client.written.batch.is_none())
            && !(has_final_reads || is_drawn_by_hunt || self.has_own_kinds || self.has_processes())
            && !(folding.reads_data && self.follows_writes())
    }

    /// Whether folded operations give an expectation its exact verdict. A deadline looks at the first operations after it, and the
    /// availability of a service at the calls of other services.
    fn is_judged_by_sums(&self, clause: &Clause) -> bool {
        let is_of_sums = match clause.what.judged_by {
            JudgedBy::Callers(Expectation::Availability { .. }) => true,
            JudgedBy::Callers(Expectation::Latency { at_most, .. }) => Latencies::is_round(at_most),
            _ => false,
        };
        let is_of_service = clause.subject.as_ref().is_some_and(|name| self.routes.place(&name.value).is_some());
        is_of_sums && !is_of_service && !self.hypothesis.has_deadline(clause.phase)
    }
}
