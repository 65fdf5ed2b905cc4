//! Numbers between two ends, in the notation of the file: 3 to 9, `"0.5s"` to `"10s"`.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use partita_kernel::Gather;

use crate::reader::units::{amount_in, in_one_unit};

/// The numbers from `low` to `high`, counted in `10^-decimals` of the unit.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Range {
    pub(crate) low: u64,
    pub(crate) high: u64,
    decimals: usize,
    /// Empty for a plain number.
    unit: String,
}

impl Range {
    /// Builds the range between two values. It has whole numbers if both ends are whole, and otherwise `finer` more
    /// decimal places than the ends. The error names the invalid end and the reason.
    pub(crate) fn between(low: &Value, high: &Value, finer: usize) -> Result<Self, (&'static str, String)> {
        let converted = low.as_str().zip(high.as_str()).and_then(|(low, high)| in_one_unit([low, high]));
        let converted = converted.map(|ends| ends.map(Value::String));
        let (low, high) = converted.as_ref().map_or((low, high), |[low, high]| (low, high));
        let says =
            |value: &Value| format!("{value} is not a number, with or without a unit, as in 5, \"250ms\" or \"1%\"");
        let (from, unit) = number(low).ok_or_else(|| ("from", says(low)))?;
        let (to, other) = number(high).ok_or_else(|| ("to", says(high)))?;
        if unit != other || low.is_string() != high.is_string() {
            return Err(("to", format!("{high} and {low} have different units")));
        }
        let places = |text: &str| text.split_once('.').map_or(0, |(_, decimals)| decimals.len());
        let most = places(&from).max(places(&to));
        let decimals = if most == 0 { 0 } else { most + finer };
        let counted = |text: &str| {
            let digits = text.replace('.', "") + &"0".repeat(decimals - places(text));
            digits.parse().map_err(|_| ("to", format!("{text} has too many digits")))
        };
        let (low, high) = (counted(&from)?, counted(&to)?);
        if high < low {
            Err(("to", format!("{to}{unit} is less than {from}{unit}")))
        } else {
            Ok(Self { low, high, decimals, unit })
        }
    }

    /// Returns the values from `low` up to `high` in equal steps.
    pub(crate) fn in_steps(low: &Value, high: &Value, step: &Value) -> Result<Vec<Value>, String> {
        const MOST_VALUES: u64 = 10_000;
        const DECIMALS: usize = 9;
        let range = Self::between(low, high, 0).map_err(|(_, says)| says)?;
        let scale = |decimals: usize| 10u128.pow(DECIMALS.saturating_sub(decimals) as u32);
        let Some(step) = range
            .amount(step)
            .map(|step| (step * 1e9 + 0.5) as u128)
            .filter(|&it| it > 0 && range.decimals <= DECIMALS)
        else {
            return Err(format!(
                "the step {step} must be above zero, in the unit of {low}, and have at most {DECIMALS} decimals"
            ));
        };
        let (low, high) =
            (u128::from(range.low) * scale(range.decimals), u128::from(range.high) * scale(range.decimals));
        if (high - low) / step >= MOST_VALUES.into() {
            return Err(format!("a range has at most {MOST_VALUES} values: choose a larger step"));
        }
        let value = |steps: u128| {
            let (mut count, mut decimals) = (low + steps * step, DECIMALS);
            while decimals > 0 && count.is_multiple_of(10) {
                (count, decimals) = (count / 10, decimals - 1);
            }
            u64::try_from(count)
                .map(|count| written(count, decimals, &range.unit))
                .map_err(|_| "a value has too many digits".to_owned())
        };
        (0..=(high - low) / step).map(value).collect()
    }

    /// Formats a count of the range's smallest steps in the notation of the file.
    pub(crate) fn written(&self, count: u64) -> Value {
        written(count, self.decimals, &self.unit)
    }

    /// Returns the ends of the range and round numbers between them. The steps are equal, or roughly geometric if the
    /// ends are far apart.
    pub(crate) fn stops(&self) -> Vec<Value> {
        const MOST_STEPS: u64 = 24;
        const FAR: u64 = 16;
        let (low, high) = (self.low, self.high);
        let powers =
            || std::iter::successors(Some(1u64), |power| power.checked_mul(10)).take_while(|&power| power <= high);
        let round = |digits: &'static [u64]| {
            powers().flat_map(move |power| digits.iter().map(move |digit| power.saturating_mul(*digit) / 10))
        };
        let between: Vec<u64> = if low > 0 && high / low >= FAR {
            round(&[10, 15, 20, 30, 50, 70]).collect()
        } else {
            let step = round(&[10, 20, 50]).find(|&step| (high - low) / step <= MOST_STEPS).unwrap_or(high.max(1));
            (low / step..=high / step).map(|steps| steps * step).collect()
        };
        let inside = between.into_iter().filter(|&count| low < count && count < high);
        let counts: BTreeSet<u64> = inside.chain([low, high]).gather();
        let short = |mut count: u64| {
            let mut decimals = self.decimals;
            while decimals > 0 && count.is_multiple_of(10) {
                (count, decimals) = (count / 10, decimals - 1);
            }
            written(count, decimals, &self.unit)
        };
        counts.into_iter().map(short).collect()
    }

    /// Converts a value to a number in the range's unit, for comparisons.
    pub(crate) fn amount(&self, value: &Value) -> Option<f64> {
        let (number, unit) = number(value)?;
        if unit == self.unit { number.parse().ok() } else { amount_in(value.as_str()?, &self.unit) }
    }
}

fn written(count: u64, decimals: usize, unit: &str) -> Value {
    let digits = format!("{count:0>width$}", width = decimals + 1);
    let (whole, fraction) = digits.split_at(digits.len() - decimals);
    let number = if fraction.is_empty() { whole.to_owned() } else { format!("{whole}.{fraction}") };
    if unit.is_empty() {
        return number.parse::<serde_json::Number>().map_or(Value::Null, Value::Number);
    }
    json!(number + unit)
}

/// Splits a value into its number and unit, as written. Returns `None` unless the number is plain, with no sign or
/// exponent.
fn number(value: &Value) -> Option<(String, String)> {
    let text = match value {
        Value::Number(number) => number.to_string(),
        Value::String(text) => text.clone(),
        _ => return None,
    };
    let end = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
    let (number, unit) = (&text[..end], text[end..].trim_start());
    let is_number = number.parse::<f64>().is_ok() && !number.starts_with('.') && !number.ends_with('.');
    (is_number && value.is_string() != unit.is_empty()).then(|| (number.to_owned(), unit.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_keep_their_unit_and_are_as_fine_as_their_ends() {
        let check = |low: Value, high: Value, count: u64, expected: Value| {
            assert_eq!(Range::between(&low, &high, 3).expect("a range").written(count), expected);
        };
        check(json!(3), json!(9), 4, json!(4));
        check(json!("3ms"), json!("9ms"), 4, json!("4ms"));
        check(json!(0.1), json!(2), 4_321, json!(0.4321));
        check(json!("0.5s"), json!("2s"), 12_345, json!("1.2345s"));
        check(json!("0.01%"), json!("2%"), 12_345, json!("0.12345%"));
        check(json!("1m30s"), json!("5m30s"), 100, json!("100s"));
    }

    #[test]
    fn a_value_in_another_unit_has_its_place_in_a_range() {
        let amount = |low: &str, high: &str, value: &str| {
            Range::between(&json!(low), &json!(high), 0).expect("a range").amount(&json!(value))
        };
        assert_eq!(amount("10s", "2min", "1m30s"), Some(90.0));
        assert_eq!(amount("10/s", "500/s", "200 rps"), Some(200.0));
        assert_eq!(amount("10/s", "500/s", "1s"), None);
    }

    #[test]
    fn stops_are_round() {
        let check = |low: Value, high: Value, expected: Value| {
            assert_eq!(json!(Range::between(&low, &high, 0).expect("a range").stops()), expected);
        };
        check(json!(1), json!(5), json!([1, 2, 3, 4, 5]));
        check(json!(5), json!(5), json!([5]));
        check(json!("0%"), json!("30%"), json!((0..=15).map(|n| format!("{}%", 2 * n)).collect::<Vec<_>>()));
        check(json!("0.5s"), json!("9s"), json!(["0.5s", "0.7s", "1s", "1.5s", "2s", "3s", "5s", "7s", "9s"]));
        check(json!(0), json!(0.2), json!([0, 0.1, 0.2]));
        check(json!(0), json!(0), json!([0]));
        for low in [0, 1] {
            let most = Range::between(&json!(low), &json!(u64::MAX), 0).expect("a range").stops();
            assert_eq!((most.first(), most.last()), (Some(&json!(low)), Some(&json!(u64::MAX))));
        }
    }
}
