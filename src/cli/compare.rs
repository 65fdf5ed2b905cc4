//! `partita compare`: two scenarios side by side, with one seed or with many.

use std::iter;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use clap::Args;

use partita_report::{Caveats, Onlooker, Side, add_price, changed_beside, side_by_side_document, write_page};
use partita_scenario::{Needs, Registry};

use super::destinations::Destination;
use super::ending::{INTERRUPTED, interrupted};
use super::output::{CommandResult, Output, OutputFormat};
use super::paired::{Compared, PairedOptions, paired, print_price};
use super::progress::how_far;
use super::{many, memory, writing};

/// Compares two scenarios, or one scenario before and after a change.
///
/// By default both run under one seed. With --seeds, both run under each seed, and the report has the mean paired difference of
/// each figure with a t interval, and the difference in the share of runs that hold, with Newcombe's interval and McNemar's
/// exact test. Exit code: that of the worst verdict; 130 if interrupted, with the results of the seeds that both have finished.
#[derive(Args)]
pub(super) struct CompareArguments {
    /// A scenario file, the name of a bundled scenario, or - for standard input.
    #[arg(value_name = "FILE|NAME")]
    one: String,
    /// The second scenario; with --set-b it defaults to the first.
    #[arg(value_name = "FILE|NAME", required_unless_present = "changes_b")]
    other: Option<String>,
    /// The seed for both; by default that of the first scenario.
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    seed: Option<u64>,
    /// Compares under these seeds: 0..1000 means 0 to 999.
    #[arg(long, value_name = "A..B", value_parser = many::seeds, conflicts_with = "seed")]
    seeds: Option<Range<u64>>,
    #[command(flatten)]
    paired: PairedOptions,
    /// Overrides a value in both scenarios, as for `run`.
    #[arg(long = "set", value_name = "/POINTER=JSON")]
    changes: Vec<String>,
    /// Overrides a value in the second scenario only.
    #[arg(long = "set-b", value_name = "/POINTER=JSON")]
    changes_b: Vec<String>,
    /// Prints all figures that differ, not only the main ones.
    #[arg(long, conflicts_with = "seeds")]
    details: bool,
    /// Also says what is worse in the second scenario, as `why` does. Repeats the runs with all checks of data.
    #[arg(long, conflicts_with_all = ["varied", "grid"])]
    price: bool,
    /// The output format.
    #[arg(long, value_enum, default_value = "human")]
    format: OutputFormat,
    /// Writes an HTML report with both runs on one timeline.
    #[arg(long, value_name = "PAGE.html", conflicts_with = "seeds")]
    report: Option<PathBuf>,
}

pub(super) fn compare(registry: &Registry, arguments: &CompareArguments, output: &mut Output<'_>) -> CommandResult {
    let CompareArguments { seed, seeds, format, report, details, .. } = arguments;
    match seeds {
        Some(seeds) => paired(registry, (arguments.compared(), &arguments.paired), (seeds, *format), output),
        None => both(registry, arguments.compared(), *seed, (*format, *details, report.as_deref()), output),
    }
}

impl CompareArguments {
    pub(super) fn compared(&self) -> Compared<'_> {
        let Self { one, other, changes, changes_b, .. } = self;
        Compared { names: [one, other.as_ref().unwrap_or(one)], changes, changes_b, wants_price: self.price }
    }
}

/// Runs two scenarios and prints the comparison. Also writes an HTML report if one is requested.
pub(super) fn both(
    registry: &Registry,
    compared: Compared<'_>,
    seed: Option<u64>,
    (format, details, report): (OutputFormat, bool, Option<&Path>),
    output: &mut Output<'_>,
) -> CommandResult {
    let [one, other] = compared.scenarios(registry)?;
    report.map_or(Ok(()), |path| Destination::report("--report", path).check())?;
    let Compared { names, changes, changes_b, .. } = compared;
    let seed = seed.unwrap_or(one.seed);
    if seed != other.seed {
        output.hint(&format!("both run with seed {seed}; {} on its own would use seed {}", names[1], other.seed));
    }
    let mut runs = Vec::new();
    for (letter, scenario) in [("A", &one), ("B", &other)] {
        let needs = Needs { page: report.is_some(), ..Needs::CAUSES };
        let (run, _) = memory::run_within_limit(scenario, seed, needs, output)?;
        if interrupted().load(Ordering::Relaxed) {
            output.hint(&format!("interrupted in {letter}: {}", how_far(run.simulated, scenario.duration)));
            return Ok(INTERRUPTED);
        }
        run.records.missing_records.iter().for_each(|note| output.hint(&format!("note on {letter}: {note}")));
        runs.push(run);
    }
    let side = |name, scenario, run| Side { name, scenario, run };
    let sides = [side(names[0], &one, &runs[0]), side(names[1], &other, &runs[1])];
    if let Some(path) = report {
        let name = iter::once(names[1]).chain(changes_b.iter().map(String::as_str)).collect::<Vec<_>>().join(" ");
        output
            .written(writing::write_with(path, |out| write_page(&[sides[0], Side { name: &name, ..sides[1] }], out)));
    }

    let price = compared.price(registry, seed..=seed, 1)?;
    match format {
        OutputFormat::Json => {
            let mut document = side_by_side_document(sides);
            price.iter().for_each(|price| add_price(&mut document, price));
            output.say(&format!("{document:#}\n"));
        }
        OutputFormat::Human => {
            let options: Vec<_> = output.options_with(changes);
            let onlooker =
                Onlooker { program: &output.program, width: output.width, colour: output.colour, options: &options };
            let text = changed_beside(sides, [changes, changes_b], details, &onlooker);
            output.say_in_colour(&text);
            print_price(price.as_ref(), output);
        }
    }
    for (letter, run) in ["A", "B"].into_iter().zip(&runs) {
        Caveats::of(run).omissions().iter().for_each(|warning| output.hint(&format!("warning: {letter}: {warning}")));
    }
    Ok(if interrupted().load(Ordering::Relaxed) {
        INTERRUPTED
    } else {
        runs[0].verdict.and(runs[1].verdict).exit_code()
    })
}
