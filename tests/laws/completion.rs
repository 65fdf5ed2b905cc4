//! What a client is told of a write agrees with what reached the stores. Generated writes have unique values, so the calls of a run
//! show where each one went.

use partita::load::Outcome;
use partita_host::{Exchange, Reply, Request, Value};
use serde_json::{Value as Json, json};

use super::generator::STORES;
use super::{each_with, for_all, remove, shared, traced};

/// The same scenario without the settings that acknowledge a write early on purpose.
fn without_early_answers(file: &Json) -> Json {
    let mut file = file.clone();
    each_with(&mut file, "acknowledge", &mut |from| remove(from, &["acknowledge"]));
    each_with(&mut file, "ttl", &mut |cache| {
        if cache["writes"].get("behind").is_some() {
            remove(cache, &["writes"]);
        }
    });
    each_with(&mut file, "replies", &mut |queue| {
        if queue["replies"] != "polled" {
            queue["replies"] = json!("done");
        }
    });
    // A topic always answers early.
    remove(&mut file["clients"], &["publisher"]);
    file
}

/// Whether a request to a store is a write, or a whole set with the element of that write.
fn carries(sent: &Request, write: &Request) -> bool {
    match (sent, write) {
        (Request::Write { value: Value::List(set), .. }, Request::Insert { element, .. }) => set.contains(element),
        _ => sent == write,
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn nothing_is_reported_as_done_that_was_not() {
    for_all(|file| {
        let run = traced(&without_early_answers(file));
        let reaches_store = |call: &&Exchange| {
            let service = run.homes[call.callee.0 as usize].service.as_ref().expect("a replica");
            STORES.iter().any(|kind| file["services"][service].get(kind).is_some())
        };
        let stored: Vec<_> = run.records.exchanges.iter().filter(reaches_store).collect();
        // Custom requests repeat, so their calls cannot be told apart.
        let is_write = |request: &Request| !request.is_read() && !matches!(request, Request::Custom { .. });
        let mut writes = run.history().operations.iter().filter(|it| is_write(&it.request)).peekable();
        let has_writes = writes.peek().is_some() && !stored.is_empty();
        for write in writes.filter(|_| !run.records.exchanges.is_empty()) {
            let calls = || stored.iter().filter(|call| carries(&call.asked.0, &write.request));
            // A transactional store answers "no" to a write that it has aborted.
            let is_aborted = |call: &Exchange| matches!(call.ended, Some((_, Ok(Reply::No(_)))));
            let applied = calls().filter(|call| !is_aborted(call)).filter_map(|call| call.answered).min();
            match write.outcome {
                Outcome::Ok(_) => {
                    assert!(applied.is_some_and(|at| at <= write.completed), "{write:?}: stored at {applied:?}")
                }
                Outcome::Fail(_) => assert_eq!(applied, None, "{write:?}"),
                _ => {}
            }
        }
        has_writes
    });
}

#[test]
fn built_in_kinds_get_no_note_on_mistakes() {
    for_all(|file| {
        assert_eq!(shared(file).mistakes, [""; 0]);
        true
    });
}
