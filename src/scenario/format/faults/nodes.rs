//! Faults of any node, clients too: crashes, pauses, clocks.

use serde_json::{Value, json};

use crate::format::intensity::{ChaosTarget, FaultTemplate, Keeps, clocks, crashes, damage, pauses, template};
use crate::reader::input::{Fields, Role, boolean, drift, duration, either, named, object, one_of, signed_duration};
use partita_fault::{NodeEffect, family};
use partita_host::{CrashKeeps, CrashSettings};
use partita_kernel::Time;

use super::entry::{FamilyEntry, FaultFields, Harm, on_nodes};
use super::replicas::{NO_LONGER, factor};

pub(super) const ENTRIES: &[FamilyEntry] = &[
    FamilyEntry {
        family: family("crash"),
        harm: Harm::Kills,
        read: |fault| fault.on_nodes(|fault| Some(NodeEffect::Crash(death(fault)?))),
        chaos: &[
            FaultTemplate {
                faults: [1, 4, 16],
                lasts_ms: Some([200, 1_000, 3_000]),
                keeps: Keeps::AsTolerated,
                ..template("crash", crashes, |of, _| json!({ "where": of.one() }))
            },
            FaultTemplate {
                faults: [1, 2, 8],
                lasts_ms: Some([200, 1_000, 3_000]),
                keeps: Keeps::AsTolerated,
                ..template(
                    "power",
                    crashes,
                    |of, _| json!({ "where": of.one(), "silent": true, "disk_keeps": "torn_prefix" }),
                )
            },
            FaultTemplate {
                faults: [1, 1, 3],
                lasts_ms: Some([500, 1_500, 4_000]),
                // The strength selects the zone.
                strength: Some(([1, 2, 3], "as the index of the zone, modulo the number of the service's zones")),
                keeps: Keeps::AsTolerated,
                ..template(
                    "zone",
                    |of| crashes(of) && !of.zones.is_empty(),
                    |of, place| json!({ "where": of.zones[place as usize % of.zones.len()], "silent": true }),
                )
            },
            of_clients("client-crash"),
        ],
    },
    FamilyEntry {
        family: family("restart"),
        harm: Harm::Kills,
        read: |fault| {
            let targets = fault.nodes();
            let how = death(fault);
            let at = fault.at("kills");
            let after = fault.optional("after", duration().role(Role::FaultLength), "0s");
            Some((on_nodes(targets?, NodeEffect::Restart { how: how?, after: after? }), (at?, None)))
        },
        chaos: &[
            FaultTemplate {
                faults: [1, 4, 16],
                strength: Some(([1, 50, 500], "ms until the restart")),
                ..at_once("restart", crashes, |of, ms| json!({ "where": of.one(), "after": format!("{ms}ms") }))
            },
            at_once(
                "wiped",
                loses_disks,
                |of, _| json!({ "where": of.one(), "after": "100ms", "disk_keeps": "wiped" }),
            ),
            at_once(
                "restored",
                loses_disks,
                |of, _| json!({ "where": of.one(), "after": "100ms", "disk_keeps": { "backup": "0s" } }),
            ),
        ],
    },
    FamilyEntry {
        family: family("pause"),
        harm: Harm::Halts,
        read: |fault| fault.on_nodes(|_| Some(NodeEffect::Pause)),
        chaos: &[
            FaultTemplate {
                faults: [2, 8, 32],
                lasts_ms: Some([50, 300, 2_000]),
                keeps: Keeps::UnlessHarsh,
                ..template("pause", pauses, |of, _| json!({ "where": of.one() }))
            },
            of_clients("client-pause"),
        ],
    },
    FamilyEntry {
        family: family("clock_offset"),
        harm: Harm::Slows,
        read: |fault| fault.on_nodes(|fault| Some(NodeEffect::ClockOffset { nanos: shift(fault)? })),
        chaos: &[FaultTemplate {
            lasts_ms: Some([2_000, 5_000, 10_000]),
            strength: Some(([10, 500, 60_000], "ms ahead")),
            ..template("offset", clocks, |of, ms| json!({ "where": of.one(), "by": format!("{ms}ms") }))
        }],
    },
    FamilyEntry {
        family: family("clock_drift"),
        harm: Harm::Slows,
        read: |fault| {
            fault.on_nodes(|fault| {
                let rate = fault.required("rate", drift())?;
                if rate.ppb() == 0 {
                    fault.refuse_as_neutral("rate", "a drift of zero has no effect");
                }
                Some(NodeEffect::ClockDrift(rate))
            })
        },
        chaos: &[FaultTemplate {
            lasts_ms: Some([2_000, 5_000, 10_000]),
            strength: Some(([50, 500, 50_000], "ppm too fast")),
            ..template(
                "drift",
                |of| of.tolerance.drift_ppb >= PPM,
                |of, ppm| {
                    let ppm = ppm.min(of.tolerance.drift_ppb / PPM);
                    json!({ "where": of.one(), "rate": format!("{ppm}ppm") })
                },
            )
        }],
    },
    FamilyEntry {
        family: family("clock_step"),
        harm: Harm::Slows,
        read: |fault| {
            let targets = fault.nodes();
            let at = fault.at("happens");
            let by = shift(fault);
            Some((on_nodes(targets?, NodeEffect::ClockStep { nanos: by? }), (at?, None)))
        },
        chaos: &[FaultTemplate {
            faults: [1, 3, 10],
            lasts_ms: None,
            strength: Some(([5, 100, 5_000], "ms backwards")),
            ..template("step", clocks, |of, ms| json!({ "where": of.one(), "by": format!("-{ms}ms") }))
        }],
    },
    FamilyEntry {
        family: family("surge"),
        harm: Harm::Loads,
        read: |fault| {
            fault.on_nodes(|fault| {
                let factor_ppb = fault.required("factor", factor().role(Role::Load))?;
                if factor_ppb == NO_LONGER {
                    fault.refuse_as_neutral("factor", "a factor of 1 does not change the load");
                }
                Some(NodeEffect::Surge { factor_ppb })
            })
        },
        chaos: &[FaultTemplate {
            lasts_ms: Some([200, 1_000, 3_000]),
            strength: Some(([120, 200, 500], "percent of the load")),
            ..template(
                "surge",
                |of| of.is_in_front && !of.clients.is_empty(),
                |of, percent| json!({ "where": of.clients, "factor": percent as f64 / 100.0 }),
            )
        }],
    },
];

/// Builds a template for faults that hit a service's clients.
const fn of_clients(name: &'static str) -> FaultTemplate {
    FaultTemplate {
        lasts_ms: Some([50, 300, 2_000]),
        ..template(name, |of| !of.clients.is_empty(), |of, _| json!({ "where": of.clients }))
    }
}

/// Builds a template for a crash that ends by itself, and therefore has no length.
const fn at_once(
    name: &'static str,
    tolerated: fn(&ChaosTarget<'_>) -> bool,
    settings: fn(&ChaosTarget<'_>, u64) -> Value,
) -> FaultTemplate {
    FaultTemplate {
        faults: [1, 1, 3],
        lasts_ms: None,
        keeps: Keeps::AsTolerated,
        ..template(name, tolerated, settings)
    }
}

fn loses_disks(of: &ChaosTarget<'_>) -> bool {
    crashes(of) && damage(of)
}

/// One part per million, in parts per billion.
const PPM: u64 = 1_000;

/// Reads the shift of a wall clock, in nanoseconds.
pub(super) fn shift(fault: &mut FaultFields<'_, '_>) -> Option<i64> {
    let by = fault.required("by", signed_duration().role(Role::Environment))?;
    if by == 0 {
        fault.refuse_as_neutral("by", "shifting a clock by zero has no effect");
    }
    Some(by)
}

/// Reads the settings of a crash: whether it is silent, and which data the disk keeps.
pub(super) fn death(fault: &mut FaultFields<'_, '_>) -> Option<CrashSettings> {
    let silent = fault.optional("silent", boolean(), false);
    let keeps = named("disk_keeps", || either(one_of(KEEPS), object(backup)));
    let keeps = fault.optional("disk_keeps", keeps, "some");
    Some(CrashSettings { silent: silent?, keeps: keeps? })
}

pub(super) const KEEPS: [(&str, CrashKeeps); 6] = [
    ("some", CrashKeeps::Independent),
    ("prefix", CrashKeeps::Prefix { torn: false }),
    ("torn_prefix", CrashKeeps::Prefix { torn: true }),
    ("nothing", CrashKeeps::Nothing),
    ("everything", CrashKeeps::Everything),
    ("wiped", CrashKeeps::Wiped),
];

fn backup(fields: &mut Fields<'_>) -> Option<CrashKeeps> {
    let taken = fields.required(
        "backup",
        "The time of the backup. It must be before the start of the fault, so the fault cannot have a trigger.",
        duration().role(Role::Instant),
    );
    Some(CrashKeeps::Backup { taken: Time::ZERO + taken? })
}
