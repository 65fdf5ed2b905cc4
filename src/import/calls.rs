//! Pairing of events into calls: each invocation with its completion.
//!
//! A process runs one operation at a time, and none after an `info`. Three kinds of recording say less, or say it
//! otherwise:
//!
//! - Only ends are recorded. Each operation began at some time after the end before it of its process.
//! - No event names its process. An end belongs to an open invocation that asks for what it answers. Where several ask for the
//!   same, each may be the one, so the operation is taken to have begun with the first of them.
//! - A drain of a queue is recorded as the takings that it consists of, with invocations of their own (Jepsen's test of Disque) or
//!   without (that of RabbitMQ), until an end of the drain itself says that nothing was left.

use std::collections::BTreeMap;

use super::edn::{Edn, EdnForm};
use super::event::{EventStage, ImportedEvent, Process};
use super::flaw::Flaw;
use super::meaning::{DEQUEUE, DRAIN};
use super::times::EventTimes;
use partita_kernel::Arrange;

/// An invocation, and its end as far as it is known. Places are those of events in the file.
pub(super) struct ImportedCall {
    /// `None`: a process of its own, since nothing says which.
    pub(super) process: Option<u64>,
    /// What tells it from the other calls of its process.
    pub(super) number: usize,
    /// It began with this event, or at some time after it.
    pub(super) from: usize,
    pub(super) asked: ImportedEvent,
    pub(super) end: Option<(usize, ImportedEvent)>,
}

/// All calls of a history in the order in which they began, and what the file leaves open.
pub(super) struct ImportedCalls {
    pub(super) calls: Vec<ImportedCall>,
    pub(super) clock: EventTimes,
    /// What the file does not say, in sentences.
    pub(super) notes: Vec<String>,
}

pub(super) const ONLY_ENDS: &str = "Only completions are recorded: each operation is assumed to begin after the previous completion of its \
     process.";
pub(super) const NO_PROCESS: &str = "No event has a process, so each operation has a process of its own.";

/// What was invoked and has not ended.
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

/// What one process does.
#[derive(Default)]
struct ProcessState {
    open: Option<OpenInvocation>,
    /// A drain some of whose takings are recorded. What it takes next it takes after `from`.
    drain: Option<OpenInvocation>,
    /// The end of its last operation.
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
            // A drain that says between its takings that it goes on.
            (None, Some(_)) if function == DRAIN => return Ok(()),
            (None, Some(_)) if function != DEQUEUE => {
                return fault(format!("process {process} invokes :{function} before its drain ended"));
            }
            (None, _) => {}
        }
        self.open = Some(OpenInvocation { number: place, from: place, asked: event });
        Ok(())
    }

    /// What an event ends; `None` if nothing was invoked.
    fn end(&mut self, process: u64, place: usize, event: &ImportedEvent) -> Result<Option<OpenInvocation>, Flaw> {
        let function = event.function.as_str();
        // A drain goes on after a taking of unknown outcome.
        self.is_retired |= event.stage == EventStage::Info && !(self.drain.is_some() && function == DEQUEUE);
        // What a taking that failed has seen, its drain has seen since the taking began.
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
            // A taking without an invocation of its own: the first one has that of the drain.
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
            // The drain was given up during a taking.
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

/// Pairs invocations with their ends.
pub(super) fn calls(events: impl Iterator<Item = Result<ImportedEvent, Flaw>>) -> Result<ImportedCalls, Flaw> {
    let mut pairing = Pairing::default();
    let mut clock = EventTimes::new();
    for (place, event) in events.enumerate() {
        let event = event?;
        clock.tick(event.time, !matches!(event.process, Process::Other));
        match event.process {
            Process::Other => {}
            Process::Client(process) => pairing.of_process(process, place, event)?,
            Process::Unnamed => pairing.of_unnamed(place, event)?,
        }
    }
    let notes = pairing.notes().into_iter().chain(clock.note()).collect();
    let mut calls = pairing.finish();
    calls.arrange_by_key(|call| (call.from, call.number));
    Ok(ImportedCalls { calls, clock, notes })
}

#[derive(Default)]
struct Pairing {
    ended: Vec<ImportedCall>,
    sessions: BTreeMap<u64, ProcessState>,
    /// What is open of events that name no process.
    unnamed: Vec<OpenInvocation>,
    has_invocations: bool,
    /// The first event of a process, and the first that names none.
    named: Option<usize>,
    nameless: Option<usize>,
    /// The first end of what was never invoked.
    unasked: Option<Flaw>,
}

impl Pairing {
    /// Notes that something is invoked. An end before it that answers nothing is a mistake then: the file has more
    /// than ends.
    fn invokes(&mut self) -> Result<(), Flaw> {
        self.has_invocations = true;
        self.unasked.take().map_or(Ok(()), Err)
    }

    /// Notes an end of what was never invoked, which is right if nothing ever is.
    fn ends_unasked(&mut self, fault: Flaw) -> Result<(), Flaw> {
        if self.has_invocations {
            return Err(fault);
        }
        self.unasked.get_or_insert(fault);
        Ok(())
    }

    /// An event of a client that the file names.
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

    /// An event that names no process.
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
            // Where nothing else can be meant, an answer may say anything, such as why it failed.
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

    /// All events of clients name their process, or none does.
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

    /// All calls, with those that are open at the end.
    fn finish(self) -> Vec<ImportedCall> {
        let mut calls = self.ended;
        for (process, ProcessState { open, drain, .. }) in self.sessions {
            calls.extend(open.or(drain).map(|open| open.ended(Some(process), None)));
        }
        calls.extend(self.unnamed.into_iter().map(|open| open.ended(None, None)));
        calls
    }
}

/// Whether an end answers this invocation: it says the same, or something in the place of nil.
fn is_answered_by(asked: &EdnForm, answer: &EdnForm) -> bool {
    if asked.value == Edn::Nil || answer.value == Edn::Nil {
        return true;
    }
    match (asked.elements(), answer.elements()) {
        // The read of a transaction may leave out what it does not know yet: [:r 3].
        (Some(asked), Some(answer)) => {
            let is_of_length = asked.len() == answer.len() || matches!((asked.len(), answer.len()), (2, 3) | (3, 2));
            is_of_length && asked.iter().zip(answer).all(|(asked, answer)| is_answered_by(asked, answer))
        }
        _ => asked.untagged() == answer.untagged(),
    }
}
