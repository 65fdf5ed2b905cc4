//! The message between replicas.

use std::fmt;

use partita::prelude::Message;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// A request or a response. The crate's responses are not `Clone`, so they travel in serialised form, as on a real network.
#[derive(Clone, Hash)]
pub(crate) struct Wire {
    kind: &'static str,
    json: String,
}

impl Wire {
    pub(super) fn new(kind: &'static str, content: &impl Serialize) -> Self {
        Self { kind, json: serde_json::to_string(content).expect("the crate's types are JSON") }
    }

    pub(super) fn content<T: DeserializeOwned>(&self) -> T {
        serde_json::from_str(&self.json).expect("the kind determines the type")
    }
}

impl Message for Wire {
    fn kind(&self) -> &'static str {
        self.kind
    }

    fn size_bytes(&self) -> u32 {
        u32::try_from(self.json.len()).unwrap_or(u32::MAX)
    }
}

impl fmt::Debug for Wire {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.json)
    }
}
