//! Shrinking of times: shorter runs, shorter faults, rounder numbers.

use std::ops::ControlFlow::{self, Break, Continue};

use serde_json::{Value, json};

use partita_kernel::{Span, Time};

use partita_scenario::escaped;

use super::edit::{LENGTHS, SHORTEST, faults, members, scripts, span, span_at, with, with_scripts};
use super::measure::coarse;
use super::search::Shrinker;

/// Ends the load as early as possible while the scenario still fails. Tries just after the operations that the check
/// names, then bisects.
pub(super) fn end(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    let mut high = span_at(&shrinker.best, "/duration").unwrap_or_default();
    let operations = &shrinker.run.history().operations;
    let last = shrinker.named().iter().map(|&place| operations[place].intended).max();
    let behind = last.map(|last| coarse(last.since(Time::ZERO) + SHORTEST));
    let mut low = Span::ZERO;
    if let Some(behind) = behind {
        if behind >= high || end_at(shrinker, behind)? {
            return Continue(());
        }
        low = behind;
    }
    while high - low > SHORTEST {
        let middle = coarse(low + Span::from_nanos((high - low).as_nanos() / 2));
        // Two significant digits are precise enough.
        if middle >= high {
            break;
        }
        if end_at(shrinker, middle)? {
            high = middle;
        } else {
            low = middle;
        }
    }
    Continue(())
}

/// Tries to end the load at an instant, and returns whether it ends by then.
fn end_at(shrinker: &mut Shrinker<'_>, end: Span) -> ControlFlow<(), bool> {
    if shrinker.is_over() {
        return Break(());
    }
    let ended = ended_at(&shrinker.best, end, shrinker.preserved.shortest);
    Continue(ended == shrinker.best || shrinker.keep(|_| ended.clone())?)
}

/// Returns a scenario without the operations and faults that start at or after `end`. Its duration is at least `shortest`.
fn ended_at(scenario: &Value, end: Span, shortest: Span) -> Value {
    let starts_in_time = |entry: &Value| span(&entry["at"]).is_none_or(|at| at < end);
    let operations: Vec<_> =
        scripts(scenario).into_iter().filter(|(_, operation)| starts_in_time(operation)).collect();
    let mut ended = with_scripts(scenario, &operations);
    shorten_duration(&mut ended, end.max(shortest));
    if let Some(faults) = ended["faults"].as_array_mut() {
        faults.retain(|fault| members(fault).all(|(_, settings)| starts_in_time(settings)));
    }
    ended
}

fn shorten_duration(scenario: &mut Value, duration: Span) {
    if span(&scenario["duration"]).is_some_and(|longer| duration < longer) {
        scenario["duration"] = json!(duration.to_string());
    }
}

/// Removes idle time at the start, then shortens faults and message delays while the failure stays the same.
pub(super) fn shorten(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    let starts: Vec<_> = times(&shrinker.best).into_iter().filter(|pointer| pointer.ends_with("/at")).collect();
    let mut idle = starts.iter().filter_map(|pointer| span_at(&shrinker.best, pointer)).min().unwrap_or_default();
    let shortest = shrinker.preserved.shortest;
    while idle >= Span::from_millis(10) {
        let earlier = |best: &Value| {
            let mut earlier = best.clone();
            for pointer in &starts {
                if let (Some(at), Some(place)) = (span_at(&earlier, pointer), earlier.pointer_mut(pointer)) {
                    *place = json!((at - idle).to_string());
                }
            }
            let duration = span_at(best, "/duration").unwrap_or_default();
            shorten_duration(&mut earlier, (duration - idle).max(shortest));
            earlier
        };
        if shrinker.keep(earlier)? {
            break;
        }
        idle = Span::from_nanos(idle.as_nanos() / 2);
    }
    for pointer in times(&shrinker.best).into_iter().filter(|pointer| !pointer.ends_with("/at")) {
        while let Some(briefer) = span_at(&shrinker.best, &pointer).map(briefer).filter(|&it| it >= SHORTEST) {
            if !shrinker.keep(|best| with(best, &pointer, json!(briefer.to_string())))? {
                break;
            }
        }
    }
    Continue(())
}

/// Halves a duration and rounds it down to one significant digit: 50ms, 20ms, 10ms, 5ms.
fn briefer(length: Span) -> Span {
    let half = length.as_nanos() / 2;
    let unit = 10u64.pow(half.checked_ilog10().unwrap_or(0));
    Span::from_nanos(half / unit * unit)
}

/// Rounds the start times and durations of faults and operations as coarsely as possible: all at once, then one by
/// one.
pub(super) fn round(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    const GRAINS: [Span; 4] =
        [Span::from_secs(1), Span::from_millis(100), Span::from_millis(10), Span::from_millis(1)];
    shrinker.keep(|best| {
        let duration = span_at(best, "/duration").map_or(Value::Null, |duration| json!(coarse(duration).to_string()));
        with(best, "/duration", duration)
    })?;
    let pointers = times(&shrinker.best);
    for grain in GRAINS.into_iter().rev() {
        let all = |best: &Value| {
            let mut round = best.clone();
            for pointer in &pointers {
                if let (Some(rounded), Some(place)) = (rounded(best, pointer, grain), round.pointer_mut(pointer)) {
                    *place = json!(rounded.to_string());
                }
            }
            round
        };
        if !shrinker.keep(all)? {
            break;
        }
    }
    for pointer in &pointers {
        for grain in GRAINS {
            let Some(rounded) = rounded(&shrinker.best, pointer, grain) else { continue };
            if span_at(&shrinker.best, pointer) == Some(rounded)
                || shrinker.keep(|best| with(best, pointer, json!(rounded.to_string())))?
            {
                break;
            }
        }
    }
    Continue(())
}

/// Returns the duration at a pointer, rounded half up to a multiple of `grain`, or `None` if it is below `grain`.
fn rounded(scenario: &Value, pointer: &str, grain: Span) -> Option<Span> {
    let (nanos, grain) = (span_at(scenario, pointer)?.as_nanos(), grain.as_nanos());
    (nanos >= grain).then(|| Span::from_nanos((nanos + grain / 2) / grain * grain))
}

/// Returns the pointers to the start times and durations of faults and operations.
fn times(scenario: &Value) -> Vec<String> {
    let mut pointers = Vec::new();
    for (place, fault) in faults(scenario).enumerate() {
        for (kind, settings) in members(fault) {
            let names = members(settings).filter(|(name, value)| LENGTHS.contains(&&***name) && value.is_string());
            pointers.extend(names.map(|(name, _)| format!("/faults/{place}/{kind}/{name}")));
        }
    }
    for (name, client) in members(&scenario["clients"]) {
        let count = client["operations"]["script"].as_array().map_or(0, Vec::len);
        pointers.extend((0..count).map(|place| format!("/clients/{}/operations/script/{place}/at", escaped(name))));
    }
    pointers
}
