//! Small reads and writes on TCP sockets, which the tracer performs itself. That takes one stop of the thread instead of two.
//!
//! Both functions return `None` if they have changed nothing, and the kernel has to perform the call. That leaves it the rare cases,
//! such as a wait, a bad buffer or a broken pipe.

use std::os::fd::AsRawFd;

use nix::sys::socket::{MsgFlags, recv, send};
use syscalls::Sysno;

use super::Descriptor;
use super::call::Call;
use crate::failure::{Errno, Result, error_result};

/// For more bytes, the further copy costs as much as the stop.
const MOST_BYTES: usize = 16 << 10;

/// Returns the address and the length of the buffer of a new call that has only one, and no flag that matters.
fn plain_buffer(call: &Call) -> Option<(u64, usize)> {
    let [_, address, length, ..] = call.arguments;
    let is_plain = matches!(call.number, Sysno::read | Sysno::recvfrom | Sysno::write | Sysno::sendto)
        && call.message_flags() & !(libc::MSG_DONTWAIT | libc::MSG_NOSIGNAL) == 0;
    (is_plain && call.transferred == 0 && (1..=i32::MAX as u64).contains(&length))
        .then_some((address, length as usize))
}

pub(super) fn receive(call: &Call, socket: &Descriptor) -> Result<Option<i64>> {
    let Some((address, length)) = plain_buffer(call) else { return Ok(None) };
    let mut buffer = [0; MOST_BYTES];
    let buffer = &mut buffer[..length.min(MOST_BYTES)];

    // The bytes stay in the socket until the process has them, because its buffer may be bad.
    match recv(socket.copy.as_raw_fd(), buffer, MsgFlags::MSG_PEEK | MsgFlags::MSG_DONTWAIT) {
        Err(Errno::EAGAIN) if socket.is_blocking()? => Ok(None),
        Err(errno) => Ok(Some(error_result(errno))),
        Ok(0) => Ok(Some(0)),
        Ok(count) if count == MOST_BYTES || call.tracee.write(address, &buffer[..count]).is_err() => Ok(None),
        Ok(count) => {
            let taken = recv(socket.copy.as_raw_fd(), &mut buffer[..count], MsgFlags::MSG_DONTWAIT)?;
            assert_eq!(taken, count, "no thread has run since the peek");
            Ok(Some(count as i64))
        }
    }
}

pub(super) fn send_bytes(call: &Call, socket: &Descriptor) -> Option<i64> {
    let (address, length) = plain_buffer(call).filter(|&(_, length)| length <= MOST_BYTES)?;
    let bytes = call.tracee.read(address, length).ok()?;
    let count = send(socket.copy.as_raw_fd(), &bytes, MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_NOSIGNAL).ok()?;
    Some(count as i64)
}
