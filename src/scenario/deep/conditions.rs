//! The standing conditions of a recipe. They take no node out, but widen the windows in which a fault does harm.

use partita_check::LEADER;
use partita_fault::Reaction;
use partita_host::Sign;
use partita_kernel::Span;
use partita_store::Tolerance;
use serde_json::{Value, json};

use crate::deep::dice::{Dice, ratio, share};
use crate::deep::draft::{self, Draft, Stage};
use crate::format::intensity::{ChaosTarget, among};
use crate::format::points;
use crate::reader::units::duration;

/// The drift of the clocks of a kind that tolerates any, in parts per billion.
const LARGEST_DRIFT: u64 = 500_000_000;

/// A condition that changes during the run does so at most this many times.
const MOST_TURNS: u64 = 32;

pub(super) fn add(draft: &mut Draft<'_>, stage: &Stage<'_>, dice: &mut Dice) {
    let theme = stage.theme;
    if dice.percent(theme.fast_network) {
        speed_up_network(draft, stage);
    }

    let programs = draft.base.programs();
    for target in stage.targets {
        let has_messages = among(target) && stage.has_messages(target);
        if has_messages && dice.percent(theme.jitter) {
            add_jitter(draft, stage, target, dice);
        }
        if has_messages && dice.percent(theme.loss) {
            add_loss(draft, stage, target, dice);
        }
        if has_messages && dice.percent(theme.late_messages) {
            add_late_messages(draft, stage, target, dice);
        }
        if has_messages && dice.percent(theme.copies) {
            add_copies(draft, stage, target, dice);
        }
        if target.tolerance.pauses && !target.is_in_front && dice.percent(theme.slow_disks) {
            add_slow_syncs(draft, stage, target, dice);
        }
        if dice.percent(if target.tolerance.drift_ppb == Tolerance::ANY_DRIFT { 15 } else { 75 }) {
            add_drift(draft, stage, target, dice);
        }
        if depends_on_clocks(draft, target) && dice.one_in(2) {
            add_offset(draft, stage, target, dice);
        }
        if target.tolerance.messages && programs.iter().any(|name| name == target.name) {
            add_stream_faults(draft, stage, target, dice);
        }
    }

    if dice.percent(theme.points) {
        add_points(draft, stage, dice);
    }
    if dice.percent(theme.bursts) {
        add_bursts(draft, stage, dice);
    }
}

pub(super) fn exponential(mean: Span) -> Value {
    json!({ "exponential": { "mean": mean.to_string() } })
}

/// Lets messages overtake disks and timers. They also overtake each other, so all services have to tolerate that.
fn speed_up_network(draft: &mut Draft<'_>, stage: &Stage<'_>) {
    let is_tolerated =
        stage.targets.iter().filter(|target| target.tolerance.messages).count() == draft.base.services.len();
    if is_tolerated {
        draft.file["network"]["latency"] = exponential(share(stage.profile.hop, 50));
        draft.describe("a fast network".to_owned());
    }
}

/// Lets the messages of concurrent operations interleave in any order, even on a network with a constant latency.
fn add_jitter(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) {
    let delay = dice.share(stage.profile.hop, 500, 4_000);
    draft.add_standing_fault(
        &stage.window,
        "latency",
        json!({ "links": { "among": target.all() }, "add": exponential(delay) }),
    );
    draft.describe(format!("jitter in {} (about {delay})", target.name));
}

fn add_loss(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) {
    let share = dice.pick(&["5%", "15%", "30%"]);
    draft.add_standing_fault(&stage.window, "loss", json!({ "links": { "among": target.all() }, "share": share }));
    draft.describe(format!("lost messages in {} ({share})", target.name));
}

fn add_late_messages(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) {
    let share = dice.pick(&["10%", "30%", "30%"]);
    let delay = dice.share(stage.scale, 100, 1_000);
    draft.add_standing_fault(
        &stage.window,
        "latency",
        json!({ "links": { "among": target.all() }, "share": share, "add": exponential(delay) }),
    );
    draft.describe(format!("late messages in {} ({share}, by about {delay})", target.name));
}

fn add_copies(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) {
    let share = dice.pick(&["10%", "25%"]);
    let delay = dice.share(stage.scale, 20, 3_000);
    let when = if draft.may_delay_for_long() { format!("after about {delay}") } else { "at once".to_owned() };
    draft.add_standing_fault(
        &stage.window,
        "duplication",
        json!({ "links": { "among": target.all() }, "share": share, "after": exponential(delay) }),
    );
    draft.describe(format!("copied messages in {} ({share}, {when})", target.name));
}

/// A real program keeps state for each connection, so some of those break, and some frames arrive with a gap in the middle.
fn add_stream_faults(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) {
    if dice.one_in(2) {
        let (how, adjective) = dice.pick(&[("reset", "reset"), ("half_open", "half-open")]);
        let settings = json!({ "links": { "to": target.all() }, "how": how, "share": "5%" });
        draft.add_standing_fault(&stage.window, "connections", settings);
        draft.describe(format!("{adjective} connections to {}", target.name));
    }

    if dice.one_in(4) {
        draft.add_standing_fault(&stage.window, "loss", json!({ "links": { "of": target.all() }, "share": "3%" }));
        draft.describe(format!("lost segments to and from {}", target.name));
    }
}

/// Slows the disks by a fault, which heals before the probes for liveness. A constant time of syncs becomes a varying one with that mean.
fn add_slow_syncs(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) {
    let constant = target.written["host"]["disk"]["sync"].as_str().and_then(|sync| duration(sync).ok());
    let usual = constant.unwrap_or(stage.profile.slowest_answer);
    let factor = ratio(dice.share(stage.scale, 20, 400), usual).clamp(2, 1_000);

    if let Some(sync) = constant.filter(|sync| !sync.is_zero() && dice.one_in(2)) {
        draft.file["services"][target.name]["host"]["disk"]["sync"] = exponential(sync);
    }
    draft.add_standing_fault(&stage.window, "disk_slow", json!({ "where": target.all(), "factor": factor }));
    draft.describe(format!("slow disks in {} ({factor} times)", target.name));
}

/// Whether the hunt sets the wall clocks of a store wrong although the store does not claim to survive that.
fn depends_on_clocks(draft: &Draft<'_>, target: &ChaosTarget<'_>) -> bool {
    let service = draft.base.services.iter().find(|service| service.name == target.name);
    target.tolerance.clocks && service.is_some_and(|service| !service.what.tolerates().clocks)
}

/// Sets the wall clock of one replica back, so that its writes seem older than earlier ones.
fn add_offset(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) {
    let by = format!("-{}", dice.share(stage.scale, 1_000, 10_000));
    let replica = format!("{}-{}", target.name, dice.between(0, target.replicas - 1));
    draft.add_standing_fault(&stage.window, "clock_offset", json!({ "where": [replica], "by": by }));
    draft.describe(format!("a wrong clock in {}", target.name));
}

/// Puts the clocks at both ends of the tolerated drift, with the leader at one and its followers at the other.
fn add_drift(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) {
    let Some(service) = draft.base.services.iter().find(|service| service.name == target.name) else { return };
    let own = service.machine.host.clock_drift.ppb().unsigned_abs();
    let bound = target.tolerance.drift_ppb.min(LARGEST_DRIFT).saturating_sub(own);
    if bound == 0 {
        return;
    }
    let rate = |is_slow: bool| format!("{}{bound}ppb", if is_slow { "-" } else { "" });
    draft.describe(format!("drifting clocks in {}", target.name));

    if !stage.has_leader(target) {
        let nodes = (0..service.regular_replicas()).map(|replica| format!("{}-{replica}", target.name));
        let (slow, fast): (Vec<_>, Vec<_>) = nodes.partition(|_| dice.one_in(2));
        for (nodes, is_slow) in [(slow, true), (fast, false)].into_iter().filter(|(nodes, _)| !nodes.is_empty()) {
            draft.add_standing_fault(&stage.window, "clock_drift", json!({ "where": nodes, "rate": rate(is_slow) }));
        }
        return;
    }

    // Drifts add up, so each turn ends before the next one chooses its nodes.
    let turn = stage.scale.times(2).max(share(stage.duration, 1_000 / MOST_TURNS));
    let is_leader_slow = dice.percent(70);
    for (role, is_slow) in [("leader", is_leader_slow), ("followers", !is_leader_slow)] {
        let drift = json!({ "where": { role: { "of": target.name } }, "rate": rate(is_slow) });
        draft.add_nemesis(
            "drift",
            json!({ "clock_drift": drift, "every": turn.to_string(), "for": turn.to_string() }),
            None,
        );
    }
}

/// A point that makes a leader step down hides more than it shows if it is taken often.
fn add_points(draft: &mut Draft<'_>, stage: &Stage<'_>, dice: &mut Dice) {
    let known = points::all(draft::targets(draft.base, draft.search).map(|service| service.what.rare_points()));
    for point in known {
        let is_harmless = stage.profile.harmless_points.contains(&point.name);
        let percent = if is_harmless { dice.pick(&[0, 50, 100]) } else { dice.pick(&[0, 0, 0, 0, 3, 15]) };
        draft.add_point(point.name, percent, stage.window.end);
    }
}

/// Adds short bursts of operations, which come just after an election if the system has any.
fn add_bursts(draft: &mut Draft<'_>, stage: &Stage<'_>, dice: &mut Dice) {
    let clients = draft.file["clients"].as_object().into_iter().flatten();
    let names: Vec<_> =
        clients.filter(|(_, it)| it["arrivals"].get("poisson").is_some()).map(|(name, _)| name).collect();
    if names.is_empty() || !stage.profile.takes_more_load {
        return;
    }

    let length = dice.share(stage.scale, 20, 300);
    let surge = json!({ "where": names, "factor": 1 + ratio(stage.scale.times(2), length) });
    let with_leader = stage.targets.iter().find(|target| stage.has_leader(target));
    let reaction = with_leader.map(|it| Reaction::new(Sign::Role(LEADER.to_owned()), it.name.to_owned(), Span::ZERO));

    let every =
        stage.scale.times(if reaction.is_some() { 2 } else { 4 }).max(share(stage.duration, 1_000 / MOST_TURNS));
    draft.add_nemesis(
        "burst",
        json!({ "surge": surge, "every": every.to_string(), "for": length.to_string() }),
        reaction,
    );
    draft.describe(format!("bursts of load for {length}"));
}
