//! Pools of connections to stores with standbys.

use partita::check::Quantity;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::{figure, of_service, unanswered};
use crate::support::run_file;

/// Six replicas with a pool of 25 each take turns at 60 writes, which begin when the store has a leader.
fn six_pools(mut store: Json, limit: u32) -> Json {
    store["host"] = json!({ "max_connections": limit });
    let writes: Vec<_> = (0..60)
        .map(|number| json!({ "number": number, "at": format!("{}ms", 1_000 + 50 * number), "write": { "key": number, "value": 1 } }))
        .collect();
    json!({
        "version": 1, "title": "Six pools", "duration": "4s", "settle": "100ms",
        "services": { "web": { "handler": { "replicas": 6, "steps": [{ "call": "db", "pool": 25 }] } }, "db": store },
        "clients": { "users": { "calls": "web", "operations": { "script": writes }, "guards": [] } },
    })
}

fn most_connections(run: &Run) -> Option<Quantity> {
    figure(run, "most_connections", &of_service("db"))
}

#[test]
fn standbys_add_no_connections_for_writes() {
    for (kind, replicas) in [("primary_replica", 1), ("primary_replica", 3), ("raft", 3)] {
        let store = json!({ kind: { "replicas": replicas } });

        // Four pools fill the leader, so a third of the writes fails.
        assert_eq!(unanswered(&run_file(&six_pools(store.clone(), 100), 1)), 20, "{store}");

        let run = run_file(&six_pools(store, 150), 1);
        assert_eq!((unanswered(&run), most_connections(&run)), (0, Some(Quantity::Count(150))), "{kind}");
    }
}

#[test]
fn the_standbys_of_shards_add_none_either() {
    for (limit, suffices) in [(50, false), (150, true)] {
        let [alone, with_standbys] = [1, 3].map(|replicas| {
            let store = json!({ "primary_replica": { "replicas": replicas }, "shards": { "count": 2 } });
            run_file(&six_pools(store, limit), 1)
        });
        assert_eq!(most_connections(&with_standbys), most_connections(&alone));
        assert_eq!(unanswered(&with_standbys) == 0, suffices);
    }
}

#[test]
fn pools_leave_a_deposed_leader_that_never_answers() {
    let mut file = six_pools(json!({ "raft": { "replicas": 3 } }), 150);
    file["services"]["web"]["handler"]["steps"][0]["guards"] = json!([{ "timeout": "100ms" }]);
    file["faults"] = json!([{ "pause": { "where": { "leader": { "of": "db" } }, "at": "1500ms" } }]);
    // The first peak is at the old leader. A muted fault marks the second one.
    let second_peak = json!({ "above": { "of": "db", "gauge": "connections", "value": 149, "nth": 2 } });
    file["faults"]
        .as_array_mut()
        .unwrap()
        .push(json!({ "muted": true, "pause": { "where": ["users"], "at": second_peak } }));

    let run = run_file(&file, 1);
    assert!(run.faults[1].start > run.faults[0].start, "{:?}", run.faults);
}

#[test]
fn replicas_that_serve_reads_do_add_connections() {
    for (reads, suffices) in [("primary", false), ("replicas", true)] {
        let mut file = six_pools(json!({ "primary_replica": { "replicas": 3 } }), 100);
        file["services"]["web"]["handler"]["steps"][0]["reads"] = json!(reads);
        file["clients"]["users"]["operations"] =
            super::script("read", &(20..50).map(|it| it * 50).collect::<Vec<_>>());
        assert_eq!(unanswered(&run_file(&file, 1)) == 0, suffices, "{reads}");
    }
}
