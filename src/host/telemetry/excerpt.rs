//! An excerpt of a trace that is too large to keep: the records, spans and calls of one window of time.
//!
//! The excerpt is a trace of its own, whose records are numbered from 0. A record whose cause lies outside it has none.

use std::collections::BTreeMap;

use partita_kernel::{Fact, Span, Time, Trace};

use crate::core::Core;
use crate::{DropCause, End, Simulation, SpanTrees, Tag};

/// Where the records of a run go while its trace is switched on.
#[derive(Clone, Debug, Default)]
pub(crate) enum RecordSink {
    #[default]
    Trace,
    /// Each record is formatted and discarded.
    Nowhere,
    Excerpt(Box<Excerpt>),
}

/// A window of a replay, and perhaps an overview of the whole run.
#[derive(Clone, Debug)]
pub struct Excerpt {
    /// The records of the window. With an overview, it also has all changes of processes, roles and links.
    pub trace: Trace,
    /// The spans that began in the window.
    pub spans: Option<SpanTrees>,
    /// The time of the first record after the window, if there is one.
    pub until: Option<Time>,
    /// For an overview: the messages in each slice of the run, by the cause of their loss. `None` stands for the delivered ones.
    pub traffic: BTreeMap<Option<&'static str>, Vec<u64>>,
    from: Time,
    /// The number of records that still fit into the window.
    room: u64,
    /// The width of the slices of the overview, if one is wanted.
    slice: Option<Span>,
    /// The number of records of the run, which may have ended at a limit that the replay does not reach.
    length_of_run: u64,
    /// The number in the run of each record of `trace`.
    numbers: Vec<u64>,
}

impl Excerpt {
    /// Plans a window of up to `room` records. With a `slice`, the replay goes on after the window, for an overview.
    pub fn new(from: Time, room: u64, slice: Option<Span>, length_of_run: u64) -> Self {
        Self {
            trace: Trace::keeping(),
            spans: None,
            until: None,
            traffic: BTreeMap::new(),
            from,
            room,
            slice,
            length_of_run,
            numbers: Vec::new(),
        }
    }

    pub(crate) fn keep(&mut self, number: u64, fact: Fact, cause: u64, label: &str) {
        let cause = self.numbers.binary_search(&cause).ok().map(|place| place as u64);
        self.trace.enter(fact, cause, label);
        self.numbers.push(number);
    }

    fn count_message(&mut self, now: Time, tag: Tag, number: u64) {
        let Some(width) = self.slice else { return };
        let loss = match tag {
            Tag::Deliver | Tag::Request | Tag::Answer => None,
            Tag::Drop => DropCause::name_of(number % 16),
            _ => return,
        };

        let slice = (now.as_nanos() / width.as_nanos()) as usize;
        let counts = self.traffic.entry(loss).or_default();
        counts.resize(slice + 1, 0);
        counts[slice] += 1;
    }
}

impl Core {
    /// Shows the latest record to the excerpt, if there is one, and returns whether the record needs its label. `number` is its
    /// [`Fact::c`].
    #[cold]
    pub(crate) fn admit(&mut self, tag: Tag, is_between_nodes: bool, number: u64) -> bool {
        use Tag::{Crash, Cut, Disturb, Heal, Pause, Ready, Resume, Role, Start};

        let RecordSink::Excerpt(excerpt) = &mut self.sink else { return true };
        let now = self.agenda.now();
        if is_between_nodes {
            excerpt.count_message(now, tag, number);
        }

        let is_in_window = now >= excerpt.from && excerpt.room > 0;
        self.calls.kept.keeps_optional = is_in_window;
        self.calls.kept.keeps_empty_polls = true;
        if is_in_window {
            excerpt.room -= 1;
            self.spans.get_or_insert_default();
        } else if let Some(spans) = self.spans.take() {
            excerpt.spans = Some(spans.finish(now));
            excerpt.until = Some(now);
        }

        let has_overview = excerpt.slice.is_some();
        if self.trace.digest().count() >= excerpt.length_of_run || excerpt.until.is_some() && !has_overview {
            self.ended.get_or_insert(End::Quiet);
        }
        is_in_window
            || has_overview && matches!(tag, Start | Crash | Pause | Resume | Cut | Heal | Disturb | Ready | Role)
    }
}

impl Simulation {
    /// Records an excerpt in place of the whole trace, before the first step. An overview includes the readings.
    pub fn record_excerpt(&mut self, mut excerpt: Excerpt) {
        let core = &mut self.core;
        if excerpt.slice.is_none() {
            core.readings = Default::default();
        }

        // Parking the spare replicas of an autoscaler leaves records before the first step.
        let has_start = excerpt.from == Time::ZERO || excerpt.slice.is_some();
        for (number, record) in (0..).zip(core.trace.records()).filter(|_| has_start) {
            excerpt.keep(number, record.fact, record.cause.unwrap_or(number), core.trace.label(record.label));
        }

        core.network.faults.drop_log();
        core.sink = RecordSink::Excerpt(Box::new(excerpt));
    }

    /// Takes the excerpt out of a finished replay.
    pub fn take_excerpt(&mut self) -> Option<Excerpt> {
        let RecordSink::Excerpt(mut excerpt) = std::mem::take(&mut self.core.sink) else { return None };
        excerpt.spans = excerpt.spans.or_else(|| self.take_spans());
        Some(*excerpt)
    }
}
