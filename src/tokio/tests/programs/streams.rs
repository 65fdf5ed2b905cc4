//! Streams between nodes under faults. The expected times follow from Linux's timers and a round trip of 2 ms.

use std::io::ErrorKind::{self, ConnectionRefused, ConnectionReset, TimedOut, UnexpectedEof};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use partita_kernel::{SplitMix64, stable_hash};
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::time::{sleep, timeout};

use super::*;

/// Echoes on port 7. Port 9 has a backlog of two, and nobody accepts there.
async fn server() {
    let deaf = TcpSocket::new_v4().unwrap();
    deaf.bind(([0, 0, 0, 0], 9).into()).unwrap();
    let _deaf = deaf.listen(2).unwrap();

    let listener = TcpListener::bind("0.0.0.0:7").await.unwrap();
    while let Ok((mut stream, _)) = listener.accept().await {
        tokio::spawn(async move {
            let (mut from, mut to) = stream.split();
            tokio::io::copy(&mut from, &mut to).await
        });
    }
}

fn with_server(app: Program) -> Registry {
    program(server).register("server", alone(app.needs("server", |_| false)))
}

/// Returns the parts of a file with a fault of the server that begins at 1 s.
fn under(family: &str, lasts: &str) -> Json {
    let links = json!({ "between": [["app-0"], ["server-0"]] });
    let fault = match family {
        "partition" => json!({ family: { "links": links, "at": "1s", "for": lasts } }),
        "pause" => json!({ family: { "where": ["server-0"], "at": "1s", "for": lasts } }),
        "crash" | "silence" => {
            json!({ "crash": { "where": ["server-0"], "at": "1s", "for": lasts, "silent": family == "silence" } })
        }
        how => json!({ "connections": { "links": links, "how": how, "share": 1, "at": "1s", "for": lasts } }),
    };
    json!({ "duration": "200s", "services": { "app": { "app": {} }, "server": { "server": {} } }, "faults": [fault] })
}

async fn connect() -> std::io::Result<TcpStream> {
    TcpStream::connect("server:7").await
}

async fn ping(stream: &mut TcpStream) -> std::io::Result<u8> {
    stream.write_u8(1).await?;
    stream.read_u8().await
}

async fn ended<T>(call: impl Future<Output = std::io::Result<T>>) -> (Option<ErrorKind>, u64) {
    (call.await.err().map(|error| error.kind()), now())
}

#[test]
fn old_and_new_connections_meet_each_fault_as_on_linux() {
    let main = async || {
        let mut old = connect().await.unwrap();
        until(1_500).await;
        tokio::join!(ended(ping(&mut old)), ended(connect()))
    };
    let check = |family, lasts, expected| {
        assert_eq!(result_of(main, with_server, under(family, lasts)), expected, "{family}")
    };

    // Bytes are resent after 202 ms times 1, 3, 7, 15 and so on, and a SYN after 1, 2, 3, 4, 5, 7, 11 and 19 s.
    check("pause", "3s", ((None, 4_001), (None, 1_502)));
    check("crash", "3s", ((Some(UnexpectedEof), 1_500), (Some(ConnectionRefused), 1_502)));
    check("silence", "3s", ((Some(ConnectionReset), 1_502 + 15 * 202), (None, 4_502)));
    check("partition", "15s", ((None, 1_502 + 127 * 202), (None, 20_502)));
    check("partition", "100s", ((None, 1_502 + 511 * 202), (Some(TimedOut), 132_500)));
    check("reset", "3s", ((Some(ConnectionReset), 1_502), (None, 1_502)));
    check("refuse", "3s", ((None, 1_502), (Some(ConnectionRefused), 1_502)));
}

#[test]
fn options_and_the_scenario_limit_a_silence() {
    let main = async || {
        let (mut idle, mut impatient, mut plain) = tokio::try_join!(connect(), connect(), connect()).unwrap();
        let seconds = Duration::from_secs;
        let keepalive = TcpKeepalive::new().with_time(seconds(5)).with_interval(seconds(2)).with_retries(3);
        SockRef::from(&idle).set_tcp_keepalive(&keepalive).unwrap();
        SockRef::from(&impatient).set_tcp_user_timeout(Some(seconds(4))).unwrap();

        until(1_500).await;
        tokio::join!(ended(idle.read_u8()), ended(ping(&mut impatient)), ended(ping(&mut plain)))
    };

    let mut parts = under("partition", "100s");
    parts["services"]["server"]["tcp"] = json!({ "reconnect_after": "30s" });
    assert_eq!(result_of(main, with_server, parts), [11_002, 5_500, 31_500].map(|at| (Some(TimedOut), at)).into());
}

#[test]
fn a_peer_that_does_not_read_blocks_writers_and_resets_them_when_it_dies() {
    let main = async || {
        let wait = Duration::from_millis(100);
        let mut streams = Vec::new();
        while let Ok(stream) = timeout(wait, TcpStream::connect("server:9")).await {
            streams.push(stream.unwrap());
        }
        (streams.len(), ended(streams[0].write_all(&vec![0; 8 << 20])).await)
    };
    assert_eq!(result_of(main, with_server, under("crash", "1s")), (3, (Some(ConnectionReset), 1_001)));
}

#[test]
fn the_point_splits_reads() {
    let main = async || {
        let mut stream = connect().await.unwrap();
        let mut short_reads = 0;
        for _ in 0..50 {
            let mut frame = [0; 20];
            stream.write_all(&frame).await.unwrap();
            let length = stream.read(&mut frame).await.unwrap();
            short_reads += u32::from(stream.read_exact(&mut frame[length..]).await.unwrap() > 0);
        }
        short_reads
    };

    let mut parts = under("pause", "1s");
    assert_eq!(result_of(main, with_server, parts.clone()), 0);
    parts["maybe"] = json!({ "sockets.split": "100%" });
    assert!(result_of(main, with_server, parts) > 15);
}

#[test]
fn a_writer_outlasts_a_reader_that_is_paused_for_longer_than_any_timeout() {
    const RECORDS: u64 = 2_000;
    let main = async || {
        let (mut from, mut to) = connect().await.unwrap().into_split();
        until(1_500).await;
        tokio::spawn(async move {
            for _ in 0..RECORDS {
                to.write_all(&[0; 1_024]).await.unwrap();
            }
        });
        tokio::io::copy(&mut from, &mut tokio::io::sink()).await.unwrap()
    };

    let mut parts = under("pause", "100s");
    parts["services"]["server"]["tcp"] = json!({ "reconnect_after": "10s" });
    parts["maybe"] = json!({ "sockets.split": "100%" });
    assert_eq!(result_of(main, with_server, parts), RECORDS * 1_024);
}

#[test]
fn keepalive_that_begins_late_spares_a_healthy_connection() {
    let main = async || {
        let mut stream = connect().await.unwrap();
        until(60_000).await;
        let second = Duration::from_secs(1);
        SockRef::from(&stream)
            .set_tcp_keepalive(&TcpKeepalive::new().with_time(second).with_interval(second))
            .unwrap();
        until(90_000).await;
        ended(ping(&mut stream)).await
    };
    assert_eq!(result_of(main, with_server, under("pause", "1s")), (None, 90_002));
}

#[test]
fn jitter_and_splits_take_away_no_bytes_before_a_reset() {
    let rude = async || {
        let listener = TcpListener::bind("0.0.0.0:7").await.unwrap();
        while let Ok((mut stream, _)) = listener.accept().await {
            stream.peek(&mut [0]).await.unwrap();
            stream.write_all(b"413 too large").await.unwrap();
        }
    };
    let main = async || {
        for _ in 0..30 {
            let mut stream = connect().await.unwrap();
            stream.write_u8(1).await.unwrap();

            let mut answer = [0; 13];
            let peeked = stream.peek(&mut answer).await.unwrap();
            assert_eq!(stream.read(&mut answer[..peeked]).await.unwrap(), peeked);
            stream.read_exact(&mut answer[peeked..]).await.unwrap();
            assert_eq!(stream.read_u8().await.unwrap_err().kind(), ConnectionReset);
        }
    };

    let mut parts = under("pause", "1s");
    parts["network"] = json!({ "latency": { "uniform": { "low": "1ms", "high": "2ms" } } });
    parts["maybe"] = json!({ "sockets.split": "100%" });
    result_of(main, |app| program(rude).register("server", alone(app.needs("server", |_| false))), parts);
}

#[test]
fn a_review_finds_a_subscriber_that_waits_on_a_dead_connection() {
    let feed = async || {
        let listener = TcpListener::bind("0.0.0.0:7").await.unwrap();
        while let Ok((mut stream, _)) = listener.accept().await {
            tokio::spawn(async move {
                while stream.write_u8(1).await.is_ok() {
                    sleep(Duration::from_millis(200)).await;
                }
            });
        }
    };
    let path = format!("{}/subscriber.json", env!("CARGO_TARGET_TMPDIR"));
    let mut design =
        file(json!({ "services": { "app": { "app": {} }, "server": { "server": {} } }, "only_measures": false }));
    design["clients"]["c"]["arrivals"] = json!({ "constant": "10/s" });
    design["hypothesis"] = json!({ "always": [{ "availability": { "at_least": "99%" } }] });
    std::fs::write(&path, design.to_string()).unwrap();

    for (seconds, recovers) in [(2, true), (1_000_000, false)] {
        let app = Program::new(std::future::pending::<()>).asked_by(
            move || subscribe(Duration::from_secs(seconds)),
            async |heard, _| {
                if now() - heard.load(Relaxed) < 1_000 { Ok(Reply::Ok(Value::Nil)) } else { Err("stale".into()) }
            },
        );
        let registry = program(feed).register("server", alone(app.needs("server", |_| true).passes_on_to("server")));

        let mut output = Vec::new();
        partita::cli::run_with(
            &registry,
            ["partita", "weaknesses", &path].map(Into::into),
            &mut output,
            &mut std::io::stderr(),
            false,
        );
        let report = String::from_utf8(output).unwrap();
        assert_eq!(report.contains("recovery    yes"), recovers, "{report}");
        assert_eq!(report.contains("recovery:server.outage"), !recovers, "{report}");
    }
}

#[test]
fn a_hunt_finds_a_broken_connection_that_is_never_replaced() {
    for replaces in [true, false] {
        let ask = move |kept: Arc<tokio::sync::Mutex<Option<TcpStream>>>, _| async move {
            let mut kept = kept.try_lock()?;
            if kept.is_none() {
                *kept = Some(connect().await?);
            }
            let result = timeout(Duration::from_millis(300), ping(kept.as_mut().unwrap())).await;
            if replaces && !matches!(result, Ok(Ok(_))) {
                *kept = None;
            }
            result??;
            Ok(Reply::Ok(Value::Nil))
        };
        let registry = with_server(program(async || ()).asked_by(Arc::default, ask));

        let parts = json!({
            "services": { "app": { "app": {} }, "server": { "server": {} } }, "swarm": "deep",
            "only_measures": false, "hypothesis": { "always": [{ "liveness": { "within": "30s" } }] },
        });
        assert_eq!((0..12).any(|seed| run(&registry, parts.clone(), seed).verdict.class().is_some()), !replaces);
    }
}

/// Follows a feed, and reconnects after an error or a silence. Returns the time of its latest byte.
fn subscribe(patience: Duration) -> Arc<AtomicU64> {
    let heard = Arc::new(AtomicU64::new(0));
    let shared = Arc::clone(&heard);
    tokio::spawn(async move {
        loop {
            if let Ok(mut stream) = connect().await {
                while let Ok(Ok(_)) = timeout(patience, stream.read_u8()).await {
                    shared.store(now(), Relaxed);
                }
            }
            sleep(Duration::from_millis(200)).await;
        }
    });
    heard
}

/// Sends a stream of random bytes through the echo, and returns whether all of it came back.
async fn transfer(number: u64) -> bool {
    let mut draws = SplitMix64::new(number);
    let length = if number == 3 { 1_500_000 } else { draws.log_uniform(1, 20_000) };
    let sent: Vec<_> =
        (0..length.div_ceil(8)).flat_map(|place| stable_hash(&(number, place)).to_le_bytes()).collect();
    let Ok(mut stream) = connect().await else { return false };

    let (mut from, mut to) = stream.split();
    let write = async {
        for chunk in sent.chunks(sent.len().div_ceil(7)) {
            to.write_all(chunk).await?;
            sleep(Duration::from_millis(draws.below(30))).await;
        }
        to.shutdown().await
    };
    let mut received = Vec::new();
    _ = tokio::join!(write, from.read_to_end(&mut received));
    assert!(sent.starts_with(&received), "transfer {number} is damaged");
    received.len() == sent.len()
}

/// Returns the digest of a run, and the number of its 20 transfers that were complete.
fn transfers(mut parts: Json, seed: u64) -> (u64, u64) {
    let complete = Arc::new(AtomicU64::new(0));
    let shared = Arc::clone(&complete);
    let app = program(move || {
        for number in 0..20 {
            let complete = Arc::clone(&shared);
            tokio::spawn(async move {
                sleep(Duration::from_millis(number * 400)).await;
                complete.fetch_add(transfer(number).await.into(), Relaxed);
            });
        }
        async {}
    });

    let all_faults = Tolerance::asynchronous(Crashes::All);
    let registry = program(server)
        .tolerates(all_faults)
        .register("server", alone(app.needs("server", |_| false).tolerates(all_faults)));
    parts["services"] = json!({ "app": { "app": {} }, "server": { "server": { "replicas": 2 } } });
    let run = run(&registry, parts, seed);
    assert_eq!(run.ended_early, None, "seed {seed}");
    assert!(run.census.balances(), "seed {seed}");
    (run.digest().value(), complete.load(Relaxed))
}

#[test]
fn a_stream_delivers_a_prefix_once_and_in_order_under_all_faults() {
    let runs: Vec<_> = (0..60).map(|seed| transfers(json!({ "swarm": "harsh" }), seed)).collect();
    assert!(runs.iter().any(|&(_, complete)| complete < 20) && runs.iter().any(|&(_, complete)| complete >= 20));
    assert!((0..10).all(|seed| transfers(json!({ "swarm": "harsh" }), seed) == runs[seed as usize]));
}

#[test]
fn a_stream_delivers_everything_despite_loss_and_reordering() {
    let network =
        json!({ "latency": { "uniform": { "low": "1ms", "high": "40ms" } }, "loss": "10%", "duplication": "10%" });
    for seed in 0..10 {
        let parts = json!({ "duration": "300s", "network": network, "maybe": { "sockets.split": "30%" } });
        assert_eq!(transfers(parts, seed).1, 20, "seed {seed}");
    }
}

/// Twenty connections send one byte each at 1 s, and again at 2 s. Returns the number of bytes that the server took in each wake-up.
fn bytes_per_wakeup(parts: Json) -> Vec<usize> {
    let steps = Arc::new(Mutex::new(String::new()));
    let shared = Arc::clone(&steps);
    let noting_server = move || {
        let steps = Arc::clone(&shared);
        async move {
            let listener = TcpListener::bind("0.0.0.0:7").await.unwrap();
            while let Ok((mut stream, _)) = listener.accept().await {
                let steps = Arc::clone(&steps);
                tokio::spawn(async move {
                    while let Ok(byte) = stream.read_u8().await {
                        // The yield lets every task read that the same wake-up has reached.
                        steps.lock().unwrap().push('r');
                        tokio::task::yield_now().await;
                        steps.lock().unwrap().push(' ');
                        stream.write_u8(byte).await.unwrap();
                    }
                });
            }
        }
    };

    let main = async || {
        let mut streams = Vec::new();
        for _ in 0..20 {
            streams.push(connect().await.unwrap());
        }
        for start in [1_000, 2_000] {
            until(start).await;
            futures_util::future::try_join_all(streams.iter_mut().map(ping)).await.unwrap();
            assert_eq!(now(), start + 2, "gathering takes no time");
        }
    };
    result_of(main, |app| program(noting_server).register("server", alone(app.needs("server", |_| false))), parts);
    steps.lock().unwrap().split_whitespace().map(str::len).collect()
}

#[test]
fn only_a_crowd_of_segments_wakes_a_program_together() {
    let mut parts = json!({ "services": { "app": { "app": {} }, "server": { "server": {} } } });
    assert_eq!(bytes_per_wakeup(parts.clone()), [1, 1, 1, 1, 1, 1, 1, 1, 12, 20]);

    parts["maybe"] = json!({ "sockets.split": "100%" });
    assert_eq!(bytes_per_wakeup(parts), [1; 40]);
}
