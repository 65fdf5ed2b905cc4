//! The judges of `agree` and `same_values`.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::{Check, Class, Phase, Windows, counted};
use partita_host::{EndpointId, Exchange, Headers, Key, Reply, Request, Simulation, Value};
use partita_kernel::{Gather, stable_hash};
use partita_load::{Operation, Outcome, Recording};
use partita_store::{CallSelection, RoutedRequest};

use crate::model::descriptor::StoreComparison;
use crate::model::hypothesis::Clause;
use crate::model::observations::Assessment;
use crate::model::paths::FollowedSettings;
use crate::model::scenario::Scenario;
use crate::observe::evidence::element_of;
use crate::observe::evidence::stores::captured_at;
use crate::observe::hops;
use crate::reader::problem::quoted;
use crate::run::replicas::live_replicas;

/// The compared stores at the end of a run.
pub(crate) struct FinalStates<'a> {
    scenario: &'a Scenario,
    simulation: &'a Simulation,
    is_by_operation: bool,
    stores: Vec<FinalStore>,
    /// The requests that queues and workers have not finished.
    unfinished: Vec<Request>,
}

struct FinalStore {
    place: usize,
    /// The name in quotes.
    name: String,
    /// The newest value of each object among the live replicas; `None` if none shows its objects.
    values: Option<BTreeMap<Key, Value>>,
    has_dead_shard: bool,
}

/// An operation that is in some stores only, or in none although it was acknowledged.
struct Disagreement<'r> {
    index: usize,
    /// Its own request and the writes that were generated for it.
    requests: Vec<&'r Request>,
    is_in: Vec<bool>,
    is_unfinished: bool,
}

impl FinalStore {
    fn new(scenario: &Scenario, simulation: &Simulation, place: usize) -> Self {
        let groups = simulation.groups_of(&scenario.services[place].name);
        let is_down = |group: &String| !simulation.replicas(group).any(|node| simulation.is_up(node));
        let has_dead_shard = groups.len() > 1 && groups.iter().any(is_down);
        let values = live_replicas(scenario, place, simulation)
            .filter(|replicas| !replicas.is_empty() && !has_dead_shard)
            .map(|replicas| {
                let mut entries: Vec<_> = replicas.into_iter().flat_map(|replica| replica.entries).collect();
                entries.sort_unstable();
                // The last entry of a key has the highest version.
                let mut values = BTreeMap::new();
                values.extend(entries.into_iter().map(|(key, _, value)| (key, value)));
                values
            });
        Self { place, name: quoted(&scenario.services[place].name), values, has_dead_shard }
    }

    fn value(&self, key: Key) -> &Value {
        self.values.as_ref().and_then(|values| values.get(&key)).unwrap_or(&Value::Nil)
    }

    fn elements(&self) -> BTreeSet<(Key, i64)> {
        let mut elements = BTreeSet::new();
        for (&key, value) in self.values.iter().flatten() {
            let siblings = if let Value::Siblings(values) = value { values } else { std::slice::from_ref(value) };
            for value in siblings {
                if let Value::List(list) = value {
                    elements.extend(list.iter().map(|&element| (key, element)));
                }
            }
        }
        elements
    }
}

impl<'a> FinalStates<'a> {
    pub(crate) fn new(scenario: &'a Scenario, simulation: &'a Simulation, comparison: &StoreComparison) -> Self {
        let places = comparison.stores.iter().filter_map(|name| scenario.routes.place(&name.value));
        let stores = places.map(|place| FinalStore::new(scenario, simulation, place)).collect();
        let leads_there = |worker: usize| {
            let stores = scenario.routes.stores(worker);
            comparison
                .stores
                .iter()
                .any(|name| scenario.routes.place(&name.value).is_some_and(|it| stores.contains(&it)))
        };
        let groups =
            (0..scenario.services.len()).filter(|&it| leads_there(it)).filter_map(|it| scenario.subscription(it));
        let groups: BTreeSet<_> = groups.gather();
        let holds_work = |&it: &usize| !scenario.routes.is_store(it) || !scenario.routes.followers(it).is_empty();
        let mut unfinished = Vec::new();
        for place in (0..scenario.services.len()).filter(holds_work) {
            unfinished.extend(captured_at(scenario, simulation, place, &groups));
        }
        Self { scenario, simulation, is_by_operation: comparison.is_by_operation, stores, unfinished }
    }

    pub(crate) fn check(&self, clause: &Clause, recording: &Recording, windows: &Windows) -> Check {
        let assessment = match self.stores.iter().find(|store| store.values.is_none()) {
            Some(store) => Assessment::inconclusive(
                "unknown",
                format!(
                    "No live replica of {}{} shows its objects at the end.",
                    if store.has_dead_shard { "a shard of " } else { "" },
                    store.name
                ),
            ),
            None if self.is_by_operation => self.agree(clause, recording, windows),
            None => self.same_values(),
        };
        let all = self.names(|_| true, "and");
        let expected = match self.is_by_operation {
            true => format!("each operation in all or none of {all}"),
            false => format!("the same values in {all}"),
        };
        let mut check = assessment.into_check(&clause.what.name, clause.phase, expected);
        check.name += &clause.suffix();
        check
    }

    fn names(&self, is_meant: impl Fn(usize) -> bool, word: &str) -> String {
        let meant = self.stores.iter().enumerate().filter(|(place, _)| is_meant(*place));
        meant.map(|(_, store)| &*store.name).collect::<Vec<_>>().join(&format!(" {word} "))
    }

    fn same_values(&self) -> Assessment {
        let values = self.stores.iter().flat_map(|store| store.values.iter().flatten());
        let keys: BTreeSet<Key> = values.filter(|(_, value)| **value != Value::Nil).map(|(key, _)| *key).gather();
        let differs = |&key: &Key| self.stores.iter().any(|store| store.value(key) != self.stores[0].value(key));
        let waiting: BTreeSet<_> = self.unfinished.iter().filter_map(Request::key).gather();
        let (late, wrong): (Vec<Key>, Vec<Key>) =
            keys.iter().copied().filter(differs).partition(|key| waiting.contains(key));
        let Some(&key) = wrong.first().or(late.first()) else {
            return match keys.len() {
                0 => Assessment::inconclusive("no objects", "None of these stores holds an object at the end."),
                count => {
                    Assessment::holds("the same values", format!("The stores agree on {}.", counted(count, "object")))
                }
            };
        };
        let held: Vec<_> =
            self.stores.iter().map(|it| format!("{} in {}", it.value(key).in_brief(), it.name)).collect();
        let hidden = self.stores.iter().find_map(|it| hidden_difference(self.stores[0].value(key), it.value(key)));
        let says = format!("At the end, {key} is {}.{}", held.join(", and "), hidden.unwrap_or_default());
        match wrong.len() {
            0 => {
                let observed = format!("{} not yet the same", counted(late.len(), "object"));
                Assessment::refuted(Class::Liveness, observed, format!("{says} A write to it is still under way."))
            }
            count => {
                Assessment::refuted(Class::Safety, format!("different values of {}", counted(count, "object")), says)
            }
        }
    }

    /// Whether a client's request may put an element into one of the stores.
    fn concerns_stores(&self, service: usize, asked: &RoutedRequest) -> bool {
        let visits = self.scenario.visits(service, asked, CallSelection::Possible, FollowedSettings::All);
        let mut writes = visits.iter().filter(|visit| element_of(&visit.asked.request).is_some());
        writes.any(|visit| self.stores.iter().any(|store| store.place == visit.service))
    }

    fn agree(&self, clause: &Clause, recording: &Recording, windows: &Windows) -> Assessment {
        let (history, wanted) =
            (&recording.history, clause.endpoint.as_ref().map(|name| EndpointId::new(&name.value)));
        let mut generated: BTreeMap<u64, Vec<&Request>> = BTreeMap::new();
        for (call, headers) in self.simulation.exchanges_with_headers() {
            if headers.generating_call() != 0 && element_of(&call.asked.0).is_some() {
                generated.entry(headers.root_operation()).or_default().push(&call.asked.0);
            }
        }
        let elements: Vec<_> = self.stores.iter().map(FinalStore::elements).collect();
        let unfinished: BTreeSet<u64> = self.unfinished.iter().map(stable_hash).gather();
        let (mut concerned, mut found, mut complete, mut absent) = (BTreeMap::new(), Vec::new(), 0, 0);
        for (index, operation) in history.operations.iter().enumerate() {
            let Operation { client, number, request, intended, outcome, .. } = operation;
            let (Some(spec), endpoint) =
                (self.scenario.clients.get(*client as usize), recording.endpoint(*client, *number))
            else {
                continue;
            };
            let is_concerned = *concerned.entry((*client, endpoint, request.kind())).or_insert_with(|| {
                self.concerns_stores(spec.service, &RoutedRequest { request: request.clone(), endpoint })
            });
            let is_due = clause.phase == Phase::Always || windows.contains(clause.phase, *intended);
            if !is_concerned || !is_due || wanted.is_some_and(|wanted| endpoint != Some(wanted)) {
                continue;
            }
            let own = generated.get(&Headers::operation_id(&spec.name, *number)).into_iter().flatten().copied();
            let requests: Vec<_> = own.chain([request]).collect();
            let has =
                |held: &BTreeSet<_>| requests.iter().filter_map(|it| element_of(it)).any(|it| held.contains(&it));
            let is_in: Vec<bool> = elements.iter().map(has).collect();
            if !is_in.contains(&false) {
                complete += 1;
            } else if !is_in.contains(&true) && !matches!(outcome, Outcome::Ok(_)) {
                absent += 1;
            } else {
                let is_unfinished = requests.iter().any(|request| unfinished.contains(&stable_hash(*request)));
                found.push(Disagreement { index, requests, is_in, is_unfinished });
            }
        }
        let (late, wrong): (Vec<_>, Vec<_>) = found.into_iter().partition(|it| it.is_unfinished);
        let all = counted(complete + absent + late.len() + wrong.len(), "operation");
        let (class, shown, what) = match (wrong.first(), late.first()) {
            (Some(first), _) => (Class::Safety, first, format!("{} of {all} incomplete", wrong.len())),
            (None, Some(first)) => (Class::Liveness, first, format!("{} of {all} not yet complete", late.len())),
            (None, None) if complete == 0 => {
                return Assessment::inconclusive("no effects", "No operation left an element in these stores.");
            }
            (None, None) => {
                let says = format!("Of {all}, {complete} ended in all stores and {absent} in none.");
                return Assessment::holds("all or nothing", says);
            }
        };
        let anomaly = if shown.is_in.contains(&true) { "half done" } else { "missing" };
        Assessment::refuted(class, what, self.story(shown, recording))
            .with_anomaly(anomaly)
            .with_operations([shown.index])
    }

    /// Returns the sentences on one operation.
    fn story(
        &self,
        Disagreement { index, requests, is_in, is_unfinished }: &Disagreement<'_>,
        recording: &Recording,
    ) -> String {
        let operation = &recording.history.operations[*index];
        let (id, lacking) = (recording.history.id(operation), self.names(|store| !is_in[store], "or"));
        let mut sentences = vec![match is_in.contains(&true) {
            true => format!(
                "{id} ({}) is in {}, but not in {lacking}.",
                operation.request,
                self.names(|store| is_in[store], "and")
            ),
            false => format!("{id} ({}) was acknowledged, but is not in {lacking}.", operation.request),
        }];
        if self.scenario.has_calls_between_services() {
            sentences.extend(self.stores.iter().zip(is_in).map(|(store, &is_in)| self.fate(store, requests, is_in)));
        }
        sentences.extend(is_unfinished.then(|| "Its work was still in a queue or under way at the end.".to_owned()));
        sentences.join(" ")
    }

    /// Returns what the calls to one store show of an operation's writes.
    fn fate(&self, FinalStore { place, name, .. }: &FinalStore, requests: &[&Request], is_in: bool) -> String {
        let calls = hops::received(self.simulation, &self.scenario.services[*place].name);
        let writes = calls.clone().filter(|call| !call.asked.0.is_read() && requests.contains(&&call.asked.0));
        let undos =
            calls.filter(|call| matches!(&call.asked.0, Request::Undo { write, .. } if requests.contains(&&**write)));
        let is_acknowledged = |call: &Exchange| matches!(call.ended, Some((_, Ok(Reply::Ok(_)))));
        let undone = undos.clone().filter(|call| is_acknowledged(call)).filter_map(|call| call.answered).max();
        let written = writes.clone().filter_map(|call| call.answered).max();
        match (is_in, undone, undos.count()) {
            (true, Some(undone), _) if written > Some(undone) => {
                format!("{name} applied the write after its compensation.")
            }
            (true, Some(_), _) => format!("{name} has the write although it acknowledged a compensation."),
            (true, None, 0) => format!("No compensation was sent to {name}."),
            (true, None, _) => format!("No compensation sent to {name} is known to have removed it."),
            (false, None, 1..) if writes.clone().next().is_none() => {
                format!("It was never sent to {name}, and its compensation there was not acknowledged.")
            }
            (false, ..) if writes.clone().next().is_none() => format!("It was never sent to {name}."),
            (false, Some(_), _) => format!("It was compensated at {name}."),
            (false, None, 1..) => format!("A compensation was sent to {name}."),
            (false, None, 0) if writes.clone().any(is_acknowledged) => {
                let discarded = self.simulation.discarded_by(&self.scenario.services[*place].name);
                match discarded.into_iter().any(|write| requests.contains(&&write.request)) {
                    true => format!("{name} acknowledged it, and discarded it in a failover."),
                    false => format!("{name} acknowledged it, and no longer has it."),
                }
            }
            (false, None, 0) => format!("It was sent to {name}, and never acknowledged there."),
        }
    }
}

/// Returns a sentence on the first difference of two lists, if their short forms may hide it.
fn hidden_difference(one: &Value, other: &Value) -> Option<String> {
    let (Value::List(first), Value::List(second)) = (one, other) else { return None };
    let place = first.iter().zip(second.iter()).position(|(a, b)| a != b)?;
    [one, other]
        .iter()
        .any(|it| it.in_brief() != it.to_string())
        .then(|| format!(" The first difference is element {}: {} and {}.", place + 1, first[place], second[place]))
}
