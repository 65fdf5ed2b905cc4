//! `partita topology`: the call graph of a scenario and its analysis.

use std::fmt::Write as _;

use clap::{Args, ValueEnum};
use serde_json::{Value as Json, json};

use partita_check::{Figure, Quantity, Subject};
use partita_kernel::Gather;
use partita_scenario::{Connection, Registry, RunOptions, Scenario, SinglePoint, Topology};

use super::files;
use super::output::{CommandError, CommandResult, Output};

/// Analyses the call graph of a scenario.
///
/// Without running it, this finds single points of failure, cycles, calls that may outlast their callers' timeouts, retries that
/// multiply along a path, and calls between teams. Exit code: 0, or 2 if the file is invalid.
#[derive(Args)]
pub(super) struct TopologyArguments {
    /// A scenario file, the name of a bundled scenario, or - for standard input.
    #[arg(value_name = "FILE|NAME")]
    file: String,
    /// Overrides a value of the scenario, as for `run`.
    #[arg(long = "set", value_name = "POINTER=JSON")]
    changes: Vec<String>,
    /// Also computes the clients' availability, assuming that each replica is independently up for this share of the time.
    #[arg(long, value_name = "SHARE", value_parser = share)]
    replica: Option<f64>,
    /// The same for the replicas of one service; may be repeated.
    #[arg(long = "replicas-of", value_name = "SERVICE=SHARE", value_parser = share_of)]
    replicas_of: Vec<(String, f64)>,
    /// Also runs the scenario, and shows the share of the requests that each service has answered.
    #[arg(long)]
    measure: bool,
    /// The output format.
    #[arg(long, value_enum, default_value = "human")]
    format: TopologyFormat,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum TopologyFormat {
    /// Tables and sentences.
    Human,
    /// One JSON document.
    Json,
    /// A graph for Graphviz.
    Dot,
}

/// A share as `0.999` or `99.9%`.
fn share(text: &str) -> Result<f64, String> {
    let (number, whole) = text.strip_suffix('%').map_or((text, 1.0), |number| (number, 100.0));
    let share = number.trim().parse::<f64>().map_err(|_| "write a share, such as 99.9%".to_owned())? / whole;
    if (0.0..=1.0).contains(&share) { Ok(share) } else { Err("a share must be between 0 and 100%".to_owned()) }
}

fn share_of(text: &str) -> Result<(String, f64), String> {
    let (service, part) = text.split_once('=').ok_or("write a service and a share, such as store=99.9%")?;
    Ok((service.to_owned(), share(part)?))
}

pub(super) fn topology(registry: &Registry, arguments: &TopologyArguments, output: &mut Output<'_>) -> CommandResult {
    let scenario = files::scenario(registry, &arguments.file, &arguments.changes)?;
    let topology = scenario.topology();
    for (service, _) in &arguments.replicas_of {
        if !topology.members.iter().any(|place| place.replicas.is_some() && place.name == *service) {
            return Err(CommandError::usage(format!(
                "error: --replicas-of {service}: the scenario has no such service"
            )));
        }
    }
    let expected = arguments.expected(&scenario);
    let measured = if arguments.measure { measured(&scenario)? } else { Vec::new() };
    match arguments.format {
        TopologyFormat::Human => output.say(&human(&topology, &expected, &measured)),
        TopologyFormat::Json => output.say(&format!("{:#}\n", document(&topology, &expected, &measured))),
        TopologyFormat::Dot => output.say(&dot(&topology)),
    }
    Ok(0)
}

/// A list of names, each with a kind of request and the share of it that is served.
type Shares = Vec<(String, &'static str, f64)>;

impl TopologyArguments {
    fn expected(&self, scenario: &Scenario) -> Shares {
        if self.replica.is_none() && self.replicas_of.is_empty() {
            return Vec::new();
        }
        let given =
            |service: &str| self.replicas_of.iter().find(|(name, _)| name == service).map(|(_, share)| *share);
        scenario.expected_availability(|service| given(service).or(self.replica).unwrap_or(1.0))
    }
}

/// The share of its callers' requests that each service has answered in a run.
fn measured(scenario: &Scenario) -> Result<Shares, CommandError> {
    let run = scenario.run(RunOptions { seed: scenario.seed, keep_trace: false });
    let run = run.map_err(|error| CommandError::usage(format!("error: {error}")))?;
    let share = |figure: &Figure| match (figure.name, &figure.subject, figure.quantity) {
        ("availability", Subject::Service(service), Quantity::Share(ppb)) => {
            Some((service.clone(), "requests", ppb as f64 / 1e9))
        }
        _ => None,
    };
    Ok(run.figures.iter().filter_map(share).collect())
}

fn percent(share: f64) -> String {
    let text = format!("{:.5}", share * 100.0);
    format!("{}%", text.trim_end_matches('0').trim_end_matches('.'))
}

/// Groups calls by a key. Returns the first call of each group with the size of the group, in the order of the calls.
fn grouped<'t, K: PartialEq>(
    calls: impl Iterator<Item = &'t Connection>,
    key: impl Fn(&'t Connection) -> K,
) -> Vec<(&'t Connection, usize)> {
    let groups = calls.groups(|one, other| key(one) == key(other));
    groups.iter().map(|group| (group[0], group.len())).collect()
}

fn edge(call: &Connection) -> (&str, &str) {
    (&call.from, &call.to)
}

fn human(topology: &Topology, expected: &Shares, measured: &Shares) -> String {
    let mut text = "calls:\n".to_owned();
    let width = topology.members.iter().map(|place| place.name.chars().count()).max().unwrap_or_default();
    for (call, count) in grouped(topology.calls.iter(), |call| (edge(call), call.attempts, call.longest)) {
        let places = if count == 1 { String::new() } else { format!("{count} calls, each ") };
        let attempts =
            if call.attempts == 1 { "1 attempt".to_owned() } else { format!("up to {} attempts", call.attempts) };
        let longest = call.longest.map_or_else(|| "no timeout of its own".to_owned(), |span| format!("up to {span}"));
        let refused = if call.is_refused { ", refused: it is not among the \"callers\"" } else { "" };
        let _ =
            writeln!(text, "  {:<width$} -> {:<width$}  {places}{attempts}, {longest}{refused}", call.from, call.to);
    }
    let mut section = |title: &str, lines: Vec<String>| {
        if !lines.is_empty() {
            let _ = write!(text, "\n{title}:\n  {}\n", lines.join("\n  "));
        }
    };
    let points = |points: &[SinglePoint]| {
        points.iter().map(|point| format!("{}: needed for {}", point.name, point.needed_for.join(", "))).collect()
    };
    section("single points of failure", points(&topology.single_points));
    section("services that clients cannot do without", points(&topology.indispensable));
    section("cycles", topology.circles.iter().map(|circle| circle.join(", ")).collect());
    let late = topology.late.iter().map(|late| {
        format!(
            "{} waits for {} up to {}, but {} only {}",
            late.from, late.to, late.longest, late.client, late.patience
        )
    });
    section("calls that may take longer than their callers wait", late.collect());
    let multiplied = topology.multiplied.iter();
    let multiplied =
        multiplied.map(|it| format!("{}: up to {} requests for one operation", it.path.join(" -> "), it.requests));
    section("retries and repetitions that multiply", multiplied.collect());
    section(
        "calls between teams",
        grouped(topology.between_teams(), edge)
            .iter()
            .map(|(call, _)| format!("{} -> {}", call.from, call.to))
            .collect(),
    );
    let has_callers = topology.members.iter().any(|place| place.callers.is_some());
    let services = topology.members.iter().filter(|place| has_callers && place.replicas.is_some());
    let reach = services.map(|place| match topology.reach_of(&place.name).as_slice() {
        [] => format!("{}: nothing else", place.name),
        reached => format!("{}: {}", place.name, reached.join(", ")),
    });
    section("services within reach of a compromised one", reach.collect());
    let line = |(name, kind, share): &(String, &str, f64)| format!("{kind} of {name}: {}", percent(*share));
    section("expected availability", expected.iter().map(line).collect());
    let line = |(name, _, share): &(String, &str, f64)| format!("{name}: {}", percent(*share));
    section("share of the requests that were answered in a run", measured.iter().map(line).collect());
    text
}

fn document(topology: &Topology, expected: &Shares, measured: &Shares) -> Json {
    let nanos = |span: Option<partita_kernel::Span>| span.map(partita_kernel::Span::as_nanos);
    let members: Vec<Json> = topology
        .members
        .iter()
        .map(|place| json!({ "name": place.name, "replicas": place.replicas, "team": place.team, "callers": place.callers }))
        .collect();
    let calls: Vec<Json> = topology
        .calls
        .iter()
        .map(|call| {
            json!({ "from": call.from, "to": call.to, "attempts": call.attempts, "longest_ns": nanos(call.longest), "refused": call.is_refused })
        })
        .collect();
    let points = |points: &[SinglePoint]| -> Vec<Json> {
        points.iter().map(|point| json!({ "name": point.name, "needed_for": point.needed_for })).collect()
    };
    let late: Vec<Json> = topology
        .late
        .iter()
        .map(|late| {
            let (longest, patience) = (late.longest.as_nanos(), late.patience.as_nanos());
            json!({ "from": late.from, "to": late.to, "longest_ns": longest, "client": late.client, "patience_ns": patience })
        })
        .collect();
    let multiplied: Vec<Json> =
        topology.multiplied.iter().map(|it| json!({ "path": it.path, "requests": it.requests })).collect();
    let shares = |shares: &Shares| -> Vec<Json> {
        shares.iter().map(|(name, kind, share)| json!({ "name": name, "of": kind, "share": share })).collect()
    };
    let between: Vec<Json> = topology.between_teams().map(|call| json!([call.from, call.to])).collect();
    json!({
        "members": members,
        "calls": calls,
        "single_points_of_failure": points(&topology.single_points),
        "indispensable": points(&topology.indispensable),
        "circles": topology.circles,
        "late_calls": late,
        "multiplied": multiplied,
        "between_teams": between,
        "expected_availability": shares(expected),
        "measured_availability": shares(measured),
    })
}

fn dot(topology: &Topology) -> String {
    let mut text = "digraph {\n".to_owned();
    for place in &topology.members {
        let shape = if place.replicas.is_some() { "box" } else { "ellipse" };
        let replicas = place
            .replicas
            .filter(|&replicas| replicas > 1)
            .map_or(String::new(), |replicas| format!(" x {replicas}"));
        let _ = writeln!(text, "  \"{0}\" [shape={shape}, label=\"{0}{replicas}\"];", place.name);
    }
    for (call, _) in grouped(topology.calls.iter(), edge) {
        let _ = writeln!(text, "  \"{}\" -> \"{}\";", call.from, call.to);
    }
    text + "}\n"
}
