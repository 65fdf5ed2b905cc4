//! The usual measures against each kind of finding. The settings that its causes name say where they apply, and which come first.
//!
//! There is no hedge here: it adds load just when a system is slow.

use partita_scenario::NamedSetting;

use crate::remedies::measures::Technique::{self, *};
use crate::remedies::measures::{Draft, Measure, Profile, Reach};
use crate::weaknesses::{Mechanism, Question, WeaknessId};

/// The utilisation from which a service may be the bottleneck.
const BUSY: f64 = 0.15;

const TIMEOUT: Technique = Timeout { is_tight: false };
const TIGHT_TIMEOUT: Technique = Timeout { is_tight: true };
const BULKHEAD: Technique = Bulkhead { percent: 75, reach: Reach::AllSteps };
const TIGHT_BULKHEAD: Technique = Bulkhead { percent: 50, reach: Reach::AllSteps };
const STEP_BULKHEADS: [Technique; 2] =
    [Bulkhead { percent: 75, reach: Reach::EachStep }, Bulkhead { percent: 50, reach: Reach::EachStep }];

/// Each entry is tried as a whole, and then reduced to the measures that it needs.
pub(super) type Bundles = Vec<Vec<Measure>>;

#[derive(Default)]
pub(super) struct Proposals {
    pub(super) preferred: Bundles,
    /// Capacity hides causes, and a tight timeout fails slow requests. So they come last, unless a cause names them.
    pub(super) last_resorts: Bundles,
    /// The measures that join any repair, although its scenario may hold without them.
    pub(super) companions: Vec<Measure>,
}

pub(super) struct Table<'a> {
    pub(super) id: &'a WeaknessId,
    pub(super) causes: &'a [NamedSetting],
    pub(super) draft: &'a Draft,
    pub(super) profile: &'a Profile,
}

impl Table<'_> {
    pub(super) fn proposals(&self) -> Proposals {
        let own = &self.own();
        let named = &self.named();
        let all = &self.all();

        let (usual, last_resorts) = match self.id.mechanism {
            Mechanism::Panic | Mechanism::Transition | Mechanism::Message => return Proposals::default(),
            Mechanism::Lost | Mechanism::Doubled | Mechanism::Inconsistent | Mechanism::DeadLetters => {
                return Proposals { preferred: self.of_data(), ..Proposals::default() };
            }
            Mechanism::Single => {
                return Proposals {
                    preferred: self.each(&[Failover, SpareReplica, SpareStandby, FasterDetection], own),
                    last_resorts: Vec::new(),
                    companions: self.together(&LeastRequest, own),
                };
            }

            Mechanism::NoFault | Mechanism::OwnFaults => {
                (self.named_by_causes(false), [self.capacity(), self.consumers()].concat())
            }
            Mechanism::Growth => (
                Vec::new(),
                self.each(&[EarlierScaling, MoreReplicas { percent: 150 }, MoreReplicas { percent: 200 }], own),
            ),
            Mechanism::Backlog | Mechanism::Stale => (
                self.each(&[ShorterOpenBreaker, TIMEOUT, SoonerRedelivery], all),
                [self.consumers(), self.capacity()].concat(),
            ),
            // More capacity would only invite a larger surge of that client.
            Mechanism::Surge if self.draft.facts.clients.iter().any(|client| client.name == self.id.part) => {
                (self.against_overload(), Vec::new())
            }
            Mechanism::Overload | Mechanism::Outage | Mechanism::Surge | Mechanism::Spike => (
                [self.against_overload(), self.each(&[ShorterOpenBreaker, TIMEOUT, BULKHEAD], named)].concat(),
                self.capacity(),
            ),
            Mechanism::BadReplica | Mechanism::Replica => (
                self.against_bad_replica(),
                [self.each(&[SpareReplica, MoreReplicas { percent: 150 }], own), self.consumers()].concat(),
            ),
            Mechanism::Zone => (
                self.each(
                    &[Spreading, SpareStandby, Failover, OutlierDetection, TIMEOUT, TIGHT_TIMEOUT, FasterDetection],
                    all,
                ),
                self.capacity(),
            ),
            Mechanism::Resets => (self.each(&[CautiousEjection, Retry, ShorterOpenBreaker], own), Vec::new()),
            Mechanism::Endpoint => (
                [self.each(&STEP_BULKHEADS, own), self.each(&[TIMEOUT, BreakerForEachStep], own)].concat(),
                self.workers(),
            ),
            Mechanism::Lag => (self.each(&[LongerTimeout, TIMEOUT, TIGHT_TIMEOUT, BULKHEAD], own), self.workers()),

            Mechanism::Down
            | Mechanism::Hang
            | Mechanism::Slow
            | Mechanism::Cut
            | Mechanism::Follower
            | Mechanism::Shard => self.against_outage(),
        };

        self.with_causes(usual, last_resorts)
    }

    /// Adds the measures that the causes name, and the companions.
    fn with_causes(&self, usual: Bundles, last_resorts: Bundles) -> Proposals {
        let own = &self.own();

        // A shorter waiting line may pass a review by itself, and leave the retries to cause the next outage.
        let repeaters = self.causes.iter().filter(|cause| cause.name == "budget");
        let mut companions: Vec<_> = repeaters.flat_map(|cause| self.at_place_of(cause, &RetryBudget)).collect();

        // A bulkhead keeps other requests safe, but its own places stay taken until the calls end.
        if self.id.question == Question::Isolation
            && matches!(self.id.mechanism, Mechanism::Hang | Mechanism::Slow | Mechanism::Cut)
        {
            let serves_requests = |caller: &String| !self.draft.calls_to(caller, None).is_empty();
            companions
                .extend(self.together(&TIMEOUT, own).into_iter().filter(|it| it.caller.iter().all(serves_requests)));
        }

        // Whatever a bad replica goes on to cause, the usual repair is to avoid it. A probe alone would pass the scenario of a
        // hang, and leave a replica that answers with errors.
        let by_causes = self.named_by_causes(true);
        let is_of_replica = matches!(self.id.mechanism, Mechanism::BadReplica | Mechanism::Replica);
        if is_of_replica {
            companions.extend(self.together(&OutlierDetection, own));
        }
        let mut preferred = if is_of_replica { [usual, by_causes] } else { [by_causes, usual] }.concat();
        preferred.push(self.together(&PersistentJob, &self.all()));
        Proposals { preferred, last_resorts, companions }
    }

    /// Returns the changes that are the author's to make.
    pub(super) fn offers(&self) -> Bundles {
        if self.id.question == Question::Data {
            return Vec::new();
        }
        let mut quota = self.together(&Quota, &self.all());
        quota.retain(|measure| measure.caller.as_ref() == Some(&self.id.part));
        [vec![quota], self.each(&[ParallelCalls, OptionalCall], &self.own())].concat()
    }

    pub(super) fn deduplication(&self) -> Vec<Measure> {
        self.together(&Deduplication, &self.all())
    }

    /// The store that loses or doubles a write is often not the part whose fault shows it.
    fn of_data(&self) -> Bundles {
        let usual: &[_] = match self.id.mechanism {
            Mechanism::Doubled => &[Deduplication, FencingTokens, NoResentWrites],
            _ => &[
                DurableWrites,
                LateAcknowledgement,
                FencingTokens,
                SynchronousStandby,
                FencedPrimary,
                LongerRetention,
                Deduplication,
            ],
        };
        self.each(usual, &self.all())
    }

    /// Returns the measures for the settings whose values are causes, or else for the usual defences.
    fn named_by_causes(&self, is_cause: bool) -> Bundles {
        let mut bundles = Vec::new();
        for cause in self.causes.iter().filter(|it| it.is_cause == is_cause && !it.is_removal) {
            let techniques: &[_] = match (cause.name.as_str(), &cause.callee) {
                ("bulkhead", Some(_)) if cause.endpoint.is_some() || self.id.mechanism == Mechanism::Endpoint => {
                    &STEP_BULKHEADS
                }
                ("bulkhead", Some(_)) => &[BULKHEAD, TIGHT_BULKHEAD],
                ("timeout", Some(callee)) if self.can_do_without(callee) => &[TIMEOUT, TIGHT_TIMEOUT],
                ("timeout", Some(_)) => &[TIMEOUT],
                ("circuit_breaker", _) if cause.endpoint.is_some() => &[BreakerForEachStep],
                ("slow_after", _) => &[TIMEOUT, Breaker],
                ("open_for", _) => &[ShorterOpenBreaker],
                ("budget", _) => &[RetryBudget],
                ("retry", _) => &[Retry],
                ("outlier_detection" | "guards", _) => &[LeastRequest],
                ("deadlines", _) => &[Deadlines],
                ("max_wait", _) => &[Shedding],
                ("coalesce", _) => &[Coalescing],
                ("steps" | "through_entry", _) => &[ShallowProbes, PatientLiveness],
                ("period" | "readiness", _) => &[ReadinessProbe],
                ("delay", _) => &[LongerDrain],
                ("placement", _) => &[Spreading],
                ("failover", _) => &[Failover],
                ("wait_for", _) => &[SynchronousStandby],
                ("batch", _) => &[SmallerBatches],
                ("replicas", _) if is_cause => &[SpareReplica],
                // The fallback tries the other settings that a cause names.
                _ => &[],
            };

            for technique in techniques {
                // The calls next to the faulty part are the narrowest place for a guard.
                if matches!(technique, Bulkhead { .. } | Timeout { .. }) {
                    bundles.push(self.together(technique, &self.own()));
                }
                bundles.push(self.at_place_of(cause, technique));
            }
        }
        bundles
    }

    fn at_place_of(&self, cause: &NamedSetting, technique: &Technique) -> Vec<Measure> {
        let mut measures = self.together(technique, &self.all());
        measures.retain(|Measure { service, caller, .. }| {
            let is_client_of =
                |owner| !self.draft.calls_to(service, Some(owner)).is_empty() && *technique == LeastRequest;
            cause.callee.as_ref().is_none_or(|callee| callee == service)
                && cause
                    .owner
                    .as_deref()
                    .is_none_or(|owner| owner == caller.as_ref().unwrap_or(service) || is_client_of(owner))
        });
        measures
    }

    /// Returns the preferred measures and the last resorts against a service or a leader that fails.
    fn against_outage(&self) -> (Bundles, Bundles) {
        let own = &self.own();
        if self.id.question == Question::Redundancy {
            let usual = [
                SpareStandby,
                TIMEOUT,
                FencedPrimary,
                OutlierDetection,
                TIGHT_TIMEOUT,
                FasterDetection,
                Retry,
                BULKHEAD,
            ];
            return (
                self.each(&usual, own),
                [self.each(&[SpareReplica], own), self.capacity(), self.consumers()].concat(),
            );
        }

        let usual = [TIMEOUT, BULKHEAD, TIGHT_BULKHEAD];
        let upstream = self.each(&[CautiousEjection, BULKHEAD, ShallowProbes], &self.above(own));
        (
            [self.each(&usual, own), upstream, self.against_overload()].concat(),
            [
                self.each(&[LargerQueue], &self.above(own)),
                self.workers(),
                self.each(&[TIGHT_TIMEOUT, Breaker], own),
                self.capacity(),
            ]
            .concat(),
        )
    }

    fn against_bad_replica(&self) -> Bundles {
        let own = &self.own();
        let counting = self.each(&[CountedErrors, CautiousEjection], own).concat();
        let further = self
            .each(&[TIMEOUT, ReadinessProbe, LongerEjection, Retry, TIGHT_TIMEOUT, FasterDetection, BULKHEAD], own);
        let with_balancer =
            [counting].into_iter().chain(further).map(|bundle| [self.together(&LeastRequest, own), bundle].concat());
        self.each(&[LeastRequest, OutlierDetection], own).into_iter().chain(with_balancer).collect()
    }

    fn against_overload(&self) -> Bundles {
        let hot = self.bottlenecks();
        let above = self.above(&hot);
        [
            self.each(&[RetryBudget, Deadlines], &above),
            self.each(&[Coalescing], &self.all()),
            self.each(&[Shedding, BULKHEAD], &hot),
            self.each(&[Shedding], &above),
        ]
        .concat()
    }

    fn capacity(&self) -> Bundles {
        self.each(
            &[SpareReplica, MoreReplicas { percent: 150 }, MoreCores { factor: 2 }, MoreCores { factor: 4 }],
            &self.bottlenecks(),
        )
    }

    fn workers(&self) -> Bundles {
        let more = self.together(&MoreWorkers, &self.above(&self.own()));
        let bulkheads =
            if self.id.mechanism == Mechanism::Endpoint { STEP_BULKHEADS } else { [BULKHEAD, TIGHT_BULKHEAD] };
        self.each(&bulkheads, &self.own()).into_iter().map(|guards| [more.clone(), guards].concat()).collect()
    }

    fn consumers(&self) -> Bundles {
        let mut consumers = self.all();
        consumers.retain(|name| self.draft.service(name).is_some_and(|it| it.declaration.takes_from().is_some()));

        let techniques = [
            MoreDeliveries { factor: 2 },
            MoreReplicas { percent: 150 },
            MoreDeliveries { factor: 4 },
            FasterDetection,
        ];
        [self.each(&techniques, &consumers), self.each(&[MorePartitions], &self.all())].concat()
    }

    /// Returns one bundle for each technique.
    fn each(&self, techniques: &[Technique], services: &[&str]) -> Bundles {
        techniques.iter().map(|technique| self.together(technique, services)).collect()
    }

    /// Returns a technique for all these services. Each caller gets a measure of its own, so that it can be left out.
    fn together(&self, technique: &Technique, services: &[&str]) -> Vec<Measure> {
        let mut measures = Vec::new();
        for service in services {
            let measure = Measure::new(technique.clone(), service);
            if technique.is_of_callers() {
                let sites = self.draft.calls_to(service, None).into_iter();
                measures.extend(sites.map(|site| Measure { caller: Some(site.own.owner), ..measure.clone() }));
            } else {
                measures.push(measure);
            }
        }
        measures.dedup();
        measures
    }

    /// Returns the services in use. A bundle is reduced from its end, so those that the finding names come first.
    fn all(&self) -> Vec<&str> {
        let used = self.draft.facts.services.iter().filter(|service| service.is_used);
        let mut all: Vec<_> = used.map(|service| service.name.as_str()).collect();
        all.sort_by_key(|&name| (name != self.id.part, !self.is_named(name)));
        all
    }

    fn can_do_without(&self, service: &str) -> bool {
        let facts = &self.draft.facts;
        facts.flows.iter().flat_map(|flow| &flow.needs).all(|&needed| facts.services[needed].name != service)
    }

    fn is_named(&self, service: &str) -> bool {
        service == self.id.part
            || self.causes.iter().any(|it| [it.owner.as_deref(), it.callee.as_deref()].contains(&Some(service)))
    }

    fn own(&self) -> Vec<&str> {
        self.all().into_iter().filter(|&name| name == self.id.part).collect()
    }

    fn named(&self) -> Vec<&str> {
        self.all().into_iter().filter(|name| self.is_named(name)).collect()
    }

    /// Returns the services whose capacity a cause names, and then the busy ones.
    fn bottlenecks(&self) -> Vec<&str> {
        let lacks_capacity = |name: &str| {
            let mut own = self.causes.iter().filter(|cause| cause.owner.as_deref() == Some(name));
            own.any(|cause| ["cores", "max_wait", "max_concurrent"].contains(&cause.name.as_str()))
        };

        let mut hot = self.all();
        hot.retain(|name| lacks_capacity(name) || self.profile.busy(name) > BUSY);
        hot.sort_by_key(|name| !lacks_capacity(name));
        hot
    }

    /// Returns some services together with all whose requests lead to them.
    fn above(&self, services: &[&str]) -> Vec<&str> {
        let upstream = services.iter().filter_map(|name| self.draft.service(name)).flat_map(|it| &it.upstream);
        let upstream: Vec<_> = upstream.map(|&index| self.draft.facts.services[index].name.as_str()).collect();
        self.all().into_iter().filter(|name| services.contains(name) || upstream.contains(name)).collect()
    }
}
