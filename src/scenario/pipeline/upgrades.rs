//! The designs that the upgrades of a file lead to. A hunt replaces the faults of its file, so it would never see them.

use serde_json::Value;

use crate::format::chaos::CHAOS;
use crate::model::registry::Registry;
use crate::model::scenario::Scenario;
use crate::reader::document::Document;
use crate::reader::tree::escaped;

/// A design after an upgrade, and after those that its file lists before it.
pub struct UpgradedDesign {
    /// The name of the upgraded service.
    pub service: String,
    /// The pointers and values that turn the file into this design.
    pub changes: Vec<(String, String)>,
    /// The file with those changes.
    pub document: Document,
    /// The scenario of that file.
    pub scenario: Scenario,
}

#[doc(hidden)]
impl Scenario {
    /// Returns the different designs that follow from the upgrades of this scenario, which was read from `document`.
    ///
    /// # Errors
    /// If the settings of an upgrade are valid only beside the old ones.
    pub fn upgraded_designs(&self, document: &Document, registry: &Registry) -> Result<Vec<UpgradedDesign>, String> {
        let mut upgraded = document.clone();
        let mut changes = Vec::new();
        let mut designs = Vec::<UpgradedDesign>::new();

        for (service, pointer) in &self.replacements {
            let Some(fault) = pointer.strip_suffix("/rolling_upgrade/to").and_then(|it| self.resolved.pointer(it))
            else {
                continue;
            };
            if fault["muted"] == true || fault["nemesis"] == CHAOS {
                continue;
            }

            let written = upgraded.tree().to_value();
            let to = written.pointer(pointer).filter(|to| to.is_object()).unwrap_or(&fault["rolling_upgrade"]["to"]);
            let own = self.changes_to(&written, service, to);

            let invalid = |reason: String| {
                format!("the design after the upgrade of \"{service}\" is not valid on its own: {reason}")
            };
            upgraded = upgraded
                .set_all(own.iter().map(|(pointer, json)| (pointer.as_str(), json.as_str())))
                .map_err(invalid)?;
            let scenario = Self::read(&upgraded, registry).map_err(|problems| invalid(problems.to_string()))?;
            changes.extend(own);

            let has_same_services = |known: &Self| known.resolved["services"] == scenario.resolved["services"];
            if !has_same_services(self) && !designs.iter().any(|design| has_same_services(&design.scenario)) {
                designs.push(UpgradedDesign {
                    service: service.clone(),
                    changes: changes.clone(),
                    document: upgraded.clone(),
                    scenario,
                });
            }
        }
        Ok(designs)
    }

    /// Returns the changes that give a service the settings of an upgrade.
    fn changes_to(&self, written: &Value, service: &str, to: &Value) -> Vec<(String, String)> {
        let place = format!("/services/{}", escaped(service));
        let mut changes = Vec::new();

        // A parameter may stand for a whole service, or for all of them.
        if !written.pointer(&place).is_some_and(Value::is_object) {
            changes.push(("/services".to_owned(), self.resolved["services"].to_string()));
        }

        let kind = self.kind_of(service).unwrap_or_default();
        if let Some(settings) = to.get(kind) {
            changes.push((format!("{place}/{}", escaped(kind)), settings.to_string()));
        }
        if let Some(changed) = to["host"].as_object() {
            let own = &written["services"][service]["host"];
            let known = if own.is_string() || !written["services"][service].is_object() {
                &self.resolved["services"][service]["host"]
            } else {
                own
            };
            let mut host = known.as_object().cloned().unwrap_or_default();
            host.extend(changed.clone());
            changes.push((format!("{place}/host"), Value::from(host).to_string()));
        }
        changes
    }
}
