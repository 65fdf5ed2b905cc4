//! Checks of the final state of the stores behind a service. An object is a store and a key, so each store is judged alone, by the
//! writes that had to reach it.

use std::borrow::Cow;

use partita_check::{Check, Class, Evidence, Expectation, Phase, Verdict, counted};

use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::stores::{MissingWrites, StoreEvidence};

impl ServiceEvidence<'_> {
    /// Judges an expectation of the final state. The check is that of the store with the gravest verdict.
    pub(crate) fn judge_state(&self, phase: Phase, expectation: &Expectation, evidence: &Evidence<'_>) -> Check {
        let stores = self.stores();
        if let Expectation::LostWrites { at_most } = *expectation {
            return self.judge_lost_writes(phase, at_most, &stores, evidence);
        }
        let is_judged = |it: &&StoreEvidence<'_>| it.store.is_some() || stores.len() == 1;
        let judge = |store| self.judge_store(phase, expectation, store, evidence);
        self.gravest(stores.iter().filter(is_judged).map(|store| (store.store, judge(store))).collect())
    }

    fn judge_store(
        &self,
        phase: Phase,
        expectation: &Expectation,
        store: &StoreEvidence<'_>,
        evidence: &Evidence<'_>,
    ) -> Check {
        let replicas = store.replicas.as_deref();
        let evidence = Evidence { history: &store.history, replicas: replicas.unwrap_or_default(), ..*evidence };
        let advice = || self.scenario.without_store(self.service);
        let mut check = match replicas {
            None => expectation.judge_unseen(phase, &evidence, &advice),
            Some(_) => expectation.judge(phase, &evidence),
        };
        let is_of_writes = matches!(expectation, Expectation::LostWrites { .. } | Expectation::Doubled { .. });
        if check.verdict == Verdict::Inconclusive {
            if let Some(advice) = advice().filter(|_| is_of_writes) {
                check.explanation = advice;
            } else if evidence.replicas.is_empty() && store.store != Some(self.scope.holder) {
                check.explanation = format!(
                    "No live replica shows its objects, and the reads of \"{}\" may come from another store.",
                    self.name
                );
            }
        }
        if *expectation == Expectation::Convergence
            && check.verdict == Verdict::Refuted(Class::Safety)
            && let Some(before_end) = store.store.and_then(|store| self.late_write(store))
        {
            check.verdict = Verdict::Inconclusive;
            check.explanation = format!(
                "Another service still sent a write {before_end} before the end, so the replicas had little time to agree. A longer \
                 `settle` allows more time. {}",
                check.explanation
            );
        }
        check
    }

    /// A write counts once, however many stores lack it.
    fn judge_lost_writes(
        &self,
        phase: Phase,
        at_most: u64,
        stores: &[StoreEvidence<'_>],
        evidence: &Evidence<'_>,
    ) -> Check {
        let operations = &self.history().operations;
        let counts =
            |write: usize| phase == Phase::Always || evidence.windows.contains(phase, operations[write].intended);
        let MissingWrites { mut lost, mut late } = self.missing_writes(stores);
        lost.retain(|&write| counts(write));
        late.retain(|write, _| counts(*write) && !lost.contains(write));
        let (is_lost, is_missing) = (lost.len() as u64 > at_most, (lost.len() + late.len()) as u64 > at_most);
        let expectation = Expectation::LostWrites { at_most };
        let judge = |store: &StoreEvidence<'_>| {
            let settled = if is_lost { self.without_captured(store) } else { None };
            let history = settled.map_or(Cow::Borrowed(&*store.history), Cow::Owned);
            let store = StoreEvidence { history, replicas: store.replicas.as_deref().map(Cow::Borrowed), ..*store };
            // The limit is for all stores together.
            let limit = Expectation::LostWrites { at_most: if is_missing { 0 } else { at_most } };
            let mut check = self.judge_store(phase, &limit, &store, evidence);
            if is_lost {
                let discarded = &self.discarded_writes(&store.history, store.store) & &lost;
                Self::refute_by_discarded(&mut check, &store.history, &discarded);
            }
            if store.is_ambiguous && (check.verdict != Verdict::Holds || store.store.is_none()) {
                (check.verdict, check.observed) = (Verdict::Inconclusive, "unknown".to_owned());
                (check.operations, check.edges) = Default::default();
                check.explanation =
                    "Equal requests went different ways, so it is unknown which of them had to reach which store."
                        .into();
            } else if is_lost && check.verdict == Verdict::Refuted(Class::Safety) {
                let first = check.operations.first().map(|&write| &operations[write]);
                let reason = first.and_then(|write| self.why_lost(write, store.store, store.replicas.as_deref()));
                check.explanation.extend(reason.map(|reason| format!(" {reason}")));
            }
            (store.store, check)
        };
        let mut check = self.gravest(stores.iter().map(judge).collect());
        check.expected = expectation.expected();
        if is_missing && !is_lost {
            let writes = counted(late.len(), "acknowledged write");
            let store = late.values().next().copied().flatten();
            let there = store.filter(|_| stores.len() > 1).map_or("the store".to_owned(), |it| self.quoted(it));
            let waiting = late.iter().filter(|(_, to)| **to == store).map(|(&write, _)| &operations[write]);
            let there = if late.values().all(|to| *to == store) { there } else { "their stores".to_owned() };
            let reason = self.why_late(&waiting.collect::<Vec<_>>(), store);
            let lost = if lost.is_empty() { "no lost write".to_owned() } else { counted(lost.len(), "lost write") };
            check.verdict = Verdict::Refuted(Class::Liveness);
            check.explanation = format!("At the end, {writes} had not reached {there} yet.{reason}");
            check.observed = format!("{lost}, but {writes} late");
        } else if check.verdict != Verdict::Inconclusive {
            check.observed = counted(lost.len() + if is_lost { 0 } else { late.len() }, "lost write");
        }
        check
    }

    /// The first of the gravest checks of stores, with the explanations of the others that hold or are refuted like it. It names each store that is not the only one.
    fn gravest(&self, mut checks: Vec<(Option<usize>, Check)>) -> Check {
        if self.scope.stores.len() > 1 {
            for (store, check) in &mut checks {
                let place = store
                    .map_or("Writes that reached no store".to_owned(), |it| format!("Store {}", self.quoted(it)));
                check.explanation = format!("{place}: {}", check.explanation);
            }
        }
        let mut checks: Vec<Check> = checks.into_iter().map(|(_, check)| check).collect();
        let verdict = Check::verdict_of(&checks);
        let is_refuted = |it: Verdict| matches!(it, Verdict::Refuted(_));
        let is_told = |it: &&Check| it.verdict == verdict || is_refuted(it.verdict) && is_refuted(verdict);
        let told: Vec<_> = checks.iter().filter(is_told).map(|check| check.explanation.clone()).collect();
        let mut check =
            checks.swap_remove(checks.iter().position(|check| check.verdict == verdict).unwrap_or_default());
        if verdict != Verdict::Inconclusive {
            let others = told.into_iter().filter(|told| *told != check.explanation);
            check.explanation =
                std::iter::once(check.explanation.clone()).chain(others).collect::<Vec<_>>().join(" ");
        }
        check
    }
}
