//! The longest valid prefix of a history in words.

use partita_check::Prefix;
use partita_load::History;

/// Describes a prefix. A long state is cut off, so `spell` first replaces the numbers in it that stand for other values.
pub fn story_of_prefix(prefix: &Prefix, history: &History, spell: impl FnOnce(&str) -> String) -> Vec<String> {
    Prefix { state_after: spell(&prefix.state_after), ..prefix.clone() }.story(history)
}
