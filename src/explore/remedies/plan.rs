//! The order in which candidates are screened: single changes on the witness's path, then pairs, then the other single changes.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::RangeInclusive;

use serde_json::Value;

use partita_check::{Class, Verdict};
use partita_kernel::Arrange;
use partita_scenario::{Run, Scenario};

use super::candidates::candidates;
use super::change::{Change, Tier, Versions, is_within};
use super::path::{WitnessPath, pinned_services};
use super::trial::{Original, Outcome};

/// The largest number of candidates that are screened before those that passed are confirmed.
const ROUND: usize = 60;
/// The number of single changes that are combined with others, and the number of others for each.
const BASES: usize = 3;
const PARTNERS: usize = 25;
/// The distance below which a change has helped by more than chance.
pub(super) const HELPED: f64 = 0.9;

/// Whether a verdict is about a share or a latency, and not about a bug.
pub(super) const fn is_of_figure(verdict: Verdict) -> bool {
    matches!(verdict, Verdict::Refuted(Class::Availability | Class::Latency))
}

/// One or two changes to test.
#[derive(Clone)]
pub(super) struct Candidate {
    pub(super) changes: Vec<Change>,
    /// The seed to screen it with, as a place among the seeds of the search.
    pub(super) seed: usize,
}

/// A candidate that turned out not to be a remedy.
pub(super) struct Rejected {
    /// The candidate, with the seed that rejected it.
    pub(super) candidate: Candidate,
    pub(super) outcome: Outcome,
    /// See [`Outcome::distance`].
    pub(super) distance: f64,
}

enum Step {
    Round(Vec<Candidate>),
    /// Pairs of changes up to this tier. They are chosen when the single changes have shown which of them help.
    Pairs(Tier),
}

/// The candidates that are still to be screened.
pub(super) struct Plan {
    schema: Value,
    path: WitnessPath,
    pinned: BTreeSet<String>,
    steps: VecDeque<Step>,
    /// The settings whose changes have been combined with others.
    paired: BTreeSet<String>,
}

impl Plan {
    pub(super) fn new(original: &Original, scenario: &Scenario, run: &Run) -> Self {
        let schema = Scenario::tuning_schema(&original.registry);
        let (path, pinned) = (WitnessPath::of(scenario, run), pinned_services(scenario, run));
        let versions = Versions { file: &original.document.tree().to_value(), resolved: &scenario.resolved };
        let mut changes = candidates(&schema, versions, &pinned);
        changes.arrange_by_key(|change| (!path.names(&change.owner), change.tier));
        // Other timings often just dodge the faults that show a bug, so there they come only after all structural changes and their pairs have failed.
        let is_of_figure = is_of_figure(run.verdict);
        let mut stages = BTreeMap::<_, Vec<_>>::new();
        for change in changes {
            let tier = if is_of_figure { change.tier.max(Tier::Number) } else { change.tier };
            let stage = stages.entry((path.has(&change.owner), tier)).or_default();
            stage.push(Candidate { changes: vec![change], seed: 0 });
        }
        let rounds = |is_on_path: bool, tiers: RangeInclusive<Tier>| {
            let stages = stages.range((is_on_path, *tiers.start())..=(is_on_path, *tiers.end()));
            stages.flat_map(|(_, stage)| stage.chunks(ROUND).map(|round| Step::Round(round.to_vec())))
        };
        let steps = rounds(true, Tier::Safeguard..=Tier::Structure)
            .chain((!is_of_figure).then_some(Step::Pairs(Tier::Structure)))
            .chain(rounds(true, Tier::Number..=Tier::Further))
            .chain([Step::Pairs(Tier::Further)])
            .chain(rounds(false, Tier::Safeguard..=Tier::Further));
        Self { steps: steps.collect(), paired: BTreeSet::new(), schema, path, pinned }
    }

    /// Returns the services on the path whose number of replicas stays.
    pub(super) fn pinned(&self) -> Vec<String> {
        self.pinned.iter().filter(|service| self.path.has(service)).cloned().collect()
    }

    /// Returns the next candidates. If `is_late`, pairs go before the remaining single changes. Pairs with capacity are left out
    /// unless `wants_capacity`.
    pub(super) fn next_round(
        &mut self,
        original: &Original,
        rejected: &[Rejected],
        (is_late, wants_capacity): (bool, bool),
    ) -> Option<Vec<Candidate>> {
        loop {
            let pairs = self.steps.iter().position(|step| matches!(step, Step::Pairs(_)));
            match self.steps.remove(pairs.filter(|_| is_late).unwrap_or(0))? {
                Step::Round(round) => return Some(round),
                Step::Pairs(tier) => {
                    for round in self.pairs(original, rejected, tier, wants_capacity).into_iter().rev() {
                        self.steps.push_front(Step::Round(round));
                    }
                }
            }
        }
    }

    /// Combines the changes that helped most with others. The partners are the candidates of the changed scenario, so they include
    /// the settings of a guard that was just added. A second step of the same number makes a single change.
    fn pairs(
        &mut self,
        original: &Original,
        rejected: &[Rejected],
        tier: Tier,
        wants_capacity: bool,
    ) -> Vec<Vec<Candidate>> {
        let is_wanted = |change: &Change| change.tier <= tier && (wants_capacity || !change.is_capacity);
        let singles = || rejected.iter().filter(|it| it.candidate.changes.len() == 1);
        let mut helped: Vec<_> =
            singles().filter(|it| it.distance < HELPED && is_wanted(&it.candidate.changes[0])).collect();
        helped.arrange_by(|one, other| one.distance.total_cmp(&other.distance));
        let is_unpaired = |base: &&Rejected| self.paired.insert(base.candidate.changes[0].target.clone());
        let bases: Vec<_> = helped.into_iter().filter(is_unpaired).take(BASES).collect();
        let alone = |change: &Change| {
            let is_same = |it: &Change| (&it.target, &it.action) == (&change.target, &change.action);
            singles().find(|it| is_same(&it.candidate.changes[0])).map(|it| it.distance)
        };
        let round = |(place, base): (usize, &&Rejected)| {
            let (first, seed) = (&base.candidate.changes[0], base.candidate.seed);
            let (document, scenario) = original.edited(std::slice::from_ref(&first.edit))?;
            let versions = Versions { file: &document.tree().to_value(), resolved: &scenario.resolved };
            let is_new = |change: &Change| is_within(&change.target, &first.target);
            let may_help = |change: &Change, alone: Option<f64>| match alone {
                Some(distance) => distance < HELPED || change.tier <= Tier::Number,
                None => is_new(change),
            };
            let partners = candidates(&self.schema, versions, &self.pinned);
            let is_known = |it: &Change| alone(it).is_some();
            let further = partners.iter().filter_map(|second| first.continued_by(second)).filter(|it| !is_known(it));
            let further: Vec<_> = further.map(|change| Candidate { changes: vec![change], seed }).collect();
            let partners = partners.into_iter();
            let is_repeated = |it: &Change| bases[..place].iter().any(|earlier| earlier.candidate.changes[0] == *it);
            let partners = partners.filter(|it| it.target != first.target && is_wanted(it) && !is_repeated(it));
            let mut partners: Vec<_> =
                partners.map(|it| (alone(&it), it)).filter(|(alone, it)| may_help(it, *alone)).collect();
            partners.arrange_by_key(|(alone, change)| match alone {
                Some(distance) if *distance < HELPED => (0, (distance * 1e6) as u64, change.tier),
                None if change.tier == Tier::Structure => (1, 0, change.tier),
                _ => (2, u64::from(change.owner != first.owner), change.tier),
            });
            let pair = |(_, second)| Candidate { changes: vec![first.clone(), second], seed };
            Some(further.into_iter().chain(partners.into_iter().take(PARTNERS).map(pair)).collect())
        };
        bases.iter().enumerate().filter_map(round).collect()
    }
}
