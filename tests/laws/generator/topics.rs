//! Topics, change feeds and their consumer groups. They are added to a finished scenario, so they shift none of its other draws.

use serde_json::{Value as Json, json};

use super::super::members;
use super::Generator;

impl Generator {
    /// In a quarter of the cases, adds a topic with one or two groups and a client that publishes, perhaps through a handler.
    pub(super) fn add_topic(&mut self, file: &mut Json) {
        if !self.percent(25) {
            return;
        }
        let mut topic = json!({ "replicas": self.pick(&[1, 1, 3]), "partitions": self.between(1, 4) });
        self.maybe(&mut topic, 25, "keep_for", |it| it.time(300, 3_000));
        if !self.percent(30) {
            topic["deduplicate_for"] = json!("2m");
        }
        let known = self.services.len();
        let name = self.add("topic", topic);
        for group in 0..self.between(1, 2) {
            let mut from = self.member();
            (from["topic"], from["group"]) = (json!(name), json!(format!("g{group}")));
            self.handler(Some(from));
        }
        self.queues = vec![name.clone()];
        let mut client = self.client();
        (client["calls"], client["operations"]) = (json!(name), json!({ "write": 1 }));
        if self.percent(50) {
            let steps = json!([self.call(&name)]);
            client["calls"] = json!(self.add("handler", json!({ "replicas": 2, "guards": [], "steps": steps })));
        }
        self.attach((known, "publisher", client), file);
    }

    /// In a seventh of the cases, adds a store with a client of its own, and a relay that follows its changes.
    pub(super) fn add_relay(&mut self, file: &mut Json) {
        if !self.percent(14) {
            return;
        }
        let known = self.services.len();
        let mut store = json!({ "replicas": 3 });
        self.maybe(&mut store, 50, "wait_for", |_| json!({ "replicas": 1 }));
        self.maybe(&mut store, 70, "failover", |_| json!({ "after": "500ms" }));
        let name = self.add("primary_replica", store);
        let mut from = self.member();
        from["changes"] = json!(name);
        self.handler(Some(from));
        let mut client = self.client();
        client["calls"] = json!(name);
        self.attach((known, "writer", client), file);
    }

    /// Puts the services from a place on into the file, with a client and a fault for one of the first two.
    fn attach(&mut self, (known, name, mut client): (usize, &str, Json), file: &mut Json) {
        if let Some((_, first)) = members(&mut file["clients"]).next().filter(|(_, it)| it.get("zone").is_some()) {
            client["zone"] = first["zone"].clone();
        }
        file["clients"][name] = client;
        for (name, service) in self.services.iter().skip(known) {
            file["services"][name] = service.clone();
        }
        let place = known + self.between(0, 1) as usize;
        let victim = self.services.keys().nth(place).map(|name| format!("{name}-0"));
        let family = self.pick(&["crash", "pause"]);
        let fault =
            json!({ family: { "where": [victim], "at": "1500ms", "for": self.time(100, 2_000) }, "may_miss": true });
        file.get_mut("faults").and_then(Json::as_array_mut).into_iter().for_each(|all| all.push(fault.clone()));
    }

    /// The settings of a group's member.
    fn member(&mut self) -> Json {
        let mut from = json!({
            "at_once": self.between(1, 3), "batch": self.pick(&[1, 5, 500]), "max_poll": self.time(200, 5_000),
            "session_timeout": self.time(500, 3_000),
        });
        self.maybe(&mut from, 80, "commit_every", |it| it.pick(&["0s", "300ms"]));
        self.maybe(&mut from, 30, "on_failure", |_| "skip");
        self.maybe(&mut from, 20, "acknowledge", |_| "before");
        self.maybe(&mut from, 25, "remember_for", |it| it.time(500, 10_000));
        from
    }
}
