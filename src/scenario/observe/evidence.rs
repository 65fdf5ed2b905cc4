//! The evidence by which each service is judged. An object is a store and a key, so each service has its own history, and the
//! final state of the stores behind it.

mod ancestry;
pub(crate) mod deliveries;
mod discards;
mod doubts;
mod dropped;
mod fates;
mod figures;
pub(crate) mod final_reads;
mod further_parts;
mod generated_writes;
mod jobs;
mod origins;
pub(crate) mod part_roles;
mod pending_repeats;
pub(crate) mod repeats;
mod shortfalls;
mod side_writes;
pub(crate) mod stores;
mod surpluses;
mod traffic;
pub(crate) mod undos;
mod unfinished_messages;
mod unflushed;

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use partita_check::finding::{Text, Witness, text};
use partita_check::{AnyModel, Declared, Evidence, Expectation, JudgedIsolation, LiveReplicas, Recovery, Windows};
use partita_host::{CallId, Exchange, IdempotencyKey, NodeSet, Request, RoleTaken, Simulation, Violation};
use partita_kernel::Gather;
use partita_load::{History, Operation, Recording};

use crate::model::consumers::Consumers;
use crate::model::descriptor::{JudgedBy, reads_epilogue};
use crate::model::indices::StoreIndex;
use crate::model::object_scopes::{ObjectScope, ObjectScopes, is_acknowledged_write};
use crate::model::scenario::{Scenario, ServiceSpec};
use crate::observe::finished::FinishedRun;
use crate::observe::hops;
use crate::observe::ledger::{Ledger, LedgerEntry};
use crate::observe::survey::StoreEvidence;
use crate::observe::write_ids::{WriteId, WriteIds};
use ancestry::{Ancestry, OwnRequests};
use deliveries::Deliveries;
use part_roles::{Exemption, PartRole};
use traffic::ServiceTraffic;
use undos::UndoneWrites;
pub(crate) use undos::element_of;

/// The history that the callers of one service observed, and the final state of the service's live replicas.
pub(crate) struct ServiceEvidence<'a> {
    pub(crate) run: &'a FinishedRun<'a>,
    pub(crate) scenario: &'a Scenario,
    /// The simulation at the end of the run, or at the end of its epilogue.
    pub(crate) simulation: &'a Simulation,
    pub(crate) ids: Rc<WriteIds<'a>>,
    pub(crate) name: &'a str,
    /// Whether any client calls the service.
    pub(crate) is_called: bool,
    /// Whether checks name the service, which they do when other services are judged too.
    pub(crate) is_named: bool,
    /// The index of the service in the scenario.
    pub(crate) service: usize,
    /// The requests that this evidence covers, and their stores.
    pub(crate) scope: &'a ObjectScope,
    /// The evidence for each group of endpoints with the same stores, if there are several groups.
    pub(crate) parts: Vec<Self>,
    /// The evidence for the writes that the answers of the service do not show.
    further_parts: OnceCell<Vec<Self>>,
    pub(crate) role: PartRole,
    /// The writes of the history for which this part does not answer, by their indices.
    exemptions: OnceCell<BTreeMap<usize, Exemption>>,
    /// The consumers whose messages count as operations. It is set when a consumer group or the workers of a queue are judged.
    pub(crate) consumers: Option<Consumers>,
    /// The evidence for the lost writes of a service that shares its messages with other handlers, or also has callers.
    of_consumers: Option<Box<Self>>,
    /// The evidence that also has the calls of the epilogue, if the run had one.
    with_epilogue: Option<Box<Self>>,
    has_check_of_losses: bool,
    pub(crate) recording: &'a Recording,
    /// The service's own history. It is built lazily, because most checks and figures need only the services that clients call.
    pub(crate) own: OnceCell<OwnHistory<'a>>,
    /// The contents of the live replicas that provide the answers, if the service has several stores.
    replicas: OnceCell<Option<LiveReplicas>>,
    pub(crate) violations: Option<Vec<(&'static str, String)>>,
    pub(crate) roles: Vec<Declared>,
    /// The roles that the service's kind declares, if any.
    pub(crate) declares: &'static [&'static str],
    pub(crate) applied: Cow<'a, [Request]>,
    pub(crate) model: Option<&'a AnyModel>,
    /// The cached isolation analysis of the service's transactions, computed by the first expectation that needs it.
    pub(crate) isolation: JudgedIsolation,
    shared: Rc<SharedEvidence<'a>>,
    stores: OnceCell<Vec<StoreEvidence>>,
    dropped: OnceCell<BTreeMap<usize, LedgerEntry>>,
    ledger: OnceCell<Ledger>,
    traffic: Rc<ServiceTraffic<'a>>,
}

/// The evidence that all services share. Each lazily computed field takes a pass over the calls of the run.
struct SharedEvidence<'a> {
    run: &'a FinishedRun<'a>,
    simulation: &'a Simulation,
    ids: Rc<WriteIds<'a>>,
    called: Vec<usize>,
    has_check_of_losses: bool,
    traffic: Vec<Rc<ServiceTraffic<'a>>>,
    deliveries: OnceCell<Deliveries<'a>>,
    ancestry: OnceCell<Ancestry>,
    /// The requests of each service.
    requests: Vec<OnceCell<OwnRequests>>,
}

/// The operations of all callers on the objects of one service.
pub(crate) struct OwnHistory<'a> {
    pub(crate) history: Cow<'a, History>,
    /// The index of each operation in the run's history, if it appears there. The field is `None` if the service's history is
    /// the run's history.
    pub(crate) places: Option<Vec<Option<usize>>>,
}

impl<'a> ServiceEvidence<'a> {
    pub(crate) fn own(&self) -> &OwnHistory<'a> {
        let Self { scenario, simulation, service, scope, recording, .. } = *self;
        self.own.get_or_init(|| {
            let (whole, is_about_objects) = (&recording.history, scenario.about_objects(service));
            let received = self.traffic.calls(scope);
            let mut calls = hops::history_of_effects(scenario, (service, &received), simulation, is_about_objects);
            calls.operations.retain(|operation| !operation.is_degraded());
            let undone = UndoneWrites::at(scenario, simulation, &self.ids, scope.stores.iter().copied());
            let mut calls = self.traffic.undone(&self.ids).withdraw(calls, &self.ids);
            let mut places = self.places();
            let mut others = match scope.is_silent || scenario.shares_stores(service) {
                true => hops::bypassing_writes(
                    scenario,
                    (scope, &received),
                    simulation,
                    &self.ids,
                    self.traffic.client_keys(),
                ),
                false => History::default(),
            };
            drop(received);
            if let Some(source) = self.source() {
                // A read during the load may miss a message that is acknowledged and still on its way, so only final reads count.
                let is_read_of_load =
                    |it: &Operation| it.request.is_read() && (it.client as usize) < scenario.clients.len();
                places.retain(|&place| !is_read_of_load(&whole.operations[place]));
                calls.operations.retain(|operation| !operation.request.is_read());
                let mut messages = hops::history(scenario, source, simulation, |request, headers| {
                    scope.has_message(headers.endpoint(), request)
                });
                self.remove_passed_on(&mut messages, &places, &calls);
                let of_clients = places.iter().map(|&place| self.id_in_run(place));
                let own: BTreeSet<_> =
                    messages.operations.iter().map(|call| self.ids.of_hop(call)).chain(of_clients).gather();
                others.operations.retain(|write| !own.contains(&self.ids.of_hop(write)));
                calls.append(messages);
            }
            calls.append(undone.withdraw(others, &self.ids));
            if places.len() == whole.operations.len() && calls.operations.is_empty() && undone.is_empty() {
                return OwnHistory { history: Cow::Borrowed(whole), places: None };
            }
            let (mut history, places) = hops::with_calls(selected(whole, &places), &places, calls);
            if !undone.is_empty() {
                undone.hide(&mut history);
            }
            OwnHistory { history: Cow::Owned(history), places: Some(places) }
        })
    }

    /// Removes the messages that only carry on a write which the consumers have acknowledged already, as when one program enqueues a job and
    /// works on it. `places` and `calls` have the requests of its callers.
    fn remove_passed_on(&self, messages: &mut History, places: &[usize], calls: &History) {
        let names = self.members().iter().map(|&member| &self.scenario.services[member].name);
        let consumers: NodeSet = names.flat_map(|name| self.simulation.replicas(name)).collect();
        let is_of_consumer = |message: &Operation| {
            self.simulation
                .exchange(CallId::from_number(message.number))
                .is_some_and(|call| consumers.contains(call.caller))
        };

        let of_clients =
            places.iter().filter(|&&place| is_acknowledged_write(&self.recording.history.operations[place]));
        let of_services = calls.operations.iter().filter(|call| is_acknowledged_write(call));
        let mut known: BTreeSet<_> = of_clients
            .map(|&place| self.id_in_run(place))
            .chain(of_services.map(|call| self.ids.of_hop(call)))
            .gather();
        let of_callers = if self.ids.compares_content { BTreeSet::new() } else { known.clone() };

        messages.operations.retain(|message| {
            let id = self.ids.of_hop(message);
            let is_passed_on = of_callers.contains(&id) || known.contains(&id) && is_of_consumer(message);
            if is_acknowledged_write(message) {
                known.insert(id);
            }
            !is_passed_on
        });
    }

    /// Returns the indices of the clients' operations in the run's history that belong to this evidence.
    pub(crate) fn places(&self) -> Vec<usize> {
        self.traffic.places(self.scope, self.source())
    }

    /// Returns the evidence by which an expectation is judged. A consumer's lost writes are those of its whole group.
    pub(crate) fn for_expectation(&self, expectation: &Expectation) -> &Self {
        let evidence = self.with_epilogue.as_deref().filter(|_| reads_epilogue(expectation)).unwrap_or(self);
        evidence
            .of_consumers
            .as_deref()
            .filter(|_| matches!(expectation, Expectation::LostWrites { .. }))
            .unwrap_or(evidence)
    }

    /// Returns the evidence for each group of endpoints, or this evidence if the service has only one group.
    pub(crate) fn parts_or_whole(&self) -> &[Self] {
        if self.parts.is_empty() { std::slice::from_ref(self) } else { &self.parts }
    }

    /// Returns the index in the run's history of an operation of the service's history; `None` for a call from another service.
    pub(crate) fn place_in_run(&self, operation: usize) -> Option<usize> {
        self.own().places.as_ref().map_or(Some(operation), |places| places[operation])
    }

    /// Returns the first call of an operation that stands for calls between services.
    fn call_of(&self, operation: usize) -> Option<&'a Exchange> {
        let call = CallId::from_number(self.history().operations[operation].number);
        self.simulation.exchange(call).filter(|_| self.place_in_run(operation).is_none())
    }

    /// Returns the idempotency key of an operation of the service's history.
    fn key_of(&self, operation: usize) -> Option<IdempotencyKey> {
        match self.place_in_run(operation) {
            Some(place) => self.recording.idempotency_key(place),
            None => self.call_of(operation)?.asked.1.idempotency,
        }
    }

    /// Returns the id of a write of the service's history.
    pub(crate) fn write_id(&self, write: usize) -> WriteId {
        match self.place_in_run(write) {
            Some(place) => self.id_in_run(place),
            None => self.ids.of_hop(&self.history().operations[write]),
        }
    }

    fn id_in_run(&self, place: usize) -> WriteId {
        self.ids.of(&self.recording.history.operations[place].request, self.recording.idempotency_key(place))
    }

    pub(crate) fn deliveries(&self) -> &Deliveries<'a> {
        self.shared.deliveries.get_or_init(|| Deliveries::new(self.scenario, self.simulation, &self.ids))
    }

    /// Returns the queue, topic or store whose messages belong to the history.
    pub(crate) fn source(&self) -> Option<usize> {
        self.consumers.as_ref().map(|consumers| consumers.source)
    }

    /// Returns the services that the evidence stands for.
    pub(crate) fn members(&self) -> &[usize] {
        self.consumers.as_ref().map_or(std::slice::from_ref(&self.service), |consumers| &consumers.members)
    }

    /// Returns the [members](Self::members), and the services that their requests may reach.
    pub(crate) fn behind(&self) -> BTreeSet<usize> {
        self.members().iter().flat_map(|&member| self.scenario.routes.behind(member)).gather()
    }

    /// Returns the operations of the service's callers, plus the writes that reached its stores by other routes.
    pub(crate) fn history(&self) -> &History {
        &self.own().history
    }

    /// Returns the operations at the given indices in the run's history.
    pub(crate) fn operations_of_run(&self, places: &[usize]) -> Vec<&'a Operation> {
        places.iter().map(|&place| &self.recording.history.operations[place]).collect()
    }

    /// Builds the evidence for every service. The services that clients call come first, in the order of [`Scenario::called`].
    pub(crate) fn of_all(run: &'a FinishedRun<'a>) -> Vec<Self> {
        // A folded history says nothing about data.
        if run.scenario.is_folded() {
            return Vec::new();
        }

        let mut services = Self::in_simulation(run, run.settled_simulation());
        if !std::ptr::eq(run.settled_simulation(), run.latest_simulation()) {
            for (service, later) in services.iter_mut().zip(Self::in_simulation(run, run.latest_simulation())) {
                service.with_epilogue = Some(Box::new(later));
            }
        }
        services
    }

    fn in_simulation(run: &'a FinishedRun<'a>, simulation: &'a Simulation) -> Vec<Self> {
        let FinishedRun { scenario, recording, .. } = run;
        let all = 0..scenario.services.len();
        let mut judges = scenario.hypothesis.clauses().iter().map(|clause| &clause.what.judged_by);

        let shared = Rc::new(SharedEvidence {
            run,
            simulation,
            ids: Rc::new(WriteIds::new(scenario, simulation)),
            called: scenario.called(),
            has_check_of_losses: judges
                .any(|judge| matches!(judge, JudgedBy::EachService(Expectation::LostWrites { .. }))),
            traffic: all
                .clone()
                .map(|service| Rc::new(ServiceTraffic::new(scenario, simulation, recording, service)))
                .collect(),
            deliveries: OnceCell::new(),
            ancestry: OnceCell::new(),
            requests: all.clone().map(|_| OnceCell::new()).collect(),
        });

        let others = all.filter(|service| !shared.called.contains(service));
        shared.called.iter().copied().chain(others).map(|service| Self::of_service(&shared, service)).collect()
    }

    fn of_service(shared: &Rc<SharedEvidence<'a>>, service: usize) -> Self {
        let scenario = shared.run.scenario;
        let ObjectScopes { whole, parts, of_consumers } = &scenario.object_scopes[service];

        let mut evidence = Self::of_scope(shared, service, whole);
        evidence.parts = parts.iter().map(|scope| Self::of_scope(shared, service, scope)).collect();
        if let Some(scope) = of_consumers.as_ref().filter(|_| evidence.is_called || shared.has_check_of_losses) {
            let consumers = scenario.consumers_with(service);
            evidence.of_consumers = Some(Box::new(Self { consumers, ..Self::of_scope(shared, service, scope) }));
        }
        evidence
    }

    fn of_scope(shared: &Rc<SharedEvidence<'a>>, service: usize, scope: &'a ObjectScope) -> Self {
        let SharedEvidence { run, simulation, has_check_of_losses, .. } = **shared;
        let scenario = run.scenario;
        let ServiceSpec { name, what, .. } = &scenario.services[service];
        let is_called = shared.called.contains(&service);
        let mut stores = std::iter::once(&scope.holder).chain(&scope.answering);

        Self {
            run,
            scenario,
            simulation,
            ids: Rc::clone(&shared.ids),
            with_epilogue: None,
            has_check_of_losses,
            name,
            is_called,
            is_named: if is_called { shared.called.len() > 1 } else { scenario.services.len() > 1 },
            service,
            scope,
            parts: Vec::new(),
            further_parts: OnceCell::new(),
            role: PartRole::Requests,
            exemptions: OnceCell::new(),
            consumers: scenario.only_source(service).and_then(|_| scenario.consumers_with(service)),
            of_consumers: None,
            recording: &run.recording,
            own: OnceCell::new(),
            replicas: OnceCell::new(),
            violations: what.has_invariants().then(|| violations(simulation, name)),
            roles: roles(simulation, name),
            declares: what.roles(),
            applied: simulation.applied(&scenario.services[scope.holder].name),
            model: stores.find_map(|&store| scenario.services[store].what.model()),
            isolation: JudgedIsolation::new(),
            shared: Rc::clone(shared),
            dropped: OnceCell::new(),
            stores: OnceCell::new(),
            ledger: OnceCell::new(),
            traffic: Rc::clone(&shared.traffic[service]),
        }
    }

    /// Returns the name of the service.
    pub(crate) const fn name(&self) -> &'a str {
        self.name
    }

    /// Returns the name of any service of the scenario.
    pub(crate) fn name_of(&self, service: usize) -> String {
        self.scenario.services[service].name.clone()
    }

    pub(crate) fn quoted(&self, service: usize) -> Text {
        Text::service(self.name_of(service))
    }

    /// Returns the words before the explanation for one group of endpoints, if the service has several.
    pub(crate) fn label_of_part(&self, part: &Self) -> Text {
        if self.parts.is_empty() {
            return Text::default();
        }
        text!("Objects of {}: ", Text::join(part.scope.answering.iter().map(|&store| self.quoted(store)), " and "))
    }

    /// Returns the words before the explanation for one store of a part, if the service writes to several.
    pub(crate) fn label_of_store(&self, part: &Self, store: Option<StoreIndex>) -> Text {
        let is_among_several = part.scope.stores.len() > 1;
        let (prefix, names_store) = match part.role {
            PartRole::Requests if part.scope.is_silent => (Text::default(), true),
            PartRole::Requests if self.parts.is_empty() => {
                (Text::default(), is_among_several || self.scope.has_further_writes())
            }
            PartRole::Requests => (self.label_of_part(part), is_among_several),
            PartRole::SideCalls => (text!("Side calls to {}: ", self.quoted(part.service)), is_among_several),
            PartRole::Messages => (Text::default(), true),
        };

        match store {
            _ if !names_store => prefix,
            Some(store) => text!("{}Store {}: ", prefix, self.quoted(store.0)),
            None if part.role == PartRole::Messages => text!("Jobs of {}: ", self.quoted(part.service)),
            None => text!("{}Writes that reached no store: ", prefix),
        }
    }

    /// Returns the evidence in the form that checkers take, without the final state.
    pub(crate) fn for_checkers(&self) -> Evidence<'_> {
        Evidence {
            violations: self.violations.as_deref(),
            roles: &self.roles,
            applied: &self.applied,
            model: self.model,
            isolation: Some(&self.isolation),
            ..history_evidence(self.scenario, self.history(), &self.run.windows, None)
        }
    }

    /// Renumbers a witness in the service's history for the history of the run.
    pub(crate) fn witness_in_run(&self, witness: Witness) -> Witness {
        match &self.own().places {
            Some(places) => witness.renumbered(places),
            None => witness,
        }
    }

    /// Returns the index of the service in the scenario.
    pub(crate) const fn place(&self) -> usize {
        self.service
    }

    /// Returns the service's history without its reads: the operations that changed data or may have done so.
    pub(crate) fn writes(&self) -> History {
        let mut history = self.history().clone();
        history.operations.retain(|operation| !operation.request.is_read());
        history
    }

    /// Returns the number of operations in the service's history.
    pub(crate) fn operations(&self) -> usize {
        self.history().operations.len()
    }

    /// Whether any client calls the service.
    pub(crate) const fn is_called(&self) -> bool {
        self.is_called
    }

    /// Whether the only store behind the service is the store that supplies all its answers.
    pub(crate) fn has_one_store(&self) -> bool {
        self.scope.stores.iter().all(|&store| store == self.scope.holder)
    }
}

/// Returns evidence that consists of a history alone.
pub(crate) fn history_evidence<'a>(
    scenario: &Scenario,
    history: &'a History,
    windows: &'a Windows,
    recovery: Option<&'a Recovery>,
) -> Evidence<'a> {
    Evidence {
        history,
        windows,
        replicas: &[],
        violations: None,
        roles: &[],
        applied: &[],
        model: None,
        recovery,
        isolation: None,
        budget: scenario.budget(),
    }
}

fn selected(history: &History, places: &[usize]) -> History {
    let operations = places.iter().map(|&index| history.operations[index].clone()).collect();
    History { clients: history.clients.clone(), operations }
}

/// The roles that the replicas of a service took on.
pub(crate) fn roles(simulation: &Simulation, service: &str) -> Vec<Declared> {
    let replicas: NodeSet = simulation.replicas(service).collect();
    let of_service = simulation.roles().iter().filter(|taken| replicas.contains(taken.node));
    let declared = of_service.map(|&RoleTaken { at, node, role, epoch, until }| {
        let node = simulation.name(node).to_owned();
        Declared { at, until, node, role, epoch }
    });
    declared.collect()
}

/// The violations of a service's invariants, each with the name of the invariant and a description.
fn violations(simulation: &Simulation, service: &str) -> Vec<(&'static str, String)> {
    let replicas: Vec<_> = simulation.replicas(service).collect();
    let of_service = simulation.violations().iter().filter(|violation| replicas.contains(&violation.node));
    of_service
        .map(|Violation { at, node, breach }| {
            // The words of an invariant are its author's, with or without a full stop.
            let stop = if breach.explanation.ends_with(['.', '!', '?']) { "" } else { "." };
            (breach.invariant, format!("At {at}, on {}: {}{stop}", simulation.name(*node), breach.explanation))
        })
        .collect()
}
