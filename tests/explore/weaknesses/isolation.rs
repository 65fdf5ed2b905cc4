//! Harm that spreads beyond the requests that meet a fault.

use partita_advice::weaknesses::{Level, Question};
use serde_json::{Value as Json, json};

use super::{assert_bad_share, assert_passes, design, handler};
use crate::support::reviews::{finding, ids, review};

fn with_dependency(call: Json) -> Json {
    design(json!({ "api": handler(1, json!([call])), "extra": handler(1, json!([{ "wait": "1ms" }])) }))
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn shared_workers_spread_a_hang_to_the_reads_of_the_same_client() {
    let mut file = with_dependency(json!({ "by_request": { "writes": [{ "call": "extra" }] } }));
    file["clients"]["users"]["arrivals"] = json!({ "poisson": "100/s" });
    file["clients"]["users"]["operations"] = json!({ "read": 3, "write": 2 });
    file["services"]["api"]["handler"]["max_concurrent"] = json!(10);
    file["services"]["api"]["handler"]["max_waiting"] = json!(0);
    file["services"]["api"]["handler"]["deadlines"] = json!("propagate");

    // 40 writes a second hold a worker for 1s each, and Erlang's formula gives the share that finds all 10 busy.
    let blocked = (1..=10).fold(1.0, |share, workers| 40.0 * share / (f64::from(workers) + 40.0 * share));
    assert_bad_share(&review(&file), "isolation:extra.hang", blocked, 0.1);

    file["services"]["api"]["handler"]["steps"][0]["by_request"]["writes"][0]["guards"] =
        json!([{ "bulkhead": { "max_concurrent": 8 } }]);
    assert_passes(&file, Question::Isolation);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_optional_call_needs_a_timeout_even_if_its_service_has_probes() {
    let mut file = with_dependency(json!({ "call": "extra", "optional": true }));
    assert_bad_share(&review(&file), "isolation:extra.hang", 1.0, 0.0);

    file["services"]["extra"]["handler"]["health"] =
        json!({ "readiness": { "period": "1s", "failure_threshold": 1 } });
    assert_bad_share(&review(&file), "isolation:extra.hang", 1.0, 0.0);

    file["services"]["api"]["handler"]["steps"][0]["guards"] = json!([{ "timeout": "100ms" }]);
    assert_passes(&file, Question::Isolation);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn requests_that_need_a_service_may_fail_with_it() {
    let call = json!({ "call": "extra" });
    for step in
        [&call, &json!({ "chance": { "share": "20%", "then": [call] } }), &json!({ "call": "extra", "times": 3 })]
    {
        assert_passes(&with_dependency(step.clone()), Question::Isolation);
    }

    // A partial answer to a write is no answer.
    let mut file = with_dependency(json!({ "all": [[{ "wait": "1ms" }], [call]] }));
    file["clients"]["users"]["operations"] = json!({ "write": 1 });
    assert_passes(&file, Question::Isolation);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_probe_does_not_make_a_service_needed() {
    let mut file = with_dependency(json!({ "wait": "1ms" }));
    file["services"]["api"]["handler"]["health"] = json!({ "readiness": { "steps": [{ "call": "extra" }] } });
    assert_bad_share(&review(&file), "isolation:extra.down", 1.0, 0.0);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn one_shard_may_fail_only_its_share() {
    let timeout = json!({ "timeout": "200ms" });
    let mut file = with_dependency(json!({ "call": "extra", "guards": [timeout] }));
    file["services"]["extra"] = json!({ "single": {}, "shards": { "count": 4 } });
    assert_passes(&file, Question::Isolation);
    assert_bad_share(&review(&file), "redundancy:extra.single", 0.27, 0.1);

    let breaker = json!({ "circuit_breaker": { "failure_rate": "10%", "window": 20, "open_for": "10s" } });
    file["services"]["api"]["handler"]["steps"][0]["guards"] = json!([breaker, timeout]);
    assert_bad_share(&review(&file), "isolation:extra.shard", 1.0, 0.05);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn more_load_must_not_give_fewer_answers() {
    let mut file = design(json!({ "api": { "handler": { "deadlines": "ignore", "steps": [{ "work": "10ms" }] } } }));
    assert_bad_share(&review(&file), "isolation:load.surge", 1.0, 0.0);

    file["services"]["api"]["handler"]["max_concurrent"] = json!(1);
    file["services"]["api"]["handler"]["max_waiting"] = json!(20);
    assert_passes(&file, Question::Isolation);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_noisy_neighbour_is_a_weakness_if_an_objective_names_its_victim() {
    let mut file = design(
        json!({ "api": { "handler": { "max_concurrent": 1, "max_waiting": 20, "steps": [{ "work": "8ms" }] } } }),
    );
    file["clients"]["crawler"] =
        json!({ "calls": "api", "arrivals": { "poisson": "20/s" }, "operations": { "read": 1 }, "guards": [] });
    assert_eq!(finding(&review(&file), "isolation:crawler.surge").level, Level::Note);

    file["hypothesis"]["always"][0]["of"] = json!("users");
    assert_eq!(finding(&review(&file), "isolation:crawler.surge").level, Level::Weakness);

    file["clients"]["crawler"]["guards"] = json!([{ "rate_limit": { "rate": "35/s", "burst": 10 } }]);
    let limited = review(&file);
    assert_eq!(ids(&limited, Level::Weakness), ["redundancy:api.single"]);
    assert_eq!(ids(&limited, Level::Note), ["isolation:users.surge"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_job_that_shares_the_workers_has_to_end_in_time() {
    let mut file =
        with_dependency(json!({ "by_request": { "reads": [{ "call": "extra" }], "writes": [{ "wait": "10ms" }] } }));
    file["services"]["api"]["handler"]["max_concurrent"] = json!(10);
    file["clients"]["job"] = json!({ "calls": "api", "arrivals": { "batch": { "items": 600 } }, "operations": { "write": 1 }, "timeout": "5s" });
    file["hypothesis"] = json!({ "always": [{ "completion_time": { "at_most": "11s" } }] });
    assert_eq!(finding(&review(&file), "isolation:extra.hang").level, Level::Weakness);

    file["services"]["api"]["handler"]["steps"][0]["by_request"]["reads"][0]["guards"] =
        json!([{ "bulkhead": { "max_concurrent": 8 } }]);
    assert_passes(&file, Question::Isolation);
}
