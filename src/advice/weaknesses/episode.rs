//! Harm to unrelated requests that ends although the fault goes on, as it does when a breaker opens.
//!
//! Requests that never reach the faulty service have no reason to wait for the design's reaction. Otherwise a slower breaker would
//! pass for a better one.

use std::ops::Range;

use partita_check::Phase;
use partita_kernel::Span;

use super::candidate::Candidate;
use super::claims::Claim;
use super::control::Control;
use super::goal::{Goal, Level, ShareGoal};
use super::result::{Obstacle, WeaknessId};
use super::runner::Observation;
use super::setup::Setup;
use super::timeline::seconds;

const SECOND: Span = Span::from_secs(1);

/// Looks for such harm in a run of an experiment that has shown no lasting harm.
pub(super) fn candidate(control: &Control, run: &Observation, claim: &Claim) -> Result<Option<Candidate>, Obstacle> {
    let Some(experiment) = &run.setup.experiment else { return Ok(None) };
    let Some(service) = experiment.service() else { return Ok(None) };
    let facts = control.facts();
    let start = run.setup.start;

    let mut misses = Vec::new();
    for goal in &claim.goals {
        let Some(share) = goal.share() else { continue };
        if share.scope.flows.iter().any(|&flow| facts.flows[flow].reaches.contains(&service)) {
            continue;
        }

        // The file may allow some time to react. Harm within that time is still worth a note.
        let stated = start + facts.time_to_mask.unwrap_or_default();
        if let Some(window) = worst_window(control, run, goal, stated) {
            misses.push((goal.clone(), window));
        } else if let Some(window) = worst_window(control, run, goal, start) {
            misses.push((goal.clone().at_most(Level::Note), window));
        }
    }
    misses.sort_by_key(|(goal, _)| (goal.level, !goal.is_stated()));

    for (goal, window) in misses {
        let setup = Setup {
            stays: true,
            time_to_mask: window.start - start,
            duration: window.end,
            ..control.setup(experiment)
        };
        let held = control.runner.measure(setup.judging(Phase::During, [&goal]))?;
        if !held.misses(Phase::During, &goal) {
            continue;
        }

        let id = WeaknessId { question: claim.question, part: experiment.part.clone(), mechanism: claim.mechanism };
        let Some(mut candidate) = Candidate::new(control, id, &held, Phase::During, &goal) else { continue };
        candidate.finding.episode = goal.share().and_then(|share| bad_time(run, share, &window));
        return Ok(Some(candidate));
    }
    Ok(None)
}

/// Returns the window from an instant on that has the most bad requests, if they exceed the limit of a goal by more than chance.
fn worst_window(control: &Control, run: &Observation, goal: &Goal, from: Span) -> Option<Range<Span>> {
    let share = goal.share()?;
    let end = run.setup.fault_end();
    let length = control.window_for(goal);
    let bad = |start: Span| run.timeline.tally_for(share, &(start..end.min(start + length))).bad();

    let all_bad = run.timeline.tally_for(share, &(from..end)).bad();
    let mut worst = (bad(from), from);
    let mut start = from + SECOND;
    while worst.0 < all_bad && start + length < end + SECOND {
        worst = std::cmp::max_by_key((bad(start), start), worst, |(bad, _)| *bad);
        start = start + SECOND;
    }

    let (bad, start) = worst;
    let allowed = share.allowed * control.rate(&share.scope.flows) * seconds(length);
    (bad as f64 > allowed + 3.0 * allowed.sqrt()).then_some(start..start + length)
}

/// Returns the time of the bad requests in and around a window, from the start of the fault; `None` if the run does not show its end.
fn bad_time(run: &Observation, share: &ShareGoal, window: &Range<Span>) -> Option<Range<Span>> {
    /// Harm has ended if this time has passed without it.
    const CALM: Span = Span::from_secs(3);

    let fault = run.setup.start..run.setup.fault_end();
    let mut episodes: Vec<Range<Span>> = Vec::new();
    let mut calm = Span::ZERO;
    for start in (0..).map(|count| fault.start + SECOND.times(count)).take_while(|&start| start < fault.end) {
        let tally = run.timeline.tally_for(share, &(start..start + SECOND));
        if tally.bad_share() <= share.allowed {
            calm = calm + SECOND.times(tally.due.min(1));
            continue;
        }

        match episodes.last_mut() {
            Some(last) if calm < CALM => last.end = start + SECOND,
            _ => episodes.push(start..start + SECOND),
        }
        calm = Span::ZERO;
    }

    episodes.retain(|episode| episode.start < window.end && window.start < episode.end);
    let worst = episodes.into_iter().max_by_key(|episode| run.timeline.tally_for(share, episode).bad())?;
    (worst.end + CALM <= fault.end).then(|| worst.start - fault.start..worst.end - fault.start)
}
