//! The names of the files in folders of results, and which of the files in a folder Partita has written.
//!
//! A name alone proves nothing, since `--out .` shares a folder with the user. A file counts as Partita's only if the document of
//! its folder, such as `manifest.json`, describes results that have a file of this name.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::BufReader;
use std::path::Path;

use serde_json::Value;

use partita_advice::weaknesses::Question;
use partita_explore::origin::checksum;

pub(super) const MANIFEST: &str = "manifest.json";
pub(super) const RESULTS: &str = "results.csv";
pub(super) const TIMING: &str = "timing.json";
/// The resolved scenario of a run, or of a sweep without a grid.
pub(super) const RESOLVED: &str = "scenario.json";

pub(super) const HISTORY: &str = "history.jsonl";
pub(super) const HISTORY_EDN: &str = "history.edn";
pub(super) const TRACE: &str = "trace.bin";
/// The folder with the histories of an application's data checks: `SERVICE@STORES.jsonl` and `.edn`.
pub(super) const OBJECTS: &str = "objects";
/// The folder with the logs of real processes: `SERVICE-NUMBER.log`.
pub(super) const LOGS: &str = "logs";
/// The folder with their data folders after a refuted run: `SERVICE-NUMBER.tar`.
pub(super) const DATA: &str = "data";

/// The journal of a finished sweep.
pub(super) const ROWS: &str = "rows.jsonl";
/// The journal of a running sweep.
pub(super) const PARTIAL_ROWS: &str = "rows.partial.jsonl";
pub(super) const FIGURES: &str = "figures.csv";
pub(super) const LATENCIES: &str = "latencies.hlog";
pub(super) const SERIES: &str = "series.csv";
pub(super) const REQUESTS: &str = "requests.csv";
pub(super) const PLAN: &str = "plan.json";
/// The folder with the resolved scenarios of a grid.
pub(super) const GRID: &str = "scenarios";
pub(super) const PLOTS: &str = "plots";
pub(super) const SHRUNK: &str = "shrunk";
pub(super) const SHARDS: &str = "shards";

pub(super) const COMPARISON: &str = "compare.json";
pub(super) const DIFFERENCES: &str = "compare.csv";
pub(super) const COMPARED_RUNS: &str = "compare-runs.csv";
pub(super) const TOLERANCE: &str = "tolerance.json";
pub(super) const TOLERANCE_TABLE: &str = "tolerance.csv";
pub(super) const EXPLORATION: &str = "exploration.json";
/// The document of a review. It is JSON under another extension, so that `DIR/*.json` are only scenarios.
pub(super) const FINDINGS: &str = "findings.index";

/// The documents that describe results. Results with different documents can share a folder.
const DOCUMENTS: [&str; 5] = [MANIFEST, COMPARISON, TOLERANCE, EXPLORATION, FINDINGS];

/// The set of files that one command may write into its folder. Names are relative to the folder, with `/` as the separator.
pub(super) enum Layout {
    Run { services: Vec<String>, has_logs: bool },
    Sweep { points: usize, has_series: bool, has_requests: bool },
    Comparison,
    Tolerance,
    Exploration,
    Review,
}

impl Layout {
    /// Returns the layout of a run of this resolved scenario.
    pub(super) fn of_run(scenario: &Value) -> Self {
        let services = || scenario["services"].as_object().into_iter().flatten();
        Self::Run {
            services: services().map(|(name, _)| name.clone()).collect(),
            has_logs: services().any(|(_, service)| service["process"]["program"].is_string()),
        }
    }

    /// Returns the layout of a sweep with this journal header, if the value is such a header.
    pub(super) fn of_sweep(header: &Value) -> Option<Self> {
        let points = header["values"].as_array().filter(|_| header["partita"].is_string())?.len();
        let detail = &header["detail"];
        Some(Self::Sweep {
            points,
            has_series: !detail["bucket_ns"].is_null(),
            has_requests: detail["requests"] == true,
        })
    }

    pub(super) const fn document(&self) -> &'static str {
        match self {
            Self::Run { .. } | Self::Sweep { .. } => MANIFEST,
            Self::Comparison => COMPARISON,
            Self::Tolerance => TOLERANCE,
            Self::Exploration => EXPLORATION,
            Self::Review => FINDINGS,
        }
    }

    /// Whether the results may have a file of this name.
    pub(super) fn has(&self, name: &str) -> bool {
        let within = |folder: &str| name.strip_prefix(folder)?.strip_prefix('/');
        match self {
            Self::Run { services, has_logs } => {
                let service = within(OBJECTS)
                    .and_then(|file| file.strip_suffix(".jsonl").or(file.strip_suffix(".edn"))?.split_once('@'));
                let node =
                    [(LOGS, ".log"), (DATA, ".tar")].into_iter().find_map(|(it, end)| within(it)?.strip_suffix(end));
                let log = node.and_then(|node| node.rsplit_once('-'));
                let service = service.or(log.filter(|(_, replica)| *has_logs && replica.parse::<u32>().is_ok()));
                [MANIFEST, RESOLVED, HISTORY, HISTORY_EDN, RESULTS, TRACE, TIMING].contains(&name)
                    || service.is_some_and(|(service, _)| services.iter().any(|known| known == service))
            }
            Self::Sweep { points, has_series, has_requests } => {
                let point =
                    within(GRID).and_then(|file| file.strip_prefix("point-")?.strip_suffix(".json")?.parse().ok());
                [MANIFEST, ROWS, RESULTS, FIGURES, LATENCIES, TIMING].contains(&name)
                    || (name == SERIES && *has_series)
                    || (name == REQUESTS && *has_requests)
                    || (point.unwrap_or(0) < *points && name == scenario_of_point(point.unwrap_or(0), *points))
            }
            Self::Comparison => [COMPARISON, DIFFERENCES, COMPARED_RUNS].contains(&name),
            Self::Tolerance => [TOLERANCE, TOLERANCE_TABLE].contains(&name),
            Self::Review => name == FINDINGS || is_name_of_finding(name),
            Self::Exploration => {
                let classes = ["crash", "safety", "liveness", "availability", "latency", "inconclusive"];
                let class = name.strip_suffix(".json").and_then(|stem| stem.rsplit_once('-'));
                name == EXPLORATION
                    || (class.is_some_and(|(_, class)| classes.contains(&class)) && !name.contains('/'))
            }
        }
    }

    /// Returns the subfolders that have some of the files.
    pub(super) const fn subfolders(&self) -> &'static [&'static str] {
        match self {
            Self::Run { has_logs: true, .. } => &[OBJECTS, LOGS, DATA],
            Self::Run { .. } => &[OBJECTS],
            Self::Sweep { points: 2.., .. } => &[GRID],
            _ => &[],
        }
    }

    /// Returns the entries of a folder that have the name of one of the files.
    pub(super) fn found_in(&self, folder: &Path) -> BTreeSet<String> {
        let inner = self.subfolders().iter().flat_map(|inner| entries_below(folder, inner));
        entries(folder).chain(inner).filter(|name| self.has(name)).collect()
    }
}

/// Whether a file of results is a scenario, which users may edit.
pub(super) fn is_name_of_scenario(name: &str) -> bool {
    name.ends_with(".json") && name != TIMING && !DOCUMENTS.contains(&name)
}

/// Whether a name has the form `QUESTION-PART-MECHANISM.json`.
fn is_name_of_finding(name: &str) -> bool {
    let Some((question, rest)) = name.strip_suffix(".json").and_then(|stem| stem.split_once('-')) else {
        return false;
    };
    let mut questions = Question::ALL.into_iter().chain([Question::Health]);
    questions.any(|known| known.name() == question) && rest.contains('-') && safe_name(rest) == rest
}

/// Returns the name of the resolved scenario of one of the points of a sweep.
pub(super) fn scenario_of_point(point: usize, points: usize) -> String {
    if points == 1 { RESOLVED.to_owned() } else { format!("{GRID}/point-{point}.json") }
}

/// Returns a name with a hyphen in place of each character that is not safe in file names.
pub(super) fn safe_name(name: &str) -> String {
    name.replace(|c: char| !c.is_ascii_alphanumeric() && !"-_.".contains(c), "-")
}

/// Returns the failures that `sweep --shrink` has written into a folder: `shrunk/point-P-FAILURE-seed-S.json`.
pub(super) fn shrunk_failures(folder: &Path) -> impl Iterator<Item = String> {
    let is_number = |text: &str| text.parse::<u64>().is_ok();
    entries_below(folder, SHRUNK).filter(move |name| {
        let stem = name[SHRUNK.len()..].strip_prefix("/point-").and_then(|rest| rest.strip_suffix(".json"));
        let parts = stem.and_then(|stem| Some((stem.split_once('-')?.0, stem.rsplit_once("-seed-")?.1)));
        parts.is_some_and(|(point, seed)| is_number(point) && is_number(seed))
    })
}

fn entries(folder: &Path) -> impl Iterator<Item = String> + use<> {
    fs::read_dir(folder).into_iter().flatten().flatten().filter_map(|entry| entry.file_name().into_string().ok())
}

fn entries_below(folder: &Path, inner: &'static str) -> impl Iterator<Item = String> + use<> {
    entries(&folder.join(inner)).map(move |name| format!("{inner}/{name}"))
}

/// The results that an earlier command has left in a folder.
#[derive(Default)]
pub(super) struct Stored {
    pub(super) files: BTreeSet<String>,
    /// The checksums of the scenarios as they were written, if the document records them.
    pub(super) checksums: BTreeSet<String>,
    /// Whether the results are those of a single run.
    pub(super) is_run: bool,
    /// Whether the command that wrote the results ran to completion.
    pub(super) is_whole: bool,
}

impl Stored {
    /// Finds the results that have this document.
    pub(super) fn read(folder: &Path, name: &str) -> Self {
        let document = first_value(&folder.join(name));
        let layouts: Vec<Layout> = match name {
            MANIFEST if document["partita"].is_string() && document["result"].is_object() => {
                vec![Layout::of_run(&first_value(&folder.join(RESOLVED)))]
            }
            // A sweep has its journal before it has a manifest, and a sweep that grows has both.
            MANIFEST => {
                [document["sweep"].clone(), first_value(&folder.join(PARTIAL_ROWS)), first_value(&folder.join(ROWS))]
                    .iter()
                    .filter_map(Layout::of_sweep)
                    .collect()
            }
            _ if document["version"] != 1 => Vec::new(),
            COMPARISON if document["scenarios"].is_array() || document["points"].is_array() => {
                vec![Layout::Comparison]
            }
            TOLERANCE if document["points"].is_array() => vec![Layout::Tolerance],
            EXPLORATION if document["failures"].is_array() => vec![Layout::Exploration],
            FINDINGS if document["findings"].is_array() => vec![Layout::Review],
            _ => Vec::new(),
        };
        let mut files: BTreeSet<String> = layouts.iter().flat_map(|layout| layout.found_in(folder)).collect();
        match name {
            EXPLORATION => files.retain(|file| file == name || lists_file(&document["failures"], file)),
            FINDINGS => files.retain(|file| file == name || lists_file(&document["findings"], file)),
            _ => {}
        }
        let is_interrupted = document["interrupted"] == true
            || [&document["extent"], &document["result"]["ended"]].iter().any(|end| *end == "interrupted");
        let is_run = matches!(layouts[..], [Layout::Run { .. }]);
        Self { is_run, is_whole: files.contains(name) && !is_interrupted, files, checksums: checksums(&document) }
    }
}

/// Returns the checksums of the scenarios of a run, a sweep or an exploration. Findings contain their own.
fn checksums(document: &Value) -> BTreeSet<String> {
    let listed = |field: &str| document[field].as_array().into_iter().flatten();
    let of_run = document["scenario_file_hash"].as_str().or(document["scenario_hash"].as_str());
    let recorded = listed("scenario_file_hashes").filter_map(Value::as_str).chain(of_run).map(str::to_owned);
    listed("failures").map(|failure| checksum(&failure["scenario"])).chain(recorded).collect()
}

/// Whether the failures or findings of a document have a file of this name. Its folder may have been renamed since, and earlier versions
/// quoted the path for a shell.
fn lists_file(entries: &Value, name: &str) -> bool {
    let mut paths = entries.as_array().into_iter().flatten().filter_map(|it| it["file"].as_str());
    paths.any(|path| path.trim_matches('\'').rsplit(['/', '\\']).next() == Some(name))
}

/// Returns the files of all results in a folder.
pub(super) fn all_results(folder: &Path) -> BTreeSet<String> {
    let mut files: BTreeSet<String> = DOCUMENTS.iter().flat_map(|name| Stored::read(folder, name).files).collect();
    if files.contains(ROWS) || Layout::of_sweep(&first_value(&folder.join(PARTIAL_ROWS))).is_some() {
        files.extend(shrunk_failures(folder).chain([PLAN.to_owned()]));
    }
    files
}

/// Returns the first JSON value in a regular file, or null.
pub(super) fn first_value(path: &Path) -> Value {
    let file = path.is_file().then(|| File::open(path).ok()).flatten();
    let first = |file| serde_json::Deserializer::from_reader(BufReader::new(file)).into_iter().next()?.ok();
    file.and_then(first).unwrap_or_default()
}
