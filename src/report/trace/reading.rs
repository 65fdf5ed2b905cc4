//! The records, decoded in one way for all formats: lanes of events, messages from send to end, calls.

use std::borrow::Cow;
use std::cell::OnceCell;

use partita_host::{CallId, Tag, class};
use partita_kernel::{Record, Time};

use super::file::TraceFile;
use super::operations::TraceOperation;
use super::window::Window;
use super::words::death;

/// The timeline that an event belongs to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum Lane {
    /// A node or a client.
    Node(u32),
    /// The fates of messages in transit, which no node observes.
    Network,
    /// The actions of faults.
    Faults,
}

/// An event on a lane: a record, or the sending of a message that has no record on its sender's lane, as with a
/// client's scheduled request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Happening {
    /// The number of the record. For a sending, that of the message's delivery or drop.
    pub(super) record: usize,
    pub(super) is_sending: bool,
    pub(super) lane: Lane,
    pub(super) at: Time,
}

/// A message that was delivered or dropped.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct TracedMessage<'a> {
    pub(super) from: u32,
    pub(super) to: u32,
    /// The record of the event at which it was sent.
    pub(super) cause: Option<usize>,
    pub(super) sent: Time,
    pub(super) ended: Time,
    pub(super) kind: &'a str,
    pub(super) content: &'a str,
    /// The reason why the message was dropped, if it was.
    pub(super) death: Option<&'static str>,
}

/// A call between a client or a node and a node. Records are given by number.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct TracedCall {
    /// The record in which the callee began to handle the request.
    pub(super) request: Option<usize>,
    /// The record in which the request was dropped.
    pub(super) lost_request: Option<usize>,
    /// The record in which the caller got the answer.
    pub(super) answer: Option<usize>,
    /// The record in which the answer was dropped.
    pub(super) lost_answer: Option<usize>,
    /// The record in which the caller gave up.
    pub(super) given_up: Option<usize>,
}

impl TracedCall {
    pub(super) fn records(self) -> impl Iterator<Item = usize> {
        [self.request, self.lost_request, self.answer, self.lost_answer, self.given_up].into_iter().flatten()
    }
}

/// A trace with indexes of its calls and of each record's effects. Each index is built at its first use.
pub(super) struct TraceReading<'a> {
    pub(super) file: &'a TraceFile<'a>,
    /// The call and the number of each record that is part of one, sorted.
    calls: OnceCell<Vec<(u64, usize)>>,
    /// Each call of a client and the place of its operation, sorted.
    operations: OnceCell<Vec<(u64, usize)>>,
    /// The result of [`effects`].
    effects: OnceCell<(Vec<usize>, Vec<usize>)>,
}

impl<'a> TraceReading<'a> {
    pub(super) const fn new(file: &'a TraceFile<'a>) -> Self {
        Self { file, calls: OnceCell::new(), operations: OnceCell::new(), effects: OnceCell::new() }
    }

    /// Returns the records of a call, or `None` if it has none.
    pub(super) fn call(&self, call: u64) -> Option<TracedCall> {
        let index = self.calls.get_or_init(|| {
            sorted((0..self.file.len()).filter_map(|number| Some((self.call_of(self.record(number))?, number))))
        });

        let mut found: Option<TracedCall> = None;
        for number in entries_of(index, call) {
            let known = found.get_or_insert_default();
            let place = match self.part_of_call(self.record(number))?.1 {
                CallPart::Request => &mut known.request,
                CallPart::LostRequest => &mut known.lost_request,
                CallPart::Answer => &mut known.answer,
                CallPart::LostAnswer => &mut known.lost_answer,
                CallPart::GivenUp => &mut known.given_up,
            };
            place.get_or_insert(number);
        }
        found
    }

    /// Returns the head of the operation for which a client has made a call.
    pub(super) fn operation_of(&self, call: u64) -> Option<Cow<'a, TraceOperation>> {
        let operations = &self.file.header.operations;
        let index = self.operations.get_or_init(|| {
            let calls = operations.heads().map(|operation| operation.calls.clone()).zip(0..);
            sorted(calls.flat_map(|(calls, place)| calls.into_iter().map(move |call| (call, place))))
        });
        entries_of(index, call).last().map(|place| operations.head(place))
    }

    pub(super) fn record(&self, number: usize) -> &'a Record {
        &self.file.records()[number]
    }

    pub(super) fn tag(&self, number: usize) -> Option<Tag> {
        Tag::from_number(self.record(number).fact.tag)
    }

    pub(super) fn time(&self, number: usize) -> Time {
        self.record(number).fact.time
    }

    /// The records that a record led to, in their order.
    pub(super) fn effects(&self, number: usize) -> &[usize] {
        let (first, effects) = self.effects.get_or_init(|| effects(self.file));
        &effects[first[number]..first[number + 1]]
    }

    /// The call that a record is part of.
    pub(super) fn call_of(&self, record: &Record) -> Option<u64> {
        self.part_of_call(record).map(|(call, _)| call)
    }

    fn part_of_call(&self, record: &Record) -> Option<(u64, CallPart)> {
        let call = record.fact.c;
        match Tag::from_number(record.fact.tag)? {
            Tag::Request => Some((call, CallPart::Request)),
            Tag::Answer => Some((call, CallPart::Answer)),
            Tag::CallTimeout => Some((call, CallPart::GivenUp)),
            Tag::Drop => {
                // The label of a dropped request or answer names its call; that of a message between replicas does
                // not.
                let number = CallId::of_dropped(self.file.whole_label(record))?.number();
                let is_request = self.file.label(record).0 == "request";
                Some((number, if is_request { CallPart::LostRequest } else { CallPart::LostAnswer }))
            }
            _ => None,
        }
    }

    /// The message that ended with a record; `None` if none did.
    pub(super) fn message(&self, number: usize) -> Option<TracedMessage<'a>> {
        let record = self.record(number);
        let fact = &record.fact;
        let cause = self.file.cause(number);
        let is_end = match Tag::from_number(fact.tag)? {
            Tag::Deliver | Tag::Drop | Tag::Request => true,
            // If the node was busy or had given up, the answer reached its host in an earlier record, and the message
            // ended there.
            Tag::Answer => !cause.is_some_and(|cause| {
                let before = &self.record(cause).fact;
                let is_end = matches!(self.tag(cause), Some(Tag::Answer | Tag::CallTimeout));
                is_end && before.c == fact.c && before.a == fact.a
            }),
            _ => false,
        };
        let death = (Tag::from_number(fact.tag) == Some(Tag::Drop)).then(|| death(fact.c).unwrap_or("unknown"));
        let (kind, content) = self.file.label(record);
        let sent = cause.map_or(fact.time, |cause| self.time(cause));
        let (from, to) = (fact.b, fact.a);
        is_end.then_some(TracedMessage { from, to, cause, sent, ended: fact.time, kind, content, death })
    }

    /// Returns the lane of a record, or `None` if it has no effect in the simulated system.
    pub(super) fn lane(&self, number: usize) -> Option<Lane> {
        let fact = &self.record(number).fact;
        match Tag::from_number(fact.tag)? {
            // The receiver's host reports a refusal.
            Tag::Drop if death(fact.c) != Some("refused") => Some(Lane::Network),
            Tag::Held => Some(Lane::Network),
            Tag::Cut | Tag::Heal | Tag::Disturb => Some(Lane::Faults),
            Tag::Token => {
                let of_faults = [class::FAULT_END, class::FAULT_START, class::FIRST_PAUSE, class::CLOCK];
                of_faults.iter().any(|class| u32::from(class.number()) == fact.a).then_some(Lane::Faults)
            }
            _ => Some(Lane::Node(fact.a)),
        }
    }

    /// Returns the happenings of a window in time order, causes before effects. A causal path between two of them lies in the window
    /// too, so no happens-before relation is lost.
    pub(super) fn happenings(&self, window: Window) -> impl Iterator<Item = Happening> {
        let around = |number: usize| {
            let uncaused = if self.file.cause(number).is_none() { self.sending(number) } else { None };
            let caused = self.effects(number).iter().filter_map(|&effect| self.sending(effect));
            uncaused.into_iter().chain(self.happening(number)).chain(caused)
        };
        (0..self.file.len()).flat_map(around).filter(move |happening| window.contains(happening.at))
    }

    /// Returns the happening of a record, if it has a lane.
    fn happening(&self, number: usize) -> Option<Happening> {
        Some(Happening { record: number, is_sending: false, lane: self.lane(number)?, at: self.time(number) })
    }

    /// Returns the sending of the message that ended with a record, unless its cause is on the sender's lane.
    fn sending(&self, number: usize) -> Option<Happening> {
        let message = self.message(number)?;
        let lane = Lane::Node(message.from);
        let has_own_record = message.cause.is_some_and(|cause| self.lane(cause) == Some(lane));
        (!has_own_record).then_some(Happening { record: number, is_sending: true, lane, at: message.sent })
    }

    /// Returns the happenings that this one causes directly, apart from the next one on its lane. Each has no other such cause.
    pub(super) fn consequences(&self, happening: Happening) -> impl Iterator<Item = Happening> {
        let (end, effects) = match happening {
            Happening { is_sending: true, record, .. } => (self.happening(record), &[][..]),
            Happening { record, .. } => (None, self.effects(record)),
        };
        end.into_iter().chain(effects.iter().filter_map(|&it| self.sending(it).or_else(|| self.happening(it))))
    }

    /// Returns the two ends of each message that was sent and has ended in a window, in the order of its sending.
    pub(super) fn flights(&self, window: Window) -> impl Iterator<Item = [Happening; 2]> {
        let is_end =
            move |to: &Happening| !to.is_sending && window.contains(to.at) && self.message(to.record).is_some();
        self.happenings(window).flat_map(move |from| self.consequences(from).filter(is_end).map(move |to| [from, to]))
    }

    /// Describes a happening in words.
    pub(super) fn words(&self, happening: &Happening) -> String {
        match self.message(happening.record).filter(|_| happening.is_sending) {
            Some(message) => {
                let said = if message.content.is_empty() { message.kind } else { message.content };
                format!("{} sends to {}: {said}", self.file.name(message.from), self.file.name(message.to))
            }
            None => self.file.words(happening.record),
        }
    }
}

/// The role of a record in a call.
enum CallPart {
    Request,
    LostRequest,
    Answer,
    LostAnswer,
    GivenUp,
}

/// Returns the effects of all records in one vector, and the offset of each record's effects in it.
fn effects(file: &TraceFile<'_>) -> (Vec<usize>, Vec<usize>) {
    let mut first = vec![0; file.len() + 1];
    let causes = || (0..file.len()).filter_map(|number| Some((file.cause(number)?, number)));
    for (cause, _) in causes() {
        first[cause + 1] += 1;
    }
    for number in 0..file.len() {
        first[number + 1] += first[number];
    }

    // Filling moves each offset to that of the next record, and the rotation moves it back.
    let mut effects = vec![0; first[file.len()]];
    for (cause, number) in causes() {
        effects[first[cause]] = number;
        first[cause] += 1;
    }
    first.rotate_right(1);
    first[0] = 0;
    (first, effects)
}

fn sorted(entries: impl Iterator<Item = (u64, usize)>) -> Vec<(u64, usize)> {
    let mut index: Vec<_> = entries.collect();
    index.sort_unstable();
    index
}

/// Returns the values that a sorted index has for a call.
fn entries_of(index: &[(u64, usize)], call: u64) -> impl Iterator<Item = usize> {
    let first = index.partition_point(|entry| entry.0 < call);
    index[first..].iter().take_while(move |entry| entry.0 == call).map(|entry| entry.1)
}
