//! The parts that the operations of a witness play in its anomaly.

use partita_host::{Request, Value};
use partita_load::{History, Operation, Outcome};

use super::witness::Witness;
use crate::precedence::precedes;

impl Witness {
    /// Names the parts in an anomaly of the elements of a queue or a set. The witnesses of other anomalies stay as they are.
    #[must_use]
    pub fn with_parts_of_elements(mut self, history: &History) -> Self {
        let operations: Vec<_> =
            self.operations.iter().filter_map(|&it| Some((it, history.operations.get(it)?))).collect();

        // These anomalies are attributed to their first operation.
        let attributed = ["duplicated", "redelivered", "reordered", "unexpected"];
        if let Some(anomaly) = attributed.into_iter().find(|&it| self.anomaly.as_deref() == Some(it)) {
            self.parts.extend(operations.first().map(|&(first, _)| (first, anomaly)));
        }

        if let Some("lost" | "lost write" | "stale") = self.anomaly.as_deref() {
            for &(place, read) in &operations {
                if operations.iter().any(|(_, write)| misses_element(read, write)) {
                    self.parts.push((place, "missing"));
                }
            }
        }
        self
    }
}

/// Whether a read or a dequeue began after an element was acknowledged, and found a list without it or an empty queue.
fn misses_element(read: &Operation, write: &Operation) -> bool {
    let (Request::Insert { element, .. } | Request::Append { element, .. } | Request::Enqueue { element, .. }) =
        write.request
    else {
        return false;
    };

    let is_absent = match (&read.request, &read.outcome) {
        (Request::Read { .. }, Outcome::Ok(Value::List(elements))) => !elements.contains(&element),
        (Request::Read { .. } | Request::Dequeue { .. }, Outcome::Ok(Value::Nil)) => true,
        _ => false,
    };
    is_absent
        && read.request.key() == write.request.key()
        && matches!(write.outcome, Outcome::Ok(_))
        && precedes(write, read)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::history;

    #[test]
    fn only_a_later_read_without_the_element_misses_it() {
        // The reads are concurrent with the insertion, after it without the element, and after it with the element.
        let history = history("1 i7 ok 0 3\n2 r ok[] 1 2\n2 r ok[] 4 5\n2 r ok[7] 6 7");
        let witness =
            Witness { anomaly: Some("stale".to_owned()), operations: vec![0, 1, 2, 3], ..Witness::default() };
        assert_eq!(witness.with_parts_of_elements(&history).parts, [(2, "missing")]);
    }
}
