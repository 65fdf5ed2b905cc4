//! One run of the search, and the part of its result that the search keeps.
//!
//! Some faults may miss under a remedy. Any change reshuffles the events, so a short and harmless fault may meet
//! nothing, and would veto a correct remedy.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use partita_check::finding::{Finding, Witness};
use partita_check::{Class, Verdict};
use partita_host::{End, Touch};
use partita_kernel::Span;
use partita_scenario::settings::design::Pacing;
use partita_scenario::{Document, Registry, Run, Scenario};
use serde_json::{Value, json};

use crate::weaknesses::{Scope, Timeline, seconds};
use partita_explore::needed_faults::{NeededFaults, excess};

use super::avoided::Avoided;
use super::change::Edit;
use super::price::PriceSheet;
use super::strain::Strain;

/// The number of requests of a run without faults.
pub(super) const HEALTHY_REQUESTS: u64 = 5_000;

/// Such a run starts this much earlier, because the first election of a replicated store is no harm to a running system.
const FIRST_ELECTIONS: Span = Span::from_secs(2);

/// A file, its refuted run, and the faults that the refuted checks need.
pub struct FailingFile<'a> {
    pub document: &'a Document,
    pub scenario: &'a Scenario,
    pub run: Run,
    pub needed: Vec<NeededFaults>,
}

/// The unchanged scenario.
pub(super) struct Original {
    pub(super) document: Document,
    pub(super) registry: Registry,
    pub(super) cancelled: Option<&'static AtomicBool>,
    pub(super) avoided: Vec<Avoided>,
}

impl Original {
    pub(super) fn new(document: Document, registry: &Registry, scenario: &Scenario) -> Self {
        Self { document, registry: registry.clone(), cancelled: scenario.cancelled(), avoided: Vec::new() }
    }

    pub(super) fn avoiding(self, avoided: &[Avoided]) -> Self {
        Self { avoided: avoided.to_vec(), ..self }
    }

    /// Returns a scenario whose runs end when those of the original are cancelled.
    pub(super) fn cancellable(&self, scenario: Scenario) -> Scenario {
        match self.cancelled {
            Some(flag) => scenario.cancelled_by(flag),
            None => scenario,
        }
    }

    /// Returns a scenario with a strain or nothing in place of its faults, and with all checks of data.
    pub(super) fn healthy(&self, scenario: &Scenario, operations: u64, strain: Option<&Strain>) -> Option<Scenario> {
        let document = Document::without_text(&healthy_file(scenario, operations, strain));
        Some(self.cancellable(Scenario::read(&document, &self.registry).ok()?).audited())
    }

    /// Returns the file with some edits, and its scenario; `None` if that is invalid.
    pub(super) fn edited(&self, edits: &[Edit]) -> Option<(Document, Scenario)> {
        let texts: Vec<_> = edits.iter().map(|edit| (edit.pointer.as_str(), edit.value.to_string())).collect();
        let document = self.document.set_all(texts.iter().map(|(pointer, json)| (*pointer, json.as_str()))).ok()?;
        let scenario = Scenario::read(&document, &self.registry).ok()?;
        Some((document, self.cancellable(scenario)))
    }
}

/// Returns a resolved scenario without its faults, and up to five times as long. `operations` is their number in a usual run.
pub(super) fn healthy_file(scenario: &Scenario, operations: u64, strain: Option<&Strain>) -> Value {
    let mut file = scenario.resolved.clone();
    let hypothesis = file["hypothesis"].take();
    if let Some(fields) = file.as_object_mut() {
        let of_faults =
            ["swarm", "chaos", "nemesis", "faults", "maybe", "hypothesis", "expected_verdict", "found_in"];
        fields.retain(|name, _| !of_faults.contains(&name.as_str()));
    }

    // Other checks may be about the faults, or about the length of the run.
    let stated = ["always", "before"].into_iter().filter_map(|phase| hypothesis[phase].as_array()).flatten();
    let objectives: Vec<_> = stated.filter(|it| it.get("availability").or(it.get("latency")).is_some()).collect();
    if !objectives.is_empty() {
        file["hypothesis"] = json!({ "always": objectives });
    }

    let facts = scenario.design_facts();
    if facts.clients.iter().any(|client| client.pacing != Pacing::Finite) {
        let duration = scenario.duration.times((HEALTHY_REQUESTS / operations.max(1)).clamp(1, 5));
        file["duration"] = (duration + FIRST_ELECTIONS).to_string().into();
        file["warm_up"] = (scenario.warm_up + FIRST_ELECTIONS).to_string().into();
    }

    match strain {
        Some(strain) => strain.applied_to(file, &facts, operations as f64 / seconds(scenario.duration)),
        None => file,
    }
}

/// A run that the search asks for.
#[derive(Clone)]
pub struct Trial {
    pub(super) original: Arc<Original>,
    pub(super) edits: Arc<[Edit]>,
    pub(super) seed: u64,
    /// Whether all checks of data are made, for the price.
    pub(super) is_audited: bool,
    /// For a run of the gate, which has no faults: the number of operations in a usual run, and its strain.
    pub(super) without_faults: Option<(u64, Option<Strain>)>,
}

impl Trial {
    /// Makes the run. Returns `None` if the changed scenario is invalid or was cancelled.
    pub fn run(&self) -> Option<Outcome> {
        let (_, mut scenario) = self.original.edited(&self.edits)?;
        if let Some((operations, strain)) = &self.without_faults {
            let healthy = self.original.healthy(&scenario, *operations, strain.as_ref())?;
            return Some(Outcome::with_requests(&healthy, &healthy.measure(self.seed).ok()?));
        }

        if self.is_audited {
            scenario = scenario.audited();
        }
        Some(Outcome::of(&scenario, &scenario.measure(self.seed).ok()?))
    }
}

/// The result of a [`Trial`].
#[derive(Clone)]
pub struct Outcome {
    pub(super) seed: u64,
    pub(super) verdict: Verdict,
    pub(super) events: u64,
    /// Whether the run ended at its memory limit, so that nothing was judged.
    pub(super) lacks_memory: bool,
    /// The findings that do not hold, each with its place among the findings of the same name and phase.
    pub(super) failed: Vec<(usize, Finding)>,
    /// The faults of the file that had no effect and lack `may_miss`, by their indices. Their findings are not among the `failed`.
    pub(super) missed: BTreeMap<usize, String>,
    /// The faults of the file by their ids, and the generated ones by their nemeses.
    faults: BTreeMap<String, FaultGroup>,
    pub(super) sheet: PriceSheet,
    pub(super) operations: u64,
    pub(super) unanswered: usize,
    /// Only the runs of the gate keep their requests.
    pub(super) requests: Option<Requests>,
}

#[derive(Clone)]
pub(super) struct Requests {
    pub(super) flows: Vec<Scope>,
    pub(super) timeline: Timeline,
    pub(super) window: Range<Span>,
}

#[derive(Clone, Default, Debug)]
struct FaultGroup {
    is_generated: bool,
    planned: u64,
    effective: u64,
    /// Whether it changed nothing but readings of clocks. A design that reads no clock is immune to such a fault.
    is_of_clocks: bool,
    /// The replicas of a rollout that were not back in service under load, unless a check reports them.
    untested_replicas: usize,
}

impl Outcome {
    pub(super) fn of(scenario: &Scenario, run: &Run) -> Self {
        let (mut failed, mut missed) = (Vec::new(), BTreeMap::new());
        for (place, check) in run.checks.iter().enumerate().filter(|(_, check)| check.verdict != Verdict::Holds) {
            let earlier = run.checks[..place].iter().filter(|it| (&it.name, it.phase) == (&check.name, check.phase));
            let finding = Finding { witness: Witness::default(), ..check.finding.clone() };
            let id = finding.subject.name.as_ref().filter(|_| finding.check == Finding::TOUCHED);
            match run.faults.iter().position(|fault| fault.nemesis.is_none() && id == Some(&fault.id)) {
                Some(fault) => _ = missed.insert(fault, run.faults[fault].id.clone()),
                None => failed.push((earlier.count(), finding)),
            }
        }

        let mut faults = BTreeMap::<_, FaultGroup>::new();
        for fault in &run.faults {
            let group = faults.entry(fault.nemesis.as_ref().unwrap_or(&fault.id).clone()).or_default();
            group.is_generated = fault.nemesis.is_some();
            group.is_of_clocks = !group.is_generated && fault.tally.of(Touch::ClockReadings) == fault.touched;
            group.untested_replicas += run.facts.untested_replicas.get(&fault.id).unwrap_or(&0);
            group.planned += 1;
            group.effective += u64::from(fault.touched > 0);
        }

        let Run { seed, verdict, .. } = *run;
        let events = run.events + run.facts.epilogue_events + run.facts.exposure.walk_events;
        let lacks_memory = run.ended_early == Some(End::MemorySpent);
        Self {
            seed,
            verdict,
            events,
            lacks_memory,
            failed,
            missed,
            faults,
            sheet: PriceSheet::of(scenario, run),
            operations: run.load_operations().len() as u64,
            unanswered: run.load_operations().iter().filter(|it| !it.outcome.is_answered()).count(),
            requests: None,
        }
    }

    pub(super) fn with_requests(scenario: &Scenario, run: &Run) -> Self {
        let facts = scenario.design_facts();
        let requests = Requests {
            flows: (0..facts.flows.len()).map(|flow| Scope::of_flow(&facts, flow)).collect(),
            timeline: Timeline::of(&facts, run),
            window: scenario.warm_up..scenario.duration,
        };
        Self { requests: Some(requests), ..Self::of(scenario, run) }
    }

    /// Whether the hypothesis holds, provided that the faults that [missed](Self::missed) are allowed to.
    pub(super) fn holds(&self) -> bool {
        self.failed.is_empty()
    }

    /// Whether the hypothesis holds, or would hold if the run had more operations. The changed run has to keep the load of the
    /// unchanged one, so that no change passes by sending less.
    pub(super) fn meets_limits(&self, unchanged: &Self) -> bool {
        self.failed.iter().all(|check| {
            let judged_before = unchanged.counterpart(check).and_then(|finding| finding.judged);
            let keeps_load = check.1.judged.zip(judged_before).is_some_and(|(now, before)| now * 10 >= before * 9);
            keeps_load && lacks_only_operations(&check.1)
        })
    }

    /// Returns the finding of this run for a check of another run, unless it holds here.
    pub(super) fn counterpart(&self, (place, finding): &(usize, Finding)) -> Option<&Finding> {
        let is_same = |(other_place, other): &&(usize, Finding)| {
            (other_place, &other.check, &other.subject.name, other.phase)
                == (place, &finding.check, &finding.subject.name, finding.phase)
        };
        self.failed.iter().find(is_same).map(|(_, finding)| finding)
    }

    /// Whether this run refutes a check that `first` refutes. The class may differ: a job is late in one seed and fails in another.
    pub(super) fn fails_like(&self, first: &Self) -> bool {
        let mut refuted = first.failed.iter().filter(|(_, finding)| finding.is_refuted());
        refuted.any(|check| self.counterpart(check).is_some_and(Finding::is_refuted))
    }

    /// Whether no check has a worse verdict than in the unchanged run.
    pub(super) fn is_no_worse_than(&self, unchanged: &Self) -> bool {
        let was_as_bad = |check: &(usize, Finding)| {
            unchanged.counterpart(check).is_some_and(|was| was.is_refuted() || !check.1.is_refuted())
        };
        self.failed.iter().all(was_as_bad)
    }

    /// Whether the run was spared a fault that took effect in the unchanged run. Single generated faults miss by chance, so for
    /// those it only compares the plans, and [`escapes_nemesis`] compares the effects over all seeds. The `harmless` faults may miss.
    pub(super) fn escapes_fault_of(&self, unchanged: &Self, harmless: &BTreeSet<String>) -> bool {
        let matters = |(name, was): &(&String, &FaultGroup)| {
            was.effective > 0 && !was.is_of_clocks && !harmless.contains(*name)
        };
        unchanged.faults.iter().filter(matters).any(|(name, was)| {
            self.faults.get(name).is_none_or(|is| {
                is.planned < was.planned
                    || !is.is_generated && is.effective == 0
                    || is.untested_replicas > was.untested_replicas
            })
        })
    }

    /// Returns how far the run is from holding: 0 if it holds, and 1 if it is as far as `unchanged`. A check that only this run fails
    /// counts half.
    pub(super) fn distance(&self, unchanged: &Self) -> f64 {
        let part = |check: &(usize, Finding)| match unchanged.counterpart(check) {
            None => 0.5,
            // A write that is late instead of lost is progress, however many there are.
            Some(was) if violates_safety(was) && check.1.is_refuted() && !violates_safety(&check.1) => 0.5,
            // So is a limit that is met in an inconclusive run, as when the added capacity falls just short. A further step may hold.
            Some(was) if was.is_refuted() && !check.1.is_refuted() && is_within_limit(&check.1) => 0.5,
            Some(was) => match (excess(was), excess(&check.1).filter(|_| check.1.is_refuted())) {
                (Some(was), Some(is)) if was.is_infinite() && is.is_finite() => 0.5,
                // A latency is infinite as long as too many requests get no answer, so their share tells the progress.
                (Some(was), _) if was.is_infinite() && self.sheet.halves_unanswered_of(&unchanged.sheet) => 0.5,
                (Some(was), Some(is)) if was.is_finite() && was > 0.0 => (is / was).min(2.0),
                _ => 1.0,
            },
        };
        self.failed.iter().map(part).sum::<f64>() / unchanged.failed.len().max(1) as f64
    }
}

fn violates_safety(finding: &Finding) -> bool {
    finding.verdict.class() == Some(Class::Safety)
}

/// Whether a share of operations meets its limit, but is too small a sample.
fn lacks_only_operations(finding: &Finding) -> bool {
    finding.lacks_operations && is_within_limit(finding)
}

fn is_within_limit(finding: &Finding) -> bool {
    finding.limit.zip(finding.measured).is_some_and(|(limit, it)| !limit.is_exceeded_by(it.value))
}

/// Whether a nemesis took effect in an unchanged run, and in none of the changed ones.
pub(super) fn escapes_nemesis<'a>(unchanged: &[Outcome], changed: impl Iterator<Item = &'a Outcome> + Clone) -> bool {
    let mut effective =
        unchanged.iter().flat_map(|run| &run.faults).filter(|(_, group)| group.is_generated && group.effective > 0);
    effective.any(|(name, _)| !changed.clone().any(|run| run.faults.get(name).is_some_and(|it| it.effective > 0)))
}
