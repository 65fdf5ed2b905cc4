//! `partita compare --seeds`: two scenarios under the same seeds, at one point or at each point of a grid.

use std::collections::BTreeSet;
use std::ops::{ControlFlow, Range, RangeInclusive};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use clap::Args;
use serde_json::{Map, Value, json};

use partita_advice::remedies::{Price, price_of};
use partita_check::{by_number, counted};
use partita_explore::{Failure, Paired, Row, Rows, Sweep};
use partita_report::{
    Pair, Runs, add_price, paired_changed, paired_document, paired_table, point_name, price_words, results, wrap,
};
use partita_scenario::{Registry, Scenario};

use super::ending::{INTERRUPTED, interrupted};
use super::files::ChangedFile;
use super::layout::{COMPARED_RUNS, COMPARISON, DIFFERENCES, Layout};
use super::many::{self, Effort};
use super::output::{CommandError, CommandResult, Output, OutputFormat};
use super::results_folder::{ResultsFolder, Staging};
use super::{files, grid, memory};

/// Two scenarios as the command line names them.
#[derive(Clone, Copy)]
pub(super) struct Compared<'a> {
    pub(super) names: [&'a str; 2],
    /// The overrides for both scenarios.
    pub(super) changes: &'a [String],
    /// The overrides for the second scenario only.
    pub(super) changes_b: &'a [String],
    pub(super) wants_price: bool,
}

impl Compared<'_> {
    /// Returns the overrides of the first (0) or the second (1) scenario.
    fn changes_of(&self, side: usize) -> Vec<String> {
        let own = if side == 0 { &[] } else { self.changes_b };
        [self.changes, own].concat()
    }

    pub(super) fn scenarios(&self, registry: &Registry) -> Result<[Scenario; 2], CommandError> {
        let read = |side: usize| files::scenario(registry, self.names[side], &self.changes_of(side));
        Ok([read(0)?, read(1)?])
    }

    /// Returns the price of the second scenario, if it was asked for and the command is not interrupted.
    pub(super) fn price(
        &self,
        registry: &Registry,
        seeds: RangeInclusive<u64>,
        jobs: usize,
    ) -> Result<Option<Price>, CommandError> {
        if !self.wants_price {
            return Ok(None);
        }
        Ok(price_of(self.scenarios(registry)?, seeds, jobs, interrupted()))
    }
}

pub(super) fn print_price(price: Option<&Price>, output: &mut Output<'_>) {
    if let Some(price) = price {
        let mut text = "\n".to_owned();
        wrap(&mut text, &format!("price: {}", price_words(price)), "", output.width);
        output.say(&text);
    }
}

/// The options of a comparison under many seeds.
#[derive(Args)]
pub(super) struct PairedOptions {
    /// Compares at each of these values, as `sweep --vary` does.
    #[arg(long = "vary", value_name = "/POINTER=[JSON, ...]", requires = "seeds")]
    varied: Vec<String>,
    /// Compares at each point of the first file's grid.
    #[arg(long, requires = "seeds")]
    grid: bool,
    /// The folder for compare.csv (the differences), compare.json, and compare-runs.csv (a row for each run).
    #[arg(long, value_name = "DIR", requires = "seeds")]
    out: Option<PathBuf>,
    #[command(flatten)]
    effort: Effort,
}

/// The values of a point, and the comparison there.
type PairedPoint = (Vec<(String, String)>, Paired);

/// Runs two scenarios with many seeds and compares them seed by seed.
pub(super) fn paired(
    registry: &Registry,
    (compared, options): (Compared<'_>, &PairedOptions),
    (seeds, format): (&Range<u64>, OutputFormat),
    output: &mut Output<'_>,
) -> CommandResult {
    let (effort, bases) = (&options.effort, compared.scenarios(registry)?);
    let fixed = [grid::fixed(compared.changes, false), grid::fixed(compared.changes_b, true)].concat();
    let dimensions = grid::dimensions(bases[0].grid.as_ref().filter(|_| options.grid), &options.varied, &fixed)?;
    if options.grid && dimensions.is_empty() {
        return Err(CommandError::usage(format!(
            "error: {} has no grid, or other options set all its values: use --vary",
            compared.names[0]
        )));
    }
    let combinations = grid::combinations(&dimensions);
    let side = |side: usize| {
        let file = ChangedFile::open(compared.names[side], &compared.changes_of(side))?;
        grid::points_of(registry, &file, &bases[side], &combinations)
    };
    let [one, other] = [side(0)?, side(1)?];
    let changes = grid::with_muting(compared.changes, one.mutes || other.mutes);
    let compared = Compared { changes: &changes, ..compared };

    // The two sides of a point follow each other.
    let points: Vec<_> = one.points.into_iter().zip(other.points).flat_map(<[_; 2]>::from).collect();
    let recheck_one_in = effort.recheck_one_in();
    let sweep = Sweep { recheck_one_in, ..Sweep::new(points, seeds.clone()) };
    memory::warn(sweep.scenarios().iter().map(AsRef::as_ref), seeds.start, output);
    many::bounded(&sweep)?;
    let open = |folder: &PathBuf| ResultsFolder::open(folder, Layout::Comparison, false, output);
    let folder = options.out.as_ref().map(open).transpose()?;
    if let Some(folder) = folder.as_ref().filter(|folder| folder.earlier.is_whole) {
        let says = format!("error: {} already holds a comparison: choose another folder", folder.path.display());
        return Err(CommandError::usage(says));
    }
    let (mut rows, progress) = (Rows::default(), many::progress(sweep.len()));
    let ended = many::make(&sweep, effort.jobs(), &BTreeSet::new(), &progress, |row| {
        rows.insert(row);
        ControlFlow::Continue(())
    })?;
    progress.finish_and_clear();
    let origin = |point: usize| {
        (compared.names[point % 2].to_owned(), with(&compared.changes_of(point % 2), &combinations[point / 2]))
    };
    if let Some(error) = &ended.error {
        return many::stopped(error, origin, format, output);
    }
    let per_point = seeds.end - seeds.start;
    let pair_up = |(values, place): (_, usize)| {
        let [one, other] = [0, 1].map(|side| Vec::from_iter(rows.of_point(2 * place + side, per_point)));
        (values, Paired::of(one.iter().map(Arc::as_ref), other.iter().map(Arc::as_ref), effort.confidence))
    };
    let points: Vec<PairedPoint> = combinations.iter().cloned().zip(0..).map(pair_up).collect();
    if ended.is_interrupted {
        let done = points.iter().map(|(_, paired)| paired.seeds).min().unwrap_or(0);
        let (seeds, have) = (counted(per_point, "seed"), by_number(done, "has", "have"));
        output.hint(&format!("interrupted: {done} of {seeds} {have} run under both"));
    }
    let Compared { names, changes, changes_b, .. } = compared;
    let pair = Pair { program: &output.program.clone(), names, changes, confidence: effort.confidence };
    let mut document = document(pair, changes_b, &points);
    let price = compared.price(registry, seeds.start..=seeds.end - 1, effort.jobs())?;
    price.iter().for_each(|price| add_price(&mut document, price));
    if ended.is_interrupted {
        document["interrupted"] = true.into();
    }
    let (document, has_verdicts) = (format!("{document:#}\n"), !bases.iter().all(Scenario::only_measures));
    if let Some(folder) = folder {
        folder.replace(ended.is_interrupted, output, |staging| {
            stage_tables(staging, pair, &points, &rows)?;
            staging.write(COMPARISON, &document)
        });
    }
    let story = |(values, paired): &PairedPoint| {
        let head = if values.is_empty() { String::new() } else { format!("== {}\n", point_name(values)) };
        head + &paired_changed(Pair { changes: &with(changes, values), ..pair }, changes_b, paired, has_verdicts)
    };
    match format {
        OutputFormat::Json => output.say(&document),
        OutputFormat::Human => {
            output.say(&points.iter().map(story).collect::<Vec<_>>().join("\n"));
            print_price(price.as_ref(), output);
        }
    }
    many::warn_of_omissions(rows.iter(), origin, output);
    warnings(&bases, &rows, per_point).iter().for_each(|warning| output.hint(&format!("warning: {warning}")));
    Ok(if interrupted().load(Ordering::Relaxed) { INTERRUPTED } else { many::exit_code(&rows) })
}

/// The automatic checks that fail if a run ends early.
const OF_EARLY_END: [&str; 3] = ["completes", "no_panic", "time_passes"];

/// Returns the reasons why the shares of runs that hold, or the means of figures, may mislead.
fn warnings([one, other]: &[Scenario; 2], rows: &Rows, per_point: u64) -> Vec<String> {
    let mut warnings = Vec::new();
    if one.resolved["hypothesis"] != other.resolved["hypothesis"] {
        warnings.push("A and B have different hypotheses, so their verdicts answer different questions".to_owned());
    }
    let of_side = |side: usize| rows.iter().filter(move |row| row.point % 2 == side);
    for (side, letter) in ["A", "B"].into_iter().enumerate() {
        let has_ended_early =
            |row: &Arc<Row>| row.failure.as_ref().is_some_and(|it| OF_EARLY_END.contains(&&*it.check));
        let (early, all) = (of_side(side).filter(has_ended_early).count(), counted(of_side(side).count(), "run"));
        if early > 0 {
            warnings
                .push(format!("{early} of {all} of {letter} ended early; the means include their partial figures"));
        }
    }
    let differing: Vec<_> = of_side(0)
        .filter_map(|a| Some((a.seed, refutation(&a)?, refutation(&*rows.get(a.index + per_point)?)?)))
        .filter(|(_, a, b)| a.name() != b.name())
        .collect();
    if let Some((seed, a, b)) = differing.first() {
        warnings.push(format!(
            "in {} of runs both are refuted, but by different checks; under seed {seed}, A fails {} and B fails {}",
            counted(differing.len(), "pair"),
            a.name(),
            b.name()
        ));
    }
    warnings
}

fn refutation(row: &Row) -> Option<Failure> {
    row.class.as_ref().and(row.failure.clone())
}

/// Returns some changes and those of a point, as `/pointer=JSON`.
fn with(changes: &[String], values: &[(String, String)]) -> Vec<String> {
    changes.iter().cloned().chain(values.iter().map(|(pointer, value)| format!("{pointer}={value}"))).collect()
}

/// Returns the document of the only point, or one with those of all `points`.
fn document(pair: Pair<'_>, changes_b: &[String], points: &[PairedPoint]) -> Value {
    let of_point = |(values, paired): &PairedPoint| {
        let mut document = paired_document(pair, paired);
        for (name, changes) in [("changes", pair.changes), ("changes_b", changes_b)] {
            if !changes.is_empty() {
                document[name] = changes.into();
            }
        }
        if !values.is_empty() {
            document["values"] =
                values.iter().map(|(pointer, value)| (pointer.clone(), json!(value))).collect::<Map<_, _>>().into();
        }
        document
    };
    match points {
        [only] if only.0.is_empty() => of_point(only),
        _ => json!({ "version": 1, "points": points.iter().map(of_point).collect::<Vec<_>>() }),
    }
}

fn stage_tables(
    staging: &mut Staging<'_>,
    pair: Pair<'_>,
    points: &[PairedPoint],
    rows: &Rows,
) -> Result<(), CommandError> {
    staging.write(DIFFERENCES, paired_table(points, pair.confidence))?;
    let varied: Vec<String> =
        points[0].0.iter().map(|(pointer, _)| pointer.clone()).chain(["side".to_owned()]).collect();
    let of_side = |values: &[(String, String)], side: &str| {
        values.iter().map(|it| it.1.clone()).chain([json!(side).to_string()]).collect()
    };
    let values: Vec<Vec<String>> =
        points.iter().flat_map(|(values, _)| [of_side(values, "A"), of_side(values, "B")]).collect();
    let name = pair.names.join(" against ");
    staging.write_with(COMPARED_RUNS, |out| results(Runs::new(&name, &varied, &values, rows), pair.confidence, out))
}
