//! The first difference between two traces.

use std::fmt::Write as _;

use crate::check::counted;

use super::file::TraceFile;

/// How many causes of an event are shown.
const CAUSES: usize = 6;

/// Describes the first event at which two traces differ, with its causes on both sides. Returns `None` if they are
/// equal.
#[must_use]
pub fn difference(one: &TraceFile, other: &TraceFile) -> Option<String> {
    let first = one.trace.first_difference(&other.trace)?;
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
