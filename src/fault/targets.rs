//! Validation of selectors: targets that do not exist.

use partita_host::NodeId;

use super::ground::Ground;
use super::links::LinkSelector;
use super::mistake::PlanMistake;
use super::selector::{Selector, WHOLE_PPB, Which};

pub(super) fn check_selector(selector: &Selector, ground: &dyn Ground) -> Result<(), PlanMistake> {
    let (of, which) = match selector {
        Selector::Replicas { of, which } => (of, *which),
        Selector::Nodes(nodes) => {
            let total = ground.count();
            let unknown = nodes.iter().find(|node| node.0 as usize >= total);
            return unknown.map_or(Ok(()), |&node| Err(PlanMistake::NoSuchNode(node)));
        }
    };
    let Some(replicas) = ground.replicas_of(of) else { return Err(PlanMistake::NoSuchService(of.clone())) };
    let replicas = u32::try_from(replicas.len()).unwrap_or(u32::MAX);
    match which {
        Which::Count(wanted) if wanted > replicas => Err(PlanMistake::TooMany { wanted, replicas }),
        Which::Share(ppb) if ppb > WHOLE_PPB => Err(PlanMistake::ShareAboveOne(ppb)),
        _ => Ok(()),
    }
}

pub(super) fn check_processes(nodes: &[NodeId], ground: &dyn Ground) -> Result<(), PlanMistake> {
    let has_process = |&node: &NodeId| ground.service_of(node).is_some();
    if nodes.is_empty() || nodes.iter().any(has_process) { Ok(()) } else { Err(PlanMistake::NoProcess) }
}

pub(super) fn check_link_selector(links: &LinkSelector, ground: &dyn Ground) -> Result<(), PlanMistake> {
    links.parts().into_iter().try_for_each(|selector| check_selector(selector, ground))
}
