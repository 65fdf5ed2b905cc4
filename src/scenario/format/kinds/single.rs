//! The settings of the kind `single`.

use partita_store::{Single, SingleSafeguard, SyncPolicy};

use super::without::without_or_tombstones;
use crate::reader::input::{Fields, Role, bare, kind, positive_duration, tagged};

pub(super) fn single(fields: &mut Fields<'_>) -> Option<Single> {
    let policies = vec![
        bare("always", "Before a write is acknowledged.", SyncPolicy::Always),
        kind(
            "interval",
            "At most this long after a write was acknowledged; a crash loses the writes since the last sync.",
            positive_duration().role(Role::Timer).map(SyncPolicy::Interval),
        ),
        bare("never", "Never; a crash may lose every write.", SyncPolicy::Never),
    ];
    let sync =
        fields.optional("sync", "When writes are synced to the disk.", tagged("sync policy", policies), "always");
    let without = without_or_tombstones(
        fields,
        "Safeguards to leave out: `sync_before_ack` (a write is acknowledged when it is durable, not when it is in \
         the cache of the disk).",
        SingleSafeguard::ALL.map(|safeguard| (safeguard.name(), safeguard)),
    );
    let (without, keeps_tombstones) = without?;
    Some(Single { sync: sync?, without, keeps_tombstones })
}
