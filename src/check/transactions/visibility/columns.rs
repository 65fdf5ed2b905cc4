//! The prefixes that a transaction sees: of each session, and of the appends to a list.
//!
//! A *column* is a session, or the transactions that appended to one list. A transaction that sees a member of a
//! session sees all earlier ones. For a list, it only matters whether it sees an append later than those that it
//! read. So one number per column describes visibility.

use std::collections::BTreeMap;
use std::ops::Range;

use super::clocks::WIDTH;
use super::views::Views;

/// Columns, in the order in which they begin.
pub(super) struct Columns {
    pub(super) count: usize,
    /// For each transaction, its columns and its position in each, counted from 1.
    pub(super) places: Vec<Vec<(usize, u32)>>,
    /// For each object and column, the transactions that write the object, in column order.
    pub(super) writers: BTreeMap<(usize, usize), Vec<(u32, usize)>>,
}

impl Columns {
    /// The columns that matter for the objects of a history; `order` has the transactions, each after those that it sees.
    pub(super) fn new(views: &Views<'_>, order: &[usize], are_lists_apart: bool) -> Self {
        let count = views.reads.len();
        let mut columns = Self { count: 0, places: vec![Vec::new(); count], writers: BTreeMap::new() };
        let is_apart = |object: usize| are_lists_apart && views.objects[object].is_list;
        let has_sessions = !(0..views.objects.len()).all(is_apart);
        let mut lists: BTreeMap<usize, usize> = BTreeMap::new();
        // For each transaction, its session's column and its position in it.
        let mut sessions: Vec<(usize, u32)> = vec![(0, 0); count];
        let mut is_last = vec![false; count];
        for &writer in order {
            if has_sessions {
                // The successor of a transaction of unknown fate does not see it, and so may start a new column.
                let before = views.prior[writer].filter(|&before| std::mem::take(&mut is_last[before]));
                sessions[writer] = match before {
                    Some(before) => (sessions[before].0, sessions[before].1 + 1),
                    None => (columns.add(), 1),
                };
                is_last[writer] = true;
                columns.places[writer].push(sessions[writer]);
            }
            for write in &views.writes[writer] {
                if is_apart(write.object) {
                    lists.entry(write.object).or_insert_with(|| columns.add());
                } else {
                    let (column, number) = sessions[writer];
                    columns.writers.entry((write.object, column)).or_default().push((number, writer));
                }
            }
        }
        for (object, column) in lists {
            let writers = (1..).zip(views.appenders(object)).collect::<Vec<_>>();
            writers.iter().for_each(|&(number, writer)| columns.places[writer].push((column, number)));
            columns.writers.insert((object, column), writers);
        }
        columns
    }

    fn add(&mut self) -> usize {
        self.count += 1;
        self.count - 1
    }

    /// Returns the range of positions in which each batch of columns matters: from its first writer to the last
    /// reader of an object that it writes. `at` has the position of each transaction.
    pub(super) fn spans(&self, views: &Views<'_>, at: &[usize]) -> Vec<Range<usize>> {
        let mut last_read = vec![0; views.objects.len()];
        for (reads, &at) in views.reads.iter().zip(at) {
            reads.iter().for_each(|read| last_read[read.object] = last_read[read.object].max(at + 1));
        }
        let mut spans = vec![at.len()..0; self.count.div_ceil(WIDTH)];
        for (&(object, column), writers) in &self.writers {
            let span = &mut spans[column / WIDTH];
            let first = writers.iter().map(|&(_, writer)| at[writer]).min();
            span.start = first.map_or(span.start, |first| span.start.min(first));
            span.end = span.end.max(last_read[object]);
        }
        spans
    }
}
