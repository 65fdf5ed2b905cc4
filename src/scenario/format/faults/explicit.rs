//! The fields of a fault that are known only after its run, for the resolved scenario.

use serde_json::{Value, json};

use partita_fault::{
    Drain, Effect, Fault, Group, LinkEffect, LinkSelector, NodeEffect, PartitionShape, Program, Selector, Stage,
    Stages, Swizzle,
};
use partita_host::{DiskAccess, DiskFault, LinkFault, NodeId};
use partita_kernel::{Span, SplitMix64};

use super::nodes::KEEPS;

/// Returns the fields that name a started fault's actual targets. They replace the file's fields; `None` removes a field.
pub(crate) fn explicit(effect: &Effect, name: &dyn Fn(NodeId) -> String) -> Vec<(&'static str, Option<Value>)> {
    let list = |selector: &Selector| match selector {
        Selector::Nodes(nodes) => json!(nodes.iter().map(|&node| name(node)).collect::<Vec<_>>()),
        // The fault has not started, so the field stays as it is.
        Selector::Replicas { .. } => Value::Null,
    };
    let side = |group: &Group| match group {
        Group::Of(selector) => list(selector),
        Group::Rest => json!("rest"),
    };
    // If any part is unresolved, keep the file's field: a list that contains null would be less informative.
    let whole = |parts: Vec<Value>| if parts.contains(&Value::Null) { Value::Null } else { parts.into() };
    let pairs = |links: &LinkSelector| {
        let LinkSelector::Pairs(pairs) = links else { return Value::Null };
        let pair = |(from, to): &(Selector, Selector)| match (list(from), list(to)) {
            (Value::Null, _) | (_, Value::Null) => Value::Null,
            (from, to) => json!({ "from": from, "to": to }),
        };
        whole(pairs.iter().map(pair).collect())
    };
    let step = |stage: &Stage| {
        let Stage { node, from, until } = *stage;
        json!({ "node": name(node), "from": from.to_string(), "until": until.to_string() })
    };
    let mut fields = match effect {
        Effect::Nodes { whom: selector, .. } => vec![("where", Some(list(selector)))],
        Effect::Staged { stages: Stages::Explicit(stages), .. }
        | Effect::Links(LinkEffect::SwizzleClog(Swizzle::Explicit(stages))) => {
            vec![("where", None), ("steps", Some(stages.iter().map(step).collect()))]
        }
        Effect::Links(LinkEffect::Disturb { links, .. } | LinkEffect::Flap { links, .. }) => {
            vec![("links", Some(pairs(links)))]
        }
        Effect::Partition { shape: PartitionShape::Groups(groups), .. } => {
            vec![("pattern", None), ("groups", Some(whole(groups.iter().map(side).collect())))]
        }
        Effect::Partition { shape: PartitionShape::OneWay { from, to }, .. } => {
            vec![("from", Some(side(from))), ("to", Some(side(to)))]
        }
        Effect::Partition { shape: PartitionShape::Links(links), .. } => {
            vec![("links", Some(pairs(links))), ("pattern", None)]
        }
        Effect::Partition { shape: PartitionShape::Drawn { .. }, .. }
        | Effect::Staged { stages: Stages::Drawn(_), .. }
        | Effect::Links(LinkEffect::SwizzleClog(Swizzle::Among(_)) | LinkEffect::Message(_)) => Vec::new(),
    };
    fields.retain(|(_, value)| *value != Some(Value::Null));
    fields
}

/// Returns the entry of a fault that a tour has added, without its targets; `None` for an effect that no tour has.
pub(crate) fn entry_of_tour(fault: &Fault) -> Option<Value> {
    let number = |ppb: u64| ppb as f64 / 1e9;
    let mut settings = match &fault.what {
        Effect::Partition { .. } => json!({}),
        Effect::Nodes { what, .. } => match *what {
            NodeEffect::Pause | NodeEffect::Disk(DiskFault::Full | DiskFault::Stall) => json!({}),
            NodeEffect::Crash(how) => {
                let (keeps, _) = KEEPS.into_iter().find(|&(_, keeps)| keeps == how.keeps)?;
                json!({ "silent": how.silent, "disk_keeps": keeps })
            }
            NodeEffect::ClockOffset { nanos } => {
                let sign = if nanos < 0 { "-" } else { "" };
                json!({ "by": format!("{sign}{}", Span::from_nanos(nanos.unsigned_abs())) })
            }
            NodeEffect::Disk(DiskFault::Slow { factor_ppb }) => json!({ "factor": number(factor_ppb) }),
            NodeEffect::Disk(DiskFault::FailedSync { ppb, drops }) => json!({ "share": number(ppb), "drops": drops }),
            NodeEffect::Disk(DiskFault::Errors { of, ppb }) => {
                let of = match of {
                    DiskAccess::Reads => "reads",
                    DiskAccess::Writes => "writes",
                    DiskAccess::Both => "both",
                };
                json!({ "of": of, "share": number(ppb) })
            }
            _ => return None,
        },
        Effect::Links(LinkEffect::Disturb { what: LinkFault::Connections { ppb, .. }, .. }) => {
            json!({ "how": "reset", "share": number(*ppb) })
        }
        Effect::Links(LinkEffect::Disturb { what: LinkFault::Latency { add, .. }, .. }) => {
            // The delay is a constant.
            json!({ "add": add.sample(&mut SplitMix64::new(0)).to_string() })
        }
        Effect::Staged { program: Program::RollingRestart { how, .. }, .. } => {
            let (keeps, _) = KEEPS.into_iter().find(|&(_, keeps)| keeps == how.keeps)?;
            let Drain { delay, grace } = fault.rollout.as_ref()?.drain?;
            json!({ "disk_keeps": keeps, "drain": { "delay": delay.to_string(), "grace": grace.to_string() } })
        }
        Effect::Links(_) | Effect::Staged { .. } => return None,
    };

    settings["at"] = json!(fault.start.instant()?.to_string());
    if let Some(lasts) = fault.lasts {
        settings["for"] = json!(lasts.to_string());
    }
    Some(json!({ "id": fault.id, "nemesis": fault.nemesis, "may_miss": true, fault.what.kind(): settings }))
}
