//! Random scenarios, as a proptest strategy. Proptest does not shrink them: a failing run is shrunk like any other.

use std::ops::RangeInclusive;

use proptest::prelude::*;
use proptest::strategy::{NewTree, NoShrink, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use serde_json::{Map, Value, json};

use partita_kernel::{Draw, SplitMix64};
use partita_scenario::{Document, Registry, Scenario, is_fault};

/// Returns a strategy for scenarios with random load and faults on the given services. By default, one or two clients read and
/// write a few keys, and up to three faults hit replicas and links. Most scenarios give their clients a driver, and half of them
/// make calls over datagrams instead of TCP.
pub fn any_scenario() -> AnyScenario {
    AnyScenario {
        services: Map::new(),
        hypothesis: json!(["linearizable", "lost_writes"]),
        duration_ms: 3_000,
        clients: 1..=2,
        operations: json!({ "read": 1, "write": 1 }),
        keys: 1..=4,
        faults: 0..=3,
        families: AnyScenario::FAMILIES.to_vec(),
        is_deep: false,
    }
}

/// The strategy that [`any_scenario`] returns.
#[derive(Clone, Debug)]
pub struct AnyScenario {
    services: Map<String, Value>,
    hypothesis: Value,
    duration_ms: u64,
    clients: RangeInclusive<usize>,
    operations: Value,
    keys: RangeInclusive<u64>,
    faults: RangeInclusive<usize>,
    families: Vec<&'static str>,
    is_deep: bool,
}

impl AnyScenario {
    /// The families of faults that can be drawn.
    pub const FAMILIES: [&'static str; 9] =
        ["crash", "restart", "pause", "partition", "loss", "duplication", "reordering", "latency", "clock_step"];

    /// Adds a service in the format of scenario files: `json!({ "raft": { "replicas": 3 } })`. Clients call the first one.
    #[must_use]
    pub fn service(mut self, name: &str, what: Value) -> Self {
        self.services.insert(name.to_owned(), what);
        self
    }

    /// Sets the `always` expectations in the format of scenario files; by default linearizability and no lost writes.
    #[must_use]
    pub fn always(mut self, expectations: Value) -> Self {
        self.hypothesis = expectations;
        self
    }

    /// Sets the duration of the load in milliseconds: 3,000 by default.
    ///
    /// # Panics
    /// With less than 10 milliseconds.
    #[must_use]
    pub fn milliseconds(mut self, duration: u64) -> Self {
        assert!(duration >= 10, "a scenario of {duration} milliseconds is too short for a fault");
        self.duration_ms = duration;
        self
    }

    /// Sets the number of clients.
    #[must_use]
    pub fn clients(mut self, count: RangeInclusive<usize>) -> Self {
        self.clients = count;
        self
    }

    /// Sets the operations and their weights in the format of scenario files: `json!({ "read": 9, "write": 1 })`.
    #[must_use]
    pub fn operations(mut self, weights: Value) -> Self {
        self.operations = weights;
        self
    }

    /// Sets the number of keys.
    #[must_use]
    pub fn keys(mut self, count: RangeInclusive<u64>) -> Self {
        self.keys = count;
        self
    }

    /// Sets the number of faults, and their families among [`Self::FAMILIES`].
    ///
    /// # Panics
    /// If a family is unknown, or none is given.
    #[must_use]
    pub fn faults(mut self, count: RangeInclusive<usize>, families: impl IntoIterator<Item = &'static str>) -> Self {
        self.families = families.into_iter().collect();
        let unknown = self.families.iter().find(|family| !Self::FAMILIES.contains(family));
        assert!(unknown.is_none(), "{unknown:?} cannot be drawn; these can: {:?}", Self::FAMILIES);
        assert!(!self.families.is_empty() || *count.end() == 0, "drawing faults needs at least one family");
        self.faults = count;
        self
    }

    /// Leaves faults and load to the deep search of `partita hunt`, which draws what the services tolerate. It ignores
    /// [`faults`](Self::faults), and starts from the largest numbers of clients and keys.
    #[must_use]
    pub const fn deep(mut self) -> Self {
        self.is_deep = true;
        self
    }

    fn strategy(&self) -> BoxedStrategy<Value> {
        let service = self.services.keys().next().cloned().unwrap_or_default();
        let latency = prop_oneof![
            Just(json!("1ms")),
            Just(json!({ "exponential": { "mean": "2ms" } })),
            Just(json!({ "lognormal": { "median": "2ms", "p99": "15ms" } })),
        ];

        // Each distinct scenario of a deep search needs a probe, so only the latency varies.
        let is_deep = self.is_deep;
        let clients = match is_deep {
            true => Just(vec![client(&service, &self.operations, DEEP_RATE, *self.keys.end()); *self.clients.end()])
                .boxed(),
            false => prop::collection::vec(self.client(&service), self.clients.clone()).boxed(),
        };
        let faults = match self.families.is_empty() || is_deep {
            true => Just(Vec::new()).boxed(),
            false => prop::collection::vec(self.fault(&service), self.faults.clone()).boxed(),
        };

        // With a single attempt, few operations get through the faults. TCP hides lost and repeated packets from a service.
        let attempts = match is_deep {
            true => Just(None).boxed(),
            false => prop::option::weighted(0.75, Just(DRIVER_ATTEMPTS)).boxed(),
        };
        let has_tcp = if is_deep { Just(true).boxed() } else { any::<bool>().boxed() };

        let (services, hypothesis) = (self.services.clone(), self.hypothesis.clone());
        let duration = milliseconds(self.duration_ms);
        (latency, clients, faults, attempts, has_tcp)
            .prop_map(move |(latency, mut clients, faults, attempts, has_tcp)| {
                if let Some(attempts) = attempts {
                    clients.iter_mut().for_each(|client| client["attempts"] = json!(attempts));
                }

                let named = (1..).zip(clients).map(|(number, client)| (format!("client{number}"), client));
                let mut scenario = json!({
                    "version": 1,
                    "title": "A random scenario",
                    "duration": duration,
                    "network": { "latency": latency, "tcp": has_tcp },
                    "services": services,
                    "clients": named.collect::<Map<_, _>>(),
                    "faults": faults,
                    "hypothesis": { "always": hypothesis },
                });
                if is_deep {
                    scenario["swarm"] = json!("deep");
                }
                scenario
            })
            .boxed()
    }

    fn client(&self, service: &str) -> BoxedStrategy<Value> {
        let (service, operations) = (service.to_owned(), self.operations.clone());
        (10u64..200, self.keys.clone())
            .prop_map(move |(rate, keys)| client(&service, &operations, rate, keys))
            .boxed()
    }

    /// Generates a fault on the first service. The fault may miss without making the run inconclusive, because many
    /// other runs follow.
    fn fault(&self, service: &str) -> BoxedStrategy<Value> {
        let one = json!({ "one": { "of": service } });
        let (families, all) = (self.families.clone(), self.duration_ms);
        (prop::sample::select(families), all / 10..all * 9 / 10, all / 50..all / 2, 1u64..50)
            .prop_map(move |(family, at, lasts, percent)| {
                let (at, lasts) = (milliseconds(at), milliseconds(lasts));
                let share = format!("{percent}%");
                let fault = match family {
                    "restart" => json!({ "where": one, "at": at, "after": lasts }),
                    "clock_step" => json!({ "where": one, "at": at, "by": lasts }),
                    "partition" => json!({ "groups": [one, "rest"], "at": at, "for": lasts }),
                    "loss" | "duplication" | "reordering" => json!({ "share": share, "at": at, "for": lasts }),
                    "latency" => json!({ "factor": percent, "share": "50%", "at": at, "for": lasts }),
                    _ => json!({ "where": one, "at": at, "for": lasts }),
                };
                json!({ family: fault, "may_miss": true })
            })
            // Redraw faults that are too short or have no effect. The scenario format decides which those are.
            .prop_filter("a fault as scenario files have it", is_fault)
            .boxed()
    }
}

/// The operations a second of each client from which a deep search starts.
const DEEP_RATE: u64 = 30;

/// The attempts of a client that gets a driver.
const DRIVER_ATTEMPTS: u32 = 5;

fn client(service: &str, operations: &Value, rate: u64, keys: u64) -> Value {
    json!({
        "calls": service,
        "arrivals": { "poisson": format!("{rate}/s") },
        "operations": operations,
        "keys": { "uniform": { "count": keys } },
        "timeout": "500ms",
    })
}

fn milliseconds(count: u64) -> String {
    format!("{count}ms")
}

impl Strategy for AnyScenario {
    type Tree = NoShrink<Box<dyn ValueTree<Value = Value>>>;
    type Value = Value;

    fn new_tree(&self, runner: &mut TestRunner) -> NewTree<Self> {
        self.strategy().no_shrink().new_tree(runner)
    }
}

/// Scenarios of a deep search by their files. A clone shares the result of the probe.
pub(super) type ProbedScenarios = Vec<(Value, Scenario)>;

const MOST_PROBED: usize = 64;

/// The scenario that a strategy draws with a seed.
pub(super) fn drawn(
    scenarios: &impl Strategy<Value = Value>,
    seed: u64,
    registry: &Registry,
    probed: &mut ProbedScenarios,
) -> Result<Scenario, String> {
    let mut words = SplitMix64::new(seed);
    let bytes: Vec<u8> = (0..4).flat_map(|_| words.next_u64().to_le_bytes()).collect();
    let config = Config { failure_persistence: None, ..Config::default() };
    let mut runner = TestRunner::new_with_rng(config, TestRng::from_seed(RngAlgorithm::ChaCha, &bytes));
    let tree = scenarios.new_tree(&mut runner).map_err(|reason| format!("no scenario could be drawn: {reason}"))?;
    let mut value = tree.current();
    if let Some((_, scenario)) = probed.iter().find(|(known, _)| *known == value) {
        return Ok(scenario.clone());
    }

    let file = value.clone();
    if let Some(scenario) = value.as_object_mut() {
        scenario.entry("seed").or_insert(json!(seed));
    }
    let document = Document::from_value("random scenario", &value).map_err(|problems| problems.to_string())?;
    let scenario = Scenario::read(&document, registry).map_err(|problems| problems.to_string())?;
    if scenario.expectations_set_aside().is_some() && probed.len() < MOST_PROBED {
        probed.push((file, scenario.clone()));
    }
    Ok(scenario)
}
