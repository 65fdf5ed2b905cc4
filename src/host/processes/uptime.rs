//! The periods in which a node's process was down or paused.

use partita_kernel::{Span, Time};

use crate::core::Core;
use crate::{NodeId, Simulation};

/// The state of a process.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ProcessCondition {
    Running,
    Paused,
    Down,
}

impl Core {
    /// Records the state of a node's process after something that may have changed it.
    pub(crate) fn note_process_state(&mut self, node: NodeId) {
        let (now, is_up) = (self.now(), self.state(node).is_up);
        let part = self.part(node);
        let state = match (is_up, part.run.pauses.is_empty()) {
            (false, _) => ProcessCondition::Down,
            (true, false) => ProcessCondition::Paused,
            (true, true) => ProcessCondition::Running,
        };
        part.process_states.push((now, state));
    }
}

impl Simulation {
    /// How long a node's process existed between two instants, paused or not.
    pub(crate) fn time_up(&self, node: NodeId, from: Time, to: Time) -> Span {
        self.time_in(node, from, to, |state| state != ProcessCondition::Down)
    }

    /// How long a node's process was neither down nor paused between two instants.
    pub fn time_responsive(&self, node: NodeId, from: Time, to: Time) -> Span {
        self.time_in(node, from, to, |state| state == ProcessCondition::Running)
    }

    /// Whether a node's process is neither down nor paused.
    pub fn is_responsive(&self, node: NodeId) -> bool {
        self.is_up(node) && self.core.parts[node.0 as usize].run.pauses.is_empty()
    }

    /// Returns the first time from an instant on at which a node's process went down.
    pub fn next_death(&self, node: NodeId, from: Time) -> Option<Time> {
        let changes = &self.core.parts[node.0 as usize].process_states;
        let later = &changes[changes.partition_point(|&(at, _)| at < from)..];
        later.iter().find(|(_, state)| *state == ProcessCondition::Down).map(|&(at, _)| at)
    }

    fn time_in(&self, node: NodeId, from: Time, to: Time, counts: impl Fn(ProcessCondition) -> bool) -> Span {
        let (changes, to) = (&self.core.parts[node.0 as usize].process_states, to.min(self.now()));
        let first = changes.partition_point(|&(at, _)| at <= from);
        let mut current = (from, first.checked_sub(1).map_or(ProcessCondition::Running, |before| changes[before].1));
        let mut total = Span::ZERO;
        for &next in changes[first..].iter().take_while(|&&(at, _)| at < to).chain([&(to, ProcessCondition::Down)]) {
            let (since, state) = std::mem::replace(&mut current, next);
            if counts(state) {
                total = total + next.0.since(since);
            }
        }
        total
    }
}
