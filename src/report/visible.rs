//! User-supplied texts made safe for a terminal, which would obey their control characters, and for XML, which forbids them.

use std::borrow::Cow;
use std::fmt::Write as _;

/// Escapes control characters as JSON does, such as `\u001b`. Line feeds and tabs are kept.
pub fn visible(text: &str) -> Cow<'_, str> {
    if !text.contains(is_escaped) {
        return Cow::Borrowed(text);
    }
    let mut shown = String::with_capacity(text.len());
    for c in text.chars() {
        if is_escaped(c) {
            let _ = write!(shown, "\\u{:04x}", u32::from(c));
        } else {
            shown.push(c);
        }
    }
    Cow::Owned(shown)
}

/// U+FFFE and U+FFFF are not control characters, but XML forbids them too.
fn is_escaped(c: char) -> bool {
    (c.is_control() && !matches!(c, '\n' | '\t')) || matches!(c, '\u{fffe}' | '\u{ffff}')
}

/// Colours, if there are any (ECMA-48 select graphic rendition).
#[derive(Clone, Copy)]
pub(super) struct Paint(pub(super) bool);

/// Placeholders for colour codes until a text is finished. They are noncharacters, which no valid text contains
/// (Unicode, section 23.7).
const MARKS: [(char, &str); 5] = [
    ('\u{fdd0}', "\u{1b}[0m"),
    ('\u{fdd1}', "\u{1b}[1m"),
    ('\u{fdd2}', "\u{1b}[31m"),
    ('\u{fdd3}', "\u{1b}[32m"),
    ('\u{fdd4}', "\u{1b}[33m"),
];

impl Paint {
    fn with(self, mark: usize, text: &str) -> String {
        if self.0 { format!("{}{text}{}", MARKS[mark].0, MARKS[0].0) } else { text.to_owned() }
    }

    pub(super) fn bold(self, text: &str) -> String {
        self.with(1, text)
    }

    pub(super) fn red(self, text: &str) -> String {
        self.with(2, text)
    }

    pub(super) fn green(self, text: &str) -> String {
        self.with(3, text)
    }

    pub(super) fn yellow(self, text: &str) -> String {
        self.with(4, text)
    }

    /// Finishes a text for a terminal: escapes its control characters, and turns the placeholders into colour codes.
    pub(super) fn finish(self, text: &str) -> String {
        let shown = visible(text).into_owned();
        if self.0 { MARKS.iter().fold(shown, |text, (mark, code)| text.replace(*mark, code)) } else { shown }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_obeys_colours_and_nothing_else() {
        let text = "a\u{1b}]0;t\u{7}\u{9b}1m\u{7f}\r\tb\n";
        assert_eq!(visible(text), "a\\u001b]0;t\\u0007\\u009b1m\\u007f\\u000d\tb\n");
        assert!(matches!(visible("é\t漢\n"), Cow::Borrowed(_)));
        let title = |paint: Paint| paint.finish(&format!("{} ok", paint.bold("\u{1b}[31mred")));
        assert_eq!(title(Paint(true)), "\u{1b}[1m\\u001b[31mred\u{1b}[0m ok");
        assert_eq!(title(Paint(false)), "\\u001b[31mred ok");
    }
}
