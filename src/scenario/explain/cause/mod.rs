//! The causes of unanswered, late and degraded requests, derived from their span trees.
//!
//! The numbers in an account add up: each request has exactly one cause, and the parts of a critical path sum to the latency. A
//! run that kept no record of its requests has no account.

pub(crate) mod backlog;
pub(crate) mod critical_path;
pub(crate) mod demand;
pub(crate) mod explainer;
pub(crate) mod failure;
pub(crate) mod faults;
pub(crate) mod finding;
mod guards;
mod health;
pub(crate) mod hindrance;
pub(crate) mod misses;
pub(crate) mod old_answers;
pub(crate) mod overload;
pub(crate) mod repetitions;
pub(crate) mod replicas;
mod signature;
pub(crate) mod time_shares;
pub(crate) mod unapplied;
pub(crate) mod write_route;

use partita_check::Phase;
use partita_check::finding::{Text, text};
use partita_fault::FaultReport;
use partita_host::SpanKind;
use partita_kernel::{Gather, Time};
use partita_load::Operation;

use crate::explain::words::sentences::{self, Account, FailureSubject};
use crate::judge::lead::Symptom;
use crate::observe::endpoints::CallerFilter;
use crate::observe::load::Named;
use critical_path::TimeUse;
pub(crate) use explainer::Explainer;
use faults::{Whereabouts, active_at, prolongs};
use finding::{Cause, CauseSignature, RequestAccount};

/// The note on the slowest requests covers one in this many answered requests.
const SLOWEST: usize = 100;

impl Explainer<'_> {
    /// Explains why some operations of these callers have a symptom.
    pub(crate) fn explain_requests(
        &self,
        callers: CallerFilter,
        phase: Phase,
        symptom: Symptom,
    ) -> Option<RequestAccount> {
        let (scenario, load) = (self.run.scenario, self.run.load_in(phase));
        if let Some(Named::Service(service)) = callers.named {
            let name = &scenario.services[service].name;
            // The account covers only the clients' operations, so its totals would not match a check that also counts other
            // calls.
            if scenario.services().any(|(_, caller)| caller.calls().iter().any(|call| call.service == *name)) {
                return None;
            }
        }
        let all =
            self.operations(|it| callers.contains(scenario, &self.run.recording, it) && load.counts(it.intended));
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
        let account = Account::new(self, phase);
        let causes = failed.iter().map(|&(operation, root)| self.cause_of(root, &operation.request)).collect();
        let of_failures = || account.of_failures(causes, FailureSubject::Requests(adjective));
        let parts = match late.len() > failed.len() {
            true => [account.of_late_answers(&late), of_failures()],
            false => [of_failures(), account.of_late_answers(&late)],
        };
        let signature = parts.iter().flatten().next()?.signature.clone();
        let wrong: Vec<_> = failed.iter().chain(&late).map(|&(operation, _)| operation).collect();
        let one_kind = sentences::one_kind(&wrong, all.iter().map(|&(operation, _)| operation));
        let sentences = Text::paragraph(parts.into_iter().flatten().map(|part| part.sentences)).then(one_kind);
        Some(RequestAccount { signature, sentences })
    }

    /// Explains why the items of a batch job failed, or else where they spent their time.
    pub(crate) fn explain_batch(&self, client: &str) -> Option<RequestAccount> {
        let items = self.operations(|operation| self.run.history().clients[operation.client as usize] == client);
        let failed = items.iter().filter(|(operation, _)| !operation.outcome.is_answered());
        let causes = failed.map(|&(operation, root)| self.cause_of(root, &operation.request)).collect();
        let account = Account::new(self, Phase::Always);
        account.of_failures(causes, FailureSubject::Requests("unanswered")).or_else(|| {
            let shares = self.time_shares(items.iter().map(|&(_, root)| root), |_| true);
            let sentences = text!("The time of its items was spent {}.", shares.in_words(self)?)
                .then(account.condition_of_largest(&shares));
            Some(RequestAccount { signature: CauseSignature::default(), sentences })
        })
    }

    /// Explains why requests or messages waited at a node.
    pub(crate) fn explain_wait(&self, phase: Phase, place: Whereabouts) -> Cause {
        let delays = |fault: &FaultReport, harm| prolongs(TimeUse::Within(SpanKind::HostWait), fault, harm);
        let families = active_at(&self.suspects, &[place], delays).into_iter().map(|fault| fault.kind).gather();
        let sentences = Account::new(self, phase).of_wait(place).unwrap_or_default();
        Cause::Wait { service: self.service_name(place.0), families, sentences }
    }

    /// Returns the note on where the slowest answered requests spent their time; `None` if no service calls another.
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
}
