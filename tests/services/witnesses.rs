//! Refuted scenarios with a planted cause, in `witnesses/`. Each explanation names that cause, no false one, and is short.

use partita::scenario::{Registry, Scenario};

use crate::support::{assert_says, on_one_line, read_path, refutation, run, run_traced};

/// Ten lines of a report.
const LONGEST: usize = 1_060;

fn witness(name: &str) -> Scenario {
    read_path(&format!("tests/services/witnesses/{name}.json"))
}

fn explanation(name: &str, seed: u64) -> String {
    refutation(&run(&witness(name), seed))
}

/// Asserts that an explanation has each of the `true_parts` exactly once, and none of the `false_parts`.
#[track_caller]
fn assert_parts(found: &str, true_parts: &[&str], false_parts: &[&str]) {
    true_parts.iter().for_each(|part| assert_eq!(found.matches(part).count(), 1, "{part:?} in {found}"));
    false_parts.iter().for_each(|part| assert!(!found.contains(part), "{part:?} in {found}"));
    assert!(found.len() <= LONGEST, "{found}");
}

#[track_caller]
fn check(name: &str, true_parts: &[&str], false_parts: &[&str]) -> String {
    let found = explanation(name, 1);
    assert_parts(&found, true_parts, false_parts);
    found
}

/// Asserts that the number after `prefix` is within 15% of the expected one.
#[track_caller]
fn assert_about(found: &str, prefix: &str, expected: f64) {
    let digits: String =
        found.split_once(prefix).expect(found).1.chars().take_while(|it| it.is_ascii_digit()).collect();
    let number: f64 = digits.parse().expect(found);
    assert!((number / expected - 1.0).abs() < 0.15, "{expected} after {prefix:?} in {found}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_breaker_without_slow_after_is_opened_by_failures() {
    for seed in 1..=4 {
        let found = explanation("breaker-over-standbys", seed);
        assert_parts(&found, &["The last failed calls before"], &["were answered, and", "db-2"]);
        assert!(found.contains("the fault \"outage\" (crash)"), "{found}");
    }
    check("breaker-in-first-election", &["refusals found no leader", "had none for"], &["inside db"]);
    check("service-behind-a-fallback", &["refused by the circuit breaker", "db-0, which was down"], &[]);
}

#[test]
fn a_primary_does_not_vote() {
    check("standby-down", &["the confirmation of a replica", "`wait_for`", "\"outage\""], &["majority"]);
    check("shard-primary-down", &["db-2, the primary of shard 1", "`failover`", "\"outage\""], &["too few"]);
}

#[test]
fn a_missing_write_is_followed_to_where_it_stopped() {
    let down = "smtp-0, which was down: the fault \"outage\" (crash)";
    check("dead-letters-of-a-down-store", &[down], &["kept the promise", "It began in"]);
    check("write-behind", &["c-0 had acknowledged the write", "killed by the fault \"oom\""], &["It began in"]);
    check("wiped-disk", &["killed by the fault \"disk\""], &["blip", "2 faults"]);
    let cut = "db-0 was cut off from db-1 by the fault \"cut\"";
    check("failover-behind-a-service", &["A failover discarded", "The first lost write", cut], &[]);
    check("queue-without-a-disk", &["q-0 had acknowledged the write", "killed by the fault \"oom\""], &[]);
    check("expiry-before-a-restart", &["`keep_for`"], &["harmless"]);
    // One worker needs 105 ms for a message.
    let late = check("late-writes", &["computing at w-0"], &[]);
    assert_about(&late, "the workers finished ", 9.5);
}

#[test]
fn a_half_done_operation_is_explained_by_its_failed_call() {
    check("dual-write", &["events-0, which was down: the fault \"broker\""], &["compensation"]);
    check("agree-crash", &["api-0 at the time of a crash: the fault \"oom\""], &["compensation"]);
    check("racing-writes", &["\"b\" got the write", "after the later write"], &["fault"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_doubled_write_is_explained_by_the_attempt_that_was_repeated() {
    check("doubled-retry", &["The attempt that api-0 repeated timed out", "\"gc\" (pause)"], &[]);
    check("doubled-visibility", &["the `visibility_timeout` is 300ms", "in a `wait` of w-0"], &[]);
    check("doubled-commit", &["w-0 had done the work", "killed by the fault \"oom\""], &[]);
    let forgotten = refutation(&run(&read_path("scenarios/patterns/key-forgotten.json"), 1));
    assert_parts(&forgotten, &["\"no-answers\" (partition)", "\"inbox\" no longer knew its idempotency key"], &[]);
}

#[test]
fn an_old_answer_of_a_cache_is_explained_by_its_invalidation() {
    check("lost-invalidation", &["memory of redis-0", "The invalidation", "\"blip\" (partition)"], &[]);
    check("two-caches", &["memory of c-", "left this copy alone"], &["kept the promise"]);
    check("stale-if-error", &["Its call for a fresh value was sent to db-0, which was down"], &["invalidation"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_old_answer_of_a_store_is_explained_by_its_replica() {
    check("replica-cut", &["the replica db-2", "cut off from db-0 by the fault \"cut\""], &["busy"]);
    check("replica-slow-apply", &["the replica db-1", "db-1 could not keep up"], &["fault"]);
    check("own-write-at-a-replica", &["had not yet applied that write of the leader db-0"], &["fault"]);
    check("small-quorums", &["A read waits for 1 and a write for 1 of the 3 copies", "\"far\""], &["leader"]);
    check("read-after-a-failover", &["db-0 was cut off from db-1 by the fault \"split\""], &[]);
    check("view-behind", &["came from \"view\"", "ix-0 was paused by the fault \"gc\""], &[]);
}

#[test]
fn replicas_that_disagree_are_explained_briefly() {
    check("long-log", &["(1000 elements)", "db-1 could not keep up"], &["100, 101"]);
    check("no-repair", &["The replica db-2 lacks", "by the fault \"cut\""], &[]);
    check("split-brain", &["db-0 was cut off from db-1 by the fault \"split\""], &[]);
}

#[test]
fn a_second_holder_is_explained_by_the_delay_of_the_first() {
    check("paused-lock-holder", &["The lease of cron-0 ended", "paused by the fault \"gc\""], &["`wait`"]);
    check("lock-slow", &["ended before it released the lock", "in a `wait`"], &["fault"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_backlog_is_explained_by_its_oldest_message() {
    check("blocked-partition", &["warehouse-0, which was down: the fault \"outage\""], &["In the whole run"]);
    check("lag-crash", &["was killed by the fault \"oom\"", "`session_timeout`"], &[]);
    check("waited-slow-db", &["computing at db-0, while the fault \"gray\""], &[]);
    check("notified-down", &["w-0 was down due to the fault \"oom\""], &[]);
    check("notified-dead", &["db-0, which was down: the fault \"out\""], &[]);
    let surge = check("lag-surge", &["the fault \"sale\" (surge)", "computing at w-0"], &[]);
    assert_about(&surge, "before that, ", 4.0 * 40.0);
    assert_about(&surge, "the workers finished ", 1_000.0 / 15.0);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_overload_within_a_calm_phase_is_found() {
    let surge =
        check("short-surge", &["could not keep up from 5", "the capacity 200.", "\"sale\" (surge)"], &["retries"]);
    assert_about(&surge, "The load was ", 400.0);
    assert_about(&surge, "from \"users\" (", 100.0);
    let slow = ["the capacity 50.", "A request took 20ms of work (5ms before).", "\"gray\" (slow)"];
    check("waiting-cores", &slow, &[]);
    check("batch-after-a-harmless-fault", &["for the batch job \"import\""], &["blip"]);
    check("surge-beside-a-delay", &["the fault \"sale\" (surge)"], &["latency", "harmless"]);
    check("small-bulkhead", &["had admitted spent"], &["keep up"]);
    check("full-surge", &["which was full", "the fault \"sale\" (surge)"], &["keep up"]);
    check("waited-pause", &["the fault \"gc\" (pause)"], &["keep up"]);
    check("slow-batch", &["the fault \"gray\" (slow)"], &[]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn work_is_attributed_to_its_senders() {
    // Each of 150 requests per second is tried three times.
    let storm = check("retry-storm", &["for retries by \"api\"", "outlived its trigger"], &["hedges"]);
    assert_about(&storm, "The load was ", 450.0);
    assert_about(&storm, "The work was ", 200.0 / 3.0);
    check("hedge-overload", &["for hedges by \"api\"", "cores were busy"], &["retries"]);
    // 600 items beside 40 requests per second for 6 s.
    let batch = check("batch-job", &["for the batch job \"import\""], &[]);
    assert_about(&batch, "The work was ", 100.0 * 600.0 / 840.0);
    check("retries-after-loss", &["for retries by \"api\"", "the fault \"rain\" (loss)"], &[]);
    check("timeout-below-the-work", &["timed out", "in a `wait` of db-0"], &[]);
}

#[test]
fn misses_are_split_by_their_reason() {
    check("hits-small", &["been evicted (`capacity`)"], &["write", "restart", "expired"]);
    check("hits-restart", &["lost in a restart due to the fault \"boom\""], &["evicted", "write"]);
    check("hits-writes", &["followed a write of their key"], &["evicted", "restart"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_trace_changes_no_explanation() {
    for name in ["hits-writes", "doubled-retry", "replica-cut", "notified-dead"] {
        let scenario = witness(name);
        assert_eq!(refutation(&run_traced(&scenario, 1)), refutation(&run(&scenario, 1)));
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_setting_that_prolongs_the_harm_is_named() {
    check("busy-replica", &["could not keep up"], &["jitter"]);
    check("rare-commits", &["`commit_every`"], &["gc", "jitter"]);
    check("silent-member", &["\"oom\"", "`session_timeout`"], &["gc"]);
    check("late-replicas", &["asked for more replicas at 4s", "needs 4s to start"], &[]);
    check("stalled-standby", &["\"stall\"", "waits for 3 of the 3 replicas"], &[]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_limit_that_is_too_tight_is_named() {
    check("distant-voters", &["takes about 400ms", "`election_timeout` is at most 300ms"], &[]);
    check("fallback-to-async", &["\"tor\"", "`else_after`"], &[]);
    check("wrong-scaling-target", &["how busy the cores are, asked for no further replica"], &[]);
    check("breaker-outlasts-outage", &["\"blip\"", "`open_for`"], &[]);
    check("no-repair", &["runs without"], &[]);
    check("unsynced-write", &["\"power\"", "had not been synced"], &[]);
    check("volatile-disk", &["\"power\"", "not `persistent`"], &["had not been synced"]);
    assert!(!explanation("wiped-disk", 1).contains("synced"));
    check("unordered-queue", &["does not keep the `order` of a key"], &[]);
    let found = explanation("global-lock", 1);
    assert!(found.contains("of their time in a `wait`") && !found.contains("their time inside locks"), "{found}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_lag_of_one_consumer_is_explained_by_its_partitions() {
    check("hot-partition", &["one member alone reads each partition"], &[]);
    check("uncommitted-at-a-crash", &["\"oom\"", "`session_timeout`"], &[]);
    check("crashed-member", &["\"oom\"", "`session_timeout`"], &["alone reads"]);
}

#[test]
fn a_batch_job_is_named_wherever_it_takes_the_room() {
    check("export-in-a-pool", &["for the batch job \"export\""], &[]);
    let found = check("import-before-a-read", &["could not keep up", "for the batch job \"import\""], &[]);
    assert_about(&found, "it needs about ", 8.0);
}

#[test]
fn no_single_addition_is_called_lost() {
    let checks = run(&witness("forgotten-additions"), 1).checks;
    assert_parts(&checks[0].explanation, &["killed by the fault \"power\""], &["jitter"]);
    assert_parts(&checks[1].explanation, &["cannot be told apart", "killed by the fault \"power\""], &["users-"]);
}

#[test]
fn the_work_of_a_storm_is_split_like_its_arrivals() {
    // A client retries only after its request has failed, long after the backlog has formed.
    check("retries-of-two-layers", &["for retries by \"api\"", "for retries by \"users\""], &[]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_stuck_read_is_followed_to_the_dead_holder_of_its_lock() {
    check("dead-lock-holder", &["for a lock that was held", "was killed by the fault \"oom\""], &["jitter"]);
}

#[test]
fn the_explanation_of_nested_locks_ends() {
    check("nested-locks", &["Under the lock"], &[]);
}

#[test]
fn a_sum_that_is_too_high_is_followed_to_a_repeated_addition() {
    check("resent-additions", &["was repeated after it had reached its store", "\"lossy\""], &["disk"]);
}

#[test]
fn a_shared_rate_limit_names_its_largest_user() {
    let found = check("shared-rate-limit", &["were for \"crawler\""], &["(slow)"]);
    assert_about(&found, "in that time, ", 100.0 * 120.0 / 140.0);
}

/// Returns the short report of `partita run`, in one line.
fn report(name: &str) -> String {
    let path = format!("{}/tests/services/witnesses/{name}.json", env!("CARGO_MANIFEST_DIR"));
    let (mut stdout, mut stderr) = (Vec::new(), Vec::new());
    let arguments = ["partita", "run", &path].map(Into::into);
    partita::cli::run_with(&Registry::standard(), arguments, &mut stdout, &mut stderr, false);
    on_one_line(&String::from_utf8(stdout).expect("text"))
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_fault_that_the_repeats_have_cleared_is_no_trigger() {
    check("storm-beside-a-delay", &["\"rush\" (surge)", "\"jitter\" (latency)"], &[]);
    assert_says(&report("storm-beside-a-delay"), &["its trigger: the fault \"rush\" (surge) ended at 3s."]);
}

#[test]
fn a_second_refuted_check_leaves_the_cause_on_the_screen() {
    assert_says(&report("deposed-primary"), &["still acted as the leader of epoch 1"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn messages_that_expire_unread_are_not_called_processed() {
    check("expired-unread", &["\"crash-1\""], &["`commit_every`"]);
}
