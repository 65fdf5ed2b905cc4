//! Reads that return an element after its compensation, as from a cache.

use std::collections::BTreeMap;

use partita_check::Class;
use partita_check::finding::{Finding, Text, text};
use partita_host::{CallError, Key, Reply, Request, Value};
use partita_kernel::{Gather, Time};
use partita_load::Outcome;

use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::undos::element_of;
use crate::observe::hops;

impl ServiceEvidence<'_> {
    /// Returns a refutation of linearizability if a client's read returned an element whose compensation had been acknowledged before
    /// the read began. The history of the service hides such elements.
    pub(crate) fn compensated_read(&self) -> Option<Finding> {
        let Self { scenario, scope, recording, .. } = *self;
        let holder = scope.holder;
        if !scenario.routes_by_request() || scope.answering.len() != 1 {
            return None;
        }
        let removed = self.removed_for_good(holder);
        let stale = |place: usize| {
            let read = &recording.history.operations[place];
            let (Request::Read { key }, Outcome::Ok(Value::List(elements))) = (&read.request, &read.outcome) else {
                return None;
            };
            let gone =
                |&element: &i64| Some((element, *removed.get(&(*key, element)).filter(|at| **at < read.invoked)?));
            elements.iter().find_map(gone).map(|(element, at)| (place, read, *key, element, at))
        };
        let places = self.places();
        let (place, read, key, element, at) = places.into_iter().find_map(stale)?;
        let explanation = text!(
            "{} began at {} and found the element {} in {}, but {} had acknowledged its compensation at {}.",
            Text::operation(recording.history.id(read)),
            read.invoked,
            element,
            key,
            self.quoted(holder),
            at
        );
        let finding = Finding::refuted(Class::Safety, "not linearizable", explanation);
        Some(Finding {
            states_expected: true,
            ..finding.with_anomaly("compensated element").with_operations([place])
        })
    }

    /// Returns the time at which a store acknowledged each element's compensation. An element is omitted if a write of it may
    /// have taken effect later.
    fn removed_for_good(&self, store: usize) -> BTreeMap<(Key, i64), Time> {
        let (mut removed, mut written) = (BTreeMap::new(), BTreeMap::<_, Time>::new());
        for call in hops::received(self.simulation, &self.scenario.services[store].name) {
            match (&call.asked.0, &call.ended) {
                (Request::Undo { write, .. }, Some((at, Ok(Reply::Ok(_))))) => {
                    element_of(write).into_iter().for_each(|it| _ = removed.entry(it).or_insert((call.made, *at)));
                }
                (_, Some((_, Ok(Reply::NotDone(_)) | Err(CallError::Refused)))) => {}
                (write, ended) => {
                    // Each idempotency key is compensated separately, so a second write of the element may survive.
                    let until = if let Some((at, Ok(Reply::Ok(_)))) = ended { *at } else { Time::MAX };
                    let again = |last: &mut Time| *last = Time::MAX;
                    element_of(write)
                        .into_iter()
                        .for_each(|it| _ = written.entry(it).and_modify(again).or_insert(until));
                }
            }
        }
        let is_final =
            |(element, (sent, _)): &(_, (Time, Time))| written.get(element).is_some_and(|last| last <= sent);
        removed.into_iter().filter(is_final).map(|(element, (_, at))| (element, at)).gather()
    }
}
