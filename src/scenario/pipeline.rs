//! The stages of a run in their order: drive the simulation, run its epilogue, observe, judge, explain, and build the [`Run`].

mod aftermath;
mod assembly;
pub(crate) mod choices;
mod driving;
mod excerpt;
mod explaining;
mod finishing;
mod folding;
mod forecast;
pub(crate) mod needs;
pub(crate) mod replay;
mod replica_loads;
mod replica_series;
pub(crate) mod scripted;
pub(crate) mod shared_starts;
mod snapshots;
pub(crate) mod upgrades;
pub(crate) mod without_faults;

use std::borrow::Cow;
use std::cell::OnceCell;

use partita_host::{Ambient, End, Isolation};

use crate::deep;
use crate::explain::outcome::Run;
use crate::judge::hypothesis::judge;
use crate::model::deep::{DeepRun, DeepSearch, SystemProfile};
use crate::model::scenario::{Folding, Scenario};
use crate::observe::evidence::ServiceEvidence;
use crate::pipeline::assembly::assemble;
use crate::pipeline::driving::drive;
use crate::pipeline::excerpt::PlannedWindow;
use crate::pipeline::explaining::explain_run;
use crate::pipeline::finishing::{finish, seal};
use crate::pipeline::folding::Folder;
use crate::pipeline::needs::Needs;
use crate::pipeline::replica_series::ReplicaSampler;
use crate::run::active::ActiveRun;
use crate::run::deploy::RunOptions;
use crate::run::error::RunError;

impl Scenario {
    /// Runs the scenario once.
    ///
    /// # Errors
    /// If the random streams of two names clash, the values that the seed has drawn are inconsistent, or the run was
    /// [cancelled](Self::cancelled_by).
    pub fn run(&self, options: RunOptions) -> Result<Run, RunError> {
        self.run_with(options.seed, Needs::of_full_run(options.keep_trace))
    }

    /// Replays a run whose trace was too large, and gives it an excerpt.
    fn add_excerpt(&self, run: &mut Run, needs: Needs<'_>) -> Result<(), RunError> {
        let options = RunOptions { seed: run.seed, keep_trace: true };
        let record = |plan: PlannedWindow| self.with_active_run(options, |active| plan.record(active, needs.watch));

        let mut window = record(PlannedWindow::new(self, run, needs))?;
        if let Some(plan) = window.better_plan() {
            drop(window);
            window = record(plan)?;
        }
        window.attach_to(run, self);
        Ok(())
    }

    fn profile<'s>(&self, search: &'s DeepSearch) -> Result<&'s SystemProfile, RunError> {
        deep::profile(self, search, &|probe, options| self.run_probe(probe, options))
    }

    fn run_probe(&self, probe: Self, options: RunOptions) -> Result<Run, RunError> {
        let deep_run = probe.deep_run.map(|deep| DeepRun { is_probe: true, ..deep });
        let probe = Self { deep_run, ..probe }.cancelled_like(self);

        // The draws of each seed follow from the trace of the probe.
        probe.run_with(options.seed, Needs { export: options.keep_trace, requires_records: true, ..Needs::FIGURES })
    }

    /// Returns the scenario with the values and the recipe that a seed draws, and their description; `None` if it draws neither.
    fn draw(&self, seed: u64) -> Result<Option<(Self, String)>, RunError> {
        let mut drawn = self.varied.as_ref().map(|varied| varied.draw(seed)).transpose().map_err(RunError::Drawn)?;

        if let Some(search) = &self.deep {
            let profile = self.profile(search)?;
            let (varied, values) = drawn.unzip();
            let (mut scenario, recipe) =
                deep::draw(varied.as_ref().unwrap_or(self), search, profile, seed, &|probe, options| {
                    self.run_probe(probe, options)
                })?;
            scenario.warnings = self.warnings.clone();
            scenario.refusal_in_probe.clone_from(&profile.refusal);
            drawn = Some((scenario, values.into_iter().fold(recipe, |recipe, values| format!("{recipe} {values}"))));
        }

        let Some((mut scenario, words)) = drawn else { return Ok(None) };
        scenario.context = self.context.clone();
        scenario.only_measures |= self.only_measures && self.deep.is_none();

        // The drawn scenario has the hypothesis of the file, so the checks of an audit have to be added and counted again.
        if std::mem::take(&mut scenario.context.audit_checks) > 0 {
            scenario = scenario.audited();
        }

        // The drawn values decide whether the history can be folded.
        if let Some(folding) = scenario.context.folding.take() {
            scenario = Self::with_folding(Cow::Owned(scenario), folding).into_owned();
        }
        Ok(Some((scenario, words)))
    }

    /// Starts a run with the values that the seed draws, and passes it to `finish`.
    fn with_active_run<T: Send>(
        &self,
        options: RunOptions,
        finish: impl FnOnce(ActiveRun<'_>) -> T + Send,
    ) -> Result<T, RunError> {
        // Drawing builds JSON maps. On the thread of the run they would shift the keys of every `HashMap`, and the resolved scenario,
        // which draws nothing, would not repeat the run.
        let (drawn, description) = self.draw(options.seed)?.unzip();
        let scenario = drawn.as_ref().unwrap_or(self);
        let chaos = scenario.draw_chaos(options.seed)?;

        Ambient::isolated(scenario.isolation(), options.seed, || {
            let scenario_after_tour = OnceCell::new();
            let mut active = scenario.start_run(options, chaos, description)?;
            active.scenario_after_tour = Some(&scenario_after_tour);
            Ok(finish(active))
        })
    }
}

#[doc(hidden)]
impl Scenario {
    /// Returns the isolation of its runs: that of the whole process, or else that of an async service.
    pub fn isolation(&self) -> Option<Isolation> {
        Ambient::enabled().or_else(|| self.services().find_map(|(_, kind)| kind.isolation()))
    }

    /// Runs the scenario for [its figures](Needs::FIGURES). An audit that does not fit into the memory limit is left out.
    pub fn measure(&self, seed: u64) -> Result<Run, RunError> {
        self.with_verdict(self.run_with(seed, Needs::FIGURES)?)
    }

    /// Returns a run for figures, or its repeat without the audit if that has not fitted into the memory limit.
    fn with_verdict(&self, run: Run) -> Result<Run, RunError> {
        if self.context.audit_checks == 0 || !run.facts.has_spent_memory {
            return Ok(run);
        }

        // The checks of an audit need calls that the hypothesis may not need, and must not cost the verdict.
        let seed = run.seed;
        drop(run);
        let mut run = self.without_audit().measure(seed)?;
        run.facts.lacks_audit = true;
        Ok(run)
    }

    /// Returns a scenario whose runs fold their history, if they are long and keep their verdicts that way. A run that needs more
    /// than its figures and notes still has its whole history.
    pub fn folded(&self, folding: Folding) -> Cow<'_, Self> {
        Self::with_folding(Cow::Borrowed(self), folding)
    }

    /// Runs the scenario once, and records and computes what the caller needs. It has the errors of [`Self::run`].
    pub fn run_with(&self, seed: u64, needs: Needs<'_>) -> Result<Run, RunError> {
        if self.is_folded() && needs.reads_operations() {
            return self.unfolded().run_with(seed, needs);
        }

        self.run_from(None, seed, needs)
    }

    /// Finishes a run that has [shared its start](shared_starts), or else makes a whole one.
    fn run_from(&self, fork: Option<ActiveRun<'_>>, seed: u64, needs: Needs<'_>) -> Result<Run, RunError> {
        let skips_epilogue = needs.only_checks.is_some_and(|checks| self.may_skip_epilogue(checks));
        let keep_trace = needs.has_trace() && (needs.requests || needs.requires_records);

        let finish = |mut active: ActiveRun<'_>| {
            // A sampler has to know the duration, and would let time pass without the tour.
            let is_tour = active.scenario.tour.is_some();
            let width = if is_tour { None } else { needs.series };
            let mut sampler = width.map(|width| ReplicaSampler::new(active.scenario, width));
            let mut folder = Folder::begin(&mut active);
            let ended_early = drive(&mut active, |active| {
                folder.iter_mut().for_each(|folder| folder.follow(active));
                (needs.is_simulating)(true);
                let step = match &mut sampler {
                    Some(sampler) => sampler.next_step(active),
                    None => active.next_step(),
                };
                (needs.is_simulating)(false);
                (needs.watch)(active.simulation.now());
                step
            });

            let columns = sampler.map(|sampler| sampler.into_columns(active.scenario, &active.simulation));
            let mut run = conclude(active, ended_early, folder, needs, skips_epilogue);
            run.records.replica_columns = columns.unwrap_or_default();

            // Only a script can repeat the operations of a tour.
            if is_tour && needs.explanations {
                run.resolved = scripted::scripted(&run);
            }
            run
        };
        let mut run = match fork {
            Some(active) => finish(active),
            None => self.with_active_run(RunOptions { seed, keep_trace }, |mut active| {
                needs.choose_records(&mut active);
                finish(active)
            })?,
        };

        let lacks_records = (run.trace.records().len() as u64) < run.digest().count();
        if needs.has_trace() && !needs.requires_records && lacks_records {
            self.add_excerpt(&mut run, needs)?;
        }

        // A cancellation after the end of the simulation stops the checkers, so their verdicts are unreliable too.
        if self.is_cancelled() && !needs.accepts_cancelled_run {
            return Err(RunError::Cancelled);
        }
        Ok(run)
    }

    /// Probes the system, and returns whether no seed of its deep search could fail. An error of the probe is left to the first seed.
    pub fn has_nothing_to_hunt(&self) -> bool {
        let Some(search) = &self.deep else { return false };
        self.profile(search).is_ok_and(|profile| deep::is_pointless(self, profile))
    }
}

/// Finishes, judges and explains a run that has been driven to its end.
fn conclude(
    active: ActiveRun<'_>,
    ended_early: Option<End>,
    folder: Option<Folder>,
    needs: Needs<'_>,
    skips_epilogue: bool,
) -> Run {
    let (mut finished, mut sealed) = seal(active, ended_early, folder, needs.explanations && !skips_epilogue);

    // In a healthy run nothing is open, and the checks go on with the evidence that has shown this.
    let mut services = ServiceEvidence::of_all(&finished);
    let needs_epilogue = sealed.needs_epilogue(&finished, &services);
    if needs_epilogue || finished.processes.is_some() {
        drop(services);
        sealed.has_skipped_epilogue = needs_epilogue && skips_epilogue;
        finish(&mut finished, needs_epilogue && !skips_epilogue, &sealed, needs.is_simulating);
        services = ServiceEvidence::of_all(&finished);
    } else {
        finished.simulation.forget_keys();
    }

    let judgement = judge(&finished, &services);
    let explained = explain_run(&finished, &services, judgement, needs);
    drop(services);
    assemble(finished, sealed, explained, needs)
}
