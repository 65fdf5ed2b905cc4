//! The order in which candidates are screened: the settings that the cause names, the other changes on the witness's path, further
//! steps and pairs of those that helped, and the rest.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::RangeInclusive;

use partita_check::{Class, Verdict};
use partita_kernel::Arrange;
use partita_scenario::settings::DesignGuarantees;
use partita_scenario::{Document, Guarantee, Run, Scenario};

use super::candidates::candidates;
use super::change::{Action, Change, Relevance, Tier, Versions, edits, is_within};
use super::path::{WitnessPath, pinned_services};
use super::patience::{has_default_timeout, keep_timeouts};
use super::price::lost_guarantees;
use super::row::Row;
use super::spares::with_spare_standby;
use super::trial::{Original, Outcome};

/// The largest number of candidates that are screened before those that passed are confirmed.
const ROUND: usize = 60;
/// The number of near misses that are followed or combined with others at a time, and the number of others for each.
const BASES: usize = 3;
const PARTNERS: usize = 25;
/// The distance below which a change has helped by more than chance.
pub(super) const HELPED: f64 = 0.9;

/// Whether a verdict is about a share or a latency, and not about a bug.
pub(super) const fn is_of_figure(verdict: Verdict) -> bool {
    matches!(verdict, Verdict::Refuted(Class::Availability | Class::Latency))
}

fn suspect_stores(scenario: &Scenario, run: &Run) -> BTreeSet<String> {
    if run.verdict.class() != Some(Class::Safety) {
        return BTreeSet::new();
    }
    scenario.design_facts().services.into_iter().filter(|it| it.is_store).map(|it| it.name).collect()
}

/// The changes to test together.
#[derive(Clone)]
pub(super) struct Candidate {
    pub(super) changes: Vec<Change>,
    /// The seed to screen it with, as a place among the seeds of the search.
    pub(super) seed: usize,
    /// Whether it holds without its last change, which restores a guarantee that the others give up.
    pub(super) is_repair: bool,
    /// Its place among the usual repairs, which come before the guesses of the search.
    pub(super) turn: Option<usize>,
}

impl Candidate {
    const fn new(changes: Vec<Change>, seed: usize) -> Self {
        Self { changes, seed, is_repair: false, turn: None }
    }

    /// Returns a candidate all of whose changes are known to be needed.
    pub(super) const fn leading(turn: usize, changes: Vec<Change>) -> Self {
        Self { changes, seed: 0, is_repair: true, turn: Some(turn) }
    }

    /// Whether several services would retry, and so multiply each other's attempts.
    pub(super) fn stacks_retries(&self) -> bool {
        let retrying = self.changes.iter().filter(|change| change.adds_retry()).map(|change| &change.owner);
        self.turn.is_none() && BTreeSet::from_iter(retrying).len() > 1
    }
}

/// A candidate that turned out not to be a remedy.
pub(super) struct Rejected {
    /// The candidate, with the seed that rejected it.
    pub(super) candidate: Candidate,
    pub(super) outcome: Outcome,
    /// See [`Outcome::distance`].
    pub(super) distance: f64,
}

/// The changes that a step may use.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Scope {
    Named,
    UpTo(Tier),
}

impl Scope {
    fn has(self, change: &Change) -> bool {
        match self {
            Self::Named => change.relevance != Relevance::Unnamed,
            Self::UpTo(tier) => change.tier <= tier,
        }
    }
}

/// A part of the plan. Further steps and pairs are chosen when the single changes have shown which of them help.
enum Step {
    Round(Vec<Candidate>),
    /// Another step of the number that has helped.
    Follow(Scope),
    Pairs(Scope),
    /// Like `Follow`, but also for the settings of what was added. Two defences with their defaults are more robust than one that is
    /// tuned to the fault, so this comes after the pairs.
    Tune(Scope),
    /// The end of the likely candidates. Before it, the search goes on even if it has a remedy.
    Checkpoint,
}

/// The candidates that are still to be screened.
pub(super) struct Plan {
    path: WitnessPath,
    pinned: BTreeSet<String>,
    guarantees: DesignGuarantees,
    /// The durations that a cause blames and the search never changes.
    pub(super) fixed: Vec<(String, String)>,
    is_of_figure: bool,
    /// All stores if the run violates safety. Another choice among their replicas could only hide that.
    suspect_stores: BTreeSet<String>,
    steps: VecDeque<Step>,
    /// The near misses that have been tuned.
    tuned: Vec<Change>,
    /// The changes that have been combined with others of a scope.
    paired: Vec<(Scope, Change)>,
}

impl Plan {
    pub(super) fn new(original: &Original, scenario: &Scenario, run: &Run) -> Self {
        let mut plan = Self {
            path: WitnessPath::of(scenario, run),
            pinned: pinned_services(scenario, run),
            fixed: Vec::new(),
            guarantees: scenario.guarantees(),
            is_of_figure: is_of_figure(run.verdict),
            suspect_stores: suspect_stores(scenario, run),
            steps: VecDeque::new(),
            tuned: Vec::new(),
            paired: Vec::new(),
        };

        let mut changes = plan.changes_of(original, &[], &original.document, scenario);
        plan.fixed = plan.path.fixed_causes(&scenario.indexed(), &changes);
        changes.arrange_by_key(|change| (change.relevance, !plan.path.names(&change.owner), change.tier));
        let (named, others): (Vec<_>, Vec<_>) = changes.into_iter().partition(|change| Scope::Named.has(change));

        // Other timings often just dodge the faults that show a bug, so there they come after all structural changes and their pairs.
        let likely = if plan.is_of_figure { Tier::Number } else { Tier::Structure };
        let mut stages = BTreeMap::<_, Vec<_>>::new();
        for change in others {
            stages.entry((plan.path.has(&change.owner), change.tier.max(likely))).or_default().push(change);
        }
        let rounds_of = |is_on_path: bool, tiers: RangeInclusive<Tier>| {
            stages.range((is_on_path, *tiers.start())..=(is_on_path, *tiers.end())).flat_map(|(_, it)| rounds(it))
        };

        let all = Scope::UpTo(Tier::Further);
        let mut likely_rounds = rounds_of(true, likely..=likely);
        plan.steps.extend(rounds(&named));
        if let Some(Step::Round(first)) = plan.steps.front_mut().filter(|_| plan.is_of_figure) {
            first.extend(at_all_places(&named));
        }
        plan.steps.extend(plan.is_of_figure.then_some(Step::Follow(Scope::Named)));
        plan.steps.extend(likely_rounds.next());
        plan.steps.extend([
            Step::Follow(Scope::Named),
            Step::Pairs(Scope::Named),
            Step::Tune(Scope::Named),
            Step::Tune(Scope::Named),
            Step::Checkpoint,
        ]);
        plan.steps.extend(likely_rounds);
        if !plan.is_of_figure {
            plan.steps.push_back(Step::Pairs(Scope::UpTo(Tier::Structure)));
            plan.steps.extend(rounds_of(true, Tier::Number..=Tier::Number));
        }
        plan.steps.extend(rounds_of(true, Tier::Further..=Tier::Further));
        plan.steps.extend([Step::Tune(all), Step::Pairs(all)]);
        plan.steps.extend(rounds_of(false, Tier::Safeguard..=Tier::Further));
        plan
    }

    /// Returns the candidate changes of a scenario, each with its relevance to the cause. The `earlier` changes have produced it.
    fn changes_of(
        &self,
        original: &Original,
        earlier: &[Change],
        document: &Document,
        scenario: &Scenario,
    ) -> Vec<Change> {
        let versions = Versions { file: &document.tree().to_value(), resolved: &scenario.resolved };
        let mut changes = candidates(&scenario.indexed(), versions, &self.pinned);
        for change in &mut changes {
            change.relevance = self.path.relevance(change, &scenario.resolved);
        }

        // A new guard of a client can only hide a bug, by sending other requests.
        changes.retain(|it| {
            self.is_of_figure || !(matches!(it.action, Action::Add(_)) && is_within(&it.target, "/clients"))
        });
        changes.retain(|it| it.balanced.as_ref().is_none_or(|service| !self.suspect_stores.contains(service)));

        if !has_default_timeout(versions.file) {
            return changes;
        }
        for change in &mut changes {
            let all_edits = [edits(earlier), vec![change.edit.clone()]].concat();
            if let Some((_, changed)) = original.edited(&all_edits) {
                keep_timeouts(std::slice::from_mut(change), scenario, &changed);
            }
        }
        changes
    }

    /// Returns the candidate changes of the scenario that some changes produce.
    fn changes_after(&self, original: &Original, earlier: &[Change]) -> Vec<Change> {
        let edited = original.edited(&edits(earlier));
        edited
            .map(|(document, scenario)| self.changes_of(original, earlier, &document, &scenario))
            .unwrap_or_default()
    }

    /// Returns the services on the path whose number of replicas stays, and whether the cause names that number.
    pub(super) fn pinned(&self) -> Vec<(String, bool)> {
        let services = self.pinned.iter().filter(|service| self.path.has(service));
        services.map(|service| (service.clone(), self.path.names_replicas_of(service))).collect()
    }

    /// Puts the usual repairs for the causes first. Those that only defend against a cause follow the other changes that it names.
    pub(super) fn start_with(&mut self, mut proposals: Vec<Vec<Change>>) {
        let escapes_fault =
            |it: &Change| self.is_of_figure && it.concerns("replicas") && self.pinned.contains(&it.owner);
        proposals.retain(|changes| !changes.iter().any(escapes_fault));

        let candidates = proposals.into_iter().enumerate().map(|(turn, changes)| Candidate::leading(turn, changes));
        let (leading, defences): (Vec<_>, Vec<_>) =
            candidates.partition(|it| it.changes[0].relevance == Relevance::Cause);
        for step in &mut self.steps {
            if let Step::Round(round) = step {
                round.retain(|old| leading.iter().all(|new| edits(&new.changes) != edits(&old.changes)));
            }
        }

        let mut named = Vec::new();
        if let Some(Step::Round(first)) = self.steps.front_mut() {
            named = std::mem::take(first);
            self.steps.pop_front();
        }
        let is_new = |new: &Candidate| named.iter().all(|old| edits(&new.changes) != edits(&old.changes));
        let defences = defences.into_iter().filter(is_new).map(|it| Candidate { turn: None, ..it }).collect();
        self.steps.push_front(Step::Round([leading, named, defences].concat()));
    }

    pub(super) fn clear(&mut self) {
        self.steps.clear();
    }

    /// Drops all candidates but the single changes that the cause names.
    pub(super) fn keep_only_named(&mut self) {
        let is_named = |candidate: &Candidate| Scope::Named.has(&candidate.changes[0]);
        self.steps.retain(|step| matches!(step, Step::Round(round) if round.iter().all(is_named)));
    }

    /// Whether the next step is a round of the likely single changes.
    pub(super) fn has_likely_round(&self) -> bool {
        matches!(self.steps.front(), Some(Step::Round(_))) && self.has_likely_steps()
    }

    pub(super) fn has_likely_steps(&self) -> bool {
        self.steps.iter().skip(1).any(|step| matches!(step, Step::Checkpoint))
    }

    /// Takes the next step, and returns its candidates, which may be none; `None` at the end of the plan. If `is_late`, further steps
    /// and pairs go before the remaining single changes. Changes for which `is_settled` is true are not built upon.
    pub(super) fn next_round(
        &mut self,
        original: &Original,
        rejected: &[Rejected],
        is_late: bool,
        is_settled: &dyn Fn(&Change) -> bool,
    ) -> Option<Vec<Candidate>> {
        let derived = self.steps.iter().position(|step| !matches!(step, Step::Round(_)));
        let mut helped: Vec<_> = rejected.iter().filter(|it| it.distance < HELPED).collect();
        helped.retain(|it| matches!(&it.candidate.changes[..], [only] if !is_settled(only)));
        helped.arrange_by(|one, other| one.distance.total_cmp(&other.distance));

        // Of several values of one setting, only the closest counts.
        let mut bases = Vec::<&Candidate>::new();
        for Rejected { candidate, .. } in helped {
            if !bases.iter().any(|base| base.changes[0].is_like(&candidate.changes[0])) {
                bases.push(candidate);
            }
        }

        let mut round = match self.steps.remove(derived.filter(|_| is_late).unwrap_or(0))? {
            Step::Round(round) => round,
            Step::Follow(scope) => self.further_steps(original, bases, scope, false),
            Step::Tune(scope) => self.further_steps(original, bases, scope, true),
            Step::Pairs(scope) => self.pairs(original, (bases, rejected), scope, is_settled),
            Step::Checkpoint => Vec::new(),
        };
        round.retain(|new| !rejected.iter().any(|old| edits(&old.candidate.changes) == edits(&new.changes)));
        Some(round)
    }

    /// Follows the closest near misses: another step of the same number, or, if it `tunes`, of a setting of what was added.
    fn further_steps(
        &mut self,
        original: &Original,
        mut bases: Vec<&Candidate>,
        scope: Scope,
        tunes: bool,
    ) -> Vec<Candidate> {
        bases.retain(|base| scope.has(&base.changes[0]) && !self.tuned.contains(&base.changes[0]));

        let mut round = Vec::new();
        for base in bases.into_iter().take(BASES) {
            let first = &base.changes[0];
            let mut next = self.changes_after(original, &base.changes);
            next.retain(|second| tunes || second.target == first.target || !second.setting.contains('.'));
            next.arrange_by_key(|change| change.tier);
            let further = next.iter().filter_map(|second| first.continued_by(second));
            round.extend(further.take(PARTNERS / 2).map(|change| Candidate::new(vec![change], base.seed)));
            self.tuned.extend(tunes.then(|| first.clone()));
        }
        round
    }

    /// Combines the closest near misses with other changes, first with those that have helped too.
    fn pairs(
        &mut self,
        original: &Original,
        (mut bases, rejected): (Vec<&Candidate>, &[Rejected]),
        scope: Scope,
        is_settled: &dyn Fn(&Change) -> bool,
    ) -> Vec<Candidate> {
        bases.retain(|base| scope.has(&base.changes[0]));

        let mut round = Vec::new();
        for base in bases.into_iter().take(BASES) {
            let first = &base.changes[0];
            let mut partners = Vec::new();
            for second in self.changes_after(original, &base.changes) {
                let is_repeated = self.paired.iter().any(|(earlier, change)| *earlier == scope && *change == second);
                if is_within(&second.target, &first.target)
                    || !scope.has(&second)
                    || is_repeated
                    || is_settled(&second)
                {
                    continue;
                }
                match distance_alone(rejected, &second) {
                    Some(distance) if distance < HELPED => partners.push(((0, (distance * 1e6) as u64), second)),
                    _ if second.tier <= Tier::Number => {
                        partners.push(((1, u64::from(second.owner != first.owner)), second))
                    }
                    _ => {}
                }
            }

            partners.arrange_by_key(|(priority, change)| (*priority, change.relevance, change.tier));
            let partners = partners.into_iter().take(PARTNERS);
            round.extend(partners.map(|(_, second)| Candidate::new(vec![first.clone(), second], base.seed)));
            self.paired.push((scope, first.clone()));
        }
        round
    }

    /// Combines changes that give up a guarantee with each choice that restores it, as `deduplicate` does for `resend_writes`.
    pub(super) fn repairs(&self, original: &Original, earlier: &[Change]) -> Vec<Candidate> {
        let mut partners = self.changes_after(original, earlier);
        partners.retain(|it| {
            it.tier == Tier::Structure && earlier.iter().all(|old| old.target != it.target) && it.callee.is_none()
        });

        let lost = self.losses(original, earlier).unwrap_or_default();
        let mut repairs = Vec::new();
        for second in partners
            .into_iter()
            .filter(|it| matches!(it.action, Action::Set { .. }) && is_within(&it.target, "/services"))
        {
            let changes = [earlier, &[Change { relevance: earlier[0].relevance, ..second }]].concat();
            if self
                .losses(original, &changes)
                .is_some_and(|left| left.len() < lost.len() && left.iter().all(|it| lost.contains(it)))
            {
                repairs.push(Candidate { changes, seed: 0, is_repair: true, turn: None });
            }
        }
        repairs
    }

    /// Returns the changes of a row with a spare standby, if they have used up the last one.
    pub(super) fn with_spare(&self, original: &Original, row: &Row) -> Option<Candidate> {
        let changes = with_spare_standby(original, &self.guarantees, &row.price.guarantees, &row.changes)?;
        Some(Candidate { is_repair: true, ..Candidate::new(changes, 0) })
    }

    /// Returns the guarantees that some changes give up, except matters of degree; `None` if the changes are invalid.
    fn losses(&self, original: &Original, changes: &[Change]) -> Option<Vec<(String, Guarantee)>> {
        let (_, scenario) = original.edited(&edits(changes))?;
        let mut lost = lost_guarantees(&self.guarantees, &scenario.guarantees());
        lost.retain(|(_, guarantee)| !guarantee.is_matter_of_degree());
        Some(lost)
    }
}

fn rounds(changes: &[Change]) -> impl Iterator<Item = Step> {
    changes
        .chunks(ROUND)
        .map(|round| Step::Round(round.iter().map(|it| Candidate::new(vec![it.clone()], 0)).collect()))
}

/// Combines the equal changes of several calls or services. For example, a deadline travels only if every service passes it on.
fn at_all_places(changes: &[Change]) -> Vec<Candidate> {
    let mut groups = Vec::<Vec<Change>>::new();
    for change in changes.iter().filter(|change| change.tier == Tier::Structure) {
        let is_twin = |other: &Change| {
            let [own, others] = [change, other].map(|it| &it.edit.pointer);
            (&other.setting, &other.action) == (&change.setting, &change.action)
                && !is_within(own, others)
                && !is_within(others, own)
        };
        match groups.iter_mut().find(|group| group.iter().all(is_twin)) {
            Some(group) => group.push(change.clone()),
            None => groups.push(vec![change.clone()]),
        }
    }
    groups.into_iter().filter(|group| group.len() > 1).map(|group| Candidate::new(group, 0)).collect()
}

/// Returns the distance of a change that was rejected by itself.
pub(super) fn distance_alone(rejected: &[Rejected], change: &Change) -> Option<f64> {
    let is_same = |other: &Change| (&other.target, &other.action) == (&change.target, &change.action);
    rejected.iter().find(|it| matches!(&it.candidate.changes[..], [only] if is_same(only))).map(|it| it.distance)
}
