//! The setting `drain` of rolling faults and of `scale`.

use partita_fault::{Drain, Effect};

use crate::format::layout::Layout;
use crate::reader::input::{Fields, Role, Shape, Spanned, Tuning, duration, object};
use crate::reader::problem::{Problem, Problems};

pub(super) fn drain() -> Shape<Spanned<Drain>> {
    object(drain_times).tuned(Tuning::Policy).tuned(Tuning::Values(r#"[{"delay": "2s"}]"#)).spanned()
}

pub(crate) fn drain_times(fields: &mut Fields<'_>) -> Option<Drain> {
    let delay = fields.optional(
        "delay",
        "How long the replica goes on accepting work while its callers learn that it leaves, as a `preStop` hook that sleeps.",
        duration().role(Role::Timer),
        "5s",
    );
    let grace = fields.optional(
        "grace",
        "The time after which the process is killed even if it still has work. Like `terminationGracePeriodSeconds`, it includes `delay`.",
        duration().role(Role::Timer),
        "30s",
    );

    let drain = Drain { delay: delay?, grace: grace? };
    if drain.grace < drain.delay {
        let Drain { delay, grace } = drain;
        fields.refuse(
            "grace",
            format!("a grace of {grace} cannot include a delay of {delay}: lengthen \"grace\", or shorten \"delay\""),
        );
        return None;
    }
    Some(drain)
}

/// Reports a drain of nodes that callers cannot take off a list of interchangeable replicas.
pub(crate) fn check_drain(drain: Option<&Spanned<Drain>>, what: &Effect, layout: &Layout, problems: &mut Problems) {
    let (Some(drain), Effect::Staged { stages, .. }) = (drain, what) else { return };
    if layout.is_whole()
        && !layout.meant_by(&stages.targets()).into_iter().all(|node| layout.is_interchangeable(node))
    {
        let says = "only the replicas of a stateless service, such as a handler, can drain";
        problems.add(Problem::new(&drain.place, says).help("restart the other nodes in a fault without \"drain\""));
    }
}
