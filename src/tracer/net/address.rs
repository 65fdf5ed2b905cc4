//! Addresses of IPv4 in the memory of a process. Machines are in 10.0.0.0/8, and services in its last part, from 10.228.0.0.

use std::net::{Ipv4Addr, SocketAddrV4};

use syscalls::Sysno;

use super::Network;
use crate::calls::call::Call;
use crate::failure::{Errno, Result, Unsupported, fail, refuse};
use crate::sys::abi::{InternetAddress, MessageHeader};
use crate::sys::tracee::Tracee;

const ADDRESS_BYTES: i32 = size_of::<InternetAddress>() as i32;

pub const UNBOUND: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0);

pub fn read_address(tracee: Tracee, address: u64, length: i32) -> Result<SocketAddrV4> {
    if length < ADDRESS_BYTES {
        return fail(Errno::EINVAL);
    }
    let InternetAddress { family, port, address, .. } = tracee.read_value(address)?;
    if i32::from(family) != libc::AF_INET {
        return fail(Errno::EAFNOSUPPORT);
    }
    Ok(SocketAddrV4::new(address.into(), u16::from_be_bytes(port)))
}

/// Writes an address and its length as `getsockname` does, unless the pointer is null.
pub fn write_address(tracee: Tracee, place: u64, place_of_length: u64, address: SocketAddrV4) -> Result<()> {
    if place == 0 {
        return Ok(());
    }
    let written = InternetAddress {
        family: libc::AF_INET as u16,
        port: address.port().to_be_bytes(),
        address: address.ip().octets(),
        zero: [0; 8],
    };
    let room = tracee.read_value::<i32>(place_of_length)?.clamp(0, ADDRESS_BYTES);
    tracee.write(place, &bytemuck::bytes_of(&written)[..room as usize])?;
    tracee.write_value(place_of_length, &ADDRESS_BYTES)
}

/// The address of a Unix socket.
pub enum LocalAddress {
    Abstract(Vec<u8>),
    Path(Vec<u8>),
}

/// Returns `None` for any other address, whose error the kernel reports.
pub fn read_local_address(tracee: Tracee, address: u64, length: i32) -> Result<Option<LocalAddress>> {
    if address == 0 || !(3..=size_of::<libc::sockaddr_un>() as i32).contains(&length) {
        return Ok(None);
    }
    let bytes = tracee.read(address, length as usize)?;
    let Some(path) = bytes.strip_prefix(&(libc::AF_UNIX as u16).to_le_bytes()) else { return Ok(None) };

    Ok(Some(match path.split_first() {
        Some((0, name)) => LocalAddress::Abstract(name.to_vec()),
        _ => LocalAddress::Path(path.split(|&byte| byte == 0).next().unwrap_or_default().to_vec()),
    }))
}

/// Returns the pointer and the length of the address to which a call sends. `header` points to its `msghdr`, if it has one.
pub fn destination_of(call: &Call, header: u64) -> Result<(u64, i32)> {
    match call.number {
        Sysno::sendto => Ok((call.arguments[4], call.int(5))),
        Sysno::sendmsg | Sysno::sendmmsg => {
            call.tracee.read_value(header).map(|header: MessageHeader| (header.name, header.name_length))
        }
        _ => Ok((0, 0)),
    }
}

const fn is_localhost(address: Ipv4Addr) -> bool {
    matches!(address.octets(), [127, 0, ..])
}

impl Network {
    /// Returns the address that a `bind` stands for. The address of a service with several replicas means this one.
    pub(super) fn bindable(&self, address: SocketAddrV4) -> Result<SocketAddrV4> {
        let ip = *address.ip();
        if ip.is_unspecified() || is_localhost(ip) || ip == self.address {
            Ok(address)
        } else if matches!(ip.octets(), [10, 228..=255, ..]) {
            Ok(SocketAddrV4::new(self.address, address.port()))
        } else {
            fail(Errno::EADDRNOTAVAIL)
        }
    }

    /// Returns the source and the destination of the packets from a bound socket to a peer.
    pub(super) fn route(&self, mut local: SocketAddrV4, mut peer: SocketAddrV4) -> Result<[SocketAddrV4; 2]> {
        if peer.ip().is_unspecified() {
            peer.set_ip(Ipv4Addr::LOCALHOST);
        }
        if peer.ip().is_multicast() || peer.ip().is_broadcast() {
            return refuse(Unsupported::Feature("multicast or broadcast"));
        }
        if !matches!(peer.ip().octets(), [10 | 127, ..]) {
            return fail(Errno::ENETUNREACH);
        }

        if local.ip().is_unspecified() {
            local.set_ip(if is_localhost(*peer.ip()) { Ipv4Addr::LOCALHOST } else { self.address });
        } else if is_localhost(*local.ip()) && !is_localhost(*peer.ip()) && *peer.ip() != self.address {
            return fail(Errno::EINVAL);
        }
        Ok([local, peer])
    }
}
