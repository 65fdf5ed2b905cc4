//! Settings with which services are operated: heartbeats, queues for dead letters, zones, batch jobs, health probes and an
//! operator's requests.
//!
//! They are added to a finished scenario, so they shift none of its other draws.

use serde_json::{Map, Value as Json, json};

use super::super::{each_with, members};
use super::Generator;

impl Generator {
    pub(super) fn add_operations(&mut self, file: &mut Json) {
        for queue in self.queues.clone() {
            self.dead_letters(&queue, &mut file["services"]);
        }
        each_with(&mut file["services"], "from", &mut |handler| {
            if handler["from"].get("queue").is_some() {
                self.maybe(&mut handler["from"], 40, "heartbeat", Self::heartbeat);
            }
        });
        if self.percent(20) {
            let mut job = file["clients"]["u0"].clone();
            let (items, sessions) = (self.between(1, 100), self.between(1, 4));
            job["arrivals"] =
                json!({ "batch": { "items": items, "sessions": sessions, "at": self.time(500, 2_500) } });
            file["clients"]["job"] = job;
        }
        // A probe calls an earlier service.
        let mut earlier = Vec::new();
        for (name, service) in members(&mut file["services"]) {
            let scales = service.get("scale").is_some();
            if let Some(handler) = service.get_mut("handler") {
                self.maybe(handler, 25, "health", |it| it.health(&earlier, scales));
            }
            earlier.extend(self.callable.contains(name).then(|| name.clone()));
        }
        if self.percent(30) {
            self.zones(file);
        }
    }

    /// Clients of `raft` also ask it to transfer the leadership. Such a request has no key to choose a shard.
    pub(super) fn add_custom_operations(&mut self, file: &mut Json) {
        let services = file["services"].clone();
        for (_, client) in members(&mut file["clients"]) {
            let callee = &services[client["calls"].as_str().expect("a name")];
            let has_weights = client["operations"].get("write").is_some();
            if callee.get("raft").is_some() && callee.get("shards").is_none() && has_weights && self.percent(60) {
                client["operations"]["custom"] =
                    json!({ "transfer_leadership": { "weight": 0.1, "body": "{0..3}" } });
            }
        }
    }

    pub(super) fn health(&mut self, callable: &[String], scales: bool) -> Json {
        let (mut health, probes) = (json!({}), self.between(0, 3));
        if probes > 0 {
            health["readiness"] = self.probe(callable);
            self.maybe(&mut health["readiness"], 30, "success_threshold", |_| 2);
        }
        if probes < 2 {
            health["liveness"] = self.probe(callable);
            self.maybe(&mut health["liveness"], 70, "backoff", |it| it.time(10, 500));
        }
        self.maybe(&mut health, 30, "if_none", |_| "all");
        self.maybe(&mut health, if scales { 0 } else { 70 }, "callers_learn_after", |it| it.pick(&["0s", "100ms"]));
        health
    }

    fn probe(&mut self, callable: &[String]) -> Json {
        let mut steps = Vec::new();
        if self.percent(30) {
            steps.push(json!({ "work": self.distribution(1, 10) }));
        }
        if self.percent(60) {
            steps.push(json!({ "call": self.pick(callable), "guards": self.guards() }));
        }
        let period = self.time(30 * self.seconds, 200 * self.seconds);
        let mut probe = json!({
            "period": period, "timeout": self.time(20, 1_000), "failure_threshold": self.between(1, 3), "steps": steps,
        });
        self.maybe(&mut probe, 40, "initial_delay", |it| it.time(100, 1_000));
        probe
    }

    /// Two zones, and callers that prefer their own.
    fn zones(&mut self, file: &mut Json) {
        let services = members(&mut file["services"]);
        let placement: Map<_, _> = services.map(|(name, _)| (name.clone(), json!(["a", "b"]))).collect();
        file["hosts"] = json!({ "zones": { "a": {}, "b": {} }, "placement": placement });
        members(&mut file["clients"]).for_each(|(_, client)| client["zone"] = json!(self.pick(&["a", "b"])));
        each_with(file, "balance", &mut |caller| self.maybe(&mut caller["balance"], 80, "prefer_zone", |_| true));
    }

    fn heartbeat(&mut self) -> Json {
        let every = self.time(10, 300);
        if self.percent(70) { every } else { json!({ "every": every, "for_at_most": self.time(50, 1_000) }) }
    }

    /// A second queue for the dead letters of a queue, mostly with workers like those of the first.
    fn dead_letters(&mut self, queue: &str, services: &mut Json) {
        if services[queue]["queue"].get("max_receives").is_none() || self.percent(25) {
            return;
        }
        let name = format!("{queue}dead");
        services[queue]["queue"]["dead_letters_to"] = json!(name);
        let mut settings = json!({ "replicas": self.pick(&[1, 1, 3]), "visibility_timeout": self.time(200, 2_000) });
        self.maybe(&mut settings, 40, "deduplicate_for", |_| "1m");
        self.maybe(&mut settings, 20, "capacity", |it| it.between(1, 5));
        services[&name] = json!({ "queue": settings });
        let all = services.as_object().expect("services").values();
        let workers = all.map(|service| &service["handler"]).find(|handler| handler["from"]["queue"] == queue);
        let mut workers = workers.expect("workers").clone();
        workers["from"]["queue"] = json!(name);
        if self.percent(70) {
            services[format!("{queue}repair")] = json!({ "handler": workers });
        }
    }
}
