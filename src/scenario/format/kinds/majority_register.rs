//! The settings of the kind `majority_register`.

use partita_store::{MajorityRegister, MajorityRegisterSafeguard};

use super::without::without;
use crate::reader::input::{Fields, Role, positive_duration};

pub(super) fn majority_register(fields: &mut Fields<'_>) -> Option<MajorityRegister> {
    let default = MajorityRegister::default();
    let resend_after = fields.optional(
        "resend_after",
        "The wait before a coordinator repeats its request to the replicas that have not answered.",
        positive_duration().role(Role::Timer),
        default.resend_after.to_string(),
    );
    let timeout = fields.optional(
        "timeout",
        "The time after which a coordinator gives up an operation.",
        positive_duration().role(Role::Timeout),
        default.timeout.to_string(),
    );
    let without = without(
        fields,
        "Safeguards to leave out: `read_write_back` (a read stores what it found at a majority before it answers), \
         `sync_before_ack` (a replica acknowledges a value when it is durable), `quorum_query` (a write first asks \
         a majority for the newest version).",
        MajorityRegisterSafeguard::ALL.map(|safeguard| (safeguard.name(), safeguard)),
    );
    Some(MajorityRegister { resend_after: resend_after?, timeout: timeout?, without: without? })
}
