//! Conversion of Jepsen's calls to operations.
//!
//! Each call ended `ok` (it took effect), `fail` (it certainly did not) or `info` (it may have, or may at any later
//! time). A call that is still open at the end counts as `info`.

use super::bank;
use super::calls::{ImportedCall, ImportedCalls, calls};
use super::drain::{takings, unknown_takings};
use super::event::{EventStage, ImportedEvent};
use super::flaw::Flaw;
use super::imported::{Format, Imported, Nil, ObjectKind};
use super::keys::{Keying, unanswered};
use super::meaning::{DRAIN, Meaning};
use super::teller::{Clients, Teller, name, still_open};
use super::transactions::MicroModel;
use super::words::Words;
use partita_host::{Request, Value};
use partita_kernel::Arrange;
use partita_load::{History, Operation, Outcome};

/// Converts events, in the order in which they happened, to a history.
pub(super) fn history(
    events: impl Iterator<Item = Result<ImportedEvent, Flaw>>,
    words: Words,
    kind: ObjectKind,
    nil: Nil,
) -> Result<Imported, Flaw> {
    let ImportedCalls { mut calls, clock, mut notes } = calls(events)?;
    notes.extend(separate_locks_from_data(&mut calls, kind));
    let mut teller =
        Teller { clock: &clock, clients: Clients::default(), operations: Vec::with_capacity(calls.len()) };
    let (keys, words) = match (MicroModel::of(kind), kind) {
        (Some(model), _) => teller.transactions(&calls, words, (model, nil))?,
        (None, ObjectKind::Bank) => (bank::operations(&calls, &mut teller)?, words),
        _ => teller.single_operations(&calls, words, (kind, nil))?,
    };
    let Teller { clients, mut operations, .. } = teller;
    operations.arrange_by_key(|operation| (operation.invoked, operation.client, operation.number));
    let history = History { clients: clients.names, operations };
    let (is_timed, names) = (clock.is_timed(), keys.into_names());
    Ok(Imported { history, format: Format::Edn, is_timed, uncertainty: clock.uncertainty(), names, words, notes })
}

/// If a history has both a lock and the data under it, keeps the calls of the side that `kind` describes, and returns a note on the others.
fn separate_locks_from_data(calls: &mut Vec<ImportedCall>, kind: ObjectKind) -> Option<String> {
    let is_on_lock = |call: &ImportedCall| matches!(call.asked.function.as_str(), "acquire" | "release");
    let (all, on_locks) = (calls.len(), calls.iter().filter(|call| is_on_lock(call)).count());
    if on_locks == 0 || on_locks == all {
        return None;
    }
    let judges_locks = matches!(kind, ObjectKind::Lock | ObjectKind::Mutex);
    // An unknown function stays and is refused, because it may be a misspelt operation on the lock.
    calls.retain(|call| if judges_locks { !ObjectKind::is_on_data(&call.asked.function) } else { !is_on_lock(call) });
    let (others, model) = if judges_locks { ("data", "another model") } else { ("locks", "the model lock or mutex") };
    Some(format!("The operations on {others} are left out, {} of {all}. Judge them with {model}.", all - calls.len()))
}

impl Teller<'_> {
    fn transactions(
        &mut self,
        calls: &[ImportedCall],
        mut words: Words,
        (model, nil): (MicroModel, Nil),
    ) -> Result<(Keying, Words), Flaw> {
        let keys = Keying::of_transactions(calls.iter().map(|call| &call.asked.value));
        for call in calls {
            let mut request = model.request(&keys, &mut words, &call.asked.value)?;
            let mut outcome = match &call.end {
                None => still_open(),
                Some((_, end)) => model.answer(&keys, &mut words, &request, end)?,
            };
            if model == MicroModel::MultiRegister && nil == Nil::Unknown {
                forget_nil(&mut request, &mut outcome);
            }
            self.add_operation(call, request, outcome);
        }
        Ok((keys, words))
    }

    fn single_operations(
        &mut self,
        calls: &[ImportedCall],
        words: Words,
        kind: (ObjectKind, Nil),
    ) -> Result<(Keying, Words), Flaw> {
        let asked = calls.iter().map(|call| (call.asked.function.as_str(), &call.asked.value));
        let mut meaning = Meaning::new(kind, words, asked);
        // The index and the byte offset of each drain of unknown outcome.
        let mut unknown = Vec::new();
        for call in calls {
            let request = meaning.request(&call.asked)?;
            let end = call.end.as_ref().map(|(_, end)| end);
            if call.asked.function != DRAIN {
                let outcome = match end {
                    None => still_open(),
                    Some(end) => meaning.answer(&call.asked, &request, end)?,
                };
                self.add_operation(call, request, outcome);
                continue;
            }
            let elements = match end {
                Some(end) if end.stage == EventStage::Ok => Some(meaning.drained(&call.asked, &request, end)?),
                _ => None,
            };
            let outcome = end.map_or_else(still_open, |end| unanswered(end).unwrap_or(Outcome::Ok(Value::Nil)));
            let client = self.clients.number(format!("{}-{}", name(call), call.number));
            let drain = Operation { client, ..self.operation(call, request, outcome) };
            match (elements, &drain.outcome) {
                (Some(elements), _) => self.operations.extend(takings(&drain, elements)),
                (None, Outcome::Info(_)) => {
                    unknown.push((self.operations.len(), call.asked.at));
                    self.operations.push(drain);
                }
                (None, _) => self.operations.push(drain),
            }
        }
        self.operations = unknown_takings(std::mem::take(&mut self.operations), &unknown)?;
        let Meaning { keys, words, .. } = meaning;
        Ok((keys, words))
    }
}

/// Removes the reads that returned nil from a transaction, because their results count as unknown.
fn forget_nil(request: &mut Request, outcome: &mut Outcome) {
    let (Request::Transaction(parts), Outcome::Ok(Value::Answers(found))) = (request, outcome) else { return };
    let mut is_known = found.iter().map(|value| *value != Value::Nil);
    parts.retain(|part| !part.is_read() || is_known.next().unwrap_or(true));
    found.retain(|value| *value != Value::Nil);
}
