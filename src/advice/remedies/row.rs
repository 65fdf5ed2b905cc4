//! A proposed change with its evidence, its harms and its label. Seeds, hunts and reviews are three kinds of evidence for one kind of row.

use std::ops::Range;
use std::sync::Arc;

use partita_check::finding::Finding;
use partita_check::{Concern, Quantity};
use partita_scenario::{Guarantee, Scenario};

use crate::weaknesses::{Review, Weakness};
use partita_explore::{Failure, Hunt};

use super::change::{Change, Edit, Relevance, edits};
use super::gate::Regression;
use super::measures::Technique;
use super::price::{Cost, Price};
use super::trial::Outcome;
use super::validation::Validation;

/// The loss of availability from which a change sacrifices a client, in parts per billion.
const SACRIFICE: u64 = 50_000_000;

#[derive(Clone, Default)]
pub struct Row {
    pub changes: Vec<Change>,
    pub edits: Vec<Edit>,
    /// The usual repairs from which the changes come, if any.
    pub techniques: Vec<Technique>,
    /// Whether it has passed all tests of its search.
    pub is_confirmed: bool,
    /// Whether the failure remains with it, or another takes its place.
    pub is_insufficient: bool,
    /// Whether it is meant to meet an objective of availability or latency, and not to remove a bug.
    pub is_for_objective: bool,
    /// Whether it avoids a violation of safety only by durations, thresholds or speed, or has a duration that outlasts the load.
    pub relies_on_timing: bool,
    pub price: Price,
    /// The reasons why it fails the gate.
    pub regressions: Vec<Regression>,

    pub seeds: Option<SeedEvidence>,
    pub validation: Validation,
    pub miss: Option<NearMiss>,
    pub replays: Option<ReplayEvidence>,
    pub hunt: Option<RowHunt>,
    pub review: Option<ReviewEvidence>,
}

/// The runs of a change under the seeds of the unchanged scenario.
#[derive(Clone, Debug)]
pub struct SeedEvidence {
    /// The number of seeds under which the hypothesis holds.
    pub holding: u64,
    /// The number of seeds under which it is refuted. The unchanged scenario fails those too, but by other checks than the first seed.
    pub refuted: u64,
    /// The ids of the faults that have no effect under some seed. The edits give them `may_miss`.
    pub missed: Vec<String>,
    /// The seed that it was screened with, if the search ended before it had run the others.
    pub only_seed: Option<u64>,
    /// A check that meets its limit under a seed that failed, but has too few operations to hold.
    pub unproven: Option<Finding>,
}

/// A seed under which the hypothesis does not hold after a change.
#[derive(Clone, Debug)]
pub struct NearMiss {
    pub seed: u64,
    pub misses: Vec<Miss>,
}

#[derive(Clone, Debug)]
pub struct Miss {
    /// The finding of the unchanged scenario under the same seed; `None` if the check held.
    pub before: Option<Finding>,
    pub after: Finding,
}

/// The replays of the failures that hunts have found.
#[derive(Clone, Default)]
pub struct ReplayEvidence {
    /// The scenarios that the change has survived.
    pub scenarios: Vec<Arc<Scenario>>,
    /// Whether it restores safeguards or gains guarantees that the checks demand.
    pub is_supported: bool,
    /// Whether the failure of the design is one of liveness.
    pub is_for_liveness: bool,
    /// The loss of availability under the load and the faults of the failure.
    pub price: Price,
}

#[derive(Clone, Debug)]
pub struct RowHunt {
    /// The edits of the row, and possibly one that leaves only the violated checks in the hypothesis.
    pub edits: Vec<Edit>,
    pub result: HuntResult,
}

/// The result that `partita hunt` has for a design.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HuntResult {
    pub seeds: Range<u64>,
    /// The number of these seeds under which all checks hold.
    pub holding: u64,
    pub is_inconclusive: bool,
    /// The last seed and its failure, if it fails.
    pub found: Option<(u64, Failure)>,
}

/// The review of the changed design.
#[derive(Clone)]
pub struct ReviewEvidence {
    pub review: Arc<Review>,
    /// The finding that the same part still fails the same question, or may do so.
    pub remaining: Option<Weakness>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Label {
    Remedy,
    TradeOff,
    NotConfirmed,
    NotEnough,
}

/// A reason why a change that holds is a trade-off and not a remedy, the mildest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Harm {
    DegradesAnswers,
    /// The changed scenario is refuted under some seed.
    PassesByChance,
    /// A raised threshold or another timing fails under longer faults, or those damage data.
    OutlastsFault,
    /// A hunt, or another run with its faults, refutes the changed design.
    FailsOtherFaults,
    OpensWeakness,
    BreaksExpectation,
    GivesUpPromise,
    /// One client is served worse, so that others are served better.
    SacrificesClient,
    HarmsHealthySystem,
    WithdrawsAcknowledgement,
    LeavesWorkUndone,
    DamagesData,
}

impl Row {
    pub(super) fn of(changes: Vec<Change>) -> Self {
        Self { edits: edits(&changes), changes, ..Self::default() }
    }

    pub fn label(&self) -> Label {
        if self.is_insufficient {
            return if self.miss.as_ref().is_some_and(NearMiss::is_undecided) {
                Label::NotConfirmed
            } else {
                Label::NotEnough
            };
        }
        match (self.is_trade_off(), self.is_confirmed) {
            (true, _) => Label::TradeOff,
            (false, true) => Label::Remedy,
            (false, false) => Label::NotConfirmed,
        }
    }

    /// Returns the seed that its evidence is about, if that is a single one.
    pub fn only_seed(&self) -> Option<u64> {
        match (&self.seeds, &self.miss, &self.hunt) {
            (Some(runs), ..) => runs.only_seed,
            (None, Some(miss), _) => Some(miss.seed),
            (None, None, Some(RowHunt { result, .. })) => {
                Some(result.found.as_ref().map_or(result.seeds.start, |(seed, _)| *seed))
            }
            (None, None, None) => self.review.as_ref().map(|evidence| evidence.review.seed),
        }
    }

    pub fn is_trade_off(&self) -> bool {
        !self.harms().is_empty()
    }

    /// A trade-off that only lacks a spare replica ranks among the remedies, or a mere change of timing would come before it.
    pub(super) fn ranks_as_remedy(&self) -> bool {
        let harms = self.harms();
        harms.is_empty() || harms == [Harm::OpensWeakness] && self.loses_last_spare()
    }

    /// Returns the harms, the worst first.
    pub fn harms(&self) -> Vec<Harm> {
        let mut harms: Vec<_> = self.price.costs.iter().filter_map(|cost| self.harm_of(cost)).collect();
        harms.extend(self.price.checks.first().map(|_| Harm::DamagesData));
        harms.extend(self.price.guarantees.iter().filter_map(|&(_, guarantee)| Harm::of_losing(guarantee)));
        harms.extend(self.regressions.iter().map(Harm::of_regression));
        harms.extend(self.loses_last_spare().then_some(Harm::OpensWeakness));
        harms.extend(self.replays.as_ref().and_then(ReplayEvidence::harm));
        harms.extend(self.refutations());

        harms.sort_unstable_by(|one, other| other.cmp(one));
        harms.dedup();
        harms
    }

    /// Returns a harm for each kind of run that has refuted the change, so that no such row is called a remedy.
    fn refutations(&self) -> Vec<Harm> {
        let mut harms = Vec::new();
        if !self.validation.failing_seeds.is_empty() || self.seeds.as_ref().is_some_and(|runs| runs.refuted > 0) {
            harms.push(Harm::PassesByChance);
        }
        if self.hunt.as_ref().is_some_and(|hunt| hunt.result.found.is_some()) {
            harms.push(Harm::FailsOtherFaults);
        }

        // An objective was chosen for the faults of its file, and the best design misses it if an outage is long enough. So that
        // counts only against a change that waits for the fault to end, such as a longer timeout, a new retry or a new hedge.
        let only_waits =
            self.relies_on_timing || self.changes.iter().any(|it| it.raises_patience() || it.keeps_trying);
        if self.validation.longer.decided().is_some_and(|run| !run.holds && (only_waits || run.is_unsafe)) {
            harms.push(Harm::OutlastsFault);
        }
        harms
    }

    /// Whether the loss of any one replica now stops the writes of a store, which a review would report.
    fn loses_last_spare(&self) -> bool {
        self.price.guarantees.iter().any(|(_, guarantee)| *guarantee == Guarantee::SpareReplicas(1))
    }

    fn harm_of(&self, cost: &Cost) -> Option<Harm> {
        match cost.concern {
            Concern::Data => Some(Harm::DamagesData),
            Concern::Work => Some(Harm::LeavesWorkUndone),
            Concern::Answers => (!self.only_reaches_fallback()).then_some(Harm::DegradesAnswers),
            // Availability is the usual price of safety, unless the change merely admits less work.
            Concern::Clients if self.is_for_objective || self.changes.iter().any(|it| it.lowers_limit) => {
                is_sacrifice(cost).then_some(Harm::SacrificesClient)
            }
            _ => None,
        }
    }

    /// Whether it guards a call as the cause suggests, so that requests which used to fail now reach a fallback that the design has.
    fn only_reaches_fallback(&self) -> bool {
        let guards_call = |change: &Change| {
            change.callee.is_some() && !change.concerns("fallback") && change.relevance != Relevance::Unnamed
        };
        !self.price.loses_full_answers && self.changes.iter().all(guards_call)
    }

    /// Whether it adds a resource or raises a limit, or makes an autoscaler use more replicas.
    pub fn adds_capacity(&self) -> bool {
        self.changes.iter().any(|change| change.is_capacity) || self.price.has("replica_time")
    }
}

impl ReplayEvidence {
    /// Availability is a fair price for safety or for a guarantee. But a store that refuses writes may also just converge sooner.
    fn harm(&self) -> Option<Harm> {
        let only_gains_time = self.is_for_liveness && !self.is_supported;
        (only_gains_time && self.price.costs.iter().any(is_sacrifice)).then_some(Harm::SacrificesClient)
    }
}

const fn is_sacrifice(cost: &Cost) -> bool {
    matches!((cost.before.quantity, cost.after), (Quantity::Share(before), Quantity::Share(after)) if before >= after + SACRIFICE)
}

impl Harm {
    pub(super) const fn of_losing(guarantee: Guarantee) -> Option<Self> {
        match guarantee {
            Guarantee::EarlyAcknowledgement => Some(Self::WithdrawsAcknowledgement),
            _ if guarantee.is_matter_of_degree() => None,
            _ => Some(Self::GivesUpPromise),
        }
    }

    pub fn of_regression(regression: &Regression) -> Self {
        match regression {
            Regression::Figure(cost) if cost.concern == Concern::Data => Self::DamagesData,
            Regression::Failures { .. } | Regression::Latency { .. } | Regression::Figure(_) => {
                Self::HarmsHealthySystem
            }
            Regression::Refuted(_) => Self::FailsOtherFaults,
            Regression::Expectation(_) => Self::BreaksExpectation,
            Regression::Damage { .. } | Regression::Hunt(_) => Self::DamagesData,
            Regression::Weakness(_) | Regression::Strained { .. } | Regression::Warning(_) => Self::OpensWeakness,
            &Regression::Promise(_, guarantee) => Self::of_losing(guarantee).unwrap_or(Self::OpensWeakness),
        }
    }
}

impl NearMiss {
    pub(super) fn of(unchanged: &Outcome, changed: &Outcome) -> Self {
        let misses = changed
            .failed
            .iter()
            .map(|check| Miss { before: unchanged.counterpart(check).cloned(), after: check.1.clone() });
        Self { seed: changed.seed, misses: misses.collect() }
    }

    /// Whether no check is refuted after the changes, so that they may be a remedy.
    pub fn is_undecided(&self) -> bool {
        self.misses.iter().all(|miss| !miss.after.is_refuted())
    }
}

impl HuntResult {
    pub(super) fn of(first_seed: u64, hunt: &Hunt) -> Self {
        Self {
            seeds: first_seed..first_seed + hunt.runs,
            holding: hunt.runs - hunt.inconclusive - u64::from(hunt.found.is_some()),
            is_inconclusive: hunt.is_inconclusive(),
            found: hunt.found.clone(),
        }
    }

    pub const fn count(&self) -> u64 {
        self.seeds.end - self.seeds.start
    }
}

#[cfg(test)]
mod tests {
    use partita_check::{Figure, Subject};

    use super::*;
    use crate::remedies::validation::{LongerFaults, LongerRun, LongerTest};

    #[test]
    fn a_row_that_one_of_its_runs_has_refuted_is_no_remedy() {
        let seeds =
            |refuted| Some(SeedEvidence { holding: 9, refuted, missed: Vec::new(), only_seed: None, unproven: None });
        let hunt = |found| {
            let result = HuntResult { seeds: 0..8, holding: 7, is_inconclusive: false, found };
            Some(RowHunt { edits: Vec::new(), result })
        };
        let longer = |is_unsafe| {
            let faults = LongerFaults { factor: 3, lengths: Vec::new(), edits: Vec::new() };
            let longer = LongerTest::Decided(LongerRun { faults, seed: 1, holds: false, is_unsafe });
            Validation { longer, ..Validation::default() }
        };
        let sound = || Row { is_confirmed: true, seeds: seeds(0), hunt: hunt(None), ..Row::default() };
        assert_eq!(sound().label(), Label::Remedy);
        assert_eq!(
            Row { validation: longer(false), ..sound() }.label(),
            Label::Remedy,
            "it only misses an objective"
        );

        let fresh = Validation { seeds: 20, failing_seeds: vec![12], ..Validation::default() };
        for (row, harm) in [
            (Row { validation: fresh, ..sound() }, Harm::PassesByChance),
            (Row { seeds: seeds(1), ..sound() }, Harm::PassesByChance),
            (Row { hunt: hunt(Some((7, Failure::of_safety("lost_writes")))), ..sound() }, Harm::FailsOtherFaults),
            (
                Row { regressions: vec![Regression::Refuted("lost_writes".to_owned())], ..sound() },
                Harm::FailsOtherFaults,
            ),
            (Row { validation: longer(true), ..sound() }, Harm::OutlastsFault),
        ] {
            assert_eq!((row.label(), row.harms()), (Label::TradeOff, vec![harm]));
        }
    }

    #[test]
    fn refused_requests_are_a_harm_if_they_only_gain_time() {
        let harms = |is_for_liveness, is_supported, percent: u64| {
            let before =
                Figure { name: "availability", subject: Subject::Run, quantity: Quantity::Share(1_000_000_000) };
            let cost = Cost { before, after: Quantity::Share(percent * 10_000_000), concern: Concern::Clients };
            let price = Price { costs: vec![cost], ..Price::default() };
            let replays = ReplayEvidence { scenarios: Vec::new(), is_supported, is_for_liveness, price };
            Row { replays: Some(replays), ..Row::default() }.harms()
        };

        assert_eq!(harms(true, false, 95), [Harm::SacrificesClient]);
        assert_eq!(harms(true, false, 96), [], "the loss is small");
        assert_eq!(harms(true, true, 50), [], "it gains a guarantee");
        assert_eq!(harms(false, false, 50), [], "it is the price of safety");
    }
}
