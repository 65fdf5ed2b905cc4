//! What a process receives, and the handles with which it answers.

use partita::kernel::Span;
use partita_host::{EndpointId, Message, NodeId, Reply, Request, RequestId, Terms};

use crate::envelope::{Envelope, Purpose, RpcId};
use crate::host::Host;
use crate::narration::Unfinished;
use crate::output::Output;

/// The inputs of a process in the order of their arrival. If the program drops it before its first input, requests are refused as
/// unsupported. If it does so later, the replica is unavailable.
pub type Inbox<M> = tokio::sync::mpsc::UnboundedReceiver<Input<M>>;

/// An input of a process.
#[non_exhaustive]
pub enum Input<M: Message + Send> {
    /// A request from a client or another service.
    Request(Request, Caller<M>),
    /// A message, and the replica that has [sent](Host::send) it.
    Message(NodeId, M),
    /// The request of an [RPC](Host::rpc), and the replica that waits for the response.
    Rpc(NodeId, M, Responder<M>),
}

/// The sender of a request. If it is dropped without a reply, the sender waits until its timeout.
#[cfg_attr(not(feature = "net"), expect(dead_code, reason = "only a program reads the endpoint and the time"))]
pub struct Caller<M: Message + Send> {
    pub(crate) host: Host<M>,
    pub(crate) id: RequestId,
    pub(crate) terms: Terms,
    pub(crate) endpoint: Option<EndpointId>,
    pub(crate) time_left: Option<Span>,
    pub(crate) unanswered: Unfinished,
}

impl<M: Message + Send> Caller<M> {
    /// Replies to the request. Checks rely on the kind of reply: `NotDone` promises that the request had no effect.
    pub fn reply(self, reply: Reply) {
        self.unanswered.complete();
        self.host.shared.push(Output::Reply(self.id, reply));
    }

    /// Returns the terms of the request, with its idempotency key.
    #[must_use]
    pub const fn terms(&self) -> &Terms {
        &self.terms
    }

    /// Returns a handle whose calls and computations reports attribute to this request, so that they can explain its latency or failure.
    #[must_use]
    pub const fn host(&self) -> &Host<M> {
        &self.host
    }
}

/// The sender of an RPC.
pub struct Responder<M: Message + Send> {
    pub(crate) host: Host<M>,
    pub(crate) to: NodeId,
    pub(crate) id: RpcId,
}

impl<M: Message + Send> Responder<M> {
    /// Sends the response.
    pub fn respond(self, message: M) {
        self.host.post(self.to, Envelope { message, purpose: Purpose::Response(self.id) });
    }
}
