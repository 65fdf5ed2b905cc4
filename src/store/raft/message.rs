//! The messages between replicas.

use std::sync::Arc;

use partita_host::Message;

use super::entry::{Position, Shared};

/// A message of the protocol. Leaders number their rounds of heartbeats, and each answer repeats that number.
#[derive(Clone, Hash, Debug)]
pub enum RaftMessage {
    /// Asks for a vote (figure 3.1, RequestVote).
    RequestVote {
        /// The term of the election.
        term: u64,
        /// The end of the candidate's log.
        last: Position,
        /// The kind of election.
        election: Election,
    },
    /// The answer to a request for a vote.
    Vote {
        /// The term of the election if the vote is granted, and otherwise the voter's own term.
        term: u64,
        /// Whether the vote is granted.
        is_granted: bool,
        /// Whether this answers a pre-vote.
        is_trial: bool,
    },
    /// Entries for a follower's log; without entries, a heartbeat (figure 3.1, AppendEntries).
    Append {
        /// The leader's term.
        term: u64,
        /// The position just before the entries.
        previous: Position,
        /// The index up to which the follower has confirmed its log.
        confirmed: u64,
        /// The entries.
        entries: Vec<Shared>,
        /// The leader's commit index.
        commit: u64,
        /// The leader's round.
        round: u64,
    },
    /// The answer to an append: the follower's log agrees with the leader's.
    Appended {
        /// The follower's term.
        term: u64,
        /// The index up to which the follower's durable log matches the leader's.
        matched: u64,
        /// The leader's round.
        round: u64,
    },
    /// Rejects an append that does not match the follower's log, or any message from the leader of an old term.
    Rejected {
        /// The follower's term.
        term: u64,
        /// The index that preceded the rejected entries.
        previous: u64,
        /// The follower's estimate of the first position at which the logs differ.
        conflict: Position,
        /// The `confirmed` index of the append, if the follower has lost entries that it had confirmed.
        lost: Option<u64>,
        /// The leader's round.
        round: u64,
    },
    /// A piece of a snapshot (figure 5.3, InstallSnapshot).
    InstallSnapshot {
        /// The leader's term.
        term: u64,
        /// The last entry that the snapshot covers.
        last: Position,
        /// The offset of this piece in the snapshot, in bytes.
        offset: u64,
        /// The bytes of the piece; empty to ask how much the follower has received.
        data: Arc<[u8]>,
        /// Whether this is the last piece.
        is_end: bool,
        /// The leader's round.
        round: u64,
    },
    /// The answer to a piece that does not complete the snapshot.
    PieceTaken {
        /// The follower's term.
        term: u64,
        /// The last entry that the snapshot covers, which identifies it.
        last: Position,
        /// The number of bytes that the follower has received.
        received: u64,
        /// The leader's round.
        round: u64,
    },
    /// Tells a follower to start an election at once (section 3.10).
    TimeoutNow {
        /// The leader's term.
        term: u64,
    },
}

/// Why there is an election.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Election {
    /// A pre-vote, which only asks whether the others would vote for the sender (section 9.6).
    Trial,
    /// The election timeout has passed without a message from a leader.
    Usual,
    /// The leader is transferring leadership (section 3.10), so replicas vote even if they have just heard from it.
    Wanted,
}

impl RaftMessage {
    /// Returns the sender's current term; `None` for a pre-vote or its grant, whose term has not begun.
    pub(super) const fn term(&self) -> Option<u64> {
        match self {
            Self::RequestVote { election: Election::Trial, .. }
            | Self::Vote { is_granted: true, is_trial: true, .. } => None,
            Self::RequestVote { term, .. }
            | Self::Vote { term, .. }
            | Self::Append { term, .. }
            | Self::Appended { term, .. }
            | Self::Rejected { term, .. }
            | Self::InstallSnapshot { term, .. }
            | Self::PieceTaken { term, .. }
            | Self::TimeoutNow { term } => Some(*term),
        }
    }

    /// Whether only a leader sends this message.
    pub(super) const fn is_of_leader(&self) -> bool {
        matches!(self, Self::Append { .. } | Self::InstallSnapshot { .. } | Self::TimeoutNow { .. })
    }

    /// Returns the leader's round that this message answers.
    pub(super) const fn round(&self) -> Option<u64> {
        match self {
            Self::Appended { round, .. } | Self::Rejected { round, .. } | Self::PieceTaken { round, .. } => {
                Some(*round)
            }
            _ => None,
        }
    }
}

impl Message for RaftMessage {
    fn kind(&self) -> &'static str {
        match self {
            Self::RequestVote { .. } => "request_vote",
            Self::Vote { .. } => "vote",
            Self::Append { .. } => "append",
            Self::Appended { .. } => "appended",
            Self::Rejected { .. } => "rejected",
            Self::InstallSnapshot { .. } => "install_snapshot",
            Self::PieceTaken { .. } => "piece_taken",
            Self::TimeoutNow { .. } => "timeout_now",
        }
    }

    fn size_bytes(&self) -> u32 {
        const KIND_AND_TERM: u32 = 9;
        const NUMBER: u32 = 8;
        const POSITION: u32 = 16;
        match self {
            Self::RequestVote { .. } => KIND_AND_TERM + POSITION + 1,
            Self::Vote { .. } => KIND_AND_TERM + 2,
            Self::Append { entries, .. } => {
                entries.iter().fold(KIND_AND_TERM + POSITION + 2 * NUMBER, |sum: u32, entry| {
                    sum.saturating_add(entry.size_bytes())
                })
            }
            Self::Appended { .. } => KIND_AND_TERM + 2 * NUMBER,
            Self::Rejected { .. } | Self::PieceTaken { .. } => KIND_AND_TERM + POSITION + 2 * NUMBER,
            Self::InstallSnapshot { data, .. } => (KIND_AND_TERM + POSITION + 2 * NUMBER + 1)
                .saturating_add(u32::try_from(data.len()).unwrap_or(u32::MAX)),
            Self::TimeoutNow { .. } => KIND_AND_TERM,
        }
    }
}
