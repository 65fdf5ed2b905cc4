//! NOPaxos (Li and others, Just Say NO to Paxos Overhead: Replacing Consensus with Network Ordering, OSDI 2016).
//!
//! The sequencer runs on a replica instead of a switch, and a replica that misses its heartbeats begins a session of
//! its own. The replica that a client calls plays the client of the paper. Logs are kept on disk. The optional
//! synchronization is left out, so only the leader executes commands.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use partita::prelude::{Message, Reply};

use super::shared::{Ballot, Codec, Command, CommandId, Entry, HEARTBEAT_TICKS, Io, Machine, Objects, Peer, codec};

const GAP_QUORUM: &str = "gap_quorum";
const DURABLE_VIEW: &str = "durable_view";
const NO_OP_WINS: &str = "no_op_wins";

/// An unanswered command goes to the sequencer again after this many ticks.
const RETRY_TICKS: u64 = 10;
/// A missing message counts as dropped when a later one has waited for this many ticks.
const DROP_TICKS: u64 = 2;

/// A view names a leader by its term, and a sequencer by its session. Neither part ever decreases at a replica.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub struct ViewId {
    term: usize,
    session: Ballot,
}
codec!(struct ViewId: term, session);

impl ViewId {
    const fn leader(self, replicas: usize) -> Peer {
        self.term % replicas
    }

    const fn epoch(self) -> u64 {
        self.term as u64 + self.session.number
    }
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Log {
    /// The last view in which the replica had the normal status.
    view: ViewId,
    /// The slot of the first message of that view's session.
    base: usize,
    entries: Vec<Entry>,
}

#[derive(Clone, Debug, Hash)]
pub enum Word {
    Submit { command: Command },
    Stamped { session: Ballot, number: usize, command: Command },
    Logged { view: ViewId, slot: usize, id: CommandId, reply: Option<Reply> },
    Fetch { view: ViewId, first: usize },
    Entries { view: ViewId, first: usize, entries: Vec<Entry> },
    GapCommit { view: ViewId, slots: Range<usize> },
    GapCommitted { view: ViewId, slots: Range<usize> },
    Heartbeat { view: ViewId, leads: bool, sequences: bool },
    ChangeRequest { view: ViewId },
    ViewChange { view: ViewId, log: Log },
    StartView { log: Log },
}

impl Message for Word {
    fn kind(&self) -> &'static str {
        match self {
            Self::Submit { .. } => "submit",
            Self::Stamped { .. } => "stamped",
            Self::Logged { .. } => "logged",
            Self::Fetch { .. } => "fetch",
            Self::Entries { .. } => "entries",
            Self::GapCommit { .. } => "gap_commit",
            Self::GapCommitted { .. } => "gap_committed",
            Self::Heartbeat { .. } => "heartbeat",
            Self::ChangeRequest { .. } => "change_request",
            Self::ViewChange { .. } => "view_change",
            Self::StartView { .. } => "start_view",
        }
    }
}

pub enum Record {
    Joined { view: ViewId },
    Put { slot: usize, entry: Entry },
    Started { view: ViewId, base: usize, kept: usize, rest: Vec<Entry> },
}
codec!(enum Record: 0 => Joined { view }, 1 => Put { slot, entry }, 2 => Started { view, base, kept, rest });

/// The replicas that have logged a command in one slot of one view, and the leader's result.
#[derive(Clone, Default)]
struct Tally {
    peers: BTreeSet<Peer>,
    reply: Option<Reply>,
}

#[derive(Clone)]
struct Call {
    command: Command,
    tallies: BTreeMap<(ViewId, usize), Tally>,
    retry_at: u64,
}

/// A replica, which may also be the sequencer.
#[derive(Clone, Default)]
pub struct NoPaxos {
    view: ViewId,
    log: Log,
    objects: Objects,
    /// The next sequence number, if this process has begun the current session.
    counter: Option<usize>,
    /// The messages of the current session that are not in the log yet, with the ticks of their arrival.
    inbox: BTreeMap<usize, (Command, u64)>,
    /// The no-ops for which the leader waits, and the replicas that have logged them.
    gap: Option<(Range<usize>, BTreeSet<Peer>)>,
    view_changes: BTreeMap<Peer, Log>,
    calls: BTreeMap<CommandId, Call>,
    leader_deadline: u64,
    sequencer_deadline: u64,
}

/// Returns the log with which a view starts, given the logs of a majority.
fn merged_log(view: ViewId, logs: &BTreeMap<Peer, Log>, io: &Io<NoPaxos>) -> Log {
    let latest = logs.values().max_by_key(|log| log.view).expect("a majority is not empty");
    let logs = logs.values().filter(|log| log.view == latest.view);
    let longest = logs.clone().max_by_key(|log| log.entries.len()).unwrap_or(latest);

    let mut entries = longest.entries.clone();
    if io.obeys(NO_OP_WINS) {
        for (slot, entry) in logs.flat_map(|log| log.entries.iter().enumerate()) {
            if entry.is_none() {
                entries[slot] = None;
            }
        }
    }

    let base = if view.session == latest.view.session { latest.base } else { entries.len() };
    Log { view, base, entries }
}

impl NoPaxos {
    fn is_normal_in(&self, view: ViewId) -> bool {
        self.view == view && self.log.view == view
    }

    fn leads(&self, io: &Io<Self>) -> bool {
        self.is_normal_in(self.view) && self.view.leader(io.replicas) == io.me
    }

    fn report_role(&self, io: &mut Io<Self>) {
        let role = match self.counter {
            _ if self.leads(io) => "leader",
            Some(_) => "sequencer",
            None => "follower",
        };
        io.role(role, self.view.epoch());
    }

    fn replay(&mut self, record: Record) {
        match record {
            Record::Joined { view } => self.view = view,
            Record::Put { slot, entry } if slot == self.log.entries.len() => self.log.entries.push(entry),
            Record::Put { slot, entry } => self.log.entries[slot] = entry,
            Record::Started { view, base, kept, rest } => {
                self.view = view;
                self.log.view = view;
                self.log.base = base;
                self.log.entries.truncate(kept);
                self.log.entries.extend(rest);
            }
        }
    }

    fn save(&mut self, record: Record, io: &mut Io<Self>) {
        io.save(&record);
        self.replay(record);
    }

    fn append(&mut self, entry: Entry, io: &mut Io<Self>) {
        let slot = self.log.entries.len();
        if let Some(command) = &entry {
            let reply = self.leads(io).then(|| self.objects.execute_once(command));
            io.send(command.id.origin, Word::Logged { view: self.view, slot, id: command.id, reply });
        }
        self.save(Record::Put { slot, entry }, io);
    }

    /// Moves messages from the inbox to the log, up to the first one that is missing.
    fn deliver(&mut self, io: &mut Io<Self>) {
        if !self.is_normal_in(self.view) || (self.gap.is_some() && io.obeys(GAP_QUORUM)) {
            return;
        }

        while let Some(next) = self.inbox.first_entry() {
            let slot = self.log.base + next.key();
            if slot > self.log.entries.len() {
                break;
            }
            let (command, _) = next.remove();
            if slot == self.log.entries.len() {
                self.append(Some(command), io);
            }
        }
    }

    /// Handles dropped messages. A follower asks the leader for them, and the leader replaces them with no-ops.
    fn close_gap(&mut self, io: &mut Io<Self>) {
        let view = self.view;
        if let Some((slots, _)) = &self.gap {
            return io.send_others(&Word::GapCommit { view, slots: slots.clone() });
        }
        let Some((number, (_, arrival))) = self.inbox.first_key_value() else { return };
        if io.now < arrival + DROP_TICKS {
            return;
        }

        let slots = self.log.entries.len()..self.log.base + number;
        if !self.leads(io) {
            return io.send(view.leader(io.replicas), Word::Fetch { view, first: slots.start });
        }
        for _ in slots.clone() {
            self.append(None, io);
        }
        self.gap = Some((slots.clone(), BTreeSet::from([io.me])));
        io.send_others(&Word::GapCommit { view, slots });
        self.deliver(io);
    }

    fn accept_gap(&mut self, leader: Peer, slots: Range<usize>, io: &mut Io<Self>) {
        if slots.start > self.log.entries.len() {
            return io.send(leader, Word::Fetch { view: self.view, first: self.log.entries.len() });
        }

        for slot in slots.clone() {
            if self.log.entries.get(slot) != Some(&None) {
                self.save(Record::Put { slot, entry: None }, io);
            }
        }
        io.send(leader, Word::GapCommitted { view: self.view, slots });
    }

    /// Begins a view change if either part of another view is newer.
    fn join(&mut self, other: ViewId, io: &mut Io<Self>) {
        let view = ViewId { term: self.view.term.max(other.term), session: self.view.session.max(other.session) };
        if view == self.view {
            return;
        }

        if view.session != self.view.session {
            self.counter = None;
            self.inbox.clear();
            self.sequencer_deadline = io.deadline(15..=30);
        }
        self.gap = None;
        self.view_changes.clear();
        if view.term != self.view.term {
            self.leader_deadline = io.deadline(15..=30);
        }

        let begins_session = view.session != self.view.session && view.session.owner == io.me;
        if begins_session || io.obeys(DURABLE_VIEW) {
            io.save(&Record::Joined { view });
        }
        self.view = view;
        self.report_role(io);
        self.request_change(io);
    }

    fn request_change(&self, io: &mut Io<Self>) {
        io.send_others(&Word::ChangeRequest { view: self.view });
        io.send(self.view.leader(io.replicas), Word::ViewChange { view: self.view, log: self.log.clone() });
    }

    fn count_view_change(&mut self, from: Peer, log: Log, io: &mut Io<Self>) {
        if self.leads(io) {
            return io.send(from, Word::StartView { log: self.log.clone() });
        }
        self.view_changes.insert(from, log);
        if self.view_changes.len() < io.majority() {
            return;
        }

        let log = merged_log(self.view, &self.view_changes, io);
        self.objects = Objects::default();
        for command in log.entries.iter().flatten() {
            self.objects.execute_once(command);
        }

        io.send_others(&Word::StartView { log: log.clone() });
        self.start_view(log, io);
    }

    fn start_view(&mut self, mut log: Log, io: &mut Io<Self>) {
        let kept = self.log.entries.iter().zip(&log.entries).take_while(|(old, new)| old == new).count();
        self.save(Record::Started { view: log.view, base: log.base, kept, rest: log.entries.split_off(kept) }, io);

        self.leader_deadline = io.deadline(15..=30);
        self.report_role(io);
    }

    fn detect_failures(&mut self, io: &mut Io<Self>) {
        if self.leads(io) {
            self.leader_deadline = io.deadline(15..=30);
        } else if io.now >= self.leader_deadline {
            self.join(ViewId { term: self.view.term + 1, ..self.view }, io);
        }

        if self.counter.is_none() && io.now >= self.sequencer_deadline {
            self.join(ViewId { session: self.view.session.next(io.me), ..self.view }, io);
            self.counter = Some(0);
            self.report_role(io);
        }
    }
}

impl Machine for NoPaxos {
    type Word = Word;
    type Record = Record;

    const RULES: [&'static str; 3] = [GAP_QUORUM, DURABLE_VIEW, NO_OP_WINS];
    const ROLES: &'static [&'static str] = &["leader", "sequencer", "follower"];

    fn start(&mut self, records: Vec<Record>, io: &mut Io<Self>) {
        self.view.session.owner = io.replicas - 1;
        self.log.view = self.view;
        for record in records {
            self.replay(record);
        }
        self.leader_deadline = io.deadline(15..=30);
        self.sequencer_deadline = io.deadline(15..=30);

        // A restarted sequencer has lost its counter, and a restarted leader its gap, so neither resumes its role.
        if io.incarnation == 0 && self.view.session.owner == io.me {
            self.counter = Some(0);
        }
        if io.incarnation > 0 && self.leads(io) {
            self.join(ViewId { term: self.view.term + 1, ..self.view }, io);
        }
        self.report_role(io);
    }

    fn submit(&mut self, command: Command, io: &mut Io<Self>) {
        io.send(self.view.session.owner, Word::Submit { command: command.clone() });
        self.calls.insert(command.id, Call { command, tallies: BTreeMap::new(), retry_at: io.now + RETRY_TICKS });
    }

    fn receive(&mut self, from: Peer, word: Word, io: &mut Io<Self>) {
        match word {
            Word::Submit { command } => {
                let Some(number) = self.counter else { return };
                self.counter = Some(number + 1);
                io.send_all(Word::Stamped { session: self.view.session, number, command });
            }
            Word::Stamped { session, number, command } => {
                self.join(ViewId { session, ..self.view }, io);
                if session == self.view.session {
                    self.inbox.entry(number).or_insert((command, io.now));
                }
            }
            Word::Logged { view, slot, id, reply } => {
                let Some(call) = self.calls.get_mut(&id) else { return };
                let tally = call.tallies.entry((view, slot)).or_default();
                tally.peers.insert(from);
                tally.reply = tally.reply.take().or(reply);
                if tally.peers.len() >= io.majority()
                    && let Some(reply) = tally.reply.take()
                {
                    io.reply(id, reply);
                }
            }

            Word::Fetch { view, first } => {
                if self.is_normal_in(view) && first < self.log.entries.len() {
                    io.send(from, Word::Entries { view, first, entries: self.log.entries[first..].to_vec() });
                }
            }
            Word::Entries { view, first, entries } => {
                for (slot, entry) in (first..).zip(entries) {
                    if self.is_normal_in(view) && slot == self.log.entries.len() {
                        self.append(entry, io);
                    }
                }
            }
            Word::GapCommit { view, slots } => {
                if self.is_normal_in(view) {
                    self.accept_gap(from, slots, io);
                }
            }
            Word::GapCommitted { view, slots } => {
                let Some((awaited, peers)) = &mut self.gap else { return };
                if view == self.view && slots == *awaited && peers.insert(from) && peers.len() >= io.majority() {
                    self.gap = None;
                }
            }

            Word::Heartbeat { view, leads, sequences } => {
                self.join(view, io);
                if leads && view == self.view {
                    self.leader_deadline = io.deadline(15..=30);
                }
                if sequences && view.session == self.view.session {
                    self.sequencer_deadline = io.deadline(15..=30);
                }
            }
            Word::ChangeRequest { view } => self.join(view, io),
            Word::ViewChange { view, log } => {
                self.join(view, io);
                if view == self.view {
                    self.count_view_change(from, log, io);
                }
            }
            Word::StartView { log } => {
                self.join(log.view, io);
                if log.view == self.view && !self.is_normal_in(log.view) {
                    self.start_view(log, io);
                }
            }
        }
        self.deliver(io);
    }

    fn tick(&mut self, io: &mut Io<Self>) {
        self.detect_failures(io);

        let is_heartbeat_due = io.now.is_multiple_of(HEARTBEAT_TICKS);
        let leads = self.leads(io);
        let sequences = self.counter.is_some();
        if is_heartbeat_due && (leads || sequences) {
            io.send_others(&Word::Heartbeat { view: self.view, leads, sequences });
        }
        if self.is_normal_in(self.view) {
            self.close_gap(io);
        } else if is_heartbeat_due {
            self.request_change(io);
        }

        self.calls.retain(|id, _| io.is_open(*id));
        for call in self.calls.values_mut() {
            if io.now >= call.retry_at {
                call.retry_at = io.now + RETRY_TICKS;
                io.send(self.view.session.owner, Word::Submit { command: call.command.clone() });
            }
        }
    }
}
