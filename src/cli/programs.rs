//! The flag `--programs`, without which no command can start a process, and the records of such runs.

use std::path::Path;

use serde_json::{Map, Value};

use partita_scenario::{Registry, Run, Scenario};

use super::output::CommandError;

/// Returns the registry with the kind `process`.
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
pub(super) fn allow(folder: &str, registry: &Registry) -> Result<Registry, CommandError> {
    if !Path::new(folder).is_dir() {
        return Err(CommandError::usage(format!(
            "error: --programs {folder}: there is no such folder; it needs a subfolder of scripts for each program"
        )));
    }
    Ok(partita_process::Processes::in_folder(folder).register(registry.clone()))
}

#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
pub(super) fn allow(folder: &str, _: &Registry) -> Result<Registry, CommandError> {
    let folder = Path::new(folder).display();
    Err(CommandError::usage(format!("error: --programs {folder}: real processes need Linux on x86-64")))
}

/// Refuses a search that would make hundreds of runs, or copy a run in progress.
pub(super) fn refuse_search(command: &str, scenario: &Scenario) -> Result<(), CommandError> {
    if scenario.has_processes() {
        return Err(CommandError::usage(format!(
            "error: `{command}` cannot use real processes; `hunt` and `weaknesses` search them for failures"
        )));
    }
    Ok(())
}

/// Returns the fingerprints of the computer and of the executables, for the manifest of a run.
pub(super) fn environment(run: &Run) -> Map<String, Value> {
    run.processes.environment.iter().map(|(name, print)| (name.clone(), print.as_str().into())).collect()
}

/// Says what has changed since a run with processes was stored with this manifest.
pub(super) fn changes_since(manifest: &Value, run: &Run) -> Option<String> {
    let stored = manifest["processes"].as_object()?;
    let now = environment(run);

    // The script of a changed run may start other executables, so only those of both runs count.
    let differing = stored.iter().filter(|(name, print)| now.get(*name).is_some_and(|other| other != *print));
    let mut changed: Vec<_> = differing.map(|(name, _)| name.as_str()).collect();
    if manifest["partita"] != env!("CARGO_PKG_VERSION") {
        changed.push("the version of Partita");
    }
    (!changed.is_empty()).then(|| {
        format!("real processes repeat only in the same environment; these have changed: {}", changed.join(", "))
    })
}
