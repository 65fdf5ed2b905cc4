//! The targets and the effects of a fault in words, from its entry in the resolved scenario.

use serde_json::Value;

use partita_fault::FaultReport;
use partita_host::SentMessage;
use partita_kernel::{Span, Time};
use partita_scenario::Run;

use super::visible::visible;

/// The settings that say when and where a fault acts, or that do not change what it does to a system.
const UNSAID: [&str; 11] =
    ["at", "for", "where", "links", "groups", "from", "to", "steps", "note", "every", "length"];

/// Returns the settings of a fault in the resolved scenario, or null.
pub(super) fn settings<'a>(run: &'a Run, fault: &FaultReport) -> &'a Value {
    let mut entries = run.resolved["faults"].as_array().into_iter().flatten();
    entries.find(|entry| entry["id"] == *fault.id).map_or(&Value::Null, |entry| &entry[fault.kind])
}

/// Describes the fault of a single message, as in `append 2 from store-0 to store-1 is lost`; `None` for other faults.
pub(super) fn fate_of_message(run: &Run, fault: &FaultReport) -> Option<String> {
    let settings = (fault.kind == "message").then(|| settings(run, fault))?;
    let deed = match (settings["delay"].as_str(), settings["duplicate"].as_str()) {
        (Some(delay), _) => format!("takes {delay} longer"),
        (_, Some(after)) => format!("arrives again after {after}"),
        _ => "is lost".to_owned(),
    };

    let [kind, from, to] = ["kind", "from", "to"].map(|field| settings[field].as_str().unwrap_or("message"));
    Some(format!("{} {} from {from} to {to} {deed}", visible(kind), settings["nth"].as_u64()?))
}

/// Returns the messages that the faults of single messages have met, if the run has kept its trace.
pub(super) fn named_messages(run: &Run) -> impl Iterator<Item = &SentMessage> {
    run.faults.iter().filter(|fault| fault.kind == "message").filter_map(|fault| {
        let settings = settings(run, fault);
        run.records.messages.iter().find(|sent| {
            Some(sent.at) == fault.start
                && settings["from"] == run.name(sent.from)
                && settings["to"] == run.name(sent.to)
                && settings["kind"].as_str().is_none_or(|kind| kind == sent.kind && settings["nth"] == sent.nth)
        })
    })
}

/// Returns the targets of a fault: the sides of a partition, links with their direction, a message with its fate, or nodes.
pub(super) fn targets(run: &Run, fault: &FaultReport) -> String {
    sides_or_links(run, fault).unwrap_or_else(|| list(&nodes(run, fault)))
}

/// As [`targets`], with every node of a fault on nodes.
pub(super) fn all_targets(run: &Run, fault: &FaultReport) -> String {
    let nodes = nodes(run, fault);
    sides_or_links(run, fault).unwrap_or_else(|| if nodes.is_empty() { list(&nodes) } else { nodes.join(", ") })
}

fn nodes<'a>(run: &'a Run, fault: &FaultReport) -> Vec<&'a str> {
    fault.targets.iter().map(|&node| run.name(node)).collect()
}

/// Returns `None` if the nodes say it all, as for the links among some replicas.
fn sides_or_links(run: &Run, fault: &FaultReport) -> Option<String> {
    if fault.kind == "message" {
        return fate_of_message(run, fault);
    }

    let settings = settings(run, fault);
    let sides: Option<Vec<_>> = settings["groups"].as_array().and_then(|groups| groups.iter().map(names).collect());
    let pairs = settings["links"].as_array().map_or(std::slice::from_ref(settings), Vec::as_slice);
    let links: Option<Vec<_>> = pairs.iter().map(|pair| Some((names(&pair["from"])?, names(&pair["to"])?))).collect();

    if let Some(sides) = sides.filter(|sides| sides.len() > 1) {
        return Some(sides.iter().map(|side| list(side)).collect::<Vec<_>>().join(" | "));
    }
    let links =
        links.filter(|links| links.iter().any(|(from, to)| from != to && !from.is_empty() && !to.is_empty()))?;
    Some(links_in_words(fault, &links))
}

fn names(side: &Value) -> Option<Vec<&str>> {
    side.as_array()?.iter().map(Value::as_str).collect()
}

fn list(names: &[&str]) -> String {
    match names.len() {
        0 => "no node".to_owned(),
        1..=6 => names.join(", "),
        more => format!("{} and {} others", names[..4].join(", "), more - 4),
    }
}

/// Lists one end of some links. A single node at the other end has no link to itself.
fn end(own: &[&str], other: &[&str]) -> String {
    let names: Vec<_> = own.iter().copied().filter(|&name| other != [name] || own.len() == 1).collect();
    list(&names)
}

fn links_in_words(fault: &FaultReport, links: &[(Vec<&str>, Vec<&str>)]) -> String {
    const LISTED: usize = 6;

    if let [(one, other), back] = links
        && (other, one) == (&back.0, &back.1)
    {
        let rest: Vec<_> = other.iter().copied().filter(|name| !one.contains(name)).collect();
        return match fault.kind {
            "partition" if !rest.is_empty() => format!("{} | {}", list(one), list(&rest)),
            _ => format!("the links between {} and {}", end(one, other), end(other, one)),
        };
    }

    let each = links.iter().take(LISTED).map(|(from, to)| format!("from {} to {}", end(from, to), end(to, from)));
    let more = if links.len() > LISTED { "; and others" } else { "" };
    format!("the links {}{more}", each.collect::<Vec<_>>().join("; "))
}

/// Returns the settings that say what a fault does, such as ` (share 30%, add 20ms)`, or nothing.
pub(super) fn strength(settings: &Value) -> String {
    let fields = settings.as_object().into_iter().flatten().filter(|(name, _)| !UNSAID.contains(&name.as_str()));
    let phrases = fields.filter_map(|(name, value)| match value {
        Value::Bool(is_set) if name != "on" => is_set.then(|| name.clone()),
        _ if *value == "0s"
            || value.as_f64() == Some(1.0) && ["factor", "share"].contains(&name.as_str())
            || *value == "100%" =>
        {
            None
        }
        _ if name == "cut" => (*value == "send").then(|| "messages under way still arrive".to_owned()),
        Value::String(text) => Some(format!("{name} {text}")),
        Value::Object(_) => value["exponential"]["mean"].as_str().map(|mean| format!("{name} about {mean}")),
        _ => Some(format!("{name} {value}")),
    });

    let phrases: Vec<_> = phrases.collect();
    if phrases.is_empty() { String::new() } else { format!(" ({})", phrases.join(", ")) }
}

/// Returns the turns of a fault with a timetable that began before it ended: the time, the node and the length of each.
pub(super) fn turns<'a>(run: &'a Run, fault: &FaultReport) -> Vec<(Time, &'a str, Span)> {
    let Some(start) = fault.start else { return Vec::new() };
    let length = fault.end.unwrap_or(run.simulated).since(start);

    let turns = run.turns.get(&fault.id).into_iter().flatten().filter(|turn| turn.from <= length);
    turns.map(|turn| (start + turn.from, run.name(turn.node), turn.until.min(length) - turn.from)).collect()
}
