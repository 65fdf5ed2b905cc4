//! `partita trace`: the contents of a saved trace.

use std::path::{Path, PathBuf};

use clap::Args;

use partita_kernel::Time;
use partita_report::{Selection, TraceFile, TraceForm, request_id, why};
use partita_scenario::duration;

use super::inputs;
use super::output::{CommandError, CommandResult, Output};

/// Filters, explains or converts a binary trace.
///
/// `run --trace binary=PATH` writes a trace, and so does `run --out` if the run is refuted.
#[derive(Args)]
pub(super) struct TraceArguments {
    /// A binary trace, or - for standard input.
    #[arg(value_name = "TRACE")]
    trace: PathBuf,
    /// Only events of this node or client, and messages from it. This option and the next two may be repeated.
    #[arg(long = "node", value_name = "NAME")]
    nodes: Vec<String>,
    /// Only events of this kind (`deliver`, `drop`, `request`, `crash` ...), or about messages of this kind.
    #[arg(long = "kind", value_name = "KIND")]
    kinds: Vec<String>,
    /// The tree of this operation (`shoppers-17`), or of the one with this call (`api-0-502`), and only its events.
    #[arg(long = "operation", value_name = "ID")]
    operations: Vec<String>,
    /// Only events with this text. The segments of real programs are searched whole, and not only as far as they are quoted.
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    contains: Option<String>,
    /// Only events from this time on, such as 1.5s.
    #[arg(long, value_name = "TIME", value_parser = instant)]
    from: Option<Time>,
    /// Only events before this time.
    #[arg(long, value_name = "TIME", value_parser = instant)]
    until: Option<Time>,
    /// Prints the causes of the event with this number, earliest first.
    #[arg(long, value_name = "EVENT", conflicts_with_all = ["form", "nodes", "kinds", "operations", "contains", "from", "until"])]
    why: Option<usize>,
    /// The number of causes that --why prints; 0 for all.
    #[arg(long, value_name = "N", default_value_t = 20, requires = "why")]
    depth: usize,
    /// Converts the trace: jsonl, chrome (also for Perfetto), otlp, shiviz, or dot (the topology, for Graphviz). --from and --until
    /// select a part of the run; jsonl takes the other filters, too.
    #[arg(long = "as", value_name = "FORM", value_parser = form)]
    form: Option<TraceForm>,
}

/// Parses an instant of a run, such as `1.5s`.
pub(super) fn instant(text: &str) -> Result<Time, String> {
    duration(text).map(|span| Time::ZERO + span)
}

fn form(text: &str) -> Result<TraceForm, String> {
    TraceForm::named(text).ok_or_else(|| format!("it must be one of {}", form_names()))
}

/// The names of the forms, for messages.
pub(super) fn form_names() -> String {
    TraceForm::ALL.map(TraceForm::name).join(", ")
}

pub(super) fn trace(arguments: &TraceArguments, output: &mut Output<'_>) -> CommandResult {
    let file = read(&arguments.trace)?;
    if let Some(words) = file.truncation() {
        let limit = if arguments.contains.is_some() { "; it has only the quoted parts of segments" } else { "" };
        output.hint(&format!("note: the trace is {words}{limit}"));
    }

    let selection = Selection {
        nodes: arguments.nodes.clone(),
        kinds: arguments.kinds.clone(),
        from: arguments.from.unwrap_or(Time::ZERO),
        until: arguments.until,
        operations: arguments.operations.iter().map(|name| request_id(name)).collect(),
        text: arguments.contains.clone(),
    };
    if let Some(mistake) = selection.mistake(&file) {
        return Err(CommandError::usage(format!("error: {mistake}")));
    }
    match (arguments.why, arguments.form) {
        (Some(event), _) => output.say(&why(&file, event, arguments.depth).ok_or_else(|| {
            let count = file.len();
            CommandError::usage(format!(
                "error: --why {event}: the trace has {count} events, which are numbered from 0"
            ))
        })?),
        (None, None) => {
            output.say(&file.outlines(&selection.operations));
            output.say_long(&selection.lines(&file));
        }
        (None, Some(TraceForm::Jsonl)) => output.say_long(&selection.jsonl(&file)),
        (None, Some(form)) => {
            let Selection { nodes, kinds, operations, text, from, until } = &selection;
            if text.is_some() || [nodes, kinds, operations].into_iter().any(|names| !names.is_empty()) {
                let name = form.name();
                let says = format!("error: --as {name}: only --from and --until apply; --as jsonl takes all filters");
                return Err(CommandError::usage(says));
            }
            output.say_long(&form.text_between(&file, *from, *until));
        }
    }
    Ok(0)
}

/// Reads a saved trace.
pub(super) fn read(path: &Path) -> Result<TraceFile<'static>, CommandError> {
    let bytes = inputs::read_file_or_stdin(path)?;
    TraceFile::decode(bytes).map_err(|error| {
        let hint = "traces are written by `partita run ... --trace binary=PATH`";
        CommandError::usage(format!("error: cannot read the trace {}: {error}; {hint}", path.display()))
    })
}
