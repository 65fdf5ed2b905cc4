//! The deep search: each seed draws a recipe of load, standing conditions and repeated faults, at the system's own time scale.
//!
//! No single recipe finds every bug. Many faults reveal lost data and hide stale reads; impatient clients reach more states and hide a
//! missing deduplication. So the seeds draw from a portfolio. The generator knows no kind and no bug: it reads what kinds declare
//! and what a probe has observed. A recipe is written as a scenario file and read again, so its run is a run like any other.
//!
//! Each [dimension](Dimension) has its own dice, so a new one changes no other draw. A seed makes some [walks] first, and runs its
//! recipe only if none of them fails. A scenario with real processes gets [tours] instead of all this.

mod conditions;
mod dice;
mod draft;
mod episodes;
mod extra_clients;
mod focus;
mod hypothesis;
mod late_calls;
mod links;
mod load;
mod message_kinds;
mod minority;
mod probe;
mod rules;
mod scales;
mod schedules;
mod shortened;
mod spared;
mod theme;
mod tours;
mod trace_facts;
mod walks;

use std::sync::Arc;

use partita_kernel::Span;
use serde_json::Value;

use crate::format::chaos::{CHAOS, subject};
use crate::model::deep::{DeepSearch, Dimension, HiddenFailover, SystemProfile};
use crate::model::faults::Chaos;
use crate::model::registry::Registry;
use crate::model::scenario::Scenario;
use crate::run::error::RunError;
use dice::Dice;
use draft::{Draft, Stage};
use focus::Focus;
use load::LoadRecipe;
pub(crate) use probe::profile;
use theme::Theme;
pub(crate) use tours::lead as lead_tour;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Strategy {
    /// Drawn faults under a drawn load.
    Recipe,
    /// The file's load and length, with its own faults or else with drawn ones.
    OwnLoad,
    HarshSwarm,
}

const STRATEGIES: [(Strategy, u64); 3] = [(Strategy::Recipe, 6), (Strategy::OwnLoad, 1), (Strategy::HarshSwarm, 1)];

/// One recipe in this many leaves the plain clients as they are. A driver stays with one replica, which hides the bugs that need a
/// session to move.
const WITHOUT_DRIVERS: u64 = 8;

#[doc(hidden)]
impl Scenario {
    /// Returns this scenario under the deep search. It keeps a deep swarm of its own, and `of` and `vary` of any other.
    #[must_use]
    pub fn under_deep_search(mut self, registry: &Registry) -> Self {
        if self.deep.is_none() {
            let services = self.chaos.as_ref().map(|chaos| chaos.services.clone()).unwrap_or_default();
            self.deep = Some(DeepSearch::new(Chaos { services, ..Chaos::DEEP }, registry));
        }
        self
    }

    /// Whether its seeds make the deep search.
    pub const fn is_deep(&self) -> bool {
        self.deep.is_some()
    }

    /// Returns the name of each dimension of its deep search, and this scenario without that dimension.
    pub fn without_each_dimension(&self) -> impl Iterator<Item = (&'static str, Self)> {
        Dimension::NAMED.into_iter().map(|(name, dimension)| {
            (name, Self { deep: self.deep.as_ref().map(|search| search.without(dimension)), ..self.clone() })
        })
    }

    /// Returns the name of the client or service of this design for which a name in one of its recipes stands.
    pub fn owner_behind<'n>(&self, name: &'n str) -> &'n str {
        let mut stems = std::iter::successors(Some(name), |name| Some(name.rsplit_once('_')?.0));
        stems.find(|stem| load::is_taken(self, stem)).unwrap_or(name)
    }

    /// Whether it has what shrinking leaves of a hunt's failure: scripts, generated faults, and only expectations that a hunt judges.
    pub fn looks_hunted_and_shrunk(&self) -> bool {
        self.has_only_scripts()
            && self.plan.faults.iter().any(|fault| fault.nemesis.as_deref() == Some(CHAOS))
            && self.hypothesis.set_aside_under_deep().is_empty()
    }

    /// Returns the expectations about data that a deep search judges, as they are written, each with its place among all.
    pub fn expectations_of_data(&self) -> impl Iterator<Item = (usize, &Value)> {
        let all = self.written_expectations().into_iter().enumerate();
        all.filter(|(_, (_, it))| it.is_judged_under_deep(&self.hypothesis) && hypothesis::is_of_data(it))
            .map(|(place, (it, _))| (place, it))
    }

    /// Whether the file states a check of data that a deep search judges, so that it gets none by default.
    pub fn expects_safety(&self) -> bool {
        self.expectations_of_data().next().is_some()
    }

    /// Returns the names of the implied checks of data that its deep search leaves out. They are known once the system is probed.
    pub fn unjudged_checks(&self) -> Vec<String> {
        let profile = self.deep.as_ref().and_then(|search| search.profile.get());
        profile.map(|profile| hypothesis::unjudged_checks(self, profile)).unwrap_or_default()
    }

    /// Returns a sentence for each failover that the probe has measured from the answers to clients, or has waited for in vain.
    pub fn hidden_failovers(&self) -> Vec<String> {
        let Some(profile) = self.deep.as_ref().and_then(|search| search.profile.get()) else { return Vec::new() };
        let sentences = profile.hidden_failovers.iter().map(|HiddenFailover { replica, length, has_ended }| {
            if *has_ended {
                return format!("without {replica}, the other replicas served after {length}");
            }
            format!(
                "none: without {replica}, no other replica served for {length}. If a failover takes longer, shorten its timers or \
                 set the `time_factor` of a deep swarm"
            )
        });
        sentences.collect()
    }

    /// Whether its runs show all changes of leader. A user's kind may have leaders without declaring them.
    pub fn shows_leaders(&self) -> bool {
        let profile = self.deep.as_ref().and_then(|search| search.profile.get());
        !self.has_own_kinds || profile.is_some_and(|profile| !profile.services_with_leader.is_empty())
    }

    /// Explains why its deep search cannot pass: the file asks about data, but the search judges none of its expectations.
    pub fn doubt_about_hunt(&self) -> Option<String> {
        let names = self.expectations_set_aside()?;
        let asks_about_data = self.hypothesis.clauses().iter().any(hypothesis::is_about_values);
        if !asks_about_data || self.hypothesis.has_any_for_deep() {
            return None;
        }
        Some(format!(
            "A hunt draws its own load and faults, so it cannot judge any expectation of this file: {}. Test them with `partita sweep` \
             or `partita weaknesses`, or add one that holds under any faults, such as `lost_writes`.",
            names.join(", ")
        ))
    }

    /// Returns the names of the expectations that its deep search does not judge, or `None` if it has no such search.
    pub fn expectations_set_aside(&self) -> Option<Vec<String>> {
        self.deep.as_ref()?;
        let mut hypothesis = self.hypothesis.clone();
        hypothesis.expectations.0.retain(|clause| !tours::judges_as_recovery(self, clause));
        Some(hypothesis.set_aside_under_deep())
    }
}

/// Whether no seed could fail. Without a check, a user's own kind may still panic, and `vary` may draw settings with promises.
pub(crate) fn is_pointless(base: &Scenario, profile: &SystemProfile) -> bool {
    !base.has_own_kinds
        && base.varied.is_none()
        && profile.failed_probe.is_none()
        && hypothesis::judged(base, profile).is_empty()
        && !base.hypothesis.clauses().iter().any(|clause| tours::judges_as_recovery(base, clause))
}

/// Returns the scenario that a seed runs, and a description of its recipe. `base` has the values that `vary` has drawn.
pub(crate) fn draw(
    base: &Scenario,
    search: &DeepSearch,
    profile: &SystemProfile,
    seed: u64,
    run: probe::Runner<'_>,
) -> Result<(Scenario, String), RunError> {
    let has_own_faults = !base.plan.faults.is_empty() || !base.nemeses.is_empty();
    if base.has_processes() {
        let mut draft = Draft::new(base, search, profile);
        draft.file["hypothesis"]["always"] = hypothesis::judged(base, profile).into();
        if seed == base.seed && has_own_faults {
            draft.keep_own_faults();
            return described(draft);
        }
        let plan = tours::plan(&mut draft, seed);
        return Ok((Scenario { tour: Some(Arc::new(plan)), ..draft.into_scenario()? }, String::new()));
    }

    let (walked, failure) = walks::search(base, search, profile, seed, run)?;
    if let Some(failure) = failure {
        return Ok(failure);
    }

    let mut dice = Dice::new(seed, "recipe");
    let mut draft = Draft::new(base, search, profile);
    draft.walked = walked;
    draft.file["hypothesis"]["always"] = hypothesis::judged(base, profile).into();
    let scale = scales::draw(base, search, profile, &mut dice);
    let theme = Theme::draw(profile, scale, base.has_calls_between_services(), &mut dice);

    let focus = Focus::draw(&draft, seed, run)?;
    let theme = &focus.adapted(theme);
    let scale = focus.scale.unwrap_or(scale);
    let strategy = match dice.weighted(&STRATEGIES) {
        _ if !focus.is_empty() => Strategy::Recipe,
        Strategy::HarshSwarm if !draft.may_delay_for_long() => Strategy::OwnLoad,
        drawn => drawn,
    };

    match (strategy, &profile.failed_probe) {
        (strategy, Some(file)) if seed == probe::SEED || strategy == Strategy::HarshSwarm && dice.one_in(2) => {
            draft.file.clone_from(file);
            draft.describe("the scenario of the probe".to_owned());
            return described(draft);
        }
        // The run that `partita run` makes of the file is among those of its hunt.
        _ if seed == base.seed && has_own_faults => {
            draft.keep_own_faults();
            return described(draft);
        }
        _ if schedules::is_only_change(&draft, &mut dice) => draft.keep_own_faults_and_hypothesis(),
        (Strategy::HarshSwarm, _) => draft.add_harsh_swarm(),
        (Strategy::OwnLoad, _) if has_own_faults => draft.keep_own_faults(),
        (Strategy::OwnLoad, _) => {
            let scale = scale.min(dice::share(base.duration, 160));
            draft.describe(format!("{} under the file's load, at a time scale of {scale}", theme.name));
            add_faults(&mut draft, theme, &focus, scale, base.duration, &mut dice);
        }
        (Strategy::Recipe, _) => {
            let adds_drivers =
                Dice::of(Dimension::Drivers, search, seed).is_some_and(|mut dice| !dice.one_in(WITHOUT_DRIVERS));
            let load = LoadRecipe { adds_drivers, ..LoadRecipe::draw(base, profile, theme, scale, &mut dice) };
            let length =
                scales::draw_length(profile, scale, focus.least_length(), &mut dice).max(load.shortest_run(base));
            let duration = load::duration_with_scripts(base, length, scale);

            draft.describe(format!("{} for {duration}, at a time scale of {scale}", theme.name));
            draft.describe(load.to_string());
            draft.set_load(load.clients(base, duration), duration);
            draft.limit_storms(duration);
            extra_clients::add(&mut draft, load, duration, &focus);
            add_faults(&mut draft, theme, &focus, scale, duration, &mut dice);
        }
    }

    schedules::add(&mut draft, &mut dice);
    described(draft)
}

fn described(draft: Draft<'_>) -> Result<(Scenario, String), RunError> {
    let description = draft.description();
    Ok((draft.into_scenario()?, description))
}

fn add_faults(draft: &mut Draft<'_>, theme: &Theme, focus: &Focus, scale: Span, duration: Span, dice: &mut Dice) {
    let mut targets = Vec::new();
    for service in draft::targets(draft.base, draft.search) {
        let mut target = subject(service, draft.base);
        target.tolerance = spared::hunted_tolerance(draft.base, draft.search, service);
        targets.push(target);
    }
    if targets.is_empty() {
        return;
    }

    let window = draft.window_of_faults(scale, duration);
    let mut stage = Stage { profile: draft.profile, targets: &targets, theme, scale, duration, window };
    focus.add_faults(draft, &mut stage);
    conditions::add(draft, &stage, dice);
    rules::add(draft, &stage, dice);
}
