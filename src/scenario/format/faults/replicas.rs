//! Faults that only replicas can have: of processors, disks, processes and synchronized clocks.

use serde_json::json;

use crate::format::distribution::weight_ppb;
use crate::format::intensity::{ChaosTarget, FaultTemplate, Keeps, clocks, crashes, damage, pauses, template};
use crate::reader::input::{
    Role, Shape, boolean, count, duration, name, number, one_of, positive_duration, ratio, size,
};
use partita_fault::{NodeEffect, family};
use partita_host::{DiskAccess, DiskFault, EndpointId, InjectedErrors, MemoryLimit, PanicOn, PlantedPanic, SwitchId};
use partita_store::{Crashes, Tolerance};

use super::entry::{FamilyEntry, FaultFields, Harm};

pub(super) const ENTRIES: &[FamilyEntry] = &[
    FamilyEntry {
        family: family("slow"),
        harm: Harm::Slows,
        read: |fault| fault.on_nodes(slow),
        chaos: &[FaultTemplate {
            faults: [1, 3, 8],
            strength: Some(([2, 5, 10], "times slower CPU and disk")),
            one_at_a_time: true,
            ..template("gray", pauses, |of, factor| json!({ "where": of.one(), "cpu": factor, "disk": factor }))
        }],
    },
    FamilyEntry {
        family: family("clock_sync_loss"),
        harm: Harm::Slows,
        read: |fault| fault.on_nodes(|_| Some(NodeEffect::ClockSyncLoss)),
        chaos: &[FaultTemplate {
            faults: [1, 2, 4],
            lasts_ms: Some([2_000, 5_000, 10_000]),
            ..template(
                "no-time",
                |of| of.has_time_servers && of.tolerance.clocks && of.tolerance.drift_ppb == Tolerance::ANY_DRIFT,
                |of, _| json!({ "where": of.one() }),
            )
        }],
    },
    FamilyEntry {
        family: family("clock_bound"),
        harm: Harm::Slows,
        read: |fault| {
            fault.on_nodes(|fault| {
                Some(NodeEffect::ClockBound { bound: fault.required("bound", duration().role(Role::Environment))? })
            })
        },
        chaos: &[FaultTemplate {
            lasts_ms: Some([2_000, 5_000, 10_000]),
            ..template(
                "sure",
                |of| clocks(of) && of.claims_errors,
                |of, _| json!({ "where": of.one(), "bound": "0s" }),
            )
        }],
    },
    FamilyEntry {
        family: family("panic"),
        harm: Harm::Kills,
        read: |fault| fault.on_nodes(panic),
        chaos: &[FaultTemplate {
            faults: [1, 2, 8],
            lasts_ms: Some([500, 1_000, 3_000]),
            strength: Some(([1, 2, 5], "panics, one at every 20th event")),
            keeps: Keeps::AsTolerated,
            ..template(
                "panic",
                crashes,
                |of, times| json!({ "where": of.one(), "nth": 20, "times": times, "after": "200ms" }),
            )
        }],
    },
    FamilyEntry {
        family: family("memory_limit"),
        harm: Harm::Kills,
        read: |fault| {
            fault.on_nodes(|fault| {
                let bytes = fault.required("limit", size());
                let after = fault.optional("after", positive_duration().role(Role::Outage), "1s");
                Some(NodeEffect::MemoryLimit(MemoryLimit { bytes: bytes?, after: after? }))
            })
        },
        chaos: &[FaultTemplate {
            lasts_ms: Some([500, 1_000, 3_000]),
            strength: Some(([1, 2, 4], "as n in: limit = 2 * needed memory / n")),
            keeps: Keeps::AsTolerated,
            ..template(
                "memory",
                |of| crashes(of) && of.memory.is_some_and(|bytes| bytes > 0),
                |of, parts| {
                    let limit = (of.memory.unwrap_or_default().min(MOST_MEMORY) * 2 / parts.max(1)).max(1);
                    json!({ "where": of.one(), "limit": format!("{limit}B"), "after": "200ms" })
                },
            )
        }],
    },
    FamilyEntry {
        family: family("switch"),
        harm: Harm::Slows,
        read: |fault| {
            fault.on_nodes(|fault| {
                let switch = fault.required("name", name());
                let is_on = fault.optional("on", boolean(), false);
                Some(NodeEffect::Switch { switch: SwitchId::new(&switch?), is_on: is_on? })
            })
        },
        // Chaos uses only a service's first switch. The other switches can have nemeses of their own.
        chaos: &[template(
            "switch",
            |of| !of.switches().is_empty(),
            |of, _| json!({ "where": of.one(), "name": of.switches().first().copied().unwrap_or("advice"), "on": false }),
        )],
    },
    FamilyEntry { family: family("errors"), harm: Harm::Fails, read: |fault| fault.on_nodes(errors), chaos: &[] },
    FamilyEntry {
        family: family("bit_rot"),
        harm: Harm::Slows,
        read: |fault| fault.on_nodes(|fault| disk(DiskFault::BitRot { ppb: share(fault)? })),
        chaos: &[of_disks("rot", damage, "% of the sectors that are read", [1, 2, 10])],
    },
    FamilyEntry {
        family: family("misdirected_writes"),
        harm: Harm::Slows,
        read: |fault| fault.on_nodes(|fault| disk(DiskFault::Misdirection { ppb: share(fault)? })),
        chaos: &[of_disks("astray", damage, "% of the sectors that are written", [1, 2, 10])],
    },
    FamilyEntry {
        family: family("disk_errors"),
        harm: Harm::Slows,
        read: |fault| {
            fault.on_nodes(|fault| {
                let accesses =
                    [("reads", DiskAccess::Reads), ("writes", DiskAccess::Writes), ("both", DiskAccess::Both)];
                let of = fault.optional("of", one_of(accesses), "both");
                let ppb = share(fault);
                disk(DiskFault::Errors { of: of?, ppb: ppb? })
            })
        },
        chaos: &[FaultTemplate {
            keeps: Keeps::UnlessHarsh,
            ..of_disks("disk-errors", fails, "% of the operations", [1, 5, 30])
        }],
    },
    FamilyEntry {
        family: family("failed_sync"),
        harm: Harm::Slows,
        read: |fault| {
            fault.on_nodes(|fault| {
                let ppb = share(fault);
                let drops = fault.optional("drops", boolean(), true);
                disk(DiskFault::FailedSync { ppb: ppb?, drops: drops? })
            })
        },
        chaos: &[FaultTemplate {
            keeps: Keeps::UnlessHarsh,
            ..of_disks("sync-errors", fails, "% of the syncs", [1, 10, 50])
        }],
    },
    FamilyEntry {
        family: family("disk_full"),
        harm: Harm::Slows,
        read: |fault| fault.on_nodes(|_| disk(DiskFault::Full)),
        chaos: &[FaultTemplate {
            lasts_ms: Some([200, 1_000, 3_000]),
            keeps: Keeps::UnlessHarsh,
            ..template("disk-full", fails, |of, _| json!({ "where": of.one() }))
        }],
    },
    FamilyEntry {
        family: family("disk_slow"),
        harm: Harm::Slows,
        read: |fault| {
            fault.on_nodes(|fault| {
                let factor_ppb = fault.required("factor", factor())?;
                if factor_ppb == NO_LONGER {
                    fault.refuse_as_neutral("factor", "a factor of 1 does not slow the disk down");
                }
                disk(DiskFault::Slow { factor_ppb })
            })
        },
        chaos: &[FaultTemplate {
            faults: [1, 3, 8],
            strength: Some(([2, 10, 50], "times as long")),
            one_at_a_time: true,
            ..template("disk-slow", pauses, |of, factor| json!({ "where": of.one(), "factor": factor }))
        }],
    },
    FamilyEntry {
        family: family("disk_stall"),
        harm: Harm::Halts,
        read: |fault| fault.on_nodes(|_| disk(DiskFault::Stall)),
        chaos: &[FaultTemplate {
            faults: [1, 3, 8],
            lasts_ms: Some([50, 300, 2_000]),
            keeps: Keeps::UnlessHarsh,
            ..template("disk-stall", pauses, |of, _| json!({ "where": of.one() }))
        }],
    },
];

/// Builds a template for disk faults. `unit` says what `percent` is a share of.
const fn of_disks(
    name: &'static str,
    tolerated: fn(&ChaosTarget<'_>) -> bool,
    unit: &'static str,
    percent: [u64; 3],
) -> FaultTemplate {
    FaultTemplate {
        lasts_ms: Some([200, 1_000, 3_000]),
        strength: Some((percent, unit)),
        ..template(name, tolerated, |of, percent| json!({ "where": of.one(), "share": format!("{percent}%") }))
    }
}

/// Whether a service tolerates disk failures, which can crash any number of its processes.
fn fails(of: &ChaosTarget<'_>) -> bool {
    of.tolerance.crashes == Crashes::All
}

/// The most memory that a replica can need, in bytes.
const MOST_MEMORY: u64 = 1 << 40;

const fn disk(what: DiskFault) -> Option<NodeEffect> {
    Some(NodeEffect::Disk(what))
}

fn share(fault: &mut FaultFields<'_, '_>) -> Option<u64> {
    let share = fault.optional("share", ratio(), 1);
    fault.as_strength(share)
}

/// Reads a multiplier of at least 1, and converts it to billionths.
pub(super) fn factor() -> Shape<u64> {
    number(1.0..=1e6).map(weight_ppb)
}

/// A factor of 1, in billionths, which has no effect.
pub(super) const NO_LONGER: u64 = 1_000_000_000;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Failing {
    Reads,
    Writes,
    Both,
    OneMessage,
}

fn errors(fault: &mut FaultFields<'_, '_>) -> Option<NodeEffect> {
    let ppb = share(fault);
    let failing = one_of([
        ("reads", Failing::Reads),
        ("writes", Failing::Writes),
        ("both", Failing::Both),
        ("one_message", Failing::OneMessage),
    ]);
    let failing = fault.optional("of", failing, "both");
    let endpoint = fault.maybe("endpoint", name());

    let errors = InjectedErrors {
        ppb: ppb?,
        spares_reads: matches!(failing?, Failing::Writes | Failing::OneMessage),
        spares_writes: matches!(failing?, Failing::Reads | Failing::OneMessage),
        fails_one_message: failing? == Failing::OneMessage,
        endpoint: endpoint?.map(|name| EndpointId::new(&name)),
    };
    if errors.fails_one_message && errors.ppb != weight_ppb(1.0) {
        return fault.refuse("share", "\"one_message\" fails every delivery of its message: leave out \"share\"");
    }
    Some(NodeEffect::Errors(errors))
}

fn slow(fault: &mut FaultFields<'_, '_>) -> Option<NodeEffect> {
    let [cpu, disk, network] = ["cpu", "disk", "network"].map(|name| fault.optional(name, factor(), 1));
    let (cpu_ppb, disk_ppb, network_ppb) = (cpu?, disk?, network?);
    if [cpu_ppb, disk_ppb, network_ppb] == [NO_LONGER; 3] {
        fault.refuse_as_neutral("cpu", "this slows nothing down: set \"cpu\", \"disk\" or \"network\" above 1");
    }
    Some(NodeEffect::Slow { cpu_ppb, disk_ppb, network_ppb })
}

fn panic(fault: &mut FaultFields<'_, '_>) -> Option<NodeEffect> {
    let events = [
        ("anything", PanicOn::Anything),
        ("start", PanicOn::Start),
        ("message", PanicOn::Message),
        ("request", PanicOn::Request),
        ("timer", PanicOn::Timer),
        ("disk", PanicOn::Disk),
    ];
    let on = fault.optional("on", one_of(events), "anything");
    let nth = fault.optional("nth", count(1..=u32::MAX).role(Role::Other), 1);
    let times = fault.optional("times", count(0..=u32::MAX).role(Role::Other), 1);
    if times == Some(0) {
        fault.refuse_as_neutral("times", "a bug that never strikes has no effect");
    }
    let after = fault.optional("after", positive_duration().role(Role::Outage), "1s");
    Some(NodeEffect::Panic(PlantedPanic { on: on?, nth: nth?, times: times?, after: after? }))
}
