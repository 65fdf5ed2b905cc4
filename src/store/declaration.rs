//! The builder with which a kind declares the properties of its service.

use crate::properties::{ServiceFunction, ServiceProperties};
use crate::protocol::Protocol;
use crate::queue::QueueReplies;

/// The properties of a service, as [`Protocol::declaration`] returns them.
///
/// Partita knows no kind by its name: a kind that declares itself a queue, a cache or a router is treated like the built-in one.
///
/// ```
/// # mod partita { pub use partita_store as store; }
/// # use partita::store::{Declaration, Protocol, QueueReplies};
/// fn declaration(protocol: &impl Protocol) -> Declaration {
///     Declaration::of(protocol).queue(QueueReplies::Captured, Some(3)).counting(["dead_letters"])
/// }
/// ```
#[derive(Clone, Debug, Default)]
pub struct Declaration {
    #[doc(hidden)]
    pub properties: ServiceProperties,
}

impl Declaration {
    /// Builds a declaration from the other methods of a protocol. The service counts as a store unless a method below says
    /// otherwise.
    #[must_use]
    pub fn of<P: Protocol + ?Sized>(protocol: &P) -> Self {
        Self { properties: ServiceProperties::of(protocol) }
    }

    /// Declares a router: it holds no objects, and forwards every request to all services that [`Protocol::needs_at_first`]
    /// returns for it. So a cycle of routers is an error.
    #[must_use]
    pub fn router(mut self) -> Self {
        self.properties.function = ServiceFunction::Router;
        self
    }

    /// Declares a cache, which holds only copies of objects. It reads through to the service that [`Protocol::passes_on_to`]
    /// returns; without one it is a look-aside cache that its callers fill.
    #[must_use]
    pub fn cache(mut self) -> Self {
        self.properties.function = ServiceFunction::Cache;
        self
    }

    /// Declares a queue, which keeps requests for its [consumers](Protocol::takes_from). `replies` is what it tells the senders,
    /// and `max_deliveries` the limit on deliveries of one message, if there is one.
    #[must_use]
    pub fn queue(mut self, replies: QueueReplies, max_deliveries: Option<u32>) -> Self {
        self.properties.function = ServiceFunction::Queue { replies, max_deliveries };
        self
    }

    /// Declares that it acknowledges the messages of its queue before it processes them.
    #[must_use]
    pub fn acknowledging_before_work(mut self) -> Self {
        self.properties.acknowledges_before_work = true;
        self
    }

    /// Declares that it uses no processor time, so it cannot be scaled by `busy`.
    #[must_use]
    pub fn without_computation(mut self) -> Self {
        self.properties.never_computes = true;
        self
    }

    /// Declares that it uses these services as look-aside caches.
    #[must_use]
    pub fn using_caches(mut self, services: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.properties.caches.extend(services.into_iter().map(Into::into));
        self
    }

    /// Declares that a failover may discard acknowledged writes. The watch of [`Protocol::order`] then observes every run, and
    /// [reports these writes](partita_host::Watch::discarded).
    #[must_use]
    pub fn discarding_writes(mut self) -> Self {
        self.properties.discards_writes = true;
        self
    }

    /// Declares that it stores the highest [fencing token](partita_host::Headers::fencing_token) of each object, and refuses
    /// requests with a lower one. Only calls that lead to such stores may have `fencing`.
    #[must_use]
    pub fn with_fences(mut self) -> Self {
        self.properties.has_fences = true;
        self
    }

    /// Declares the counters that its replicas may increment ([`Context::count`](partita_host::Context::count)). The expectation
    /// `figure` reads a declared counter as 0 in a run without the event; any other missing figure is inconclusive.
    #[must_use]
    pub fn counting(mut self, names: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.properties.counts.extend(names.into_iter().map(Into::into));
        self
    }
}
