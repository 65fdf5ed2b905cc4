//! Layer 7: experiments with many runs. It is the only layer with threads below the command line.
//!
//! This layer has no way of its own to run a scenario: everything goes through [`partita_scenario::Scenario::run`].
//! Files and progress output belong to the command line.

mod corpus;
mod coverage;
mod crash_points;
mod detail;
mod determinism;
pub mod endless_code;
mod exhaustive;
mod figures;
mod hunt;
mod latencies;
pub mod needed_faults;
pub mod origin;
mod over_time;
mod paired;
mod pool;
mod quantiles;
mod quiet;
mod request_cells;
mod row;
mod rows;
mod sample;
mod shrink;
mod statistics;
mod summary;
mod sweep;
mod tolerance;

pub use corpus::{CorpusEntry, Replay, ReplayOutcome, merge};
pub use coverage::{Coverage, Plateau, Sight};
pub use crash_points::{CrashPoint, CrashPoints, CrashPointsError, crash_points};
pub use detail::{Asked, Bucket, Detail, WithinRun};
pub use determinism::{Difference, check_determinism, first_difference, recheck, repeat_in_full, repeat_once};
pub use exhaustive::{DeviationLevel, Exhaustive, Exploration, ExploreError, Extent, FoundFailure};
pub use figures::{FigureMean, figure_means};
pub use latencies::{Counts, Latencies, histogram_log};
pub use over_time::{Moment, over_time};
pub use paired::{Paired, PairedFigure};
pub use quiet::{caught, quietly};
pub use row::{Failure, Measure, Row, Unit, figure_columns};
pub use rows::{RowIter, Rows};
pub use sample::mean;
pub use shrink::{ShrinkError, Shrinking, Shrunk, Size, shrink};
pub use statistics::{Estimate, PairedCounts, batch_interval, observations_for_width, rate, trials_for_width};
pub use summary::{FailureGroup, Summary, pooled};
pub use sweep::{Discord, GridPoint, Shard, Sweep, SweepError};
pub use tolerance::{Endurance, Scale, Search, SequentialTest, TestedPoint, ToleranceResult, Trial};
pub use {hunt::Hunt, pool::Pool, row::figure_name, shrink::IrrelevantPart};
