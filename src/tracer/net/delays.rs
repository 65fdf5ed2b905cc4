//! The options that hold something back for a while: `TCP_CORK` and `MSG_MORE` a partial segment, and `TCP_DEFER_ACCEPT` a connection
//! without data (tcp(7)).

use std::collections::BTreeMap;
use std::net::SocketAddrV4;
use std::os::fd::AsRawFd;

use nix::sys::socket::{MsgFlags, recv};

use super::options::SEGMENT_BYTES;
use super::tcp::{TcpSocket, WaitingConnection};
use crate::failure::Result;
use crate::machine::Machine;
use crate::machine::clock::{Deadline, SECOND};
use crate::protocol::StreamId;

const LONGEST_CORK_NANOS: u64 = SECOND / 5;

/// Each entry has the monotonic time at which its wait ends.
#[derive(Debug, Default)]
pub struct Delays {
    corked_sockets: BTreeMap<u64, u64>,
    deferred_connections: BTreeMap<StreamId, (u64, SocketAddrV4, WaitingConnection)>,
}

impl Delays {
    pub fn deadlines(&self) -> impl Iterator<Item = Deadline> {
        let of_connections = self.deferred_connections.values().map(|(until, ..)| until);
        self.corked_sockets.values().chain(of_connections).map(|&until| Deadline::Monotonic(until))
    }
}

impl TcpSocket {
    /// Whether the process has announced more bytes for a segment that is not full.
    fn has_corked_bytes(&self) -> bool {
        let is_corked = self.expects_more || self.options.hint(libc::TCP_CORK) != 0;
        let (Some(end), true) = (&self.end, is_corked && !self.is_shut_down && !self.relay.is_hung_up) else {
            return false;
        };

        let mut segment = [0; SEGMENT_BYTES as usize];
        recv(end.as_raw_fd(), &mut segment, MsgFlags::MSG_PEEK).is_ok_and(|count| (1..segment.len()).contains(&count))
    }
}

impl Machine {
    /// Returns whether the bytes that a process has written to a socket have to wait for more.
    pub(super) fn is_corked(&mut self, id: u64) -> bool {
        let corked = &mut self.network.delays.corked_sockets;
        let is_corked = self.network.sockets[&id].has_corked_bytes()
            && self.clock.now < *corked.entry(id).or_insert(self.clock.now + LONGEST_CORK_NANOS);
        if !is_corked {
            corked.remove(&id);
        }
        is_corked
    }

    /// Offers a new connection to a listener at an address, or keeps it until it has data.
    pub fn receive_connection(&mut self, listener: SocketAddrV4, connection: WaitingConnection) {
        let listeners = self.listeners_at(listener);
        match listeners.first().map(|id| self.network.sockets[id].options.hint(libc::TCP_DEFER_ACCEPT)) {
            Some(seconds @ 1..) => {
                let until = self.clock.now + seconds as u64 * SECOND;
                self.network.delays.deferred_connections.insert(connection.stream, (until, listener, connection));
            }
            _ => self.queue_connection(listener, connection),
        }
    }

    pub fn stop_deferring(&mut self, stream: StreamId) {
        if let Some((_, listener, connection)) = self.network.delays.deferred_connections.remove(&stream) {
            self.activity += 1;
            self.queue_connection(listener, connection);
        }
    }

    pub fn end_delays(&mut self) -> Result<()> {
        let Delays { corked_sockets, deferred_connections } = &self.network.delays;
        let sockets =
            Vec::from_iter(corked_sockets.iter().filter(|(_, until)| **until <= self.clock.now).map(|(&id, _)| id));
        let due = deferred_connections.iter().filter(|(_, (until, ..))| *until <= self.clock.now);

        Vec::from_iter(due.map(|(&stream, _)| stream)).into_iter().for_each(|stream| self.stop_deferring(stream));
        for id in sockets {
            self.relay(id, false)?;
            self.network.delays.corked_sockets.remove(&id);
        }
        Ok(())
    }
}
