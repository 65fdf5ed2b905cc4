//! Layer 4: services without data of their own, which stand in front of stores and call them.
//!
//! Absent here: JSON, faults and clients. They are written against the public traits, as a user's would be.

mod cache;
mod circuits;
mod handler;

use std::sync::Arc;

use partita_call::{Balance, CallSite, Guard, Reason, Ticket};
use partita_host::{Context, Headers, Key, Node, NodeId, Request, Terms};
use partita_kernel::stable_hash;

pub use cache::{Cache, CacheBeside, CacheBesideNode, CacheBesideTimer, CacheNode, CacheTimer, CacheWrites};
pub use circuits::CircuitState;
pub use handler::{
    Aside, CallStep, ConsumerSpec, Deadlines, EndpointName, GeneratedKind, Handler, HandlerNode, HandlerStep,
    HandlerTimer, HealthSpec, HeartbeatSpec, KeyChoice, LONG_POLL, LockSpec, SideCall, StepTime, UndoSpec, Work,
};

/// Returns a call site for a replica's calls to a service; `None` if there is no such service.
fn call_site<N: Node>(
    (service, guards, balance): (&str, &Arc<[Guard]>, &Balance),
    replica: u32,
    cx: &Context<'_, N>,
) -> Option<CallSite> {
    let replicas = cx.service(service)?.collect::<Arc<[_]>>();
    let exists = !replicas.is_empty();
    exists
        .then(|| CallSite::new(Arc::clone(guards), replicas, balance.clone(), replica as usize).with_caller(cx.me()))
}

/// Returns the call site, if there is one, after updating its directory.
fn refreshed<'s, N: Node>(site: &'s mut Option<CallSite>, cx: &Context<'_, N>) -> Option<&'s mut CallSite> {
    let site = site.as_mut()?;
    site.refresh(cx.directory());
    Some(site)
}

/// Notes an attempt that failed without being sent, so that the availability of its service and the hits of a cache can count it.
/// `call` has the place of the call site, and the number of the call there.
fn note_withheld<N: Node>(
    (callee, call): (NodeId, (usize, u64)),
    (request, terms, headers): (Request, &Terms, Headers),
    reason: &Reason,
    cx: &mut Context<'_, N>,
) {
    if request.is_read() && request.key() != Some(Key::PROBE) {
        cx.internals().note_unsent_read(callee, call, reason.own_limit().is_some());
    }
    cx.internals().note_withheld(
        callee,
        (request, terms.idempotency, headers),
        (reason, reason.own_limit().is_none()),
    );
}

/// Returns the id of the wait of an attempt at the call site with this place.
fn wait_id(place: usize, ticket: Ticket) -> u64 {
    stable_hash(&(place as u64, ticket))
}

/// Reports the waits that began or ended in the last step of the call site with this place.
#[inline]
fn measure_waits<N: Node>(site: &mut CallSite, place: usize, cx: &mut Context<'_, N>) {
    for (ticket, has_joined) in site.take_line_changes() {
        match has_joined {
            true => cx.internals().begin_place_wait(wait_id(place, ticket)),
            false => cx.internals().end_place_wait(wait_id(place, ticket)),
        }
    }
}
