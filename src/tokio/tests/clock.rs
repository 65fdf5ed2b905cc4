//! Time, ticks and determinism.

use std::sync::atomic::{AtomicU64, Ordering};

use partita::explore::check_determinism;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::*;
use crate::Input;

/// Sleeps for odd times. Each note has tokio's clock, the node's clock and the lateness of the sleep, in nanoseconds.
async fn sleeper(host: Host<Number>, _: Inbox<Number>) {
    let start = Instant::now();
    for number in 1..=u64::MAX {
        let deadline = Instant::now() + Duration::from_micros(1_337 * number % 20_000);
        tokio::time::sleep_until(deadline).await;
        let node = host.with_context(|cx| cx.monotonic_now()).await;
        let late = Instant::now().checked_duration_since(deadline).expect("a sleep does not end early");
        host.note(format!("{} {node} {}", start.elapsed().as_nanos(), late.as_nanos()));
    }
}

fn readings(run: &Run) -> Vec<[u64; 3]> {
    let numbers = |note: &String| note.split(' ').skip(1).map(|it| it.parse().unwrap()).collect::<Vec<_>>();
    notes(run).iter().map(|note| numbers(note).try_into().unwrap()).collect()
}

#[test]
fn tokio_has_the_clock_of_the_node_under_pauses_and_drift() {
    let faults = json!([
        { "clock_drift": { "where": ["app-0"], "rate": "50000ppm", "at": "100ms", "for": "600ms" } },
        { "pause": { "where": ["app-0"], "at": "300ms", "for": "200ms" } },
    ]);
    let readings = readings(&program(sleeper).run(json!({ "faults": faults })));
    assert!(readings.len() > 50 && readings.iter().all(|[tokio, node, _]| tokio == node), "{readings:?}");
    // 5% of 600 ms are 30 ms, and no sleep takes more than 21 ms.
    assert!((1_009_000_000..=1_030_000_000).contains(&readings.last().unwrap()[0]), "{readings:?}");
    assert_eq!(readings.iter().filter(|[.., late]| *late > 1_000_001).count(), 1, "only the pause delays a sleep");
}

#[test]
fn a_sleep_ends_at_most_one_tick_and_one_millisecond_late() {
    for (tick, most) in [(1_000, 1_000), (300, 1_300), (7_000, 8_000)] {
        let run = Program { tick: Duration::from_micros(tick), ..program(sleeper) }.run(json!({}));
        let latest = readings(&run).iter().map(|[.., late]| late / 1_000).max().unwrap();
        assert!(latest < most && latest > most / 2, "{latest} µs with a tick of {tick} µs");
    }
}

async fn wakes_once(host: Host<Number>, _: Inbox<Number>) {
    sleep(ms(700)).await;
    host.note("awake");
}

#[test]
fn a_tick_without_work_leaves_no_record_takes_no_time_and_triggers_no_fault() {
    let run = program(wakes_once).run(json!({
        "services": { "app": { "program": {}, "host": { "cpu": "5ms" } } },
        "faults": [{ "panic": { "where": ["app-0"], "on": "timer", "nth": 2, "at": "0s", "for": "1s" } }],
    }));
    assert_eq!(notes(&run), ["700ms awake"]);
    let of_node = |tag: Tag| run.trace.records().iter().filter(|record| record.fact.tag == tag as u8).count();
    assert_eq!([Tag::Timer, Tag::WorkDone, Tag::Crash, Tag::Waits].map(of_node), [1, 2, 0, 0]);
    assert!(run.events >= 1_000, "ticks count towards the limit on events");
}

/// Races two ready branches, a `watch`, timers and messages, and sends the outcome on.
async fn racer(host: Host<Number>, mut inbox: Inbox<Number>) {
    let (sender, receiver) = watch::channel(0);
    for number in 0..4 {
        let (host, mut receiver) = (host.clone(), receiver.clone());
        tokio::spawn(async move {
            while receiver.changed().await.is_ok() {
                host.send(host.replicas()[number % 3], Number(*receiver.borrow() + number as u64));
            }
        });
    }
    let mut interval = tokio::time::interval(ms(20));
    loop {
        tokio::select! {
            _ = interval.tick() => sender.send_modify(|value| *value += 1),
            () = sleep(ms(19)) => host.note("a sleep"),
            Some(Input::Message(..)) = inbox.recv() => {
                host.note(tokio::select! { () = async {} => "left", () = async {} => "right" });
            }
        }
    }
}

fn racing() -> Scenario {
    program(racer).scenario(json!({ "duration": "300ms", "services": replicas(3), "swarm": "calm" }))
}

/// Prints the digests of 100 seeds, which `PARTITA_THREADS` threads share.
#[test]
#[ignore = "another test runs it as a process"]
#[expect(clippy::disallowed_methods, reason = "it stands for a sweep")]
fn print_digests() {
    let (scenario, threads) = (&racing(), std::env::var("PARTITA_THREADS").map_or(1, |it| it.parse().unwrap()));
    let digest = |seed| scenario.run(RunOptions { seed, keep_trace: false }).unwrap().digest().value();
    let seeds: Vec<u64> = (0..100).collect();
    std::thread::scope(|scope| {
        let spawn = |seeds: Vec<u64>| scope.spawn(move || seeds.into_iter().map(digest).collect::<Vec<_>>());
        let workers: Vec<_> = seeds.chunks(100 / threads).map(|seeds| spawn(seeds.to_vec())).collect();
        workers.into_iter().flat_map(|it| it.join().unwrap()).for_each(|digest| println!("\ndigest {digest}"));
    });
}

#[test]
fn seeds_give_equal_digests_in_any_process_and_on_any_number_of_threads() {
    let digests = |threads: &str| {
        let mut command = std::process::Command::new(std::env::current_exe().unwrap());
        command.args(["--ignored", "--nocapture", "print_digests"]).env("PARTITA_THREADS", threads);
        let printed = String::from_utf8(command.output().unwrap().stdout).unwrap();
        printed.lines().filter(|line| line.starts_with("digest ")).map(str::to_owned).collect::<Vec<_>>()
    };
    let (one, four) = (digests("1"), digests("4"));
    assert_eq!(one, four);
    assert_eq!(one.iter().collect::<std::collections::BTreeSet<_>>().len(), 100);
}

#[test]
fn select_takes_both_branches_and_the_seed_decides() {
    let choices = |seed| {
        let scenario = program(racer).scenario(json!({ "duration": "300ms", "services": replicas(3) }));
        notes(&scenario.run(RunOptions { seed, keep_trace: true }).unwrap())
    };
    let first = choices(1);
    assert!(["left", "right"].iter().all(|side| first.iter().any(|note| note.ends_with(side))));
    assert!(first == choices(1) && first != choices(2));
}

/// Waits for a deadline of the standard library, and notes the time that it took, the wall clock, and the order of a set.
#[expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "they are under the seed")]
async fn uses_std(host: Host<Number>, _: Inbox<Number>) {
    let start = std::time::Instant::now();
    while start.elapsed() < ms(500) {
        sleep(ms(100)).await;
    }

    let wall = std::time::UNIX_EPOCH.elapsed().unwrap() - Duration::from_nanos(partita_host::WALL_EPOCH_NANOS);
    host.note(format!("{:?} {wall:?} {:?}", start.elapsed(), (0..50).collect::<std::collections::HashSet<_>>()));
}

/// No test of this process calls `partita_std::enable`.
#[test]
fn the_standard_library_is_under_the_seed_only_in_scenarios_with_async_nodes() {
    let scenario = program(uses_std).scenario(json!({}));
    let [first, again, other] =
        [1, 1, 2].map(|seed| notes(&scenario.run(RunOptions { seed, keep_trace: true }).unwrap()).concat());
    assert!(first.starts_with("500ms 500ms 500ms {") && first == again && first != other, "{first} {again} {other}");

    // Exploration needs a run without a thread of its own.
    let plain = program(uses_std).scenario(json!({ "services": { "db": { "single": {} } } }));
    assert!(plain.begin(1, Span::ZERO).is_ok() && scenario.begin(1, Span::ZERO).is_err());
}

#[test]
fn the_check_of_determinism_catches_a_static() {
    static STARTS: AtomicU64 = AtomicU64::new(0);
    let counts = program(|host, _| async move { host.note(STARTS.fetch_add(1, Ordering::Relaxed).to_string()) });

    let (run, _, difference) = check_determinism(&counts.scenario(json!({})), 1).unwrap();
    assert!(difference.is_some() && !partita_report::causes_of_nondeterminism(&run).contains("enable"));
    assert_eq!(check_determinism(&racing(), 1).unwrap().2, None);
}
