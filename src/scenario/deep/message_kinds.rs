//! Faults of the messages of a few kinds. If most commits are lost while everything else arrives, for example, a protocol takes its
//! recovery path all the time and still makes progress, which a loss of all kinds alike would stop.
//!
//! A fault of links has no filter for the kind of message, because everything that asks whether a link is cut would have to
//! know the filter. A hunt lists up to 600 `message` faults instead, which also shrink to the few that matter. The price is that
//! they reach only the first dozens of messages of a kind on each link.

use partita_host::Sign;
use partita_kernel::Span;
use serde_json::json;

use crate::deep::dice::{Dice, ratio, share};
use crate::deep::draft::{Draft, Stage, replica_names};
use crate::format::chaos::CHAOS;
use crate::format::intensity::ChaosTarget;

/// The largest number of faults for one kind of message, and for all kinds together.
const MOST_OF_KIND: u64 = 240;
const MOST_FAULTS: u64 = 600;

/// Only the links among this many replicas get faults.
const MOST_REPLICAS: u32 = 7;

pub(super) fn add(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) {
    let kinds = stage.profile.cues_of(target.name).filter_map(|cue| match &cue.cue {
        Sign::Message(kind) if target.tolerance.messages => Some((kind.as_str(), cue)),
        _ => None,
    });
    let mut kinds: Vec<_> = kinds.collect();
    let replicas = replica_names(target.name, 0..target.replicas.min(MOST_REPLICAS));
    let links = replicas.iter().flat_map(|from| replicas.iter().map(move |to| (from, to)));
    let links: Vec<_> = links.filter(|(from, to)| from != to).collect();

    let chosen = kinds.len().min(dice.pick(&[1, 2, 3, 4, 6]));
    for _ in 0..chosen {
        let (kind, cue) = kinds.swap_remove(dice.between(0, kinds.len() as u32 - 1) as usize);
        let late = u64::from(draft.may_delay_for_long());
        let (deed, words) =
            dice.weighted(&[(("drop", "lost"), 5), (("delay", "late"), 3 * late), (("duplicate", "copied"), late)]);
        let percent = dice.pick(&[25, 50, 50, 85, 85]);
        let longest = draw_longest_delay(stage, dice);

        // The probe has had fewer operations and failovers than a recipe has.
        let expected = 8 * ratio(stage.duration, cue.interval) / links.len() as u64;
        let affordable = MOST_OF_KIND.min(MOST_FAULTS / chosen as u64) * 100 / percent / links.len() as u64;
        let count = expected.max(if cue.is_of_recovery { 15 } else { 60 }).min(affordable);

        for (nth, (from, to)) in (1..=count).flat_map(|nth| links.iter().map(move |link| (nth, link))) {
            if dice.percent(percent) {
                let how =
                    if deed == "drop" { json!(true) } else { json!(dice.share(longest, 200, 1_000).to_string()) };
                let message = json!({ "from": from, "to": to, "kind": kind, "nth": nth, deed: how });
                draft.add_fault(json!({ "message": message, "nemesis": CHAOS }));
            }
        }

        if deed != "drop" {
            draft.wait_for_delay(longest);
        }
        draft.describe(format!(
            "{words} messages {kind} in {} ({percent}% of the first {count} on each link)",
            target.name
        ));
    }
}

/// A reply may have to outlast the timeout of its round, which can be much longer than the time scale.
fn draw_longest_delay(stage: &Stage<'_>, dice: &mut Dice) -> Span {
    let most = if dice.one_in(3) { 20_000 } else { 5_000 };
    dice.share(stage.scale, most / 8, most).min(share(stage.duration, 400))
}
