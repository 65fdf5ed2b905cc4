//! The pointers in the arguments of replaced functions.
//!
//! Only a caller in C can make a value of these types, and the manual page of its function says what the pointer has to be. So the
//! methods are safe as long as each gets the length that came with its pointer.

use std::ffi::{CStr, c_char};
use std::net::{IpAddr, SocketAddr};

use libc::{AF_INET, AF_INET6, socklen_t};

use crate::net::Errno;

/// Null, or a pointer to initialised values.
#[repr(transparent)]
pub(super) struct In<T>(*const T);

impl<T> In<T> {
    pub(super) fn slice(&self, length: usize) -> &[T] {
        if self.0.is_null() || length == 0 {
            return &[];
        }
        // SAFETY: See the module.
        unsafe { std::slice::from_raw_parts(self.0, length) }
    }

    pub(super) fn get(&self) -> Option<&T> {
        self.slice(1).first()
    }
}

/// Null, or a pointer to a string that ends with a zero.
#[repr(transparent)]
pub(super) struct Text(*const c_char);

impl Text {
    pub(super) fn get(&self) -> Option<&CStr> {
        // SAFETY: See the module.
        (!self.0.is_null()).then(|| unsafe { CStr::from_ptr(self.0) })
    }
}

/// Null, or a pointer to writable values, which may be uninitialised.
#[repr(transparent)]
pub(super) struct Out<T>(*mut T);

impl<T: Copy> Out<T> {
    /// Writes as many values as fit into `capacity`, and returns their number.
    pub(super) fn fill(&self, capacity: usize, values: &[T]) -> usize {
        let length = if self.0.is_null() { 0 } else { capacity.min(values.len()) };
        // SAFETY: See the module. The values are Partita's own, so they do not overlap the caller's.
        unsafe { self.0.copy_from_nonoverlapping(values.as_ptr(), length) };
        length
    }
}

/// An `iovec`, with [`In`] or [`Out`] as its pointer.
#[repr(C)]
pub(super) struct Buffer<P> {
    pub(super) start: P,
    pub(super) length: usize,
}

/// The start of a `msghdr`.
#[repr(C)]
pub(super) struct MessageHeader {
    address: usize,
    address_length: socklen_t,
    pub(super) buffers: In<Buffer<In<u8>>>,
    pub(super) count: usize,
}

/// Reads a `sockaddr_in` or a `sockaddr_in6`. An IPv4 address that is mapped into IPv6 becomes a plain one.
pub(super) fn decode_address(bytes: &[u8]) -> Result<SocketAddr, Errno> {
    let (&[family_0, family_1, port_0, port_1], rest) = bytes.split_first_chunk().ok_or(libc::EINVAL)?;
    let ip = match u16::from_ne_bytes([family_0, family_1]).into() {
        AF_INET => rest.first_chunk::<4>().map(|&octets| IpAddr::from(octets)),
        AF_INET6 => rest.get(4..).and_then(<[u8]>::first_chunk::<16>).map(|&octets| IpAddr::from(octets)),
        _ => return Err(libc::EAFNOSUPPORT),
    };
    Ok(SocketAddr::new(ip.ok_or(libc::EINVAL)?.to_canonical(), u16::from_be_bytes([port_0, port_1])))
}

pub(super) fn encode_address(address: SocketAddr) -> Vec<u8> {
    let port = address.port().to_be_bytes();
    match address.ip() {
        IpAddr::V4(ip) => [&(AF_INET as u16).to_ne_bytes()[..], &port, &ip.octets(), &[0; 8]].concat(),
        IpAddr::V6(ip) => [&(AF_INET6 as u16).to_ne_bytes()[..], &port, &[0; 4], &ip.octets(), &[0; 4]].concat(),
    }
}

/// Writes as much of an address as fits, and sets `length` to its whole size.
pub(super) fn put_address(address: SocketAddr, out: &Out<u8>, length: Option<&mut socklen_t>) {
    if let Some(length) = length {
        let bytes = encode_address(address);
        out.fill(*length as usize, &bytes);
        *length = bytes.len() as socklen_t;
    }
}
