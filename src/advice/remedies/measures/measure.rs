//! The list of the usual repairs.

use crate::remedies::change::Change;

use super::draft::Draft;
use super::profile::Profile;
use super::{balancers, calls, services, stores, timeouts};

/// A technique, applied to a service or to the calls to it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Measure {
    pub technique: Technique,
    pub service: String,
    /// For a technique of callers: the only service or client that gets it.
    pub caller: Option<String>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Technique {
    SynchronousStandby,
    SpareStandby,
    Failover,
    FencedPrimary,
    FasterDetection,
    DurableWrites,
    LateAcknowledgement,
    RetriedMessages,
    OrderedMessages,
    LongerRetention,
    SoonerRedelivery,
    Deduplication,
    FencingTokens,

    NoResentWrites,
    OutlierDetection,
    LeastRequest,
    LongerEjection,
    CautiousEjection,
    CountedErrors,
    Retry,
    PersistentJob,
    Timeout {
        is_tight: bool,
    },
    LongerTimeout,
    /// It gets this percentage of the caller's workers, or of its pool.
    Bulkhead {
        percent: u64,
        reach: Reach,
    },
    Breaker,
    ShorterOpenBreaker,
    BreakerForEachStep,
    RetryBudget,

    ReadinessProbe,
    ShallowProbes,
    PatientLiveness,
    LongerDrain,
    Deadlines,
    Shedding,
    Coalescing,
    SmallerBatches,
    Spreading,

    SpareReplica,
    EarlierScaling,
    MoreReplicas {
        percent: u64,
    },
    MoreCores {
        factor: u64,
    },
    LargerQueue,
    LargerPool,
    /// Each doubling is a step of its own, so that the second can be left out.
    MoreWorkers {
        doubling: u8,
    },
    MoreDeliveries {
        factor: u64,
    },
    MorePartitions,

    // These change what users get, so they are only offered.
    OptionalCall,
    ParallelCalls,
    /// It allows this percentage of the usual rate.
    Quota {
        percent: u64,
    },
    DeadLetterQueue {
        receives: u64,
    },

    /// The changes that a search has found.
    Other(Vec<Change>),
}

/// How a bulkhead covers several steps that call one service.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reach {
    /// They share one limit, which protects the requests that do not call the service.
    AllSteps,
    /// Each has the whole limit, which protects them from each other.
    EachStep,
}

impl Technique {
    /// Whether it changes the callers of the service, and so also applies to a service of somebody else.
    pub const fn is_of_callers(&self) -> bool {
        matches!(
            self,
            Self::NoResentWrites
                | Self::Retry
                | Self::PersistentJob
                | Self::Timeout { .. }
                | Self::LongerTimeout
                | Self::Bulkhead { .. }
                | Self::Breaker
                | Self::ShorterOpenBreaker
                | Self::BreakerForEachStep
                | Self::RetryBudget
                | Self::LargerPool
                | Self::OptionalCall
                | Self::ParallelCalls
                | Self::Quota { .. }
        )
    }

    pub(crate) const fn adds_capacity(&self) -> bool {
        matches!(
            self,
            Self::SpareReplica
                | Self::SpareStandby
                | Self::MoreReplicas { .. }
                | Self::MoreCores { .. }
                | Self::LargerQueue
                | Self::LargerPool
                | Self::MoreWorkers { .. }
                | Self::MoreDeliveries { .. }
                | Self::MorePartitions
        )
    }
}

impl Measure {
    pub(crate) fn new(technique: Technique, service: &str) -> Self {
        Self { technique, service: service.to_owned(), caller: None }
    }

    pub(crate) fn of_changes(changes: Vec<Change>) -> Self {
        Self { service: changes[0].owner.clone(), caller: None, technique: Technique::Other(changes) }
    }

    /// Returns a technique for all these services. Each caller gets a measure of its own, so that it can be left out.
    pub(crate) fn for_all(technique: &Technique, draft: &Draft, services: &[&str]) -> Vec<Self> {
        let mut measures = Vec::new();
        for service in services {
            let measure = Self::new(technique.clone(), service);
            if technique.is_of_callers() {
                let sites = draft.calls_to(service, None).into_iter();
                measures.extend(sites.map(|site| Self { caller: Some(site.own.owner), ..measure.clone() }));
            } else {
                measures.push(measure);
            }
        }
        measures.dedup();
        measures
    }

    /// Returns its place in the order of fitting. A timeout depends on the attempts and on the timeouts above it, and a bulkhead on
    /// the workers.
    pub(crate) fn fitting_order(&self, draft: &Draft) -> (u8, usize) {
        let caller = self.caller.as_ref().and_then(|caller| draft.service(caller));
        match self.technique {
            Technique::Timeout { .. } => (1, caller.map_or(0, |caller| 1 + caller.upstream.len())),
            Technique::Bulkhead { .. } => (2, 0),
            // These look at the guards that are there.
            Technique::Breaker | Technique::LongerTimeout | Technique::OptionalCall | Technique::Other(_) => (3, 0),
            // `LeastRequest` includes the first of these, and the others tune it.
            Technique::OutlierDetection => (0, 1),
            Technique::LongerEjection | Technique::CautiousEjection | Technique::CountedErrors => (0, 2),
            _ => (0, 0),
        }
    }

    /// Whether it may end or refuse a request that waits for this service.
    pub(crate) fn affects_calls_to(&self, callee: &str, draft: &Draft) -> bool {
        self.technique.is_of_callers() && self.service == callee
            || self.technique == Technique::Shedding && !draft.calls_to(callee, Some(&self.service)).is_empty()
    }

    /// Edits a draft, and returns the changes. Their values are fitted to the profile of the healthy design.
    pub(crate) fn apply(&self, draft: &mut Draft, profile: &Profile) -> Vec<Change> {
        let name = self.service.as_str();
        if draft.service(name).is_some_and(|service| service.is_external) && !self.technique.is_of_callers() {
            return Vec::new();
        }

        let sites = &draft.calls_to(name, self.caller.as_deref());
        match &self.technique {
            Technique::SynchronousStandby => stores::wait_for_standby(draft, name),
            Technique::SpareStandby => stores::add_spare_standby(draft, name),
            Technique::Failover => stores::add_failover(draft, name),
            Technique::FencedPrimary => draft.replace_in_kind(name, "failover/fence", false, true),
            Technique::FasterDetection => stores::detect_faster(draft, name),
            Technique::DurableWrites => stores::make_durable(draft, name),
            Technique::LateAcknowledgement => draft.replace_in_kind(name, "from/acknowledge", "before", "after"),
            Technique::RetriedMessages => draft.replace_in_kind(name, "from/on_failure", "skip", "retry"),
            Technique::OrderedMessages => draft.replace_in_kind(name, "order", "none", "by_key"),
            Technique::LongerRetention => stores::retain_longer(draft, name),
            Technique::SoonerRedelivery => stores::redeliver_sooner(draft, name),
            Technique::Deduplication => stores::deduplicate(draft, name),
            Technique::FencingTokens => calls::add_fencing(draft, sites),

            Technique::NoResentWrites => calls::stop_resending(draft, sites),
            Technique::OutlierDetection => balancers::avoid_bad_replicas(draft, sites, false),
            Technique::LeastRequest => balancers::avoid_bad_replicas(draft, sites, true),
            Technique::LongerEjection => balancers::eject_for_longer(draft, sites),
            Technique::CautiousEjection => balancers::eject_cautiously(draft, sites),
            Technique::CountedErrors => balancers::count_errors(draft, sites),
            Technique::Retry => calls::add_retries(draft, sites),
            Technique::PersistentJob => calls::let_jobs_persist(draft, sites, profile),
            &Technique::Timeout { is_tight } => timeouts::shorten_timeouts(draft, sites, profile, is_tight),
            Technique::LongerTimeout => timeouts::lengthen_timeouts(draft, sites),
            &Technique::Bulkhead { percent, reach } => {
                calls::add_bulkheads(draft, sites, profile, percent, reach == Reach::AllSteps)
            }
            Technique::Breaker => calls::add_breakers(draft, sites, profile),
            Technique::ShorterOpenBreaker => calls::close_breakers_sooner(draft, sites),
            Technique::BreakerForEachStep => calls::split_breakers(draft, sites),
            Technique::RetryBudget => calls::add_budgets(draft, sites),

            Technique::ReadinessProbe => services::add_readiness(draft, name),
            Technique::ShallowProbes => services::make_probes_shallow(draft, name),
            Technique::PatientLiveness => services::make_liveness_patient(draft, name),
            Technique::LongerDrain => services::drain_longer(draft, name),
            Technique::Deadlines => draft.replace_in_kind(name, "deadlines", "ignore", "propagate"),
            Technique::Shedding => services::shed_load(draft, name, profile),
            Technique::Coalescing => draft.replace_in_kind(name, "coalesce", false, true),
            Technique::SmallerBatches => services::shrink_batches(draft, name),
            Technique::Spreading => services::spread(draft, name),

            Technique::SpareReplica => services::add_replicas(draft, name, profile, 100),
            &Technique::MoreReplicas { percent } => services::add_replicas(draft, name, profile, percent),
            Technique::EarlierScaling => services::scale_earlier(draft, name),
            &Technique::MoreCores { factor } => draft.multiply(&draft.whole(name), "host/cores", factor),
            Technique::LargerQueue => stores::enlarge_queue(draft, name, profile),
            Technique::LargerPool => {
                sites.iter().take(1).flat_map(|it| &it.shared).for_each(|it| draft.multiply(it, "pool", 2))
            }
            Technique::MoreWorkers { .. } => draft.multiply(&draft.kind(name), "max_concurrent", 2),
            &Technique::MoreDeliveries { factor } => services::take_more_messages(draft, name, factor),
            Technique::MorePartitions => draft.multiply(&draft.kind(name), "partitions", 2),

            Technique::OptionalCall => calls::make_optional(draft, sites, profile),
            Technique::ParallelCalls => calls::make_parallel(draft, sites),
            &Technique::Quota { percent } => calls::add_quotas(draft, sites, profile, percent),
            &Technique::DeadLetterQueue { receives } => stores::add_dead_letter_queue(draft, name, receives),
            Technique::Other(changes) => changes.iter().for_each(|change| draft.repeat(change)),
        }

        let mut changes = std::mem::take(&mut draft.changes);
        for change in &mut changes {
            change.is_capacity |= self.technique.adds_capacity();
            change.isolates |= matches!(self.technique, Technique::Bulkhead { .. });
            change.keeps_trying |= change.adds_retry();
        }
        changes
    }
}
