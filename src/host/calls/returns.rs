//! `redeliver_on_disconnect`: the host of a worker whose process has ended tells the queue, as closing a connection would.

use partita_kernel::Span;

use crate::core::Core;
use crate::service::NoBodies;
use crate::{NodeId, Request, Terms};

impl Core {
    /// Returns the messages of a process that has ended to the queues that want them back.
    pub(crate) fn return_messages_of(&mut self, worker: NodeId) {
        if self.has_returns {
            self.receipts_of(worker).into_iter().for_each(|(queue, it)| self.return_message(worker, queue, it));
        }
    }

    /// Asks the replicas of a queue, of which only the leader acts, to take a message back. Nobody waits for their replies.
    pub(crate) fn return_message(&mut self, worker: NodeId, queue: u32, receipt: u64) {
        let wants_it = |&replica: &NodeId| {
            let (_, settings) = self.parts[replica.0 as usize].ails.last_start;
            self.rules_of(replica).is_some_and(|rules| rules.returns_messages.get(settings as usize) == Some(&true))
        };
        let replicas = (0..).zip(&self.nodes).filter(|(_, node)| node.service == queue).map(|(it, _)| NodeId(it));
        for replica in replicas.filter(wants_it).collect::<Vec<_>>() {
            let (call, body) =
                self.open_call(worker, replica, (Request::Return { receipt }, Terms::NONE).into(), Span::MAX, 0);
            if let Some((_, deadline)) = self.calls.close(call).and_then(|call| call.deadline) {
                self.agenda.cancel(deadline);
            }
            self.send(worker, replica, body, &mut NoBodies);
        }
    }
}
