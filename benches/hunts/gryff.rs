//! Registers after Gryff (Burke, Cheng and Lloyd, Gryff: Unifying Consensus and Shared Registers, NSDI 2020).
//!
//! Reads and writes use two phases of quorums. Read-modify-writes agree on their order and on their base, which is
//! the version that they modify. Carstamps order both kinds of update. The paper reaches agreement with EPaxos, while
//! this model uses a sequence of leaderless Paxos instances for each key.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use partita::prelude::{Key, Message, Reply, Value};

use super::shared::{Action, Ballot, Codec, Command, CommandId, Io, Machine, Peer, codec};

const EXECUTE_QUORUM: &str = "execute_quorum";
const DURABLE_WRITE_BACK: &str = "durable_write_back";
const UNIQUE_WRITER: &str = "unique_writer";

/// A coordinator repeats the message of a phase after this many ticks.
const RETRY_TICKS: u64 = 5;
/// A lagging replica receives at most this many decisions at a time.
const BATCH: usize = 64;

/// A consensus-after-register timestamp. No write can come between a read-modify-write and its base.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, PartialOrd, Ord)]
struct Carstamp {
    time: u64,
    writer: Peer,
    incarnation: u64,
    modifications: u64,
}
codec!(struct Carstamp: time, writer, incarnation, modifications);

#[derive(Clone, Debug, Default, Hash)]
pub struct Version {
    stamp: Carstamp,
    value: Value,
}
codec!(struct Version: stamp, value);

impl Version {
    /// Adopts another version if it is newer, and returns whether it was.
    fn raise(&mut self, other: &Self) -> bool {
        let is_newer = other.stamp > self.stamp;
        if is_newer {
            self.clone_from(other);
        }
        is_newer
    }
}

/// A read-modify-write with its base, and the ballot in which it is proposed.
#[derive(Clone, Debug, Hash)]
pub struct Proposal {
    ballot: Ballot,
    command: Command,
    base: Version,
}
codec!(struct Proposal: ballot, command, base);

#[derive(Clone, Debug, Hash)]
pub enum Word {
    Query { id: CommandId, key: Key },
    Found { id: CommandId, version: Version },
    Store { id: CommandId, key: Key, version: Version, is_write_back: bool },
    Stored { id: CommandId },
    Prepare { key: Key, slot: usize, ballot: Ballot },
    Promise { key: Key, slot: usize, ballot: Ballot, accepted: Option<Proposal>, version: Version },
    Accept { key: Key, slot: usize, proposal: Proposal },
    Accepted { key: Key, slot: usize, ballot: Ballot },
    Commit { key: Key, first: usize, decisions: Vec<Proposal> },
    Fetch { key: Key, first: usize },
}

impl Message for Word {
    fn kind(&self) -> &'static str {
        match self {
            Self::Query { .. } => "query",
            Self::Found { .. } => "found",
            Self::Store { .. } => "store",
            Self::Stored { .. } => "stored",
            Self::Prepare { .. } => "prepare",
            Self::Promise { .. } => "promise",
            Self::Accept { .. } => "accept",
            Self::Accepted { .. } => "accepted",
            Self::Commit { .. } => "commit",
            Self::Fetch { .. } => "fetch",
        }
    }
}

pub enum Record {
    Stored { key: Key, version: Version },
    Voted { key: Key, promised: Ballot, accepted: Option<Proposal> },
    Decided { decision: Proposal },
}
codec!(enum Record: 0 => Stored { key, version }, 1 => Voted { key, promised, accepted }, 2 => Decided { decision });

#[derive(Clone)]
enum Phase {
    Query { found: BTreeMap<Peer, Version> },
    Store { version: Version, reply: Reply, stored: BTreeSet<Peer> },
}

/// An operation that waits for a quorum of registers.
#[derive(Clone)]
struct Operation {
    command: Command,
    phase: Phase,
    retry_at: u64,
}

impl Operation {
    fn send(&mut self, io: &mut Io<Gryff>) {
        let Command { id, key, .. } = self.command;
        let is_write_back = self.command.action == Action::Read;

        self.retry_at = io.now + RETRY_TICKS;
        io.send_all(match &self.phase {
            Phase::Query { .. } => Word::Query { id, key },
            Phase::Store { version, .. } => Word::Store { id, key, version: version.clone(), is_write_back },
        });
    }
}

/// A replica's attempt to decide the next slot of a key.
#[derive(Clone)]
enum Attempt {
    Prepare { own: Proposal, promises: BTreeMap<Peer, Option<Proposal>> },
    Accept { proposal: Proposal, votes: BTreeSet<Peer> },
}

#[derive(Clone, Default)]
struct Register {
    version: Version,
    /// The time of the last write that this process has coordinated, which keeps its concurrent writes apart.
    issued: u64,
    decisions: Vec<Proposal>,
    /// The result of the last read-modify-write.
    previous: Version,
    promised: Ballot,
    accepted: Option<Proposal>,
    queue: VecDeque<Command>,
    attempt: Option<Attempt>,
    retry_at: u64,
}

impl Register {
    /// Executes the decision of the next slot, and opens the slot after it.
    fn execute(&mut self, decision: Proposal) -> Reply {
        self.previous.raise(&decision.base);
        self.previous.stamp.modifications += 1;
        let reply = decision.command.action.apply(&mut self.previous.value);
        self.version.raise(&self.previous);

        self.queue.retain(|command| command.id != decision.command.id);
        self.decisions.push(decision);
        self.promised = Ballot::default();
        self.accepted = None;
        self.attempt = None;
        reply
    }

    fn propose(&mut self, io: &mut Io<Gryff>) {
        self.queue.retain(|command| io.is_open(command.id));
        let Some(command) = self.queue.front().cloned() else { return };
        let key = command.key;
        let ballot = self.promised.next(io.me);
        self.promise(key, ballot, io);

        let own = Proposal { ballot, command, base: Version::default() };
        self.attempt = Some(Attempt::Prepare { own, promises: BTreeMap::new() });
        self.retry_at = io.deadline(5..=15);
        io.send_all(Word::Prepare { key, slot: self.decisions.len(), ballot });
    }

    fn promise(&mut self, key: Key, ballot: Ballot, io: &mut Io<Gryff>) {
        self.promised = ballot;
        io.save(&Record::Voted { key, promised: ballot, accepted: self.accepted.clone() });
    }

    /// Returns whether a peer works on the same slot. Otherwise the replica that lags is brought up to date.
    fn align(&self, peer: Peer, key: Key, slot: usize, io: &mut Io<Gryff>) -> bool {
        let next = self.decisions.len();
        if slot < next {
            let decisions = self.decisions[slot..].iter().take(BATCH).cloned().collect();
            io.send(peer, Word::Commit { key, first: slot, decisions });
        } else if slot > next {
            io.send(peer, Word::Fetch { key, first: next });
        }
        slot == next
    }
}

/// A replica, which also coordinates the operations of the clients that call it.
#[derive(Clone, Default)]
pub struct Gryff {
    registers: BTreeMap<Key, Register>,
    operations: BTreeMap<CommandId, Operation>,
}

impl Gryff {
    fn register(&mut self, key: Key) -> &mut Register {
        self.registers.entry(key).or_default()
    }

    fn begin(&mut self, command: Command, phase: Phase, io: &mut Io<Self>) {
        let mut operation = Operation { command, phase, retry_at: 0 };
        operation.send(io);
        self.operations.insert(operation.command.id, operation);
    }

    fn count_found(&mut self, from: Peer, id: CommandId, mut version: Version, io: &mut Io<Self>) {
        let Some(Operation { command, phase: Phase::Query { found }, .. }) = self.operations.get_mut(&id) else {
            return;
        };
        found.insert(from, version.clone());
        if found.len() < io.majority() {
            return;
        }

        let is_unanimous = found.values().all(|other| other.stamp == version.stamp);
        for other in found.values() {
            version.raise(other);
        }
        let command = command.clone();
        let reply = command.action.apply(&mut version.value);

        if command.action != Action::Read {
            let register = self.register(command.key);
            register.issued = register.issued.max(version.stamp.time) + 1;
            let incarnation = if io.obeys(UNIQUE_WRITER) { io.incarnation } else { 0 };
            version.stamp = Carstamp { time: register.issued, writer: io.me, incarnation, modifications: 0 };
        } else if is_unanimous {
            self.operations.remove(&id);
            return io.reply(id, reply);
        }
        self.begin(command, Phase::Store { version, reply, stored: BTreeSet::new() }, io);
    }

    fn count_stored(&mut self, from: Peer, id: CommandId, io: &mut Io<Self>) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        let Phase::Store { reply, stored, .. } = &mut operation.phase else { return };

        stored.insert(from);
        if stored.len() >= io.majority() {
            io.reply(id, reply.clone());
            self.operations.remove(&id);
        }
    }

    fn commit(&mut self, from: Peer, key: Key, first: usize, decisions: Vec<Proposal>, io: &mut Io<Self>) {
        let next = self.register(key).decisions.len();
        if first > next {
            return io.send(from, Word::Fetch { key, first: next });
        }

        for decision in decisions.into_iter().skip(next - first) {
            io.save(&Record::Decided { decision: decision.clone() });
            let command = decision.command.clone();
            let reply = self.register(key).execute(decision);

            if !io.obeys(EXECUTE_QUORUM) {
                io.reply(command.id, reply);
            } else if io.is_open(command.id) {
                let version = self.register(key).previous.clone();
                self.begin(command, Phase::Store { version, reply, stored: BTreeSet::new() }, io);
            }
        }

        let register = self.register(key);
        if register.attempt.is_none() {
            register.propose(io);
        }
    }
}

impl Machine for Gryff {
    type Word = Word;
    type Record = Record;

    const RULES: [&'static str; 3] = [EXECUTE_QUORUM, DURABLE_WRITE_BACK, UNIQUE_WRITER];

    fn start(&mut self, records: Vec<Record>, _: &mut Io<Self>) {
        for record in records {
            match record {
                Record::Stored { key, version } => self.register(key).version = version,
                Record::Voted { key, promised, accepted } => {
                    let register = self.register(key);
                    register.promised = promised;
                    register.accepted = accepted;
                }
                Record::Decided { decision } => {
                    self.register(decision.command.key).execute(decision);
                }
            }
        }
    }

    fn submit(&mut self, command: Command, io: &mut Io<Self>) {
        if matches!(command.action, Action::Read | Action::Write { .. }) {
            return self.begin(command, Phase::Query { found: BTreeMap::new() }, io);
        }

        let register = self.register(command.key);
        register.queue.push_back(command);
        if register.attempt.is_none() {
            register.propose(io);
        }
    }

    fn receive(&mut self, from: Peer, word: Word, io: &mut Io<Self>) {
        match word {
            Word::Query { id, key } => io.send(from, Word::Found { id, version: self.register(key).version.clone() }),
            Word::Found { id, version } => self.count_found(from, id, version, io),
            Word::Store { id, key, version, is_write_back } => {
                if self.register(key).version.raise(&version) && (!is_write_back || io.obeys(DURABLE_WRITE_BACK)) {
                    io.save(&Record::Stored { key, version });
                }
                io.send(from, Word::Stored { id });
            }
            Word::Stored { id } => self.count_stored(from, id, io),

            Word::Prepare { key, slot, ballot } => {
                let register = self.register(key);
                if register.align(from, key, slot, io) && ballot >= register.promised {
                    register.promise(key, ballot, io);
                    let accepted = register.accepted.clone();
                    io.send(from, Word::Promise { key, slot, ballot, accepted, version: register.version.clone() });
                }
            }
            Word::Promise { key, slot, ballot, accepted, version } => {
                let register = self.register(key);
                let Some(Attempt::Prepare { own, promises }) = &mut register.attempt else { return };
                if slot != register.decisions.len() || ballot != own.ballot {
                    return;
                }

                own.base.raise(&version);
                promises.insert(from, accepted);
                if promises.len() >= io.majority() {
                    let latest = promises.values().flatten().max_by_key(|proposal| proposal.ballot);
                    let proposal = Proposal { ballot, ..latest.unwrap_or(own).clone() };
                    io.send_all(Word::Accept { key, slot, proposal: proposal.clone() });
                    register.attempt = Some(Attempt::Accept { proposal, votes: BTreeSet::new() });
                }
            }

            Word::Accept { key, slot, proposal } => {
                let register = self.register(key);
                let ballot = proposal.ballot;
                if register.align(from, key, slot, io) && ballot >= register.promised {
                    register.accepted = Some(proposal);
                    register.promise(key, ballot, io);
                    io.send(from, Word::Accepted { key, slot, ballot });
                }
            }
            Word::Accepted { key, slot, ballot } => {
                let register = self.register(key);
                let Some(Attempt::Accept { proposal, votes }) = &mut register.attempt else { return };
                let is_current = slot == register.decisions.len() && ballot == proposal.ballot;
                if is_current && votes.insert(from) && votes.len() == io.majority() {
                    io.send_all(Word::Commit { key, first: slot, decisions: vec![proposal.clone()] });
                }
            }

            Word::Commit { key, first, decisions } => self.commit(from, key, first, decisions, io),
            Word::Fetch { key, first } => {
                self.register(key).align(from, key, first, io);
            }
        }
    }

    fn tick(&mut self, io: &mut Io<Self>) {
        self.operations.retain(|id, _| io.is_open(*id));
        for operation in self.operations.values_mut() {
            if io.now >= operation.retry_at {
                operation.send(io);
            }
        }

        for register in self.registers.values_mut() {
            if !register.queue.is_empty() && io.now >= register.retry_at {
                register.propose(io);
            }
        }
    }
}
