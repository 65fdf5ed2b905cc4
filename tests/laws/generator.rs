//! Random valid scenarios that combine every kind, guard, step, setting of `scale`, queue setting and fault.
//!
//! Services are made from the stores upwards, and each calls only earlier ones, so there is no cycle. Limits and timeouts are near the
//! load and the latencies, so that guards act in many runs and not in all.

pub mod objectives;
mod operations;
pub mod scaling;
pub mod surroundings;
mod topics;

use partita_kernel::{Draw, SplitMix64};
use serde_json::{Map, Value as Json, json};

/// The kinds that hold objects.
pub const STORES: [&str; 6] = ["single", "majority_register", "raft", "quorum", "transactional", "primary_replica"];

/// From this case on in each thousand, nearly all scenarios last only a few seconds.
pub const FIRST_SHORT_CASE: u64 = 200;

/// The name of the switch in `if` steps.
const SWITCH: &str = "feature";

/// The scenario of a case, with faults in most cases and without a hypothesis.
pub fn scenario(case: u64) -> Json {
    let mut generator = Generator::new(case);
    let mut file = generator.file(case);
    super::applications::add_to(&mut file, case);
    super::capacity::add_to(&mut file, case);
    super::loads::add_to(&mut file, case);
    super::replication::add_to(&mut file, case);
    super::shards::add_to(&mut file, case);
    super::locks::add_to(&mut file, case);
    generator.add_custom_operations(&mut file);
    super::products::add_to(&mut file, case);
    scaling::add_to(&mut file, case);
    super::fates::add_to(&mut file, case);
    super::required_writes::add_to(&mut file, case);
    super::late_work::add_to(&mut file, case);
    super::lost_disks::add_to(&mut file, case);
    super::calls::add_to(&mut file, case);
    super::weaknesses::add_to(&mut file, case);
    super::muting::add_to(&mut file, case);
    super::open_work::add_to(&mut file, case);
    super::silence::add_to(&mut file, case);
    super::defaults::add_to(&mut file, case);
    super::measured::add_to(&mut file, case);
    file
}

/// Returns guards for the calls to a cache, which take no fallback.
pub fn cache_guards(case: u64) -> Json {
    let mut generator = Generator::new(case);
    let guards = (0..generator.between(1, 3)).map(|_| generator.guard());
    guards.filter(|guard| guard.get("fallback").is_none()).collect()
}

struct Generator {
    draws: SplitMix64,
    seconds: u64,
    services: Map<String, Json>,
    /// The services that answer reads and writes.
    callable: Vec<String>,
    queues: Vec<String>,
    /// The caches that stand beside a service.
    caches: Vec<String>,
}

impl Generator {
    fn new(case: u64) -> Self {
        Self {
            draws: SplitMix64::new(case),
            seconds: 0,
            services: Map::new(),
            callable: Vec::new(),
            queues: Vec::new(),
            caches: Vec::new(),
        }
    }

    fn percent(&mut self, share: u64) -> bool {
        self.draws.below(100) < share
    }

    fn between(&mut self, low: u64, high: u64) -> u64 {
        self.draws.in_range(low..=high)
    }

    fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        self.draws.pick(items).expect("something to pick").clone()
    }

    /// A duration in milliseconds, with a uniform logarithm.
    fn time(&mut self, low: u64, high: u64) -> Json {
        json!(format!("{}ms", self.draws.log_uniform(low, high)))
    }

    fn distribution(&mut self, low: u64, high: u64) -> Json {
        let time = self.time(low, high);
        if self.percent(50) { time } else { json!({ "exponential": { "mean": time } }) }
    }

    /// Sets a field in `share` percent of the cases.
    fn maybe<T: Into<Json>>(
        &mut self,
        object: &mut Json,
        share: u64,
        name: &str,
        value: impl FnOnce(&mut Self) -> T,
    ) {
        if self.percent(share) {
            object[name] = value(self).into();
        }
    }

    /// Turns a defence on in half of the cases. In the others, it writes the default `off` or leaves the field out.
    fn defence<T: Into<Json>>(&mut self, object: &mut Json, name: &str, off: T, on: T) {
        match self.draws.below(100) {
            0..25 => object[name] = off.into(),
            25..50 => {}
            _ => object[name] = on.into(),
        }
    }

    fn file(&mut self, case: u64) -> Json {
        // A replica that drains stops after half a minute, so some runs are longer than that. They take most of the time, so
        // they are rarer among the further cases.
        let long_runs = if case % 1_000 < FIRST_SHORT_CASE { 15 } else { 2 };
        self.seconds = if self.percent(long_runs) { self.between(40, 70) } else { self.between(3, 6) };
        for _ in 0..self.between(1, 2) {
            self.store();
        }
        for _ in 0..self.between(1, 4) {
            match self.between(0, 9) {
                0 => self.cache(),
                1 => self.cache_beside(),
                2 | 3 => self.queue(),
                _ => self.handler(None),
            }
        }
        let clients: Map<_, _> =
            (0..self.between(1, 2)).map(|number| (format!("u{number}"), self.client())).collect();
        let mut file = json!({
            "version": 1, "title": "Generated", "seed": case, "duration": format!("{}s", self.seconds), "warm_up": "1s", "settle": "3s",
            "network": { "latency": self.distribution(1, 3) }, "services": self.services.clone(), "clients": clients,
        });
        self.maybe(&mut file["network"], 10, "loss", |_| "1%");
        match self.between(0, 9) {
            0 | 1 => {}
            2 | 3 => file["swarm"] = json!(self.pick(&["calm", "harsh"])),
            _ => file["faults"] = (0..self.between(1, 3)).map(|_| self.fault()).collect(),
        }
        self.add_operations(&mut file);
        self.add_topic(&mut file);
        self.add_relay(&mut file);
        if let Some(level) = file.get("swarm").filter(|_| self.percent(50)).cloned() {
            let services: Vec<_> = self.services.keys().cloned().collect();
            file["swarm"] = json!({ "level": level, "time_factor": self.pick(&[0.1, 0.5, 3.0]) });
            self.maybe(&mut file["swarm"], 50, "of", |generator| generator.pick(&services));
        }
        file
    }

    fn add(&mut self, kind: &str, settings: Json) -> String {
        let name = format!("{}{}", &kind[..1], self.services.len());
        self.services.insert(name.clone(), json!({ kind: settings }));
        name
    }

    /// A service to call: mostly the newest, so that calls form long paths.
    fn callee(&mut self) -> String {
        let callable = self.callable.clone();
        if self.percent(65) { callable[callable.len() - 1].clone() } else { self.pick(&callable) }
    }

    fn store(&mut self) {
        // The last kind replaces others afterwards.
        let kind = self.pick(&STORES[..5]);
        let mut settings = if kind == "single" { json!({}) } else { json!({ "replicas": 3 }) };
        if kind == "raft" {
            self.maybe(&mut settings, 50, "reads", |it| it.pick(&["local", "read_index"]));
            if self.callable.is_empty() && settings["reads"] == "read_index" {
                settings["first_leader"] = json!(1);
            }
        }
        let name = self.add(kind, settings);
        self.callable.push(name);
    }

    fn cache_settings(&mut self) -> Json {
        let mut cache = json!({ "replicas": self.between(1, 3), "ttl": self.time(20, 2_000) });
        self.maybe(&mut cache, 40, "ttl_jitter", |_| "50%");
        self.maybe(&mut cache, 30, "capacity", |it| it.between(1, 4));
        self.defence(&mut cache, "coalesce", false, true);
        self.defence(&mut cache, "leases", false, true);
        cache
    }

    fn cache(&mut self) {
        let mut cache = self.cache_settings();
        (cache["of"], cache["guards"]) = (json!(self.callee()), self.guards());
        self.maybe(&mut cache, 30, "balance", Self::balance);
        self.maybe(&mut cache, 30, "stale_while_revalidate", |it| it.time(20, 2_000));
        self.maybe(&mut cache, 30, "stale_if_error", |it| it.time(20, 2_000));
        self.maybe(&mut cache, 20, "refresh_early", |_| true);
        self.maybe(&mut cache, 50, "writes", |it| {
            if it.percent(60) { json!("through") } else { json!({ "behind": it.time(10, 300) }) }
        });
        let name = self.add("cache", cache);
        self.callable.push(name);
    }

    fn cache_beside(&mut self) {
        let settings = self.cache_settings();
        let name = self.add("cache", settings);
        self.caches.push(name);
        self.handler(None);
    }

    /// A queue, its workers, and mostly a handler in front of it.
    fn queue(&mut self) {
        let replicas = self.pick(&[1, 1, 3]);
        let replies = self.pick(&["captured", "notified", "done", "polled"]);
        let mut queue =
            json!({ "replicas": replicas, "replies": replies, "visibility_timeout": self.time(50, 2_000) });
        self.maybe(&mut queue, if replies == "polled" { 100 } else { 40 }, "deduplicate_for", |it| {
            it.time(2_000, 60_000)
        });
        self.maybe(&mut queue, 40, "max_receives", |it| it.between(1, 3));
        self.maybe(&mut queue, 20, "capacity", |it| it.between(2, 50));
        self.maybe(&mut queue, 30, "order", |it| it.pick(&["by_key", "fifo"]));
        self.maybe(&mut queue, if replicas == 1 { 15 } else { 0 }, "durable", |_| false);
        let name = self.add("queue", queue);
        let mut from = json!({ "queue": name, "at_once": self.between(1, 4) });
        self.maybe(&mut from, 20, "acknowledge", |_| "before");
        self.maybe(&mut from, 25, "remember_for", |it| it.time(500, 10_000));
        self.handler(Some(from));
        self.queues.push(name.clone());
        if self.percent(70) {
            let reads = self.callee();
            let by_request = json!({ "reads": [self.call(&reads)], "writes": [self.call(&name)] });
            let front =
                self.add("handler", json!({ "replicas": 2, "guards": [], "steps": [{ "by_request": by_request }] }));
            self.callable.push(front);
        }
    }

    fn handler(&mut self, from: Option<Json>) {
        let scales = self.percent(40);
        let replicas = if scales { self.between(3, 8) } else { self.between(1, 4) };
        let gates: Vec<_> = (0..self.pick(&[0, 0, 1, 2])).map(|_| self.gate()).collect();
        let mut handler = json!({ "replicas": replicas, "guards": gates, "steps": self.steps(2) });
        if self.percent(30) {
            handler["max_concurrent"] = json!(self.between(1, 8));
            self.line(&mut handler);
        }
        self.defence(&mut handler, "deadlines", "ignore", "propagate");
        let is_worker = from.is_some();
        if let Some(from) = from {
            handler["from"] = from;
        }
        let name = self.add("handler", handler);
        let mut service = self.services[&name].take();
        self.maybe(
            &mut service,
            25,
            "host",
            |it| json!({ "cores": it.between(1, 3), "cpu": it.pick(&["0s", "200us"]) }),
        );
        if scales {
            service["scale"] = self.scale(is_worker);
        }
        self.services[&name] = service;
        if !is_worker {
            self.callable.push(name);
        }
    }

    fn scale(&mut self, is_worker: bool) -> Json {
        let target = match self.between(0, if is_worker { 3 } else { 1 }) {
            0 => json!({ "busy": format!("{}%", self.draws.log_uniform(2, 70)) }),
            1 => json!({ "requests": 1 }),
            _ => json!({ "messages": self.between(1, 5) }),
        };
        let mut scale = json!({
            "min": self.between(1, 3), "target": target, "every": self.time(100, 1_000), "ready_after": self.time(10, 2_000),
            "stabilize_down": self.pick(&["0s", "0s", "1s"]), "callers_learn_after": self.pick(&["0s", "100ms", "1s"]),
        });
        self.maybe(&mut scale, 30, "tolerance", |_| 0);
        scale
    }

    /// Steps of which the last one calls a service on every path.
    fn steps(&mut self, depth: u32) -> Json {
        let mut steps = Vec::new();
        if self.percent(60) {
            steps.push(json!({ "work": self.distribution(1, 25) }));
        }
        if self.percent(40) {
            let mut wait = json!({ "wait": self.distribution(1, 150) });
            self.maybe(&mut wait, 20, "per_request", |_| "1ms");
            steps.push(wait);
        }
        if self.percent(6) {
            steps.push(json!({ "understands": self.between(0, 2) }));
        }
        steps.push(match if depth > 0 { self.between(0, 11) } else { 11 } {
            0 => json!({ "all": [self.steps(depth - 1), self.steps(0)], "required": self.seconds.is_multiple_of(2) }),
            1 => json!({ "by_request": { "reads": self.steps(depth - 1), "writes": self.steps(depth - 1) } }),
            2 => json!({ "if": { "switch": SWITCH, "then": self.steps(depth - 1), "else": self.steps(0) } }),
            _ => {
                let callee = self.callee();
                self.call(&callee)
            }
        });
        steps.into()
    }

    fn call(&mut self, service: &str) -> Json {
        let mut call = json!({ "call": service, "guards": self.guards() });
        self.maybe(&mut call, 40, "balance", Self::balance);
        self.maybe(&mut call, 8, "version", |it| it.between(1, 2));
        let caches = self.caches.clone();
        self.maybe(&mut call, if caches.is_empty() { 0 } else { 70 }, "cache", |it| it.pick(&caches));
        call
    }

    fn balance(&mut self) -> Json {
        let mut balance = json!({ "by": self.pick(&["round_robin", "random", "least_request", "two_choices", "by_key", "peak_ewma"]) });
        self.maybe(&mut balance, 30, "slow_start", |it| it.time(200, 5_000));
        self.maybe(&mut balance, 50, "outlier_detection", |it| {
            json!({
                "consecutive_failures": it.between(1, 5), "ejected_for": it.time(100, 3_000),
                "max_ejected": it.pick(&[0.1, 0.5, 1.0]), "panic_below": it.pick(&[0.0, 0.5]),
                "success_rate": { "interval": "500ms", "min_replicas": 2, "min_requests": 3, "deviations": 1 },
            })
        });
        balance
    }

    fn guards(&mut self) -> Json {
        (0..self.pick(&[0, 1, 1, 2, 2, 3, 4])).map(|_| self.guard()).collect()
    }

    fn guard(&mut self) -> Json {
        let (name, mut settings) = match self.between(0, 9) {
            0 | 1 => return json!({ "timeout": self.time(20, 1_000) }),
            2 | 3 => {
                let jitter = self.pick(&["none", "full", "equal", "decorrelated"]);
                (
                    "retry",
                    json!({ "attempts": self.between(2, 4), "backoff": { "initial": self.time(5, 300), "jitter": jitter } }),
                )
            }
            4 => (
                "hedge",
                json!({ "after": if self.percent(80) { self.time(5, 200) } else { json!("p90") }, "attempts": self.between(2, 3) }),
            ),
            5 => ("fallback", json!({ "writes": self.percent(30) })),
            _ => return self.gate(),
        };
        if name != "fallback" {
            self.maybe(&mut settings, 40, "resend_writes", |_| true);
            self.maybe(
                &mut settings,
                30,
                "budget",
                |it| json!({ "share": 0.2, "at_least": it.between(0, 2), "over": "2s" }),
            );
        }
        self.maybe(&mut settings, 25, "on", Self::failures);
        json!({ name: settings })
    }

    fn gate(&mut self) -> Json {
        match self.between(0, 4) {
            0 => {
                let window = if self.percent(50) { json!(self.between(2, 20)) } else { self.time(200, 2_000) };
                let mut breaker = json!({
                    "window": window, "min_calls": self.between(2, 10), "open_for": self.time(50, 2_000), "half_open_calls": self.between(1, 4),
                });
                self.maybe(&mut breaker, 30, "half_open_for", |it| it.time(50, 1_000));
                self.maybe(&mut breaker, 20, "slow_after", |it| it.time(20, 500));
                self.maybe(&mut breaker, 25, "on", Self::failures);
                json!({ "circuit_breaker": breaker })
            }
            1 => {
                let mut bulkhead = json!({ "max_concurrent": self.between(1, 10) });
                self.line(&mut bulkhead);
                json!({ "bulkhead": bulkhead })
            }
            2 => {
                json!({ "adaptive_limit": { "algorithm": self.pick(&["gradient", "vegas", "aimd"]), "min": self.between(1, 10) } })
            }
            3 => {
                let mut limit =
                    json!({ "rate": format!("{}/s", self.between(5, 100)), "burst": self.between(1, 10) });
                self.maybe(&mut limit, 50, "max_wait", |it| it.time(10, 2_000));
                json!({ "rate_limit": limit })
            }
            _ => json!({ "throttle": { "multiplier": self.pick(&[1.0, 1.5, 2.0]), "over": self.time(500, 5_000) } }),
        }
    }

    /// The settings of a waiting line.
    fn line(&mut self, limit: &mut Json) {
        self.maybe(limit, 70, "max_waiting", |it| it.between(0, 20));
        self.maybe(limit, 30, "max_wait", |it| it.time(10, 500));
        self.maybe(limit, 25, "order", |_| "adaptive_lifo");
        self.maybe(limit, 20, "codel", |_| json!({}));
    }

    fn failures(&mut self) -> Json {
        let mut kinds = ["timeout", "unavailable", "overloaded", "lost", "rejected"];
        self.draws.shuffle(&mut kinds);
        json!(kinds[..self.between(1, 4) as usize])
    }

    fn client(&mut self) -> Json {
        let queues = self.queues.clone();
        let sends = !queues.is_empty() && self.percent(40);
        let rate = format!("{}/s", self.between(60, 240).div_ceil(self.seconds));
        let arrivals = match self.between(0, 4) {
            0 => json!({ "closed": { "sessions": self.between(1, 4), "think": format!("{}ms", 20 * self.seconds) } }),
            1 => json!({ "constant": rate }),
            _ => json!({ "poisson": rate }),
        };
        let mut client = json!({
            "calls": if sends { self.pick(&queues) } else { self.callee() },
            "operations": if sends { json!({ "write": 1 }) } else { json!({ "read": self.between(1, 3), "write": 1 }) },
            "arrivals": arrivals, "keys": { "uniform": { "count": self.between(1, 8) } }, "timeout": self.time(200, 3_000),
        });
        if self.percent(70) {
            client["guards"] = self.guards();
            self.maybe(&mut client, 40, "balance", Self::balance);
        } else {
            self.maybe(&mut client, 30, "attempts", |it| it.between(1, 3));
            self.maybe(&mut client, 30, "attempt_timeout", |it| it.time(50, 200));
            self.maybe(&mut client, 30, "resend_writes", |_| true);
        }
        client
    }

    /// A replica that runs from the start.
    fn replica(&mut self) -> String {
        let names: Vec<_> = self.services.keys().cloned().collect();
        let name = self.pick(&names);
        let service = &self.services[&name];
        let settings = service.as_object().and_then(|service| service.values().next()).expect("a kind");
        let count = service["scale"]["min"].as_u64().or(settings["replicas"].as_u64()).unwrap_or(1);
        format!("{name}-{}", self.between(0, count - 1))
    }

    /// A listed fault. `swarm` brings the other families.
    fn fault(&mut self) -> Json {
        let node = self.replica();
        let (family, mut settings) = match self.between(0, 11) {
            0..=2 => ("crash", json!({ "where": [node], "silent": self.percent(40) })),
            3 => ("crash", json!({ "where": ["u0"] })),
            4 => ("pause", json!({ "where": [node] })),
            5 => ("slow", json!({ "where": [node], "cpu": 10, "network": 20 })),
            6 => ("partition", json!({ "from": ["u0"], "to": [node] })),
            7 => ("loss", json!({ "share": "10%" })),
            8 => ("connections", json!({ "share": "20%", "how": self.pick(&["refuse", "reset"]) })),
            9 => ("clock_drift", json!({ "where": [node], "rate": "5%" })),
            10 => ("switch", json!({ "where": [node], "name": SWITCH })),
            _ => ("surge", json!({ "where": ["u0"], "factor": self.between(2, 4) })),
        };
        let length = self.seconds * 1_000;
        settings["at"] = json!(format!("{}ms", self.between(0, length / 2)));
        self.maybe(&mut settings, 85, "for", |it| it.time(length / 20, length / 2));
        json!({ family: settings, "may_miss": true })
    }
}

#[cfg(test)]
mod tests {
    use partita::scenario::{Registry, Scenario};

    use super::*;

    /// A feature that the format has and the generator lacks fails here.
    #[test]
    fn every_kind_guard_step_and_setting_is_generated() {
        let text: String = (0..300).map(|case| scenario(case).to_string()).collect();
        let schema = Scenario::plain_schema(&Registry::standard());
        let service = &schema["properties"]["services"]["additionalProperties"]["properties"];
        let (definitions, registry) = (&schema["$defs"], Registry::standard());
        let settings = ["handler", "cache", "queue", "scale", "tcp"].map(|name| &service[name]);
        let mut names: Vec<_> = registry.names().map(|(name, _)| name).collect();
        for shape in
            settings.into_iter().chain([&definitions["step"], &definitions["guard"], &definitions["balance"]])
        {
            let forms = shape["anyOf"].as_array().map_or(std::slice::from_ref(shape), Vec::as_slice);
            let fields = forms.iter().find_map(|form| form["properties"].as_object()).expect("fields");
            names.extend(fields.keys().map(String::as_str).filter(|&name| name != "note"));
        }
        names.retain(|name| !text.contains(&format!("\"{name}\":")));
        assert_eq!(names, [""; 0]);
    }
}
