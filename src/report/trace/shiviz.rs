//! ShiViz's log: two lines per event, its description and then its node with the vector clock.
//!
//! These are the vector clocks of Fidge and Mattern: an event's clock is the element-wise maximum of its causes'
//! clocks, plus one on its own lane. So one clock is less than another exactly if its event happened before.
//!
//! The token that wakes a client belongs to no lane, so the sending appears on the client's lane instead. Otherwise
//! all clients would seem causally ordered. The host `+network` shows the fates of messages, and `+faults` the
//! faults.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};

use crate::visible;

use super::file::TraceFile;
use super::reading::{Lane, TraceReading};
use super::window::Window;

/// Writes the trace for ShiViz's default parser. ShiViz requires each host's clock to start at 1, so clocks count
/// only the events in the window.
pub(super) fn write(file: &TraceFile<'_>, window: Window, out: &mut fmt::Formatter<'_>) -> fmt::Result {
    // The format has no header, so the mark is an event of a host of its own.
    if let Some(words) = file.truncation() {
        writeln!(out, "The trace is {words}.\n(truncated) {{\"(truncated)\": 1}}")?;
    }

    let reading = TraceReading::new(file);
    let mut of_lanes: BTreeMap<Lane, VectorClock> = BTreeMap::new();
    // The clock of the cause of each happening that is still to come, such as the end of a message in flight.
    let mut of_causes: BTreeMap<(usize, bool), VectorClock> = BTreeMap::new();
    for happening in reading.happenings(window) {
        let clock = of_lanes.entry(happening.lane).or_default();
        for (lane, count) in of_causes.remove(&(happening.record, happening.is_sending)).unwrap_or_default() {
            let known = clock.entry(lane).or_default();
            *known = count.max(*known);
        }
        *clock.entry(happening.lane).or_default() += 1;
        for next in reading.consequences(happening).filter(|next| window.contains(next.at)) {
            of_causes.insert((next.record, next.is_sending), clock.clone());
        }

        let said = reading.words(&happening);
        let (said, own) = (said.split_whitespace().collect::<Vec<_>>().join(" "), host(file, happening.lane));
        let entries: Vec<_> =
            clock.iter().map(|(&lane, count)| format!("\"{}\": {count}", host(file, lane))).collect();
        writeln!(out, "{} ({})\n{own} {{{}}}", visible(&said), happening.at, entries.join(", "))?;
    }
    Ok(())
}

/// For each lane, the number of its events that happened before an event, including that event itself.
type VectorClock = BTreeMap<Lane, u64>;

/// Returns a lane's host name for ShiViz: one word that needs no escaping in JSON. Bytes other than letters, digits
/// and `_-.` are percent-encoded, so distinct names stay distinct.
fn host(file: &TraceFile<'_>, lane: Lane) -> String {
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
