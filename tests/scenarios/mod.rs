//! The bundled scenarios.

mod bundled;
mod digests;
mod papers;

use partita::check::Verdict;
use partita::scenario::Run;

/// The checks that decide the verdict, or `-` if all hold.
fn deciding(run: &Run) -> String {
    let names: Vec<_> = run.checks.iter().filter(|check| check.verdict != Verdict::Holds).collect();
    let names: Vec<_> = names.iter().filter(|check| check.verdict == run.verdict).map(|check| &*check.name).collect();
    if names.is_empty() { "-".to_owned() } else { names.join(",") }
}
