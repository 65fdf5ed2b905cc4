//! Writes that a store has acknowledged and then discarded in a failover. They are lost even if their register was overwritten since,
//! which neither the history nor the final state would show.

use std::collections::BTreeSet;

use partita_check::{Check, Class, Edge, LEADER, Verdict};
use partita_host::Request;
use partita_load::{History, Operation};

use crate::observe::evidence::ServiceEvidence;

/// The number of lost writes that a check points to.
const NAMED: usize = 10;

impl ServiceEvidence<'_> {
    /// Returns the sentence on the failover that has discarded a write.
    pub(crate) fn why_discarded(&self, request: &Request, store: Option<usize>) -> Option<String> {
        let write = self.discarded_at(store).into_iter().find(|write| write.request == *request)?;
        let ((old, old_epoch), (new, new_epoch)) = (write.acknowledged_by, write.successor);
        let mut roles = self.simulation.roles().iter();
        let promoted = roles.find(|taken| (taken.node, taken.epoch, taken.role) == (new, new_epoch, LEADER));
        let when = promoted.map(|taken| format!(" at {}", taken.at)).unwrap_or_default();
        let subject = if matches!(request, Request::Add { .. }) { "such an addition" } else { "it" };
        Some(format!(
            "A failover discarded {subject}: {} acknowledged it as the primary of epoch {old_epoch}, and {} became the \
             primary of epoch {new_epoch}{when} without it.",
            self.simulation.name(old),
            self.simulation.name(new),
        ))
    }

    /// Lets a check tell of the discarded writes at these places, unless it has found an earlier lost write.
    pub(crate) fn refute_by_discarded(check: &mut Check, history: &History, lost: &BTreeSet<usize>) {
        let found = check.operations.first().filter(|_| matches!(check.verdict, Verdict::Refuted(_)));
        let Some(&first) = lost.first().filter(|first| found.is_none_or(|found| *first <= found)) else { return };
        let edge = |&from: &usize| {
            let write = &history.operations[from];
            let (id, Operation { request, completed, .. }) = (history.id(write), write);
            let words = format!("{id} ({request}) was acknowledged at {completed}, and is not in the latest log.");
            Edge { from, to: None, kind: "lost", key: request.key(), words }
        };
        check.verdict = Verdict::Refuted(Class::Safety);
        check.operations = lost.iter().copied().take(NAMED).collect();
        check.edges = check.operations.iter().map(edge).collect();
        check.explanation = format!("The first lost write: {}", edge(&first).words);
    }
}
