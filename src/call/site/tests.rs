//! Calls through guards, against replicas that follow a script. What happens is a line of text: `0ms 0>2` sends call 0 to replica 2,
//! `5ms 0=ok` ends it.

use std::collections::BTreeMap;
use std::num::NonZeroU64;

use proptest::prelude::*;
use proptest::test_runner::FileFailurePersistence;

use super::*;
use crate::{
    Backoff, BreakerWindow, Bulkhead, CircuitBreaker, CoDel, Failures, Fallback, Hedge, HedgeAfter, Jitter,
    RateLimit, Retry, RetryBudget,
};
use partita_host::{CallError, GuardAccount, Key, NotDone, Reply, Value};
use partita_kernel::SplitMix64;

const fn ms(milliseconds: u64) -> Span {
    Span::from_millis(milliseconds)
}

/// How a replica reacts, and after how many milliseconds. The last reaction of a script is that to all further requests.
type Script<'a> = &'a [(&'a str, u64)];

fn reaction(word: &str) -> Result<Reply, CallError> {
    Ok(match word {
        "ok" => Reply::Ok(Value::Nil),
        "no" => Reply::No(Value::Nil),
        "unavailable" => Reply::NotDone(NotDone::Unavailable),
        "overloaded" => Reply::NotDone(NotDone::Overloaded),
        "unsupported" => Reply::NotDone(NotDone::Unsupported),
        "to 2" => Reply::NotDone(NotDone::Redirect(Some(NodeId(2)))),
        "unknown" => Reply::Unknown("who knows".to_owned()),
        "refused" => return Err(CallError::Refused),
        "reset" => return Err(CallError::Reset),
        "timeout" => return Err(CallError::Timeout),
        other => panic!("no reaction: {other}"),
    })
}

struct Stage<'a> {
    site: CallSite,
    script: Script<'a>,
    now: Time,
    /// What is to come, by (time, order of planning).
    due: BTreeMap<(Time, u64), Due>,
    planned: u64,
    draws: SplitMix64,
    log: Vec<String>,
    sent: usize,
    /// The writes, and which of them may have taken effect.
    writes: BTreeMap<u64, bool>,
}

enum Due {
    Begins(Request),
    Answer(Ticket, Result<Reply, CallError>),
    Wake(Ticket),
}

impl Stage<'_> {
    fn plan(&mut self, after: Span, due: Due) {
        self.planned += 1;
        self.due.insert((self.now + after, self.planned), due);
    }

    fn follow(&mut self) {
        while let Some(directive) = self.site.next_directive() {
            let now = self.now;
            match directive {
                Directive::Send { call, ticket, to, timeout } => {
                    self.log.push(format!("{now} {call}>{}", to.0));
                    let (word, after) = self.script[self.sent.min(self.script.len() - 1)];
                    self.sent += 1;
                    let is_late = word == "timeout" || ms(after) >= timeout;
                    let (word, after) = if is_late { ("timeout", timeout) } else { (word, ms(after)) };
                    if let Some(may_have_changed) = self.writes.get_mut(&call) {
                        *may_have_changed |= ["ok", "reset", "timeout", "unknown"].contains(&word);
                    }
                    self.plan(after, Due::Answer(ticket, reaction(word)));
                }
                Directive::Wake { ticket, after } => {
                    self.due.retain(|_, due| !matches!(due, Due::Wake(other) if *other == ticket));
                    self.plan(after, Due::Wake(ticket));
                }
                Directive::Forget { ticket } => {
                    let is_of =
                        |due: &Due| matches!(due, Due::Wake(other) | Due::Answer(other, _) if *other == ticket);
                    self.due.retain(|_, due| !is_of(due));
                }
                Directive::Refused { .. } | Directive::Waited { .. } => {}
                Directive::Finish { call, done, is_degraded } => {
                    let is_undone = matches!(done, Done::NotDone(_));
                    assert!(
                        !is_undone || self.writes.get(&call) != Some(&true),
                        "{call} may have had an effect: {done:?}"
                    );
                    let word = match done {
                        Done::Ok(_) if is_degraded => "degraded".to_owned(),
                        Done::Ok(_) => "ok".to_owned(),
                        Done::No(_) => "no".to_owned(),
                        Done::NotDone(why) => format!("not done: {why}"),
                        Done::Unknown(why) => format!("unknown: {why}"),
                    };
                    self.log.push(format!("{now} {call}={word}"));
                }
            }
        }
    }
}

/// Begins requests at the given milliseconds, each with a patience of 10 s, and answers what happens.
fn play(guards: &[Guard], requests: &[(u64, Request)], script: Script<'_>) -> Vec<String> {
    perform(guards, requests, script).log
}

fn perform<'s>(guards: &[Guard], requests: &[(u64, Request)], script: Script<'s>) -> Stage<'s> {
    let replicas = [0, 1, 2].map(NodeId);
    let site = CallSite::new(guards.to_vec().into(), replicas.into(), Balance::default(), 0);
    let (due, log) = (BTreeMap::new(), Vec::new());
    let draws = SplitMix64::new(1);
    let mut stage =
        Stage { site, script, now: Time::ZERO, due, planned: 0, draws, log, sent: 0, writes: BTreeMap::new() };
    for (at, request) in requests {
        stage.plan(ms(*at), Due::Begins(request.clone()));
    }
    while let Some(((at, _), due)) = stage.due.pop_first() {
        stage.now = at;
        let Stage { site, draws, writes, .. } = &mut stage;
        match due {
            Due::Begins(request) => {
                let call = site.begin(&request, Span::from_secs(10), None, at, draws);
                writes.extend((!request.is_read()).then_some((call, false)));
            }
            Due::Answer(ticket, result) => site.answered(ticket, result.as_ref().map_err(|&error| error), at, draws),
            Due::Wake(ticket) => site.woken(ticket, at, draws),
        }
        stage.follow();
    }
    assert!(stage.site.calls.is_empty(), "{:?} never ended", stage.site.calls);
    stage
}

const READ: Request = Request::Read { key: Key(0) };
const WRITE: Request = Request::Write { key: Key(0), value: Value::Int(7) };

fn reads(times: &[u64]) -> Vec<(u64, Request)> {
    times.iter().map(|&at| (at, READ)).collect()
}

fn alone(guard: &Guard) -> &[Guard] {
    std::slice::from_ref(guard)
}

fn check(guards: &[Guard], requests: &[(u64, Request)], script: Script<'_>, expected: &[&str]) {
    assert_eq!(play(guards, requests, script), expected, "{guards:?}");
}

fn timeout(milliseconds: u64) -> Guard {
    Guard::Timeout(ms(milliseconds))
}

/// Waits of 100, 200, 400 ... ms.
fn retry_with(change: impl FnOnce(&mut Retry)) -> Guard {
    let backoff = Backoff { initial: ms(100), jitter: Jitter::None, ..Backoff::default() };
    let mut retry = Retry { backoff, ..Retry::default() };
    change(&mut retry);
    Guard::Retry(retry)
}

fn retry() -> Guard {
    retry_with(|_| {})
}

#[test]
fn a_replica_that_cannot_serve_is_left_below_all_guards() {
    let one = reads(&[0]);
    for word in ["refused", "unavailable"] {
        check(&[], &one, &[(word, 1), (word, 1), ("ok", 1)], &["0s 0>0", "1ms 0>1", "2ms 0>2", "3ms 0=ok"]);
    }
    let all = ["0s 0>0", "1ms 0>1", "2ms 0>2", "3ms 0=not done: the service is unavailable"];
    check(&[], &one, &[("unavailable", 1)], &all);
    // A replica that another has named is asked first from then on.
    let script = [("to 2", 1), ("ok", 1)];
    check(&[], &reads(&[0, 10]), &script, &["0s 0>0", "1ms 0>2", "2ms 0=ok", "10ms 1>2", "11ms 1=ok"]);
    // Other replicas bear the same load: guards decide.
    check(&[], &one, &[("overloaded", 1)], &["0s 0>0", "1ms 0=not done: the service is overloaded"]);
    check(&[], &one, &[("unsupported", 1)], &["0s 0>0", "1ms 0=not done: the service has no such operation"]);
}

#[test]
fn a_timeout_limits_what_is_within() {
    let one = reads(&[0]);
    let never = [("timeout", 0)];
    let each = ["0s 0>0", "300ms 0>1", "700ms 0>2", "900ms 0=not done: no answer in 900ms"];
    check(&[retry(), timeout(200)], &one, &never, &each);
    // No attempt begins that the outer timeout would end before it is answered.
    check(
        &[timeout(600), retry(), timeout(200)],
        &one,
        &never,
        &["0s 0>0", "300ms 0>1", "500ms 0=not done: no answer in 500ms"],
    );
    check(
        &[timeout(400), retry(), timeout(200)],
        &one,
        &never,
        &["0s 0>0", "300ms 0>1", "400ms 0=not done: no answer in 400ms"],
    );
    check(&[], &one, &never, &["0s 0>0", "10s 0=not done: no answer in 10s"]);
}

#[test]
fn a_write_of_unknown_fate_is_sent_again_only_if_allowed() {
    let write = [(0, WRITE)];
    let bold = retry_with(|retry| retry.resends_writes = true);
    check(&[bold], &write, &[("reset", 1), ("ok", 1)], &["0s 0>0", "101ms 0>1", "102ms 0=ok"]);
    let unknown = |why: &str| format!("1ms 0=unknown: {why}");
    check(&[retry()], &write, &[("reset", 1)], &["0s 0>0", &unknown(&CallError::Reset.to_string())]);
    check(&[retry()], &write, &[("unknown", 1)], &["0s 0>0", &unknown("who knows")]);
    // It certainly had no effect.
    check(&[retry()], &write, &[("overloaded", 1), ("ok", 1)], &["0s 0>0", "101ms 0>1", "102ms 0=ok"]);
}

#[test]
fn a_budget_ends_retries() {
    let budget = RetryBudget::new(500_000_000, 0, Span::from_secs(10));
    let guard = retry_with(|retry| retry.budget = Some(budget));
    let log = play(&[guard], &reads(&[0, 1_000, 2_000, 3_000]), &[("overloaded", 1)]);
    let retries = log.iter().filter(|line| line.contains('>')).count() - 4;
    assert_eq!(retries, 2, "{log:?}");
}

#[test]
fn a_fallback_answers_what_fails_within() {
    let one = reads(&[0]);
    let fallback = Guard::Fallback(Fallback::default());
    let fails = [("overloaded", 1)];
    // Within a retry there is nothing left to repeat.
    check(&[retry(), fallback.clone()], &one, &fails, &["0s 0>0", "1ms 0=degraded"]);
    check(&[fallback.clone(), retry()], &one, &fails, &["0s 0>0", "101ms 0>1", "302ms 0>2", "303ms 0=degraded"]);
    check(alone(&fallback), &[(0, WRITE)], &fails, &["0s 0>0", "1ms 0=not done: the service is overloaded"]);
    let writes = Guard::Fallback(Fallback { writes: true, ..Fallback::default() });
    check(&[writes], &[(0, WRITE)], &fails, &["0s 0>0", "1ms 0=degraded"]);
    // A definite answer is no failure.
    check(&[fallback], &one, &[("no", 1)], &["0s 0>0", "1ms 0=no"]);
}

#[test]
fn a_hedge_starts_beside_a_slow_attempt() {
    let one = reads(&[0]);
    let hedge = Guard::Hedge(Hedge::new(HedgeAfter::Time(ms(50))));
    check(alone(&hedge), &one, &[("ok", 49)], &["0s 0>0", "49ms 0=ok"]);
    check(alone(&hedge), &one, &[("ok", 500), ("ok", 10)], &["0s 0>0", "50ms 0>1", "60ms 0=ok"]);
    check(alone(&hedge), &one, &[("ok", 70), ("ok", 500)], &["0s 0>0", "50ms 0>1", "70ms 0=ok"]);
    // A failure starts it at once, and the last failure is that of the call.
    check(alone(&hedge), &one, &[("reset", 10), ("ok", 10)], &["0s 0>0", "10ms 0>1", "20ms 0=ok"]);
    let reset = format!("20ms 0=not done: {}", CallError::Reset);
    check(alone(&hedge), &one, &[("reset", 10)], &["0s 0>0", "10ms 0>1", &reset]);
    check(&[hedge], &[(0, WRITE)], &[("ok", 500)], &["0s 0>0", "500ms 0=ok"]);
    // By the latency of the last answers: 100 of them are needed.
    let quantile = Guard::Hedge(Hedge::new(HedgeAfter::Quantile(500_000_000)));
    let times: Vec<u64> = (0..=100).map(|number| number * 100).collect();
    let mut script = vec![("ok", 5); 100];
    script.push(("ok", 90));
    let log = play(&[quantile], &reads(&times), &script);
    assert_eq!(log[200..], ["10s 100>1", "10.005s 100>2", "10.09s 100=ok"]);
}

/// Opens after two failures of two, for a second; then one request decides.
fn breaker() -> CircuitBreaker {
    CircuitBreaker {
        window: BreakerWindow::Calls(2),
        failure_rate: 1_000_000_000,
        open_for: Span::from_secs(1),
        half_open_calls: 1,
        half_open_for: None,
        ..CircuitBreaker::default()
    }
}

const OPEN: &str = "not done: refused by the guard circuit_breaker";

#[test]
fn a_circuit_breaker_opens_and_closes() {
    let refused = |at: &str, call: usize| format!("{at} {call}={OPEN}");
    let lost = "the service is overloaded";
    let fails = ("overloaded", 1);
    let requests = reads(&[0, 10, 20, 1_011, 1_011, 1_020]);
    let two = [
        "0s 0>0".to_owned(),
        format!("1ms 0=not done: {lost}"),
        "10ms 1>1".into(),
        format!("11ms 1=not done: {lost}"),
    ];
    let check = |script: Script<'_>, then: &[String]| {
        let expected = [&two[..], &[refused("20ms", 2)], then].concat();
        assert_eq!(play(&[Guard::CircuitBreaker(breaker())], &requests, script), expected);
    };
    // The probe decides; meanwhile others are refused.
    let probe = ["1.011s 3>2".to_owned(), refused("1.011s", 4)];
    let back = ["1.012s 3=ok".to_owned(), "1.02s 5>0".into(), "1.021s 5=ok".into()];
    check(&[fails, fails, ("ok", 1)], &[&probe[..], &back].concat());
    check(&[fails], &[&probe[..], &[format!("1.012s 3=not done: {lost}"), refused("1.02s", 5)]].concat());
    // An answer that is a caller's mistake decides nothing, and leaves its place to the next.
    let mistake = "1.012s 3=not done: the service has no such operation".to_owned();
    let after = [mistake, "1.02s 5>0".into(), "1.021s 5=ok".into()];
    check(&[fails, fails, ("unsupported", 1), ("ok", 1)], &[&probe[..], &after].concat());
}

/// A probe that is given up from outside decides nothing, and leaves its place to the next.
#[test]
fn a_probe_that_is_given_up_frees_its_place() {
    let fails = ("overloaded", 1);
    let requests = reads(&[0, 10, 1_100, 1_200, 1_300]);
    let log =
        play(&[timeout(50), Guard::CircuitBreaker(breaker())], &requests, &[fails, fails, ("ok", 90), ("ok", 1)]);
    let after =
        ["1.1s 2>2", "1.15s 2=not done: no answer in 50ms", "1.2s 3>0", "1.201s 3=ok", "1.3s 4>1", "1.301s 4=ok"];
    assert_eq!(log[4..], after);
}

/// A refusal within is no failure of the service: it is repeated only where that is wanted.
#[test]
fn what_a_guard_within_refuses_is_repeated_only_if_wanted() {
    let full = Guard::Bulkhead(Bulkhead { max_concurrent: 1, ..Bulkhead::default() });
    let requests = reads(&[0, 10]);
    let refused = "10ms 1=not done: refused by the guard bulkhead";
    check(&[retry(), full.clone()], &requests, &[("ok", 50)], &["0s 0>0", refused, "50ms 0=ok"]);
    let stubborn = retry_with(|retry| retry.on = Failures::ALL);
    check(&[stubborn, full], &requests, &[("ok", 50)], &["0s 0>0", "50ms 0=ok", "110ms 1>1", "160ms 1=ok"]);
}

/// The work of the guards of a site by 10 s, in a line each.
fn accounts(guards: &[Guard], requests: &[(u64, Request)], script: Script<'_>) -> Vec<String> {
    let told = |account: GuardAccount| {
        let GuardAccount { guard, requests, failed, deeds: (deed, times), states, level, .. } = account;
        let states: Vec<_> =
            states.iter().map(|it| format!("{} {}x {} -{}", it.state, it.times, it.time, it.refused)).collect();
        let level = level.map(|(_, lowest, highest)| format!(" {lowest}..{highest}")).unwrap_or_default();
        format!("{guard}: {requests}, {failed} failed, {times} {deed} [{}]{level}", states.join(", "))
    };
    perform(guards, requests, script).site.accounts(Time::ZERO + Span::from_secs(10)).map(told).collect()
}

#[test]
fn guards_tell_what_they_did() {
    let check = |guards: &[Guard], times: &[u64], script: Script<'_>, expected: &[&str]| {
        assert_eq!(accounts(guards, &reads(times), script), expected);
    };
    let fails = ("overloaded", 1);
    // Open from 11 ms to 1.1 s, then half-open for a millisecond, in which another is refused.
    let guards = [Guard::Fallback(Fallback::default()), Guard::CircuitBreaker(breaker())];
    let expected = [
        "fallback: 5, 0 failed, 4 degraded []",
        "circuit_breaker: 5, 2 failed, 2 refused [open 1x 1.089s -1, half_open 1x 1ms -1]",
    ];
    check(&guards, &[0, 10, 20, 1_100, 1_100], &[fails, fails, ("ok", 1)], &expected);
    // A place that is given on at once was not free.
    let bulkhead = Guard::Bulkhead(Bulkhead { max_concurrent: 1, max_waiting: 1, ..Bulkhead::default() });
    check(&[bulkhead], &[0, 10, 20], &[("ok", 100)], &["bulkhead: 3, 0 failed, 1 refused [full 1x 200ms -1] 0..1"]);
    // A token each 100 ms.
    let number = |number| NonZeroU64::new(number).expect("above 0");
    let per = Span::from_secs(1);
    let rate = RateLimit { requests: number(10), per, burst: number(2), max_wait: Span::ZERO };
    check(
        &[Guard::RateLimit(rate)],
        &[0, 10, 20, 500],
        &[("ok", 1)],
        &["rate_limit: 4, 0 failed, 1 refused [empty 1x 90ms -1] 0..1"],
    );
    // Two further attempts are allowed for four requests, and none is left for the others. Each is paid for when it
    // starts, after its backoff of 100 ms.
    let budget = RetryBudget::new(500_000_000, 0, Span::from_secs(10));
    let retry = retry_with(|retry| retry.budget = Some(budget));
    let told = accounts(&[retry, timeout(50)], &reads(&[0, 1_000, 2_000, 3_000]), &[("timeout", 0)]);
    assert_eq!(
        told,
        ["retry: 4, 4 failed, 2 repeated [spent 3x 9.65s -0] 0..1", "timeout: 6, 0 failed, 6 timed_out []"]
    );
}

#[test]
fn a_circuit_breaker_ignores_what_an_earlier_state_let_through() {
    // The third request is answered well while the breaker is half-open.
    let script = [("ok", 1_100), ("overloaded", 1), ("overloaded", 1), ("overloaded", 200), ("ok", 1)];
    let log = play(&[Guard::CircuitBreaker(breaker())], &reads(&[0, 10, 20, 1_050, 1_150]), &script);
    assert!(log.contains(&"1.1s 0=ok".to_owned()), "{log:?}");
    assert!(log.contains(&format!("1.15s 4={OPEN}")), "{log:?}");
}

#[test]
fn a_circuit_breaker_inside_a_timeout_sees_no_timeout() {
    let never = [("timeout", 0)];
    let requests = reads(&[0, 1_000, 2_000, 3_000]);
    let sent = |guards: &[Guard]| play(guards, &requests, &never).iter().filter(|line| line.contains('>')).count();
    let breaker = Guard::CircuitBreaker(CircuitBreaker { open_for: Span::from_secs(9), ..breaker() });
    assert_eq!(sent(&[breaker.clone(), timeout(100)]), 2);
    assert_eq!(sent(&[timeout(100), breaker]), 4);
}

/// A breaker outside of a retry sees only what fails three times, one inside each failure.
#[test]
fn the_order_of_guards_matters() {
    let requests = reads(&[0, 1_000, 2_000, 3_000, 4_000, 5_000]);
    let fails = ("overloaded", 1);
    let script = [fails, fails, ("ok", 1), fails, fails, ("ok", 1), fails, fails, ("ok", 1)];
    let answered =
        |guards: &[Guard]| play(guards, &requests, &script).iter().filter(|line| line.ends_with("=ok")).count();
    let breaker = Guard::CircuitBreaker(CircuitBreaker { open_for: Span::from_secs(99), ..breaker() });
    assert_eq!(answered(&[breaker.clone(), retry()]), 6);
    assert_eq!(answered(&[retry(), breaker]), 0);
}

#[test]
fn a_bulkhead_limits_what_is_under_way() {
    let bulkhead = |change: fn(&mut Bulkhead)| {
        let mut bulkhead = Bulkhead { max_concurrent: 1, max_waiting: 1, ..Bulkhead::default() };
        change(&mut bulkhead);
        [Guard::Bulkhead(bulkhead)]
    };
    let full = "not done: refused by the guard bulkhead";
    let requests = reads(&[0, 10, 20]);
    let refused = format!("20ms 2={full}");
    let served = ["0s 0>0", &refused, "100ms 0=ok", "100ms 1>1", "200ms 1=ok"];
    check(&bulkhead(|_| {}), &requests, &[("ok", 100)], &served);
    let late = format!("60ms 1={full}");
    let impatient = ["0s 0>0", &refused, &late, "100ms 0=ok"];
    check(&bulkhead(|it| it.max_wait = Some(ms(50))), &requests, &[("ok", 100)], &impatient);
    // A timeout ends a wait, too, and its place in the line is free.
    let guards = [&[timeout(60)], &bulkhead(|_| {})[..]].concat();
    let log = play(&guards, &reads(&[0, 10, 75]), &[("ok", 59), ("ok", 1)]);
    assert_eq!(log, ["0s 0>0", "59ms 0=ok", "59ms 1>1", "60ms 1=ok", "75ms 2>2", "76ms 2=ok"]);
}

#[test]
fn the_newest_goes_first_once_a_line_stands() {
    let bulkhead = Bulkhead { max_concurrent: 1, max_waiting: 9, adaptive_lifo: true, ..Bulkhead::default() };
    let order = |times: &[u64]| {
        let log = play(&[Guard::Bulkhead(bulkhead.clone())], &reads(times), &[("ok", 60)]);
        log.iter().filter_map(|line| Some(line.split_once('>')?.0.rsplit(' ').next()?.to_owned())).collect::<String>()
    };
    assert_eq!(order(&[0, 1, 2, 3, 4]), "01432");
    assert_eq!(order(&[0, 1, 70, 140]), "0123");
}

#[test]
fn controlled_delay_refuses_those_who_waited_if_all_wait_long() {
    let codel = Some(CoDel::default());
    let bulkhead = Bulkhead { max_concurrent: 1, max_waiting: 99, codel, ..Bulkhead::default() };
    let refused = |apart: u64| {
        let times: Vec<u64> = (0..50).map(|number| number * apart).collect();
        let log = play(&[Guard::Bulkhead(bulkhead.clone())], &reads(&times), &[("ok", 10)]);
        log.iter().filter(|line| line.contains("refused")).count()
    };
    assert_eq!(refused(10), 0);
    assert!(refused(5) > 3, "{}", refused(5));
}

#[test]
fn a_rate_limit_counts_over_time() {
    let limit = |burst, max_wait| {
        let number = |number| NonZeroU64::new(number).expect("above 0");
        [Guard::RateLimit(RateLimit {
            requests: number(10),
            per: Span::from_secs(1),
            burst: number(burst),
            max_wait,
        })]
    };
    let requests = reads(&[0, 10, 20, 130]);
    let refused = |at: &str, call: usize| format!("{at} {call}=not done: refused by the guard rate_limit");
    let log = play(&limit(2, Span::ZERO), &requests, &[("ok", 1)]);
    let expected = ["0s 0>0", "1ms 0=ok", "10ms 1>1", "11ms 1=ok", &refused("20ms", 2), "130ms 3>2", "131ms 3=ok"];
    assert_eq!(log, expected);
    let log = play(&limit(1, ms(150)), &requests, &[("ok", 1)]);
    let expected = ["0s 0>0", "1ms 0=ok", &refused("20ms", 2), "100ms 1>1", "101ms 1=ok", "200ms 3>2", "201ms 3=ok"];
    assert_eq!(log, expected);
}

fn any_guard() -> impl Strategy<Value = Guard> {
    let small = 1u64..400;
    prop_oneof![
        small.clone().prop_map(timeout),
        (1u32..4, any::<bool>()).prop_map(|(attempts, resends)| retry_with(|retry| {
            (retry.attempts, retry.resends_writes) = (attempts, resends);
        })),
        small.prop_map(|after| Guard::Hedge(Hedge {
            resends_writes: true,
            ..Hedge::new(HedgeAfter::Time(ms(after)))
        })),
        Just(Guard::CircuitBreaker(breaker())),
        (1u32..3, 0u32..3).prop_map(|(max_concurrent, max_waiting)| {
            Guard::Bulkhead(Bulkhead { max_concurrent, max_waiting, ..Bulkhead::default() })
        }),
        Just(Guard::Fallback(Fallback { on: Failures::OF_SERVICE, ..Fallback::default() })),
    ]
}

/// The seeds of earlier failures, which run first. By default proptest would keep them among the packages in `src/`.
const REGRESSIONS: FileFailurePersistence =
    FileFailurePersistence::Direct(concat!(env!("CARGO_MANIFEST_DIR"), "/site/tests.proptest-regressions"));

proptest! {
    #![proptest_config(ProptestConfig::with_failure_persistence(REGRESSIONS))]

    /// Whatever the guards and the service do: every call ends once, no write is said to be undone that may have taken effect, and no
    /// place at a gate is lost.
    #[test]
    fn every_call_ends_once_with_what_is_certain(
        guards in prop::collection::vec(any_guard(), 0..5),
        requests in prop::collection::vec((0u64..2_000, any::<bool>()), 1..12),
        script in prop::collection::vec((0usize..8, 1u64..500), 1..20),
    ) {
        let words = ["ok", "no", "unavailable", "overloaded", "reset", "timeout", "refused", "unknown"];
        let script: Vec<_> = script.into_iter().map(|(word, after)| (words[word], after)).collect();
        let requests: Vec<_> = requests.into_iter().map(|(at, writes)| (at, if writes { WRITE } else { READ })).collect();
        // Later, when all is over, one more has to find every gate free.
        let last = (60_000, READ);
        let log = play(&guards, &[&requests[..], &[last]].concat(), &script);
        let mut by_time: Vec<_> = requests.iter().enumerate().collect();
        by_time.sort_by_key(|(place, (at, _))| (*at, *place));
        for (call, (_, (_, request))) in by_time.into_iter().enumerate() {
            let ends: Vec<_> = log.iter().filter(|line| line.contains(&format!(" {call}="))).collect();
            prop_assert_eq!(ends.len(), 1, "{:?}", log);
            let sends = log.iter().filter(|line| line.contains(&format!(" {call}>"))).count() as u64;
            prop_assert!(sends <= 3 * Guard::most_attempts(&guards), "{} sends", sends);
            if *request == READ {
                prop_assert!(!ends[0].contains("unknown"), "{:?}", ends);
            }
        }
        let sent = format!("60s {}>", requests.len());
        prop_assert!(log.iter().any(|line| line.starts_with(&sent)), "{:?}", log);
    }
}
