//! The routes of requests from service to service, from what kinds declare.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{Key, Request, Value};
use partita_kernel::Gather;

use crate::model::deployable::Deployable;

/// Where the requests to each service may go. Services are indices into those of the scenario.
#[derive(Clone)]
pub(crate) struct Routes {
    places: BTreeMap<String, usize>,
    /// The services that take their work from each.
    workers: Vec<Vec<usize>>,
    /// The services that follow the changes of each. A request to a store does not wait for them, and they are not behind it.
    followers: Vec<Vec<usize>>,
    /// The services that each may pass a request to: those that it calls, and its workers.
    next: Vec<Vec<usize>>,
    /// Those of them whose answer may be its own.
    answering: Vec<Vec<usize>>,
    is_store: Vec<bool>,
}

/// A write that stands for all of them in questions to a kind.
pub(crate) fn any_write() -> Request {
    Request::Write { key: Key(0), value: Value::Int(0) }
}

/// Whether a kind keeps writes for workers to take.
pub(crate) fn keeps_messages(kind: &dyn Deployable) -> bool {
    kind.is_about_objects(&any_write()) && !kind.is_about_objects(&Request::Take)
}

/// The services that these edges lead to from `start`, with `start` itself.
fn reachable(edges: &[Vec<usize>], start: usize) -> BTreeSet<usize> {
    let (mut found, mut open) = (BTreeSet::from([start]), vec![start]);
    while let Some(service) = open.pop() {
        open.extend(edges[service].iter().filter(|&&next| found.insert(next)));
    }
    found
}

impl Routes {
    /// Each service comes with its name and its settings: those at the start, then those that faults bring.
    pub(crate) fn new<'a>(services: impl Iterator<Item = (&'a str, Vec<&'a dyn Deployable>)>) -> Self {
        let (names, services): (Vec<_>, Vec<_>) = services.unzip();
        let places: BTreeMap<String, usize> = names.into_iter().map(str::to_owned).zip(0..).gather();
        let place = |name: &str| places.get(name).copied();
        let [mut workers, mut followers] = [(); 2].map(|()| vec![Vec::new(); services.len()]);
        for (worker, service) in services.iter().enumerate() {
            if let Some(queue) = service[0].declaration().takes_from().and_then(place) {
                let readers = if service[0].declaration().follows_changes() { &mut followers } else { &mut workers };
                readers[queue].push(worker);
            }
        }
        let (mut next, mut answering, mut is_store) = (Vec::new(), Vec::new(), Vec::new());
        for (service, workers) in services.iter().zip(&workers) {
            let (mut answers, mut called): (BTreeSet<_>, BTreeSet<_>) = Default::default();
            for kind in service {
                let kind = kind.declaration();
                answers.extend(kind.answers_from().iter().filter_map(|name| place(name)));
                // A worker polls its queue, and passes no request on to it.
                let calls = kind.calls().iter().map(|call| call.service.as_str());
                called.extend(calls.filter(|&name| kind.takes_from() != Some(name)).filter_map(place));
            }
            let kind = service[0];
            let holds = kind.declaration().may_hold_objects()
                && answers.is_empty()
                && kind.is_about_objects(&any_write())
                && !keeps_messages(kind);
            if holds {
                called.clear();
            } else {
                answers.extend(workers);
            }
            is_store.push(holds);
            next.push(called.union(&answers).copied().collect());
            answering.push(answers.into_iter().collect());
        }
        Self { places, workers, followers, next, answering, is_store }
    }

    /// The service of this name.
    pub(crate) fn place(&self, name: &str) -> Option<usize> {
        self.places.get(name).copied()
    }

    /// Whether some service may pass requests to a service.
    pub(crate) fn is_inner(&self, service: usize) -> bool {
        self.next.iter().chain(&self.followers).any(|next| next.contains(&service))
    }

    /// The services that requests to any of `starts` may reach without passing through `avoided`.
    pub(crate) fn bypassing(&self, avoided: usize, starts: &[usize]) -> BTreeSet<usize> {
        let mut edges = self.next.clone();
        edges.iter_mut().zip(&self.followers).for_each(|(next, followers)| next.extend(followers));
        edges[avoided].clear();
        starts.iter().flat_map(|&start| reachable(&edges, start)).gather()
    }

    /// Whether a service holds the objects that it is asked for.
    pub(crate) fn is_store(&self, service: usize) -> bool {
        self.is_store[service]
    }

    /// The services that take their work from a service.
    pub(crate) fn workers(&self, service: usize) -> &[usize] {
        &self.workers[service]
    }

    /// The services that follow the changes of a store.
    pub(crate) fn followers(&self, store: usize) -> &[usize] {
        &self.followers[store]
    }

    /// The services that a service may pass a request to.
    pub(crate) fn next(&self, service: usize) -> &[usize] {
        &self.next[service]
    }

    /// The services that a request to a service may reach, with that service.
    pub(crate) fn behind(&self, service: usize) -> BTreeSet<usize> {
        reachable(&self.next, service)
    }

    /// The stores that a request to a service may reach.
    pub(crate) fn stores(&self, service: usize) -> Vec<usize> {
        self.behind(service).into_iter().filter(|&service| self.is_store[service]).collect()
    }

    /// The stores from which a service may have its answers.
    pub(crate) fn answering_stores(&self, service: usize) -> Vec<usize> {
        reachable(&self.answering, service).into_iter().filter(|&service| self.is_store[service]).collect()
    }
}
