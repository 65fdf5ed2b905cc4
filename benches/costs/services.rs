//! Three M/M/1 handlers in a row, beside the same system in `SimPy`, and the rows that need a process of their own: peak memory, and
//! instructions as callgrind counts them.

use std::io::Write;
use std::process::{Command, Stdio};

use partita::scenario::{Document, Run, RunOptions, Scenario};

use super::loops::{self, RAFT_200, echoes, per_unit};
use super::messages::WINDOW;
use super::{LONG, Row, scenario};

const TANDEM: &str = include_str!("../calls/tandem.json");
const BOUTIQUE: &str = include_str!("../../scenarios/systems/online-boutique.json");
const SEMI_SYNC: &str = include_str!("../../scenarios/cap/replication-semi-sync.json");

/// The rate of requests in [`TANDEM`], and their mean latency in seconds: the sum of 1 / (1 / work - rate) over the handlers.
const PER_SECOND: u64 = 100;
const MEAN_LATENCY: f64 = 0.040 + 0.010 + 0.070 / 3.0;

/// The first argument of a process that does one [`job`].
pub const JOB: &str = "--job";

fn tandem(requests: u64) -> Scenario {
    let duration = format!(r#""{}s""#, requests / PER_SECOND);
    let document = Document::parse("bench", TANDEM.as_bytes()).expect("JSON");
    scenario(&document.set_all([("/duration", &*duration)]).expect("a duration").source().text)
}

/// A run as in a sweep, or with the record of requests.
fn run(scenario: &Scenario, seed: u64, is_recorded: bool) -> Run {
    let run = if is_recorded { scenario.run(RunOptions { seed, keep_trace: false }) } else { scenario.measure(seed) };
    run.expect("a run")
}

fn check_latency(seconds: f64) {
    assert!((seconds / MEAN_LATENCY - 1.0).abs() < 0.1, "a mean latency of {seconds} s is that of another system");
}

/// Returns the seconds and the peak megabytes that `SimPy` needs for some requests; `None` if it is not installed.
fn simpy(requests: u64) -> Option<(f64, f64)> {
    let mut python = Command::new("python3");
    python.args(["-", &requests.to_string()]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut python = python.spawn().ok()?;
    python.stdin.take()?.write_all(include_bytes!("tandem.py")).ok()?;
    let output = String::from_utf8(python.wait_with_output().ok()?.stdout).ok()?;
    let numbers: Vec<f64> = output.split_whitespace().filter_map(|word| word.parse().ok()).collect();
    let [seconds, megabytes, latency] = numbers[..] else { return None };
    check_latency(latency);
    Some((seconds, megabytes))
}

/// The time of a request in a run of 200,000.
pub fn speed_rows() -> Vec<Row> {
    const REQUESTS: u64 = 200_000;
    let has_simpy = Command::new("python3").args(["-c", "import simpy"]).output().is_ok_and(|it| it.status.success());
    let row = |(what, is_recorded): (&str, bool)| {
        let scenario = tandem(REQUESTS);
        let turn = move || {
            per_unit(REQUESTS, || {
                let latencies = run(&scenario, 1, is_recorded).metrics;
                check_latency(latencies.latencies().mean().expect("answers").as_nanos() as f64 / 1e9);
            })
        };
        let row = Row { turns: 5, ..Row::new(what, turn) };
        let other = || simpy(REQUESTS).map_or(f64::NAN, |(seconds, _)| seconds / REQUESTS as f64);
        if has_simpy { row.beside("SimPy", other) } else { row }
    };
    [("request through three handlers", false), ("the same three handlers, with the record of requests", true)]
        .map(row)
        .into()
}

/// Does the job with this name `size` times, or with that many requests. Prints the peak memory in megabytes, where the system tells.
pub fn job(name: &str, size: u64) {
    let sweep = |text: &str| {
        let scenario = scenario(text);
        (0..size).for_each(|seed| drop(run(&scenario, seed, false)));
    };
    match name {
        "messages" => loops::run(&mut echoes(5, WINDOW), size),
        "tandem" => drop(run(&tandem(size), 1, false)),
        "recorded" => drop(run(&tandem(size), 1, true)),
        "long" => drop(run(&scenario(LONG), 1, true)),
        "raft" => sweep(RAFT_200),
        "boutique" => sweep(BOUTIQUE),
        "semi-sync" => sweep(SEMI_SYNC),
        other => panic!("there is no job {other}"),
    }
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB")?.parse().ok());
    peak.into_iter().for_each(|kilobytes: u64| println!("{}", kilobytes / 1_000));
}

/// Does a job in a new process, perhaps under another program. Returns its standard output and its standard error.
fn spawn(under: &[&str], name: &str, size: u64) -> Option<(String, String)> {
    let (bench, size) = (std::env::current_exe().ok()?, size.to_string());
    let words = [under, &[bench.to_str()?, JOB, name, &size]].concat();
    let output = Command::new(words[0]).args(&words[1..]).output().ok().filter(|it| it.status.success())?;
    Some((String::from_utf8(output.stdout).ok()?, String::from_utf8(output.stderr).ok()?))
}

fn memory(name: &str, size: u64) -> String {
    let peak = spawn(&[], name, size).map(|(peak, _)| peak).filter(|peak| !peak.is_empty());
    peak.map_or("unknown".to_owned(), |peak| format!("{} MB", peak.trim()))
}

/// The instructions for each further unit of a job between two sizes.
fn instructions(name: &str, sizes: [u64; 2]) -> String {
    let count = |size| {
        let (_, log) = spawn(&["valgrind", "--tool=callgrind", "--callgrind-out-file=/dev/null"], name, size)?;
        log.lines().find_map(|line| line.split_once("Collected : ")?.1.parse::<u64>().ok())
    };
    match count(sizes[0]).zip(count(sizes[1])).map(|(few, many)| (many - few) / (sizes[1] - sizes[0])) {
        None => "needs valgrind".to_owned(),
        Some(each) if each < 1_000_000 => each.to_string(),
        Some(each) => format!("{:.2} million", each as f64 / 1e6),
    }
}

/// Prints the wanted rows of memory and of instructions.
pub fn print_counted_rows(is_wanted: impl Fn(&str) -> bool) {
    const MANY: u64 = 2_000_000;
    let row = |what: &str, ours: &dyn Fn() -> String, beside: &dyn Fn() -> String| {
        if is_wanted(what) {
            println!("| {what} | {} | {} | |", ours(), beside());
        }
    };
    let alone = &String::new;
    let of_simpy = || simpy(MANY).map_or(String::new(), |(_, megabytes)| format!("SimPy: {megabytes:.0} MB"));
    row("memory of 2 million requests through three handlers", &|| memory("tandem", MANY), &of_simpy);
    row("the same memory, with the record of requests", &|| memory("recorded", MANY), alone);
    row("memory of `long.json`, 43 million messages", &|| memory("long", 1), alone);
    row("instructions for a message between 5 nodes", &|| instructions("messages", [100_000, 1_100_000]), alone);
    row("instructions for a request through three handlers", &|| instructions("tandem", [1_000, 21_000]), alone);
    row("instructions for a seed of `raft-200.json`", &|| instructions("raft", [0, 100]), alone);
    row("instructions for a seed of `systems/online-boutique`", &|| instructions("boutique", [0, 5]), alone);
    row("instructions for a seed of `cap/replication-semi-sync`", &|| instructions("semi-sync", [0, 20]), alone);
}
