//! What a process sees of its machine, and of modelled services.

use std::io::ErrorKind;

use tokio::io::AsyncReadExt;
use tokio::net::{TcpListener, TcpStream};

use super::*;

#[test]
fn a_process_has_only_its_own_variables() {
    let parts = json!({ "services": { "app": { "app": { "env": { "MODE": "fast" } } } } });
    let read = async || ["MODE", "HOSTNAME", "PATH"].map(|name| std::env::var(name).unwrap_or_default());
    assert_eq!(result_of(read, alone, parts), ["fast", "app-0", ""]);
    assert!(std::env::var("PATH").is_ok());
}

#[test]
fn a_process_without_settings_lists_no_variables() {
    let count = || std::env::vars().count() + std::env::vars_os().count();
    let main = move || async move { [count(), tokio::task::spawn_blocking(count).await.unwrap()] };
    assert_eq!(result_of(main, alone, json!({})), [0, 0]);
    assert!(count() > 0);
}

#[test]
fn timers_are_exact_and_blocking_closures_share_the_clock() {
    const TIMES: [u64; 7] = [1, 2, 63, 64, 700, 4_097, 9_001];
    let main = async || {
        let mut seen = Vec::new();
        for time in TIMES {
            until(time).await;
            seen.push(tokio::task::spawn_blocking(now).await.unwrap());
        }
        seen
    };
    assert_eq!(result_of(main, alone, json!({})), TIMES);
}

#[test]
fn a_listener_takes_only_the_addresses_that_it_covers() {
    let main = async || {
        let mut reached = Vec::new();
        for address in ["127.0.0.1:80", "[::1]:80", "0.0.0.0:80", "[::]:80"] {
            let _listener = TcpListener::bind(address).await.unwrap();
            let mut row = Vec::new();
            for target in ["localhost:80", "[::1]:80", "app-0:80", "app:80"] {
                row.push(u8::from(TcpStream::connect(target).await.is_ok()));
            }
            reached.push(row);
        }
        reached
    };
    assert_eq!(result_of(main, alone, json!({})), [[1, 0, 0, 0], [0, 1, 0, 0], [1, 0, 1, 1], [1, 1, 1, 1]]);
}

#[test]
fn a_process_whose_main_function_returns_is_restarted() {
    let starts = Arc::new(Mutex::new(Vec::new()));
    let shared = Arc::clone(&starts);
    let app = Program::new(move || {
        shared.lock().unwrap().push(now());
        tokio::time::sleep(Duration::from_secs(3))
    });
    run(&alone(app.stores()), json!({ "services": { "app": { "app": {}, "host": { "restart_after": "1s" } } } }), 1);
    assert_eq!(starts.lock().unwrap()[..2], [0, 4_000]);
}

#[test]
fn a_stand_in_is_as_reachable_as_its_service() {
    let hold = async |listener: TcpListener, _| {
        let mut open = Vec::new();
        while let Ok(accepted) = listener.accept().await {
            open.push(accepted);
        }
    };
    let main = async || {
        until(500).await;
        let mut old = TcpStream::connect("db:80").await.unwrap();
        let is_closed = tokio::select! { _ = old.read_u8() => true, () = until(1_500) => false };
        until(1_500).await;
        (is_closed, TcpStream::connect("db:80").await.err().map(|error| error.kind()), now())
    };
    let under = |family: &str, mut fault: Json| {
        fault["at"] = json!("1s");
        fault["for"] = json!("3s");
        let parts =
            json!({ "services": { "app": { "app": {} }, "db": { "single": {} } }, "faults": [{ family: fault }] });
        result_of(main, |app| alone(app.stand_in("db", 80, hold).needs("db", |_| false)), parts)
    };

    // A SYN is resent each second, so the one at 4.5 s is the first after the fault.
    assert_eq!(under("pause", json!({ "where": ["db-0"] })), (false, None, 1_502));
    assert_eq!(
        under("crash", json!({ "where": ["db-0"], "silent": false })),
        (true, Some(ErrorKind::ConnectionRefused), 1_502)
    );
    assert_eq!(under("crash", json!({ "where": ["db-0"], "silent": true })), (false, None, 4_502));
    assert_eq!(under("partition", json!({ "links": { "between": [["app-0"], ["db-0"]] } })), (false, None, 4_502));
}

#[test]
fn a_stand_in_finds_the_successor_of_a_leader_that_hangs() {
    let serve = async |listener: TcpListener, host: partita_tokio::Host<_>| {
        while let Ok((stream, _)) = listener.accept().await {
            let write = Request::Write { key: Key(0), value: Value::Int(1) };
            let reply = host.call("db", write, Terms::NONE, Duration::from_secs(900));
            tokio::spawn(async move { stream.try_write(&[matches!(reply.await, Reply::Ok(_)).into()]) });
        }
    };
    let main = async || {
        let mut last_failure = 0;
        while now() < 9_000 {
            let write = async { TcpStream::connect("db:80").await?.read_u8().await };
            if !matches!(tokio::time::timeout(Duration::from_millis(300), write).await, Ok(Ok(1))) {
                last_failure = now();
            }
            until(now() + 50).await;
        }
        last_failure
    };

    let parts = json!({
        "services": { "app": { "app": {} }, "db": { "raft": { "replicas": 3 } } },
        "faults": [{ "pause": { "where": { "leader": { "of": "db" } }, "at": "3s" } }],
    });
    let last_failure = result_of(main, |app| alone(app.stand_in("db", 80, serve).needs("db", |_| false)), parts);
    assert!((3_000..6_000).contains(&last_failure), "{last_failure}");
}

#[test]
fn a_panic_refutes_the_run_although_destructors_wake_other_tasks() {
    let app = program(async || {
        // Whichever task is dropped first wakes all others.
        let channels = [(); 5].map(|()| tokio::sync::mpsc::unbounded_channel::<()>());
        let senders = channels.each_ref().map(|(sender, _)| sender.clone());
        for (_, mut receiver) in channels {
            let wakers = senders.clone().map(SendsWhenDropped);
            tokio::spawn(async move { (receiver.recv().await, wakers) });
        }
        until(500).await;
        panic!("the planted one");
    });

    let run = run(&alone(app), json!({}), 1);
    assert!(
        matches!(&run.ended_early, Some(partita_host::End::Panic { message, .. }) if message == "the planted one")
    );
}

struct SendsWhenDropped(tokio::sync::mpsc::UnboundedSender<()>);

impl Drop for SendsWhenDropped {
    fn drop(&mut self) {
        _ = self.0.send(());
    }
}

#[test]
fn a_process_has_a_fixed_user() {
    assert_eq!(result_of(async || std::env::home_dir(), alone, json!({})), Some("/nonexistent".into()));
}

#[test]
fn run_starts_a_program_twice() {
    let starts = Arc::new(Mutex::new(0));
    let shared = Arc::clone(&starts);
    let registry = alone(program(move || {
        *shared.lock().unwrap() += 1;
        async {}
    }));
    assert_eq!(command(&registry, "twice", &file(json!({})), &["run"]).0, 0);
    assert_eq!(*starts.lock().unwrap(), 2);
}

#[test]
fn the_choices_of_futures_select_follow_from_the_seed() {
    use futures_util::future::ready;

    let choices = Arc::new(Mutex::new(Vec::new()));
    let shared = Arc::clone(&choices);
    let registry = alone(program(move || {
        let shared = Arc::clone(&shared);
        async move {
            let mut bits = 0_u64;
            for _ in 0..64 {
                bits = bits << 1 | futures_util::select! { () = ready(()) => 0, () = ready(()) => 1 };
            }
            shared.lock().unwrap().push(bits);
        }
    }));

    [1, 2, 1].into_iter().for_each(|seed| _ = run(&registry, json!({}), seed));
    let [first, other, repeat] = choices.lock().unwrap()[..] else { panic!("there are three runs") };
    assert!(first == repeat && first != other, "{first:x} {other:x} {repeat:x}");
    assert!((16..=48).contains(&first.count_ones()), "both branches are taken: {first:x}");
}
