//! The properties that a row of the catalogue gives a figure.

use super::{Figure, Quantity, Subject};

/// One row of the catalogue: everything that is known of a built-in figure except its computation.
#[derive(Clone, Copy, Debug)]
pub struct FigureSpec {
    /// The name in JSON and in the expectation `figure`.
    pub name: &'static str,
    /// The unit of its values.
    pub unit: FigureUnit,
    subjects: Subjects,
    /// The place of its column in `results.csv`.
    pub column: ColumnPlace,
    /// Whether the name of its column ends with `_ns`.
    pub has_time_suffix: bool,
    /// Whether a short comparison of two runs shows the figure.
    pub is_main: bool,
    /// For a count that nodes keep: the subjects that report it as zero even if the event never occurred.
    pub counted_by: Option<CountedBy>,
    /// Whether the host has its value, so that it takes no pass over the histories of the services.
    pub is_kept_by_host: bool,
    /// Whether it grows when a replica cannot keep up with the writes.
    pub shows_replica_lag: bool,
    /// The part of a run that it covers.
    pub extent: FigureExtent,
    /// Whether the value of a service with several groups of stores is the sum over the groups, and not their maximum.
    pub adds_up: bool,
    /// For a share, the figure that counts its denominator. A sweep estimates the share from the counts of all runs.
    pub share_of: Option<&'static str>,
    /// For a quantile of latency that a sweep estimates from the operations of all runs: its rank in thousandths, and whether
    /// unanswered operations count.
    pub pooled: Option<(u16, bool)>,
    /// Whether a lower value is the worse one, as for availability.
    pub is_worse_if_lower: bool,
    /// What suffers if the figure gets worse; `None` if a value is neither good nor bad, as for the number of operations.
    pub concern: Option<Concern>,
    /// Where to look for the cause of a bad value.
    pub symptom: Option<FigureSymptom>,
}

/// The part of a run that a figure covers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FigureExtent {
    /// It covers the operations of the load, and at a service the calls that they have caused.
    Load,
    /// It ends with a written `settle`.
    Settle,
    /// It ends with the work that the load has left.
    Work,
    /// It counts abandoned work, from the start of the warm-up until the work ends.
    Abandoned,
    /// As `Abandoned`, for a count to which each message adds at most one.
    GivenUp,
}

/// What a worse figure costs, the most serious first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Concern {
    /// Writes are lost or doubled, or reads are wrong.
    Data,
    /// Accepted work is left undone.
    Work,
    /// Answers are degraded.
    Answers,
    /// The availability and the latency that clients see.
    Clients,
    /// Machines, and the load on them.
    Resources,
    /// Another view of one of these, or an event inside the system.
    Detail,
}

/// The evidence that explains a bad value of a figure.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FigureSymptom {
    Unanswered,
    /// The operations that were unanswered or slower than the bound.
    Late,
    /// The answers that were slower than the bound, to all operations or to those of one kind.
    LateAnswers(Option<&'static str>),
    Degraded,
    Outage,
    WriteOutage,
    Recovery,
    Batch,
    Attempts,
    Wasted,
    Notices,
    Busy,
    Misses,
    Waits,
    Lag,
    Elections,
    /// The failed probes that killed a process.
    Kills,
    Unready,
    /// The failed calls that the subject made.
    FailedCalls,
    /// The failed calls of a consumer, or of the workers of a queue.
    FailedWork,
    /// The failed work after which a consumer skipped a message.
    SkippedWork,
    /// The failed work after which a queue gave up on a message.
    AbandonedWork,
    LostWrites,
    StaleReads,
}

/// The unit of a figure.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FigureUnit {
    /// A [`Quantity::Count`].
    Count,
    /// A [`Quantity::Share`] of at most 100%.
    Share,
    /// A plain number that may exceed 1. It is stored as a [`Quantity::Share`], in billionths.
    Number,
    /// A [`Quantity::Time`], or [`Quantity::Never`].
    Time,
}

/// The place of a figure's column in `results.csv`. Columns keep their places between versions, so a new figure is at the `End`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ColumnPlace {
    /// Before the intervals within a run, in the order of the figures.
    Middle,
    /// After these intervals.
    End,
    /// At the end if the figure is zero or has no value in every run, and otherwise in the middle.
    EndIfZero,
    /// Like `EndIfZero`, but decided by the named figure of the same subject.
    EndIfOtherIsZero(&'static str),
}

/// The clients and services that can count an event.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CountedBy {
    /// A service that has this gauge.
    Gauge(&'static str),
    /// A service that counts hits or misses.
    Cache,
    /// A service with a guard at its entry.
    EntryGuard,
    /// A caller with this guard.
    Guard(&'static str),
    /// A service that declares the count.
    Declaration,
    /// A store that declares the count, in a scenario with fenced calls.
    Fence,
}

/// The kinds of [`Subject`] that can have a figure. An endpoint counts as a client, and a shard as a service.
#[derive(Clone, Copy, Debug)]
pub(super) enum Subjects {
    AllClients,
    Client,
    /// All clients, each client, and each client during faults.
    Clients,
    Service,
    /// Any client or service, since both can make calls through guards.
    Caller,
    Any,
}

pub(super) const fn row(
    name: &'static str,
    unit: FigureUnit,
    subjects: Subjects,
    extent: FigureExtent,
    column: ColumnPlace,
) -> FigureSpec {
    FigureSpec {
        name,
        unit,
        subjects,
        column,
        has_time_suffix: matches!(unit, FigureUnit::Time),
        is_main: false,
        counted_by: None,
        is_kept_by_host: false,
        shows_replica_lag: false,
        extent,
        adds_up: false,
        share_of: None,
        pooled: None,
        is_worse_if_lower: false,
        concern: Some(Concern::Detail),
        symptom: None,
    }
}

impl FigureSpec {
    pub(super) const fn without_time_suffix(self) -> Self {
        Self { has_time_suffix: false, ..self }
    }

    pub(super) const fn worse_if_lower(self) -> Self {
        Self { is_worse_if_lower: true, ..self }
    }

    pub(super) const fn neutral(self) -> Self {
        Self { concern: None, ..self }
    }

    pub(super) const fn costing(self, concern: Concern) -> Self {
        Self { concern: Some(concern), ..self }
    }

    pub(super) const fn showing(self, symptom: FigureSymptom) -> Self {
        Self { symptom: Some(symptom), ..self }
    }

    pub(super) const fn main(self) -> Self {
        Self { is_main: true, ..self }
    }

    pub(super) const fn by(self, counted_by: CountedBy) -> Self {
        Self { counted_by: Some(counted_by), ..self.kept_by_host() }
    }

    pub(super) const fn showing_replica_lag(self) -> Self {
        Self { shows_replica_lag: true, ..self }
    }

    pub(super) const fn kept_by_host(self) -> Self {
        Self { is_kept_by_host: true, ..self }
    }

    pub(super) const fn adding_up(self) -> Self {
        Self { adds_up: true, ..self }
    }

    pub(super) const fn out_of(self, whole: &'static str) -> Self {
        Self { share_of: Some(whole), ..self }
    }

    pub(super) const fn pooled_over_all(self, thousandths: u16) -> Self {
        Self { pooled: Some((thousandths, true)), ..self }
    }

    pub(super) const fn pooled_over_answered(self, thousandths: u16) -> Self {
        Self { pooled: Some((thousandths, false)), ..self }
    }

    /// Whether a heavier load can make the figure worse by itself.
    pub const fn depends_on_load(&self) -> bool {
        use FigureSymptom::{
            AbandonedWork, Attempts, Batch, Busy, Degraded, Elections, FailedCalls, FailedWork, Kills, Lag, Late,
            LateAnswers, LostWrites, Misses, Notices, Outage, Recovery, SkippedWork, StaleReads, Unanswered, Unready,
            Waits, Wasted, WriteOutage,
        };
        match self.symptom {
            Some(
                Unanswered | Late | LateAnswers(_) | Degraded | Attempts | Wasted | Notices | Busy | Misses | Waits
                | Lag,
            ) => true,
            Some(FailedCalls | FailedWork | SkippedWork | AbandonedWork) => true,
            // These figures describe a job, a fault or data.
            Some(Batch | Outage | WriteOutage | Recovery | Elections | Kills | Unready | LostWrites | StaleReads)
            | None => self.shows_replica_lag,
        }
    }

    /// Whether it is a share, a mean or a quantile, which a time with little load dilutes.
    pub const fn is_average(&self) -> bool {
        let is_latency = matches!(self.symptom, Some(FigureSymptom::Late | FigureSymptom::LateAnswers(_)));
        let is_cost = matches!(self.unit, FigureUnit::Number) && !self.is_worse_if_lower;
        self.depends_on_load()
            && (matches!(self.unit, FigureUnit::Share) || is_cost || is_latency || self.pooled.is_some())
    }

    /// Whether a figure has the name, the unit and one of the subjects of this row.
    pub fn describes(&self, figure: &Figure) -> bool {
        let has_unit = match figure.quantity {
            Quantity::Count(_) => self.unit == FigureUnit::Count,
            Quantity::Share(_) => matches!(self.unit, FigureUnit::Share | FigureUnit::Number),
            Quantity::Time(_) | Quantity::Never => self.unit == FigureUnit::Time,
            Quantity::Nothing => true,
        };
        let has_subject = matches!(
            (self.subjects, &figure.subject),
            (Subjects::Any, _)
                | (Subjects::AllClients | Subjects::Clients, Subject::Run)
                | (Subjects::Client | Subjects::Clients | Subjects::Caller, Subject::Client(_))
                | (Subjects::Clients, Subject::ClientDuringFaults(_))
                | (Subjects::Service | Subjects::Caller, Subject::Service(_))
        );
        figure.name == self.name && has_unit && has_subject
    }
}
