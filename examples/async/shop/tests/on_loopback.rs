//! The ordinary program suffers on real sockets what the review predicts for a ledger that hangs.

use std::collections::BTreeSet;
use std::process::{Child, Command};
use std::time::Duration;

use axum::Router;
use axum::http::{HeaderMap, StatusCode};
use tokio::net::{TcpListener, TcpStream};

const WORKERS: usize = 10;

struct RunningShop(Child);

impl Drop for RunningShop {
    fn drop(&mut self) {
        _ = self.0.kill();
        _ = self.0.wait();
    }
}

/// Sends a payment for each worker to a ledger that takes entries and never answers. Returns the status of browsing afterwards, and
/// the number of entries.
async fn with_hanging_ledger(variables: &[(&str, &str)]) -> (StatusCode, usize) {
    let (note, mut keys) = tokio::sync::mpsc::unbounded_channel();
    let hang = async move |headers: HeaderMap| {
        _ = note.send(headers.get("idempotency-key").cloned());
        std::future::pending::<()>().await;
    };
    let ledger = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap();

    let mut command = Command::new(env!("CARGO_BIN_EXE_shop"));
    command.env_clear().envs(variables.iter().copied()).env("LISTEN", address.to_string());
    let mut shop =
        RunningShop(command.env("LEDGER", format!("http://{}", ledger.local_addr().unwrap())).spawn().unwrap());
    tokio::spawn(axum::serve(ledger, Router::new().fallback(hang)).into_future());
    while TcpStream::connect(address).await.is_err() {
        assert_eq!(shop.0.try_wait().unwrap(), None);
        tokio::time::sleep(Duration::from_millis(20)).await;
    }

    let client = reqwest::Client::builder().no_proxy().build().unwrap();
    let pay =
        |order: usize| tokio::spawn(client.post(format!("http://{address}/pay/0")).body(order.to_string()).send());
    let payments: Vec<_> = (0..WORKERS).map(pay).collect();
    let deadline = tokio::time::Instant::now() + Duration::from_secs(12);
    for payment in payments {
        _ = tokio::time::timeout_at(deadline, payment).await;
    }

    let status = client.get(format!("http://{address}/items")).send().await.unwrap().status();
    let mut seen = BTreeSet::new();
    (
        status,
        std::iter::from_fn(|| keys.try_recv().ok()).filter(|key| key.is_none() || seen.insert(key.clone())).count(),
    )
}

#[tokio::test]
async fn both_bugs_do_their_harm_on_real_sockets() {
    // The timeout is longer than in the scenario, so that a busy machine still delivers each attempt.
    const TIMEOUT: (&str, &str) = ("TIMEOUT_MS", "3000");
    const KEY: (&str, &str) = ("SEND_KEY", "true");

    let (repaired, without_timeout, without_key) = tokio::join!(
        with_hanging_ledger(&[TIMEOUT, KEY]),
        with_hanging_ledger(&[KEY]),
        with_hanging_ledger(&[TIMEOUT])
    );
    assert_eq!(repaired, (StatusCode::OK, WORKERS));
    assert_eq!(without_timeout, (StatusCode::TOO_MANY_REQUESTS, WORKERS));
    assert_eq!(without_key, (StatusCode::OK, 2 * WORKERS));
}
