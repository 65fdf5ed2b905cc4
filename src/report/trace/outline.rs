//! The tree of an operation as indented text.

use std::fmt::Write as _;

use super::file::TraceFile;
use super::ids::Identified;
use super::legs::Leg;
use super::operations::TraceOperation;
use super::reading::TraceReading;
use super::stored_spans::LegKind;

/// The deepest level that is indented further.
const DEEPEST: usize = 24;

impl TraceFile<'_> {
    /// The spans of the operations with these ids, one on each line with its start and its duration. Messages between replicas and the
    /// work of disks are left to the list of events.
    pub fn outlines(&self, ids: &[String]) -> String {
        let reading = TraceReading::new(self);
        let outline = |id: &String| {
            let identified = reading.identify(id)?;
            let marked = if let Identified::Call(number, ..) = identified { Some((number, &**id)) } else { None };
            let (Identified::Operation(operation) | Identified::Call(_, Some(operation))) = identified else {
                return Some(format!("{id} is a call of background work, which belongs to no operation.\n\n"));
            };
            Some(self.outline(&operation, &reading.legs(&operation), marked))
        };
        ids.iter().filter_map(outline).collect()
    }

    /// `marked` is the number of a call that is shown with its id.
    fn outline(&self, operation: &TraceOperation, legs: &[Leg<'_>], marked: Option<(u64, &str)>) -> String {
        let ((invoked, completed), TraceOperation { id, request, .. }) = (operation.ends(), operation);
        let outcome = match &operation.reason {
            Some(reason) => reason,
            None if operation.degraded => "degraded",
            None => "answered",
        };
        let mut text = format!("{id} {request}, at {invoked} for {}: {outcome}\n", completed.since(invoked));
        let mut depths = Vec::new();
        // Recorded spans come first, each below its parent.
        for (leg, span) in legs.iter().map_while(|leg| Some((leg, leg.span?))) {
            let depth = leg.parent.map_or(1, |parent| depths[parent] + 1);
            depths.push(depth);
            let (node, peer) = (self.name(leg.node), self.name(leg.peer));
            let operations = &self.header.operations;
            let owner = span.shared.filter(|&place| place < operations.len()).map(|place| operations.head(place));
            let words = match (leg.kind, owner) {
                (LegKind::Wait, Some(owner)) => format!("{node} waits for the work of {}", owner.id),
                (LegKind::Wait, None) => format!("{node} waits ({})", leg.said),
                (LegKind::Call, _) => match marked.filter(|&(number, _)| span.call == Some(number)) {
                    Some((_, id)) => format!("{node} calls {peer} (this is {id})"),
                    None => format!("{node} calls {peer}"),
                },
                (LegKind::Serve, _) => format!("{node} serves {}", leg.said),
                (LegKind::Delivery, _) => format!("{node} handles the message from {peer}"),
                (LegKind::Failure, _) => format!("{node} refuses"),
                (LegKind::Work | LegKind::Message | LegKind::Disk, _) => format!("{node} computes"),
            };
            let outcome = leg.failure().unwrap_or_else(|| span.outcome.clone());
            let (indent, colon) = ("  ".repeat(depth.min(DEEPEST)), if outcome.is_empty() { "" } else { ": " });
            let _ =
                writeln!(text, "{indent}{words}, at {} for {}{colon}{outcome}", leg.start, leg.end.since(leg.start));
        }
        text + "\n"
    }
}
