//! A small shop with ten workers. Browsing needs no other service, and a payment is an entry in the ledger.
//!
//! Variables of the environment switch its two bugs: without `TIMEOUT_MS` a hanging ledger takes all workers, and without `SEND_KEY`
//! a retry can pay twice.

use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::{get, post};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;

const WORKERS: usize = 10;
const ATTEMPTS: u32 = 2;

struct Shop {
    client: reqwest::Client,
    workers: Semaphore,
    ledger: String,
    sends_key: bool,
}

fn setting<T: FromStr>(name: &str) -> Option<T> {
    std::env::var(name).ok()?.parse().ok()
}

/// Serves until Ctrl-C.
pub async fn run() -> std::io::Result<()> {
    let mut client = reqwest::Client::builder();
    if let Some(millis) = setting("TIMEOUT_MS") {
        client = client.timeout(Duration::from_millis(millis));
    }
    let shop = Shop {
        client: client.build().map_err(std::io::Error::other)?,
        workers: Semaphore::new(WORKERS),
        ledger: setting("LEDGER").unwrap_or("http://localhost:8081".to_owned()),
        sends_key: setting("SEND_KEY").unwrap_or(false),
    };

    let routes = Router::new().route("/items", get(browse)).route("/pay/{account}", post(pay));
    let listener = TcpListener::bind(setting("LISTEN").unwrap_or("127.0.0.1:8080".to_owned())).await?;
    let interrupted = async { _ = tokio::signal::ctrl_c().await };
    axum::serve(listener, routes.with_state(Arc::new(shop))).with_graceful_shutdown(interrupted).await
}

async fn browse(State(shop): State<Arc<Shop>>) -> StatusCode {
    let Ok(_worker) = shop.workers.try_acquire() else { return StatusCode::TOO_MANY_REQUESTS };
    tokio::time::sleep(Duration::from_millis(5)).await;
    StatusCode::OK
}

async fn pay(State(shop): State<Arc<Shop>>, Path(account): Path<u64>, order: String) -> StatusCode {
    let Ok(_worker) = shop.workers.try_acquire() else { return StatusCode::TOO_MANY_REQUESTS };

    for _ in 0..ATTEMPTS {
        let mut entry = shop.client.post(format!("{}/entries/{account}", shop.ledger)).body(order.clone());
        if shop.sends_key {
            entry = entry.header("idempotency-key", &order);
        }
        if entry.send().await.is_ok_and(|response| response.status().is_success()) {
            return StatusCode::OK;
        }
    }
    StatusCode::BAD_GATEWAY
}
