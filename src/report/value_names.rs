//! The short names of generated values.
//!
//! Each client writes values of its own: the first 1, 2 and so on, and the second 1000000000001, 1000000000002. Reports, stories and
//! pages print those as `B1` and `B2`. Values also occur in the `Debug` text of users' messages, so they are found in printed data.

use crate::host::Request;
use crate::load::{History, SURGE};

/// The distance between the values of two clients.
const CLIENT_STRIDE: u64 = 1_000_000_000_000;

/// The distance between the values that one transaction writes to the same object. The second is printed as `B1_2`.
const REWRITE_STRIDE: u64 = 100_000_000_000;

/// The limits of a generated value. Other numbers of this length, such as times in nanoseconds, are rarely within them.
const MOST_CLIENTS: u64 = 1 << 20;
const MOST_VALUES: u64 = 10_000_000;

/// How the reports of one run print its values.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum ValueNames {
    #[default]
    Short,
    /// Also names the values that surges write, up to this number within a surge: 1000000023 is `a23`. Other runs have no such names,
    /// because a time in nanoseconds may look like one of these values.
    WithSurges(u64),
    Numbers,
}

impl ValueNames {
    /// A sum is no client's value, and printed data does not tell them apart. So a run keeps its numbers if the sum of a counter
    /// could be as large as a generated value.
    pub(super) fn of(history: &History) -> Self {
        let mut largest_sum = 0_u64;
        let mut largest_of_surge = None;
        for operation in &history.operations {
            largest_sum = largest_sum.saturating_add(added_by(&operation.request));
            if operation.number >= SURGE && !operation.request.is_read() {
                // An operation writes its own number plus one.
                largest_of_surge = largest_of_surge.max(Some(operation.number % SURGE + 1));
            }
        }

        if largest_sum >= REWRITE_STRIDE {
            return Self::Numbers;
        }
        largest_of_surge.filter(|_| largest_sum < SURGE).map_or(Self::Short, Self::WithSurges)
    }

    pub(super) fn print(self, data: &str) -> String {
        match self {
            Self::Short => with_value_names(data, 0),
            Self::WithSurges(largest) => with_value_names(data, largest),
            Self::Numbers => data.to_owned(),
        }
    }
}

/// Returns the amount by which a request changes counters, in either direction.
fn added_by(request: &Request) -> u64 {
    match request {
        Request::Add { delta, .. } => delta.unsigned_abs(),
        Request::Transaction(parts) => parts.iter().map(added_by).fold(0, u64::saturating_add),
        _ => 0,
    }
}

/// Returns printed data with a short name for each generated value.
fn with_value_names(data: &str, largest_of_surge: u64) -> String {
    let is_border = |character: char| !character.is_alphanumeric() && character != '_';
    let mut named = String::with_capacity(data.len());
    for part in data.split_inclusive(is_border) {
        let word = part.trim_end_matches(is_border);
        let name = value_name(word, largest_of_surge).filter(|_| !named.ends_with(['-', '.']));
        named.push_str(name.as_deref().unwrap_or(word));
        named.push_str(&part[word.len()..]);
    }
    named
}

fn value_name(word: &str, largest_of_surge: u64) -> Option<String> {
    let value: u64 = word.parse().ok()?;
    let client = value / CLIENT_STRIDE;
    let rewrites = value % CLIENT_STRIDE / REWRITE_STRIDE;
    let surge = value % REWRITE_STRIDE / SURGE;
    let number = value % SURGE;
    let largest = if surge > 0 { largest_of_surge } else { MOST_VALUES - 1 };
    if value == number || client >= MOST_CLIENTS || !(1..=largest).contains(&number) {
        return None;
    }

    let mut prefix = if client > 0 { letters(client) } else { String::new() };
    prefix.extend((surge > 0).then(|| letters(surge - 1).to_lowercase()));
    Some(if rewrites > 0 { format!("{prefix}{number}_{}", rewrites + 1) } else { format!("{prefix}{number}") })
}

/// Counts like the columns of a spreadsheet, from A for zero.
fn letters(number: u64) -> String {
    let before = if number >= 26 { letters(number / 26 - 1) } else { String::new() };
    format!("{before}{}", char::from(b'A' + (number % 26) as u8))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_letter_stands_for_the_client() {
        assert_eq!(with_value_names("100000000016 1200000000016", 0), "16_2 B16_3");
        assert_eq!(
            with_value_names("[7, 1000000000591, 2000000000001] | Int(26000000000003).", 0),
            "[7, B591, C1] | Int(AA3)."
        );
    }

    #[test]
    fn a_small_letter_stands_for_a_surge() {
        let data = "app-1000000022 appends 1000000023, 1002000000007 at 1002000000";
        assert_eq!(with_value_names(data, 50), "app-1000000022 appends a23, Bb7 at 1002000000");
        assert_eq!(with_value_names(data, 0), data);
    }

    #[test]
    fn other_long_numbers_stay() {
        let others = "k1000000000001 1000000000000 1234567890123 -1000000000001 0.1000000000001";
        assert_eq!(with_value_names(others, 0), others);
    }
}
