//! The parts of the adapter that are specific to `omnipaxos` 0.2.4. `omnipaxos-0.2.0/omni_version.rs` has them for 0.2.0.

use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::messages::Message;
use omnipaxos::storage::{StopSign, Storage, StorageOp, StorageResult};
use omnipaxos::{OmniPaxos, ServerConfig};

use crate::omni::storage::{Change, Commands, JournaledStorage, Proposal};

pub type Index = usize;

pub fn server_defaults() -> ServerConfig {
    ServerConfig { flush_batch_tick_timeout: 5, ..ServerConfig::default() }
}

pub fn take_messages<const S: bool>(
    paxos: &mut OmniPaxos<Proposal<S>, JournaledStorage>,
) -> Vec<Message<Proposal<S>>> {
    let mut messages = Vec::new();
    paxos.take_outgoing_messages(&mut messages);
    messages
}

pub fn leader_ballot<const S: bool>(paxos: &OmniPaxos<Proposal<S>, JournaledStorage>) -> Ballot {
    paxos.get_promise()
}

impl<const S: bool> Storage<Proposal<S>> for JournaledStorage {
    /// All changes of one callback go into one record, so they are atomic anyway.
    fn write_atomically(&mut self, operations: Vec<StorageOp<Proposal<S>>>) -> StorageResult<()> {
        operations.into_iter().try_for_each(|operation| match operation {
            StorageOp::AppendEntry(entry) => self.append_entry(entry),
            StorageOp::AppendEntries(entries) => self.append_entries(entries),
            StorageOp::AppendOnPrefix(index, entries) => self.append_on_prefix(index, entries),
            StorageOp::SetPromise(ballot) => self.write(Change::Promise(ballot)),
            StorageOp::SetDecidedIndex(index) => self.write(Change::DecidedIndex(index)),
            StorageOp::SetAcceptedRound(ballot) => self.write(Change::AcceptedRound(ballot)),
            StorageOp::SetCompactedIdx(index) => self.write(Change::CompactedIndex(index)),
            StorageOp::Trim(index) => self.write(Change::Trim(index)),
            StorageOp::SetStopsign(stop_sign) => self.write(Change::StopSign(stop_sign)),
            StorageOp::SetSnapshot(snapshot) => self.write(Change::Snapshot(snapshot)),
        })
    }
    fn append_entry(&mut self, entry: Proposal<S>) -> StorageResult<()> {
        self.append_entries(vec![entry])
    }
    fn append_entries(&mut self, entries: Vec<Proposal<S>>) -> StorageResult<()> {
        self.write(Change::Append(entries.into_iter().map(|entry| entry.0).collect()))
    }
    fn append_on_prefix(&mut self, index: usize, entries: Vec<Proposal<S>>) -> StorageResult<()> {
        self.write(Change::Truncate(index))?;
        self.append_entries(entries)
    }
    fn trim(&mut self, index: usize) -> StorageResult<()> {
        self.write(Change::Trim(index))
    }
    fn set_promise(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(Change::Promise(ballot))
    }
    fn set_accepted_round(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(Change::AcceptedRound(ballot))
    }
    fn set_decided_idx(&mut self, index: usize) -> StorageResult<()> {
        self.write(Change::DecidedIndex(index))
    }
    fn set_compacted_idx(&mut self, index: usize) -> StorageResult<()> {
        self.write(Change::CompactedIndex(index))
    }
    fn set_snapshot(&mut self, snapshot: Option<Commands>) -> StorageResult<()> {
        self.write(Change::Snapshot(snapshot))
    }
    fn set_stopsign(&mut self, stop_sign: Option<StopSign>) -> StorageResult<()> {
        self.write(Change::StopSign(stop_sign))
    }
    fn get_entries(&self, from: usize, to: usize) -> StorageResult<Vec<Proposal<S>>> {
        Ok(self.entries(from, Some(to)))
    }
    fn get_suffix(&self, from: usize) -> StorageResult<Vec<Proposal<S>>> {
        Ok(self.entries(from, None))
    }
    fn get_log_len(&self) -> StorageResult<usize> {
        Ok(self.log.len())
    }
    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.promise)
    }
    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.accepted_round)
    }
    fn get_decided_idx(&self) -> StorageResult<usize> {
        Ok(self.decided)
    }
    fn get_compacted_idx(&self) -> StorageResult<usize> {
        Ok(self.compacted)
    }
    fn get_snapshot(&self) -> StorageResult<Option<Commands>> {
        Ok(self.snapshot.clone())
    }
    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(self.stop_sign.clone())
    }
}
