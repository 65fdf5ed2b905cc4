//! The settings of the kind `transactional`.

use partita_store::{Isolation, Transactional, TransactionalSafeguard};

use super::without::without;
use crate::reader::input::{Fields, Role, bare, positive_duration, tagged};

pub(super) fn transactional(fields: &mut Fields<'_>) -> Option<Transactional> {
    let default = Transactional::default();
    let levels = vec![
        bare(
            "serializable",
            "The data that was committed when it began; its reads must still be current at its commit.",
            Isolation::Serializable,
        ),
        bare(
            "snapshot",
            "The data that was committed when it began; the first to commit a write wins.",
            Isolation::Snapshot,
        ),
        bare("read_committed", "The data that is committed at the time of each read.", Isolation::ReadCommitted),
        bare("read_uncommitted", "Uncommitted data too, which may never be committed.", Isolation::ReadUncommitted),
    ];
    let isolation = fields.optional(
        "isolation",
        "The isolation level: what a transaction sees of other transactions.",
        tagged("isolation", levels),
        "serializable",
    );
    let resend_after = fields.optional(
        "resend_after",
        "The wait before an unanswered request is repeated.",
        positive_duration().role(Role::Timer),
        default.resend_after.to_string(),
    );
    let timeout = fields.optional(
        "timeout",
        "The time after which a coordinator gives up a transaction.",
        positive_duration().role(Role::Timeout),
        default.timeout.to_string(),
    );
    let without = without(
        fields,
        "Safeguards to leave out: `durable_prepare` (a shard votes yes when the prepared writes are durable), \
         `durable_decision` (a coordinator sends a decision when it is durable), `wait_for_prepared` (a read in a \
         snapshot waits for the outcome of prepared writes that may belong to it), `first_committer_wins` (a \
         transaction aborts if another has written the same object since its snapshot), `read_validation` (a \
         serializable transaction aborts if what it read has changed).",
        TransactionalSafeguard::ALL.map(|safeguard| (safeguard.name(), safeguard)),
    );
    Some(Transactional { isolation: isolation?, resend_after: resend_after?, timeout: timeout?, without: without? })
}
