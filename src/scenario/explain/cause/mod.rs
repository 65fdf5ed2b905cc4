//! The causes of unanswered, late and degraded requests, from the trees of their spans.
//!
//! An account adds up: each request has exactly one cause, and the parts of a critical path sum to the latency. Where a run has no record
//! of its requests, there is no account.

pub(crate) mod critical_path;
pub(crate) mod explainer;
pub(crate) mod failure;
pub(crate) mod faults;
mod guards;
mod health;
pub(crate) mod overload;
pub(crate) mod replicas;
pub(crate) mod time_shares;

use std::collections::{BTreeMap, BTreeSet};

use partita_check::Phase;
use partita_fault::FaultReport;
use partita_host::SpanKind;
use partita_kernel::{Gather, Span, Time};
use partita_load::Operation;

use crate::explain::words::sentences::{self, Account, FailureSubject};
use crate::observe::load::LoadWindow;
use critical_path::TimeUse;
pub(crate) use explainer::Explainer;
use faults::{Whereabouts, active_at, named, prolongs};

/// The share of the answered requests that the note on the slowest ones is about: one in this many.
const SLOWEST: usize = 100;

/// What went wrong with the requests that are explained.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Symptom {
    Unanswered,
    /// Unanswered, or answered after more than this time.
    Late(Span),
    Degraded,
}

impl<'a> Explainer<'a> {
    /// The account for the check with this name: why some of the operations that it is about have a symptom.
    pub(crate) fn explain(
        &self,
        (check, phase): (String, Phase),
        symptom: Symptom,
        load: LoadWindow<'a>,
        is_meant: impl Fn(&Operation) -> bool,
    ) -> Option<String> {
        let all = self.operations(|operation| is_meant(operation) && load.counts(operation.intended));
        let with =
            |has: &dyn Fn(&Operation) -> bool| all.iter().copied().filter(|(it, _)| has(it)).collect::<Vec<_>>();
        let (failed, adjective) = match symptom {
            Symptom::Degraded => (with(&Operation::is_degraded), "degraded"),
            _ => (with(&|operation| !operation.outcome.is_answered()), "unanswered"),
        };
        let late = match symptom {
            Symptom::Late(limit) => with(&|it| it.outcome.is_answered() && it.completed.since(it.intended) > limit),
            _ => Vec::new(),
        };
        let account = Account { explainer: self, load, phase };
        let causes = failed.iter().map(|&(operation, root)| self.cause_of(root, &operation.request)).collect();
        let mut parts =
            [account.of_failures(causes, FailureSubject::Requests(adjective)), account.of_late_answers(&late)];
        if late.len() > failed.len() {
            parts.reverse();
        }
        let (largest, _) = parts.iter().flatten().next()?;
        self.note_cause(check, largest.clone());
        let sentences = parts.into_iter().flatten().map(|(_, sentences)| sentences);
        let wrong: Vec<_> = failed.iter().chain(&late).map(|&(operation, _)| operation).collect();
        let all = all.iter().map(|&(operation, _)| operation);
        Some(sentences.chain(sentences::one_kind(&wrong, all)).collect::<Vec<_>>().join(" "))
    }

    /// The account of a batch job for the check with this name: why its items failed, or else where they spent their time.
    pub(crate) fn explain_batch(&self, check: String, client: &str, load: LoadWindow<'a>) -> Option<String> {
        let items = self.operations(|operation| self.run.history().clients[operation.client as usize] == client);
        let failed = items.iter().filter(|(operation, _)| !operation.outcome.is_answered());
        let causes = failed.map(|&(operation, root)| self.cause_of(root, &operation.request)).collect();
        let account = Account { explainer: self, load, phase: Phase::Always };
        if let Some((largest, sentences)) = account.of_failures(causes, FailureSubject::Requests("unanswered")) {
            self.note_cause(check, largest);
            return Some(sentences);
        }
        let shares = self.time_shares(items.iter().map(|&(_, root)| root), |_| true).in_words(self)?;
        Some(format!("The time of its items was spent {shares}."))
    }

    /// The account for the check with this name of a wait or a line at a node: the faults that halted or slowed the node meanwhile.
    pub(crate) fn explain_wait(&self, check: String, place: Whereabouts) -> Option<String> {
        let delays = |fault: &FaultReport, harm| prolongs(TimeUse::Within(SpanKind::HostWait), fault, harm);
        let active = active_at(&self.run.faults, &[place], delays);
        let families: BTreeSet<_> = active.iter().map(|fault| fault.kind).gather();
        let service = self.service(place.0).map(|service| &self.run.scenario.services[service].name);
        self.note_cause(check, format!("{service:?} {families:?}"));
        let was = if active.len() == 1 { "was" } else { "were" };
        named(&active).map(|fault| format!("Meanwhile {fault} {was} active there."))
    }

    /// Notes what a shrunk scenario must have in common with this one, for the check with this name.
    pub(crate) fn note_cause(&self, check: String, kind: String) {
        self.largest.borrow_mut().entry(check).or_insert(kind);
    }

    /// The note on where the slowest answered requests spent their time; nothing if no service calls another.
    pub(crate) fn slowest(&self) -> Option<String> {
        let load = Time::ZERO + self.run.scenario.warm_up..Time::ZERO + self.run.scenario.duration;
        let counts = |it: &Operation| it.outcome.is_answered() && load.contains(&it.intended);
        let latency = |operation: &Operation| operation.completed.since(operation.intended);
        let all = self.run.scenario.has_calls_between_services().then_some(&self.run.history().operations)?;
        let mut latencies: Vec<_> = all.iter().filter(|it| counts(it)).map(latency).collect();
        let count = latencies.len().div_ceil(SLOWEST);
        let least = *latencies.select_nth_unstable_by_key(count.checked_sub(1)?, |&it| std::cmp::Reverse(it)).1;
        let mut answered = self.operations(|it| counts(it) && latency(it) >= least);
        answered.sort_unstable_by_key(|&(operation, root)| (std::cmp::Reverse(latency(operation)), root));
        answered.truncate(count);
        let shares = self.time_shares(answered.iter().map(|&(_, root)| root), |_| true).in_words(self)?;
        Some(format!("The slowest 1% of the answered requests took {least} or more: {shares}."))
    }

    /// The kind of the largest cause of each check that was explained.
    pub(crate) fn into_largest_causes(self) -> BTreeMap<String, String> {
        self.largest.into_inner()
    }
}
