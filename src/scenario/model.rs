//! A parsed and checked scenario, and the properties derived from it without a run.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::Value;

use partita_check::Budget;
use partita_fault::Plan;
use partita_host::{Limits, Link, NodeId, PrioritySettings, Simulation, ZoneId};
use partita_kernel::{Span, Time};
use partita_load::{ClientSettings, Load};
use partita_store::Declaration;

use super::chaos::Chaos;
use super::clients::WrittenClient;
use super::controls::Control;
use super::faults::Services;
use super::grid::Grid;
use super::heal::Heal;
use super::hypothesis::Hypothesis;
use super::input::Spanned;
use super::nemesis::Generator;
use super::network::Machine;
use super::points::Switch;
use super::problem::Problems;
use super::registry::Deployable;
use super::routes::Routes;
use super::scale::ScaleSpec;
use super::vary::Varied;

/// A scenario, read and checked: what runs, who calls it, what breaks, what is expected to hold.
#[derive(Clone)]
pub struct Scenario {
    /// One line about it.
    pub title: String,
    /// What it is about, in prose.
    pub story: String,
    /// What a reader may predict before it runs.
    pub question: String,
    /// The answer to the question, shown after the reader's prediction.
    pub answer: String,
    /// The seed unless another is asked for.
    pub seed: u64,
    /// Operations meant to start before this are not measured.
    pub warm_up: Span,
    /// When the last operation may start.
    pub duration: Span,
    /// How long the run goes on after the last operation has ended and everything was healed.
    pub settle: Span,
    /// Whether every key is read once more through every replica after that.
    pub final_reads: bool,
    /// What is expected.
    pub hypothesis: Hypothesis,
    /// The file with every default filled in, without its grid and controls.
    pub resolved: Value,
    /// The values and seeds with which the file asks to be run, besides as it stands.
    pub grid: Option<Grid>,
    /// The controls that the file offers a reader, in its order.
    pub controls: Vec<Control>,
    /// Warnings about valid but possibly unintended settings.
    pub warnings: Problems,
    pub(super) shuffle_ties: bool,
    /// How messages are scheduled, if not by their latencies alone.
    pub(super) priorities: Option<PrioritySettings>,
    pub(super) heal: Heal,
    pub(super) limits: Limits,
    /// The memory limit of a run in bytes, if the file sets one.
    pub(super) memory_limit: Option<u64>,
    /// The result of [`Self::holder`] for each service.
    pub(super) holders: Vec<usize>,
    pub(super) routes: Routes,
    /// Whether a value of the file was changed from outside.
    pub(super) is_changed: bool,
    /// The names of the zones; of the only one, which need not have any, perhaps the empty name.
    pub(super) zones: Vec<String>,
    pub(super) link: Link,
    pub(super) zone_links: Vec<(ZoneId, ZoneId, Link)>,
    pub(super) node_links: Vec<(NodeId, NodeId, Link)>,
    pub(super) services: Vec<ServiceSpec>,
    pub(super) clients: Vec<ClientSpec>,
    pub(super) plan: Plan,
    pub(super) nemeses: Vec<Generator>,
    pub(super) chaos: Option<Chaos>,
    /// The kinds that other settings of a service may be of.
    pub(super) kinds: Services,
    /// The file, if a seed draws some of its values.
    pub(super) varied: Option<Varied>,
    /// The points of `Context::maybe` that are switched on.
    pub(super) points: Vec<Switch>,
    /// Ends its runs when it is set.
    pub(super) cancelled: Option<&'static AtomicBool>,
}

#[derive(Clone)]
pub(super) struct ServiceSpec {
    pub(super) name: String,
    pub(super) what: Arc<dyn Deployable>,
    pub(super) machine: Machine,
    pub(super) operated: Operated,
    pub(super) placement: Vec<ZoneId>,
    /// Other settings of the same kind, which faults bring.
    pub(super) others: Vec<Arc<dyn Deployable>>,
}

impl ServiceSpec {
    /// Its settings at the start, then those that faults bring.
    pub(super) fn versions(&self) -> impl Iterator<Item = &dyn Deployable> {
        std::iter::once(&self.what).chain(&self.others).map(|what| &**what)
    }
}

#[derive(Clone)]
pub(super) struct ClientSpec {
    pub(super) name: String,
    pub(super) zone: ZoneId,
    pub(super) node: NodeId,
    /// The service that it calls, as an index.
    pub(super) service: usize,
    pub(super) targets: Vec<NodeId>,
    pub(super) prefer: Option<NodeId>,
    pub(super) written: WrittenClient,
}

/// How a service is operated: its team, the clients and services that may call it (`None`: all), and whether its number of replicas
/// follows its load.
#[derive(Clone, Debug, Default)]
pub(super) struct Operated {
    pub(super) team: Option<String>,
    pub(super) callers: Option<Vec<Spanned<String>>>,
    pub(super) scale: Option<Spanned<ScaleSpec>>,
}

/// Where a node lives, and what it is part of.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Home {
    /// The service that it is a replica of; `None` for a client.
    pub service: Option<String>,
    /// The name of its zone; empty if the scenario names no zones.
    pub zone: String,
}

impl Scenario {
    /// The same scenario, whose runs are aborted soon after this flag is set: they end with
    /// [`RunError::Cancelled`](super::RunError::Cancelled). The results of other runs do not depend on it.
    #[must_use]
    pub const fn cancelled_by(mut self, flag: &'static AtomicBool) -> Self {
        self.cancelled = Some(flag);
        self
    }

    /// The flag that ends its runs, if there is one.
    #[doc(hidden)]
    pub const fn cancelled(&self) -> Option<&'static AtomicBool> {
        self.cancelled
    }

    /// Whether its runs are given up.
    #[doc(hidden)]
    pub fn is_cancelled(&self) -> bool {
        self.cancelled.is_some_and(|flag| flag.load(Ordering::Relaxed))
    }

    /// The written answer if it describes the run with this seed, and otherwise the empty text. It describes the unchanged file
    /// with the seed of that file.
    #[doc(hidden)]
    pub fn answer_for(&self, seed: u64) -> &str {
        if self.is_changed || seed != self.seed { "" } else { &self.answer }
    }

    /// What a check of its runs may spend.
    pub(super) fn budget(&self) -> Budget {
        Budget { cancelled: self.cancelled, ..Budget::default() }
    }

    /// The longest that an operation of any client may take by the client's clock.
    pub(super) fn longest_timeout(&self) -> Span {
        self.clients.iter().map(|client| client.written.timeout).max().unwrap_or_default()
    }

    /// When operations that are still open are waited for no longer: the longest of them has had twice its time.
    pub(super) fn patience(&self) -> Time {
        Time::ZERO + self.duration + self.longest_timeout().times(2)
    }

    /// The services with callers, as indices.
    pub(super) fn called(&self) -> Vec<usize> {
        let is_called = |&service: &usize| self.clients.iter().any(|client| client.service == service);
        (0..self.services.len()).filter(is_called).collect()
    }

    /// The service that has the objects for which clients ask a service: itself, unless all requests lead to another one.
    pub(super) fn holder(&self, service: usize) -> usize {
        self.holders[service]
    }

    /// Returns the declaration of the service of this name.
    pub(super) fn declaration(&self, service: &str) -> Option<&Declaration> {
        self.services.iter().find(|known| known.name == service).map(|known| known.what.declaration())
    }

    /// Returns the name of a service's kind, for display. What the service does is in its [declaration](Deployable::declaration).
    #[doc(hidden)]
    pub fn kind_of(&self, service: &str) -> Option<&str> {
        let written = &self.resolved["services"][service];
        self.kinds.iter().map(|kind| kind.name.as_str()).find(|kind| written.get(kind).is_some())
    }

    /// Whether services call others.
    pub(super) fn has_calls_between_services(&self) -> bool {
        self.services.iter().any(|service| !service.what.declaration().calls().is_empty())
    }

    /// The service that a client of a history calls: one of the scenario's clients, or behind them, in the order of
    /// [`Self::called`], those of the final reads.
    pub(super) fn service_of(&self, client: u32) -> Option<usize> {
        let client = client as usize;
        match self.clients.get(client) {
            Some(client) => Some(client.service),
            None => self.called().get(client - self.clients.len()).copied(),
        }
    }

    /// What the services promise and tolerate, by the services' names.
    pub fn services(&self) -> impl Iterator<Item = (&str, &dyn Deployable)> {
        self.services.iter().map(|service| (service.name.as_str(), &*service.what))
    }

    /// The homes of the nodes, in their order: services as the file has them, then clients.
    pub(super) fn homes(&self) -> Vec<Home> {
        let zone = |zone: ZoneId| self.zones.get(zone.0 as usize).cloned().unwrap_or_default();
        let replicas = self.services.iter().flat_map(|service| {
            let home = |&at: &ZoneId| Home { service: Some(service.name.clone()), zone: zone(at) };
            service.placement.iter().map(home).collect::<Vec<_>>()
        });
        replicas.chain(self.clients.iter().map(|client| Home { service: None, zone: zone(client.zone) })).collect()
    }
}

/// The load with this number that reads after the load of the file, scheduled.
///
/// Its reads get idempotency keys of their own wherever a key can matter. Elsewhere they reuse those of the first load, because keys are
/// part of the digest.
pub(super) fn later_load(
    scenario: &Scenario,
    number: u32,
    clients: Vec<(NodeId, ClientSettings)>,
    seed: u64,
    simulation: &mut Simulation,
) -> Option<Load> {
    let mut load = Load::new(clients, seed).ok()?.numbered(number);
    if scenario.has_calls_between_services() || scenario.services.iter().any(|it| it.what.recognises_reads()) {
        load.separate_keys();
    }
    load.schedule(simulation);
    Some(load)
}

/// What a client is told to do, and where it lives.
pub(super) fn client_settings(scenario: &Scenario, client: &ClientSpec) -> (NodeId, ClientSettings) {
    let written = client.written.clone();
    let settings = ClientSettings {
        name: client.name.clone(),
        targets: client.targets.clone(),
        prefer: client.prefer,
        policy: written.policy,
        answers: written.answers,
        inserts: written.inserts,
        timeout: written.timeout,
        stop: Time::ZERO + scenario.duration,
        workload: written.workload,
    };
    (client.node, settings)
}
