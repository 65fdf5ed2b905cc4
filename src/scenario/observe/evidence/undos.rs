//! Removes compensated writes from histories. The models of logs, sets and counters have no removal operation, so a compensated
//! write is treated as a write with an unknown outcome that no read observed.

use std::collections::BTreeSet;

use partita_host::{CallError, Key, Reply, Request, Simulation, Value};
use partita_kernel::Gather;
use partita_load::{History, Operation, Outcome};

use crate::model::scenario::Scenario;
use crate::observe::hops;
use crate::observe::write_ids::{WriteId, WriteIds};

/// The writes that some services may have compensated.
#[derive(Default)]
pub(crate) struct UndoneWrites {
    writes: BTreeSet<WriteId>,
    elements: BTreeSet<(Key, i64)>,
    counters: BTreeSet<Key>,
}

/// Returns the key and the element of an append or an insertion.
pub(crate) const fn element_of(request: &Request) -> Option<(Key, i64)> {
    if let Request::Append { key, element } | Request::Insert { key, element } = *request {
        Some((key, element))
    } else {
        None
    }
}

impl UndoneWrites {
    pub(crate) fn at(
        scenario: &Scenario,
        simulation: &Simulation,
        ids: &WriteIds<'_>,
        services: impl IntoIterator<Item = usize>,
    ) -> Self {
        let mut undone = Self::default();
        let services = services.into_iter().filter(|_| scenario.routes_by_request());
        for call in services.flat_map(|service| hops::received(simulation, &scenario.services[service].name)) {
            let had_no_effect =
                matches!(call.ended, Some((_, Ok(Reply::No(_) | Reply::NotDone(_)) | Err(CallError::Refused))));
            if let (Request::Undo { write, of, .. }, false) = (&call.asked.0, had_no_effect) {
                undone.writes.insert(ids.of(write, Some(*of)));
                undone.elements.extend(element_of(write));
                undone.counters.extend(write.key().filter(|_| element_of(write).is_none()));
            }
        }
        undone
    }

    pub(crate) fn contains(&self, write: WriteId) -> bool {
        self.writes.contains(&write)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.writes.is_empty()
    }

    /// Marks the outcome of each compensated write in a history of calls as unknown.
    pub(crate) fn withdraw(&self, mut history: History, ids: &WriteIds<'_>) -> History {
        let answered = history.operations.iter_mut().filter(|it| !self.is_empty() && it.outcome.is_answered());
        for write in answered.filter(|call| !call.request.is_read() && self.contains(ids.of_hop(call))) {
            write.outcome = Outcome::Info("it was compensated".to_owned());
        }
        history
    }

    /// Hides the compensated writes from the reads of a history, except for writes that the history still shows as
    /// acknowledged.
    pub(crate) fn hide(&self, history: &mut History) {
        let is_acknowledged = |it: &&Operation| matches!(it.outcome, Outcome::Ok(_));
        let kept: BTreeSet<_> =
            history.operations.iter().filter(is_acknowledged).filter_map(|it| element_of(&it.request)).gather();
        for read in &mut history.operations {
            let (Request::Read { key }, Outcome::Ok(value)) = (&read.request, &mut read.outcome) else { continue };
            if self.counters.contains(key) {
                read.outcome = Outcome::Info("its counter had compensations".to_owned());
            } else if let Value::List(elements) = value {
                elements.retain(|&it| kept.contains(&(*key, it)) || !self.elements.contains(&(*key, it)));
                if elements.is_empty() {
                    *value = Value::Nil;
                }
            }
        }
    }
}
