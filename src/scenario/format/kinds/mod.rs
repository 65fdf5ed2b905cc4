//! The built-in kinds of service and the readers of their settings, one file for each.

mod cache;
mod dependencies;
mod handler;
mod health;
mod lock;
mod locked;
mod majority_register;
mod primary_replica;
mod queue;
mod quorum;
mod raft;
mod side_call;
mod single;
mod source;
mod steps;
mod topic;
mod transactional;
mod undo;
mod without;

use partita_store::{PrimaryReplica, Protocol, Queue, Single};

use crate::model::policies::Policies;
use crate::model::registry::Registry;
use crate::model::service::MOST_HANDLERS;

impl Registry {
    /// Returns the built-in kinds whose settings can name a balancer or a guard.
    pub(crate) fn of_callers(policies: &Policies) -> Self {
        let [of_handler, of_cache] = [policies; 2].map(Policies::clone);
        Self::new()
            .with(
                "handler",
                "A service in front of others: it works, waits, and passes requests on.",
                1..=MOST_HANDLERS,
                move |fields| handler::handler(fields, &of_handler),
            )
            .with_either(
                "cache",
                "A cache in front of another service, or beside it: it answers reads from memory for a while.",
                1..=1_001,
                move |fields| cache::cache(fields, &of_cache),
            )
    }

    /// Every built-in kind.
    #[must_use]
    pub fn standard() -> Self {
        Self::of_callers(&Policies::default())
        .add(
            "queue",
            "A queue that captures requests for the workers of a `handler`. With several replicas, its messages are in their Raft log.",
            1..=1_001,
            Queue::rare_points(),
            queue::queue,
            queue::deployed,
        )
        .with(
            "topic",
            "A partitioned log that consumer groups of `handler` replicas read, as in Kafka. Its replicas keep it in their Raft log.",
            1..=1_001,
            topic::topic,
        )
        .with(
            "single",
            "One node with a write-ahead log: a store of registers, append logs, sets and counters.",
            Single::REPLICAS..=Single::REPLICAS,
            single::single,
        )
        .with("lock", "Locks with leases and fencing tokens, in a Raft log. The step `locked` of a `handler` takes them.", 3..=1_001, lock::lock)
            .with(
                "majority_register",
            "Registers that majorities of the replicas read and write, without a leader (Attiya, Bar-Noy, Dolev \
             1995).",
            3..=1_001,
            majority_register::majority_register,
        )
        .add_with_default(
            "primary_replica",
            "A primary that ships its log to replicas, as in PostgreSQL, MySQL or Redis: a store of registers, append logs, sets \
             and counters. `replicas` includes the primary.",
            (primary_replica::USUAL_REPLICAS, primary_replica::REPLICAS),
            PrimaryReplica::rare_points(),
            primary_replica::primary_replica,
            primary_replica::deployed,
        )
        .with(
            "quorum",
            "A store without a leader that stays writeable: R and W of N replicas answer, and versions are \
             reconciled later (Dynamo, 2007).",
            3..=100,
            quorum::quorum,
        )
        .with(
            "raft",
            "A replicated state machine with a leader (Ongaro 2014).",
            3..=1_001,
            raft::raft,
        )
        .with(
            "transactional",
            "Objects on shards, and transactions across them with snapshots and two-phase commit.",
            3..=100,
            transactional::transactional,
        )
        .marked_as_built_in()
    }
}
