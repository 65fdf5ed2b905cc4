//! One incarnation of an async program: its runtime, and the operations for whose results its tasks wait.

use std::any::Any;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};

use partita::kernel::Span;
use partita::store::WriteAheadLog;
use partita_host::{ComputationId, Context, Message, RemarkKind, SpanId, TaskPoint};
use tokio::runtime::Handle;
use tokio::sync::{mpsc, oneshot};

use crate::calls::Calls;
use crate::executor::{Executor, Stop};
use crate::host::Host;
use crate::input::{Inbox, Input};
use crate::journal;
use crate::narration::Narrator;
use crate::node::{AsyncNode, Timer};
use crate::output::{Observer, Output, Queues, Shared};
use crate::system::System;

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
    pub(crate) narrator: Option<Narrator>,
    /// Whether the inbox has taken any input.
    pub(crate) has_listened: bool,
    /// The failure of a tick, until the tick has a record.
    pub(crate) failed_tick: Option<Stop>,
}

impl<M: Message + Send> Process<M> {
    pub(crate) fn new(
        system: Option<Box<dyn System>>,
        cx: &mut Context<'_, AsyncNode<M>>,
    ) -> Result<(Self, Inbox<M>), Stop> {
        let keeps_remarks = cx.internals().keeps_remarks();
        let calls = Calls::new(system.is_some());
        let executor = Executor::new(cx.random_seed(), cx.monotonic_now(), keeps_remarks, system)?;
        let shared = Shared {
            me: cx.me(),
            replicas: cx.replicas().collect(),
            incarnation: cx.internals().incarnation(),
            seed: u64::from_le_bytes(cx.random_seed()),
            keeps_remarks,
            queues: Mutex::new(Queues { outputs: Vec::new(), rpcs: BTreeMap::new(), rpcs_begun: 0 }),
        };
        let (inbox, receiver) = mpsc::unbounded_channel();
        let process = Self {
            executor,
            host: Host { shared: Arc::new(shared), request: None },
            inbox,
            spare_outputs: Vec::new(),
            calls,
            computations: BTreeMap::new(),
            log: None,
            recovery: None,
            observer: None,
            exposed: None,
            narrator: keeps_remarks.then(Narrator::default),
            has_listened: false,
            failed_tick: None,
        };
        Ok((process, receiver))
    }

    /// Calls `deliver` inside the runtime, runs the tasks, and carries out their outputs. If the inputs of this instant are collected, the
    /// tasks run a nanosecond later instead.
    pub(crate) fn run(
        &mut self,
        cx: &mut Context<'_, AsyncNode<M>>,
        deliver: impl FnOnce((&Host<M>, &mpsc::UnboundedSender<Input<M>>)),
    ) -> Result<(), Stop> {
        let deliver = || deliver((&self.host, &self.inbox));
        if !cx.maybe(TaskPoint::Collect.name()) {
            self.executor.run(cx.monotonic_now(), deliver)?;
        } else if self.executor.collect(deliver) {
            cx.set_timer(Timer::CollectedInputs, Span::from_nanos(1));
        }
        self.carry_out_all(cx)
    }

    /// Calls `begin` inside the runtime, runs the tasks at once, and carries out their outputs.
    pub(crate) fn run_now(&mut self, cx: &mut Context<'_, AsyncNode<M>>, begin: impl FnOnce()) -> Result<(), Stop> {
        self.executor.run(cx.monotonic_now(), begin)?;
        self.carry_out_all(cx)
    }

    /// Carries out the queued outputs, and those of the tasks that their immediate results wake.
    pub(crate) fn carry_out_all(&mut self, cx: &mut Context<'_, AsyncNode<M>>) -> Result<(), Stop> {
        for _ in 0..MOST_ROUNDS {
            let spare = std::mem::take(&mut self.spare_outputs);
            let mut outputs = std::mem::replace(&mut self.host.shared.with_remarks().outputs, spare);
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
        if let Some(predicate) = self.narrator.as_mut().and_then(|narrator| narrator.output(&output)) {
            cx.internals().remark(predicate, RemarkKind::Major);
        }

        // These run code of the program: a closure, or the destructor of the value that they replace.
        let handle = matches!(output, Output::Observe(_) | Output::Expose(_) | Output::Ask(_))
            .then(|| self.executor.handle.clone());
        let _runtime = handle.as_ref().map(Handle::enter);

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
            Output::Act(action) => action(cx),
            Output::Ask(action) => {
                action(cx);
                self.executor.has_exited = cx.internals().has_exited();
            }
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
    fn drop(&mut self) {
        self.executor.shut_down();

        // Queued outputs may hold a `Host`, which holds the queue. Emptying the queue breaks that cycle.
        let _runtime = self.executor.handle.enter();
        let values = (self.observer.take(), self.exposed.take());
        let _ = catch_unwind(AssertUnwindSafe(|| {
            drop(values);
            let _outputs = std::mem::take(&mut self.host.shared.queues().outputs);
        }));

        // A crashed process has nothing more to tell.
        journal::take();
    }
}
