//! The kind `raft_rs`: its settings, and the faults that it should tolerate.

mod replica;
mod storage;

use partita::prelude::*;
use partita::scenario::input::{boolean, count, one_of};
use raft::{Config, ReadOnlyOption};

use crate::registers::Operation;
use replica::Replica;

#[derive(Clone)]
struct RaftRs {
    config: Config,
    /// Whether reads are log entries. Otherwise they use `read_index`, at any replica.
    logs_reads: bool,
    /// The number of initial voters; `None` for all replicas.
    members: Option<u32>,
    snapshot_after: u64,
}

pub fn register(registry: Registry) -> Registry {
    registry.with("raft_rs", "Registers on the crate `raft` (tikv/raft-rs).", 3..=9, |fields| {
        let modes =
            [("safe", Some(ReadOnlyOption::Safe)), ("lease_based", Some(ReadOnlyOption::LeaseBased)), ("log", None)];
        let reads = fields.optional("reads", "The `ReadOnlyOption`, or reads as log entries.", one_of(modes), "safe");
        let mut flag = |name: &str| fields.optional(name, "See `raft::Config`.", boolean(), false);
        let (check_quorum, pre_vote) = (flag("check_quorum"), flag("pre_vote"));
        let (batch_append, skip_bcast_commit) = (flag("batch_append"), flag("skip_bcast_commit"));
        let size = fields.optional("max_size_per_msg", "See `raft::Config`.", count(0..=1_u64 << 30), 0);
        let inflight = fields.optional("max_inflight_msgs", "See `raft::Config`.", count(1..=1_024_u32), 256);
        let members = fields.maybe("members", "The number of initial voters; by default all.", count(1..=9));
        let snapshot_after =
            fields.optional("snapshot_after", "The entries between snapshots.", count(1..=1_000_000_u64), 1_000);
        let config = Config {
            read_only_option: reads?.unwrap_or_default(),
            check_quorum: check_quorum?,
            pre_vote: pre_vote?,
            batch_append: batch_append?,
            skip_bcast_commit: skip_bcast_commit?,
            max_size_per_msg: size?,
            max_inflight_msgs: inflight? as usize,
            ..Config::new(1)
        };
        Some(RaftRs { config, logs_reads: reads?.is_none(), members: members?, snapshot_after: snapshot_after? })
    })
}

impl Protocol for RaftRs {
    type Node = Replica;

    fn node(&self, birth: Birth) -> Replica {
        Replica::new(self.clone(), birth)
    }

    fn refuses(&self, replicas: u32) -> Option<String> {
        let too_many = self.members.filter(|&members| members > replicas);
        let too_many = too_many.map(|members| format!("{members} of them are set to be initial voters"));
        too_many.or_else(|| self.config.validate().err().map(|error| error.to_string()))
    }

    /// A lease relies on the ticks of all replicas advancing at the same rate.
    fn tolerates(&self) -> Tolerance {
        let asynchronous = Tolerance::asynchronous(Crashes::All);
        match self.config.read_only_option {
            ReadOnlyOption::Safe => asynchronous,
            ReadOnlyOption::LeaseBased => Tolerance { pauses: false, drift_ppb: 0, ..asynchronous },
        }
    }

    fn understands(&self, request: &Request) -> bool {
        Operation::of(request).is_some() || !self.is_about_objects(request)
    }

    fn is_about_objects(&self, request: &Request) -> bool {
        !matches!(request, Request::Custom { .. })
    }

    fn can_serve(&self, _: &Request, contact: NodeId, reachable: &NodeSet, replicas: &[NodeId]) -> bool {
        reachable.contains(contact) && reachable.majority_of(replicas)
    }

    fn reads_wall_clock(&self) -> bool {
        false
    }

    fn recovers(&self) -> bool {
        true
    }

    fn roles(&self) -> &'static [&'static str] {
        &["candidate", "follower", "leader"]
    }

    fn rare_paths(&self) -> &'static [&'static str] {
        &[replica::INSTALLED_SNAPSHOT, replica::JOINT_CONSENSUS, replica::REMOVED_LEADER]
    }
}
