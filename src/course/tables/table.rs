//! The rows of a table as people save it: with any usual separator, titles and comments above the header, empty rows, or no header.

use csv::StringRecord;

use partita_kernel::{NotText, Span, decode};
use partita_scenario::{closest, time_unit};

use super::cells::{Notation, is_value};
use super::layout::{Column, Layout, likely_separator, separated};
use super::row::{Row, filled_width, line_at, reader};

const MOST_LINES: usize = 5_000_000;

/// The lines that decide the separator, the header and the decimal mark.
const FIRST_LINES: usize = 400;

/// Words in the label of a row that is no measurement.
const SUMMARIES: [&str; 7] = ["total", "sum", "mean", "average", "median", "count", "stddev"];

pub(super) struct Table {
    /// What messages call the file.
    pub(super) name: String,
    text: String,
    delimiter: u8,
    layout: Layout,
    pub(super) notation: Notation,
}

impl Table {
    pub(super) fn open(
        name: &str,
        bytes: &[u8],
        separator: Option<&str>,
        wanted: &[&Column],
        least_columns: usize,
    ) -> Result<Self, String> {
        let text = decode(bytes).map_err(|NotText { text, at, says }| {
            format!("{name}, line {}: {says}; save the sheet as CSV in UTF-8", line_at(&text, at))
        })?;
        if text.lines().nth(MOST_LINES).is_some() || text.split('\r').nth(MOST_LINES + 1).is_some() {
            return Err(format!("{name} has more than {MOST_LINES} lines, which is the limit: use a part of it"));
        }
        if text.trim().is_empty() {
            return Err(format!("{name} is empty"));
        }
        if ["{", "[{", "[\n", "[\r"].iter().any(|start| text.trim_start().starts_with(start)) {
            return Err(format!("{name} looks like JSON: save its records as CSV"));
        }
        if separator.is_some_and(|it| it.is_empty() || !it.is_ascii() || it.contains(['"', '\n', '\r'])) {
            return Err("a \"separator\" consists of ASCII characters other than quotes and line breaks".to_owned());
        }

        let top = &text[..text.split_inclusive(['\n', '\r']).take(FIRST_LINES).map(str::len).sum()];
        let separator = separator.unwrap_or_else(|| likely_separator(top, wanted, least_columns));
        let layout = Layout::of(top, separator, wanted).ok_or_else(|| {
            format!("{name} has no rows with numbers. If its columns have an unusual separator, add \"separator\"")
        })?;

        let delimiter = separator.as_bytes()[0];
        let top = separated(top, separator);
        let records: Vec<_> = reader(&top[layout.start..], delimiter).into_records().flatten().collect();
        let notation = Notation::of(records.iter().flatten(), delimiter);
        Ok(Self {
            name: name.to_owned(),
            text: separated(&text, separator).into_owned(),
            delimiter,
            layout,
            notation,
        })
    }

    pub(super) fn header(&self) -> &[String] {
        &self.layout.header
    }

    pub(super) fn first_row(&self) -> &[String] {
        &self.layout.first_row
    }

    /// Returns the number of columns up to the last that has a title or a first value.
    pub(super) fn width(&self) -> usize {
        filled_width(self.header()).max(filled_width(self.first_row()))
    }

    /// Returns the index of a column.
    pub(super) fn column(&self, column: &Column) -> Result<usize, String> {
        let title = match column {
            Column::Number(number) if number.get() <= self.width() => return Ok(number.get() - 1),
            Column::Number(number) => {
                return Err(format!("{} has no column {number}; {}", self.name, self.columns()));
            }
            Column::Title(title) => title.trim(),
        };

        let titles = self.header().iter().map(String::as_str);
        let is_exact = titles.clone().any(|it| it == title);
        let is_meant = |it: &str| if is_exact { it == title } else { it.eq_ignore_ascii_case(title) };
        let mut found = titles.clone().enumerate().filter(|&(_, it)| is_meant(it));
        match (found.next(), found.next(), closest(title, titles)) {
            (Some((index, _)), None, _) => Ok(index),
            (Some(_), Some(_), _) => {
                Err(format!("{} has several columns \"{title}\": name one by its number", self.name))
            }
            (None, _, Some(near)) => {
                Err(format!("{} has no column \"{title}\"; did you mean \"{near}\"?", self.name))
            }
            (None, _, None) => Err(format!("{} has no column \"{title}\"; {}", self.name, self.columns())),
        }
    }

    /// Returns the index of the column that a `field` of the scenario names. A table with one column needs no such field.
    pub(super) fn column_or_only(&self, field: &str, column: Option<&Column>) -> Result<usize, String> {
        match column {
            Some(column) => self.column(column),
            None if self.width() == 1 => Ok(0),
            None => Err(format!("add \"{field}\" to choose a column of {}; {}", self.name, self.columns())),
        }
    }

    /// Returns the unit of a column of times, unless its title names another.
    pub(super) fn checked_unit(&self, column: usize, unit: Option<Span>) -> Result<Option<Span>, String> {
        let title = self.header().get(column).map_or("", String::as_str);

        // A `d` or a `min` in a title is seldom a unit.
        let mut words = title.split(|c: char| !c.is_alphabetic()).filter_map(|word| time_unit(word).ok());
        let named = words.rfind(|&named| named <= Span::from_secs(1));
        match (named, unit) {
            (Some(named), Some(unit)) if named != unit => {
                Err(format!("the column \"{title}\" of {} counts in {named}, but \"unit\" is {unit}", self.name))
            }
            _ => Ok(unit),
        }
    }

    fn columns(&self) -> String {
        match &self.header()[..filled_width(self.header())] {
            [] if self.width() == 1 => {
                r#"it has one column; if spaces separate its cells, add "separator": " ""#.to_owned()
            }
            [] => format!("it has no header, and its columns are numbered from 1 to {}", self.width()),
            titles => format!("it has the columns \"{}\"", titles.join("\", \"")),
        }
    }

    /// Passes each row to `take`, and puts the file and the line in front of its error.
    pub(super) fn for_each_row(&self, take: &mut dyn FnMut(Row<'_>) -> Result<(), String>) -> Result<(), String> {
        let Layout { header, first_row, start, .. } = &self.layout;
        let model = if header.is_empty() { first_row } else { header };
        let (fewest, most) = (filled_width(model), model.len());
        let end_of_rows =
            self.text.trim_end_matches(|c: char| c.is_whitespace() || c == char::from(self.delimiter)).len();

        let mut reader = reader(&self.text[*start..], self.delimiter);
        let mut record = StringRecord::new();
        let at_line =
            |position: usize, says: &str| format!("{}, line {}: {says}", self.name, line_at(&self.text, position));
        let mut footer = Footer::default();
        while reader.read_record(&mut record).map_err(|error| format!("{}: {error}", self.name))? {
            let row = Row(&record);
            let is_last = start + reader.position().byte() as usize >= end_of_rows;
            let taken = match row.width() {
                0 => continue,
                _ if row.is_comment() => continue,
                // A quote that is never closed would hide all further rows in one cell.
                _ if is_last && record.as_slice().contains(['\n', '\r']) => {
                    Err("a quote in this row is not closed".to_owned())
                }
                width if width > most => Err(format!("this row has {width} cells, but the table has {most} columns")),
                // Nothing tells which cell is missing.
                _ if record.len() < fewest => Err(format!("this row has only {} of {fewest} cells", record.len())),
                _ => take(row),
            };

            let position = start + record.position().map_or(0, |position| position.byte() as usize);
            taken.map_err(|says| at_line(position, &says))?;
            footer.follow(Row(&record).cell(0), position);
        }

        match footer.start() {
            Some(position) => Err(at_line(position, "this row looks like a summary of the others: delete it")),
            None => Ok(()),
        }
    }
}

/// Finds the rows at the end of a table that sum up the others, by their first cells.
#[derive(Default)]
struct Footer {
    numbered_rows: usize,
    /// The position of the first row without a number, and whether a numbered row has followed it.
    first_labelled: Option<usize>,
    is_mixed: bool,
    last_summary: Option<usize>,
}

impl Footer {
    fn follow(&mut self, label: &str, position: usize) {
        if is_value(label) {
            self.numbered_rows += 1;
            self.is_mixed |= self.first_labelled.is_some();
            self.last_summary = None;
            return;
        }

        self.first_labelled.get_or_insert(position);
        let mut words = label.split([' ', ':']);
        let is_summary = words.any(|word| SUMMARIES.iter().any(|known| word.eq_ignore_ascii_case(known)));
        self.last_summary = is_summary.then_some(position);
    }

    fn start(&self) -> Option<usize> {
        let follows_numbered_rows = self.numbered_rows > 1 && !self.is_mixed;
        if follows_numbered_rows { self.first_labelled } else { self.last_summary }
    }
}
