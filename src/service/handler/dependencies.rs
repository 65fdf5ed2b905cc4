//! The services that a handler's steps call, need, and take their answer from.

use std::collections::BTreeSet;

use partita_call::{FailureKind, Fallback, Guard};
use partita_host::{IdempotencyKey, Request, Value};
use partita_kernel::Span;
use partita_store::{CallPlan, CallSelection, Dependency, OnwardCall, OnwardCalls, Provenance, RoutedRequest};

use super::{Aside, CallStep, GeneratedKind, HandlerStep};

/// Returns the service whose answer is the answer of these steps; `None` if that depends on the request, or none is called.
pub(super) fn answering(steps: &[HandlerStep]) -> Option<&str> {
    steps.iter().rev().find_map(|step| match step {
        HandlerStep::Call(call) => call.side.is_none().then_some(Some(call.service.as_str())),
        HandlerStep::All { branches, .. } => branches.first().and_then(|first| answering(first)).map(Some),
        choice => {
            let branches = Some(choice.branches()).filter(|branches| !branches.is_empty())?;
            let branches = branches.into_iter().filter(|steps| !always_fail(steps));
            let services: BTreeSet<_> = branches.map(answering).collect();
            services.iter().any(Option::is_some).then(|| services.into_iter().reduce(|_, _| None).flatten())
        }
    })?
}

fn always_fail(steps: &[HandlerStep]) -> bool {
    steps.iter().any(|step| matches!(step, HandlerStep::Fail))
}

/// Returns the services whose answer may be the answer of these steps, for any request.
pub(super) fn all_answering(steps: &[HandlerStep]) -> Vec<String> {
    let mut search = CallSearch::new(None, CallSelection::Answering);
    search.add_answering(steps);
    search.calls.iter().map(|call| call.service.clone()).collect::<BTreeSet<_>>().into_iter().collect()
}

/// Returns all calls of these steps, with those to the caches beside them.
pub(super) fn all_calls(steps: &[HandlerStep]) -> Vec<Dependency> {
    let mut dependencies = Vec::new();
    for step in HandlerStep::flattened(steps) {
        let Some(call) = step.call() else { continue };
        dependencies.push(dependency(call));
        dependencies.extend(cache_dependency(call));
    }
    dependencies
}

/// Returns the calls that these steps make for one request.
pub(super) fn call_plan(steps: &[HandlerStep]) -> CallPlan {
    let of_step = |step: &HandlerStep| match step {
        HandlerStep::ByKind { reads, writes } => {
            CallPlan::ByKind { reads: Box::new(call_plan(reads)), writes: Box::new(call_plan(writes)) }
        }
        HandlerStep::ByEndpoint(branches, _) => {
            CallPlan::ByEndpoint(branches.iter().map(|(endpoint, steps)| (endpoint.id, call_plan(steps))).collect())
        }
        HandlerStep::If { .. } | HandlerStep::Chance { .. } => {
            CallPlan::OneOf(step.branches().into_iter().map(call_plan).collect())
        }
        _ => {
            let own = step.call().into_iter().flat_map(planned_calls);
            CallPlan::Each(own.chain(step.branches().into_iter().map(call_plan)).collect())
        }
    };
    CallPlan::Each(steps.iter().map(of_step).collect())
}

/// Returns the plan of a call, and of the lookups in the cache beside it.
fn planned_calls(call: &CallStep) -> impl Iterator<Item = CallPlan> {
    let kind = call.side.as_ref().and_then(|side| side.kind);
    let is_read = if call.lock.is_some() { Some(false) } else { kind.map(|kind| kind == GeneratedKind::Read) };
    let cache = cache_dependency(call).map(|cache| (cache.service, cache.attempts));
    let calls = std::iter::once((call.service.clone(), dependency(call).attempts)).chain(cache);
    calls.map(move |(service, attempts)| CallPlan::Call { service, attempts, is_read, endpoint: call.endpoint_id() })
}

fn most_repetitions(call: &CallStep) -> u64 {
    call.side.as_ref().map_or(1, |side| (*side.repetitions().end()).into())
}

fn dependency(call: &CallStep) -> Dependency {
    Dependency {
        service: call.service.clone(),
        attempts: Guard::most_attempts(&call.guards).saturating_mul(most_repetitions(call)),
        patience: Guard::longest(&call.guards),
        attempt: Guard::longest_attempt(&call.guards),
    }
}

fn cache_dependency(call: &CallStep) -> Option<Dependency> {
    let Aside { service, timeout } = call.cache.as_ref()?;
    let within_timeout = |time: Option<Span>| Some(time.unwrap_or(Span::MAX).min(*timeout));
    Some(Dependency {
        service: service.clone(),
        attempts: Guard::most_attempts(&call.cache_guards).saturating_mul(most_repetitions(call)),
        patience: within_timeout(Guard::longest(&call.cache_guards)),
        attempt: within_timeout(Guard::longest_attempt(&call.cache_guards)),
    })
}

/// Returns the selected calls that pass a request on unchanged.
pub(super) fn passing_on(steps: &[HandlerStep], asked: &RoutedRequest, selection: CallSelection) -> Vec<Dependency> {
    let calls = CallSearch::through(steps, asked, selection).calls;
    calls.into_iter().filter(|call| !call.generates()).map(dependency).collect()
}

/// Returns the selected calls for a request.
pub(super) fn onward(steps: &[HandlerStep], asked: &RoutedRequest, selection: CallSelection) -> OnwardCalls {
    let CallSearch { calls, missing_branches, .. } = CallSearch::through(steps, asked, selection);
    let mut onward = OnwardCalls { calls: Vec::new(), missing_branches };
    let is_undo = matches!(asked.request, Request::Undo { .. });
    for call in calls.into_iter().filter(|call| !(is_undo && call.generates())) {
        let (service, written_at) = (call.service.clone(), call.written_at.clone());
        let own = OnwardCall {
            service,
            asked: sent_for(call, asked),
            is_generated: call.generates(),
            is_optional: call.is_optional(),
            fewest_repetitions: call.side.as_ref().map_or(1, |side| *side.repetitions().start()),
            written_at,
        };
        if call.undo.is_some() && selection == CallSelection::Possible && !is_undo && !own.asked.request.is_read() {
            let (write, of) = (Box::new(own.asked.request.clone()), IdempotencyKey { session: 0, number: 1 });
            let asked = RoutedRequest { request: Request::Undo { write, of, unless_applied: false }, ..own.asked };
            onward.calls.push(OnwardCall { asked, is_generated: true, ..own.clone() });
        }
        match own.asked.request {
            Request::Insert { key, .. } if call.inserts_by_caller => {
                let parts = [Request::Read { key }, Request::Write { key, value: Value::List(Vec::new()) }];
                let part = |request| OnwardCall { asked: RoutedRequest { request, ..own.asked }, ..own.clone() };
                onward.calls.extend(parts.map(part));
            }
            _ => onward.calls.push(own),
        }
    }
    onward
}

/// Returns an example of what a call sends for a request.
fn sent_for(call: &CallStep, RoutedRequest { request, endpoint }: &RoutedRequest) -> RoutedRequest {
    if let Some(lock) = call.lock {
        return RoutedRequest { request: Request::Acquire { key: lock.key_for(request) }, endpoint: None };
    }
    let side = call.side.as_ref().filter(|side| side.generates());
    let request = side.map_or_else(|| request.clone(), |side| side.request(request, None, 1));
    RoutedRequest { request, endpoint: call.endpoint_id().or(*endpoint) }
}

/// A search for some of the calls in a list of steps.
pub(super) struct CallSearch<'s> {
    /// `None` stands for any request.
    asked: Option<&'s RoutedRequest>,
    selection: CallSelection,
    pub(super) calls: Vec<&'s CallStep>,
    missing_branches: Vec<(Vec<String>, Provenance)>,
}

impl<'s> CallSearch<'s> {
    const fn new(asked: Option<&'s RoutedRequest>, selection: CallSelection) -> Self {
        Self { asked, selection, calls: Vec::new(), missing_branches: Vec::new() }
    }

    pub(super) fn through(steps: &'s [HandlerStep], asked: &'s RoutedRequest, selection: CallSelection) -> Self {
        let mut search = Self::new(Some(asked), selection);
        if selection == CallSelection::Answering {
            search.add_answering(steps);
        } else {
            search.add(steps, asked);
        }
        search
    }

    /// Returns the branches of a step that matter to the selection.
    fn branches(&mut self, step: &'s HandlerStep) -> Vec<&'s [HandlerStep]> {
        let is_possible = self.selection == CallSelection::Possible;
        match (step, self.asked) {
            // The first branch provides the answer. If another branch fails, the answer is only degraded.
            (HandlerStep::All { branches, .. }, _) if !is_possible && self.may_degrade() => {
                branches.iter().take(1).map(Vec::as_slice).collect()
            }
            (HandlerStep::ByKind { reads, writes }, Some(asked)) => {
                vec![if asked.request.is_read() { reads } else { writes }]
            }
            (HandlerStep::ByEndpoint(branches, written_at), Some(asked)) => {
                let own = branches.iter().find(|(endpoint, _)| Some(endpoint.id) == asked.endpoint);
                if own.is_none() {
                    let names = branches.iter().map(|(endpoint, _)| endpoint.name.clone()).collect();
                    self.missing_branches.push((names, written_at.clone()));
                }
                own.map(|(_, steps)| steps.as_slice()).into_iter().collect()
            }
            _ => step.branches().into_iter().filter(|steps| is_possible || !always_fail(steps)).collect(),
        }
    }

    /// Adds the calls whose answer may be the answer of these steps. Returns whether one is certain to answer.
    fn add_answering(&mut self, steps: &'s [HandlerStep]) -> bool {
        steps.iter().rev().any(|step| {
            if let HandlerStep::Call(call) = step {
                self.calls.extend(call.side.is_none().then_some(&**call));
                return call.side.is_none();
            }
            let branches = self.branches(step);
            let certain = branches.iter().filter(|steps| self.add_answering(steps)).count();
            certain > 0 && certain == branches.len()
        })
    }

    fn add(&mut self, steps: &'s [HandlerStep], asked: &RoutedRequest) {
        let is_possible = self.selection == CallSelection::Possible;
        for step in steps {
            match step {
                HandlerStep::Call(call) if is_possible || self.is_needed(call, asked) => self.calls.push(call),
                HandlerStep::Locked(call, steps) => {
                    self.calls.push(call);
                    self.add(steps, asked);
                }
                HandlerStep::All { branches, is_required: true } => {
                    branches.iter().for_each(|branch| self.add(branch, asked));
                }
                _ => {
                    // A request does not need what a switch or chance may leave out.
                    let branches = self.branches(step);
                    if is_possible || self.is_essential() || branches.len() == 1 {
                        branches.into_iter().for_each(|branch| self.add(branch, asked));
                    }
                }
            }
        }
    }

    /// Whether a request has no full answer if the service of a call is down.
    fn is_needed(&self, call: &CallStep, asked: &RoutedRequest) -> bool {
        let is_read =
            if call.generates() { sent_for(call, asked).request.is_read() } else { asked.request.is_read() };
        let covers =
            |guard: &Guard| matches!(guard, Guard::Fallback(it) if (is_read || it.writes) && covers_outage(it));
        let is_cached = is_read && call.cache.is_some() && self.selection == CallSelection::Needed;
        let may_be_left_out =
            call.side.as_ref().is_some_and(|side| side.is_optional || *side.repetitions().start() == 0);

        if self.is_essential() {
            return !(call.is_optional() || self.may_degrade() && call.guards.iter().any(covers));
        }
        !(is_cached || may_be_left_out || call.guards.iter().any(covers))
    }

    const fn is_essential(&self) -> bool {
        matches!(self.selection, CallSelection::Essential { .. })
    }

    fn may_degrade(&self) -> bool {
        self.selection != CallSelection::Essential { may_degrade: false }
    }
}

/// Whether a fallback answers for a service that is down or out of reach.
fn covers_outage(fallback: &Fallback) -> bool {
    fallback.on.contains(FailureKind::Timeout) || fallback.on.contains(FailureKind::Unavailable)
}
