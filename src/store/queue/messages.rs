//! The messages of a queue, from their capture until they are done. The state is deterministic, so the single-node queue and the
//! replicated one share it.

use std::collections::{BTreeMap, BTreeSet};

use crate::log::{LogRecord, RecordReader, put_number};
use partita_host::{Headers, IdempotencyKey, QueuedRequest, ReplyTo};
use partita_kernel::Time;

use super::Queue;
use super::lines::Lines;
use super::message::{QueueItem, QueueRecord};

/// The messages that are not done.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Messages {
    max_receives: Option<u32>,
    all: BTreeMap<u64, PendingMessage>,
    lines: Lines,
    /// The number of messages that workers hold.
    away: usize,
    /// The dead letters on their way to another queue.
    dead_letters: BTreeSet<u64>,
}

/// The number of deliveries that marks a dead letter on its way to another queue. No worker has a receipt for it.
pub(crate) const MOVING: u32 = u32::MAX;

/// A message that is not done.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct PendingMessage {
    pub(super) message: QueueItem,
    since: Time,
    /// The number of deliveries so far, which is part of the current receipt.
    pub(super) deliveries: u32,
    /// Whether a worker holds the message.
    is_away: bool,
}

/// The result of taking the next message.
pub(crate) enum NextDelivery {
    /// A message for a worker.
    Given(QueuedRequest),
    /// The message with this number and key has reached `max_receives`. It still has to be [forgotten](Messages::forget) or
    /// [moved](Messages::begin_move).
    Dead(u64, Option<IdempotencyKey>),
}

impl Messages {
    pub(crate) fn new(settings: &Queue) -> Self {
        let lines = Lines::new(settings.order);
        Self {
            max_receives: settings.max_receives,
            all: BTreeMap::new(),
            lines,
            away: 0,
            dead_letters: BTreeSet::new(),
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.all.len()
    }

    /// Whether a message is still pending: neither done nor a dead letter.
    pub(crate) fn has(&self, number: u64) -> bool {
        self.all.get(&number).is_some_and(|kept| kept.deliveries != MOVING)
    }

    /// Keeps a dead letter from workers until another queue has it.
    pub(crate) fn begin_move(&mut self, number: u64) {
        let Some(kept) = self.all.get_mut(&number) else { return };
        kept.deliveries = MOVING;
        self.lines.take_this(number);
        self.dead_letters.insert(number);
    }

    /// The numbers of the dead letters on their way to another queue.
    pub(crate) fn dead_letters(&self) -> impl Iterator<Item = u64> {
        self.dead_letters.iter().copied()
    }

    /// Returns the message with this number, if it is a dead letter on its way to another queue.
    pub(crate) fn dead_letter(&self, number: u64) -> Option<&QueueItem> {
        self.all.get(&number).filter(|kept| kept.deliveries == MOVING).map(|kept| &kept.message)
    }

    /// Returns the number of messages that can be delivered now.
    pub(crate) fn ready(&self) -> usize {
        self.lines.ready()
    }

    /// Adds a message, with a higher number than all others.
    pub(crate) fn add(&mut self, number: u64, message: QueueItem, since: Time) {
        self.lines.add(number, message.request.key());
        self.all.insert(number, PendingMessage { message, since, deliveries: 0, is_away: false });
    }

    /// Takes the next deliverable message, and marks it as held by a worker unless it is a dead letter.
    pub(crate) fn next(&mut self) -> Option<NextDelivery> {
        let number = self.lines.take()?;
        let kept = self.all.get_mut(&number)?;
        if self.max_receives.is_some_and(|most| kept.deliveries >= most) {
            return Some(NextDelivery::Dead(number, kept.message.idempotency));
        }
        kept.deliveries += 1;
        kept.is_away = true;
        self.away += 1;
        let (request, terms) = (kept.message.request.clone(), kept.message.terms());
        let receipt = receipt(number, kept.deliveries);
        let (version, deliveries) = (kept.message.version, kept.deliveries);
        let delivery = QueuedRequest { receipt, request, terms, version, deliveries };
        Some(NextDelivery::Given(delivery))
    }

    /// Returns the headers of the message that a delivery has.
    pub(crate) fn headers(&self, delivery: &QueuedRequest) -> Headers {
        self.all.get(&(delivery.receipt >> RECEIVES)).map(|kept| kept.message.headers).unwrap_or_default()
    }

    /// Returns the client to notify when a message is done.
    pub(crate) fn to_notify(&self, number: u64) -> Option<ReplyTo> {
        self.all.get(&number)?.message.notify
    }

    /// Returns the number of a receipt's message, if that delivery is still the current one.
    pub(crate) fn received(&self, receipt: u64) -> Option<u64> {
        let number = receipt >> RECEIVES;
        let is_current = |kept: &&PendingMessage| kept.is_away && self::receipt(number, kept.deliveries) == receipt;
        self.all.get(&number).filter(is_current).map(|_| number)
    }

    /// Removes a message that is done or is a dead letter.
    pub(crate) fn forget(&mut self, number: u64) {
        if let Some(kept) = self.all.remove(&number) {
            self.away -= usize::from(kept.is_away);
            self.dead_letters.remove(&number);
            self.lines.remove(number, kept.message.request.key());
        }
    }

    /// Makes a message that a worker holds deliverable again. Returns `false` if no worker holds it.
    pub(crate) fn put_back(&mut self, number: u64) -> bool {
        let Some(kept) = self.all.get_mut(&number).filter(|kept| kept.is_away) else { return false };
        kept.is_away = false;
        self.away -= 1;
        self.lines.put_back(number);
        true
    }

    /// Sets the number of deliveries of a message.
    pub(super) fn delivered(&mut self, number: u64, times: u32) {
        self.all.get_mut(&number).into_iter().for_each(|kept| kept.deliveries = times);
        if times == MOVING {
            self.begin_move(number);
        }
    }

    /// All messages by their numbers.
    pub(super) fn iter(&self) -> impl Iterator<Item = (u64, &PendingMessage)> {
        self.all.iter().map(|(&number, kept)| (number, kept))
    }

    /// The receipts of the messages that workers have.
    pub(crate) fn away(&self) -> impl Iterator<Item = u64> {
        self.iter().filter(|(_, kept)| kept.is_away).map(|(number, kept)| receipt(number, kept.deliveries))
    }

    pub(crate) fn observe(&self, view: &mut partita_host::View) {
        view.hides_objects();
        for PendingMessage { message, .. } in self.all.values() {
            view.captured_with_key(None, message.request.clone(), message.idempotency);
        }

        let (away, dead) = (self.away, self.dead_letters.len());
        if self.all.len() > dead {
            let there = self.all.len() - away - dead;
            view.waits_for(format!("workers to take {there} messages and to acknowledge {away}"));
        }
        if dead > 0 {
            view.waits_for(format!("another queue to accept {dead} dead letters"));
        }
    }

    pub(crate) fn encode(&self, bytes: &mut Vec<u8>) {
        put_number(self.all.len() as u64, bytes);
        for (number, kept) in self.iter() {
            QueueRecord::Captured(number, kept.message.clone()).encode(bytes);
            let fields = [kept.since.as_nanos(), u64::from(kept.deliveries), u64::from(kept.is_away)];
            fields.into_iter().for_each(|field| put_number(field, bytes));
        }
    }

    /// Decodes the messages that a replica with the same settings has encoded.
    pub(crate) fn decode(settings: &Queue, fields: &mut RecordReader<'_>) -> Option<Self> {
        let mut messages = Self::new(settings);
        for _ in 0..fields.number()? {
            let QueueRecord::Captured(number, message) = QueueRecord::decode(fields)? else { return None };
            messages.add(number, message, Time::from_nanos(fields.number()?));
            messages.delivered(number, u32::try_from(fields.number()?).ok()?);
            if fields.number()? == 1 {
                messages.lines.take_this(number);
                messages.away += 1;
                messages.all.get_mut(&number)?.is_away = true;
            }
        }
        Some(messages)
    }
}

/// The bits of a receipt that count deliveries.
pub(crate) const RECEIVES: u32 = 20;

/// Names a delivery of a message, so that a late acknowledgement of an earlier one does not count.
const fn receipt(number: u64, deliveries: u32) -> u64 {
    number << RECEIVES | deliveries as u64 & ((1 << RECEIVES) - 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn receipts_tell_deliveries_apart() {
        assert_ne!(receipt(7, 1), receipt(7, 2));
        assert_eq!(receipt(7, 3) >> RECEIVES, 7);
    }
}
