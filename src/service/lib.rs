//! Layer 4: services without data of their own, which stand in front of stores and call them.
//!
//! Absent here: JSON, faults and clients. They are written against the public traits, as a user's would be.

mod cache;
mod circuits;
mod handler;

use std::sync::Arc;

use partita_call::{Balance, CallSite, Guard};
use partita_host::{Context, Node};

pub use cache::{Cache, CacheBeside, CacheBesideNode, CacheBesideTimer, CacheNode, CacheTimer, CacheWrites};
pub use handler::{Aside, Deadlines, Handler, HandlerNode, HandlerStep, HandlerTimer, Work};

/// The place from which a replica calls a service; `None` if there is no such service.
fn call_site<N: Node>(
    (service, guards, balance): (&str, &Arc<[Guard]>, &Balance),
    replica: u32,
    cx: &Context<'_, N>,
) -> Option<CallSite> {
    let replicas = cx.service(service)?.collect::<Arc<[_]>>();
    let exists = !replicas.is_empty();
    exists.then(|| CallSite::new(Arc::clone(guards), replicas, balance.clone(), replica as usize))
}
