//! Programs with sockets. `partita-std` changes all later runs of a process, so these tests have a process of their own.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the programs use the standard library on purpose"
)]

mod commands;
mod hunts;
mod linux;
mod planted;
mod processes;
mod refusals;
mod stories;
mod streams;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use partita::prelude::*;
use partita::scenario::{Run, RunOptions, Scenario};
use partita_tokio::Program;
use serde_json::{Value as Json, json};

/// Returns a program that runs `main` and then stays alive. It answers every request.
fn program<F: Future<Output = ()> + Send + 'static>(main: impl Fn() -> F + Send + Sync + 'static) -> Program {
    let lasting = Program::new(move || {
        let main = main();
        async {
            main.await;
            std::future::pending::<()>().await;
        }
    });
    lasting.asked_by(|| (), async |(), _| Ok(Reply::Ok(Value::Nil))).stores()
}

/// Returns a file in which messages take 1 ms, and a client reads from `app` now and then.
fn file(parts: Json) -> Json {
    let mut file = json!({
        "version": 1, "title": "Programs", "duration": "10s", "only_measures": true, "network": { "latency": "1ms" },
        "services": { "app": { "app": {} } },
        "clients": { "c": { "calls": "app", "arrivals": { "constant": "1/s" }, "operations": { "read": 1 } } },
    });
    file.as_object_mut().unwrap().extend(parts.as_object().unwrap().clone());
    file
}

fn run(registry: &Registry, parts: Json, seed: u64) -> Run {
    let scenario = Scenario::parse("test", file(parts).to_string().as_bytes(), registry);
    scenario.unwrap_or_else(|problems| panic!("{problems}")).run(RunOptions { seed, keep_trace: false }).unwrap()
}

/// Runs `main` as the service `app`, and returns its result. `extend` adds the rest of the system.
fn result_of<T: Send + 'static, F: Future<Output = T> + Send + 'static>(
    main: impl Fn() -> F + Send + Sync + 'static,
    extend: impl FnOnce(Program) -> Registry,
    parts: Json,
) -> T {
    let results = Arc::new(Mutex::new(Vec::new()));
    let shared = Arc::clone(&results);
    let app = program(move || {
        let main = main();
        let shared = Arc::clone(&shared);
        async move {
            let result = main.await;
            shared.lock().unwrap().push(result);
        }
    });

    let run = run(&extend(app), parts, 1);
    assert_eq!(run.ended_early, None);
    results.lock().unwrap().pop().expect("the program has finished")
}

fn saved(name: &str, file: &Json) -> String {
    let path = format!("{}/programs-{name}.json", env!("CARGO_TARGET_TMPDIR"));
    std::fs::write(&path, file.to_string()).unwrap();
    path
}

/// Runs a command on a file, and returns its exit code and its report without line breaks.
fn command(registry: &Registry, name: &str, file: &Json, words: &[&str]) -> (u8, String) {
    let path = saved(name, file);
    let words = [&["partita"], words, &[&path]].concat().into_iter().map(Into::into);
    let mut report = Vec::new();
    let code = partita::cli::run_with(registry, words, &mut report, &mut std::io::sink(), false);
    (code, Vec::from_iter(String::from_utf8(report).unwrap().split('\n').map(str::trim)).join(" "))
}

fn alone(app: Program) -> Registry {
    app.register("app", Registry::standard())
}

/// Returns the milliseconds since the start of the run.
fn now() -> u64 {
    (std::time::UNIX_EPOCH.elapsed().unwrap().as_nanos() as u64 - partita_host::WALL_EPOCH_NANOS) / 1_000_000
}

async fn until(millis: u64) {
    tokio::time::sleep(Duration::from_millis(millis.saturating_sub(now()))).await;
}
