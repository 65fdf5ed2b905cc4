//! The time for which users wait is a requirement, and no remedy may raise it.
//!
//! The default `timeout` of a client grows with its retries, and with those of the services behind it. A new `retry` would then seem
//! to cure a slow service, although only the longer wait does. So such a change also writes the timeouts that the clients had.

use serde_json::Value;

use partita_scenario::{Scenario, duration, escaped};

use super::change::{Change, Edit};

/// Whether a client of a file leaves its timeout to the default.
pub(super) fn has_default_timeout(file: &Value) -> bool {
    file["clients"].as_object().is_some_and(|clients| clients.values().any(|client| client.get("timeout").is_none()))
}

/// Lets the last of some changes keep each timeout of a client that is longer in the changed scenario.
pub(super) fn keep_timeouts(changes: &mut [Change], unchanged: &Scenario, changed: &Scenario) {
    let Some(last) = changes.last_mut() else { return };
    for name in unchanged.resolved["clients"].as_object().into_iter().flat_map(|clients| clients.keys()) {
        let pointer = format!("/clients/{}/timeout", escaped(name));
        let [before, after] = [unchanged, changed].map(|it| duration(it.resolved.pointer(&pointer)?.as_str()?).ok());
        if let Some(before) = before
            && Some(before) < after
        {
            last.kept_timeouts.push(Edit { pointer, value: before.to_string().into() });
        }
    }
}
