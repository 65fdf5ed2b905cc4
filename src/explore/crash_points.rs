//! Crash points: the effect of a process crash at every step of one request.

use std::collections::BTreeSet;

use serde_json::{Value as Json, json};

use partita_check::Verdict;
use partita_host::{CallId, NodeId, Request, Tag};
use partita_kernel::{Span, Time};
use partita_load::{History, Operation, Outcome};
use partita_scenario::{Check, Document, Problems, Registry, Run, RunError, RunOptions, Scenario, duration};

use super::quiet::quietly;

/// The runs in which a process crashes during one request.
#[derive(Clone, Debug)]
pub struct CrashPoints {
    /// The request, as in `shoppers-17`.
    pub request: String,
    /// A description of the request's operation.
    pub asks: String,
    /// When it was sent.
    pub sent: Time,
    /// Its outcome without a crash.
    pub outcome: Outcome,
    /// The expectations that the run refutes without a crash.
    pub refuted: Vec<String>,
    /// The crashes, in time order.
    pub crashes: Vec<CrashPoint>,
    /// The number of steps that were not tried.
    pub left_out: usize,
}

/// A run in which a process crashes.
#[derive(Clone, Debug)]
pub struct CrashPoint {
    /// The time of the crash.
    pub at: Time,
    /// The name of the process.
    pub node: String,
    /// The process's last step for the request before it crashed.
    pub after: String,
    /// The outcome of the request; `None` if it was never sent.
    pub outcome: Option<Outcome>,
    /// The verdict on the run.
    pub verdict: Verdict,
    /// The expectations that it refutes and the run without a crash does not, with their explanations.
    pub refuted: Vec<(String, String)>,
}

/// Why no process could be crashed.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum CrashPointsError {
    /// A run was not possible.
    #[error(transparent)]
    Run(RunError),
    /// No client has sent such a request.
    #[error("no client has sent a request named {0}")]
    NoSuchRequest(String),
    /// No request was named, and there is no answered request that changes state to use as the default.
    #[error("no request that changes state was answered: name a request")]
    NoRequest,
    /// The scenario does not accept another fault, for the given reason.
    #[error("{0}")]
    Refused(String),
    /// The trace, in which the steps of the request are found, does not fit into the memory limit.
    #[error(r#"the search needs the whole trace, which exceeds the memory limit: lower the "duration", or raise "memory" in "limits""#)]
    TraceTooLarge,
}

/// The largest number of crashes.
const MOST: usize = 1_000;

/// Runs a scenario once, and then once more for each step that a request caused. In each repeat, the process that
/// just took the step crashes and is down for `down`. `request` names the request; the default is the first that
/// changes state and is answered after a quarter of the run. Only the first thousand steps are tried, and none at or
/// after `duration`, when no fault can start. Each run with a crash is passed to `see`.
///
/// # Errors
/// See [`CrashPointsError`].
pub fn crash_points(
    scenario: &Scenario,
    registry: &Registry,
    seed: u64,
    request: Option<&str>,
    down: Span,
    is_over: &dyn Fn() -> bool,
    see: &mut dyn FnMut(&Run),
) -> Result<CrashPoints, CrashPointsError> {
    let run = quietly(|| scenario.run(RunOptions { seed, keep_trace: true })).map_err(CrashPointsError::Run)?;
    if run.records.trace_window.is_some() {
        return Err(CrashPointsError::TraceTooLarge);
    }

    let history = run.history();
    let quarter = Span::from_nanos(scenario.duration.as_nanos() / 4);
    let place = chosen(history, request, Time::ZERO + scenario.warm_up.max(quarter))?;
    let operation = &history.operations[place];
    let is_refuted = |check: &&Check| matches!(check.verdict, Verdict::Refuted(_));
    let refuted_already: Vec<String> = run.checks.iter().filter(is_refuted).map(|check| check.name.clone()).collect();
    let mut crashes = Vec::new();
    let steps = steps(&run, place);
    let count = steps.len();
    // The seed may have drawn another duration than that of the file.
    let length = run.resolved["duration"].as_str().and_then(|text| duration(text).ok()).unwrap_or(scenario.duration);
    for (at, node, after) in steps.into_iter().filter(|&(at, ..)| at < Time::ZERO + length).take(MOST) {
        if is_over() {
            break;
        }
        let mut changed = run.resolved.clone();
        let fault = json!({ "id": "crash-right-now", "may_miss": true, "crash": {
            "where": [run.name(node)], "at": format!("{}ns", at.as_nanos()), "for": format!("{}ns", down.as_nanos()) } });
        match changed["faults"].as_array_mut() {
            Some(faults) => faults.push(fault),
            None => changed["faults"] = Json::Array(vec![fault]),
        }
        let document = Document::from_value("with a crash", &changed).map_err(refused)?;
        let broken = Scenario::read(&document, registry).map_err(refused)?;
        let again = quietly(|| broken.run(RunOptions { seed, keep_trace: false })).map_err(CrashPointsError::Run)?;
        see(&again);
        let is_same = |other: &&Operation| (other.client, other.number) == (operation.client, operation.number);
        let is_new = |check: &&Check| is_refuted(check) && !refuted_already.contains(&check.name);
        let refuted = again.checks.iter().filter(is_new);
        crashes.push(CrashPoint {
            at,
            node: run.name(node).to_owned(),
            after,
            outcome: again.history().operations.iter().find(is_same).map(|same| same.outcome.clone()),
            verdict: again.verdict,
            refuted: refuted.map(|check| (check.name.clone(), check.explanation.clone())).collect(),
        });
    }
    Ok(CrashPoints {
        request: history.id(operation),
        asks: operation.request.to_string(),
        sent: operation.invoked,
        outcome: operation.outcome.clone(),
        refuted: refuted_already,
        left_out: count - crashes.len(),
        crashes,
    })
}

/// The positions of the problems are omitted: they are in a text that the user has never seen.
fn refused(problems: Problems) -> CrashPointsError {
    let says: Vec<_> = problems.iter().map(|problem| problem.says.as_str()).collect();
    CrashPointsError::Refused(format!("cannot add a crash to this scenario: {}", says.join("; ")))
}

/// Returns the index of the request to study. `settled` is the time by which services have started and elected
/// leaders.
fn chosen(history: &History, request: Option<&str>, settled: Time) -> Result<usize, CrashPointsError> {
    let mut operations = history.operations.iter();
    let is_change =
        |operation: &Operation| !operation.request.is_read() && matches!(operation.outcome, Outcome::Ok(_));
    match request {
        Some(name) => operations
            .position(|operation| history.id(operation) == name)
            .ok_or_else(|| CrashPointsError::NoSuchRequest(name.to_owned())),
        None => operations
            .position(|operation| is_change(operation) && operation.intended >= settled)
            .or_else(|| history.operations.iter().position(is_change))
            .ok_or(CrashPointsError::NoRequest),
    }
}

/// Returns the numbers of the calls that serve a request: the client's own, and those that services and queue workers
/// make for it.
fn calls_for(run: &Run, place: usize) -> BTreeSet<u64> {
    let (history, mut calls) = (run.history(), BTreeSet::new());
    let Some(trees) = run.records.spans.as_ref() else { return calls };
    let operation = &history.operations[place];
    let mut open = Vec::from_iter(trees.roots_of(&history.clients[operation.client as usize])(operation.number));
    while let Some(span) = open.pop() {
        calls.extend(trees.all()[span].call().map(CallId::number).filter(|&call| is_for_request(run, call)));
        open.extend(trees.children(span));
    }
    calls
}

/// Whether a call passes a request on, and is not the acknowledgement of a message or the upkeep of a cache.
fn is_for_request(run: &Run, call: u64) -> bool {
    let request =
        usize::try_from(call).ok().and_then(|call| run.records.exchanges.get(call)).map(|call| &call.asked.0);
    !matches!(request, Some(Request::Acknowledge { .. } | Request::Fill { .. } | Request::Forget { .. }))
}

/// Returns the steps that a request causes until it is done: the time one nanosecond after the step, the process, and
/// a description.
fn steps(run: &Run, place: usize) -> Vec<(Time, NodeId, String)> {
    let operation = &run.history().operations[place];
    let calls = calls_for(run, place);
    let ends = calls.iter().filter_map(|&number| {
        let (end, _) = run.records.exchanges.get(usize::try_from(number).ok()?)?.ended.as_ref()?;
        Some(*end)
    });
    let done = ends.fold(operation.completed, Time::max);
    let records = run.trace.records();
    let mut is_caused = vec![false; records.len()];
    let (mut seen, mut steps) = (BTreeSet::new(), Vec::new());
    for (number, record) in records.iter().enumerate() {
        let fact = &record.fact;
        let Some(tag) = Tag::from_number(fact.tag).filter(|_| fact.time <= done) else { continue };
        let begins = tag == Tag::Request && calls.contains(&fact.c);
        let cause = record.cause.and_then(|cause| usize::try_from(cause).ok());
        let follows = cause.and_then(|cause| is_caused.get(cause)).is_some_and(|&is| is);
        if !begins && !follows {
            continue;
        }
        is_caused[number] = true;
        let node = NodeId(fact.a);
        let is_process = run.homes.get(fact.a as usize).is_some_and(|home| home.service.is_some());
        // Timers that fire after the client has its answer no longer belong to the request.
        let is_step = matches!(tag, Tag::Deliver | Tag::Request | Tag::Answer | Tag::Disk | Tag::WorkDone)
            || tag == Tag::Timer && fact.time <= operation.completed;
        if is_process && is_step && seen.insert((fact.time, node)) {
            let label = run.trace.label(record.label);
            let (kind, _) = label.split_once('\t').unwrap_or((label, ""));
            // A timer's label is its `Debug` text, so use the tag's name instead.
            let after = if kind.is_empty() || tag == Tag::Timer {
                tag.name().to_owned()
            } else {
                format!("{}: {kind}", tag.name())
            };
            steps.push((fact.time + Span::from_nanos(1), node, after));
        }
    }
    steps
}
