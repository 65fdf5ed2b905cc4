//! The sandbox: Alice and Bob share one key of a replicated store, and a wall can come between them.
//!
//! A learner's actions become an ordinary scenario with two scripts and some partitions. The playground runs it again
//! after each action, and `partita validate` runs the solution of a task in the same way.
//!
//! Undoing an action, switching the store and saving the scenario then need no second way to simulate. The price is a
//! limit on the number of actions. The sandbox has a drawing of its own, because the general picture is too small on
//! a phone.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use partita_host::Request;
use partita_load::Outcome;
use partita_report::stale_reads_of;
use partita_scenario::{Document, Place, Problem, Problems, Registry, Run, Scenario};

/// A page has the messages of every operation only in a small run.
pub(crate) const MOST_ACTIONS: usize = 20;

/// More replicas do not fit side by side on a phone.
pub(super) const MOST_REPLICAS: u32 = 5;

/// Each action has this many seconds to itself, which is longer than a client waits.
const TURN_SECONDS: usize = 2;

/// A task in the sandbox. `format` describes the fields.
#[derive(Deserialize)]
pub(crate) struct Sandbox {
    pub(crate) says: String,
    pub(crate) stores: Vec<Store>,
    replicas_with_bob: Option<u32>,
    goals: Vec<Goal>,
    pub(crate) solution: Solution,
    pub(crate) found: String,
}

#[derive(Deserialize)]
pub(crate) struct Store {
    pub(super) label: String,
    service: Value,
    #[serde(default)]
    client: Map<String, Value>,
}

#[derive(Deserialize)]
struct Goal {
    action: Action,
    ends: Ending,
    wall: Option<bool>,
    #[serde(default)]
    sees_previous: bool,
}

#[derive(Deserialize)]
pub(crate) struct Solution {
    pub(crate) store: String,
    pub(crate) actions: Vec<Action>,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Action {
    AliceWrites,
    AliceReads,
    BobWrites,
    BobReads,
    WallUp,
    WallDown,
}

/// How a read or a write has ended.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
enum Ending {
    Ok,
    Stale,
    Error,
}

/// An action as it has happened in a run.
#[derive(Serialize)]
pub(crate) struct Turn {
    action: Action,
    /// Whether the wall stands after the action.
    wall: bool,
    /// The last instant before the next action, in nanoseconds.
    until: u64,
    /// The index of its operation in the history. The actions of the wall have neither an operation nor an ending.
    operation: Option<usize>,
    ends: Option<Ending>,
    /// The value that it wrote or read.
    #[serde(skip)]
    value: Option<partita_host::Value>,
}

impl Action {
    pub(crate) const fn words(self) -> &'static str {
        match self {
            Self::AliceWrites => "Alice writes",
            Self::AliceReads => "Alice reads",
            Self::BobWrites => "Bob writes",
            Self::BobReads => "Bob reads",
            Self::WallUp => "the wall goes up",
            Self::WallDown => "the wall comes down",
        }
    }

    const fn client(self) -> Option<&'static str> {
        match self {
            Self::AliceWrites | Self::AliceReads => Some("alice"),
            Self::BobWrites | Self::BobReads => Some("bob"),
            Self::WallUp | Self::WallDown => None,
        }
    }
}

impl Sandbox {
    pub(crate) fn replicas_with_bob(&self) -> u32 {
        self.replicas_with_bob.unwrap_or(1)
    }

    /// Returns the scenario in which some actions happen to a store.
    pub(crate) fn scenario(
        &self,
        store: &Store,
        actions: &[Action],
        registry: &Registry,
    ) -> Result<(Document, Scenario), Problems> {
        let story: Vec<_> = timetable(actions).map(|(_, action)| action.words()).collect();
        let mut file = json!({
            "version": 1,
            "title": format!("Alice, Bob and a wall: {}", store.label),
            "story": format!("{}.", story.join(", ")),
            "duration": format!("{}s", (story.len() + 1) * TURN_SECONDS),
            "network": { "latency": "5ms" },
            "services": { "store": store.service },
        });

        let replicas = self.replicas(&file, registry)?;
        let names: Vec<_> = (0..replicas).map(|replica| format!("store-{replica}")).collect();
        let (with_alice, with_bob) = names.split_at((replicas - self.replicas_with_bob()) as usize);
        let groups = [(with_alice, "alice"), (with_bob, "bob")].map(|(side, name)| [side, &[name.into()]].concat());

        for (name, replica) in [("alice", names.first()), ("bob", names.last())] {
            let mut client = store.client.clone();
            client.entry("guards").or_insert(json!([]));
            client.insert("calls".into(), json!("store"));
            client.insert("prefer".into(), json!(replica));
            client.insert("timeout".into(), json!("1500ms"));
            client.insert("operations".into(), json!({ "script": script(name, actions) }));
            file["clients"][name] = client.into();
        }
        file["faults"] = walls(actions, &json!(groups)).into();
        file["hypothesis"] = json!({ "always": ["stale_reads", { "availability": { "at_least": "100%" } }] });
        read(&file, registry)
    }

    /// Counts the replicas of the only service of a file, and checks that each side of the wall gets one.
    fn replicas(&self, file: &Value, registry: &Registry) -> Result<u32, Problems> {
        let (document, scenario) = read(file, registry)?;
        let replicas = scenario.services().map(|(_, service)| service.replicas()).sum();
        let least = self.replicas_with_bob().saturating_add(1);
        if (least..=MOST_REPLICAS).contains(&replicas) {
            return Ok(replicas);
        }

        let place = Place { pointer: "/services/store".to_owned(), span: 0..0 };
        let says = format!("this sandbox needs {least} to {MOST_REPLICAS} replicas, but the store has {replicas}");
        let mut problems = document.problems();
        problems.add(Problem::new(&place, says).help("each side of the wall needs at least one replica"));
        Err(problems)
    }

    /// Returns the index of the first goal that the learner's turns miss. They have to meet the goals in order.
    pub(crate) fn first_missed_goal(&self, turns: &[Turn]) -> Option<usize> {
        // The turns at which the goals so far can have been met. Turn 0 is the write that precedes the learner's actions.
        let mut reached = vec![0];
        self.goals.iter().position(|goal| {
            reached = (1..turns.len())
                .filter(|&now| reached.iter().any(|&last| last < now && goal.is_met_by(&turns[now], &turns[last])))
                .collect();
            reached.is_empty()
        })
    }
}

impl Goal {
    fn is_met_by(&self, turn: &Turn, previous: &Turn) -> bool {
        turn.action == self.action
            && turn.ends == Some(self.ends)
            && self.wall.is_none_or(|wall| wall == turn.wall)
            && (!self.sees_previous || turn.value.is_some() && turn.value == previous.value)
    }
}

fn read(file: &Value, registry: &Registry) -> Result<(Document, Scenario), Problems> {
    let document = Document::from_value("sandbox", file)?;
    Scenario::read(&document, registry).map(|scenario| (document, scenario))
}

/// Returns each action with its second. A write by Alice comes first, so that there is an old value to read.
fn timetable(actions: &[Action]) -> impl Iterator<Item = (usize, Action)> {
    (TURN_SECONDS..).step_by(TURN_SECONDS).zip([Action::AliceWrites].into_iter().chain(actions.iter().copied()))
}

/// Returns the operations of one client. The writes of both clients have the values 10, 20 and so on.
fn script(client: &str, actions: &[Action]) -> Vec<Value> {
    let mut script = Vec::new();
    let mut value = 0;
    for (second, action) in timetable(actions) {
        let mut operation = json!({ "number": script.len(), "at": format!("{second}s") });
        if matches!(action, Action::AliceWrites | Action::BobWrites) {
            value += 10;
            operation["write"] = json!({ "key": 0, "value": value });
        } else {
            operation["read"] = json!({ "key": 0 });
        }

        if action.client() == Some(client) {
            script.push(operation);
        }
    }
    script
}

/// Returns a partition for each time that the wall stands. The last one ends with the load at the latest.
fn walls(actions: &[Action], groups: &Value) -> Vec<Value> {
    let mut walls = Vec::new();
    let mut raised = None;
    for (second, action) in timetable(&[actions, &[Action::WallDown]].concat()) {
        if action == Action::WallUp {
            raised.get_or_insert(second);
        } else if let Some(start) = raised.take_if(|_| action == Action::WallDown) {
            walls.push(json!({
                "id": format!("wall{}", walls.len() + 1),
                "may_miss": true,
                "partition": { "groups": groups, "at": format!("{start}s"), "for": format!("{}s", second - start) },
            }));
        }
    }
    walls
}

/// Returns the outcome of the first write and of each action in the run of their scenario.
pub(crate) fn turns(actions: &[Action], run: &Run) -> Vec<Turn> {
    let stale = stale_reads_of(run);
    let mut operations = run.load_operations().iter().enumerate();
    let mut wall = false;

    let mut turns = Vec::new();
    for (second, action) in timetable(actions) {
        wall = action == Action::WallUp || wall && action != Action::WallDown;
        let operation = action.client().and_then(|_| operations.next());
        let ends = operation.map(|(index, operation)| match operation.outcome {
            Outcome::Ok(_) if stale.contains(&index) => Ending::Stale,
            Outcome::Ok(_) => Ending::Ok,
            _ => Ending::Error,
        });

        let value = operation.and_then(|(_, operation)| match (&operation.request, &operation.outcome) {
            (Request::Write { value, .. }, _) | (_, Outcome::Ok(value)) => Some(value.clone()),
            _ => None,
        });

        let until = (second + TURN_SECONDS) as u64 * 1_000_000_000 - 1;
        turns.push(Turn { action, wall, until, operation: operation.map(|(index, _)| index), ends, value });
    }
    turns
}
