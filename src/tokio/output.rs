//! The queue of effects that tasks have asked for. The node carries them out when the tasks are idle, within the same event.

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use partita::host::{Context, Message, NodeId, Reply, RequestId, View};
use partita::kernel::Span;
use tokio::sync::oneshot;

use crate::calls::OutgoingCall;
use crate::envelope::{Envelope, RpcId};
use crate::journal;
use crate::node::AsyncNode;
use crate::tasks::is_dropping_after_panic;

pub(crate) type ContextAction<M> = Box<dyn FnOnce(&mut Context<'_, AsyncNode<M>>) + Send>;
pub(crate) type Observer = Box<dyn Fn(&mut View) + Send>;

pub(crate) enum Output<M: Message + Send> {
    Send(NodeId, Envelope<M>),
    Reply(RequestId, Reply),
    Call(Box<OutgoingCall>),
    Compute(Span, Option<RequestId>, oneshot::Sender<()>),
    Recover(oneshot::Sender<Vec<Vec<u8>>>),
    Append(Vec<u8>, oneshot::Sender<()>),
    Replace(Vec<Vec<u8>>, oneshot::Sender<()>),
    Observe(Observer),
    Expose(Box<dyn Any + Send>),
    /// An action that wakes no task.
    Act(ContextAction<M>),
    /// An action for whose result a task waits.
    Ask(ContextAction<M>),
}

/// The state that the tasks of one process share with its node. A crash drops the node, so later outputs go nowhere.
pub(crate) struct Shared<M: Message + Send> {
    pub(crate) me: NodeId,
    pub(crate) replicas: Vec<NodeId>,
    pub(crate) incarnation: u64,
    pub(crate) seed: u64,
    pub(crate) keeps_remarks: bool,
    pub(crate) queues: Mutex<Queues<M>>,
}

pub(crate) struct Queues<M: Message + Send> {
    pub(crate) outputs: Vec<Output<M>>,
    /// The RPCs whose futures still exist.
    pub(crate) rpcs: BTreeMap<RpcId, oneshot::Sender<M>>,
    pub(crate) rpcs_begun: u64,
}

impl<M: Message + Send> Shared<M> {
    /// The mutex only makes the handle `Send`: one thread uses it, and never while code of the program runs.
    pub(crate) fn queues(&self) -> MutexGuard<'_, Queues<M>> {
        self.queues.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn push(&self, output: Output<M>) {
        if !is_dropping_after_panic() {
            self.with_remarks().outputs.push(output);
        }
    }

    /// Returns the queues, after adding the remarks that were made since the last output.
    pub(crate) fn with_remarks(&self) -> MutexGuard<'_, Queues<M>> {
        let mut queues = self.queues();
        if self.keeps_remarks {
            for journal::Entry { predicate, kind } in journal::take() {
                queues.outputs.push(Output::Act(Box::new(move |cx| cx.internals().remark(predicate, kind))));
            }
        }
        queues
    }

    /// Queues an output at once, and returns the future of its result.
    pub(crate) fn ask<T: Send, F: FnOnce(oneshot::Sender<T>) -> Output<M>>(&self, output: F) -> oneshot::Receiver<T> {
        let (sender, receiver) = oneshot::channel();
        self.push(output(sender));
        receiver
    }
}

/// Waits for a result. Its sender is dropped only when the process ends, and then no task runs again.
pub(crate) async fn result<T>(receiver: oneshot::Receiver<T>) -> T {
    match receiver.await {
        Ok(value) => value,
        Err(_) => std::future::pending().await,
    }
}

/// Converts a duration, which saturates after 584 years.
pub(crate) fn span(duration: std::time::Duration) -> Span {
    Span::from_nanos(u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX))
}
