//! Episodes: a few faults that follow one event in a fixed order, at the replica of that event and at its peers.
//!
//! Independent rules rarely hit the right replicas in the right order. FoundationDB's workload `Rollback` shows the remedy: it lets a
//! commit reach only one log, and then takes out both the sender and that log.

mod episode;

use partita_host::{Sign, Tag};
use partita_kernel::Span;

use crate::deep::dice::{Dice, share};
use crate::deep::draft::{Draft, Stage};
use crate::deep::rules::may_crash;
use crate::format::intensity::ChaosTarget;
use crate::model::deep::ObservedCue;
use episode::{Episode, ORIGIN};

/// A run has at most this many episodes of one dimension.
const MOST_EPISODES: u64 = 40;

/// Keeps a minority cut off at all times, and changes it just after an event. So each decision is known to a bare majority at best,
/// and the next majority may share only one replica with it, which sometimes restarts in between.
pub(super) fn add_changing_quorums(
    draft: &mut Draft<'_>,
    stage: &Stage<'_>,
    target: &ChaosTarget<'_>,
    dice: &mut Dice,
) {
    let size = ((target.replicas - 1) / 2).max(1);
    let clogs = dice.pick(&[0, 0, 40, 100]);
    let restarts = if may_crash(target) { dice.pick(&[0, 30, 80]) } else { 0 };
    let pace = dice.share(stage.scale, 2_500, 11_000).max(share(stage.duration, 1_000 / MOST_EPISODES));

    let is_request = |cue: &ObservedCue| if cue.cue == Sign::Handler(Tag::Request) { 1_000 } else { 1 };

    // The first change causes the recoveries that the others wait for. It follows a request, which even a stalled system gets.
    for number in 0..7 {
        let weight =
            |cue: &ObservedCue| if number == 0 { is_request(cue) } else { 1 + 2 * u64::from(cue.is_of_recovery) };
        let Some(mut episode) = Episode::begin(stage, target, weight, dice) else { return };

        let start = if dice.percent(50) { Span::ZERO } else { episode.few_hops(dice) };
        let first = u32::from(dice.percent(40));
        episode.exclude(first..first + size, start, dice.percent(clogs), dice);
        if dice.percent(restarts) {
            let place = (first + size + dice.between(0, target.replicas - size - 1)) % target.replicas;
            episode.crash(place..place + 1, start..start + episode.few_hops(dice), dice);
        }

        let period = dice.share(pace, 700, 1_400).times(if number == 0 { 1 } else { 2 }).max(episode.end);
        episode.repeat(draft, share(period, 140 * number), period);
        episode.describe(draft, "changing quorums");
    }

    // Some protocols need all replicas now and then, for a fast path or to finish a recovery. The last reads need them too.
    let Some(mut reunion) = Episode::begin(stage, target, is_request, dice) else { return };
    reunion.reunite();
    if dice.percent(65) {
        reunion.repeat(draft, share(pace, 500), dice.share(pace, 700, 2_000).max(reunion.end));
    }
    reunion.repeat(
        draft,
        stage.window.end - stage.scale.times(2).min(stage.window.end),
        stage.duration.max(reunion.end),
    );
}

/// Lets a broadcast reach only some replicas, and takes its sender out. Further faults decide who takes part in the recovery.
pub(super) fn add_broadcasts(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) {
    add_in_turns(draft, stage, "partial broadcasts", dice, |dice| {
        let weight = |cue: &ObservedCue| if cue.cue == Sign::Handler(Tag::Request) { 3 } else { 1 };
        let mut episode = Episode::begin(stage, target, weight, dice)?;

        // The broadcast that counts may be that of the next operation, so the links may be cut for a while before the sender fails.
        let lead = if dice.one_in(2) { episode.few_hops(dice) } else { dice.share(stage.scale, 150, 1_000) };
        let length = episode.outage_length(dice);
        let reached = if dice.one_in(3) { 0 } else { dice.between(1, target.replicas / 2).min(target.replicas - 2) };
        episode.block(ORIGIN, 1 + reached..target.replicas, Span::ZERO..lead + length, dice);
        episode.take_out(ORIGIN, lead, length, dice);

        (0..dice.between(0, 2)).for_each(|_| episode.follow_up(dice));
        Some(episode)
    });
}

/// Aims faults at an event that only a recovery has, such as a vote or a state transfer. They cause the next recovery in turn.
pub(super) fn add_recoveries(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) {
    add_in_turns(draft, stage, "interrupted recoveries", dice, |dice| {
        let mut episode = Episode::begin(stage, target, |cue| if cue.is_of_recovery { 20 } else { 1 }, dice)?;
        (0..dice.between(1, 3)).for_each(|_| episode.follow_up(dice));
        Some(episode)
    });
}

/// Copies the messages to a replica, and delivers the copies while no new message reaches it.
pub(super) fn add_replays(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) {
    if !target.tolerance.messages || !draft.may_delay_for_long() {
        return;
    }
    let delay = dice.share(stage.scale, 1_500, 5_000);
    draft.wait_for_delay(delay + stage.scale.times(4));

    add_in_turns(draft, stage, "replayed messages", dice, |dice| {
        let mut episode = Episode::begin(stage, target, |_| 1, dice)?;
        if may_crash(target) && dice.one_in(2) {
            replay_after_restart(&mut episode, delay, dice);
        } else {
            replay_after_failover(&mut episode, delay, dice);
        }
        Some(episode)
    });
}

/// The others have `delay` to move on without the replica. Then it hears them confirm a state that is long gone.
fn replay_after_failover(episode: &mut Episode<'_>, delay: Span, dice: &mut Dice) {
    let recorded = dice.share(episode.stage.scale, 700, 2_500);
    let spread = dice.share(episode.stage.scale, 10, 1_000);
    let after = recorded + delay..recorded + delay + spread;

    episode.isolate(ORIGIN, recorded..recorded + after.end, "send");
    episode.copy_arrivals(recorded, &after, dice);
}

/// The replica restarts twice, so that the answers to its first recovery meet its second one.
fn replay_after_restart(episode: &mut Episode<'_>, delay: Span, dice: &mut Dice) {
    let scale = episode.stage.scale;
    let earliest = delay + episode.few_hops(dice).min(share(delay, 300));
    let after = earliest..earliest + dice.share(scale, 10, 1_000);
    let end = after.end + dice.share(scale, 50, 500);
    episode.copy_arrivals(dice.share(delay, 300, 1_000), &after, dice);
    episode.isolate(ORIGIN, delay..end, "send");

    let down = episode.few_hops(dice);
    if dice.percent(75) {
        episode.crash(ORIGIN, Span::ZERO..down, dice);
    }
    episode.crash(ORIGIN, delay..delay + down, dice);

    // What the replica has forgotten shows only if it was part of a bare majority, and then forms one with the others.
    let size = (episode.target.replicas - 1) / 2;
    if size > 0 && dice.percent(80) {
        episode.isolate(1..1 + size, dice.share(delay, 400, 900)..end, "send");
        episode.isolate(1 + size..1 + 2 * size, end..end + dice.share(scale, 2_000, 4_000), "send");
    }
}

/// Draws a few episodes, which then take turns throughout the run.
fn add_in_turns<'a>(
    draft: &mut Draft<'_>,
    stage: &Stage<'_>,
    name: &str,
    dice: &mut Dice,
    draw: impl Fn(&mut Dice) -> Option<Episode<'a>>,
) {
    let episodes: Vec<_> = (0..dice.pick(&[2, 4, 8])).filter_map(|_| draw(dice)).collect();
    let rest = dice.share(stage.scale, 50, 1_500);
    let turn_of = |episode: &Episode<'_>| (episode.end + rest).max(share(stage.duration, 1_000 / MOST_EPISODES));
    let period = episodes.iter().map(turn_of).fold(Span::ZERO, |sum, turn| sum + turn);

    let mut phase = Span::ZERO;
    for episode in &episodes {
        episode.repeat(draft, phase, period);
        phase = phase + turn_of(episode);
        episode.describe(draft, name);
    }
}
