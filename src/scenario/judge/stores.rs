//! Checks of the final state of the stores behind a service. An object is a store and a key, so each store is judged alone, by the
//! writes that had to reach it.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use partita_check::{
    Check, Class, Evidence, Expectation, FinalState, Phase, Replica, Verdict, counted, lost_writes_describing,
};
use partita_host::{Request, Simulation};
use partita_kernel::{Gather, stable_hash};
use partita_load::{History, Operation, Outcome};

use crate::model::scenario::Scenario;
use crate::observe::evidence::deliveries::Deliveries;
use crate::observe::evidence::{ServiceEvidence, live_replicas};

/// The history of a service as it concerns one store, and the final state of that store.
pub(crate) struct StoreEvidence<'e> {
    /// `None` for the writes that no store had to get, which are looked for in all of them.
    store: Option<usize>,
    /// It has the operations of the service at their places. Those that say nothing about the store have an unknown outcome.
    history: Cow<'e, History>,
    /// `None` if the replicas do not show their objects.
    replicas: Option<Cow<'e, [Replica]>>,
    /// Whether equal requests went different ways, so that it is unknown which of them had to reach the store.
    is_ambiguous: bool,
}

/// The writes that stores lack, as places in the history of the service.
#[derive(Default)]
pub(crate) struct MissingWrites {
    pub(crate) lost: BTreeSet<usize>,
    /// Those that still wait in front of their store, each with that store.
    late: BTreeMap<usize, Option<usize>>,
}

fn is_acknowledged_write(operation: &Operation) -> bool {
    !operation.request.is_read() && matches!(operation.outcome, Outcome::Ok(_))
}

/// The same history, in which the answers to some operations are unknown.
fn without_answers(history: &History, is_left_out: impl Fn(&Operation) -> bool) -> History {
    let mut history = history.clone();
    for operation in history.operations.iter_mut().filter(|it| it.outcome.is_answered() && is_left_out(it)) {
        operation.outcome = Outcome::Info("it was not due at this store".to_owned());
    }
    history
}

/// The hashes of the requests that live nodes in front of a store, or of any store, have acknowledged and not passed on yet.
fn captured(scenario: &Scenario, simulation: &Simulation, store: Option<usize>) -> BTreeSet<u64> {
    let routes = &scenario.routes;
    let leads_there = |place| !routes.is_store(place) && store.is_none_or(|to| routes.stores(place).contains(&to));
    let in_front = (0..scenario.services.len()).filter(|&place| leads_there(place));
    let groups: BTreeSet<_> = in_front.clone().filter_map(|place| scenario.subscription(place)).gather();
    let holders: BTreeSet<_> = in_front.chain(groups.iter().map(|&(source, _)| source)).gather();
    let requests = holders.into_iter().flat_map(|place| captured_at(scenario, simulation, place, &groups));
    requests.map(|request| stable_hash(&request)).gather()
}

/// The requests that the live replicas of a service have not passed on yet. Of consumer groups, only these count, each given with its
/// source.
pub(crate) fn captured_at(
    scenario: &Scenario,
    simulation: &Simulation,
    service: usize,
    groups: &BTreeSet<(usize, &str)>,
) -> Vec<Request> {
    let live = simulation.replicas(&scenario.services[service].name).filter(|&node| simulation.is_up(node));
    let all = live.flat_map(|node| simulation.inspect(node).into_captured());
    let meant = all.filter(|(group, _)| group.as_deref().is_none_or(|group| groups.contains(&(service, group))));
    meant.map(|(_, request)| request).collect()
}

impl StoreEvidence<'_> {
    fn lost(&self, history: &History, service: &ServiceEvidence<'_>) -> BTreeSet<usize> {
        let end = FinalState::new(self.replicas.as_deref().unwrap_or_default());
        let absent = lost_writes_describing(history, &end, &|_| false).lost.into_iter().map(|lost| lost.write);
        absent.chain(service.discarded_writes(history, self.store)).gather()
    }
}

impl<'a> ServiceEvidence<'a> {
    /// The evidence for each store that had to get a write, or for the only store.
    pub(crate) fn stores(&self) -> Vec<StoreEvidence<'_>> {
        let Self { scenario, simulation, service, .. } = *self;
        let (stores, history) = (self.scope.stores.iter().copied().collect::<Vec<_>>(), self.history());
        let holder = self.scope.holder;
        let as_one = || StoreEvidence {
            store: Some(holder),
            history: Cow::Borrowed(history),
            replicas: (!self.hides_objects).then_some(Cow::Borrowed(&self.replicas)),
            is_ambiguous: false,
        };
        if self.has_one_store() {
            return vec![as_one()];
        }
        let (deliveries, required, behind) =
            (self.deliveries(), scenario.required_stores(), scenario.routes.behind(service));
        let source = scenario.only_source(service);
        // For each acknowledged request: how many operations made it, and the stores that had to get it.
        let mut writes: BTreeMap<u64, (&Request, usize, BTreeSet<usize>)> = BTreeMap::new();
        for Operation { request, .. } in history.operations.iter().filter(|it| is_acknowledged_write(it)) {
            let due = || {
                let mut services = deliveries.acknowledged_by(request);
                services.extend(source.filter(|source| services.contains(source)).map(|_| service));
                services.intersection(&behind).flat_map(|&service| &required[service]).copied().gather()
            };
            writes.entry(stable_hash(request)).or_insert_with(|| (request, 0, due())).1 += 1;
        }
        let of_store = |store: Option<usize>| {
            let is_due = |due: &BTreeSet<usize>| store.map_or(due.is_empty(), |store| due.contains(&store));
            let is_left_out = |operation: &Operation| match operation.request.is_read() {
                true => store != Some(holder),
                false => !writes.get(&stable_hash(&operation.request)).is_some_and(|(.., due)| is_due(due)),
            };
            let is_unclear = |(request, operations, _): &(&Request, usize, _)| {
                let arrived = deliveries.of(request).iter().filter(|it| Some(it.to) == store && it.is_acknowledged());
                let keys: BTreeSet<_> = arrived.map(|it| it.call.asked.1.idempotency).gather();
                *operations > 1 && keys.len() < *operations && store.is_none_or(|it| !required[service].contains(&it))
            };
            let mut due = writes.values().filter(|(.., due)| is_due(due)).peekable();
            due.peek()?;
            let shown = stores.iter().filter(|&&it| store.is_none_or(|store| store == it));
            let replicas: Option<Vec<_>> = shown.map(|&store| live_replicas(scenario, store, simulation)).collect();
            Some(StoreEvidence {
                store,
                history: Cow::Owned(without_answers(history, is_left_out)),
                replicas: replicas.map(|replicas| Cow::Owned(replicas.concat())),
                is_ambiguous: due.any(is_unclear),
            })
        };
        let written: Vec<_> = stores.iter().copied().map(Some).chain([None]).filter_map(of_store).collect();
        if !written.is_empty() {
            return written;
        }
        let replicas = live_replicas(scenario, stores[0], simulation).map(Cow::Owned);
        let history = Cow::Owned(without_answers(history, |operation| operation.request.is_read()));
        vec![StoreEvidence { store: Some(stores[0]), history, replicas, is_ambiguous: false }]
    }

    /// The history of a store as if nothing had been acknowledged that still waits in front of it; `None` if nothing does.
    fn without_captured(&self, evidence: &StoreEvidence<'_>) -> Option<History> {
        let captured = captured(self.scenario, self.simulation, evidence.store);
        let waits = |operation: &Operation| captured.contains(&stable_hash(&operation.request));
        (!captured.is_empty()).then(|| without_answers(&evidence.history, waits))
    }

    /// The acknowledged writes that a store lacks.
    pub(crate) fn missing_writes(&self, stores: &[StoreEvidence<'_>]) -> MissingWrites {
        let mut missing = MissingWrites::default();
        for evidence in stores.iter().filter(|evidence| !evidence.is_ambiguous) {
            let absent = evidence.lost(&evidence.history, self);
            let settled = if absent.is_empty() { None } else { self.without_captured(evidence) };
            let lost = settled.map_or_else(|| absent.clone(), |history| evidence.lost(&history, self));
            missing.late.extend(absent.difference(&lost).map(|&write| (write, evidence.store)));
            missing.lost.extend(lost);
        }
        missing
    }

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

    pub(crate) fn deliveries(&self) -> &Deliveries<'a> {
        self.deliveries.get_or_init(|| Deliveries::new(self.scenario, self.simulation))
    }
}
