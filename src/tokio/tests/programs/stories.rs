//! What a story tells of the connections of programs.

use partita_report::failed_story;

use super::planted::{client_and_server, read, standbys};
use super::*;

/// Returns the story of a client that keeps its connection after a cancellation.
fn story(script: Json, fault: Json, expectation: Json) -> String {
    let mut file = client_and_server(json!({ "KEEP": "1" }));
    file["clients"]["users"] =
        json!({ "calls": "front", "timeout": "2s", "attempts": 1, "operations": { "script": script } });
    file["faults"] = json!([fault]);
    file["hypothesis"]["always"] = json!([expectation]);
    failed_story(&read(&file).run(RunOptions { seed: 1, keep_trace: true }).unwrap())
}

#[test]
fn the_bytes_on_a_half_open_connection_are_lost_and_their_resends_are_folded() {
    let story = story(
        json!([{ "number": 0, "at": "10ms", "write": { "key": 0, "value": 4 } }]),
        json!({ "connections": { "links": [{ "from": ["front-0"], "to": ["back-0"] }], "how": "half_open", "at": "0s", "for": "1s" } }),
        json!({ "liveness": { "within": "60s" } }),
    );

    let answers: Vec<_> = story.lines().filter(|line| line.contains("back-0 -> front-0")).collect();
    assert!(answers[0].ends_with("nothing more will arrive on connection 1"), "{story}");
    assert!(answers[1..].iter().all(|line| line.contains("(lost)")), "{story}");

    // The server resends a dozen times in the minute of the probes, which have two steps.
    let after_load = story.split_once("users-0 ends without an answer").unwrap().1;
    assert_eq!(after_load.matches("back-0 -> front-0").count(), 2, "{story}");
    assert!(answers[answers.len() - 1].contains("and more like it until"), "{story}");

    assert!(story.contains("1 in `ask` that last used connection 1 to back-0"), "{story}");
    assert!(!story.contains("kind.rs"), "{story}");
}

#[test]
fn a_cancelled_request_is_a_step_before_the_answer_that_the_next_one_takes() {
    let story = story(
        json!([
            { "number": 0, "at": "10ms", "write": { "key": 0, "value": 4 } },
            { "number": 1, "at": "200ms", "read": { "key": 1 } },
            { "number": 2, "at": "3s", "read": { "key": 0 } },
        ]),
        json!({ "pause": { "where": ["back-0"], "at": "100ms", "for": "2500ms" } }),
        json!("linearizable"),
    );

    let mut rest = story.as_str();
    for part in [
        "front-0 -> back-0: hex 0000000000000001 ffffffffffffffff on connection 1",
        "front-0 cancels `ask` because the caller has given up, after it has used connection 1 to back-0: read k1",
        "back-0 -> front-0: hex ffffffffffffffff on connection 1",
        "users-2 asks front-0: read k0",
    ] {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("{part:?} is missing or too early:\n{story}")).1;
    }
}

#[test]
fn the_log_of_the_start_up_is_left_out_and_repeats_are_folded() {
    let chatty = program(async || {
        tracing::info!("listening");
        until(1_500).await;
        (0..5).for_each(|_| tracing::warn!("retrying"));
        panic!("the planted one");
    });
    let scenario = Scenario::parse("test", file(json!({})).to_string().as_bytes(), &alone(chatty)).unwrap();
    let story = failed_story(&scenario.run(RunOptions { seed: 1, keep_trace: true }).unwrap());

    assert!(!story.contains("listening"), "{story}");
    assert!(story.matches("retrying").count() == 1 && story.contains("retrying (5 times until 1.5s)"), "{story}");
}

#[test]
fn a_read_that_is_cut_short_is_a_step() {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    let careless = program(async || {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:80").await.unwrap();
        let mut writer = tokio::net::TcpStream::connect("127.0.0.1:80").await.unwrap();
        let (mut reader, _) = listener.accept().await.unwrap();
        loop {
            writer.write_all(b"12345").await.unwrap();
            assert_eq!(reader.read(&mut [0; 5]).await.unwrap(), 5);
            until(now() + 10).await;
        }
    });
    let file = file(json!({ "maybe": { "sockets.split": "100%" } }));
    let scenario = Scenario::parse("test", file.to_string().as_bytes(), &alone(careless)).unwrap();
    let story = failed_story(&scenario.run(RunOptions { seed: 1, keep_trace: true }).unwrap());
    assert!(
        story.contains("app-0 lets a read of the main task return only ") && story.contains(" of 5 bytes"),
        "{story}"
    );
}

#[test]
fn the_first_of_many_attempts_to_connect_that_a_cut_has_lost_is_shown() {
    let mut file = standbys(json!({ "FAILOVER_MS": "5000" }));
    file["duration"] = json!("9s");
    file["faults"] = json!([{ "partition": { "groups": [["kv-1"], ["kv-0", "kv-2"]], "at": "1s", "for": "6s" } }]);
    file["clients"]["users"] = json!({ "calls": "kv", "operations": { "script": [
        { "number": 0, "at": "2s", "asks": "kv-0", "write": { "key": 0, "value": 1 } },
        { "number": 1, "at": "8s", "asks": "kv-1", "read": { "key": 0 } },
    ] } });

    let story = failed_story(&read(&file).run(RunOptions { seed: 1, keep_trace: true }).unwrap());
    assert!(story.contains("kv-1 -> kv-0 (lost): ") && story.contains("reads nil"), "{story}");
}
