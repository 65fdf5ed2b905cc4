//! `partita why`: the cause of a refuted run, and the changes that remedy it.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};

use crate::check::counted;
use crate::explore::Pool;
use crate::explore::remedies::{RemedySearch, SearchBudget};
use crate::report::{Audience, why_document, why_head, why_remedies};
use crate::scenario::{Document, Registry, RunOptions};

use super::ending::{INTERRUPTED, wait_at_next_interrupt};
use super::files::{self, Chosen};
use super::inputs;
use super::many::Jobs;
use super::output::{CommandError, Output, OutputFormat};
use super::progress::{how_far, watched, watched_search};

/// The length of the progress bar, which shows the share of the budget that is spent.
const STEPS: f64 = 1_000.0;

/// Explains a refuted run, and searches for changes under which its hypothesis holds.
///
/// Tries the settings that the cause names, and then other settings of services, guards, probes, retries, the placement in zones and
/// the policy of a rollout. It never changes the load, the hypothesis or what a fault breaks. Each change is tested under fresh seeds,
/// longer faults and all checks of data, and is printed with its price. One that does harm is a trade-off, and follows the remedies.
/// Exit code: that of the run, so 0 holds, 1 refuted, 3 inconclusive; 130 if interrupted, with the results so far.
#[derive(Args)]
pub(super) struct WhyArguments {
    #[command(flatten)]
    chosen: Chosen,
    /// The largest number of runs of the search for remedies.
    #[arg(long, value_name = "N", default_value_t = SearchBudget::DEFAULT.runs, value_parser = clap::value_parser!(u64).range(1..))]
    runs: u64,
    /// The number of simulated events after which the search starts no further run.
    #[arg(long, value_name = "N", default_value_t = SearchBudget::DEFAULT.events, value_parser = clap::value_parser!(u64).range(1..))]
    events: u64,
    #[command(flatten)]
    parallel: Jobs,
    /// The output format.
    #[arg(long, value_enum, default_value = "human")]
    format: OutputFormat,
}

pub(super) fn why(
    registry: &Registry,
    arguments: &WhyArguments,
    output: &mut Output<'_>,
) -> Result<u8, CommandError> {
    let Chosen { scenario: name, seed, changes } = &arguments.chosen;
    let (document, scenario) = files::with_document(registry, name, changes, &[])?;
    let (run, _) = watched(&scenario, RunOptions { seed: seed.unwrap_or(scenario.seed), keep_trace: false })?;
    let interrupted = wait_at_next_interrupt();
    if interrupted.load(Ordering::Relaxed) {
        output.hint(&format!("interrupted in the first run: {}", how_far(run.simulated, scenario.duration)));
        return Ok(INTERRUPTED);
    }
    let (program, changes) = (output.program.clone(), without_removals(changes, &document));
    let options: Vec<_> = changes.iter().flat_map(|change| ["--set", change]).collect();
    let audience =
        Audience { program: &program, scenario: name, width: output.width, colour: output.colour, options: &options };
    let (needed, explained) = watched_search(&scenario, &run, registry);
    let run = explained.unwrap_or(run);
    wait_at_next_interrupt();
    let is_human = arguments.format == OutputFormat::Human;
    if is_human {
        output.say_in_colour(&why_head(&run, &audience));
    }
    let found = run.verdict.class().map(|_| {
        let budget = SearchBudget { runs: arguments.runs, events: arguments.events };
        let mut search =
            RemedySearch::new(&document, registry, &scenario, &run, budget).with_needed_faults(&run, &needed);
        // The bar draws nothing unless the standard error is a terminal.
        let style = ProgressStyle::with_template("{bar:40} {percent}% of the budget, {msg}");
        let bar = ProgressBar::new(STEPS as u64).with_style(style.expect("the template is right"));
        let pool = Pool::new(arguments.parallel.count(), [&scenario], || interrupted.load(Ordering::Relaxed));
        search.run(&pool, |search| {
            bar.set_position((search.progress() * STEPS) as u64);
            bar.set_message(counted(search.spent().runs, "run"));
        });
        bar.finish_and_clear();
        search.result()
    });
    match &found {
        _ if !is_human => output.say(&format!("{:#}\n", why_document(&run, &needed, found.as_ref(), &audience))),
        Some(found) => output.say_in_colour(&why_remedies(&run, &needed, found, &audience)),
        None => {}
    }
    if let Some(pipe) = inputs::consumed_pipe() {
        output.hint(&format!(
            "note: {} in these commands was a pipe: save the scenario, and name its file",
            pipe.display()
        ));
    }
    Ok(if found.is_some_and(|found| found.end.is_none()) { INTERRUPTED } else { run.verdict.exit_code() })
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
