//! The writes that a worker had to generate for a message which it did not complete.
//!
//! Such a write is in no history, because its call was never made or never succeeded. So the message stands for it in the ledger.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use partita_host::{CallError, EndpointId, IdempotencyKey, Reply, Request, Simulation};
use partita_kernel::Time;
use partita_store::{CallSelection, RoutedRequest};

use crate::model::consumers::Consumers;
use crate::model::faults::Heal;
use crate::model::indices::StoreIndex;
use crate::model::object_scopes::is_write;
use crate::observe::evidence::part_roles::PartRole;
use crate::observe::evidence::{OwnHistory, ServiceEvidence, element_of, selected};
use crate::observe::hops;
use crate::observe::ledger::{Doubt, Fate, Ledger, LedgerEntry, Loss, Uncertainty};
use crate::observe::route_state::{Destination, RouteState};
use crate::observe::store_contents::StoreContents;
use crate::run::epilogue::Moment;

/// The stores to which consumers generate required writes for one kind of message.
struct Targets {
    /// The stores that every such message has to reach.
    needed: BTreeSet<usize>,
    /// These, and the stores that depend on a switch or on chance, or lie behind another queue.
    possible: BTreeSet<usize>,
}

/// How far the generated writes of a message have got at one store, from the best to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Arrival {
    At(Time),
    /// A call had an unknown outcome, and the final state cannot decide it.
    Unknown,
    Never,
}

/// The evidence on the stores behind the consumers of one source.
struct GeneratedWrites {
    /// By the store, and by the key of any request that led to the write.
    arrivals: BTreeMap<(usize, IdempotencyKey), Arrival>,
    completed: BTreeSet<IdempotencyKey>,
    route: RouteState,
}

impl GeneratedWrites {
    /// Returns the store that decides the fate of a message: the worst of those that it needs or that were called for it.
    fn deciding_store(&self, message: IdempotencyKey, targets: &Targets) -> Option<(Arrival, usize)> {
        let arrival =
            |&store: &usize| (self.arrivals.get(&(store, message)).copied().unwrap_or(Arrival::Never), store);
        let called = targets.possible.iter().filter(|&&store| self.arrivals.contains_key(&(store, message)));
        targets.needed.iter().chain(called).map(arrival).max().or_else(|| targets.possible.first().map(arrival))
    }
}

impl ServiceEvidence<'_> {
    /// Returns a part for each group of consumers that has failed to generate a write by the end of the run.
    pub(super) fn parts_of_unfinished_messages(&self) -> Vec<Self> {
        let scenario = self.scenario;
        let mut all = self.consumers_on_route();
        all.retain(|consumers| {
            scenario.reports_completions(consumers)
                && consumers.members.iter().any(|&member| scenario.object_scopes[member].whole.has_side_writes)
        });
        all.iter().filter_map(|consumers| self.part_of_messages(consumers)).collect()
    }

    fn part_of_messages(&self, consumers: &Consumers) -> Option<Self> {
        let mut part = self.messages_of(consumers);
        let mut handled = self.completed_keys(consumers, &self.run.simulation);
        let endpoints = self.endpoints_at(consumers.source);
        let mut targets = BTreeMap::new();
        let mut generated = None;

        let mut entries = Vec::new();
        for write in part.acknowledged_writes() {
            let Some(key) = part.key_of(write).filter(|&key| handled.insert(key)) else { continue };
            if !self.origin_of(key).is_some_and(|origin| origin.is_acknowledged() && !origin.is_optional) {
                continue;
            }

            let request = &part.history().operations[write].request;
            let endpoint = endpoints.get(&key).copied();
            let targets = targets
                .entry((endpoint, request.kind()))
                .or_insert_with(|| self.targets(consumers, request, endpoint));
            let generated = generated.get_or_insert_with(|| self.generated_writes(consumers));
            let Some((arrival, store)) = generated.deciding_store(key, targets) else { continue };

            let fate = part.fate_of_unfinished(write, key, arrival, generated);
            entries.extend(fate.map(|fate| LedgerEntry { write, store: Some(StoreIndex(store)), fate }));
        }
        if entries.is_empty() {
            return None;
        }

        part.ledger = OnceCell::from(Ledger::new(entries));
        Some(part)
    }

    /// Returns evidence whose history has all writes to the source of some consumers, and which surveys no store.
    fn messages_of(&self, consumers: &Consumers) -> Self {
        let places: Vec<_> = self.operations_of_clients(consumers.source).collect();
        let calls = hops::history(self.scenario, consumers.source, self.simulation, |request, _| is_write(request));
        let (history, places) = hops::with_calls(selected(&self.recording.history, &places), &places, calls);

        let member = consumers.members[0];
        Self {
            role: PartRole::Messages,
            consumers: Some(consumers.clone()),
            own: OnceCell::from(OwnHistory { history: Cow::Owned(history), places: Some(places) }),
            stores: OnceCell::from(Vec::new()),
            exemptions: OnceCell::from(BTreeMap::new()),
            ..Self::of_scope(&self.shared, member, &self.scenario.object_scopes[member].whole)
        }
    }

    fn completed_keys(&self, consumers: &Consumers, simulation: &Simulation) -> BTreeSet<IdempotencyKey> {
        let workers = self.nodes_of(consumers.members.iter().copied());
        let completions = simulation.completions().iter().filter(|(worker, ..)| workers.contains(*worker));
        completions.filter_map(|&(_, key, _)| key).collect()
    }

    fn endpoints_at(&self, source: usize) -> BTreeMap<IdempotencyKey, EndpointId> {
        let calls = hops::numbered(self.simulation, &self.scenario.services[source].name);
        calls.filter_map(|(_, (call, headers))| call.asked.1.idempotency.zip(headers.endpoint())).collect()
    }

    fn targets(&self, consumers: &Consumers, request: &Request, endpoint: Option<EndpointId>) -> Targets {
        let asked = RoutedRequest { request: request.clone(), endpoint };
        let stores = |member: usize, selection| -> BTreeSet<usize> {
            let visits = self.scenario.writes_at_stores(member, &asked, selection).into_iter();
            visits
                .filter(|visit| visit.generated_by.is_some() && !visit.is_optional)
                .map(|visit| visit.service)
                .collect()
        };

        let needed = consumers.members.iter().map(|&member| stores(member, CallSelection::Needed));
        Targets {
            needed: needed.reduce(|one, other| &one & &other).unwrap_or_default(),
            possible: consumers.members.iter().flat_map(|&member| stores(member, CallSelection::Possible)).collect(),
        }
    }

    fn generated_writes(&self, consumers: &Consumers) -> GeneratedWrites {
        let stores: Vec<_> = self.scenario.stores_of(consumers).into_iter().map(StoreIndex).collect();
        let state = self.run.ending.state(Moment::Last);

        let mut arrivals = BTreeMap::new();
        for &store in &stores {
            let contents = StoreContents::of(self.scenario, state, store);
            for call in hops::received(self.simulation, &self.scenario.service(store).name) {
                let (request, terms) = &*call.asked;
                let Some(key) = terms.idempotency.filter(|_| is_write(request)) else { continue };

                let arrival = match (&call.ended, element_of(request).zip(contents.as_ref())) {
                    (Some((_, Ok(Reply::NotDone(_) | Reply::No(_)) | Err(CallError::Refused))), _) => Arrival::Never,
                    (Some((at, Ok(Reply::Ok(_)))), _) => Arrival::At(call.answered.unwrap_or(*at)),
                    (_, Some((element, contents))) if !contents.has_element(element) => Arrival::Never,
                    (_, Some(_)) => Arrival::At(call.answered.unwrap_or(call.made)),
                    (_, None) => call.answered.map_or(Arrival::Unknown, Arrival::At),
                };

                // A message that was passed on unchanged has not generated anything by that.
                let ancestry = self.ancestry();
                for ancestor in ancestry.chain(key).skip_while(|&key| !ancestry.is_side_call(key)).skip(1) {
                    let known = arrivals.entry((store.0, ancestor)).or_insert(arrival);
                    *known = arrival.min(*known);
                }
            }
        }

        GeneratedWrites {
            arrivals,
            completed: self.completed_keys(consumers, self.simulation),
            route: RouteState::new(self.scenario, &self.ids, state, &Destination { stores, is_anywhere: false }),
        }
    }

    /// Returns the fate of the generated writes of a message that was not completed in the run; `None` if nothing is missing.
    fn fate_of_unfinished(
        &self,
        write: usize,
        key: IdempotencyKey,
        arrival: Arrival,
        generated: &GeneratedWrites,
    ) -> Option<Fate> {
        let message = &self.history().operations[write];
        let end_of_run = self.run.ending.settled.at;
        let late = if self.scenario.heal == Heal::Nothing { Fate::Doubtful(Doubt::StillQueued) } else { Fate::Late };

        // If the message itself came only in the epilogue, the queue before this one has the blame.
        let late = (message.completed <= end_of_run).then_some(late);
        match (arrival, generated.route.holder_of(self.write_id(write))) {
            (Arrival::At(at), _) => late.filter(|_| at > end_of_run),
            _ if generated.completed.contains(&key) => None,
            _ if self.run.ending.is_cut_short => Some(Fate::Unknown(Uncertainty::CutShort)),
            (_, Some(wait)) if wait.is_hopeless => Some(Fate::Unserved(wait)),
            (_, Some(wait)) => late.or(Some(Fate::waiting(wait))),
            (Arrival::Unknown, None) => Some(Fate::Unknown(Uncertainty::UnknownEffect)),
            (Arrival::Never, None) => {
                Some(generated.route.any_excuse().map_or(Fate::Lost(Loss::NeverGenerated), Fate::waiting))
            }
        }
    }
}
