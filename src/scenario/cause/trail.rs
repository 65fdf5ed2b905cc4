//! The path of a failed request, from call to call, to the node that refused or delayed it.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use partita_call::REFUSED_BY;
use partita_host::{CallError, Exchange, IdempotencyKey, Key, NodeId, NotDone, Reply, Request, Simulation};
use partita_kernel::Time;
use partita_load::{Operation, Outcome, Recording};

use super::super::model::Scenario;

/// Where a request came to its end.
#[derive(Clone, Copy, Debug)]
pub(super) struct Stop {
    /// The node that was asked last; or the one that asked, if its own guard let nothing through.
    pub(super) callee: NodeId,
    pub(super) from: Time,
    pub(super) to: Time,
    pub(super) how: How,
    /// Whether the node answered when the caller had given up.
    pub(super) is_answered_late: bool,
}

/// The fate of a request at its last stop.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum How {
    /// There was no connection.
    Refused,
    /// The node could not serve: it does not lead, or has no quorum.
    Unable,
    /// The node had no room for it.
    Full,
    /// A guard of the caller let no call through.
    Guarded,
    /// There was no answer, or it took its time.
    Silent,
}

/// All calls of a run, to be followed.
pub(super) struct Trails<'a> {
    scenario: &'a Scenario,
    simulation: &'a Simulation,
    recording: &'a Recording,
    /// The service of each node.
    services: Vec<Option<usize>>,
    by_key: BTreeMap<IdempotencyKey, Vec<&'a Exchange>>,
    /// In the order of time.
    by_object: BTreeMap<(NodeId, Option<Key>), Vec<&'a Exchange>>,
}

/// The largest number of calls behind each other that are followed.
const LONGEST: usize = 64;

/// How many calls for the same object are looked at, to find one that others wait for.
const SHARED: usize = 50;

impl<'a> Trails<'a> {
    pub(super) fn new(scenario: &'a Scenario, simulation: &'a Simulation, recording: &'a Recording) -> Self {
        let mut services: Vec<Option<usize>> = simulation.nodes().map(|_| None).collect();
        for (place, service) in scenario.services.iter().enumerate() {
            simulation.replicas(&service.name).for_each(|node| services[node.0 as usize] = Some(place));
        }
        let (mut by_key, mut by_object) = (BTreeMap::new(), BTreeMap::new());
        for exchange in simulation.exchanges() {
            if let Some(key) = exchange.asked.1.idempotency {
                by_key.entry(key).or_insert_with(Vec::new).push(exchange);
            }
            let about = (exchange.caller, exchange.asked.0.key());
            by_object.entry(about).or_insert_with(Vec::new).push(exchange);
        }
        Self { scenario, simulation, recording, services, by_key, by_object }
    }

    pub(super) fn service(&self, node: NodeId) -> Option<usize> {
        self.services.get(node.0 as usize).copied().flatten()
    }

    /// Where an operation of a client came to its end; `None` if nothing is known.
    pub(super) fn of_operation(&self, place: usize) -> Option<Stop> {
        let operation = &self.recording.history.operations[place];
        let client = self.scenario.clients.get(operation.client as usize)?.node;
        let (from, to) = (operation.invoked, operation.completed);
        let stop = |callee, how| Stop { callee, from, to, how, is_answered_late: false };
        if let Outcome::Fail(why) | Outcome::Info(why) = &operation.outcome
            && why.starts_with(REFUSED_BY)
        {
            return Some(stop(client, How::Guarded));
        }
        let call = self.recording.calls.get(place)?.last();
        match call.and_then(|call| self.simulation.exchanges().get(usize::try_from(call.number()).ok()?)) {
            Some(exchange) => Some(self.follow(exchange)),
            None => Some(stop(*self.recording.contacts.get(place)?.last()?, told(operation))),
        }
    }

    /// Where a call came to its end.
    pub(super) fn follow(&self, mut exchange: &'a Exchange) -> Stop {
        for _ in 0..LONGEST {
            match self.step(exchange) {
                ControlFlow::Break(stop) => return stop,
                ControlFlow::Continue(next) => exchange = next,
            }
        }
        // It goes in a circle.
        self.stop(exchange, How::Silent)
    }

    fn stop(&self, exchange: &Exchange, how: How) -> Stop {
        let has_given_up = matches!(exchange.ended, Some((_, Err(CallError::Timeout))));
        let is_answered_late = has_given_up && exchange.answered.is_some();
        Stop { callee: exchange.callee, from: exchange.made, to: self.end(exchange), how, is_answered_late }
    }

    /// The call that decided what came of this one, or the end.
    fn step(&self, exchange: &'a Exchange) -> ControlFlow<Stop, &'a Exchange> {
        let Exchange { callee, made, .. } = *exchange;
        let end = self.end(exchange);
        let stop = |how| ControlFlow::Break(self.stop(exchange, how));
        let is_behind = match &exchange.ended {
            Some((_, Err(CallError::Refused | CallError::Reset))) => return stop(How::Refused),
            Some((_, Ok(Reply::NotDone(NotDone::Overloaded)))) => return stop(How::Full),
            Some((_, Ok(Reply::NotDone(NotDone::Redirect(_) | NotDone::Unavailable)))) => return stop(How::Unable),
            Some((_, Ok(Reply::NotDone(_) | Reply::Unknown(_) | Reply::Degraded(_)))) => true,
            _ => false,
        };
        let calls = self.service(callee).map_or(0, |service| self.scenario.services[service].what.calls().len());
        let made_for_it = (0..=calls.max(1) as u64).filter_map(|place| {
            let key = exchange.asked.1.for_call(place).idempotency?;
            Some(self.by_key.get(&key)?.iter().copied().filter(|call| call.caller == callee))
        });
        let made_for_it = made_for_it.flatten();
        let next = if is_behind {
            made_for_it.filter(|call| has_failed(call)).max_by_key(|call| call.made)
        } else {
            let is_most = |time: u64| time.saturating_mul(2) >= end.since(made).as_nanos();
            let calls: Vec<_> = made_for_it.collect();
            let waited = calls.iter().map(|call| self.shared((made, end), call)).sum();
            let longest = calls.into_iter().max_by_key(|call| self.end(call).since(call.made));
            let awaited = || self.awaited(exchange, end).filter(|call| is_most(self.shared((made, end), call)));
            longest.filter(|_| is_most(waited)).or_else(awaited)
        };
        match next {
            Some(call) => ControlFlow::Continue(call),
            // Its own guards have let nothing through.
            None if is_behind && calls > 0 => stop(How::Guarded),
            None => stop(How::Silent),
        }
    }

    /// Another call for the same object that the called node has made for other callers, and for which this one waits too.
    fn awaited(&self, exchange: &Exchange, end: Time) -> Option<&'a Exchange> {
        let service = &self.scenario.services[self.service(exchange.callee)?].name;
        self.scenario.resolved["services"][service].get("cache")?;
        let calls = self.by_object.get(&(exchange.callee, exchange.asked.0.key()))?;
        let until = calls.partition_point(|call| call.made < end);
        let around = calls[until.saturating_sub(SHARED)..until].iter().copied();
        around.max_by_key(|call| self.shared((exchange.made, end), call))
    }

    /// How much of an interval a call takes, in nanoseconds.
    fn shared(&self, (from, to): (Time, Time), call: &Exchange) -> u64 {
        to.min(self.end(call)).since(from.max(call.made)).as_nanos()
    }

    fn end(&self, exchange: &Exchange) -> Time {
        exchange.ended.as_ref().map_or(self.simulation.now(), |(at, _)| *at)
    }

    /// The calls of these nodes that failed in the given time.
    pub(super) fn failures(&self, callers: &[NodeId], is_meant: impl Fn(Time) -> bool) -> Vec<Stop> {
        let made = self.simulation.exchanges().iter().filter(|call| callers.contains(&call.caller));
        made.filter(|call| is_meant(call.made) && has_failed(call)).map(|call| self.follow(call)).collect()
    }

    /// Which service these nodes have waited for most of the time that they gave to callers in the given time, if they did.
    pub(super) fn waited_for(&self, nodes: &[NodeId], is_meant: impl Fn(Time) -> bool) -> Option<Vec<Stop>> {
        let (mut worked, mut waited) = (0, BTreeMap::<usize, (u64, Vec<Stop>)>::new());
        for call in self.simulation.exchanges().iter().filter(|call| is_meant(call.made)) {
            let took = self.end(call).since(call.made).as_nanos();
            if nodes.contains(&call.callee) && !matches!(call.asked.0, Request::Take) {
                worked += took;
            }
            if nodes.contains(&call.caller)
                && let Some(service) = self.service(call.callee)
            {
                let (time, stops) = waited.entry(service).or_default();
                *time += took;
                stops.push(self.follow(call));
            }
        }
        let (most, stops) = waited.into_values().max_by_key(|(time, _)| *time)?;
        (most.saturating_mul(2) >= worked).then_some(stops)
    }
}

/// Whether a caller got no answer that it can use.
fn has_failed(call: &Exchange) -> bool {
    matches!(call.ended, Some((_, Err(_) | Ok(Reply::NotDone(_) | Reply::Unknown(_)))) | None)
}

/// What an operation says of its last attempt, where calls are not kept.
fn told(operation: &Operation) -> How {
    match &operation.outcome {
        Outcome::Fail(why) | Outcome::Info(why) if why == "redirected" || why.ends_with("unavailable") => How::Unable,
        Outcome::Fail(why) | Outcome::Info(why) if why.ends_with("overloaded") => How::Full,
        Outcome::Fail(why) | Outcome::Info(why) if why.starts_with("the ") => How::Refused,
        _ => How::Silent,
    }
}
