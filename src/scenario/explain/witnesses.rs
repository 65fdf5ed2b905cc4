//! Leads the witness of a finding on data or roles into the record: from its operations to their span trees.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::finding::{Finding, Text, text};
use partita_check::{Expectation, Phase, RoleLimit, Together, stale_reads};
use partita_host::{Key, NodeId, Request, RequestSpan, RoleTaken, SpanKind, SpanOutcome, Value};
use partita_kernel::{Gather, Time};
use partita_load::{History, Operation, Outcome};

use crate::explain::missing_writes::WriteLoss;
use crate::explain::origin::read_twice;
use crate::explain::words::names::named;
use crate::explain::words::sentences::{Account, FailureSubject};
use crate::judge::lead::ServiceTrail;
use crate::observe::evidence::ServiceEvidence;

/// The largest number of operations of a witness that are followed.
const FOLLOWED: usize = 16;

/// The name of the count of a lock service's leases that ended without a release.
const LEASES_EXPIRED: &str = "leases_expired";
/// The name of the count of the times at which a primary stopped waiting for its replicas.
const FALLBACKS_TO_ASYNC: &str = "fallbacks_to_async";

/// The largest number of services, and of safeguards of one service, that are named.
const LISTED: usize = 3;

impl Account<'_, '_> {
    /// Explains the witness of a refuted expectation on a service, unless the witness is a missing write.
    pub(crate) fn of_witness(
        &self,
        service: &ServiceEvidence<'_>,
        (expectation, finding): (&Expectation, &Finding),
        trail: &ServiceTrail,
    ) -> Option<Text> {
        let service = &service.parts_or_whole()[trail.part];
        let history = service.history();
        let witness = |place: usize| trail.operations.get(place).map(|&it| &history.operations[it]);
        match expectation {
            Expectation::Doubled { .. } => {
                self.doubled_write(self.explainer.root_of_operation(history, witness(0)?)?)
            }
            Expectation::MutualExclusion if finding.witness.anomaly.as_deref() == Some("two holders") => {
                self.second_holder(service, witness(0)?, witness(1)?)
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
    pub(crate) fn stuck_probes(&self) -> Option<Text> {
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
        let causes = explainer.trees.all().iter().enumerate().filter_map(cause).collect();
        self.of_failures(causes, FailureSubject::Witnesses("read", "that did not complete")).map(|it| it.sentences)
    }

    /// Explains the first of these operations that changed its object and was sent again.
    fn repeated_write<'h>(&self, history: &History, operations: impl Iterator<Item = &'h Operation>) -> Option<Text> {
        operations.filter(|it| !it.request.is_read()).find_map(|write| {
            let reason = self.doubled_write(self.explainer.root_of_operation(history, write)?)?;
            Some(text!("The write {} was repeated after it had reached its store.", history.id(write)).then(reason))
        })
    }

    /// Explains a read that missed an acknowledged write. Both are operations of this history.
    pub(crate) fn old_read(&self, history: &History, read: &Operation, write: &Operation) -> Option<Text> {
        let root = self.explainer.root_of_operation(history, write)?;
        self.old_answer(self.explainer.span_of_operation(history, read)?, (write, root))
    }

    /// Explains a witness that contains a read of a doubled element, a stale read, or a write that was repeated.
    fn impossible_read(&self, history: &History, witnesses: &[usize]) -> Option<Text> {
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
        Some(text!("The read {} missed the write {}.", history.id(read), history.id(write)).then(reason))
    }

    /// Continues the explanation of a lost write with what the record shows.
    pub(crate) fn of_loss(
        &self,
        history: &History,
        (write, store): (&Operation, Option<usize>),
        loss: Option<&WriteLoss>,
        lost_by: Time,
    ) -> Option<Text> {
        let explainer = self.explainer;
        match loss {
            // The witness only stands for the lost additions, so its own tree shows nothing.
            None if matches!(write.request, Request::Add { .. }) => self.restarted_store(store?, write, lost_by),
            Some(WriteLoss::Discarded(failover)) => {
                let [old, new] = [&failover.old.0, &failover.new.0].map(|name| explainer.node_named(name));
                let root = explainer.root_of_operation(history, write)?;
                let stored = explainer.acknowledgement(root, explainer.service(old?)?, write.request.key()?)?;
                let stored = &explainer.trees.all()[stored];
                let killed = |until| named(&explainer.kills(old?, (stored.end, until)));
                if old == new {
                    return killed(Time::MAX).map(|fault| text!("The restart was due to {}.", fault));
                }
                let promoted = failover.promoted.unwrap_or(stored.end);
                let earlier = self.hindrance(old?, new, (stored.start, stored.end));
                let hindrance = earlier.or_else(|| self.hindrance(old?, new, (stored.end, promoted)));
                Some(Text::from(hindrance).then(self.fallback_to_async(old?))).filter(|it| !it.is_empty())
            }
            Some(WriteLoss::Overwritten(update)) => {
                let lease = update.lease.as_ref()?;
                self.long_hold(explainer.trees.span_of(lease.acquire)?, (lease.holder.1, lease.successor.1))
            }
            // An obstacle, such as the expiry of a message, explains the loss better than a later crash.
            Some(WriteLoss::Undelivered(_, obstacles)) if !obstacles.is_empty() => {
                self.failed_write(explainer.root_of_operation(history, write)?, store)
            }
            None | Some(WriteLoss::Undelivered(..)) => {
                self.lost_write(explainer.root_of_operation(history, write)?, store, lost_by)
            }
            Some(_) => None,
        }
    }

    /// Names the faults that killed a replica of an operation's object before some time.
    fn restarted_store(&self, store: usize, operation: &Operation, until: Time) -> Option<Text> {
        let explainer = self.explainer;
        let (what, replicas) = (&explainer.run.scenario.services[store].what, explainer.run.reach.replicas(store));
        let holders = operation.request.key().and_then(|key| what.holders(&[key], replicas).pop());
        replicas.iter().filter(|&&node| holders.as_ref().is_none_or(|it| it.contains(node))).find_map(|&node| {
            let mut kills = explainer.kills(node, (Time::ZERO, until));
            kills.retain(|kill| explainer.is_suspect(kill));
            Some(text!("{} had been killed by {}.", explainer.who(&[node]), named(&kills)?))
        })
    }

    fn fallback_to_async(&self, primary: NodeId) -> Option<Text> {
        let mut counts = self.explainer.run.simulation.counts();
        counts.find(|&(node, name, count)| (node, name) == (primary, FALLBACKS_TO_ASYNC) && count > 0)?;
        Some(text!(
            "In this run, {} gave up waiting for its replicas (`else_after`).",
            self.explainer.who(&[primary])
        ))
    }

    /// Names the safeguards that the file has removed from the stores behind a service.
    pub(crate) fn removed_safeguards(&self, service: &ServiceEvidence<'_>) -> Option<Text> {
        let scenario = self.explainer.run.scenario;
        let of_service = |place: usize| {
            let name = &scenario.services[place].name;
            let removed = scenario.resolved["services"][name][scenario.kind_of(name)?]["without"].as_array()?;
            let removed: Vec<_> =
                removed.iter().filter_map(|it| Some(text!("`{}`", Text::prose(it.as_str()?)))).collect();
            (!removed.is_empty())
                .then(|| text!("{} runs without {}.", Text::service(name), Text::list(removed, LISTED)))
        };
        Some(Text::paragraph(service.behind().into_iter().filter_map(of_service).take(LISTED)))
            .filter(|it| !it.is_empty())
    }

    fn second_holder(&self, locks: &ServiceEvidence<'_>, first: &Operation, second: &Operation) -> Option<Text> {
        let explainer = self.explainer;
        let acquire = explainer.span_of_operation(locks.history(), first)?;
        let mut counts = explainer.run.simulation.counts();
        counts.find(|&(node, name, _)| name == LEASES_EXPIRED && explainer.service(node) == Some(locks.place()))?;
        let holder = explainer.who(&[explainer.trees.all()[acquire].node]);
        let lease = text!("The lease of {} ended before it released the lock.", holder);
        Some(lease.then(self.long_hold(acquire, (first.completed, second.completed))))
    }

    /// Finds a write that one replica lacks at the end although another one has it, and says what delayed that replica.
    fn divergence(&self, service: &ServiceEvidence<'_>) -> Option<Text> {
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
        let lacks = text!(
            "The replica {} lacks the write {}, which {} acknowledged at {}.",
            Text::node(behind),
            history.id(write),
            explainer.who(&[stored.node]),
            stored.end
        );
        let end = explainer.run.simulation.now();
        let reason = self.replica_delay(replica, stored.node, (stored.start, stored.end), end);
        Some(lacks.then(reason))
    }

    /// Explains why two stores hold different values of an object, by the later of the writes of those values.
    pub(crate) fn different_values(&self, key: Key, held: &[(usize, Value)]) -> Option<Text> {
        let (explainer, history) = (self.explainer, self.explainer.run.history());
        let writes = held.iter().filter_map(|(store, newest)| {
            let (lacking, other) = held.iter().find(|(_, other)| other != newest)?;
            Some((missing_write(history, key, newest, other)?, *store, *lacking))
        });
        let writes: Vec<_> = writes.collect();
        let &(write, _, lacking) = writes.iter().max_by_key(|(write, ..)| write.invoked)?;
        let root = explainer.root_of_operation(history, write)?;
        let store = Text::service(&explainer.run.scenario.services[lacking].name);
        let stored_at = |write: &Operation| {
            let stored = explainer.acknowledgement(explainer.root_of_operation(history, write)?, lacking, key)?;
            Some(explainer.trees.all()[stored].end)
        };
        let older = writes.iter().find(|&&(_, store, _)| store == lacking).map(|&(older, ..)| older);
        if let Some((older, at)) = older.and_then(|older| Some((older, stored_at(older)?)))
            && stored_at(write).is_some_and(|stored| stored < at)
        {
            return Some(
                text!(
                    "{} got the write {} only at {}, after the later write {}.",
                    store,
                    history.id(older),
                    at,
                    history.id(write)
                )
                .then(self.parallel_deliveries([explainer.root_of_operation(history, older)?, root])),
            );
        }
        let reason = self
            .lost_write(root, Some(lacking), Time::MAX)
            .or_else(|| self.late_write(root, Some(lacking), Time::MAX))?;
        Some(text!("{} lacks the write {}.", store, history.id(write)).then(reason))
    }

    /// Says that two writes overtook each other behind a queue, if workers had the later one before they had finished the earlier.
    fn parallel_deliveries(&self, roots: [usize; 2]) -> Option<Text> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let [earlier, later] = roots.map(|root| {
            explainer
                .subtree(root)
                .into_iter()
                .map(|(index, _)| &spans[index])
                .rfind(|it| it.kind == SpanKind::Delivery)
        });
        let (earlier, later) = (earlier?, later?);
        (explainer.service(earlier.peer) == explainer.service(later.peer) && later.start < earlier.end).then(|| {
            text!(
                "{} delivered the later one before the earlier one was finished: it does not keep the `order` of a key.",
                explainer.owner(later.peer)
            )
        })
    }

    /// Says what kept a replica from learning that another one had taken on its role.
    fn shared_role(&self, service: usize, limit: &RoleLimit) -> Option<Text> {
        let explainer = self.explainer;
        let roles = explainer.run.simulation.roles().iter();
        let mut holders = BTreeMap::<(NodeId, u64), Vec<&RoleTaken>>::new();
        for taken in roles.filter(|it| it.role == limit.role && explainer.service(it.node) == Some(service)) {
            let epoch = if limit.per == Together::Epoch { taken.epoch } else { 0 };
            let others = holders.entry((explainer.first_peer(taken.node), epoch)).or_default();
            let is_held =
                |it: &RoleTaken| limit.per == Together::Epoch || it.until.is_none_or(|until| taken.at < until);
            others.retain(|it| it.node != taken.node && is_held(it));
            if others.len() as u64 >= limit.at_most && (self.phase == Phase::Always || self.load.counts(taken.at)) {
                return self.hindrance(others.first()?.node, Some(taken.node), (taken.at, taken.at));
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
