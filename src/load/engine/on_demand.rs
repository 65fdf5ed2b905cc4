//! Open loops whose operations come when the driver of the simulation asks for them, instead of at a rate.

use partita_host::{Key, NodeId, Request, Simulation};
use partita_kernel::Time;

use super::{Due, Load};
use crate::Recording;

/// A client whose mix has no wanted operation sends its last draw after this many.
const MOST_DRAWS: usize = 32;

/// The operation that a client is asked for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Wanted {
    /// The next one of its mix.
    Any,
    /// The next one that is no read.
    Write,
    /// The next one that is no read, and has this key.
    WriteTo(Key),
    /// A read, even if its mix has none.
    Read(Key),
}

impl Load {
    /// Ends the arrivals of a client that has an open loop. Call it before [`Self::schedule`].
    pub fn send_on_demand(&mut self, client: u32) {
        self.client(client).plan.stop_arrivals();
    }

    /// Plans an operation of a client that [sends on demand](Self::send_on_demand), and returns its request.
    pub fn offer(
        &mut self,
        simulation: &mut Simulation,
        client: u32,
        at: Time,
        wanted: Wanted,
        asks: Option<NodeId>,
    ) -> Option<Request> {
        let plan = &mut self.client(client).plan;
        let mut planned = plan.on_demand(at)?;
        for _ in 1..MOST_DRAWS {
            let is_wanted = match wanted {
                Wanted::Any | Wanted::Read(_) => true,
                Wanted::Write => !planned.request.is_read(),
                Wanted::WriteTo(key) => !planned.request.is_read() && planned.request.key() == Some(key),
            };
            if is_wanted {
                break;
            }
            planned = plan.on_demand(at)?;
        }

        if let Wanted::Read(key) = wanted {
            planned.request = Request::Read { key };
        }
        planned.asks = asks;
        let request = planned.request.clone();
        self.plan(simulation, client, planned);
        Some(request)
    }

    /// Lets no operation start from an instant on.
    pub fn stop_at(&mut self, end: Time) {
        self.clients.iter_mut().for_each(|client| client.stop = end);
        self.due.retain(|&(at, ..), due| at < end || !matches!(due, Due::Arrival(_)));
    }

    /// Returns the operations that have ended, in the order of their ends.
    pub const fn recording_so_far(&self) -> &Recording {
        &self.recording
    }
}
