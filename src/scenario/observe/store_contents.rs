//! The objects of one store, merged over its replicas.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{Key, Value};

use crate::model::indices::StoreIndex;
use crate::model::scenario::Scenario;
use crate::run::replicas::{data_replicas, overruled_replicas};
use crate::run::system_state::{ProcessState, ReplicaState, SystemState};

/// The newest value of each object among the live replicas of a store that no leader overrules.
pub(crate) struct StoreContents<'s> {
    values: BTreeMap<Key, &'s Value>,
    /// The elements of its logs and sets, in ascending order.
    elements: Vec<(Key, i64)>,
}

impl<'s> StoreContents<'s> {
    /// Returns `None` if the replicas hide their objects, or if a shard is down. A shard that is lost for good is empty.
    pub(crate) fn of(scenario: &Scenario, state: &'s SystemState, store: StoreIndex) -> Option<Self> {
        let holder = StoreIndex(scenario.holder(store.0));
        let spec = scenario.service(holder);
        let overruled = overruled_replicas(scenario, store, state);

        let mut entries = Vec::new();
        for shard in state.replicas(holder).chunks(spec.group_size().max(1) as usize) {
            let is_down = !data_replicas(spec, shard).any(ReplicaState::is_up);
            if is_down && data_replicas(spec, shard).any(|replica| replica.process != ProcessState::Lost) {
                return None;
            }
            for replica in data_replicas(spec, shard).filter(|replica| !overruled.contains(&replica.node)) {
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

    pub(crate) fn value(&self, key: Key) -> &Value {
        self.values.get(&key).copied().unwrap_or(&Value::Nil)
    }

    pub(crate) fn has_element(&self, element: (Key, i64)) -> bool {
        self.elements.binary_search(&element).is_ok()
    }
}

/// Returns the objects that are not nil in all of these stores.
pub(crate) fn written_keys(stores: &[StoreContents<'_>]) -> BTreeSet<Key> {
    let values = stores.iter().flat_map(|store| &store.values);
    values.filter(|(_, value)| ***value != Value::Nil).map(|(&key, _)| key).collect()
}
