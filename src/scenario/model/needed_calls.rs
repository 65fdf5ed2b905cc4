//! The calls that a run has to keep for its verdict and its figures.
//!
//! If any calls are needed, all writes and all calls of workers are. A read is needed only if the history of its callee is judged or
//! measured. `tests/laws/memory.rs` compares the results with those of runs that keep every call.

use std::collections::BTreeSet;

use partita_host::Request;
use partita_store::SideCalls;

use crate::model::descriptor::JudgedBy;
use crate::model::hypothesis::Clause;
use crate::model::scenario::Scenario;

/// The reads that a run has to keep.
pub(crate) struct NeededReads {
    /// The services that receive them.
    pub(crate) callees: BTreeSet<usize>,
    /// Whether the reads of clients are among them. Most checks take those from the history.
    pub(crate) includes_clients: bool,
}

impl Scenario {
    /// Whether the verdict or the figures depend on any calls.
    pub(crate) fn needs_calls(&self) -> bool {
        !self.is_folded()
            && (self.needs_inner_histories() || self.has_calls_between_services() && self.judges_objects())
    }

    pub(crate) fn needed_reads(&self) -> NeededReads {
        let all = 0..self.services.len();

        // Nothing says what a user's own kind does for a read.
        if self.has_own_kinds {
            return NeededReads { callees: all.collect(), includes_clients: true };
        }

        let mut callees: BTreeSet<_> = self.called().into_iter().chain(self.services_judged_by_history()).collect();
        let has_side_writes = self.side_calls() == SideCalls::Writes
            || self.object_scopes.iter().any(|scopes| scopes.whole.has_side_writes);
        if has_side_writes || self.judges_every_store() || self.may_merge_inserts() {
            callees.extend(all.filter(|&it| !self.routes.stores(it).is_empty() || self.writes_for_reads(it)));
        }

        // A side write is traced back to its request, which may be a read.
        NeededReads { callees, includes_clients: has_side_writes }
    }

    /// Whether an explanation may judge the services behind a refuted one, which takes their reads too.
    pub(crate) fn explains_by_calls(&self) -> bool {
        let is_of_callers = |clause: &Clause| matches!(clause.what.judged_by, JudgedBy::Callers(_));
        !self.hypothesis.clauses().iter().all(is_of_callers) && self.needs_calls()
    }

    /// Whether any check or figure follows a write to its store.
    pub(crate) fn follows_writes(&self) -> bool {
        if self.is_folded() {
            return false;
        }

        self.object_scopes.iter().any(|it| !it.whole.stores.is_empty() || it.whole.has_further_writes())
            || (0..self.services.len()).any(|service| self.routes.is_store(service))
            || self.judges_objects()
            || self.needs_inner_histories()
    }

    /// Returns the services that expectations name or imply. Expectations of load use the host's measures, and need no history.
    pub(crate) fn services_judged_by_history(&self) -> impl Iterator<Item = usize> {
        let is_of_load = |it: &Clause| it.what.needs.load && matches!(it.what.judged_by, JudgedBy::Callers(_));
        let clauses = self.hypothesis.clauses().iter().filter(move |clause| !is_of_load(clause));
        clauses.flat_map(|clause| {
            let named = clause.subject.as_ref().and_then(|subject| self.routes.place(&subject.value));
            named.into_iter().chain(self.followers_judged_by(clause))
        })
    }

    fn judges_objects(&self) -> bool {
        let is_of_objects =
            |clause: &Clause| matches!(clause.what.judged_by, JudgedBy::EachService(_) | JudgedBy::Stores(_));
        self.hypothesis.clauses().iter().any(is_of_objects)
    }

    /// Whether an expectation, such as `convergence`, also concerns services that it does not name and that no client calls.
    fn judges_every_store(&self) -> bool {
        self.hypothesis.clauses().iter().any(|clause| match &clause.what.judged_by {
            JudgedBy::EachService(expectation) => expectation.is_of_replicas() || self.clients.is_empty(),
            _ => false,
        })
    }

    /// Whether a service may insert by reading a set and writing it back. Only that read shows how an update was lost.
    fn may_merge_inserts(&self) -> bool {
        self.sends(|request| matches!(request, Request::Insert { .. }))
    }
}
