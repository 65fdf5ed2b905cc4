//! Suppression of panic messages: a node's panic is a result, and a message for each of many runs would be noise.
//!
//! The panic hook, which prints panics, belongs to the program and not to a library. So the first quiet run only
//! wraps the existing hook. The wrapper suppresses the panics of quiet threads and passes on all others.

use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind, set_hook, take_hook};
use std::sync::Once;

use partita_host::{SeenPanic, panic_message};

thread_local! {
    /// The message of the last panic, while this thread is quiet.
    static HELD_BACK: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Calls `act`, in which nodes may panic, and prints nothing for panics that are caught within it. A panic that escapes is not a
/// node's: it is printed and propagates. Threads that `act` starts print their panics as usual.
pub fn quietly<T>(act: impl FnOnce() -> T) -> T {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let usual = take_hook();
        set_hook(Box::new(move |panic| {
            SeenPanic::remember(panic);
            let hold_back =
                |said: &RefCell<Option<String>>| said.borrow_mut().as_mut().map(|said| *said = panic.to_string());
            // The thread-local may already be destroyed if the thread is exiting.
            if HELD_BACK.try_with(hold_back).ok().flatten().is_none() {
                usual(panic);
            }
        }));
    });
    let outer = HELD_BACK.replace(Some(String::new()));
    let outcome = catch_unwind(AssertUnwindSafe(act));
    let said = HELD_BACK.replace(outer);
    outcome.unwrap_or_else(|panic| {
        HELD_BACK.with_borrow_mut(|outer| match outer {
            Some(outer) => *outer = said.unwrap_or_default(),
            None => eprintln!("{}", said.unwrap_or_default()),
        });
        resume_unwind(panic)
    })
}

/// Calls `act`, and returns the message of a panic that escapes from it.
pub fn caught<T>(act: impl FnOnce() -> T) -> Result<T, String> {
    catch_unwind(AssertUnwindSafe(act)).map_err(|panic| panic_message(&*panic).to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The test's hook counts the panics that reach it. A quiet thread's panics do not, unless they escape.
    #[test]
    fn only_panics_within_are_held_back() {
        let caught = |says: &'static str| catch_unwind(|| panic!("{says}")).is_err();
        let (inner, held_back) = quietly(|| {
            let inner = quietly(|| caught("inner"));
            (inner && caught("outer"), HELD_BACK.with_borrow(Clone::clone))
        });
        assert!(inner && held_back.is_some_and(|said| said.ends_with("outer")));
        assert_eq!(HELD_BACK.with_borrow(Clone::clone), None, "the thread is loud again");
        let left = catch_unwind(|| quietly(|| panic!("it leaves"))).expect_err("it goes on");
        assert_eq!(left.downcast_ref::<&str>(), Some(&"it leaves"));
        assert_eq!(HELD_BACK.with_borrow(Clone::clone), None, "the thread is loud again");
    }
}
