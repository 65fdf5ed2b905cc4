//! Every single value of the measures, for charts and for users. A run keeps them only if it keeps its calls or its trace.

use std::collections::{BTreeMap, BTreeSet};

use partita_kernel::{Gather, Time};

use crate::{NodeId, Simulation};

/// Series of measured values, by node and name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Readings {
    series: Option<BTreeMap<(NodeId, &'static str), Series>>,
    /// The number of values in all series.
    count: u64,
}

#[derive(Clone, Debug)]
struct Series {
    kind: ReadingKind,
    values: Vec<(Time, u64)>,
}

/// The meaning of a reading.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ReadingKind {
    /// The new level of a gauge.
    Gauge,
    /// A duration.
    Span,
    /// The occurrence of an event.
    Event,
}

impl Readings {
    pub(crate) fn keep(&mut self) {
        self.series = Some(BTreeMap::new());
    }

    #[inline]
    pub(crate) fn add(&mut self, node: NodeId, what: (ReadingKind, &'static str), now: Time, value: u64) {
        if self.series.is_some() {
            self.push(node, what, (now, value));
        }
    }

    #[cold]
    fn push(&mut self, node: NodeId, (kind, name): (ReadingKind, &'static str), reading: (Time, u64)) {
        let series = self.series.get_or_insert_default().entry((node, name));
        series.or_insert_with(|| Series { kind, values: Vec::new() }).values.push(reading);
        self.count += 1;
    }

    pub(crate) const fn count(&self) -> u64 {
        self.count
    }

    pub(crate) fn clear(&mut self) {
        self.series.iter_mut().for_each(BTreeMap::clear);
        self.count = 0;
    }
}

/// The name of a measure: the time that a request or message has waited in one queue.
pub const WAITED: &str = "waited";

/// The count of the requests that had to wait. Its figure is their share of all requests.
pub const WAITING_SHARE: &str = "waiting_share";

/// The name of a counter: requests whose callers timed out while they were being processed.
pub const EXPIRED_AT_WORK: &str = "expired_while_working";

/// The name of a gauge: the number of requests at a node.
pub const REQUESTS: &str = "requests";

/// The name of a gauge: the number of waiting requests.
pub const WAITING: &str = "waiting";

/// The name of a gauge: the number of unfinished messages.
pub const MESSAGES: &str = "messages";

/// The name of a gauge: how many events wait for a node that is busy or paused.
pub const RUN_QUEUE: &str = "waiting_for_processor";

/// The name of a gauge: the number of computations that wait for a core.
pub const FOR_CORE: &str = "waiting_for_core";

/// The name of a gauge: the number of a node's own calls that wait for a pool, a bulkhead, another guard or a lock.
pub(crate) const FOR_PLACE: &str = "waiting_for_place";

/// The name of a reading: the core time of each computation, recorded at its end.
pub const COMPUTED: &str = "computed";

impl Simulation {
    /// Frees the readings so far. Each gauge begins again with its present value.
    pub fn restart_readings(&mut self) {
        let now = self.now();
        let readings = &mut self.core.readings;

        readings.count = 0;
        for Series { kind, values } in readings.series.iter_mut().flat_map(BTreeMap::values_mut) {
            let present = values.pop().filter(|_| *kind == ReadingKind::Gauge);
            values.clear();
            values.extend(present.map(|(_, value)| (now, value)));
            readings.count += values.len() as u64;
        }
    }

    /// Returns the names of the gauges that any of these nodes has set.
    pub fn gauges(&self, nodes: &[NodeId]) -> BTreeSet<&'static str> {
        let series = self.core.readings.series.iter().flatten();
        let gauges = series.filter(|((node, _), series)| series.kind == ReadingKind::Gauge && nodes.contains(node));
        gauges.map(|(&(_, name), _)| name).gather()
    }

    /// Returns a node's readings of one name, in chronological order: each change of a gauge
    /// ([`Context::gauge`](crate::Context::gauge)), each duration ([`Context::measure`](crate::Context::measure), in
    /// nanoseconds), each [computation](COMPUTED), or each increment of a counter ([`Context::count`](crate::Context::count)).
    /// It is empty unless the simulation keeps its calls or its trace.
    pub fn readings(&self, node: NodeId, name: &'static str) -> &[(Time, u64)] {
        let series = self.core.readings.series.as_ref();
        series.and_then(|series| series.get(&(node, name))).map_or(&[], |series| series.values.as_slice())
    }
}
