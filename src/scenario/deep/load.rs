//! The clients of a recipe: their rate, their patience, their operations and their keys.
//!
//! Scripts and batch jobs stay as they are. No client gets more sessions or `resend_writes`, on which a system's correctness may
//! depend. A client with one attempt may get a driver, which repeats only reads and the writes that certainly had no effect. With a
//! single attempt, few operations would get through the faults.

use std::fmt;

use partita_kernel::{Span, Time};
use partita_load::{Arrivals, Workload};
use serde_json::{Map, Value, json};

use crate::deep::dice::{Dice, ratio, share};
use crate::deep::theme::Theme;
use crate::model::deep::SystemProfile;
use crate::model::scenario::{ClientSpec, Scenario};
use crate::reader::units::per_second;

/// The largest number of operations in one time scale.
pub(super) const HEAVY: u64 = 10;

/// A long run has at most about this many generated operations.
const MOST_OPERATIONS: u64 = 300;

/// The ending of the name of the client that takes over the reads of another.
const READER_SUFFIX: &str = "_reads";

const FEWEST_OPERATIONS: u64 = 40;
const PATIENT_ATTEMPTS: u32 = 12;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum KeyChoice {
    Own,
    /// All operations meet on one object.
    One,
    /// Operations meet often, and also on different objects, as write skew needs.
    Few,
    /// Hardly any object is written twice, so that no overwrite hides a loss.
    Many,
}

impl KeyChoice {
    fn draw(base: &Scenario, profile: &SystemProfile, theme: &Theme, has_appends: bool, dice: &mut Dice) -> Self {
        let mut names =
            base.clients.iter().flat_map(|client| operation_names(&base.resolved["clients"][&client.name]));
        if dice.percent(theme.one_key) && !names.any(|name| name == "transaction") {
            return Self::One;
        }

        let more = u64::from(profile.takes_many_keys);
        dice.weighted(&[(Self::Own, 1), (Self::Few, more), (Self::Many, if has_appends { 0 } else { more })])
    }
}

#[derive(Clone, Copy)]
pub(super) struct LoadRecipe {
    /// The mean time between two operations of all clients together.
    pub(super) interval: Span,
    /// Whether a client may send more than in the file.
    pub(super) may_exceed_rate: bool,
    /// The timeout of an attempt, for clients that are less patient than in the file.
    pub(super) attempt_timeout: Option<Span>,
    /// Whether reads come from a client of their own, which stays with a deposed leader while the writers move on.
    pub(super) has_separate_readers: bool,
    pub(super) has_appends: bool,
    pub(super) keys: KeyChoice,
    /// Whether the clients that call a store with one attempt get a driver.
    pub(super) adds_drivers: bool,
}

impl LoadRecipe {
    /// Returns the file's clients, slowed down to an interval.
    pub(super) const fn plain(interval: Span) -> Self {
        Self {
            interval,
            may_exceed_rate: false,
            attempt_timeout: None,
            has_separate_readers: false,
            has_appends: false,
            keys: KeyChoice::Own,
            adds_drivers: true,
        }
    }

    pub(super) fn draw(
        base: &Scenario,
        profile: &SystemProfile,
        theme: &Theme,
        scale: Span,
        dice: &mut Dice,
    ) -> Self {
        // The probe has tried no higher rate than that of the shortest main scale.
        let shortest = profile.main_scales.iter().copied().fold(Span::MAX, Span::min);
        let interval = share(scale, 1_000 / dice.pick(&theme.operations)).max(share(shortest, 1_000 / HEAVY));
        let interval = interval.min(share(scale, 100).max(shortest));
        let has_appends = profile.takes_appends && may_append(base) && dice.percent(theme.appends);

        // The probes for liveness inherit the timeout, so a healthy system has to answer well within it.
        let attempt_timeout = scale.max(share(profile.slowest_answer, 2_000)).max(profile.shortest_timeout);
        let is_impatient = dice.percent(theme.impatience);

        Self {
            interval,
            may_exceed_rate: profile.takes_more_load,
            attempt_timeout: is_impatient.then_some(attempt_timeout),
            has_separate_readers: dice.percent(theme.separate_readers),
            has_appends,
            keys: KeyChoice::draw(base, profile, theme, has_appends, dice),
            adds_drivers: false,
        }
    }

    /// Returns the time in which the clients start enough operations for a check.
    pub(super) fn shortest_run(&self, base: &Scenario) -> Span {
        let generated = base.clients.iter().filter(|client| is_generated(client));
        let rate: f64 = generated.map(|client| own_rate(base, client)).sum();
        let own =
            if self.may_exceed_rate || rate == 0.0 { Span::ZERO } else { Span::from_nanos((1e9 / rate) as u64) };
        share(self.interval.max(own).times(FEWEST_OPERATIONS).min(base.duration), 1_000)
    }

    /// Returns the field `clients` for a run of this length.
    pub(super) fn clients(&self, base: &Scenario, duration: Span) -> Value {
        let interval = self.interval.max(Span::from_nanos(duration.as_nanos() / MOST_OPERATIONS));
        let generated = base.clients.iter().filter(|client| is_generated(client)).count() as u64;

        let mut clients = Map::new();
        for client in &base.clients {
            let mut written = base.resolved["clients"][&client.name].clone();
            if !is_generated(client) {
                clients.insert(client.name.clone(), written);
                continue;
            }

            self.set_operations(&mut written, ratio(duration, interval));
            if self.adds_drivers && may_get_driver(base, client) {
                written.as_object_mut().and_then(|fields| fields.shift_remove("guards"));
                written["attempts"] = json!(client.written.policy.attempts);
            }
            self.set_patience(&mut written, client);

            let name_of_reader = format!("{}{READER_SUFFIX}", client.name);
            let is_split = self.has_separate_readers && may_split(base, client, &written, &name_of_reader);
            self.set_rate(&mut written, (base, client), interval.times(generated), if is_split { 2 } else { 1 });

            let reader = is_split.then(|| split_off_reader(&mut written));
            clients.insert(client.name.clone(), written);
            clients.extend(reader.map(|reader| (name_of_reader, reader)));
        }
        clients.into()
    }

    fn set_operations(&self, written: &mut Value, operations: u64) {
        if self.has_appends {
            let weight = |name: &str| written["operations"][name].as_f64().unwrap_or_default();
            written["operations"] =
                json!({ "read": weight("read"), "append": weight("write").max(weight("compare_and_set")) });
        }

        // Keys in sequence stand for new objects, such as orders.
        if written["keys"].get("sequential").is_some() {
            return;
        }
        let count = match self.keys {
            KeyChoice::Own => return,
            KeyChoice::One => 1,
            KeyChoice::Few => 3,
            KeyChoice::Many => operations.clamp(8, 200) / 2,
        };
        written["keys"] = json!({ "uniform": { "count": count } });
    }

    fn set_patience(&self, written: &mut Value, client: &ClientSpec) {
        // A lock stays with a client that has given up on it, and the rest of the run would test nothing.
        if operation_names(written).any(|name| name == "acquire") {
            return;
        }

        let own = &client.written;
        let has_driver = written.get("attempts").is_some();
        let Some(attempt) = self.attempt_timeout else {
            // Fifty quick attempts at a dead node would be most of the run's events.
            if has_driver && own.policy.attempts > PATIENT_ATTEMPTS {
                written["attempts"] = json!(PATIENT_ATTEMPTS);
                written["backoff"] = json!(own.policy.backoff.max(share(own.timeout, 50)).to_string());
            }
            return;
        };
        written["timeout"] = json!(own.timeout.min(attempt.times(2)).to_string());

        if has_driver {
            written["attempt_timeout"] =
                json!(own.policy.attempt_timeout.unwrap_or(own.timeout).min(attempt).to_string());
            written["attempts"] = json!(own.policy.attempts.min(4));
            written["backoff"] = json!(share(attempt.min(own.timeout), 250).to_string());
        }
    }

    /// Lets `parts` copies of a client together start an operation about every `interval`.
    fn set_rate(&self, written: &mut Value, (base, client): (&Scenario, &ClientSpec), interval: Span, parts: u64) {
        if let Workload::Generated(generated) = &client.written.workload
            && let Arrivals::ClosedLoop { sessions, .. } = generated.arrivals
        {
            let mean = interval.times(sessions.get().into());
            written["arrivals"]["closed"]["think"] = json!({ "exponential": { "mean": mean.to_string() } });
            return;
        }

        let mut rate = 1e9 / interval.as_nanos() as f64;
        if !self.may_exceed_rate {
            rate = rate.min(own_rate(base, client));
        }
        let per_hour = (rate * 3_600.0) as u64 / parts;
        written["arrivals"] = json!({ "poisson": format!("{}/h", per_hour.max(1)) });
    }
}

impl fmt::Display for LoadRecipe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let traits = [
            (self.attempt_timeout.is_some(), "impatient clients"),
            (self.has_separate_readers, "readers apart from writers"),
            (self.has_appends, "appends in place of writes"),
            (self.keys == KeyChoice::One, "one key"),
            (self.keys == KeyChoice::Few, "three keys"),
            (self.keys == KeyChoice::Many, "many keys"),
        ];
        write!(f, "up to one operation in {}", self.interval)?;
        traits.iter().filter(|(is_drawn, _)| *is_drawn).try_for_each(|(_, words)| write!(f, ", {words}"))
    }
}

pub(super) const fn is_generated(client: &ClientSpec) -> bool {
    matches!(client.written.workload, Workload::Generated(_)) && client.written.batch.is_none()
}

/// Behind a service that makes calls, the replica that gets a request matters more than the errors of the client.
fn may_get_driver(base: &Scenario, client: &ClientSpec) -> bool {
    !client.written.has_guards_or_balancer() && base.services[client.service].what.declaration().calls.is_empty()
}

/// Returns the rate that a client of the file is known to send: the mean of its log, or else its lowest rate.
pub(super) fn own_rate(base: &Scenario, client: &ClientSpec) -> f64 {
    match client.written.log() {
        Some(log) => log.mean_rate(),
        None => lowest_rate(&base.resolved["clients"][&client.name]["arrivals"]),
    }
}

/// Returns the lowest positive rate of an arrival process, in operations a second.
pub(super) fn lowest_rate(arrivals: &Value) -> f64 {
    match arrivals {
        Value::String(text) => per_second(text).filter(|&rate| rate > 0.0).unwrap_or(f64::MAX),
        Value::Array(items) => items.iter().map(lowest_rate).fold(f64::MAX, f64::min),
        Value::Object(fields) => fields.values().map(lowest_rate).fold(f64::MAX, f64::min),
        _ => f64::MAX,
    }
}

/// Returns the names of the operations that a client has a weight for.
pub(super) fn operation_names(written: &Value) -> impl Iterator<Item = &str> {
    let weights = written["operations"].as_object().into_iter().flatten();
    weights.filter(|(name, weight)| *name != "note" && weight.as_f64() != Some(0.0)).map(|(name, _)| name.as_str())
}

/// Whether clients only use registers, and call their stores directly. A worker may rightly repeat a write, but not an append.
pub(super) fn may_append(base: &Scenario) -> bool {
    let mut clients = base.clients.iter().map(|client| &base.resolved["clients"][&client.name]);
    let has_writes = clients.clone().any(|client| operation_names(client).any(|name| name != "read"));
    let uses_registers = clients.all(|client| {
        client.get("operations").is_some()
            && operation_names(client).all(|name| ["read", "write", "compare_and_set"].contains(&name))
    });
    has_writes && uses_registers && base.clients.iter().all(is_generated) && !base.has_calls_between_services()
}

/// Whether a client both reads and writes, and another client may take over its reads.
fn may_split(base: &Scenario, client: &ClientSpec, written: &Value, name_of_reader: &str) -> bool {
    is_mixed(written)
        && is_anonymous(base, client, written)
        && !is_taken(base, name_of_reader)
        && written.get("transactions").is_none()
}

pub(super) fn is_mixed(written: &Value) -> bool {
    operation_names(written).any(|name| name == "read") && operation_names(written).count() > 1
}

/// Whether nothing depends on the operations of a client sharing its name or its sessions.
pub(super) fn is_anonymous(base: &Scenario, client: &ClientSpec, written: &Value) -> bool {
    let has_sessions = written.get("sessions").is_some() || written["arrivals"].get("closed").is_some();
    let is_named = base.services[client.service].operated.callers.is_some()
        || base.node_links.iter().any(|&(from, to, _)| from == client.node || to == client.node);
    !has_sessions && !is_named
}

pub(super) fn is_taken(base: &Scenario, name: &str) -> bool {
    ["clients", "services"].iter().any(|part| base.resolved[part].get(name).is_some())
}

fn split_off_reader(writer: &mut Value) -> Value {
    let mut reader = writer.clone();
    reader["operations"] = json!({ "read": 1 });
    writer["operations"].as_object_mut().and_then(|weights| weights.shift_remove("read"));
    reader
}

/// Lengthens a run until the scripts and batch jobs that the file starts have started, and faults could follow.
pub(super) fn duration_with_scripts(base: &Scenario, duration: Span, scale: Span) -> Span {
    let starts = base.clients.iter().filter_map(|client| match &client.written.workload {
        Workload::Scripted(script) => script.iter().map(|operation| operation.at).max(),
        Workload::Generated(_) => client.written.batch.map(|job| job.start),
    });
    starts.map(|start| start.since(Time::ZERO).min(base.duration) + scale.times(4)).fold(duration, Span::max)
}
