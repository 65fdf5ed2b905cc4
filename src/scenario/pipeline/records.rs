//! The choice of a run's optional records. None of them changes its verdict, its figures or its digest.
//!
//! A long run that holds never uses its record of requests, so it starts without one. Short runs always keep it,
//! because a protocol's own log output would otherwise appear twice. A refuted run is also simulated again after its
//! faults are tested: only then is it known which faults mattered, and another run is simpler than editing sentences.

use partita_host::OptionalRecords;
use partita_kernel::Time;

use crate::model::scenario::Scenario;
use crate::run::deploy::RunOptions;

/// The page of a run with more records shows a window of them. Up to this length it shows a sample of the whole trace.
const LONGEST_TRACE_OF_PAGE: usize = 1_500_000;

/// The records that the outputs of a run need.
#[derive(Clone, Copy, Debug, Default)]
pub struct WantedRecords {
    /// Whether the requests are recorded, for causes. Without them, a trace is always an excerpt.
    pub requests: bool,
    /// Whether a page will show the trace, with charts of the whole run.
    pub page: bool,
    /// Whether as much of the trace is wanted as fits.
    pub export: bool,
    /// Whether the operations will be written as a script.
    pub script: bool,
    /// The start of the excerpt, if the whole trace is too large. By default it is shortly before the first violation.
    pub from: Option<Time>,
}

impl WantedRecords {
    /// The records that explain a run.
    pub const CAUSES: Self = Self { requests: true, page: false, export: false, script: false, from: None };

    pub(super) const fn of(options: RunOptions) -> Self {
        Self { export: options.keep_trace, from: Some(Time::ZERO), ..Self::CAUSES }
    }

    /// Whether a trace is among them.
    #[must_use]
    pub const fn has_trace(self) -> bool {
        self.page || self.export
    }

    pub(super) const fn options(self, seed: u64) -> RunOptions {
        RunOptions { seed, keep_trace: self.requests && self.has_trace() }
    }

    pub(super) fn for_host(self, scenario: &Scenario) -> OptionalRecords {
        OptionalRecords {
            calls_with_trace: self.has_trace() && scenario.is_about_calls(),
            formats_labels: self.has_trace() && scenario.has_own_kinds,
            longest_trace: (!self.export).then_some(LONGEST_TRACE_OF_PAGE),
            ..scenario.optional_records(self.requests)
        }
    }
}
