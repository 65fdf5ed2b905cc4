//! The bytes of the segments in a trace, and the search for a text in them.

use std::collections::BTreeMap;

use partita_host::TracedPayload;
use serde::{Deserialize, Serialize};

/// A match is shown with this many bytes on each side.
const CONTEXT: usize = 40;

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(super) struct StoredPayload {
    event: usize,
    /// For TCP, its connection, whether it is from the server, and the position of its first byte.
    place: Option<(u64, bool, u64)>,
    /// One character for each byte, as in Latin-1.
    bytes: String,
}

impl StoredPayload {
    pub(super) fn of(payload: &TracedPayload) -> Self {
        let bytes = payload.bytes.iter().map(|&byte| char::from(byte)).collect();
        Self { event: payload.record, place: payload.place, bytes }
    }
}

/// Returns the events whose segments have a text or its end, each with the bytes around it.
pub(super) fn search(payloads: &[StoredPayload], wanted: &[u8]) -> BTreeMap<usize, String> {
    let mut found = BTreeMap::new();
    let Some(overlap) = wanted.len().checked_sub(1) else { return found };

    // In the order of their streams, a segment comes after the one whose last bytes it continues.
    let mut ordered = Vec::from_iter(payloads);
    ordered.sort_by_key(|payload| payload.place);
    let mut tails: BTreeMap<_, Vec<u8>> = BTreeMap::new();

    for payload in ordered {
        let mut bytes = payload.place.and_then(|place| tails.get(&place)).cloned().unwrap_or_default();
        let inherited = bytes.len();
        bytes.extend(payload.bytes.chars().map(|character| character as u8));

        if let Some(start) = bytes.windows(wanted.len()).position(|window| window == wanted) {
            let around = start.saturating_sub(CONTEXT)..bytes.len().min(start + wanted.len() + CONTEXT);
            found.insert(payload.event, bytes[around].escape_ascii().to_string().replace("\\\"", "\""));
        }
        if let Some((connection, is_from_server, position)) = payload.place {
            let end = position.saturating_add((bytes.len() - inherited) as u64);
            tails.insert((connection, is_from_server, end), bytes.split_off(bytes.len().saturating_sub(overlap)));
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_found_across_the_segments_of_one_stream() {
        let segments = [
            (Some((1, false, 5)), "7;\u{ff}"),
            (Some((1, false, 0)), "x jo"),
            (Some((1, true, 4)), "b7"),
            (Some((1, false, 4)), "b"),
            (None, "a \"job7\""),
            (None, "b7"),
        ];
        let stored =
            |(event, (place, bytes)): (usize, (_, &str))| StoredPayload { event, place, bytes: bytes.into() };
        let payloads = Vec::from_iter(segments.into_iter().enumerate().map(stored));

        let expected = [(0, "job7;\\xff".to_owned()), (4, "a \"job7\"".to_owned())];
        assert_eq!(search(&payloads, b"job7"), BTreeMap::from(expected));
        assert!(search(&payloads, b"").is_empty());
    }
}
