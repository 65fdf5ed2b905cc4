//! Whatever cannot be simulated ends the run as inconclusive, although these programs ignore their errors.

use std::process::{Command, Output};
use std::sync::atomic::{AtomicI64, Ordering};

use partita::check::Verdict;
use partita_host::End;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;
use tokio::task::spawn_blocking;

use super::*;

/// Repeats the calling test in a network namespace of its own, where a failed refusal reaches nothing. Returns `None` in there.
fn in_namespace() -> Option<Output> {
    const MARK: &str = "PARTITA_TEST_IN_NAMESPACE";
    if std::env::var_os(MARK).is_some() {
        return None;
    }

    let mut command = Command::new("unshare");
    command.args(["--map-root-user", "--net"]).arg(std::env::current_exe().unwrap()).env(MARK, "1");
    Some(command.args(["--exact", std::thread::current().name().unwrap()]).output().expect("`unshare` is installed"))
}

fn check<F: Future<Output = ()> + Send + 'static>(expected: &str, main: impl Fn() -> F + Send + Sync + 'static) {
    let registry = alone(program(main).needs("db", |_| false));
    let run =
        run(&registry, json!({ "services": { "app": { "app": { "replicas": 2 } }, "db": { "single": {} } } }), 1);

    let Some(End::Unsupported { explanation, .. }) = &run.ended_early else {
        panic!("{expected}: {:?}", run.ended_early)
    };
    assert!(explanation.contains(expected), "{expected}: {explanation}");
    assert_eq!(run.verdict, Verdict::Inconclusive, "{expected}");
}

#[test]
fn each_refusal_names_its_cause() {
    if let Some(output) = in_namespace() {
        let printed = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
        return assert!(printed.contains("ok. 1 passed"), "{printed}");
    }

    check("looked up \"nobody.test\"", async || _ = TcpStream::connect("nobody.test:80").await);
    check("127.99.0.1:80, an address outside", async || _ = TcpStream::connect("127.99.0.1:80").await);
    check("127.99.0.1:80, an address outside", async || _ = TcpListener::bind("127.99.0.1:80").await.unwrap());
    check("port 80 of db-0, which is a model", async || _ = TcpStream::connect("db:80").await);
    check("other than TCP", async || _ = tokio::net::UdpSocket::bind("127.0.0.1:0").await);
    check("other than TCP", async || _ = tokio::net::UnixSocket::new_stream());
    check("other than TCP", async || _ = tokio::net::UnixStream::pair());
    check("real descriptor", async || _ = tokio::net::unix::pipe::pipe());

    let listener = || std::net::TcpListener::bind("127.0.0.1:80").unwrap();
    check("blocking socket", async || _ = std::net::TcpStream::connect("127.0.0.1:80"));
    check("blocking socket", move || async move { _ = listener().accept() });
    check("`try_clone`", move || async move { _ = listener().try_clone() });
    check("socket option", move || async move { _ = socket2::SockRef::from(&listener()).set_broadcast(true) });
    check("does not replace", move || async move { _ = socket2::SockRef::from(&listener()).peek_sender() });

    check("started a thread", async || _ = std::thread::Builder::new().spawn(|| ()));
    check("second runtime", async || _ = tokio::runtime::Runtime::new());
    check("child process", async || _ = Command::new("true").status());
    check("to sleep", async || std::thread::sleep(Duration::from_millis(1)));
    check("inside `spawn_blocking`", async || {
        let (_sender, receiver) = std::sync::mpsc::channel::<()>();
        _ = spawn_blocking(move || receiver.recv()).await;
    });
    check("inside `spawn_blocking`", async || {
        let (_sender, receiver) = std::sync::mpsc::channel::<()>();
        _ = spawn_blocking(move || receiver.recv_timeout(Duration::from_secs(1))).await;
    });

    const KEPT: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/kept-by-programs");
    const NEW: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/made-by-a-program");
    std::fs::write(KEPT, "old").unwrap();
    check("file system", async || _ = std::fs::create_dir(NEW));
    check("file system", async || _ = std::fs::rename(KEPT, NEW));
    check("file system", async || _ = std::fs::remove_file(KEPT));
    check("file system", async || _ = tokio::fs::write(KEPT, "new").await);
    assert_eq!(result_of(async || tokio::fs::read_to_string(KEPT).await.unwrap(), alone, json!({})), "old");
    assert!(!std::fs::exists(NEW).unwrap());

    check("in a static", async || {
        static SHARED: Notify = Notify::const_new();
        SHARED.notify_waiters();
        SHARED.notified().await;
    });
}

#[test]
fn an_exit_of_the_real_process_is_no_pass() {
    match in_namespace() {
        Some(output) => assert_eq!(output.status.code(), Some(3), "{output:?}"),
        None => check("", async || std::process::exit(0)),
    }
}

#[test]
fn a_counter_in_a_static_does_not_hold() {
    static COUNTER: AtomicI64 = AtomicI64::new(0);
    let count = async |(), _| Ok(Reply::Ok(Value::Int(COUNTER.fetch_add(1, Ordering::Relaxed))));
    let registry = alone(program(async || ()).asked_by(|| (), count));

    for name in ["run", "weaknesses"] {
        let (code, report) = command(&registry, "static-counter", &file(json!({})), &[name]);
        assert_eq!(code, 4, "{name}");
        assert!(
            report.contains("state: programs::refusals::a_counter_in_a_static_does_not_hold::COUNTER If"),
            "{report}"
        );
    }
}

#[inline(never)]
fn start_helper_thread() {
    std::hint::black_box(std::thread::Builder::new().spawn(|| ()).is_ok());
}

#[inline(never)]
fn take_a_nap() {
    std::thread::sleep(Duration::from_millis(1));
    std::hint::black_box(());
}

#[test]
fn a_refusal_names_the_function_and_the_task_that_caused_it() {
    check("came from `programs::refusals::start_helper_thread`", async || start_helper_thread());
    check("came from `programs::refusals::take_a_nap`", async || take_a_nap());
    check(&format!("refusals.rs:{}.", line!()), async || _ = tokio::spawn(async { take_a_nap() }).await);
}

#[inline(never)]
fn load_configuration() {
    std::hint::black_box(std::env::vars().count());
}

#[test]
fn a_list_of_variables_that_would_lack_the_settings_is_refused() {
    let in_task = program(async || load_configuration());
    let in_closure = program(async || spawn_blocking(load_configuration).await.unwrap());

    for app in [in_task, in_closure] {
        let run = run(&alone(app), json!({ "services": { "app": { "app": { "env": { "MODE": "fast" } } } } }), 1);
        let Some(End::Unsupported { explanation, .. }) = &run.ended_early else { panic!("{:?}", run.ended_early) };
        assert!(explanation.contains("listed its environment"), "{explanation}");
        assert!(explanation.contains("came from `programs::refusals::load_configuration`"), "{explanation}");
        assert_eq!(run.verdict, Verdict::Inconclusive);
    }
}

#[test]
fn a_thread_that_only_the_first_run_tries_is_named() {
    for (name, expected) in [("run", 3), ("weaknesses", 4)] {
        let helper = Arc::new(std::sync::Once::new());
        let registry = alone(program(move || {
            let helper = Arc::clone(&helper);
            async move { helper.call_once(start_helper_thread) }
        }));
        let (code, report) = command(&registry, "thread-once", &file(json!({})), &[name]);
        assert!(code == expected && report.contains("start_helper_thread"), "{name}: {report}");
    }
}
