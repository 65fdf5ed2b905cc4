//! An axum application that is called directly, without a socket. One of its handlers has a race.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use axum::body::{Body, to_bytes};
use axum::extract::{Path, State};
use axum::routing::{get, post};
use axum::{Router, http};
use partita::prelude::*;
use partita_tokio::{AsyncNode, Host, Inbox, Input};
use tokio::sync::Mutex;
use tower::ServiceExt;

type Counters = Arc<Mutex<BTreeMap<u64, i64>>>;

async fn read(State(counters): State<Counters>, Path(key): Path<u64>) -> String {
    counters.lock().await.get(&key).unwrap_or(&0).to_string()
}

async fn add(State(counters): State<Counters>, Path((key, delta)): Path<(u64, i64)>) {
    let old = *counters.lock().await.entry(key).or_default();
    counters.lock().await.insert(key, old + delta);
}

async fn serve(_: Host<Infallible>, mut inbox: Inbox<Infallible>) {
    let app =
        Router::new().route("/{key}", get(read)).route("/{key}/{delta}", post(add)).with_state(Counters::default());

    while let Some(input) = inbox.recv().await {
        let Input::Request(request, caller) = input else { continue };
        let app = app.clone();
        tokio::spawn(async move { caller.reply(handle(app, request).await) });
    }
}

async fn handle(app: Router, request: Request) -> Reply {
    let head = match request {
        Request::Read { key } => http::Request::get(format!("/{}", key.0)),
        Request::Add { key, delta } => http::Request::post(format!("/{}/{delta}", key.0)),
        _ => return Reply::NotDone(NotDone::Unsupported),
    };

    let Ok(response) = app.oneshot(head.body(Body::empty()).expect("a valid path")).await;
    if !response.status().is_success() {
        return Reply::Unknown(response.status().to_string());
    }

    let body = to_bytes(response.into_body(), 100).await.expect("a short body");
    Reply::Ok(String::from_utf8_lossy(&body).parse().map_or(Value::Nil, Value::Int))
}

struct Web;

impl Protocol for Web {
    type Node = AsyncNode<Infallible>;

    fn node(&self, _: Birth) -> Self::Node {
        AsyncNode::new(serve)
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(Crashes::None)
    }
}

fn registry() -> Registry {
    Registry::standard().with("web", "Counters in memory.", 1..=1, |_| Some(Web))
}

fn main() -> std::process::ExitCode {
    partita::cli::main(registry())
}

#[cfg(test)]
mod guide;

#[test]
fn the_guide_shows_the_handler_and_its_race() {
    let source = include_str!("router.rs");
    let handler = &source[source.find("async fn handle").unwrap()..source.find("\nstruct Web").unwrap()];
    assert!(guide::TEXT.contains(handler));

    let outputs = guide::run_commands("cargo run --example router -- ", &registry());
    assert!(outputs[0].contains("preempts task"), "{}", outputs[0]);
    guide::assert_quotes_steps(&outputs[0]);
}
