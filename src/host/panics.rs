//! The message of a caught panic.

use std::any::Any;

/// Returns the message in the payload of a panic, or a placeholder if the payload is not a string.
#[must_use]
pub fn panic_message(payload: &(dyn Any + Send)) -> &str {
    let formatted = payload.downcast_ref::<String>().map(String::as_str);
    formatted.or(payload.downcast_ref::<&str>().copied()).unwrap_or("a panic without a message")
}
