//! The settings of a deep search, and what its probe has learnt about the system.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

use partita_host::Cue;
use partita_kernel::Span;
use serde_json::Value;

use crate::model::faults::Chaos;
use crate::model::registry::Registry;

pub(crate) struct DeepSearch {
    /// The services that get faults, and the factor on their time scales.
    pub(crate) scope: Chaos,
    pub(crate) registry: Registry,
    /// The result of the probe. It depends only on the file, so all seeds share it.
    pub(crate) profile: OnceLock<SystemProfile>,
}

impl DeepSearch {
    pub(crate) fn new(scope: Chaos, registry: &Registry) -> Arc<Self> {
        Arc::new(Self { scope, registry: registry.clone(), profile: OnceLock::new() })
    }
}

/// What a run needs to know of the recipe from which its scenario was drawn.
#[derive(Clone, Copy)]
pub(crate) struct DeepRun {
    /// The time in which a healthy system elects a leader or finishes a request.
    pub(crate) recovery_step: Span,
    /// A time within which a sound system delivers a message again; zero if it has no consumers.
    pub(crate) redelivery: Span,
    pub(crate) has_tolerated_fault: bool,
    /// Whether the run has the file's own load, faults and hypothesis.
    pub(crate) only_reorders_tasks: bool,
}

#[derive(Default)]
pub(crate) struct SystemProfile {
    /// The times to a new leader; without any, a multiple of the delay of messages. Never empty.
    pub(crate) main_scales: Vec<Span>,
    pub(crate) has_failover: bool,
    /// The timers, the durations among the settings, and multiples of a main scale.
    pub(crate) other_scales: Vec<Span>,
    /// The mean delay of a message.
    pub(crate) hop: Span,
    /// The latency of the slowest answer without faults.
    pub(crate) slowest_answer: Span,
    /// The events of the longest run with a failover.
    pub(crate) events: u64,
    /// The mean time between two events of the idle system.
    pub(crate) event_interval: Span,
    pub(crate) cues: Vec<ObservedCue>,
    pub(crate) services_with_leader: BTreeSet<String>,
    /// The points that neither change leaders nor stop answers, so that they can be taken often.
    pub(crate) harmless_points: Vec<&'static str>,
    /// The changes of the load under which the healthy system still works.
    pub(crate) takes_appends: bool,
    pub(crate) takes_many_keys: bool,
    pub(crate) takes_more_load: bool,
    /// The default expectations that this load cannot test, such as `lost_writes` without a write.
    pub(crate) untestable: Vec<Value>,
    /// The scenario of the probe, if that has already failed.
    pub(crate) failed_probe: Option<Value>,
}

/// An event that the probe has seen at the replicas of a service.
pub(crate) struct ObservedCue {
    pub(crate) service: String,
    pub(crate) cue: Cue,
    /// A noun phrase for the description of a recipe.
    pub(crate) name: String,
    /// The mean time between two of them.
    pub(crate) interval: Span,
}
