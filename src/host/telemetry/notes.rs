//! The notes of nodes, for judges. The trace has them too, but most runs keep no trace.

use partita_kernel::Time;

use crate::core::Core;
use crate::{NodeId, Simulation};

impl Core {
    pub(crate) fn keep_note(&mut self, node: NodeId, text: &str) {
        let now = self.now();
        self.notes.iter_mut().for_each(|notes| notes.push((now, node, text.to_owned())));
    }
}

impl Simulation {
    /// Keeps the notes of nodes from now on.
    pub fn keep_notes(&mut self) {
        self.core.notes.get_or_insert_default();
    }

    /// Returns the kept notes in chronological order.
    pub fn notes(&self) -> &[(Time, NodeId, String)] {
        self.core.notes.as_deref().unwrap_or_default()
    }
}
