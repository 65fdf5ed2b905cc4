//! Writes that a store has acknowledged and then discarded in a failover. They are lost even if their register was overwritten since,
//! which neither the history nor the final state would show.

use std::collections::BTreeSet;

use partita_check::finding::{Finding, Link, Text, Witness, text};
use partita_check::{Class, Verdict};
use partita_load::{History, Operation};

/// The maximum number of lost writes that a witness lists.
const NAMED: usize = 10;

/// Returns the finding on the writes whose indices are in `discarded`. The ordinary checker's finding, `checked`, is returned
/// instead if it reports an earlier lost write.
pub(crate) fn with_discarded(checked: Finding, history: &History, discarded: &BTreeSet<usize>) -> Finding {
    let found = checked.witness.operations.first().filter(|_| checked.is_refuted());
    if discarded.first().is_none_or(|first| found.is_some_and(|found| found < first)) {
        return checked;
    }
    let link = |&from: &usize| {
        let write = &history.operations[from];
        let (id, Operation { request, completed, .. }) = (history.id(write), write);
        let words = text!("{} ({}) was acknowledged at {}, and is not in the latest log.", id, request, completed);
        Link { from, to: None, kind: "lost", key: request.key(), words, final_state: Text::default() }
    };
    let operations: Vec<_> = discarded.iter().copied().take(NAMED).collect();
    let links: Vec<_> = operations.iter().map(link).collect();
    Finding {
        verdict: Verdict::Refuted(Class::Safety),
        explanation: text!("The first lost write: {}", links[0].words),
        witness: Witness { operations, links, ..Witness::default() },
        ..checked
    }
}
