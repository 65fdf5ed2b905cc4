//! A run follows its work to the end, so the length of `settle` decides nothing but the deadlines that a user has written.
//!
//! The expected values come from a run with a very long `settle`, in which the work ends within the recorded run.

use partita::scenario::Run;
use partita_check::{Figure, Quantity, Subject, Verdict};
use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::cases::for_a_sample;
use super::{each_with, for_all_from, generator, members, remove};
use crate::support::run_file;

/// The figures that count work.
pub const COUNTS_OF_WORK: [&str; 12] = [
    "compensations",
    "compensations_failed",
    "dead_letters",
    "expired_messages",
    "failed_messages",
    "failovers",
    "lag",
    "leases_expired",
    "never_notified",
    "optional_calls_failed",
    "rebalances",
    "skipped_messages",
];

/// Leaves `settle` out of many generated scenarios, and gives some of those jobs and timers that outlast its default.
pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(case ^ 0x6f70_656e);
    if draws.below(5) >= 2 {
        return;
    }

    if draws.below(4) == 0 {
        file["settle_is_deadline"] = json!(false);
    } else {
        remove(file, &["settle"]);
    }

    if draws.below(3) == 0 {
        let timeout = seconds(&mut draws, 30, 60);
        each_with(file, "visibility_timeout", &mut |queue| queue["visibility_timeout"] = timeout.clone());

        let job = json!({ "wait": seconds(&mut draws, 5, 10) });
        each_with(&mut file["services"], "from", &mut |worker| {
            if worker["from"].get("queue").is_some() {
                worker["from"]["at_once"] = json!(50);
                worker["steps"].as_array_mut().expect("a list").insert(0, job.clone());
            }
        });
    }
}

pub fn seconds(draws: &mut SplitMix64, low: u64, high: u64) -> Json {
    json!(format!("{}s", draws.log_uniform(low, high)))
}

/// Returns a small system without a `settle`, whose jobs and timers take up to a minute.
fn slow_system(case: u64) -> Json {
    let draws = &mut SplitMix64::new(case ^ 0x736c_6f77);
    let mut services = json!({ "db": { "single": {} } });
    let mut operations = json!({ "append": 1 });
    let mut expectations = vec![json!("lost_writes"), json!("doubled")];

    let victim = match case % 6 {
        0 | 1 => {
            add_queue(&mut services, draws);
            "worker"
        }
        2 => {
            add_topic(&mut services, draws);
            "worker"
        }
        3 => {
            let locked = json!({ "by": "locks", "steps": [{ "wait": "400ms" }, { "call": "db" }] });
            services["locks"] = json!({ "lock": { "lease": seconds(draws, 5, 60) } });
            services["front"] = json!({ "handler": { "replicas": 2, "steps": [{ "locked": locked }] } });
            "front"
        }
        4 => {
            let writes = json!({ "behind": seconds(draws, 5, 60) });
            services["front"] = json!({ "cache": { "of": "db", "ttl": "60s", "writes": writes } });
            operations = json!({ "read": 1, "write": 1 });
            expectations.pop();
            *draws.pick(&["front", "db"]).expect("a service")
        }
        _ => {
            let (hints, repair) = (seconds(draws, 5, 30), seconds(draws, 5, 30));
            let quorum = json!({ "hand_off_every": hints, "anti_entropy_every": repair });
            services = json!({ "front": { "quorum": quorum } });
            operations = json!({ "read": 1, "write": 1 });
            expectations = vec![json!("lost_writes"), json!("convergence")];
            "front"
        }
    };

    let victim = if victim == "worker" && draws.below(3) == 0 { "db" } else { victim };
    let mut crash = json!({ "where": [format!("{victim}-0")], "at": format!("{}ms", draws.in_range(2_000..=7_000)) });
    match draws.below(5) {
        0 if victim == "worker" => crash["permanent"] = json!(true),
        _ => crash["for"] = json!("2s"),
    }
    let faults = Vec::from_iter((draws.below(4) > 0).then(|| json!({ "crash": crash, "may_miss": true })));

    let client = json!({
        "calls": "front", "arrivals": { "poisson": "3/s" }, "operations": operations, "guards": [],
        "keys": { "uniform": { "count": 50 } },
    });
    json!({
        "version": 1, "title": "Slow work", "seed": case, "duration": "10s", "warm_up": "1s", "services": services,
        "clients": { "app": client }, "faults": faults, "hypothesis": { "always": expectations },
    })
}

fn add_queue(services: &mut Json, draws: &mut SplitMix64) {
    let mut queue = json!({ "visibility_timeout": seconds(draws, 10, 60), "max_receives": draws.in_range(1..=3) });
    queue["replies"] = json!(draws.pick(&["captured", "notified"]));
    services["front"] = json!({ "queue": queue });

    // In half of the cases, the jobs pass through a second, slower queue.
    let mut callee = "db";
    if draws.below(2) == 0 {
        let from = json!({ "queue": "second", "at_once": 1 });
        services["second"] = json!({ "queue": {} });
        services["clerk"] = json!({ "handler": { "from": from, "steps": [{ "wait": "2s" }, { "call": "db" }] } });
        callee = "second";
    }

    let from = json!({ "queue": "front", "at_once": draws.pick(&[4, 30]) });
    let steps = json!([{ "wait": seconds(draws, 5, 20) }, { "call": callee }]);
    services["worker"] = json!({ "handler": { "replicas": 2, "from": from, "steps": steps } });
}

fn add_topic(services: &mut Json, draws: &mut SplitMix64) {
    let retention = json!(draws.pick(&["20s", "1h"]));
    services["front"] = json!({ "topic": { "replicas": 1, "partitions": 4, "keep_for": retention } });

    let on_failure = json!(draws.pick(&["retry", "skip"]));
    let session = seconds(draws, 5, 60);
    let from = json!({ "topic": "front", "group": "all", "on_failure": on_failure, "session_timeout": session });
    let steps = json!([{ "wait": draws.pick(&["10ms", "5s"]) }, { "call": "db" }]);
    services["worker"] = json!({ "handler": { "replicas": 2, "from": from, "steps": steps } });
}

/// Returns a generated scenario without the features that the laws exempt.
pub fn general_system(case: u64) -> Json {
    let mut file = generator::scenario(case);
    remove(&mut file, &["settle", "settle_is_deadline", "heal", "final_reads", "limits", "swarm"]);

    // The network goes on losing messages after the load, and so may depose a leader or expel a member at any time.
    remove(&mut file["network"], &["loss"]);
    members(&mut file["services"]).for_each(|(_, service)| remove(service, &["host"]));
    file["hypothesis"] = json!({ "always": ["lost_writes", "doubled"] });
    file
}

/// Returns expectations about a figure of work: the first holds in its run, and the second, if there is one, just fails.
fn bounds(file: &Json, figure: &Figure) -> Vec<Json> {
    let Subject::Service(service) = &figure.subject else { return Vec::new() };
    if file["services"].get(service).is_none() {
        return Vec::new();
    }

    let near = |value: u64| [Some(value), value.checked_sub(1)].into_iter().flatten();
    let time = |nanos: u64| format!("{}ns", nanos.max(1));
    match figure.quantity {
        Quantity::Count(count) if COUNTS_OF_WORK.contains(&figure.name) => near(count)
            .map(|bound| json!({ "of": service, "figure": { "name": figure.name, "at_most": bound } }))
            .collect(),
        Quantity::Time(wait) if figure.name == "waited" && file["services"][service].get("queue").is_some() => {
            near(wait.as_nanos())
                .map(|bound| json!({ "of": service, "waited": { "at_most": time(bound) } }))
                .collect()
        }
        Quantity::Time(wait) if figure.name == "notified_p99" => near(wait.as_nanos())
            .map(|bound| json!({ "of": service, "notified": { "at_least": "99%", "within": time(bound) } }))
            .collect(),
        _ => Vec::new(),
    }
}

fn run(file: &Json, settle: Option<&str>) -> Run {
    let mut file = file.clone();
    if let Some(settle) = settle {
        file["settle"] = json!(settle);
    }
    run_file(&file, file["seed"].as_u64().expect("a seed"))
}

pub fn contradicts(one: Verdict, other: Verdict) -> bool {
    [(one, other), (other, one)].iter().any(|(one, other)| *one == Verdict::Holds && other.class().is_some())
}

/// Checks both laws, and returns whether the system had work left after the default `settle`, and finished it.
fn settle_decides_only_deadlines(file: &Json, long: &str) -> bool {
    let measured = run(file, Some(long));
    let is_quiet = measured.facts.epilogue_events == 0;
    if !is_quiet {
        return false;
    }

    let mut file = file.clone();
    let bounds: Vec<_> = measured.figures.iter().flat_map(|figure| bounds(&file, figure)).collect();
    file["hypothesis"]["always"].as_array_mut().expect("a list").extend(bounds);

    let [default, short, long] = [None, Some("1s"), Some(long)].map(|settle| run(&file, settle));
    assert_eq!(default.digest().value(), short.digest().value());
    assert_eq!(default.checks.len(), long.checks.len());

    for ((default, short), long) in default.checks.iter().zip(&short.checks).zip(&long.checks) {
        let context = |check: &partita::check::Check| {
            format!(
                "{} ({}): {} instead of {}. {}",
                long.name, long.expected, check.observed, long.observed, check.explanation
            )
        };
        assert_eq!(default.verdict, long.verdict, "without `settle`, {}", context(default));

        let is_of_work = ["figure", "waited", "notified"].iter().any(|kind| long.name.starts_with(kind));
        assert!(!is_of_work || !contradicts(short.verdict, long.verdict), "with a short one, {}", context(short));
    }
    default.facts.epilogue_events > 0
}

#[test]
fn the_length_of_settle_decides_nothing_about_slow_work() {
    for_all_from(slow_system, |file| {
        settle_decides_only_deadlines(file, crate::support::by_tier("100s", "600s", "600s"))
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_length_of_settle_decides_nothing_in_a_generated_system() {
    for_a_sample(4, general_system, |file| settle_decides_only_deadlines(file, "100s"));
}
