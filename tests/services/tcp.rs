//! Calls over TCP. A round trip takes 2 ms, so a lost packet is resent after 202, 606, 1,414, 3,030, 6,262, 12,726, 25,654 and 51,510 ms.

use partita::kernel::Span;
use partita::load::Outcome;
use partita::scenario::Run;
use partita_check::{Quantity, Subject, Verdict};
use partita_host::{Passage, Value};
use serde_json::{Value as Json, json};

use crate::support::{assert_says, check, figure, read, run_file, run_file_traced, try_read};

fn http() -> Json {
    json!({})
}

fn grpc() -> Json {
    json!({ "multiplexed": true, "reconnect_backoff": {} })
}

fn system(tcp: Json, faults: Json, client: Json) -> Json {
    json!({
        "version": 1, "title": "t", "duration": "70s", "faults": faults, "clients": { "app": client },
        "services": { "api": { "handler": { "steps": [{ "wait": "1ms" }] }, "tcp": tcp } },
        "hypothesis": { "always": [{ "availability": { "at_least": "100%" } }] },
    })
}

fn scripted(mut script: Json, timeout: &str) -> Json {
    for (number, operation) in script.as_array_mut().unwrap().iter_mut().enumerate() {
        operation["number"] = json!(number);
    }
    json!({ "calls": "api", "operations": { "script": script }, "guards": [], "timeout": timeout })
}

fn reads_at(millis: &[u64], timeout: &str) -> Json {
    scripted(millis.iter().map(|at| json!({ "at": format!("{at}ms"), "read": { "key": 0 } })).collect(), timeout)
}

fn steady(rate: &str, timeout: &str) -> Json {
    json!({ "calls": "api", "arrivals": { "constant": rate }, "operations": { "read": 1 }, "guards": [], "timeout": timeout })
}

fn cut(length: &str) -> Json {
    json!({ "id": "cut", "partition": { "groups": [["app"], ["api-0"]], "at": "1s", "for": length } })
}

/// Returns the millisecond in which each operation ended, and whether it was answered.
fn ends(file: &Json) -> Vec<(u64, bool)> {
    let run = run_file(file, 1);
    assert!(run.census.balances(), "{:?}", run.census);
    run.history()
        .operations
        .iter()
        .map(|it| (it.completed.as_nanos() / 1_000_000, it.outcome.is_answered()))
        .collect()
}

fn last_failure_millis(run: &Run) -> u64 {
    let failed = run.history().operations.iter().filter(|it| !it.outcome.is_answered());
    failed.map(|it| it.invoked.as_nanos() / 1_000_000).max().unwrap()
}

fn judging_recovery(mut file: Json) -> Json {
    file["hypothesis"] = json!({ "after": { "within": "1s", "hold": [{ "availability": { "at_least": "99%" } }] } });
    file
}

#[test]
fn a_lost_request_is_resent_at_doubling_intervals() {
    for (length, resend, count) in [("100ms", 202, 1), ("300ms", 606, 2), ("4s", 6_262, 5), ("30s", 51_510, 8)] {
        let file = system(http(), json!([cut(length)]), reads_at(&[1_000], "60s"));
        assert_eq!(ends(&file), [(1_000 + resend + 3, true)], "{length}");

        let run = run_file(&file, 1);
        assert_eq!(figure(&run, "retransmissions", &Subject::Service("api".into())), Some(Quantity::Count(count)));
        assert_eq!((run.census.sent, run.census.delivered, run.faults[0].touched), (2, 2, 1));
    }
}

#[test]
fn a_lost_answer_is_resent_too() {
    assert_eq!(ends(&system(http(), json!([cut("300ms")]), reads_at(&[998], "5s"))), [(1_000 + 606 + 1, true)]);
}

#[test]
fn only_a_shared_connection_holds_up_later_calls() {
    let file = |tcp| system(tcp, json!([cut("300ms")]), reads_at(&[1_000, 1_400], "5s"));
    assert_eq!(ends(&file(http())), [(1_609, true), (1_403, true)]);
    assert_eq!(ends(&file(grpc())), [(1_609, true), (1_609, true)]);

    let mut ordered = file(http());
    ordered["network"] = json!({ "fifo": true });
    assert_eq!(ends(&ordered), [(1_609, true), (1_609, true)]);
}

#[test]
fn a_later_packet_reveals_a_loss_before_the_first_timeout() {
    let file = system(grpc(), json!([cut("10ms")]), reads_at(&[1_000, 1_050], "5s"));
    assert_eq!(ends(&file), [(1_055, true), (1_055, true)]);
}

#[test]
fn of_the_abandoned_writes_only_the_first_is_executed() {
    for tcp in [http(), grpc()] {
        let read = |at| json!({ "at": at, "read": { "key": 0 } });
        let add = |at, delta| json!({ "at": at, "add": { "key": 0, "delta": delta } });
        let script = json!([read("1s"), add("1010ms", 1), add("2s", 10), add("3s", 100), read("20s")]);
        let mut file = system(http(), json!([cut("4s")]), scripted(script, "500ms"));
        file["services"]["api"] = json!({ "single": {}, "tcp": tcp });
        assert_eq!(run_file(&file, 1).history().operations[4].outcome, Outcome::Ok(Value::Int(1)));
    }
}

#[test]
fn a_silent_connection_is_reset_and_its_writes_stay_uncertain() {
    let write = |at| json!({ "at": at, "write": { "key": 0, "value": 1 } });
    let tcp = json!({ "multiplexed": true, "reconnect_after": "3s" });
    let file =
        system(tcp, json!([cut("2900ms")]), scripted(json!([write("1s"), write("2s"), write("4010ms")]), "10s"));
    assert_eq!(ends(&file), [(4_000, false), (4_000, false), (4_013, true)]);

    let run = run_file(&file, 1);
    assert!(matches!(run.history().operations[0].outcome, Outcome::Info(_)));
    assert_says(&run.checks[0].explanation, &["within `reconnect_after`", "\"cut\""]);
}

#[test]
fn a_new_process_executes_no_request_of_an_old_connection() {
    let crash = |silent| json!({ "crash": { "where": ["api-0"], "at": "1s", "for": "1s", "silent": silent } });
    let restart = json!({ "crash": { "where": ["api-0"], "at": "1100ms", "for": "100ms" } });
    let file = |faults| system(http(), faults, reads_at(&[1_000], "5s"));

    assert_eq!(ends(&file(json!([cut("1s"), restart]))), [(2_414, false)]);
    assert_eq!(ends(&file(json!([crash(true)]))), [(2_415, false)]);
    assert_eq!(ends(&file(json!([crash(false)]))), [(1_002, false)]);
}

#[test]
fn the_stall_of_a_caller_ends_with_its_process() {
    let crash = json!({ "crash": { "where": ["app"], "at": "1500ms", "for": "100ms" } });
    let file = system(grpc(), json!([cut("1s"), crash]), reads_at(&[1_000, 2_100], "5s"));
    assert_eq!(ends(&file)[1], (2_103, true));
    assert_eq!(run_file(&file, 1).census.delivered, 2);
}

#[test]
fn only_the_losses_of_the_wire_are_repaired() {
    let ending = |fault| ends(&system(http(), json!([fault]), reads_at(&[1_000], "5s")))[0];
    assert_eq!(ending(json!({ "loss": { "share": 1, "at": "1s", "for": "100ms" } })), (1_205, true));
    assert_eq!(ending(json!({ "corruption": { "share": 1, "at": "1s", "for": "100ms" } })), (1_205, true));

    let half_open = json!({ "connections": { "share": 1, "how": "half_open", "at": "1s", "for": "100ms" } });
    assert_eq!(ending(half_open), (6_000, false));
    assert_eq!(
        ending(json!({ "message": { "from": "app", "to": "api-0", "nth": 1, "drop": true } })),
        (6_000, false)
    );
}

#[test]
fn packet_loss_costs_time_instead_of_answers() {
    let mut file = system(http(), json!([]), steady("100/s", "5s"));
    file["duration"] = json!("20s");
    file["network"] = json!({ "loss": "1%" });
    file["hypothesis"]["always"] =
        json!([{ "latency": { "quantile": 0.99, "at_most": "100ms" } }, { "availability": { "at_least": "100%" } }]);

    // 4,000 packets have 40 losses on average, with a deviation of 6.3.
    let run = run_file_traced(&file, 1);
    let is_late =
        |passage: &Passage| matches!(passage, Passage::Takes { time, .. } if *time >= Span::from_millis(203));
    assert!((21..=59).contains(&run.records.messages.iter().filter(|it| is_late(&it.passage)).count()));
    assert!(
        run.records.messages.iter().all(|it| it.passage != Passage::Lost),
        "the shrinker would turn it into a drop"
    );
    assert_eq!(check(&run, "availability").verdict, Verdict::Holds);
    assert_says(&run.checks[0].explanation, &["waiting for a TCP retransmission", "the network had lost packets"]);

    file["services"]["api"]["tcp"] = json!(false);
    assert!(check(&run_file(&file, 1), "availability").explanation.contains("TCP would resend"));
}

#[test]
fn retransmissions_do_not_exceed_the_bandwidth() {
    // The link carries 50 packets of 64 bytes in a second.
    let mut file = system(grpc(), json!([]), steady("100/s", "5s"));
    file["duration"] = json!("10s");
    file["network"] = json!({ "bandwidth": "3200B/s", "queue": "100ms" });
    assert!(ends(&file).iter().filter(|&&(end, is_answered)| is_answered && end < 10_000).count() <= 500);
}

#[test]
fn a_short_cut_fails_no_call() {
    let mut file = system(grpc(), json!([cut("300ms")]), steady("100/s", "5s"));
    file["duration"] = json!("5s");
    let run = run_file(&file, 1);

    let slowest = run.history().operations.iter().map(|it| it.completed.since(it.invoked)).max().unwrap();
    assert_eq!((run.verdict, slowest.as_nanos() / 1_000_000), (Verdict::Holds, 609));
}

#[test]
fn a_long_cut_outlasts_its_end_on_a_shared_connection() {
    let file = |tcp| judging_recovery(system(tcp, json!([cut("30s")]), steady("20/s", "300ms")));
    assert_eq!(run_file(&file(http()), 1).verdict, Verdict::Holds);

    let run = run_file(&file(grpc()), 1);
    assert!(last_failure_millis(&run).abs_diff(1_000 + 51_510 - 300) <= 50);
    assert_says(&run.checks[0].explanation, &["TCP retransmission", "after the fault \"cut\"", "still suffered 21."]);
    assert!(run.unavailable_by_design.iter().filter(|&&excused| excused).count() <= 30 * 20 + 1);
}

#[test]
fn a_caller_reconnects_only_at_its_next_attempt() {
    // Without jitter, the attempts come after 1, 2.6, 5.2, 9.3, 15.8, 26.3 and 43.1 s.
    let crash = json!([{ "id": "down", "crash": { "where": ["api-0"], "at": "1s", "for": "32s" } }]);
    let file = |tcp| judging_recovery(system(tcp, crash.clone(), steady("10/s", "1s")));
    let run = run_file(&file(grpc()), 1);
    assert!((34_400..=51_800).contains(&(last_failure_millis(&run) - 1_000)));
    assert_says(
        &run.checks[0].explanation,
        &["had not yet reconnected to api-0 after the fault \"down\"", "`reconnect_backoff`"],
    );

    for tcp in [http(), json!({ "reconnect_backoff": { "max": "500ms" } })] {
        assert_eq!(run_file(&file(tcp), 1).verdict, Verdict::Holds);
    }
}

#[test]
fn a_balancer_avoids_a_replica_until_it_has_reconnected() {
    let crash = json!([{ "crash": { "where": ["api-0"], "at": "1s", "for": "500ms" } }]);
    let mut file = system(json!({ "reconnect_backoff": { "initial": "4s" } }), crash, steady("10/s", "1s"));
    file["services"]["api"]["handler"]["replicas"] = json!(2);
    file["duration"] = json!("10s");

    // Only the call that finds the replica down takes a second round trip.
    let run = run_file(&file, 1);
    let operations = &run.history().operations;
    assert_eq!(operations.iter().filter(|it| it.completed.since(it.invoked) > Span::from_millis(3)).count(), 1);

    // The wait ends by 5.9 s, and then the replicas take turns again.
    let alternates = |first: usize| run.recording.contacts[first] != run.recording.contacts[first + 1];
    assert_eq!((alternates(30), alternates(70)), (false, true));
}

#[test]
fn a_timer_below_a_millisecond_is_refused() {
    let file = system(json!({ "reconnect_backoff": { "max": "100ns" } }), json!([]), steady("1/s", "1s"));
    assert!(try_read(&file).err().unwrap().contains("at least 1ms"));
}

#[test]
fn a_lack_of_connections_starts_no_backoff() {
    let mut file = system(grpc(), json!([]), reads_at(&[1_000, 1_000, 1_100], "5s"));
    file["services"]["api"]["host"] = json!({ "max_connections": 1 });
    assert_eq!(ends(&file), [(1_003, true), (1_002, false), (1_103, true)]);
}

#[test]
fn healing_delivers_a_stalled_write_before_the_final_reads() {
    let script = json!([{ "at": "1s", "write": { "key": 0, "value": 7 } }]);
    let mut file = system(http(), json!([cut("60s")]), scripted(script, "1s"));
    file["services"]["api"] = json!({ "single": {}, "tcp": grpc() });
    file["final_reads"] = json!(true);
    assert_eq!(run_file(&file, 1).history().operations[1].outcome, Outcome::Ok(Value::Int(7)));
}

#[test]
fn the_network_has_the_default_for_services_without_their_own() {
    let mut file = system(http(), json!([]), reads_at(&[0], "1s"));
    file["services"]["db"] = json!({ "single": {} });
    file["network"] = json!({ "tcp": { "multiplexed": true } });

    let resolved = read(&file).resolved;
    let places = ["/network/tcp", "/services/api/tcp/multiplexed", "/services/db/tcp/multiplexed"];
    assert_eq!(places.map(|it| resolved.pointer(it).cloned()), [None, Some(json!(false)), Some(json!(true))]);
}
