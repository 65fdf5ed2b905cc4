//! Checks of the history and the replicas of one service.

use crate::explain::clock_order;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::hops;
use partita_check::{
    Budget, Check, Evidence, Expectation, Linearizability, Phase, Verdict, Windows, linearizable_as_asked,
};
use partita_host::Key;
use partita_kernel::Span;
use std::collections::BTreeSet;

impl ServiceEvidence<'_> {
    /// Whether it shows what an expectation speaks of that is about replicas.
    pub(crate) fn shows(&self, expectation: &Expectation) -> bool {
        match expectation {
            Expectation::Invariants => self.violations.is_some(),
            Expectation::Convergence if self.is_called => !self.hides_objects,
            Expectation::Convergence => self.replicas.iter().any(|replica| !replica.entries.is_empty()),
            _ => expectation.role().is_some_and(|role| {
                self.declares.contains(&role) || self.roles.iter().any(|declared| declared.role == role)
            }),
        }
    }

    /// Judges an expectation of this service alone. Where others are called too, the check names the service.
    pub(crate) fn judge(&self, phase: Phase, expectation: &Expectation, windows: &Windows, budget: Budget) -> Check {
        if !self.parts.is_empty() && (!expectation.is_of_replicas() || *expectation == Expectation::Convergence) {
            return self.judge_parts(phase, expectation, windows, budget);
        }
        let violations = self.violations.as_deref();
        let evidence = Evidence {
            history: self.history(),
            windows,
            replicas: &self.replicas,
            violations,
            roles: &self.roles,
            applied: &self.applied,
            model: self.model,
            recovery: None,
            isolation: Some(&self.isolation),
            budget,
        };
        let mut check = match expectation {
            Expectation::LostWrites { .. }
            | Expectation::Doubled { .. }
            | Expectation::Resurrected { .. }
            | Expectation::Convergence => self.judge_state(phase, expectation, &evidence),
            _ => self
                .judge_shards(phase, expectation, &evidence)
                .unwrap_or_else(|| expectation.judge(phase, &evidence)),
        };
        if check.verdict == Verdict::Inconclusive
            && !expectation.is_of_replicas()
            && self.history().operations.is_empty()
            && let Some(advice) = self.scenario.without_store(self.service)
        {
            check.explanation = advice;
        }
        clock_order::explain(&mut check, self.history(), self.simulation);
        check.service = Some(self.name.to_owned());
        if self.is_named {
            check.name = format!("{}:{}", check.name, self.name);
        }
        if let Some(places) = &self.own().places {
            check.moved_to(places);
        }
        if *expectation == Expectation::Linearizable {
            self.find_compensated_read(&mut check);
        }
        check
    }

    /// Whether its history is not linearizable on one of these objects.
    pub(crate) fn is_refuted_on(&self, keys: &BTreeSet<Key>) -> bool {
        let (mut history, budget) = (self.history().clone(), self.scenario.budget());
        history.operations.retain(|operation| operation.request.key().is_none_or(|key| keys.contains(&key)));
        let answer = match self.model {
            Some(model) => model.linearizable(&history, budget),
            None => linearizable_as_asked(&history, budget),
        };
        matches!(answer, Linearizability::Refuted { .. })
    }

    /// The time from the last write that another service sent to a store to the end of the run, if that is less than half of `settle`.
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
