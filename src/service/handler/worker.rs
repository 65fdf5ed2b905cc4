//! A handler as the worker of a queue, which takes and acknowledges messages.

use partita_host::{CallError, Context, IdempotencyKey, NodeId, NotDone, QueuedRequest, Reply, Request, Trail};
use partita_kernel::Span;

use super::Work;
use super::node::{ActiveRequest, HandlerNode, HandlerTimer, Origin};

/// How long a worker waits for a message, and for how long it leaves a queue alone that it cannot reach.
const LONG_POLL: Span = Span::from_secs(20);
const ASK_AGAIN: Span = Span::from_secs(1);

impl HandlerNode {
    /// Asks the queue for a message, and waits for it.
    pub(super) fn take(&mut self, cx: &mut Context<'_, Self>) {
        let replicas = self.work.as_ref().and_then(|work| cx.service(&work.from));
        // One replica after the other, until one is the leader or names it.
        let next =
            replicas.and_then(|mut replicas| replicas.nth((self.missed % replicas.len().max(1) as u64) as usize));
        if let Some(queue) = self.leader.or(next) {
            self.takes.insert(cx.call(queue, Request::Take, LONG_POLL), (queue, None));
        }
    }

    pub(super) fn acknowledge(&mut self, queue: NodeId, receipt: u64, cx: &mut Context<'_, Self>) {
        let call = cx.call(queue, Request::Acknowledge { receipt }, LONG_POLL);
        self.takes.insert(call, (queue, Some(receipt)));
    }

    /// Notes that a message is done, and forgets those whose time is over.
    pub(super) fn remember(&mut self, key: Option<IdempotencyKey>, cx: &mut Context<'_, Self>) {
        let (Some(key), Some(window)) = (key, self.work.as_ref().and_then(|work| work.remembers_for)) else { return };
        let now = cx.monotonic_now();
        self.done.insert(key, now.saturating_add(window.as_nanos()));
        self.oldest.push_back(key);
        while let Some(oldest) =
            self.oldest.front().filter(|oldest| self.done.get(oldest).is_none_or(|&until| until <= now))
        {
            self.done.remove(oldest);
            self.oldest.pop_front();
        }
    }

    /// Takes what the queue has answered: a message, or whether one is done.
    pub(super) fn take_message(
        &mut self,
        (queue, receipt): (NodeId, Option<u64>),
        result: Result<&Reply, CallError>,
        cx: &mut Context<'_, Self>,
    ) {
        let leads = if let Ok(Reply::NotDone(NotDone::Redirect(named))) = result { *named } else { None };
        match (result, receipt) {
            (Ok(Reply::Message(delivery)), None) => self.work_on(queue, delivery, cx),
            (_, Some(receipt)) if let Some(leader) = leads => self.acknowledge(leader, receipt, cx),
            // Otherwise the message comes back.
            (_, Some(_)) => {}
            (_, None) if leads.is_some() => {
                self.leader = leads;
                self.take(cx);
            }
            (Ok(Reply::No(_)) | Err(CallError::Timeout), None) => self.take(cx),
            (_, None) => {
                self.leader = None;
                self.missed += 1;
                cx.set_timer(HandlerTimer::Take(self.missed), ASK_AGAIN);
            }
        }
    }

    fn work_on(&mut self, node: NodeId, delivery: &QueuedRequest, cx: &mut Context<'_, Self>) {
        let until = delivery.terms.idempotency.and_then(|key| self.done.get(&key));
        if until.is_some_and(|&until| until > cx.monotonic_now()) {
            cx.count("recognised");
            self.acknowledge(node, delivery.receipt, cx);
            return self.take(cx);
        }
        let Some(Work { acknowledges_before, .. }) = &self.work else { return };
        let receipt = (!acknowledges_before).then_some(delivery.receipt);
        if receipt.is_none() {
            self.acknowledge(node, delivery.receipt, cx);
        }
        let QueuedRequest { request, terms, version, .. } = delivery.clone();
        let origin = Origin::Queue { node, receipt };
        self.accept(
            ActiveRequest {
                origin,
                request,
                terms,
                trail: Trail::default(),
                version,
                came: cx.monotonic_now(),
                expires: u64::MAX,
                permits: Vec::new(),
                has_effect: false,
                strands: Vec::new(),
            },
            cx,
        );
    }
}
