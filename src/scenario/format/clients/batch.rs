//! The arrival process `batch`: a job of a fixed number of items.

use std::num::NonZeroU32;

use partita_kernel::Time;

use crate::model::client::BatchJob;
use crate::reader::input::{Fields, Role, count, duration};

/// The key of this arrival process in a scenario file.
pub(crate) const BATCH: &str = "batch";

/// The maximum number of items in a job. All items may fail at the same instant, so this must stay below the default limit
/// on events at one instant.
const MOST_ITEMS: u64 = 500_000;

pub(super) fn batch(fields: &mut Fields<'_>) -> Option<BatchJob> {
    let items = fields.required("items", "The number of operations.", count(1..=MOST_ITEMS).role(Role::Items));
    let sessions = fields.optional(
        "sessions",
        "The number of items in progress at once.",
        count(1..=1_000_000).role(Role::Load),
        1,
    );
    let at = fields.optional("at", "When the job starts, before `duration`.", duration().role(Role::Instant), "0s");
    Some(BatchJob { items: items?, sessions: NonZeroU32::new(sessions?)?, start: Time::ZERO + at? })
}
