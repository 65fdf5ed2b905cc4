//! Exact decimal numbers, and the splitting of a text into sign, number and unit.

pub(super) fn signed(negative: bool, magnitude: u64) -> Result<i64, String> {
    let magnitude = i64::try_from(magnitude).map_err(|_| Misfit::TooLarge.says(""))?;
    Ok(if negative { -magnitude } else { magnitude })
}

pub(super) fn split_sign(text: &str) -> (bool, &str) {
    text.strip_prefix('-').map_or((false, text), |magnitude| (true, magnitude))
}

/// Returns the number at the start of a text, and the rest without the one space that may follow the number.
pub(super) fn split_number(text: &str) -> Result<(Decimal, &str), String> {
    let (number, rest) = text.split_at(text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len()));
    match Decimal::parse(number, 0) {
        Some(decimal) => Ok((decimal?, rest.strip_prefix(char::is_whitespace).unwrap_or(rest))),
        None if text.starts_with('-') => Err("it cannot be negative".into()),
        None => Err("it must begin with a number such as 0.5 or 20".into()),
    }
}

/// The error for a name that is not a unit. `near` is a unit that differs from it only in case.
pub(super) fn unknown_unit(name: &str, near: Option<&str>, units: &[&str]) -> String {
    let (last, others) = units.split_last().expect("a quantity has units");
    let units = if others.is_empty() { (*last).to_owned() } else { format!("{} or {last}", others.join(", ")) };
    match near {
        _ if name.is_empty() => format!("the unit is missing: add {units}"),
        _ if name.starts_with(',') => "a number has a decimal point and no commas, as in 0.5 and 12000".into(),
        Some(near) => format!("{name:?} is not a unit here: did you mean {near}?"),
        None => format!("{name:?} is not a unit here: use {units}"),
    }
}

/// `mantissa / 10^scale`, without a trailing zero in the fraction.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Decimal {
    pub(super) mantissa: u128,
    pub(super) scale: u32,
}

/// Why a number cannot be converted to a whole number of the smallest unit.
pub(super) enum Misfit {
    TooFine,
    TooLarge,
}

impl Misfit {
    pub(super) fn says(&self, smallest: &str) -> String {
        match self {
            Self::TooFine => format!("it is finer than {smallest}, the smallest step"),
            Self::TooLarge => "it is too large for 64 bits".into(),
        }
    }
}

impl Decimal {
    /// Parses digits with an optional fraction, multiplied by 10^exponent. Returns `None` if the text has another
    /// form, and an error if the number is out of range.
    fn parse(text: &str, exponent: i32) -> Option<Result<Self, String>> {
        let (whole, fraction) = match text.split_once('.') {
            Some((_, "")) => return None,
            Some(parts) => parts,
            None => (text, ""),
        };
        let digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
        let leading_zero = whole.len() > 1 && whole.starts_with('0');
        if whole.is_empty() || leading_zero || !digits(whole) || !digits(fraction) {
            return None;
        }
        let all = format!("{whole}{fraction}");
        let significant = all.trim_start_matches('0').trim_end_matches('0');
        if significant.is_empty() {
            return Some(Ok(Self { mantissa: 0, scale: 0 }));
        }
        let dropped = all.len() - all.trim_end_matches('0').len();
        let scale = fraction.len() as i64 - dropped as i64 - i64::from(exponent);
        Some(Self::scaled(significant, scale))
    }

    fn scaled(significant: &str, scale: i64) -> Result<Self, String> {
        let too_large = || Misfit::TooLarge.says("");
        let mantissa: u128 = significant.parse().map_err(|_| "it has too many digits".to_owned())?;
        if scale >= 0 {
            let scale = u32::try_from(scale).map_err(|_| "it has too many digits".to_owned())?;
            return Ok(Self { mantissa, scale });
        }
        let power = u32::try_from(-scale).ok().and_then(|power| 10_u128.checked_pow(power)).ok_or_else(too_large)?;
        Ok(Self { mantissa: mantissa.checked_mul(power).ok_or_else(too_large)?, scale: 0 })
    }

    /// A number in JSON's notation.
    pub(super) fn of_number(number: &str) -> Result<Self, String> {
        let (digits, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
        let (negative, digits) = split_sign(digits);
        if negative && digits.contains(|c| ('1'..='9').contains(&c)) {
            return Err("it cannot be negative".into());
        }
        let exponent: i32 = exponent.parse().map_err(|_| "its exponent has too many digits".to_owned())?;
        Self::parse(digits, exponent).unwrap_or_else(|| Err("it is not a number".into()))
    }

    /// Multiplies the number by the size of its unit, exactly.
    pub(super) fn times(self, unit: u64) -> Result<u64, Misfit> {
        // Cancel the common factors of the unit and 10^scale first, so that no representable result overflows on the
        // way.
        let Some(power) = 10_u128.checked_pow(self.scale) else { return Err(Misfit::TooFine) };
        let common = gcd(power, unit.into());
        let (divisor, factor) = (power / common, u128::from(unit) / common);
        if !self.mantissa.is_multiple_of(divisor) {
            return Err(Misfit::TooFine);
        }
        let product = (self.mantissa / divisor).checked_mul(factor).ok_or(Misfit::TooLarge)?;
        u64::try_from(product).map_err(|_| Misfit::TooLarge)
    }
}

/// Greatest common divisor (Euclid).
pub(super) const fn gcd(mut a: u128, mut b: u128) -> u128 {
    while b != 0 {
        (a, b) = (b, a % b);
    }
    a
}
