//! The optional records of a run, and the memory that they may take.
//!
//! The trace and the record of requests get the memory that the run itself leaves of its limit. When that is spent, they are dropped,
//! the trace first, and the run goes on. A part of a record would falsify the counts and loads in explanations, so nothing of it stays.
//! A replay can record [an excerpt](super::excerpt) instead.

use partita_kernel::Trace;

use super::excerpt::RecordSink;
use crate::Simulation;
use crate::calls::kept::KeptCalls;

/// The optional records of a run besides its trace, and the rules for all of them.
#[derive(Clone, Copy, Debug, Default)]
pub struct OptionalRecords {
    /// Whether the spans of requests are kept.
    pub requests: bool,
    /// Whether every call is kept as long as the spans are.
    pub calls_with_requests: bool,
    /// Whether every call is kept as long as the trace is.
    pub calls_with_trace: bool,
    /// Whether labels are formatted even without a trace, so that the side effects of `Debug` take place.
    pub formats_labels: bool,
    /// The length beyond which the trace is dropped even if it fits.
    pub longest_trace: Option<usize>,
    /// Whether the run ends at its memory limit instead of dropping a record.
    pub are_required: bool,
}

impl Simulation {
    /// Chooses the optional records, before the first step.
    pub fn keep_records(&mut self, records: OptionalRecords) {
        self.records = records;
        self.core.spans = records.requests.then(Box::default);

        if records.formats_labels && !self.core.trace.is_keeping() {
            self.core.trace.replace_records(Trace::keeping());
            self.core.sink = RecordSink::Nowhere;
        }
        self.core.calls.kept.keeps_optional = self.wants_every_call();
        self.core.calls.kept.keeps_empty_polls = records.calls_with_trace && self.keeps_whole_trace();
    }

    /// Keeps no log of the sent messages beside the trace. With that log, every message takes the slow path of faulty links.
    pub fn omit_message_log(&mut self) {
        self.core.network.faults.drop_log();
    }

    /// Keeps no calls and no spans, for a replay that is not judged. It has no memory limit, because it needs less than its run.
    pub fn become_replay(&mut self) {
        self.core.calls.kept = KeptCalls::default();
        self.keep_records(OptionalRecords::default());
        self.memory_limit = u64::MAX;
    }

    /// If the record of requests was dropped, returns the memory that it would need by now.
    pub fn size_of_dropped_requests(&self) -> Option<u64> {
        self.usage.dropped_bytes_per_event.map(|bytes| bytes.saturating_mul(self.events))
    }

    /// Drops optional records until the run is within its memory limit.
    pub(crate) fn make_room(&mut self) {
        // A run that is refused before its first event keeps its empty trace.
        if self.records.are_required || self.memory_limit == 0 {
            return;
        }

        let is_too_long = self.records.longest_trace.is_some_and(|most| self.core.trace.records().len() > most);
        if self.keeps_whole_trace() && (is_too_long || self.footprint().total() > self.memory_limit) {
            self.drop_trace();
            self.drop_unwanted_calls();
        }

        let footprint = self.footprint();
        if footprint.total() > self.memory_limit && footprint.requests > 0 {
            self.usage.dropped_bytes_per_event = Some(footprint.requests.div_ceil(self.events.max(1)));
            self.core.spans = None;
            self.drop_unwanted_calls();
        }
    }

    fn drop_trace(&mut self) {
        let core = &mut self.core;
        core.trace.replace_records(if self.records.formats_labels { Trace::keeping() } else { Trace::counting() });
        core.sink = RecordSink::Nowhere;
        core.calls.kept.keeps_empty_polls = false;
        core.network.faults.drop_log();
        core.readings = Default::default();
        core.remarks = Vec::new();
    }

    fn drop_unwanted_calls(&mut self) {
        if !self.wants_every_call() {
            self.core.calls.kept.drop_optional();
        }
    }

    const fn wants_every_call(&self) -> bool {
        self.records.calls_with_trace && self.keeps_whole_trace()
            || self.records.calls_with_requests && self.core.spans.is_some()
    }

    const fn keeps_whole_trace(&self) -> bool {
        self.core.trace.is_keeping() && matches!(self.core.sink, RecordSink::Trace)
    }
}
