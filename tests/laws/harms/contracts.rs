//! Harms to the contracts of queues, counters, ids, locks and roles.

use std::collections::{BTreeMap, BTreeSet};

use partita::load::{Operation, Outcome};
use partita::scenario::Run;
use partita_host::{Reply, Request, Tag, Value};
use partita_kernel::{Fact, Time};
use serde_json::{Value as Json, json};

use super::super::generator::surroundings::{Layer, Surroundings};
use super::evidence::{acknowledged, calls_to, largest, operations, reads};
use super::{Cause, Harm, Tally, wipe};

pub fn harms() -> Vec<Harm> {
    let none = |name: &str| (json!({ name: {} }), 0.0);
    let one_leader = (json!({ "of": "db", "in_role": { "role": "leader", "at_most": 1 } }), 1.0);
    vec![
        Harm::new(
            "a queue restarts empty",
            none("queue"),
            |it| restart(it, json!({ "enqueue": 2, "dequeue": 1 })),
            lost,
        ),
        Harm::new(
            "ids start again",
            none("unique_ids"),
            |it| restart(it, json!({ "custom": { "generate": {} } })),
            repeated,
        ),
        Harm::new("a counter is wiped", none("counter_bounds"), wiped_counter, low_sums),
        Harm::new("a lease ends", (json!({ "of": "locks", "mutual_exclusion": {} }), 0.0), slow_holder, overlaps),
        Harm::new(
            "a follower usurps",
            (json!({ "of": "db", "one_leader_per_epoch": {} }), 0.0),
            usurper,
            shared_epochs,
        ),
        Harm::new("a leader is cut off", one_leader, isolated_leader, leaders_at_once),
    ]
}

fn restart(it: &mut Surroundings, operations: Json) -> Cause {
    it.service("db", "volatile", json!({}));
    let front = it.front("db", &[Layer::Handler]);
    it.open_client(&front, operations)["keys"] = json!("single");
    Cause::Fault(json!({ "restart": { "where": ["db-0"], "at": "2500ms" } }))
}

/// Counts the elements that were in the queue when it restarted. A dequeue of unknown outcome may have taken one.
fn lost(run: &Run) -> Tally {
    let restart = run.faults.first().and_then(|fault| fault.start).unwrap_or(Time::ZERO);
    let dequeues = operations(run).filter(|it| matches!(it.request, Request::Dequeue { .. }));
    let enqueues = acknowledged(run).filter(|it| matches!(it.request, Request::Enqueue { .. }));
    let is_lost = |put: &&Operation| {
        let Request::Enqueue { element, .. } = put.request else { return false };
        put.completed < restart && dequeues.clone().all(|it| it.outcome != Outcome::Ok(Value::Int(element)))
    };
    let unknown = dequeues.clone().filter(|it| matches!(it.outcome, Outcome::Info(_))).count();
    Tally::count(enqueues.filter(is_lost).count().saturating_sub(unknown), acknowledged(run).count())
}

fn repeated(run: &Run) -> Tally {
    let ids: Vec<_> =
        operations(run).filter_map(|it| if let Outcome::Ok(id) = &it.outcome { Some(id) } else { None }).collect();
    Tally::count(ids.len() - ids.iter().collect::<BTreeSet<_>>().len(), ids.len())
}

fn wiped_counter(it: &mut Surroundings) -> Cause {
    it.store("db", &["single", "primary_replica"]);
    let front = it.front("db", &[Layer::Handler]);
    it.open_client(&front, json!({ "read": 1, "add": 1 }));
    wipe(it)
}

/// Counts the reads that show less than the additions that were acknowledged before them. Additions are positive, and may also
/// return a sum.
fn low_sums(run: &Run) -> Tally {
    let is_low = |(read, found): &(&Operation, &Value)| {
        let before =
            acknowledged(run).filter(|it| it.request.key() == read.request.key() && it.completed < read.invoked);
        let least: i64 = before.map(|it| if let Request::Add { delta, .. } = it.request { delta } else { 0 }).sum();
        (if let Value::Int(sum) = found { *sum } else { 0 }) < least
    };
    let returned = acknowledged(run).filter(|it| matches!(it.outcome, Outcome::Ok(Value::Int(_)))).count();
    Tally::count(reads(run).filter(is_low).count(), reads(run).count() + returned)
}

/// The store hangs, so that a holder waits for longer than its lease.
fn slow_holder(it: &mut Surroundings) -> Cause {
    it.store("db", &["single", "majority_register"]);
    it.service("locks", "lock", json!({ "lease": "100ms" }));
    let steps = json!([{ "locked": { "by": "locks", "steps": [it.call("db")] } }]);
    it.handler("api", steps, "db");
    let front = it.front("api", &[Layer::Handler]);
    it.open_client(&front, json!({ "read": 1, "write": 1 }));
    Cause::Fault(json!({ "pause": { "where": it.group("db"), "at": "2s", "for": "1500ms" } }))
}

/// Counts the acquisitions that were answered between the acquisition and the release of another token.
fn overlaps(run: &Run) -> Tally {
    let mut holds = BTreeMap::new();
    for call in calls_to(run, "locks") {
        if let (Request::Acquire { key }, Some((at, Ok(Reply::Ok(Value::Int(token)))))) = (&call.asked.0, &call.ended)
        {
            let release = Request::Release { key: *key, token: *token };
            let until = calls_to(run, "locks").find(|it| it.asked.0 == release).map_or(Time::MAX, |it| it.made);
            holds.entry((*key, *token)).or_insert(*at..until);
        }
    }
    let overlapping = holds.iter().filter(|((key, _), hold)| {
        holds.iter().any(|((other, _), held)| other == key && held.start < hold.start && hold.start < held.end)
    });
    Tally::count(overlapping.filter(|(_, hold)| !hold.is_empty()).count(), holds.len())
}

fn usurper(it: &mut Surroundings) -> Cause {
    it.service("db", "volatile", json!({ "replicas": 2 }));
    let front = it.front("db", &[Layer::Handler, Layer::Cache, Layer::Queue]);
    it.open_client(&front, json!({ "read": 1, "write": 1 }));
    Cause::Fault(json!({ "restart": { "where": ["db-1"], "at": "2500ms" } }))
}

/// Returns the changes of role of the replicas of `db` from the trace, each with whether the new role is `leader`.
fn roles(run: &Run) -> impl Iterator<Item = (Fact, bool)> + Clone {
    let is_of_store = |node: u32| run.homes[node as usize].service.as_deref() == Some("db");
    let records =
        run.trace.records().iter().filter(move |it| it.fact.tag == Tag::Role as u8 && is_of_store(it.fact.a));
    records.map(|record| (record.fact, run.trace.label(record.label) == "leader"))
}

fn shared_epochs(run: &Run) -> Tally {
    let leaders: BTreeSet<_> = roles(run).filter(|&(_, leads)| leads).map(|(fact, _)| (fact.c, fact.a)).collect();
    Tally::count(leaders.len() - leaders.iter().map(|it| it.0).collect::<BTreeSet<_>>().len(), leaders.len())
}

/// The old leader does not step down by itself.
fn isolated_leader(it: &mut Surroundings) -> Cause {
    it.store("db", &["raft"])["check_quorum"] = json!(false);
    let front = it.front("db", &[Layer::Handler, Layer::Cache, Layer::Queue]);
    it.open_client(&front, json!({ "read": 1, "write": 1 }));
    let groups = json!([{ "leader": it.group("db")["all"] }, "rest"]);
    Cause::Fault(json!({ "partition": { "groups": groups, "at": "2s", "for": "1500ms" } }))
}

/// No replica crashes, so each keeps its role until it takes another. A shard has three consecutive replicas.
fn leaders_at_once(run: &Run) -> Tally {
    let first = run.names.iter().position(|name| name == "db-0").expect("a replica") as u32;
    let mut leaders = BTreeSet::new();
    let at_once = roles(run).map(|(fact, leads)| {
        _ = if leads { leaders.insert(fact.a) } else { leaders.remove(&fact.a) };
        leaders.iter().filter(|&&other| (other - first) / 3 == (fact.a - first) / 3).count() as f64
    });
    Tally { harm: largest(at_once), population: Some(roles(run).filter(|&(_, leads)| leads).count()) }
}
