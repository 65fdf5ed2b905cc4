//! The calls to a cache that has `guards`. They pass a call site of their own, which knows only one replica and so never fails over.
//! Each attempt goes to the replica of its object instead.

use std::collections::BTreeMap;

use partita_call::{Balance, CallSite, Done, Ticket};
use partita_host::{CallError, CallId, Headers, NodeId, ReadPreference, Reply, Request, SpanId, Terms};
use partita_kernel::{Span, Table, Time};

use super::super::refreshed;
use super::Cx;
use super::aside::CacheCall;
use super::draws::site_draws;
use super::node::HandlerNode;
use super::side_call::OutgoingRequest;
use super::strand::Awaited;

/// The open calls of a handler to caches with guards.
#[derive(Clone, Debug, Default)]
pub(super) struct GuardedCacheCalls {
    /// By site and by the number of the call there.
    calls: BTreeMap<(usize, u64), GuardedCacheCall>,
    /// The attempts in flight. Their calls may have ended.
    attempts: Table<CallId, CacheAttempt>,
}

#[derive(Clone, Debug)]
struct GuardedCacheCall {
    asked: CacheCall,
    outgoing: OutgoingRequest,
    replica: NodeId,
    span: SpanId,
}

#[derive(Clone, Copy, Debug)]
struct CacheAttempt {
    asked: CacheCall,
    site: usize,
    call: u64,
    ticket: Ticket,
}

impl GuardedCacheCalls {
    /// Returns what a call sends, and the span for which it is recorded.
    pub(super) fn get(&self, site: usize, call: u64) -> Option<(&OutgoingRequest, SpanId)> {
        self.calls.get(&(site, call)).map(|call| (&call.outgoing, call.span))
    }

    /// Returns what the open calls send.
    pub(super) fn requests(&self) -> impl Iterator<Item = &OutgoingRequest> {
        self.calls.values().map(|call| &call.outgoing)
    }

    /// Forgets a lookup whose strand has ended. Returns whether it was open.
    pub(super) fn forget(&mut self, site: usize, call: u64) -> bool {
        self.calls.remove(&(site, call)).is_some()
    }
}

impl HandlerNode {
    /// Begins a call that may take `timeout` for all its attempts. If a guard refuses it, its strand goes on before this returns.
    pub(super) fn begin_guarded_cache_call(
        &mut self,
        (site, asked): (usize, CacheCall),
        (request, terms): (Request, Terms),
        (replica, timeout): (NodeId, Span),
        cx: &mut Cx<'_>,
    ) {
        if self.sites[site].is_none() {
            let step = &self.program.calls[site];
            let first = cx.service(&step.service).into_iter().flatten().take(1).collect();
            self.sites[site] =
                Some(CallSite::new(step.guards.clone(), first, Balance::default(), 0).with_caller(cx.me()));
        }

        let now = Time::from_nanos(cx.monotonic_now());
        let mut draws = site_draws(&self.program.sites, site, terms.idempotency, cx);
        let state = refreshed(&mut self.sites[site], cx).expect("the site was just opened");
        let call = state.begin_at(0, (&request, ReadPreference::Primary), timeout, None, now, &mut draws);

        // An invalidation has to reach the cache even if its strand ends.
        if let Some(strand) = asked.strand.and_then(|number| self.strands.get_mut(number)) {
            strand.awaits = Some(if request.is_read() { Awaited::Lookup(site, call) } else { Awaited::Cache });
        }

        let current = cx.span();
        let span = if asked.strand.is_some() { current } else { current.incidental() };
        let outgoing = OutgoingRequest { request, terms, headers: Headers::default(), repetition: 0 };
        self.guarded_cache_calls.calls.insert((site, call), GuardedCacheCall { asked, outgoing, replica, span });
        self.follow(site, None, cx);
        cx.resume(current);
    }

    pub(super) fn send_to_cache(
        &mut self,
        (site, call, ticket): (usize, u64, Ticket),
        timeout: Span,
        cx: &mut Cx<'_>,
    ) {
        let GuardedCacheCalls { calls, attempts } = &mut self.guarded_cache_calls;
        let Some(GuardedCacheCall { asked, outgoing, replica, span }) = calls.get(&(site, call)) else { return };

        cx.resume(*span);
        let id = cx.call_on_terms(*replica, outgoing.request.clone(), outgoing.terms.clone(), timeout);
        cx.internals().name_read(id, Some((site, call)));
        attempts.insert(id, CacheAttempt { asked: *asked, site, call, ticket });
    }

    /// Handles the result of an attempt, and returns its site and its ticket; `None` if it was no such attempt.
    pub(super) fn end_cache_attempt(
        &mut self,
        id: CallId,
        result: Result<&Reply, CallError>,
        cx: &mut Cx<'_>,
    ) -> Option<(usize, Ticket)> {
        let CacheAttempt { asked, site, call, ticket } = self.guarded_cache_calls.attempts.remove(id)?;
        let is_open = self.guarded_cache_calls.calls.contains_key(&(site, call));
        self.return_unused_lease(id, asked, result.is_ok() && is_open, cx);
        Some((site, ticket))
    }

    pub(super) fn finish_cache_call(&mut self, (site, call): (usize, u64), done: Done, cx: &mut Cx<'_>) {
        let finished = self.guarded_cache_calls.calls.remove(&(site, call));
        let Some(strand) = finished.and_then(|call| call.asked.strand) else { return };

        let reply = match done {
            Done::Ok(value) => Some(Reply::Ok(value)),
            Done::No(value) => Some(Reply::No(value)),
            Done::NotDone(_) | Done::Unknown(_) => None,
        };
        self.resume_after_cache(strand, reply.as_ref(), cx);
    }
}
