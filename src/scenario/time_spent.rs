//! The services in which slow requests spent their time.

use std::collections::BTreeMap;

use partita_host::{Exchange, IdempotencyKey, Simulation, Terms};
use partita_kernel::{Arrange, Span, Time};

use super::model::Scenario;

/// The slowest part of the requests that is looked at: one in this many.
const ONE_IN: usize = 100;

/// The largest number of requests that is looked at.
const MOST: usize = 1_000;

/// An interval.
type Interval = (Time, Time);

/// A call, and the key of its request.
type Keyed<'a> = (IdempotencyKey, &'a Exchange);

/// The calls under a key, of all in the order of their keys.
fn under<'k, 'a>(by_key: &'k [Keyed<'a>], key: IdempotencyKey) -> &'k [Keyed<'a>] {
    let calls = &by_key[by_key.partition_point(|&(other, _)| other < key)..];
    &calls[..calls.partition_point(|&(other, _)| other == key)]
}

/// In which services the slowest requests of clients spent their time; nothing if services call no others, or nothing was answered.
///
/// The time of a call that is spent in further calls belongs to these. What is left is the work and the waiting there, and the way of the
/// messages.
pub(super) fn note(scenario: &Scenario, simulation: &Simulation) -> Option<String> {
    if !scenario.has_calls_between_services() {
        return None;
    }
    let keyed = simulation.exchanges().iter().filter_map(|call| Some((call.asked.1.idempotency?, call)));
    let mut by_key: Vec<Keyed<'_>> = keyed.collect();
    by_key.arrange_by_key(|&(key, _)| key);
    let is_client = |exchange: &Exchange| scenario.clients.iter().any(|client| client.node == exchange.caller);
    let mut requests: Vec<(Span, IdempotencyKey)> = by_key
        .chunk_by(|(one, _), (other, _)| one == other)
        .filter(|attempts| is_client(attempts[0].1) && attempts[0].1.made >= Time::ZERO + scenario.warm_up)
        .filter_map(|attempts| {
            let (key, last) = attempts.last()?;
            let (ended, _) = last.ended.as_ref().filter(|(_, result)| result.is_ok())?;
            Some((ended.since(attempts[0].1.made), *key))
        })
        .collect();
    requests.sort_unstable_by(|one, other| other.cmp(one));
    let slowest = requests.len().div_ceil(ONE_IN).min(MOST);
    let mut spent: BTreeMap<usize, u64> = BTreeMap::new();
    for (_, key) in requests.iter().take(slowest) {
        add(scenario, simulation, (&by_key, *key), &mut spent);
    }
    let total: u64 = spent.values().sum();
    let mut shares: Vec<(u64, &str)> =
        spent.into_iter().map(|(service, time)| (time, scenario.services[service].name.as_str())).collect();
    shares.sort_unstable_by(|one, other| other.cmp(one));
    let share = |time: u64| u128::from(time) * 100 / u128::from(total.max(1));
    let told: Vec<_> = shares
        .iter()
        .filter(|(time, _)| share(*time) > 0)
        .map(|&(time, name)| format!("{}% in {name}", share(time)))
        .collect();
    let (least, _) = requests.get(slowest.checked_sub(1)?)?;
    (total > 0).then(|| format!("The slowest 1% of the answered requests took {least} or more: {}.", told.join(", ")))
}

/// Adds the time of all calls under a key to the services that were called, without the time of their own calls.
fn add(
    scenario: &Scenario,
    simulation: &Simulation,
    (by_key, key): (&[Keyed<'_>], IdempotencyKey),
    spent: &mut BTreeMap<usize, u64>,
) {
    let calls = under(by_key, key);
    let Some((_, first)) = calls.first() else { return };
    let terms = Terms { idempotency: Some(key), ..Terms::NONE };
    let end = |exchange: &Exchange| exchange.ended.as_ref().map_or(simulation.now(), |(at, _)| *at);
    let called = |exchange: &Exchange| {
        scenario
            .services
            .iter()
            .position(|service| simulation.replicas(&service.name).any(|node| node == exchange.callee))
    };
    let Some(service) = called(first) else { return };
    let mut within: Vec<Interval> = Vec::new();
    for place in 0..scenario.services[service].what.calls().len() {
        let Some(key) = terms.for_call(place as u64).idempotency else { continue };
        within.extend(under(by_key, key).iter().map(|(_, call)| (call.made, end(call))));
        add(scenario, simulation, (by_key, key), spent);
    }
    let own: Vec<Interval> = calls.iter().map(|(_, call)| (call.made, end(call))).collect();
    let both = length(own.iter().copied().chain(within.iter().copied()).collect());
    *spent.entry(service).or_default() += both - length(within);
}

/// The length of a union of intervals, in nanoseconds.
fn length(mut intervals: Vec<Interval>) -> u64 {
    intervals.sort_unstable();
    let (mut sum, mut until) = (0, Time::ZERO);
    for (from, to) in intervals {
        sum += to.since(from.max(until)).as_nanos();
        until = until.max(to);
    }
    sum
}
