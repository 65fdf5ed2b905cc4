//! Whether a design gets walks, and what they know of it.

use partita_check::Expectation;
use partita_host::{NodeId, ReadPreference, Simulation};
use partita_kernel::{Span, Time};
use partita_store::Tolerance;
use serde_json::{Value, json};

use crate::deep::dice::ratio;
use crate::deep::draft::{self, Draft};
use crate::deep::{extra_clients, hypothesis, load, scales};
use crate::model::deep::{DeepSearch, ObservedCue, SystemProfile};
use crate::model::descriptor::{JudgedBy, is_of_final_state};
use crate::model::scenario::{Scenario, ServiceSpec};
use crate::run::deploy::RunOptions;

/// A set of replicas has a bit for each.
pub(super) const MOST_REPLICAS: u32 = 16;

/// A timer is a time scale only if the idle system has at most this many events while it runs.
const IDLE_EVENTS: u64 = 150;

/// Operations time out after this many of the longest time scale.
const TIMEOUT_SCALES: u64 = 20;

pub(super) struct Subject<'a> {
    pub(super) base: &'a Scenario,
    pub(super) service: &'a ServiceSpec,
    /// The replicas are the first nodes, and the only client follows them.
    pub(super) replicas: u32,
    pub(super) tolerance: Tolerance,
    /// Whether single messages get faults. On a `fifo` link, one late message would hold up all others.
    pub(super) has_message_faults: bool,
    /// Whether calls between replicas use TCP. It resends a lost packet, which the faults of a walk cannot repeat.
    pub(super) spares_calls: bool,
    /// The time of a failover, and the timers that may take its place.
    pub(super) main_scale: Span,
    pub(super) other_scales: Vec<Span>,
    pub(super) hop: Span,
    pub(super) timeout: Span,
    /// The names of the operations of the file.
    pub(super) operations: Vec<&'a str>,
    pub(super) may_append: bool,
    pub(super) may_use_two_keys: bool,
    /// The expectations that need no final state, each as it is written.
    pub(super) checks: Vec<(Value, Expectation)>,
}

impl<'a> Subject<'a> {
    /// Returns the subject and its simulation, or `None` if walks do not apply.
    pub(super) fn of(
        base: &'a Scenario,
        search: &DeepSearch,
        profile: &SystemProfile,
        options: RunOptions,
    ) -> Option<(Self, Simulation)> {
        let [service] = &base.services[..] else { return None };
        let has_protocol = profile.cues.iter().any(ObservedCue::is_message) && profile.failed_probe.is_none();
        let is_target = draft::targets(base, search).next().is_some();
        if !(search.scope.has_walks && has_protocol && is_target && is_repeatable(base, service)) {
            return None;
        }

        let mut draft = Draft::new(base, search, profile);
        let main_scale = scales::stretched(profile.longest_main_scale(), search);
        let timers = profile.other_scales.iter().filter(|&&it| ratio(it, profile.event_interval) <= IDLE_EVENTS);
        let other_scales: Vec<_> = timers.map(|&it| scales::stretched(it, search)).collect();
        let tolerance = service.what.tolerates();
        let mut subject = Self {
            base,
            service,
            replicas: service.what.replicas(),
            tolerance,
            has_message_faults: tolerance.messages && draft.may_delay_for_long(),
            spares_calls: service.operated.tcp.is_some(),
            timeout: other_scales.iter().copied().fold(main_scale, Span::max).times(TIMEOUT_SCALES),
            main_scale,
            other_scales,
            hop: profile.hop.max(Span::from_micros(20)),
            operations: operations(base)?,
            may_append: profile.takes_appends && load::may_append(base),
            may_use_two_keys: profile.takes_many_keys,
            checks: Vec::new(),
        };

        // The walks run on the simulation of the scenario that would repeat one of them.
        subject.prepare(&mut draft, Vec::new(), Time::ZERO + base.duration);
        draft.file["clients"][&base.clients[0].name] = base.resolved["clients"][&base.clients[0].name].clone();
        draft.file["hypothesis"]["always"] = hypothesis::judged(base, profile).into();
        let scenario = draft.into_scenario().ok()?.cancelled_like(base);
        for (written, clause) in scenario.written_expectations() {
            if let JudgedBy::EachService(expectation) = &clause.what.judged_by
                && !is_of_final_state(expectation)
            {
                subject.checks.push((written.clone(), expectation.clone()));
            }
        }
        if subject.checks.is_empty() {
            return None;
        }
        Some((subject, scenario.simulation(options, None).ok()?))
    }

    pub(super) const fn client(&self) -> NodeId {
        NodeId(self.replicas)
    }

    /// Gives a draft the one client of a walk, and the checks that a walk judges.
    pub(super) fn prepare(&self, draft: &mut Draft<'_>, mut script: Vec<Value>, end: Time) {
        // A node can panic before the first operation.
        if script.is_empty() {
            script.push(json!({ "number": 0, "at": end.to_string(), "read": { "key": 0 } }));
        }

        let name = &self.base.clients[0].name;
        let mut client = json!({
            "calls": self.service.name, "attempts": 1, "timeout": self.timeout.to_string(), "operations": { "script": script },
        });
        if let Some(zone) = self.base.resolved["clients"][name].get("zone") {
            client["zone"] = zone.clone();
        }
        draft.set_load(json!({ name: client }), end.since(Time::ZERO) + self.hop);
        draft.file["hypothesis"]["always"] = self.checks.iter().map(|(written, _)| written.clone()).collect();
    }
}

/// Whether a scenario can repeat a walk. Tasks and hooks in glibc need the thread of a run, and an autoscaler its driver.
fn is_repeatable(base: &Scenario, service: &ServiceSpec) -> bool {
    (2..=MOST_REPLICAS).contains(&service.what.replicas())
        && base.isolation().is_none()
        && !service.what.has_tasks()
        && service.operated.scale.is_none()
        && !base.shuffle_ties
}

/// Returns the operations of all clients, if one client that asks any replica can stand for them.
fn operations(base: &Scenario) -> Option<Vec<&str>> {
    let plain = extra_clients::mobile(base)
        .filter(|it| it.written.reads == ReadPreference::default() && !it.written.has_own_quorums());
    let names: Vec<_> =
        base.clients.iter().flat_map(|it| load::operation_names(&base.resolved["clients"][&it.name])).collect();

    let is_of = |kinds: &[&str]| names.iter().all(|name| kinds.contains(name));
    let is_known = is_of(&["read", "write", "compare_and_set"]) || is_of(&["read", "append"]);
    (is_known && names.contains(&"read") && !is_of(&["read"]) && plain.count() == base.clients.len()).then_some(names)
}
