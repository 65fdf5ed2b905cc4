//! Invariants, observers, `with_context` and their destructors run inside the runtime.

use partita::check::{Class, Verdict};
use tokio::time::{Instant, sleep};

use super::*;

async fn exposes_its_start(host: Host<Number>, _: Inbox<Number>) {
    host.expose(Instant::now());
    loop {
        sleep(ms(100)).await;
    }
}

#[test]
fn an_invariant_reads_the_clock_of_its_node() {
    let program = Program {
        invariant: |_, node| {
            (node.exposed::<Instant>()?.elapsed() > ms(5_100)).then(|| "its lease has ended".to_owned())
        },
        ..program(exposes_its_start)
    };
    let run = |duration| program.run(json!({ "duration": duration, "hypothesis": { "always": ["invariants"] } }));

    assert_eq!(run("5.15s").verdict, Verdict::Holds);
    assert!(explanation(&run("6s")).starts_with("At 5.2s"));
}

/// Each replica has a value of its own, which expires after `MILLISECONDS`.
async fn expires<const MILLISECONDS: u64>(host: Host<Number>, _: Inbox<Number>) {
    let end = Instant::now() + ms(MILLISECONDS);
    let own = i64::from(host.me().0);
    host.observe(move |view| view.entry(Key(0), 1, Value::Int(if Instant::now() < end { own } else { -1 })));
}

#[test]
fn an_observer_reads_the_clock_of_its_node() {
    let verdict = |program: Program| {
        let file = json!({ "duration": "100s", "settle": "1s", "services": replicas(2), "hypothesis": { "always": ["convergence"] } });
        Program { tick: ms(100), ..program }.run(file).verdict
    };
    assert_eq!(verdict(program(expires::<90_000>)), Verdict::Holds);
    assert_eq!(verdict(program(expires::<90_000_000>)), Verdict::Refuted(Class::Safety));
}

async fn asks_the_context(host: Host<Number>, _: Inbox<Number>) {
    let start = Instant::now();
    sleep(ms(900)).await;
    host.note(format!("{:?}", host.with_context(move |_| start.elapsed()).await));
}

#[test]
fn a_closure_with_the_context_reads_the_clock_of_its_node() {
    assert_eq!(notes(&program(asks_the_context).run(json!({}))), ["900ms 900ms"]);
}

async fn spawns_in_destructors(host: Host<Number>, _: Inbox<Number>) {
    let spawner = || OnDrop(|| drop(tokio::spawn(async {})));
    host.expose(spawner());
    host.expose(spawner());

    let captured = spawner();
    host.observe(move |_| _ = Some(&captured));
}

#[test]
fn exposed_state_may_spawn_when_it_is_replaced_or_its_process_ends() {
    let run = program(spawns_in_destructors)
        .run(json!({ "faults": [{ "restart": { "where": ["app-0"], "at": "100ms" } }] }));
    assert_eq!(run.ended_early, None);
    assert!(!run.notes.iter().any(|note| note.contains("panic")), "{:?}", run.notes);
}
