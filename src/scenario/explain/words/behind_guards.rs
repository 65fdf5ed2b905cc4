//! The sentences on why a guard refused or delayed requests.

use partita_check::finding::{Text, text};
use partita_host::{NodeId, SpanKind, SpanOutcome};
use partita_kernel::Time;

use crate::explain::cause::critical_path::{PathSegment, TimeUse};
use crate::explain::cause::demand::per_second;
use crate::explain::cause::failure::RequestCause;
use crate::explain::cause::finding::{CauseSignature, RequestAccount};
use crate::explain::cause::overload::{FEWEST, RECENT};
use crate::explain::cause::time_shares::TimeShares;
use crate::explain::words::names::percent;
use crate::explain::words::sentences::{Account, Condition, FailureSubject, ending};

impl<'a> Account<'_, 'a> {
    /// Explains why a guard refused or delayed a group of requests, from the failures that the guard had seen or from the time
    /// spent by the requests that it had admitted.
    pub(crate) fn behind_guard(&self, group: &[RequestCause<'a>], admitter: Text) -> Option<RequestAccount> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let (first, last) =
            group.iter().fold((Time::MAX, Time::ZERO), |(from, to), it| (from.min(it.to), to.max(it.to)));
        let admitted =
            || explainer.admitted(group).into_iter().map(|(_, call)| call).filter(|&call| spans[call].start <= last);
        let of_failures = |calls: &[usize], which| {
            let failed = calls.iter().filter(|&&call| explainer.is_failure_to_guard(call));
            let causes = failed.map(|&call| explainer.cause_of(call, group[0].request)).collect();
            self.of_failures(causes, FailureSubject::Behind("call", which))
        };
        match group[0].name {
            Some("rate_limit") => {
                let calls: Vec<_> = admitted().filter(|&call| spans[call].start >= first).collect();
                let sender = self.largest_sender(&calls, "the requests that it admitted in that time");
                let sentences = Text::from(sender).then(self.surge(calls.into_iter()));
                (!sentences.is_empty()).then(|| RequestAccount { signature: CauseSignature::default(), sentences })
            }
            Some("circuit_breaker") => {
                let (failed, answered): (Vec<_>, Vec<_>) =
                    explainer.opening_calls(group).into_iter().partition(|&call| explainer.is_failure_to_guard(call));
                if failed.len() < answered.len() {
                    return self.largest_use(
                        &answered,
                        group,
                        "The calls that it counted as slow were answered, and".into(),
                    );
                }
                let causes: Vec<_> = failed.iter().map(|&call| explainer.cause_of(call, group[0].request)).collect();
                let ends = self.faults_named_by(&causes).iter().map(|fault| fault.end).collect::<Option<Vec<_>>>();
                let end = ends.into_iter().flatten().max();
                let later = end.map_or(0, |end| group.iter().filter(|refusal| refusal.to > end).count());
                let outlasts = (later * 2 > group.len()).then(|| {
                    text!("{} of the refusals came after the fault had ended, because the breaker stays open for `open_for`.", later)
                });
                let account = self.of_failures(causes, FailureSubject::Refusals(group.len()))?;
                Some(RequestAccount { sentences: account.sentences.then(outlasts), ..account })
            }
            Some("throttle" | "outlier_detection") => {
                let is_recent = |&call: &usize| spans[call].end <= last && first.since(spans[call].end) <= RECENT;
                of_failures(&admitted().filter(is_recent).collect::<Vec<_>>(), "that failed in that time")
            }
            _ => {
                let calls: Vec<_> = admitted().filter(|&call| spans[call].end >= first).collect();
                let RequestAccount { signature, sentences } =
                    self.largest_use(&calls, group, text!("The requests that {} had admitted", admitter))?;
                let is_news = self.is_news(Condition::FullGuard(explainer.service(group[0].behind)), group[0].node);
                let is_entry = group[0].behind == group[0].node;
                let entry = || is_entry.then(|| self.full_entry(&calls, group[0].node, (first, last))).flatten();
                let sender = || self.largest_sender(&calls, "those requests");
                let surge = || self.surge(calls.iter().copied());
                let sentences = is_news.then(|| sentences.then(sender()).then(surge()).then(entry())).into();
                Some(RequestAccount { signature, sentences })
            }
        }
    }

    /// Compares the requests that came to a full entry in an interval with those that were answered, if the backlog grew.
    fn full_entry(&self, serves: &[usize], node: NodeId, (from, to): (Time, Time)) -> Option<Text> {
        let (spans, to) = (self.explainer.trees.all(), to.min(Time::ZERO + self.explainer.run.scenario.duration));
        let is_ended =
            |&&serve: &&usize| spans[serve].outcome == SpanOutcome::Done && (from..to).contains(&spans[serve].end);
        let arrived = serves.iter().filter(|&&serve| (from..to).contains(&spans[serve].start)).count();
        let finished = serves.iter().filter(is_ended).count();
        let rates = (arrived >= FEWEST && arrived * 10 > finished * 12).then(|| {
            let [arrived, finished] = [arrived, finished].map(|count| per_second(count, to.since(from)));
            text!("{} came per second, and it answered {}.", Text::count(arrived, "request"), finished)
        });
        Some(Text::from(rates).then(self.scaling(node, (from, to)))).filter(|it| !it.is_empty())
    }

    /// A sentence on where some calls spent most of their time behind the guard of a group.
    fn largest_use(&self, calls: &[usize], group: &[RequestCause<'a>], subject: Text) -> Option<RequestAccount> {
        let explainer = self.explainer;
        let entry = explainer.service(group[0].node).filter(|_| group[0].behind == group[0].node);
        let is_behind = |it: &PathSegment| {
            it.used != TimeUse::Within(SpanKind::EntryWait) || entry.is_none() || explainer.service(it.node) != entry
        };
        self.largest_share(&explainer.time_shares(calls.iter().copied(), is_behind), subject, "their")
    }

    /// A sentence on the largest of some time shares. `their` is the possessive of `subject`.
    pub(crate) fn largest_share(
        &self,
        shares: &TimeShares<'_>,
        subject: Text,
        their: &'static str,
    ) -> Option<RequestAccount> {
        let explainer = self.explainer;
        let (largest, share) = shares.0.first().zip(shares.percentages().first().copied())?;
        let places: Vec<_> = largest.segments.iter().map(|it| (it.node, (it.from, it.to))).collect();
        let (nodes, used) = (largest.nodes(), largest.used);
        let (place, condition) =
            (explainer.use_in_words(used, &nodes, largest.guard), self.condition(used, &nodes, &places));
        Some(RequestAccount {
            signature: CauseSignature::of(self.slowness(used, largest.guard, &nodes, &places)),
            sentences: text!("{} spent {} of {} time {}{}", subject, percent(share), their, place, ending(condition)),
        })
    }
}
