//! One incarnation of an async program: its runtime, and the operations for whose results its tasks wait.

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use partita::host::{ComputationId, Context, Message, SpanId};
use partita::store::WriteAheadLog;
use tokio::sync::{mpsc, oneshot};

use crate::calls::Calls;
use crate::executor::{Executor, Stop};
use crate::host::Host;
use crate::input::{Inbox, Input};
use crate::node::AsyncNode;
use crate::output::{Observer, Output, Queues, Shared};

/// The most times that tasks may resume within one event, after results that take no simulated time.
const MOST_ROUNDS: u32 = 100_000;

pub(crate) struct Process<M: Message + Send> {
    pub(crate) executor: Executor,
    pub(crate) host: Host<M>,
    pub(crate) inbox: mpsc::UnboundedSender<Input<M>>,
    /// An empty vector that is swapped with the queue of outputs.
    spare_outputs: Vec<Output<M>>,
    pub(crate) calls: Calls,
    pub(crate) computations: BTreeMap<ComputationId, oneshot::Sender<()>>,
    /// The log, from its first use on.
    pub(crate) log: Option<WriteAheadLog<oneshot::Sender<()>>>,
    pub(crate) recovery: Option<oneshot::Sender<Vec<Vec<u8>>>>,
    pub(crate) observer: Option<Observer>,
    pub(crate) exposed: Option<Box<dyn Any + Send>>,
    /// The failure of a tick, until the tick has a record.
    pub(crate) failed_tick: Option<Stop>,
}

impl<M: Message + Send> Process<M> {
    pub(crate) fn new(cx: &mut Context<'_, AsyncNode<M>>) -> Result<(Self, Inbox<M>), Stop> {
        let executor = Executor::new(cx.random_seed(), cx.monotonic_now())?;
        let shared = Shared {
            me: cx.me(),
            replicas: cx.replicas().collect(),
            incarnation: cx.internals().incarnation(),
            seed: u64::from_le_bytes(cx.random_seed()),
            queues: Mutex::new(Queues { outputs: Vec::new(), rpcs: BTreeMap::new(), rpcs_begun: 0 }),
        };
        let (inbox, receiver) = mpsc::unbounded_channel();
        let process = Self {
            executor,
            host: Host { shared: Arc::new(shared), request: None },
            inbox,
            spare_outputs: Vec::new(),
            calls: Calls::default(),
            computations: BTreeMap::new(),
            log: None,
            recovery: None,
            observer: None,
            exposed: None,
            failed_tick: None,
        };
        Ok((process, receiver))
    }

    /// Calls `deliver` inside the runtime, runs the tasks, and carries out their outputs.
    pub(crate) fn run(
        &mut self,
        cx: &mut Context<'_, AsyncNode<M>>,
        deliver: impl FnOnce((&Host<M>, &mpsc::UnboundedSender<Input<M>>)),
    ) -> Result<(), Stop> {
        self.executor.run(cx.monotonic_now(), || deliver((&self.host, &self.inbox)))?;
        self.carry_out_all(cx)
    }

    /// Carries out the queued outputs, and those of the tasks that their immediate results wake.
    pub(crate) fn carry_out_all(&mut self, cx: &mut Context<'_, AsyncNode<M>>) -> Result<(), Stop> {
        for _ in 0..MOST_ROUNDS {
            let spare = std::mem::take(&mut self.spare_outputs);
            let mut outputs = std::mem::replace(&mut self.host.shared.queues().outputs, spare);
            let may_wake = outputs.iter().any(|output| matches!(output, Output::Call(_) | Output::Ask(_)));
            outputs.drain(..).for_each(|output| self.carry_out(output, cx));
            self.spare_outputs = outputs;
            if !may_wake || !self.executor.run(cx.monotonic_now(), || ())? {
                return Ok(());
            }
        }
        Err(Stop::Unsupported(format!(
            "used `Host::with_context`, or made a call that failed at once, {MOST_ROUNDS} times in a row. Neither takes simulated \
             time, so make that loop sleep."
        )))
    }

    fn carry_out(&mut self, output: Output<M>, cx: &mut Context<'_, AsyncNode<M>>) {
        match output {
            Output::Send(to, envelope) => cx.send(to, envelope),
            Output::Reply(id, reply) => cx.reply(id, reply),
            Output::Call(call) => self.calls.begin(call, cx),
            Output::Compute(work, parent, done) => {
                cx.resume(parent.map(SpanId::from).unwrap_or_default());
                self.computations.insert(cx.compute(work), done);
            }
            Output::Recover(waiting) => {
                assert!(self.log.is_none(), "call `Host::recover` once, before `append` and `replace`");
                self.recovery = Some(waiting);
                self.open_log(cx);
            }
            Output::Append(record, durable) => {
                let log = self.open_log(cx);
                log.append(record, cx);
                log.hold(durable);
            }
            Output::Replace(records, durable) => {
                let log = self.open_log(cx);
                log.replace(records, cx);
                log.hold(durable);
            }
            Output::Observe(observer) => self.observer = Some(observer),
            Output::Expose(state) => self.exposed = Some(state),
            Output::Act(action) | Output::Ask(action) => action(cx),
        }
    }

    fn open_log(&mut self, cx: &mut Context<'_, AsyncNode<M>>) -> &mut WriteAheadLog<oneshot::Sender<()>> {
        self.log.get_or_insert_with(|| {
            let mut log = WriteAheadLog::new("log");
            log.open(cx);
            log
        })
    }
}

impl<M: Message + Send> Drop for Process<M> {
    /// Queued outputs may hold a `Host`, which holds the queue. Emptying the queue breaks that cycle.
    fn drop(&mut self) {
        self.executor.shut_down();
        let _outputs = std::mem::take(&mut self.host.shared.queues().outputs);
    }
}
