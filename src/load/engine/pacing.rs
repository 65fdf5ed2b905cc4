//! The controls with which a driver paces a scripted load: it can postpone and repeat operations, and bound retries.

use std::collections::{BTreeSet, VecDeque};

use partita_call::Attempt;
use partita_host::{Request, Simulation};
use partita_kernel::Gather;

use super::{Due, Load};
use crate::plan::Planned;
use crate::{Operation, ScriptedOperation};

/// The retries that wait while a driver bounds them, each with its client and session, in their order.
pub(super) type WaitingRetries = VecDeque<(u32, u32, Attempt)>;

impl Load {
    /// Returns the operations that have ended, in the order of their ends.
    pub fn ended_operations(&self) -> &[Operation] {
        &self.recording.history.operations
    }

    /// Like [`Self::wake`], but does not start an arriving operation. Returns its client and its number instead, for
    /// [`Self::start_postponed`].
    pub fn wake_postponing(&mut self, simulation: &mut Simulation) -> Option<(u32, u64)> {
        match self.due.first_key_value() {
            Some((&(at, client, number), Due::Arrival(_))) if at <= simulation.now() => {
                self.due.pop_first();
                if let Some(next) = self.client(client).plan.after_arrival() {
                    self.plan(simulation, client, next);
                }
                Some((client, number))
            }
            _ => {
                self.wake(simulation);
                None
            }
        }
    }

    /// Starts a postponed operation on any session, as if it had been planned for this instant.
    pub fn start_postponed(&mut self, simulation: &mut Simulation, client: u32, number: u64, request: Request) {
        let state = self.client(client);
        state.refresh(simulation.client_directory());
        simulation.count_operation(state.node);

        let at = simulation.now();
        let endpoint = state.endpoints.get(&number).copied();
        let planned =
            Planned { number, at, session: None, request, endpoint, answers: None, asks: None, sizes: None };
        if let Some((session, planned)) = state.place(planned) {
            self.start(simulation, client, session, planned);
        }
    }

    /// Plans each unanswered operation once more, one at a time for each target, and returns their number. All
    /// operations of the scripts must have ended.
    ///
    /// A repetition may wait behind all abandoned requests, so its timeout is the sum of their timeouts and its own.
    pub fn repeat_unanswered(&mut self, simulation: &mut Simulation) -> usize {
        debug_assert_eq!(self.open, 0);
        let ended = self.ended();
        let operations = self.ended_operations().iter();
        let unanswered: BTreeSet<_> =
            operations.filter(|it| !it.outcome.is_answered()).map(|it| (it.client, it.number)).gather();

        for client in 0..self.by_node.len() as u32 {
            self.client(client).stretch_timeout(unanswered.len() as u64 + 1);

            for ScriptedOperation { number, request, answers, asks, sizes, .. } in self.recording.script(client) {
                if unanswered.contains(&(client, number)) {
                    // The numbers of operations and of sessions from `ended` on are unused.
                    let number = ended as u64 + number;
                    let session = Some(ended as u32 + asks.map_or(0, |target| target.0));
                    let at = simulation.now();
                    self.plan(
                        simulation,
                        client,
                        Planned { number, at, session, request, endpoint: None, answers, asks, sizes },
                    );
                }
            }
        }
        unanswered.len()
    }

    /// Sends waiting retries while fewer than `limit` operations are active. From the first call on, every retry waits
    /// for this method, so call it after each answer and each token.
    pub fn release_retries(&mut self, simulation: &mut Simulation, limit: usize) {
        loop {
            let waiting = self.waiting_retries.get_or_insert_default();
            if self.open - waiting.len() >= limit {
                return;
            }
            let Some((client, session, attempt)) = waiting.pop_front() else { return };
            self.send(simulation, client, session, attempt);
        }
    }

    /// Sends a further attempt, unless it has to wait for [`Self::release_retries`].
    pub(super) fn retry(&mut self, simulation: &mut Simulation, client: u32, session: u32, attempt: Attempt) {
        match &mut self.waiting_retries {
            Some(waiting) => waiting.push_back((client, session, attempt)),
            None => self.send(simulation, client, session, attempt),
        }
    }
}
