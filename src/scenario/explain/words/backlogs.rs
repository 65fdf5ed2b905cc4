//! The sentences on why a message of a queue or topic took long.

use std::collections::BTreeSet;

use partita_check::finding::{Text, text};
use partita_host::{ReplyTo, SpanKind, SpanOutcome};
use partita_kernel::{Gather, Span, Time};

use crate::explain::cause::backlog::{Backlog, Message};
use crate::explain::cause::demand::per_second;
use crate::explain::words::names::{named, percent, rounded, rounded_instant};
use crate::explain::words::sentences::{Account, FailureSubject};

/// The smallest number of messages from which a rate is computed.
const FEWEST: usize = 10;

/// The first part of a stall, in which a fault has to be active to explain it.
const ONSET: Span = Span::from_millis(200);

const SILENT_MEMBER: &str = "; a group waits for a silent member until its `session_timeout`";
const SILENT_WORKER: &str = "; a queue waits for a silent worker until its `visibility_timeout`";

impl Account<'_, '_> {
    /// Explains the message of a source that took these workers longest in the phase.
    pub(crate) fn oldest_message(&self, source: usize, workers: &[usize]) -> Option<Text> {
        let backlog = self.explainer.backlog(source, workers);
        let oldest = backlog.oldest(&self.load.window())?;
        let message = &backlog.messages[oldest];
        let end = match message.deliveries.is_empty() {
            true => "was never delivered".into(),
            false => text!("took {}", rounded(message.age())),
        };
        let reason = self.slow_message(&backlog, oldest).or_else(|| self.slow_partition(&backlog, oldest))?;
        Some(text!("The slowest message arrived at {}, and {}.", rounded_instant(message.arrived), end).then(reason))
    }

    /// As [`Self::oldest_message`], for a finding that has the time of that message already.
    pub(crate) fn longest_wait(&self, source: usize, workers: &[usize]) -> Option<Text> {
        let backlog = self.explainer.backlog(source, workers);
        self.slow_message(&backlog, backlog.oldest(&self.load.window())?)
    }

    /// Explains the message that a queue or topic accepted in this serve span, on its way to a store or to any worker.
    pub(crate) fn message_at(&self, serve: usize, store: Option<usize>) -> Option<Text> {
        let (explainer, routes) = (self.explainer, &self.explainer.run.scenario.routes);
        let source = explainer.service(explainer.trees.all()[serve].node)?;
        let leads_there = |worker: &usize| store.is_none_or(|store| routes.behind(*worker).contains(&store));
        let workers: Vec<_> =
            routes.workers(source).iter().chain(routes.followers(source)).copied().filter(leads_there).collect();
        let backlog = explainer.backlog(source, &workers);
        self.slow_message(&backlog, backlog.messages.iter().position(|message| message.serve == serve)?)
    }

    /// Explains the first notice that never came from one of these queues, or else their oldest message.
    pub(crate) fn missed_notice(&self, queues: &[usize]) -> Option<Text> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let (simulation, routes) = (&explainer.run.simulation, &explainer.run.scenario.routes);
        let told: BTreeSet<ReplyTo> = simulation.notices().iter().map(|notice| notice.to).gather();
        let mut answers = simulation.early_answers().iter().filter(|it| {
            self.load.counts(it.made) && explainer.service(it.callee).is_some_and(|queue| queues.contains(&queue))
        });
        let Some(missed) = answers.clone().find(|answer| !told.contains(&answer.to)) else {
            let queue = explainer.service(answers.next()?.callee)?;
            return self.oldest_message(queue, routes.workers(queue));
        };
        let is_call = |index: usize| {
            let span = &spans[index];
            (span.kind, span.peer) == (SpanKind::Call, missed.callee)
                && span.start >= missed.made
                && explainer.trees.summary(index).is_change
        };
        let call = (0..spans.len()).find(|&index| is_call(index))?;
        let serve = explainer.trees.children(call).next()?;
        let last = explainer.trees.children(serve).rfind(|&it| spans[it].kind == SpanKind::Delivery);
        let reason = match last {
            None => self.kills(missed.callee, (spans[serve].end, Time::MAX)).or_else(|| self.message_at(serve, None)),
            Some(done) if spans[done].outcome == SpanOutcome::Done => {
                let at = (spans[done].end, spans[done].end);
                let stop = self.hindrance(missed.to.client, Some(missed.callee), at)?;
                Some(text!("Its work was done at {}, and a notice is sent only once.", at.0).then(stop))
            }
            Some(failed) => explainer.failure_of(failed).map(|cause| self.about("Its last attempt", cause)),
        };
        Some(text!("The first request without a notice was made at {}.", rounded_instant(missed.made)).then(reason?))
    }

    /// Says why a message took long: its own failures, stopped workers, the failures of other messages, or too little capacity.
    fn slow_message(&self, backlog: &Backlog<'_>, place: usize) -> Option<Text> {
        let (explainer, spans, message) = (self.explainer, self.explainer.trees.all(), &backlog.messages[place]);
        let failures = |deliveries: &[usize], which| {
            let causes = deliveries.iter().filter_map(|&delivery| explainer.failure_of(delivery)).collect();
            self.of_failures(causes, FailureSubject::Witnesses("attempt", which)).map(|account| account.sentences)
        };
        let first = message.deliveries.first().map_or(message.ended, |&first| spans[first].start);
        if message.ended.since(first).times(2) >= message.age() && !message.deliveries.is_empty() {
            let deliveries = &message.deliveries;
            let worked = deliveries.iter().fold(Span::ZERO, |sum, &it| sum + spans[it].end.since(spans[it].start));
            let failed =
                failures(deliveries, "that failed").map(|it| it.then(self.late_redelivery(backlog, message)));
            return failed.or_else(|| {
                let repeats = (deliveries.len() > 1).then(|| text!("It was delivered {} times.", deliveries.len()));
                let time = (worked.times(2) >= message.age()).then(|| self.time_of_deliveries(deliveries)).flatten();
                Some(Text::from(repeats).then(self.late_redelivery(backlog, message)).then(time))
                    .filter(|it| !it.is_empty())
            });
        }
        let build_up = backlog.build_up(place);
        let (wait, growth) = ((message.arrived, first), (build_up[0].arrived, message.arrived));
        if let Some(stop) = self.stopped_worker(backlog, message, wait) {
            return Some(stop);
        }
        if let Some(sent) = message.sent_in_vain.filter(|&sent| first.since(sent).times(2) >= message.age()) {
            let lost = text!(
                "A delivery that the queue sent at {} reached no worker{}.",
                rounded_instant(sent),
                SILENT_WORKER
            );
            return Some(lost.then(self.stopped_worker(backlog, message, (sent, sent))));
        }
        let during = |(from, to): (Time, Time)| -> Vec<usize> {
            backlog.deliveries().filter(|&it| (from..=to).contains(&spans[it].start)).collect()
        };
        let meanwhile = during(wait);
        let resumed = meanwhile.iter().map(|&it| spans[it].start).min().unwrap_or(first);
        if resumed.since(wait.0).times(2) > first.since(wait.0)
            && let Some(stall) = self.stall(backlog, message, (wait.0, resumed))
        {
            return Some(stall);
        }
        if meanwhile.iter().filter(|&&it| spans[it].has_failed()).count() * 2 > meanwhile.len()
            && let Some(failures) = failures(&meanwhile, "that failed meanwhile")
        {
            return Some(failures);
        }
        let done = during(growth).into_iter().filter(|&it| spans[it].outcome == SpanOutcome::Done).count();
        let length = growth.1.since(growth.0);
        let [arriving, leaving] = [build_up.len(), done].map(|count| per_second(count, length));
        if build_up.len() < FEWEST || length.is_zero() || arriving <= leaving {
            return None;
        }
        let rates = text!(
            "For {} before that, {} arrived per second{} finished {}.",
            rounded(length),
            Text::count(arriving, "message"),
            backlog.member.map_or(", and the workers".into(), |it| text!(" for {}, and it", explainer.who(&[it]))),
            leaving
        );
        let reason =
            self.stopped_worker(backlog, message, growth).or_else(|| self.time_of_deliveries(&during(growth)));
        Some(rates.then(self.surge(build_up.iter().map(|message| message.serve))).then(reason))
    }

    /// Explains a message of a topic by its own consumer, whose partitions the other members do not help with.
    fn slow_partition(&self, backlog: &Backlog<'_>, place: usize) -> Option<Text> {
        let (spans, message) = (self.explainer.trees.all(), &backlog.messages[place]);
        let consumer = |message: &Message| message.deliveries.first().map(|&first| spans[first].node);
        let member = consumer(message).filter(|_| self.is_of_group(backlog))?;
        let own = backlog.messages.iter().filter(|it| consumer(it) == Some(member)).cloned().collect();
        let own = Backlog { messages: own, workers: backlog.workers, member: Some(member) };
        let members: usize = backlog.workers.iter().map(|&it| self.explainer.run.reach.replicas(it).len()).sum();
        let delivered = backlog.messages.iter().filter(|it| !it.deliveries.is_empty()).count();
        let onset = (message.arrived, message.arrived + ONSET);
        if let Some(stop) = self.stopped_worker(backlog, message, onset) {
            let wait = spans[message.deliveries[0]].start.since(message.arrived);
            return Some(stop.then(text!("It was first delivered {} later{}.", rounded(wait), SILENT_MEMBER)));
        }
        // The member has at least one and a half times its fair share.
        (own.messages.len() * members * 2 >= delivered * 3).then_some(())?;
        let share = text!(
            "{} got {} of the messages, because one member alone reads each partition.",
            self.explainer.who(&[member]),
            percent((own.messages.len() * 100 / delivered) as u64)
        );
        Some(share.then(self.slow_message(&own, own.messages.iter().position(|it| it.serve == message.serve)?)))
    }

    /// Explains an interval without deliveries that outlasts the fault with which it began.
    fn stall(&self, backlog: &Backlog<'_>, message: &Message, (from, to): (Time, Time)) -> Option<Text> {
        let onset = (from, to.min(from + ONSET));
        let stop = self.stopped_worker(backlog, message, onset)?;
        let group = self.is_of_group(backlog).then_some(SILENT_MEMBER);
        Some(stop.then(text!("No worker took a message for the next {}{}.", rounded(to.since(from)), group)))
    }

    fn is_of_group(&self, backlog: &Backlog<'_>) -> bool {
        backlog.workers.iter().any(|&worker| self.explainer.run.scenario.subscription(worker).is_some())
    }

    /// Explains the time from the crash of a worker to the next delivery of its message, if that is most of the message's age.
    fn late_redelivery(&self, backlog: &Backlog<'_>, message: &Message) -> Option<Text> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let pairs = message.deliveries.windows(2).map(|pair| (&spans[pair[0]], &spans[pair[1]]));
        let (lost, next) = pairs.max_by_key(|(lost, next)| next.start.since(lost.end))?;
        let gap = Some(next.start.since(lost.end)).filter(|gap| gap.times(2) >= message.age())?;
        let kill = match lost.outcome {
            SpanOutcome::Crashed => None,
            _ => Some(text!(
                "{} had processed it, and was killed by {} before that was acknowledged.",
                explainer.who(&[lost.node]),
                named(&explainer.kills(lost.node, (lost.end, next.start)))
                    .filter(|_| lost.outcome == SpanOutcome::Done)?
            )),
        };
        let rule = match self.is_of_group(backlog) {
            true => SILENT_MEMBER,
            false => SILENT_WORKER,
        };
        Some(Text::from(kill).then(text!("The next delivery came {} later{}.", rounded(gap), rule)))
    }

    /// Explains a lag of which most messages had been processed.
    pub(crate) fn uncommitted_messages(&self, source: usize, workers: &[usize], lag: u64) -> Option<Text> {
        let backlog = self.explainer.backlog(source, workers);
        let mut steps: Vec<(Time, i64)> =
            backlog.messages.iter().flat_map(|it| [(it.arrived, 1), (it.ended, -1)]).collect();
        steps.sort_unstable();
        let levels = steps.iter().scan(0, |level, (_, step)| {
            *level += step;
            Some(*level)
        });
        let most = u64::try_from(levels.max()?).ok().filter(|&most| most > 0 && most * 2 < lag)?;
        Some(text!(
            "At most {} of them had not been processed yet. A processed message counts until its offset is committed (`commit_every`).",
            most
        ))
    }

    /// Returns a sentence on a fault that stopped a worker or the source of a message for most of an interval.
    fn stopped_worker(&self, backlog: &Backlog<'_>, message: &Message, interval: (Time, Time)) -> Option<Text> {
        let (explainer, source) = (self.explainer, self.explainer.trees.all()[message.serve].node);
        let workers = backlog.workers.iter().flat_map(|&worker| explainer.run.reach.replicas(worker)).copied();
        let mut stops = workers.chain([source]).filter_map(|node| explainer.hindrance(node, Some(source), interval));
        let stop = stops.find(|it| it.impairment.is_stop())?;
        Some(text!("At that time, {}.", self.impairment(&stop)))
    }

    fn time_of_deliveries(&self, deliveries: &[usize]) -> Option<Text> {
        let shares = self.explainer.time_shares(deliveries.iter().copied(), |_| true);
        let mean = shares.0.iter().map(|share| share.nanos).sum::<u128>().checked_div(deliveries.len() as u128)?;
        let subject = text!("A delivery took {} on average, and", rounded(Span::from_nanos(mean as u64)));
        self.largest_share(&shares, subject, "its").map(|account| account.sentences)
    }
}
