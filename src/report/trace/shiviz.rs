//! ShiViz's log: two lines per event, its description and then its node with the vector clock.
//!
//! These are the vector clocks of Fidge and Mattern: an event's clock is the element-wise maximum of its causes'
//! clocks, plus one on its own lane. So one clock is less than another exactly if its event happened before.
//!
//! The token that wakes a client belongs to no lane, so the sending appears on the client's lane instead. Otherwise
//! all clients would seem causally ordered. The host `+network` shows the fates of messages, and `+faults` the
//! faults.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use crate::visible;

use super::file::TraceFile;
use super::reading::{Lane, TraceReading};
use super::window::Window;

/// Writes the trace for ShiViz's default parser. ShiViz requires each host's clock to start at 1, so clocks count
/// only the events in the window.
pub(super) fn write(file: &TraceFile, window: Window) -> String {
    let reading = TraceReading::new(file);
    let (happenings, _) = window.cut(reading.happenings());
    let causes: Vec<_> = happenings.iter().map(|happening| (happening.lane, happening.causes.as_slice())).collect();

    // The format has no header, so the mark is an event of a host of its own.
    let mark = |words| format!("The trace is {words}.\n(truncated) {{\"(truncated)\": 1}}\n");
    let mut text = file.truncation().map(mark).unwrap_or_default();
    for (happening, clock) in happenings.iter().zip(clocks(&causes)) {
        let said = reading.words(happening);
        let (said, own) = (said.split_whitespace().collect::<Vec<_>>().join(" "), host(file, happening.lane));
        let entries: Vec<_> =
            clock.iter().map(|(&lane, count)| format!("\"{}\": {count}", host(file, lane))).collect();
        let _ = writeln!(text, "{} ({})\n{own} {{{}}}", visible(&said), happening.at, entries.join(", "));
    }
    text
}

/// For each lane, the number of its events that happened before an event, including that event itself.
pub(super) type VectorClock = BTreeMap<Lane, u64>;

/// Computes the vector clocks of events, each given by its lane and the indices of its causes.
pub(super) fn clocks(events: &[(Lane, &[usize])]) -> Vec<VectorClock> {
    let mut last: BTreeMap<Lane, usize> = BTreeMap::new();
    let mut clocks: Vec<VectorClock> = Vec::with_capacity(events.len());
    for (place, &(lane, causes)) in events.iter().enumerate() {
        let mut clock = last.insert(lane, place).map(|before| clocks[before].clone()).unwrap_or_default();
        for &cause in causes {
            for (&other, &count) in &clocks[cause] {
                let known = clock.entry(other).or_default();
                *known = count.max(*known);
            }
        }
        *clock.entry(lane).or_default() += 1;
        clocks.push(clock);
    }
    clocks
}

/// Returns a lane's host name for ShiViz: one word that needs no escaping in JSON. Bytes other than letters, digits
/// and `_-.` are percent-encoded, so distinct names stay distinct.
fn host(file: &TraceFile, lane: Lane) -> String {
    let node = match lane {
        Lane::Node(node) => node,
        // No node's name begins with `+`, once it is escaped.
        Lane::Network => return "+network".to_owned(),
        Lane::Faults => return "+faults".to_owned(),
    };
    let mut word = String::new();
    for byte in file.name(node).bytes() {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'_' | b'-' | b'.' => word.push(char::from(byte)),
            other => {
                let _ = write!(word, "%{other:02X}");
            }
        }
    }
    word
}
