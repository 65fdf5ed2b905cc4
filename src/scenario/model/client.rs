//! The settings of a client, as its file gives them.

use partita_call::{Balance, Guard, Policy};
use partita_host::{EndpointId, RequestSizes, SizeKind};
use partita_kernel::{Sampler, Span, Time};
use partita_load::{Answers, ArrivalSchedule, Inserts, RequestLog, Workload};
use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::sync::Arc;

use crate::reader::input::Spanned;

/// The name of each size in a file.
pub(crate) const SIZES: [(&str, SizeKind); 2] = [("size", SizeKind::Request), ("reply_size", SizeKind::Reply)];

/// A client as written, before the names in it are resolved.
#[derive(Clone, Debug)]
pub(crate) struct WrittenClient {
    pub(crate) calls: Spanned<String>,
    pub(crate) zone: Option<Spanned<String>>,
    pub(crate) prefer: Option<Spanned<String>>,
    pub(crate) workload: Workload,
    pub(crate) batch: Option<BatchJob>,
    /// The schedule of rates or the log. With either, the workload's own rate is 1/s.
    pub(crate) schedule: Option<Arc<ArrivalSchedule>>,
    /// The sizes of the operations for which neither a log nor a script has any.
    pub(crate) sizes: RequestSizes,
    pub(crate) patience: Option<Sampler>,
    /// For each operation of the client's script, the first target, if the operation names one.
    pub(crate) asks: Vec<Option<Spanned<String>>>,
    pub(crate) endpoints: ClientEndpoints,
    pub(crate) timeout: Span,
    pub(crate) answers: Answers,
    pub(crate) inserts: Inserts,
    pub(crate) reads: partita_host::ReadPreference,
    pub(crate) has_written_timeout: bool,
    pub(crate) has_written_keys: bool,
    /// The settings of its driver. A client without one has the defaults, which the probes of liveness and the final reads use.
    pub(crate) policy: Policy,
    /// `None` if it has a driver.
    pub(crate) guarded: Option<Guarded>,
}

impl WrittenClient {
    pub(crate) fn log(&self) -> Option<&RequestLog> {
        self.schedule.as_ref()?.log()
    }

    /// Returns all sizes that its operations may have, with repetitions.
    pub(crate) fn all_sizes(&self) -> impl Iterator<Item = RequestSizes> {
        let script = if let Workload::Scripted(script) = &self.workload { &script[..] } else { &[] };
        let logged = self.log().into_iter().flat_map(|log| &log.sizes).copied();
        std::iter::once(self.sizes).chain(logged).chain(script.iter().filter_map(|operation| operation.sizes))
    }

    /// Whether it has guards or a balancer of its own, and so is neither a driver nor a plain client with one attempt.
    pub(crate) fn has_guards_or_balancer(&self) -> bool {
        self.has_balancer() || self.guarded.as_ref().is_some_and(|(guards, _)| !guards.is_empty())
    }

    pub(crate) fn has_balancer(&self) -> bool {
        self.guarded.as_ref().is_some_and(|(_, balance)| *balance != Balance::default())
    }

    /// Whether any of its operations overrides the size of a store's quorum.
    pub(crate) fn has_own_quorums(&self) -> bool {
        self.answers.read.or(self.answers.write).is_some()
            || matches!(&self.workload, Workload::Scripted(script) if script.iter().any(|it| it.answers.is_some()))
    }
}

/// The guards of a client's calls, and the choice of replicas.
pub(crate) type Guarded = (Arc<[Guard]>, Balance);

/// A closed loop without think time that ends after its last item.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BatchJob {
    pub(crate) items: u64,
    pub(crate) sessions: NonZeroU32,
    pub(crate) start: Time,
}

/// The endpoints of a client; empty if its requests have none.
#[derive(Clone, Debug, Default)]
pub(crate) struct ClientEndpoints {
    /// The distinct endpoint names, each located at its first mention.
    pub(crate) names: Vec<Spanned<String>>,
    /// The endpoint of each weight.
    pub(crate) of_weights: Vec<EndpointId>,
    /// The endpoints of a script, by the numbers of its operations.
    pub(crate) of_script: BTreeMap<u64, EndpointId>,
}
