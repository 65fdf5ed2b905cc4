//! The file's own faults, harm from bad requests, and harm until a breaker opens.

use partita::kernel::Span;
use partita_advice::weaknesses::{Answer, Level, Mode, Question, Review};
use serde_json::{Value as Json, json};

use super::{assert_bad_share, design, handler, kept_design};
use crate::support::reviews::{finding, review};

#[track_caller]
pub(super) fn assert_fails(file: &Json, id: &str) -> Review {
    let review = review(file);
    assert_eq!(finding(&review, id).level, Level::Weakness);
    review
}

#[track_caller]
fn assert_survives(file: &Json, mode: Mode, question: Question) {
    let review = review(file);
    assert!(review.experiments.iter().any(|it| it.experiment.mode == mode && it.questions.contains(&question)));
    assert_eq!(
        review.answer(question),
        Answer::Yes,
        "{:?}",
        review.findings.iter().map(|it| &it.id).collect::<Vec<_>>()
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_files_own_peak_is_an_experiment() {
    let mut file = kept_design("stated-peak");
    assert_fails(&file, "health:design.own_faults");

    // One replica cannot carry the usual load either, until the autoscaler has added more.
    let mut cold = file.clone();
    cold["services"]["ticket"]["scale"] = json!({ "min": 1 });
    assert_eq!(finding(&review(&cold), "health:design.own_faults").level, Level::Unclear);

    file["services"]["ticket"]["handler"]["replicas"] = json!(10);
    assert_survives(&file, Mode::OwnFaults, Question::Health);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_spares_of_a_rollout_do_not_count_as_replicas() {
    let mut file = design(json!({ "api": handler(1, json!([{ "call": "db" }])), "db": { "single": {} } }));
    file["faults"] = json!([{ "rolling_restart": { "where": { "all": { "of": "api" } }, "at": "2s", "drain": {}, "max_surge": 1 } }]);

    assert_survives(&file, Mode::OwnFaults, Question::Health);
    assert_eq!(review(&file).facts.services[1].nodes, 1..2);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn one_slow_endpoint_must_not_take_a_shared_pool() {
    assert_fails(&kept_design("one-slow-query"), "isolation:db.slow_endpoint");
    let mut file = kept_design("two-queries");
    assert_fails(&file, "isolation:atlas.slow_endpoint");

    // Ten routes a second need less than one of the eight places for one attempt, but ten for twenty attempts.
    let mut retrying = file.clone();
    let retry = json!({ "retry": { "attempts": 20, "backoff": { "initial": "1ms", "max": "1ms" } } });
    retrying["services"]["maps"]["handler"]["steps"] = json!([{ "call": "atlas", "guards": [{ "bulkhead": { "max_concurrent": 8 } }, retry, { "timeout": "50ms" }] }]);
    assert_eq!(finding(&review(&retrying), "isolation:atlas.slow_endpoint").level, Level::Weakness);

    let steps = &mut file["services"]["maps"]["handler"]["steps"];
    *steps = json!([{ "by_endpoint": { "tile": steps, "route": steps } }]);
    file["network"] = json!({ "fifo": true });
    assert_survives(&file, Mode::SlowEndpoint, Question::Isolation);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn one_client_must_not_exhaust_a_shared_limit() {
    assert_fails(&kept_design("shared-limit"), "isolation:script.surge");

    // At 150% of the limit, a third of all requests is refused.
    let mut file = kept_design("two-senders");
    assert_bad_share(&assert_fails(&file, "isolation:digest.surge"), "isolation:digest.surge", 0.33, 0.12);

    for client in ["digest", "alarms"] {
        file["clients"][client]["guards"] = json!([{ "rate_limit": { "rate": "80/s" } }]);
    }
    assert_survives(&file, Mode::AimedSurge, Question::Isolation);
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_bad_message_must_not_block_the_later_ones() {
    let id = "isolation:filer.bad_message";
    let mut file = kept_design("in-order");
    assert_eq!(finding(&review(&file), id).level, Level::Note);

    // No other message has the same key by chance.
    file["services"]["readings"]["queue"]["order"] = json!("by_key");
    file["clients"]["meters"]["keys"] = json!({ "uniform": { "count": 1_000_000 } });
    file["hypothesis"]["always"] = json!([{ "of": "readings", "waited": { "at_most": "60s" } }]);
    assert_fails(&file, id);

    // Three deliveries block the key for 90s, and one for 30s.
    file["services"]["readings"]["queue"] = json!({ "order": "by_key", "max_receives": 3 });
    assert_eq!(finding(&review(&file), id).level, Level::Weakness);

    for queue in [json!({ "order": "by_key", "max_receives": 1 }), json!({})] {
        file["services"]["readings"]["queue"] = queue;
        assert_survives(&file, Mode::BadMessage, Question::Isolation);
    }

    file["services"]["readings"] = json!({ "topic": {} });
    file["services"]["filer"]["handler"]["from"] = json!({ "topic": "readings", "group": "filers" });
    file["hypothesis"]["always"] = json!([{ "lag": { "at_most": 5_000 } }]);
    assert_eq!(finding(&review(&file), id).level, Level::Note);

    file["services"]["filer"]["handler"]["from"]["on_failure"] = json!("skip");
    assert_survives(&file, Mode::BadMessage, Question::Isolation);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_shard_that_hangs_may_delay_only_its_own_jobs() {
    let workers = json!({ "handler": { "from": { "queue": "api", "at_once": 8 }, "steps": [{ "call": "db", "guards": [{ "timeout": "5s" }] }] } });
    let db = json!({ "single": {}, "shards": { "count": 4 } });
    let mut file = design(
        json!({ "api": { "queue": { "replies": "notified", "visibility_timeout": "6s" } }, "workers": workers, "db": db }),
    );
    file["clients"]["users"]["operations"] = json!({ "write": 1 });
    file["clients"]["users"]["arrivals"] = json!({ "constant": "20/s" });
    file["hypothesis"]["always"] = json!([{ "notified": { "within": "2s", "at_least": "99%" } }]);
    assert_fails(&file, "isolation:db.shard");

    // Five jobs a second meet the shard, and now hold less than one of the eight places.
    file["services"]["workers"]["handler"]["steps"][0]["guards"][0]["timeout"] = json!("100ms");
    assert_survives(&file, Mode::ShardJobs, Question::Isolation);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn lag_counts_from_the_healthy_latency() {
    let mut file = kept_design("eight-in-a-row");
    assert_fails(&file, "isolation:words.lag");

    file["services"]["gloss"]["handler"]["steps"][0]["times"] = json!(4);
    assert_survives(&file, Mode::Lag, Question::Isolation);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn harm_until_a_breaker_opens_is_reported_with_its_length() {
    let id = "isolation:export.hang";
    let mut file = kept_design("slow-breaker");
    let found = assert_fails(&file, id);

    // Six exports a second fill the 30 workers in 5s. The breaker needs at least the first timeouts, after 8s.
    let episode = finding(&found, id).episode.clone().expect("the time of the harm");
    assert!((Span::from_secs(3)..=Span::from_secs(7)).contains(&episode.start), "{episode:?}");
    assert!((Span::from_secs(8)..Span::from_secs(30)).contains(&episode.end), "{episode:?}");

    file["hypothesis"] = json!({ "during": { "within": "30s", "hold": file["hypothesis"]["always"] } });
    assert_eq!(finding(&review(&file), id).level, Level::Note);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_inconclusive_run_of_the_own_faults_leaves_the_review_inconclusive() {
    let mut file = design(json!({ "api": handler(1, json!([{ "wait": "1ms" }])) }));
    file["services"]["api"]["external"] = json!(true);
    file["faults"] = json!([{ "errors": { "where": ["api-0"], "of": "writes", "at": "1s" } }]);

    assert_eq!(review(&file).exit_code(), 3);
}
