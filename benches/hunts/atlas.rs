//! Atlas (Enes and others, State-Machine Replication for Planet-Scale Systems, EuroSys 2020).
//!
//! The parameter `f` is the largest minority, and all commands on one key conflict. Each replica numbers its commands
//! on a key from one, so a set of dependencies is a vector: a number stands for that command and all before it.

use std::collections::{BTreeMap, BTreeSet};

use partita::prelude::{Key, Message, NotDone, Reply, Value};

use super::shared::{Ballot, Codec, Command, CommandId, Entry, HEARTBEAT_TICKS, Io, Machine, Peer, codec};

const THRESHOLD: &str = "threshold";
const DURABLE_COLLECT: &str = "durable_collect";
const ACCEPTED_BALLOT: &str = "accepted_ballot";

/// A peer is left out of fast quorums after this many ticks of silence.
const SUSPICION_TICKS: u64 = 15;
/// A replica begins at most this many recoveries in one tick.
const BATCH: usize = 16;

/// The identifier of an instance. Its order decides the execution within a cycle of dependencies.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub struct Dot {
    key: Key,
    number: u64,
    owner: Peer,
}
codec!(struct Dot: key, number, owner);

type Dependencies = Vec<u64>;

fn unite(union: &mut [u64], other: &[u64]) {
    for (number, other) in union.iter_mut().zip(other) {
        *number = (*number).max(*other);
    }
}

const fn failures(replicas: usize) -> usize {
    (replicas - 1) / 2
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Proposal {
    entry: Entry,
    dependencies: Dependencies,
}
codec!(struct Proposal: entry, dependencies);

/// The durable state of an instance at one replica.
#[derive(Clone, Debug, Default, Hash)]
pub struct Instance {
    proposal: Proposal,
    /// The fast quorum, which is empty unless this replica took part in the collect phase.
    quorum: Vec<Peer>,
    promised: Ballot,
    accepted: Option<Ballot>,
    is_committed: bool,
}
codec!(struct Instance: proposal, quorum, promised, accepted, is_committed);

pub struct Record {
    dot: Dot,
    instance: Instance,
}
codec!(struct Record: dot, instance);

#[derive(Clone, Debug, Hash)]
pub enum Word {
    Heartbeat,
    Collect { dot: Dot, proposal: Proposal, quorum: Vec<Peer> },
    Collected { dot: Dot, dependencies: Dependencies },
    Accept { dot: Dot, ballot: Ballot, proposal: Proposal },
    Accepted { dot: Dot, ballot: Ballot },
    Recover { dot: Dot, ballot: Ballot },
    Report { dot: Dot, instance: Instance },
    Commit { dot: Dot, proposal: Proposal },
}

impl Message for Word {
    fn kind(&self) -> &'static str {
        match self {
            Self::Heartbeat => "heartbeat",
            Self::Collect { .. } => "collect",
            Self::Collected { .. } => "collected",
            Self::Accept { .. } => "accept",
            Self::Accepted { .. } => "accepted",
            Self::Recover { .. } => "recover",
            Self::Report { .. } => "report",
            Self::Commit { .. } => "commit",
        }
    }
}

/// The phase of an instance that this replica coordinates.
#[derive(Clone)]
enum Attempt {
    Collect { reports: BTreeMap<Peer, Dependencies> },
    Recover { ballot: Ballot, reports: BTreeMap<Peer, Instance> },
    Accept { ballot: Ballot, proposal: Proposal, votes: BTreeSet<Peer> },
}

#[derive(Clone)]
struct Object {
    value: Value,
    known: Dependencies,
    executed: Dependencies,
}

/// A replica, which coordinates the commands of the clients that call it.
#[derive(Clone, Default)]
pub struct Atlas {
    objects: BTreeMap<Key, Object>,
    instances: BTreeMap<Dot, Instance>,
    attempts: BTreeMap<Dot, Attempt>,
    /// The tick at which each known but uncommitted instance is recovered.
    deadlines: BTreeMap<Dot, u64>,
    submitted: BTreeMap<Dot, CommandId>,
    heard_at: Vec<u64>,
}

/// Returns the proposal that a recovery makes after these reports.
fn recovered_proposal(dot: Dot, reports: &BTreeMap<Peer, Instance>) -> Proposal {
    let accepted = reports.values().filter(|report| report.accepted.is_some());
    if let Some(latest) = accepted.max_by_key(|report| report.accepted) {
        return latest.proposal.clone();
    }
    let Some(member) = reports.values().find(|report| !report.quorum.is_empty()) else {
        return Proposal::default();
    };

    // An owner that has reported can no longer take the fast path. A silent owner may have taken it.
    let uses_all = reports.contains_key(&dot.owner);
    let mut proposal = member.proposal.clone();
    for (peer, report) in reports {
        if uses_all || member.quorum.contains(peer) {
            unite(&mut proposal.dependencies, &report.proposal.dependencies);
        }
    }
    proposal
}

impl Atlas {
    fn object(&mut self, key: Key) -> &mut Object {
        let replicas = self.heard_at.len();
        self.objects.entry(key).or_insert_with(|| Object {
            value: Value::Nil,
            known: vec![0; replicas],
            executed: vec![0; replicas],
        })
    }

    /// Notes that an instance and its predecessors exist, and schedules the recovery of the new ones.
    fn discover(&mut self, dot: Dot, io: &mut Io<Self>) {
        let known = &mut self.object(dot.key).known[dot.owner];
        let first = *known + 1;
        *known = dot.number.max(*known);

        for number in first..=dot.number {
            let ticks = if dot.owner == io.me { 6..=9 } else { 12..=30 };
            self.deadlines.insert(Dot { number, ..dot }, io.deadline(ticks));
        }
    }

    fn install(&mut self, dot: Dot, instance: Instance, io: &mut Io<Self>) {
        self.discover(dot, io);
        for (owner, &number) in instance.proposal.dependencies.iter().enumerate() {
            self.discover(Dot { key: dot.key, number, owner }, io);
        }

        if instance.is_committed {
            self.deadlines.remove(&dot);
            self.attempts.remove(&dot);
        }
        self.instances.insert(dot, instance);
    }

    fn save(&mut self, dot: Dot, instance: Instance, io: &mut Io<Self>) {
        let record = Record { dot, instance };
        io.save(&record);
        self.install(dot, record.instance, io);
    }

    fn collect(&mut self, dot: Dot, mut proposal: Proposal, quorum: Vec<Peer>, io: &mut Io<Self>) {
        if self.instances.contains_key(&dot) {
            return;
        }

        unite(&mut proposal.dependencies, &self.object(dot.key).known);
        io.send(dot.owner, Word::Collected { dot, dependencies: proposal.dependencies.clone() });

        let instance = Instance { proposal, quorum, ..Instance::default() };
        if dot.owner == io.me || io.obeys(DURABLE_COLLECT) {
            self.save(dot, instance, io);
        } else {
            self.install(dot, instance, io);
        }
    }

    fn count_collected(&mut self, from: Peer, dot: Dot, dependencies: Dependencies, io: &mut Io<Self>) {
        let Some(Attempt::Collect { reports }) = self.attempts.get_mut(&dot) else { return };
        let instance = &self.instances[&dot];
        reports.insert(from, dependencies);
        if reports.len() < instance.quorum.len() || instance.promised != Ballot::default() {
            return;
        }

        let mut proposal = instance.proposal.clone();
        for report in reports.values() {
            unite(&mut proposal.dependencies, report);
        }
        let is_recoverable = proposal.dependencies.iter().enumerate().all(|(owner, number)| {
            reports.values().filter(|report| report[owner] == *number).count() >= failures(io.replicas)
        });

        if is_recoverable || !io.obeys(THRESHOLD) {
            self.decide(dot, proposal, io);
        } else {
            self.propose(dot, Ballot { number: 1, owner: io.me }, proposal, io);
        }
    }

    fn propose(&mut self, dot: Dot, ballot: Ballot, proposal: Proposal, io: &mut Io<Self>) {
        io.send_all(Word::Accept { dot, ballot, proposal: proposal.clone() });
        self.attempts.insert(dot, Attempt::Accept { ballot, proposal, votes: BTreeSet::new() });
    }

    /// Returns the state of an instance after it joins a ballot, unless it is committed or in a higher ballot.
    fn join(&mut self, dot: Dot, ballot: Ballot, io: &mut Io<Self>) -> Option<Instance> {
        let instance = self.instances.get(&dot).cloned().unwrap_or_else(|| {
            let proposal = Proposal { entry: None, dependencies: self.object(dot.key).known.clone() };
            Instance { proposal, ..Instance::default() }
        });
        if instance.is_committed {
            io.send(ballot.owner, Word::Commit { dot, proposal: instance.proposal });
            return None;
        }
        if ballot < instance.promised {
            return None;
        }

        self.deadlines.insert(dot, io.deadline(12..=30));
        Some(Instance { promised: ballot, ..instance })
    }

    fn report(&mut self, dot: Dot, ballot: Ballot, io: &mut Io<Self>) {
        let Some(mut instance) = self.join(dot, ballot, io) else { return };
        io.send(ballot.owner, Word::Report { dot, instance: instance.clone() });

        if instance.accepted.is_some() && !io.obeys(ACCEPTED_BALLOT) {
            instance.accepted = Some(ballot);
        }
        self.save(dot, instance, io);
    }

    fn recover(&mut self, dot: Dot, io: &mut Io<Self>) {
        // The ballot with the number one is reserved for the slow path of the owner.
        let promised = self.instances.get(&dot).map_or(0, |instance| instance.promised.number);
        let ballot = Ballot { number: promised.max(1) + 1, owner: io.me };

        self.attempts.insert(dot, Attempt::Recover { ballot, reports: BTreeMap::new() });
        self.report(dot, ballot, io);
        io.send_others(&Word::Recover { dot, ballot });
    }

    fn decide(&mut self, dot: Dot, proposal: Proposal, io: &mut Io<Self>) {
        io.send_others(&Word::Commit { dot, proposal: proposal.clone() });
        self.commit(dot, proposal, io);
    }

    fn commit(&mut self, dot: Dot, proposal: Proposal, io: &mut Io<Self>) {
        if self.instances.get(&dot).is_some_and(|instance| instance.is_committed) {
            return;
        }
        if let Some(id) = self.submitted.remove(&dot)
            && proposal.entry.is_none()
        {
            io.reply(id, Reply::NotDone(NotDone::Unavailable));
        }

        self.save(dot, Instance { proposal, is_committed: true, ..Instance::default() }, io);
        self.execute(dot.key, io);
    }

    /// Returns an owner's next instance with all unexecuted ones that it reaches, provided that all are committed.
    fn closure(&self, key: Key, owner: Peer) -> Option<BTreeSet<Dot>> {
        let mut visited = self.objects[&key].executed.clone();
        let mut needed = visited.clone();
        needed[owner] += 1;

        let mut dots = BTreeSet::new();
        while let Some(owner) = (0..needed.len()).find(|&peer| visited[peer] < needed[peer]) {
            visited[owner] += 1;
            let dot = Dot { key, number: visited[owner], owner };
            let instance = self.instances.get(&dot).filter(|instance| instance.is_committed)?;
            unite(&mut needed, &instance.proposal.dependencies);
            dots.insert(dot);
        }
        Some(dots)
    }

    fn execute(&mut self, key: Key, io: &mut Io<Self>) {
        // The smallest closure is a strongly connected component whose other dependencies are all executed.
        while let Some(batch) = (0..io.replicas).filter_map(|peer| self.closure(key, peer)).min_by_key(BTreeSet::len)
        {
            let object = self.objects.get_mut(&key).expect("every instance has an object");
            for dot in batch {
                object.executed[dot.owner] = dot.number;
                if let Some(command) = &self.instances[&dot].proposal.entry {
                    io.reply(command.id, command.action.apply(&mut object.value));
                }
            }
        }
    }

    fn suspects(&self, peer: Peer, io: &Io<Self>) -> bool {
        peer != io.me && io.now > self.heard_at[peer] + SUSPICION_TICKS
    }
}

impl Machine for Atlas {
    type Word = Word;
    type Record = Record;

    const RULES: [&'static str; 3] = [THRESHOLD, DURABLE_COLLECT, ACCEPTED_BALLOT];

    fn start(&mut self, records: Vec<Record>, io: &mut Io<Self>) {
        self.heard_at = vec![0; io.replicas];
        for Record { dot, instance } in records {
            self.install(dot, instance, io);
        }

        let keys: Vec<Key> = self.objects.keys().copied().collect();
        for key in keys {
            self.execute(key, io);
        }
    }

    fn submit(&mut self, command: Command, io: &mut Io<Self>) {
        let dependencies = self.object(command.key).known.clone();
        let dot = Dot { key: command.key, number: dependencies[io.me] + 1, owner: io.me };
        self.submitted.insert(dot, command.id);
        let proposal = Proposal { entry: Some(command), dependencies };

        let mut quorum: Vec<Peer> = (io.me..io.replicas).chain(0..io.me).collect();
        quorum.sort_by_key(|peer| self.suspects(*peer, io));
        quorum.truncate(io.replicas / 2 + failures(io.replicas));
        self.collect(dot, proposal.clone(), quorum.clone(), io);

        // A recovery needs only a majority, so it also commits commands while no fast quorum is alive.
        if quorum.iter().any(|peer| self.suspects(*peer, io)) {
            return self.recover(dot, io);
        }
        self.attempts.insert(dot, Attempt::Collect { reports: BTreeMap::new() });
        for &peer in &quorum[1..] {
            io.send(peer, Word::Collect { dot, proposal: proposal.clone(), quorum: quorum.clone() });
        }
    }

    fn receive(&mut self, from: Peer, word: Word, io: &mut Io<Self>) {
        self.heard_at[from] = io.now;

        match word {
            Word::Heartbeat => {}
            Word::Collect { dot, proposal, quorum } => self.collect(dot, proposal, quorum, io),
            Word::Collected { dot, dependencies } => self.count_collected(from, dot, dependencies, io),
            Word::Commit { dot, proposal } => self.commit(dot, proposal, io),

            Word::Accept { dot, ballot, proposal } => {
                let Some(instance) = self.join(dot, ballot, io) else { return };
                self.save(dot, Instance { proposal, accepted: Some(ballot), ..instance }, io);
                io.send(from, Word::Accepted { dot, ballot });
            }
            Word::Accepted { dot, ballot: voted } => {
                let Some(Attempt::Accept { ballot, proposal, votes }) = self.attempts.get_mut(&dot) else { return };
                if voted == *ballot && votes.insert(from) && votes.len() > failures(io.replicas) {
                    let proposal = proposal.clone();
                    self.decide(dot, proposal, io);
                }
            }

            Word::Recover { dot, ballot } => self.report(dot, ballot, io),
            Word::Report { dot, instance } => {
                let Some(Attempt::Recover { ballot, reports }) = self.attempts.get_mut(&dot) else { return };
                let ballot = *ballot;
                if instance.promised == ballot {
                    reports.entry(from).or_insert(instance);
                }
                if reports.len() >= io.replicas - failures(io.replicas) {
                    let proposal = recovered_proposal(dot, reports);
                    self.propose(dot, ballot, proposal, io);
                }
            }
        }
    }

    fn tick(&mut self, io: &mut Io<Self>) {
        if io.now.is_multiple_of(HEARTBEAT_TICKS) {
            io.send_others(&Word::Heartbeat);
        }

        let overdue = self.deadlines.iter().filter(|(_, deadline)| io.now >= **deadline);
        let overdue: Vec<Dot> = overdue.map(|(dot, _)| *dot).take(BATCH).collect();
        for dot in overdue {
            self.recover(dot, io);
        }
    }
}
