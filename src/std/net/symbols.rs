//! The names of the functions and statics of a program, from the symbols of the executable. A stripped one has none.

use std::collections::BTreeSet;
use std::panic::Location;

use super::glibc::{CallStack, addresses_of_statics};
use crate::glibc::copy_of_memory;

/// The crates that only carry out what others ask for. Their statics, such as the next id of a task, reach no run.
const FOUNDATIONS: [&str; 14] = [
    "alloc",
    "backtrace",
    "console",
    "core",
    "futures_core",
    "futures_util",
    "indicatif",
    "libc",
    "mio",
    "parking_lot_core",
    "socket2",
    "std",
    "tokio",
    "tracing_core",
];

/// The largest number of functions that a sentence names.
const NAMED_CALLERS: usize = 3;

/// Returns the paths of the symbols at an address, the innermost first. It leaves out those of Partita, of foundations and of C.
fn paths_at(address: usize) -> Vec<String> {
    let mut paths = Vec::new();
    backtrace::resolve(std::ptr::without_provenance_mut(address), |symbol| {
        paths.extend(symbol.name().map(|name| format!("{name:#}")));
    });

    paths.retain(|path| crate_of(path).is_some_and(|name| !FOUNDATIONS.contains(&name) && !is_of_partita(name)));
    for path in &mut paths {
        // The body of an async function is a closure.
        while let Some((parent, _)) = path.rsplit_once("::").filter(|(_, last)| last.starts_with('{')) {
            path.truncate(parent.len());
        }
    }
    paths
}

fn is_of_partita(name: &str) -> bool {
    name == "partita" || name.starts_with("partita_")
}

/// For a method, this is the crate of the type. A built-in type, as in `<bool>::then`, has none.
fn crate_of(path: &str) -> Option<&str> {
    let (name, _) = path.trim_start_matches(['<', '&']).split_once("::")?;
    let is_identifier = name.chars().all(|letter| letter.is_alphanumeric() || letter == '_');
    (is_identifier && !name.starts_with('_')).then_some(name)
}

fn functions_of(stack: &CallStack) -> Vec<String> {
    let mut functions: Vec<_> = stack.addresses().iter().flat_map(|&address| paths_at(address)).collect();
    functions.dedup();
    functions
}

/// Names the innermost function of each crate that has led to a call.
pub(super) fn callers(stack: &CallStack) -> Option<String> {
    let mut crates = BTreeSet::new();
    let mut functions = functions_of(stack);
    functions.retain(|function| crates.insert(crate_of(function).map(str::to_owned)));
    chain_in_words(&functions, stack.task)
}

/// Names the innermost functions that all these samples of one thread share.
pub(super) fn common_callers(stacks: &[CallStack]) -> Option<String> {
    let mut samples = stacks.iter().map(functions_of);
    let mut common = samples.next()?;
    samples.for_each(|sample| common.retain(|function| sample.contains(function)));
    let task = stacks.iter().map(|stack| stack.task).reduce(|one, other| if one == other { one } else { None });
    chain_in_words(&common, task.flatten())
}

fn chain_in_words(functions: &[String], task: Option<&Location<'_>>) -> Option<String> {
    let mut names: Vec<_> = functions.iter().take(NAMED_CALLERS).map(|function| format!("`{function}`")).collect();
    names.extend(task.map(|task| format!("the task spawned at {}:{}", task.file(), task.line())));
    (!names.is_empty()).then(|| names.join(", under "))
}

/// Returns the paths of the statics whose bytes a run changes. That misses a change behind a pointer.
pub(crate) fn statics_changed_by(run: &mut dyn FnMut()) -> Vec<String> {
    let addresses = addresses_of_statics();
    let before = copy_of_memory(&addresses).unwrap_or_default();
    run();
    let after = copy_of_memory(&addresses).unwrap_or_default();

    // The library expects a return address, and so looks one byte before it.
    let changed = addresses.zip(before.iter().zip(&after)).filter(|(_, (old, new))| old != new);
    let paths: BTreeSet<_> = changed.flat_map(|(address, _)| paths_at(address + 1)).collect();
    paths.into_iter().collect()
}
