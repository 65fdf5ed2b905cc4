//! A run with its elapsed time, or the error of the command.

use std::time::Duration;

use partita_scenario::RunError;

use super::output::CommandError;

/// Calls a function without printing the panics of nodes. Returns its result and the time that it took.
#[expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "how long a run took is no part of its result"
)]
pub(super) fn quietly<T>(run: impl FnOnce() -> Result<T, RunError>) -> Result<(T, Duration), CommandError> {
    let start = std::time::Instant::now();
    let result = partita_explore::quietly(run);
    let elapsed = start.elapsed();
    match result {
        Ok(value) => Ok((value, elapsed)),
        Err(error) => Err(CommandError::usage(format!("error: this scenario cannot run: {error}"))),
    }
}
