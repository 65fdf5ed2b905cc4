//! A finding that one experiment suggests, and that is not confirmed yet.

use partita_check::Phase;

use super::control::Control;
use super::goal::{Goal, Level, Purpose};
use super::result::{Harm, Question, Weakness, WeaknessId};
use super::runner::Observation;
use super::setup::Setup;
use super::timeline::Curve;

#[derive(Clone)]
pub(super) struct Candidate {
    /// The finding as far as it is known. It has its scenario only if it needs no confirmation.
    pub(super) finding: Weakness,
    /// The run that should show it.
    pub(super) setup: Setup,
    pub(super) phase: Phase,
    /// The goal whose miss the finding describes; `None` for a panic.
    pub(super) goal: Option<Goal>,
    /// The size of the harm among findings of the same mechanism, such as the share of all requests that suffer.
    pub(super) extent: f64,
}

impl Candidate {
    /// Describes the goal that a run has missed in a phase.
    pub(super) fn new(
        control: &Control,
        id: WeaknessId,
        run: &Observation,
        phase: Phase,
        goal: &Goal,
    ) -> Option<Self> {
        Some(Self::with_harm(control, id, run, phase, Some(goal), run.harm(phase, goal)?))
    }

    /// Describes the panic of a run, if it had one.
    pub(super) fn of_breakdown(control: &Control, id: WeaknessId, run: &Observation) -> Option<Self> {
        let finding = Box::new(run.breakdown.as_ref()?.finding.clone());
        let mut candidate =
            Self::with_harm(control, id, run, Phase::Always, None, Harm::Check { finding, purpose: Purpose::Stated });

        // The panic may come while the run settles for these checks.
        candidate.setup.goals.extend(run.setup.goals.iter().filter(|(_, goal)| goal.is_of_data()).cloned());
        Some(candidate)
    }

    fn with_harm(
        control: &Control,
        id: WeaknessId,
        run: &Observation,
        phase: Phase,
        goal: Option<&Goal>,
        harm: Harm,
    ) -> Self {
        let setup = run.setup.without_goals().judging(phase, goal);
        let share = goal.and_then(Goal::share);
        let window = setup.window(phase);

        let mut harmed =
            if goal.is_some_and(Goal::is_of_data) { Vec::new() } else { control.harmed_flows(run, &window) };
        let mut extent = 0.0;
        if let Some(share) = share {
            extent = run.timeline.tally_for(share, &window).bad_share() * control.rate(&share.scope.flows)
                / control.total_rate();
            harmed.retain(|flow| share.scope.flows.contains(flow));
            if harmed.is_empty() {
                harmed.extend(
                    share
                        .scope
                        .flows
                        .iter()
                        .filter(|&&it| run.timeline.tally(&[it], share.latency, &window).bad() > 0),
                );
            }
        }

        let judged = goal.is_some_and(|goal| !goal.is_of_whole_run()).then_some(window);
        let finding = Weakness {
            fault_stays: setup.stays,
            wait: if phase == Phase::After { setup.time_to_recover } else { setup.time_to_mask },
            harmed,
            curve: Curve { judged, ..control.curve(run, None, share) },
            ..Weakness::new(id, goal.map_or(Level::Weakness, |goal| goal.level), harm)
        };
        Self { finding, setup, phase, goal: goal.cloned(), extent }
    }

    /// Wraps a finding that has its own scenario, which no [`Setup`] describes.
    pub(super) fn of_complete(control: &Control, finding: Weakness, goal: Option<Goal>) -> Self {
        debug_assert!(finding.scenario.is_object());
        let setup = control.run.setup.without_goals();
        Self { finding, setup, phase: Phase::Always, goal, extent: 0.0 }
    }

    /// Whether it is a violation of this goal of data.
    pub(super) fn refutes(&self, goal: &Goal) -> bool {
        let finding = &self.finding;
        finding.id.question == Question::Data && finding.level != Level::Unclear && self.goal.as_ref() == Some(goal)
    }
}

/// Returns the missed goals in the order in which they should be told: the graver first, then the stated ones, then failures
/// before delays, and then those that more requests miss.
pub(super) fn missed<'g>(
    run: &Observation,
    phase: Phase,
    goals: impl IntoIterator<Item = &'g Goal>,
) -> Vec<&'g Goal> {
    let mut missed: Vec<_> = goals.into_iter().filter(|goal| run.misses(phase, goal)).collect();
    missed.sort_by_cached_key(|goal| {
        let tally = goal.share().map(|share| run.timeline.tally_for(share, &run.setup.window(phase)));
        let is_delay = goal.share().is_some_and(|share| share.latency.is_some());
        (goal.level, tally.is_none(), !goal.is_stated(), is_delay, std::cmp::Reverse(tally.map(|it| it.bad())))
    });
    missed
}
