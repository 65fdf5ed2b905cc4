//! The engine of the playground as a WebAssembly module.
//!
//! The page asks for room with [`reserve`], writes a request there, and calls [`answer`]; the reply is at the address that it
//! returns, as long as [`length`] says. Progress, and a panic's message before the module ends, go to [`tell`] and [`panicked`].

use std::panic::set_hook;
use std::sync::{Mutex, MutexGuard, PoisonError};

#[link(wasm_import_module = "env")]
unsafe extern "C" {
    safe fn tell(text: *const u8, length: usize);
    safe fn panicked(text: *const u8, length: usize, refutes: bool);
}

static REQUEST: Mutex<Vec<u8>> = Mutex::new(Vec::new());
static REPLY: Mutex<String> = Mutex::new(String::new());

fn held<T>(of: &Mutex<T>) -> MutexGuard<'_, T> {
    of.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Makes room for a request of `length` bytes.
#[unsafe(no_mangle)]
pub extern "C" fn reserve(length: usize) -> *mut u8 {
    let mut request = held(&REQUEST);
    request.clear();
    request.resize(length, 0);
    request.as_mut_ptr()
}

/// Answers the request.
#[unsafe(no_mangle)]
pub extern "C" fn answer() -> *const u8 {
    set_hook(Box::new(|panic| {
        let says = panic.to_string();
        panicked(says.as_ptr(), says.len(), partita::playground::is_simulating());
    }));
    let request = String::from_utf8_lossy(&held(&REQUEST)).into_owned();
    let mut reply = held(&REPLY);
    *reply = partita::playground::answer(&request, &mut |progress| tell(progress.as_ptr(), progress.len()));
    reply.as_ptr()
}

/// The length of the last reply in bytes.
#[unsafe(no_mangle)]
pub extern "C" fn length() -> usize {
    held(&REPLY).len()
}
