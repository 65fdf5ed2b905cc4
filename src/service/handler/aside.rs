//! Cache-aside calls: readers ask the cache first and fill it, and writers invalidate it.

use partita_host::{CallError, CallId, Context, Key, Reply, Request, Terms, Value};
use partita_kernel::Span;

use super::node::HandlerNode;
use super::strand::{Awaited, PartialAnswer};

/// The cache beside a call.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Aside {
    /// The cache. Each object is at one of its replicas.
    pub service: String,
    /// The timeout of a call to the cache, after which the store is asked.
    pub timeout: Span,
}

/// A lease, which permits one fill of the cache beside the call at `place`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Lease {
    place: usize,
    key: Key,
    number: i64,
}

/// An open call to a cache: the strand that has made it, and the place and the object that it is about.
#[derive(Clone, Copy, Debug)]
pub(super) struct CacheCall {
    strand: u64,
    place: usize,
    key: Key,
}

/// Offsets that give calls to caches their own idempotency keys: one for lookups, and one for updates.
const LOOK: u64 = 1 << 20;
const TOLD: u64 = 1 << 21;

impl HandlerNode {
    /// Looks up a strand's read in the cache beside a call. Returns whether the strand has to wait.
    pub(super) fn look(&mut self, number: u64, place: usize, cx: &mut Context<'_, Self>) -> bool {
        let Some(strand) = self.strands.get(number) else { return false };
        let Some(job) = self.jobs.get(strand.job) else { return false };
        let (request, terms) = strand.asks(job);
        let Some(key) = request.key().filter(|_| request.is_read()) else { return false };
        let (terms, expires) = (terms.for_call(LOOK + place as u64), job.expires);
        let left = Span::from_nanos(expires.saturating_sub(cx.monotonic_now()));
        let call = self.ask_cache(place, Request::Read { key }, (terms, left), cx);
        call.into_iter().for_each(|call| cx.internals().name_read(call, None));
        self.await_cache(CacheCall { strand: number, place, key }, call)
    }

    /// Fills the cache beside a call after a read, or invalidates the object after a write. Returns whether the strand has to wait.
    pub(super) fn update_cache(&mut self, number: u64, place: usize, cx: &mut Context<'_, Self>) -> bool {
        let Some(strand) = self.strands.get_mut(number) else { return false };
        let Some(job) = self.jobs.get(strand.job) else { return false };
        let (request, _) = strand.asks(job);
        if !request.is_read() {
            let Some(key) = request.key() else { return false };
            let call = self.let_forget(number, place, cx);
            return self.await_cache(CacheCall { strand: number, place, key }, call);
        }
        let PartialAnswer { is_no, is_degraded, value, seen } = &strand.answer;
        if !is_no
            && !is_degraded
            && let Some(Lease { key, number: lease, .. }) = strand.lease.take()
        {
            let terms = Terms { seen: seen.clone(), ..strand.asks(job).1.for_call(TOLD + place as u64) };
            let fill = Request::Fill { key, value: Some(value.clone()), lease };
            self.ask_cache(place, fill, (terms, Span::MAX), cx);
        }
        self.give_lease_back(number, cx);
        false
    }

    /// Invalidates the cached object that a strand has changed, or may have changed.
    pub(super) fn let_forget(&self, number: u64, place: usize, cx: &mut Context<'_, Self>) -> Option<CallId> {
        let strand = self.strands.get(number)?;
        let (request, terms) = strand.asks(self.jobs.get(strand.job)?);
        let terms = terms.for_call(TOLD + place as u64);
        self.ask_cache(place, Request::Forget { key: request.key()? }, (terms, Span::MAX), cx)
    }

    /// Returns the lease of a strand that has no value to fill the cache with.
    pub(super) fn give_lease_back(&mut self, number: u64, cx: &mut Context<'_, Self>) {
        let lease = self.strands.get_mut(number).and_then(|strand| strand.lease.take());
        lease.into_iter().for_each(|lease| self.return_lease(lease, cx));
    }

    fn return_lease(&self, Lease { place, key, number: lease }: Lease, cx: &mut Context<'_, Self>) {
        self.ask_cache(place, Request::Fill { key, value: None, lease }, (Terms::NONE, Span::MAX), cx);
    }

    /// Handles the reply of a cache. A hit skips both the call and the update of the cache.
    ///
    /// A lease is returned at once if the call has failed after the cache granted it, or if its strand has ended. A real client would
    /// cancel every failed call; the model leaves out the cancellations that would find no lease.
    pub(super) fn take_cached(
        &mut self,
        (call, CacheCall { strand: number, place, key }): (CallId, CacheCall),
        result: Result<&Reply, CallError>,
        cx: &mut Context<'_, Self>,
    ) {
        if let Some(lease) = cx.take_reply_headers(call).fencing_token()
            && (result.is_err() || self.strands.get(number).is_none())
        {
            self.return_lease(Lease { place, key, number: lease.cast_signed() }, cx);
        }
        let Some(strand) = self.strands.get_mut(number) else { return };
        strand.awaits = None;
        let request = self.jobs.get(strand.job).map(|job| strand.asks(job).0);
        let key = request.filter(|request| request.is_read()).and_then(Request::key);
        match (result, key) {
            (Ok(Reply::Ok(value)), Some(_)) => {
                let is_degraded = strand.answer.is_degraded;
                strand.answer =
                    PartialAnswer { is_no: false, is_degraded, value: value.clone(), seen: cx.terms().seen.clone() };
                strand.next += 2;
            }
            (Ok(Reply::No(Value::Int(number))), Some(key)) => {
                // The lease belongs to the next call.
                strand.lease = self.program.call_at(strand.next).map(|place| Lease { place, key, number: *number });
            }
            _ => {}
        }
        self.go_on(number, cx);
    }

    fn await_cache(&mut self, asked: CacheCall, call: Option<CallId>) -> bool {
        if let (Some(call), Some(strand)) = (call, self.strands.get_mut(asked.strand)) {
            strand.awaits = Some(Awaited::Cache);
            self.looks.insert(call, asked);
        }
        call.is_some()
    }

    fn ask_cache(
        &self,
        place: usize,
        request: Request,
        (terms, left): (Terms, Span),
        cx: &mut Context<'_, Self>,
    ) -> Option<CallId> {
        let Aside { service, timeout } = self.program.calls.get(place)?.cache.as_ref()?;
        let key = request.key()?;
        // There is no failover: the object would then be cached on two replicas, and one would keep an old value.
        let replica = cx.service(service)?.max_by_key(|&replica| cx.directory().affinity(Some(key), replica))?;
        let timeout = left.min(*timeout);
        (!timeout.is_zero()).then(|| cx.call_on_terms(replica, request, terms, timeout))
    }
}
