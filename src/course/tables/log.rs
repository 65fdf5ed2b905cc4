//! A log of requests: the time of each, and perhaps its sizes, its object and its endpoint.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use partita_kernel::Span;

use super::cells::{Notation, is_time_of_day};
use super::dates::{DateSpelling, is_day};
use super::names::Names;
use super::table::Table;
use super::{TableSource, push_value};

/// A time of day that is this much before the previous one belongs to the next day.
const HALF_DAY: i128 = 12 * 3_600 * 1_000_000_000;

pub(super) fn read(table: &Table, source: &TableSource) -> Result<Value, String> {
    let time = table.column_or_only("time", source.time.as_ref())?;
    let mut columns = [None; 4];
    for (index, column) in columns.iter_mut().zip([&source.size, &source.reply_size, &source.key, &source.endpoint]) {
        *index = column.as_ref().map(|column| table.column(column)).transpose()?;
    }
    let [size, reply_size, key, endpoint] = columns;

    // A time of day may have its date in another column.
    let mut first = table.first_row().get(time).cloned().unwrap_or_default();
    let has_no_date = first.split(' ').next().is_some_and(|word| is_time_of_day(word) && !word.contains(['/', '-']));
    let date = if has_no_date { table.first_row().iter().position(|cell| is_day(cell)) } else { None };
    if let Some(date) = date {
        first = format!("{} {first}", table.first_row()[date]);
    }

    let unit = table.checked_unit(time, source.unit()?)?;
    let mut times = Times::new(&first, source, table.notation, unit);
    let [mut sizes, mut reply_sizes, mut keys, mut endpoints] = [const { String::new() }; 4];
    let mut numbers_of_keys = BTreeMap::<String, usize>::new();
    let mut names = Names::default();
    table.for_each_row(&mut |row| {
        match date {
            Some(date) => times.push(&format!("{} {}", row.filled(date)?, row.filled(time)?))?,
            None => times.push(row.filled(time)?)?,
        }

        if let Some(column) = size {
            push_size(&mut sizes, row.filled(column)?, table.notation)?;
        }
        if let Some(column) = reply_size {
            // The logs of web servers have a dash for a reply without a body.
            let cell = row.filled(column)?;
            push_size(&mut reply_sizes, if cell == "-" { "0" } else { cell }, table.notation)?;
        }

        if let Some(column) = key {
            let unused = numbers_of_keys.len();
            push_value(&mut keys, numbers_of_keys.entry(row.filled(column)?.to_owned()).or_insert(unused));
        }
        if let Some(column) = endpoint {
            let index = names.index_of(row.filled(column)?)?;
            push_value(&mut endpoints, &names.all[index]);
        }
        Ok(())
    })?;

    let mut fields = json!({ "unit": "ns" });
    let times = times.finish().map_err(|says| format!("{}: {says}", table.name))?;
    let all =
        [("times", times), ("sizes", sizes), ("reply_sizes", reply_sizes), ("keys", keys), ("endpoints", endpoints)];
    for (name, series) in all.into_iter().filter(|(_, series)| !series.is_empty()) {
        fields[name] = series.into();
    }
    Ok(fields)
}

fn push_size(series: &mut String, cell: &str, notation: Notation) -> Result<(), String> {
    let text = notation.with_point(cell)?;
    let size = text.parse().ok().filter(|size: &f64| (0.0..=1e15).contains(size));
    let size = size.ok_or_else(|| format!("\"{cell}\" is not a size: write a number from 0 to 10^15"))?;
    if size.fract() == 0.0 {
        push_value(series, size as u64)
    } else {
        push_value(series, size)
    }
    Ok(())
}

/// The times of the rows so far, in nanoseconds.
enum Times {
    Numbers {
        notation: Notation,
        unit: Option<Span>,
        times: Vec<i128>,
    },
    /// Under each spelling that fits all of them. A later row may tell 01/02 in January from 01/02 in February.
    Dates(Vec<(DateSpelling, Vec<i128>)>),
}

impl Times {
    fn new(first: &str, source: &TableSource, notation: Notation, unit: Option<Span>) -> Self {
        let spellings: Vec<_> = match &source.format {
            Some(format) => vec![DateSpelling::Format(format.clone())],
            // ISO 8601 would take a number of eight digits for a date.
            None if first.parse::<f64>().is_ok() => Vec::new(),
            None => DateSpelling::common().filter(|spelling| spelling.fits(first)).collect(),
        };
        if spellings.is_empty() {
            return Self::Numbers { notation, unit, times: Vec::new() };
        }
        Self::Dates(spellings.into_iter().map(|spelling| (spelling, Vec::new())).collect())
    }

    fn push(&mut self, cell: &str) -> Result<(), String> {
        match self {
            Self::Numbers { notation, unit, times } => {
                let nanos = match notation.nanos(cell, *unit) {
                    Err(_) if times.is_empty() && cell.contains(['/', ':', '-']) => Err(format!(
                        "\"{cell}\" is no time, and no date in a common spelling: add \"format\", as for strftime"
                    )),
                    other => other,
                }?;
                let nanos = i128::try_from(nanos).unwrap_or(i128::MAX);
                if cell.contains(':') && times.last().is_some_and(|&last| last - nanos > HALF_DAY) {
                    return Err(format!("{cell} seems to be on the next day: add the dates to the times"));
                }
                times.push(nanos);
                Ok(())
            }
            Self::Dates(spellings) => {
                let mut refusal = String::new();
                spellings.retain_mut(|(spelling, times)| {
                    let time = spelling.parse(cell);
                    if let Err(error) = &time {
                        refusal = format!("\"{cell}\" is not a date in the spelling {}: {error}", spelling.name());
                    }
                    time.map(|time| times.push(time)).is_ok()
                });
                if spellings.is_empty() { Err(refusal) } else { Ok(()) }
            }
        }
    }

    /// Returns the series of the times since the earliest.
    fn finish(self) -> Result<String, String> {
        let spellings = match self {
            Self::Numbers { times, .. } => return since_earliest(&times),
            Self::Dates(spellings) => spellings,
        };

        let series = since_earliest(&spellings[0].1)?;
        for (other, times) in &spellings[1..] {
            if since_earliest(times).as_ref() != Ok(&series) {
                let [one, other] = [&spellings[0].0, other].map(DateSpelling::name);
                return Err(format!(
                    "its dates can be read in two ways: add \"format\": \"{one}\" or \"format\": \"{other}\""
                ));
            }
        }
        Ok(series)
    }
}

fn since_earliest(times: &[i128]) -> Result<String, String> {
    let earliest = times.iter().min().copied().unwrap_or_default();
    let mut series = String::new();
    for time in times {
        let nanos =
            u64::try_from(time - earliest).map_err(|_| "its times span more than 584 years: check the unit")?;
        push_value(&mut series, nanos);
    }
    Ok(series)
}
