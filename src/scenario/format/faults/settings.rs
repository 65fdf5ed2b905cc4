//! Faults that replace a service's settings: `wrong_settings`, and the code that it shares with `rolling_upgrade`.

use std::sync::Arc;

use serde_json::json;

use crate::format::intensity::{ChaosTarget, FaultTemplate, Keeps, crashes, template};
use crate::format::machine::upgraded_machine;
use crate::model::deployable::Deployable;
use crate::reader::input::{Spanned, named, object};
use crate::reader::problem::Problem;
use partita_fault::{Effect, NodeEffect, family};
use partita_host::{MachineSize, MachineUpgrade, NodeId};

use super::entry::{FamilyEntry, FaultFields, Harm};
use super::names::{Names, Unresolved};

pub(super) const ENTRIES: &[FamilyEntry] = &[FamilyEntry {
    family: family("wrong_settings"),
    harm: Harm::Kills,
    read: |fault| {
        let targets = fault.nodes();
        let to = other_settings(fault);
        let when = fault.when();
        let (targets, to) = (targets?, to?);
        let wrong = Unresolved::new(move |names| {
            // The targets do not depend on the index of the settings, so 0 serves as a placeholder.
            let selector = names.targets(&targets, NodeEffect::Settings { settings: 0 });
            let nodes = names.layout.meant_by(&selector);
            Effect::Nodes { whom: selector, what: NodeEffect::Settings { settings: number(&nodes, &to, names) } }
        });
        Some((wrong, when?))
    },
    chaos: &[FaultTemplate {
        strength: Some(([2, 4, 10], "times the configured timings")),
        keeps: Keeps::AsTolerated,
        ..template("settings", slow_timings, |of, times| json!({ "where": of.one(), "to": of.slower(times) }))
    }],
}];

/// Whether a service tolerates replicas with longer timings.
pub(super) fn slow_timings(of: &ChaosTarget<'_>) -> bool {
    crashes(of) && !of.tolerance.timings.is_empty()
}

/// New settings of a service's kind, of its machines, or of both.
#[derive(Clone)]
pub(super) struct Replacement {
    kind: Option<Arc<dyn Deployable>>,
    host: MachineSize,
}

/// The settings that replace a service's own.
pub(super) fn other_settings(fault: &mut FaultFields<'_, '_>) -> Option<Spanned<Replacement>> {
    let services = fault.services.clone();
    let other = named("settings", move || {
        let services = services.clone();
        object(move |fields| {
            let kind = fields.kind_unless("host", "service", &services);
            let host = fields.maybe(
                "host",
                "The settings of its machines that change; the others keep their values. With `host`, the kind may be left \
                 out, and then keeps its settings.",
                upgraded_machine(),
            );
            Some(Replacement { kind: kind?, host: host?.unwrap_or_default() })
        })
    });
    fault.required("to", other.spanned())
}

/// Registers the replacement settings and returns their index. The nodes must be replicas of a single service, and the
/// settings must be for that kind of service.
pub(super) fn number(nodes: &[NodeId], to: &Spanned<Replacement>, names: &mut Names<'_>) -> u32 {
    let mut services: Vec<_> = nodes.iter().filter_map(|&node| names.layout.service_of(node)).collect();
    services.dedup();
    let added = match &services[..] {
        [service] => {
            let Replacement { kind, host } = to.value.clone();
            let upgrade = MachineUpgrade { size: host, is_alone: kind.is_none() };
            names.layout.replacements.push((service.clone(), to.place.pointer.clone()));
            let added = names.layout.add_upgrade(service, kind.as_ref(), upgrade);
            added.map_err(|why| format!("\"{service}\" {why}"))
        }
        // Unknown names have already been reported.
        [] => Ok(0),
        _ => Err("settings belong to one service, but this fault hits several".to_owned()),
    };
    added.unwrap_or_else(|says| {
        names.problems.add(Problem::new(&to.place, says));
        0
    })
}
