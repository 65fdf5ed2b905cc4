//! The messages in the story of a failure. Faults and operations say that a protocol went wrong, and its messages say how.

mod messages;
mod selection;

use std::collections::BTreeMap;

use crate::value_names::{ValueNames, request_name};
use partita_check::Class;
use partita_check::finding::Text;
use partita_host::NodeId;
use partita_kernel::{Arrange, Span, Time};
use partita_scenario::{Check, Run};

use super::protocol_steps::one_line;
use messages::{Messages, PeerMessage};

/// A message is late if it is this many times as old as the median one.
const LATE_FACTOR: u64 = 8;

/// One message, or several equal ones that follow each other.
pub(super) struct MessageLine {
    pub(super) at: Time,
    /// The record at which the line stands.
    pub(super) order: usize,
    /// The record of one of the messages.
    pub(super) record: usize,
    pub(super) says: String,
}

/// Returns the lines of messages and answers. No line spans one of the ascending `steps`. There are none unless the run has
/// kept its whole trace, and is refuted by a single violation.
pub(super) fn message_lines(run: &Run, steps: &[Time]) -> Vec<MessageLine> {
    let is_violation = matches!(run.verdict.class(), Some(Class::Safety | Class::Crash | Class::Liveness));
    let is_whole = run.trace.records().len() as u64 == run.digest().count();
    let Some(check) = run.checks.iter().find(|check| is_violation && is_whole && check.verdict == run.verdict) else {
        return Vec::new();
    };
    let messages = Messages::of(run);
    let selected = selection::select(&messages, check, horizon(run, check));

    let mut ages: Vec<_> = messages.all().filter(|it| !it.is_lost && it.from != it.to).map(|it| it.age).collect();
    ages.arrange();
    let late = ages.get(ages.len() / 2).map_or(Span::MAX, |median| median.times(LATE_FACTOR));

    let step_of = |message: &PeerMessage<'_>| steps.partition_point(|&step| step <= message.at);
    let mut groups: Vec<Vec<&PeerMessage<'_>>> = Vec::new();
    for message in messages.all().filter(|message| selected.contains(&message.record)) {
        let candidates = groups.iter().rev().take_while(|group| step_of(group[0]) == step_of(message));
        match place_among(candidates, message, late).and_then(|place| groups.iter_mut().nth_back(place)) {
            Some(group) => group.push(message),
            None => groups.push(vec![message]),
        }
    }

    let value_names = ValueNames::of(run);
    let mut lines = Vec::new();
    for (group, repeated_until) in without_repeated_segments(&groups, step_of) {
        let shown = group.iter().find(|it| !it.is_lost && it.from != it.to).unwrap_or(&group[0]);
        let repeats = repeated_until.map(|last| format!(", and more like it until {last}")).unwrap_or_default();
        let says = route(run, group, late) + ": " + &content(group[0], value_names) + &repeats;
        lines.push(MessageLine { at: group[0].at, order: group[0].record, record: shown.record, says });
    }

    if !selected.is_empty() {
        let answers = selection::answers(run, check);
        lines.extend(answers.filter_map(|(record, operation)| answer_line(run, record, operation)));
    }
    lines
}

/// Folds the similar segments on a link within one step, such as resends and heartbeats, into the first. Each remaining group comes
/// with the time of the last one that it stands for. The last segment that arrives stays, because the next step may follow from it.
fn without_repeated_segments<'g, 'm>(
    groups: &'g [Vec<&'m PeerMessage<'m>>],
    step_of: impl Fn(&PeerMessage<'_>) -> usize,
) -> impl Iterator<Item = (&'g [&'m PeerMessage<'m>], Option<Time>)> {
    let mut series = BTreeMap::<_, Vec<usize>>::new();
    for (place, group) in groups.iter().enumerate() {
        let first = group[0];
        if first.is_segment() && !first.is_named_by_fault {
            let form = if first.is_lost { None } else { Some(first.form()) };
            series.entry((step_of(first), first.from, first.to, form)).or_default().push(place);
        }
    }

    let mut kept: Vec<_> = groups.iter().map(|group| Some((group.as_slice(), None))).collect();
    for places in series.into_values() {
        let first = &groups[places[0]];
        let end = if first[0].is_lost { places.len() } else { places.len() - 1 };
        if end > 1 {
            kept[places[0]] = Some((first, Some(groups[places[end - 1]][0].at)));
            places[1..end].iter().for_each(|&place| kept[place] = None);
        }
    }
    kept.into_iter().flatten()
}

/// Marks the instant at which a replica has decided an answer. The messages that arrive while it travels have no part in it.
fn answer_line(run: &Run, record: usize, operation: usize) -> Option<MessageLine> {
    let records = run.trace.records();
    let order = records[record].cause? as usize;
    let operation = run.history().operations.get(operation).filter(|operation| operation.outcome.is_answered())?;

    let request = request_name(&run.history().id(operation));
    let says = format!("{} answers {request}", run.name(NodeId(records[record].fact.b)));
    Some(MessageLine { at: records[order].fact.time, order, record, says })
}

/// Returns the time after which no message can have contributed to the violation.
pub(super) fn horizon(run: &Run, check: &Check) -> Time {
    let witness = || check.operations.iter().filter_map(|&operation| run.history().operations.get(operation));
    let answers = || witness().filter(|operation| operation.outcome.is_answered());
    let has_wrong_answer = answers().any(|operation| operation.request.is_read());
    let last_answer = answers().map(|operation| operation.completed).max().filter(|_| has_wrong_answer);
    last_answer.or(run.facts.first_violation).unwrap_or(Time::MAX)
}

/// Returns the place of the group that a message joins, among the groups from the latest one backwards. A delivery never moves
/// before an event of its receiver, and a reply never before one of its sender, so each replica's events keep their order.
fn place_among<'a>(
    groups: impl Iterator<Item = &'a Vec<&'a PeerMessage<'a>>>,
    message: &PeerMessage<'_>,
    late: Span,
) -> Option<usize> {
    for (place, group) in groups.enumerate() {
        if fits_into(group, message, late) {
            return Some(place);
        }

        let concerns_receiver = group.iter().any(|it| !message.is_lost && [it.from, it.to].contains(&message.to));
        let may_be_cause = group.iter().any(|it| it.to == message.from && it.record <= message.cause);
        if concerns_receiver || may_be_cause {
            return None;
        }
    }
    None
}

/// Whether a message is another copy of the group's broadcast, or an equal reply to the same receiver. Replies share a line
/// only within an instant, because their order decides which of them form the quorum.
fn fits_into(group: &[&PeerMessage<'_>], message: &PeerMessage<'_>, late: Span) -> bool {
    let is_plain = |it: &PeerMessage<'_>| it.age <= late && !it.is_copy;
    let is_broadcast = group.iter().all(|it| it.sending() == message.sending() && it.to != message.to);
    let is_reply = group.iter().all(|it| {
        (it.to, it.at, it.content, it.is_lost) == (message.to, message.at, message.content, message.is_lost)
            && it.from != message.from
    });
    (is_broadcast || is_reply) && is_plain(group[0]) && is_plain(message) && message.at.since(group[0].at) <= late
}

/// Returns the start of a line, such as `store-0 -> store-1 (lost for store-2)`.
fn route(run: &Run, group: &[&PeerMessage<'_>], late: Span) -> String {
    let names = |mut nodes: Vec<NodeId>| {
        nodes.arrange();
        nodes.dedup();
        Text::list(nodes.iter().map(|&node| run.name(node)), nodes.len()).to_string()
    };
    let receivers = |is_lost: bool| group.iter().filter(|it| it.is_lost == is_lost).map(|it| it.to).collect();
    let reached: Vec<_> = receivers(false);
    let missed: Vec<_> = receivers(true);

    let first = group[0];
    let destination = match () {
        () if reached.is_empty() => format!("{} (lost)", names(missed)),
        () if !missed.is_empty() => format!("{} (lost for {})", names(reached), names(missed)),
        () if first.is_copy => format!("{} (a copy, sent {} earlier)", names(reached), first.age),
        () if first.age > late => format!("{} (sent {} earlier)", names(reached), first.age),
        () => names(reached),
    };
    format!("{} -> {destination}", names(group.iter().map(|it| it.from).collect()))
}

/// Returns the `Debug` text, after the kind if that adds something. Faults name a message by its kind.
fn content(message: &PeerMessage<'_>, names: ValueNames) -> String {
    let letters = |text: &str| text.chars().filter(|it| it.is_alphanumeric()).collect::<String>().to_lowercase();
    let shown = one_line(&names.print(message.content));
    let is_implied =
        message.kind == "message" || message.is_segment() || letters(&shown).contains(&letters(message.kind));
    if is_implied { shown } else { format!("{} {shown}", one_line(message.kind)) }
}
