//! A handler as a member of a consumer group.
//!
//! Like Kafka's consumer it has one loop: fetch a batch, process it, and commit or join again between two batches. Only heartbeats run
//! beside a batch, and their answers do not interrupt it. So a member that the group has dropped goes on working until its next commit
//! or fetch.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use partita_host::{
    Activity, CallError, CallId, GroupAction, GroupReply, Headers, IdempotencyKey, NodeId, QueuedRequest, Reply,
    SpanId, View,
};
use partita_kernel::{Span, Time, stable_hash_str};

use super::Cx;
use super::group_link::{ASK_AGAIN, Channel, GroupLink, LinkResult};
use super::node::{ActiveRequest, HandlerNode, HandlerTimer, Origin};

/// The settings of a group's member, besides those in [`Work`](super::Work).
#[derive(Clone, Debug)]
pub struct ConsumerSpec {
    pub group: Arc<str>,
    /// Whether it follows the changes of a store, and not a topic.
    pub follows_changes: bool,
    pub batch: u32,
    pub commit_every: Span,
    pub max_poll: Span,
    pub session_timeout: Span,
    /// Whether it goes on after a message that has failed.
    pub skips_failures: bool,
}

/// The names of a member's counts.
pub(super) const COUNTS: [&str; 4] = [SLOW_BATCHES, REFUSED_COMMITS, FAILED_MESSAGES, SKIPPED_MESSAGES];
const SLOW_BATCHES: &str = "slow_batches";
const REFUSED_COMMITS: &str = "refused_commits";
const FAILED_MESSAGES: &str = "failed_messages";
const SKIPPED_MESSAGES: &str = "skipped_messages";

/// The longest wait of a fetch or a join, the longest backoff of a partition, and the interval at which a draining member looks
/// whether it is wanted again.
const LONGEST_WAIT: Span = Span::from_secs(1);

/// Kafka's interval between heartbeats. A short session gets three.
const HEARTBEAT: Span = Span::from_secs(3);

/// A consumer has no queue, so it can use the numbers of a worker's timers.
const RESUME: u64 = 0;
const BEAT: u64 = 1;
const MAX_POLL: u64 = 2;

#[derive(Clone, Debug)]
pub(super) struct Consumer {
    settings: ConsumerSpec,
    commits_first: bool,
    link: GroupLink,
    must_join: bool,
    /// Whether it is known to be in no generation, since it has left or has not joined yet.
    is_outside: bool,
    partitions: BTreeMap<u32, OwnedPartition>,
    /// The replica that the batch came from, while there is a batch.
    batch_from: Option<NodeId>,
    /// The place in the batch of the next message of each partition that has one and is idle.
    runnable: BTreeMap<usize, u32>,
    running: u32,
    /// Whether it waits for the timer [`RESUME`].
    is_pausing: bool,
    next_commit: Time,
}

#[derive(Clone, Debug, Default)]
struct OwnedPartition {
    /// The offset after the last message that is processed.
    position: u64,
    committed: u64,
    /// Its messages in the batch that have not begun, with their places there.
    waiting: VecDeque<(usize, QueuedRequest, Headers)>,
    /// How often in a row its next message has failed, and when that is fetched again.
    failures: u32,
    blocked_until: Time,
}

impl Consumer {
    pub(super) fn new(settings: ConsumerSpec, commits_first: bool, link: GroupLink) -> Self {
        Self {
            settings,
            commits_first,
            link,
            must_join: true,
            is_outside: true,
            partitions: BTreeMap::new(),
            batch_from: None,
            runnable: BTreeMap::new(),
            running: 0,
            is_pausing: false,
            next_commit: Time::ZERO,
        }
    }

    /// Whether a message that fails is tried again.
    pub(super) const fn retries(&self) -> bool {
        !self.settings.skips_failures && !self.commits_first
    }

    /// Whether a message may have been begun before, also by another member.
    pub(super) const fn may_repeat(&self) -> bool {
        !self.commits_first
    }

    fn heartbeat_interval(&self) -> Span {
        HEARTBEAT.min(Span::from_nanos(self.settings.session_timeout.as_nanos() / 3))
    }

    /// Returns the offsets that the next commit would store.
    fn uncommitted(&self) -> Vec<(u32, u64)> {
        let offset = |(&number, partition): (&u32, &OwnedPartition)| {
            let last = partition.waiting.back().filter(|_| self.commits_first);
            let offset = last.map_or(partition.position, |(_, message, _)| message.receipt + 1);
            (offset > partition.committed).then_some((number, offset))
        };
        self.partitions.iter().filter_map(offset).collect()
    }

    fn show_uncommitted(&self, cx: &mut Cx<'_>) {
        let ahead = self.partitions.values().map(|it| it.position.cast_signed() - it.committed.cast_signed());
        cx.internals().show_uncommitted(ahead.sum());
    }

    /// Returns the next message to work on, with its partition and its source.
    fn next_message(&mut self, at_once: u32, is_draining: bool) -> Option<(u32, QueuedRequest, Headers, NodeId)> {
        let source =
            self.batch_from.filter(|_| self.running < at_once && !self.link.is_busy() && !self.is_pausing)?;
        if self.commits_first && !self.uncommitted().is_empty() {
            return None;
        }
        if is_draining && !self.commits_first {
            self.drop_waiting();
        }
        let (_, number) = self.runnable.pop_first()?;
        let (_, message, headers) = self.partitions.get_mut(&number)?.waiting.pop_front()?;
        self.running += 1;
        Some((number, message, headers, source))
    }

    fn drop_waiting(&mut self) {
        self.runnable.clear();
        self.partitions.values_mut().for_each(|partition| partition.waiting.clear());
    }

    /// Handles the end of a message. One that will be retried blocks its partition, whose other messages leave the batch.
    pub(super) fn end_message(
        &mut self,
        (number, offset): (u32, u64),
        (span, key): (SpanId, Option<IdempotencyKey>),
        is_done: bool,
        cx: &mut Cx<'_>,
    ) {
        cx.record(span, Activity::DeliveryEnded { is_done });
        self.running -= 1;
        let retries = self.retries();
        let Some(partition) = self.partitions.get_mut(&number) else { return };

        // A skipped message comes again if its offset was not committed.
        match key {
            Some(key) if !retries => cx.internals().record_message_fate(key, SKIPPED_MESSAGES, !is_done),
            _ if !is_done => cx.count(if retries { FAILED_MESSAGES } else { SKIPPED_MESSAGES }),
            _ => {}
        }

        if is_done || !retries {
            (partition.position, partition.failures) = (offset + 1, 0);
            self.runnable.extend(partition.waiting.front().map(|&(place, ..)| (place, number)));
        } else {
            let backoff = ASK_AGAIN.times(1 << partition.failures.min(4)).min(LONGEST_WAIT);
            partition.blocked_until = Time::from_nanos(cx.monotonic_now()) + backoff;
            partition.failures = partition.failures.saturating_add(1);
            partition.waiting.clear();
        }
    }

    /// Makes the next call of the loop, unless it has something else to wait for.
    fn poll(&mut self, cx: &mut Cx<'_>) {
        if self.link.is_busy() || self.is_pausing || self.running > 0 {
            return;
        }
        let (now, is_draining) = (Time::from_nanos(cx.monotonic_now()), cx.is_draining(cx.me()));
        if self.runnable.is_empty() && self.batch_from.take().is_some() {
            [BEAT, MAX_POLL].into_iter().for_each(|timer| cx.cancel_timer(HandlerTimer::Take(timer)));
        }
        let (offsets, wait) = (self.uncommitted(), self.heartbeat_interval().min(LONGEST_WAIT));
        let is_due = self.commits_first || self.must_join || is_draining || now >= self.next_commit;
        let ConsumerSpec { session_timeout, max_poll, .. } = self.settings;
        let action = match (offsets.is_empty(), is_draining) {
            (false, _) if is_due => GroupAction::Commit(offsets),
            (_, true) if self.is_outside => return self.pause(LONGEST_WAIT, cx),
            (_, true) => GroupAction::Leave,
            _ if self.must_join => GroupAction::Join { session_timeout, max_poll, wait },
            (true, _) => self.fetch(now, wait),
            (false, _) => self.fetch(now, wait.min(self.next_commit.since(now))),
        };
        self.is_outside &= !matches!(action, GroupAction::Join { .. });
        self.link.send(Channel::Loop, action, cx);
    }

    /// Returns a fetch that ends when a blocked partition is due. Of a partition that has failed it takes only the next message.
    fn fetch(&self, now: Time, wait: Span) -> GroupAction {
        let blocked = self.partitions.values().filter(|partition| partition.blocked_until > now);
        let wait = blocked.map(|partition| partition.blocked_until.since(now)).fold(wait, Span::min);
        let (open, at_most) = (self.partitions.iter().filter(|(_, it)| it.blocked_until <= now), self.settings.batch);
        let from = open.map(|(&number, it)| (number, it.position, if it.failures > 0 { 1 } else { at_most }));
        GroupAction::Fetch { from: from.collect(), at_most, wait }
    }

    fn pause(&mut self, time: Span, cx: &mut Cx<'_>) {
        self.is_pausing = true;
        cx.set_timer(HandlerTimer::Take(RESUME), time);
    }

    fn begin_batch(
        &mut self,
        messages: &[(u32, QueuedRequest, Headers)],
        (source, asked): (NodeId, Time),
        cx: &mut Cx<'_>,
    ) {
        for (place, (number, message, headers)) in messages.iter().enumerate() {
            let Some(partition) = self.partitions.get_mut(number) else { continue };
            self.runnable.extend(partition.waiting.is_empty().then_some((place, *number)));
            // Only the durable headers count: a consumer does not act in the session of the sender.
            let mut numbers = headers.to_numbers();
            let headers = Headers::from_numbers(|| numbers.next()).unwrap_or_default();
            partition.waiting.push_back((place, message.clone(), headers));
        }
        self.batch_from = Some(source);
        let silent = Time::from_nanos(cx.monotonic_now()).since(asked);
        cx.set_timer(HandlerTimer::Take(BEAT), self.heartbeat_interval() - silent);
        cx.set_timer(HandlerTimer::Take(MAX_POLL), self.settings.max_poll);
    }

    /// Gives up its partitions, whose messages since the last commit will be processed again.
    fn lose_partitions(&mut self) {
        self.must_join = true;
        self.runnable.clear();
        self.partitions.clear();
    }

    /// Handles the result of a call. Returns `false` if the call is not one to the group's coordinator.
    pub(super) fn take_result(&mut self, call: CallId, result: Result<&Reply, CallError>, cx: &mut Cx<'_>) -> bool {
        let Some(ended) = self.link.end(call, result, cx) else { return false };
        match ended {
            LinkResult::Redirected | LinkResult::Answered { channel: Channel::Beside, .. } => {}
            LinkResult::Failed(Channel::Loop) => self.pause(ASK_AGAIN, cx),
            LinkResult::Failed(Channel::Beside) if self.batch_from.is_some() && !self.is_outside => {
                cx.set_timer(HandlerTimer::Take(BEAT), ASK_AGAIN);
            }
            LinkResult::Failed(Channel::Beside) => {}
            LinkResult::Answered { action, reply, asked, .. } => self.take_reply(action, reply, asked, cx),
        }
        true
    }

    fn take_reply(&mut self, action: GroupAction, reply: &Reply, asked: (NodeId, Time), cx: &mut Cx<'_>) {
        let next_commit = Time::from_nanos(cx.monotonic_now()) + self.settings.commit_every;
        match (action, reply) {
            (_, Reply::Group(reply)) => match &**reply {
                GroupReply::Assigned { generation, offsets } => {
                    let owned = |&(number, position): &(u32, u64)| {
                        (number, OwnedPartition { position, committed: position, ..OwnedPartition::default() })
                    };
                    self.partitions = offsets.iter().map(owned).collect();
                    (self.link.generation, self.next_commit) = (*generation, next_commit);
                    (self.must_join, self.is_outside) = (false, false);
                }
                GroupReply::Messages(messages) if !messages.is_empty() => self.begin_batch(messages, asked, cx),
                _ => {}
            },
            (GroupAction::Commit(offsets), Reply::Ok(_)) => {
                self.next_commit = next_commit;
                for (number, offset) in offsets {
                    self.partitions.entry(number).and_modify(|partition| partition.committed = offset);
                }
            }
            (GroupAction::Commit(_), _) => {
                cx.count(REFUSED_COMMITS);
                self.lose_partitions();
            }
            (GroupAction::Leave, _) => {
                self.is_outside = true;
                self.lose_partitions();
            }
            _ => self.must_join = true,
        }
    }

    pub(super) fn take_timer(&mut self, timer: u64, cx: &mut Cx<'_>) {
        match timer {
            BEAT => {
                self.link.send(Channel::Beside, GroupAction::Heartbeat, cx);
                cx.set_timer(HandlerTimer::Take(BEAT), self.heartbeat_interval());
            }
            MAX_POLL => {
                cx.count(SLOW_BATCHES);
                cx.cancel_timer(HandlerTimer::Take(BEAT));
                (self.must_join, self.is_outside) = (true, true);
                self.link.send(Channel::Beside, GroupAction::Leave, cx);
            }
            _ => self.is_pausing = false,
        }
    }

    pub(super) fn show_membership(&self, view: &mut View) {
        self.link.show_membership(view);
    }

    /// Returns the messages that are committed although their work has not begun.
    pub(super) fn committed_early(&self) -> impl Iterator<Item = &QueuedRequest> {
        let partitions = self.partitions.values().filter(|_| self.commits_first);
        partitions.flat_map(|partition| &partition.waiting).map(|(_, message, _)| message)
    }
}

impl HandlerNode {
    /// Begins as many messages as it may, and goes on with the loop. Messages that end at once return here, so the stack stays flat.
    pub(super) fn consume(&mut self, cx: &mut Cx<'_>) {
        let (at_once, is_draining) = (self.work.as_ref().map_or(1, |work| work.at_once), cx.is_draining(cx.me()));
        while let Some(consumer) = &mut self.consumer {
            let Some((partition, mut message, headers, source)) = consumer.next_message(at_once, is_draining) else {
                consumer.show_uncommitted(cx);
                return consumer.poll(cx);
            };

            // A consumer that is behind fetches whole batches, which takes no time to speak of.
            cx.internals().count_job(Span::ZERO);

            let (span, offset) = (cx.begin_delivery(source, &message), message.receipt);
            // Each group makes calls of its own, even to one store.
            let group = stable_hash_str(&consumer.settings.group);
            let received = message.terms.idempotency;
            message.terms = message.terms.for_call(group);
            cx.internals().note_passed_on(received, message.terms.idempotency);

            if !self.remembers(message.terms.idempotency, cx) {
                let origin = Origin::Group { partition, offset };
                self.accept(
                    Box::new(ActiveRequest::of_message(origin, span, (message, headers.for_call(group)))),
                    cx,
                );
            } else if let Some(consumer) = &mut self.consumer {
                consumer.end_message((partition, offset), (span, message.terms.idempotency), true, cx);
            }
        }
    }
}
