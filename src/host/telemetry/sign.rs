//! Signs: the actions of nodes and clients that a triggered fault waits for.

use std::ops::Range;

use partita_kernel::{EventClass, Span, Time};

use crate::core::Core;
use crate::{NodeId, NodeSet, Simulation, Tag};

/// An observable event that can trigger a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sign {
    /// A node declares this role ([`crate::Context::role`]), in any epoch.
    Role(String),
    /// A node adds this note ([`crate::Context::note`]).
    Note(String),
    /// A node reaches the rare path of this name ([`crate::Context::reached`]).
    Reached(String),
    /// A node begins to handle a message of this kind ([`crate::Message::kind`]).
    Message(String),
    /// A client receives a positive or a definite negative reply.
    Acknowledgement,
    /// A gauge of a node ([`crate::Context::gauge`]) rises above a value.
    Above {
        /// The name of the gauge.
        gauge: String,
        /// The value.
        value: u64,
    },
    /// A replica handles an event of this kind, such as a request or the end of a disk operation.
    Handler(Tag),
}

/// A trigger: an event to watch for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lookout {
    /// The event.
    pub sign: Sign,
    /// The nodes or clients at which it counts.
    pub at: NodeSet,
    /// The number of occurrences that fire the trigger; at least 1.
    pub times: u64,
    /// The times at which its token may be due. Other events do not count.
    pub window: Range<Time>,
    /// The time from the event to its token, which is raised to a nanosecond.
    pub delay: Span,
    /// The class of the token that reports it.
    pub class: EventClass,
}

/// A sign as it happens.
#[derive(Clone, Copy, Debug)]
pub(crate) enum SeenSign<'a> {
    Role(&'a str),
    Note(&'a str),
    Reached(&'a str),
    Message(&'a str),
    Acknowledgement,
    /// A gauge, and its values before and now.
    Gauge(&'a str, u64, u64),
    Handler(Tag),
}

impl Sign {
    fn is(&self, seen: SeenSign<'_>) -> bool {
        match (self, seen) {
            (Self::Role(wanted), SeenSign::Role(seen))
            | (Self::Note(wanted), SeenSign::Note(seen))
            | (Self::Reached(wanted), SeenSign::Reached(seen))
            | (Self::Message(wanted), SeenSign::Message(seen)) => wanted == seen,
            (Self::Acknowledgement, SeenSign::Acknowledgement) => true,
            (Self::Handler(wanted), SeenSign::Handler(seen)) => *wanted == seen,
            (Self::Above { gauge, value }, SeenSign::Gauge(seen, before, now)) => {
                gauge == seen && before <= *value && now > *value
            }
            _ => false,
        }
    }
}

/// The shortest delay from an event to the fault that it triggers.
const REACTION: Span = Span::from_nanos(1);

/// The armed triggers of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct TriggerWatches {
    waiting: Vec<AwaitedSign>,
    /// The triggers that have fired and were not collected yet, each with the time of its token.
    fired: Vec<(usize, Time)>,
    /// The distinct kinds of message that triggers still wait for. Other messages are checked only against this list.
    kinds: Vec<String>,
    /// Whether a gauge trigger is pending.
    watches_gauges: bool,
    watches_handlers: bool,
}

#[derive(Clone, Debug)]
struct AwaitedSign {
    lookout: Lookout,
    /// The number of occurrences that are still missing.
    missing: u64,
    firing_node: Option<NodeId>,
}

impl TriggerWatches {
    /// Arms a trigger, and returns its number.
    fn add(&mut self, lookout: Lookout) -> usize {
        self.waiting.push(AwaitedSign { missing: lookout.times, lookout, firing_node: None });
        self.watch_for(self.waiting.len() - 1);
        self.waiting.len() - 1
    }

    /// Counts a sign, and returns the time and class of a token for each trigger that it fires.
    pub(crate) fn see(&mut self, now: Time, node: NodeId, sign: SeenSign<'_>) -> Vec<(Time, EventClass)> {
        let mut tokens = Vec::new();
        for (number, awaited) in self.waiting.iter_mut().enumerate().filter(|(_, awaited)| awaited.missing > 0) {
            let lookout = &awaited.lookout;
            let at = now + lookout.delay.max(REACTION);
            if lookout.window.contains(&at) && lookout.at.contains(node) && lookout.sign.is(sign) {
                awaited.missing -= 1;
                if awaited.missing == 0 {
                    awaited.firing_node = Some(node);
                    self.fired.push((number, at));
                    tokens.push((at, lookout.class));
                }
            }
        }

        if !tokens.is_empty() {
            self.list_kinds();
        }
        tokens
    }

    /// Whether any trigger waits for a gauge.
    pub(crate) const fn watches_gauges(&self) -> bool {
        self.watches_gauges
    }

    /// Whether any trigger waits for a [`Sign::Handler`].
    pub(crate) const fn watches_handlers(&self) -> bool {
        self.watches_handlers
    }

    fn list_kinds(&mut self) {
        self.kinds.clear();
        self.watches_gauges = false;
        self.watches_handlers = false;
        (0..self.waiting.len()).for_each(|number| self.watch_for(number));
    }

    /// Lets the frequent events through that a trigger still waits for.
    fn watch_for(&mut self, number: usize) {
        let awaited = &self.waiting[number];
        match &awaited.lookout.sign {
            _ if awaited.missing == 0 => {}
            Sign::Message(kind) if !self.kinds.contains(kind) => self.kinds.push(kind.clone()),
            Sign::Above { .. } => self.watches_gauges = true,
            Sign::Handler(_) => self.watches_handlers = true,
            Sign::Role(_) | Sign::Note(_) | Sign::Reached(_) | Sign::Message(_) | Sign::Acknowledgement => {}
        }
    }

    /// Whether any observer waits for messages of some kind.
    #[inline]
    pub(crate) const fn are_for_messages(&self) -> bool {
        !self.kinds.is_empty()
    }

    /// Whether any observer waits for messages of this kind.
    pub(crate) fn are_for_kind(&self, kind: &str) -> bool {
        self.kinds.iter().any(|wanted| wanted == kind)
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Returns the triggers that have fired since the last call.
    pub(crate) fn collect(&mut self) -> Vec<(usize, Time)> {
        std::mem::take(&mut self.fired)
    }

    /// Disarms all triggers.
    pub(crate) fn clear(&mut self) {
        *self = Self::default();
    }
}

impl Core {
    /// Passes a sign to the armed triggers, and schedules a token for each that fires.
    #[cold]
    pub(crate) fn show(&mut self, node: NodeId, sign: SeenSign<'_>) {
        if self.lookouts.is_empty() {
            return;
        }
        for (at, class) in self.lookouts.see(self.agenda.now(), node, sign) {
            self.schedule_token(at, class, 0);
        }
    }
}

impl Simulation {
    /// Arms a trigger and returns its number. After it has fired, a token 0 of its class is due, and [`Self::signs`]
    /// reports it.
    pub fn look_out(&mut self, lookout: Lookout) -> usize {
        self.core.lookouts.add(lookout)
    }

    /// Returns the triggers that have fired since the last call: the number of each, and the time of its token.
    pub fn signs(&mut self) -> Vec<(usize, Time)> {
        self.core.lookouts.collect()
    }

    /// Disarms all triggers.
    pub fn stop_looking_out(&mut self) {
        self.core.lookouts.clear();
    }

    /// Returns the node at which a trigger has fired.
    pub fn firing_node(&self, trigger: usize) -> Option<NodeId> {
        self.core.lookouts.waiting.get(trigger)?.firing_node
    }
}
