//! Fault templates: the frequency, length and strength with which `chaos` and `swarm` use a family of faults, and the eligible services.

use serde_json::{Value, json};

use partita_kernel::Span;
use partita_store::{Crashes, Tolerance};

use crate::reader::units::duration;

/// The calm, the realistic and the harsh value of a number.
pub(crate) type Knob = [u64; 3];

/// Describes one way in which `chaos` and `swarm` use a fault family.
#[derive(Clone, Copy)]
pub(crate) struct FaultTemplate {
    /// The template's name, which is part of the names of its nemeses.
    pub(crate) name: &'static str,
    /// Whether a service tolerates the template's faults.
    pub(crate) tolerated: fn(&ChaosTarget<'_>) -> bool,
    /// The mean number of faults in a run.
    pub(crate) faults: Knob,
    /// The mean length of a fault in milliseconds; `None` if it ends by itself.
    pub(crate) lasts_ms: Option<Knob>,
    /// The strength of a fault, with its unit.
    pub(crate) strength: Option<(Knob, &'static str)>,
    /// When the template's faults spare a majority of the service's replicas.
    pub(crate) keeps: Keeps,
    /// Whether the template's faults must not overlap, because their factors would multiply.
    pub(crate) one_at_a_time: bool,
    /// Builds the fields of a fault for a service and a strength.
    pub(crate) settings: fn(&ChaosTarget<'_>, u64) -> Value,
}

/// Builds a template with the most common values. It has no fault budget, as suits faults that take no node out.
pub(crate) const fn template(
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
pub(crate) enum Keeps {
    /// A majority is spared unless the chaos is harsh and the service tolerates a crash of all replicas.
    AsTolerated,
    /// A majority is spared unless the chaos is harsh.
    UnlessHarsh,
    /// No budget is needed, because the faults take no node out.
    Needless,
}

/// A service under chaos.
pub(crate) struct ChaosTarget<'a> {
    pub(crate) name: &'a str,
    pub(crate) tolerance: Tolerance,
    /// Whether its hosts synchronize their clocks.
    pub(crate) has_time_servers: bool,
    /// Whether its wall clocks report a bound on their error.
    pub(crate) claims_errors: bool,
    pub(crate) reads_wall_clock: bool,
    /// The number of replicas in each shard.
    pub(crate) replicas: u32,
    /// The memory in bytes that a replica needs for the clients' objects, if its kind states it.
    pub(crate) memory: Option<u64>,
    /// The replicas of each zone, if there are several zones.
    pub(crate) zones: Vec<Vec<String>>,
    /// The clients that call the service.
    pub(crate) clients: Vec<&'a str>,
    /// Whether the service calls other services.
    pub(crate) is_in_front: bool,
    /// The name of the service's kind.
    pub(crate) kind: &'a str,
    /// The service's settings from the file, with all defaults filled in.
    pub(crate) written: &'a Value,
}

impl ChaosTarget<'_> {
    /// Returns the names of the switches in the service's steps, in file order.
    pub(crate) fn switches(&self) -> Vec<&str> {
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

    pub(crate) fn one(&self) -> Value {
        json!({ "one": { "of": self.name } })
    }

    pub(crate) fn all(&self) -> Value {
        json!({ "all": { "of": self.name } })
    }

    /// Returns the service's settings with each timing that may differ between replicas multiplied by `times`.
    pub(crate) fn slower(&self, times: u64) -> Value {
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

pub(crate) fn crashes(of: &ChaosTarget<'_>) -> bool {
    of.tolerance.crashes != Crashes::None
}

pub(crate) const fn pauses(of: &ChaosTarget<'_>) -> bool {
    of.tolerance.pauses
}

pub(crate) const fn partitions(of: &ChaosTarget<'_>) -> bool {
    of.tolerance.partitions
}

pub(crate) const fn messages(of: &ChaosTarget<'_>) -> bool {
    of.tolerance.messages
}

/// Whether the service tolerates faults of messages between replicas, and has more than one replica.
pub(crate) const fn among(of: &ChaosTarget<'_>) -> bool {
    messages(of) && of.replicas > 1
}

pub(crate) const fn clocks(of: &ChaosTarget<'_>) -> bool {
    of.tolerance.clocks && of.reads_wall_clock
}

pub(crate) const fn damage(of: &ChaosTarget<'_>) -> bool {
    of.tolerance.damage
}
