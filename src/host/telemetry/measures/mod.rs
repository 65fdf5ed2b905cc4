//! Measures: accumulators that the host updates as things happen, from time 0. They are not part of the trace, and change no run.
//!
//! Triggers and the autoscaler read them live. Figures and expectations read them through a window. For that, the driver divides
//! the run into periods wherever a window can start or end, and each accumulator keeps one value for each period. So their memory
//! grows with the number of faults and of changes of the load, and not with the number of requests.

mod abandoned;
mod cache_reads;
mod calls;
mod deliveries;
mod gauges;
mod level;
mod load;
mod occupancy;
mod periods;
mod places;
mod waits;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use partita_kernel::{Span, Table, Time};

pub use self::cache_reads::{CACHE_HITS, CACHE_MISSES, CacheCorrections};
pub use self::calls::CallCounts;
pub use self::load::ReplicaLoad;
pub use self::occupancy::Occupancy;
pub(crate) use self::periods::{TimeWindow, WHOLE_RUN};
pub use self::waits::MessageEvent;

use self::abandoned::AbandonedWork;
use self::cache_reads::CacheReads;
use self::calls::CallMeasures;
use self::deliveries::Delivery;
use self::gauges::NodeGauge;
use self::level::TimeWeighted;
use self::occupancy::{Jobs, Replay};
use self::periods::{ByPeriod, Periods};
use self::waits::TrackedMessages;
use crate::core::Core;
use crate::telemetry::readings::ReadingKind;
use crate::{CallId, NodeId, Simulation};

/// The measures of all nodes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Accumulators {
    periods: Periods,
    /// How long after the start or end of a fault further periods start.
    graces: [Span; 2],
    /// The time from which the last work of each node is noted.
    notes_work_from: Option<Time>,
    /// How many faults of single messages have started their periods.
    message_faults: usize,
    /// By node; a node that has measured nothing has none.
    nodes: Vec<Option<Box<NodeAccumulators>>>,
    /// By the index of a service that tracks its messages.
    messages: BTreeMap<u32, TrackedMessages>,
    /// The polls whose answer is on its way with a message, and that message.
    deliveries: Table<CallId, Delivery>,
    calls: Option<CallMeasures>,
    cache_reads: CacheReads,
    abandoned: AbandonedWork,
    /// The requests and queued messages that all nodes have now.
    unfinished: u64,
}

/// The longest duration that began in a period, and when.
type Longest = Option<(Span, Reverse<Time>)>;

#[derive(Clone, Debug, Default)]
struct NodeAccumulators {
    counts: Vec<(&'static str, ByPeriod<u64>)>,
    durations: Vec<(&'static str, ByPeriod<Longest>)>,
    gauges: Vec<(&'static str, NodeGauge)>,
    /// The handlers and computations that are running.
    busy: TimeWeighted,
    /// The last time at which a request or a call ended at the node, with the integral of `busy` until then.
    last_work: ByPeriod<(Time, u128)>,
    /// The sum of the gauges of the lines for the node itself.
    line: TimeWeighted,
    /// That sum plus the waits for places; `None` before the first such wait.
    line_with_places: Option<TimeWeighted>,
    /// The starts of the open waits for places.
    place_waits: BTreeMap<u64, Time>,
    /// The total time of the waits that have ended.
    time_in_line: ByPeriod<Span>,
    /// The starts of the waits that the node has announced.
    waits: BTreeMap<u64, Time>,
    sent: ByPeriod<CallCounts>,
    received: ByPeriod<CallCounts>,
    cache_corrections: ByPeriod<CacheCorrections>,
    /// When the cache first stored an object.
    first_fill: Option<Time>,
    jobs: Jobs,
    replay: Replay,
}

/// The place of a name among the few accumulators of a node. A name nearly always has the same address, which is quicker to compare.
#[inline]
fn place_of<T>(all: &[(&'static str, T)], name: &str) -> Option<usize> {
    all.iter().position(|(other, _)| std::ptr::eq(*other, name)).or_else(|| place_by_text(all, name))
}

#[cold]
fn place_by_text<T>(all: &[(&'static str, T)], name: &str) -> Option<usize> {
    all.iter().position(|(other, _)| *other == name)
}

/// The accumulator of a name, which is added if it is new.
fn named<'a, T: Default>(all: &'a mut Vec<(&'static str, T)>, name: &'static str) -> &'a mut T {
    let place = place_of(all, name).unwrap_or_else(|| {
        all.push((name, T::default()));
        all.len() - 1
    });
    &mut all[place].1
}

fn find<'a, T>(all: &'a [(&'static str, T)], name: &str) -> Option<&'a T> {
    place_of(all, name).map(|place| &all[place].1)
}

impl Accumulators {
    fn node(&self, node: NodeId) -> Option<&NodeAccumulators> {
        self.nodes.get(node.0 as usize)?.as_deref()
    }

    #[inline]
    fn node_mut(&mut self, node: NodeId) -> (&mut NodeAccumulators, &Periods) {
        if self.node(node).is_none() {
            self.add_node(node);
        }
        (self.nodes[node.0 as usize].as_mut().expect("it was added"), &self.periods)
    }

    #[cold]
    fn add_node(&mut self, node: NodeId) {
        let index = node.0 as usize;
        self.nodes.resize_with(self.nodes.len().max(index + 1), || None);
        self.nodes[index] = Some(Box::default());
    }

    fn split_at_fault(&mut self, at: Time) {
        self.periods.split(at);
        for grace in self.graces {
            self.periods.split(at + grace);
        }
    }

    pub(crate) const fn unfinished(&self) -> u64 {
        self.unfinished
    }

    /// The counts of a node in a window, by name.
    pub(crate) fn counts(&self, node: NodeId, window: TimeWindow<'_>) -> BTreeMap<&'static str, u64> {
        let counts = self.node(node).into_iter().flat_map(|node| &node.counts);
        counts.map(|(name, count)| (*name, count.within(&self.periods, window).sum())).collect()
    }

    /// The longest durations that began at a node in a window, by name.
    pub(crate) fn longest(&self, node: NodeId, window: TimeWindow<'_>) -> BTreeMap<&'static str, Span> {
        let longest = |durations: &ByPeriod<Longest>| {
            durations.within(&self.periods, window).flatten().max().map_or(Span::ZERO, |&(span, _)| span)
        };
        let durations = self.node(node).into_iter().flat_map(|node| &node.durations);
        durations.map(|(name, durations)| (*name, longest(durations))).collect()
    }
}

impl Core {
    /// The present period. Every update of an accumulator asks for it first.
    #[inline]
    fn period(&mut self) -> u32 {
        if self.network.faults.times_met().len() != self.measures.message_faults {
            self.split_at_message_faults();
        }
        self.measures.periods.advance(self.agenda.now())
    }

    /// Starts periods at the single-message faults that were triggered. No token announces them, but nothing has been measured
    /// since.
    #[cold]
    fn split_at_message_faults(&mut self) {
        let met = self.network.faults.times_met();
        self.measures.message_faults = met.len();
        met.for_each(|at| self.measures.split_at_fault(at));
    }

    /// Raises a count of a node to a total, unless it is there already.
    pub(crate) fn raise_count(&mut self, node: NodeId, name: &'static str, total: u64) {
        let count = self.measures.node(node).and_then(|node| find(&node.counts, name));
        let known = count.map(|count| count.within(&self.measures.periods, WHOLE_RUN).sum::<u64>());
        if known < Some(total) {
            self.add(node, name, total - known.unwrap_or(0));
        }
    }

    /// Adds to a count of a node.
    pub(crate) fn add(&mut self, node: NodeId, name: &'static str, amount: u64) {
        let period = self.period();
        let count = named(&mut self.measures.node_mut(node).0.counts, name).at(period);
        *count = count.saturating_add(amount);
    }

    /// Measures a duration that ends now. It belongs to the period in which it began.
    pub(crate) fn measure(&mut self, node: NodeId, name: &'static str, span: Span) {
        self.period();
        let now = self.now();
        let start = Time::from_nanos(now.as_nanos().saturating_sub(span.as_nanos()));
        let (accumulators, periods) = self.measures.node_mut(node);
        let longest = named(&mut accumulators.durations, name).at(periods.of(start));
        *longest = Some((span, Reverse(start))).max(*longest);
        self.readings.add(node, (ReadingKind::Span, name), now, span.as_nanos());
    }
}

impl Simulation {
    /// Starts periods at these instants, and sets the delays after the start or end of a fault at which further ones start.
    pub fn plan_periods(&mut self, starts: &[Time], graces: [Span; 2]) {
        self.core.measures.graces = graces;
        starts.iter().for_each(|&at| self.core.measures.periods.split(at));
    }

    /// Starts a period now.
    pub fn start_period(&mut self) {
        self.core.measures.periods.split(self.core.agenda.now());
    }

    /// Starts a period now, because a fault starts or ends, and another one after each grace time.
    pub fn split_period(&mut self) {
        self.core.measures.split_at_fault(self.core.agenda.now());
    }

    /// What a node has counted in a window, by name. A name that was counted only at other times has zero.
    pub fn counts_in(&self, node: NodeId, window: TimeWindow<'_>) -> BTreeMap<&'static str, u64> {
        self.core.measures.counts(node, window)
    }

    /// The longest durations that began at a node in a window, by name.
    pub fn longest_in(&self, node: NodeId, window: TimeWindow<'_>) -> BTreeMap<&'static str, Span> {
        self.core.measures.longest(node, window)
    }
}
