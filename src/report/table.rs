//! Runs as rows of a table.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};

use partita_check::{ColumnPlace, FigureSpec};
use partita_explore::{
    Bucket, Estimate, Latencies, Measure, Row, RowIter, Rows, WithinRun, batch_interval, figure_columns, figure_name,
    rate,
};
use partita_kernel::Span;

use super::dimensions::VariedColumns;
use super::json::digest;

/// Writes `results.csv`: a header, and a row for each run. Every figure of any run gets a column. An empty cell
/// means that there was nothing to measure, and `inf` that a wait never ended. `confidence` applies to the intervals
/// of means within a run.
///
/// # Errors
/// If a write fails.
pub fn results(runs: Runs<'_>, confidence: f64, out: &mut dyn Write) -> io::Result<()> {
    // Each column has its usual place in a row, which saves a search for it.
    let names = figure_columns(runs.rows());
    let mut appended: Vec<(usize, &str)> = names.iter().map(String::as_str).enumerate().collect();
    let mut measured = Vec::new();
    for row in runs.rows() {
        let place_in_row = |column: &str| row.figures.iter().position(|(name, _)| name == column);
        let first = measured.len();
        measured.extend(appended.extract_if(.., |(_, it)| !is_appended(&row, it) && place_in_row(it).is_some()));
        measured[first..].sort_by_key(|(_, column)| place_in_row(column));
    }
    let has_omissions = runs.rows().any(|row| row.measure(Row::NOT_JUDGED) != Measure::Nothing);
    appended.extend(has_omissions.then_some((0, Row::NOT_JUDGED)));

    let [middle, end] = [&measured, &appended].map(|columns| columns.iter().map(|&(_, column)| column));
    let columns = REST.into_iter().chain(middle).chain(WITHIN).chain(end);
    let varied = runs.varied();
    let mut table = CsvTable::streamed(out, Runs::header(&varied, columns))?;
    for row in runs.rows() {
        let [measured, appended] =
            [&measured, &appended].map(|columns| columns.iter().map(|&(place, it)| cell(row.measure_at(place, it))));
        let binomial = rate(row.answered, row.due(), confidence);
        let within = [
            within(row.latency, (1.0, f64::MAX), None, confidence),
            within(row.served, (1e-9, 1.0), binomial, confidence),
        ];
        let cells = rest(&row).into_iter().chain(measured).chain(within.into_iter().flatten()).chain(appended);
        table.write(runs.labelled(&varied, &row, cells))?;
    }
    table.0.flush()
}

/// Whether, judging by this run, a column belongs at the end of the table.
fn is_appended(row: &Row, column: &str) -> bool {
    let is_zero =
        |column: &str| matches!(row.measure(column), Measure::Count(0) | Measure::Share(0) | Measure::Nothing);
    match FigureSpec::column_place(figure_name(column)) {
        ColumnPlace::Middle => false,
        ColumnPlace::End => true,
        ColumnPlace::EndIfZero => is_zero(column),
        ColumnPlace::EndIfOtherIsZero(other) => {
            column.rsplit_once('.').is_some_and(|(subject, _)| is_zero(&format!("{subject}.{other}")))
        }
    }
}

const SERIES: [&str; 10] = [
    "start_ns",
    "invoked",
    "answered",
    "availability",
    "answered_per_second",
    "p50_ns",
    "p90_ns",
    "p99_ns",
    "max_ns",
    "warm_up",
];

/// Writes `series.csv`: a row for each bucket of time of each run.
///
/// # Errors
/// If a write fails.
pub fn series(runs: Runs<'_>, bucket: Span, out: &mut dyn Write) -> io::Result<()> {
    let varied = runs.varied();
    let of_replicas = runs.replica_columns();
    let mut table = CsvTable::streamed(
        out,
        Runs::header(&varied, SERIES.into_iter().chain(of_replicas.iter().map(String::as_str))),
    )?;
    let seconds = bucket.as_nanos() as f64 / 1e9;
    for row in runs.rows() {
        let own: BTreeMap<_, _> =
            row.replica_columns.iter().map(|(column, values)| (column.as_str(), values)).collect();
        for (number, Bucket { invoked, answered, latencies }) in (0u64..).zip(&row.series) {
            let mut pooled = Latencies::default();
            pooled.add_all(latencies, invoked - answered);
            let availability =
                if *invoked > 0 { (*answered as f64 / *invoked as f64).to_string() } else { String::new() };
            let counts = [number * bucket.as_nanos(), *invoked, *answered].map(|number| number.to_string());
            let rate = (*answered as f64 / seconds).to_string();
            let quantiles =
                [0.5, 0.9, 0.99, 1.0].map(|share| pooled.quantile(share).map_or_else(String::new, nanoseconds));
            let warm_up = is_warm_up(&row, number * bucket.as_nanos());
            let cells = counts.into_iter().chain([availability, rate]).chain(quantiles).chain([warm_up]);

            let millionths = of_replicas.iter().map(|column| *own.get(column.as_str())?.get(number as usize)?);
            let levels = millionths.map(|level| level.map_or_else(String::new, |it| (it as f64 / 1e6).to_string()));
            table.write(runs.labelled(&varied, &row, cells.chain(levels)))?;
        }
    }
    table.0.flush()
}

const REQUESTS: [&str; 10] = [
    "id",
    "session",
    "operation",
    "key",
    "intended_ns",
    "invoked_ns",
    "completed_ns",
    "outcome",
    "latency_ns",
    "warm_up",
];

/// Writes `requests.csv`: a row for each request of each run.
///
/// # Errors
/// If a write fails.
pub fn requests(runs: Runs<'_>, out: &mut dyn Write) -> io::Result<()> {
    let varied = runs.varied();
    let mut table = CsvTable::streamed(out, Runs::header(&varied, REQUESTS.into_iter().chain(Row::REQUEST_COLUMNS)))?;
    for row in runs.rows() {
        for (place, asked) in row.requests.iter().enumerate() {
            let is_answered = ["ok", "no"].contains(&asked.outcome.as_str());
            let latency = if is_answered { asked.completed_ns - asked.intended_ns } else { u64::MAX };
            let cells = [
                asked.id.clone(),
                asked.session.to_string(),
                asked.operation.clone(),
                asked.key.map_or_else(String::new, |key| key.to_string()),
                asked.intended_ns.to_string(),
                asked.invoked_ns.to_string(),
                asked.completed_ns.to_string(),
                asked.outcome.clone(),
                nanoseconds(latency),
                is_warm_up(&row, asked.intended_ns),
            ];
            let mut further = row.request_cells.get(place).cloned().unwrap_or_default();
            further.resize(Row::REQUEST_COLUMNS.len(), String::new());
            table.write(runs.labelled(&varied, &row, cells.into_iter().chain(further)))?;
        }
    }
    table.0.flush()
}

/// Whether an instant lies in the warm-up of a run, which no figure counts; empty if its length was not kept.
fn is_warm_up(row: &Row, at_ns: u64) -> String {
    row.warm_up_ns.map_or_else(String::new, |end| (at_ns < end).to_string())
}

/// The rows of a sweep in order, with the scenario name and the settings that label them.
#[derive(Clone, Copy)]
pub struct Runs<'a> {
    scenario: &'a str,
    varied: &'a [String],
    values: &'a [Vec<String>],
    rows: &'a Rows,
}

impl<'a> Runs<'a> {
    /// Collects the rows of a scenario. `varied` has the JSON Pointers of the grid, and `values` their values at each
    /// point.
    pub const fn new(scenario: &'a str, varied: &'a [String], values: &'a [Vec<String>], rows: &'a Rows) -> Self {
        Self { scenario, varied, values, rows }
    }

    /// Returns the columns of the replicas in any run, in the order of their first occurrence.
    fn replica_columns(self) -> Vec<String> {
        let (mut columns, mut known) = (Vec::new(), BTreeSet::new());
        for row in self.rows() {
            let names = row.replica_columns.iter().map(|(column, _)| column.clone());
            columns.extend(names.filter(|column| known.insert(column.clone())));
        }
        columns
    }

    fn rows(self) -> RowIter<'a> {
        self.rows.iter()
    }

    fn varied(self) -> VariedColumns {
        VariedColumns::new(self.varied, self.values)
    }

    fn header<'c>(varied: &VariedColumns, rest: impl Iterator<Item = &'c str>) -> impl Iterator<Item = String> {
        varied.header(&["scenario", "seed"], &rest.collect::<Vec<_>>()).into_iter()
    }

    /// Returns the row of a run with these cells after those that identify it: scenario, seed and varied values.
    fn labelled(self, varied: &VariedColumns, row: &Row, cells: impl Iterator<Item = String>) -> Vec<String> {
        varied.row(row.point, [self.scenario.to_owned(), row.seed.to_string()], cells).collect()
    }
}

/// Means within a run, with their intervals by batch means.
const WITHIN: [&str; 6] = [
    "latency_mean_ns",
    "latency_mean_low_ns",
    "latency_mean_high_ns",
    "availability_mean",
    "availability_mean_low",
    "availability_mean_high",
];

/// Returns the cells of a mean within a run and of its interval, which is widened to cover `least`.
fn within(
    found: Option<WithinRun>,
    (unit, most): (f64, f64),
    least: Option<Estimate>,
    confidence: f64,
) -> [String; 3] {
    found.map_or_else(Default::default, |WithinRun { mean, error }| {
        let interval = batch_interval(mean as f64 * unit, error as f64 * unit, confidence);
        let Estimate { value, low, high } = interval.widened_to(least).within(0.0, most);
        [value, low, high].map(|value| value.to_string())
    })
}

fn nanoseconds(nanos: u64) -> String {
    if nanos == u64::MAX { "inf".to_owned() } else { nanos.to_string() }
}

const REST: [&str; 9] =
    ["verdict", "class", "check", "anomaly", "digest", "simulated_ns", "events", "messages_sent", "messages_dropped"];

fn rest(row: &Row) -> [String; 9] {
    let failure = row.failure.as_ref();
    [
        row.verdict.clone(),
        row.class.clone().unwrap_or_default(),
        failure.map(partita_explore::Failure::name).unwrap_or_default(),
        failure.and_then(|failure| failure.anomaly.clone()).unwrap_or_default(),
        digest(row.digest),
        row.simulated_ns.to_string(),
        row.events.to_string(),
        row.sent.to_string(),
        row.dropped.to_string(),
    ]
}

fn cell(measure: Measure) -> String {
    match measure {
        Measure::Count(number) | Measure::Time(number) => number.to_string(),
        Measure::Share(parts) => (parts as f64 / 1e9).to_string(),
        Measure::Never => "inf".to_owned(),
        Measure::Nothing => String::new(),
    }
}

/// A table in CSV (RFC 4180), with line feeds.
pub(super) struct CsvTable<W: Write = Vec<u8>>(csv::Writer<W>);

impl<W: Write> CsvTable<W> {
    fn streamed(out: W, header: impl IntoIterator<Item = String>) -> io::Result<Self> {
        let mut table = Self(csv::WriterBuilder::new().flexible(true).from_writer(out));
        table.write(header)?;
        Ok(table)
    }

    /// Adds a row. A cell that a spreadsheet would evaluate as a formula gets a leading apostrophe.
    fn write(&mut self, cells: impl IntoIterator<Item = String>) -> io::Result<()> {
        let cells = cells.into_iter().map(|cell| {
            let cell = super::visible(&cell);
            if is_formula(&cell) { format!("'{cell}") } else { cell.into_owned() }
        });
        Ok(self.0.write_record(cells)?)
    }
}

impl CsvTable {
    pub(super) fn new(header: impl IntoIterator<Item = String>) -> Self {
        Self::streamed(Vec::new(), header).expect("writing to memory cannot fail")
    }

    pub(super) fn push(&mut self, cells: impl IntoIterator<Item = String>) {
        self.write(cells).expect("writing to memory cannot fail");
    }

    pub(super) fn into_text(self) -> String {
        let bytes = self.0.into_inner().expect("writing to memory cannot fail");
        String::from_utf8(bytes).expect("the cells are UTF-8")
    }
}

/// Whether a spreadsheet would evaluate a cell as a formula. Numbers and quantities such as `-20ms` do not count.
fn is_formula(cell: &str) -> bool {
    let is_quantity = |rest: &str| {
        let unit = rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
        unit.len() < rest.len() && unit.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '%' | '.'))
    };
    match cell.chars().next() {
        Some('=' | '@' | '\t' | '\r') => true,
        Some('+' | '-') => !is_quantity(&cell[1..]) && cell.parse::<f64>().is_err(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_on_sweeps_explains_every_column() {
        let page = include_str!("../../docs/sweeps.md");
        let (_, columns) = page.split_once("### Columns").expect("a section");
        for column in SERIES.into_iter().chain(REQUESTS).chain(REST).chain(WITHIN).chain(super::super::means::COLUMNS)
        {
            assert!(columns.contains(&format!("`{column}`")), "{column}");
        }
    }

    #[test]
    fn cells_are_texts_for_every_reader() {
        let check = |cell: &str, expected: &str| {
            assert_eq!(CsvTable::new([cell.to_owned()]).into_text(), format!("{expected}\n"))
        };
        check("plain", "plain");
        check("a,b", "\"a,b\"");
        check("he said \"no\"\nand left", "\"he said \"\"no\"\"\nand left\"");
        check("=1+1", "'=1+1");
        check("@SUM(A1:A9)", "'@SUM(A1:A9)");
        check("-2+3", "'-2+3");
        check("+a,b", "\"'+a,b\"");
        check("\t=1", "'\t=1");
        check("-", "'-");
        for number in ["-1", "+0.5", "-1.5e-7", "-20ms", "-1m30s", "+5%", "inf", "-inf"] {
            check(number, number);
        }
    }
}
