//! One row of a table, and its place in the text.

use csv::StringRecord;

/// A row with at least one filled cell.
pub(super) struct Row<'a>(pub(super) &'a StringRecord);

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
    pub(super) fn is_comment(&self) -> bool {
        self.cell(0).strip_prefix('#').is_some_and(|rest| rest.chars().next().is_none_or(char::is_whitespace))
    }

    /// Whether it is the header that pandas writes for columns without names.
    pub(super) fn numbers_columns(&self) -> bool {
        self.cell(0).is_empty() && (1..self.0.len()).all(|column| self.cell(column).parse() == Ok(column - 1))
    }

    pub(super) fn cells(&self) -> Vec<String> {
        self.0.iter().map(|cell| cell.trim().to_owned()).collect()
    }

    /// Returns the cells of a header. NumPy writes it as a comment.
    pub(super) fn titles(&self) -> Vec<String> {
        self.0.iter().map(|cell| cell.trim().trim_start_matches('#').trim().to_owned()).collect()
    }
}

pub(super) fn reader(text: &str, delimiter: u8) -> csv::Reader<&[u8]> {
    csv::ReaderBuilder::new().delimiter(delimiter).has_headers(false).flexible(true).from_reader(text.as_bytes())
}

pub(super) fn filled_width(cells: &[String]) -> usize {
    cells.iter().rposition(|cell| !cell.is_empty()).map_or(0, |last| last + 1)
}

/// Returns the number of the first line from a position on that is not empty.
pub(super) fn line_at(text: &str, position: usize) -> usize {
    let rest = text.get(position..).unwrap_or_default().trim_start_matches(['\r', '\n']);
    text[..text.len() - rest.len()].replace("\r\n", "\n").split(['\n', '\r']).count()
}
