//! The meaning of Elle's transactions: vectors of micro-operations, `[[:append 8 1] [:r 8 [1]] [:w 9 3]]`.

use super::edn::{Edn, EdnForm};
use super::event::ImportedEvent;
use super::flaw::Flaw;
use super::imported::{Imported, ObjectKind};
use super::keys::{Keying, unanswered};
use super::words::Words;
use partita_host::{Request, Value};
use partita_load::Outcome;

/// The type of the objects that transactions access.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MicroModel {
    Lists,
    /// Registers to which each value is written at most once, and nil never.
    Registers,
    /// Registers to which any value may be written, also repeatedly.
    MultiRegister,
}

impl MicroModel {
    pub(super) const fn of(kind: ObjectKind) -> Option<Self> {
        match kind {
            ObjectKind::TransactionalList => Some(Self::Lists),
            ObjectKind::TransactionalRegister => Some(Self::Registers),
            ObjectKind::MultiRegister => Some(Self::MultiRegister),
            _ => None,
        }
    }

    const fn kind(self) -> ObjectKind {
        match self {
            Self::Lists => ObjectKind::TransactionalList,
            Self::Registers => ObjectKind::TransactionalRegister,
            Self::MultiRegister => ObjectKind::MultiRegister,
        }
    }

    /// Converts the value of an invocation to a transaction. Like Elle, this ignores the event's `:f`.
    pub(super) fn request(self, keys: &Keying, words: &mut Words, asked: &EdnForm) -> Result<Request, Flaw> {
        let mut part = |part: &EdnForm| {
            let (function, key, value) = split(keys, part)?;
            match (self, function) {
                (_, "r" | "read") => Ok(Request::Read { key }),
                (Self::Lists, "append") => Ok(Request::Append { key, element: words.element(value) }),
                (Self::Registers, "w" | "write") if value.value == Edn::Nil => {
                    let says = "a transaction cannot write nil, the initial value of a register";
                    Err(Flaw::new(value.at, says))
                }
                (Self::Registers | Self::MultiRegister, "w" | "write") => {
                    Ok(Request::Write { key, value: register_value(words, value) })
                }
                (_, function) => Err(Flaw::new(part.at, self.kind().lacks(&format!(":{function}")))),
            }
        };
        Ok(Request::Transaction(parts(asked)?.iter().map(&mut part).collect::<Result<_, _>>()?))
    }

    /// Returns the outcome that the completion `end` gives to the transaction `request`.
    pub(super) fn answer(
        self,
        keys: &Keying,
        words: &mut Words,
        request: &Request,
        end: &ImportedEvent,
    ) -> Result<Outcome, Flaw> {
        if let Some(outcome) = unanswered(end) {
            return Ok(outcome);
        }
        if self.request(keys, words, &end.value)? != *request {
            let says = "this event completes a different transaction than the process invoked: only the results of \
             reads may differ";
            return Err(Flaw::new(end.value.at, says));
        }
        let found = |part: &EdnForm| {
            let (function, _, value) = split(keys, part).ok()?;
            matches!(function, "r" | "read").then(|| self.found(words, value))
        };
        let found = parts(&end.value)?.iter().filter_map(found).collect::<Result<_, _>>()?;
        Ok(Outcome::Ok(Value::Answers(found)))
    }

    /// Converts the result of a read. For lists, nil means empty.
    fn found(self, words: &mut Words, value: &EdnForm) -> Result<Value, Flaw> {
        match (self, &value.value) {
            (Self::Lists, Edn::Nil) => Ok(Value::List(Vec::new())),
            (Self::Lists, _) => Ok(Value::List(words.elements(value)?)),
            (Self::Registers | Self::MultiRegister, _) => Ok(register_value(words, value)),
        }
    }

    /// Checks that this type of object supports a request from `history.jsonl`, including each part of a transaction.
    pub(super) fn check(self, request: &Request) -> Result<(), String> {
        match (self, request) {
            (_, Request::Transaction(parts)) => parts.iter().try_for_each(|part| self.check(part)),
            (_, Request::Read { .. })
            | (Self::Lists, Request::Append { .. })
            | (Self::Registers | Self::MultiRegister, Request::Write { .. }) => Ok(()),
            (_, request) => Err(self.kind().lacks(request.kind())),
        }
    }

    /// Normalizes a result from `history.jsonl`: for lists, nil becomes the empty list.
    pub(super) fn settle(self, found: &mut Value) {
        match found {
            Value::Answers(values) => values.iter_mut().for_each(|value| self.settle(value)),
            Value::Nil if self == Self::Lists => *found = Value::List(Vec::new()),
            _ => {}
        }
    }
}

impl Imported {
    /// Sets the initial value of transactional registers. Reads of that value become reads of nil, which the
    /// isolation checkers assume for an unwritten register.
    ///
    /// # Errors
    ///
    /// Fails if a transaction writes that value, because a read of it would have two possible sources.
    pub fn begin_with(&mut self, initial: &Value) -> Result<(), String> {
        if *initial == Value::Nil {
            return Ok(());
        }
        let nil = Value::Int(self.words.number("nil".to_owned(), || "nil".to_owned()));
        for operation in &mut self.history.operations {
            let (Request::Transaction(parts), outcome) = (&operation.request, &mut operation.outcome) else {
                continue;
            };
            let is_it = |part: &&Request| matches!(part, Request::Write { value, .. } if value == initial);
            if let (Some(write), false) = (parts.iter().find(is_it), matches!(outcome, Outcome::Fail(_))) {
                return Err(format!(
                    "the transaction {}-{} has {write}, which writes the register's initial value: a read of that \
                     value has two possible sources",
                    self.history.clients[operation.client as usize], operation.number
                ));
            }
            if let Outcome::Ok(Value::Answers(found)) = outcome {
                for value in found {
                    *value = match &*value {
                        Value::Nil => nil.clone(),
                        value if value == initial => Value::Nil,
                        _ => continue,
                    };
                }
            }
        }
        Ok(())
    }
}

fn register_value(words: &mut Words, value: &EdnForm) -> Value {
    if value.value == Edn::Nil { Value::Nil } else { Value::Int(words.element(value)) }
}

/// The micro-operations of a transaction.
fn parts(form: &EdnForm) -> Result<&[EdnForm], Flaw> {
    let refused = || format!("a transaction is a vector of operations, as in [[:append 8 1] [:r 8 nil]], not {form}");
    form.elements().ok_or_else(|| Flaw::new(form.at, refused()))
}

/// The value of a read micro-operation that omits it.
const NOTHING: &EdnForm = &EdnForm { at: 0, value: Edn::Nil };

/// The function, the object and the value of a micro-operation. A read may leave the value out.
fn split<'f>(keys: &Keying, part: &'f EdnForm) -> Result<(&'f str, partita_host::Key, &'f EdnForm), Flaw> {
    let (function, name, value) = match part.elements() {
        Some([function, name, value]) => (function, name, value),
        Some([function, name]) if is_read(function) => (function, name, NOTHING),
        _ => {
            let says = format!("an operation of a transaction is a vector, as in [:append 8 1], not {part}");
            return Err(Flaw::new(part.at, says));
        }
    };
    let (Edn::Keyword(function) | Edn::Text(function)) = &function.value else {
        return Err(Flaw::new(
            function.at,
            format!("a function is expected here, as in [:append 8 1], not {function}"),
        ));
    };
    Ok((function, keys.of_name(name)?, value))
}

fn is_read(function: &EdnForm) -> bool {
    matches!(&function.value, Edn::Keyword(name) | Edn::Text(name) if matches!(name.as_str(), "r" | "read"))
}
