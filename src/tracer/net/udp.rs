//! UDP. The tracer takes each datagram that a process sends, and later puts it into the network namespace of its receiver.

use std::io;
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::os::fd::{AsFd, AsRawFd, OwnedFd};

use nix::sys::socket::{
    AddressFamily, MsgFlags, SockFlag, SockProtocol, SockType, SockaddrIn, bind, getpeername, getsockname,
    getsockopt, recv, sendto, socket, sockopt,
};
use syscalls::Sysno;

use super::address::{UNBOUND, destination_of, read_address};
use super::{EPHEMERAL_PORTS, Network};
use crate::calls::Descriptor;
use crate::calls::call::{Call, Outcome, SUCCESS};
use crate::failure::{Errno, Failure, Result, Unsupported, fail, forwarded, refuse};
use crate::machine::Machine;
use crate::protocol::Output;
use crate::sys;
use crate::sys::abi::{Buffer, CountedMessage};

const LARGEST_DATAGRAM: u64 = 65_507;

const UDP_CORK: i32 = 1;
const UDP_SEGMENT: i32 = 103;

/// The type and the code of the ICMP message "port unreachable".
const PORT_UNREACHABLE: [u8; 2] = [3, 3];
const IP_HEADER_BYTES: usize = 20;

/// The tracer's way into the loopback interface of a machine.
pub struct DatagramGate {
    raw: OwnedFd,
    /// Gets a copy of each ICMP message.
    errors: OwnedFd,
    /// A datagram to this socket follows each delivery. Once it has arrived, so has the delivery.
    marker: UdpSocket,
}

impl DatagramGate {
    pub fn open(own_address: Ipv4Addr) -> io::Result<Self> {
        let raw = socket(AddressFamily::Inet, SockType::Raw, SockFlag::SOCK_CLOEXEC, SockProtocol::Raw)?;
        let errors = socket(AddressFamily::Inet, SockType::Raw, SockFlag::SOCK_CLOEXEC, SockProtocol::Icmp)?;
        sys::start_loopback(raw.as_fd(), own_address)?;

        // Processes cannot bind this address.
        let address = SocketAddrV4::new(Ipv4Addr::new(127, 255, 255, 254), 1);
        let marker = UdpSocket::bind(address)?;
        marker.connect(address)?;
        Ok(Self { raw, errors, marker })
    }

    /// Puts a packet into the interface. Returns whether the kernel has then seen a message about a closed port.
    fn inject(&self, packet: &[u8], destination: Ipv4Addr) -> Result<bool> {
        sendto(
            self.raw.as_raw_fd(),
            packet,
            &SockaddrIn::from(SocketAddrV4::new(destination, 0)),
            MsgFlags::empty(),
        )?;

        // The first marker follows the packet, and the second the kernel's answer to it.
        for _ in 0..2 {
            self.marker.send(&[0])?;
            while let Err(error) = self.marker.recv(&mut [0]) {
                if error.kind() != io::ErrorKind::Interrupted {
                    return Err(error.into());
                }
            }
        }

        let mut message = [0; IP_HEADER_BYTES + 2];
        let mut is_closed = false;
        while recv(self.errors.as_raw_fd(), &mut message, MsgFlags::MSG_DONTWAIT).is_ok() {
            is_closed |= message[IP_HEADER_BYTES..] == PORT_UNREACHABLE;
        }
        Ok(is_closed)
    }
}

/// The kernel fills in the length and the checksum of the outermost header.
fn ip_packet(protocol: i32, from: Ipv4Addr, to: Ipv4Addr, payload: &[u8]) -> Vec<u8> {
    let header = [0x45, 0, 0, 0, 0, 0, 0, 0, 64, protocol as u8, 0, 0];
    [&header[..], &from.octets(), &to.octets(), payload].concat()
}

/// A checksum of zero is none for UDP.
fn udp_packet(from: SocketAddrV4, to: SocketAddrV4, bytes: &[u8]) -> Vec<u8> {
    let header = [from.port(), to.port(), 8 + bytes.len() as u16, 0].map(u16::to_be_bytes);
    ip_packet(libc::IPPROTO_UDP, *from.ip(), *to.ip(), &[header.as_flattened(), bytes].concat())
}

/// Returns the checksum of RFC 1071, for an even number of bytes.
fn checksum(bytes: &[u8]) -> [u8; 2] {
    let add = |sum: u16, word: &[u8; 2]| {
        let (sum, has_carry) = sum.overflowing_add(u16::from_be_bytes(*word));
        sum + u16::from(has_carry)
    };
    (!bytes.as_chunks().0.iter().fold(0, add)).to_be_bytes()
}

impl Network {
    /// Tells the sender of a datagram that its port is closed, with the ICMP message of RFC 792.
    pub fn report_closed_port(&self, from: SocketAddrV4, to: SocketAddrV4) -> Result<()> {
        let mut message = [&PORT_UNREACHABLE[..], &[0; 6], &udp_packet(from, to, &[])].concat();
        let checksum = checksum(&message);
        message[2..4].copy_from_slice(&checksum);
        self.gate.inject(&ip_packet(libc::IPPROTO_ICMP, *to.ip(), *from.ip(), &message), *from.ip()).map(drop)
    }

    /// Binds a socket. The kernel would choose a free port at random.
    fn bind_udp_socket(&mut self, descriptor: &Descriptor, mut address: SocketAddrV4) -> Result<SocketAddrV4> {
        let is_ephemeral = address.port() == 0;
        for _ in EPHEMERAL_PORTS {
            if is_ephemeral {
                address.set_port(self.next_port());
            }
            match bind(descriptor.copy.as_raw_fd(), &SockaddrIn::from(address)) {
                Err(Errno::EADDRINUSE) if is_ephemeral => {}
                result => return forwarded(result).map(|()| address),
            }
        }
        fail(Errno::EADDRINUSE)
    }

    fn bound_udp_address(&mut self, descriptor: &Descriptor, ip: Ipv4Addr) -> Result<SocketAddrV4> {
        let address = SocketAddrV4::from(getsockname::<SockaddrIn>(descriptor.copy.as_raw_fd())?);
        if address.port() == 0 { self.bind_udp_socket(descriptor, SocketAddrV4::new(ip, 0)) } else { Ok(address) }
    }
}

impl Machine {
    pub fn deliver_datagram(&mut self, from: SocketAddrV4, to: SocketAddrV4, bytes: &[u8]) -> Result<()> {
        // The kernel itself tells a sender on the same machine.
        let is_remote = !from.ip().is_loopback() && *from.ip() != self.network.address;
        if self.network.gate.inject(&udp_packet(from, to, bytes), *to.ip())? && is_remote {
            self.outputs.push(Output::Unreachable { from, to });
        }
        Ok(())
    }

    pub(super) fn control_udp_socket(&mut self, call: &Call, descriptor: &Descriptor) -> Result<Outcome> {
        let address = || read_address(call.tracee, call.arguments[1], call.int(2));
        match (call.number, call.int(1), call.int(2)) {
            (Sysno::bind, ..) => {
                let address = self.network.bindable(address()?)?;
                self.network.bind_udp_socket(descriptor, address)?;
                Ok(SUCCESS)
            }
            (Sysno::connect, ..) => {
                // Another family dissolves the association. Otherwise the kernel would take 127.0.0.1 as the source.
                if let Ok(peer) = address() {
                    let [source, _] = self.network.route(UNBOUND, peer)?;
                    self.network.bound_udp_address(descriptor, *source.ip())?;
                }
                Ok(Outcome::Pass)
            }
            (Sysno::shutdown, libc::SHUT_WR | libc::SHUT_RDWR, _) => {
                self.activity += 1;
                self.network.shut_udp_sockets.insert(descriptor.metadata.st_ino);
                Ok(Outcome::Pass)
            }
            (Sysno::setsockopt, libc::IPPROTO_IP, libc::IP_ADD_MEMBERSHIP) => {
                refuse(Unsupported::Feature("multicast or broadcast"))
            }
            (Sysno::setsockopt, libc::IPPROTO_UDP, UDP_CORK) => refuse(Unsupported::Feature("`UDP_CORK`")),
            (Sysno::setsockopt | Sysno::getsockopt, libc::IPPROTO_UDP, UDP_SEGMENT) => fail(Errno::ENOPROTOOPT),
            _ => {
                self.activity += 1;
                Ok(Outcome::Pass)
            }
        }
    }

    pub fn send_datagrams(&mut self, call: &Call, descriptor: &Descriptor) -> Result<Outcome> {
        if call.message_flags() & libc::MSG_MORE != 0 {
            return refuse(Unsupported::Feature("`MSG_MORE` on a UDP socket"));
        }
        if call.message_flags() & libc::MSG_OOB != 0 {
            return fail(Errno::EOPNOTSUPP);
        }

        let first_header = call.arguments[1];
        if call.number != Sysno::sendmmsg {
            return self.send_datagram(call, descriptor, first_header, &call.buffers()?).map(Outcome::Answer);
        }

        let count = call.int(2).clamp(0, libc::UIO_MAXIOV) as u64;
        for index in 0..count {
            let address = first_header + index * size_of::<CountedMessage>() as u64;
            let mut message: CountedMessage = call.tracee.read_value(address)?;
            let buffers = call.tracee.read_buffers(message.header.buffers, message.header.buffer_count)?;
            match self.send_datagram(call, descriptor, address, &buffers) {
                Ok(length) => {
                    message.length = length as u32;
                    call.tracee.write_value(address, &message)?;
                }
                Err(Failure::Errno(_)) if index > 0 => return Ok(Outcome::Answer(index as i64)),
                Err(failure) => return Err(failure),
            }
        }
        Ok(Outcome::Answer(count as i64))
    }

    fn send_datagram(
        &mut self,
        call: &Call,
        descriptor: &Descriptor,
        header: u64,
        buffers: &[Buffer],
    ) -> Result<i64> {
        if let errno @ 1.. = getsockopt(&descriptor.copy, sockopt::SocketError)? {
            return fail(Errno::from_raw(errno));
        }
        if self.network.shut_udp_sockets.contains(&descriptor.metadata.st_ino) {
            return fail(Errno::EPIPE);
        }
        let peer = match destination_of(call, header)? {
            (0, _) => getpeername::<SockaddrIn>(descriptor.copy.as_raw_fd()).or(fail(Errno::EDESTADDRREQ))?.into(),
            (address, length) => read_address(call.tracee, address, length)?,
        };
        let length = buffers.iter().fold(0_u64, |sum, buffer| sum.saturating_add(buffer.length));
        if length > LARGEST_DATAGRAM {
            return fail(Errno::EMSGSIZE);
        }

        let bytes = call.tracee.gather(buffers, length as usize)?;
        let local = self.network.bound_udp_address(descriptor, Ipv4Addr::UNSPECIFIED)?;
        let [from, to] = self.network.route(local, peer)?;

        self.note_call_of(call, *to.ip());
        self.relayed_bytes += bytes.len();
        self.outputs.push(Output::Datagram { from, to, bytes: bytes.into() });
        Ok(length as i64)
    }
}
