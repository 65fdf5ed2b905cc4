//! Registers behind several protocols, each through a run and a hunt.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::{SinkExt, StreamExt};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::rustls::pki_types::PrivatePkcs8KeyDer;
use tokio_rustls::rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::*;

/// Checks that a run holds, and returns the exit code and the report of a hunt.
fn hunt(registry: &Registry, seeds: &str) -> (u8, String) {
    let name = std::thread::current().name().unwrap().replace("::", "-");
    let path = format!("{}/{name}.json", env!("CARGO_TARGET_TMPDIR"));
    std::fs::write(&path, file().to_string()).unwrap();

    let [(code, report), hunted] = [&["partita", "run", &path][..], &["partita", "hunt", &path, "--seeds", seeds]]
        .map(|words| {
            let mut output = Vec::new();
            let code = partita::cli::run_with(
                registry,
                words.iter().map(Into::into),
                &mut output,
                &mut std::io::stderr(),
                false,
            );
            (code, String::from_utf8(output).unwrap())
        });
    assert_eq!(code, 0, "{report}");
    println!("{}", hunted.1);
    hunted
}

/// Returns the key of a request, and the value that it writes.
fn command(question: &Question) -> Option<(String, Option<String>)> {
    match question.request {
        Request::Read { key } => Some((key.0.to_string(), None)),
        Request::Write { key, value: Value::Int(value) } => Some((key.0.to_string(), Some(value.to_string()))),
        _ => None,
    }
}

/// Returns the service `front` with a client that gets a key and perhaps a value, and returns the text of the answer.
fn asking<C: Clone + Send + 'static, F: Future<Output = Fallible<String>> + Send + 'static>(
    client: impl Fn() -> C + Send + Sync + 'static,
    ask: fn(C, String, Option<String>) -> F,
) -> Program {
    front().asked_by(client, move |client, question| async move {
        let Some((key, value)) = command(&question) else { return Ok(Reply::NotDone(NotDone::Unsupported)) };
        Ok(Reply::Ok(ask(client, key, value).await?.parse().map_or(Value::Nil, Value::Int)))
    })
}

#[derive(Clone, Default)]
struct Registers(Arc<Mutex<BTreeMap<String, String>>>);

impl Registers {
    /// Applies `KEY` or `KEY VALUE`.
    fn apply(&self, line: &str) -> String {
        let mut all = self.0.lock().unwrap();
        let Some((key, value)) = line.trim().split_once(' ') else {
            return all.get(line.trim()).cloned().unwrap_or_default();
        };
        all.insert(key.to_owned(), value.to_owned());
        "done".to_owned()
    }

    async fn serve<F: Future<Output = Fallible<()>> + Send + 'static>(
        handle: impl Fn(TcpStream, Self) -> F,
    ) -> Fallible<()> {
        let listener = TcpListener::bind("0.0.0.0:80").await?;
        let registers = Self::default();
        loop {
            tokio::spawn(handle(listener.accept().await?.0, registers.clone()));
        }
    }
}

#[test]
fn tungstenite_holds() {
    async fn handle(stream: TcpStream, registers: Registers) -> Fallible<()> {
        let mut socket = tokio_tungstenite::accept_async(stream).await?;
        let line = socket.next().await.ok_or("closed")??;
        Ok(socket.send(registers.apply(line.to_text()?).into()).await?)
    }
    async fn ask((): (), key: String, value: Option<String>) -> Fallible<String> {
        let (mut socket, _) = tokio_tungstenite::connect_async("ws://back").await?;
        socket.send(format!("{key} {}", value.unwrap_or_default()).into()).await?;
        Ok(socket.next().await.ok_or("closed")??.to_text()?.to_owned())
    }

    assert_eq!(hunt(&pair(asking(|| (), ask), Program::new(|| Registers::serve(handle))), "0..30").0, 0);
}

#[test]
#[allow(deprecated, reason = "ring builds much faster than the recommended provider")]
fn rustls_holds() {
    async fn handle(acceptor: TlsAcceptor, stream: TcpStream, registers: Registers) -> Fallible<()> {
        let mut stream = acceptor.accept(stream).await?;
        let line = BufReader::new(&mut stream).lines().next_line().await?.ok_or("closed")?;
        stream.write_all(registers.apply(&line).as_bytes()).await?;
        Ok(stream.shutdown().await?)
    }
    async fn ask(connector: TlsConnector, key: String, value: Option<String>) -> Fallible<String> {
        let mut stream = connector.connect("back".try_into()?, TcpStream::connect("back:80").await?).await?;
        stream.write_all(format!("{key} {}\n", value.unwrap_or_default()).as_bytes()).await?;
        stream.flush().await?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer).await?;
        Ok(answer)
    }

    let made = Arc::new(rcgen::generate_simple_self_signed(["back".to_owned()]).unwrap());
    let mut roots = RootCertStore::empty();
    roots.add(made.cert.der().clone()).unwrap();

    // Each process makes its own configuration, because that has a cache of sessions.
    let client =
        move || Arc::new(ClientConfig::builder().with_root_certificates(roots.clone()).with_no_client_auth()).into();
    let server = move || {
        let key = PrivatePkcs8KeyDer::from(made.signing_key.serialize_der());
        let config =
            ServerConfig::builder().with_no_client_auth().with_single_cert(vec![made.cert.der().clone()], key.into());
        let acceptor = TlsAcceptor::from(Arc::new(config.unwrap()));
        Registers::serve(move |stream, registers| handle(acceptor.clone(), stream, registers))
    };
    assert_eq!(hunt(&pair(asking(client, ask), Program::new(server)), "0..30").0, 0);
}

fn mini_redis_server() -> Program {
    Program::new(async || {
        mini_redis::server::run(TcpListener::bind("0.0.0.0:6379").await?, std::future::pending::<()>()).await
    })
}

#[test]
fn the_redis_crate_holds() {
    async fn ask(client: redis::Client, key: String, value: Option<String>) -> Fallible<String> {
        let mut connection = client.get_multiplexed_async_connection().await?;
        let mut command = redis::cmd(if value.is_some() { "SET" } else { "GET" });
        Ok(command.arg(key).arg(value).query_async::<Option<String>>(&mut connection).await?.unwrap_or_default())
    }

    let front = asking(|| redis::Client::open("redis://back").unwrap(), ask);
    assert_eq!(hunt(&pair(front, mini_redis_server()), "0..30").0, 0);
}

/// Uses a pool of connections. One whose request has timed out still has that answer on its way.
async fn ask_mini_redis<const REUSES_AFTER_TIMEOUT: bool>(
    pool: Arc<Mutex<Vec<mini_redis::client::Client>>>,
    key: String,
    value: Option<String>,
) -> Fallible<String> {
    let idle = pool.lock().unwrap().pop();
    let mut client = match idle {
        Some(client) => client,
        None => mini_redis::client::connect("back:6379").await?,
    };

    let request = async {
        match value {
            Some(value) => client.set(&key, value.into()).await.map(|()| None),
            None => client.get(&key).await,
        }
    };
    let answer = tokio::time::timeout(Duration::from_millis(100), request).await;
    if answer.as_ref().map_or(REUSES_AFTER_TIMEOUT, Result::is_ok) {
        pool.lock().unwrap().push(client);
    }
    Ok(String::from_utf8(answer??.unwrap_or_default().into())?)
}

#[test]
fn mini_redis_holds_with_its_own_client() {
    assert_eq!(hunt(&pair(asking(Arc::default, ask_mini_redis::<false>), mini_redis_server()), "0..200").0, 0);
}

#[test]
fn a_connection_that_is_reused_after_a_timeout_is_found_and_told() {
    let (code, story) = hunt(&pair(asking(Arc::default, ask_mini_redis::<true>), mini_redis_server()), "0..200");
    assert_eq!(code, 1);
    assert!(story.contains("front-0 -> back-0") && story.contains("$3 get") && !story.contains("SYN-ACK"));
}
