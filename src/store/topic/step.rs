//! The changes of a topic, as entries of a log, and their form on a disk.

use partita_host::{NodeId, Request};
use partita_kernel::Span;

use crate::log::{LogRecord, RecordReader, put_number};
use crate::queue::message::{QueueItem, QueueRecord};

/// One process in a group. A replica that restarts is a new member.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct MemberId {
    pub(crate) node: NodeId,
    pub(crate) process: u64,
}

/// A member with the timeouts that it has asked for.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct GroupMember {
    pub(crate) id: MemberId,
    pub(crate) session_timeout: Span,
    pub(crate) max_poll: Span,
}

/// A change of a topic. A group is identified by its index among the declared groups.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum TopicStep {
    Publish(QueueItem),
    /// The next generation of a group begins, with these members in ascending order.
    Generation {
        group: u32,
        members: Vec<GroupMember>,
    },
    Commit {
        group: u32,
        generation: u64,
        offsets: Vec<(u32, u64)>,
    },
    /// The messages that are older than the retention are deleted.
    Expire,
}

const PUBLISH: u64 = 0;
const GENERATION: u64 = 1;
const COMMIT: u64 = 2;
const EXPIRE: u64 = 3;

pub(super) fn put_numbers<const N: usize>(numbers: [u64; N], bytes: &mut Vec<u8>) {
    numbers.into_iter().for_each(|number| put_number(number, bytes));
}

fn small_number(fields: &mut RecordReader<'_>) -> Option<u32> {
    u32::try_from(fields.number()?).ok()
}

pub(super) fn put_item(number: u64, item: &QueueItem, bytes: &mut Vec<u8>) {
    QueueRecord::Captured(number, item.clone()).encode(bytes);
}

pub(super) fn read_item(fields: &mut RecordReader<'_>) -> Option<(u64, QueueItem)> {
    let QueueRecord::Captured(number, item) = QueueRecord::decode(fields)? else { return None };
    Some((number, item))
}

pub(super) fn put_group_members(members: &[GroupMember], bytes: &mut Vec<u8>) {
    put_number(members.len() as u64, bytes);
    for GroupMember { id, session_timeout, max_poll } in members {
        put_numbers([id.node.0.into(), id.process, session_timeout.as_nanos(), max_poll.as_nanos()], bytes);
    }
}

pub(super) fn read_group_members(fields: &mut RecordReader<'_>) -> Option<Vec<GroupMember>> {
    let member = |fields: &mut RecordReader<'_>| {
        Some(GroupMember {
            id: MemberId { node: NodeId(small_number(fields)?), process: fields.number()? },
            session_timeout: Span::from_nanos(fields.number()?),
            max_poll: Span::from_nanos(fields.number()?),
        })
    };
    (0..fields.number()?).map(|_| member(fields)).collect()
}

impl TopicStep {
    /// Returns its size in a message.
    pub(crate) fn size_bytes(&self) -> u32 {
        match self {
            Self::Publish(QueueItem { request: Request::Write { value, .. }, .. }) => {
                value.size_bytes().saturating_add(33)
            }
            Self::Publish(_) => 41,
            Self::Generation { members, .. } => 17 + 28 * members.len() as u32,
            Self::Commit { offsets, .. } => 25 + 12 * offsets.len() as u32,
            Self::Expire => 9,
        }
    }

    pub(crate) fn encode(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Publish(item) => {
                put_number(PUBLISH, bytes);
                put_item(0, item, bytes);
            }
            Self::Generation { group, members } => {
                put_numbers([GENERATION, (*group).into()], bytes);
                put_group_members(members, bytes);
            }
            Self::Commit { group, generation, offsets } => {
                put_numbers([COMMIT, (*group).into(), *generation, offsets.len() as u64], bytes);
                offsets.iter().for_each(|&(partition, offset)| put_numbers([partition.into(), offset], bytes));
            }
            Self::Expire => put_number(EXPIRE, bytes),
        }
    }

    pub(crate) fn decode(fields: &mut RecordReader<'_>) -> Option<Self> {
        Some(match fields.number()? {
            PUBLISH => Self::Publish(read_item(fields)?.1),
            GENERATION => Self::Generation { group: small_number(fields)?, members: read_group_members(fields)? },
            COMMIT => Self::Commit {
                group: small_number(fields)?,
                generation: fields.number()?,
                offsets: (0..fields.number()?)
                    .map(|_| Some((small_number(fields)?, fields.number()?)))
                    .collect::<Option<_>>()?,
            },
            EXPIRE => Self::Expire,
            _ => return None,
        })
    }
}
