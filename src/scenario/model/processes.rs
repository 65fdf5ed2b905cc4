//! The services of a scenario that run unmodified processes, and the faults that cannot apply to them.

use partita_fault::{Effect, NodeEffect, Selector, Which};
use partita_host::{CrashKeeps, DiskFault};
use partita_kernel::Gather;
use partita_store::ExternalService;
use partita_store::commands::CommandKind;

use crate::model::descriptor::JudgedBy;
use crate::model::hypothesis::Clause;
use crate::model::scenario::{ClientSpec, Scenario};
use crate::reader::problem::quoted;

const UNCHANGED_SPEED_PPB: u64 = 1_000_000_000;

#[doc(hidden)]
impl Scenario {
    pub(crate) fn external_services(&self) -> impl Iterator<Item = (&str, &dyn ExternalService)> {
        self.services().filter_map(|(name, kind)| Some((name, kind.declaration().external()?)))
    }

    /// Whether a service runs unmodified processes.
    pub fn has_processes(&self) -> bool {
        self.external_services().next().is_some()
    }

    /// Whether its real processes get a long wait for their slow work, because no `settle` is a deadline.
    pub fn waits_for_processes(&self) -> bool {
        self.has_processes() && !self.settle_is_deadline()
    }

    pub(crate) fn reads_assertions(&self) -> bool {
        self.hypothesis.clauses().iter().any(|clause| matches!(clause.what.judged_by, JudgedBy::Assertions { .. }))
    }

    /// Returns the service and the command of an expectation `test_passes`.
    pub(crate) fn test_of(&self, clause: &Clause) -> Option<(&str, &str)> {
        let (JudgedBy::Test(name), Some(subject)) = (&clause.what.judged_by, &clause.subject) else { return None };
        let (service, external) = self.external_services().find(|&(service, _)| service == subject.value)?;
        Some((service, external.find_test(&name.value).ok()?))
    }

    /// Returns the service and the command of each such expectation, without repeats.
    pub(crate) fn tests(&self) -> Vec<(&str, &str)> {
        self.hypothesis.clauses().iter().filter_map(|clause| self.test_of(clause)).distinct()
    }

    /// Returns the kinds of the commands that the operations of a client may start.
    pub(crate) fn commands_of(&self, client: &ClientSpec) -> Vec<CommandKind> {
        let Some(external) = self.services[client.service].what.declaration().external() else { return Vec::new() };
        let examples = client.examples();
        examples.iter().flat_map(|it| external.commands_for(&it.request)).map(CommandKind::of).collect()
    }

    /// Returns the reason why a fault cannot apply to the processes that it may hit.
    pub(crate) fn refusal_of_effect(&self, effect: &Effect) -> Option<String> {
        let (targets, effect) = effect_on_nodes(effect)?;
        let (service, _) = self.external_services().find(|(name, _)| self.may_select(&targets, name))?;

        let reason = if matches!(targets, Selector::Replicas { which: Which::Leader | Which::Followers, .. }) {
            "Partita does not know their leader. Name the replicas instead"
        } else {
            obstacle_to(effect)?
        };
        Some(format!("this fault cannot apply to the real processes of {}: {reason}", quoted(service)))
    }

    /// Whether chaos may draw a fault. Only a hunt follows an error of a real disk by the restart that a sound server may need.
    pub(crate) fn suits_chaos(&self, effect: &Effect) -> bool {
        let fails_real_disk = effect_on_nodes(effect).is_some_and(|(targets, effect)| {
            matches!(
                effect,
                NodeEffect::Disk(DiskFault::Errors { .. } | DiskFault::FailedSync { .. } | DiskFault::Full)
            ) && self.external_services().any(|(name, _)| self.may_select(&targets, name))
        });
        !fails_real_disk && self.refusal_of_effect(effect).is_none()
    }

    pub(crate) fn may_select(&self, selector: &Selector, service: &str) -> bool {
        match selector {
            Selector::Replicas { of, .. } => of == service,
            Selector::Nodes(nodes) => {
                let homes = self.homes();
                nodes.iter().any(|node| homes[node.0 as usize].service.as_deref() == Some(service))
            }
        }
    }
}

pub(crate) fn effect_on_nodes(effect: &Effect) -> Option<(Selector, NodeEffect)> {
    match effect {
        Effect::Nodes { whom, what } => Some((whom.clone(), *what)),
        Effect::Staged { stages, program } => Some((stages.targets(), program.effect())),
        Effect::Partition { .. } | Effect::Links(_) => None,
    }
}

pub(crate) fn wipes_disks(effect: &Effect) -> bool {
    match effect_on_nodes(effect) {
        Some((_, NodeEffect::Crash(how) | NodeEffect::Restart { how, .. })) => how.keeps == CrashKeeps::Wiped,
        _ => false,
    }
}

fn obstacle_to(effect: NodeEffect) -> Option<&'static str> {
    match effect {
        NodeEffect::Crash(how) | NodeEffect::Restart { how, .. } => {
            matches!(how.keeps, CrashKeeps::Backup { .. }).then_some("their files have no backups")
        }
        NodeEffect::Slow { cpu_ppb: UNCHANGED_SPEED_PPB, .. } => None,
        NodeEffect::Slow { .. } => Some("their computation takes no simulated time. Use pauses or latency instead"),
        NodeEffect::Disk(DiskFault::BitRot { .. } | DiskFault::Misdirection { .. }) => {
            Some("their disks never damage a sector")
        }
        NodeEffect::ClockBound { .. } => Some("they read no bound on the error of their clocks"),
        NodeEffect::Panic(_) | NodeEffect::MemoryLimit(_) => {
            Some("only a model dies in this way. Use a crash instead")
        }
        NodeEffect::Settings { .. }
        | NodeEffect::Upgrade { .. }
        | NodeEffect::Switch { .. }
        | NodeEffect::Errors(_) => Some("their settings cannot change during a run"),
        NodeEffect::Disk(
            DiskFault::Errors { .. }
            | DiskFault::FailedSync { .. }
            | DiskFault::Full
            | DiskFault::Slow { .. }
            | DiskFault::Stall,
        )
        | NodeEffect::Pause
        | NodeEffect::ClockOffset { .. }
        | NodeEffect::ClockDrift(_)
        | NodeEffect::ClockStep { .. }
        | NodeEffect::ClockSyncLoss
        | NodeEffect::Surge { .. } => None,
    }
}
