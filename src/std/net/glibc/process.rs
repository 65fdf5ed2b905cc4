//! The functions of names, the user, the environment, signals, threads and processes.

use std::ffi::{CStr, c_int, c_void};
use std::io::Write;
use std::net::{IpAddr, SocketAddr};
use std::ptr::{null, null_mut};

use libc::addrinfo;

use super::memory::{Buffer, In, Out, Text, encode_address};
use super::{answer, is_in_program, refuse};
use crate::net::refusal::Refusal;
use crate::net::{Kernel, blocking, interned, with_kernel};

/// A blocking closure that waits for this much real time waits for a task, and not for a lock that another run holds.
static LONGEST_WAIT: libc::timespec = libc::timespec { tv_sec: 5, tv_nsec: 0 };

/// Marks the results of `getaddrinfo` that are Partita's. glibc has no such flag.
const SIMULATED: c_int = 1 << 30;

/// The exit code of an inconclusive run.
const INCONCLUSIVE: c_int = 3;

type Opaque = *mut c_void;

/// A result of `getaddrinfo`, with the address to which it points.
#[repr(C)]
struct Resolved {
    info: addrinfo,
    address: Vec<u32>,
}

fn resolve(
    kernel: &mut Kernel,
    name: &Text,
    service: &Text,
    hints: Option<&addrinfo>,
) -> Result<Box<Resolved>, c_int> {
    let (flags, wanted_family) = hints.map_or((0, libc::AF_UNSPEC), |hints| (hints.ai_flags, hints.ai_family));
    let text = name.get().unwrap_or(if flags & libc::AI_PASSIVE == 0 { c"127.0.0.1" } else { c"0.0.0.0" });
    let name = text.to_string_lossy();
    let port = service.get().unwrap_or(c"0").to_string_lossy().parse().map_err(|_| libc::EAI_SERVICE)?;
    if flags & libc::AI_NUMERICHOST != 0 && name.parse::<IpAddr>().is_err() {
        return Err(libc::EAI_NONAME);
    }
    let Some(ip) = kernel.stack.names.resolve(&name) else {
        return kernel.refuse(Refusal::UnknownName(name.into_owned())).map_err(|_| libc::EAI_NONAME);
    };

    let family = if ip.is_ipv4() { libc::AF_INET } else { libc::AF_INET6 };
    if ![family, libc::AF_UNSPEC].contains(&wanted_family) {
        return Err(libc::EAI_NONAME);
    }

    let bytes = encode_address(SocketAddr::new(ip, port));
    let mut address: Vec<_> = bytes.as_chunks().0.iter().map(|&word| u32::from_ne_bytes(word)).collect();
    let info = addrinfo {
        ai_flags: SIMULATED,
        ai_family: family,
        ai_socktype: libc::SOCK_STREAM,
        ai_protocol: libc::IPPROTO_TCP,
        ai_addrlen: bytes.len() as libc::socklen_t,
        ai_addr: address.as_mut_ptr().cast(),
        ai_canonname: if flags & libc::AI_CANONNAME == 0 { null_mut() } else { interned(text).as_ptr().cast_mut() },
        ai_next: null_mut(),
    };
    Ok(Box::new(Resolved { info, address }))
}

fn assign(name: &Text, value: Option<&CStr>, overwrites: bool) -> c_int {
    answer(|kernel| {
        let name = name.get().unwrap_or_default().to_bytes();
        if name.is_empty() || name.contains(&b'=') {
            return Err(libc::EINVAL);
        }
        if overwrites || kernel.process.variable(name).is_none() {
            kernel.process.environment.push((name.to_vec(), value.map(interned)));
        }
        Ok(0)
    })
}

/// Returns the user of every program, whose home does not exist.
const fn fixed_user(id: libc::uid_t) -> libc::passwd {
    libc::passwd {
        pw_name: c"partita".as_ptr().cast_mut(),
        pw_passwd: c"x".as_ptr().cast_mut(),
        pw_uid: id,
        pw_gid: id,
        pw_gecos: c"".as_ptr().cast_mut(),
        pw_dir: c"/nonexistent".as_ptr().cast_mut(),
        pw_shell: c"/bin/sh".as_ptr().cast_mut(),
    }
}

/// Refuses a call that returns its error instead of setting `errno`.
fn refuse_with_code(refusal: Refusal) -> c_int {
    refuse(refusal);
    libc::EPERM
}

/// Limits the wait of a blocking closure for a futex. Returns whether it has made the wait, which may always end spuriously.
pub(crate) fn watch_futex(address: Opaque, operation: c_int, expected: usize, is_timed: bool) -> bool {
    let is_wait = matches!(operation & libc::FUTEX_CMD_MASK, libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET);
    if !(is_wait && blocking::note_wait(is_timed)) || is_timed {
        return false;
    }

    let operation = libc::FUTEX_WAIT | operation & libc::FUTEX_PRIVATE_FLAG;
    // SAFETY: The kernel checks the address, and writes to no memory in this operation.
    let result = unsafe {
        crate::glibc::original_syscall()(libc::SYS_futex, address, operation, expected, &raw const LONGEST_WAIT)
    };
    if result < 0 && std::io::Error::last_os_error().raw_os_error() == Some(libc::ETIMEDOUT) {
        blocking::give_up();
    }
    true
}

replace! {
    fn getaddrinfo(name: Text, service: Text, hints: In<addrinfo>, out: Out<Opaque>) -> c_int, if is_in_program() => {
        match with_kernel(|kernel| resolve(kernel, &name, &service, hints.get())).unwrap_or(Err(libc::EAI_FAIL)) {
            Ok(found) => {
                out.put(Box::into_raw(found).cast());
                0
            }
            Err(code) => code,
        }
    }

    fn freeaddrinfo(found: *mut addrinfo) -> (),
    // SAFETY: The caller passes null or a result of `getaddrinfo`.
    if unsafe { found.as_ref() }.is_some_and(|found| found.ai_flags == SIMULATED) => {
        // SAFETY: The flag shows that the pointer is that of the box above.
        drop(unsafe { Box::from_raw(found.cast::<Resolved>()) });
    }

    fn gethostname(out: Out<u8>, capacity: usize) -> c_int, if is_in_program() => {
        // SAFETY: The caller passes a pointer with its length.
        let out = unsafe { Buffer::new(out, capacity) };
        answer(|kernel| {
            let name = kernel.process.environment[0].1.ok_or(libc::EINVAL)?.to_bytes_with_nul();
            if out.fill(name) == name.len() { Ok(0) } else { Err(libc::ENAMETOOLONG) }
        })
    }

    // glibc would ask a daemon for the user, but only in the first run of a process.
    fn getpwuid_r(user: libc::uid_t, out: *mut libc::passwd, texts: Opaque, capacity: usize, found: Out<*mut libc::passwd>) -> c_int,
    if is_in_program() => {
        // SAFETY: The caller passes a pointer to a writable `passwd`.
        unsafe { out.write(fixed_user(user)) };
        found.put(out);
        0
    }

    fn setenv(name: Text, value: Text, overwrites: c_int) -> c_int, if is_in_program() => {
        assign(&name, value.get(), overwrites != 0)
    }

    fn unsetenv(name: Text) -> c_int, if is_in_program() => {
        assign(&name, None, true)
    }

    // Otherwise a service that waits for Ctrl-C would take that signal from the simulator.
    fn sigaction(signal: c_int, new: *const libc::sigaction, old: *mut libc::sigaction) -> c_int,
    if !new.is_null() && is_in_program() => {
        // SAFETY: The arguments are the caller's, and the new action may be null.
        unsafe { sigaction(signal, null(), old) }
    }

    fn pthread_create(thread: Opaque, attributes: Opaque, start: Opaque, argument: Opaque) -> c_int,
    if with_kernel(|kernel| std::mem::take(&mut kernel.process.may_start_thread)) == Some(false) => {
        refuse_with_code(Refusal::Thread)
    }

    fn fork() -> c_int, if is_in_program() => {
        refuse(Refusal::ChildProcess)
    }

    fn posix_spawn(id: Opaque, path: Text, actions: Opaque, attributes: Opaque, words: Opaque, variables: Opaque) -> c_int,
    if is_in_program() => {
        refuse_with_code(Refusal::ChildProcess)
    }

    fn posix_spawnp(id: Opaque, path: Text, actions: Opaque, attributes: Opaque, words: Opaque, variables: Opaque) -> c_int,
    if is_in_program() => {
        refuse_with_code(Refusal::ChildProcess)
    }

    // This cannot return or unwind. With the program's own code, a test that had run no seed might pass.
    fn exit(code: c_int) -> !, if is_in_program() => {
        let says = "error: a simulated program called `std::process::exit`; let its main function return instead\n";
        _ = std::io::stderr().write_all(says.as_bytes());
        // SAFETY: The function has no preconditions.
        unsafe { libc::_exit(INCONCLUSIVE) }
    }
}
