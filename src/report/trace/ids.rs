//! The lookup of the ids that reports print: `shoppers-17` for a client's operation, `api-0-502` for a call of a service.

use std::borrow::Cow;

use super::operations::TraceOperation;
use super::reading::TraceReading;

/// The meaning of an id.
pub(super) enum Identified<'a> {
    Operation(Cow<'a, TraceOperation>),
    /// A call of a replica, with its number and the operation for which it was made. Background work has no operation.
    Call(u64, Option<Cow<'a, TraceOperation>>),
}

impl<'a> TraceReading<'a> {
    pub(super) fn identify(&self, id: &str) -> Option<Identified<'a>> {
        let operations = &self.file.header.operations;
        if let Some(place) = operations.heads().position(|operation| operation.id == id) {
            return Some(Identified::Operation(operations.get(place)));
        }
        let (caller, number) = id.rsplit_once('-')?;
        let number = number.parse().ok().filter(|&number| self.operation_of(number).is_none())?;
        let call = self.call(number).unwrap_or_default();
        let is_caller = |node: u32| self.file.name(node) == caller;
        let has_call = |operation: &Cow<'_, TraceOperation>| {
            operation.spans.iter().flatten().any(|span| span.call == Some(number) && is_caller(span.at.0))
        };
        let operation = operations.iter().find(has_call);
        let is_sender = |record: usize| is_caller(self.record(record).fact.b);
        let is_known = operation.is_some() || call.request.or(call.lost_request).is_some_and(is_sender);
        is_known.then_some(Identified::Call(number, operation))
    }
}
