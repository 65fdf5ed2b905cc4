//! The rows of a table as people save it: with any usual separator, titles and comments above the header, empty rows, or no header.

use std::borrow::Cow;

use csv::StringRecord;
use serde::Deserialize;

use partita_kernel::{NotText, Span, decode};
use partita_scenario::{closest, time_unit};

use super::cells::{Notation, is_value};

const MOST_LINES: usize = 5_000_000;

/// The lines that decide the separator, the header and the decimal mark.
const FIRST_LINES: usize = 400;

/// The separators that need no mention. The later ones are more likely to occur within a cell.
const SEPARATORS: [&str; 5] = ["\t", ";", "|", ",", " "];

/// The separator of a table with one column, which no text has.
const NO_SEPARATOR: &str = "\x1f";

/// The labels of a last row that is no measurement.
const SUMMARIES: [&str; 7] = ["total", "sum", "mean", "average", "median", "max", "min"];

#[derive(Deserialize)]
#[serde(untagged, expecting = "a column is a title or a number from 1")]
pub(super) enum Column {
    Title(String),
    Number(std::num::NonZeroUsize),
}

pub(super) struct Table {
    /// What messages call the file.
    pub(super) name: String,
    text: String,
    delimiter: u8,
    layout: Layout,
    pub(super) notation: Notation,
}

/// The top of a table under one separator.
struct Layout {
    /// It is empty if the table has none.
    header: Vec<String>,
    /// Whether the header has a title that the scenario names.
    is_named: bool,
    first_row: Vec<String>,
    /// The position of the first row in the text.
    start: usize,
}

/// A row with at least one filled cell.
pub(super) struct Row<'a>(&'a StringRecord);

impl Row<'_> {
    pub(super) fn cell(&self, column: usize) -> &str {
        self.0.get(column).unwrap_or_default().trim()
    }

    pub(super) fn filled(&self, column: usize) -> Result<&str, String> {
        match self.cell(column) {
            "" => Err(format!("column {} is empty: fill it in, or delete the row", column + 1)),
            cell => Ok(cell),
        }
    }

    /// Returns the number of cells up to the last filled one.
    pub(super) fn width(&self) -> usize {
        (0..self.0.len()).rfind(|&column| !self.cell(column).is_empty()).map_or(0, |last| last + 1)
    }

    /// Without the space, `#general` may be a key, and `#N/A` is the error of a spreadsheet.
    fn is_comment(&self) -> bool {
        self.cell(0).strip_prefix('#').is_some_and(|rest| rest.chars().next().is_none_or(char::is_whitespace))
    }

    /// Whether it is the header that pandas writes for columns without names.
    fn numbers_columns(&self) -> bool {
        self.cell(0).is_empty() && (1..self.0.len()).all(|column| self.cell(column).parse() == Ok(column - 1))
    }

    fn cells(&self) -> Vec<String> {
        self.0.iter().map(|cell| cell.trim().to_owned()).collect()
    }

    /// Returns the cells of a header. NumPy writes it as a comment.
    fn titles(&self) -> Vec<String> {
        self.0.iter().map(|cell| cell.trim().trim_start_matches('#').trim().to_owned()).collect()
    }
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
        let words = title.split(|c: char| !c.is_alphabetic()).filter_map(|word| time_unit(word).ok());
        let named = words.filter(|&named| named <= Span::from_secs(1)).last();
        match (named, unit) {
            (Some(named), Some(unit)) if named != unit => {
                Err(format!("the column \"{title}\" of {} counts in {named}, but \"unit\" is {unit}", self.name))
            }
            _ => Ok(unit),
        }
    }

    fn columns(&self) -> String {
        match &self.header()[..filled_width(self.header())] {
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
                _ if is_last && SUMMARIES.iter().any(|word| row.cell(0).eq_ignore_ascii_case(word)) => {
                    Err("this row looks like a summary of the others: delete it".to_owned())
                }
                width if width > most => Err(format!("this row has {width} cells, but the table has {most} columns")),
                // Nothing tells which cell is missing.
                _ if record.len() < fewest => Err(format!("this row has only {} of {fewest} cells", record.len())),
                _ => take(row),
            };

            let position = start + record.position().map_or(0, |position| position.byte() as usize);
            taken.map_err(|says| format!("{}, line {}: {says}", self.name, line_at(&self.text, position)))?;
        }
        Ok(())
    }
}

impl Layout {
    /// Finds the header, which has a wanted title or else precedes the first row with a value.
    fn of(top: &str, separator: &str, wanted: &[&Column]) -> Option<Self> {
        let top = separated(top, separator);
        let records: Vec<_> = reader(&top, separator.as_bytes()[0]).into_records().flatten().collect();
        let rows: Vec<_> = records.iter().map(Row).filter(|row| row.width() > 0).collect();

        let is_wanted = |title: &String| {
            wanted.iter().any(|it| matches!(it, Column::Title(it) if it.trim().eq_ignore_ascii_case(title)))
        };
        let named = rows.iter().position(|row| row.titles().iter().any(is_wanted));
        let is_data = |row: &Row<'_>| {
            !row.is_comment() && (named.is_some() || row.0.iter().any(is_value) && !row.numbers_columns())
        };
        let first = (named.map_or(0, |header| header + 1)..rows.len()).find(|&index| is_data(&rows[index]))?;

        let may_be_header = |row: &Row<'_>| {
            !row.cell(0).starts_with("sep=") && (!row.cell(0).starts_with('#') || row.width() == rows[first].width())
        };
        let header = named.or_else(|| rows[..first].iter().rposition(may_be_header));
        let mut header = header.map_or_else(Vec::new, |header| rows[header].titles());

        // A single cell above several columns is a title.
        if header.len() == 1 && rows[first].width() > 1 && named.is_none() {
            header.clear();
        }
        Some(Self {
            header,
            is_named: named.is_some(),
            first_row: rows[first].cells(),
            start: rows[first].0.position()?.byte() as usize,
        })
    }
}

/// Returns the first separator under which the header and the first row fit each other.
fn likely_separator(top: &str, wanted: &[&Column], least_columns: usize) -> &'static str {
    let needs_several = least_columns > 1
        || wanted.len() > 1
        || wanted.iter().any(|it| matches!(it, Column::Number(it) if it.get() > 1));
    let single = Layout::of(top, NO_SEPARATOR, wanted);
    let has_title = single.is_some_and(|layout| !layout.header.is_empty());

    for separator in SEPARATORS {
        let Some(Layout { header, is_named, first_row, .. }) = Layout::of(top, separator, wanted) else { continue };
        let fits = match separator {
            // A space also stands within a date, and before a unit.
            " " => header.len() == first_row.len() || is_named && header.len() > 1,
            // Under one title, `1,5` is a number.
            "," if header.len() < 2 => needs_several || !has_title || filled_width(&first_row) == 1,
            _ => header.len() != 1 || filled_width(&first_row) == 1,
        };
        if fits && (first_row.len() > 1 || is_named && header.len() > 1) {
            return separator;
        }
    }
    NO_SEPARATOR
}

/// Returns the text with the first of the `separators` between all cells. Its lines keep their numbers.
fn separated<'t>(text: &'t str, separators: &str) -> Cow<'t, str> {
    let (first, others) = separators.split_at(1);
    let text =
        if others.is_empty() { Cow::Borrowed(text) } else { text.replace(|c| others.contains(c), first).into() };
    match first {
        " " => text.lines().map(|line| with_single_spaces(line) + "\n").collect(),
        "|" => text.lines().flat_map(|line| [without_frame(line), "\n"]).collect(),
        _ => text,
    }
}

/// A comment keeps a space that separates nothing.
fn with_single_spaces(line: &str) -> String {
    let line = line.split_whitespace().collect::<Vec<_>>().join(" ");
    line.strip_prefix("# ").map(|rest| format!("#\u{a0}{rest}")).unwrap_or(line)
}

/// Removes the outer bars and the rules of a table in Markdown.
fn without_frame(line: &str) -> &str {
    let is_rule = line.contains("--") && line.chars().all(|c| "|-:+ ".contains(c));
    let inner = line.trim().strip_prefix('|').and_then(|rest| rest.strip_suffix('|'));
    if is_rule { "" } else { inner.unwrap_or(line) }
}

fn reader(text: &str, delimiter: u8) -> csv::Reader<&[u8]> {
    csv::ReaderBuilder::new().delimiter(delimiter).has_headers(false).flexible(true).from_reader(text.as_bytes())
}

fn filled_width(cells: &[String]) -> usize {
    cells.iter().rposition(|cell| !cell.is_empty()).map_or(0, |last| last + 1)
}

/// Returns the number of the first line from a position on that is not empty.
fn line_at(text: &str, position: usize) -> usize {
    let rest = text.get(position..).unwrap_or_default().trim_start_matches(['\r', '\n']);
    text[..text.len() - rest.len()].replace("\r\n", "\n").split(['\n', '\r']).count()
}
