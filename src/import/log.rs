//! Jepsen's log lines: `INFO  jepsen.util - 0<tab>:invoke<tab>:read<tab>nil`, among lines unrelated to operations; and the same
//! lines without the logger's prefix, as in its `history.txt`.
//!
//! The log of a failed test repeats events after the verdict, without the logger's prefix. So only lines of the same
//! form as the first event are read.

use super::edn::{Edn, EdnForm};
use super::event::{EventStage, ImportedEvent, Process};
use super::flaw::Flaw;
use super::forms::Forms;

/// Parses the events of a log. An event line has a process, a type such as `:invoke`, and a function.
pub(super) fn events(text: &str) -> impl Iterator<Item = Result<ImportedEvent, Flaw>> + '_ {
    let mut start = 0;
    let lines = text.split_inclusive(['\n', '\r']).map(move |line| {
        start += line.len();
        (start - line.len(), start)
    });
    let mut is_history_bare = None;
    lines.filter_map(move |(start, end)| {
        let place = LogPlace::of(text, start, end)?;
        let is_first_form = *is_history_bare.get_or_insert(place.is_bare) == place.is_bare;
        if is_first_form { place.event(&text[..end]).transpose() } else { None }
    })
}

/// The position of an event in a log line, with its process and type.
struct LogPlace {
    process: Process,
    process_at: usize,
    stage: EventStage,
    stage_at: usize,
    /// The byte offset at which the function is expected.
    rest_at: usize,
    /// Whether the line lacks the logger's prefix.
    is_bare: bool,
}

impl LogPlace {
    /// Finds the event in the line from `start` to `end`, if there is one.
    fn of(text: &str, start: usize, end: usize) -> Option<Self> {
        let mut before: Option<(usize, &str)> = None;
        for word in text[start..end].split_whitespace() {
            let at = word.as_ptr() as usize - text.as_ptr() as usize;
            let stage = word.strip_prefix(':').and_then(EventStage::of);
            let (Some(stage), Some((process_at, name))) = (stage, before) else {
                before = Some((at, word));
                continue;
            };
            let process = match Process::numbered(name) {
                Some(process) => process,
                None if name.starts_with(":nemesis") => Process::Other,
                None => return None,
            };
            let is_bare = text[start..process_at].trim_start().is_empty();
            return Some(Self { process, process_at, stage, stage_at: at, rest_at: at + word.len(), is_bare });
        }
        None
    }

    /// Parses the event, or returns `None` for the nemesis. `text` must end with the event's line.
    fn event(&self, text: &str) -> Result<Option<ImportedEvent>, Flaw> {
        let &Self { process, process_at: at, stage, .. } = self;
        let mut rest = Forms::new(text, self.rest_at);
        let Some(EdnForm { value: Edn::Keyword(function), .. }) = rest.whole()? else {
            return Err(Flaw::new(self.stage_at, "a function is expected here, as in \":invoke :read\""));
        };
        if process == Process::Other {
            return Ok(None);
        }
        let value = rest.whole()?.unwrap_or(EdnForm { at: self.stage_at, value: Edn::Nil });
        let said = text[rest.at()..].trim();
        let reason = (!said.is_empty()).then(|| said.to_owned());
        Ok(Some(ImportedEvent { at, process, stranger: None, stage, function, value, time: None, reason }))
    }
}
