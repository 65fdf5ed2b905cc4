//! Faults of services that scale, and the `drain` of their autoscalers.

use serde_json::{Value as Json, json};

use super::super::members;
use super::Generator;
use super::surroundings::{Layer, Surroundings};

/// Lets some autoscalers of a generated scenario drain, and adds faults of all their replicas if the scenario lists faults.
pub fn add_to(file: &mut Json, case: u64) {
    let mut generator = Generator::new(!case ^ 0x7363_616c);

    let mut added = Vec::new();
    for (name, service) in members(&mut file["services"]).filter(|(_, service)| service.get("scale").is_some()) {
        generator.maybe(&mut service["scale"], 40, "drain", Generator::drain);
        if generator.percent(50) {
            added.push(generator.fault_of_all(name));
        }
    }

    if let Some(faults) = file.get_mut("faults").and_then(Json::as_array_mut) {
        faults.append(&mut added);
    }
}

/// Returns a scenario of 4 s without faults, in which `api` calls `db` and scales in both directions. The load comes in two waves,
/// from 1 s to 1.8 s and from 2.8 s on.
pub fn swinging_service(case: u64) -> Json {
    let mut generator = Generator::new(!case ^ 0x7377_696e);
    let mut surroundings = Surroundings::new(case);

    surroundings.store("db", &["single", "primary_replica"]);
    let steps = json!([{ "wait": generator.time(80, 200) }, surroundings.call("db")]);
    surroundings.service("api", "handler", json!({ "replicas": generator.between(5, 12), "steps": steps }));

    let entry = surroundings.front("api", &[Layer::Handler]);
    let client = surroundings.open_client(&entry, json!({ "read": 1, "write": 1 }));
    client["arrivals"]["schedule"]["rates"] = json!([{ "at": "1s", "rate": "60/s" }, { "at": "1800ms", "rate": "5/s" }, { "at": "2800ms", "rate": "60/s" }]);

    let mut scale = json!({
        "min": generator.between(1, 3), "target": { "requests": 1 }, "every": generator.time(100, 300),
        "ready_after": generator.time(10, 300), "stabilize_down": "0s", "callers_learn_after": generator.pick(&["0s", "100ms"]),
    });
    generator.maybe(&mut scale, 50, "drain", Generator::drain);
    surroundings.file["services"]["api"]["scale"] = scale;
    surroundings.file
}

impl Generator {
    fn drain(&mut self) -> Json {
        json!({ "delay": self.time(10, 300), "grace": self.time(300, 2_000) })
    }

    fn fault_of_all(&mut self, service: &str) -> Json {
        let all = json!({ "all": { "of": service } });
        let (family, mut settings) = match self.between(0, 5) {
            0 => ("partition", json!({ "links": { "of": all } })),
            1 => ("slow", json!({ "where": all, "cpu": 10 })),
            2 => ("errors", json!({ "where": all, "share": "50%" })),
            3 => ("clock_drift", json!({ "where": all, "rate": "5%" })),
            4 => ("pause", json!({ "where": all })),
            _ => ("crash", json!({ "where": all })),
        };
        settings["at"] = self.time(200, 1_500);
        settings["for"] = self.time(500, 1_500);

        let mut fault = json!({ family: settings, "may_miss": true });
        if matches!(family, "pause" | "crash") {
            self.maybe(&mut fault, 60, "keep", |it| it.between(1, 2));
        }
        fault
    }
}
