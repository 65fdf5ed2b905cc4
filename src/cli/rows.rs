//! The finished runs of a sweep in memory.

use std::collections::BTreeMap;

use partita_explore::Row;

/// Rows by their place in the sweep.
pub(super) type Rows = BTreeMap<u64, Row>;
