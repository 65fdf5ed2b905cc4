//! The description of an expectation: what it applies to, what it needs, and what judges it.

use std::fmt;
use std::sync::Arc;

use partita_check::finding::{CheckTraits, Finality};
use partita_check::{Expectation, FigureExtent, FigureSpec, FigureSymptom};
use partita_kernel::Span;

use crate::model::observations::{DEAD_LETTERS, Judge};
use crate::reader::input::Spanned;

/// An expectation with its settings. It has all the information needed to read a file, set up a run and judge that run.
#[derive(Clone, Debug)]
pub(crate) struct Descriptor {
    /// The expectation's key in scenario files, which is also the name of its checks.
    pub(crate) name: String,
    pub(crate) scope: Scope,
    /// Whether it can be judged for a phase, and not only for the whole run.
    pub(crate) has_phases: bool,
    pub(crate) per_endpoint: PerEndpoint,
    /// Whether the limit applies to each replica, and not to their mean.
    pub(crate) is_per_replica: bool,
    /// Whether its limit was chosen for the load and the faults of its file, so that the deep search sets it aside.
    pub(crate) depends_on_load: bool,
    pub(crate) rests_on: RestsOn,
    pub(crate) work_effect: WorkEffect,
    pub(crate) load_effect: LoadEffect,
    pub(crate) traits: CheckTraits,
    pub(crate) needs: NeededEvidence,
    pub(crate) judged_by: JudgedBy,
}

/// The evidence that has to follow a fault, for the fault to have tested an expectation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RestsOn {
    /// The state or the measures of services, which exist without any request.
    State,
    /// Requests with any outcome.
    Requests,
    /// The values in answers.
    Answers,
}

impl RestsOn {
    const fn of(expectation: &Expectation) -> Self {
        match expectation {
            // Its own probes follow all faults.
            Expectation::Liveness { .. } => Self::State,
            _ if expectation.is_of_strain() || expectation.is_of_replicas() || is_of_final_state(expectation) => {
                Self::State
            }
            _ if expectation.is_of_load() => Self::Requests,
            _ => Self::Answers,
        }
    }
}

/// The way in which work that was never finished could have changed the measured value of an expectation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum WorkEffect {
    None,
    /// The check follows each write itself, but not one that arrived only because its poison message healed.
    FinalState,
    /// The check counts the writes that arrive twice. A message that is still queued may be delivered any number of times.
    Repeats,
    /// The check measures the calls that the work makes. Stuck work makes no more of them.
    Calls,
    /// Each message adds at most one dead letter.
    DeadLetters,
    /// Each message or request adds at most one.
    OnePerItem,
    Unbounded,
    /// The work sends notices, which count if they come within this time.
    Notices(Span),
}

impl WorkEffect {
    const fn of(expectation: &Expectation) -> Self {
        match expectation {
            Expectation::LostWrites { .. } => Self::FinalState,
            Expectation::Doubled { .. } => Self::Repeats,
            Expectation::Waiting { .. } => Self::OnePerItem,
            Expectation::Waited { .. } => Self::Unbounded,
            Expectation::Notified { within: Some(within), .. } => Self::Notices(*within),
            Expectation::Notified { within: None, .. } => Self::Notices(Span::MAX),
            Expectation::Availability { .. }
            | Expectation::Latency { .. }
            | Expectation::Degraded { .. }
            | Expectation::Attempts { .. }
            | Expectation::Busy { .. }
            | Expectation::Wasted { .. }
            | Expectation::Hits { .. } => Self::Calls,
            // The other checks judge the history, or wait for the final state themselves.
            _ => Self::None,
        }
    }

    pub(crate) fn on_figure(name: &str) -> Self {
        let symptom = FigureSpec::named(name).and_then(|figure| figure.symptom);
        match (FigureSpec::extent_of(name), symptom) {
            (FigureExtent::Settle, _) => Self::None,
            (FigureExtent::Load, _) => Self::Calls,
            (FigureExtent::GivenUp, _) if name == DEAD_LETTERS => Self::DeadLetters,
            (FigureExtent::GivenUp, _) | (_, Some(FigureSymptom::LostWrites)) => Self::OnePerItem,
            (_, Some(FigureSymptom::Notices)) => Self::Notices(Span::MAX),
            (FigureExtent::Work | FigureExtent::Abandoned, _) => Self::Unbounded,
        }
    }
}

/// The way in which the measured value of an expectation depends on the load.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum LoadEffect {
    None,
    /// It is a maximum or a count, which a heavier load makes worse.
    Extreme,
    /// It is a maximum that also grows when a replica cannot keep up with the writes.
    ReplicaLag,
    /// It is a share, a mean or a quantile. A heavier load makes it worse, and a time with little load dilutes it.
    Average,
}

impl LoadEffect {
    const fn of(expectation: &Expectation) -> Self {
        match expectation {
            Expectation::Waiting { .. } | Expectation::Waited { .. } => Self::Extreme,
            Expectation::Age { .. } => Self::ReplicaLag,
            _ if expectation.is_of_load() => Self::Average,
            _ => Self::None,
        }
    }

    /// Returns the effect on a figure with a lower bound, an upper bound, or both. More load cannot refute that waits are long.
    pub(crate) fn on_figure(name: &str, has_lower_bound: bool, has_upper_bound: bool) -> Self {
        let is_guarded = |row: &FigureSpec| if row.is_worse_if_lower { has_lower_bound } else { has_upper_bound };
        match FigureSpec::named(name) {
            Some(row) if is_guarded(row) && row.shows_replica_lag => Self::ReplicaLag,
            Some(row) if is_guarded(row) && row.is_average() => Self::Average,
            Some(row) if is_guarded(row) && row.depends_on_load() => Self::Extreme,
            _ => Self::None,
        }
    }
}

/// The subjects that the field `of` may name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Scope {
    /// `of` is not allowed, because the expectation always applies to all clients.
    AllClients,
    Service,
    ServiceOrClient,
}

/// Whether an expectation may name an `endpoint`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum PerEndpoint {
    Never,
    /// Only if `of` names a client.
    OfClient,
    Always,
}

/// The evidence that a run gathers only if an expectation asks for it.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct NeededEvidence {
    /// The calls and the measurements of services.
    pub(crate) load: bool,
    /// The violations of the invariants that kinds declare.
    pub(crate) invariants: bool,
    /// The order in which services applied requests.
    pub(crate) order: bool,
    /// The notes of nodes.
    pub(crate) notes: bool,
    /// The state after all faults have healed.
    pub(crate) healing: bool,
    /// The time limit of the liveness probes that clients send after all faults have healed.
    pub(crate) probes: Option<Span>,
}

/// The judge of an expectation, by the evidence that it reads.
#[derive(Clone)]
pub(crate) enum JudgedBy {
    /// The history and final state of each service.
    EachService(Expectation),
    /// The reads of the selected callers, and the writes to the named service, which defaults to the store behind the callers.
    AgainstStore(Expectation, Option<String>),
    /// The quality of service that callers received, and the load that they caused.
    Callers(Expectation),
    /// The [`Observations`](super::observations::Observations) of the run.
    Observations(Arc<dyn Judge>),
    /// The final states of several stores.
    Stores(StoreComparison),
    /// The output of the check of this name, from the folder of a program.
    Script(Spanned<String>),
    /// The exits of a service's real processes, with their largest number.
    Exits(Spanned<u64>),
    /// The exit codes of the command of this name, before and after the faults.
    Test(Spanned<String>),
    /// The assertions that real processes report, and the exit codes of their test templates.
    Assertions {
        /// The messages of the `always` assertions that need not be reached.
        may_miss: Vec<String>,
    },
}

/// An expectation that compares stores.
#[derive(Clone, Debug)]
pub(crate) struct StoreComparison {
    pub(crate) stores: Vec<Spanned<String>>,
    /// Whether it compares the effects of single operations, and not the values of objects.
    pub(crate) is_by_operation: bool,
    pub(crate) endpoint: Option<Spanned<String>>,
}

impl Descriptor {
    /// Creates an expectation that `judge` decides from the observations of the run. It can apply to a client, a service or all
    /// clients, in any phase.
    pub(crate) fn new(name: &str, judge: impl Judge) -> Self {
        Self {
            name: name.to_owned(),
            scope: Scope::ServiceOrClient,
            has_phases: true,
            per_endpoint: PerEndpoint::Always,
            is_per_replica: false,
            depends_on_load: true,
            rests_on: RestsOn::State,
            work_effect: WorkEffect::None,
            load_effect: LoadEffect::None,
            traits: CheckTraits::default(),
            needs: NeededEvidence { load: true, ..NeededEvidence::default() },
            judged_by: JudgedBy::Observations(Arc::new(judge)),
        }
    }
}

impl NeededEvidence {
    /// Returns the combined needs of two expectations.
    pub(crate) fn and(self, other: Self) -> Self {
        Self {
            load: self.load || other.load,
            invariants: self.invariants || other.invariants,
            order: self.order || other.order,
            notes: self.notes || other.notes,
            healing: self.healing || other.healing,
            probes: self.probes.max(other.probes),
        }
    }
}

/// Whether an expectation judges the objects that replicas hold at the end.
pub(crate) const fn is_of_final_state(expectation: &Expectation) -> bool {
    use Expectation::{Convergence, Doubled, LostWrites, Queue, Resurrected};
    matches!(expectation, LostWrites { .. } | Doubled { .. } | Resurrected { .. } | Convergence | Queue(_))
}

/// Whether the epilogue of a run can change the verdict on an expectation.
pub(crate) const fn reads_epilogue(expectation: &Expectation) -> bool {
    is_of_final_state(expectation) || matches!(expectation, Expectation::Invariants)
}

/// A limit of zero is a rule. Any other count, such as ten lost writes, is exceeded by enough load and faults.
fn depends_on_load(expectation: &Expectation) -> bool {
    use Expectation::{
        Age, ConflictingReads, Doubled, LostWrites, Queue, Resurrected, StaleReads, TVisibility, VersionsBehind,
    };
    match expectation {
        LostWrites { at_most }
        | StaleReads { at_most }
        | VersionsBehind { at_most }
        | Resurrected { at_most }
        | ConflictingReads { at_most }
        | Doubled { at_most } => *at_most > 0,
        Queue(limits) => [limits.lost, limits.duplicated, limits.reordered, limits.redelivered, limits.unexpected]
            .iter()
            .any(|limit| (1..u64::MAX).contains(limit)),
        Age { .. } | TVisibility { .. } => true,
        _ => expectation.is_of_load(),
    }
}

impl JudgedBy {
    /// Whether the user's own code looks at the system after the faults. It sees only the damage that nothing has repaired by then.
    pub(crate) const fn is_final_script(&self) -> bool {
        matches!(self, Self::Script(_) | Self::Test(_))
    }

    pub(crate) const fn may_read_epilogue(&self) -> bool {
        match self {
            Self::EachService(expectation) => reads_epilogue(expectation),
            // The observations include the figure `lost_writes`.
            Self::Stores(_) | Self::Observations(_) | Self::AgainstStore(..) => true,
            Self::Script(_) | Self::Test(_) | Self::Assertions { .. } => true,
            Self::Exits(_) => false,
            Self::Callers(expectation) => {
                matches!(
                    expectation,
                    Expectation::Waited { .. } | Expectation::Waiting { .. } | Expectation::Notified { .. }
                )
            }
        }
    }
}

impl fmt::Debug for JudgedBy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::EachService(it) | Self::AgainstStore(it, _) | Self::Callers(it) => it.fmt(f),
            Self::Script(name) | Self::Test(name) => name.fmt(f),
            Self::Assertions { .. } => f.write_str("assertions"),
            Self::Exits(limit) => write!(f, "at most {} exits", limit.value),
            Self::Stores(comparison) => comparison.fmt(f),
            Self::Observations(judge) => f.write_str(&judge.expected()),
        }
    }
}

impl From<&Expectation> for Descriptor {
    fn from(expectation: &Expectation) -> Self {
        let it = expectation.clone();
        let (scope, judged_by) = match expectation {
            Expectation::Liveness { .. } => (Scope::AllClients, JudgedBy::Callers(it)),
            Expectation::Age { against, .. } => (Scope::ServiceOrClient, JudgedBy::AgainstStore(it, against.clone())),
            Expectation::Busy { .. }
            | Expectation::Waiting { .. }
            | Expectation::Waited { .. }
            | Expectation::Hits { .. } => (Scope::Service, JudgedBy::Callers(it)),
            _ if expectation.is_of_load() => (Scope::ServiceOrClient, JudgedBy::Callers(it)),
            _ => (Scope::Service, JudgedBy::EachService(it)),
        };
        let needs = NeededEvidence {
            load: expectation.is_of_strain(),
            invariants: *expectation == Expectation::Invariants,
            order: expectation.may_be_belied(),
            notes: false,
            healing: expectation.needs_healing(),
            probes: if let Expectation::Liveness { within } = expectation { Some(*within) } else { None },
        };
        let is_of_operations = expectation.is_of_load() && !expectation.is_of_strain();
        let per_endpoint = if is_of_operations { PerEndpoint::Always } else { PerEndpoint::Never };
        Self {
            name: expectation.name().to_owned(),
            scope,
            has_phases: true,
            per_endpoint,
            is_per_replica: false,
            depends_on_load: depends_on_load(expectation),
            rests_on: RestsOn::of(expectation),
            work_effect: WorkEffect::of(expectation),
            load_effect: LoadEffect::of(expectation),
            traits: expectation.into(),
            needs,
            judged_by,
        }
    }
}

impl From<StoreComparison> for Descriptor {
    fn from(comparison: StoreComparison) -> Self {
        let finality = if comparison.is_by_operation { Finality::ProvenByEpilogue } else { Finality::Revocable };
        Self {
            name: if comparison.is_by_operation { "agree" } else { "same_values" }.to_owned(),
            scope: Scope::AllClients,
            has_phases: comparison.is_by_operation,
            is_per_replica: false,
            per_endpoint: if comparison.is_by_operation { PerEndpoint::Always } else { PerEndpoint::Never },
            depends_on_load: false,
            rests_on: RestsOn::State,
            work_effect: WorkEffect::FinalState,
            load_effect: LoadEffect::None,
            traits: finality.into(),
            needs: NeededEvidence::default(),
            judged_by: JudgedBy::Stores(comparison),
        }
    }
}
