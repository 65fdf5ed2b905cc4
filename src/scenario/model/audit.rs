//! What a design guarantees, and the checks of data that test it whether or not the hypothesis has them. A change of a scenario is
//! priced by both.

use std::collections::BTreeSet;

use partita_check::{Consistency, Expectation, Guarantees, Phase};
use partita_host::{Key, NodeId, Request};
use partita_kernel::Span;
use partita_store::{Promise, QueueOrder, Tolerance};
use serde_json::Value;

use crate::model::deployable::Deployable;
use crate::model::faults::Heal;
use crate::model::scenario::Scenario;
use crate::reader::units::duration;

/// A property that follows from the settings of a service or a client, without a run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[expect(clippy::exhaustive_enums, reason = "hidden from users")]
pub enum Guarantee {
    /// A promise that the kind declares.
    Promise(Promise),
    /// An acknowledged write is on at least this many disks.
    SyncedCopies(u32),
    /// An acknowledged write has reached at least this many replicas.
    Copies(u32),
    /// A queue acknowledges a message when it has it, and so takes responsibility for it.
    EarlyAcknowledgement,
    /// A queue delivers the messages of a key in their order.
    MessageOrder,
    /// A queue delivers all messages in their order.
    TotalOrder,
    /// A service recognises a repeated write.
    Deduplication,
    /// Writes under a lock carry its token.
    Fencing,
    /// A caller does not repeat a write that its store would apply again.
    NoDoubledWrites,
    /// The promises hold however wrong the clocks are.
    AnyClock,
    /// A cache answers with a value for at most this long after it has fetched it.
    MaxAge(Span),
    /// A holder of a lock, a primary or a consumer keeps its role through a silence of this length.
    ToleratedSilence(Span),
    /// One that has died is replaced after this time.
    Takeover(Span),
    /// A primary acknowledges writes while this many of its replicas are down.
    SpareReplicas(u32),
}

impl Guarantee {
    /// Whether a design has to choose a bound for it, so that a weaker one is a price and no harm. A lease, for example, keeps
    /// every promise as long as the clocks keep their bound, and a cache is allowed to be behind.
    #[must_use]
    pub const fn is_matter_of_degree(self) -> bool {
        matches!(
            self,
            Self::AnyClock | Self::MaxAge(_) | Self::ToleratedSilence(_) | Self::Takeover(_) | Self::SpareReplicas(_)
        )
    }

    /// Whether it is the same guarantee as another one, with a better bound.
    #[must_use]
    pub fn improves_on(self, other: Self) -> bool {
        match (self, other) {
            (Self::MaxAge(_), Self::MaxAge(_)) | (Self::Takeover(_), Self::Takeover(_)) => self < other,
            (Self::ToleratedSilence(_), Self::ToleratedSilence(_))
            | (Self::SpareReplicas(_), Self::SpareReplicas(_)) => self > other,
            _ => false,
        }
    }

    /// Returns the next weaker guarantee that this one includes.
    #[must_use]
    pub const fn implied(self) -> Option<Self> {
        Some(match self {
            Self::Promise(Promise::Linearizable) => Self::Promise(Promise::Fresh),
            Self::Promise(Promise::StrictSerializable) => Self::Promise(Promise::SnapshotIsolation),
            Self::Promise(Promise::SnapshotIsolation) => Self::Promise(Promise::ReadCommitted),
            Self::Promise(Promise::ReadCommitted) => Self::Promise(Promise::ReadUncommitted),
            Self::SyncedCopies(copies @ 3..) => Self::SyncedCopies(copies - 1),
            Self::Copies(copies @ 3..) => Self::Copies(copies - 1),
            _ => return None,
        })
    }
}

#[doc(hidden)]
impl Scenario {
    /// Returns this scenario with the checks of data that apply to its operations. They do not count for the verdict, and their
    /// findings are in the details of a run.
    #[must_use]
    pub fn audited(mut self) -> Self {
        let mut checks = vec![
            Expectation::LostWrites { at_most: 0 },
            Expectation::Doubled { at_most: 0 },
            Expectation::Resurrected { at_most: 0 },
            Expectation::StaleReads { at_most: 0 },
            Expectation::Linearizable,
            Expectation::Invariants,
        ];
        checks.extend(Guarantees::EACH.map(|it| Expectation::Consistent(Consistency::Session(it))));
        if self.heal != Heal::Nothing {
            checks.push(Expectation::Convergence);
        }
        if self.sends(|request| matches!(request, Request::Add { .. })) {
            checks.push(Expectation::CounterBounds { at_least: None, at_most: None });
        }
        if self.sends(|request| matches!(request, Request::Acquire { .. })) {
            checks.push(Expectation::MutualExclusion);
        }

        self.audit_checks = checks.len();
        self.hypothesis.expectations.extend(checks.into_iter().map(|check| (Phase::Always, check)));
        self
    }

    /// Returns the guarantees of each service and client, with those that they imply.
    #[must_use]
    pub fn guarantees(&self) -> BTreeSet<(String, Guarantee)> {
        let mut declared = Vec::new();
        for (place, service) in self.services.iter().enumerate() {
            let settings =
                self.resolved["services"][&service.name].as_object().into_iter().flat_map(|it| it.values());

            let own = guarantees_of_kind(&*service.what).into_iter();
            let own = own.filter(|&it| !self.is_waived(place, it)).chain(settings.flat_map(fault_tolerance));
            declared.extend(own.map(|guarantee| (&service.name, guarantee)));
        }

        let services = self.services.iter().enumerate().map(|(place, it)| ("services", &it.name, place));
        for (part, name, service) in services.chain(self.clients.iter().map(|it| ("clients", &it.name, it.service))) {
            if !(resends_writes(&self.resolved[part][name]) && self.can_double_writes(service)) {
                declared.push((name, Guarantee::NoDoubledWrites));
            }
        }

        let mut all = BTreeSet::new();
        for (owner, guarantee) in declared {
            all.extend(std::iter::successors(Some(guarantee), |it| it.implied()).map(|it| (owner.clone(), it)));
        }
        all
    }
}

impl Scenario {
    fn sends(&self, is_wanted: fn(&Request) -> bool) -> bool {
        self.clients.iter().any(|client| client.examples().iter().any(|it| is_wanted(&it.request)))
    }

    /// Whether callers give up a guarantee of a service by reading at its replicas.
    fn is_waived(&self, service: usize, guarantee: Guarantee) -> bool {
        guarantee == Guarantee::Promise(Promise::Linearizable) && self.has_reads_at_replicas(service)
    }

    /// Whether a write that is sent to a service again can take effect twice. Setting a value or inserting an element cannot.
    fn can_double_writes(&self, service: usize) -> bool {
        let applies_once = |service: usize| self.services[service].what.declaration().applies_once();
        self.sends(|it| matches!(it, Request::Append { .. } | Request::Add { .. } | Request::Enqueue { .. }))
            && !applies_once(service)
            && !self.routes.stores(service).into_iter().all(applies_once)
    }
}

fn guarantees_of_kind(kind: &dyn Deployable) -> Vec<Guarantee> {
    let declaration = kind.declaration();
    let (copies, synced) = declaration.write_copies();
    let tolerance = kind.tolerates();
    let is_durable =
        declaration.is_queue() && kind.recovers() || declaration.is_cache() && !declaration.writes_behind();

    let spare = if declaration.serves_replica_reads() { spare_replicas(kind) } else { 0 };

    let conditional = [
        (Guarantee::SpareReplicas(spare), spare > 0),
        (Guarantee::Promise(Promise::Durable), is_durable),
        (Guarantee::SyncedCopies(synced), synced > 1),
        (Guarantee::Copies(copies), copies > 1),
        (
            Guarantee::EarlyAcknowledgement,
            declaration.is_queue() && (declaration.notifies() || !declaration.reports_completion()),
        ),
        (Guarantee::MessageOrder, matches!(declaration.order(), Some(QueueOrder::ByKey | QueueOrder::Fifo))),
        (Guarantee::TotalOrder, declaration.order() == Some(QueueOrder::Fifo)),
        (Guarantee::Deduplication, declaration.applies_once()),
        (Guarantee::Fencing, !declaration.fenced_calls().is_empty()),
        (
            Guarantee::AnyClock,
            !kind.promises().is_empty() && tolerance.clocks && tolerance.drift_ppb == Tolerance::ANY_DRIFT,
        ),
    ];
    let given = conditional.into_iter().filter_map(|(guarantee, is_given)| is_given.then_some(guarantee));
    kind.promises()
        .into_iter()
        .map(Guarantee::Promise)
        .chain(given)
        .chain(declaration.max_age().map(Guarantee::MaxAge))
        .collect()
}

/// Returns the number of replicas with data that can be down while the primary acknowledges writes.
fn spare_replicas(kind: &dyn Deployable) -> u32 {
    let declaration = kind.declaration();
    let replicas: Vec<_> = (0..kind.replicas()).map(NodeId).collect();
    let group = &replicas[..replicas.len() / kind.shards().unwrap_or(1) as usize];
    let holders: Vec<_> = group.iter().filter(|node| !declaration.is_witness(node.0 as usize)).collect();
    let most = holders.len().saturating_sub(declaration.write_copies().0.max(1) as usize);

    // A fenced primary also needs a majority of the voters.
    let write = Request::Add { key: Key(0), delta: 1 };
    let can_write = |&down: &usize| {
        let running = group.iter().filter(|node| !holders[holders.len() - down..].contains(node)).copied().collect();
        !declaration.fences_primary() || kind.can_serve(&write, group[0], &running, &replicas)
    };
    (1..=most).rfind(can_write).unwrap_or(0) as u32
}

/// Returns the bounds that the settings of a service put on the detection of failures.
fn fault_tolerance(settings: &Value) -> Vec<Guarantee> {
    let detectors = [&settings["lease"], &settings["failover"]["after"], &settings["from"]["session_timeout"]];
    let timeouts = detectors.into_iter().filter_map(|timeout| duration(timeout.as_str()?).ok());

    timeouts.flat_map(|timeout| [Guarantee::ToleratedSilence(timeout), Guarantee::Takeover(timeout)]).collect()
}

/// Whether a client, a service or one of their guards may send a write again that has already taken effect.
pub(crate) fn resends_writes(settings: &Value) -> bool {
    match settings {
        Value::Object(fields) => settings["resend_writes"] == true || fields.values().any(resends_writes),
        Value::Array(items) => items.iter().any(resends_writes),
        _ => false,
    }
}
