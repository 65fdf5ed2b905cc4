//! Lets the tracer take over a process before `main`. So any program that links Partita, also a test, can start a tracer.

use std::ffi::CStr;

const VARIABLE: &CStr = c"PARTITA_BECOMES_TRACER";

#[used]
#[unsafe(link_section = ".init_array")]
static CONSTRUCTOR: extern "C" fn() = take_over;

extern "C" fn take_over() {
    // SAFETY: the name is a C string, and no other thread exists yet.
    if !unsafe { libc::getenv(VARIABLE.as_ptr()) }.is_null() {
        super::exit(crate::supervisor::main());
    }
}

/// Returns the variable that turns a process into a tracer.
pub fn variable() -> &'static str {
    // This use keeps the linker from dropping the constructor.
    std::hint::black_box(&CONSTRUCTOR);
    VARIABLE.to_str().expect("it is ASCII")
}
