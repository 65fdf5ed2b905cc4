//! The sentences on why the load on a service broke a limit: its senders, repeated calls, wasted work, misses and waits.

use std::collections::BTreeMap;

use partita_check::Expectation;
use partita_check::finding::{Text, text};
use partita_host::{Key, NodeId, RequestSpan, SpanKind, SpanOutcome};
use partita_kernel::{Arrange, Span, Time};

use crate::explain::cause::critical_path::TimeUse;
use crate::explain::cause::failure::CauseKind;
use crate::explain::cause::faults::{Whereabouts, active_at, prolongs};
use crate::explain::cause::misses::MissReason;
use crate::explain::cause::repetitions::{RepeatKind, Repetition};
use crate::explain::words::names::{named, percent};
use crate::explain::words::overload::plural;
use crate::explain::words::sentences::{Account, FailureSubject, with_fault};
use crate::judge::lead::Symptom;
use crate::observe::load::Named;

/// The maximum number of groups that a sentence lists.
const LISTED: usize = 3;

impl Account<'_, '_> {
    /// Explains a refuted expectation about the load of a client or service, or of all.
    pub(crate) fn of_strain(&self, expectation: &Expectation, subject: Option<Named>) -> Option<Text> {
        let (explainer, nodes) = (self.explainer, self.load.nodes(subject));
        let scenario = explainer.run.scenario;
        let is_callee = explainer.among(&nodes);
        let is_meant = |call: &RequestSpan| match (subject, expectation) {
            (Some(Named::Client(client)), _) => call.node == scenario.clients[client as usize].node,
            (None, Expectation::Attempts { .. }) => explainer.service(call.node).is_none(),
            _ => is_callee(call.peer),
        };
        match expectation {
            Expectation::Busy { .. } => self.busiest_service(&nodes),
            Expectation::Attempts { .. } => self.repeated_calls(&self.calls(is_meant), |_| true),
            Expectation::Wasted { .. } => self.wasted_calls(&self.calls(is_meant)),
            Expectation::Hits { .. } => self.misses(nodes.clone()),
            Expectation::Notified { .. } => {
                let is_named = |&queue: &usize| !matches!(subject, Some(Named::Service(it) | Named::Shard(it, _)) if it != queue);
                self.missed_notice(&(0..scenario.services.len()).filter(is_named).collect::<Vec<_>>())
            }
            _ => None,
        }
    }

    /// Returns the matching calls of the phase, without those that belong to no request, such as the polls of workers, and
    /// without those of health probes.
    fn calls(&self, is_meant: impl Fn(&RequestSpan) -> bool) -> Vec<usize> {
        let spans = self.explainer.trees.all().iter().enumerate();
        let calls = spans.filter(|(_, it)| it.kind == SpanKind::Call && it.parent().is_some() && is_meant(it));
        let calls = calls.filter(|(_, call)| self.load.counts(call.start)).map(|(index, _)| index);
        calls.filter(|&call| self.explainer.trees.summary(call).key != Some(Key::PROBE)).collect()
    }

    /// Explains why the calls that a service got from all its callers failed, or else why they were late.
    pub(crate) fn of_calls_to(&self, subject: Option<Named>, symptom: Symptom) -> Option<Text> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let is_callee = explainer.among(&self.load.nodes(subject));
        let calls = self.calls(|call| is_callee(call.peer));
        let took = |call: usize| spans[call].end.since(spans[call].start);
        let is_late = |&call: &usize| {
            !spans[call].has_failed() && matches!(symptom, Symptom::Late(limit) if took(call) > limit)
        };
        let is_failure = |&call: &usize| match symptom {
            Symptom::Degraded => spans[call].outcome == SpanOutcome::Degraded,
            _ => explainer.is_failure_to_guard(call),
        };
        let [late, mut failed]: [Vec<_>; 2] =
            [calls.iter().copied().filter(is_late).collect(), calls.iter().copied().filter(is_failure).collect()];
        // A caller's own limit is no failure of the service.
        let is_unsent = |&index: &usize| {
            let span = &spans[index];
            (span.kind == SpanKind::Failure && span.peer != span.node && is_callee(span.peer))
                && matches!(
                    explainer.trees.name_of(span),
                    None | Some("circuit_breaker" | "throttle" | "outlier_detection")
                )
                && self.load.counts(span.start)
        };
        failed.extend((0..spans.len()).filter(is_unsent).filter(|_| symptom != Symptom::Degraded));
        if late.len() <= failed.len() {
            return self.failures(&failed, "that failed");
        }
        let shares = explainer.time_shares(late.into_iter(), |_| true);
        self.largest_share(&shares, "The late calls".into(), "their").map(|account| account.sentences)
    }

    /// Explains the failed calls of a service, or of the workers of a queue.
    pub(crate) fn of_failed_work(&self, service: usize) -> Option<Text> {
        let (explainer, routes) = (self.explainer, &self.explainer.run.scenario.routes);
        let is_meant = |caller| caller == service || routes.workers(service).contains(&caller);
        let mut calls = self.calls(|call| explainer.service(call.node).is_some_and(is_meant));
        calls.retain(|&call| explainer.is_failure_to_guard(call));
        self.failures(&calls, "of workers that failed")
    }

    fn failures(&self, calls: &[usize], which: &'static str) -> Option<Text> {
        let causes = calls.iter().filter_map(|&call| self.explainer.failure_of(call)).collect();
        self.of_failures(causes, FailureSubject::Witnesses("call", which)).map(|account| account.sentences)
    }

    /// Describes the load on the service whose replicas among these nodes were busiest.
    pub(crate) fn busiest_service(&self, nodes: &[NodeId]) -> Option<Text> {
        let (explainer, window) = (self.explainer, self.load.window());
        let share = |replicas: &&[NodeId]| {
            let (computed, cores) = self.load.busy_nodes(replicas).unwrap_or_default();
            u128::from(computed.as_nanos()) * 1_000_000 / u128::from(cores.as_nanos().max(1))
        };
        let services = || nodes.chunk_by(|&one, &other| explainer.service(one) == explainer.service(other));
        let replicas = services().max_by_key(share)?;
        let longest = window.iter().max_by_key(|part| part.end.since(part.start))?;
        let interval = (longest.start, longest.end);
        let busiest =
            (services().count() > 1).then(|| text!("The busiest service was {}.", explainer.owner(replicas[0])));
        let slowing = self.active_at_any(replicas, &[interval], |fault, harm| {
            prolongs(TimeUse::Within(SpanKind::Work), fault, harm)
        });
        let slowed = with_fault(&slowing, |fault| text!("The work was slowed by {}.", fault));
        Some(Text::from(busiest).then(self.demand(replicas, interval, &[], false)?).then(slowed))
    }

    /// Counts the wanted repetitions among some calls by kind and caller, and explains the largest group.
    fn repeated_calls(&self, calls: &[usize], is_wanted: impl Fn(Repetition) -> bool) -> Option<Text> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let mut groups = BTreeMap::<_, Vec<Repetition>>::new();
        for repetition in
            calls.iter().filter_map(|&call| explainer.repetitions().of(call)).filter(|&it| is_wanted(it))
        {
            let node = spans[repetition.attempt()].node;
            groups.entry((repetition.kind, explainer.service(node).ok_or(node))).or_default().push(repetition);
        }
        let mut groups: Vec<_> = groups.into_values().collect();
        groups.arrange_by_key(|group| std::cmp::Reverse(group.len()));
        let largest = groups.first()?;
        let total: usize = groups.iter().map(Vec::len).sum();
        let parts = groups.iter().take(LISTED).map(|group| {
            let (kind, owner) = (group[0].kind, explainer.owner(spans[group[0].attempt()].node));
            let by = if kind == RepeatKind::Redelivery { "to" } else { "by" };
            text!(
                "{} for {} {} {}",
                percent(((group.len() * 100 + total / 2) / total) as u64),
                plural(kind),
                by,
                owner
            )
        });
        let mut previous: Vec<_> = largest.iter().map(|it| it.previous()).collect();
        previous.sort_unstable();
        previous.dedup();
        let reason = match largest[0].kind {
            RepeatKind::Hedge => {
                let shares = explainer.time_shares(previous.into_iter(), |_| true);
                self.largest_share(&shares, "The hedged calls".into(), "their").map(|account| account.sentences)
            }
            RepeatKind::Redirect => None,
            _ => self.failures(&previous, "before them"),
        };
        Some(text!("The repeated calls were {}.", Text::list(parts, LISTED)).then(reason))
    }

    /// Explains the calls that were served after their caller had given up, or else the hedges, whose losers are wasted.
    fn wasted_calls(&self, calls: &[usize]) -> Option<Text> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let is_abandoned = |&call: &usize| {
            spans[call].outcome == SpanOutcome::TimedOut && explainer.trees.children(call).next().is_some()
        };
        let abandoned: Vec<_> = calls.iter().copied().filter(is_abandoned).collect();
        let is_hedge = |it: Repetition| it.kind == RepeatKind::Hedge;
        match calls.iter().filter(|&&call| explainer.repetitions().of(call).is_some_and(is_hedge)).count()
            > abandoned.len()
        {
            true => self.repeated_calls(calls, is_hedge),
            false => self.failures(&abandoned, "that were served in vain"),
        }
    }

    /// Splits the misses of the caches among these nodes by their reason.
    fn misses(&self, mut nodes: Vec<NodeId>) -> Option<Text> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let is_cache = |service: usize| explainer.run.scenario.services[service].what.declaration().is_cache();
        nodes.retain(|&node| explainer.service(node).is_some_and(is_cache));
        let mut groups: Vec<_> = explainer.misses(&self.load, &nodes).into_iter().collect();
        groups.arrange_by_key(|(_, calls)| std::cmp::Reverse(calls.len()));
        let total: usize = groups.iter().map(|(_, calls)| calls.len()).sum();
        groups.retain(|(_, calls)| calls.len() * 10 >= total);
        groups.truncate(LISTED);
        groups.first()?;
        let parts = groups.iter().map(|(reason, calls)| {
            let words = match reason {
                MissReason::Unanswered => "got no answer from the cache".into(),
                MissReason::FirstRead => "were for a key that the replica had never held".into(),
                MissReason::Invalidated => "followed a write of their key".into(),
                MissReason::Expired => "were for a value that had expired (`ttl`)".into(),
                MissReason::Evicted => "were for a value that had been evicted (`capacity`)".into(),
                MissReason::Dropped => "were for a value that had expired or been evicted (`ttl`, `capacity`)".into(),
                MissReason::Restart => {
                    let places: Vec<_> =
                        calls.iter().map(|&it| (spans[it].peer, (Time::ZERO, spans[it].start))).collect();
                    let all: Vec<_> = explainer.run.faults.iter().collect();
                    let kills = active_at(&all, &places, |_, harm| harm == crate::format::faults::Harm::Kills);
                    text!(
                        "were for a value that was lost in a restart{}",
                        with_fault(&kills, |fault| text!(" due to {}", fault))
                    )
                }
            };
            text!("{} {}", percent((calls.len() * 100 / total) as u64), words)
        });
        let unanswered = groups.iter().find(|(reason, _)| *reason == MissReason::Unanswered);
        let failures = unanswered.and_then(|(_, calls)| self.failures(calls, "without an answer"));
        Some(text!("Of the misses, {}.", Text::list(parts, LISTED)).then(failures))
    }

    /// Explains the longest wait, or the longest queue, at a node.
    pub(crate) fn of_wait(&self, (node, (from, to)): Whereabouts) -> Option<Text> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let routes = &explainer.run.scenario.routes;
        if let Some(queue) = explainer.service(node).filter(|&it| !routes.workers(it).is_empty()) {
            return self.longest_wait(queue, routes.workers(queue));
        }
        let is_wait = |&index: &usize| {
            let span = &spans[index];
            matches!(
                span.kind,
                SpanKind::EntryWait
                    | SpanKind::CoreWait
                    | SpanKind::HostWait
                    | SpanKind::GuardWait
                    | SpanKind::LockWait
            ) && span.node == node
                && span.start <= to
                && from <= span.end
        };
        let length = |index: usize| -> Span { spans[index].end.since(spans[index].start) };
        let longest = (0..spans.len()).filter(is_wait).max_by_key(|&index| length(index))?;
        let (span, used) = (&spans[longest], TimeUse::Within(spans[longest].kind));
        let cause = explainer.cause_at(CauseKind::Slow(used), node, span, explainer.request_of(longest));
        let guard = cause.name.filter(|_| span.kind == SpanKind::GuardWait);
        let subject = text!("The time was spent {}", explainer.use_in_words(used, &[node], guard));
        if let Some(condition) = self.condition(used, &[node], &[(node, (span.start, span.end))]) {
            return Some(text!("{}{}", subject, condition));
        }
        let behind = match span.kind {
            SpanKind::EntryWait | SpanKind::GuardWait => self.behind_guard(&[cause], "it".into())?.sentences,
            // A backlog outlasts the pause that has caused it.
            _ => {
                let halts = |fault: &_, harm| prolongs(TimeUse::Within(SpanKind::HostWait), fault, harm);
                let faults = active_at(&explainer.suspects, &[(node, (from, to))], halts);
                text!(
                    "Meanwhile {} {} active there.",
                    named(&faults)?,
                    if faults.len() == 1 { "was" } else { "were" }
                )
            }
        };
        Some(text!("{}.", subject).then(behind))
    }
}
