//! The turning points of a run: instants at which the load, a queue, a guard or a protocol changes its behaviour.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::Phase;
use partita_host::{Exchange, FOR_CORE, Key, MESSAGES, NodeId, Tag, WAITING};
use partita_kernel::{Gather, Record, Span, Time};
use partita_load::Operation;
use partita_service::CircuitState;
use partita_store::ServiceProperties;

use crate::explain::outcome::Run;
use crate::model::scenario::Scenario;
use crate::observe::gauges::{Gauge, RESTARTS, UNREADY_REPLICAS};

/// The number of slices into which the load is divided for comparison.
const SLICES: u64 = 40;

/// The number of intervals into which a run is divided to find bursts of calls.
const STRETCHES: u64 = 100;

/// The minimum number of requests in a slice for its share of answers to be meaningful.
const ENOUGH: u64 = 4;

/// The maximum number of operations that are reported individually.
const FEW: usize = 10;

/// The minimum number of concurrent calls for one object that counts as a thundering herd.
const HERD: u64 = 10;

/// The minimum length at which a queue counts as long.
const LONG: u64 = 5;

/// A caller, the service that it calls, and the key of the requested object.
type Asked<'a> = (&'a str, &'a str, Key);

/// A turning point, and the interval of the run that shows it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Turn {
    pub from: Time,
    pub to: Time,
    pub change: TurnEvent,
}

/// The event at a turning point. Operations are indices into the history.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum TurnEvent {
    /// The steady state: how many of the first requests are answered, and how long that usually takes.
    Beginning { answered: u64, of: u64, usually: Span },
    /// One operation of a load that is small enough to report each operation.
    Single(usize),
    /// The load changes from `before` to `now` requests per second.
    Load { before: u64, now: u64 },
    /// The circuit breakers of a replica enter a state.
    Circuit { node: NodeId, state: CircuitState },
    /// The number of a service's replicas that probes have made unready reaches its peak.
    Unready { of: String, count: u64 },
    /// A liveness probe kills a process of a service for the first time. `times` is the total number of kills.
    Killed { of: String, times: u64 },
    /// A cache misses an object, and calls the service behind it several times before the first answer arrives.
    Herd { cache: String, behind: String, key: Key, calls: u64 },
    /// One service calls another more often than usual in this interval.
    Burst { caller: String, callee: String, calls: u64, usually: u64 },
    /// The first operation without an answer.
    Unanswered(usize),
    /// A queue reaches its peak length.
    Longest { queue: &'static str, of: String, length: u64 },
    /// The interval in which the smallest share of the requests is answered.
    Worst { answered: u64, of: u64 },
    /// All faults ended `healed` ago, and requests remain without an answer.
    Lasting { healed: Span, answered: u64, of: u64 },
    /// From this point on, requests are answered again.
    Recovered,
    /// The first operation that needs a second attempt.
    Again(usize),
    /// A replica starts during the load.
    Started(NodeId),
    /// The slowest answer, whose latency is far above the median.
    Slowest { operation: usize, usually: Span },
    /// `slow` answers take three times as long as usual, or longer.
    Tail { slow: u64, of: u64 },
    /// The first operation that is answered.
    Usual(usize),
    /// A named rare path is reached for the first time. `times` is the total count for the run.
    Rare { node: NodeId, path: String, times: u64 },
}

/// Counts the requests that were due in one interval of the run.
#[derive(Clone, Copy)]
struct RequestSlice {
    from: Time,
    to: Time,
    answered: u64,
    all: u64,
}

impl RequestSlice {
    /// Whether at least this percentage of the requests was answered. A slice with too few requests to judge always passes.
    const fn serves(&self, percent: u64) -> bool {
        self.all < ENOUGH || self.answered * 100 >= self.all * percent
    }
}

#[doc(hidden)]
impl Run {
    /// Returns the turning points of a run that kept its trace, the most informative first.
    pub fn turns(&self, scenario: &Scenario) -> Vec<Turn> {
        let slices = slices(&self.judged().map(|(_, operation)| operation).collect::<Vec<_>>());
        let mut turns = self.singles();
        if !self.faults.iter().any(|fault| fault.kind == "surge" && !fault.targets.is_empty()) {
            turns.extend(load(&slices));
        }
        turns.extend(self.circuits());
        turns.extend(self.health());
        turns.extend(self.herd(scenario));
        turns.extend(self.burst());
        turns.extend(self.operation(|_, operation| !operation.outcome.is_answered(), TurnEvent::Unanswered));
        turns.extend(self.longest());
        turns.extend(self.service(&slices));
        let asks_again =
            |index: usize, _: &Operation| self.recording.calls.get(index).is_some_and(|calls| calls.len() > 1);
        turns.extend(self.operation(asks_again, TurnEvent::Again));
        turns.extend(self.started());
        turns.extend(self.slowest());
        turns.extend(self.operation(|_, operation| operation.outcome.is_answered(), TurnEvent::Usual));

        // An excerpt of a trace does not show when a path was first reached.
        if self.trace.records().len() as u64 == self.digest().count() {
            turns.extend(self.rare());
        }
        turns
    }

    /// Returns the initial steady state: how the first requests of the load are served.
    pub fn beginning(&self) -> Option<Turn> {
        let operations: Vec<&Operation> = self.judged().map(|(_, operation)| operation).collect();
        if operations.len() <= FEW {
            return None;
        }
        let (first, start) =
            (slices(&operations).into_iter().find(|slice| slice.all >= ENOUGH)?, operations.first()?);

        // The slices before this one have too few requests to count by themselves, but they belong to the beginning.
        let early = operations.iter().filter(|it| it.intended < first.to);
        let answered = early.clone().filter(|it| it.outcome.is_answered());
        let mut took: Vec<Span> = answered.map(|it| it.completed.since(it.invoked)).collect();
        took.sort_unstable();
        let usually = took.get(took.len() / 2).copied().unwrap_or_default();
        let change = TurnEvent::Beginning { answered: took.len() as u64, of: early.count() as u64, usually };
        Some(Turn { from: start.invoked, to: (start.invoked + usually + usually + usually).min(first.to), change })
    }

    fn singles(&self) -> Vec<Turn> {
        let turn = |(index, operation): (usize, &Operation)| Turn {
            from: operation.invoked,
            to: operation.completed,
            change: TurnEvent::Single(index),
        };
        if self.judged().count() > FEW { Vec::new() } else { self.judged().map(turn).collect() }
    }

    /// Returns the load's operations after the warm-up, with their indices in the history.
    fn judged(&self) -> impl Iterator<Item = (usize, &Operation)> {
        let counts = |operation: &Operation| self.windows.contains(Phase::Always, operation.intended);
        self.load_operations().iter().enumerate().filter(move |(_, operation)| counts(operation))
    }

    /// Returns the trace records after the warm-up that have the given tag.
    fn records(&self, tag: Tag) -> impl Iterator<Item = &Record> {
        let from = self.judged().next().map_or(Time::ZERO, |(_, first)| first.intended);
        self.trace.records().iter().filter(move |record| record.fact.tag == tag as u8 && record.fact.time >= from)
    }

    /// Returns a turning point for the first operation that satisfies the predicate.
    fn operation(&self, is: impl Fn(usize, &Operation) -> bool, change: fn(usize) -> TurnEvent) -> Option<Turn> {
        let (index, found) = self.judged().find(|&(index, operation)| is(index, operation))?;
        Some(Turn { from: found.invoked, to: found.completed, change: change(index) })
    }

    /// Returns the first transitions of circuit breakers to open, to half-open, and back to closed.
    fn circuits(&self) -> Vec<Turn> {
        let mut turns: Vec<Turn> = Vec::new();
        for record in self.records(Tag::Role) {
            let Some(state) = CircuitState::of_role(self.trace.label(record.label)) else { continue };
            let is_known = turns
                .iter()
                .any(|turn| matches!(&turn.change, TurnEvent::Circuit { state: known, .. } if *known == state));
            if is_known || (turns.is_empty() && state == CircuitState::Closed) {
                continue;
            }
            let at = record.fact.time;
            let change = TurnEvent::Circuit { node: NodeId(record.fact.a), state };
            turns.push(Turn { from: at, to: at, change });
        }
        turns
    }

    /// Returns each service's peak of unready replicas and its first restart.
    fn health(&self) -> impl Iterator<Item = Turn> {
        self.records.gauges.iter().filter_map(|Gauge { name, of, steps }| {
            // Skip steps with no duration, which occur when a new replica passes its first probe immediately.
            let ends = steps.iter().skip(1).map(|&(at, _)| at).chain([Time::MAX]);
            let lasting = steps.iter().zip(ends).filter(|&(&(at, count), end)| count > 0 && at < end).map(|it| *it.0);
            let (at, change) = match *name {
                UNREADY_REPLICAS => {
                    let (at, count) = lasting.reduce(|most, step| if step.1 > most.1 { step } else { most })?;
                    (at, TurnEvent::Unready { of: of.clone(), count })
                }
                RESTARTS => (steps.get(1)?.0, TurnEvent::Killed { of: of.clone(), times: steps.last()?.1 }),
                _ => return None,
            };
            Some(Turn { from: at, to: at, change })
        })
    }

    /// Returns the calls between services, each with the service names of its caller and callee.
    fn calls(&self) -> impl Iterator<Item = (&str, &str, &Exchange)> {
        let service = |node: NodeId| self.homes.get(node.0 as usize)?.service.as_deref();
        self.records
            .exchanges
            .iter()
            .filter_map(move |call| Some((service(call.caller)?, service(call.callee)?, call)))
    }

    /// Finds the first thundering herd: many calls that a cache makes for one missing object before it receives an answer.
    fn herd(&self, scenario: &Scenario) -> Option<Turn> {
        let is_cache = |service: &str| scenario.declaration(service).is_some_and(ServiceProperties::is_cache);
        let from = self.records(Tag::Request).next()?.fact.time;
        // For each caller and object, track the first call, the first answer, and the number of calls between them.
        let mut open: BTreeMap<Asked<'_>, (Time, Time, u64)> = BTreeMap::new();
        let mut first: Option<(Asked<'_>, (Time, Time, u64))> = None;
        for (caller, callee, call) in self.calls().filter(|(caller, _, call)| is_cache(caller) && call.made >= from) {
            let (Some(key), true) = (call.asked.0.key(), call.asked.0.is_read()) else { continue };
            let answer = call.ended.as_ref().filter(|(_, end)| end.is_ok()).map_or(Time::MAX, |&(at, _)| at);
            let herd = open.entry((caller, callee, key)).or_insert((call.made, answer, 0));
            if call.made >= herd.1 {
                *herd = (call.made, answer, 0);
            }
            *herd = (herd.0, herd.1.min(answer), herd.2 + 1);
            let is_first = first.is_none_or(|(known, (since, ..))| known == (caller, callee, key) && since == herd.0);
            if herd.2 >= HERD && is_first {
                first = Some(((caller, callee, key), *herd));
            }
        }
        let ((cache, behind, key), (from, answer, calls)) = first?;
        let change = TurnEvent::Herd { cache: cache.to_owned(), behind: behind.to_owned(), key, calls };
        Some(Turn { from, to: answer.min(self.simulated), change })
    }

    /// Finds the first interval in which one service calls another far more often than before, as happens with retries or with
    /// entries that expire together.
    fn burst(&self) -> Option<Turn> {
        let width = self.simulated.as_nanos() / STRETCHES + 1;
        let mut counts: BTreeMap<(&str, &str), [u64; STRETCHES as usize]> = BTreeMap::new();
        for (caller, callee, call) in self.calls() {
            let stretch = (call.made.as_nanos() / width) as usize;
            counts.entry((caller, callee)).or_insert([0; STRETCHES as usize])[stretch] += 1;
        }
        let start = |stretch: usize| Time::from_nanos(stretch as u64 * width);
        let bursts = counts.into_iter().filter_map(|((caller, callee), calls)| {
            let before = |stretch: usize| calls[..stretch].iter().sum::<u64>() / stretch as u64;
            let is_high = |&stretch: &usize| calls[stretch] >= 20 && calls[stretch] >= 5 * before(stretch);
            let stretch = (5..calls.len()).find(is_high)?;
            let change = TurnEvent::Burst {
                caller: caller.to_owned(),
                callee: callee.to_owned(),
                calls: calls[stretch],
                usually: before(stretch),
            };
            Some(Turn { from: start(stretch), to: start(stretch + 1), change })
        });
        bursts.min_by_key(|turn| turn.from)
    }

    fn longest(&self) -> Option<Turn> {
        let queues = self.records.gauges.iter().filter(|gauge| [FOR_CORE, WAITING, MESSAGES].contains(&gauge.name));
        let highest = queues.filter_map(|gauge| {
            let (at, length) =
                gauge.steps.iter().copied().reduce(|most, step| if step.1 > most.1 { step } else { most })?;
            Some((gauge, at, length))
        });
        let (gauge, at, length) =
            highest.max_by_key(|&(_, _, length)| length).filter(|&(_, _, length)| length >= LONG)?;
        Some(Turn {
            from: at,
            to: at,
            change: TurnEvent::Longest { queue: gauge.name, of: gauge.of.clone(), length },
        })
    }

    /// Finds the slice with the lowest share of answered requests, and whether the service recovers afterwards.
    fn service(&self, slices: &[RequestSlice]) -> Vec<Turn> {
        let busy = || slices.iter().filter(|slice| slice.all >= ENOUGH);
        let share = |slice: &RequestSlice| slice.answered * 1000 / slice.all;
        let turn = |slice: &RequestSlice, change| Turn { from: slice.from, to: slice.to, change };
        let (Some(worst), Some(best)) = (busy().min_by_key(|slice| share(slice)), busy().map(share).max()) else {
            return Vec::new();
        };
        if worst.serves(90) || best < share(worst) + 100 {
            return Vec::new();
        }
        let mut turns = Vec::new();
        let ends =
            self.faults.iter().filter(|fault| fault.started && !fault.targets.is_empty()).map(|fault| fault.end);
        let healed: Option<Time> = ends.collect::<Option<Vec<_>>>().and_then(|ends| ends.into_iter().max());
        let last = busy().next_back().unwrap_or(worst);
        if let Some(healed) = healed.filter(|&healed| healed < last.from && !last.serves(50)) {
            let change =
                TurnEvent::Lasting { healed: last.from.since(healed), answered: last.answered, of: last.all };
            turns.push(turn(last, change));
        }
        let bad = slices.iter().rposition(|slice| !slice.serves(99)).unwrap_or_default();
        if let Some(first) = slices.get(bad + 1).filter(|_| bad + 2 < slices.len()) {
            turns.push(turn(first, TurnEvent::Recovered));
        }
        turns.push(turn(worst, TurnEvent::Worst { answered: worst.answered, of: worst.all }));
        turns
    }

    /// Returns the first starts of replicas that no fault targeted: replicas that are added or restart by themselves.
    fn started(&self) -> Vec<Turn> {
        let hit: BTreeSet<u32> = self.faults.iter().flat_map(|fault| &fault.targets).map(|node| node.0).gather();
        let fresh = self.records(Tag::Start).filter(|record| !hit.contains(&record.fact.a)).take(2);
        let turn = |at, node| Turn { from: at, to: at, change: TurnEvent::Started(NodeId(node)) };
        fresh.map(|record| turn(record.fact.time, record.fact.a)).collect()
    }

    /// Returns the slowest answer, and the number of answers whose latency is far above the median.
    fn slowest(&self) -> Vec<Turn> {
        let took = |operation: &Operation| operation.completed.since(operation.invoked);
        let answered = || self.judged().filter(|(_, operation)| operation.outcome.is_answered());
        let mut all: Vec<Span> = answered().map(|(_, operation)| took(operation)).collect();
        all.sort_unstable();
        let Some(&usually) = all.get(all.len() / 2) else { return Vec::new() };
        let slow = all.len() - all.partition_point(|span| span.as_nanos() < 3 * usually.as_nanos());
        let longest = answered().max_by_key(|(index, operation)| (took(operation), std::cmp::Reverse(*index)));
        let Some((operation, slowest)) = longest.filter(|_| slow > 0) else { return Vec::new() };
        let (first, last) =
            (answered().next().map_or(slowest, |(_, it)| it), answered().last().map_or(slowest, |(_, it)| it));
        let tail = TurnEvent::Tail { slow: slow as u64, of: all.len() as u64 };
        vec![
            Turn { from: slowest.invoked, to: slowest.completed, change: TurnEvent::Slowest { operation, usually } },
            Turn { from: first.invoked, to: last.completed, change: tail },
        ]
    }

    /// Rare paths in the order in which they were first reached.
    fn rare(&self) -> Vec<Turn> {
        let mut seen = BTreeSet::new();
        let first = self.records(Tag::Reached).filter(|record| seen.insert(self.trace.label(record.label)));
        let turn = |record: &Record| {
            let (at, path) = (record.fact.time, self.trace.label(record.label).to_owned());
            let times = self.reached.iter().find(|(name, _)| *name == path).map_or(1, |&(_, times)| times);
            Turn { from: at, to: at, change: TurnEvent::Rare { node: NodeId(record.fact.a), path, times } }
        };
        first.map(turn).collect()
    }
}

/// Divides the load into slices of equal length, by the time at which each operation was due.
fn slices(operations: &[&Operation]) -> Vec<RequestSlice> {
    let (Some(first), Some(last)) =
        (operations.iter().map(|it| it.intended).min(), operations.iter().map(|it| it.intended).max())
    else {
        return Vec::new();
    };
    let width = last.since(first).as_nanos() / SLICES + 1;
    let start = |slice: u64| Time::from_nanos(first.as_nanos() + slice * width);
    let mut slices: Vec<RequestSlice> = (0..SLICES)
        .map(|slice| RequestSlice { from: start(slice), to: start(slice + 1), answered: 0, all: 0 })
        .collect();
    for operation in operations {
        let slice = &mut slices[(operation.intended.since(first).as_nanos() / width) as usize];
        slice.all += 1;
        slice.answered += u64::from(operation.outcome.is_answered());
    }
    slices
}

/// Finds the first rise of the load by 50% or more, and the end of that rise.
fn load(slices: &[RequestSlice]) -> Vec<Turn> {
    let mut sorted: Vec<u64> = slices.iter().map(|slice| slice.all).collect();
    sorted.sort_unstable();
    let Some(&usual) = sorted.get(sorted.len() / 3).filter(|&&usual| usual >= 3 * ENOUGH) else { return Vec::new() };
    let rate = |requests: u64, slice: &RequestSlice| requests * 1_000_000_000 / slice.to.since(slice.from).as_nanos();
    // The rise must also be far larger than random variation.
    let is_high = |slice: &RequestSlice| slice.all * 2 >= usual * 3 && (slice.all - usual).pow(2) >= 25 * usual;
    let Some(rise) = slices.iter().position(is_high).filter(|&rise| rise > 0) else { return Vec::new() };
    let peak = slices[rise..].iter().take_while(|slice| is_high(slice)).map(|slice| slice.all).max().unwrap_or(usual);
    let turn = |slice: &RequestSlice, before, now| {
        let change = TurnEvent::Load { before: rate(before, slice), now: rate(now, slice) };
        Turn { from: slice.from, to: slice.to, change }
    };
    let fall = slices[rise..].iter().find(|slice| !is_high(slice)).map(|slice| turn(slice, peak, usual));
    std::iter::once(turn(&slices[rise], usual, peak)).chain(fall).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Document, Registry, RunOptions, Scenario};

    /// The turning points of a bundled scenario with the given duration.
    fn turns(text: &[u8], duration: &str) -> Vec<TurnEvent> {
        let mut scenario: serde_json::Value = serde_json::from_slice(text).expect("JSON");
        scenario["duration"] = duration.into();
        let document = Document::parse("test", scenario.to_string().as_bytes()).expect("a scenario");
        let scenario =
            Scenario::read(&document, &Registry::standard()).unwrap_or_else(|problems| panic!("{problems:?}"));
        let run = scenario.run(RunOptions { seed: 1, keep_trace: true }).expect("a run");
        run.turns(&scenario).into_iter().map(|turn| turn.change).collect()
    }

    #[test]
    fn a_missing_entry_brings_a_herd() {
        let found = turns(include_bytes!("../../../scenarios/patterns/stampede.json"), "3s");
        // The herd is about 400 requests per second for the 200 ms that the first answer takes.
        let is_herd = |change: &TurnEvent| matches!(change, TurnEvent::Herd { calls: 60..=100, .. });
        assert!(found.iter().any(is_herd), "{found:?}");
        assert!(found.iter().any(|change| matches!(change, TurnEvent::Longest { length: 50.., .. })), "{found:?}");
        let calm = turns(include_bytes!("../../../scenarios/patterns/stampede-coalesced.json"), "3s");
        assert!(!calm.iter().any(|change| matches!(change, TurnEvent::Herd { .. })), "{calm:?}");
    }

    #[test]
    fn a_breaker_opens_tries_and_closes() {
        let found = turns(include_bytes!("../../../scenarios/patterns/circuit-breaker.json"), "20s");
        let states = found.iter().filter_map(|change| match change {
            TurnEvent::Circuit { state, .. } => Some(*state),
            _ => None,
        });
        assert_eq!(states.collect::<Vec<_>>(), [CircuitState::Open, CircuitState::HalfOpen, CircuitState::Closed]);
    }

    #[test]
    #[cfg_attr(debug_assertions, ignore = "slow: use --ignored")]
    fn entries_that_expire_together_are_a_burst() {
        let is_burst = |change: &TurnEvent| matches!(change, TurnEvent::Burst { .. });
        let found = turns(include_bytes!("../../../scenarios/patterns/expire-together.json"), "30s");
        assert!(found.iter().any(is_burst), "{found:?}");
        // When a breaker stops calls, the earlier calls must not count as a burst.
        let found = turns(include_bytes!("../../../scenarios/patterns/breaker-over-shards.json"), "20s");
        assert!(!found.iter().any(is_burst), "{found:?}");
    }

    #[test]
    #[cfg_attr(debug_assertions, ignore = "slow: use --ignored")]
    fn an_overload_outlasts_its_cause() {
        let is_lasting = |change: &TurnEvent| matches!(change, TurnEvent::Lasting { answered: 0, .. });
        let found = turns(include_bytes!("../../../scenarios/patterns/metastable.json"), "40s");
        assert!(found.iter().any(is_lasting) && !found.contains(&TurnEvent::Recovered), "{found:?}");
        let found = turns(include_bytes!("../../../scenarios/patterns/metastable-budget.json"), "80s");
        assert!(!found.iter().any(is_lasting) && found.contains(&TurnEvent::Recovered), "{found:?}");
    }

    #[test]
    fn a_load_that_rises_and_falls_is_seen() {
        let slice = |(number, all): (u64, u64)| RequestSlice {
            from: Time::from_nanos(number * 1_000_000_000),
            to: Time::from_nanos((number + 1) * 1_000_000_000),
            answered: all,
            all,
        };
        let changes = |counts: [u64; 6]| -> Vec<TurnEvent> {
            let slices: Vec<_> = (0..).zip(counts).map(slice).collect();
            load(&slices).into_iter().map(|turn| turn.change).collect()
        };
        let rise = [TurnEvent::Load { before: 20, now: 62 }, TurnEvent::Load { before: 62, now: 20 }];
        assert_eq!(changes([20, 21, 60, 62, 20, 20]), rise);
        assert_eq!(changes([20, 24, 18, 26, 20, 20]), []);
    }
}
