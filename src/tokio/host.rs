//! The handle through which the tasks of a process use the network, the disk and the processor.

use std::sync::Arc;
use std::time::Duration;

use partita::host::{Context, Message, NodeId, Reply, Request, RequestId, Terms, View};

use crate::calls::OutgoingCall;
use crate::envelope::{Envelope, Purpose, RpcId};
use crate::narration::Unfinished;
use crate::node::AsyncNode;
use crate::output::{Output, Shared, result, span};

/// The handle of a process to its simulated machine. Clone it for each task. `M` is the type of the messages between replicas.
///
/// Every method takes effect when it is called, in the order of the calls; a returned future only waits for the result. After a
/// crash nothing takes effect, whatever the destructors of tasks do.
pub struct Host<M: Message + Send> {
    pub(crate) shared: Arc<Shared<M>>,
    /// The request to which reports attribute calls and computations.
    pub(crate) request: Option<RequestId>,
}

impl<M: Message + Send> Clone for Host<M> {
    fn clone(&self) -> Self {
        Self { shared: Arc::clone(&self.shared), request: self.request }
    }
}

impl<M: Message + Send> Host<M> {
    /// Returns this node's id.
    #[must_use]
    pub fn me(&self) -> NodeId {
        self.shared.me
    }

    /// Returns all replicas of this service or shard in ascending order, including this one.
    #[must_use]
    pub fn replicas(&self) -> &[NodeId] {
        &self.shared.replicas
    }

    /// Returns a seed for the program's random number generators. Each process has its own, which follows from the seed of the run.
    #[must_use]
    pub fn seed(&self) -> u64 {
        self.shared.seed
    }

    /// Sends a message to a replica of this service, which gets an [`Input::Message`](crate::Input::Message). The network may lose,
    /// delay and duplicate it.
    ///
    /// # Panics
    /// If `to` is not a replica of this service.
    #[track_caller]
    pub fn send(&self, to: NodeId, message: M) {
        self.post(to, Envelope { message, purpose: Purpose::OneWay });
    }

    /// Sends a message to a replica of this service, which gets an [`Input::Rpc`](crate::Input::Rpc), and waits for the response.
    /// Nothing is resent, and after a loss the future never completes: wrap it in `tokio::time::timeout`. A duplicated request is
    /// handled twice, and the first response counts.
    ///
    /// # Panics
    /// If `to` is not a replica of this service.
    #[track_caller]
    pub fn rpc(&self, to: NodeId, message: M) -> impl Future<Output = M> + Send + use<M> {
        let (sender, response) = tokio::sync::oneshot::channel();
        let id = {
            let mut queues = self.shared.queues();
            queues.rpcs_begun += 1;
            let id = RpcId { incarnation: self.shared.incarnation, number: queues.rpcs_begun };
            queues.rpcs.insert(id, sender);
            id
        };
        let awaited = Unfinished::rpc(self.shared.keeps_remarks, &message);
        let open = OpenRpc { shared: Arc::clone(&self.shared), id };
        self.post(to, Envelope { message, purpose: Purpose::Request(id) });
        async move {
            let _open = open;
            awaited.until(result(response)).await
        }
    }

    #[track_caller]
    pub(crate) fn post(&self, to: NodeId, envelope: Envelope<M>) {
        assert!(self.replicas().binary_search(&to).is_ok(), "{to:?} is not among `Host::replicas`");
        self.shared.push(Output::Send(to, envelope));
    }

    /// Calls another service of the scenario, which [`Protocol::calls`](partita::store::Protocol::calls) has to name.
    ///
    /// It chooses a shard and a replica, follows redirects, and tries the next replica after a refusal, all within `timeout`. It
    /// repeats nothing that may have taken effect: a timeout or a broken connection gives [`Reply::Unknown`]. So the reply can be
    /// passed on to a [`Caller`](crate::Caller) as it is. If the future is dropped, no further replica is tried.
    ///
    /// `terms` is [`Terms::NONE`], or [`Terms::for_call`] of the caller's terms to send an idempotency key.
    pub fn call(
        &self,
        service: &str,
        request: Request,
        terms: Terms,
        timeout: Duration,
    ) -> impl Future<Output = Reply> + Send + use<M> {
        let awaited = Unfinished::call(self.shared.keeps_remarks, service, &request);
        let reply = self.shared.ask(|reply| {
            let service = service.to_owned();
            Output::Call(Box::new(OutgoingCall {
                service,
                request,
                terms,
                timeout: span(timeout),
                parent: self.request,
                reply,
            }))
        });

        awaited.until(result(reply))
    }

    /// Occupies a core of this machine for `work`, after waiting for a free one. Code itself takes no simulated time.
    pub fn compute(&self, work: Duration) -> impl Future<Output = ()> + Send + use<M> {
        let done = self.shared.ask(|done| Output::Compute(span(work), self.request, done));
        Unfinished::computation(self.shared.keeps_remarks, span(work)).until(result(done))
    }

    /// Reads the records that earlier processes of this replica left in its [log](partita::store::WriteAheadLog): all that were durable,
    /// and perhaps some that followed them.
    ///
    /// # Panics
    /// The node panics unless this is the first use of the log by this process.
    pub fn recover(&self) -> impl Future<Output = Vec<Vec<u8>>> + Send + use<M> {
        result(self.shared.ask(Output::Recover))
    }

    /// Appends a record to the log. The future completes when the record is durable. If the disk fails, the process exits and is
    /// restarted.
    pub fn append(&self, record: Vec<u8>) -> impl Future<Output = ()> + Send + use<M> {
        result(self.shared.ask(|durable| Output::Append(record, durable)))
    }

    /// Atomically replaces all records of the log, as after a snapshot. The future completes when the new records are durable.
    pub fn replace(&self, records: Vec<Vec<u8>>) -> impl Future<Output = ()> + Send + use<M> {
        result(self.shared.ask(|durable| Output::Replace(records, durable)))
    }

    /// Adds a note to the trace, and so to the story of a failure.
    pub fn note(&self, text: impl Into<String>) {
        let text = text.into();
        self.shared.push(Output::Act(Box::new(move |cx| cx.note(&text))));
    }

    /// Declares this node's [role](Context::role), by which faults can select it.
    pub fn role(&self, role: &'static str, epoch: u64) {
        self.shared.push(Output::Act(Box::new(move |cx| cx.role(role, epoch))));
    }

    /// Sets the closure that [reports the state](partita::host::Node::observe) of this process to checks such as `convergence` and
    /// `lost_writes`. It sees tokio's clock, and runs while every task is at an `await`, so it must not wait for a lock.
    pub fn observe(&self, observer: impl Fn(&mut View) + Send + 'static) {
        self.shared.push(Output::Observe(Box::new(observer)));
    }

    /// Makes a value available to invariants, which get it from [`AsyncNode::exposed`]. It is usually an `Arc` of the shared state,
    /// and replaces any earlier value.
    pub fn expose(&self, state: impl Send + 'static) {
        self.shared.push(Output::Expose(Box::new(state)));
    }

    /// Calls a closure with the node's [`Context`], for anything else: the wall clock, counters, gauges, rare paths, `exit`. It takes no
    /// simulated time. The results of calls, computations and disk operations that the closure starts are ignored.
    pub fn with_context<T: Send + 'static, F>(&self, action: F) -> impl Future<Output = T> + Send + use<M, T, F>
    where
        F: FnOnce(&mut Context<'_, AsyncNode<M>>) -> T + Send + 'static,
    {
        result(self.shared.ask(|done| Output::Ask(Box::new(move |cx| _ = done.send(action(cx))))))
    }
}

/// Forgets an RPC when its future is dropped, so that lost messages leave nothing behind.
struct OpenRpc<M: Message + Send> {
    shared: Arc<Shared<M>>,
    id: RpcId,
}

impl<M: Message + Send> Drop for OpenRpc<M> {
    fn drop(&mut self) {
        let _sender = self.shared.queues().rpcs.remove(&self.id);
    }
}
