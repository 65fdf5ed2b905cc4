//! Generated sequences of socket calls give the same results in a program and on the real loopback of this process.

use std::io::{IoSlice, IoSliceMut, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpStream};

use partita_kernel::SplitMix64;
use socket2::{Domain, SockRef, Socket, Type};

use super::*;

fn open() -> Socket {
    Socket::new(Domain::IPV4, Type::STREAM.nonblocking(), None).unwrap()
}

fn outcome<T: std::fmt::Debug>(call: &str, result: std::io::Result<T>) -> String {
    format!("{call}: {:?}", result.map_err(|error| error.raw_os_error()))
}

fn use_stream(mut stream: &TcpStream, draws: &mut SplitMix64) -> String {
    let mut bytes: Vec<u8> = (0..=draws.below(6)).map(|_| draws.below(256) as u8).collect();
    let how = [Shutdown::Read, Shutdown::Write, Shutdown::Write, Shutdown::Both][draws.below(4) as usize];

    match draws.below(14) {
        0..3 => outcome("write", stream.write(&bytes)),
        3 => outcome("writev", stream.write_vectored(&[IoSlice::new(&bytes), IoSlice::new(b"!")])),
        4..7 => outcome("read", stream.read(&mut bytes).map(|length| &bytes[..length])),
        7 => {
            let (head, tail) = bytes.split_at_mut(1);
            outcome(
                "readv",
                stream.read_vectored(&mut [head, tail].map(IoSliceMut::new)).map(|length| &bytes[..length]),
            )
        }
        8 => outcome("peek", stream.peek(&mut bytes).map(|length| &bytes[..length])),
        9 => outcome(&format!("shutdown {how:?}"), stream.shutdown(how)),
        10 => outcome("error", stream.take_error().map(|error| error.and_then(|it| it.raw_os_error()))),
        11 => outcome("peer", stream.peer_addr().map(|address| address.ip())),
        12 => outcome("linger", SockRef::from(stream).set_linger(Some(Duration::ZERO))),
        _ => outcome("options", stream.nodelay().and_then(|nodelay| Ok((nodelay, SockRef::from(stream).linger()?)))),
    }
}

/// `settle` lets the packets of a call arrive.
fn sequence(seed: u64, settle: fn()) -> Vec<String> {
    // A bound socket keeps the port from other processes after the listener has closed.
    let [keeper, listener] = [open(), open()];
    [&keeper, &listener].iter().for_each(|socket| socket.set_reuse_address(true).unwrap());
    keeper.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into()).unwrap();
    let address = keeper.local_addr().unwrap();
    listener.bind(&address).unwrap();
    listener.set_tcp_nodelay(true).unwrap();
    listener.listen(100).unwrap();

    let mut listener = Some(listener);
    let mut draws = SplitMix64::new(seed);
    let mut streams: Vec<(usize, TcpStream)> = Vec::new();
    let mut log = Vec::new();
    for step in 0..50 {
        let place = draws.below(streams.len().max(1) as u64) as usize;
        log.push(match (if streams.is_empty() { 0 } else { draws.below(60) }, &listener) {
            (0..2, _) => {
                let socket = open();
                socket.set_tcp_nodelay(true).unwrap();
                let result = socket.connect(&address);
                streams.push((step, socket.into()));
                outcome(&format!("{step} connect"), result)
            }
            (2..14, Some(listener)) => {
                let accepted =
                    listener.accept().and_then(|(socket, _)| socket.set_nonblocking(true).map(|()| socket));
                outcome(&format!("{step} accept"), accepted.map(|socket| streams.push((step, socket.into()))))
            }
            (14, Some(_)) => outcome("bind", open().bind(&address)),
            (15, Some(_)) => format!("stop listening: {}", listener.take().is_some()),
            (16..19, _) => format!("{} close", streams.remove(place).0),
            _ => format!("{} {}", streams[place].0, use_stream(&streams[place].1, &mut draws)),
        });
        settle();
    }
    log
}

#[test]
fn socket_calls_have_the_results_of_linux() {
    let simulated =
        result_of(async || Vec::from_iter((0..2_000).map(|seed| sequence(seed, || ()))), alone, json!({}));

    for (seed, simulated) in (0..).zip(&simulated) {
        // Loopback delivers within the call, unless the machine is busy or delays an acknowledgement.
        if sequence(seed, || ()) != *simulated {
            let real = sequence(seed, || std::thread::sleep(Duration::from_millis(60)));
            for (step, expected) in real.iter().enumerate() {
                assert_eq!(&simulated[step], expected, "seed {seed}, after {:#?}", &real[..step]);
            }
        }
    }

    // These are EAGAIN, EPIPE, EADDRINUSE, ECONNRESET, ENOTCONN and ECONNREFUSED.
    for error in [11, 32, 98, 104, 107, 111].map(|number| format!("Err(Some({number}))")) {
        assert!(simulated.iter().flatten().any(|line| line.ends_with(&error)), "no call gave {error}");
    }
}

/// Returns the sizes of both buffers as a socket reports them, and the bytes that it can write to a peer that never reads.
fn capacity_with_buffers_of(size: usize, settle: fn()) -> ([usize; 2], usize) {
    let [listener, writer] = [open(), open()];
    for socket in [&listener, &writer] {
        socket.set_send_buffer_size(size).and_then(|()| socket.set_recv_buffer_size(size)).unwrap();
    }
    listener.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into()).and_then(|()| listener.listen(1)).unwrap();
    _ = writer.connect(&listener.local_addr().unwrap());

    let mut written = 0;
    for _ in 0..5 {
        settle();
        written += std::iter::from_fn(|| writer.send(&[0; 4_096]).ok()).sum::<usize>();
    }
    ([writer.send_buffer_size().unwrap(), writer.recv_buffer_size().unwrap()], written)
}

/// Linux counts its own records against a buffer, and their size depends on its version. So the capacities only have to be close.
#[test]
fn buffers_have_the_sizes_that_a_program_sets() {
    for size in [8 << 10, 16 << 10, 64 << 10] {
        let (sizes, written) =
            result_of(move || async move { capacity_with_buffers_of(size, || ()) }, alone, json!({}));
        let (real_sizes, real) = capacity_with_buffers_of(size, || std::thread::sleep(Duration::from_millis(60)));
        assert_eq!(sizes, real_sizes);
        assert!((real / 2..=real * 2).contains(&written), "{size}: {written} against {real}");
    }
}

#[test]
fn two_writers_with_small_buffers_block_each_other() {
    use tokio::io::AsyncWriteExt;

    let socket = |size: Option<u32>| {
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        size.into_iter()
            .for_each(|size| socket.set_send_buffer_size(size).and(socket.set_recv_buffer_size(size)).unwrap());
        socket
    };
    let finishes = |size: Option<u32>| {
        let main = move || async move {
            let listener = socket(size);
            listener.bind(([0, 0, 0, 0], 80).into()).unwrap();
            let listener = listener.listen(1).unwrap();
            until(10).await;

            let other = if std::env::var("HOSTNAME").unwrap() == "app-0" { "app-1:80" } else { "app-0:80" };
            let address = tokio::net::lookup_host(other).await.unwrap().next().unwrap();
            let mut stream = socket(size).connect(address).await.unwrap();
            let _unread = listener.accept().await.unwrap();
            let result = tokio::time::timeout(Duration::from_secs(2), stream.write_all(&vec![0; 200_000])).await;
            until(5_000).await;
            result.is_ok()
        };
        result_of(main, alone, json!({ "services": { "app": { "app": { "replicas": 2 } } } }))
    };
    assert_eq!([finishes(None), finishes(Some(16 << 10))], [true, false]);
}
