//! The plots and the page of a sweep.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

use partita_check::counted;
use partita_explore::{Measure, Row, Rows, figure_columns, over_time, pooled};
use partita_kernel::Span;
use partita_report::{Plot, PointSummary, Study, SummarySubject, SweepPage, sweep_page};
use partita_scenario::{closest, duration};

use super::journal::JournalHeader;
use super::output::CommandError;
use super::{protection, writing};

/// Returns the plots that a sweep's runs support. `scenario` is the resolved scenario of one point.
pub(super) fn drawn(
    header: &JournalHeader,
    rows: &Rows,
    is_finished: bool,
    points: &[PointSummary],
    confidence: f64,
    scenario: &Value,
) -> Vec<Plot> {
    let missing_runs = note_on_missing_runs(header, rows, is_finished);
    let of = |point: usize| rows.of_point(point, header.seeds_per_point());
    let latencies: Vec<_> = (0..points.len()).map(|point| pooled(of(point))).collect();
    let bucket = header.detail.bucket_ns.map(Span::from_nanos);
    let moments = |point| bucket.map_or_else(Vec::new, |width| over_time(of(point), width, confidence));
    let moments: Vec<_> = (0..points.len()).map(moments).collect();

    let may_differ =
        header.varied.iter().any(|it| ["/faults", "/parameters", "/variant"].iter().any(|part| it.starts_with(part)));
    let faults = faults(scenario, may_differ);

    let title = scenario["title"].as_str().unwrap_or(&header.scenario);
    let is_length_fixed = moments.iter().all(|it| it.len() == moments[0].len());
    let duration = scenario["duration"].as_str().filter(|_| is_length_fixed).and_then(|text| duration(text).ok());
    let study = Study {
        scenario: title,
        points,
        latencies: &latencies,
        moments: &moments,
        duration,
        confidence: Some(confidence),
        faults: &faults,
    };
    let mut plots = study.standard_plots();
    plots.retain(|plot| !(header.only_measures && plot.name.starts_with("holding")));
    for column in &header.plotted {
        let values = (0..points.len()).map(|point| of(point).filter_map(|row| number(&row, column)).collect());
        plots.extend(study.plots_of_figure(column, values.collect()));
    }

    if let Some(note) = missing_runs {
        plots.iter_mut().for_each(|plot| plot.add_note(&note));
    }
    plots
}

/// Returns a sentence if the rows are only some of the planned runs, as after an interruption or in the folder of one shard. A sweep
/// with an early stop is complete as soon as it has finished.
pub(super) fn note_on_missing_runs(header: &JournalHeader, rows: &Rows, is_finished: bool) -> Option<String> {
    if rows.len() as u64 >= header.runs() {
        return None;
    }
    if header.until.is_none() {
        return Some(format!("The sweep is incomplete: it has {} of its {} runs.", rows.len(), header.runs()));
    }

    let runs = counted(rows.len(), "run");
    (!is_finished).then(|| format!("The sweep is incomplete: it has {runs}, and has not reached its early stop."))
}

fn number(row: &Row, column: &str) -> Option<f64> {
    match row.measure(column) {
        Measure::Never => Some(f64::INFINITY),
        measure => measure.number().map(|(number, _)| number),
    }
}

/// Returns the names of a plot's SVG file and of its Vega-Lite specification.
pub(super) fn file_names(plot: &str) -> [String; 2] {
    ["svg", "vl.json"].map(|ending| format!("{plot}.{ending}"))
}

/// Returns a message if no run has one of these figures.
pub(super) fn unknown_figure(columns: &[String], rows: &Rows) -> Option<String> {
    let known = std::cell::LazyCell::new(|| figure_columns(rows.iter()));
    let sentences = columns.iter().filter(|column| !known.contains(column)).map(|unknown| {
        let longer = known.iter().map(String::as_str).find(|name| name.ends_with(&format!("_{unknown}")));
        let advice = longer
            .or_else(|| closest(unknown, known.iter().map(String::as_str)))
            .map_or("figures.csv lists the figures".to_owned(), |near| format!("did you mean {near}?"));
        format!("no run has the figure {unknown}; {advice}")
    });
    sentences.reduce(|earlier, later| format!("{earlier}\n{later}"))
}

/// Whether a file is a plot that Partita has written. A plot that was saved from an editor belongs to the user.
fn is_ours(path: &Path) -> bool {
    path.is_file() && fs::read_to_string(path).is_ok_and(|text| Plot::is_unedited(&text))
}

/// Whether the path exists and is not a plot that Partita has written.
pub(super) fn is_foreign(path: &Path) -> bool {
    path.exists() && !is_ours(path)
}

/// Returns the names of the files that a sweep with plots of these figures may get.
pub(super) fn possible_names(figures: &[String]) -> impl Iterator<Item = String> {
    Plot::STANDARD.into_iter().flat_map(file_names).chain(figures.iter().flat_map(|column| figure_names(column)))
}

fn figure_names(column: &str) -> Vec<String> {
    Plot::names_of_figure(column).iter().flat_map(|name| file_names(name)).collect()
}

/// Checks that plots of these names can be written into a folder, which may not exist yet.
pub(super) fn check(flag: &str, folder: &Path, names: impl Iterator<Item = String>) -> Result<(), CommandError> {
    protection::check_name(flag, folder)?;
    for path in names.map(|name| folder.join(name)).filter(|_| folder.is_dir()) {
        protection::check_not_printed_to(flag, &path)?;
        if is_foreign(&path) {
            return Err(protection::refusal(flag, &path, "Partita did not write"));
        }
        writing::probe(&path)?;
    }
    Ok(())
}

/// Returns the figures of these runs that have their own plots in a folder; `None` if the folder has no plots from Partita.
pub(super) fn earlier_figures(folder: &Path, rows: &Rows) -> Option<Vec<String>> {
    let has = |name: &str| is_ours(&folder.join(name));
    possible_names(&[]).any(|name| has(&name)).then(|| {
        let is_plotted = |column: &String| figure_names(column).iter().any(|name| has(name));
        figure_columns(rows.iter()).into_iter().filter(is_plotted).collect()
    })
}

/// Writes plots into a folder, and returns the paths of the SVG files. Earlier standard plots that these runs do not allow are removed.
pub(super) fn write(folder: &Path, plots: &[Plot]) -> Result<Vec<PathBuf>, CommandError> {
    writing::create_folder(folder)?;
    let mut paths = Vec::new();
    for plot in plots {
        let [svg, specification] = file_names(&plot.name).map(|name| folder.join(name));
        writing::write(&svg, plot.svg().as_bytes())?;
        writing::write(&specification, plot.vega_lite().as_bytes())?;
        paths.push(svg);
    }

    let stale = Plot::STANDARD.into_iter().filter(|name| plots.iter().all(|plot| plot.name != *name));
    let stale = stale.flat_map(file_names).map(|name| folder.join(name));
    stale.filter(|path| is_ours(path)).try_for_each(|path| writing::remove(&path))?;
    Ok(paths)
}

/// The page of a sweep.
pub(super) fn page(
    header: &JournalHeader,
    rows: &Rows,
    is_finished: bool,
    points: &[PointSummary],
    subject: SummarySubject<'_>,
    scenario: &Value,
) -> String {
    let plots = drawn(header, rows, is_finished, points, subject.confidence, scenario);
    sweep_page(SweepPage { subject, scenario, seeds: header.seeds, points, plots: &plots })
}

/// Returns the name, start and end of each fault that has a fixed start time. `may_differ` says that other points may have other faults.
fn faults(scenario: &Value, may_differ: bool) -> Vec<(String, Span, Span)> {
    let fault = |entry: &Value| {
        let (kind, settings) = entry.as_object()?.iter().find(|(_, value)| value.get("at").is_some())?;
        let time = |name: &str| duration(settings.get(name)?.as_str()?).ok();
        let start = time("at")?;
        let remark = match entry["muted"] == true {
            _ if may_differ => " (first point)",
            true => " (muted)",
            false => "",
        };
        Some((
            format!("{}{remark}", entry["id"].as_str().unwrap_or(kind)),
            start,
            start + time("for").unwrap_or(Span::ZERO),
        ))
    };
    scenario["faults"].as_array().into_iter().flatten().filter_map(fault).collect()
}
