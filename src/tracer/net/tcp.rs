//! The calls of a process on its TCP sockets.

use std::collections::VecDeque;
use std::mem::offset_of;
use std::net::{Shutdown, SocketAddrV4};
use std::os::fd::AsRawFd;
use std::os::unix::net::UnixStream;

use nix::sys::socket::{MsgFlags, getsockopt, recv, send, setsockopt, sockopt};
use syscalls::Sysno;

use super::address::{UNBOUND, read_address, write_address};
use super::options::SocketOptions;
use super::{BUFFER_BYTES, Network};
use crate::calls::call::{Call, Outcome, SUCCESS};
use crate::calls::{Descriptor, DescriptorKind};
use crate::failure::{Errno, Result, Unsupported, check_flags, error_result, fail, refuse};
use crate::machine::clock::SECOND;
use crate::machine::thread::Reason;
use crate::machine::{Channel, Machine};
use crate::protocol::{Output, StreamId};
use crate::sys::abi::MessageHeader;

/// A Unix socket counts as writable while at most a quarter of its buffer is used. These bytes keep a socket unwritable.
pub static BALLAST: [u8; BUFFER_BYTES / 2 + 1] = [0; BUFFER_BYTES / 2 + 1];

const LONGEST_BACKLOG: u32 = 4_096;

#[derive(Debug)]
pub struct WaitingConnection {
    pub stream: StreamId,
    pub local: SocketAddrV4,
    pub peer: SocketAddrV4,
}

#[derive(Debug, Default)]
pub enum State {
    #[default]
    Unconnected,
    /// The process's end is readable while this queue is not empty.
    Listening(VecDeque<WaitingConnection>),
    Connecting,
    Open,
    /// The connection is over, but the process may still have the socket.
    Ended,
}

#[derive(Debug, Default)]
pub struct TcpSocket {
    pub state: State,
    pub end: Option<UnixStream>,
    pub inode: u64,
    pub stream: Option<StreamId>,
    pub local: Option<SocketAddrV4>,
    pub peer: Option<SocketAddrV4>,
    pub options: SocketOptions,
    /// The error that the next call reports.
    pub error: Option<Errno>,
    /// Whether a further `connect` still has to report the result of the handshake.
    pub owes_connect_result: bool,
    /// Whether the process has shut down its direction, after which a hang-up no longer means that it has closed the socket.
    pub is_shut_down: bool,
    /// Whether the peer has ended its direction before the process did.
    pub has_peer_closed_first: bool,
    /// Whether its last write had `MSG_MORE`.
    pub expects_more: bool,
    /// The bytes of ballast that keep it unwritable during its handshake.
    pub ballast: usize,
    pub relay: super::relay::RelayState,
}

impl TcpSocket {
    fn new(end: UnixStream, descriptor: &Descriptor) -> Self {
        Self { end: Some(end), inode: descriptor.metadata.st_ino, ..Self::default() }
    }

    pub fn take_error(&mut self, descriptor: &Descriptor) -> Option<Errno> {
        // The Unix socket may have an error of its own, which would go on to show in `poll`.
        _ = getsockopt(&descriptor.copy, sockopt::SocketError);
        self.error.take()
    }

    /// A connection that has failed frees its port, although the process still has the socket.
    pub const fn holds_port(&self) -> bool {
        !matches!(self.state, State::Ended) || self.is_stopped_listener()
    }

    /// Whether it has listened until a `shutdown`, and so may listen again.
    const fn is_stopped_listener(&self) -> bool {
        matches!(self.state, State::Ended) && self.peer.is_none()
    }
}

fn copy_timeouts(from: &Descriptor, to: &Descriptor) -> Result<()> {
    setsockopt(&to.copy, sockopt::ReceiveTimeout, &getsockopt(&from.copy, sockopt::ReceiveTimeout)?)?;
    Ok(setsockopt(&to.copy, sockopt::SendTimeout, &getsockopt(&from.copy, sockopt::SendTimeout)?)?)
}

impl Network {
    pub(super) fn socket(&mut self, id: u64) -> &mut TcpSocket {
        self.sockets.get_mut(&id).expect("a channel has its socket")
    }

    pub fn check_read(&mut self, id: u64, flags: i32) -> Result<()> {
        match self.socket(id).state {
            _ if flags & libc::MSG_ERRQUEUE != 0 => fail(Errno::EAGAIN),
            _ if flags & libc::MSG_TRUNC != 0 => refuse(Unsupported::Feature("`MSG_TRUNC` on a TCP socket")),
            State::Unconnected | State::Listening(_) => fail(Errno::ENOTCONN),
            State::Connecting | State::Open | State::Ended => Ok(()),
        }
    }

    /// Turns the result of a read on the Unix socket into that of TCP.
    pub fn finish_read(&mut self, id: u64, call: &Call, result: i64) -> Result<i64> {
        if result == 0 || result == error_result(Errno::ECONNRESET) {
            // A reset after the end of the stream is an error only for writes.
            let error = self.socket(id).error.take_if(|&mut errno| call.transferred == 0 && errno != Errno::EPIPE);
            return Ok(error.map_or(0, error_result));
        }

        // TCP reports no sender.
        match call.number {
            Sysno::recvfrom if result > 0 && call.arguments[4] != 0 => {
                call.tracee.write_unless_null(call.arguments[5], &0_i32)?
            }
            Sysno::recvmsg if result > 0 => {
                call.tracee.write_value(call.arguments[1] + offset_of!(MessageHeader, name_length) as u64, &0_i32)?
            }
            _ => {}
        }
        Ok(result)
    }

    /// Returns false if a write has to wait for the handshake.
    pub fn may_write(&mut self, id: u64, flags: i32, descriptor: &Descriptor) -> Result<bool> {
        let socket = self.socket(id);
        socket.expects_more = flags & libc::MSG_MORE != 0;
        match socket.state {
            _ if flags & libc::MSG_FASTOPEN != 0 => fail(Errno::EOPNOTSUPP),
            State::Unconnected | State::Listening(_) => fail(Errno::EPIPE),
            State::Connecting => Ok(false),
            State::Open => Ok(true),
            State::Ended => fail(socket.take_error(descriptor).unwrap_or(Errno::EPIPE)),
        }
    }
}

impl Machine {
    pub(super) fn create_tcp_socket(&mut self, call: &mut Call) -> Result<Outcome> {
        let id = self.next_serial();
        let channel = self.open_channel(call, call.int(1), Channel::Socket(id))?;
        let number = channel.number;
        self.network.sockets.insert(id, TcpSocket::new(channel.end, &channel.descriptor));
        Ok(Outcome::Answer(number))
    }

    pub(super) fn control_tcp_socket(
        &mut self,
        call: &mut Call,
        id: u64,
        descriptor: &Descriptor,
    ) -> Result<Outcome> {
        let [_, place, length, ..] = call.arguments;
        let socket = self.network.socket(id);
        match call.number {
            Sysno::bind if socket.local.is_some() => return fail(Errno::EINVAL),
            Sysno::bind => {
                let address = self.network.bindable(read_address(call.tracee, place, call.int(2))?)?;

                // The process may just have closed a listener on that port.
                self.collect()?;
                self.network.bind(id, address, self.clock.now)?;
            }
            Sysno::getsockname => write_address(call.tracee, place, length, socket.local.unwrap_or(UNBOUND))?,
            Sysno::getpeername => match (&socket.state, socket.peer) {
                (State::Open, Some(peer)) => write_address(call.tracee, place, length, peer)?,
                _ => return fail(Errno::ENOTCONN),
            },
            Sysno::listen => self.listen(call, id, descriptor)?,
            Sysno::connect => return self.connect(call, id, descriptor),
            Sysno::shutdown => return self.shut_down(call, id),
            Sysno::setsockopt => return self.set_tcp_option(call, id, descriptor),
            Sysno::getsockopt => return self.get_tcp_option(call, id, descriptor),
            _ => return self.accept(call, id, descriptor),
        }
        Ok(SUCCESS)
    }

    fn listen(&mut self, call: &mut Call, id: u64, descriptor: &Descriptor) -> Result<()> {
        let socket = self.network.socket(id);
        if socket.is_stopped_listener() {
            let local = socket.local;
            self.reopen(call, id, descriptor)?;
            self.network.socket(id).local = local;
            return self.listen(call, id, &self.descriptor(call, call.int(0))?);
        }

        let address = match (&socket.state, socket.local) {
            (State::Listening(_), Some(address)) => address,
            (State::Unconnected, local) => self.network.bind(id, local.unwrap_or(UNBOUND), self.clock.now)?,
            _ => return fail(Errno::EINVAL),
        };

        let socket = self.network.socket(id);
        if matches!(socket.state, State::Unconnected) {
            send(descriptor.copy.as_raw_fd(), &BALLAST, MsgFlags::MSG_DONTWAIT)?;
            socket.state = State::Listening(VecDeque::new());
        }

        let backlog = (call.arguments[1] as u32).min(LONGEST_BACKLOG);
        self.outputs.push(Output::Listen { address, backlog, options: socket.options.written.clone() });
        self.network.listeners.insert(id);
        Ok(())
    }

    fn accept(&mut self, call: &mut Call, listener: u64, descriptor: &Descriptor) -> Result<Outcome> {
        let flags = if call.number == Sysno::accept4 { call.int(3) } else { 0 };
        check_flags(flags, libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC)?;
        match &self.network.socket(listener).state {
            State::Listening(queue) if queue.is_empty() => return self.block_on(call, descriptor, libc::POLLIN),
            State::Listening(_) => {}
            _ => return fail(Errno::EINVAL),
        }

        let id = self.next_serial();
        let channel = self.open_channel(call, flags, Channel::Socket(id))?;
        let number = channel.number;

        // A connection inherits the options of its listener.
        copy_timeouts(descriptor, &channel.descriptor)?;
        let TcpSocket { state: State::Listening(queue), options, .. } = self.network.socket(listener) else {
            unreachable!("no thread has run since the check")
        };
        let options = options.clone();
        let WaitingConnection { stream, local, peer } = queue.pop_front().expect("it was not empty");
        if queue.is_empty() {
            while recv(descriptor.copy.as_raw_fd(), &mut [0; 256], MsgFlags::MSG_DONTWAIT)
                .is_ok_and(|count| count > 0)
            {}
        }

        self.outputs.push(Output::Accepted { stream, options: options.written.clone() });
        let socket = TcpSocket {
            state: State::Open,
            stream: Some(stream),
            local: Some(local),
            peer: Some(peer),
            options,
            ..TcpSocket::new(channel.end, &channel.descriptor)
        };
        socket.follow_buffer_sizes(&channel.descriptor)?;
        self.network.sockets.insert(id, socket);
        assert!(self.network.streams.insert(stream, id).is_none(), "a connection is accepted once");
        write_address(call.tracee, call.arguments[1], call.arguments[2], peer)?;
        Ok(Outcome::Answer(number))
    }

    fn connect(&mut self, call: &mut Call, id: u64, descriptor: &Descriptor) -> Result<Outcome> {
        let socket = self.network.socket(id);
        let in_progress = match socket.state {
            State::Unconnected => {
                self.begin_handshake(call, id, descriptor)?;
                Errno::EINPROGRESS
            }
            State::Connecting => Errno::EALREADY,
            State::Open if std::mem::take(&mut socket.owes_connect_result) => return Ok(SUCCESS),
            State::Ended if std::mem::take(&mut socket.owes_connect_result) => {
                let error = socket.take_error(descriptor).unwrap_or(Errno::ECONNABORTED);
                self.reopen(call, id, descriptor)?;
                return fail(error);
            }
            State::Open | State::Ended | State::Listening(_) => return fail(Errno::EISCONN),
        };
        if descriptor.is_blocking()? { self.block_on(call, descriptor, libc::POLLOUT) } else { fail(in_progress) }
    }

    /// Gives a socket that has ended a new channel under the same number, so that the process can connect or listen again.
    fn reopen(&mut self, call: &mut Call, id: u64, descriptor: &Descriptor) -> Result<()> {
        let flags = if descriptor.is_blocking()? { 0 } else { libc::SOCK_NONBLOCK };
        let channel = self.open_channel(call, flags, Channel::Socket(id))?;
        copy_timeouts(descriptor, &channel.descriptor)?;

        let [old, new] = [call.arguments[0], channel.number as u64];
        let closes_at_exec =
            self.inject(call.tracee, Sysno::fcntl, &[old, libc::F_GETFD as u64])? == libc::FD_CLOEXEC.into();
        self.inject(call.tracee, Sysno::dup3, &[new, old, if closes_at_exec { libc::O_CLOEXEC as u64 } else { 0 }])?;
        self.inject(call.tracee, Sysno::close, &[new])?;

        let failed = std::mem::take(self.network.socket(id));
        self.network.channels.remove(&failed.inode);
        let socket = self.network.socket(id);
        *socket = TcpSocket { options: failed.options, ..TcpSocket::new(channel.end, &channel.descriptor) };
        socket.follow_buffer_sizes(&channel.descriptor)
    }

    fn begin_handshake(&mut self, call: &Call, id: u64, descriptor: &Descriptor) -> Result<()> {
        let peer = read_address(call.tracee, call.arguments[1], call.int(2))?;
        let bound = self.network.source_address(id);
        let [local, peer] = self.network.route(bound, peer)?;
        self.note_call_of(call, *peer.ip());
        let ballast = send(descriptor.copy.as_raw_fd(), &BALLAST, MsgFlags::MSG_DONTWAIT)?;

        let stream = StreamId::Outgoing(self.next_serial());
        self.network.streams.insert(stream, id);
        let socket = self.network.socket(id);
        socket.state = State::Connecting;
        socket.stream = Some(stream);
        socket.local = Some(local);
        socket.peer = Some(peer);
        socket.owes_connect_result = true;
        socket.ballast = ballast;
        self.outputs.push(Output::Connect { stream, local, peer, options: socket.options.written.clone() });
        Ok(())
    }

    /// Closes a descriptor. If it was the last of a socket with `SO_LINGER`, the call waits until the peer has all bytes.
    pub fn close_and_linger(&mut self, call: &mut Call) -> Result<Outcome> {
        self.activity += 1;
        let DescriptorKind::Tcp(id) = self.descriptor(call, call.int(0))?.kind else { return Ok(Outcome::Pass) };
        let socket = self.network.socket(id);
        let (seconds @ 1.., Some(stream), State::Open) =
            (socket.options.linger_seconds(), socket.stream, &socket.state)
        else {
            return Ok(Outcome::Pass);
        };

        let result = self.execute(call)?;
        if self.find_descriptor(id).is_some() {
            return Ok(Outcome::Answer(result));
        }
        self.outputs.push(Output::Lingers { stream });
        call.deadline = Some(self.clock.after(seconds * SECOND));
        Ok(Outcome::Wait { reason: Reason::Linger(stream), result_at_deadline: 0 })
    }

    pub fn finish_lingering(&mut self, stream: StreamId) -> Result<()> {
        let waiting = self.waiting_threads(|wait| matches!(wait.reason, Reason::Linger(own) if own == stream));
        waiting.into_iter().try_for_each(|tracee| self.finish_wait(tracee, 0))
    }

    fn shut_down(&mut self, call: &Call, id: u64) -> Result<Outcome> {
        self.activity += 1;
        let socket = self.network.socket(id);
        match socket.state {
            _ if !(libc::SHUT_RD..=libc::SHUT_RDWR).contains(&call.int(1)) => fail(Errno::EINVAL),
            State::Unconnected | State::Ended => fail(Errno::ENOTCONN),
            State::Listening(_) if call.int(1) == libc::SHUT_WR => Ok(SUCCESS),
            State::Open => {
                socket.is_shut_down |= call.int(1) != libc::SHUT_RD;
                Ok(Outcome::Pass)
            }
            State::Listening(_) | State::Connecting => {
                socket.is_shut_down = true;
                socket.end.iter().try_for_each(|end| end.shutdown(Shutdown::Both))?;
                self.relay(id, true)?;
                Ok(SUCCESS)
            }
        }
    }
}
