//! The time that each operation has spent in waiting lines.

use partita_host::SpanKind;
use partita_kernel::Span;

use super::explainer::Explainer;
use crate::explain::facts::time::TimeUse;

/// Sleeps, backoffs and the network are no waits: they take as long without any other request.
const WAITS: [SpanKind; 8] = [
    SpanKind::SessionWait,
    SpanKind::GuardWait,
    SpanKind::EntryWait,
    SpanKind::HostWait,
    SpanKind::CoreWait,
    SpanKind::LockWait,
    SpanKind::SharedWait,
    SpanKind::Queued,
];

impl Explainer<'_> {
    /// Returns the waits on the critical path of each operation of the history, or `None` for one without a record.
    pub(crate) fn waiting_times(&self) -> Vec<Option<Span>> {
        let history = self.run.history();
        let roots: Vec<_> = history.clients.iter().map(|client| self.trees.roots_of(client)).collect();
        let operations = history.operations.iter();
        operations.map(|it| Some(self.waiting_time(roots[it.client as usize](it.number)?))).collect()
    }

    fn waiting_time(&self, root: usize) -> Span {
        let path = self.critical_path(root);
        let waits =
            path.iter().filter(|segment| matches!(segment.used, TimeUse::Within(kind) if WAITS.contains(&kind)));
        waits.fold(Span::ZERO, |sum, segment| sum + segment.length())
    }
}
