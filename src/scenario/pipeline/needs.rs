//! What the caller of a run will read. No optional record changes the verdict, the figures or the digest.
//!
//! A long run that holds never uses its record of requests, so it starts without one. Short runs always keep it,
//! because a protocol's own log output would otherwise appear twice. A refuted run is also simulated again after its
//! faults are tested: only then is it known which faults mattered, and another run is simpler than editing sentences.

use partita_host::OptionalRecords;
use partita_kernel::{Span, Time};

use crate::model::scenario::Scenario;
use crate::run::active::ActiveRun;

/// The page of a run with more records shows a window of them. Up to this length it shows a sample of the whole trace.
const LONGEST_TRACE_OF_PAGE: usize = 1_500_000;

/// What the caller of [`Scenario::run_with`] needs, besides the verdict.
#[derive(Clone, Copy)]
pub struct Needs<'a> {
    /// Whether the run has its notes and its resolved scenario. Causes also need `requests`.
    pub explanations: bool,
    /// Whether the run has the hash of its final state.
    pub final_state: bool,
    /// Whether the requests are recorded. Without them, the trace of a run with explanations is always an excerpt.
    pub requests: bool,
    /// Whether the run has the waiting time of each operation, which also takes `requests`.
    pub waiting_times: bool,
    /// Whether a page will show the trace, with charts of the whole run.
    pub page: bool,
    /// Whether as much of the trace is wanted as fits.
    pub export: bool,
    /// The start of the excerpt, if the whole trace is too large. By default it is shortly before the first violation.
    pub from: Option<Time>,
    /// Whether a refuted run has the data folders of its real processes.
    pub data_folders: bool,
    /// Whether the operations will be written as a script.
    pub script: bool,
    /// The width of the buckets, if the run is to have the series of all replicas up to the end of the load.
    pub series: Option<Span>,
    /// Whether the run ends at its memory limit, instead of dropping a record.
    pub requires_records: bool,
    /// Whether a user's own kind formats each record even without a trace. A recheck does so, since `Debug` may have side effects.
    pub formats_labels: bool,
    /// The names of the only checks that will be read. The run skips its epilogue if that cannot change any of them, and the checks
    /// of the final state are then inconclusive if something is open.
    pub only_checks: Option<&'a [&'a str]>,
    /// The names of the only figures that will be read, through [`Run::figure`](crate::Run::figure). The run computes others only as
    /// far as its checks need them.
    pub only_figures: Option<&'static [&'static str]>,
    /// Whether a run that is cancelled is returned as far as it came, instead of an error.
    pub accepts_cancelled_run: bool,
    /// Gets the simulated time as the run advances.
    pub watch: &'a (dyn Fn(Time) + Sync),
    /// Is called on entering and on leaving the code in which a panic refutes the run. On a target that cannot catch panics, a panic
    /// hook can then give the same verdict.
    pub is_simulating: fn(bool),
}

impl Needs<'_> {
    /// Only the verdict and the figures, which are all that a row of a sweep needs.
    pub const FIGURES: Self = Self {
        explanations: false,
        final_state: false,
        requests: false,
        waiting_times: false,
        page: false,
        export: false,
        from: None,
        data_folders: false,
        script: false,
        series: None,
        requires_records: false,
        formats_labels: false,
        only_checks: None,
        only_figures: None,
        accepts_cancelled_run: false,
        watch: &|_| (),
        is_simulating: |_| (),
    };

    /// Only the verdict and its checks.
    pub const VERDICT: Self = Self { only_figures: Some(&[]), ..Self::FIGURES };

    /// The figures and the trees of all requests, which count towards the memory limit.
    pub const REQUESTS: Self = Self { requests: true, requires_records: true, ..Self::FIGURES };

    /// Everything that explains a run, without a trace.
    pub const CAUSES: Self = Self { explanations: true, final_state: true, requests: true, ..Self::FIGURES };

    /// Returns the needs of [`Scenario::run`]: the causes, and the trace from its start if that is kept.
    pub const fn of_full_run(keep_trace: bool) -> Self {
        Self { export: keep_trace, from: Some(Time::ZERO), ..Self::CAUSES }
    }

    /// Whether a trace is needed.
    pub const fn has_trace(self) -> bool {
        self.page || self.export
    }

    /// Whether single operations are read, so that the history must not be folded.
    pub(super) const fn reads_operations(self) -> bool {
        self.requests || self.script || self.has_trace()
    }

    /// Whether the run records or samples anything beyond what its verdict and its figures need.
    pub(super) const fn has_optional_records(self) -> bool {
        self.explanations
            || self.requests
            || self.has_trace()
            || self.script
            || self.series.is_some()
            || self.requires_records
            || self.formats_labels
    }

    /// Tells the host and the clients which records to keep, before the first step.
    pub(super) fn choose_records(self, active: &mut ActiveRun<'_>) {
        active.simulation.keep_records(self.records(active.scenario));
        active.simulation.keep_misuse(self.explanations);

        let is_tour = active.scenario.tour.is_some();
        if !(is_tour || self.requests || self.script || self.explanations && self.has_trace()) {
            active.load.omit_details();
        }

        // A page reads the log of messages only to name those that faults have singled out.
        if self.page && !self.export && !is_tour && !active.injector.has_message_faults() {
            active.simulation.omit_message_log();
        }
    }

    /// Returns the records that the host keeps for the scenario that the seed has drawn.
    fn records(self, scenario: &Scenario) -> OptionalRecords {
        OptionalRecords {
            requests: self.requests,
            calls_with_requests: self.requests && self.explanations && scenario.explains_by_calls(),
            calls_with_trace: self.has_trace() && scenario.is_about_calls(),
            formats_labels: scenario.has_own_kinds && (self.formats_labels || self.explanations && self.has_trace()),
            longest_trace: (!self.export).then_some(LONGEST_TRACE_OF_PAGE),
            are_required: self.requires_records,
        }
    }
}
