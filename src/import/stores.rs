//! The stores that the lines of `history.jsonl` name. An object is a store and a key.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{Key, Request};

/// The store of each line.
#[derive(Default)]
pub(super) struct StoreNames {
    /// The number of each store, and the services through which it was reached. Lines that name none have the empty name.
    stores: BTreeMap<String, (usize, BTreeSet<String>)>,
    of_lines: Vec<usize>,
}

impl StoreNames {
    /// Adds the next line.
    pub(super) fn add(&mut self, store: Option<String>, service: Option<String>) {
        let unused = self.stores.len();
        let (number, services) = self.stores.entry(store.unwrap_or_default()).or_insert((unused, BTreeSet::new()));
        services.extend(service);
        self.of_lines.push(*number);
    }

    /// If there are several stores, gives each object in the requests of the lines a key of its own. Returns the names of those keys.
    pub(super) fn separate<'r>(&self, requests: impl Iterator<Item = &'r mut Request>) -> BTreeMap<Key, String> {
        let mut names = BTreeMap::new();
        if self.stores.len() < 2 {
            return names;
        }
        let mut stores = vec![""; self.stores.len()];
        self.stores.iter().for_each(|(name, (number, _))| stores[*number] = name);
        let mut keys = BTreeMap::new();
        for (request, &store) in requests.zip(&self.of_lines) {
            each_key(request, &mut |key| {
                let unused = Key(keys.len() as u64);
                let own = *keys.entry((store, *key)).or_insert(unused);
                let name = || serde_json::Value::from(format!("{}/{}", stores[store], key.0)).to_string();
                names.entry(own).or_insert_with(name);
                *key = own;
            });
        }
        names
    }

    /// Returns a note for each store that several services share.
    pub(super) fn notes(&self) -> Vec<String> {
        let shared = self.stores.iter().filter(|(_, (_, services))| services.len() > 1);
        let note = |(store, (_, services)): (&String, &(usize, BTreeSet<String>))| {
            let services = services.iter().map(|service| format!("{service:?}")).collect::<Vec<_>>().join(" and ");
            format!("The clients of {services} share {store:?} and are judged together.")
        };
        shared.map(note).collect()
    }
}

fn each_key(request: &mut Request, visit: &mut impl FnMut(&mut Key)) {
    match request {
        Request::Transaction(parts) => parts.iter_mut().for_each(|part| each_key(part, visit)),
        Request::Read { key }
        | Request::Write { key, .. }
        | Request::CompareAndSet { key, .. }
        | Request::Add { key, .. }
        | Request::Insert { key, .. }
        | Request::Append { key, .. }
        | Request::Enqueue { key, .. }
        | Request::Dequeue { key }
        | Request::Acquire { key }
        | Request::Release { key, .. } => visit(key),
        // The lines have no other request with a key.
        _ => {}
    }
}
