//! The steps of a story that happen inside the system: the notes and remarks of nodes, and the calls between services.

use std::collections::BTreeMap;

use partita_host::{Exchange, NodeId, NotDone, RemarkKind, Reply, Tag, Value};
use partita_kernel::{Arrange, Time};
use partita_scenario::Run;

use super::visible::visible;

/// The largest number of notes and calls in one story, and that of remarks.
const MOST: usize = 60;
const MOST_REMARKS: usize = 30;

/// More of the minor remarks, such as the log of an election, would bury the other steps.
const MOST_MINOR_REMARKS: usize = 10;

/// Remarks after the climax are mostly those of background tasks.
const LATE_REMARKS: usize = 2;

/// More equal remarks of one node than this are one step.
const MOST_REPEATS: usize = 3;

/// So are more stalls and preemptions than this. They are then the background of the run, and not the few that make a race.
const MOST_REORDERINGS: usize = 12;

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
    steps.arrange_by_key(|step| step.at);

    let (major, minor): (Vec<_>, Vec<_>) = remarks(run, climax).into_iter().partition(|(is_major, _)| *is_major);
    let total = steps.len() + major.len() + minor.len();
    let major = around(major.into_iter().map(|(_, step)| step).collect(), climax, MOST_REMARKS);
    let room = MOST_MINOR_REMARKS.min(MOST_REMARKS - major.len());
    let minor = around(minor.into_iter().map(|(_, step)| step).collect(), climax, room);
    let mut shown: Vec<_> = [around(steps, climax, MOST), major, minor].into_iter().flatten().collect();
    shown.arrange_by_key(|step| (step.at, step.order));

    let left_out = total - shown.len();
    (shown.into_iter().map(|step| (step.at, step.says)).collect(), left_out)
}

/// Returns the instant at which the run failed, if it ended early or has violated an invariant.
pub(super) fn climax(run: &Run) -> Option<Time> {
    run.ended_early.as_ref().map(|_| run.simulated).or(run.facts.first_violation)
}

struct InnerStep {
    at: Time,
    /// The order within an instant: by the number of earlier records, and then by the number of a remark.
    order: (usize, usize),
    says: String,
}

/// Returns the last `most` steps up to the climax, and fills any remaining room with the next ones.
fn around(steps: Vec<InnerStep>, climax: Time, most: usize) -> Vec<InnerStep> {
    let first = steps.partition_point(|step| step.at <= climax).saturating_sub(most);
    steps.into_iter().skip(first).take(most).collect()
}

/// Returns the remarks from the end of the start-up until just after the climax, each with whether it is major.
fn remarks(run: &Run, climax: Time) -> Vec<(bool, InnerStep)> {
    let all = &run.records.remarks;
    let end = all.partition_point(|remark| remark.at <= climax) + LATE_REMARKS;
    let start_up = first_stimulus(run).filter(|&first| first < climax);
    let mut relevant: Vec<_> = all.iter().enumerate().take(end).collect();
    relevant.retain(|(_, remark)| remark.kind != RemarkKind::Log || Some(remark.at) > start_up);

    let mut series = BTreeMap::<_, Vec<_>>::new();
    for (number, remark) in relevant {
        let text = if remark.kind == RemarkKind::Reordering { None } else { Some(&remark.predicate) };
        series.entry((remark.node, text)).or_default().push((number, remark));
    }

    let mut steps = Vec::new();
    for ((node, text), remarks) in series {
        let is_folded = remarks.len() > if text.is_some() { MOST_REPEATS } else { MOST_REORDERINGS };
        let times = format!("{} times until {}", remarks.len(), remarks[remarks.len() - 1].1.at);

        for &(number, remark) in if is_folded { &remarks[..1] } else { &remarks[..] } {
            let says = match text {
                _ if !is_folded => format!("{} {}", run.name(node), one_line(&remark.predicate)),
                Some(text) => format!("{} {} ({times})", run.name(node), one_line(text)),
                None => format!("{} stalls or preempts a task {times}", run.name(node)),
            };
            let step = InnerStep { at: remark.at, order: (remark.records_before, number), says };
            steps.push((matches!(remark.kind, RemarkKind::Major | RemarkKind::Reordering), step));
        }
    }
    steps.arrange_by_key(|(_, step)| step.order);
    steps
}

/// Returns the start of the first operation or fault. Until then, the system only starts up.
pub(super) fn first_stimulus(run: &Run) -> Option<Time> {
    let starts = run.history().operations.iter().map(|operation| operation.invoked);
    starts.chain(run.faults.iter().filter_map(|fault| fault.start)).min()
}

/// A note that a node has made one or more times in a row.
struct RepeatedNote<'a> {
    node: NodeId,
    text: &'a str,
    first_record: usize,
    first: Time,
    last: Time,
    times: usize,
}

fn notes(run: &Run, merges_repeats: bool) -> Vec<InnerStep> {
    let (mut notes, mut latest) = (Vec::<RepeatedNote<'_>>::new(), BTreeMap::<NodeId, usize>::new());
    for (number, record) in run.trace.records().iter().enumerate() {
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
                    notes.push(RepeatedNote { node, text, first_record: number, first: at, last: at, times: 1 });
                }
            }
            _ => {}
        }
    }
    let step = |RepeatedNote { node, text, first_record, first, last, times }| {
        let repeats = if times > 1 { format!(" ({times} times, the last at {last})") } else { String::new() };
        let says = format!("{} notes: {}{repeats}", run.name(node), one_line(text));
        InnerStep { at: first, order: (first_record, usize::MAX), says }
    };
    notes.into_iter().map(step).collect()
}

/// Returns a user's text as one line of limited length.
pub(super) fn one_line(text: &str) -> String {
    let mut line: String = text.chars().take(LONGEST_NOTE).map(|c| if c == '\n' { ' ' } else { c }).collect();
    if text.chars().nth(LONGEST_NOTE).is_some() {
        line.push_str("...");
    }
    visible(&line).into_owned()
}

/// Returns the calls of replicas, except for the polls and acknowledgements of workers.
fn calls(run: &Run) -> impl Iterator<Item = InnerStep> {
    let is_replica = |node: NodeId| run.homes.get(node.0 as usize).is_some_and(|home| home.service.is_some());
    let calls =
        run.records.exchanges.iter().filter(move |call| is_replica(call.caller) && !call.asked.0.is_of_worker());
    calls.map(|call| {
        let (caller, callee) = (run.name(call.caller), run.name(call.callee));
        let says = format!("{caller} calls {callee}: {}, {}", call.asked.0, outcome(call));
        InnerStep { at: call.made, order: (usize::MAX, 0), says }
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
