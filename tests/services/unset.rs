//! A file that sets nothing behaves like ordinary software. Each test also writes the other setting, and gets the other result.

use partita::check::{Class, Verdict};
use partita::host::{Context, Node, Reply, Request, RequestId, Value, View};
use partita::kernel::{Span, Time};
use partita::scenario::{Registry, Run};
use serde_json::{Value as Json, json};

use super::{api, of_client, script, share, unanswered};
use crate::support::{self, CopiesOf, assert_says, check, run_file, try_read};

const UNAVAILABLE: Verdict = Verdict::Refuted(Class::Availability);

/// The client `c` reads from `api` at a constant rate, and expects 99% of its answers.
fn reading(services: Json, rate: &str, duration: &str) -> Json {
    json!({
        "version": 1, "title": "Nothing is set", "duration": duration, "services": services,
        "clients": { "c": { "calls": "api", "arrivals": { "constant": rate }, "operations": { "read": 1 } } },
        "hypothesis": { "always": [{ "availability": { "at_least": "99%" } }] },
    })
}

fn single() -> Json {
    json!({ "api": { "single": {} } })
}

fn cut(at: &str, length: &str) -> Json {
    json!([{ "partition": { "groups": [["c"], ["api-0"]], "at": at, "for": length } }])
}

#[track_caller]
fn assert_verdict(file: &Json, verdict: Verdict) -> Run {
    let run = run_file(file, 1);
    assert_eq!(run.verdict, verdict, "{:?}", run.checks);
    run
}

#[test]
fn a_client_makes_one_attempt() {
    let mut file = reading(api(2, "2ms"), "100/s", "20s");
    file["faults"] =
        json!([{ "errors": { "where": { "all": { "of": "api" } }, "share": "20%", "at": "2s", "for": "16s" } }]);

    // A fifth of 1,600 requests is 320, with a deviation of 16.
    let failed = unanswered(&assert_verdict(&file, UNAVAILABLE));
    assert!((272..=368).contains(&failed), "{failed}");

    // Five attempts all fail for one request in 3,125.
    file["clients"]["c"]["attempts"] = json!(5);
    assert!(unanswered(&assert_verdict(&file, Verdict::Holds)) <= 4);
}

#[test]
fn lost_packets_are_resent() {
    let mut file = reading(api(1, "1ms"), "100/s", "20s");
    file["network"] = json!({ "loss": "1%" });
    file["clients"]["c"]["timeout"] = json!("5s");
    assert_eq!(unanswered(&assert_verdict(&file, Verdict::Holds)), 0);

    // 4,000 packets have 40 losses, with a deviation of 6.3.
    file["network"]["tcp"] = json!(false);
    let failed = unanswered(&assert_verdict(&file, UNAVAILABLE));
    assert!((21..=59).contains(&failed), "{failed}");
}

#[test]
fn a_write_that_a_cut_held_back_arrives_beside_its_retry() {
    // The longer cut lets the first attempt through only at about 14.7 s, after the run has ended.
    for (length, timeout) in [("900ms", "1s"), ("7s", "7s")] {
        let mut file = reading(single(), "1/s", "10s");
        file["clients"]["c"] = json!({
            "calls": "api",
            "operations": { "script": [{ "number": 0, "at": "2100ms", "append": { "key": 0, "element": 1 } }] },
            "guards": [{ "retry": { "attempts": 3, "resend_writes": true } }, { "timeout": timeout }],
        });
        file["faults"] = cut("2s", length);
        file["hypothesis"] = json!({ "always": ["doubled"] });
        assert_eq!(assert_verdict(&file, Verdict::Refuted(Class::Safety)).checks[0].observed, "1 doubled");

        file["network"] = json!({ "tcp": false });
        assert_verdict(&file, Verdict::Holds);
    }
}

#[test]
fn workers_without_a_timeout_hang_with_their_callee() {
    let services = json!({
        "api": { "queue": { "visibility_timeout": "30s" } },
        "mailer": { "handler": { "replicas": 2, "steps": [{ "wait": "10ms" }] } },
        "worker": { "handler": { "from": { "queue": "api", "at_once": 8 }, "steps": [{ "call": "mailer" }] } },
    });
    let mut file = reading(services, "4/min", "12m");
    file["clients"]["c"]["operations"] = json!({ "append": 1 });
    file["faults"] = json!([{ "pause": { "where": ["mailer-0"], "at": "10s", "for": "10m" } }]);
    file["hypothesis"] = json!({ "always": [{ "of": "api", "waiting": { "at_most": 20 } }] });

    // 40 messages arrive during the pause. Every second call hangs, so eight pass before all eight places are taken.
    assert_eq!(assert_verdict(&file, UNAVAILABLE).checks[0].observed, "32");

    file["services"]["worker"]["handler"]["steps"][0]["guards"] = json!([{ "timeout": "60s" }]);
    assert_verdict(&file, Verdict::Holds);
}

#[test]
fn no_limit_ends_a_long_call() {
    let services = json!({
        "api": { "queue": { "visibility_timeout": "5m", "max_receives": 1 } },
        "db": { "single": {} },
        "render": { "handler": { "deadlines": "propagate", "steps": [{ "wait": "90s" }, { "call": "db" }] } },
        "worker": { "handler": { "from": { "queue": "api", "at_once": 20 }, "steps": [{ "call": "render" }] } },
    });
    let mut file = reading(services, "1/s", "20s");
    file["clients"]["c"]["operations"] = json!({ "append": 1 });
    file["hypothesis"] = json!({ "always": ["lost_writes"] });
    assert_verdict(&file, Verdict::Holds);

    file["services"]["worker"]["handler"]["steps"][0]["guards"] = json!([{ "timeout": "60s" }]);
    let run = assert_verdict(&file, Verdict::Refuted(Class::Safety));
    assert!(run.checks[0].observed.starts_with("20 lost"), "{:?}", run.checks);
}

#[test]
fn healing_does_not_hasten_a_retransmission() {
    let mut file = reading(single(), "10/s", "65s");
    file["services"]["api"]["tcp"] = json!({ "multiplexed": true });
    file["faults"] = cut("5s", "60s");

    // The retransmissions come 0.2 * (2^n - 1) s after 5 s: the ninth at about 107 s, which is 42 s after the cut.
    for (within, verdict) in [
        ("2s", Verdict::Refuted(Class::Liveness)),
        ("40s", Verdict::Refuted(Class::Liveness)),
        ("45s", Verdict::Holds),
    ] {
        file["hypothesis"] = json!({ "always": [{ "liveness": { "within": within } }] });
        assert_verdict(&file, verdict);
    }

    file["services"]["api"]["tcp"] = json!(false);
    file["hypothesis"] = json!({ "always": [{ "liveness": { "within": "2s" } }] });
    assert_verdict(&file, Verdict::Holds);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn probes_meet_a_fault_at_a_random_phase() {
    let mut file = reading(api(2, "2ms"), "20/s", "40s");
    file["services"]["api"]["handler"]["health"] =
        json!({ "readiness": { "period": "10s", "failure_threshold": 1 } });
    file["faults"] = json!([{ "pause": { "where": ["api-0"], "at": "9900ms", "for": "25s" } }]);
    file["hypothesis"] = json!({ "always": [{ "availability": { "at_least": "95%" } }] });
    let passes = |file: &Json| (0..100).filter(|&seed| run_file(file, seed).verdict == Verdict::Holds).count();

    // Half of the requests may fail for 4 s. The probe's timeout and the callers take 2 s of that, so it has to come within 2 s of 10.
    let by_chance = passes(&file);
    assert!((8..=32).contains(&by_chance), "{by_chance}");

    file["services"]["api"]["handler"]["health"]["readiness"]["phase"] = json!("even");
    assert_eq!(passes(&file), 100);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_memory_limit_counts_the_objects_of_every_replica() {
    // 50 copies of 4,000 objects need more than 30 MB even at 150 bytes each.
    for (replicas, verdict) in [(50, Verdict::Inconclusive), (2, Verdict::Holds)] {
        let mut file = reading(json!({ "api": { "primary_replica": { "replicas": replicas } } }), "1000/s", "4s");
        file["limits"] = json!({ "memory": "30MB" });
        file["clients"]["c"]["operations"] = json!({ "write": 1 });
        file["clients"]["c"]["keys"] = json!({ "sequential": { "count": 100_000 } });

        let run = assert_verdict(&file, verdict);
        assert_eq!(run.checks.iter().any(|check| check.observed.contains("memory limit")), replicas == 50);
    }
}

#[test]
fn a_client_waits_as_long_as_its_guards() {
    let mut file = reading(api(1, "1ms"), "20/s", "5s");
    file["faults"] = json!([{ "latency": { "links": { "of": ["api-0"] }, "add": "1s", "at": "0s" } }]);
    assert_eq!(unanswered(&assert_verdict(&file, UNAVAILABLE)), 100);

    file["clients"]["c"]["guards"] = json!([{ "timeout": "5s" }]);
    assert_eq!(unanswered(&assert_verdict(&file, Verdict::Holds)), 0);

    file["clients"]["c"]["timeout"] = json!("1s");
    assert_eq!(unanswered(&assert_verdict(&file, UNAVAILABLE)), 100);
}

#[test]
fn a_client_waits_for_all_attempts_of_its_driver() {
    // The client gives up after 1 s, or after three attempts of 2 s and two short pauses.
    for (driver, seconds) in [
        (json!({ "attempts": 3 }), 1),
        (json!({ "attempts": 3, "attempt_timeout": "2s" }), 6),
        (json!({ "attempts": 3, "attempt_timeout": "2s", "timeout": "3s" }), 3),
    ] {
        let mut file = reading(api(1, "1ms"), "1/s", "10s");
        file["faults"] = json!([{ "pause": { "where": ["api-0"], "at": "1ns", "for": "9s" } }]);
        file["clients"]["c"] = driver;
        file["clients"]["c"]["calls"] = json!("api");
        file["clients"]["c"]["operations"] = script("read", &[0]);

        let run = run_file(&file, 1);
        let read = &run.history().operations[0];
        assert_eq!(read.completed.since(read.invoked).as_nanos() / 1_000_000_000, seconds, "{file}");
    }
}

#[test]
fn judged_hits_need_the_number_of_keys() {
    let services = json!({ "db": { "single": {} }, "api": { "cache": { "of": "db", "ttl": "1m", "capacity": 10 } } });
    let mut file = reading(services, "100/s", "20s");
    file["hypothesis"] = json!({ "always": [{ "of": "api", "hits": { "at_least": "99%" } }] });
    assert_says(&try_read(&file).err().expect("an error"), &[r#"this client has no "keys""#]);

    file["clients"]["c"]["keys"] = json!("single");
    assert_verdict(&file, Verdict::Holds);

    // Ten entries serve a tenth of 100 equally popular keys, with a deviation of 0.7%.
    file["clients"]["c"]["keys"] = json!({ "uniform": { "count": 100 } });
    let run = assert_verdict(&file, UNAVAILABLE);
    let percent: f64 = run.checks[0].observed.trim_end_matches('%').parse().unwrap();
    assert!((8.0..12.0).contains(&percent), "{percent}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_handler_works_for_callers_that_have_left() {
    let mut file = reading(json!({ "api": { "handler": { "steps": [{ "work": "10ms" }] } } }), "80/s", "60s");
    file["faults"] = json!([{ "surge": { "where": ["c"], "factor": 3, "at": "5s", "for": "10s" } }]);
    file["hypothesis"] = json!({ "after": { "within": "10s", "hold": [{ "availability": { "at_least": "99%" } }] } });

    // The surge leaves 1,400 requests. At 20 a second, 500 are still left at the end, which is a wait of 5 s.
    let run = assert_verdict(&file, UNAVAILABLE);
    assert!(run.checks[0].observed.starts_with("0% "), "{:?}", run.checks);

    file["services"]["api"]["handler"]["deadlines"] = json!("propagate");
    assert_verdict(&file, Verdict::Holds);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn each_miss_of_a_cache_asks_the_store() {
    let steps = json!([{ "wait": "300ms" }, { "call": "disk" }]);
    let services = json!({
        "db": { "handler": { "max_concurrent": 10, "max_waiting": 0, "steps": steps } },
        "disk": { "single": {} },
        "memo": { "cache": { "ttl": "2s" } },
        "api": { "handler": { "replicas": 4, "steps": [{ "call": "db", "cache": "memo" }] } },
    });
    let mut file = reading(services, "300/s", "20s");

    // About 90 requests miss in each of nine rounds, and the store admits ten of them. That leaves 88% of 6,000.
    let answered = share(&assert_verdict(&file, UNAVAILABLE), "availability", &of_client());
    assert!((0.87..0.90).contains(&answered), "{answered}");

    file["services"]["memo"]["cache"]["coalesce"] = json!(true);
    assert_eq!(unanswered(&assert_verdict(&file, Verdict::Holds)), 0);
}

#[test]
fn a_store_that_shows_its_objects_gets_no_final_reads() {
    let mut file = reading(json!({ "api": { "majority_register": { "replicas": 3 } } }), "1/s", "3s");
    file["clients"]["c"] = json!({ "calls": "api", "operations": script("write", &[1_000]), "prefer": "api-0" });
    file["faults"] = json!([{ "crash": { "where": ["api-2"], "at": "500ms", "for": "1s" } }]);
    file["hypothesis"] = json!({ "always": ["convergence"] });

    // A read would repair the replica that has missed the write.
    let run = assert_verdict(&file, Verdict::Refuted(Class::Safety));
    assert_eq!(run.history().operations.len(), 1);

    file["final_reads"] = json!(true);
    assert!(run_file(&file, 1).history().operations.len() > 1);
}

/// A register that keeps its value only in memory.
#[derive(Clone, Default)]
struct Register {
    value: Value,
    shows_value: bool,
}

impl Node for Register {
    type Message = std::convert::Infallible;
    type Timer = ();

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        if let Request::Write { value, .. } = request {
            self.value = value.clone();
            cx.reply(id, Reply::Ok(Value::Nil));
        } else {
            cx.reply(id, Reply::Ok(self.value.clone()));
        }
    }

    fn observe(&self, view: &mut View) {
        if !self.shows_value {
            view.hides_objects();
        } else if self.value != Value::Nil {
            view.entry(partita::host::Key(0), 1, self.value.clone());
        }
    }
}

fn run_register(file: &Json, shows_value: bool) -> Run {
    let kind = Register { value: Value::Nil, shows_value };
    let registry = Registry::standard().with("register", "A register.", 1..=1, move |_| Some(CopiesOf(kind.clone())));
    support::run(&support::read_with(file, &registry), 1)
}

fn one_write(service: Json, faults: Json) -> Json {
    let write = json!({ "number": 0, "at": "1s", "write": { "key": 0, "value": 7 } });
    json!({
        "version": 1, "title": "One write", "duration": "3s", "services": { "api": service }, "faults": faults,
        "clients": { "c": { "calls": "api", "operations": { "script": [write] } } },
        "hypothesis": { "always": ["lost_writes"] },
    })
}

fn restart() -> Json {
    json!([{ "restart": { "where": ["api-0"], "at": "2s" } }])
}

#[test]
fn an_own_store_gets_final_reads_only_if_it_hides_its_objects() {
    let healthy = one_write(json!({ "register": {} }), json!([]));
    for (shows_value, operations) in [(false, 2), (true, 1)] {
        let run = run_register(&healthy, shows_value);
        assert_eq!((run.verdict, run.history().operations.len()), (Verdict::Holds, operations), "{:?}", run.checks);
    }

    let mut restarted = one_write(json!({ "register": {} }), restart());
    for shows_value in [false, true] {
        assert_eq!(run_register(&restarted, shows_value).verdict, Verdict::Refuted(Class::Safety));
    }

    restarted["final_reads"] = json!(false);
    assert_eq!(run_register(&restarted, false).verdict, Verdict::Inconclusive);
}

#[test]
fn final_reads_wait_for_a_pending_retransmission() {
    let mut file = one_write(json!({ "register": {} }), cut("2s", "8s"));
    file["duration"] = json!("10s");
    let late_write = json!({ "number": 1, "at": "2100ms", "write": { "key": 0, "value": 8 } });
    file["clients"]["c"]["operations"]["script"].as_array_mut().unwrap().push(late_write);

    // The sixth retransmission comes 0.2 * 63 s after the write, and is the first after the cut.
    let run = run_register(&file, false);
    let read = run.history().operations.last().unwrap();
    assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
    assert_eq!(read.outcome, partita::load::Outcome::Ok(Value::Int(8)));
    assert!(read.invoked > Time::ZERO + Span::from_millis(14_700), "{read:?}");
}

#[test]
fn a_disk_that_is_not_persistent_loses_synced_writes() {
    let mut file = one_write(json!({ "single": {} }), restart());
    assert_verdict(&file, Verdict::Holds);

    file["services"]["api"]["host"] = json!({ "disk": { "persistent": false } });
    let run = assert_verdict(&file, Verdict::Refuted(Class::Safety));
    assert!(check(&run, "lost_writes").observed.starts_with("1 lost"), "{:?}", run.checks);

    file["faults"] = json!([]);
    assert_verdict(&file, Verdict::Holds);
}

#[test]
fn zones_are_close_unless_their_matrix_has_a_hole() {
    let mut file = reading(json!({ "api": { "raft": { "replicas": 3 } } }), "600/s", "4s");
    file["warm_up"] = json!("2s");
    file["hosts"] = json!({ "zones": { "a": {}, "b": {}, "c": {} }, "placement": { "api": ["a", "b", "c"] } });
    file["hypothesis"] = json!({ "always": [{ "latency": { "at_most": "20ms" } }] });
    assert_verdict(&file, Verdict::Holds);

    file["network"] = json!({ "between": [pair("a", "b"), pair("a", "c")] });
    assert_says(&try_read(&file).err().expect("an error"), &[r#""b" and "c""#]);

    let mut with_default = file.clone();
    with_default["network"]["latency"] = json!("1ms");
    assert!(try_read(&with_default).is_ok());

    // A read needs a round trip of 80 ms to a second replica.
    file["network"]["between"].as_array_mut().unwrap().push(pair("b", "c"));
    assert_verdict(&file, Verdict::Refuted(Class::Latency));
}

fn pair(first: &str, second: &str) -> Json {
    json!({ "zones": [first, second], "latency": "40ms" })
}
