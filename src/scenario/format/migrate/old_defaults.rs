//! The defaults of earlier revisions, as the fields that mean the same today.
//!
//! The file has not been validated yet, so anything of an unexpected shape is left to the reader. Each change may be made twice,
//! because several places may refer to one parameter.

use serde_json::{Map, Value, json};

use crate::format::clients::DRIVER_FIELDS;

type Object = Map<String, Value>;

/// The time after which a handler ended a call without a timeout or a deadline.
const CALL_LIMIT: &str = "60s";

/// The time after which a cache ended a refresh or a delayed write without a timeout.
const BACKGROUND_LIMIT: &str = "10s";

/// Writes the value that each default had up to revision 11, if a scenario leaves it out.
pub(super) fn write_into(file: &mut Value) {
    let Value::Object(file) = file else { return };
    let mut walk = Walk::taking_parameters_of(file);

    set_default(file, "final_reads", json!(false));
    set_default(file, "network", json!({}));
    walk.object(file.get_mut("network"), &|_, network| migrate_network(network));
    walk.each(file.get_mut("clients"), &|_, client| migrate_client(client));
    walk.each(file.get_mut("services"), &Walk::service);

    // An upgrade and a wrong setting have the settings of a kind in their field `to`.
    for list in ["faults", "nemesis"] {
        walk.each(file.get_mut(list), &|walk, fault| {
            for family in fault.values_mut() {
                walk.object(Some(family), &|walk, settings| walk.object(settings.get_mut("to"), &Walk::service));
            }
        });
    }
    walk.return_parameters_to(file);
}

/// Lets each limit on `busy` apply to the mean of the replicas, as it did by default up to revision 22.
pub(super) fn judge_means_of_replicas(file: &mut Value) {
    let Value::Object(file) = file else { return };
    let mut walk = Walk::taking_parameters_of(file);
    walk.means_of_replicas(file.get_mut("hypothesis"));
    walk.return_parameters_to(file);
}

fn set_default(object: &mut Object, name: &str, value: Value) {
    object.entry(name).or_insert(value);
}

fn migrate_network(network: &mut Object) {
    set_default(network, "tcp", json!(false));
    if network.get("between").is_some_and(|pairs| *pairs != json!([])) {
        set_default(network, "latency", json!("1ms"));
    }
}

fn migrate_client(client: &mut Object) {
    // A resolved client had the defaults of the driver even beside guards, where they had no effect.
    if client.contains_key("guards") {
        client.retain(|name, _| !DRIVER_FIELDS.contains(&name.as_str()));
    } else {
        set_default(client, "attempts", json!(5));
    }

    set_default(client, "timeout", json!("1s"));
    if client.contains_key("arrivals") {
        set_default(client, "keys", json!("single"));
    }
}

/// A walk through a file that follows each reference to a parameter, to all values that the parameter may have.
struct Walk {
    parameters: Value,
    variants: Value,
}

impl Walk {
    fn taking_parameters_of(file: &mut Object) -> Self {
        let mut take = |name| file.get_mut(name).map(Value::take).unwrap_or_default();
        Self { parameters: take("parameters"), variants: take("variants") }
    }

    fn return_parameters_to(self, file: &mut Object) {
        for (name, value) in [("parameters", self.parameters), ("variants", self.variants)] {
            file.entry(name).and_modify(|field| *field = value);
        }
    }

    /// Changes a value, or the values of the parameter that stands for it. A parameter's value refers to no other parameter.
    fn value(&mut self, value: Option<&mut Value>, change: &dyn Fn(&mut Self, &mut Value)) {
        let Some(value) = value else { return };
        let Some(name) = value.as_str().and_then(|text| text.strip_prefix('$')) else { return change(self, value) };

        let variants = self.variants.as_object_mut().into_iter().flat_map(Map::values_mut);
        for declared in variants.chain([&mut self.parameters]).filter_map(|values| values.get_mut(name)) {
            change(&mut Self { parameters: Value::Null, variants: Value::Null }, declared);
        }
    }

    fn object(&mut self, value: Option<&mut Value>, change: &dyn Fn(&mut Self, &mut Object)) {
        self.value(value, &|walk, value| value.as_object_mut().into_iter().for_each(|object| change(walk, object)));
    }

    /// Changes each object in a list or a map.
    fn each(&mut self, collection: Option<&mut Value>, change: &dyn Fn(&mut Self, &mut Object)) {
        self.value(collection, &|walk, collection| {
            children(collection).into_iter().for_each(|child| walk.object(Some(child), change));
        });
    }

    /// Changes each `busy` in a part of a hypothesis, however deeply it is nested.
    fn means_of_replicas(&mut self, part: Option<&mut Value>) {
        self.value(part, &|walk, part| match part.get_mut("busy") {
            Some(busy) => walk.object(Some(busy), &|_, busy| set_default(busy, "each", json!(false))),
            None => children(part).into_iter().for_each(|child| walk.means_of_replicas(Some(child))),
        });
    }

    fn service(&mut self, service: &mut Object) {
        self.object(service.get_mut("handler"), &Self::handler);
        self.object(service.get_mut("cache"), &Self::cache);
        self.object(service.get_mut("topic"), &|_, topic| set_default(topic, "deduplicate_for", json!("2m")));
        self.object(service.get_mut("process"), &|_, process| set_default(process, "wrong_clocks", json!(false)));
    }

    fn handler(&mut self, handler: &mut Object) {
        set_default(handler, "deadlines", json!("propagate"));
        self.object(handler.get_mut("health"), &|walk, health| {
            for probe in ["readiness", "liveness"] {
                walk.object(health.get_mut(probe), &|_, probe| set_default(probe, "phase", json!("even")));
            }
        });

        // Every request had a deadline, so only messages and handlers that ignored deadlines could meet the limit.
        if handler.contains_key("from") || handler["deadlines"] != "propagate" {
            let dependencies = handler.get("dependencies").cloned().unwrap_or_default();
            self.limit_calls(handler.get_mut("steps"), &dependencies);
        }
    }

    /// Gives the limit to each call among some steps, however deeply they are nested.
    fn limit_calls(&mut self, steps: Option<&mut Value>, dependencies: &Value) {
        self.value(steps, &|walk, value| {
            if let Value::Object(step) = value {
                if let Some(callee) = step.get("call").and_then(Value::as_str) {
                    if !has_timeout(&dependencies[callee]["guards"]) {
                        walk.limit(step, CALL_LIMIT);
                    }
                    return;
                }
                walk.object(step.get_mut("locked"), &|walk, locked| walk.limit(locked, CALL_LIMIT));
            }
            children(value).into_iter().for_each(|child| walk.limit_calls(Some(child), dependencies));
        });
    }

    fn cache(&mut self, cache: &mut Object) {
        set_default(cache, "coalesce", json!(true));
        set_default(cache, "leases", json!(true));

        let has_background_calls = cache.get("stale_while_revalidate").is_some_and(|time| time != "0s")
            || cache.get("refresh_early").is_some_and(|is_on| is_on != false)
            || cache.get("writes").is_some_and(|policy| policy.get("behind").is_some());
        if has_background_calls {
            self.limit(cache, BACKGROUND_LIMIT);
        }
    }

    /// Adds an outermost timeout to the guards of a call, unless they have one.
    fn limit(&mut self, call: &mut Object, limit: &str) {
        set_default(call, "guards", json!([]));
        self.value(call.get_mut("guards"), &|_, guards| {
            if !has_timeout(guards)
                && let Value::Array(guards) = guards
            {
                guards.insert(0, json!({ "timeout": limit }));
            }
        });
    }
}

fn has_timeout(guards: &Value) -> bool {
    guards.as_array().is_some_and(|guards| guards.iter().any(|guard| guard.get("timeout").is_some()))
}

fn children(value: &mut Value) -> Vec<&mut Value> {
    match value {
        Value::Array(items) => items.iter_mut().collect(),
        Value::Object(fields) => fields.values_mut().collect(),
        _ => Vec::new(),
    }
}
