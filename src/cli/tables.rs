//! The results of a finished sweep: its summary, and the files of its folder.

use serde_json::json;

use partita_explore::origin::checksum;
use partita_explore::{Coverage, Rows, Summary, histogram_log, pooled};
use partita_kernel::{Span, stable_hash_str};
use partita_report::{
    PointSummary, Runs, SummarySubject, figures_table, integer, requests, results, series, sweep_document,
};

use super::journal::{self, JournalHeader};
use super::layout::{FIGURES, LATENCIES, MANIFEST, REQUESTS, RESULTS, ROWS, SERIES};
use super::output::CommandError;
use super::resolved::ResolvedFile;
use super::results_folder::Staging;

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
    let runs = Runs::new(&header.scenario, &header.varied, &header.values, rows);
    staging.write_with(RESULTS, |out| results(runs, subject.confidence, out))?;
    if let Some(width) = header.detail.bucket_ns {
        staging.write_with(SERIES, |out| series(runs, Span::from_nanos(width), out))?;
    }
    let points = summaries(header, rows, subject.confidence);
    staging.write(FIGURES, figures_table(subject, &points))?;
    if header.detail.requests {
        staging.write_with(REQUESTS, |out| requests(runs, out))?;
    }
    // Tools that read the log expect an untagged line, unless they are given a tag.
    let tag = |point: usize| if header.values.len() == 1 { String::new() } else { format!("point-{point}") };
    let histograms: Vec<_> =
        (0..points.len()).map(|point| (tag(point), pooled(rows.of_point(point, header.seeds_per_point())))).collect();
    let log = histogram_log(
        histograms.iter().map(|(tag, latencies)| (tag.clone(), latencies)),
        Span::from_nanos(header.duration_ns),
    );
    staging.write(LATENCIES, log)?;
    staging.write_with(ROWS, |out| journal::write_lines(header, rows, out))?;
    let mut digests = String::with_capacity(16 * rows.len());
    digests.extend(rows.iter().map(|row| format!("{:016x}", row.digest)));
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
    Coverage::of(rows.iter(), &header.coverable)
}

/// Returns the summary of the runs at each point.
pub(super) fn summaries(header: &JournalHeader, rows: &Rows, confidence: f64) -> Vec<PointSummary> {
    let point = |(point, values): (usize, &Vec<String>)| PointSummary {
        values: header.varied.iter().cloned().zip(values.iter().cloned()).collect(),
        summary: Summary::of(rows.of_point(point, header.seeds_per_point()), confidence),
    };
    header.values.iter().enumerate().map(point).collect()
}
