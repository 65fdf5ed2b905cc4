//! A change of one setting, and the edit that makes it in the file.

use serde_json::{Value, json};

use partita_kernel::Span;
use partita_scenario::{duration, escaped, unescaped};

/// A value to set in the file, as by `--set`; `null` removes it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Edit {
    pub pointer: String,
    pub value: Value,
}

/// A change of one setting.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Change {
    /// The service, the client or the rollout.
    pub owner: String,
    /// The called service, if the setting belongs to a call.
    pub callee: Option<String>,
    /// The part of the service that makes the call, such as `health.readiness`; `None` for its steps.
    pub context: Option<String>,
    /// The endpoint whose steps make the call, if other steps call the same service.
    pub endpoint: Option<String>,
    /// The service among whose replicas the owner chooses, if that is a client and the setting belongs to its balancer.
    pub balanced: Option<String>,
    /// The nearest note of the file. It often names the real setting, and may be outdated by the change.
    pub note: Option<String>,
    /// The fields from the owner or the call to the setting, such as `failover.fence`.
    pub setting: String,
    pub action: Action,
    /// Whether the change adds a resource or raises a limit.
    pub is_capacity: bool,
    /// The setting that no longer applies after the change.
    pub replaces: Option<String>,
    /// What real software has to do, so that the change works there as in the model.
    pub assumption: Option<&'static str>,
    pub edit: Edit,
    /// The edits that keep the timeouts of clients, whose defaults would grow with this change.
    pub kept_timeouts: Vec<Edit>,
    /// Whether the change raises a count such as a number of attempts.
    pub(super) raises_threshold: bool,
    /// Whether it adds attempts to a call, or removes a timeout.
    pub(super) keeps_trying: bool,
    /// Whether it adds a guard that limits concurrent requests.
    pub(super) isolates: bool,
    /// Whether it adds or lowers a limit on the work that a service admits.
    pub(super) lowers_limit: bool,
    /// Whether the setting declares that it protects only as long as delays are short.
    pub(super) depends_on_timing: bool,
    /// Whether it only makes up for what another change costs, as a spare standby does.
    pub(super) is_companion: bool,
    pub(super) relevance: Relevance,
    /// The pointer of the setting in the resolved scenario.
    pub(super) target: String,
    pub(super) tier: Tier,
}

impl Change {
    pub(super) fn new(owner: &str, target: String, action: Action, edit: Edit, tier: Tier, resolved: &Value) -> Self {
        let is_of_balancer = is_within(&target, &format!("/clients/{owner}/balance"));
        let callee = resolved["clients"][owner]["calls"].as_str().map(str::to_owned);

        Self {
            balanced: if is_of_balancer { callee } else { None },
            note: nearest_note(resolved, &target),
            owner: owner.to_owned(),
            callee: None,
            context: None,
            endpoint: None,
            setting: String::new(),
            action,
            is_capacity: false,
            replaces: None,
            assumption: None,
            edit,
            kept_timeouts: Vec::new(),
            raises_threshold: false,
            keeps_trying: false,
            isolates: false,
            lowers_limit: false,
            depends_on_timing: false,
            is_companion: false,
            relevance: Relevance::Unnamed,
            target,
            tier,
        }
    }

    /// Whether `other` sets the same setting, or includes this change of a list.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        self.target == other.target
            && match (&self.action, &other.action) {
                (Action::Set { .. }, _) => true,
                (Action::Add(these), Action::Add(those)) => {
                    these.iter().all(|guard| those.iter().any(|it| kind_of(it) == kind_of(guard)))
                }
                (this, that) => this == that,
            }
    }

    /// Merges this change with a change of its result, if that is another step in the same direction or tunes what was added.
    pub(super) fn continued_by(&self, next: &Self) -> Option<Self> {
        let Action::Set { to: Some(value), .. } = &next.action else { return None };
        if !is_within(&next.target, &self.target) || !is_within(&next.edit.pointer, &self.edit.pointer) {
            return None;
        }

        let mut merged = self.clone();
        let inner = &next.target[self.target.len()..];
        match &mut merged.action {
            Action::Set { to: Some(added @ Value::Object(_)), .. } if !inner.is_empty() => {
                set(added, inner, value.clone())
            }
            Action::Set { from, to: Some(step) } => {
                let is_up = magnitude(value)? > magnitude(step)?;
                if from
                    .as_ref()
                    .and_then(magnitude)
                    .is_some_and(|from| from > 0.0 && (Some(from) < magnitude(step)) != is_up)
                {
                    return None;
                }
                *step = value.clone();
            }
            Action::Add(guards) => {
                // The pointer continues with the index of a guard, its kind and the setting.
                let (_, setting) = inner.strip_prefix('/')?.split_once('/')?;
                let guard = guards.iter_mut().find(|guard| is_within(setting, kind_of(guard)))?;
                set(guard, &format!("/{setting}"), value.clone());
            }
            _ => return None,
        }

        set(&mut merged.edit.value, &next.edit.pointer[self.edit.pointer.len()..], next.edit.value.clone());
        merged.kept_timeouts.extend_from_slice(&next.kept_timeouts);
        merged.raises_threshold |= next.raises_threshold && inner.is_empty();
        Some(merged)
    }

    /// Returns the factor by which the change raises a duration or a threshold, rounded up.
    pub(super) fn growth(&self) -> Option<u64> {
        let Action::Set { from: Some(from), to: Some(to) } = &self.action else { return None };
        let factor = magnitude(to)? / magnitude(from)?;
        ((self.is_timing() || self.raises_threshold) && factor > 1.0).then(|| factor.ceil() as u64)
    }

    /// Whether the change raises a duration or a threshold, and so may only outlast a fault.
    pub(super) fn raises_patience(&self) -> bool {
        self.raises_threshold || self.growth().is_some() && !self.is_capacity
    }

    /// Whether the change adds capacity that no cause names. More replicas may also be more copies, so they do not count.
    pub(super) fn only_adds_speed(&self) -> bool {
        self.is_capacity && self.relevance == Relevance::Unnamed && !self.concerns("replicas")
    }

    pub(super) const fn is_removal(&self) -> bool {
        matches!(self.action, Action::Remove(_) | Action::Set { to: None, .. })
    }

    /// Whether the change adds or tightens a guard or a limit, and so may end or refuse a request that is only slow.
    pub(super) fn limits_requests(&self) -> bool {
        const LIMITS: [&str; 7] =
            ["timeout", "attempt_timeout", "max_wait", "max_waiting", "max_concurrent", "queue", "circuit_breaker"];

        match &self.action {
            Action::Add(guards) => guards.iter().any(|guard| kind_of(guard) != "fallback"),
            Action::Set { from, to: Some(to) } => {
                let is_raised = from.as_ref().and_then(magnitude).is_some_and(|from| Some(from) < magnitude(to));
                self.lowers_limit || !is_raised && LIMITS.iter().any(|name| self.concerns(name))
            }
            _ => self.lowers_limit,
        }
    }

    pub(super) fn adds_retry(&self) -> bool {
        matches!(&self.action, Action::Add(guards) if guards.iter().any(|guard| kind_of(guard) == "retry"))
    }

    /// Whether the change sets a field of this name or a part of it, or adds a guard of this kind.
    pub(super) fn concerns(&self, name: &str) -> bool {
        match &self.action {
            Action::Add(guards) => kind_of(&guards[0]) == name,
            Action::Remove(_) | Action::Swap { .. } => false,
            Action::Set { to: Some(added), .. } if added.get(name).is_some() => true,
            _ => self.setting.split('.').any(|field| field == name),
        }
    }

    /// Whether the change makes a duration so long that it cannot end within a run.
    pub(super) fn outlasts(&self, run: Span) -> bool {
        let span = |value: &Option<Value>| longest(value.as_ref()?);
        matches!(&self.action, Action::Set { from, to } if self.is_timing() && span(from) < Some(run) && span(to) >= Some(run))
    }

    /// Whether the change only gives a setting another duration, and does not switch it on or off.
    pub(super) fn is_timing(&self) -> bool {
        let is_duration = |value: &Value| longest(value).is_some_and(|span| !span.is_zero());
        self.depends_on_timing
            || matches!(&self.action, Action::Set { from: Some(from), to: Some(to) } if is_duration(from) && is_duration(to))
    }
}

/// Returns the innermost note on the way to a setting, within its service, client or fault.
fn nearest_note(resolved: &Value, target: &str) -> Option<String> {
    let ends = target.match_indices('/').map(|(end, _)| end).skip(2).chain([target.len()]);
    ends.filter_map(|end| resolved.pointer(&target[..end])?["note"].as_str()).last().map(str::to_owned)
}

/// Returns a number, or the nanoseconds of a duration.
fn magnitude(value: &Value) -> Option<f64> {
    value.as_f64().or_else(|| Some(longest(value)?.as_nanos() as f64))
}

/// Returns a duration, or the upper end of a range of durations.
fn longest(value: &Value) -> Option<Span> {
    duration(value.get("max").unwrap_or(value).as_str()?).ok()
}

/// Returns the name of a kind in either of its forms, `"retry"` and `{ "retry": … }`.
pub fn kind_of(element: &Value) -> &str {
    let key = || element.as_object()?.keys().map(String::as_str).find(|key| *key != "note");
    element.as_str().or_else(key).unwrap_or_default()
}

/// How closely a change follows the cause, the closest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Relevance {
    /// The value of the setting is the cause.
    Cause,
    /// The setting is a usual defence against the cause.
    Defence,
    Unnamed,
}

/// The kind of a [`Change`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Action {
    /// Sets a value. `None` stands for a setting that is left out.
    Set { from: Option<Value>, to: Option<Value> },
    /// Puts a safeguard back.
    Restore(String),
    /// Adds these guards.
    Add(Vec<Value>),
    /// Removes the guard of this kind.
    Remove(String),
    /// Leaves out the calls to these services.
    DropCalls(Vec<String>),
    /// Moves the guard `inner` outside the guard `outer`.
    Swap { outer: String, inner: String },
}

/// The order in which kinds of changes are tried.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Tier {
    Safeguard,
    /// Another choice, another guard, or a small count changed by one.
    Structure,
    /// A moderate step of a number that the file sets, or of a capacity.
    Number,
    /// A large step, or any step of a default.
    Further,
}

/// Whether `pointer` is `outer`, or leads into it.
pub fn is_within(pointer: &str, outer: &str) -> bool {
    pointer.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns the edits of several changes, without those that a later one overwrites.
pub(super) fn edits(changes: &[Change]) -> Vec<Edit> {
    let is_kept = |&(place, change): &(usize, &Change)| {
        !changes[place + 1..].iter().any(|later| is_within(&change.edit.pointer, &later.edit.pointer))
    };
    let mut edits: Vec<_> =
        changes.iter().enumerate().filter(is_kept).map(|(_, change)| change.edit.clone()).collect();

    for kept in changes.iter().flat_map(|change| &change.kept_timeouts) {
        if !edits.contains(kept) {
            edits.push(kept.clone());
        }
    }
    edits
}

/// Returns the smallest edits that turn one file into another. A list is replaced as a whole if its elements have moved.
pub fn differences(old: &Value, new: &Value) -> Vec<Edit> {
    let mut edits = Vec::new();
    add_differences(old, new, "", &mut edits);
    edits
}

fn add_differences(old: &Value, new: &Value, pointer: &str, edits: &mut Vec<Edit>) {
    match (old, new) {
        _ if old == new => {}
        (Value::Object(had), Value::Object(has)) => {
            for name in has.keys().chain(had.keys().filter(|name| !has.contains_key(*name))) {
                add_differences(&old[name], &new[name], &format!("{pointer}/{}", escaped(name)), edits);
            }
        }
        (Value::Array(had), Value::Array(has)) if had.iter().map(kind_of).eq(has.iter().map(kind_of)) => {
            for (place, (old, new)) in had.iter().zip(has).enumerate() {
                add_differences(old, new, &format!("{pointer}/{place}"), edits);
            }
        }
        _ => edits.push(Edit { pointer: pointer.to_owned(), value: new.clone() }),
    }
}

/// A scenario as it is written, and with its parameters and defaults filled in.
#[derive(Clone, Copy)]
pub(super) struct Versions<'a> {
    pub(super) file: &'a Value,
    pub(super) resolved: &'a Value,
}

impl Versions<'_> {
    /// Returns the edit of the file that sets a value of the resolved scenario. It never changes a parameter, because the load may
    /// use the same one: it replaces the reference instead.
    pub(super) fn edit(self, target: &str, value: Value) -> Edit {
        let mut end = 0;
        while end < target.len()
            && self.file.pointer(&target[..end]).is_some_and(|it| it.is_object() || it.is_array())
        {
            end = target[end + 1..].find('/').map_or(target.len(), |length| end + 1 + length);
        }
        let (pointer, rest) = target.split_at(end);

        // A service's own `tcp` replaces that of the network, so it has to repeat the other settings.
        let is_inherited = pointer.ends_with("/tcp");
        let mut whole = match self.resolved.pointer(pointer) {
            Some(expanded) if is_inherited || self.is_reference(pointer) => expanded.clone(),
            _ => json!({}),
        };
        set(&mut whole, rest, value);
        Edit { pointer: pointer.to_owned(), value: whole }
    }

    /// Whether the file has a reference to a parameter at this pointer.
    pub(super) fn is_reference(self, pointer: &str) -> bool {
        self.file.pointer(pointer).and_then(Value::as_str).is_some_and(|text| text.starts_with('$'))
    }
}

/// Sets the value at a pointer, and creates the objects on the way. `null` removes a field.
pub fn set(whole: &mut Value, pointer: &str, value: Value) {
    let mut place = whole;
    let mut tokens = pointer.split('/').skip(1).map(unescaped).peekable();
    while let Some(token) = tokens.next() {
        let index = token.parse::<usize>().ok().filter(|&index| place.get(index).is_some());
        if index.is_none() && !place.is_object() {
            *place = json!({});
        }
        if let (Value::Object(fields), true) = (&mut *place, value.is_null() && tokens.peek().is_none()) {
            fields.shift_remove(&token);
            return;
        }
        place = match index {
            Some(index) => &mut place[index],
            None => &mut place[token],
        };
    }
    *place = value;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_starts_where_the_file_ends() {
        let file = json!({ "a": { "n": "$n", "guards": ["retry"], "steps": "$steps" } });
        let resolved = json!({ "a": {
            "n": 3, "guards": [{ "retry": { "attempts": 3, "on": [] } }], "steps": [{ "call": "b", "pool": 2 }],
            "host": { "cores": 1, "cpu": "0s" },
        } });
        let check = |target, value, pointer: &str, expected| {
            let edit = Versions { file: &file, resolved: &resolved }.edit(target, value);
            assert_eq!((&*edit.pointer, edit.value), (pointer, expected));
        };
        check("/a/n", json!(5), "/a/n", json!(5));
        check("/a/host/cores", json!(2), "/a/host", json!({ "cores": 2 }));
        check("/a/guards/0/retry/attempts", json!(2), "/a/guards/0", json!({ "retry": { "attempts": 2 } }));
        check("/a/steps/0/pool", json!(4), "/a/steps", json!([{ "call": "b", "pool": 4 }]));
        check("/a/steps/0/pool", Value::Null, "/a/steps", json!([{ "call": "b" }]));
    }
}
