//! Layer 0: virtual time, the pending events, random streams, samplers, trace and digest; and the text of files.
//!
//! This layer knows nothing of nodes, networks or JSON. An event's class is an opaque number, so any discrete-event model could run
//! on it.

mod agenda;
mod counter;
mod digest;
mod draw;
mod hash;
mod interner;
mod key;
mod lean;
mod pending;
mod random;
mod sampler;
mod table;
mod text;
mod time;
mod trace;
mod zipf;

pub use agenda::{Agenda, EventId, Full};
pub use counter::{FateKey, LinkKey, SplitMix64, finalise};
pub use digest::Digest;
pub use draw::Draw;
pub use hash::{StableHasher, stable_hash, stable_hash_str};
pub use interner::{Interner, TextList};
pub use key::{EventClass, EventKey};
pub use lean::{Arrange, Gather, permute};
pub use random::{Purpose, Stream, StreamClash, StreamName, Streams};
pub use sampler::{Sampler, SamplerError, normal_quantile};
pub use table::Table;
pub use text::{NotText, decode};
pub use time::{Span, Time};
pub use trace::{DecodedTrace, Fact, LabelId, Record, Trace, TraceError};
pub use zipf::Zipf;
