//! The targets of a fault that has started, for the resolved scenario.

use serde_json::{Value, json};

use partita_fault::{Effect, Group, LinkEffect, LinkSelector, PartitionShape, Selector, Stage, Stages, Swizzle};
use partita_host::NodeId;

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
