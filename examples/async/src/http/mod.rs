//! Counters behind HTTP/1.1, with the client and the server of `hyper`.
//!
//! The first replica is the server, and keeps the counters in memory. The others forward requests to it, each on a new connection.
//! The `date` header of a response comes from `SystemTime`.

mod streams;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper_util::rt::TokioIo;
use partita::prelude::*;
use partita::scenario::input::boolean;
use partita_tokio::{AsyncNode, Host, Inbox, Input};
use tokio::io::DuplexStream;
use tokio::sync::Mutex;

use streams::{Packet, Streams};

const TIMEOUT: Duration = Duration::from_millis(100);

/// The counters, by their paths.
type Counters = Arc<Mutex<BTreeMap<String, i64>>>;

#[derive(Clone, Copy)]
struct Http {
    retries_posts: bool,
}

async fn main(settings: Http, host: Host<Packet>, mut inbox: Inbox<Packet>) {
    let server = host.replicas()[0];
    let streams = Arc::new(Mutex::new(Streams::new(host.clone())));
    let counters = Counters::default();

    while let Some(input) = inbox.recv().await {
        match input {
            Input::Rpc(from, Packet::Segment(segment), responder) => {
                if let Some(stream) = streams.lock().await.receive(from, segment).await {
                    let counters = Arc::clone(&counters);
                    let service = hyper::service::service_fn(move |request| respond(Arc::clone(&counters), request));
                    tokio::spawn(
                        hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), service),
                    );
                }
                responder.respond(Packet::Ack);
            }
            Input::Request(_, caller) if host.me() == server => {
                caller.reply(Reply::NotDone(NotDone::Redirect(Some(host.replicas()[1]))));
            }
            Input::Request(request, caller) => {
                let streams = Arc::clone(&streams);
                tokio::spawn(async move { caller.reply(forward(settings, &streams, server, &request).await) });
            }
            _ => {}
        }
    }
}

async fn number(body: Incoming) -> anyhow::Result<i64> {
    Ok(str::from_utf8(&body.collect().await?.to_bytes())?.parse()?)
}

/// Adds the body of a `POST` to its counter, and responds with the counter's value.
async fn respond(counters: Counters, request: hyper::Request<Incoming>) -> anyhow::Result<hyper::Response<String>> {
    let (head, body) = request.into_parts();
    let delta = if head.method == hyper::Method::POST { number(body).await? } else { 0 };

    let mut counters = counters.lock().await;
    let counter = counters.entry(head.uri.path().to_owned()).or_default();
    *counter += delta;
    Ok(hyper::Response::new(counter.to_string()))
}

async fn forward(settings: Http, streams: &Mutex<Streams>, server: NodeId, request: &Request) -> Reply {
    let attempts = if request.is_read() || settings.retries_posts { 2 } else { 1 };
    for _ in 0..attempts {
        let stream = streams.lock().await.connect(server);
        if let Ok(result) = tokio::time::timeout(TIMEOUT, exchange(stream, request)).await {
            return result.unwrap_or_else(|error| Reply::Unknown(error.to_string()));
        }
    }

    Reply::Unknown("the server did not respond in time".to_owned())
}

async fn exchange(stream: DuplexStream, request: &Request) -> anyhow::Result<Reply> {
    let message = match request {
        Request::Read { key } => hyper::Request::get(format!("/{}", key.0)).body(String::new())?,
        Request::Add { key, delta } => hyper::Request::post(format!("/{}", key.0)).body(delta.to_string())?,
        _ => return Ok(Reply::NotDone(NotDone::Unsupported)),
    };

    let (mut client, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    let value = number(client.send_request(message).await?.into_body()).await?;
    Ok(Reply::Ok(if request.is_read() { Value::Int(value) } else { Value::Nil }))
}

impl Protocol for Http {
    type Node = AsyncNode<Packet>;

    fn node(&self, _: Birth) -> Self::Node {
        let settings = *self;
        AsyncNode::new(move |host, inbox| main(settings, host, inbox))
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(Crashes::None)
    }

    fn understands(&self, request: &Request) -> bool {
        matches!(request, Request::Read { .. } | Request::Add { .. })
    }
}

pub(crate) fn register(registry: Registry) -> Registry {
    registry.with("hyper", "Counters behind the client and the server of the crate `hyper`.", 2..=9, |fields| {
        let doc = "A planted bug: an addition is sent again after a timeout.";
        Some(Http { retries_posts: fields.optional("retries_posts", doc, boolean(), false)? })
    })
}
