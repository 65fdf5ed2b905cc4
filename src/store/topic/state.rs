//! The durable state of a topic: its partitions, and the generation and the committed offsets of each group. The same steps lead to
//! the same state at every replica.
//!
//! A message that all groups have committed is forgotten at once, because no member can ask for it again.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::sync::Arc;

use partita_host::{Context, Headers, IdempotencyKey, MessageEvent, Node, QueuedRequest, Reply, Value, View};
use partita_kernel::{Time, stable_hash};

use super::step::{
    GroupMember, MemberId, TopicStep, put_group_members, put_item, put_numbers, read_group_members, read_item,
};
use super::{TopicSafeguard, TopicSpec};
use crate::log::{RecordReader, put_number};
use crate::queue::message::QueueItem;
use crate::queue::recognised::{Known, RecentKeys};

const SENT_TWICE: &str = "topic.sent_twice";
const OLD_COMMIT: &str = "topic.commit_after_its_generation";
const EXPIRED: &str = "topic.message_expired";
pub(super) const PATHS: [&str; 3] = [SENT_TWICE, OLD_COMMIT, EXPIRED];

/// The names of a group's counts: its assignments after the first, and the messages that were deleted before it committed them.
const REBALANCES: &str = "rebalances";
const EXPIRED_MESSAGES: &str = "expired_messages";

/// An effect of a step, which the replica reports to its host.
pub(crate) enum TopicEvent {
    Reached(&'static str),
    /// An event of the message with this index.
    Message(u64, MessageEvent),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct TopicState {
    settings: TopicSpec,
    partitions: Vec<TopicPartition>,
    groups: Vec<StoredGroup>,
    recognised: RecentKeys,
    /// The latest time in any step. Each leader has its own clock.
    now: Time,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
struct TopicPartition {
    /// The offset of the first message.
    start: u64,
    messages: VecDeque<StoredMessage>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
struct StoredMessage {
    /// The index of its entry in the log.
    index: u64,
    at: Time,
    item: QueueItem,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct StoredGroup {
    pub(crate) name: Arc<str>,
    pub(crate) generation: u64,
    pub(crate) members: Vec<GroupMember>,
    /// For each partition, the first offset that is not committed.
    pub(crate) offsets: Vec<u64>,
    /// The number of generations that had members.
    assignments: u64,
    expired: u64,
    /// The number of stored messages beyond `offsets`. It is kept up to date, because the coordinator reads it after each request.
    lag: u64,
}

/// What the host measures of a group.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct GroupMeasures {
    lag: u64,
    rebalances: u64,
    expired: u64,
}

impl GroupMeasures {
    pub(super) fn report<N: Node>(self, group: &str, cx: &mut Context<'_, N>) {
        cx.report_group(group, self.lag, &[(REBALANCES, self.rebalances), (EXPIRED_MESSAGES, self.expired)]);
    }
}

impl TopicPartition {
    fn end(&self) -> u64 {
        self.start + self.messages.len() as u64
    }

    /// Returns the messages from an offset on, with their offsets.
    fn since(&self, offset: u64) -> impl Iterator<Item = (u64, &StoredMessage)> {
        let first = offset.clamp(self.start, self.end());
        (first..).zip(self.messages.range((first - self.start) as usize..))
    }
}

impl StoredGroup {
    /// Returns the partitions of a member with their committed offsets, if it belongs to this generation. Members get partitions in
    /// turn.
    pub(crate) fn assignment(&self, member: MemberId) -> Option<Vec<(u32, u64)>> {
        let place = self.members.iter().position(|known| known.id == member)?;
        Some((0..).zip(self.offsets.iter().copied()).skip(place).step_by(self.members.len()).collect())
    }

    pub(super) const fn measures(&self) -> GroupMeasures {
        GroupMeasures { lag: self.lag, rebalances: self.assignments.saturating_sub(1), expired: self.expired }
    }

    fn update_lag(&mut self, partitions: &[TopicPartition]) {
        let behind = |(partition, &offset): (&TopicPartition, _)| partition.end() - partition.start.max(offset);
        self.lag = partitions.iter().zip(&self.offsets).map(behind).sum();
    }
}

impl TopicState {
    /// Returns an empty topic with these groups, which are in alphabetical order.
    pub(crate) fn new(settings: &TopicSpec, groups: Vec<Arc<str>>) -> Self {
        let group = |name| StoredGroup {
            name,
            generation: 0,
            members: Vec::new(),
            offsets: vec![0; settings.partitions as usize],
            assignments: 0,
            expired: 0,
            lag: 0,
        };
        Self {
            partitions: vec![TopicPartition::default(); settings.partitions as usize],
            groups: groups.into_iter().map(group).collect(),
            recognised: RecentKeys::new(settings.deduplicate_for),
            settings: settings.clone(),
            now: Time::ZERO,
        }
    }

    pub(crate) const fn settings(&self) -> &TopicSpec {
        &self.settings
    }

    pub(crate) fn groups(&self) -> &[StoredGroup] {
        &self.groups
    }

    /// Returns the number of messages in memory.
    pub(crate) fn len(&self) -> usize {
        self.partitions.iter().map(|partition| partition.messages.len()).sum()
    }

    /// Returns the number of messages that the topic has ever stored.
    pub(super) fn published(&self) -> u64 {
        self.partitions.iter().map(TopicPartition::end).sum()
    }

    fn update_lags(&mut self) {
        self.groups.iter_mut().for_each(|group| group.update_lag(&self.partitions));
    }

    /// Applies the entry of this index, which its leader made at `at`.
    pub(crate) fn apply(
        &mut self,
        (index, at, step): (u64, u64, &TopicStep),
        tell: &mut dyn FnMut(TopicEvent),
    ) -> Reply {
        self.now = self.now.max(Time::from_nanos(at));
        match step {
            TopicStep::Publish(item) if self.recognised.find(item.idempotency, self.now).is_some() => {
                tell(TopicEvent::Reached(SENT_TWICE));
            }
            TopicStep::Publish(item) => {
                self.publish(index, item.clone());
                tell(TopicEvent::Message(index, MessageEvent::Stored));
            }
            TopicStep::Generation { group, members } => {
                if let Some(group) = self.groups.get_mut(*group as usize) {
                    group.generation += 1;
                    group.assignments += u64::from(!members.is_empty());
                    group.members.clone_from(members);
                }
            }
            TopicStep::Commit { group, generation, offsets } => {
                return self.commit((*group as usize, *generation), offsets, tell);
            }
            TopicStep::Expire => self.expire(tell),
        }
        Reply::Ok(Value::Nil)
    }

    /// Ends the generation of every group, and continues with a number above those of all earlier epochs. A new epoch may lack
    /// messages that members have read, so they must not keep their positions.
    pub(crate) fn begin_epoch(&mut self, epoch: u64) {
        for group in &mut self.groups {
            group.generation = epoch << u32::BITS;
            group.members.clear();
        }
    }

    /// Returns the state before the first step.
    pub(crate) fn emptied(&self) -> Self {
        Self::new(&self.settings, self.groups.iter().map(|group| Arc::clone(&group.name)).collect())
    }

    fn publish(&mut self, index: u64, item: QueueItem) {
        let choice = match item.request.key().filter(|_| self.settings.has(TopicSafeguard::PartitionByKey)) {
            Some(key) => stable_hash(&key),
            None => self.published(),
        };
        self.recognised.add(item.idempotency, Known::new(0, 0, self.now));
        let partition = (choice % u64::from(self.settings.partitions)) as usize;
        self.partitions[partition].messages.push_back(StoredMessage { index, at: self.now, item });
        self.groups.iter_mut().for_each(|group| group.lag += 1);
    }

    fn commit(
        &mut self,
        (group, generation): (usize, u64),
        offsets: &[(u32, u64)],
        tell: &mut dyn FnMut(TopicEvent),
    ) -> Reply {
        let is_current = self.groups.get(group).is_some_and(|group| group.generation == generation);
        let is_checked = self.settings.has(TopicSafeguard::GenerationCheck);
        if !is_current {
            tell(TopicEvent::Reached(OLD_COMMIT));
        }
        if !is_current && is_checked || group >= self.groups.len() {
            return Reply::No(Value::Nil);
        }
        for &(place, offset) in offsets {
            let place = place as usize;
            let Some(partition) = self.partitions.get_mut(place) else { continue };
            let slowest = |groups: &[StoredGroup]| groups.iter().map(|group| group.offsets[place]).min().unwrap_or(0);
            let before = slowest(&self.groups);
            let (committed, offset) = (&mut self.groups[group].offsets[place], offset.min(partition.end()));
            // Within a generation, a commit that was delayed may arrive after the next one.
            *committed = if is_current { offset.max(*committed) } else { offset };
            let after = slowest(&self.groups);
            for (_, done) in partition.since(before).take_while(|&(offset, _)| offset < after) {
                tell(TopicEvent::Message(done.index, MessageEvent::Removed));
            }
            // Without the check, offsets can go back.
            if is_checked && after > partition.start {
                partition.messages.drain(..(after - partition.start) as usize);
                partition.start = after;
            }
        }
        self.groups[group].update_lag(&self.partitions);
        Reply::Ok(Value::Nil)
    }

    /// Whether [`TopicStep::Expire`] would delete a message at this time.
    pub(crate) fn has_expired(&self, now: Time) -> bool {
        let mut oldest = self.partitions.iter().filter_map(|partition| partition.messages.front());
        oldest.any(|message| now.since(message.at) >= self.settings.keep_for)
    }

    fn expire(&mut self, tell: &mut dyn FnMut(TopicEvent)) {
        tell(TopicEvent::Reached(EXPIRED));
        for (place, partition) in self.partitions.iter_mut().enumerate() {
            while let Some(&StoredMessage { index, at, .. }) = partition.messages.front()
                && self.now.since(at) >= self.settings.keep_for
            {
                for group in &mut self.groups {
                    group.expired += u64::from(group.offsets[place] <= partition.start);
                }
                partition.messages.pop_front();
                partition.start += 1;
                tell(TopicEvent::Message(index, MessageEvent::Removed));
            }
        }
        self.update_lags();
    }

    /// Returns the oldest messages from these offsets on. A deleted offset is read as the first one that still exists.
    pub(crate) fn fetch(&self, from: &[(u32, u64, u32)], at_most: u32) -> Vec<(u32, QueuedRequest, Headers)> {
        let next = |(partition, offset, left): (u32, u64, u32)| {
            let (offset, message) = self.partitions.get(partition as usize)?.since(offset).next()?;
            Some(Reverse((message.index, partition, offset, left.checked_sub(1)?)))
        };
        let mut heads: BinaryHeap<_> = from.iter().copied().filter_map(next).collect();
        let mut messages = Vec::new();
        while messages.len() < at_most as usize
            && let Some(Reverse((_, place, offset, left))) = heads.pop()
        {
            let partition = &self.partitions[place as usize];
            let item = &partition.messages[(offset - partition.start) as usize].item;
            let (request, terms, version) = (item.request.clone(), item.terms(), item.version);
            let message = QueuedRequest { receipt: offset, request, terms, version, deliveries: 1 };
            messages.push((place, message, item.headers));
            heads.extend(next((place, offset + 1, left)));
        }
        messages
    }

    pub(crate) fn observe(&self, view: &mut View) {
        let listed = |offsets: Vec<u64>| offsets.iter().map(u64::to_string).collect::<Vec<_>>().join(" ");
        for group in self.groups.iter().filter(|group| group.lag > 0) {
            let pending = self.partitions.iter().zip(&group.offsets).flat_map(|(it, &offset)| it.since(offset));
            for (_, message) in pending {
                view.captured_with_key(Some(&group.name), message.item.request.clone(), message.item.idempotency);
            }
            view.waits_for(format!("the group {} to work off a lag of {}", group.name, group.lag));
        }
        for group in &self.groups {
            group.members.iter().for_each(|member| crate::show_group_member(&group.name, member.id.process, view));
        }
        if !view.is_for_checks {
            view.fact("end offsets", listed(self.partitions.iter().map(TopicPartition::end).collect()));
            let group = |StoredGroup { name, generation, members, offsets, .. }: &StoredGroup| {
                format!("{name}: {} (generation {generation}, members: {})", listed(offsets.clone()), members.len())
            };
            view.fact("committed offsets", self.groups.iter().map(group).collect::<Vec<_>>().join("; "));
        }
    }

    pub(crate) fn encode(&self, bytes: &mut Vec<u8>) {
        put_numbers([self.now.as_nanos(), self.partitions.len() as u64], bytes);
        for partition in &self.partitions {
            put_numbers([partition.start, partition.messages.len() as u64], bytes);
            for StoredMessage { index, at, item } in &partition.messages {
                put_item(*index, item, bytes);
                put_number(at.as_nanos(), bytes);
            }
        }
        for group in &self.groups {
            put_numbers([group.generation, group.assignments, group.expired], bytes);
            put_group_members(&group.members, bytes);
            group.offsets.iter().for_each(|&offset| put_number(offset, bytes));
        }
        put_number(self.recognised.iter().count() as u64, bytes);
        for (key, known) in self.recognised.iter() {
            put_numbers([key.session, key.number, known.at.as_nanos()], bytes);
        }
    }

    /// Reads what a replica with the same partitions and groups has encoded.
    pub(crate) fn decode(&self, fields: &mut RecordReader<'_>) -> Option<Self> {
        let mut state = self.emptied();
        state.now = Time::from_nanos(fields.number()?);
        fields.number().filter(|&partitions| partitions == u64::from(self.settings.partitions))?;
        for partition in &mut state.partitions {
            partition.start = fields.number()?;
            for _ in 0..fields.number()? {
                let (index, item) = read_item(fields)?;
                partition.messages.push_back(StoredMessage { index, at: Time::from_nanos(fields.number()?), item });
            }
        }
        for group in &mut state.groups {
            (group.generation, group.assignments, group.expired) =
                (fields.number()?, fields.number()?, fields.number()?);
            group.members = read_group_members(fields)?;
            for offset in &mut group.offsets {
                *offset = fields.number()?;
            }
        }
        state.update_lags();
        for _ in 0..fields.number()? {
            let key = IdempotencyKey { session: fields.number()?, number: fields.number()? };
            state.recognised.add(Some(key), Known::new(0, 0, Time::from_nanos(fields.number()?)));
        }
        Some(state)
    }
}
