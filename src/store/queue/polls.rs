//! The long polls of workers that wait for a message.

use std::collections::VecDeque;

use partita_host::{Context, Node, Reply, RequestId, Value};
use partita_kernel::Span;

/// The open polls, oldest first, each with the time at which its worker gives up.
#[derive(Clone, Debug, Default)]
pub(crate) struct Polls(VecDeque<(RequestId, u64)>);

impl Polls {
    /// Adds the request that is being handled.
    pub(crate) fn add<N: Node>(&mut self, id: RequestId, cx: &mut Context<'_, N>) {
        let left = cx.time_left().unwrap_or(Span::MAX);
        self.0.push_back((id, cx.monotonic_now().saturating_add(left.as_nanos())));
    }

    /// Drops the polls of workers that have given up, and gives draining workers an empty answer.
    pub(crate) fn prune<N: Node>(&mut self, cx: &mut Context<'_, N>) {
        let now = cx.monotonic_now();
        self.0.retain(|&(poll, until)| until > now && cx.is_awaited(poll));
        self.end_empty(cx, |cx, poll, _| cx.is_draining(poll.from()));
    }

    /// Gives an empty answer to the polls that would time out within `margin`, so that their workers know that this replica is
    /// alive.
    pub(crate) fn end_expiring<N: Node>(&mut self, margin: Span, cx: &mut Context<'_, N>) {
        let soon = cx.monotonic_now().saturating_add(margin.as_nanos());
        self.end_empty(cx, |_, _, until| until <= soon);
    }

    fn end_empty<N: Node>(
        &mut self,
        cx: &mut Context<'_, N>,
        ends: impl Fn(&Context<'_, N>, RequestId, u64) -> bool,
    ) {
        self.0.retain(|&(poll, until)| {
            let ends = ends(cx, poll, until);
            if ends {
                cx.reply(poll, Reply::No(Value::Nil));
            }
            !ends
        });
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Takes the oldest poll.
    pub(crate) fn pop(&mut self) -> Option<RequestId> {
        self.0.pop_front().map(|(poll, _)| poll)
    }
}
