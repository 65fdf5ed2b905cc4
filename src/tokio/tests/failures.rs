//! Panics, and code that cannot be simulated.

use partita::check::{Class, Verdict};
use partita::property::Property;
use tokio::time::sleep;

use super::*;

/// Wakes `TASKS` tasks at once, of which the last one panics.
async fn overdraws<const TASKS: u32>(host: Host<Number>, _: Inbox<Number>) {
    sleep(ms(5)).await;
    host.note("withdraws");
    for task in 1..=TASKS {
        tokio::spawn(async move { assert!(task < TASKS, "the balance is negative") });
    }
}

#[test]
fn a_panic_of_a_task_refutes_with_its_own_message_and_place() {
    // With the main task, 60 tasks fill one of tokio's intervals exactly.
    for program in [program(overdraws::<1>), program(overdraws::<60>), program(overdraws::<61>)] {
        let run = program.run(json!({}));
        assert_eq!((run.verdict, run.simulated.to_string()), (Verdict::Refuted(Class::Crash), "5ms".to_owned()));
        let says = explanation(&run);
        assert!(says.starts_with("At 5ms, app-0 panicked") && says.contains("the balance is negative ("), "{says}");
        assert!(says.contains("failures.rs:"), "{says}");
        assert_eq!(notes(&run), ["5ms withdraws"]);
    }
}

async fn panics_among_others(host: Host<Number>, _: Inbox<Number>) {
    for _ in 0..4 {
        let host = host.clone();
        tokio::spawn(async move {
            let _guards = (OnDrop(|| host.note("a session closes")), Grumpy);
            sleep(ms(900)).await;
        });
    }

    sleep(ms(10)).await;
    let _ = std::panic::catch_unwind(|| panic!("harmless and caught"));
    host.note("goes on");
    panic!("the real bug");
}

#[test]
fn neither_a_caught_panic_nor_the_destructors_of_other_tasks_hide_the_fatal_one() {
    let run = program(panics_among_others).run(json!({}));
    assert!(explanation(&run).contains("the real bug"), "{}", explanation(&run));
    assert_eq!(notes(&run), ["10ms goes on"]);
}

async fn exits(host: Host<Number>, _: Inbox<Number>) {
    host.note("starts");
    sleep(ms(10)).await;
    host.with_context(|cx| cx.exit("fatal")).await;
    unreachable!("the process has exited");
}

#[test]
fn no_task_resumes_after_an_exit() {
    let run = program(exits).run(json!({ "duration": "3s" }));
    assert_eq!(run.ended_early, None);
    assert!(notes(&run).iter().filter(|note| note.ends_with("starts")).count() > 1);
}

async fn ends_at_a_message(host: Host<Number>, mut inbox: Inbox<Number>) {
    while let Some(crate::Input::Request(_, caller)) = inbox.recv().await {
        caller.reply(Reply::Ok(Value::Nil));
        host.send(host.me(), Number(0));
    }
}

#[test]
fn a_loop_that_ends_refutes_liveness_and_is_named() {
    let hypothesis = json!({ "always": [{ "liveness": { "within": "1s" } }] });
    let run =
        program(ends_at_a_message).run(json!({ "clients": additions(&["10ms", "50ms"]), "hypothesis": hypothesis }));

    assert_eq!(run.verdict, Verdict::Refuted(Class::Liveness));
    assert!(run.notes.iter().any(|note| note.contains("from 51ms on, because its program had dropped its inbox")));
}

struct Grumpy;

impl Drop for Grumpy {
    fn drop(&mut self) {
        panic!("it is not done yet");
    }
}

async fn objects_to_its_end(_: Host<Number>, _: Inbox<Number>) {
    let _guard = Grumpy;
    sleep(ms(100)).await;
    std::mem::forget(_guard);
}

#[test]
fn a_panic_of_a_destructor_in_a_crash_gets_a_note() {
    let run =
        program(objects_to_its_end).run(json!({ "faults": [{ "restart": { "where": ["app-0"], "at": "50ms" } }] }));
    assert!(
        run.notes.iter().any(|it| it.starts_with("app-0 caught a panic at 50ms: it is not done")),
        "{:?}",
        run.notes
    );
}

async fn blocks(_: Host<Number>, _: Inbox<Number>) {
    sleep(ms(5)).await;
    let _ = tokio::task::spawn_blocking(|| unreachable!("no thread is started")).await;
}

async fn yields(_: Host<Number>, _: Inbox<Number>) {
    loop {
        tokio::task::yield_now().await;
    }
}

async fn talks_to_itself(_: Host<Number>, _: Inbox<Number>) {
    let (sender, mut receiver) = tokio::sync::mpsc::channel(1);
    tokio::spawn(async move { while sender.send(()).await.is_ok() {} });
    while receiver.recv().await.is_some() {}
}

async fn watches_the_clock(host: Host<Number>, _: Inbox<Number>) {
    while host.with_context(|cx| cx.monotonic_now()).await == 0 {}
}

#[test]
fn code_that_cannot_be_simulated_is_named_and_gets_no_verdict() {
    for (program, expected) in [
        (program(blocks), "at 5ms, because app-0 called `spawn_blocking`"),
        (program(|_, _| async { drop(tokio::net::TcpListener::bind("127.0.0.1:0").await) }), "used a socket"),
        (program(|_, _| async { drop(tokio::signal::ctrl_c().await) }), "a signal"),
        (program(|_, _| async { tokio::task::block_in_place(|| ()) }), "called `block_in_place`"),
        (program(yields), "a loop around `yield_now`"),
        (program(talks_to_itself), "without waiting for anything"),
        (program(watches_the_clock), "used `Host::with_context`"),
    ] {
        let run = program.run(json!({}));
        assert_eq!(run.verdict, Verdict::Inconclusive);
        assert!(explanation(&run).contains(expected), "{}", explanation(&run));
    }
}

#[tokio::test]
async fn a_simulation_may_start_inside_a_runtime() {
    assert_eq!(notes(&program(|host, _| async move { host.note("runs") }).run(json!({}))), ["0s runs"]);
}

async fn blocks_rarely(host: Host<Number>, inbox: Inbox<Number>) {
    if host.seed().is_multiple_of(20) {
        blocks(host, inbox).await;
    }
}

#[test]
#[should_panic(expected = "called `spawn_blocking`")]
fn a_property_test_fails_if_one_seed_cannot_be_simulated() {
    let file = std::env::temp_dir().join(format!("partita-tokio-{}.json", std::process::id()));
    let scenario = r#"{ "version": 1, "title": "Rare", "duration": "10ms", "only_measures": true, "services": { "app": { "program": {} } } }"#;
    std::fs::write(&file, scenario).unwrap();
    Property::new(program(blocks_rarely).registry()).check_file(&file, 0..200);
}

async fn many_tasks(host: Host<Number>, _: Inbox<Number>) {
    let mut tasks = tokio::task::JoinSet::new();
    (0..150_000).for_each(|_| {
        _ = tasks.spawn(async {
            tokio::task::yield_now().await;
            sleep(ms(3)).await
        })
    });
    host.note(tasks.join_all().await.len().to_string());
}

#[test]
fn a_large_burst_of_tasks_is_not_taken_for_a_loop() {
    assert_eq!(notes(&program(many_tasks).run(json!({ "duration": "10ms" }))), ["3ms 150000"]);
}

async fn goes_negative(host: Host<Number>, _: Inbox<Number>) {
    host.expose(1_i64);
    sleep(ms(300)).await;
    host.expose(-1_i64);
}

async fn exposes_another_type(host: Host<Number>, _: Inbox<Number>) {
    host.expose(-1_i32);
}

#[test]
fn invariants_see_the_exposed_state_and_a_wrong_type_does_not_hold() {
    let with = |duration: &str| json!({ "duration": duration, "hypothesis": { "always": ["invariants"] } });
    assert_eq!(program(goes_negative).run(with("299ms")).verdict, Verdict::Holds);
    assert_eq!(program(goes_negative).run(with("301ms")).verdict, Verdict::Refuted(Class::Safety));
    assert!(explanation(&program(exposes_another_type).run(with("1s"))).contains("is not a `i64`"));
}
