//! The parser from text to spanned tree: strict RFC 8259 JSON, with readable errors.
//!
//! A syntax error ends the parse and is reported alone; keys that occur twice are reported together. Nesting
//! is limited, so no text overflows the stack.

use std::ops::Range;

use partita_kernel::Arrange;
use serde::de::IgnoredAny;

use crate::reader::problem::quoted;
use crate::reader::tree::{Member, Tree, TreeValue};

/// Deeper nesting than this is refused.
const DEPTH_LIMIT: usize = 128;

/// A JSON syntax error.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct SyntaxError {
    pub(crate) span: Range<usize>,
    pub(crate) says: String,
    pub(crate) label: Option<String>,
}

impl SyntaxError {
    fn new(span: Range<usize>, says: impl Into<String>) -> Self {
        Self { span, says: says.into(), label: None }
    }

    fn label(self, label: impl Into<String>) -> Self {
        Self { label: Some(label.into()), ..self }
    }
}

/// Parses a text that holds one JSON value. Returns the tree, or one syntax error, or all duplicate keys.
pub(crate) fn parse(text: &str) -> Result<Tree, Vec<SyntaxError>> {
    let mut parser = Parser { text, at: 0, depth: 0, repeated: Vec::new() };
    let tree = parser.document().map_err(|flaw| vec![flaw])?;
    if parser.repeated.is_empty() { Ok(tree) } else { Err(flaws_of(text, parser.repeated)) }
}

/// A duplicate key in an object.
struct Repeated {
    key: String,
    span: Range<usize>,
    /// The position of the key's first occurrence.
    first: usize,
}

/// Builds the errors for all duplicate keys in one pass over the text.
fn flaws_of(text: &str, mut repeated: Vec<Repeated>) -> Vec<SyntaxError> {
    repeated.arrange_by_key(|again| again.first);
    let (mut line, mut at) = (1, 0);
    let flaw = |again: Repeated| {
        line += text[at..again.first].matches('\n').count();
        at = again.first;
        SyntaxError::new(again.span, format!("the key {} was already given on line {line}", quoted(&again.key)))
    };
    repeated.into_iter().map(flaw).collect()
}

struct Parser<'t> {
    text: &'t str,
    at: usize,
    depth: usize,
    repeated: Vec<Repeated>,
}

type Parsed<T> = Result<T, SyntaxError>;

impl Parser<'_> {
    fn document(&mut self) -> Parsed<Tree> {
        self.skip_space();
        if self.at == self.text.len() {
            return Err(SyntaxError::new(0..0, "the file is empty: a JSON value is expected"));
        }
        let start = self.at;
        let tree = self.value().map_err(|flaw| self.title_above(start).unwrap_or(flaw))?;
        self.skip_space();
        match self.peek() {
            None => Ok(tree),
            Some(_) => Err(self.unexpected("the end of the file")),
        }
    }

    /// Returns an error if the text at `start` has lines that are not JSON, such as a title, followed by an object.
    fn title_above(&self, start: usize) -> Option<SyntaxError> {
        let (rest, end) = (&self.text[start..], self.text[start..].find('\n')?);
        let object = end + rest[end..].find("\n{")? + 1;
        let is_title = !rest.starts_with(['{', '[', '/', '#']);
        let line = self.text[..start + object].matches('\n').count() + 1;
        let label = format!("remove everything above line {line}");
        let flaw = SyntaxError::new(start..start + rest[..end].trim_end().len(), "the file does not begin with JSON");
        is_title.then(|| flaw.label(label))
    }

    fn value(&mut self) -> Parsed<Tree> {
        let start = self.at;
        let node = match self.peek() {
            Some(b'{') => self.nested(Self::object)?,
            Some(b'[') => self.nested(Self::list)?,
            Some(b'"') => TreeValue::Text(self.string()?),
            Some(b'-' | b'0'..=b'9') => TreeValue::Number(self.number()?),
            Some(b'a'..=b'z' | b'A'..=b'Z') => self.word()?,
            _ => return Err(self.unexpected("a value")),
        };
        Ok(Tree { node, span: start..self.at })
    }

    fn nested(&mut self, body: fn(&mut Self) -> Parsed<TreeValue>) -> Parsed<TreeValue> {
        if self.depth == DEPTH_LIMIT {
            let says = format!("nested too deeply: the limit is {DEPTH_LIMIT} levels");
            return Err(SyntaxError::new(self.at..self.at + 1, says));
        }
        self.depth += 1;
        let node = body(self)?;
        self.depth -= 1;
        Ok(node)
    }

    fn object(&mut self) -> Parsed<TreeValue> {
        let open = self.take();
        let mut members: Vec<Member> = Vec::new();
        while !self.closes(b'}', open, members.is_empty())? {
            let start = self.at;
            if self.peek() != Some(b'"') {
                return Err(self.unexpected("a key in double quotes"));
            }
            let key = self.string()?;
            let key_span = start..self.at;
            self.skip_space();
            if self.peek() != Some(b':') {
                return Err(self.unexpected("`:` after the key"));
            }
            self.take();
            self.skip_space();
            let value = self.value()?;
            members.push(Member { key, key_span, value });
        }
        self.find_repeated(&members);
        Ok(TreeValue::Object(members))
    }

    fn list(&mut self) -> Parsed<TreeValue> {
        let open = self.take();
        let mut items = Vec::new();
        while !self.closes(b']', open, items.is_empty())? {
            items.push(self.value()?);
        }
        Ok(TreeValue::List(items))
    }

    /// Skips the separator between two entries. At the closing bracket, consumes it and returns `true`.
    fn closes(&mut self, close: u8, open: usize, first: bool) -> Parsed<bool> {
        self.skip_space();
        let comma = self.at;
        match self.peek() {
            None => return Err(self.unclosed(open)),
            Some(byte) if byte == close => {
                self.take();
                return Ok(true);
            }
            Some(_) if first => return Ok(false),
            Some(b',') => self.take(),
            Some(_) => return Err(self.unexpected(if close == b'}' { "`,` or `}`" } else { "`,` or `]`" })),
        };
        self.skip_space();
        match self.peek() {
            None => Err(self.unclosed(open)),
            Some(byte) if byte == close => {
                Err(SyntaxError::new(comma..comma + 1, "a comma without anything after it").label("remove it"))
            }
            Some(_) => Ok(false),
        }
    }

    fn unclosed(&self, open: usize) -> SyntaxError {
        let kind = if self.text.as_bytes()[open] == b'{' { "object" } else { "list" };
        let line = self.text[..open].matches('\n').count() + 1;
        let says = format!("the file ends inside the {kind} opened on line {line}");
        SyntaxError::new(self.text.len()..self.text.len(), says)
    }

    fn find_repeated(&mut self, members: &[Member]) {
        let mut order: Vec<&Member> = members.iter().collect();
        order.arrange_by(|a, b| a.key.cmp(&b.key));
        for same in order.chunk_by(|a, b| a.key == b.key) {
            let repeat = |again: &&Member| Repeated {
                key: again.key.clone(),
                span: again.key_span.clone(),
                first: same[0].key_span.start,
            };
            self.repeated.extend(same[1..].iter().map(repeat));
        }
    }

    fn word(&mut self) -> Parsed<TreeValue> {
        let rest = &self.text[self.at..];
        let length = rest.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(rest.len());
        let (word, span) = (&rest[..length], self.at..self.at + length);
        self.at += length;
        match word {
            "null" => Ok(TreeValue::Null),
            "true" => Ok(TreeValue::Bool(true)),
            "false" => Ok(TreeValue::Bool(false)),
            "True" | "False" | "None" | "NULL" | "TRUE" | "FALSE" => {
                Err(SyntaxError::new(span, format!("`{word}` is not JSON")).label("write true, false or null"))
            }
            _ => Err(SyntaxError::new(span, format!("`{word}` is not JSON")).label("strings go in double quotes")),
        }
    }

    fn number(&mut self) -> Parsed<String> {
        let start = self.at;
        let tail = |c: char| !c.is_ascii_alphanumeric() && !matches!(c, '+' | '-' | '.');
        let rest = &self.text[start..];
        let text = &rest[..rest.find(tail).unwrap_or(rest.len())];
        self.at += text.len();
        let span = start..self.at;
        if serde_json::from_str::<IgnoredAny>(text).is_err() {
            let flaw = SyntaxError::new(span, format!("`{text}` is not a number"));
            return Err(match text.trim_start_matches('-').as_bytes() {
                [b'0', b'0'..=b'9', ..] => flaw.label("a number has no leading zero"),
                _ if text.ends_with(|c: char| c.is_ascii_alphabetic()) => {
                    flaw.label("a number with a unit goes in double quotes")
                }
                _ => flaw,
            });
        }
        if text.parse::<f64>().is_ok_and(f64::is_finite) {
            Ok(text.to_owned())
        } else {
            Err(SyntaxError::new(span, format!("the number {text} is too large")))
        }
    }

    fn string(&mut self) -> Parsed<String> {
        let open = self.take();
        loop {
            let rest = &self.text[self.at..];
            self.at += rest.find(|c: char| c == '"' || c == '\\' || c < ' ').unwrap_or(rest.len());
            match self.peek() {
                Some(b'"') => break,
                Some(b'\\') => self.skip_escape()?,
                Some(b'\n' | b'\r') | None => {
                    return Err(SyntaxError::new(open..self.at, "this string has no closing quote on its line"));
                }
                Some(control) => {
                    let says = format!("a control character in a string must be written as \\u{control:04x}");
                    return Err(SyntaxError::new(self.at..self.at + 1, says));
                }
            }
        }

        // Each escape has been checked by itself.
        self.take();
        serde_json::from_str(&self.text[open..self.at])
            .map_err(|_| SyntaxError::new(open..self.at, "an escape in this string is half of a surrogate pair"))
    }

    /// Skips a backslash and the character after it.
    fn skip_escape(&mut self) -> Parsed<()> {
        let start = self.take();
        let Some(escaped) = self.text[self.at..].chars().next() else {
            return Err(SyntaxError::new(start..self.at, "the file ends inside this escape"));
        };

        self.at += escaped.len_utf8();
        let digits = self.text[self.at..].bytes().take(4).filter(u8::is_ascii_hexdigit);
        let says = match escaped {
            'u' if digits.count() < 4 => "`\\u` must be followed by four hexadecimal digits".to_owned(),
            '"' | '\\' | '/' | 'b' | 'f' | 'n' | 'r' | 't' | 'u' => return Ok(()),
            _ => format!("`\\{}` is not an escape", escaped.escape_debug()),
        };
        Err(SyntaxError::new(start..self.at, says).label("a backslash itself is written as `\\\\`"))
    }

    fn unexpected(&self, wanted: &str) -> SyntaxError {
        let Some(found) = self.text[self.at..].chars().next() else {
            return SyntaxError::new(self.at..self.at, format!("expected {wanted}, found the end of the file"));
        };
        let flaw =
            SyntaxError::new(self.at..self.at + found.len_utf8(), format!("expected {wanted}, found {found:?}"));
        match found {
            '/' | '#' => flaw.label("JSON has no comments: use a \"note\" field"),
            '\'' => flaw.label("strings go in double quotes"),
            _ => flaw,
        }
    }

    fn skip_space(&mut self) {
        let rest = &self.text.as_bytes()[self.at..];
        self.at += rest.iter().take_while(|byte| matches!(byte, b' ' | b'\t' | b'\n' | b'\r')).count();
    }

    fn peek(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }

    /// Consumes one ASCII character, and returns its position.
    fn take(&mut self) -> usize {
        self.at += 1;
        self.at - 1
    }
}

#[cfg(test)]
mod tests;
