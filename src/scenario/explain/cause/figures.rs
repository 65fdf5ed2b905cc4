//! The causes of a figure that is worse than its bound. The catalogue says what each figure is a symptom of.

use partita_check::finding::{Finding, Measure};
use partita_check::{CountedBy, Expectation, FigureExtent, FigureSpec, FigureSymptom};
use partita_host::{NodeId, SpanOutcome};
use partita_kernel::{Span, Time};

use super::backlog::Backlog;
use super::diagnosis::Diagnosis;
use crate::explain::facts::chain::Chain;
use crate::explain::facts::messages::MessageCause;
use crate::explain::facts::requests::{Failed, FailureCause};
use crate::explain::facts::writes::WriteCause;
use crate::judge::lead::Symptom;
use crate::observe::endpoints::CallerFilter;
use crate::observe::load::Named;
use crate::observe::outages;

/// Returns the check of data whose violations a figure measures.
pub(crate) fn check_of_data(figure: &FigureSpec) -> Option<Expectation> {
    match figure.symptom? {
        FigureSymptom::LostWrites => Some(Expectation::LostWrites { at_most: 0 }),
        FigureSymptom::StaleReads => Some(Expectation::StaleReads { at_most: 0 }),
        _ => None,
    }
}

impl Diagnosis<'_, '_> {
    pub(crate) fn of_figure(&self, figure: &FigureSpec, callers: CallerFilter, finding: &Finding) -> Option<Chain> {
        let run = self.explainer.run;
        let subject = callers.loaded();
        let bound = if let Measure::Duration(bound) = finding.limit?.bound { bound } else { Span::MAX };
        let nodes = match subject {
            Some(Named::Client(client)) => vec![run.scenario.clients[client as usize].node],
            _ => self.load.nodes(subject),
        };

        match figure.symptom? {
            FigureSymptom::Unanswered => self.of_requests(callers, Symptom::Unanswered),
            FigureSymptom::Late => self.of_requests(callers, Symptom::Late(bound)),
            FigureSymptom::Degraded => self.of_requests(callers, Symptom::Degraded),
            FigureSymptom::LateAnswers(kind) => {
                let answers = self.explainer.operations(|it| {
                    it.outcome.is_answered()
                        && self.load.counts(it.intended)
                        && kind.is_none_or(|kind| it.request.kind() == kind)
                });
                self.of_operations(&answers, Symptom::Late(bound)).map(Chain::from)
            }
            FigureSymptom::Outage => self.longest_outage(callers, false),
            FigureSymptom::WriteOutage => self.longest_outage(callers, true),
            FigureSymptom::Recovery => self.late_recovery(callers, bound),
            FigureSymptom::Batch => self.of_batch(&self.explainer.owner(*nodes.first()?).0).map(Chain::from),
            FigureSymptom::Attempts => self.of_strain(&Expectation::Attempts { at_most: 0 }, subject),
            FigureSymptom::Wasted => self.of_strain(&Expectation::Wasted { at_most: 0 }, subject),
            FigureSymptom::Notices => self.of_strain(&Expectation::Notified { within: None, at_least: 0 }, subject),
            FigureSymptom::Busy => self.busiest_service(&nodes, None),
            FigureSymptom::Misses => self.of_misses(nodes),
            FigureSymptom::Waits => self.of_longest_wait(subject),
            FigureSymptom::Lag => self.of_group_lag(self.explainer.service(*nodes.first()?)?),
            FigureSymptom::Elections => self.longest_election(&nodes),
            FigureSymptom::Kills => self.of_health_events(&nodes, true),
            FigureSymptom::Unready => {
                self.of_health_events(&nodes, false).or_else(|| self.of_rollout(*nodes.first()?))
            }
            FigureSymptom::FailedCalls => match figure.counted_by {
                Some(CountedBy::Guard(guard)) => self.of_refusals(&nodes, guard),
                _ if figure.extent == FigureExtent::Abandoned => {
                    Chain::from(self.of_calls_from(&nodes, Failed::Calls)).then(self.killed_saga(&nodes)).non_empty()
                }
                _ => self.of_calls_from(&nodes, Failed::Calls),
            },
            FigureSymptom::FailedWork => self.of_failed_work(&nodes),
            FigureSymptom::SkippedWork => {
                Some(self.of_abandoned_work(&nodes)?.then(MessageCause::Skipped(self.explainer.owner(nodes[0]))))
            }
            FigureSymptom::AbandonedWork => {
                Some(self.of_abandoned_work(&nodes)?.then(MessageCause::GivenUp(self.explainer.owner(nodes[0]))))
            }
            FigureSymptom::LostWrites | FigureSymptom::StaleReads => None,
        }
    }

    fn of_requests(&self, callers: CallerFilter, symptom: Symptom) -> Option<Chain> {
        match callers.named {
            Some(Named::Service(_)) => self.of_calls_to(callers.loaded(), symptom),
            _ => self.of_callers(callers, symptom).map(Chain::from),
        }
    }

    /// Explains the messages of a consumer or a queue whose deliveries all failed. Other failures need not have cost a message.
    fn of_abandoned_work(&self, replicas: &[NodeId]) -> Option<Chain> {
        let scenario = self.explainer.run.scenario;
        let service = self.explainer.service(*replicas.first()?)?;
        let (source, workers) = match scenario.subscription(service) {
            Some((source, _)) => (source, std::slice::from_ref(&service)),
            None => (service, scenario.routes.workers(service)),
        };

        let spans = self.explainer.trees.all();
        let mut backlog = self.explainer.backlog(source, workers);
        let overdue = self.overdue_messages(&backlog, source);
        backlog.messages.retain(|message| message.deliveries.iter().all(|&it| spans[it].has_failed()));

        // A message is also given up if its acknowledgements fail.
        let deliveries: Vec<_> = backlog.deliveries().collect();
        let causes = Chain::from(self.of_failed_spans(&deliveries, Failed::Deliveries)).then(overdue);
        causes.non_empty().or_else(|| self.of_failed_work(replicas))
    }

    /// Finds the messages that a queue gave up although their work succeeded, because each acknowledgement came too late.
    fn overdue_messages(&self, backlog: &Backlog<'_>, queue: usize) -> Option<MessageCause> {
        let explainer = self.explainer;
        let declaration = explainer.run.scenario.services[queue].what.declaration();
        let (timeout, limit) = declaration.visibility_timeout.zip(declaration.max_deliveries())?;

        let mut lengths = Vec::new();
        for message in backlog.messages.iter().filter(|message| message.deliveries.len() >= limit as usize) {
            let deliveries = || message.deliveries.iter().map(|&delivery| &explainer.trees.all()[delivery]);
            let has_heartbeat = deliveries()
                .any(|it| explainer.declaration_of(it.node).is_some_and(|worker| worker.heartbeat.is_some()));
            let shortest = deliveries().map(|it| it.end.since(it.start)).min()?;
            if shortest > timeout && !has_heartbeat && !deliveries().all(|it| it.has_failed()) {
                lengths.push(shortest);
            }
        }

        let queue = explainer.owner(explainer.run.reach.replicas(queue)[0]);
        Some(MessageCause::AlwaysOverdue {
            queue,
            messages: lengths.len(),
            shortest: *lengths.iter().min()?,
            timeout,
        })
    }

    /// Finds the first crash that ended requests of one of these handlers.
    fn killed_saga(&self, handlers: &[NodeId]) -> Option<WriteCause> {
        let spans = self.explainer.trees.all().iter();
        let mut crashed = spans.filter(|span| span.outcome == SpanOutcome::Crashed && handlers.contains(&span.node));
        crashed.find_map(|span| {
            let faults = self.explainer.killers(span.node, (span.start, span.end))?;
            Some(WriteCause::SagaKilled { node: self.explainer.node_name(span.node), faults })
        })
    }

    /// Explains the failed calls of a consumer, or of the workers of a queue.
    fn of_failed_work(&self, replicas: &[NodeId]) -> Option<Chain> {
        let run = self.explainer.run;
        let workers = run.scenario.routes.workers(self.explainer.service(*replicas.first()?)?).iter();
        let callers: Vec<_> = workers.flat_map(|&it| run.reach.replicas(it)).chain(replicas).copied().collect();
        self.of_calls_from(&callers, Failed::CallsOfWorkers)
    }

    /// Explains the operations that were open during the longest outage.
    fn longest_outage(&self, callers: CallerFilter, is_of_writes: bool) -> Option<Chain> {
        let run = self.explainer.run;
        let mut operations = self.explainer.operations(|it| {
            callers.contains(run.scenario, &run.recording, it) && !(is_of_writes && it.request.is_read())
        });
        let (from, to) = outages::longest_among(run, operations.iter().map(|&(operation, _)| operation))?;
        operations.retain(|(it, _)| it.intended < to && from < it.completed);

        // Clients with a long timeout see an outage as late answers.
        let half = Span::from_nanos(to.since(from).as_nanos() / 2);
        Some(Chain::from(FailureCause::OutageBegan(from)).then(self.of_operations(&operations, Symptom::Late(half))?))
    }

    /// Explains the operations that still failed, or were still held up, when the time for the recovery was over.
    fn late_recovery(&self, callers: CallerFilter, bound: Span) -> Option<Chain> {
        let run = self.explainer.run;
        let healed = outages::end_of_faults(run)?;
        let deadline = (healed + bound).min(Time::ZERO + (run.scenario.duration - outages::LAST_STRETCH));
        let operations = self.explainer.operations(|it| {
            callers.contains(run.scenario, &run.recording, it)
                && it.completed > deadline
                && (it.intended <= healed || !it.outcome.is_answered())
        });

        let account = self.of_operations(&operations, Symptom::Late(bound))?;
        Some(Chain::from(FailureCause::NotRecoveredAt(deadline)).then(account))
    }

    fn of_longest_wait(&self, subject: Option<Named>) -> Option<Chain> {
        let explainer = self.explainer;
        let strain = self.load.strain(&Expectation::Waited { at_most: Span::ZERO }, subject)?;
        let place = self.load.place_of(&strain)?;

        let service = explainer.service(place.0)?;
        match explainer.run.scenario.routes.workers(service) {
            [] => Some(self.of_wait(place).causes),
            workers => self.oldest_message(&explainer.backlog(service, workers)),
        }
    }

    fn of_health_events(&self, replicas: &[NodeId], is_of_kills: bool) -> Option<Chain> {
        let events = self.explainer.health_of(*replicas.first()?)?.events.iter();
        let events: Vec<_> = events.filter(|event| !is_of_kills || event.restart.is_some()).collect();
        self.of_probes(&events).map(Chain::from)
    }
}
