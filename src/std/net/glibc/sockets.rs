//! The functions of sockets and of epoll.

use std::ffi::{c_int, c_uint, c_ulong, c_void};

use libc::{epoll_event, pollfd, socklen_t};
use partita::kernel::Span;

use super::memory::{Buffer, In, MessageHeader, Out, SizedOut, decode_address};
use super::{answer, is_in_program, is_simulated, refuse};
use crate::net::epoll::revoke_token;
use crate::net::refusal::Refusal;
use crate::net::with_kernel;
use crate::run_thread::is_in_run;

/// Whether a node writes to the standard output. That gets the results of the command, so the bytes go to the standard error instead.
fn is_print(fd: c_int) -> bool {
    fd == libc::STDOUT_FILENO && is_in_run()
}

fn accept_with(fd: c_int, out: SizedOut<'_>, flags: c_int) -> c_int {
    answer(|kernel| {
        let (accepted, peer) = kernel.accept(fd, flags & libc::SOCK_NONBLOCK != 0)?;
        out.put_address(peer);
        Ok(accepted)
    })
}

fn receive_into(fd: c_int, buffers: &[Buffer<Out<u8>>], flags: c_int) -> isize {
    answer(|kernel| {
        let bytes = kernel.read(fd, buffers.iter().map(Buffer::length).sum(), flags)?;
        Ok(buffers.iter().fold(0, |done, buffer| done + buffer.fill(&bytes[done..])) as isize)
    })
}

fn send_bytes(fd: c_int, bytes: &[u8], flags: c_int) -> isize {
    // Partita itself wakes tasks between the turns of a program, and so writes to the waker of their runtime.
    if !is_in_program() {
        return bytes.len() as isize;
    }
    answer(|kernel| Ok(kernel.write(fd, bytes, flags)? as isize))
}

/// Copies only one byte more than the socket can take, because a caller offers the whole rest of a large body in each call.
fn send_gathered(fd: c_int, buffers: &[Buffer<In<u8>>], flags: c_int) -> isize {
    answer(|kernel| {
        let most = kernel.room(fd) + 1;
        let length = buffers.iter().map(Buffer::length).fold(0, usize::saturating_add);
        let mut bytes = Vec::with_capacity(most.min(length));
        for buffer in buffers {
            let offered = buffer.values();
            bytes.extend_from_slice(&offered[..offered.len().min(most - bytes.len())]);
        }
        Ok(kernel.write(fd, &bytes, flags)? as isize)
    })
}

fn set_nonblocking(fd: c_int, is_nonblocking: bool) -> c_int {
    answer(|kernel| {
        kernel.socket(fd)?.is_nonblocking = is_nonblocking;
        Ok(0)
    })
}

replace! {
    fn socket(domain: c_int, kind: c_int, protocol: c_int) -> c_int, if is_in_program() => {
        answer(|kernel| kernel.open(domain, kind, protocol))
    }

    // The first runtime makes the one pair through which tokio learns of signals.
    fn socketpair(domain: c_int, kind: c_int, protocol: c_int, out: Out<c_int>) -> c_int,
    if with_kernel(|kernel| kernel.process.has_runtime) == Some(true) => {
        refuse(Refusal::OtherSocket)
    }

    fn bind(fd: c_int, address: In<u8>, length: socklen_t) -> c_int, if is_simulated(fd) => {
        // SAFETY: The caller passes a pointer with its length.
        let address = unsafe { Buffer::new(address, length as usize) };
        answer(|kernel| kernel.bind(fd, decode_address(address.values())?).map(|_| 0))
    }

    fn connect(fd: c_int, address: In<u8>, length: socklen_t) -> c_int, if is_simulated(fd) => {
        // SAFETY: The caller passes a pointer with its length.
        let address = unsafe { Buffer::new(address, length as usize) };
        answer(|kernel| kernel.connect(fd, decode_address(address.values())?).map(|()| 0))
    }

    fn listen(fd: c_int, backlog: c_int) -> c_int, if is_simulated(fd) => {
        answer(|kernel| kernel.listen(fd, backlog).map(|()| 0))
    }

    fn accept(fd: c_int, out: Out<u8>, length: Option<&mut socklen_t>) -> c_int, if is_simulated(fd) => {
        // SAFETY: The caller passes a pointer with its length.
        accept_with(fd, unsafe { SizedOut::new(out, length) }, 0)
    }

    fn accept4(fd: c_int, out: Out<u8>, length: Option<&mut socklen_t>, flags: c_int) -> c_int, if is_simulated(fd) => {
        // SAFETY: The caller passes a pointer with its length.
        accept_with(fd, unsafe { SizedOut::new(out, length) }, flags)
    }

    fn getsockname(fd: c_int, out: Out<u8>, length: Option<&mut socklen_t>) -> c_int, if is_simulated(fd) => {
        // SAFETY: The caller passes a pointer with its length.
        let out = unsafe { SizedOut::new(out, length) };
        answer(|kernel| {
            out.put_address(kernel.local_address(fd)?);
            Ok(0)
        })
    }

    fn getpeername(fd: c_int, out: Out<u8>, length: Option<&mut socklen_t>) -> c_int, if is_simulated(fd) => {
        // SAFETY: The caller passes a pointer with its length.
        let out = unsafe { SizedOut::new(out, length) };
        answer(|kernel| {
            out.put_address(kernel.peer_address(fd)?);
            Ok(0)
        })
    }

    fn setsockopt(fd: c_int, level: c_int, name: c_int, value: In<u8>, length: socklen_t) -> c_int, if is_simulated(fd) => {
        // SAFETY: The caller passes a pointer with its length.
        let value = unsafe { Buffer::new(value, length as usize) };
        let numbers = value.values().as_chunks().0.iter().map(|&bytes| c_int::from_ne_bytes(bytes));
        answer(|kernel| kernel.set_option(fd, (level, name), numbers.collect()).map(|()| 0))
    }

    fn getsockopt(fd: c_int, level: c_int, name: c_int, out: Out<u8>, length: Option<&mut socklen_t>) -> c_int,
    if is_simulated(fd) => {
        // SAFETY: The caller passes a pointer with its length.
        let out = unsafe { SizedOut::new(out, length) };
        answer(|kernel| {
            let bytes: Vec<u8> = kernel.option(fd, (level, name))?.into_iter().flat_map(c_int::to_ne_bytes).collect();
            out.put_option(&bytes).map(|()| 0)
        })
    }

    fn read(fd: c_int, start: Out<u8>, length: usize) -> isize, if is_simulated(fd) => {
        // SAFETY: The caller passes a pointer with its length.
        if length == 0 { 0 } else { receive_into(fd, &[unsafe { Buffer::new(start, length) }], 0) }
    }

    fn recv(fd: c_int, start: Out<u8>, length: usize, flags: c_int) -> isize, if is_simulated(fd) => {
        // SAFETY: The caller passes a pointer with its length.
        receive_into(fd, &[unsafe { Buffer::new(start, length) }], flags)
    }

    fn readv(fd: c_int, buffers: In<Buffer<Out<u8>>>, count: c_int) -> isize, if is_simulated(fd) => {
        let Ok(count) = usize::try_from(count) else { return answer(|_| Err(libc::EINVAL)) };
        // SAFETY: The caller passes a pointer with its length.
        receive_into(fd, unsafe { Buffer::new(buffers, count) }.values(), 0)
    }

    fn write(fd: c_int, start: In<u8>, length: usize) -> isize, if is_simulated(fd) || is_print(fd) => {
        if is_print(fd) {
            // SAFETY: The other arguments are the caller's.
            return unsafe { write(libc::STDERR_FILENO, start, length) };
        }
        // SAFETY: The caller passes a pointer with its length.
        send_bytes(fd, unsafe { Buffer::new(start, length) }.values(), 0)
    }

    fn send(fd: c_int, start: In<u8>, length: usize, flags: c_int) -> isize, if is_simulated(fd) => {
        // SAFETY: The caller passes a pointer with its length.
        send_bytes(fd, unsafe { Buffer::new(start, length) }.values(), flags)
    }

    fn writev(fd: c_int, buffers: In<Buffer<In<u8>>>, count: c_int) -> isize, if is_simulated(fd) || is_print(fd) => {
        if is_print(fd) {
            // SAFETY: The other arguments are the caller's.
            return unsafe { writev(libc::STDERR_FILENO, buffers, count) };
        }
        let Ok(count) = usize::try_from(count) else { return answer(|_| Err(libc::EINVAL)) };
        // SAFETY: The caller passes a pointer with its length.
        send_gathered(fd, unsafe { Buffer::new(buffers, count) }.values(), 0)
    }

    fn sendmsg(fd: c_int, header: In<MessageHeader>, flags: c_int) -> isize, if is_simulated(fd) => {
        send_gathered(fd, header.get().map_or(&[], |header| header.buffers.values()), flags)
    }

    fn shutdown(fd: c_int, how: c_int) -> c_int, if is_simulated(fd) => {
        answer(|kernel| kernel.shut_down(fd, how).map(|()| 0))
    }

    // The filter would take a negative descriptor for a simulated one.
    fn close(fd: c_int) -> c_int, if is_simulated(fd) || fd < 0 => {
        if fd < 0 {
            return answer(|_| Err(libc::EBADF));
        }
        with_kernel(|kernel| kernel.close(fd));
        0
    }

    fn fcntl(fd: c_int, command: c_int, value: *mut c_void) -> c_int, if is_simulated(fd) => {
        match command {
            // The standard library asks this before it closes a descriptor, also after a crash.
            libc::F_GETFD => libc::FD_CLOEXEC,
            libc::F_SETFD => 0,
            libc::F_GETFL => answer(|kernel| {
                Ok(libc::O_RDWR | if kernel.socket(fd)?.is_nonblocking { libc::O_NONBLOCK } else { 0 })
            }),
            libc::F_SETFL => set_nonblocking(fd, value.addr() as c_int & libc::O_NONBLOCK != 0),
            libc::F_DUPFD_CLOEXEC => {
                answer(|kernel| kernel.open_for_runtime(Refusal::Unimplemented("`try_clone`".to_owned())))
            }
            _ => refuse(Refusal::Unimplemented(format!("the command {command} of `fcntl`"))),
        }
    }

    fn ioctl(fd: c_int, command: c_ulong, value: *mut c_int) -> c_int, if is_simulated(fd) => {
        match command {
            // SAFETY: With this command, the caller passes a pointer to an integer.
            libc::FIONBIO => set_nonblocking(fd, unsafe { value.read() } != 0),
            libc::FIONREAD => answer(|kernel| {
                let unread = kernel.unread(fd)? as c_int;
                // SAFETY: With this command, the caller passes a pointer to a writable integer.
                unsafe { value.write(unread) };
                Ok(0)
            }),
            _ => refuse(Refusal::Unimplemented(format!("the command {command:#x} of `ioctl`"))),
        }
    }

    fn poll(all: In<pollfd>, count: libc::nfds_t, timeout: c_int) -> c_int,
    // SAFETY: The caller passes a pointer with its length.
    if is_in_program() && unsafe { Buffer::new(all, count as usize) }.values().iter().any(|it| is_simulated(it.fd)) => {
        refuse(Refusal::BlockingSocket)
    }

    fn eventfd(initial: c_uint, flags: c_int) -> c_int, if is_in_program() => {
        answer(|kernel| kernel.open_for_runtime(Refusal::RealDescriptor))
    }

    fn epoll_create1(flags: c_int) -> c_int, if is_in_program() => {
        answer(|kernel| kernel.open_for_runtime(Refusal::SecondRuntime))
    }

    fn epoll_ctl(epoll: c_int, action: c_int, fd: c_int, event: In<epoll_event>) -> c_int, if is_simulated(epoll) => {
        let event = if action == libc::EPOLL_CTL_DEL { None } else { event.get().map(|it| (it.events, it.u64)) };
        if event.is_none() {
            revoke_token(fd);
        }
        answer(|kernel| kernel.watch(epoll, fd, event).map(|()| 0))
    }

    fn epoll_wait(epoll: c_int, out: Out<epoll_event>, most: c_int, millis: c_int) -> c_int, if is_simulated(epoll) => {
        answer(|kernel| {
            let most = usize::try_from(most).ok().filter(|&most| most > 0).ok_or(libc::EINVAL)?;
            // SAFETY: The caller passes a pointer with its length.
            let out = unsafe { Buffer::new(out, most) };
            let ready = std::iter::from_fn(|| kernel.next_event()).take(most);
            let events: Vec<_> = ready.map(|(events, u64)| epoll_event { events, u64 }).collect();

            let timeout = u64::try_from(millis).map_or(Span::MAX, Span::from_millis);
            kernel.process.wanted_sleep = (events.is_empty() && millis != 0).then_some(timeout);
            Ok(out.fill(&events) as c_int)
        })
    }
}
