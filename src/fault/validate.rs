//! Checks a plan before the run.

use std::collections::BTreeSet;

use partita_host::{LinkFault, MessageFault, OldPlace, Simulation};
use partita_kernel::Time;

use super::ground::Ground;
use super::links::{LinkEffect, Swizzle};
use super::mistake::{PlanError, PlanMistake};
use super::nodes::NodeEffect;
use super::plan::{Effect, Fault, Plan};
use super::selector::Selector;
use super::staged::Stages;
use super::targets::{check_link_selector, check_processes, check_selector};
use super::trigger::Start;

/// Finds the first mistake in a plan for this simulation.
pub(super) fn validate(plan: &Plan, simulation: &Simulation) -> Result<(), PlanError> {
    let mut ids = BTreeSet::new();
    for fault in &plan.faults {
        let checked = if ids.insert(fault.host_id()) { check(fault, simulation) } else { Err(PlanMistake::IdTaken) };
        checked.map_err(|mistake| PlanError { fault: fault.id.clone(), mistake })?;
    }
    Ok(())
}

/// Finds the first mistake in one fault.
///
/// # Errors
/// If it is impossible on this ground. Its id is not compared with those of other faults.
pub fn check(fault: &Fault, ground: &dyn Ground) -> Result<(), PlanMistake> {
    if fault.keep.is_some() && !fault.what.takes_out() {
        return Err(PlanMistake::NothingToKeep);
    }
    match (&fault.start, fault.what.backup_taken()) {
        (Start::At(at), Some(taken)) if taken >= *at => return Err(PlanMistake::BackupTooLate),
        (Start::When(_), Some(_)) => return Err(PlanMistake::BackupOfTriggered),
        _ => {}
    }
    if let Start::When(trigger) = &fault.start {
        let service = trigger.of.as_ref().filter(|of| ground.replicas_of(of).is_none());
        if let Some(service) = service {
            return Err(PlanMistake::NoSuchService(service.clone()));
        }
    }
    if fault.lasts.is_some() && fault.what.ends_by_itself() {
        return Err(PlanMistake::EndsByItself);
    }
    if fault.lasts.is_none() && fault.what.needs_length() {
        return Err(PlanMistake::NeedsLength);
    }
    match &fault.what {
        Effect::Partition { shape, .. } => shape.check(ground),
        Effect::Links(LinkEffect::Message(_)) if fault.start != Start::At(Time::ZERO) => {
            Err(PlanMistake::CountsFromStart)
        }
        Effect::Links(effect) => check_links(effect, ground),
        Effect::Nodes { whom: selector, what } => check_nodes(*what, selector, ground),
        Effect::Staged { stages: Stages::Explicit(stages), .. } if stages.iter().any(|it| it.from >= it.until) => {
            Err(PlanMistake::NoTurn)
        }
        Effect::Staged { stages, program } => check_nodes(program.effect(), &stages.targets(), ground),
    }
}

fn check_nodes(what: NodeEffect, selector: &Selector, ground: &dyn Ground) -> Result<(), PlanMistake> {
    if what == (NodeEffect::ClockOffset { nanos: i64::MIN }) {
        return Err(PlanMistake::OffsetTooLarge);
    }
    check_selector(selector, ground)?;
    match selector {
        Selector::Nodes(nodes) if what.needs_process() => check_processes(nodes, ground),
        Selector::Nodes(_) | Selector::Replicas { .. } => Ok(()),
    }
}

fn check_links(effect: &LinkEffect, ground: &dyn Ground) -> Result<(), PlanMistake> {
    effect.check()?;
    match effect {
        LinkEffect::Disturb { links, what: LinkFault::StaleName { old_place: OldPlace::Taken(node) } } => {
            check_selector(&Selector::Nodes(vec![*node]), ground)?;
            check_processes(&[*node], ground)?;
            check_link_selector(links, ground)
        }
        LinkEffect::Disturb { links, .. } | LinkEffect::Flap { links, .. } => check_link_selector(links, ground),
        LinkEffect::SwizzleClog(Swizzle::Among(selector)) => check_selector(selector, ground),
        LinkEffect::SwizzleClog(Swizzle::Explicit(cloggings)) => {
            let nodes = cloggings.iter().map(|clogging| clogging.node).collect();
            check_selector(&Selector::Nodes(nodes), ground)
        }
        LinkEffect::Message(MessageFault { from, to, .. }) => {
            check_selector(&Selector::Nodes(vec![*from, *to]), ground)
        }
    }
}
