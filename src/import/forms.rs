//! A non-recursive parser for EDN and JSON: one form after the other, each with its position.

use super::edn::{Edn, EdnForm};
use super::flaw::Flaw;

/// The maximum nesting depth. Deeper input is either broken or malicious.
const DEEPEST: usize = 100;

/// The syntax of the input.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Syntax {
    Edn,
    /// Like EDN, but with `null` and with colons after keys, and without comments and tags.
    Json,
}

/// A collection, tag or discard that the parser has opened and not yet closed.
struct OpenForm {
    at: usize,
    kind: FormKind,
    parts: Vec<EdnForm>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum FormKind {
    List,
    Vector,
    Set,
    Map,
    /// A tag, which applies to the next form.
    Tag,
    /// The next form is commented out.
    Discard,
}

impl FormKind {
    const fn name(self) -> &'static str {
        match self {
            Self::List => "list",
            Self::Vector => "vector",
            Self::Set => "set",
            Self::Map => "map",
            Self::Tag => "tag",
            Self::Discard => "#_",
        }
    }

    const fn closing(self) -> Option<char> {
        match self {
            Self::List => Some(')'),
            Self::Vector => Some(']'),
            Self::Set | Self::Map => Some('}'),
            Self::Tag | Self::Discard => None,
        }
    }
}

/// An iterator over the forms of a text. It yields the elements of an outermost list or vector one by one, so that a
/// long history is not held in memory twice. It stops after the first error.
pub(super) struct Forms<'t> {
    text: &'t str,
    syntax: Syntax,
    at: usize,
    /// The outermost list or vector.
    outermost: Option<(usize, FormKind)>,
    frames: Vec<OpenForm>,
}

impl Iterator for Forms<'_> {
    type Item = Result<EdnForm, Flaw>;

    fn next(&mut self) -> Option<Self::Item> {
        let next = self.form().transpose();
        if let Some(Err(_)) = next {
            self.at = self.text.len();
            self.outermost = None;
            self.frames.clear();
        }
        next
    }
}

impl<'t> Forms<'t> {
    /// Creates an EDN parser that starts at the byte `at`.
    pub(super) const fn new(text: &'t str, at: usize) -> Self {
        Self { text, syntax: Syntax::Edn, at, outermost: None, frames: Vec::new() }
    }

    /// Creates a parser for a whole text in the given syntax.
    pub(super) const fn of(text: &'t str, syntax: Syntax) -> Self {
        Self { text, syntax, at: 0, outermost: None, frames: Vec::new() }
    }

    /// Returns the byte offset of the unread rest of the text.
    pub(super) const fn at(&self) -> usize {
        self.at
    }

    /// Parses the next form whole, without unwrapping an outermost list or vector.
    pub(super) fn whole(&mut self) -> Result<Option<EdnForm>, Flaw> {
        loop {
            self.skip_blanks();
            let Some(next) = self.text[self.at..].chars().next() else { return self.end().map(|()| None) };
            if let Some(mut form) = self.step(next)? {
                // Pass the form to the enclosing frame: a tag wraps it, `#_` discards it, and a collection appends
                // it.
                loop {
                    match self.frames.last_mut() {
                        None => return Ok(Some(form)),
                        Some(&mut OpenForm { kind: FormKind::Tag, at, .. }) => {
                            let tag = token(&self.text[at + 1..]).to_owned();
                            form = EdnForm { at, value: Edn::Tagged(tag, Box::new(form)) };
                        }
                        Some(OpenForm { kind: FormKind::Discard, .. }) => {
                            self.frames.pop();
                            break;
                        }
                        Some(frame) => {
                            frame.parts.push(form);
                            break;
                        }
                    }
                    self.frames.pop();
                }
            }
        }
    }

    fn form(&mut self) -> Result<Option<EdnForm>, Flaw> {
        loop {
            self.skip_blanks();
            match (self.text[self.at..].chars().next(), self.outermost) {
                (Some(open @ ('(' | '[')), None) => {
                    self.outermost = Some((self.at, if open == '(' { FormKind::List } else { FormKind::Vector }));
                    self.at += 1;
                }
                (Some('#'), _) if self.is_tag() => {
                    self.at += 1 + token(&self.text[self.at + 1..]).len();
                }
                (Some(close), Some((_, kind))) if Some(close) == kind.closing() => {
                    self.outermost = None;
                    self.at += 1;
                }
                _ => return self.whole(),
            }
        }
    }

    /// Whether the `#` at the current position begins a tag.
    fn is_tag(&self) -> bool {
        self.syntax == Syntax::Edn && self.text[self.at + 1..].starts_with(char::is_alphabetic)
    }

    /// Handles the end of the text, which is an error if a form is still open.
    fn end(&mut self) -> Result<(), Flaw> {
        let open = self.frames.last().map(|frame| (frame.at, frame.kind)).or(self.outermost);
        let Some((at, kind)) = open else { return Ok(()) };
        let line = self.text[..at].matches('\n').count() + 1;
        Err(Flaw::new(self.text.len(), format!("the text ends inside the {} opened on line {line}", kind.name())))
    }

    /// Reads one token, and returns the form that it completes, if any.
    fn step(&mut self, next: char) -> Result<Option<EdnForm>, Flaw> {
        let at = self.at;
        let kind = match next {
            '(' => FormKind::List,
            '[' => FormKind::Vector,
            '{' => FormKind::Map,
            ')' | ']' | '}' => return self.close(next).map(Some),
            '"' => return self.string().map(Some),
            '#' if self.syntax == Syntax::Edn => match self.text[at + 1..].chars().next() {
                Some('{') => FormKind::Set,
                Some('_') => FormKind::Discard,
                Some(letter) if letter.is_alphabetic() => FormKind::Tag,
                _ => return Ok(Some(self.atom())),
            },
            _ => return Ok(Some(self.atom())),
        };
        if self.frames.len() == DEEPEST {
            return Err(Flaw::new(at, format!("forms are nested more than {DEEPEST} levels deep")));
        }
        self.at += match kind {
            FormKind::Set | FormKind::Discard => 2,
            FormKind::Tag => 1 + token(&self.text[at + 1..]).len(),
            _ => 1,
        };
        self.frames.push(OpenForm { at, kind, parts: Vec::new() });
        Ok(None)
    }

    fn close(&mut self, next: char) -> Result<EdnForm, Flaw> {
        let at = self.at;
        let Some(OpenForm { at: start, kind, parts }) = self.frames.pop() else {
            return Err(Flaw::new(at, format!("{next} closes nothing")));
        };
        if kind.closing() != Some(next) {
            let says = match kind.closing() {
                Some(expected) => format!("{next} cannot close a {}: {expected} is expected", kind.name()),
                None => format!("nothing follows the {}", kind.name()),
            };
            return Err(Flaw::new(at, says));
        }
        self.at += 1;
        let value = match kind {
            FormKind::Set => Edn::Set(parts),
            FormKind::Map if parts.len() % 2 == 1 => {
                return Err(Flaw::new(start, "the last key of this map has no value".to_owned()));
            }
            FormKind::Map if self.syntax == Syntax::Json => Edn::Map(with_numbers(parts)),
            FormKind::Map => Edn::Map(parts),
            _ => Edn::Sequence(parts),
        };
        Ok(EdnForm { at: start, value })
    }

    fn string(&mut self) -> Result<EdnForm, Flaw> {
        let start = self.at;
        let mut text = String::new();
        let mut chars = self.text[start + 1..].char_indices();
        while let Some((offset, next)) = chars.next() {
            match next {
                '"' => {
                    self.at = start + offset + 2;
                    return Ok(EdnForm { at: start, value: Edn::Text(text) });
                }
                '\\' => match chars.next() {
                    Some((_, 'n')) => text.push('\n'),
                    Some((_, 't')) => text.push('\t'),
                    Some((_, 'r')) => text.push('\r'),
                    Some((_, 'b')) => text.push('\u{8}'),
                    Some((_, 'f')) => text.push('\u{c}'),
                    Some((place, 'u')) => match self.code_point(start + place + 2) {
                        Some((point, length)) => {
                            text.push(point);
                            chars.nth(length - 1);
                        }
                        None => text.push_str("\\u"),
                    },
                    Some((_, other)) => text.push(other),
                    None => break,
                },
                other => text.push(other),
            }
        }
        Err(Flaw::new(start, "this string has no closing quote"))
    }

    /// Decodes the hexadecimal digits of a `\u` escape or a surrogate pair. Returns the character and the number of
    /// bytes read.
    fn code_point(&self, at: usize) -> Option<(char, usize)> {
        let unit = |at: usize| {
            let digits = self.text.get(at..at + 4)?;
            let is_number = digits.bytes().all(|byte| byte.is_ascii_hexdigit());
            is_number.then(|| u16::from_str_radix(digits, 16).ok())?
        };
        let first = unit(at)?;
        if let Some(point) = char::from_u32(first.into()) {
            return Some((point, 4));
        }
        let second = self.text.get(at + 4..)?.starts_with("\\u").then(|| unit(at + 6))??;
        char::decode_utf16([first, second]).next()?.ok().map(|point| (point, 10))
    }

    /// Parses a keyword, nil, number or symbol.
    fn atom(&mut self) -> EdnForm {
        let (at, text) = (self.at, token(&self.text[self.at..]));
        self.at += text.len();
        let digits = text.strip_suffix('N').unwrap_or(text);
        let value = if let Some(name) = text.strip_prefix(':') {
            Edn::Keyword(name.to_owned())
        } else if text == if self.syntax == Syntax::Json { "null" } else { "nil" } {
            Edn::Nil
        } else if let Ok(number) = digits.parse() {
            Edn::Integer(number)
        } else {
            Edn::Other(text.to_owned())
        };
        EdnForm { at, value }
    }

    /// Skips white space and commas, as well as comments in EDN and colons in JSON.
    fn skip_blanks(&mut self) {
        let is_json = self.syntax == Syntax::Json;
        loop {
            let rest = &self.text[self.at..];
            let is_blank = |c: char| c.is_whitespace() || c == ',' || is_json && c == ':';
            self.at += rest.len() - rest.trim_start_matches(is_blank).len();
            if is_json || !self.text[self.at..].starts_with(';') {
                return;
            }
            self.at += self.text[self.at..].find('\n').unwrap_or(self.text.len() - self.at);
        }
    }
}

/// Converts the keys of a map that spell integers to integers, because JSON allows only strings as keys.
fn with_numbers(mut entries: Vec<EdnForm>) -> Vec<EdnForm> {
    for key in entries.iter_mut().step_by(2) {
        if let Edn::Text(text) = &key.value
            && let Some(number) = text.parse().ok().filter(|number: &i64| number.to_string() == *text)
        {
            key.value = Edn::Integer(number);
        }
    }
    entries
}

/// Returns the first token of a text. Its first character is never a delimiter, and neither is the character after a
/// leading backslash.
fn token(text: &str) -> &str {
    let skipped: usize = text.chars().take(if text.starts_with('\\') { 2 } else { 1 }).map(char::len_utf8).sum();
    let ends = |c: char| c.is_whitespace() || ",;\"()[]{}".contains(c);
    &text[..text[skipped..].find(ends).map_or(text.len(), |end| skipped + end)]
}
