//! Load, waiting and availability as closed forms have them. A mean lies within four standard errors of the expected one, which are
//! estimated from the means of 20 parts of the run, and are small.

use partita::load::Outcome;
use partita::scenario::{Registry, Run};
use serde_json::{Value as Json, json};

use super::{milliseconds, of_client, of_service, run, scenario, share};
use crate::support::{self, extended, run_bundled};

/// A service that does these steps on as many cores.
fn api(steps: &Json, cores: u32, limits: &Json) -> Json {
    let handler = extended(json!({ "steps": steps, "replicas": 1 }), limits);
    json!({ "handler": handler, "host": { "cores": cores } })
}

fn expect_mean(name: &str, samples: &[f64], expected: f64) {
    const PARTS: usize = 20;
    let mean = |part: &[f64]| part.iter().sum::<f64>() / part.len() as f64;
    let means: Vec<f64> = samples.chunks(samples.len().div_ceil(PARTS)).map(mean).collect();
    let all = mean(samples);
    let variance = means.iter().map(|part| (part - all) * (part - all)).sum::<f64>() / (means.len() - 1) as f64;
    let error = (variance / means.len() as f64).sqrt();
    assert!(error < 0.1 * expected, "{name}: {} samples are too few: {all} +- {error}", samples.len());
    assert!((all - expected).abs() < 4.0 * error, "{name}: {all} +- {error}, and not {expected}");
}

fn waits(run: &Run) -> Vec<f64> {
    run.load_operations().iter().map(milliseconds).collect()
}

/// Each request takes the core that is free first, in the order of arrival: the time of every single one follows.
#[test]
fn with_constant_work_every_time_in_the_system_is_exact() {
    for (cores, work) in [(1usize, 1.5), (3, 4.5)] {
        let services = json!({ "api": api(&json!([{ "work": format!("{work}ms") }]), cores as u32, &json!({})) });
        let run = run(&services, &json!({ "duration": "5s" }));
        let (mut free, mut worked) = (vec![0.0f64; cores], 0.0);
        for operation in run.load_operations() {
            let comes = operation.invoked.as_nanos() as f64 / 1e6 + 1.0;
            let core = free.iter_mut().min_by(|one, other| one.total_cmp(other)).expect("a core");
            let ends = comes.max(*core) + work;
            *core = ends;
            worked += (ends.min(5e3) - (ends - work)).max(0.0);
            assert!((milliseconds(operation) - (ends - comes)).abs() < 1e-5, "{cores} cores: {operation:?}");
        }
        let busy = worked / 1e3 / cores as f64 / 5.0;
        assert!((share(&run, "busy", &of_service("api")) - busy).abs() < 1e-6);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn waiting_is_that_of_the_closed_forms() {
    let mean = |work: Json, cores: u32| {
        let services = json!({ "api": api(&json!([{ "work": work }]), cores, &json!({})) });
        waits(&run(&services, &json!({ "duration": "40s" })))
    };
    // M/M/1 with 500 of 1,000 requests a second: 1 / (mu - lambda).
    expect_mean("M/M/1", &mean(json!({ "exponential": { "mean": "1ms" } }), 1), 2.0);
    // M/M/3 at 50%: Erlang's C is 4.5/19, and each waits C / (3 mu - lambda) besides 3 ms.
    expect_mean("M/M/3", &mean(json!({ "exponential": { "mean": "3ms" } }), 3), 3.0 + 9.0 / 38.0 * 2.0);
    // M/G/1 by Pollaczek and Khinchine: lambda E(S^2) / 2(1 - rho) besides E(S); S is uniform from 0 to 2 ms.
    let second_moment = 4.0 / 3.0;
    expect_mean(
        "M/G/1",
        &mean(json!({ "uniform": { "low": "0ms", "high": "2ms" } }), 1),
        1.0 + 0.5 * second_moment / (2.0 * 0.5),
    );
}

/// M/M/1/4 at 100%: all five states are equally likely, and one request in five finds the service full.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_full_line_refuses_as_the_closed_form_says() {
    let limits = json!({ "max_concurrent": 1, "max_waiting": 3 });
    let services = json!({ "api": api(&json!([{ "work": { "exponential": { "mean": "2ms" } } }]), 1, &limits) });
    let run = run(&services, &json!({ "duration": "40s" }));
    let refused = |outcome: &Outcome| f64::from(u8::from(matches!(outcome, Outcome::Fail(_))));
    let samples: Vec<f64> = run.load_operations().iter().map(|operation| refused(&operation.outcome)).collect();
    expect_mean("M/M/1/4", &samples, 0.2);
}

/// Little's law for messages: their number, over time, is the time that all of them stay. The one worker takes 2 ms for messages besides
/// its work, so the mean is that of M/G/1.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn messages_wait_as_long_as_the_closed_form_says() {
    let work = json!([{ "work": { "exponential": { "mean": "5ms" } } }]);
    let services = json!({
        "api": { "queue": { "durable": false, "replies": "done" } },
        "clerk": { "handler": { "replicas": 1, "from": "api", "steps": work } },
    });
    let client = json!({ "arrivals": { "poisson": "100/s" }, "operations": { "append": 1 }, "timeout": "10s" });
    let parts = json!({ "duration": "100s", "settle": "5s", "clients": client });
    let scenario = scenario(&Registry::standard(), &services, &parts);
    let run = support::run_traced(&scenario, 1);
    let stays = waits(&run);
    let messages = run.records.gauges.iter().find(|gauge| gauge.name == "messages").expect("a queue");
    let area = messages.steps.windows(2).map(|pair| pair[0].1 as f64 * pair[1].0.since(pair[0].0).as_nanos() as f64);
    let (area, sum) = (area.sum::<f64>() / 1e6, stays.iter().sum::<f64>());
    assert!((area / sum - 1.0).abs() < 1e-6, "{area} and not {sum}");
    let second_moment = 49.0 + 25.0;
    expect_mean("messages", &stays, 7.0 + 0.1 * second_moment / (2.0 * 0.3));
}

/// A request is slow if one of its parts is.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn parts_in_parallel_are_as_slow_as_the_slowest() {
    let part = json!([{ "wait": { "mixture": [{ "weight": 98, "of": "1ms" }, { "weight": 2, "of": "50ms" }] } }]);
    let services = json!({ "api": api(&json!([{ "all": [part, part, part, part, part] }]), 1, &json!({})) });
    let is_slow = |&milliseconds: &f64| f64::from(u8::from(milliseconds > 40.0));
    let samples: Vec<f64> = waits(&run(&services, &json!({}))).iter().map(is_slow).collect();
    expect_mean("fan-out", &samples, 1.0 - 0.98 * 0.98 * 0.98 * 0.98 * 0.98);
}

/// Services that refuse a share of the connections.
fn broken(steps: &Json, share: f64, from: &str, more: &Json) -> Run {
    let leaf = |replicas: u32| json!({ "handler": { "replicas": replicas, "steps": [] } });
    let services = json!({ "api": { "handler": { "replicas": 1, "steps": steps } }, "one": leaf(1), "other": leaf(1), "two": leaf(2) });
    let links: Vec<Json> =
        ["one", "other", "two"].map(|to| json!({ "from": [from], "to": { "all": { "of": to } } })).into();
    let fault =
        json!({ "id": "refused", "connections": { "at": "0s", "links": links, "share": share, "how": "refuse" } });
    let parts = extended(json!({ "faults": [fault] }), more);
    run(&services, &parts)
}

fn answered(run: &Run) -> Vec<f64> {
    run.load_operations().iter().map(|operation| f64::from(u8::from(operation.outcome.is_answered()))).collect()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn availability_multiplies_in_series_and_adds_up_in_parallel() {
    let series = broken(&json!([{ "call": "one" }, { "call": "other" }]), 0.1, "api-0", &json!({}));
    expect_mean("in series", &answered(&series), 0.81);
    // One replica after the other is asked.
    let parallel = broken(&json!([{ "call": "two" }]), 0.2, "api-0", &json!({}));
    expect_mean("in parallel", &answered(&parallel), 0.96);
}

/// With three retries of what fails with a probability f, there are (1 - f^4) / (1 - f) attempts.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn retries_multiply_the_load() {
    let retry = json!({ "retry": { "attempts": 4, "backoff": { "initial": "1ms" } } });
    let by_service = broken(&json!([{ "call": "one", "guards": [retry] }]), 0.5, "api-0", &json!({}));
    expect_mean("answered after retries", &answered(&by_service), 1.0 - 0.0625);
    // The same guard of a client.
    let client = json!({ "calls": "one", "guards": [retry] });
    let by_client = broken(&json!([]), 0.5, "c", &json!({ "clients": client }));
    expect_mean("answered after a client's retries", &answered(&by_client), 1.0 - 0.0625);
    let attempts: Vec<f64> = by_client.recording.contacts.iter().map(|contacts| contacts.len() as f64).collect();
    expect_mean("attempts", &attempts, (1.0 - 0.0625) / 0.5);
    let mean = attempts.iter().sum::<f64>() / attempts.len() as f64;
    assert!((share(&by_client, "attempts_per_operation", &of_client()) - mean).abs() < 1e-6);
}

/// The slowest of two attempts, the second d later: P(T > t) = P(L > t) P(L > t - d).
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hedge_shortens_the_tail_as_its_closed_form_says() {
    let steps = json!([{ "wait": { "uniform": { "low": "0ms", "high": "100ms" } } }]);
    let services = json!({ "api": { "handler": { "replicas": 4, "steps": steps } } });
    let hedge = json!({ "guards": [{ "hedge": { "after": "50ms" } }] });
    let is_late = |&milliseconds: &f64| f64::from(u8::from(milliseconds > 80.0));
    let late: Vec<f64> = waits(&run(&services, &json!({ "clients": hedge }))).iter().map(is_late).collect();
    // The second attempt has two messages more to go, which start with it.
    expect_mean("hedge", &late, 0.2 * 0.7);
}

/// The better of two random queues: in the limit of many servers the mean time is the sum of rho^(2^i - 2) (Mitzenmacher 2001).
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn two_choices_shorten_queues_to_the_fixed_point() {
    let mean = |balance: &str| {
        let work = json!([{ "work": { "exponential": { "mean": "20ms" } } }]);
        let services = json!({ "api": { "handler": { "replicas": 50, "steps": work } } });
        let client =
            json!({ "arrivals": { "poisson": "2000/s" }, "guards": [], "balance": balance, "timeout": "9s" });
        let run = run(&services, &json!({ "duration": "6s", "clients": client }));
        let late: Vec<f64> = run.load_operations().iter().skip(2_000).map(milliseconds).collect();
        late.iter().sum::<f64>() / late.len() as f64 / 20.0
    };
    let rho: f64 = 0.8;
    let fixed_point = 1.0 + rho * rho + rho * rho * rho * rho * rho * rho + 0.044 + 0.001;
    let (two, one) = (mean("two_choices"), mean("random"));
    assert!((two / fixed_point - 1.0).abs() < 0.1, "{two} and not {fixed_point}");
    assert!(one > 1.7 * two, "one random queue: {one}, the better of two: {two}");
}

/// Jackson's theorem: each station is an M/M/1 queue with the flow that reaches it. A visit takes 1 / (mu - lambda), and 2 ms on the network.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_network_routed_by_chance_is_a_jackson_network() {
    let run = run_bundled("systems/jackson-network", &[]);
    // The share of the requests that visit each station, and its mean work in milliseconds, at 0.2 requests a millisecond.
    let stations = [("web", 1.0, 2.0), ("search", 0.4, 5.0), ("disk", 0.4 * 0.5 + 0.6 * 0.5, 5.0)];
    let mut expected = -2.0;
    for (name, visits, work) in stations {
        expected += visits * (2.0 + 1.0 / (1.0 / work - 0.2 * visits));
        assert!((share(&run, "busy", &of_service(name)) - 0.2 * visits * work).abs() < 0.04, "{name}");
    }
    expect_mean("Jackson", &waits(&run), expected);
}
