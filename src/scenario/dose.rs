//! Fault templates: the frequency, length and strength with which `chaos` and `swarm` use a family of faults, and the eligible services.

use serde_json::{Value, json};

use partita_kernel::Span;
use partita_store::{Crashes, Tolerance};

use super::units::duration;

/// The calm, the realistic and the harsh value of a number.
pub(super) type Knob = [u64; 3];

/// A use of a family by `chaos` and `swarm`.
#[derive(Clone, Copy)]
pub(super) struct FaultTemplate {
    /// Its name, a part of the names of its nemeses.
    pub(super) name: &'static str,
    /// Whether a service tolerates it.
    pub(super) tolerated: fn(&ChaosTarget<'_>) -> bool,
    /// The mean number of faults in a run.
    pub(super) faults: Knob,
    /// The mean length of a fault in milliseconds; `None` if it ends by itself.
    pub(super) lasts_ms: Option<Knob>,
    /// The strength of a fault, with its unit.
    pub(super) strength: Option<(Knob, &'static str)>,
    /// When it spares a majority of the service.
    pub(super) keeps: Keeps,
    /// Whether its faults do not overlap, because their factors would multiply.
    pub(super) one_at_a_time: bool,
    /// The fields of a fault, for a service and a strength.
    pub(super) settings: fn(&ChaosTarget<'_>, u64) -> Value,
}

/// A template with the most frequent numbers, which takes no node out.
pub(super) const fn template(
    name: &'static str,
    tolerated: fn(&ChaosTarget<'_>) -> bool,
    settings: fn(&ChaosTarget<'_>, u64) -> Value,
) -> FaultTemplate {
    FaultTemplate {
        name,
        tolerated,
        faults: [1, 2, 6],
        lasts_ms: Some([500, 2_000, 5_000]),
        strength: None,
        keeps: Keeps::Needless,
        one_at_a_time: false,
        settings,
    }
}

/// When a template spares a majority of a service.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Keeps {
    /// Unless the chaos is harsh and the service tolerates a crash of all replicas.
    AsTolerated,
    /// Unless the chaos is harsh.
    UnlessHarsh,
    /// Never: it takes no node out.
    Needless,
}

/// A service under chaos.
pub(super) struct ChaosTarget<'a> {
    pub(super) name: &'a str,
    pub(super) tolerance: Tolerance,
    /// Whether its hosts synchronize their clocks.
    pub(super) has_time_servers: bool,
    /// Whether its wall clocks report a bound on their error.
    pub(super) claims_errors: bool,
    pub(super) reads_wall_clock: bool,
    pub(super) replicas: u32,
    /// The memory in bytes that a replica needs for the clients' objects, if its kind states it.
    pub(super) memory: Option<u64>,
    /// The replicas of each zone, if there are several zones.
    pub(super) zones: Vec<Vec<String>>,
    /// The clients that call it.
    pub(super) clients: Vec<&'a str>,
    /// Whether it calls other services.
    pub(super) is_in_front: bool,
    /// The name of its kind.
    pub(super) kind: &'a str,
    /// Its settings in the file, with all defaults.
    pub(super) written: &'a Value,
}

impl ChaosTarget<'_> {
    /// The switches of its steps, in the order of the file.
    pub(super) fn switches(&self) -> Vec<&str> {
        fn gather<'v>(value: &'v Value, found: &mut Vec<&'v str>) {
            match value {
                Value::Array(list) => list.iter().for_each(|value| gather(value, found)),
                Value::Object(fields) => {
                    found.extend(fields.get("if").and_then(|step| step["switch"].as_str()));
                    fields.values().for_each(|value| gather(value, found));
                }
                _ => {}
            }
        }
        let mut found = Vec::new();
        gather(self.written, &mut found);
        found
    }

    pub(super) fn one(&self) -> Value {
        json!({ "one": { "of": self.name } })
    }

    pub(super) fn all(&self) -> Value {
        json!({ "all": { "of": self.name } })
    }

    /// Its settings with longer timings, as far as these may differ between replicas.
    pub(super) fn slower(&self, times: u64) -> Value {
        let mut settings = self.written[self.kind].clone();
        for name in self.tolerance.timings {
            if let Some(span) = settings.pointer_mut(&format!("/{name}"))
                && let Some(Ok(read)) = span.as_str().map(duration)
            {
                *span = json!(Span::from_nanos(read.as_nanos().saturating_mul(times)).to_string());
            }
        }
        json!({ self.kind: settings })
    }
}

pub(super) fn crashes(of: &ChaosTarget<'_>) -> bool {
    of.tolerance.crashes != Crashes::None
}

pub(super) const fn pauses(of: &ChaosTarget<'_>) -> bool {
    of.tolerance.pauses
}

pub(super) const fn partitions(of: &ChaosTarget<'_>) -> bool {
    of.tolerance.partitions
}

pub(super) const fn messages(of: &ChaosTarget<'_>) -> bool {
    of.tolerance.messages
}

/// Faults of messages among replicas, which need more than one.
pub(super) const fn among(of: &ChaosTarget<'_>) -> bool {
    messages(of) && of.replicas > 1
}

pub(super) const fn clocks(of: &ChaosTarget<'_>) -> bool {
    of.tolerance.clocks && of.reads_wall_clock
}

pub(super) const fn damage(of: &ChaosTarget<'_>) -> bool {
    of.tolerance.damage
}
