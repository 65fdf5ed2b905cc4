//! Random surroundings for a planted harm: guards, caches, queues, sessions, shards and probes.
//!
//! They are the generator's parts with limits that a healthy run does not reach, so they act only once there is harm. The load runs
//! from 1 s, when stores have their leaders, to 4 s.

use serde_json::{Value as Json, json};

use super::super::{each_with, remove};
use super::Generator;

/// What may stand between the clients and a service.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Layer {
    Handler,
    /// A cache in front of the service or beside it, whose objects expire within 100 ms.
    Cache,
    /// A queue and its workers for the writes.
    Queue,
}

/// A scenario under construction.
pub struct Surroundings {
    generator: Generator,
    pub file: Json,
}

impl Surroundings {
    pub fn new(case: u64) -> Self {
        let mut generator = Generator::new(case);
        generator.seconds = 4;
        let file = json!({
            "version": 1, "title": "A planted harm", "seed": case, "duration": "4s", "warm_up": "1s", "settle": "1s",
            "network": { "latency": generator.distribution(1, 2) }, "services": {}, "clients": {}, "faults": [],
        });
        Self { generator, file }
    }

    pub fn percent(&mut self, share: u64) -> bool {
        self.generator.percent(share)
    }

    pub fn between(&mut self, low: u64, high: u64) -> u64 {
        self.generator.between(low, high)
    }

    pub fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        self.generator.pick(items)
    }

    /// Adds a service, and returns its settings.
    pub fn service(&mut self, name: &str, kind: &str, settings: Json) -> &mut Json {
        self.file["services"][name] = json!({ kind: settings });
        &mut self.file["services"][name][kind]
    }

    /// Adds a store of one of these kinds, in a quarter of the cases with two shards, and returns its settings.
    pub fn store(&mut self, name: &str, kinds: &[&str]) -> &mut Json {
        let kind = self.pick(kinds);
        self.service(name, kind, if kind == "single" { json!({}) } else { json!({ "replicas": 3 }) });
        if self.percent(25) {
            self.file["services"][name]["shards"] = json!({ "count": 2 });
        }
        &mut self.file["services"][name][kind]
    }

    /// Returns a selector of all replicas of a service, or of one of its shards.
    pub fn group(&mut self, name: &str) -> Json {
        match self.file["services"][name].get("shards") {
            Some(_) => json!({ "all": { "of": name, "shard": self.between(0, 1) } }),
            None => json!({ "all": { "of": name } }),
        }
    }

    /// Returns a step that calls a service through random guards.
    pub fn call(&mut self, service: &str) -> Json {
        let mut call = json!({ "call": service, "guards": self.generator.guards() });
        self.generator.maybe(&mut call, 40, "balance", Generator::balance);
        loosened(call)
    }

    /// Adds a handler with random guards at its entry, and returns its settings. In some cases it has probes, which may read
    /// the service `probed`.
    pub fn handler(&mut self, name: &str, steps: Json, probed: &str) -> &mut Json {
        let gates: Vec<_> = (0..self.pick(&[0, 0, 1, 2])).map(|_| self.generator.gate()).collect();
        let mut handler = json!({ "replicas": self.between(1, 3), "guards": gates });
        if self.percent(30) {
            handler["health"] = self.generator.health(&[probed.to_owned()], false);
            handler["health"]["callers_learn_after"] = json!("50ms");
            each_with(&mut handler, "period", &mut |probe| {
                (probe["initial_delay"], probe["period"]) = (json!("600ms"), json!("150ms"));
                probe["timeout"] = json!("140ms");
            });
        }
        let mut handler = loosened(handler);
        handler["steps"] = steps;
        self.service(name, "handler", handler)
    }

    /// Adds a handler that passes each request on to a service, and returns its settings.
    pub fn proxy(&mut self, name: &str, service: &str) -> &mut Json {
        let call = self.call(service);
        self.handler(name, json!([call]), service)
    }

    /// Puts up to two of these layers in front of a service, and returns the name of the outermost service.
    pub fn front(&mut self, service: &str, layers: &[Layer]) -> String {
        let mut inner = service.to_owned();
        for _ in 0..self.pick(&[0, 1, 1, 2]) {
            let name = format!("pre-{inner}");
            match self.pick(layers) {
                Layer::Handler => _ = self.proxy(&name, &inner),
                Layer::Cache => self.cache(&name, &inner),
                Layer::Queue => self.queue(&name, &inner),
            }
            inner = name;
        }
        inner
    }

    fn cache(&mut self, name: &str, service: &str) {
        let (mut cache, mut call) = (self.generator.cache_settings(), self.call(service));
        cache["ttl"] = self.generator.time(20, 100);
        if self.percent(50) {
            (cache["of"], cache["guards"]) = (json!(service), call["guards"].take());
            self.service(name, "cache", cache);
        } else {
            call["cache"] = json!(format!("{name}-cache"));
            self.service(&format!("{name}-cache"), "cache", cache);
            self.handler(name, json!([call]), service);
        }
    }

    fn queue(&mut self, name: &str, service: &str) {
        let (queue, workers) = (format!("{name}-queue"), format!("{name}-workers"));
        let settings = json!({ "replicas": self.pick(&[1, 1, 3]), "order": "by_key", "visibility_timeout": "500ms" });
        self.service(&queue, "queue", settings);
        self.workers(&workers, json!({ "queue": queue }), service);
        let by_request = json!({ "reads": [self.call(service)], "writes": [self.call(&queue)] });
        self.handler(name, json!([{ "by_request": by_request }]), service);
    }

    /// Adds workers that pass the messages of a queue or topic on to a service, and returns their settings.
    pub fn workers(&mut self, name: &str, mut from: Json, service: &str) -> &mut Json {
        from["at_once"] = json!(self.between(2, 4));
        let settings = json!({ "replicas": self.between(1, 2), "from": from, "steps": [self.call(service)] });
        self.service(name, "handler", settings)
    }

    /// Adds the client `users` with 50 operations per second on four objects, and returns its settings.
    pub fn open_client(&mut self, calls: &str, operations: Json) -> &mut Json {
        let (rates, spacing) = (json!([{ "at": "1s", "rate": "50/s" }]), self.pick(&["constant", "poisson"]));
        let mut client = json!({
            "calls": calls, "operations": operations, "arrivals": { "schedule": { "rates": rates, "spacing": spacing } },
            "keys": { "uniform": { "count": 4 } }, "timeout": self.generator.time(300, 600),
        });
        self.generator.maybe(&mut client, 60, "guards", Generator::guards);
        self.generator.maybe(&mut client, 30, "sessions", |it| it.between(3, 5));
        self.file["clients"]["users"] = loosened(client);
        &mut self.file["clients"]["users"]
    }

    /// Adds the client `users` with a few sessions that each make many operations from time 0, and returns its settings.
    pub fn closed_client(&mut self, calls: &str, operations: Json) -> &mut Json {
        let sessions = self.between(3, 4);
        let client = self.open_client(calls, operations);
        client["arrivals"] =
            json!({ "closed": { "sessions": sessions, "think": { "exponential": { "mean": "50ms" } } } });
        remove(client, &["sessions"]);
        client
    }
}

/// Widens the limits of all guards within a value, and shortens the time for which they refuse after a failure.
fn loosened(mut value: Json) -> Json {
    let changes = [
        ("retry", json!({ "resend_writes": false })),
        ("hedge", json!({ "after": "100ms", "resend_writes": false })),
        ("circuit_breaker", json!({ "open_for": "300ms", "slow_after": "200ms" })),
        ("bulkhead", json!({ "max_concurrent": 10 })),
        ("adaptive_limit", json!({ "min": 10 })),
        ("rate_limit", json!({ "rate": "200/s", "burst": 50 })),
        ("throttle", json!({ "multiplier": 2, "over": "500ms" })),
        ("outlier_detection", json!({ "ejected_for": "300ms", "success_rate": "off" })),
    ];
    for (name, fields) in changes {
        each_with(&mut value, name, &mut |guard| {
            guard[name].as_object_mut().expect("settings").extend(fields.as_object().expect("fields").clone());
        });
    }
    each_with(&mut value, "guards", &mut |owner| {
        each_with(&mut owner["guards"], "timeout", &mut |guard| guard["timeout"] = json!("250ms"));
    });
    value
}
