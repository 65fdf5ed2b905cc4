//! Every built-in kind is in each list that is kept by hand. A failure names the file that lacks it.

use std::path::Path;

use partita::scenario::{Registry, Scenario};
use serde_json::json;

use crate::support::{self, files_below, root, text_of};

/// The kinds that a list must have.
#[derive(Clone, Copy)]
enum Scope {
    All,
    /// Those that hold registers.
    Stores,
    /// The stores that have several replicas by default.
    ReplicatedStores,
}

/// A file or folder, its kinds, and the text that it must contain for each, with `KIND` in place of the name.
const LISTS: [(&str, Scope, &str); 5] = [
    ("README.md", Scope::Stores, "`KIND`"),
    ("docs/stores.md", Scope::All, "\n| `KIND` |"),
    ("tests/laws", Scope::All, "\"KIND\""),
    ("tests/faults/nemesis.rs", Scope::ReplicatedStores, "\"KIND\""),
    ("tests/services/swarm.rs", Scope::Stores, "\"KIND\""),
];

/// The text of a file, or of all files in a folder.
fn text(path: &Path) -> String {
    if path.is_dir() { files_below(path).iter().map(text_of).collect() } else { text_of(path) }
}

/// The number of replicas of a kind with its defaults, if it answers a read on its own.
fn replicas_of_store(kind: &str) -> Option<usize> {
    let file = json!({
        "version": 1, "title": kind, "duration": "3s",
        "services": { "store": { kind: {} } },
        "clients": { "reader": {
            "calls": "store", "operations": { "script": [{ "number": 0, "at": "2s", "read": { "key": 0 } }] }
        } }
    });
    let scenario = Scenario::parse(kind, file.to_string().as_bytes(), &Registry::standard()).ok()?;
    let run = support::run(&scenario, 1);
    let schema = Scenario::plain_schema(&Registry::standard());
    let replicas =
        &schema["properties"]["services"]["additionalProperties"]["properties"][kind]["properties"]["replicas"];
    let replicas = usize::try_from(replicas["default"].as_u64()?).ok()?;
    run.history().operations[0].outcome.is_answered().then_some(replicas)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn every_list_of_kinds_is_complete() {
    let registry = Registry::standard();
    let kinds: Vec<_> = registry.names().map(|(kind, _)| (kind, replicas_of_store(kind))).collect();
    for known in [("single", Some(1)), ("raft", Some(3)), ("queue", None), ("handler", None)] {
        assert!(kinds.contains(&known), "{known:?} is not among {kinds:?}");
    }
    let mut missing = Vec::new();
    for (place, scope, form) in LISTS {
        let text = text(&root().join(place));
        for &(kind, replicas) in &kinds {
            let belongs = match scope {
                Scope::All => true,
                Scope::Stores => replicas.is_some(),
                Scope::ReplicatedStores => replicas > Some(1),
            };
            if belongs && !text.contains(&form.replace("KIND", kind)) {
                missing.push(format!("add the kind `{kind}` to {place}"));
            }
        }
    }
    assert!(missing.is_empty(), "{}", missing.join("\n"));
}
