//! Layer 5: verdicts on each expectation, with explanations, from a run's history and final state.
//!
//! This layer knows nothing of stores, JSON or the event loop. A checker sees only the clients' history and the final state
//! that the replicas reported; it never asks a store whether it behaved correctly. No checker has a wall-clock deadline: a
//! budget counts steps, so it runs out at the same point on every machine.
//!
//! Real-time order: one operation precedes another if it was answered before the other was invoked. Operations
//! that touch at one instant count as concurrent, unless one session ran both. An operation without a known
//! outcome precedes nothing.

mod anomaly;
mod any_model;
mod budget;
mod conflicts;
mod consistency;
mod contracts;
mod convergence;
mod durability;
mod expectation;
mod figures;
mod final_state;
pub mod finding;
mod growing;
mod linearizable;
mod liveness;
mod measure;
mod metrics;
mod model;
mod models;
mod precedence;
mod roles;
mod sentence;
mod series;
mod staleness;
#[cfg(test)]
mod testing;
mod text;
pub mod transactions;
mod vacuity;
mod verdict;
mod window;
mod writes;

pub use anomaly::may_be_one;
pub use any_model::AnyModel;
pub use budget::Budget;
pub use conflicts::conflicting_reads;
pub use consistency::{Consistency, Consistent, Guarantees, KAtomic, Recent, least_delay};
pub use contracts::{
    BankAnomaly, BankReport, CounterReport, ElementFate, GENERATE, LongForks, MutualExclusion, OutOfBounds,
    QueueAnomaly, QueueLimits, QueueReport, SetElement, SetReport, UniqueIds, bank, counter_bounds,
    eventual_counters, long_forks, mutual_exclusion, queue_contract, set_full, unique_ids,
};
pub use convergence::Divergence;
pub use durability::{lost_writes, lost_writes_at};
pub use expectation::{Evidence, Expectation, JudgedIsolation, Strain};
pub use figures::{
    ColumnPlace, Concern, CountedBy, Figure, FigureExtent, FigureSpec, FigureSymptom, FigureUnit, MeasuredTime,
    Population, Quantity, ServedByPhase, ServedCounts, Subject, figures_of_part, load_figures, mean_latency_of,
    performance_figures, served_by_phase, service_figures,
};
pub use final_state::{LiveReplicas, Replica};
pub use finding::Prefix;
pub use growing::GrowOnly;
pub use linearizable::{
    Linearizability, Refutation, Sequential, linearizable, linearizable_as_asked, linearizes, linearizes_as,
    sequential,
};
pub use liveness::{Recovery, probes};
pub use measure::BILLION;
pub use metrics::{Metrics, Quantiles};
pub use model::{Decision, Model, Register, StateEffect};
pub use models::{
    Counter, Fenced, FencedLock, Holder, KeyValue, MultiRegister, Mutex, QueueModel, Queued, Registers, StoredText,
};
pub use roles::{Declared, LEADER, RoleLimit, Together};
pub use sentence::{by_number, count as counted};
pub use series::{Histogram, Slice, Traffic, greatest, histogram, series, traffic};
pub use staleness::{Freshness, StaleRead, freshness, stale_reads};
pub use verdict::{Class, Verdict};
pub use window::{Interval, Phase, Windows};
