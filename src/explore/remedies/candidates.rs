//! The candidate changes of a scenario, found by walking its services and clients together with the schema.
//!
//! The schema says which values a setting can have, and its keyword `$tuning` has the exceptions that the shapes declare. This file
//! knows no kind of service and no guard. A candidate may be invalid in combination with other settings; the reader rejects it then.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use partita_kernel::Span;
use partita_scenario::{duration, escaped};

use super::change::{Action, Change, Relevance, Tier, Versions, is_within, kind_of, set};
use super::validation::family;
use super::values::{Step, is_scalar, shifted_ranges, steps, with_times};

const TUNING: &str = "$tuning";

/// The position of the walk.
#[derive(Clone)]
struct Place<'a> {
    owner: &'a str,
    callee: Option<String>,
    setting: String,
    /// The name that the outermost list has for its elements, such as `health.readiness` for the steps of a probe.
    context: Option<String>,
    /// The kind of guard that is added nowhere within this place.
    barred: Option<&'a str>,
    /// The pointer into the resolved scenario.
    pointer: String,
}

impl<'a> Place<'a> {
    const fn new(owner: &'a str, pointer: String) -> Self {
        Self { owner, callee: None, setting: String::new(), context: None, barred: None, pointer }
    }

    fn field(&self, name: &str) -> Self {
        let setting = if self.setting.is_empty() { name.to_owned() } else { format!("{}.{name}", self.setting) };
        Self { setting, ..self.child(name) }
    }

    fn child(&self, token: &str) -> Self {
        Self { pointer: format!("{}/{}", self.pointer, escaped(token)), ..self.clone() }
    }
}

struct Walk<'a> {
    schema: &'a Value,
    versions: Versions<'a>,
    /// The services whose number of replicas stays.
    pinned: &'a BTreeSet<String>,
    /// The shortest timeout of a client.
    timeout: Span,
    changes: Vec<Change>,
}

/// Returns the candidate changes of the services, the clients, the placement and the rollouts, in the order of the file.
pub(super) fn candidates(schema: &Value, versions: Versions<'_>, pinned: &BTreeSet<String>) -> Vec<Change> {
    let members = |name: &str| versions.resolved[name].as_object().into_iter().flatten();
    let timeouts = members("clients").filter_map(|(_, client)| duration(client["timeout"].as_str()?).ok());
    let timeout = timeouts.min().unwrap_or(Span::from_secs(1));
    let mut walk = Walk { schema, versions, pinned, timeout, changes: Vec::new() };
    for part in ["services", "clients"] {
        for (owner, value) in members(part) {
            let place = Place::new(owner, format!("/{part}/{}", escaped(owner)));
            walk.setting(&schema["properties"][part]["additionalProperties"], Some(value), &place, true);
        }
    }
    members("services").for_each(|(name, service)| walk.placement(name, service));
    walk.policies();

    // A swarm draws these values, so an edit there would be overwritten, or would stop the variation.
    let varied: Vec<_> =
        versions.resolved["swarm"]["vary"].as_object().into_iter().flat_map(|it| it.keys()).collect();
    let varies_parameters = varied.iter().any(|pointer| is_within(pointer, "/parameters") || *pointer == "/variant");
    walk.changes.retain(|Change { edit, .. }| {
        let overlaps = |other: &&String| is_within(other, &edit.pointer) || is_within(&edit.pointer, other);
        !(varied.iter().any(overlaps) || varies_parameters && versions.is_reference(&edit.pointer))
    });
    walk.changes
}

fn contains(list: &Value, word: &str) -> bool {
    list.as_array().is_some_and(|list| list.iter().any(|it| it == word))
}

impl<'a> Walk<'a> {
    /// Returns the forms that a value of this schema can have.
    fn forms(&self, schema: &'a Value) -> Vec<&'a Value> {
        let name = schema["$ref"].as_str().and_then(|path| path.strip_prefix("#/$defs/"));
        match (name, schema["anyOf"].as_array()) {
            (Some(name), _) => self.forms(&self.schema["$defs"][name]),
            (_, Some(forms)) if !is_scalar(schema) => {
                forms.iter().filter(|form| form[TUNING]["fixed"] != true).flat_map(|form| self.forms(form)).collect()
            }
            _ => vec![schema],
        }
    }

    /// Adds the candidates of a setting and of its parts. `value` is `None` if the setting is left out.
    fn setting(&mut self, schema: &'a Value, value: Option<&Value>, place: &Place<'_>, is_required: bool) {
        let tuning = &schema[TUNING];
        if tuning["fixed"] == true || value.is_some_and(|value| *value == tuning["keeps"]) {
            return;
        }
        if let (None, Some(values)) = (value, tuning["values"].as_array()) {
            return values.iter().for_each(|it| self.step(schema, None, Step::choice(it.clone()), place));
        }
        if tuning["only_removed"] == true {
            return value.into_iter().for_each(|value| self.reset(schema, value, place));
        }

        for other in tuning["other_kinds"].as_array().into_iter().flatten() {
            if value.map(kind_of) != Some(kind_of(other)) {
                self.step(schema, value, Step::choice(other.clone()), place);
            }
        }
        if tuning["stack"].is_object() {
            self.stack(tuning, value, place);
        }
        if let (Some(Value::Array(elements)), Some(field)) = (value, tuning["may_drop"].as_str()) {
            self.drop_calls(elements, field, place);
        }
        if let (Some(Value::Array(left_out)), true) = (value, tuning["safeguards"] == true) {
            for safeguard in left_out {
                let rest = left_out.iter().filter(|it| *it != safeguard).cloned().collect();
                self.add(place, Action::Restore(kind_of(safeguard).to_owned()), rest, Tier::Safeguard);
            }
            return;
        }
        let forms = self.forms(schema);
        let declared =
            forms.iter().copied().find(|form| form["properties"].is_object()).zip(tuning["short_for"].as_str());
        if let Some((long, field)) = declared.or(long_form(&forms)).filter(|_| !value.is_some_and(Value::is_object)) {
            return self.short_form((long, field), value, place);
        }
        // The long form has the choice in one of its fields.
        let is_long = long_form(&forms).is_some();
        let scalars: Vec<_> = forms.iter().filter(|form| is_scalar(form) && !is_long).collect();
        // A bare name in a list of kinds, such as a step, is not a setting with alternatives.
        let is_element = place.pointer.rsplit('/').next().is_some_and(|token| token.parse::<usize>().is_ok());
        for form in scalars.iter().filter(|_| !is_element) {
            for step in steps(form, value, self.timeout) {
                self.step(schema, value, step, place);
            }
        }
        if let (Some(value), false) =
            (value, scalars.is_empty() || is_required || value.is_some_and(Value::is_object))
        {
            self.reset(schema, value, place);
        }
        for form in forms {
            match (form["type"].as_str(), value) {
                (Some("object"), Some(object @ Value::Object(_))) => self.object(form, tuning, object, place),
                (Some("object"), None) if may_be_empty(form) => {
                    self.step(schema, None, Step::choice(json!({})), place);
                }
                (Some("array"), Some(Value::Array(elements))) => {
                    let outer = place.setting.rsplit_once('.').map_or("", |(outer, _)| outer);
                    let context = place.context.clone().or_else(|| Some(outer.to_owned()));
                    let barred = tuning["never_adds"].as_str().or(place.barred);
                    let list = Place { setting: String::new(), context, barred, ..place.clone() };
                    for (index, element) in elements.iter().enumerate() {
                        let place = list.child(&index.to_string());
                        self.setting(&form["items"], Some(element), &place, true);
                    }
                }
                _ => {}
            }
        }
    }

    /// Adds the candidates of the fields of an object. `outer` has the declarations of the field that holds it.
    fn object(&mut self, schema: &'a Value, outer: &Value, object: &Value, place: &Place<'_>) {
        let declared = |keyword: &str| schema[TUNING].get(keyword).or_else(|| outer.get(keyword));
        let extended_if = declared("extended_if").and_then(Value::as_str);
        let is_extended = extended_if.is_none_or(|field| object.get(field).is_some());
        let callee = extended_if.and_then(|field| object[field].as_str()).map(str::to_owned);
        let place = Place { callee: callee.or_else(|| place.callee.clone()), ..place.clone() };
        let is_kind =
            |name: &str| schema["oneOf"].as_array().into_iter().flatten().any(|it| contains(&it["required"], name));
        for step in shifted_ranges(object) {
            self.step(schema, Some(object), step, &place);
        }
        for (name, field) in schema["properties"].as_object().into_iter().flatten() {
            let value = object.get(name);
            let may_change = declared("only").is_none_or(|only| contains(only, name));
            if may_change && (value.is_some() || is_extended && !is_kind(name)) {
                // The names of a service's settings omit the service's kind.
                let is_service = is_kind(name) && place.pointer.matches('/').count() == 2;
                let place = if is_service { place.child(name) } else { place.field(name) };
                self.setting(field, value, &place, is_kind(name) || contains(&schema["required"], name));
            }
        }
        if schema["additionalProperties"].is_object() {
            for (name, value) in object.as_object().into_iter().flatten().filter(|(name, _)| *name != "note") {
                self.setting(&schema["additionalProperties"], Some(value), &place.field(name), true);
            }
        }
    }

    /// Adds the candidates of a setting that is one word, or left out, and stands for an object with that word in `field`.
    fn short_form(&mut self, (schema, field): (&'a Value, &str), word: Option<&Value>, place: &Place<'_>) {
        let long = json!({ field: word.unwrap_or(&schema["properties"][field]["default"]) });
        let fields = schema["properties"].as_object().into_iter().flatten();
        let mut with_defaults: Value =
            fields.filter_map(|(name, it)| Some((name, it.get("default")?.clone()))).collect();
        with_defaults[field] = long[field].clone();

        let first = self.changes.len();
        self.object(schema, &Value::Null, &with_defaults, place);
        for change in &mut self.changes[first..] {
            let Action::Set { to, .. } = &change.action else { continue };
            let mut whole = long.clone();
            set(&mut whole, &change.target[place.pointer.len()..], to.clone().unwrap_or_default());
            let is_short = whole.as_object().is_some_and(|fields| fields.len() == 1);
            change.edit = self.versions.edit(&place.pointer, if is_short { whole[field].take() } else { whole });
        }
    }

    /// Adds the change that returns a setting to its default, or leaves it out.
    fn reset(&mut self, schema: &Value, value: &Value, place: &Place<'_>) {
        let (default, resource) = (schema.get("default"), &schema[TUNING]["resource"]);
        let is_listed = |change: &Change| {
            change.target == place.pointer
                && matches!(&change.action, Action::Set { to, .. } if to.as_ref() == default)
        };
        let is_listed = self.changes.iter().rev().take_while(|it| it.target == place.pointer).any(is_listed);
        if default != Some(value) && !is_listed && (resource.is_null() || resource == "limit" && default.is_none()) {
            let action = Action::Set { from: Some(value.clone()), to: default.cloned() };
            self.add(place, action, default.cloned().unwrap_or_default(), Tier::Number).is_capacity =
                !resource.is_null();
        }
    }

    /// Adds another value of a setting, unless the setting's declaration rules it out.
    fn step(&mut self, schema: &Value, from: Option<&Value>, step: Step, place: &Place<'_>) {
        let resource = schema[TUNING]["resource"].as_str();
        let is_allowed = match resource {
            Some("replicas") => step.is_up && step.tier < Tier::Further && !self.pinned.contains(place.owner),
            Some("capacity") => step.is_up,
            _ if schema[TUNING]["copies"] == true => step.value.as_u64() <= self.copies_behind(place.owner),
            _ => true,
        };
        if !is_allowed {
            return;
        }
        let is_capacity = resource.is_some() && step.is_up;
        let is_default =
            from.is_some() && from == schema.get("default") && self.versions.file.pointer(&place.pointer).is_none();
        let tier = match step.tier {
            Tier::Structure | Tier::Number if is_capacity => Tier::Number,
            Tier::Number if is_default => Tier::Further,
            tier => tier,
        };
        let action = Action::Set { from: from.cloned(), to: Some(step.value.clone()) };
        let change = self.add(place, action, step.value, tier);
        change.is_capacity = is_capacity;
        change.lowers_limit = resource == Some("limit") && !step.is_up;
        change.raises_threshold = step.is_up && schema[TUNING]["patience"] == true;
        change.depends_on_timing = schema[TUNING]["timing"] == true;
    }

    /// Returns the number of copies of an object at the service that a client calls.
    fn copies_behind(&self, client: &str) -> Option<u64> {
        let resolved = self.versions.resolved;
        let service = &resolved["services"][resolved["clients"][client]["calls"].as_str()?];
        count_of(service, "n").or_else(|| count_of(service, "replicas"))
    }

    /// Adds the change that leaves out the elements of a list in which `field` names a service.
    fn drop_calls(&mut self, elements: &[Value], field: &str, place: &Place<'_>) {
        let callees: Vec<_> = elements.iter().filter_map(|it| it[field].as_str().map(str::to_owned)).collect();
        if !callees.is_empty() {
            let rest = elements.iter().filter(|it| it.get(field).is_none()).cloned().collect();
            self.add(place, Action::DropCalls(callees), rest, Tier::Structure);
        }
    }

    /// Adds the change that spreads the replicas of a service over more zones. The first replica stays where it is.
    fn placement(&mut self, name: &str, service: &Value) {
        let hosts = &self.versions.resolved["hosts"];
        let all: Vec<_> =
            hosts["zones"].as_object().into_iter().flat_map(|it| it.keys()).map(|it| json!(it)).collect();
        let replicas = count_of(service, "replicas").unwrap_or(1) as usize;
        let from = hosts["placement"].get(name);

        let mut zones = Vec::new();
        for zone in from.and_then(Value::as_array).into_iter().flatten().take(replicas).chain(&all) {
            if !zones.contains(zone) && zones.len() < replicas && zone != "note" {
                zones.push(zone.clone());
            }
        }

        let to = Value::from(zones);
        if to.get(1).is_some() && from != Some(&to) {
            let place = Place::new(name, "/hosts".to_owned()).field("placement").child(name);
            self.add(&place, Action::Set { from: from.cloned(), to: Some(to.clone()) }, to, Tier::Structure);
        }
    }

    /// Adds the changes of the settings of faults that belong to the design.
    fn policies(&mut self) {
        let shapes = self.forms(&self.schema["properties"]["faults"]["items"]);
        for (index, fault) in self.versions.resolved["faults"].as_array().into_iter().flatten().enumerate() {
            let Some(family) = family(fault) else { continue };
            let place = Place::new(fault["id"].as_str().unwrap_or(family), format!("/faults/{index}/{family}"));

            let forms: Vec<_> = shapes.iter().flat_map(|shape| self.forms(&shape["properties"][family])).collect();
            for (name, field) in forms.into_iter().filter_map(|form| form["properties"].as_object()).flatten() {
                if field[TUNING]["policy"] == true {
                    self.setting(field, fault[family].get(name), &place.field(name), true);
                }
            }
        }
    }

    /// Adds the changes of a list of guards: one removed, two neighbours swapped, or one added.
    fn stack(&mut self, tuning: &Value, resolved: Option<&Value>, place: &Place<'_>) {
        let declared = &tuning["stack"];
        let written = self.versions.file.pointer(&place.pointer).filter(|it| it.is_array()).or(resolved);
        let list = written.and_then(Value::as_array).cloned().unwrap_or_default();
        let kinds: Vec<_> = resolved.and_then(Value::as_array).into_iter().flatten().map(kind_of).collect();
        let rank = |kind: &str| declared["order"].as_array().into_iter().flatten().position(|it| it == kind);
        for (index, kind) in kinds.iter().enumerate() {
            let mut changed = list.clone();
            changed.remove(index);
            self.add(place, Action::Remove((*kind).to_owned()), changed.into(), Tier::Structure);
            if let Some(inner) = kinds.get(index + 1) {
                let mut changed = list.clone();
                changed.swap(index, index + 1);
                let action = Action::Swap { outer: (*kind).to_owned(), inner: (*inner).to_owned() };
                self.add(place, action, changed.into(), Tier::Structure);
            }
        }
        for added in declared["additions"].as_array().into_iter().flatten().filter_map(Value::as_array) {
            if added.iter().any(|guard| kinds.contains(&kind_of(guard)) || place.barred == Some(kind_of(guard))) {
                continue;
            }
            let added: Vec<_> = added.iter().map(|guard| with_times(guard, self.timeout)).collect();
            let mut changed = list.clone();
            for guard in added.iter().rev() {
                let inner = changed.iter().position(|other| rank(kind_of(other)) > rank(kind_of(guard)));
                changed.insert(inner.unwrap_or(changed.len()), guard.clone());
            }
            self.add(place, Action::Add(added), changed.into(), Tier::Structure).replaces =
                tuning["replaces"].as_str().filter(|_| resolved.is_none()).map(str::to_owned);
        }
    }

    fn add(&mut self, place: &Place<'_>, action: Action, value: Value, tier: Tier) -> &mut Change {
        self.changes.push(Change {
            owner: place.owner.to_owned(),
            callee: place.callee.clone(),
            context: place.context.clone().filter(|context| !context.is_empty()),
            setting: place.setting.clone(),
            action,
            is_capacity: false,
            replaces: None,
            raises_threshold: false,
            lowers_limit: false,
            depends_on_timing: false,
            relevance: Relevance::Unnamed,
            edit: self.versions.edit(&place.pointer, value),
            target: place.pointer.clone(),
            tier,
        });
        self.changes.last_mut().expect("it was just added")
    }
}

/// Returns a count among the settings of a service's kind.
fn count_of(service: &Value, field: &str) -> Option<u64> {
    service.as_object()?.values().find_map(|part| part[field].as_u64())
}

/// Whether an object can be added with nothing but its defaults.
fn may_be_empty(schema: &Value) -> bool {
    schema["properties"].is_object() && schema.get("required").is_none() && schema.get("oneOf").is_none()
}

/// If one form is an enumeration and another an object with the same enumeration in a field, returns that object and field.
fn long_form<'a>(forms: &[&'a Value]) -> Option<(&'a Value, &'a str)> {
    let words = forms.iter().find_map(|form| form.get("enum"))?;
    forms.iter().find_map(|&form| {
        let (name, _) = form["properties"].as_object()?.iter().find(|(_, field)| field["enum"] == *words)?;
        Some((form, name.as_str()))
    })
}
