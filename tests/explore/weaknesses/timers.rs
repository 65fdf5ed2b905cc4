//! A fault lasts as long as the design waits.

use partita::kernel::Span;
use partita::scenario::Registry;
use partita_advice::weaknesses::{Answer, Harm, Level, Mode, Question, Stage, WeaknessSearch};
use partita_explore::Pool;
use serde_json::json;

use super::{assert_bad_share, assert_passes, design, handler, kept_design};
use crate::support::reviews::{finding, ids, review};
use crate::support::{by_tier, document, read};

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn harm_that_follows_a_long_timer_is_found_and_its_repair_passes() {
    let bulkhead = json!([{ "call": "ledger", "guards": [{ "bulkhead": { "max_concurrent": 150 } }] }]);
    let fenced =
        json!({ "replicas": 3, "failover": { "after": "120s", "fence": true }, "wait_for": { "replicas": 1 } });

    let cases = [
        ("resend-30s", "data:db.doubled", "/services/api/handler/steps/0/guards/0/retry/resend_writes", json!(false)),
        ("threads-30s", "isolation:ledger.hang", "/services/api/handler/steps/0/by_endpoint/pay", bulkhead),
        ("storm-30s", "recovery:api.overload", "/clients/users/guards/0/retry/attempts", json!(1)),
        ("failover-120s", "data:api.lost", "/services/api/primary_replica", fenced),
    ];
    for (name, id, setting, repair) in cases.into_iter().take(by_tier(2, 2, 4)) {
        let mut file = kept_design(name);
        let found = finding(&review(&file), id).clone();
        assert_eq!(found.level, Level::Weakness, "{name}");

        *file.pointer_mut(setting).expect("a setting") = repair;
        assert_passes(&file, found.id.question);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn harm_that_comes_in_waves_is_judged_over_a_whole_wave() {
    // Four calls a second would hold 240 workers until their timeouts of 60s. There are 120, so all are taken for half of the time.
    assert_bad_share(&review(&kept_design("slow-leak")), "isolation:printer.hang", 0.5, 0.1);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_design_gets_the_time_that_its_timers_need() {
    // Each return of the hung replica costs a third of the requests for 30s, which is 3% of a cycle of 330s.
    let mut file = kept_design("eject-30s");
    file["hypothesis"]["always"][0]["availability"]["at_least"] = json!("95%");
    let ejecting = review(&file);
    assert_eq!(ids(&ejecting, Level::Weakness), [""; 0]);

    // A third of the requests fails until the first ones have timed out.
    let Harm::Transition { outage, .. } = finding(&ejecting, "redundancy:api.transition").harm else { panic!() };
    assert!((Span::from_secs(9)..Span::from_secs(11)).contains(&outage), "{outage}");

    assert_passes(&kept_design("patient"), Question::Recovery);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_timer_beyond_the_budget_leaves_the_answer_unclear() {
    let mut file = design(json!({ "api": handler(1, json!([{ "wait": "1ms" }])) }));
    file["clients"]["users"]["arrivals"] = json!({ "constant": "10/s" });
    file["clients"]["users"]["timeout"] = json!("9m");
    let search = WeaknessSearch::new(&document(&file), &Registry::standard(), &read(&file), 1, 40_000);
    let review = search.run(&Pool::new(1, [], || false), &[], |_| ());

    // A crash is refused at once, and so needs no long stage.
    let missing = review.experiments.iter().filter(|report| report.is_missing());
    assert_eq!(
        Vec::from_iter(missing.map(|it| (it.experiment.mode, it.experiment.stage))),
        [(Mode::Hang, Stage::Long), (Mode::Cut, Stage::Long)]
    );
    assert_eq!(review.answer(Question::Recovery), Answer::Unclear);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hang_leaves_half_a_write_only_if_the_call_has_a_timeout() {
    let mut file = kept_design("resend-30s");
    file["services"]["api"]["handler"]["steps"][0]["guards"] = json!([]);
    file["services"]["api"]["handler"]["steps"].as_array_mut().expect("steps").push(json!({ "call": "index" }));
    file["services"]["index"] = json!({ "single": {} });

    // A reset leaves half a write in any case. A hang does so only if the call gives up.
    let is_blamed_on_hang = |file: &serde_json::Value| {
        let review = review(file);
        finding(&review, "data:db.inconsistent")
            .triggers
            .iter()
            .any(|&it| review.experiments[it].experiment.mode == Mode::Hang)
    };
    assert!(!is_blamed_on_hang(&file));

    file["services"]["api"]["handler"]["steps"][0]["guards"] = json!([{ "timeout": "60s" }]);
    assert!(is_blamed_on_hang(&file));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_cut_of_calls_retransmits() {
    // The real shop has recovered 3s after such a cut. The call gets a timeout, since a dead connection would hold it for good.
    let mut design = kept_design("cut-cache");
    design["services"]["app"]["handler"]["steps"][1]["guards"] = json!([{ "timeout": "60s" }]);
    let review = review(&design);
    assert_eq!(review.answer(Question::Recovery), Answer::Yes, "{:?}", ids(&review, Level::Weakness));
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn an_ejection_and_a_shortage_of_workers_get_a_paragraph_each() {
    assert_eq!(finding(&review(&kept_design("nginx-shop")), "isolation:app.resets").merged_into, None);
}

#[test]
fn a_hung_replica_is_judged_until_it_has_returned_from_its_ejection() {
    let design = |timeout: &str| {
        let ejection = json!({ "consecutive_failures": 5, "ejected_for": "30s", "max_ejected": 0.1 });
        let client = json!({
            "calls": "api", "arrivals": { "poisson": "100/s" }, "operations": { "read": 1 },
            "guards": [{ "timeout": timeout }], "balance": { "outlier_detection": ejection },
        });
        json!({
            "version": 1, "title": "Ten replicas", "duration": "60s", "clients": { "proxy": client },
            "services": { "api": { "handler": { "replicas": 10, "steps": [{ "work": "10ms" }] } } },
            "hypothesis": { "always": [{ "availability": { "at_least": "99%" } }] },
        })
    };

    // Each return costs a tenth of the requests for one timeout: 3% of a cycle with 15 s, and 0.3% with 500 ms.
    assert_eq!(ids(&review(&design("15s")), Level::Weakness).len(), 1);
    assert_eq!(ids(&review(&design("500ms")), Level::Weakness), [""; 0]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_autoscaler_is_sized_after_its_longest_job() {
    let steps = json!([{ "wait": "3m" }, { "call": "db" }]);
    let workers = json!({
        "handler": { "replicas": 40, "from": { "queue": "jobs", "at_once": 1 }, "steps": steps },
        "scale": { "min": 1, "initial": 24, "target": { "messages": 1 } },
    });
    let review = review(&json!({
        "version": 1, "title": "Long jobs", "duration": "30m",
        "services": { "jobs": { "queue": { "visibility_timeout": "10m" } }, "db": { "single": {} }, "workers": workers },
        "clients": { "app": { "calls": "jobs", "arrivals": { "constant": "6/min" }, "operations": { "append": 1 } } },
        "hypothesis": { "before": [{ "of": "jobs", "waited": { "at_most": "5s" } }] },
    }));

    // By Little's law, 18 jobs are in progress. The first 30 s show only 3.
    assert!(!ids(&review, Level::Weakness).iter().any(|id| id.contains("no_fault")));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hang_lasts_until_calls_without_a_timeout_have_taken_all_threads() {
    let design = |guards: serde_json::Value| {
        let steps = json!({ "home": [{ "call": "recs", "guards": guards }], "play": [{ "wait": "10ms" }] });
        let endpoints = json!({ "home": { "read": 1 }, "play": { "read": 1 } });
        json!({
            "version": 1, "title": "A light load", "duration": "60s", "only_measures": true,
            "services": {
                "recs": { "handler": { "steps": [{ "wait": "20ms" }] } },
                "api": { "handler": { "replicas": 2, "max_concurrent": 200, "steps": [{ "by_endpoint": steps }] } },
            },
            "clients": { "users": { "calls": "api", "arrivals": { "poisson": "1/s" }, "endpoints": endpoints } },
        })
    };
    let spreads = |guards| ids(&review(&design(guards)), Level::Weakness).contains(&"isolation:recs.hang".to_owned());

    // One call in two seconds needs 800 s for the 400 threads.
    assert!(spreads(json!([])));
    assert!(!spreads(json!([{ "timeout": "500ms" }])));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_outage_lasts_until_a_batch_outlasts_max_poll() {
    let design = |batch: u32| {
        let from = json!({ "topic": "events", "group": "all", "batch": batch });
        json!({
            "version": 1, "title": "Slow messages", "duration": "10m",
            "services": {
                "events": { "topic": { "partitions": 1 } },
                "consumer": { "handler": { "from": from, "steps": [{ "wait": "1s" }] } },
            },
            "clients": { "app": { "calls": "events", "arrivals": { "constant": "30/min" }, "operations": { "write": 1 } } },
            "hypothesis": { "after": { "within": "10m", "hold": [{ "of": "consumer", "lag": { "at_most": 100 } }] } },
        })
    };
    let stalls =
        |batch| ids(&review(&design(batch)), Level::Weakness).iter().any(|id| id.starts_with("recovery:consumer"));

    // A backlog of more than 300 messages never gets its commit.
    assert!(stalls(500));
    assert!(!stalls(100));
}
