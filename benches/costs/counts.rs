//! The rows that a busy machine does not disturb: instructions as callgrind counts them, and peak memory. Each needs a process of its
//! own.

use std::process::Command;

use partita::scenario::RunOptions;

use super::loops::{self, RAFT_200, echoes};
use super::messages::WINDOW;
use super::{LONG, scenario, tandem};

const BOUTIQUE: &str = include_str!("../../scenarios/systems/online-boutique.json");
const SEMI_SYNC: &str = include_str!("../../scenarios/cap/replication-semi-sync.json");

/// The first argument of a process that does one [`job`].
pub const JOB: &str = "--job";

/// The words of each row of instructions, its job, and the two sizes between which it counts.
const COUNTED: [(&str, &str, [u64; 2]); 5] = [
    ("a message between 5 nodes", "messages", [100_000, 1_100_000]),
    ("a request through three handlers", "tandem", [1_000, 21_000]),
    ("a seed of `raft-200.json`", "raft", [0, 100]),
    ("a seed of `systems/online-boutique`", "boutique", [0, 5]),
    ("a seed of `cap/replication-semi-sync`", "semi-sync", [0, 20]),
];

/// Does the job with this name for `size` messages, requests or seeds. Prints the peak memory in megabytes, where the system tells.
pub fn job(name: &str, size: u64) {
    match name {
        "messages" => loops::run(&mut echoes(5, WINDOW), size),
        "tandem" => drop(tandem::with_requests(size).measure(1).expect("a run")),
        "long" => drop(scenario(LONG).run(RunOptions { seed: 1, keep_trace: false }).expect("a run")),
        "raft" => run_seeds(RAFT_200, size),
        "boutique" => run_seeds(BOUTIQUE, size),
        "semi-sync" => run_seeds(SEMI_SYNC, size),
        other => panic!("there is no job {other}"),
    }

    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB"));
    if let Some(kilobytes) = peak {
        println!("{}", kilobytes.parse::<u64>().expect("a number") / 1_000);
    }
}

fn run_seeds(text: &str, seeds: u64) {
    let scenario = scenario(text);
    for seed in 0..seeds {
        scenario.measure(seed).expect("a run");
    }
}

/// Does a job in a new process, perhaps under another program. Returns its standard output and its standard error, or `None` if that
/// program is not installed.
fn spawn(under: &[&str], name: &str, size: u64) -> Option<(String, String)> {
    let bench = std::env::current_exe().expect("the path of this program");
    let size = size.to_string();
    let words = [under, &[bench.to_str().expect("a path in UTF-8"), JOB, name, &size]].concat();

    let output = Command::new(words[0]).args(&words[1..]).output().ok()?;
    let [stdout, stderr] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes).into_owned());
    assert!(output.status.success(), "the job {name} has failed:\n{stderr}");
    Some((stdout, stderr))
}

fn memory(name: &str) -> String {
    match spawn(&[], name, 1) {
        Some((peak, _)) if !peak.is_empty() => format!("{} MB", peak.trim()),
        _ => "unknown".to_owned(),
    }
}

fn all_instructions(name: &str, size: u64) -> Option<u64> {
    let (_, log) = spawn(&["valgrind", "--tool=callgrind", "--callgrind-out-file=/dev/null"], name, size)?;
    let count = log.lines().find_map(|line| line.split_once("Collected : ")?.1.parse().ok());
    Some(count.expect("callgrind prints its count"))
}

/// Returns the instructions for each further unit of a job between two sizes.
fn instructions(name: &str, sizes: [u64; 2]) -> String {
    let [Some(few), Some(many)] = sizes.map(|size| all_instructions(name, size)) else {
        return "needs valgrind".to_owned();
    };

    let each = (many - few) / (sizes[1] - sizes[0]);
    if each < 1_000_000 { each.to_string() } else { format!("{:.2} million", each as f64 / 1e6) }
}

/// Prints the wanted rows of memory and of instructions.
pub fn print_rows(is_wanted: impl Fn(&str) -> bool) {
    let what = "memory of `long.json`";
    if is_wanted(what) {
        println!("| {what} | {} | | |", memory("long"));
    }

    for (unit, name, sizes) in COUNTED {
        let what = format!("instructions for {unit}");
        if is_wanted(&what) {
            println!("| {what} | {} | | |", instructions(name, sizes));
        }
    }
}
