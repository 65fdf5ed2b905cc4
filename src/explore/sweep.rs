//! One scenario under many seeds, at every point of a grid, on all cores.
//!
//! The runs and their results depend only on the grid and the seeds. Rows are the same for any number of threads and
//! shards, and the collector sorts them by [`Row::index`].
//!
//! Each run builds its simulation anew. That takes less than 1% of a short run, and no state leaks into the next.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::num::NonZeroU64;
use std::ops::{ControlFlow, Range};
use std::sync::atomic::{AtomicBool, Ordering};

use partita_check::Verdict;
use partita_kernel::{Draw, Span, SplitMix64};
use partita_scenario::{Folding, Needs, Run, RunError, Scenario};

use super::detail::Detail;
use super::determinism::{Difference, recheck};
use super::pool::Pool;
use super::request_cells::request_cells;
use super::row::Row;

/// A scenario at one point of the grid.
#[derive(Clone)]
pub struct GridPoint {
    /// The values set at this point: a JSON Pointer and a JSON text for each dimension.
    pub values: Vec<(String, String)>,
    /// The scenario with these values.
    pub scenario: Scenario,
}

/// Which part of a sweep is run: part `number` of `of`, counted from 1. Runs are dealt out in turn.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Shard {
    number: NonZeroU64,
    of: NonZeroU64,
}

impl Shard {
    /// The whole sweep.
    pub const WHOLE: Self = Self { number: NonZeroU64::MIN, of: NonZeroU64::MIN };

    /// Part `number` of `of`; `None` unless 1 <= `number` <= `of`.
    pub fn new(number: u64, of: u64) -> Option<Self> {
        let (number, of) = (NonZeroU64::new(number)?, NonZeroU64::new(of)?);
        (number <= of).then_some(Self { number, of })
    }

    /// Returns the shard's number and the number of shards, or `None` for the whole sweep.
    pub fn part(self) -> Option<(u64, u64)> {
        (self != Self::WHOLE).then(|| (self.number.get(), self.of.get()))
    }

    const fn has(self, index: u64) -> bool {
        index % self.of.get() == self.number.get() - 1
    }
}

/// A sweep: every seed at every point.
#[derive(Clone)]
pub struct Sweep {
    /// The grid; one point without values if nothing is varied.
    pub points: Vec<GridPoint>,
    /// The seeds.
    pub seeds: Range<u64>,
    /// The part of the sweep to run.
    pub shard: Shard,
    /// One run in n is made twice and compared in full, and so is the first run of each point, so that even a short
    /// sweep checks determinism. `None` turns rechecking off.
    pub recheck_one_in: Option<NonZeroU64>,
    /// The data to keep of each run besides its figures.
    pub detail: Detail,
    /// Whether the rows also get the cells of requests and the series of replicas, as far as `detail` asks for requests and series.
    pub is_exported: bool,
}

/// Why a sweep cannot go on.
#[derive(Debug)]
pub enum SweepError {
    /// A scenario of the grid cannot be run.
    Run(RunError),
    /// Two runs of one seed differed.
    Nondeterministic(Box<Discord>),
}

/// Two runs of one scenario and seed that are not the same.
#[derive(Debug)]
pub struct Discord {
    /// The index of the run in the sweep.
    pub index: u64,
    /// The point of the grid.
    pub point: usize,
    /// Both runs, with their traces. The first has the verdict `nondeterministic`.
    pub runs: [Run; 2],
    /// How they differ.
    pub difference: Difference,
}

impl Sweep {
    /// Returns a whole sweep without rechecks, details or exports.
    pub fn new(points: Vec<GridPoint>, seeds: Range<u64>) -> Self {
        Self {
            points,
            seeds,
            shard: Shard::WHOLE,
            recheck_one_in: None,
            detail: Detail::default(),
            is_exported: false,
        }
    }

    /// The number of runs in the whole sweep, over all shards; [`u64::MAX`] on overflow.
    pub fn len(&self) -> u64 {
        (self.points.len() as u64).saturating_mul(self.seeds_per_point())
    }

    /// How many runs this shard has.
    pub fn runs(&self) -> u64 {
        let Shard { number, of } = self.shard;
        self.len() / of + u64::from(self.len() % of >= number.get())
    }

    /// Returns the number of runs at each point.
    pub const fn seeds_per_point(&self) -> u64 {
        self.seeds.end.saturating_sub(self.seeds.start)
    }

    /// Whether there is nothing to run.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the indexes of this shard's runs, ascending.
    pub fn indexes(&self) -> impl Iterator<Item = u64> + '_ {
        (0..self.len()).filter(|&index| self.shard.has(index))
    }

    /// Makes every run of the shard that is not in `done`, and delivers the rows as they finish. It uses `jobs`
    /// threads: at least one, and fewer if the runs would together exceed a scenario's memory limit. Runs start seed
    /// by seed, each at every point, so that the points can be compared after an interruption. Stops early if
    /// `cancel` is set or `row` returns `Break`. Runs in progress still finish and are delivered, unless their
    /// scenario is [cancelled](Scenario::cancelled_by).
    ///
    /// # Errors
    /// If a scenario cannot be run, or two runs of one seed differ.
    pub fn run(
        &self,
        jobs: usize,
        done: &BTreeSet<u64>,
        cancel: &AtomicBool,
        mut row: impl FnMut(Row) -> ControlFlow<()>,
    ) -> Result<(), SweepError> {
        let has_series = self.is_exported && self.has_room_for_replica_series();
        let series_width = if has_series { self.detail.bucket_ns.map(Span::from_nanos) } else { None };
        let scenarios = self.scenarios();
        let pool = Pool::new(jobs, scenarios.iter().map(AsRef::as_ref), || cancel.load(Ordering::Relaxed));
        let indexes = (0..self.len()).map(|turn| self.in_turn(turn));
        let missing = indexes.filter(|index| self.shard.has(*index) && !done.contains(index));

        let mut errors = Vec::new();
        pool.run_unordered(
            missing,
            |index| self.one(&scenarios, index, series_width),
            |result| match result {
                Ok(finished) => row(finished),
                Err(SweepError::Run(RunError::Cancelled)) => ControlFlow::Break(()),
                Err(error) => {
                    errors.push(error);
                    ControlFlow::Break(())
                }
            },
        );

        errors.into_iter().min_by_key(SweepError::place).map_or(Ok(()), Err)
    }

    /// Returns the index of the `turn`th run to start. Runs start seed by seed, each at every point.
    fn in_turn(&self, turn: u64) -> u64 {
        let points = self.points.len() as u64;
        turn % points * self.seeds_per_point() + turn / points
    }

    /// Whether the runs of a seed are made twice. It does not depend on the grid, so that a sweep can grow.
    pub fn is_rechecked(&self, seed: u64) -> bool {
        let is_drawn = |one_in: NonZeroU64| SplitMix64::new(seed).next_u64() % one_in == 0;
        self.recheck_one_in.is_some_and(|one_in| seed == self.seeds.start || is_drawn(one_in))
    }

    /// The most buckets that all replicas together may have in the series of a sweep. Each takes about 60 bytes of memory.
    pub const MOST_REPLICA_BUCKETS: u64 = 50_000_000;

    /// Whether the series are short enough to have columns for each replica.
    pub fn has_room_for_replica_series(&self) -> bool {
        let Some(width) = self.detail.bucket_ns else { return true };
        let of_one_seed = self.points.iter().fold(0, |sum: u64, GridPoint { scenario, .. }| {
            let replicas: u64 = scenario.services().map(|(_, what)| u64::from(what.replicas())).sum();
            sum.saturating_add(scenario.duration.as_nanos().div_ceil(width.max(1)).saturating_mul(replicas))
        });
        of_one_seed.saturating_mul(self.seeds_per_point()) <= Self::MOST_REPLICA_BUCKETS
    }

    /// Returns the scenario of each point as it is run.
    pub fn scenarios(&self) -> Vec<Cow<'_, Scenario>> {
        let scenarios = self.points.iter().map(|point| &point.scenario);
        if self.detail.is_asked() {
            return scenarios.map(Cow::Borrowed).collect();
        }
        scenarios.map(|scenario| scenario.folded(Folding::FIGURES)).collect()
    }

    /// Makes the run with the given index, of one of the [`Self::scenarios`]. With a `series_width`, it samples the replicas in such
    /// buckets.
    fn one(
        &self,
        scenarios: &[Cow<'_, Scenario>],
        index: u64,
        series_width: Option<Span>,
    ) -> Result<Row, SweepError> {
        let seeds = self.seeds_per_point();
        let (point, seed) = ((index / seeds) as usize, self.seeds.start + index % seeds);
        let scenario = &*scenarios[point];
        let is_rechecked = self.is_rechecked(seed);
        let has_cells = self.is_exported && self.detail.requests;

        // Real processes show neither their load, nor their objects, nor their waits.
        let is_sampled = (has_cells || series_width.is_some()) && !scenario.has_processes();
        let needs = Needs { series: series_width, requests: has_cells, waiting_times: has_cells, ..Needs::FIGURES };
        let mut sampled_run =
            is_sampled.then(|| scenario.run_with(seed, needs)).transpose().map_err(SweepError::Run)?;
        let (replica_columns, waiting_times) = match &mut sampled_run {
            Some(run) => {
                (std::mem::take(&mut run.records.replica_columns), std::mem::take(&mut run.records.waiting_times))
            }
            None => Default::default(),
        };

        // A look at a user's own node may have side effects, so its row comes from a run without samples.
        let run = match sampled_run {
            _ if is_rechecked => rechecked_run(scenario, index, point, seed)?,
            // The record of requests would add causes to the row.
            Some(run) if !scenario.may_run_own_code() && (!has_cells || run.verdict == Verdict::Holds) => run,
            _ => scenario.measure(seed).map_err(SweepError::Run)?,
        };

        Ok(Row {
            is_rechecked,
            request_cells: if has_cells { request_cells(&run, &waiting_times) } else { Vec::new() },
            replica_columns,
            ..Row::new(index, point, &run, self.detail)
        })
    }
}

/// Makes a run twice, and returns it if both are the same.
fn rechecked_run(scenario: &Scenario, index: u64, point: usize, seed: u64) -> Result<Run, SweepError> {
    let (mut run, difference) = recheck(scenario, seed, false).map_err(SweepError::Run)?;
    let Some((second, difference)) = difference else { return Ok(run) };

    run.verdict = Verdict::Nondeterministic;
    Err(SweepError::Nondeterministic(Box::new(Discord { index, point, runs: [run, second], difference })))
}

impl SweepError {
    /// Returns the index of the run that failed. An unrunnable scenario has none, so it sorts first.
    fn place(&self) -> Option<u64> {
        match self {
            Self::Run(_) => None,
            Self::Nondeterministic(discord) => Some(discord.index),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use partita_scenario::Registry;

    fn sweep(points: usize, seeds: Range<u64>, shard: Shard) -> Sweep {
        let text = br#"{
            "version": 1, "title": "Idle", "duration": "10ms",
            "services": { "store": { "single": {} } },
            "clients": { "a": { "calls": "store", "arrivals": { "constant": "200/s" }, "operations": { "write": 1 } } }
        }"#;
        let scenario = Scenario::parse("idle.json", text, &Registry::standard()).expect("it is right");
        let point = GridPoint { values: Vec::new(), scenario };
        let recheck_one_in = NonZeroU64::new(1_000_000);
        Sweep { shard, recheck_one_in, ..Sweep::new(vec![point; points], seeds) }
    }

    /// The rows of a sweep that is stopped after `most` runs.
    fn rows(sweep: &Sweep, done: &BTreeSet<u64>, most: usize) -> BTreeMap<u64, Row> {
        let mut rows = BTreeMap::new();
        let add = |row: Row| {
            rows.insert(row.index, row);
            if rows.len() >= most { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        sweep.run(1, done, &AtomicBool::new(false), add).expect("it runs");
        rows
    }

    #[test]
    fn every_shard_makes_its_own_runs_once() {
        for of in 1..=4 {
            let shards = (1..=of).map(|number| sweep(3, 5..8, Shard::new(number, of).expect("a shard")));
            let mut all = Vec::new();
            for shard in shards {
                let done: BTreeSet<u64> = shard.indexes().take(1).collect();
                let made: BTreeSet<u64> = rows(&shard, &done, 100).into_keys().collect();
                assert!(made.is_disjoint(&done));
                assert_eq!((made.len() + done.len()) as u64, shard.runs());
                all.extend(made.into_iter().chain(done));
            }
            all.sort_unstable();
            assert_eq!(all, (0..9).collect::<Vec<_>>(), "{of} shards");
        }
    }

    /// Runs are made seed by seed, and the first run of each point is rechecked however low the recheck rate is.
    #[test]
    fn points_take_turns_and_each_is_rechecked() {
        let made = rows(&sweep(2, 5..9, Shard::WHOLE), &BTreeSet::new(), 100);
        let rechecked: Vec<_> =
            made.values().filter(|row| row.is_rechecked).map(|row| (row.point, row.seed)).collect();
        assert_eq!(rechecked, [(0, 5), (1, 5)]);
        let mut order = Vec::new();
        let note = |row: Row| {
            order.push(row.index);
            ControlFlow::Continue(())
        };
        sweep(2, 5..9, Shard::WHOLE).run(1, &BTreeSet::new(), &AtomicBool::new(false), note).expect("it runs");
        assert_eq!(order, [0, 4, 1, 5, 2, 6, 3, 7]);
    }

    /// Runs that are never made cost neither time nor memory.
    #[test]
    fn a_sweep_of_any_length_can_begin() {
        let endless = sweep(3, 0..u64::MAX, Shard::WHOLE);
        assert_eq!((endless.len(), endless.runs()), (u64::MAX, u64::MAX));
        assert!(rows(&sweep(1, 0..u64::MAX, Shard::WHOLE), &BTreeSet::new(), 2).contains_key(&1));
    }
}
