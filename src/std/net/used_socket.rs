//! What a story tells of the calls of a task: the socket that it has used last, and a read that was cut short.

use std::cell::Cell;
use std::ffi::{CStr, CString};
use std::fmt;

use partita_tcp::connection::State;
use partita_tcp::stack::{Endpoint, Stack};

use super::interned;

thread_local! {
    static USED: Cell<Option<UsedSocket>> = const { Cell::new(None) };
    static SHORT_READ: Cell<Option<[usize; 2]>> = const { Cell::new(None) };
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum UsedSocket {
    Listener {
        port: u16,
    },
    Accepted {
        port: u16,
    },
    Local {
        port: u16,
    },
    /// A connection to a replica, with its number in stories.
    Remote {
        replica: &'static CStr,
        number: u32,
    },
    /// A handshake with some replica of a service, or a connection to its stand-in.
    Service {
        name: &'static CStr,
    },
}

impl fmt::Display for UsedSocket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Listener { port } => write!(f, "the listener on port {port}"),
            Self::Accepted { port } => write!(f, "a connection that it accepted on port {port}"),
            Self::Local { port } => write!(f, "a connection to its own port {port}"),
            Self::Remote { replica, number } => write!(f, "connection {number} to {}", replica.to_string_lossy()),
            Self::Service { name } => write!(f, "a connection to {:?}", name.to_string_lossy()),
        }
    }
}

/// Returns the socket that this thread has used last, if it has used any since the previous call.
#[must_use]
pub fn take_used_socket() -> Option<UsedSocket> {
    USED.take()
}

/// Returns the bytes that the last split read of this thread has returned and those that it could have, since the previous call.
#[must_use]
pub fn take_short_read() -> Option<[usize; 2]> {
    SHORT_READ.take()
}

pub(super) fn note_short_read(length: usize, available: usize) {
    SHORT_READ.set(Some([length, available]));
}

/// Notes the use of an endpoint. `known` is its description from an earlier use, and gets one that will not change any more.
pub(super) fn note_use(stack: &Stack, endpoint: Endpoint, known: &mut Option<UsedSocket>) {
    if known.is_some() {
        return USED.set(*known);
    }

    let used = describe(stack, endpoint);
    if !matches!(endpoint, Endpoint::Stream(id) if stack.ends[&id].connection.state == State::Connecting) {
        *known = Some(used);
    }
    USED.set(Some(used));
}

fn describe(stack: &Stack, endpoint: Endpoint) -> UsedSocket {
    let (id, end) = match endpoint {
        Endpoint::Listener(address) => return UsedSocket::Listener { port: address.port() },
        Endpoint::Stream(id) => (id, &stack.ends[&id]),
    };
    if id.is_server {
        return UsedSocket::Accepted { port: end.local.port() };
    }

    let (false, Some((service, _))) = (stack.names.is_own(end.peer.ip()), stack.names.destination(end.peer.ip()))
    else {
        return UsedSocket::Local { port: end.peer.port() };
    };
    let lasting = |name: &str| interned(&CString::new(name).unwrap_or_default());
    match service.replicas.iter().find(|(node, _)| Some(*node) == end.remote_peer()) {
        Some((_, replica)) => UsedSocket::Remote { replica: lasting(replica), number: id.connection as u32 },
        None => UsedSocket::Service { name: lasting(&service.name) },
    }
}
