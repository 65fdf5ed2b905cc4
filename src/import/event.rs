//! One event, as Jepsen writes it: a map in EDN, an object in JSON, a line of its log.

use std::collections::BTreeMap;

use super::edn::{Edn, EdnForm};
use super::flaw::Flaw;
use super::forms::{Forms, Syntax};

/// The error for the export of a run with endpoints or side calls.
pub(super) const PARTIAL: &str = "this history is from a run with endpoints, side calls or change feeds, and lacks the writes that its services \
    made; judge a file of the folder \"objects\" beside it instead";

/// The `:type` of an event: an invocation, or one of three outcomes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum EventStage {
    Invoke,
    Ok,
    Fail,
    Info,
}

impl EventStage {
    pub(super) fn of(name: &str) -> Option<Self> {
        match name {
            "invoke" => Some(Self::Invoke),
            "ok" => Some(Self::Ok),
            "fail" => Some(Self::Fail),
            "info" => Some(Self::Info),
            _ => None,
        }
    }
}

/// The process that an event belongs to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Process {
    Client(u64),
    /// The nemesis, or any other process that is not a client.
    Other,
    /// The event names no process.
    Unnamed,
}

impl Process {
    /// Parses the number of a client, which must be a non-negative 64-bit integer.
    pub(super) fn numbered(name: &str) -> Option<Self> {
        let number: i64 = name.parse().ok()?;
        Some(Self::Client(number.try_into().ok()?))
    }
}

/// One event of a process.
#[derive(Clone, Debug)]
pub(super) struct ImportedEvent {
    pub(super) at: usize,
    pub(super) process: Process,
    /// The name of a process that is neither a number nor the nemesis, as the file spells it.
    pub(super) stranger: Option<String>,
    pub(super) stage: EventStage,
    /// The name of the operation, such as `read`.
    pub(super) function: String,
    pub(super) value: EdnForm,
    /// The time of the event, in nanoseconds.
    pub(super) time: Option<u64>,
    pub(super) reason: Option<String>,
}

/// The fields of an event by their names.
struct EventFields {
    at: usize,
    fields: BTreeMap<String, EdnForm>,
}

impl EventFields {
    /// Reads the fields of a map. Their names are keywords in EDN and strings in JSON.
    fn of(form: EdnForm) -> Result<Self, Flaw> {
        let at = form.at;
        let form = form.into_untagged();
        let Edn::Map(entries) = form.value else {
            let says = format!("an event is a map, as in {{:process 0, :type :invoke, :f :read}}, not {form}");
            return Err(Flaw::new(at, says));
        };
        let mut fields = BTreeMap::new();
        let mut entries = entries.into_iter();
        while let (Some(key), Some(value)) = (entries.next(), entries.next()) {
            let (Edn::Keyword(name) | Edn::Text(name)) = key.value else { continue };
            if fields.insert(name.clone(), value).is_some() {
                return Err(Flaw::new(key.at, format!("the event has a second :{name}")));
            }
        }
        Ok(Self { at, fields })
    }

    fn take(&mut self, name: &str) -> Option<EdnForm> {
        self.fields.remove(name)
    }

    /// Returns the error for a map without `:type`, and guesses from its fields which kind of file this is.
    fn without_type(&self) -> Flaw {
        let has = |name: &str| self.fields.contains_key(name);
        let says = if has("valid?") {
            "these are the results of a test, not its history"
        } else if has("services") && has("version") {
            "this is a scenario, not a history: `partita run` runs it"
        } else if has("operation") && has("outcome") {
            "history.jsonl has one object per line, without enclosing brackets: `jq -c .[] FILE` removes them"
        } else if has("process") || has("f") {
            return Flaw::new(self.at, "the event has no :type");
        } else {
            "this is not a history event, which needs a :type and an :f"
        };
        Flaw::other(self.at, says)
    }
}

impl ImportedEvent {
    /// Parses a map such as `{:process 0, :type :invoke, :f :read, :value nil, :time 17, :error :timeout}`. An
    /// optional `:key` names the object. Unknown fields are ignored.
    pub(super) fn of_map(form: EdnForm) -> Result<Self, Flaw> {
        let mut fields = EventFields::of(form)?;
        let at = fields.at;
        let Some(kind) = fields.take("type") else { return Err(fields.without_type()) };
        if fields.take("partita-partial").is_some() {
            return Err(Flaw::new(at, PARTIAL));
        }

        let named = fields.take("process").map(EdnForm::into_untagged);
        let stranger = named.as_ref().filter(|form| is_stranger(form)).map(ToString::to_string);
        let process = match named {
            None | Some(EdnForm { value: Edn::Nil, .. }) => Process::Unnamed,
            Some(EdnForm { value: Edn::Integer(number), .. }) if number >= 0 => {
                Process::Client(number.unsigned_abs())
            }
            // Some exports write the process number as a string.
            Some(EdnForm { value: Edn::Text(name), .. }) => Process::numbered(&name).unwrap_or(Process::Other),
            Some(EdnForm { value: Edn::Keyword(_), .. }) => Process::Other,
            Some(other) => {
                return Err(Flaw::new(other.at, format!("a process must be a whole number, 0 or more, not {other}")));
            }
        };
        let stage = match &kind.value {
            Edn::Keyword(name) | Edn::Text(name) => EventStage::of(name),
            _ => None,
        };
        let stage = stage.ok_or_else(|| {
            Flaw::new(kind.at, format!("{kind} is not one of the types :invoke, :ok, :fail, :info"))
        })?;
        let function = match fields.take("f").map(|form| form.value) {
            Some(Edn::Keyword(name) | Edn::Text(name)) => name,
            None | Some(Edn::Nil) => String::new(),
            Some(_) if process == Process::Other => String::new(),
            Some(_) => return Err(Flaw::new(at, "the event has no :f")),
        };
        let time = match fields.take("time").map(|form| form.value) {
            Some(Edn::Integer(time)) => u64::try_from(time).ok(),
            // Some exports write 64-bit integers as strings.
            Some(Edn::Text(time)) => time.parse::<i64>().ok().and_then(|time| u64::try_from(time).ok()),
            _ => None,
        };
        let reason = fields.take("error").or_else(|| fields.take("exception")).map(|form| match form.value {
            Edn::Text(text) => text,
            _ => form.to_string(),
        });
        let value = fields.take("value").unwrap_or(EdnForm { at, value: Edn::Nil });
        let value = match fields.take("key") {
            Some(key) if key.value != Edn::Nil => EdnForm { at: value.at, value: Edn::Sequence(vec![key, value]) },
            _ => value,
        };
        Ok(Self { at, process, stranger, stage, function, value, time, reason })
    }
}

/// Whether a process has a name such as `"alice"`, which is neither a client's number nor the name of a nemesis.
fn is_stranger(process: &EdnForm) -> bool {
    match &process.value {
        Edn::Text(name) if Process::numbered(name).is_some() => false,
        Edn::Text(name) | Edn::Keyword(name) => !name.trim_start_matches(':').starts_with("nemesis"),
        _ => false,
    }
}

/// Parses the Jepsen events of a text: maps, either in a vector or one after the other.
pub(super) fn events(text: &str, syntax: Syntax) -> impl Iterator<Item = Result<ImportedEvent, Flaw>> + '_ {
    Forms::of(text, syntax).map(|form| ImportedEvent::of_map(form?))
}
