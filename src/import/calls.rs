//! Pairing of events into calls: each invocation with its completion.
//!
//! A process runs one operation at a time, and none after an `info`. Three kinds of recording need special handling:
//!
//! - Only completions are recorded. Each operation is assumed to begin after the previous completion of its process.
//! - No event names its process. A completion is matched with an open invocation of the same function and a
//!   compatible value. If several match, the operation is assumed to begin with the earliest of them.
//! - A drain of a queue is recorded as its single dequeues, either with their own invocations (Jepsen's Disque test)
//!   or without (its RabbitMQ test). The completion of the drain itself means that the queue was empty.

use std::collections::BTreeMap;

use super::edn::{Edn, EdnForm};
use super::event::{EventStage, ImportedEvent, Process};
use super::flaw::Flaw;
use super::meaning::{DEQUEUE, DRAIN};
use super::times::EventTimes;
use super::words::in_brief;
use partita_kernel::Arrange;

/// An invocation and its completion, if there is one. Positions are indices of events in the file.
pub(super) struct ImportedCall {
    /// `None` if the file names no process; the call then gets its own.
    pub(super) process: Option<u64>,
    /// Distinguishes the call from the other calls of its process.
    pub(super) number: usize,
    /// The index of the earliest event at which the call may have begun.
    pub(super) from: usize,
    pub(super) asked: ImportedEvent,
    pub(super) end: Option<(usize, ImportedEvent)>,
}

/// All calls of a history, sorted by their start, with the times of their events.
pub(super) struct ImportedCalls {
    pub(super) calls: Vec<ImportedCall>,
    pub(super) clock: EventTimes,
    /// Notes on the assumptions made where the file lacks information.
    pub(super) notes: Vec<String>,
}

pub(super) const ONLY_ENDS: &str = "Only completions are recorded: each operation is assumed to begin after the previous completion of its \
     process.";
pub(super) const NO_PROCESS: &str = "No event has a process, so each operation has a process of its own.";

/// An invocation that has not completed yet.
struct OpenInvocation {
    number: usize,
    from: usize,
    asked: ImportedEvent,
}

impl OpenInvocation {
    fn ended(self, process: Option<u64>, end: Option<(usize, ImportedEvent)>) -> ImportedCall {
        let Self { number, from, asked } = self;
        ImportedCall { process, number, from, asked, end }
    }
}

/// The pairing state of one process.
#[derive(Default)]
struct ProcessState {
    open: Option<OpenInvocation>,
    /// A drain in progress whose dequeues are recorded one by one. Its next dequeue starts after `from`.
    drain: Option<OpenInvocation>,
    /// The index of the event that completed the process's last operation.
    last_end: usize,
    is_retired: bool,
}

impl ProcessState {
    fn begin(&mut self, process: u64, place: usize, event: ImportedEvent) -> Result<(), Flaw> {
        let function = event.function.as_str();
        let fault = |says: String| Err(Flaw::new(event.at, says));
        if self.is_retired {
            return fault(format!(
                "process {process} continues, although the outcome of its last operation is unknown"
            ));
        }
        match (&self.open, &self.drain) {
            (Some(open), None) if open.asked.function == DRAIN && function == DEQUEUE => {
                self.drain = self.open.take()
            }
            (Some(_), _) => {
                return fault(format!("process {process} invokes :{function} before its previous operation ended"));
            }
            // Some recordings repeat the drain's invocation between its dequeues.
            (None, Some(_)) if function == DRAIN => return Ok(()),
            (None, Some(_)) if function != DEQUEUE => {
                return fault(format!("process {process} invokes :{function} before its drain ended"));
            }
            (None, _) => {}
        }
        self.open = Some(OpenInvocation { number: place, from: place, asked: event });
        Ok(())
    }

    /// Returns the invocation that an event completes, or `None` if none is open.
    fn end(&mut self, process: u64, place: usize, event: &ImportedEvent) -> Result<Option<OpenInvocation>, Flaw> {
        let function = event.function.as_str();
        // An unknown outcome retires the process, except for a dequeue within a drain.
        self.is_retired |= event.stage == EventStage::Info && !(self.drain.is_some() && function == DEQUEUE);
        // After a failed dequeue, the drain may have found the queue empty at any time since that dequeue began.
        let drained_from = |from: usize| if event.stage == EventStage::Fail { from } else { place };
        let taking = |number: usize, drain: &OpenInvocation| {
            let asked = ImportedEvent { function: DEQUEUE.to_owned(), ..drain.asked.clone() };
            OpenInvocation { number, from: drain.from, asked }
        };
        let ended = match (self.open.take(), self.drain.take()) {
            (None, None) => return Ok(None),
            (Some(open), drain) if open.asked.function == function => {
                self.drain = drain.map(|drain| OpenInvocation { from: drained_from(open.from), ..drain });
                open
            }
            // The drain's first dequeue has no invocation of its own, so it uses the drain's.
            (Some(drain), None) if drain.asked.function == DRAIN && function == DEQUEUE => {
                let taking = taking(drain.number, &drain);
                self.drain = Some(OpenInvocation { from: drained_from(drain.from), ..drain });
                taking
            }
            (None, Some(drain)) if function == DEQUEUE => {
                let taking = taking(place, &drain);
                self.drain = Some(OpenInvocation { from: drained_from(drain.from), ..drain });
                taking
            }
            (None, Some(drain)) if function == DRAIN => OpenInvocation { number: place, ..drain },
            // The drain was abandoned during a dequeue.
            (Some(taking), Some(drain)) if function == DRAIN && event.stage != EventStage::Ok => {
                OpenInvocation { asked: drain.asked, ..taking }
            }
            (Some(open), _) | (None, Some(open)) => {
                let asked = open.asked.function;
                let says = format!("process {process} invoked :{asked}, but this event completes :{function}");
                return Err(Flaw::new(event.at, says));
            }
        };
        Ok(Some(ended))
    }
}

/// Pairs invocations with their completions.
pub(super) fn calls(events: impl Iterator<Item = Result<ImportedEvent, Flaw>>) -> Result<ImportedCalls, Flaw> {
    let mut pairing = Pairing::default();
    let mut clock = EventTimes::new();
    let mut strangers = BTreeMap::new();
    for (place, event) in events.enumerate() {
        let event = event?;
        clock.tick(event.time, !matches!(event.process, Process::Other));
        match event.process {
            Process::Other => {
                if let Some(name) = event.stranger {
                    *strangers.entry(name).or_default() += 1;
                }
            }
            Process::Client(process) => pairing.of_process(process, place, event)?,
            Process::Unnamed => pairing.of_unnamed(place, event)?,
        }
    }

    let notes = note_on_strangers(&strangers).into_iter().chain(pairing.notes()).chain(clock.note()).collect();
    let mut calls = pairing.finish();
    calls.arrange_by_key(|call| (call.from, call.number));
    Ok(ImportedCalls { calls, clock, notes })
}

/// The number of ignored processes that a note names, and of the characters that it shows from each end of a long name.
const NAMED_STRANGERS: usize = 3;
const SHOWN_OF_NAME: usize = 20;

/// Returns a note on the ignored processes, given the number of events of each. If they are clients, the verdict may be wrong.
fn note_on_strangers(strangers: &BTreeMap<String, usize>) -> Option<String> {
    let events = match strangers.values().sum::<usize>() {
        0 => return None,
        1 => "1 event is".to_owned(),
        events => format!("{events} events are"),
    };

    let mut names: Vec<_> = strangers.keys().take(NAMED_STRANGERS).map(|it| in_brief(it, SHOWN_OF_NAME)).collect();
    if strangers.len() > NAMED_STRANGERS {
        names.push(format!("and {} more", strangers.len() - NAMED_STRANGERS));
    }
    Some(format!(
        "{events} ignored, because the process is not a number: {}. The verdict may be wrong until each client has a number.",
        names.join(", ")
    ))
}

#[derive(Default)]
struct Pairing {
    ended: Vec<ImportedCall>,
    sessions: BTreeMap<u64, ProcessState>,
    /// The open invocations that name no process.
    unnamed: Vec<OpenInvocation>,
    has_invocations: bool,
    /// The byte offsets of the first event with a process and of the first without one.
    named: Option<usize>,
    nameless: Option<usize>,
    /// The error for the first completion without an invocation. It is raised only if the file has invocations.
    unasked: Option<Flaw>,
}

impl Pairing {
    /// Records that the file has invocations. Fails if an earlier completion had none.
    fn invokes(&mut self) -> Result<(), Flaw> {
        self.has_invocations = true;
        self.unasked.take().map_or(Ok(()), Err)
    }

    /// Records a completion without an invocation, which is valid only in a file that has no invocations at all.
    fn ends_unasked(&mut self, fault: Flaw) -> Result<(), Flaw> {
        if self.has_invocations {
            return Err(fault);
        }
        self.unasked.get_or_insert(fault);
        Ok(())
    }

    /// Handles an event that names its process.
    fn of_process(&mut self, process: u64, place: usize, event: ImportedEvent) -> Result<(), Flaw> {
        self.named.get_or_insert(event.at);
        self.are_all_named()?;
        if event.stage == EventStage::Invoke {
            self.invokes()?;
            return self.sessions.entry(process).or_default().begin(process, place, event);
        }
        let session = self.sessions.entry(process).or_default();
        let last_end = std::mem::replace(&mut session.last_end, place);
        let ended = match session.end(process, place, &event)? {
            Some(open) => open,
            None => {
                self.ends_unasked(Flaw::new(
                    event.at,
                    format!("process {process} completes an operation that it never invoked"),
                ))?;
                OpenInvocation { number: place, from: last_end, asked: event.clone() }
            }
        };
        self.ended.push(ended.ended(Some(process), Some((place, event))));
        Ok(())
    }

    /// Handles an event that names no process.
    fn of_unnamed(&mut self, place: usize, event: ImportedEvent) -> Result<(), Flaw> {
        self.nameless.get_or_insert(event.at);
        self.are_all_named()?;
        if event.stage == EventStage::Invoke {
            self.invokes()?;
            self.unnamed.push(OpenInvocation { number: place, from: place, asked: event });
            return Ok(());
        }
        let is_asked = |open: &&OpenInvocation| {
            open.asked.function == event.function && is_answered_by(&open.asked.value, &event.value)
        };
        let fitting: Vec<&OpenInvocation> = self.unnamed.iter().filter(is_asked).collect();
        let call = match (fitting.as_slice(), self.unnamed.as_slice()) {
            ([], []) => {
                let asked = event.clone();
                self.ends_unasked(Flaw::new(event.at, "this event completes an operation that was never invoked"))?;
                OpenInvocation { number: place, from: 0, asked }
            }
            // With only one open invocation the completion may have any value, such as an error message.
            ([], [_]) => self.unnamed.remove(0),
            ([], _) => return Err(Flaw::new(event.at, "this event matches none of the open invocations")),
            ([first, .., last], _) if !is_answered_by(&first.asked.value, &last.asked.value) => {
                let says = "several open invocations match: without a :process it is unclear which one this event \
                     completes";
                return Err(Flaw::new(event.at, says));
            }
            ([first, ..], _) => {
                let (from, last) = (first.from, fitting[fitting.len() - 1].number);
                let place = self.unnamed.iter().position(|open| open.number == last).unwrap_or(0);
                let ended = self.unnamed.remove(place);
                OpenInvocation { from, ..ended }
            }
        };
        self.ended.push(call.ended(None, Some((place, event))));
        Ok(())
    }

    /// Fails if some client events name their process and others do not.
    fn are_all_named(&self) -> Result<(), Flaw> {
        match (self.named, self.nameless) {
            (Some(_), Some(nameless)) => {
                Err(Flaw::new(nameless, "the event has no :process, although others have one"))
            }
            _ => Ok(()),
        }
    }

    fn notes(&self) -> Vec<String> {
        let notes = [(self.unasked.is_some(), ONLY_ENDS), (self.nameless.is_some(), NO_PROCESS)];
        notes.into_iter().filter(|(is_so, _)| *is_so).map(|(_, note)| note.to_owned()).collect()
    }

    /// Returns all calls, including those still open at the end of the file.
    fn finish(self) -> Vec<ImportedCall> {
        let mut calls = self.ended;
        for (process, ProcessState { open, drain, .. }) in self.sessions {
            calls.extend(open.or(drain).map(|open| open.ended(Some(process), None)));
        }
        calls.extend(self.unnamed.into_iter().map(|open| open.ended(None, None)));
        calls
    }
}

/// Whether the value of a completion matches that of an invocation. Nil matches anything.
fn is_answered_by(asked: &EdnForm, answer: &EdnForm) -> bool {
    if asked.value == Edn::Nil || answer.value == Edn::Nil {
        return true;
    }
    match (asked.elements(), answer.elements()) {
        // A read within a transaction may omit its value: [:r 3].
        (Some(asked), Some(answer)) => {
            let is_of_length = asked.len() == answer.len() || matches!((asked.len(), answer.len()), (2, 3) | (3, 2));
            is_of_length && asked.iter().zip(answer).all(|(asked, answer)| is_answered_by(asked, answer))
        }
        _ => asked.untagged() == answer.untagged(),
    }
}
