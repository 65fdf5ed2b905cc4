//! The command line. A binary calls [`main`] with its kinds of service.
//!
//! stdout carries results only, stderr everything else. Exit codes: 0 holds, 1 refuted, 2 usage (bad command line,
//! bad scenario file, a result that could not be written), 3 inconclusive, 4 nondeterministic. A closed pipe changes none of them.

mod avoid;
mod backups;
mod catalogue;
mod cluster;
mod collect;
mod compare;
mod corpus;
mod courses;
mod crashes;
mod design;
mod destinations;
mod diagnostics;
mod diff;
mod discovery;
mod drawn;
mod ending;
mod examples;
mod explore;
mod files;
mod grid;
mod growth;
mod history;
mod hunt;
mod inputs;
mod journal;
mod layout;
mod learn;
mod list;
mod lock;
mod manual;
mod many;
mod memory;
mod new;
mod nondeterminism;
mod output;
mod overview;
mod paired;
mod plan;
mod plot;
mod programs;
mod progress;
mod protection;
mod repair;
mod resolved;
mod results_folder;
mod run;
mod schema;
mod series;
mod shard;
mod shards;
mod shrink;
mod slurm;
mod starters;
mod suite;
mod sweep;
mod sweep_folder;
mod tables;
mod timed;
mod tolerate;
mod topology;
mod trace;
mod validate;
mod versions;
mod weaknesses;
mod why;
mod writing;

use std::ffi::OsString;
use std::io::{IsTerminal, Write};
use std::path::Path;
use std::process::ExitCode;

use clap::builder::{StringValueParser, TypedValueParser};
use clap::error::{ContextKind, ContextValue};
use clap::{ColorChoice, CommandFactory, FromArgMatches, Parser, Subcommand};

use partita_scenario::Registry;

pub use diagnostics::render;
use output::{CommandError, CommandResult, Output, StandardOutput, Terminal, wants_colours};

/// A deterministic simulator of distributed systems.
///
/// Describe a design in a scenario file, find what is wrong with it, and repair it. `run` tests the faults that you wrote down,
/// `weaknesses` breaks each part of the design in turn, `hunt` combines faults to find rare bugs that damage data, and `why`
/// explains a failure and searches for a repair.
///
/// Wherever a command reads a scenario, a history or a trace, `-` stands for standard input.
///
/// Exit codes: 0 the hypothesis holds; 1 it is refuted; 2 the command line or a file is invalid, or a result could not be written;
/// 3 the run is inconclusive; 4 two runs of one seed differed.
#[derive(Parser)]
#[command(name = "partita", version, long_version = long_version(), propagate_version = true)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
    /// When to use colours.
    #[arg(long, global = true, default_value = "auto", value_name = "WHEN")]
    color: ColorChoice,
    /// Lets services of the kind `process` run the scripts in this folder.
    #[arg(long, global = true, value_name = "DIR")]
    programs: Option<String>,
}

/// Returns the text of `--version`. Builds with the same revision give every scenario and seed the same results.
fn long_version() -> String {
    format!("{} (simulation revision {})", env!("CARGO_PKG_VERSION"), partita_scenario::SIMULATION_REVISION)
}

#[derive(Subcommand)]
enum Command {
    Run(run::RunArguments),
    Weaknesses(weaknesses::WeaknessesArguments),
    Hunt(hunt::HuntArguments),
    Why(why::WhyArguments),
    Suite(suite::SuiteArguments),
    Compare(compare::CompareArguments),
    Sweep(sweep::SweepArguments),
    Shard(shard::ShardArguments),
    Collect(collect::CollectArguments),
    Plot(plot::PlotArguments),
    Corpus(corpus::CorpusArguments),
    Tolerate(tolerate::TolerateArguments),
    Shrink(shrink::ShrinkArguments),
    Explore(explore::ExploreArguments),
    Crashes(crashes::CrashesArguments),
    Validate(validate::ValidateArguments),
    Topology(topology::TopologyArguments),
    List(list::ListArguments),
    Learn(learn::LearnArguments),
    New(new::NewArguments),
    Schema(schema::SchemaArguments),
    Diff(diff::DiffArguments),
    Trace(trace::TraceArguments),
    History(history::HistoryArguments),
    Completions(manual::CompletionsArguments),
    Man(manual::ManArguments),
}

/// Returns the definition of the command line for a program of this name.
fn definition(program: &str) -> clap::Command {
    let command = overview::with_grouped_commands(with_operands(Arguments::command()));
    examples::with_examples(command.bin_name(program.to_owned()), program)
}

/// Reads the scenario `-x.json` as `./-x.json`, so that suggested commands can repeat the name.
fn with_operands(command: clap::Command) -> clap::Command {
    let parser = || StringValueParser::new().map(|name| files::operand(&name));
    command
        .mut_args(
            |argument| if files::names_scenario(&argument) { argument.value_parser(parser()) } else { argument },
        )
        .mut_subcommands(with_operands)
}

/// Runs the command line of this process with these kinds of service: all that a user's binary needs.
///
/// ```no_run
/// fn main() -> std::process::ExitCode {
///     partita::cli::main(partita::scenario::Registry::standard())
/// }
/// ```
#[expect(clippy::disallowed_methods, reason = "this is where the command line is read")]
pub fn main(registry: Registry) -> ExitCode {
    // Use colours only if both streams are terminals, so that neither redirected results nor redirected errors get colour
    // codes.
    let are_terminals = std::io::stdout().is_terminal() && std::io::stderr().is_terminal();
    let colour = wants_colours(are_terminals, |name| std::env::var_os(name));
    let columns = if are_terminals { terminal_size::terminal_size() } else { None };
    let width = columns.map_or(run::WIDTH, |(columns, _)| usize::from(columns.0).clamp(run::NARROW, run::WIDTH));
    let terminal = Terminal { colour, width, is_interactive: are_terminals && std::io::stdin().is_terminal() };

    // The streams stay unlocked, because a user's node may print on another thread.
    ExitCode::from(run_on(&registry, std::env::args_os(), &mut StandardOutput, &mut std::io::stderr(), terminal))
}

/// Runs a command line and returns the exit code. `arguments` begin with the program's path, whose file stem names the program in
/// the output. `colour` says whether `--color auto` means colours.
///
/// Pass `std::io::stdout()` and not its lock. Nodes run on other threads, where `println!` would wait for that lock for ever.
pub fn run_with(
    registry: &Registry,
    arguments: impl IntoIterator<Item = OsString>,
    stdout: &mut dyn Write,
    stderr: &mut dyn Write,
    colour: bool,
) -> u8 {
    run_on(registry, arguments, stdout, stderr, Terminal { colour, width: run::WIDTH, is_interactive: false })
}

fn run_on(
    registry: &Registry,
    arguments: impl IntoIterator<Item = OsString>,
    stdout: &mut dyn Write,
    stderr: &mut dyn Write,
    terminal: Terminal,
) -> u8 {
    let arguments: Vec<_> = arguments.into_iter().collect();
    let program = program(arguments.first());
    let parsed = definition(&program).try_get_matches_from(arguments);
    let mut output = Output::new(program, stdout, stderr, terminal);
    let outcome = match parsed.and_then(|found| Arguments::from_arg_matches(&found)) {
        Ok(Arguments { command, color, programs }) => {
            output.colour = match color {
                ColorChoice::Auto => terminal.colour,
                ColorChoice::Always => true,
                ColorChoice::Never => false,
            };
            inputs::start_command();
            output.programs = programs;
            dispatch_with_programs(registry, command, &mut output).inspect(|_| output.explain_stdin())
        }
        Err(error) if error.use_stderr() => Err(CommandError::usage(usage(error, &output.program))),
        Err(help) => {
            output.say(&help.render().to_string());
            Ok(0)
        }
    };
    output.finish(outcome)
}

/// The message for a wrong command line.
fn usage(mut error: clap::Error, program: &str) -> String {
    let is = |kind, flag: &str| error.get(kind).is_some_and(|found| found.to_string() == flag);
    if is(ContextKind::InvalidArg, "--seeds") && is(ContextKind::SuggestedArg, "--seed") {
        let tip = format!("for many seeds, use '{program} sweep'");
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    }
    error.render().to_string()
}

/// Returns the program's name, from the path that it was started with.
fn program(path: Option<&OsString>) -> String {
    let stem = path.and_then(|path| Path::new(path).file_stem());
    stem.map_or_else(|| "partita".to_owned(), |stem| stem.to_string_lossy().into_owned())
}

fn dispatch_with_programs(registry: &Registry, command: Command, output: &mut Output<'_>) -> CommandResult {
    match &output.programs {
        Some(folder) => dispatch(&programs::allow(folder, registry)?, command, output),
        None => dispatch(registry, command, output),
    }
}

fn dispatch(registry: &Registry, command: Command, output: &mut Output<'_>) -> CommandResult {
    match command {
        Command::Run(arguments) => run::run(registry, &arguments, output),
        Command::Hunt(arguments) => hunt::hunt(registry, &arguments, output),
        Command::Weaknesses(arguments) => weaknesses::weaknesses(registry, &arguments, output),
        Command::Why(arguments) => why::why(registry, &arguments, output),
        Command::Suite(arguments) => suite::suite(registry, &arguments, output),
        Command::Compare(arguments) => compare::compare(registry, &arguments, output),
        Command::Sweep(arguments) => sweep::sweep(registry, &arguments, output),
        Command::Shard(arguments) => shard::shard(registry, &arguments, output),
        Command::Collect(arguments) => collect::collect(registry, &arguments, output),
        Command::Plot(arguments) => plot::plot(&arguments, output),
        Command::Corpus(arguments) => corpus::corpus(registry, &arguments, output),
        Command::Tolerate(arguments) => tolerate::tolerate(registry, &arguments, output),
        Command::Shrink(arguments) => shrink::run(registry, &arguments, output),
        Command::Explore(arguments) => explore::explore(registry, &arguments, output),
        Command::Crashes(arguments) => crashes::crashes(registry, &arguments, output),
        Command::Validate(arguments) => validate::validate(registry, &arguments, output),
        Command::Topology(arguments) => topology::topology(registry, &arguments, output),
        Command::List(arguments) => list::list(registry, &arguments, output),
        Command::Learn(arguments) => learn::learn(registry, &arguments, output),
        Command::New(arguments) => new::new(&arguments, output),
        Command::Schema(arguments) => schema::schema(registry, &arguments, output),
        Command::Diff(arguments) => diff::diff(&arguments, output),
        Command::Trace(arguments) => trace::trace(&arguments, output),
        Command::History(arguments) => history::history(&arguments, output),
        Command::Completions(arguments) => manual::completions(definition(&output.program), &arguments, output),
        Command::Man(arguments) => manual::man(definition(&output.program), &arguments, output),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks the examples of a command and its subcommands, and returns their number.
    fn check_examples(command: &clap::Command, invocation: &str) -> usize {
        let help = command.get_after_help().expect("there are examples").to_string();
        let examples: Vec<_> = help.lines().filter_map(|line| line.strip_prefix("    ")).collect();
        assert!(!examples.is_empty(), "add examples of `{invocation}` to examples.rs");
        for example in &examples {
            assert!(example.starts_with(invocation), "{example} is no example of `{invocation}`");
            let words = example.split(' ').take_while(|word| ![">", "|"].contains(word));
            let parsed = definition("mine").try_get_matches_from(words.map(|word| word.trim_matches('\'')));
            assert!(!parsed.as_ref().is_err_and(clap::Error::use_stderr), "{example}: {parsed:?}");
            let is_bundled = |word: &&str| word.contains('/') && word.starts_with(char::is_alphabetic);
            let is_path = |word: &str| word.starts_with("tests/") || word.starts_with("found/");
            for name in example.split(' ').filter(is_bundled).filter(|word| !is_path(word)) {
                assert!(crate::course::bundled::find(name).is_some(), "{example}: {name} is not bundled");
            }
        }
        let inner =
            command.get_subcommands().map(|it| check_examples(it, &format!("{invocation} {}", it.get_name())));
        examples.len() + inner.sum::<usize>()
    }

    #[test]
    fn every_command_has_examples_that_parse() {
        assert!(check_examples(&definition("mine"), "mine") > Arguments::command().get_subcommands().count());
    }
}
