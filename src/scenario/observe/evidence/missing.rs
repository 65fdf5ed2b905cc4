//! The result of comparing the acknowledged writes of a service with its stores.

use std::collections::{BTreeMap, BTreeSet};

/// The writes that are missing from stores, as indices into the service's history.
#[derive(Clone, Default)]
pub(crate) struct MissingWrites {
    pub(crate) lost: BTreeSet<usize>,
    /// The writes that are still pending upstream of their store, each with that store.
    pub(crate) late: BTreeMap<usize, Option<usize>>,
    /// The lost writes that consumers dropped and that the final state does not show as lost, each with the store that lacks it.
    pub(crate) overwritten: BTreeMap<usize, usize>,
    /// The writes that were compared with the final state or a later read of every store that had to receive them.
    pub(crate) compared: BTreeSet<usize>,
}
