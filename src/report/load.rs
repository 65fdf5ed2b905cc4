//! The load of replicas, as JSON and as lines of text.

use std::fmt::Write as _;

use serde_json::{Value, json};

use partita_check::{Quantity, Subject};
use partita_host::{REFUSED_CONNECTIONS, ReplicaLoad};
use partita_kernel::Span;
use partita_scenario::Run;

use super::figures::{quantity, words};
use super::values::{integer, ratio};

/// The largest number of a service's replicas that get a line each.
const SHOWN: usize = 8;

fn service<'a>(run: &'a Run, load: &ReplicaLoad) -> &'a str {
    run.homes.get(load.node.0 as usize).and_then(|home| home.service.as_deref()).unwrap_or_default()
}

fn most_waiting(load: &ReplicaLoad) -> u64 {
    load.most_waiting.map_or(0, |(most, _)| most)
}

fn waited(load: &ReplicaLoad) -> Span {
    load.waited.map_or(Span::ZERO, |(longest, _)| longest)
}

/// The load of each replica of a run.
pub fn document(run: &Run) -> Vec<Value> {
    let replica = |load: &ReplicaLoad| {
        json!({
            "service": service(run, load),
            "node": run.name(load.node),
            "busy": load.busy_share().map(ratio),
            "most_waiting": integer(most_waiting(load)),
            "waited_ns": integer(waited(load).as_nanos()),
            "total_waiting_time_ns": integer(load.time_in_line.as_nanos()),
        })
    };
    run.facts.replica_loads.iter().map(replica).collect()
}

/// Writes the load of each service that had any, and of its replicas. If there are many replicas, only the busiest
/// are shown.
pub(super) fn lines(text: &mut String, run: &Run) {
    let mut head = "load";
    for replicas in run.facts.replica_loads.chunk_by(|one, other| service(run, one) == service(run, other)) {
        if replicas.iter().all(|load| load.busy.is_zero() && load.most_waiting.is_none()) {
            continue;
        }
        let name = service(run, &replicas[0]);
        let of = |figure| quantity(run, figure, &Subject::Service(name.to_owned()));
        let head = std::mem::take(&mut head);
        let _ = writeln!(text, "{head:<9} {name}: {}", summary(of("busy"), of("most_waiting"), of("waited")));
        let mut ran: Vec<_> =
            replicas.iter().filter(|load| replicas.len() > 1 && !load.core_time.is_zero()).collect();
        let hidden = ran.len().saturating_sub(SHOWN);
        ran.sort_unstable_by_key(|load| (std::cmp::Reverse((load.busy_share(), most_waiting(load))), load.node));
        ran.truncate(SHOWN);
        ran.sort_unstable_by_key(|load| load.node);
        for load in ran {
            let _ = writeln!(text, "            {}: {}", run.name(load.node), of_replica(load));
        }
        if hidden > 0 {
            let _ = writeln!(text, "            and {hidden} more, none of them busier");
        }
    }
    for figure in run.figures.iter().filter(|figure| figure.name == "most_connections") {
        let Subject::Service(name) = &figure.subject else { continue };
        let (most, refused) = (words(figure.quantity), words(quantity(run, REFUSED_CONNECTIONS, &figure.subject)));
        let head = std::mem::take(&mut head);
        let _ = writeln!(text, "{head:<9} connections of {name}: up to {most} at a replica, {refused} refused");
    }
    for figure in run.figures.iter().filter(|figure| figure.name == "ejections") {
        if let (Subject::Client(caller) | Subject::Service(caller), Quantity::Count(count @ 1..)) =
            (&figure.subject, figure.quantity)
        {
            let times = if count == 1 { "once".to_owned() } else { format!("{count} times") };
            let _ = writeln!(text, "{:<9} {caller} ejected a replica {times}", std::mem::take(&mut head));
        }
    }
}

/// A sentence that names the bottleneck, if the run had one.
pub(super) fn bottleneck(run: &Run) -> Option<String> {
    let load = run.bottleneck()?;
    let shard = super::shards::of_bottleneck(run, load.node).unwrap_or_default();
    Some(format!("The bottleneck of the whole run is {}: {}.{shard}", run.name(load.node), of_replica(load)))
}

fn of_replica(load: &ReplicaLoad) -> String {
    let busy = load.busy_share().map_or(Quantity::Nothing, Quantity::Share);
    summary(busy, Quantity::Count(most_waiting(load)), Quantity::Time(waited(load)))
}

fn summary(busy: Quantity, most: Quantity, waited: Quantity) -> String {
    // Truncate to a tenth of a percent, unless that would give zero.
    let busy = match busy {
        Quantity::Share(parts @ 1_000_000..) => words(Quantity::Share(parts / 1_000_000 * 1_000_000)),
        other => words(other),
    };
    match (most, waited) {
        (Quantity::Count(0), Quantity::Time(Span::ZERO)) => format!("{busy} busy, nothing waited"),
        (_, Quantity::Time(Span::ZERO)) => format!("{busy} busy, up to {} waiting", words(most)),
        _ => format!("{busy} busy, up to {} waiting, longest wait {}", words(most), words(waited)),
    }
}
