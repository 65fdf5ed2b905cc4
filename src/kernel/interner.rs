//! Numbers for texts that recur.

use super::hash::stable_hash_str;
use super::table::Table;

/// Texts in one allocation, by number.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TextList {
    joined: String,
    ends: Vec<usize>,
}

impl TextList {
    /// Appends a text.
    pub fn push(&mut self, text: &str) {
        self.joined.push_str(text);
        self.ends.push(self.joined.len());
    }

    /// Returns the text with this number.
    pub fn get(&self, number: usize) -> Option<&str> {
        let end = *self.ends.get(number)?;
        let start = number.checked_sub(1).map_or(0, |before| self.ends[before]);
        Some(&self.joined[start..end])
    }

    /// Returns all texts in their order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &str> {
        (0..self.ends.len()).map(|number| self.get(number).unwrap_or_default())
    }
}

/// Keeps each text once, and numbers the texts from 0 in the order of their first use.
#[derive(Clone, Debug, Default)]
pub struct Interner {
    texts: TextList,
    /// The number of each text, by its hash. If another text has that hash, the next free key is used.
    numbers: Table<u64, u32>,
}

impl Interner {
    /// Returns the number of a text, and adds the text if it is new.
    pub fn intern(&mut self, text: &str) -> u32 {
        let mut key = stable_hash_str(text);
        while let Some(&number) = self.numbers.get(key) {
            if self.texts.get(number as usize) == Some(text) {
                return number;
            }
            key = key.wrapping_add(1);
        }

        // Each text takes far more than a byte, so memory ends before the numbers do.
        let number = self.numbers.len() as u32;
        self.texts.push(text);
        self.numbers.insert(key, number);
        number
    }

    /// Returns the texts by their numbers.
    pub const fn texts(&self) -> &TextList {
        &self.texts
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_with_one_hash_stay_apart() {
        let mut interner = Interner::default();
        interner.texts.push("first");
        interner.numbers.insert(stable_hash_str("second"), 0);

        assert_eq!(["second", "", "second", ""].map(|text| interner.intern(text)), [1, 2, 1, 2]);
        assert_eq!(Vec::from_iter(interner.texts().iter()), ["first", "second", ""]);
    }
}
