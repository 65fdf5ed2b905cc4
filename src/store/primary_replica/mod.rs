//! `primary_replica`: one primary that ships its log to replicas, as in PostgreSQL, MySQL and Redis.
//!
//! The [primary] writes each request to its [log](wal), [ships](shipping) it, and acknowledges it when enough replicas have it. Each
//! [replica] applies the log to its [state machine](machine). If the primary falls silent, the voters [promote](failover) a replica.
//! The [settings] decide which [promises](protocol) hold, and an [observer] finds the acknowledged writes that a failover has discarded.

mod change_feed;
mod entry;
mod failover;
mod fencing;
mod handover;
mod machine;
mod message;
mod observer;
mod points;
mod primary;
mod protocol;
mod reads;
mod replica;
mod settings;
mod shipping;
mod wal;

use partita_host::{
    Birth, ComputationId, Context, DiskId, DiskResult, Node, NodeId, NodeSet, NotDone, Reply, Request, RequestId,
    View,
};

use failover::Suspicion;
use machine::Tables;
use message::ReplicationMessage as Message;
use primary::Primacy;
use replica::Upstream;
pub use settings::{FailoverRule, PrimaryReplica, PrimaryReplicaSafeguard, ReplicationStage, ReplicationWait};
use wal::{Wal, WalEvent};

/// The names of the counters: promotions, entries that nodes removed from their logs, and fallbacks after `else_after`.
const FAILOVERS: &str = "failovers";
const DISCARDED: &str = "discarded_entries";
const FALLBACKS: &str = "fallbacks_to_async";

/// The approximate memory of an object. The log counts as being on the disk.
const OBJECT_BYTES: u64 = 64;

/// A node of [`PrimaryReplica`].
#[derive(Clone, Debug)]
pub struct PrimaryReplicaNode {
    settings: PrimaryReplica,
    birth: Birth,
    wal: Wal,
    tables: Tables,
    role: NodeRole,
    /// The primary of the current epoch, if this node knows it.
    primary: Option<NodeId>,
    upstream: Upstream,
    suspicion: Suspicion,
    /// The computation that applies the next entry, if one is in progress.
    applying: Option<ComputationId>,
    /// The fences, if they are not in the log.
    volatile_fences: crate::fences::Fences,
}

#[derive(Clone, Debug)]
enum NodeRole {
    /// The node is reading its log from disk.
    Recovering,
    /// The node follows a primary, or waits for one. A witness never has another role.
    Replica,
    /// The node asks for votes, and has received these.
    Candidate(NodeSet),
    Primary(Box<Primacy>),
}

/// A timer of [`PrimaryReplicaNode`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum ReplicationTimer {
    Heartbeat,
    /// Checks whether the primary has been silent for too long.
    Failover,
    LeaseEnd,
    /// Checks whether a write has waited for `else_after`.
    Fallback,
    /// Checks the sessions of the groups that follow its changes.
    Groups,
    /// `promote_after` has passed.
    Promotion,
    /// `demote_after` has passed.
    Demotion,
}

type Cx<'a> = Context<'a, PrimaryReplicaNode>;

impl Node for PrimaryReplicaNode {
    type Message = Message;
    type Timer = ReplicationTimer;

    fn start(&mut self, cx: &mut Cx<'_>) {
        self.tables.feed = change_feed::empty_feed(cx.consumer_groups());
        self.wal.open(cx);
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Cx<'_>) {
        if let Request::Read { key } = *request
            && self.read_locally(id, key, cx)
        {
            return;
        }
        match self.role {
            NodeRole::Primary(_) => self.serve(id, request, cx),
            _ => cx.reply(id, Reply::NotDone(NotDone::Redirect(self.primary))),
        }
    }

    fn receive(&mut self, from: NodeId, message: &Message, cx: &mut Cx<'_>) {
        let own = self.wal.epoch();
        match *message {
            _ if matches!(self.role, NodeRole::Recovering) => {}
            _ if self.postpones_demotion(from, message, cx) => {}
            Message::Ship(ref shipment) => self.take_shipment(from, shipment, cx),
            Message::Progress { epoch, echo, progress, prefix } if epoch == own => {
                self.note_contact(from, echo, cx);
                if let NodeRole::Primary(primacy) = &mut self.role {
                    if self.wal.begins_with(prefix) {
                        primacy.shipper.note_progress(from, progress, &self.wal, cx);
                    } else {
                        let kept = self.wal.prefix(primacy.inherited);
                        cx.send(from, Message::Resynchronise { epoch, lost: prefix, kept });
                    }
                    self.advance(cx);
                }
            }
            Message::Missing { epoch, echo, last } if epoch == own => {
                self.note_contact(from, echo, cx);
                if let NodeRole::Primary(primacy) = &mut self.role {
                    primacy.shipper.rewind(from, (echo.sent_at, last), &self.wal, cx);
                    self.advance(cx);
                }
            }
            Message::Resynchronise { epoch, lost, kept } if epoch == own => {
                self.resynchronise(from, (lost, kept), cx)
            }
            Message::NewerEpoch { epoch } | Message::Opinion { epoch, .. } if epoch > own => {
                self.follow(epoch, None, cx);
            }
            Message::Poll => {
                self.upstream.note_poll(from);
                self.answer_poll(from, cx);
            }
            Message::Opinion { has_lost_primary, last, .. } => {
                self.take_opinion(from, (has_lost_primary, last), cx);
            }
            Message::RequestVote { epoch, last } => self.take_vote_request(from, (epoch, last), cx),
            Message::Vote { epoch } if epoch == own => self.count_vote(from, cx),
            Message::Progress { .. }
            | Message::Missing { .. }
            | Message::Resynchronise { .. }
            | Message::NewerEpoch { .. }
            | Message::Vote { .. } => {}
        }
    }

    fn disk(&mut self, operation: DiskId, result: &DiskResult, cx: &mut Cx<'_>) {
        match self.wal.disk(operation, result, cx) {
            WalEvent::Nothing => {}
            WalEvent::Opened(applied) => self.rejoin(applied, cx),
            WalEvent::Synced => {
                self.send_synced_vote(cx);
                if let NodeRole::Primary(primacy) = &mut self.role {
                    primacy.shipper.ship_synced(&self.wal, cx);
                }
                self.advance(cx);
                self.report(false, cx);
            }
            WalEvent::Failed => cx.exit("its disk has failed"),
        }
        cx.holds(self.tables.len() * OBJECT_BYTES);
    }

    fn computed(&mut self, computation: ComputationId, cx: &mut Cx<'_>) {
        self.finish_applying(computation);
        self.advance(cx);
        self.report(false, cx);
    }

    fn timer(&mut self, timer: ReplicationTimer, cx: &mut Cx<'_>) {
        match timer {
            ReplicationTimer::Heartbeat => self.heartbeat(cx),
            ReplicationTimer::Failover => self.failover_timer(cx),
            ReplicationTimer::LeaseEnd => self.check_lease(cx),
            ReplicationTimer::Groups => self.look_at_groups(cx),
            ReplicationTimer::Promotion => self.end_promotion(cx),
            ReplicationTimer::Demotion => self.end_demotion(cx),
            ReplicationTimer::Fallback => self.check_fallback(cx),
        }
    }

    fn observe(&self, view: &mut View) {
        self.tables.observe(view);
        view.waits_for.extend(self.wal.waits_for().map(str::to_owned));
        view.waits_for.extend(self.awaited());
        if view.is_for_checks {
            return;
        }
        view.fact("epoch", self.wal.epoch().to_string());
        if !self.is_witness() {
            view.fact("log end", self.wal.last().index.to_string());
            view.fact("synced", self.wal.synced().to_string());
        }
        if let NodeRole::Primary(primacy) = &self.role {
            view.fact("acknowledged", primacy.answered.to_string());
            let waits = self.settings.wait_for.is_some() && primacy.catch_up.is_none();
            view.fact("replication", if waits { "synchronous" } else { "asynchronous" });
        }
    }
}

impl PrimaryReplicaNode {
    fn new(settings: &PrimaryReplica, birth: Birth) -> Self {
        Self {
            wal: Wal::new(settings.has(PrimaryReplicaSafeguard::PersistEpoch)),
            tables: Tables::new(settings),
            settings: settings.clone(),
            birth,
            role: NodeRole::Recovering,
            primary: None,
            upstream: Upstream::default(),
            suspicion: Suspicion::default(),
            applying: None,
            volatile_fences: Default::default(),
        }
    }

    const fn is_witness(&self) -> bool {
        self.birth.replica >= self.settings.replicas
    }

    fn is_voter(&self, node: NodeId) -> bool {
        self.number_of(node) >= self.settings.first_voter()
    }

    /// Returns the number of a node in its service.
    const fn number_of(&self, node: NodeId) -> u32 {
        node.0 - (self.birth.id.0 - self.birth.replica)
    }

    /// Assumes the role that the recovered log implies. A restarted primary answers nothing until a majority confirms its epoch.
    fn rejoin(&mut self, applied: u64, cx: &mut Cx<'_>) {
        self.rebuild(applied);
        match self.wal.primary() {
            Some(primary) if primary == self.birth.replica => {
                self.take_office(self.settings.failover.is_some() && self.birth.incarnation > 0, None, cx);
            }
            primary => self.follow(self.wal.epoch(), primary.and_then(|it| cx.replicas().nth(it as usize)), cx),
        }
        cx.ready();
    }

    /// Returns what this node waits for, in words.
    fn awaited(&self) -> Option<String> {
        let (epoch, last) = (self.wal.epoch(), self.wal.last().index);
        match &self.role {
            NodeRole::Replica if self.primary.is_none() => Some(format!("a primary in epoch {epoch}")),
            NodeRole::Candidate(votes) => {
                let (votes, voters) = (
                    votes.iter().filter(|&it| self.is_voter(it)).count(),
                    self.settings.nodes() - self.settings.first_voter(),
                );
                Some(format!("votes in epoch {epoch} (it has {votes} of {voters})"))
            }
            NodeRole::Primary(primacy) if primacy.is_being_promoted => {
                Some(format!("the end of its promotion in epoch {epoch}"))
            }
            NodeRole::Primary(primacy) if !primacy.is_leading => {
                Some(format!("a majority to confirm that it is the primary of epoch {epoch}"))
            }
            NodeRole::Primary(primacy) if primacy.confirmed < Some(self.wal.synced()) => {
                Some(format!("its replicas to confirm the entries up to {last}"))
            }
            _ if self.applying.is_some() => {
                Some(format!("entries {} to {last} to be applied", self.tables.applied + 1))
            }
            _ => None,
        }
    }
}
