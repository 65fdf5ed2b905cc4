//! Controls that change while services run: the load of clients, and switches in the code of nodes.

use partita_kernel::{Span, Time, stable_hash_str};

use crate::core::scale;
use crate::telemetry::tally::Touch;
use crate::{Context, FaultId, InjectedErrors, Node, NodeId, Simulation};

/// The id of a feature switch in the code of nodes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct SwitchId(u64);

impl SwitchId {
    /// The switch of this name.
    pub fn new(name: &str) -> Self {
        Self(stable_hash_str(name))
    }
}

/// The surges, switches and errors that faults have set at a node, in the order in which they began.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeOverrides {
    surges: Vec<(FaultId, u64)>,
    switches: Vec<(FaultId, SwitchId, bool)>,
    pub(crate) errors: Vec<(FaultId, InjectedErrors)>,
}

/// The load of a client as its settings have it, in parts per billion.
const USUAL: u64 = 1_000_000_000;

impl Simulation {
    /// Multiplies the load of a client by a factor in parts per billion, at least 10^9, until [`Self::end_surge`]. Its driver
    /// reads [`Self::load_ppb`].
    pub fn begin_surge(&mut self, fault: FaultId, client: NodeId, factor_ppb: u64) {
        self.core.part(client).overrides.surges.push((fault, factor_ppb));
    }

    /// Ends what [`Self::begin_surge`] did for this fault.
    pub fn end_surge(&mut self, fault: FaultId, client: NodeId) {
        self.core.part(client).overrides.surges.retain(|&(other, _)| other != fault);
    }

    /// Returns the current load of a client, in parts per billion of its usual load.
    pub fn load_ppb(&self, client: NodeId) -> u64 {
        let surges = &self.core.parts[client.0 as usize].overrides.surges;
        surges.iter().fold(Span::from_nanos(USUAL), |load, &(_, factor)| scale(load, factor)).as_nanos()
    }

    /// Counts an operation of a client that only a surge has caused.
    pub fn touch_surge(&mut self, client: NodeId) {
        let surges = self.core.part(client).overrides.surges.clone();
        surges.into_iter().for_each(|(fault, _)| self.core.touch(fault, Touch::Requests, 1));
    }

    /// Turns a switch of a node on or off, until [`Self::end_switch`]. Of several faults the latest applies.
    pub fn begin_switch(&mut self, fault: FaultId, node: NodeId, switch: SwitchId, is_on: bool) {
        self.core.part(node).overrides.switches.push((fault, switch, is_on));
    }

    /// Ends what [`Self::begin_switch`] did for this fault.
    pub fn end_switch(&mut self, fault: FaultId, node: NodeId) {
        self.core.part(node).overrides.switches.retain(|&(other, ..)| other != fault);
    }
}

impl<N: Node> Context<'_, N> {
    /// Returns this node's monotonic clock if the trace is kept, for values that are only displayed. The node's behaviour must
    /// not depend on it.
    #[must_use]
    pub fn drawn_at(&self) -> Option<Time> {
        self.core.trace.is_keeping().then(|| self.core.monotonic(self.me))
    }

    /// Whether a switch is on; `usual` if no operator has set it. A switch keeps its position across restarts.
    pub fn is_on(&mut self, switch: SwitchId, usual: bool) -> bool {
        let switches = &self.core.part(self.me).overrides.switches;
        let mut turned = switches.iter().rev().filter(|&&(_, other, _)| other == switch).copied();
        let Some((fault, _, is_on)) = turned.next() else { return usual };
        let otherwise = turned.next().map_or(usual, |(.., was_on)| was_on);
        self.core.touch(fault, Touch::Work, u64::from(is_on != otherwise));
        is_on
    }
}
