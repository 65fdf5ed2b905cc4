//! Sentences as words with typed slots. Each printer decides how to format the slots.
//!
//! Reports round or omit a sentence's values, and an enum variant for each sentence would separate every checker from
//! its wording. Causes are enums, because the shrinker compares them.

use std::borrow::Cow;
use std::fmt;

use partita_host::{Key, Request, Value};
use partita_kernel::{Span, Time};

use crate::measure::{Measure, Number};

/// Builds a [`Text`](crate::finding::Text) like `format!`, but keeps the arguments as values. The template has only `{}` as
/// placeholders, and a full stop with a space after it separates its sentences.
#[macro_export]
macro_rules! text {
    ($template:literal $(, $argument:expr)* $(,)?) => {{
        // The compiler counts the placeholders, and `concat!` makes it refuse named ones.
        let _ = format_args!(concat!($template) $(, stringify!($argument))*);
        $crate::finding::Text::from_template($template, [$($crate::finding::Text::from(&$argument)),*])
    }};
}

/// A phrase or one or more sentences. `Display` prints it as it appears in JSON.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Text(Vec<Piece>);

/// A part of a [`Text`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Piece {
    /// Words that every printer leaves as they are.
    Words(Cow<'static, str>),
    /// The space between two sentences, at which a short report may cut the text off.
    Break,
    Number(Number),
    Instant(Time),
    Operation(Box<OperationMention>),
    /// The id of an operation, which may follow a noun, as in `the write shoppers-17`.
    OperationId {
        id: String,
        follows_noun: bool,
    },
    /// Requests or the values of objects, as the history prints them.
    Data(String),
    Node(String),
    /// The name of a service or a client.
    Service(String),
    Fault {
        id: String,
        kind: &'static str,
    },
    /// A finished string from the public API, such as a user's assessment, a panic message or the reason of an outcome.
    Prose(String),
    /// Sentences that a summary with little room leaves out: advice, and causes other than the largest.
    Aside(Text),
}

/// An operation in a sentence: `shoppers-17 reads 4 (12s to 12.1s)`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OperationMention {
    pub id: String,
    /// What the operation did, such as `reads 4`.
    pub deed: Text,
    /// The words in parentheses: both times, and the reason of a failure.
    pub times: Text,
    /// The reason why the operation failed or has an unknown outcome.
    pub failure: Option<String>,
}

impl Text {
    /// The implementation of [`text!`](crate::text).
    pub fn from_template<const N: usize>(template: &'static str, arguments: [Self; N]) -> Self {
        let (mut pieces, mut arguments) = (Vec::new(), arguments.into_iter());
        for mut words in template.split("{}") {
            while let Some(stop) = words.as_bytes().windows(2).position(|pair| pair == b". ") {
                pieces.extend([Piece::Words(words[..=stop].into()), Piece::Break]);
                words = &words[stop + 2..];
            }
            pieces.extend((!words.is_empty()).then_some(Piece::Words(words.into())));
            pieces.extend(arguments.next().unwrap_or_default().0);
        }
        Self(pieces)
    }

    pub fn prose(string: impl Into<String>) -> Self {
        let string = string.into();
        if string.is_empty() { Self::default() } else { Piece::Prose(string).into() }
    }

    pub fn data(value: impl fmt::Display) -> Self {
        Piece::Data(value.to_string()).into()
    }

    /// An id that stands for its operation.
    pub fn operation(id: impl Into<String>) -> Self {
        Piece::OperationId { id: id.into(), follows_noun: false }.into()
    }

    /// The id of an operation after a noun such as "the write".
    pub fn id(id: impl Into<String>) -> Self {
        Piece::OperationId { id: id.into(), follows_noun: true }.into()
    }

    pub fn node(name: impl Into<String>) -> Self {
        Piece::Node(name.into()).into()
    }

    /// The name of a service or a client, in quotes.
    pub fn service(name: impl Into<String>) -> Self {
        Piece::Service(name.into()).into()
    }

    /// A fault as `"freeze" (pause)`.
    pub fn fault(id: impl Into<String>, kind: &'static str) -> Self {
        Piece::Fault { id: id.into(), kind }.into()
    }

    /// Marks whole sentences as a [`Piece::Aside`].
    #[must_use]
    pub fn aside(self) -> Self {
        if self.is_empty() { self } else { Piece::Aside(self).into() }
    }

    /// A share in parts per billion.
    pub fn share(share: u64) -> Self {
        Measure::Share(share).into()
    }

    /// A sentence on the first difference of two lists, if their short forms may hide it.
    pub fn first_difference(one: &Value, other: &Value) -> Option<Self> {
        let (Value::List(first), Value::List(second)) = (one, other) else { return None };
        let place = first.iter().zip(second.iter()).position(|(a, b)| a != b)?;
        let is_shortened = [one, other].iter().any(|it| it.in_brief() != it.to_string());
        is_shortened
            .then(|| text!("The first difference is element {}: {} and {}.", place + 1, first[place], second[place]))
    }

    /// `1 operation`, `2 operations`.
    pub fn count(number: impl TryInto<u64>, noun: &str) -> Self {
        let number = number.try_into().unwrap_or(u64::MAX);
        text!("{} {}{}", number, noun, if number == 1 { "" } else { "s" })
    }

    /// Joins items with a separator.
    pub fn join(items: impl IntoIterator<Item = impl Into<Self>>, separator: &'static str) -> Self {
        let mut pieces = Vec::new();
        for (place, item) in items.into_iter().enumerate() {
            pieces.extend((place > 0).then_some(Piece::Words(separator.into())));
            pieces.extend(item.into().0);
        }
        Self(pieces)
    }

    /// `a`, `a and b`, `a, b and c`, and after `shown` items `a, b and 7 more`.
    pub fn list(items: impl IntoIterator<Item = impl Into<Self>>, shown: usize) -> Self {
        let mut items = items.into_iter();
        let mut named: Vec<Self> = items.by_ref().take(shown).map(Into::into).collect();
        named.extend(Some(items.count()).filter(|&more| more > 0).map(|more| text!("{} more", more)));
        let last = named.pop().unwrap_or_default();
        if named.is_empty() { last } else { text!("{} and {}", Self::join(named, ", "), last) }
    }

    /// Joins sentences, and leaves out empty ones.
    pub fn paragraph(sentences: impl IntoIterator<Item = impl Into<Self>>) -> Self {
        sentences.into_iter().fold(Self::default(), Self::then)
    }

    /// Adds a sentence, unless it is empty.
    #[must_use]
    pub fn then(mut self, sentence: impl Into<Self>) -> Self {
        let sentence = sentence.into();
        self.0.extend((!self.is_empty() && !sentence.is_empty()).then_some(Piece::Break));
        self.0.extend(sentence.0);
        self
    }

    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn pieces(&self) -> &[Piece] {
        &self.0
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|piece| write!(f, "{piece}"))
    }
}

impl fmt::Display for Piece {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Words(words) => f.write_str(words),
            Self::Break => f.write_str(" "),
            Self::Number(number) => write!(f, "{number}"),
            Self::Instant(at) => write!(f, "{at}"),
            Self::Operation(mention) => write!(f, "{} {} ({})", mention.id, mention.deed, mention.times),
            Self::Data(string) | Self::Node(string) | Self::Prose(string) => f.write_str(string),
            Self::OperationId { id, .. } => f.write_str(id),
            Self::Aside(text) => text.fmt(f),
            Self::Service(name) => write!(f, "\"{name}\""),
            Self::Fault { id, kind } => write!(f, "\"{id}\" ({kind})"),
        }
    }
}

impl From<Piece> for Text {
    fn from(piece: Piece) -> Self {
        Self(vec![piece])
    }
}

impl From<String> for Text {
    fn from(words: String) -> Self {
        if words.is_empty() { Self::default() } else { Piece::Words(words.into()).into() }
    }
}

impl<T: Into<Self>> From<Option<T>> for Text {
    fn from(text: Option<T>) -> Self {
        text.map(Into::into).unwrap_or_default()
    }
}

impl<T: Clone + Into<Self>> From<&T> for Text {
    fn from(value: &T) -> Self {
        value.clone().into()
    }
}

macro_rules! slots {
    ($($value:ident: $type:ty => $slot:expr;)*) => {$(
        impl From<$type> for Text {
            fn from($value: $type) -> Self {
                $slot.into()
            }
        }
    )*};
}

slots! {
    words: &str => words.to_owned();
    number: Number => Piece::Number(number);
    measure: Measure => Number::from(measure);
    span: Span => Measure::Duration(span);
    at: Time => Piece::Instant(at);
    count: u64 => Measure::Count(count);
    count: u32 => Measure::Count(count.into());
    count: usize => Measure::Count(count as u64);
    key: Key => key.to_string();
    value: Value => Piece::Data(value.in_brief());
    request: Request => Piece::Data(request.to_string());
    element: i64 => Piece::Data(element.to_string());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_stay_values() {
        let text = text!("{} waited {}. It is {}.", Text::node("a. B"), Span::from_millis(5), "late. Very");
        let words = |words: &'static str| Piece::Words(words.into());
        let expected = [
            Piece::Node("a. B".into()),
            words(" waited "),
            Piece::Number(Number::exact(Measure::Duration(Span::from_millis(5)))),
            words("."),
            Piece::Break,
            words("It is "),
            words("late. Very"),
            words("."),
        ];
        assert_eq!(text.pieces(), expected);
        assert_eq!(text.to_string(), "a. B waited 5ms. It is late. Very.");
    }

    #[test]
    fn empty_sentences_leave_no_space() {
        assert_eq!(Text::paragraph([None, Some("One."), None, Some("Two."), Some("")]).to_string(), "One. Two.");
    }

    #[test]
    fn lists_read_as_prose() {
        let check = |items: &[&str], expected: &str| assert_eq!(Text::list(items.to_vec(), 3).to_string(), expected);
        check(&[], "");
        check(&["a"], "a");
        check(&["a", "b"], "a and b");
        check(&["a", "b", "c"], "a, b and c");
        check(&["a", "b", "c", "d", "e"], "a, b, c and 2 more");
    }
}
