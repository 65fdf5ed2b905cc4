//! Checks of the final state of the stores behind a service. An object is identified by a store and a key, so each store is
//! judged separately against the writes that had to reach it.

use std::borrow::Cow;
use std::collections::BTreeMap;

use partita_check::finding::{Finding, Measure, Text, Witness, text};
use partita_check::{Class, Evidence, Expectation, LiveReplicas, Phase, Verdict};
use partita_kernel::Time;

use crate::judge::discarded::{naming, with_discarded};
use crate::judge::is_judged_in;
use crate::judge::lead::{LateWrites, LostWrite, ServiceFinding, ServiceTrail};
use crate::judge::omissions::{measured_count, with_earlier_losses};
use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::missing::MissingWrites;
use crate::observe::evidence::stores::StoreEvidence;

/// The finding on one of the stores of a service.
struct StoreFinding {
    store: Option<usize>,
    finding: Finding,
    lost: Option<LostWrite>,
}

impl ServiceEvidence<'_> {
    /// Judges an expectation about the final state, and returns the finding of the store with the most severe verdict.
    pub(crate) fn judge_state(
        &self,
        phase: Phase,
        expectation: &Expectation,
        evidence: &Evidence<'_>,
    ) -> ServiceFinding {
        if let Expectation::LostWrites { at_most } = *expectation {
            return self.judge_lost_writes(phase, at_most, &self.stores_for_losses(), evidence);
        }
        let stores = self.stores();
        let is_judged = |it: &&StoreEvidence<'_>| it.store.is_some() || stores.len() == 1;
        let judge = |it: &StoreEvidence<'_>| StoreFinding {
            store: it.store,
            finding: self.judge_store(phase, expectation, it, evidence),
            lost: None,
        };
        let ServiceFinding { mut finding, trail } =
            self.gravest(stores.iter().filter(is_judged).map(judge).collect());
        if let Expectation::Doubled { at_most } = *expectation {
            let slack = at_most.saturating_sub(measured_count(&finding));
            finding = self.account_for_repeats(finding, slack);
        }
        ServiceFinding { finding, trail }
    }

    fn judge_store(
        &self,
        phase: Phase,
        expectation: &Expectation,
        store: &StoreEvidence<'_>,
        evidence: &Evidence<'_>,
    ) -> Finding {
        let replicas = store.replicas.as_deref();
        let evidence = Evidence { history: &store.history, ..*evidence };
        let advice = || self.scenario.without_store(self.service);
        let finding = match replicas {
            None => Finding::of_hidden_objects(expectation, phase, &evidence, advice()),
            Some(end) => Finding::of_final_state(expectation, phase, &evidence, end),
        };
        match (finding.verdict, expectation) {
            (Verdict::Inconclusive, _) => {
                let is_of_writes =
                    matches!(expectation, Expectation::LostWrites { .. } | Expectation::Doubled { .. });
                let has_no_evidence =
                    replicas.is_none_or(LiveReplicas::is_empty) && store.store != Some(self.scope.holder);
                let no_evidence = || {
                    let name = self.quoted(self.service);
                    text!("No live replica shows its objects, and the reads of {} may come from another store.", name)
                };
                match advice().filter(|_| is_of_writes).or_else(|| has_no_evidence.then(no_evidence)) {
                    Some(explanation) => Finding { explanation, ..finding },
                    None => finding,
                }
            }
            (Verdict::Refuted(_), Expectation::Convergence) => {
                let Some(before_end) = store.store.and_then(|store| self.late_write(store)) else { return finding };
                let explanation = text!(
                    "Another service still sent a write {} before the end, so the replicas had little time to agree.",
                    before_end
                );
                let advice = text!("A longer `settle` allows more time.").aside();
                let explanation = explanation.then(advice).then(&finding.explanation);
                finding.untested(explanation)
            }
            _ => finding,
        }
    }

    /// Judges the lost writes of all stores together. A write counts once, however many stores lack it.
    fn judge_lost_writes(
        &self,
        phase: Phase,
        at_most: u64,
        stores: &[StoreEvidence<'_>],
        evidence: &Evidence<'_>,
    ) -> ServiceFinding {
        let operations = &self.history().operations;
        let counts = |time| is_judged_in(phase, evidence.windows, time);
        let mut missing = self.missing_writes().clone();
        let end = evidence.windows.of(phase).last().map(|interval| interval.end);
        let due = missing.lost.iter().map(|&write| operations[write].intended);
        let earlier = due.filter(|&time| !counts(time) && Some(time) < end).count() as u64;
        missing.lost.retain(|&write| counts(operations[write].intended));
        missing.late.retain(|write, _| counts(operations[*write].intended) && !missing.lost.contains(write));
        let MissingWrites { lost, late, .. } = &missing;
        let (is_lost, is_missing) = (lost.len() as u64 > at_most, (lost.len() + late.len()) as u64 > at_most);
        // Once the stores together exceed the limit, each store that lacks a write shares the blame.
        let store_limit = Expectation::LostWrites { at_most: if is_missing { 0 } else { at_most } };
        let judge = |store: &StoreEvidence<'_>| {
            let settled = if is_lost { self.without_captured(store) } else { None };
            let history = settled.map_or(Cow::Borrowed(&*store.history), Cow::Owned);
            let store = StoreEvidence { history, replicas: store.replicas.as_deref().map(Cow::Borrowed), ..*store };
            let mut finding = self.judge_store(phase, &store_limit, &store, evidence);
            if is_lost {
                let discarded = &self.discarded_writes(&store.history, store.store) & lost;
                finding = with_discarded(finding, &store.history, &discarded);
            }
            if store.is_ambiguous && (finding.verdict != Verdict::Holds || store.store.is_none()) {
                let why =
                    "Equal requests went different ways, so it is unknown which of them had to reach which store.";
                finding = Finding::inconclusive("unknown", why);
            }
            let first = finding.witness.operations.first().filter(|_| is_lost && finding.is_refuted());
            let replicas = || store.replicas.as_deref().cloned();
            let lost = first.map(|&write| {
                let read = finding.witness.links.iter().find(|link| link.from == write).and_then(|link| link.to);
                let lost_by = read.map_or(Time::MAX, |read| operations[read].completed);
                LostWrite { write, store: store.store, replicas: replicas(), lost_by }
            });
            StoreFinding { store: store.store, finding, lost }
        };
        let of_stores = self.gravest(stores.iter().map(judge).collect());
        let ServiceFinding { finding, trail } = self.with_overwritten(of_stores, &missing, is_lost);
        let ServiceFinding { finding, trail } = if is_missing && !is_lost {
            self.late_writes_finding((lost.len(), at_most), late, stores.len(), finding.witness)
        } else if finding.verdict == Verdict::Inconclusive {
            ServiceFinding { finding, trail }
        } else {
            let count = lost.len() + if is_lost { 0 } else { late.len() };
            let finding = Finding { observed: Text::count(count, "lost write"), ..finding.counting(count) };
            ServiceFinding { finding, trail }
        };
        let slack = at_most.saturating_sub((lost.len() + late.len()) as u64);
        let finding = with_earlier_losses(self.account_for_writes(finding, &missing, counts, slack), earlier, slack);
        ServiceFinding { finding: finding.of_expectation(&Expectation::LostWrites { at_most }, phase), trail }
    }

    /// Names the dropped writes instead of the stores' own witness, if the first lost write is one that the final state hides.
    fn with_overwritten(
        &self,
        of_stores: ServiceFinding,
        missing: &MissingWrites,
        is_refuted: bool,
    ) -> ServiceFinding {
        let overwritten = |write: &usize| Some((*write, *missing.overwritten.get(write)?));
        let Some((write, store)) = missing.lost.first().and_then(overwritten) else { return of_stores };
        let finding = match of_stores.finding.verdict {
            _ if is_refuted => Finding { verdict: Verdict::Refuted(Class::Safety), ..of_stores.finding },
            Verdict::Holds => of_stores.finding,
            _ => return of_stores,
        };
        let fate = |(write, store)| (write, text!("{} never applied it", self.quoted(store)));
        let lost = is_refuted.then_some(LostWrite { write, store: Some(store), replicas: None, lost_by: Time::MAX });
        ServiceFinding {
            finding: naming(finding, self.history(), missing.lost.iter().filter_map(overwritten).map(fate)),
            trail: ServiceTrail { lost: vec![lost], ..ServiceTrail::default() },
        }
    }

    /// Returns the finding for missing writes that exceed the limit only because some are still pending upstream of their
    /// stores. `late` maps each pending write to its store.
    fn late_writes_finding(
        &self,
        (lost, at_most): (usize, u64),
        late: &BTreeMap<usize, Option<usize>>,
        stores: usize,
        witness: Witness,
    ) -> ServiceFinding {
        let store = late.values().next().copied().flatten();
        let waiting: Vec<_> = late.iter().filter(|(_, to)| **to == store).map(|(&write, _)| write).collect();
        let there = match store {
            _ if waiting.len() < late.len() => "their stores".into(),
            Some(store) if stores > 1 => self.quoted(store),
            _ => "the store".into(),
        };
        let writes = Text::count(late.len(), "acknowledged write");
        let lost_writes = if lost == 0 { "no lost write".into() } else { Text::count(lost, "lost write") };
        let finding = Finding {
            measured: (lost > 0).then(|| Measure::Count(lost as u64).into()),
            states_expected: at_most == 0,
            witness: Witness { late_writes: late.len() as u64, ..witness },
            ..Finding::refuted(
                Class::Liveness,
                text!("{}, but {} late", lost_writes, writes),
                text!("At the end, {} had not reached {} yet.", writes, there),
            )
        };
        let trail = ServiceTrail { late: Some(LateWrites { writes: waiting, store }), ..ServiceTrail::default() };
        ServiceFinding { finding, trail }
    }

    /// Returns the first finding with the most severe verdict. It also carries the explanations of the other stores that
    /// likewise hold or are refuted. Each explanation names its store, unless there is only one store.
    fn gravest(&self, stores: Vec<StoreFinding>) -> ServiceFinding {
        let label = |it: StoreFinding| {
            let place = match it.store {
                _ if self.scope.stores.len() <= 1 => return it,
                Some(store) => text!("Store {}", self.quoted(store)),
                None => "Writes that reached no store".into(),
            };
            let explanation = text!("{}: {}", place, it.finding.explanation);
            StoreFinding { finding: Finding { explanation, ..it.finding }, ..it }
        };
        let mut others: Vec<_> = stores.into_iter().map(label).collect();
        let verdict = others.iter().map(|it| it.finding.verdict).fold(Verdict::Holds, Verdict::and);
        let first = others.remove(others.iter().position(|it| it.finding.verdict == verdict).unwrap_or_default());
        let first =
            StoreFinding { finding: first.finding.with_accounts_of(others.iter().map(|it| &it.finding)), ..first };
        others.retain(|StoreFinding { finding, .. }| {
            let is_alike = verdict == Verdict::Holds || finding.is_refuted();
            is_alike && finding.explanation != first.finding.explanation
        });
        let further_explanations = others.iter().map(|it| it.finding.explanation.clone()).collect();
        let lost = std::iter::once(first.lost).chain(others.into_iter().map(|it| it.lost)).collect();
        ServiceFinding {
            finding: Finding { further_explanations, ..first.finding },
            trail: ServiceTrail { lost, ..ServiceTrail::default() },
        }
    }
}
