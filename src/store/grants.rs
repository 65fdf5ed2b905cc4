//! The leases and group memberships that nodes show to checks, as facts of their views. One that its holder no longer uses has to
//! expire, so a run is not over before that.

use partita_host::View;

/// The name of a fact of a lock service, whose value is the name of a node that holds a lease.
pub const LEASE_HOLDER: &str = "lease holder";

/// The name of a fact that identifies a process in a consumer group. The source of the group shows all members, and each member itself.
pub const GROUP_MEMBER: &str = "group member";

/// Adds the fact [`GROUP_MEMBER`] to a view for checks.
pub fn show_group_member(group: &str, process: u64, view: &mut View) {
    if view.is_for_checks {
        view.fact(GROUP_MEMBER, format!("{group}/{process}"));
    }
}
