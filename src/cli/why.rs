//! `partita why`: the cause of a refuted run, and the changes that remedy it.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};

use partita_advice::remedies::repair::KeptFile;
use partita_advice::remedies::{
    Advice, Avoided, FailingFile, FollowedDesign, Inquirer, Inquiry, Judge, SearchBudget,
};
use partita_check::counted;
use partita_explore::Pool;
use partita_explore::needed_faults::NeededFaults;
use partita_explore::origin::{FoundBy, Origin};
use partita_report::{Audience, GivenFile, SearchReport, SearchText, why_document, why_head, why_without_search};
use partita_scenario::{Document, Needs, Registry, Run, Scenario};

use super::ending::{INTERRUPTED, interrupted, wait_at_next_interrupt};
use super::files::{self, Chosen};
use super::many::Jobs;
use super::output::{CommandResult, Output, OutputFormat};
use super::progress::{how_far, watched, watched_search};
use super::{design, inputs, memory};

/// The length of the progress bar, which shows the share of the budget that is spent.
const STEPS: f64 = 1_000.0;

/// Explains a failure, and searches for a repair.
///
/// Tries the settings that the cause names, and then other settings of services, guards, probes, retries, the placement in zones and
/// the policy of a rollout. It never changes the load, the hypothesis or what a fault breaks. A remedy is tested under fresh seeds
/// and, where possible, longer faults and all checks of data, and is printed with its price. One that does harm is a trade-off, and
/// follows the remedies. For a file that `hunt` or `weaknesses` has kept, it repairs the design instead, and confirms the repair by
/// that search. Exit code: that of the run, so 0 holds, 1 refuted, 3 inconclusive; 130 if interrupted, with the results so far.
#[derive(Args)]
pub(super) struct WhyArguments {
    #[command(flatten)]
    chosen: Chosen,
    /// A setting, guard or choice that a remedy must not use, such as bulkhead or least_request:api. With a service or a client, it is
    /// avoided only there, and on the calls to it. May be repeated.
    #[arg(long = "avoid", value_name = "TECHNIQUE[:SERVICE]")]
    avoided: Vec<String>,
    /// The budget of runs of the search for remedies; by default 1000, 5000 for the design of a failure with generated faults, and 100
    /// with real programs.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    runs: Option<u64>,
    /// The number of simulated events after which the search starts no further run or review.
    #[arg(long, value_name = "N", default_value_t = SearchBudget::DEFAULT.events, value_parser = clap::value_parser!(u64).range(1..))]
    events: u64,
    #[command(flatten)]
    parallel: Jobs,
    /// The output format.
    #[arg(long, value_enum, default_value = "human")]
    format: OutputFormat,
}

pub(super) fn why(registry: &Registry, arguments: &WhyArguments, output: &mut Output<'_>) -> CommandResult {
    let Chosen { scenario: name, seed, changes } = &arguments.chosen;
    let (document, scenario) = files::with_document(registry, name, changes)?;
    let (run, _) = memory::run_within_limit(&scenario, seed.unwrap_or(scenario.seed), Needs::CAUSES, output)?;
    memory::tell_missing_records(&run, output);
    let interrupted = wait_at_next_interrupt();
    if interrupted.load(Ordering::Relaxed) {
        output.hint(&format!("interrupted in the first run: {}", how_far(run.simulated, scenario.duration)));
        return Ok(INTERRUPTED);
    }

    let program = output.program.clone();
    let printed_changes = without_removals(changes, &document);
    let programs = output.programs.clone();
    let mut options = set_options(&printed_changes);
    options.extend(programs.iter().flat_map(|folder| ["--programs", folder]));
    let audience =
        Audience { program: &program, scenario: name, width: output.width, colour: output.colour, options: &options };
    let (design, remarks) = if scenario.has_processes() {
        (None, Vec::new())
    } else {
        design::followed(registry, name, changes, run.verdict.class().is_some())?
    };
    let scenarios: Vec<_> = [&scenario].into_iter().chain(design.as_ref().map(|design| &design.scenario)).collect();
    let avoided = super::avoid::avoided(&arguments.avoided, registry, &scenarios)?;

    let (run, needed) = with_needed_faults(registry, &scenario, run);
    let file = FailingFile { document: &document, scenario: &scenario, run, needed };
    let is_human = arguments.format == OutputFormat::Human;
    if is_human {
        let found_by = Origin::stated_in(&document).map(|stated| stated.origin.search);
        output.say_in_colour(&why_head(&file.run, found_by.as_ref(), &remarks, &audience));
    }

    let is_refuted = file.run.verdict.class().is_some();
    if is_human && is_refuted && scenario.has_processes() {
        output.say(&why_without_search(&file.run, &file.needed, output.width));
    }

    let mut is_interrupted = scenario.has_processes() && interrupted.load(Ordering::Relaxed);
    let report = (is_refuted && !scenario.has_processes()).then(|| {
        let (advice, panics) = search(registry, arguments, &avoided, &file, design.as_ref());
        is_interrupted = advice.found.end.is_none();
        report(registry, &advice, &file, design.as_ref(), changes, &audience).with_panics(&panics)
    });
    match &report {
        _ if !is_human => {
            let search = report.as_ref().map(|report| &report.document);
            output.say(&format!("{:#}\n", why_document(&file.run, &file.needed, &remarks, search, &audience)));
        }
        Some(report) => output.say_in_colour(&report.text),
        None => {}
    }

    if let Some(pipe) = inputs::consumed_pipe() {
        output.hint(&format!(
            "note: {} in these commands was a pipe: save the scenario, and name its file",
            pipe.display()
        ));
    }
    Ok(if is_interrupted { INTERRUPTED } else { file.run.verdict.exit_code() })
}

fn with_needed_faults(registry: &Registry, scenario: &Scenario, run: Run) -> (Run, Vec<NeededFaults>) {
    let (needed, explained) = watched_search(scenario, &run, registry);
    wait_at_next_interrupt();
    (explained.unwrap_or(run), needed)
}

struct Terminal<'a> {
    registry: &'a Registry,
    bar: ProgressBar,
}

impl Inquirer for Terminal<'_> {
    fn examine(&self, scenario: &Scenario, seed: u64) -> Option<(Run, Vec<NeededFaults>)> {
        let (run, _) = watched(scenario, seed, Needs::CAUSES).ok()?;
        Some(with_needed_faults(self.registry, scenario, run))
    }

    fn show_progress(&self, share: f64, runs: u64) {
        self.bar.set_position((share * STEPS) as u64);
        self.bar.set_message(counted(runs, "run"));
    }
}

/// Returns the result of the search, and the messages of the trials that have panicked.
fn search<'a>(
    registry: &Registry,
    arguments: &WhyArguments,
    avoided: &[Avoided],
    file: &FailingFile<'_>,
    design: Option<&'a FollowedDesign>,
) -> (Advice<'a>, Vec<String>) {
    // The bar draws nothing unless the standard error is a terminal.
    let style = ProgressStyle::with_template("{bar:40} {percent}% of the budget, {msg}");
    let terminal =
        Terminal { registry, bar: ProgressBar::new(STEPS as u64).with_style(style.expect("the template is right")) };

    let interrupted = interrupted();
    let scenarios = [file.scenario].into_iter().chain(design.map(|design| &design.scenario));
    let pool = Pool::new(arguments.parallel.count(), scenarios, || interrupted.load(Ordering::Relaxed));

    let inquiry = Inquiry {
        registry,
        pool: &pool,
        inquirer: &terminal,
        runs: arguments.runs,
        events: arguments.events,
        avoided,
    };
    let advice = inquiry.advice(file, design);
    terminal.bar.finish_and_clear();
    (advice, pool.into_panics())
}

/// `changes` are those of --set, and `audience` has the commands for the given file.
fn report(
    registry: &Registry,
    advice: &Advice<'_>,
    file: &FailingFile<'_>,
    design: Option<&FollowedDesign>,
    changes: &[String],
    audience: &Audience<'_>,
) -> SearchReport {
    let found = &advice.found;
    let given = |design| GivenFile {
        kept: KeptFile::new(file.document, registry, file.scenario, design),
        audience,
        seed: file.run.seed,
    };

    let (Some(FollowedDesign { origin, document, scenario }), true) = (design, advice.is_of_design) else {
        let given = matches!(found.judge, Judge::Hunt(_)).then(|| given(file.scenario));
        let mut report = SearchText { found, searched: file, audience, given }.report();
        if design.is_some() && found.end.is_some() {
            report.text.insert_str(
                0,
                "  The design has no such failure to repair, so the search changes this file after all.\n",
            );
        }
        return report;
    };

    let mut name = audience.scenario.to_owned();
    let mut of_search = Vec::new();
    match origin.search {
        FoundBy::Run => name = format!("{name}#{}", files::DESIGN),
        FoundBy::Hunt => of_search.push("--design".to_owned()),
        FoundBy::Weaknesses { .. } => {
            of_search.push("--design".to_owned());
            if origin.seed != scenario.seed {
                of_search.extend(["--seed".to_owned(), origin.seed.to_string()]);
            }
        }
    }

    let changes = without_removals(changes, document);
    let options: Vec<_> = of_search.iter().map(String::as_str).chain(set_options(&changes)).collect();
    let audience = &Audience { scenario: &name, options: &options, ..*audience };
    SearchText { found, searched: advice.rerun.as_ref().unwrap_or(file), audience, given: Some(given(scenario)) }
        .report()
}

fn set_options(changes: &[String]) -> Vec<&str> {
    changes.iter().flat_map(|change| ["--set", change]).collect()
}

/// Returns the `--set` values for the printed commands. `compare` applies removals after all other changes, so a removal could undo
/// a remedy or shift its index. A service, a client or the list of faults from which something is removed is therefore set as a whole.
fn without_removals(changes: &[String], changed: &Document) -> Vec<String> {
    let part = |change: &String| {
        let pointer = change.split('=').next().unwrap_or_default();
        let depth = match pointer.split('/').nth(1) {
            Some("services" | "clients") => 3,
            Some("faults") => 2,
            _ => return None,
        };
        let part = pointer.split('/').take(depth).collect::<Vec<_>>().join("/");
        changed.tree().pointer(&part).is_some().then_some(part)
    };
    let is_removal = |change: &&String| change.split_once('=').is_some_and(|(_, json)| json.trim() == "null");
    let replaced: BTreeSet<_> = changes.iter().filter(is_removal).filter_map(part).collect();
    let kept = changes.iter().filter(|change| part(change).is_none_or(|part| !replaced.contains(&part))).cloned();
    let whole = |part: &String| Some(format!("{part}={}", changed.tree().pointer(part)?.to_value()));
    kept.chain(replaced.iter().filter_map(whole)).collect()
}
