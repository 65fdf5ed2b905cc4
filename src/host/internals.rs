//! The facilities of the host that only Partita's own services need.
//!
//! A method of [`Context`] is promised to users for good. A method of [`Internals`] is not, so whatever a built-in service newly needs
//! of the host goes there, in the file of its subject. The built-in stores keep to the documented API.

use crate::core::Core;
use crate::{Context, Node, NodeId};

/// The private facilities of the host, on behalf of one node.
pub struct Internals<'a> {
    pub(crate) core: &'a mut Core,
    pub(crate) me: NodeId,
}

impl Internals<'_> {
    /// Returns the number of earlier starts of this node.
    pub fn incarnation(&mut self) -> u64 {
        self.core.part(self.me).incarnation
    }

    /// Returns the time of the simulation, which no clock fault changes.
    pub fn true_time(&self) -> partita_kernel::Time {
        self.core.now()
    }

    /// Returns the name of this node's service.
    pub fn service_name(&self) -> &str {
        let own = self.core.services.iter().find(|&(_, &(first, count))| (first..first + count).contains(&self.me.0));
        own.map_or("", |(name, _)| name)
    }
}

#[doc(hidden)]
impl<N: Node> Context<'_, N> {
    /// Returns the facilities for built-in services.
    pub const fn internals(&mut self) -> Internals<'_> {
        Internals { core: self.core, me: self.me }
    }
}
