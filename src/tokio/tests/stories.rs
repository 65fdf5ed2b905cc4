//! What a story tells of the inside of a program.

use partita_report::failed_story;
use tokio::time::timeout;

use super::*;
use crate::Input;

#[track_caller]
fn assert_tells_in_order(run: &Run, parts: &[&str]) {
    let story = failed_story(run);
    let words = story.split_whitespace().collect::<Vec<_>>().join(" ");

    let mut rest = words.as_str();
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("{part:?} is missing or too early:\n{story}")).1;
    }
}

async fn journals<const LOGS: bool>(host: Host<Number>, _: Inbox<Number>) {
    tokio::time::sleep(ms(7)).await;
    if LOGS {
        tracing::debug!("a detail");
        tracing::info!(balance = 3, "adding\n\u{1b}[2J");
    }
    host.note("between");
    host.append(b"k0=3".to_vec()).await;
    if LOGS {
        tracing::warn!("done");
    }
}

#[test]
fn events_and_log_writes_are_told_and_leave_the_digest_alone() {
    // A run without a trace reaches the events first.
    let untraced = program(journals::<true>).scenario(json!({})).measure(1).unwrap();
    let run = program(journals::<true>).run(json!({}));

    assert_tells_in_order(
        &run,
        &[
            "7ms app-0 logs in the main task: adding",
            "balance=3",
            "app-0 notes: between",
            "app-0 begins log write 1: it appends k0=3",
            "app-0 has log write 1 on disk",
            "app-0 logs a warning in the main task: done",
        ],
    );
    assert!(!failed_story(&run).contains("a detail") && !failed_story(&run).contains('\u{1b}'));

    let silent = program(journals::<false>).run(json!({}));
    assert_eq!([untraced.digest().value(), silent.digest().value()], [run.digest().value(); 2]);
}

async fn cancels_its_calls(_: Host<Number>, mut inbox: Inbox<Number>) {
    while let Some(Input::Request(request, caller)) = inbox.recv().await {
        let reply = timeout(ms(30), caller.host().call("db", request, Terms::NONE, ms(100))).await;
        caller.reply(reply.unwrap_or(Reply::NotDone(NotDone::Failed)));
    }
}

#[test]
fn a_dropped_call_its_reply_and_the_retry_are_told() {
    let mut clients = additions(&["10ms"]);
    clients["users"]["attempts"] = json!(5);
    let run = Program { is_proxy: true, ..program(cancels_its_calls) }.run(json!({
        "services": { "app": { "program": {} }, "db": { "single": {} } },
        "clients": clients,
        "faults": [{ "pause": { "where": ["db-0"], "at": "10ms", "for": "35ms" } }],
    }));

    assert_tells_in_order(
        &run,
        &["41ms app-0 drops its call of \"db\"", "41ms app-0 replies NotDone(Failed)", "app-0 is asked again: add 1"],
    );
    assert_eq!(failed_story(&run).matches("drops its call").count(), 1);
}

const LINE_OF_SPAWN: u32 = line!() + 4;

async fn never_answers(_: Host<Number>, mut inbox: Inbox<Number>) {
    while inbox.recv().await.is_some() {
        tokio::spawn(std::future::pending::<()>());
        tokio::spawn(async {});
    }
}

#[test]
fn a_request_that_hangs_shows_the_waiting_tasks() {
    let run = |expectation| {
        let clients = additions(&["10ms", "20ms"]);
        program(never_answers)
            .run(json!({ "clients": clients, "final_reads": false, "hypothesis": { "always": [expectation] } }))
    };

    let unavailable = run(json!({ "availability": { "at_least": "100%" } }));
    assert_tells_in_order(
        &unavailable,
        &["still wait: the main task, 2 spawned at ", &format!("stories.rs:{LINE_OF_SPAWN}.")],
    );

    assert_tells_in_order(&unavailable, &["11ms app-0 drops a request without a reply: add 1"]);

    // The probe is the third request.
    let stuck = run(json!({ "liveness": { "within": "500ms" } }));
    assert_tells_in_order(
        &stuck,
        &["its tasks (the main task, 3 spawned at ", &format!("stories.rs:{LINE_OF_SPAWN})")],
    );
}

#[test]
fn the_waiting_tasks_are_listed_after_the_probes_have_failed() {
    let refuses = program(|_, mut inbox| async move {
        while let Some(Input::Request(_, caller)) = inbox.recv().await {
            caller.reply(Reply::Unknown("stuck".to_owned()));
        }
    });
    let clients = additions(&["10ms"]);

    let run =
        refuses.run(json!({ "clients": clients, "hypothesis": { "always": [{ "liveness": { "within": "1s" } }] } }));
    assert_tells_in_order(&run, &["its tasks (the main task)"]);
}

#[test]
fn a_cancelled_rpc_and_a_cancelled_computation_are_told() {
    let impatient = program(|host, _| async move {
        let _ = timeout(ms(10), host.rpc(host.me(), Number(1))).await;
        let _ = timeout(ms(10), host.compute(ms(50))).await;
    });
    assert_tells_in_order(
        &impatient.run(json!({})),
        &["10ms app-0 drops its RPC \"number\"", "20ms app-0 stops waiting for a computation of 50ms"],
    );
}
