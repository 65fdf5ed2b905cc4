//! A replica's log in memory.

use std::collections::VecDeque;

use super::entry::{Entry, Position, Shared};

/// How many entries are shown to readers.
const SHOWN: u64 = 4;

/// The entries of the log. A prefix may have been discarded, because a [snapshot](super::snapshot) covers it.
#[derive(Clone, Debug, Default)]
pub(super) struct Entries {
    /// The position just before the first entry in memory.
    before: Position,
    entries: VecDeque<Shared>,
    /// The number of truncations, and the first index that the latest one removed.
    truncations: u64,
    truncated_at: u64,
}

impl Entries {
    /// Returns the position just before the first entry in memory.
    pub(super) const fn before(&self) -> Position {
        self.before
    }

    /// How many entries are in memory.
    pub(super) fn len(&self) -> u64 {
        self.entries.len() as u64
    }

    /// The index of the last entry.
    pub(super) fn last_index(&self) -> u64 {
        self.before.index + self.entries.len() as u64
    }

    /// The end of the log.
    pub(super) fn last(&self) -> Position {
        let term = self.entries.back().map_or(self.before.term, |entry| entry.term);
        Position { term, index: self.last_index() }
    }

    pub(super) fn get(&self, index: u64) -> Option<&Shared> {
        self.entries.get(usize::try_from(index.checked_sub(self.before.index + 1)?).ok()?)
    }

    /// The term of the entry at an index, if the log has it.
    pub(super) fn term_at(&self, index: u64) -> Option<u64> {
        if index == self.before.index { Some(self.before.term) } else { self.get(index).map(|entry| entry.term) }
    }

    /// Whether the log has an entry with this index and term.
    pub(super) fn has(&self, position: Position) -> bool {
        self.term_at(position.index) == Some(position.term)
    }

    /// Returns the number of entries in memory before an index.
    fn place(&self, index: u64) -> usize {
        index.saturating_sub(self.before.index + 1).min(self.entries.len() as u64) as usize
    }

    /// At most `limit` entries from an index on.
    pub(super) fn batch(&self, from: u64, limit: u32) -> Vec<Shared> {
        let first = self.place(from);
        let end = first.saturating_add(limit as usize).min(self.entries.len());
        self.entries.range(first..end).cloned().collect()
    }

    /// The entries from an index on, with their indices.
    pub(super) fn from(&self, index: u64) -> impl Iterator<Item = (u64, &Shared)> {
        let first = index.max(self.before.index + 1);
        (first..).zip(self.entries.range(self.place(index)..))
    }

    /// The last entries, as `index (term): request`.
    pub(super) fn in_brief(&self) -> String {
        let entry =
            |(index, entry): (u64, &Shared)| format!("{index} ({}): {}", entry.term, entry.command.in_brief());
        let first = (self.last_index() + 1).saturating_sub(SHOWN);
        self.from(first).map(entry).collect::<Vec<_>>().join("; ")
    }

    /// Appends an entry, and returns its index.
    pub(super) fn push(&mut self, entry: Shared) -> u64 {
        self.entries.push_back(entry);
        self.last_index()
    }

    /// Removes the entry at an index and all later ones.
    pub(super) fn truncate(&mut self, from: u64) {
        if from <= self.last_index() {
            self.entries.truncate(self.place(from));
            self.truncations += 1;
            self.truncated_at = from;
        }
    }

    /// Discards the entries up to an index, which a snapshot covers.
    pub(super) fn forget(&mut self, upto: u64) {
        if let Some(term) = self.term_at(upto) {
            self.entries.drain(..self.place(upto + 1));
            self.before = Position { term, index: upto };
        }
    }

    /// Empties the log, and continues it after the position `before`.
    pub(super) fn restart(&mut self, before: Position) {
        self.entries.clear();
        self.before = before;
        self.truncations += 1;
        self.truncated_at = 1;
    }

    /// Returns the number of truncations, and the first index that the latest one removed.
    pub(super) const fn truncations(&self) -> (u64, u64) {
        (self.truncations, self.truncated_at)
    }

    /// Returns the hint for a leader whose entry at `index` does not match: the index after the end of this log if it has no such
    /// entry, or else the first entry of the conflicting term (end of section 3.5).
    pub(super) fn conflict_at(&self, index: u64) -> Position {
        let Some(term) = self.term_at(index) else {
            return Position { term: 0, index: self.last_index() + 1 };
        };
        let first = self.first_of(|entry| entry.term >= term);
        Position { term, index: first }
    }

    /// Returns the position of the last entry of `term`, if there is one.
    pub(super) fn last_of(&self, term: u64) -> Option<Position> {
        let index = self.first_of(|entry| entry.term > term) - 1;
        (self.term_at(index) == Some(term)).then_some(Position { term, index })
    }

    /// Returns the first index that satisfies the predicate. Binary search works because terms never decrease.
    fn first_of(&self, predicate: impl Fn(&Entry) -> bool) -> u64 {
        self.before.index + 1 + self.entries.partition_point(|entry| !predicate(entry)) as u64
    }
}
