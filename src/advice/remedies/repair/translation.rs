//! The part of a design's repair that applies to a kept failure. Shrinking drops clients, services and steps, and a hunt splits clients.

use std::collections::BTreeSet;

use serde_json::json;

use partita_scenario::{DRIVER_FIELDS, Document, Registry, Scenario};

use crate::remedies::change::{Action, Change, Edit, Versions, edits, is_within};
use crate::remedies::trial::Original;

use super::variant::single_changes;

/// A kept failure, and the design in which it was found.
pub struct KeptFile<'a> {
    file: Original,
    scenario: &'a Scenario,
    design: &'a Scenario,
}

impl<'a> KeptFile<'a> {
    pub fn new(document: &Document, registry: &Registry, scenario: &'a Scenario, design: &'a Scenario) -> Self {
        Self { file: Original::new(document.clone(), registry, scenario), scenario, design }
    }

    /// Whether a pointer names a setting of a design that a repair could change.
    pub fn is_setting_of(design: &Scenario, pointer: &str) -> bool {
        let changes = single_changes(&design.resolved, design, &BTreeSet::new());
        // No repair gives a plain client a driver, but a user may.
        let selects_driver = pointer.starts_with("/clients/")
            && pointer.rsplit_once('/').is_some_and(|(_, name)| DRIVER_FIELDS.contains(&name));
        selects_driver || changes.iter().any(|change| is_within(pointer, &change.target))
    }

    /// Returns the edits that make changes of the design in this file, without those for which it has no place.
    pub fn edits_for(&self, changes: &[Change]) -> Vec<Edit> {
        let mut made = Vec::new();
        for change in changes {
            for counterpart in self.counterparts(&made, change) {
                made.push(counterpart);
                if self.file.edited(&edits(&made)).is_none() {
                    made.pop();
                }
            }
        }
        edits(&made)
    }

    /// Returns the edits that mute those of the faults with these ids that this file has.
    pub fn edits_muting(&self, ids: &[String]) -> Vec<Edit> {
        let faults = self.scenario.resolved["faults"].as_array().into_iter().flatten().enumerate();
        let named = faults.filter(|(_, fault)| ids.iter().any(|id| fault["id"] == *id));
        named.map(|(place, _)| Edit { pointer: format!("/faults/{place}/muted"), value: json!(true) }).collect()
    }

    /// Returns the same change for each part of this file that stands for its owner.
    fn counterparts(&self, made: &[Change], change: &Change) -> Vec<Change> {
        let Some((document, scenario)) = self.file.edited(&edits(made)) else { return Vec::new() };
        let file = document.tree().to_value();
        let mut alike = single_changes(&file, &scenario, &BTreeSet::new());
        alike.retain(|it| {
            self.design.owner_behind(&it.owner) == change.owner
                && (&it.callee, &it.context, &it.setting) == (&change.callee, &change.context, &change.setting)
        });

        let owners: BTreeSet<_> = alike.iter().map(|it| &it.owner).collect();
        let of_owner = |owner: &str| {
            let own = alike.iter().filter(|it| it.owner == owner);
            let closest = own.min_by_key(|it| (it.target != change.target, it.action != change.action))?;
            let value = match &change.action {
                action if *action == closest.action => return Some(closest.clone()),
                Action::Set { to, .. } => to.clone().unwrap_or_default(),
                _ if change.edit.pointer == change.target => change.edit.value.clone(),
                _ => return None,
            };
            let edit = Versions { file: &file, resolved: &scenario.resolved }.edit(&closest.target, value);
            Some(Change { edit, ..closest.clone() })
        };
        owners.into_iter().map(String::as_str).filter_map(of_owner).collect()
    }
}
