//! The Trace Event Format of Chrome, which Perfetto opens.
//!
//! | in the run | in the trace |
//! |---|---|
//! | service, client | process; all clients share one |
//! | replica | thread |
//! | event | complete slice (`X`) of at most a microsecond: shorter if the next event is closer, and without a length if another one has the same instant |
//! | operation | asynchronous span (`b`, `e`) of the category `operation`, and one with the id `OPERATION/N` for each of its calls |
//! | call between services, wait, delivery | asynchronous span of the category `request`, which names its operation |
//! | work of a processor | asynchronous span of the category `work` |
//! | fault | asynchronous span in the process `faults` |
//! | message | flow (`s`, `f`) from the slice that sent it to the one that it caused; if dropped, to a slice in the process `network` |
//!
//! Times are microseconds from the start of the run, with three digits.

use std::collections::BTreeMap;
use std::fmt;

use serde_json::{Value, json};

use partita_host::Tag;
use partita_kernel::{Gather, Time};

use super::file::{TraceFile, TracedFault};
use super::legs::Leg;
use super::reading::{Happening, Lane, TraceReading};
use super::stored_spans::LegKind;
use super::window::Window;

/// The maximum drawn length of an event, in nanoseconds. A slice with a length is easier to see and to attach an
/// arrow to.
const SHOWN_NS: u16 = 1_000;

/// The process of the network, and that of the faults; services and clients come after these.
const NETWORK: u32 = 1;
const FAULTS: u32 = 2;
const FIRST: u32 = 3;

/// Writes the trace as one JSON object.
pub(super) fn write(file: &TraceFile<'_>, window: Window, out: &mut fmt::Formatter<'_>) -> fmt::Result {
    let reading = TraceReading::new(file);
    let processes = Processes::of(file);
    let mut about = json!({ "scenario": file.header.scenario, "seed": file.header.seed, "clock": "simulated" });
    if let Some(truncated) = &file.header.truncated {
        about["truncated"] = json!(truncated);
    }
    write!(out, "{{\"displayTimeUnit\":\"ms\",\"otherData\":{about},\"traceEvents\":[")?;

    let events = processes.names(file).into_iter().chain(slices(&reading, &processes, window));
    let spans = operations(&reading, &processes, window);
    let spans = spans.chain(work(&reading, &processes, window)).chain(faults(file, window));
    for (number, event) in events.chain(spans).enumerate() {
        write!(out, "{}{event}", if number == 0 { "" } else { ",\n" })?;
    }
    out.write_str("]}\n")
}

/// Converts a time to microseconds with three decimals, so that no nanosecond is lost.
fn microseconds(time: Time) -> f64 {
    time.as_nanos() as f64 / 1e3
}

/// The process of each service, by name; clients are one.
struct Processes {
    services: BTreeMap<String, u32>,
    clients: u32,
    of_node: BTreeMap<u32, u32>,
}

impl Processes {
    fn of(file: &TraceFile<'_>) -> Self {
        let mut services = BTreeMap::new();
        for service in file.header.services.iter().flatten() {
            let next = FIRST + u32::try_from(services.len()).unwrap_or(u32::MAX - FIRST);
            services.entry(service.clone()).or_insert(next);
        }
        let clients = FIRST + u32::try_from(services.len()).unwrap_or(u32::MAX - FIRST);
        let process = |node| file.service(node).and_then(|service| services.get(service)).copied().unwrap_or(clients);
        Self { of_node: file.nodes().into_iter().map(|node| (node, process(node))).gather(), services, clients }
    }

    /// Process and thread of a lane.
    fn place(&self, lane: Lane) -> (u32, u64) {
        match lane {
            Lane::Node(node) => (self.of_node.get(&node).copied().unwrap_or(self.clients), u64::from(node) + 1),
            Lane::Network => (NETWORK, 1),
            Lane::Faults => (FAULTS, 1),
        }
    }

    fn names(&self, file: &TraceFile<'_>) -> Vec<Value> {
        let meta = |name: &str, pid: u32, tid: u64, key: &str, value: Value| json!({ "ph": "M", "name": name, "pid": pid, "tid": tid, "args": { key: value } });
        let mut events = Vec::new();
        let own = [("clients", self.clients, 0), ("faults", FAULTS, 1), ("network", NETWORK, 2)];
        let services = self.services.iter().map(|(name, &pid)| (name.as_str(), pid, pid));
        for (name, pid, order) in own.into_iter().chain(services) {
            events.push(meta("process_name", pid, 0, "name", json!(name)));
            events.push(meta("process_sort_index", pid, 0, "sort_index", json!(order)));
        }
        for &node in self.of_node.keys() {
            let (pid, tid) = self.place(Lane::Node(node));
            events.push(meta("thread_name", pid, tid, "name", json!(file.name(node))));
        }
        events.push(meta("thread_name", NETWORK, 1, "name", json!("dropped messages")));
        events.push(meta("thread_name", FAULTS, 1, "name", json!("faults")));
        events
    }
}

/// Returns a slice for each event, followed by the ends of its arrows. Viewers bind an arrow to the last slice before
/// it and sort longer slices first, so slices at the same instant have no length.
fn slices<'a>(
    reading: &'a TraceReading<'_>,
    processes: &'a Processes,
    window: Window,
) -> impl Iterator<Item = Value> + 'a {
    // The arrows are numbered from 1, in the order of the records at which they end.
    let mut arrows: Vec<usize> = reading.flights(window).map(|[_, to]| to.record).collect();
    arrows.sort_unstable();

    reading.happenings(window).zip(lengths(reading, window)).flat_map(move |(happening, length)| {
        let mut events = vec![slice(reading, processes, &happening, length)];
        let ends = std::iter::once((happening, "f")).chain(reading.consequences(happening).map(|to| (to, "s")));
        for (to, phase) in ends.filter(|(to, _)| !to.is_sending) {
            let Ok(arrow) = arrows.binary_search(&to.record) else { continue };
            let name = reading.message(to.record).map_or("message", |message| message.kind);
            events.push(end_of_arrow(processes, &happening, name, arrow + 1, phase));
        }
        events
    })
}

/// Returns the drawn length of each event in nanoseconds, cut off at the next event of its lane.
fn lengths(reading: &TraceReading<'_>, window: Window) -> Vec<u16> {
    let mut lengths: Vec<u16> = Vec::new();
    let mut last: BTreeMap<Lane, (usize, Time)> = BTreeMap::new();
    for (place, happening) in reading.happenings(window).enumerate() {
        lengths.push(SHOWN_NS);
        if let Some((before, at)) = last.insert(happening.lane, (place, happening.at)) {
            let gap = u16::try_from(happening.at.since(at).as_nanos()).unwrap_or(u16::MAX);
            lengths[before] = lengths[before].min(gap);
            lengths[place] = if gap == 0 { 0 } else { SHOWN_NS };
        }
    }
    lengths
}

fn slice(reading: &TraceReading<'_>, processes: &Processes, happening: &Happening, length: u16) -> Value {
    let (pid, tid) = processes.place(happening.lane);
    let record = reading.record(happening.record);
    let (kind, content) = reading.file.label(record);
    let what = if happening.is_sending { "send" } else { reading.tag(happening.record).map_or("?", Tag::name) };
    let name = if kind.is_empty() { what.to_owned() } else { format!("{what} {kind}") };
    json!({
        "ph": "X", "cat": what, "name": name, "pid": pid, "tid": tid,
        "ts": microseconds(happening.at), "dur": f64::from(length) / 1e3,
        "args": { "event": happening.record, "cause": record.cause, "content": content },
    })
}

/// Returns the flow event for the start or the end of a message.
fn end_of_arrow(processes: &Processes, happening: &Happening, name: &str, id: usize, phase: &str) -> Value {
    let (pid, tid) = processes.place(happening.lane);
    let mut end = json!({
        "ph": phase, "cat": "message", "name": name, "id": id, "pid": pid, "tid": tid,
        "ts": microseconds(happening.at),
    });
    if phase == "f" {
        end["bp"] = json!("e");
    }
    end
}

/// One asynchronous span: its beginning and its end.
fn span(category: &str, name: &str, id: &str, pid: u32, (start, end): (Time, Time), args: Value) -> [Value; 2] {
    let tid = 0;
    [
        json!({ "ph": "b", "cat": category, "name": name, "id": id, "pid": pid, "tid": tid,
            "ts": microseconds(start), "args": args }),
        json!({ "ph": "e", "cat": category, "name": name, "id": id, "pid": pid, "tid": tid, "ts": microseconds(end) }),
    ]
}

/// Operations and their calls. Each call has its own id, because hedged calls overlap.
fn operations<'a>(
    reading: &'a TraceReading<'_>,
    processes: &'a Processes,
    window: Window,
) -> impl Iterator<Item = Value> + 'a {
    let pid = processes.clients;
    let operations = &reading.file.header.operations;
    let spans = move |place: usize| {
        let operation = operations.get(place);
        let ends = operation.ends();
        let args = json!({ "request": operation.request, "outcome": operation.outcome, "reason": operation.reason, "degraded": operation.degraded });
        let name = operation.request.split(' ').next().unwrap_or("operation");
        let [begins, over] = span("operation", name, &operation.id, pid, ends, args);
        let mut events = vec![begins];
        let legs = reading.legs(&operation);
        for (attempt, leg) in (1..).zip(legs.iter().filter(|leg| leg.parent.is_none() && leg.kind == LegKind::Call)) {
            let name = format!("ask {}", reading.file.name(leg.peer));
            // Clamp the call to its operation, because an answer may arrive after the operation has ended.
            let ends = (leg.start.clamp(ends.0, ends.1), leg.end.clamp(ends.0, ends.1));
            let args = json!({ "operation": operation.id, "failure": leg.failure() });
            events.extend(span("operation", &name, &format!("{}/{attempt}", operation.id), pid, ends, args));
        }
        events.push(over);
        let is_inner = |leg: &Leg<'_>| match leg.kind {
            LegKind::Call => leg.parent.is_some(),
            kind => matches!(kind, LegKind::Wait | LegKind::Delivery),
        };
        for (place, leg) in legs.iter().enumerate().filter(|(_, leg)| is_inner(leg)) {
            let (node, peer) = (reading.file.name(leg.node), reading.file.name(leg.peer));
            let name = match leg.kind {
                LegKind::Call => format!("{node} asks {peer}"),
                LegKind::Wait => format!("{node} waits ({})", leg.said),
                _ => format!("{node} handles a message"),
            };
            let (id, (pid, _)) = (format!("{}.{place}", operation.id), processes.place(Lane::Node(leg.node)));
            let args = json!({ "operation": operation.id, "failure": leg.failure() });
            events.extend(span("request", &name, &id, pid, (leg.start, leg.end), args));
        }
        events
    };
    (0..operations.len()).filter(move |&place| window.overlaps(operations.head(place).ends())).flat_map(spans)
}

/// Returns a span for each job of a processor.
fn work<'a>(
    reading: &'a TraceReading<'_>,
    processes: &'a Processes,
    window: Window,
) -> impl Iterator<Item = Value> + 'a {
    let ends = (0..reading.file.len()).filter(|&number| reading.tag(number) == Some(Tag::WorkDone));
    let job = move |end: usize| {
        let begin = reading.file.cause(end)?;
        let (pid, _) = processes.place(Lane::Node(reading.record(end).fact.a));
        let name = format!("{} works", reading.file.name(reading.record(end).fact.a));
        let ends = (reading.time(begin), reading.time(end));
        window
            .overlaps(ends)
            .then(|| span("work", &name, &format!("work-{begin}"), pid, ends, json!({ "event": begin })))
    };
    ends.filter_map(job).flatten()
}

/// Returns a span for each fault. A fault that never ended lasts until the end of the trace.
fn faults(file: &TraceFile<'_>, window: Window) -> impl Iterator<Item = Value> {
    let spans = move |fault: &TracedFault| {
        let ends = file.span_of(fault).filter(|&ends| window.overlaps(ends))?;
        let targets: Vec<_> = fault.targets.iter().map(|&node| file.name(node)).collect();
        let args = json!({ "id": fault.id, "targets": targets });
        Some(span("fault", &fault.kind, &fault.id, FAULTS, ends, args))
    };
    file.header.faults.iter().filter_map(spans).flatten()
}
