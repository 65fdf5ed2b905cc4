//! The parts of the adapter that are specific to `omnipaxos` 0.2.0. `../src/omni_version.rs` has them for 0.2.4.

use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::messages::Message;
use omnipaxos::storage::{StopSign, Storage, StorageResult};
use omnipaxos::{OmniPaxos, ServerConfig};

use crate::omni::storage::{Change, Commands, JournaledStorage, Proposal};

pub type Index = u64;

pub fn server_defaults() -> ServerConfig {
    ServerConfig::default()
}

pub fn take_messages<const S: bool>(
    paxos: &mut OmniPaxos<Proposal<S>, JournaledStorage>,
) -> Vec<Message<Proposal<S>>> {
    paxos.outgoing_messages()
}

pub fn leader_ballot<const S: bool>(paxos: &OmniPaxos<Proposal<S>, JournaledStorage>) -> Ballot {
    paxos.get_current_leader_ballot().unwrap_or_default()
}

/// In this version, positions in the log count from the first entry that is not trimmed.
impl<const S: bool> Storage<Proposal<S>> for JournaledStorage {
    fn append_entry(&mut self, entry: Proposal<S>) -> StorageResult<u64> {
        self.append_entries(vec![entry])
    }
    fn append_entries(&mut self, entries: Vec<Proposal<S>>) -> StorageResult<u64> {
        self.write(Change::Append(entries.into_iter().map(|entry| entry.0).collect()))?;
        Ok(self.log.len() as u64)
    }
    fn append_on_prefix(&mut self, index: u64, entries: Vec<Proposal<S>>) -> StorageResult<u64> {
        self.write(Change::Truncate(self.trimmed + index as usize))?;
        self.append_entries(entries)
    }
    fn trim(&mut self, index: u64) -> StorageResult<()> {
        self.write(Change::Trim(self.trimmed + index as usize))
    }
    fn set_promise(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(Change::Promise(ballot))
    }
    fn set_accepted_round(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write(Change::AcceptedRound(ballot))
    }
    fn set_decided_idx(&mut self, index: u64) -> StorageResult<()> {
        self.write(Change::DecidedIndex(index as usize))
    }
    fn set_compacted_idx(&mut self, index: u64) -> StorageResult<()> {
        self.write(Change::CompactedIndex(index as usize))
    }
    fn set_snapshot(&mut self, snapshot: Option<Commands>) -> StorageResult<()> {
        self.write(Change::Snapshot(snapshot))
    }
    fn set_stopsign(&mut self, stop_sign: Option<StopSign>) -> StorageResult<()> {
        self.write(Change::StopSign(stop_sign))
    }
    fn get_entries(&self, from: u64, to: u64) -> StorageResult<Vec<Proposal<S>>> {
        Ok(self.entries(self.trimmed + from as usize, Some(self.trimmed + to as usize)))
    }
    fn get_suffix(&self, from: u64) -> StorageResult<Vec<Proposal<S>>> {
        Ok(self.entries(self.trimmed + from as usize, None))
    }
    fn get_log_len(&self) -> StorageResult<u64> {
        Ok(self.log.len() as u64)
    }
    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.promise)
    }
    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.accepted_round)
    }
    fn get_decided_idx(&self) -> StorageResult<u64> {
        Ok(self.decided as u64)
    }
    fn get_compacted_idx(&self) -> StorageResult<u64> {
        Ok(self.compacted as u64)
    }
    fn get_snapshot(&self) -> StorageResult<Option<Commands>> {
        Ok(self.snapshot.clone())
    }
    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(self.stop_sign.clone())
    }
}
