//! The sizes of requests and replies, by which steps may multiply their time.

use partita_host::RequestSizes;
use serde_json::Value;

use crate::model::client::SIZES;
use crate::reader::input::{Fields, Role, number};

pub(super) const LARGEST_SIZE: f64 = 1e15;

/// Reads the sizes of a client or of an operation; `Some(None)` if it has neither. `means` are the defaults from a log.
pub(super) fn sizes(fields: &mut Fields<'_>, whose: &str, means: [Option<f32>; 2]) -> Option<Option<RequestSizes>> {
    let [request, reply] = SIZES.map(|(name, kind)| {
        let mean = means[kind as usize];
        let doc = format!("The `{name}` of {whose}, for steps with `per`.");
        let shape = number(0.0..=LARGEST_SIZE).role(Role::Load);
        fields.optional_if(mean.is_some(), name, &doc, shape, written_size(mean.unwrap_or(1.0)))
    });

    let (request, reply) = (request?, reply?);
    let sizes = RequestSizes::new(request.unwrap_or(1.0) as f32, reply.unwrap_or(1.0) as f32);
    Some(request.or(reply).map(|_| sizes))
}

/// Returns a size with the fewest digits that read back as the same size.
pub(crate) fn written_size(size: f32) -> Value {
    size.to_string().parse().expect("a size is finite")
}
