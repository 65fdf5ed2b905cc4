//! A log of Fast Paxos instances (Lamport, Fast Paxos, Distributed Computing, 2006).
//!
//! A coordinator runs phase 1 once for all slots, and its "any" message opens the unused slots to all proposers. Each
//! ballot has a fast round and then a classic round, in which the coordinator recovers from collisions.

use std::collections::BTreeMap;

use partita::prelude::Message;

use super::shared::{Ballot, Codec, Command, CommandId, Entry, HEARTBEAT_TICKS, Io, Machine, Objects, Peer, codec};

const MOST_VOTES: &str = "most_votes";
const FRESH_ANY: &str = "fresh_any";
const DURABLE_PROMISE: &str = "durable_promise";

/// A coordinator recovers, or sends to a lagging replica, at most this many slots at a time.
const BATCH: usize = 256;
/// A coordinator intervenes in a slot that has been undecided for this many ticks.
const RECOVERY_TICKS: u64 = 3;
/// A proposer repeats its proposal after this many ticks.
const RETRY_TICKS: u64 = 8;

type Slot = usize;

#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
struct Round {
    ballot: Ballot,
    is_classic: bool,
}
codec!(struct Round: ballot, is_classic);

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct Vote {
    round: Round,
    entry: Entry,
}
codec!(struct Vote: round, entry);

#[derive(Clone, Debug, Hash)]
pub enum Word {
    Prepare { ballot: Ballot, first: Slot },
    Promise { ballot: Ballot, votes: BTreeMap<Slot, Vote>, chosen: Vec<(Slot, Entry)> },
    Reject { ballot: Ballot },
    Any { ballot: Ballot, first: Slot, applied: Slot },
    Propose { slot: Slot, entry: Entry },
    Accept { slot: Slot, ballot: Ballot, entry: Entry },
    Voted { slot: Slot, vote: Vote },
    Fetch { first: Slot },
    Chosen { chosen: Vec<(Slot, Entry)> },
}

impl Message for Word {
    fn kind(&self) -> &'static str {
        match self {
            Self::Prepare { .. } => "prepare",
            Self::Promise { .. } => "promise",
            Self::Reject { .. } => "reject",
            Self::Any { .. } => "any",
            Self::Propose { .. } => "propose",
            Self::Accept { .. } => "accept",
            Self::Voted { .. } => "voted",
            Self::Fetch { .. } => "fetch",
            Self::Chosen { .. } => "chosen",
        }
    }
}

pub enum Record {
    Promised { ballot: Ballot },
    Voted { slot: Slot, vote: Vote },
    Chosen { slot: Slot, entry: Entry },
}
codec!(enum Record: 0 => Promised { ballot }, 1 => Voted { slot, vote }, 2 => Chosen { slot, entry });

#[derive(Clone, Default)]
enum Role {
    #[default]
    Follower,
    Candidate {
        promises: BTreeMap<Peer, BTreeMap<Slot, Vote>>,
    },
    /// `first` is the first slot of the fast round, and `picked` has the proposals of the classic round.
    Coordinator {
        first: Slot,
        picked: BTreeMap<Slot, Entry>,
    },
}

/// The votes that a learner has received for an undecided slot.
#[derive(Clone, Default)]
struct Tally {
    rounds: BTreeMap<Round, BTreeMap<Peer, Entry>>,
    age: u64,
}

#[derive(Clone)]
struct Proposal {
    command: Command,
    slot: Slot,
    retry_at: u64,
}

/// A replica, which is a proposer, an acceptor and a learner.
#[derive(Clone, Default)]
pub struct FastPaxos {
    role: Role,
    election_at: u64,
    promised: Ballot,
    /// The first slot in which the coordinator permits a vote for any proposal.
    any_from: Option<Slot>,
    votes: BTreeMap<Slot, Vote>,
    tallies: BTreeMap<Slot, Tally>,
    chosen: BTreeMap<Slot, Entry>,
    proposals: BTreeMap<CommandId, Proposal>,
    next_slot: Slot,
    applied: Slot,
    objects: Objects,
}

const fn fast_quorum(replicas: usize) -> usize {
    (3 * replicas).div_ceil(4)
}

/// Returns the most frequent entry with its count. No other entry among a majority's votes can have a fast quorum.
fn plurality<'a>(entries: &(impl Iterator<Item = &'a Entry> + Clone)) -> (Entry, usize) {
    let counted = entries.clone().map(|entry| (entry, entries.clone().filter(|other| *other == entry).count()));
    counted.max_by_key(|(_, count)| *count).map_or((None, 0), |(entry, count)| (entry.clone(), count))
}

impl FastPaxos {
    /// Joins a ballot unless a higher one was promised, and returns whether the ballot is now the current one.
    fn join(&mut self, ballot: Ballot, io: &mut Io<Self>) -> bool {
        if ballot < self.promised {
            io.send(ballot.owner, Word::Reject { ballot: self.promised });
            return false;
        }

        if ballot > self.promised {
            self.promised = ballot;
            self.role = Role::Follower;
            io.role("follower", ballot.number);
            if io.obeys(FRESH_ANY) {
                self.any_from = None;
            }
            if ballot.owner == io.me || io.obeys(DURABLE_PROMISE) {
                io.save(&Record::Promised { ballot });
            }
        }
        self.election_at = io.deadline(15..=30);
        true
    }

    fn campaign(&mut self, io: &mut Io<Self>) {
        let ballot = self.promised.next(io.me);
        self.join(ballot, io);

        self.role = Role::Candidate { promises: BTreeMap::new() };
        io.role("candidate", ballot.number);
        io.send_all(Word::Prepare { ballot, first: self.applied });
    }

    fn count_promise(&mut self, from: Peer, votes: BTreeMap<Slot, Vote>, io: &mut Io<Self>) {
        let Role::Candidate { promises } = &mut self.role else { return };
        promises.insert(from, votes);
        if promises.len() < io.majority() {
            return;
        }

        let used = promises.values().flat_map(BTreeMap::keys).chain(self.chosen.keys());
        let first = used.max().map_or(0, |last| last + 1);
        let mut picked = BTreeMap::new();
        for slot in (self.applied..first).filter(|slot| !self.chosen.contains_key(slot)) {
            let votes = promises.values().filter_map(|votes| votes.get(&slot));
            let highest = votes.clone().map(|vote| vote.round).max();
            let mut entries = votes.filter(|vote| Some(vote.round) == highest).map(|vote| &vote.entry);
            let entry = if io.obeys(MOST_VOTES) { plurality(&entries).0 } else { entries.next().cloned().flatten() };

            picked.insert(slot, entry.clone());
            io.send_all(Word::Accept { slot, ballot: self.promised, entry });
        }

        self.role = Role::Coordinator { first, picked };
        io.role("leader", self.promised.number);
        io.send_all(Word::Any { ballot: self.promised, first, applied: self.applied });
    }

    /// Casts a vote, or repeats the one that was already cast in that round or in the classic round after it.
    fn vote(&mut self, slot: Slot, is_classic: bool, entry: Entry, io: &mut Io<Self>) {
        let round = Round { ballot: self.promised, is_classic };
        let has_voted =
            self.votes.get(&slot).is_some_and(|old| old.round.ballot == round.ballot && old.round >= round);
        if !has_voted {
            let vote = Vote { round, entry };
            self.votes.insert(slot, vote.clone());
            io.save(&Record::Voted { slot, vote });
        }

        let vote = self.votes[&slot].clone();
        if let Some(command) = &vote.entry
            && command.id.origin != round.ballot.owner
        {
            io.send(command.id.origin, Word::Voted { slot, vote: vote.clone() });
        }
        io.send(round.ballot.owner, Word::Voted { slot, vote });
    }

    fn count_vote(&mut self, from: Peer, slot: Slot, vote: Vote, io: &mut Io<Self>) {
        if self.chosen.contains_key(&slot) {
            return;
        }
        self.next_slot = self.next_slot.max(slot + 1);

        let votes = self.tallies.entry(slot).or_default().rounds.entry(vote.round).or_default();
        votes.insert(from, vote.entry);
        let (entry, count) = plurality(&votes.values());
        let quorum = if vote.round.is_classic { io.majority() } else { fast_quorum(io.replicas) };
        let has_collided = count + (io.replicas - votes.len()) < quorum;

        if count >= quorum {
            let chosen = vec![(slot, entry)];
            if vote.round.ballot.owner == io.me {
                io.send_others(&Word::Chosen { chosen: chosen.clone() });
            }
            self.learn(chosen, io);
        } else if has_collided {
            self.begin_classic_round(slot, io);
        }
    }

    /// Treats the votes of the fast round as the promises for the classic round, which directly follows it.
    fn begin_classic_round(&mut self, slot: Slot, io: &mut Io<Self>) {
        let Role::Coordinator { picked, .. } = &mut self.role else { return };
        let fast = Round { ballot: self.promised, is_classic: false };
        let Some(votes) = self.tallies[&slot].rounds.get(&fast) else { return };
        if votes.len() < io.majority() || picked.contains_key(&slot) {
            return;
        }

        let (entry, _) = plurality(&votes.values());
        picked.insert(slot, entry.clone());
        io.send_all(Word::Accept { slot, ballot: self.promised, entry });
    }

    fn recover_if_stuck(&mut self, slot: Slot, io: &mut Io<Self>) {
        let Role::Coordinator { picked, .. } = &self.role else { return };
        let tally = self.tallies.entry(slot).or_default();
        tally.age += 1;
        if !tally.age.is_multiple_of(RECOVERY_TICKS) {
            return;
        }

        if let Some(entry) = picked.get(&slot) {
            io.send_all(Word::Accept { slot, ballot: self.promised, entry: entry.clone() });
        } else {
            // A proposed no-op makes every acceptor cast or repeat its vote.
            self.begin_classic_round(slot, io);
            io.send_all(Word::Propose { slot, entry: None });
        }
    }

    fn learn(&mut self, chosen: Vec<(Slot, Entry)>, io: &mut Io<Self>) {
        for (slot, entry) in chosen {
            if self.chosen.contains_key(&slot) {
                continue;
            }
            if let Some(command) = &entry {
                self.proposals.remove(&command.id);
            }
            self.next_slot = self.next_slot.max(slot + 1);
            self.tallies.remove(&slot);
            self.chosen.insert(slot, entry.clone());
            io.save(&Record::Chosen { slot, entry });
        }
        self.apply(io);
    }

    fn apply(&mut self, io: &mut Io<Self>) {
        while let Some(entry) = self.chosen.get(&self.applied) {
            if let Some(command) = entry {
                io.reply(command.id, self.objects.execute_once(command));
            }
            self.applied += 1;
        }
    }

    fn chosen_from(&self, first: Slot) -> impl Iterator<Item = (Slot, Entry)> {
        self.chosen.range(first..).map(|(slot, entry)| (*slot, entry.clone()))
    }

    fn retry_proposals(&mut self, io: &mut Io<Self>) {
        self.proposals.retain(|id, _| io.is_open(*id));
        for proposal in self.proposals.values_mut() {
            // A proposal that has lost its slot to another command moves to the end of the log.
            if self.chosen.contains_key(&proposal.slot) {
                proposal.slot = self.next_slot;
                self.next_slot += 1;
            } else if io.now < proposal.retry_at {
                continue;
            }
            proposal.retry_at = io.now + RETRY_TICKS;
            io.send_all(Word::Propose { slot: proposal.slot, entry: Some(proposal.command.clone()) });
        }
    }
}

impl Machine for FastPaxos {
    type Word = Word;
    type Record = Record;

    const RULES: [&'static str; 3] = [MOST_VOTES, FRESH_ANY, DURABLE_PROMISE];
    const ROLES: &'static [&'static str] = &["leader", "candidate", "follower"];

    fn start(&mut self, records: Vec<Record>, io: &mut Io<Self>) {
        for record in records {
            match record {
                Record::Promised { ballot } => self.promised = ballot,
                Record::Voted { slot, vote } => {
                    self.votes.insert(slot, vote);
                }
                Record::Chosen { slot, entry } => {
                    self.chosen.insert(slot, entry);
                    self.next_slot = self.next_slot.max(slot + 1);
                }
            }
        }
        self.apply(io);

        io.role("follower", self.promised.number);
        self.election_at = if io.me == 0 && io.incarnation == 0 { 0 } else { io.deadline(15..=30) };
    }

    fn submit(&mut self, command: Command, io: &mut Io<Self>) {
        let slot = self.next_slot;
        self.next_slot += 1;

        io.send_all(Word::Propose { slot, entry: Some(command.clone()) });
        self.proposals.insert(command.id, Proposal { command, slot, retry_at: io.now + RETRY_TICKS });
    }

    fn receive(&mut self, from: Peer, word: Word, io: &mut Io<Self>) {
        match word {
            Word::Prepare { ballot, first } => {
                if self.join(ballot, io) {
                    let votes = self.votes.range(first..).map(|(slot, vote)| (*slot, vote.clone())).collect();
                    io.send(from, Word::Promise { ballot, votes, chosen: self.chosen_from(first).collect() });
                }
            }
            Word::Promise { ballot, votes, chosen } => {
                self.learn(chosen, io);
                if ballot == self.promised {
                    self.count_promise(from, votes, io);
                }
            }
            Word::Reject { ballot } => {
                if ballot > self.promised {
                    self.join(ballot, io);
                }
            }
            Word::Any { ballot, first, applied } => {
                if self.join(ballot, io) {
                    self.any_from = Some(first);
                    self.next_slot = self.next_slot.max(first);
                }
                if applied > self.applied {
                    io.send(from, Word::Fetch { first: self.applied });
                }
            }

            Word::Propose { slot, entry } => {
                self.next_slot = self.next_slot.max(slot + 1);
                if self.any_from.is_some_and(|first| slot >= first) {
                    self.vote(slot, false, entry, io);
                }
            }
            Word::Accept { slot, ballot, entry } => {
                if self.join(ballot, io) {
                    self.vote(slot, true, entry, io);
                }
            }
            Word::Voted { slot, vote } => self.count_vote(from, slot, vote, io),

            Word::Fetch { first } => {
                io.send(from, Word::Chosen { chosen: self.chosen_from(first).take(BATCH).collect() });
            }
            Word::Chosen { chosen } => self.learn(chosen, io),
        }
    }

    fn tick(&mut self, io: &mut Io<Self>) {
        self.retry_proposals(io);

        if let Role::Coordinator { first, .. } = self.role {
            if io.now.is_multiple_of(HEARTBEAT_TICKS) {
                io.send_others(&Word::Any { ballot: self.promised, first, applied: self.applied });
            }
            for slot in (self.applied..self.next_slot).take(BATCH) {
                if !self.chosen.contains_key(&slot) {
                    self.recover_if_stuck(slot, io);
                }
            }
        } else if io.now >= self.election_at {
            self.campaign(io);
        }
    }
}
