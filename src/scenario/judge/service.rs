//! Checks of the history and the replicas of one service.

use std::collections::BTreeSet;

use partita_check::finding::{Finding, FindingSubject, Text};
use partita_check::{
    Evidence, Expectation, Linearizability, LiveReplicas, Phase, Verdict, Windows, linearizable_as_asked,
};
use partita_host::Key;
use partita_kernel::{Span, Time};

use crate::judge::is_judged_in;
use crate::judge::lead::{ServiceFinding, ServiceTrail};
use crate::observe::evidence::ServiceEvidence;
use crate::observe::hops;
use crate::run::replicas::live_entries;

impl ServiceEvidence<'_> {
    /// Whether the service exposes the state that an expectation about replicas needs: invariants, objects or roles.
    pub(crate) fn shows(&self, expectation: &Expectation) -> bool {
        match expectation {
            Expectation::Invariants => self.violations.is_some(),
            Expectation::Convergence if self.is_called => self.replicas().is_some(),
            Expectation::Convergence => {
                live_entries(self.scenario, self.scope.holder, self.simulation).is_some_and(|it| !it.is_empty())
            }
            _ => expectation.role().is_some_and(|role| {
                self.declares.contains(&role) || self.roles.iter().any(|declared| declared.role == role)
            }),
        }
    }

    /// Judges an expectation for this service alone. If clients also call other services, the finding names this service.
    pub(crate) fn judge(&self, phase: Phase, expectation: &Expectation, windows: &Windows) -> ServiceFinding {
        let evidence = self.for_expectation(expectation);
        let ServiceFinding { finding, trail } = evidence.judge_scope(phase, expectation, windows);
        let counts = |time| is_judged_in(phase, windows, time);
        let left_out =
            matches!(expectation, Expectation::LostWrites { .. }).then(|| evidence.writes_without_store(counts));
        ServiceFinding { finding: finding.omitting(left_out), trail }
    }

    /// Judges an expectation for the requests in the scope of this evidence.
    pub(super) fn judge_scope(&self, phase: Phase, expectation: &Expectation, windows: &Windows) -> ServiceFinding {
        if !self.parts.is_empty() && (!expectation.is_of_replicas() || *expectation == Expectation::Convergence) {
            return self.judge_parts(phase, expectation, windows);
        }
        let violations = self.violations.as_deref();
        let evidence = Evidence {
            history: self.history(),
            windows,
            replicas: &[],
            violations,
            roles: &self.roles,
            applied: &self.applied,
            model: self.model,
            recovery: None,
            isolation: Some(&self.isolation),
            budget: self.scenario.budget(),
        };
        let ServiceFinding { finding, trail } = match expectation {
            Expectation::LostWrites { .. }
            | Expectation::Doubled { .. }
            | Expectation::Resurrected { .. }
            | Expectation::Convergence => self.judge_state(phase, expectation, &evidence),
            Expectation::Queue(_) => {
                let none = LiveReplicas::default();
                Finding::of_final_state(expectation, phase, &evidence, self.replicas().unwrap_or(&none)).into()
            }
            _ => self
                .judge_shards(phase, expectation, &evidence)
                .unwrap_or_else(|| Finding::of(expectation, phase, &evidence))
                .into(),
        };
        let lacks_operations = finding.verdict == Verdict::Inconclusive
            && !expectation.is_of_replicas()
            && self.history().operations.is_empty();
        let finding = match lacks_operations.then(|| self.scenario.without_store(self.service)).flatten() {
            Some(advice) => Finding { explanation: advice, ..finding },
            None => finding,
        };
        let finding =
            match *expectation == Expectation::Invariants && finding.verdict == Verdict::Holds && !self.has_run() {
                true => Finding::inconclusive("nothing", "No replica of the service ever ran.").of_check(
                    &finding.check,
                    phase,
                    finding.expected,
                ),
                false => finding,
            };
        let trail = ServiceTrail { operations: finding.witness.operations.clone(), ..trail };
        let finding = match &self.own().places {
            Some(places) => finding.renumbered(places),
            None => finding,
        };
        let may_hide_reads = *expectation == Expectation::Linearizable && !finding.is_refuted();
        let finding = match may_hide_reads.then(|| self.compensated_read()).flatten() {
            Some(refutation) => {
                refutation.with_accounts_of([&finding]).of_check(&finding.check, phase, finding.expected)
            }
            None => finding,
        };
        let service = self.name.to_owned();
        let subject = FindingSubject { name: self.is_named.then(|| service.clone()), service: Some(service) };
        ServiceFinding { finding: finding.about(subject), trail }
    }

    fn has_run(&self) -> bool {
        let simulation = self.simulation;
        simulation
            .replicas(self.name)
            .any(|node| !simulation.time_responsive(node, Time::ZERO, simulation.now()).is_zero())
    }

    /// Returns the name of any service of the scenario.
    pub(crate) fn name_of(&self, service: usize) -> String {
        self.scenario.services[service].name.clone()
    }

    pub(crate) fn quoted(&self, service: usize) -> Text {
        Text::service(self.name_of(service))
    }

    /// Whether the service's history is not linearizable on one of these objects.
    pub(crate) fn is_refuted_on(&self, keys: &BTreeSet<Key>) -> bool {
        let (mut history, budget) = (self.history().clone(), self.scenario.budget());
        history.operations.retain(|operation| operation.request.key().is_none_or(|key| keys.contains(&key)));
        let answer = match self.model {
            Some(model) => model.linearizable(&history, budget),
            None => linearizable_as_asked(&history, budget),
        };
        matches!(answer, Linearizability::Refuted { .. })
    }

    /// Returns the time from the last write that another service sent to a store to the end of the run, if that time is less
    /// than half of `settle`.
    pub(crate) fn late_write(&self, store: usize) -> Option<Span> {
        let Self { scenario, simulation, .. } = *self;
        let calls = hops::received(simulation, &scenario.services[store].name);
        let is_of_client = |node| scenario.clients.iter().any(|client| client.node == node);
        let last = calls
            .filter(|call| !call.asked.0.is_read() && !call.asked.0.is_of_worker() && !is_of_client(call.caller))
            .last()?;
        Some(simulation.now().since(last.made)).filter(|quiet| quiet.times(2) < scenario.settle)
    }
}
