//! Judges a claim while its fault stays on, after the design has had its time to react.
//!
//! A share of the whole run would depend on `duration`: over 30s, no failover reaches 99.9%. So the transition is only a note.

use partita_check::Phase;
use partita_kernel::Span;
use partita_scenario::settings::design::{Concern, Pacing};
use serde_json::Value;

use super::candidate::{Candidate, missed};
use super::claims::Claim;
use super::confirm::differ_by_chance;
use super::control::{Control, JUDGED_REQUESTS, SHORTEST_WINDOW, has_endless_load};
use super::experiment::{Experiment, Mode, Stage, Target};
use super::goal::{Goal, Level, Scope};
use super::result::{Harm, Mechanism, Obstacle, Question, WeaknessId};
use super::runner::Observation;
use super::setup::Setup;
use super::strict;
use super::suspicion::{
    CLEAR_MARGIN, cycle_of_ejections, is_clear_miss, is_deteriorating, is_suspect, may_come_in_waves,
    with_half_the_harm,
};
use super::timeline::{seconds, whole_seconds};
use super::timers::{BRIEF_WAIT, Horizon, Timers};

/// A close case is judged for at least this long.
const LONG_WINDOW: Span = Span::from_secs(30);
/// A flow with fewer requests in a window has not been tested.
const FEWEST_REQUESTS: f64 = 5.0;

/// The runs of an experiment in which its fault stays on. The claims of the experiment share them.
pub(super) struct HeldRuns<'a> {
    control: &'a Control,
    experiment: &'a Experiment,
    claims: &'a [Claim],
    runs: Vec<(Span, Observation)>,
}

impl<'a> HeldRuns<'a> {
    pub(super) const fn new(control: &'a Control, experiment: &'a Experiment, claims: &'a [Claim]) -> Self {
        Self { control, experiment, claims, runs: Vec::new() }
    }

    /// Returns a run in which a window of this length follows the design's reaction. If the file states a shorter time to mask a
    /// fault, the judged time begins earlier.
    fn setup(&self, window: Span) -> Setup {
        let usual = self.control.setup(self.experiment);
        let duration = usual.start + usual.time_to_mask.max(self.experiment.reaction) + window;
        Setup { stays: true, duration, ..usual }
    }

    fn run(&mut self, window: Span) -> Result<&Observation, Obstacle> {
        if let Some(place) = self.runs.iter().position(|(known, _)| *known >= window) {
            return Ok(&self.runs[place].1);
        }

        let runner = &self.control.runner;
        let mut setup = self.setup(window).checking(Phase::During, self.claims.iter().flat_map(|claim| &claim.goals));
        if setup.goals.iter().any(|(_, goal)| matches!(goal.concern(), Some(Concern::Completion(_)))) {
            setup.duration = setup.duration.max(self.control.run.setup.duration);
        }
        self.runs.push((window, runner.until_jobs_end(runner.measure(setup)?)?));
        Ok(&self.runs[self.runs.len() - 1].1)
    }

    /// Returns the run in which the fault has stayed on for the longest time, if one was needed.
    pub(super) fn longest(&self) -> Option<&Observation> {
        self.runs.last().map(|(_, run)| run)
    }

    /// Returns a stated goal that the first requests after the stated time miss by more than chance, and the end of their window.
    fn late_reaction<'c>(&self, first: &Observation, claim: &'c Claim) -> Option<(&'c Goal, Span)> {
        self.control.facts().time_to_mask.filter(|&stated| stated < self.experiment.reaction)?;
        let seen = first.setup.window(Phase::During);

        claim.goals.iter().filter(|goal| goal.is_stated() && goal.level == Level::Weakness).find_map(|goal| {
            let share = goal.share()?;
            let end = seen.start + self.control.window_for(goal);
            let bad = first.timeline.tally_for(share, &(seen.start..end.min(seen.end))).bad() as f64;
            let allowed = share.allowed * self.control.rate(&share.scope.flows) * seconds(end - seen.start);
            (bad > allowed + 3.0 * allowed.sqrt()).then_some((goal, end))
        })
    }

    /// Judges a claim with as few runs as decide it. In the `first` run of the experiment the fault has ended.
    pub(super) fn candidate(&mut self, first: &Observation, claim: &Claim) -> Result<Option<Candidate>, Obstacle> {
        let found = self.miss_of_capped_goals(first, claim)?;

        // A narrow miss of 99% would make a scenario that passes under other seeds, although it is far from a stated 99.9%.
        let is_narrow = |harm: &Harm| matches!(harm, Harm::Requests { goal, tally, .. } if tally.bad_share() < goal.allowed + CLEAR_MARGIN);
        if found.as_ref().is_some_and(|it| it.finding.level == Level::Weakness && !is_narrow(&it.finding.harm)) {
            return Ok(found);
        }
        Ok(self.miss_of_strict_objectives(first, claim)?.or(found))
    }

    /// Returns a scenario that demands a margin, if the design has met a claim so narrowly that another seed may refute it.
    pub(super) fn narrow_pass(&self, claim: &Claim) -> Option<(WeaknessId, Value)> {
        let run = self.longest()?;
        let mut decisive = claim.goals.iter().filter(|goal| goal.level == Level::Weakness);
        let goal = decisive.find_map(|goal| with_half_the_harm(self.control, run, goal))?;

        let setup = run.setup.without_goals().judging(Phase::During, [&goal]);
        Some((claim.id(self.experiment), self.control.runner.file(&setup)))
    }

    /// Finds harm that is too rare for a short window, as when one of 200 replicas hangs, and the file demands 99.9%.
    fn miss_of_strict_objectives(&self, first: &Observation, claim: &Claim) -> Result<Option<Candidate>, Obstacle> {
        let control = self.control;
        let seen = self.longest().unwrap_or(first);
        let cycle_of = |goal| cycle_of_ejections(control, seen, goal);

        let objectives = strict::behind(control, &claim.goals);
        let cycle = objectives.iter().filter_map(|objective| cycle_of(&objective.goal)).max().unwrap_or_default();
        let mut open = objectives.clone();
        if cycle.is_zero() {
            open.retain(|objective| !strict::is_clearly_met(control, seen, Phase::During, &objective.goal));
        }

        // A window has whole cycles of ejections, or else it would have more or less than their share of the harm.
        let setup = |window: Span| {
            let window = window.max(first.setup.hold()).max(SHORTEST_WINDOW);
            self.setup(if cycle.is_zero() {
                window
            } else {
                cycle.times(window.as_nanos().div_ceil(cycle.as_nanos()))
            })
        };
        let Some((run, goal)) = strict::miss_in_longer_runs(control, Phase::During, open, setup)? else {
            return Ok(None);
        };

        // A design that is close to its limit anyway misses it in some of the many experiments.
        let muted = control.runner.measure(Setup { is_muted: true, ..run.setup.clone() })?;
        let is_chance = goal.share().is_some_and(|share| differ_by_chance([&muted, &run], share, Phase::During));
        if is_chance || muted.misses(Phase::During, &goal) {
            return Ok(None);
        }
        Ok(describe(control, self.experiment, &run, claim, &goal, run.setup.without_goals()))
    }

    fn miss_of_capped_goals(&mut self, first: &Observation, claim: &Claim) -> Result<Option<Candidate>, Obstacle> {
        let control = self.control;
        let experiment = self.experiment;
        let seen = first.setup.window(Phase::During);
        let gravest = claim.goals.iter().map(|goal| goal.level).min();
        let is_decisive = |run: &Observation, goal: &Goal| Some(goal.level) == gravest && is_clear_miss(run, goal);

        // A longer window would dilute the failures between a stated time and the design's own, later reaction.
        if let Some((goal, end)) = self.late_reaction(first, claim) {
            let setup = Setup { duration: end, ..self.setup(Span::ZERO) };
            return Ok(describe(control, experiment, first, claim, goal, setup));
        }

        let worst = worst_miss(control, first, &claim.goals);
        if let Some(goal) = worst.filter(|goal| goal.share().is_some() && is_decisive(first, goal)) {
            // The confirmation makes the run in which the fault stays, so it is needed here only if its window is much longer.
            let window = whole_window(control, first, goal);
            if experiment.wait <= experiment.reaction && window <= (seen.end - seen.start).times(2) {
                return Ok(describe(control, experiment, first, claim, goal, self.setup(window)));
            }
        }

        let mut open: Vec<_> = claim.goals.iter().filter(|goal| is_open(control, first, claim, goal)).collect();
        let shortest = open.iter().map(|goal| wanted_window(control, first, Span::ZERO, claim, goal)).min();
        let mut window = worst.map(|goal| whole_window(control, first, goal)).or(shortest);
        while let Some(length) = window {
            let run = self.run(length)?;
            let is_judged = |goal: &&Goal| whole_window(control, first, goal) <= length;
            let worst = worst_miss(control, run, claim.goals.iter().filter(is_judged));

            // A clear miss leaves open only the goals that would make a graver finding.
            let settled = worst.filter(|goal| is_clear_miss(run, goal)).map(|goal| goal.level);
            open.retain(|goal| settled.is_none_or(|level| goal.level < level));
            let wanted = open.iter().map(|goal| wanted_window(control, run, length, claim, goal));
            window = wanted.filter(|&wanted| wanted > length).min();

            if let Some(goal) = worst.filter(|_| window.is_none()) {
                return Ok(describe(control, experiment, run, claim, goal, run.setup.without_goals()));
            }
        }
        Ok(None)
    }
}

/// Returns the missed goal to tell. A job that would have ended before the judged window has no share to compare with, so any other
/// goal of the same level comes first, such as its deadline.
fn worst_miss<'g>(
    control: &Control,
    run: &Observation,
    goals: impl IntoIterator<Item = &'g Goal>,
) -> Option<&'g Goal> {
    let facts = control.facts();
    let window = run.setup.window(Phase::During);
    let is_of_ended_job = |goal: &Goal| {
        goal.share().is_some_and(|share| {
            let flows = &share.scope.flows;
            flows.iter().all(|&flow| facts.clients[facts.flows[flow].client].pacing == Pacing::Finite)
                && control.run.timeline.tally(flows, None, &window).due == 0
        })
    };
    missed(run, Phase::During, goals).into_iter().min_by_key(|goal| (goal.level, is_of_ended_job(goal)))
}

/// Returns a window that has enough requests for a goal, and covers a whole wave of the harm.
fn whole_window(control: &Control, run: &Observation, goal: &Goal) -> Span {
    control.window_for(goal).max(run.setup.hold())
}

/// Whether the first run leaves a goal undecided.
fn is_open(control: &Control, first: &Observation, claim: &Claim, goal: &Goal) -> bool {
    let seen = first.setup.window(Phase::During);
    let requests = |flows: &[usize]| first.timeline.tally(flows, None, &seen).due as f64;
    let is_thin = requests(&Scope::all(control.facts()).flows) < 0.75 * JUDGED_REQUESTS
        || goal.share().is_some_and(|share| requests(&share.scope.flows) < FEWEST_REQUESTS);

    is_thin && has_endless_load(control.facts())
        || matches!(goal.concern(), Some(Concern::Completion(_)))
        || grows_with_time(claim, goal)
        || is_suspect(control, first, Phase::During, goal)
        || is_deteriorating(control, first, goal)
        || may_come_in_waves(control, first, goal)
        || cycle_of_ejections(control, first, goal).is_some()
}

/// Whether the harm may grow for as long as a lone machine is down, because messages pile up or cached values expire.
fn grows_with_time(claim: &Claim, goal: &Goal) -> bool {
    claim.mechanism == Mechanism::Single && (goal.is_stated() || goal.share().is_some())
}

/// Returns the window that decides a goal, after a run with a window of this `length`.
fn wanted_window(control: &Control, run: &Observation, length: Span, claim: &Claim, goal: &Goal) -> Span {
    let usual = whole_window(control, run, goal);
    let is_suspect = is_suspect(control, run, Phase::During, goal);
    let is_close = is_suspect && !is_clear_miss(run, goal);
    let cycle = if is_clear_miss(run, goal) {
        Span::ZERO
    } else {
        cycle_of_ejections(control, run, goal).unwrap_or_default()
    };

    if length < usual && (is_suspect || may_come_in_waves(control, run, goal)) {
        usual
    } else if is_close || is_deteriorating(control, run, goal) {
        // The sessions of a stalled closed loop show their failures only when they time out.
        let patience = control.facts().clients.iter().map(|client| client.timeout).max().unwrap_or_default();
        let of_all = control.window_for_rate(control.total_rate());
        usual.max(of_all.times(3)).max(patience.times(3)).clamp(LONG_WINDOW, control.longest_window).max(cycle)
    } else if !cycle.is_zero() {
        usual.max(cycle)
    } else if grows_with_time(claim, goal) {
        usual.max(BRIEF_WAIT)
    } else if let Some(share) = goal.share() {
        // A rare flow fills a window of its own only if its first few requests give a reason.
        let for_a_few = whole_seconds(2.0 * FEWEST_REQUESTS / control.rate(&share.scope.flows));
        for_a_few.max(control.window_for_rate(control.total_rate())).min(usual)
    } else {
        usual
    }
}

fn describe(
    control: &Control,
    experiment: &Experiment,
    run: &Observation,
    claim: &Claim,
    goal: &Goal,
    mut setup: Setup,
) -> Option<Candidate> {
    // The scenario names the machine, so that a second replica repairs it.
    if claim.mechanism == Mechanism::Single && experiment.mode == Mode::Down {
        setup.experiment = Some(Experiment { target: Target::Replica(0), ..experiment.clone() });
    }

    // Lasting harm is shown at its onset if it is clear by then. Later, the ejections that it causes can hide its own cause.
    if claim.question == Question::Isolation
        && experiment.stage == Stage::Long
        && let Some(share) = goal.share()
    {
        let early = Timers { control, experiment, horizon: Horizon::Brief }.reaction();
        let window = setup.start + early..setup.start + early + control.window_for(goal);
        let is_clear = run.timeline.tally_for(share, &window).bad_share() >= share.allowed + 2.0 * CLEAR_MARGIN;
        if is_clear && control.facts().time_to_mask.is_none() && window.end <= run.setup.fault_end() {
            setup = Setup { time_to_mask: early, duration: window.end, ..setup };
        }
    }

    // A repair has to keep the other objectives of the same requests.
    let scope = goal.share().map(|share| &share.scope);
    let others =
        claim.goals.iter().filter(|it| it.is_stated() && it.share().is_some_and(|it| Some(&it.scope) == scope));

    let mut candidate = Candidate::new(control, claim.id(experiment), run, Phase::During, goal)?;
    candidate.setup = setup.judging(Phase::During, [goal].into_iter().chain(others));
    candidate.finding.fault_stays = true;
    Some(candidate)
}
