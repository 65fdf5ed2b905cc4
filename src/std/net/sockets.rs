//! The descriptors of a process, and the system calls on them.

use std::collections::{BTreeMap, VecDeque};
use std::ffi::c_int;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::ops::Range;
use std::sync::atomic::{AtomicU32, Ordering};

use libc::{EADDRINUSE, EAGAIN, EALREADY, EINPROGRESS, EINVAL, EISCONN, ENOTCONN, EPIPE};
use partita_tcp::connection::State;
use partita_tcp::names::address_of;
use partita_tcp::options::{ONLY_IPV6, OptionName, Options, SHARES_PORT};
use partita_tcp::stack::{EndId, Endpoint, Listener, Stack};

use super::epoll::Epoll;
use super::refusal::Refusal;
use super::used_socket::{UsedSocket, note_short_read, note_use};
use super::{Errno, Kernel};

/// Simulated descriptors lie far above real ones, so Linux cannot mistake one for a file.
pub(super) const FIRST_DESCRIPTOR: c_int = 1 << 30;

const EPHEMERAL_PORTS: Range<u16> = 32_768..61_000;
const LONGEST_BACKLOG: usize = 4_096;

/// No two processes share a number, not even in different runs. That reveals a socket or a waker in a static.
pub(super) fn new_descriptor() -> c_int {
    static OPENED: AtomicU32 = AtomicU32::new(0);
    FIRST_DESCRIPTOR + (OPENED.fetch_add(1, Ordering::Relaxed) % FIRST_DESCRIPTOR as u32) as c_int
}

#[derive(Clone, Debug, Default)]
pub(super) struct Socket {
    pub(super) is_nonblocking: bool,
    is_ipv6: bool,
    bound: Option<SocketAddr>,
    pub(super) endpoint: Option<Endpoint>,
    options: Options,
    /// The unread bytes that the process knows of. A read of these is never split.
    peeked: usize,
    description: Option<UsedSocket>,
}

impl Socket {
    fn wildcard(&self) -> IpAddr {
        if self.is_ipv6 { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() }
    }

    const fn stream(&self) -> Option<EndId> {
        if let Some(Endpoint::Stream(id)) = self.endpoint { Some(id) } else { None }
    }

    fn takes_ipv4(&self) -> bool {
        !self.is_ipv6 || self.options.number(ONLY_IPV6) == 0
    }

    fn in_own_family(&self, address: SocketAddr) -> SocketAddr {
        match address.ip() {
            IpAddr::V4(ip) if self.is_ipv6 => (ip.to_ipv6_mapped(), address.port()).into(),
            _ => address,
        }
    }
}

/// The numbers of descriptors differ from run to run, so nothing may depend on their order.
#[derive(Debug, Default)]
pub(super) struct Descriptors {
    sockets: BTreeMap<c_int, Socket>,
    pub(super) epoll: Epoll,
}

/// Returns the part of a read or a write that is done now. tokio waits for another edge after a short one.
fn split(stack: &mut Stack, id: EndId, length: usize) -> usize {
    let part = stack.splitter.split(length);
    if part < length {
        stack.edges.push_back(Endpoint::Stream(id));
    }
    part
}

impl Kernel {
    pub(super) fn socket(&mut self, fd: c_int) -> Result<&mut Socket, Errno> {
        if !self.process.descriptors.sockets.contains_key(&fd) {
            return self.refuse(Refusal::SharedState);
        }
        self.process.descriptors.sockets.get_mut(&fd).ok_or(libc::EBADF)
    }

    fn stream(&mut self, fd: c_int, otherwise: Errno) -> Result<EndId, Errno> {
        let Some(socket) = self.process.descriptors.sockets.get(&fd) else {
            return self.refuse(Refusal::SharedState);
        };
        socket.stream().ok_or(otherwise)
    }

    fn note_use(&mut self, fd: c_int) {
        if let Some(Socket { endpoint: Some(endpoint), description, .. }) =
            self.process.descriptors.sockets.get_mut(&fd)
        {
            note_use(&self.stack, *endpoint, description);
        }
    }

    fn add(&mut self, socket: Socket) -> c_int {
        let fd = new_descriptor();
        self.process.descriptors.sockets.insert(fd, socket);
        fd
    }

    /// Ends a call for which a task may have to wait.
    fn finish_call<T>(&mut self, fd: c_int, result: Result<T, Errno>) -> Result<T, Errno> {
        self.note_use(fd);
        if matches!(result, Err(EAGAIN | EINPROGRESS)) && !self.socket(fd)?.is_nonblocking {
            return self.refuse(Refusal::BlockingSocket);
        }
        result
    }

    pub(super) fn open(&mut self, domain: c_int, kind: c_int, protocol: c_int) -> Result<c_int, Errno> {
        let is_stream = kind & !(libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC) == libc::SOCK_STREAM;
        if !(is_stream && matches!((domain, protocol), (libc::AF_INET | libc::AF_INET6, 0 | libc::IPPROTO_TCP))) {
            return self.refuse(Refusal::OtherSocket);
        }

        // Destructors still run after a crash.
        if !self.process.is_alive {
            return Err(libc::EACCES);
        }
        let is_nonblocking = kind & libc::SOCK_NONBLOCK != 0;
        Ok(self.add(Socket { is_nonblocking, is_ipv6: domain == libc::AF_INET6, ..Socket::default() }))
    }

    pub(super) fn bind(&mut self, fd: c_int, mut address: SocketAddr) -> Result<SocketAddr, Errno> {
        if self.socket(fd)?.bound.is_some() {
            return Err(EINVAL);
        }

        // The address of another service is for its stand-in.
        let names = &self.stack.names;
        match names.services.iter().position(|service| service.address() == address.ip()) {
            Some(0) => address.set_ip(address_of(names.me)),
            None if !address.ip().is_unspecified() && !names.is_own(address.ip()) => {
                return self.refuse(Refusal::UnknownAddress(address));
            }
            _ => {}
        }

        if address.port() == 0 {
            address.set_port(self.free_port()?);
        }
        self.check_free(fd, address)?;
        self.socket(fd)?.bound = Some(address);
        Ok(address)
    }

    fn free_port(&mut self) -> Result<u16, Errno> {
        let used = &mut self.stack.ports_used;
        for _ in EPHEMERAL_PORTS {
            *used = (*used + 1) % EPHEMERAL_PORTS.len() as u16;
            let port = EPHEMERAL_PORTS.start + *used;
            if self.stack.listeners.keys().all(|address| address.port() != port) {
                return Ok(port);
            }
        }
        Err(EADDRINUSE)
    }

    /// Only listeners occupy an address, as with `SO_REUSEADDR`, which tokio sets.
    fn check_free(&mut self, fd: c_int, address: SocketAddr) -> Result<(), Errno> {
        let takes_ipv4 = self.socket(fd)?.takes_ipv4();
        let names = &self.stack.names;
        let is_taken = self.stack.listeners.iter().any(|(&other, listener)| {
            names.covers(other, listener.takes_ipv4, address) || names.covers(address, takes_ipv4, other)
        });

        if is_taken && self.socket(fd)?.options.number(SHARES_PORT) > 0 {
            return self.refuse(Refusal::Unimplemented("a second listener with `SO_REUSEPORT`".to_owned()));
        }
        if is_taken { Err(EADDRINUSE) } else { Ok(()) }
    }

    fn bound_address(&mut self, fd: c_int) -> Result<SocketAddr, Errno> {
        let socket = self.socket(fd)?;
        let wildcard = SocketAddr::new(socket.wildcard(), 0);
        socket.bound.map_or_else(|| self.bind(fd, wildcard), Ok)
    }

    pub(super) fn listen(&mut self, fd: c_int, backlog: c_int) -> Result<(), Errno> {
        let address = self.bound_address(fd)?;
        match self.socket(fd)?.endpoint {
            Some(Endpoint::Stream(_)) => return Err(EINVAL),
            Some(Endpoint::Listener(_)) => {}
            None => self.check_free(fd, address)?,
        }

        let socket = self.socket(fd)?;
        socket.endpoint = Some(Endpoint::Listener(address));
        let backlog = (backlog.cast_unsigned() as usize).min(LONGEST_BACKLOG);
        let listener = Listener {
            waiting: VecDeque::new(),
            backlog,
            takes_ipv4: socket.takes_ipv4(),
            settings: socket.options.settings(),
        };
        self.stack.listeners.entry(address).or_insert(listener).backlog = backlog;
        self.note_use(fd);
        Ok(())
    }

    pub(super) fn accept(&mut self, fd: c_int, is_nonblocking: bool) -> Result<(c_int, SocketAddr), Errno> {
        let listener = self.socket(fd)?.clone();
        let Some(Endpoint::Listener(address)) = listener.endpoint else { return Err(EINVAL) };
        let next = self.stack.listeners.get_mut(&address).and_then(|it| it.waiting.pop_front());
        let id = self.finish_call(fd, next.ok_or(EAGAIN))?;

        let end = &self.stack.ends[&id];
        let peer = listener.in_own_family(end.peer);
        let socket = Socket {
            is_nonblocking,
            bound: Some(end.local),
            endpoint: Some(Endpoint::Stream(id)),
            description: None,
            ..listener
        };
        Ok((self.add(socket), peer))
    }

    pub(super) fn connect(&mut self, fd: c_int, mut peer: SocketAddr) -> Result<(), Errno> {
        let endpoint = self.socket(fd)?.endpoint;
        match endpoint {
            Some(Endpoint::Stream(id)) if self.stack.ends[&id].connection.state == State::Connecting => {
                return Err(EALREADY);
            }
            Some(Endpoint::Stream(id)) => return Err(self.stack.change(id, |it| it.error.take()).unwrap_or(EISCONN)),
            Some(Endpoint::Listener(_)) => return Err(EISCONN),
            None => {}
        }

        let localhost = if peer.is_ipv6() { Ipv6Addr::LOCALHOST.into() } else { Ipv4Addr::LOCALHOST.into() };
        if peer.ip().is_unspecified() {
            peer.set_ip(localhost);
        }
        let mut local = self.bound_address(fd)?;
        if local.ip().is_unspecified() {
            local.set_ip(if peer.ip() == localhost { localhost } else { address_of(self.stack.names.me) });
        }

        let settings = self.socket(fd)?.options.settings();
        let Some(id) = self.stack.connect(local, peer, settings) else {
            return self.refuse(Refusal::UnknownAddress(peer));
        };
        let socket = self.socket(fd)?;
        socket.bound = Some(local);
        socket.endpoint = Some(Endpoint::Stream(id));
        self.finish_call(fd, Err(EINPROGRESS))
    }

    pub(super) fn local_address(&mut self, fd: c_int) -> Result<SocketAddr, Errno> {
        let socket = self.socket(fd)?;
        Ok(socket.in_own_family(socket.bound.unwrap_or(SocketAddr::new(socket.wildcard(), 0))))
    }

    pub(super) fn peer_address(&mut self, fd: c_int) -> Result<SocketAddr, Errno> {
        let id = self.stream(fd, ENOTCONN)?;
        let end = &self.stack.ends[&id];
        if end.connection.state != State::Open || end.connection.is_closed() {
            return Err(ENOTCONN);
        }
        let peer = end.peer;
        Ok(self.socket(fd)?.in_own_family(peer))
    }

    pub(super) fn unread(&mut self, fd: c_int) -> Result<usize, Errno> {
        let id = self.stream(fd, EINVAL)?;
        let unread = self.stack.ends[&id].connection.unread();
        self.socket(fd)?.peeked = unread;
        Ok(unread)
    }

    /// Returns the most bytes that a write can take now.
    pub(super) fn room(&mut self, fd: c_int) -> usize {
        self.stream(fd, EPIPE).map_or(0, |id| self.stack.ends[&id].connection.room())
    }

    pub(super) fn read(&mut self, fd: c_int, most: usize, flags: c_int) -> Result<Vec<u8>, Errno> {
        self.check_flags(flags & !libc::MSG_PEEK)?;
        let Some(socket) = self.process.descriptors.sockets.get_mut(&fd) else {
            return self.refuse(Refusal::SharedState);
        };
        let id = socket.stream().ok_or(ENOTCONN)?;
        let peeks = flags & libc::MSG_PEEK != 0;

        let available = most.min(self.stack.ends[&id].connection.unread());
        let peeked = socket.peeked;
        let length = split(&mut self.stack, id, available).max(peeked.min(available));
        socket.peeked = if peeks { peeked.max(length) } else { peeked.saturating_sub(length) };
        if length < available {
            note_short_read(length, available);
        }

        let result = self.stack.change(id, |connection| connection.read(length, peeks));
        self.finish_call(fd, result)
    }

    pub(super) fn write(&mut self, fd: c_int, bytes: &[u8], flags: c_int) -> Result<usize, Errno> {
        self.check_flags(flags)?;

        // The runtime never sleeps, so its waker has nothing to do. mio panics if the waker fails.
        let Some(socket) = self.process.descriptors.sockets.get(&fd) else {
            _ = self.check_runtime(fd);
            return Ok(bytes.len());
        };

        let id = socket.stream().ok_or(EPIPE)?;
        let length = split(&mut self.stack, id, bytes.len());
        let result = self.stack.change(id, |connection| connection.write(&bytes[..length]));
        self.finish_call(fd, result)
    }

    fn check_flags(&mut self, flags: c_int) -> Result<(), Errno> {
        match flags & !(libc::MSG_NOSIGNAL | libc::MSG_DONTWAIT | libc::MSG_MORE) {
            0 => Ok(()),
            other => self.refuse(Refusal::Unimplemented(format!("the flag {other:#x} of `send` or `recv`"))),
        }
    }

    pub(super) fn shut_down(&mut self, fd: c_int, how: c_int) -> Result<(), Errno> {
        let id = self.stream(fd, ENOTCONN)?;
        if !(libc::SHUT_RD..=libc::SHUT_RDWR).contains(&how) {
            return Err(EINVAL);
        }
        self.stack.change(id, |connection| connection.shut_down(how != libc::SHUT_WR, how != libc::SHUT_RD))
    }

    pub(super) fn close(&mut self, fd: c_int) {
        if let Some(Socket { endpoint: Some(endpoint), options, .. }) = self.process.descriptors.sockets.remove(&fd) {
            self.process.descriptors.epoll.forget(endpoint);
            self.stack.close(endpoint, options.resets_on_close());
        }
    }

    pub(super) fn close_all(&mut self) {
        let open: BTreeMap<_, _> =
            self.process.descriptors.sockets.iter().map(|(&fd, socket)| (socket.endpoint, fd)).collect();
        open.into_values().for_each(|fd| self.close(fd));
        self.process.descriptors = Descriptors::default();
        self.stack.edges.clear();
    }

    pub(super) fn option(&mut self, fd: c_int, name: OptionName) -> Result<Vec<c_int>, Errno> {
        if name == (libc::SOL_SOCKET, libc::SO_ERROR) {
            let error = self.stream(fd, ENOTCONN).ok().and_then(|id| self.stack.change(id, |it| it.error.take()));
            return Ok(vec![error.unwrap_or(0)]);
        }

        match self.socket(fd)?.options.get(name) {
            Some(value) => Ok(value.to_vec()),
            None => self.refuse(Refusal::Unimplemented(format!("the socket option {} of level {}", name.1, name.0))),
        }
    }

    pub(super) fn set_option(&mut self, fd: c_int, name: OptionName, value: Vec<c_int>) -> Result<(), Errno> {
        self.option(fd, name)?;
        let socket = self.socket(fd)?;
        if !socket.options.set(name, value) {
            return Err(EINVAL);
        }

        let settings = socket.options.settings();
        match socket.endpoint {
            Some(Endpoint::Stream(id)) => self.stack.change(id, |connection| connection.change_settings(settings)),
            Some(Endpoint::Listener(address)) => {
                _ = self.stack.listeners.entry(address).and_modify(|it| it.settings = settings)
            }
            None => {}
        }
        Ok(())
    }
}
