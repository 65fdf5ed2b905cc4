//! Leads the witness of a finding on data or roles into the record: from its operations to their span trees.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::finding::Finding;
use partita_check::{Expectation, Phase, RoleLimit, Together, stale_reads};
use partita_host::{Key, NodeId, Request, RequestSpan, RoleTaken, SpanKind, SpanOutcome, Value};
use partita_kernel::{Gather, Time};
use partita_load::{History, Operation, Outcome};

use super::diagnosis::Diagnosis;
use super::faults::fault_names;
use super::origin::read_twice;
use crate::explain::facts::chain::Chain;
use crate::explain::facts::messages::MessageCause;
use crate::explain::facts::names::Owner;
use crate::explain::facts::nodes::{Moment, NodeCause};
use crate::explain::facts::reads::ReadCause;
use crate::explain::facts::requests::{Attempt, Failed};
use crate::explain::facts::writes::{Failover, WriteCause, WriteLoss};
use crate::judge::lead::ServiceTrail;
use crate::observe::evidence::ServiceEvidence;

/// The largest number of operations of a witness that are followed.
const FOLLOWED: usize = 16;

/// The name of the count of a lock service's leases that ended without a release.
const LEASES_EXPIRED: &str = "leases_expired";
/// The name of the count of the times at which a primary stopped waiting for its replicas.
const FALLBACKS_TO_ASYNC: &str = "fallbacks_to_async";

/// The largest number of services whose removed safeguards are named.
const LISTED: usize = 3;

impl Diagnosis<'_, '_> {
    /// Explains the witness of a refuted expectation on a service, unless the witness is a missing write.
    pub(crate) fn of_witness(
        &self,
        service: &ServiceEvidence<'_>,
        (expectation, finding): (&Expectation, &Finding),
        trail: &ServiceTrail,
    ) -> Option<Chain> {
        let service = service.part_at(trail.part);
        let history = service.history();
        let witness = |place: usize| trail.operations.get(place).map(|&it| &history.operations[it]);
        match expectation {
            Expectation::Doubled { .. } => {
                self.doubled_write(self.explainer.root_of_operation(history, witness(0)?)?)
            }
            Expectation::MutualExclusion if finding.witness.anomaly.as_deref() == Some("two holders") => {
                let (first, second) = (witness(0)?, witness(1)?);
                self.second_holder(service, first, second)
                    .or_else(|| self.explainer.second_grant(history, [first, second], service.place()))
            }
            Expectation::Convergence => self.divergence(service),
            Expectation::InRole(limit) => self.shared_role(service.place(), limit),
            Expectation::StaleReads { .. } | Expectation::VersionsBehind { .. } | Expectation::TVisibility { .. } => {
                self.old_read(history, witness(0)?, witness(1)?)
            }
            Expectation::Linearizable | Expectation::Consistent(_) => {
                self.impossible_read(history, &trail.operations)
            }
            Expectation::CounterBounds { .. } | Expectation::Queue(_) => {
                let seen = witness(0)?;
                let is_earlier =
                    |it: &&Operation| it.request.key() == seen.request.key() && it.invoked <= seen.completed;
                let repeated = self.repeated_write(history, history.operations.iter().filter(is_earlier));
                repeated.or_else(|| self.restarted_store(service.scope.holder, seen, seen.completed))
            }
            _ => None,
        }
    }

    /// Explains the reads that did not complete after the load and the faults.
    pub(crate) fn stuck_probes(&self) -> Option<Chain> {
        let (explainer, recovery) = (self.explainer, self.explainer.run.recovery.as_ref()?);
        let stuck = recovery.probes.operations.iter().zip(&recovery.excused);
        let stuck = stuck.filter(|(probe, is_excused)| !**is_excused && !probe.outcome.is_answered());
        let node = |probe: &Operation| Some(explainer.run.scenario.clients.get(probe.client as usize)?.node);
        let by_start: BTreeMap<_, _> =
            stuck.filter_map(|(probe, _)| Some(((node(probe)?, probe.intended), &probe.request))).gather();
        let cause = |(root, span): (usize, &RequestSpan)| {
            let request = by_start.get(&(span.node, span.start)).filter(|_| span.kind == SpanKind::Operation)?;
            (span.outcome != SpanOutcome::Done).then(|| explainer.cause_of_unfinished(root, request))
        };

        let causes: Vec<_> = explainer.trees.all().iter().enumerate().filter_map(cause).collect();
        self.of_failures(&causes, Failed::FinalReads).map(Chain::from)
    }

    /// Explains the first of these operations that changed its object and was sent again.
    fn repeated_write<'h>(
        &self,
        history: &History,
        operations: impl Iterator<Item = &'h Operation>,
    ) -> Option<Chain> {
        operations.filter(|it| !it.request.is_read()).find_map(|write| {
            let reason = self.doubled_write(self.explainer.root_of_operation(history, write)?)?;
            Some(Chain::from(WriteCause::Repeated(history.id(write))).then(reason))
        })
    }

    /// Explains a witness that contains a read of a doubled element, a stale read, or a write that was repeated.
    fn impossible_read(&self, history: &History, witnesses: &[usize]) -> Option<Chain> {
        let (operations, witnesses) = (&history.operations, &witnesses[..witnesses.len().min(FOLLOWED)]);
        if let Some(append) = witnesses.iter().find_map(|&read| read_twice(&operations[read])) {
            let write = operations.iter().find(|it| it.request == append)?;
            return self.doubled_write(self.explainer.root_of_operation(history, write)?);
        }
        let Some(stale) = stale_reads(history).into_iter().find(|stale| witnesses.contains(&stale.read)) else {
            return self.repeated_write(history, witnesses.iter().map(|&it| &operations[it]));
        };
        let (read, first_missed) = (&operations[stale.read], &operations[stale.overwritten_by]);
        // The report shows the operations of the witness, so one of those is the better example.
        let is_missed = |it: &&Operation| {
            (it.request.key() == read.request.key() && matches!(it.outcome, Outcome::Ok(_)))
                && (first_missed.completed <= it.invoked && it.completed < read.invoked)
                && matches!(it.request, Request::Write { .. })
        };
        let write = witnesses.iter().map(|&it| &operations[it]).find(is_missed).unwrap_or(first_missed);
        let reason = self.old_read(history, read, write)?;
        Some(Chain::from(ReadCause::MissedWrite { read: history.id(read), write: history.id(write) }).then(reason))
    }

    /// Continues the explanation of a lost write with what the record shows.
    pub(crate) fn of_loss(
        &self,
        history: &History,
        (write, store): (&Operation, Option<usize>),
        loss: Option<&WriteLoss>,
        lost_by: Time,
    ) -> Option<Chain> {
        let explainer = self.explainer;
        match loss {
            // The witness only stands for the lost additions, so its own tree shows nothing.
            None if matches!(write.request, Request::Add { .. }) => self.restarted_store(store?, write, lost_by),
            Some(WriteLoss::Discarded(failover)) => self.discarding_fault(history, write, failover),
            Some(WriteLoss::Overwritten(update)) => {
                let lease = update.lease.as_ref()?;
                self.long_hold(explainer.trees.span_of(lease.acquire)?, (lease.holder.1, lease.successor.1))
            }
            // An obstacle, such as the expiry of a message, explains the loss better than a later crash.
            Some(WriteLoss::Undelivered(_, obstacles)) if !obstacles.is_empty() => {
                self.failed_write(explainer.root_of_operation(history, write)?, store, Attempt::Last)
            }
            None | Some(WriteLoss::Undelivered(..)) => {
                // The tree of a request may have other writes to the same store, so a successful call speaks for itself.
                let own = explainer.span_of_operation(history, write)?;
                let is_done = explainer.trees.all()[own].outcome == SpanOutcome::Done;
                self.lost_write(if is_done { own } else { explainer.root_of(own) }, store, lost_by)
            }
            Some(_) => None,
        }
    }

    /// Names the faults that killed a replica of an operation's object before some time.
    fn restarted_store(&self, store: usize, operation: &Operation, until: Time) -> Option<Chain> {
        let explainer = self.explainer;
        let (what, replicas) = (&explainer.run.scenario.services[store].what, explainer.run.reach.replicas(store));
        let holders = operation.request.key().and_then(|key| what.holders(&[key], replicas).pop());
        replicas.iter().filter(|&&node| holders.as_ref().is_none_or(|it| it.contains(node))).find_map(|&node| {
            let mut kills = explainer.kills(node, (Time::ZERO, until));
            kills.retain(|kill| explainer.is_suspect(kill));
            Some(NodeCause::Restarted(explainer.node_name(node), fault_names(&kills).non_empty()?).into())
        })
    }

    /// Finds the fault that kept a write from the next primary.
    fn discarding_fault(&self, history: &History, write: &Operation, failover: &Failover) -> Option<Chain> {
        let explainer = self.explainer;
        let old = explainer.node_named(&failover.old.0)?;
        let new = explainer.node_named(&failover.new.0)?;
        let root = explainer.root_of_operation(history, write)?;
        let stored =
            &explainer.trees.all()[explainer.acknowledgement(root, explainer.service(old)?, write.request.key()?)?];
        if old == new {
            return Some(WriteCause::PrimaryRestarted(explainer.killers(old, (stored.end, Time::MAX))?).into());
        }

        let intervals = [
            (Moment::DuringWrite, (stored.start, stored.end)),
            (Moment::SinceWrite, (stored.end, failover.promoted.unwrap_or(stored.end))),
        ];
        let hindrance = intervals
            .into_iter()
            .find_map(|(moment, interval)| Some(explainer.hindrance(old, Some(new), interval)?.at(moment)));
        let fallback = explainer
            .has_counted(old, FALLBACKS_TO_ASYNC)
            .then(|| NodeCause::FellBackToAsync(explainer.node_name(old)));
        Chain::from(hindrance).then(fallback).non_empty()
    }

    /// Names the safeguards that the file has removed from the stores behind a service.
    pub(crate) fn removed_safeguards(&self, service: &ServiceEvidence<'_>) -> Chain {
        let scenario = self.explainer.run.scenario;
        let causes = service.behind().into_iter().filter_map(|place| {
            let name = &scenario.services[place].name;
            let removed = scenario.resolved["services"][name][scenario.kind_of(name)?]["without"].as_array()?;
            let removed: Vec<_> = removed.iter().filter_map(|it| it.as_str().map(str::to_owned)).collect();
            (!removed.is_empty()).then(|| NodeCause::RemovedSafeguards(Owner(name.clone()), removed))
        });
        causes.take(LISTED).fold(Chain::default(), Chain::then)
    }

    fn second_holder(&self, locks: &ServiceEvidence<'_>, first: &Operation, second: &Operation) -> Option<Chain> {
        let explainer = self.explainer;
        let acquire = explainer.span_of_operation(locks.history(), first)?;
        let mut counts = explainer.simulation.counts();
        counts.find(|&(node, name, _)| name == LEASES_EXPIRED && explainer.service(node) == Some(locks.place()))?;

        let lease = Chain::from(NodeCause::LeaseExpired(explainer.node_name(explainer.trees.all()[acquire].node)));
        Some(lease.then(self.long_hold(acquire, (first.completed, second.completed))))
    }

    /// Finds a write that one replica lacks at the end although another one has it, and what delayed that replica.
    fn divergence(&self, service: &ServiceEvidence<'_>) -> Option<Chain> {
        let (explainer, history) = (self.explainer, service.history());
        let divergence =
            service.replicas()?.diverged_as_asked(history).into_iter().next().filter(|_| service.has_one_store())?;
        let (key, (.., newest)) = (divergence.key, divergence.held.iter().max_by_key(|(_, version, _)| *version)?);
        let (behind, _, held) = divergence.held.iter().find(|(.., value)| value != newest)?;
        let write = missing_write(history, key, newest, held)?;
        let replica = explainer.node_named(behind)?;
        let stored = explainer.acknowledgement(
            explainer.root_of_operation(history, write)?,
            explainer.service(replica)?,
            key,
        )?;
        let stored = &explainer.trees.all()[stored];

        let lacks = Chain::from(WriteCause::MissingAtReplica {
            replica: behind.clone(),
            write: history.id(write),
            acknowledged_by: explainer.node_name(stored.node),
            at: stored.end,
        });
        let end = explainer.end;
        let reason = self.replica_delay(replica, stored.node, (stored.start, stored.end), end);
        Some(lacks.then(reason))
    }

    /// Explains why two stores hold different values of an object, by the later of the writes of those values.
    pub(crate) fn different_values(&self, key: Key, held: &[(usize, Value)]) -> Option<Chain> {
        let (explainer, history) = (self.explainer, self.explainer.run.history());
        let writes = held.iter().filter_map(|(store, newest)| {
            let (lacking, other) = held.iter().find(|(_, other)| other != newest)?;
            Some((missing_write(history, key, newest, other)?, *store, *lacking))
        });
        let writes: Vec<_> = writes.collect();
        let &(write, _, lacking) = writes.iter().max_by_key(|(write, ..)| write.invoked)?;
        let root = explainer.root_of_operation(history, write)?;
        let store = Owner(explainer.run.scenario.services[lacking].name.clone());

        let stored_at = |write: &Operation| {
            let stored = explainer.acknowledgement(explainer.root_of_operation(history, write)?, lacking, key)?;
            Some(explainer.trees.all()[stored].end)
        };
        let older = writes.iter().find(|&&(_, store, _)| store == lacking).map(|&(older, ..)| older);
        if let Some((older, at)) = older.and_then(|older| Some((older, stored_at(older)?)))
            && stored_at(write).is_some_and(|stored| stored < at)
        {
            return Some(
                Chain::from(WriteCause::OutOfOrder { store, older: history.id(older), at, later: history.id(write) })
                    .then(self.parallel_deliveries([explainer.root_of_operation(history, older)?, root])),
            );
        }
        let reason = self
            .lost_write(root, Some(lacking), Time::MAX)
            .or_else(|| self.late_write(root, Some(lacking), self.explainer.deadline()))?;
        Some(Chain::from(WriteCause::MissingAtStore(store, history.id(write))).then(reason))
    }

    /// Finds that two writes overtook each other behind a queue, if workers had the later one before they had finished the earlier.
    fn parallel_deliveries(&self, roots: [usize; 2]) -> Option<Chain> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let [earlier, later] = roots.map(|root| {
            explainer
                .subtree(root)
                .into_iter()
                .map(|(index, _)| &spans[index])
                .rfind(|it| it.kind == SpanKind::Delivery)
        });
        let (earlier, later) = (earlier?, later?);
        (explainer.service(earlier.peer) == explainer.service(later.peer) && later.start < earlier.end)
            .then(|| MessageCause::Reordered(explainer.owner(later.peer)).into())
    }

    /// Finds what kept a replica from learning that another one had taken on its role.
    fn shared_role(&self, service: usize, limit: &RoleLimit) -> Option<Chain> {
        let explainer = self.explainer;
        let roles = explainer.simulation.roles().iter();
        let mut holders = BTreeMap::<(NodeId, u64), Vec<&RoleTaken>>::new();
        for taken in roles.filter(|it| it.role == limit.role && explainer.service(it.node) == Some(service)) {
            let epoch = if limit.per == Together::Epoch { taken.epoch } else { 0 };
            let others = holders.entry((explainer.first_peer(taken.node), epoch)).or_default();
            let is_held =
                |it: &RoleTaken| limit.per == Together::Epoch || it.until.is_none_or(|until| taken.at < until);
            others.retain(|it| it.node != taken.node && is_held(it));
            if others.len() as u64 >= limit.at_most && (self.phase == Phase::Always || self.load.counts(taken.at)) {
                return self.hindered(others.first()?.node, Some(taken.node), (taken.at, taken.at));
            }
            others.push(taken);
        }
        None
    }
}

/// Returns the first write of an object whose effect one value shows and another does not.
fn missing_write<'h>(history: &'h History, key: Key, newest: &Value, other: &Value) -> Option<&'h Operation> {
    let elements = |value: &Value| -> BTreeSet<i64> {
        if let Value::List(elements) = value { elements.iter().copied().gather() } else { BTreeSet::new() }
    };
    let missing = &elements(newest) - &elements(other);
    history.operations.iter().filter(|it| it.request.key() == Some(key)).find(|it| match &it.request {
        Request::Write { value, .. } | Request::CompareAndSet { new: value, .. } => value == newest,
        Request::Append { element, .. } | Request::Insert { element, .. } => missing.contains(element),
        _ => false,
    })
}
