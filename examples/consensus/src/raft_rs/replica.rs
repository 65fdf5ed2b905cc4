//! One replica: a `RawNode`, driven as the crate's documentation describes under "Processing the `Ready` State".

use std::collections::BTreeMap;

use partita::prelude::*;
use protobuf::Message as _;
use raft::prelude::{ConfChangeV2, ConfState, Entry, EntryType, Message as RaftMessage, MessageType};
use raft::{Config, RawNode, SnapshotStatus, StateRole};

use super::RaftRs;
use super::storage::{MemoryStorage, record};
use crate::output::{Output, node, release};
use crate::registers::{Command, CommandId, Operation, Registers, decode, encode};

/// With the crate's defaults, that gives a heartbeat every 20 ms and an election timeout of 200 to 400 ms.
const TICK: Span = Span::from_millis(10);

pub const INSTALLED_SNAPSHOT: &str = "a follower installed a snapshot";
pub const JOINT_CONSENSUS: &str = "a replica entered a joint configuration";
pub const REMOVED_LEADER: &str = "a leader applied its own removal";

#[derive(Clone)]
pub struct Replica {
    settings: RaftRs,
    /// `None` during recovery.
    raft: Option<NoClone<RawNode<MemoryStorage>>>,
    log: WriteAheadLog<Output<RaftMessage>>,
    registers: Registers,
    applied: u64,
    last_id: CommandId,
    proposals: BTreeMap<CommandId, RequestId>,
    /// Each read with its key, and its read index once that is known.
    reads: BTreeMap<CommandId, (RequestId, u64, Option<u64>)>,
    /// The election timeout in ticks, and the term and role for which it was drawn.
    timeout: Option<((u64, StateRole), usize)>,
}

impl Node for Replica {
    type Message = DebugMessage<RaftMessage>;
    type Timer = ();

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        self.log.open(cx);
    }

    fn disk(&mut self, operation: DiskId, result: &DiskResult, cx: &mut Context<'_, Self>) {
        if let Some(records) = self.log.disk(operation, result, cx) {
            let voters = 1..=self.settings.members.map_or(cx.replicas().len() as u64, u64::from);
            let storage = MemoryStorage::recover(ConfState::from((voters, [])), &records).expect("valid records");
            self.restore(&storage.snapshot);
            let config = Config { id: self.last_id.server, applied: self.applied, ..self.settings.config.clone() };
            let logger = slog::Logger::root(slog::Discard, slog::o!());
            self.raft = Some(NoClone::new(RawNode::new(&config, storage, &logger).expect("a valid configuration")));
            cx.set_timer((), TICK);
            cx.ready();
        }
        self.process_ready(cx);
    }

    fn timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        let Some(raft) = &mut self.raft else { return };
        // The crate draws its election timeout from `thread_rng` whenever its term or role changes. Override it before it is used.
        let (state, ticks) = ((raft.raft.term, raft.raft.state), self.settings.config.election_tick);
        self.timeout.take_if(|(drawn_for, _)| *drawn_for != state);
        let (_, timeout) =
            self.timeout.get_or_insert_with(|| (state, ticks + cx.random().below(ticks as u64) as usize));
        raft.raft.set_randomized_election_timeout(*timeout);
        raft.tick();
        cx.set_timer((), TICK);
        self.process_ready(cx);
    }

    fn receive(&mut self, _: NodeId, message: &Self::Message, cx: &mut Context<'_, Self>) {
        let Some(raft) = &mut self.raft else { return };
        // An error means that the message was ignored, such as one from a removed server.
        let _ = raft.step(RaftMessage::clone(message));
        self.process_ready(cx);
    }

    fn request(&mut self, request_id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        if let Err(reason) = self.submit(request_id, request, cx) {
            cx.reply(request_id, Reply::NotDone(reason));
        }
        self.process_ready(cx);
    }

    fn observe(&self, view: &mut View) {
        self.registers.observe(view);
        if let Some(raft) = &self.raft {
            view.fact("term", raft.raft.term.to_string());
            view.fact("commit index", raft.raft.raft_log.committed.to_string());
            view.fact("members", format!("{:?}", raft.raft.prs().conf().to_conf_state()));
        }
    }
}

impl Replica {
    pub(super) fn new(settings: RaftRs, birth: Birth) -> Self {
        Self {
            settings,
            raft: None,
            log: WriteAheadLog::new("raft"),
            registers: Registers::default(),
            applied: 0,
            last_id: CommandId::first(birth),
            proposals: BTreeMap::new(),
            reads: BTreeMap::new(),
            timeout: None,
        }
    }

    /// Hands a request to the library, which forwards it to the leader. Custom requests name servers by their ids: `transfer_leader` has one as its body, and
    /// `change_members` a list such as `v4 l5 r1`, which adds a voter and a learner and removes a server.
    fn submit(
        &mut self,
        request_id: RequestId,
        request: &Request,
        cx: &mut Context<'_, Self>,
    ) -> Result<(), NotDone> {
        let (raft, id) = (self.raft.as_mut().ok_or(NotDone::Unavailable)?, self.last_id.next());
        if raft.raft.leader_id == raft::INVALID_ID {
            return Err(NotDone::Unavailable);
        }
        let proposed = match (Operation::of(request), request) {
            (Some(Operation::Read { key }), _) if !self.settings.logs_reads => {
                raft.read_index(encode(&id));
                self.reads.insert(id, (request_id, key, None));
                return Ok(());
            }
            (Some(operation), _) => raft.propose(Vec::new(), encode(&Command { id, operation })),
            (None, Request::Custom { name, body }) if name == "change_members" => {
                let changes = raft_proto::parse_conf_change(body).map_err(|_| NotDone::Unsupported)?;
                if changes.is_empty() || changes.iter().any(|change| node(change.node_id, cx).is_none()) {
                    return Err(NotDone::Unsupported);
                }
                raft.propose_conf_change(encode(&id), ConfChangeV2 { changes: changes.into(), ..ConfChangeV2::new() })
            }
            (None, Request::Custom { name, body }) if name == "transfer_leader" => {
                raft.transfer_leader(body.parse().map_err(|_| NotDone::Unsupported)?);
                cx.reply(request_id, Reply::Ok(Value::Nil));
                return Ok(());
            }
            (None, _) => return Err(NotDone::Unsupported),
        };
        proposed.map_err(|_| NotDone::Unavailable)?;
        self.proposals.insert(id, request_id);
        Ok(())
    }

    fn process_ready(&mut self, cx: &mut Context<'_, Self>) {
        let Some(mut raft) = self.raft.take() else { return };
        while raft.has_ready() {
            let mut ready = raft.ready();
            let storage = raft.mut_store();
            storage.write(ready.snapshot(), ready.entries());
            ready.hs().into_iter().for_each(|hard_state| storage.hard_state = hard_state.clone());
            if ready.must_sync() || ready.hs().is_some() {
                self.log.append(record(ready.snapshot(), ready.entries(), &storage.hard_state), cx);
            }
            if !ready.snapshot().is_empty() {
                self.restore(ready.snapshot());
                cx.reached(INSTALLED_SNAPSHOT);
            }
            for state in ready.take_read_states() {
                self.reads.entry(decode(&state.request_ctx)).and_modify(|(.., index)| *index = Some(state.index));
            }
            let mut messages = [ready.take_messages(), ready.take_persisted_messages()].concat();
            let mut has_new_members = self.apply(&mut raft, ready.take_committed_entries(), cx);

            let mut light = raft.advance(ready);
            if let Some(commit) = light.commit_index() {
                raft.mut_store().hard_state.commit = commit;
                self.log.append(record(&Default::default(), &[], &raft.store().hard_state), cx);
            }
            messages.extend(light.take_messages());
            has_new_members |= self.apply(&mut raft, light.take_committed_entries(), cx);
            raft.advance_apply();

            self.send(&mut raft, messages);
            self.compact(&mut raft, has_new_members, cx);
            // The crate leaves it to the application to stop a leader that is no longer a voter.
            if raft.raft.state == StateRole::Leader && !raft.raft.promotable() {
                let term = raft.raft.term;
                raft.raft.become_follower(term, raft::INVALID_ID);
                cx.reached(REMOVED_LEADER);
            }
        }
        self.reads.retain(|_, &mut (id, key, index)| {
            let is_due = index.is_some_and(|index| index <= self.applied);
            is_due.then(|| self.log.hold(Output::Reply(id, Reply::Ok(self.registers.read(key))))).is_none()
        });
        let role = match raft.raft.state {
            StateRole::Leader => "leader",
            StateRole::Follower => "follower",
            StateRole::Candidate | StateRole::PreCandidate => "candidate",
        };
        cx.role(role, raft.raft.term);
        self.raft = Some(raft);
        release(&mut self.log, cx);
    }

    /// Applies committed entries, and returns whether the members have changed.
    fn apply(&mut self, raft: &mut RawNode<MemoryStorage>, entries: Vec<Entry>, cx: &mut Context<'_, Self>) -> bool {
        let mut has_new_members = false;
        for entry in entries {
            self.applied = entry.index;
            let (id, reply) = match entry.entry_type {
                EntryType::EntryNormal if entry.data.is_empty() => continue,
                EntryType::EntryNormal => {
                    let command: Command = decode(&entry.data);
                    (Some(command.id), self.registers.apply(command))
                }
                EntryType::EntryConfChange | EntryType::EntryConfChangeV2 => {
                    let change = ConfChangeV2::parse_from_bytes(&entry.data).expect("a change of members");
                    // Every replica rejects the same changes, such as the removal of the last voter.
                    let members = raft.apply_conf_change(&change);
                    if members.as_ref().is_ok_and(|members| !members.voters_outgoing.is_empty()) {
                        cx.reached(JOINT_CONSENSUS);
                    }
                    has_new_members |= members.is_ok();
                    // The entry that ends a joint configuration is the crate's own, and has no context.
                    let id = (!entry.context.is_empty()).then(|| decode(&entry.context));
                    (id, Some(if members.is_ok() { Reply::Ok(Value::Nil) } else { Reply::No(Value::Nil) }))
                }
            };
            if let Some((request_id, reply)) = id.and_then(|id| self.proposals.remove(&id)).zip(reply) {
                self.log.hold(Output::Reply(request_id, reply));
            }
        }
        has_new_members
    }

    fn send(&mut self, raft: &mut RawNode<MemoryStorage>, messages: Vec<RaftMessage>) {
        for message in messages {
            // Until this report the leader sends that follower nothing. If the snapshot gets lost, the next probe finds out.
            if message.msg_type == MessageType::MsgSnapshot {
                raft.report_snapshot(message.to, SnapshotStatus::Finish);
            }
            let (to, kind) = (message.to, format!("{:?}", message.msg_type));
            self.log.hold(Output::Send { to, message: DebugMessage::new(&kind, message) });
        }
    }

    /// Takes a snapshot when it is due. A new member ignores a snapshot that does not list it, so a change renews the snapshot.
    fn compact(&mut self, raft: &mut RawNode<MemoryStorage>, has_new_members: bool, cx: &mut Context<'_, Self>) {
        let last = raft.store().snapshot_index();
        if self.applied - last >= self.settings.snapshot_after || (has_new_members && last > 0) {
            let members = raft.raft.prs().conf().to_conf_state();
            let storage = raft.mut_store();
            storage.compact(self.applied, members, encode(&self.registers));
            self.log.replace(vec![record(&storage.snapshot, &storage.entries, &storage.hard_state)], cx);
        }
    }

    fn restore(&mut self, snapshot: &raft::prelude::Snapshot) {
        if !snapshot.is_empty() {
            (self.registers, self.applied) = (decode(&snapshot.data), snapshot.get_metadata().index);
        }
    }
}
