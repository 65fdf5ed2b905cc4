//! The outputs of a replica, and the mapping between Partita's nodes and the libraries' ids.

use partita::prelude::*;

/// An effect that other nodes can see, so it has to wait for the write-ahead log.
#[derive(Clone)]
pub enum Output<M> {
    Send { to: u64, message: DebugMessage<M> },
    Reply(RequestId, Reply),
}

/// Sends the outputs whose records are durable.
pub fn release<M, N: Node<Message = DebugMessage<M>>>(log: &mut WriteAheadLog<Output<M>>, cx: &mut Context<'_, N>) {
    while let Some(output) = log.release() {
        match output {
            Output::Send { to, message } => cx.send(node(to, cx).expect("the id of a replica"), message),
            Output::Reply(id, reply) => cx.reply(id, reply),
        }
    }
}

/// Both libraries number their servers from 1.
pub fn server_id(birth: Birth) -> u64 {
    u64::from(birth.replica) + 1
}

pub fn node<N: Node>(server_id: u64, cx: &Context<'_, N>) -> Option<NodeId> {
    cx.replicas().nth(usize::try_from(server_id.checked_sub(1)?).ok()?)
}
