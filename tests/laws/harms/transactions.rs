//! Harms to the isolation of transactions.

use std::collections::BTreeSet;

use partita::host::{Request, Value};
use partita::load::Outcome;
use partita::scenario::Run;
use serde_json::json;

use super::super::generator::surroundings::{Layer, Surroundings};
use super::evidence::{elements, operations};
use super::{Cause, Harm, Tally};

pub fn harms() -> Vec<Harm> {
    let clauses = [
        json!({ "isolation": { "at_least": "repeatable_read" } }),
        json!({ "snapshot_isolation": {} }),
        json!({ "serializable": {} }),
        json!({ "strict_serializable": {} }),
    ];
    clauses.map(|clause| Harm::new("updates are lost", (clause, 0.0), read_committed, lost_updates)).into()
}

fn read_committed(it: &mut Surroundings) -> Cause {
    it.service("db", "transactional", json!({ "isolation": "serializable" }));
    let front = it.front("db", &[Layer::Handler]);
    let client = it.closed_client(&front, json!({ "transaction": 1 }));
    client["transactions"] = json!({ "at_least": 2, "at_most": 2, "reads": 0.2, "updates": 0.8 });
    client["keys"] = json!({ "uniform": { "count": 2 } });
    (it.file["duration"], it.file["warm_up"]) = (json!("1500ms"), json!("0s"));
    Cause::Setting("/services/db/transactional/isolation", json!("read_committed"))
}

/// Counts the committed transactions that read the same state of a list as an earlier one, and like it appended to the list.
fn lost_updates(run: &Run) -> Tally {
    let (mut updated, mut lost, mut committed) = (BTreeSet::new(), 0, 0);
    for operation in operations(run) {
        let (Request::Transaction(parts), Outcome::Ok(Value::Answers(found))) =
            (&operation.request, &operation.outcome)
        else {
            continue;
        };
        committed += 1;
        for key in parts.iter().filter(|part| !part.is_read()).map(Request::key).collect::<BTreeSet<_>>() {
            let reads_first = parts.iter().find(|part| part.key() == key).is_some_and(Request::is_read);
            let read = parts.iter().filter(|part| part.is_read()).zip(found).find(|(part, _)| part.key() == key);
            lost +=
                usize::from(reads_first && read.is_some_and(|(_, state)| !updated.insert((key, elements(state)))));
        }
    }
    Tally::count(lost, committed)
}
