//! A handler as the worker of a queue, which takes and acknowledges messages.

use partita_call::{Balance, Balancer, OutlierDetection, ReplicaQuery};
use partita_host::{
    CallError, Headers, IdempotencyKey, NodeId, NotDone, QueuedRequest, Reply, Request, SpanId, Trail,
};
use partita_kernel::{Span, SplitMix64, Time};

use super::node::{ActiveRequest, HandlerNode, HandlerTimer, Origin};
use super::strand::StrandNumbers;
use super::{Cx, Work};

/// How long a poll waits for a message, and the pause before a worker retries a queue that it cannot reach.
pub const LONG_POLL: Span = Span::from_secs(20);
const ASK_AGAIN: Span = Span::from_secs(1);

/// The timeout of a poll while the leader is unknown, so that a silent replica costs little time. It doubles with each timeout in a
/// row, for slow networks.
const SHORT_POLL: Span = Span::from_secs(2);

/// An open call to a replica of the queue: a poll, or the acknowledgement of a receipt.
#[derive(Clone, Copy, Debug)]
pub(super) struct QueueCall {
    replica: NodeId,
    receipt: Option<u64>,
    sent: Time,
}

/// The replicas of a queue are polled in turn until one names the leader. One that lets a poll time out is ejected, because each
/// further poll there would cost as much time again.
fn queue_balance() -> Balance {
    let outliers = OutlierDetection { consecutive_failures: 1, success_rate: None, ..OutlierDetection::default() };
    Balance { outlier_detection: Some(outliers), ..Balance::default() }
}

impl HandlerNode {
    /// Polls the queue for a message.
    pub(super) fn take(&mut self, cx: &mut Cx<'_>) {
        if cx.is_draining(cx.me()) {
            // The autoscaler may want it again.
            return self.take_later(cx);
        }
        if self.queue.is_none() {
            let replicas = self.work.as_ref().and_then(|work| cx.service(&work.from)).filter(|all| all.len() > 0);
            self.queue = replicas.map(|replicas| Balancer::new(replicas.collect(), queue_balance(), 0));
        }
        let Some(queue) = &mut self.queue else { return };
        queue.refresh(cx.directory());
        let (query, now) =
            (ReplicaQuery { needs_leader: true, ..ReplicaQuery::default() }, Time::from_nanos(cx.monotonic_now()));
        // Round robin draws nothing.
        match queue.choose(query, now, &mut SplitMix64::new(0)) {
            Some(replica) => self.call_queue(replica, None, cx),
            None => self.take_later(cx),
        }
    }

    fn take_later(&mut self, cx: &mut Cx<'_>) {
        self.missed += 1;
        cx.set_timer(HandlerTimer::Take(self.missed), ASK_AGAIN);
    }

    pub(super) fn acknowledge(&mut self, replica: NodeId, receipt: u64, cx: &mut Cx<'_>) {
        self.call_queue(replica, Some(receipt), cx);
    }

    fn call_queue(&mut self, replica: NodeId, receipt: Option<u64>, cx: &mut Cx<'_>) {
        let request = receipt.map_or(Request::Take, |receipt| Request::Acknowledge { receipt });
        let sent = Time::from_nanos(cx.monotonic_now());
        let Some(queue) = &mut self.queue else { return };
        queue.begin(replica, sent);
        let is_search = receipt.is_none() && !queue.is_known_to_serve(replica);
        let timeout =
            if is_search { SHORT_POLL.times(1 << self.poll_timeouts.min(4)).min(LONG_POLL) } else { LONG_POLL };
        self.takes.insert(cx.call(replica, request, timeout), QueueCall { replica, receipt, sent });
    }

    /// Records a finished message for deduplication, and forgets the keys that have expired.
    pub(super) fn remember(&mut self, key: Option<IdempotencyKey>, cx: &mut Cx<'_>) {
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

    /// Handles the queue's reply to a poll or to an acknowledgement.
    pub(super) fn take_message(
        &mut self,
        QueueCall { replica, receipt, sent }: QueueCall,
        (result, headers): (Result<&Reply, CallError>, Headers),
        cx: &mut Cx<'_>,
    ) {
        let Some(queue) = &mut self.queue else { return };
        let has_timed_out = receipt.is_none() && result == Err(CallError::Timeout);
        queue.end(replica, Some(has_timed_out), sent, Time::from_nanos(cx.monotonic_now()));
        self.poll_timeouts = if has_timed_out { self.poll_timeouts.saturating_add(1) } else { 0 };
        if let Ok(Reply::Message(_) | Reply::No(_)) = result {
            // Only the leader answers.
            queue.redirected(Some(replica), &[]);
        }
        let leader = match result {
            Ok(Reply::NotDone(NotDone::Redirect(named))) => queue.redirected(*named, &[replica]),
            _ => None,
        };
        if let Some(leader) = leader {
            return self.call_queue(leader, receipt, cx);
        }
        match (result, receipt) {
            (Ok(Reply::Ok(_) | Reply::No(_)), Some(_)) => {}
            // If an acknowledgement fails, the message comes back.
            (_, Some(receipt)) => cx.internals().abandon_message(replica, receipt),
            (Ok(Reply::Message(delivery)), None) => {
                let poll = Time::from_nanos(cx.monotonic_now()).since(sent);
                cx.internals().count_job(poll);
                self.work_on(replica, (delivery, headers), cx);
            }
            (Ok(Reply::No(_)) | Err(CallError::Timeout), None) => self.take(cx),
            (_, None) => {
                queue.forget_leader(replica);
                self.take_later(cx);
            }
        }
    }

    fn work_on(&mut self, node: NodeId, (delivery, headers): (&QueuedRequest, Headers), cx: &mut Cx<'_>) {
        if self.remembers(delivery.terms.idempotency, cx) {
            self.acknowledge(node, delivery.receipt, cx);
            return self.take(cx);
        }
        let Some(Work { acknowledges_before, .. }) = &self.work else { return };
        let receipt = (!acknowledges_before).then_some(delivery.receipt);
        if receipt.is_none() {
            self.acknowledge(node, delivery.receipt, cx);
        }
        let heartbeats = receipt.and_then(|receipt| self.begin_heartbeats(node, receipt, cx));
        let origin = Origin::Queue { node, receipt, heartbeats };
        self.accept(Box::new(ActiveRequest::of_message(origin, cx.span(), (delivery.clone(), headers))), cx);
    }

    /// Whether the worker has already processed this message. If so, counts the duplicate.
    pub(super) fn remembers(&self, key: Option<IdempotencyKey>, cx: &mut Cx<'_>) -> bool {
        let is_done = key.and_then(|key| self.done.get(&key)).is_some_and(|&until| until > cx.monotonic_now());
        if is_done {
            cx.count("recognised");
        }
        is_done
    }
}

impl ActiveRequest {
    /// Returns the work for a message, which has no deadline.
    pub(super) fn of_message(origin: Origin, span: SpanId, (message, headers): (QueuedRequest, Headers)) -> Self {
        let QueuedRequest { request, terms, version, .. } = message;
        Self {
            origin,
            span,
            request,
            terms,
            headers,
            trail: Trail::default(),
            version,
            expires: u64::MAX,
            wait_ends: Time::MAX,
            permits: Vec::new(),
            has_effect: false,
            has_waited: false,
            saga: super::saga::Saga::default(),
            strands: StrandNumbers::default(),
        }
    }
}
