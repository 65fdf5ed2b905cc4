//! The calls of a process on its TCP sockets.

use std::collections::VecDeque;
use std::net::{Shutdown, SocketAddrV4};
use std::os::fd::AsRawFd;
use std::os::unix::net::UnixStream;

use nix::sys::socket::{MsgFlags, getsockopt, recv, send, setsockopt, sockopt};
use syscalls::Sysno;

use super::address::{UNBOUND, read_address, write_address};
use super::options::value_of;
use super::{BUFFER_BYTES, Network, OpenedChannel};
use crate::calls::Descriptor;
use crate::calls::call::{Call, Outcome, SUCCESS};
use crate::failure::{Result, fail};
use crate::machine::{Channel, Machine};
use crate::protocol::{Output, SocketOption, StreamId};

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
    pub options: Vec<SocketOption>,
    /// The error that the next call reports.
    pub error: Option<i32>,
    /// Whether a further `connect` still has to report the result of the handshake.
    pub owes_connect_result: bool,
    /// Whether the process has shut down its direction, after which a hang-up no longer means that it has closed the socket.
    pub is_shut_down: bool,
    pub relay: super::relay::RelayState,
}

impl TcpSocket {
    fn new(channel: OpenedChannel) -> Self {
        Self { end: Some(channel.end), inode: channel.descriptor.metadata.st_ino, ..Self::default() }
    }

    pub fn take_error(&mut self, descriptor: &Descriptor) -> Option<i32> {
        // The Unix socket may have an error of its own, which would go on to show in `poll`.
        _ = getsockopt(&descriptor.copy, sockopt::SocketError);
        self.error.take()
    }

    fn shares_port(&self) -> bool {
        value_of(&self.options, libc::SOL_SOCKET, libc::SO_REUSEPORT).is_ok_and(|value| value != [0])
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

    /// Only listeners occupy an address, as with `SO_REUSEADDR`.
    fn is_taken(&self, id: u64, address: SocketAddrV4) -> bool {
        self.listeners.iter().filter(|&&other| other != id).map(|other| &self.sockets[other]).any(|listener| {
            let other = listener.local.unwrap_or(UNBOUND);
            let overlaps = other.ip() == address.ip() || other.ip().is_unspecified() || address.ip().is_unspecified();
            other.port() == address.port() && overlaps && !(listener.shares_port() && self.sockets[&id].shares_port())
        })
    }

    fn bind(&mut self, id: u64, mut address: SocketAddrV4) -> Result<SocketAddrV4> {
        if address.port() != 0 && self.is_taken(id, address) {
            return fail(libc::EADDRINUSE);
        }
        while address.port() == 0 || self.is_taken(id, address) {
            address.set_port(self.next_port());
        }
        self.socket(id).local = Some(address);
        Ok(address)
    }

    fn bound_address(&mut self, id: u64) -> Result<SocketAddrV4> {
        self.socket(id).local.map_or_else(|| self.bind(id, UNBOUND), Ok)
    }

    pub fn check_read(&mut self, id: u64, flags: i32) -> Result<()> {
        match self.socket(id).state {
            _ if flags & libc::MSG_ERRQUEUE != 0 => fail(libc::EAGAIN),
            State::Unconnected | State::Listening(_) => fail(libc::ENOTCONN),
            State::Connecting | State::Open | State::Ended => Ok(()),
        }
    }

    /// Turns the result of a read on the Unix socket into that of TCP.
    pub fn finish_read(&mut self, id: u64, call: &Call, result: i64) -> Result<i64> {
        if result == 0 || result == -i64::from(libc::ECONNRESET) {
            // A reset after the end of the stream is an error only for writes.
            let error = self.socket(id).error.take_if(|&mut errno| call.transferred == 0 && errno != libc::EPIPE);
            return Ok(error.map_or(0, |errno| -i64::from(errno)));
        }

        // TCP reports no sender.
        match call.number {
            Sysno::recvfrom if result > 0 && call.arguments[4] != 0 => call.tracee.write_int(call.arguments[5], 0)?,
            Sysno::recvmsg if result > 0 => call.tracee.write_int(call.arguments[1] + 8, 0)?,
            _ => {}
        }
        Ok(result)
    }

    /// Returns false if a write has to wait for the handshake.
    pub fn may_write(&mut self, id: u64, flags: i32) -> Result<bool> {
        let socket = self.socket(id);
        match socket.state {
            _ if flags & libc::MSG_FASTOPEN != 0 => fail(libc::EOPNOTSUPP),
            State::Unconnected | State::Listening(_) => fail(libc::EPIPE),
            State::Connecting => Ok(false),
            State::Open | State::Ended => socket.error.take().map_or(Ok(true), fail),
        }
    }
}

impl Machine {
    pub(super) fn create_tcp_socket(&mut self, call: &mut Call) -> Result<Outcome> {
        let id = self.next_serial();
        let channel = self.open_channel(call, call.int(1), Channel::Socket(id))?;
        let number = channel.number;
        self.network.sockets.insert(id, TcpSocket::new(channel));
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
            Sysno::bind if socket.local.is_some() => return fail(libc::EINVAL),
            Sysno::bind => {
                let address = self.network.bindable(read_address(call.tracee, place, call.int(2))?)?;

                // The process may just have closed a listener on that port.
                self.collect()?;
                self.network.bind(id, address)?;
            }
            Sysno::getsockname => write_address(call.tracee, place, length, socket.local.unwrap_or(UNBOUND))?,
            Sysno::getpeername => match (&socket.state, socket.peer) {
                (State::Open, Some(peer)) => write_address(call.tracee, place, length, peer)?,
                _ => return fail(libc::ENOTCONN),
            },
            Sysno::listen => self.listen(id, descriptor, (call.arguments[1] as u32).min(LONGEST_BACKLOG))?,
            Sysno::connect => return self.connect(call, id, descriptor),
            Sysno::shutdown => return self.shut_down(call, id),
            Sysno::setsockopt => return self.set_tcp_option(call, id),
            Sysno::getsockopt => return self.get_tcp_option(call, id, descriptor),
            _ => return self.accept(call, id, descriptor),
        }
        Ok(SUCCESS)
    }

    fn listen(&mut self, id: u64, descriptor: &Descriptor, backlog: u32) -> Result<()> {
        let address = self.network.bound_address(id)?;
        if self.network.is_taken(id, address) {
            return fail(libc::EADDRINUSE);
        }

        let socket = self.network.socket(id);
        match socket.state {
            State::Unconnected => {
                send(descriptor.copy.as_raw_fd(), &BALLAST, MsgFlags::MSG_DONTWAIT)?;
                socket.state = State::Listening(VecDeque::new());
            }
            State::Listening(_) => {}
            State::Connecting | State::Open | State::Ended => return fail(libc::EINVAL),
        }
        self.outputs.push(Output::Listen { address, backlog, options: socket.options.clone() });
        self.network.listeners.insert(id);
        Ok(())
    }

    fn accept(&mut self, call: &mut Call, listener: u64, descriptor: &Descriptor) -> Result<Outcome> {
        match &self.network.socket(listener).state {
            State::Listening(queue) if queue.is_empty() => return self.block_on(call, descriptor, libc::POLLIN),
            State::Listening(_) => {}
            _ => return fail(libc::EINVAL),
        }

        let id = self.next_serial();
        let flags = if call.number == Sysno::accept4 { call.int(3) } else { 0 };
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

        self.outputs.push(Output::Accepted { stream, options: options.clone() });
        let socket = TcpSocket {
            state: State::Open,
            stream: Some(stream),
            local: Some(local),
            peer: Some(peer),
            options,
            ..TcpSocket::new(channel)
        };
        self.network.sockets.insert(id, socket);
        self.network.streams.insert(stream, id);
        write_address(call.tracee, call.arguments[1], call.arguments[2], peer)?;
        Ok(Outcome::Answer(number))
    }

    fn connect(&mut self, call: &mut Call, id: u64, descriptor: &Descriptor) -> Result<Outcome> {
        let socket = self.network.socket(id);
        let in_progress = match socket.state {
            State::Unconnected => {
                self.begin_handshake(id, descriptor, read_address(call.tracee, call.arguments[1], call.int(2))?)?;
                libc::EINPROGRESS
            }
            State::Connecting => libc::EALREADY,
            State::Open if std::mem::take(&mut socket.owes_connect_result) => return Ok(SUCCESS),
            State::Ended if std::mem::take(&mut socket.owes_connect_result) => {
                let error = socket.take_error(descriptor).unwrap_or(libc::ECONNABORTED);
                self.reopen(call, id, descriptor)?;
                return fail(error);
            }
            State::Open | State::Ended | State::Listening(_) => return fail(libc::EISCONN),
        };
        if descriptor.is_blocking()? { self.block_on(call, descriptor, libc::POLLOUT) } else { fail(in_progress) }
    }

    /// Gives a socket whose handshake has failed a new channel under the same number, so that the process can connect again.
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
        *self.network.socket(id) = TcpSocket { options: failed.options, ..TcpSocket::new(channel) };
        Ok(())
    }

    fn begin_handshake(&mut self, id: u64, descriptor: &Descriptor, peer: SocketAddrV4) -> Result<()> {
        let bound = self.network.bound_address(id)?;
        let [local, peer] = self.network.route(bound, peer)?;
        send(descriptor.copy.as_raw_fd(), &BALLAST, MsgFlags::MSG_DONTWAIT)?;

        let stream = StreamId::Outgoing(self.next_serial());
        self.network.streams.insert(stream, id);
        let socket = self.network.socket(id);
        socket.state = State::Connecting;
        socket.stream = Some(stream);
        socket.local = Some(local);
        socket.peer = Some(peer);
        socket.owes_connect_result = true;
        self.outputs.push(Output::Connect { stream, local, peer, options: socket.options.clone() });
        Ok(())
    }

    fn shut_down(&mut self, call: &Call, id: u64) -> Result<Outcome> {
        self.activity += 1;
        let socket = self.network.socket(id);
        match socket.state {
            State::Unconnected | State::Ended => fail(libc::ENOTCONN),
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
