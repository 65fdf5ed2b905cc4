//! A hunt finds races at tokio's locks and channels in a file without faults, and spares the corrected programs.

use std::collections::BTreeMap;

use partita_explore::{Hunt, check_determinism, shrink};
use tokio::sync::{Mutex, Notify, mpsc};

use super::*;
use crate::Input;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Race {
    /// It reads under a lock, and locks again to write.
    Relock,
    RelockAfterYield,
    LockOrder,
    /// It begins to listen after its worker may have finished.
    LostWakeUp,
    /// It acknowledges before its worker has applied the change.
    Detached,
    /// All additions of a batch start from the same sum.
    Batch,
    /// It expects two tasks to send in the order in which they were spawned.
    SpawnOrder,
}

const RACES: [Race; 7] = [
    Race::Relock,
    Race::RelockAfterYield,
    Race::LockOrder,
    Race::LostWakeUp,
    Race::Detached,
    Race::Batch,
    Race::SpawnOrder,
];

struct Counters {
    race: Race,
    has_bug: bool,
    values: Mutex<BTreeMap<Key, i64>>,
    audit: Mutex<()>,
}

impl Counters {
    async fn read(&self, key: Key) -> i64 {
        let _audit = if self.race == Race::LockOrder { Some(self.audit.lock().await) } else { None };
        self.values.lock().await.get(&key).copied().unwrap_or(0)
    }

    async fn apply(self: Arc<Self>, key: Key, delta: i64) {
        *self.values.lock().await.entry(key).or_default() += delta;
    }

    async fn add(self: Arc<Self>, key: Key, delta: i64) {
        match self.race {
            Race::Relock | Race::RelockAfterYield => {
                let _audit = if self.has_bug { None } else { Some(self.audit.lock().await) };
                let old = self.read(key).await;
                if self.race == Race::RelockAfterYield {
                    tokio::task::yield_now().await;
                }
                self.values.lock().await.insert(key, old + delta);
            }
            Race::LockOrder => {
                let _first = if self.has_bug { None } else { Some(self.audit.lock().await) };
                let mut values = self.values.lock().await;
                let _second = if self.has_bug { Some(self.audit.lock().await) } else { None };
                *values.entry(key).or_default() += delta;
            }
            Race::LostWakeUp => {
                let done = Arc::new(Notify::new());
                let early = (!self.has_bug).then(|| done.notified());
                let signal = Arc::clone(&done);
                let work = Arc::clone(&self).apply(key, delta);
                tokio::spawn(async move {
                    work.await;
                    signal.notify_waiters();
                });

                drop(self.audit.lock().await);
                early.unwrap_or_else(|| done.notified()).await;
            }
            Race::Detached => {
                let (send, mut receive) = mpsc::unbounded_channel();
                let counters = Arc::clone(&self);
                let worker = tokio::spawn(async move { counters.apply(key, receive.recv().await.unwrap()).await });
                send.send(delta).unwrap();
                if !self.has_bug {
                    worker.await.unwrap();
                }
            }
            Race::SpawnOrder => {
                let (send, mut receive) = mpsc::channel(2);
                for word in ["begin", "commit"] {
                    let send = send.clone();
                    let task = tokio::spawn(async move { send.send(word).await.ok() });
                    if !self.has_bug {
                        task.await.unwrap();
                    }
                }
                assert_eq!(receive.recv().await, Some("begin"));
                self.apply(key, delta).await;
            }
            Race::Batch => unreachable!("batches have no tasks"),
        }
    }
}

async fn serve(counters: Arc<Counters>, mut inbox: Inbox<Number>) {
    while let Some(Input::Request(request, caller)) = inbox.recv().await {
        let counters = Arc::clone(&counters);
        tokio::spawn(async move {
            match request {
                Request::Add { key, delta } => {
                    counters.add(key, delta).await;
                    caller.reply(Reply::Ok(Value::Nil));
                }
                _ => caller.reply(Reply::Ok(Value::Int(counters.read(request.key().unwrap()).await))),
            }
        });
    }
}

async fn serve_batches(has_bug: bool, mut inbox: Inbox<Number>) {
    let mut values = BTreeMap::<Key, i64>::new();
    let mut batch = Vec::new();
    while inbox.recv_many(&mut batch, 64).await > 0 {
        let before = values.clone();
        for input in batch.drain(..) {
            let Input::Request(request, caller) = input else { continue };
            let old = if has_bug { &before } else { &values }.get(&request.key().unwrap()).copied().unwrap_or(0);
            if let Request::Add { key, delta } = request {
                values.insert(key, old + delta);
            }
            caller.reply(Reply::Ok(if request.is_read() { Value::Int(old) } else { Value::Nil }));
        }
    }
}

fn racing(race: Race, has_bug: bool) -> Program {
    let main: Main = Arc::new(move |_, inbox| match race {
        Race::Batch => Box::pin(serve_batches(has_bug, inbox)),
        _ => Box::pin(serve(
            Arc::new(Counters { race, has_bug, values: Mutex::default(), audit: Mutex::default() }),
            inbox,
        )),
    });
    Program { main, crashes: Crashes::None, ..program(|_, _| async {}) }
}

fn plain_file(swarm: &str) -> Json {
    json!({
        "swarm": swarm,
        "clients": { "users": { "calls": "app", "arrivals": { "poisson": "50/s" }, "operations": { "read": 1, "add": 1 } } },
        "hypothesis": { "always": ["counter_bounds", { "liveness": { "within": "1s" } }, { "availability": { "at_least": "100%" } }] },
    })
}

fn hunt(program: &Program, seeds: u64) -> Hunt {
    Hunt::run(&program.scenario(plain_file("deep")), 0..seeds, 1, &|| false, |_| ()).unwrap()
}

#[test]
fn each_race_is_found_and_repeats() {
    for race in RACES {
        let program = racing(race, true);
        let (seed, _) = hunt(&program, 64).found.unwrap_or_else(|| panic!("{race:?} is not found"));

        let (run, _, difference) =
            quietly(|| check_determinism(&program.scenario(plain_file("deep")), seed)).unwrap();
        assert_eq!(difference, None, "{race:?}");

        let replayed = quietly(|| program.scenario(run.resolved.clone()).measure(seed)).unwrap();
        assert_eq!(replayed.digest().value(), run.digest().value(), "{race:?}");
    }
}

#[test]
fn a_lost_update_shrinks_to_a_few_operations() {
    let program = racing(Race::Relock, true);
    let (seed, _) = hunt(&program, 64).found.unwrap();
    let shrunk = shrink(&program.scenario(plain_file("deep")), seed, &program.registry(), 500).unwrap();

    let story = partita::report::shrunk_story(&shrunk);

    // It takes two additions, and a final read shows the sum. Another operation may stay, because the order of tasks is drawn from it.
    assert!((2..=4).contains(&shrunk.after.operations), "{story}");
    assert!(story.contains("(spawned at "), "{story}");
}

fn assert_corrected_programs_hold(seeds: u64) {
    for race in RACES {
        let hunt = hunt(&racing(race, false), seeds);
        assert!(hunt.found.is_none() && hunt.inconclusive <= seeds / 10, "{race:?}: {hunt:?}");
    }
}

#[test]
fn the_corrected_programs_hold() {
    assert_corrected_programs_hold(12);
}

#[test]
#[ignore = "slow: examples/async/check runs it"]
fn the_corrected_programs_hold_in_a_long_hunt() {
    assert_corrected_programs_hold(2_000);
}

#[test]
fn a_harsh_swarm_draws_no_order_of_tasks() {
    assert!(racing(Race::Relock, false).run(plain_file("harsh")).points.is_empty());
}

async fn sleeps_in_three_tasks(host: Host<Number>, _: Inbox<Number>) {
    for _ in 0..3 {
        let host = host.clone();
        tokio::spawn(async move {
            for _ in 0..10 {
                tokio::time::sleep(ms(10)).await;
            }
            host.note("done");
        });
    }
}

#[test]
fn only_a_stall_takes_time() {
    let ends = |point: &str| notes(&program(sleeps_in_three_tasks).run(json!({ "maybe": { point: "100%" } })));
    assert_eq!(ends("tasks.yield"), ["100ms done"; 3]);

    let stalled = ends("tasks.stall");
    assert!(stalled.len() == 3 && stalled != ["100ms done"; 3], "{stalled:?}");
}

async fn relies_on_the_order_at_a_lock(_: Host<Number>, _: Inbox<Number>) {
    for _ in 0..20 {
        let log = Arc::new(Mutex::new(Vec::new()));
        let tasks = ["begin", "commit"].map(|word| {
            let log = Arc::clone(&log);
            tokio::spawn(async move { log.lock().await.push(word) })
        });

        for task in tasks {
            task.await.unwrap();
        }
        assert_eq!(*log.lock().await, ["begin", "commit"]);
    }
}

/// The guide names this limit. `check-oldest` sets the variable.
#[test]
fn only_an_older_tokio_lets_a_new_task_overtake_another_at_a_lock() {
    let run = program(relies_on_the_order_at_a_lock).run(json!({ "maybe": { "tasks.yield": "100%" } }));
    assert_eq!(run.ended_early.is_some(), option_env!("OLDEST_TOKIO").is_some());
}

#[test]
#[should_panic(expected = "no point is named \"tasks.yeild\"")]
fn a_misspelt_point_is_refused() {
    program(sleeps_in_three_tasks).scenario(json!({ "maybe": { "tasks.yeild": "100%" } }));
}

#[test]
fn reordering_does_not_overload_a_busy_machine() {
    let mut file = plain_file("deep");
    file["services"]["app"] = json!({ "program": {}, "host": { "cpu": "15ms" } });
    file["clients"]["users"]["arrivals"] = json!({ "constant": "50/s" });
    file["clients"]["users"]["timeout"] = json!("25ms");

    let scenario = racing(Race::Relock, false).scenario(file);
    let runs = (0..20).map(|seed| scenario.measure(seed).unwrap()).filter(|run| run.facts.only_reorders_tasks);
    let unanswered: Vec<_> = runs.map(|run| run.metrics.invoked - run.metrics.answered()).collect();

    // The first requests wait for the start of the process, which takes processor time too.
    assert!(!unanswered.is_empty() && unanswered.iter().all(|&count| count <= 2), "{unanswered:?}");
}
