//! Traces: their file, their description in words, and exports for other tools.
//!
//! Every export starts from a [`TraceFile`], so a saved trace converts to exactly what `run --trace` would have
//! written. `reading` indexes the records once (messages, calls, causes), `legs` builds the parts of one operation,
//! and each format has its own file.
//!
//! The cost of this design is that `run --trace` encodes its trace and decodes it again.

mod chrome;
mod difference;
mod dot;
mod error_types;
mod file;
mod ids;
mod inferred_legs;
mod jsonl;
mod legs;
mod otlp;
mod outline;
mod payloads;
mod reading;
mod select;
mod shiviz;
mod stored_spans;
mod why;
mod window;
mod words;

pub use difference::difference;
pub(super) use file::traced_operations;
pub use file::{TraceFile, trace_file};
pub(super) use legs::Leg;
pub use select::Selection;
pub use why::why;
use window::Window;
pub(super) use words::clock_change;

use partita_kernel::Time;

/// An export format of a trace.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TraceForm {
    /// Partita's own JSONL, described in `docs/reference/trace-format.md`.
    Jsonl,
    /// The Trace Event Format of Chrome, which Perfetto opens.
    Chrome,
    /// Spans of OpenTelemetry, as OTLP writes them in JSON: Jaeger and others open them.
    Otlp,
    /// Events with vector clocks, for ShiViz.
    Shiviz,
    /// The topology, for Graphviz.
    Dot,
}

impl TraceForm {
    /// Every form.
    pub const ALL: [Self; 5] = [Self::Jsonl, Self::Chrome, Self::Otlp, Self::Shiviz, Self::Dot];

    /// Returns the format's name on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Jsonl => "jsonl",
            Self::Chrome => "chrome",
            Self::Otlp => "otlp",
            Self::Shiviz => "shiviz",
            Self::Dot => "dot",
        }
    }

    /// The form of this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|form| form.name() == name)
    }

    /// A trace in this form.
    pub fn write(self, file: &TraceFile) -> String {
        self.write_between(file, Time::ZERO, None)
    }

    /// Writes the part of a trace from `from` on, and before `until` if that is given. Operations and faults that
    /// overlap the window are included whole.
    pub fn write_between(self, file: &TraceFile, from: Time, until: Option<Time>) -> String {
        let window = Window { from, until };
        match self {
            Self::Jsonl => jsonl::write(file, &Selection { from, until, ..Selection::default() }),
            Self::Chrome => chrome::write(file, window),
            Self::Otlp => otlp::write(file, window),
            Self::Shiviz => shiviz::write(file, window),
            Self::Dot => dot::write(file, window),
        }
    }
}

#[cfg(test)]
mod tests;
