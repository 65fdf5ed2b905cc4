//! The settings and steps of a handler.

use std::sync::Arc;

use partita_call::{Balance, Guard};
use partita_host::{EndpointId, RequestSizes, SizeKind, SwitchId};
use partita_kernel::{Draw, Sampler, Span};
use partita_store::Provenance;

use super::{Aside, ConsumerSpec, Deadlines, HealthSpec, HeartbeatSpec, SideCall, Work};

/// The kind `handler`, with its settings.
#[derive(Clone, Debug, Default)]
pub struct Handler {
    /// The guards at the entry of each replica, outermost first. Only gates matter there; without any, it serves all requests at once.
    pub guards: Arc<[Guard]>,
    pub deadlines: Deadlines,
    pub steps: Vec<HandlerStep>,
    /// The queue whose messages it works on, besides the requests that it gets.
    pub work: Option<Work>,
    pub heartbeat: Option<HeartbeatSpec>,
    pub consumer: Option<ConsumerSpec>,
    pub health: Option<HealthSpec>,
}

/// The time that a step takes.
#[derive(Clone, Debug)]
pub struct StepTime {
    pub time: Sampler,
    /// The size of the request by which that time is multiplied.
    pub per: Option<SizeKind>,
}

impl From<Sampler> for StepTime {
    fn from(time: Sampler) -> Self {
        Self { time, per: None }
    }
}

impl StepTime {
    #[inline]
    pub(super) fn sample(&self, sizes: RequestSizes, draws: &mut impl Draw) -> Span {
        let time = self.time.sample(draws);
        self.per.map_or(time, |kind| sizes.time_for(kind, time))
    }
}

/// One step of a handler. The steps of a request run in order.
#[derive(Clone, Debug)]
pub enum HandlerStep {
    /// Computes on a core of the machine.
    Work(StepTime),
    /// Waits without using a core: a base time, plus a time for each request that the replica is serving.
    Wait(StepTime, Span),
    /// Calls another service. The answer of a plain call becomes the handler's, unless a later call replaces it.
    Call(Box<CallStep>),
    /// Requests of a later version than this fail here: old code does not know their form.
    Understands(u32),
    /// Lists of steps in parallel. The handler goes on when all have ended, and the answer is that of the first list.
    All {
        branches: Vec<Vec<Self>>,
        /// Whether the failure of any branch fails the step, and not only that of the first.
        is_required: bool,
    },
    /// A choice between two lists of steps by a switch that an operator can set.
    If {
        switch: SwitchId,
        usual: bool,
        then: Vec<Self>,
        otherwise: Vec<Self>,
    },
    ByKind {
        reads: Vec<Self>,
        writes: Vec<Self>,
    },
    /// The steps of the request's endpoint. A request of another endpoint fails.
    ByEndpoint(Vec<(EndpointName, Vec<Self>)>, Provenance),
    /// Some steps with a probability in parts per billion, and otherwise others.
    Chance {
        share: u64,
        then: Vec<Self>,
        otherwise: Vec<Self>,
    },
    Fail,
    /// The call that acquires a lock, and the steps that run under it.
    Locked(Box<CallStep>, Vec<Self>),
}

/// An endpoint with its name.
#[derive(Clone, Debug)]
pub struct EndpointName {
    pub(super) name: String,
    pub(super) id: EndpointId,
}

impl EndpointName {
    pub fn new(name: String) -> Self {
        Self { id: EndpointId::new(&name), name }
    }
}

/// A call to another service.
#[derive(Clone, Debug, Default)]
pub struct CallStep {
    pub service: String,
    pub guards: Arc<[Guard]>,
    /// If the service is a declared dependency: how many of the innermost guards, also of its compensation, all calls to it share.
    pub shared_guards: Option<usize>,
    pub balance: Balance,
    /// The position of the step's own `pool` or `balance`, which a call to a declared dependency may not have.
    pub own_connections_at: Provenance,
    /// `None` keeps the version of the request.
    pub version: Option<u32>,
    pub cache: Option<Aside>,
    /// The guards of the calls to that cache.
    pub cache_guards: Arc<[Guard]>,
    /// `None` keeps the endpoint of the request.
    pub endpoint: Option<EndpointName>,
    /// `None` keeps the read preference of the request.
    pub reads: Option<partita_host::ReadPreference>,
    /// The settings of a side call, which never provides the answer.
    pub side: Option<SideCall>,
    pub undo: Option<UndoSpec>,
    /// The settings of a call that acquires a lock.
    pub lock: Option<super::LockSpec>,
    /// Whether it sends the token of the innermost lock.
    pub is_fenced: bool,
    /// Whether an insertion is a read and a write of the whole set.
    pub inserts_by_caller: bool,
    pub written_at: Provenance,
}

/// The compensation of a call.
#[derive(Clone, Debug)]
pub struct UndoSpec {
    /// Its guards, with its own timeout as the outermost.
    pub guards: Arc<[Guard]>,
    /// Whether the call commits the saga: once it is applied, nothing is compensated.
    pub is_pivot: bool,
}

impl CallStep {
    /// Returns a call with the default settings.
    pub fn to(service: String) -> Self {
        Self { service, ..Self::default() }
    }

    pub(super) fn endpoint_id(&self) -> Option<EndpointId> {
        self.endpoint.as_ref().map(|endpoint| endpoint.id)
    }

    /// Whether the request goes on if this call fails.
    pub(super) fn is_optional(&self) -> bool {
        self.side.as_ref().is_some_and(|side| side.is_optional)
    }

    pub(super) fn is_pivot(&self) -> bool {
        self.undo.as_ref().is_some_and(|undo| undo.is_pivot)
    }

    /// Whether it sends requests of its own.
    pub(super) fn generates(&self) -> bool {
        self.lock.is_some() || self.side.as_ref().is_some_and(SideCall::generates)
    }

    /// Whether its idempotency key derives from the whole path. The keys of plain calls derive from their place alone, because other
    /// keys could change stored runs.
    pub(super) const fn has_key_of_path(&self) -> bool {
        self.side.is_some() || self.endpoint.is_some() || self.undo.is_some()
    }
}

impl HandlerStep {
    /// Returns the lists of steps within this step.
    pub(super) fn branches(&self) -> Vec<&[Self]> {
        match self {
            Self::Work(_) | Self::Wait(..) | Self::Call(_) | Self::Understands(_) | Self::Fail => Vec::new(),
            Self::ByEndpoint(branches, _) => branches.iter().map(|(_, steps)| steps.as_slice()).collect(),
            Self::Locked(_, steps) => vec![steps],
            Self::All { branches, .. } => branches.iter().map(Vec::as_slice).collect(),
            Self::If { then: one, otherwise: other, .. }
            | Self::Chance { then: one, otherwise: other, .. }
            | Self::ByKind { reads: one, writes: other } => {
                vec![one, other]
            }
        }
    }

    /// Returns the `call` steps among these steps and within them.
    pub fn calls_mut(steps: &mut [Self]) -> Vec<&mut CallStep> {
        let mut calls = Vec::new();
        for step in steps {
            let branches: Vec<&mut Vec<Self>> = match step {
                Self::Call(call) => {
                    calls.push(&mut **call);
                    continue;
                }
                Self::Work(_) | Self::Wait(..) | Self::Understands(_) | Self::Fail => continue,
                Self::ByEndpoint(branches, _) => branches.iter_mut().map(|(_, steps)| steps).collect(),
                Self::Locked(_, steps) => vec![steps],
                Self::All { branches, .. } => branches.iter_mut().collect(),
                Self::If { then: one, otherwise: other, .. }
                | Self::Chance { then: one, otherwise: other, .. }
                | Self::ByKind { reads: one, writes: other } => vec![one, other],
            };
            calls.extend(branches.into_iter().flat_map(|steps| Self::calls_mut(steps)));
        }
        calls
    }

    /// Returns the call that this step makes itself.
    pub(super) fn call(&self) -> Option<&CallStep> {
        if let Self::Call(call) | Self::Locked(call, _) = self { Some(call) } else { None }
    }

    /// Returns a call among these steps that has `fencing` and is under no lock.
    pub fn fenced_without_lock(steps: &[Self]) -> Option<&CallStep> {
        steps.iter().find_map(|step| match step {
            Self::Call(call) => call.is_fenced.then_some(&**call),
            Self::Locked(..) => None,
            _ => step.branches().into_iter().find_map(Self::fenced_without_lock),
        })
    }

    /// Returns these steps and all steps within them, in the order of the file.
    pub fn flattened(steps: &[Self]) -> Vec<&Self> {
        let with_inner =
            |step| std::iter::once(step).chain(Self::branches(step).into_iter().flat_map(Self::flattened));
        steps.iter().flat_map(with_inner).collect()
    }
}
