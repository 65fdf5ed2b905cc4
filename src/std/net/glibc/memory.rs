//! The pointers in the arguments of replaced functions.
//!
//! Only a caller in C can make a value of these types, and the manual page of its function says what the pointer has to be. A pointer
//! alone stands for one value. For more, it has to be joined with its length into a [`Buffer`], which is the only unsafe step.

use std::ffi::{CStr, c_char};
use std::net::{IpAddr, SocketAddr};

use libc::{AF_INET, AF_INET6, socklen_t};

use crate::net::Errno;

/// Null, or a pointer to initialised values.
#[repr(transparent)]
#[derive(Clone, Copy)]
pub(super) struct In<T>(*const T);

impl<T> In<T> {
    pub(super) fn get(&self) -> Option<&T> {
        // SAFETY: See the module.
        unsafe { self.0.as_ref() }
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

impl<T> Out<T> {
    pub(super) fn put(&self, value: T) {
        if !self.0.is_null() {
            // SAFETY: See the module.
            unsafe { self.0.write(value) };
        }
    }
}

/// An [`In`] or an [`Out`] with the number of its values. For bytes, this is an `iovec`.
#[repr(C)]
pub(super) struct Buffer<P> {
    start: P,
    length: usize,
}

impl<P> Buffer<P> {
    /// # Safety
    /// Unless it is null, `start` points to at least `length` values.
    pub(super) const unsafe fn new(start: P, length: usize) -> Self {
        Self { start, length }
    }

    pub(super) const fn length(&self) -> usize {
        self.length
    }
}

impl<T> Buffer<In<T>> {
    pub(super) fn values(&self) -> &[T] {
        if self.start.0.is_null() || self.length == 0 {
            return &[];
        }
        // SAFETY: The pointer and the length belong together.
        unsafe { std::slice::from_raw_parts(self.start.0, self.length) }
    }
}

impl<T: Copy> Buffer<Out<T>> {
    /// Writes as many values as fit, and returns their number.
    pub(super) fn fill(&self, values: &[T]) -> usize {
        let length = if self.start.0.is_null() { 0 } else { self.length.min(values.len()) };
        if length > 0 {
            // SAFETY: The pointer and the length belong together. The values are Partita's own, so they do not overlap the caller's.
            unsafe { self.start.0.copy_from_nonoverlapping(values.as_ptr(), length) };
        }
        length
    }
}

/// Writable bytes with a pointer to their number, in which a function returns the size of its result.
pub(super) struct SizedOut<'a> {
    bytes: Buffer<Out<u8>>,
    size: Option<&'a mut socklen_t>,
}

impl<'a> SizedOut<'a> {
    /// # Safety
    /// Unless one of them is null, `start` points to at least `size` bytes.
    pub(super) unsafe fn new(start: Out<u8>, size: Option<&'a mut socklen_t>) -> Self {
        let length = size.as_deref().map_or(0, |&size| size as usize);
        Self { bytes: Buffer { start, length }, size }
    }

    /// Writes as much of an address as fits, and returns its whole size to the caller.
    pub(super) fn put_address(self, address: SocketAddr) {
        let bytes = encode_address(address);
        self.bytes.fill(&bytes);
        if let Some(size) = self.size {
            *size = bytes.len() as socklen_t;
        }
    }

    /// Writes as much of an option as fits, and returns that size to the caller.
    pub(super) fn put_option(self, bytes: &[u8]) -> Result<(), Errno> {
        *self.size.ok_or(libc::EFAULT)? = self.bytes.fill(bytes) as socklen_t;
        Ok(())
    }
}

/// The start of a `msghdr`.
#[repr(C)]
pub(super) struct MessageHeader {
    address: usize,
    address_length: socklen_t,
    pub(super) buffers: Buffer<In<Buffer<In<u8>>>>,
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
