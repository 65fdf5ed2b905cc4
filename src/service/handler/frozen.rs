//! The public settings of a handler, and their conversion into the internal form, which alone has an implementation.

use std::sync::Arc;

use partita_call::{Balance, Guard};
use partita_host::{Birth, NodeId, NodeSet, Request, SwitchId};
use partita_kernel::{Sampler, Span};
use partita_store::{CallSelection, Declaration, Dependency, OnwardCalls, Protocol, RoutedRequest, Tolerance};

use super::{Aside, CallStep, Deadlines, HandlerNode, HandlerSpec, StepSpec, Work};

/// The kind `handler`, with its settings.
#[derive(Clone, Debug, Default)]
pub struct Handler {
    /// The guards at the entry of each replica, outermost first. Only gates matter there; without any, it serves all requests at once.
    pub guards: Arc<[Guard]>,
    /// What it does about the deadlines of its callers.
    pub deadlines: Deadlines,
    /// What it does for a request, in this order.
    pub steps: Vec<HandlerStep>,
    /// The queue whose messages it works on, besides the requests that it gets.
    pub work: Option<Work>,
}

/// One step of a handler. The steps of a request run in order.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum HandlerStep {
    /// Computes on a core of the machine.
    Work(Sampler),
    /// Waits without using a core: a base time, plus a time for each request that the replica is serving.
    Wait(Sampler, Span),
    /// Passes the request to another service. Its answer becomes the handler's, unless a later call replaces it.
    Call {
        /// The service.
        service: String,
        /// The guards of the call, outermost first.
        guards: Arc<[Guard]>,
        /// The choice of a replica.
        balance: Balance,
        /// The version in which it is asked; `None`: that of the request.
        version: Option<u32>,
        /// The cache that is asked first, and filled.
        cache: Option<Aside>,
    },
    /// Requests of a later version than this fail here: old code does not know their form.
    Understands(u32),
    /// Lists of steps in parallel. The handler goes on when all have ended; the answer is that of the first list. If another one fails,
    /// the answer is degraded.
    All(Vec<Vec<Self>>),
    /// A choice between two lists of steps by a switch that an operator can set.
    If {
        /// The switch.
        switch: SwitchId,
        /// Its usual position.
        usual: bool,
        /// The steps while it is on.
        then: Vec<Self>,
        /// The steps while it is off.
        otherwise: Vec<Self>,
    },
    /// One list of steps for reads, and another for all other requests.
    ByKind {
        /// For reads.
        reads: Vec<Self>,
        /// For all others.
        writes: Vec<Self>,
    },
}

impl From<&Handler> for HandlerSpec {
    fn from(Handler { guards, deadlines, steps, work }: &Handler) -> Self {
        Self {
            guards: Arc::clone(guards),
            deadlines: *deadlines,
            steps: converted(steps),
            work: work.clone(),
            ..Self::default()
        }
    }
}

fn converted(steps: &[HandlerStep]) -> Vec<StepSpec> {
    let convert = |step: &HandlerStep| match step.clone() {
        HandlerStep::Work(span) => StepSpec::Work(span),
        HandlerStep::Wait(span, each) => StepSpec::Wait(span, each),
        HandlerStep::Call { service, guards, balance, version, cache } => StepSpec::Call(Box::new(CallStep {
            guards,
            balance: balance.into(),
            version,
            cache,
            ..CallStep::to(service)
        })),
        HandlerStep::Understands(version) => StepSpec::Understands(version),
        HandlerStep::All(branches) => {
            StepSpec::All { branches: branches.iter().map(|branch| converted(branch)).collect(), is_required: false }
        }
        HandlerStep::If { switch, usual, then, otherwise } => {
            StepSpec::If { switch, usual, then: converted(&then), otherwise: converted(&otherwise) }
        }
        HandlerStep::ByKind { reads, writes } => {
            StepSpec::ByKind { reads: converted(&reads), writes: converted(&writes) }
        }
    };
    steps.iter().map(convert).collect()
}

/// Implements methods of [`Protocol`] by those of the internal form.
macro_rules! by_spec {
    ($(fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty;)+) => {
        $(fn $name(&self, $($argument: $type),*) -> $result {
            HandlerSpec::from(self).$name($($argument),*)
        })+
    };
}

impl Protocol for Handler {
    type Node = HandlerNode;

    by_spec! {
        fn node(birth: Birth) -> HandlerNode;
        fn declaration() -> Declaration;
        fn tolerates() -> Tolerance;
        fn roles() -> &'static [&'static str];
        fn scales() -> bool;
        fn reads_wall_clock() -> bool;
        fn rare_paths() -> &'static [&'static str];
        fn is_about_objects(request: &Request) -> bool;
        fn passes_on_to() -> Option<String>;
        fn answers_from() -> Vec<String>;
        fn onward(asked: &RoutedRequest, selection: CallSelection) -> OnwardCalls;
        fn takes_from() -> Option<String>;
        fn needs(request: &Request) -> Vec<Dependency>;
        fn needs_at_first(request: &Request) -> Vec<Dependency>;
        fn calls() -> Vec<Dependency>;
        fn can_serve(request: &Request, contact: NodeId, reachable: &NodeSet, replicas: &[NodeId]) -> bool;
    }
}
