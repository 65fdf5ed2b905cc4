//! Contracts of objects that are not linearizable, or need not be: queues, counters, locks, unique ids, sets,
//! banks, and reads that agree on the order of writes.
//!
//! Each contract is checked by counting, without a search, and reports the operations that broke it. Nothing counts
//! as a violation if an operation of unknown outcome could explain it.

mod bank;
mod counter;
mod eventual_counter;
mod long_fork;
mod mutual_exclusion;
mod queue;
mod set_full;
#[cfg(test)]
mod tests;
mod unique_ids;

pub use bank::{BankAnomaly, BankReport, bank};
pub use counter::{CounterReport, OutOfBounds, counter_bounds};
pub(crate) use counter::{first_impossible_sum, judged_sums, on_mixed_counters};
pub use eventual_counter::eventual_counters;
pub use long_fork::{LongForks, long_forks};
pub use mutual_exclusion::{MutualExclusion, mutual_exclusion};
pub(crate) use queue::queue_account;
pub use queue::{QueueAnomaly, QueueLimits, QueueReport, queue_contract};
pub use set_full::{ElementFate, SetElement, SetReport, set_full};
pub use unique_ids::{GENERATE, UniqueIds, unique_ids};
