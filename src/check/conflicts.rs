//! Conflicting reads: reads that find several values at once.

use partita_host::Value;
use partita_load::{History, Outcome};

/// Returns the indices of the reads that returned siblings: values that the store could not order.
pub fn conflicting_reads(history: &History) -> Vec<usize> {
    let is_conflicting = |&index: &usize| {
        let operation = &history.operations[index];
        let is_several = |found: &Value| matches!(found, Value::Siblings(values) if values.len() > 1);
        operation.request.is_read() && matches!(&operation.outcome, Outcome::Ok(found) if is_several(found))
    };
    (0..history.operations.len()).filter(is_conflicting).collect()
}
