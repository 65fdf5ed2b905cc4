//! The node from which an outdated answer came, and what the record shows about its copy of the object.

use partita_check::LEADER;
use partita_host::{Key, NodeId, Request, RequestSpan, SpanKind, SpanOutcome};
use partita_kernel::Time;
use partita_load::{History, Operation};

use super::diagnosis::Diagnosis;
use super::explainer::Explainer;
use super::failure::RequestCause;
use crate::explain::facts::chain::Chain;
use crate::explain::facts::names::Owner;
use crate::explain::facts::nodes::Moment;
use crate::explain::facts::reads::{ReadCause, SourceRole};
use crate::explain::facts::requests::Attempt;
use crate::model::routes::keeps_messages;

/// Why a cache still had an old value.
pub(crate) enum OldEntry<'a> {
    /// The cache asked for a fresh value, and that call failed.
    RefreshFailed(RequestCause<'a>),
    /// The write sent this replica nothing. It may have told another replica.
    NotInvalidated(Option<NodeId>),
    InvalidationLost(RequestCause<'a>),
    /// The cache stored an old value after the invalidation. `source` is the serve span in which a store supplied the value.
    Refilled {
        invalidated: Time,
        filled: Time,
        source: Option<usize>,
    },
}

impl<'a> Explainer<'a> {
    /// Returns the serve span in which the value of a read originated; `None` if several services supplied one.
    pub(crate) fn source_of_answer(&self, read: usize, key: Key) -> Option<usize> {
        let spans = self.trees.all();
        let mut at = if spans[read].kind == SpanKind::Call { self.trees.children(read).next()? } else { read };
        loop {
            let supplies = |&call: &usize| {
                let (span, summary) = (&spans[call], self.trees.summary(call));
                (span.kind, span.outcome, summary.key) == (SpanKind::Call, SpanOutcome::Done, Some(key))
                    && summary.is_read
                    && !summary.is_denied
                    && span.end <= spans[at].end
            };
            let mut calls = self.trees.children(at).filter(supplies);
            let Some(first) = calls.next() else {
                match self.trees.children(at).find(|&child| spans[child].kind == SpanKind::SharedWait) {
                    // The owner of shared work began before the wait for it.
                    Some(wait) => at = spans[wait].shared().filter(|&owner| owner < at)?,
                    None => return (spans[at].kind == SpanKind::Serve).then_some(at),
                }
                continue;
            };
            if calls.any(|other| self.service(spans[other].peer) != self.service(spans[first].peer)) {
                return None;
            }
            let earliest = self.trees.children(at).filter(supplies).min_by_key(|&call| spans[call].end)?;
            at = self.trees.children(earliest).next()?;
        }
    }

    /// Finds why the cache that served `answer` lacked the effect of the write with this root.
    pub(crate) fn old_entry(&self, answer: usize, write: usize, key: Key) -> Option<OldEntry<'a>> {
        let spans = self.trees.all();
        let (node, read_at) = (spans[answer].node, spans[answer].end);
        let mut failures =
            self.trees.children(answer).filter(|&it| spans[it].has_failed() && spans[it].end <= read_at);
        if let Some(failed) = failures.next_back() {
            return self.failure_of(failed).map(OldEntry::RefreshFailed);
        }
        let is_invalidation = |&call: &usize| {
            let (span, summary) = (&spans[call], self.trees.summary(call));
            (span.kind, summary.key, summary.is_change) == (SpanKind::Call, Some(key), true)
                && self.service(span.peer) == self.service(node)
                && span.start <= read_at
        };
        let all: Vec<_> = self.subtree(write).into_iter().map(|(index, _)| index).filter(is_invalidation).collect();
        let mut own = all.iter().copied().filter(|&call| spans[call].peer == node);
        let Some(served) = own.clone().find_map(|call| self.trees.children(call).next()) else {
            return match own.next_back() {
                Some(lost) => self.failure_of(lost).map(OldEntry::InvalidationLost),
                None => Some(OldEntry::NotInvalidated(all.last().map(|&call| spans[call].peer))),
            };
        };
        let invalidated = spans[served].end;
        // A cache beside its store is filled by its callers, and another one fetches values itself.
        let refill = |index: usize| {
            let (span, summary) = (&spans[index], self.trees.summary(index));
            let (filled, read) = match span.kind {
                SpanKind::Serve if summary.is_fill => (span.end, spans[span.parent()?].parent()?),
                SpanKind::Call if summary.is_read && span.outcome == SpanOutcome::Done => (span.end, index),
                _ => return None,
            };
            let is_meant = span.node == node && summary.key == Some(key) && (invalidated..=read_at).contains(&filled);
            is_meant.then_some((filled, read))
        };
        let (filled, read) = (0..spans.len()).filter_map(refill).max()?;
        Some(OldEntry::Refilled { invalidated, filled, source: self.source_of_answer(read, key) })
    }

    /// Returns the queue on the way to a store that had taken the write with this root when its client got the answer.
    fn acknowledging_queue(&self, root: usize, store: usize) -> Option<Owner> {
        let (scenario, spans) = (self.run.scenario, self.trees.all());
        let is_queue =
            |it: usize| keeps_messages(&*scenario.services[it].what) && scenario.routes.leads_to(it, store);
        let serve = self.subtree(root).into_iter().map(|(index, _)| &spans[index]).find(|span| {
            (span.kind, span.outcome) == (SpanKind::Serve, SpanOutcome::Done)
                && span.end <= spans[root].end
                && self.service(span.node).is_some_and(is_queue)
        })?;
        Some(self.owner(serve.node))
    }

    /// Finds that the last change before a read came from a queue, and was acknowledged before the `stored` write began.
    fn reverted_by_queue(&self, read: &RequestSpan, stored: &RequestSpan, write: &Operation) -> Option<SourceRole> {
        let (spans, key) = (self.trees.all(), write.request.key()?);
        let is_change = |&index: &usize| {
            let (span, summary) = (&spans[index], self.trees.summary(index));
            (span.kind, span.outcome, span.node) == (SpanKind::Serve, SpanOutcome::Done, read.node)
                && (summary.is_change, summary.key) == (true, Some(key))
                && span.end <= read.end
        };
        let last = (0..spans.len()).filter(is_change).max_by_key(|&index| spans[index].end)?;

        // An older element does not remove a newer one from a log or a set.
        let older = self.root_of(last);
        let is_older = spans[older].end <= write.invoked && matches!(write.request, Request::Write { .. });
        if !is_older || spans[last].end < stored.end {
            return None;
        }

        let queue = self.acknowledging_queue(older, self.service(read.node)?)?;
        Some(SourceRole::Reverted { stored: stored.end, reverted: spans[last].end, queue })
    }

    /// Returns the epoch that a node led at an instant, and since when.
    pub(crate) fn leadership(&self, node: NodeId, at: Time) -> Option<(u64, Time)> {
        let mut led = self.simulation.roles().iter().filter(|taken| (taken.node, taken.role) == (node, LEADER));
        led.rfind(|taken| taken.at <= at && taken.until.is_none_or(|until| at <= until)).map(|it| (it.epoch, it.at))
    }
}

impl Diagnosis<'_, '_> {
    /// Explains a read that missed an acknowledged write. Both are operations of this history.
    pub(crate) fn old_read(&self, history: &History, read: &Operation, write: &Operation) -> Option<Chain> {
        let explainer = self.explainer;
        let spans = explainer.trees.all();
        let key = write.request.key()?;
        let root = explainer.root_of_operation(history, write)?;
        let answer = explainer.source_of_answer(explainer.span_of_operation(history, read)?, key)?;
        if !explainer.declaration_of(spans[answer].node)?.is_cache() {
            return self.old_store_answer(answer, write, root);
        }

        let reason = explainer.old_entry(answer, root, key).map(|entry| match entry {
            OldEntry::RefreshFailed(cause) => self.of_attempt(Attempt::Refresh, cause),
            OldEntry::InvalidationLost(cause) => self.of_attempt(Attempt::Invalidation, cause),
            OldEntry::NotInvalidated(Some(other)) => {
                ReadCause::NotInvalidated(Some(explainer.node_name(other))).into()
            }
            OldEntry::NotInvalidated(None) => Chain::from(
                self.bypassed_cache(spans[root].node, spans[answer].node).unwrap_or(ReadCause::NotInvalidated(None)),
            )
            .then(explainer.failure_of(root).map(|cause| self.of_attempt(Attempt::Write, cause))),
            OldEntry::Refilled { invalidated, filled, source: serve } => {
                let source = serve.map(|serve| (explainer.node_name(spans[serve].node), spans[serve].end));
                Chain::from(ReadCause::Refilled { invalidated, filled, source })
                    .then(serve.and_then(|serve| self.old_store_answer(serve, write, root)))
            }
        });
        Some(Chain::from(ReadCause::Source(explainer.node_name(spans[answer].node), SourceRole::Cache)).then(reason))
    }

    /// Finds why a store's replica did not show the write with this root in the serve span `answer`.
    fn old_store_answer(&self, answer: usize, write: &Operation, root: usize) -> Option<Chain> {
        let explainer = self.explainer;
        let read = &explainer.trees.all()[answer];
        let key = write.request.key()?;
        let store = explainer.service(read.node).filter(|&it| explainer.run.scenario.routes.is_store(it))?;
        if read.start < write.completed {
            return None;
        }

        let stored = explainer.acknowledgement(root, store, key).map(|it| &explainer.trees.all()[it]);
        let (role, reason) = match stored.filter(|stored| stored.end <= read.start) {
            Some(stored) => match explainer.reverted_by_queue(read, stored, write) {
                Some(role) => (role, Chain::default()),
                None => self.role_of_source(read, stored, write)?,
            },
            None => {
                let reason =
                    self.late_write(root, Some(store), read.start).or_else(|| self.other_stores(root, store, key));
                (SourceRole::Unwritten { queue: explainer.acknowledging_queue(root, store) }, reason.into())
            }
        };
        Some(Chain::from(ReadCause::Source(explainer.node_name(read.node), role)).then(reason))
    }

    /// Relates the replica that served a read to the one that had stored a write, and finds what kept the write from it.
    fn role_of_source(
        &self,
        read: &RequestSpan,
        stored: &RequestSpan,
        write: &Operation,
    ) -> Option<(SourceRole, Chain)> {
        let explainer = self.explainer;
        let writer = explainer.node_name(stored.node);
        let is_writer = read.node == stored.node;
        let delay = self.replica_delay(read.node, stored.node, (stored.start, stored.end), read.end);

        // Without a leader, the copies are at the peers of the two replicas that were asked.
        let split = [read, stored].into_iter().find_map(|it| self.cut_off_from_peers(it.node, (it.start, it.end)));
        let quorums = Chain::from(self.disjoint_quorums(read.node, write));

        Some(match (explainer.leadership(read.node, read.end), explainer.leadership(stored.node, stored.end)) {
            (Some((epoch, _)), Some((later_epoch, _))) if epoch < later_epoch => (
                SourceRole::DeposedLeader { epoch, leader: writer, later_epoch },
                Chain::from(delay).then(self.wrong_clock(read.node, read.end)),
            ),
            (Some((epoch, since)), Some((earlier, _))) if epoch > earlier && !is_writer => (
                SourceRole::NewLeader { since, former: writer },
                explainer
                    .hindrance(stored.node, Some(read.node), (stored.end, since))
                    .map(|it| it.at(Moment::BeforeTakeover))
                    .into(),
            ),
            (None, Some(_)) if !is_writer => (SourceRole::Follower(writer), delay.into()),
            _ if !is_writer => (SourceRole::PeerOf(writer), quorums.then(delay.or(split))),
            _ if explainer.declaration_of(read.node)?.has_quorums => {
                (SourceRole::Writer, quorums.then(split).non_empty()?)
            }
            _ => (SourceRole::Writer, self.killed_after(read.node, (stored.end, read.start))?),
        })
    }

    /// Finds the stores that got the write with this root, if the given store never did.
    fn other_stores(&self, root: usize, store: usize, key: Key) -> Option<Chain> {
        let scenario = self.explainer.run.scenario;
        let stores = (0..scenario.services.len()).filter(|&it| scenario.routes.is_store(it));
        let written: Vec<_> = stores.filter(|&it| self.explainer.acknowledgement(root, it, key).is_some()).collect();

        let names = written.iter().map(|&it| Owner(scenario.services[it].name.clone()));
        (!written.is_empty() && !written.contains(&store)).then(|| ReadCause::OtherStores(names.collect()).into())
    }

    /// Finds that the reads and writes of a service without leaders need so few replicas that they may have none in common.
    fn disjoint_quorums(&self, node: NodeId, write: &Operation) -> Option<ReadCause> {
        let explainer = self.explainer;
        let service = explainer.service(node)?;
        let spec = &explainer.run.scenario.services[service];
        let has_own_quorums = explainer.run.scenario.clients.iter().any(|it| it.written.has_own_quorums());
        if has_own_quorums || !spec.others.is_empty() || !spec.what.declaration().has_quorums {
            return None;
        }

        let key = write.request.key()?;
        let holders = spec.what.holders(&[key], explainer.run.reach.replicas(service)).pop()?;
        let asked = explainer.peers(node).iter().copied().find(|&peer| holders.contains(peer))?;
        let reads = explainer.needed_replicas(asked, &Request::Read { key }, explainer.peers(node));
        let writes = explainer.needed_replicas(asked, &write.request, explainer.peers(node));

        let copies = holders.len();
        (reads + writes <= copies).then(|| ReadCause::DisjointQuorums {
            service: explainer.owner(node),
            reads,
            writes,
            copies,
        })
    }
}
