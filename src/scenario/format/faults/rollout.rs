//! The policy of a rolling fault: `max_surge`, `wait_for_ready`, and `drain`, which `scale` has too.

use partita_fault::{Drain, Effect, Rollout};

use crate::format::layout::Layout;
use crate::reader::input::{Fields, Role, Shape, Spanned, Tuning, count, duration, object};
use crate::reader::problem::{Problem, Problems};

use super::names::{Names, Unresolved};

/// The policy of a fault as written. It is empty unless the fault is a rolling one.
#[derive(Clone, Default)]
pub(crate) struct WrittenRollout {
    pub(super) drain: Option<Spanned<Drain>>,
    pub(super) waits_for_ready: bool,
    /// `None` for 0 too.
    pub(super) max_surge: Option<Spanned<u32>>,
}

pub(super) fn max_surge() -> Shape<Spanned<u32>> {
    count(0..=1_000).role(Role::Other).tuned(Tuning::Policy).tuned(Tuning::Values("[1]")).spanned()
}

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

impl WrittenRollout {
    pub(crate) const fn has_surge(&self) -> bool {
        self.max_surge.is_some()
    }

    /// Returns the service that needs spares for this policy, and their number. `layout` has the services without any spares.
    pub(crate) fn needed_spares(
        &self,
        what: &Unresolved<Effect>,
        layout: &Layout,
        problems: &Problems,
    ) -> Option<(String, u32)> {
        let max_surge = self.max_surge.as_ref()?.value;

        // The problems are reported when the fault is resolved for good.
        let what = what.resolve(&mut Names { layout: &mut layout.clone(), problems: &mut problems.of_same_source() });
        Some((replaced_service(&what, layout)?, max_surge))
    }

    /// Returns the policy for a fault with this effect; `None` if it has none. Only callers of interchangeable replicas can do without
    /// one of them, or use a spare.
    pub(crate) fn resolve(&self, what: &Effect, layout: &Layout, problems: &mut Problems) -> Option<Rollout> {
        let Effect::Staged { stages, .. } = what else { return None };
        let targets = layout.meant_by(&stages.targets());
        if let Some(drain) = &self.drain
            && layout.is_whole()
            && !targets.iter().all(|&node| layout.is_interchangeable(node) || layout.has_real_processes(node))
        {
            let says = "only the replicas of a stateless service, such as a handler, and real processes can drain";
            problems
                .add(Problem::new(&drain.place, says).help("restart the other nodes in a fault without \"drain\""));
        }

        let mut rollout = Rollout {
            drain: self.drain.as_ref().map(|drain| drain.value),
            waits_for_ready: self.waits_for_ready,
            ..Rollout::default()
        };
        if let Some(max_surge) = &self.max_surge {
            match replaced_service(what, layout) {
                Some(service) => {
                    rollout.waits_for_ready = true;
                    rollout.max_surge = max_surge.value as usize;
                    rollout.spares = layout.spares_of(&service);
                }
                None if layout.is_whole() && !targets.is_empty() => {
                    let says = "`max_surge` needs the replicas of one stateless service, such as a handler";
                    let help = "give each handler a rollout of its own, and restart stores without \"max_surge\"";
                    problems.add(Problem::new(&max_surge.place, says).help(help));
                }
                None => {}
            }
        }
        (rollout.drain.is_some() || rollout.waits_for_ready).then_some(rollout)
    }
}

/// Returns the service of the targets of a rolling fault, if they all belong to one that can have spares.
fn replaced_service(what: &Effect, layout: &Layout) -> Option<String> {
    let Effect::Staged { stages, .. } = what else { return None };
    let targets = layout.meant_by(&stages.targets());
    let first = *targets.first()?;
    let service = layout.service_of(first)?;

    let is_of_one_service = targets.iter().all(|&node| layout.service_of(node).as_ref() == Some(&service));
    (is_of_one_service && layout.is_interchangeable(first)).then_some(service)
}
