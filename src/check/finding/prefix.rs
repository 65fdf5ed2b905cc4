//! The part of a history that a search has linearized before it got stuck.

use partita_load::History;

use crate::sentence::clause;

/// The longest valid prefix of an object that is not linearizable. Operations are indices into the history.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Prefix {
    /// A linearization of the longest prefix that has one, up to the end of some operation. Empty if it is not known.
    pub linearized: Vec<usize>,
    /// The object's state after `linearized`.
    pub state_after: String,
    /// The operations that cannot follow the prefix, each with the reason, starting with the one at which the prefix ends.
    /// Empty if the budget ran out before that point was found.
    pub stuck: Vec<(usize, String)>,
}

/// The maximum number of stuck operations that an explanation lists.
const NAMED: usize = 3;

/// The maximum number of characters of a state that an explanation shows.
const SHOWN: usize = 60;

impl Prefix {
    /// Describes the prefix in a few lines: its length and resulting state, some of the operations that cannot follow, and how
    /// many more there are. Says so if the budget ran out before the longest prefix was found.
    pub fn story(&self, history: &History) -> Vec<String> {
        let Self { linearized, state_after, stuck } = self;
        let left = match state_after.char_indices().nth(SHOWN) {
            None => state_after.clone(),
            Some((end, _)) => format!("{}...", &state_after[..end]),
        };
        let order = match linearized.len() {
            1 => format!("1 operation, which leaves {left}"),
            before => format!("{before} operations, which leave {left}"),
        };
        let cannot = match stuck.as_slice() {
            [] if linearized.is_empty() => {
                return vec!["The budget was spent before a longest valid order was found.".to_owned()];
            }
            [] => {
                return vec![format!(
                    "Valid prefix: at least {order}. The budget was spent before a longer one was found."
                )];
            }
            [_] => "This cannot follow:".to_owned(),
            all => format!("These {} cannot follow:", all.len()),
        };
        let well = match linearized.len() {
            0 => format!("The valid prefix is empty, and the object holds {left}. {cannot}"),
            _ => format!("Valid prefix: {order}. {cannot}"),
        };
        let named = stuck.iter().take(NAMED).map(|(operation, _)| clause(history, *operation).to_string());
        let more = stuck.len().saturating_sub(NAMED);
        let more = (more > 0).then(|| format!("and {more} more"));
        std::iter::once(well).chain(named).chain(more).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::history;

    #[test]
    fn a_prefix_is_told_in_a_few_lines() {
        let history = history("1 w1 ok 0 1\n2 r ok5 2 3\n2 r ok6 4 5\n2 r ok7 6 7\n2 r ok8 8 9\n2 r ok9 10 11");
        let check = |linearized: usize, stuck: &[usize], state_after: &str, expected: &[&str]| {
            let stuck = stuck.iter().map(|&operation| (operation, "a reason".to_owned())).collect();
            let prefix = Prefix { linearized: (0..linearized).collect(), state_after: state_after.to_owned(), stuck };
            assert_eq!(prefix.story(&history), expected);
        };
        check(0, &[], "nil", &["The budget was spent before a longest valid order was found."]);
        check(
            1,
            &[],
            "1",
            &[
                "Valid prefix: at least 1 operation, which leaves 1. The budget was spent before a longer one was found.",
            ],
        );
        let first = "s-1 reads 5 (2s to 3s)";
        check(0, &[1], "nil", &["The valid prefix is empty, and the object holds nil. This cannot follow:", first]);
        check(1, &[1], "1", &["Valid prefix: 1 operation, which leaves 1. This cannot follow:", first]);
        let all = [
            "Valid prefix: 2 operations, which leave 1. These 5 cannot follow:",
            first,
            "s-2 reads 6 (4s to 5s)",
            "s-3 reads 7 (6s to 7s)",
            "and 2 more",
        ];
        check(2, &[1, 2, 3, 4, 5], "1", &all);
        let long = "é".repeat(61);
        let shown = format!("Valid prefix: 1 operation, which leaves {}.... This cannot follow:", "é".repeat(60));
        check(1, &[1], &long, &[&shown, first]);
    }
}
