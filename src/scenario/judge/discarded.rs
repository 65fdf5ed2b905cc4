//! Writes that are lost even if their register was overwritten since, which neither the history nor the final state would show: a
//! store discarded them in a failover, or the consumers of a queue or topic dropped them.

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
    let refuted = Finding { verdict: Verdict::Refuted(Class::Safety), ..checked };
    naming(refuted, history, discarded.iter().map(|&write| (write, "is not in the latest log".into())))
}

/// Replaces the explanation and the witness of a finding by these lost writes, each with a clause on its fate.
pub(crate) fn naming(finding: Finding, history: &History, lost: impl Iterator<Item = (usize, Text)>) -> Finding {
    let link = |(from, fate): (usize, Text)| {
        let write = &history.operations[from];
        let (id, Operation { request, completed, .. }) = (history.id(write), write);
        let words = text!("{} ({}) was acknowledged at {}, and {}.", id, request, completed, fate);
        Link { from, to: None, kind: "lost", key: request.key(), words, final_state: Text::default() }
    };
    let links: Vec<_> = lost.take(NAMED).map(link).collect();
    let Some(first) = links.first() else { return finding };
    Finding {
        explanation: text!("The first lost write: {}", first.words),
        further_explanations: Vec::new(),
        witness: Witness { operations: links.iter().map(|link| link.from).collect(), links, ..Witness::default() },
        ..finding
    }
}
