//! Corrections to the hits and misses that a cache counts itself.
//!
//! A cache counts only the reads that reach it, and does not know whether its answers arrive. The host sees both ends of each call.
//! All attempts of one call are one read here, so a read that fails over to another replica is no miss.

use partita_kernel::{Span, Table, stable_hash};

use super::TimeWindow;
use crate::core::Core;
use crate::internals::Internals;
use crate::{CallError, CallId, IdempotencyKey, NodeId, NodeSet, Reply, Request, Simulation};

/// The name of a cache's count of the reads that it answered from memory.
pub const CACHE_HITS: &str = "cache_hits";

/// The name of a cache's count of its other reads.
pub const CACHE_MISSES: &str = "cache_misses";

/// The differences between the counts of a cache and the experience of its callers. A read that fails over is added at one replica
/// and subtracted at another, so only the sum over a service has a meaning.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct CacheCorrections {
    /// The counted hits whose answer did not reach the caller in time.
    pub void_hits: i64,
    /// The counted misses whose caller had given up before the lookup.
    pub void_misses: i64,
    /// The reads that the cache did not serve, because it was down, out of reach, too slow, or behind an open breaker.
    pub unserved: i64,
    /// The reads that were never sent because of a limit of their caller.
    pub held_back: i64,
    /// The objects that a cache which started empty has stored for the first time. A warm one would have had them.
    pub first_fills: i64,
}

impl std::iter::Sum for CacheCorrections {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), |one, other| Self {
            void_hits: one.void_hits + other.void_hits,
            void_misses: one.void_misses + other.void_misses,
            unserved: one.unserved + other.unserved,
            held_back: one.held_back + other.held_back,
            first_fills: one.first_fills + other.first_fills,
        })
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct CacheReads {
    caches: NodeSet,
    /// The attempts that are open, and those that have timed out and may still reach the cache.
    attempts: Table<CallId, ReadAttempt>,
    /// The attempt that a cache is handling.
    current: Option<CallId>,
}

#[derive(Clone, Copy, Debug)]
struct ReadAttempt {
    caller: NodeId,
    cache: NodeId,
    /// A hash that the attempts of one read share; `None` if the read has only this attempt.
    read: Option<u64>,
    period: u32,
    stage: Stage,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Stage {
    Sent,
    /// The cache has handled the attempt, and has counted no hit.
    Handled,
    /// The cache has counted a hit in this period.
    Hit(u32),
    /// The attempt timed out before the cache handled it.
    GivenUp,
}

/// The result of an attempt. A read is counted by the greatest result among its attempts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum ReadResult {
    HeldBack = 1,
    Unserved = 2,
    /// The counts of the cache include the attempt.
    Served = 3,
}

/// The number of low bits in the state of a read that hold its [`ReadResult`]. The others hold the period of that result.
const RESULT_BITS: u32 = 2;

impl Core {
    /// Starts to follow a call, if it is a read from a cache.
    #[inline]
    pub(super) fn follow_read(
        &mut self,
        id: CallId,
        (caller, cache): (NodeId, NodeId),
        request: &Request,
        key: Option<IdempotencyKey>,
    ) {
        if self.measures.cache_reads.caches.contains(cache) && matches!(request, Request::Read { .. }) {
            let (read, period) = (key.map(|key| stable_hash(&(caller, key))), self.period());
            let attempt = ReadAttempt { caller, cache, read, period, stage: Stage::Sent };
            self.measures.cache_reads.attempts.insert(id, attempt);
        }
    }

    /// Notes that a node starts to handle a request.
    #[inline]
    pub(crate) fn begin_lookup(&mut self, id: CallId) {
        let CacheReads { attempts, current, .. } = &mut self.measures.cache_reads;
        let Some(attempt) = attempts.get_mut(id) else { return };
        *current = Some(id);
        if attempt.stage == Stage::Sent {
            attempt.stage = Stage::Handled;
        }
    }

    /// Notes that the node has returned from handling the request.
    #[inline]
    pub(crate) fn end_lookup(&mut self) {
        let CacheReads { attempts, current, .. } = &mut self.measures.cache_reads;
        if let Some(id) = current.take().filter(|&id| attempts.get(id).is_some_and(|it| it.stage == Stage::GivenUp)) {
            attempts.remove(id);
        }
    }

    /// Attributes a count of a node to the read that the node is handling, if any.
    #[inline]
    pub(crate) fn attribute_count(&mut self, name: &str) {
        let Some(id) = self.measures.cache_reads.current else { return };
        let period = self.period();
        let Some(attempt) = self.measures.cache_reads.attempts.get_mut(id) else { return };
        let cache = attempt.cache;
        match (attempt.stage, name) {
            (Stage::Handled, CACHE_HITS) => attempt.stage = Stage::Hit(period),
            (Stage::GivenUp, CACHE_HITS) => self.corrections(cache, period).void_hits += 1,
            (Stage::GivenUp, CACHE_MISSES) => self.corrections(cache, period).void_misses += 1,
            _ => {}
        }
    }

    /// Takes the result of a call, if that is still open.
    #[inline]
    pub(super) fn end_read_attempt(&mut self, id: CallId, result: &Result<Reply, CallError>) {
        let attempts = &mut self.measures.cache_reads.attempts;
        let Some(&attempt) = attempts.get(id).filter(|_| self.calls.is_open(id)) else { return };
        attempts.remove(id);
        if attempt.stage == Stage::Sent && *result == Err(CallError::Timeout) {
            attempts.insert(id, ReadAttempt { stage: Stage::GivenUp, ..attempt });
        }
        let result = match attempt.stage {
            Stage::Hit(period) if result.is_err() => {
                self.corrections(attempt.cache, period).void_hits += 1;
                ReadResult::Unserved
            }
            Stage::Hit(_) | Stage::Handled => ReadResult::Served,
            Stage::Sent | Stage::GivenUp => ReadResult::Unserved,
        };
        self.count_read((attempt.cache, attempt.read), attempt.period, result);
    }

    /// Counts a read by the result of an attempt, unless an earlier attempt had a result that is at least as great.
    fn count_read(&mut self, (cache, read): (NodeId, Option<u64>), period: u32, result: ReadResult) {
        let improved = |state| {
            if state % (1 << RESULT_BITS) < result as u32 { period << RESULT_BITS | result as u32 } else { state }
        };
        let state = read.map_or(0, |read| self.keys.get_mut().update((read, 0), 0, improved));
        let (earlier_result, earlier_period) = (state % (1 << RESULT_BITS), state >> RESULT_BITS);
        if earlier_result >= result as u32 {
            return;
        }
        for (result, period, change) in [(earlier_result, earlier_period, -1), (result as u32, period, 1)] {
            if result == ReadResult::HeldBack as u32 {
                self.corrections(cache, period).held_back += change;
            } else if result == ReadResult::Unserved as u32 {
                self.corrections(cache, period).unserved += change;
            }
        }
    }

    fn count_unsent_read(&mut self, cache: NodeId, read: u64, is_own_limit: bool) {
        if self.measures.cache_reads.caches.contains(cache) {
            let (period, result) =
                (self.period(), if is_own_limit { ReadResult::HeldBack } else { ReadResult::Unserved });
            self.count_read((cache, Some(read)), period, result);
        }
    }

    fn corrections(&mut self, cache: NodeId, period: u32) -> &mut CacheCorrections {
        self.measures.node_mut(cache).0.cache_corrections.at(period)
    }

    /// Returns the hash of a read that the present process of a node makes with one of its call sites.
    fn read_of_site(&self, caller: NodeId, (place, call): (usize, u64)) -> u64 {
        stable_hash(&(caller, self.parts[caller.0 as usize].incarnation, place as u64, call))
    }
}

impl Internals<'_> {
    /// Names the read of which a call to a cache is an attempt, by the place of the call site and the number of the call there;
    /// `None` makes the attempt a read of its own. By default, the attempts of one caller with one idempotency key are one read.
    #[inline]
    pub fn name_read(&mut self, id: CallId, call: Option<(usize, u64)>) {
        let Some(&attempt) = self.core.measures.cache_reads.attempts.get(id) else { return };
        let read = call.map(|call| self.core.read_of_site(attempt.caller, call));
        self.core.measures.cache_reads.attempts.insert(id, ReadAttempt { read, ..attempt });
    }

    /// Notes that this cache has more objects than ever. That counts only for one `ttl`, and not after a restart, which is a fault's work.
    pub fn note_growth_of_cache(&mut self, ttl: Span) {
        let now = self.core.now();
        let first = *self.core.measures.node_mut(self.me).0.first_fill.get_or_insert(now);
        if now.since(first) < ttl && self.incarnation() == 0 {
            let period = self.core.period();
            self.core.corrections(self.me, period).first_fills += 1;
        }
    }

    /// Counts an attempt of a [read](Self::name_read) that guards kept from its callee, if that is a cache.
    pub fn note_unsent_read(&mut self, callee: NodeId, call: (usize, u64), is_own_limit: bool) {
        let read = self.core.read_of_site(self.me, call);
        self.core.count_unsent_read(callee, read, is_own_limit);
    }
}

impl Simulation {
    /// Follows the reads from these nodes from now on, until a reset. It needs [`Self::measure_calls`].
    pub fn measure_caches(&mut self, caches: NodeSet) {
        self.core.measures.cache_reads.caches = caches;
    }

    /// Counts an attempt of a client's read that guards kept from its callee, if that is a cache.
    pub fn note_unsent_client_read(
        &mut self,
        (client, callee): (NodeId, NodeId),
        key: IdempotencyKey,
        is_own_limit: bool,
    ) {
        self.core.count_unsent_read(callee, stable_hash(&(client, key)), is_own_limit);
    }

    /// The corrections to the counts of a cache's replica in a window.
    pub fn cache_corrections(&self, node: NodeId, window: TimeWindow<'_>) -> CacheCorrections {
        let measures = &self.core.measures;
        let periods =
            measures.node(node).into_iter().flat_map(|it| it.cache_corrections.within(&measures.periods, window));
        periods.copied().sum()
    }
}
