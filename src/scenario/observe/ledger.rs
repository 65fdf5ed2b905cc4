//! The ledger: one fate for each acknowledged write at each store that it had to reach.
//!
//! The check `lost_writes`, its figure, its omissions and its causes all read this table. `docs/verdicts.md` defines the fates.

use crate::model::indices::StoreIndex;
use crate::observe::route_state::Wait;

/// The fates in the order of their gravity.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Fate {
    /// The store has the write or a rightful successor, after the first part of the epilogue and at its end.
    Kept,
    /// The final state does not lack the write, but neither does it prove that the write was kept.
    Doubtful(Doubt),
    /// The write came back only in the second part of the epilogue.
    Stranded {
        /// Whether live replicas lacked it until then.
        was_missed: bool,
    },
    Unknown(Uncertainty),
    /// A live queue or cache upstream still held the write when `settle` ended.
    Late,
    /// The write is missing, and the replicas that may have it wait for machines that are lost for good.
    Unserved(Wait),
    Lost(Loss),
}

impl Fate {
    /// Whether the verdict rests on a write with this fate. Some doubts concern writes that the final state has confirmed.
    pub(crate) const fn is_judged(self) -> bool {
        match self {
            Self::Kept | Self::Late | Self::Unserved(_) | Self::Lost(_) => true,
            Self::Doubtful(doubt) => {
                matches!(doubt, Doubt::OverwrittenAfterCrash | Doubt::UnreadAfterCrash | Doubt::OutdatedByClock)
            }
            Self::Stranded { .. } | Self::Unknown(_) => false,
        }
    }

    /// Returns the fate of a write that is still missing while a replica waits.
    pub(crate) const fn waiting(wait: Wait) -> Self {
        if wait.is_hopeless { Self::Unserved(wait) } else { Self::Unknown(Uncertainty::Waiting(wait)) }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Doubt {
    /// A crash may have lost the write before it was overwritten.
    OverwrittenAfterCrash,
    /// Replicas that hide their objects crashed after the last read.
    UnreadAfterCrash,
    /// The write lost to an older one with a later timestamp, and was overwritten since.
    OutdatedByClock,
    /// The write was still queued, but it was overwritten or the faults never healed.
    StillQueued,
    /// Its message was given up after a call that may have taken effect.
    UnknownEffect,
    /// Its message was given up, and only some of its stores applied it.
    PartlyApplied,
    /// Its message was given up, and a saga compensated the writes that were generated for it.
    Compensated,
    /// No state of its object can show the write.
    NoEvidence,
    Transaction,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Uncertainty {
    /// The replicas hide their objects, and nobody read this one later.
    Unread,
    /// A user's service or store cannot tell the write from an equal one.
    EqualRequests,
    /// Some writes to its counter or log are lost, and the state does not show which.
    Interchangeable,
    /// The write is at risk, and a repeated or unacknowledged one may have taken its place in the sum.
    Masked,
    /// The message was given up, and only a branch that it has not reached generates a write.
    UnreachedBranch,
    /// The message that had to generate the write was given up after a call with an unknown outcome.
    UnknownEffect,
    /// A replica shows the write, but no final read returned it.
    Unreadable,
    /// The write can still arrive again, and would then replace a newer value.
    RepeatPending(Wait),
    /// The write is missing, but its holders or its route still wait.
    Waiting(Wait),
    /// The run or its epilogue stopped early.
    CutShort,
}

/// The evidence of a loss.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Loss {
    /// The last state lacks the write.
    Missing,
    /// A failover has removed the write from the log.
    Discarded,
    /// A crash of its store or of a write-behind cache has destroyed the write.
    Destroyed,
    /// No consumer completed its message, and no store applied it.
    GivenUp,
    /// The write was sent to no store.
    NeverSent,
    /// No consumer completed the message for which the write had to be generated.
    NeverGenerated,
    /// The job of its message was never finished, and writes to no store that could show this.
    NeverCompleted,
    /// All its holders are lost for good.
    HoldersGone,
}

#[derive(Clone, Copy)]
pub(crate) struct LedgerEntry {
    /// The index of the write in the history of the service.
    pub(crate) write: usize,
    /// `None` if no particular store had to receive the write.
    pub(crate) store: Option<StoreIndex>,
    pub(crate) fate: Fate,
}

pub(crate) struct Ledger {
    /// The entries in the order of their writes.
    entries: Vec<LedgerEntry>,
}

impl Ledger {
    pub(crate) fn new(mut entries: Vec<LedgerEntry>) -> Self {
        entries.sort_by_key(|entry| entry.write);
        Self { entries }
    }

    pub(crate) fn entries(&self) -> &[LedgerEntry] {
        &self.entries
    }

    pub(crate) fn by_write(&self) -> impl Iterator<Item = &LedgerEntry> {
        gravest_by_write(&self.entries)
    }
}

/// Returns the entry with the gravest fate for each write. A write counts once, however many stores lack it.
pub(crate) fn gravest_by_write(entries: &[LedgerEntry]) -> impl Iterator<Item = &LedgerEntry> {
    let of_writes = entries.chunk_by(|one, other| one.write == other.write);
    of_writes.filter_map(|entries| entries.iter().rev().max_by_key(|entry| entry.fate))
}
