//! Checks of the history and the replicas of one service. Each group of endpoints, each store and each shard is a part of the check.

use std::collections::BTreeSet;

use partita_check::finding::{Finding, FindingSubject, Text, text};
use partita_check::{Evidence, Expectation, Linearizability, Phase, Verdict, linearizable_as_asked};
use partita_host::Key;
use partita_kernel::Time;

use crate::judge::final_state::{StateCheck, omit_pending_redeliveries};
use crate::judge::is_judged_in;
use crate::judge::lead::{ServiceFinding, ServiceTrail};
use crate::judge::lost_writes::judge_lost_writes;
use crate::judge::tally::{Part, Tally, Weight, measured_count, merge, with_remaining_limit};
use crate::model::descriptor::is_of_final_state;
use crate::model::indices::StoreIndex;
use crate::observe::evidence::repeats::RemovedRepeats;
use crate::observe::evidence::{ServiceEvidence, roles};
use crate::run::replicas::live_entries;

impl ServiceEvidence<'_> {
    /// Whether the service exposes the state that an expectation about replicas needs: invariants, objects or roles.
    pub(crate) fn shows(&self, expectation: &Expectation) -> bool {
        match expectation {
            Expectation::Invariants => self.violations.is_some(),
            Expectation::Convergence if self.is_called => self.replicas().is_some(),
            Expectation::Convergence => live_entries(self.scenario, self.scope.holder, self.run.latest_simulation())
                .is_some_and(|it| !it.is_empty()),
            _ => expectation.role().is_some_and(|role| {
                self.declares.contains(&role) || self.roles.iter().any(|declared| declared.role == role)
            }),
        }
    }

    /// Judges an expectation for this service alone. If clients also call other services, the finding names this service. It
    /// mentions the violations in those of the `other` services that this one reaches only by side calls.
    pub(crate) fn judge(&self, phase: Phase, expectation: &Expectation, others: &[Self]) -> ServiceFinding {
        let evidence = self.for_expectation(expectation);

        let mut tally = Tally::default();
        evidence.omit_side_stores(phase, expectation, others, &mut tally);
        if let Expectation::Doubled { .. } = expectation {
            evidence.omit_repeats(phase, &mut tally);
            omit_pending_redeliveries(evidence, &mut tally);
        }

        let ServiceFinding { finding, trail } = if let Expectation::LostWrites { at_most } = *expectation {
            judge_lost_writes(evidence, phase, at_most, tally)
        } else {
            let (finding, trail) = merge(expectation, phase, evidence.all_parts(phase, expectation), tally);
            ServiceFinding { finding, trail }
        };

        let service = self.name.to_owned();
        let subject = FindingSubject { name: self.is_named.then(|| service.clone()), service: Some(service) };
        ServiceFinding { finding: finding.about(subject), trail }
    }

    fn all_parts(&self, phase: Phase, expectation: &Expectation) -> Vec<Part<ServiceTrail>> {
        if self.parts.is_empty() || expectation.is_of_replicas() && *expectation != Expectation::Convergence {
            return self.parts_of_scope(phase, expectation, &mut BTreeSet::new());
        }

        let mut compared = BTreeSet::new();
        let groups: Vec<_> =
            self.parts.iter().map(|scope| scope.parts_of_scope(phase, expectation, &mut compared)).collect();
        let total: u64 = groups.iter().flatten().map(|part| measured_count(&part.finding)).sum();

        let mut all = Vec::new();
        for (place, (scope, mut parts)) in self.parts.iter().zip(groups).enumerate() {
            // With 6 stale reads elsewhere and a limit of 10, the checker has to explain why 7 are too many.
            let own: u64 = parts.iter().map(|part| measured_count(&part.finding)).sum();
            if let Some(remaining) = with_remaining_limit(expectation, total - own) {
                parts = scope.parts_of_scope(phase, &remaining, &mut compared);
            }

            let reads = scope.history().operations.iter().filter(|operation| operation.request.is_read()).count();
            all.extend(parts.into_iter().map(|part| Part {
                label: text!("{}{}", self.label_of_part(scope), part.label),
                may_be_untested: reads == 0 || reads == scope.operations(),
                lead: ServiceTrail { part: place, ..part.lead },
                finding: part.finding,
            }));
        }
        all
    }

    /// Judges the requests in the scope of this evidence. `compared` has the stores whose replicas another scope has compared.
    fn parts_of_scope(
        &self,
        phase: Phase,
        expectation: &Expectation,
        compared: &mut BTreeSet<Option<StoreIndex>>,
    ) -> Vec<Part<ServiceTrail>> {
        if expectation.role().is_some() && self.scenario.services[self.service].what.shards().is_some() {
            return self.parts_of_shards(phase, expectation);
        }
        if let Some(explanation) = self.nothing_to_judge(expectation) {
            return vec![self.part(Text::default(), Finding::inconclusive("nothing", explanation))];
        }
        if let Expectation::Queue(_) = expectation {
            let finding = StateCheck { service: self, store: &self.holder(), expectation, phase }.judge();
            return vec![self.part(Text::default(), finding)];
        }

        if is_of_final_state(expectation) {
            let stores = self.stores().iter().filter(|store| store.store.is_some() || self.stores().len() == 1);
            let stores =
                stores.filter(|store| *expectation != Expectation::Convergence || compared.insert(store.store));
            let checks = stores.map(|store| StateCheck { service: self, store, expectation, phase });
            return checks.map(|check| self.part(self.label_of_store(check.store.store), check.judge())).collect();
        }

        let of_history = Finding::of(expectation, phase, &self.for_checkers());
        let may_hide_reads = *expectation == Expectation::Linearizable && !of_history.is_refuted();
        let compensated = may_hide_reads.then(|| self.compensated_read()).flatten();

        let mut parts = vec![self.part(Text::default(), of_history)];
        parts.extend(compensated.map(|finding| Part {
            label: Text::default(),
            finding,
            may_be_untested: false,
            lead: ServiceTrail::default(),
        }));
        parts
    }

    /// Each shard has its own leader and its own epochs. In a phase, most shards may have had no change of roles.
    fn parts_of_shards(&self, phase: Phase, expectation: &Expectation) -> Vec<Part<ServiceTrail>> {
        let mut parts = Vec::new();
        for (number, shard) in self.simulation.groups_of(self.name).iter().enumerate() {
            let finding = Finding::of(
                expectation,
                phase,
                &Evidence { roles: &roles(self.simulation, shard), ..self.for_checkers() },
            );
            let label = (finding.verdict != Verdict::Inconclusive).then(|| text!("Shard {}: ", number));
            parts.push(Part { may_be_untested: true, ..self.part(label.into(), finding) });
        }
        parts
    }

    /// Makes a part of a checker's result on this service's history.
    fn part(&self, label: Text, finding: Finding) -> Part<ServiceTrail> {
        let lead = ServiceTrail { operations: finding.witness.operations.clone(), ..ServiceTrail::default() };
        let finding = match &self.own().places {
            Some(places) => finding.renumbered(places),
            None => finding,
        };
        Part { label, finding, may_be_untested: false, lead }
    }

    /// Returns the reason why no checker can test an expectation for this service, if there is one.
    fn nothing_to_judge(&self, expectation: &Expectation) -> Option<Text> {
        if *expectation == Expectation::Invariants
            && self.violations.as_ref().is_some_and(Vec::is_empty)
            && !self.has_run()
        {
            return Some(text!("No replica of the service ever ran."));
        }
        let lacks_operations = !expectation.is_of_replicas() && self.history().operations.is_empty();
        lacks_operations.then(|| self.scenario.without_store(self.service)).flatten()
    }

    fn has_run(&self) -> bool {
        let simulation = &self.run.simulation;
        simulation
            .replicas(self.name)
            .any(|node| !simulation.time_responsive(node, Time::ZERO, simulation.now()).is_zero())
    }

    /// Lists the writes that were lost or doubled in the stores that get only side calls, which make requests of their own.
    fn omit_side_stores(&self, phase: Phase, expectation: &Expectation, others: &[Self], tally: &mut Tally) {
        let noun = match expectation {
            Expectation::LostWrites { .. } => "lost write",
            Expectation::Doubled { .. } => "doubled element",
            _ => return,
        };

        let side_stores = self.side_stores();
        for store in others.iter().filter(|other| side_stores.contains(&StoreIndex(other.place()))) {
            let finding = store.judge(phase, expectation, &[]).finding;
            let count = if finding.is_refuted() { measured_count(&finding) } else { 0 };
            let name = Text::service(store.name());
            let words = text!(
                "{} of side calls to {} (`\"of\": {}` judges that store)",
                Text::count(count, noun),
                name,
                name
            );
            tally.omit("side_store", count, words, Weight::Decisive);
        }
    }

    /// Lists the repeats that `doubled` does not count: those that a topic removed, and those of additions.
    fn omit_repeats(&self, phase: Phase, tally: &mut Tally) {
        for RemovedRepeats { topic, appends, would_double } in
            self.parts_or_whole().iter().flat_map(Self::removed_repeats)
        {
            let words = text!(
                "{} that {} got more than once, and whose repeats its `deduplicate_for` removed",
                Text::count(appends, "append"),
                self.quoted(topic)
            );
            tally.omit(
                "deduplicated",
                appends as u64,
                words,
                if would_double { Weight::Doubt } else { Weight::Harmless },
            );
        }

        for store in self.behind().into_iter().filter(|&service| self.scenario.routes.is_store(service)) {
            let repeats = self.repeated_additions(StoreIndex(store));
            let count = repeats.filter(|&at| is_judged_in(phase, &self.run.windows, at)).count() as u64;
            let words =
                text!("{} to a counter that {} applied again", Text::count(count, "addition"), self.quoted(store));
            tally.omit("repeated_addition", count, words, Weight::Doubt);
        }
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
}
