//! The separator and the header of a table, from its first lines.

use std::borrow::Cow;

use serde::Deserialize;

use super::cells::is_value;
use super::row::{Row, filled_width, line_at, reader};

/// The separators that need no mention. The later ones are more likely to occur within a cell.
const SEPARATORS: [&str; 5] = ["\t", ";", "|", ",", " "];

/// The separator of a table with one column, which no text has.
const NO_SEPARATOR: &str = "\x1f";

#[derive(Deserialize)]
#[serde(untagged, expecting = "a column is a title or a number from 1")]
pub(super) enum Column {
    Title(String),
    Number(std::num::NonZeroUsize),
}

/// The top of a table under one separator.
pub(super) struct Layout {
    /// It is empty if the table has none.
    pub(super) header: Vec<String>,
    /// Whether the header has a title that the scenario names.
    is_named: bool,
    pub(super) first_row: Vec<String>,
    /// The position of the first row in the text.
    pub(super) start: usize,
}

impl Layout {
    /// Finds the header, which has a wanted title or else precedes the first row with a value.
    pub(super) fn of(top: &str, separator: &str, wanted: &[&Column]) -> Option<Self> {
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
        let mut first = (named.map_or(0, |header| header + 1)..rows.len()).find(|&index| is_data(&rows[index]))?;

        let mut header = named;
        if named.is_none() {
            header = header_above(&top, &rows[..=first]);
            if let Some(header) = header {
                first = (header + 1..first).find(|&index| !rows[index].is_comment()).unwrap_or(first);
            }
        }
        let mut header = header.map_or_else(Vec::new, |header| rows[header].titles());

        // R prints no title above the names of its rows.
        if separator == " "
            && header.len() > 1
            && header.len() + 1 == rows[first].width()
            && !is_value(rows[first].cell(0))
        {
            header.insert(0, String::new());
        }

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

/// Returns the header among the rows before the last, which is the first with a value. Of several full rows in one block it is the
/// first, so that a row such as `get,FAILED` is reported, and not skipped like a title.
fn header_above(text: &str, rows: &[Row<'_>]) -> Option<usize> {
    let (data, above) = rows.split_last()?;
    let is_full = |row: &Row<'_>| row.width() >= data.width();
    let is_remark = |row: &Row<'_>| row.cell(0).starts_with('#') && row.width() != data.width();
    let last = above.iter().rposition(|row| !row.cell(0).starts_with("sep=") && !is_remark(row))?;

    let line = |index: usize| line_at(text, rows[index].0.position().map_or(0, |position| position.byte() as usize));
    let block = (0..last).rev().take_while(|&index| line(index) + 1 == line(index + 1));
    let is_candidate = |&index: &usize| is_full(&rows[index]) && !rows[index].cell(0).starts_with('#');
    Some(block.filter(is_candidate).filter(|&index| !rows[index].cell(0).starts_with("sep=")).last().unwrap_or(last))
}

/// Returns the first separator under which the header and the first row fit each other.
pub(super) fn likely_separator(top: &str, wanted: &[&Column], least_columns: usize) -> &'static str {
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
pub(super) fn separated<'t>(text: &'t str, separators: &str) -> Cow<'t, str> {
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
