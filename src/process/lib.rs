//! Layer 7: the kind `process`, whose replicas are unmodified Linux programs. The guide is `docs/processes.md`.
//!
//! A scenario file never contains a command. It names a *program*: a folder of scripts, within the folder that [`Processes`] was given.
//! Each run starts a tracer, boots the servers before time zero, and then drives each machine as a node of the simulation.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod archive;
mod assertions;
mod boot;
mod checks;
mod client;
mod cluster;
mod commands;
mod environment;
mod fingerprints;
mod folder;
mod kind;
mod log;
mod machine;
mod node;
mod power;
mod rehearsal;
mod replica;
mod setup;
mod shutdown;
mod sites;
mod sockets;

use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use partita_scenario::Registry;

use folder::ProgramsFolder;

/// The most replicas of one service.
const MOST_REPLICAS: u32 = 25;

/// The permission to run the scripts in one folder as the replicas of services.
///
/// The processes run in private namespaces, and see the host's files read-only. That guards against accidents, but it is no sandbox
/// for hostile code. Each run executes the present program again, and Partita's tracer takes over before its `main`.
///
/// ```no_run
/// # mod partita { pub use {partita_process as process, partita_scenario as scenario}; }
/// use partita::process::Processes;
/// use partita::scenario::{Registry, RunOptions, Scenario};
///
/// let registry = Processes::in_folder("programs").register(Registry::standard());
/// let scenario = Scenario::parse("etcd.json", &std::fs::read("etcd.json")?, &registry)?;
/// println!("{:?}", scenario.run(RunOptions { seed: 1, keep_trace: false })?.verdict);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Processes {
    folder: Arc<ProgramsFolder>,
}

impl Processes {
    /// Returns the permission for a folder that has one subfolder for each program.
    pub fn in_folder(folder: impl Into<PathBuf>) -> Self {
        Self { folder: Arc::new(ProgramsFolder::new(folder.into())) }
    }

    /// Adds the kind `process` and the expectations about real processes to a registry.
    #[must_use]
    pub fn register(self, registry: Registry) -> Registry {
        let doc = "Unmodified Linux programs, which the scripts in a folder start.";
        registry
            .with("process", doc, 1..=MOST_REPLICAS, move |fields| kind::read(&self.folder, fields))
            .with_scripts()
    }
}

/// A panic has ended its run, so the next user of a lock only cleans up.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
