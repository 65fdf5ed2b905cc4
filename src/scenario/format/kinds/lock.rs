//! The settings of the kind `lock`.

use partita_store::{LockSafeguard, LockService};

use super::without::without;
use crate::reader::input::{Fields, Role, positive_duration};

pub(super) fn lock(fields: &mut Fields<'_>) -> Option<LockService> {
    let lease = fields.optional(
        "lease",
        "The time after which a lock that was not released is free again. A new leader starts it anew.",
        positive_duration().role(Role::Detector),
        "10s",
    );
    let without = without(
        fields,
        "Safeguards to leave out: `expiry` (a lease ends after its time), `release_by_token` (only the token of the \
         holder releases a lock), `growing_tokens` (tokens keep growing under a new leader).",
        [
            ("expiry", LockSafeguard::Expiry),
            ("release_by_token", LockSafeguard::ReleaseByToken),
            ("growing_tokens", LockSafeguard::GrowingTokens),
        ],
    );
    Some(LockService { lease: lease?, without: without?.into_iter().collect() })
}
