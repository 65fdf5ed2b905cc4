//! The templates of products with errors, repeated writes and restarts. `tests/real/` compares their figures with the real programs.

use partita::check::Verdict;
use partita::scenario::{Registry, Scenario};

use crate::support::{self, bundled, bundled_document};

type Changes<'a> = &'a [(&'a str, &'a str)];

const ERRORS: Changes<'_> =
    &[("/faults", r#"[{ "errors": { "where": { "all": { "of": "app" } }, "share": "10%", "at": "0s" } }]"#)];
const WRITES: Changes<'_> = &[("/clients/users/operations", r#"{ "write": 1 }"#)];
const SLOW_APPENDS: Changes<'_> = &[
    ("/services/db", r#"{ "single": {} }"#),
    (
        "/services/app/handler/steps",
        r#"[{ "call": "db" }, { "chance": { "share": "10%", "then": [{ "wait": "1500ms" }] } }]"#,
    ),
    ("/clients/users/operations", r#"{ "append": 1 }"#),
    ("/faults", "[]"),
    ("/hypothesis", r#"{ "always": ["doubled"] }"#),
];

fn holds(template: &str, changes: &[Changes<'_>]) -> bool {
    let changes = [&[("/duration", "\"8s\"")], &changes.concat()[..]].concat();
    let verdict = support::run(&bundled(&format!("products/{template}"), &changes), 1).verdict;
    assert!(matches!(verdict, Verdict::Holds | Verdict::Refuted(_)), "{verdict:?}");
    verdict == Verdict::Holds
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn haproxy_passes_errors_on_and_resends_only_after_a_timeout_that_it_retries() {
    assert!(!holds("haproxy", &[ERRORS]));
    assert!(holds("haproxy", &[ERRORS, &[("/services/proxy/handler/steps/0/balance/pass_errors", "\"none\"")]]));

    assert!(holds("haproxy", &[SLOW_APPENDS]));
    let retries_timeouts = &[("/services/proxy/handler/steps/0/guards/0/retry/on/-", "\"timeout\"")];
    assert!(!holds("haproxy", &[SLOW_APPENDS, retries_timeouts]));
}

#[test]
fn haproxy_does_not_notice_a_quick_restart() {
    let restart = &[
        ("/parameters/inter", "\"10s\""),
        ("/faults/0/crash", r#"{ "where": { "all": { "of": "app" } }, "at": "3s", "for": "200ms" }"#),
        ("/hypothesis/always/0/availability/at_least", "\"97%\""),
    ];
    assert!(holds("haproxy", &[restart]));
    let starts_unready = &[("/services/app/handler/health/readiness/after_restart", "\"unready\"")];
    assert!(!holds("haproxy", &[restart, starts_unready]));
}

#[test]
fn haproxy_answers_at_once_if_no_server_is_up() {
    // The checks take all servers out by 2.4s, and bring them back after 6s. Retries would carry 3s of requests over to that time.
    let outage = &[
        ("/parameters/inter", "\"100ms\""),
        ("/faults/0/crash", r#"{ "where": { "all": { "of": "app" } }, "at": "2s", "for": "4s" }"#),
        ("/hypothesis/always/0/availability/at_least", "\"45%\""),
    ];
    assert!(!holds("haproxy", &[outage]));
    assert!(holds("haproxy", &[outage, &[("/services/proxy/handler/steps/0/balance/pass_errors", "\"none\"")]]));
}

#[test]
fn nginx_keeps_a_server_whose_clients_leave_before_its_timeout() {
    // A third of the requests go to the server that hangs.
    let hang = &[
        ("/clients/users/timeout", "\"1s\""),
        ("/faults", r#"[{ "pause": { "where": ["app-0"], "at": "2s" } }]"#),
        ("/hypothesis/always/0/availability/at_least", "\"80%\""),
    ];
    assert!(!holds("nginx", &[hang]));
    assert!(holds("nginx", &[hang, &[("/parameters/proxy_read_timeout", "\"800ms\"")]]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn nginx_doubles_a_put_and_fails_a_post() {
    for is_put in [true, false] {
        let resends = is_put.to_string();
        let nginx = &[
            ("/parameters/max_fails", "1000"),
            ("/parameters/proxy_read_timeout", "\"1s\""),
            ("/parameters/resend_writes", resends.as_str()),
        ];
        assert_eq!(holds("nginx", &[nginx, SLOW_APPENDS]), !is_put);
        assert_eq!(holds("nginx", &[nginx, ERRORS, WRITES]), is_put);
        assert!(holds("nginx", &[nginx, ERRORS]));
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn rabbitmq_shares_the_work_whatever_the_prefetch_is() {
    // Each consumer gets a message every 71ms, and needs 60ms for it.
    let changes = &[
        ("/parameters/prefetch_count", "1000"),
        ("/faults", "[]"),
        ("/hypothesis", r#"{ "always": [{ "of": "workers", "waited": { "at_most": "1ms" } }] }"#),
    ];
    assert!(holds("rabbitmq", &[changes]));
    assert!(!holds("rabbitmq", &[changes, &[("/services/inbox/queue/dispatch", "\"oldest_poll\"")]]));
}

#[test]
fn redis_survives_a_restart_of_its_primary_only_with_appendonly() {
    // The primary is back before a failover, so its replicas copy what it has.
    let crash = &[("/faults", r#"[{ "crash": { "where": ["db-0"], "at": "5s", "for": "2s" } }]"#)];
    assert!(!holds("redis-sentinel", &[crash]));
    assert!(holds("redis-sentinel", &[crash, &[("/parameters/appendonly", "true")]]));
}

#[test]
fn a_bad_parameter_is_refused_for_its_own_reason() {
    let cases = [
        ("haproxy", "inter", "\"1ns\"", "choose at least 1ms"),
        ("nginx", "fail_timeout", "\"10s\"", "give it as a plain number"),
        ("redis-sentinel", "witnesses", "0", "error: only witnesses vote"),
    ];
    for (template, parameter, value, reason) in cases {
        let document = bundled_document(&format!("products/{template}"))
            .set(&format!("/parameters/{parameter}"), value)
            .unwrap();
        let problems = Scenario::read(&document, &Registry::standard()).err().unwrap().to_string();
        assert!(problems.contains(reason), "{problems}");
    }
}
