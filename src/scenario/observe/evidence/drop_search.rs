//! The search for [`DroppedWrites`].
//!
//! The final state shows such a loss in a log, a set or a counter. In a register, a later write hides it. So these writes are followed
//! through the calls of the run.

use std::collections::BTreeSet;

use partita_host::{Reply, Request};
use partita_kernel::{Gather, stable_hash};
use partita_load::{Operation, Outcome};

use crate::model::consumers::Consumers;
use crate::model::object_scopes::as_change;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::deliveries::WriteDelivery;
use crate::observe::evidence::dropped::{Doubt, DroppedWrites};
use crate::observe::evidence::stores::{captured, required_by_all};
use crate::run::replicas::live_entries;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Applied {
    No,
    Maybe,
    Yes,
}

/// The writes that one store is known to have applied or to expect, by the hashes of their requests.
struct StoreRecord {
    store: usize,
    applied: BTreeSet<u64>,
    /// Whether the store reports what it has applied. Otherwise `applied` has only the final values.
    has_order: bool,
    pending: BTreeSet<u64>,
}

impl StoreRecord {
    fn has_applied(&self, write: u64, deliveries: &[WriteDelivery<'_>]) -> Applied {
        let by_call = |delivery: &WriteDelivery<'_>| match delivery.call.ended {
            Some((_, Ok(Reply::Ok(_) | Reply::No(_)))) => Applied::Yes,
            _ if delivery.may_count() && (!self.has_order || delivery.call.answered.is_some()) => Applied::Maybe,
            _ => Applied::No,
        };
        let calls = deliveries.iter().filter(|delivery| delivery.to == self.store).map(by_call);
        calls.fold(if self.applied.contains(&write) { Applied::Yes } else { Applied::No }, Applied::max)
    }
}

impl ServiceEvidence<'_> {
    /// Returns the dropped writes of the consumers that the evidence stands for, and of all queues and groups behind the service.
    pub(crate) fn dropped_writes(&self) -> &DroppedWrites {
        self.dropped.get_or_init(|| {
            let mut dropped = DroppedWrites::default();
            // Any run that could drop such a write keeps its calls, so without calls there is nothing to find.
            if self.simulation.exchanges().is_empty() {
                return dropped;
            }
            let mut all = self.scenario.consumers_of(&self.behind());
            all.extend(self.consumers.clone());
            all.iter().for_each(|consumers| self.add_dropped(consumers, &mut dropped));
            dropped.undecided.retain(|write, _| !dropped.lost.contains_key(write));
            dropped
        })
    }

    /// Returns the hashes of the messages that these services have completed.
    pub(crate) fn completed_by(&self, services: &[usize]) -> BTreeSet<u64> {
        let replicas = services.iter().flat_map(|&it| self.simulation.replicas(&self.scenario.services[it].name));
        let nodes: BTreeSet<_> = replicas.gather();
        self.simulation.completions().iter().filter(|(node, _)| nodes.contains(node)).map(|it| it.1).gather()
    }

    fn add_dropped(&self, Consumers { source, members }: &Consumers, dropped: &mut DroppedWrites) {
        let Self { scenario, scope, .. } = *self;
        let reached: BTreeSet<_> = members.iter().flat_map(|&member| scenario.routes.stores(member)).gather();
        let targets = &reached & &scope.stores;
        let Some(&first_target) = targets.first() else { return };
        let completed = self.completed_by(members);
        let uncompleted = |(index, operation): (usize, &Operation)| {
            let is_of_register = matches!(operation.request, Request::Write { .. } | Request::CompareAndSet { .. });
            let is_acknowledged = is_of_register && matches!(operation.outcome, Outcome::Ok(_));
            let message = is_acknowledged.then(|| as_change(&operation.request))??;
            let is_dropped = !completed.contains(&stable_hash(&message))
                && self.deliveries().acknowledged_by(&operation.request).contains(source);
            is_dropped.then_some((index, message))
        };
        let messages: Vec<_> = self.history().operations.iter().enumerate().filter_map(uncompleted).collect();
        if messages.is_empty() {
            return;
        }

        let declaration = |service: usize| scenario.services[service].what.declaration();
        let required = &required_by_all(&scenario.required_stores(), members) & &targets;
        let dead_letters = declaration(*source).dead_letters_to().and_then(|queue| scenario.routes.place(queue));
        let mut routed = targets;
        routed.extend(dead_letters.into_iter().flat_map(|queue| scenario.routes.stores(queue)));
        let records: Vec<_> = (&routed | &scope.stores).into_iter().map(|store| self.record_of(store)).collect();
        for (index, message) in messages {
            let (hash, deliveries) = (stable_hash(&message), self.deliveries().of(&message));
            // A user's own worker does not report completions, and may have filtered the message out.
            let may_filter =
                |it: &WriteDelivery<'_>| members.contains(&it.to) && !declaration(it.to).notes_completions();
            if required.is_empty() && deliveries.iter().any(may_filter) {
                continue;
            }
            let applied_at = |stores: &BTreeSet<usize>| -> Vec<_> {
                let records = records.iter().filter(|record| stores.contains(&record.store));
                records.map(|record| record.has_applied(hash, deliveries)).collect()
            };
            let at_required = applied_at(&required).into_iter().min().unwrap_or(Applied::Yes);
            let at_any = applied_at(&routed).into_iter().max().unwrap_or(Applied::No);
            let is_pending = records.iter().any(|it| routed.contains(&it.store) && it.pending.contains(&hash));
            let doubt = match (at_any, at_required) {
                (Applied::Yes, Applied::Yes) => continue,
                _ if is_pending => Doubt::Pending,
                (Applied::Yes, Applied::No) => Doubt::PartlyApplied,
                (Applied::Yes | Applied::Maybe, _) => Doubt::UnknownEffect,
                // The write may have been meant only for the store of other consumers.
                _ if required.is_empty() && applied_at(&scope.stores).contains(&Applied::Yes) => Doubt::PartlyApplied,
                _ => {
                    dropped.lost.entry(index).or_insert_with(|| required.first().copied().unwrap_or(first_target));
                    continue;
                }
            };
            dropped.undecided.insert(index, doubt);
        }
    }

    fn record_of(&self, store: usize) -> StoreRecord {
        let Self { scenario, simulation, .. } = *self;
        let order = simulation.applied(&scenario.services[store].name);
        let mut applied = BTreeSet::new();
        for request in order.iter() {
            match request {
                Request::Transaction(parts) => applied.extend(parts.iter().map(stable_hash)),
                request => applied.extend([stable_hash(request)]),
            }
        }
        let entries = live_entries(scenario, store, simulation).into_iter().flatten();
        applied.extend(entries.map(|(key, _, value)| stable_hash(&Request::Write { key, value })));
        StoreRecord {
            store,
            applied,
            has_order: !order.is_empty(),
            pending: captured(scenario, simulation, Some(store)),
        }
    }
}
