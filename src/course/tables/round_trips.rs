//! Round trips between zones: a matrix, a list of pairs, or a folder with a list for each zone.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::{Value, json};

use partita_host::MOST_ZONES;
use partita_kernel::Span;

use super::cells::is_value;
use super::layout::Column;
use super::names::Names;
use super::table::Table;
use super::{ReadFile, TableSource, push_value};

/// The cells of pairs that were not measured.
const HOLES: [&str; 9] = ["", "-", "--", "\u{2013}", "\u{2014}", "x", "na", "n/a", "nan"];

struct Matrix {
    zones: Names,
    unit: Option<Span>,
    /// The measurements of each pair, with commas between them.
    cells: BTreeMap<(usize, usize), String>,
}

pub(super) fn read(table: &Table, source: &TableSource) -> Result<Value, String> {
    let mut matrix = Matrix::new(source)?;
    let has_columns = source.from.is_some() || source.to.is_some() || source.column.is_some();
    let has_two_labels = table.first_row().get(1).is_some_and(|cell| !is_value(cell) && !is_hole(cell));

    if has_columns || has_two_labels {
        let fields = [("from", &source.from), ("to", &source.to), ("column", &source.column)];
        let [from, to, value] = columns(table, fields)?;
        table.checked_unit(value, matrix.unit)?;
        table.for_each_row(&mut |row| matrix.add(table, [row.filled(from)?, row.filled(to)?], row.cell(value)))?;
        return Ok(matrix.into_fields());
    }

    if table.header().len() < 2 {
        let help = "If it is a list of pairs, choose its columns with \"from\", \"to\" and \"column\"";
        return Err(format!("{} has no header with the names of its zones. {help}", table.name));
    }
    table.for_each_row(&mut |row| {
        // Spaces cannot show that the corner is blank.
        if row.cell(0) == table.header()[0] {
            return Err(format!(
                "the header has \"{}\" above the names of the rows: begin it with another cell",
                row.cell(0)
            ));
        }

        for (column, to) in table.header().iter().enumerate().skip(1).filter(|(_, to)| !to.is_empty()) {
            matrix.add(table, [row.filled(0)?, to], row.cell(column))?;
        }
        Ok(())
    })?;
    Ok(matrix.into_fields())
}

/// Reads each file of a folder as the round trips from the zone after which it is named.
pub(super) fn read_folder(folder: &Path, read: ReadFile, source: &TableSource) -> Result<Value, String> {
    let entries = folder.read_dir().and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    let mut paths: Vec<_> = entries.map_err(|error| format!("cannot read {}: {error}", folder.display()))?;
    paths.retain(|path| path.is_file() && !path.file_name().unwrap_or_default().as_encoded_bytes().starts_with(b"."));
    paths.sort();

    let mut matrix = Matrix::new(source)?;
    for path in paths {
        let from = path.file_stem().unwrap_or_default().to_string_lossy();
        let name = Path::new(&source.file).join(path.file_name().unwrap_or_default());
        let table = source.open(&name.display().to_string(), &read(&path)?, 2)?;
        let [to, value] = columns(&table, [("to", &source.to), ("column", &source.column)])?;
        table.for_each_row(&mut |row| matrix.add(&table, [&from, row.filled(to)?], row.cell(value)))?;
    }

    if matrix.cells.is_empty() {
        Err(format!("the folder {} has no tables", source.file))
    } else {
        Ok(matrix.into_fields())
    }
}

/// Returns the columns that these fields name. If the table has no other columns, they are in this order by default.
fn columns<const N: usize>(table: &Table, fields: [(&str, &Option<Column>); N]) -> Result<[usize; N], String> {
    let mut columns: [usize; N] = std::array::from_fn(|index| index);
    if table.width() != N || fields.iter().any(|(_, column)| column.is_some()) {
        for (index, (field, column)) in columns.iter_mut().zip(fields) {
            *index = table.column_or_only(field, column.as_ref())?;
        }
    }
    Ok(columns)
}

fn is_hole(cell: &str) -> bool {
    HOLES.iter().any(|hole| cell.eq_ignore_ascii_case(hole))
}

impl Matrix {
    fn new(source: &TableSource) -> Result<Self, String> {
        Ok(Self { zones: Names::default(), unit: source.unit()?, cells: BTreeMap::new() })
    }

    fn add(&mut self, table: &Table, [from, to]: [&str; 2], cell: &str) -> Result<(), String> {
        let pair = (self.zones.index_of(from)?, self.zones.index_of(to)?);
        if self.zones.all.len() > MOST_ZONES {
            return Err(format!("there are more than {MOST_ZONES} zones, which is the limit"));
        }

        if is_hole(cell) {
            return Ok(());
        }

        // No ping between two zones takes no time, so a zero only fills the other half of a triangle.
        let nanos = table.notation.duration(cell, self.unit)?.as_nanos();
        if nanos > 0 || pair.0 == pair.1 {
            let samples = self.cells.entry(pair).or_default();
            samples.extend([if samples.is_empty() { "" } else { "," }, &nanos.to_string()]);
        }
        Ok(())
    }

    fn into_fields(self) -> Value {
        let mut values = String::new();
        for from in 0..self.zones.all.len() {
            for to in 0..self.zones.all.len() {
                push_value(&mut values, self.cells.get(&(from, to)).map_or("-", String::as_str));
            }
        }
        json!({ "zones": self.zones.all, "values": values, "unit": "ns" })
    }
}
