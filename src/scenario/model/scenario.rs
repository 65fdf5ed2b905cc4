//! A parsed and checked scenario, and the properties derived from it without a run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::Value;

use partita_check::Budget;
use partita_fault::{Fault, Plan, Rollout};
use partita_host::{Limits, Link, MachineUpgrade, NodeId, PrioritySettings, ZoneId};
use partita_kernel::{Gather, Span, Time};
use partita_load::{Arrivals, Generated, Workload};
use partita_store::{HealthChecks, ServiceProperties};

use crate::model::client::WrittenClient;
use crate::model::controls::Control;
use crate::model::deep::{DeepRun, DeepSearch, TourPlan};
use crate::model::deployable::Deployable;
use crate::model::expected_verdict::ExpectedVerdict;
use crate::model::faults::{Chaos, Generator, Heal};
use crate::model::grid::Grid;
use crate::model::hypothesis::{Clause, Hypothesis};
use crate::model::object_scopes::ObjectScopes;
use crate::model::points::Switch;
use crate::model::registry::Services;
use crate::model::revision::ForeignFailure;
use crate::model::routes::Routes;
use crate::model::service::{Machine, OperatingRules};
use crate::model::variation::Varied;
use crate::reader::input::outline::Outline;
use crate::reader::problem::Problems;

/// The field in which a generated file says that its `settle` is only the recorded length of the run.
pub(crate) const SETTLE_IS_DEADLINE: &str = "settle_is_deadline";

/// Makes a file that has a `settle` say whether that is a deadline.
pub(crate) fn state_deadline(file: &mut Value, is_deadline: bool) {
    let Some(fields) = file.as_object_mut() else { return };
    if is_deadline {
        fields.shift_remove(SETTLE_IS_DEADLINE);
    } else {
        fields.insert(SETTLE_IS_DEADLINE.to_owned(), false.into());
    }
}

/// A parsed and validated scenario: services, clients, faults and expectations.
#[derive(Clone)]
pub struct Scenario {
    /// A one-line title.
    pub title: String,
    /// The background, in prose.
    pub story: String,
    /// A question for the reader to answer before the run.
    pub question: String,
    /// The answer to the question, shown after the reader's prediction.
    pub answer: String,
    /// The default seed.
    pub seed: u64,
    /// Operations that are due before this time are not measured.
    pub warm_up: Span,
    /// The time during which operations start.
    pub duration: Span,
    /// How long the run is recorded after the last operation has ended and all faults have healed. It is also a deadline for the
    /// final state if the file has written it, or if you change it.
    pub settle: Span,
    /// Whether every key is read once more through every replica after the run has settled. If the file does not say, that also
    /// happens if a store of a user's kind shows no objects.
    pub final_reads: bool,
    /// The expectations.
    pub hypothesis: Hypothesis,
    /// The file with every default filled in, without its grid and controls.
    pub resolved: Value,
    /// The values and seeds of the file's `sweep`.
    pub grid: Option<Grid>,
    /// The controls that the file offers a reader, in its order.
    pub controls: Vec<Control>,
    /// Warnings about valid but possibly unintended settings.
    pub warnings: Problems,
    /// The value of `settle` as it was read, unless that is a deadline.
    pub(crate) settle_without_deadline: Option<Span>,
    /// The stores of users' kinds, unless the file sets `final_reads`. Only a run shows whether they hide their objects.
    pub(crate) possibly_opaque_stores: Vec<usize>,
    pub(crate) foreign_failure: Option<ForeignFailure>,
    pub(crate) shuffle_ties: bool,
    /// How messages are scheduled, if not by their latencies alone.
    pub(crate) priorities: Option<PrioritySettings>,
    pub(crate) heal: Heal,
    pub(crate) limits: Limits,
    /// The memory limit of a run in bytes, if the file sets one.
    pub(crate) memory_limit: Option<u64>,
    /// The result of [`Self::holder`] for each service.
    pub(crate) holders: Vec<usize>,
    /// The services that receive the final reads.
    pub(crate) read_at_end: Vec<usize>,
    pub(crate) routes: Routes,
    /// For each service, its requests grouped by the objects that they address.
    pub(crate) object_scopes: Vec<ObjectScopes>,
    pub(crate) only_measures: bool,
    pub(crate) expected_verdict: ExpectedVerdict,
    pub(crate) has_parameters: bool,
    /// The names of the fields of the file itself, without the defaults.
    pub(crate) written_fields: Vec<String>,
    /// Whether a service is of a kind that a user has added to the registry.
    pub(crate) has_own_kinds: bool,
    /// Whether its registry has balancers, guards or expectations of a user.
    pub(crate) has_extended_registry: bool,
    /// The columns of the figures that the scenario's sweep plots.
    pub(crate) plotted: Vec<String>,
    /// The names of the zones. A single zone needs no name, so its name may be empty.
    pub(crate) zones: Vec<String>,
    pub(crate) link: Link,
    pub(crate) zone_links: Vec<(ZoneId, ZoneId, Link)>,
    pub(crate) node_links: Vec<(NodeId, NodeId, Link)>,
    pub(crate) services: Vec<ServiceSpec>,
    pub(crate) clients: Vec<ClientSpec>,
    pub(crate) plan: Plan,
    /// The pointers to the faults and nemeses of a neutral strength that the file has not muted one by one.
    pub(crate) neutral_faults: Vec<String>,
    /// The faults of latency that delay only the answers of an endpoint.
    pub(crate) slow_endpoints: Vec<(partita_host::FaultId, partita_host::EndpointId)>,
    /// The name of the service of each `to` of a fault, and the pointer to that field.
    pub(crate) replacements: Vec<(String, String)>,
    pub(crate) nemeses: Vec<Generator>,
    pub(crate) chaos: Option<Chaos>,
    /// The kinds of service, which are needed to read the new settings that a fault gives a service.
    pub(crate) kinds: Services,
    /// The outline of the file, from which the index of settings is built on request.
    pub(crate) outline: Outline,
    /// The file, if a seed draws some of its values.
    pub(crate) varied: Option<Varied>,
    /// The search from which a seed draws the scenario of its run, under `"swarm": "deep"`.
    pub(crate) deep: Option<Arc<DeepSearch>>,
    /// Present if a deep search has drawn this scenario.
    pub(crate) deep_run: Option<DeepRun>,
    /// Present if the faults, the operations and the duration are decided during the run.
    pub(crate) tour: Option<Arc<TourPlan>>,
    /// The code that the probe of that search could not simulate. A library may try a thread only once, and fail quietly ever after.
    pub(crate) refusal_in_probe: Option<partita_host::End>,
    /// The points of `Context::maybe` that are switched on.
    pub(crate) points: Vec<Switch>,
    pub(crate) context: RunContext,
}

/// What the caller of a run decides, as opposed to what the file says. A scenario that a seed draws from another inherits all of it.
#[derive(Clone, Default)]
pub(crate) struct RunContext {
    /// Whether a value of the file was changed from outside.
    pub(crate) is_changed: bool,
    /// Whether the file is a failure that a search has kept, and so has only the load that the failure needs.
    pub(crate) is_kept_failure: bool,
    /// A flag that cancels the scenario's runs when it is set.
    pub(crate) cancelled: Option<&'static AtomicBool>,
    /// For each check, the faults that its explanation must not suspect. Checks and faults are indices into the run's
    /// lists.
    pub(crate) cleared_faults: BTreeMap<usize, BTreeSet<usize>>,
    /// The number of expectations at the end of the hypothesis that do not count for the verdict.
    pub(crate) audit_checks: usize,
    /// Whether real processes get only the short wait for their slow work.
    pub(crate) waits_briefly: bool,
    /// For the ids of some faults, the crash site at which each starts instead of its instant, and how much sooner that may be.
    pub(crate) aims: BTreeMap<String, (String, Span)>,
    /// Whether a search has chosen the part of the load that runs, so that the rest of a log or a schedule is no doubt.
    pub(crate) has_chosen_load: bool,
    /// How its runs fold their history, if they do.
    pub(crate) folding: Option<Folding>,
}

/// The wishes of a caller that reads no single operation of its runs.
#[derive(Clone, Copy, Debug)]
pub struct Folding {
    /// Whether the figures of data are read, such as `stale_reads`. They need the history of a system with a store.
    pub reads_data: bool,
    /// The number of operations from which a run is folded. It also folds in steps of about this size.
    pub least_operations: u64,
}

impl Folding {
    /// The verdict and all figures, as in a row of a sweep.
    pub const FIGURES: Self = Self { reads_data: true, least_operations: 5_000 };

    /// The verdict, the notes and the figures of load, as in the short report of a run that holds.
    pub const SHORT_REPORT: Self = Self { reads_data: false, ..Self::FIGURES };
}

#[derive(Clone)]
pub(crate) struct ServiceSpec {
    pub(crate) name: String,
    pub(crate) what: Arc<dyn Deployable>,
    pub(crate) machine: Machine,
    pub(crate) operated: OperatingRules,
    pub(crate) placement: Vec<ZoneId>,
    /// The alternative settings, of the same kind, that faults introduce.
    pub(crate) others: Vec<Arc<dyn Deployable>>,
    /// The machine upgrade for each entry of `others`.
    pub(crate) upgrades: Vec<MachineUpgrade>,
}

impl ServiceSpec {
    /// Returns the service's initial settings, followed by the settings that faults introduce.
    pub(crate) fn versions(&self) -> impl Iterator<Item = &dyn Deployable> {
        std::iter::once(&self.what).chain(&self.others).map(|what| &**what)
    }

    /// Returns the health checks of the first version of the service that has any.
    pub(crate) fn health(&self) -> Option<&HealthChecks> {
        self.versions().find_map(|what| what.declaration().health())
    }
}

#[derive(Clone)]
pub(crate) struct ClientSpec {
    pub(crate) name: String,
    pub(crate) zone: ZoneId,
    pub(crate) node: NodeId,
    /// The service that it calls, as an index.
    pub(crate) service: usize,
    pub(crate) targets: Vec<NodeId>,
    pub(crate) prefer: Option<NodeId>,
    pub(crate) written: WrittenClient,
}

impl ClientSpec {
    /// Whether its operations can be folded. The estimate of the requests that a closed loop has suppressed needs each of them.
    pub(crate) const fn is_foldable(&self) -> bool {
        matches!(self.written.workload, Workload::Generated(Generated { arrivals: Arrivals::Open { .. }, .. }))
    }
}

/// The service and zone of a node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Home {
    /// The service that it is a replica of; `None` for a client.
    pub service: Option<String>,
    /// The name of its zone; empty if the scenario names no zones.
    pub zone: String,
}

impl Scenario {
    pub(crate) const fn is_folded(&self) -> bool {
        self.context.folding.is_some()
    }

    /// Returns this scenario with a cancellation flag. Soon after the flag is set, runs in progress end with
    /// [`RunError::Cancelled`](crate::RunError::Cancelled). The flag does not affect runs that finish.
    #[must_use]
    pub const fn cancelled_by(mut self, flag: &'static AtomicBool) -> Self {
        self.context.cancelled = Some(flag);
        self
    }

    /// Returns this scenario with a wait of only a few seconds for the slow work of real processes. Its refutations need a confirmation.
    #[must_use]
    pub const fn waiting_briefly(mut self) -> Self {
        self.context.waits_briefly = true;
        self
    }

    /// Returns this scenario with the cancellation flag of another.
    pub(crate) const fn cancelled_like(mut self, other: &Self) -> Self {
        self.context.cancelled = other.context.cancelled;
        self
    }

    /// Returns each expectation as the resolved scenario has it, with its clause.
    pub(crate) fn written_expectations(&self) -> Vec<(&Value, &Clause)> {
        let lists = Self::EXPECTATION_LISTS.into_iter().filter_map(|list| self.resolved.pointer(list)?.as_array());
        lists.flatten().zip(self.hypothesis.clauses()).collect()
    }

    /// Whether the epilogue of a run cannot change any of the checks with these names.
    pub(crate) fn may_skip_epilogue(&self, checks: &[&str]) -> bool {
        let mut clauses: Vec<_> = self.hypothesis.clauses().iter().collect();
        clauses.retain(|clause| !self.may_read_epilogue(clause));
        checks.iter().all(|&check| clauses.iter().any(|clause| clause.what.name == check))
    }

    /// Whether the epilogue can change the verdict on a clause. The calls that a service gets from others go on in it.
    fn may_read_epilogue(&self, clause: &Clause) -> bool {
        let service = clause.subject.as_ref().and_then(|subject| self.routes.place(&subject.value));
        // Only the epilogue shows whether a call between services is stuck.
        let may_find_stuck_calls = clause.is_liveness() && self.has_calls_between_services();
        clause.what.judged_by.may_read_epilogue()
            || may_find_stuck_calls
            || service.is_some_and(|service| self.routes.is_inner(service))
    }

    /// Returns the policy of the file's rolling fault with this id, if it has one.
    pub(crate) fn rollout_of(&self, id: &str) -> Option<&Rollout> {
        self.plan.faults.iter().find(|fault| fault.id == id)?.rollout.as_ref()
    }

    /// Returns the faults of the file that are not muted.
    pub(crate) fn unmuted_faults(&self) -> impl Iterator<Item = &Fault> {
        self.plan.faults.iter().filter(|fault| !fault.is_muted)
    }

    /// The budget of each check of its runs.
    pub(crate) fn budget(&self) -> Budget {
        Budget { cancelled: self.context.cancelled, ..Budget::default() }
    }

    /// The longest that an operation of any client may take by the client's clock.
    pub(crate) fn longest_timeout(&self) -> Span {
        self.clients.iter().map(|client| client.written.timeout).max().unwrap_or_default()
    }

    /// The time until which a run waits for open operations: twice the longest timeout after the end of the load.
    pub(crate) fn drain_deadline(&self) -> Time {
        Time::ZERO + self.duration + self.longest_timeout().times(2)
    }

    /// The services with callers, as indices.
    pub(crate) fn called(&self) -> Vec<usize> {
        let mut called: Vec<_> = self.clients.iter().map(|client| client.service).collect();
        called.sort_unstable();
        called.dedup();
        called
    }

    /// Returns the services that receive the final reads. An endpoint or a side call may do anything in response to a read, so in
    /// a scenario with either, the final reads go directly to the stores.
    pub(crate) fn find_read_at_end(&self) -> Vec<usize> {
        let called = self.called();
        if !self.has_unsafe_reads() {
            return called;
        }
        let behind: BTreeSet<_> = called.into_iter().flat_map(|service| self.routes.stores(service)).gather();
        behind.into_iter().collect()
    }

    /// Returns the service that holds the objects that clients request from `service`. This is `service` itself, unless all its
    /// requests lead to one other service.
    pub(crate) fn holder(&self, service: usize) -> usize {
        self.holders[service]
    }

    /// Returns the declaration of the service of this name.
    pub(crate) fn declaration(&self, service: &str) -> Option<&ServiceProperties> {
        self.services.iter().find(|known| known.name == service).map(|known| known.what.declaration())
    }

    /// Whether a service answers early, and notifies the client when the request is done.
    pub(crate) fn notifies(&self, service: usize) -> bool {
        self.services[service].what.declaration().notifies()
    }

    /// Whether the file lists or generates any fault.
    pub(crate) fn plans_faults(&self) -> bool {
        !self.plan.faults.is_empty() || !self.nemeses.is_empty() || self.chaos.is_some() || self.deep_run.is_some()
    }

    /// Whether a fault, a probe or an autoscaler may end a process of a service.
    pub(crate) fn may_kill(&self, service: &ServiceSpec) -> bool {
        self.plans_faults() || service.health().is_some() || service.operated.scale.is_some()
    }

    /// Whether a service is a write-behind cache that may die with writes in its buffer.
    pub(crate) fn may_lose_buffer(&self, service: &ServiceSpec) -> bool {
        service.versions().any(|it| it.declaration().writes_behind) && self.may_kill(service)
    }

    /// Whether this is a run of the probe of a deep search. It only has to tell a healthy system from a broken one, so it ignores
    /// doubts and the losses that later writes hide.
    pub(crate) fn is_probe(&self) -> bool {
        self.deep_run.is_some_and(|deep| deep.is_probe)
    }

    /// Whether final reads stand in for the objects that a store does not show. Of the runs of a probe, only the one that
    /// tests the default checks needs them.
    pub(crate) fn judges_by_final_reads(&self) -> bool {
        self.deep_run.is_none_or(|deep| !deep.is_probe || deep.tests_default_checks)
    }

    /// Whether services call others.
    pub(crate) fn has_calls_between_services(&self) -> bool {
        let calls = |what: &ServiceProperties| !what.calls.is_empty() || !what.probe_calls().is_empty();
        self.services.iter().any(|service| calls(service.what.declaration()))
    }

    /// Whether the scenario has calls between services, autoscaling, health probes, client guards, a client that spreads its calls
    /// over a service that is no store, or an expectation about load.
    pub(crate) fn is_about_calls(&self) -> bool {
        let scales =
            self.services.iter().any(|service| service.operated.scale.is_some() || service.health().is_some());
        let has_guards = self.clients.iter().any(|ClientSpec { written, service, .. }| {
            written.has_guards_or_balancer() || written.guarded.is_some() && !self.routes.is_store(*service)
        });
        self.has_calls_between_services() || scales || has_guards || self.hypothesis.needs().load
    }

    /// Returns the service that a client in a history calls. The scenario's clients come first, followed by the clients that make
    /// the final reads, in the order of `read_at_end`.
    pub(crate) fn service_of(&self, client: u32) -> Option<usize> {
        let client = client as usize;
        match self.clients.get(client) {
            Some(client) => Some(client.service),
            None => self.read_at_end.get(client - self.clients.len()).copied(),
        }
    }

    /// Returns [`Self::service_of`] for every client in a history.
    pub(crate) fn services_of_clients(&self) -> Vec<usize> {
        self.clients.iter().map(|client| client.service).chain(self.read_at_end.iter().copied()).collect()
    }

    /// Returns the services with their names.
    pub fn services(&self) -> impl Iterator<Item = (&str, &dyn Deployable)> {
        self.services.iter().map(|service| (service.name.as_str(), &*service.what))
    }

    /// Returns the service and zone of each node, in node order: the services in the order of the file, then the clients.
    pub(crate) fn homes(&self) -> Vec<Home> {
        let zone = |zone: ZoneId| self.zones.get(zone.0 as usize).cloned().unwrap_or_default();
        let replicas = self.services.iter().flat_map(|service| {
            let home = |&at: &ZoneId| Home { service: Some(service.name.clone()), zone: zone(at) };
            service.placement.iter().map(home).collect::<Vec<_>>()
        });
        replicas.chain(self.clients.iter().map(|client| Home { service: None, zone: zone(client.zone) })).collect()
    }
}

#[doc(hidden)]
impl Scenario {
    /// Explains a deep search without a check.
    pub const NOTHING_TO_HUNT: &str = "The deep search has nothing to check: the file expects nothing of safety or liveness, and no kind promises anything \
        that its clients test. Add an expectation such as \"lost_writes\" to \"always\", or declare `Protocol::promises`.";

    /// The places at which a file may have a list of expectations, in the order of their checks. `during` has two forms.
    pub const EXPECTATION_LISTS: [&str; 5] = [
        "/hypothesis/before",
        "/hypothesis/during",
        "/hypothesis/during/hold",
        "/hypothesis/after/hold",
        "/hypothesis/always",
    ];

    /// Returns this scenario with the faults that repeats of a run have cleared for each check. The run stays the same.
    #[must_use]
    pub fn with_cleared_faults(mut self, cleared_faults: BTreeMap<usize, BTreeSet<usize>>) -> Self {
        self.context.cleared_faults = cleared_faults;
        self
    }

    /// Returns this scenario as a search has shortened it on purpose.
    #[must_use]
    pub const fn with_chosen_load(mut self) -> Self {
        self.context.has_chosen_load = true;
        self
    }

    /// Returns this scenario with faults that wait for crash sites. The resolved scenario of its run has their instants.
    #[must_use]
    pub fn with_aims(mut self, aims: BTreeMap<String, (String, Span)>) -> Self {
        self.context.aims = aims;
        self
    }

    /// Whether work that is still open at the end of `settle` is late. A probe has to be short, so it always has a
    /// deadline.
    pub fn settle_is_deadline(&self) -> bool {
        self.settle_without_deadline != Some(self.settle) || self.is_probe()
    }

    /// Returns this scenario with another `settle`, which is a deadline only if the present one is.
    #[must_use]
    pub fn with_settle(mut self, settle: Span) -> Self {
        self.settle_without_deadline = (!self.settle_is_deadline()).then_some(settle);
        self.settle = settle;
        self.resolved["settle"] = settle.to_string().into();
        self
    }

    /// Returns this scenario with a limit of events that is at most this one.
    #[must_use]
    pub fn with_event_limit(mut self, events: u64) -> Self {
        self.limits.events = self.limits.events.min(events);
        self
    }

    /// The flag that cancels the scenario's runs, if there is one.
    pub const fn cancelled(&self) -> Option<&'static AtomicBool> {
        self.context.cancelled
    }

    /// Whether its runs have been cancelled.
    pub fn is_cancelled(&self) -> bool {
        self.context.cancelled.is_some_and(|flag| flag.load(Ordering::Relaxed))
    }

    /// Returns the written answer if it describes the run with this seed, and otherwise an empty string. The answer describes
    /// only the unchanged file run with its own seed.
    pub fn answer_for(&self, seed: u64) -> &str {
        if self.context.is_changed || seed != self.seed { "" } else { &self.answer }
    }

    /// Whether a value was changed after the file was read, so that its story and its question may be about another system.
    pub const fn is_changed(&self) -> bool {
        self.context.is_changed
    }

    /// Returns the resolved file to save for runs with this seed. The question and the answer are cleared if they do not describe
    /// these runs.
    pub fn resolved_for(&self, seed: u64) -> Value {
        let mut resolved = self.resolved.clone();
        if self.answer_for(seed) != self.answer {
            (resolved["question"], resolved["answer"]) = (Value::from(""), Value::from(""));
        }
        resolved
    }

    /// Whether the file says that it has no hypothesis.
    pub const fn only_measures(&self) -> bool {
        self.only_measures
    }

    /// Returns the verdict with which the scenario passes in a suite.
    pub const fn expected_verdict(&self) -> ExpectedVerdict {
        self.expected_verdict
    }

    /// Whether the file has parameters, so that a pointer into the resolved scenario may lead nowhere in the file.
    pub const fn has_parameters(&self) -> bool {
        self.has_parameters
    }

    /// Whether its runs may depend on the code of a user, whose changes no version or revision shows.
    pub const fn may_run_own_code(&self) -> bool {
        self.has_own_kinds || self.has_extended_registry
    }

    /// If this is a kept failure of another revision of the simulation, returns what is known about it.
    pub const fn foreign_failure(&self) -> Option<ForeignFailure> {
        self.foreign_failure
    }

    /// Returns the names of the services that are real programs with sockets.
    pub fn programs(&self) -> Vec<String> {
        self.services.iter().filter(|it| it.what.declaration().is_program).map(|it| it.name.clone()).collect()
    }

    /// Whether it has clients and all of them follow a script, as in a shrunk failure. Every seed then has the same operations.
    pub fn has_only_scripts(&self) -> bool {
        !self.clients.is_empty() && self.clients.iter().all(|it| matches!(it.written.workload, Workload::Scripted(_)))
    }

    /// Returns the columns of the figures that the file wants plotted.
    pub fn plotted(&self) -> &[String] {
        &self.plotted
    }

    /// Returns the pointers to the faults and nemeses of a neutral strength, such as a loss of 0%, that have no field `muted`.
    pub fn neutral_faults(&self) -> &[String] {
        &self.neutral_faults
    }

    /// Returns the name of a service's kind, for display. What the service does is in its [declaration](Deployable::declaration).
    pub fn kind_of(&self, service: &str) -> Option<&str> {
        let written = &self.resolved["services"][service];
        self.kinds.iter().map(|kind| kind.name.as_str()).find(|kind| written.get(kind).is_some())
    }

    /// Whether a search for weaknesses has something to review: a generated load on services, or objectives that a hunt sets aside.
    pub fn is_worth_a_review(&self) -> bool {
        let has_load =
            self.clients.iter().any(|client| matches!(client.written.workload, partita_load::Workload::Generated(_)));
        has_load && (self.is_about_calls() || !self.hypothesis.set_aside_under_deep().is_empty())
    }
}
