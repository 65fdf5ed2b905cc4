//! The course of a review: the control run, the experiments that the budget allows, and the confirmation of what they find.
//!
//! The budget is charged with forecasts. So a user can be told at the start which `--events` suffice, and the
//! experiments that fit do not depend on the number of threads.
//!
//! Nothing is screened at a reduced load. Every printed answer has to come from the file's own load, so each
//! experiment would still be made in full, and screening could only change their order.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use partita_scenario::settings::design::DesignFacts;
use partita_scenario::{Document, Registry, Scenario};
use serde_json::Value;

use partita_explore::Pool;
use partita_explore::origin::{FoundBy, Origin};

use super::candidate::Candidate;
use super::conduct::{Conducted, Conductor, first_setup};
use super::confirm::{confirm, doubted};
use super::control::Control;
use super::experiment::{Experiment, Mode, Place, Strength};
use super::goal::{Level, Scope};
use super::merge::{attribute_to_services, merged};
use super::remarks::remarks;
use super::result::{Doubt, Grade, Mechanism, Obstacle, Remark, Review, Weakness, WeaknessId};
use super::runner::{Runner, forget_starts};
use super::setup::Peaks;
use super::timeline::seconds;
use super::{bad_message, bad_requests, health, own_faults, short_hunt, table};

/// A design with timeouts of minutes needs about ten times the events of one with timeouts of seconds.
pub const DEFAULT_EVENTS: u64 = 3_000_000_000;

/// One run may use this part of the budget.
const RUNS_IN_BUDGET: u64 = 4;

/// An experiment costs about this many times its first run, with the longer runs and the confirmations.
const FOLLOW_UP_FACTOR: f64 = 2.5;

/// The number of further scenarios of a finding against which a repair is screened.
const OTHER_SCENARIOS: usize = 3;

#[derive(Clone, Copy, Debug)]
pub struct Progress {
    pub done: usize,
    pub total: usize,
    /// Whether the experiments have ended, and the numbers count findings.
    pub is_confirming: bool,
}

/// A design whose control run is made, and whose experiments are planned.
pub struct WeaknessSearch {
    origin: Origin,
    facts: DesignFacts,
    pub(super) control: Result<Control, Obstacle>,
    unhealthy: Option<Candidate>,
    pub(super) experiments: Vec<Experiment>,
    /// The budget is charged with forecasts. So it is known at the start which experiments fit, on any number of threads.
    budget: u64,
    /// Whether a reader gets the result.
    is_reported: bool,
}

impl WeaknessSearch {
    /// Makes the control run of a design. `scenario` is the one that `document` describes.
    pub fn new(document: &Document, registry: &Registry, scenario: &Scenario, seed: u64, budget: u64) -> Self {
        let search = Self::with_peaks(Peaks::Held, document, registry, scenario, seed, budget);

        // A design may be built to absorb a short burst that it could not carry for long.
        let has_peaks = search.control.as_ref().is_ok_and(|control| control.runner.design.peaks.is_some());
        if has_peaks && search.unhealthy.is_some() {
            return Self::with_peaks(Peaks::AsWritten, document, registry, scenario, seed, budget);
        }
        search
    }

    /// Leaves out the causes, the smallest triggers, and all notes but those of the hunt.
    pub(crate) fn without_explanations(self) -> Self {
        Self { is_reported: false, ..self }
    }

    fn with_peaks(
        peaks: Peaks,
        document: &Document,
        registry: &Registry,
        scenario: &Scenario,
        seed: u64,
        budget: u64,
    ) -> Self {
        let runner = Runner::new(document, registry, scenario, budget.max(DEFAULT_EVENTS) / RUNS_IN_BUDGET, peaks);
        let mut search = Self {
            origin: Origin::new(document, FoundBy::Run, seed),
            facts: runner.facts.clone(),
            control: Control::new(runner, scenario, seed),
            unhealthy: None,
            experiments: Vec::new(),
            budget,
            is_reported: true,
        };

        if let Ok(control) = &search.control {
            match health::candidate(control, scenario) {
                Ok(None) => search.experiments = planned(control, document, scenario),
                Ok(unhealthy) => search.unhealthy = unhealthy,
                Err(obstacle) => search.control = Err(obstacle),
            }
        }
        search
    }

    /// Returns the forecast of the events of each experiment, together with all before it.
    fn cumulative_costs(&self) -> Vec<u64> {
        let Ok(control) = &self.control else { return Vec::new() };
        let costs = self.experiments.iter().scan(0.0, |sum, experiment| {
            *sum += forecast(control, experiment);
            Some(*sum as u64)
        });
        costs.collect()
    }

    /// Returns a round budget under which all experiments are made.
    pub fn events_needed(&self) -> u64 {
        let exact = self.cumulative_costs().pop().unwrap_or(0);
        let unit = 10_u64.pow(exact.max(10).ilog10() - 1);
        exact.div_ceil(unit).saturating_mul(unit)
    }

    /// Returns the number of the experiments that the budget allows, and of all.
    pub fn affordable(&self) -> (usize, usize) {
        (self.cumulative_costs().partition_point(|&cost| cost <= self.budget), self.experiments.len())
    }

    /// Returns the scenario of the longest experiment, by whose memory a pool has to be sized.
    pub fn longest_scenario(&self) -> Option<Scenario> {
        let control = self.control.as_ref().ok()?;
        let longest = self
            .experiments
            .iter()
            .filter(|it| it.mode != Mode::BadMessage)
            .max_by_key(|it| it.length + it.backlog_deadline)?;
        let mut setup = first_setup(control, longest);
        setup.duration = setup.duration + longest.backlog_deadline;
        control.runner.scenario(&setup).ok()
    }

    /// Makes the experiments. After a cancellation, the findings so far are returned, as unclear unless they were confirmed.
    pub fn run(&self, pool: &Pool<'_>, accepted: &[String], mut watch: impl FnMut(Progress)) -> Review {
        let (affordable, others) = self.experiments.split_at(self.affordable().0);
        let mut conducted = self.conduct(affordable, pool, &mut watch);
        if let Some(conductor) = self.conductor() {
            conducted.extend(others.iter().map(|experiment| conductor.untested(experiment, Obstacle::Budget)));
        }

        let review = self.conclude(&conducted, accepted, pool, &mut watch);
        forget_starts();
        review
    }

    fn conductor(&self) -> Option<Conductor<'_>> {
        let control = self.control.as_ref().ok()?;
        Some(Conductor { control, file: &self.origin.design, is_reported: self.is_reported })
    }

    fn conduct(
        &self,
        experiments: &[Experiment],
        pool: &Pool<'_>,
        watch: &mut dyn FnMut(Progress),
    ) -> Vec<Conducted> {
        let Some(conductor) = self.conductor() else { return Vec::new() };
        let total = experiments.len();
        let mut conducted = Vec::new();

        // The experiments of a wave run in parallel, and see only the results of earlier waves.
        let is_same_wave = |one: &Experiment, next: &Experiment| {
            next.mode != Mode::Hunt && (one.builds_on_others() || !next.builds_on_others())
        };
        for wave in experiments.chunk_by(is_same_wave) {
            let mut results = Vec::new();
            pool.run_in_order(
                wave.iter(),
                |experiment| conductor.conduct(experiment, &conducted),
                |result| {
                    results.push(result);
                    watch(Progress { done: conducted.len() + results.len(), total, is_confirming: false });
                    ControlFlow::Continue(())
                },
            );

            results.extend(wave[results.len()..].iter().map(|it| conductor.untested(it, Obstacle::Interrupted)));
            conducted.append(&mut results);
        }
        conducted
    }

    /// Returns the candidates of all experiments, ranked and with their final ids.
    fn candidates(&self, conducted: &[Conducted]) -> Vec<Candidate> {
        let mut all = Vec::from_iter(self.unhealthy.clone());
        for (index, experiment) in conducted.iter().enumerate() {
            for mut candidate in experiment.candidates.iter().cloned() {
                candidate.finding.triggers = vec![index];
                all.push(candidate);
            }
        }

        if let (Ok(control), None) = (&self.control, &self.unhealthy) {
            all.extend(short_hunt::missing_guarantees(control, &all));
        }
        attribute_to_services(&mut all);

        // A design that does not avoid a replica which always fails needs no second finding for one that sometimes does.
        let ids: Vec<_> = all.iter().map(|it| it.finding.id.clone()).collect();
        all.retain(|Candidate { finding: Weakness { id, .. }, .. }| {
            id.mechanism != Mechanism::FlakyReplica
                || !ids.contains(&WeaknessId { mechanism: Mechanism::BadReplica, ..id.clone() })
        });
        all
    }

    /// Confirms, ranks and merges what some experiments have found.
    fn conclude(
        &self,
        conducted: &[Conducted],
        accepted: &[String],
        pool: &Pool<'_>,
        watch: &mut dyn FnMut(Progress),
    ) -> Review {
        let mut review = Review {
            seed: self.origin.seed,
            facts: self.control.as_ref().map_or(&self.facts, Control::facts).clone(),
            findings: Vec::new(),
            experiments: conducted.iter().map(|it| it.report.clone()).collect(),
            remarks: Vec::new(),
            events_needed: self.events_needed(),
            runs: 0,
            events: 0,
        };
        let control = match &self.control {
            Ok(control) => control,
            Err(obstacle) => return Review { remarks: vec![Remark::NoControl(obstacle.clone())], ..review },
        };

        let mut candidates = self.candidates(conducted);
        candidates.retain(|it| self.is_reported || it.finding.level != Level::Note || it.finding.id.is_of_hunt());
        for Candidate { finding, .. } in &mut candidates {
            finding.is_accepted = accepted.contains(&finding.id.to_string());
        }

        let confirmed = confirm_all(control, by_id(candidates), self.is_reported, pool, watch);
        review.findings =
            merged(&self.facts, confirmed).into_iter().map(|it| self.final_finding(control, it)).collect();
        for finding in review.findings.iter().rev() {
            finding
                .triggers
                .iter()
                .for_each(|&index| review.experiments[index].grade = Grade::Finding(finding.level));
        }

        (review.runs, review.events) = control.runner.spent();
        review.remarks = remarks(control, &self.facts, &review.experiments);
        review
    }

    /// Returns a finding with its scenario.
    fn final_finding(&self, control: &Control, candidate: Candidate) -> Weakness {
        let Candidate { mut finding, setup, .. } = candidate;

        // The failure of a hunt has its own origin, so that `why` tests each repair with a hunt.
        if finding.scenario.get("found_in").is_some() {
            return finding;
        }

        let id = finding.id.to_string();
        let mut file = if finding.scenario.is_null() { control.runner.file(&setup) } else { finding.scenario.take() };
        file["title"] = format!("{id} in: {}", file["title"].as_str().unwrap_or_default()).into();

        let search = FoundBy::Weaknesses { finding: id };
        Weakness { scenario: Origin { search, ..self.origin.clone() }.written_into(&file), ..finding }
    }
}

/// Returns all experiments, in the order in which the budget is charged for them.
fn planned(control: &Control, document: &Document, scenario: &Scenario) -> Vec<Experiment> {
    let mut experiments = table::experiments(control);
    experiments.extend(short_hunt::experiment(control));
    experiments.extend(bad_requests::experiments(control, &experiments));
    experiments.extend(bad_message::experiments(control));
    experiments.extend(own_faults::experiment(control, document, scenario));
    experiments.extend(table::flaky_replicas(&experiments));
    experiments
}

/// Estimates the events of an experiment from those of the control run.
fn forecast(control: &Control, experiment: &Experiment) -> f64 {
    let added_load = match (experiment.mode, experiment.place, experiment.strength) {
        (Mode::Hunt, ..) => return short_hunt::forecast(control) as f64,
        (Mode::AimedSurge, Place::Client(client), Strength::Factor(factor)) => {
            (factor - 1.0) * control.rate(&Scope::of_client(control.facts(), client).flows) / control.total_rate()
        }
        (mode, _, Strength::Factor(factor)) if mode.adds_load() || mode == Mode::BadMessage => factor - 1.0,
        _ => 0.0,
    };

    let time = seconds(first_setup(control, experiment).duration.max(experiment.wait))
        + added_load * seconds(experiment.length);
    FOLLOW_UP_FACTOR * control.runner.event_rate.unwrap_or_default() * time
}

/// Groups ranked candidates by their ids, and keeps those of the gravest level. Each also gets the triggers of the others.
fn by_id(candidates: Vec<Candidate>) -> Vec<Vec<Candidate>> {
    let mut places: BTreeMap<WeaknessId, usize> = BTreeMap::new();
    let mut groups: Vec<Vec<Candidate>> = Vec::new();
    for candidate in candidates {
        let place = *places.entry(candidate.finding.id.clone()).or_insert(groups.len());
        match groups.get_mut(place) {
            Some(group) if group[0].finding.level == candidate.finding.level => group.push(candidate),
            Some(_) => {}
            None => groups.push(vec![candidate]),
        }
    }

    for group in &mut groups {
        let mut all: Vec<_> = group.iter().flat_map(|candidate| candidate.finding.triggers.clone()).collect();
        all.sort_unstable();
        all.dedup();
        for Candidate { finding, .. } in group {
            let own = finding.triggers.first().copied();
            finding.triggers.extend(all.iter().filter(|&&other| Some(other) != own));
        }
    }
    groups
}

fn confirm_all(
    control: &Control,
    groups: Vec<Vec<Candidate>>,
    wants_causes: bool,
    pool: &Pool<'_>,
    watch: &mut dyn FnMut(Progress),
) -> Vec<Candidate> {
    let expected = merged(control.facts(), groups.iter().map(|group| group[0].clone()).collect());
    let is_told =
        |id: &WeaknessId| expected.iter().any(|it| it.finding.id == *id && it.finding.merged_into.is_none());

    let mut confirmed = Vec::new();
    pool.run_in_order(
        groups.iter(),
        |group| {
            let mut candidate = confirm(control, group, wants_causes && is_told(&group[0].finding.id))?;
            candidate.finding.other_scenarios = other_scenarios(control, group, &candidate);
            Some(candidate)
        },
        |candidate| {
            confirmed.extend(candidate);
            watch(Progress { done: confirmed.len(), total: groups.len(), is_confirming: true });
            ControlFlow::Continue(())
        },
    );

    let skipped = groups.iter().skip(confirmed.len());
    confirmed.extend(skipped.map(|group| doubted(&group[0], Doubt::Obstacle(Obstacle::Interrupted))));
    confirmed
}

/// Returns one scenario for each further kind of fault among the candidates of a weakness.
fn other_scenarios(control: &Control, group: &[Candidate], confirmed: &Candidate) -> Vec<Value> {
    let mode_of = |candidate: &Candidate| candidate.setup.experiment.as_ref().map(|experiment| experiment.mode);
    let mut modes = BTreeSet::from([None, mode_of(confirmed)]);
    let others = group.iter().filter(|other| other.finding.is_open() && modes.insert(mode_of(other)));
    others.take(OTHER_SCENARIOS).map(|other| control.runner.file(&other.setup)).collect()
}
