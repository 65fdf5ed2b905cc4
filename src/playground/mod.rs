//! Layer 10: the engine behind the playground, the page that runs scenarios itself.
//!
//! The page sends a request and gets a reply, both JSON ([`answer`]). What takes long tells its progress. `engine/` is the
//! WebAssembly module that the page loads, `web/` the page, and `build` puts both into one HTML file.
//!
//! Absent here: a second way to run, judge or show anything.

mod catalogue;
mod remedies;
mod request;
mod review;
mod runs;
mod sandbox;
mod texts;

use std::cell::Cell;

use serde_json::{Value, json};

use partita_scenario::Registry;

use request::PageRequest;

thread_local! {
    static IS_SIMULATING: Cell<bool> = const { Cell::new(false) };
}

/// Whether a panic at this moment refutes the run, as it would on the command line. The engine's panic hook asks, because WebAssembly
/// cannot catch a panic.
pub fn is_simulating() -> bool {
    IS_SIMULATING.get()
}

/// Answers a request of the page. `tell` hears of progress in between.
///
/// A reply is an object with a result, or with `problems` where the scenario cannot be read or run, or with `misused` where the
/// request itself is none.
///
/// ```
/// let run = r#"{ "run": { "sides": [{ "name": "mine", "text": "{ \"version\": 2 }" }] } }"#;
/// let reply = partita::playground::answer(run, &mut |_| {});
/// assert!(reply.contains("\"problems\":[{"));
/// ```
#[must_use]
pub fn answer(request: &str, tell: &mut dyn FnMut(&str)) -> String {
    let registry = Registry::standard();
    let mut tell = |progress: Value| tell(&progress.to_string());
    let reply = match serde_json::from_str(request) {
        Err(error) => json!({ "misused": error.to_string() }),
        Ok(PageRequest::Catalogue {}) => catalogue::catalogue(&registry),
        Ok(PageRequest::Read(written)) => runs::read(&registry, &written).unwrap_or_else(texts::problems),
        Ok(PageRequest::File(written)) => texts::file(&registry, written).unwrap_or_else(texts::problems),
        Ok(PageRequest::Course { name, text }) => {
            texts::course(&registry, &name, &text).unwrap_or_else(texts::problems)
        }
        Ok(PageRequest::Run { sides, measures }) => {
            runs::run(&registry, &sides, &measures).unwrap_or_else(texts::problems)
        }
        Ok(PageRequest::Sweep { of, first, count, to_failure }) => {
            runs::sweep(&registry, &of, (first, count, to_failure), &mut tell).unwrap_or_else(texts::problems)
        }
        Ok(PageRequest::Hunt { of, count }) => {
            runs::hunt(&registry, &of, count, &mut tell).unwrap_or_else(texts::problems)
        }
        Ok(PageRequest::Sandbox { task, store, actions }) => {
            sandbox::play(&registry, &task, store, &actions).unwrap_or_else(texts::problems)
        }
        Ok(PageRequest::Review(design)) => {
            review::review(&registry, &design, &mut tell).unwrap_or_else(texts::problems)
        }
        Ok(PageRequest::Repair(design)) => {
            review::repair(&registry, &design, &mut tell).unwrap_or_else(texts::problems)
        }
        Ok(PageRequest::Replay { experiment, design, changed }) => {
            review::replay(&registry, experiment, &design, &changed).unwrap_or_else(texts::problems)
        }
        Ok(PageRequest::Why { of, panicked }) => {
            remedies::why(&registry, &of, &panicked, &mut tell).unwrap_or_else(texts::problems)
        }
        Ok(PageRequest::Shrink { of, budget }) => {
            runs::shrink(&registry, &of, budget, &mut tell).unwrap_or_else(texts::problems)
        }
    };
    // Not through `Display`, which makes a call for each number and comma.
    serde_json::to_string(&reply).expect("a value is JSON")
}

#[cfg(test)]
mod tests;
