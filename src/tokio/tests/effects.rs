//! Messages, RPCs, the log, computations and calls to other services.

use partita::check::Verdict;
use partita::load::Outcome;
use tokio::time::{sleep, timeout};

use super::*;
use crate::Input;

fn restart(at: &str) -> Json {
    json!([{ "restart": { "where": ["app-0"], "at": at, "after": "10ms", "disk_keeps": "nothing" } }])
}

struct LastWords(Host<Number>);

impl Drop for LastWords {
    fn drop(&mut self) {
        self.0.send(self.0.replicas()[1], Number(666));
        self.0.note("last words");
    }
}

async fn greets(host: Host<Number>, mut inbox: Inbox<Number>) {
    let _guard = LastWords(host.clone());
    if host.me() == host.replicas()[0] {
        host.send(host.replicas()[1], Number(1));
    }
    while let Some(Input::Message(_, Number(number))) = inbox.recv().await {
        host.note(format!("gets {number}"));
    }
}

#[test]
fn nothing_that_destructors_send_leaves_a_crashed_node() {
    let run = program(greets).run(json!({ "services": replicas(2), "faults": restart("100ms") }));
    assert_eq!(notes(&run), ["1ms gets 1", "111ms gets 1"]);
}

/// The first replica sends its seed in an RPC, and the second returns it after 50 ms.
async fn echoes(host: Host<Number>, mut inbox: Inbox<Number>) {
    if host.me() == host.replicas()[0] {
        let Number(echo) = host.rpc(host.replicas()[1], Number(host.seed())).await;
        host.note(if echo == host.seed() { "its own echo" } else { "another echo" });
    }
    while let Some(Input::Rpc(_, number, responder)) = inbox.recv().await {
        tokio::spawn(async move {
            sleep(ms(50)).await;
            responder.respond(number);
        });
    }
}

#[test]
fn a_response_to_an_earlier_process_matches_no_rpc() {
    let run = program(echoes).run(json!({ "services": replicas(2), "faults": restart("20ms") }));
    assert_eq!(notes(&run), ["82ms its own echo"]);
}

async fn gives_up(host: Host<Number>, _: Inbox<Number>) {
    let response = timeout(ms(5), host.rpc(host.me(), Number(1))).await;
    host.note(format!("{} with {} open", response.is_ok(), host.shared.queues().rpcs.len()));
}

#[test]
fn a_dropped_rpc_leaves_nothing_behind() {
    assert_eq!(notes(&program(gives_up).run(json!({}))), ["5ms false with 0 open"]);
}

async fn logs(host: Host<Number>, _: Inbox<Number>) {
    let records = host.recover().await;
    host.note(format!("finds {records:?}"));
    if records.is_empty() {
        host.append(vec![1]).await;
        host.replace(vec![vec![2], vec![3]]).await;
        host.append(vec![4]).await;
        sleep(ms(500) - Duration::from_nanos(host.with_context(|cx| cx.monotonic_now()).await)).await;
        drop(host.append(vec![5]));
    }
}

#[test]
fn a_restart_finds_the_durable_records_and_not_the_unsynced_one() {
    let services = json!({ "app": { "program": {}, "host": { "disk": { "sync": "20ms" } } } });
    let notes = notes(&program(logs).run(json!({ "services": services, "faults": restart("510ms") })));
    assert!(notes[0].ends_with("finds []") && notes.last().unwrap().ends_with("finds [[2], [3], [4]]"), "{notes:?}");
}

async fn computes(host: Host<Number>, _: Inbox<Number>) {
    tokio::join!(host.compute(ms(10)), host.compute(ms(10)), host.compute(ms(10)));
    host.note("done");
}

#[test]
fn computations_share_the_cores() {
    for (cores, expected) in [(1, "30ms done"), (2, "20ms done"), (3, "10ms done")] {
        let services = json!({ "app": { "program": {}, "host": { "cores": cores } } });
        assert_eq!(notes(&program(computes).run(json!({ "services": services }))), [expected]);
    }
}

async fn forwards(_: Host<Number>, mut inbox: Inbox<Number>) {
    while let Some(Input::Request(request, caller)) = inbox.recv().await {
        tokio::spawn(async move {
            let reply = caller.host().call("db", request, caller.terms().for_call(0), ms(200)).await;
            caller.reply(reply);
        });
    }
}

fn proxied(db: Json, mut fields: Json) -> Run {
    fields["duration"] = json!("3s");
    fields["warm_up"] = json!("1s");
    fields["services"] = json!({ "app": { "program": { "replicas": 2 } }, "db": db });
    fields["clients"] = json!({ "users": {
        "calls": "app", "arrivals": { "poisson": "100/s" }, "operations": { "read": 1, "write": 1 }, "keys": { "uniform": { "count": 8 } },
    } });
    Program { is_proxy: true, ..program(forwards) }.run(fields)
}

#[test]
fn calls_find_the_leader_and_the_shard() {
    for db in [
        json!({ "single": {} }),
        json!({ "raft": { "replicas": 3 } }),
        json!({ "raft": { "replicas": 3 }, "shards": { "count": 3 } }),
        json!({ "primary_replica": { "replicas": 3 } }),
    ] {
        let hypothesis = json!({ "always": ["linearizable", { "availability": { "at_least": 1 } }] });
        let run = proxied(db.clone(), json!({ "hypothesis": hypothesis }));
        assert_eq!(run.verdict, Verdict::Holds, "{db}: {}", explanation(&run));
    }
}

#[test]
fn a_proxy_claims_only_what_is_certain_under_chaos() {
    for db in [json!({ "single": {} }), json!({ "raft": { "replicas": 3 } })] {
        let run = proxied(db.clone(), json!({ "chaos": "realistic", "hypothesis": { "always": ["linearizable"] } }));
        assert_eq!(run.verdict, Verdict::Holds, "{db}: {}", explanation(&run));
        assert!(run.history().operations.iter().any(|it| matches!(it.outcome, Outcome::Info(_))), "{db}");
    }
}

#[test]
fn a_report_follows_a_request_through_the_calls_of_a_task() {
    let run = proxied(
        json!({ "single": {} }),
        json!({
            "faults": [{ "id": "outage", "crash": { "where": ["db-0"], "at": "2s", "for": "500ms" } }],
            "hypothesis": { "always": [{ "availability": { "at_least": 0.99 } }] },
        }),
    );
    assert!(explanation(&run).contains("db-0") && explanation(&run).contains("\"outage\""), "{}", explanation(&run));
}
