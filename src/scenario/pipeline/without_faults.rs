//! The run with which a hunt begins: the design under its own load, without any fault.
//!
//! The seeds of a hunt set aside the expectations that depend on the load, so they would pass a design that misses one of those on a
//! good day. Only a refutation counts here. Whether the hunt has tested enough is for its seeds to say.
//!
//! A load begins at time 0, before any leader is elected, which no running system has to cope with. A `warm_up` alone does not hide
//! that: the failed calls open breakers and leave backlogs. So a refuted run is repeated with a load that starts after the election.

use std::collections::BTreeMap;

use partita_check::{Class, Phase, Verdict};
use partita_kernel::{Gather, Span};
use serde_json::{Value, json};

use crate::explain::findings::Check;
use crate::explain::outcome::Run;
use crate::format::variants;
use crate::model::hypothesis::Clause;
use crate::model::registry::Registry;
use crate::model::scenario::Scenario;
use crate::pipeline::needs::Needs;
use crate::reader::document::Document;
use crate::reader::tree::escaped;
use crate::reader::units::duration;
use crate::run::error::RunError;
use crate::settings::design::ServiceFacts;

/// The fields that break something, and `sweep`, which may point into them.
const REMOVED_FIELDS: [&str; 6] = ["faults", "nemesis", "swarm", "chaos", "maybe", "sweep"];

/// The end of the first election is rounded up to a multiple of this time, because a command shows it.
const ROUNDING: Span = Span::from_millis(100);

/// A JSON Pointer into a scenario, and the value to put there.
type Edit = (String, Value);

/// A refuted run of a design without its faults.
pub struct FailureWithoutFaults {
    /// The pointers and JSON texts that turn the file into the scenario of the run, as `--set` takes them.
    pub changes: Vec<(String, String)>,
    /// The scenario of the run.
    pub scenario: Scenario,
    /// The run, under the file's own seed.
    pub run: Run,
    /// The time that the run leaves to the first election, if it had to.
    pub election: Option<Span>,
}

impl FailureWithoutFaults {
    /// Returns the checks that the run refutes. There is at least one.
    pub fn refuted_checks(&self) -> impl Iterator<Item = &Check> {
        self.run.checks.iter().filter(|check| check.verdict.class().is_some())
    }
}

#[doc(hidden)]
impl Scenario {
    /// Runs a design that is under the deep search without its faults, and returns that run if it is refuted. A kept failure gets no
    /// such run, because shrinking has fitted its load and its limits to its faults.
    ///
    /// # Errors
    /// Those of [`Self::run`].
    pub fn failure_without_faults(&self, needs: Needs<'_>) -> Result<Option<FailureWithoutFaults>, RunError> {
        let Some(search) = &self.deep else { return Ok(None) };
        let expectations = self.expectations_without_faults();
        if expectations.is_empty() || self.has_field("found_in") || self.looks_hunted_and_shrunk() {
            return Ok(None);
        }

        // Under `before`, a miss of availability or latency would only be inconclusive.
        let mut edits = Vec::new();
        let is_as_written = expectations.len() == self.hypothesis.clauses().len()
            && self.hypothesis.clauses().iter().all(|clause| clause.phase == Phase::Always);
        if !is_as_written {
            edits.push(("/hypothesis".to_owned(), json!({ "always": expectations })));
        }

        let Some(from_start) = self.refutation_with(&edits, &search.registry, needs)? else { return Ok(None) };
        let election = self.time_for_first_election(&from_start.run);
        if election.is_zero() || breaks_rule(&from_start) {
            return Ok(Some(from_start));
        }

        let Some(of_start) = self.edits_to_start_at(election) else { return Ok(None) };
        edits.extend(of_start);
        let Some(later) = self.refutation_with(&edits, &search.registry, needs)? else { return Ok(None) };

        // Split votes can outlast any estimate.
        if later.refuted_checks().all(Check::blames_first_election) {
            return Ok(None);
        }
        Ok(Some(FailureWithoutFaults { election: Some(election), ..later }))
    }
}

impl Scenario {
    fn has_field(&self, name: &str) -> bool {
        self.written_fields.iter().any(|field| field == name)
    }

    /// Returns the expectations under `before` and `always`. A lower bound on a figure may ask for the effect of the file's own
    /// faults, as "at least one change of leader" does, so a file with faults keeps none of those.
    fn expectations_without_faults(&self) -> Vec<&Value> {
        let has_own_faults = !self.plan.faults.is_empty()
            || !self.nemeses.is_empty()
            || !self.points.is_empty()
            || self.chaos.as_ref().is_some_and(|chaos| !chaos.is_deep);

        let mut expectations = Vec::new();
        for (written, clause) in self.written_expectations() {
            let may_need_faults = has_own_faults && !written["figure"]["at_least"].is_null();
            if matches!(clause.phase, Phase::Before | Phase::Always) && !may_need_faults {
                expectations.push(written);
            }
        }
        expectations.into_iter().distinct()
    }

    /// Runs this scenario without its faults and with some edits, and returns the run if it is refuted.
    fn refutation_with(
        &self,
        edits: &[Edit],
        registry: &Registry,
        needs: Needs<'_>,
    ) -> Result<Option<FailureWithoutFaults>, RunError> {
        let mut file = self.resolved.clone();
        let fields = file.as_object_mut().expect("a scenario is an object");
        fields.retain(|name, _| !REMOVED_FIELDS.contains(&name.as_str()));
        for (pointer, value) in edits {
            file.pointer_mut(pointer).expect("a resolved scenario has all defaults").clone_from(value);
        }

        let scenario = variants::read(&Document::without_text(&file), registry)
            .map_err(|says| RunError::Drawn(format!("the scenario is invalid without its faults: {says}")))?
            .cancelled_like(self);
        let run = scenario.run_with(self.seed, needs)?;
        if run.verdict.class().is_none() {
            return Ok(None);
        }

        let removed = REMOVED_FIELDS.into_iter().filter(|name| self.has_field(name));
        let mut changes: Vec<_> = removed.map(|name| (format!("/{name}"), "null".to_owned())).collect();
        changes.extend(edits.iter().map(|(pointer, value)| (pointer.clone(), value.to_string())));
        Ok(Some(FailureWithoutFaults { changes, scenario, run, election: None }))
    }

    /// Returns the time that the first elections may take, or zero if no service can have one. The settings give that time only for
    /// the built-in kinds, so the wait for the first answers in a run counts too.
    fn time_for_first_election(&self, run: &Run) -> Span {
        let services = self.design_facts().services;
        let declared = services.iter().filter_map(ServiceFacts::first_election).max();
        let may_hide_election = services.iter().any(|service| {
            let declaration = &service.declaration;
            self.has_own_kinds && service.running > 1 || declaration.is_program || declaration.external().is_some()
        });
        if declared.is_none() && !may_hide_election {
            return Span::ZERO;
        }

        // Other shards, and the followers, may need longer than the replica that gave the first answer.
        let time = declared.unwrap_or_default().max(longest_wait_for_first_answer(run).times(2));
        ROUNDING.times(time.as_nanos().div_ceil(ROUNDING.as_nanos()))
    }

    /// Returns the edits that leave the time before `start` out; `None` if the load is over by then.
    ///
    /// The whole run moves, and so keeps its warm-up and its length. But a schedule, a log or a script names its own instants, so with
    /// one of those the run only loses its beginning.
    fn edits_to_start_at(&self, start: Span) -> Option<Vec<Edit>> {
        let all_arrivals =
            || self.clients.iter().map(|it| (&it.name, &self.resolved["clients"][&it.name]["arrivals"]));
        let can_move = all_arrivals()
            .all(|(_, arrivals)| ["poisson", "constant", "batch", "closed"].iter().any(|it| !arrivals[it].is_null()));
        let shift = if can_move { start } else { Span::ZERO };
        if start >= self.duration + shift {
            return None;
        }

        let mut edits = vec![("/warm_up".to_owned(), json!((self.warm_up + shift).max(start).to_string()))];
        if can_move {
            edits.push(("/duration".to_owned(), json!((self.duration + shift).to_string())));
        }

        for (name, arrivals) in all_arrivals() {
            let pointer = format!("/clients/{}/arrivals", escaped(name));
            if let Some(spacing) = ["poisson", "constant"].into_iter().find(|it| !arrivals[it].is_null()) {
                let rates = json!([{ "at": start.to_string(), "rate": arrivals[spacing] }]);
                edits.push((pointer, json!({ "schedule": { "rates": rates, "spacing": spacing } })));
            } else if let Some(Ok(at)) = arrivals["batch"]["at"].as_str().map(duration) {
                let mut moved = arrivals.clone();
                moved["batch"]["at"] = json!((at + shift).max(start).to_string());
                edits.push((pointer, moved));
            }
        }
        Some(edits)
    }
}

/// Whether a run has a panic, or violates a rule that has to hold under any load. No election excuses that.
fn breaks_rule(FailureWithoutFaults { scenario, run, .. }: &FailureWithoutFaults) -> bool {
    let is_rule = |clause: &Clause| !clause.what.depends_on_load;
    let mut judged = scenario.hypothesis.clauses().iter().zip(run.by_expectation());
    run.verdict == Verdict::Refuted(Class::Crash)
        || judged.any(|(clause, checks)| is_rule(clause) && checks.verdict() == Some(Verdict::Refuted(Class::Safety)))
}

/// Returns the longest time from a client's first read to its first answered one, or the same for its writes.
fn longest_wait_for_first_answer(run: &Run) -> Span {
    let mut first_starts = BTreeMap::new();
    let mut waits = BTreeMap::new();
    for operation in run.load_operations() {
        let flow = (operation.client, operation.request.is_read());
        let first_start = *first_starts.entry(flow).or_insert(operation.invoked);
        if operation.outcome.is_answered() {
            waits.entry(flow).or_insert_with(|| operation.completed.since(first_start));
        }
    }
    waits.into_values().max().unwrap_or_default()
}
