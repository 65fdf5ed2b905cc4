//! Why the load on a service broke a limit: its senders, repeated calls, wasted work, misses and waits.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::{Expectation, Interval};
use partita_host::{Key, NodeId, RequestSpan, SpanKind, SpanOutcome};
use partita_kernel::{Arrange, Gather, Time};

use super::diagnosis::Diagnosis;
use super::failure::CauseKind;
use super::faults::{Whereabouts, active_at, active_at_any, fault_names, prolongs};
use super::repetitions::Repetition;
use super::slowdown::Slowdown;
use crate::explain::facts::chain::{Account, Chain};
use crate::explain::facts::load::{LoadCause, MissReason, RepeatKind};
use crate::explain::facts::names::Faults;
use crate::explain::facts::requests::Failed;
use crate::explain::facts::signature::{CauseSignature, Mechanism};
use crate::explain::facts::time::{Admitter, TimeCause, TimeUse, Timed};
use crate::format::faults::Harm;
use crate::judge::lead::Symptom;
use crate::observe::load::Named;

/// The maximum number of groups that a cause lists.
const LISTED: usize = 3;

impl Diagnosis<'_, '_> {
    /// Explains a refuted expectation about the load of a client or service, or of all.
    pub(crate) fn of_strain(&self, expectation: &Expectation, subject: Option<Named>) -> Option<Chain> {
        let explainer = self.explainer;
        let scenario = explainer.run.scenario;
        let nodes = self.load.nodes(subject);
        let is_callee = explainer.among(&nodes);
        let is_judged = |call: &RequestSpan| match (subject, expectation) {
            (Some(Named::Client(client)), _) => call.node == scenario.clients[client as usize].node,
            (None, Expectation::Attempts { .. }) => explainer.service(call.node).is_none(),
            _ => is_callee(call.peer),
        };

        match (expectation, subject) {
            (Expectation::Busy { .. }, _) => self.busiest_service(&nodes, None),
            (Expectation::Attempts { .. }, _) => self.repeated_calls(self.repetitions_among(&self.calls(is_judged))),
            (Expectation::Wasted { .. }, _) => self.wasted_calls(self.calls(is_judged)),
            (Expectation::Hits { .. }, _) => self.of_misses(nodes),
            (Expectation::Notified { within, .. }, Some(Named::Service(queue) | Named::Shard(queue, _))) => {
                self.late_notices(&[queue], *within)
            }
            (Expectation::Notified { within, .. }, _) => {
                self.late_notices(&Vec::from_iter(0..scenario.services.len()), *within)
            }
            _ => None,
        }
    }

    /// Returns the matching calls of the phase, without those that belong to no request, such as the polls of workers, and
    /// without those of health probes.
    fn calls(&self, is_wanted: impl Fn(&RequestSpan) -> bool) -> Vec<usize> {
        let spans = self.explainer.trees.all().iter().enumerate();
        let calls = spans.filter(|(_, it)| it.kind == SpanKind::Call && it.parent().is_some() && is_wanted(it));
        let calls = calls.filter(|(_, call)| self.load.counts_at(call.node, call.start)).map(|(index, _)| index);
        calls.filter(|&call| self.explainer.trees.summary(call).key != Some(Key::PROBE)).collect()
    }

    /// Returns the failures of the phase in which a caller did not send its call.
    fn unsent_calls(&self, is_wanted: impl Fn(&RequestSpan) -> bool) -> Vec<usize> {
        let spans = self.explainer.trees.all().iter().enumerate();
        let unsent = spans.filter(|(_, it)| it.kind == SpanKind::Failure && it.peer != it.node && is_wanted(it));
        unsent.filter(|(_, span)| self.load.counts_at(span.node, span.start)).map(|(index, _)| index).collect()
    }

    /// Explains why the calls that a service got from all its callers failed, or else why they were late.
    pub(crate) fn of_calls_to(&self, subject: Option<Named>, symptom: Symptom) -> Option<Chain> {
        let explainer = self.explainer;
        let is_callee = explainer.among(&self.load.nodes(subject));

        let mut failed = Vec::new();
        let mut late = Vec::new();
        for call in self.calls(|call| is_callee(call.peer)) {
            let span = &explainer.trees.all()[call];
            match symptom {
                Symptom::Degraded => failed.extend((span.outcome == SpanOutcome::Degraded).then_some(call)),
                _ if explainer.is_failure_to_guard(call) => failed.push(call),
                Symptom::Late(limit) if !span.has_failed() && span.end.since(span.start) > limit => late.push(call),
                _ => {}
            }
        }

        // A guard that reacts to failures speaks for the service. A caller's own limit, such as a bulkhead, does not.
        if symptom != Symptom::Degraded {
            failed.extend(self.unsent_calls(|span| {
                let guard = explainer.trees.name_of(span);
                is_callee(span.peer)
                    && matches!(guard, None | Some("circuit_breaker" | "throttle" | "outlier_detection"))
            }));
        }

        if late.len() > failed.len() {
            self.time_of(late, Timed::LateCalls)
        } else {
            self.of_failed_spans(&failed, Failed::Calls)
        }
    }

    /// Explains the failed calls that some nodes made or wanted to make.
    pub(crate) fn of_calls_from(&self, callers: &[NodeId], population: Failed) -> Option<Chain> {
        let is_caller = self.explainer.among(callers);
        let mut calls = self.calls(|call| is_caller(call.node));
        calls.retain(|&call| self.explainer.is_failure_to_guard(call));
        calls.extend(self.unsent_calls(|call| is_caller(call.node)));
        self.of_failed_spans(&calls, population)
    }

    /// Explains the calls that a guard of some nodes refused.
    pub(crate) fn of_refusals(&self, callers: &[NodeId], guard: &str) -> Option<Chain> {
        let is_caller = self.explainer.among(callers);
        let refusals = self.unsent_calls(|it| is_caller(it.node) && self.explainer.trees.name_of(it) == Some(guard));
        self.of_failed_spans(&refusals, Failed::CountedCalls)
    }

    /// Describes the load on the service whose replicas among these nodes were busiest, in a stretch or else in the phase.
    pub(crate) fn busiest_service(&self, nodes: &[NodeId], stretch: Option<Interval>) -> Option<Chain> {
        let explainer = self.explainer;
        let services = nodes.chunk_by(|&one, &other| explainer.service(one) == explainer.service(other));
        let replicas = services.max_by_key(|replicas| {
            let (computed, cores) = self.load.busy_nodes(replicas).unwrap_or_default();
            u128::from(computed.as_nanos()) * 1_000_000 / u128::from(cores.as_nanos().max(1))
        })?;
        let busiest = (replicas.len() < nodes.len()).then(|| LoadCause::BusiestService(explainer.owner(replicas[0])));

        let longest = self.load.time_of_cores(replicas).into_iter().max_by_key(|part| part.end.since(part.start))?;
        let interval = stretch.map_or((longest.start, longest.end), |it| (it.start, it.end));
        let slowing = active_at_any(&explainer.suspects, replicas, &[interval], |fault, harm| {
            prolongs(TimeUse::Within(SpanKind::Work), fault, harm)
        });

        let causes = Chain::from(busiest)
            .then(LoadCause::Demand(self.workload(replicas, interval, &[])?))
            .then(fault_names(&slowing).non_empty().map(LoadCause::SlowedWork));
        Some(causes.then(self.stampede(replicas, &[(replicas[0], interval)])))
    }

    fn repetitions_among(&self, calls: &[usize]) -> Vec<Repetition> {
        calls.iter().filter_map(|&call| self.explainer.repetitions().of(call)).collect()
    }

    /// Counts repetitions by kind and caller, and explains the largest group.
    fn repeated_calls(&self, repetitions: Vec<Repetition>) -> Option<Chain> {
        let explainer = self.explainer;
        let spans = explainer.trees.all();
        let total = repetitions.len();

        let mut groups = BTreeMap::<_, Vec<Repetition>>::new();
        for repetition in repetitions {
            let node = spans[repetition.attempt()].node;
            groups.entry((repetition.kind, explainer.service(node).ok_or(node))).or_default().push(repetition);
        }
        let mut groups: Vec<_> = groups.into_values().collect();
        groups.arrange_by_key(|group| std::cmp::Reverse(group.len()));

        let largest = groups.first()?;
        let repeated = Vec::from_iter(largest.iter().map(|it| it.previous()).gather::<BTreeSet<_>>());
        let reason = match largest[0].kind {
            RepeatKind::Hedge => self.time_of(repeated, Timed::HedgedCalls),
            RepeatKind::Redirect => None,
            _ => self.of_failed_spans(&repeated, Failed::CallsBeforeRepeats),
        };

        let shares = groups.iter().take(LISTED).map(|group| {
            let percent = (group.len() * 100 + total / 2) / total;
            (percent as u64, group[0].kind, explainer.owner(spans[group[0].attempt()].node))
        });
        Some(Chain::from(LoadCause::Repeats(shares.collect())).then(reason))
    }

    /// Explains the calls that were served after their caller had given up, or else the hedges, whose losers are wasted.
    fn wasted_calls(&self, mut calls: Vec<usize>) -> Option<Chain> {
        let trees = self.explainer.trees;
        let mut hedges = self.repetitions_among(&calls);
        hedges.retain(|it| it.kind == RepeatKind::Hedge);
        calls.retain(|&call| {
            trees.all()[call].outcome == SpanOutcome::TimedOut && trees.children(call).next().is_some()
        });

        if hedges.len() > calls.len() {
            self.repeated_calls(hedges)
        } else {
            self.of_failed_spans(&calls, Failed::AbandonedCalls)
        }
    }

    /// Splits the misses of the caches among these nodes by their reason.
    pub(crate) fn of_misses(&self, mut nodes: Vec<NodeId>) -> Option<Chain> {
        let explainer = self.explainer;
        nodes.retain(|&node| explainer.declaration_of(node).is_some_and(|it| it.is_cache()));

        let mut groups: Vec<_> = explainer.misses(&self.load, &nodes).into_iter().collect();
        groups.arrange_by_key(|(_, calls)| std::cmp::Reverse(calls.len()));
        let total: usize = groups.iter().map(|(_, calls)| calls.len()).sum();

        let mut shares = Vec::new();
        let mut restarts = Faults::default();
        let mut failures = None;
        for (reason, calls) in groups.iter().take(LISTED).filter(|(_, calls)| calls.len() * 10 >= total) {
            shares.push(((calls.len() * 100 / total) as u64, *reason));
            match reason {
                MissReason::Unanswered => failures = self.of_failed_spans(calls, Failed::CallsToCache),
                MissReason::Restart => {
                    let calls = calls.iter().map(|&call| &explainer.trees.all()[call]);
                    let places: Vec<_> = calls.map(|call| (call.peer, (Time::ZERO, call.start))).collect();
                    let all = Vec::from_iter(&explainer.run.faults);
                    restarts = fault_names(&active_at(&all, &places, |_, harm| harm == Harm::Kills));
                }
                _ => {}
            }
        }
        (!shares.is_empty()).then(|| Chain::from(LoadCause::Misses { shares, restarts }).then(failures))
    }

    /// Explains the longest wait, or the longest queue, at a node.
    pub(crate) fn of_wait(&self, place @ (node, interval): Whereabouts) -> Account {
        let explainer = self.explainer;
        let routes = &explainer.run.scenario.routes;
        let (halts, _) = self.prolonging_faults(TimeUse::Within(SpanKind::HostWait), &[node], &[place]);

        let causes = match explainer.service(node).filter(|&it| !routes.workers(it).is_empty()) {
            Some(queue) => self.waiting_messages(&explainer.backlog(queue, routes.workers(queue)), interval),
            None => self.longest_wait(place, fault_names(&halts)),
        };

        let families = halts.iter().map(|fault| fault.kind).gather();
        let signature = CauseSignature::of(Mechanism::Wait { service: explainer.service_name(node), families });
        Account { causes: causes.into(), signature }
    }

    /// Explains the longest wait of a request at a place. `halts` are the faults that halted or slowed the node meanwhile.
    fn longest_wait(&self, (node, (from, to)): Whereabouts, halts: Faults) -> Option<Chain> {
        use SpanKind::{CoreWait, EntryWait, GuardWait, HostWait, LockWait};

        let explainer = self.explainer;
        let spans = explainer.trees.all().iter().enumerate();
        let waits = spans.filter(|(_, it)| matches!(it.kind, EntryWait | CoreWait | HostWait | GuardWait | LockWait));
        let waits = waits.filter(|(_, it)| it.node == node && it.start <= to && from <= it.end);
        let (index, wait) = waits.max_by_key(|(_, it)| it.end.since(it.start))?;

        let used = TimeUse::Within(wait.kind);
        let cause = explainer.cause_at(CauseKind::Slow(used), node, wait, explainer.request_of(index));
        let Slowdown { condition, mut behind } = self.slowdown(used, &[node], &[(node, (wait.start, wait.end))]);
        if condition.is_none() && behind.0.is_empty() {
            behind = match wait.kind {
                EntryWait | GuardWait => self.behind_guard(&[cause], Admitter::Preceding)?.causes,
                // A backlog outlasts the pause that has caused it.
                _ => TimeCause::Halted(halts.non_empty()?).into(),
            };
        }

        let guard = if wait.kind == GuardWait { cause.name } else { None };
        let activity = explainer.activity(used, &[node], (guard, wait.peer), std::iter::once(wait.start).collect());
        Some(Chain::from(TimeCause::LongestWait(activity, condition)).then(behind))
    }
}
