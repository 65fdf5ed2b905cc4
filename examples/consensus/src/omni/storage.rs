//! The storage of `omnipaxos` in memory, with a journal of its changes. `omni_version.rs` implements the crate's trait for it.

use std::cell::RefCell;
use std::rc::Rc;

use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{Entry, Snapshot, StopSign};
use serde::{Deserialize, Serialize};

use crate::registers::Command;

/// The type of an entry decides whether the crate uses snapshots.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Proposal<const SNAPSHOTS: bool>(pub Command);

impl<const SNAPSHOTS: bool> Entry for Proposal<SNAPSHOTS> {
    type Snapshot = Commands;
}

/// The crate merges snapshots of consecutive parts of the log. The effect of a compare-and-set depends on the earlier parts, so a
/// snapshot keeps its commands: that saves no space, but runs the crate's code for snapshots.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Commands(pub Vec<Command>);

impl<const SNAPSHOTS: bool> Snapshot<Proposal<SNAPSHOTS>> for Commands {
    fn create(entries: &[Proposal<SNAPSHOTS>]) -> Self {
        Self(entries.iter().map(|entry| entry.0).collect())
    }

    fn merge(&mut self, delta: Self) {
        self.0.extend(delta.0);
    }

    fn use_snapshots() -> bool {
        SNAPSHOTS
    }
}

#[derive(Clone, Serialize, Deserialize)]
pub enum Change {
    Append(Vec<Command>),
    Truncate(usize),
    Trim(usize),
    Promise(Ballot),
    AcceptedRound(Ballot),
    DecidedIndex(usize),
    CompactedIndex(usize),
    Snapshot(Option<Commands>),
    StopSign(Option<StopSign>),
}

/// The changes that are not yet in the write-ahead log. `OmniPaxos` owns its storage and gives no access to it, so the replica
/// shares this list.
pub type Journal = Rc<RefCell<Vec<Change>>>;

/// It follows `MemoryStorage` of the crate `omnipaxos_storage`.
#[derive(Default)]
pub struct JournaledStorage {
    pub journal: Journal,
    /// The entries from the index `trimmed` on.
    pub log: Vec<Command>,
    pub trimmed: usize,
    pub promise: Option<Ballot>,
    pub accepted_round: Option<Ballot>,
    pub decided: usize,
    pub compacted: usize,
    pub snapshot: Option<Commands>,
    pub stop_sign: Option<StopSign>,
}

impl JournaledStorage {
    pub fn write(&mut self, change: Change) -> omnipaxos::storage::StorageResult<()> {
        self.journal.borrow_mut().push(change.clone());
        self.replay(change);
        Ok(())
    }

    pub fn replay(&mut self, change: Change) {
        match change {
            Change::Append(entries) => self.log.extend(entries),
            Change::Truncate(index) => self.log.truncate(self.position(index)),
            Change::Trim(index) => {
                self.log.drain(..self.position(index).min(self.log.len()));
                self.trimmed = index;
            }
            Change::Promise(ballot) => self.promise = Some(ballot),
            Change::AcceptedRound(ballot) => self.accepted_round = Some(ballot),
            Change::DecidedIndex(index) => self.decided = index,
            Change::CompactedIndex(index) => self.compacted = index,
            Change::Snapshot(snapshot) => self.snapshot = snapshot,
            Change::StopSign(stop_sign) => self.stop_sign = stop_sign,
        }
    }

    /// Returns no entries unless the whole range exists, as the trait demands.
    pub fn entries<const S: bool>(&self, from: usize, to: Option<usize>) -> Vec<Proposal<S>> {
        let to = to.map_or(self.log.len(), |to| self.position(to));
        self.log.get(self.position(from)..to).unwrap_or_default().iter().copied().map(Proposal).collect()
    }

    fn position(&self, index: usize) -> usize {
        index.checked_sub(self.trimmed).expect("omnipaxos asked its storage for an index that it had trimmed")
    }
}
