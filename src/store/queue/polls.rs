//! The long polls of workers that wait for a message.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound::{Excluded, Unbounded};

use partita_host::{Context, Node, NodeId, Reply, RequestId, Value};
use partita_kernel::Span;

#[derive(Clone, Copy, Debug)]
struct Poll {
    id: RequestId,
    /// The time at which the worker gives up.
    until: u64,
}

impl Poll {
    /// Whether the poll may still get a message. The poll of a draining worker gets an empty answer instead.
    fn stays_open<N: Node>(self, now: u64, cx: &mut Context<'_, N>) -> bool {
        if self.until <= now || !cx.is_awaited(self.id) {
            return false;
        }

        let is_draining = cx.is_draining(self.id.from());
        if is_draining {
            cx.reply(self.id, Reply::No(Value::Nil));
        }
        !is_draining
    }
}

/// The open polls, in lanes that take turns. With round robin each worker has a lane, and otherwise all share one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Polls {
    is_round_robin: bool,
    /// The polls of each lane, oldest first.
    lanes: BTreeMap<Option<NodeId>, VecDeque<Poll>>,
    last_served: Option<NodeId>,
}

impl Polls {
    pub(crate) fn new(is_round_robin: bool) -> Self {
        Self { is_round_robin, ..Self::default() }
    }

    /// Adds the request that is being handled.
    pub(crate) fn add<N: Node>(&mut self, id: RequestId, cx: &mut Context<'_, N>) {
        let left = cx.time_left().unwrap_or(Span::MAX);
        let until = cx.monotonic_now().saturating_add(left.as_nanos());
        self.lanes.entry(self.is_round_robin.then(|| id.from())).or_default().push_back(Poll { id, until });
    }

    /// Ends polls that cannot get a message any more, so that the first poll of each lane can.
    pub(crate) fn prune<N: Node>(&mut self, cx: &mut Context<'_, N>) {
        let now = cx.monotonic_now();
        for lane in self.lanes.values_mut() {
            if self.is_round_robin {
                // The polls of one worker end in about their order, so a large prefetch needs no scan.
                while lane.front().is_some_and(|poll| !poll.stays_open(now, cx)) {
                    lane.pop_front();
                }
            } else {
                lane.retain(|poll| poll.stays_open(now, cx));
            }
        }
    }

    /// Gives an empty answer to the polls that would time out within `margin`, so that their workers know that this replica is
    /// alive.
    pub(crate) fn end_expiring<N: Node>(&mut self, margin: Span, cx: &mut Context<'_, N>) {
        let soon = cx.monotonic_now().saturating_add(margin.as_nanos());
        for lane in self.lanes.values_mut() {
            lane.iter().filter(|poll| poll.until <= soon).for_each(|poll| cx.reply(poll.id, Reply::No(Value::Nil)));
            lane.retain(|poll| poll.until > soon);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.lanes.values().all(VecDeque::is_empty)
    }

    /// Takes the oldest poll of the next lane that has any.
    pub(crate) fn pop<N: Node>(&mut self, cx: &mut Context<'_, N>) -> Option<RequestId> {
        let mut in_turn = self.lanes.range((Excluded(self.last_served), Unbounded)).chain(&self.lanes);
        self.last_served = *in_turn.find(|(_, lane)| !lane.is_empty())?.0;
        let poll = self.lanes.get_mut(&self.last_served)?.pop_front()?;

        if self.is_round_robin {
            self.prune(cx);
        }
        Some(poll.id)
    }
}
