//! The machines of a service, and the rules by which it is operated.

use std::sync::Arc;

use partita_fault::Drain;
use partita_host::{HostSettings, MachineSize, TcpSettings};
use partita_kernel::Span;

use crate::model::deployable::Deployable;
use crate::reader::input::Spanned;

/// The largest number of replicas of a `handler`.
pub(crate) const MOST_HANDLERS: u32 = 10_000;

/// A service as written: its kind with its settings, its machines, and the rules by which it is operated.
pub(crate) type WrittenService = (Arc<dyn Deployable>, Machine, OperatingRules);

/// The machines of a service.
#[derive(Clone)]
pub(crate) struct Machine {
    pub(crate) host: HostSettings,
    pub(crate) size: MachineSize,
    /// Whether a disk keeps anything in a crash.
    pub(crate) is_persistent: bool,
}

/// How a service is operated: its team, the clients and services that may call it (`None`: all), and whether its number of replicas
/// follows its load.
#[derive(Clone, Debug, Default)]
pub(crate) struct OperatingRules {
    pub(crate) team: Option<String>,
    pub(crate) is_external: bool,
    pub(crate) callers: Option<Vec<Spanned<String>>>,
    pub(crate) scale: Option<Spanned<ScaleSpec>>,
    /// See [`ServiceRules::tcp_backoff`](partita_host::ServiceRules::tcp_backoff).
    pub(crate) tcp_backoff: Option<Span>,
    pub(crate) tcp: Option<TcpSettings>,
}

/// The settings of an autoscaler.
#[derive(Clone, Debug)]
pub(crate) struct ScaleSpec {
    pub(crate) min: u32,
    /// The number of replicas at the start; at least `min`.
    pub(crate) initial: u32,
    pub(crate) target: Target,
    pub(crate) every: Span,
    pub(crate) tolerance: u64,
    pub(crate) stabilize_down: Span,
    pub(crate) ready_after: Span,
    pub(crate) callers_learn_after: Span,
    pub(crate) drain: Option<Drain>,
}

/// The load per replica that an autoscaler aims for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Target {
    /// The share of the time that the replica's cores are busy, in parts per billion.
    Busy(u64),
    /// The number of concurrent requests.
    Requests(u64),
    /// The number of queued messages per replica.
    Messages(u64),
}

impl ScaleSpec {
    /// Returns the longest time from a rise of the load until callers use the replicas that one decision adds.
    pub(crate) fn time_of_step(&self) -> Span {
        self.every + self.ready_after + self.callers_learn_after
    }
}
