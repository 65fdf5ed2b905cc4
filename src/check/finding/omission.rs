//! What a check leaves out, and what that does to its verdict.
//!
//! An omitted item is either outside the claim or undecided. A check whose undecided items could refute it is inconclusive. So a new
//! reason has to choose its side, and no check can print a doubt and pass.

use crate::text::Text;

/// A part of a check's population that the verdict does not cover, or a fact that the measured value hides.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Omission {
    pub reason: Reason,
    pub count: u64,
    /// A noun phrase with the count, such as `12 calls that the caller's own bulkhead refused`.
    pub words: Text,
    /// Whether the verdict might differ if the check had judged this part. Only then does the short report mention it.
    pub could_change_verdict: bool,
}

impl Omission {
    /// Whether this omission keeps its check from holding.
    pub const fn is_doubt(&self) -> bool {
        self.could_change_verdict && self.reason.is_undecided()
    }
}

/// The reason for an omission. `docs/reference/command-line.md` defines each by its [name](Self::name).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reason {
    SideStore,
    BusyReplica,
    Degraded,
    OwnLimit,
    ClientDown,
    Earlier,
    Deduplicated,
    Compensated,
    UnavailableByDesign,
    WaitedElsewhere,
    Upstream,
    UnknownWrite,
    UnknownDequeue,
    StillQueued,
    NoStore,
    NoSecondReplica,
    Unsupported,
    /// Writes that no live replica lacked, because all their holders were down.
    StrandedWhileDown,
    /// Repeats on their way to a store that recognises idempotency keys.
    RecognisedRepeat,
    /// The unsent requests of a closed loop, unless they far exceed the allowed failures.
    FewSuppressed,
    NoSession,
    Suppressed,
    Stranded,
    StillWaiting,
    CutShort,
    RedeliveryPending,
    Interchangeable,
    UnreachedBranch,
    Unreadable,
    NoEvidence,
    Transaction,
    UnknownEffect,
    PartlyApplied,
    NoAnswer,
    Expired,
    KindOfObject,
    OverwrittenAfterCrash,
    UnreadAfterCrash,
    OutdatedByClock,
    RepeatedAddition,
    FailingWrites,
    LateAtDeadline,
    NothingAfterFault,
    LaterDeadLetter,
    LaterAbandoned,
    StaleCopy,
    IdleEnd,
    Overload,
    UnsentLoad,
    ColdCache,
    UnstartedCommand,
    SkippedFinalCommand,
    UnreachedAssertion,
    IdleTest,
    UnansweredKind,
}

/// The way in which a doubt could change a verdict.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Direction {
    /// A check that holds might have failed.
    Refute,
    /// A check that has failed might have held.
    Acquit,
    Both,
}

enum Side {
    /// The user or the definition of the check has excluded the items.
    OutsideClaim,
    Undecided,
    /// The file declares something that the run has not exercised. That is undecided too, but another seed may make up for it.
    Unexercised,
}

impl Reason {
    const fn definition(self) -> (&'static str, Side) {
        match self {
            Self::SideStore => ("side_store", Side::OutsideClaim),
            Self::BusyReplica => ("busy_replica", Side::OutsideClaim),
            Self::Degraded => ("degraded", Side::OutsideClaim),
            Self::OwnLimit => ("own_limit", Side::OutsideClaim),
            Self::ClientDown => ("client_down", Side::OutsideClaim),
            Self::Earlier => ("earlier", Side::OutsideClaim),
            Self::Deduplicated => ("deduplicated", Side::OutsideClaim),
            Self::Compensated => ("compensated", Side::OutsideClaim),
            Self::UnavailableByDesign => ("unavailable_by_design", Side::OutsideClaim),
            Self::WaitedElsewhere => ("waited_elsewhere", Side::OutsideClaim),
            Self::Upstream => ("upstream", Side::OutsideClaim),
            Self::UnknownWrite => ("unknown_write", Side::OutsideClaim),
            Self::UnknownDequeue => ("unknown_dequeue", Side::OutsideClaim),
            Self::StillQueued => ("still_queued", Side::OutsideClaim),
            Self::NoStore => ("no_store", Side::OutsideClaim),
            Self::NoSecondReplica => ("no_second_replica", Side::OutsideClaim),
            Self::Unsupported => ("unsupported", Side::OutsideClaim),
            Self::StrandedWhileDown => ("stranded", Side::OutsideClaim),
            Self::RecognisedRepeat => ("redelivery_pending", Side::OutsideClaim),
            Self::FewSuppressed => ("suppressed", Side::OutsideClaim),

            Self::NoSession => ("no_session", Side::Undecided),
            Self::Suppressed => ("suppressed", Side::Undecided),
            Self::Stranded => ("stranded", Side::Undecided),
            Self::StillWaiting => ("still_waiting", Side::Undecided),
            Self::CutShort => ("cut_short", Side::Undecided),
            Self::RedeliveryPending => ("redelivery_pending", Side::Undecided),
            Self::Interchangeable => ("interchangeable", Side::Undecided),
            Self::UnreachedBranch => ("unreached_branch", Side::Undecided),
            Self::Unreadable => ("unreadable", Side::Undecided),
            Self::NoEvidence => ("no_evidence", Side::Undecided),
            Self::Transaction => ("transaction", Side::Undecided),
            Self::UnknownEffect => ("unknown_effect", Side::Undecided),
            Self::PartlyApplied => ("partly_applied", Side::Undecided),
            Self::NoAnswer => ("no_answer", Side::Undecided),
            Self::Expired => ("expired", Side::Undecided),
            Self::KindOfObject => ("kind_of_object", Side::Undecided),
            Self::OverwrittenAfterCrash => ("overwritten_after_crash", Side::Undecided),
            Self::UnreadAfterCrash => ("unread_after_crash", Side::Undecided),
            Self::OutdatedByClock => ("outdated_by_clock", Side::Undecided),
            Self::RepeatedAddition => ("repeated_addition", Side::Undecided),
            Self::FailingWrites => ("failing_writes", Side::Undecided),
            Self::LateAtDeadline => ("late_at_deadline", Side::Undecided),
            Self::NothingAfterFault => ("nothing_after_fault", Side::Undecided),
            Self::LaterDeadLetter => ("later_dead_letter", Side::Undecided),
            Self::LaterAbandoned => ("later_abandoned", Side::Undecided),
            Self::StaleCopy => ("stale_copy", Side::Undecided),
            Self::IdleEnd => ("idle_end", Side::Undecided),
            Self::Overload => ("overload", Side::Undecided),
            Self::UnsentLoad => ("unsent_load", Side::Undecided),
            Self::ColdCache => ("cold_cache", Side::Undecided),

            Self::UnstartedCommand => ("unstarted_command", Side::Unexercised),
            Self::SkippedFinalCommand => ("skipped_final_command", Side::Unexercised),
            Self::UnreachedAssertion => ("unreached_assertion", Side::Unexercised),
            Self::IdleTest => ("idle_test", Side::Unexercised),
            Self::UnansweredKind => ("unanswered_kind", Side::Unexercised),
        }
    }

    /// Returns the name in JSON, which is promised.
    pub const fn name(self) -> &'static str {
        self.definition().0
    }

    pub const fn is_undecided(self) -> bool {
        matches!(self.definition().1, Side::Undecided | Side::Unexercised)
    }

    /// Whether a search asks about it for all its seeds together.
    pub const fn is_unexercised(self) -> bool {
        matches!(self.definition().1, Side::Unexercised)
    }

    /// Returns the way in which undecided items could change a verdict.
    pub(super) const fn direction(self) -> Direction {
        match self {
            // More work can lift a count above its lower bound, or bring a missing notice.
            Self::LaterDeadLetter | Self::LaterAbandoned => Direction::Both,
            Self::ColdCache => Direction::Acquit,
            _ => Direction::Refute,
        }
    }

    /// Whether the items might have saved a refuted check. Requests that might have succeeded are listed under a refutation, but only
    /// the [direction](Self::direction) lifts one.
    pub(super) const fn may_acquit(self) -> bool {
        matches!(self, Self::NoSession | Self::ClientDown | Self::OwnLimit)
            || !matches!(self.direction(), Direction::Refute)
    }

    /// Whether the check has waited for work that did not end.
    pub(super) const fn awaits_work(self) -> bool {
        matches!(
            self,
            Self::StillWaiting
                | Self::RedeliveryPending
                | Self::LaterDeadLetter
                | Self::LaterAbandoned
                | Self::CutShort
        )
    }

    /// Whether the count of an omission is one of requests, writes or other items. The other reasons concern the load as a whole.
    pub const fn counts_items(self) -> bool {
        !matches!(self, Self::IdleEnd | Self::Overload | Self::UnsentLoad)
    }

    /// Returns a sentence on how a user can get a decision.
    pub const fn advice(self) -> Option<&'static str> {
        Some(match self {
            Self::NoSession => "Give the client more `sessions`.",
            Self::Suppressed => "Judge a client whose `arrivals` have a rate.",
            Self::Transaction => "The expectation `isolation` judges transactions.",
            Self::UnknownEffect | Self::PartlyApplied | Self::OverwrittenAfterCrash => {
                "Use `insert` or `append`, whose loss no later write hides."
            }
            Self::NoAnswer => "A longer `settle` gives late answers time to arrive.",
            Self::StaleCopy => "A `duration` well above the limit decides it.",
            Self::IdleEnd => {
                "To judge that time alone, set `warm_up` and `duration` to it, or let its load last for the whole run."
            }
            Self::Overload => {
                "Add capacity, or lengthen `duration` and the load to see the harm. If the load is meant to end, let a `schedule` or the \
                 log end before `duration` does."
            }
            Self::UnsentLoad => {
                "Lengthen `duration` to include it. To leave it out on purpose, give a log a `for`, or remove those rates of a schedule."
            }
            Self::ColdCache => "Give the run a `warm_up` of at least the `ttl`, and a `duration` well beyond it.",
            Self::Expired => "Keep the messages for longer, or judge `lost_writes`.",
            Self::KindOfObject => "Use each key for one kind of object, and `counter_bounds` for counters.",
            Self::OutdatedByClock => "The expectation `stale_reads` shows whether clients notice.",
            Self::RepeatedAddition => "The expectation `counter_bounds` judges counters.",
            Self::FailingWrites => "To judge the writes, expect `availability` under `after`.",
            Self::LateAtDeadline => {
                "Late answers come in bursts, so compare other seeds, or allow more time in `within`."
            }
            Self::NothingAfterFault => {
                "Start the fault earlier or let the load last longer. To accept this, give the fault `may_miss`."
            }
            Self::UnstartedCommand => {
                "Give it a client with a `custom` operation of its name, lengthen `duration`, or hunt with more `--seeds`. A serial \
                 driver needs a moment in which no other driver runs. To leave a command out, begin its name with `helper_`."
            }
            Self::SkippedFinalCommand => {
                "A run has one final command, after its faults have healed, and `finally_` also needs each driver to end by itself. \
                 Keep crashes from the drivers, as `\"crashes\": \"none\"` does in a hunt, or hunt with more `--seeds`. If the command \
                 is right after any interruption, begin its name with `eventually_`."
            }
            Self::UnreachedAssertion => {
                "Let the load run that code. To accept this, name its message in `{ \"assertions\": { \"may_miss\": [...] } }`, or make \
                 it an `always_or_unreachable`."
            }
            Self::IdleTest => {
                "Check that it selects some tests, caches no results, and uses the addresses of the services, or the data folder if \
                 there is no server. To check anything else, use `script`."
            }
            Self::UnansweredKind => {
                "If the system should answer it, repair that, or send more such operations outside the faults. Otherwise remove it \
                 from `operations`."
            }
            _ => return None,
        })
    }
}
