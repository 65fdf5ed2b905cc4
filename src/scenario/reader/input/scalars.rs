//! Scalar shapes: numbers, strings, choices, and quantities with units.

use std::ops::RangeInclusive;

use serde_json::{Value, json};

use super::outline::{Deferred, Domain, Outline};
use super::shape::{Definitions, Form, Input, Reading, Shape, Types};
use crate::reader::problem::{closest, quoted};
use crate::reader::tree::TreeValue;
use crate::reader::units::{self, Frequency, PERCENTAGE_PATTERN, UnitKind};
use partita_call::HedgeAfter;
use partita_host::Drift;
use partita_kernel::Span;

/// The reader of a scalar value.
pub(super) trait Scalar<T>: Send + Sync {
    /// Converts the value. The error may give a short reason, if there is more to say than what was expected.
    fn value(&self, node: &TreeValue) -> Result<T, Option<String>>;
    fn schema(&self) -> Value;
    fn domain(&self) -> Domain {
        Domain::Opaque
    }
    fn types(&self) -> Types;
    fn expects(&self) -> String;
}

/// Adapts a [`Scalar`] to the [`Form`] trait.
pub(super) struct ScalarForm<S>(pub(super) S);

impl<T, S: Scalar<T>> Form<T> for ScalarForm<S> {
    fn read(&self, input: Input<'_>) -> Option<Reading<T>> {
        match self.0.value(&input.tree.node) {
            Ok(value) => Some(Reading { value, resolved: input.tree.to_value() }),
            Err(label) => {
                input.unexpected(&self.0.expects(), label);
                None
            }
        }
    }

    fn describe(&self, _: &mut Definitions) -> Value {
        self.0.schema()
    }

    fn outline(&self) -> Outline {
        Outline::new(vec![self.0.domain()])
    }

    fn types(&self) -> Types {
        self.0.types()
    }

    fn expects(&self) -> String {
        self.0.expects()
    }
}

/// `true` or `false`.
#[must_use]
pub fn boolean() -> Shape<bool> {
    Shape::new(ScalarForm(Boolean))
}

struct Boolean;

impl Scalar<bool> for Boolean {
    fn value(&self, node: &TreeValue) -> Result<bool, Option<String>> {
        match node {
            TreeValue::Bool(bool) => Ok(*bool),
            _ => Err(None),
        }
    }

    fn schema(&self) -> Value {
        json!({ "type": "boolean" })
    }

    fn domain(&self) -> Domain {
        Domain::Boolean
    }

    fn types(&self) -> Types {
        Types::BOOL
    }

    fn expects(&self) -> String {
        "true or false".into()
    }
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
    Shape::new(ScalarForm(Text))
}

struct Text;

impl Scalar<String> for Text {
    fn value(&self, node: &TreeValue) -> Result<String, Option<String>> {
        match node {
            TreeValue::Text(text) => Ok(text.clone()),
            _ => Err(None),
        }
    }

    fn schema(&self) -> Value {
        json!({ "type": "string" })
    }

    fn types(&self) -> Types {
        Types::TEXT
    }

    fn expects(&self) -> String {
        "a string".into()
    }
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
    Shape::new(ScalarForm(Name))
}

struct Name;

impl Scalar<String> for Name {
    fn value(&self, node: &TreeValue) -> Result<String, Option<String>> {
        match node {
            TreeValue::Text(text) => match name_flaw(text) {
                None => Ok(text.clone()),
                Some(flaw) => Err(Some(flaw.into())),
            },
            _ => Err(None),
        }
    }

    fn schema(&self) -> Value {
        json!({ "title": "name", "type": "string", "pattern": NAME_PATTERN })
    }

    fn types(&self) -> Types {
        Types::TEXT
    }

    fn expects(&self) -> String {
        "a name such as \"store-1\"".into()
    }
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
    let inner = Shape::new(ScalarForm(CountForm(bound(*range.start())..=bound(*range.end()))));
    inner.try_map(|number| N::try_from(number).map_err(|_| "too large".into()))
}

struct CountForm(RangeInclusive<u64>);

impl Scalar<u64> for CountForm {
    fn value(&self, node: &TreeValue) -> Result<u64, Option<String>> {
        let number = number_in(node, |text| units::count(text).is_ok())?;
        units::count(number).ok().filter(|count| self.0.contains(count)).ok_or(None)
    }

    fn schema(&self) -> Value {
        let mut schema = json!({ "type": "integer", "minimum": self.0.start() });
        if *self.0.end() < u64::MAX {
            schema["maximum"] = json!(self.0.end());
        }
        schema
    }

    fn domain(&self) -> Domain {
        Domain::Count(self.0.clone())
    }

    fn types(&self) -> Types {
        Types::NUMBER
    }

    fn expects(&self) -> String {
        match (*self.0.start(), *self.0.end()) {
            (only, end) if only == end => format!("the number {only}"),
            (start, u64::MAX) => format!("a whole number from {start}"),
            (start, end) => format!("a whole number from {start} to {end}"),
        }
    }
}

/// A signed integer in a range.
#[must_use]
pub fn integer(range: RangeInclusive<i64>) -> Shape<i64> {
    Shape::new(ScalarForm(Integer(range)))
}

struct Integer(RangeInclusive<i64>);

impl Scalar<i64> for Integer {
    fn value(&self, node: &TreeValue) -> Result<i64, Option<String>> {
        let number = number_in(node, |text| units::integer(text).is_ok())?;
        units::integer(number).ok().filter(|integer| self.0.contains(integer)).ok_or(None)
    }

    fn schema(&self) -> Value {
        json!({ "type": "integer", "minimum": self.0.start(), "maximum": self.0.end() })
    }

    fn domain(&self) -> Domain {
        Domain::Integer(self.0.clone())
    }

    fn types(&self) -> Types {
        Types::NUMBER
    }

    fn expects(&self) -> String {
        format!("a whole number from {} to {}", self.0.start(), self.0.end())
    }
}

/// A floating-point number in a range. For probabilities use [`ratio`], which is exact.
#[must_use]
pub fn number(range: RangeInclusive<f64>) -> Shape<f64> {
    Shape::new(ScalarForm(Number(range)))
}

struct Number(RangeInclusive<f64>);

impl Scalar<f64> for Number {
    fn value(&self, node: &TreeValue) -> Result<f64, Option<String>> {
        let number = number_in(node, |text| text.parse::<f64>().is_ok())?;
        number.parse().ok().filter(|number| self.0.contains(number)).ok_or(None)
    }

    fn schema(&self) -> Value {
        json!({ "type": "number", "minimum": self.0.start(), "maximum": self.0.end() })
    }

    fn domain(&self) -> Domain {
        Domain::Number(self.0.clone())
    }

    fn types(&self) -> Types {
        Types::NUMBER
    }

    fn expects(&self) -> String {
        format!("a number from {} to {}", self.0.start(), self.0.end())
    }
}

/// One of a few strings, each mapped to a value.
#[must_use]
pub fn one_of<T, W>(choices: impl IntoIterator<Item = (W, T)>) -> Shape<T>
where
    T: Clone + Send + Sync + 'static,
    W: Into<String>,
{
    Shape::new(ScalarForm(OneOf(choices.into_iter().map(|(word, meaning)| (word.into(), meaning)).collect())))
}

struct OneOf<T>(Vec<(String, T)>);

impl<T> OneOf<T> {
    fn words(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(word, _)| word.as_str())
    }
}

impl<T: Clone + Send + Sync> Scalar<T> for OneOf<T> {
    fn value(&self, node: &TreeValue) -> Result<T, Option<String>> {
        let TreeValue::Text(text) = node else { return Err(None) };
        match self.0.iter().find(|(word, _)| word == text) {
            Some((_, meaning)) => Ok(meaning.clone()),
            None => Err(closest(text, self.words()).map(|near| format!("did you mean {}?", quoted(near)))),
        }
    }

    fn schema(&self) -> Value {
        json!({ "type": "string", "enum": self.words().collect::<Vec<_>>() })
    }

    fn domain(&self) -> Domain {
        let words = self.words().map(str::to_owned).collect();
        Domain::Choice(Deferred::new(Box::new(move || words)))
    }

    fn types(&self) -> Types {
        Types::TEXT
    }

    fn expects(&self) -> String {
        let words: Vec<String> = self.words().map(quoted).collect();
        match words.split_last() {
            Some((last, others)) if !others.is_empty() => format!("{} or {last}", others.join(", ")),
            _ => words.concat(),
        }
    }
}

/// A string that consists of a number and a unit.
struct WithUnit<T> {
    quantity: UnitKind,
    value: fn(&str) -> Result<T, String>,
    noun: &'static str,
    example: &'static str,
}

impl<T> Scalar<T> for WithUnit<T> {
    fn value(&self, node: &TreeValue) -> Result<T, Option<String>> {
        match node {
            TreeValue::Text(text) => (self.value)(text).map_err(Some),
            TreeValue::Number(_) => Err(Some(format!("add a unit and double quotes, as in \"{}\"", self.example))),
            _ => Err(None),
        }
    }

    fn schema(&self) -> Value {
        let title = self.noun.trim_start_matches("a ").trim_end_matches(',');
        let pattern = units::pattern(self.quantity);
        let mut schema = json!({ "title": title, "type": "string", "pattern": pattern, "examples": [self.example] });
        if self.quantity == UnitKind::PositiveDuration {
            schema["not"] = json!({ "pattern": units::ZERO_PATTERN });
        }
        schema
    }

    fn domain(&self) -> Domain {
        match self.quantity {
            UnitKind::Duration | UnitKind::PositiveDuration => Domain::Duration,
            UnitKind::SignedDuration | UnitKind::DurationOrPercentile => Domain::MaybeDuration,
            UnitKind::Rate => Domain::Rate,
            _ => Domain::Opaque,
        }
    }

    fn types(&self) -> Types {
        Types::TEXT
    }

    fn expects(&self) -> String {
        format!("{} such as \"{}\"", self.noun, self.example)
    }
}

/// A duration of zero or more: `"250ms"`, `"1.5s"`, `"2 min"`, `"1h30m"`. The units are `ns`, `us`, `ms`, `s`, `m`, `h`, `d` and
/// their names.
#[must_use]
pub fn duration() -> Shape<Span> {
    let value = units::duration;
    Shape::new(ScalarForm(WithUnit { quantity: UnitKind::Duration, value, noun: "a duration", example: "250ms" }))
}

/// A duration of at least a nanosecond.
#[must_use]
pub fn positive_duration() -> Shape<Span> {
    let value = |text: &str| match units::duration(text)? {
        Span::ZERO => Err("it must be more than zero".into()),
        span => Ok(span),
    };
    let (quantity, noun) = (UnitKind::PositiveDuration, "a duration above zero");
    Shape::new(ScalarForm(WithUnit { quantity, value, noun, example: "250ms" }))
}

/// A duration that is described as positive, but also reads zero. Its reader decides where zero is valid.
pub(crate) fn usually_positive_duration() -> Shape<Span> {
    let (quantity, noun) = (UnitKind::PositiveDuration, "a duration above zero");
    Shape::new(ScalarForm(WithUnit { quantity, value: units::duration, noun, example: "250ms" }))
}

/// A duration that may be negative, in nanoseconds: `"-50ms"`.
pub fn signed_duration() -> Shape<i64> {
    let (quantity, value) = (UnitKind::SignedDuration, units::signed_duration);
    Shape::new(ScalarForm(WithUnit { quantity, value, noun: "a duration, negative or not,", example: "-50ms" }))
}

/// A duration, or a percentile of latencies: `"50ms"`, `"p95"`.
pub(crate) fn hedge_delay() -> Shape<HedgeAfter> {
    let value = |text: &str| match text.trim().strip_prefix('p') {
        None => units::duration(text).map(HedgeAfter::Time),
        Some(percent) => units::percentage(&format!("{percent}%")).map(HedgeAfter::Quantile),
    };
    let (quantity, noun) = (UnitKind::DurationOrPercentile, "a duration or percentile");
    Shape::new(ScalarForm(WithUnit { quantity, value, noun, example: "p95" }))
}

/// A clock drift in the range of [`Drift`], negative for a slow clock: `"50ppm"`, `"-3ppb"`, `"1%"`.
pub fn drift() -> Shape<Drift> {
    let value = units::drift;
    Shape::new(ScalarForm(WithUnit { quantity: UnitKind::Drift, value, noun: "a drift", example: "50ppm" }))
}

/// A rate of events: `"200/s"`, `"0.5/s"`, `"12000/min"`, `"200 rps"`.
#[must_use]
pub fn rate() -> Shape<Frequency> {
    let value = units::rate;
    Shape::new(ScalarForm(WithUnit { quantity: UnitKind::Rate, value, noun: "a rate", example: "200/s" }))
}

/// A number of bytes: `"512B"`, `"4KiB"`, `"1MB"`.
#[must_use]
pub fn size() -> Shape<u64> {
    let value = units::size;
    Shape::new(ScalarForm(WithUnit { quantity: UnitKind::Size, value, noun: "a size", example: "4KiB" }))
}

/// A throughput in bytes a second: `"10Mbit/s"`, `"1MiB/s"`.
#[must_use]
pub fn bandwidth() -> Shape<u64> {
    let value = units::bandwidth;
    Shape::new(ScalarForm(WithUnit {
        quantity: UnitKind::Bandwidth,
        value,
        noun: "a bandwidth",
        example: "10Mbit/s",
    }))
}

/// A ratio, exact in parts per billion: `0.2` or `"20%"`.
#[must_use]
pub fn ratio() -> Shape<u64> {
    Shape::new(ScalarForm(Ratio))
}

struct Ratio;

impl Scalar<u64> for Ratio {
    fn value(&self, node: &TreeValue) -> Result<u64, Option<String>> {
        match node {
            TreeValue::Number(number) => units::ratio(number).map_err(Some),
            TreeValue::Text(text) => units::percentage(text).map_err(Some),
            _ => Err(None),
        }
    }

    fn schema(&self) -> Value {
        json!({ "title": "ratio", "anyOf": [
            { "type": "number", "minimum": 0, "maximum": 1 },
            { "type": "string", "pattern": PERCENTAGE_PATTERN },
        ], "examples": [0.2, "20%"] })
    }

    fn domain(&self) -> Domain {
        Domain::Share
    }

    fn types(&self) -> Types {
        Types::NUMBER.and(Types::TEXT)
    }

    fn expects(&self) -> String {
        "a ratio such as 0.2 or \"20%\"".into()
    }
}
