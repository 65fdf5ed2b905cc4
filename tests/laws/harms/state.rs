//! Harms to the final state of stores: writes that are lost, doubled or half done, and replicas that differ.

use std::collections::BTreeSet;

use partita::host::{Key, Request};
use partita::load::{Operation, Outcome};
use partita::scenario::Run;
use serde_json::json;

use super::super::generator::surroundings::{Layer, Surroundings};
use super::evidence::{acknowledged, arrival, calls_to, elements, operations, reads, seconds};
use super::{Cause, Harm, Tally, outage, wipe};

pub fn harms() -> Vec<Harm> {
    let none = |name: &str| (json!({ name: {} }), 0.0);
    let of = |service: &str, name: &str| (json!({ "of": service, name: {} }), 0.0);
    let compared = |name: &str| (json!({ name: { "stores": ["db", "copy"] } }), 0.0);
    vec![
        Harm::new("a store forgets", none("lost_writes"), forgotten_logs, missing_elements),
        Harm::new("a primary comes back empty", none("lost_writes"), empty_primary, missing_elements),
        Harm::new("messages are given up", of("queue", "lost_writes"), dead_letters, undelivered),
        Harm::new("a group skips messages", of("workers", "lost_writes"), skipped_messages, undelivered),
        Harm::new("a cache writes behind and crashes", none("lost_writes"), write_behind, undelivered),
        Harm::new("appends are sent again", none("doubled"), resent_appends, repeated_elements),
        Harm::new("a store forgets", none("resurrected"), forgotten_logs, vanished_elements),
        Harm::new("a replica misses writes", of("db", "convergence"), unrepaired_replica, missed_objects),
        Harm::new("committed entries are wiped", of("db", "invariants"), wiped_log, |run| {
            Tally::peak(super::reads::stale(run).harm.min(1.0))
        }),
        Harm::new("the second store is down", compared("agree"), dual_write, half_done),
        Harm::new("the second store is down", compared("same_values"), dual_write, different_objects),
    ]
}

/// Returns the elements that the last of the final reads of an object found.
fn final_log(run: &Run, key: Option<Key>) -> Option<&[i64]> {
    let is_final = |read: &Operation| read.client as usize >= run.clients() && read.request.key() == key;
    reads(run).filter(|(read, _)| is_final(read)).last().map(|(_, found)| elements(found))
}

fn element(write: &Operation) -> Option<i64> {
    if let Request::Append { element, .. } = write.request { Some(element) } else { None }
}

/// Returns how often the element of an append is in its log at the end; `None` if no final read was answered.
fn copies(run: &Run, write: &Operation) -> Option<usize> {
    Some(final_log(run, write.request.key())?.iter().filter(|&&it| Some(it) == element(write)).count())
}

fn add_appenders(it: &mut Surroundings, layers: &[Layer]) {
    let front = it.front("db", layers);
    it.open_client(&front, json!({ "read": 1, "append": 1 }));
    it.file["final_reads"] = json!(true);
}

fn forgotten_logs(it: &mut Surroundings) -> Cause {
    it.store("db", &["single", "raft", "primary_replica"]);
    add_appenders(it, &[Layer::Handler, Layer::Queue]);
    wipe(it)
}

fn empty_primary(it: &mut Surroundings) -> Cause {
    it.store("db", &["primary_replica"]);
    add_appenders(it, &[Layer::Handler]);
    Cause::Fault(json!({ "restart": { "where": ["db-0"], "disk_keeps": "wiped", "at": "2500ms" } }))
}

fn missing_elements(run: &Run) -> Tally {
    Tally::count(acknowledged(run).filter(|write| copies(run, write) == Some(0)).count(), acknowledged(run).count())
}

/// The population is the appends that failed or were read. The harm is those that were read, and are gone at the end.
fn vanished_elements(run: &Run) -> Tally {
    let is_seen = |write: &Operation| {
        let of_object = reads(run).filter(|(read, _)| read.request.key() == write.request.key());
        of_object.flat_map(|(_, found)| elements(found)).any(|&it| Some(it) == element(write))
    };
    let appends = operations(run).filter(|it| element(it).is_some());
    let harm = appends.clone().filter(|write| is_seen(write) && copies(run, write) == Some(0)).count();
    Tally::count(harm, appends.filter(|it| matches!(it.outcome, Outcome::Fail(_)) || is_seen(it)).count())
}

/// The writes are to registers, so later writes overwrite those that were given up.
pub fn dead_letters(it: &mut Surroundings) -> Cause {
    it.store("db", &["single", "raft", "majority_register"]);
    let queue =
        json!({ "replicas": it.pick(&[1, 3]), "max_receives": it.between(1, 2), "visibility_timeout": "300ms" });
    it.service("queue", "queue", queue);
    it.workers("workers", json!({ "queue": "queue" }), "db");
    it.open_client("queue", json!({ "write": 1 }));
    outage(it.group("db"), false)
}

fn skipped_messages(it: &mut Surroundings) -> Cause {
    it.store("db", &["single", "raft", "majority_register"]);
    let topic = json!({ "replicas": it.pick(&[1, 3]), "partitions": it.between(1, 3) });
    it.service("topic", "topic", topic);
    it.workers(
        "workers",
        json!({ "topic": "topic", "group": "g", "on_failure": "skip", "commit_every": "0s" }),
        "db",
    );
    it.open_client("topic", json!({ "write": 1 }));
    outage(it.group("db"), false)
}

fn write_behind(it: &mut Surroundings) -> Cause {
    it.store("db", &["single", "raft"]);
    it.service("cache", "cache", json!({ "of": "db", "ttl": "1s", "writes": { "behind": "300ms" } }));
    let front = it.front("cache", &[Layer::Handler]);
    it.open_client(&front, json!({ "write": 1 }))["keys"] = json!({ "sequential": { "count": 1_000 } });
    outage(it.group("cache"), it.percent(50))
}

/// Counts the acknowledged writes that never reached the store.
pub fn undelivered(run: &Run) -> Tally {
    let lost = acknowledged(run).filter(|write| arrival(run, "db", &write.request).is_none());
    Tally::count(lost.count(), acknowledged(run).count())
}

fn resent_appends(it: &mut Surroundings) -> Cause {
    it.store("db", &["single", "primary_replica"]);
    let retry = json!({ "retry": { "resend_writes": true, "backoff": { "initial": "5ms" } } });
    it.proxy("api", "db")["steps"][0]["guards"].as_array_mut().expect("guards").push(retry);
    let front = it.front("api", &[Layer::Handler, Layer::Queue]);
    it.open_client(&front, json!({ "read": 1, "append": 1 }));
    it.file["final_reads"] = json!(true);
    let links = json!({ "from": it.group("api"), "to": it.group("db") });
    Cause::Fault(
        json!({ "connections": { "links": links, "how": "reset", "share": "30%", "at": "2s", "for": "1500ms" } }),
    )
}

/// The population is the elements in the logs, which are those whose append the store has answered.
fn repeated_elements(run: &Run) -> Tally {
    let appends = operations(run).filter(|it| element(it).is_some());
    let is_stored =
        |it: &&Operation| calls_to(run, "db").any(|call| call.asked.0 == it.request && call.answered.is_some());
    Tally::count(
        appends.clone().filter(|write| copies(run, write) > Some(1)).count(),
        appends.filter(is_stored).count(),
    )
}

/// Nothing repairs the replica that is down from 2 s until the load has ended.
fn unrepaired_replica(it: &mut Surroundings) -> Cause {
    let without = ["read_repair", "hinted_handoff", "anti_entropy"];
    it.service("db", "quorum", json!({ "versions": "last_writer_wins", "sloppy": false, "without": without }));
    let front = it.front("db", &[Layer::Handler, Layer::Cache]);
    it.open_client(&front, json!({ "read": 1, "write": 1 }));
    Cause::Fault(json!({ "crash": { "where": ["db-2"], "at": "2s" } }))
}

fn objects<'r>(writes: impl Iterator<Item = &'r Operation>) -> usize {
    writes.map(|write| write.request.key()).collect::<BTreeSet<_>>().len()
}

/// Counts the objects whose last write was over well before the replica came back.
fn missed_objects(run: &Run) -> Tally {
    let down = run.faults.first().and_then(|fault| fault.start.zip(fault.end));
    let is_last = |write: &Operation| {
        let mut rivals =
            operations(run).filter(|it| !it.request.is_read() && it.request.key() == write.request.key());
        rivals.all(|other| other.invoked <= write.invoked)
    };
    let is_missed = |write: &&Operation| {
        down.is_some_and(|(from, to)| from < write.invoked && seconds(write.completed) + 0.02 < seconds(to))
            && is_last(write)
    };
    Tally::count(objects(acknowledged(run).filter(is_missed)), objects(acknowledged(run)))
}

/// A stale read shows that a leader lacks a committed entry.
fn wiped_log(it: &mut Surroundings) -> Cause {
    it.store("db", &["raft"]);
    super::reads::add_readers(it);
    wipe(it)
}

/// One session appends, so both stores get the same order.
fn dual_write(it: &mut Surroundings) -> Cause {
    it.store("db", &["single", "raft"]);
    it.store("copy", &["single", "primary_replica"]);
    let (first, mut second) = (it.call("db"), it.call("copy"));
    second["optional"] = json!(it.percent(50));
    it.handler("api", json!([first, second]), "db");
    let front = it.front("api", &[Layer::Handler]);
    it.open_client(&front, json!({ "append": 1 }))["sessions"] = json!(1);
    outage(it.group("copy"), false)
}

fn only_in_first_store(run: &Run) -> impl Iterator<Item = &Operation> {
    let is_stored =
        |it: &Operation| calls_to(run, "db").any(|call| call.asked.0 == it.request && call.answered.is_some());
    operations(run).filter(move |it| is_stored(it) && arrival(run, "copy", &it.request).is_none())
}

fn half_done(run: &Run) -> Tally {
    Tally::count(only_in_first_store(run).count(), operations(run).count())
}

fn different_objects(run: &Run) -> Tally {
    Tally::count(objects(only_in_first_store(run)), objects(acknowledged(run)))
}
