//! The steps of a story that happen inside the system: the notes of nodes, and the calls between services.

use std::collections::BTreeMap;

use crate::host::{Exchange, NodeId, NotDone, Reply, Tag, Value};
use crate::kernel::{Arrange, Time};
use crate::scenario::Run;

use super::visible::visible;

/// The largest number of these steps in one story.
const MOST: usize = 60;

/// The longest note that a story shows in full, in characters.
const LONGEST_NOTE: usize = 200;

/// Returns the steps in chronological order, and the number of those that were left out. If there are too many, a node's repeated
/// notes become one step. If that is not enough, it keeps the steps that lead up to `climax`, and fills any remaining room with the next
/// ones. It finds none unless the run kept its trace.
pub(super) fn protocol_steps(run: &Run, climax: Time) -> (Vec<(Time, String)>, usize) {
    let mut steps = notes(run, false);
    if steps.len() + calls(run).count() > MOST {
        steps = notes(run, true);
    }
    steps.extend(calls(run));
    steps.arrange_by_key(|&(at, _)| at);
    let left_out = steps.len().saturating_sub(MOST);
    let first = steps.partition_point(|&(at, _)| at <= climax).saturating_sub(MOST);
    (steps.into_iter().skip(first).take(MOST).collect(), left_out)
}

/// A note that a node has made one or more times in a row.
struct RepeatedNote<'a> {
    node: NodeId,
    text: &'a str,
    first: Time,
    last: Time,
    times: usize,
}

fn notes(run: &Run, merges_repeats: bool) -> Vec<(Time, String)> {
    let (mut notes, mut latest) = (Vec::<RepeatedNote<'_>>::new(), BTreeMap::<NodeId, usize>::new());
    for record in run.trace.records() {
        let (node, at) = (NodeId(record.fact.a), record.fact.time);
        match Tag::from_number(record.fact.tag) {
            // After a restart, the same note is not a repetition.
            Some(Tag::Start) => _ = latest.remove(&node),
            Some(Tag::Note) => {
                let text = run.trace.label(record.label);
                if let Some(note) = latest
                    .get(&node)
                    .map(|&index| &mut notes[index])
                    .filter(|note| merges_repeats && note.text == text)
                {
                    (note.last, note.times) = (at, note.times + 1);
                } else {
                    latest.insert(node, notes.len());
                    notes.push(RepeatedNote { node, text, first: at, last: at, times: 1 });
                }
            }
            _ => {}
        }
    }
    let step = |RepeatedNote { node, text, first, last, times }| {
        let repeats = if times > 1 { format!(" ({times} times, the last at {last})") } else { String::new() };
        (first, format!("{} notes: {}{repeats}", run.name(node), one_line(text)))
    };
    notes.into_iter().map(step).collect()
}

/// Returns a user's text as one line of limited length.
fn one_line(text: &str) -> String {
    let mut line: String = text.chars().take(LONGEST_NOTE).map(|c| if c == '\n' { ' ' } else { c }).collect();
    if text.chars().nth(LONGEST_NOTE).is_some() {
        line.push_str("...");
    }
    visible(&line).into_owned()
}

/// Returns the calls of replicas, except for the polls and acknowledgements of workers.
fn calls(run: &Run) -> impl Iterator<Item = (Time, String)> {
    let is_replica = |node: NodeId| run.homes.get(node.0 as usize).is_some_and(|home| home.service.is_some());
    let calls = run.exchanges.iter().filter(move |call| is_replica(call.caller) && !call.asked.0.is_of_worker());
    calls.map(|call| {
        let (caller, callee) = (run.name(call.caller), run.name(call.callee));
        (call.made, format!("{caller} calls {callee}: {}, {}", call.asked.0, outcome(call)))
    })
}

fn outcome(call: &Exchange) -> String {
    let Some((ended, result)) = &call.ended else { return "and gets no answer".to_owned() };
    let after = ended.since(call.made);
    match result {
        Ok(Reply::Ok(value)) if call.asked.0.is_read() => format!("and reads {} after {after}", value.in_brief()),
        Ok(Reply::Ok(Value::Nil)) => format!("and is acknowledged after {after}"),
        Ok(Reply::Ok(value)) => format!("and gets {} after {after}", value.in_brief()),
        Ok(Reply::No(value)) => format!("and is answered no after {after}: {}", value.in_brief()),
        Ok(Reply::Degraded(value)) => format!("and gets the degraded answer {} after {after}", value.in_brief()),
        Ok(Reply::NotDone(NotDone::Redirect(_))) => format!("and is redirected after {after}"),
        Ok(Reply::NotDone(_)) => format!("and is rejected without effect after {after}"),
        Ok(Reply::Unknown(reason)) => format!("and ends with an unknown outcome after {after}: {}", one_line(reason)),
        Ok(_) => format!("and is answered after {after}"),
        Err(error) if error.certainly_not_done() => format!("and fails after {after}: {error}"),
        Err(error) => format!("and ends with an unknown outcome after {after}: {error}"),
    }
}
