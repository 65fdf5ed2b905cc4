//! The runs of every probe: a failover, other loads, and each point.

use std::ops::Range;

use partita_check::{Class, LEADER, Verdict};
use partita_host::Value as Object;
use partita_kernel::{Span, Time};
use partita_load::Outcome;
use partita_store::Crashes;
use serde_json::{Value, json};

use crate::deep::dice::share;
use crate::deep::draft::{self, Draft};
use crate::deep::load::{self, KeyChoice, LoadRecipe};
use crate::deep::trace_facts::{TraceFacts, median};
use crate::deep::{hypothesis, scales};
use crate::explain::outcome::Run;
use crate::format::points;
use crate::model::deep::{DeepSearch, SystemProfile};
use crate::model::scenario::{Scenario, ServiceSpec};
use crate::run::deploy::RunOptions;
use crate::run::error::RunError;

/// The seed of all runs of the probe.
pub(crate) const SEED: u64 = 0;

/// The probe begins at the first length, and lengthens its run until a failover shows or one of the limits is passed.
const FIRST_LENGTH: Span = Span::from_secs(4);
const LONGEST: Span = Span::from_secs(1_000);
pub(super) const MOST_EVENTS: u64 = 40_000;

/// The time scale of a system without a failover, in delays of a message.
const HOPS_PER_SCALE: u64 = 20;

pub(crate) type Runner<'a> = &'a dyn Fn(Scenario, RunOptions) -> Result<Run, RunError>;

pub(super) struct Probe<'a> {
    pub(super) base: &'a Scenario,
    pub(super) search: &'a DeepSearch,
    pub(super) run: Runner<'a>,
}

impl Probe<'_> {
    pub(super) fn observe_failover(&self, profile: &mut SystemProfile) -> Result<(), RunError> {
        let mut duration = load::duration_with_scripts(self.base, FIRST_LENGTH, Span::from_millis(1));
        loop {
            let outage = Time::ZERO + share(duration, 400)..Time::ZERO + share(duration, 850);
            let draft = self.failover_draft(profile, duration, &outage);
            let file = draft.file.clone();
            let run = (self.run)(draft.into_scenario()?, RunOptions { seed: SEED, keep_trace: true })?;
            let facts = TraceFacts::of(&run, outage, duration);

            let has_failed = is_unsafe(&run);
            if has_failed || self.has_seen_all(&facts) || duration >= LONGEST || run.events >= MOST_EVENTS {
                self.note_untestable(profile, &file, &run);
                profile.events = profile.events.max(run.events);
                self.add_facts(profile, facts);
                if has_failed {
                    profile.failed_probe.get_or_insert(file);
                }
                return Ok(());
            }
            duration = duration.times(4);
        }
    }

    /// Returns a run under a light load. It takes each leader out for a while, and then restarts a replica of each service.
    pub(super) fn failover_draft<'p>(
        &'p self,
        profile: &'p SystemProfile,
        duration: Span,
        outage: &Range<Time>,
    ) -> Draft<'p> {
        let mut draft = Draft::new(self.base, self.search, profile);
        draft.set_load(LoadRecipe::plain(share(duration, 10)).clients(self.base, duration), duration);
        draft.file["settle"] = json!(self.base.settle.max(Span::from_secs(1)).to_string());

        for service in draft::targets(self.base, self.search) {
            if let Some((family, mut settings)) = outage_of(service, "leader") {
                settings["at"] = json!(outage.start.to_string());
                settings["for"] = json!(outage.end.since(outage.start).to_string());
                draft.add_fault(json!({ family: settings }));
            }

            let mut restart = json!({ "restart": { "where": { "one": { "of": service.name } }, "at": share(duration, 920).to_string() } });
            match service.what.tolerates().crashes {
                Crashes::None => continue,
                Crashes::Minority => restart["keep"] = json!("majority"),
                Crashes::All => {}
            }
            draft.add_fault(restart);
        }
        draft
    }

    fn has_seen_all(&self, facts: &TraceFacts) -> bool {
        let mut attacked =
            draft::targets(self.base, self.search).filter(|service| outage_of(service, "leader").is_some());
        let lacks_failover = attacked.any(|service| {
            let has_leader =
                service.what.roles().contains(&LEADER) || facts.services_with_leader.contains(&service.name);
            has_leader && !facts.failovers.contains_key(&service.name)
        });
        !lacks_failover && (facts.latencies.len() >= 10 || !self.base.clients.iter().any(load::is_generated))
    }

    fn note_untestable(&self, profile: &mut SystemProfile, file: &Value, run: &Run) {
        if self.base.hypothesis.has_any_for_deep() || run.ended_early.is_some() {
            return;
        }
        // Each default expectation names its service, so it has one check.
        let checked = file["hypothesis"]["always"].as_array().into_iter().flatten().zip(&run.checks);
        profile
            .untestable
            .extend(checked.filter(|(_, check)| check.verdict == Verdict::Inconclusive).map(|(it, _)| it.clone()));
    }

    /// Returns the further default checks that a healthy run cannot test, and the comparisons of stores that are meant to differ.
    pub(super) fn untestable_defaults(&self, profile: &SystemProfile) -> Result<Vec<Value>, RunError> {
        let defaults = hypothesis::further_defaults(self.base, profile);
        if defaults.is_empty() {
            return Ok(defaults);
        }

        let mut draft = self.healthy_draft(profile, light_load(profile));
        draft.file["hypothesis"] = json!({ "always": defaults });
        let mut scenario = draft.into_scenario()?;
        scenario.deep_run.iter_mut().for_each(|deep| deep.tests_default_checks = true);
        let run = (self.run)(scenario, RunOptions { seed: SEED, keep_trace: false })?;
        if run.ended_early.is_some() {
            return Ok(Vec::new());
        }

        let untestable = defaults.into_iter().zip(&run.checks).filter(|(written, check)| {
            check.verdict == Verdict::Inconclusive
                || check.verdict != Verdict::Holds && written.get("agree").is_some()
        });
        Ok(untestable.map(|(written, _)| written).collect())
    }

    fn add_facts(&self, profile: &mut SystemProfile, mut facts: TraceFacts) {
        // The first operations wait for the first election.
        let steady = facts.latencies.split_off(facts.latencies.len() / 3);
        let slowest = steady.iter().copied().max().unwrap_or(self.base.longest_timeout());
        profile.slowest_answer = profile.slowest_answer.max(slowest);
        profile.hop = profile.hop.max(facts.hop);
        profile.event_interval = profile.event_interval.min(facts.event_interval);

        let of_requests = median(steady).unwrap_or_default().times(2);
        let of_failovers = facts.failovers.values().map(|&failover| failover.max(facts.hop.times(5)));
        let without_failover = facts.failovers.is_empty().then(|| facts.hop.times(HOPS_PER_SCALE));
        profile
            .main_scales
            .extend(of_failovers.chain(without_failover).map(|scale| share(scale.max(of_requests), 1_000)));

        profile.has_failover |= !facts.failovers.is_empty();
        profile.other_scales.extend(facts.timers);
        profile.other_scales.extend(scales::of_settings(self.base));

        profile.services_with_leader.extend(facts.services_with_leader);
        profile.add_cues(facts.cues);
    }

    /// Finds out which changes of the load the healthy system takes. A kind may claim appends and ignore them, or ignore keys.
    pub(super) fn try_loads(&self, profile: &mut SystemProfile) -> Result<(), RunError> {
        let plain = light_load(profile);
        let usual = self.run_draft(self.healthy_draft(profile, plain))?;
        let works = |load: LoadRecipe, has_effect: fn(&Run) -> bool| match self
            .run_draft(self.healthy_draft(profile, load))
        {
            Ok(run) => Ok(is_as_healthy(&run, &usual) && has_effect(&run)),
            // The lints of a file refuse some changes, such as keys in other shards.
            Err(RunError::Drawn(_)) => Ok(false),
            Err(error) => Err(error),
        };

        let shortest = profile.main_scales.iter().copied().fold(Span::MAX, Span::min);
        let heavy = LoadRecipe { interval: share(shortest, 1_000 / load::HEAVY), may_exceed_rate: true, ..plain };
        let mut takes_more_load = works(heavy, |_| true)?;
        let takes_many_keys = works(LoadRecipe { keys: KeyChoice::Many, ..plain }, |_| true)?;
        let appends = LoadRecipe { has_appends: true, keys: KeyChoice::One, ..plain };
        let takes_appends = load::may_append(self.base) && works(appends, has_read_a_log)?;

        // A race that needs no fault, only contention, is the bug to find, and no reason to keep the load light.
        if !takes_more_load && !self.base.has_calls_between_services() {
            let draft = self.healthy_draft(profile, heavy);
            let file = draft.file.clone();
            if self.run_draft(draft).is_ok_and(|result| is_unsafe(&result)) {
                profile.failed_probe.get_or_insert(file);
                takes_more_load = true;
            }
        }

        profile.takes_more_load &= takes_more_load;
        profile.takes_many_keys &= takes_many_keys;
        profile.takes_appends &= takes_appends;
        Ok(())
    }

    pub(super) fn harmless_points(&self, profile: &SystemProfile) -> Result<Vec<&'static str>, RunError> {
        let usual = self.run_with_point(profile, None)?;

        let mut harmless = Vec::new();
        for point in points::all(draft::targets(self.base, self.search).map(|service| service.what.rare_points())) {
            let tried = self.run_with_point(profile, Some(point.name))?;
            let is_quiet = tried.facts.exposure.leader_changes <= usual.facts.exposure.leader_changes
                && tried.census.sent * 4 <= usual.census.sent * 5;
            if is_quiet && is_as_healthy(&tried, &usual) {
                harmless.push(point.name);
            }
        }
        Ok(harmless)
    }

    /// Runs only the load, because nothing is judged.
    fn run_with_point(&self, profile: &SystemProfile, point: Option<&str>) -> Result<Run, RunError> {
        let mut draft = self.healthy_draft(profile, light_load(profile));
        draft.file["hypothesis"] = json!({});
        draft.file["heal"] = json!("nothing");
        draft.file["settle"] = json!("0s");

        if let Some(point) = point {
            draft.file["maybe"][point] = json!({ "ratio": "100%", "may_miss": true });
        }
        self.run_draft(draft)
    }

    pub(super) fn healthy_draft<'p>(&'p self, profile: &'p SystemProfile, load: LoadRecipe) -> Draft<'p> {
        let scale = profile.longest_main_scale();
        let duration = load::duration_with_scripts(self.base, scale.times(scales::USUAL_LENGTH / 2), scale);
        let mut draft = Draft::new(self.base, self.search, profile);
        draft.set_load(load.clients(self.base, duration), duration);
        draft.file["limits"]["events"] = json!(10 * MOST_EVENTS);
        draft
    }

    pub(super) fn run_draft(&self, draft: Draft<'_>) -> Result<Run, RunError> {
        (self.run)(draft.into_scenario()?, RunOptions { seed: SEED, keep_trace: false })
    }
}

/// Returns the family and the settings of a tolerated fault that takes a replica of a service out: its `leader`, or any `one`.
pub(super) fn outage_of(service: &ServiceSpec, selector: &str) -> Option<(&'static str, Value)> {
    outage_at(service, json!({ selector: { "of": service.name } }))
}

/// As [`outage_of`], for any selector of one replica.
pub(super) fn outage_at(service: &ServiceSpec, replica: Value) -> Option<(&'static str, Value)> {
    let tolerance = service.what.tolerates();
    match () {
        () if service.regular_group_size() < 2 => None,
        () if tolerance.partitions => Some(("partition", json!({ "links": { "of": replica } }))),
        () if tolerance.pauses => Some(("pause", json!({ "where": replica }))),
        () => service.may_lose_a_replica().then(|| ("crash", json!({ "where": replica, "silent": true }))),
    }
}

/// An operation takes at most half of a main time scale, so under this load few of them overlap.
pub(super) fn light_load(profile: &SystemProfile) -> LoadRecipe {
    LoadRecipe { may_exceed_rate: true, ..LoadRecipe::plain(share(profile.longest_main_scale(), 330)) }
}

/// Whether a run is judged no worse than the usual one, answers nearly as many of its operations, and is not much slower.
fn is_as_healthy(run: &Run, usual: &Run) -> bool {
    let answered_percent = |run: &Run| 100 * run.metrics.answered() / run.metrics.invoked.max(1);
    let latency = |run: &Run| {
        let answered = run.history().operations.iter().filter(|operation| operation.outcome.is_answered());
        median(answered.map(|operation| operation.completed.since(operation.intended)).collect()).unwrap_or_default()
    };

    (run.verdict == Verdict::Holds || run.verdict == Verdict::Inconclusive && usual.verdict == run.verdict)
        && answered_percent(run) + 20 >= answered_percent(usual)
        && latency(run) <= latency(usual).times(4)
}

pub(super) const fn is_unsafe(run: &Run) -> bool {
    matches!(run.verdict, Verdict::Refuted(Class::Safety | Class::Crash))
}

fn has_read_a_log(run: &Run) -> bool {
    run.history()
        .operations
        .iter()
        .any(|it| matches!(&it.outcome, Outcome::Ok(Object::List(elements)) if elements.len() > 1))
}
