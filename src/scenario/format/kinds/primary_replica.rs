//! The settings of the kind `primary_replica`.

use std::ops::RangeInclusive;
use std::sync::Arc;

use partita_kernel::{Sampler, Span};
use partita_store::{FailoverRule, PrimaryReplica, PrimaryReplicaSafeguard, ReplicationStage, ReplicationWait};

use super::without::without_or_tombstones;
use crate::format::distribution::distribution;
use crate::model::deployable::{Deployable, deploy};
use crate::reader::input::{Fields, Role, Tuning, boolean, count, object, one_of, positive_duration, ratio};

pub(super) const REPLICAS: RangeInclusive<u32> = 1..=50;
pub(super) const USUAL_REPLICAS: u32 = 3;

/// The default time between heartbeats. It is shortened if failover needs more frequent heartbeats.
const HEARTBEAT: Span = Span::from_millis(100);

/// Returns the settings. [`deployed`] sets the number of replicas.
pub(super) fn primary_replica(fields: &mut Fields<'_>) -> Option<PrimaryReplica> {
    let apply = fields.maybe(
        "apply",
        "The core time that a replica needs for one entry of the log. It applies one entry at a time, so it falls behind \
         if writes come faster.",
        distribution().role(Role::Environment),
    );
    let wait_for = fields.maybe(
        "wait_for",
        "The confirmations that the primary needs before it acknowledges a write. Without them, replication is asynchronous.",
        object(wait_for).tuned(Tuning::Values(r#"[{"replicas": 1}, {"replicas": 2, "until": "applied"}, {"replicas": 1, "until": "applied"}]"#)),
    );
    let failover = fields.maybe(
        "failover",
        "The promotion of a replica when the primary falls silent. Without it, the first replica is always the primary.",
        object(failover).tuned(Tuning::Values(r#"[{"fence": true}, {"fence": true, "witnesses": 1}]"#)),
    );
    let heartbeat = fields.maybe(
        "heartbeat",
        "The time between the primary's heartbeats, which also detect lost messages. By default 100ms, or a fifth of \
         `failover.after` or of the lease if that is less.",
        positive_duration().role(Role::Timer),
    );
    let deduplicate = fields.optional(
        "deduplicate",
        "Whether a write that arrives again with the same idempotency key is applied once. The keys are replicated in the log.",
        boolean(),
        false,
    );
    let without = without_or_tombstones(
        fields,
        "Safeguards to leave out: `promote_most_recent` (only a replica with an up-to-date log gets votes), `persist_epoch` \
         (epoch and vote are durable before a vote is sent), `reject_old_epochs` (a voter no longer confirms the entries of an \
         earlier primary), `roll_back` (a node undoes the writes that the new primary lacks), `hide_unacknowledged` (the \
         primary shows a write only when it has satisfied `wait_for`), `lease_from_sending` (a lease begins when the heartbeat \
         is sent, not when its answer arrives), `lease_clock_bound` (a lease allows for clock drift), \
         `fenced_reads` (a read with a fencing token raises the fence of its key, too), `durable_fences` (these fences are in the log).",
        PrimaryReplicaSafeguard::ALL
            .into_iter()
            .chain(PrimaryReplicaSafeguard::OF_FENCES)
            .map(|safeguard| (safeguard.name(), safeguard)),
    );
    let ((without, keeps_tombstones), heartbeat) = (without?, heartbeat?);
    let (failover, delays) = failover?.unzip();
    let [promote_after, demote_after] = delays.unwrap_or_default();
    let mut settings = PrimaryReplica {
        replicas: USUAL_REPLICAS,
        apply: apply?,
        heartbeat: HEARTBEAT,
        wait_for: wait_for?,
        failover,
        promote_after,
        demote_after,
        deduplicate: deduplicate?,
        keeps_tombstones,
        without,
    };
    let silence = settings.allowed_silence().unwrap_or(Span::MAX);
    settings.heartbeat = heartbeat.unwrap_or(HEARTBEAT.min(Span::from_nanos(silence.as_nanos() / 5)));
    if heartbeat.is_some_and(|heartbeat| heartbeat >= silence) {
        fields.refuse(
            "heartbeat",
            format!("the primary loses its role after {silence} of silence: choose a shorter time"),
        );
        return None;
    }
    Some(settings)
}

fn wait_for(fields: &mut Fields<'_>) -> Option<ReplicationWait> {
    let replicas = fields.optional(
        "replicas",
        "The number of replicas, besides the primary, that have to confirm a write. Any of them count.",
        count(1..=*REPLICAS.end() - 1).role(Role::Quorum),
        1,
    );
    let until = fields.optional(
        "until",
        "What they confirm: that the write is `received` in memory, `synced` to their disk, or `applied` and visible to reads.",
        one_of([
            ("received", ReplicationStage::Received),
            ("synced", ReplicationStage::Synced),
            ("applied", ReplicationStage::Applied),
        ]),
        "synced",
    );
    let else_after = fields.maybe(
        "else_after",
        "The wait after which replication becomes asynchronous, until the replicas have caught up. By default a write waits \
         without limit.",
        positive_duration().role(Role::Reaction),
    );
    Some(ReplicationWait { replicas: replicas?, until: until?, else_after: else_after? })
}

/// Returns the rule, with `promote_after` and `demote_after`.
fn failover(fields: &mut Fields<'_>) -> Option<(FailoverRule, [Option<Sampler>; 2])> {
    const SHORTEST: Span = Span::from_millis(1);
    const LARGEST_DRIFT_PPB: u64 = 500_000_000;
    let after = fields.optional(
        "after",
        "The time for which a majority of the voters must not have heard the primary; at least 1ms.",
        positive_duration().role(Role::Detector),
        "5s",
    );
    let witnesses = fields.optional(
        "witnesses",
        "The number of further nodes that vote and hold no data. They are numbered after the replicas.",
        count(0..=*REPLICAS.end()).role(Role::Nodes),
        0,
    );
    let only_witnesses_vote = fields.maybe(
        "voters",
        "The nodes that count towards a majority: `all`, by default, or only the `witnesses`, as with Redis Sentinel. These promote \
         the most recent replica in reach, or an older one if the first attempts fail. Either may lack acknowledged writes, \
         whatever `wait_for` says.",
        one_of([("all", false), ("witnesses", true)]),
    );
    let promote_after = fields.maybe(
        "promote_after",
        "The time from the decision of a failover until the new primary answers; by default none.",
        distribution().role(Role::Reaction),
    );
    let demote_after = fields.maybe(
        "demote_after",
        "The time from the old primary's first contact with a newer epoch until it steps down; by default none. Until then it \
         takes writes, which are lost. With `fence` it renews no lease, and sends callers to the new primary.",
        distribution().role(Role::Reaction),
    );
    let fence = fields.optional(
        "fence",
        "Whether a primary stops answering before another can be promoted: it needs a lease, which the answers of a majority \
         to its heartbeats renew.",
        boolean(),
        false,
    );
    let bound = fields.optional(
        "clock_drift_bound",
        "With `fence`, the assumed bound on the drift of every clock; at most 50%. The lease is `after` times (1 - bound) / (1 + bound).",
        ratio(),
        "1%",
    );
    let (after, witnesses, fence, bound) = (after?, witnesses?, fence?, bound?);
    if after < SHORTEST {
        fields.refuse("after", format!("choose at least {SHORTEST}"));
        return None;
    }
    if bound > LARGEST_DRIFT_PPB {
        fields.refuse("clock_drift_bound", "the bound leaves too short a lease: choose at most 50%");
        return None;
    }
    let only_witnesses_vote = only_witnesses_vote?.unwrap_or(false);
    if only_witnesses_vote && witnesses == 0 {
        fields.refuse("witnesses", "only witnesses vote, but there are none: set \"witnesses\": 3");
        return None;
    }

    let rule = FailoverRule { after, witnesses, only_witnesses_vote, fence_drift_ppb: fence.then_some(bound) };
    Some((rule, [promote_after?, demote_after?]))
}

/// Deploys the replicas, followed by the witnesses.
pub(super) fn deployed(settings: PrimaryReplica, replicas: u32) -> Result<Arc<dyn Deployable>, String> {
    let settings = PrimaryReplica { replicas, ..settings };
    let nodes = settings.nodes();
    deploy(settings, nodes, None)
}
