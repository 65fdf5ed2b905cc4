//! The external reads and the writes of each transaction, and the transactions that it sees directly.

use std::collections::BTreeMap;

use super::{Followed, VisibilityEdge};
use crate::transactions::history::{Fate, MicroOperation, TransactionHistory};
use crate::transactions::level::Order;
use crate::transactions::objects::ObjectVersions;
use crate::transactions::precedence::session_pairs;
use partita_host::Key;
use partita_kernel::Gather;

/// The source of what a transaction read of an object before it wrote it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ExternalSource {
    /// For a register, the writing transaction, or `None` for the initial value.
    One(Option<usize>),
    /// For a list, the number of appending transactions whose elements the read contains.
    First(usize),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct ExternalRead {
    pub(super) object: usize,
    pub(super) source: ExternalSource,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct ExternalWrite {
    pub(super) object: usize,
    /// For a list, the transaction's position among the appenders. Unread appenders all get the last position.
    place: usize,
}

/// The result of a read, relative to a write that is visible to the reader.
pub(super) enum Instead {
    /// The read agrees with that write.
    Same,
    /// The read returned an older state.
    Older,
    /// The read returned the write of this other transaction, which must then be later.
    Of(usize),
}

pub(super) struct Views<'h> {
    pub(super) history: &'h TransactionHistory,
    pub(super) objects: &'h [ObjectVersions<'h>],
    /// The external reads and the writes of each transaction, sorted by object.
    pub(super) reads: Vec<Vec<ExternalRead>>,
    pub(super) writes: Vec<Vec<ExternalWrite>>,
    /// For each list, the transactions whose appends were read, in list order.
    pub(super) shown: Vec<Vec<usize>>,
    /// For each transaction, its predecessor in its session.
    pub(super) prior: Vec<Option<usize>>,
}

impl<'h> Views<'h> {
    pub(super) fn new(
        history: &'h TransactionHistory,
        objects: &'h [ObjectVersions<'h>],
        took_effect: &[bool],
    ) -> Self {
        let count = took_effect.len();
        let mut prior = vec![None; count];
        let participants: Vec<usize> = (0..count).filter(|&index| took_effect[index]).collect();
        session_pairs(history, &participants).into_iter().for_each(|(a, b)| prior[b] = Some(a));
        let (mut writes, mut shown) = (vec![Vec::new(); count], Vec::with_capacity(objects.len()));
        for (object, it) in objects.iter().enumerate() {
            let longest = it.longest().iter();
            let mut writers: Vec<usize> = longest.filter_map(|&element| it.writer(Some(element))).collect();
            writers.dedup();
            let places: BTreeMap<usize, usize> = (0..).zip(&writers).map(|(place, &writer)| (writer, place)).gather();
            for &writer in it.last_writes.keys().filter(|&&writer| took_effect[writer]) {
                let place = places.get(&writer).copied().unwrap_or(writers.len());
                writes[writer].push(ExternalWrite { object, place });
            }
            shown.push(writers);
        }
        let mut views = Self { history, objects, reads: Vec::new(), writes, shown, prior };
        let object_of: BTreeMap<Key, usize> = (0..).zip(objects).map(|(place, object)| (object.key, place)).gather();
        views.reads = (0..count).map(|index| views.reads_of(index, &object_of)).collect();
        views
    }

    fn reads_of(&self, index: usize, object_of: &BTreeMap<Key, usize>) -> Vec<ExternalRead> {
        let transaction = &self.history.transactions()[index];
        // For each object, the transaction's number of writes so far and the source of its first read.
        let mut known: BTreeMap<usize, (usize, Option<ExternalSource>)> = BTreeMap::new();
        if transaction.fate != Fate::Committed {
            return Vec::new();
        }
        for operation in &transaction.operations {
            let object = object_of[&operation.key()];
            let (own, source) = known.entry(object).or_default();
            let writer = |version| self.objects[object].writer(version);
            match operation {
                MicroOperation::Append { .. } | MicroOperation::Write { .. } => *own += 1,
                MicroOperation::ReadList { found, .. } => {
                    let of_others = &found[..found.len().saturating_sub(*own)];
                    let last = writer(of_others.last().copied());
                    let seen = last.map_or(0, |last| self.place(last, object).map_or(0, |place| place + 1));
                    source.get_or_insert(ExternalSource::First(seen));
                }
                MicroOperation::ReadRegister { found, .. } if *own == 0 => {
                    source.get_or_insert(ExternalSource::One(writer(*found)));
                }
                MicroOperation::ReadRegister { .. } => (),
            }
        }
        known.into_iter().filter_map(|(object, (_, source))| Some(ExternalRead { object, source: source? })).collect()
    }

    /// The place of a transaction among those who wrote an object.
    fn place(&self, writer: usize, object: usize) -> Option<usize> {
        let writes = &self.writes[writer];
        Some(writes[writes.binary_search_by_key(&object, |write| write.object).ok()?].place)
    }

    /// Returns the transactions that appended to a list, in list order, with the unread ones last.
    pub(super) fn appenders(&self, object: usize) -> Vec<usize> {
        let is_unread = |&&writer: &&usize| self.place(writer, object) == Some(self.shown[object].len());
        let unread = self.objects[object].last_writes.keys().filter(is_unread);
        self.shown[object].iter().chain(unread).copied().collect()
    }

    /// Returns the source of a transaction's read of an object.
    pub(super) fn source(&self, reader: usize, object: usize) -> Option<ExternalSource> {
        let reads = &self.reads[reader];
        Some(reads[reads.binary_search_by_key(&object, |read| read.object).ok()?].source)
    }

    /// The sources of what a transaction read.
    pub(super) fn sources(&self, read: ExternalRead) -> &[usize] {
        match &read.source {
            ExternalSource::One(_) => &[],
            ExternalSource::First(seen) => &self.shown[read.object][..*seen],
        }
    }

    pub(super) fn read_instead(&self, sight: VisibilityEdge) -> Instead {
        match self.source(sight.reader, sight.object) {
            None => Instead::Same,
            Some(ExternalSource::First(seen)) => match self.place(sight.writer, sight.object) {
                Some(place) if place >= seen => Instead::Older,
                _ => Instead::Same,
            },
            Some(ExternalSource::One(None)) => Instead::Older,
            Some(ExternalSource::One(Some(source))) if source == sight.writer => Instead::Same,
            Some(ExternalSource::One(Some(source))) => Instead::Of(source),
        }
    }

    /// Derives the constraints of direct visibility, through reads and through session order.
    pub(super) fn directly(&self) -> Followed {
        let mut followed = Followed::default();
        let mut last_of_session: BTreeMap<(u64, usize), usize> = BTreeMap::new();
        for (reader, reads) in self.reads.iter().enumerate() {
            let session = self.history.transactions()[reader].session;
            for read in reads {
                let object = read.object;
                // The session's last write is enough, because its earlier ones precede that.
                if let Some(&writer) = last_of_session.get(&(session, object)) {
                    followed.note(self, VisibilityEdge { reader, writer, object, by: Some(Order::Session) });
                }
                let of_register = match read.source {
                    ExternalSource::One(source) => source,
                    ExternalSource::First(_) => None,
                };
                for &writer in self.sources(*read).iter().chain(&of_register) {
                    self.common(reader, writer, &mut followed);
                }
            }
            if self.history.transactions()[reader].fate == Fate::Committed {
                self.writes[reader].iter().for_each(|write| {
                    last_of_session.insert((session, write.object), reader);
                });
            }
        }
        followed
    }

    /// Derives the constraints for each object that `reader` reads and `writer`, one of its sources, writes.
    fn common(&self, reader: usize, writer: usize, followed: &mut Followed) {
        let (reads, writes) = (&self.reads[reader], &self.writes[writer]);
        let mut note =
            |object: usize| followed.note(self, VisibilityEdge { reader, writer, object, by: Some(Order::Any) });
        if reads.len() < 2 || writes.len() < 2 || reader == writer {
            // Nothing follows: the only common object is the one that was read from `writer`.
        } else if writes.len() < reads.len() {
            writes.iter().for_each(|write| note(write.object));
        } else {
            let is_written = |object: usize| writes.binary_search_by_key(&object, |write| write.object).is_ok();
            reads.iter().filter(|read| is_written(read.object)).for_each(|read| note(read.object));
        }
    }
}
