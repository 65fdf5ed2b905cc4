//! The kinds of episode in a tour, and the services that each suits.

use partita_store::Crashes;

use crate::model::deep::TourPlan;
use crate::model::scenario::{Scenario, ServiceSpec};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Attack {
    /// A replica loses all other services and its peers, but keeps its clients.
    Cut,
    Pause,
    PowerLoss,
    /// The processes of a replica die, and its callers learn that at once.
    Kill,
    /// They stay dead until the drivers of its callers may have given up.
    LongKill,
    /// A replica gets SIGTERM, and is restarted once it has stopped.
    Deployment,
    /// Callers lose the answers to requests that have taken effect.
    Resets,
    Delay,
    PowerLossOfAll,
    WrongClock,
    FullDisk,
    SlowDisk,
    StalledDisk,
    /// A caller of the service crashes late in its outage.
    CallerDies,
    /// Another replica fails just after the failover.
    SecondReplica,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Episode {
    pub(super) attack: Attack,
    pub(super) service: usize,
}

impl Attack {
    /// The likeliest to find a bug come first.
    const ALL: [Self; 15] = [
        Self::Cut,
        Self::Pause,
        Self::PowerLoss,
        Self::CallerDies,
        Self::LongKill,
        Self::Deployment,
        Self::Resets,
        Self::Delay,
        Self::Kill,
        Self::SecondReplica,
        Self::FullDisk,
        Self::SlowDisk,
        Self::PowerLossOfAll,
        Self::StalledDisk,
        Self::WrongClock,
    ];

    /// Those after which callers have to reconnect, the likeliest to break a connection first.
    pub(super) const OUTAGES: [Self; 6] =
        [Self::Kill, Self::PowerLoss, Self::LongKill, Self::Cut, Self::PowerLossOfAll, Self::Pause];

    pub(super) const fn is_overlap(self) -> bool {
        matches!(self, Self::CallerDies | Self::SecondReplica)
    }

    pub(super) const fn needs_disk(self) -> bool {
        matches!(self, Self::FullDisk | Self::SlowDisk | Self::StalledDisk)
    }

    pub(super) fn applies_to(self, service: &ServiceSpec, scenario: &Scenario, plan: &TourPlan) -> bool {
        let tolerance = service.what.tolerates();
        let replicas = service.regular_replicas();
        let is_real = service.what.declaration().external().is_some();
        let has_peers = replicas > 1 || scenario.services.len() > 1;
        let has_callers = scenario.services.iter().any(|other| calls(other, service));

        match self {
            Self::Cut => tolerance.partitions && has_peers,
            Self::Pause => tolerance.pauses,
            Self::PowerLoss | Self::Kill => service.may_lose_a_replica(),
            Self::LongKill => service.may_lose_a_replica() && has_callers,
            Self::Resets | Self::Delay => tolerance.messages && (may_fail_over(service) || has_callers),
            Self::PowerLossOfAll => tolerance.crashes == Crashes::All && replicas > 1,
            Self::WrongClock => tolerance.clocks && service.what.reads_wall_clock(),
            Self::FullDisk | Self::Deployment => is_real && service.may_lose_a_replica(),
            Self::SlowDisk | Self::StalledDisk => is_real && tolerance.pauses,
            Self::CallerDies => tolerance.partitions && !crashable_callers(service, scenario, plan).is_empty(),
            Self::SecondReplica => tolerance.partitions && may_fail_over(service),
        }
    }

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Cut => "a partition",
            Self::Pause => "a pause",
            Self::PowerLoss => "a loss of power",
            Self::Kill => "a crash",
            Self::LongKill => "a long outage",
            Self::Deployment => "a deployment",
            Self::Resets => "reset connections",
            Self::Delay => "late answers",
            Self::PowerLossOfAll => "a loss of power on all replicas",
            Self::WrongClock => "a wrong clock",
            Self::FullDisk => "a full disk",
            Self::SlowDisk => "a slow disk",
            Self::StalledDisk => "a stalled disk",
            Self::CallerDies => "a crash of a caller during an outage",
            Self::SecondReplica => "two outages that overlap",
        }
    }
}

pub(super) fn calls(caller: &ServiceSpec, callee: &ServiceSpec) -> bool {
    caller.what.calls().iter().any(|call| call.service == callee.name)
}

/// Whether the replicas of a service share data, so that one may take over from another.
pub(super) fn may_fail_over(service: &ServiceSpec) -> bool {
    service.regular_replicas() > 1 && service.what.passes_on_to().is_none()
}

pub(super) fn crashable_callers(service: &ServiceSpec, scenario: &Scenario, plan: &TourPlan) -> Vec<usize> {
    let is_meant = |&caller: &usize| {
        let caller = &scenario.services[caller];
        caller.name != service.name && caller.may_lose_a_replica() && calls(caller, service)
    };
    plan.targets.iter().map(|target| target.service).filter(is_meant).collect()
}

/// Returns each attack on each service that it suits. A service that others call comes before its callers.
pub(super) fn possible_episodes(scenario: &Scenario, plan: &TourPlan) -> Vec<Episode> {
    let mut services = Vec::from_iter(plan.targets.iter().map(|target| target.service));
    services.sort_by_key(|&service| scenario.services[service].what.calls().len());

    let mut episodes = Vec::new();
    for attack in Attack::ALL {
        let suited =
            services.iter().filter(|&&service| attack.applies_to(&scenario.services[service], scenario, plan));
        episodes.extend(suited.map(|&service| Episode { attack, service }));
    }
    episodes
}
