//! The remarks that tasks make for the story of a failure, among them their `tracing` events. Only a run that keeps its trace has any.

use std::cell::{Cell, RefCell};
use std::fmt::{self, Write as _};
use std::sync::LazyLock;

use tracing_core::dispatcher::{self, DefaultGuard, Dispatch};
use tracing_core::{Event, Field, Interest, Level, LevelFilter, Metadata, Subscriber, span};

use crate::tasks::{Task, is_dropping_after_panic};

pub(crate) struct Entry {
    pub(crate) predicate: String,
    pub(crate) is_minor: bool,
}

// A thread runs one process at a time, and that process takes its entries before its event ends.
thread_local! {
    static ENTRIES: RefCell<Vec<Entry>> = const { RefCell::new(Vec::new()) };
    /// The task that is being polled.
    static AUTHOR: Cell<Option<Task>> = const { Cell::new(None) };
    /// The task whose poll has just ended with a preemption.
    static PREEMPTED: Cell<Option<Task>> = const { Cell::new(None) };
}

/// Adds a sentence whose subject is the node.
pub(crate) fn add(predicate: String) {
    push(Entry { predicate, is_minor: false });
}

pub(crate) fn push(entry: Entry) {
    if !is_dropping_after_panic() {
        ENTRIES.with_borrow_mut(|entries| entries.push(entry));
    }
}

pub(crate) fn take() -> Vec<Entry> {
    ENTRIES.take()
}

/// Remarks on the last preemption if another task profits from it.
pub(crate) fn begin_poll(task: Option<Task>, is_stalled: bool) {
    AUTHOR.set(task);
    if !is_stalled
        && let Some((preempted, next)) = PREEMPTED.take().zip(task).filter(|(preempted, next)| preempted != next)
    {
        let predicate = format!("preempts {preempted}, and runs {}", next.short_name());
        ENTRIES.with_borrow_mut(|entries| entries.push(Entry { predicate, is_minor: true }));
    }
}

/// Returns the task that was polled.
pub(crate) fn end_poll() -> Option<Task> {
    AUTHOR.take()
}

pub(crate) fn note_preemption(task: Task) {
    PREEMPTED.set(Some(task));
}

/// Sends the `tracing` events of this thread to the journal, until the guard is dropped.
pub(crate) fn capture_events() -> DefaultGuard {
    // If only one dispatcher exists, `tracing` asks the default of whichever thread first reaches an event, and caches that answer for
    // all threads. A run without a trace would silence the event for good.
    static DISPATCHERS: LazyLock<[Dispatch; 2]> = LazyLock::new(|| [(); 2].map(|()| Dispatch::new(Journal)));

    PREEMPTED.set(None);
    dispatcher::set_default(&DISPATCHERS[0])
}

struct Journal;

impl Subscriber for Journal {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.is_event() && *metadata.level() <= Level::INFO
    }

    /// Not "always", under which a run without a trace would evaluate the fields of an event only after some run with one.
    fn register_callsite(&self, metadata: &'static Metadata<'static>) -> Interest {
        if self.enabled(metadata) { Interest::sometimes() } else { Interest::never() }
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(LevelFilter::INFO)
    }

    fn event(&self, event: &Event<'_>) {
        let level = *event.metadata().level();
        let verb = match level {
            Level::ERROR => "logs an error",
            Level::WARN => "logs a warning",
            _ => "logs",
        };
        let author = AUTHOR.get().map(|task| format!(" in {}", task.short_name())).unwrap_or_default();

        let mut predicate = format!("{verb}{author}:");
        event.record(&mut |field: &Field, value: &dyn fmt::Debug| {
            let _ = match field.name() {
                "message" => write!(predicate, " {value:?}"),
                name => write!(predicate, " {name}={value:?}"),
            };
        });
        push(Entry { predicate, is_minor: level == Level::INFO });
    }

    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }

    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}

    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}

    fn enter(&self, _: &span::Id) {}

    fn exit(&self, _: &span::Id) {}
}
