//! Scalar shapes: numbers, strings, choices, and quantities with units.

use std::ops::RangeInclusive;
use std::sync::Arc;

use serde_json::{Value, json};

use super::outline::{Deferred, Domain, Outline};
use super::shape::{Definitions, Form, Input, Reading, Shape, Types};
use crate::reader::problem::{closest, quoted};
use crate::reader::tree::TreeValue;
use crate::reader::units::{self, Frequency, PERCENTAGE_PATTERN, UnitKind};
use partita_call::HedgeAfter;
use partita_host::Drift;
use partita_kernel::Span;

/// The form of a scalar value. Its descriptions are functions, because a run that only reads a file needs none of them.
pub(super) struct Scalar<T, V, S, D, E>
where
    V: Fn(&TreeValue) -> Result<T, Option<String>>,
{
    pub(super) types: Types,
    /// Converts the value. The error may give a short reason, if there is more to say than what was expected.
    pub(super) value: V,
    pub(super) schema: S,
    pub(super) domain: D,
    pub(super) expects: E,
}

impl<T, V, S, D, E> Form<T> for Scalar<T, V, S, D, E>
where
    V: Fn(&TreeValue) -> Result<T, Option<String>> + Send + Sync,
    S: Fn() -> Value + Send + Sync,
    D: Fn() -> Domain + Send + Sync,
    E: Fn() -> String + Send + Sync,
{
    fn read(&self, input: Input<'_>) -> Option<Reading<T>> {
        match (self.value)(&input.tree.node) {
            Ok(value) => Some(Reading { value, resolved: input.tree.to_value() }),
            Err(label) => {
                input.unexpected(&self.expects(), label);
                None
            }
        }
    }

    fn describe(&self, _: &mut Definitions) -> Value {
        (self.schema)()
    }

    fn outline(&self) -> Outline {
        Outline::new(vec![(self.domain)()])
    }

    fn types(&self) -> Types {
        self.types
    }

    fn expects(&self) -> String {
        (self.expects)()
    }
}

/// `true` or `false`.
#[must_use]
pub fn boolean() -> Shape<bool> {
    Shape::new(Scalar {
        types: Types::BOOL,
        value: |node| match node {
            TreeValue::Bool(bool) => Ok(*bool),
            _ => Err(None),
        },
        schema: || json!({ "type": "boolean" }),
        domain: || Domain::Boolean,
        expects: || "true or false".into(),
    })
}

/// Any value, to be read later.
pub fn anything() -> Shape<Value> {
    Shape::new(Anything)
}

struct Anything;

impl Form<Value> for Anything {
    fn read(&self, input: Input<'_>) -> Option<Reading<Value>> {
        let value = input.tree.to_value();
        Some(Reading { value: value.clone(), resolved: value })
    }

    fn describe(&self, _: &mut Definitions) -> Value {
        json!({})
    }

    fn outline(&self) -> Outline {
        let within = Deferred::new(Box::new(|| Self.outline()));
        Outline {
            fixed_domains: vec![Domain::MaybeDuration, Domain::List(within.clone()), Domain::Map(within)],
            ..Outline::EMPTY
        }
    }

    fn types(&self) -> Types {
        [Types::NUMBER, Types::TEXT, Types::LIST, Types::OBJECT].into_iter().fold(Types::BOOL, Types::and)
    }

    fn expects(&self) -> String {
        "a value".into()
    }
}

/// Any string.
#[must_use]
pub fn text() -> Shape<String> {
    Shape::new(Scalar {
        types: Types::TEXT,
        value: |node| match node {
            TreeValue::Text(text) => Ok(text.clone()),
            _ => Err(None),
        },
        schema: || json!({ "type": "string" }),
        domain: || Domain::Opaque,
        expects: || "a string".into(),
    })
}

/// The regular expression of a name, for JSON Schema.
pub(super) const NAME_PATTERN: &str = "^[a-z][a-z0-9_-]*$";

/// Returns the reason why a string is not a valid name, if it is not.
pub(crate) fn name_flaw(text: &str) -> Option<&'static str> {
    let inner = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_' || c == '-';
    let good = text.starts_with(|c: char| c.is_ascii_lowercase()) && text.chars().all(inner);
    (!good).then_some("a name must begin with a-z and continue with a-z, 0-9, _ and -")
}

/// A name: `[a-z][a-z0-9_-]*`.
#[must_use]
pub fn name() -> Shape<String> {
    name_described_as(|| "a name such as \"store-1\"".into())
}

pub(super) fn name_described_as(expects: fn() -> String) -> Shape<String> {
    Shape::new(Scalar {
        types: Types::TEXT,
        value: |node| match node {
            TreeValue::Text(text) => match name_flaw(text) {
                None => Ok(text.clone()),
                Some(flaw) => Err(Some(flaw.into())),
            },
            _ => Err(None),
        },
        schema: || json!({ "title": "name", "type": "string", "pattern": NAME_PATTERN }),
        domain: || Domain::Opaque,
        expects,
    })
}

/// Returns the text of a JSON number. For a string that satisfies `is_number`, the error advises removing the quotes.
fn number_in(node: &TreeValue, is_number: impl Fn(&str) -> bool) -> Result<&str, Option<String>> {
    match node {
        TreeValue::Number(number) => Ok(number),
        TreeValue::Text(text) if is_number(text) => Err(Some("write it without quotes".into())),
        _ => Err(None),
    }
}

/// A non-negative integer in a range.
///
/// # Panics
/// If the range begins below 0.
#[must_use]
pub fn count<N>(range: RangeInclusive<N>) -> Shape<N>
where
    N: Copy + TryFrom<u64> + TryInto<u64> + Send + Sync + 'static,
{
    let bound = |number: N| number.try_into().unwrap_or_else(|_| panic!("a count cannot be negative"));
    let least = bound(*range.start());
    let most = bound(*range.end());

    let inner = Shape::new(Scalar {
        types: Types::NUMBER,
        value: move |node| {
            let number = number_in(node, |text| units::count(text).is_ok())?;
            units::count(number).ok().filter(|count| (least..=most).contains(count)).ok_or(None)
        },
        schema: move || {
            let mut schema = json!({ "type": "integer", "minimum": least });
            if most < u64::MAX {
                schema["maximum"] = json!(most);
            }
            schema
        },
        domain: move || Domain::Count(least..=most),
        expects: move || match (least, most) {
            (only, end) if only == end => format!("the number {only}"),
            (start, u64::MAX) => format!("a whole number from {start}"),
            (start, end) => format!("a whole number from {start} to {end}"),
        },
    });
    inner.try_map(|number| N::try_from(number).map_err(|_| "too large".into()))
}

/// A signed integer in a range.
#[must_use]
pub fn integer(range: RangeInclusive<i64>) -> Shape<i64> {
    let (least, most) = range.into_inner();
    Shape::new(Scalar {
        types: Types::NUMBER,
        value: move |node| {
            let number = number_in(node, |text| units::integer(text).is_ok())?;
            units::integer(number).ok().filter(|integer| (least..=most).contains(integer)).ok_or(None)
        },
        schema: move || json!({ "type": "integer", "minimum": least, "maximum": most }),
        domain: move || Domain::Integer(least..=most),
        expects: move || format!("a whole number from {least} to {most}"),
    })
}

/// A floating-point number in a range. For probabilities use [`ratio`], which is exact.
#[must_use]
pub fn number(range: RangeInclusive<f64>) -> Shape<f64> {
    let (least, most) = range.into_inner();
    Shape::new(Scalar {
        types: Types::NUMBER,
        value: move |node| {
            let number = number_in(node, |text| text.parse::<f64>().is_ok())?;
            number.parse().ok().filter(|number| (least..=most).contains(number)).ok_or(None)
        },
        schema: move || json!({ "type": "number", "minimum": least, "maximum": most }),
        domain: move || Domain::Number(least..=most),
        expects: move || format!("a number from {least} to {most}"),
    })
}

/// One of a few strings, each mapped to a value.
#[must_use]
pub fn one_of<T, W>(choices: impl IntoIterator<Item = (W, T)>) -> Shape<T>
where
    T: Clone + Send + Sync + 'static,
    W: Into<String>,
{
    let (words, meanings): (Vec<String>, Vec<T>) =
        choices.into_iter().map(|(word, meaning)| (word.into(), meaning)).unzip();
    let words = Arc::new(words);
    let [of_schema, of_domain, of_expects] = [(); 3].map(|()| Arc::clone(&words));

    Shape::new(Scalar {
        types: Types::TEXT,
        value: move |node| {
            let TreeValue::Text(text) = node else { return Err(None) };
            match words.iter().position(|word| word == text) {
                Some(place) => Ok(meanings[place].clone()),
                None => {
                    let near = closest(text, words.iter().map(String::as_str));
                    Err(near.map(|near| format!("did you mean {}?", quoted(near))))
                }
            }
        },
        schema: move || json!({ "type": "string", "enum": *of_schema }),
        domain: move || {
            let words = of_domain.to_vec();
            Domain::Choice(Deferred::new(Box::new(move || words)))
        },
        expects: move || {
            let words: Vec<String> = of_expects.iter().map(|word| quoted(word)).collect();
            match words.split_last() {
                Some((last, others)) if !others.is_empty() => format!("{} or {last}", others.join(", ")),
                _ => words.concat(),
            }
        },
    })
}

/// A string that consists of a number and a unit.
fn with_unit<T: 'static>(
    quantity: UnitKind,
    parse: fn(&str) -> Result<T, String>,
    noun: &'static str,
    example: &'static str,
) -> Shape<T> {
    Shape::new(Scalar {
        types: Types::TEXT,
        value: move |node| match node {
            TreeValue::Text(text) => parse(text).map_err(Some),
            TreeValue::Number(_) => Err(Some(format!("add a unit and double quotes, as in \"{example}\""))),
            _ => Err(None),
        },
        schema: move || {
            let title = noun.trim_start_matches("a ").trim_end_matches(',');
            let pattern = units::pattern(quantity);
            let mut schema = json!({ "title": title, "type": "string", "pattern": pattern, "examples": [example] });
            if quantity == UnitKind::PositiveDuration {
                schema["not"] = json!({ "pattern": units::ZERO_PATTERN });
            }
            schema
        },
        domain: move || match quantity {
            UnitKind::Duration | UnitKind::PositiveDuration => Domain::Duration,
            UnitKind::SignedDuration | UnitKind::DurationOrPercentile => Domain::MaybeDuration,
            UnitKind::Rate => Domain::Rate,
            _ => Domain::Opaque,
        },
        expects: move || format!("{noun} such as \"{example}\""),
    })
}

/// A duration of zero or more: `"250ms"`, `"1.5s"`, `"2 min"`, `"1h30m"`. The units are `ns`, `us`, `ms`, `s`, `m`, `h`, `d` and
/// their names.
#[must_use]
pub fn duration() -> Shape<Span> {
    with_unit(UnitKind::Duration, units::duration, "a duration", "250ms")
}

/// A duration of at least a nanosecond.
#[must_use]
pub fn positive_duration() -> Shape<Span> {
    let value = |text: &str| match units::duration(text)? {
        Span::ZERO => Err("it must be more than zero".into()),
        span => Ok(span),
    };
    with_unit(UnitKind::PositiveDuration, value, "a duration above zero", "250ms")
}

/// A duration that is described as positive, but also reads zero. Its reader decides where zero is valid.
pub(crate) fn usually_positive_duration() -> Shape<Span> {
    with_unit(UnitKind::PositiveDuration, units::duration, "a duration above zero", "250ms")
}

/// A duration that may be negative, in nanoseconds: `"-50ms"`.
pub fn signed_duration() -> Shape<i64> {
    with_unit(UnitKind::SignedDuration, units::signed_duration, "a duration, negative or not,", "-50ms")
}

/// A duration, or a percentile of latencies: `"50ms"`, `"p95"`.
pub(crate) fn hedge_delay() -> Shape<HedgeAfter> {
    let value = |text: &str| match text.trim().strip_prefix('p') {
        None => units::duration(text).map(HedgeAfter::Time),
        Some(percent) => units::percentage(&format!("{percent}%")).map(HedgeAfter::Quantile),
    };
    with_unit(UnitKind::DurationOrPercentile, value, "a duration or percentile", "p95")
}

/// A clock drift in the range of [`Drift`], negative for a slow clock: `"50ppm"`, `"-3ppb"`, `"1%"`.
pub fn drift() -> Shape<Drift> {
    with_unit(UnitKind::Drift, units::drift, "a drift", "50ppm")
}

/// A rate of events: `"200/s"`, `"0.5/s"`, `"12000/min"`, `"200 rps"`.
#[must_use]
pub fn rate() -> Shape<Frequency> {
    with_unit(UnitKind::Rate, units::rate, "a rate", "200/s")
}

/// A number of bytes: `"512B"`, `"4KiB"`, `"1MB"`.
#[must_use]
pub fn size() -> Shape<u64> {
    with_unit(UnitKind::Size, units::size, "a size", "4KiB")
}

/// A throughput in bytes a second: `"10Mbit/s"`, `"1MiB/s"`.
#[must_use]
pub fn bandwidth() -> Shape<u64> {
    with_unit(UnitKind::Bandwidth, units::bandwidth, "a bandwidth", "10Mbit/s")
}

/// A ratio, exact in parts per billion: `0.2` or `"20%"`.
#[must_use]
pub fn ratio() -> Shape<u64> {
    Shape::new(Scalar {
        types: Types::NUMBER.and(Types::TEXT),
        value: |node| match node {
            TreeValue::Number(number) => units::ratio(number).map_err(Some),
            TreeValue::Text(text) => units::percentage(text).map_err(Some),
            _ => Err(None),
        },
        schema: || {
            json!({ "title": "ratio", "anyOf": [
                { "type": "number", "minimum": 0, "maximum": 1 },
                { "type": "string", "pattern": PERCENTAGE_PATTERN },
            ], "examples": [0.2, "20%"] })
        },
        domain: || Domain::Share,
        expects: || "a ratio such as 0.2 or \"20%\"".into(),
    })
}
