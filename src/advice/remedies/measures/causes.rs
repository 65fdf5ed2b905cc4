//! The way from the setting that a cause names to its usual repairs. `why` and `--repair` both begin with these.

use partita_scenario::NamedSetting;

use super::draft::Draft;
use super::measure::Technique::{self, *};
use super::measure::{Measure, Reach};

pub(crate) const TIMEOUT: Technique = Timeout { is_tight: false };
pub(crate) const TIGHT_TIMEOUT: Technique = Timeout { is_tight: true };
pub(crate) const BULKHEAD: Technique = Bulkhead { percent: 75, reach: Reach::AllSteps };
pub(crate) const TIGHT_BULKHEAD: Technique = Bulkhead { percent: 50, reach: Reach::AllSteps };
pub(crate) const STEP_BULKHEADS: [Technique; 2] =
    [Bulkhead { percent: 75, reach: Reach::EachStep }, Bulkhead { percent: 50, reach: Reach::EachStep }];
pub(crate) const WORKERS: [Technique; 2] = [MoreWorkers { doubling: 1 }, MoreWorkers { doubling: 2 }];

/// Returns the alternatives in their order. Each is a list of techniques that belong together.
pub(crate) fn usual_repairs(cause: &NamedSetting, draft: &Draft) -> Vec<Vec<Technique>> {
    use partita_scenario::SettingName as S;

    let Some(setting) = cause.setting else { return Vec::new() };
    let facts = &draft.facts;
    let mut needed = facts.flows.iter().flat_map(|flow| &flow.needs).map(|&needed| &facts.services[needed].name);
    let is_needed = needed.any(|name| cause.callee.as_ref() == Some(name));
    let is_of_call = cause.callee.is_some();

    let alone: &[Technique] = match setting {
        _ if cause.is_removal => &[],
        S::Bulkhead if is_of_call && cause.endpoint.is_some() => {
            let [usual, tight] = STEP_BULKHEADS;
            return vec![
                vec![usual.clone()],
                vec![tight],
                vec![LargerPool, usual.clone()],
                vec![WORKERS[0].clone(), usual],
            ];
        }
        S::Bulkhead if is_of_call => {
            let [once, twice] = WORKERS;
            return vec![
                vec![BULKHEAD],
                vec![TIGHT_BULKHEAD],
                vec![once.clone(), BULKHEAD],
                vec![once, twice, BULKHEAD],
            ];
        }
        S::AttemptTimeout => return vec![vec![Retry, TIGHT_TIMEOUT]],
        S::Timeout if is_of_call && is_needed => &[TIMEOUT],
        S::Timeout if is_of_call => &[TIMEOUT, TIGHT_TIMEOUT],
        S::CircuitBreaker if cause.endpoint.is_some() => &[BreakerForEachStep],
        S::CircuitBreaker if is_of_call && !is_needed => &[Breaker],
        S::SlowAfter => &[TIMEOUT, Breaker],
        S::OpenFor => &[ShorterOpenBreaker],
        S::Budget => &[RetryBudget],
        S::Retry => &[Retry],
        S::OutlierDetection => &[LeastRequest],
        // A driver is the cause if its sessions pile up at one replica. A balancer spreads them, and guards keep their retries.
        S::Attempts if cause.is_cause => &[LeastRequest],
        S::MaxEjected => &[CautiousEjection],
        S::Deadlines => &[Deadlines],
        S::MaxWait => &[Shedding],
        S::Coalesce => &[Coalescing],
        S::Steps => &[ShallowProbes],
        S::ThroughEntry => &[ShallowProbes, PatientLiveness],
        S::Period | S::Readiness => &[ReadinessProbe],
        S::Delay => &[LongerDrain],
        S::Placement => &[Spreading],
        S::Failover => &[Failover],
        S::WaitFor => &[SynchronousStandby],
        S::Batch => &[SmallerBatches],
        S::Replicas if cause.is_cause => &[SpareReplica],

        // In the remaining cases, these are no cause, or belong to a probe, an entry or a call that requests need.
        S::Bulkhead | S::Timeout | S::CircuitBreaker | S::Replicas => &[],
        // Whether data is safe follows from the guarantees, and a review has its own list of repairs for data.
        S::Acknowledge
        | S::CommitEvery
        | S::Deduplicate
        | S::DeduplicateFor
        | S::Durable
        | S::ElseAfter
        | S::Persistent
        | S::Fence => &[],
        S::Fencing | S::KeepFor | S::Leases | S::MaxReceives | S::OnFailure | S::Order | S::R | S::Reads => &[],
        S::RememberFor
        | S::ResendWrites
        | S::Sloppy
        | S::Sync
        | S::Undo
        | S::Versions
        | S::W
        | S::Without
        | S::Writes => &[],
        // The general search tries other values of these timers and sizes.
        S::AtOnce | S::Attempts | S::Backoff | S::CallersLearnAfter | S::Capacity | S::Cores | S::EjectedFor => &[],
        S::ElectionTimeout | S::FailureRate | S::FailureThreshold | S::Grace | S::Heartbeat | S::Lease | S::Max => {
            &[]
        }
        S::MaxConcurrent | S::MaxConnections | S::MaxPoll | S::MaxSurge | S::MaxWaiting | S::Min | S::Partitions => {
            &[]
        }
        S::Pool | S::PromoteAfter | S::ReconnectAfter | S::ReconnectBackoff | S::RenewEvery | S::SessionTimeout => {
            &[]
        }
        S::Target | S::Ttl | S::VisibilityTimeout | S::Witnesses => &[],
        // It also tries these choices, and adds these guards with their defaults.
        S::AdaptiveLimit | S::By | S::CheckQuorum | S::Fallback | S::Hedge | S::IfNone | S::Keepalive | S::Key => &[],
        S::PreVote | S::StaleIfError | S::Throttle | S::Understands | S::WaitForReady => &[],
    };
    alone.iter().map(|technique| vec![technique.clone()]).collect()
}

/// Returns a technique for those of some services, or of the calls to them, that have the setting of a cause.
pub(crate) fn at_place_of(
    cause: &NamedSetting,
    technique: &Technique,
    draft: &Draft,
    services: &[&str],
) -> Vec<Measure> {
    let mut measures = Measure::for_all(technique, draft, services);
    measures.retain(|Measure { service, caller, .. }| {
        let is_callee = cause.callee.as_ref().is_none_or(|callee| callee == service);
        match (technique, cause.owner.as_deref()) {
            // The workers are those of the caller.
            (MoreWorkers { .. }, owner) => owner == Some(service),
            (LeastRequest, Some(owner)) if !draft.calls_to(service, Some(owner)).is_empty() => is_callee,
            (_, owner) => is_callee && owner.is_none_or(|owner| owner == caller.as_ref().unwrap_or(service)),
        }
    });
    measures
}
