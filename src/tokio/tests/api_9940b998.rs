//! The API of 9940b998 with its signatures. A change that breaks this file breaks users' programs: fix the library, not this file.
#![allow(dead_code, reason = "it only has to compile")]

use std::time::Duration;

use partita::host::{Context, Message, Node, NodeId, Reply, Request, Terms, View};
use partita_tokio::{AsyncNode, Caller, Host, Inbox, Input, Responder};
use tokio::sync::mpsc::UnboundedReceiver;

/// Users may spawn each future of a host, because it borrows nothing.
fn is_spawnable<T>(_: impl Future<Output = T> + Send + 'static) {}

fn is_send<T: Send + 'static>() {}

fn is_send_and_sync<T: Send + Sync + 'static>() {}

fn is_node<T: Node + Clone>() {}

fn traits<M: Message + Send>() {
    is_send_and_sync::<Host<M>>();
    is_send_and_sync::<Caller<M>>();
    is_send_and_sync::<Responder<M>>();
    is_send::<Input<M>>();
    is_node::<AsyncNode<M>>();
}

fn plain_methods<M: Message + Send>() {
    let _: fn(&Host<M>) -> Host<M> = Host::clone;
    let _: fn(&Host<M>) -> NodeId = Host::me;
    let _: fn(&Host<M>) -> &[NodeId] = Host::replicas;
    let _: fn(&Host<M>) -> u64 = Host::seed;
    let _: fn(&Host<M>, NodeId, M) = Host::send;
    let _: fn(&Host<M>, &'static str, u64) = Host::role;
    let _: fn(Caller<M>, Reply) = Caller::reply;
    let _: fn(Responder<M>, M) = Responder::respond;
    let _: fn(AsyncNode<M>, Duration) -> AsyncNode<M> = AsyncNode::with_tick;
}

const fn constant_methods<M: Message + Send>(caller: &Caller<M>) -> (&Terms, &Host<M>) {
    (caller.terms(), caller.host())
}

fn futures<M: Message + Send>(host: &Host<M>, to: NodeId, message: M, service: &str, request: Request, terms: Terms) {
    is_spawnable::<M>(host.rpc(to, message));
    is_spawnable::<Reply>(host.call(service, request, terms, Duration::ZERO));
    is_spawnable::<()>(host.compute(Duration::ZERO));
    is_spawnable::<Vec<Vec<u8>>>(host.recover());
    is_spawnable::<()>(host.append(Vec::<u8>::new()));
    is_spawnable::<()>(host.replace(Vec::<Vec<u8>>::new()));
}

fn generic_methods<M: Message + Send, T: Send + 'static>(
    host: &Host<M>,
    text: impl Into<String>,
    observer: impl Fn(&mut View) + Send + 'static,
    state: T,
    action: impl FnOnce(&mut Context<'_, AsyncNode<M>>) -> T + Send + 'static,
) {
    host.note(text);
    host.observe(observer);
    host.expose(state);
    is_spawnable::<T>(host.with_context::<T, _>(action));
}

fn node<M: Message + Send, F: Future<Output = ()> + Send + 'static, T: 'static>(
    main: impl FnOnce(Host<M>, Inbox<M>) -> F + 'static,
) {
    let node: AsyncNode<M> = AsyncNode::new::<F>(main);
    let _: Option<&T> = node.exposed::<T>();
}

fn inputs<M: Message + Send>(inbox: Inbox<M>) {
    let _: UnboundedReceiver<Input<M>> = inbox;
    let _: fn(Request, Caller<M>) -> Input<M> = Input::Request;
    let _: fn(NodeId, M) -> Input<M> = Input::Message;
    let _: fn(NodeId, M, Responder<M>) -> Input<M> = Input::Rpc;
}
