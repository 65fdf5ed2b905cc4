//! Methods that run a simulation until it has something to report, or until a given instant.

use super::{CurrentEvent, End, Simulation, Step, Time};
use crate::NodeId;
use crate::panics::SeenPanic;

impl Simulation {
    /// Runs until there is a step to report. A panic in a node's code ends the run and names the node.
    pub fn run(&mut self) -> Step {
        self.catching(|simulation| {
            loop {
                simulation.advance();
                if let Some(step) = simulation.take_told() {
                    return step;
                }
            }
        })
    }

    /// As [`Self::run`], up to an instant. Returns `None` if there was nothing to report until then. It adds no event, so it
    /// does not change the run.
    pub fn run_until(&mut self, until: Time) -> Option<Step> {
        self.catching(|simulation| {
            while simulation.core.agenda.peek_time().is_none_or(|next| next <= until) {
                simulation.advance();
                if simulation.told.is_some() {
                    return simulation.told.take();
                }
            }
            None
        })
    }

    /// Processes one event, as [`Self::step`] does. A panic in a node's code ends the run, as in [`Self::run`].
    pub fn run_one(&mut self) -> Step {
        self.catching(Self::step)
    }

    /// Returns the panic that has ended the run.
    pub const fn panic(&self) -> Option<&SeenPanic> {
        self.core.panic.as_ref()
    }

    /// Calls `act` on behalf of a client. A panic in it ends the run, like one in the code of a node.
    pub fn act_as_client(&mut self, client: NodeId, act: impl FnOnce(&mut Self)) {
        if let Err(panic) = SeenPanic::catch(|| act(self)) {
            let message = self.core.panic.insert(panic).message.clone();
            self.core.ended = Some(End::Panic { node: client, record: self.core.moment.record, message });
        }
    }

    /// Calls `act`, and turns a panic into the end of the run.
    fn catching<T: From<Step>>(&mut self, act: impl FnOnce(&mut Self) -> T) -> T {
        SeenPanic::catch(|| act(self)).unwrap_or_else(|panic| {
            let message = self.core.panic.insert(panic).message.clone();
            let CurrentEvent { node, record, .. } = self.core.moment;

            // A panic after a busy wait is due to the leap of the clock that has ended the wait.
            self.core.count_lent_readings(node);
            let unsupported = self.core.ended.take().filter(|end| matches!(end, End::Unsupported { .. }));
            let end = unsupported.unwrap_or(End::Panic { node, record, message });

            self.core.ended = Some(end.clone());
            T::from(Step::Ended(end))
        })
    }
}
