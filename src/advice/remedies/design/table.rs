//! The usual measures against each kind of finding. The settings that its causes name say where they apply, and which come first.
//!
//! There is no hedge here: it adds load just when a system is slow.

use partita_scenario::{NamedSetting, SettingName};

use crate::remedies::measures::Technique::{self, *};
use crate::remedies::measures::{
    BULKHEAD, Draft, Measure, Profile, Reach, STEP_BULKHEADS, TIGHT_BULKHEAD, TIGHT_TIMEOUT, TIMEOUT, WORKERS,
    at_place_of, usual_repairs,
};
use crate::weaknesses::{Mechanism, Question, WeaknessId};

/// The utilisation from which a service may be the bottleneck.
const BUSY: f64 = 0.15;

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
            Mechanism::BadReplica | Mechanism::FlakyReplica | Mechanism::Replica => (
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
        let repeaters = self.causes.iter().filter(|cause| cause.setting == Some(SettingName::Budget));
        let mut companions: Vec<_> = repeaters.flat_map(|cause| self.at_place_of(cause, &RetryBudget)).collect();

        // A bulkhead keeps other requests safe, but its own places stay taken until the calls end. A timeout alone leaves enough
        // workers only as long as the load per replica does not rise, as it does when a balancer ejects one.
        if self.id.question == Question::Isolation
            && matches!(self.id.mechanism, Mechanism::Hang | Mechanism::Slow | Mechanism::Cut)
        {
            let serves_requests = |caller: &String| !self.draft.calls_to(caller, None).is_empty();
            let guards = [self.together(&TIMEOUT, own), self.together(&BULKHEAD, own)].concat();
            companions.extend(guards.into_iter().filter(|it| it.caller.iter().all(serves_requests)));
        }

        // Whatever a bad replica goes on to cause, the usual repair is to avoid it. A probe alone would pass the scenario of a
        // hang, and leave a replica that answers with errors.
        let by_causes = self.named_by_causes(true);
        let is_of_replica = self.is_of_bad_replica();
        if is_of_replica {
            companions.extend(self.together(&OutlierDetection, own));
        }
        let mut preferred = if is_of_replica { [usual, by_causes] } else { [by_causes, usual] }.concat();
        preferred.push(self.together(&PersistentJob, &self.all()));
        Proposals { preferred, last_resorts, companions }
    }

    /// Whether a usual measure is still the author's to choose. A bulkhead for each endpoint needs the code to tell them apart, and a
    /// further replica that the load does not need only dilutes the failures of a bad one.
    pub(super) fn is_decision(&self, Measure { technique, service, .. }: &Measure) -> bool {
        match technique {
            Bulkhead { reach, .. } => *reach == Reach::EachStep,
            SpareReplica | MoreReplicas { .. } => {
                let is_blamed = self.causes.iter().any(|it| it.is_cause && it.setting == Some(SettingName::Replicas));
                self.is_of_bad_replica() && !is_blamed && self.profile.can_lose_replica(service)
            }
            _ => false,
        }
    }

    const fn is_of_bad_replica(&self) -> bool {
        matches!(self.id.mechanism, Mechanism::BadReplica | Mechanism::Replica)
    }

    /// Returns the changes that alter what users get.
    pub(super) fn offers(&self) -> Bundles {
        if self.id.question == Question::Data {
            return Vec::new();
        }

        let mut quotas = self.each(&[Quota { percent: 250 }, Quota { percent: 150 }], &self.all());
        quotas.iter_mut().for_each(|quota| quota.retain(|measure| measure.caller.as_ref() == Some(&self.id.part)));
        let own = &self.own();
        let others = match self.id.mechanism {
            Mechanism::Message => self.each(&[DeadLetterQueue { receives: 3 }, DeadLetterQueue { receives: 2 }], own),
            Mechanism::Endpoint => STEP_BULKHEADS.map(|it| self.each(&[it, TIMEOUT], own).concat()).to_vec(),
            _ => self.each(&[ParallelCalls, OptionalCall], own),
        };
        [quotas, others].concat()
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
                RetriedMessages,
                FencingTokens,
                SynchronousStandby,
                FencedPrimary,
                LongerRetention,
                Deduplication,
                OrderedMessages,
            ],
        };
        self.each(usual, &self.all())
    }

    /// Returns the measures for the settings whose values are causes, or else for the usual defences.
    fn named_by_causes(&self, is_cause: bool) -> Bundles {
        let mut bundles = Vec::new();
        for cause in self.causes.iter().filter(|cause| cause.is_cause == is_cause) {
            // Further workers are among the last resorts.
            for mut techniques in usual_repairs(cause, self.draft).into_iter().filter(|it| it[0] != WORKERS[0]) {
                if let ([Bulkhead { reach, .. }], Mechanism::Endpoint) = (&mut techniques[..], self.id.mechanism) {
                    *reach = Reach::EachStep;
                }

                // The calls next to the faulty part are the narrowest place for a guard.
                if let [technique @ (Bulkhead { .. } | Timeout { .. })] = &techniques[..] {
                    bundles.push(self.together(technique, &self.own()));
                }
                bundles.push(techniques.iter().flat_map(|technique| self.at_place_of(cause, technique)).collect());
            }
        }
        bundles
    }

    fn at_place_of(&self, cause: &NamedSetting, technique: &Technique) -> Vec<Measure> {
        at_place_of(cause, technique, self.draft, &self.all())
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
        let bulkheads =
            if self.id.mechanism == Mechanism::Endpoint { STEP_BULKHEADS } else { [BULKHEAD, TIGHT_BULKHEAD] };
        let mut bundles = Vec::new();
        for doublings in 1..=WORKERS.len() {
            let more = self.each(&WORKERS[..doublings], &self.above(&self.own())).concat();
            bundles
                .extend(self.each(&bulkheads, &self.own()).into_iter().map(|guards| [&more[..], &guards].concat()));
        }
        bundles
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

    fn together(&self, technique: &Technique, services: &[&str]) -> Vec<Measure> {
        Measure::for_all(technique, self.draft, services)
    }

    /// Returns the services in use. A bundle is reduced from its end, so those that the finding names come first.
    fn all(&self) -> Vec<&str> {
        let used = self.draft.facts.services.iter().filter(|service| service.is_used);
        let mut all: Vec<_> = used.map(|service| service.name.as_str()).collect();
        all.sort_by_key(|&name| (name != self.id.part, !self.is_named(name)));
        all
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
            own.any(|it| {
                matches!(it.setting, Some(SettingName::Cores | SettingName::MaxWait | SettingName::MaxConcurrent))
            })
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
