//! The acknowledged writes that a failover has removed from the log. They are lost even if their register was overwritten since.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{DiscardedWrite, Request};
use partita_kernel::stable_hash;

use crate::model::indices::StoreIndex;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::stores::is_acknowledged_write;
use crate::observe::ledger::{Fate, Loss, Uncertainty};
use crate::observe::route_state::Destination;
use crate::observe::survey::StoreEvidence;
use crate::observe::write_ids::WriteId;

impl ServiceEvidence<'_> {
    /// Returns the writes that a store has discarded, or that any store of the service has.
    pub(crate) fn discarded_at(&self, store: Option<StoreIndex>) -> Vec<DiscardedWrite> {
        let stores = Destination::of(store, self.scope).stores;
        stores
            .into_iter()
            .flat_map(|store| self.simulation.discarded_by(&self.scenario.service(store).name))
            .collect()
    }

    /// Returns the id of a discarded write, if its store reports keys and they can be followed.
    pub(crate) fn id_of_discarded(&self, write: &DiscardedWrite) -> Option<WriteId> {
        let (key, _) = write.keys.as_ref().filter(|_| !self.ids.compares_content)?;
        Some(self.ids.of(&write.request, Some(*key)))
    }

    /// Returns the fates of the discarded writes that no retry has repeated, by their indices in the history.
    pub(super) fn discarded_writes(&self, store: &StoreEvidence) -> BTreeMap<usize, Fate> {
        // A counter is never overwritten, so its sum is better evidence than the content of a request.
        let mut discarded = self.discarded_at(store.store);
        discarded
            .retain(|write| !matches!(write.request, Request::Add { .. }) || self.id_of_discarded(write).is_some());
        if discarded.is_empty() {
            return BTreeMap::new();
        }

        let (with_ids, others): (Vec<_>, Vec<_>) =
            discarded.iter().partition(|write| self.id_of_discarded(write).is_some());
        let mut fates = self.match_by_content(store, &others);
        fates
            .extend(self.match_by_id(store, &with_ids).into_iter().map(|write| (write, Fate::Lost(Loss::Discarded))));
        fates
    }

    fn match_by_id(&self, store: &StoreEvidence, discarded: &[&DiscardedWrite]) -> Vec<usize> {
        let mut lost = BTreeSet::new();
        for write in discarded {
            let id = self.id_of_discarded(write);
            let mut copies = write.keys.iter().flat_map(|(_, copies)| copies.iter());
            if !copies.any(|&copy| Some(self.ids.of(&write.request, Some(copy))) == id) {
                // An insertion that wrote a whole set is of another kind. A later writer may have carried its element on.
                lost.insert((id, write.request.kind()));
            }
        }

        let operations = self.history_at(store).operations.iter().enumerate();
        let writes = operations.filter(|(_, operation)| is_acknowledged_write(operation));
        let found =
            writes.filter(|(index, write)| lost.contains(&(Some(self.write_id(*index)), write.request.kind())));
        found.map(|(index, _)| index).collect()
    }

    /// Matches the writes that a user's store reports without keys.
    fn match_by_content(&self, store: &StoreEvidence, discarded: &[&DiscardedWrite]) -> BTreeMap<usize, Fate> {
        let mut equal_writes = BTreeMap::<u64, Vec<usize>>::new();
        for (index, write) in self.history_at(store).operations.iter().enumerate().rev() {
            if !discarded.is_empty() && is_acknowledged_write(write) {
                equal_writes.entry(stable_hash(&write.request)).or_default().push(index);
            }
        }

        let mut fates = BTreeMap::new();
        for write in discarded {
            let Some(candidates) = equal_writes.get_mut(&stable_hash(&write.request)) else { continue };
            let fate = match write.has_copy {
                false => Fate::Lost(Loss::Discarded),
                // The copy in the log may be a retry, or another write of the same value.
                true if candidates.len() > 1 => Fate::Unknown(Uncertainty::EqualRequests),
                true => continue,
            };
            fates.extend(candidates.pop().map(|index| (index, fate)));
        }
        fates
    }
}
