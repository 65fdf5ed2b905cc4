//! The work that a load causes counts however long after `duration` it is done. The expected values follow from arithmetic.

use partita::scenario::Run;
use partita_check::{Quantity, Subject, Verdict};
use partita_kernel::Span;
use serde_json::{Value as Json, json};

use crate::support::{check, figure, run_file};

/// Returns a file in which a client sends jobs at a constant rate to the queue `jobs`, for the whole of `duration`.
fn with_jobs(rate: &str, duration: &str, services: Json, expectations: Json) -> Json {
    let client = json!({ "calls": "jobs", "arrivals": { "constant": rate }, "operations": { "append": 1 } });
    json!({
        "version": 1, "title": "Jobs", "duration": duration, "services": services, "clients": { "app": client },
        "hypothesis": { "always": expectations },
    })
}

/// Like [`with_jobs`], for a burst of ten seconds. A schedule ends it, so it is no overload.
fn with_burst(rate: &str, services: Json, expectations: Json) -> Json {
    let mut file = with_jobs(rate, "10s", services, expectations);
    let rates = json!([{ "at": "0s", "rate": rate }, { "at": "9.999s", "rate": "0/s" }]);
    file["clients"]["app"]["arrivals"] = json!({ "schedule": { "rates": rates, "spacing": "constant" } });
    file
}

fn worker(at_once: u32, steps: Json) -> Json {
    json!({ "handler": { "from": { "queue": "jobs", "at_once": at_once }, "steps": steps } })
}

fn of_service(run: &Run, name: &str, service: &str) -> Quantity {
    figure(run, name, &Subject::Service(service.to_owned())).expect("a figure")
}

fn percent(quantity: Quantity) -> f64 {
    let Quantity::Share(share) = quantity else { panic!("{quantity:?} is no share") };
    share as f64 / 1e7
}

#[test]
fn an_autoscaler_adds_workers_after_the_load() {
    let mut workers = worker(1, json!([{ "wait": "5s" }]));
    workers["handler"]["replicas"] = json!(10);
    workers["scale"] = json!({ "min": 1, "target": { "messages": 5 } });
    let services = json!({ "jobs": { "queue": { "visibility_timeout": "1m" } }, "workers": workers });
    let run = run_file(&with_burst("20/s", services, json!([{ "of": "jobs", "waited": { "at_most": "5m" } }])), 1);

    // One worker needs 1,000 s for the 200 jobs, and ten need 100 s.
    assert_eq!(run.verdict, Verdict::Holds);
    assert_eq!(of_service(&run, "most_replicas", "workers"), Quantity::Count(10));
}

#[test]
fn an_autoscaler_kills_long_jobs_after_the_load() {
    let mut workers = worker(1, json!([{ "wait": "10m" }, { "call": "db" }]));
    workers["handler"]["replicas"] = json!(4);
    workers["scale"] = json!({ "min": 1, "initial": 4, "target": { "busy": "70%" }, "drain": {} });
    workers["host"] = json!({ "cpu": "10us" });
    let queue = json!({ "queue": { "visibility_timeout": "20m", "max_receives": 1 } });
    let services = json!({ "jobs": queue, "db": { "single": {} }, "workers": workers });
    let mut file = with_jobs("1/s", "4s", services, json!(["lost_writes"]));

    // Waiting needs no core, so only the last of the four workers stays.
    assert_eq!(of_service(&run_file(&file, 1), "lost_writes", "jobs"), Quantity::Count(3));

    file["services"]["workers"]["scale"]["drain"]["grace"] = json!("11m");
    assert_eq!(run_file(&file, 1).verdict, Verdict::Holds);
}

#[test]
fn the_calls_of_workers_count_until_the_backlog_is_gone() {
    let limit = json!([{ "rate_limit": { "rate": "1/s", "burst": 250 } }]);
    let services = json!({
        "jobs": { "queue": {} },
        "mailer": { "handler": { "steps": [{ "wait": "1ms" }], "guards": limit } },
        "workers": worker(1, json!([{ "wait": "100ms" }, { "call": "mailer", "optional": true }])),
    });
    let bound = json!({ "of": "mailer", "availability": { "at_least": "99%" } });

    // The 2,000 jobs take 104 ms each, in which the mailer admits 250 + 208 calls. Probes for liveness must not hide that.
    for expectations in [json!([bound]), json!([bound, { "liveness": { "within": "5s" } }])] {
        let run = run_file(&with_jobs("100/s", "20s", services.clone(), expectations), 1);
        assert!((22.0..24.0).contains(&percent(of_service(&run, "availability", "mailer"))));
        assert!(run.checks[0].verdict.class().is_some());
    }
}

#[test]
fn the_cores_of_a_service_count_until_its_own_last_work() {
    let mut services = json!({
        "jobs": { "queue": { "visibility_timeout": "10m" } },
        "encoder": { "handler": { "steps": [{ "work": "1s" }] } },
        "workers": worker(40, json!([{ "wait": "19s" }, { "call": "encoder" }, { "wait": "5m" }])),
    });
    let expectations = json!([{ "of": "encoder", "busy": { "at_most": "50%" } }]);

    // It computes for 40 s from 19 s on, and the workers' five minutes afterwards do not dilute that.
    let run = run_file(&with_jobs("2/s", "20s", services.clone(), expectations.clone()), 1);
    assert!((66.0..69.0).contains(&percent(of_service(&run, "busy", "encoder"))));
    assert!(run.verdict.class().is_some());

    // Nor does its own tail dilute the 80% of a service that is busy under the load.
    services["encoder"]["handler"]["steps"] = json!([{ "work": "400ms" }, { "wait": "1m" }]);
    services["workers"] = worker(40, json!([{ "call": "encoder" }]));
    let run = run_file(&with_jobs("2/s", "20s", services, expectations), 1);
    assert!((78.0..81.0).contains(&percent(of_service(&run, "busy", "encoder"))));
}

fn with_api(steps: Json, timeout: &str, faults: Json) -> Json {
    let client = json!({ "calls": "api", "arrivals": { "constant": "10/s" }, "operations": { "read": 1 }, "timeout": timeout });
    json!({
        "version": 1, "title": "Outages", "duration": "10s", "services": { "api": { "handler": { "steps": steps } } },
        "clients": { "app": client }, "faults": faults, "only_measures": true,
    })
}

fn time_of(run: &Run, name: &str) -> Span {
    let Some(Quantity::Time(time)) = figure(run, name, &Subject::Run) else { panic!("{name} is no time") };
    time
}

#[test]
fn a_late_timeout_of_an_early_request_is_no_missing_recovery() {
    let crash = json!([{ "crash": { "where": ["api-0"], "at": "3s", "for": "2s", "silent": true } }]);
    let mut file = with_api(json!([{ "wait": "2ms" }]), "5s", crash);
    file["network"] = json!({ "tcp": false });

    // The last lost request is due just before the restart, and times out 5 s later.
    let recovery = time_of(&run_file(&file, 1), "recovered_after");
    assert!((Span::from_millis(4_800)..=Span::from_secs(5)).contains(&recovery), "{recovery}");
}

#[test]
fn an_outage_needs_an_operation_that_is_due() {
    let hang = json!([{ "pause": { "where": ["api-0"], "at": "7s" } }]);
    let outage = time_of(&run_file(&with_api(json!([{ "wait": "2ms" }]), "2s", hang), 1), "longest_outage");
    assert!((Span::from_millis(4_700)..=Span::from_secs(5)).contains(&outage), "{outage}");

    // A request takes 8 s, but the next one is answered after 100 ms, and no other is due meanwhile.
    let endpoints = json!({ "quick": [{ "wait": "2ms" }], "slow": [{ "wait": "8s" }] });
    let mut file = with_api(json!([]), "30s", json!([]));
    file["services"]["api"]["handler"] = json!({ "steps": [{ "by_endpoint": endpoints }] });
    file["clients"]["app"]["operations"] = json!({ "script": [
        { "number": 0, "at": "9s", "read": { "key": 0 }, "endpoint": "slow" },
        { "number": 1, "at": "9100ms", "read": { "key": 0 }, "endpoint": "quick" },
    ] });
    file["clients"]["app"].as_object_mut().expect("a client").remove("arrivals");
    assert!(time_of(&run_file(&file, 1), "longest_outage") < Span::from_millis(110));
}

/// Returns a file in which `api` stores an order and queues its mail, and a crash hits a worker that holds 20 jobs of a second each.
fn with_mails(acknowledge: &str) -> Json {
    let mut workers = worker(30, json!([{ "wait": "1s" }, { "call": "mailer" }]));
    workers["handler"]["from"]["acknowledge"] = json!(acknowledge);
    let services = json!({
        "api": { "handler": { "steps": [{ "call": "db" }, { "call": "jobs" }] } }, "db": { "single": {} },
        "jobs": { "queue": {} }, "mailer": { "handler": { "steps": [{ "wait": "10ms" }] } }, "workers": workers,
    });

    let mut file = with_jobs("20/s", "20s", services, json!(["lost_writes"]));
    file["clients"]["app"]["calls"] = json!("api");
    file["faults"] = json!([{ "crash": { "where": ["workers-0"], "at": "5s", "for": "2s" } }]);
    file
}

#[test]
fn a_job_that_no_store_shows_is_lost_with_its_worker() {
    for entrance in ["api", "jobs"] {
        let [mut early, mut late] = ["before", "after"].map(with_mails);
        early["clients"]["app"]["calls"] = json!(entrance);
        late["clients"]["app"]["calls"] = json!(entrance);

        let run = run_file(&early, 1);
        let losses = check(&run, "lost_writes");
        assert_eq!(losses.observed, "20 lost writes");
        assert!(losses.explanation.contains("was never completed"), "{}", losses.explanation);
        assert_eq!(run_file(&late, 1).verdict, Verdict::Holds);
    }
}

#[test]
fn a_job_is_done_once_its_last_call_is_answered() {
    let mut file = with_mails("before");
    file["services"]["workers"]["handler"]["steps"] = json!([{ "call": "mailer" }, { "wait": "1s" }]);
    assert_eq!(run_file(&file, 1).verdict, Verdict::Holds);
}

#[test]
fn a_write_that_two_of_its_destinations_lack_counts_once() {
    let mut file = with_mails("before");
    file["services"]["archive"] = json!({ "single": {} });
    file["services"]["workers"]["handler"]["steps"] =
        json!([{ "wait": "1s" }, { "call": "archive" }, { "call": "mailer" }]);
    assert_eq!(check(&run_file(&file, 1), "lost_writes").observed, "20 lost writes");
}

#[test]
fn work_beyond_an_hour_is_named_with_a_way_to_follow_it() {
    let services = json!({ "jobs": { "queue": { "visibility_timeout": "2m" } }, "workers": worker(1, json!([{ "wait": "1m" }])) });
    let mut file = with_burst("9/s", services, json!([{ "of": "jobs", "waited": { "at_most": "2h" } }]));

    let run = run_file(&file, 1);
    assert_eq!(run.verdict, Verdict::Inconclusive);
    let note = run.notes.iter().find(|note| note.contains("limit of an hour")).expect("a note");
    assert!(note.contains("30 messages in \"jobs\"") && note.contains("\"settle\": \"2h\""), "{note}");

    file["settle"] = json!("2h");
    file["settle_is_deadline"] = json!(false);
    assert_eq!(run_file(&file, 1).verdict, Verdict::Holds);
}

#[test]
fn a_copy_that_ages_until_the_end_of_the_load_leaves_its_bound_untested() {
    let client = json!({
        "calls": "store", "arrivals": { "poisson": "40/s" }, "operations": { "read": 4, "write": 1 },
        "keys": { "uniform": { "count": 10 } }, "reads": "replicas",
    });
    let mut file = json!({
        "version": 1, "title": "A replica is cut off", "duration": "15s", "clients": { "readers": client },
        "services": { "store": { "primary_replica": { "replicas": 3 } } },
        "faults": [{ "partition": { "groups": [["store-0", "store-1"], ["store-2"]], "at": "1s" } }],
        "hypothesis": { "always": [{ "age": { "at_most": "1m" } }] },
    });
    assert_eq!(run_file(&file, 1).verdict, Verdict::Inconclusive);

    file["faults"][0]["partition"]["for"] = json!("12s");
    assert_eq!(run_file(&file, 1).verdict, Verdict::Holds);
}

#[test]
fn a_fault_keeps_its_written_length_while_it_meets_a_backlog() {
    let services = json!({
        "jobs": { "queue": { "visibility_timeout": "30s", "max_receives": 3 } },
        "partner": { "handler": { "steps": [] } }, "workers": worker(1, json!([{ "call": "partner" }])),
    });
    let mut file = with_jobs("2/s", "10s", services, json!(["lost_writes"]));
    let mut verdict = |lasts: &str, duration: &str| {
        file["faults"] = json!([{ "errors": { "where": ["partner-0"], "at": "2s", "for": lasts } }]);
        file["duration"] = json!(duration);
        run_file(&file, 1).verdict
    };

    // Three deliveries are used up after a minute.
    for duration in ["10s", "302s"] {
        assert!(verdict("5m", duration).class().is_some(), "{duration}");
        assert_eq!(verdict("40s", duration), Verdict::Holds, "{duration}");
    }
    assert_eq!(verdict("8s", "10s"), Verdict::Holds);

    // The third delivery comes after 80 minutes, which is beyond the limit of an hour.
    file["services"]["jobs"]["queue"]["visibility_timeout"] = json!("40m");
    file["faults"][0]["errors"]["for"] = json!("2h");
    assert_eq!(run_file(&file, 1).verdict, Verdict::Inconclusive);
}

#[test]
fn an_older_backlog_without_arrivals_is_no_recovery() {
    let services = json!({ "jobs": { "queue": {} }, "workers": worker(1, json!([{ "wait": "1s" }])) });
    let verdict = |within: &str| {
        let mut file = with_jobs("10/s", "200s", services.clone(), json!([]));
        file["clients"]["app"]["arrivals"] = json!({ "schedule": { "spacing": "constant", "rates": [{ "at": "0s", "rate": "10/s" }, { "at": "10s", "rate": "0/s" }] } });
        file["faults"] = json!([{ "crash": { "where": ["workers-0"], "at": "2s", "for": "8s" } }]);
        file["hypothesis"] =
            json!({ "after": { "within": within, "hold": [{ "of": "jobs", "waited": { "at_most": "5s" } }] } });
        run_file(&file, 1).verdict
    };

    // The worker returns at 10 s, and needs 100 s for the burst.
    assert_eq!(verdict("20s"), Verdict::Inconclusive);
    assert_eq!(verdict("150s"), Verdict::Holds);
}

#[test]
fn doubled_does_not_hold_while_jobs_are_open_at_the_limit() {
    let mut workers = worker(4, json!([{ "wait": "20m" }, { "call": "db" }]));
    workers["handler"]["max_concurrent"] = json!(1);
    let services =
        json!({ "jobs": { "queue": { "visibility_timeout": "70m" } }, "workers": workers, "db": { "single": {} } });
    let mut file = with_jobs("2/s", "2s", services, json!([{ "of": "jobs", "doubled": {} }]));

    // The fourth job is prefetched at once and done after 80 minutes, so it is delivered again.
    assert_eq!(run_file(&file, 1).verdict, Verdict::Inconclusive);
    file["settle"] = json!("3h");
    assert!(run_file(&file, 1).verdict.class().is_some());
}

/// The mailer is down for 3 of 20 seconds. The jobs never finish, and call it with success for as long as anyone watches.
#[test]
fn work_that_never_ends_does_not_dilute_the_failures_of_a_service() {
    let mail = json!({ "call": "mailer", "optional": true, "guards": [{ "timeout": "100ms" }] });
    let services = json!({
        "api": { "queue": { "visibility_timeout": "1s" } }, "mailer": { "handler": { "steps": [{ "wait": "1ms" }] } },
        "workers": { "handler": { "from": { "queue": "api", "at_once": 50 }, "steps": [mail, "fail"] } },
    });
    for (limit, is_refuted) in [("95%", true), ("70%", false)] {
        let parts = json!({
            "duration": "20s", "clients": { "arrivals": { "constant": "10/s" }, "operations": { "append": 1 } },
            "faults": [{ "crash": { "where": { "all": { "of": "mailer" } }, "at": "10s", "for": "3s" } }],
            "hypothesis": { "always": [{ "of": "mailer", "availability": { "at_least": limit } }] },
        });
        assert_eq!(super::run(&services, &parts).checks[0].finding.is_refuted(), is_refuted, "{limit}");
    }
}
