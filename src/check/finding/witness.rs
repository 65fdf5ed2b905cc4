//! The operations that show a violation, and the relations between them.

use partita_host::Key;
use partita_kernel::Time;

use super::harm::HarmedItem;
use super::prefix::Prefix;
use crate::text::Text;

/// The evidence of a finding. Operations are indices into the history.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Witness {
    /// The kind of violation, if the expectation has several.
    pub anomaly: Option<String>,
    /// The operations that show the violation, the clearest first.
    pub operations: Vec<usize>,
    /// The relations between these operations, if a drawing can show them. The links of a cycle are in cycle order.
    pub links: Vec<Link>,
    /// All items that a refuted check has counted, if it counts requests or writes.
    pub harmed: Vec<HarmedItem>,
    /// The operations that play a special part in the anomaly, each with a word for it, such as `doubled`.
    pub parts: Vec<(usize, &'static str)>,
    /// What the replicas hold at the end, if that is a part of the evidence and no link has it; otherwise empty.
    pub final_state: Text,
    /// The stalest reads, each with the write that it missed.
    pub stale_reads: Vec<OutdatedRead>,
    /// The longest valid prefix of an object that is not linearizable.
    pub prefix: Option<Prefix>,
    /// The number of acknowledged writes that had not reached their store at the end, if the expectation is refuted.
    pub late_writes: u64,
    /// The number of operations that count as unanswered because they never got a session.
    pub never_started: u64,
    /// The times at which the first and the last unanswered or late operation were due, if all of them started.
    pub failures_due: Option<(Time, Time)>,
}

impl Witness {
    /// Renumbers the operations of the witness for another history, in which they have these `places`. Operations without a place
    /// are left out.
    #[must_use]
    pub fn renumbered(self, places: &[Option<usize>]) -> Self {
        let operations = |all: Vec<usize>| all.into_iter().filter_map(|operation| places[operation]).collect();
        let link = |link: Link| {
            let to = if let Some(to) = link.to { Some(places[to]?) } else { None };
            Some(Link { from: places[link.from]?, to, ..link })
        };
        let prefix = |prefix: Prefix| Prefix {
            linearized: operations(prefix.linearized),
            stuck: prefix.stuck.into_iter().filter_map(|(operation, why)| Some((places[operation]?, why))).collect(),
            ..prefix
        };
        Self {
            operations: operations(self.operations),
            harmed: self
                .harmed
                .iter()
                .map(|it| HarmedItem { operation: it.operation.and_then(|index| places[index]), ..*it })
                .collect(),
            links: self.links.into_iter().filter_map(link).collect(),
            parts: self.parts.iter().filter_map(|&(operation, part)| Some((places[operation]?, part))).collect(),
            stale_reads: self
                .stale_reads
                .iter()
                .filter_map(|it| Some(OutdatedRead { read: places[it.read]?, newer: places[it.newer]? }))
                .collect(),
            prefix: self.prefix.map(prefix),
            ..self
        }
    }
}

/// A relation between two operations that show a violation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Link {
    /// The source operation, as an index into the history.
    pub from: usize,
    /// The target operation; `None` stands for the final state of the replicas.
    pub to: Option<usize>,
    /// `ww`, `wr` or `rw` for a dependency of transactions (Adya 1999, section 3.1), `session` or `realtime` for an
    /// order that they must keep, `lost` from an acknowledged write to what shows that it is gone.
    pub kind: &'static str,
    /// The object that the link concerns, if any.
    pub key: Option<Key>,
    /// A sentence that describes the link.
    pub words: Text,
    /// The values that the replicas hold at the end, if those show that a write is lost; otherwise empty.
    pub final_state: Text,
    /// Whether `from` only stands for one of several writes that cannot be told apart, such as additions. It may itself have survived.
    pub is_representative: bool,
}

impl Link {
    /// Creates a link between two operations.
    pub(crate) fn between(from: usize, to: usize, kind: &'static str, key: Option<Key>, words: Text) -> Self {
        Self { from, to: Some(to), kind, key, words, final_state: Text::default(), is_representative: false }
    }
}

/// A read, and an operation that had written or returned a newer value before the read began.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OutdatedRead {
    pub read: usize,
    pub newer: usize,
}
