//! The calls that a run keeps after they have ended.
//!
//! Checks follow writes from service to service, but look at few reads, which are most of the calls. So a run keeps the needed calls,
//! and the others only as an optional record, for a trace or an explanation.

use std::sync::Arc;

use partita_kernel::{Table, Time};

use crate::{CallError, CallId, Exchange, Headers, NodeId, NodeSet, Reply, Request, Simulation, Terms};

/// The number of empty polls from which they are removed, if they are half of the kept calls.
const FEW_EMPTY_POLLS: u64 = 1_024;

/// The calls that a verdict or a figure may depend on.
#[derive(Clone, Debug, Default)]
pub(crate) enum NeededCalls {
    #[default]
    None,
    /// Every call that is no read, and the reads from one of the `readers` to one of the `callees`.
    Some { readers: NodeSet, callees: NodeSet },
}

impl NeededCalls {
    #[inline]
    pub(crate) fn contains(&self, caller: NodeId, callee: NodeId, request: &Request) -> bool {
        match self {
            Self::None => false,
            Self::Some { readers, callees } => {
                !request.is_read() || callees.contains(callee) && readers.contains(caller)
            }
        }
    }
}

/// The kept calls, in the order of their numbers.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeptCalls {
    pub(crate) needed: NeededCalls,
    /// Whether the calls that are not needed are kept too.
    pub(crate) keeps_optional: bool,
    /// Whether those include the polls that brought no message. Only a trace shows them.
    pub(crate) keeps_empty_polls: bool,
    exchanges: Vec<Exchange>,
    ids: Vec<CallId>,
    /// The headers of the calls, up to the last one that has any.
    headers: Vec<Headers>,
    /// The places in `exchanges` of the calls to each node.
    by_callee: Table<u32, Vec<usize>>,
    optional_count: u64,
    /// The empty polls among the optional calls.
    empty_polls: u64,
}

impl KeptCalls {
    /// Adds a call that has just been made, if it is to be kept.
    #[inline]
    pub(crate) fn note_asked(
        &mut self,
        id: CallId,
        (caller, callee): (NodeId, NodeId),
        asked: &Arc<(Request, Terms)>,
        made: Time,
    ) {
        let is_needed = self.needed.contains(caller, callee, &asked.0);
        if is_needed || self.keeps_optional {
            self.optional_count += u64::from(!is_needed);
            let asked = Arc::clone(asked);
            self.push(id, Exchange { caller, callee, asked, made, ended: None, answered: None });
        }
    }

    fn push(&mut self, id: CallId, exchange: Exchange) {
        debug_assert!(self.ids.last() < Some(&id));
        self.by_callee.get_or_default(exchange.callee.0).push(self.exchanges.len());
        self.exchanges.push(exchange);
        self.ids.push(id);
    }

    pub(crate) fn note_headers(&mut self, id: CallId, headers: Headers) {
        if let Some(place) = self.place(id) {
            self.headers.resize(self.headers.len().max(place + 1), Headers::default());
            self.headers[place] = headers;
        }
    }

    pub(crate) fn note_ended(&mut self, id: CallId, at: Time, result: &Result<Reply, CallError>) {
        let Some(exchange) = self.get_mut(id) else { return };
        exchange.ended = Some((at, result.clone()));

        // A poll is needed until it turns out to bring no message.
        if is_empty_poll(exchange) && self.are_needed() {
            self.optional_count += 1;
            self.empty_polls += 1;
            if !self.keeps_empty_polls && self.empty_polls >= FEW_EMPTY_POLLS.max(self.ids.len() as u64 / 2) {
                self.remove_unwanted();
            }
        }
    }

    /// Records the time of the callee's reply, unless the reply is a refusal.
    pub(crate) fn note_answered(&mut self, id: CallId, at: Time, reply: &Reply) {
        if let Some(exchange) = self.get_mut(id)
            && !matches!(reply, Reply::NotDone(_))
        {
            exchange.answered = Some(at);
        }
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, id: CallId) -> Option<&mut Exchange> {
        self.place(id).map(|place| &mut self.exchanges[place])
    }

    #[inline]
    fn place(&self, id: CallId) -> Option<usize> {
        place_of_call(&self.ids, id)
    }

    fn at(&self, place: usize) -> (u64, (&Exchange, Headers)) {
        (self.ids[place].0, (&self.exchanges[place], self.headers.get(place).copied().unwrap_or_default()))
    }

    /// Whether checks look at calls, and so at the records that link them.
    pub(crate) const fn are_needed(&self) -> bool {
        !matches!(self.needed, NeededCalls::None)
    }

    pub(crate) const fn needed_count(&self) -> u64 {
        self.exchanges.len() as u64 - self.optional_count
    }

    pub(crate) const fn optional_count(&self) -> u64 {
        self.optional_count
    }

    /// Removes the calls that are not needed, and keeps no more of them.
    pub(crate) fn drop_optional(&mut self) {
        self.keeps_optional = false;
        if self.optional_count > 0 {
            self.remove_unwanted();
        }
    }

    /// Removes the empty polls, and the other optional calls unless they are to be kept.
    fn remove_unwanted(&mut self) {
        let Self { exchanges, ids, headers, .. } = self.take();
        for (place, (id, exchange)) in ids.into_iter().zip(exchanges).enumerate() {
            let is_needed = self.needed.contains(exchange.caller, exchange.callee, &exchange.asked.0);
            if (is_needed || self.keeps_optional) && !is_empty_poll(&exchange) {
                self.optional_count += u64::from(!is_needed);
                self.push(id, exchange);
                self.headers.extend(headers.get(place));
            }
        }
    }

    /// Takes all calls out, and leaves the choice of the calls to keep.
    pub(crate) fn take(&mut self) -> Self {
        let Self { keeps_optional, keeps_empty_polls, .. } = *self;
        let empty = Self { needed: self.needed.clone(), keeps_optional, keeps_empty_polls, ..Self::default() };
        std::mem::replace(self, empty)
    }
}

/// Finds a call in an ascending list. One that was made n calls before the last is at most n places before it, so the search for an
/// open call is short.
#[inline]
pub(crate) fn place_of_call(ids: &[CallId], id: CallId) -> Option<usize> {
    let age = ids.last()?.0.checked_sub(id.0)?;
    let earliest = (ids.len() as u64 - 1).saturating_sub(age) as usize;
    if ids[earliest] == id {
        return Some(earliest);
    }
    ids[earliest..].binary_search(&id).ok().map(|offset| earliest + offset)
}

fn is_empty_poll(call: &Exchange) -> bool {
    matches!((&call.asked.0, &call.ended), (Request::Take, Some((_, Ok(Reply::No(_))))))
}

impl Simulation {
    /// Returns every call with its result, in the order of the calls, if the simulation keeps them.
    pub fn exchanges(&self) -> &[Exchange] {
        &self.core.calls.kept.exchanges
    }

    /// Takes [`Self::exchanges`] out of a finished simulation.
    #[must_use]
    pub fn take_exchanges(&mut self) -> Vec<Exchange> {
        self.core.calls.kept.take().exchanges
    }

    /// Keeps every call that is no read, and the reads from one of the `readers` to one of the `callees`. The index of a call in
    /// [`Self::exchanges`] is then not its number.
    pub fn keep_needed_calls(&mut self, readers: NodeSet, callees: NodeSet) {
        self.core.calls.kept.needed = NeededCalls::Some { readers, callees };
    }

    /// Whether any calls are kept for checks.
    pub const fn keeps_needed_calls(&self) -> bool {
        self.core.calls.kept.are_needed()
    }

    /// Whether the optional calls are kept too.
    pub const fn keeps_every_call(&self) -> bool {
        self.core.calls.kept.keeps_optional
    }

    /// Returns a call, if it is kept.
    pub fn exchange(&self, call: CallId) -> Option<&Exchange> {
        self.core.calls.kept.place(call).map(|place| &self.exchanges()[place])
    }

    /// Returns the kept calls, each with its number and the headers of its request.
    pub fn numbered_exchanges(&self) -> impl Iterator<Item = (u64, (&Exchange, Headers))> + Clone {
        (0..self.exchanges().len()).map(|place| self.core.calls.kept.at(place))
    }

    /// Returns those of [`Self::numbered_exchanges`] that were made to the replicas of a service.
    pub fn exchanges_to(&self, service: &str) -> impl Iterator<Item = (u64, (&Exchange, Headers))> + Clone + use<'_> {
        let kept = &self.core.calls.kept;
        let by_replica = self.replicas(service).filter_map(|replica| kept.by_callee.get(replica.0));
        let mut places: Vec<usize> = by_replica.flatten().copied().collect();
        places.sort();
        places.into_iter().map(|place| kept.at(place))
    }
}
