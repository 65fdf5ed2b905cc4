//! Connects the runtime of a program with the machine that `partita-std` simulates.

use std::sync::{Arc, Mutex, PoisonError};
use std::task::Waker;
use std::time::Duration;

use partita::host::{Context, Node, NodeId};
use partita::kernel::Span;
use partita_std::net::{BlockingThread, KnownService, Machine, RECONNECT_AFTER};
use tokio::runtime::Builder;

use crate::system::System;

pub(super) struct MachineSystem {
    machine: Arc<Machine>,
    blocking: Arc<BlockingThread>,
    sleeper: Arc<Mutex<Option<Waker>>>,
}

impl MachineSystem {
    /// Starts a process that can reach its own service and the `needed` ones.
    pub(super) fn start<N: Node>(
        needed: Vec<String>,
        mut environment: Vec<(String, String)>,
        cx: &mut Context<'_, N>,
    ) -> Self {
        let me = cx.me();
        let seed = u64::from_le_bytes(cx.random_seed());
        let name = cx.name_of(me).to_owned();
        let machine = cx.internals().tcp_stack(|| Machine::new(me, &name, seed));

        let own = cx.internals().service_name().to_owned();
        let services = [own].into_iter().chain(needed).filter_map(|name| known_service(name, cx)).collect();
        environment.insert(0, ("HOSTNAME".to_owned(), name));
        machine.start_process(services, environment);

        Self { blocking: Arc::new(BlockingThread::new(Arc::clone(&machine))), machine, sleeper: Arc::default() }
    }
}

fn known_service<N: Node>(name: String, cx: &mut Context<'_, N>) -> Option<KnownService> {
    let replicas: Vec<(NodeId, String)> =
        cx.service(&name)?.map(|node| (node, cx.name_of(node).to_owned())).collect();
    let reconnect_after = cx.internals().reconnect_after_of(replicas[0].0).unwrap_or(RECONNECT_AFTER);
    Some(KnownService { name, replicas, reconnect_after })
}

impl System for MachineSystem {
    fn configure(&self, builder: &mut Builder) {
        // `partita-std` simulates the clock that tokio reads. A paused runtime would not pass its next timer to epoll.
        builder.enable_io().start_paused(false);
        let sleeper = Arc::clone(&self.sleeper);
        builder.on_thread_unpark(move || {
            sleeper.lock().unwrap_or_else(PoisonError::into_inner).take().into_iter().for_each(Waker::wake);
        });

        // tokio asks for the name just before it starts a thread.
        let [named, started, stopped] = [&self.blocking; 3].map(Arc::clone);
        builder.max_blocking_threads(1).thread_keep_alive(Duration::ZERO);
        builder.thread_name_fn(move || {
            named.request();
            "blocking".to_owned()
        });
        builder.on_thread_start(move || started.begin()).on_thread_stop(move || stopped.end());
    }

    fn enter(&self) {
        self.machine.enter();
    }

    fn leave(&self) -> Option<String> {
        self.machine.leave()
    }

    fn set_splitting(&self, is_on: bool) {
        self.machine.set_splitting(is_on);
    }

    fn run_blocking(&self) -> bool {
        self.blocking.run()
    }

    fn wake_after_sleep(&self, waker: &Waker) {
        *self.sleeper.lock().unwrap_or_else(PoisonError::into_inner) = Some(waker.clone());
    }

    fn take_wanted_sleep(&self) -> Option<Span> {
        self.machine.take_wanted_sleep()
    }
}
