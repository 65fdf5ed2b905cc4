//! The numbers and durations in the cells of a table, with a decimal point or a decimal comma.

use std::borrow::Cow;

use partita_kernel::Span;
use partita_scenario::{duration, measured_nanos};

const MARKS: [char; 2] = ['.', ','];

/// What programs write in place of a number. Such a cell is no title, so that it is reported.
const MISSING: [&str; 6] = ["nan", "na", "n/a", "null", "none", "inf"];

/// Whether a cell is a number or a date, or stands for one.
pub(super) fn is_value(cell: &str) -> bool {
    let cell = cell.trim();
    let is_error_of_spreadsheet =
        cell.len() > 2 && cell.starts_with('#') && !cell.contains(|c: char| c.is_lowercase() || c.is_whitespace());
    cell.trim_start_matches(['+', '-', '.', '[']).starts_with(|c: char| c.is_ascii_digit())
        || MISSING.iter().any(|word| cell.eq_ignore_ascii_case(word))
        || is_error_of_spreadsheet
        || cell.split(' ').any(is_time_of_day)
}

/// Whether a text has the form `H:MM:SS`, perhaps with decimals.
pub(super) fn is_time_of_day(text: &str) -> bool {
    text.split(':').count() == 3 && text.split(':').all(|part| part.starts_with(|c: char| c.is_ascii_digit()))
}

/// The marks that are known to be decimal in a table.
#[derive(Clone, Copy)]
pub(super) struct Notation([bool; 2]);

impl Notation {
    /// Looks for a number such as `0,5`, whose mark cannot separate thousands. Without one, semicolons go with decimal commas.
    pub(super) fn of<'c>(cells: impl Iterator<Item = &'c str> + Clone, delimiter: u8) -> Self {
        let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        let shown = MARKS.map(|mark| {
            let mut unambiguous = cells.clone().map(str::trim).filter(|cell| !may_group(cell, mark));
            unambiguous
                .any(|cell| cell.split_once(mark).is_some_and(|(whole, part)| is_digits(whole) && is_digits(part)))
        });
        Self(if shown == [false; 2] { [delimiter != b';', delimiter == b';'] } else { shown })
    }

    /// Returns a cell with a decimal point. Separators of thousands differ between countries, so a cell that may have one is refused.
    pub(super) fn with_point(self, cell: &str) -> Result<Cow<'_, str>, String> {
        if MARKS.into_iter().zip(self.0).any(|(mark, is_decimal)| !is_decimal && may_group(cell, mark)) {
            return Err(format!("\"{cell}\" may have a separator of thousands: format the column without one"));
        }
        Ok(if cell.contains(',') { cell.replace(',', ".").into() } else { cell.into() })
    }

    /// Reads a number of units, a duration with its own unit, or `H:MM:SS`.
    pub(super) fn nanos(self, cell: &str, unit: Option<Span>) -> Result<u128, String> {
        let text = self.with_point(cell)?;
        if let Some(nanos) = measured_nanos(&text, unit.unwrap_or_default()) {
            return unit
                .map(|_| nanos)
                .ok_or_else(|| format!("{cell} has no unit: add one such as \"unit\": \"ms\""));
        }

        let nanos = match text.split(':').collect::<Vec<_>>()[..] {
            [hours, minutes, seconds] => {
                let parts = [(hours, 3_600), (minutes, 60), (seconds, 1)].into_iter();
                parts
                    .map(|(part, unit)| measured_nanos(part, Span::from_secs(unit)))
                    .try_fold(0_u128, |sum, part| sum.checked_add(part?))
            }
            _ => duration(&text).ok().map(|span| span.as_nanos().into()),
        };
        nanos.ok_or_else(|| {
            format!("\"{cell}\" is not a time: write a number from 0, a duration such as 90s, or H:MM:SS")
        })
    }

    /// As [`Self::nanos`], for a time that a run can count.
    pub(super) fn duration(self, cell: &str, unit: Option<Span>) -> Result<Span, String> {
        let nanos = self.nanos(cell, unit)?.try_into();
        nanos.map(Span::from_nanos).map_err(|_| format!("{cell} is more than 584 years: check the unit"))
    }
}

/// Whether a mark stands where a separator of thousands would, as in `1,200`.
fn may_group(cell: &str, mark: char) -> bool {
    let parts = cell.split_once(mark).filter(|(whole, _)| (1..=3).contains(&whole.len()) && !whole.starts_with('0'));
    parts.is_some_and(|(_, rest)| rest.bytes().take_while(u8::is_ascii_digit).count() == 3)
}
