//! Traces: their file, their description in words, and exports for other tools.
//!
//! Every export starts from a [`TraceFile`], so a saved trace converts to exactly what `run --trace` would have
//! written. `reading` indexes the records (messages, calls, causes), `legs` builds the parts of one operation,
//! and each format has its own file.
//!
//! An export is many times as large as its trace, so it is produced while it is written, and never kept.

mod chrome;
mod difference;
mod dot;
mod error_types;
mod file;
mod ids;
mod inferred_legs;
mod jsonl;
mod legs;
mod operations;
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
pub use file::{TraceFile, trace_file, write_trace_file};
pub(super) use legs::Leg;
pub(super) use operations::traced_operations;
pub use select::Selection;
pub use why::why;
use window::Window;
pub(super) use words::clock_change;

use std::fmt::{self, Display};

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
    pub fn write(self, file: &TraceFile<'_>) -> String {
        self.text_between(file, Time::ZERO, None).to_string()
    }

    /// Returns the part of a trace from `from` on, and before `until` if that is given, as a text that is produced while it is
    /// formatted. Operations and faults that overlap the window are included whole.
    pub fn text_between(self, file: &TraceFile<'_>, from: Time, until: Option<Time>) -> impl Display {
        let window = Window { from, until };
        fmt::from_fn(move |out| match self {
            Self::Jsonl => Selection { from, until, ..Selection::default() }.jsonl(file).fmt(out),
            Self::Chrome => chrome::write(file, window, out),
            Self::Otlp => otlp::write(file, window, out),
            Self::Shiviz => shiviz::write(file, window, out),
            Self::Dot => out.write_str(&dot::write(file, window)),
        })
    }
}

#[cfg(test)]
mod tests;
