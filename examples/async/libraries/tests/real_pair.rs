//! One client and one server, in Partita and on Linux. The real pair runs in two network namespaces, and needs `unshare` and `ip`.
//!
//! A fault lasts from 1 s to 4 s. At 1.5 s the client uses its old connection, opens a new one, and floods a port where nobody reads.

use std::io::{BufRead, BufReader, ErrorKind};
use std::process::{Command, Stdio};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, sleep_until, timeout_at};

use super::*;

/// The error of each of the three actions, and the time of its end in seconds. The client gives up at 6 s.
type Observations = [(Option<ErrorKind>, f64); 3];

const BLOCKED: (Option<ErrorKind>, f64) = (Some(ErrorKind::WouldBlock), 6.0);
const REFUSED: (Option<ErrorKind>, f64) = (Some(ErrorKind::ConnectionRefused), 1.5);

/// These follow from tcp(7), and were written before the pair first ran.
const PREDICTIONS: [(&str, Observations); 4] = [
    ("none", [(None, 1.5), (None, 1.5), BLOCKED]),
    ("pause", [(None, 4.0), (None, 1.5), BLOCKED]),
    ("crash", [(Some(ErrorKind::UnexpectedEof), 1.5), REFUSED, REFUSED]),
    ("partition", [(None, 4.5), (None, 4.5), BLOCKED]),
];

async fn server(is_listening: fn()) -> std::io::Result<()> {
    let _deaf = TcpListener::bind("0.0.0.0:9").await?;
    let listener = TcpListener::bind("0.0.0.0:7").await?;
    is_listening();
    loop {
        let (mut from, mut to) = listener.accept().await?.0.into_split();
        tokio::spawn(async move { tokio::io::copy(&mut from, &mut to).await });
    }
}

async fn observe<T>(start: Instant, action: impl Future<Output = std::io::Result<T>>) -> (Option<ErrorKind>, f64) {
    sleep_until(start + Duration::from_millis(1_500)).await;
    let result =
        timeout_at(start + Duration::from_secs(6), action).await.unwrap_or(Err(ErrorKind::WouldBlock.into()));
    (result.err().map(|error| error.kind()), start.elapsed().as_secs_f64())
}

async fn client(host: &str) -> Observations {
    let start = Instant::now();
    let mut old = TcpStream::connect((host, 7)).await.unwrap();
    let ping = async { old.write_u8(1).await.and(old.read_u8().await) };
    let flood = async { TcpStream::connect((host, 9)).await?.write_all(&vec![0; 32 << 20]).await };
    tokio::join!(observe(start, ping), observe(start, TcpStream::connect((host, 7))), observe(start, flood)).into()
}

fn assert_agree(fault: &str, seen: Observations, predicted: Observations) {
    println!("{fault}: {seen:.2?}");
    assert!(
        seen.iter()
            .zip(predicted)
            .all(|(seen, predicted)| seen.0 == predicted.0 && (seen.1 - predicted.1).abs() < 0.5)
    );
}

#[test]
fn the_simulated_pair_meets_the_predictions() {
    for (fault, predicted) in PREDICTIONS {
        let mut file = file();
        file["duration"] = json!("8s");
        file["faults"] = match fault {
            "none" => json!([]),
            "partition" => {
                json!([{ fault: { "links": { "between": [["front-0"], ["back-0"]] }, "at": "1s", "for": "3s" } }])
            }
            _ => json!([{ fault: { "where": ["back-0"], "at": "1s", "for": "3s" } }]),
        };

        let (sender, seen) = std::sync::mpsc::channel();
        let front = Program::new(move || {
            let sender = sender.clone();
            async move { sender.send(client("back").await) }
        });
        run(&pair(front, Program::new(|| server(|| ()))), &file);
        assert_agree(fault, seen.try_recv().unwrap(), predicted);
    }
}

const ROLE: &str = "PARTITA_PAIR_ROLE";

fn in_new_namespace(role: &str, options: &str) -> Command {
    let mut command = Command::new("unshare");
    command.arg(options).arg(std::env::current_exe().unwrap()).args(["the_real_pair", "--nocapture"]).env(ROLE, role);
    command
}

fn shell(script: &str) {
    assert!(Command::new("sh").args(["-ec", script]).status().unwrap().success(), "{script}");
}

async fn real_client(fault: &str) -> Observations {
    let mut server = in_new_namespace("server", "-n").stdout(Stdio::piped()).spawn().unwrap();
    BufReader::new(server.stdout.as_mut().unwrap())
        .lines()
        .map(Result::unwrap)
        .find(|line| line.ends_with("listening"))
        .unwrap();

    // The fixed neighbour keeps ARP from reporting the cut, in which the server has no address and drops what arrives.
    let id = server.id();
    let [add, remove] =
        ["add", "del"].map(|verb| format!("nsenter -t {id} -n ip address {verb} 192.0.2.2/24 dev far"));
    shell(&format!(
        "ip link add near type veth peer name far address 02:00:00:00:00:02 netns {id}
         ip address add 192.0.2.1/24 dev near; ip link set near up
         {add}; nsenter -t {id} -n ip link set far up
         ip neighbour add 192.0.2.2 lladdr 02:00:00:00:00:02 dev near; sleep 1"
    ));

    // An open descriptor keeps the server's namespace, and so its machine, after the crash.
    let _machine = std::fs::File::open(format!("/proc/{id}/ns/net")).unwrap();
    let script = match fault {
        "pause" => format!("sleep 1; kill -STOP {id}; sleep 3; kill -CONT {id}"),
        "crash" => format!("sleep 1; kill -KILL {id}"),
        "partition" => format!("sleep 1; {remove}; sleep 3; {add}"),
        _ => String::new(),
    };
    let (seen, injected) = tokio::join!(client("192.0.2.2"), tokio::task::spawn_blocking(move || shell(&script)));

    server.kill().and_then(|()| server.wait()).unwrap();
    injected.unwrap();
    seen
}

#[tokio::test]
async fn the_real_pair_meets_the_predictions() {
    let Ok(role) = std::env::var(ROLE) else {
        return PREDICTIONS
            .iter()
            .for_each(|(fault, _)| assert!(in_new_namespace(fault, "-rn").status().unwrap().success()));
    };
    match PREDICTIONS.into_iter().find(|(fault, _)| *fault == role) {
        Some((fault, predicted)) => assert_agree(fault, real_client(fault).await, predicted),
        None => _ = tokio::time::timeout(Duration::from_secs(30), server(|| println!("listening"))).await,
    }
}
