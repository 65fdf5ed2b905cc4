//! The field `mute_neutral_faults`.
//!
//! In a single run, a fault of a neutral strength is a mistake. In a grid it is the point at which a curve starts, so the commands that
//! vary a value set this field, and the fault runs as if it were muted.

use serde_json::{Value, json};

use crate::format::written::{Breaks, MUTE_NEUTRAL_FAULTS};
use crate::reader::document::Document;
use crate::reader::problem::Problems;

#[doc(hidden)]
impl Document {
    /// Returns this document with its neutral faults muted, or unchanged if it is no object.
    #[must_use]
    pub fn muting_neutral_faults(&self) -> Self {
        self.set(&format!("/{MUTE_NEUTRAL_FAULTS}"), "true").unwrap_or_else(|_| self.clone())
    }
}

/// Mutes the neutral faults and nemeses of a file if it asks for that, and otherwise refuses them. Returns their pointers.
pub(crate) fn mute_or_refuse(breaks: &mut Breaks, resolved: &mut Value, problems: &mut Problems) -> Vec<String> {
    let mutes = breaks.mutes_neutral_faults;
    let mut pointers = Vec::new();

    for fault in breaks.faults.iter_mut().filter(|fault| !fault.is_muted) {
        let Some(neutral) = &fault.neutral else { continue };
        pointers.push(fault.place.pointer.clone());
        if !mutes {
            neutral.refuse(problems);
        } else if let Some(entry) = resolved.pointer_mut(&fault.place.pointer) {
            fault.is_muted = true;
            entry["muted"] = json!(true);
        }
    }

    let mut has_muted_nemesis = false;
    for nemesis in breaks.nemeses.iter_mut().filter_map(|(_, nemesis)| nemesis.as_mut()) {
        let Some(neutral) = &nemesis.neutral else { continue };
        pointers.push(nemesis.place.pointer.clone());
        if mutes {
            nemesis.is_muted = true;
            has_muted_nemesis = true;
        } else {
            neutral.refuse(problems);
        }
    }

    // A nemesis has no field `muted`. Without one that needs it, a point of a grid resolves like the file with its muted faults.
    if !has_muted_nemesis && let Some(fields) = resolved.as_object_mut() {
        fields.shift_remove(MUTE_NEUTRAL_FAULTS);
    }
    pointers
}
