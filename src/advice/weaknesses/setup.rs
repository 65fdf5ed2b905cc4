//! The description of one run of the search, and its scenario file.

use std::ops::Range;

use partita_check::Phase;
use partita_kernel::Span;
use partita_scenario::settings::design::{ClientFacts, DesignFacts, FlowSelector, ServiceFacts};
use partita_scenario::{Document, Scenario, duration};
use serde_json::{Value, json};

use super::experiment::{Experiment, LONGEST_TIMER};
use super::goal::{Goal, READS, WRITES};

/// The fields of a file that describe the design. All others belong to the file's own experiment.
const DESIGN_FIELDS: [&str; 12] = [
    "version",
    "title",
    "parameters",
    "variants",
    "variant",
    "ties",
    "scheduling",
    "limits",
    "hosts",
    "network",
    "services",
    "clients",
];

/// A JSON Pointer into a scenario, and the value to put there.
pub(super) type Edit = (String, Value);

#[derive(Clone, Debug, Default)]
pub(super) struct Setup {
    pub(super) seed: u64,
    pub(super) experiment: Option<Experiment>,
    /// Whether the fault lasts until the last request has ended.
    pub(super) stays: bool,
    pub(super) is_muted: bool,
    pub(super) warm_up: Span,
    /// The start of the fault.
    pub(super) start: Span,
    /// The `within` of `during`.
    pub(super) time_to_mask: Span,
    /// The `within` of `after`.
    pub(super) time_to_recover: Span,
    pub(super) duration: Span,
    /// In the order of their phases, as the checks of a run are.
    pub(super) goals: Vec<(Phase, Goal)>,
    /// The changes of the file that only this run needs, such as a further client.
    pub(super) edits: Vec<Edit>,
}

impl Setup {
    /// Returns a run without a fault and without goals.
    pub(super) fn healthy(seed: u64, window: Range<Span>) -> Self {
        Self { seed, warm_up: window.start, start: window.start, duration: window.end, ..Self::default() }
    }

    pub(super) fn judging<'g>(mut self, phase: Phase, goals: impl IntoIterator<Item = &'g Goal>) -> Self {
        for goal in goals {
            let clause = (if goal.is_of_whole_run() { Phase::Always } else { phase }, goal.clone());
            if !self.goals.contains(&clause) {
                self.goals.push(clause);
            }
        }
        self.goals.sort_by_key(|(phase, _)| *phase);
        self
    }

    /// Adds the goals that the timeline of the run cannot judge.
    pub(super) fn checking<'g>(self, phase: Phase, goals: impl IntoIterator<Item = &'g Goal>) -> Self {
        self.judging(phase, goals.into_iter().filter(|goal| goal.share().is_none()))
    }

    pub(super) fn without_goals(&self) -> Self {
        Self { goals: Vec::new(), ..self.clone() }
    }

    pub(super) fn fault_end(&self) -> Span {
        self.experiment.as_ref().filter(|_| !self.stays).map_or(self.duration, |it| self.start + it.length)
    }

    pub(super) fn hold(&self) -> Span {
        self.experiment.as_ref().map(|experiment| experiment.hold).unwrap_or_default()
    }

    pub(super) fn window(&self, phase: Phase) -> Range<Span> {
        match phase {
            Phase::Before => self.warm_up..self.start,
            Phase::During => self.start + self.time_to_mask..self.fault_end(),
            Phase::After => self.fault_end() + self.time_to_recover..self.duration,
            Phase::Always => self.warm_up..self.duration,
        }
    }

    fn hypothesis(&self) -> Value {
        let mut hypothesis = json!({});
        for clauses in self.goals.chunk_by(|one, other| one.0 == other.0) {
            let phase = clauses[0].0;
            let written = Value::from_iter(clauses.iter().map(|(_, goal)| goal.written()));
            hypothesis[phase.name()] = match phase {
                Phase::During => json!({ "within": self.time_to_mask.to_string(), "hold": written }),
                Phase::After => json!({ "within": self.time_to_recover.to_string(), "hold": written }),
                Phase::Before | Phase::Always => written,
            };
        }
        hypothesis
    }

    fn fault(&self, experiment: &Experiment, facts: &DesignFacts) -> Option<Value> {
        let family = experiment.mode.family()?;
        let mut settings = experiment.fault_settings(facts);
        settings["at"] = json!(self.start.to_string());
        if !self.stays {
            settings["for"] = json!(experiment.length.to_string());
        }

        let mut fault = json!({ "id": experiment.mode.name(), family: settings });
        if self.is_muted {
            fault["muted"] = json!(true);
        }
        Some(fault)
    }
}

/// What the schedules of clients do after their highest rate.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Peaks {
    /// They stay at it. Otherwise a design would seem to mask a fault just because the load has dropped.
    Held,
    AsWritten,
}

/// The design as its author wrote it, so that a change of a finding's scenario also fits the author's file.
pub(super) struct DesignFile {
    fields: Value,
    pub(super) resolved: Value,
    settle: Span,
    settle_is_deadline: bool,
    /// `None` leaves them to the default.
    final_reads: Option<bool>,
    /// `None` if no schedule goes on after its peak.
    pub(super) peaks: Option<Peaks>,
}

impl DesignFile {
    pub(super) fn new(document: &Document, scenario: &Scenario, facts: &DesignFacts, peaks: Peaks) -> Self {
        let mut fields = document.self_contained();
        if let Some(fields) = fields.as_object_mut() {
            fields.retain(|name, _| DESIGN_FIELDS.contains(&name.as_str()));

            // Unless one is chosen, each variant would be validated with faults that were written for another design.
            if !fields.contains_key("variant") {
                fields.shift_remove("variants");
            }
        }

        let used = facts.services.iter().filter(|service| service.is_used);
        let waits = used.flat_map(|it| [it.redelivery, it.write_delay, it.declaration.session_timeout]);
        let longest_wait = waits.max().unwrap_or_default();
        let mut design = Self {
            peaks: None,
            fields,
            resolved: scenario.resolved.clone(),
            settle: scenario.settle.max(longest_wait.min(LONGEST_TIMER) + Span::from_secs(3)),
            settle_is_deadline: scenario.settle_is_deadline(),
            // Only a read shows the sum of a counter.
            final_reads: match facts.implied_checks.iter().any(|it| it.get("counter_bounds").is_some()) {
                true => Some(true),
                false => scenario.resolved["final_reads"].as_bool(),
            },
        };

        for client in &facts.clients {
            design.steady_log(client, peaks);
            let Some(arrivals) = until_peak(&design.resolved["clients"][&client.name]["arrivals"], client.peak)
            else {
                continue;
            };
            design.peaks = Some(peaks);
            if peaks == Peaks::Held {
                design.edit((format!("/clients/{}/arrivals", client.name), arrivals));
            }
        }
        design.await_first_elections(facts);
        design
    }

    /// Draws the requests of a client's log at its peak rate, or else at its mean rate. At their own times, an experiment might meet
    /// a pause, or the end of the log.
    fn steady_log(&mut self, client: &ClientFacts, peaks: Peaks) {
        let Some((mean, peak)) = client.rates_of_log else { return };
        if peak > mean {
            self.peaks = Some(peaks);
        }

        let per_day = (86_400.0 * if peaks == Peaks::Held { peak } else { mean }).ceil().min(86_400e9);
        let (pointer, rate) =
            (format!("/clients/{}/arrivals/log/poisson", client.name), json!(format!("{per_day}/d")));
        self.resolved["clients"][&client.name]["arrivals"]["log"]["poisson"] = rate.clone();
        self.edit((pointer, rate));
    }

    /// Starts each steady load after the first elections. The calls that fail in them would leave a healthy caller ejected, or its
    /// breaker open, when the fault begins.
    fn await_first_elections(&mut self, facts: &DesignFacts) {
        let called = facts.services.iter().filter(|service| service.is_used && !service.callers.is_empty());
        let Some(start) = called.filter_map(ServiceFacts::first_election).max() else { return };

        for client in &facts.clients {
            for spacing in ["poisson", "constant"] {
                let Some(rate) = self.resolved["clients"][&client.name]["arrivals"].get(spacing) else { continue };
                let rates = json!([{ "at": start.to_string(), "rate": rate }]);
                let arrivals = json!({ "schedule": { "rates": rates, "spacing": spacing } });
                self.edit((format!("/clients/{}/arrivals", client.name), arrivals));
            }
        }
    }

    /// Changes the design for all runs.
    pub(super) fn edit(&mut self, (pointer, value): Edit) {
        *written_out(&mut self.fields, &self.resolved, &pointer) = value;
    }

    pub(super) fn with(&self, setup: &Setup, facts: &DesignFacts) -> Value {
        let mut file = self.fields.clone();
        file["seed"] = json!(setup.seed);
        file["warm_up"] = json!(setup.warm_up.to_string());
        file["duration"] = json!(setup.duration.to_string());
        if setup.goals.iter().any(|(_, goal)| goal.is_of_data()) {
            file["settle"] = json!(self.settle.to_string());
            if !self.settle_is_deadline {
                file["settle_is_deadline"] = json!(false);
            }
            if let Some(final_reads) = self.final_reads {
                file["final_reads"] = json!(final_reads);
            }
        }

        if let Some(experiment) = &setup.experiment {
            file["faults"] = Value::from_iter(setup.fault(experiment, facts));
        }
        for (pointer, value) in &setup.edits {
            written_out(&mut file, &self.resolved, pointer).clone_from(value);
        }

        if setup.goals.is_empty() {
            file["only_measures"] = json!(true);
        } else {
            file["hypothesis"] = setup.hypothesis();
        }

        for share in setup.goals.iter().filter_map(|(_, goal)| goal.share()) {
            if let (Some(client), FlowSelector::Reads | FlowSelector::Writes) =
                (&share.scope.client, &share.scope.selector)
            {
                self.add_endpoints(&mut file, client);
            }
        }
        file
    }

    /// Gives the reads and the writes of a client an endpoint each.
    fn add_endpoints(&self, file: &mut Value, name: &str) {
        let mut writes = self.resolved["clients"][name]["operations"].as_object().cloned().unwrap_or_default();
        let reads = json!({ "read": writes.shift_remove("read") });
        *written_out(file, &self.resolved, &format!("/clients/{name}/endpoints")) =
            json!({ READS: reads, WRITES: writes });
        if let Some(client) = file["clients"][name].as_object_mut() {
            client.shift_remove("operations");
        }
    }
}

/// Returns a value of a file for a change. A parameter on the way to it is replaced by its resolved value first.
fn written_out<'f>(mut value: &'f mut Value, mut resolved: &Value, pointer: &str) -> &'f mut Value {
    for token in pointer.split('/').skip(1) {
        if value.is_string() {
            value.clone_from(resolved);
        }

        (value, resolved) = match token.parse::<usize>() {
            Ok(place) if value.is_array() => (&mut value[place], &resolved[place]),
            _ => (&mut value[token], &resolved[token]),
        };
    }
    value
}

/// Returns a schedule without its rates after the peak; `None` if it has none, or the arrivals have no schedule.
fn until_peak(arrivals: &Value, peak: Span) -> Option<Value> {
    let mut arrivals = arrivals.clone();
    let rates = arrivals.pointer_mut("/schedule/rates")?.as_array_mut()?;
    let later = rates.iter().position(|rate| rate["at"].as_str().and_then(|at| duration(at).ok()) > Some(peak))?;
    rates.truncate(later);
    (later > 0).then_some(arrivals)
}
