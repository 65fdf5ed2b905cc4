//! The drawings of an anomaly, as the type `Drawing` of `web/timeline.js`.
//!
//! A drawing has only operations of its witness, and only arrows that a checker has found. The page lays it out, and adds nothing.

use serde_json::{Value as Json, json};

use partita_check::finding::{Link, OutdatedRead, Text, Witness};
use partita_host::Key;
use partita_kernel::{Arrange, Time};
use partita_load::{History, Operation, Outcome};

use super::super::findings::brief;
use super::operation_words::{caption, excerpt, found, has_found, written};

/// The number of lost writes or stale reads that are drawn, each by itself.
const MOST_DRAWINGS: usize = 3;

/// The largest number of operations in a drawing without a cycle.
const MOST_ROWS: usize = 16;

/// The anomaly of `mutual_exclusion` whose witness is two acquisitions.
const TWO_HOLDERS: &str = "two holders";

/// The kinds of dependency between transactions, with their meanings.
const DEPENDENCIES: [(&str, &str); 5] = [
    ("ww", "the second overwrites what the first wrote"),
    ("wr", "the second reads what the first wrote"),
    ("rw", "the second replaces what the first read"),
    ("session", "one session ran the first before the second"),
    ("realtime", "the first had ended when the second began"),
];

/// A history, and the way in which its page prints it.
pub(super) struct DrawnHistory<'a> {
    pub(super) history: &'a History,
    pub(super) print: &'a dyn Fn(&Text) -> String,
    /// The end of the run.
    pub(super) end: Time,
    /// The new primary whose promotion discarded the first lost write, and the time of that promotion.
    pub(super) promotion: Option<(&'a str, Time)>,
    /// Whether the times are real, and do not just count events.
    pub(super) is_timed: bool,
    /// The operations that the page can select, in ascending order.
    pub(super) selectable: &'a [usize],
}

/// The content of one drawing. Operations are indices into the history.
#[derive(Default)]
pub(super) struct Sketch {
    /// The operations, each with its part in the anomaly.
    pub(super) operations: Vec<(usize, String)>,
    /// The name, the words and the time of a last row for the state that proves a loss.
    pub(super) final_state: Option<(&'static str, String, Time)>,
    pub(super) arrows: Vec<Arrow>,
    pub(super) notes: Vec<String>,
}

pub(super) struct Arrow {
    from: usize,
    /// `None` stands for the final state.
    to: Option<usize>,
    kind: &'static str,
    /// The object that it is about.
    key: Option<Key>,
    label: String,
    sentence: String,
}

impl DrawnHistory<'_> {
    /// Returns the drawings of a witness. `is_about_real_time` says whether the order of its operations in time is part of the proof.
    pub(super) fn drawings(&self, witness: &Witness, is_about_real_time: bool) -> Vec<Json> {
        let sketches = match witness.links.first() {
            Some(Link { kind: "lost", .. }) => witness
                .links
                .iter()
                .take(MOST_DRAWINGS)
                .enumerate()
                // A drawing would blame an operation that may have survived.
                .filter(|(_, link)| !link.is_representative)
                .map(|(place, link)| self.loss(link, place == 0))
                .collect(),
            Some(_) => vec![self.dependencies(&witness.links)],
            None if !witness.stale_reads.is_empty() => {
                let mut reads = witness.stale_reads.clone();
                reads.dedup_by_key(|it| it.newer);
                reads
                    .into_iter()
                    .take(MOST_DRAWINGS)
                    .map(|it| self.in_real_time(&[it.newer, it.read], Some(it)))
                    .collect()
            }
            None if witness.anomaly.as_deref() == Some(TWO_HOLDERS) => vec![self.two_holders(&witness.operations)],
            None if !witness.parts.is_empty() || !witness.final_state.is_empty() => vec![self.with_parts(witness)],
            None => match witness.outdated_read(self.history) {
                None if !is_about_real_time => vec![unrelated(&witness.operations)],
                outdated => vec![self.in_real_time(&witness.operations, outdated)],
            },
        };
        sketches.into_iter().filter_map(|sketch| self.drawing(sketch)).collect()
    }

    fn loss(&self, link: &Link, is_first: bool) -> Sketch {
        let missing = link.to.map(|read| (read, "missing".to_owned()));
        let state = Some((self.print)(&link.final_state)).filter(|words| !words.is_empty());
        let acknowledged = self.history.operations.get(link.from).map(|write| write.completed);
        let proof = match self.promotion.filter(|&(_, at)| is_first && acknowledged < Some(at)) {
            Some((primary, at)) => ("failover", format!("{primary} takes over without it"), at),
            None => ("at the end", state.unwrap_or_else(|| "it is lost".to_owned()), self.end),
        };

        Sketch {
            operations: [(link.from, "acknowledged".to_owned())].into_iter().chain(missing).collect(),
            final_state: link.to.is_none().then_some(proof),
            arrows: vec![self.arrow(link, "loss")],
            notes: Vec::new(),
        }
    }

    fn with_parts(&self, witness: &Witness) -> Sketch {
        let mut sketch = unrelated(&witness.operations);
        for (operation, part) in &mut sketch.operations {
            part.extend(witness.parts.iter().find(|(other, _)| other == operation).map(|&(_, name)| name));
        }

        let state = Some((self.print)(&witness.final_state)).filter(|words| !words.is_empty());
        Sketch { final_state: state.map(|words| ("at the end", words, self.end)), ..sketch }
    }

    /// The bars of two acquisitions look like correct locking, so the sketch says that the first still held the lock.
    fn two_holders(&self, operations: &[usize]) -> Sketch {
        let all = &self.history.operations;
        let &[one, other] = operations else { return unrelated(operations) };
        let Some((first, second)) = all.get(one).zip(all.get(other)) else { return unrelated(operations) };

        // A hold begins with the answer to its acquisition.
        let [first, second] = if first.completed <= second.completed { [one, other] } else { [other, one] };
        let [holder, newcomer] = [first, second].map(|it| self.name(&all[it]));
        Sketch {
            operations: vec![(first, "not yet released".to_owned()), (second, "second holder".to_owned())],
            notes: vec![format!("The lock of {holder} had not been released when {newcomer} got it too.")],
            ..Sketch::default()
        }
    }

    fn name(&self, operation: &Operation) -> String {
        (self.print)(&Text::operation(self.history.id(operation)))
    }

    fn dependencies(&self, links: &[Link]) -> Sketch {
        let used = DEPENDENCIES.iter().filter(|(kind, _)| links.iter().any(|link| link.kind == *kind));
        let operations = links.iter().flat_map(|link| [Some(link.from), link.to]).flatten();
        Sketch {
            operations: operations.map(|operation| (operation, String::new())).collect(),
            final_state: None,
            arrows: links.iter().map(|link| self.arrow(link, "dependency")).collect(),
            notes: used.map(|(kind, meaning)| format!("{kind}: {meaning}.")).collect(),
        }
    }

    fn arrow(&self, link: &Link, kind: &'static str) -> Arrow {
        let label = link.key.map_or_else(|| link.kind.to_owned(), |key| format!("{} {key}", link.kind));
        Arrow { from: link.from, to: link.to, kind, key: link.key, label, sentence: (self.print)(&link.words) }
    }

    fn in_real_time(&self, operations: &[usize], outdated: Option<OutdatedRead>) -> Sketch {
        let mut sketch = unrelated(operations);
        sketch.operations.retain(|(operation, _)| *operation < self.history.operations.len());
        for (operation, part) in &mut sketch.operations {
            match outdated {
                Some(OutdatedRead { read, .. }) if read == *operation => part.push_str("stale"),
                Some(OutdatedRead { newer, .. }) if newer == *operation => part.push_str("newer"),
                _ => {}
            }
        }

        // Many concurrent operations have more arrows than a reader can follow, and their bars show the order anyway.
        let drawn: Vec<_> = sketch.operations.iter().map(|&(operation, _)| operation).collect();
        let mut order = Witness::real_time_order(self.history, &drawn);
        if order.len() > drawn.len() {
            order.clear();
        }

        for (from, to) in order {
            let [first, second] = [from, to].map(|it| self.name(&self.history.operations[it]));
            let sentence = format!("{first} had ended when {second} began.");
            sketch.arrows.push(Arrow {
                from,
                to: Some(to),
                kind: "order",
                key: None,
                label: String::new(),
                sentence,
            });
        }
        sketch
    }

    /// Returns `None` if the sketch has no operation of the history. A user's own check may name any index.
    pub(super) fn drawing(&self, Sketch { mut operations, final_state, arrows, notes }: Sketch) -> Option<Json> {
        let all = &self.history.operations;
        operations.retain(|(operation, _)| *operation < all.len());
        operations.arrange_by_key(|&(operation, _)| (all[operation].invoked, operation));
        operations.dedup_by_key(|(operation, _)| *operation);
        let last = operations.iter().map(|&(operation, _)| all[operation].completed).max()?;

        let mut rows: Vec<_> =
            operations.iter().map(|(operation, part)| self.row(*operation, part, &arrows)).collect();
        rows.extend(final_state.iter().map(|(name, words, at)| {
            let end = last.max(*at).as_nanos();
            json!({ "id": name, "shape": "state", "part": "", "words": words, "from": end, "to": end, "times": [] })
        }));

        let row_of = |operation: Option<usize>| match operation {
            Some(operation) => operations.iter().position(|&(it, _)| it == operation),
            None => final_state.as_ref().map(|_| operations.len()),
        };
        let arrows = arrows.iter().filter_map(|Arrow { from, to, kind, label, sentence, .. }| {
            Some(json!({ "from": row_of(Some(*from))?, "to": row_of(*to)?, "kind": kind, "label": label, "sentence": sentence }))
        });

        let mut sightings = Vec::new();
        for (from, &(write, _)) in operations.iter().enumerate() {
            // If values repeat, a read may have found the value of a write that began only after the read had ended.
            let readers = operations.iter().enumerate().filter(|&(to, &(read, _))| {
                to != from && all[write].invoked <= all[read].completed && has_found(&all[read], &all[write])
            });
            sightings.extend(readers.map(|(to, _)| [from, to]));
        }
        Some(json!({ "rows": rows, "arrows": arrows.collect::<Vec<_>>(), "sightings": sightings, "notes": notes }))
    }

    fn row(&self, index: usize, part: &str, arrows: &[Arrow]) -> Json {
        let operation = &self.history.operations[index];
        let own_arrows = arrows.iter().filter(|arrow| arrow.from == index || arrow.to == Some(index));
        let keys: Vec<_> = own_arrows.filter_map(|arrow| arrow.key).collect();

        let is_open = matches!(operation.outcome, Outcome::Info(_));
        let times = [Some(operation.invoked), (!is_open).then_some(operation.completed)];
        let value = written(&operation.request).or_else(|| found(operation).cloned());
        json!({
            "id": self.name(operation),
            "operation": self.selectable.binary_search(&index).ok(),
            "shape": if is_open { "open" } else { "closed" },
            "part": if part.is_empty() && matches!(operation.outcome, Outcome::Fail(_)) { "no effect" } else { part },
            "words": (self.print)(&caption(operation)),
            "excerpt": excerpt(operation, &keys).map(|words| (self.print)(&words)),
            "value": value.map(|value| (self.print)(&value.into())),
            "from": operation.invoked.as_nanos(),
            "to": operation.completed.as_nanos(),
            "times": times.into_iter().flatten().filter(|_| self.is_timed).map(brief).collect::<Vec<_>>(),
        })
    }
}

/// Returns a sketch without arrows. A long witness has its decisive operation at one of its ends.
fn unrelated(operations: &[usize]) -> Sketch {
    let mut sketch =
        Sketch { operations: operations.iter().map(|&it| (it, String::new())).collect(), ..Sketch::default() };
    if operations.len() > MOST_ROWS {
        sketch.operations.drain(MOST_ROWS / 2..operations.len() - MOST_ROWS / 2);
        sketch.notes.push(format!("These are {MOST_ROWS} of the {} operations of the witness.", operations.len()));
    }
    sketch
}
