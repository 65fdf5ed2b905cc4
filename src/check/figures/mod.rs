//! Figures: the measurements of every run, whatever its hypothesis.
//!
//! A built-in figure is a row of `catalog.rs` and its computation. The figures that follow from a history are computed here; those
//! that need the host's measures are computed in `scenario/observe/`.

mod catalog;
mod clients;
mod data;
mod performance;
mod spec;

use partita_kernel::Span;
use partita_load::Latencies;

pub use clients::{ServedByPhase, ServedCounts, figures_of_part, load_figures, served_by_phase};
pub use data::service_figures;
pub use performance::{MeasuredTime, mean_latency_of, performance_figures};
pub use spec::{ColumnPlace, Concern, CountedBy, FigureExtent, FigureSpec, FigureSymptom, FigureUnit};

/// A named measurement of a run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Figure {
    /// Its name, such as `availability`, `latency_p99` or `stale_reads`.
    pub name: &'static str,
    /// The client or service that was measured, and the phase.
    pub subject: Subject,
    /// The measured value.
    pub quantity: Quantity,
}

impl Figure {
    /// Whether the figure is a duration, even if there was nothing to measure.
    #[must_use]
    pub fn is_time(&self) -> bool {
        FigureSpec::unit_of(self.name) == Some(FigureUnit::Time)
    }
}

/// The durations from which some quantiles come, such as the latencies of one client. A sweep pools them over its runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Population {
    /// The name of any of its quantiles, such as `read_latency_p50`.
    pub figure: &'static str,
    pub subject: Subject,
    pub answered: Latencies,
    pub unanswered: u64,
}

/// The clients or the service that a figure is about.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Subject {
    /// All clients, without the warm-up.
    Run,
    /// One client, without the warm-up.
    Client(String),
    /// One client, while a fault lasted.
    ClientDuringFaults(String),
    /// One service: its data in the whole run, its load without the warm-up.
    Service(String),
}

/// The value of a figure.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Quantity {
    /// A count.
    Count(u64),
    /// A share, in parts per billion.
    Share(u64),
    /// A duration.
    Time(Span),
    /// A wait that never ended.
    Never,
    /// There was nothing to measure.
    Nothing,
}
