//! The local addresses of TCP sockets, and the rules by which they conflict (ip(7), socket(7)).

use std::net::SocketAddrV4;

use super::Network;
use super::address::UNBOUND;
use super::tcp::{State, TcpSocket};
use crate::failure::{Errno, Result, fail};
use crate::machine::clock::SECOND;

/// The end that closes a connection first keeps its address for this long.
const TIME_WAIT_NANOS: u64 = 60 * SECOND;

/// The hold of a socket on an address.
#[derive(Clone, Copy, Debug)]
pub struct Claim {
    address: SocketAddrV4,
    is_listening: bool,
    reuses_address: bool,
    reuses_port: bool,
}

impl Claim {
    fn new(socket: &TcpSocket, address: SocketAddrV4) -> Self {
        Self {
            address,
            is_listening: matches!(socket.state, State::Listening(_)),
            reuses_address: socket.options.is_on(libc::SOL_SOCKET, libc::SO_REUSEADDR),
            reuses_port: socket.options.is_on(libc::SOL_SOCKET, libc::SO_REUSEPORT),
        }
    }

    fn excludes(self, new: Self) -> bool {
        let [own_ip, new_ip] = [self.address.ip(), new.address.ip()];
        let overlaps = own_ip == new_ip || own_ip.is_unspecified() || new_ip.is_unspecified();
        let may_share =
            self.reuses_address && new.reuses_address && !self.is_listening || self.reuses_port && new.reuses_port;
        self.address.port() == new.address.port() && overlaps && !may_share
    }
}

impl Network {
    /// Whether another socket, or a connection in the state TIME_WAIT, keeps a socket from having an address.
    pub(super) fn is_taken(&self, id: u64, address: SocketAddrV4, now: u64) -> bool {
        let new = Claim::new(&self.sockets[&id], address);
        let others = self.sockets.iter().filter(|&(&other, socket)| other != id && socket.holds_port());
        let mut claims = others.filter_map(|(_, socket)| match socket.local {
            Some(local) if local.port() == address.port() => Some(Claim::new(socket, local)),
            _ => None,
        });

        let waiting = self.time_waits.get(&address.port());
        claims.any(|claim| claim.excludes(new))
            || waiting.is_some_and(|&(claim, end)| now < end && claim.excludes(new))
    }

    pub(super) fn bind(&mut self, id: u64, mut address: SocketAddrV4, now: u64) -> Result<SocketAddrV4> {
        let is_ephemeral = address.port() == 0;
        for _ in super::EPHEMERAL_PORTS {
            if is_ephemeral {
                address.set_port(self.next_port());
            }
            if !self.is_taken(id, address, now) {
                self.socket(id).local = Some(address);
                return Ok(address);
            }
            if !is_ephemeral {
                break;
            }
        }
        fail(Errno::EADDRINUSE)
    }

    /// Returns the address from which a socket connects. Connections may share a port, so only listeners are in the way.
    pub(super) fn source_address(&mut self, id: u64) -> SocketAddrV4 {
        if let Some(local) = self.socket(id).local {
            return local;
        }
        loop {
            let port = self.next_port();
            if self.listeners.iter().all(|id| self.sockets[id].local.is_none_or(|it| it.port() != port)) {
                return SocketAddrV4::new(*UNBOUND.ip(), port);
            }
        }
    }

    /// Keeps the address of a connection that its process has closed before the peer did.
    pub(super) fn begin_time_wait(&mut self, id: u64, now: u64) {
        let socket = &self.sockets[&id];
        if let (State::Open, Some(local), false) = (&socket.state, socket.local, socket.has_peer_closed_first) {
            self.time_waits.insert(local.port(), (Claim::new(socket, local), now + TIME_WAIT_NANOS));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn claim(address: &str, options: &str) -> Claim {
        Claim {
            address: address.parse().unwrap(),
            is_listening: options.contains("listening"),
            reuses_address: options.contains("address"),
            reuses_port: options.contains("port"),
        }
    }

    #[test]
    fn addresses_conflict_as_socket_7_says() {
        for (old, new, conflicts) in [
            (("127.0.0.1:80", ""), ("127.0.0.1:81", ""), false),
            (("127.0.0.1:80", ""), ("10.0.0.1:80", ""), false),
            (("127.0.0.1:80", ""), ("0.0.0.0:80", ""), true),
            (("0.0.0.0:80", ""), ("0.0.0.0:80", "address"), true),
            (("0.0.0.0:80", "address"), ("0.0.0.0:80", "address"), false),
            (("0.0.0.0:80", "address listening"), ("0.0.0.0:80", "address"), true),
            (("0.0.0.0:80", "port listening"), ("0.0.0.0:80", "port"), false),
        ] {
            assert_eq!(claim(old.0, old.1).excludes(claim(new.0, new.1)), conflicts, "{old:?} {new:?}");
        }
    }
}
