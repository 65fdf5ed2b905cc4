//! The node of a queue without replication.

use std::collections::BTreeMap;

use crate::log::{Acceptance, Log, LogEvent, LogFailure};
use partita_host::{
    CallError, CallId, Context, DiskId, DiskResult, MessageEvent, Node, NotDone, Reply, Request, RequestId, Value,
    View,
};
use partita_kernel::{Span, Time};

use super::dead_letters::{DeadLetterSender, MoveResult, RETRY_AFTER};
use super::message::{QueueItem, QueueRecord};
use super::messages::{MOVING, Messages, NextDelivery, RECEIVES};
use super::polls::Polls;
use super::recognised::{Known, RecentKeys};
use super::{Queue, QueueReplies};

/// The rare path on which a message was not acknowledged in time, and is redelivered.
pub(crate) const BACK: &str = "queue.message_came_back";
/// The rare path on which a message reaches `max_receives`, and becomes a dead letter.
pub(crate) const DEAD: &str = "queue.dead_letter";
/// The rare path on which a duplicate message is recognised.
pub(crate) const TWICE: &str = "queue.sent_twice";

/// The reply to a sender that polls before its message is done.
pub(crate) const NOT_YET: &str = "captured, and not done yet";
/// The reply to a sender whose message has become a dead letter.
pub(crate) const GIVEN_UP: &str = "given up after too many attempts";

/// The name of the figure that counts dead letters.
pub(crate) const DEAD_LETTERS: &str = "dead_letters";

/// The node of [`Queue`].
#[derive(Clone, Debug)]
pub struct QueueNode {
    settings: Queue,
    log: Log<QueueRecord>,
    /// The approximate number of records in the log.
    records: usize,
    /// The numbers of the last captured message, and of the last one that the log has accepted.
    captured: u64,
    accepted: u64,
    messages: Messages,
    polls: Polls,
    /// The time for which the timer [`QueueTimer::Polls`] is set.
    poll_expiry: Option<u64>,
    /// The senders that wait for each log record to become durable, with the numbers of their messages.
    waiting: BTreeMap<u64, Vec<(RequestId, u64)>>,
    /// Senders that wait until their message is done.
    senders: BTreeMap<u64, Vec<RequestId>>,
    recognised: RecentKeys,
    dead_letters: Option<DeadLetterSender>,
}

/// The timers of a queue.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum QueueTimer {
    /// The visibility timeout of the message with this number has expired. A dead letter is sent to its queue again.
    Back(u64),
    /// An idle poll is about to time out.
    Polls,
}

impl QueueNode {
    pub(super) fn new(settings: Queue) -> Self {
        Self {
            dead_letters: settings.dead_letters_to.clone().map(DeadLetterSender::new),
            log: Log::new("queue", Acceptance::Durable),
            records: 0,
            captured: 0,
            accepted: 0,
            messages: Messages::new(&settings),
            polls: Polls::new(settings.is_round_robin),
            poll_expiry: None,
            waiting: BTreeMap::new(),
            senders: BTreeMap::new(),
            recognised: RecentKeys::new(settings.deduplicate_for),
            settings,
        }
    }

    fn capture(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        let notify = cx.trail(id).reply_to.filter(|_| self.settings.replies == QueueReplies::Notified);
        let Some(message) = QueueItem::of(request, (cx.terms(), cx.headers()), cx.version(id), notify) else {
            return cx.reply(id, Reply::NotDone(NotDone::Unsupported));
        };
        let now = Time::from_nanos(cx.monotonic_now());
        if let Some(Known { record, number, is_dead, .. }) = self.recognised.find(message.idempotency, now) {
            cx.reached(TWICE);
            if is_dead {
                return cx.reply(id, Reply::Unknown(GIVEN_UP.to_owned()));
            }
            // The original may not be durable yet.
            return self.answer_when_written((id, number), record, cx);
        }
        let on_the_way = || self.waiting.values().map(Vec::len).sum::<usize>();
        if self.settings.capacity.is_some_and(|capacity| self.messages.len() + on_the_way() >= capacity as usize) {
            return cx.reply(id, Reply::NotDone(NotDone::Overloaded));
        }
        let (number, key) = (self.captured + 1, message.idempotency);
        if !self.settings.durable {
            self.captured = number;
            self.recognised.add(key, Known::new(0, number, now));
            self.keep(number, message, now);
            cx.track_message(number, MessageEvent::Buffered);
            self.answer_sender(id, number, cx);
            return self.hand_out(cx);
        }
        match self.push(QueueRecord::Captured(number, message), cx) {
            Some(record) => {
                self.captured = number;
                self.recognised.add(key, Known::new(record, number, now));
                self.answer_when_written((id, number), record, cx);
            }
            None => cx.reply(id, Reply::NotDone(NotDone::Unavailable)),
        }
    }

    /// Replies to the sender of a captured message as `replies` says, or keeps the sender waiting until the message is done.
    fn answer_sender(&mut self, id: RequestId, number: u64, cx: &mut Context<'_, Self>) {
        match self.settings.replies {
            QueueReplies::Done if self.messages.has(number) => self.senders.entry(number).or_default().push(id),
            QueueReplies::Polled if self.messages.has(number) => cx.reply(id, Reply::Unknown(NOT_YET.to_owned())),
            _ => cx.reply(id, Reply::Ok(Value::Nil)),
        }
    }

    fn answer_when_written(&mut self, id: (RequestId, u64), record: u64, cx: &mut Context<'_, Self>) {
        self.waiting.entry(record).or_default().push(id);
        self.answer_written(cx);
    }

    fn answer_written(&mut self, cx: &mut Context<'_, Self>) {
        let accepted = if self.settings.durable { self.log.accepted() } else { u64::MAX };
        while let Some(written) = self.waiting.first_entry().filter(|first| *first.key() <= accepted) {
            written.remove().into_iter().for_each(|(id, number)| self.answer_sender(id, number, cx));
        }
    }

    /// Adds a record to the log, and compacts the log once most of its records are obsolete.
    fn push(&mut self, entry: QueueRecord, cx: &mut Context<'_, Self>) -> Option<u64> {
        let record = self.log.push(entry, cx)?;
        self.records += 1;
        let needed = self.messages.len() + self.recognised.len();
        if self.records > FEW_RECORDS && self.records / 3 > needed && !self.log.is_being_replaced() {
            let entries = self.entries();
            self.records = entries.len();
            self.log.replace(entries, cx);
        }
        Some(record)
    }

    /// Returns the records of a compacted log: the keys for deduplication, and the messages with their numbers of deliveries.
    fn entries(&self) -> Vec<QueueRecord> {
        let mut entries = Vec::new();
        for (key, is_dead) in self.recognised.keys() {
            entries.push(QueueRecord::Known(key));
            entries.extend(is_dead.then_some(QueueRecord::Dead(key)));
        }
        for (number, kept) in self.messages.iter() {
            entries.push(QueueRecord::Captured(number, kept.message.clone()));
            if kept.deliveries > 0 {
                entries.push(QueueRecord::Delivered(number, kept.deliveries));
            }
        }
        let is_capture =
            |entry: &&QueueRecord| matches!(entry, QueueRecord::Captured(number, _) if *number > self.accepted);
        entries.extend(self.log.pending().map(|(_, entry)| entry).filter(is_capture).cloned());
        entries
    }

    fn keep(&mut self, number: u64, message: QueueItem, since: Time) {
        self.accepted = number;
        self.messages.add(number, message, since);
    }

    /// Restores the state from recovered records.
    fn recover(&mut self, entries: Vec<(u64, QueueRecord)>, now: Time) {
        self.records += entries.len();
        for (record, entry) in entries {
            match entry {
                QueueRecord::Captured(number, message) => {
                    self.captured = self.captured.max(number);
                    self.recognised.add(message.idempotency, Known::new(record, number, now));
                    self.keep(number, message, now);
                }
                QueueRecord::Delivered(number, times) => {
                    self.messages.delivered(number, times);
                    let key = self.messages.dead_letter(number).and_then(|message| message.idempotency);
                    if let Some(key) = key.filter(|_| self.settings.reports_dead_letters()) {
                        self.recognised.mark_dead(key, Some(number));
                    }
                }
                QueueRecord::Known(key) => self.recognised.add(Some(key), Known::new(record, 0, now)),
                QueueRecord::Dead(key) => drop(self.recognised.mark_dead(key, None)),
                QueueRecord::Removed(number) => self.messages.forget(number),
            }
        }
    }

    /// Tells the senders that wait for a message that it is done, or a dead letter.
    fn tell_senders(&mut self, number: u64, told: &Reply, cx: &mut Context<'_, Self>) {
        self.senders.remove(&number).into_iter().flatten().for_each(|id| cx.reply(id, told.clone()));
    }

    fn remove(&mut self, number: u64, cx: &mut Context<'_, Self>) {
        self.messages.forget(number);
        cx.track_message(number, MessageEvent::Removed);
        cx.cancel_timer(QueueTimer::Back(number));
        if self.settings.durable {
            // If this record is not written, the message is redelivered after the next restart.
            self.push(QueueRecord::Removed(number), cx);
        }
    }

    /// Gives messages to the workers that wait for them.
    fn hand_out(&mut self, cx: &mut Context<'_, Self>) {
        while self.polls.has_open(cx) {
            match self.messages.next() {
                None => break,
                Some(NextDelivery::Dead(number, key)) => {
                    cx.reached(DEAD);
                    cx.count(DEAD_LETTERS);
                    if let Some(key) = key.filter(|_| self.settings.reports_dead_letters())
                        && self.recognised.mark_dead(key, Some(number))
                        && self.settings.durable
                    {
                        self.push(QueueRecord::Dead(key), cx);
                    }
                    self.tell_senders(number, &Reply::Unknown(GIVEN_UP.to_owned()), cx);
                    if self.dead_letters.is_some() { self.begin_move(number, cx) } else { self.remove(number, cx) }
                }
                Some(NextDelivery::Given(delivery)) => {
                    let taker = self.polls.pop(cx).expect("a poll is open");
                    let (number, deliveries) = (delivery.receipt >> RECEIVES, delivery.deliveries);
                    cx.track_message(number, MessageEvent::Delivered(deliveries));
                    let headers = self.messages.headers(&delivery);
                    cx.reply_with_headers(taker, Reply::Message(Box::new(delivery)), headers);
                    cx.set_timer(QueueTimer::Back(number), self.settings.visibility_timeout);
                    if self.settings.durable && self.settings.max_receives.is_some() {
                        self.push(QueueRecord::Delivered(number, deliveries), cx);
                    }
                }
            }
        }
        self.watch_polls(cx);
    }

    /// Sets the timer for the next idle poll that has to be ended.
    fn watch_polls(&mut self, cx: &mut Context<'_, Self>) {
        let expiry = self.polls.next_expiry();
        if std::mem::replace(&mut self.poll_expiry, expiry) == expiry {
            return;
        }

        let now = cx.monotonic_now();
        match expiry {
            Some(at) => cx.set_timer(QueueTimer::Polls, Span::from_nanos(at.saturating_sub(now))),
            None => cx.cancel_timer(QueueTimer::Polls),
        }
    }

    fn begin_move(&mut self, number: u64, cx: &mut Context<'_, Self>) {
        self.messages.begin_move(number);
        cx.track_message(number, MessageEvent::Delivered(MOVING));
        if self.settings.durable {
            self.push(QueueRecord::Delivered(number, MOVING), cx);
        }
        self.send_dead_letters(cx);
    }

    fn send_dead_letters(&mut self, cx: &mut Context<'_, Self>) {
        match &mut self.dead_letters {
            Some(sender) => sender.send_new(&self.messages, cx),
            // An upgrade has removed the dead-letter queue, so drop the dead letters.
            None => self.messages.dead_letters().collect::<Vec<_>>().into_iter().for_each(|it| self.remove(it, cx)),
        }
    }

    /// Starts the visibility timeout of a message again.
    fn extend(&self, id: RequestId, receipt: u64, cx: &mut Context<'_, Self>) {
        let Some(number) = self.messages.received(receipt) else { return cx.reply(id, Reply::No(Value::Nil)) };
        cx.set_timer(QueueTimer::Back(number), self.settings.visibility_timeout);
        cx.reply(id, Reply::Ok(Value::Nil));
    }

    /// Ends the visibility timeout of a message now.
    fn take_back(&self, id: RequestId, receipt: u64, cx: &mut Context<'_, Self>) {
        if let Some(number) = self.messages.received(receipt) {
            cx.set_timer(QueueTimer::Back(number), Span::ZERO);
        }
        cx.reply(id, Reply::Ok(Value::Nil));
    }

    fn acknowledge(&mut self, id: RequestId, received: u64, cx: &mut Context<'_, Self>) {
        let number = self.messages.received(received);
        if let Some(number) = number {
            self.messages.to_notify(number).into_iter().for_each(|sender| cx.notify(sender));
            self.tell_senders(number, &Reply::Ok(Value::Nil), cx);
            self.remove(number, cx);
            self.hand_out(cx);
        }
        cx.reply(id, if number.is_some() { Reply::Ok(Value::Nil) } else { Reply::No(Value::Nil) });
    }
}

/// The number of records up to which the log is not compacted.
const FEW_RECORDS: usize = 1_000;

impl Node for QueueNode {
    type Message = std::convert::Infallible;
    type Timer = QueueTimer;

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        if self.settings.durable {
            self.log.open(cx);
        } else {
            // Start above the message numbers of earlier incarnations, whose acknowledgements may still arrive.
            self.captured = cx.monotonic_now() / 1_000;
            cx.recover_messages([]);
            cx.ready();
        }
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        match request {
            Request::Take => {
                self.polls.add(id, cx);
                self.hand_out(cx);
            }
            Request::Acknowledge { receipt } => self.acknowledge(id, *receipt, cx),
            Request::Extend { receipt } => self.extend(id, *receipt, cx),
            Request::Return { receipt } => self.take_back(id, *receipt, cx),
            _ => self.capture(id, request, cx),
        }
    }

    fn answer(&mut self, call: CallId, result: Result<&Reply, CallError>, cx: &mut Context<'_, Self>) {
        match self.dead_letters.as_mut().and_then(|sender| sender.answered((call, result), &self.messages, cx)) {
            Some(MoveResult::Arrived(number)) => {
                self.remove(number, cx);
                self.hand_out(cx);
            }
            Some(MoveResult::Failed(number)) => cx.set_timer(QueueTimer::Back(number), RETRY_AFTER),
            None => {}
        }
    }

    fn disk(&mut self, operation: DiskId, result: &DiskResult, cx: &mut Context<'_, Self>) {
        let now = Time::from_nanos(cx.monotonic_now());
        match self.log.disk(operation, result, cx) {
            LogEvent::Nothing => {}
            LogEvent::Opened => {
                cx.recover_messages(self.messages.iter().map(|(number, _)| number));
                cx.ready();
                self.send_dead_letters(cx);
            }
            LogEvent::Recovered(entries) => self.recover(entries, now),
            LogEvent::Accepted(entries) => {
                for (_, entry) in entries {
                    // A compacted log repeats messages that are already known; skip those.
                    if let QueueRecord::Captured(number, message) = entry
                        && number > self.accepted
                    {
                        self.keep(number, message, now);
                        cx.track_message(number, MessageEvent::Stored);
                    }
                }
                self.answer_written(cx);
                self.hand_out(cx);
            }
            LogEvent::Failed(LogFailure::NotWritten) => {
                self.answer_written(cx);
                self.recognised.forget_after(self.log.accepted());
                for (id, _) in std::mem::take(&mut self.waiting).into_values().flatten() {
                    cx.reply(id, Reply::NotDone(NotDone::Unavailable));
                }
            }
            LogEvent::Failed(LogFailure::Unknown) => cx.exit("its disk has failed"),
        }
    }

    fn timer(&mut self, timer: QueueTimer, cx: &mut Context<'_, Self>) {
        let QueueTimer::Back(number) = timer else {
            self.poll_expiry = None;
            self.polls.end_expiring(cx);
            return self.watch_polls(cx);
        };

        if self.messages.put_back(number) {
            cx.reached(BACK);
            cx.track_message(number, MessageEvent::Returned);
            self.hand_out(cx);
        } else if let Some(sender) = &mut self.dead_letters {
            sender.send(number, &self.messages, cx);
        }
    }

    fn observe(&self, view: &mut View) {
        self.messages.observe(view);
    }
}
