//! Encoding of non-integer values as integers: checkers only compare values.
//!
//! A string variant of `Value` would add a case and a copy to every store and checker.

use std::collections::{BTreeMap, BTreeSet};

use partita_kernel::Gather;

use super::edn::{Edn, EdnForm};
use super::forms::Forms;

/// The minimum number of digits of a number that encodes a value.
const DIGITS: usize = 19;

/// The values of a history that are not 64-bit integers, each with a number that differs from all integers of the history. Two
/// values have the same number if and only if they are equal.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Words {
    numbers: BTreeMap<String, i64>,
    spelled: BTreeMap<i64, String>,
    /// Integers of the history that could collide with the encoding, and so are skipped.
    taken: BTreeSet<i64>,
}

impl Words {
    /// Creates an empty encoding that avoids the integers in `text`.
    pub(super) fn of(text: &str) -> Self {
        let taken = digits(text).filter_map(|(from, to)| text[..to].get(from.checked_sub(1)?..)?.parse().ok());
        Self { taken: taken.gather(), ..Self::default() }
    }

    /// Returns the number that encodes a value. `identity` is its canonical text. Numbers count up from `i64::MIN`,
    /// far from the integers that histories usually contain.
    pub(super) fn number(&mut self, identity: String, spelled: impl FnOnce() -> String) -> i64 {
        if let Some(&number) = self.numbers.get(&identity) {
            return number;
        }
        let last = self.spelled.last_key_value().map(|(&number, _)| number);
        let mut number = last.map_or(i64::MIN, |last| last + 1);
        while self.taken.contains(&number) {
            number += 1;
        }
        self.spelled.insert(number, spelled());
        self.numbers.insert(identity, number);
        number
    }

    /// Whether all values are integers, nil, and lists of integers.
    pub fn is_empty(&self) -> bool {
        self.spelled.is_empty()
    }

    /// Returns the value that a number encodes, spelled as at its first occurrence in the history.
    pub fn spelled(&self, number: i64) -> Option<&str> {
        self.spelled.get(&number).map(String::as_str)
    }

    /// Decodes a number. A string is returned without its quotes, and any other value as the history spells it.
    pub fn text(&self, number: i64) -> String {
        let Some(spelled) = self.spelled(number) else { return number.to_string() };
        match Forms::new(spelled, 0).whole() {
            Ok(Some(EdnForm { value: Edn::Text(text), .. })) => text,
            _ => spelled.to_owned(),
        }
    }

    /// Replaces each encoded number in a text with the value that it stands for.
    pub fn tell(&self, text: &str) -> String {
        self.replace(text, str::to_owned)
    }

    /// As [`Self::tell`], but abbreviates long values.
    pub fn tell_in_brief(&self, text: &str) -> String {
        self.replace(text, |word| in_brief(word, SHOWN))
    }

    /// Replaces each encoded number in a text with the result of `told_as` for its value.
    fn replace(&self, text: &str, told_as: impl Fn(&str) -> String) -> String {
        if self.is_empty() {
            return text.to_owned();
        }
        let (mut told, mut rest) = (String::new(), 0);
        for (from, to) in digits(text) {
            let before = &text[rest..from];
            let Some(before) = before.strip_suffix('-').filter(|before| !before.ends_with(char::is_alphanumeric))
            else {
                continue;
            };
            let number = text[from - 1..to].parse().ok();
            if let Some(word) = number.and_then(|number| self.spelled(number)) {
                told.push_str(before);
                told.push_str(&told_as(word));
                rest = to;
            }
        }
        told + &text[rest..]
    }
}

/// The number of characters shown from each end of a long value.
const SHOWN: usize = 40;

/// Abbreviates a text of more than `3 * shown` characters to `shown` characters from each end.
pub(super) fn in_brief(text: &str, shown: usize) -> String {
    let length = text.chars().count();
    let at = |place: usize| text.char_indices().nth(place).map(|(at, _)| at);
    match (at(shown), length.checked_sub(shown).and_then(at)) {
        (Some(first), Some(last)) if length > 3 * shown => {
            format!("{} ... {} ({length} characters)", &text[..first], &text[last..])
        }
        _ => text.to_owned(),
    }
}

/// Returns the byte ranges of the digit sequences that are long enough to encode a value.
fn digits(text: &str) -> impl Iterator<Item = (usize, usize)> {
    let bytes = text.as_bytes();
    let mut at = 0;
    std::iter::from_fn(move || {
        loop {
            let from = at + bytes.get(at..)?.iter().position(u8::is_ascii_digit)?;
            let length = bytes[from..].iter().position(|byte| !byte.is_ascii_digit()).unwrap_or(bytes.len() - from);
            at = from + length;
            if length >= DIGITS {
                return Some((from, at));
            }
        }
    })
}
