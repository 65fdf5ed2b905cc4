//! Encoding of non-integer values as integers: checkers only compare values.
//!
//! A variant of `Value` with a text in it would cost every store and every checker a case and a copy.

use std::collections::{BTreeMap, BTreeSet};

use partita_kernel::Gather;

use super::edn::{Edn, EdnForm};
use super::forms::Forms;

/// A number of fewer digits than this stands for no word.
const DIGITS: usize = 19;

/// The values of a history that are not 64-bit integers, each with a number that differs from all integers of the history. Two
/// values have the same number if and only if they are equal.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Words {
    numbers: BTreeMap<String, i64>,
    spelled: BTreeMap<i64, String>,
    /// Integers that occur and might be taken for words.
    taken: BTreeSet<i64>,
}

impl Words {
    /// For the history in this text, before any value of it is read.
    pub(super) fn of(text: &str) -> Self {
        let taken = digits(text).filter_map(|(from, to)| text[..to].get(from.checked_sub(1)?..)?.parse().ok());
        Self { taken: taken.gather(), ..Self::default() }
    }

    /// The number of a value, from its identity (equal values have equal ones) and how it is spelled. Numbers count from the
    /// least integer of 64 bits on, which is as far as can be from those that histories have.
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
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.spelled.is_empty()
    }

    /// What a number stands for, as the history spells it where it is first found.
    #[must_use]
    pub fn spelled(&self, number: i64) -> Option<&str> {
        self.spelled.get(&number).map(String::as_str)
    }

    /// The text that a number stands for: what is between the quotes of a text, everything else as the history spells it.
    #[must_use]
    pub fn text(&self, number: i64) -> String {
        let Some(spelled) = self.spelled(number) else { return number.to_string() };
        match Forms::new(spelled, 0).whole() {
            Ok(Some(EdnForm { value: Edn::Text(text), .. })) => text,
            _ => spelled.to_owned(),
        }
    }

    /// A text that speaks of the values of the history, in the words of the history.
    #[must_use]
    pub fn tell(&self, text: &str) -> String {
        self.replace(text, str::to_owned)
    }

    /// The same for a person to read: of a long word its beginning and its end.
    #[must_use]
    pub fn tell_in_brief(&self, text: &str) -> String {
        self.replace(text, |word| in_brief(word, SHOWN))
    }

    /// A text with something for each word in the place of its number.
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

/// How many characters of a word are shown from its beginning, and as many from its end.
const SHOWN: usize = 40;

/// Of a text that is much longer, this many characters from its beginning and from its end.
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

/// Where the digits of long numbers stand in a text.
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
