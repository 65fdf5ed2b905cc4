//! The healthy design: its control run, and the rates, windows and goals that follow from it.

use std::ops::Range;

use partita_check::{BILLION, Phase, Verdict};
use partita_kernel::Span;
use partita_scenario::settings::design::{Concern, DesignFacts, Pacing, ServiceFacts};
use partita_scenario::{Needs, Scenario};

use super::autoscalers;
use super::contacts::Contacts;
use super::experiment::Experiment;
use super::goal::{Basis, Goal, GoalKind, Level, Scope, ShareGoal};
use super::objectives::{self, DEFAULT_LIMIT};
use super::result::Obstacle;
use super::runner::{Observation, Runner};
use super::setup::Setup;
use super::timeline::{Curve, seconds, whole_seconds};

/// The number of requests by which a goal is judged.
pub(super) const JUDGED_REQUESTS: f64 = 300.0;
/// A window ends after this many requests of all flows, even if a rare flow has had too few.
const MOST_REQUESTS: f64 = 6_000.0;
const CONTROL_REQUESTS: f64 = 1_000.0;

pub(super) const SHORTEST_WINDOW: Span = Span::from_secs(4);
pub(super) const LONGEST_WINDOW: Span = Span::from_secs(600);
/// Under a thin load, a run lasts longer than its usual limit: up to a day, or to this many events.
const EVENTS_OF_THIN_LOAD: f64 = 300_000.0;
const DAY: Span = Span::from_secs(86_400);
const SHORTEST_CONTROL: Span = Span::from_secs(15);

/// The healthy time before a fault that its scenario measures.
const LEAD: Span = Span::from_secs(2);
const CACHE_WARMING: Span = Span::from_secs(15);
const CURVE_STEPS: f64 = 40.0;

pub(super) struct Control {
    pub(super) runner: Runner,
    pub(super) run: Observation,
    pub(super) contacts: Contacts,
    /// The start of each fault.
    pub(super) start: Span,
    /// The time in which the load of the control run is measured.
    pub(super) window: Range<Span>,
    /// The goals of the file that the control run meets.
    goals: Vec<(Phase, Goal)>,
    /// For each flow, the latency above which an answer is late.
    pub(super) late: Vec<Span>,
    /// The limit on a window, which exceeds [`LONGEST_WINDOW`] if that would have too few requests.
    pub(super) longest_window: Span,
}

/// Whether the load goes on for as long as a run does.
pub(super) fn has_endless_load(facts: &DesignFacts) -> bool {
    facts.clients.iter().any(|client| client.pacing != Pacing::Finite)
}

/// Returns the time at which leaders are elected, caches are warm, and the load is at its height.
fn steady_from(scenario: &Scenario, facts: &DesignFacts) -> Span {
    let used = || facts.services.iter().filter(|service| service.is_used);
    let elections = used().filter_map(ServiceFacts::first_election);
    let caches = used().filter(|it| it.declaration.is_cache()).map(|_| CACHE_WARMING);
    let (finite, endless): (Vec<_>, Vec<_>) =
        facts.clients.iter().partition(|client| client.pacing == Pacing::Finite);
    let peaks = endless.iter().map(|client| client.peak);

    let times = elections.chain(caches).chain(peaks).chain([scenario.warm_up, Span::from_secs(1)]);
    let settled = whole_seconds(seconds(times.max().unwrap_or_default())) + LEAD;
    finite.iter().map(|client| client.peak).fold(settled, Span::max)
}

/// Runs the design until it has had enough requests to estimate their rate.
fn pilot(runner: &Runner, seed: u64, from: Span) -> Result<(Observation, f64), Obstacle> {
    let mut length = SHORTEST_WINDOW;
    loop {
        let window = from..from + length;
        let run = runner.measure(Setup::healthy(seed, window.clone()))?;
        let due = run.timeline.tally(&Scope::all(&runner.facts).flows, None, &window).due;
        if due >= 20 || length >= LONGEST_WINDOW || run.breakdown.is_some() {
            return Ok((run, due as f64 / seconds(length)));
        }
        length = length.times(8).min(LONGEST_WINDOW);
    }
}

/// Returns the time for which a healthy run under a thin load may go on.
pub(super) fn affordable_time(healthy: &Observation) -> Span {
    whole_seconds(seconds(healthy.setup.duration) * EVENTS_OF_THIN_LOAD / healthy.events.max(1) as f64).min(DAY)
}

/// Returns the number of requests of the control run. A rare flow may miss an objective of latency that all flows meet together, so
/// its usual share of late answers has to be known as well as that of a window.
fn control_requests(facts: &DesignFacts, pilot: &Observation) -> f64 {
    let limits_latency =
        facts.expectations.iter().any(|it| matches!(it.concern, Concern::Answers { within: Some(_), .. }));
    if !limits_latency {
        return CONTROL_REQUESTS;
    }

    let window = pilot.setup.window(Phase::Always);
    let counts = (0..facts.flows.len()).map(|flow| pilot.timeline.tally(&[flow], None, &window).due as f64);
    let rarest_share = counts.clone().fold(f64::MAX, f64::min).max(1.0) / counts.sum::<f64>();
    (JUDGED_REQUESTS / rarest_share).clamp(CONTROL_REQUESTS, MOST_REQUESTS)
}

impl Control {
    pub(super) fn new(mut runner: Runner, scenario: &Scenario, seed: u64) -> Result<Self, Obstacle> {
        if runner.facts.flows.is_empty() {
            return Err(Obstacle::NoRequests);
        }

        let steady = steady_from(scenario, &runner.facts);
        if has_endless_load(&runner.facts) {
            autoscalers::settle(&mut runner, seed, steady)?;
        }

        let facts = &runner.facts;
        let mut longest_window = LONGEST_WINDOW;
        let planned = if has_endless_load(facts) {
            let (pilot, rate) = pilot(&runner, seed, steady)?;
            let length = whole_seconds(control_requests(facts, &pilot) / rate);
            longest_window = longest_window.max(whole_seconds(JUDGED_REQUESTS / rate).min(affordable_time(&pilot)));
            steady..steady + length.clamp(SHORTEST_CONTROL, longest_window)
        } else {
            scenario.warm_up..steady + SHORTEST_CONTROL
        };

        let mut goals = objectives::of_file(facts);
        let checked = goals.iter().map(|(_, goal)| goal);
        let setup =
            Setup::healthy(seed, planned).checking(Phase::Always, checked.chain([&objectives::full_answers("5%")]));
        let (run, recorded) = runner.observe(setup, Needs::REQUESTS)?;

        // A job or a script may be over in a moment, and the fault has to come before that.
        let (start, window) = if has_endless_load(facts) {
            (steady, run.setup.window(Phase::Always))
        } else {
            let third = Span::from_millis(run.timeline.due_by(1.0 / 3.0).as_nanos() / 1_000_000);
            (third.min(steady), run.timeline.due_by(0.0)..run.timeline.due_by(1.0) + Span::from_millis(1))
        };
        if run.timeline.tally(&Scope::all(facts).flows, None, &window).due == 0 && run.breakdown.is_none() {
            return Err(Obstacle::NoRequests);
        }

        let contacts = Contacts::of(facts, &recorded, &window);
        let run = runner.until_jobs_end(run)?;

        // A goal with a doubt stays, so that its question is unclear or refuted, and does not pass without it.
        goals.retain(|(_, goal)| {
            goal.share().is_some()
                || run.verdict(Phase::Always, goal) == Verdict::Holds
                || run.finding(Phase::Always, goal).is_some_and(|finding| finding.is_doubted)
        });

        let late = (0..facts.flows.len()).map(|flow| late_limit(&goals, &run, flow, &window)).collect();
        runner.event_rate = Some(run.events as f64 / seconds(run.setup.duration));
        Ok(Self { runner, run, contacts, start, window, goals, late, longest_window })
    }

    pub(super) const fn facts(&self) -> &DesignFacts {
        &self.runner.facts
    }

    /// Returns the requests per second.
    pub(super) fn rate(&self, flows: &[usize]) -> f64 {
        self.run.timeline.tally(flows, None, &self.window).due as f64 / seconds(self.window.end - self.window.start)
    }

    pub(super) fn total_rate(&self) -> f64 {
        self.rate(&Scope::all(self.facts()).flows)
    }

    /// Returns the utilisation of the busiest replica of a service.
    pub(super) fn busy(&self, service: usize) -> f64 {
        let nodes = &self.facts().services[service].nodes;
        let loads = self.run.loads.iter().filter(|load| nodes.contains(&(load.node.0 as usize)));
        loads.filter_map(|load| load.busy_share()).max().unwrap_or(0) as f64 / BILLION as f64
    }

    pub(super) fn window_for_rate(&self, rate: f64) -> Span {
        let time = (JUDGED_REQUESTS / rate).min(MOST_REQUESTS / self.total_rate());
        whole_seconds(time).clamp(SHORTEST_WINDOW, self.longest_window)
    }

    /// Returns the length of a window that has enough requests for a goal.
    pub(super) fn window_for(&self, goal: &Goal) -> Span {
        let rate = match &goal.kind {
            GoalKind::Share(share) => self.rate(&share.scope.flows),
            GoalKind::Check { .. } => {
                let judged = self.run.finding(Phase::Always, goal).and_then(|finding| finding.judged);
                let judged = judged.filter(|_| matches!(goal.concern(), Some(Concern::Answers { .. })));
                judged
                    .map_or_else(|| self.total_rate(), |it| it as f64 / seconds(self.window.end - self.window.start))
            }
        };
        self.window_for_rate(rate)
    }

    /// Returns a goal whose limit is raised as far as the healthy design and the size of a window require; `None` if that leaves
    /// nothing to judge.
    pub(super) fn measurable(&self, share: ShareGoal, level: Level) -> Option<Goal> {
        let rate = self.rate(&share.scope.flows);
        let mut requests = (rate * seconds(self.window_for_rate(rate))).min(JUDGED_REQUESTS);
        let healthy = self.run.timeline.tally_for(&share, &self.window);
        if !has_endless_load(self.facts()) {
            requests = requests.min(healthy.due as f64 * 2.0 / 3.0);
        }

        // A design that fails 0.8% of its requests anyway would miss 99% in every other window.
        let noise = healthy.bad_share();
        let by_chance = noise + 3.0 * (noise * (1.0 - noise) / requests).sqrt();
        let resolution = if share.latency.is_some() { 15.0 } else { 3.0 } / requests;

        let allowed = (1_000.0 * share.allowed.max(by_chance).max(resolution)).round() / 1_000.0;
        (allowed < 0.9).then(|| Goal { kind: GoalKind::Share(ShareGoal { allowed, ..share }), level })
    }

    /// Returns the goals of the file for a phase, with those under `always`, and with the limits that the file states.
    pub(super) fn goals_in(&self, phase: Phase) -> impl Iterator<Item = &Goal> {
        self.goals.iter().filter(move |(of, _)| [phase, Phase::Always].contains(of)).map(|(_, goal)| goal)
    }

    /// Returns the stated objectives for a phase.
    pub(super) fn objectives(&self, phase: Phase) -> Vec<Goal> {
        let objectives = self.goals_in(phase).filter(|goal| !goal.is_of_data());
        let measurable = objectives.filter_map(|goal| match goal.share() {
            Some(share) => self.measurable(share.clone(), Level::Weakness),
            None => Some(goal.clone()),
        });
        measurable.collect()
    }

    /// Returns the stated objectives of availability and latency that cover a flow.
    pub(super) fn stated_for(&self, phase: Phase, flow: usize) -> impl Iterator<Item = &ShareGoal> {
        self.goals_in(phase).filter_map(Goal::share).filter(move |share| share.scope.flows.contains(&flow))
    }

    /// Returns the goals that any flow should meet. If the file has objectives for the flow, a miss is at most of the level
    /// `if_stated`, and the goals allow as much as those objectives do.
    pub(super) fn default_goals(&self, phase: Phase, flow: usize, if_stated: Level) -> Vec<Goal> {
        let stated = self.stated_for(phase, flow).map(|share| share.allowed).reduce(f64::min);
        let allowed = stated.unwrap_or_default().max(DEFAULT_LIMIT);
        let level = if stated.is_some() { if_stated } else { Level::Weakness };

        let late = self.late[flow].max(Span::from_secs(1));
        let can_be_late = late < self.facts().clients[self.facts().flows[flow].client].timeout;
        let limits = [None].into_iter().chain(can_be_late.then_some(Some(late)));
        let scope = Scope::of_flow(self.facts(), flow);
        let shares =
            limits.map(|latency| ShareGoal { scope: scope.clone(), latency, allowed, basis: Basis::Default });
        shares.filter_map(|share| self.measurable(share, level)).collect()
    }

    /// Returns the run of an experiment that ends with its fault, without goals.
    pub(super) fn setup(&self, experiment: &Experiment) -> Setup {
        Setup {
            experiment: Some(experiment.clone()),
            start: self.start,
            time_to_mask: experiment.wait,
            ..Setup::healthy(self.run.setup.seed, self.start - LEAD..self.start + experiment.length)
        }
    }

    /// Returns the flows that do clearly worse in a window than in the control run.
    pub(super) fn harmed_flows(&self, run: &Observation, window: &Range<Span>) -> Vec<usize> {
        let is_harmed = |&flow: &usize| {
            let healthy = self.run.timeline.tally(&[flow], Some(self.late[flow]), &self.window);
            let tally = run.timeline.tally(&[flow], Some(self.late[flow]), window);
            tally.bad() > 1 && tally.bad_share() > healthy.bad_share() + DEFAULT_LIMIT
        };
        (0..self.late.len()).filter(is_harmed).collect()
    }

    /// Returns the curve of the requests of a goal, or of all requests.
    pub(super) fn curve(
        &self,
        run: &Observation,
        without_fault: Option<&Observation>,
        goal: Option<&ShareGoal>,
    ) -> Curve {
        let limits: Vec<_> = match goal {
            Some(goal) => goal.scope.flows.iter().map(|&flow| (flow, goal.latency.unwrap_or(Span::MAX))).collect(),
            None => self.late.iter().copied().enumerate().collect(),
        };

        // A step begins with the fault, and at least one should fit before it.
        let setup = &run.setup;
        let step = whole_seconds(seconds(setup.duration - setup.start) / CURVE_STEPS)
            .min(setup.start)
            .max(Span::from_secs(1));
        let lead = (setup.start.as_nanos() / step.as_nanos()).min(2);
        let window = setup.start - step.times(lead)..setup.duration;

        Curve {
            from: window.start,
            step,
            good: run.timeline.good_shares(&limits, &window, step),
            control: without_fault.map(|it| it.timeline.good_shares(&limits, &window, step)).unwrap_or_default(),
            fault: setup.experiment.as_ref().map(|_| setup.start..setup.fault_end()),
            judged: None,
        }
    }
}

/// Returns the stated limit of latency for a flow, or else twice its healthy p99 in whole seconds.
fn late_limit(goals: &[(Phase, Goal)], run: &Observation, flow: usize, window: &Range<Span>) -> Span {
    let shares = goals.iter().filter_map(|(_, goal)| goal.share()).filter(|share| share.scope.flows.contains(&flow));
    let usual = || whole_seconds(2.0 * seconds(run.timeline.latency(&[flow], 0.99, window))).max(Span::from_secs(1));
    shares.filter_map(|share| share.latency).max().unwrap_or_else(usual)
}
