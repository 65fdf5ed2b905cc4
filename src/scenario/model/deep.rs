//! The settings of a deep search, and what its probe has learnt about the system.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

use partita_host::{DiskFault, End, Sign};
use partita_kernel::Span;
use serde_json::Value;

use crate::model::faults::Chaos;
use crate::model::registry::Registry;

/// A part of the search that can be left out. Each has its own random stream, so that it can be measured alone.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dimension {
    /// Faults of single links.
    Links,
    /// A bare majority that changes in the middle of a round.
    Quorums,
    /// A broadcast that reaches only some replicas before its sender fails.
    Broadcasts,
    /// Faults during the recovery from another fault.
    Recoveries,
    /// Copies of old messages, which arrive after their receiver has restarted or was cut off.
    Replays,
    /// The loss or the long delay of many messages of a few kinds.
    MessageKinds,
    /// A few calls that arrive after their callers have given up.
    LateCalls,
    /// One family of chaos at full strength.
    Family,
    /// A minority that stays down.
    Minority,
    /// The probe's measurement of a recovery without a leader.
    Leaderless,
    PatientClients,
    /// A client at each replica.
    SpreadClients,
    RareWrites,
    /// The driver of a database for clients that make only one attempt.
    Drivers,
}

impl Dimension {
    /// The names are those of the random streams, so they must not change.
    pub(crate) const NAMED: [(&str, Self); 14] = [
        ("links", Self::Links),
        ("quorums", Self::Quorums),
        ("broadcasts", Self::Broadcasts),
        ("recoveries", Self::Recoveries),
        ("replays", Self::Replays),
        ("message kinds", Self::MessageKinds),
        ("late calls", Self::LateCalls),
        ("family", Self::Family),
        ("minority", Self::Minority),
        ("leaderless", Self::Leaderless),
        ("patient clients", Self::PatientClients),
        ("spread clients", Self::SpreadClients),
        ("rare writes", Self::RareWrites),
        ("drivers", Self::Drivers),
    ];

    pub(crate) const fn name(self) -> &'static str {
        Self::NAMED[self as usize].0
    }
}

pub(crate) struct DeepSearch {
    /// Whether it has walks, the services that get faults, and the factor on their time scales.
    pub(crate) scope: Chaos,
    left_out: Option<Dimension>,
    pub(crate) registry: Registry,
    /// The result of the probe. It depends only on the file, so all seeds share it.
    pub(crate) profile: OnceLock<SystemProfile>,
}

impl DeepSearch {
    pub(crate) fn new(scope: Chaos, registry: &Registry) -> Arc<Self> {
        Arc::new(Self { scope, left_out: None, registry: registry.clone(), profile: OnceLock::new() })
    }

    pub(crate) fn without(&self, dimension: Dimension) -> Arc<Self> {
        let left_out = Some(dimension);
        Arc::new(Self {
            scope: self.scope.clone(),
            left_out,
            registry: self.registry.clone(),
            profile: OnceLock::new(),
        })
    }

    pub(crate) fn has(&self, dimension: Dimension) -> bool {
        self.left_out != Some(dimension)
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
    pub(crate) is_probe: bool,
    /// Whether it is the run of the probe that only finds out which default checks can be tested.
    pub(crate) tests_default_checks: bool,
    /// Whether the run has the file's own load, faults and hypothesis.
    pub(crate) only_reorders_tasks: bool,
    pub(crate) walked: Walked,
}

/// The facts about a file that the tour of a seed needs, and that its drawn scenario no longer has.
pub(crate) struct TourPlan {
    /// The place of its seed among those that judge the recovery, or among the others.
    pub(crate) turn: u64,
    /// The services that get faults.
    pub(crate) targets: Vec<TourTarget>,
    /// The factor on the lengths of faults and waits, in thousandths.
    pub(crate) stretch: u64,
    /// The load that follows each recovery, if this seed judges the file's availability after faults.
    pub(crate) load_after: Option<LoadAfter>,
}

pub(crate) struct TourTarget {
    pub(crate) service: usize,
    /// The errors of disks that the file has for it. Well-known databases mishandle those, so no other service gets them.
    pub(crate) disk_errors: Vec<DiskFault>,
}

#[derive(Clone, Copy)]
pub(crate) struct LoadAfter {
    pub(crate) operations: u64,
    pub(crate) interval: Span,
}

/// The walks that a seed has made before its run.
#[derive(Clone, Copy, Default)]
pub(crate) struct Walked {
    pub(crate) walks: u64,
    pub(crate) events: u64,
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
    /// The time that clients have to wait at least, because a sound recovery without a leader may take it.
    pub(crate) shortest_timeout: Span,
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
    /// The time limit of `liveness` among the default expectations, if the probe has met it.
    pub(crate) liveness_within: Option<Span>,
    pub(crate) minorities: Minorities,
    pub(crate) hidden_failovers: Vec<HiddenFailover>,
    /// The first end of a run at code that cannot be simulated.
    pub(crate) refusal: Option<End>,
}

/// The time for which a service without a declared leader served no write, after one of its replicas was taken out.
pub(crate) struct HiddenFailover {
    pub(crate) replica: String,
    pub(crate) length: Span,
    /// Whether the other replicas served in the end. Otherwise the length is that of the longest outage.
    pub(crate) has_ended: bool,
}

/// Whether a minority of each service may stay down until the end of a run.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) enum Minorities {
    /// No service has a minority, or the file sets `heal`.
    #[default]
    Irrelevant,
    Dispensable,
    /// The probe has tried only some of them, so a seed has to try its own first.
    Sampled,
    /// The probe has failed without these replicas.
    Needed(Vec<String>),
    /// This service gets no crashes, or its replicas change from seed to seed or during a run.
    Unsuitable(String),
    TooManyToProbe,
    /// The probe has not held even with all replicas.
    Untested,
}

impl SystemProfile {
    pub(crate) fn longest_main_scale(&self) -> Span {
        self.main_scales.iter().copied().fold(Span::ZERO, Span::max)
    }

    pub(crate) fn add_cues(&mut self, mut cues: Vec<ObservedCue>) {
        cues.retain(|new| !self.cues_of(&new.service).any(|known| known.cue == new.cue));
        self.cues.extend(cues);
    }

    pub(crate) fn cues_of<'a>(&'a self, service: &str) -> impl Iterator<Item = &'a ObservedCue> {
        self.cues.iter().filter(move |cue| cue.service == service)
    }
}

/// An event that the probe has seen at the replicas of a service.
pub(crate) struct ObservedCue {
    pub(crate) service: String,
    pub(crate) cue: Sign,
    /// A noun phrase for the description of a recipe.
    pub(crate) name: String,
    /// The mean time between two of them.
    pub(crate) interval: Span,
    /// Whether it is absent from the steady state, as an election is.
    pub(crate) is_of_recovery: bool,
}

impl ObservedCue {
    pub(crate) const fn is_message(&self) -> bool {
        matches!(self.cue, Sign::Message(_))
    }
}
