//! The common spellings of dates. A date without an offset counts as UTC, because only the differences matter.

use jiff::fmt::strtime;
use jiff::fmt::temporal::Pieces;
use jiff::tz::Offset;

const DAYS: [&str; 14] = [
    "%Y/%m/%d",
    "%d.%m.%Y",
    "%d/%m/%Y",
    "%m/%d/%Y",
    "%d-%m-%Y",
    "%m-%d-%Y",
    "%d %b %Y",
    "%d-%b-%Y",
    "%b %d, %Y",
    "%b %d %Y",
    "%y/%m/%d",
    "%d.%m.%y",
    "%d/%m/%y",
    "%m/%d/%y",
];
const TIMES: [&str; 2] = ["%H:%M:%S%.f", "%I:%M:%S%.f %p"];

/// The dates of web servers' logs, of mail and of HTTP, and those of Go and Ruby.
const OTHERS: [&str; 5] = [
    "%d/%b/%Y:%H:%M:%S%.f %z",
    "%d/%b/%Y:%H:%M:%S%.f",
    "%a, %d %b %Y %H:%M:%S %z",
    "%a, %d %b %Y %H:%M:%S GMT",
    "%Y-%m-%d %H:%M:%S%.f %z",
];

pub(super) enum DateSpelling {
    /// ISO 8601, with a `T` or a space.
    Iso,
    Format(String),
}

impl DateSpelling {
    pub(super) fn common() -> impl Iterator<Item = Self> {
        let combined = DAYS.into_iter().flat_map(|day| TIMES.map(|time| format!("{day} {time}")));
        std::iter::once(Self::Iso).chain(combined.chain(OTHERS.map(str::to_owned)).map(Self::Format))
    }

    /// Whether a cell has this spelling. `%Y` alone would take the 24 of `24-01-13` for a year in antiquity.
    pub(super) fn fits(&self, cell: &str) -> bool {
        const A_MILLENNIUM: i128 = 1_000 * 365 * 86_400 * 1_000_000_000;
        self.parse(cell).is_ok_and(|nanos| nanos > -A_MILLENNIUM)
    }

    /// Returns the nanoseconds since 1970.
    pub(super) fn parse(&self, cell: &str) -> Result<i128, jiff::Error> {
        let cell = cell.trim_matches(['[', ']']);
        let cell = cell.strip_suffix(" UTC").unwrap_or(cell);
        let (date, offset) = match self {
            Self::Iso => {
                let pieces = Pieces::parse(cell)?;
                (pieces.date().to_datetime(pieces.time().unwrap_or_default()), pieces.to_numeric_offset())
            }
            Self::Format(format) => {
                let parts = strtime::parse(format, cell)?;
                (parts.to_datetime()?, parts.offset())
            }
        };
        Ok(offset.unwrap_or(Offset::UTC).to_timestamp(date)?.as_nanosecond())
    }

    pub(super) fn name(&self) -> &str {
        if let Self::Format(format) = self { format } else { "ISO 8601" }
    }
}

/// Whether a cell has the three parts of a day in any spelling, as `13-Jan-24` has.
pub(super) fn is_day(cell: &str) -> bool {
    let parts: Vec<_> = cell.split(['/', '-', '.', ' ', ',']).filter(|part| !part.is_empty()).collect();
    let numbers = parts.iter().filter(|part| part.len() <= 4 && part.parse::<u16>().is_ok());
    parts.len() == 3 && numbers.count() >= 2 && cell.len() >= "1/1/24".len() && !cell.contains(':')
}
