//! The stores that `agree` and `same_values` compare, and the operations that should be in all of them.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{EndpointId, Exchange, Headers, IdempotencyKey, Key, Request, Value};
use partita_load::Outcome;
use partita_store::{CallSelection, RoutedRequest};

use crate::model::hypothesis::Clause;
use crate::model::indices::{ServiceIndex, StoreIndex};
use crate::model::paths::FollowedSettings;
use crate::model::scenario::Scenario;
use crate::observe::evidence::element_of;
use crate::observe::finished::FinishedRun;
use crate::run::replicas::data_replicas;
use crate::run::system_state::{ProcessState, ReplicaState, SystemState};

/// The newest value of each object among the live replicas of a store.
pub(super) struct StoreContents<'s> {
    values: BTreeMap<Key, &'s Value>,
    /// The elements of its logs and sets, in ascending order.
    elements: Vec<(Key, i64)>,
}

impl<'s> StoreContents<'s> {
    /// Returns `None` if the replicas hide their objects, or if a shard is down. A shard that is lost for good is empty.
    pub(super) fn of(scenario: &Scenario, state: &'s SystemState, store: StoreIndex) -> Option<Self> {
        let holder = StoreIndex(scenario.holder(store.0));
        let spec = scenario.service(holder);

        let mut entries = Vec::new();
        for shard in state.replicas(holder).chunks(spec.group_size().max(1) as usize) {
            let is_down = !data_replicas(spec, shard).any(ReplicaState::is_up);
            if is_down && data_replicas(spec, shard).any(|replica| replica.process != ProcessState::Lost) {
                return None;
            }
            for replica in data_replicas(spec, shard) {
                entries.extend(replica.entries.as_ref()?);
            }
        }

        // The last entry of a key has the highest version.
        entries.sort_unstable();
        let mut values = BTreeMap::new();
        values.extend(entries.into_iter().map(|(key, _, value)| (*key, value)));

        let mut elements = Vec::new();
        for (&key, &value) in &values {
            for sibling in if let Value::Siblings(siblings) = value { siblings } else { std::slice::from_ref(value) }
            {
                if let Value::List(list) = sibling {
                    elements.extend(list.iter().map(|&element| (key, element)));
                }
            }
        }
        elements.sort_unstable();
        Some(Self { values, elements })
    }

    pub(super) fn value(&self, key: Key) -> &Value {
        self.values.get(&key).copied().unwrap_or(&Value::Nil)
    }

    pub(super) fn has(&self, operation: &ComparedOperation<'_>) -> bool {
        let mut elements = operation.writes.iter().filter_map(|(request, _)| element_of(request));
        elements.any(|element| self.elements.binary_search(&element).is_ok())
    }
}

/// Returns the objects that are not nil in all of these stores.
pub(super) fn written_keys(stores: &[StoreContents<'_>]) -> BTreeSet<Key> {
    let values = stores.iter().flat_map(|store| &store.values);
    values.filter(|(_, value)| ***value != Value::Nil).map(|(&key, _)| key).collect()
}

/// An operation of a client that may put an element into one of the stores.
pub(super) struct ComparedOperation<'a> {
    /// Its index in the history of the run.
    pub(super) index: usize,
    /// The writes that were generated for it and its own request, each with its idempotency key.
    pub(super) writes: Vec<(&'a Request, Option<IdempotencyKey>)>,
    is_acknowledged: bool,
}

impl<'a> ComparedOperation<'a> {
    pub(super) fn all(run: &'a FinishedRun<'a>, clause: &Clause, stores: &[StoreIndex]) -> Vec<Self> {
        let FinishedRun { scenario, recording, .. } = run;
        let wanted = clause.endpoint.as_ref().map(|name| EndpointId::new(&name.value));

        let mut generated = BTreeMap::<u64, Vec<&Exchange>>::new();
        for (call, headers) in run.latest_simulation().exchanges_with_headers() {
            if headers.generating_call() != 0 && element_of(&call.asked.0).is_some() {
                generated.entry(headers.root_operation()).or_default().push(call);
            }
        }

        let mut concerned = BTreeMap::new();
        let mut compared = Vec::new();
        for (index, operation) in recording.history.operations.iter().enumerate() {
            let Some(client) = scenario.clients.get(operation.client as usize) else { continue };
            let endpoint = recording.endpoint(operation.client, operation.number);
            let is_concerned =
                *concerned.entry((operation.client, endpoint, operation.request.kind())).or_insert_with(|| {
                    let asked = RoutedRequest { request: operation.request.clone(), endpoint };
                    (wanted.is_none() || wanted == endpoint)
                        && reaches(scenario, ServiceIndex(client.service), &asked, stores)
                });
            if !is_concerned {
                continue;
            }

            let calls = generated.get(&Headers::operation_id(&client.name, operation.number)).into_iter().flatten();
            let own = (&operation.request, recording.idempotency_key(index));
            let writes = calls.map(|call| (&call.asked.0, call.asked.1.idempotency)).chain([own]).collect();
            compared.push(Self { index, writes, is_acknowledged: matches!(operation.outcome, Outcome::Ok(_)) });
        }
        compared
    }

    /// Whether the operation is only in some of the stores, or in none although it was acknowledged.
    pub(super) fn is_incomplete(&self, stores: &[StoreContents<'_>]) -> bool {
        let having = stores.iter().filter(|store| store.has(self)).count();
        having < stores.len() && (having > 0 || self.is_acknowledged)
    }
}

/// Whether a request to a service may put an element into one of the stores.
fn reaches(scenario: &Scenario, service: ServiceIndex, asked: &RoutedRequest, stores: &[StoreIndex]) -> bool {
    let visits = scenario.visits(service.0, asked, CallSelection::Possible, FollowedSettings::All);
    visits
        .iter()
        .any(|visit| element_of(&visit.asked.request).is_some() && stores.contains(&StoreIndex(visit.service)))
}
