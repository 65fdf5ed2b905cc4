//! The sockets of a machine.
//!
//! A TCP socket is a Unix socket whose other end the tracer holds. So the kernel handles buffers, `epoll` and `fork`, and none of its
//! timers is involved. UDP sockets are real, but the tracer takes their datagrams. Each machine has a network namespace with nothing
//! but a loopback interface, so a packet that the tracer has missed reaches no other machine.

mod address;
mod delays;
mod options;
mod ports;
mod relay;
mod tcp;
mod udp;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::Ipv4Addr;
use std::ops::Range;
use std::os::fd::AsRawFd;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener, UnixStream};

use nix::sys::socket::{UnixAddr, connect, setsockopt, sockopt};
use nix::sys::stat::fstat;
use syscalls::Sysno;

use crate::calls::call::{Call, Outcome};
use crate::calls::{Descriptor, DescriptorKind};
use crate::failure::{Errno, Result, Unsupported, fail, refuse};
use crate::machine::thread::Interest;
use crate::machine::{Channel, Machine};
use crate::protocol::{JobId, SocketUse, StreamId};
use crate::sandbox::Sandbox;
use address::{LocalAddress, read_local_address};
use delays::Delays;
use ports::Claim;
use tcp::TcpSocket;
pub use tcp::WaitingConnection;
use udp::DatagramGate;

/// The abstract address at which the tracer accepts the other ends of simulated descriptors.
const HUB: &[u8] = b"partita";

/// The send buffer of each end. The kernel doubles it.
const BUFFER_BYTES: usize = 32 << 10;

const EPHEMERAL_PORTS: Range<u16> = 32_768..61_000;

pub struct Network {
    /// The simulated descriptors, by the inodes of the ends that processes have.
    pub channels: BTreeMap<u64, Channel>,
    /// Whether any socket has had a time to linger, so that `close` has to look at its descriptor.
    pub may_linger: bool,
    pub delays: Delays,
    pub uses: BTreeSet<(JobId, SocketUse)>,
    address: Ipv4Addr,
    hub: UnixListener,
    gate: DatagramGate,
    sockets: BTreeMap<u64, TcpSocket>,
    listeners: BTreeSet<u64>,
    streams: BTreeMap<StreamId, u64>,
    /// The inodes of the UDP sockets that are shut down for writing.
    shut_udp_sockets: BTreeSet<u64>,
    /// For each port, its last connection in the state TIME_WAIT, with the end of that state.
    time_waits: BTreeMap<u16, (Claim, u64)>,
    ports_used: u16,
}

/// A new descriptor of a process, and the tracer's end of it.
pub struct OpenedChannel {
    pub number: i64,
    pub descriptor: Descriptor,
    pub end: UnixStream,
}

impl Network {
    pub fn new(sandbox: &Sandbox, address: Ipv4Addr) -> io::Result<Self> {
        sandbox.enter_network()?;
        Ok(Self {
            channels: BTreeMap::new(),
            may_linger: false,
            delays: Delays::default(),
            uses: BTreeSet::new(),
            address,
            hub: UnixListener::bind_addr(&SocketAddr::from_abstract_name(HUB)?)?,
            gate: DatagramGate::open(address)?,
            sockets: BTreeMap::new(),
            listeners: BTreeSet::new(),
            streams: BTreeMap::new(),
            shut_udp_sockets: BTreeSet::new(),
            time_waits: BTreeMap::new(),
            ports_used: 0,
        })
    }

    pub fn free_ports(&mut self) {
        self.time_waits.clear();
    }

    pub fn close_all(&mut self, now: u64) {
        Vec::from_iter(self.sockets.keys().copied()).into_iter().for_each(|id| self.begin_time_wait(id, now));
        self.delays = Delays::default();
        self.channels.clear();
        self.sockets.clear();
        self.listeners.clear();
        self.streams.clear();
        self.shut_udp_sockets.clear();
    }

    fn next_port(&mut self) -> u16 {
        self.ports_used = (self.ports_used + 1) % EPHEMERAL_PORTS.len() as u16;
        EPHEMERAL_PORTS.start + self.ports_used
    }
}

impl Machine {
    /// Turns a call into one that creates a Unix socket, and connects that to the tracer.
    pub fn open_channel(&mut self, call: &mut Call, flags: i32, channel: Channel) -> Result<OpenedChannel> {
        let kind = libc::SOCK_STREAM | flags & (libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC);
        call.replace(Sysno::socket, &[libc::AF_UNIX as u64, kind as u64, 0])?;
        let number = self.execute(call)?;
        if number < 0 {
            return fail(Errno::from_raw(-number as i32));
        }

        let descriptor = self.descriptor(call, number as i32)?;
        connect(descriptor.copy.as_raw_fd(), &UnixAddr::new_abstract(HUB)?)?;
        let (end, _) = self.network.hub.accept()?;
        end.set_nonblocking(true)?;
        setsockopt(&end, sockopt::SndBuf, &BUFFER_BYTES)?;
        setsockopt(&descriptor.copy, sockopt::SndBuf, &BUFFER_BYTES)?;

        self.watch(&end, channel)?;
        self.network.channels.insert(descriptor.metadata.st_ino, channel);
        Ok(OpenedChannel { number, descriptor, end })
    }

    pub fn create_socket(&mut self, call: &mut Call) -> Result<Outcome> {
        let kind = call.int(1) & !(libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC);
        match (call.int(0), kind, call.int(2)) {
            (libc::AF_UNIX, ..) => Ok(Outcome::Pass),
            _ if call.number == Sysno::socketpair => fail(Errno::EOPNOTSUPP),
            (libc::AF_INET, libc::SOCK_STREAM, 0 | libc::IPPROTO_TCP) => self.create_tcp_socket(call),
            (libc::AF_INET, libc::SOCK_DGRAM, 0 | libc::IPPROTO_UDP) => Ok(Outcome::Pass),
            // It only lists the loopback interface of the machine.
            (libc::AF_NETLINK, _, libc::NETLINK_ROUTE) => Ok(Outcome::Pass),
            (libc::AF_INET, libc::SOCK_RAW, _) | (libc::AF_PACKET, ..) => {
                refuse(Unsupported::Feature("a raw socket"))
            }
            (libc::AF_INET | libc::AF_NETLINK, ..) => fail(Errno::EPROTONOSUPPORT),
            _ => fail(Errno::EAFNOSUPPORT),
        }
    }

    pub fn control_socket(&mut self, call: &mut Call) -> Result<Outcome> {
        let descriptor = self.descriptor(call, call.int(0))?;
        if matches!((descriptor.kind, call.number), (_, Sysno::listen) | (DescriptorKind::Udp, Sysno::bind)) {
            self.note_socket_use(call, SocketUse::Serves);
        }

        match (descriptor.kind, call.number) {
            (DescriptorKind::Tcp(id), _) => self.control_tcp_socket(call, id, &descriptor),
            (DescriptorKind::Timer(_), _) => fail(Errno::ENOTSOCK),
            (_, Sysno::setsockopt) if options::reveals_real_time(call) => fail(Errno::ENOPROTOOPT),
            (DescriptorKind::Udp, _) => self.control_udp_socket(call, &descriptor),
            (_, Sysno::connect) => {
                self.check_local_address(call, call.arguments[1], call.int(2))?;
                self.note_socket_use(call, SocketUse::CallsOwnMachine);
                self.wait_for(call, Interest::Anything)
            }
            (_, Sysno::bind) => self.bind_local_socket(call),
            (_, Sysno::accept | Sysno::accept4) => match self.attempt(call)? {
                Some(result) => {
                    self.activity += 1;
                    Ok(Outcome::Answer(result))
                }
                None => self.block_on(call, &descriptor, libc::POLLIN),
            },
            _ => {
                self.activity += 1;
                Ok(Outcome::Pass)
            }
        }
    }

    fn note_socket_use(&mut self, call: &Call, socket_use: SocketUse) {
        let job = self.process(call.process).job;
        self.network.uses.insert((job, socket_use));
    }

    fn note_call_of(&mut self, call: &Call, peer: Ipv4Addr) {
        let is_own = peer.is_loopback() || peer == self.network.address;
        self.note_socket_use(call, if is_own { SocketUse::CallsOwnMachine } else { SocketUse::CallsOtherMachine });
    }

    /// Checks the address to which a message on a Unix socket goes, if it has one.
    pub fn check_local_destination(&self, call: &Call) -> Result<()> {
        let (address, length) = address::destination_of(call, call.arguments[1])?;
        self.check_local_address(call, address, length)
    }

    /// Refuses the Unix sockets of the host. A read-only mount does not keep a process from connecting to them.
    fn check_local_address(&self, call: &Call, address: u64, length: i32) -> Result<()> {
        let is_own = match read_local_address(call.tracee, address, length)? {
            None => true,
            Some(LocalAddress::Abstract(name)) => name != HUB,
            Some(LocalAddress::Path(path)) => {
                self.sandbox.owns(fstat(self.find_file(call, libc::AT_FDCWD, &path, true)?)?.st_dev)
            }
        };
        if is_own { Ok(()) } else { fail(Errno::EACCES) }
    }

    fn bind_local_socket(&mut self, call: &mut Call) -> Result<Outcome> {
        self.activity += 1;
        let result = self.execute(call)?;
        if result == 0
            && let Some(LocalAddress::Path(path)) = read_local_address(call.tracee, call.arguments[1], call.int(2))?
            && let Ok(Some(place)) = self.find_place(call, libc::AT_FDCWD, &path)
        {
            self.note_new_name(call, &place);
        }
        Ok(Outcome::Answer(result))
    }
}
