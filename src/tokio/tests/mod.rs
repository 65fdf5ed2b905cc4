//! Small async programs, run as scenarios. They report what they see as notes.

mod clock;
mod effects;
mod failures;
mod inspection;
mod races;
mod stories;

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use partita::explore::quietly;
use partita::prelude::*;
use partita::scenario::{Run, RunOptions, Scenario};
use partita_host::Tag;
use serde_json::{Value as Json, json};

use crate::{AsyncNode, Host, Inbox};

#[derive(Clone, Debug, Hash)]
struct Number(u64);

impl Message for Number {
    fn kind(&self) -> &'static str {
        "number"
    }
}

const fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

type Main = Arc<dyn Fn(Host<Number>, Inbox<Number>) -> Pin<Box<dyn Future<Output = ()> + Send>> + Send + Sync>;

/// The kind of the service "app".
#[derive(Clone)]
struct Program {
    main: Main,
    tick: Duration,
    /// Whether it passes requests on to the service "db".
    is_proxy: bool,
    crashes: Crashes,
    invariant: fn(NodeId, &AsyncNode<Number>) -> Option<String>,
}

fn program<F: Future<Output = ()> + Send + 'static>(main: fn(Host<Number>, Inbox<Number>) -> F) -> Program {
    Program {
        main: Arc::new(move |host, inbox| Box::pin(main(host, inbox))),
        tick: ms(1),
        is_proxy: false,
        crashes: Crashes::All,
        invariant: |_, node| node.exposed::<i64>().filter(|it| **it < 0).map(i64::to_string),
    }
}

impl Protocol for Program {
    type Node = AsyncNode<Number>;

    fn node(&self, _: Birth) -> Self::Node {
        let main = Arc::clone(&self.main);
        AsyncNode::new(move |host, inbox| main(host, inbox)).with_tick(self.tick)
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(self.crashes)
    }

    fn calls(&self) -> Vec<Dependency> {
        let call = |service| Dependency { service, attempts: 1, patience: None, attempt: None };
        self.passes_on_to().map(call).into_iter().collect()
    }

    fn passes_on_to(&self) -> Option<String> {
        self.is_proxy.then(|| "db".to_owned())
    }

    fn invariants(&self) -> Option<Box<dyn Watch<Self::Node>>> {
        Some(Box::new(Invariants::new().with("of_the_test", self.invariant)))
    }
}

impl Program {
    fn registry(&self) -> Registry {
        let program = self.clone();
        Registry::standard().with("program", "A test.", 1..=9, move |_| Some(program.clone()))
    }

    /// Returns a scenario of one replica, one second and links of 1 ms, with `fields` added or replaced.
    fn scenario(&self, fields: Json) -> Scenario {
        let mut file = json!({
            "version": 1, "title": "Async", "duration": "1s", "settle": "0s", "network": { "latency": "1ms" },
            "services": { "app": { "program": {} } },
        });
        file.as_object_mut().unwrap().extend(fields.as_object().cloned().unwrap());
        if file.get("hypothesis").is_none() {
            file["only_measures"] = json!(true);
        }
        let read = Scenario::parse("async.json", file.to_string().as_bytes(), &self.registry());
        read.unwrap_or_else(|problems| panic!("{problems}"))
    }

    fn run(&self, fields: Json) -> Run {
        quietly(|| self.scenario(fields).run(RunOptions { seed: 1, keep_trace: true })).expect("a run")
    }
}

fn replicas(count: u32) -> Json {
    json!({ "app": { "program": { "replicas": count } } })
}

/// Returns the notes of a run, each after its true time.
fn notes(run: &Run) -> Vec<String> {
    let notes = run.trace.records().iter().filter(|record| record.fact.tag == Tag::Note as u8);
    notes.map(|record| format!("{} {}", record.fact.time, run.trace.label(record.label))).collect()
}

fn explanation(run: &Run) -> &str {
    &run.checks.iter().find(|check| check.verdict == run.verdict).expect("a deciding check").explanation
}

/// Returns the field `clients` with a client that adds 1 to a counter of "app" at each of these times.
fn additions(times: &[&str]) -> Json {
    let script: Vec<_> = times
        .iter()
        .enumerate()
        .map(|(number, at)| json!({ "number": number, "at": at, "add": { "key": 0, "delta": 1 } }))
        .collect();
    json!({ "users": { "calls": "app", "operations": { "script": script } } })
}

struct OnDrop<F: FnMut()>(F);

impl<F: FnMut()> Drop for OnDrop<F> {
    fn drop(&mut self) {
        self.0();
    }
}
