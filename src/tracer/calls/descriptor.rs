//! Finds out what is behind a descriptor of a process.
//!
//! The tracer keeps no table of descriptors. It copies the one in question and looks at that, so `dup`, `fork` and descriptors that
//! are sent over sockets need no code.

use std::os::fd::{AsFd, AsRawFd, OwnedFd};

use nix::fcntl::{FcntlArg, fcntl};
use nix::sys::socket::{SockaddrStorage, getsockname};
use nix::sys::stat::{FileStat, fstat, makedev};

use super::call::Call;
use crate::failure::{Errno, Failure, Result};
use crate::machine::{Channel, Machine};
use crate::sys;

const RANDOM_DEVICES: [u64; 2] = [makedev(1, 8), makedev(1, 9)];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DescriptorKind {
    /// A file, a folder or a device that never blocks.
    File,
    Random,
    Tcp(u64),
    Timer(u64),
    Udp,
    /// A Unix socket or a netlink socket.
    LocalSocket,
    /// A pipe, an eventfd, or anything else that the kernel handles within the machine.
    Other,
}

#[derive(Debug)]
pub struct Descriptor {
    pub copy: OwnedFd,
    pub metadata: FileStat,
    pub kind: DescriptorKind,
}

impl Descriptor {
    /// Describes a file that the tracer has found by its path.
    pub fn of_file(copy: OwnedFd) -> Result<Self> {
        Ok(Self { metadata: fstat(&copy)?, copy, kind: DescriptorKind::File })
    }

    pub fn is_blocking(&self) -> Result<bool> {
        Ok(fcntl(&self.copy, FcntlArg::F_GETFL)? & libc::O_NONBLOCK == 0)
    }

    pub const fn file_type(&self) -> u32 {
        self.metadata.st_mode & libc::S_IFMT
    }
}

impl Machine {
    pub fn descriptor(&self, call: &Call, number: i32) -> Result<Descriptor> {
        let copy = match sys::copy_descriptor(self.processes[&call.process].handle.as_fd(), number) {
            Err(error) if error.raw_os_error() == Some(libc::EBADF) => return Err(Failure::Errno(Errno::EBADF)),
            other => other?,
        };
        let metadata = fstat(&copy)?;

        let kind = match metadata.st_mode & libc::S_IFMT {
            libc::S_IFCHR if RANDOM_DEVICES.contains(&metadata.st_rdev) => DescriptorKind::Random,
            // Newer kernels give this type also to an eventfd and its like.
            libc::S_IFREG if metadata.st_dev == self.files.anonymous_device => DescriptorKind::Other,
            libc::S_IFREG | libc::S_IFDIR | libc::S_IFCHR | libc::S_IFLNK => DescriptorKind::File,
            libc::S_IFSOCK => match self.network.channels.get(&metadata.st_ino) {
                Some(&Channel::Socket(id)) => DescriptorKind::Tcp(id),
                Some(&Channel::Timer(id)) => DescriptorKind::Timer(id),
                // Every real socket of this family is for UDP.
                _ if getsockname::<SockaddrStorage>(copy.as_raw_fd())
                    .is_ok_and(|it| it.as_sockaddr_in().is_some()) =>
                {
                    DescriptorKind::Udp
                }
                _ => DescriptorKind::LocalSocket,
            },
            _ => DescriptorKind::Other,
        };
        Ok(Descriptor { copy, metadata, kind })
    }
}
