//! The start of a fault: at an instant, or when nodes and clients do something.
//!
//! A triggered fault takes effect a nanosecond after its cause. In the resolved plan it is a fault at that instant,
//! which needs no trigger.
//! The host schedules the same token as for a fault at that instant, so a run and its replay have one trace.

use partita_host::{Lookout, NodeSet, Sign, Simulation};
use partita_kernel::{EventClass, Span, Time};

/// When a fault starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Start {
    /// At this instant.
    At(Time),
    /// After this event.
    When(Trigger),
}

/// The event that a fault waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trigger {
    /// The event.
    pub sign: Sign,
    /// At a replica of this service; `None`: anywhere.
    pub of: Option<String>,
    /// Which of these events, counted from 1. Zero never happens.
    pub times: u64,
    /// The fault starts before this instant, or not at all.
    pub until: Time,
}

impl Start {
    /// The instant, if there is one.
    pub const fn instant(&self) -> Option<Time> {
        match self {
            Self::At(at) => Some(*at),
            Self::When(_) => None,
        }
    }
}

impl Trigger {
    /// The event for the host to watch, which it reports by a token of `class`.
    pub(super) fn lookout(&self, simulation: &Simulation, class: EventClass) -> Lookout {
        let at: NodeSet = match &self.of {
            Some(service) => simulation.replicas(service).collect(),
            None => simulation.nodes().collect(),
        };
        let window = Time::ZERO..self.until;
        Lookout { sign: self.sign.clone(), at, times: self.times, window, delay: Span::ZERO, class }
    }
}
