//! One replica: an `OmniPaxos` that appends every request to the log, at whichever replica it arrives.

use std::collections::BTreeMap;

use omnipaxos::OmniPaxos;
use omnipaxos::messages::Message as PaxosMessage;
use omnipaxos::util::LogEntry;
use partita::prelude::*;

use super::storage::{Change, Journal, JournaledStorage, Proposal};
use super::{OmniPaxosKind, Transport};
use crate::omni_version::{Index, leader_ballot, take_messages};
use crate::output::{Output, release};
use crate::registers::{Command, CommandId, Operation, Registers, decode, encode};

const TICK: Span = Span::from_millis(10);

/// The sender's incarnation, and the number of the message on its link.
type Sequence = (u64, u64);
type Packet<const S: bool> = (Sequence, PaxosMessage<Proposal<S>>);

/// `S` says whether it uses snapshots.
#[derive(Clone)]
pub struct Replica<const S: bool> {
    settings: OmniPaxosKind<S>,
    /// `None` during recovery.
    paxos: Option<NoClone<(OmniPaxos<Proposal<S>, JournaledStorage>, Journal)>>,
    log: WriteAheadLog<Output<Packet<S>>>,
    registers: Registers,
    applied: Index,
    last_id: CommandId,
    proposals: BTreeMap<CommandId, RequestId>,
    incarnation: u64,
    sent: BTreeMap<u64, u64>,
    received: BTreeMap<u64, Sequence>,
}

impl<const S: bool> Node for Replica<S> {
    type Message = DebugMessage<Packet<S>>;
    type Timer = ();

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        self.log.open(cx);
    }

    fn disk(&mut self, operation: DiskId, result: &DiskResult, cx: &mut Context<'_, Self>) {
        if let Some(records) = self.log.disk(operation, result, cx) {
            let mut storage = JournaledStorage::default();
            records.iter().flat_map(|record| decode::<Vec<Change>>(record)).for_each(|change| storage.replay(change));
            let journal = storage.journal.clone();
            let paxos = self.settings.config(self.last_id.server, cx.replicas().len()).build(storage);
            self.paxos = Some(NoClone::new((paxos.expect("a valid configuration"), journal)));
            cx.set_timer((), TICK);
            cx.ready();
        }
        self.flush(cx);
    }

    fn timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        let Some((paxos, _)) = self.paxos.as_deref_mut() else { return };
        paxos.tick();
        cx.set_timer((), TICK);
        self.flush(cx);
    }

    fn receive(&mut self, _: NodeId, packet: &Self::Message, cx: &mut Context<'_, Self>) {
        let Some((paxos, _)) = self.paxos.as_deref_mut() else { return };
        let (sequence, message) = &**packet;
        if self.settings.transport != Transport::Raw {
            let last = self.received.entry(message.get_sender()).or_default();
            if sequence <= last {
                return;
            }
            if self.settings.transport == Transport::Reconnecting && *sequence != (last.0, last.1 + 1) {
                paxos.reconnected(message.get_sender());
            }
            *last = *sequence;
        }
        paxos.handle_incoming(message.clone());
        self.flush(cx);
    }

    fn request(&mut self, request_id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        let (Some((paxos, _)), Some(operation)) = (self.paxos.as_deref_mut(), Operation::of(request)) else {
            return cx.reply(request_id, Reply::NotDone(NotDone::Unsupported));
        };
        let id = self.last_id.next();
        paxos.append(Proposal(Command { id, operation })).expect("no reconfiguration has stopped the log");
        self.proposals.insert(id, request_id);
        self.flush(cx);
    }

    fn observe(&self, view: &mut View) {
        self.registers.observe(view);
        if let Some((paxos, _)) = self.paxos.as_deref() {
            view.fact("ballot", format!("{:?}", leader_ballot(paxos)));
            view.fact("decided index", paxos.get_decided_idx().to_string());
        }
    }
}

impl<const S: bool> Replica<S> {
    pub(super) fn new(settings: OmniPaxosKind<S>, birth: Birth) -> Self {
        Self {
            settings,
            paxos: None,
            log: WriteAheadLog::new("omnipaxos"),
            registers: Registers::default(),
            applied: 0,
            last_id: CommandId::first(birth),
            proposals: BTreeMap::new(),
            incarnation: birth.incarnation,
            sent: BTreeMap::new(),
            received: BTreeMap::new(),
        }
    }

    /// Logs the changes of the storage, and then holds the replies for decided entries and the outgoing messages.
    fn flush(&mut self, cx: &mut Context<'_, Self>) {
        let Some((paxos, journal)) = self.paxos.as_deref_mut() else { return };
        let decided = paxos.read_decided_suffix(self.applied).unwrap_or_default();
        self.applied = self.applied.max(paxos.get_decided_idx());
        let is_due = |after: u32| paxos.get_compacted_idx() + after as Index <= paxos.get_decided_idx();
        if self.settings.snapshot_after.is_some_and(is_due) {
            paxos.snapshot(None, true).expect("decided entries can be compacted");
        }
        let changes = journal.take();
        if !changes.is_empty() {
            self.log.append(encode(&changes), cx);
        }
        // A snapshot repeats commands that were already applied, which the registers skip.
        let commands = decided.into_iter().flat_map(|entry| match entry {
            LogEntry::Decided(Proposal(command)) => vec![command],
            LogEntry::Snapshotted(entry) => entry.snapshot.0,
            other => panic!("omnipaxos returned {other:?} as a decided entry"),
        });
        for command in commands {
            if let Some((reply, id)) = self.registers.apply(command).zip(self.proposals.remove(&command.id)) {
                self.log.hold(Output::Reply(id, reply));
            }
        }
        for message in take_messages(paxos) {
            let (to, kind) = (message.get_receiver(), kind(&message));
            let number = *self.sent.entry(to).and_modify(|number| *number += 1).or_insert(1);
            self.log
                .hold(Output::Send { to, message: DebugMessage::new(&kind, ((self.incarnation, number), message)) });
        }
        let ballot = leader_ballot(paxos);
        cx.role(if ballot.pid == self.last_id.server { "leader" } else { "follower" }, ballot.n.into());
        release(&mut self.log, cx);
    }
}

/// The name of the message's variant, such as `AcceptSync` or `HeartbeatReply`.
fn kind<const S: bool>(message: &PaxosMessage<Proposal<S>>) -> String {
    let debug = match message {
        PaxosMessage::SequencePaxos(message) => format!("{:?}", message.msg),
        PaxosMessage::BLE(message) => format!("Heartbeat{:?}", message.msg),
    };
    debug.chars().take_while(char::is_ascii_alphabetic).collect()
}
