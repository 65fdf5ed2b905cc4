//! The meaning of the functions and values of Jepsen's events for each kind of object.

use super::edn::{Edn, EdnForm};
use super::event::ImportedEvent;
use super::flaw::Flaw;
use super::forms::Forms;
use super::imported::{Nil, ObjectKind};
use super::keys::{Keying, integer, is_compare_and_set, unanswered};
use super::transactions::MicroModel;
use super::words::Words;
use partita_check::GENERATE;
use partita_host::{Request, Value};
use partita_load::Outcome;

/// The function that takes an element from a queue.
pub(super) const DEQUEUE: &str = "dequeue";
/// The function that dequeues all remaining elements.
pub(super) const DRAIN: &str = "drain";

/// Converts the events of one history to requests and outcomes.
pub(super) struct Meaning {
    kind: ObjectKind,
    nil: Nil,
    pub(super) keys: Keying,
    pub(super) words: Words,
    /// Whether sets are written to registers. If not, a set that a read returns stands for siblings.
    has_sets: bool,
}

impl Meaning {
    /// Creates the converter from the function and the value of every invocation.
    pub(super) fn new<'f>(
        (kind, nil): (ObjectKind, Nil),
        words: Words,
        asked: impl Iterator<Item = (&'f str, &'f EdnForm)> + Clone,
    ) -> Self {
        let keys = Keying::of(asked.clone());
        let is_set = |form: &EdnForm| matches!(form.value, Edn::Set(_));
        let writes_set = |(function, value): (&str, &EdnForm)| {
            let (_, value) = keys.split(value).ok()?;
            let pair = value.pair().filter(|_| is_compare_and_set(function));
            Some(pair.map_or_else(|| is_set(value), |(expected, new)| is_set(expected) || is_set(new)))
        };
        let has_sets = kind == ObjectKind::Register && asked.filter_map(writes_set).any(|is_set| is_set);
        Self { kind, nil, keys, words, has_sets }
    }

    /// Returns the request that an event describes.
    pub(super) fn request(&mut self, event: &ImportedEvent) -> Result<Request, Flaw> {
        use ObjectKind::{Counter, KeyValue, Lock, Log, Mutex, Queue, Register, Set, UniqueIds};
        let (key, value) = self.keys.split(&event.value)?;
        let request = match (self.kind, event.function.as_str()) {
            (Register | Counter | Set | Log | KeyValue, "read" | "r") | (KeyValue, "get") => Request::Read { key },
            (Register, "write" | "w") => {
                Request::Write { key, value: self.words.register_value(value, self.has_sets) }
            }
            (Register, function) if is_compare_and_set(function) => {
                let (expected, new) = value.pair().ok_or_else(|| {
                    Flaw::new(value.at, format!("a compare-and-set takes [expected new], not {value}"))
                })?;
                let expected = self.words.register_value(expected, self.has_sets);
                Request::CompareAndSet { key, expected, new: self.words.register_value(new, self.has_sets) }
            }
            (Counter, "add") => Request::Add { key, delta: integer(value)? },
            (Counter, "inc" | "increment") => Request::Add { key, delta: one_or(value)? },
            (Counter, "dec" | "decrement") => Request::Add { key, delta: negated(value)? },
            (Set, "add" | "insert" | "broadcast") => Request::Insert { key, element: self.words.element(value) },
            (Log | KeyValue, "append") => Request::Append { key, element: self.words.element(value) },
            (KeyValue, "put" | "write" | "w") => Request::Write { key, value: Value::Int(self.words.element(value)) },
            (Queue, "enqueue") if value.value == Edn::Nil => {
                let says =
                    "nil cannot be put into a queue: a dequeue that returns nil means that the queue was empty";
                return Err(Flaw::new(value.at, says));
            }
            (Queue, "enqueue") => Request::Enqueue { key, element: self.words.element(value) },
            (Queue, DEQUEUE | DRAIN) => Request::Dequeue { key },
            (Lock | Mutex, "acquire") => Request::Acquire { key },
            (Lock, "release") => Request::Release { key, token: token(value)? },
            (Mutex, "release") => Request::Release { key, token: 0 },
            (UniqueIds, GENERATE) => Request::Custom { name: GENERATE.to_owned(), body: String::new() },
            (_, "") => return Err(Flaw::new(event.at, "the event has no :f")),
            (kind, function) => return Err(Flaw::new(event.at, kind.lacks(&format!(":{function}")))),
        };
        Ok(request)
    }

    /// Returns the outcome that the completion `end` gives to `request`.
    pub(super) fn answer(
        &mut self,
        asked: &ImportedEvent,
        request: &Request,
        end: &ImportedEvent,
    ) -> Result<Outcome, Flaw> {
        if let Some(outcome) = unanswered(end) {
            return Ok(outcome);
        }
        let learns = matches!(request, Request::Read { .. } | Request::Dequeue { .. } | Request::Custom { .. })
            || self.kind == ObjectKind::Lock && matches!(request, Request::Acquire { .. });
        if !learns {
            let is_nil = |value: &EdnForm| value.value == Edn::Nil;
            let says_nothing = is_nil(&end.value) || end.value == asked.value;
            let says_nothing = says_nothing || self.keys.split(&end.value).is_ok_and(|(_, value)| is_nil(value));
            if !says_nothing && self.request(end)? != *request {
                let says = format!("this acknowledges {}, but {} was requested", end.value, asked.value);
                return Err(Flaw::new(end.value.at, says));
            }
            return Ok(Outcome::Ok(Value::Nil));
        }
        let found = self.found(asked, request, end)?;
        let is_nil = found.value == Edn::Nil;
        let found = match self.kind {
            ObjectKind::Counter | ObjectKind::Queue | ObjectKind::Set | ObjectKind::Log | ObjectKind::KeyValue
                if is_nil =>
            {
                Value::Nil
            }
            ObjectKind::Register => self.words.register_value(found, self.has_sets),
            ObjectKind::Set => {
                let mut elements = self.words.elements(found)?;
                elements.sort_unstable();
                Value::List(elements)
            }
            ObjectKind::Log => Value::List(self.words.elements(found)?),
            ObjectKind::Queue | ObjectKind::UniqueIds | ObjectKind::KeyValue => Value::Int(self.words.element(found)),
            ObjectKind::Lock => Value::Int(token(found)?),
            _ => Value::Int(integer(found)?),
        };
        if found == Value::Nil && self.nil == Nil::Unknown {
            return Ok(Outcome::Info("what it found is not known".to_owned()));
        }
        Ok(Outcome::Ok(found))
    }

    /// Returns the elements that a successful drain removed, in order.
    pub(super) fn drained(
        &mut self,
        asked: &ImportedEvent,
        request: &Request,
        end: &ImportedEvent,
    ) -> Result<Vec<i64>, Flaw> {
        let found = self.found(asked, request, end)?;
        match &found.untagged().value {
            Edn::Sequence(_) | Edn::Set(_) => self.words.elements(found),
            Edn::Nil => Ok(Vec::new()),
            // The RabbitMQ test records each dequeue as an event, and completes the drain with this word.
            Edn::Keyword(name) | Edn::Text(name) if name == "exhausted" => Ok(Vec::new()),
            _ => {
                let says = format!("a drain ends with the elements that it took, as in [1 2 3], not with {found}");
                Err(Flaw::new(found.at, says))
            }
        }
    }

    /// Returns the value of a completion without its key, and checks that the key is that of the request.
    fn found<'e>(
        &self,
        asked: &ImportedEvent,
        request: &Request,
        end: &'e ImportedEvent,
    ) -> Result<&'e EdnForm, Flaw> {
        let (key, found) = match (self.kind, &end.value.value) {
            // A result without a key belongs to the queue of the request.
            (ObjectKind::Queue, Edn::Nil | Edn::Keyword(_) | Edn::Text(_)) => {
                return Ok(&end.value);
            }
            _ => self.keys.split(&end.value)?,
        };
        if request.key().is_some_and(|asked| asked != key) {
            return Err(Flaw::new(
                end.value.at,
                format!("this answer is for a different object than {}", asked.value),
            ));
        }
        Ok(found)
    }
}

impl Words {
    /// Returns a 64-bit integer unchanged, and the number that encodes any other value.
    pub(super) fn element(&mut self, form: &EdnForm) -> i64 {
        match form.value {
            Edn::Integer(number) => number,
            _ => self.number(form.identity(), || form.to_string()),
        }
    }

    /// Converts the value of a register. A set stands for siblings unless `has_sets`. Any other value but nil, an
    /// integer or a list of integers is encoded as a number.
    pub(super) fn register_value(&mut self, form: &EdnForm, has_sets: bool) -> Value {
        let integer = |form: &EdnForm| match form.value {
            Edn::Integer(number) => Some(number),
            _ => None,
        };
        match &form.value {
            Edn::Nil => Value::Nil,
            Edn::Sequence(elements) => match elements.iter().map(integer).collect() {
                Some(elements) => Value::List(elements),
                None => Value::Int(self.element(form)),
            },
            Edn::Set(values) if !has_sets => {
                let mut values: Vec<Value> =
                    values.iter().map(|value| self.register_value(value, has_sets)).collect();
                values.sort_unstable();
                Value::Siblings(values)
            }
            _ => Value::Int(self.element(form)),
        }
    }

    /// Parses a text that holds a single EDN value: `nil`, `3`, `:foo`, `"foo"`.
    ///
    /// # Errors
    ///
    /// Returns a message if the text is not exactly one value.
    pub fn value(&mut self, text: &str) -> Result<Value, String> {
        let refused = || "write one value in EDN: nil, 3, :foo, \"foo\", 1.5, true".to_owned();
        let mut forms = Forms::new(text, 0);
        let form = forms.whole().map_err(|fault| fault.says)?.ok_or_else(refused)?;
        let is_symbol = matches!(&form.value, Edn::Other(name) if name != "true" && name != "false")
            && text.trim().starts_with(char::is_alphabetic);
        if is_symbol || !matches!(forms.whole(), Ok(None)) {
            return Err(refused());
        }
        Ok(self.register_value(&form, true))
    }

    /// The elements of a collection.
    pub(super) fn elements(&mut self, form: &EdnForm) -> Result<Vec<i64>, Flaw> {
        match &form.untagged().value {
            Edn::Sequence(elements) | Edn::Set(elements) => {
                Ok(elements.iter().map(|element| self.element(element)).collect())
            }
            _ => Err(Flaw::new(form.at, format!("a collection is expected here, as in [1 2 3], not {form}"))),
        }
    }
}

impl ObjectKind {
    /// Every kind.
    pub const ALL: [Self; 13] = [
        Self::Register,
        Self::Counter,
        Self::Set,
        Self::Log,
        Self::Queue,
        Self::Lock,
        Self::Mutex,
        Self::TransactionalList,
        Self::TransactionalRegister,
        Self::MultiRegister,
        Self::UniqueIds,
        Self::KeyValue,
        Self::Bank,
    ];

    /// Returns the error message for an operation that this kind lacks. If one or two other kinds have it, suggests
    /// them.
    pub(super) fn lacks(self, function: &str) -> String {
        let has = |kind: &Self| {
            function == ":txn" && MicroModel::of(*kind).is_some()
                || kind.operations().split(", ").any(|operation| operation == function)
        };
        let mut others: Vec<String> =
            Self::ALL.into_iter().filter(has).map(|kind| format!("a {}", kind.name())).collect();
        others.dedup();
        let hint =
            if (1..3).contains(&others.len()) { format!("; {} has it", others.join(" or ")) } else { String::new() };
        format!("a {} has no operation {function}; it has {}{hint}", self.name(), self.operations())
    }

    /// Whether a function belongs to a kind other than a lock.
    pub(super) fn is_on_data(function: &str) -> bool {
        let data = Self::ALL.into_iter().filter(|kind| !matches!(kind, Self::Lock | Self::Mutex));
        function == "txn" || data.flat_map(|kind| kind.operations().split(", ")).any(|known| known[1..] == *function)
    }

    /// Whether this kind of object supports the request.
    pub fn has(self, request: &Request) -> bool {
        match (self, request) {
            (Self::Bank, Request::Transaction(_))
            | (Self::KeyValue, Request::Write { .. } | Request::Append { .. }) => true,
            (Self::Bank, _) => false,
            (_, Request::Transaction(parts)) => {
                MicroModel::of(self).is_some() && parts.iter().all(|part| self.has(part))
            }
            (_, Request::Read { .. }) => !matches!(self, Self::Queue | Self::Lock | Self::Mutex | Self::UniqueIds),
            (Self::Register, Request::Write { .. } | Request::CompareAndSet { .. })
            | (Self::TransactionalRegister | Self::MultiRegister, Request::Write { .. })
            | (Self::Counter, Request::Add { .. })
            | (Self::Set, Request::Insert { .. })
            | (Self::Log | Self::TransactionalList, Request::Append { .. })
            | (Self::Queue, Request::Enqueue { .. } | Request::Dequeue { .. })
            | (Self::Lock | Self::Mutex, Request::Acquire { .. } | Request::Release { .. }) => true,
            (Self::UniqueIds, Request::Custom { name, .. }) => name == GENERATE,
            _ => false,
        }
    }

    /// Returns the name of this kind in error messages.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Register => "register",
            Self::Counter => "counter",
            Self::Set => "set",
            Self::Log => "log",
            Self::Queue => "queue",
            Self::Lock => "lock",
            Self::Mutex => "mutex",
            Self::TransactionalList => "transactional list",
            Self::TransactionalRegister | Self::MultiRegister => "transactional register",
            Self::UniqueIds => "unique-id generator",
            Self::KeyValue => "key-value store",
            Self::Bank => "bank",
        }
    }

    pub(super) const fn operations(self) -> &'static str {
        match self {
            Self::Register => ":read, :write, :cas",
            Self::Counter => ":read, :add, :inc, :dec",
            Self::Set => ":read, :add, :broadcast",
            Self::Log => ":read, :append",
            Self::Queue => ":enqueue, :dequeue, :drain",
            Self::Lock | Self::Mutex => ":acquire, :release",
            Self::TransactionalList => ":append, :r",
            Self::TransactionalRegister | Self::MultiRegister => ":w, :r",
            Self::UniqueIds => ":generate",
            Self::KeyValue => ":get, :put, :append",
            Self::Bank => ":read, :transfer",
        }
    }
}

/// Parses the amount of an increment; nil means 1.
fn one_or(form: &EdnForm) -> Result<i64, Flaw> {
    if form.value == Edn::Nil { Ok(1) } else { integer(form) }
}

fn negated(form: &EdnForm) -> Result<i64, Flaw> {
    let delta = one_or(form)?.checked_neg();
    delta.ok_or_else(|| Flaw::new(form.at, format!("a 64-bit integer is expected here, not minus {form}")))
}

fn token(form: &EdnForm) -> Result<i64, Flaw> {
    let says =
        || format!("a lock's fencing token must be a 64-bit integer, not {form}; a lock without tokens is a mutex");
    integer(form).map_err(|_| Flaw::new(form.at, says()))
}
