//! Controls that change while services run: the load of clients, and switches in the code of nodes.

use partita_kernel::{Span, Time, stable_hash_str};

use super::core::{Core, scale};
use super::readings::ReadingKind;
use super::sign::SeenSign;
use super::tally::Touch;
use super::{Context, FaultId, MESSAGES, Node, NodeId, Simulation};

/// A switch in the code of nodes, by its name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct SwitchId(u64);

impl SwitchId {
    /// The switch of this name.
    #[must_use]
    pub fn new(name: &str) -> Self {
        Self(stable_hash_str(name))
    }
}

/// What faults have changed of a node, in the order in which they began.
#[derive(Clone, Debug, Default)]
pub(crate) struct Dials {
    surges: Vec<(FaultId, u64)>,
    switches: Vec<(FaultId, SwitchId, bool)>,
    /// What the node shows of itself.
    gauges: Vec<(&'static str, u64)>,
}

/// The load of a client as its settings have it, in parts per billion.
const USUAL: u64 = 1_000_000_000;

impl Core {
    /// Sets the gauges of a process that has ended to zero. The messages of a queue without other replicas still wait on its disk.
    pub(crate) fn end_gauges(&mut self, node: NodeId) {
        let (now, is_alone) = (self.now(), self.services.values().any(|&replicas| replicas == (node.0, 1)));
        for (name, value) in &mut self.parts[node.0 as usize].dials.gauges {
            if !(is_alone && *name == MESSAGES) && std::mem::take(value) > 0 {
                self.readings.add(node, (ReadingKind::Gauge, name), now, 0);
            }
        }
    }
}

impl Simulation {
    /// The present value of a node's gauge, in a simulation that keeps its calls.
    #[doc(hidden)]
    #[must_use]
    pub fn gauge_level(&self, node: NodeId, name: &str) -> u64 {
        let gauges = &self.core.parts[node.0 as usize].dials.gauges;
        gauges.iter().find(|(other, _)| *other == name).map_or(0, |&(_, value)| value)
    }

    /// Multiplies the load of a client by a factor in billionths, from 10^9 on, until [`Self::end_surge`]. Its driver reads
    /// [`Self::load_ppb`].
    pub fn begin_surge(&mut self, fault: FaultId, client: NodeId, factor_ppb: u64) {
        self.core.part(client).dials.surges.push((fault, factor_ppb));
    }

    /// Ends what [`Self::begin_surge`] did for this fault.
    pub fn end_surge(&mut self, fault: FaultId, client: NodeId) {
        self.core.part(client).dials.surges.retain(|&(other, _)| other != fault);
    }

    /// The present load of a client in billionths of its usual one.
    #[must_use]
    pub fn load_ppb(&self, client: NodeId) -> u64 {
        let surges = &self.core.parts[client.0 as usize].dials.surges;
        surges.iter().fold(Span::from_nanos(USUAL), |load, &(_, factor)| scale(load, factor)).as_nanos()
    }

    /// Counts an operation of a client that only a surge has caused.
    pub fn touch_surge(&mut self, client: NodeId) {
        let surges = self.core.part(client).dials.surges.clone();
        surges.into_iter().for_each(|(fault, _)| self.core.touch(fault, Touch::Requests, 1));
    }

    /// Says what a client measures of itself, as [`Context::gauge`] does, if the trace of the run is kept.
    pub fn draw_gauge(&mut self, client: NodeId, name: &'static str, value: u64) {
        if self.core.trace.is_keeping() {
            self.core.readings.add(client, (ReadingKind::Gauge, name), self.core.agenda.now(), value);
        }
    }

    /// Turns a switch of a node on or off, until [`Self::end_switch`]. Of several faults the last counts.
    pub fn begin_switch(&mut self, fault: FaultId, node: NodeId, switch: SwitchId, is_on: bool) {
        self.core.part(node).dials.switches.push((fault, switch, is_on));
    }

    /// Ends what [`Self::begin_switch`] did for this fault.
    pub fn end_switch(&mut self, fault: FaultId, node: NodeId) {
        self.core.part(node).dials.switches.retain(|&(other, ..)| other != fault);
    }
}

impl<N: Node> Context<'_, N> {
    /// Says what this node measures of itself, such as how many requests wait. Faults can start when it rises above a value.
    #[inline]
    pub fn gauge(&mut self, name: &'static str, value: u64) {
        if self.core.lookouts.watches_gauges() || self.core.readings.are_kept() {
            self.set_gauge(name, value);
        }
    }

    fn set_gauge(&mut self, name: &'static str, value: u64) {
        let gauges = &mut self.core.part(self.me).dials.gauges;
        let before = match gauges.iter_mut().find(|(other, _)| *other == name) {
            Some((_, known)) => std::mem::replace(known, value),
            None => {
                gauges.push((name, value));
                0
            }
        };
        if before != value {
            self.core.readings.add(self.me, (ReadingKind::Gauge, name), self.core.agenda.now(), value);
            self.core.show(self.me, SeenSign::Gauge(name, before, value));
        }
    }

    /// This node's monotonic clock, if what the node shows is drawn, since the trace of the run is kept. Nothing else that it does may depend
    /// on that.
    #[must_use]
    pub fn drawn_at(&self) -> Option<Time> {
        self.core.trace.is_keeping().then(|| self.core.monotonic(self.me))
    }

    /// Whether a switch is on; `usual` if no operator has turned it. It keeps its position when the process starts again.
    pub fn is_on(&mut self, switch: SwitchId, usual: bool) -> bool {
        let switches = &self.core.part(self.me).dials.switches;
        let mut turned = switches.iter().rev().filter(|&&(_, other, _)| other == switch).copied();
        let Some((fault, _, is_on)) = turned.next() else { return usual };
        let otherwise = turned.next().map_or(usual, |(.., was_on)| was_on);
        self.core.touch(fault, Touch::Work, u64::from(is_on != otherwise));
        is_on
    }
}
