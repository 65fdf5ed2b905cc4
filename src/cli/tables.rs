//! The results of a finished sweep: its summary, and the files of its folder.

use serde_json::json;

use partita_explore::origin::checksum;
use partita_explore::{Coverage, Row, Summary, histogram_log, pooled};
use partita_kernel::{Span, stable_hash_str};
use partita_report::{
    PointSummary, Runs, SummarySubject, figures_table, integer, requests, results, series, sweep_document,
};

use super::journal::{self, JournalHeader};
use super::layout::{FIGURES, LATENCIES, MANIFEST, REQUESTS, RESULTS, ROWS, SERIES};
use super::many::by_point;
use super::output::CommandError;
use super::resolved::ResolvedFile;
use super::results_folder::Staging;
use super::rows::Rows;

/// Stages the scenarios, tables, rows and manifest of a finished sweep.
pub(super) fn stage(
    staging: &mut Staging<'_>,
    subject: SummarySubject<'_>,
    (header, rows): (&JournalHeader, &Rows),
    scenarios: impl Iterator<Item = ResolvedFile>,
) -> Result<(), CommandError> {
    let mut checksums = Vec::new();
    for scenario in scenarios {
        let (name, bytes) = scenario?;
        checksums.push(checksum(&serde_json::from_slice(&bytes).unwrap_or_default()));
        staging.write(&name, bytes)?;
    }
    let listed: Vec<_> = rows.values().collect();
    let runs = Runs::new(&header.scenario, &header.varied, &header.values, &listed);
    staging.write(RESULTS, results(runs, subject.confidence))?;
    if let Some(width) = header.detail.bucket_ns {
        staging.write(SERIES, series(runs, Span::from_nanos(width)))?;
    }
    let points = summaries(header, rows, subject.confidence);
    staging.write(FIGURES, figures_table(subject, &points))?;
    if header.detail.requests {
        staging.write(REQUESTS, requests(runs))?;
    }
    // Tools that read the log expect an untagged line, unless they are given a tag.
    let tag = |point: usize| if header.values.len() == 1 { String::new() } else { format!("point-{point}") };
    let histograms: Vec<_> =
        (0..).zip(by_point(rows, points.len())).map(|(point, rows)| (tag(point), pooled(rows.into_iter()))).collect();
    let log = histogram_log(
        histograms.iter().map(|(tag, latencies)| (tag.clone(), latencies)),
        Span::from_nanos(header.duration_ns),
    );
    staging.write(LATENCIES, log)?;
    staging.write(ROWS, journal::lines(header, rows))?;
    let digests: String = rows.values().map(|row| format!("{:016x}", row.digest)).collect();
    let mut described = json!(header);
    described["seeds"] = json!([integer(header.seeds.0), integer(header.seeds.1)]);
    let manifest = json!({
        "version": 1,
        "sweep": described,
        "digest": format!("{:016x}", stable_hash_str(&digests)),
        "scenario_file_hashes": checksums,
        "result": sweep_document(subject, &points, &coverage(header, rows)),
    });
    staging.write(MANIFEST, format!("{manifest:#}\n"))
}

/// Returns the coverage of all runs together.
pub(super) fn coverage(header: &JournalHeader, rows: &Rows) -> Coverage {
    Coverage::of(rows.values(), &header.coverable)
}

/// Returns the summary of the runs at each point.
pub(super) fn summaries(header: &JournalHeader, rows: &Rows, confidence: f64) -> Vec<PointSummary> {
    let point = |(values, rows): (&Vec<String>, Vec<&Row>)| PointSummary {
        values: header.varied.iter().cloned().zip(values.iter().cloned()).collect(),
        summary: Summary::of(rows.iter().copied(), confidence),
    };
    header.values.iter().zip(by_point(rows, header.values.len())).map(point).collect()
}
