//! Consumer groups: the requests of their members, and the host's list of the groups that read each service.

use std::fmt;
use std::sync::Arc;

use partita_kernel::Span;

use crate::{Context, Headers, Node, NodeId, QueuedRequest, Simulation};

/// What a member of a consumer group asks for in a [`Request::Group`](crate::Request::Group). Each is answered with [`Reply::No`](crate::Reply::No) if the
/// member has to join again.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum GroupAction {
    /// Join the next generation. The answer is [`GroupReply::Assigned`], or "no" if the rebalance has not ended after `wait`.
    Join {
        /// The time without a request after which the member is removed.
        session_timeout: Span,
        /// The time for which a rebalance waits for the member.
        max_poll: Span,
        /// The longest time until the answer.
        wait: Span,
    },
    /// Keep the session alive.
    Heartbeat,
    /// Read messages. The answer is [`GroupReply::Messages`].
    Fetch {
        /// For each partition to read: its number, the first offset, and the largest number of messages.
        from: Vec<(u32, u64, u32)>,
        /// The largest number of messages in all.
        at_most: u32,
        /// How long to wait if there is none.
        wait: Span,
    },
    /// Store the group's next offset for each of these partitions.
    Commit(Vec<(u32, u64)>),
    /// Leave the group.
    Leave,
}

/// The answer to a [`GroupAction`].
#[derive(Clone, PartialEq, Eq, Hash)]
pub enum GroupReply {
    /// A rebalance has ended.
    Assigned {
        /// The new generation of the group.
        generation: u64,
        /// The member's partitions, each with its committed offset.
        offsets: Vec<(u32, u64)>,
    },
    /// Messages, each with its partition and its headers. The receipt of a message is its offset.
    Messages(Vec<(u32, QueuedRequest, Headers)>),
}

impl fmt::Debug for GroupReply {
    /// Traces have this text, so it names only the first messages of a batch.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Assigned { generation, offsets } => {
                write!(f, "generation {generation}")?;
                offsets.iter().try_for_each(|(partition, offset)| write!(f, ", p{partition} from {offset}"))
            }
            Self::Messages(messages) => {
                write!(f, "a batch of {}", messages.len())?;
                for (partition, QueuedRequest { receipt, request, .. }, _) in messages.iter().take(MESSAGES_SHOWN) {
                    write!(f, "; p{partition}@{receipt}: {request}")?;
                }
                f.write_str(if messages.len() > MESSAGES_SHOWN { "; ..." } else { "" })
            }
        }
    }
}

const MESSAGES_SHOWN: usize = 3;

impl GroupAction {
    pub(crate) const fn kind(&self) -> &'static str {
        match self {
            Self::Join { .. } => "join_group",
            Self::Heartbeat => "group_heartbeat",
            Self::Fetch { .. } => "fetch",
            Self::Commit(_) => "commit_offsets",
            Self::Leave => "leave_group",
        }
    }

    pub(crate) fn describe(&self, group: &str, generation: u64, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Join { .. } => write!(f, "join the group {group}"),
            Self::Heartbeat => write!(f, "heartbeat in the group {group}"),
            Self::Fetch { .. } => write!(f, "fetch messages for the group {group}"),
            Self::Commit(offsets) => {
                write!(f, "commit for the group {group} in generation {generation}:")?;
                offsets.iter().try_for_each(|(partition, offset)| write!(f, " p{partition}={offset}"))
            }
            Self::Leave => write!(f, "leave the group {group}"),
        }
    }
}

impl crate::Reply {
    /// Returns the messages that a queue or a topic hands out with this reply.
    pub fn delivered_messages(&self) -> impl Iterator<Item = &QueuedRequest> {
        let (one, many) = match self {
            Self::Message(message) => (Some(&**message), &[][..]),
            Self::Group(reply) => (None, if let GroupReply::Messages(all) = &**reply { &all[..] } else { &[] }),
            _ => (None, &[][..]),
        };
        one.into_iter().chain(many.iter().map(|(_, message, _)| message))
    }
}

/// The name of a gauge: how many messages the consumer group of a service has not committed.
pub const GROUP_LAG: &str = "lag";

/// A consumer group that reads a service. The list of them is sorted by source and name.
#[derive(Clone, Debug)]
pub(crate) struct DeclaredGroup {
    /// The first replica of the service that it reads.
    source: u32,
    name: Arc<str>,
    /// The first replica of a service in the group, which has the group's measures.
    pub(crate) measured_at: Option<NodeId>,
}

impl Simulation {
    /// Declares a consumer group of `source` before the first step. The service `member` gets its measures.
    pub fn declare_group(&mut self, source: &str, name: &str, member: Option<&str>) {
        let Some(NodeId(source)) = self.replicas(source).next() else { return };
        let measured_at = member.and_then(|member| self.replicas(member).next());
        let place = self.core.groups.partition_point(|group| (group.source, &*group.name) <= (source, name));
        self.core.groups.insert(place, DeclaredGroup { source, name: name.into(), measured_at });
    }
}

impl<N: Node> Context<'_, N> {
    /// Returns the names of the consumer groups that the scenario declares for this service, in alphabetical order.
    #[must_use]
    pub fn consumer_groups(&self) -> Vec<Arc<str>> {
        let own = self.core.groups.iter().filter(|group| group.source == self.first);
        let mut names: Vec<_> = own.map(|group| Arc::clone(&group.name)).collect();
        names.dedup();
        names
    }

    /// Reports how many messages a consumer group of this service has not committed, and the totals of its counts since the start of
    /// the run. They become the gauge `lag` and figures of the services in the group, and outlast crashes.
    pub fn report_group(&mut self, group: &str, lag: u64, totals: &[(&'static str, u64)]) {
        let wanted = (self.first, group);
        for place in self.core.groups.partition_point(|it| (it.source, &*it.name) < wanted).. {
            let Some(declared) = self.core.groups.get(place).filter(|it| (it.source, &*it.name) == wanted) else {
                break;
            };
            let Some(node) = declared.measured_at else { continue };
            self.core.set_gauge(node, GROUP_LAG, lag);
            totals.iter().for_each(|&(name, total)| self.core.raise_count(node, name, total));
        }
    }
}
