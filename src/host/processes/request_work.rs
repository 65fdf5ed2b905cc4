//! The processor time that a machine charges for a request, whatever the kind of its service.
//!
//! It is a [computation](super::computations) before the process sees the request. So requests wait for the cores in the order of their
//! arrival, while heartbeats, timers and the disk go on as they do in a database with a pool of worker threads.

use std::collections::BTreeMap;
use std::sync::Arc;

use partita_kernel::{Purpose, Sampler};

use crate::core::Core;
use crate::{ComputationId, Headers, IdempotencyKey, NodeId, Request, RequestId, Terms};

/// The processor time of requests by the names of their operations. `"read"` and `"write"` also apply to the operations without an
/// entry, except to a worker's calls to its queue. All [`Request::Custom`] are `"custom"`.
pub type RequestCosts = BTreeMap<&'static str, Sampler>;

const REQUEST_WORK: Purpose = Purpose::new("request work");

/// A request that a host has accepted for its process.
#[derive(Clone, Debug)]
pub(crate) struct AcceptedRequest {
    pub(crate) id: RequestId,
    pub(crate) asked: Arc<(Request, Terms)>,
    pub(crate) headers: Headers,
    /// When its caller stops waiting, on the monotonic clock of the host.
    pub(crate) expires: Option<u64>,
}

fn cost_of<'c>(costs: &'c RequestCosts, request: &Request) -> Option<&'c Sampler> {
    let general = || costs.get(if request.is_read() { "read" } else { "write" });
    match request {
        Request::Take | Request::Acknowledge { .. } | Request::Return { .. } | Request::Group { .. } => {
            costs.get(request.kind())
        }
        Request::Probe { .. } => costs.get("read"),
        Request::Custom { .. } => costs.get("custom").or_else(general),
        _ => costs.get(request.kind()).or_else(general),
    }
}

impl Core {
    /// Starts the work that a request costs at a node, and returns whether there is any.
    #[inline]
    pub(crate) fn charge(&mut self, node: NodeId, request: &AcceptedRequest) -> bool {
        !self.part(node).machine.work.is_empty() && self.begin_request_work(node, request)
    }

    fn begin_request_work(&mut self, node: NodeId, request: &AcceptedRequest) -> bool {
        let mut draws = self.chance(node.0, REQUEST_WORK, request.asked.1.idempotency, 0);
        let part = self.part(node);
        let work = cost_of(&part.machine.work, &request.asked.0).map(|cost| cost.sample(&mut draws));
        let Some(work) = work.filter(|work| !work.is_zero()) else { return false };
        let id = part.computations.number();
        part.computations.requests.insert(id, request.clone());
        self.span_computation(node, id);
        self.compute(node, id, work);
        true
    }

    /// The request whose work this computation was, unless the process itself has asked for it.
    pub(crate) fn charged(&mut self, node: NodeId, id: ComputationId) -> Option<AcceptedRequest> {
        self.part(node).computations.requests.remove(id)
    }

    /// Returns the keys of the requests whose work a node's machine has not finished.
    pub(crate) fn keys_of_charged_requests(&self, node: NodeId) -> impl Iterator<Item = Option<IdempotencyKey>> {
        let requests = self.parts[node.0 as usize].computations.requests.sorted();
        requests.into_iter().map(|(_, request)| request.asked.1.idempotency)
    }

    /// Whether a request that arrives now would have to wait for a core, and the host's queue has no room for it.
    pub(crate) fn lacks_room_for(&self, node: NodeId, request: &Request) -> bool {
        let part = &self.parts[node.0 as usize];
        !part.machine.work.is_empty()
            && cost_of(&part.machine.work, request).is_some()
            && part.computations.held() >= u64::from(part.computations.cores) + u64::from(part.run.limit)
    }
}
