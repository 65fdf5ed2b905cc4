//! The words for changes of settings.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use partita_advice::remedies::{Action, Change};
use partita_check::finding::Text;
use partita_scenario::unescaped;

/// Describes some changes, such as `db: failover.fence false -> true`.
pub(crate) fn changes_words(changes: &[Change]) -> String {
    let describe = |(place, change): (usize, &Change)| {
        let is_said = changes[..place].last().is_some_and(|last| subject(last) == subject(change));
        let mut words =
            if is_said { action_words(change) } else { format!("{}: {}", subject(change), action_words(change)) };

        // Several changes may keep the same timeout, which the last one says.
        let later: Vec<_> = changes[place + 1..].iter().flat_map(|later| &later.kept_timeouts).collect();
        for kept in change.kept_timeouts.iter().filter(|kept| !later.contains(kept)) {
            let client = unescaped(kept.pointer.split('/').nth(2).unwrap_or_default());
            let whose = if client == change.owner { "its".to_owned() } else { format!("{client}'s") };
            words += &format!(", and keep {whose} timeout of {}", plain(&kept.value));
        }
        words
    };
    changes.iter().enumerate().map(describe).collect::<Vec<_>>().join(", and ")
}

fn subject(Change { owner, callee, context, endpoint, balanced, .. }: &Change) -> String {
    match (balanced, callee, context.as_ref().or(endpoint.as_ref())) {
        (Some(service), ..) => format!("the load balancer in front of {service}, for {owner}"),
        (None, Some(callee), Some(context)) => format!("{owner}, call to {callee} in {context}"),
        (None, Some(callee), None) => format!("{owner}, call to {callee}"),
        (None, None, _) => owner.clone(),
    }
}

/// Returns a line for each note that stands nearest to one of some changes.
pub(crate) fn note_lines(changes: &[Change]) -> Vec<String> {
    let notes: BTreeSet<_> = changes.iter().filter_map(|change| change.note.as_ref()).collect();
    notes.into_iter().map(|note| format!("your note: {note}")).collect()
}

/// Prints a value, and a string without its quotes.
fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn action_words(Change { setting, action, replaces, .. }: &Change) -> String {
    // Omit the name of the list of guards, but name the probe or the compensation that contains it.
    let within = setting.rsplit_once('.').map_or_else(String::new, |(outer, _)| format!(" in {outer}"));
    match action {
        Action::Set { from: Some(from), to: Some(to) } => format!("{setting} {} -> {}", plain(from), plain(to)),
        Action::Set { from: None, to: Some(to) } if *to == json!({}) => format!("add {setting}"),
        Action::Set { from: None, to: Some(to) } => format!("set {setting} to {}", plain(to)),
        Action::Set { to: None, .. } => format!("remove {setting}"),
        Action::Restore(safeguard) => format!("restore the safeguard {safeguard}"),
        Action::Add(guards) => {
            let replaced = replaces.as_ref().map(|setting| format!(" in place of `{setting}`")).unwrap_or_default();
            format!("add {}{within}{replaced}", Text::list(guards.iter().map(guard_words), usize::MAX))
        }
        Action::DropCalls(services) => format!("remove the call to {}{within}", Text::list(services, usize::MAX)),
        Action::Remove(guard) => format!("remove {guard}{within}"),
        Action::Swap { outer, inner } => format!("move {inner} outside {outer}{within}"),
    }
}

/// Names a guard with its settings: `retry`, `timeout 250ms` or `hedge (after p95)`.
fn guard_words(guard: &Value) -> String {
    match guard.as_object().and_then(|fields| fields.iter().next()) {
        Some((kind, Value::Object(settings))) => {
            let settings: Vec<_> = settings.iter().map(|(name, value)| format!("{name} {}", plain(value))).collect();
            format!("{kind} ({})", settings.join(", "))
        }
        Some((kind, value)) => format!("{kind} {}", plain(value)),
        None => plain(guard),
    }
}
