//! The whole bytes of the segments in a trace, whose labels quote only the first ones.

use std::sync::Arc;

use super::segment::{Segment, SegmentContent};
use crate::Simulation;
use crate::calls::call_packet::CallPacket;
use crate::core::Core;
use crate::event::Body;

/// Later segments are known only by their labels.
const MOST_BYTES: usize = 64 << 20;

#[derive(Clone, Debug)]
pub struct TracedPayload {
    /// The record of its arrival or its loss.
    pub record: usize,
    /// For TCP, its connection, whether it is from the server, and the position of its first byte.
    pub place: Option<(u64, bool, u64)>,
    pub bytes: Arc<[u8]>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Payloads {
    kept: Vec<TracedPayload>,
    bytes: usize,
}

impl Core {
    /// Keeps the bytes of a packet for the next record, if it is a segment and the run keeps its trace.
    pub(crate) fn keep_payload(&mut self, body: Body) {
        if let (Body::Segment(slot), Some(_)) = (body, self.next_kept_record())
            && let CallPacket::Segment(segment) = self.posts.get(slot)
        {
            self.keep_payload_of(&segment.clone());
        }
    }

    pub(super) fn keep_payload_of(&mut self, segment: &Segment) {
        let Some(record) = self.next_kept_record() else { return };
        let (place, payload) = match &segment.content {
            SegmentContent::Bytes { position, payload, .. } => {
                (Some((segment.connection, segment.is_from_server, *position)), payload)
            }
            SegmentContent::Datagram { payload, .. } => (None, payload),
            _ => return,
        };

        let payloads = &mut self.tcp.stacks.payloads;
        payloads.bytes += payload.0.len() + size_of::<TracedPayload>();
        if !payload.0.is_empty() && payloads.bytes <= MOST_BYTES {
            payloads.kept.push(TracedPayload { record, place, bytes: Arc::clone(&payload.0) });
        }
    }
}

impl Simulation {
    pub fn take_payloads(&mut self) -> Vec<TracedPayload> {
        std::mem::take(&mut self.core.tcp.stacks.payloads).kept
    }
}
