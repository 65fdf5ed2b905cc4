//! The one function that moves and stretches the times of faults, nemeses and scripted operations.

use serde_json::Value;

use partita_kernel::Span;

use super::index::IndexedSetting;
use crate::reader::input::role::Part;

/// Takes an event, one of its settings and the duration there, and returns the new duration. `None` removes the event.
type TimeMap<'m> = &'m dyn Fn(&IndexedSetting<'_>, &IndexedSetting<'_>, Span) -> Option<Span>;

impl IndexedSetting<'_> {
    /// Whether this is a fault, a nemesis or a scripted operation.
    pub const fn is_event(&self) -> bool {
        matches!(self.outline.part, Some(Part::Fault | Part::Nemesis | Part::Operation))
    }

    /// Returns the value with each duration of each event replaced, also within distributions. The length of the run stays.
    pub fn retime(&self, map: TimeMap<'_>) -> Value {
        self.retime_within(None, map).unwrap_or_default()
    }

    /// Returns `None` if the enclosing event is removed.
    fn retime_within(&self, event: Option<&Self>, map: TimeMap<'_>) -> Option<Value> {
        let event = if self.is_event() { Some(self) } else { event };
        if let Some((event, old)) = event.zip(self.span()) {
            let new = map(event, self, old)?;
            return Some(if new == old { self.value.clone() } else { new.to_string().into() });
        }

        let mut members = Vec::new();
        for child in &self.children {
            match child.retime_within(event, map) {
                Some(value) => members.push((child.name, value)),
                None if child.is_event() => {}
                None => return None,
            }
        }

        Some(match self.value {
            Value::Object(_) => members.into_iter().collect(),
            Value::Array(_) => members.into_iter().map(|(_, value)| value).collect(),
            scalar => scalar.clone(),
        })
    }
}
