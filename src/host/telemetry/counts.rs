//! Counters of nodes and clients. They are not part of the trace, so counting costs little and changes no run.

use partita_kernel::{Span, Time};

use crate::telemetry::measures::WHOLE_RUN;
use crate::telemetry::readings::{ReadingKind, WAITED};
use crate::{Context, Node, NodeId, Simulation};

impl<N: Node> Context<'_, N> {
    /// Increments a counter of this node, such as cache hits, for the figures of the run.
    pub fn count(&mut self, name: &'static str) {
        self.core.add(self.me, name, 1);
        self.core.attribute_count(name);
        let now = self.core.agenda.now();
        self.core.readings.add(self.me, (ReadingKind::Event, name), now, 1);
    }

    /// Adds to a [count](Self::count). Adding zero makes it a figure of the run, even if nothing is ever counted.
    pub fn count_many(&mut self, name: &'static str, amount: u64) {
        self.core.add(self.me, name, amount);
    }

    /// Adds to a total time for the figures of the run. Its name begins with `share_in_`, and it is reported as a share of the
    /// time of all requests.
    pub fn spend(&mut self, name: &'static str, time: Span) {
        self.core.add(self.me, name, time.as_nanos());
    }

    /// Records a duration that ends now. The figures of the run have the maximum.
    pub fn measure(&mut self, name: &'static str, span: Span) {
        self.core.measure(self.me, name, span);
        if name == WAITED {
            let since = Time::from_nanos(self.core.now().as_nanos().saturating_sub(span.as_nanos()));
            self.core.add_time_in_line(self.me, since);
        }
    }
}

impl Simulation {
    /// Increments a counter of a node or client, as [`Context::count`] does.
    pub fn count(&mut self, node: NodeId, name: &'static str) {
        self.core.add(node, name, 1);
    }

    /// Adds to a count of a node or client. Adding zero makes it a figure of the run.
    pub fn add_to_count(&mut self, node: NodeId, name: &'static str, amount: u64) {
        self.core.add(node, name, amount);
    }

    /// Adds up a time for a node or client, as [`Context::spend`] does.
    pub fn spend(&mut self, node: NodeId, name: &'static str, time: Span) {
        self.core.add(node, name, time.as_nanos());
    }

    /// Returns the counters, by node and name.
    pub fn counts(&self) -> impl Iterator<Item = (NodeId, &'static str, u64)> + '_ {
        let of = |node| self.counts_in(node, WHOLE_RUN).into_iter().map(move |(name, count)| (node, name, count));
        self.nodes().flat_map(of)
    }
}
