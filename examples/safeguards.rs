//! Generates `docs/safeguards.md`: how quickly random faults find the removal of each safeguard.
//!
//!     cargo run --profile ci --example safeguards -- renew                 # the whole page, as `.ci/renew` does
//!     cargo run --profile ci --example safeguards -- sample                # what `.ci/run full` runs
//!     cargo run --profile ci --example safeguards -- replay                # the same without shrinking, for `.ci/run`
//!     cargo run --profile ci --example safeguards -- 100 raft              # 100 seeds, one store
//!     cargo run --profile ci --example safeguards -- renew raft-leases     # writes the rows of one profile into the page
//!
//! A store, a profile and a safeguard can be named, several of them too; then only their rows are made.
//!
//! The scenarios lie beside this file. Intact, none may be refuted and nine of ten have to hold. Without a safeguard, seeds are
//! tried until a run is refuted; that run is shrunk. Whatever falls short of that is in the table, and makes the command fail.
//! All but the processor seconds is the same every time. `sample` runs a few seeds of every profile intact, and each seed of the
//! table without its safeguard: it has to fail by the same check, and to shrink to as little as is wanted.
//!
//! It is an example and no command, because it is about the built-in kinds. Copy it for a kind of your own.

use std::collections::BTreeMap;
use std::error::Error;
use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use partita::check::Verdict;
use partita::explore::{Failure, Shrunk, Size, shrink};
use partita::scenario::{Document, Registry, Run, RunOptions, Scenario};
use partita::store::{
    MajorityRegisterSafeguard, PrimaryReplicaSafeguard, QuorumSafeguard, RaftSafeguard, SingleSafeguard,
    TopicSafeguard, TransactionalSafeguard,
};
use serde_json::Value;

/// The allocator of the program: with the system's, runs spend a third of their time on memory.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// How many seeds are tried unless the command line says so, and how many runs shrinking may take.
const SEEDS: u64 = 2_000;
const BUDGET: u64 = 2_000;
/// How many seeds of each profile a sample runs.
const SAMPLE: u64 = 20;
/// From how many runs that are refuted the plainest is chosen.
const CANDIDATES: usize = 8;
/// What shrinking aims at.
const FEW_FAULTS: usize = 5;
const FEW_OPERATIONS: usize = 12;
/// The aim for `hedge`. Its failure needs ten late answers, and each request is late by a chance of 4% that shifts when another is removed.
const FEW_OPERATIONS_BY_CHANCE: usize = 100;

/// A kind of store or service, its safeguards, and its profiles, the general one first.
struct Store {
    kind: &'static str,
    safeguards: Vec<&'static str>,
    profiles: &'static [&'static str],
    /// The safeguards that another profile than the general one is for.
    special: &'static [(&'static str, &'static str)],
}

impl Store {
    fn profile_of(&self, safeguard: &str) -> &'static str {
        let special = self.special.iter().find(|(of, _)| *of == safeguard);
        special.map_or(self.profiles[0], |&(_, profile)| profile)
    }
}

fn stores() -> [Store; 13] {
    [
        Store {
            kind: "single",
            safeguards: SingleSafeguard::ALL.map(SingleSafeguard::name).into(),
            profiles: &["single"],
            special: &[],
        },
        Store {
            kind: "majority_register",
            safeguards: MajorityRegisterSafeguard::ALL.map(MajorityRegisterSafeguard::name).into(),
            profiles: &["majority-register"],
            special: &[],
        },
        Store {
            kind: "quorum",
            safeguards: QuorumSafeguard::ALL.map(QuorumSafeguard::name).into(),
            profiles: &["quorum", "quorum-reads", "quorum-hints", "quorum-trees"],
            special: &[
                ("read_repair", "quorum-reads"),
                ("hinted_handoff", "quorum-hints"),
                ("anti_entropy", "quorum-trees"),
            ],
        },
        Store {
            kind: "raft",
            safeguards: RaftSafeguard::ALL.map(RaftSafeguard::name).into(),
            profiles: &["raft", "raft-storms", "raft-leases", "raft-members", "shards"],
            special: &[
                ("commit_only_own_term", "raft-storms"),
                ("lease_clock_bound", "raft-leases"),
                ("single_server_change", "raft-members"),
            ],
        },
        Store {
            kind: "primary_replica",
            safeguards: PrimaryReplicaSafeguard::ALL.map(PrimaryReplicaSafeguard::name).into(),
            profiles: &["primary-durable", "primary-async", "primary-fenced", "primary-storms", "primary-leases"],
            special: &[
                ("persist_epoch", "primary-storms"),
                ("roll_back", "primary-async"),
                ("hide_unacknowledged", "primary-fenced"),
                ("lease_from_sending", "primary-leases"),
                ("lease_clock_bound", "primary-leases"),
            ],
        },
        Store {
            kind: "transactional",
            safeguards: TransactionalSafeguard::ALL.map(TransactionalSafeguard::name).into(),
            profiles: &["transactional"],
            special: &[],
        },
        Store {
            kind: "handler",
            safeguards: [
                &["timeout", "retry", "hedge", "circuit_breaker", "bulkhead", "rate_limit", "fallback"][..],
                &OVERLOAD.map(|(guard, _)| guard),
            ]
            .concat(),
            profiles: &["guards", "overload"],
            special: &OVERLOAD,
        },
        Store {
            kind: "queue",
            safeguards: SETTINGS.map(|(safeguard, ..)| safeguard).into(),
            profiles: &["queue", "queue-crashes"],
            special: &[("durable", "queue-crashes")],
        },
        Store {
            kind: "topic",
            safeguards: TopicSafeguard::ALL.map(TopicSafeguard::name).into(),
            profiles: &["topic", "topic-crashes", "topic-pauses", "change-feed"],
            special: &[
                ("partition_by_key", "topic-crashes"),
                ("persist_log", "topic-crashes"),
                ("generation_check", "topic-pauses"),
            ],
        },
        Store {
            kind: "saga",
            safeguards: OF_SAGAS.map(|(safeguard, ..)| safeguard).into(),
            profiles: &["saga"],
            special: &[],
        },
        Store {
            kind: "lock",
            safeguards: vec!["release_by_token", "growing_tokens"],
            profiles: &["lock"],
            special: &[],
        },
        Store {
            kind: "locked",
            safeguards: OF_LOCKED.map(|(safeguard, ..)| safeguard).into(),
            profiles: &["fencing", "fencing-primary", "fencing-pauses"],
            special: &[
                ("fencing", "fencing-pauses"),
                ("fenced_reads", "fencing-pauses"),
                ("durable_fences", "fencing-pauses"),
            ],
        },
        Store {
            kind: "cache",
            safeguards: OF_CACHES.map(|(safeguard, ..)| safeguard).into(),
            profiles: &["cache", "cache-beside"],
            special: &[("leases beside", "cache-beside")],
        },
    ]
}

/// The guards against too much load, with their profile.
const OVERLOAD: [(&str, &str); 6] = [
    ("max_waiting", "overload"),
    ("codel", "overload"),
    ("adaptive_lifo", "overload"),
    ("adaptive_limit", "overload"),
    ("throttle", "overload"),
    ("outlier_detection", "overload"),
];

/// What of a queue and its workers is a setting: its name, and where and how it is turned off.
const SETTINGS: [(&str, &str, &str); 3] = [
    ("durable", "/services/inbox/queue/durable", "false"),
    ("acknowledge after", "/services/clerks/handler/from/acknowledge", "\"before\""),
    ("idempotency", "/services/books/raft/without", "[\"session_deduplication\"]"),
];

/// The same of a cache.
const OF_CACHES: [(&str, &str, &str); 3] = [
    ("coalesce", "/services/cache/cache/coalesce", "false"),
    ("leases", "/services/cache/cache/leases", "false"),
    ("leases beside", "/services/cache/cache/leases", "false"),
];

/// The same of a saga.
const OF_SAGAS: [(&str, &str, &str); 4] = [
    ("undo", "/services/clerks/handler/steps/0", r#"{ "call": "stock", "guards": [{ "timeout": "300ms" }] }"#),
    ("pivot", "/services/clerks/handler/steps/4/undo/pivot", "false"),
    ("tombstones", "/services/shipping/single/without", "[\"tombstones\"]"),
    ("redelivery", "/services/clerks/handler/from/acknowledge", "\"before\""),
];

/// The same of steps under a lock.
const OF_LOCKED: [(&str, &str, &str); 4] = [
    ("expiry", "/services/locks/lock/without", "[\"expiry\"]"),
    ("fencing", "/services/api/handler/steps/0/locked/steps/0/fencing", "false"),
    ("fenced_reads", "/services/store/raft/without", "[\"fenced_reads\"]"),
    ("durable_fences", "/services/store/raft/without", "[\"durable_fences\"]"),
];

type Outcome<T> = Result<T, Box<dyn Error>>;

#[expect(clippy::disallowed_methods, reason = "this is where the command line is read")]
fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let seeds = arguments.iter().find_map(|argument| argument.parse().ok()).unwrap_or(SEEDS);
    let says = |word: &str| arguments.iter().any(|argument| argument == word);
    let names: Vec<&str> = arguments
        .iter()
        .map(String::as_str)
        .filter(|name| name.parse::<u64>().is_err() && *name != "renew")
        .collect();
    let outcome = if says("sample") {
        sample(shrunk_problem)
    } else if says("replay") {
        sample(replayed_problem)
    } else {
        table(seeds, &names, says("renew"))
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

fn path(name: &str) -> String {
    format!("{}/{name}", env!("CARGO_MANIFEST_DIR"))
}

fn read(profile: &str) -> Outcome<(String, Vec<u8>)> {
    let name = format!("examples/safeguards/{profile}.json");
    let text = std::fs::read(path(&name))?;
    Ok((name, text))
}

/// A profile, as it is or without a safeguard of its store.
fn scenario(profile: &str, kind: &str, without: Option<&str>) -> Outcome<Scenario> {
    let (name, text) = read(profile)?;
    let document = Document::parse(&*name, &text).map_err(|problems| problems.to_string())?;
    let document = match (kind, without) {
        (_, None) => document,
        ("handler", Some(guard)) => {
            let mut file = document.tree().to_value();
            remove_guard(&mut file, guard);
            Document::from_value(&*name, &file).map_err(|problems| problems.to_string())?
        }
        ("queue" | "cache" | "saga" | "locked", Some(safeguard)) => {
            let setting = SETTINGS
                .iter()
                .chain(&OF_CACHES)
                .chain(&OF_SAGAS)
                .chain(&OF_LOCKED)
                .find(|(name, ..)| *name == safeguard)
                .ok_or("no such setting")?;
            document.set(setting.1, setting.2)?
        }
        (_, Some(safeguard)) => {
            document.set(&format!("/services/store/{kind}/without"), &format!("[\"{safeguard}\"]"))?
        }
    };
    Ok(Scenario::read(&document, &Registry::standard()).map_err(|problems| problems.to_string())?)
}

/// Takes the guards of this name out of all lists, and the setting of this name out of services and the choice of replicas.
fn remove_guard(file: &mut Value, guard: &str) {
    match file {
        Value::Object(members) => {
            let is_setting = ["max_waiting", "codel", "outlier_detection"].contains(&guard);
            members.retain(|name, value| !(is_setting && name == guard || name == "order" && value == guard));
            if let Some(Value::Array(guards)) = members.get_mut("guards") {
                guards.retain(|one| one.get(guard).is_none());
            }
            members.values_mut().for_each(|member| remove_guard(member, guard));
        }
        Value::Array(items) => items.iter_mut().for_each(|item| remove_guard(item, guard)),
        _ => {}
    }
}

fn run(scenario: &Scenario, seed: u64) -> Outcome<Run> {
    Ok(scenario.run(RunOptions { seed, keep_trace: false })?)
}

/// What a profile comes to with every safeguard in place.
#[derive(Default)]
struct Intact {
    holds: u64,
    inconclusive: u64,
    /// The seeds that are.
    refuted: Vec<u64>,
    /// By family, how many faults touched something, and how much all of them touched.
    families: BTreeMap<&'static str, (u64, u64)>,
    cpu: f64,
}

impl Intact {
    fn of(profile: &str, kind: &str, seeds: u64) -> Outcome<Self> {
        let (scenario, start) = (scenario(profile, kind, None)?, cpu_seconds());
        let mut intact = Self::default();
        for seed in 0..seeds {
            let run = run(&scenario, seed)?;
            match run.verdict {
                Verdict::Holds => intact.holds += 1,
                Verdict::Inconclusive => intact.inconclusive += 1,
                _ => intact.refuted.push(seed),
            }
            for fault in run.faults.iter().filter(|fault| fault.touched > 0) {
                let (faults, touched) = intact.families.entry(fault.kind).or_default();
                (*faults, *touched) = (*faults + 1, *touched + fault.touched);
            }
        }
        intact.cpu = cpu_seconds() - start;
        Ok(intact)
    }

    fn problem(&self, profile: &str, seeds: u64) -> Option<String> {
        let Self { holds, refuted, .. } = self;
        if !refuted.is_empty() {
            return Some(format!("{profile}, intact: refuted with the seeds {refuted:?}"));
        }
        (holds * 10 < seeds * 9).then(|| format!("{profile}, intact: only {holds} of {seeds} seeds hold"))
    }

    fn row(&self, profile: &str) -> String {
        let Self { holds, inconclusive, refuted, families, cpu } = self;
        let touched = families.iter().map(|(family, (faults, touched))| format!("{family} {faults} ({touched})"));
        let (touched, refuted) = (touched.collect::<Vec<_>>().join(", "), refuted.len());
        format!("| `{profile}` | {holds} | {inconclusive} | {refuted} | {cpu:.0} | {touched} |\n")
    }
}

/// How a missing safeguard was found.
struct Found {
    /// The first seed that is refuted.
    first: u64,
    /// The seed whose run was shrunk to this.
    seed: u64,
    shrunk: Shrunk,
    /// What shrinking spent, on all seeds together.
    runs: u64,
    /// Of processor time, to find it and to shrink it.
    cpu: (f64, f64),
}

/// Shrinks the run with the fewest faults of the first few that are refuted, as a person would choose; where what is left is too large, the next one
/// with what is left of the budget, of which each gets half at most. The smallest stays.
fn find(store: &Store, safeguard: &str, seeds: u64) -> Outcome<Option<Found>> {
    let scenario = scenario(store.profile_of(safeguard), store.kind, Some(safeguard))?;
    let (start, mut finding, mut refuted) = (cpu_seconds(), 0.0, Vec::new());
    for seed in 0..seeds {
        let run = run(&scenario, seed)?;
        if matches!(run.verdict, Verdict::Refuted(_)) {
            if refuted.is_empty() {
                finding = cpu_seconds() - start;
            }
            refuted.push((run.faults.len(), run.events, seed));
            if refuted.len() == CANDIDATES {
                break;
            }
        }
    }
    let Some(first) = refuted.iter().map(|&(.., seed)| seed).min() else { return Ok(None) };
    refuted.sort_unstable();
    let (start, mut best, mut spent): (_, Option<Found>, u64) = (cpu_seconds(), None, 0);
    for (.., seed) in refuted {
        let shrunk = shrink(&scenario, seed, &Registry::standard(), (BUDGET - spent).min(BUDGET / 2))?;
        spent = BUDGET.min(spent + shrunk.runs);
        let cpu = (finding, cpu_seconds() - start);
        let size =
            |shrunk: &Shrunk| (!is_small(safeguard, shrunk.after), shrunk.after.faults + shrunk.after.operations);
        best = match best {
            Some(best) if size(&best.shrunk) <= size(&shrunk) => Some(Found { runs: spent, cpu, ..best }),
            _ => Some(Found { first, seed, shrunk, runs: spent, cpu }),
        };
        if spent >= BUDGET || best.as_ref().is_some_and(|best| is_small(safeguard, best.shrunk.after)) {
            break;
        }
    }
    Ok(best)
}

/// A line of one of the page's tables: of a safeguard's, if it is about one, or of a profile's; and what is wrong with it.
struct Line {
    text: String,
    is_safeguards: bool,
    problem: Option<String>,
}

/// The safeguards and profiles of stores, and whether each is a safeguard.
fn tasks(stores: &[Store]) -> Vec<(&Store, &str, bool)> {
    let mut tasks = Vec::new();
    for store in stores {
        tasks.extend(store.safeguards.iter().map(|safeguard| (store, *safeguard, true)));
        tasks.extend(store.profiles.iter().map(|profile| (store, *profile, false)));
    }
    tasks
}

/// Prints the page, or only the rows of these stores, profiles and safeguards. If it `renews` them, it writes them into the page, whose
/// other rows stay. What falls short is in it, and told again as an error.
fn table(seeds: u64, names: &[&str], renews: bool) -> Outcome<()> {
    let stores = stores();
    let page = std::fs::read_to_string(path("docs/safeguards.md"))?;
    let is_wanted = |&(store, what, is_safeguards): &(&Store, &str, bool)| {
        let profile = if is_safeguards { store.profile_of(what) } else { what };
        names.is_empty() || [store.kind, what, profile].iter().any(|name| names.contains(name))
    };
    if !tasks(&stores).iter().any(is_wanted) {
        return Err(format!("no store, profile or safeguard is called {}", names.join(" or ")).into());
    }
    let tasks: Vec<_> = tasks(&stores).into_iter().filter(|task| renews || is_wanted(task)).collect();
    let lines = in_parallel(&tasks, |task| {
        let &(store, what, is_safeguards) = task;
        if !is_wanted(task) {
            let text = known_row(&page, store, what, is_safeguards)?;
            return Ok(Line { text, is_safeguards, problem: None });
        }
        let line = if is_safeguards { row(store, what, seeds) } else { profile(store, what, seeds) };
        let (text, problem) = line.map_err(|error| format!("{} {what}: {error}", store.kind))?;
        eprint!("{text}");
        Ok(Line { text, is_safeguards, problem })
    })?;
    let text = |of_safeguards| {
        lines.iter().filter(|line| line.is_safeguards == of_safeguards).map(|line| &*line.text).collect::<String>()
    };
    let profiles =
        tasks.iter().filter(|(.., is_safeguards)| !is_safeguards).map(|(_, profile, _)| parameters(profile));
    let profiles = profiles.collect::<Outcome<Vec<_>>>()?.concat();
    let printed = PAGE.replace("ROWS\n", &text(true)).replace("INTACT\n", &text(false));
    let printed = printed.replace("PROFILES\n", &profiles).replace("SEEDS", &seeds.to_string());
    match renews {
        true => std::fs::write(path("docs/safeguards.md"), printed)?,
        false => print!("{printed}"),
    }
    let problems: Vec<_> = lines.iter().filter_map(|line| line.problem.as_deref()).collect();
    if problems.is_empty() { Ok(()) } else { Err(problems.join("\n").into()) }
}

/// The row that the page has of a safeguard or a profile.
fn known_row(page: &str, store: &Store, what: &str, is_safeguards: bool) -> Result<String, String> {
    let start = if is_safeguards { format!("| `{}` | `{what}` |", store.kind) } else { format!("| `{what}` | ") };
    // A row of a safeguard goes on with another name, one of a profile with a number.
    let is_it = |line: &&str| line.strip_prefix(&start).is_some_and(|rest| is_safeguards || !rest.starts_with('`'));
    let row = page.lines().find(is_it).ok_or_else(|| format!("docs/safeguards.md lacks {what}: renew it too"))?;
    Ok(format!("{row}\n"))
}

/// The results of all tasks in their order, made on as many threads as there are processors; the first error, if there is one.
fn in_parallel<T: Sync, R: Send>(tasks: &[T], work: impl Fn(&T) -> Result<R, String> + Sync) -> Outcome<Vec<R>> {
    let (next, results) = (AtomicUsize::new(0), Mutex::new(BTreeMap::new()));
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| {
                loop {
                    let place = next.fetch_add(1, Ordering::Relaxed);
                    let Some(task) = tasks.get(place) else { return };
                    let result = work(task);
                    results.lock().expect("no thread panics with it").insert(place, result);
                }
            });
        }
    });
    let results = results.into_inner().expect("no thread panics with it");
    Ok(results.into_values().collect::<Result<_, _>>()?)
}

fn profile(store: &Store, profile: &str, seeds: u64) -> Outcome<(String, Option<String>)> {
    let intact = Intact::of(profile, store.kind, seeds)?;
    Ok((intact.row(profile), intact.problem(profile, seeds)))
}

fn row(store: &Store, safeguard: &str, seeds: u64) -> Outcome<(String, Option<String>)> {
    let (kind, profile) = (store.kind, store.profile_of(safeguard));
    let Some(found) = find(store, safeguard, seeds)? else {
        let text = format!("| `{kind}` | `{safeguard}` | `{profile}` | not found | | | | | | | |\n");
        return Ok((text, Some(format!("{kind} without {safeguard}: not found in {seeds} seeds"))));
    };
    let Found { first, seed, shrunk, runs, cpu: (finding, shrinking) } = found;
    let Shrunk { before, after, failure, scenario, .. } = shrunk;
    let mut left = BTreeMap::<&str, u32>::new();
    for fault in scenario["faults"].as_array().into_iter().flatten() {
        let kinds = fault.as_object().into_iter().flatten().filter(|(_, settings)| settings.is_object());
        kinds.for_each(|(kind, _)| *left.entry(kind).or_default() += 1);
    }
    let points = scenario["maybe"].as_object().into_iter().flatten().map(|(point, _)| format!("`{point}`"));
    let left = left
        .iter()
        .map(|(kind, count)| if *count == 1 { (*kind).to_owned() } else { format!("{count} {kind}") })
        .chain(points);
    let problem = too_large(kind, safeguard, after);
    let text = format!(
        "| `{kind}` | `{safeguard}` | `{profile}` | {first} | {seed} | {} | {} / {} | {} / {}{} | {} | {runs} | {finding:.1} + {shrinking:.1} |\n",
        failure.check,
        before.faults,
        before.operations,
        after.faults,
        after.operations,
        if problem.is_none() { "" } else { " (too large)" },
        left.collect::<Vec<_>>().join(", "),
    );
    Ok((text, problem))
}

/// What a profile draws and does, as its file says.
fn parameters(profile: &str) -> Outcome<String> {
    let (_, text) = read(profile)?;
    let file: Value = serde_json::from_slice(&text)?;
    let swarm = &file["swarm"];
    let level = swarm.as_str().or(swarm["level"].as_str()).map(|level| format!("a {level} swarm"));
    let members = |value: &Value| value.as_object().cloned().unwrap_or_default().into_iter();
    let drawn = members(&swarm["vary"]).map(|(pointer, values)| format!("`{pointer}` from `{values}`"));
    let storms = members(&file["nemesis"]).map(|(name, storm)| format!("`{name}`: `{storm}`"));
    let said: Vec<_> = level.into_iter().chain(drawn).chain(storms).collect();
    Ok(format!("- [`{profile}`](../examples/safeguards/{profile}.json): {}.\n", said.join(", ")))
}

/// Checks the page against a few runs. `row_problem` returns what is wrong with the row of a safeguard.
fn sample(row_problem: fn(&RecordedFailure<'_>) -> Outcome<Option<String>>) -> Outcome<()> {
    let page = std::fs::read_to_string(path("docs/safeguards.md"))?;
    let rows: Vec<Vec<&str>> =
        page.lines().map(|line| line.split('|').map(|cell| cell.trim().trim_matches('`')).collect()).collect();
    let stores = stores();
    let problems = in_parallel(&tasks(&stores), |&(store, what, is_safeguards)| {
        let problem = match is_safeguards {
            true => RecordedFailure::find(store.kind, what, &rows).and_then(|row| row_problem(&row)),
            false => Intact::of(what, store.kind, SAMPLE).map(|intact| intact.problem(what, SAMPLE)),
        };
        problem.map_err(|error| format!("{} {what}: {error}", store.kind))
    })?;
    let problems: Vec<_> = problems.into_iter().flatten().collect();
    if problems.is_empty() { Ok(()) } else { Err(problems.join("\n").into()) }
}

/// The failure that the page records for a removed safeguard.
struct RecordedFailure<'a> {
    kind: &'a str,
    safeguard: &'a str,
    scenario: Scenario,
    seed: u64,
    check: &'a str,
}

impl<'a> RecordedFailure<'a> {
    fn find(kind: &'a str, safeguard: &'a str, rows: &[Vec<&'a str>]) -> Outcome<Self> {
        let row = rows.iter().find(|row| row.len() > 6 && row[1] == kind && row[2] == safeguard);
        let row = row.ok_or_else(|| format!("docs/safeguards.md lacks {kind} without {safeguard}"))?;
        let scenario = scenario(row[3], kind, Some(safeguard))?;
        Ok(Self { kind, safeguard, scenario, seed: row[5].parse()?, check: row[6] })
    }

    fn mismatch(&self, found: &Failure) -> Option<String> {
        let Self { kind, safeguard, check, .. } = self;
        (found.check != *check)
            .then(|| format!("{kind} without {safeguard}: the page says {check}, found {}", found.check))
    }
}

fn replayed_problem(row: &RecordedFailure<'_>) -> Outcome<Option<String>> {
    let run = row.scenario.run(RunOptions { seed: row.seed, keep_trace: false })?;
    let failure = Failure::of_run(&run).filter(|_| matches!(run.verdict, Verdict::Refuted(_)));
    Ok(row.mismatch(&failure.ok_or("its seed is not refuted")?))
}

fn shrunk_problem(row: &RecordedFailure<'_>) -> Outcome<Option<String>> {
    let RecordedFailure { kind, safeguard, scenario, seed, .. } = row;
    let Shrunk { failure, after, runs, .. } = shrink(scenario, *seed, &Registry::standard(), BUDGET)?;
    println!(
        "{kind} without {safeguard}: seed {seed} is refuted by {}, shrunk in {runs} runs to {after}",
        failure.check
    );
    Ok(row.mismatch(&failure).or_else(|| too_large(kind, safeguard, after)))
}

/// What is wrong with the size of a shrunk failure, if something is.
fn too_large(kind: &str, safeguard: &str, after: Size) -> Option<String> {
    (!is_small(safeguard, after)).then(|| format!("{kind} without {safeguard}: shrunk to {after} only"))
}

fn is_small(safeguard: &str, size: Size) -> bool {
    let operations = if safeguard == "hedge" { FEW_OPERATIONS_BY_CHANCE } else { FEW_OPERATIONS };
    size.faults <= FEW_FAULTS && size.operations <= operations
}

/// The time that this thread has spent on a processor, where the system tells it (Linux); else nothing.
fn cpu_seconds() -> f64 {
    let text = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
    text.split(' ').next().and_then(|nanos| nanos.parse::<f64>().ok()).unwrap_or_default() / 1e9
}

const PAGE: &str = "# What each safeguard prevents

Each built-in store can run without one of its safeguards (`\"without\"`), and each service without a guard. This page shows how many
seeds it takes to find the resulting failure with random faults, and how far that failure shrinks. Generating it takes several
minutes on two cores:

    .ci/renew
    .ci/renew raft-leases    # only the rows of a store, a profile or a safeguard

A profile is a scenario in `examples/safeguards/`. It is run unchanged except for the removal of one safeguard. The general profile of
a store is a harsh swarm: each fault family that the store tolerates, and each [point](points.md) in its code, is enabled with
probability one half. The seed may also draw sizes, timings, settings and the mix of operations.

The other profiles target failures that the general one rarely or never finds: repeated isolation of the leader, slow clocks under
leases, and concurrent membership changes. Those of the quorum store leave only one of its three repair mechanisms enabled, because
each compensates for the others. Guards, caches and non-durable queues get the faults that concern them, at random times.

## Without a safeguard

| column | meaning |
|---|---|
| found by | the profile |
| first | the first refuted seed, of SEEDS seeds from 0 |
| seed | the seed that was shrunk. Of the first eight refuted seeds, it is the one with the fewest faults; if that one misses the target size within half of the budget, the next one is tried |
| before, after | faults / operations before and after shrinking. The target is at most 5 / 12, or 5 / 100 for `hedge`, whose failure needs ten slow requests at a probability of 4% each |
| what is left | the remaining faults, including those of single messages, and the points that the failure needs |
| runs | the runs used for shrinking, at most 2,000 |
| processor seconds | the time to find the first seed + the time to shrink. All other columns are deterministic |

| store | without | found by | first | seed | refuted by | before | after | what is left | runs | processor seconds |
|---|---|---|---|---|---|---|---|---|---|---|
ROWS

To reproduce a row, pass its profile, seed and safeguard to `run` or `shrink`:

    partita run examples/safeguards/raft.json --seed N --set '/services/store/raft/without=[\"persist_vote\"]'

For guards, queues, caches, sagas and `locked`, `examples/safeguards.rs` has the setting that is changed.

## With all safeguards

These are the verdicts of SEEDS seeds from 0, under each profile's own hypothesis. For each fault family, the last column has the number
of faults that had an effect and, in parentheses, their total effects (messages, processes, disk operations, clock readings).

| profile | hold | inconclusive | refuted | processor seconds | what faults touched |
|---|---|---|---|---|---|
INTACT

## Profiles

This list has the values that each profile draws, and its nemeses. In a harsh swarm, the parameters of each fault family are drawn
between the calm and harsh values in [chaos](chaos-families.md#families), on a logarithmic scale. `partita run --details` prints the draws of a seed.

PROFILES

CI runs 20 seeds of every profile with all safeguards, and the seed of every row above: `cargo run --profile ci --example safeguards -- replay`.
With `sample` in place of `replay`, as in the weekly run, it also shrinks these seeds.
";
