//! Harms to the values that reads return: old, conflicting or invented values.

use partita::host::{Request, Value};
use partita::load::{Operation, Outcome};
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::super::generator::surroundings::{Layer, Surroundings};
use super::evidence::{acknowledged, answered, largest, operations, reads, seconds};
use super::{Cause, Harm, Tally, wipe};

pub fn harms() -> Vec<Harm> {
    let forgets = |clause: Json, limit, tally| Harm::new("a store forgets", (clause, limit), forgetful_store, tally);
    let age = || (json!({ "age": { "at_most": "300ms" } }), 0.3);
    let visible = json!({ "t_visibility": { "after": "100ms", "at_least": "98%" } });
    vec![
        forgets(json!({ "linearizable": {} }), 0.0, |run| of_all_answers(run, stale(run))),
        forgets(json!({ "k_atomic": { "versions": 2 } }), 1.0, |run| of_all_answers(run, versions(run))),
        forgets(json!({ "delta_atomic": { "at_most": "100ms" } }), 0.1, |run| of_all_answers(run, oldest(run))),
        forgets(json!({ "sequential": {} }), 0.0, forgotten_own_writes),
        forgets(json!({ "causal": {} }), 0.0, forgotten_own_writes),
        forgets(json!({ "read_atomic": {} }), 0.0, forgotten_own_writes),
        forgets(json!({ "session_guarantees": ["read_your_writes"] }), 0.0, forgotten_own_writes),
        forgets(json!({ "stale_reads": {} }), 0.0, stale),
        forgets(json!({ "versions_behind": { "at_most": 1 } }), 1.0, versions),
        forgets(visible, 0.02, invisible),
        Harm::new("a replica is cut off", (json!({ "stale_reads": {} }), 0.0), cut_off_replica, stale),
        Harm::new("a cache keeps values", age(), long_lived_cache, oldest),
        Harm::new("a cache before one of two stores keeps values", age(), second_store, oldest),
        Harm::new("replies are forged", (json!({ "read_committed": {} }), 0.0), forged_replies, invented),
        Harm::new("writes stay siblings", (json!({ "conflicting_reads": {} }), 0.0), siblings, conflicting),
    ]
}

/// Returns the acknowledged writes of the read's client that had replaced its value before the read began.
fn missed<'r>(run: &'r Run, (read, found): (&Operation, &Value)) -> Vec<&'r Operation> {
    let is_related = |write: &Operation| write.client == read.client && write.request.key() == read.request.key();
    let source = operations(run).find(|it| matches!(&it.request, Request::Write { value, .. } if value == found));
    let is_newer = |write: &Operation| match source {
        Some(source) => source.outcome.is_answered() && source.completed < write.invoked,
        None => *found == Value::Nil,
    };
    acknowledged(run).filter(|write| is_related(write) && is_newer(write) && write.completed < read.invoked).collect()
}

/// Returns the seconds for which the value of a read had been replaced.
fn age(run: &Run, read: (&Operation, &Value)) -> f64 {
    largest(missed(run, read).iter().map(|write| seconds(read.0.invoked) - seconds(write.completed)))
}

fn of_reads(run: &Run, harm: f64) -> Tally {
    Tally { harm, population: Some(reads(run).count()) }
}

fn of_all_answers(run: &Run, tally: Tally) -> Tally {
    Tally { population: Some(answered(run)), ..tally }
}

pub fn stale(run: &Run) -> Tally {
    of_reads(run, reads(run).filter(|&read| !missed(run, read).is_empty()).count() as f64)
}

fn versions(run: &Run) -> Tally {
    of_reads(run, largest(reads(run).map(|read| missed(run, read).len() as f64)))
}

fn oldest(run: &Run) -> Tally {
    of_reads(run, largest(reads(run).map(|read| age(run, read))))
}

fn invisible(run: &Run) -> Tally {
    let due = reads(run).filter(|&(read, _)| age(run, (read, &Value::Nil)) >= 0.1);
    Tally::share(due.clone().filter(|&read| age(run, read) >= 0.1).count(), due.count())
}

/// Counts the reads that found nil although their own session had written the object.
fn forgotten_own_writes(run: &Run) -> Tally {
    let is_forgotten = |read: &(&Operation, &Value)| {
        *read.1 == Value::Nil && missed(run, *read).iter().any(|write| write.session == read.0.session)
    };
    Tally::count(reads(run).filter(is_forgotten).count(), answered(run))
}

/// Adds the layers and the client of a store whose objects are read more often than they are written.
pub fn add_readers(it: &mut Surroundings) {
    let front = it.front("db", &[Layer::Handler]);
    it.closed_client(&front, json!({ "read": 2, "write": 1 }))["keys"] = json!({ "uniform": { "count": 8 } });
}

fn forgetful_store(it: &mut Surroundings) -> Cause {
    it.store("db", &["single", "majority_register", "raft", "primary_replica"]);
    add_readers(it);
    wipe(it)
}

/// Replication is synchronous until a replica falls silent.
fn cut_off_replica(it: &mut Surroundings) -> Cause {
    it.store("db", &["primary_replica"])["wait_for"] =
        json!({ "replicas": 2, "until": "applied", "else_after": "100ms" });
    add_readers(it);
    it.file["clients"]["users"]["reads"] = json!("replicas");
    let groups = json!([["db-1"], ["db-0", "db-2"]]);
    Cause::Fault(json!({ "partition": { "groups": groups, "at": "2s", "for": "1500ms" } }))
}

/// A write invalidates the object at only one replica of the cache.
fn long_lived_cache(it: &mut Surroundings) -> Cause {
    it.store("db", &["single", "raft", "majority_register"]);
    it.service("cache", "cache", json!({ "of": "db", "replicas": 3, "ttl": "50ms" }));
    let front = it.front("cache", &[Layer::Handler, Layer::Cache]);
    it.closed_client(&front, json!({ "read": 4, "write": 1 }));
    Cause::Setting("/services/cache/cache/ttl", json!("10s"))
}

/// Another client uses the same keys in another store.
fn second_store(it: &mut Surroundings) -> Cause {
    it.store("archive", &["single", "raft"]);
    let others = it.closed_client("archive", json!({ "read": 1, "write": 1 })).take();
    it.file["clients"] = json!({ "archivists": others });
    long_lived_cache(it)
}

fn forged_replies(it: &mut Surroundings) -> Cause {
    it.store("db", &["single", "majority_register", "raft"]);
    it.proxy("api", "db");
    let front = it.front("api", &[Layer::Handler]);
    it.closed_client(&front, json!({ "read": 2, "write": 1 }));
    let links = json!({ "from": it.group("db"), "to": it.group("api") });
    Cause::Fault(json!({ "tampering": { "links": links, "share": "50%", "at": "2s", "for": "1500ms" } }))
}

fn invented(run: &Run) -> Tally {
    let is_written = |read: &Operation, found: &Value| {
        let write = Request::Write { key: read.request.key().expect("a key"), value: found.clone() };
        *found == Value::Nil
            || operations(run).any(|it| it.request == write && !matches!(it.outcome, Outcome::Fail(_)))
    };
    Tally::count(reads(run).filter(|(read, found)| !is_written(read, found)).count(), answered(run))
}

fn siblings(it: &mut Surroundings) -> Cause {
    it.store("db", &["quorum"])["versions"] = json!("last_writer_wins");
    add_readers(it);
    it.file["clients"]["users"]["keys"] = json!({ "uniform": { "count": 2 } });
    it.file["duration"] = json!("2s");
    Cause::Setting("/services/db/quorum/versions", json!("version_vectors"))
}

fn conflicting(run: &Run) -> Tally {
    of_reads(
        run,
        reads(run).filter(|(_, found)| matches!(found, Value::Siblings(all) if all.len() > 1)).count() as f64,
    )
}
