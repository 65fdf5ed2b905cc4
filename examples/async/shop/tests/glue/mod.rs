use std::{convert::Infallible, error::Error, time::Duration};

use axum::{Router, extract::Path, http::HeaderMap, http::StatusCode, routing::post};
use partita::prelude::*;
use partita_tokio::{Host, Program, Question};

pub fn registry() -> Registry {
    let shop = Program::new(shop::run).asked_by(reqwest::Client::new, ask).stand_in("ledger", 80, ledger);
    shop.needs("ledger", |it| !it.request.is_read()).passes_on_to("ledger").register("shop", Registry::standard())
}

/// Puts a request of the scenario to the shop.
async fn ask(client: reqwest::Client, question: Question) -> Result<Reply, Box<dyn Error + Send + Sync>> {
    let url = "http://127.0.0.1:8080";
    let request = match question.request {
        Request::Append { key, element } => client.post(format!("{url}/pay/{}", key.0)).body(element.to_string()),
        Request::Read { .. } => client.get(format!("{url}/items")),
        _ => return Ok(Reply::NotDone(NotDone::Unsupported)),
    };
    Ok(match request.send().await?.status() {
        StatusCode::OK => Reply::Ok(Value::Nil),
        StatusCode::TOO_MANY_REQUESTS => Reply::NotDone(NotDone::Overloaded),
        other => Reply::Unknown(other.to_string()),
    })
}

/// Turns the shop's HTTP requests into calls of the modelled ledger.
async fn ledger(listener: tokio::net::TcpListener, host: Host<Infallible>) -> std::io::Result<()> {
    let entries = post(async move |Path(account), headers: HeaderMap, order: String| {
        let session = headers.get("idempotency-key").map(|key| partita::kernel::stable_hash(&key.as_bytes()));
        let idempotency = session.map(|session| IdempotencyKey { session, number: 1 });
        let entry = Request::Append { key: Key(account), element: order.parse().expect("a number") };
        let reply = host.call("ledger", entry, Terms { idempotency, ..Terms::NONE }, Duration::from_secs(900)).await;
        if matches!(reply, Reply::Ok(_)) { StatusCode::OK } else { StatusCode::BAD_GATEWAY }
    });
    axum::serve(listener, Router::new().route("/entries/{account}", entries)).await
}
