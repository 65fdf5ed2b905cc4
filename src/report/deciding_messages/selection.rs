//! The choice of the messages of a story. Even a shrunk run has hundreds, and most of them are heartbeats.

use std::collections::{BTreeMap, BTreeSet};

use crate::audience::has_processes;
use crate::protocol_steps::{climax, first_stimulus};
use partita_check::{Class, LEADER};
use partita_host::Tag;
use partita_kernel::{Arrange, Time};
use partita_load::Outcome;
use partita_scenario::{Check, Run};

use super::messages::{Messages, PeerMessage};

/// A story shows at most this many sendings. A broadcast is one.
const MOST_SENDINGS: usize = 48;
const MOST_SENDINGS_OF_PROCESSES: usize = 24;

/// The messages that are followed back from an answer, and from an election or the end of a recovery.
const CAUSES_OF_ANSWER: usize = 6;
const CAUSES_OF_ROLE: usize = 2;

/// A form of message with more distinct sendings than this is routine.
const RARE: usize = 16;

/// A segment that crosses a link more often than this with the same label is a heartbeat, or its answer.
const MOST_EQUAL_SEGMENTS: usize = 3;

/// The operations of a witness whose answers are followed back.
const MOST_ANSWERS: usize = 4;

/// The last messages of a system that is stuck.
const LAST_MESSAGES: usize = 6;

/// Returns the records of the messages that explain a refuted check, which was decided by `horizon`.
pub(super) fn select(messages: &Messages<'_>, check: &Check, horizon: Time) -> BTreeSet<usize> {
    let run = messages.run;
    let room = if has_processes(run) { MOST_SENDINGS_OF_PROCESSES } else { MOST_SENDINGS };
    let mut selection = Selection { horizon, room, sendings: BTreeSet::new() };

    // In an application, the calls between the services tell the story.
    let is_direct = |message: &&PeerMessage<'_>| {
        if has_processes(run) {
            is_telling_segment(messages, message)
        } else {
            messages.is_of_judged_service(message)
        }
    };
    selection.take(messages.all().filter(|message| message.is_named_by_fault));
    for record in decisive_records(run, check) {
        let causes = messages.causes_of(record, CAUSES_OF_ANSWER);
        selection.take(causes.into_iter().filter(is_direct));
    }

    let begin = first_stimulus(run).unwrap_or(Time::ZERO);
    let relevant: Vec<_> = messages.all().filter(is_direct).filter(|it| (begin..=horizon).contains(&it.at)).collect();
    if check.verdict.class() == Some(Class::Liveness) {
        let last = first_of_each(relevant.iter().rev().copied(), |it| (it.from, it.form()));
        selection.take(last.into_iter().take(LAST_MESSAGES));
    }

    for record in changes_of_role(run).rev().filter(|&record| run.trace.records()[record].fact.time > begin) {
        selection.take(messages.causes_of(record, CAUSES_OF_ROLE).into_iter().filter(is_direct));
    }

    // Each attempt to connect has a connection of its own, so a long silence has no rare form.
    let segments = relevant.iter().copied().filter(|message| message.is_segment()).collect();
    selection.take(without_repeated_losses(segments).into_iter().filter(|it| it.is_lost).rev().take(LAST_MESSAGES));

    selection.take(rare_forms(&without_heartbeats(&relevant)).into_iter().flatten());
    selection.take(first_after_silence(&relevant).into_iter().rev());

    let chosen = messages.all().filter(|it| it.at <= horizon && selection.sendings.contains(&it.sending()));
    chosen.map(|message| message.record).collect()
}

/// Real servers exchange far too many segments, and their logs tell what the replicas of one service do between the operations. But the
/// calls of a worker may matter at any time before the final reads.
fn is_telling_segment(messages: &Messages<'_>, message: &PeerMessage<'_>) -> bool {
    let is_notable = message.has_words() || message.is_lost || message.kind == "tcp_reset";
    let is_call = !messages.is_within_service(message) && message.at < start_of_final_reads(messages.run);
    is_notable && (is_call || is_during_operation(messages.run, message.at))
}

fn start_of_final_reads(run: &Run) -> Time {
    run.history().operations.get(run.load_operations().len()).map_or(Time::MAX, |read| read.invoked)
}

/// Whether an operation of the load may be at work. One with an unknown outcome may be so until the final reads.
fn is_during_operation(run: &Run, at: Time) -> bool {
    let final_reads = start_of_final_reads(run);
    run.load_operations().iter().any(|operation| {
        let end = if matches!(operation.outcome, Outcome::Info(_)) { final_reads } else { operation.completed };
        (operation.invoked..=end).contains(&at)
    })
}

struct Selection<'a> {
    horizon: Time,
    room: usize,
    sendings: BTreeSet<(usize, &'a str)>,
}

impl<'a> Selection<'a> {
    /// Adds messages with the other copies of their broadcasts, while there is room.
    fn take(&mut self, messages: impl IntoIterator<Item = &'a PeerMessage<'a>>) {
        for message in messages {
            if message.at <= self.horizon && self.sendings.len() < self.room {
                self.sendings.insert(message.sending());
            }
        }
    }
}

/// Returns the last answers in the witness of a check, each as its record and its operation.
pub(super) fn answers(run: &Run, check: &Check) -> impl Iterator<Item = (usize, usize)> {
    let last_call = |&operation: &usize| Some((run.recording.calls.get(operation)?.last()?.number(), operation));
    let operations: BTreeMap<_, _> = check.operations.iter().filter_map(last_call).collect();

    let records = run.trace.records().iter().enumerate().rev();
    let all = records.filter(|(_, record)| Tag::from_number(record.fact.tag) == Some(Tag::Answer));
    all.filter_map(move |(number, record)| Some((number, *operations.get(&record.fact.c)?))).take(MOST_ANSWERS)
}

/// Returns the records at the instant of a broken invariant or a panic, and those of the answers in the witness.
fn decisive_records(run: &Run, check: &Check) -> Vec<usize> {
    let records = run.trace.records();
    let violation = climax(run);
    let at_violation = (0..records.len()).filter(|&number| Some(records[number].fact.time) == violation);
    at_violation.take(MOST_ANSWERS).chain(answers(run, check).map(|(record, _)| record)).collect()
}

/// Returns the records in which a replica becomes the leader, or begins to serve.
fn changes_of_role(run: &Run) -> impl DoubleEndedIterator<Item = usize> {
    let records = run.trace.records().iter().enumerate();
    records.filter_map(|(number, record)| match Tag::from_number(record.fact.tag)? {
        Tag::Role if run.trace.label(record.label) == LEADER => Some(number),
        Tag::Ready => Some(number),
        _ => None,
    })
}

/// A replica that is cut off goes on sending. Its first loss on each link says enough.
fn without_repeated_losses<'a>(mut messages: Vec<&'a PeerMessage<'a>>) -> Vec<&'a PeerMessage<'a>> {
    let mut was_lost = BTreeMap::new();
    messages.retain(|it| was_lost.insert((it.from, it.to), it.is_lost) != Some(true) || !it.is_lost);
    messages
}

/// Returns the first message in each direction that gets through after two replicas have lost one. Other routine is no news.
fn first_after_silence<'a>(messages: &[&'a PeerMessage<'a>]) -> Vec<&'a PeerMessage<'a>> {
    let mut silent = BTreeSet::new();
    let mut unanswered = BTreeSet::new();
    let mut first = Vec::new();

    for &message in messages {
        let link = (message.from, message.to);
        if message.is_lost {
            silent.insert(link);
        } else if silent.remove(&link) {
            unanswered.insert((message.to, message.from));
            first.push(message);
        } else if unanswered.remove(&link) {
            first.push(message);
        }
    }
    first
}

/// Keeps only the first of each series of equal segments. Their forms are too few to tell routine from news.
fn without_heartbeats<'a>(messages: &[&'a PeerMessage<'a>]) -> Vec<&'a PeerMessage<'a>> {
    let key = |message: &PeerMessage<'a>| (message.from, message.to, message.content, message.is_lost);
    let mut series = BTreeMap::<_, Vec<usize>>::new();
    for segment in messages.iter().filter(|message| message.is_segment()) {
        series.entry(key(segment)).or_default().push(segment.record);
    }

    let is_news = |message: &&PeerMessage<'a>| {
        series.get(&key(message)).is_none_or(|all| all.len() <= MOST_EQUAL_SEGMENTS || all[0] == message.record)
    };
    messages.iter().copied().filter(is_news).collect()
}

/// Returns the messages of each rare form, the rarest first. A form is also rare if most of its messages only repeat earlier ones.
fn rare_forms<'a>(messages: &[&'a PeerMessage<'a>]) -> Vec<Vec<&'a PeerMessage<'a>>> {
    let mut forms = BTreeMap::<_, Vec<_>>::new();
    messages.iter().for_each(|&message| forms.entry(message.form()).or_default().push(message));
    let sendings = |form: &[&PeerMessage<'_>]| form.iter().map(|it| it.sending()).collect::<BTreeSet<_>>().len();

    let mut rare = Vec::new();
    for mut form in forms.into_values() {
        if sendings(&form) > RARE {
            form = first_of_each(form.into_iter(), |it| (it.from, it.to, it.content, it.is_lost));
        }
        if sendings(&form) <= RARE {
            rare.push(without_repeated_losses(form));
        }
    }
    rare.arrange_by_key(|form| sendings(form));
    rare
}

fn first_of_each<'a, K: Ord>(
    messages: impl Iterator<Item = &'a PeerMessage<'a>>,
    key: impl Fn(&'a PeerMessage<'a>) -> K,
) -> Vec<&'a PeerMessage<'a>> {
    let mut seen = BTreeSet::new();
    messages.filter(|message| seen.insert(key(message))).collect()
}
