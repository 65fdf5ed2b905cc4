//! Reads and writes, on any kind of descriptor.

use std::os::fd::AsFd;

use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::sys::socket::{SockType, getsockopt, sockopt};
use nix::sys::time::TimeValLike;
use syscalls::Sysno;

use super::call::{Call, Outcome};
use super::system::MOST_RANDOM_BYTES;
use super::{Descriptor, DescriptorKind, small_transfers};
use crate::failure::{Errno, Failure, Result, Unsupported, error_result, fail, forwarded, refuse};
use crate::machine::Machine;
use crate::machine::clock::Deadline;
use crate::machine::thread::Interest;
use crate::sys;
use crate::sys::abi::{Buffer, MessageHeader};

impl Call {
    /// Returns the buffers of a read or a write.
    pub fn buffers(&self) -> Result<Vec<Buffer>> {
        let [_, address, length, ..] = self.arguments;
        match self.number {
            Sysno::readv | Sysno::writev | Sysno::pwritev => self.tracee.read_buffers(address, length),
            Sysno::recvmsg | Sysno::sendmsg => {
                let header: MessageHeader = self.tracee.read_value(address)?;
                self.tracee.read_buffers(header.buffers, header.buffer_count)
            }
            _ => Ok(vec![Buffer { address, length }]),
        }
    }

    /// Returns the flags of a read or a write on a socket.
    pub const fn message_flags(&self) -> i32 {
        match self.number {
            Sysno::recvmsg | Sysno::sendmsg => self.int(2),
            Sysno::recvfrom | Sysno::sendto | Sysno::recvmmsg | Sysno::sendmmsg => self.int(3),
            _ => 0,
        }
    }

    /// Returns the first buffer that a repeated call has not moved completely, without the part that it has.
    fn next_buffer(&self) -> Result<Option<Buffer>> {
        let mut skipped = self.transferred;
        for Buffer { address, length } in self.buffers()? {
            if skipped < length {
                return Ok(Some(Buffer { address: address + skipped, length: length - skipped }));
            }
            skipped -= length;
        }
        Ok(None)
    }

    fn fill_buffers(&self, mut bytes: &[u8]) -> Result<Outcome> {
        let total = bytes.len();
        for Buffer { address, length } in self.buffers()? {
            let (part, rest) = bytes.split_at(bytes.len().min(length as usize));
            self.tracee.write(address, part)?;
            bytes = rest;
        }
        Ok(Outcome::Answer(total as i64))
    }

    pub(super) fn total_length(&self) -> Result<u64> {
        Ok(self.buffers()?.iter().fold(0, |sum, buffer| sum.saturating_add(buffer.length)))
    }
}

impl Machine {
    pub(super) fn receive(&mut self, call: &mut Call) -> Result<Outcome> {
        let descriptor = self.descriptor(call, call.int(0))?;
        let is_plain = matches!(call.number, Sysno::read | Sysno::readv);
        match descriptor.kind {
            DescriptorKind::Random if is_plain => {
                let length = call.total_length()?.min(MOST_RANDOM_BYTES);
                return call.fill_buffers(&self.random_bytes(length as usize));
            }
            DescriptorKind::File | DescriptorKind::Random => return Ok(Outcome::Pass),
            DescriptorKind::Timer(_) if !is_plain || call.total_length()? < 8 => return fail(Errno::EINVAL),
            DescriptorKind::Timer(id) => {
                return match self.take_expirations(id, &descriptor)? {
                    0 => self.block_on(call, &descriptor, libc::POLLIN),
                    count => call.fill_buffers(&count.to_le_bytes()),
                };
            }
            DescriptorKind::Tcp(id) => {
                self.network.check_read(id, call.message_flags())?;
                if let Some(result) = small_transfers::receive(call, &descriptor)? {
                    return self.network.finish_read(id, call, result).map(Outcome::Answer);
                }
            }
            DescriptorKind::Udp | DescriptorKind::LocalSocket | DescriptorKind::Other => {}
        }

        let is_tcp = matches!(descriptor.kind, DescriptorKind::Tcp(_));
        let flags = call.message_flags();
        if call.number == Sysno::recvmmsg {
            let may_return_early = flags & (libc::MSG_WAITFORONE | libc::MSG_DONTWAIT) != 0 || call.int(2) <= 1;
            if !may_return_early && descriptor.is_blocking()? {
                return refuse(Unsupported::Feature("a blocking `recvmmsg` without `MSG_WAITFORONE`"));
            }

            // An interrupt between two messages would leave an error on the socket.
            let [number, messages, count, ..] = call.arguments;
            call.replace(Sysno::recvmmsg, &[number, messages, count, (flags | libc::MSG_WAITFORONE) as u64, 0])?;
        } else if (call.transferred > 0 || is_tcp && call.number == Sysno::recvfrom)
            && let Some(Buffer { address, length }) = call.next_buffer()?
        {
            call.replace(Sysno::recvfrom, &[call.arguments[0], address, length, flags as u64, 0, 0])?;
        }

        let Some(mut result) = self.attempt(call)? else { return self.block_on(call, &descriptor, libc::POLLIN) };
        if let DescriptorKind::Tcp(id) = descriptor.kind {
            result = self.network.finish_read(id, call, result)?;
        } else {
            self.activity += u64::from(result > 0);
        }

        let waits_for_all = flags & (libc::MSG_WAITALL | libc::MSG_PEEK) == libc::MSG_WAITALL
            && call.number != Sysno::recvmmsg
            && getsockopt(&descriptor.copy, sockopt::SockType) == Ok(SockType::Stream);
        if waits_for_all { continue_transfer(call, &descriptor, result) } else { Ok(Outcome::Answer(result)) }
    }

    pub(super) fn send(&mut self, call: &mut Call) -> Result<Outcome> {
        let descriptor = self.descriptor(call, call.int(0))?;
        let flags = call.message_flags();
        match descriptor.kind {
            DescriptorKind::File | DescriptorKind::Random => return self.write_file(call, &descriptor),
            DescriptorKind::Timer(_) => return fail(Errno::EINVAL),
            DescriptorKind::Udp => return self.send_datagrams(call, &descriptor),
            _ if call.number == Sysno::sendmmsg => return fail(Errno::ENOSYS),
            DescriptorKind::Tcp(_) if flags & libc::MSG_OOB != 0 => {
                return refuse(Unsupported::Feature("urgent data of TCP"));
            }
            DescriptorKind::Tcp(id) if !self.may_write(call, id, &descriptor)? => {
                return self.block_on(call, &descriptor, libc::POLLOUT);
            }
            DescriptorKind::LocalSocket => self.check_local_destination(call)?,
            DescriptorKind::Tcp(_) if let Some(count) = small_transfers::send_bytes(call, &descriptor) => {
                return continue_transfer(call, &descriptor, count);
            }
            DescriptorKind::Tcp(_) | DescriptorKind::Other => {}
        }

        // TCP ignores the address of `sendto`, but the Unix socket in its place would not.
        let is_tcp = matches!(descriptor.kind, DescriptorKind::Tcp(_));
        if (call.transferred > 0 || is_tcp && call.number == Sysno::sendto)
            && let Some(Buffer { address, length }) = call.next_buffer()?
        {
            let number = if descriptor.kind == DescriptorKind::Other { Sysno::write } else { Sysno::sendto };
            call.replace(number, &[call.arguments[0], address, length, flags as u64, 0, 0])?;
        }

        let Some(result) = self.attempt(call)? else { return self.block_on(call, &descriptor, libc::POLLOUT) };
        self.activity += u64::from(!is_tcp && result >= 0);
        continue_transfer(call, &descriptor, result)
    }

    /// Returns false if a write on a TCP socket has to wait for the handshake. A broken pipe raises its signal.
    fn may_write(&mut self, call: &Call, id: u64, descriptor: &Descriptor) -> Result<bool> {
        let flags = call.message_flags();
        let result = self.network.may_write(id, flags, descriptor);
        if matches!(result, Err(Failure::Errno(Errno::EPIPE)))
            && flags & libc::MSG_NOSIGNAL == 0
            && call.transferred == 0
        {
            sys::send_signal_to_thread(call.process, call.tracee.0, libc::SIGPIPE)?;
        }
        result
    }

    /// Performs `sendfile` in the tracer, because the kernel gives up on a pending interrupt before it tries.
    pub(super) fn send_file(&mut self, call: &mut Call) -> Result<Outcome> {
        let to = self.descriptor(call, call.int(0))?;
        let from = self.descriptor(call, call.int(1))?;
        match (from.kind, to.kind) {
            (DescriptorKind::File, DescriptorKind::File) => return self.write_file(call, &to),
            (DescriptorKind::File, DescriptorKind::Tcp(id)) if !self.may_write(call, id, &to)? => {
                return self.block_on(call, &to, libc::POLLOUT);
            }
            (DescriptorKind::File, DescriptorKind::Tcp(_) | DescriptorKind::LocalSocket) => {}
            _ => return fail(Errno::EINVAL),
        }

        let [_, _, place, count, ..] = call.arguments;
        let mut offset = if place == 0 { None } else { Some(call.tracee.read_value::<i64>(place)?) };
        let flags = OFlag::from_bits_retain(fcntl(&to.copy, FcntlArg::F_GETFL)?);
        fcntl(&to.copy, FcntlArg::F_SETFL(flags | OFlag::O_NONBLOCK))?;
        let result = sys::send_file(to.copy.as_fd(), from.copy.as_fd(), offset.as_mut(), count);
        fcntl(&to.copy, FcntlArg::F_SETFL(flags))?;

        if result.as_ref().is_err_and(|error| error.raw_os_error() == Some(libc::EAGAIN)) {
            return self.block_on(call, &to, libc::POLLOUT);
        }
        if result.as_ref().is_err_and(|error| error.raw_os_error() == Some(libc::EPIPE)) {
            sys::send_signal_to_thread(call.process, call.tracee.0, libc::SIGPIPE)?;
        }

        self.activity += 1;
        call.tracee.write_unless_null(place, &offset.unwrap_or(0))?;
        forwarded(result).map(Outcome::Answer)
    }

    /// Makes a call wait for an event on the descriptor of its first argument, as far as the descriptor's settings allow.
    pub fn block_on(&self, call: &mut Call, descriptor: &Descriptor, event: i16) -> Result<Outcome> {
        if !descriptor.is_blocking()? || call.message_flags() & libc::MSG_DONTWAIT != 0 {
            return fail(Errno::EAGAIN);
        }

        let timeout = if event == libc::POLLIN {
            getsockopt(&descriptor.copy, sockopt::ReceiveTimeout)
        } else {
            getsockopt(&descriptor.copy, sockopt::SendTimeout)
        };
        call.deadline.get_or_insert(match timeout.map(|time| time.num_microseconds()) {
            Ok(micros @ 1..) => self.clock.after((micros as u64).min(u64::MAX >> 12) * 1_000),
            _ => Deadline::Never,
        });

        let at_deadline = if call.number == Sysno::connect { Errno::EINPROGRESS } else { Errno::EAGAIN };
        Ok(self.wait_in_kernel(Interest::Descriptors(vec![(call.int(0), event)]), error_result(at_deadline)))
    }
}

/// Repeats a blocking call for the rest of its bytes, because the interrupt has ended it at its first wait.
fn continue_transfer(call: &mut Call, descriptor: &Descriptor, result: i64) -> Result<Outcome> {
    let is_partial = result > 0 && call.transferred + (result as u64) < call.total_length()?;
    if is_partial && call.message_flags() & libc::MSG_DONTWAIT == 0 && descriptor.is_blocking()? {
        call.transferred += result as u64;
        return Ok(Outcome::Repeat);
    }
    Ok(Outcome::Answer(result))
}
