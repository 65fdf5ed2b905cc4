//! Fits the edits of a design to the references in its file: parameters, pointers and `extends`.

use serde_json::{Value, json};

use partita_advice::remedies::{Edit, differences, is_within, kind_of, set};
use partita_scenario::pointer_of;

/// Returns the places that have lost their reference to a parameter, each with that reference.
pub(crate) fn replaced(old: &Value, new: &Value) -> Vec<(String, String)> {
    let mut references = Vec::new();
    let mut open: Vec<_> =
        ["hosts", "services", "clients", "faults"].map(|part| (format!("/{part}"), &old[part], &new[part])).into();

    while let Some((pointer, old, new)) = open.pop() {
        match (old, new) {
            _ if old == new || new.is_null() => {}
            (Value::String(reference), _) if reference.starts_with('$') => {
                references.push((pointer, reference.clone()))
            }
            (Value::Object(fields), _) => {
                open.extend(fields.iter().map(|(name, old)| (format!("{pointer}/{name}"), old, &new[name])))
            }
            (Value::Array(had), Value::Array(has)) => {
                let pairs = counterparts(had, has).into_iter().enumerate();
                open.extend(
                    pairs.filter_map(|(place, old)| Some((format!("{pointer}/{place}"), &had[old?], &has[place]))),
                );
            }
            _ => {}
        }
    }
    references
}

/// Returns, for each element of a changed list, the place of the old element from which it comes.
pub(crate) fn counterparts(old: &[Value], new: &[Value]) -> Vec<Option<usize>> {
    let mut free: Vec<_> = (0..old.len()).collect();
    let mut places = vec![None; new.len()];
    let likenesses: [fn(&Value, &Value) -> bool; 2] =
        [|old, new| old == new, |old, new| kind_of(old) == kind_of(new)];

    for is_alike in likenesses {
        for (place, element) in places.iter_mut().zip(new).filter(|(place, _)| place.is_none()) {
            *place = free.iter().position(|&it| is_alike(&old[it], element)).map(|it| free.remove(it));
        }
    }
    places
}

/// If a repair has replaced all uses of a parameter, the parameter gets the new value instead, as its author would have done.
pub(crate) fn with_parameters_in_use(old: &Value, new: &Value) -> Value {
    let mut file = new.clone();
    let replaced = replaced(old, new);
    let text = new.to_string();

    for name in old["parameters"].as_object().into_iter().flat_map(|parameters| parameters.keys()) {
        let reference = format!("${name}");
        let is_used_in =
            |text: &str| text.contains(&format!("\"{reference}\"")) || text.contains(&format!("${{{name}}}"));
        if is_used_in(&text) || !is_used_in(&old.to_string()) {
            continue;
        }

        // If the uses have got different values, the others keep theirs. If none is left, the parameter goes.
        let uses = replaced.iter().filter(|(_, it)| *it == reference).map(|(pointer, _)| pointer);
        let value = uses.clone().find_map(|pointer| new.pointer(pointer));
        for pointer in uses.filter(|pointer| new.pointer(pointer) == value) {
            set(&mut file, pointer, json!(reference));
        }

        let in_variant = old["variant"].as_str().map(|variant| format!("/variants/{variant}/{name}"));
        let pointer = in_variant.filter(|pointer| old.pointer(pointer).is_some()).unwrap_or_else(|| pointer_of(name));
        set(&mut file, &pointer, value.cloned().unwrap_or_default());
    }
    file
}

/// Corrects the pointers of controls and sweeps to guards that a new guard has moved.
pub(crate) fn follow_moved_guards(file: &mut Value) {
    let design = file.clone();
    let fields = file.as_object_mut().into_iter().flatten();
    let mut open: Vec<_> =
        fields.filter(|(name, _)| ["controls", "sweep"].contains(&name.as_str())).map(|(_, value)| value).collect();

    while let Some(value) = open.pop() {
        match value {
            Value::String(text) => *text = moved_pointer(text, &design).unwrap_or_else(|| text.clone()),
            Value::Array(elements) => open.extend(elements),
            Value::Object(fields) => {
                let entries = std::mem::take(fields).into_iter();
                fields.extend(entries.map(|(key, value)| (moved_pointer(&key, &design).unwrap_or(key), value)));
                open.extend(fields.values_mut());
            }
            _ => {}
        }
    }
}

fn moved_pointer(pointer: &str, design: &Value) -> Option<String> {
    let (call, rest) = pointer.split_once("/guards/")?;
    let (place, setting) = rest.split_once('/')?;
    let guards = design.pointer(call)?["guards"].as_array()?;

    let place = (place.parse().ok()?..guards.len()).find(|&place| is_within(setting, kind_of(&guards[place])))?;
    Some(format!("{call}/guards/{place}/{setting}"))
}

/// Returns the content with which a file gives the wanted design. `assembled` is what it gives now, together with its bases.
pub(crate) fn own_part(own: &Value, assembled: &Value, wanted: &Value) -> Value {
    if own.get("extends").is_none() {
        return wanted.clone();
    }

    let mut file = own.clone();
    for Edit { pointer, value } in differences(assembled, wanted) {
        let mut entries = file["set"].as_object().cloned().unwrap_or_default();
        entries.retain(|key, _| pointer_of(key) == pointer || !is_within(&pointer_of(key), &pointer));

        let has_field = pointer.split('/').nth(1).is_some_and(|field| own.get(field).is_some());
        match entries.iter_mut().rfind(|(key, _)| is_within(&pointer, &pointer_of(key))) {
            Some((key, entry)) => set(entry, &pointer[pointer_of(key).len()..], value),
            None if has_field => set(&mut file, &pointer, value),
            None => _ = entries.insert(pointer, value),
        }
        if !entries.is_empty() || own.get("set").is_some() {
            file["set"] = entries.into();
        }
    }
    file
}
