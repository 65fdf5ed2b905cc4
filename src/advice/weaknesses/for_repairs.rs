//! The scenarios of a review in which a repair compares a changed design with the original.

use partita_check::Phase;
use partita_kernel::Span;
use serde_json::Value;

use super::conduct::first_setup;
use super::control::{SHORTEST_WINDOW, has_endless_load};
use super::data;
use super::experiment::{Experiment, Mode, Strength};
use super::goal::Goal;
use super::search::WeaknessSearch;
use super::setup::Setup;
use super::timeline::whole_seconds;

/// The rarest flow should have this share of the wanted requests, but it makes a run at most twice as long.
const RAREST_SHARE: f64 = 0.04;
const LONGEST_RUN: Span = Span::from_secs(4 * 60 * 60);

impl WeaknessSearch {
    pub(crate) fn experiments(&self) -> &[Experiment] {
        &self.experiments
    }

    /// Returns the settled design without a fault, with its objectives and about this number of requests.
    pub(crate) fn healthy_file(&self, requests: u64) -> Option<Value> {
        let control = self.control.as_ref().ok()?;
        let mut setup = control.run.setup.without_goals();

        if has_endless_load(control.facts()) {
            let total = control.total_rate();
            let rarest = (0..control.facts().flows.len()).map(|flow| control.rate(&[flow])).fold(total, f64::min);
            let time = whole_seconds(requests as f64 / (rarest / RAREST_SHARE).clamp(total / 2.0, total));
            setup =
                Setup::healthy(setup.seed, control.start..control.start + time.clamp(SHORTEST_WINDOW, LONGEST_RUN));
        }

        let goals = control.goals_in(Phase::Before).filter(|goal| goal.is_of_data() || !goal.is_of_whole_run());
        Some(control.runner.file(&setup.judging(Phase::Always, goals.filter(|goal| goal.is_stated()))))
    }

    /// Returns the first run of an experiment with only its checks of data; `None` if there are none.
    pub(crate) fn file_with_checks_of_data(&self, experiment: &Experiment) -> Option<Value> {
        let control = self.control.as_ref().ok()?;
        let goals = data::goals(control, experiment);

        // The fault of bad requests has no end of its own.
        let mut experiment = experiment.clone();
        if let (Mode::SlowEndpoint, Strength::Time(delay)) = (experiment.mode, experiment.strength) {
            experiment.length = delay.times(2).max(SHORTEST_WINDOW);
        }
        (!goals.is_empty())
            .then(|| control.runner.file(&first_setup(control, &experiment).judging(Phase::Always, &goals)))
    }

    /// Whether a request writes to several stores, which then have to agree.
    pub(crate) fn compares_stores(&self) -> bool {
        let goals = self.control.iter().flat_map(|control| control.goals_in(Phase::During));
        goals.map(Goal::written).any(|check| check.get("agree").is_some())
    }
}
