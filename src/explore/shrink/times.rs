//! Shrinking of times: shorter runs, shorter faults, rounder numbers.

use std::ops::ControlFlow::{self, Break, Continue};

use serde_json::{Value, json};

use partita_kernel::{Span, Time};

use partita_scenario::settings::{IndexedSetting, Role};

use super::edit::{SHORTEST, span, span_at, with};
use super::measure::coarse;
use super::roles::{is_time_of, times};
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
pub(super) fn end_at(shrinker: &mut Shrinker<'_>, end: Span) -> ControlFlow<(), bool> {
    if shrinker.is_over() {
        return Break(());
    }
    let ended = ended_at(&shrinker.index(), end, shrinker.preserved.shortest);
    Continue(ended == shrinker.best || shrinker.keep(|_| ended.clone())?)
}

/// Returns a scenario without the operations and faults that start at or after `end`. Its duration is at least `shortest`.
fn ended_at(index: &IndexedSetting<'_>, end: Span, shortest: Span) -> Value {
    let mut ended = index.retime(&|_, setting, time| (!setting.is(Role::Start) || time < end).then_some(time));
    shorten_duration(&mut ended, end.max(shortest));
    ended
}

pub(super) fn shorten_duration(scenario: &mut Value, duration: Span) {
    if span(&scenario["duration"]).is_some_and(|longer| duration < longer) {
        scenario["duration"] = json!(duration.to_string());
    }
}

/// Removes idle time at the start, then shortens faults and message delays while the failure stays the same.
pub(super) fn shorten(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    let mut idle = shrinker.index().with_role(Role::Start).filter_map(IndexedSetting::span).min().unwrap_or_default();
    let shortest = shrinker.preserved.shortest;
    while idle >= Span::from_millis(10) {
        let mut earlier = shrinker
            .index()
            .retime(&|_, setting, time| Some(if setting.is(Role::Start) { time - idle } else { time }));
        let duration = span_at(&earlier, "/duration").unwrap_or_default();
        shorten_duration(&mut earlier, (duration - idle).max(shortest));
        if shrinker.keep(|_| earlier.clone())? {
            break;
        }
        idle = Span::from_nanos(idle.as_nanos() / 2);
    }

    let lengths: Vec<_> =
        times(&shrinker.index()).filter(|(it, _)| !it.is(Role::Start)).map(|(it, _)| it.pointer.clone()).collect();
    for pointer in lengths {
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
    let pointers: Vec<_> = times(&shrinker.index()).map(|(it, _)| it.pointer.clone()).collect();
    for grain in GRAINS.into_iter().rev() {
        let round = shrinker.index().retime(&|event, setting, time| {
            Some(rounded(time, grain).filter(|_| is_time_of(event, setting)).unwrap_or(time))
        });
        if !shrinker.keep(|_| round.clone())? {
            break;
        }
    }
    for pointer in &pointers {
        for grain in GRAINS {
            let Some(rounded) = span_at(&shrinker.best, pointer).and_then(|time| rounded(time, grain)) else {
                continue;
            };
            if span_at(&shrinker.best, pointer) == Some(rounded)
                || shrinker.keep(|best| with(best, pointer, json!(rounded.to_string())))?
            {
                break;
            }
        }
    }
    Continue(())
}

/// Returns a duration, rounded half up to a multiple of `grain`, or `None` if it is below `grain`.
fn rounded(time: Span, grain: Span) -> Option<Span> {
    let (nanos, grain) = (time.as_nanos(), grain.as_nanos());
    (nanos >= grain).then(|| Span::from_nanos((nanos + grain / 2) / grain * grain))
}
