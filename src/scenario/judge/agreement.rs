//! The judges of `agree` and `same_values`.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::finding::{Finding, FindingSubject, Omission, Text, text};
use partita_check::{Class, Windows};
use partita_host::{EndpointId, Headers, Key, Request, Simulation, Value};
use partita_kernel::{Gather, stable_hash};
use partita_load::{History, Operation, Outcome, Recording};
use partita_store::{CallSelection, RoutedRequest};

use crate::judge::is_judged_in;
use crate::judge::lead::{Disagreement, Judged, Lead};
use crate::model::descriptor::StoreComparison;
use crate::model::hypothesis::Clause;
use crate::model::paths::FollowedSettings;
use crate::model::scenario::Scenario;
use crate::observe::evidence::element_of;
use crate::observe::evidence::stores::captured_at;
use crate::run::replicas::live_entries;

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
    name: Text,
    /// The newest value of each object among the live replicas; `None` if none shows its objects.
    values: Option<BTreeMap<Key, Value>>,
    has_dead_shard: bool,
}

impl FinalStore {
    fn new(scenario: &Scenario, simulation: &Simulation, place: usize) -> Self {
        let groups = simulation.groups_of(&scenario.services[place].name);
        let is_down = |group: &String| !simulation.replicas(group).any(|node| simulation.is_up(node));
        let has_dead_shard = groups.len() > 1 && groups.iter().any(is_down);
        let values = live_entries(scenario, place, simulation).filter(|_| !has_dead_shard).map(|mut entries| {
            entries.sort_unstable();
            // The last entry of a key has the highest version.
            let mut values = BTreeMap::new();
            values.extend(entries.into_iter().map(|(key, _, value)| (key, value)));
            values
        });
        Self { place, name: Text::service(&scenario.services[place].name), values, has_dead_shard }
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

    pub(crate) fn judge(&self, clause: &Clause, recording: &Recording, windows: &Windows) -> Judged {
        let Judged { finding, lead } = match self.stores.iter().find(|store| store.values.is_none()) {
            Some(store) => Finding::inconclusive(
                "unknown",
                text!(
                    "No live replica of {}{} shows its objects at the end.",
                    if store.has_dead_shard { "a shard of " } else { "" },
                    store.name
                ),
            )
            .into(),
            None if self.is_by_operation => self.agree(clause, recording, windows),
            None => self.same_values(),
        };
        let all = self.names(|_| true, " and ");
        let expected = match self.is_by_operation {
            true => text!("each operation in all or none of {}", all),
            false => text!("the same values in {}", all),
        };
        let subject = FindingSubject { name: clause.subject_name(), service: None };
        Judged { finding: finding.of_check(&clause.what.name, clause.phase, expected).about(subject), lead }
    }

    fn names(&self, is_meant: impl Fn(usize) -> bool, separator: &'static str) -> Text {
        let meant = self.stores.iter().enumerate().filter(|(place, _)| is_meant(*place));
        Text::join(meant.map(|(_, store)| &store.name), separator)
    }

    fn same_values(&self) -> Judged {
        let values = self.stores.iter().flat_map(|store| store.values.iter().flatten());
        let keys: BTreeSet<Key> = values.filter(|(_, value)| **value != Value::Nil).map(|(key, _)| *key).gather();
        let differs = |&key: &Key| self.stores.iter().any(|store| store.value(key) != self.stores[0].value(key));
        let Judged { finding, lead } = self.compare_values(keys.iter().copied().filter(differs), keys.len());
        Judged { finding: finding.judging(keys.len() as u64), lead }
    }

    /// Returns the finding on `all` objects, of which these differ.
    fn compare_values(&self, different: impl Iterator<Item = Key>, all: usize) -> Judged {
        let waiting: BTreeSet<_> = self.unfinished.iter().filter_map(Request::key).gather();
        let (late, wrong): (Vec<Key>, Vec<Key>) = different.partition(|key| waiting.contains(key));
        let Some(&key) = wrong.first().or(late.first()) else {
            return match all {
                0 => Finding::inconclusive("no objects", "None of these stores holds an object at the end."),
                count => {
                    Finding::holds("the same values", text!("The stores agree on {}.", Text::count(count, "object")))
                }
            }
            .into();
        };
        let held: Vec<_> =
            self.stores.iter().map(|it| text!("{} in {}", Text::data(it.value(key).in_brief()), it.name)).collect();
        let hidden =
            self.stores.iter().find_map(|it| Text::first_difference(self.stores[0].value(key), it.value(key)));
        let says = text!("At the end, {} is {}.", key, Text::join(&held, ", and ")).then(hidden);
        let finding = match wrong.len() {
            0 => {
                let observed = text!("{} not yet the same", Text::count(late.len(), "object"));
                Finding::refuted(Class::Liveness, observed, says.then("A write to it is still under way."))
                    .counting(late.len())
            }
            count => {
                Finding::refuted(Class::Safety, text!("different values of {}", Text::count(count, "object")), says)
            }
        };
        let values = self.stores.iter().map(|store| (store.place, store.value(key).clone())).collect();
        Judged { finding, lead: Some(Lead::DifferentValues(key, values)) }
    }

    /// Whether a client's request may put an element into one of the stores.
    fn concerns_stores(&self, service: usize, asked: &RoutedRequest) -> bool {
        let visits = self.scenario.visits(service, asked, CallSelection::Possible, FollowedSettings::All);
        let mut writes = visits.iter().filter(|visit| element_of(&visit.asked.request).is_some());
        writes.any(|visit| self.stores.iter().any(|store| store.place == visit.service))
    }

    fn agree(&self, clause: &Clause, recording: &Recording, windows: &Windows) -> Judged {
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
        let (mut concerned, mut found, mut complete, mut absent) = (BTreeMap::new(), Vec::new(), 0usize, 0usize);
        let (end, mut earlier) = (windows.of(clause.phase).last().map(|interval| interval.end), 0);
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
            let is_due = is_judged_in(clause.phase, windows, *intended);
            if !is_concerned
                || !is_due && Some(*intended) >= end
                || wanted.is_some_and(|wanted| endpoint != Some(wanted))
            {
                continue;
            }
            let own = generated.get(&Headers::operation_id(&spec.name, *number)).into_iter().flatten().copied();
            let requests: Vec<_> = own.chain([request]).collect();
            let has =
                |held: &BTreeSet<_>| requests.iter().filter_map(|it| element_of(it)).any(|it| held.contains(&it));
            let is_in: Vec<bool> = elements.iter().map(has).collect();
            let is_complete = !is_in.contains(&false);
            let is_absent = !is_in.contains(&true) && !matches!(outcome, Outcome::Ok(_));
            if !is_due {
                earlier += u64::from(!is_complete && !is_absent);
            } else if is_complete {
                complete += 1;
            } else if is_absent {
                absent += 1;
            } else {
                let is_unfinished = requests.iter().any(|request| unfinished.contains(&stable_hash(*request)));
                let stores = self.stores.iter().map(|store| store.place).zip(is_in).collect();
                found.push(Disagreement {
                    index,
                    requests: requests.into_iter().cloned().collect(),
                    stores,
                    is_unfinished,
                });
            }
        }
        let (late, wrong): (Vec<_>, Vec<_>) = found.into_iter().partition(|it| it.is_unfinished);
        let judged = (complete + absent + late.len() + wrong.len()) as u64;
        let all = Text::count(judged, "operation");
        let (class, state, found) = match (wrong.is_empty(), late.is_empty()) {
            (false, _) => (Class::Safety, "incomplete", wrong),
            (true, false) => (Class::Liveness, "not yet complete", late),
            (true, true) if complete == 0 => {
                return Finding::inconclusive("no effects", "No operation left an element in these stores.")
                    .judging(judged)
                    .into();
            }
            (true, true) => {
                let says = text!("Of {}, {} ended in all stores and {} in none.", all, complete, absent);
                let words = text!("{} from before this phase", Text::count(earlier, "incomplete operation"));
                let earlier = Omission { reason: "earlier", count: earlier, words, could_change_verdict: true };
                return Finding::holds("all or nothing", says).judging(judged).omitting([earlier]).into();
            }
        };
        let (count, first) = (found.len(), &found[0]);
        let finding = Finding::refuted(class, text!("{} of {} {}", count, all, state), self.story(first, history))
            .counting(count)
            .judging(judged)
            .with_anomaly(if first.stores.iter().any(|&(_, is_in)| is_in) { "half done" } else { "missing" })
            .with_operations([first.index]);
        Judged { finding, lead: found.into_iter().next().map(Lead::Disagreement) }
    }

    /// Says which stores have an operation, and which lack it.
    fn story(&self, Disagreement { index, stores, .. }: &Disagreement, history: &History) -> Text {
        let operation = &history.operations[*index];
        let (id, lacking) = (history.id(operation), self.names(|store| !stores[store].1, " or "));
        match self.names(|store| stores[store].1, " and ") {
            having if having.is_empty() => {
                text!("{} ({}) was acknowledged, but is not in {}.", id, operation.request, lacking)
            }
            having => text!("{} ({}) is in {}, but not in {}.", id, operation.request, having, lacking),
        }
    }
}
