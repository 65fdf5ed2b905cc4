//! The way by which a document gets the tables that it names. This layer reads no files itself.

use std::fmt;
use std::panic::RefUnwindSafe;
use std::sync::Arc;

use serde_json::{Map, Value};

/// What a scenario takes from a table.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum TableKind {
    Schedule,
    Samples,
    Log,
    RoundTrips,
}

/// Reads the tables of scenarios.
pub trait TableLoader: Send + Sync + RefUnwindSafe {
    /// Returns the fields that take the place of `source`, which has the file and its columns. A search asks many times.
    ///
    /// # Errors
    /// The line and the cause, if the file is no such table.
    fn load(&self, kind: TableKind, source: &Value) -> Result<Arc<Map<String, Value>>, String>;
}

/// A loader that has no part in the comparison of documents.
#[derive(Clone, Default)]
pub(super) struct AttachedLoader(pub(super) Option<Arc<dyn TableLoader>>);

impl PartialEq for AttachedLoader {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for AttachedLoader {}

impl fmt::Debug for AttachedLoader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("AttachedLoader").field(&self.0.is_some()).finish()
    }
}
