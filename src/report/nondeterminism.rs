//! The advice at the end of every report on two runs that should be equal.

use partita_scenario::{DivergenceClues, Run};

use super::audience::has_processes;

/// The largest number of statics or files that a report names.
const MOST_NAMES: usize = 8;

/// The usual causes of nondeterminism, each with its remedy.
const USUAL_CAUSES: &str = "\
A node, or a library in it, uses something outside its context. The usual causes:
  thread_rng, OsRng, Uuid::new_v4     seed the library with cx.random_seed(), or override what it draws
  iterating a HashMap or HashSet      use a BTreeMap or a fixed hasher, or sort the library's output
  Instant::now, SystemTime::now       pass in cx.monotonic_now(), or drive the library by ticks; in async code, tokio::time::Instant
  a static, a thread-local, a thread  keep all state in the node, and do all work in its callbacks
  an address in a Debug output        print an id instead
  a side effect of Debug or a log     remove it; building a HashMap is one, because it changes the order of all later ones
On Linux, the package partita-std puts the first three under the seed: call partita_std::enable().";

/// The causes that remain under `partita-std`.
const CAUSES_UNDER_HOOKS: &str = "\
A node, or a library in it, uses something that the seed does not decide. The usual causes:
  a static                            create the value in the node, or in the main function of a program
  the id of a thread                  seed the library when the node starts; for the crate fastrand, call fastrand::seed
  an address, as a key or in a text   use an id instead
  a side effect of Debug or a log     remove it; building a HashMap is one, because it changes the order of all later ones";

/// The causes in real processes.
const CAUSES_IN_PROCESSES: &str = "\
A process has seen something that the seed does not decide. The usual causes:
  a file of the host has changed      keep scripts, packages and caches unchanged while Partita runs
  the instruction rdrand              Partita hides it only on processors with `cpuid_fault` in /proc/cpuinfo
  a loop that waits for a thread      it has to sleep, yield, read a clock, or change nothing
With --out, the history and the logs of the first run are kept.";

/// Returns a paragraph with the files of the host that real processes have found in different states, or nothing.
pub fn changed_host_files([one, other]: [&Run; 2]) -> String {
    let has_changed =
        |(path, hash): &(&String, &u64)| other.processes.host_files.get(*path).is_some_and(|it| it != *hash);
    let changed = one.processes.host_files.iter().filter(has_changed).take(MOST_NAMES);
    let paths: String = changed.map(|(path, _)| format!("  {}\n", path.escape_debug())).collect();
    if paths.is_empty() { paths } else { format!("These files of the host differed between the runs:\n{paths}\n") }
}

/// Returns the likely causes for which another run of the same seed has differed from this one.
pub fn causes_of_nondeterminism(run: &Run) -> String {
    if has_processes(run) {
        return CAUSES_IN_PROCESSES.to_owned();
    }

    let DivergenceClues { refusal, statics, is_isolated } = &run.divergence;
    if let Some(refusal) = refusal {
        return format!(
            "Only one of the runs was refused, as happens if a library tries something once and keeps the result in a static:\n  {refusal}"
        );
    }

    let usual = if *is_isolated { CAUSES_UNDER_HOOKS } else { USUAL_CAUSES };
    if statics.is_empty() {
        return usual.to_owned();
    }

    let names: String = statics.iter().take(MOST_NAMES).map(|name| format!("  {name}\n")).collect();
    format!(
        "Each run changes these statics, so the next one starts from another state:\n{names}\
         If such a static is in a dependency, make it a `thread_local!` in a copy of that crate, and name the copy under\n\
         [patch.crates-io] in Cargo.toml. Each run has a fresh thread.\n\n{usual}"
    )
}
