//! A minority that stays down. The others then have to finish its work, and none of them may lag behind.

use std::ops::Range;

use partita_kernel::Span;
use serde_json::{Value, json};

use crate::deep::dice::{Dice, share};
use crate::deep::draft::{Draft, Stage, replica_names};
use crate::format::chaos::CHAOS;
use crate::model::deep::Dimension;
use crate::model::scenario::{Scenario, ServiceSpec};
use crate::run::recovery::random_minorities;

/// The time without other faults before or after the crash, in failovers.
const QUIET_FAILOVERS: u64 = 6;

/// Crashes the replicas that `"heal": "core"` will leave down under this seed. Returns the window that remains for other faults.
///
/// A sound system may need the minority in the middle of another fault: its set of in-sync replicas may have shrunk to it, or
/// another replica may be recovering. So the other faults come either well after the crash, or well before it.
pub(super) fn add(draft: &mut Draft<'_>, stage: &Stage<'_>, seed: u64) -> Range<Span> {
    let mut dice = Dice::new(seed, Dimension::Minority.name());
    let quiet = stage.profile.longest_main_scale().times(QUIET_FAILOVERS);
    let end = stage.window.end;

    // The longest fault of a rule lasts for twelve time scales.
    let pause = quiet + stage.scale.times(12);
    let early = dice.share(stage.scale, 2_000, 6_000);
    let (at, window) = if pause + stage.scale.times(4) <= end && dice.percent(60) {
        (end, Span::ZERO..end - pause)
    } else if early + quiet + stage.scale <= end {
        (early, early + quiet..end)
    } else {
        return stage.window.clone();
    };

    let minority = of_seed(draft.base, seed);
    if minority.is_empty() {
        return stage.window.clone();
    }

    // The last messages of the minority reach only some of the others, so that it leaves unfinished work behind.
    if stage.targets.iter().all(|target| target.tolerance.messages) {
        let last_moments = at - share(stage.profile.longest_main_scale(), 400).min(at)..at;
        draft.add_standing_fault(&last_moments, "loss", json!({ "links": { "from": minority }, "share": "60%" }));
    }
    draft.add_fault(crash(&minority, at));
    draft.file["heal"] = json!("core");
    draft.describe(format!("{} down from {at} until the end", minority.join(" and ")));
    window
}

/// Returns the replicas that `"heal": "core"` leaves down under a seed.
pub(super) fn of_seed(base: &Scenario, seed: u64) -> Vec<String> {
    base.services
        .iter()
        .flat_map(|service| random_minorities(seed, &service.name, groups(service), |_| false))
        .collect()
}

pub(super) fn crash(nodes: &[String], at: Span) -> Value {
    json!({ "crash": { "where": nodes, "at": at.to_string(), "silent": true }, "nemesis": CHAOS })
}

/// Returns the names of the replicas of each shard.
pub(super) fn groups(service: &ServiceSpec) -> impl Iterator<Item = Vec<String>> {
    let size = service.regular_group_size().max(1);
    (0..service.regular_replicas() / size)
        .map(move |shard| replica_names(&service.name, shard * size..(shard + 1) * size))
}
