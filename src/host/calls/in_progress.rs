//! The requests that can still take effect although no node has acknowledged them. The epilogue of a run waits for them.

use super::call_packet::{CallPacket, Callee};
use crate::event::Task;
use crate::{NodeId, Reply, Request, Simulation, Terms};

impl Simulation {
    /// Returns each request with the node that has it or is about to get it: in the network, in a run queue, or in the node itself.
    pub fn unfinished_requests(&self) -> Vec<(NodeId, &Request, &Terms)> {
        let mut requests = Vec::new();
        let undeliverable = self.core.undeliverable_slots();
        for (_, packet) in self.core.posts.iter().filter(|(slot, _)| !undeliverable.contains(slot)) {
            match packet {
                CallPacket::Request { callee: Callee(node), request, .. } => {
                    requests.push((*node, &request.0, &request.1))
                }
                // A worker still processes a late message that its queue has since delivered to another.
                CallPacket::Answer { call, result: Ok(reply), .. } => {
                    requests
                        .extend(self.core.calls.caller(*call).into_iter().flat_map(|worker| messages(worker, reply)));
                }
                CallPacket::Answer { .. } | CallPacket::Notice { .. } | CallPacket::Segment(_) => {}
            }
        }

        for node in self.nodes() {
            let Some(service) = self.services.get(self.core.nodes[node.0 as usize].service as usize) else {
                continue;
            };
            requests.extend(
                service.requests_in_progress(node).into_iter().map(|(request, terms)| (node, request, terms)),
            );

            for task in self.core.parts[node.0 as usize].run.waiting() {
                if let Task::Answer { result: Ok(reply), .. } = task {
                    requests.extend(messages(node, reply));
                }
            }
        }
        requests
    }
}

fn messages(worker: NodeId, reply: &Reply) -> impl Iterator<Item = (NodeId, &Request, &Terms)> {
    reply.delivered_messages().map(move |message| (worker, &message.request, &message.terms))
}
