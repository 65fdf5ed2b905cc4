//! Moves bytes and events between the tracer's ends of TCP sockets and Partita's stack.

use std::fs;
use std::io::{ErrorKind, Read, Write};
use std::net::{Shutdown, SocketAddrV4};
use std::os::fd::{AsFd, AsRawFd, OwnedFd};

use nix::sys::socket::{MsgFlags, send};

use super::BUFFER_BYTES;
use super::tcp::{State, TcpSocket, WaitingConnection};
use crate::failure::{Errno, Result};
use crate::machine::Machine;
use crate::protocol::{Output, StreamId};
use crate::sys;

#[derive(Debug, Default)]
pub struct RelayState {
    /// The received bytes for which the process's end has had no room.
    undelivered: Vec<u8>,
    /// Whether Partita has been told to send no more.
    is_full: bool,
    /// Whether Partita's stack has no room for the process's bytes.
    is_held: bool,
    pub is_hung_up: bool,
    has_reported_shutdown: bool,
    has_dropped_bytes: bool,
    /// The end of the stream or the error that follows the undelivered bytes.
    ending: Option<Ending>,
}

#[derive(Clone, Copy, Debug)]
enum Ending {
    Orderly,
    Error(Errno),
}

impl Machine {
    /// Returns the socket of a stream, unless the process has closed it.
    fn socket_of(&mut self, stream: StreamId) -> Option<(u64, &mut TcpSocket)> {
        let id = *self.network.streams.get(&stream)?;
        Some((id, self.network.socket(id)))
    }

    pub fn finish_handshake(&mut self, stream: StreamId) -> Result<()> {
        if let Some((_, TcpSocket { state, end: Some(end), ballast, .. })) = self.socket_of(stream) {
            end.read_exact(&mut vec![0; *ballast])?;
            *state = State::Open;
        }
        Ok(())
    }

    pub(super) fn queue_connection(&mut self, address: SocketAddrV4, connection: WaitingConnection) {
        let listeners = self.listeners_at(address);
        if listeners.is_empty() {
            return self.outputs.push(Output::Closed { stream: connection.stream, has_unread_bytes: true });
        }

        // Several listeners share a port with `SO_REUSEPORT`.
        let listener = self.network.socket(listeners[usize::from(connection.peer.port()) % listeners.len()]);
        if let TcpSocket { state: State::Listening(queue), end: Some(end), .. } = listener {
            queue.push_back(connection);

            // Each byte is an edge for epoll. If the buffer is full, the listener is readable already.
            _ = end.write(&[0]);
        }
    }

    pub(super) fn listeners_at(&self, address: SocketAddrV4) -> Vec<u64> {
        self.network.listeners.iter().copied().filter(|id| self.network.sockets[id].local == Some(address)).collect()
    }

    pub fn deliver_bytes(&mut self, stream: StreamId, bytes: Vec<u8>) -> Result<()> {
        self.change_relay(stream, |relay| relay.undelivered.extend(bytes))
    }

    pub fn deliver_end(&mut self, stream: StreamId) -> Result<()> {
        if let Some((_, socket)) = self.socket_of(stream) {
            socket.has_peer_closed_first = !socket.is_shut_down;
        }
        self.change_relay(stream, |relay| relay.ending = Some(Ending::Orderly))
    }

    pub fn fail_stream(&mut self, stream: StreamId, errno: Errno) -> Result<()> {
        self.change_relay(stream, |relay| relay.ending = Some(Ending::Error(errno)))
    }

    pub fn hold_back(&mut self, stream: StreamId, is_held: bool) -> Result<()> {
        self.change_relay(stream, |relay| relay.is_held = is_held)
    }

    fn change_relay(&mut self, stream: StreamId, change: impl FnOnce(&mut RelayState)) -> Result<()> {
        let Some((id, socket)) = self.socket_of(stream) else { return Ok(()) };
        change(&mut socket.relay);
        self.relay(id, false)
    }

    /// Moves whatever can move in both directions of a socket.
    pub fn relay(&mut self, id: u64, is_hung_up: bool) -> Result<()> {
        let Some(socket) = self.network.sockets.get_mut(&id) else { return Ok(()) };
        socket.relay.is_hung_up |= is_hung_up;

        if let (State::Open, Some(stream)) = (&socket.state, socket.stream) {
            self.pass_to_process(id, stream)?;
        }

        let socket = self.network.socket(id);
        match (&socket.state, socket.relay.ending, socket.stream) {
            (State::Ended, ..) => {}
            (_, Some(Ending::Error(errno)), _) => {
                socket.error = Some(errno);

                // A Unix socket shows `POLLERR` if its peer closes with unread bytes. A handshake has left some.
                if matches!(socket.state, State::Open)
                    && let Some(own) = self.find_descriptor(id)
                {
                    _ = send(own.as_raw_fd(), &[0], MsgFlags::MSG_DONTWAIT);
                }
                self.end_socket(id, false);
            }
            (State::Open, _, Some(stream)) => self.take_from_process(id, stream)?,
            _ if socket.relay.is_hung_up => self.end_socket(id, false),
            _ => {}
        }
        Ok(())
    }

    /// Returns a copy of a descriptor that some process has for a socket.
    pub(super) fn find_descriptor(&self, id: u64) -> Option<OwnedFd> {
        let wanted = format!("socket:[{}]", self.network.sockets[&id].inode);
        self.processes.iter().find_map(|(pid, process)| {
            let mut entries = fs::read_dir(format!("/proc/{pid}/fd")).ok()?.flatten();
            let entry =
                entries.find(|entry| fs::read_link(entry.path()).is_ok_and(|it| it.as_os_str() == &*wanted))?;
            sys::copy_descriptor(process.handle.as_fd(), entry.file_name().to_str()?.parse().ok()?).ok()
        })
    }

    fn pass_to_process(&mut self, id: u64, stream: StreamId) -> Result<()> {
        let Some(TcpSocket { end: Some(end), relay, .. }) = self.network.sockets.get_mut(&id) else { return Ok(()) };
        if !relay.undelivered.is_empty() {
            match end.write(&relay.undelivered) {
                Ok(count) => drop(relay.undelivered.drain(..count)),
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                Err(_) => {
                    relay.undelivered.clear();
                    relay.has_dropped_bytes = true;
                }
            }
            self.activity += 1;
        }

        let is_full = !relay.undelivered.is_empty();
        if !is_full && relay.ending.take_if(|ending| matches!(ending, Ending::Orderly)).is_some() {
            end.shutdown(Shutdown::Write)?;
            self.activity += 1;
        }
        if std::mem::replace(&mut relay.is_full, is_full) != is_full {
            self.outputs.push(Output::HoldBack { stream, is_held: is_full });
        }
        Ok(())
    }

    fn take_from_process(&mut self, id: u64, stream: StreamId) -> Result<()> {
        if self.is_corked(id) {
            return Ok(());
        }
        let Some(TcpSocket { end: Some(end), relay, options, .. }) = self.network.sockets.get_mut(&id) else {
            return Ok(());
        };
        if relay.is_held {
            return Ok(());
        }

        let mut bytes = Vec::new();
        let result = end.read_to_end(&mut bytes);
        if !bytes.is_empty() {
            self.activity += 1;

            // A small buffer fills sooner, so Partita has to get its chance to hold it back sooner.
            let weight = options.relay_buffer_bytes(libc::SO_SNDBUF).map_or(1, |size| BUFFER_BYTES / size);
            self.relayed_bytes += weight * bytes.len();
            self.outputs.push(Output::Sent { stream, bytes: bytes.into() });
        }

        match result {
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            // The process has closed its end with bytes in it.
            Err(error) if error.kind() == ErrorKind::ConnectionReset => self.end_socket(id, true),
            Err(error) => return Err(error.into()),
            Ok(_) if relay.is_hung_up => {
                let has_unread_bytes = relay.has_dropped_bytes || !relay.undelivered.is_empty();
                if !has_unread_bytes && !self.network.socket(id).options.resets_on_close() {
                    self.network.begin_time_wait(id, self.clock.now);
                }
                self.end_socket(id, has_unread_bytes);
            }
            Ok(_) if relay.has_reported_shutdown => {}
            Ok(_) => {
                relay.has_reported_shutdown = true;
                self.outputs.push(Output::ShutDown { stream });
            }
        }
        Ok(())
    }

    /// Closes the tracer's end. The record stays if the process may still use its own.
    fn end_socket(&mut self, id: u64, has_unread_bytes: bool) {
        self.activity += 1;
        self.network.listeners.remove(&id);
        let socket = self.network.socket(id);
        let is_closed = socket.relay.is_hung_up && !socket.is_shut_down;
        let state = std::mem::replace(&mut socket.state, State::Ended);
        let (inode, stream, local) = (socket.inode, socket.stream.take(), socket.local);
        socket.end = None;
        socket.relay = RelayState::default();

        if let Some(stream) = stream {
            assert_eq!(self.network.streams.remove(&stream), Some(id), "a stream has one socket");
            self.outputs.push(Output::Closed { stream, has_unread_bytes });
        }
        if let (State::Listening(queue), Some(address)) = (state, local) {
            self.outputs.extend(queue.iter().map(|it| Output::Closed { stream: it.stream, has_unread_bytes: true }));
            if self.listeners_at(address).is_empty() {
                self.outputs.push(Output::StopListening { address });
            }
        }

        if is_closed {
            self.network.sockets.remove(&id);
            self.network.channels.remove(&inode);
        }
    }
}
