//! The page `docs/reference/chaos-families.md`: what `chaos` and `swarm` do, with every family.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::templates;
use crate::format::intensity::{ChaosTarget, Knob};
use partita_store::{Crashes, Tolerance};

const INTRO: &str = r#"# Chaos families

Printed from the code by `partita list --chaos`. [The guide](../faults.md#chaos) has an example.

`"chaos": "harsh"` in a scenario file adds every [family](#families) of faults that each service tolerates (`Protocol::tolerates`);
a warning names the services whose kinds tolerate none.
`calm` and `realistic` add less of each. `"swarm": "harsh"` draws a random subset, because faults also hide each other (Groce et al.,
Swarm Testing, ISSTA 2012): each family takes part with probability one half, with numbers between those of calm and those of the level, on
a logarithmic scale. The draws are printed, and the resolved scenario lists the resulting faults. A swarm can also
[draw other values of the file](../faults.md#swarm).

## Rules

- **Time.** Faults start after the first tenth of the measured time, which shows the steady state, and end before the last two tenths, in
  which the system recovers. Intervals and lengths are exponential.
- **Target and time scale.** `"swarm": { "level": "harsh", "of": "ring", "time_factor": 5 }`, and the same for `chaos`. `of` limits the faults
  to one service or a list of them, and to their clients. `time_factor` multiplies the length of each fault and every time within it, such as
  the downtime of a restart, but not the interval between faults. The lengths below suit timeouts of a few hundred milliseconds. Raise the factor for
  slower protocols, and `duration` with it: a fault that ends before any timeout tests little.
- **Surges** are drawn only if a service calls another.
- **Overlap.** Only faults of `slow`, `gray`, `disk-slow` and `surge` wait for the previous one of their family; their factors would multiply.
  So does `drift` if the kind has a bound on it.
- **Budget.** Calm and realistic chaos spare a majority of every service (`"keep": "majority"`) from crashes, pauses, cuts, clogs, and
  disks that stall or fail. With fewer than three replicas that is all of them, which gets a warning. Harsh chaos spares a majority only from
  crashes, where a service tolerates no more.
- **Conditions.** `step`, `offset`, `strobe` and `sure` need a kind that reads wall clocks, `sure` also clocks that report an error, and
  `no-time` hosts with `clock_sync`. `drift` stays within the tolerated bound. `settings` and `upgrade` lengthen the timings that may differ
  between replicas. `memory` needs a kind that states its memory (`Protocol::memory_bytes`), `zone` several zones, and a partition by
  pattern three replicas. No built-in kind tolerates `rot`, `astray`, `wiped` and `restored`, which lose synced data. Undetected damage and
  tampering are in no family.
- **Effect.** At least one fault has to touch something. A note names the families without an effect.

## Points

Chaos also switches on the [points](points.md) of the services' kinds while it lasts, in 0.1% / 1% / 10% of the passes. A swarm draws each
point with probability one half, and its share as for families; neither draw shifts the other. A point in `maybe` keeps its own setting. A
note names the points that did nothing.

## Families

Numbers are calm / realistic / harsh. The example is a realistic fault of a service `store` with a client `shoppers`.

| family | example | faults, about | mean length, ms | strength |
|---|---|---|---|---|
"#;

const OTHERS: &str = r#"
## Other simulators

From the sources of TigerBeetle (`vopr.zig`, 2026-07) and FoundationDB (`RandomClogging.cpp`, `WorkloadUtils.cpp`,
`AsyncFileNonDurable.h`, 2026-08).

| | Partita, harsh | TigerBeetle's VOPR | FoundationDB's simulation |
|---|---|---|---|
| selection | all tolerated families; a swarm draws each with 1/2 | rates drawn per seed | workloads of a test, others added with decaying probability |
| network | 30% loss, 50% copies, partitions, clogs | 0 to 30% loss, 0 to 50% copies, partitions, clogs | clogs; damage found by checksums |
| disks | 30% of operations and 50% of syncs fail | 0 to 10% of reads and writes damaged | 10% bit flips; unsynced pages lost in a crash |
| code | each point in 10% of the passes | none | BUGGIFY: each section in 1/4 of the runs, then in 1/4 of the passes |
| clocks | drift of 5%, steps of 5 s | none active | none per node |
| budget | only what a service needs | a core of at least a quorum | a kill that leaves too few is vetoed or weakened |
| end | everything or a random core heals; every client completes an operation on each of its objects | a core heals; every request is answered | a quiet database within a time |
"#;

/// An example service that tolerates every fault, used to show what each family does.
pub(super) fn example(written: &Value) -> ChaosTarget<'_> {
    ChaosTarget {
        name: "store",
        tolerance: Tolerance { timings: &["timeout"], ..Tolerance::asynchronous(Crashes::All) },
        has_time_servers: true,
        claims_errors: true,
        reads_wall_clock: true,
        replicas: 3,
        memory: Some(1 << 20),
        zones: vec![vec!["store-0".to_owned()], vec!["store-1".to_owned()], vec!["store-2".to_owned()]],
        clients: vec!["shoppers"],
        is_in_front: true,
        kind: written.as_object().and_then(|service| service.keys().next()).map_or("", String::as_str),
        written,
    }
}

/// The page `docs/reference/chaos-families.md`.
pub fn chaos_page() -> String {
    let written = json!({ "majority_register": { "replicas": 3, "timeout": "500ms" } });
    let subject = example(&written);
    let knob = |[calm, realistic, harsh]: Knob| format!("{calm} / {realistic} / {harsh}");
    let mut page = INTRO.to_owned();
    for (family, template) in templates() {
        let settings = (template.settings)(&subject, template.strength.map_or(0, |([_, realistic, _], _)| realistic));
        let example = json!({ family: settings });
        let lasts = template.lasts_ms.map(knob).unwrap_or_default();
        let strength =
            template.strength.map(|(numbers, what)| format!("{} {what}", knob(numbers))).unwrap_or_default();
        let (name, faults) = (template.name, knob(template.faults));
        let _ = writeln!(page, "| `{name}` | `{example}` | {faults} | {lasts} | {strength} |");
    }
    page + OTHERS
}
