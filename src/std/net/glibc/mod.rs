//! The replaced functions of glibc. Each converts its arguments, and leaves all decisions to the safe [`Kernel`].

/// Defines functions that are simulated if their condition holds, and are glibc's otherwise.
macro_rules! replace {
    ($(fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty, if $condition:expr => $body:block)*) => {$(
        // SAFETY: It has the signature and the contract of the function that it replaces. On both supported targets, variadic
        // integers are passed like named ones.
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $type),*) -> $result {
            if $condition {
                $body
            } else {
                static CACHE: std::sync::atomic::AtomicPtr<std::ffi::c_void> = std::sync::atomic::AtomicPtr::new(std::ptr::null_mut());
                let address = crate::glibc::original(&CACHE, const { super::symbol(concat!(stringify!($name), "\0")) });
                // SAFETY: The address is that of glibc's function, which has this signature.
                let original = unsafe { std::mem::transmute::<*mut std::ffi::c_void, unsafe extern "C" fn($($type),*) -> $result>(address) };
                // SAFETY: The arguments are the caller's, who has met the same contract.
                unsafe { original($($argument),*) }
            }
        }
    )*};
}

mod filter;
mod inspection;
mod memory;
mod process;
#[expect(suspicious_runtime_symbol_definitions, reason = "`In` and `Out` are transparent wrappers of pointers")]
mod sockets;

use std::ffi::{CStr, c_int};

use super::refusal::Refusal;
use super::sockets::FIRST_DESCRIPTOR;
use super::{Errno, Kernel, with_kernel};
pub(super) use filter::{filter_this_thread, take_trapped_call};
pub use inspection::note_polled_task;
pub(super) use inspection::{CallStack, Thread, addresses_of_statics};
pub(crate) use process::watch_futex;

const fn symbol(name: &str) -> &CStr {
    let Ok(symbol) = CStr::from_bytes_with_nul(name.as_bytes()) else { panic!("a symbol ends with its only zero") };
    symbol
}

fn is_in_program() -> bool {
    with_kernel(|_| ()).is_some()
}

const fn is_simulated(fd: c_int) -> bool {
    fd >= FIRST_DESCRIPTOR
}

/// Returns the result of a system call, or sets `errno` and returns -1.
fn answer<T: From<i8>>(call: impl FnOnce(&mut Kernel) -> Result<T, Errno>) -> T {
    with_kernel(call).unwrap_or(Err(libc::EBADF)).unwrap_or_else(|error| {
        // SAFETY: The function has no preconditions.
        let errno = unsafe { libc::__errno_location() };
        // SAFETY: It has returned the address of this thread's `errno`.
        unsafe { errno.write(error) };
        T::from(-1)
    })
}

fn refuse(refusal: Refusal) -> c_int {
    answer(|kernel| kernel.refuse(refusal))
}
