//! The clocks that `partita-std` hands to the standard library, and the thread that it gives to each run.

use std::cell::Cell;
use std::sync::OnceLock;

use crate::clocks::clock_faults::ClockInfluence;
use crate::core::Core;
use crate::{End, NodeId, Touch};

/// A handler that reads a clock more often than this is waiting for time to pass.
const MOST_READINGS: u64 = 10_000_000;

/// Each further reading is this many nanoseconds later, so that such a handler returns.
const LEAP: u64 = 1_000_000_000;

/// Calls a run, given its seed, on a fresh thread.
pub type Isolation = fn(u64, &mut (dyn FnMut() + Send));

/// Returns the isolation of `partita-std`, or `None` where its hooks do not work.
pub type FindIsolation = fn() -> Option<Isolation>;

/// Calls a run, and returns the names of the statics that it has changed.
type StaticsWatch = fn(&mut dyn FnMut()) -> Vec<String>;

static ISOLATION: OnceLock<Isolation> = OnceLock::new();
static STATICS_WATCH: OnceLock<StaticsWatch> = OnceLock::new();

// Allocators read clocks too, so none of these allocates or has a destructor.
thread_local! {
    static IS_ISOLATED: Cell<bool> = const { Cell::new(false) };
    static MONOTONIC: Cell<AmbientClock> = const { Cell::new(AmbientClock::at(0)) };
    static WALL: Cell<AmbientClock> = const { Cell::new(AmbientClock::at(crate::WALL_EPOCH_NANOS)) };
}

#[derive(Clone, Copy)]
struct AmbientClock {
    nanos: u64,
    readings: u64,
}

impl AmbientClock {
    const fn at(nanos: u64) -> Self {
        Self { nanos, readings: 0 }
    }

    fn read(cell: &Cell<Self>) -> u64 {
        let Self { nanos, readings } = cell.get();
        cell.set(Self { nanos, readings: readings + 1 });
        nanos.saturating_add(readings.saturating_sub(MOST_READINGS).saturating_mul(LEAP))
    }

    fn take_readings(cell: &Cell<Self>) -> u64 {
        cell.replace(Self::at(cell.get().nanos)).readings
    }
}

/// The connection between runs and `partita-std`.
pub struct Ambient;

impl Ambient {
    /// Passes all later runs of this process through `isolation`.
    pub fn enable(isolation: Isolation) {
        ISOLATION.get_or_init(|| isolation);
    }

    /// Sets the function behind [`Self::statics_changed_by`].
    pub fn watch_statics_with(watch: StaticsWatch) {
        STATICS_WATCH.get_or_init(|| watch);
    }

    /// Returns the names of the statics of users and their libraries that a run changes. If nothing can watch them, it makes no run.
    pub fn statics_changed_by(mut run: impl FnMut()) -> Vec<String> {
        STATICS_WATCH.get().map(|watch| watch(&mut run)).unwrap_or_default()
    }

    /// Returns the isolation that all runs of this process get, if one is enabled.
    pub fn enabled() -> Option<Isolation> {
        ISOLATION.get().copied()
    }

    /// Makes a run: on a fresh thread if there is an isolation, and otherwise on this one.
    pub fn isolated<T: Send>(isolation: Option<Isolation>, seed: u64, run: impl FnOnce() -> T + Send) -> T {
        let mut run = Some(run);
        let mut result = None;
        let mut call = || result = run.take().map(|run| run());

        match isolation {
            Some(isolation) => isolation(seed, &mut || {
                IS_ISOLATED.set(true);
                call();
            }),
            None => call(),
        }
        result.expect("an isolation calls its run once")
    }

    /// Returns a function that gives the present clocks of this thread to the thread that calls it.
    pub fn clocks_for_other_thread() -> impl FnOnce() + Send {
        let clocks = [MONOTONIC.get(), WALL.get()];
        move || {
            IS_ISOLATED.set(true);
            MONOTONIC.set(clocks[0]);
            WALL.set(clocks[1]);
        }
    }

    /// Reads the monotonic clock of the node whose code runs; `None` outside an isolated run.
    pub fn monotonic_nanos() -> Option<u64> {
        IS_ISOLATED.get().then(|| MONOTONIC.with(AmbientClock::read))
    }

    /// Reads the wall clock of the node whose code runs; `None` outside an isolated run.
    pub fn wall_nanos() -> Option<u64> {
        IS_ISOLATED.get().then(|| WALL.with(AmbientClock::read))
    }
}

pub(crate) fn is_isolated() -> bool {
    IS_ISOLATED.get()
}

impl Core {
    /// Lets the standard library read the clocks of a node, until this is called again.
    #[inline(always)]
    pub(crate) fn lend_clocks(&self, node: NodeId) {
        if self.is_isolated {
            self.set_ambient_clocks(node);
        }
    }

    #[cold]
    fn set_ambient_clocks(&self, node: NodeId) {
        MONOTONIC.set(AmbientClock::at(self.monotonic(node).as_nanos()));
        WALL.set(AmbientClock::at(self.wall_at(node).nanos));
    }

    /// Counts the readings of the lent clocks, without which a clock fault would seem to have had no effect.
    #[inline(always)]
    pub(crate) fn count_lent_readings(&mut self, node: NodeId) {
        if self.is_isolated {
            self.take_ambient_readings(node);
        }
    }

    #[cold]
    fn take_ambient_readings(&mut self, node: NodeId) {
        let monotonic = MONOTONIC.with(AmbientClock::take_readings);
        let wall = WALL.with(AmbientClock::take_readings);
        self.touch_clocks(node, ClockInfluence::Both, Touch::ClockReadings, monotonic);
        self.touch_clocks(node, ClockInfluence::Wall, Touch::ClockReadings, wall);

        if monotonic.max(wall) > MOST_READINGS {
            let explanation = format!(
                "read the clock more than {MOST_READINGS} times without waiting for anything. Simulated time stands still while \
                 code runs, so replace that loop with a timer or a sleep."
            );
            self.ended.get_or_insert(End::Unsupported { node, explanation, summary: None });
        }
    }
}
