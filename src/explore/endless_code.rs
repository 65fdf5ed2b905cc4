//! The end of a process in which the code of a node never yields.
//!
//! Such a run cannot return, and its thread cannot be stopped. So a watchdog ends the whole process, and no result of that run is stored.

use std::io::Write;
use std::sync::{Mutex, PoisonError};

use partita_check::{Class, Verdict};

static REFUTATION: Mutex<Option<String>> = Mutex::new(None);

/// Notes that the command has found a refutation, which endless code in a later run must not hide. Only the first `sentence` is kept.
pub fn note_refutation(sentence: impl FnOnce() -> String) {
    REFUTATION.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert_with(sentence);
}

/// Prints why a run cannot go on, and returns the exit code with which the process has to end.
pub fn report(explanation: &str) -> u8 {
    let refutation = REFUTATION.lock().unwrap_or_else(PoisonError::into_inner).take();
    let (message, verdict) = match refutation {
        Some(sentence) => {
            (format!("error: {explanation}\nREFUTED before that: {sentence}\n"), Verdict::Refuted(Class::Safety))
        }
        None => (format!("error: {explanation}\n"), Verdict::Inconclusive),
    };

    // `eprintln!` would go to the buffer of a test, which nobody prints any more.
    _ = std::io::stderr().write_all(message.as_bytes());
    verdict.exit_code()
}
