//! What the trace of a probe shows of a system.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::LEADER;
use partita_host::{Passage, Sign, Tag};
use partita_kernel::{Span, Time};

use crate::explain::outcome::Run;
use crate::model::deep::ObservedCue;

/// The shortest delay of messages that a recipe assumes.
const SHORTEST_HOP: Span = Span::from_micros(10);

#[derive(Default)]
pub(super) struct TraceFacts {
    /// For each service, the time from the fault of the probe to its next leader.
    pub(super) failovers: BTreeMap<String, Span>,
    pub(super) services_with_leader: BTreeSet<String>,
    /// The median length of each kind of timer.
    pub(super) timers: Vec<Span>,
    pub(super) cues: Vec<ObservedCue>,
    pub(super) hop: Span,
    /// The latencies of the operations that were answered before the fault, in the order of their starts.
    pub(super) latencies: Vec<Span>,
    /// The mean time between two events after the load.
    pub(super) event_interval: Span,
}

impl TraceFacts {
    /// Reads a traced run whose leaders were taken out during `outage`, and whose load lasted for `duration`.
    pub(super) fn of(run: &Run, outage: std::ops::Range<Time>, duration: Span) -> Self {
        let records = run.trace.records();
        let mut facts = Self { hop: mean_hop(run), ..Self::default() };
        let mut counts = BTreeMap::<(&str, u8, &str), u64>::new();
        let mut of_steady_state = BTreeSet::new();
        let steady_state = Time::from_nanos(outage.start.as_nanos() / 2)..outage.start;
        let mut timers = BTreeMap::<(&str, &str), Vec<Span>>::new();

        for record in records {
            let fact = record.fact;
            let Some(service) = run.homes.get(fact.a as usize).and_then(|home| home.service.as_deref()) else {
                continue;
            };
            let kind = run.trace.label(record.label).split('\t').next().unwrap_or_default();

            let mut count = |kind| {
                *counts.entry((service, fact.tag, kind)).or_default() += 1;
                of_steady_state.extend(steady_state.contains(&fact.time).then_some((service, fact.tag, kind)));
            };
            match Tag::from_number(fact.tag) {
                Some(Tag::Role | Tag::Deliver | Tag::Reached) => count(kind),
                Some(Tag::Request | Tag::Answer | Tag::Disk) => count(""),
                Some(Tag::Timer) => {
                    let name = kind.split(|c: char| !c.is_alphabetic()).next().unwrap_or_default();
                    let length = record.cause.map(|cause| fact.time.since(records[cause as usize].fact.time));
                    timers.entry((service, name)).or_default().extend(length);
                }
                _ => {}
            }

            if Tag::from_number(fact.tag) == Some(Tag::Role) && kind == LEADER {
                let had_leader = !facts.services_with_leader.insert(service.to_owned());
                if had_leader && outage.contains(&fact.time) {
                    facts.failovers.entry(service.to_owned()).or_insert(fact.time.since(outage.start));
                }
            }
        }

        facts.timers = timers.into_values().filter_map(median).collect();
        facts.cues = counts
            .into_iter()
            .filter_map(|(key, count)| {
                cue(key, Span::from_nanos(duration.as_nanos() / count), !of_steady_state.contains(&key))
            })
            .collect();

        let healthy =
            run.history().operations.iter().filter(|it| it.outcome.is_answered() && it.completed < outage.start);
        facts.latencies = healthy.map(|operation| operation.completed.since(operation.invoked)).collect();

        let rest = Span::from_nanos(run.simulated.since(Time::ZERO + duration).as_nanos() / 2);
        let idle_events =
            records.iter().rev().take_while(|record| run.simulated.since(record.fact.time) < rest).count();
        facts.event_interval = Span::from_nanos(rest.as_nanos() / idle_events.max(1) as u64);
        facts
    }
}

pub(super) fn median(mut spans: Vec<Span>) -> Option<Span> {
    spans.sort_unstable();
    spans.get(spans.len() / 2).copied()
}

fn mean_hop(run: &Run) -> Span {
    let mut total = Span::ZERO;
    let mut count = 0;
    for message in &run.records.messages {
        if let Passage::Takes { time, .. } = message.passage {
            total = total + time;
            count += 1;
        }
    }
    Span::from_nanos(total.as_nanos() / count.max(1)).max(SHORTEST_HOP)
}

fn cue((service, tag, kind): (&str, u8, &str), interval: Span, is_of_recovery: bool) -> Option<ObservedCue> {
    let (cue, name) = match Tag::from_number(tag)? {
        Tag::Role => (Sign::Role(kind.to_owned()), format!("the role {kind}")),
        Tag::Deliver => (Sign::Message(kind.to_owned()), format!("the message {kind}")),
        Tag::Reached => (Sign::Reached(kind.to_owned()), format!("the path \"{kind}\"")),
        Tag::Request => (Sign::Handler(Tag::Request), "a request".to_owned()),
        Tag::Answer => (Sign::Handler(Tag::Answer), "an answer".to_owned()),
        tag => (Sign::Handler(tag), "a disk operation".to_owned()),
    };
    Some(ObservedCue { service: service.to_owned(), cue, name, interval, is_of_recovery })
}
