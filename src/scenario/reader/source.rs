//! The text of a file, and positions in it.

/// The source of a document, with its name for error messages, usually a path.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Source {
    /// The name in error messages.
    pub name: String,
    /// The whole text. Bytes that were not UTF-8 are shown as U+FFFD.
    pub text: String,
}

impl Source {
    /// Line and column of a byte position, both from 1; a column is a character.
    pub fn line_and_column(&self, position: usize) -> (usize, usize) {
        let before = self.text.get(..position).unwrap_or(&self.text);
        let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
        (before.matches('\n').count() + 1, before[line_start..].chars().count() + 1)
    }
}
