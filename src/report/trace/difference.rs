//! The first difference between two traces.

use std::fmt::Write as _;

use partita_check::counted;
use partita_kernel::Record;

use super::file::TraceFile;

/// How many causes of an event are shown.
const CAUSES: usize = 6;

/// Describes the first event at which two traces differ, with its causes on both sides. Returns `None` if they are
/// equal, which a truncated trace never is.
pub fn difference(one: &TraceFile<'_>, other: &TraceFile<'_>) -> Option<String> {
    let first = Record::first_difference(one.records(), other.records());
    let comparable = known_start(one).min(known_start(other));
    if comparable < usize::MAX && first.is_none_or(|first| first >= comparable) {
        return Some(of_truncated(one, other));
    }

    let first = first?;
    let at = one.records().get(first).or(other.records().get(first)).map(|record| record.fact.time);
    let equal = if first == 1 {
        "The first event is equal".to_owned()
    } else {
        format!("The first {first} events are equal")
    };
    let mut text = match at {
        Some(at) => format!("{equal}; the runs differ from {at} on.\n"),
        None => format!("{equal}.\n"),
    };
    for (side, trace) in [("first", one), ("second", other)] {
        let _ = writeln!(text, "\n{side}:");
        if first >= trace.len() {
            let _ = writeln!(text, "  the trace ends after {}", counted(trace.len(), "event"));
            continue;
        }
        let causes = std::iter::successors(Some(first), |&number| trace.cause(number));
        let mut chain: Vec<_> = causes.take(CAUSES).collect();
        chain.reverse();
        for number in chain {
            let mark = if number == first { '>' } else { ' ' };
            let fact = &trace.records()[number].fact;
            let (words, payload) = (trace.words(number), fact.payload);
            let _ = writeln!(text, "{mark} event {number} at {}: {words} (payload {payload:016x})", fact.time);
        }
    }
    Some(text)
}

/// Returns the number of events from the start of its run that a trace knows. A whole trace also knows that no more follow.
fn known_start(trace: &TraceFile<'_>) -> usize {
    match &trace.header.truncated {
        None => usize::MAX,
        Some(window) if window.from_ns > 0 => 0,
        Some(window) => {
            trace.records().partition_point(|it| window.until_ns.is_none_or(|until| it.fact.time.as_nanos() < until))
        }
    }
}

fn of_truncated(one: &TraceFile<'_>, other: &TraceFile<'_>) -> String {
    let mut text = String::new();
    for (side, trace) in [("first", one), ("second", other)] {
        text.extend(trace.truncation().map(|words| format!("The {side} trace is {words}.\n")));
    }

    text + if one.run_digest() == other.run_digest() {
        "The runs have the same digest, but their events cannot all be compared.\n"
    } else {
        "The runs have different digests, but the traces do not show the first event that differs.\n"
    }
}
