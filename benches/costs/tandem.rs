//! Three M/M/1 handlers in a row. `tandem.py` has the same system in `SimPy`, and `large.py` compares the two.

use partita::scenario::{Document, RunOptions, Scenario};

use super::loops::per_unit;
use super::{Row, scenario};

const TANDEM: &str = include_str!("../calls/tandem.json");

/// The rate of requests in [`TANDEM`], and their mean latency in seconds: the sum of 1 / (1 / work - rate) over the handlers.
const PER_SECOND: u64 = 100;
const MEAN_LATENCY: f64 = 0.040 + 0.010 + 0.070 / 3.0;

/// The requests of a timed run. With this many, chance moves their mean latency by a few percent.
const REQUESTS: u64 = 200_000;

pub fn with_requests(requests: u64) -> Scenario {
    let duration = format!(r#""{}s""#, requests / PER_SECOND);
    let document = Document::parse("bench", TANDEM.as_bytes()).expect("JSON");
    scenario(&document.set_all([("/duration", &*duration)]).expect("a duration").source().text)
}

/// Times a run as in a sweep, or with the record of requests. A fast run counts only if it has the latency that theory predicts.
fn turn(is_recorded: bool) -> impl FnMut() -> f64 {
    let scenario = with_requests(REQUESTS);
    move || {
        per_unit(REQUESTS, || {
            let options = RunOptions { seed: 1, keep_trace: false };
            let run = if is_recorded { scenario.run(options) } else { scenario.measure(options.seed) };

            let seconds = run.expect("a run").metrics.latencies().mean().expect("answers").as_nanos() as f64 / 1e9;
            assert!((seconds / MEAN_LATENCY - 1.0).abs() < 0.1, "a mean latency of {seconds} s is of another system");
        })
    }
}

pub fn row() -> Row {
    let row = Row::new("request through three handlers, with the record of requests", turn(true));
    Row { turns: 5, ..row.beside("without it", turn(false)) }
}
