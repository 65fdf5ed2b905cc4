//! The values of EDN, the extensible data notation of Clojure. JSON is read as the same values.

use std::fmt;

use partita_kernel::Arrange;

/// A value, and the byte at which it begins.
#[derive(Clone, Debug)]
pub(super) struct EdnForm {
    pub(super) at: usize,
    pub(super) value: Edn,
}

/// An EDN value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Edn {
    Nil,
    Integer(i64),
    Text(String),
    /// A keyword, without its colon.
    Keyword(String),
    /// The source text of any other atom: a symbol, boolean, character or fraction.
    Other(String),
    /// A list or a vector.
    Sequence(Vec<EdnForm>),
    Set(Vec<EdnForm>),
    /// Alternating keys and values.
    Map(Vec<EdnForm>),
    /// A tagged value: `#inst "2026-11-23"`.
    Tagged(String, Box<EdnForm>),
}

/// Equality ignores the position in the file.
impl PartialEq for EdnForm {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl Eq for EdnForm {}

impl EdnForm {
    /// Returns the form without its tags.
    pub(super) fn untagged(&self) -> &Self {
        let mut form = self;
        while let Edn::Tagged(_, inner) = &form.value {
            form = inner;
        }
        form
    }

    /// Consumes the form and returns it without its tags.
    pub(super) fn into_untagged(mut self) -> Self {
        while let Edn::Tagged(_, inner) = self.value {
            self = *inner;
        }
        self
    }

    /// The elements of a list or vector, whatever its tag.
    pub(super) fn elements(&self) -> Option<&[Self]> {
        match &self.untagged().value {
            Edn::Sequence(elements) => Some(elements),
            _ => None,
        }
    }

    /// Returns the elements of a list or vector that has exactly two.
    pub(super) fn pair(&self) -> Option<(&Self, &Self)> {
        match self.elements() {
            Some([first, second]) => Some((first, second)),
            _ => None,
        }
    }

    /// Returns a canonical text, the same for all forms that are equal in Clojure. Lists equal vectors, and neither
    /// the order within sets and maps nor the notation of numbers matters.
    pub(super) fn identity(&self) -> String {
        let all = |parts: &[Self]| parts.iter().map(Self::identity).collect::<Vec<_>>();
        match &self.value {
            Edn::Sequence(elements) => format!("[{}]", all(elements).join(" ")),
            Edn::Set(elements) => {
                let mut elements = all(elements);
                elements.arrange();
                elements.dedup();
                format!("#{{{}}}", elements.join(" "))
            }
            Edn::Map(entries) => {
                let mut entries: Vec<String> = entries.chunks(2).map(|entry| all(entry).join(" ")).collect();
                entries.arrange();
                format!("{{{}}}", entries.join(", "))
            }
            Edn::Tagged(tag, form) => format!("#{tag} {}", form.identity()),
            Edn::Other(text) => number(text).unwrap_or_else(|| text.clone()),
            Edn::Nil | Edn::Integer(_) | Edn::Text(_) | Edn::Keyword(_) => self.to_string(),
        }
    }
}

/// Returns the canonical text of a float, or of an integer that does not fit in 64 bits.
fn number(text: &str) -> Option<String> {
    let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
    let sign = if text.starts_with('-') { "-" } else { "" };
    let digits = unsigned.strip_suffix('N').unwrap_or(unsigned);
    if !unsigned.starts_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    if digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Some(format!("{sign}{}", digits.trim_start_matches('0')));
    }
    let float: f64 = unsigned.parse().ok()?;
    // Minus zero equals zero. The prefix `##` keeps floats apart from other tokens.
    let sign = if float == 0.0 { "" } else { sign };
    Some(format!("##{sign}{float:?}"))
}

/// Writes a string with EDN's quotes and escapes.
fn quoted(text: &str, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str("\"")?;
    for c in text.chars() {
        match c {
            '"' | '\\' => write!(f, "\\{c}")?,
            '\n' => f.write_str("\\n")?,
            '\t' => f.write_str("\\t")?,
            '\r' => f.write_str("\\r")?,
            c if c.is_control() => write!(f, "\\u{:04x}", u32::from(c))?,
            c => write!(f, "{c}")?,
        }
    }
    f.write_str("\"")
}

impl fmt::Display for EdnForm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = |f: &mut fmt::Formatter<'_>, open: &str, parts: &[Self], close: &str| {
            f.write_str(open)?;
            for (index, part) in parts.iter().enumerate() {
                let ends_an_entry = open == "{" && index % 2 == 0;
                write!(
                    f,
                    "{}{part}",
                    if index == 0 {
                        ""
                    } else if ends_an_entry {
                        ", "
                    } else {
                        " "
                    }
                )?;
            }
            f.write_str(close)
        };
        match &self.value {
            Edn::Nil => f.write_str("nil"),
            Edn::Integer(number) => write!(f, "{number}"),
            Edn::Text(text) => quoted(text, f),
            Edn::Keyword(name) => write!(f, ":{name}"),
            Edn::Other(text) => f.write_str(text),
            Edn::Sequence(elements) => parts(f, "[", elements, "]"),
            Edn::Set(elements) => parts(f, "#{", elements, "}"),
            Edn::Map(entries) => parts(f, "{", entries, "}"),
            // A record follows its class name without a space.
            Edn::Tagged(class, form) if class.contains('.') && matches!(form.value, Edn::Map(_)) => {
                write!(f, "#{class}{form}")
            }
            Edn::Tagged(tag, form) => write!(f, "#{tag} {form}"),
        }
    }
}
