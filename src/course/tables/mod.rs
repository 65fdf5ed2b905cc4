//! The tables that scenarios name: schedules of rates, samples, logs of requests and round trips.
//!
//! Each becomes the fields with which a user could have written its numbers into the scenario, so no result depends on the file.
//! `table.rs` is the one reader of their rows.

mod cells;
mod dates;
mod layout;
mod log;
mod names;
mod rates;
mod round_trips;
mod row;
mod table;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use serde::Deserialize;
use serde_json::{Map, Value, json};

use partita_kernel::Span;
use partita_scenario::{TableKind, TableLoader, time_unit};

use layout::Column;
use table::Table;

/// The most text that the numbers of one table may take. The resolved scenario has to stay below the size limit of an input.
const LONGEST_NUMBERS: usize = 200_000_000;

type ReadFile = fn(&Path) -> Result<Vec<u8>, String>;
type Numbers = Result<Arc<Map<String, Value>>, String>;

/// The tables beside one scenario file. Each is read once.
pub(crate) struct TableFiles {
    folder: PathBuf,
    read: ReadFile,
    known: Mutex<BTreeMap<(TableKind, String), Numbers>>,
}

/// The fields of a scenario that name a table. Each kind of table has some of them.
#[derive(Deserialize)]
struct TableSource {
    file: String,
    separator: Option<String>,
    unit: Option<String>,
    format: Option<String>,
    column: Option<Column>,
    time: Option<Column>,
    size: Option<Column>,
    reply_size: Option<Column>,
    key: Option<Column>,
    endpoint: Option<Column>,
    from: Option<Column>,
    to: Option<Column>,
}

impl TableSource {
    fn unit(&self) -> Result<Option<Span>, String> {
        self.unit.as_deref().map(time_unit).transpose().map_err(|says| format!("the \"unit\" is wrong: {says}"))
    }

    /// Opens a table that has the columns of this source, and at least `least_columns`.
    fn open(&self, name: &str, bytes: &[u8], least_columns: usize) -> Result<Table, String> {
        let Self { column, time, size, reply_size, key, endpoint, from, to, .. } = self;
        let wanted: Vec<_> =
            [column, time, size, reply_size, key, endpoint, from, to].into_iter().flatten().collect();
        Table::open(name, bytes, self.separator.as_deref(), &wanted, least_columns)
    }
}

impl TableFiles {
    pub(crate) fn beside(scenario: &Path, read: ReadFile) -> Arc<Self> {
        let folder = scenario.parent().unwrap_or(Path::new("")).to_owned();
        Arc::new(Self { folder, read, known: Mutex::default() })
    }

    fn numbers(&self, kind: TableKind, source: &Value) -> Numbers {
        let source =
            TableSource::deserialize(source).map_err(|error| format!("a field beside \"file\" is wrong: {error}"))?;
        let path = self.folder.join(&source.file);
        let open = |least_columns| source.open(&source.file, &(self.read)(&path)?, least_columns);

        let numbers = match kind {
            TableKind::Schedule => json!({ "rates": rates::read(&open(2)?)? }),
            TableKind::Samples => samples(&open(1)?, &source)?,
            TableKind::Log => log::read(&open(1)?, &source)?,
            TableKind::RoundTrips if path.is_dir() => round_trips::read_folder(&path, self.read, &source)?,
            TableKind::RoundTrips => round_trips::read(&open(2)?, &source)?,
        };
        let Value::Object(numbers) = numbers else { unreachable!("each reader returns fields") };

        if numbers.values().filter_map(Value::as_str).map(str::len).sum::<usize>() > LONGEST_NUMBERS {
            return Err(format!(
                "the numbers of {} take more than {LONGEST_NUMBERS} bytes: use a part of it",
                source.file
            ));
        }
        Ok(Arc::new(numbers))
    }
}

impl TableLoader for TableFiles {
    fn load(&self, kind: TableKind, source: &Value) -> Numbers {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        known.entry((kind, source.to_string())).or_insert_with(|| self.numbers(kind, source)).clone()
    }
}

fn samples(table: &Table, source: &TableSource) -> Result<Value, String> {
    let column = table.column_or_only("column", source.column.as_ref())?;
    let unit = table.checked_unit(column, source.unit()?)?;

    let mut values = String::new();
    table.for_each_row(&mut |row| {
        push_value(&mut values, table.notation.duration(row.filled(column)?, unit)?.as_nanos());
        Ok(())
    })?;
    Ok(json!({ "values": values, "unit": "ns" }))
}

/// Appends a value to a series, which a scenario has as one string.
fn push_value(series: &mut String, value: impl std::fmt::Display) {
    let space = if series.is_empty() { "" } else { " " };
    write!(series, "{space}{value}").expect("a string takes any text");
}
