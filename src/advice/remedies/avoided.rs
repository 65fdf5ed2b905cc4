//! The techniques that a user has refused, because the real product lacks them.

use serde_json::Value;

use super::change::{Action, Change};

/// A setting, a guard or a choice, by its name in a scenario file.
#[derive(Clone, Debug)]
pub struct Avoided {
    pub name: String,
    /// The service or client at which, or on the calls to which, it is refused; `None` for all.
    pub service: Option<String>,
}

impl Avoided {
    /// Whether none of some changes adds or tunes anything that is refused.
    pub(super) fn allow(all: &[Self], changes: &[Change]) -> bool {
        !changes.iter().any(|change| all.iter().any(|avoided| avoided.refuses(change)))
    }

    fn refuses(&self, change: &Change) -> bool {
        let places = [Some(&change.owner), change.callee.as_ref(), change.balanced.as_ref()];
        let is_here = self.service.is_none() || places.contains(&self.service.as_ref());
        let is_in_path = change.setting.split('.').any(|field| field == self.name);

        is_here
            && match &change.action {
                Action::Set { to: Some(value), .. } => is_in_path || self.is_in(value),
                Action::Add(guards) => guards.iter().any(|guard| self.is_in(guard)),
                Action::Restore(name) | Action::Remove(name) | Action::Swap { inner: name, .. } => *name == self.name,
                Action::Set { to: None, .. } | Action::DropCalls(_) => is_in_path,
            }
    }

    fn is_in(&self, value: &Value) -> bool {
        match value {
            Value::Object(fields) => fields.iter().any(|(name, inner)| *name == self.name || self.is_in(inner)),
            _ => *value == *self.name,
        }
    }
}
