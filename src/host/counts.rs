//! Counters of nodes and clients. They are not part of the trace, so counting costs little and changes no run.

use partita_kernel::Span;

use super::core::Core;
use super::readings::ReadingKind;
use super::{Context, Node, NodeId, Simulation};

impl<N: Node> Context<'_, N> {
    /// Counts something that this node has done, such as an answer from a cache, for the figures of the run.
    pub fn count(&mut self, name: &'static str) {
        *self.core.counts.entry((self.me, name)).or_default() += 1;
        let now = self.core.agenda.now();
        self.core.readings.add(self.me, (ReadingKind::Event, name), now, 1);
    }

    /// Adds up a time that was spent on something, for the figures of the run. Its name begins with `share_in_`: it is told as a share of the
    /// time of all requests.
    pub fn spend(&mut self, name: &'static str, time: Span) {
        *self.core.counts.entry((self.me, name)).or_default() += time.as_nanos();
    }

    /// Measures how long something has taken, for the figures of the run: the longest time counts.
    pub fn measure(&mut self, name: &'static str, span: Span) {
        self.core.measure(self.me, name, span);
    }
}

impl Core {
    pub(crate) fn measure(&mut self, node: NodeId, name: &'static str, span: Span) {
        let longest = self.measures.entry((node, name)).or_default();
        *longest = span.max(*longest);
        self.readings.add(node, (ReadingKind::Span, name), self.agenda.now(), span.as_nanos());
    }
}

impl Simulation {
    /// Counts something for a node or client, as [`Context::count`] does.
    pub fn count(&mut self, node: NodeId, name: &'static str) {
        *self.core.counts.entry((node, name)).or_default() += 1;
    }

    /// Adds up a time for a node or client, as [`Context::spend`] does.
    pub fn spend(&mut self, node: NodeId, name: &'static str, time: Span) {
        *self.core.counts.entry((node, name)).or_default() += time.as_nanos();
    }

    /// The longest time that was measured, by node and name.
    pub fn measures(&self) -> impl Iterator<Item = (NodeId, &'static str, Span)> + '_ {
        self.core.measures.iter().map(|(&(node, name), &longest)| (node, name, longest))
    }

    /// What was counted, by node and name.
    pub fn counts(&self) -> impl Iterator<Item = (NodeId, &'static str, u64)> + '_ {
        self.core.counts.iter().map(|(&(node, name), &count)| (node, name, count))
    }
}
