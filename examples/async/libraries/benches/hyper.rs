//! hyper between two nodes, in Partita and in turmoil. Both have a latency of 1 ms, and run on one thread.
//!
//! `cargo bench --profile release --bench hyper` prints the requests per second of the fastest of five rounds.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "a benchmark reads a clock")]

use std::convert::Infallible;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use http_body_util::BodyExt;
use hyper_util::rt::TokioIo;
use partita::scenario::{Registry, RunOptions, Scenario};
use partita_tokio::Program;
use tokio::io::{AsyncRead, AsyncWrite};

const REQUESTS: u32 = 20_000;

static ANSWERS: AtomicU32 = AtomicU32::new(0);

#[derive(Clone, Copy, Debug)]
struct Load {
    connections: u32,
    pause: Duration,
}

fn serve(stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static) {
    let greet = hyper::service::service_fn(async |_| Ok::<_, Infallible>(hyper::Response::new("hello".to_owned())));
    tokio::spawn(hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), greet));
}

async fn ask(
    connect: impl Future<Output = std::io::Result<impl AsyncRead + AsyncWrite + Unpin + Send + 'static>>,
    load: Load,
) {
    let (mut sender, connection) =
        hyper::client::conn::http1::handshake(TokioIo::new(connect.await.unwrap())).await.unwrap();
    tokio::spawn(connection);

    for _ in 0..REQUESTS / load.connections {
        sender.ready().await.unwrap();
        sender.send_request(hyper::Request::new(String::new())).await.unwrap().collect().await.unwrap();
        ANSWERS.fetch_add(1, Ordering::Relaxed);
        if !load.pause.is_zero() {
            tokio::time::sleep(load.pause).await;
        }
    }
}

fn in_partita(load: Load) {
    let server = Program::new(async || {
        let listener = tokio::net::TcpListener::bind("0.0.0.0:80").await.unwrap();
        while let Ok((stream, _)) = listener.accept().await {
            serve(stream);
        }
    });
    let client = Program::new(move || async move {
        join_all((0..load.connections).map(|_| ask(tokio::net::TcpStream::connect("server:80"), load))).await;
        std::future::pending::<()>().await;
    });

    let registry = server
        .stores()
        .register("server", client.needs("server", |_| true).stores().register("client", Registry::standard()));
    let file = br#"{
        "version": 1, "title": "hyper", "duration": "300s", "only_measures": true, "network": { "latency": "1ms" },
        "services": { "client": { "client": {} }, "server": { "server": {} } }
    }"#;
    Scenario::parse("hyper", file, &registry).unwrap().run(RunOptions { seed: 1, keep_trace: false }).unwrap();
}

fn in_turmoil(load: Load) {
    let latency = Duration::from_millis(1);
    let mut builder = turmoil::Builder::new();
    let mut simulation = builder
        .min_message_latency(latency)
        .max_message_latency(latency)
        .simulation_duration(Duration::from_secs(600))
        .build();

    simulation.host("server", async || {
        let listener = turmoil::net::TcpListener::bind("0.0.0.0:80").await?;
        loop {
            serve(listener.accept().await?.0);
        }
    });
    simulation.client("client", async move {
        join_all((0..load.connections).map(|_| ask(turmoil::net::TcpStream::connect("server:80"), load))).await;
        Ok(())
    });
    simulation.run().unwrap();
}

fn main() {
    for (connections, millis) in [(1, 0), (1, 10), (20, 0)] {
        let load = Load { connections, pause: Duration::from_millis(millis) };
        let mut best = [0.0_f64; 2];
        for _ in 0..5 {
            for (simulate, best) in [in_partita, in_turmoil].into_iter().zip(&mut best) {
                let start = Instant::now();
                simulate(load);
                *best = best.max(f64::from(REQUESTS) / start.elapsed().as_secs_f64());
                assert_eq!(ANSWERS.swap(0, Ordering::Relaxed), REQUESTS);
            }
        }
        println!("{load:?}: Partita {:.0}, turmoil {:.0}, ratio {:.2}", best[0], best[1], best[0] / best[1]);
    }
}
